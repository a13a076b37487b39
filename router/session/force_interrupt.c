/* See force_interrupt.h. */
#include "force_interrupt.h"

#include "session/forward/guest.h"
#include "session_internal.h"

#include "base/loop/interrupt.h"
#include "base/mem.h"

#include <stdlib.h>
#include <string.h>

struct forced_interrupt {
    struct interrupt interrupt;
    struct session *session;
    bool terminates;
};

static _Atomic uint32_t forced_count;

static void on_point(struct interrupt *i)
{
    const struct forced_interrupt *x = CONTAINER_OF(i, struct forced_interrupt, interrupt);
    struct session *s = x->session;
    forced_count++;
    if (x->terminates) {
        session_end(s, status_sql(CANCELLED, "57P01",
                                  "terminating connection due to administrator command"));
    } else if (i->kind == INTERRUPT_CALL && s->running != NULL) {
        fiber_cancel(s->running);
    }
}

void force_interrupt_begin(struct session *s)
{
    static const char prefix[] = "forwarded_";
    if (s->forced_interrupt != NULL) {
        return;
    }
    const char *kind = session_setting(s, "sherd.force_interrupt");
    bool is_for_guest = strncmp(kind, prefix, sizeof(prefix) - 1) == 0;
    kind += is_for_guest ? sizeof(prefix) - 1 : 0;
    struct forced_interrupt *x = s->forced_interrupt = MEM_NEW(struct forced_interrupt);
    x->session = s;
    x->terminates = strcmp(kind, "terminate") == 0;
    x->interrupt.on_point = on_point;
    x->interrupt.points_left = strtoull(session_setting(s, "sherd.force_interrupt_at"), NULL, 10);
    if (strcmp(kind, "timeout") == 0) {
        x->interrupt.kind = INTERRUPT_TIMEOUT;
    } else if (strcmp(kind, "memory") == 0) {
        x->interrupt.kind = INTERRUPT_MEMORY;
    }
    if (is_for_guest == session_is_guest(s)) {
        interrupt_force(s->account, &x->interrupt);
    }
}

void force_interrupt_end(struct session *s)
{
    if (s->forced_interrupt == NULL) {
        return;
    }
    interrupt_force(s->account, NULL);
    mem_free(s->forced_interrupt);
    s->forced_interrupt = NULL;
    if (!session_is_guest(s)) { /* A role that may not set the switch leaves it on. */
        status_free(session_set(s, slice_str("sherd.force_interrupt"), slice_str("off")));
    }
}

uint32_t force_interrupt_count(void)
{
    return forced_count;
}

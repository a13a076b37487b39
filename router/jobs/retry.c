/* See retry.h. */
#include "retry.h"

#include "router_internal.h"

enum { PAUSE_MIN_MS = 10, PAUSE_MAX_MS = 1000 };

bool error_is_transient(const struct status *st)
{
    return st != NULL && (status_code_retry(st->code) || st->code == STATUS_UNKNOWN_OUTCOME ||
                          st->code == STATUS_TIMEOUT);
}

uint64_t retry_elapsed_ms(struct fiber *f, struct retry *x)
{
    uint64_t now_ns = loop_clock_ns(fiber_loop(f));
    x->since_ns = x->since_ns != 0 ? x->since_ns : now_ns;
    return (now_ns - x->since_ns) / ms_to_ns(1);
}

struct status *retry_pause(struct fiber *f, struct retry *x)
{
    uint64_t ms = PAUSE_MIN_MS + retry_elapsed_ms(f, x);
    return fiber_sleep(f, ms_to_ns(ms < PAUSE_MAX_MS ? ms : PAUSE_MAX_MS));
}

bool retry_transient(struct fiber *f, const struct router *r, struct retry *x, struct status **io)
{
    if (!error_is_transient(*io) || r->is_closing) {
        return false;
    }
    status_free(*io);
    *io = retry_pause(f, x);
    return *io == NULL;
}

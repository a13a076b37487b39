/* See riding.h. */
#include "riding.h"

enum { WAIT_MS = 3, EAGER_MS = 200 };

static void fire(struct timer *t)
{
    cond_broadcast(&CONTAINER_OF(t, struct riding, timer)->departure);
}

void riding_init(struct riding *r)
{
    cond_init(&r->departure);
    r->timer.fire = fire;
}

void riding_wait(struct fiber *f, struct riding *r)
{
    if (loop_now_ns(fiber_loop(f)) < r->eager_until_ns) {
        return;
    }
    if (!timer_is_armed(&r->timer)) {
        timer_start(fiber_loop(f), &r->timer, ms_to_ns(WAIT_MS));
    }
    (void)status_consume(cond_wait(f, &r->departure)); /* However it ends, the entry is due. */
}

void riding_depart(struct riding *r)
{
    if (timer_is_armed(&r->timer)) {
        timer_stop(&r->timer);
        cond_broadcast(&r->departure);
    }
}

void riding_hurry(struct riding *r, struct loop *l)
{
    r->eager_until_ns = loop_now_ns(l) + ms_to_ns(EAGER_MS);
    riding_depart(r);
}

/* See cache_sweep.h. */
#include "cache_sweep.h"

#include "metadata/catalog.h"
#include "router_internal.h"

enum { INTERVAL_MS = 1000 };

static void sweep_fire(struct timer *t)
{
    struct cache_sweep *sweep = CONTAINER_OF(t, struct cache_sweep, timer);
    struct catalog *c = catalog_current(sweep->router->catalog);
    bool has_more =
        catalog_revision(c) != sweep->revision && sweep->run(sweep, c) == CACHE_SWEEP_BATCH;
    if (!has_more) {
        sweep->revision = catalog_revision(c);
    }
    catalog_unref(c);
    timer_start(sweep->router->loop, t, ms_to_ns(has_more ? 1 : INTERVAL_MS));
}

void cache_sweep_start(struct cache_sweep *sweep, struct router *r)
{
    if (!timer_is_armed(&sweep->timer)) {
        sweep->router = r;
        sweep->timer.fire = sweep_fire;
        timer_start(r->loop, &sweep->timer, ms_to_ns(INTERVAL_MS));
    }
}

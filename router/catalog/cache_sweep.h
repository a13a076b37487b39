/*
 * Frees what a cache holds for objects that have been dropped or replaced. No lookup ever meets such
 * an entry again, so a timer looks for them after the catalog has changed.
 */
#ifndef ROUTER_CATALOG_CACHE_SWEEP_H
#define ROUTER_CATALOG_CACHE_SWEEP_H

#include "base/loop.h"

struct catalog;
struct router;

/* One pass removes at most this many entries, to keep the loop's turn short. */
enum { CACHE_SWEEP_BATCH = 64 };

/* It is a member of its cache, which calls timer_stop() before it is freed. */
struct cache_sweep {
    struct timer timer;
    struct router *router;
    uint64_t revision; /* of the catalog at the last complete pass; 0 forces another */
    /* Removes outdated entries and returns their number. It must not park. */
    int (*run)(struct cache_sweep *sweep, struct catalog *c);
};

/* Call it whenever an entry is added. `run` must have been set. */
void cache_sweep_start(struct cache_sweep *sweep, struct router *r);

#endif

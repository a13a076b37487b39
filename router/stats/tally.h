/* What the sessions of all loops of a node have written to a table. */
#ifndef ROUTER_STATS_TALLY_H
#define ROUTER_STATS_TALLY_H

#include <stdatomic.h>
#include <stdint.h>
#include <uthash.h>

struct router;

struct tally {
    uint32_t table;
    int refs; /* Like `hh`, under the lock of struct router_shared. */
    UT_hash_handle hh;

    _Atomic uint64_t changes;        /* rows written since the last sample began */
    _Atomic int64_t growth;          /* inserted less deleted rows, ever */
    _Atomic int64_t growth_at_stats; /* when the metadata last got statistics of the table */
    _Atomic int samplers;            /* analyses that are under way */
    _Atomic uint64_t samples;        /* analyses that have seen all changes before them */
};

struct tally *tally_get(struct router *r, uint32_t table);
void tally_put(struct router *r, struct tally *t);
/* A sample has seen so many of the changes. */
void tally_settle(struct tally *t, uint64_t changes);

#endif

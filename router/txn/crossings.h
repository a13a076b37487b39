/*
 * Finds two tables that most transactions of a node write together in different shards, so that
 * `sherd status` can suggest co-locating them. A sample of the commits is counted over a period.
 */
#ifndef ROUTER_TXN_CROSSINGS_H
#define ROUTER_TXN_CROSSINGS_H

#include <stdint.h>

enum { CROSSING_PAIRS_MAX = 16 };

struct crossing_pair {
    uint32_t tables[2]; /* in ascending order */
    uint32_t count;
};

struct crossings { /* It begins zeroed, and is under the lock of struct router_shared. */
    uint64_t from_ns;
    uint32_t commits;
    struct crossing_pair pairs[CROSSING_PAIRS_MAX];
    struct crossing_pair found; /* in the last whole period */
};

struct txn;

/* For a committed transaction that has written. */
void crossings_count(const struct txn *t);

#endif

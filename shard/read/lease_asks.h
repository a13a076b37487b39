/*
 * The tables that a follower reads, and its requests for their leases.
 *
 * No read waits for a lease. One that finds none goes to the leader, and its router only reports that the table is
 * in use. One fiber asks for the tables in use at short intervals, and ends when there are none, so a shard that nobody
 * reads can sleep. Its requests may overlap, because a distant leader takes longer to answer than the interval.
 */
#ifndef SHARD_READ_LEASE_ASKS_H
#define SHARD_READ_LEASE_ASKS_H

#include "leases.h"

struct held_table {
    uint32_t table_id;
    uint64_t reads; /* since read_ns */
    uint64_t read_ns, wanted_until_ns;
    uint64_t quiet_wanted_until_ns;
    uint64_t unreported_reads; /* WantedTable.reads */
    bool is_granted;           /* by the present feed. The rest is as in its LeaseUpdate. */
    bool is_quiet;
    uint64_t newest, index, epoch;
};

struct table_reads {
    uint64_t count;
    bool needs_quiet, is_reference;
};

bool leases_is_following(const struct replica *r);
/* The result may be NULL. It is valid until the caller parks or notes further reads. */
struct held_table *leases_find_held(const struct replica *r, uint32_t table_id);
void leases_note_reads(struct replica *r, uint32_t table_id, struct table_reads reads);

#endif

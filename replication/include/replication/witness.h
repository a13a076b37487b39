/*
 * What one node has seen of another's Raft log writes, for a node that Raft messages do not reach
 * because it runs at a new address. replication/disks.h has the model.
 */
#ifndef REPLICATION_WITNESS_H
#define REPLICATION_WITNESS_H

#include "replication/group.h"

struct seen_writes {
    uint64_t incarnation; /* of the process that reported them */
    uint64_t writes;
};

struct seen_writes group_host_seen_writes(struct group_host *h, uint64_t node_id);

/* Returns INVALID, and marks the store as stale, if it lacks writes that the node `witness` has
 * seen. `h` is NULL until the host has been created. */
struct status *group_check_writes(struct store *log, struct group_host *h, uint64_t witness,
                                  struct seen_writes seen) STATUS_MUST_CHECK;

/* Makes the next log write skip many numbers. Another copy of this directory is then stale, even if
 * it has gone on writing while it was cut off. */
void group_host_outdate_copies(struct group_host *h);

#endif

/*
 * The log store of a node that has lost its Raft records, and comes back under the same node id.
 *
 * None of its earlier replicas may exist again, because each has forgotten its votes. The lost store knew
 * which replicas had been destroyed, and refused to create them. The new store gets a *fence* in place of
 * that knowledge, so an old copy of the shard map or a late request cannot bring one back.
 */
#ifndef REPLICATION_REJOIN_H
#define REPLICATION_REJOIN_H

#include "base/status.h"

#include <stddef.h>
#include <stdint.h>

struct store;

struct rejoin_fence {
    uint64_t first_new_group; /* A group below it that is not listed has ended. */
    size_t count;
    uint64_t *group_ids, *last_replica_ids; /* The highest id that each group has given out. */
};

/* Writes the fence into an empty store and syncs it. The store then counts as the node's newest. */
struct status *rejoin_write_fence(struct store *log, const struct rejoin_fence *fence,
                                  uint64_t wall_ms) STATUS_MUST_CHECK;
/* Whether the error says that a peer has seen writes that the log store lacks. */
bool rejoin_is_stale_error(const struct status *st);

#endif

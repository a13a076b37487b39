/* Makes the log store of a stopped node fit the state stores that a salvage has kept. */
#ifndef REPLICATION_SALVAGE_H
#define REPLICATION_SALVAGE_H

#include "base/arena.h"
#include "base/store.h"

/* Reads every record. *out_groups are the groups that have a log. CORRUPT: the store is of no use. */
struct status *salvage_read_log(struct store *log, struct arena *a, uint64_t **out_groups,
                                size_t *out_count) STATUS_MUST_CHECK;
/* Whether the group has a log from which that state can go on. */
struct status *salvage_log_fits(struct store *log, struct store *state, uint64_t group_id,
                                bool *out_fits) STATUS_MUST_CHECK;
/* For a group that has no state. It keeps one that is installing a snapshot, which a start completes. */
struct status *salvage_drop_log(struct store *log, uint64_t group_id) STATUS_MUST_CHECK;

struct salvaged_group {
    uint64_t group_id, replica_id, node_id;
    unsigned home;
    uint64_t
        wall_ms; /* The new term and index come from it, and so exceed those that the state names. */
};
/* Replaces the log by a checkpoint of the state as it is. The replica is then its group's only member.
 * The caller flushes the state store. */
struct status *salvage_restart_log(struct store *log, struct store *state,
                                   const struct salvaged_group *g) STATUS_MUST_CHECK;

#endif

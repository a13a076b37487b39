/* The metadata's part in a salvage, which makes a cluster of one node out of a damaged data directory. */
#ifndef METADATA_SALVAGE_H
#define METADATA_SALVAGE_H

#include "metadata/client.h"
#include "replication/group.h"
#include "sherd/v1/branch.pb-c.h"

struct salvaged_catalog {
    size_t table_count, shard_count, branch_count;
    Sherd__V1__BranchDesc **branches;
    Sherd__V1__TableDesc **tables;
    char **table_names; /* database.schema.table */
    Sherd__V1__ShardDesc **shards;
    struct slice clock_log; /* api/clock_log.h */
};

/* NOT_FOUND if the store has no metadata, and a hole's error if a part of it is lost. */
struct status *salvage_read_catalog(struct store *state, struct arena *a,
                                    struct salvaged_catalog *out) STATUS_MUST_CHECK;

/* The cluster whose metadata the store has. 0 if it has none, or if that record cannot be read. */
uint64_t salvage_stored_cluster_id(struct store *state);

/* Whether the table is a branch's, and reads rows of its parent that lie in that range. */
bool salvage_is_shared(const struct salvaged_catalog *c, const Sherd__V1__TableDesc *t,
                       struct slice start, struct slice end);

struct salvage_loss {
    uint64_t shard_id;
    struct slice start, end; /* around all that it has lost */
    uint64_t last_commit;
    Sherd__V1__RescuedShard *record; /* The next function sets it. */
};

/* Leaves the metadata as both commands of a rescue would, with all other nodes declared lost. The first
 * start then makes the shard map from the replicas that are there. If there were other nodes, the cluster gets
 * a new id, so that those which go on do not take this node's word for their removal. It also loses its
 * archives, and its subscriptions are disabled. */
struct status *salvage_metadata(struct fiber *f, struct group_host_options node,
                                bool may_lack_changes, struct salvage_loss *losses, size_t count,
                                struct arena *a, uint64_t *io_cluster_id) STATUS_MUST_CHECK;

#endif

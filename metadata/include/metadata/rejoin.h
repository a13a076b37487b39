/*
 * A node that has lost its Raft records *rejoins*: every group removes its replica, and later gives it a
 * new one. To Raft, one replica has crashed forever and another has joined.
 *
 * The node runs no group meanwhile, so a peer acts for it, by calling rejoin_advance() again and again:
 *
 *   the record names the node's incarnation -> the scheduler removes its replicas, and places none there
 *   -> the shard map, the jobs and the members no longer name it -> the peer hands out the fence
 *   -> the node starts with empty stores, and its new incarnation ends the rejoin
 *
 * A node whose files were put back starts as usual, which ends the rejoin in the same way.
 *
 * Invariants
 *  1 The fence is handed out only after each group has committed the removal.
 *  2 It covers every replica id that the node can have used.
 *  3 The replicas of a node that sends heartbeats are not removed.
 *
 * The record, at the prefix and the node id: incarnation u64 | when the last fence was handed out, in ms u64
 */
#ifndef METADATA_REJOIN_H
#define METADATA_REJOIN_H

#include "metadata/client.h"
#include "replication/rejoin.h"

#define META_PREFIX_REJOIN "setting/rejoin/"
#define REJOIN_INTERVAL_MS (UINT64_C(24) * 3600 * 1000)

struct rejoin_record {
    bool is_under_way;
    uint64_t fenced_ms; /* 0: the node has never rejoined */
};

/* The value is empty if there is no record. */
struct rejoin_record rejoin_decode(struct slice value, const Sherd__V1__NodeDesc *node);
/* From the cache. */
struct rejoin_record rejoin_read(struct meta_client *c, const Sherd__V1__NodeDesc *node);

struct rejoin_request {
    uint64_t node_id;
    uint64_t incarnation; /* The caller has read it before it saw that the node wants to rejoin. */
    uint64_t data_id;     /* of the directory that the node has now */
    uint64_t wall_ms;
    bool
        is_forced; /* An operator allows another directory, and a second rejoin within the interval. */
};

/* *out_waits_for says why the caller has to ask again. If it is NULL, the fence is set. INVALID and DENIED
 * are final refusals. */
struct status *rejoin_advance(struct fiber *f, struct meta_client *c,
                              const struct rejoin_request *q, struct arena *a,
                              const char **out_waits_for,
                              struct rejoin_fence *out_fence) STATUS_MUST_CHECK;

#endif

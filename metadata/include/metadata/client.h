/*
 * The metadata group as its users see it: a cached copy of the key-value space kept fresh by a
 * watch, compare-and-set changes, timestamps, id allocation, sequences. Each node has one client.
 *
 * metadata/key_kinds.h lists the keys.
 *
 * Thread rule: all on the node's loop. Pointers returned by meta_get/meta_scan are valid until the
 * next park of the calling fiber: copy, or use the decoded catalog (catalog.h) which is reference
 * counted.
 */
#ifndef METADATA_CLIENT_H
#define METADATA_CLIENT_H

#include "api/rpc.h"
#include "base/fiber.h"
#include "base/slice.h"
#include "base/status.h"

#include "sherd/v1/catalog.pb-c.h"
#include "sherd/v1/metadata.pb-c.h"

struct meta_client;

/* `seeds`: node ids of the metadata voters as far as known (config or join reply); learned later
 * from node/ entries with role_metadata. The watch starts at once. */
struct meta_client *meta_client_create(struct rpc_node *rpc, const uint64_t *seeds, size_t count);
void meta_client_destroy(struct fiber *f, struct meta_client *c);
/* The node is stopping. From now on a wait for the group fails after two seconds, also if it is part
 * of a commit and cannot be cancelled. */
void meta_client_hurry(struct meta_client *c);
/* The client of a further loop. It has no watch, but mirrors the cache of `first`, the client of
 * loop 0, which must outlive it. Everything else in this header works on it as on the first. */
struct meta_client *meta_client_mirror(struct fiber *f, struct rpc_node *rpc,
                                       struct meta_client *first);
/* Brings the cache up to everything that any loop of this node has seen. It costs one atomic load
 * when there is nothing new. It may call listeners, so it counts as a park. */
void meta_catch_up(struct meta_client *c);

/* Parks until a first full copy is there. */
struct status *meta_wait_ready(struct fiber *f, struct meta_client *c) STATUS_MUST_CHECK;
uint64_t meta_revision(const struct meta_client *c);
/* For version_has(). */
const struct version *meta_version(const struct meta_client *c);
/* Parks until the cache is at least at this revision (the reply of a change tells it). */
struct status *meta_wait_revision(struct fiber *f, struct meta_client *c,
                                  uint64_t revision) STATUS_MUST_CHECK;
/* Parks until the cache is as new as the leader was after this call began: before saying "no such
 * table". */
struct status *meta_refresh(struct fiber *f, struct meta_client *c) STATUS_MUST_CHECK;
/* The same, but for the temporary objects of other nodes, which may stay as old as they are. */
struct status *meta_refresh_own(struct fiber *f, struct meta_client *c) STATUS_MUST_CHECK;

/* Called on the loop for each change that reaches the cache, after it is applied. prefix: only
 * those. */
struct meta_listener {
    struct list link;
    struct slice prefix;
    void (*changed)(struct meta_listener *l, struct slice key, struct slice value, bool deleted);
};
void meta_listen(struct meta_client *c, struct meta_listener *l);
void meta_unlisten(struct meta_listener *l);

/* From the cache. False: not there (as far as this cache knows). */
bool meta_get(struct meta_client *c, struct slice key, struct slice *out_value,
              uint64_t *out_mod_revision);
/* meta_get() of a node's descriptor. *out_node is NULL if it is there but damaged. */
bool meta_get_node(struct meta_client *c, struct arena *a, uint64_t node_id,
                   const Sherd__V1__NodeDesc **out_node);
/* Calls fn for each key with the prefix in order until it returns false. fn must not park. */
void meta_scan(struct meta_client *c, struct slice prefix,
               bool (*fn)(void *ctx, struct slice key, struct slice value, uint64_t mod_revision),
               void *ctx);

/* A compare-and-set change. Retries NOT_LEADER and broken connections by itself (exactly once, by
 * request id). *out_succeeded false: a compare failed; then the cache has been refreshed when this
 * returns. TIMEOUT and CANCELLED (of the calling fiber) and UNKNOWN_OUTCOME (no answer for 30 s)
 * leave open whether it was done: read the keys again. The cache has the change when
 * meta_wait_revision(*out_revision) returns. */
struct status *meta_txn(struct fiber *f, struct meta_client *c,
                        const Sherd__V1__MetaTxnRequest *request, bool *out_succeeded,
                        uint64_t *out_revision) STATUS_MUST_CHECK;

/* One timestamp later than every one handed out before this call began (T1, T2). Callers that wait
 * together share one request; who comes while it is under way waits for the next. */
struct status *meta_timestamp(struct fiber *f, struct meta_client *c,
                              uint64_t *out_ts) STATUS_MUST_CHECK;

enum meta_id_kind {
    META_ID_OBJECT = 1,
    META_ID_SHARD = 2,
    META_ID_NODE = 3,
    META_ID_INCARNATION = 4
};
struct status *meta_allocate(struct fiber *f, struct meta_client *c, enum meta_id_kind kind,
                             uint32_t count, uint64_t *out_first) STATUS_MUST_CHECK;
/* Values may be handed out until META_SEQUENCE_LEASE_MS after this call began, no longer: a setval
 * (request->set) returns when all blocks given before it have run out, so that nextval anywhere
 * follows it. */
#define META_SEQUENCE_LEASE_MS 500u
#define META_SEQUENCE_GENERATION "seqgeneration"
/* Of that key's value, which is empty if the key is absent. Never 0. */
static inline uint64_t meta_sequence_generation(struct slice value)
{
    return value.len == sizeof(uint64_t) ? get_u64(value.data) : 1;
}
struct status *meta_sequence(struct fiber *f, struct meta_client *c,
                             const Sherd__V1__MetaSequenceRequest *request,
                             Sherd__V1__MetaSequenceReply *out) STATUS_MUST_CHECK;
/* Advisory locks (RPC_META_ADVISORY by meta_call(), PROTOCOL section 11): a router has its locks for
 * so long after it sent the last request that was answered. */
struct meta_advisory_times {
    uint32_t lease_ms, renew_ms;
    uint32_t dead_ms; /* heard nothing for so long, the leader gives them to others */
};
extern struct meta_advisory_times meta_advisory_times; /* tests make them small */
struct status *meta_status(struct fiber *f, struct meta_client *c, struct arena *arena,
                           Sherd__V1__MetaStatusReply **out) STATUS_MUST_CHECK;
/* The same for callers that need only the nodes and whether they live. Its cost does not grow with the
 * number of shards. */
struct status *meta_node_status(struct fiber *f, struct meta_client *c, struct arena *arena,
                                Sherd__V1__MetaStatusReply **out) STATUS_MUST_CHECK;
/* The node that is believed to lead the metadata group; 0 = none. */
uint64_t meta_leader_hint(const struct meta_client *c);
/* Any other metadata request, sent to the leader with retries. */
struct status *meta_call(struct fiber *f, struct meta_client *c, enum rpc_method m,
                         const void *request, struct arena *arena,
                         void **out_reply) STATUS_MUST_CHECK;

/* ---- shard map and nodes, decoded, from the cache ---- */

struct shard_info {
    uint64_t shard_id;
    uint64_t epoch;
    struct slice start, end; /* end empty: unbounded */
    size_t replica_count;
    struct {
        uint64_t replica_id, node_id;
        bool is_voter;
    } replicas[9];
    uint32_t placement;
    uint64_t leader_hint; /* node believed to lead it; learned by shard_map_leader(); 0 = none */
};
/* The shard whose range holds the key. NULL while the map is unknown. Valid until the next park. */
const struct shard_info *shard_map_find(struct meta_client *c, struct slice key);
const struct shard_info *shard_map_by_id(struct meta_client *c, uint64_t shard_id);
/* In order of start key; calls fn until false. */
void shard_map_scan(struct meta_client *c, struct slice start, struct slice end,
                    bool (*fn)(void *ctx, const struct shard_info *s), void *ctx);
void shard_map_leader(struct meta_client *c, uint64_t shard_id, uint64_t node_id);
bool node_address(struct meta_client *c, uint64_t node_id,
                  Sherd__V1__NodeAddress *out); /* strings borrowed until the next park */
/* The nodes that have a replica of some shard; those that are routers. At most cap; returns how
 * many. Removed nodes are left out, so NODE_LIST_MAX (CLUSTER_SIZE_MAX) is room for all. */
#define NODE_LIST_MAX 512
size_t shard_map_nodes(struct meta_client *c, uint64_t *out, size_t cap);
size_t router_nodes(struct meta_client *c, uint64_t *out, size_t cap);
/* Whether the nodes that have not been removed are in more than one region. */
bool nodes_span_regions(struct meta_client *c);

/* Keys of the space above: appended to an empty buf. */
void meta_key(struct buf *out, const char *prefix, uint64_t id, int id_bytes); /* "table/", id, 4 */
/* meta_key() in the arena. */
struct slice meta_key_in(struct arena *a, const char *prefix, uint64_t id, int id_bytes);
bool meta_key_has(struct slice key, const char *prefix);

#endif

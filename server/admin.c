/* sherd.v1.Admin: what an operator asks of any node; forwarded to the metadata leader or a shard's
 * leader. */
#include "node.h"

#include "assess.h"
#include "base/check.h"
#include "base/loop/host_clock.h"
#include "base/store/all.h"
#include "base/tls.h"
#include "base/turn.h"
#include "metadata/by_hand.h"
#include "metadata/replica_check.h"
#include "quorum.h"
#include "rejoin.h"
#include "router/authority.h"
#include "router/login_trial.h"
#include "router/row_key.h"
#include "router/zones.h"
#include "scrub.h"
#include "security.h"
#include "verdict/verdict.h"

#include "metadata/bases.h"
#include "metadata/cluster_time.h"
#include "router/load.h"
#include "sherd/v1/admin.pb-c.h"
#include "sherd/v1/node.pb-c.h"

#include <signal.h>
#include <unistd.h>

#define STATUS_MARGIN_MS 500
#define START_WAIT_MS 8000
#define START_STEP_MS 20

static struct status *starting(const struct node *n)
{
    if (n->unconfirmed != NULL) {
        return status_copy(n->unconfirmed);
    }
    return status_hint(
        status_new(UNAVAILABLE, "the node is starting or waits for the metadata group"),
        "A majority of the metadata nodes must be up.");
}

/* The role whose privileges decide which keys the caller sees. NULL if no login was checked: the guard then admits
 * only those who have full access anyway. */
static const char *reader_name(const struct node *n, const struct rpc_context *caller)
{
    bool checks_logins = n->router != NULL || n->is_stopping;
    return checks_logins && tls_node_of(caller->certified) == 0 ? grpc_caller_name(caller) : NULL;
}

static void describe_load(struct node *n, const struct rpc_context *caller, bool with_tables,
                          Sherd__V1__MetaStatusReply *r)
{
    enum { NAMES_MAX = 3 };
    struct arena *a = caller->arena;
    const char *reader = reader_name(n, caller);
    bool has_layers = base_map_names(meta_base_map(n->meta), slice_str(""), slice_str(""));
    if (reader == NULL && !with_tables && !has_layers && r->n_hot_spots == 0 &&
        r->n_crossings == 0) {
        return;
    }
    struct catalog_cache *own = n->router == NULL ? catalog_cache_create(n->meta) : NULL;
    struct catalog *c = catalog_current(own != NULL ? own : router_catalog(n->router));
    if (c != NULL) {
        load_explain_kept(n->meta, c, a, r);
        if (with_tables) {
            load_list_tables(n->meta, c, a, NAMES_MAX, r);
        }
        if (reader != NULL) {
            const Sherd__V1__RoleDesc *role = catalog_role(c, slice_str(reader));
            load_hide_values(c, role != NULL ? role->oid : ROLE_GONE, r);
        }
        load_explain_hot_spots(c, a, r);
        catalog_unref(c);
    }
    if (own != NULL) {
        catalog_cache_destroy(own);
    }
}

static struct status *cluster_status(struct fiber *f, struct rpc_context *ctx, const void *request,
                                     void **out_reply, void *handler_ctx)
{
    const Sherd__V1__ClusterStatusRequest *q = request;
    struct node *n = handler_ctx;
    if (n->meta == NULL) {
        return starting(n);
    }
    Sherd__V1__MetaStatusReply *r;
    /* Stop waiting a little before the caller does, so that it hears the reason. */
    uint64_t deadline = fiber_deadline(f), margin = ms_to_ns(STATUS_MARGIN_MS);
    if (deadline > loop_clock_ns(n->loop) + 2 * margin) {
        fiber_set_deadline(f, deadline - margin);
    }
    struct status *st = meta_status(f, n->meta, ctx->arena, &r);
    if (st == NULL) {
        assess_status(f, n, ctx->arena, r);
    }
    fiber_set_deadline(f, deadline);
    TRY(quorum_explain(n, st));
    verdict_add(n, ctx->arena, r);
    describe_load(n, ctx, q != NULL && q->with_tables, r);
    const char *warning = security_warning(n);
    r->warning = arena_strdup(ctx->arena, warning != NULL ? warning : "");
    *out_reply = r;
    return NULL;
}

static struct status *join(struct fiber *f, struct rpc_context *ctx, const void *request,
                           void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    return n->meta == NULL ? starting(n)
                           : meta_call(f, n->meta, RPC_META_JOIN, request, ctx->arena, out_reply);
}

static Sherd__V1__Empty *empty(struct rpc_context *ctx)
{
    Sherd__V1__Empty *e = ARENA_NEW(ctx->arena, Sherd__V1__Empty);
    sherd__v1__empty__init(e);
    return e;
}

static struct status *shut_down(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, void *handler_ctx)
{
    (void)f;
    (void)request;
    (void)handler_ctx;
    *out_reply = empty(ctx);
    kill(getpid(), SIGTERM);
    return NULL;
}

/* The node that leads a shard, by its replicas' reports. */
static struct status *find_leader(struct fiber *f, struct node *n, uint64_t shard_id,
                                  struct arena *a, uint64_t *out_node)
{
    Sherd__V1__MetaStatusReply *r;
    TRY(meta_status(f, n->meta, a, &r));
    for (size_t i = 0; i < r->n_nodes; i++) {
        for (size_t k = 0; k < r->nodes[i]->n_replicas; k++) {
            const Sherd__V1__ReplicaStatus *s = r->nodes[i]->replicas[k];
            if (s->shard_id == shard_id && s->role == GROUP_LEADER_READY && r->nodes[i]->alive) {
                *out_node = r->nodes[i]->node->address->node_id;
                return NULL;
            }
        }
    }
    return status_new(UNAVAILABLE, "shard %llu has no leader", (unsigned long long)shard_id);
}

static struct status *transfer_leader(struct fiber *f, struct rpc_context *ctx, const void *request,
                                      void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    const Sherd__V1__TransferLeaderRequest *q = request;
    if (n->meta == NULL) {
        return starting(n);
    }
    uint64_t leader;
    TRY(find_leader(f, n, q->shard_id, ctx->arena, &leader));
    const struct shard_info *s = shard_map_by_id(n->meta, q->shard_id);
    if (s == NULL) {
        return status_new(NOT_FOUND, "there is no shard %llu", (unsigned long long)q->shard_id);
    }
    Sherd__V1__ChangeReplicaRequest c = SHERD__V1__CHANGE_REPLICA_REQUEST__INIT;
    c.shard_id = q->shard_id;
    c.action = 4;
    c.node_id = q->node_id;
    for (size_t i = 0; i < s->replica_count; i++) {
        if (s->replicas[i].node_id == q->node_id) {
            c.replica_id = s->replicas[i].replica_id;
        }
    }
    if (c.replica_id == 0) {
        return status_new(INVALID, "node %llu has no replica of shard %llu",
                          (unsigned long long)q->node_id, (unsigned long long)q->shard_id);
    }
    void *reply;
    TRY(rpc_call(f, n->rpc, leader, RPC_SHARD_CHANGE_REPLICA, &c, ctx->arena, &reply));
    *out_reply = empty(ctx);
    return NULL;
}

static struct status *finish_upgrade(struct fiber *f, struct rpc_context *ctx, const void *request,
                                     void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    if (n->meta == NULL) {
        return starting(n);
    }
    TRY(assess_upgrade(f, n, request));
    return meta_call(f, n->meta, RPC_META_UPGRADE, request, ctx->arena, out_reply);
}

static struct status *may_ask(const struct node *n)
{
    return !n->is_up || n->meta == NULL ? starting(n) : NULL;
}

static struct status *change_node(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    TRY(may_ask(n));
    TRY(assess_node_change(f, n, request));
    return meta_call(f, n->meta, RPC_META_NODE, request, ctx->arena, out_reply);
}

static struct status *find_middle(struct fiber *f, struct node *n, uint64_t shard_id,
                                  struct arena *a, struct slice *out)
{
    Sherd__V1__SplitPointRequest q = SHERD__V1__SPLIT_POINT_REQUEST__INIT;
    Sherd__V1__SplitPointReply *r;
    uint64_t leader = 0;
    q.shard_id = shard_id;
    TRY(find_leader(f, n, shard_id, a, &leader));
    TRY(rpc_call(f, n->rpc, leader, RPC_SHARD_SPLIT_POINT, &q, a, (void **)&r));
    *out = slice_make(r->key.data, r->key.len);
    return out->len > 0 ? NULL
                        : status_hint(status_sql(INVALID, "55000",
                                                 "shard %llu is too small to find its middle",
                                                 (unsigned long long)shard_id),
                                      "Name a row: --at 'table orders (5000)'.");
}

static struct status *split(struct fiber *f, struct rpc_context *ctx, struct node *n,
                            const Sherd__V1__SplitShardRequest *q, bool dry_run,
                            struct slice *out_key)
{
    const struct shard_info *s;
    struct slice key = slice_make(q->key.data, q->key.len);
    TRY(may_ask(n));
    TRY(shard_named(f, n->meta, q->shard_id, &s));
    if (key.len == 0 && q->row[0] == '\0') {
        TRY(find_middle(f, n, q->shard_id, ctx->arena, &key));
    } else if (key.len == 0) {
        TRY(n->router != NULL
                ? router_row_key(n->router, q->row, ctx->arena, &key)
                : status_new(INVALID, "to name a row, ask a node with the role router"));
    }
    *out_key = key;
    return shard_split_at(f, n->meta, q->shard_id, out_key, dry_run, ctx->arena);
}

static struct status *place(struct fiber *f, struct rpc_context *ctx, struct node *n,
                            const Sherd__V1__PlaceShardRequest *q, bool dry_run)
{
    TRY(may_ask(n));
    return shard_wish_put(f, n->meta, q->shard_id,
                          (struct shard_wish){q->from_node, q->to_node, q->leader}, dry_run,
                          ctx->arena);
}

static struct status *split_shard(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct slice key;
    *out_reply = empty(ctx);
    return split(f, ctx, handler_ctx, request, false, &key);
}

static struct status *place_shard(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    *out_reply = empty(ctx);
    return place(f, ctx, handler_ctx, request, false);
}

static struct status *try_change(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    const Sherd__V1__DryRunRequest *q = request;
    Sherd__V1__DryRunReply *r = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__DryRunReply);
    struct slice key = {0};
    sherd__v1__dry_run_reply__init(r);
    TRY(q->split != NULL ? split(f, ctx, handler_ctx, q->split, true, &key) : NULL);
    r->key = (ProtobufCBinaryData){key.len, (uint8_t *)(uintptr_t)key.data};
    return q->place != NULL ? place(f, ctx, handler_ctx, q->place, true) : NULL;
}

static struct status *set_balance(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    TRY(may_ask(n));
    *out_reply = empty(ctx);
    return shard_balance_set(f, n->meta, ((const Sherd__V1__BalanceRequest *)request)->off);
}

static struct status *confirm_clock(struct fiber *f, struct rpc_context *ctx, const void *request,
                                    void **out_reply, void *handler_ctx)
{
    (void)request;
    struct node *n = handler_ctx;
    if (!n->is_up) {
        return starting(n);
    }
    Sherd__V1__ConfirmClockReply *reply = ARENA_NEW(ctx->arena, Sherd__V1__ConfirmClockReply);
    sherd__v1__confirm_clock_reply__init(reply);
    reply->time_ms = loop_host_wall_us(n->loop) / 1000;
    *out_reply = reply;
    return cluster_time_confirm(f, n->meta);
}

static struct status *set_members(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    TRY(may_ask(n));
    *out_reply = empty(ctx);
    return meta_voters_set(f, n->meta, ((const Sherd__V1__MembersRequest *)request)->voters);
}

static struct status *merge_shard(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    TRY(may_ask(n));
    return meta_call(f, n->meta, RPC_META_MERGE, request, ctx->arena, out_reply);
}

static struct status *rescue(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    /* A node that was started after --rescue-metadata answers "sherd status" a little before it is up. */
    for (int ms = 0; n->meta != NULL && !n->is_up && ms < START_WAIT_MS; ms += START_STEP_MS) {
        TRY(fiber_sleep(f, ms_to_ns(START_STEP_MS)));
    }
    TRY(may_ask(n));
    return meta_call(f, n->meta, RPC_META_RESCUE, request, ctx->arena, out_reply);
}

static struct status *check_replicas(struct fiber *f, struct rpc_context *ctx, const void *request,
                                     void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    const Sherd__V1__CheckReplicasRequest *q = request;
    TRY(may_ask(n));
    return replica_check_run(f, n->meta, q->shard_id, false, ctx->arena,
                             (Sherd__V1__CheckReplicasReply **)out_reply);
}

static struct status *scrub_nodes(struct fiber *f, struct rpc_context *ctx, const void *request,
                                  void **out_reply, void *handler_ctx)
{
    (void)request;
    TRY(may_ask(handler_ctx));
    return scrub_cluster(f, handler_ctx, ctx->arena, (Sherd__V1__ScrubNodesReply **)out_reply);
}

static void flush_aside(void *out_status)
{
    *(struct status **)out_status = stores_flush();
}

static struct status *flush(struct fiber *f, struct rpc_context *ctx, const void *request,
                            void **out_reply, void *handler_ctx)
{
    (void)request;
    const struct node *n = handler_ctx;
    if (!n->is_up) {
        return starting(n);
    }
    struct status *st = NULL;
    turn_on_thread(f, flush_aside, &st);
    *out_reply = empty(ctx);
    return st;
}

static struct status *test_login(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    if (n->router == NULL) {
        return n->config->role_router ? starting(n)
                                      : status_new(INVALID, "this node has no router role, and takes no logins");
    }
    return grpc_sql_test_login(f, ctx, request, (Sherd__V1__TestLoginReply **)out_reply);
}

static struct status *load_zones(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    const Sherd__V1__LoadZonesRequest *q = request;
    TRY(may_ask(n));
    if (n->router == NULL) {
        return status_new(INVALID, "to load time zones, ask a node with the role router");
    }
    struct zones_loaded loaded;
    TRY(zones_load(f, n->router, pb_slice(q->zones), q->force, &loaded));
    Sherd__V1__LoadZonesReply *r = *out_reply = ARENA_NEW(ctx->arena, Sherd__V1__LoadZonesReply);
    sherd__v1__load_zones_reply__init(r);
    r->version = arena_strdup(ctx->arena, loaded.version);
    r->former_version = arena_strdup(ctx->arena, loaded.former_version);
    r->has_changed = loaded.has_changed;
    return NULL;
}

/* ---- calls under way: they park in the metadata client, and must end before it ---- */

static const struct {
    const char *name;
    const ProtobufCMessageDescriptor *request; /* each has its own */
    rpc_handler handler;
} methods[] = {
    {"/sherd.v1.Admin/SplitShard", &sherd__v1__split_shard_request__descriptor, split_shard},
    {"/sherd.v1.Admin/PlaceShard", &sherd__v1__place_shard_request__descriptor, place_shard},
    {"/sherd.v1.Admin/DryRun", &sherd__v1__dry_run_request__descriptor, try_change},
    {"/sherd.v1.Admin/SetMembers", &sherd__v1__members_request__descriptor, set_members},
    {"/sherd.v1.Admin/Balance", &sherd__v1__balance_request__descriptor, set_balance},
    {"/sherd.v1.Admin/MergeShard", &sherd__v1__meta_merge_request__descriptor, merge_shard},
    {"/sherd.v1.Admin/Rescue", &sherd__v1__meta_rescue_request__descriptor, rescue},
    {"/sherd.v1.Admin/CheckReplicas", &sherd__v1__check_replicas_request__descriptor,
     check_replicas},
    {"/sherd.v1.Admin/ScrubNodes", &sherd__v1__scrub_nodes_request__descriptor, scrub_nodes},
    {"/sherd.v1.Admin/ConfirmClock", &sherd__v1__confirm_clock_request__descriptor, confirm_clock},
    {"/sherd.v1.Admin/LoadZones", &sherd__v1__load_zones_request__descriptor, load_zones},
    {"/sherd.v1.Admin/Flush", &sherd__v1__flush_request__descriptor, flush},
    {"/sherd.v1.Admin/ChangeNode", &sherd__v1__meta_node_request__descriptor, change_node},
    {"/sherd.v1.Admin/ClusterStatus", &sherd__v1__cluster_status_request__descriptor,
     cluster_status},
    {"/sherd.v1.Admin/Join", &sherd__v1__meta_join_request__descriptor, join},
    {"/sherd.v1.Admin/Shutdown", &sherd__v1__shutdown_request__descriptor, shut_down},
    {"/sherd.v1.Admin/TransferLeader", &sherd__v1__transfer_leader_request__descriptor,
     transfer_leader},
    {"/sherd.v1.Admin/FinishUpgrade", &sherd__v1__meta_upgrade_request__descriptor, finish_upgrade},
    {"/sherd.v1.Admin/TestLogin", &sherd__v1__test_login_request__descriptor, test_login},
    {REJOIN_METHOD, &sherd__v1__rejoin_request__descriptor, rejoin_answer},
};

struct admin_call {
    struct list link;
    struct fiber *fiber;
};

static struct status *serve(struct fiber *f, struct rpc_context *ctx, const void *request,
                            void **out_reply, void *handler_ctx)
{
    struct node *n = handler_ctx;
    if (n->is_stopping) {
        return status_new(UNAVAILABLE, "the node is stopping");
    }
    size_t i = 0;
    while (methods[i].request != ((const ProtobufCMessage *)request)->descriptor) {
        i++;
    }
    struct admin_call call = {.fiber = f};
    list_push_back(&n->admin_calls, &call.link);
    struct status *st = methods[i].handler(f, ctx, request, out_reply, n);
    list_unlink(&call.link);
    cond_signal(&n->admin_ended);
    return st;
}

void node_admin_register(struct node *n)
{
    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
        grpc_front_unary(n->front, methods[i].name, methods[i].request, serve, n);
    }
}

void node_admin_stop(struct fiber *f, struct node *n)
{
    fiber_mask(f);
    while (!list_is_empty(&n->admin_calls)) {
        fiber_cancel(LIST_ITEM(n->admin_calls.next, struct admin_call, link)->fiber);
        status_consume(cond_wait(f, &n->admin_ended));
    }
    fiber_unmask(f);
}

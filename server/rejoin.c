/* See rejoin.h. */
#include "rejoin.h"

#include "base/crash/restart.h"
#include "base/disk/damage.h"
#include "base/disk/failed_read.h"
#include "base/log.h"
#include "base/scoped.h"
#include "base/store/inspect.h"
#include "base/tls.h"
#include "formation.h"
#include "metadata/rejoin.h"
#include "node_stores.h"
#include "set_aside.h"
#include "sherd/v1/node.pb-c.h"
#include "start_decision.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    PROBE_MS = 1000,
    ASK_MS = 5000,
    PAUSE_MS = 300,
    DISK_WAIT_MS = 60000,
    REREAD_SHARE = 10, /* The pause is so many times as long as reading the log store. */
    TELL_FIRST_MS = 10000,
    TELL_AGAIN_MS = 60000
};

/* ---- the peer ---- */

static struct status *check_asker(const struct node *n, const struct rpc_context *ctx,
                                  const Sherd__V1__RejoinRequest *q)
{
    if (n->config->tls != NULL && tls_node_of(ctx->certified) != q->node_id) {
        return status_sql(DENIED, "28000", "a rejoin needs the certificate of node %" PRIu64,
                          q->node_id);
    }
    if (strcmp(q->cluster_name, n->config->cluster_name) != 0 ||
        (q->cluster_id != 0 && q->cluster_id != n->identity.cluster_id)) {
        return status_hint(
            status_new(DENIED, "node %" PRIu64 " belongs to another cluster", n->identity.node_id),
            "Check cluster.name, storage.data_dir and the addresses of the peers.");
    }
    if (!n->is_up) {
        return status_new(UNAVAILABLE, "it is starting, or waits for the metadata group");
    }
    return NULL;
}

/* The process at the registered address must be the one that asks. So a copy of a directory cannot have the
 * replicas of the original removed, and no third party those of a healthy node. */
static struct status *check_address(struct fiber *f, const struct node *n,
                                    const Sherd__V1__NodeAddress *address,
                                    const Sherd__V1__RejoinRequest *q, struct arena *a)
{
    const char *hint = "To use this machine, give it an empty data directory, an unused node.id "
                       "and cluster.join.";
    if (strcmp(address->host, q->host) != 0 || address->grpc_port != q->grpc_port) {
        return status_hint(status_new(DENIED, "node %" PRIu64 " is registered at %s:%u", q->node_id,
                                      address->host, address->grpc_port),
                           "%s", hint);
    }
    Sherd__V1__IdentityRequest who = SHERD__V1__IDENTITY_REQUEST__INIT;
    Sherd__V1__IdentityReply *there = NULL;
    uint64_t old = fiber_set_deadline(f, loop_clock_ns(n->loop) + ms_to_ns(PROBE_MS));
    struct status *st = grpc_unary_call(f, n->loop, address->host, (uint16_t)address->grpc_port,
                                        "/sherd.v1.Node/Identity", &who.base,
                                        &sherd__v1__identity_reply__descriptor, a, (void **)&there);
    fiber_set_deadline(f, old);
    if (st != NULL) {
        struct status *lost = status_new(UNAVAILABLE, "it cannot reach this node: %s", st->message);
        status_free(st);
        return lost;
    }
    if (!there->is_rejoining || there->process != q->process) {
        return status_hint(status_new(DENIED, "another process answers at %s:%u", address->host,
                                      address->grpc_port),
                           "%s", hint);
    }
    return NULL;
}

static struct status *describe_cluster(struct fiber *f, const struct node *n, struct arena *a,
                                       Sherd__V1__RejoinReply *r)
{
    Sherd__V1__MetaStatusReply *cluster = NULL;
    TRY(meta_node_status(f, n->meta, a, &cluster));
    r->cluster_id = cluster->cluster_id;
    r->version = cluster->cluster_version;
    r->nodes = ARENA_ARRAY(a, Sherd__V1__NodeDesc *, cluster->n_nodes);
    for (; r->n_nodes < cluster->n_nodes; r->n_nodes++) {
        r->nodes[r->n_nodes] = cluster->nodes[r->n_nodes]->node;
    }
    return NULL;
}

struct status *rejoin_answer(struct fiber *f, struct rpc_context *ctx, const void *request,
                             void **out_reply, void *handler_ctx)
{
    const struct node *n = handler_ctx;
    const Sherd__V1__RejoinRequest *q = request;
    struct arena *a = ctx->arena;
    TRY(check_asker(n, ctx, q));
    const Sherd__V1__NodeDesc *d = NULL;
    if (!meta_get_node(n->meta, a, q->node_id, &d) || d == NULL || d->address == NULL) {
        return status_hint(
            status_new(INVALID, "node %" PRIu64 " is not a member of this cluster", q->node_id),
            "Check node.id. A new node starts without --rejoin.");
    }
    TRY(check_address(f, n, d->address, q, a));
    struct rejoin_request ask = {.node_id = q->node_id,
                                 .incarnation = d->incarnation,
                                 .data_id = q->nonce,
                                 .wall_ms = (uint64_t)loop_wall_ms(n->loop),
                                 .is_forced = q->is_forced};
    const char *waits_for = NULL;
    struct rejoin_fence fence = {0};
    TRY(rejoin_advance(f, n->meta, &ask, a, &waits_for, &fence));
    Sherd__V1__RejoinReply *r = *out_reply = ARENA_NEW(a, Sherd__V1__RejoinReply);
    sherd__v1__rejoin_reply__init(r);
    if (waits_for != NULL) {
        r->waits_for = arena_strdup(a, waits_for);
        return NULL;
    }
    r->first_new_group = fence.first_new_group;
    r->n_group_ids = r->n_last_replica_ids = fence.count;
    r->group_ids = fence.group_ids;
    r->last_replica_ids = fence.last_replica_ids;
    return describe_cluster(f, n, a, r);
}

/* ---- the node that rejoins ---- */

bool rejoin_may_help(const struct node *n, const struct status *st)
{
    return start_needs_rejoin(st, n->repairs.may_rejoin);
}

void rejoin_watch_log(const struct node *n)
{
    const char *path = damage_first_loss();
    if (path != NULL && n->repairs.may_rejoin) {
        SCOPED_ARENA(a);
        restart_now(arena_printf(a, "damaged data in \"%s\": its mirror cannot repair it", path));
    }
}

bool rejoin_is_due(const struct node *n)
{
    return n->loss != NULL || (n->is_told_to_rejoin && !n->identity.is_member);
}

struct asking {
    struct node *node;
    struct arena *arena; /* of one round */
    Sherd__V1__RejoinRequest request;
    Sherd__V1__RejoinReply *reply; /* NULL until a peer has answered */
    struct status *refusal;
    const char *problem; /* why the last peer that was asked has not answered */
};

static void ask(struct fiber *f, struct asking *x, const char *host, uint16_t port)
{
    struct loop *l = x->node->loop;
    if (x->reply != NULL) {
        return;
    }
    Sherd__V1__RejoinReply *r = NULL;
    uint64_t old = fiber_set_deadline(f, loop_clock_ns(l) + ms_to_ns(ASK_MS));
    struct status *st =
        grpc_unary_call(f, l, host, port, REJOIN_METHOD, &x->request.base,
                        &sherd__v1__rejoin_reply__descriptor, x->arena, (void **)&r);
    fiber_set_deadline(f, old);
    if (st == NULL) {
        x->reply = r;
    } else if (x->refusal == NULL && (st->code == STATUS_INVALID || st->code == STATUS_DENIED ||
                                      st->code == STATUS_UNSUPPORTED)) {
        x->refusal = st;
    } else {
        x->problem = arena_printf(x->arena, "a majority of the other nodes (%s:%u: %s)", host, port,
                                  st->message);
        status_free(st);
    }
}

/* One peer may be behind, or be another cluster's at an old address. So any answer overrules a refusal. */
static struct status *ask_peers(struct fiber *f, struct asking *x)
{
    const struct identity *id = &x->node->identity;
    const struct config *c = x->node->config;
    for (int i = 0; i < id->peer_count; i++) {
        ask(f, x, id->peers[i].host, id->peers[i].grpc_port);
    }
    for (int i = 0; i < c->peer_count; i++) {
        if (c->peers[i].node_id != x->request.node_id) {
            ask(f, x, c->peers[i].host, c->peers[i].grpc_port);
        }
    }
    if (c->join != NULL && !id->is_member) {
        char host[sizeof(id->peers[0].host)];
        struct config_peer p = {0};
        TRY(formation_join_address(c, &p, host, sizeof(host)));
        ask(f, x, p.host, p.grpc_port);
    }
    if (x->reply != NULL) {
        status_free(x->refusal);
        return NULL;
    }
    if (x->refusal == NULL && x->problem == NULL) {
        return status_hint(status_new(INVALID, "the configuration names no other node"),
                           "Set cluster.join to the gRPC address of a running node.");
    }
    return x->refusal;
}

static Sherd__V1__RejoinRequest make_request(const struct node *n)
{
    const struct config *c = n->config;
    Sherd__V1__RejoinRequest q = SHERD__V1__REJOIN_REQUEST__INIT;
    q.cluster_name = c->cluster_name;
    q.cluster_id = n->identity.cluster_id;
    q.node_id = n->identity.is_member ? n->identity.node_id : c->node_id;
    q.nonce = n->identity.nonce;
    q.process = n->process;
    q.host = c->host;
    q.grpc_port = c->grpc_port;
    q.is_forced = n->is_told_to_rejoin;
    return q;
}

/* The identity comes first. From then on, a start that finds no log store rejoins by itself. */
static struct status *begin_anew(struct node *n, uint64_t node_id, const Sherd__V1__RejoinReply *r)
{
    if (r->first_new_group == 0 || r->n_group_ids != r->n_last_replica_ids) {
        return status_new(INTERNAL, "a peer has sent an invalid answer");
    }
    struct identity *id = &n->identity;
    const char *dir = n->config->data_dir;
    TRY(store_labels_check(dir, (struct store_owner){r->cluster_id, node_id, 0}));
    TRY(set_aside_stores(dir));
    id->node_id = node_id;
    id->cluster_id = r->cluster_id;
    id->version = r->version;
    id->is_member = true;
    (void)snprintf(id->cluster_name, sizeof(id->cluster_name), "%s", n->config->cluster_name);
    id->peer_count = 0;
    for (size_t i = 0; i < r->n_nodes; i++) {
        formation_note_peer(id, r->nodes[i]);
    }
    TRY(identity_save(dir, id));
    struct rejoin_fence fence = {.first_new_group = r->first_new_group,
                                 .count = r->n_group_ids,
                                 .group_ids = r->group_ids,
                                 .last_replica_ids = r->last_replica_ids};
    return set_aside_make_stores(dir, &fence, (uint64_t)loop_wall_ms(n->loop));
}

/* The standard error says it too, since this start neither ends nor prints that it is ready. */
static void tell(const char *text)
{
    LOGW("server", "%s", text);
    (void)fprintf(stderr, "sherdd: %s\n", text);
}

bool rejoin_awaits_disk(const struct status *st)
{
    return (st->code == STATUS_CORRUPT || st->code == STATUS_IO) && disk_has_failed_reads();
}

/* The last failed read may not be the one that matters, so the wait has a limit. */
void rejoin_await_disk(struct fiber *f, const char *cause)
{
    SCOPED_ARENA(a);
    tell(arena_printf(
        a,
        "%s. This node starts when its disk answers reads again. If the disk is broken for "
        "good, give the node an empty data directory and --rejoin, or see sherdd --salvage",
        cause));
    for (int ms = 0; ms < DISK_WAIT_MS; ms += PAUSE_MS) {
        if (status_consume(fiber_sleep(f, ms_to_ns(PAUSE_MS))) ||
            (ms >= PROBE_MS && !disk_still_fails())) {
            return;
        }
    }
}

struct reread {
    struct node *node;
    bool has_failed; /* at some time in this process */
    uint64_t due_ns;
    enum status_code verdict;
};

static void inspect_log(void *arg)
{
    struct reread *x = arg;
    SCOPED_ARENA(a);
    struct store_options o = {.synced = true, .must_exist = true};
    node_stores_allow_repairs(x->node, a, "raft", &o);
    disk_bypass_cache(true);
    struct status *st =
        store_inspect(arena_printf(a, "%s/raft", x->node->config->data_dir), &o, NULL);
    disk_bypass_cache(false);
    x->verdict = st != NULL ? st->code : STATUS_OK;
    x->has_failed |= st != NULL;
    status_free(st);
}

/* Returns whether an ordinary start is worth another try. Some damage shows only to such a start. */
static bool is_log_back(struct fiber *f, struct reread *x)
{
    struct node *n = x->node;
    uint64_t begun_ns = loop_clock_ns(n->loop);
    if (n->loss == NULL || strstr(n->loss, "damaged data") == NULL || begun_ns < x->due_ns) {
        return false;
    }
    struct worker *worker = worker_create(n->loop, "reread");
    fiber_run_on(f, worker, inspect_log, x);
    worker_destroy(worker);
    x->due_ns = begun_ns + REREAD_SHARE * (loop_clock_ns(n->loop) - begun_ns);
    return x->verdict == STATUS_OK && (x->has_failed || strstr(n->loss, NOTE_CONFIRMED) == NULL);
}

static struct status *ask_until_fenced(struct fiber *f, struct node *n, const char **out_note)
{
    struct reread reread = {.node = n};
    uint64_t tell_ns = loop_clock_ns(n->loop) + ms_to_ns(TELL_FIRST_MS);
    for (;;) {
        SCOPED_ARENA(a);
        struct asking x = {.node = n, .arena = a, .request = make_request(n)};
        if (is_log_back(f, &reread)) {
            tell("the Raft log can be read again, so this node starts without a rejoin");
            *out_note = NOTE_READABLE;
            return NULL;
        }
        if (reread.verdict == STATUS_IO) { /* A failed read confirms nothing. */
            x.problem = "its own disk, which fails reads";
        } else {
            TRY(ask_peers(f, &x));
        }
        if (x.reply != NULL && x.reply->waits_for[0] == '\0') {
            LOGW("server",
                 "all groups have removed this node's replicas, so it starts with empty stores");
            *out_note = NOTE_REJOINED;
            return begin_anew(n, x.request.node_id, x.reply);
        }
        if (loop_clock_ns(n->loop) >= tell_ns) {
            tell_ns = loop_clock_ns(n->loop) + ms_to_ns(TELL_AGAIN_MS);
            tell(arena_printf(a,
                              "the rejoin is waiting for %s. No file has changed. Start the nodes "
                              "that are down. If all were restored from disk snapshots, see sherdd "
                              "--accept-old-disk. If a majority is lost, see \"sherd help rescue\"",
                              x.reply != NULL ? x.reply->waits_for : x.problem));
        }
        TRY(fiber_sleep(f, ms_to_ns(PAUSE_MS)));
    }
}

/* ---- a state store that seems lost ---- */

#define DOUBT "a state store seems lost"

bool rejoin_may_give_up_state(const struct node *n)
{
    return n->is_told_to_rejoin ||
           (restart_note() != NULL && strstr(restart_note(), NOTE_PEERS_ANSWER) != NULL);
}

struct status *rejoin_doubt_state(const char *cause)
{
    return status_new(UNAVAILABLE, DOUBT ": %s", cause);
}

bool rejoin_doubts_state(const char *message)
{
    return strstr(message, DOUBT) != NULL;
}

struct witness {
    uint64_t node_id;
    const char *host;
    uint16_t port;
    uint64_t process; /* 0: it is silent */
};

struct witnesses {
    struct witness *v;
    int count;
    bool has_holders;
};

/* A node listens only when it has opened its first stores, or rejoins. Returns NULL unless it is the former,
 * and the stores are not ones that it has just emptied. */
static const Sherd__V1__IdentityReply *ask_witness(struct fiber *f, const struct node *n,
                                                   const struct witness *w, struct arena *a)
{
    Sherd__V1__IdentityRequest who = SHERD__V1__IDENTITY_REQUEST__INIT;
    Sherd__V1__IdentityReply *there = NULL;
    who.wants_holders = true;
    uint64_t old = fiber_set_deadline(f, loop_clock_ns(n->loop) + ms_to_ns(PROBE_MS));
    bool has_failed = status_consume(
        grpc_unary_call(f, n->loop, w->host, w->port, "/sherd.v1.Node/Identity", &who.base,
                        &sherd__v1__identity_reply__descriptor, a, (void **)&there));
    fiber_set_deadline(f, old);
    return has_failed || there->is_rejoining || there->lacks_state ||
                   there->cluster_id != n->identity.cluster_id
               ? NULL
               : there;
}

static void add_holders(struct witnesses *all, const Sherd__V1__IdentityReply *r, uint64_t own_id)
{
    all->has_holders |= !r->lacks_shard_map;
    for (size_t i = 0; i < r->n_holders && all->count < NODE_LIST_MAX; i++) {
        const Sherd__V1__NodeAddress *x = r->holders[i];
        bool is_known = x->node_id == own_id;
        for (int k = 0; k < all->count; k++) {
            is_known |= all->v[k].node_id == x->node_id;
        }
        if (!is_known) {
            all->v[all->count++] = (struct witness){x->node_id, x->host, (uint16_t)x->grpc_port, 0};
        }
    }
}

/* The witnesses are the metadata nodes, and the holders of shards that those name. With one silent at most, a
 * replica of each group is left. Each must answer twice, because its start may still end at a further store. */
static struct status *ask_for_stores(struct fiber *f, const struct node *n, const char **out_note)
{
    SCOPED_ARENA(a);
    const struct identity *id = &n->identity;
    struct witnesses all = {.v = ARENA_ARRAY(a, struct witness, NODE_LIST_MAX)};
    int silent = 0, answering = 0;
    for (; all.count < id->peer_count; all.count++) {
        const struct identity_peer *p = &id->peers[all.count];
        all.v[all.count] = (struct witness){p->node_id, p->host, p->grpc_port, 0};
    }
    for (int i = 0; i < all.count; i++) {
        const Sherd__V1__IdentityReply *r = ask_witness(f, n, &all.v[i], a);
        if (r != NULL) {
            all.v[i].process = r->process;
            answering += i < id->peer_count;
            add_holders(&all, r, id->node_id);
        }
    }
    TRY(fiber_sleep(f, ms_to_ns(PROBE_MS)));
    if (!all.has_holders && 2 * answering > id->peer_count + n->config->role_metadata) {
        *out_note = NOTE_READ_FAILED; /* They are a majority, and will soon know the holders. */
        return NULL;
    }
    for (int i = 0; i < all.count; i++) {
        const Sherd__V1__IdentityReply *r =
            all.v[i].process != 0 ? ask_witness(f, n, &all.v[i], a) : NULL;
        silent += r == NULL || r->process != all.v[i].process;
    }
    if (silent <= 1) {
        *out_note = NOTE_PEERS_ANSWER;
        return NULL;
    }
    tell(arena_printf(a,
                      "%s. It is kept and read again, because %d other nodes do not answer with "
                      "their stores. Start them. To give the store up anyway, start with --rejoin",
                      n->loss, silent));
    *out_note = NOTE_READ_FAILED;
    return fiber_sleep(f, ms_to_ns(PROBE_MS));
}

struct status *rejoin_run(struct fiber *f, struct node *n, const char **out_note)
{
    SCOPED_ARENA(a);
    if (n->loss != NULL && rejoin_doubts_state(n->loss)) {
        return ask_for_stores(f, n, out_note);
    }
    if (!n->identity.is_member && n->config->node_id == 0) {
        return status_hint(status_new(INVALID, "--rejoin needs the id that this node has had"),
                           "Set node.id.");
    }
    if (n->identity.is_member) { /* It checks that the directory is that of the configured node. */
        TRY(formation_form(f, n->loop, n->config, &n->identity));
    }
    const char *cause = n->loss != NULL ? n->loss : "the data directory is new";
    tell(arena_printf(a, "%s. This node rejoins its cluster, and gets all its replicas anew",
                      cause));
    node_stores_note_identity(n, &n->identity);
    return status_wrap(ask_until_fenced(f, n, out_note), "%s; could not rejoin", cause);
}

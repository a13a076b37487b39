/* See scale_cluster.h. */
#include "scale_cluster.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "metadata/node_slots.h"
#include "metadata/reports.h"
#include "router/history.h"
#include "scale_cost.h"
#include "simulated/mem_disk.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define PATIENCE_NS (600 * SCALE_SECOND)

struct scale_cluster scale;

static struct scale_node *running; /* whose turn it is */
static struct meta_bootstrap first_content;
static size_t booting;

void scale_fail(const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    printf("FAILED at %.3f s: ", (double)sim_now_ns(scale.sim) / 1e9);
    vprintf(fmt, ap);
    printf("\n");
    va_end(ap);
    (void)fflush(stdout);
    _Exit(1);
}

void scale_must(struct status *st, const char *what)
{
    if (st != NULL) {
        scale_fail("%s: %s %s", what, st->sqlstate, st->message);
    }
}

/* ---- time ---- */

static int compare_loops(const void *x, const void *y)
{
    uintptr_t a = (uintptr_t)(*(struct scale_node *const *)x)->loop;
    uintptr_t b = (uintptr_t)(*(struct scale_node *const *)y)->loop;
    return (a > b) - (a < b);
}

static struct scale_node *by_loop[CLUSTER_SIZE_MAX];

static void turn_begin(void *ctx, struct loop *l)
{
    (void)ctx;
    static struct scale_node key;
    const struct scale_node *wanted = &key;
    key.loop = l;
    running = *(struct scale_node **)bsearch(&wanted, by_loop, scale.node_count,
                                             sizeof(struct scale_node *), compare_loops);
    scale_turn_begin();
}

static uint64_t turn_so_far_ns(void)
{
    return scale_turn_ns() / (running->has_data ? 1 : scale.options.metadata_speed);
}

static uint64_t turn_end(void *ctx, struct loop *l)
{
    (void)ctx;
    (void)l;
    uint64_t ns = turn_so_far_ns() + 1;
    struct scale_usage *u = &running->usage;
    u->busy_ns += ns;
    u->longest_turn_ns = ns > u->longest_turn_ns ? ns : u->longest_turn_ns;
    return ns;
}

void scale_advance(uint64_t ns)
{
    (void)sim_run(scale.sim, sim_now_ns(scale.sim) + ns, NULL, NULL);
}

static bool is_zero(void *count)
{
    return *(size_t *)count == 0;
}

void scale_await_zero(size_t *count)
{
    if (!sim_run(scale.sim, sim_now_ns(scale.sim) + PATIENCE_NS, is_zero, count)) {
        scale_fail("%zu fibers have not come to their end", *count);
    }
}

struct errand {
    void (*fn)(struct fiber *f, void *arg);
    void *arg;
    size_t left;
};

static void run_errand(struct fiber *f, void *arg)
{
    struct errand *e = arg;
    e->fn(f, e->arg);
    e->left = 0;
}

void scale_run(struct scale_node *n, void (*fn)(struct fiber *f, void *arg), void *arg)
{
    struct errand e = {fn, arg, 1};
    fiber_spawn(n->loop, FIBER_STACK_LARGE, run_errand, &e);
    scale_await_zero(&e.left);
}

/* ---- the network ---- */

struct envelope {
    uint64_t from;
    struct scale_node *to;
    bool is_rpc;
    size_t len;
    uint8_t bytes[];
};

static void charge_envelope(const struct envelope *e)
{
    scale_charge((e->is_rpc ? scale_prices.rpc_ns : scale_prices.raft_ns) +
                 e->len * scale_prices.byte_ps / 1000);
}

static void receive(void *ctx)
{
    struct envelope *e = ctx;
    struct scale_node *n = e->to;
    struct slice bytes = slice_make(e->bytes, e->len);
    charge_envelope(e);
    n->usage.envelopes++;
    n->usage.bytes += e->len;
    if (!e->is_rpc) {
        n->raft_link.on_message(n->raft_link.ctx, e->from, bytes);
    } else if (!n->rpc_link.on_envelope(n->rpc_link.ctx, e->from, bytes)) {
        scale_fail("a damaged envelope");
    }
    mem_free(e);
}

static bool is_node(uint64_t id)
{
    return id >= 1 && id <= scale.node_count;
}

/* It leaves when the turn has got that far, which also keeps the envelopes of a node in order. */
static bool send(uint64_t to, bool is_rpc, struct slice bytes)
{
    if (!is_node(to)) {
        return false;
    }
    struct envelope *e = mem_alloc(sizeof(*e) + bytes.len);
    *e = (struct envelope){running->id, &scale.nodes[to - 1], is_rpc, bytes.len};
    memcpy(e->bytes, bytes.data, bytes.len);
    charge_envelope(e);
    sim_loop_at(e->to->loop, sim_now_ns(scale.sim) + turn_so_far_ns() + scale_prices.latency_ns,
                receive, e);
    return true;
}

static bool raft_send(struct peer_link *link, uint64_t to, bool bulk, struct slice bytes)
{
    (void)link;
    (void)bulk;
    return send(to, false, bytes);
}

static bool raft_is_connected(struct peer_link *link, uint64_t to)
{
    (void)link;
    return is_node(to);
}

static bool rpc_send(struct rpc_link *link, uint64_t to, struct slice bytes)
{
    (void)link;
    return send(to, true, bytes);
}

static bool rpc_is_connected(struct rpc_link *link, uint64_t to)
{
    (void)link;
    return is_node(to);
}

/* ---- a node ---- */

static void send_heartbeats(struct fiber *f, struct scale_node *n, uint64_t incarnation)
{
    struct meta_reports reports = {0};
    for (;;) {
        SCOPED_ARENA(a);
        Sherd__V1__MetaHeartbeatRequest q = SHERD__V1__META_HEARTBEAT_REQUEST__INIT;
        Sherd__V1__MetaHeartbeatReply *r = NULL;
        q.node_id = n->id;
        q.incarnation = incarnation;
        q.metadata = meta_seat_report(n->seat, a);
        meta_report_begin(&reports, meta_version(n->meta), &q);
        if (n->has_data) {
            shard_server_report_changes(n->shards, a, &q);
            q.oldest_snapshot = router_oldest_snapshot(n->router);
        }
        n->replicas_reported += q.n_replicas;
        uint64_t sent_ns = loop_clock_ns(n->loop);
        scale_must(meta_call(f, n->meta, RPC_META_HEARTBEAT, &q, a, (void **)&r), "heartbeat");
        if (meta_report_end(&reports, &q, r)) {
            continue;
        }
        if (n->has_data && r->is_confirmed) {
            router_lease_granted(n->router, sent_ns, r->revision);
        }
        /* Real nodes are not in step. */
        scale_must(fiber_sleep(f, ms_to_ns(950) + loop_random_below(n->loop, ms_to_ns(100))),
                   "sleep");
    }
}

static void start_groups(struct fiber *f, struct scale_node *n)
{
    SCOPED_ARENA(a);
    Sherd__V1__ShardDesc *shard = NULL;
    scale_must(meta_server_bootstrap(f, n->host, n->state, n->id, &first_content), "bootstrap");
    scale_must(meta_bootstrap_shard(&first_content, a, &shard), "the first shard");
    if (n->id <= shard->n_replicas) {
        scale_must(shard_bootstrap(f, n->host, n->state, n->id, shard), "the first shard");
    }
    struct meta_server_options meta = {.rpc = n->rpc,
                                       .host = n->host,
                                       .state = n->state,
                                       .node_id = n->id,
                                       .gc_ttl_s = 600,
                                       .shard_max_mb = 1024,
                                       .scheduler = true};
    scale_must(meta_seat_open(f, &meta, &n->seat), "the metadata group");
    uint64_t seed_node = scale.options.metadata_nodes > 0 ? scale.options.data_nodes + 1 : 1;
    n->meta = meta_client_create(n->rpc, &seed_node, 1);
    meta_seat_follow(n->seat, n->meta);
    struct shard_server_options shards = {.rpc = n->rpc,
                                          .host = n->host,
                                          .state = n->state,
                                          .meta = n->meta,
                                          .node_id = n->id,
                                          .gc_ttl_s = 600};
    if (n->has_data) {
        scale_must(shard_server_start(f, &shards, &n->shards), "the shard server");
    }
}

static uint64_t join(struct fiber *f, struct scale_node *n)
{
    SCOPED_ARENA(a);
    Sherd__V1__MetaJoinRequest q = SHERD__V1__META_JOIN_REQUEST__INIT;
    Sherd__V1__MetaJoinReply *r = NULL;
    q.node = first_content.nodes[n->id - 1];
    q.cluster_id = first_content.cluster_id;
    scale_must(meta_wait_ready(f, n->meta), "the metadata client");
    scale_must(meta_call(f, n->meta, RPC_META_JOIN, &q, a, (void **)&r), "join");
    scale_must(meta_refresh(f, n->meta), "join");
    return r->incarnation;
}

static void boot(struct fiber *f, void *arg)
{
    struct scale_node *n = arg;
    start_groups(f, n);
    struct router_options router = {.rpc = n->rpc,
                                    .meta = n->meta,
                                    .node_id = n->id,
                                    .incarnation = join(f, n),
                                    .config = &scale.config};
    if (n->has_data) {
        scale_must(router_create(f, &router, &n->router), "the router");
    }
    booting--;
    send_heartbeats(f, n, router.incarnation);
}

static Sherd__V1__NodeDesc *describe(const struct scale_node *n)
{
    static char host[] = "sim";
    Sherd__V1__NodeDesc *d = MEM_NEW(Sherd__V1__NodeDesc);
    sherd__v1__node_desc__init(d);
    d->address = MEM_NEW(Sherd__V1__NodeAddress);
    sherd__v1__node_address__init(d->address);
    d->address->node_id = d->data_id = n->id;
    d->address->host = host;
    d->role_metadata = n->has_metadata;
    d->role_shard = d->role_router = n->has_data;
    d->knows_from = VERSION_FROM;
    d->knows_to = VERSION_TO;
    return d;
}

static void make_node(struct scale_node *n)
{
    char name[16];
    (void)snprintf(name, sizeof(name), "n%d", (int)n->id);
    n->loop = sim_loop_create(scale.sim, name);
    sim_loop_disk(n->loop, scale_prices.sync_ns * 3 / 4, scale_prices.sync_ns / 2);
    scale_must(store_mem_open(mem_disk_create(n->id), "log", &n->log), "the log store");
    scale_must(store_mem_open(mem_disk_create(n->id), "state", &n->state), "the state store");
    scale_meter_store(n->log, false);
    scale_meter_store(n->state, true);
    n->raft_link = (struct peer_link){.send = raft_send, .is_connected = raft_is_connected};
    n->rpc_link = (struct rpc_link){.send = rpc_send, .is_connected = rpc_is_connected};
    n->rpc = rpc_node_create(n->loop, n->id, &n->rpc_link);
    struct group_host_options o = {.loop = n->loop,
                                   .node_id = n->id,
                                   .log = n->log,
                                   .state = n->state,
                                   .link = &n->raft_link,
                                   .version = rpc_node_version(n->rpc)};
    scale_must(group_host_create(&o, &n->host), "the groups");
    fiber_spawn(n->loop, FIBER_STACK_SMALL, boot, n);
}

void scale_start(const struct scale_options *o)
{
    static const struct sim_cost cost = {.begin = turn_begin, .end = turn_end};
    static char name[] = "scale";
    scale.options = *o;
    scale.options.metadata_speed = o->metadata_speed != 0 ? o->metadata_speed : 1;
    scale.sim = sim_create(o->seed);
    scale.node_count = booting = o->data_nodes + o->metadata_nodes;
    if (o->data_nodes == 0 || scale.node_count > CLUSTER_SIZE_MAX) {
        scale_fail("a cluster has 1 to %u nodes", CLUSTER_SIZE_MAX);
    }
    scale.nodes = mem_zalloc(scale.node_count * sizeof(*scale.nodes));
    scale.config = (struct config){
        .cluster_name = name, .sql_connections_max = 10000, .statement_mb = 16, .workspace_mb = 64};
    first_content = (struct meta_bootstrap){.cluster_name = name,
                                            .cluster_id = 1,
                                            .node_count = scale.node_count,
                                            .replication_factor = o->data_nodes >= 3 ? 3 : 1};
    first_content.nodes = mem_zalloc(scale.node_count * sizeof(Sherd__V1__NodeDesc *));
    for (size_t i = 0; i < scale.node_count; i++) {
        struct scale_node *n = by_loop[i] = &scale.nodes[i];
        n->id = i + 1;
        n->has_data = i < o->data_nodes;
        n->has_metadata = o->metadata_nodes > 0 ? !n->has_data : i < 3;
        first_content.nodes[i] = describe(n);
        make_node(n);
    }
    qsort(by_loop, scale.node_count, sizeof(struct scale_node *), compare_loops);
    sim_charge_turns(scale.sim, &cost);
    scale_await_zero(&booting);
}

/* ---- clients ---- */

static struct status *take_rows(struct fiber *f, struct sink *s, const struct batch *b)
{
    (void)f;
    struct scale_client *c = CONTAINER_OF(s, struct scale_client, sink);
    c->rows += (size_t)b->nrows;
    if (b->nrows > 0 && b->ncols > 0) {
        c->number = b->cols[0][b->nrows - 1].i;
    }
    return NULL;
}

static struct status *take_empty(struct fiber *f, struct sink *s)
{
    return sink_ignore_tag(f, s, "");
}

static void take_notice(struct sink *s, const struct status *st, const char *severity)
{
    (void)s;
    (void)st;
    (void)severity;
}

struct status *scale_sql(struct fiber *f, struct scale_client *c, const char *fmt, ...)
{
    if (c->session == NULL) {
        struct session_options o = {
            .user = slice_str("sherd"), .database = slice_str("sherd"), .events = c->events};
        TRY(session_open(f, c->node->router, &o, &c->session));
        c->sink = (struct sink){.columns = sink_ignore_columns,
                                .rows = take_rows,
                                .complete = sink_ignore_tag,
                                .empty = take_empty,
                                .notice = take_notice,
                                .parameter = sink_ignore_parameter};
    }
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    int len = vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    ASSERT(len > 0 && (size_t)len < sizeof(text));
    c->rows = 0;
    scale_charge(scale_prices.client_ns);
    struct status *st = session_simple(f, c->session, slice_str(text), &c->sink);
    if (st != NULL) {
        session_failed(f, c->session);
    }
    return st;
}

/*
 * Start: stores, gRPC front, cluster formation, links, Raft groups, metadata, shards, router, front
 * ends. Stop is the reverse. Roles only decide which of the parts are made.
 */
#include "node.h"
#include "addresses.h"
#include "base/loop/lease_guard.h"
#include "base/low_latency.h"
#include "console/console.h"
#include "copies.h"
#include "crashes/crashes.h"
#include "formation.h"
#include "health.h"
#include "links/links.h"
#include "log_sweep.h"
#include "metadata/rule_set.h"
#include "migrations/migrations.h"
#include "node_disk.h"
#include "node_encryption.h"
#include "node_space.h"
#include "node_stores.h"
#include "quorum.h"
#include "rejoin.h"
#include "scrub.h"
#include "security.h"
#include "set_aside.h"
#include "sockets.h"

#include "base/audit.h"
#include "base/check.h"
#include "base/cores.h"
#include "base/cpu.h"
#include "base/crash/restart.h"
#include "base/disk/budget.h"
#include "base/disk/damage.h"
#include "base/disk/encryption.h"
#include "base/disk/space.h"
#include "base/disk/watch.h"
#include "base/disk_sync.h"
#include "base/log.h"
#include "base/loop_uv.h"
#include "base/mem.h"
#include "base/release.h"
#include "base/scoped.h"
#include "base/store/range.h"
#include "base/store/sizes.h"
#include "base/store_hot.h"
#include "base/turn.h"
#include "base/zone/set.h"
#include "metadata/cluster_time.h"
#include "metadata/eager_relays.h"
#include "metadata/lead.h"
#include "metadata/reports.h"
#include "replication/homes.h"
#include "replication/witness.h"
#include "router/history.h"
#include "sql/numeric/exact_math.h"
#include "sql/zone/rules.h"
#include "store_folders.h"
#include "verdict/verdict.h"
#include "witness.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEARTBEAT_MS 1000
#define SPACE_LOOK_MS 100
#define TIME_LOOK_MS 20
#define TIME_TELL_MS 5000
#define WITNESS_WAIT_MS 500  /* less than it takes until the first election */
#define DOUBT_AFTER_MS 2000  /* a start that takes longer asks who the others are */

/* ---- addresses ---- */

static bool resolve_grpc(void *ctx, uint64_t node_id, char *host, size_t size, uint16_t *port)
{
    uint16_t raft;
    return addresses_find(ctx, node_id, host, size, port, &raft);
}

static bool resolve_raft(void *ctx, uint64_t node_id, char *host, size_t size, uint16_t *port)
{
    uint16_t grpc;
    return addresses_find(ctx, node_id, host, size, &grpc, port);
}

/* ---- description of this node ---- */

static Sherd__V1__NodeDesc *describe(struct arena *a, const struct config *c, uint64_t node_id,
                                     const char *host, uint16_t grpc_port, uint16_t raft_port)
{
    Sherd__V1__NodeDesc *d = ARENA_NEW(a, Sherd__V1__NodeDesc);
    sherd__v1__node_desc__init(d);
    d->address = ARENA_NEW(a, Sherd__V1__NodeAddress);
    sherd__v1__node_address__init(d->address);
    d->address->node_id = node_id;
    d->address->host = arena_strdup(a, host);
    d->address->grpc_port = grpc_port;
    d->address->raft_port = raft_port;
    d->role_metadata = d->role_shard = d->role_router = true;
    if (node_id == c->node_id || c->peer_count == 0) {
        d->address->sql_port = c->sql_port;
        d->address->http_port = c->http_port;
        d->locality = c->locality;
        d->role_metadata = c->role_metadata;
        d->role_shard = c->role_shard;
        d->role_router = c->role_router;
    }
    d->version = arena_strdup(a, release_version);
    return d;
}

/* The first content of a new cluster: the same on every node, made from the list they all share. */
static struct status *bootstrap(struct fiber *f, struct node *n)
{
    const struct config *c = n->config;
    struct arena *a = arena_create(0);
    struct meta_bootstrap b = {.cluster_name = c->cluster_name,
                               .cluster_id = n->identity.cluster_id};
    int count = c->peer_count > 0 ? c->peer_count : 1;
    b.nodes = ARENA_ARRAY(a, Sherd__V1__NodeDesc *, count);
    for (int i = 0; i < c->peer_count; i++) {
        const struct config_peer *p = &c->peers[i];
        /* Roles of the others are not known here: the initial nodes have all of them, and each
         * tells its own when it registers. */
        b.nodes[i] = describe(a, c, p->node_id, p->host, p->grpc_port, p->raft_port);
        b.nodes[i]->role_metadata = b.nodes[i]->role_shard = b.nodes[i]->role_router = true;
        b.nodes[i]->address->sql_port = b.nodes[i]->address->http_port = 0;
        b.nodes[i]->locality = arena_strdup(a, "");
    }
    if (c->peer_count == 0) {
        b.nodes[0] = describe(a, c, c->node_id, c->host, c->grpc_port, c->raft_port);
    }
    b.node_count = (size_t)count;
    b.replication_factor = count < 3 ? 1 : 3;
    struct status *st = meta_server_bootstrap(f, n->host, n->state, n->identity.node_id, &b);
    if (status_is(st, STATUS_ALREADY_EXISTS)) { /* a crash in the middle of a first start */
        status_free(st);
        st = NULL;
    }
    Sherd__V1__ShardDesc *shard = NULL;
    if (st == NULL) {
        st = meta_bootstrap_shard(&b, a, &shard);
    }
    for (size_t i = 0; st == NULL && i < shard->n_replicas; i++) {
        if (shard->replicas[i]->node_id != n->identity.node_id) {
            continue;
        }
        st = shard_bootstrap(f, n->host, n->state, n->identity.node_id, shard);
        if (status_is(st, STATUS_ALREADY_EXISTS)) {
            status_free(st);
            st = NULL;
        }
    }
    arena_destroy(a);
    TRY(st);
    n->identity.is_member = true;
    return identity_save(c->data_dir, &n->identity);
}

/* Tells the metadata group that this node has started: address, roles; gets the incarnation. */
static struct status *enroll(struct fiber *f, struct node *n)
{
    TRY(copies_check_registration(f, n));
    const struct config *c = n->config;
    struct arena *a = arena_create(0);
    Sherd__V1__MetaJoinRequest q = SHERD__V1__META_JOIN_REQUEST__INIT;
    q.node = describe(a, c, n->identity.node_id, c->host, c->grpc_port, c->raft_port);
    q.node->address->sql_port = c->sql_port;
    q.node->address->http_port = c->http_port;
    q.node->locality = c->locality;
    q.node->data_id = n->identity.nonce;
    q.node->role_metadata = c->role_metadata;
    q.node->role_shard = c->role_shard;
    q.node->role_router = c->role_router;
    q.node->knows_from = rpc_node_version(n->rpc)->from;
    q.node->knows_to = rpc_node_version(n->rpc)->to;
    q.node->tzdata = arena_alloc(a, ZONE_VERSION_MAX);
    zone_host_version(q.node->tzdata);
    q.cluster_id = n->identity.cluster_id;
    Sherd__V1__MetaJoinReply *r = NULL;
    struct status *st = meta_call(f, n->meta, RPC_META_JOIN, &q, a, (void **)&r);
    if (st == NULL) {
        n->incarnation = r->incarnation;
        if (n->has_moved) {
            group_host_outdate_copies(n->host);
        }
        st = meta_refresh(f, n->meta); /* the router needs the node's slot */
    }
    arena_destroy(a);
    return st;
}

/* ---- heartbeat ---- */

/* Ends early when the disk fills fast, or its state changes. A node asks more often while it waits for
 * news to become ready, and while some node is low on space. */
static struct status *await_heartbeat(struct fiber *f, struct node *n)
{
    bool is_calm = n->has_caught_up && n->unheard_ms < HEARTBEAT_MS && !n->hears_of_low_nodes;
    int wait_ms = is_calm ? HEARTBEAT_MS : HEARTBEAT_MS / 4;
    enum disk_state disk = disk_watch_health().state;
    for (int ms = 0; ms < wait_ms; ms += SPACE_LOOK_MS) {
        TRY(fiber_sleep(f, ms_to_ns(SPACE_LOOK_MS)));
        if (node_space_has_changed(n) || disk_watch_health().state != disk) {
            break;
        }
    }
    return NULL;
}

static bool has_agreed_time(struct node *n)
{
    struct clock_news news;
    return cluster_clock_get(n->loop, &news);
}

static void watch_time(struct node *n, bool is_missing, uint64_t *io_tell_ns)
{
    uint64_t now_ns = loop_clock_ns(n->loop);
    bool is_late = is_missing && now_ns >= *io_tell_ns;
    if (is_late && !n->awaits_time) {
        quorum_tell_of_wait(n);
    }
    n->awaits_time = is_late;
    *io_tell_ns = is_missing ? *io_tell_ns : now_ns + ms_to_ns(TIME_TELL_MS);
}

static void heartbeat_fiber(struct fiber *f, void *arg)
{
    struct node *n = arg;
    struct meta_reports reports = {0};
    struct clock_exchange clock = {};
    struct folder_ids folders = {};
    struct cores_use cores = {0};
    uint64_t tell_ns = loop_clock_ns(n->loop) + ms_to_ns(TIME_TELL_MS);
    while (!n->is_stopping) {
        struct arena *a = arena_create(0);
        Sherd__V1__MetaHeartbeatRequest q = SHERD__V1__META_HEARTBEAT_REQUEST__INIT;
        q.node_id = n->identity.node_id;
        q.incarnation = n->incarnation;
        node_space_report(n, &q);
        q.metadata = meta_seat_report(n->seat, a);
        q.is_catching_up = !n->has_caught_up;
        meta_report_begin(&reports, &q);
        links_report(n->links, a, &q);
        cores_measure(&cores, loop_clock_ns(n->loop));
        disk_watch_note_starved(cores.is_starved);
        q.disk = node_disk_report(n, a);
        q.health = verdict_report(n, a);
        if (status_consume(node_loops_report(f, &n->loops, a, &q))) {
            arena_destroy(a);
            break;
        }
        node_disk_note_load(&q);
        low_latency_note_quota(cores.has_quota && cores.millicores < 1000 * q.n_loop_cpu_us);
        cores_raise_loops(&cores, q.loop_cpu_us, q.n_loop_cpu_us);
        uint32_t first_loop_us = q.n_loop_cpu_us > 0 ? q.loop_cpu_us[0] : 0;
        links_note_load(n->links, cores.is_starved ? CPU_LOOP_US : first_loop_us);
        for (size_t i = 0; i < q.n_replicas; i++) {
            q.replicas[i]->cpu_us = cores_scale(&cores, q.n_loop_cpu_us, q.replicas[i]->cpu_us);
        }
        Sherd__V1__MetaHeartbeatReply *r = NULL;
        cluster_time_ask(&clock, n->loop, a, &q);
        uint64_t sent_ns = loop_clock_ns(n->loop);
        fiber_set_deadline(f, sent_ns + ms_to_ns(HEARTBEAT_MS * 3));
        struct status *st = meta_call(f, n->meta, RPC_META_HEARTBEAT, &q, a, (void **)&r);
        fiber_set_deadline(f, 0);
        if (meta_report_end(&reports, &q, st == NULL ? r : NULL)) {
            arena_destroy(a);
            continue;
        }
        bool is_gone = st != NULL && strcmp(st->sqlstate, META_SQLSTATE_GONE) == 0;
        if (st != NULL) {
            LOGD("server", "heartbeat: %s", st->message);
            if (strcmp(st->sqlstate, META_SQLSTATE_OUSTED) == 0) {
                fatal("%s", st->message);
            }
            if (n->is_up && !n->is_stopping && is_gone) {
                n->is_gone = true;
                fiber_wake(n->starter);
            }
            status_free(st);
        } else {
            cluster_time_hear(&clock, n->loop, sent_ns, r);
            n->unheard_ms = 0;
            n->has_caught_up |= r->replicas_behind == 0;
            n->is_draining = r->draining;
            n->is_disk_avoided = r->is_disk_avoided;
            struct node_news news = {.sent_ns = sent_ns,
                                     .is_confirmed = r->is_confirmed,
                                     .revision = r->revision,
                                     .is_draining = n->is_draining || n->is_stopping};
            node_space_hear(n, r, &news.space);
            node_loops_heard(&n->loops, &news);
            if (n->router != NULL) {
                router_history_collected(n->router, r->gc_watermark);
                router_set_space_low(n->router, n->hears_of_low_nodes);
            }
        }
        health_tell(n);
        /* A node serves once it has the time of a majority, and not only that of the leader. */
        bool awaits_time = !is_gone && !has_agreed_time(n);
        if (!awaits_time) {
            gate_open(&n->heartbeat_tried);
        }
        awaits_time |=
            r != NULL && r->time != NULL && r->time->offset_us == 0; /* The leader has none. */
        watch_time(n, awaits_time, &tell_ns);
        quorum_watch(n);
        rejoin_watch_log(n);
        store_folders_watch(n->config->data_dir, &folders);
        node_stores_share_cache(n);
        log_sweep_consider(n);
        arena_destroy(a);
        if (status_consume(awaits_time && !n->awaits_time ? fiber_sleep(f, ms_to_ns(TIME_LOOK_MS))
                                                          : await_heartbeat(f, n))) {
            break;
        }
    }
    n->heartbeat = NULL;
    gate_open(&n->heartbeat_gone);
}

/* ---- start ---- */

/* Says which key of the config an error is about. */
static struct status *named(const char *key, struct status *st)
{
    return st == NULL ? NULL : status_wrap(st, "%s", key);
}

struct status *node_open_stores(struct node *n)
{
    const struct config *c = n->config;
    SCOPED_ARENA(a);
    TRY(store_labels_check(c->data_dir, store_owner_of(&n->identity)));
    TRY(encryption_open(c->data_dir, c->key_file));
    /* Opening a store rewrites it, so all must have passed before any file changes, even the ballast. */
    TRY(node_stores_inspect(n));
    node_space_open(n);
    char *log_path = mem_printf("%s/raft", c->data_dir);
    struct store_options log_options = {
        .name = "raft",
        .write_buffer_bytes = c->memtable_bytes.log,
        .cache_bytes = (size_t)1 << 20,
        .paranoid = true,
        .synced = true,
        .must_exist = n->identity.is_member}; /* a member without its votes must not vote */
    struct store_options state_options = {.name = "state",
                                          .write_buffer_bytes = c->memtable_bytes.first,
                                          .cache_bytes = (size_t)config_cache_mb(c) << 20,
                                          .paranoid = true,
                                          .bloom = true,
                                          .replayed = true,
                                          .must_exist = n->identity.is_member};
    node_stores_allow_repairs(n, a, "raft", &log_options);
    node_stores_allow_repairs(n, a, "state", &state_options);
    struct status *st = store_leveldb_open(log_path, &log_options, &n->log);
    if (st == NULL) { /* The log store's lock keeps other processes out. */
        st = node_scrub_small_files(n);
    }
    if (st == NULL) {
        st = node_stores_open_state(n, 0, &state_options, &n->state);
    }
    if (st == NULL) {
        st = store_labels_check_metadata(c->data_dir, &n->identity, n->state);
    }
    if (st == NULL) {
        size_t cache_mb = c->cache_mb != 0 ? c->cache_mb : CONFIG_CACHE_MB;
        store_hot_enable(n->state, (cache_mb << 20) / 2, NODE_HOT_EVERY);
        /* Most entries are deleted again before level 0 is compacted. */
        store_set_sizes(n->log, &(struct store_sizes){.level0_bytes = 4 * node_stores_memtable_bytes(c)});
    }
    if (st == NULL && !c->whole_files) {
        store_set_whole_files_bytes(n->state, STORE_WHOLE_FILES_NEVER);
    }
    mem_free(log_path);
    return st;
}

void node_close_stores(struct node *n)
{
    store_close(n->log);
    store_close(n->state);
    encryption_close();
    space_close();
}

static struct status *start_sdk_front(struct node *n)
{
    const struct config *c = n->config;
    if (c->sdk_port != 0 && c->role_router) {
        TRY(named("ports.sdk", grpc_front_create_secure(n->loop, c->listen, c->sdk_port, c->tls,
                                                        &n->sdk_front)));
        sockets_mark_port(grpc_front_port(n->sdk_front), PORT_GRPC);
        grpc_sql_serve(n->sdk_front);
        health_tell(n);
        grpc_front_start(n->sdk_front);
    }
    return NULL;
}

static struct status *of_directory(const struct node *n, struct status *st)
{
    return status_wrap(st, "data directory \"%s\"", n->config->data_dir);
}

/* No orderly stop: that would hand leaderships on, and answer clients meanwhile. */
static void on_old_disk(void *ctx, struct status *st)
{
    st = of_directory(ctx, st);
    if (rejoin_may_help(ctx, st)) {
        restart_now(st->message);
    }
    fatal("%s. %s %s", st->message, st->detail != NULL ? st->detail : "",
          st->hint != NULL ? st->hint : "");
}

static struct status *accept_old_disk(struct node *n)
{
    if (strcmp(n->accept_old_disk, n->config->cluster_name) != 0) {
        return status_new(INVALID, "--accept-old-disk names cluster \"%s\", this is \"%s\"",
                          n->accept_old_disk, n->config->cluster_name);
    }
    LOGW("server",
         "--accept-old-disk: \"%s\" is used although it is stale, acknowledged rows may be lost. "
         "Omit the option at the next start",
         n->config->data_dir);
    return group_accept_old_disk(n->log, (uint64_t)loop_wall_ms(n->loop));
}

static void start_calls(struct node *n)
{
    grpc_link_identity(n->grpc_link, n->identity.node_id, n->identity.cluster_id);
    n->links = links_create(&(struct links_options){.loop = n->loop,
                                                    .node_id = n->identity.node_id,
                                                    .direct = n->grpc_link,
                                                    .election_ms = n->config->election_ms,
                                                    .takes_detours = n->config->detours});
    n->link = links_for_calls(n->links);
    n->rpc = rpc_node_create(n->loop, n->identity.node_id, n->link);
    version_learn(rpc_node_version(n->rpc), n->identity.version);
    links_start(n->links, n->rpc);
}

static struct status *start_groups(struct fiber *f, struct node *n)
{
    const struct config *c = n->config;
    TRY(named("ports.raft",
              peer_link_tcp_create(n->loop, n->identity.node_id, n->identity.cluster_id, c->listen,
                                   c->raft_port, resolve_raft, n, &n->peers)));
    peer_link_tcp_secure(n->peers, c->tls);
    lease_guard_find_hypervisor(n->loop);
    n->wrapped_peers = links_raft_open(n->links, n->loop, n->peers);
    struct group_host_options o = {.loop = n->loop,
                                   .node_id = n->identity.node_id,
                                   .log = n->log,
                                   .state = n->state,
                                   .link = n->wrapped_peers,
                                   .heartbeat_ms = c->heartbeat_ms,
                                   .election_ms = c->election_ms,
                                   .avoids_early_elections = !c->early_elections,
                                   .quorum_reads = c->quorum_reads,
                                   .checkpoint_log_bytes = node_space_checkpoint_bytes(n),
                                   .memtable_bytes = node_stores_memtable_bytes(c),
                                   .urgent_group = META_GROUP_ID,
                                   .witness_wait_ms = WITNESS_WAIT_MS,
                                   .on_old_disk = on_old_disk,
                                   .ctx = n};
    TRY(n->accept_old_disk != NULL ? accept_old_disk(n) : NULL);
    struct status *st = group_host_create(&o, &n->host);
    if (st != NULL) {
        return strcmp(st->sqlstate, "55000") == 0 ? of_directory(n, st) : st;
    }
    if (!n->identity.is_member) {
        TRY(bootstrap(f, n));
    }
    return NULL;
}

/* For tests, which cannot count on a whole core: shards are split and moved at any load. */
static bool is_eager(void)
{
    return getenv("SHERD_EAGER_LOAD") != NULL;
}

/* The node's other loops and its catalogs get each change after this. A standby loses the key if its primary has none. */
static void rule_set_changed(struct meta_listener *l, struct slice key, struct slice value,
                             bool deleted)
{
    (void)l;
    (void)key;
    SCOPED_ARENA(a);
    arena_set_account(a, NULL);
    Sherd__V1__RuleSet *rules = NULL;
    bool is_damaged =
        !deleted &&
        status_consume(pb_unpack(&sherd__v1__rule_set__descriptor, a, value, (void **)&rules));
    math_use_exact(!deleted);
    zone_set_make_newest(deleted ? zone_set_host()
                                 : zone_set_open(is_damaged ? value : pb_slice(rules->zones)));
}

static struct status *start_metadata(struct fiber *f, struct node *n)
{
    const struct config *c = n->config;
    struct meta_server_options o = {.rpc = n->rpc,
                                    .host = n->host,
                                    .state = n->state,
                                    .node_id = n->identity.node_id,
                                    .gc_ttl_s = c->gc_ttl_s,
                                    .follow_ms = c->follow_after_s * UINT64_C(1000),
                                    .node_replace_ms = c->replace_after_s * UINT64_C(1000),
                                    .shard_max_mb = c->shard_max_mb != 0 ? c->shard_max_mb
                                                                         : SHARD_MAX_MB_DEFAULT,
                                    .may_split_late = c->shard_max_mb == 0,
                                    .scheduler = true,
                                    .is_eager = is_eager(),
                                    .merge_after_ms = c->merge_after_s * UINT64_C(1000)};
    TRY(meta_seat_open(f, &o, &n->seat));
    uint64_t seeds[2 * CONFIG_PEERS_MAX + 1];
    size_t count = 0;
    /* Once the identity has the nodes, not the founders: lost ones may have come back together. */
    bool knows_nodes = identity_knows_nodes(&n->identity);
    for (int i = 0; !knows_nodes && i < c->peer_count; i++) {
        seeds[count++] = c->peers[i].node_id;
    }
    for (int i = 0; i < n->identity.peer_count; i++) {
        seeds[count++] = n->identity.peers[i].node_id;
    }
    seeds[count++] = n->identity.node_id;
    if (getenv("SHERD_EAGER_RELAYS") != NULL) {
        timestamp_relay_make_eager();
    }
    n->meta = meta_client_create(n->rpc, seeds, count);
    n->rule_set_listener =
        (struct meta_listener){.prefix = slice_str(RULE_SET_KEY), .changed = rule_set_changed};
    meta_listen(n->meta, &n->rule_set_listener);
    meta_seat_follow(n->seat, n->meta);
    links_follow(n->links, n->meta);
    node_loops_add_metadata(f, &n->loops, n->meta);
    return NULL;
}

/*
 * A data directory of another cluster with the same name and addresses is refused by its peers, and
 * would wait for its own for ever. While the start waits, this asks the peers who they are.
 */
static void doubt_fiber(struct fiber *f, void *arg)
{
    struct node *n = arg;
    while (n->refusal == NULL && !status_consume(fiber_sleep(f, ms_to_ns(DOUBT_AFTER_MS)))) {
        n->refusal = formation_strangers(f, n->loop, n->config, &n->identity);
    }
    if (n->refusal != NULL) {
        fiber_cancel(n->starter);
    }
    gate_open(&n->doubt_gone);
}

/* The cluster knows this node, from here on. */
static struct status *enter(struct fiber *f, struct node *n)
{
    n->starter = f;
    gate_init(&n->doubt_gone);
    struct fiber *doubt = fiber_spawn(n->loop, FIBER_STACK_LARGE, doubt_fiber, n);
    struct status *st = meta_wait_ready(f, n->meta);
    if (st == NULL) {
        st = group_host_await_witness(f, n->host);
    }
    if (st == NULL) {
        st = enroll(f, n);
    }
    fiber_mask(f);
    if (n->refusal == NULL) { /* With a refusal, that fiber has ended. */
        fiber_cancel(doubt);
    }
    (void)status_consume(gate_wait(f, &n->doubt_gone));
    fiber_unmask(f);
    if (n->refusal != NULL) {
        status_free(st);
        st = n->refusal;
        n->refusal = NULL;
    }
    return st;
}

/* As soon as the node has its number. */
static void start_audit(struct node *n)
{
    const struct config *c = n->config;
    uint64_t node_id = c->node_id != 0 ? c->node_id : n->identity.node_id;
    if (n->audit == NULL && node_id != 0) {
        n->audit = audit_create(c->log_dir, node_id, c->audit);
        witness_event(n, "start");
    }
}

struct opening {
    struct node *node;
    struct status *error;
};

/* After a crash, LevelDB replays its log, which can take seconds. */
static void open_stores_aside(void *arg)
{
    struct opening *x = arg;
    x->error = node_open_stores(x->node);
}

/* The ports for HTTP and gRPC answer while the node is still starting. */
static struct status *start_listening(struct node *n)
{
    const struct config *c = n->config;
    n->console = console_create(n);
    if (c->http_port != 0) {
        sockets_mark_port(c->http_port, PORT_HTTP);
        TRY(named("ports.http", http_create(c, console_gateway(n->console), &n->http)));
    }
    TRY(named("ports.grpc",
              grpc_front_create_secure(n->loop, c->listen, c->grpc_port, c->tls, &n->front)));
    sockets_mark_port(grpc_front_port(n->front), PORT_GRPC);
    sockets_mark_port(c->raft_port, PORT_RAFT);
    security_start(n);
    n->process = loop_random(n->loop) | 1;
    formation_serve(n->front, &n->identity, c, &n->meta, n->process, rejoin_is_due(n));
    copies_serve(n);
    crashes_serve(n);
    node_admin_register(n);
    console_serve_admin(n->console);
    grpc_sql_register(n->front, n->loop, &n->router);
    health_tell(n); /* not yet */
    n->link = n->grpc_link = grpc_link_create(n->loop, n->front, 0, 0, resolve_grpc, n);
    grpc_front_start(n->front);
    return start_sdk_front(n);
}

static struct status *rejoin(struct fiber *f, struct node *n)
{
    TRY(encryption_open(n->config->data_dir, n->config->key_file));
    TRY(start_listening(n));
    return rejoin_run(f, n, &n->restart_note);
}

struct status *node_start(struct fiber *f, struct node *n)
{
    struct config *c = n->config;
    gate_init(&n->heartbeat_tried);
    gate_init(&n->heartbeat_gone);
    list_head_init(&n->admin_calls);
    cond_init(&n->admin_ended);
    low_latency_set(c->low_latency);
    disk_budget_set(c->disk_mb_per_s);
    TRY(cores_check_environment());
    TRY(security_check_start(c));
    TRY(identity_load(c->data_dir, loop_random(n->loop), &n->identity));
    if (rejoin_is_due(n)) {
        return rejoin(f, n);
    }
    n->has_old_data = migrations_are_due(&n->identity);
    struct opening opening = {.node = n};
    damage_spare(true);
    turn_on_thread(f, open_stores_aside, &opening);
    TRY(opening.error);
    damage_spare(n->identity.peer_count == 0);
    space_allow_waits(true);
    TRY(node_encryption_start(n));
    if (disk_sync_is_on()) {
        node_disk_watch(n);
    }
    start_audit(n); /* the stores keep a twin out */
    TRY(start_listening(n));
    if (c->join == NULL || n->identity.is_member) {
        TRY(formation_form(f, n->loop, c, &n->identity));
    }
    TRY(migrations_run(f, n, BEFORE_GROUPS));
    TRY(copies_check_start(f, n));
    if (c->join != NULL) {
        TRY(formation_join(f, n->loop, c, &n->identity));
        start_audit(n);
    }
    TRY(node_stores_claim(n));
    start_calls(n);
    struct node_shards_platform stores = node_stores_platform(n);
    node_loops_init(f, &n->loops, n->rpc, node_shards_loops_needed(&stores, c->loops),
                    &loop_uv_threads);
    console_serve_nodes(n->console);
    TRY(start_groups(f, n));
    TRY(start_metadata(f, n));
    node_channels_add(f, &n->channels, &n->loops, n->grpc_link);
    console_follow_metadata(f, n->console);
    TRY(migrations_run(f, n, BEFORE_SHARDS));
    if (c->role_shard) {
        struct shard_server_options o = {.rpc = n->rpc,
                                         .host = n->host,
                                         .state = n->state,
                                         .meta = n->meta,
                                         .node_id = n->identity.node_id,
                                         .gc_ttl_s = c->gc_ttl_s,
                                         .replica_check_ms = c->replica_check_s * UINT64_C(1000),
                                         .data_dir = c->data_dir,
                                         .workspace_max_bytes = (size_t)c->workspace_mb << 20,
                                         .locks_max = c->transaction_locks};
        struct node_shards_options all = {.platform = stores,
                                          .node_links = n->links,
                                          .count = c->loops,
                                          .balance_after_ms = c->follow_after_s * UINT64_C(100),
                                          .is_eager = is_eager(),
                                          .server = o};
        node_stores_share_cache(n);
        TRY(node_shards_start(f, &n->shards, &n->loops, &all));
        peer_link_tcp_spread(n->peers);
    }
    damage_spare(false);
    node_encryption_convert(n);
    node_space_start(n);
    scrub_start(n);
    TRY(enter(f, n));
    TRY(crashes_start(n));
    verdict_start(f, n);
    n->keeper = identity_keeper_start(n);
    n->heartbeat = fiber_spawn(n->loop, FIBER_STACK_SMALL, heartbeat_fiber, n);
    TRY(gate_wait(f, &n->heartbeat_tried)); /* Its answer says whether replicas are behind. */
    if (c->role_router) {
        n->routers = (struct node_routers){
            .loops = &n->loops,
            .options = {.node_id = n->identity.node_id,
                        .incarnation = n->incarnation,
                        .audit = n->audit,
                        .config = c},
            .temp_dir = c->data_dir};
        TRY(node_routers_start(f, &n->routers));
    }
    TRY(migrations_run(f, n, BEFORE_CLIENTS));
    if (c->role_router) {
        n->router = n->loops.at[0].router;
        TRY(named("ports.sql", pgwire_create(n->router, c->listen, c->sql_port, &n->pgwire)));
    }
    node_channels_start(&n->channels);
    n->is_up = true;
    console_node_is_up(f, n->console);
    health_watch_start(n);
    set_aside_start(n);
    LOGI("server", "node %llu of cluster \"%s\" is up: sql %u, grpc %u, raft %u",
         (unsigned long long)n->identity.node_id, c->cluster_name, c->sql_port, c->grpc_port,
         c->raft_port);
    return NULL;
}

void node_stop(struct fiber *f, struct node *n)
{
    n->is_stopping = true;
    space_allow_waits(false);
    if (n->meta != NULL) {
        meta_client_hurry(n->meta);
    }
    health_watch_stop(n);
    verdict_leave_router(f, n);
    set_aside_stop(f, n);
    scrub_stop(f, n);
    console_stop(f, n->console);
    struct pgwire *pgwire = n->pgwire;
    n->pgwire = NULL;
    pgwire_destroy(f, pgwire);
    grpc_sql_shutdown(f);
    n->router = NULL;
    node_routers_stop(f, &n->routers);
    if (n->heartbeat != NULL) {
        fiber_cancel(n->heartbeat);
        status_consume(gate_wait(f, &n->heartbeat_gone));
    }
    node_space_stop(f, n);
    node_shards_stop(f, &n->shards);
    crashes_stop(f, n);
    identity_keeper_stop(f, n->keeper);
    n->keeper = NULL;
    meta_seat_close(f, n->seat);
    node_admin_stop(f, n);
    verdict_stop(f, n);
    node_loops_stop_metadata(f, &n->loops);
    links_unfollow(n->links);
    if (n->meta != NULL) {
        meta_unlisten(&n->rule_set_listener);
    }
    meta_client_destroy(f, n->meta);
    n->meta = NULL;
    if (n->host != NULL) {
        group_host_destroy(n->host);
    }
    links_raft_close(n->wrapped_peers);
    if (n->peers != NULL) {
        peer_link_tcp_destroy(n->peers);
    }
    grpc_front_destroy(f, n->sdk_front);
    if (n->front != NULL) {
        grpc_front_destroy(f, n->front);
    }
    grpc_link_destroy(f, n->grpc_link);
    node_loops_deinit(f, &n->loops);
    node_shards_deinit(&n->shards);
    if (n->rpc != NULL) {
        rpc_node_destroy(n->rpc);
    }
    links_destroy(n->links);
    n->links = NULL;
    n->link = NULL;
    witness_event(n, "stop");
    audit_destroy(n->audit);
    n->audit = NULL;
    node_encryption_stop(f, n);
    log_sweep_stop(n);
    node_close_stores(n);
    disk_watch_stop();
    http_destroy(n->http);
    n->http = NULL;
    console_destroy(n->console);
    n->console = NULL;
    status_free(n->refusal);
}

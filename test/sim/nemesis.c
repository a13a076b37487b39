/* See nemesis.h. */
#include "nemesis.h"

#include "rows.h"
#include "world.h"

#include "participant/part.h"
#include "server_impl.h"

#include "base/audit.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "faults/wrong_clocks.h"
#include "metadata/catalog.h"
#include "sql/codec.h"
#include "workload.h"

#include <stdio.h>

#define SPLITS_MAX 5

static int splits;
static uint64_t drained; /* the node that was last told to leave */

struct restart {
    uint64_t node;
    int boots;
};

static void restart_now(void *ctx)
{
    struct restart *x = ctx;
    struct cluster_node *n = &world.cluster.nodes[x->node];
    if (!n->is_up && !n->is_gone && n->boots == x->boots && n->id != n->cluster->rejoining_node) {
        cluster_boot(&world.cluster, x->node);
        wrong_clocks_boot(x->node);
    }
    mem_free(x);
}

static void resume_now(void *ctx)
{
    struct restart *x = ctx;
    struct cluster_node *n = &world.cluster.nodes[x->node];
    if (n->is_up && n->boots == x->boots && n->is_paused) {
        cluster_pause(n, false);
    }
    mem_free(x);
}

static void later(uint64_t delay_ns, void (*fn)(void *ctx), uint64_t node)
{
    struct restart *x = MEM_NEW(struct restart);
    *x = (struct restart){node, world.cluster.nodes[node].boots};
    sim_at(world.cluster.sim, now() + delay_ns, fn, x);
}

static void restart_later(uint64_t id)
{
    later(below(1500) * 1000000 + 50000000, restart_now, id);
}

static void crash(uint64_t id)
{
    struct cluster_node *n = &world.cluster.nodes[id];
    if (!n->is_up) {
        return;
    }
    world.clients[n->id] = 0;
    cluster_crash(&world.cluster, id, below(3) == 0 ? 100 : (int)below(101));
    restart_later(id);
}

static void crash_now(void *ctx)
{
    struct restart *x = ctx;
    if (world.cluster.nodes[x->node].boots == x->boots && world.healed_ns == 0) {
        crash(x->node);
    }
    mem_free(x);
}

bool nemesis_crash_soon(uint64_t node_id)
{
    for (int i = 1; i <= world.cluster.node_count; i++) {
        if (!world.cluster.nodes[i].is_up && !world.cluster.nodes[i].is_gone) {
            return false;
        }
    }
    later(0, crash_now, node_id);
    return true;
}

/* Its disk refused a write, or it has been removed: the process ends, as after a kill. */
void nemesis_disk_failed(struct cluster_node *n, void *ctx)
{
    (void)ctx;
    world.clients[n->id] = 0;
    cluster_stop(n->cluster, n->id);
    restart_later(n->id);
}

struct transfer {
    uint64_t shard, node;
};

static void transfer_fiber(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct transfer x = *(struct transfer *)arg;
    mem_free(arg);
    const struct shard_info *s = n->meta != NULL ? shard_map_by_id(n->meta, x.shard) : NULL;
    if (s == NULL) {
        return;
    }
    Sherd__V1__ChangeReplicaRequest q = SHERD__V1__CHANGE_REPLICA_REQUEST__INIT;
    q.shard_id = x.shard;
    q.action = 4;
    q.node_id = x.node;
    for (size_t i = 0; i < s->replica_count; i++) {
        if (s->replicas[i].node_id == x.node) {
            q.replica_id = s->replicas[i].replica_id;
        }
    }
    struct arena *a = arena_create(0);
    void *reply;
    uint64_t deadline = fiber_set_deadline(f, loop_clock_ns(n->loop) + SECOND);
    for (int i = 1; i <= world.cluster.node_count && q.replica_id != 0; i++) {
        if (!status_consume(
                rpc_call(f, n->rpc, (uint64_t)i, RPC_SHARD_CHANGE_REPLICA, &q, a, &reply))) {
            break;
        }
    }
    fiber_set_deadline(f, deadline);
    arena_destroy(a);
}

struct choice { /* of a table with an integer key */
    uint64_t seen;
    uint32_t table_id;
};

static bool choose_table(void *ctx, const Sherd__V1__TableDesc *d)
{
    struct choice *x = ctx;
    bool has_int_key = d->n_indexes > 0 && d->hash_buckets == 0 && d->indexes[0]->n_columns > 0 &&
                       d->columns[d->indexes[0]->columns[0]->ordinal]->type == TYPE_INT4;
    if (has_int_key && below(++x->seen) == 0) {
        x->table_id = d->id;
    }
    return true;
}

/* In the keys of wl_txn.c or in some table, near its beginning or at its end. */
static void split_somewhere(struct cluster_node *n)
{
    struct arena *a = arena_create(0);
    struct slice key = world_row_key(a, "lawiu"[below(5)], (uint32_t)below(8));
    struct choice x = {0};
    struct catalog *c = catalog_current(router_catalog(n->router));
    catalog_each_table(c, choose_table, &x);
    catalog_unref(c);
    if (x.table_id != 0 && below(3) != 0) {
        key = world_table_key(a, x.table_id, below(2) == 0 ? (int)below(10) : (int)below(1000000));
    }
    cluster_split_later(n, key);
    arena_destroy(a);
}

struct leader {
    uint64_t term, node;
};

/* Of some shard; 0: none is known. */
static uint64_t choose_leader(void)
{
    struct cluster *c = &world.cluster;
    uint64_t shard = 2 + below(world.shards + (uint64_t)splits);
    struct leader found = {0, 0};
    for (int i = 1; i <= c->node_count; i++) {
        if (!c->nodes[i].is_booted) {
            continue;
        }
        struct arena *a = arena_create(0);
        Sherd__V1__ReplicaStatus **r;
        size_t n = cluster_report(&c->nodes[i], a, &r);
        for (size_t k = 0; k < n; k++) {
            if (r[k]->shard_id == shard && r[k]->role == GROUP_LEADER_READY &&
                r[k]->term > found.term) {
                found = (struct leader){r[k]->term, (uint64_t)i};
            }
        }
        arena_destroy(a);
    }
    return found.node;
}

static void isolate(uint64_t id)
{
    struct cluster *c = &world.cluster;
    for (int i = 1; i <= c->node_count; i++) {
        sim_net_block(c->net, id, (uint64_t)i, true);
        sim_net_block(c->net, (uint64_t)i, id, true);
    }
}

/* A leader stops, with its clients. Half of the time for longer than an election takes, cut off,
 * and with nothing else wrong: the others go on without it, and when it goes on it has not heard of
 * that. Its clock may stop too, as it always does with quorum reads. Returns how long it is to be left alone then. */
static uint64_t stop_leader(void)
{
    struct cluster *c = &world.cluster;
    uint64_t id = choose_leader();
    struct cluster_node *n = &c->nodes[id];
    if (id == 0 || !n->is_up || n->is_paused) {
        return 0;
    }
    bool is_alone = below(2) == 0;
    uint64_t pause_ns = (is_alone ? 1200 + below(1200) : below(2000)) * 1000000;
    if (is_alone) {
        sim_net_heal(c->net);
        isolate(id);
    }
    if (n->settings.config.quorum_reads || below(3) == 0) {
        cluster_stop_clock(n);
    } else {
        cluster_pause(n, true);
    }
    later(pause_ns, resume_now, id);
    return is_alone ? pause_ns + 300000000 : 0;
}

static void strike(void *ctx);

/* Read leases need a cluster that has worked for a while, and the next fault is to meet them. */
static void relent(void *ctx)
{
    struct cluster *c = &world.cluster;
    bool is_whole = true;
    sim_net_heal(c->net);
    for (struct cluster_node *n = &c->nodes[1]; n <= &c->nodes[c->node_count]; n++) {
        is_whole &= n->is_gone || (n->is_booted && !n->is_paused);
    }
    if (world.healed_ns == 0) {
        sim_at(c->sim, now() + ms_to_ns(is_whole ? 300 + below(300) : 50),
               is_whole ? strike : relent, ctx);
    }
}

static void strike(void *ctx)
{
    (void)ctx;
    struct cluster *c = &world.cluster;
    if (world.healed_ns != 0) {
        return;
    }
    uint64_t id = 1 + below((uint64_t)c->node_count), other = 1 + below((uint64_t)c->node_count);
    struct cluster_node *n = &c->nodes[id];
    uint64_t next_ns = 50000000 + below(400) * 1000000;
    int what = (int)below(16);
    if (c->trace) {
        printf("%.3f nemesis %d on %d, %d\n", (double)now() / 1e9, what, (int)id, (int)other);
    }
    switch (what) {
    case 0:
    case 1:
        crash(id);
        break;
    case 2:
        for (int i = 1; i <= c->node_count; i++) {
            crash((uint64_t)i);
        }
        break;
    case 3:
        sim_net_block(c->net, id, other, true);
        break;
    case 4:
        isolate(id);
        break;
    case 5:
        sim_net_unblock_all(c->net);
        break;
    case 6:
        sim_net_loss(c->net, (unsigned)below(100));
        sim_net_duplicate(c->net, (unsigned)below(50));
        break;
    case 7:
        sim_net_delay(c->net, below(20000));
        break;
    case 8:
        next_ns += stop_leader();
        break;
    case 9:
        if (n->is_up) {
            cluster_set_disk(n, below(5000000), below(20000000) + 1);
        }
        break;
    case 10:
        wrong_clocks_strike(id);
        break;
    case 11:
        if (n->is_up) {
            cluster_fail_disk(c, id, (enum cluster_disk)below(3),
                              below(2) == 0 ? STATUS_IO : STATUS_LIMIT);
        }
        break;
    case 12:
        if (n->is_booted && splits < SPLITS_MAX) {
            splits++;
            split_somewhere(n);
        }
        break;
    case 13:
        if (n->is_booted && c->node_count > 3) {
            /* Three stay, among them the first, at which the checks are made. */
            other = 2 + (c->seed / 8 + other % ((uint64_t)c->node_count - 3)) %
                            ((uint64_t)c->node_count - 1);
            if (drained != 0 && drained != other) {
                cluster_drain_later(n, drained, false);
            }
            drained = other;
            cluster_drain_later(n, other, true);
        }
        break;
    default:
        if (n->is_booted) {
            struct transfer *x = MEM_NEW(struct transfer);
            *x = (struct transfer){2 + below(world.shards + (uint64_t)splits), other};
            cluster_spawn(n, transfer_fiber, x);
        }
    }
    sim_at(c->sim, now() + next_ns, world.has_readers && below(3) != 0 ? relent : strike, NULL);
}

/* Merges need all their nodes, and few would get through at the pace of the other faults. */
static void reshape(void *ctx)
{
    (void)ctx;
    struct cluster *c = &world.cluster;
    struct cluster_node *n = &c->nodes[1 + below((uint64_t)c->node_count)];
    if (world.healed_ns != 0) {
        return;
    }
    if (n->is_booted && below(2) == 0) {
        cluster_merge_later(n, below(1000));
    } else if (n->is_booted) {
        splits++;
        split_somewhere(n);
    }
    sim_at(c->sim, now() + below(500) * 1000000, reshape, NULL);
}

/* ---- loops ---- */

static void checkpoint_now(struct loop *l, void *arg)
{
    struct transfer *x = arg;
    struct shard_server *s = world.cluster.nodes[x->node].loops.at[loop_index(l)].shards;
    struct replica *r = s != NULL ? server_replica(s, x->shard) : NULL;
    if (r != NULL && r->group != NULL) {
        group_checkpoint(r->group);
    }
    mem_free(x);
}

static void move_fiber(struct fiber *f, struct cluster_node *n, void *arg)
{
    (void)arg;
    SCOPED_ARENA(a);
    Sherd__V1__ReplicaStatus **replicas;
    size_t count = cluster_report(n, a, &replicas);
    if (count == 0) {
        return;
    }
    uint64_t shard_id = replicas[below(count)]->shard_id;
    if (below(4) == 0 && splits < SPLITS_MAX) { /* perhaps of that very shard */
        splits++;
        split_somewhere(n);
    }
    if (below(3) == 0) { /* which comes with one of the next entries, perhaps behind the copy */
        struct transfer *x = MEM_NEW(struct transfer);
        *x = (struct transfer){shard_id, n->id};
        loops_send(n->loop, loop_index(cluster_home(n, shard_id)->loop), checkpoint_now, x);
    }
    struct status *st =
        shard_loops_move(f, n->all_shards.loops, shard_id, (unsigned)below(n->loop_count));
    status_free(st);
}

static void crash_now_if_unhealed(void *ctx)
{
    struct restart *x = ctx;
    if (world.healed_ns == 0 && world.cluster.nodes[x->node].boots == x->boots) {
        crash(x->node);
    }
    mem_free(x);
}

static void resume_loop(void *ctx)
{
    sim_loop_pause(ctx, false);
}

/* Replicas move between loops, and now and then the node crashes during that. A loop stands still. */
static void shuffle_loops(void *ctx)
{
    (void)ctx;
    struct cluster *c = &world.cluster;
    struct cluster_node *n = &c->nodes[1 + below((uint64_t)c->node_count)];
    if (world.healed_ns != 0) {
        return;
    }
    if (n->is_booted && below(16) == 0) {
        struct loop *l = n->threads[below(n->loop_count)];
        sim_loop_pause(l, true);
        sim_at(c->sim, now() + below(below(2) == 0 ? 100 : 1500) * 1000000, resume_loop, l);
    } else if (n->is_booted) {
        cluster_spawn(n, move_fiber, NULL);
        if (below(16) == 0) {
            later(below(below(2) == 0 ? 3000000 : 30000000), crash_now_if_unhealed, n->id);
        }
    }
    sim_at(c->sim, now() + below(200) * 1000000, shuffle_loops, NULL);
}

/* ---- settings ---- */

#define CHOICES_MAX 4

/* A key of the configuration, and either its values or why it is not drawn. */
struct setting {
    const char *key, *reason;
    size_t offset, size; /* in struct cluster_settings */
    uint32_t choices[CHOICES_MAX];
    size_t count;
};

#define DRAWN(key, field, ...)                                                                     \
    {                                                                                              \
        key, NULL, offsetof(struct cluster_settings, field),                                       \
            sizeof(((struct cluster_settings *)NULL)->field), {__VA_ARGS__},                       \
            sizeof((uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t)                                   \
    }
#define NOT_DRAWN(name, why) {.key = (name), .reason = (why)}

static const char identity[] = "it names the node or its cluster";
static const char sockets[] = "there are no sockets, logins or certificates";
static const char files[] = "there are no files and no LevelDB";
static const char process[] = "it applies to the process, which all nodes share";
static const char backups[] = "all routers need the same access to backups";
static const char audit_log[] = "the audit log is a file, so simulated nodes have none";
static const char by_hand[] = "vary_settings() draws it";

static const struct setting settings[] = {
    DRAWN("cluster.follow_after", follow_ms, 0, 1000, 5000),
    DRAWN("cluster.merge_after", merge_after_ms, 0, 1000, 3000),
    DRAWN("cluster.replace_after", replace_after_ms, 1000, 600000),
    DRAWN("node.detours", config.detours, false, true),
    DRAWN("storage.gc_ttl", config.gc_ttl_s, 1, 2, 3, 600),
    DRAWN("storage.replica_check_interval", replica_check_ms, 0, 500, 2000),
    DRAWN("storage.shard_max_mb", config.shard_max_mb, 1, 256),
    DRAWN("storage.whole_files", config.whole_files, false, true),
    DRAWN("raft.heartbeat_ms", config.heartbeat_ms, 50, 150),
    DRAWN("raft.election_ms", config.election_ms, 300, 400, 900, 3000),
    DRAWN("raft.early_elections", config.early_elections, false, true),
    DRAWN("raft.quorum_reads", config.quorum_reads, false, true),
    DRAWN("sql.connections_max", config.sql_connections_max, 50, 1000),
    DRAWN("sql.superuser_reserved_connections", config.superuser_reserved, 3, 10),
    DRAWN("sql.session_memory_mb", config.session_memory_mb, 16, 1024),
    DRAWN("sql.session_temp_mb", config.session_temp_mb, 1, 16384),
    DRAWN("sql.statement_mb", config.statement_mb, 1, 64),
    DRAWN("sql.workspace_mb", config.workspace_mb, 1, 256),
    DRAWN("sql.transaction_locks", config.transaction_locks, 10000, 100000),
    DRAWN("sql.postgres_version", config.postgres_version, 15, 17),
    NOT_DRAWN("node.loops", by_hand),
    NOT_DRAWN("node.locality", by_hand),
    NOT_DRAWN("node.roles", "clients and checkers use every role of every node"),
    NOT_DRAWN("cluster.name", identity),
    NOT_DRAWN("cluster.initial", identity),
    NOT_DRAWN("cluster.join", identity),
    NOT_DRAWN("node.id", identity),
    NOT_DRAWN("node.ordinal_base", identity),
    NOT_DRAWN("node.host", identity),
    NOT_DRAWN("node.listen", sockets),
    NOT_DRAWN("node.http_names", sockets),
    NOT_DRAWN("node.metrics_token_file", sockets),
    NOT_DRAWN("node.low_latency", sockets),
    NOT_DRAWN("ports.sql", sockets),
    NOT_DRAWN("ports.grpc", sockets),
    NOT_DRAWN("ports.raft", sockets),
    NOT_DRAWN("ports.http", sockets),
    NOT_DRAWN("ports.sdk", sockets),
    NOT_DRAWN("sql.auth", sockets),
    NOT_DRAWN("sql.password_file", sockets),
    NOT_DRAWN("sql.socket_dir", sockets),
    NOT_DRAWN("sql.grids_dir", "no workload transforms coordinates"),
    NOT_DRAWN("sql.access", sockets),
    NOT_DRAWN("sql.proxies", sockets),
    NOT_DRAWN("tls.dir", sockets),
    NOT_DRAWN("tls.crl_file", sockets),
    NOT_DRAWN("insecure", sockets),
    NOT_DRAWN("storage.data_dir", files),
    NOT_DRAWN("storage.cache_mb", files),
    NOT_DRAWN("storage.write_buffer_mb", files),
    NOT_DRAWN("storage.reserve_mb", files),
    NOT_DRAWN("storage.key_file", files),
    NOT_DRAWN("storage.disk_mb_per_s", process),
    NOT_DRAWN("node.memory_mb", process),
    NOT_DRAWN("log.dir", process),
    NOT_DRAWN("log.config", process),
    NOT_DRAWN("audit.enabled", audit_log),
    NOT_DRAWN("audit.statements", audit_log),
    NOT_DRAWN("audit.roles", audit_log),
    NOT_DRAWN("audit.tables", audit_log),
    NOT_DRAWN("audit.literals", audit_log),
    NOT_DRAWN("audit.overload", audit_log),
    NOT_DRAWN("audit.queue", audit_log),
    NOT_DRAWN("audit.size", audit_log),
    NOT_DRAWN("audit.keep", audit_log),
    NOT_DRAWN("audit.write_ahead", audit_log),
    NOT_DRAWN("backup.directories", backups),
    NOT_DRAWN("backup.key_file", backups),
    NOT_DRAWN("backup.credentials_file", backups),
    NOT_DRAWN("backup.ca_file", backups),
};

static struct rng settings_rng; /* Its draws change no other draw of the run. */

static void draw_setting(struct cluster_node *n, const struct setting *s)
{
    uint32_t value = s->choices[rng_below(&settings_rng, s->count)];
    bool flag = value != 0;
    ASSERT(s->size == sizeof(value) || s->size == sizeof(flag));
    memcpy((char *)&n->settings + s->offset, s->size == sizeof(flag) ? (void *)&flag : &value,
           s->size);
    if (n->cluster->trace) {
        printf("%.3f node %d has %s: %u\n", (double)now() / 1e9, (int)n->id, s->key, value);
    }
}

static void draw_zone(struct cluster *c, uint64_t node_id)
{
    (void)snprintf(c->localities[node_id], sizeof(c->localities[node_id]), "region=r,zone=%c",
                   "abc"[rng_below(&settings_rng, 3)]);
}

/* Half of the time a key keeps the value that the seed has for the whole cluster. */
static void vary_settings(struct cluster_node *n)
{
    struct cluster *c = n->cluster;
    for (size_t i = 0; i < sizeof(settings) / sizeof(*settings); i++) {
        if (settings[i].count > 0 && rng_below(&settings_rng, 2) == 0) {
            draw_setting(n, &settings[i]);
        }
    }
    n->settings.config.quorum_reads &= !world.has_readers; /* It rules out read leases. */
    if (c->loops > 1 && rng_below(&settings_rng, 2) == 0) {
        n->settings.config.loops = 1 + (uint32_t)rng_below(&settings_rng, CLUSTER_LOOPS_MAX);
    }
    if (n->boots > 1) { /* At their first boot, all nodes have to know all zones. */
        draw_zone(c, n->id);
    }
}

static void expect_key(void *ctx, const char *key, const char *value)
{
    (void)value;
    for (size_t i = 0; i < sizeof(settings) / sizeof(*settings); i++) {
        if (strcmp(settings[i].key, key) == 0) {
            return;
        }
    }
    cluster_fail(ctx, "the key %s is missing in the settings of test/sim/nemesis.c", key);
}

void nemesis_vary_settings(void)
{
    struct cluster *c = &world.cluster;
    struct config whole = c->config;
    whole.audit = &(struct audit_rules){0};
    config_each(&whole, expect_key, c);
    rng_seed(&settings_rng, c->seed ^ 0x5e771265);
    if (rng_below(&settings_rng, 3) == 0) {
        return;
    }
    c->vary_settings = vary_settings;
    for (int i = 1; i <= c->node_count; i++) {
        draw_zone(c, (uint64_t)i);
    }
}

void nemesis_heal(void)
{
    struct cluster *c = &world.cluster;
    sim_net_heal(c->net);
    world.healed_ns = now();
    for (int i = 1; i <= c->node_count; i++) {
        struct cluster_node *n = &c->nodes[i];
        cluster_fail_disk(c, (uint64_t)i, CLUSTER_DISK_BOTH, STATUS_OK);
        if (n->is_disk_failing) { /* it would end at its next write */
            nemesis_disk_failed(n, NULL);
        }
        if (n->is_gone || n->id == c->rejoining_node) {
            continue;
        }
        if (!n->is_up) {
            cluster_boot(c, (uint64_t)i);
        }
        cluster_pause(n, false);
        cluster_set_disk(n, 100000, 300000);
    }
    wrong_clocks_heal();
}

void nemesis_start(void)
{
    wrong_clocks_start();
    sim_at(world.cluster.sim, now() + (world.has_readers ? 600000000 : 300000000), strike, NULL);
    if (world.cluster.seed % 3 == 0) {
        reshape(NULL);
    }
    if (world.cluster.loops > 1) {
        shuffle_loops(NULL);
    }
}

/*
 * What a node or a session does must not cost the nodes that have nothing to do with it. Each case
 * counts messages or calls in a simulated cluster, so none depends on the speed of the machine.
 */
#include "scale_cluster.h"

#include "base/log.h"
#include "base/scoped.h"
#include "sherd/v1/shard.pb-c.h"

#include <stdio.h>
#include <stdlib.h>

enum { NODES = 5, SHARDS = 40, TEMPORARY_TABLES = 10, REFRESHERS = 50, RESTARTS = 20 };

static struct scale_node *bystander; /* has no session of the tests */
static size_t bystander_calls;

#define CHECK(condition)                                                                           \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            scale_fail("line %d: %s", __LINE__, #condition);                                       \
        }                                                                                          \
    } while (0)

static void must(struct fiber *f, struct scale_client *c, const char *text)
{
    scale_must(scale_sql(f, c, "%s", text), text);
}

static void pause_ms(struct fiber *f, uint64_t ms)
{
    scale_must(fiber_sleep(f, ms_to_ns(ms)), "sleep");
}

/* It answers as a router without waits and without users of tables. */
static struct status *count_call(struct fiber *f, struct rpc_context *ctx, const void *request,
                                 void **out_reply, void *descriptor)
{
    (void)f;
    (void)request;
    const ProtobufCMessageDescriptor *d = descriptor;
    *out_reply = arena_alloc(ctx->arena, d->sizeof_message);
    protobuf_c_message_init(d, *out_reply);
    bystander_calls++;
    return NULL;
}

static void count_calls_of(enum rpc_method m, const ProtobufCMessageDescriptor *reply)
{
    rpc_register(bystander->rpc, m, count_call, (void *)(uintptr_t)reply, false);
}

static void make_tables(struct fiber *f, void *arg)
{
    scale_must(scale_sql(f, arg,
                         "CREATE TABLE t (id int PRIMARY KEY, v int) "
                         "WITH (sharding = 'hash', shards = %d)",
                         SHARDS),
               "CREATE TABLE");
    must(f, arg, "INSERT INTO t SELECT g, 0 FROM generate_series(1, 100) g");
    must(f, arg, "CREATE TABLE u (id int PRIMARY KEY, v int); INSERT INTO u VALUES (1, 0)");
}

/* ---- idle shards ---- */

struct census {
    size_t replicas, reported;
    uint64_t entries, bytes; /* in the logs of all replicas; received by all nodes */
};

static struct census take_census(void)
{
    struct census x = {0};
    for (size_t i = 0; i < NODES; i++) {
        SCOPED_ARENA(a);
        Sherd__V1__ReplicaStatus **all = NULL;
        size_t count = shard_server_report(scale.nodes[i].shards, a, &all);
        for (size_t k = 0; k < count; k++) {
            x.entries += all[k]->last;
        }
        x.replicas += count;
        x.reported += scale.nodes[i].replicas_reported;
        x.bytes += scale.nodes[i].usage.bytes;
    }
    return x;
}

/* Until the scheduler has had nothing to do for half a minute. */
static struct census await_rest(void)
{
    for (struct census before = take_census();;) {
        scale_advance(30 * SCALE_SECOND);
        struct census now = take_census();
        if (now.entries == before.entries && now.replicas == before.replicas) {
            return now;
        }
        CHECK(sim_now_ns(scale.sim) < 1800 * SCALE_SECOND);
        before = now;
    }
}

static void idle_shards_are_reported_once_a_minute_and_stay_asleep(void)
{
    struct census first = await_rest(), before = first;
    uint64_t fewest_bytes = UINT64_MAX, most_bytes = 0;
    for (int i = 0; i < 7; i++) { /* longer than a member sleeps without news */
        scale_advance(10 * SCALE_SECOND);
        struct census now = take_census();
        uint64_t bytes = now.bytes - before.bytes;
        fewest_bytes = bytes < fewest_bytes ? bytes : fewest_bytes;
        most_bytes = bytes > most_bytes ? bytes : most_bytes;
        before = now;
    }
    CHECK(first.replicas >= (size_t)3 * SHARDS);
    CHECK(before.reported - first.reported >= first.replicas);
    CHECK(before.reported - first.reported <= 2 * first.replicas);
    CHECK(most_bytes < fewest_bytes * 3 / 2); /* groups that woke would send many times as much */
}

/* ---- deadlocks ---- */

struct rival {
    struct scale_client client;
    const char *first, *second;
    uint64_t hold_ms;
    size_t *running;
    bool is_victim;
};

static void run_rival(struct fiber *f, void *arg)
{
    struct rival *r = arg;
    must(f, &r->client, "BEGIN ISOLATION LEVEL READ COMMITTED");
    must(f, &r->client, r->first);
    pause_ms(f, r->hold_ms);
    struct status *st = scale_sql(f, &r->client, "%s", r->second);
    r->is_victim = st != NULL && strcmp(st->sqlstate, "40P01") == 0;
    if (r->is_victim) {
        status_free(st);
    } else {
        scale_must(st, r->second);
    }
    must(f, &r->client, "ROLLBACK");
    must(f, &r->client, "SELECT pg_advisory_unlock_all()");
    session_close(f, r->client.session);
    --*r->running;
}

/* Runs two transactions on two nodes, and returns how many ended as the victim of a deadlock. */
static int count_victims(struct rival a, struct rival b)
{
    size_t running = 2;
    a.client.node = &scale.nodes[1];
    b.client.node = &scale.nodes[2];
    a.running = b.running = &running;
    uint64_t began_ns = sim_now_ns(scale.sim);
    fiber_spawn(a.client.node->loop, FIBER_STACK_LARGE, run_rival, &a);
    fiber_spawn(b.client.node->loop, FIBER_STACK_LARGE, run_rival, &b);
    scale_await_zero(&running);
    CHECK(sim_now_ns(scale.sim) - began_ns < ms_to_ns(a.hold_ms + 500));
    return a.is_victim + b.is_victim;
}

static void deadlocks_are_found_without_asking_other_nodes(void)
{
    const char *row = "SELECT FROM t WHERE id = 1 FOR UPDATE";
    const char *other = "SELECT FROM u WHERE id = 1 FOR UPDATE";
    const char *advisory = "SELECT pg_advisory_lock(7)";
    count_calls_of(RPC_COORDINATOR_WAITS, &sherd__v1__waits_reply__descriptor);
    CHECK(count_victims((struct rival){.first = row, .second = "SELECT", .hold_ms = 3000},
                        (struct rival){.first = other, .second = row, .hold_ms = 100}) == 0);
    CHECK(count_victims((struct rival){.first = row, .second = other, .hold_ms = 1000},
                        (struct rival){.first = other, .second = row, .hold_ms = 100}) == 1);
    CHECK(count_victims((struct rival){.first = row, .second = other, .hold_ms = 1000},
                        (struct rival){.first = other, .second = "LOCK t", .hold_ms = 100}) == 1);
    /* The router of the session that holds the advisory lock has no wait of its own. */
    CHECK(count_victims((struct rival){.first = advisory, .second = row, .hold_ms = 1000},
                        (struct rival){.first = row, .second = advisory, .hold_ms = 100}) == 1);
    CHECK(count_victims((struct rival){.first = row, .second = advisory, .hold_ms = 1000},
                        (struct rival){.first = advisory, .second = row, .hold_ms = 100}) == 1);
    CHECK(bystander_calls == 0);
}

/* ---- temporary tables ---- */

static size_t tables_heard;

static void hear_table(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)l;
    (void)key;
    (void)value;
    tables_heard += !deleted;
}

static void use_temporary_tables(struct fiber *f, void *arg)
{
    for (int i = 0; i < TEMPORARY_TABLES; i++) {
        must(f, arg, "CREATE TEMP TABLE a (id serial PRIMARY KEY, v int)");
        must(f, arg, "INSERT INTO a (v) VALUES (1)");
        must(f, arg, "CREATE INDEX ON a (v)");
        must(f, arg, "TRUNCATE a");
        must(f, arg, "DROP TABLE a");
        must(f, arg, "BEGIN; CREATE TEMP TABLE b ON COMMIT DROP AS SELECT * FROM u; COMMIT");
    }
}

static void make_temporary_view(struct fiber *f, void *arg)
{
    must(f, arg, "CREATE TEMP VIEW w AS SELECT * FROM u");
}

static void meet_the_temporary_view(struct fiber *f, void *arg)
{
    struct status *st = scale_sql(f, arg, "DROP TABLE u");
    CHECK(st != NULL && strcmp(st->sqlstate, "2BP01") == 0);
    status_free(st);
    must(f, arg, "DROP TABLE u CASCADE");
}

static void miss_the_temporary_view(struct fiber *f, void *arg)
{
    struct status *st = scale_sql(f, arg, "SELECT * FROM w");
    CHECK(st != NULL && strcmp(st->sqlstate, "42P01") == 0);
    status_free(st);
}

static void temporary_tables_cost_other_nodes_nothing(void)
{
    static struct meta_listener listener = {.changed = hear_table};
    struct scale_client owner = {.node = &scale.nodes[1]}, other = {.node = &scale.nodes[2]};
    listener.prefix = slice_str("table/");
    meta_listen(bystander->meta, &listener);
    count_calls_of(RPC_COORDINATOR_USERS, &sherd__v1__users_reply__descriptor);
    uint64_t began_ns = sim_now_ns(scale.sim);
    scale_run(owner.node, use_temporary_tables, &owner);
    uint64_t seconds = (sim_now_ns(scale.sim) - began_ns) / SCALE_SECOND;
    scale_advance(2 * SCALE_SECOND);
    CHECK(seconds < 2); /* the owner does not wait for its own changes */
    CHECK(tables_heard <= seconds);
    CHECK(bystander_calls == 0);
    CHECK(meta_revision(bystander->meta) == meta_revision(owner.node->meta));
    scale_run(owner.node, make_temporary_view, &owner);
    scale_run(other.node, meet_the_temporary_view, &other);
    scale_run(owner.node, miss_the_temporary_view, &owner);
    CHECK(bystander_calls > 0 && tables_heard > 0); /* a permanent table does concern it */
}

/* ---- refreshing the catalog ---- */

static void refresh_soon(struct fiber *f, void *arg)
{
    scale_must(fiber_sleep(f, loop_random_below(bystander->loop, 200000)), "sleep");
    scale_must(meta_refresh(f, bystander->meta), "meta_refresh()");
    --*(size_t *)arg;
}

static void sessions_share_a_refresh(void)
{
    size_t running = REFRESHERS;
    await_rest();
    uint64_t before = bystander->usage.envelopes;
    for (int i = 0; i < REFRESHERS; i++) {
        fiber_spawn(bystander->loop, FIBER_STACK_SMALL, refresh_soon, &running);
    }
    scale_await_zero(&running);
    CHECK(bystander->usage.envelopes - before <= 2 + NODES); /* and beats */
}

/* ---- restarts ---- */

static void join_again(struct fiber *f, void *arg)
{
    (void)arg;
    SCOPED_ARENA(a);
    Sherd__V1__NodeAddress address = SHERD__V1__NODE_ADDRESS__INIT;
    Sherd__V1__NodeDesc node = SHERD__V1__NODE_DESC__INIT;
    Sherd__V1__MetaJoinRequest q = SHERD__V1__META_JOIN_REQUEST__INIT;
    void *reply = NULL;
    address.node_id = node.data_id = 100;
    node.address = &address;
    node.knows_to = VERSION_TO;
    q.node = &node;
    scale_must(meta_call(f, bystander->meta, RPC_META_JOIN, &q, a, &reply), "join");
}

static bool count_key(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)value;
    (void)revision;
    ++*(size_t *)ctx;
    return true;
}

static void restarts_are_fenced_together(void)
{
    struct census before = await_rest();
    for (int i = 0; i <= RESTARTS; i++) {
        scale_run(bystander, join_again, NULL);
    }
    scale_advance(5 * SCALE_SECOND);
    size_t jobs = 0;
    meta_scan(bystander->meta, slice_str("job/"), count_key, &jobs);
    uint64_t entries = take_census().entries - before.entries;
    CHECK(jobs == 0);
    CHECK(entries >= before.replicas && entries <= 2 * before.replicas); /* one batch or two */
}

int main(void)
{
    log_set_level(LOG_WARN);
    scale_start(&(struct scale_options){.seed = 1, .data_nodes = NODES});
    bystander = &scale.nodes[NODES - 1];
    struct scale_client c = {.node = &scale.nodes[0]};
    scale_run(c.node, make_tables, &c);
    idle_shards_are_reported_once_a_minute_and_stay_asleep();
    deadlocks_are_found_without_asking_other_nodes();
    temporary_tables_cost_other_nodes_nothing();
    sessions_share_a_refresh();
    restarts_are_fenced_together();
    printf("5 cases passed\n");
    (void)fflush(stdout);
    _Exit(0); /* the cluster is the process's to reclaim */
}

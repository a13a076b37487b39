/*
 * What a node or a session does must not cost the nodes that have nothing to do with it. Each case
 * counts messages or calls in a simulated cluster, so none depends on the speed of the machine.
 */
#include "scale_cluster.h"

#include "base/log.h"
#include "base/scoped.h"
#include "rpc_wire.h"
#include "sherd/v1/shard.pb-c.h"

#include <stdio.h>
#include <stdlib.h>

enum { NODES = 5, SHARDS = 40, TEMPORARY_TABLES = 10, REFRESHERS = 50, RESTARTS = 20 };
enum { NOTIFIES = 30, NARROW = 25, WIDE = 100 };

static struct scale_node *bystander; /* has no session of the tests, and leads none of their rows */
static size_t bystander_calls;
static size_t churning, wakes;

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

/* Temporary tables share the last shard with u. */
static void choose_bystander(struct fiber *f, void *arg)
{
    struct scale_client *c = arg;
    must(f, c, "SELECT count(*) FROM u");
    must(f, c, "SELECT leader_node FROM sherd_table_shards WHERE tablename = 'u'");
    bystander = &scale.nodes[(uint64_t)c->number == NODES ? NODES - 2 : NODES - 1];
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

struct ear { /* counts the changes that reach a node's cache */
    struct meta_listener listener;
    size_t changes;
};

static void hear_change(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)key;
    (void)value;
    (void)deleted;
    CONTAINER_OF(l, struct ear, listener)->changes++;
}

static void listen_at(struct ear *e, const struct scale_node *n)
{
    *e = (struct ear){.listener = {.prefix = slice_str(""), .changed = hear_change}};
    meta_listen(n->meta, &e->listener);
}

static size_t bystander_envelopes; /* of calls and answers */
static size_t bystander_notified;  /* calls of COORDINATOR_NOTIFIED */
static bool (*take_envelope)(void *ctx, uint64_t from_node, struct slice envelope);

static bool count_envelope(void *ctx, uint64_t from_node, struct slice envelope)
{
    struct reader r;
    struct rpc_wire_item item;
    reader_init(&r, envelope);
    while (rpc_wire_next(&r, &item)) {
        bystander_notified += item.kind == RPC_WIRE_CALL && item.method == RPC_COORDINATOR_NOTIFIED;
    }
    bystander_envelopes++;
    return take_envelope(ctx, from_node, envelope);
}

/* An idle node gets the answer to one heartbeat a second, and to a poll now and then. */
static bool has_got_only_its_routine(size_t envelopes_before, uint64_t since_ns)
{
    uint64_t seconds = (sim_now_ns(scale.sim) - since_ns) / SCALE_SECOND;
    return bystander_envelopes - envelopes_before <= 3 + seconds + seconds / 5;
}

struct statement {
    struct scale_client *client;
    const char *text;
};

static void run_statement(struct fiber *f, void *arg)
{
    const struct statement *s = arg;
    must(f, s->client, s->text);
}

static void execute(struct scale_client *c, const char *text)
{
    scale_run(c->node, run_statement, &(struct statement){c, text});
}

#define STAGE_ROWS "BEGIN; CREATE TEMP TABLE b ON COMMIT DROP AS SELECT * FROM u; COMMIT"

static void use_temporary_tables(struct fiber *f, void *arg)
{
    for (int i = 0; i < TEMPORARY_TABLES; i++) {
        must(f, arg, "CREATE TEMP TABLE a (id serial PRIMARY KEY, v int)");
        must(f, arg, "INSERT INTO a (v) VALUES (1)");
        must(f, arg, "CREATE INDEX ON a (v)");
        must(f, arg, "ALTER TABLE a ADD m text");
        must(f, arg, "ANALYZE a");
        must(f, arg, "TRUNCATE a");
        must(f, arg, "DROP TABLE a");
        must(f, arg, STAGE_ROWS);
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
    static struct ear at_bystander, at_other;
    struct scale_client owner = {.node = &scale.nodes[1]}, other = {.node = &scale.nodes[2]};
    execute(&owner, "CREATE TEMP TABLE kept (v int)");
    execute(&other, "CREATE TEMP TABLE kept (v int)");
    execute(&owner, STAGE_ROWS);      /* All nodes learn once that it reserves what it reads. */
    scale_advance(21 * SCALE_SECOND); /* What lives for long reaches all nodes by their polls. */
    listen_at(&at_bystander, bystander);
    listen_at(&at_other, other.node);
    count_calls_of(RPC_COORDINATOR_USERS, &sherd__v1__users_reply__descriptor);
    size_t envelopes = bystander_envelopes;
    uint64_t began_ns = sim_now_ns(scale.sim);
    scale_run(owner.node, use_temporary_tables, &owner);
    CHECK(sim_now_ns(scale.sim) - began_ns < 2 * SCALE_SECOND); /* it waits for no poll */

    /* A node that makes temporary tables itself gets its own changes alone. */
    execute(&owner, "CREATE TEMP TABLE alive (v int)");
    execute(&other, "CREATE TEMP TABLE own (v int)");
    CHECK(at_other.changes > 0 && at_other.changes <= 3); /* the table, and its names */
    execute(&owner, "DROP TABLE alive");
    execute(&other, "DROP TABLE own");

    scale_advance(21 * SCALE_SECOND);
    CHECK(at_bystander.changes <= 1); /* that the type has been used */
    CHECK(has_got_only_its_routine(envelopes, began_ns));
    CHECK(bystander_calls == 0);
    CHECK(meta_revision(bystander->meta) == meta_revision(owner.node->meta));

    /* The other node is ahead by its own table when it needs the view that was made before. */
    scale_run(owner.node, make_temporary_view, &owner);
    execute(&other, "CREATE TEMP TABLE own (v int)");
    execute(&other, "SELECT count(*) FROM pg_class WHERE relname = 'w'");
    CHECK(other.number == 1);
    scale_run(other.node, meet_the_temporary_view, &other);
    scale_run(owner.node, miss_the_temporary_view, &owner);
    CHECK(bystander_calls > 0 && at_bystander.changes > 1); /* a permanent table does concern it */
    meta_unlisten(&at_bystander.listener);
    meta_unlisten(&at_other.listener);
}

/* Partial and complete replies, of polls and of refreshes, cross in any order. */
static void churn(struct fiber *f, void *arg)
{
    static const char *const statements[] = {
        "CREATE TEMP TABLE IF NOT EXISTS x (id serial PRIMARY KEY)",
        "CREATE TEMP TABLE IF NOT EXISTS y AS SELECT 1 AS v",
        "DROP TABLE IF EXISTS pg_temp.x",
        "DROP TABLE IF EXISTS pg_temp.y",
        "SELECT count(*) FROM pg_namespace",
        "COMMENT ON TABLE t IS 'a loud change'"};
    struct scale_client c = {.node = arg};
    while (c.node->loop != fiber_loop(f)) {
        c.node++;
    }
    must(f, &c, statements[0]);
    for (int i = 0; i < 40; i++) {
        uint64_t draw = loop_random_below(c.node->loop, 18);
        must(f, &c, statements[draw < 16 ? draw % 4 : draw - 12]);
        pause_ms(f, i % 10 == 9 ? loop_random_below(c.node->loop, 6000) : 0);
    }
    churning--;
}

static bool add_to_sum(void *sum, struct slice key, struct slice value, uint64_t revision)
{
    *(uint64_t *)sum = (*(uint64_t *)sum * 31 + revision) * 31 + key.len + value.len;
    return true;
}

static void check_that_caches_are_equal(void)
{
    uint64_t sums[NODES] = {0};
    for (size_t i = 0; i < NODES; i++) {
        meta_scan(scale.nodes[i].meta, slice_str(""), add_to_sum, &sums[i]);
        CHECK(sums[i] == sums[0]);
    }
}

/* More quiet changes than the leader remembers for watches. */
static void flood_with_names(struct fiber *f, void *arg)
{
    const struct scale_node *n = arg;
    enum { KEYS = 500 };
    static char names[KEYS][24];
    static Sherd__V1__MetaPut puts[KEYS], *pointers[KEYS];
    static ProtobufCBinaryData keys[KEYS];
    for (int round = 0; round < 20; round++) {
        for (int i = 0; i < KEYS; i++) {
            int len = snprintf(names[i], sizeof(names[i]), "name/db/x%d", i);
            sherd__v1__meta_put__init(pointers[i] = &puts[i]);
            puts[i].key = keys[i] = (ProtobufCBinaryData){(size_t)len, (uint8_t *)names[i]};
        }
        Sherd__V1__MetaTxnRequest q = SHERD__V1__META_TXN_REQUEST__INIT;
        q.puts = pointers;
        q.deletes = keys;
        *(round % 2 == 0 ? &q.n_puts : &q.n_deletes) = KEYS;
        bool is_done = false;
        scale_must(meta_txn(f, n->meta, &q, &is_done, NULL), "a change of names");
    }
}

static void caches_agree_after_temporary_tables(void)
{
    for (struct scale_node *n = scale.nodes; n < scale.nodes + NODES; n++) {
        for (int i = 0; i < 2 && n != bystander; i++) {
            churning++;
            fiber_spawn(n->loop, FIBER_STACK_LARGE, churn, scale.nodes);
        }
    }
    scale_await_zero(&churning);
    scale_advance(21 * SCALE_SECOND);
    check_that_caches_are_equal();
    uint64_t before = meta_revision(bystander->meta);
    scale_run(&scale.nodes[1], flood_with_names, &scale.nodes[1]);
    CHECK(meta_revision(bystander->meta) > before); /* It has not been left behind the ring. */
    scale_advance(21 * SCALE_SECOND);
    check_that_caches_are_equal();
}

/* ---- NOTIFY ---- */

static void count_wake(void *count)
{
    ++*(size_t *)count;
}

static void open_listener(struct fiber *f, void *arg)
{
    struct scale_client *c = arg;
    c->events = (struct session_events){.notified = count_wake, .ctx = &wakes};
    must(f, c, "LISTEN news");
}

static void notify_often(struct fiber *f, void *arg)
{
    for (int i = 0; i < NOTIFIES; i++) {
        must(f, arg, "NOTIFY news");
        pause_ms(f, 20);
    }
}

static void notify_calls_only_routers_with_listeners(void)
{
    struct scale_client sender = {.node = &scale.nodes[1]}, first = {.node = &scale.nodes[2]};
    struct scale_client late = {.node = bystander};
    scale_run(first.node, open_listener, &first);
    execute(&sender, "NOTIFY news");
    scale_advance(SCALE_SECOND);
    CHECK(bystander_notified == 2); /* that somebody listens, and the first notification */
    wakes = 0;
    scale_run(sender.node, notify_often, &sender);
    CHECK(wakes == NOTIFIES); /* each at once, and not when the listener looks by itself */
    CHECK(bystander_notified == 2);
    scale_run(late.node, open_listener, &late);
    wakes = 0;
    scale_run(sender.node, notify_often, &sender);
    CHECK(wakes == (size_t)2 * NOTIFIES);
}

/* ---- wide commits ---- */

/* What all nodes receive for each shard of one commit, until it is finalized and forgotten. */
static uint64_t bytes_for_each_shard(struct scale_client *c, int shards)
{
    char text[128];
    (void)snprintf(text, sizeof(text),
                   "CREATE TABLE w%d (id int PRIMARY KEY) WITH (sharding = 'hash', shards = %d)",
                   shards, shards);
    execute(c, text);
    await_rest();
    (void)snprintf(text, sizeof(text), "BEGIN; INSERT INTO w%d SELECT generate_series(1, %d)",
                   shards, 6 * shards);
    execute(c, text);
    uint64_t before = take_census().bytes;
    execute(c, "COMMIT");
    scale_advance(SCALE_SECOND / 10);
    return (take_census().bytes - before) / (uint64_t)shards;
}

static void a_commit_costs_the_same_for_each_shard(void)
{
    struct scale_client c = {.node = &scale.nodes[1]};
    uint64_t narrow = bytes_for_each_shard(&c, NARROW), wide = bytes_for_each_shard(&c, WIDE);
    printf("a commit sends %d bytes for each of %d shards, and %d for each of %d\n", (int)narrow,
           NARROW, (int)wide, WIDE);
    CHECK(wide < narrow * 5 / 4);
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
    /* One batch or two, the outcomes that are forgotten, and the GC watermark that follows a change. */
    CHECK(entries >= before.replicas && entries <= 4 * before.replicas);
}

int main(void)
{
    log_set_level(LOG_WARN);
    scale_start(&(struct scale_options){.seed = 1, .data_nodes = NODES});
    struct scale_client c = {.node = &scale.nodes[0]};
    scale_run(c.node, make_tables, &c);
    idle_shards_are_reported_once_a_minute_and_stay_asleep();
    scale_run(c.node, choose_bystander, &c);
    take_envelope = bystander->at[0].rpc_link.on_envelope;
    bystander->at[0].rpc_link.on_envelope = count_envelope;
    deadlocks_are_found_without_asking_other_nodes();
    temporary_tables_cost_other_nodes_nothing();
    caches_agree_after_temporary_tables();
    sessions_share_a_refresh();
    restarts_are_fenced_together();
    a_commit_costs_the_same_for_each_shard();
    notify_calls_only_routers_with_listeners();
    printf("8 cases passed\n");
    (void)fflush(stdout);
    _Exit(0); /* the cluster is the process's to reclaim */
}

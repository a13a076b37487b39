/*
 * A node is paused with its clocks, as some hypervisors do, while the others change something on which
 * it holds a lease. Each kind of lease gives a stale answer afterwards if all witnesses of
 * base/loop/lease_guard.h fail, and none does with any one of them, or with raft.quorum_reads.
 * A commit that the node has sent just before a pause must not take effect after
 * another session has got its lock. A node that is only cut off, and whose clock runs, must not resolve
 * a name as before. The last part prints what the key costs, in round trips.
 */
#include "child.h"
#include "client.h"

#include "base/log.h"
#include "base/loop/lease_guard.h"
#include "base/scoped.h"
#include "group_impl.h"
#include "sql/codec.h"

#include <stdio.h>
#include <stdlib.h>

enum { VICTIM = 1, OTHER = 2, NODES = 3, ROWS_SHARD = 2, EXIT_STALE = 4, ROUND_TRIP_US = 10000 };

struct world world;

enum told world_outcome(struct status *st)
{
    return status_consume(st) ? TOLD_ABORTED : TOLD_COMMITTED;
}

struct stage {
    const char *name;
    uint64_t metadata_leader, rows_leader;
    enum { CUT_ALL, CUT_RAFT, CUT_NOTHING } cut; /* between the victim and the others */
    int repeats;                                 /* of `before` */
    const char *before;                          /* on the victim */
    const char *meanwhile;                       /* on the other node */
    const char *after;                           /* on the victim; stale if it returns true */
};

/* The shard of table b is always led by the other node. */
static const struct stage stages[] = {
    {"a leader's read", OTHER, VICTIM, CUT_ALL, 1, "SELECT v FROM a WHERE id = 1",
     "UPDATE a SET v = 1 WHERE id = 1", "SELECT v = 0 FROM a WHERE id = 1"},
    {"a validation", OTHER, VICTIM, CUT_RAFT, 1,
     "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT v FROM a WHERE id = 1; UPDATE b SET v = 1 WHERE "
     "id = 1",
     "UPDATE a SET v = 1 + (SELECT v FROM b WHERE id = 1) WHERE id = 1", "COMMIT; SELECT true"},
    {"a timestamp", VICTIM, OTHER, CUT_RAFT, 1, "SELECT count(*) FROM a, b",
     "UPDATE a SET v = 1 WHERE id = 1", "BEGIN READ ONLY; SELECT v = 0 FROM a WHERE id = 1"},
    {"a read lease", OTHER, OTHER, CUT_ALL, 300, "SELECT v FROM a WHERE id = 1",
     "UPDATE a SET v = 1 WHERE id = 1", "SELECT v = 0 FROM a WHERE id = 1"},
    {"the catalog lease", OTHER, OTHER, CUT_ALL, 1, "SELECT v = 0 FROM w",
     "CREATE OR REPLACE VIEW w AS SELECT 1 AS v", "SELECT v = 0 FROM w"},
    {"a block of a sequence", OTHER, OTHER, CUT_ALL, 1,
     "SELECT nextval('s') FROM generate_series(1, 40)", "SELECT setval('s', 1000)",
     "SELECT nextval('s') < 1000"},
    {"an advisory lock", OTHER, OTHER, CUT_NOTHING, 1, "SELECT pg_advisory_lock(1)",
     "SELECT pg_advisory_lock(1); SELECT pg_advisory_unlock(1)", "SELECT true"},
};

enum protection { NONE, QUORUM_READS, NOTICES, WALL_CLOCK, HYPERVISOR, EARLIER_PAUSE, PROTECTIONS };

static const char *const protection_names[PROTECTIONS] = {
    "no witness",     "raft.quorum_reads",      "notices",
    "the wall clock", "the hypervisor's clock", "an earlier pause"};

struct run {
    const struct stage *stage;
    enum protection protection;
    bool is_done, is_resumed, has_answer, is_stale;
    uint64_t group_id, leader; /* of a transfer */
    uint64_t delay_us;         /* of a late commit */
};

static bool is_done(void *ctx)
{
    return ((struct run *)ctx)->is_done;
}

static void await_done(struct run *r)
{
    if (!sim_run(world.cluster.sim, now() + 120 * SECOND, is_done, r)) {
        cluster_stuck(&world.cluster, "a step does not end");
    }
    r->is_done = false;
}

static void run_on(struct run *r, uint64_t node_id,
                   void (*fn)(struct fiber *f, struct cluster_node *n, void *arg))
{
    cluster_spawn(&world.cluster.nodes[node_id], fn, r);
    await_done(r);
}

static void sleep_ms(struct fiber *f, uint64_t ms)
{
    status_free(fiber_sleep(f, ms_to_ns(ms))); /* It is cut short only if the session has ended. */
}

/* ---- the cluster ---- */

static void make_tables(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct run *r = arg;
    struct client c;
    struct sql_result oid;
    SCOPED_BUF(key);
    client_init(&c, n);
    sql_must(f, &c, NULL,
             "CREATE TABLE a (id int PRIMARY KEY, v int); INSERT INTO a VALUES (1, 0)");
    sql_must(f, &c, NULL, "CREATE VIEW w AS SELECT 0 AS v; CREATE SEQUENCE s");
    sql_must(f, &c, NULL,
             "CREATE TABLE b (id int PRIMARY KEY, v int); INSERT INTO b VALUES (1, 0)");
    sql_must(f, &c, &oid, "SELECT 'b'::regclass::oid");
    key_prefix(&key, (uint32_t)sql_int(&oid, 0, 0), 1);
    cluster_split_later(n, buf_slice(&key));
    while ((r->group_id = shard_map_find(n->meta, buf_slice(&key))->shard_id) == ROWS_SHARD) {
        sleep_ms(f, 10);
    }
    client_deinit(f, &c);
    r->is_done = true;
}

static void hand_over(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct run *r = arg;
    struct group *g = host_find(n->host, r->group_id);
    struct group_replica replicas[GROUP_REPLICAS_MAX];
    size_t count = g != NULL && group_is_leader(g) ? group_config(g, replicas, NODES) : 0;
    for (size_t i = 0; i < count; i++) {
        if (replicas[i].node_id == r->leader) { /* If it fails, lead() asks again. */
            status_free(group_transfer(f, g, replicas[i].replica_id));
        }
    }
    sleep_ms(f, 20);
    r->is_done = true;
}

static bool leads(uint64_t node_id, uint64_t group_id)
{
    const struct group *g = host_find(world.cluster.nodes[node_id].host, group_id);
    return g != NULL && group_role(g) == GROUP_LEADER_READY;
}

static void lead(struct run *r, uint64_t group_id, uint64_t node_id)
{
    r->group_id = group_id;
    r->leader = node_id;
    for (uint64_t i = 0; !leads(node_id, group_id); i++) {
        if (i == 300) {
            cluster_stuck(&world.cluster, "node %d does not lead", (int)node_id);
        }
        run_on(r, 1 + i % NODES, hand_over);
    }
}

static void start(struct run *r, uint64_t metadata_leader, uint64_t rows_leader)
{
    struct cluster *c = &world.cluster;
    cluster_init(c, 1, NODES);
    c->follow_ms = 0;
    c->config.detours = false;
    c->config.quorum_reads = r->protection == QUORUM_READS;
    for (uint64_t i = 1; i <= NODES; i++) {
        cluster_boot(c, i);
    }
    if (!cluster_wait_booted(c, 60 * SECOND)) {
        cluster_stuck(c, "no cluster");
    }
    run_on(r, OTHER, make_tables);
    lead(r, r->group_id, OTHER);
    lead(r, META_GROUP_ID, metadata_leader);
    lead(r, ROWS_SHARD, rows_leader);
    sim_run(c->sim, now() + SECOND / 2, NULL, NULL); /* for a heartbeat of each node */
}

/* ---- the pause ---- */

static void victim(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct run *r = arg;
    struct client c;
    struct sql_result answer = {0};
    client_init(&c, n);
    sql_must(f, &c, NULL, "SET statement_timeout = '5s'");
    for (int i = 0; i < r->stage->repeats; i++) {
        sleep_ms(f, 1);
        sql_must(f, &c, NULL, "%s", r->stage->before);
    }
    r->is_done = true;
    while (!r->is_resumed) {
        sleep_ms(f, 1);
    }
    r->has_answer = !status_consume(sql(f, &c, &answer, "%s", r->stage->after));
    r->is_stale = r->has_answer && strcmp(sql_text(&answer, 0, 0), "t") == 0;
    r->is_done = true;
}

static void other(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct run *r = arg;
    struct client c;
    client_init(&c, n);
    sql_must(f, &c, NULL, "%s", r->stage->meanwhile);
    r->is_done = true;
}

static bool is_cut(void *ctx, uint64_t from, uint64_t to, unsigned channel, struct slice bytes)
{
    (void)bytes;
    const struct run *r = ctx;
    bool is_raft = channel == SIM_NET_RAFT || channel == SIM_NET_BULK;
    return (from == VICTIM) != (to == VICTIM) &&
           (r->stage->cut == CUT_ALL || (r->stage->cut == CUT_RAFT && is_raft));
}

static bool read_true_time(void *ctx, int64_t *out_us)
{
    (void)ctx;
    *out_us = (int64_t)(now() / 1000);
    return true;
}

static void protect(const struct run *r)
{
    struct cluster *c = &world.cluster;
    struct cluster_node *n = &c->nodes[VICTIM];
    for (uint64_t id = 1; id <= NODES && r->protection != NOTICES; id++) {
        lease_guard_use_courier(c->nodes[id].loop, (struct lease_courier){0});
    }
    if (r->protection == HYPERVISOR) {
        lease_guard_use_hypervisor(n->loop, read_true_time, NULL);
    } else if (r->protection == EARLIER_PAUSE) { /* It is too short for an election. */
        sim_run(c->sim, now() + 2 * SECOND, NULL, NULL);
        cluster_stop_clock(n);
        sim_run(c->sim, now() + SECOND / 5, NULL, NULL);
        cluster_pause(n, false);
        sim_run(c->sim, now() + 2 * SECOND, NULL, NULL);
    }
}

static int run_stage(void *ctx)
{
    struct run *r = ctx;
    struct cluster *c = &world.cluster;
    start(r, r->stage->metadata_leader, r->stage->rows_leader);
    protect(r);
    run_on(r, VICTIM, victim);
    sim_net_filter(c->net, is_cut, r);
    uint64_t paused_ns = now();
    cluster_stop_clock(&c->nodes[VICTIM]);
    run_on(r, OTHER, other);
    r->is_resumed = true;
    cluster_pause(&c->nodes[VICTIM], false);
    if (r->protection == WALL_CLOCK) {
        cluster_set_clock(&c->nodes[VICTIM], 1, (int64_t)((now() - paused_ns) / 1000));
    }
    await_done(r);
    return r->is_stale ? EXIT_STALE : 0;
}

/* ---- a wall clock that is only stepped ---- */

static void step_clock(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct run *r = arg;
    struct client c;
    client_init(&c, n);
    sql_must(f, &c, NULL, "SELECT pg_advisory_lock(1)");
    for (int64_t step_us = 10000; llabs(step_us) < INT64_C(1000000000); step_us *= -10) {
        cluster_set_clock(n, 1, step_us);
        sleep_ms(f, 1);
        uint64_t began_ns = now();
        sql_must(f, &c, NULL,
                 "BEGIN; SELECT nextval('s') FROM a, b, w; UPDATE a SET v = v + 1; COMMIT");
        if (now() - began_ns > SECOND / 20 || lease_guard_distrusts_clock(n->loop) ||
            !leads(VICTIM, ROWS_SHARD)) {
            cluster_stuck(&world.cluster, "a step of %lld us costs more than a renewal",
                          (long long)step_us);
        }
    }
    r->is_done = true;
}

static int run_steps(void *ctx)
{
    start(ctx, OTHER, VICTIM);
    run_on(ctx, VICTIM, step_clock);
    return 0;
}

/* ---- a name that changes its meaning while the node is cut off ---- */

static const struct stage shadowed_table = {
    .cut = CUT_ALL,
    .repeats = 1,
    .before = "SET search_path = front, public; SELECT v = 0 FROM a WHERE id = 1",
    .meanwhile = "CREATE SCHEMA front; CREATE TABLE front.a AS SELECT 1 AS id, 1 AS v",
    .after = "SELECT v = 0 FROM a WHERE id = 1"};

/* The statement begins before the node is connected again. */
static int run_cut_off(void *ctx)
{
    struct run *r = ctx;
    struct cluster *c = &world.cluster;
    start(r, OTHER, OTHER);
    run_on(r, VICTIM, victim);
    sim_net_filter(c->net, is_cut, r);
    run_on(r, OTHER, other);
    r->is_resumed = true;
    sim_run(c->sim, now() + SECOND, NULL, NULL);
    sim_net_filter(c->net, NULL, NULL);
    await_done(r);
    if (!r->has_answer) {
        cluster_stuck(c, "the statement has failed");
    }
    return r->is_stale ? EXIT_STALE : 0;
}

/* ---- a commit that is on its way during the pause ---- */

/* `meanwhile` takes the lock from the victim, and `after` commits a row of table b. */
static const struct stage late_commits[] = {
    {"ROW EXCLUSIVE", .before = "BEGIN; LOCK a IN ROW EXCLUSIVE MODE; INSERT INTO b VALUES (2, 0)",
     .meanwhile = "BEGIN; LOCK a IN SHARE MODE; COMMIT", .after = "COMMIT"},
    {"ACCESS SHARE", .before = "BEGIN; LOCK a IN ACCESS SHARE MODE; INSERT INTO b VALUES (2, 0)",
     .meanwhile = "BEGIN; LOCK a; COMMIT", .after = "COMMIT"},
    {"an advisory lock", .before = "SELECT pg_advisory_lock(1); UPDATE b SET v = 1",
     .meanwhile = "SELECT pg_advisory_lock(1)", .after = "INSERT INTO b VALUES (2, 0)"},
};

static void late_writer(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct run *r = arg;
    struct client c;
    client_init(&c, n);
    sql_must(f, &c, NULL, "%s", r->stage->before);
    sim_net_latency(world.cluster.net, VICTIM, OTHER, r->delay_us);
    r->is_done = true;
    status_free(sql(f, &c, NULL, "%s", r->stage->after)); /* The rows tell the outcome. */
}

static void next_holder(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct run *r = arg;
    struct client c;
    struct sql_result first, second;
    client_init(&c, n);
    sql_must(f, &c, NULL, "%s", r->stage->meanwhile);
    sql_must(f, &c, &first, "SELECT count(*) FROM b");
    int64_t rows = sql_int(&first, 0, 0);
    sleep_ms(f, r->delay_us / 1000);
    cluster_pause(&world.cluster.nodes[VICTIM], false);
    sim_net_latency(world.cluster.net, VICTIM, OTHER, 0);
    sleep_ms(f, 2 * r->delay_us / 1000);
    sql_must(f, &c, &second, "SELECT count(*) FROM b");
    r->is_stale = sql_int(&second, 0, 0) != rows;
    r->is_done = true;
}

static int run_late_commit(void *ctx)
{
    struct run *r = ctx;
    struct cluster *c = &world.cluster;
    /* It is a little longer than the lock outlasts a silent node. */
    r->delay_us = strstr(r->stage->before, "advisory") != NULL ? 14000000 : 4500000;
    start(r, NODES, OTHER);
    run_on(r, VICTIM, late_writer);
    sim_run(c->sim, now() + SECOND / 10, NULL, NULL);
    cluster_pause(&c->nodes[VICTIM], true);
    run_on(r, NODES, next_holder);
    return r->is_stale ? EXIT_STALE : 0;
}

/* ---- the cost ---- */

static void count_round_trips(struct fiber *f, struct cluster_node *n, void *arg)
{
    static const char *const statements[] = {
        "SELECT v FROM a WHERE id = 1",
        "SELECT count(*) FROM a",
        "BEGIN READ ONLY; SELECT v FROM a WHERE id = 1; COMMIT",
        "UPDATE a SET v = v + 1 WHERE id = 1",
        "SELECT v FROM w",
        "SELECT nextval('s')"};
    enum { REPEATS = 20 };
    struct run *r = arg;
    struct client c;
    client_init(&c, n);
    sql_must(f, &c, NULL, "SET sherd.read_leases = off");
    for (size_t i = 0; i < sizeof(statements) / sizeof(*statements); i++) {
        sql_must(f, &c, NULL, "%s", statements[i]);
        uint64_t began_ns = now();
        for (int k = 0; k < REPEATS; k++) {
            sql_must(f, &c, NULL, "%s", statements[i]);
        }
        printf("quorum_reads %-3s at %-10s %4.1f round trips: %s\n",
               r->protection == QUORUM_READS ? "on" : "off",
               n->id == VICTIM ? "the leader" : "a follower",
               (double)(now() - began_ns) / 1000 / ROUND_TRIP_US / REPEATS, statements[i]);
    }
    r->is_done = true;
}

static int run_costs(void *ctx)
{
    struct run *r = ctx;
    start(r, VICTIM, VICTIM);
    for (uint64_t from = 1; from <= NODES; from++) {
        for (uint64_t to = 1; to <= NODES; to++) {
            sim_net_latency(world.cluster.net, from, to, from != to ? ROUND_TRIP_US / 2 - 250 : 0);
        }
    }
    run_on(r, VICTIM, count_round_trips);
    run_on(r, OTHER, count_round_trips);
    return 0;
}

static void print_line(void *ctx, const char *line)
{
    (void)ctx;
    puts(line);
}

static int in_child(int (*body)(void *ctx), const struct stage *stage, enum protection protection)
{
    char text[512] = "";
    struct run r = {.stage = stage, .protection = protection};
    int code = child_run(&(struct child_run){body, print_line, &r}, text, sizeof(text));
    if (code != 0 && code != EXIT_STALE) {
        puts(text);
    }
    return code;
}

static const char *verdict(int code)
{
    if (code == 0) {
        return "not stale";
    }
    return code == EXIT_STALE ? "stale" : "broken";
}

int main(void)
{
    bool is_fine = true;
    log_set_level(LOG_ERROR);
    for (size_t i = 0; i < sizeof(stages) / sizeof(*stages); i++) {
        for (enum protection p = NONE; p < PROTECTIONS; p++) {
            int code = in_child(run_stage, &stages[i], p);
            printf("%s with %s: %s\n", stages[i].name, protection_names[p], verdict(code));
            is_fine &= code == (p == NONE ? EXIT_STALE : 0);
        }
    }
    for (size_t i = 0; i < sizeof(late_commits) / sizeof(*late_commits); i++) {
        int code = in_child(run_late_commit, &late_commits[i], NONE);
        printf("a late commit under %s: %s\n", late_commits[i].name, verdict(code));
        is_fine &= code == 0;
    }
    int cut_off = in_child(run_cut_off, &shadowed_table, NONE);
    printf("a name at a node that was cut off: %s\n", verdict(cut_off));
    is_fine &= cut_off == 0;
    is_fine &= in_child(run_steps, NULL, NONE) == 0;
    is_fine &= in_child(run_costs, NULL, NONE) == 0;
    is_fine &= in_child(run_costs, NULL, QUORUM_READS) == 0;
    return is_fine ? EXIT_SUCCESS : EXIT_FAILURE;
}

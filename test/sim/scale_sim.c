/*
 * scale_sim: the throughput of a simulated cluster under a cost model (test/sim/simulators.md).
 *
 * It makes a hash-sharded table, waits until the scheduler has spread it, and then runs each of the
 * loads with a fixed number of clients on every data node. No two clients use the same row. After a
 * load the table is checked against what the clients were told. Each result is one line of JSON.
 */
#include "scale_cluster.h"
#include "scale_cost.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { ROWS_A_STATEMENT = 20000, SETTLED_S = 10, SETTLE_S_MAX = 1800, IDLE_S = 10 };

/* name, default, what it is */
#define SETTINGS(X)                                                                                \
    X(seed, 1, "of the run")                                                                       \
    X(nodes, 3, "that have shards and clients")                                                    \
    X(metadata_nodes, 0, "further nodes for the metadata group; 0: the first three have it")       \
    X(metadata_speed, 1, "those run so many times as fast, as if with so many loops")              \
    X(shards, 0, "of the table; 0: three for each node")                                           \
    X(clients, 32, "on each node")                                                                 \
    X(rows, 32, "for each client")                                                                 \
    X(warm_ms, 50, "of simulated time before a load is measured")                                  \
    X(run_ms, 100, "of simulated time in which it is measured")

static struct {
#define X(name, value, text) uint64_t name;
    SETTINGS(X)
#undef X
} settings = {
#define X(name, value, text) .name = (value),
    SETTINGS(X)
#undef X
};

static const struct option {
    const char *name, *text;
    uint64_t *value;
} options[] = {
#define X(name, value, text) {#name, text, &settings.name},
    SETTINGS(X)
#undef X
#define X(name, value, text) {#name, "the price of " text, &scale_prices.name},
        SCALE_PRICES(X)
#undef X
};

enum load { LOAD_IDLE, LOAD_READ, LOAD_UPDATE, LOAD_TRANSFER, LOAD_COUNT };
static const char *const load_names[LOAD_COUNT] = {"idle", "read", "update", "transfer"};

static struct {
    enum load load;
    bool is_ending;
    size_t running;
    uint64_t done, latency_ns; /* of the transactions so far */
    int64_t sum;               /* of all values in the table */
    struct scale_client *clients;
    size_t client_count;
} run;

/* ---- the table ---- */

static void make_table(struct fiber *f, void *arg)
{
    scale_must(scale_sql(f, arg,
                         "CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL) "
                         "WITH (sharding = 'hash', shards = %" PRIu64 ")",
                         settings.shards),
               "CREATE TABLE");
}

static void fill_table(struct fiber *f, void *arg)
{
    uint64_t rows = run.client_count * settings.rows;
    for (uint64_t from = 0; from < rows; from += ROWS_A_STATEMENT) {
        uint64_t to = from + ROWS_A_STATEMENT < rows ? from + ROWS_A_STATEMENT : rows;
        scale_must(scale_sql(f, arg,
                             "INSERT INTO t SELECT g, 0 FROM generate_series(%" PRIu64 ", %" PRIu64
                             ") g",
                             from, to - 1),
                   "INSERT");
    }
}

static void check_table(struct fiber *f, void *arg)
{
    struct scale_client *c = arg;
    scale_must(scale_sql(f, c, "SELECT sum(v) FROM t"), "sum()");
    if (c->number != run.sum) {
        scale_fail("the sum is %" PRId64 ", and should be %" PRId64, c->number, run.sum);
    }
}

struct spread {
    size_t leaders, fewest_leaders, most_leaders, most_replicas;
    uint64_t signature; /* changes with the placement */
};

static struct spread look_at_spread(void)
{
    struct spread x = {.fewest_leaders = SIZE_MAX};
    for (size_t i = 0; i < settings.nodes; i++) {
        SCOPED_ARENA(a);
        Sherd__V1__ReplicaStatus **all = NULL;
        size_t count = shard_server_report(scale.nodes[i].shards, a, &all), leaders = 0;
        for (size_t k = 0; k < count; k++) {
            leaders += all[k]->role == GROUP_LEADER_READY;
        }
        x.leaders += leaders;
        x.fewest_leaders = leaders < x.fewest_leaders ? leaders : x.fewest_leaders;
        x.most_leaders = leaders > x.most_leaders ? leaders : x.most_leaders;
        x.most_replicas = count > x.most_replicas ? count : x.most_replicas;
        x.signature = x.signature * 1000003 + count * 1009 + leaders;
    }
    return x;
}

static void await_spread(void)
{
    struct spread x = look_at_spread();
    unsigned seconds = 0, still = 0;
    for (; still < SETTLED_S && seconds < SETTLE_S_MAX; seconds++) {
        scale_advance(SCALE_SECOND);
        struct spread now = look_at_spread();
        still = now.signature == x.signature && now.leaders >= settings.shards ? still + 1 : 0;
        x = now;
    }
    printf("{\"load\": \"spread\", \"nodes\": %" PRIu64 ", \"shards\": %zu, \"seconds\": %u, "
           "\"settled\": %s, \"fewest_leaders\": %zu, \"most_leaders\": %zu, "
           "\"most_replicas\": %zu, \"counts_blocks\": %s}\n",
           settings.nodes, x.leaders, seconds - still, still == SETTLED_S ? "true" : "false",
           x.fewest_leaders, x.most_leaders, x.most_replicas,
           scale_blocks() != 0 ? "true" : "false");
    (void)fflush(stdout);
}

/* ---- loads ---- */

static uint64_t own_key(const struct scale_client *c)
{
    uint64_t row = loop_random_below(c->node->loop, settings.rows);
    return row * run.client_count + (uint64_t)(c - run.clients);
}

static void transact(struct fiber *f, struct scale_client *c)
{
    uint64_t key = own_key(c);
    if (run.load == LOAD_READ) {
        scale_must(scale_sql(f, c, "SELECT v FROM t WHERE id = %" PRIu64, key), "a read");
        if (c->rows != 1) {
            scale_fail("row %" PRIu64 " was read %zu times", key, c->rows);
        }
    } else if (run.load == LOAD_UPDATE) {
        scale_must(scale_sql(f, c, "UPDATE t SET v = v + 1 WHERE id = %" PRIu64, key), "an update");
        run.sum++;
    } else {
        scale_must(scale_sql(f, c, "BEGIN"), "BEGIN");
        scale_must(scale_sql(f, c, "UPDATE t SET v = v - 1 WHERE id = %" PRIu64, key), "a debit");
        scale_must(scale_sql(f, c, "UPDATE t SET v = v + 1 WHERE id = %" PRIu64, own_key(c)),
                   "a credit");
        scale_must(scale_sql(f, c, "COMMIT"), "COMMIT");
    }
}

static void run_client(struct fiber *f, void *arg)
{
    struct scale_client *c = arg;
    while (!run.is_ending) {
        uint64_t began_ns = sim_now_ns(scale.sim);
        transact(f, c);
        run.done++;
        run.latency_ns += sim_now_ns(scale.sim) - began_ns;
        /* The answer's way to the client, and that of the next statement. */
        scale_must(fiber_sleep(f, scale_turn_ns() + 2 * scale_prices.latency_ns), "sleep");
    }
    run.running--;
}

static void print_result(uint64_t ns)
{
    struct scale_usage sum = {0};
    uint64_t busiest_ns = 0, leader = meta_leader_hint(scale.nodes[0].meta);
    for (size_t i = 0; i < settings.nodes; i++) {
        const struct scale_usage *u = &scale.nodes[i].usage;
        sum.busy_ns += u->busy_ns;
        sum.envelopes += u->envelopes;
        busiest_ns = u->busy_ns > busiest_ns ? u->busy_ns : busiest_ns;
    }
    const struct scale_usage *meta = &scale.nodes[leader != 0 ? leader - 1 : 0].usage;
    double nodes = (double)settings.nodes, seconds = (double)ns / 1e9;
    double done = run.done != 0 ? (double)run.done : 1;
    printf("{\"load\": \"%s\", \"nodes\": %" PRIu64 ", \"rate\": %.0f, \"rate_per_node\": %.0f, "
           "\"latency_us\": %.0f, \"cpu_us\": %.1f, \"busy_mean\": %.4f, \"busy_most\": %.4f, "
           "\"envelopes_per_node\": %.0f, \"metadata_leader_busy\": %.4f, "
           "\"metadata_leader_longest_turn_us\": %" PRIu64 "}\n",
           load_names[run.load], settings.nodes, (double)run.done / seconds,
           (double)run.done / seconds / nodes, (double)run.latency_ns / done / 1e3,
           run.done != 0 ? (double)sum.busy_ns / done / 1e3 : 0,
           (double)sum.busy_ns / (double)ns / nodes, (double)busiest_ns / (double)ns,
           (double)sum.envelopes / seconds / nodes, (double)meta->busy_ns / (double)ns,
           meta->longest_turn_ns / 1000);
    (void)fflush(stdout);
}

static void measure(enum load load)
{
    run.load = load;
    run.is_ending = false;
    run.running = load == LOAD_IDLE ? 0 : run.client_count;
    for (size_t i = 0; i < run.running; i++) {
        fiber_spawn(run.clients[i].node->loop, FIBER_STACK_LARGE, run_client, &run.clients[i]);
    }
    uint64_t ns = load == LOAD_IDLE ? IDLE_S * SCALE_SECOND : ms_to_ns(settings.run_ms);
    scale_advance(load == LOAD_IDLE ? ns : ms_to_ns(settings.warm_ms));
    run.done = run.latency_ns = 0;
    for (size_t i = 0; i < scale.node_count; i++) {
        scale.nodes[i].usage = (struct scale_usage){0};
    }
    scale_advance(ns);
    if (load != LOAD_IDLE && run.done == 0) {
        scale_fail("no transaction has ended in the measured time");
    }
    print_result(ns);
    run.is_ending = true;
    scale_await_zero(&run.running);
    scale_run(&scale.nodes[0], check_table, &run.clients[0]);
}

/* ---- the command line ---- */

static int usage(void)
{
    printf("usage: scale_sim [NAME=NUMBER ...] [idle] [read] [update] [transfer]\n");
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        printf("  %-15s %7" PRIu64 "  %s\n", options[i].name, *options[i].value, options[i].text);
    }
    return 2;
}

static bool take_option(const char *word)
{
    size_t len = strcspn(word, "=");
    for (size_t i = 0; word[len] == '=' && i < sizeof(options) / sizeof(options[0]); i++) {
        if (strlen(options[i].name) == len && strncmp(options[i].name, word, len) == 0) {
            char *end = NULL;
            *options[i].value = strtoull(word + len + 1, &end, 10);
            return end != word + len + 1 && *end == '\0' && *options[i].value <= UINT32_MAX;
        }
    }
    return false;
}

static enum load load_called(const char *word)
{
    enum load load = 0;
    while (load < LOAD_COUNT && strcmp(load_names[load], word) != 0) {
        load++;
    }
    return load;
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        if (load_called(argv[i]) == LOAD_COUNT && !take_option(argv[i])) {
            return usage();
        }
    }
    if (argc == 1 || settings.clients == 0 || settings.rows == 0 || settings.run_ms == 0) {
        return usage();
    }
    log_set_level(LOG_WARN);
    scale_start(&(struct scale_options){settings.seed, settings.nodes, settings.metadata_nodes,
                                        settings.metadata_speed});
    settings.shards = settings.shards != 0 ? settings.shards : 3 * settings.nodes;
    run.client_count = settings.nodes * settings.clients;
    run.clients = mem_zalloc(run.client_count * sizeof(*run.clients));
    for (size_t i = 0; i < run.client_count; i++) {
        run.clients[i].node = &scale.nodes[i % settings.nodes];
    }
    scale_run(&scale.nodes[0], make_table, &run.clients[0]);
    await_spread();
    scale_run(&scale.nodes[0], fill_table, &run.clients[0]);
    for (int i = 1; i < argc; i++) {
        if (load_called(argv[i]) != LOAD_COUNT) {
            measure(load_called(argv[i]));
        }
    }
    (void)fflush(stdout);
    _Exit(0); /* the cluster is the process's to reclaim */
}

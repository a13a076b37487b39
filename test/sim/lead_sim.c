/*
 * lead_sim: what lead nodes, spread clients and spills do to throughput, under the cost model of scale_sim.
 *
 *   lead_sim rise transfers|reads SEED   one database on three nodes gets ever more clients
 *   lead_sim databases NODES SEED        the rate of as many busy databases as there are nodes
 *   lead_sim apart NODES SEED            the same, with the metadata on a further node
 *
 * Clients connect as a balancer would send them: to the lead node, or to any once their database spreads them.
 * The scheduler needs minutes, so the nodes are slowed down while it works. Basic blocks are not counted;
 * each statement has a fixed price instead.
 */
#include "scale_cluster.h"
#include "scale_cost.h"
#include "scale_machine.h"

#include "base/log.h"
#include "base/scoped.h"
#include "metadata/by_hand.h"
#include "metadata/lead.h"

#include <stdio.h>
#include <stdlib.h>

enum { NODES_MAX = 32, CLIENTS = 16, FOLLOW_MS = 4000, STATEMENT_NS = 30000, SLOWDOWN = 20 };

static struct database {
    char name[16];
    uint32_t id;
    struct lead_client {
        struct database *database;
        struct scale_client at[NODES_MAX];
    } clients[CLIENTS];
} databases[NODES_MAX];
static size_t database_count = 1;
static int tables; /* of each database, with a shard each */
static bool is_reading;
static uint64_t done;

static void make_database(struct fiber *f, void *arg)
{
    struct database *d = arg;
    struct scale_client admin = {.node = &scale.nodes[0]};
    struct scale_client c = {.node = admin.node, .database = d->name};
    (void)snprintf(d->name, sizeof(d->name), "d%d", (int)(d - databases));
    scale_must(scale_sql(f, &admin, "CREATE DATABASE %s", d->name), "CREATE DATABASE");
    scale_must(scale_sql(f, &c, "SELECT oid::int8 FROM pg_database WHERE datname = '%s'", d->name),
               "its id");
    d->id = (uint32_t)c.number;
    for (int i = 0; i < tables; i++) {
        SCOPED_ARENA(a);
        scale_must(scale_sql(f, &c, "CREATE TABLE t%d (id int PRIMARY KEY, v int)", i),
                   "CREATE TABLE");
        scale_must(scale_sql(f, &c, "INSERT INTO t%d SELECT generate_series(0, %d), 0", i, CLIENTS),
                   "INSERT");
        scale_must(scale_sql(f, &c, "SELECT 't%d'::regclass::int8", i), "its id");
        struct slice key = meta_key_in(a, "", (uint64_t)c.number, 4);
        uint64_t shard_id = shard_map_find(c.node->meta, key)->shard_id;
        scale_must(shard_split_at(f, c.node->meta, shard_id, &key, false, a), "a split");
    }
}

static struct status *transact(struct fiber *f, struct scale_client *c, int id)
{
    int table = (int)loop_random_below(fiber_loop(f), (uint64_t)tables);
    if (is_reading) {
        return scale_sql(f, c, "SELECT v FROM t%d WHERE id = %d", table, id);
    }
    TRY(scale_sql(f, c, "BEGIN"));
    for (int i = 0; i < 2; i++) {
        scale_await_client(f);
        TRY(scale_sql(f, c, "UPDATE t%d SET v = v + 1 WHERE id = %d", (table + i) % tables, id));
    }
    scale_await_client(f);
    return scale_sql(f, c, "COMMIT");
}

/* When its node is no longer the right one, the client goes on as a fiber of another. */
static void run_client(struct fiber *f, void *arg)
{
    struct lead_client *c = arg;
    size_t index = (size_t)(c - c->database->clients);
    for (;;) {
        struct lead lead = lead_of_database(scale.nodes[0].meta, c->database->id);
        size_t at = lead.spreads_clients ? index % scale.options.data_nodes : lead.node_id - 1;
        if (scale.nodes[at].loop != fiber_loop(f)) {
            fiber_spawn(scale.nodes[at].loop, FIBER_STACK_LARGE, run_client, c);
            return;
        }
        c->at[at].node = &scale.nodes[at];
        c->at[at].database = c->database->name;
        scale_must(transact(f, &c->at[at], (int)index), "a transaction");
        scale_await_client(f);
        done++;
    }
}

static void start_clients(struct database *d, int count)
{
    for (struct lead_client *c = d->clients; c < d->clients + count; c++) {
        if (c->database == NULL) {
            c->database = d;
            fiber_spawn(scale.nodes[0].loop, FIBER_STACK_LARGE, run_client, c);
        }
    }
}

static double measure(uint64_t ms)
{
    uint64_t nodes = 0;
    int spilled = 0;
    done = 0;
    scale_advance(ms_to_ns(ms));
    for (size_t i = 0; i < database_count; i++) {
        struct lead lead = lead_of_database(scale.nodes[0].meta, databases[i].id);
        nodes |= UINT64_C(1) << lead.node_id;
        spilled += lead.has_spilled;
    }
    double rate = (double)done * 1000 / (double)ms;
    printf("%.0f transactions a second, %d lead nodes, %d spilled\n", rate,
           __builtin_popcountll(nodes), spilled);
    (void)fflush(stdout);
    return rate;
}

/* Each stage is measured at its start, before the scheduler reacts, and again afterwards. */
static void rise(void)
{
    for (int i = 0; i < PRICE_COUNT; i++) {
        scale_prices[i] *= SLOWDOWN;
    }
    scale_delays.latency_ns *= SLOWDOWN;
    scale_delays.sync_ns *= SLOWDOWN;
    double best = 0;
    for (int clients = 2; clients <= CLIENTS; clients *= 2) {
        start_clients(&databases[0], clients);
        printf("%d clients:\n", clients);
        double rate = measure(FOLLOW_MS);
        best = rate > best ? rate : best;
        scale_advance(ms_to_ns(UINT64_C(5) * FOLLOW_MS));
        if (measure(FOLLOW_MS) < 0.9 * best) {
            scale_fail("the rate has fallen from %.0f", best);
        }
    }
}

static void many_databases(void)
{
    scale_prices[PRICE_CLIENT] *= 100;
    for (size_t i = 0; i < database_count; i++) {
        start_clients(&databases[i], 2);
    }
    for (int i = 0; i < 4; i++) {
        measure(UINT64_C(3) * FOLLOW_MS);
    }
    scale_prices[PRICE_CLIENT] = STATEMENT_NS;
    for (size_t i = 0; i < database_count; i++) {
        start_clients(&databases[i], CLIENTS);
    }
    scale_advance(ms_to_ns(100));
    scale_counts = (struct scale_counts){0};
    for (size_t i = 0; i < scale.node_count; i++) {
        scale.nodes[i].at[0].thread.busy_ns = 0;
    }
    printf("at full speed: ");
    measure(100);
    printf("microseconds of a transaction:");
#define X(constant, name, ns, per, text)                                                           \
    printf(" " #constant " %.0f",                                                                  \
           (double)(scale_counts.charged[PRICE_##constant] * scale_prices[PRICE_##constant]) /     \
               (1000.0 * (per) * (double)done));
    SCALE_PRICES(X)
#undef X
    printf("\npercent of the time that each loop is busy:");
    for (size_t i = 0; i < scale.node_count; i++) {
        printf(" %.0f", (double)scale.nodes[i].at[0].thread.busy_ns / 1e6);
    }
    printf("\n");
    (void)fflush(stdout);
}

int main(int argc, char **argv)
{
    bool is_rising = argc == 4 && strcmp(argv[1], "rise") == 0;
    bool is_apart = argc == 4 && strcmp(argv[1], "apart") == 0;
    bool has_many = is_apart || (argc == 4 && strcmp(argv[1], "databases") == 0);
    size_t nodes = is_rising ? 3 : has_many ? strtoul(argv[2], NULL, 10) : 0;
    if (nodes < 3 || nodes > NODES_MAX) {
        printf("usage: lead_sim rise transfers|reads SEED | databases|apart NODES SEED\n");
        return 2;
    }
    log_set_level(getenv("VERBOSE") != NULL ? LOG_INFO : LOG_WARN);
    is_reading = strcmp(argv[2], "reads") == 0;
    database_count = is_rising ? 1 : nodes;
    tables = is_rising ? 6 : 2;
    scale_prices[PRICE_BLOCK] = 0;
    scale_prices[PRICE_CLIENT] = STATEMENT_NS;
    scale_start(&(struct scale_options){.seed = strtoull(argv[3], NULL, 10),
                                        .data_nodes = nodes,
                                        .metadata_nodes = is_apart,
                                        .cores = nodes + is_apart,
                                        .follow_ms = FOLLOW_MS,
                                        .cpu_step_ns = is_rising ? 50000 : 200000});
    for (size_t i = 0; i < database_count; i++) {
        scale_run(&scale.nodes[0], make_database, &databases[i]);
    }
    scale_advance(10 * SCALE_SECOND);
    (is_rising ? rise : many_databases)();
    _Exit(0); /* the cluster is the process's to reclaim */
}

/*
 * What each kind of transaction costs, counted in a simulated cluster. The counts must equal those of
 * commit_costs.txt, whose head explains them.
 *
 *   commit_costs         prints the table
 *   commit_costs FILE    fails unless the file has that table
 *
 * One client runs one transaction at a time, so nothing is batched. Heartbeats and other periodic work
 * fall into some of the runs, so each count is the most frequent one of several.
 */
#include "application_costs.h"
#include "scale_cluster.h"
#include "scale_cost.h"
#include "scale_machine.h"

#include "base/log.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "metadata/by_hand.h"
#include "replication/homes.h"
#include "sql/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { LOOPS = 8, CLIENT_LOOP = 7, LEADER = 1, FOLLOWER = 2, STATEMENTS_MAX = 7 };
enum {
    WARM_RUNS = 10,
    RUNS = 31
}; /* The first runs of a statement take gates, and find leaders. */
/* After the start of a run. Forget comes in between. The second is out of step with all timers. */
enum { NEAR_MS = 30, FAR_MS = 313 };

static const char head[] =
    "# The cost of one transaction. The test commit_costs requires exactly these counts.\n"
    "#\n"
    "# Three nodes of eight loops have all replicas, and a fourth hands out timestamps. One node "
    "leads all\n"
    "# shards, on different loops. The client is on a loop without leaders, at a follower's node "
    "or, for\n"
    "# \"local\", at the leaders' node. Its channels are open. A row with \"busy\" has what a "
    "transaction adds\n"
    "# if it follows another at once, so that its entries carry the decisions of that one.\n"
    "#\n"
    "#   calls       to shards on another node or loop, without Forget\n"
    "#   forgets     calls of Forget, which transactions share when they are frequent\n"
    "#   timestamps  calls to the oracle\n"
    "#   entries     of the Raft logs, counted once\n"
    "#   syncs       synced writes of the log, on all replicas\n"
    "#   bytes       of those writes\n"
    "#   hand-offs   from one thread of a node to another, without late decisions and Forget\n"
    "\n";

enum column { CALLS, FORGETS, TIMESTAMPS, ENTRIES, SYNCS, BYTES, HAND_OFFS, COLUMNS };
static const char *const column_names[COLUMNS] = {"calls", "forgets", "timestamps", "entries",
                                                  "syncs", "bytes",   "hand-offs"};

/* A # stands for the number of the run. */
#define TPCB(prefix)                                                                               \
    {                                                                                              \
        "BEGIN", "UPDATE " prefix "accounts SET v = v + 1 WHERE id = #",                           \
            "SELECT v FROM " prefix "accounts WHERE id = #",                                       \
            "UPDATE " prefix "tellers SET v = v + 1 WHERE id = #",                                 \
            "UPDATE " prefix "branches SET v = v + 1 WHERE id = #",                                \
            "INSERT INTO " prefix "history VALUES (#, 1)", "COMMIT"                                \
    }

static const struct kind {
    const char *name;
    uint64_t node_id;
    const char *statements[STATEMENTS_MAX];
    bool is_busy;
} kinds[] = {
    {"point read", FOLLOWER, {"SELECT v FROM accounts WHERE id = #"}, false},
    {"update", FOLLOWER, {"UPDATE accounts SET v = v + 1 WHERE id = #"}, false},
    {"TPC-B, one shard", FOLLOWER, TPCB(""), false},
    {"TPC-B, one shard, local", LEADER, TPCB(""), false},
    {"TPC-B, four shards", FOLLOWER, TPCB("far_"), false},
    {"TPC-B, four shards, local", LEADER, TPCB("far_"), false},
    {"TPC-B, four busy shards", FOLLOWER, TPCB("far_"), true},
    {"INSERT, three indexes", FOLLOWER, {"INSERT INTO indexed VALUES (#, #, #, #)"}, false},
    {"DELETE, three indexes", FOLLOWER, {"DELETE FROM indexed WHERE id = #"}, false},
};

/* ---- tables and their places ---- */

static void make_tables(struct fiber *f, void *client)
{
    static const char *const tables[] = {"accounts",     "tellers",      "branches",
                                         "history",      "far_accounts", "far_tellers",
                                         "far_branches", "far_history"};
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        scale_must(scale_sql(f, client,
                             "CREATE TABLE %s (id int %s, v int);"
                             "INSERT INTO %s SELECT g, 0 FROM generate_series(1, %d) g",
                             tables[i], strstr(tables[i], "history") != NULL ? "" : "PRIMARY KEY",
                             tables[i], WARM_RUNS + RUNS),
                   tables[i]);
    }
    scale_must(scale_sql(f, client,
                         "CREATE TABLE indexed (id int PRIMARY KEY, a int, b int, c int);"
                         "CREATE INDEX ON indexed (a); CREATE INDEX ON indexed (b);"
                         "CREATE INDEX ON indexed (c)"),
               "indexed");
}

struct splitter {
    struct fiber *fiber;
    struct meta_client *meta;
};

static bool split_off_indexes(void *ctx, const Sherd__V1__TableDesc *d)
{
    const struct splitter *x = ctx;
    bool is_far = strncmp(d->name, "far_", 4) == 0 || strcmp(d->name, "indexed") == 0;
    for (size_t i = 0; is_far && i < d->n_indexes; i++) {
        SCOPED_ARENA(a);
        SCOPED_BUF(prefix);
        key_prefix(&prefix, d->id, d->indexes[i]->index_id);
        struct slice key = buf_slice(&prefix);
        uint64_t shard_id = shard_map_find(x->meta, key)->shard_id;
        scale_must(shard_split_at(x->fiber, x->meta, shard_id, &key, false, a), "a split");
    }
    return true;
}

static void split_tables(struct fiber *f, void *node)
{
    const struct scale_node *n = node;
    struct catalog *catalog = catalog_current(router_catalog(n->router));
    catalog_each_table(catalog, split_off_indexes, &(struct splitter){f, n->meta});
    catalog_unref(catalog);
}

static int by_shard(const void *x, const void *y)
{
    const Sherd__V1__ReplicaStatus *a = *(void *const *)x, *b = *(void *const *)y;
    return (a->shard_id > b->shard_id) - (a->shard_id < b->shard_id);
}

static void place_replicas(struct fiber *f, void *node)
{
    struct scale_node *n = node;
    SCOPED_ARENA(a);
    Sherd__V1__ReplicaStatus **all = NULL;
    size_t count = scale_replicas(n, a, &all);
    qsort((void *)all, count, sizeof(Sherd__V1__ReplicaStatus *), by_shard);
    for (unsigned i = 0; i < count; i++) {
        uint64_t shard_id = all[i]->shard_id;
        unsigned to = 1 + i % (CLIENT_LOOP - 1);
        if (group_home(n->host, shard_id) != to) {
            scale_must(shard_loops_move(f, n->all_shards.loops, shard_id, to), "a move");
        }
        if (n->id == LEADER) {
            scale_must(shard_wish_put(f, n->meta, shard_id, (struct shard_wish){.leader = LEADER},
                                      false, a),
                       "a leader");
        }
    }
}

/* ---- counting ---- */

struct trial {
    const struct kind *kind;
    struct scale_client client;
    int number, times;
    size_t running;
};

static void send_statements(struct fiber *f, struct trial *t)
{
    for (size_t i = 0; i < STATEMENTS_MAX && t->kind->statements[i] != NULL; i++) {
        SCOPED_BUF(text);
        for (const char *c = t->kind->statements[i]; *c != '\0'; c++) {
            if (*c == '#') {
                buf_printf(&text, "%d", t->number);
            } else {
                buf_put_u8(&text, (uint8_t)*c);
            }
        }
        scale_must(scale_sql(f, &t->client, "%.*s", (int)text.len, (const char *)text.data),
                   t->kind->statements[i]);
        scale_await_client(f);
    }
}

static void transact(struct fiber *f, void *arg)
{
    struct trial *t = arg;
    if (t->client.session == NULL) {
        scale_must(scale_sql(f, &t->client, "SET sherd.read_leases = off"), "SET");
    }
    for (int i = 0; i < t->times; i++) {
        send_statements(f, t);
    }
    t->running = 0;
}

static int64_t shard_calls(void)
{
    int64_t count = metric_total("sherd_rpc_loop_calls_total");
#define X(name, number, request, reply, place)                                                     \
    count += RPC_PLACE_##place == RPC_PLACE_SHARD ? (int64_t)scale.calls[number] : 0;
    RPC_METHODS(X)
#undef X
    return count;
}

static void run_once(struct trial *t, int times, int64_t out[COLUMNS])
{
    t->times = times;
    scale_counts = (struct scale_counts){0};
    memset(scale.calls, 0, sizeof(scale.calls));
    int64_t calls = shard_calls(), entries = metric_total("sherd_raft_proposals_total");
    t->running = 1;
    fiber_spawn(t->client.node->at[CLIENT_LOOP].thread.loop, FIBER_STACK_LARGE, transact, t);
    scale_advance(ms_to_ns(NEAR_MS));
    out[CALLS] = shard_calls() - calls;
    out[HAND_OFFS] = (int64_t)scale_counts.charged[PRICE_POST];
    scale_advance(ms_to_ns(FAR_MS - NEAR_MS));
    scale_await_zero(&t->running);
    out[FORGETS] = shard_calls() - calls - out[CALLS];
    out[TIMESTAMPS] = (int64_t)scale.calls[RPC_META_TIMESTAMP];
    out[ENTRIES] = metric_total("sherd_raft_proposals_total") - entries;
    out[SYNCS] = (int64_t)scale_counts.syncs;
    out[BYTES] = (int64_t)scale_counts.logged_bytes;
}

static int64_t most_frequent(int64_t counts[][COLUMNS], int column)
{
    int best = 0, best_times = 0;
    for (int i = 0; i < RUNS; i++) {
        int times = 0;
        for (int k = 0; k < RUNS; k++) {
            times += counts[k][column] == counts[i][column];
        }
        if (times > best_times) {
            best = i;
            best_times = times;
        }
    }
    return counts[best][column];
}

static void put_row(struct buf *table, const struct kind *kind)
{
    struct trial *t = MEM_NEW(struct trial); /* Its session stays open. */
    *t = (struct trial){.kind = kind, .client.node = &scale.nodes[kind->node_id - 1]};
    int64_t counts[WARM_RUNS + RUNS][COLUMNS] = {{0}}, pairs[RUNS][COLUMNS] = {{0}};
    for (t->number = 1; t->number <= WARM_RUNS + RUNS; t->number++) {
        run_once(t, 1, counts[t->number - 1]);
    }
    for (t->number = 1; kind->is_busy && t->number <= RUNS; t->number++) {
        run_once(t, 2, pairs[t->number - 1]);
    }
    buf_printf(table, "%-26s", kind->name);
    for (int c = 0; c < COLUMNS; c++) {
        int64_t one = most_frequent(counts + WARM_RUNS, c);
        buf_printf(table, "%11" PRId64, kind->is_busy ? most_frequent(pairs, c) - one : one);
    }
    buf_printf(table, "\n");
}

/* ---- the table ---- */

static bool compare(const char *path, const char *program, const char *table)
{
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        perror(path);
        return false;
    }
    bool is_same = true;
    for (;;) {
        char line[256] = "";
        if (fgets(line, sizeof(line), file) == NULL && *table == '\0') {
            break;
        }
        int len = (int)strcspn(table, "\n");
        if (strcspn(line, "\n") != (size_t)len || strncmp(line, table, (size_t)len) != 0) {
            printf("budget:  %.*s\ncounted: %.*s\n", (int)strcspn(line, "\n"), line, len, table);
            is_same = false;
        }
        table += len + (table[len] == '\n');
    }
    (void)fclose(file);
    if (!is_same) {
        printf("FAILED: the cost of a transaction has changed. The head of the table names its "
               "columns.\n"
               "If it has fallen, or has to rise, update the table and give the reason in the "
               "commit:\n"
               "    %s > %s\n",
               program, path);
    }
    return is_same;
}

int main(int argc, char **argv)
{
    log_set_level(LOG_WARN);
    SCOPED_BUF(applications);
    application_costs_put(&applications);
    scale_start(
        &(struct scale_options){.seed = 1, .data_nodes = 3, .metadata_nodes = 1, .loops = LOOPS});
    struct scale_client admin = {.node = &scale.nodes[0]};
    scale_run(admin.node, make_tables, &admin);
    scale_run(admin.node, split_tables, admin.node);
    scale_advance(15 * SCALE_SECOND);
    for (size_t i = 3; i > 0; i--) {
        scale_run(&scale.nodes[i - 1], place_replicas, &scale.nodes[i - 1]);
        scale_advance(2 * SCALE_SECOND); /* A replica that has just moved cannot take over. */
    }
    scale_advance(15 * SCALE_SECOND);

    SCOPED_BUF(table);
    buf_printf(&table, "%s%-26s", head, "");
    for (int c = 0; c < COLUMNS; c++) {
        buf_printf(&table, "%11s", column_names[c]);
    }
    buf_printf(&table, "\n");
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        put_row(&table, &kinds[i]);
    }
    buf_put_slice(&table, buf_slice(&applications));
    buf_put_u8(&table, '\0');
    bool is_same = true;
    if (argc > 1) {
        is_same = compare(argv[1], argv[0], (const char *)table.data);
    } else {
        printf("%s", (const char *)table.data);
    }
    (void)fflush(stdout);
    _Exit(is_same ? 0 : 1); /* the cluster is the process's to reclaim */
}

/* See application_costs.h. */
#include "application_costs.h"

#include "child.h"
#include "scale_cluster.h"
#include "scale_cost.h"
#include "scale_machine.h"

#include "base/metrics.h"
#include "base/scoped.h"
#include "metadata/by_hand.h"
#include "sql/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 3, STATEMENTS_MAX = 10, SHARDS_MAX = 16, ROWS = 400, ROUND_TRIP_NS = 2000000 };
enum { WARM_RUNS = 26, RUNS = 15, BUSY_MS = 107, QUIET_MS = 613 };
enum column { CALLS, MESSAGES, ENTRIES, TRIPS, TIMESTAMPS, COLUMNS };

/* # stands for an existing id, @ for a new number, and $ for the first id that the run has got. */
struct script {
    const char *name;
    bool draws_ids;
    const char *statements[STATEMENTS_MAX];
};

/* ---- the shop ---- */

static const char shop_head[] =
    "\n"
    "# A shop as an ORM would write it, on three nodes of one loop in three zones. Each\n"
    "# index has a shard. Their leaders are spread, or gathered on the oracle's node. Two\n"
    "# sessions take turns from another zone, at their own node or connected to the\n"
    "# oracle's. They run nine transactions a second, or fewer than two if quiet. Read\n"
    "# leases are off. Each count is a median.\n"
    "#\n"
    "#   calls     to other nodes, of all kinds\n"
    "#   messages  that carry those calls and their answers\n"
    "#   entries   of the Raft logs, counted once\n"
    "#   trips     sequential round trips between zones, with the client's and Raft's\n"
    "#\n"
    "# In brackets: with sherd.disable = deferred_reads, forward_reads, sequence_prefetch.\n"
    "\n"
    "                                   calls   messages    entries      trips\n";

static const char *const shop_schema[] = {
    "CREATE TABLE users (id bigserial PRIMARY KEY, email text UNIQUE, orders int DEFAULT 0)",
    "CREATE TABLE logins (id bigserial PRIMARY KEY, token text UNIQUE,"
    " user_id bigint REFERENCES users, seen timestamptz)",
    "CREATE TABLE products (id serial PRIMARY KEY, title text, stock int)",
    "CREATE TABLE orders (id bigserial PRIMARY KEY, user_id bigint REFERENCES users,"
    " placed timestamptz)",
    "CREATE TABLE items (id bigserial PRIMARY KEY, order_id bigint REFERENCES orders,"
    " product_id int REFERENCES products)",
    "CREATE INDEX ON logins (user_id); CREATE INDEX ON orders (user_id, placed);"
    "CREATE INDEX ON items (order_id); CREATE INDEX ON items (product_id)",
    "INSERT INTO users (email) SELECT g FROM generate_series(1, 2000) g",
    "INSERT INTO logins (token, user_id) SELECT id, id FROM users",
    "INSERT INTO products SELECT id, id, 1000 FROM users",
    "INSERT INTO orders (user_id, placed) SELECT id, now() FROM users",
    "INSERT INTO items (order_id, product_id) SELECT id, id FROM users",
    "ANALYZE",
    NULL};

#define PAGE                                                                                       \
    "SELECT * FROM logins WHERE token = '#'", "SELECT * FROM users WHERE id = #",                  \
        "SELECT * FROM orders WHERE user_id = # ORDER BY placed DESC LIMIT 10",                    \
        "SELECT i.*, title FROM items i JOIN products p ON p.id = product_id WHERE order_id = #",  \
        "SELECT o.*, email FROM orders o JOIN users u ON u.id = user_id WHERE o.id = #"

static const struct script shop_scripts[] = {
    {"checkout",
     true,
     {"BEGIN", "SELECT * FROM users WHERE id = #",
      "SELECT * FROM products WHERE id IN (#, # + 500)",
      "INSERT INTO orders (user_id, placed) VALUES (#, now()) RETURNING id",
      "INSERT INTO items (order_id, product_id) VALUES ($, #) RETURNING id",
      "INSERT INTO items (order_id, product_id) VALUES ($, # + 500) RETURNING id",
      "UPDATE users SET orders = orders + 1 WHERE id = #",
      "UPDATE products SET stock = stock - 1 WHERE id = #",
      "UPDATE products SET stock = stock - 1 WHERE id = # + 500", "COMMIT"}},
    {"page in a block", false, {"BEGIN", PAGE, "COMMIT"}},
    {"page", false, {PAGE}},
    {"sign-up",
     true,
     {"BEGIN", "SELECT 1 FROM users WHERE email = 'new@' LIMIT 1",
      "INSERT INTO users (email) VALUES ('new@') RETURNING id",
      "INSERT INTO logins (token, user_id) VALUES ('new@', $) RETURNING id", "COMMIT"}},
    {"touch", false, {"UPDATE logins SET seen = now() WHERE token = '#'"}},
};

/* ---- billing ---- */

static const char billing_head[] =
    "\n"
    "# A billing application with many tenants, on the same nodes. The plain schema is an\n"
    "# ORM's, and each index has a shard. In the keyed one, each key begins with the account,\n"
    "# the tables are co-located, and the currencies are a reference table. The clients,\n"
    "# the oracle and the leaders have a node each. Read leases and forwarded queries are\n"
    "# off. The mix is the mean of five shows, three lists, one issue and one payment.\n"
    "# Calls for sequences and heartbeats do not count, because they depend on timing.\n"
    "#\n"
    "#   timestamps  those of the calls that go to the oracle\n"
    "\n"
    "                                   calls timestamps    entries      trips\n";

/* `key` precedes the id in each key. The other arguments are options of tables. */
#define BILLING_SCHEMA(key, reference, root, member)                                               \
    {                                                                                              \
        "CREATE TABLE currencies (code text PRIMARY KEY, digits int)" reference,                   \
            "CREATE TABLE accounts (id bigint PRIMARY KEY, name text, next_number int)" root,      \
            "CREATE TABLE customers (id bigserial, account_id bigint REFERENCES accounts,"         \
            " email text, balance bigint, PRIMARY KEY (" key "id))" member,                        \
            "CREATE TABLE invoices (id bigserial, account_id bigint REFERENCES accounts,"          \
            " customer_id bigint, number int, currency text REFERENCES currencies, total bigint,"  \
            " paid bigint, created_at timestamptz, PRIMARY KEY (" key "id),"                       \
            " FOREIGN KEY (" key "customer_id) REFERENCES customers)" member,                      \
            "CREATE TABLE lines (id bigserial, account_id bigint REFERENCES accounts,"             \
            " invoice_id bigint, description text, amount bigint, PRIMARY KEY (" key "id),"        \
            " FOREIGN KEY (" key "invoice_id) REFERENCES invoices)" member,                        \
            "CREATE TABLE payments (id bigserial, account_id bigint REFERENCES accounts,"          \
            " invoice_id bigint, amount bigint, PRIMARY KEY (" key "id),"                          \
            " FOREIGN KEY (" key "invoice_id) REFERENCES invoices)" member,                        \
            "INSERT INTO currencies VALUES ('EUR', 2), ('USD', 2), ('JPY', 0)",                    \
            "INSERT INTO accounts SELECT g, g, 1000 FROM generate_series(1, 400) g",               \
            "INSERT INTO customers (account_id, email, balance)"                                   \
            " SELECT g % 400 + 1, g, 0 FROM generate_series(0, 1999) g",                           \
            "INSERT INTO invoices (account_id, customer_id, number, currency, total, paid,"        \
            " created_at) SELECT g % 400 + 1, g % 2000 + 1, -g, 'EUR', 200, 0, to_timestamp(g)"    \
            " FROM generate_series(0, 3999) g",                                                    \
            "INSERT INTO lines (account_id, invoice_id, amount)"                                   \
            " SELECT account_id, id, 200 FROM invoices",                                           \
            "INSERT INTO payments (account_id, invoice_id, amount)"                                \
            " SELECT account_id, id, 0 FROM invoices",                                             \
            "CREATE UNIQUE INDEX ON customers (account_id, email);"                                \
            "CREATE UNIQUE INDEX ON invoices (account_id, number);"                                \
            "CREATE INDEX ON invoices (account_id, created_at);"                                   \
            "CREATE INDEX ON invoices (account_id, customer_id);"                                  \
            "CREATE INDEX ON lines (account_id, invoice_id);"                                      \
            "CREATE INDEX ON payments (account_id, invoice_id)",                                   \
            "ANALYZE", NULL                                                                        \
    }

static const char *const plain_schema[] = BILLING_SCHEMA("", "", "", "");
static const char *const keyed_schema[] =
    BILLING_SCHEMA("account_id, ", " WITH (sharding = 'reference')",
                   " WITH (sharding = 'hash', shards = 4)", " WITH (colocate_with = 'accounts')");

static const struct {
    int tenths; /* of the mix */
    struct script script;
} billing_mix[] = {
    {5,
     {"show",
      false,
      {"SELECT * FROM accounts WHERE id = #",
       "SELECT * FROM invoices WHERE account_id = # AND id = #",
       "SELECT * FROM customers WHERE account_id = # AND id = #",
       "SELECT * FROM lines WHERE account_id = # AND invoice_id = #",
       "SELECT * FROM payments WHERE account_id = # AND invoice_id = #"}}},
    {3,
     {"list",
      false,
      {"SELECT * FROM accounts WHERE id = #",
       "SELECT i.*, c.email FROM invoices i JOIN customers c ON c.account_id = i.account_id"
       " AND c.id = i.customer_id WHERE i.account_id = # ORDER BY i.created_at DESC LIMIT 10",
       "SELECT count(*), sum(total - paid) FROM invoices WHERE account_id = #"}}},
    {1,
     {"issue",
      true,
      {"BEGIN",
       "UPDATE accounts SET next_number = next_number + 1 WHERE id = # RETURNING next_number",
       "INSERT INTO invoices (account_id, customer_id, number, currency, total, paid, created_at)"
       " VALUES (#, #, @, 'EUR', 200, 0, now()) RETURNING id",
       "INSERT INTO lines (account_id, invoice_id, description, amount) VALUES (#, $, 'hours', "
       "150)",
       "INSERT INTO lines (account_id, invoice_id, description, amount) VALUES (#, $, 'travel', "
       "50)",
       "UPDATE customers SET balance = balance + 200 WHERE account_id = # AND id = #", "COMMIT"}}},
    {1,
     {"pay",
      true,
      {"BEGIN", "SELECT customer_id FROM invoices WHERE account_id = # AND id = # FOR UPDATE",
       "INSERT INTO payments (account_id, invoice_id, amount) VALUES (#, #, 10)",
       "UPDATE invoices SET paid = paid + 10 WHERE account_id = # AND id = #",
       "UPDATE customers SET balance = balance - 10 WHERE account_id = # AND id = #", "COMMIT"}}},
};

/* ---- counting ---- */

static struct {
    const char *const *schema;
    uint64_t shards[SHARDS_MAX], oracle;
    size_t shard_count;
    bool is_spread, is_connected;
    const char *disabled; /* the value of sherd.disable */
    struct scale_client clients[NODES][2];
    const struct script *script;
    int number;
    uint64_t took_ns;
} app;

static bool split_off_indexes(void *fiber, const Sherd__V1__TableDesc *d)
{
    struct meta_client *meta = scale.nodes[0].meta;
    for (size_t i = 0; i < d->n_indexes; i++) {
        SCOPED_ARENA(a);
        SCOPED_BUF(prefix);
        key_prefix(&prefix, d->id, d->indexes[i]->index_id);
        struct slice key = buf_slice(&prefix);
        scale_must(shard_split_at(fiber, meta, shard_map_find(meta, key)->shard_id, &key, false, a),
                   "a split");
        ASSERT(app.shard_count < SHARDS_MAX);
        app.shards[app.shard_count++] = shard_map_find(meta, key)->shard_id;
    }
    return true;
}

static void make_tables(struct fiber *f, void *node)
{
    static struct scale_client admin;
    admin.node = node;
    scale_must(shard_balance_set(f, admin.node->meta, true), "no balancing");
    for (size_t i = 0; app.schema[i] != NULL; i++) {
        scale_must(scale_sql(f, &admin, "%s", app.schema[i]), app.schema[i]);
    }
    if (app.schema == keyed_schema) {
        return;
    }
    struct catalog *catalog = catalog_current(router_catalog(admin.node->router));
    app.shards[app.shard_count++] = shard_map_find(admin.node->meta, slice_str(""))->shard_id;
    catalog_each_table(catalog, split_off_indexes, f);
    catalog_unref(catalog);
}

static void place_leaders(struct fiber *f, void *node)
{
    struct meta_client *meta = ((struct scale_node *)node)->meta;
    app.oracle = meta_leader_hint(meta);
    for (size_t i = 0; i < app.shard_count; i++) {
        SCOPED_ARENA(a);
        struct shard_wish wish = {.leader =
                                      app.is_spread ? 1 + ((app.oracle + i) % NODES) : app.oracle};
        scale_must(shard_wish_put(f, meta, app.shards[i], wish, false, a), "a leader");
    }
}

static void lead_all_here(struct fiber *f, void *node)
{
    const struct scale_node *n = node;
    SCOPED_ARENA(a);
    Sherd__V1__ReplicaStatus **all = NULL;
    size_t count = scale_replicas(n, a, &all);
    for (size_t i = 0; i < count; i++) {
        struct shard_wish wish = {.leader = n->id};
        scale_must(shard_wish_put(f, n->meta, all[i]->shard_id, wish, false, a), "a leader");
    }
}

static void transact(struct fiber *f, void *node)
{
    struct scale_node *n = node;
    struct scale_client *c = &app.clients[n->id - 1][++app.number % 2];
    c->node = n;
    scale_must(scale_sql(f, c, "SET sherd.disable = %s", app.disabled), "SET");
    uint64_t began_ns = sim_now_ns(scale.sim);
    int id = 0;
    for (size_t i = 0; i < STATEMENTS_MAX && app.script->statements[i] != NULL; i++) {
        const char *pattern = app.script->statements[i];
        SCOPED_BUF(text);
        for (const char *at = pattern; *at != '\0'; at++) {
            static const char signs[] = "#@$";
            const int values[] = {1 + (app.number % ROWS), app.number, id};
            const char *sign = strchr(signs, *at);
            if (sign != NULL) {
                buf_printf(&text, "%d", values[sign - signs]);
            } else {
                buf_put_u8(&text, (uint8_t)*at);
            }
        }
        scale_must(scale_sql(f, c, "%.*s", (int)text.len, (const char *)text.data), pattern);
        id = id == 0 && strstr(pattern, "RETURNING id") != NULL ? (int)c->number : id;
        if (app.is_connected) {
            scale_await_client(f);
        }
    }
    app.took_ns = sim_now_ns(scale.sim) - began_ns;
}

static int by_value(const void *x, const void *y)
{
    return (int)(*(const int64_t *)x - *(const int64_t *)y);
}

static void count(const char *disabled, uint64_t period_ms, int64_t out[COLUMNS])
{
    struct scale_node *n = &scale.nodes[(app.oracle - app.is_connected) % NODES];
    int64_t counts[COLUMNS][WARM_RUNS + RUNS] = {{0}};
    app.disabled = disabled;
    for (int i = 0; i < WARM_RUNS + RUNS; i++) {
        scale_counts = (struct scale_counts){0};
        memset(scale.calls, 0, sizeof(scale.calls));
        int64_t entries = metric_total("sherd_raft_proposals_total");
        scale_run(n, transact, n);
        scale_advance(ms_to_ns(period_ms) - (app.took_ns % ms_to_ns(period_ms)));
        for (size_t m = 0; m < RPC_METHOD_MAX; m++) {
            bool is_timed = m == RPC_META_SEQUENCE || m == RPC_META_HEARTBEAT;
            counts[CALLS][i] += is_timed && app.schema != shop_schema ? 0 : (int64_t)scale.calls[m];
        }
        counts[TIMESTAMPS][i] = (int64_t)scale.calls[RPC_META_TIMESTAMP];
        counts[MESSAGES][i] = (int64_t)scale_counts.charged[PRICE_RPC] / 2;
        counts[ENTRIES][i] = metric_total("sherd_raft_proposals_total") - entries;
        counts[TRIPS][i] = (int64_t)(app.took_ns / ROUND_TRIP_NS);
    }
    for (int c = 0; c < COLUMNS; c++) {
        qsort(counts[c] + WARM_RUNS, RUNS, sizeof(int64_t), by_value);
        out[c] = counts[c][WARM_RUNS + (RUNS / 2)];
    }
}

/* A quiet run spans much periodic work, so only its trips are exact. */
static void print_shop_row(const char *layout, bool is_quiet)
{
    SCOPED_ARENA(a);
    int64_t off[COLUMNS], on[COLUMNS];
    uint64_t period_ms = is_quiet ? QUIET_MS : BUSY_MS;
    count("read_leases, deferred_reads, forward_reads, sequence_prefetch", period_ms, off);
    count("read_leases", period_ms, on);
    printf("%-29s",
           arena_printf(a, "%s: %s%s", layout, app.script->name, is_quiet ? ", quiet" : ""));
    for (int c = 0; c <= TRIPS; c++) {
        const char *was = on[c] != off[c] ? arena_printf(a, "(%" PRId64 ") ", off[c]) : "";
        printf("%11s", is_quiet && c != TRIPS ? "" : arena_printf(a, "%s%" PRId64, was, on[c]));
    }
    printf("\n");
}

static void start_cluster(void)
{
    /* Only the network takes noticeable time, so the time of a run tells its round trips. */
    scale_delays = (struct scale_delays){.latency_ns = ROUND_TRIP_NS / 2, .sync_ns = 1000};
    for (int i = 0; i < PRICE_COUNT; i++) {
        scale_prices[i] /= 100;
    }
    scale_start(&(struct scale_options){.seed = 1, .data_nodes = NODES});
    scale_run(scale.nodes, make_tables, scale.nodes);
}

static int print_shop(void *table)
{
    static const char *const layouts[] = {"spread", "gathered", "connected"};
    (void)table;
    start_cluster();
    for (int layout = 0; layout < 3; layout++) {
        app.is_spread = layout == 0;
        app.is_connected = layout == 2;
        scale_run(scale.nodes, place_leaders, scale.nodes);
        scale_advance(30 * SCALE_SECOND);
        for (size_t i = 0; i < sizeof(shop_scripts) / sizeof(*shop_scripts); i++) {
            app.script = &shop_scripts[i];
            print_shop_row(layouts[layout], false);
            if (app.script->draws_ids && !app.is_spread) {
                print_shop_row(layouts[layout], true);
            }
        }
    }
    (void)fflush(stdout);
    _Exit(0); /* The cluster is never taken down. */
}

static const enum column billing_columns[] = {CALLS, TIMESTAMPS, ENTRIES, TRIPS};
enum { BILLING_COLUMNS = sizeof(billing_columns) / sizeof(*billing_columns) };

static void print_billing_row(const char *label, const char *disabled, int64_t out[COLUMNS])
{
    count(disabled, BUSY_MS, out);
    printf("%s: %-22s", app.schema == keyed_schema ? "keyed" : "plain", label);
    for (int c = 0; c < BILLING_COLUMNS; c++) {
        printf("%11" PRId64, out[billing_columns[c]]);
    }
    printf("\n");
}

static int print_billing(void *table)
{
    (void)table;
    start_cluster();
    app.oracle = meta_leader_hint(scale.nodes[0].meta);
    struct scale_node *third = &scale.nodes[(app.oracle + 1) % NODES];
    scale_advance(5 * SCALE_SECOND); /* It gets its replicas of the newest shards. */
    scale_run(third, lead_all_here, third);
    scale_advance(30 * SCALE_SECOND);
    int64_t counts[COLUMNS], tenths[COLUMNS] = {0};
    for (size_t i = 0; i < sizeof(billing_mix) / sizeof(*billing_mix); i++) {
        app.script = &billing_mix[i].script;
        print_billing_row(app.script->name, "read_leases, forward_reads", counts);
        for (int c = 0; c < COLUMNS; c++) {
            tenths[c] += billing_mix[i].tenths * counts[c];
        }
    }
    printf("%s: %-22s", app.schema == keyed_schema ? "keyed" : "plain", "the mix");
    for (int c = 0; c < BILLING_COLUMNS; c++) {
        printf("%11.1f", (double)tenths[billing_columns[c]] / 10);
    }
    printf("\n");
    if (app.schema == keyed_schema) {
        app.script = &billing_mix[0].script;
        print_billing_row("show, no short_lookups", "read_leases, forward_reads, short_lookups",
                          counts);
    }
    (void)fflush(stdout);
    _Exit(0);
}

static void put_line(void *table, const char *line)
{
    buf_printf(table, "%s\n", line);
}

static void put_rows(struct buf *table, const char *const *schema, int (*print)(void *table))
{
    char text[512] = "";
    app.schema = schema;
    if (child_run(&(struct child_run){print, put_line, table}, text, sizeof(text)) != 0) {
        buf_printf(table, "FAILED: %s\n", text);
    }
}

void application_costs_put(struct buf *table)
{
    buf_printf(table, "%s", shop_head);
    put_rows(table, shop_schema, print_shop);
    buf_printf(table, "%s", billing_head);
    put_rows(table, plain_schema, print_billing);
    put_rows(table, keyed_schema, print_billing);
}

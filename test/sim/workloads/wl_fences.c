/*
 * Requests for a dropped table stay refused after the shards have deleted its fences, and requests
 * for other tables are served (PROTOCOL section 9, "Deleting fences").
 *
 * Clients create and drop tables, ask the shards to collect garbage, and split and merge them at
 * those tables. They also play the network: they send the reads, writes and fences that a router may
 * have sent long ago, to leaders and to followers. The ids of temporary tables return at once, and each such
 * table must have exactly its own rows.
 */
#include "rows.h"
#include "workload.h"

#include "base/scoped.h"
#include "metadata/jobs.h"
#include "metadata/table_ids.h"
#include "router_internal.h"
#include "schema/temporary_ids.h"
#include "schema/wipe_ranges.h"
#include "sql/fragment.h"

enum { TABLES_MAX = 80, BRIEF_TABLES_MAX = 200, SPLITS_MAX = 6, FIRST_VERSION = 1 };

static struct table {
    uint32_t id;
    enum { TABLE_UNSURE, TABLE_LIVE, TABLE_DROPPED } state;
} tables[TABLES_MAX];
static int table_count, brief_count, split_count;

/* Mostly a recent one. NULL if that one is in another state. */
static struct table *draw_table(unsigned state)
{
    struct table *t = &tables[table_count - 1 - (int)below(1 + below((uint64_t)table_count))];
    return t->state == state ? t : NULL;
}

static uint64_t shard_of(const struct client *c, const struct table *t)
{
    return shard_map_find(c->node->meta, world_table_key(c->arena, t->id, 1))->shard_id;
}

static void call_shard(struct fiber *f, struct client *c, uint64_t shard_id, enum rpc_method method,
                       const void *request)
{
    void *reply = NULL;
    status_free(
        shard_call(f, c->node->router, shard_id, method, request, true, c->arena, &reply, NULL));
}

/* ---- late requests ---- */

static bool is_read_served(struct fiber *f, struct client *c, const struct table *t,
                           uint64_t node_id)
{
    SCOPED_BUF(bytes);
    struct key_span span = {world_table_key(c->arena, t->id, 1),
                            world_table_key(c->arena, t->id, 2), false};
    fragment_encode(&bytes, &(struct fragment){.table_id = t->id,
                                               .index_id = 1,
                                               .schema_version = FIRST_VERSION,
                                               .nspans = 1,
                                               .spans = &span,
                                               .limit = -1});
    Sherd__V1__ReadRequest q = SHERD__V1__READ_REQUEST__INIT;
    q.fragment = (ProtobufCBinaryData){bytes.len, bytes.data};
    q.follower = true;
    q.shard_id = shard_of(c, t);
    void *reply = NULL;
    uint64_t outer = fiber_set_deadline(f, loop_clock_ns(c->node->loop) + (3 * SECOND / 2));
    bool is_served = false;
    /* A follower refuses until the timestamp is closed, for which it asks once a second. */
    bool goes_on = !status_consume(meta_timestamp(f, c->node->meta, &q.ts));
    while (goes_on) {
        struct status *st =
            rpc_call(f, c->node->rpc, node_id, RPC_SHARD_READ, &q, c->arena, &reply);
        is_served = st == NULL;
        goes_on =
            status_is(st, STATUS_NOT_LEADER) && !status_consume(fiber_sleep(f, ms_to_ns(100)));
        status_free(st);
    }
    fiber_set_deadline(f, outer);
    return is_served;
}

static bool is_write_served(struct fiber *f, struct client *c, const struct table *t)
{
    struct txn *txn = txn_begin(c->node->router, &(struct txn_options){.implicit = true});
    struct txn_write put = {.kind = SHERD__V1__OP_KIND__OP_PUT,
                            .key = world_table_key(c->arena, t->id, 1),
                            .value = rows_value(c->arena, slice_str("late"))};
    struct txn_write_result result;
    struct status *st = txn_write(f, txn, c->arena, &put, 1, t->id, FIRST_VERSION, true, &result);
    return !status_consume(commit_or_undo(f, txn, st));
}

/* The job of its DROP has ended, so every shard of the table has had its last fence. */
static bool is_wiped(struct client *c, const struct table *t)
{
    size_t count = 0;
    const Sherd__V1__JobDesc **jobs = meta_job_list(c->node->meta, c->arena, &count);
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; jobs[i]->schema != NULL && k < jobs[i]->schema->n_wipe_committed; k++) {
            if (jobs[i]->schema->wipe_committed[k]->table_id == t->id) {
                return false;
            }
        }
    }
    return true;
}

static void expect_refused(struct fiber *f, struct client *c, const struct table *t)
{
    for (int node = 1; node <= world.cluster.node_count; node++) {
        if (is_read_served(f, c, t, (uint64_t)node)) {
            cluster_fail(&world.cluster, "node %d has served a late read of the dropped table %u",
                         node, t->id);
        }
    }
    if (is_write_served(f, c, t)) {
        cluster_fail(&world.cluster, "a late write to the dropped table %u has committed", t->id);
    }
}

static void send_late_requests(struct fiber *f, struct client *c)
{
    client_begin(f, c);
    const struct table *t = draw_table(TABLE_DROPPED);
    if (t == NULL || status_consume(meta_refresh(f, c->node->meta)) || !is_wiped(c, t)) {
        return;
    }
    if (below(3) == 0) {
        Sherd__V1__FenceRequest q = SHERD__V1__FENCE_REQUEST__INIT;
        q.shard_id = shard_of(c, t);
        q.table_id = t->id;
        q.version = FIRST_VERSION;
        call_shard(f, c, q.shard_id, RPC_SHARD_FENCE, &q);
    }
    expect_refused(f, c, t);
}

/* ---- tables come and go ---- */

static void collect(struct fiber *f, struct client *c, const struct table *t)
{
    Sherd__V1__GcRequest q = SHERD__V1__GC_REQUEST__INIT;
    q.shard_id = shard_of(c, t);
    call_shard(f, c, q.shard_id, RPC_SHARD_GC, &q);
}

/* Its transaction uses the table before the metadata knows it. */
static struct table *create(struct fiber *f, struct client *c, const char *kind)
{
    if (!world_may(table_count, TABLES_MAX)) {
        return NULL;
    }
    int n = table_count++;
    struct sql_result r;
    client_begin(f, c);
    struct status *st =
        sql(f, c, &r,
            "BEGIN; CREATE %s TABLE d%d (id int PRIMARY KEY); INSERT INTO d%d VALUES "
            "(1); SELECT 'd%d'::regclass::oid FROM d%d",
            kind, n, n, n, n);
    tables[n].id = st == NULL ? (uint32_t)sql_int(&r, 0, 0) : 0;
    return sql_end(f, c, st) == TOLD_COMMITTED ? &tables[n] : NULL;
}

static void drop(struct fiber *f, struct client *c, struct table *t)
{
    t->state = TABLE_UNSURE;
    if (world_outcome(sql(f, c, NULL, "DROP TABLE d%d", (int)(t - tables))) == TOLD_COMMITTED) {
        t->state = TABLE_DROPPED;
    }
}

static void create_table(struct fiber *f, struct client *c)
{
    struct table *t = create(f, c, "");
    if (t != NULL) {
        t->state = TABLE_LIVE;
    }
}

static void drop_table(struct fiber *f, struct client *c)
{
    client_begin(f, c);
    struct table *t = draw_table(TABLE_LIVE);
    if (t != NULL) {
        drop(f, c, t);
    }
}

/* Other nodes learn of a temporary table's end only when they ask, so their catalogs lag. */
static void drop_temporary_table(struct fiber *f, struct client *c)
{
    struct table *t = create(f, c, "TEMP");
    if (t == NULL) {
        return;
    }
    for (int node = 1; node <= world.cluster.node_count; node++) {
        is_read_served(f, c, t, (uint64_t)node);
    }
    drop(f, c, t);
    for (int tries = 0; t->state == TABLE_DROPPED && tries < 5; tries++) {
        if (!status_consume(fiber_sleep(f, ms_to_ns(10))) && is_wiped(c, t)) {
            collect(f, c, t);
            expect_refused(f, c, t);
        }
    }
}

/* Each row has the table's number. The last count may use an index. */
static struct status *fill_and_check(struct fiber *f, struct client *c, int n, int count)
{
    struct sql_result r;
    TRY(sql(f, c, NULL, "INSERT INTO b%d (n) VALUES (%d)", n, n));
    TRY(below(2) == 0 ? fiber_sleep(f, ms_to_ns(below(300))) : NULL);
    TRY(sql(f, c, &r,
            "SELECT count(*), count(*) FILTER (WHERE n = %d), (SELECT count(*) FROM b%d "
            "WHERE n > 0) FROM b%d",
            n, n, n));
    for (int i = 0; i < 3; i++) {
        if (sql_int(&r, 0, i) != count) {
            cluster_fail(&world.cluster, "temporary table b%d has %d rows by count %d, not %d", n,
                         (int)sql_int(&r, 0, i), i, count);
        }
    }
    return NULL;
}

/* Sends once more what has ended the previous table with this one's id. */
static struct status *send_late_wipe(struct fiber *f, struct client *c, int n)
{
    struct sql_result r;
    TRY(sql(f, c, &r, "SELECT 'b%d'::regclass::oid", n));
    Sherd__V1__TableDesc old = {.id = (uint32_t)sql_int(&r, 0, 0)};
    TRY(meta_table_version(c->node->meta, old.id, &old.version));
    if (table_generation(old.version) == 0) {
        return NULL;
    }
    old.version = generation_first_version(table_generation(old.version) - 1);
    Sherd__V1__SchemaWipe w;
    wipe_init_generation(c->arena, &w, &old);
    Sherd__V1__FenceRequest fence = SHERD__V1__FENCE_REQUEST__INIT;
    Sherd__V1__WipeRequest wipe = SHERD__V1__WIPE_REQUEST__INIT;
    fence.shard_id = wipe.shard_id = shard_of(c, &(struct table){.id = old.id});
    fence.table_id = old.id;
    fence.version = wipe_fence_version(&w);
    wipe.ranges = w.ranges;
    wipe.n_ranges = w.n_ranges;
    call_shard(f, c, fence.shard_id, RPC_SHARD_FENCE, &fence);
    call_shard(f, c, wipe.shard_id, RPC_SHARD_WIPE, &wipe);
    return NULL;
}

static struct status *use_brief_table(struct fiber *f, struct client *c, int n)
{
    enum { DROP, DISCARD, ON_COMMIT, ROLLBACK, WAYS } way = below(WAYS);
    bool is_in_block = way >= ON_COMMIT || below(2) == 0;
    TRY(is_in_block ? sql(f, c, NULL, "BEGIN") : NULL);
    TRY(sql(f, c, NULL, "CREATE TEMP TABLE b%d (id serial PRIMARY KEY, n int) %s", n,
            way == ON_COMMIT ? "ON COMMIT DROP" : ""));
    TRY(fill_and_check(f, c, n, 1));
    TRY(sql(f, c, NULL, "CREATE INDEX ON b%d (n)", n));
    TRY(fill_and_check(f, c, n, 2));
    TRY(is_in_block ? sql(f, c, NULL, way == ROLLBACK ? "ROLLBACK" : "COMMIT") : NULL);
    if (way >= ON_COMMIT) {
        return NULL;
    }
    TRY(send_late_wipe(f, c, n));
    TRY(fill_and_check(f, c, n, 3));
    return way == DROP ? sql(f, c, NULL, "DROP TABLE b%d", n) : sql(f, c, NULL, "DISCARD TEMP");
}

static void use_temporary_table(struct fiber *f, struct client *c)
{
    temporary_ids_set_delay(c->node->router, 0);
    if (below(3) == 0) {
        drop_temporary_table(f, c);
    } else if (world_may(brief_count, BRIEF_TABLES_MAX)) {
        client_begin(f, c);
        world_outcome(use_brief_table(f, c, ++brief_count));
    }
}

static void collect_garbage(struct fiber *f, struct client *c)
{
    client_begin(f, c);
    const struct table *t = draw_table(TABLE_DROPPED);
    if (t != NULL) {
        collect(f, c, t);
    }
}

static void split_or_merge(struct fiber *f, struct client *c)
{
    client_begin(f, c);
    const struct table *t = draw_table(TABLE_DROPPED);
    if (t == NULL || world.calm || !world_may(split_count, 2 * SPLITS_MAX)) {
        return;
    }
    if (split_count++ % 2 == 0) {
        cluster_split_later(c->node, world_table_key(c->arena, t->id, 0));
    } else {
        cluster_merge_later(c->node, below(1000));
    }
}

/* A table whose id is below every horizon. */
static void setup(struct fiber *f, struct client *c)
{
    struct sql_result r;
    sql_must(f, c, NULL, "CREATE TABLE d0 (id int PRIMARY KEY); INSERT INTO d0 VALUES (1)");
    sql_must(f, c, &r, "SELECT 'd0'::regclass::oid");
    tables[table_count++] = (struct table){(uint32_t)sql_int(&r, 0, 0), TABLE_LIVE};
}

static void finish(struct fiber *f, struct client *c)
{
    for (int n = 0; n < table_count; n++) {
        struct sql_result r;
        client_begin(f, c);
        if (tables[n].state == TABLE_LIVE) {
            sql_must(f, c, &r, "SELECT count(*) FROM d%d", n);
            if (sql_int(&r, 0, 0) != 1) {
                cluster_fail(&world.cluster, "table d%d has lost its row", n);
            }
        } else if (tables[n].state == TABLE_DROPPED &&
                   !status_consume(meta_refresh(f, c->node->meta)) && is_wiped(c, &tables[n])) {
            expect_refused(f, c, &tables[n]);
        }
    }
}

static void read_table(struct fiber *f, struct client *c)
{
    client_begin(f, c);
    const struct table *t = draw_table(TABLE_LIVE);
    world_outcome(t != NULL ? sql(f, c, NULL, "SELECT * FROM d%d", (int)(t - tables))
                            : sql(f, c, NULL, "SELECT 1"));
}

const struct workload workload_fences = {"fences",
                                         2,
                                         setup,
                                         {{3, create_table},
                                          {2, drop_table},
                                          {5, use_temporary_table},
                                          {2, collect_garbage},
                                          {3, send_late_requests},
                                          {1, split_or_merge},
                                          {3, read_table}},
                                         finish};

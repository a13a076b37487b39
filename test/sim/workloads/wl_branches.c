/*
 * A tree of databases, each a branch of another one's present or past. Clients read, write and change the
 * schema in all of them, and drop them in any order, while versions are collected a second after they were
 * replaced. branch_history.h checks every answer against a model, in which a branch is a full copy.
 * In the end all branches are dropped, and nothing that they kept may remain.
 */
#include "branch_history.h"
#include "observer.h"
#include "workload.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "branch/bases.h"
#include "metadata/bases.h"
#include "observe.h"
#include "schema/branches.h"
#include "server_impl.h"
#include "sql/codec.h"
#include "storage/mvcc.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DATABASES_MAX = 32, GC_TTL_S = 1 };

extern uint64_t sched_gc_step_ms; /* scheduler.h, whose server_impl.h hides that of the shards */

static struct database databases[DATABASES_MAX];
static int database_count;

/* How often each action may run. A seed in 50 is three times as busy. */
enum action { VISITS, SLOW_READS, BRANCHES, DROPS, MIGRATIONS, CHORES, SPLITS, ACTIONS };
static int limits[ACTIONS] = {36, 6, 6, 3, 3, 8, 3};

static bool may(enum action action)
{
    static int counts[ACTIONS];
    bool is_allowed = world_may(counts[action], limits[action]);
    counts[action] += is_allowed;
    return is_allowed;
}

static void (*vary_settings)(struct cluster_node *n);

static void keep_gc_ttl_short(struct cluster_node *n)
{
    vary_settings(n);
    n->settings.config.gc_ttl_s = GC_TTL_S;
}

static bool is_layer_late; /* the next time that one is read */

/* Some calls arrive so late that collection has passed what they were planned with. */
static void delay_call(struct fiber *f, enum rpc_method method)
{
    if (loop_index(fiber_loop(f)) != 0) {
        return; /* The shard server of a surplus loop may be closed meanwhile. */
    }
    bool is_late = method == RPC_SHARD_LAYER_READ ? is_layer_late : below(16) == 0;
    is_layer_late &= method != RPC_SHARD_LAYER_READ;
    if (is_late && world.started_ns != 0 && world.healed_ns == 0) {
        status_free(fiber_sleep(f, ms_to_ns(1000 + below(2500))));
    }
}

void branches_configure(struct cluster *c)
{
    shard_observer.call = delay_call;
    c->version_max = VERSION_TO;
    c->gc_ttl_s = GC_TTL_S;
    sched_gc_step_ms = 300;
    vary_settings = c->vary_settings;
    c->vary_settings = vary_settings != NULL ? keep_gc_ttl_short : NULL;
    for (int i = 0; i < ACTIONS && c->seed % 50 == 0; i++) {
        limits[i] *= 3;
    }
}

/* ---- databases ---- */

/* 0: the client's node knows no such database. */
static uint32_t id_of(const struct client *c, const struct database *db)
{
    struct catalog *catalog = catalog_current(router_catalog(c->node->router));
    const Sherd__V1__DatabaseDesc *desc = catalog_database(catalog, slice_str(db->name));
    uint32_t id = desc != NULL ? desc->id : 0;
    catalog_unref(catalog);
    return id;
}

static const Sherd__V1__BranchDesc *branch_of_database(const struct client *c,
                                                       const struct database *db)
{
    return branch_of(c->node->meta, c->arena, id_of(c, db));
}

/* Its creator may have crashed, so every client looks for it in the metadata of its own node. */
static bool is_made(const struct client *c, struct database *db)
{
    if (!db->is_made && id_of(c, db) != 0) {
        const Sherd__V1__BranchDesc *branch = branch_of_database(c, db);
        db->moment = db->moment == 0 && branch != NULL ? branch->moment : db->moment;
        db->is_made = db->moment != 0;
    }
    return db->is_made;
}

static bool is_alive(const struct client *c, struct database *db)
{
    return !db->is_dropped && is_made(c, db);
}

static int count_alive(const struct client *c)
{
    int count = 0;
    for (int i = 0; i < database_count; i++) {
        count += is_alive(c, &databases[i]);
    }
    return count;
}

static struct database *draw_database(const struct client *c)
{
    for (;;) {
        struct database *db = &databases[below((uint64_t)database_count)];
        if (is_alive(c, db)) {
            return db;
        }
    }
}

/* At or just before one of its latest commits; or 0. */
static uint64_t draw_moment(const struct database *db)
{
    uint64_t moment = db->moment;
    uint64_t skipped = below(2) == 0 ? below(3) : below(12);
    for (const struct record *r = db->records; r != NULL; r = r->next) {
        if (r->commit != 0) {
            moment = r->commit - below(2);
            if (skipped-- == 0) {
                break;
            }
        }
    }
    return moment;
}

/* Faults explain most errors, but no damage, and no missing object in a database that exists. */
static struct status *vetted(const struct database *db, struct status *st)
{
    if (st != NULL && (strncmp(st->sqlstate, "XX", 2) == 0 ||
                       (strncmp(st->sqlstate, "42", 2) == 0 && !db->is_dropped))) {
        cluster_fail(&world.cluster, "branches: in %s: %s %s", db->name, st->sqlstate, st->message);
    }
    return st;
}

typedef void (*visit_fn)(struct fiber *f, struct client *c, struct database *db);

/* Runs fn with a new session in the database. */
static void visit(struct fiber *f, const struct client *from, struct database *db, visit_fn fn)
{
    struct client c;
    client_init(&c, from->node);
    c.database = db->name;
    if (below(2) == 0) {
        status_free(sql(f, &c, NULL, "SET enable_seqscan = off"));
    }
    fn(f, &c, db);
    fiber_cancel_clear(f); /* DROP DATABASE may have ended the session. */
    client_deinit(f, &c);
}

/* ---- the tree ---- */

/* The limits make these small tables get bases, or let a branch copy only its newest layers. */
static void make_branch(struct fiber *f, struct client *c, struct database *parent)
{
    struct database *db = &databases[database_count];
    ASSERT(database_count < DATABASES_MAX);
    (void)snprintf(db->name, sizeof(db->name), "d%d", database_count++);
    db->parent = parent;
    db->moment = below(3) == 0 ? draw_moment(parent) : 0;
    db->asked_ns = db->moment == 0 ? now() : 0;
    db->is_schema_only = below(40) == 0;
    client_begin(f, c);
    const char *as_of =
        db->moment != 0 ? arena_printf(c->arena, "AS_OF '%" PRIu64 "'", db->moment) : "";
    const char *method = db->moment != 0 && below(8) == 0
                             ? "STRATEGY wal_log"
                             : arena_printf(c->arena, "MAX_COPY_BYTES %d MAX_LAYERS %d",
                                            (int)(below(2) * below(1500)), 1 + (int)below(4));
    struct status *st =
        sql(f, c, NULL, "CREATE DATABASE %s TEMPLATE %s %s %s%s", db->name, parent->name, as_of,
            method, db->is_schema_only ? " SCHEMA_ONLY true" : "");
    status_free(vetted(parent, st));
}

static void drop_database(struct fiber *f, struct client *c, struct database *db)
{
    client_begin(f, c);
    status_free(vetted(
        db, sql(f, c, NULL, "DROP DATABASE %s%s", db->name, below(4) == 0 ? " WITH (FORCE)" : "")));
}

struct errand { /* for a second client, beside a statement of the first */
    struct cluster_node *node;
    struct database *db;
    visit_fn fn;
};

static void run_errand(struct fiber *f, void *arg)
{
    struct errand x = *(struct errand *)arg;
    struct client c;
    mem_free(arg);
    client_init(&c, x.node);
    status_free(fiber_sleep(f, below(ms_to_ns(8))));
    x.fn(f, &c, x.db);
    client_deinit(f, &c);
}

static void start_errand(struct fiber *f, struct fan *fan, struct errand errand)
{
    struct errand *x = MEM_NEW(struct errand);
    *x = errand;
    fan_spawn(f, fan, FIBER_STACK_LARGE, run_errand, x);
}

/* ---- transactions ---- */

/* The statement stays in the record without an answer if it fails, since it may have committed. */
static struct status *run(struct fiber *f, struct client *c, const struct database *db,
                          struct record *r, struct statement s)
{
    struct sql_result result;
    ASSERT(r->count < RECORD_STATEMENTS_MAX);
    r->statements[r->count++] = s;
    TRY(vetted(db, sql(f, c, &result, "%s", model_sql(c->arena, &s))));
    r->statements[r->count - 1].answer = model_answer(&s, &result);
    return NULL;
}

static struct record *begin(struct fiber *f, struct client *c, struct database *db)
{
    client_begin(f, c);
    struct record *r = record_begin(db);
    observer_follow(f, &r->commit);
    return r;
}

static void end(struct fiber *f, struct record *r, enum told told)
{
    observer_follow(f, NULL);
    r->is_valid = told == TOLD_COMMITTED;
    r->end_ns = told == TOLD_UNKNOWN ? 0 : now();
}

static struct statement draw_statement(void)
{
    return below(3) == 0 ? model_draw(VERB_SELECT, VERB_JOIN) : model_draw(VERB_LOCK, VERB_MOVE);
}

static void run_alone(struct fiber *f, struct client *c, struct database *db, struct statement s)
{
    static char refused[] = MODEL_REFUSED;
    struct record *r = begin(f, c, db);
    struct status *st = run(f, c, db, r, s);
    /* An update may meet its row in one state and the duplicate in another. */
    bool is_refused = status_is(st, STATUS_CONSTRAINT) && s.verb <= VERB_INSERT_U;
    end(f, r, world_outcome(st));
    if (is_refused) {
        r->statements[0].answer = refused;
        r->is_valid = true;
    }
}

static struct status *run_under_savepoint(struct fiber *f, struct client *c, struct database *db,
                                          struct record *r)
{
    TRY(sql(f, c, NULL, "SAVEPOINT s"));
    struct status *st = run(f, c, db, r, draw_statement());
    if (st != NULL && st->code != STATUS_CONSTRAINT) {
        return st;
    }
    if (!status_consume(st) && below(2) == 0) {
        return NULL;
    }
    r->count--;
    return sql(f, c, NULL, "ROLLBACK TO s");
}

/* An upsert locks all that it depends on, so at the weaker levels too it fits the order of commits. */
static void run_block(struct fiber *f, struct client *c, struct database *db)
{
    bool is_weak = below(8) == 0;
    enum txn_isolation weak = below(2) == 0 ? TXN_READ_COMMITTED : TXN_REPEATABLE_READ;
    struct record *r = begin(f, c, db);
    struct status *st = sql(f, c, NULL, "BEGIN %s", sql_level(is_weak ? weak : world.isolation));
    for (uint64_t left = 2 + below(3); left > 0 && st == NULL; left--) {
        if (is_weak) {
            st = run(f, c, db, r, model_draw(VERB_UPSERT, VERB_UPSERT));
        } else if (below(3) == 0) {
            st = run_under_savepoint(f, c, db, r);
        } else {
            st = run(f, c, db, r, draw_statement());
        }
        if (st == NULL && below(4) == 0) {
            st = fiber_sleep(f, ms_to_ns(below(150)));
        }
    }
    end(f, r, sql_end(f, c, st));
}

/* Another session deletes what this one has read, before this one writes elsewhere. */
static void race_with_deletion(struct fiber *f, struct client *c, struct database *db)
{
    struct statement read = model_draw(VERB_SELECT, VERB_SUM);
    struct statement deletion = read;
    deletion.verb = VERB_DELETE;
    deletion.filter = FILTER_ID;
    struct record *r = begin(f, c, db);
    struct status *st = sql(f, c, NULL, "BEGIN %s", sql_level(world.isolation));
    st = st != NULL ? st : run(f, c, db, r, read);
    if (st == NULL) {
        struct client rival;
        client_init(&rival, c->node);
        rival.database = db->name;
        if (!status_consume(sql(f, &rival, NULL, "SET lock_timeout = 100"))) {
            run_alone(f, &rival, db, deletion);
        }
        client_deinit(f, &rival);
        observer_follow(f, &r->commit);
        st = run(f, c, db, r, model_draw(VERB_UPSERT, VERB_UPSERT));
    }
    end(f, r, sql_end(f, c, st));
}

static void transact(struct fiber *f, struct client *c, struct database *db)
{
    for (uint64_t left = 1 + below(3); left > 0; left--) {
        uint64_t kind = below(12);
        if (kind == 0) {
            race_with_deletion(f, c, db);
        } else if (kind < 4) {
            run_block(f, c, db);
        } else {
            run_alone(f, c, db, draw_statement());
        }
    }
}

/* It may outlast the retention period, and its database. */
static void read_slowly(struct fiber *f, struct client *c, struct database *db)
{
    struct record *r = begin(f, c, db);
    r->as_of = below(2) == 0 ? draw_moment(db) : 0;
    struct status *st = sql(f, c, NULL, "BEGIN READ ONLY");
    if (st == NULL && r->as_of != 0) {
        st = sql(f, c, NULL, "SET LOCAL sherd.as_of = '%" PRIu64 "'", r->as_of);
    }
    for (int i = 0; i < 3 && st == NULL; i++) {
        st = run(f, c, db, r, model_draw(VERB_SELECT, VERB_JOIN));
        r->count -= st != NULL;
        st = st != NULL || i == 2 ? st : fiber_sleep(f, ms_to_ns(below(2) * below(2000)));
    }
    (void)sql_end(f, c, st);
    end(f, r, TOLD_COMMITTED);
}

/* The branch is dropped while its shard waits for a layer. DROP does not wait for a historical read. */
static void read_beside_drop(struct fiber *f, struct client *c, struct database *db)
{
    struct statement s = model_draw(VERB_SELECT, VERB_SELECT);
    s.filter = FILTER_NONE;
    struct sql_result snapshot;
    struct record *r = begin(f, c, db);
    struct status *st = sql(f, c, &snapshot, "SELECT sherd_snapshot()");
    if (st == NULL) {
        r->as_of = (uint64_t)sql_int(&snapshot, 0, 0);
        st = sql(f, c, NULL, "SET sherd.as_of = '%" PRIu64 "'", r->as_of);
    }
    struct fan fan;
    fan_init(&fan);
    start_errand(f, &fan, (struct errand){c->node, db, drop_database});
    is_layer_late = true;
    end(f, r, world_outcome(st != NULL ? st : run(f, c, db, r, s)));
    is_layer_late = false;
    fiber_cancel_clear(f); /* FORCE must not cancel its own statement. */
    fan_wait(f, &fan);
}

/* It writes to a table that it has not made, so its rows have the timestamp of its schema change.
 * A branch may be made during its commit. */
static void migrate(struct fiber *f, struct client *c, struct database *db)
{
    struct statement change =
        model_draw(VERB_REPLACE_X, below(2) == 0 ? VERB_REPLACE_X : VERB_RECREATE);
    struct statement write = model_draw(VERB_UPSERT, VERB_UPSERT);
    write.table = MODEL_ITEM;
    struct record *r = begin(f, c, db);
    struct status *st = sql(f, c, NULL, "BEGIN ISOLATION LEVEL SERIALIZABLE");
    st = st != NULL ? st : run(f, c, db, r, change);
    st = st != NULL ? st : run(f, c, db, r, write);
    struct fan fan;
    fan_init(&fan);
    if (st == NULL && below(2) == 0) {
        start_errand(f, &fan, (struct errand){c->node, db, make_branch});
    }
    end(f, r, sql_end(f, c, st));
    fan_wait(f, &fan);
}

/* None of these may change what the tables hold. */
static void do_chore(struct fiber *f, struct client *c, struct database *db)
{
    const char *table = model_table_names[below(MODEL_TABLES)];
    const char *const chores[] = {
        "VACUUM",
        "VACUUM",
        arena_printf(c->arena, "VACUUM FULL %s", table),
        "ANALYZE",
        arena_printf(c->arena, "CREATE UNIQUE INDEX ON %s (u, v)", table),
        arena_printf(c->arena, "DROP INDEX IF EXISTS %s_v", table),
        arena_printf(c->arena, "REINDEX TABLE %s", table),
        "ALTER TABLE note ALTER v TYPE bigint",
        "ALTER TABLE note SET (sharding = 'hash', shards = 2)",
        arena_printf(c->arena, "ALTER DATABASE %s IS_BRANCH false", db->name),
    };
    const char *chore = chores[below(sizeof(chores) / sizeof(*chores))];
    struct status *st = sql(f, c, NULL, "%s", chore);
    if (status_is(st, STATUS_CONSTRAINT) || status_is(st, STATUS_CORRUPT)) {
        cluster_fail(&world.cluster, "branches: in %s: %s: %s", db->name, chore, st->message);
    }
    status_free(st);
}

/* ---- actions ---- */

static void work(struct fiber *f, struct client *c)
{
    if (may(VISITS) || (world.healed_ns != 0 && world.commits_after_heal < 10)) {
        visit(f, c, draw_database(c), transact);
    }
}

static void read_long(struct fiber *f, struct client *c)
{
    if (may(SLOW_READS)) {
        visit(f, c, draw_database(c), read_slowly);
    }
}

static void branch(struct fiber *f, struct client *c)
{
    if (may(BRANCHES)) {
        make_branch(f, c, draw_database(c));
    }
}

static void drop(struct fiber *f, struct client *c)
{
    if (count_alive(c) <= 2 || !may(DROPS)) {
        return;
    }
    struct database *db = draw_database(c);
    db->is_dropped = true;
    if (below(2) == 0) {
        visit(f, c, db, read_beside_drop);
    } else {
        drop_database(f, c, db);
    }
}

static void change(struct fiber *f, struct client *c)
{
    if (may(MIGRATIONS)) {
        visit(f, c, draw_database(c), migrate);
    }
}

static void chore(struct fiber *f, struct client *c)
{
    if (may(CHORES)) {
        visit(f, c, draw_database(c), do_chore);
    }
}

struct index_choice {
    uint64_t seen;
    uint32_t table_id, index_id;
};

static bool choose_index(void *ctx, const Sherd__V1__TableDesc *d)
{
    struct index_choice *x = ctx;
    bool is_by_range = d->hash_buckets == 0 && d->columns[0]->type == TYPE_INT4;
    for (size_t i = 0; i < d->n_indexes && is_by_range; i++) {
        if (d->indexes[i]->hash_buckets == 0 && below(++x->seen) == 0) {
            *x = (struct index_choice){x->seen, d->id, d->indexes[i]->index_id};
        }
    }
    return true;
}

/* The nemesis splits only primary indexes, and seldom among these few ids. */
static void split(struct fiber *f, struct client *c)
{
    (void)f;
    if (!may(SPLITS)) {
        return;
    }
    SCOPED_BUF(key);
    struct index_choice x = {0};
    struct catalog *catalog = catalog_current(router_catalog(c->node->router));
    catalog_each_table(catalog, choose_index, &x);
    catalog_unref(catalog);
    if (x.seen > 0) {
        struct datum value = datum_int((int64_t)below(MODEL_IDS));
        key_prefix(&key, x.table_id, x.index_id);
        key_put_datum(&key, &(struct key_column){.type = TYPE_INT4}, &value);
        cluster_split_later(c->node, buf_slice(&key));
    }
}

/* ---- the beginning ---- */

static void load(struct fiber *f, struct client *c, struct database *db)
{
    const char *tables = "";
    for (enum model_table t = 0; t < MODEL_TABLES; t++) {
        tables = arena_printf(c->arena, "%s%s;", tables, model_draw_table(c->arena, t));
    }
    sql_must(f, c, NULL, "%s", tables);
    struct record *r = begin(f, c, db);
    sql_must(f, c, NULL, "BEGIN");
    struct status *st = NULL;
    for (enum model_table t = 0; t < MODEL_TABLES && st == NULL; t++) {
        struct statement s = model_draw(VERB_LOAD, VERB_LOAD);
        s.table = t;
        s.low = t == MODEL_LINE ? 4 : 2;
        s.high = MODEL_IDS - 1 - s.low;
        st = run(f, c, db, r, s);
    }
    end(f, r, sql_end(f, c, st));
}

/* Faults let few branches be made, so the first ones are there before. */
static void setup(struct fiber *f, struct client *c)
{
    databases[database_count++] = (struct database){.name = "d0", .is_made = true};
    sql_must(f, c, NULL, "CREATE DATABASE d0");
    visit(f, c, &databases[0], load);
    for (uint64_t left = 1 + below(2); left > 0; left--) {
        struct database *newest = &databases[database_count - 1];
        struct database *parent = is_alive(c, newest) ? newest : &databases[0];
        visit(f, c, parent, transact);
        make_branch(f, c, parent);
    }
}

/* ---- the end ---- */

static void read_surely(struct fiber *f, struct client *c, struct database *db, struct statement s)
{
    struct sql_result result;
    struct record *r = begin(f, c, db);
    sql_must(f, c, &result, "%s", model_sql(c->arena, &s));
    s.answer = model_answer(&s, &result);
    r->statements[r->count++] = s;
    end(f, r, TOLD_COMMITTED);
}

static void read_all(struct fiber *f, struct client *c, struct database *db)
{
    for (enum model_table t = 0; t < MODEL_TABLES; t++) {
        read_surely(f, c, db, (struct statement){VERB_SELECT, t, FILTER_NONE, 0, 0, 0, NULL});
    }
}

static void check_indexes(struct fiber *f, struct client *c, struct database *db)
{
    struct sql_result found;
    sql_must(f, c, &found, "SELECT c::text FROM sherd_check() c");
    if (found.nrows > 0) {
        cluster_fail(&world.cluster, "branches: in %s: %s", db->name, sql_text(&found, 0, 0));
    }
}

static void check_all(struct fiber *f, struct client *c)
{
    for (int i = 0; i < database_count; i++) {
        if (is_alive(c, &databases[i])) {
            visit(f, c, &databases[i], read_all);
        }
        if (databases[i].is_made) {
            database_check(&databases[i]);
        }
    }
}

/* Takes the row of a record's text out of the model, or puts it in. False: that does not fit. */
static bool toggle_row(struct model_row *rows, const char *text, bool is_added)
{
    int cells[5]; /* id, u, v, pad and x */
    for (int i = 0; i < 5; i++) {
        text += 1 + strspn(text + 1, ".");
        cells[i] = *text == ',' ? -1 : (int)strtol(text, NULL, 10);
        text += strcspn(text, ",)");
    }
    struct model_row row = {true, cells[1], cells[2], cells[4], cells[3]};
    struct model_row *place = &rows[cells[0]];
    bool fits = is_added ? !place->is_there : memcmp(place, &row, sizeof(row)) == 0;
    *place = is_added ? row : (struct model_row){0};
    return fits;
}

/* The changes of each table that was not altered must lead from the branch's first rows to its last. */
static void check_changes(struct fiber *f, struct client *c, struct database *db)
{
    struct sql_result r;
    sql_must(f, c, &r, "SELECT relation, before, after FROM sherd_changes(NULL, NULL)");
    struct model m = *database_at(db, 0);
    const struct model *last = database_at(db, UINT64_MAX);
    for (enum model_table t = 0; t < MODEL_TABLES; t++) {
        bool fits = true;
        for (int id = 0; id < MODEL_IDS; id++) { /* Old rows are shown with today's columns. */
            m.rows[t][id].x = m.rows[t][id].is_there ? last->x_default[t] : 0;
        }
        for (int i = 0; i < db->commit_count && t == MODEL_NOTE; i++) {
            if (db->commits[i]->statements[0].verb == VERB_RECREATE) { /* All rows are new. */
                memset(m.rows[t], 0, sizeof(m.rows[t]));
            }
        }
        bool is_only_named = false;
        for (int i = 0; i < 2 * r.nrows; i++) {
            int row = i % r.nrows;
            bool is_after = i >= r.nrows;
            const char *text = sql_text(&r, row, is_after ? 2 : 1);
            if (strcmp(sql_text(&r, row, 0), model_table_names[t]) == 0) {
                is_only_named |= sql_text(&r, row, 1) == NULL && sql_text(&r, row, 2) == NULL;
                fits &= text == NULL || toggle_row(m.rows[t], text, is_after);
            }
        }
        if (!is_only_named && (!fits || memcmp(m.rows[t], last->rows[t], sizeof(m.rows[t])) != 0)) {
            cluster_fail(&world.cluster, "branches: the changes of %s in %s are wrong",
                         model_table_names[t], db->name);
        }
    }
}

static void drop_surely(struct fiber *f, struct client *c, struct database *db)
{
    db->is_dropped = true;
    sql_must(f, c, NULL, "DROP DATABASE IF EXISTS %s", db->name);
}

static bool has_history(struct store *store, const struct shard_info *s)
{
    SCOPED_BUF(start);
    SCOPED_BUF(end);
    mvcc_bound(&start, 'h', s->start, false);
    mvcc_bound(&end, 'h', s->end, true);
    struct store_iter *it = store_iter_create(store, NULL);
    store_iter_seek(it, buf_slice(&start));
    bool has = store_iter_valid(it) && slice_cmp(store_iter_key(it), buf_slice(&end)) < 0;
    return status_consume(store_iter_close(it, NULL)) || has;
}

/* ctx: the name of what is found. */
static bool find_remains(void *ctx, const struct shard_info *s)
{
    const char **found = ctx;
    for (size_t i = 0; i < s->replica_count; i++) {
        const struct cluster_node *n = &world.cluster.nodes[s->replicas[i].node_id];
        const struct node_loop *home = n->is_booted ? cluster_home(n, s->shard_id) : NULL;
        const struct replica *r = home != NULL ? server_replica(home->shards, s->shard_id) : NULL;
        if (r == NULL || r->state == NULL) {
            continue;
        }
        if (bases_overlap(r->state, slice_str(""), slice_str(""))) {
            *found = "a base record";
        } else if (has_history(home->state, s)) {
            *found = "an old version";
        }
    }
    return *found == NULL;
}

static bool find_key(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    *(const char **)ctx = meta_key_has(key, META_PREFIX_BASE) ? "a key under base/" : "a wipe";
    return false;
}

static void await_no_remains(struct fiber *f, const struct client *c)
{
    for (uint64_t until = now() + 40 * SECOND;; status_free(fiber_sleep(f, SECOND / 10))) {
        const char *found = NULL;
        shard_map_scan(c->node->meta, slice_str(""), slice_str(""), find_remains, &found);
        meta_scan(c->node->meta, slice_str(META_PREFIX_DROPPED), find_key, &found);
        meta_scan(c->node->meta, slice_str(META_PREFIX_BASE), find_key, &found);
        if (found == NULL) {
            return;
        }
        if (now() > until) {
            cluster_fail(&world.cluster, "branches: %s remains after the last drop", found);
        }
    }
}

static void finish(struct fiber *f, struct client *c)
{
    world_await_none(f, c, "archive/");
    world_await_none(f, c, "hold/");
    for (int i = 0; i < database_count; i++) {
        if (databases[i].is_dropped || (count_alive(c) > 2 && below(4) == 0)) {
            drop_surely(f, c, &databases[i]);
        }
    }
    status_free(fiber_sleep(f, 2 * SECOND)); /* for a pass that keeps only what is pinned */
    check_all(f, c);
    struct database *db = draw_database(c);
    visit(f, c, db,
          branch_of_database(c, db) != NULL && below(2) == 0 ? check_changes : check_indexes);
    for (int i = 1; i < database_count; i++) {
        drop_surely(f, c, &databases[i]);
    }
    await_no_remains(f, c);
    check_all(f, c);
}

const struct workload workload_branches = {
    "branches",
    1,
    setup,
    {{12, work}, {2, read_long}, {3, branch}, {1, drop}, {1, change}, {2, chore}, {1, split}},
    finish};

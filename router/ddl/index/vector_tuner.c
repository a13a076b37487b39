/* See vector_tuner.h. */
#include "vector_tuner.h"

#include "catalog/partition.h"
#include "reindex.h"
#include "schema/table_users.h"
#include "stats/stats.h"
#include "vector_build.h"

#include "base/log.h"
#include "base/order.h"
#include "ddl/rules/marking.h"
#include "txn/exempt_reads.h"

enum {
    REST_MS = 200,
    REST_FACTOR = 20, /* After a look in vain, it rests so many times as long as that took. */
    RETRY_MS = 1000,
    LOOK_MS = 1000, /* A look needs at most this, and ROW_NS for each row. */
    ROW_NS = 20000,
    PATIENCE_MS = 10000,
    /* The lock of the swap is given up before the search for deadlocks could choose a user. */
    SWAP_PATIENCE_MS = 40,
    SHRINKAGE_MAX = 8,
};

/* ---- which index is due ---- */

static struct status *count_list(struct ddl *d, struct txn *txn, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__IndexDesc *ix, int list, double *out)
{
    SCOPED_ARENA(a);
    struct key_span span = vector_index_span(a, t, ix, list, list + 1);
    struct fragment fr = {.table_id = t->id,
                          .index_id = ix->index_id,
                          .schema_version = t->version,
                          .nspans = 1,
                          .spans = &span,
                          .limit = -1};
    struct op *scan = txn_scan(a, txn, &fr, false);
    struct batch *b;
    struct status *st;
    while ((st = op_next(d->f, scan, &b)) == NULL && b != NULL) {
        *out += b->nrows;
    }
    op_close(scan);
    return st;
}

/* Lists become crowded when the table grows, and when new rows are unlike those of the training. */
static struct status *is_due(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const Sherd__V1__IndexDesc *ix, double *io_counted, bool *out)
{
    struct tree_facts facts;
    if (!vector_index_facts(t, ix, &facts)) {
        return vector_index_has_enough(d, t, ix, out);
    }
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    struct txn *txn = txn_begin_apart(d->router, READ_SERVER_STATE, &o);
    struct status *st = NULL;
    double rows = 0;
    double pairs = 0;
    for (int list = 0; list < facts.lists && st == NULL; list++) {
        double count = 0;
        st = count_list(d, txn, t, ix, list, &count);
        rows += count;
        pairs += count * count;
    }
    txn_rollback(d->f, txn);
    *io_counted += rows;
    *out = pairs > VECTOR_CROWDING_MAX * facts.crowding * rows || rows * SHRINKAGE_MAX < facts.rows;
    return st;
}

/* ---- one step ---- */

/* Waits for the transactions that use the table now, and keeps nobody waiting meanwhile. */
static struct status *await_users(struct ddl *d, uint32_t table_id, bool only_writers)
{
    uint32_t writing = mode_bit(TABLE_ROW_EXCLUSIVE);
    struct table_users users = {.tables = &table_id,
                                .modes = only_writers ? &writing : NULL,
                                .ntables = 1,
                                .only_present = true,
                                .revision = meta_revision(d->router->meta),
                                .timeout_ms = PATIENCE_MS};
    return table_users_wait(d->f, d->router, &users, NULL);
}

static struct status *table_is_busy(void)
{
    return status_new(CONFLICT, "the table is being changed");
}

static struct status *build_copy_of(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const Sherd__V1__IndexDesc *ix)
{
    struct lock_blockers blockers = {.njobs = 0};
    uint32_t copy_oid;
    TRY(await_users(d, t->id, true));
    TRY(ddl_allocate(d, 1, &copy_oid));
    struct txn *asker = txn_begin(d->router, &(struct txn_options){.read_only = true});
    lock_queue_add_blockers(d->router, &(struct lock_asker){.txn = asker, .since = UINT64_MAX},
                            t->id, TABLE_SHARE_UPDATE_EXCLUSIVE, &blockers);
    txn_rollback(d->f, asker);
    if (blockers.njobs > 0) {
        return table_is_busy();
    }
    LOGI("ddl", "training the vector index \"%s\" of table \"%s\"", ix->name, t->name);
    return reindex_build_copy(d, t, ix->oid, copy_oid, REINDEX_COPY);
}

/* Takes one step if any is due: it builds a copy, or puts a finished one in place. */
static struct status *tune_table(struct fiber *f, struct router *r, uint32_t table_id,
                                 double *io_counted, bool *out_has_worked)
{
    SCOPED_CHANGE(d, f, r);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d.catalog, table_id);
    if (t == NULL || t->changing_job != 0 || t->moving_to != 0 || marking_has_begun(t)) {
        return t == NULL ? NULL : table_is_busy();
    }
    for (size_t i = 1; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (ix->replaces_oid != 0) {
            *out_has_worked = true;
            TRY(await_users(&d, table_id, false));
            return reindex_swap(f, r, table_id, ix->replaces_oid, ix->oid, SWAP_PATIENCE_MS);
        }
    }
    for (size_t i = 1; i < t->n_indexes; i++) {
        if (index_is_vector(t->indexes[i])) {
            TRY(is_due(&d, t, t->indexes[i], io_counted, out_has_worked));
        }
        if (*out_has_worked) {
            return build_copy_of(&d, t, t->indexes[i]);
        }
    }
    return NULL;
}

/* ---- the job ---- */

/* It rests before it ends, so that the next table's turn comes only then. */
static struct status *run(struct fiber *f, struct active_job *job)
{
    struct router *r = job->router;
    uint32_t table_id = (uint32_t)job->held.job_id;
    uint64_t began_ns = loop_clock_ns(r->loop);
    bool has_worked = false;
    double rows = 0;
    struct status *st = tune_table(f, r, table_id, &rows, &has_worked);
    if (st == NULL ? has_worked : error_is_transient(st) || strcmp(st->sqlstate, "55P03") == 0) {
        job->again_ms = st == NULL ? 1 : RETRY_MS;
        return st;
    }
    uint64_t took_ns = loop_clock_ns(r->loop) - began_ns;
    if (!has_worked) { /* Any further time was a wait for a shard. */
        took_ns = earlier_time(took_ns, ms_to_ns(LOOK_MS) + ((uint64_t)rows * ROW_NS));
    }
    uint64_t rest_ns = ms_to_ns(REST_MS) + (REST_FACTOR * took_ns);
    if (st != NULL && !r->is_closing) {
        LOGW("ddl", "could not train a vector index of table %u: %s", table_id, st->message);
        /* With damaged rows it has spent its time waiting for their repair. */
        rest_ns = ms_to_ns(PATIENCE_MS) + (strcmp(st->sqlstate, "XX001") == 0 ? 0 : rest_ns);
        fiber_cancel_clear(f); /* Otherwise the next search would undo a cancel at once. */
    }
    status_free(fiber_sleep(f, rest_ns)); /* It fails when the router closes. */
    return st;
}

static bool wants_tuning(struct router *r, const struct job_info *job)
{
    struct catalog *c = catalog_current(r->catalog);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, (uint32_t)job->id);
    bool wants = false;
    for (size_t i = 1; t != NULL && i < t->n_indexes; i++) {
        wants |= index_is_vector(t->indexes[i]);
    }
    const Sherd__V1__SchemaDesc *schema = wants ? catalog_schema_by_id(c, t->schema_id) : NULL;
    wants = schema != NULL && schema->temp_node == 0 && !table_is_partitioned(t) &&
            stats_are_automatic(t);
    catalog_unref(c);
    return wants;
}

static void decode(struct router *r, struct arena *a, const void *record, struct job_info *out)
{
    (void)r;
    (void)a;
    (void)record;
    out->table_id = (uint32_t)out->id;
}

const struct job_kind vector_job_kind = {.name = "vector_training",
                                         .decode = decode,
                                         .admits = wants_tuning,
                                         .run = run,
                                         .is_serial = true,
                                         .is_restricted = true};

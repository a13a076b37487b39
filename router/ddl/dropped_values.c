/*
 * See dropped_values.h.
 *
 * Each *round* finds some keys behind a cursor without locking them, and rewrites those of their rows
 * that nobody has locked. It then waits for each of the others in a transaction that holds no row lock,
 * so it closes no cycle of row locks with an application.
 */
#include "dropped_values.h"

#include "catalog/partition.h"
#include "ddl/access/permit.h"
#include "rows.h"
#include "schema/table_users.h"
#include "txn/exempt_reads.h"

enum { ROUND_ROWS = 500, CONFLICT_TRIES_MAX = 20 };

struct removal {
    struct ddl *d;
    uint32_t table_id;
    bool waits;
    uint32_t index_id; /* the primary index in which `cursor` lies */
    struct buf cursor; /* the last key of the last round that has ended */
    bool is_at_end;
    uint64_t rows;
};

struct round {
    struct removal *removal;
    struct arena *a;
    const Sherd__V1__TableDesc *table;
};

/* A former hidden key has no attnum. Its 8 bytes are not worth writing all rows of a restored dump. */
static bool was_dropped_by_user(const Sherd__V1__ColumnDesc *c)
{
    return c->dropped && !c->is_virtual && c->attnum != 0;
}

static bool has_dropped_column(const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (was_dropped_by_user(t->columns[i])) {
            return true;
        }
    }
    return false;
}

/* ---- finding ---- */

static struct expr *condition(struct arena *a, enum expr_kind kind, int nargs, struct expr **args)
{
    struct expr *e = ARENA_NEW(a, struct expr);
    *e = (struct expr){.kind = kind,
                       .type = TYPE_BOOL,
                       .typmod = -1,
                       .nargs = nargs,
                       .args = args,
                       .location = -1};
    return e;
}

/* It gives a constant and the key of each row that stores a value of a dropped column. */
static struct fragment search_fragment(const struct round *x)
{
    const Sherd__V1__TableDesc *t = x->table;
    struct fragment fr = rows_fragment(x->a, t, t->version);
    struct expr **columns = ARENA_ARRAY(x->a, struct expr *, t->n_columns);
    struct expr **tests = ARENA_ARRAY(x->a, struct expr *, t->n_columns);
    int n = 0;
    for (int c = 0; c < fr.nrow_columns; c++) {
        if (was_dropped_by_user(t->columns[c])) {
            fr.row_columns[c].has_missing = false;
            fr.columns[n] = c;
            columns[n] = expr_column(x->a, t->columns[c]->type, t->columns[c]->typmod, n);
            tests[n] = condition(x->a, EXPR_IS_NULL, 1, &columns[n]);
            tests[n++]->negate = true;
        }
    }
    fr.ncolumns = n;
    fr.filter = n == 1 ? tests[0] : condition(x->a, EXPR_OR, n, tests);
    fr.nprojections = 1;
    fr.projections = ARENA_NEW(x->a, struct expr *);
    fr.projections[0] = expr_const(x->a, TYPE_BOOL, datum_bool(true));
    fr.spans = spans_after(x->a, fr.spans, &fr.nspans, buf_slice(&x->removal->cursor));
    fr.limit = ROUND_ROWS;
    return fr;
}

/* `keys` has room for ROUND_ROWS. */
static struct status *find_keys(const struct round *x, struct key_span *keys, int *out_count)
{
    struct ddl *d = x->removal->d;
    struct fragment fr = search_fragment(x);
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    struct txn *txn = txn_begin_apart(d->router, READ_FINDS_LOCKS, &o);
    struct op *scan = txn_scan(x->a, txn, &fr, true);
    struct batch *b = NULL;
    struct status *st = op_next(d->f, scan, &b);
    for (*out_count = 0; st == NULL && b != NULL; st = op_next(d->f, scan, &b)) {
        for (int r = 0; r < b->nrows && *out_count < ROUND_ROWS; r++) {
            struct slice end = arena_concat(x->a, datum_slice(&b->cols[1][r]), slice_make("", 1));
            keys[(*out_count)++] = (struct key_span){slice_make(end.data, end.len - 1), end, true};
        }
    }
    op_close(scan);
    txn_rollback(d->f, txn);
    return st;
}

/* ---- rewriting ---- */

/* Whether a row that ends before this column reads the same value. */
static bool is_implied(const Sherd__V1__ColumnDesc *c, const struct row_column *layout,
                       const struct datum *value)
{
    if (c->dropped || !c->has_missing) {
        return value->is_null;
    }
    SCOPED_BUF(encoded);
    row_encode(&encoded, layout, 1, value);
    return slice_eq(buf_slice(&encoded), slice_make(c->missing.data, c->missing.len));
}

/* The defaults of columns that were added later stay unstored, so that no row grows. */
static struct slice encode(struct arena *a, const Sherd__V1__TableDesc *t,
                           const struct row_column *layout, const struct datum *row, uint64_t seed)
{
    SCOPED_BUF(encoded);
    int n = (int)t->n_columns;
    while (n > 1 && is_implied(t->columns[n - 1], &layout[n - 1], &row[n - 1])) {
        n--;
    }
    row_encode(&encoded, layout, n, row);
    row_put_stamp(&encoded, seed);
    return arena_copy(a, buf_slice(&encoded));
}

static struct status *write_batch(const struct round *x, struct txn *txn, const struct fragment *fr,
                                  const struct batch *b)
{
    SCOPED_ARENA(a);
    const Sherd__V1__TableDesc *t = x->table;
    struct row_copy *rows = rows_of_batch(a, fr, b, t->n_columns);
    struct txn_write *ops = ARENA_ARRAY(a, struct txn_write, b->nrows + 1);
    struct txn_write_result result;
    uint64_t seed = loop_random(fiber_loop(x->removal->d->f));
    for (int r = 0; r < b->nrows; r++) {
        ops[r] = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_PUT,
                                    .key = rows[r].key,
                                    .value = encode(a, t, fr->row_columns, rows[r].values, seed),
                                    .lock = fr->lock};
    }
    TRY(txn_write(x->removal->d->f, txn, a, ops, b->nrows, t->id, t->version, false, &result));
    return result.failed ? status_new(INTERNAL, "a shard has refused a write that has no condition")
                         : NULL;
}

/* Takes ROW EXCLUSIVE for txn, or only looks if that is NULL. CONFLICT: the table has changed, or has
 * been locked until now. */
static struct status *use_table(const struct round *x, struct txn *txn)
{
    struct ddl *d = x->removal->d;
    SCOPED_CATALOG(c, d->router);
    const Sherd__V1__TableDesc *now = catalog_table_by_id(c, x->table->id);
    struct plan_dep dep = {x->table->id, x->table->version, TABLE_ROW_EXCLUSIVE};
    struct lock_blockers blockers;
    table_users_blockers(d->router, txn != NULL ? txn : d->x->txn, NULL, c, &dep, 1, &blockers);
    if (blockers.njobs > 0) {
        return x->removal->waits
                   ? schema_wait_for_job(d->f, d->schema, blockers.jobs[0])
                   : status_sql(UNAVAILABLE, "55P03", "could not obtain lock on relation \"%s\"",
                                x->table->name);
    }
    if (now == NULL || now->version != dep.version) {
        return status_new(CONFLICT, "the schema was changed by another session");
    }
    if (txn != NULL) {
        table_users_note(txn, NULL, c, &dep, 1);
    }
    return NULL;
}

/* Moves the keys whose rows it has not got to the front, and leaves their number in *io_count. */
static struct status *lock_and_write(const struct round *x, struct txn *txn, enum lock_wait wait,
                                     struct key_span *keys, int *io_count)
{
    SCOPED_ARENA(a);
    struct fiber *f = x->removal->d->f;
    struct fragment fr = rows_fragment(a, x->table, x->table->version);
    TRY(use_table(x, txn));
    TRY(txn_statement_begin(f, txn));
    fr.ncolumns = 0;
    for (int c = 0; c < fr.nrow_columns; c++) {
        fr.columns[fr.ncolumns] = c;
        fr.ncolumns += !x->table->columns[c]->dropped;
    }
    fr.nspans = *io_count;
    fr.spans =
        memcpy(ARENA_ARRAY(a, struct key_span, fr.nspans), keys, sizeof(*keys) * (size_t)fr.nspans);
    fr.lock = LOCK_NO_KEY_UPDATE;
    fr.lock_wait = wait;
    struct op *scan = txn_scan(a, txn, &fr, true);
    struct batch *b = NULL;
    int next = 0;
    *io_count = 0;
    struct status *st = op_next(f, scan, &b);
    while (st == NULL && b != NULL) {
        for (int r = 0; r < b->nrows; r++, next++) {
            struct slice key = datum_slice(&b->cols[b->ncols - 1][r]);
            while (next < fr.nspans && !slice_eq(fr.spans[next].start, key)) {
                keys[(*io_count)++] = fr.spans[next++];
            }
        }
        st = write_batch(x, txn, &fr, b);
        st = st == NULL ? op_next(f, scan, &b) : st;
    }
    while (next < fr.nspans) {
        keys[(*io_count)++] = fr.spans[next++];
    }
    op_close(scan);
    return st;
}

/* One transaction. The keys are left as by lock_and_write(). */
static struct status *rewrite_rows(const struct round *x, enum lock_wait wait,
                                   struct key_span *keys, int *io_count)
{
    struct ddl *d = x->removal->d;
    int asked = *io_count;
    struct txn *txn =
        txn_begin(d->router, &(struct txn_options){.isolation = TXN_READ_COMMITTED,
                                                   .lock_timeout_ms = schema_patience(d->schema)});
    struct status *st = lock_and_write(x, txn, wait, keys, io_count);
    st = st != NULL ? st : permit_again(d);
    if (st != NULL) {
        txn_rollback(d->f, txn);
        return st;
    }
    TRY(txn_commit(d->f, txn));
    x->removal->rows += (uint64_t)(asked - *io_count);
    return NULL;
}

/* ---- rounds ---- */

static struct status *run_round(struct removal *m)
{
    TRY(permit_again(m->d));
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, m->d->router);
    const struct round x = {m, a, catalog_table_by_id(c, m->table_id)};
    if (x.table == NULL || table_is_partitioned(x.table) || !has_dropped_column(x.table)) {
        m->is_at_end = true;
        return NULL;
    }
    if (m->index_id != x.table->indexes[0]->index_id) { /* A rewrite has given the rows new keys. */
        m->index_id = x.table->indexes[0]->index_id;
        buf_clear(&m->cursor);
    }
    struct key_span *keys = ARENA_ARRAY(a, struct key_span, ROUND_ROWS);
    int found = 0;
    TRY(use_table(&x, NULL));
    TRY(find_keys(&x, keys, &found));
    struct slice last = keys[found > 0 ? found - 1 : 0].start;
    int left = found;
    if (found > 0) {
        TRY(rewrite_rows(&x, LOCK_SKIP, keys, &left));
    }
    for (int i = 0; i < left && m->waits; i++) {
        TRY(rewrite_rows(&x, LOCK_WAIT, &keys[i], &(int){1}));
    }
    buf_clear(&m->cursor);
    buf_put_slice(&m->cursor, last);
    m->is_at_end = found < ROUND_ROWS;
    return NULL;
}

/* A round that is repeated finds only the rows that are left, so it does not matter what it has committed. */
static bool may_repeat(const struct status *st)
{
    return status_is(st, STATUS_CONFLICT) || status_is(st, STATUS_MOVED) ||
           status_is(st, STATUS_UNKNOWN_OUTCOME);
}

struct status *dropped_values_remove(struct ddl *d, uint32_t table_id, bool waits,
                                     uint64_t *io_rows)
{
    struct removal m = {.d = d, .table_id = table_id, .waits = waits};
    struct status *st = NULL;
    for (int tries = 0; st == NULL && !m.is_at_end;) {
        st = run_round(&m);
        tries = st == NULL ? 0 : tries + 1;
        if (may_repeat(st) && tries < CONFLICT_TRIES_MAX) {
            status_free(st);
            st = meta_refresh(d->f, d->router->meta);
        }
    }
    *io_rows += m.rows;
    buf_deinit(&m.cursor);
    return st;
}

/* Schema changes that touch rows: fences, wiping, validation queries, backfill. */
#include "rows.h"

#include "index/vector_build.h"
#include "outlook.h"

#include "analyze/analyze.h"
#include "router_internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalog/partition.h"
#include "schema/ranges.h"
#include "table/alter.h"
#include "txn/txn_tally.h"

#include "catalog/routine_uses.h"
#include "sherd/v1/shard.pb-c.h"
#include "txn/claim.h"
#include "txn/exempt_reads.h"
#include "txn/guard.h"

#define FILL_BYTES ((size_t)1 << 20) /* of keys, about: ends a batch before */

struct status *fence_table(struct ddl *d, uint32_t table_id, uint64_t version, bool only_writes)
{
    struct range_caller by = {d->f, d->router, d->a, only_writes, 0};
    return ranges_fence_table(&by, catalog_table_by_id(d->catalog, table_id), version, NULL);
}

struct status *fence_ranges(struct ddl *d, uint32_t table_id, uint64_t version,
                            Sherd__V1__TxnId *own, const struct key_span *ranges, int n)
{
    struct range_caller by = {d->f, d->router, d->a, false, 0};
    return ranges_fence(&by, table_id, version, own, ranges, n);
}

struct status *wipe_ranges(struct ddl *d, const struct key_span *ranges, int n)
{
    struct range_caller by = {d->f, d->router, d->a, false, 0};
    return ranges_wipe(&by, ranges, n);
}

/* ---- queries of our own ---- */

bool has_fixed_snapshot(const struct ddl *d)
{
    return txn_isolation(d->x->txn) == TXN_REPEATABLE_READ && txn_start(d->x->txn) != 0;
}

/* Its snapshot is younger than the locks, and what it reads is not validated at the commit, so
 * writers that a weak lock lets pass cannot make the schema change fail. */
static struct txn *begin_reading(const struct ddl *d)
{
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    return txn_begin_apart(d->router, READ_WRITERS_COMPLY, &o);
}

/* The statements of a user's function always run in the session's transaction. */
static bool needs_own_txn(const struct ddl *d, const struct plan *plan)
{
    const struct plan_dep *deps;
    int n = plan_deps(plan, &deps);
    bool needs = plan_writes(plan) || plan_routine_calls(plan) != NULL;
    for (int i = 0; i < n && !needs; i++) {
        needs = txn_has_written(d->x->txn, deps[i].id);
    }
    return needs;
}

/* *io_is_own: it runs in the statement's transaction. If that is set before, it reads the newest rows. */
static struct status *try_query(struct ddl *d, struct authority by,
                                const Sherd__V1__TableDesc *checked, const char *sql,
                                bool *io_is_own, bool *out_any, char **out_row)
{
    struct parsed *p;
    SCOPED_PROGRESS(progress);
    *out_any = false;
    TRY(checked != NULL ? outlook_begin_check(d, &progress, checked) : NULL);
    TRY(parse_sql(d->f, slice_str(sql), &p));
    struct plan *plan = NULL;
    struct op *op = NULL;
    struct arena *a = arena_create(0);
    struct exec x = *d->x; /* the operators keep its address */
    x.env.is_stored_text = true;
    x.env.authority = by;
    x.env.avoids_inlining |= !ddl_is_super(d); /* A body needs EXECUTE only for the calls that it reaches. */
    x.env.fires_no_triggers = true;
    x.env.column_cache = COLUMN_CACHE_OFF;
    struct status *st = plan_statement(d->f, &x.env, p, 0, NULL, 0, &plan);
    x.arena = a;
    x.is_last = false;
    if (st == NULL) {
        d->has_rows |= plan_routine_calls(plan) != NULL && plan_routine_calls(plan)->may_write;
        bool needs_newest = *io_is_own || (has_fixed_snapshot(d) && !plan_writes(plan));
        *io_is_own |= needs_own_txn(d, plan);
        if (*io_is_own) {
            txn_exempt_scans(x.txn, needs_newest ? READ_WRITERS_COMPLY : READ_NOT_EXEMPT);
        } else {
            x.txn = begin_reading(d);
        }
        txn_tally_rows(x.txn, progress.step.table_id, &progress.step.rows);
        st = plan_open(d->f, plan, &x, &op);
    }
    while (st == NULL && op != NULL && !*out_any) {
        struct batch *b;
        st = op_next(d->f, op, &b);
        if (st != NULL || b == NULL) {
            break;
        }
        *out_any = b->nrows > 0;
        if (*out_any && out_row != NULL) {
            struct buf text = {0};
            for (int c = 0; c < b->ncols; c++) {
                buf_printf(&text, "%s", c > 0 ? ", " : "");
                if (b->cols[c][0].is_null) {
                    buf_printf(&text, "null");
                } else {
                    type_output(d->x->env.io, b->types[c], &b->cols[c][0], &text);
                }
            }
            *out_row = arena_strndup(d->a, text.data, text.len);
            buf_deinit(&text);
        }
    }
    op_close(op);
    txn_tally_rows(x.txn, 0, NULL);
    txn_exempt_scans(d->x->txn, READ_NOT_EXEMPT);
    if (x.txn != d->x->txn) {
        txn_rollback(d->f, x.txn);
    }
    plan_unref(plan);
    arena_destroy(a);
    parsed_free(p);
    return st;
}

/* Under a weak lock, others may remove the row that has failed the check. A transaction that goes on
 * after the error must therefore have read that row itself (R10). */
static struct status *run_query(struct ddl *d, struct authority by,
                                const Sherd__V1__TableDesc *checked, const char *sql,
                                bool *out_any, char **out_row)
{
    bool is_own = false;
    TRY(try_query(d, by, checked, sql, &is_own, out_any, out_row));
    if (is_own || !*out_any || checked == nullptr || !txn_records_checks(d->x->txn) ||
        schema_owns(d->schema, checked->id)) {
        return nullptr;
    }
    is_own = true;
    TRY(try_query(d, by, checked, sql, &is_own, out_any, out_row));
    return txn_check_reads(d->f, d->x->txn);
}

struct status *query_has_rows(struct ddl *d, const Sherd__V1__TableDesc *checked, const char *sql,
                              bool *out_any)
{
    return run_query(d, d->x->env.authority, checked, sql, out_any, NULL);
}

struct status *query_first_key(struct ddl *d, const Sherd__V1__TableDesc *checked, const char *sql,
                               bool *out_any, char **out_row)
{
    return run_query(d, authority_of_system(EXEMPT_STORED_VALUES), checked, sql, out_any, out_row);
}

/* ---- scanning a table's rows with their keys ---- */

struct row_column *row_layout(struct arena *a, const Sherd__V1__TableDesc *t)
{
    struct row_column *cols = ARENA_ARRAY(a, struct row_column, t->n_columns);
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        cols[i].type = c->type;
        cols[i].typmod = c->typmod;
        cols[i].has_missing = c->has_missing;
        cols[i].missing = DATUM_NULL;
        if (c->has_missing) {
            struct row_column one = {.type = c->type, .typmod = c->typmod};
            int wanted = 0;
            if (status_consume(row_decode(slice_make(c->missing.data, c->missing.len), &one, 1,
                                          &wanted, 1, &cols[i].missing))) {
                cols[i].missing = DATUM_NULL;
            }
        }
    }
    return cols;
}

struct key_span *spans_after(struct arena *a, struct key_span *spans, int *n, struct slice after)
{
    if (after.len == 0) {
        return spans;
    }
    struct buf b = {0};
    buf_put_slice(&b, after);
    buf_put_u8(&b, 0);
    struct slice start = arena_copy(a, buf_slice(&b));
    buf_deinit(&b);
    while (*n > 0 && slice_cmp(spans[0].end, start) <= 0) {
        spans++;
        --*n;
    }
    if (*n > 0 && slice_cmp(spans[0].start, start) < 0) {
        spans[0].start = start;
    }
    return spans;
}

struct fragment rows_fragment(struct arena *a, const Sherd__V1__TableDesc *t, uint64_t version)
{
    struct fragment fr = {0};
    const Sherd__V1__IndexDesc *pk = t->indexes[0];
    fr.table_id = t->id;
    fr.index_id = pk->index_id;
    fr.schema_version = version;
    fr.nrow_columns = (int)t->n_columns;
    fr.row_columns = row_layout(a, t);
    fr.ncolumns = (int)t->n_columns;
    fr.columns = ARENA_ARRAY(a, int, t->n_columns);
    for (int i = 0; i < fr.ncolumns; i++) {
        fr.columns[i] = i;
    }
    fr.with_key = true;
    fr.limit = -1;
    fr.spans = index_spans(a, t, pk, &fr.nspans);
    return fr;
}

struct row_copy *rows_of_batch(struct arena *a, const struct fragment *fr, const struct batch *b,
                               size_t ncolumns)
{
    struct row_copy *rows = ARENA_ARRAY(a, struct row_copy, b->nrows + 1);
    for (int r = 0; r < b->nrows; r++) {
        rows[r].values = arena_alloc(a, sizeof(struct datum) * ncolumns);
        for (size_t c = 0; c < ncolumns; c++) {
            rows[r].values[c] = DATUM_NULL;
        }
        for (int c = 0; c < fr->ncolumns; c++) {
            rows[r].values[fr->columns[c]] = b->cols[c][r];
        }
        if (fr->with_key) {
            rows[r].key = datum_slice(&b->cols[b->ncols - 1][r]);
        }
    }
    return rows;
}

struct status *read_rows(struct ddl *d, struct arena *a, struct txn *txn,
                         const Sherd__V1__TableDesc *t, uint64_t version, struct slice after,
                         enum lock_mode lock, int max, struct row_copy **out, int *out_count,
                         bool *out_end)
{
    struct fragment fr = rows_fragment(a, t, version);
    fr.limit = max;
    fr.lock = lock;
    fr.spans = spans_after(a, fr.spans, &fr.nspans, after);
    struct op *op = txn_scan(a, txn, &fr, true);
    struct row_copy *rows = ARENA_ARRAY(a, struct row_copy, max);
    int n = 0;
    size_t bytes = 0;
    struct status *st = NULL;
    *out_end = false;
    while (n < max && bytes < FILL_BYTES) {
        struct batch *b;
        st = op_next(d->f, op, &b);
        if (st != NULL || b == NULL) {
            *out_end = st == NULL;
            break;
        }
        for (int r = 0; r < b->nrows && n < max; r++, n++) {
            rows[n].values = ARENA_ARRAY(a, struct datum, t->n_columns);
            for (size_t c = 0; c < t->n_columns; c++) {
                const struct datum *v = &b->cols[c][r];
                rows[n].values[c] = datum_copy(a, t->columns[c]->type, v);
                bytes += v->is_null || type_find(t->columns[c]->type)->is_inline ? 8 : v->len;
            }
            rows[n].key = arena_copy(a, datum_slice(&b->cols[b->ncols - 1][r]));
        }
    }
    op_close(op);
    *out = rows;
    *out_count = n;
    return st;
}

struct status *could_not_create(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                const struct datum *row)
{
    struct status *st = unique_violation(NULL, t, ix, row);
    struct status *out =
        status_sql(CONSTRAINT, "23505", "could not create unique index \"%s\"", ix->name);
    if (st->detail != NULL) {
        /* "Key (a)=(1) already exists." becomes "Key (a)=(1) is duplicated." */
        char *text = mem_strdup(st->detail);
        char *tail = strstr(text, " already exists.");
        if (tail != NULL) {
            *tail = '\0';
        }
        out = status_detail(out, "%s is duplicated.", text);
        mem_free(text);
    }
    status_free(st);
    return status_about_table(out, t, NULL, ix->name);
}

struct status *backfill(struct ddl *d, const Sherd__V1__TableDesc *t, const uint32_t *index_ids,
                        int count, struct txn *own)
{
    const Sherd__V1__IndexDesc **indexes = ARENA_ARRAY(d->a, const Sherd__V1__IndexDesc *, count);
    for (int i = 0; i < count; i++) {
        indexes[i] = table_index(t, index_ids[i]);
        ASSERT(indexes[i] != NULL);
    }
    return fill_indexes(
        d, &(struct fill){.from = t, .to = t, .nindexes = count, .indexes = indexes, .own = own});
}

struct status *begin_fill(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t from, uint32_t to,
                          struct txn **out_own)
{
    /* Entries that others commit would be newer than a snapshot that cannot move, and other
     * transactions would wait for the guards of this one. */
    struct txn *own = d->x->txn;
    *out_own =
        txn_has_written(own, t->id) || has_fixed_snapshot(d) || txn_has_guards(own) ? own : NULL;
    if (*out_own != NULL) {
        d->has_rows = true;
        return NULL;
    }
    return schema_note_built(d->f, d->schema, t, from, to);
}

bool is_empty_new(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    return schema_is_new(d->schema, t->id) && !txn_has_written(d->x->txn, t->id);
}

struct status *table_is_empty(struct ddl *d, const Sherd__V1__TableDesc *t, bool *out)
{
    bool has_keys = false;
    return table_contents(d, t, out, &has_keys);
}

struct status *table_contents(struct ddl *d, const Sherd__V1__TableDesc *t, bool *out_empty,
                              bool *out_has_keys)
{
    *out_empty = is_empty_new(d, t) || table_is_partitioned(t);
    *out_has_keys = !*out_empty;
    if (*out_empty || txn_has_written(d->x->txn, t->id)) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct fragment fr = rows_fragment(a, t, table_now(d, t->id)->version);
    fr.ncolumns = 0;
    fr.limit = 1;
    struct txn *look = begin_reading(d);
    struct op *scan = txn_scan(a, look, &fr, true);
    struct batch *b = NULL;
    struct status *st = op_next(d->f, scan, &b);
    *out_empty = st == NULL && b == NULL;
    *out_has_keys = !*out_empty || txn_stats(look)->scanned > 0;
    op_close(scan);
    txn_rollback(d->f, look);
    if (status_is(st, STATUS_MOVED)) { /* Another change has fenced it, before our lock. */
        status_free(st);
        return status_new(CONFLICT, "the schema was changed by another session");
    }
    return st;
}

static struct status *count_rows(struct ddl *d, struct op *scan, int64_t *out)
{
    struct batch *b = NULL;
    struct status *st = NULL;
    do {
        st = op_next(d->f, scan, &b);
        *out += st == NULL && b != NULL ? b->nrows : 0;
    } while (st == NULL && b != NULL);
    op_close(scan);
    return st;
}

struct status *check_no_newer_rows(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    struct fragment fr = rows_fragment(d->a, t, t->version);
    int64_t seen = 0, newest = 0;
    fr.ncolumns = 0;
    TRY(count_rows(d, txn_scan(d->a, d->x->txn, &fr, true), &seen));
    TRY(count_rows(d, txn_scan_exempt(d->a, d->x->txn, &fr, READ_TABLE_LOCKED), &newest));
    return seen == newest ? NULL
                          : status_new(CONFLICT,
                                       "could not serialize access: rows were added to table "
                                       "\"%s\" after the transaction's snapshot",
                                       t->name);
}

void note_index_of_newest_rows(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    if (schema_has_old_snapshot(d->schema) && !schema_is_new(d->schema, t->id)) {
        schema_hide_indexes(d->schema);
    }
}

struct status *fill_locked(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t index_id)
{
    bool is_empty = false;
    TRY(table_is_empty(d, t, &is_empty));
    note_index_of_newest_rows(d, t);
    if (is_empty) {
        return NULL;
    }
    struct txn *own;
    TRY(begin_fill(d, t, index_id, index_id + 1, &own));
    TRY(vector_index_train_locked(d, t, index_id, own));
    TRY(backfill(d, t, &index_id, 1, own));
    return own == NULL ? schema_settle(d->f, d->schema) : NULL;
}

/* ---- TRUNCATE inside a transaction ---- */

struct status *delete_all_rows(struct ddl *d, const Sherd__V1__TableDesc *t, struct txn *txn)
{
    struct buf last = {0}, b = {0};
    struct status *st = NULL;
    for (;;) {
        struct arena *a = arena_create(0);
        struct row_copy *rows;
        int n = 0;
        bool is_end = false;
        st = read_rows(d, a, txn, t, t->version, buf_slice(&last), LOCK_UPDATE,
                       index_rows_batch(t, FILL_ROWS), &rows, &n, &is_end);
        struct txn_write *ops = ARENA_ARRAY(a, struct txn_write, n * (int)t->n_indexes + 1);
        int nops = 0;
        struct index_rows *keys = NULL;
        st = st == NULL ? index_rows_repeat(d, a, t, &keys) : st;
        for (int r = 0; r < n && st == NULL; r++) {
            st = index_rows_fill(keys, a, rows[r].values);
            for (size_t k = 0; k < t->n_indexes && st == NULL; k++) {
                bool has = false;
                st = index_rows_has(keys, a, t->indexes[k], rows[r].values, &has);
                if (st != NULL || !has || t->indexes[k]->inverted) {
                    continue;
                }
                st = table_index_key(t, t->indexes[k], rows[r].values, &b);
                ops[nops].kind = SHERD__V1__OP_KIND__OP_DELETE;
                ops[nops++].key = arena_drain(a, &b);
            }
        }
        for (size_t k = 0; k < t->n_indexes && st == NULL; k++) {
            st = index_rows_delete_terms(keys, d->f, txn, t->indexes[k], rows, n);
        }
        struct txn_write_result result;
        if (st == NULL && nops > 0) {
            st = txn_write(d->f, txn, a, ops, nops, t->id, t->version, false, &result);
        }
        if (st == NULL && n > 0) {
            buf_clear(&last);
            buf_put_slice(&last, rows[n - 1].key);
        }
        arena_destroy(a);
        if (st != NULL || is_end) {
            break;
        }
    }
    buf_deinit(&last);
    buf_deinit(&b);
    if (status_is(st, STATUS_LIMIT)) {
        return status_hint(
            st,
            "The table is too large for a transactional TRUNCATE: drop it and create it again.");
    }
    return st;
}

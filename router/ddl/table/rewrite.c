/*
 * Writing all rows of a table anew: under another primary key, or with values that they have not
 * had.
 *
 * The table is locked by the transaction, so nobody else writes it (schema_readers.c). Its rows go under new
 * index ids, in small transactions of their own, while the old ones stay as they are: an abort
 * wipes the new, the commit the old. So a table may be larger than a transaction.
 *
 * Tables that lie in its buckets stay there, unless its key or their number changes (colocate.h).
 */
#include "alter.h"
#include "analyze/execute_right.h"
#include "catalog/derived/row_values.h"
#include "ddl/copy/move_plan.h"
#include "ddl/publication/publication.h"
#include "ddl/rows.h"

#include "ddl/index/index_ids.h"
#include "not_null.h"
#include "reshard.h"
#include "router_internal.h"
#include "temporary.h"
#include "using_index.h"

#include "analyze/large_use.h"
#include "catalog/routine.h"
#include "exec/exec.h"
#include "exec/write/altered_table.h"
#include "exec/write/row_trail.h"
#include "schema/schema_log.h"
#include "stats/known.h"
#include "txn/rewrite_watch.h"

#include "base/check.h"
#include "base/scoped.h"
#include "ddl/type/collations.h"
#include "txn/exempt_reads.h"

struct rewrite {
    struct ddl *d;
    const Sherd__V1__TableDesc *old;
    Sherd__V1__TableDesc *fresh;
    const struct new_value *values;
    const struct permitted **permitted; /* their expressions */
    int nvalues;
    uint64_t rows;      /* so far */
    bool counts_growth; /* The rows are written by other transactions, which have no quota. */
    struct rekeying rekeying;
    struct fill *fill;
    struct rewrite_watch watch;
    struct slice old_form, new_form; /* The packed descriptors that functions have been shown. */
};

/* ---- values ---- */

static struct status *call_session(void *ctx, const struct func_def *fn, const struct datum *args,
                                   int nargs, struct arena *a, struct datum *out)
{
    struct ddl *d = ctx;
    d->has_rows |= large_use_of_function(fn) >= LARGE_USE_MOVES ||
                   (fn->routine_id != 0 && fn->volatility == FUNC_VOLATILE);
    return env_call(&d->x->env, fn, args, nargs, a, out);
}

static uint64_t draw(void *ctx)
{
    return loop_random(fiber_loop(((struct ddl *)ctx)->f));
}

static bool is_volatile(const struct rewrite *w)
{
    bool is = false;
    for (int i = 0; i < w->nvalues; i++) {
        is |= w->values[i].value != NULL && expr_is_volatile(w->values[i].value);
    }
    return is;
}

/* The rows in the new form: their old values, and the computed ones. */
static struct status *compute(struct rewrite *w, struct arena *a, struct row_copy *rows, int n)
{
    size_t ncols = w->fresh->n_columns;
    if (w->nvalues == 0) {
        return NULL;
    }
    struct eval_ctx ctx = {.arena = a,
                           .txn_now_us = w->d->x->txn_now_us,
                           .stmt_now_us = w->d->x->stmt_now_us,
                           .random = draw,
                           .session_call = call_session,
                           .ctx = w->d};
    uint32_t *types = ARENA_ARRAY(a, uint32_t, ncols + 1);
    for (size_t c = 0; c < ncols; c++) {
        types[c] = (c < w->old->n_columns ? w->old : w->fresh)->columns[c]->type;
    }
    int step = is_volatile(w) ? 1 : BATCH_ROWS; /* One call may see what another has done. */
    for (int first = 0; first < n; first += step) {
        int count = n - first < step ? n - first : step;
        struct batch *b = batch_create(a, (int)ncols, types, count);
        struct datum *out = ARENA_ARRAY(a, struct datum, count);
        b->nrows = count;
        for (int r = 0; r < count; r++) {
            for (size_t c = 0; c < ncols; c++) {
                b->cols[c][r] = rows[first + r].values[c];
            }
        }
        for (int v = 0; v < w->nvalues; v++) {
            if (w->values[v].value == NULL) {
                int64_t id = rowids_take(w->d->f, w->d->router, count);
                for (int r = 0; r < count; r++) {
                    rows[first + r].values[w->values[v].ordinal] = datum_int(id + r);
                }
                continue;
            }
            /* As in every write, a generated value does not depend on the session's formats. */
            bool is_plain = column_is_generated(w->fresh->columns[w->values[v].ordinal]) &&
                            !expr_is_stable(w->values[v].value);
            ctx.io = is_plain ? NULL : w->d->x->env.io;
            TRY(permitted_eval(&ctx, w->permitted[v], b, NULL, count, out));
            for (int r = 0; r < count; r++) { /* the batch keeps the old ones */
                rows[first + r].values[w->values[v].ordinal] = out[r];
            }
            if (w->values[v].is_added) {
                memcpy(b->cols[w->values[v].ordinal], out, sizeof(*out) * (size_t)count);
            }
        }
        TRY(fiber_check(w->d->f));
    }
    return NULL;
}

static struct status *check_not_null(const Sherd__V1__TableDesc *t, const struct datum *row)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (row[i].is_null && t->columns[i]->not_null && !t->columns[i]->dropped) {
            return status_about_table(status_sql(CONSTRAINT, "23502",
                                           "column \"%s\" of relation \"%s\" contains null values",
                                           t->columns[i]->name, t->name),
                                t, t->columns[i]->name, NULL);
        }
    }
    return NULL;
}

static uint64_t stored_size(struct arena *a, const Sherd__V1__TableDesc *t,
                            const struct row_copy *rows, int n)
{
    SCOPED_BUF(row);
    const struct row_column *layout = row_layout(a, t);
    uint64_t bytes = 0;
    for (int r = 0; r < n; r++) {
        buf_clear(&row);
        row_encode(&row, layout, (int)t->n_columns, rows[r].values);
        bytes += row.len;
    }
    return bytes;
}

/* As the cursors know them. */
static struct slice *keys_of(struct arena *a, const Sherd__V1__TableDesc *t,
                             const struct row_copy *rows, int n)
{
    SCOPED_BUF(key);
    struct slice *keys = ARENA_ARRAY(a, struct slice, n);
    for (int r = 0; r < n; r++) {
        buf_clear(&key);
        row_trail_put_key(&key, t, rows[r].values);
        keys[r] = arena_copy(a, buf_slice(&key));
    }
    return keys;
}

static struct status *clear_dropped_fields(const struct rewrite *w, struct arena *a,
                                           struct row_copy *rows, int n)
{
    bool is_changed = false;
    for (size_t c = 0; c < w->old->n_columns; c++) {
        type_oid type = w->old->columns[c]->type;
        bool may_have = !w->old->columns[c]->dropped && row_type_in(w->d->catalog, type) != NULL;
        for (int r = 0; may_have && r < n; r++) {
            TRY(row_clear_dropped(w->d->catalog, a, type, &rows[r].values[c], &is_changed));
        }
    }
    return NULL;
}

static struct status *change_rows(void *ctx, struct arena *a, struct row_copy *rows, int n)
{
    struct rewrite *w = ctx;
    w->rows += (uint64_t)n;
    if (w->rows >= BATCH_ROWS || is_volatile(w)) { /* it may take long */
        TRY(schema_admit_readers(w->d->f, w->d->schema));
    }
    uint64_t before = w->counts_growth ? stored_size(a, w->old, rows, n) : 0;
    int watched = w->rekeying.trail != NULL ? n : 0;
    const struct slice *old_keys = keys_of(a, w->old, rows, watched);
    TRY(clear_dropped_fields(w, a, rows, n));
    txn_watch_writes(w->d->x->txn, &w->watch.writes); /* A write to the old rows would be lost. */
    struct status *computed = compute(w, a, rows, n);
    txn_end_watch(w->d->x->txn);
    if (w->watch.is_read_after_insert) {
        status_free(computed);
        return altered_error(w->old);
    }
    TRY(computed);
    TRY(w->watch.writes.is_written ? altered_error(w->old) : NULL);
    for (int r = 0; r < n; r++) {
        TRY(check_not_null(w->fresh, rows[r].values));
    }
    const struct slice *new_keys = keys_of(a, w->fresh, rows, watched);
    for (int r = 0; r < watched; r++) {
        TRY(row_trail_rekey(&w->rekeying, old_keys[r], new_keys[r]));
    }
    uint64_t after = w->counts_growth ? stored_size(a, w->fresh, rows, n) : 0;
    return after > before
               ? txn_may_grow(w->d->f, w->d->x->txn, w->fresh->id, after - before, after - before)
               : NULL;
}

/* ---- tables ---- */

static uint32_t moved_index(const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *fresh,
                            uint32_t index_id)
{
    for (size_t i = 0; i < old->n_indexes; i++) {
        if (old->indexes[i]->index_id == index_id) {
            return fresh->indexes[i]->index_id;
        }
    }
    return index_id;
}

/* Foreign keys know the index that they look into by its id. */
struct status *move_references(struct ddl *d, const Sherd__V1__TableDesc *old,
                               Sherd__V1__TableDesc *fresh)
{
    for (size_t i = 0; i < old->n_referenced_by; i++) {
        bool is_self = old->referenced_by[i] == old->id;
        const Sherd__V1__TableDesc *by = catalog_table_by_id(d->catalog, old->referenced_by[i]);
        Sherd__V1__TableDesc *next = fresh;
        if (by == NULL) {
            continue;
        }
        if (!is_self) {
            TRY(copy_table(d, by, &next));
        }
        for (size_t k = 0; k < next->n_constraints; k++) {
            Sherd__V1__ConstraintDesc *c = next->constraints[k];
            if (c->ref_table_id == old->id) {
                c->ref_index_id = moved_index(old, fresh, c->ref_index_id);
            }
        }
        if (!is_self) {
            struct slice key = key_id4(d, "table/", next->id);
            ddl_raise_version(d, next);
            ddl_compare(d, key);
            ddl_put(d, key, next);
        }
    }
    return NULL;
}

/* TRUNCATE leaves each index in its place, so that reads in the past can reach behind it. */
static struct status *renumber(struct ddl *d, const Sherd__V1__TableDesc *t,
                               Sherd__V1__TableDesc *fresh, bool is_truncation)
{
    TRY(index_ids_admit_rewrite(fresh));
    for (size_t i = 0; i < fresh->n_indexes; i++) {
        TRY(index_set_order(d, fresh, fresh->indexes[i]));
    }
    colocation_refit(d, t, fresh);
    for (size_t i = 0; i < fresh->n_indexes; i++) {
        Sherd__V1__IndexDesc *ix = fresh->indexes[i];
        if (is_truncation && !ix->is_colocated) {
            ix->index_id = fresh->next_index_id++;
        } else {
            index_renumber(d, fresh, ix);
        }
        ix->usable_from = is_empty_new(d, t) ? ix->usable_from : INDEX_USABLE_BY_MAKER;
    }
    return NULL;
}

void rewrite_wipe_old(struct ddl *d, const Sherd__V1__TableDesc *t,
                      const Sherd__V1__TableDesc *fresh, uint32_t to)
{
    uint32_t first = to;
    for (size_t i = 0; i < t->n_indexes; i++) {
        first = t->indexes[i]->index_id < first ? t->indexes[i]->index_id : first;
    }
    /* If the buckets stay, only the new descriptor may say that they are shared. */
    schema_wipe(d->schema, table_home(fresh) == table_row_head(t) ? fresh : t, first, to);
}

/* Puts `fresh` with new ids for all indexes; what lies under the old ones goes at the commit.
 * out_empty is NULL for a TRUNCATE. */
static struct status *move_keys(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__TableDesc *fresh, const struct new_value *values, int n,
                                bool *out_empty)
{
    ASSERT(t->n_indexes == fresh->n_indexes);
    bool has_keys = !is_empty_new(d, t);
    ddl_raise_version(d, fresh);
    TRY(renumber(d, t, fresh, out_empty == NULL));
    TRY(out_empty != NULL ? logging_check_new_keys(d, t, fresh, values, n) : NULL);
    TRY(move_references(d, t, fresh));
    struct slice key = key_id4(d, "table/", t->id);
    ddl_compare(d, key);
    ddl_put(d, key, fresh);
    if (fresh->colocate_with != 0 && fresh->colocate_with != t->colocate_with) {
        TRY(colocation_touch_host(d, fresh->colocate_with));
    }
    if (table_row_head(fresh) != table_row_head(t) &&
        (fresh->hash_buckets > 0 || fresh->sharding != t->sharding)) {
        TRY(sharding_request_anew(d, fresh));
    }
    TRY(ddl_apply(d));
    TRY(out_empty != NULL ? table_contents(d, t, out_empty, &has_keys) : NULL);
    if (has_keys) {
        rewrite_wipe_old(d, t, fresh, t->next_index_id);
    }
    return NULL;
}

struct status *renew_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TableDesc *fresh;
    TRY(copy_table(d, t, &fresh));
    return move_keys(d, t, fresh, NULL, 0, NULL);
}

/* As in PostgreSQL, pg_stats loses a column with the commit that replaces its values. */
static struct status *forget_statistics(struct ddl *d, const Sherd__V1__TableDesc *t,
                                        const struct new_value *values, int n)
{
    struct slice key = key_id4(d, STATS_PREFIX, t->id), stored = {0};
    if (n == 0 || (!schema_logged_value(d->schema, key, &stored) &&
                   !meta_get(d->router->meta, key, &stored, NULL))) {
        return NULL;
    }
    Sherd__V1__TableStats *m = NULL;
    TRY(pb_unpack(&sherd__v1__table_stats__descriptor, d->a, stored, (void **)&m));
    size_t kept = 0;
    for (size_t i = 0; i < m->n_columns; i++) {
        bool is_replaced = false;
        for (int v = 0; v < n; v++) {
            is_replaced |= (uint32_t)values[v].ordinal == m->columns[i]->ordinal;
        }
        m->columns[kept] = m->columns[i];
        kept += !is_replaced;
    }
    if (kept < m->n_columns) {
        m->n_columns = kept;
        m->n_groups = 0;
        ddl_put_bytes(d, key, pb_pack_in(m, d->a));
        return ddl_apply(d);
    }
    return NULL;
}

/* It asks the catalog, because an exception handler may have undone an earlier call. */
static struct status *show_new_rows(struct rewrite *w)
{
    struct ddl *d = w->d;
    SCOPED_ARENA(a);
    ddl_refresh_catalog(d);
    const Sherd__V1__TableDesc *shown = catalog_table_by_id(d->catalog, w->old->id);
    if (shown == NULL) {
        return altered_error(w->old);
    }
    struct slice form = pb_pack_in(shown, a);
    if (!slice_eq(form, w->old_form)) {
        return slice_eq(form, w->new_form) ? NULL : altered_error(w->old);
    }
    TRY(move_references(d, shown, w->fresh));
    TRY(commit_table(d, w->fresh));
    w->new_form = pb_pack_in(table_now(d, w->old->id), d->a);
    return NULL;
}

static struct status *admit_inserts(struct fiber *f, struct rewrite_watch *watch)
{
    struct rewrite *w = CONTAINER_OF(watch, struct rewrite, watch);
    struct fiber *outer = w->d->f;
    watch->has_inserts = w->d->has_rows = true;
    w->fill->own = w->d->x->txn;
    w->d->f = f;
    struct status *st = show_new_rows(w);
    w->d->f = outer;
    return st;
}

/* Users' functions may read the table while it is filled. Until that ends, the transaction's catalog
 * therefore points to the old rows, in which new columns are NULL. */
static struct status *fill_showing_old_rows(struct ddl *d, struct rewrite *w)
{
    Sherd__V1__TableDesc *shown = NULL, *fresh = w->fresh;
    TRY(copy_table(d, w->old, &shown));
    shown->version = fresh->version;
    shown->next_index_id = fresh->next_index_id;
    for (size_t i = shown->n_columns; i < fresh->n_columns; i++) {
        *add_column(d, shown) = *fresh->columns[i];
    }
    TRY(move_references(d, fresh, shown));
    TRY(commit_table(d, shown));
    w->old_form = pb_pack_in(table_now(d, fresh->id), d->a);
    TRY(fill_indexes(d, w->fill));
    return show_new_rows(w);
}

static struct status *rewrite_alone(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    Sherd__V1__TableDesc *fresh, const struct new_value *values,
                                    int n)
{
    bool is_empty = false;
    bool keeps_values = true, calls_routine = false;
    const struct permitted **permitted = ARENA_ARRAY(d->a, const struct permitted *, n + 1);
    for (int i = 0; i < n; i++) {
        if (values[i].value != NULL) {
            TRY(expr_permit(&d->x->env, values[i].value, &permitted[i]));
            keeps_values &= values[i].is_relabeled;
            calls_routine |= expr_calls_routine(values[i].value);
        }
    }
    TRY(move_keys(d, t, fresh, values, n, &is_empty));
    TRY(forget_statistics(d, t, values, n));
    struct rewrite w = {
        .d = d, .old = t, .fresh = fresh, .values = values, .permitted = permitted, .nvalues = n};
    w.rekeying = row_trail_begin_rekeying(d->x->deferred, t->id);
    if (is_empty) {
        return row_trail_end_rekeying(&w.rekeying);
    }
    struct fill fill = {.from = t,
                        .to = fresh,
                        .nindexes = (int)fresh->n_indexes,
                        .indexes = (const Sherd__V1__IndexDesc *const *)fresh->indexes,
                        .change = change_rows,
                        .ctx = &w};
    TRY(begin_fill(d, fresh, t->next_index_id, fresh->next_index_id, &fill.own));
    bool is_apart = fill.own == NULL;
    w.fill = &fill;
    w.watch = (struct rewrite_watch){.writes.table_id = t->id,
                                     .first_new_index = fresh->indexes[0]->index_id,
                                     .home = table_home(fresh),
                                     .admit_inserts = admit_inserts};
    w.new_form = pb_pack_in(table_now(d, t->id), d->a);
    w.counts_growth = n > 0 && is_apart && txn_has_quota(d->x->txn);
    d->repeats_index_calls = keeps_values;
    struct status *filled = calls_routine ? fill_showing_old_rows(d, &w) : fill_indexes(d, &fill);
    d->repeats_index_calls = false;
    TRY(filled);
    TRY(row_trail_end_rekeying(&w.rekeying));
    return is_apart ? schema_settle(d->f, d->schema) : NULL;
}

struct status *rewrite_table(struct ddl *d, const Sherd__V1__TableDesc *t,
                             Sherd__V1__TableDesc *fresh, const struct new_value *values, int n)
{
    struct table_set guests = colocation_guests(d, t, true);
    colocation_lock_followers(d, t, fresh, &guests);
    TRY(rewrite_alone(d, t, fresh, values, n));
    return colocation_follow(d, t->id, &guests);
}

void rekey_descriptor(struct ddl *d, Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *pk)
{
    const Sherd__V1__IndexDesc *old = t->hidden_primary_key ? NULL : t->indexes[0];
    t->hidden_primary_key = false;
    t->indexes[0] = pk;
    for (size_t i = 0; i < pk->n_columns; i++) {
        not_null_set(d, t, t->columns[pk->columns[i]->ordinal]);
    }
    if (old != NULL) {
        comments_forget(d, CLASS_PG_CLASS, old->oid, 0);
        comments_forget(d, CLASS_PG_CONSTRAINT, old->oid, 0);
        if (strcmp(old->name, pk->name) == 0) {
            return;
        }
        ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, old->name));
    }
    for (size_t i = 0; old == NULL && i < t->n_columns; i++) {
        if (strcmp(t->columns[i]->name, "sherd_rowid") == 0 && t->partition_key == NULL) {
            t->columns[i]->attnum = 0; /* it leaves no gap in the catalogs */
            t->columns[i]->dropped = true;
            t->columns[i]->not_null = false;
        }
    }
    struct slice name_key = key_rel_name(d, t->database_id, t->schema_id, pk->name);
    ddl_must_not_exist(d, name_key);
    ddl_put_bytes(d, name_key, rel_value(d, 'i', t->id));
}

struct status *rekey_is_worth_moving(struct ddl *d, const Sherd__V1__TableDesc *t, bool *out)
{
    enum { FEW_ROWS = 100 };
    if (t->changing_job != 0) {
        return schema_wait_for_job(d->f, d->schema, t->changing_job);
    }
    struct txn_options o = {.isolation = TXN_READ_COMMITTED};
    struct txn *look = txn_begin_apart(d->router, READ_CHOOSES_METHOD, &o);
    struct row_copy *rows;
    int n;
    bool is_end = true;
    struct status *st = read_rows(d, d->a, look, t, t->version, slice_str(""), LOCK_NONE, FEW_ROWS,
                                  &rows, &n, &is_end);
    txn_rollback(d->f, look);
    *out = !is_end;
    return st;
}

struct status *rekey_online(struct ddl *d, const Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *pk)
{
    Sherd__V1__TableDesc *fresh;
    TRY(copy_table(d, t, &fresh));
    rekey_descriptor(d, fresh, pk);
    colocation_refit(d, t, fresh);
    /* Every index entry gets the new key, and the job that writes them has no quota. */
    TRY(txn_may_grow(d->f, d->x->txn, t->id, 0, 0));
    struct rekeying unreported = row_trail_begin_rekeying(d->x->deferred, t->id);
    TRY(row_trail_end_rekeying(&unreported));
    return move_table(d, t, fresh);
}

struct status *rekey(struct ddl *d, const Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *pk)
{
    Sherd__V1__TableDesc *fresh;
    bool is_beside = false, is_in_place;
    TRY(move_is_possible(d, t) && !colocation_ties_key(d, t)
            ? rekey_is_worth_moving(d, t, &is_beside)
            : NULL);
    TRY(adopt_key(d, &t, pk, is_beside, &is_in_place));
    if (is_in_place) {
        return NULL;
    }
    if (is_beside && move_is_possible(d, t)) {
        return rekey_online(d, t, pk);
    }
    TRY(copy_table(d, t, &fresh));
    rekey_descriptor(d, fresh, pk);
    TRY(using_index_warn_of_rewrite(d, t));
    return rewrite_table(d, t, fresh, NULL, 0);
}

struct status *unkey(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TableDesc *fresh;
    uint32_t oid;
    TRY(copy_table(d, t, &fresh));
    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
    Sherd__V1__IndexDesc *pk = fresh->indexes[0];
    Sherd__V1__ColumnDesc *c =
        t->partition_key != NULL ? find_column(fresh, "sherd_rowid") : add_column(d, fresh);
    c->name = arena_strdup(d->a, "sherd_rowid");
    c->type = TYPE_INT8;
    c->not_null = true;
    fresh->hidden_primary_key = true;
    fresh->hash_columns = 0;
    ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, pk->name));
    pk->oid = oid;
    pk->name = arena_printf(d->a, "%.50s_rowid", t->name);
    pk->constraint = pk->is_incomplete = false;
    pk->parent_oid = 0;
    pk->n_included = 0;
    pk->n_columns = 1;
    pk->columns[0]->ordinal = c->ordinal;
    pk->columns[0]->desc = pk->columns[0]->nulls_first = false;
    pk->columns[0]->collation = 0;
    struct new_value ids = {.ordinal = c->ordinal};
    return rewrite_table(d, t, fresh, &ids, 1);
}

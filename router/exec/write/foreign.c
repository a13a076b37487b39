/*
 * Foreign keys. A new reference: the parent's key must exist and is locked KEY SHARE (OP_EXISTS),
 * and so is the parent's row if that key is an entry of a secondary index (parent_rows.h). A
 * key that goes away or changes: no child may have it. With an index on the child's columns that is
 * one span that must be empty (OP_ABSENT); without one the child is scanned when the statement's
 * writes are done. CASCADE and its kin, and what has to wait for them: foreign_action.c.
 */
#include "foreign.h"

#include "analyze/analyze.h"
#include "analyze/expr/row_collation.h"
#include "analyze/partition_tree.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/store/key_order.h"
#include "base/turn.h"
#include "catalog/collation.h"
#include "catalog/partition.h"
#include "exec/trigger/triggers.h"
#include "foreign_group.h"
#include "parent_rows.h"
#include "routing.h"
#include "sql/codec.h"
#include "sql/collator.h"
#include "stats/usage.h"
#include "txn/exempt_reads.h"

#include <math.h>

/* The values of a key, in the order of the constraint's columns. */
struct key {
    int n;
    type_oid types[FOREIGN_COLUMNS_MAX];
    struct datum values[FOREIGN_COLUMNS_MAX];
};

static const struct catalog *catalog_of(const struct run *r, const struct foreign_key *fk)
{
    return fk->catalog != NULL ? fk->catalog : run_catalog(r);
}

static void key_of_row(const Sherd__V1__TableDesc *t, size_t n, const uint32_t *ordinals,
                       const struct datum *row, struct key *out)
{
    ASSERT(n <= FOREIGN_COLUMNS_MAX);
    out->n = (int)n;
    for (size_t k = 0; k < n; k++) {
        out->types[k] = t->columns[ordinals[k]]->type;
        out->values[k] = row[ordinals[k]];
    }
}

static void key_of_child(const struct foreign_key *fk, const struct datum *row, struct key *out)
{
    key_of_row(fk->child, fk->desc->n_ordinals, fk->desc->ordinals, row, out);
}

static void key_of_parent(const struct foreign_key *fk, const struct datum *row, struct key *out)
{
    key_of_row(fk->parent, fk->desc->n_ref_ordinals, fk->desc->ref_ordinals, row, out);
}

/* Only MATCH FULL checks such a key. No parent can have it. */
static bool is_partly_null(const struct key *key)
{
    for (int k = 0; k < key->n; k++) {
        if (key->values[k].is_null) {
            return true;
        }
    }
    return false;
}

static struct status *cast_value(struct writer *w, type_oid from, type_oid to, struct datum in,
                                 struct datum *out)
{
    struct expr *c = expr_const(w->a, from, in), *cast;
    c->typmod = c->location = -1;
    TRY(expr_cast(w->a, NULL, c, to, -1, CAST_ASSIGNMENT, &cast));
    struct eval_ctx ev = w->r->eval;
    ev.arena = w->a;
    return expr_eval_const(&ev, cast, out);
}

/* The cast rounds, but `=` between the two types does not. */
static bool cast_rounds(type_oid from, type_oid to)
{
    if (to == TYPE_INT2 || to == TYPE_INT4 || to == TYPE_INT8) {
        return from == TYPE_NUMERIC || from == TYPE_FLOAT4 || from == TYPE_FLOAT8;
    }
    return to == TYPE_DATE || (to == TYPE_FLOAT4 && from == TYPE_FLOAT8);
}

/* A value of one side's type as the other side's. *out_fits false: no value of that type equals it. */
static struct status *convert(struct writer *w, type_oid from, type_oid to, struct datum in,
                              struct datum *out, bool *out_fits)
{
    *out = in;
    *out_fits = true;
    if (from == to) {
        return NULL;
    }
    struct status *st = cast_value(w, from, to, in, out);
    if (st != NULL && (strncmp(st->sqlstate, "22", 2) == 0 || strcmp(st->sqlstate, "0A000") == 0)) {
        status_free(st); /* out of range, or NaN */
        *out_fits = false;
        return NULL;
    }
    if (st == NULL && cast_rounds(from, to)) {
        struct datum back;
        TRY(cast_value(w, to, from, *out, &back));
        *out_fits = type_compare(from, &in, &back) == 0;
    }
    return st;
}

/* The key as the leading columns of an index of t; `ordinals` are t's columns of the key. */
static struct status *key_for_index(struct writer *w, const struct key *key,
                                    const Sherd__V1__TableDesc *t, const uint32_t *ordinals,
                                    const Sherd__V1__IndexDesc *ix, struct datum *out,
                                    bool *out_fits)
{
    *out_fits = true;
    for (int p = 0; p < key->n; p++) {
        uint32_t want = ix->columns[p]->ordinal;
        for (int k = 0; k < key->n && *out_fits; k++) {
            if (ordinals[k] == want) {
                TRY(convert(w, key->types[k], t->columns[want]->type, key->values[k], &out[p],
                            out_fits));
            }
        }
    }
    return NULL;
}

/* ---- errors ---- */

struct status *foreign_mixture(const Sherd__V1__TableDesc *t, const Sherd__V1__ConstraintDesc *c)
{
    return status_about_table(
        status_detail(
            status_sql(CONSTRAINT, "23503",
                       "insert or update on table \"%s\" violates foreign key constraint \"%s\"",
                       t->name, c->name),
            "MATCH FULL does not allow mixing of null and nonnull key values."),
        t, NULL, c->name);
}

static void key_text(const struct type_io *io, const Sherd__V1__TableDesc *t, size_t n,
                     const uint32_t *ordinals, const struct datum *row, struct buf *names,
                     struct buf *values)
{
    for (size_t i = 0; i < n; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ordinals[i]];
        buf_printf(names, "%s%s", i > 0 ? ", " : "", c->name);
        buf_printf(values, "%s", i > 0 ? ", " : "");
        type_output(io, c->type, &row[ordinals[i]], values);
    }
    buf_put_u8(names, 0);
    buf_put_u8(values, 0);
}

static struct status *foreign_still_referenced(const struct type_io *io,
                                               const struct foreign_key *fk,
                                               const struct datum *row)
{
    struct buf names = {0}, values = {0};
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    key_text(io, fk->parent, c->n_ref_ordinals, c->ref_ordinals, row, &names, &values);
    struct status *st = status_sql(
        CONSTRAINT, "23503",
        "update or delete on table \"%s\" violates foreign key constraint \"%s\" on table \"%s\"",
        fk->parent->name, c->name, fk->child->name);
    st = status_detail(st, "Key (%s)=(%s) is still referenced from table \"%s\".",
                       (char *)names.data, (char *)values.data, fk->child->name);
    buf_deinit(&names);
    buf_deinit(&values);
    return status_about_table(st, fk->child, NULL, c->name);
}

static struct status *foreign_missing(const struct type_io *io, const struct foreign_key *fk,
                                      const struct datum *row)
{
    struct buf names = {0}, values = {0};
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    key_text(io, fk->child, c->n_ordinals, c->ordinals, row, &names, &values);
    struct status *st =
        status_sql(CONSTRAINT, "23503",
                   "insert or update on table \"%s\" violates foreign key constraint \"%s\"",
                   fk->child->name, c->name);
    st = status_detail(st, "Key (%s)=(%s) is not present in table \"%s\".", (char *)names.data,
                       (char *)values.data, fk->parent->name);
    buf_deinit(&names);
    buf_deinit(&values);
    return status_about_table(st, fk->child, NULL, c->name);
}

/* ---- is there a parent? ---- */

/* The leaf that would have the key, and its index. Where there is none the partitioned table stays,
 * which has no keys at all. */
static struct status *find_leaf(struct writer *w, const struct foreign_key *fk,
                                const struct datum *values, const Sherd__V1__TableDesc **t,
                                const Sherd__V1__IndexDesc **ix)
{
    struct datum key[PARTITION_KEYS_MAX];
    const struct partition *p;
    struct datum *parent = ARENA_ARRAY(w->a, struct datum, fk->parent->n_columns + 1);
    for (size_t c = 0; c < fk->parent->n_columns; c++) {
        parent[c] = DATUM_NULL;
    }
    for (size_t k = 0; k < (*ix)->n_columns; k++) {
        parent[(*ix)->columns[k]->ordinal] = values[k];
    }
    TRY(partition_route(fk->parent_tree, &w->r->eval, w->a, batch_of_row(w->a, fk->parent, parent),
                        0, key, &p));
    if (p->key == NULL) {
        *t = p->table;
        *ix = partition_index(catalog_of(w->r, fk), p->table, (*ix)->oid);
    }
    return NULL;
}

/* Adds the operation that the parent has the key; child: the row that refers with it, for the error.
 * A key that is not the primary key is added to *io_rows too. *out_fits false: nothing was added,
 * because no parent can have the key, or because it needs io_rows and that is NULL. */
static struct status *add_exists(struct writer *w, const struct foreign_key *fk,
                                 const struct key *key, struct datum *child,
                                 struct parent_rows **io_rows, bool *out_fits)
{
    const Sherd__V1__TableDesc *t = fk->parent;
    const Sherd__V1__IndexDesc *ix = fk->parent_index;
    struct datum values[FOREIGN_COLUMNS_MAX];
    *out_fits = !is_partly_null(key);
    TRY(*out_fits ? key_for_index(w, key, t, fk->desc->ref_ordinals, ix, values, out_fits) : NULL);
    if (!*out_fits) {
        return NULL;
    }
    TRY(fk->parent_tree != NULL ? find_leaf(w, fk, values, &t, &ix) : NULL);
    if (!ix->primary && io_rows == NULL) {
        *out_fits = false;
        return NULL;
    }
    SCOPED_BUF(bytes);
    TRY(index_prefix_key(t, ix, key->n, values, &bytes));
    if (key_set_add(&w->seen_parents, buf_slice(&bytes), NULL)) {
        struct write_op *op = writer_add(w, PHASE_CHECK, SHERD__V1__OP_KIND__OP_EXISTS,
                                         arena_copy(w->a, buf_slice(&bytes)), slice_make(NULL, 0));
        op->fk = fk;
        op->row = child;
        op->op.lock = LOCK_KEY_SHARE;
        if (!ix->primary && !table_is_partitioned(t)) {
            parent_rows_add(w, io_rows, t, ix, op->op.key);
        }
    }
    return NULL;
}

/* Sends the checks that w has gathered, and nothing else: whether all hold. */
static struct status *writer_ask(struct writer *w, bool *out_holds)
{
    const struct op_list *l = &w->phases[PHASE_CHECK];
    struct txn_write *ops = ARENA_ARRAY(w->a, struct txn_write, l->n + 1);
    int n = 0;
    for (const struct op_chunk *c = l->first; c != NULL; c = c->next) {
        for (int i = 0; i < c->n; i++) {
            ops[n++] = c->ops[i].op;
        }
    }
    if (n > 0 &&
        ops->kind == SHERD__V1__OP_KIND__OP_ABSENT) { /* Others lock, in the order of the rows. */
        key_sort(ops, (size_t)n, sizeof(*ops), offsetof(struct txn_write, key));
    }
    struct txn_write_result res = {.conflict_op = -1};
    TRY(n == 0 ? NULL
               : txn_write(w->r->f, w->r->x->txn, w->a, ops, n, w->t->table->id,
                           w->t->table->version, false, &res));
    *out_holds = !res.failed;
    return NULL;
}

static struct status *has_parent(struct run *r, struct arena *a, const struct key_check *c,
                                 const struct key *key, bool *out)
{
    struct writer w;
    struct parent_rows *rows = NULL;
    writer_init(&w, r, c->t, a);
    TRY(add_exists(&w, c->fk, key, NULL, &rows, out));
    if (!*out) {
        return NULL;
    }
    TRY(parent_rows_lock(&w, rows, out));
    TRY(writer_ask(&w, out)); /* also if the row is gone, since another may have the key now */
    return *out ? parent_rows_lock(&w, rows, out) : NULL;
}

/* ---- are there children? ---- */

/* The entries that children with the key have in fk->child_index. Its start is empty if no child can
 * have the key. */
static struct status *span_of_children(struct writer *w, const struct foreign_key *fk,
                                       const struct key *key, struct key_span *out)
{
    struct datum values[FOREIGN_COLUMNS_MAX];
    bool fits;
    *out = (struct key_span){0};
    TRY(key_for_index(w, key, fk->child, fk->desc->ordinals, fk->child_index, values, &fits));
    if (!fits) {
        return NULL;
    }
    usage_scan(w->r->x->env.router, fk->child, fk->child_index);
    SCOPED_BUF(bytes);
    TRY(index_prefix_key(fk->child, fk->child_index, key->n, values, &bytes));
    out->start = arena_copy(w->a, buf_slice(&bytes));
    bool has_end = key_prefix_end(&bytes);
    ASSERT(has_end); /* ids are not all 0xFF */
    out->end = arena_copy(w->a, buf_slice(&bytes));
    return NULL;
}

/* Adds the operation that no child has the key; parent: the row that had it, for the error. */
static struct status *add_absent(struct writer *w, const struct foreign_key *fk,
                                 const struct key *key, struct datum *parent)
{
    struct key_span span;
    TRY(span_of_children(w, fk, key, &span));
    if (span.start.len > 0) {
        struct write_op *op =
            writer_add(w, PHASE_CHECK, SHERD__V1__OP_KIND__OP_ABSENT, span.start, span.end);
        op->fk = fk;
        op->row = parent;
    }
    return NULL;
}

/* The condition that the child's column has the value which one of the keys has at position k. */
static struct status *is_among(struct writer *w, struct expr *column, const struct key *keys,
                               int nkeys, int k, struct expr **out)
{
    struct expr **args = ARENA_ARRAY(w->a, struct expr *, nkeys + 1);
    args[0] = column;
    for (int i = 0; i < nkeys; i++) {
        struct datum value;
        bool fits;
        TRY(convert(w, keys[i].types[k], column->type, keys[i].values[k], &value, &fits));
        args[i + 1] = expr_const(w->a, column->type, fits ? value : DATUM_NULL);
        args[i + 1]->typmod = -1;
    }
    *out = expr_bool(w->a, EXPR_IN, nkeys + 1, args);
    return NULL;
}

/* The same under a nondeterministic collation, which only a router can compute. */
static struct status *is_among_collated(struct writer *w, const char *locale, struct expr *column,
                                        const struct key *keys, int nkeys, int k, struct expr **out)
{
    TRY(is_among(w, column, keys, nkeys, k, out));
    for (int i = 0; i <= nkeys; i++) {
        struct expr **args = ARENA_ARRAY(w->a, struct expr *, 2), **operand = &(*out)->args[i];
        args[0] = *operand;
        args[1] = expr_const(w->a, TYPE_TEXT, datum_bytes(slice_str(locale)));
        *operand = expr_call(w->a, func_by_id(FUNC_ID_COLLATED_KEY), TYPE_BYTEA, 2, args);
        if (i > 0) {
            struct eval_ctx ev = {.arena = w->a};
            struct datum value;
            TRY(expr_eval_const(&ev, *operand, &value));
            *operand = expr_const(w->a, TYPE_BYTEA, value);
        }
    }
    return NULL;
}

bool foreign_ignores_fields(const struct catalog *c, const struct foreign_key *fk, uint32_t ordinal)
{
    SCOPED_ARENA(a);
    const Sherd__V1__IndexDesc *ix = fk->parent_index;
    bool ignores =
        ix != NULL && row_type_equates_by(c, a, fk->child->columns[ordinal]->type) != NULL;
    for (size_t i = 0; ignores && i < ix->n_columns; i++) {
        ignores = locale_name(ix->columns[i]->locale)[0] != '(';
    }
    return ignores;
}

/* Makes the fragment read the child's columns of the key, and compare them with it. With several
 * keys each column is compared on its own, so mixtures of the keys pass too. */
static struct status *filter_by_keys(struct writer *w, const struct foreign_key *fk,
                                     const struct key *key, int nkeys, struct fragment *fr,
                                     struct expr **io_on_router)
{
    struct arena *a = w->a;
    fr->columns = ARENA_ARRAY(a, int, key->n + 1);
    for (size_t o = 0; o < fk->child->n_columns; o++) {
        for (int k = 0; k < key->n; k++) {
            if (fk->desc->ordinals[k] != o) {
                continue;
            }
            if (fr->ncolumns == 0 || fr->columns[fr->ncolumns - 1] != (int)o) {
                fr->columns[fr->ncolumns++] = (int)o;
            }
            type_oid type = fk->child->columns[o]->type, lt, rt, result;
            struct expr *column = expr_column(a, type, -1, fr->ncolumns - 1);
            const char *locale = column_equates_by(run_catalog(w->r), a, fk->child->columns[o]);
            if (locale != NULL && !key->values[k].is_null &&
                !foreign_ignores_fields(run_catalog(w->r), fk, (uint32_t)o)) {
                TRY(is_among_collated(w, locale, column, key, nkeys, k, &column));
                *io_on_router = expr_and(a, *io_on_router, column);
                continue;
            }
            if (nkeys > 1) {
                TRY(is_among(w, column, key, nkeys, k, &column));
                fr->filter = expr_and(a, fr->filter, column);
                continue;
            }
            if (key->values[k].is_null) {
                fr->filter = expr_and(a, fr->filter, expr_bool(a, EXPR_IS_NULL, 1, &column));
                continue;
            }
            const struct func_def *eq;
            TRY(func_resolve_op(slice_str("="), type, key->types[k], &eq, &lt, &rt, &result));
            struct expr **args = ARENA_ARRAY(a, struct expr *, 2);
            args[0] = column;
            args[1] = expr_const(a, key->types[k], key->values[k]);
            args[1]->typmod = -1;
            TRY(expr_cast(a, NULL, args[0], lt, -1, CAST_IMPLICIT, &args[0]));
            TRY(expr_cast(a, NULL, args[1], rt, -1, CAST_IMPLICIT, &args[1]));
            fr->filter = expr_and(a, fr->filter, expr_call(a, eq, TYPE_BOOL, 2, args));
        }
    }
    return NULL;
}

/* Counts the rows that have the key now, up to `limit` (-1: all). The child is not partitioned.
 * There may be several keys if it has no index on them. out_row, unless it is NULL, gets the primary
 * key of one of them; the caller is then about to lock that row, and the scan is not validated. */
static struct status *scan_children(struct writer *w, const struct foreign_key *fk,
                                    const struct key *key, int nkeys, int64_t limit,
                                    uint64_t *io_count, struct slice *out_row)
{
    const Sherd__V1__TableDesc *t = fk->child;
    const Sherd__V1__IndexDesc *ix = fk->child_index != NULL ? fk->child_index : t->indexes[0];
    struct key_span span;
    struct fragment fr = {.table_id = t->id,
                          .index_id = ix->index_id, /* not 1 after ADD PRIMARY KEY */
                          .schema_version = t->version,
                          .usable_from = ix->usable_from,
                          .is_lookup = !ix->primary,
                          .row_place = index_row_place(t, ix),
                          .with_key = out_row != NULL,
                          .limit = limit,
                          .nspans = 1,
                          .spans = &span};
    if (fk->child_index == NULL) {
        fr.spans = index_spans(w->a, t, ix, &fr.nspans);
    } else {
        TRY(span_of_children(w, fk, key, &span));
        if (span.start.len == 0) {
            return NULL;
        }
    }
    fr.row_columns = table_row_columns(w->a, t, &fr.nrow_columns);
    struct expr *on_router = NULL;
    TRY(filter_by_keys(w, fk, key, nkeys, &fr, &on_router));
    fr.limit = on_router != NULL && fk->child_index == NULL ? -1 : limit;
    /* The lock on the parent keeps new children out, so only SERIALIZABLE has to validate a scan of the
     * whole table. But a child may move between partitions, which are read at different times. */
    struct txn *txn = w->r->x->txn;
    bool is_validated = out_row == NULL && (fk->child_index != NULL || t->parent_id != 0 ||
                                            txn_isolation(txn) == TXN_SERIALIZABLE);
    enum read_exemption why = out_row != NULL ? READ_FINDS_LOCKS : READ_PARENT_LOCKED;
    struct op *op =
        is_validated ? txn_scan_current(w->a, txn, &fr) : txn_scan_exempt(w->a, txn, &fr, why);
    if (on_router != NULL) {
        op = op_filter(w->a, &w->r->eval, op, on_router);
    }
    struct batch *b = NULL;
    struct status *st;
    while ((st = op_next(w->r->f, op, &b)) == NULL && b != NULL) {
        if (out_row != NULL && *io_count == 0 && b->nrows > 0) {
            *out_row = arena_copy(w->a, datum_slice(b->cols[b->ncols - 1]));
        }
        *io_count += (uint64_t)b->nrows;
    }
    op_close(op);
    return st;
}

/* The foreign key as each table has it that stores children: the child, or its leaves. */
static struct foreign_key *stored_children(struct run *r, struct arena *a,
                                           const struct foreign_key *fk, int *out_n)
{
    int n;
    const Sherd__V1__TableDesc **all = partition_family(catalog_of(r, fk), a, fk->child, &n);
    struct foreign_key *out = ARENA_ARRAY(a, struct foreign_key, n);
    *out_n = 0;
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *t = all[i];
        if (table_is_partitioned(t)) {
            continue;
        }
        Sherd__V1__ConstraintDesc *c = ARENA_NEW(a, Sherd__V1__ConstraintDesc);
        *c = *fk->desc;
        if (t != fk->child) {
            c->ordinals = partition_ordinals(a, fk->child, t, c->n_ordinals, c->ordinals);
        }
        out[(*out_n)++] =
            (struct foreign_key){.desc = c,
                                 .child = t,
                                 .parent = fk->parent,
                                 .parent_index = fk->parent_index,
                                 .child_index = foreign_child_index(catalog_of(r, fk), t, c)};
    }
    return out;
}

/* Tables with an index on the key are asked together, the others scanned. */
static struct status *has_children(struct run *r, struct arena *a, const struct key_check *c,
                                   const struct key *key, bool *out)
{
    int n;
    const struct foreign_key *all = stored_children(r, a, c->fk, &n);
    struct writer w;
    uint64_t count = 0;
    bool has_none = false;
    writer_init(&w, r, c->t, a);
    for (int i = 0; i < n && count == 0; i++) {
        TRY(all[i].child_index != NULL ? add_absent(&w, &all[i], key, NULL)
                                       : scan_children(&w, &all[i], key, 1, 1, &count, NULL));
    }
    TRY(count == 0 ? writer_ask(&w, &has_none) : NULL);
    *out = !has_none;
    return NULL;
}

struct status *foreign_count_children(struct run *r, const struct foreign_key *fk,
                                      const struct datum *parent, uint64_t *out)
{
    SCOPED_ARENA(a);
    struct writer w = {.r = r, .a = a};
    struct key key;
    int n;
    const struct foreign_key *all = stored_children(r, a, fk, &n);
    key_of_parent(fk, parent, &key);
    *out = 0;
    for (int i = 0; i < n; i++) {
        TRY(scan_children(&w, &all[i], &key, 1, -1, out, NULL));
    }
    return NULL;
}

/* Locks a child in one table FOR KEY SHARE, and so waits for a transaction that deletes it or has it FOR
 * UPDATE. *out_stays is false if the table has no child after that. */
static struct status *lock_child(struct run *r, const struct foreign_key *fk, const struct key *key,
                                 bool *out_stays)
{
    SCOPED_BUF(locked);
    for (;;) {
        SCOPED_ARENA(a);
        struct txn_write op = {.kind = SHERD__V1__OP_KIND__OP_EXISTS, .lock = LOCK_KEY_SHARE};
        struct txn_write_result result;
        uint64_t count = 0;
        TRY(scan_children(&(struct writer){.r = r, .a = a}, fk, key, 1, 1, &count, &op.key));
        *out_stays = count > 0;
        if (count == 0 || slice_eq(op.key, buf_slice(&locked))) {
            return NULL;
        }
        TRY(txn_write(r->f, r->x->txn, a, &op, 1, fk->child->id, fk->child->version, false,
                      &result));
        buf_clear(&locked);
        buf_put_slice(&locked, op.key);
    }
}

/* A check has found a child of the parent. Returns the violation, or NULL if all children have gone. */
static struct status *await_children(struct run *r, const struct foreign_key *fk,
                                     const struct datum *parent)
{
    SCOPED_ARENA(a);
    struct key key;
    int n;
    bool stays = false;
    const struct foreign_key *all = stored_children(r, a, fk, &n);
    key_of_parent(fk, parent, &key);
    for (int i = 0; i < n && !stays; i++) {
        TRY(lock_child(r, &all[i], &key, &stays));
    }
    return stays ? violation_unless_stale(r, foreign_still_referenced(r->x->env.io, fk, parent))
                 : NULL;
}

struct status *foreign_error(struct run *r, const struct write_op *op)
{
    if (op->op.kind != SHERD__V1__OP_KIND__OP_ABSENT) {
        return foreign_missing(r->x->env.io, op->fk, op->row);
    }
    TRY(await_children(r, op->fk, op->row));
    return concurrent_update(); /* The writes that the check has travelled with are undone. */
}

/* ---- judging ---- */

static void key_of_check(const struct key_check *c, struct key *out)
{
    if (c->rule == KEY_HAS_PARENT) {
        key_of_child(c->fk, c->row, out);
    } else {
        key_of_parent(c->fk, c->row, out);
    }
}

/* One operation on a key or span answers the check. */
static bool is_direct(const struct key_check *c)
{
    return c->rule == KEY_HAS_PARENT || c->fk->child_index != NULL;
}

static struct status *hold_directly(struct writer *w, const struct key_check *checks, int n,
                                    bool *out)
{
    struct parent_rows *rows = NULL;
    for (const struct key_check *c = checks; c < checks + n && *out; c++) {
        struct key key;
        key_of_check(c, &key);
        TRY(c->rule == KEY_HAS_PARENT ? add_exists(w, c->fk, &key, NULL, &rows, out)
                                      : add_absent(w, c->fk, &key, NULL));
    }
    TRY(*out ? parent_rows_lock(w, rows, out) : NULL);
    TRY(*out ? writer_ask(w, out) : NULL);
    return *out ? parent_rows_lock(w, rows, out) : NULL;
}

/* The checks are of one foreign key whose child is partitioned or has no index on it. Each table that
 * stores children is asked, or scanned, once for all keys. */
static struct status *hold_by_table(struct writer *w, const struct key_check *checks, int n,
                                    bool *out)
{
    int ntables;
    const struct foreign_key *tables = stored_children(w->r, w->a, checks->fk, &ntables);
    struct key *keys = ARENA_ARRAY(w->a, struct key, n);
    for (int i = 0; i < n; i++) {
        key_of_check(&checks[i], &keys[i]);
    }
    for (const struct foreign_key *fk = tables; fk < tables + ntables && *out; fk++) {
        SCOPED_ARENA(a);
        struct writer one;
        writer_init(&one, w->r, w->t, a);
        if (fk->child_index != NULL) {
            for (int i = 0; i < n; i++) {
                TRY(add_absent(&one, fk, &keys[i], NULL));
            }
            TRY(writer_ask(&one, out));
        } else if (n == 1 || foreign_has_plain_types(checks->fk)) {
            uint64_t count = 0;
            TRY(scan_children(&one, fk, keys, n, 1, &count, NULL));
            *out = count == 0;
        } else {
            *out = false;
        }
    }
    return NULL;
}

struct status *foreign_hold(struct run *r, const struct key_check *checks, int n, bool *out)
{
    SCOPED_ARENA(a);
    struct key_check *left = ARENA_ARRAY(a, struct key_check, n);
    struct key_check *alike = ARENA_ARRAY(a, struct key_check, n);
    *out = true;
    while (n > 0 && *out) {
        struct key_check first = checks[0];
        int nalike = 0, nleft = 0;
        for (const struct key_check *c = checks; c < checks + n; c++) {
            bool is_alike = c->t == first.t && is_direct(c) == is_direct(&first) &&
                            (is_direct(c) || c->fk == first.fk);
            *(is_alike ? &alike[nalike++] : &left[nleft++]) = *c;
        }
        struct writer w;
        writer_init(&w, r, first.t, a);
        TRY(is_direct(&first) ? hold_directly(&w, alike, nalike, out)
                              : hold_by_table(&w, alike, nalike, out));
        checks = left;
        n = nleft;
    }
    return NULL;
}

static struct status *judge_one(struct run *r, const struct key_check *c)
{
    SCOPED_ARENA(a);
    struct key key;
    bool is_there = false, is_referred = false;
    key_of_check(c, &key);
    if (c->rule == KEY_HAS_PARENT) {
        TRY(has_parent(r, a, c, &key, &is_there));
        TRY(is_there ? NULL : has_children(r, a, c, &key, &is_referred));
        if (is_referred && is_partly_null(&key)) {
            return foreign_mixture(c->fk->child, c->fk->desc);
        }
        return is_referred ? foreign_missing(r->x->env.io, c->fk, c->row) : NULL;
    }
    TRY(has_children(r, a, c, &key, &is_referred));
    if (!is_referred) {
        return NULL;
    }
    const struct trigger_state *triggers = foreign_trigger_state(r->x);
    bool may_be_back = triggers != NULL || (c->is_moved && foreign_action(c->fk, false) == 'c');
    if (c->rule == KEY_LEAVES_NO_ORPHAN || (c->rule == KEY_WAS_ACTED_ON && may_be_back)) {
        TRY(has_parent(r, a, c, &key, &is_there));
    }
    if (c->rule == KEY_WAS_ACTED_ON && !is_there && (triggers == NULL || !triggers->has_kept_child)) {
        return concurrent_update();
    }
    if (is_there) {
        return NULL;
    }
    TRY(await_children(r, c->fk, c->row));
    TRY(has_children(r, a, c, &key, &is_referred)); /* This read is validated at the commit. */
    return is_referred ? concurrent_update() : NULL;
}

/* All at once; where that does not hold by halves, down to the key that is to blame. */
struct status *foreign_judge(struct run *r, const struct key_check *checks, int n)
{
    if (n <= 1) {
        return n == 1 ? judge_one(r, checks) : NULL;
    }
    bool holds = false;
    TRY(foreign_hold(r, checks, n, &holds));
    if (holds) {
        return NULL;
    }
    TRY(turn_share(r->f));
    TRY(foreign_judge(r, checks, n / 2));
    return foreign_judge(r, checks + n / 2, n - n / 2);
}

/* ---- rows that change ---- */

/* A check may travel with the statement's writes as long as no earlier event waits in the queue. */
static bool may_skip_queue(const struct writer *w)
{
    return run_is_fast(w->r) && w->r->x->foreign == NULL;
}

static struct status *foreign_parents(struct writer *w, const struct datum *old, struct datum *row)
{
    const struct table_write *t = w->t;
    for (int i = 0; i < t->nparents; i++) {
        const struct foreign_key *fk = &t->parents[i];
        const Sherd__V1__ConstraintDesc *c = fk->desc;
        bool has_null = false, has_value = false, changed = old == NULL;
        for (size_t k = 0; k < c->n_ordinals; k++) {
            const struct datum *d = &row[c->ordinals[k]];
            has_null |= d->is_null;
            has_value |= !d->is_null;
            changed |=
                old != NULL && !datum_is_not_distinct(t->table->columns[c->ordinals[k]]->type,
                                                      &old[c->ordinals[k]], d);
        }
        if (!changed || !has_value || (has_null && !c->match_full)) {
            continue;
        }
        if (deferred_is_later(w, c)) {
            TRY(deferred_reference(w, fk, row));
            continue;
        }
        bool is_added = false;
        if (may_skip_queue(w)) {
            struct key key;
            key_of_child(fk, row, &key);
            TRY(add_exists(w, fk, &key, row, NULL, &is_added));
        }
        TRY(is_added ? NULL : foreign_queue_reference(w, fk, row));
    }
    return NULL;
}

/* CASCADE also passes on a key that is equal but written otherwise: 1.00 for 1.0, another case of
 * a citext, a bpchar with other trailing spaces, -0 for 0. */
static bool is_respelled(const struct table_write *t, const struct foreign_key *fk,
                         const struct datum *old, const struct datum *new_row)
{
    for (size_t k = 0; fk->desc->on_update == 'c' && k < fk->desc->n_ref_ordinals; k++) {
        uint32_t o = fk->desc->ref_ordinals[k];
        enum value_class c = type_find(t->table->columns[o]->type)->value;
        bool has_spellings = c == VALUE_FOLDED || c == VALUE_NUMERIC || c == VALUE_INTERVAL ||
                             c == VALUE_JSONB || c == VALUE_ARRAY || c == VALUE_RANGE ||
                             c == VALUE_RECORD || c == VALUE_CUBE || c == VALUE_PADDED;
        bool is_float = c == VALUE_FLOAT4 || c == VALUE_FLOAT8;
        if (is_float && !signbit(old[o].f) != !signbit(new_row[o].f)) {
            return true;
        }
        if (has_spellings && !slice_eq(datum_slice(&old[o]), datum_slice(&new_row[o]))) {
            return true;
        }
    }
    return false;
}

/* moved: what a row that is deleted here becomes in another partition; or NULL. */
static struct status *foreign_children(struct writer *w, struct datum *old, struct datum *updated,
                                       struct datum *moved)
{
    const struct table_write *t = w->t;
    for (int i = 0; i < t->nchildren; i++) {
        const struct foreign_key *fk = &t->children[i];
        const Sherd__V1__ConstraintDesc *c = fk->desc;
        struct datum *new_row = updated == NULL && fk->follows_moves ? moved : updated;
        bool has_null = false, changed = new_row == NULL;
        for (size_t k = 0; k < c->n_ref_ordinals; k++) {
            uint32_t o = c->ref_ordinals[k];
            has_null |= old[o].is_null;
            changed |= new_row != NULL &&
                       !datum_is_not_distinct(t->table->columns[o]->type, &old[o], &new_row[o]);
        }
        if (has_null || !(changed || is_respelled(t, fk, old, new_row))) {
            continue;
        }
        uint32_t action = foreign_action(fk, new_row == NULL);
        /* Under NO ACTION another row may get the key, unless the statement only deletes. */
        bool must_be_unused = action == 'r' || (action == 'a' && w->only_deletes);
        if (action == 'a' && deferred_is_later(w, c)) { /* the others cannot wait */
            TRY(deferred_referred(w, fk, old));
        } else if (must_be_unused && fk->child_index != NULL && may_skip_queue(w) &&
                   fk->child->id !=
                       t->table->id) { /* foreign_error() would meet deleted children */
            struct key key;
            key_of_parent(fk, old, &key);
            TRY(add_absent(w, fk, &key, old));
        } else {
            TRY(foreign_queue_change(w, fk, old, new_row));
        }
    }
    return NULL;
}

struct status *foreign_row_changed(struct writer *w, struct stored_row from, struct stored_row to)
{
    const struct table_write *named = w->t;
    bool stays = from.t == to.t;
    struct status *st = NULL;
    foreign_note_cause(w, from);
    if (from.t != NULL && from.t->nchildren > 0) {
        w->t = from.t;
        st = foreign_children(w, from.values, stays ? to.values : NULL,
                              stays || to.t == NULL ? NULL : row_in_leaf(named, w->a, to, from.t));
    }
    if (st == NULL && to.t != NULL) {
        w->t = to.t;
        st = foreign_parents(w, stays ? from.values : NULL, to.values);
    }
    w->t = named;
    return st;
}

/*
 * Foreign keys. A new reference: the parent's key must exist and is locked KEY SHARE (OP_EXISTS). A
 * key that goes away or changes: no child may have it. With an index on the child's columns that is
 * one span that must be empty (OP_ABSENT); without one the child is scanned when the statement's
 * writes are done. CASCADE and its kin, and what has to wait for them: foreign_action.c.
 */
#include "exec.h"

#include "analyze/analyze.h"
#include "base/check.h"
#include "catalog/partition.h"
#include "sql/codec.h"

enum { KEY_COLUMNS_MAX = 32 };

static bool same_datum(type_oid type, const struct datum *a, const struct datum *b)
{
    return a->is_null == b->is_null && (a->is_null || type_compare(type, a, b) == 0);
}

/* A value of one side's type as the other side's. */
static struct status *convert(struct writer *w, type_oid from, type_oid to, const struct datum *in,
                              struct datum *out)
{
    *out = *in;
    if (from == to || in->is_null) {
        return NULL;
    }
    struct expr *c = expr_const(w->a, from, *in), *cast;
    c->typmod = c->location = -1;
    TRY(expr_cast(w->a, NULL, c, to, -1, CAST_ASSIGNMENT, &cast));
    struct eval_ctx ev = w->r->eval;
    ev.arena = w->a;
    return expr_eval_const(&ev, cast, out);
}

struct status *foreign_mixture(const Sherd__V1__TableDesc *t, const Sherd__V1__ConstraintDesc *c)
{
    return status_about(
        status_detail(
            status_sql(CONSTRAINT, "23503",
                       "insert or update on table \"%s\" violates foreign key constraint \"%s\"",
                       t->name, c->name),
            "MATCH FULL does not allow mixing of null and nonnull key values."),
        t->name, NULL, c->name);
}

/* The child's key as the columns of a row of the parent; the others are NULL. */
struct status *foreign_parent_row(struct writer *w, const struct foreign_key *fk,
                                  const struct datum *child, struct datum **out)
{
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    struct datum *row = ARENA_ARRAY(w->a, struct datum, fk->parent->n_columns + 1);
    for (size_t i = 0; i < fk->parent->n_columns; i++) {
        row[i] = DATUM_NULL;
    }
    for (size_t k = 0; k < c->n_ref_ordinals && k < c->n_ordinals; k++) {
        uint32_t to = c->ref_ordinals[k];
        TRY(convert(w, fk->child->columns[c->ordinals[k]]->type, fk->parent->columns[to]->type,
                    &child[c->ordinals[k]], &row[to]));
    }
    *out = row;
    return NULL;
}

/* The leaf that would have the key, and its index. Where there is none the partitioned table stays,
 * which has no keys at all. */
static struct status *find_leaf(struct writer *w, const struct foreign_key *fk,
                                const struct datum *parent, const Sherd__V1__TableDesc **t,
                                const Sherd__V1__IndexDesc **ix)
{
    struct datum key[PARTITION_KEYS_MAX];
    const struct partition *p;
    TRY(partition_route(fk->parent_tree, w->a,
                        batch_of_row(w->a, fk->parent, (struct datum *)parent), 0, key, &p));
    if (p->key == NULL) {
        *t = p->table;
        *ix = partition_index(run_catalog(w->r), p->table, (*ix)->oid);
    }
    return NULL;
}

struct status *foreign_exists(struct writer *w, const struct foreign_key *fk,
                              const struct datum *parent, struct datum *child)
{
    const Sherd__V1__IndexDesc *ix = fk->parent_index;
    struct datum values[KEY_COLUMNS_MAX];
    for (size_t p = 0; p < ix->n_columns && p < KEY_COLUMNS_MAX; p++) {
        values[p] = parent[ix->columns[p]->ordinal];
    }
    const Sherd__V1__TableDesc *t = fk->parent;
    TRY(fk->parent_tree != NULL ? find_leaf(w, fk, parent, &t, &ix) : NULL);
    struct buf key = {0};
    struct status *st = index_prefix_key(t, ix, (int)ix->n_columns, values, &key);
    if (st == NULL && key_set_add(&w->seen_parents, buf_slice(&key), NULL)) {
        struct write_op *op = writer_add(w, PHASE_CHECK, SHERD__V1__OP_KIND__OP_EXISTS,
                                         arena_copy(w->a, buf_slice(&key)), slice_make(NULL, 0));
        op->fk = fk;
        op->row = child;
        op->op.lock = LOCK_KEY_SHARE;
    }
    buf_deinit(&key);
    return st;
}

struct status *foreign_parents(struct writer *w, const struct datum *old, struct datum *row)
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
            changed |= old != NULL && !same_datum(t->table->columns[c->ordinals[k]]->type,
                                                  &old[c->ordinals[k]], d);
        }
        if (c->match_full && has_null && has_value && changed) {
            return foreign_mixture(t->table, c);
        }
        if (has_null || !changed || fk->parent_index->n_columns > KEY_COLUMNS_MAX) {
            continue;
        }
        if (deferred_is_later(w, c)) {
            TRY(deferred_reference(w, fk, row));
            continue;
        }
        struct datum *parent;
        TRY(foreign_parent_row(w, fk, row, &parent));
        TRY(foreign_exists(w, fk, parent, row));
    }
    return NULL;
}

struct status *foreign_absent(struct writer *w, const struct foreign_key *fk, struct datum *old)
{
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    struct datum values[32];
    int n = (int)c->n_ordinals;
    for (int p = 0; p < n && p < 32; p++) {
        uint32_t want = fk->child_index->columns[p]->ordinal;
        for (int k = 0; k < n; k++) {
            if (c->ordinals[k] == want) {
                TRY(convert(w, w->t->table->columns[c->ref_ordinals[k]]->type,
                            fk->child->columns[want]->type, &old[c->ref_ordinals[k]], &values[p]));
            }
        }
    }
    struct buf key = {0};
    struct status *st = index_prefix_key(fk->child, fk->child_index, n, values, &key);
    if (st == NULL) {
        struct slice start = arena_copy(w->a, buf_slice(&key));
        struct slice end =
            key_prefix_end(&key) ? arena_copy(w->a, buf_slice(&key)) : slice_make(NULL, 0);
        struct write_op *op = writer_add(w, PHASE_CHECK, SHERD__V1__OP_KIND__OP_ABSENT, start, end);
        op->fk = fk;
        op->row = old;
    }
    buf_deinit(&key);
    return st;
}

/* CASCADE also passes on a key that is equal but written otherwise: 1.00 for 1.0, another case of
 * a citext. */
static bool is_respelled(const struct table_write *t, const struct foreign_key *fk,
                         const struct datum *old, const struct datum *new_row)
{
    for (size_t k = 0; fk->desc->on_update == 'c' && k < fk->desc->n_ref_ordinals; k++) {
        uint32_t o = fk->desc->ref_ordinals[k];
        enum value_class c = type_find(t->table->columns[o]->type)->value;
        bool has_spellings = c == VALUE_FOLDED || c == VALUE_NUMERIC || c == VALUE_INTERVAL ||
                             c == VALUE_JSONB || c == VALUE_ARRAY || c == VALUE_RANGE ||
                             c == VALUE_RECORD;
        if (has_spellings && !slice_eq(datum_slice(&old[o]), datum_slice(&new_row[o]))) {
            return true;
        }
    }
    return false;
}

struct status *foreign_children(struct writer *w, struct datum *old, const struct datum *updated)
{
    const struct table_write *t = w->t;
    for (int i = 0; i < t->nchildren; i++) {
        const struct foreign_key *fk = &t->children[i];
        const Sherd__V1__ConstraintDesc *c = fk->desc;
        const struct datum *new_row = updated == NULL && fk->follows_moves ? w->moved_row : updated;
        bool has_null = false, changed = new_row == NULL;
        for (size_t k = 0; k < c->n_ref_ordinals; k++) {
            uint32_t o = c->ref_ordinals[k];
            has_null |= old[o].is_null;
            changed |=
                new_row != NULL && !same_datum(t->table->columns[o]->type, &old[o], &new_row[o]);
        }
        if (has_null || !(changed || is_respelled(t, fk, old, new_row))) {
            continue;
        }
        uint32_t action = foreign_action(fk, new_row == NULL);
        if (action == 'a' && deferred_is_later(w, c)) { /* the others cannot wait */
            TRY(deferred_referred(w, fk, old));
        } else if (fk->child_index == NULL || (action != 'a' && action != 'r') || new_row != NULL ||
                   w->r->x->foreign != NULL) {
            TRY(foreign_later(w, fk, old, new_row)); /* behind the actions of earlier keys */
        } else {
            TRY(foreign_absent(w, fk, old));
        }
    }
    return NULL;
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

struct status *foreign_still_referenced(const struct type_io *io, const struct foreign_key *fk,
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
    return status_about(st, fk->child->name, NULL, c->name);
}

struct status *foreign_error(const struct type_io *io, const struct write_op *op)
{
    return op->op.kind == SHERD__V1__OP_KIND__OP_ABSENT
               ? foreign_still_referenced(io, op->fk, op->row)
               : foreign_missing(io, op->fk, op->row);
}

struct status *foreign_missing(const struct type_io *io, const struct foreign_key *fk,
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
    return status_about(st, fk->child->name, NULL, c->name);
}

/* A partitioned child: leaves with an index on the key are asked together, the others scanned. */
static struct status *search_leaves(struct run *r, const struct table_write *t, struct arena *a,
                                    const struct foreign_key *fk, struct datum *old)
{
    int n;
    const Sherd__V1__TableDesc **all = partition_family(run_catalog(r), a, fk->child, &n);
    struct status *st = NULL;
    struct writer w;
    bool holds = false;
    writer_init(&w, r, t, a);
    for (int i = 0; i < n && st == NULL; i++) {
        Sherd__V1__ConstraintDesc c = *fk->desc;
        c.ordinals = partition_ordinals(a, fk->child, all[i], c.n_ordinals, c.ordinals);
        struct foreign_key own = {.desc = &c,
                                  .child = all[i],
                                  .parent = fk->parent,
                                  .child_index = foreign_child_index(all[i], &c)};
        if (!table_is_partitioned(all[i])) {
            st = own.child_index != NULL ? foreign_absent(&w, &own, old)
                                         : foreign_scan(r, t, a, &own, old);
        }
    }
    if (status_is(st, STATUS_CONSTRAINT)) {
        status_free(st); /* it names the leaf */
    } else {
        TRY(st != NULL ? st : writer_ask(&w, &holds));
    }
    return holds ? NULL : foreign_still_referenced(r->x->env.io, fk, old);
}

/* A scan of the whole child, filtered in its shards by the key that went away. */
struct status *foreign_scan(struct run *r, const struct table_write *t, struct arena *a,
                            const struct foreign_key *fk, struct datum *old)
{
    if (table_is_partitioned(fk->child)) {
        return search_leaves(r, t, a, fk, old);
    }
    const Sherd__V1__ConstraintDesc *c = fk->desc;
    const Sherd__V1__IndexDesc *primary = fk->child->indexes[0];
    struct fragment fr = {.table_id = fk->child->id,
                          .index_id = primary->index_id, /* not 1 after ADD PRIMARY KEY */
                          .schema_version = fk->child->version,
                          .usable_from = primary->usable_from,
                          .limit = 1};
    fr.row_columns = table_row_columns(a, fk->child, &fr.nrow_columns);
    fr.ncolumns = 0;
    fr.columns = ARENA_ARRAY(a, int, fk->child->n_columns + 1);
    struct expr *filter = NULL;
    for (size_t o = 0; o < fk->child->n_columns; o++) {
        for (size_t k = 0; k < c->n_ordinals; k++) {
            if (c->ordinals[k] != o) {
                continue;
            }
            type_oid type = fk->child->columns[o]->type,
                     parent_type = t->table->columns[c->ref_ordinals[k]]->type;
            const struct func_def *eq;
            type_oid lt, rt, result;
            TRY(func_resolve_op(slice_str("="), type, parent_type, &eq, &lt, &rt, &result));
            struct expr *args[2] = {expr_column(a, type, -1, fr.ncolumns),
                                    expr_const(a, parent_type, old[c->ref_ordinals[k]])};
            args[1]->typmod = -1;
            TRY(expr_cast(a, NULL, args[0], lt, -1, CAST_IMPLICIT, &args[0]));
            TRY(expr_cast(a, NULL, args[1], rt, -1, CAST_IMPLICIT, &args[1]));
            struct expr **copy = ARENA_ARRAY(a, struct expr *, 2);
            memcpy(copy, args, sizeof(args));
            filter = expr_and(a, filter, expr_call(a, eq, TYPE_BOOL, 2, copy));
            fr.columns[fr.ncolumns++] = (int)o;
        }
    }
    fr.filter = filter;
    fr.spans = index_spans(a, fk->child, primary, &fr.nspans);
    struct op *op = txn_scan_current(a, r->x->txn, &fr);
    struct batch *b = NULL;
    struct status *st;
    do {
        st = op_next(r->f, op, &b);
    } while (st == NULL && b != NULL && b->nrows == 0);
    op_close(op);
    TRY(st);
    return b != NULL ? foreign_still_referenced(r->x->env.io, fk, old) : NULL;
}

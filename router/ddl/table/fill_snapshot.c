/* See fill_snapshot.h. */
#include "fill_snapshot.h"

#include "alter.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/inherit.h"
#include "catalog/partition.h"
#include "ddl/partition/stray_rows.h"
#include "ddl/rows.h"
#include "plan/append.h"
#include "plan/pnode.h"
#include "schema/table_changes.h"
#include "schema/table_versions.h"
#include "txn/exempt_reads.h"

#define AT_PRESENT 0

struct fill_check {
    struct ddl *d;
    struct plan *plan;
    struct snapshot_history history;
    const Sherd__V1__TableDesc *doubtful; /* Its newer data may be new, or moved by a change. */
    struct {
        uint32_t *v;
        int n, cap;
    } compared; /* ids of the tables that find_receiver() has scanned */
};

/* ---- what a table contains at a timestamp ---- */

struct table_summary {
    bool has_rows;
    uint64_t keys_hash;
    bool *has_null;  /* by ordinal */
    bool *has_value; /* by ordinal: one other than ADD COLUMN gives to older rows */
};

static bool is_initial_value(const struct row_column *c, const struct datum *value)
{
    if (!c->has_missing) {
        return value->is_null;
    }
    SCOPED_BUF(initial);
    SCOPED_BUF(stored);
    row_encode(&initial, c, 1, &c->missing);
    row_encode(&stored, c, 1, value);
    return slice_eq(buf_slice(&initial), buf_slice(&stored));
}

static void add_rows(struct table_summary *s, const struct fragment *fr, const struct batch *rows)
{
    for (int i = 0; i < rows->nrows; i++) {
        s->has_rows = true;
        s->keys_hash += type_hash(TYPE_BYTEA, &rows->cols[fr->ncolumns][i]);
        for (int c = 0; c < fr->ncolumns; c++) {
            const struct datum *value = &rows->cols[c][i];
            s->has_null[c] |= value->is_null;
            s->has_value[c] = s->has_value[c] || !is_initial_value(&fr->row_columns[c], value);
        }
    }
}

/* The transaction's own snapshot keeps the row versions of all later timestamps. */
static struct status *summarize(struct fill_check *x, const Sherd__V1__TableDesc *t, uint64_t at,
                                bool with_columns, struct table_summary *out)
{
    SCOPED_ARENA(a);
    struct fiber *f = x->d->f;
    struct txn_options options = {.isolation = TXN_REPEATABLE_READ,
                                  .read_only = true,
                                  .snapshot = at,
                                  .keeps_snapshot = true};
    struct txn *txn = txn_begin_apart(x->d->router, READ_TABLE_LOCKED, &options);
    struct fragment all = rows_fragment(a, t, t->version);
    all.ncolumns = with_columns ? all.ncolumns : 0;
    *out =
        (struct table_summary){.has_null = ARENA_ARRAY(x->history.arena, bool, t->n_columns + 1),
                               .has_value = ARENA_ARRAY(x->history.arena, bool, t->n_columns + 1)};
    struct op *scan = txn_scan(a, txn, &all, false);
    struct batch *rows = NULL;
    struct status *st = NULL;
    for (;;) {
        TRY_GOTO(op_next(f, scan, &rows), out);
        if (rows == NULL) {
            break;
        }
        add_rows(out, &all, rows);
        TRY_GOTO(turn_share(f), out);
    }
out:
    op_close(scan);
    txn_rollback(f, txn);
    return st;
}

/* ---- what the query reads ---- */

static bool is_child(const Sherd__V1__TableDesc *t)
{
    return t->parent_id != 0 || t->n_inherits > 0;
}

static bool is_only_read_through_parent(const struct plan *p, const Sherd__V1__TableDesc *t)
{
    for (int i = 0; i < p->q->nvars; i++) {
        const struct rel *of = p->q->vars[i].table;
        if (of != NULL && of->table != NULL && of->table->id == t->id) {
            return false;
        }
    }
    return is_child(t);
}

/* A child table is also read through its parents, whose columns have the same names. */
static bool is_column_read(const struct plan *p, const Sherd__V1__TableDesc *t, const char *name)
{
    for (int i = 0; i < p->q->nvars; i++) {
        const struct var *v = &p->q->vars[i];
        const Sherd__V1__TableDesc *of = v->reads > 0 && v->table != NULL ? v->table->table : NULL;
        if (of != NULL && (of->id == t->id || is_child(t)) && (size_t)v->ordinal < of->n_columns &&
            strcmp(of->columns[v->ordinal]->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* A child table fails the statement only if pruning leaves it in. */
static struct status *refuse(struct fill_check *x, const Sherd__V1__TableDesc *t)
{
    if (!is_only_read_through_parent(x->plan, t)) {
        return table_changed_after_snapshot(t);
    }
    struct unreadable_leaf *leaf = ARENA_NEW(x->plan->arena, struct unreadable_leaf);
    *leaf = (struct unreadable_leaf){t->id, x->plan->unreadable};
    x->plan->unreadable = leaf;
    return NULL;
}

/* ---- tables and columns that a change has filled ---- */

/* The timestamp of the last change that did more than add to the table. */
static uint64_t readable_from(const Sherd__V1__TableDesc *t)
{
    return t->readable_since != 0 ? t->readable_since - 1 : t->changed_at;
}

static struct status *lacks_rows(struct fill_check *x, const Sherd__V1__TableDesc *t, bool *out)
{
    struct table_summary seen, filled = {0};
    TRY(summarize(x, t, x->history.snapshot, false, &seen));
    if (!seen.has_rows) {
        TRY(summarize(x, t, readable_from(t), false, &filled));
    }
    *out = filled.has_rows;
    return NULL;
}

/* The timestamp of the change that may have added and filled the column, or 0 if there is none. */
static uint64_t filled_at(struct table_versions all, const Sherd__V1__TableDesc *old,
                          size_t ordinal)
{
    size_t first = 0;
    while (all.v[first]->n_columns <= ordinal) {
        first++;
    }
    if (first == 0) {
        return old == NULL ? readable_from(all.v[0]) : 0;
    }
    return all.v[first]->readable_since == 0 ? all.v[first]->changed_at : 0;
}

/* A plan for an old snapshot relies on NOT NULL only in the primary key. */
static bool is_in_primary_key(const Sherd__V1__TableDesc *t, size_t ordinal)
{
    bool is = false;
    for (size_t k = 0; k < t->indexes[0]->n_columns; k++) {
        is |= t->indexes[0]->columns[k]->ordinal == ordinal;
    }
    return is;
}

static struct status *lacks_values(struct fill_check *x, struct table_versions all,
                                   const Sherd__V1__TableDesc *old, bool *out)
{
    const Sherd__V1__TableDesc *t = all.v[all.n - 1];
    struct table_summary seen = {0}, filled = {0};
    uint64_t summarized_at = 0;
    for (size_t i = 0; i < t->n_columns && !*out; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        bool was_required = old != NULL && i < old->n_columns && old->columns[i]->not_null;
        bool is_newly_required = c->not_null && !was_required && is_in_primary_key(t, i);
        uint64_t at = filled_at(all, old, i);
        if ((at == 0 && !is_newly_required) || c->dropped || c->is_virtual ||
            !is_column_read(x->plan, t, c->name)) {
            continue;
        }
        if (seen.has_null == NULL) {
            TRY(summarize(x, t, x->history.snapshot, true, &seen));
        }
        bool is_blank = at != 0 && seen.has_rows && !seen.has_value[i];
        if (is_blank && at != summarized_at) {
            TRY(summarize(x, t, at, true, &filled));
            summarized_at = at;
        }
        bool is_filled = is_blank && filled.has_value[i];
        x->doubtful = is_filled ? t : x->doubtful;
        *out = is_newly_required && seen.has_null[i];
    }
    return NULL;
}

/* ---- tables that may have received the rows of a removed one ---- */

static bool has_id(const uint32_t *ids, size_t n, uint32_t id)
{
    for (size_t i = 0; i < n; i++) {
        if (ids[i] == id) {
            return true;
        }
    }
    return false;
}

/* A partition can take another one's rows only as the default, or with new bounds. */
static bool may_receive(const struct fill_check *x, const Sherd__V1__TableDesc *root,
                        const Sherd__V1__TableDesc *t)
{
    bool may = !table_is_partitioned(root);
    for (; !may && t->id != root->id; t = partition_parent(x->d->catalog, t)) {
        may = t->partition_bound->is_default || table_form_stamp(t) - 1 > x->history.snapshot;
    }
    return may;
}

static struct status *find_receiver(struct fill_check *x, const Sherd__V1__TableDesc *root,
                                    uint64_t at)
{
    while (root->n_inherits > 0 && is_only_read_through_parent(x->plan, root)) {
        root = catalog_table_by_id(x->d->catalog, root->inherits[0]);
    }
    int n = 0;
    const Sherd__V1__TableDesc **below = table_and_below(x->d->catalog, x->history.arena, root, &n);
    for (int i = 0; i < n && x->doubtful == NULL; i++) {
        const Sherd__V1__TableDesc *t = below[i];
        if (table_is_partitioned(t) || t->n_indexes == 0 || schema_is_new(x->d->schema, t->id) ||
            !may_receive(x, root, t) || has_id(x->compared.v, (size_t)x->compared.n, t->id)) {
            continue;
        }
        TRY(ARENA_ROOM(x->history.arena, &x->compared));
        x->compared.v[x->compared.n++] = t->id;
        struct table_summary seen, later;
        TRY(summarize(x, t, x->history.snapshot, false, &seen));
        TRY(summarize(x, t, at, false, &later));
        x->doubtful = later.has_rows && later.keys_hash != seen.keys_hash ? t : NULL;
    }
    return NULL;
}

static bool has_lost_child(const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *t)
{
    bool has = false;
    for (size_t i = 0; i < old->n_heirs; i++) {
        has |= !has_id(t->heirs, t->n_heirs, old->heirs[i]);
    }
    for (size_t i = 0; i < old->n_partitions; i++) {
        has |= !has_id(t->partitions, t->n_partitions, old->partitions[i]);
    }
    return has;
}

/* ---- the tables of a plan ---- */

static struct status *check_table(struct fill_check *x, const Sherd__V1__TableDesc *t)
{
    struct table_versions all;
    TRY(table_versions_read(&x->history, t, &all));
    if (all.is_new && is_only_read_through_parent(x->plan, t)) {
        return NULL; /* It is empty in the snapshot. Its parent checks where its rows are from. */
    }
    /* The descriptor of the snapshot, unless the table is new or the history has lost it. */
    const Sherd__V1__TableDesc *old =
        readable_from(all.v[0]) <= x->history.snapshot ? all.v[0] : NULL;
    if (old == NULL || has_lost_child(old, t)) {
        TRY(find_receiver(x, t, all.is_new ? readable_from(t) : AT_PRESENT));
    }
    if (table_is_partitioned(t) || t->n_indexes == 0) {
        return NULL;
    }
    bool lacks_data = t->indexes[0]->usable_from > x->history.snapshot; /* It was rewritten. */
    if (!lacks_data && t->materialized != 0 && !all.is_new &&
        (old == NULL || old->materialized != t->materialized)) {
        TRY(lacks_rows(x, t, &lacks_data));
    }
    if (!lacks_data) {
        TRY(lacks_values(x, all, old, &lacks_data));
    }
    return lacks_data ? refuse(x, t) : NULL;
}

struct status *fill_snapshot_check(struct ddl *d, struct plan *p)
{
    SCOPED_ARENA(a);
    struct txn *txn = d->x->txn;
    struct fill_check x = {
        .d = d,
        .plan = p,
        .history = {.f = d->f, .router = d->router, .arena = a, .snapshot = txn_start(txn)}};
    const struct plan_dep *deps = NULL;
    for (int i = 0, n = plan_deps(p, &deps); i < n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, deps[i].id);
        if (t == NULL || table_has_view(t)) {
            continue;
        }
        if (has_fixed_snapshot(d) && !schema_owns(d->schema, t->id) &&
            readable_from(t) > txn_start(txn)) {
            TRY(check_table(&x, t));
        }
        if (stray_rows_are_possible(d->router, d->catalog, txn, d->schema, t)) {
            TRY(stray_rows_check(d->f, &d->x->env, txn, d->schema, t));
        }
    }
    return x.doubtful != NULL ? table_changed_after_snapshot(x.doubtful) : NULL;
}

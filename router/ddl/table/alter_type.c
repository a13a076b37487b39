/*
 * ALTER TABLE ... ALTER COLUMN ... TYPE, with and without USING.
 *
 * Nothing is rewritten when every value and key stays as it is stored. Else the rows are written
 * anew, once for all such commands of the statement, and what rests on the columns (defaults, checks,
 * foreign keys) is judged again.
 */
#include "alter.h"
#include "catalog/names.h"
#include "ddl/type/row_type.h"
#include "ddl/type/type.h"

#include "constraints.h"
#include "ddl/index/index_method.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"
#include "router_internal.h"

/* What stands in the way, as in PostgreSQL: who reads the column was analysed with its old type. */
static struct status *refuse_readers(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     const Sherd__V1__ColumnDesc *col)
{
    const Sherd__V1__TableDesc *view;
    TRY(row_type_refuse_stored(d, t->id));
    TRY(views_reading_column(d, t, col->name, &view));
    if (view != NULL) {
        return status_hint(
            status_detail(
                status_new(UNSUPPORTED, "cannot alter type of a column used by a view or rule"),
                "rule _RETURN on view %s depends on column \"%s\"", view->name, col->name),
            "Drop the view, change the column, and create the view again.");
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        bool is_read = false;
        if (!t->columns[i]->dropped && t->columns[i] != col) {
            TRY(reads_column(d, t, t->columns[i]->generated_sql, col, &is_read));
        }
        if (is_read) {
            return status_detail(
                status_new(UNSUPPORTED, "cannot alter type of a column used by a generated column"),
                "Column \"%s\" is used by generated column \"%s\".", col->name,
                t->columns[i]->name);
        }
    }
    return NULL;
}

static struct status *new_value_expr(struct ddl *d, const Sherd__V1__TableDesc *old,
                                     const Sherd__V1__ColumnDesc *was,
                                     const Sherd__V1__ColumnDesc *col, PgQuery__Node *using,
                                     struct expr **out)
{
    struct expr *e;
    if (using == NULL) {
        e = expr_column(d->a, was->type, was->typmod, (int)was->ordinal);
        if (was->type != col->type && !cast_exists(was->type, col->type, CAST_ASSIGNMENT)) {
            const char *type = type_shown(d->a, d->x->env.io, col->type, col->typmod);
            return status_hint(status_sql(INVALID, "42804",
                                          "column \"%s\" cannot be cast automatically to type %s",
                                          col->name, type_shown(d->a, d->x->env.io, col->type, -1)),
                               "You might need to specify \"USING %s::%s\".",
                               quote_name(d->a, col->name), type);
        }
    } else {
        TRY(analyze_table_node(d->f, &d->x->env, old, using, "transform expression", d->a, &e));
        if (e->type != TYPE_UNKNOWN && e->type != col->type &&
            !cast_exists(e->type, col->type, CAST_ASSIGNMENT)) {
            return status_hint(status_sql(INVALID, "42804",
                                          "result of USING clause for column \"%s\" cannot be cast "
                                          "automatically to type %s",
                                          col->name, type_shown(d->a, d->x->env.io, col->type, -1)),
                               "You might need to add an explicit cast.");
        }
    }
    TRY(expr_cast(d->a, d->x->env.io, e, col->type, col->typmod, CAST_ASSIGNMENT, out));
    bool is_judged = col->domain == 0 || (col->domain == was->domain && using == NULL);
    return is_judged ? NULL : domain_value(d->f, &d->x->env, d->a, col->domain, *out, out);
}

static struct status *recheck_default(struct ddl *d, const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__ColumnDesc *was,
                                      const Sherd__V1__ColumnDesc *col)
{
    struct expr *e;
    struct type_io io = catalog_io(&d->x->env);
    if (!col->has_default) {
        return NULL;
    }
    TRY(analyze_table_expr(d->f, &d->x->env, t, col->default_sql, d->a, &e));
    if (e->type == TYPE_UNKNOWN) { /* a literal has had the column's type since it was given */
        TRY(expr_cast(d->a, &io, e, was->type, was->typmod, CAST_ASSIGNMENT, &e));
    }
    return e->type == col->type || cast_exists(e->type, col->type, CAST_ASSIGNMENT)
               ? expr_cast(d->a, &io, e, col->type, col->typmod, CAST_ASSIGNMENT, &e)
               : status_sql(INVALID, "42804",
                            "default for column \"%s\" cannot be cast automatically to type %s",
                            col->name, type_shown(d->a, d->x->env.io, col->type, -1));
}

static bool has_ordinal(const uint32_t *ordinals, size_t n, uint32_t ordinal)
{
    for (size_t i = 0; i < n; i++) {
        if (ordinals[i] == ordinal) {
            return true;
        }
    }
    return false;
}

/* Foreign keys of others that refer to the column. */
static struct status *recheck_referrers(struct ddl *d, const Sherd__V1__TableDesc *t,
                                        uint32_t ordinal, bool is_written)
{
    for (size_t i = 0; i < t->n_referenced_by; i++) {
        const Sherd__V1__TableDesc *by = catalog_table_by_id(d->catalog, t->referenced_by[i]);
        for (size_t k = 0; by != NULL && k < by->n_constraints; k++) {
            const Sherd__V1__ConstraintDesc *c = by->constraints[k];
            if (c->ref_table_id != t->id ||
                !has_ordinal(c->ref_ordinals, c->n_ref_ordinals, ordinal)) {
                continue;
            }
            TRY(foreign_types_fit(d, by, t, c));
            if (is_written && c->validated) {
                TRY(validate_constraint(d, by, c));
            }
        }
    }
    return NULL;
}

static struct status *recheck_constraints(struct ddl *d, const Sherd__V1__TableDesc *t,
                                          const Sherd__V1__ColumnDesc *col, bool is_written)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        bool is_about = false;
        if (k->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK) {
            TRY(reads_column(d, t, k->check_sql, col, &is_about));
        } else {
            const Sherd__V1__TableDesc *ref = catalog_table_by_id(d->catalog, k->ref_table_id);
            is_about = has_ordinal(k->ordinals, k->n_ordinals, col->ordinal) && ref != NULL;
            if (is_about) {
                TRY(foreign_types_fit(d, t, ref, k));
            }
        }
        if (is_about && is_written && k->validated) {
            TRY(validate_constraint(d, t, k));
        }
    }
    for (size_t i = 0; i < t->n_indexes && is_written; i++) {
        TRY(check_no_duplicates(d, t, t->indexes[i]));
    }
    return recheck_referrers(d, t, col->ordinal, is_written);
}

/* Whether a cast between these leaves all values and keys as they are stored. */
static bool is_stored_same(const struct type_io *io, const struct expr *from, const struct expr *to)
{
    type_oid x = from->type, y = to->type;
    bool is_wider = to->typmod < 0 || (from->typmod >= 0 && to->typmod >= from->typmod);
    if (x == y && (to->typmod < 0 || to->typmod == from->typmod)) {
        return true;
    }
    switch (y) {
    case TYPE_TEXT:
    case TYPE_VARCHAR:
        return (x == TYPE_TEXT || x == TYPE_VARCHAR) && is_wider;
    case TYPE_TIMESTAMP:
    case TYPE_TIMESTAMPTZ:
        return (x == y || ((x == TYPE_TIMESTAMP || x == TYPE_TIMESTAMPTZ) && io->zone == NULL)) &&
               (is_wider || to->typmod == 6);
    case TYPE_TIME:
    case TYPE_TIMETZ:
    case TYPE_VARBIT:
    case TYPE_VARCHAR_ARRAY:
        return x == y && is_wider;
    case TYPE_NUMERIC: /* the precision lies above the scale */
        return x == y && is_wider && (from->typmod & 0xFFFF) == (to->typmod & 0xFFFF);
    default:
        return x == TYPE_CIDR && y == TYPE_INET;
    }
}

/* The column itself below such casts, which USING often spells out. */
static bool is_same_value(struct ddl *d, const struct expr *e, uint32_t ordinal)
{
    while (e->kind == EXPR_CALL && e->func->is_cast &&
           is_stored_same(d->x->env.io, e->args[0], e)) {
        e = e->args[0];
    }
    return e->kind == EXPR_COLUMN && e->index == (int)ordinal;
}

/* An identity column's sequence counts in the column's type. */
static struct status *retype_sequence(struct ddl *d, const Sherd__V1__ColumnDesc *col)
{
    if (col->identity == 0) {
        return NULL;
    }
    if (col->type != TYPE_INT2 && col->type != TYPE_INT4 && col->type != TYPE_INT8) {
        return status_sql(INVALID, "22023",
                          "identity column type must be smallint, integer, or bigint");
    }
    PgQuery__String name = PG_QUERY__STRING__INIT;
    PgQuery__TypeName type = PG_QUERY__TYPE_NAME__INIT;
    PgQuery__DefElem as = PG_QUERY__DEF_ELEM__INIT;
    PgQuery__Node n[3] = {PG_QUERY__NODE__INIT, PG_QUERY__NODE__INIT, PG_QUERY__NODE__INIT};
    PgQuery__Node *names[1] = {&n[0]}, *options[1] = {&n[2]};
    name.sval = (char *)(uintptr_t)type_find(col->type)->name;
    n[0].node_case = PG_QUERY__NODE__NODE_STRING;
    n[0].string = &name;
    type.n_names = 1;
    type.names = names;
    n[1].node_case = PG_QUERY__NODE__NODE_TYPE_NAME;
    n[1].type_name = &type;
    as.defname = (char *)(uintptr_t) "as";
    as.arg = &n[1];
    n[2].node_case = PG_QUERY__NODE__NODE_DEF_ELEM;
    n[2].def_elem = &as;
    return sequence_change(d, catalog_sequence_by_id(d->catalog, col->sequence_id), 1, options);
}

/* One table on its way from `old` to `t`. */
struct retyping {
    const Sherd__V1__TableDesc *first; /* as the statement found it: what USING reads */
    const Sherd__V1__TableDesc *old;
    Sherd__V1__TableDesc *t;
    struct new_value *values;
    int nvalues;
    bool is_changed, has_new_keys;
};

static bool is_same_type(const Sherd__V1__ColumnDesc *x, const Sherd__V1__ColumnDesc *y)
{
    return x->type == y->type && x->typmod == y->typmod && x->domain == y->domain &&
           x->collation == y->collation;
}

static struct status *retype_column(struct ddl *d, struct retyping *r,
                                    const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *was = find_column(r->old, c->name);
    Sherd__V1__ColumnDesc *col = find_column(r->t, c->name);
    PgQuery__ColumnDef *def = c->def->column_def;
    struct expr *value;
    if (was == NULL) {
        return no_column(r->old, c->name);
    }
    if (!is_same_type(was, col)) {
        return status_new(UNSUPPORTED, "cannot alter type of column \"%s\" twice", c->name);
    }
    TRY(column_type(d, def, col));
    if (is_same_type(was, col) && def->raw_default == NULL) {
        return NULL;
    }
    if (column_is_generated(was) && def->raw_default != NULL) {
        return status_detail(
            status_sql(INVALID, "42P16",
                       "cannot specify USING when altering type of generated column"),
            "Column \"%s\" is a generated column.", c->name);
    }
    TRY(row_type_check_member(d, r->t->id, col->type));
    TRY(refuse_readers(d, r->old, was));
    TRY(new_value_expr(d, r->first, was, col, def->raw_default, &value));
    TRY(recheck_default(d, r->t, was, col));
    TRY(retype_sequence(d, col));
    col->storage = col->compression = 0;
    r->is_changed = true;
    if (!is_same_value(d, value, col->ordinal)) {
        col->has_missing = false;
        r->values[r->nvalues++] = (struct new_value){.ordinal = col->ordinal, .value = value};
    }
    for (size_t i = 0; i < r->t->n_indexes && was->collation != col->collation; i++) {
        bool is_read;
        TRY(index_reads_column(d, r->old, r->t->indexes[i], was, &is_read));
        r->has_new_keys |= is_read;
    }
    return NULL;
}

static struct status *retype_table(struct ddl *d, struct retyping r,
                                   const PgQuery__AlterTableCmd *const *cmds, size_t n,
                                   bool *io_written)
{
    bool is_retyped;
    r.values = ARENA_ARRAY(d->a, struct new_value, n);
    TRY(copy_table(d, r.old, &r.t));
    for (size_t i = 0; i < n; i++) {
        TRY(retype_column(d, &r, cmds[i]));
    }
    if (!r.is_changed) {
        return NULL;
    }
    TRY(index_retype(d, r.t, &is_retyped));
    for (size_t i = 0; i < r.t->n_indexes; i++) {
        TRY(index_resolve_classes(d, r.t, r.t->indexes[i]));
    }
    if (r.nvalues == 0 && !is_retyped && !r.has_new_keys) {
        return commit_table(d, r.t);
    }
    if (!rewrite_can_move(d, r.old)) {
        return status_hint(
            status_new(UNSUPPORTED,
                       "changing the type of column \"%s\" of a co-located table is not supported",
                       cmds[0]->name),
            "Add a column, copy the values by UPDATE, and drop the old one.");
    }
    *io_written = true;
    return rewrite_table(d, r.old, r.t, r.values, r.nvalues);
}

/* Constraints are judged last: a partitioned table cannot be read while its partitions differ. */
struct status *alter_column_types(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const struct catalog *first,
                                  const PgQuery__AlterTableCmd *const *cmds, size_t ncmds)
{
    int n;
    bool is_written = false;
    const Sherd__V1__TableDesc **all = table_and_below(d->catalog, d->a, t, &n);
    if (n > 1) {
        TRY(partitions_touch(d, t));
        TRY(ddl_apply(d));
    }
    for (int i = 0; i < n; i++) {
        struct retyping r = {.first = catalog_table_by_id(first, all[i]->id),
                             .old = table_now(d, all[i]->id)};
        if (r.first == NULL || r.first->changed_at != r.old->changed_at) {
            return status_new(CONFLICT, "the schema was changed by another session");
        }
        TRY(retype_table(d, r, cmds, ncmds, &is_written));
    }
    for (int i = 0; i < n; i++) {
        const Sherd__V1__TableDesc *now = table_now(d, all[i]->id);
        for (size_t k = 0; k < ncmds; k++) {
            TRY(recheck_constraints(d, now, find_column(now, cmds[k]->name), is_written));
        }
    }
    return NULL;
}

/*
 * ALTER TABLE ... ALTER COLUMN ... TYPE, with and without USING.
 *
 * Nothing is rewritten when every value and key stays as it is stored: a text type that takes at
 * least as much. Else the rows are written anew, each with its value in the new type, and what
 * rests on the column (default, checks, foreign keys) is judged again.
 */
#include "alter.h"
#include "row_type.h"
#include "system_internal.h"
#include "type.h"

#include "index_method.h"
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
        char *sql;
        TRY(deparse_expr(d, using, &sql));
        TRY(analyze_table_expr(d->f, &d->x->env, old, sql, d->a, &e));
        if (e->type != TYPE_UNKNOWN && e->type != col->type &&
            !cast_exists(e->type, col->type, CAST_ASSIGNMENT)) {
            return status_hint(status_sql(INVALID, "42804",
                                          "result of USING clause for column \"%s\" cannot be cast "
                                          "automatically to type %s",
                                          col->name, type_shown(d->a, d->x->env.io, col->type, -1)),
                               "You might need to add an explicit cast.");
        }
    }
    struct type_io io = catalog_io(&d->x->env);
    return expr_cast(d->a, &io, e, col->type, col->typmod, CAST_ASSIGNMENT, out);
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
    return recheck_referrers(d, t, col->ordinal, is_written);
}

/* Whether values and keys are stored in the new type as they are in the old one. */
static bool is_stored_same(const Sherd__V1__ColumnDesc *was, const Sherd__V1__ColumnDesc *col)
{
    bool is_text = (was->type == TYPE_TEXT || was->type == TYPE_VARCHAR) &&
                   (col->type == TYPE_TEXT || col->type == TYPE_VARCHAR);
    bool is_wider = col->typmod < 0 || (was->typmod >= 0 && col->typmod >= was->typmod);
    return (was->type == col->type && was->typmod == col->typmod) || (is_text && is_wider);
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

struct status *alter_column_type(struct ddl *d, const Sherd__V1__TableDesc *old,
                                 const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *was = find_column(old, c->name);
    if (was == NULL) {
        return no_column(old, c->name);
    }
    PgQuery__ColumnDef *def = c->def->column_def;
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ColumnDesc *col = find_column(t, c->name);
    struct expr *value;
    TRY(column_type(d, def, col));
    bool is_same = is_stored_same(was, col) && was->type == col->type && was->typmod == col->typmod;
    if (is_same && def->raw_default == NULL && was->collation == col->collation) {
        return NULL;
    }
    if (column_is_generated(was) && def->raw_default != NULL) {
        return status_detail(
            status_sql(INVALID, "42P16",
                       "cannot specify USING when altering type of generated column"),
            "Column \"%s\" is a generated column.", c->name);
    }
    TRY(refuse_readers(d, old, was));
    TRY(new_value_expr(d, old, was, col, def->raw_default, &value));
    TRY(recheck_default(d, t, was, col));
    TRY(retype_sequence(d, col));
    bool is_retyped;
    TRY(index_retype(d, t, &is_retyped));
    bool is_kept = is_stored_same(was, col) && !is_retyped &&
                   (def->raw_default == NULL ||
                    (value->kind == EXPR_COLUMN && value->index == (int)col->ordinal));
    for (size_t i = 0; i < t->n_indexes; i++) {
        TRY(index_resolve_classes(d, t, t->indexes[i]));
    }
    if (is_kept) {
        TRY(commit_table(d, t));
    } else if (rewrite_can_move(d, old)) {
        struct new_value v = {.ordinal = col->ordinal, .value = value};
        col->has_missing = false;
        TRY(rewrite_table(d, old, t, &v, 1));
    } else {
        return status_hint(
            status_new(UNSUPPORTED,
                       "changing the type of column \"%s\" of a co-located table is not supported",
                       c->name),
            "Add a column, copy the values by UPDATE, and drop the old one.");
    }
    const Sherd__V1__TableDesc *now = catalog_table_by_id(d->catalog, old->id);
    return recheck_constraints(d, now, find_column(now, c->name), !is_kept);
}

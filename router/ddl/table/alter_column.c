/*
 * ALTER TABLE's commands about columns, but for their type (alter_type.c).
 *
 * A new column costs nothing when old rows all get the same value: that is kept beside the column.
 * Where each row has its own (a generated column, a volatile default, a sequence) the rows are
 * written anew.
 */
#include "alter.h"
#include "constraints.h"
#include "not_null.h"

#include "catalog/derived/identity_column.h"
#include "catalog/names.h"
#include "ddl/access/permit.h"
#include "ddl/literals.h"
#include "ddl/trigger/event_trigger.h"
#include "ddl/type/row_type.h"
#include "ddl/type/type.h"
#include "router_internal.h"

#include "base/check.h"
#include "ddl/binding.h"
#include "ddl/drop_objects.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"
#include "ddl/rows.h"
#include "sql/codec.h"

static struct status *is_a(const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c,
                           const char *what)
{
    return status_sql(INVALID, "42601", "column \"%s\" of relation \"%s\" is %s", c->name, t->name,
                      what);
}

/* ---- ADD COLUMN ---- */

/* Old rows all get this value. */
static struct status *keep_missing(struct ddl *d, Sherd__V1__ColumnDesc *col, const struct expr *e,
                                   bool *out_null)
{
    struct datum v;
    TRY(plan_constant(d->f, d->x, e, &v));
    *out_null = v.is_null;
    if (v.is_null) {
        return NULL;
    }
    struct row_column one = {.type = col->type, .typmod = col->typmod};
    struct buf b = {0};
    row_encode(&b, &one, 1, &v);
    struct slice bytes = arena_copy(d->a, buf_slice(&b));
    buf_deinit(&b);
    col->has_missing = true;
    col->missing.data = (uint8_t *)(uintptr_t)bytes.data;
    col->missing.len = bytes.len;
    return NULL;
}

/* Every row gets its own values. */
static struct status *fill_columns(struct ddl *d, const Sherd__V1__TableDesc *old,
                                   Sherd__V1__TableDesc *t, const struct new_value *values, int n)
{
    TRY(ddl_events_rewrite(d, old->id, REWRITE_DEFAULT));
    return rewrite_table(d, old, t, values, n);
}

/* What waits for the last ADD COLUMN of a statement: the values of a column, or else a constraint. */
struct column_task {
    struct column_task *next;
    uint32_t table_id; /* of the values; 0 once they are stored */
    struct new_value value;
    const PgQuery__Constraint *constraint;
    char *generated_sql; /* of a column that stays plain and nullable until the types have changed */
    bool not_null;
};

struct new_columns {
    struct column_task *first, **end;
    bool awaits_types;
};

void alter_begin_columns(struct ddl *d, bool awaits_types)
{
    d->new_columns = ARENA_NEW(d->a, struct new_columns);
    d->new_columns->end = &d->new_columns->first;
    d->new_columns->awaits_types = awaits_types;
}

static void postpone(struct ddl *d, struct column_task task)
{
    struct column_task *kept = ARENA_NEW(d->a, struct column_task);
    *kept = task;
    *d->new_columns->end = kept;
    d->new_columns->end = &kept->next;
}

bool alter_awaits_types(const struct ddl *d)
{
    return d->new_columns != NULL && d->new_columns->awaits_types;
}

static struct column_task *first_task(const struct ddl *d)
{
    return d->new_columns != NULL ? d->new_columns->first : NULL;
}

bool alter_is_column_pending(const struct ddl *d, uint32_t table_id, uint32_t ordinal)
{
    const struct column_task *task = first_task(d);
    while (task != NULL && (task->table_id != table_id || task->value.ordinal != ordinal)) {
        task = task->next;
    }
    return task != NULL;
}

static int take_values(struct column_task *first, uint32_t table_id, struct new_value *out)
{
    int n = 0;
    for (struct column_task *task = first; task != NULL; task = task->next) {
        if (task->table_id == table_id && task->generated_sql == NULL) {
            out[n++] = task->value;
            task->table_id = 0;
        }
    }
    return n;
}

int alter_take_values(struct ddl *d, uint32_t table_id, struct new_value *out)
{
    return take_values(first_task(d), table_id, out);
}

/* Puts t, which is `old` with this new column, and gives that its values. */
static struct status *put_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                 Sherd__V1__TableDesc *t, Sherd__V1__ColumnDesc *col)
{
    struct expr *e = NULL;
    bool is_own = column_is_generated(col), is_null = true;
    const char *given = column_default_text(&d->x->env, col);
    bool is_borrowed = !col->has_default && given != NULL; /* from its domain */
    if (is_borrowed) {
        col->has_default = true;
        col->default_sql = arena_strdup(d->a, given);
    }
    if (is_own) {
        TRY(literals_fix(d, t, col->type, &col->generated_sql));
        TRY(column_generated_expr(d, t, col, &e));
    } else if (col->has_default) {
        TRY(column_default_expr(d, t, col, &e));
        is_own = expr_is_volatile(e);
    }
    if (is_borrowed) {
        col->has_default = false;
        col->default_sql = arena_strdup(d->a, "");
    }
    TRY(row_type_check_member(d, t->id, col->type));
    TRY(row_type_refuse_spelled(d, t->id));
    TRY(exprs_expand_stars(d, old, t));
    if (e != NULL && !(e->kind == EXPR_CONST && e->value.is_null)) {
        TRY(row_type_refuse_stored(d, t->id));
    }
    struct new_value own = {.ordinal = col->ordinal, .value = e, .is_added = true};
    if (is_own && d->new_columns != NULL) {
        postpone(d, (struct column_task){.table_id = t->id, .value = own});
        return commit_table(d, t);
    }
    if (is_own) {
        return fill_columns(d, old, t, &own, 1);
    }
    if (e != NULL) {
        TRY(keep_missing(d, col, e, &is_null));
    }
    TRY(commit_table(d, t));
    bool any = false;
    bool refuses_null = col->domain != 0 && domain_refuses_null(d->catalog, col->domain);
    refuses_null |= col->not_null;
    struct expr *null = expr_const(d->a, col->type, DATUM_NULL), *checked = null;
    TRY(col->domain != 0 ? domain_value(d->f, &d->x->env, d->a, col->domain, null, &checked) : NULL);
    if ((refuses_null || checked != null) && is_null) {
        TRY(query_has_rows(d, NULL,
                           arena_printf(d->a, "SELECT 1 FROM ONLY %s LIMIT 1", table_ref(d, t)),
                           &any));
    }
    if (any && !refuses_null) { /* A CHECK of the domain may reject NULL. */
        return plan_constant(d->f, d->x, checked, &(struct datum){0});
    }
    return any ? has_nulls(t, col->name) : NULL;
}

static struct status *put_last_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                      Sherd__V1__TableDesc *t)
{
    Sherd__V1__ColumnDesc *col = t->columns[t->n_columns - 1];
    TRY(not_null_check_added(d, old, col));
    if (!column_is_generated(col) || !alter_awaits_types(d)) {
        return put_column(d, old, t, col);
    }
    postpone(d, (struct column_task){.table_id = t->id,
                                     .value.ordinal = col->ordinal,
                                     .generated_sql = arena_strdup(d->a, col->generated_sql),
                                     .not_null = col->not_null});
    col->generated_sql = arena_strdup(d->a, "");
    col->not_null = false;
    return commit_table(d, t);
}

/* Stores the values of this task, and those of later ones that can be computed with them. */
static struct status *fill_postponed(struct ddl *d, struct column_task *task)
{
    const Sherd__V1__TableDesc *old = table_now(d, task->table_id);
    Sherd__V1__TableDesc *t = NULL;
    TRY(copy_table(d, old, &t));
    if (task->generated_sql == NULL) {
        struct new_value *values = ARENA_ARRAY(d->a, struct new_value, old->n_columns);
        return fill_columns(d, old, t, values, take_values(task, old->id, values));
    }
    Sherd__V1__ColumnDesc *col = t->columns[task->value.ordinal];
    bool *used = NULL;
    TRY(expr_columns(d, t, task->generated_sql, &used));
    for (size_t i = col->ordinal + 1; i < t->n_columns; i++) {
        TRY(used[i] ? no_column(t, t->columns[i]->name) : NULL);
    }
    col->generated_sql = task->generated_sql;
    col->not_null = task->not_null;
    return put_column(d, old, t, col);
}

struct status *alter_end_columns(struct ddl *d, uint32_t table_id)
{
    struct column_task *first = d->new_columns->first;
    d->new_columns = NULL;
    for (struct column_task *task = first; task != NULL; task = task->next) {
        TRY(task->table_id != 0 ? fill_postponed(d, task) : NULL);
    }
    for (const struct column_task *task = first; task != NULL; task = task->next) {
        if (task->constraint != NULL) {
            const Sherd__V1__TableDesc *t = table_now(d, table_id);
            TRY(inherit_add_constraint(d, t, task->constraint, false));
            TRY(partitions_follow(d, t, FOLLOW_CHANGE));
        }
    }
    return NULL;
}

struct status *alter_repeat_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                   const Sherd__V1__ColumnDesc *column)
{
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    TRY(exprs_expect_column(d, t, column->name));
    Sherd__V1__ColumnDesc *c = add_column(d, t), place = *c;
    *c = *column;
    c->ordinal = place.ordinal;
    c->attnum = place.attnum;
    c->sequence_id = 0; /* it draws from the parent's */
    c->is_only_inherited = t->n_inherits > 0;
    return put_last_column(d, old, t);
}

/* To the table and all below it. */
static struct status *add_plain_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                       const PgQuery__ColumnDef *def)
{
    Sherd__V1__TableDesc *t;
    int n;
    const Sherd__V1__TableDesc **all = partition_family(d->catalog, d->a, old, &n);
    TRY(copy_table(d, old, &t));
    TRY(exprs_expect_column(d, t, def->colname));
    TRY(column_from_def(d, t, def));
    Sherd__V1__ColumnDesc same = *t->columns[t->n_columns - 1];
    if (same.identity != 0 && (n > 1 || t->n_heirs > 0)) {
        return status_sql(INVALID, "42P16",
                          "cannot recursively add identity column to table that has child tables");
    }
    not_null_inherit(d, &same, not_null_names(d->a, t)[same.ordinal]);
    TRY(put_last_column(d, old, t));
    for (int i = 1; i < n; i++) {
        TRY(alter_repeat_column(d, table_now(d, all[i]->id), &same));
    }
    return heirs_add_column(d, t, &same);
}

struct status *alter_add_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                const PgQuery__AlterTableCmd *c)
{
    const PgQuery__ColumnDef *def = c->def->column_def;
    if (find_column(old, def->colname) != NULL && c->missing_ok) {
        ddl_notice(d, "column \"%s\" of relation \"%s\" already exists, skipping", def->colname,
                   old->name);
        return NULL;
    }
    PgQuery__Constraint *constraints =
        ARENA_ARRAY(d->a, PgQuery__Constraint, def->n_constraints + 1);
    size_t n = 0;
    TRY(column_table_constraints(d, def, constraints, &n));
    TRY(add_plain_column(d, old, def));
    for (size_t i = 0; i < n; i++) { /* as if by commands of their own */
        if (d->new_columns != NULL) {
            postpone(d, (struct column_task){.constraint = &constraints[i]});
        } else {
            TRY(inherit_add_constraint(d, table_now(d, old->id), &constraints[i], false));
        }
    }
    return NULL;
}

/* ---- DROP COLUMN ---- */

struct status *reads_column(struct ddl *d, const Sherd__V1__TableDesc *t, const char *sql,
                            const Sherd__V1__ColumnDesc *col, bool *out)
{
    *out = false;
    if (sql != NULL && sql[0] != '\0') {
        bool *used;
        TRY(expr_columns(d, t, sql, &used));
        *out = used[col->ordinal];
    }
    return NULL;
}

struct status *drop_column_in(struct ddl *d, const Sherd__V1__TableDesc *const *tables, int n,
                              const PgQuery__AlterTableCmd *c)
{
    struct object_ref *targets = ARENA_ARRAY(d->a, struct object_ref, n);
    for (int i = 0; i < n; i++) {
        targets[i] = (struct object_ref){OBJECT_COLUMN, tables[i]->id,
                                         find_column(tables[i], c->name)->ordinal};
    }
    return drop_objects(d, targets, n, c->behavior);
}

struct status *alter_drop_column(struct ddl *d, const Sherd__V1__TableDesc *old,
                                 const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *col = find_column(old, c->name);
    if (col == NULL) {
        if (c->missing_ok) {
            ddl_notice(d, "column \"%s\" of relation \"%s\" does not exist, skipping", c->name,
                       old->name);
            return NULL;
        }
        return no_column(old, c->name);
    }
    int n;
    const Sherd__V1__TableDesc **all = partition_family(d->catalog, d->a, old, &n);
    return drop_column_in(d, all, n, c);
}

static bool is_alter_only(const struct ddl *d)
{
    const PgQuery__Node *n = d->permit != NULL ? d->permit->node : NULL;
    return n != NULL && n->node_case == PG_QUERY__NODE__NODE_ALTER_TABLE_STMT &&
           !n->alter_table_stmt->relation->inh;
}

struct status *alter_default(struct ddl *d, const Sherd__V1__TableDesc *old,
                             const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *was = find_column(old, c->name);
    if (was == NULL) {
        return no_column(old, c->name);
    }
    /* A dump, which writes ONLY, may give a partition the default that it uses as 15. */
    bool is_strict = env_postgres_version(&d->x->env) >= 18 && !is_alter_only(d);
    if ((is_strict ? identity_column(&d->x->env, old, was) : was)->identity != 0) {
        struct status *st = is_a(old, was, "an identity column");
        return c->def != NULL ? st
                              : status_hint(st, "Use ALTER TABLE ... ALTER COLUMN ... DROP "
                                                "IDENTITY instead.");
    }
    if (column_is_generated(was)) {
        struct status *st = is_a(old, was, "a generated column");
        return c->def != NULL ? st
                              : status_hint(st, "Use ALTER TABLE ... ALTER COLUMN ... DROP "
                                                "EXPRESSION instead.");
    }
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ColumnDesc *col = find_column(t, c->name);
    col->sequence_id = 0; /* it stays the column's own, but is not asked any more */
    if (c->def == NULL) {
        col->has_default = false;
        col->default_sql = arena_strdup(d->a, "");
    } else {
        struct expr *e;
        TRY(check_default(c->def));
        TRY(expr_text(d, t->name, c->def, &col->default_sql));
        TRY(literals_fix(d, t, col->type, &col->default_sql));
        col->default_sql = type_default(d, col, c->def, col->default_sql);
        TRY(column_default_expr(d, t, col, &e));
        col->has_default = !default_is_none(col, c->def);
    }
    return commit_table(d, t);
}

struct status *alter_not_null(struct ddl *d, const Sherd__V1__TableDesc *old,
                              const PgQuery__AlterTableCmd *c, bool on)
{
    const Sherd__V1__ColumnDesc *was = find_column(old, c->name);
    if (was == NULL) {
        return no_column(old, c->name);
    }
    if (on ? was->not_null : !column_refuses_null(was)) {
        return NULL;
    }
    if (!on && was->identity != 0) {
        return is_a(old, was, "an identity column");
    }
    for (size_t i = 0; !on && i < old->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = old->indexes[i];
        if ((ix->primary || (ix->primary_later && ix->without_overlaps)) &&
            index_has_column(ix, was->ordinal)) {
            return status_sql(INVALID, "42P16", "column \"%s\" is in a primary key", c->name);
        }
    }
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ColumnDesc *column = t->columns[was->ordinal];
    if (on) {
        not_null_set(d, t, column);
    } else {
        not_null_clear(d, column);
        comments_forget(d, CLASS_PG_CONSTRAINT, t->id, column->attnum);
    }
    TRY(commit_table(d, t));
    bool any = false, is_proven = false;
    if (on) {
        TRY(checks_prove(d, old, arena_printf(d->a, "%s IS NOT NULL", quoted(d, c->name)),
                         &is_proven));
    }
    if (on && !is_proven) { /* IS NULL of a row would ask about its fields. */
        const char *name = quoted(d, c->name);
        const char *is_null = type_is_record(was->type)
                                  ? arena_printf(d->a, "pg_catalog.num_nulls(%s) = 1", name)
                                  : arena_printf(d->a, "%s IS NULL", name);
        TRY(query_has_rows(
            d, old,
            arena_printf(d->a, "SELECT 1 FROM ONLY %s WHERE %s LIMIT 1", table_ref(d, t), is_null),
            &any));
    }
    return any ? has_nulls(old, c->name) : NULL;
}

/* ---- GENERATED and IDENTITY ---- */

static struct status *not_so(const Sherd__V1__TableDesc *t, const char *column, const char *what)
{
    return status_sql(INVALID, "55000", "column \"%s\" of relation \"%s\" %s", column, t->name,
                      what);
}

/* What IF EXISTS makes a notice of. */
static struct status *or_skip(struct ddl *d, const PgQuery__AlterTableCmd *c, struct status *st)
{
    if (!c->missing_ok) {
        return st;
    }
    ddl_notice(d, "%s, skipping", st->message);
    status_free(st);
    return NULL;
}

struct status *alter_drop_expression(struct ddl *d, const Sherd__V1__TableDesc *old,
                                     const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *was = find_column(old, c->name);
    if (was == NULL) {
        return no_column(old, c->name);
    }
    if (!column_is_generated(was)) {
        return or_skip(d, c, not_so(old, c->name, "is not a stored generated column"));
    }
    if (was->is_declared_virtual) {
        return status_detail(
            status_new(
                UNSUPPORTED,
                "ALTER TABLE / DROP EXPRESSION is not supported for virtual generated columns"),
            "Column \"%s\" of relation \"%s\" is a virtual generated column.", c->name, old->name);
    }
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    find_column(t, c->name)->generated_sql = arena_strdup(d->a, "");
    return commit_table(d, t);
}

struct status *check_may_add_identity(const Sherd__V1__TableDesc *t, const char *column)
{
    const Sherd__V1__ColumnDesc *was = find_column(t, column);
    if (was == NULL) {
        return no_column(t, column);
    }
    if (!was->not_null) {
        return not_so(t, column, "must be declared NOT NULL before identity can be added");
    }
    if (was->identity != 0) {
        return not_so(t, column, "is already an identity column");
    }
    return was->has_default || column_is_generated(was)
               ? not_so(t, column, "already has a default value")
               : NULL;
}

struct status *alter_add_identity(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  const PgQuery__AlterTableCmd *c)
{
    TRY(check_may_add_identity(old, c->name));
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    TRY(identity_for(d, t, find_column(t, c->name), c->def->constraint));
    return commit_table(d, t);
}

struct status *alter_set_identity(struct ddl *d, const Sherd__V1__TableDesc *old,
                                  const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *was = find_column(old, c->name);
    if (was == NULL) {
        return no_column(old, c->name);
    }
    if (was->identity == 0) {
        return not_so(old, c->name, "is not an identity column");
    }
    const PgQuery__List *l = c->def->list;
    PgQuery__Node **options = ARENA_ARRAY(d->a, PgQuery__Node *, l->n_items + 1);
    size_t n = 0;
    uint32_t identity = was->identity;
    for (size_t i = 0; i < l->n_items; i++) {
        const PgQuery__DefElem *e = l->items[i]->def_elem;
        if (strcmp(e->defname, "generated") == 0) {
            identity = e->arg->integer->ival == 'a' ? 1 : 2;
        } else {
            options[n++] = l->items[i];
        }
    }
    if (n > 0) {
        TRY(sequence_change(d, catalog_sequence_by_id(d->catalog, was->sequence_id), n, options));
    }
    if (identity == was->identity) {
        return n > 0 ? ddl_apply(d) : NULL;
    }
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    find_column(t, c->name)->identity = identity;
    return commit_table(d, t);
}

struct status *alter_drop_identity(struct ddl *d, const Sherd__V1__TableDesc *old,
                                   const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *was = find_column(old, c->name);
    if (was == NULL) {
        return no_column(old, c->name);
    }
    if (was->identity == 0) {
        return or_skip(d, c, not_so(old, c->name, "is not an identity column"));
    }
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ColumnDesc *col = find_column(t, c->name);
    struct object_ref sequence = {OBJECT_RELATION, (uint32_t)col->sequence_id, 0};
    col->sequence_id = col->identity = 0;
    col->has_default = false;
    col->default_sql = arena_strdup(d->a, "");
    TRY(commit_table(d, t));
    return drop_objects(d, &sequence, 1, PG_QUERY__DROP_BEHAVIOR__DROP_RESTRICT);
}

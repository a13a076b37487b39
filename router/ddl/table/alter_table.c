/* ALTER TABLE: one command at a time. The first one locks the table until the end of the
 * transaction, in the strongest mode that any of them needs (lock.c). */
#include "alter.h"
#include "constraints.h"
#include "ddl/type/dropped_field.h"
#include "not_null.h"
#include "ttl.h"

#include "analyze/analyze.h"
#include "catalog/names.h"
#include "router_internal.h"
#include "schema/read_only.h"

#include "base/check.h"
#include "ddl/drop_objects.h"
#include "ddl/outlook.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"
#include "ddl/rows.h"
#include "ddl/trigger/trigger.h"
#include "exec/write/row_trail.h"
#include "replace_key.h"
#include "reshard.h"
#include "tuning.h"
#include "using_index.h"

#include <stdio.h>

struct status *commit_table(struct ddl *d, Sherd__V1__TableDesc *t)
{
    struct slice key = key_id4(d, "table/", t->id);
    bool drops_field = table_drops_field(d, t);
    TRY(dropped_fields_refuse_keys(d, t));
    ddl_raise_version(d, t);
    ddl_compare(d, key);
    ddl_put(d, key, t);
    TRY(ddl_apply(d));
    return drops_field ? dropped_fields_clear(d, t->id) : NULL;
}

const char *table_ref(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    return qualified(d, t->schema_id, t->name);
}

const char *table_alone(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    return arena_printf(d->a, "%s%s", table_is_partitioned(t) ? "" : "ONLY ", table_ref(d, t));
}

const Sherd__V1__TableDesc *table_now(const struct ddl *d, uint32_t id)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, id);
    ASSERT(t != NULL);
    return t;
}

bool table_is_temporary(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(d->catalog, t->schema_id);
    return s != NULL && s->temp_node != 0;
}

/* The relation of the statement is not there. */
struct status *missing_relation(struct ddl *d, const char *name, bool is_ok)
{
    if (!is_ok) {
        return status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", name);
    }
    ddl_notice(d, "relation \"%s\" does not exist, skipping", name);
    return NULL;
}

struct status *no_column(const Sherd__V1__TableDesc *t, const char *name)
{
    return status_sql(NOT_FOUND, "42703", "column \"%s\" of relation \"%s\" does not exist", name,
                      t->name);
}

struct status *has_nulls(const Sherd__V1__TableDesc *t, const char *column)
{
    return status_about_table(status_sql(CONSTRAINT, "23502",
                                         "column \"%s\" of relation \"%s\" contains null values",
                                         column, t->name),
                              t, column, NULL);
}

/* ---- constraints ---- */

/* Of the descriptor's constraints: not the keys, which are indexes. NULL: none. */
Sherd__V1__ConstraintDesc *find_constraint(const Sherd__V1__TableDesc *t, const char *name)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (strcmp(t->constraints[i]->name, name) == 0) {
            return t->constraints[i];
        }
    }
    return NULL;
}

struct status *no_constraint(const Sherd__V1__TableDesc *t, const char *name)
{
    return status_sql(NOT_FOUND, "42704", "constraint \"%s\" of relation \"%s\" does not exist",
                      name, t->name);
}

struct status *constraint_exists(const Sherd__V1__TableDesc *t, const char *name)
{
    return status_sql(ALREADY_EXISTS, "42710",
                      "constraint \"%s\" for relation \"%s\" already exists", name, t->name);
}

static char *null_match(struct ddl *d, const Sherd__V1__TableDesc *t,
                        const Sherd__V1__TableDesc *ref, const Sherd__V1__ConstraintDesc *k)
{
    struct buf b = {0};
    buf_printf(&b, "SELECT ");
    for (size_t i = 0; i < k->n_ordinals; i++) {
        buf_printf(&b, "%sc.%s", i > 0 ? ", " : "", quoted(d, t->columns[k->ordinals[i]]->name));
    }
    buf_printf(&b, " FROM %s AS c WHERE ", table_alone(d, t));
    for (size_t i = 0; i < k->n_ordinals; i++) {
        buf_printf(&b, "c.%s IS NOT NULL AND ", quoted(d, t->columns[k->ordinals[i]]->name));
    }
    buf_printf(&b, "NOT EXISTS (SELECT 1 FROM %s AS p WHERE ", table_alone(d, ref));
    for (size_t i = 0; i < k->n_ordinals; i++) {
        buf_printf(&b, "%sp.%s = c.%s", i > 0 ? " AND " : "",
                   quoted(d, ref->columns[k->ref_ordinals[i]]->name),
                   quoted(d, t->columns[k->ordinals[i]]->name));
    }
    buf_printf(&b, ") LIMIT 1");
    char *sql = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    return sql;
}

/* Rows with a key that is NULL in part. */
static char *null_mixture(struct ddl *d, const Sherd__V1__TableDesc *t,
                          const Sherd__V1__ConstraintDesc *k)
{
    struct buf b = {0};
    buf_printf(&b, "SELECT 1 FROM %s WHERE num_nulls(", table_alone(d, t));
    for (size_t i = 0; i < k->n_ordinals; i++) {
        buf_printf(&b, "%s%s", i > 0 ? ", " : "", quoted(d, t->columns[k->ordinals[i]]->name));
    }
    buf_printf(&b, ") NOT IN (0, %zu) LIMIT 1", k->n_ordinals);
    char *sql = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    return sql;
}

const char *column_list(struct ddl *d, const Sherd__V1__TableDesc *t, size_t n,
                        const uint32_t *ordinals)
{
    struct buf b = {0};
    for (size_t i = 0; i < n; i++) {
        buf_printf(&b, "%s%s", i > 0 ? ", " : "", quote_name(d->a, t->columns[ordinals[i]]->name));
    }
    char *text = arena_strndup(d->a, b.data, b.len);
    buf_deinit(&b);
    return text;
}

struct status *validate_constraint(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__ConstraintDesc *k)
{
    if (table_is_partitioned(t) || is_empty_new(d, t)) {
        return NULL; /* partitions validate their own */
    }
    bool any = false;
    struct status *st;
    if (k->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK) {
        st = query_has_rows(d, t,
                            arena_printf(d->a, "SELECT 1 FROM %s WHERE NOT (%s) LIMIT 1",
                                         table_alone(d, t), k->check_sql),
                            &any);
        if (st == NULL && any) {
            st = status_about_table(
                status_sql(CONSTRAINT, "23514",
                           "check constraint \"%s\" of relation \"%s\" is violated by some row",
                           k->name, t->name),
                t, NULL, k->name);
        }
    } else {
        const Sherd__V1__TableDesc *ref = catalog_table_by_id(d->catalog, k->ref_table_id);
        char *key = NULL;
        st = ref == NULL ? status_new(CONFLICT, "the referenced table is gone")
                         : query_first_key(d, t, null_match(d, t, ref, k), &any, &key);
        if (st == NULL && !any && k->match_full && k->n_ordinals > 1) {
            st = query_has_rows(d, t, null_mixture(d, t, k), &any);
            if (st == NULL && any) {
                return foreign_mixture(t, k);
            }
        }
        if (st == NULL && any) {
            st = status_about_table(
                status_detail(
                    status_sql(
                        CONSTRAINT, "23503",
                        "insert or update on table \"%s\" violates foreign key constraint \"%s\"",
                        t->name, k->name),
                    "Key (%s)=(%s) is not present in table \"%s\".",
                    column_list(d, t, k->n_ordinals, k->ordinals), key, ref->name),
                t, NULL, k->name);
        }
    }
    return st;
}

PgQuery__IndexStmt index_of_constraint(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const PgQuery__Constraint *c)
{
    PgQuery__IndexStmt s = PG_QUERY__INDEX_STMT__INIT;
    s.relation = ARENA_NEW(d->a, PgQuery__RangeVar);
    pg_query__range_var__init(s.relation);
    s.relation->schemaname = arena_strdup(d->a, schema_name(d->catalog, t->schema_id));
    s.relation->relname = t->name;
    s.idxname = c->conname;
    s.isconstraint = true;
    s.primary = c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY;
    s.deferrable = c->deferrable;
    s.initdeferred = c->initdeferred;
    s.nulls_not_distinct = c->nulls_not_distinct;
    s.table_space = c->indexspace;
    s.n_options = c->n_options;
    s.options = c->options;
    s.n_index_including_params = c->n_including;
    s.index_including_params = c->including;
    return s;
}

static struct status *add_key(struct ddl *d, const Sherd__V1__TableDesc *old,
                              const PgQuery__Constraint *c)
{
    PgQuery__IndexStmt s = index_of_constraint(d, old, c);
    s.unique = true;
    s.n_index_params = c->n_keys;
    s.index_params = ARENA_ARRAY(d->a, PgQuery__Node *, c->n_keys);

    for (size_t i = 0; i < c->n_keys; i++) {
        PgQuery__IndexElem *e = ARENA_NEW(d->a, PgQuery__IndexElem);
        pg_query__index_elem__init(e);
        e->name = arena_strdup(d->a, node_str(c->keys[i]));
        s.index_params[i] = ARENA_NEW(d->a, PgQuery__Node);
        pg_query__node__init(s.index_params[i]);
        s.index_params[i]->node_case = PG_QUERY__NODE__NODE_INDEX_ELEM;
        s.index_params[i]->index_elem = e;
    }
    const char *tag = d->tag;
    struct status *st = ddl_create_index(d, &s);
    d->tag = tag;
    return st;
}

struct status *check_no_primary_key(const Sherd__V1__TableDesc *t)
{
    bool has_one = !t->hidden_primary_key;
    for (size_t i = 0; i < t->n_indexes; i++) {
        has_one |= t->indexes[i]->primary_later;
    }
    if (has_one) {
        return status_sql(INVALID, "42P16",
                          "multiple primary keys for table \"%s\" are not allowed", t->name);
    }
    return NULL;
}

struct status *primary_key_from_def(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const PgQuery__Constraint *c, Sherd__V1__IndexDesc **out)
{
    Sherd__V1__TableDesc *keyless;
    TRY(copy_table(d, t, &keyless));
    keyless->n_indexes = 0;
    for (size_t i = 0; i < c->n_keys; i++) {
        TRY(find_column(t, node_str(c->keys[i])) == NULL ? no_column(t, node_str(c->keys[i]))
                                                         : NULL);
    }
    TRY(constraint_from_def(d, keyless, c));
    *out = keyless->indexes[0];
    return NULL;
}

static struct status *add_primary_key(struct ddl *d, const Sherd__V1__TableDesc *t,
                                      const PgQuery__Constraint *c)
{
    TRY(check_no_primary_key(t));
    for (size_t i = 0; i < c->n_keys; i++) {
        TRY(not_null_allows_key(d, t, find_column(t, node_str(c->keys[i]))));
    }
    for (size_t i = 0; c->deferrable && i < c->n_keys; i++) {
        TRY(ddl_run_text(d, arena_printf(d->a, "ALTER TABLE %s ALTER COLUMN %s SET NOT NULL",
                                         table_alone(d, t), quoted(d, node_str(c->keys[i])))));
    }
    if (c->deferrable) {
        return add_key(d, catalog_table_by_id(d->catalog, t->id), c);
    }
    Sherd__V1__IndexDesc *key = NULL;
    TRY(primary_key_from_def(d, t, c, &key));
    return sharding_add_key(d, t, key);
}

struct status *alter_add_constraint(struct ddl *d, const Sherd__V1__TableDesc *old,
                                    const PgQuery__Constraint *c)
{
    if (c->conname != NULL && c->conname[0] != '\0' && find_constraint(old, c->conname) != NULL) {
        return constraint_exists(old, c->conname);
    }
    TRY(not_null_leaves_name(d, old, c->conname));
    if (constraint_has(c, MARK_WITHOUT_OVERLAPS)) {
        return exclusion_add_key(d, old, c);
    }
    if (c->indexname != NULL && c->indexname[0] != '\0') {
        return add_constraint_using_index(d, old, c);
    }
    if (c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY) {
        return add_primary_key(d, old, c);
    }
    if (c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE) {
        return add_key(d, old, c);
    }
    if (c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION) {
        return exclusion_add(d, old, c);
    }
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    TRY(constraint_from_def(d, t, c));
    t->constraints[t->n_constraints - 1]->validated = !c->skip_validation;
    const Sherd__V1__ConstraintDesc *k = t->constraints[t->n_constraints - 1];
    if (k->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK) {
        struct expr *e;
        TRY(inspect_table_expr(d->f, &d->x->env, t, k->check_sql, d->a, &e));
        if (e->type != TYPE_BOOL) {
            return status_sql(INVALID, "42804",
                              "argument of CHECK must be type boolean, not type %s",
                              type_shown(d->a, d->x->env.io, e->type, -1));
        }
    }
    TRY(commit_table(d, t));
    return c->skip_validation ? NULL : validate_constraint(d, t, k);
}

struct status *unreference_lost(struct ddl *d, const Sherd__V1__TableDesc *old,
                                const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < old->n_constraints; i++) {
        uint32_t ref = old->constraints[i]->ref_table_id;
        bool is_lost = ref != 0 && ref != t->id;
        for (size_t k = 0; k < t->n_constraints; k++) {
            is_lost &= t->constraints[k]->ref_table_id != ref;
        }
        TRY(is_lost ? unreference(d, ref, t) : NULL);
    }
    return NULL;
}

static struct status *drop_constraint_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                              const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ConstraintDesc *k = find_constraint(t, c->name);
    if (k != NULL) {
        return drop_objects(d, &(struct object_ref){OBJECT_CONSTRAINT, t->id, k->oid}, 1,
                            c->behavior);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (strcmp(t->indexes[i]->name, c->name) == 0 && t->indexes[i]->constraint) {
            return drop_objects(d, &(struct object_ref){OBJECT_KEY, t->id, t->indexes[i]->oid}, 1,
                                c->behavior);
        }
    }
    if (constraint_trigger_named(t, c->name) != NULL) {
        return constraint_trigger_is_needed(d, t, constraint_trigger_named(t, c->name));
    }
    if (c->missing_ok) {
        ddl_notice(d, "constraint \"%s\" of relation \"%s\" does not exist, skipping", c->name,
                   t->name);
        return NULL;
    }
    return no_constraint(t, c->name);
}

static struct status *validate_constraint_command(struct ddl *d, const Sherd__V1__TableDesc *old,
                                                  const PgQuery__AlterTableCmd *c)
{
    Sherd__V1__TableDesc *t;
    TRY(copy_table(d, old, &t));
    Sherd__V1__ConstraintDesc *k = find_constraint(t, c->name);
    if (k == NULL) {
        return no_constraint(t, c->name);
    }
    if (k->not_enforced) {
        return status_sql(INVALID, "55000", "cannot validate NOT ENFORCED constraint");
    }
    bool was_valid = k->validated;
    k->validated = true;
    TRY(commit_table(d, t));
    const Sherd__V1__TableDesc *ref = catalog_table_by_id(d->catalog, k->ref_table_id);
    if (ref != NULL && !was_valid) {
        TRY(ddl_use_tables_in(d, &ref, 1, TABLE_ROW_SHARE));
    }
    return was_valid ? NULL : validate_constraint(d, t, k);
}

/* ---- the statement ---- */

struct status *alter_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const PgQuery__AlterTableCmd *c)
{
    switch (c->subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn:
        return alter_add_column(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn:
        return alter_drop_column(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault:
        return alter_default(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull:
        return alter_not_null(d, t, c, true);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull:
        return alter_not_null(d, t, c, false);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropExpression:
        return alter_drop_expression(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddIdentity:
        return alter_add_identity(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetIdentity:
        return alter_set_identity(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropIdentity:
        return alter_drop_identity(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType:
        return alter_column_types(d, t, d->catalog, &c, 1);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddOf:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropOf:
        return typed_alter(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint:
        return alter_add_constraint(d, t, c->def->constraint);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint:
        return drop_constraint_command(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterConstraint:
        return alter_constraint(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ValidateConstraint:
        return validate_constraint_command(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AttachPartition:
        return partition_attach(d, t, c->def->partition_cmd);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DetachPartition:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DetachPartitionFinalize:
        return partition_detach(d, t, c);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddInherit:
        return inherit_add_parent(d, t, c->def->range_var);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropInherit:
        return inherit_drop_parent(d, t, c->def->range_var);
    default:
        return alter_option(d, t, c);
    }
}

/* PostgreSQL runs the commands of a statement in passes: what goes before what comes. */
static int pass_of(const PgQuery__AlterTableCmd *c)
{
    enum { DROP, TYPE, ADD, EXPRESSION, COLUMN, CHECK, KEY, REFERENCE, OTHER };
    switch (c->subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropExpression:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropIdentity:
        return DROP;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault:
        return c->def != NULL ? REFERENCE : DROP;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType:
        return TYPE;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn:
        return ADD;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetExpression:
        return EXPRESSION;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetIdentity:
        return COLUMN;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddIdentity:
        return REFERENCE;
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint:
        switch (c->def->constraint->contype) {
        case PG_QUERY__CONSTR_TYPE__CONSTR_NOTNULL:
            return COLUMN;
        case PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY:
        case PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE:
            return KEY;
        case PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN:
            return REFERENCE;
        default:
            return CHECK;
        }
    default:
        return OTHER;
    }
}

static const PgQuery__AlterTableCmd **in_passes(struct ddl *d, const PgQuery__AlterTableStmt *s)
{
    const PgQuery__AlterTableCmd **out =
        ARENA_ARRAY(d->a, const PgQuery__AlterTableCmd *, s->n_cmds + 1);
    for (size_t i = 0; i < s->n_cmds; i++) {
        const PgQuery__AlterTableCmd *c = s->cmds[i]->alter_table_cmd;
        size_t at = i;
        for (; at > 0 && pass_of(out[at - 1]) > pass_of(c); at--) {
            out[at] = out[at - 1];
        }
        out[at] = c;
    }
    return out;
}

/* The statement may name another kind of relation than it says: ALTER TABLE does for all. */
static struct status *check_kind(const PgQuery__AlterTableStmt *s, const struct relation *r)
{
    bool is_view = r->table != NULL && r->index == NULL && table_is_view(r->table);
    const char *what = NULL;
    switch (s->objtype) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
        what = is_view ? NULL : "a view";
        break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
        what = r->sequence != NULL ? NULL : "a sequence";
        break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
        what = r->index != NULL ? NULL : "an index";
        break;
    default:
        break;
    }
    return what != NULL ? status_sql(INVALID, "42809", "\"%s\" is not %s", relation_name(r), what)
                        : NULL;
}

static struct status *check_column_named(const Sherd__V1__TableDesc *t,
                                         const PgQuery__AlterTableCmd *c)
{
    const Sherd__V1__ColumnDesc *col = find_column(t, c->name);
    bool is_system = col != NULL ? table_is_hidden(t, col) : is_system_column(c->name);
    if (!is_system || c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint ||
        c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_ValidateConstraint) {
        return NULL;
    }
    return status_new(UNSUPPORTED, "cannot %s system column \"%s\"",
                      c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn ? "drop" : "alter",
                      c->name);
}

static bool changes_values(const PgQuery__AlterTableCmd *c)
{
    return c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn ||
           c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType ||
           c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetExpression;
}

/* Whether the statement has dropped the primary key and added one with the same values. */
static bool has_restored_key(const PgQuery__AlterTableStmt *s, const Sherd__V1__TableDesc *before,
                             const Sherd__V1__TableDesc *after)
{
    if (before == NULL || after == NULL || before->n_indexes == 0 || after->hidden_primary_key) {
        return false;
    }
    const Sherd__V1__IndexDesc *was = before->indexes[0];
    const Sherd__V1__IndexDesc *is = after->indexes[0];
    bool is_same = was->oid != is->oid && was->n_columns == is->n_columns && !was->is_incomplete &&
                   !is->is_incomplete;
    for (size_t i = 0; is_same && i < is->n_columns; i++) {
        is_same = was->columns[i]->ordinal == is->columns[i]->ordinal;
    }
    for (size_t i = 0; is_same && i < s->n_cmds; i++) {
        is_same = !changes_values(s->cmds[i]->alter_table_cmd);
    }
    return is_same;
}

static size_t first_of_kind(const PgQuery__AlterTableCmd **cmds, size_t i)
{
    while (i > 0 && cmds[i - 1]->subtype == cmds[i]->subtype) {
        i--;
    }
    return i;
}

/* Command i of cmds, which end with NULL. Changes of types are made together, with the last one. If the
 * order of their calls can be observed, they wait for the last ADD COLUMN, and share its rewrite. */
static struct status *table_command(struct ddl *d, const Sherd__V1__TableDesc *t,
                                    const struct catalog *first,
                                    const PgQuery__AlterTableCmd **cmds, size_t i, bool is_only)
{
    const PgQuery__AlterTableCmd *c = cmds[i];
    TRY(check_column_named(t, c));
    TRY(typed_refuse(t, c));
    if (changes_values(c)) {
        TRY(table_check_alterable(&d->x->env, t));
    }
    if (c->subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_AttachPartition) {
        outlook_expect_family(d, t);
    }
    if (c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetExpression) {
        return alter_set_expression(d, t, c, is_only);
    }
    bool is_done = false;
    TRY(not_null_command(d, t, c, is_only, &is_done));
    if (is_done) {
        return NULL;
    }
    bool has_more = cmds[i + 1] != NULL && cmds[i + 1]->subtype == c->subtype;
    if (c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn && d->new_columns == NULL &&
        (has_more || t->n_heirs > 0)) { /* A default may read the parent, which its heirs must match. */
        alter_begin_columns(d, false);
    }
    if (c->subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType) {
        TRY(partition_command(d, t, c, is_only));
        if (alter_awaits_types(d) && !has_more) {
            size_t end = first_of_kind(cmds, i), from = first_of_kind(cmds, end - 1);
            TRY(alter_column_types(d, table_now(d, t->id), first, cmds + from, end - from));
        }
        TRY(d->new_columns != NULL && !has_more ? alter_end_columns(d, t->id) : NULL);
        return triggers_switch(d, t->id, c, is_only);
    }
    TRY(partition_may_alter(d, t, c, is_only));
    if (has_more) {
        return NULL;
    }
    size_t from = first_of_kind(cmds, i);
    const Sherd__V1__TableDesc *found = catalog_table_by_id(first, t->id);
    if (cmds[i + 1] != NULL && cmds[i + 1]->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn &&
        found != NULL && alter_types_are_stateful(d, found, cmds + from, i + 1 - from)) {
        alter_begin_columns(d, true);
        return NULL;
    }
    return alter_column_types(d, t, first, cmds + from, i + 1 - from);
}

struct status *ddl_alter_table(struct ddl *d, const PgQuery__AlterTableStmt *s)
{
    d->tag = s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_VIEW       ? "ALTER VIEW"
             : s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW  ? "ALTER MATERIALIZED VIEW"
             : s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE ? "ALTER SEQUENCE"
             : s->objtype == PG_QUERY__OBJECT_TYPE__OBJECT_INDEX    ? "ALTER INDEX"
                                                                    : "ALTER TABLE";
    const PgQuery__RangeVar *rv = s->relation;
    struct relation r;
    TRY(open_relation(d, rv->schemaname, rv->relname, ANY_RELATION, NEED_OWNER, &r));
    uint32_t oid = relation_oid(&r);
    const PgQuery__AlterTableCmd **cmds = in_passes(d, s);
    const struct catalog *first = d->catalog;
    d->new_columns = NULL; /* An earlier attempt may have failed among them. */
    uint64_t mark = row_trail_mark_rekeyings(d->x->deferred);
    for (size_t i = 0; i < s->n_cmds; i++) {
        const PgQuery__AlterTableCmd *c = cmds[i];
        if (oid == 0 || (i > 0 && !relation_by_oid(d->catalog, d->x->env.database_id, oid, d->a, &r))) {
            return missing_relation(d, rv->relname, s->missing_ok);
        }
        if (r.system != NULL) {
            return status_sql(DENIED, "42501", "permission denied: \"%s\" is a system catalog",
                              rv->relname);
        }
        TRY(check_kind(s, &r));
        bool is_table = r.table != NULL && r.index == NULL && !table_is_view(r.table);
        if (i == 0 && is_table) {
            bool is_done = false;
            TRY(check_nothing_pending(d, r.table, "ALTER TABLE"));
            TRY(s->n_cmds == 2 ? replace_key_online(d, r.table, cmds, &is_done) : NULL);
            if (is_done) {
                return NULL;
            }
        }
        if (c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_ChangeOwner) {
            TRY(alter_relation_owner(d, &r, c->newowner));
        } else if (c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AttachPartition &&
                   r.index != NULL) {
            TRY(partition_attach_index(d, &r, c->def->partition_cmd));
        } else {
            TRY(is_table ? table_command(d, r.table, first, cmds, i, !rv->inh)
                         : alter_other_relation(d, &r, c));
        }
        if (is_table && i + 1 == s->n_cmds) {
            TRY(ttl_check_columns(d, r.table->id));
            if (has_restored_key(s, catalog_table_by_id(first, r.table->id),
                                 catalog_table_by_id(d->catalog, r.table->id))) {
                row_trail_cancel_rekeyings(d->x->deferred, mark);
            }
        }
    }
    return NULL;
}

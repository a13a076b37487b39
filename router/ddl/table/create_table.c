/* CREATE TABLE: columns and constraints. The primary key is the first index. */
#include "constraints.h"
#include "ddl/access/access.h"
#include "ddl/access/handles.h"
#include "ddl/access/permit.h"
#include "ddl/ddl.h"
#include "ddl/generated_names.h"
#include "ddl/literals.h"
#include "ddl/package/members.h"
#include "ddl/type/collations.h"
#include "not_null.h"
#include "reshard.h"
#include "temporary.h"
#include "virtual.h"

#include "ddl/type/dropped_field.h"
#include "ddl/type/type.h"
#include "router_internal.h"

#include "analyze/expr/comparable.h"
#include "analyze/refused.h"
#include "base/check.h"
#include "catalog/covering.h"
#include "catalog/routine.h"
#include "ddl/index/index_sharding.h"
#include "ddl/partition/inherit.h"
#include "ddl/partition/partition.h"
#include "metadata/placement.h"
#include "metadata/table_ids.h"
#include "placement.h"
#include "plan/pnode.h"
#include "ttl.h"
#include "tuning.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

/* ---- keys ---- */

static uint32_t first_index_id(const Sherd__V1__TableDesc *t)
{
    return generation_first_index(table_generation(t->version)) + PRIMARY_INDEX_ID;
}

struct status *check_key_type(const Sherd__V1__ColumnDesc *c)
{
    if (type_is_key(c->type)) {
        return NULL;
    }
    return status_hint(
        status_sql(NOT_FOUND, "42704",
                   "data type %s has no default operator class for access method \"btree\"",
                   type_find(c->type)->sql_name),
        "You must specify an operator class for the index or define a default operator class for "
        "the "
        "data type.");
}

static struct status *key_columns(struct ddl *d, Sherd__V1__TableDesc *t, size_t n,
                                  PgQuery__Node **keys, Sherd__V1__IndexDesc *ix)
{

    ix->columns = ARENA_ARRAY(d->a, Sherd__V1__IndexColumn *, n);
    for (size_t i = 0; i < n; i++) {
        const char *name = node_str(keys[i]);
        Sherd__V1__ColumnDesc *c = find_column(t, name);
        if (c == NULL) {
            return status_sql(NOT_FOUND, "42703", "column \"%s\" named in key does not exist",
                              name);
        }
        TRY(check_key_type(c));
        for (size_t k = 0; k < i; k++) {
            if (ix->columns[k]->ordinal == c->ordinal) {
                return status_sql(ALREADY_EXISTS, "42701",
                                  "column \"%s\" appears twice in %s constraint", name,
                                  index_is_primary(ix) ? "primary key" : "unique");
            }
        }
        ix->columns[i] = ARENA_NEW(d->a, Sherd__V1__IndexColumn);
        sherd__v1__index_column__init(ix->columns[i]);
        ix->columns[i]->ordinal = c->ordinal;
        index_column_set_equality(d, c, ix->columns[i]);
        ix->n_columns = i + 1;
        if (index_is_primary(ix)) {
            c->not_null = true;
        }
    }
    return index_verify_equality(d->catalog, t, ix);
}

static struct status *claim_index_name(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       Sherd__V1__IndexDesc *ix, const char *given,
                                       const char *label)
{
    if (given != NULL && given[0] != '\0') {
        if (relation_exists(d, t->schema_id, given)) {
            return status_sql(ALREADY_EXISTS, "42P07", "relation \"%s\" already exists", given);
        }
        ix->name = arena_strdup(d->a, given);
    } else if (index_is_primary(ix)) {
        ix->name = choose_index_name(d, t, ix, NULL, label);
    } else {
        char *names = index_names(d, t, ix);
        ix->name = choose_index_name(d, t, ix, names, label);
    }
    uint32_t oid;
    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
    ix->oid = oid;
    struct slice key = key_rel_name(d, t->database_id, t->schema_id, ix->name);
    ddl_must_not_exist(d, key);
    ddl_put_bytes(d, key, rel_value(d, 'i', t->id));
    return NULL;
}

static struct status *key_constraint(struct ddl *d, Sherd__V1__TableDesc *t,
                                     const PgQuery__Constraint *c, bool is_primary)
{
    if (is_primary) {
        for (size_t i = 0; i < t->n_indexes; i++) {
            if (index_is_primary(t->indexes[i])) {
                return status_sql(INVALID, "42P16",
                                  "multiple primary keys for table \"%s\" are not allowed",
                                  t->name);
            }
        }
    }
    Sherd__V1__IndexDesc *ix = add_index(d, t);
    ix->deferral = constraint_deferral(c);
    ix->unique = ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
    ix->primary = is_primary && ix->unique;
    ix->primary_later = is_primary && !ix->unique;
    ix->constraint = true;
    ix->index_id = ix->primary ? first_index_id(t) : t->next_index_id++;
    ix->nulls_not_distinct = c->nulls_not_distinct;
    TRY(check_index_options(d, "", c->n_options, c->options));
    tuning_merge(d, c->n_options, c->options, false, &ix->n_options, &ix->options);
    TRY(check_tablespace(c->indexspace));
    TRY(index_including(d, t, c->n_including, c->including, ix));
    index_set_covering(ix);
    TRY(key_columns(d, t, c->n_keys, c->keys, ix));
    TRY(virtual_check_index(d, t, ix));
    TRY(index_sharding_take(d, t, ix, c->n_options, c->options, false));
    return claim_index_name(d, t, ix, c->conname, is_primary ? "pkey" : "key");
}

/* ---- foreign keys ---- */

static struct status *refuse_deferrable_key(const Sherd__V1__TableDesc *ref, const char *what)
{
    return status_sql(INVALID, "55000", "cannot use a deferrable %s for referenced table \"%s\"",
                      what, ref->name);
}

static bool has_columns(const Sherd__V1__IndexDesc *ix, const Sherd__V1__ConstraintDesc *k)
{
    bool is_same = ix->n_columns == k->n_ref_ordinals;
    /* The referenced columns are distinct, while an index may name a column twice. */
    for (size_t j = 0; j < k->n_ref_ordinals && is_same; j++) {
        bool has = false;
        for (size_t i = 0; i < ix->n_columns; i++) {
            has |= k->ref_ordinals[j] == ix->columns[i]->ordinal;
        }
        is_same = has;
    }
    return is_same;
}

static struct status *may_refer(struct ddl *d, const Sherd__V1__TableDesc *ref,
                                const Sherd__V1__ConstraintDesc *k)
{
    struct acl_object o = acl_of_table(d->catalog, ref);
    for (size_t i = 0; !d->runs_own_statement && i < k->n_ref_ordinals; i++) {
        uint32_t attnum = ref->columns[k->ref_ordinals[i]]->attnum;
        if ((acl_held_on_column(ddl_actor(d), &o, attnum).rights & RIGHT_REFERENCES) == 0) {
            return acl_denied(&o);
        }
    }
    handle_give(d, HANDLE_CHANGE, ref->id); /* It lists the tables that refer to it. */
    return NULL;
}

static struct status *find_referenced_key(struct ddl *d, const Sherd__V1__TableDesc *ref,
                                          const PgQuery__Constraint *c,
                                          Sherd__V1__ConstraintDesc *out)
{
    const Sherd__V1__IndexDesc *found = NULL;
    bool later = false, is_temporal = false;
    if (c->n_pk_attrs == 0) {
        for (size_t i = 0; i < ref->n_indexes; i++) {
            if (ref->indexes[i]->primary && !ref->hidden_primary_key &&
                !ref->indexes[i]->is_incomplete) {
                found = ref->indexes[i];
            }
            if (ref->indexes[i]->primary_later && ref->indexes[i]->without_overlaps) {
                return status_sql(INVALID, "42830",
                                  "foreign key uses PERIOD on the referenced table but not the "
                                  "referencing table");
            }
            if (ref->indexes[i]->primary_later) {
                return refuse_deferrable_key(ref, "primary key");
            }
        }
        if (found == NULL) {
            return status_sql(NOT_FOUND, "42704",
                              "there is no primary key for referenced table \"%s\"", ref->name);
        }
        out->n_ref_ordinals = found->n_columns;
        out->ref_ordinals = ARENA_ARRAY(d->a, uint32_t, found->n_columns + 1);
        for (size_t i = 0; i < found->n_columns; i++) {
            out->ref_ordinals[i] = found->columns[i]->ordinal;
        }
    } else {
        out->n_ref_ordinals = c->n_pk_attrs;
        out->ref_ordinals = ARENA_ARRAY(d->a, uint32_t, c->n_pk_attrs + 1);
        for (size_t i = 0; i < c->n_pk_attrs; i++) {
            const Sherd__V1__ColumnDesc *col = find_column(ref, node_str(c->pk_attrs[i]));
            if (col == NULL) {
                return status_sql(
                    NOT_FOUND, "42703",
                    "column \"%s\" referenced in foreign key constraint does not exist",
                    node_str(c->pk_attrs[i]));
            }
            out->ref_ordinals[i] = col->ordinal;
            for (size_t j = 0; j < i; j++) {
                if (out->ref_ordinals[j] == col->ordinal) {
                    return status_sql(
                        INVALID, "42830",
                        "foreign key referenced-columns list must not contain duplicates");
                }
            }
        }
        for (size_t i = 0; i < ref->n_indexes && found == NULL; i++) {
            const Sherd__V1__IndexDesc *ix = ref->indexes[i];
            bool fits = index_is_unique(ix) && has_columns(ix, out) && !ix->is_incomplete &&
                        ix->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC &&
                        (ix->where_sql == NULL || ix->where_sql[0] == '\0');
            later |= fits && !ix->unique;
            is_temporal |= fits && ix->without_overlaps;
            found = fits && ix->unique ? ix : found;
        }
        if (found == NULL && is_temporal) {
            return status_sql(INVALID, "42830",
                              "foreign key must use PERIOD when referencing a primary key using "
                              "WITHOUT OVERLAPS");
        }
        if (found == NULL && later) {
            return refuse_deferrable_key(ref, "unique constraint");
        }
        if (found == NULL) {
            return status_sql(
                INVALID, "42830",
                "there is no unique constraint matching given keys for referenced table \"%s\"",
                ref->name);
        }
    }
    out->ref_index_id = found->index_id;
    return NULL;
}

static struct status *constraint_name_free(const Sherd__V1__TableDesc *t,
                                           const Sherd__V1__ConstraintDesc *k)
{
    return table_has_constraint(t, k->name, k)
               ? status_sql(ALREADY_EXISTS, "42710",
                            "constraint \"%s\" for relation \"%s\" already exists", k->name, t->name)
               : NULL;
}

static uint32_t action_of(const char *action)
{
    return action == NULL || action[0] == '\0' ? 'a' : (uint8_t)action[0];
}

/* The referenced index may have another collation than its column. */
static bool is_keyed_alike(struct ddl *d, const Sherd__V1__TableDesc *ref,
                           const Sherd__V1__ConstraintDesc *k, const Sherd__V1__ColumnDesc *c)
{
    const Sherd__V1__IndexDesc *ix = table_index(ref, k->ref_index_id);
    for (size_t i = 0; ix != NULL && i < ix->n_columns; i++) {
        if (ix->columns[i]->ordinal == c->ordinal && ix->columns[i]->collation != 0) {
            Sherd__V1__ColumnDesc as_key = *c;
            as_key.collation = ix->columns[i]->collation;
            return columns_equate_alike(d, c, &as_key);
        }
    }
    return true;
}

struct status *foreign_types_fit(struct ddl *d, const Sherd__V1__TableDesc *t,
                                 const Sherd__V1__TableDesc *ref,
                                 const Sherd__V1__ConstraintDesc *k)
{
    for (size_t i = 0; i < k->n_ordinals; i++) {
        const Sherd__V1__ColumnDesc *x = t->columns[k->ordinals[i]],
                                    *y = ref->columns[k->ref_ordinals[i]];
        const struct func_def *eq;
        type_oid l, r, result;
        struct status *st = func_resolve_op(slice_str("="), x->type, y->type, &eq, &l, &r, &result);
        /* Numbers of another kind compare only by changing the parent's key. */
        bool is_lossy =
            type_find(x->type)->category == 'N' && x->type != y->type &&
            !cast_exists(x->type, y->type, CAST_IMPLICIT) &&
            !(is_key_type(y->type, x->type) || (x->type == TYPE_FLOAT8 && y->type == TYPE_FLOAT4));
        if (st != NULL || is_lossy) {
            status_free(st);
            return status_detail(
                status_sql(INVALID, "42804", "foreign key constraint \"%s\" cannot be implemented",
                           k->name),
                "Key columns \"%s\" and \"%s\" are of incompatible types: %s and %s.", x->name,
                y->name, type_shown(d->a, d->x->env.io, x->type, x->typmod),
                type_shown(d->a, d->x->env.io, y->type, y->typmod));
        }
        if (!columns_equate_alike(d, x, y) || !is_keyed_alike(d, ref, k, y)) {
            return status_detail(
                status_sql(INVALID, "42P21", "foreign key constraint \"%s\" cannot be implemented",
                           k->name),
                "If a collation is nondeterministic, then the columns \"%s\" and \"%s\" and the "
                "referenced index must all have it.",
                x->name, y->name);
        }
    }
    return NULL;
}

/* ON DELETE SET NULL (...): some of the key's columns. */
static struct status *set_columns(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const PgQuery__Constraint *c, Sherd__V1__ConstraintDesc *k)
{
    k->set_ordinals = ARENA_ARRAY(d->a, uint32_t, c->n_fk_del_set_cols + 1);
    for (size_t i = 0; i < c->n_fk_del_set_cols; i++) {
        const char *name = node_str(c->fk_del_set_cols[i]);
        const Sherd__V1__ColumnDesc *col = find_column(t, name);
        bool is_key = false, is_twice = false;
        for (size_t n = 0; col != NULL && n < k->n_ordinals; n++) {
            is_key |= k->ordinals[n] == col->ordinal;
        }
        if (!is_key) {
            return col == NULL
                       ? status_sql(NOT_FOUND, "42703",
                                    "column \"%s\" referenced in foreign key constraint does not "
                                    "exist",
                                    name)
                       : status_sql(INVALID, "42P10",
                                    "column \"%s\" referenced in ON DELETE SET action must be part "
                                    "of foreign key",
                                    name);
        }
        for (size_t n = 0; n < k->n_set_ordinals; n++) {
            is_twice |= k->set_ordinals[n] == col->ordinal;
        }
        if (!is_twice) {
            k->set_ordinals[k->n_set_ordinals++] = col->ordinal;
        }
    }
    return NULL;
}

static struct status *foreign_key(struct ddl *d, Sherd__V1__TableDesc *t,
                                  const PgQuery__Constraint *c)
{
    if (c->fk_matchtype != NULL && c->fk_matchtype[0] == 'p') {
        return status_new(UNSUPPORTED, "MATCH PARTIAL not yet implemented");
    }
    const Sherd__V1__TableDesc *ref;
    const Sherd__V1__SchemaDesc *in = plan_env_find(&d->x->env, slice_str(c->pktable->schemaname));
    const Sherd__V1__TableDesc *found = peek_table(d, c->pktable->schemaname, c->pktable->relname);
    bool is_here = in != NULL ? in->id == t->schema_id
                              : found == NULL || t->schema_id == plan_env_schema(&d->x->env) ||
                                    table_is_temporary(d, t);
    bool is_self = strcmp(c->pktable->relname, t->name) == 0 && is_here &&
                   catalog_table_by_id(d->catalog, t->id) == NULL;
    if (is_self) {
        ref = t;
    } else {
        TRY(find_table(d, c->pktable->schemaname, c->pktable->relname, NEED_NOTHING, false, &ref));
    }
    TRY(temporary_may_refer(d, t, ref));
    Sherd__V1__ConstraintDesc k = SHERD__V1__CONSTRAINT_DESC__INIT;
    TRY(tuning_may_refer(d, t, ref));
    TRY(find_referenced_key(d, ref, c, &k));
    bool is_being_created = ref->id == t->id && d->permit != NULL &&
                            d->permit->node->node_case == PG_QUERY__NODE__NODE_CREATE_STMT;
    TRY(is_being_created ? NULL : may_refer(d, ref, &k));
    size_t n = c->n_fk_attrs;
    k.ordinals = ARENA_ARRAY(d->a, uint32_t, n + 1);
    k.n_ordinals = n;
    struct buf names = {0};
    for (size_t i = 0; i < n; i++) {
        const char *name = node_str(c->fk_attrs[i]);
        const Sherd__V1__ColumnDesc *col = find_column(t, name);
        if (col == NULL) {
            return status_sql(NOT_FOUND, "42703",
                              "column \"%s\" referenced in foreign key constraint does not exist",
                              name);
        }
        TRY(col->is_declared_virtual ? virtual_refuse("foreign key constraints") : NULL);
        k.ordinals[i] = col->ordinal;
        buf_printf(&names, "%s%s", i > 0 ? "_" : "", name);
    }
    const char *columns = arena_strndup(d->a, names.data, names.len);
    buf_deinit(&names);
    k.on_delete = action_of(c->fk_del_action);
    k.on_update = action_of(c->fk_upd_action);
    TRY(constraint_verify_actions(t, &k));
    if (n != k.n_ref_ordinals) {
        return status_sql(INVALID, "42830",
                          "number of referencing and referenced columns for foreign key disagree");
    }
    k.name = c->conname != NULL && c->conname[0] != '\0' ? c->conname
                                                         : choose_constraint_name(d, t, columns, "fkey");
    TRY(foreign_types_fit(d, t, ref, &k));
    TRY(set_columns(d, t, c, &k));
    if ((t->triggers_disabled || ref->triggers_disabled) && !constraint_has(c, MARK_NOT_ENFORCED)) {
        return status_hint(
            status_sql(
                INVALID, "55000",
                "cannot add foreign key \"%s\" while the triggers of table \"%s\" are disabled",
                k.name, t->triggers_disabled ? t->name : ref->name),
            "Writes would ignore the key. Run ALTER TABLE ... ENABLE TRIGGER ALL first.");
    }
    uint32_t oid;
    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
    Sherd__V1__ConstraintDesc *out = add_constraint(d, t);
    *out = k;
    out->oid = oid;
    out->kind = SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_FOREIGN_KEY;
    out->name = arena_strdup(d->a, k.name);
    TRY(constraint_name_free(t, out));
    out->ref_table_id = ref->id;
    constraint_enforcement(c, out);
    out->deferral = constraint_deferral(c);
    out->match_full = c->fk_matchtype != NULL && c->fk_matchtype[0] == 'f';
    if (is_self || ref->id == t->id) {
        uint32_t *ids = ARENA_ARRAY(d->a, uint32_t, t->n_referenced_by + 1);
        bool has = false;
        for (size_t i = 0; i < t->n_referenced_by; i++) {
            ids[i] = t->referenced_by[i];
            has |= ids[i] == t->id;
        }
        if (!has) {
            ids[t->n_referenced_by++] = t->id;
            t->referenced_by = ids;
            t->referenced_by_count = (uint32_t)t->n_referenced_by;
        }
        return NULL;
    }
    TRY(reference(d, ref->id, t->id));
    return lock_referenced(d, ref->id);
}

/* ---- the other constraints ---- */

/* The one column that a check is about; NULL when there are several or none. */
static struct status *only_column(struct ddl *d, const Sherd__V1__TableDesc *t, const char *sql,
                                  const char **out)
{
    bool *used;
    TRY(expr_columns(d, t, sql, &used));
    int n = 0;
    for (size_t i = 0; i < t->n_columns; i++) {
        if (used[i]) {
            *out = t->columns[i]->name;
            n++;
        }
    }
    if (n != 1) {
        *out = NULL;
    }
    return NULL;
}

struct checked_table {
    struct ddl *d;
    const Sherd__V1__TableDesc *t;
};

/* Turns t.f into f(t.*) if f is a function and no column. expr_text() would drop the table's name. */
static struct status *spell_out_call(ProtobufCMessage *m, void *ctx)
{
    const struct checked_table *x = ctx;
    PgQuery__Node *n = (PgQuery__Node *)m;
    if (m->descriptor != &pg_query__node__descriptor ||
        n->node_case != PG_QUERY__NODE__NODE_COLUMN_REF || n->column_ref->n_fields != 2 ||
        n->column_ref->fields[1]->node_case != PG_QUERY__NODE__NODE_STRING) {
        return NULL;
    }
    struct arena *a = x->d->a;
    PgQuery__Node **name = &n->column_ref->fields[1];
    if (find_column(x->t, node_str(*name)) != NULL ||
        routines_named(&x->d->x->env, a, 0, node_str(*name)).n == 0) {
        return NULL;
    }
    PgQuery__FuncCall *call = ARENA_NEW(a, PgQuery__FuncCall);
    pg_query__func_call__init(call);
    call->n_funcname = call->n_args = 1;
    call->funcname = ARENA_NEW(a, PgQuery__Node *);
    call->funcname[0] = memcpy(ARENA_NEW(a, PgQuery__Node), *name, sizeof(*n));
    call->args = ARENA_NEW(a, PgQuery__Node *);
    call->args[0] = memcpy(ARENA_NEW(a, PgQuery__Node), n, sizeof(*n));
    call->funcformat = PG_QUERY__COERCION_FORM__COERCE_EXPLICIT_CALL;
    (*name)->node_case = PG_QUERY__NODE__NODE_A_STAR;
    (*name)->a_star = ARENA_NEW(a, PgQuery__AStar);
    pg_query__a__star__init((*name)->a_star);
    n->node_case = PG_QUERY__NODE__NODE_FUNC_CALL;
    n->func_call = call;
    return NULL;
}

static struct status *check_constraint(struct ddl *d, Sherd__V1__TableDesc *t,
                                       const PgQuery__Constraint *c)
{
    char *sql;
    TRY(tree_each(&c->raw_expr->base, spell_out_call, &(struct checked_table){d, t}));
    TRY(expr_text(d, t->name, c->raw_expr, &sql));
    TRY(literals_fix(d, t, TYPE_BOOL, &sql));
    uint32_t oid;
    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
    Sherd__V1__ConstraintDesc *k = add_constraint(d, t);
    k->oid = oid;
    k->kind = SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK;
    k->check_sql = sql;
    k->no_inherit = c->is_no_inherit;
    constraint_enforcement(c, k);
    if (c->conname != NULL && c->conname[0] != '\0') {
        k->name = arena_strdup(d->a, c->conname);
        TRY(constraint_name_free(t, k));
    } else {
        const char *column = NULL;
        TRY(only_column(d, t, sql, &column));
        k->name = choose_constraint_name(d, t, column, "check");
    }
    return NULL;
}

struct status *constraint_from_def(struct ddl *d, Sherd__V1__TableDesc *t,
                                   const PgQuery__Constraint *c)
{
    switch (c->contype) {
    case PG_QUERY__CONSTR_TYPE__CONSTR_CHECK:
        return check_constraint(d, t, c);
    case PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY:
        return key_constraint(d, t, c, true);
    case PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE:
        return key_constraint(d, t, c, false);
    case PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN:
        return foreign_key(d, t, c);

    default:
        return status_new(INTERNAL, "constraint of the unknown kind %d", (int)c->contype);
    }
}

/* ---- the statement ---- */

static struct status *hidden_key(struct ddl *d, Sherd__V1__TableDesc *t)
{
    Sherd__V1__ColumnDesc *c = add_column(d, t);
    c->name = arena_strdup(d->a, "sherd_rowid");
    c->type = TYPE_INT8;
    c->not_null = true;
    t->hidden_primary_key = true;
    Sherd__V1__IndexDesc *ix = add_index(d, t);
    ix->index_id = first_index_id(t);
    ix->primary = ix->unique = true;
    uint32_t oid;
    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
    ix->oid = oid;
    ix->name = arena_printf(d->a, "%.50s_rowid", t->name); /* not a name of the schema */
    ix->n_columns = 1;
    ix->columns = ARENA_ARRAY(d->a, Sherd__V1__IndexColumn *, 1);
    ix->columns[0] = ARENA_NEW(d->a, Sherd__V1__IndexColumn);
    sherd__v1__index_column__init(ix->columns[0]);
    ix->columns[0]->ordinal = c->ordinal;
    return NULL;
}

static void primary_first(Sherd__V1__TableDesc *t)
{
    for (size_t i = 1; i < t->n_indexes; i++) {
        if (t->indexes[i]->primary) {
            Sherd__V1__IndexDesc *ix = t->indexes[i];
            memmove(t->indexes + 1, t->indexes, i * sizeof(*t->indexes));
            t->indexes[0] = ix;
        }
    }
}

/* A generated column that the statement does not define has come from LIKE or from a parent. */
static enum text_origin origin_of_generated(const PgQuery__CreateStmt *s, const char *column)
{
    for (size_t i = 0; i < s->n_table_elts; i++) {
        const PgQuery__Node *e = s->table_elts[i];
        bool is_column = e->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF &&
                         strcmp(e->column_def->colname, column) == 0;
        for (size_t k = 0; is_column && k < e->column_def->n_constraints; k++) {
            if (e->column_def->constraints[k]->constraint->contype ==
                PG_QUERY__CONSTR_TYPE__CONSTR_GENERATED) {
                return TEXT_OF_STATEMENT;
            }
        }
    }
    return TEXT_OF_CATALOG;
}

/* Expressions of the new table must make sense: analyzed once here, so that the user hears of a
 * mistake now. */
static struct status *check_expressions(struct ddl *d, const Sherd__V1__TableDesc *t,
                                        const PgQuery__CreateStmt *s)
{
    struct expr *e;
    for (size_t i = 0; i < t->n_columns; i++) {
        Sherd__V1__ColumnDesc *c = t->columns[i];
        if (c->has_default && c->sequence_id == 0) {
            TRY(column_default_expr(d, t, c, &e));
        }
        if (column_is_generated(c)) {
            TRY(literals_fix_from(d, origin_of_generated(s, c->name), t, c->type,
                                  &c->generated_sql));
            TRY(column_generated_expr(d, t, c, &e));
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i]->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_CHECK) {
            TRY(inspect_table_expr(d->f, &d->x->env, t, t->constraints[i]->check_sql, d->a, &e));
            if (e->type != TYPE_BOOL) {
                return status_sql(INVALID, "42804",
                                  "argument of CHECK must be type boolean, not type %s",
                                  type_shown(d->a, d->x->env.io, e->type, -1));
            }
        }
    }
    return NULL;
}

static struct status *refuse_clauses(const PgQuery__CreateStmt *s)
{
    for (size_t i = 0; s->partspec != NULL && i < s->n_options; i++) {
        const char *name = s->options[i]->def_elem->defname;
        if (strcmp(name, "past_reads") != 0 && !placement_is_option(name) &&
            !row_ttl_is_option(name)) {
            return status_hint(
                status_sql(INVALID, "22023", "unrecognized parameter \"%s\"", name),
                "A partitioned table has no rows: give the parameter to its partitions.");
        }
    }
    if (s->partspec != NULL && s->partbound == NULL && s->n_inh_relations > 0) {
        return status_sql(INVALID, "42P17", "cannot create partitioned table as inheritance child");
    }
    if (s->oncommit > PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_NOOP &&
        s->relation->relpersistence[0] != 't' && strcmp(s->relation->schemaname, "pg_temp") != 0) {
        return status_sql(INVALID, "42P16", "ON COMMIT can only be used on temporary tables");
    }
    TRY(check_tablespace(s->tablespacename));
    return check_table_method(s->access_method);
}

static struct status *add_columns(struct ddl *d, Sherd__V1__TableDesc *t,
                                  const PgQuery__CreateStmt *s)
{
    for (size_t i = 0; i < s->n_table_elts; i++) {
        const PgQuery__Node *n = s->table_elts[i];
        if (n->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
            TRY(n->column_def->type_name != NULL ? column_from_def(d, t, n->column_def)
                                                 : column_with_options(d, t, s, i));
        } else if (n->node_case == PG_QUERY__NODE__NODE_TABLE_LIKE_CLAUSE) {
            TRY(like_columns(d, t, n->table_like_clause));
        }
    }
    return NULL;
}

static bool same_names(size_t n, PgQuery__Node **x, size_t m, PgQuery__Node **y)
{
    bool is_same = n == m;
    for (size_t i = 0; i < n && is_same; i++) {
        is_same = strcmp(node_str(x[i]), node_str(y[i])) == 0;
    }
    return is_same;
}

/* A UNIQUE that repeats this key adds nothing, but its name if the key has none. */
static void absorb_repeats(PgQuery__Constraint *key, PgQuery__Constraint *all, size_t n)
{
    for (PgQuery__Constraint *c = all; c < all + n && key->n_keys > 0; c++) {
        if (c != key && c->contype == PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE &&
            c->deferrable == key->deferrable && c->initdeferred == key->initdeferred &&
            c->nulls_not_distinct == key->nulls_not_distinct && c->inhcount == key->inhcount &&
            same_names(c->n_keys, c->keys, key->n_keys, key->keys) &&
            same_names(c->n_including, c->including, key->n_including, key->including)) {
            key->conname = key->conname[0] != '\0' ? key->conname : c->conname;
            c->contype = PG_QUERY__CONSTR_TYPE__CONSTR_NULL;
        }
    }
}

struct constraint_list {
    PgQuery__Constraint *v;
    size_t n;
};

/* Kind by kind, as PostgreSQL: a foreign key may refer to a key that is declared behind it. EXCLUDE
 * is added once the table is there. So are those in *out_later: a key WITHOUT OVERLAPS and all behind it,
 * and the unique and foreign keys of a partition, whose parent would otherwise adopt those that equal its own. */
static struct status *add_constraints(struct ddl *d, Sherd__V1__TableDesc *t,
                                      const PgQuery__CreateStmt *s,
                                      struct constraint_list *out_later)
{
    static const PgQuery__ConstrType kinds[] = {
        PG_QUERY__CONSTR_TYPE__CONSTR_CHECK, PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY,
        PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE, PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN};
    size_t most = 1, n = 0;
    for (size_t i = 0; i < s->n_table_elts; i++) {
        const PgQuery__Node *e = s->table_elts[i];
        most += e->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF ? e->column_def->n_constraints : 1;
    }
    TRY(arena_reserve(d->a, 2 * most * sizeof(PgQuery__Constraint)));
    PgQuery__Constraint *all = ARENA_ARRAY(d->a, PgQuery__Constraint, most);
    for (size_t i = 0; i < s->n_table_elts; i++) {
        const PgQuery__Node *e = s->table_elts[i];
        if (e->node_case == PG_QUERY__NODE__NODE_COLUMN_DEF) {
            TRY(column_table_constraints(d, e->column_def, all, &n));
        } else if (e->node_case == PG_QUERY__NODE__NODE_TABLE_LIKE_CLAUSE) {
            TRY(like_constraints(d, t, e->table_like_clause));
        } else if (e->constraint->indexname[0] != '\0') {
            return status_new(UNSUPPORTED, "cannot use an existing index in CREATE TABLE");
        } else {
            all[n++] = *e->constraint;
        }
    }
    *out_later = (struct constraint_list){ARENA_ARRAY(d->a, PgQuery__Constraint, most), 0};
    for (size_t k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++) {
        bool waits = s->partbound != NULL && (kinds[k] == PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE ||
                                              kinds[k] == PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN);
        for (size_t i = 0; i < n; i++) {
            if (all[i].contype != kinds[k]) {
                continue;
            }
            absorb_repeats(&all[i], all, n);
            if (waits || out_later->n > 0 || constraint_has(&all[i], MARK_WITHOUT_OVERLAPS)) {
                out_later->v[out_later->n++] = all[i];
            } else {
                TRY(constraint_from_def(d, t, &all[i]));
            }
        }
    }
    return NULL;
}

static struct status *add_later_constraints(struct ddl *d, uint32_t table_id,
                                            struct constraint_list later)
{
    for (PgQuery__Constraint *c = later.v; c < later.v + later.n; c++) {
        const Sherd__V1__TableDesc *t = table_now(d, table_id);
        c->skip_validation = constraint_has(c, MARK_NOT_ENFORCED); /* A new table's are valid. */
        TRY(alter_add_constraint(d, t, c));
        TRY(partitions_follow(d, t, FOLLOW_CHANGE));
    }
    return NULL;
}

struct status *ddl_create_table(struct ddl *d, const PgQuery__CreateStmt *s)
{
    d->tag = "CREATE TABLE";
    TRY(refuse_clauses(s));
    if (s->partspec != NULL && s->relation->relpersistence[0] == 'u' &&
        env_postgres_version(&d->x->env) >= 18) {
        return status_new(UNSUPPORTED, "partitioned tables cannot be unlogged");
    }
    uint32_t schema;
    TRY(find_creation_schema(d, s->relation, &schema));
    const char *name = s->relation->relname;
    if (relation_exists(d, schema, name)) {
        if (s->if_not_exists) {
            TRY(member_check_relation(d, schema, name));
            ddl_notice(d, "relation \"%s\" already exists, skipping", name);
            return NULL;
        }
        return status_sql(ALREADY_EXISTS, "42P07", "relation \"%s\" already exists", name);
    }
    TRY(type_refuse_taken(d, schema, name));
    Sherd__V1__TableDesc *t = ARENA_NEW(d->a, Sherd__V1__TableDesc);
    sherd__v1__table_desc__init(t);
    t->database_id = d->x->env.database_id;
    t->schema_id = schema;
    TRY(allocate_table(d, t));
    t->name = arena_strdup(d->a, name);
    OWNER_SET(t, d->user);
    t->next_index_id = first_index_id(t) + 1;
    t->on_commit = s->oncommit == PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_DELETE_ROWS
                       ? ON_COMMIT_DELETE
                   : s->oncommit == PG_QUERY__ON_COMMIT_ACTION__ONCOMMIT_DROP ? ON_COMMIT_DROP
                                                                              : ON_COMMIT_KEEP;
    if (t->on_commit != ON_COMMIT_KEEP) {
        ddl_hooks(d)->session.use_temporary(d->x->env.session, schema, true);
    }
    TRY(s->partbound == NULL ? inherit_begin(d, t, s) : NULL);
    struct slice name_key = key_rel_name(d, t->database_id, schema, name);
    ddl_must_not_exist(d, name_key);
    ddl_put_bytes(d, name_key, rel_value(d, 'r', t->id));
    ddl_compare(d, key_id4(d, "schema/", schema));
    TRY(sharding_options(d, t, s->n_options, s->options));
    tuning_merge(d, s->n_options, s->options, false, &t->n_options, &t->options);
    t->is_unlogged = s->relation->relpersistence[0] == 'u';
    TRY(s->of_typename != NULL ? typed_columns(d, t, s->of_typename) : NULL);
    TRY(s->partbound != NULL ? partition_begin(d, t, s) : NULL);
    TRY(add_columns(d, t, s));
    TRY(inherit_columns(d, t));
    struct constraint_list later;
    TRY(add_constraints(d, t, s, &later));
    TRY(inherit_checks(d, t));
    TRY(not_null_finish_table(d, t, s));
    bool has_primary = false;
    for (size_t i = 0; i < t->n_indexes; i++) {
        has_primary |= t->indexes[i]->primary;
    }
    if (!has_primary) {
        TRY(hidden_key(d, t));
    }
    primary_first(t);
    if (t->n_inherits > 0) {
        not_null_follow_parents(d, t, false);
    }
    TRY(colocation_of_new(d, t));
    TRY(placement_check_options(d, t, s->n_options, s->options));
    TRY(check_expressions(d, t, s));
    TRY(ttl_take_options(d, t));
    TRY(s->partspec != NULL ? partition_key_from_def(d, t, s->partspec) : NULL);
    ddl_put(d, key_id4(d, "table/", t->id), t);
    TRY(sharding_request_anew(d, t));
    TRY(ddl_apply(d));
    TRY(dropped_fields_admit_table(d, t->id));
    TRY(inherit_finish(d, t));
    TRY(s->partbound != NULL ? partition_finish(d, t->id, s)
                             : partitions_follow(d, t, FOLLOW_CHANGE));
    for (size_t i = 0; i < s->n_table_elts; i++) {
        if (s->table_elts[i]->node_case == PG_QUERY__NODE__NODE_TABLE_LIKE_CLAUSE) {
            TRY(like_rest(d, schema, name, s->table_elts[i]->table_like_clause));
        } else if (s->table_elts[i]->node_case == PG_QUERY__NODE__NODE_CONSTRAINT &&
                   s->table_elts[i]->constraint->n_exclusions > 0) {
            TRY(exclusion_add(d, table_now(d, t->id), s->table_elts[i]->constraint));
        }
    }
    return add_later_constraints(d, t->id, later);
}

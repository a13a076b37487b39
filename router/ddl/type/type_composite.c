/*
 * CREATE TYPE ... AS (fields), ALTER TYPE ... ATTRIBUTE.
 *
 * Values have their fields by ordinal, each with its type, and no ordinal is used twice: a value
 * from before a change is read as it is, so ALTER TYPE rewrites no rows.
 */
#include "type.h"

#include "catalog/collation.h"
#include "catalog/names.h"
#include "collations.h"
#include "ddl/binding.h"
#include "ddl/drop_objects.h"
#include "ddl/extension.h"
#include "ddl/table/alter.h"
#include "dropped_field.h"
#include "router_internal.h"
#include "row_type.h"

enum { FIELDS_MAX = 1600 };

static struct status *no_field(const Sherd__V1__TypeDesc *t, const char *name)
{
    return status_sql(INVALID, "42703", "column \"%s\" of relation \"%s\" does not exist", name,
                      t->name);
}

static struct status *field_exists(const Sherd__V1__TypeDesc *t, const char *name)
{
    return status_sql(ALREADY_EXISTS, "42701", "column \"%s\" of relation \"%s\" already exists",
                      name, t->name);
}

/* Fields sort by bytes. */
static struct status *check_collation(struct ddl *d, type_oid type, const PgQuery__CollateClause *c)
{
    uint32_t oid = 0;
    TRY(collation_declared(d, type, 0, c, &oid));
    return oid == 0 || collation_order(d->a, collation_get(&d->x->env, d->a, oid)) == NULL
               ? NULL
               : status_hint(status_new(UNSUPPORTED,
                                        "COLLATE with a language is not supported for attributes"),
                             "Name the collation where the field is compared.");
}

static struct status *field_type(struct ddl *d, const Sherd__V1__TypeDesc *t,
                                 const PgQuery__ColumnDef *c, Sherd__V1__TypeField *f)
{
    type_oid type, domain;
    int32_t typmod;
    TRY(resolve_declared(d, c->type_name, &type, &typmod, &domain));
    if (type == TYPE_UNKNOWN || type == TYPE_VOID || type == TYPE_RECORD) {
        return status_sql(INVALID, "42P16", "column \"%s\" has pseudo-type %s", c->colname,
                          type_find(type)->name);
    }
    TRY(row_type_check_member(d, t->id, type));
    TRY(check_collation(d, type, c->coll_clause));
    type_note_use(d, domain != 0 ? domain : type);
    f->type = type;
    f->typmod = typmod;
    f->domain = domain;
    return NULL;
}

static struct status *add_field(struct ddl *d, Sherd__V1__TypeDesc *t, const PgQuery__ColumnDef *c)
{
    TRY(check_name(c->colname));
    if (t->n_fields == FIELDS_MAX) {
        return status_sql(LIMIT, "54011", "composite types can have at most %d columns",
                          FIELDS_MAX);
    }
    Sherd__V1__TypeField **fields = ARENA_ARRAY(d->a, Sherd__V1__TypeField *, t->n_fields + 1);
    Sherd__V1__TypeField *f = ARENA_NEW(d->a, Sherd__V1__TypeField);
    sherd__v1__type_field__init(f);
    f->name = arena_strdup(d->a, c->colname);
    TRY(field_type(d, t, c, f));
    for (size_t i = 0; i < t->n_fields; i++) {
        fields[i] = t->fields[i];
    }
    fields[t->n_fields++] = f;
    t->fields = fields;
    return NULL;
}

struct status *ddl_create_composite(struct ddl *d, const PgQuery__CompositeTypeStmt *s)
{
    d->tag = "CREATE TYPE";
    Sherd__V1__TypeDesc *t;
    bool has_schema = s->typevar->schemaname != NULL && s->typevar->schemaname[0] != '\0';
    struct type_ref r = {has_schema ? s->typevar->schemaname : NULL, s->typevar->relname};
    TRY(type_begin(d, r, SHERD__V1__TYPE_KIND__TYPE_KIND_COMPOSITE, 1, &t));
    for (size_t i = 0; i < s->n_coldeflist; i++) {
        const PgQuery__ColumnDef *c = s->coldeflist[i]->column_def;
        if (field_named(t, c->colname) < t->n_fields) {
            return status_sql(INVALID, "42701", "column \"%s\" specified more than once",
                              c->colname);
        }
        TRY(add_field(d, t, c));
    }
    type_put_new(d, t);
    return ddl_apply(d);
}

static struct status *find_composite(struct ddl *d, const PgQuery__RangeVar *rv,
                                     Sherd__V1__TypeDesc **out)
{
    const Sherd__V1__TypeDesc *old;
    bool has_schema = rv->schemaname != NULL && rv->schemaname[0] != '\0';
    struct type_ref r = {has_schema ? rv->schemaname : NULL, rv->relname};
    d->tag = "ALTER TYPE";
    TRY(type_ref_find(d, r, NEED_OWNER, &old));
    if (old->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_COMPOSITE) {
        return status_sql(INVALID, "42809", "%s is not a composite type", type_ref_text(d, r));
    }
    TRY(extension_guard_type(d, old, "alter"));
    return pb_copy(old, d->a, (void **)out);
}

static struct status *retype_field(struct ddl *d, Sherd__V1__TypeDesc *t,
                                   const PgQuery__AlterTableCmd *c)
{
    size_t i = field_named(t, c->name);
    if (i == t->n_fields) {
        return no_field(t, c->name);
    }
    TRY(row_type_refuse_stored(d, t->id));
    struct dependency_list users;
    TRY(dependencies_on(dependencies_in(&d->x->env), d->a,
                        (struct object_ref){OBJECT_COLUMN, t->id, (uint32_t)i}, &users));
    if (users.n > 0) {
        struct object_ref user = users.v[0].dependent;
        const char *use = user.class == OBJECT_RULE     ? "by a view or rule"
                          : user.class == OBJECT_POLICY ? "in a policy definition"
                                                        : "in an expression";
        return status_detail(status_new(UNSUPPORTED, "cannot alter type of a column used %s", use),
                             "%s depends on column \"%s\"",
                             object_description(&d->x->env, d->a, user), c->name);
    }
    return field_type(d, t, c->def->column_def, t->fields[i]);
}

static struct status *drop_field(struct ddl *d, Sherd__V1__TypeDesc *t,
                                 const PgQuery__AlterTableCmd *c)
{
    size_t i = field_named(t, c->name);
    if (i == t->n_fields && c->missing_ok) {
        ddl_notice(d, "column \"%s\" of relation \"%s\" does not exist, skipping", c->name,
                   t->name);
        return NULL;
    }
    if (i == t->n_fields) {
        return no_field(t, c->name);
    }
    TRY(drop_dependents(d, (struct object_ref){OBJECT_COLUMN, t->id, (uint32_t)i}, c->behavior));
    const Sherd__V1__TypeDesc *now = catalog_type_by_id(d->catalog, t->id);
    for (size_t k = 0; k < now->n_fields; k++) { /* CASCADE may have come back to other fields. */
        t->fields[k]->dropped |= now->fields[k]->dropped;
    }
    t->fields[i]->dropped = true;
    comments_forget(d, CLASS_PG_CLASS, t->id, (uint32_t)i + 1);
    return NULL;
}

struct status *composite_remove_field(struct ddl *d, const Sherd__V1__TypeDesc *old,
                                      uint32_t ordinal)
{
    Sherd__V1__TypeDesc *t = NULL;
    TRY(extension_guard_type(d, old, "alter"));
    TRY(row_type_refuse_spelled(d, old->id));
    TRY(pb_copy(old, d->a, (void **)&t));
    t->fields[ordinal]->dropped = true;
    comments_forget(d, CLASS_PG_CLASS, t->id, ordinal + 1);
    TRY(type_respell(d, t));
    type_put(d, t);
    TRY(ddl_apply(d));
    return dropped_fields_clear(d, t->id);
}

struct status *composite_alter(struct ddl *d, const PgQuery__AlterTableStmt *s)
{
    Sherd__V1__TypeDesc *t;
    TRY(find_composite(d, s->relation, &t));
    TRY(row_type_refuse_spelled(d, t->id));
    bool drops = false;
    for (size_t i = 0; i < s->n_cmds; i++) {
        const PgQuery__AlterTableCmd *c = s->cmds[i]->alter_table_cmd;
        switch ((int)c->subtype) {
        case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn:
            if (field_named(t, c->def->column_def->colname) < t->n_fields) {
                return field_exists(t, c->def->column_def->colname);
            }
            TRY(add_field(d, t, c->def->column_def));
            break;
        case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn:
            TRY(drop_field(d, t, c));
            drops = true;
            break;
        case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType:
            TRY(retype_field(d, t, c));
            break;
        default:
            return status_hint(
                status_new(UNSUPPORTED, "this change of a composite type is not supported"),
                "Attributes can be added, dropped, renamed and given another type.");
        }
        TRY(typed_follow(d, t, c, NULL));
    }
    TRY(type_respell(d, t));
    type_put(d, t);
    TRY(ddl_apply(d));
    return drops ? dropped_fields_clear(d, t->id) : NULL;
}

struct status *composite_rename_field(struct ddl *d, const PgQuery__RenameStmt *s)
{
    Sherd__V1__TypeDesc *t;
    TRY(find_composite(d, s->relation, &t));
    TRY(check_name(s->newname));
    size_t i = field_named(t, s->subname);
    if (i == t->n_fields) {
        return no_field(t, s->subname);
    }
    if (field_named(t, s->newname) < t->n_fields) {
        return field_exists(t, s->newname);
    }
    TRY(typed_follow(d, t, NULL, s));
    TRY(field_follow_rename(d, (struct object_ref){OBJECT_COLUMN, t->id, (uint32_t)i}, s->newname,
                            NULL));
    t->fields[i]->name = arena_strdup(d->a, s->newname);
    type_put(d, t);
    return ddl_apply(d);
}

/*
 * CREATE TYPE ... AS ENUM, ALTER TYPE. Composite types: type_composite.c.
 *
 * A label's number is what rows have. Numbers begin at LABEL_STEP and are LABEL_STEP apart, and a
 * label that comes between two others takes the middle. Where many have come, it stays near the
 * newer of the two: so two thousand fit one after another, and thirty in any order. A number is
 * never changed nor given away, so ALTER TYPE looks at no rows.
 */
#include "type.h"

#include "catalog/names.h"
#include "router_internal.h"

#include "collations.h"
#include "ddl/extension.h"
#include "type_ids.h"

#define LABEL_STEP (INT64_C(1) << 40)
#define LABEL_GAP_CROWDED (INT64_C(1) << 32)
#define LABEL_STEP_CROWDED (INT64_C(1) << 20)
#define LABEL_BYTES_MAX 63

/* ---- names ---- */

struct type_ref type_ref_of(PgQuery__Node *const *names, size_t n)
{
    return (struct type_ref){.schema = n > 1 ? node_str(names[n - 2]) : NULL,
                             .name = n > 0 ? node_str(names[n - 1]) : ""};
}

struct type_ref type_ref_node(const PgQuery__Node *n)
{
    return n->node_case == PG_QUERY__NODE__NODE_TYPE_NAME
               ? type_ref_of(n->type_name->names, n->type_name->n_names)
           : n->node_case == PG_QUERY__NODE__NODE_LIST
               ? type_ref_of(n->list->items, n->list->n_items)
               : (struct type_ref){.name = node_str(n)};
}

const char *type_ref_text(struct ddl *d, struct type_ref r)
{
    return r.schema != NULL ? arena_printf(d->a, "%s.%s", r.schema, r.name) : r.name;
}

struct status *type_ref_find(struct ddl *d, struct type_ref r, uint32_t need,
                             const Sherd__V1__TypeDesc **out)
{
    bool is_array;
    *out = NULL;
    TRY(open_qualifier(d, r.schema));
    const Sherd__V1__TypeDesc *named = type_desc_named(&d->x->env, r.schema, r.name, &is_array);
    TRY(named != NULL && !d->runs_own_statement ? open_object(d, ACL_TYPE, named->id, need) : NULL);
    *out = named;
    if (*out != NULL && (*out)->id < CATALOG_FIRST_ID) {
        *out = NULL;
        return status_sql(INVALID, "42809", "%s is the row type of a system relation",
                          type_ref_text(d, r));
    }
    if (*out != NULL && catalog_table_by_id(d->catalog, (*out)->id) != NULL) {
        *out = NULL;
        return status_hint(
            status_sql(INVALID, "42809", "%s is a table's row type", type_ref_text(d, r)),
            "Use ALTER TABLE instead.");
    }
    if (*out != NULL && !is_array) {
        return NULL;
    }
    *out = NULL;
    return status_sql(NOT_FOUND, "42704", "type \"%s\" does not exist", type_ref_text(d, r));
}

static struct status *taken(const char *name)
{
    return status_sql(ALREADY_EXISTS, "42710", "type \"%s\" already exists", name);
}

struct slice type_name_key(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    struct buf b = {0};
    meta_key(&b, "name/type/", t->database_id, 4);
    buf_put_u8(&b, '/');
    buf_put_u32(&b, t->schema_id);
    buf_printf(&b, "/%s", t->name);
    struct slice key = arena_copy(d->a, buf_slice(&b));
    buf_deinit(&b);
    return key;
}

/* Tables have types of their names, too. */
static bool is_taken(struct ddl *d, uint32_t schema, const char *name)
{
    return catalog_type(d->catalog, schema, slice_str(name)) != NULL ||
           extension_type(&d->x->env, schema_name(d->catalog, schema), name) != 0 ||
           catalog_table(d->catalog, schema, slice_str(name)) != NULL;
}

struct status *type_refuse_taken(struct ddl *d, uint32_t schema, const char *table)
{
    const Sherd__V1__TypeDesc *t = catalog_type(d->catalog, schema, slice_str(table));
    if (t != NULL && t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_COMPOSITE) {
        return status_sql(ALREADY_EXISTS, "42P07", "relation \"%s\" already exists", table);
    }
    if (t != NULL) {
        return status_hint(taken(table),
                           "A relation has an associated type of the same name, so you must use "
                           "a name that doesn't conflict with any existing type.");
    }
    return NULL;
}

static void put_name(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    struct slice key = type_name_key(d, t);
    struct buf id = {0};
    buf_put_u32(&id, t->id);
    ddl_must_not_exist(d, key);
    ddl_put_bytes(d, key, arena_copy(d->a, buf_slice(&id)));
    buf_deinit(&id);
}

struct status *type_begin(struct ddl *d, struct type_ref r, Sherd__V1__TypeKind kind, uint32_t nids,
                          Sherd__V1__TypeDesc **out)
{
    PgQuery__RangeVar rv = PG_QUERY__RANGE_VAR__INIT;
    rv.schemaname = (char *)(uintptr_t)(r.schema != NULL ? r.schema : "");
    rv.relname = (char *)(uintptr_t)r.name;
    uint32_t schema, id;
    TRY(find_creation_schema(d, &rv, &schema));
    TRY(check_name(r.name));
    if (is_taken(d, schema, r.name)) {
        return taken(r.name);
    }
    TRY(type_ids_take(d, nids, &id));
    Sherd__V1__TypeDesc *t = ARENA_NEW(d->a, Sherd__V1__TypeDesc);
    sherd__v1__type_desc__init(t);
    t->id = id;
    t->database_id = d->x->env.database_id;
    t->schema_id = schema;
    t->name = arena_strdup(d->a, r.name);
    OWNER_SET(t, d->user);
    t->kind = kind;
    *out = t;
    return NULL;
}

void type_put_new(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    put_name(d, t);
    ddl_compare(d, key_id4(d, "type/", t->id)); /* It is new, or has moved to another schema. */
    ddl_put(d, key_id4(d, "type/", t->id), t);
    ddl_compare(d, key_id4(d, "schema/", t->schema_id));
}

void type_put(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    ddl_compare(d, key_id4(d, "type/", t->id));
    ddl_put(d, key_id4(d, "type/", t->id), t);
}

/* ---- enums ---- */

static struct status *check_label(const char *name)
{
    return strlen(name) <= LABEL_BYTES_MAX
               ? NULL
               : status_detail(status_sql(INVALID, "42602", "invalid enum label \"%s\"", name),
                               "Labels must be %d bytes or less.", LABEL_BYTES_MAX);
}

static size_t label_at(const Sherd__V1__TypeDesc *t, const char *name)
{
    size_t i = 0;
    while (i < t->n_labels && strcmp(t->labels[i]->name, name) != 0) {
        i++;
    }
    return i;
}

static struct status *label_exists(const char *name)
{
    return status_sql(ALREADY_EXISTS, "42710", "enum label \"%s\" already exists", name);
}

static struct status *no_label(const char *name)
{
    return status_sql(INVALID, "22023", "\"%s\" is not an existing enum label", name);
}

static Sherd__V1__TypeLabel *label_new(struct ddl *d, const char *name, int64_t number,
                                       uint32_t oid)
{
    Sherd__V1__TypeLabel *l = ARENA_NEW(d->a, Sherd__V1__TypeLabel);
    sherd__v1__type_label__init(l);
    l->name = arena_strdup(d->a, name);
    l->number = number;
    l->oid = oid;
    return l;
}

struct status *ddl_create_enum(struct ddl *d, const PgQuery__CreateEnumStmt *s)
{
    d->tag = "CREATE TYPE";
    Sherd__V1__TypeDesc *t;
    TRY(type_begin(d, type_ref_of(s->type_name, s->n_type_name),
                   SHERD__V1__TYPE_KIND__TYPE_KIND_ENUM, (uint32_t)s->n_vals + 1, &t));
    t->labels = ARENA_ARRAY(d->a, Sherd__V1__TypeLabel *, s->n_vals + 1);
    for (size_t i = 0; i < s->n_vals; i++) {
        const char *name = node_str(s->vals[i]);
        TRY(check_label(name));
        if (label_at(t, name) < t->n_labels) {
            return status_detail(status_sql(ALREADY_EXISTS, "23505",
                                            "duplicate key value violates unique constraint "
                                            "\"pg_enum_typid_label_index\""),
                                 "Key (enumtypid, enumlabel)=(%u, %s) already exists.",
                                 type_desc_oid(t), name);
        }
        t->labels[t->n_labels++] =
            label_new(d, name, (int64_t)(i + 1) * LABEL_STEP, t->id + 1 + (uint32_t)i);
    }
    type_put_new(d, t);
    return ddl_apply(d);
}

/* The number of a label that comes before the i-th: 0 when there is none left. */
static int64_t number_before(const Sherd__V1__TypeDesc *t, size_t i)
{
    if (t->n_labels == 0) {
        return LABEL_STEP;
    }
    if (i == 0 || i == t->n_labels) {
        int64_t end = t->labels[i == 0 ? 0 : i - 1]->number;
        return i == 0 ? end - LABEL_STEP : end + LABEL_STEP;
    }
    int64_t low = t->labels[i - 1]->number, high = t->labels[i]->number;
    if (high - low < LABEL_GAP_CROWDED && high - low > 2 * LABEL_STEP_CROWDED) {
        return t->labels[i - 1]->oid > t->labels[i]->oid ? low + LABEL_STEP_CROWDED
                                                         : high - LABEL_STEP_CROWDED;
    }
    return high - low > 1 ? low + (high - low) / 2 : 0;
}

static struct status *add_value(struct ddl *d, Sherd__V1__TypeDesc *t,
                                const PgQuery__AlterEnumStmt *s)
{
    TRY(check_label(s->new_val));
    if (label_at(t, s->new_val) < t->n_labels) {
        if (!s->skip_if_new_val_exists) {
            return label_exists(s->new_val);
        }
        ddl_notice(d, "enum label \"%s\" already exists, skipping", s->new_val);
        return NULL;
    }
    size_t i = t->n_labels;
    bool has_neighbor = s->new_val_neighbor != NULL && s->new_val_neighbor[0] != '\0';
    if (has_neighbor) {
        i = label_at(t, s->new_val_neighbor);
        if (i == t->n_labels) {
            return no_label(s->new_val_neighbor);
        }
        i += s->new_val_is_after;
    }
    int64_t number = number_before(t, i);
    if (number == 0 && i > 0 && i < t->n_labels) {
        return status_hint(
            status_sql(LIMIT, "54000",
                       "there is no room for another label between \"%s\" and \"%s\"",
                       t->labels[i - 1]->name, t->labels[i]->name),
            "Make a new type with all labels, and change the columns to it by ALTER COLUMN TYPE.");
    }
    uint32_t oid;
    TRY(ddl_allocate(d, 1, &oid));
    Sherd__V1__TypeLabel **labels = ARENA_ARRAY(d->a, Sherd__V1__TypeLabel *, t->n_labels + 1);
    for (size_t k = 0; k <= t->n_labels; k++) {
        labels[k] = k < i    ? t->labels[k]
                    : k == i ? label_new(d, s->new_val, number, oid)
                             : t->labels[k - 1];
    }
    t->labels = labels;
    t->n_labels++;
    type_put(d, t);
    return ddl_apply(d);
}

/* Rows are shown with the new name from the commit on, by all routers: the tables' versions rise. */
static struct status *rename_value(struct ddl *d, Sherd__V1__TypeDesc *t,
                                   const PgQuery__AlterEnumStmt *s)
{
    TRY(check_label(s->new_val));
    size_t i = label_at(t, s->old_val);
    if (i == t->n_labels) {
        return no_label(s->old_val);
    }
    if (label_at(t, s->new_val) < t->n_labels) {
        return label_exists(s->new_val);
    }
    t->labels[i]->name = arena_strdup(d->a, s->new_val);
    TRY(type_respell(d, t));
    type_put(d, t);
    return ddl_apply(d);
}

struct status *ddl_alter_enum(struct ddl *d, const PgQuery__AlterEnumStmt *s)
{
    d->tag = "ALTER TYPE";
    const Sherd__V1__TypeDesc *old;
    struct type_ref r = type_ref_of(s->type_name, s->n_type_name);
    TRY(type_ref_find(d, r, NEED_OWNER, &old));
    if (old->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_ENUM) {
        return status_sql(INVALID, "42809", "%s is not an enum", type_ref_text(d, r));
    }
    Sherd__V1__TypeDesc *t;
    TRY(pb_copy(old, d->a, (void **)&t));
    return s->old_val != NULL && s->old_val[0] != '\0' ? rename_value(d, t, s) : add_value(d, t, s);
}

/* ---- of all types: texts that name one have its oid ---- */

static struct status *find_kind(struct ddl *d, PgQuery__ObjectType type, const PgQuery__Node *name,
                                Sherd__V1__TypeDesc **out)
{
    bool is_domain = type == PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN;
    const Sherd__V1__TypeDesc *old;
    struct type_ref r = type_ref_node(name);
    bool is_collation = type == PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION;
    d->tag = is_collation ? "ALTER COLLATION" : is_domain ? "ALTER DOMAIN" : "ALTER TYPE";
    TRY(is_collation ? collation_made(d, name, NEED_OWNER, &old)
                     : type_ref_find(d, r, NEED_OWNER, &old));
    if (is_domain && old->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN) {
        return status_sql(INVALID, "42809", "\"%s\" is not a domain", type_ref_text(d, r));
    }
    TRY(extension_guard_type(d, old, "alter"));
    return pb_copy(old, d->a, (void **)out);
}

struct status *type_rename(struct ddl *d, const PgQuery__RenameStmt *s)
{
    Sherd__V1__TypeDesc *t;
    TRY(find_kind(d, s->rename_type, s->object, &t));
    if (t->kind ==
        SHERD__V1__TYPE_KIND__TYPE_KIND_COLLATION) { /* but not for types, as in PostgreSQL */
        TRY(open_object(d, ACL_TYPE, t->id, NEED_OWNER | NEED_CREATE));
    }
    TRY(check_name(s->newname));
    if (is_taken(d, t->schema_id, s->newname)) {
        return taken(s->newname);
    }
    ddl_delete(d, type_name_key(d, t));
    t->name = arena_strdup(d->a, s->newname);
    put_name(d, t);
    type_put(d, t);
    return ddl_apply(d);
}

struct status *type_set_schema(struct ddl *d, const PgQuery__AlterObjectSchemaStmt *s)
{
    Sherd__V1__TypeDesc *t;
    TRY(find_kind(d, s->object_type, s->object, &t));
    const Sherd__V1__SchemaDesc *to = NULL;
    TRY(open_schema(d, s->newschema, RIGHT_CREATE, &to));
    if (to->id == t->schema_id) {
        return NULL;
    }
    if (is_taken(d, to->id, t->name)) {
        return status_sql(ALREADY_EXISTS, "42710", "type \"%s\" already exists in schema \"%s\"",
                          t->name, to->name);
    }
    ddl_delete(d, type_name_key(d, t));
    t->schema_id = to->id;
    put_name(d, t);
    ddl_compare(d, key_id4(d, "schema/", to->id));
    type_put(d, t);
    return ddl_apply(d);
}

struct status *type_set_owner(struct ddl *d, const PgQuery__AlterOwnerStmt *s)
{
    Sherd__V1__TypeDesc *t;
    TRY(find_kind(d, s->object_type, s->object, &t));
    uint32_t owner = 0;
    TRY(role_named(d, s->newowner, &owner));
    OWNER_SET(t, owner);
    type_put(d, t);
    return ddl_apply(d);
}

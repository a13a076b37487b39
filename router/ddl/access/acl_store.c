/* Lists of privileges in a change, and how they follow their objects (analyze/acl.h has the ids). */
#include "access.h"
#include "acl_kind.h"
#include "extension_rights.h"

#include "catalog/routine.h"
#include "metadata/key_kinds.h"
#include "schema/role_uses.h"
#include "sql/expr.h"
#include "sql/extension.h"

#include <stdlib.h>

/* ---- objects ---- */

struct acl_object acl_of_relation(const struct plan_env *env, const struct relation *r)
{
    if (r->table != NULL) {
        struct acl_object o = acl_of_table(env->catalog, r->table);
        o.noun = r->index != NULL ? "index" : o.noun;
        o.name = relation_name(r);
        return o;
    }
    return r->sequence != NULL
               ? acl_of(env->catalog, env->database_id, ACL_SEQUENCE, (uint32_t)r->sequence->id)
           : r->system != NULL ? acl_of_system(env->database_id, r->system)
                               : (struct acl_object){0};
}

struct status *acl_of_name(const struct plan_env *env, uint32_t kind, const char *name,
                           struct acl_object *out)
{
    static const struct {
        uint32_t kind, oid;
        const char *name;
    } fixed[] = {{ACL_SCHEMA, SCHEMA_OID_PG_CATALOG, "pg_catalog"},
                 {ACL_SCHEMA, SCHEMA_OID_INFORMATION_SCHEMA, "information_schema"},
                 {ACL_LANGUAGE, 12, "internal"},
                 {ACL_LANGUAGE, 14, "sql"},
                 {ACL_LANGUAGE, 13563, "plpgsql"},
                 {ACL_TABLESPACE, TABLESPACE_DEFAULT, "pg_default"},
                 {ACL_TABLESPACE, TABLESPACE_GLOBAL, "pg_global"}};
    const char *noun = kind == ACL_SCHEMA     ? "schema"
                       : kind == ACL_DATABASE ? "database"
                       : kind == ACL_LANGUAGE ? "language"
                                              : "tablespace";
    const Sherd__V1__SchemaDesc *s =
        kind == ACL_SCHEMA ? plan_env_find(env, slice_str(name)) : NULL;
    const Sherd__V1__DatabaseDesc *db =
        kind == ACL_DATABASE ? catalog_database(env->catalog, slice_str(name)) : NULL;
    uint32_t id = s != NULL ? s->id : db != NULL ? db->id : 0;
    for (size_t i = 0; id == 0 && i < sizeof(fixed) / sizeof(*fixed); i++) {
        id = fixed[i].kind == kind && strcmp(fixed[i].name, name) == 0 ? fixed[i].oid : 0;
    }
    *out = acl_of(env->catalog, env->database_id, kind, id);
    if (kind == ACL_LANGUAGE || kind == ACL_TABLESPACE) {
        *out = (struct acl_object){.id = {kind, id, 0, kind == ACL_LANGUAGE ? env->database_id : 0},
                                   .owner = ROLE_FIRST,
                                   .noun = noun,
                                   .name = name};
    }
    return id != 0 ? NULL
                   : status_sql(NOT_FOUND,
                                kind == ACL_SCHEMA     ? "3F000"
                                : kind == ACL_DATABASE ? "3D000"
                                                       : "42704",
                                "%s \"%s\" does not exist", noun, name);
}

uint32_t acl_attnum(const struct acl_object *table, const char *column)
{
    if (table->table != NULL) {
        const Sherd__V1__ColumnDesc *c = find_column(table->table, column);
        return c != NULL && column_is_visible(table->table, c) ? c->attnum : 0;
    }
    const struct system_table *t = system_table_by_oid(table->id.object);
    for (int i = 0; t != NULL && i < t->ncols; i++) {
        if (strcmp(t->cols[i].name, column) == 0) {
            return (uint32_t)i + 1;
        }
    }
    return 0;
}

/* ---- entries ---- */

struct access_id access_id_of(const Sherd__V1__AccessDesc *x)
{
    return (struct access_id){x->kind, x->object_id, x->sub_id, x->database_id};
}

static bool see_entry(void *ctx, const Sherd__V1__AccessDesc *x)
{
    struct access_list *l = ctx;
    if (l->v != NULL) {
        l->v[l->n] = x;
    }
    l->n++;
    return true;
}

struct access_list access_entries(const struct catalog *c, struct arena *a, uint32_t kind,
                                  uint32_t object)
{
    struct access_list l = {0};
    for (int pass = 0; pass < 2; pass++) { /* the first one counts */
        l = (struct access_list){
            0, pass == 1 ? ARENA_ARRAY(a, const Sherd__V1__AccessDesc *, l.n + 1) : NULL};
        if (kind == 0 && object == 0) {
            catalog_each_access(c, see_entry, &l);
        } else if (kind == 0) {
            catalog_each_access_naming(c, object, see_entry, &l);
        } else {
            catalog_each_access_of(c, kind, object, see_entry, &l);
        }
    }
    return l;
}

static struct slice compared_key(struct ddl *d, struct access_id id)
{
    struct buf b = {0};
    catalog_access_key(&b, id);
    struct slice key = arena_copy(d->a, buf_slice(&b));
    buf_deinit(&b);
    ddl_compare(d, key);
    return key;
}

void access_put(struct ddl *d, struct access_id id, Sherd__V1__AccessDesc *x)
{
    x->kind = id.kind;
    x->object_id = id.object;
    x->sub_id = id.sub;
    x->database_id = id.database;
    ddl_put(d, compared_key(d, id), x);
}

void access_delete(struct ddl *d, struct access_id id)
{
    if (catalog_access(d->catalog, id) != NULL) {
        ddl_delete(d, compared_key(d, id));
    }
}

/* ---- lists ---- */

void acl_add(struct arena *a, struct acl *list, struct acl_item item)
{
    for (int i = 0; i < list->n; i++) {
        if (list->v[i].grantee == item.grantee && list->v[i].grantor == item.grantor) {
            list->v[i].rights |= item.rights;
            list->v[i].options |= item.options;
            return;
        }
    }
    size_t size = sizeof(item) * (size_t)list->n;
    list->v = arena_grow(a, list->v, size, size + sizeof(item));
    list->v[list->n++] = item;
}

static int by_grantee(const void *left, const void *right)
{
    const struct acl_item *x = left, *y = right;
    return (x->grantee > y->grantee) - (x->grantee < y->grantee);
}

void acl_sort(struct acl list)
{
    qsort(list.v, (size_t)list.n, sizeof(*list.v), by_grantee);
}

/* Whether to have no entry means the same. An object keeps its list once it has one. */
static bool is_needless(struct access_id id, struct acl list)
{
    if (id.sub != 0) {
        return list.n == 0;
    }
    struct acl_item usual[2];
    return (id.kind & ACL_DEFAULTS) != 0 &&
           list.n == acl_built_in(id.kind - ACL_DEFAULTS, id.object, usual) &&
           memcmp(list.v, usual, sizeof(*usual) * (size_t)list.n) == 0;
}

/* A first list and a new owner write no common key, so each makes its commit depend on the other. */
static void rely_on_owner(struct ddl *d, struct access_id id, bool passes_on)
{
    bool is_row_type = id.kind == ACL_TYPE && catalog_table_by_id(d->catalog, id.object) != NULL;
    id.kind = id.kind == ACL_COLUMN || is_row_type ? ACL_TABLE : id.kind;
    const char *prefix = id.kind == ACL_TABLE      ? "table/"
                         : id.kind == ACL_SEQUENCE ? "seq/"
                         : id.kind == ACL_SCHEMA   ? "schema/"
                         : id.kind == ACL_DATABASE ? "db/"
                         : id.kind == ACL_TYPE     ? "type/"
                         : id.kind == ACL_FUNCTION ? "routine/"
                                                   : NULL;
    if (prefix != NULL && d->schema != NULL && id.object >= OID_FIRST_OF_USERS) {
        role_uses_add_owner(d->schema,
                            meta_key_in(d->a, prefix, id.object, id.kind == ACL_SEQUENCE ? 8 : 4),
                            id, passes_on);
    }
}

void acl_put(struct ddl *d, struct access_id id, struct acl list)
{
    if (catalog_access(d->catalog, id) == NULL) {
        rely_on_owner(d, id, false);
    }
    Sherd__V1__AccessDesc x = SHERD__V1__ACCESS_DESC__INIT;
    struct acl kept = {0, ARENA_ARRAY(d->a, struct acl_item, list.n + 1)};
    x.items = ARENA_ARRAY(d->a, Sherd__V1__AclItem *, list.n + 1);
    x.knows_maintain = true;
    for (int i = 0; i < list.n; i++) {
        if (list.v[i].rights != 0) {
            Sherd__V1__AclItem *item = ARENA_NEW(d->a, Sherd__V1__AclItem);
            sherd__v1__acl_item__init(item);
            item->grantee = list.v[i].grantee;
            item->grantor = list.v[i].grantor;
            item->rights = list.v[i].rights;
            item->options = list.v[i].options;
            x.items[x.n_items++] = item;
            kept.v[kept.n++] = list.v[i];
        }
    }
    if (is_needless(id, kept)) {
        access_delete(d, id);
    } else {
        access_put(d, id, &x);
    }
}

/* ---- following ---- */

/* owned.c must also find each kind that has an owner. */
uint32_t acl_kind_of(enum key_kind kind)
{
    switch (kind) {
    case KEY_KIND_DATABASE:
        return ACL_DATABASE;
    case KEY_KIND_SCHEMA:
        return ACL_SCHEMA;
    case KEY_KIND_TABLE:
        return ACL_TABLE;
    case KEY_KIND_SEQUENCE:
        return ACL_SEQUENCE;
    case KEY_KIND_TYPE:
        return ACL_TYPE;
    case KEY_KIND_ROUTINE:
        return ACL_FUNCTION;
    case KEY_KIND_EXTENSION:
    case KEY_KIND_MEMBER:
    case KEY_KIND_PACKAGE:
    case KEY_KIND_ROLE:
    case KEY_KIND_COMMENT:
    case KEY_KIND_PLAN_PIN:
    case KEY_KIND_ACCESS:
    case KEY_KIND_SEQUENCE_STATE:
    case KEY_KINDS_OUTSIDE_BACKUPS:
        break;
    }
    return 0;
}

/* Which object a key of the metadata is the descriptor of; kind 0: none. */
static struct access_id id_of_key(const struct ddl *d, ProtobufCBinaryData key)
{
    uint32_t kind = acl_kind_of(key_info_of(pb_slice(key))->kind);
    if (kind == 0) {
        return (struct access_id){0};
    }
    return (struct access_id){kind, key_ids_of(pb_slice(key), slice_str("")).object, 0,
                              d->x->env.database_id};
}

static void forget(struct ddl *d, struct access_id gone)
{
    bool contains = gone.kind == ACL_SCHEMA || gone.kind == ACL_DATABASE;
    struct access_list l = access_entries(d->catalog, d->a, contains ? 0 : gone.kind, gone.object);
    for (int i = 0; i < l.n; i++) {
        struct access_id id = access_id_of(l.v[i]);
        if ((id.kind == gone.kind && id.object == gone.object) ||
            (gone.kind == ACL_DATABASE && id.database == gone.object) ||
            (gone.kind == ACL_SCHEMA && (id.kind & ACL_DEFAULTS) != 0 && id.sub == gone.object)) {
            access_delete(d, id);
        }
    }
    if (gone.kind == ACL_TABLE) {
        forget(d, (struct access_id){.kind = ACL_COLUMN, .object = gone.object});
        forget(d, (struct access_id){.kind = ACL_TYPE, .object = gone.object});
    }
}

static void give_defaults_of(struct ddl *d, const struct catalog *c, const struct acl_object *o,
                             uint32_t creator, uint32_t schema)
{
    struct access_id id = {ACL_DEFAULTS | o->id.kind, creator, 0, o->id.database};
    const Sherd__V1__AccessDesc *anywhere = catalog_access(c, id);
    id.sub = schema;
    struct acl here = acl_stored(d->a, schema != 0 ? catalog_access(c, id) : NULL);
    if (anywhere == NULL && here.n == 0) {
        return;
    }
    struct acl list = anywhere != NULL ? acl_stored(d->a, anywhere) : acl_get(d->a, c, o);
    for (int i = 0; i < here.n; i++) {
        acl_add(d->a, &list, here.v[i]);
    }
    list = acl_passed(d->a, list, creator, o->owner);
    acl_sort(list);
    acl_put(d, o->id, list);
}

static void give_defaults(struct ddl *d, const struct catalog *next, const struct acl_object *o)
{
    uint32_t kind = o->id.kind;
    uint32_t schema = kind == ACL_TABLE      ? o->table->schema_id
                      : kind == ACL_SEQUENCE ? catalog_sequence_by_id(next, o->id.object)->schema_id
                      : kind == ACL_TYPE     ? catalog_type_by_id(next, o->id.object)->schema_id
                      : kind == ACL_FUNCTION ? catalog_routine_by_id(next, o->id.object)->schema_id
                                             : 0;
    if (kind != ACL_SCHEMA || catalog_schema_by_id(next, o->id.object)->temp_node == 0) {
        give_defaults_of(d, next, o, o->owner, schema);
    }
}

void acl_give_extension(struct ddl *d, const Sherd__V1__ExtensionDesc *x)
{
    /* PostgreSQL applies the defaults of the superuser who runs the script of an extension. */
    uint32_t creator = ddl_is_super(d) ? OWNER_OF(d->catalog, x) : ROLE_FIRST;
    enum extension e = extension_named(x->name);
    for (size_t i = 0; i < func_count(); i++) {
        if (extension_of(func_at(i)->id) == e) {
            struct acl_object o = acl_of(d->catalog, x->database_id, ACL_FUNCTION, func_at(i)->id);
            give_defaults_of(d, d->catalog, &o, creator, x->schema_id);
        }
    }
}

void acl_forget_extension(struct ddl *d, const Sherd__V1__ExtensionDesc *x)
{
    enum extension e = extension_named(x->name);
    for (size_t i = 0; e != EXTENSION_NONE && i < func_count(); i++) {
        struct access_id id = {ACL_FUNCTION, func_at(i)->id, 0, x->database_id};
        if (extension_of(id.object) == e && catalog_access(d->catalog, id) != NULL) {
            access_delete(d, id);
        }
    }
}

struct acl acl_passed(struct arena *a, struct acl list, uint32_t from, uint32_t to)
{
    struct acl is = acl_stored(a, NULL);
    for (int i = 0; i < list.n; i++) {
        struct acl_item item = list.v[i];
        item.grantee = item.grantee == from ? to : item.grantee;
        item.grantor = item.grantor == from ? to : item.grantor;
        acl_add(a, &is, item);
    }
    return is;
}

static void pass_on(struct ddl *d, const struct acl_object *old, uint32_t owner)
{
    acl_put(d, old->id, acl_passed(d->a, acl_get(d->a, d->catalog, old), old->owner, owner));
}

/* An object without a list must not get one for its former owner meanwhile. */
static void follow_owner(struct ddl *d, const struct acl_object *old, uint32_t owner)
{
    if (catalog_access(d->catalog, old->id) != NULL) {
        pass_on(d, old, owner);
    } else {
        (void)compared_key(d, old->id);
    }
}

static void follow_columns(struct ddl *d, const struct acl_object *was, const struct acl_object *is)
{
    struct access_list l = access_entries(d->catalog, d->a, ACL_COLUMN, is->id.object);
    for (int i = 0; i < l.n; i++) {
        struct acl_object column = acl_of_column(was, l.v[i]->sub_id);
        bool is_there = false;
        for (size_t k = 0; k < is->table->n_columns; k++) {
            const Sherd__V1__ColumnDesc *c = is->table->columns[k];
            is_there |= c->attnum == column.id.sub && column_is_visible(is->table, c);
        }
        if (!is_there) {
            access_delete(d, column.id);
        } else if (was->owner != is->owner) {
            pass_on(d, &column, is->owner);
        }
    }
}

static void follow_put(struct ddl *d, const struct catalog *next, struct access_id id)
{
    struct acl_object was = acl_of(d->catalog, id.database, id.kind, id.object);
    struct acl_object is = acl_of(next, id.database, id.kind, id.object);
    if (is.id.kind == 0 || (id.kind == ACL_FUNCTION &&
                            !routine_is_in_pg_proc(catalog_routine_by_id(next, id.object)))) {
        return;
    }
    if (was.id.kind == 0) {
        give_defaults(d, next, &is);
        return;
    }
    if (was.open != is.open) {
        pass_on(d, &was, is.owner);
    } else if (was.owner != is.owner) {
        follow_owner(d, &was, is.owner);
    }
    if (id.kind == ACL_TABLE) {
        if (was.owner != is.owner) {
            struct acl_object row_type = acl_of(d->catalog, id.database, ACL_TYPE, id.object);
            if (row_type.id.kind != 0) {
                follow_owner(d, &row_type, is.owner);
            }
            rely_on_owner(d, id, true);
        }
        follow_columns(d, &was, &is);
    } else if (was.owner != is.owner && d->x->env.session != NULL) { /* tables have fences */
        ddl_hooks(d)->session.revokes(d->x->env.session);
    }
}

void acl_follow(struct ddl *d)
{
    if (d->x == NULL) {
        return;
    }
    size_t nputs = d->change.txn.n_puts, ndeletes = d->change.txn.n_deletes;
    struct catalog *next = catalog_overlay(d->catalog);
    for (size_t i = 0; i < nputs; i++) {
        const Sherd__V1__MetaPut *p = d->change.txn.puts[i];
        catalog_overlay_put(next, slice_make(p->key.data, p->key.len),
                            slice_make(p->value.data, p->value.len));
    }
    for (size_t i = 0; i < nputs; i++) {
        follow_put(d, next, id_of_key(d, d->change.txn.puts[i]->key));
    }
    catalog_unref(next);
    for (size_t i = 0; i < ndeletes; i++) {
        struct access_id id = id_of_key(d, d->change.txn.deletes[i]);
        if (id.kind != 0) {
            forget(d, id);
        }
    }
}

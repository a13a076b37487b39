/*
 * What depends on a type, and DROP TYPE.
 *
 * A column has the type's oid; texts of the catalog (defaults, checks, views) name a type by
 * "#<oid>". The index of mentions finds them when a type is dropped. A table that gets a column
 * of the type meanwhile is kept out by the key typeuse/<id>: whoever uses the type puts it, whoever
 * drops it compares it. Roles have such keys too (schema/role_uses.h).
 */
#include "type.h"

#include "analyze/expr/type_call.h"
#include "catalog/mentions.h"
#include "catalog/names.h"
#include "catalog/derived/system_row_types.h"
#include "catalog/table_set.h"
#include "collations.h"
#include "ddl/drop_objects.h"
#include "ddl/extension.h"
#include "ddl/table/alter.h"
#include "router_internal.h"
#include "row_type.h"

#include "metadata/extensions.h"
#include "metadata/key_kinds.h"
#include "metadata/mentions.h"
#include "schema/schema_log.h"

/* ---- using one ---- */

static struct slice use_key(struct ddl *d, uint32_t id)
{
    return key_id4(d, "typeuse/", id);
}

void object_note_use(struct ddl *d, struct slice key, uint32_t id)
{
    if (catalog_mod_revision(d->catalog, key) != 0) { /* else made in this transaction, or gone */
        ddl_compare(d, key);
    }
    ddl_put_bytes(d, use_key(d, id), slice_str("u"));
}

void type_note_use(struct ddl *d, type_oid type)
{
    if (type_is_user(type) && !type_is_system_row(type)) {
        object_note_use(d, key_id4(d, "type/", type_user_id(type)), type_user_id(type));
    }
    extension_note_use(d, extension_of(type));
}

struct mentioned {
    const struct catalog *catalog;
    uint32_t extensions;
    bool is_temporary;
};

static void see_mention(void *ctx, uint32_t id)
{
    struct mentioned *m = ctx;
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(m->catalog, id);
    m->is_temporary |= schema != NULL && schema->temp_node != 0;
    m->extensions |= EXTENSION_BIT(extension_of(id));
}

/* DROP EXTENSION finds its dependents by the same mentions, so no kind of use can be forgotten here. */
struct status *extensions_note_mentioned(struct ddl *d)
{
    if (d->x == NULL || catalog_next_extension(d->catalog, d->x->env.database_id, NULL) == NULL) {
        return NULL;
    }
    uint32_t extensions = 0;
    for (size_t i = 0; i < d->change.txn.n_puts; i++) {
        const Sherd__V1__MetaPut *put = d->change.txn.puts[i];
        const struct key_info *k = key_info_of(pb_slice(put->key));
        if (k->kind == KEY_KIND_TABLE || k->kind == KEY_KIND_TYPE || k->kind == KEY_KIND_ROUTINE) {
            SCOPED_ARENA(a);
            void *descriptor = NULL;
            struct mentioned m = {.catalog = d->catalog};
            TRY(pb_unpack(k->type, a, pb_slice(put->value), &descriptor));
            mentions_each(descriptor, see_mention, &m);
            extensions |= m.is_temporary ? 0 : m.extensions;
        }
    }
    EACH_EXTENSION(x, d->catalog, d->x->env.database_id)
    {
        enum extension e = extension_named(x->name);
        struct slice logged; /* If so, it is noted already, or is being dropped. */
        if ((extensions & EXTENSION_BIT(e)) != 0 &&
            !schema_logged_value(d->schema, use_key(d, x->id), &logged)) {
            extension_note_use(d, e);
        }
    }
    return NULL;
}

static uint64_t use_revision(struct ddl *d, uint32_t id)
{
    struct slice value;
    uint64_t revision = 0;
    return meta_get(router_meta(d->router), use_key(d, id), &value, &revision) ? revision : 0;
}

void type_forget_uses(struct ddl *d, uint32_t id)
{
    ddl_compare_revision(d, use_key(d, id), use_revision(d, id));
    ddl_delete(d, use_key(d, id));
}

struct status *type_settle(struct ddl *d, PgQuery__TypeName *t)
{
    struct type_ref r = type_ref_of(t->names, t->n_names);
    if (t->n_names == 0 || (r.schema == NULL && type_find_name(slice_str(r.name)) != NULL)) {
        return NULL;
    }
    bool is_array;
    const Sherd__V1__TypeDesc *found = type_desc_named(&d->x->env, r.schema, r.name, &is_array);
    if (found == NULL) {
        return NULL; /* whoever reads the text says so */
    }
    type_oid oid = is_array ? type_array(type_desc_oid(found)) : type_desc_oid(found);
    if (d->permit != NULL && !d->runs_own_statement && r.name[0] != '#') { /* not bound before */
        TRY(open_object(d, ACL_TYPE, found->id, RIGHT_USAGE));
    }
    TRY(row_type_use(d, oid));
    type_note_use(d, oid);
    t->names += t->n_names - 1;
    t->n_names = 1;
    t->names[0]->string->sval = arena_printf(d->a, "#%u", oid);
    return NULL;
}

struct status *type_settle_other(struct ddl *d, ProtobufCMessage *m)
{
    if (m->descriptor == &pg_query__collate_clause__descriptor) {
        return collation_settle(d, (PgQuery__CollateClause *)m);
    }
    PgQuery__FuncCall *f = (PgQuery__FuncCall *)m;
    const Sherd__V1__TypeDesc *t =
        m->descriptor == &pg_query__func_call__descriptor ? type_called(&d->x->env, f) : NULL;
    if (t != NULL) {
        type_note_use(d, type_desc_oid(t));
        f->funcname += f->n_funcname - 1;
        f->n_funcname = 1;
        f->funcname[0]->string->sval = arena_printf(d->a, "#%u", type_desc_oid(t));
    }
    return NULL;
}

bool default_is_none(const Sherd__V1__ColumnDesc *c, const PgQuery__Node *value)
{
    return value->node_case == PG_QUERY__NODE__NODE_A_CONST && value->a_const->isnull &&
           c->domain == 0 && (c->typmod < 0 || c->type == TYPE_INTERVAL);
}

char *type_default(struct ddl *d, const Sherd__V1__ColumnDesc *c, const PgQuery__Node *value,
                   char *sql)
{
    bool is_literal = value->node_case == PG_QUERY__NODE__NODE_A_CONST &&
                      value->a_const->val_case == PG_QUERY__A__CONST__VAL_SVAL;
    if (type_is_row(c->type) && value->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
        return arena_printf(d->a, "CAST(%s AS \"#%u\")", sql, c->type); /* so it is not printed */
    }
    return type_is_user(c->type) && is_literal ? arena_printf(d->a, "%s::\"#%u\"", sql, c->type)
                                               : sql;
}

/* ---- dependents ---- */

bool domain_is_over(const struct catalog *c, type_oid domain, const Sherd__V1__TypeDesc *t)
{
    const Sherd__V1__TypeDesc *x = domain != 0 ? catalog_type_by_id(c, type_user_id(domain)) : NULL;
    while (x != NULL && x->id != t->id) {
        x = x->below != 0 ? catalog_type_by_id(c, type_user_id(x->below)) : NULL;
    }
    return x != NULL;
}

bool domain_refuses_null(const struct catalog *c, type_oid domain)
{
    const Sherd__V1__TypeDesc *x =
        type_user_kind(domain) == USER_DOMAIN ? catalog_type_by_id(c, type_user_id(domain)) : NULL;
    while (x != NULL && !x->not_null) {
        x = x->below != 0 ? catalog_type_by_id(c, type_user_id(x->below)) : NULL;
    }
    return x != NULL;
}

struct type_search {
    struct ddl *d;
    const Sherd__V1__TypeDesc *type;
    struct table_set tables;
};

static bool is_searched_type(void *ctx, uint32_t id)
{
    const struct type_search *s = ctx;
    return id == s->type->id || (s->type->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN &&
                                 domain_is_over(s->d->catalog, id, s->type));
}

static void see_user(void *ctx, const struct dependency *dep)
{
    struct type_search *s = ctx;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(s->d->catalog, dep->dependent.id);
    if (t != NULL) {
        table_set_add(&s->tables, s->d->a, t);
    }
}

struct status *type_tables(struct ddl *d, const Sherd__V1__TypeDesc *t,
                           const Sherd__V1__TableDesc ***out, int *out_n)
{
    struct type_search s = {.d = d, .type = t};
    struct mentioners near = mentioners_of(d->catalog, d->a, &t->id, 1, true);
    uint32_t *ids = ARENA_ARRAY(d->a, uint32_t, near.n + 1); /* it, and the domains over it */
    int n = 0;
    ids[n++] = t->id;
    for (int i = 0; i < near.n; i++) {
        if (is_searched_type(&s, near.v[i].id)) {
            ids[n++] = near.v[i].id;
        }
    }
    TRY(dependencies_near(&(struct dependency_walk){.source = dependencies_in(&d->x->env),
                                                    .is_wanted = is_searched_type,
                                                    .visit = see_user,
                                                    .ctx = &s},
                          ids, n));
    *out = s.tables.tables;
    *out_n = s.tables.count;
    return NULL;
}

/* ---- DROP ---- */

/* The user's type or row type that this item of DROP TYPE names, or whose array it names. */
static const Sherd__V1__TypeDesc *type_or_element(struct ddl *d, const PgQuery__Node *name,
                                                  bool *out_array)
{
    struct type_ref r = type_ref_node(name);
    const Sherd__V1__TypeDesc *t = type_desc_named(&d->x->env, r.schema, r.name, out_array);
    *out_array = t != NULL && (*out_array || name->type_name->n_array_bounds > 0);
    return t;
}

/* An array type goes only with its element type, which the statement must name too. */
static struct status *drop_array(struct ddl *d, const PgQuery__DropStmt *s, struct type_ref r,
                                 const Sherd__V1__TypeDesc *element)
{
    TRY(open_qualifier(d, r.schema));
    TRY(open_object(d, ACL_TYPE, element->id, NEED_DROP));
    const char *name = type_shown(d->a, d->x->env.io, type_desc_oid(element), -1);
    if (s->remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN) {
        return status_sql(INVALID, "42809", "\"%s\" is not a domain", type_ref_text(d, r));
    }
    for (size_t i = 0; i < s->n_objects; i++) {
        bool is_array = false;
        if (type_or_element(d, s->objects[i], &is_array) == element && !is_array) {
            return NULL;
        }
    }
    return status_hint(status_sql(CONSTRAINT, "2BP01",
                                  "cannot drop type %s[] because type %s requires it", name, name),
                       "You can drop type %s instead.", name);
}

struct status *type_drop(struct ddl *d, const PgQuery__DropStmt *s)
{
    bool is_domain = s->remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN;
    struct object_ref *targets = ARENA_ARRAY(d->a, struct object_ref, s->n_objects);
    int n = 0;
    d->tag = is_domain ? "DROP DOMAIN" : "DROP TYPE";
    for (size_t i = 0; i < s->n_objects; i++) {
        struct type_ref r = type_ref_node(s->objects[i]);
        const struct type_info *builtin = r.schema == NULL || strcmp(r.schema, "pg_catalog") == 0
                                              ? type_find_name(slice_str(r.name))
                                              : NULL;
        if (builtin != NULL) {
            return status_sql(CONSTRAINT, "2BP01",
                              "cannot drop type %s because it is required by the database system",
                              builtin->sql_name);
        }
        const char *owner =
            extension_def(extension_of(extension_type(&d->x->env, r.schema, r.name)))->name;
        if (owner != NULL) {
            return status_hint(status_sql(CONSTRAINT, "2BP01",
                                          "cannot drop type %s because extension %s requires it",
                                          r.name, owner),
                               "You can drop extension %s instead.", owner);
        }
        bool is_array = false;
        const Sherd__V1__TypeDesc *t = type_or_element(d, s->objects[i], &is_array);
        if (is_array) {
            TRY(drop_array(d, s, r, t));
            continue;
        }
        struct status *st = type_ref_find(d, r, NEED_DROP, &t);
        if (status_is(st, STATUS_DENIED)) {
            return st;
        }
        const Sherd__V1__TableDesc *table = st != NULL ? peek_table(d, r.schema, r.name) : NULL;
        if (table != NULL) {
            const char *kind = table_has_view(table) ? "view" : "table";
            status_free(st);
            return status_hint(status_sql(CONSTRAINT, "2BP01",
                                          "cannot drop type %s because %s %s requires it", r.name,
                                          kind, r.name),
                               "You can drop %s %s instead.", kind, r.name);
        }
        if (status_is(st, STATUS_NOT_FOUND) && s->missing_ok) {
            ddl_notice(d, "%s, skipping", st->message);
            status_free(st);
            continue;
        }
        TRY(st);
        if (is_domain && t->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN) {
            return status_sql(INVALID, "42809", "\"%s\" is not a domain", type_ref_text(d, r));
        }
        TRY(extension_guard_type(d, t, "drop"));
        struct object_ref target = {OBJECT_TYPE, t->id, type_desc_oid(t)};
        if (t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_MULTIRANGE) {
            const char *range = type_shown(d->a, d->x->env.io, range_single(type_desc_oid(t)), -1);
            return status_hint(status_sql(CONSTRAINT, "2BP01",
                                          "cannot drop %s because type %s requires it",
                                          object_description(&d->x->env, d->a, target), range),
                               "You can drop type %s instead.", range);
        }
        targets[n++] = target;
    }
    return drop_objects(d, targets, n, s->behavior);
}

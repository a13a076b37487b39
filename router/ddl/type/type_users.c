/*
 * What depends on a type, and DROP TYPE.
 *
 * A column has the type's oid; texts of the catalog (defaults, checks, views) name a type by
 * "#<oid>". Nothing else is stored, so who drops a type reads all tables. A table that gets a column
 * of the type meanwhile is kept out by the key typeuse/<id>: whoever uses the type puts it, whoever
 * drops it compares it.
 */
#include "type.h"

#include "analyze/type_call.h"
#include "catalog/names.h"
#include "collations.h"
#include "ddl/extension.h"
#include "ddl/partition/inherit.h"
#include "ddl/table/alter.h"
#include "ddl/view/view.h"
#include "router_internal.h"
#include "row_type.h"

#include <stdio.h>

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
    if (type_is_user(type)) {
        object_note_use(d, key_id4(d, "type/", type_user_id(type)), type_user_id(type));
    }
    extension_note_use(d, extension_of(type));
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
    if (t->n_names == 0 || (r.schema != NULL && strcmp(r.schema, "pg_catalog") == 0) ||
        (r.schema == NULL && type_find_name(slice_str(r.name)) != NULL)) {
        return NULL;
    }
    bool is_array;
    const Sherd__V1__TypeDesc *found = type_desc_named(&d->x->env, r.schema, r.name, &is_array);
    if (found == NULL) {
        return NULL; /* whoever reads the text says so */
    }
    type_oid oid = is_array ? type_array(type_desc_oid(found)) : type_desc_oid(found);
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

struct users {
    struct ddl *d;
    const Sherd__V1__TypeDesc *type; /* or NULL, and: */
    enum extension extension;
    uint32_t database;
    type_oid oid;
    char token[2][24]; /* of the type, and of its array */
    bool columns_only;
    const Sherd__V1__TableDesc **tables;
    int n, cap;
};

static bool is_of(const struct users *u, type_oid type)
{
    return u->oid != 0 && (type == u->oid || type_element(type) == u->oid);
}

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

static bool text_has(const struct users *u, const Sherd__V1__TableDesc *t, const char *sql)
{
    return sql != NULL &&
           (strstr(sql, u->token[0]) != NULL || strstr(sql, u->token[1]) != NULL ||
            (u->extension != EXTENSION_NONE && extension_is_implied(u->d, u->extension, t, sql)));
}

static bool column_has(const struct users *u, const Sherd__V1__ColumnDesc *c)
{
    return !c->dropped && (is_of(u, c->type) || is_of(u, c->domain) || is_of(u, c->collation) ||
                           (u->columns_only && domain_is_over(u->d->catalog, c->domain, u->type)));
}

/* By its expressions or its condition; one on a column of the type goes with the column. */
static bool index_has(const struct users *u, const Sherd__V1__TableDesc *t,
                      const Sherd__V1__IndexDesc *ix)
{
    bool has = text_has(u, t, ix->where_sql);
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[i]->ordinal];
        has |= u->extension != EXTENSION_NONE && extension_of_class(t, ix, i) == u->extension &&
               !is_of(u, c->type);
        has |= c->is_virtual && text_has(u, t, c->generated_sql);
        has |= is_of(u, ix->columns[i]->collation);
    }
    return has;
}

/* The table as a whole rests on the type: by OF, or by its partition key. */
static bool table_needs(const struct users *u, const Sherd__V1__TableDesc *t)
{
    bool needs = is_of(u, t->of_type);
    for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *key = t->partition_key->columns[i];
        needs |= text_has(u, t, key->sql) || is_of(u, key->type);
        for (size_t k = 0; k < t->n_columns; k++) {
            needs |= t->columns[k]->attnum == key->attnum && column_has(u, t->columns[k]);
        }
    }
    return needs;
}

/* Whether the view names a column or field of the type. */
static bool source_has(const struct users *u, const Sherd__V1__TableDesc *view)
{
    for (size_t i = 0; i < view->n_sources; i++) {
        const Sherd__V1__ViewSource *s = view->sources[i];
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(u->d->catalog, s->id);
        for (size_t k = 0; t != NULL && k < s->n_used && s->used[k] < t->n_fields; k++) {
            if (is_of(u, t->fields[s->used[k]]->type)) {
                return true;
            }
        }
    }
    return false;
}

static bool table_has(const struct users *u, const Sherd__V1__TableDesc *t)
{
    if (!u->columns_only && table_needs(u, t)) {
        return true;
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        if (column_has(u, c) ||
            (!c->dropped && !u->columns_only &&
             (text_has(u, t, c->default_sql) || text_has(u, t, c->generated_sql)))) {
            return true;
        }
    }
    for (size_t i = 0; i < t->n_constraints && !u->columns_only; i++) {
        if (text_has(u, t, t->constraints[i]->check_sql)) {
            return true;
        }
    }
    for (size_t i = 0; i < t->n_indexes && !u->columns_only; i++) {
        if (index_has(u, t, t->indexes[i])) {
            return true;
        }
    }
    return !u->columns_only && (text_has(u, t, t->view_sql) || source_has(u, t));
}

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct users *u = ctx;
    if (t->database_id != u->database || !table_has(u, t)) {
        return true;
    }
    if (u->n == u->cap) {
        int cap = u->cap == 0 ? 8 : u->cap * 2;
        u->tables = arena_grow(u->d->a, u->tables, sizeof(*u->tables) * (size_t)u->cap,
                               sizeof(*u->tables) * (size_t)cap);
        u->cap = cap;
    }
    u->tables[u->n++] = t;
    return true;
}

static struct users users_of(struct ddl *d, const Sherd__V1__TypeDesc *t, bool columns_only)
{
    struct users u = {.d = d,
                      .type = t,
                      .database = t->database_id,
                      .oid = type_desc_oid(t),
                      .columns_only = columns_only};
    snprintf(u.token[0], sizeof(u.token[0]), "\"#%u\"", u.oid);
    snprintf(u.token[1], sizeof(u.token[1]), "\"#%u\"", type_array(u.oid));
    catalog_each_table(d->catalog, see_table, &u);
    return u;
}

const Sherd__V1__TableDesc **type_tables(struct ddl *d, const Sherd__V1__TypeDesc *t,
                                         bool columns_only, int *out_n)
{
    struct users u = users_of(d, t, columns_only);
    *out_n = u.n;
    return u.tables;
}

/* ---- DROP ---- */

struct dependent {
    const char *what; /* "column m of table person" */
    const char *drop; /* the statement that takes it away */
};

struct dependents {
    int n, cap;
    struct dependent *v;
};

static void add(struct ddl *d, struct dependents *l, const char *what, const char *drop)
{
    if (l->n == l->cap) {
        int cap = l->cap == 0 ? 8 : l->cap * 2;
        l->v = arena_grow(d->a, l->v, sizeof(*l->v) * (size_t)l->cap, sizeof(*l->v) * (size_t)cap);
        l->cap = cap;
    }
    l->v[l->n++] = (struct dependent){what, drop};
}

static void add_columns(const struct users *u, const Sherd__V1__TableDesc *t, struct dependents *l)
{
    struct ddl *d = u->d;
    const char *table = table_alone(d, t);
    const char *shown = table_text(&d->x->env, d->a, t);
    for (size_t i = t->n_columns; i-- > 0;) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        if (c->is_virtual || (t->parent_id != 0 && (column_has(u, c) || column_is_generated(c)))) {
            continue; /* it goes with an index, or with the parent's */
        }
        if (column_has(u, c)) {
            add(d, l, arena_printf(d->a, "column %s of table %s", c->name, shown),
                arena_printf(d->a, "ALTER TABLE IF EXISTS %s DROP COLUMN %s CASCADE", table,
                             quoted(d, c->name)));
        } else if (!c->dropped && text_has(u, t, c->generated_sql)) {
            add(d, l, arena_printf(d->a, "column %s of table %s", c->name, shown),
                arena_printf(d->a, "ALTER TABLE IF EXISTS %s DROP COLUMN %s CASCADE", table,
                             quoted(d, c->name)));
        } else if (!c->dropped && text_has(u, t, c->default_sql)) {
            add(d, l, arena_printf(d->a, "default value for column %s of table %s", c->name, shown),
                arena_printf(d->a, "ALTER TABLE IF EXISTS %s ALTER COLUMN %s DROP DEFAULT", table,
                             quoted(d, c->name)));
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *k = t->constraints[i];
        if (text_has(u, t, k->check_sql) &&
            k->parent_oid == 0) { /* it may have gone with a column */
            add(d, l, arena_printf(d->a, "constraint %s on table %s", k->name, shown),
                arena_printf(d->a, "ALTER TABLE IF EXISTS %s DROP CONSTRAINT IF EXISTS %s", table,
                             quoted(d, k->name)));
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        if (index_has(u, t, ix) && ix->parent_oid == 0) {
            add(d, l, arena_printf(d->a, "index %s", ix->name),
                ix->constraint ? arena_printf(d->a, "ALTER TABLE IF EXISTS %s DROP CONSTRAINT %s",
                                              table, quoted(d, ix->name))
                               : arena_printf(d->a, "DROP INDEX IF EXISTS %s",
                                              qualified(d, t->schema_id, ix->name)));
        }
    }
}

static const char *shown_type(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    return type_shown(d->a, d->x->env.io, type_desc_oid(t), -1);
}

static bool is_collation(const Sherd__V1__TypeDesc *t)
{
    return t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_COLLATION;
}

static const char *described(struct ddl *d, const Sherd__V1__TypeDesc *t)
{
    return arena_printf(d->a, "%s %s", is_collation(t) ? "collation" : "type", shown_type(d, t));
}

struct over { /* types over a type */
    const struct users *u;
    struct dependents *l;
};

static bool see_type(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct over *o = ctx;
    struct ddl *d = o->u->d;
    if (t->database_id != o->u->database) {
        return true;
    }
    for (size_t i = 0; i < t->n_fields; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        if (!f->dropped && (is_of(o->u, f->type) || is_of(o->u, f->domain))) {
            add(d, o->l,
                arena_printf(d->a, "column %s of composite type %s", f->name, shown_type(d, t)),
                arena_printf(d->a, "ALTER TYPE %s DROP ATTRIBUTE %s CASCADE",
                             qualified(d, t->schema_id, t->name), quoted(d, f->name)));
        }
    }
    bool has = is_of(o->u, t->below) || is_of(o->u, t->collation) || is_of(o->u, t->base_type) ||
               text_has(o->u, NULL, t->default_sql);
    for (size_t i = 0; i < t->n_checks; i++) {
        has |= text_has(o->u, NULL, t->checks[i]->check_sql);
    }
    if (has && t != o->u->type) {
        add(d, o->l, arena_printf(d->a, "type %s", shown_type(d, t)),
            arena_printf(d->a, "DROP DOMAIN IF EXISTS %s CASCADE",
                         qualified(d, t->schema_id, t->name)));
    }
    return true;
}

static struct dependents dependents_of(struct ddl *d, struct users u)
{
    struct dependents l = {0};
    struct over over = {&u, &l};
    catalog_each_type(d->catalog, see_type, &over);
    const Sherd__V1__TableDesc **tables = heirs_first(d, u.tables, u.n); /* they are dropped last */
    for (int i = 0; i < u.n; i++) {
        if (tables[i]->view_sql[0] == '\0' && !table_needs(&u, tables[i])) {
            add_columns(&u, tables[i], &l);
        }
    }
    for (int i = 0; i < u.n; i++) {
        if (u.tables[i]->view_sql[0] != '\0' || table_needs(&u, u.tables[i])) {
            const Sherd__V1__TableDesc *v = u.tables[i];
            const char *kind = table_is_view(v)       ? "view"
                               : v->materialized != 0 ? "materialized view"
                                                      : "table";
            add(d, &l, arena_printf(d->a, "%s %s", kind, table_text(&d->x->env, d->a, v)),
                arena_printf(d->a, "DROP %s IF EXISTS %s CASCADE", kind,
                             qualified(d, v->schema_id, v->name)));
        }
    }
    return l;
}

static struct status *refuse_dependents(const char *what, const struct dependents *l)
{
    struct buf b = {0};
    for (int i = 0; i < l->n; i++) {
        buf_printf(&b, "%s%s depends on %s", i > 0 ? "\n" : "", l->v[i].what, what);
    }
    struct status *st = status_hint(
        status_detail(status_sql(CONSTRAINT, "2BP01",
                                 "cannot drop %s because other objects depend on it", what),
                      "%.*s", (int)b.len, (const char *)b.data),
        "Use DROP ... CASCADE to drop the dependent objects too.");
    buf_deinit(&b);
    return st;
}

static void tell_cascade(struct ddl *d, const struct dependents *l)
{
    if (l->n == 1) {
        ddl_notice(d, "drop cascades to %s", l->v[0].what);
        return;
    }
    struct buf b = {0};
    for (int i = 0; i < l->n; i++) {
        buf_printf(&b, "%sdrop cascades to %s", i > 0 ? "\n" : "", l->v[i].what);
    }
    env_notice(
        &d->x->env,
        status_detail(status_sql(INVALID, "00000", "drop cascades to %d other objects", l->n),
                      "%.*s", (int)b.len, (const char *)b.data),
        "NOTICE");
    buf_deinit(&b);
}

static struct status *drop_users(struct ddl *d, struct users u, uint32_t id, const char *what,
                                 bool cascade)
{
    struct slice use = use_key(d, id);
    uint64_t revision = use_revision(d, id);
    /* In another database nothing can be named; that one is being dropped as a whole. */
    struct dependents l =
        u.database == d->x->env.database_id ? dependents_of(d, u) : (struct dependents){0};
    if (l.n > 0 && !cascade) {
        return refuse_dependents(what, &l);
    }
    if (l.n > 0) {
        tell_cascade(d, &l);
    }
    for (int i = l.n; i-- > 0;) { /* views first: they read the columns */
        TRY(ddl_run_text(d, l.v[i].drop));
    }
    ddl_compare_revision(d, use, revision);
    ddl_delete(d, use);
    return NULL;
}

struct status *extension_drop_users(struct ddl *d, const Sherd__V1__ExtensionDesc *x, bool cascade)
{
    struct users u = {.d = d, .extension = extension_named(x->name), .database = x->database_id};
    u.oid = extension_def(u.extension)->type;
    snprintf(u.token[0], sizeof(u.token[0]), "\"#%s\".", x->name);
    memcpy(u.token[1], u.token[0], sizeof(u.token[0]));
    catalog_each_table(d->catalog, see_table, &u);
    return drop_users(d, u, x->id, arena_printf(d->a, "extension %s", x->name), cascade);
}

struct status *type_drop_dependents(struct ddl *d, const Sherd__V1__TypeDesc *t, const char *kind,
                                    const struct table_set *gone, bool cascade)
{
    struct users u = users_of(d, t, false);
    int n = 0;
    for (int i = 0; i < u.n; i++) {
        if (!table_set_has(gone, u.tables[i]->id)) {
            u.tables[n++] = u.tables[i];
        }
    }
    u.n = n;
    return drop_users(d, u, t->id, arena_printf(d->a, "%s %s", kind, shown_type(d, t)), cascade);
}

struct status *type_drop_one(struct ddl *d, const Sherd__V1__TypeDesc *t, bool cascade)
{
    struct slice key = key_id4(d, "type/", t->id);
    TRY(drop_users(d, users_of(d, t, false), t->id, described(d, t), cascade));
    ddl_compare(d, key);
    ddl_delete(d, key);
    ddl_delete(d, type_name_key(d, t));
    type_oid oid = type_desc_oid(t),
             other = range_single(oid) != oid ? range_single(oid) : range_multi(oid);
    comments_forget(d, is_collation(t) ? CLASS_PG_COLLATION : CLASS_PG_TYPE, oid, 0);
    TRY(ddl_apply(d));
    t = catalog_type_by_id(d->catalog, type_user_id(other)); /* a range and its multirange */
    return t != NULL ? type_drop_one(d, t, cascade) : NULL;
}

struct status *type_drop(struct ddl *d, const PgQuery__DropStmt *s)
{
    bool is_domain = s->remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN;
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
        const Sherd__V1__TypeDesc *t;
        struct status *st = type_ref_find(d, r, &t);
        const Sherd__V1__TableDesc *table = st != NULL ? find_any_table(d, r.schema, r.name) : NULL;
        if (table != NULL) {
            const char *kind = table_has_view(table) ? "view" : "table";
            status_free(st);
            return status_hint(status_sql(CONSTRAINT, "2BP01",
                                          "cannot drop type %s because %s %s requires it", r.name,
                                          kind, r.name),
                               "You can drop %s %s instead.", kind, r.name);
        }
        if (st != NULL && s->missing_ok) {
            ddl_notice(d, "%s, skipping", st->message);
            status_free(st);
            continue;
        }
        TRY(st);
        if (is_domain && t->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN) {
            return status_sql(INVALID, "42809", "\"%s\" is not a domain", type_ref_text(d, r));
        }
        if (t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_MULTIRANGE) {
            const char *range = type_shown(d->a, d->x->env.io, range_single(type_desc_oid(t)), -1);
            return status_hint(status_sql(CONSTRAINT, "2BP01",
                                          "cannot drop %s because type %s requires it",
                                          described(d, t), range),
                               "You can drop type %s instead.", range);
        }
        TRY(type_drop_one(d, t, s->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE));
    }
    return NULL;
}

/* ---- with their schema ---- */

struct in_schema {
    uint32_t schema;
    int count;
    const Sherd__V1__TypeDesc *first;
};

static bool see_in_schema(void *ctx, const Sherd__V1__TypeDesc *t)
{
    struct in_schema *x = ctx;
    if (t->schema_id == x->schema && x->count++ == 0) {
        x->first = t;
    }
    return true;
}

int types_in_schema(struct ddl *d, uint32_t schema)
{
    struct in_schema x = {.schema = schema};
    catalog_each_type(d->catalog, see_in_schema, &x);
    return x.count;
}

struct status *types_drop_schema(struct ddl *d, uint32_t schema)
{
    for (;;) {
        struct in_schema x = {.schema = schema};
        catalog_each_type(d->catalog, see_in_schema, &x);
        if (x.first == NULL) {
            return NULL;
        }
        TRY(type_drop_one(d, x.first, true));
    }
}

/*
 * Who uses a composite type, or the row type of a table. See row_type.h.
 *
 * Values have their fields by ordinal, so fields come and go without a look at rows. Texts are read
 * again whenever they are needed: a view knows the fields as they were (analyze/view.h); defaults,
 * checks and index expressions do not.
 */
#include "row_type.h"

#include "router_internal.h"
#include "type.h"

#include <stdlib.h>

static const Sherd__V1__TypeDesc *row_desc(struct ddl *d, type_oid type)
{
    return type_is_row(type) || type_is_row(type_element(type))
               ? catalog_type_by_id(d->catalog, type_user_id(type))
               : NULL;
}

struct status *row_type_use(struct ddl *d, type_oid type)
{
    const Sherd__V1__TableDesc *t =
        row_desc(d, type) != NULL ? catalog_table_by_id(d->catalog, type_user_id(type)) : NULL;
    if (t == NULL) {
        return NULL;
    }
    TRY(version_need(meta_version(d->router->meta), FEATURE_USER_TYPES));
    return schema_owns(d->schema, t->id) ? NULL : ddl_use_tables(d, &t, 1);
}

/* ---- values in columns ---- */

static void push_once(struct buf *types, const Sherd__V1__TypeDesc *t)
{
    for (size_t at = 0; t != NULL && at < types->len; at += sizeof(uint32_t)) {
        t = get_u32(types->data + at) == t->id ? NULL : t;
    }
    if (t != NULL) {
        buf_put_u32(types, t->id);
    }
}

/* Whether the type is a row type that is `inner`, or has it in it. */
static bool contains(struct ddl *d, type_oid type, const Sherd__V1__TypeDesc *inner)
{
    struct buf types = {0};
    bool found = false;
    push_once(&types, row_desc(d, type));
    for (size_t at = 0; at < types.len && !found; at += sizeof(uint32_t)) {
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(d->catalog, get_u32(types.data + at));
        found = t->id == inner->id;
        for (size_t i = 0; i < t->n_fields; i++) {
            if (!t->fields[i]->dropped) {
                found |= domain_is_over(d->catalog, t->fields[i]->domain, inner);
                push_once(&types, row_desc(d, t->fields[i]->type));
            }
        }
    }
    buf_deinit(&types);
    return found;
}

struct status *row_type_check_member(struct ddl *d, uint32_t id, type_oid type)
{
    const Sherd__V1__TypeDesc *t = catalog_type_by_id(d->catalog, id);
    return t != NULL && contains(d, type, t)
               ? status_sql(INVALID, "42P16", "composite type %s cannot be made a member of itself",
                            t->name)
               : NULL;
}

struct search {
    struct ddl *d;
    const Sherd__V1__TypeDesc *type;
    const char *field;                 /* or NULL */
    const Sherd__V1__TableDesc *table; /* found */
    const char *column;
};

static const char *column_with(const struct search *s, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i]->dropped && contains(s->d, t->columns[i]->type, s->type)) {
            return t->columns[i]->name;
        }
    }
    return NULL;
}

static bool see_stored(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct search *s = ctx;
    s->table = t;
    s->column = table_has_view(t) ? NULL : column_with(s, t);
    return s->column == NULL;
}

struct status *row_type_refuse_stored(struct ddl *d, uint32_t id)
{
    struct search s = {.d = d, .type = catalog_type_by_id(d->catalog, id)};
    bool is_table = catalog_table_by_id(d->catalog, id) != NULL;
    if (s.type != NULL) {
        catalog_each_table(d->catalog, see_stored, &s);
    }
    return s.column == NULL
               ? NULL
               : status_new(UNSUPPORTED, "cannot alter %s \"%s\" because column \"%s.%s\" uses %s",
                            is_table ? "table" : "type", s.type->name, s.table->name, s.column,
                            is_table ? "its row type" : "it");
}

/* ---- texts ---- */

/* The next type that a text names ("#<oid>"), from *io_at on; 0: none. */
static type_oid next_type(const char **io_at)
{
    for (const char *p = strstr(*io_at, "\"#"); p != NULL; p = strstr(p + 1, "\"#")) {
        type_oid type = (type_oid)strtoul(p + 2, NULL, 10);
        if (type_is_user(type)) {
            *io_at = p + 1;
            return type;
        }
    }
    return 0;
}

static bool any_text(const Sherd__V1__TableDesc *t, bool (*fn)(void *ctx, const char *sql),
                     void *ctx)
{
    bool found = fn(ctx, t->view_sql);
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        found |= (!c->dropped || index_has_expr(t, c->ordinal)) &&
                 (fn(ctx, c->generated_sql) || fn(ctx, c->default_sql));
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        found |= fn(ctx, t->constraints[i]->check_sql);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        found |= fn(ctx, t->indexes[i]->where_sql);
    }
    return found;
}

static bool is_in_the_way(void *ctx, const char *sql)
{
    const struct search *s = ctx;
    bool is_bound = sql == s->table->view_sql && s->table->n_sources > 0, is_named = false;
    bool is_table = catalog_table_by_id(s->d->catalog, s->type->id) != NULL, is_built = false;
    const char *at = sql;
    for (type_oid type = next_type(&at); type != 0; type = next_type(&at)) {
        bool is_meant = type_user_id(type) == s->type->id && !is_bound;
        is_named |= is_meant;
        is_built |= is_meant && (at - sql < 4 || strncmp(at - 4, "'::", 3) != 0);
    }
    if (s->field == NULL && !is_table) { /* its literals follow it: type_respell() */
        return is_built;
    }
    if (s->field == NULL) {
        return is_named ||
               (!is_bound && strstr(sql, "'(") != NULL && column_with(s, s->table) != NULL);
    }
    struct ddl *d = s->d;
    return !is_bound && strstr(sql, ").") != NULL &&
           (is_named || column_with(s, s->table) != NULL) &&
           (strstr(sql, arena_printf(d->a, ".%s", s->field)) != NULL ||
            strstr(sql, arena_printf(d->a, ".%s", quoted(d, s->field))) != NULL);
}

static bool see_texts(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct search *s = ctx;
    s->table = t;
    s->table = any_text(t, is_in_the_way, s) ? t : NULL;
    return s->table == NULL;
}

struct status *row_type_refuse_named(struct ddl *d, uint32_t id, const char *field)
{
    struct search s = {.d = d, .type = catalog_type_by_id(d->catalog, id), .field = field};
    if (s.type != NULL) {
        catalog_each_table(d->catalog, see_texts, &s);
    }
    return s.table == NULL
               ? NULL
               : status_hint(status_sql(CONSTRAINT, "2BP01",
                                        "type %s cannot change because \"%s\" may read its values",
                                        s.type->name, s.table->name),
                             "Drop the view, constraint, default or index, and make it again.");
}

struct status *row_type_refuse_spelled(struct ddl *d, uint32_t id)
{
    return row_type_refuse_named(d, id, NULL);
}

/* ---- DROP TABLE ---- */

struct dropped { /* one pass over the catalog finds the few whose types are used */
    struct ddl *d;
    const struct table_set *all;
    struct table_set used;
};

static void note_type(struct dropped *x, type_oid type)
{
    if (type_is_user(type) && table_set_has(x->all, type_user_id(type))) {
        table_set_add(&x->used, x->d->a, catalog_table_by_id(x->d->catalog, type_user_id(type)));
    }
}

static bool note_text(void *ctx, const char *sql)
{
    for (type_oid type = next_type(&sql); type != 0; type = next_type(&sql)) {
        note_type(ctx, type);
    }
    return false;
}

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        note_type(ctx, t->columns[i]->type);
    }
    return !any_text(t, note_text, ctx);
}

static bool see_type(void *ctx, const Sherd__V1__TypeDesc *t)
{
    note_type(ctx, t->base_type);
    for (size_t i = 0; i < t->n_fields; i++) {
        note_type(ctx, t->fields[i]->type);
    }
    return true;
}

struct status *row_types_drop(struct ddl *d, const struct table_set *x, bool cascade)
{
    struct dropped s = {.d = d, .all = x};
    catalog_each_table(d->catalog, see_table, &s);
    catalog_each_type(d->catalog, see_type, &s);
    for (int i = 0; i < s.used.count; i++) {
        const Sherd__V1__TableDesc *t = s.used.tables[i];
        const Sherd__V1__TypeDesc *type = catalog_type_by_id(d->catalog, t->id);
        TRY(type != NULL
                ? type_drop_dependents(d, type, table_has_view(t) ? "view" : "table", x, cascade)
                : NULL);
    }
    for (int i = 0; i < x->count; i++) {
        type_forget_uses(d, x->tables[i]->id);
    }
    return NULL;
}

/* See name_users.h. */
#include "name_users.h"

#include "catalog/mentions.h"
#include "catalog/row_ttl.h"
#include "hooks.h"
#include "metadata/catalog_reads.h"
#include "metadata/key_kinds.h"
#include "schema_txn_impl.h"

#include <ctype.h>

struct name_search {
    const struct catalog *now;
    struct catalog *after; /* `now` with the change; NULL until it is needed */
    const struct schema_txn *s;
    const Sherd__V1__MetaTxnRequest *change;
    struct arena *a;
    const char *found;
};

static bool is_word_byte(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

static bool spells(const char *text, const char *name)
{
    size_t len = strlen(name);
    for (const char *at = len > 0 ? strcasestr(text, name) : NULL; at != NULL;
         at = strcasestr(at + 1, name)) {
        if (!is_word_byte(name[0]) ||
            ((at == text || !is_word_byte(at[-1])) && !is_word_byte(at[len]))) {
            return true;
        }
    }
    return false;
}

static const struct catalog *catalog_after(struct name_search *x)
{
    const Sherd__V1__MetaTxnRequest *c = x->change;
    if (x->after == NULL) {
        x->after = catalog_overlay(x->now);
        for (size_t i = 0; i < c->n_deletes; i++) {
            catalog_overlay_delete(x->after, pb_slice(c->deletes[i]));
        }
        for (size_t i = 0; i < c->n_puts; i++) {
            catalog_overlay_put(x->after, pb_slice(c->puts[i]->key), pb_slice(c->puts[i]->value));
        }
    }
    return x->after;
}

static bool outdates_index_code(struct name_search *x, const Sherd__V1__TableDesc *t)
{
    const struct schema_hooks *hooks = x->s->router->schema_hooks;
    return t->index_code != NULL && !hooks->index_code_is_current(catalog_after(x), t) &&
           hooks->index_code_is_current(x->now, t);
}

struct object_name {
    const char *name, *schema; /* Either may be empty. */
};

static struct object_name name_in(const struct catalog *c, uint32_t schema, const char *name)
{
    const Sherd__V1__SchemaDesc *d = catalog_schema_by_id(c, schema);
    return (struct object_name){name, d != NULL ? d->name : ""};
}

/* The name that the key has in c, if it is one of the four kinds and visible from the database. */
static struct object_name name_at(const struct catalog *c, struct slice key, uint32_t database)
{
    const struct object_name none = {"", ""};
    const struct key_info *k = key_info_of(key);
    uint32_t id = key_ids_of(key, slice_str("")).object;
    if (k->kind == KEY_KIND_ROUTINE) {
        const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(c, id);
        return d != NULL && d->database_id == database ? name_in(c, d->schema_id, d->name) : none;
    }
    if (k->kind == KEY_KIND_TYPE) {
        const Sherd__V1__TypeDesc *d = catalog_type_by_id(c, id);
        return d != NULL && d->database_id == database ? name_in(c, d->schema_id, d->name) : none;
    }
    if (k->kind == KEY_KIND_SCHEMA) {
        const Sherd__V1__SchemaDesc *d = catalog_schema_by_id(c, id);
        return d != NULL && d->database_id == database ? name_in(c, 0, d->name) : none;
    }
    struct slice name = slice_make(key.data + k->prefix.len, key.len - k->prefix.len);
    const Sherd__V1__RoleDesc *role = k->kind == KEY_KIND_ROLE ? catalog_role(c, name) : NULL;
    return role != NULL ? name_in(c, 0, role->name) : none;
}

/* Appends the string literals of a key, which are the only part of it that has unbound names. */
static void put_literals(struct buf *out, const char *sql)
{
    char quote = '\0';
    for (const char *at = sql; *at != '\0'; at++) {
        if (quote == '\'') {
            buf_put_u8(out, (uint8_t)*at);
        }
        if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '\'' || *at == '"')) {
            quote = *at;
        }
    }
}

/* Those of all keys of t, which may be NULL. */
static const char *key_literals(struct arena *a, const Sherd__V1__TableDesc *t)
{
    if (t == NULL) {
        return "";
    }
    SCOPED_BUF(all);
    buf_put_u8(&all, ' ');
    for (size_t i = 0; i < t->n_indexes; i++) {
        put_literals(&all, t->indexes[i]->where_sql);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        put_literals(&all, t->columns[i]->is_virtual ? t->columns[i]->generated_sql : "");
    }
    for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        put_literals(&all, t->partition_key->columns[i]->sql);
    }
    return arena_strndup(a, (const char *)all.data, all.len);
}

static const char *ttl_expression(const Sherd__V1__TableDesc *t)
{
    struct row_ttl ttl = {};
    return t != NULL && row_ttl_of(t, &ttl) && ttl.expression != NULL ? ttl.expression : "";
}

/* Whether a text of the older descriptor means the same in the newer one. */
static bool keeps_column_types(const Sherd__V1__TableDesc *was, const Sherd__V1__TableDesc *is)
{
    bool keeps = was != NULL && was->n_columns <= is->n_columns;
    for (size_t i = 0; keeps && i < was->n_columns; i++) {
        const Sherd__V1__ColumnDesc *old = was->columns[i], *now = is->columns[i];
        keeps =
            old->type == now->type && old->domain == now->domain && old->dropped == now->dropped;
    }
    return keeps;
}

/* The texts of a table that the transaction's statements may not have seen. */
struct new_texts {
    const char *literals, *ttl;
};

/* A TTL has no search path. The name of a schema may be spelled with escapes if it has a quote. */
static bool have_name(struct new_texts texts, struct object_name n)
{
    bool may_reach = n.schema[0] == '\0' || strcmp(n.schema, "pg_catalog") == 0 ||
                     strpbrk(n.schema, "\"'\\") != NULL || spells(texts.ttl, n.schema);
    return spells(texts.literals, n.name) || (may_reach && spells(texts.ttl, n.name));
}

static bool spells_changed_name(const struct name_search *x, const Sherd__V1__TableDesc *was,
                                const Sherd__V1__TableDesc *t)
{
    struct new_texts texts = {key_literals(x->a, t), ttl_expression(t)};
    if (keeps_column_types(was, t)) {
        texts.literals = strcmp(texts.literals, key_literals(x->a, was)) != 0 ? texts.literals : "";
        texts.ttl = strcmp(texts.ttl, ttl_expression(was)) != 0 ? texts.ttl : "";
    }
    const Sherd__V1__MetaTxnRequest *c = x->change;
    bool does = false;
    for (size_t i = 0; i < c->n_puts + c->n_deletes && !does; i++) {
        struct slice key = pb_slice(i < c->n_puts ? c->puts[i]->key : c->deletes[i - c->n_puts]);
        does = have_name(texts, name_at(x->now, key, t->database_id)) ||
               have_name(texts, name_at(x->s->overlay, key, t->database_id));
    }
    return does;
}

static void check_user(void *ctx, const struct catalog_hit *hit)
{
    struct name_search *x = ctx;
    const Sherd__V1__TableDesc *t = hit_table(hit);
    struct slice own_key = meta_key_in(x->a, "table/", hit->id, sizeof(hit->id));
    const struct catalog *first = catalog_reads_first_base(x->s->overlay);
    if (t == NULL || x->found != NULL ||
        catalog_mod_revision(x->now, own_key) == catalog_mod_revision(first, own_key) ||
        schema_lock_of(x->s, t->id) != NULL) {
        return;
    }
    if (outdates_index_code(x, t) || spells_changed_name(x, catalog_table_by_id(first, t->id), t)) {
        x->found = t->name;
    }
}

/* The keys of the transaction's own tables may reach a function that another one has created meanwhile. */
static void check_own_tables(struct name_search *x)
{
    const struct schema_hooks *hooks = x->s->router->schema_hooks;
    for (size_t i = 0; i < x->change->n_puts && x->found == NULL; i++) {
        struct slice key = pb_slice(x->change->puts[i]->key);
        const Sherd__V1__TableDesc *t =
            key_info_of(key)->kind == KEY_KIND_TABLE
                ? catalog_table_by_id(x->s->overlay, key_ids_of(key, slice_str("")).object)
                : NULL;
        if (t == NULL || t->index_code == NULL ||
            hooks->index_code_is_current(catalog_after(x), t)) {
            continue;
        }
        const Sherd__V1__TableDesc *was = catalog_table_by_id(x->now, t->id);
        if (was == NULL || was->index_code == NULL || hooks->index_code_is_current(x->now, was)) {
            x->found = t->name;
        }
    }
}

const char *name_users_missed(const struct catalog *now, const struct schema_txn *s,
                              const struct change *c)
{
    SCOPED_ARENA(a);
    struct name_search x = {.now = now, .s = s, .change = &c->txn, .a = a};
    catalog_search_mentions(now, CATALOG_MENTIONS_BY_NAME, check_user, &x);
    if (catalog_routines_stamp(now) !=
        catalog_routines_stamp(catalog_reads_first_base(s->overlay))) {
        check_own_tables(&x);
    }
    catalog_unref(x.after);
    return x.found;
}

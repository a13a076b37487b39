/* See name_users.h. */
#include "name_users.h"

#include "catalog/mentions.h"
#include "metadata/catalog_reads.h"
#include "metadata/key_kinds.h"
#include "schema_txn_impl.h"

#include <ctype.h>

struct name_search {
    const struct catalog *now;
    const struct schema_txn *s;
    const Sherd__V1__MetaTxnRequest *change;
    struct arena *a;
    bool is_found;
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

static bool table_spells(const struct catalog *c, const Sherd__V1__TableDesc *t, const char *name)
{
    bool does = false;
    for (size_t i = 0; i < t->n_options; i++) {
        does |= spells(t->options[i], name);
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        does |= spells(t->indexes[i]->where_sql, name);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        does |= t->columns[i]->is_virtual && spells(t->columns[i]->generated_sql, name);
    }
    for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        does |= spells(t->partition_key->columns[i]->sql, name);
    }
    for (size_t i = 0; t->index_code != NULL && i < t->index_code->n_routine_id; i++) {
        const Sherd__V1__RoutineDesc *r = catalog_routine_by_id(c, t->index_code->routine_id[i]);
        does |= r != NULL && spells(r->body, name);
    }
    return does;
}

/* The name that the key has in c, if it is one of the four kinds and visible from the database; else "". */
static const char *name_at(const struct catalog *c, struct slice key, uint32_t database)
{
    const struct key_info *k = key_info_of(key);
    uint32_t id = key_ids_of(key, slice_str("")).object;
    if (k->kind == KEY_KIND_ROUTINE) {
        const Sherd__V1__RoutineDesc *d = catalog_routine_by_id(c, id);
        return d != NULL && d->database_id == database ? d->name : "";
    }
    if (k->kind == KEY_KIND_TYPE) {
        const Sherd__V1__TypeDesc *d = catalog_type_by_id(c, id);
        return d != NULL && d->database_id == database ? d->name : "";
    }
    if (k->kind == KEY_KIND_SCHEMA) {
        const Sherd__V1__SchemaDesc *d = catalog_schema_by_id(c, id);
        return d != NULL && d->database_id == database ? d->name : "";
    }
    struct slice name = slice_make(key.data + k->prefix.len, key.len - k->prefix.len);
    const Sherd__V1__RoleDesc *role = k->kind == KEY_KIND_ROLE ? catalog_role(c, name) : NULL;
    return role != NULL ? role->name : "";
}

static void check_user(void *ctx, const struct catalog_hit *hit)
{
    struct name_search *x = ctx;
    const Sherd__V1__TableDesc *t = hit_table(hit);
    struct slice own_key = meta_key_in(x->a, "table/", hit->id, sizeof(hit->id));
    const struct catalog *first = catalog_reads_first_base(x->s->overlay);
    if (t == NULL ||
        catalog_mod_revision(x->now, own_key) == catalog_mod_revision(first, own_key) ||
        schema_lock_of(x->s, t->id) != NULL) {
        return;
    }
    const Sherd__V1__MetaTxnRequest *c = x->change;
    for (size_t i = 0; i < c->n_puts + c->n_deletes && !x->is_found; i++) {
        struct slice key = pb_slice(i < c->n_puts ? c->puts[i]->key : c->deletes[i - c->n_puts]);
        x->is_found = table_spells(x->now, t, name_at(x->now, key, t->database_id)) ||
                      table_spells(x->now, t, name_at(x->s->overlay, key, t->database_id));
    }
}

bool name_users_are_missed(const struct catalog *now, const struct schema_txn *s,
                           const struct change *c)
{
    SCOPED_ARENA(a);
    struct name_search x = {.now = now, .s = s, .change = &c->txn, .a = a};
    catalog_search_mentions(now, CATALOG_MENTIONS_BY_NAME, check_user, &x);
    return x.is_found;
}

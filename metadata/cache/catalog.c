/*
 * Catalog snapshots: one persistent map (omap.h) with two kinds of entries.
 *
 *   <meta key>                      the descriptor: value = u32 database, object = the decoded message
 *   0x00 <kind> <scope u32> <name>  a name: value = the meta key of what has it
 *
 * An index's name leads to its table. What several descriptors may have, for searches, has 0x00 and
 * the meta key behind the name; an oid stands there as the scope.
 *
 * Taking a snapshot is a copy of the map's root; a change costs its size and the path to it; an
 * overlay is a copy with further changes. Names are derived from the descriptors, not from the
 * name/ keys: those exist for their uniqueness only.
 *
 * The cache collects the keys that changed and builds the next snapshot when somebody asks for it.
 * Changes of other keys (shards, nodes) do not make a new snapshot, so plans that are cached by
 * catalog_revision() survive them.
 *
 * For a large change that would block the loop for seconds. So the watch builds a *draft* of the next
 * snapshot first, while other fibers run, and all loops adopt it in the turn in which they get the change.
 *
 * An overlay may have deferred descriptors (deferred.h). Before a lookup reads the map, it loads those that
 * could match. So lookups use catalog_entry() and catalog_scan(), and never the map itself.
 */
#include "metadata/catalog.h"

#include "base/check.h"
#include "base/log.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog_impl.h"
#include "client_impl.h"
#include "descriptors.h"
#include "keys.h"
#include "metadata/catalog_reads.h"
#include "metadata/extensions.h"
#include "metadata/key_kinds.h"
#include "metadata/large_catalog.h"
#include "metadata/mentions.h"
#include "metadata/overlay_locks.h"
#include "metadata/schema_tables.h"
#include "metadata/system_types.h"
#include "omap.h"
#include "sql/types.h"

/* A map of fewer keys is decoded, or freed, within a turn. */
enum { LOAD_ASIDE_KEYS = 4096, FREE_ASIDE_KEYS = 100000 };

struct catalog_cache {
    struct meta_client *client;
    struct meta_listener listener;
    struct catalog *current;
    struct omap dirty; /* keys that changed since `current` was made */
};

/* ---- kinds of descriptors ---- */

/* NULL if the key is not that of a descriptor. */
static const struct key_info *kind_of(struct slice key)
{
    const struct key_info *k = key_info_of(key);
    return k->cache == KEY_CACHE_DECODED ? k : NULL;
}

/* ---- names ---- */

static void name_add(struct catalog *c, struct slice name, struct slice meta_key)
{
    omap_put(&c->map, name, meta_key, 0);
}

static void name_remove(struct catalog *c, struct slice name, struct slice meta_key)
{
    const struct omap_entry *e = omap_get(&c->map, name);
    if (e != NULL && slice_eq(omap_entry_value(e), meta_key)) {
        omap_delete(&c->map, name);
    }
}

struct terms {
    struct catalog *c;
    name_fn fn;
    struct slice key;
    struct buf *scratch;
};

static void term(const struct terms *t, enum name_kind kind, uint32_t oid, const char *name)
{
    name_key(t->scratch, kind, oid, slice_str(name));
    buf_put_u8(t->scratch, 0);
    buf_put_slice(t->scratch, t->key);
    t->fn(t->c, buf_slice(t->scratch), t->key);
}

static void object_terms(const struct terms *t, uint32_t oid, const char *name)
{
    if (oid != 0) {
        term(t, NAME_OID, oid, "");
        term(t, NAME_ANY, 0, name);
    }
}

static void owner_term(const struct terms *t, uint32_t id, const char *name)
{
    if (id != 0 || name[0] != '\0') {
        term(t, NAME_OWNER, id, id != 0 ? "" : name);
    }
}

static void mention_term(void *terms, uint32_t id)
{
    term(terms, NAME_MENTION, id, "");
}

static void access_term(const struct terms *t, uint32_t id)
{
    if (id != 0) {
        term(t, NAME_ACCESS, id, "");
    }
}

static void access_terms(const struct terms *t, const Sherd__V1__AccessDesc *d)
{
    access_term(t, d->object_id);
    access_term(t, d->sub_id);
    access_term(t, d->database_id);
    for (size_t i = 0; i < d->n_items; i++) {
        access_term(t, d->items[i]->grantee);
        access_term(t, d->items[i]->grantor);
    }
}

/* What searches find the descriptor by. */
static void each_term(struct terms *t, const void *desc)
{
    if (meta_key_has(t->key, META_PREFIX_TABLE) || meta_key_has(t->key, META_PREFIX_SEQ) ||
        meta_key_has(t->key, META_PREFIX_TYPE) || meta_key_has(t->key, META_PREFIX_ROUTINE)) {
        mentions_each(desc, mention_term, t);
    }
    if (meta_key_has(t->key, META_PREFIX_TABLE)) {
        const Sherd__V1__TableDesc *d = desc;
        object_terms(t, d->id, d->name);
        owner_term(t, d->owner_id, d->owner_name);
        for (size_t i = 0; i < d->n_indexes; i++) {
            object_terms(t, d->indexes[i]->oid, d->indexes[i]->name);
        }
        for (size_t i = 0; i < d->n_constraints; i++) {
            object_terms(t, d->constraints[i]->oid, d->constraints[i]->name);
        }
        for (size_t i = 0; i < d->n_columns; i++) {
            if (d->columns[i]->not_null_name[0] != '\0') {
                object_terms(t, d->id, d->columns[i]->not_null_name);
            }
        }
        for (size_t i = 0; i < d->n_triggers; i++) {
            term(t, NAME_OID, d->triggers[i]->oid, "");
            object_terms(t, d->triggers[i]->constraint_oid, d->triggers[i]->name);
        }
        for (size_t i = 0; i < d->n_policies; i++) {
            term(t, NAME_OID, d->policies[i]->oid, "");
            for (size_t k = 0; k < d->policies[i]->n_roles; k++) {
                if (d->policies[i]->roles[k] != 0) { /* Built-in roles have low numbers. */
                    mention_term(t, d->policies[i]->roles[k]);
                }
            }
        }
        for (size_t i = 0; i < d->n_published; i++) {
            term(t, NAME_OID, d->published[i]->oid, "");
        }
        for (size_t i = 0; i < d->n_statistics; i++) {
            object_terms(t, d->statistics[i]->oid, d->statistics[i]->name);
        }
    } else if (meta_key_has(t->key, META_PREFIX_SEQ)) {
        const Sherd__V1__SequenceDesc *d = desc;
        object_terms(t, (uint32_t)d->id, d->name);
        owner_term(t, d->owner_id, d->owner_name);
        if (d->owner_table != 0) {
            term(t, NAME_OID, d->owner_table, "");
        }
    } else if (meta_key_has(t->key, META_PREFIX_TYPE)) {
        const Sherd__V1__TypeDesc *d = desc;
        object_terms(t, d->id, d->name);
        owner_term(t, d->owner_id, d->owner_name);
        for (size_t i = 0; i < d->n_checks; i++) {
            object_terms(t, d->checks[i]->oid, d->checks[i]->name);
        }
    } else if (meta_key_has(t->key, META_PREFIX_ROUTINE)) {
        const Sherd__V1__RoutineDesc *d = desc;
        term(t, NAME_ROUTINE, d->database_id, d->name);
        owner_term(t, d->owner_id, d->owner_name);
    } else if (meta_key_has(t->key, META_PREFIX_SCHEMA)) {
        const Sherd__V1__SchemaDesc *d = desc;
        owner_term(t, d->owner_id, d->owner_name);
    } else if (meta_key_has(t->key, META_PREFIX_ACCESS)) {
        access_terms(t, desc);
    } else if (meta_key_has(t->key, META_PREFIX_COMMENT)) {
        term(t, NAME_COMMENTED, ((const Sherd__V1__CommentDesc *)desc)->object_id, "");
    }
}

void catalog_each_name(struct catalog *c, struct omap_entry *e, name_fn fn)
{
    struct buf name = {0};
    struct slice key = omap_entry_key(e);
    if (meta_key_has(key, META_PREFIX_DB)) {
        const Sherd__V1__DatabaseDesc *d = e->object;
        name_key(&name, NAME_DATABASE, 0, slice_str(d->name));
        fn(c, buf_slice(&name), key);
    } else if (meta_key_has(key, META_PREFIX_SCHEMA)) {
        const Sherd__V1__SchemaDesc *d = e->object;
        name_key(&name, NAME_SCHEMA, d->database_id, slice_str(d->name));
        fn(c, buf_slice(&name), key);
    } else if (meta_key_has(key, META_PREFIX_SEQ)) {
        const Sherd__V1__SequenceDesc *d = e->object;
        name_key(&name, NAME_SEQUENCE, d->schema_id, slice_str(d->name));
        fn(c, buf_slice(&name), key);
    } else if (meta_key_has(key, META_PREFIX_TYPE)) {
        const Sherd__V1__TypeDesc *d = e->object;
        name_key(&name, NAME_TYPE, d->schema_id, slice_str(d->name));
        fn(c, buf_slice(&name), key);
    } else if (meta_key_has(key, META_PREFIX_ROLE)) {
        const Sherd__V1__RoleDesc *d = e->object;
        name_key(&name, NAME_ROLE, d->oid, slice_str(""));
        fn(c, buf_slice(&name), key);
    } else if (meta_key_has(key, META_PREFIX_TABLE)) {
        const Sherd__V1__TableDesc *d = e->object;
        name_key(&name, NAME_TABLE, d->schema_id, slice_str(d->name));
        fn(c, buf_slice(&name), key);
        for (size_t i = 0; i < d->n_indexes; i++) {
            if (d->indexes[i]->name[0] != '\0') {
                name_key(&name, NAME_INDEX, d->schema_id, slice_str(d->indexes[i]->name));
                fn(c, buf_slice(&name), key);
            }
        }
    }
    struct terms terms = {c, fn, key, &name};
    term(&terms, NAME_MEMBER, get_u32(omap_entry_value(e).data), "");
    each_term(&terms, e->object);
    buf_deinit(&name);
}

/* ---- changing a snapshot that is being made, or an overlay ---- */

uint64_t catalog_routine_stamp(const Sherd__V1__RoutineDesc *d)
{
    return (d->version + d->id) * UINT64_C(0x9E3779B97F4A7C15);
}

static uint64_t stamp_of(const struct omap_entry *e)
{
    return meta_key_has(omap_entry_key(e), META_PREFIX_ROUTINE) ? catalog_routine_stamp(e->object)
                                                                : 0;
}

static void drop_key(struct catalog *c, struct slice key)
{
    struct omap_entry *e = omap_get(&c->map, key);
    if (e == NULL) {
        return;
    }
    c->retired = mem_realloc(c->retired, (c->retired_count + 1) * sizeof(struct omap_entry *));
    c->retired[c->retired_count++] = omap_entry_ref(e);
    catalog_each_name(c, e, name_remove);
    c->routines_stamp ^= stamp_of(e);
    omap_delete(&c->map, key);
}

static void retired_release(struct catalog *c)
{
    while (c->retired_count > 0) {
        omap_entry_unref(c->retired[--c->retired_count]);
    }
    mem_free(c->retired);
    c->retired = NULL;
}

void catalog_note_indexes(struct catalog *c, const struct omap_entry *e)
{
    const Sherd__V1__TableDesc *t =
        meta_key_has(omap_entry_key(e), META_PREFIX_TABLE) ? e->object : NULL;
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        uint64_t from = t->indexes[i]->usable_from;
        c->newest_index = from != UINT64_MAX && from > c->newest_index ? from : c->newest_index;
    }
}

void catalog_put_take(struct catalog *c, struct omap_entry *e)
{
    drop_key(c, omap_entry_key(e));
    catalog_each_name(c, e, name_add);
    catalog_note_indexes(c, e);
    c->routines_stamp ^= stamp_of(e);
    omap_put_take(&c->map, e);
}

static struct catalog *catalog_derive(const struct catalog *from)
{
    struct catalog *c = MEM_NEW(struct catalog);
    c->refs = 1;
    omap_init(&c->changed);
    if (from == NULL) {
        omap_init(&c->map);
    } else {
        omap_copy(&c->map, &from->map);
        c->revision = from->revision;
        c->newest_index = from->newest_index;
        c->routines_stamp = from->routines_stamp;
        c->deferred = deferred_ref(from->deferred);
        c->deferred_initials = from->deferred_initials;
    }
    return c;
}

struct catalog *catalog_ref(struct catalog *c)
{
    c->refs++;
    return c;
}

void catalog_unref(struct catalog *c)
{
    if (c != NULL && --c->refs == 0) {
        drop_working_copy(c);
        drop_deferred(c);
        retired_release(c);
        catalog_reads_release(c);
        omap_deinit(&c->map);
        omap_deinit(&c->changed);
        mem_free(c);
    }
}

static void unref_aside(void *catalog)
{
    catalog_unref(catalog);
}

void catalog_release(struct fiber *f, struct catalog *c)
{
    if (c->refs == 1 && c->map.count >= FREE_ASIDE_KEYS) {
        drop_working_copy(c); /* These belong to the loop. */
        catalog_reads_release(c);
        drop_deferred(c);
        turn_on_thread(f, unref_aside, c);
    } else {
        catalog_unref(c);
    }
}

uint64_t catalog_revision(const struct catalog *c)
{
    return c->revision;
}

uint64_t catalog_newest_index(const struct catalog *c)
{
    return c->newest_index;
}

/* ---- the cache ---- */

static void set_current_take(struct catalog_cache *cc, struct catalog *next)
{
    /* Other nodes' temporary objects may arrive without raising the cache's revision. */
    uint64_t revision = meta_revision(cc->client);
    next->revision = revision > cc->current->revision ? revision : cc->current->revision + 1;
    next->previous_revision = cc->current->revision;
    omap_clear(&cc->dirty);
    catalog_unref(cc->current);
    cc->current = next;
}

static bool add_key(void *map, struct omap_entry *e)
{
    omap_put_take(map, omap_entry_ref(e));
    return true;
}

struct catalog *catalog_draft_copy(const struct catalog *draft)
{
    struct catalog *copy = catalog_derive(draft);
    omap_copy(&copy->changed, &draft->changed);
    return copy;
}

/* Returns whether the client is telling its listeners of a change that has a draft. */
static bool adopt_draft(struct catalog_cache *cc)
{
    const struct catalog *draft = cc->client->draft;
    if (draft != NULL && draft->map.root != cc->current->map.root) {
        struct catalog *next = catalog_draft_copy(draft);
        omap_scan(&cc->dirty, slice_make(NULL, 0), add_key, &next->changed);
        set_current_take(cc, next);
    }
    return draft != NULL;
}

static void changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    struct catalog_cache *cc = CONTAINER_OF(l, struct catalog_cache, listener);
    (void)value;
    (void)deleted;
    if (!adopt_draft(cc) && descriptor_key_matters(key)) {
        omap_put(&cc->dirty, key, slice_make(NULL, 0), 0);
    }
}

static bool add_known(void *ctx, struct slice key, struct slice value, uint64_t mod_revision)
{
    struct catalog_cache *cc = ctx;
    (void)mod_revision;
    changed(&cc->listener, key, value, false);
    return true;
}

static struct catalog_cache *cache_create_empty(struct meta_client *c)
{
    struct catalog_cache *cc = MEM_NEW(struct catalog_cache);
    cc->client = c;
    cc->listener.prefix = slice_make(NULL, 0);
    cc->listener.changed = changed;
    omap_init(&cc->dirty);
    cc->current = catalog_derive(NULL);
    c->catalog = c->catalog != NULL ? c->catalog : cc;
    meta_listen(c, &cc->listener);
    return cc;
}

struct catalog_cache *catalog_cache_create(struct meta_client *c)
{
    struct catalog_cache *cc = cache_create_empty(c);
    meta_scan(c, slice_make(NULL, 0), add_known, cc);
    return cc;
}

void catalog_cache_destroy(struct catalog_cache *cc)
{
    if (cc == NULL) {
        return;
    }
    cc->client->catalog = cc->client->catalog != cc ? cc->client->catalog : NULL;
    meta_unlisten(&cc->listener);
    omap_deinit(&cc->dirty);
    catalog_unref(cc->current);
    mem_free(cc);
}

struct rebuild {
    struct fiber *fiber; /* NULL: it does not let others run */
    const struct omap *space;
    struct catalog *next;
};

static bool rebuild_drop(void *ctx, struct omap_entry *dirty)
{
    struct rebuild *r = ctx;
    struct slice key = omap_entry_key(dirty);
    struct omap_entry *same =
        descriptor_if_relocked(omap_get(&r->next->map, key), descriptor_visible(r->space, key));
    if (same != NULL) {
        omap_put_take(&r->next->map, same);
    } else {
        drop_key(r->next, key);
    }
    return !status_consume(turn_share(r->fiber));
}

static bool rebuild_put(void *ctx, struct omap_entry *dirty)
{
    struct rebuild *r = ctx;
    struct slice key = omap_entry_key(dirty);
    struct omap_entry *now = descriptor_visible(r->space, key);
    if (now == NULL || omap_get(&r->next->map, key) != NULL) {
        return true;
    }
    struct omap_entry *e = descriptor_of(now);
    if (e == NULL) {
        LOGE("metadata", "a descriptor at revision %llu is damaged and left out of the catalog",
             (unsigned long long)now->mod_revision);
        return true;
    }
    catalog_put_take(r->next, e);
    return !status_consume(turn_share(r->fiber));
}

/* Reads the keys of next->changed again. All old descriptors go before the new ones come, since names
 * may have changed hands. False: the fiber was cancelled. */
static bool rebuild(struct rebuild r)
{
    bool is_done = descriptors_add_hidden(r.fiber, r.space, &r.next->changed) &&
                   omap_scan(&r.next->changed, slice_make(NULL, 0), rebuild_drop, &r) &&
                   omap_scan(&r.next->changed, slice_make(NULL, 0), rebuild_put, &r);
    retired_release(r.next); /* nobody has looked anything up in it yet */
    return is_done;
}

struct catalog *catalog_draft(struct fiber *f, struct catalog_cache *cc, const struct omap *space,
                              const struct cache_changes *changes)
{
    struct catalog *draft = catalog_derive(cc->current);
    omap_copy(&draft->changed, &cc->dirty);
    bool is_good = true;
    for (size_t i = 0; is_good && i < changes->count; i++) {
        if (descriptor_key_matters(omap_entry_key(changes->v[i].entry))) {
            omap_put_take(&draft->changed, omap_entry_ref(changes->v[i].entry));
            is_good = !status_consume(turn_share(f));
        }
    }
    if (is_good && draft->changed.count > 0 && rebuild((struct rebuild){f, space, draft})) {
        return draft;
    }
    catalog_unref(draft);
    return NULL;
}

struct catalog *catalog_current(struct catalog_cache *cc)
{
    if (!adopt_draft(cc) && cc->dirty.count > 0) {
        struct catalog *next = catalog_derive(cc->current);
        omap_copy(&next->changed, &cc->dirty);
        (void)rebuild((struct rebuild){NULL, &cc->client->cache, next});
        set_current_take(cc, next);
    }
    return catalog_ref(cc->current);
}

/* ---- the first snapshot of a large catalog ---- */

struct loading {
    struct meta_client *client;
    struct omap space;
    struct catalog *catalog; /* of that space */
};

static struct status *share_first(struct fiber *f, void *arg)
{
    (void)f;
    struct loading *x = arg;
    struct meta_client *first = x->client->first;
    if (first->catalog != NULL) {
        struct catalog *current = catalog_current(first->catalog);
        x->catalog = catalog_derive(current);
        omap_copy(&x->space, &first->cache);
        catalog_unref(current);
    }
    return NULL;
}

static bool load_entry(void *rebuild, struct omap_entry *e)
{
    return kind_of(omap_entry_key(e)) == NULL || rebuild_put(rebuild, e);
}

static void load_aside(void *arg)
{
    struct loading *x = arg;
    x->catalog = catalog_derive(NULL);
    omap_scan(&x->space, slice_str(""), load_entry, &(struct rebuild){NULL, &x->space, x->catalog});
}

static bool note_if_different(void *ctx, struct omap_entry *e)
{
    const struct rebuild *r = ctx;
    struct slice key = omap_entry_key(e);
    if (descriptor_key_matters(key) && omap_get(r->space, key) != e) {
        omap_put(&r->next->changed, key, slice_str(""), 0);
    }
    return true;
}

struct catalog_cache *catalog_cache_load(struct fiber *f, struct meta_client *c)
{
    if (c->cache.count < LOAD_ASIDE_KEYS) {
        return catalog_cache_create(c);
    }
    struct loading x = {.client = c};
    if (c->first != c) {
        status_free(loops_call(f, 0, share_first, &x));
        meta_catch_up(c);
    }
    if (x.catalog == NULL) {
        omap_copy(&x.space, &c->cache);
        turn_on_thread(f, load_aside, &x);
    }
    /* The client's cache may have changed meanwhile. */
    struct rebuild then = {NULL, &x.space, x.catalog}, now = {NULL, &c->cache, x.catalog};
    omap_scan(then.space, slice_str(""), note_if_different, &now);
    omap_scan(now.space, slice_str(""), note_if_different, &then);
    (void)rebuild(now);
    omap_deinit(&x.space);
    struct catalog_cache *cc = cache_create_empty(c);
    set_current_take(cc, x.catalog);
    return cc;
}

/* ---- lookups ---- */

static const void *by_key(const struct catalog *c, struct slice key)
{
    struct omap_entry *e = catalog_entry(c, key);
    return e == NULL ? NULL : e->object;
}

static const void *by_id(const struct catalog *c, const char *prefix, uint64_t id, int id_bytes)
{
    uint8_t bytes[32];
    struct buf key = {bytes, 0, sizeof(bytes)};
    ASSERT(strlen(prefix) + 8 <= sizeof(bytes));
    meta_key(&key, prefix, id, id_bytes);
    ASSERT(key.data == bytes);
    return by_key(c, buf_slice(&key));
}

static const void *by_name(const struct catalog *c, enum name_kind kind, uint32_t scope,
                           struct slice name)
{
    struct buf key = {0};
    name_key(&key, kind, scope, name);
    const struct omap_entry *e = catalog_entry(c, buf_slice(&key));
    buf_deinit(&key);
    return e == NULL ? NULL : by_key(c, omap_entry_value(e));
}

const Sherd__V1__DatabaseDesc *catalog_database(const struct catalog *c, struct slice name)
{
    return by_name(c, NAME_DATABASE, 0, name);
}

const Sherd__V1__DatabaseDesc *catalog_database_by_id(const struct catalog *c, uint32_t id)
{
    return by_id(c, META_PREFIX_DB, id, 4);
}

const Sherd__V1__SchemaDesc *catalog_schema(const struct catalog *c, uint32_t database_id,
                                            struct slice name)
{
    return slice_eq(name, slice_str(CATALOG_LARGE_SCHEMA))
               ? NULL
               : by_name(c, NAME_SCHEMA, database_id, name);
}

const Sherd__V1__SchemaDesc *catalog_large_schema(const struct catalog *c, uint32_t database_id)
{
    return by_name(c, NAME_SCHEMA, database_id, slice_str(CATALOG_LARGE_SCHEMA));
}

const Sherd__V1__SchemaDesc *catalog_schema_by_id(const struct catalog *c, uint32_t id)
{
    return by_id(c, META_PREFIX_SCHEMA, id, 4);
}

const Sherd__V1__TableDesc *catalog_table(const struct catalog *c, uint32_t schema_id,
                                          struct slice name)
{
    return by_name(c, NAME_TABLE, schema_id, name);
}

const Sherd__V1__TableDesc *catalog_table_by_id(const struct catalog *c, uint32_t id)
{
    return by_id(c, META_PREFIX_TABLE, id, 4);
}

const Sherd__V1__SequenceDesc *catalog_sequence(const struct catalog *c, uint32_t schema_id,
                                                struct slice name)
{
    return by_name(c, NAME_SEQUENCE, schema_id, name);
}

const Sherd__V1__SequenceDesc *catalog_sequence_by_id(const struct catalog *c, uint64_t id)
{
    return by_id(c, META_PREFIX_SEQ, id, 8);
}

const Sherd__V1__TypeDesc *catalog_type(const struct catalog *c, uint32_t schema_id,
                                        struct slice name)
{
    return by_name(c, NAME_TYPE, schema_id, name);
}

static system_type_finder find_system_type;

void catalog_set_system_types(system_type_finder find)
{
    find_system_type = find;
}

const Sherd__V1__TypeDesc *catalog_type_by_id(const struct catalog *c, uint32_t id)
{
    const Sherd__V1__TypeDesc *system =
        id < CATALOG_FIRST_ID && find_system_type != NULL ? find_system_type(id) : NULL;
    if (system != NULL) {
        return system;
    }
    const Sherd__V1__TypeDesc *t = by_id(c, META_PREFIX_TYPE, id, 4);
    const Sherd__V1__TableDesc *table = t == NULL ? catalog_table_by_id(c, id) : NULL;
    return table != NULL ? descriptor_row_type(table) : t;
}

const Sherd__V1__ExtensionDesc *catalog_extension(const struct catalog *c, uint32_t database_id,
                                                  const char *name)
{
    struct buf key = {0};
    catalog_extension_key(&key, database_id, name);
    const void *extension = by_key(c, buf_slice(&key));
    buf_deinit(&key);
    return extension;
}

const Sherd__V1__TableDesc *catalog_index(const struct catalog *c, uint32_t schema_id,
                                          struct slice name, const Sherd__V1__IndexDesc **out_index)
{
    const Sherd__V1__TableDesc *t = by_name(c, NAME_INDEX, schema_id, name);
    if (t == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (slice_eq(slice_str(t->indexes[i]->name), name)) {
            if (out_index != NULL) {
                *out_index = t->indexes[i];
            }
            return t;
        }
    }
    return NULL;
}

const Sherd__V1__RoleDesc *catalog_role(const struct catalog *c, struct slice name)
{
    struct buf key = {0};
    meta_key_text(&key, META_PREFIX_ROLE, name);
    const void *role = by_key(c, buf_slice(&key));
    buf_deinit(&key);
    return role;
}

const Sherd__V1__RoleDesc *catalog_role_by_id(const struct catalog *c, uint32_t oid)
{
    return by_name(c, NAME_ROLE, oid, slice_str(""));
}

uint64_t catalog_mod_revision(const struct catalog *c, struct slice meta_key)
{
    const struct omap_entry *e = catalog_entry(c, meta_key);
    return e == NULL ? 0 : e->mod_revision;
}

/* ---- searches ---- */

struct search {
    const struct catalog *c;
    catalog_hit_fn fn;
    bool (*comment_fn)(void *ctx, const Sherd__V1__CommentDesc *d);
    bool (*access_fn)(void *ctx, const Sherd__V1__AccessDesc *d);
    bool (*any_fn)(void *ctx, struct slice key, const void *descriptor);
    void *ctx;
};

static bool search_hit(void *ctx, struct omap_entry *e)
{
    const struct search *s = ctx;
    struct slice key = omap_entry_value(e);
    const void *desc = catalog_hit_entry(s->c, key)->object;
    if (s->any_fn != NULL) {
        return s->any_fn(s->ctx, key, desc);
    }
    if (meta_key_has(key, META_PREFIX_COMMENT)) {
        return s->comment_fn(s->ctx, desc);
    }
    if (meta_key_has(key, META_PREFIX_ACCESS)) {
        return s->access_fn(s->ctx, desc);
    }
    if (meta_key_has(key, META_PREFIX_SCHEMA)) {
        const Sherd__V1__SchemaDesc *d = desc;
        s->fn(s->ctx, &(struct catalog_hit){desc, d->id, d->database_id});
    } else if (meta_key_has(key, META_PREFIX_TABLE)) {
        const Sherd__V1__TableDesc *d = desc;
        s->fn(s->ctx, &(struct catalog_hit){desc, d->id, d->database_id});
    } else if (meta_key_has(key, META_PREFIX_SEQ)) {
        const Sherd__V1__SequenceDesc *d = desc;
        s->fn(s->ctx, &(struct catalog_hit){desc, (uint32_t)d->id, d->database_id});
    } else if (meta_key_has(key, META_PREFIX_ROUTINE)) {
        const Sherd__V1__RoutineDesc *d = desc;
        s->fn(s->ctx, &(struct catalog_hit){desc, d->id, d->database_id});
    } else {
        const Sherd__V1__TypeDesc *d = desc;
        s->fn(s->ctx, &(struct catalog_hit){desc, d->id, d->database_id});
    }
    return true;
}

static void search(struct search s, enum name_kind kind, uint32_t oid, struct slice name,
                   bool is_prefix)
{
    struct buf prefix = {0};
    name_key(&prefix, kind, oid, name);
    if (!is_prefix) {
        buf_put_u8(&prefix, 0);
    }
    catalog_scan(s.c, buf_slice(&prefix), search_hit, &s);
    buf_deinit(&prefix);
}

void catalog_search_oid(const struct catalog *c, uint32_t oid, catalog_hit_fn fn, void *ctx)
{
    search((struct search){.c = c, .fn = fn, .ctx = ctx}, NAME_OID, oid, slice_str(""), false);
}

void catalog_search_mentions(const struct catalog *c, uint32_t id, catalog_hit_fn fn, void *ctx)
{
    search((struct search){.c = c, .fn = fn, .ctx = ctx}, NAME_MENTION, id, slice_str(""), false);
}

void catalog_search_name(const struct catalog *c, struct slice name, bool is_prefix,
                         catalog_hit_fn fn, void *ctx)
{
    search((struct search){.c = c, .fn = fn, .ctx = ctx}, NAME_ANY, 0, name, is_prefix);
}

void catalog_search_owner(const struct catalog *c, uint32_t owner, catalog_hit_fn fn, void *ctx)
{
    search((struct search){.c = c, .fn = fn, .ctx = ctx}, NAME_OWNER, owner, slice_str(""), false);
}

void catalog_search_owner_name(const struct catalog *c, const char *owner, catalog_hit_fn fn,
                               void *ctx)
{
    search((struct search){.c = c, .fn = fn, .ctx = ctx}, NAME_OWNER, 0,
           slice_str(owner != NULL ? owner : ""), owner == NULL);
}

void catalog_each_access_naming(const struct catalog *c, uint32_t id,
                                bool (*fn)(void *ctx, const Sherd__V1__AccessDesc *d), void *ctx)
{
    search((struct search){.c = c, .access_fn = fn, .ctx = ctx}, NAME_ACCESS, id, slice_str(""),
           false);
}

void catalog_each_comment_on(const struct catalog *c, uint32_t object_id,
                             bool (*fn)(void *ctx, const Sherd__V1__CommentDesc *d), void *ctx)
{
    search((struct search){.c = c, .comment_fn = fn, .ctx = ctx}, NAME_COMMENTED, object_id,
           slice_str(""), false);
}

void catalog_each_in_database(const struct catalog *c, uint32_t database_id,
                              bool (*fn)(void *ctx, struct slice key, const void *descriptor),
                              void *ctx)
{
    search((struct search){.c = c, .any_fn = fn, .ctx = ctx}, NAME_MEMBER, database_id,
           slice_str(""), false);
}

static void keep_table(void *ctx, const struct catalog_hit *hit)
{
    if (hit->desc->descriptor == &sherd__v1__table_desc__descriptor) {
        *(const ProtobufCMessage **)ctx = hit->desc;
    }
}

const Sherd__V1__TableDesc *catalog_table_with(const struct catalog *c, uint32_t oid)
{
    const ProtobufCMessage *table = NULL;
    catalog_search_oid(c, oid, keep_table, &table);
    return (const Sherd__V1__TableDesc *)table;
}

/* ---- metadata/extensions.h ---- */

void catalog_member_key(struct buf *out, uint32_t database_id, uint32_t id)
{
    meta_key(out, META_PREFIX_MEMBER, database_id, 4);
    buf_put_u32(out, id);
}

const Sherd__V1__ExtensionMember *catalog_member(const struct catalog *c, uint32_t database_id,
                                                 uint32_t id)
{
    return by_id(c, META_PREFIX_MEMBER, (uint64_t)database_id << 32 | id, 8);
}

const Sherd__V1__ExtensionPackage *catalog_package(const struct catalog *c, const char *name)
{
    SCOPED_BUF(key);
    buf_printf(&key, META_PREFIX_PACKAGE "%s", name);
    return by_key(c, buf_slice(&key));
}

static bool keep_first(void *out, struct omap_entry *e)
{
    *(struct omap_entry **)out = e;
    return false;
}

/* The first descriptor after the key that has the same first bytes, or NULL. It changes the key. */
static const void *after_key(const struct catalog *c, struct buf *key, size_t prefix_len)
{
    struct omap_entry *e = NULL;
    buf_put_u8(key, 0);
    omap_scan(&c->map, buf_slice(key), keep_first, (void *)&e);
    return e != NULL && slice_has_prefix(omap_entry_key(e), slice_make(key->data, prefix_len))
               ? e->object
               : NULL;
}

const Sherd__V1__ExtensionPackage *catalog_next_package(const struct catalog *c,
                                                        const Sherd__V1__ExtensionPackage *previous)
{
    SCOPED_BUF(key);
    buf_printf(&key, META_PREFIX_PACKAGE "%s", previous != NULL ? previous->name : "");
    return after_key(c, &key, strlen(META_PREFIX_PACKAGE));
}

const Sherd__V1__ExtensionDesc *catalog_next_extension(const struct catalog *c,
                                                       uint32_t database_id,
                                                       const Sherd__V1__ExtensionDesc *previous)
{
    SCOPED_BUF(key);
    catalog_extension_key(&key, database_id, previous != NULL ? previous->name : "");
    return after_key(c, &key, strlen(META_PREFIX_EXTENSION) + sizeof(database_id));
}

const Sherd__V1__ExtensionMember *catalog_next_member(const struct catalog *c, uint32_t database_id,
                                                      const Sherd__V1__ExtensionMember *previous)
{
    SCOPED_BUF(key);
    uint32_t oid = previous != NULL ? previous->object_id : 0;
    catalog_member_key(&key, database_id, type_is_user(oid) ? type_user_id(oid) : oid);
    return after_key(c, &key, strlen(META_PREFIX_MEMBER) + sizeof(database_id));
}

/* ---- iteration ---- */

/* They differ in the type of the descriptor only; the callbacks' types differ with it. */
#define CATALOG_EACH(name, prefix, type)                                                           \
    struct each_##name {                                                                           \
        bool (*fn)(void *ctx, const type *d);                                                      \
        void *ctx;                                                                                 \
    };                                                                                             \
    static bool each_##name##_call(void *ctx, struct omap_entry *e)                                \
    {                                                                                              \
        struct each_##name *each = ctx;                                                            \
        return each->fn(each->ctx, e->object);                                                     \
    }                                                                                              \
    void catalog_each_##name(const struct catalog *c, bool (*fn)(void *ctx, const type *d),        \
                             void *ctx)                                                            \
    {                                                                                              \
        struct each_##name each = {fn, ctx};                                                       \
        catalog_scan(c, slice_str(prefix), each_##name##_call, &each);                             \
    }

CATALOG_EACH(database, META_PREFIX_DB, Sherd__V1__DatabaseDesc)
CATALOG_EACH(schema, META_PREFIX_SCHEMA, Sherd__V1__SchemaDesc)
CATALOG_EACH(table, META_PREFIX_TABLE, Sherd__V1__TableDesc)
CATALOG_EACH(sequence, META_PREFIX_SEQ, Sherd__V1__SequenceDesc)
CATALOG_EACH(type, META_PREFIX_TYPE, Sherd__V1__TypeDesc)
CATALOG_EACH(role, META_PREFIX_ROLE, Sherd__V1__RoleDesc)

struct schema_walk {
    const struct catalog *c;
    struct each_table each;
};

static bool table_by_name(void *ctx, struct omap_entry *e)
{
    const struct schema_walk *w = ctx;
    return w->each.fn(w->each.ctx, by_key(w->c, omap_entry_value(e)));
}

void catalog_each_table_in(const struct catalog *c, uint32_t schema_id,
                           bool (*fn)(void *ctx, const Sherd__V1__TableDesc *d), void *ctx)
{
    struct buf prefix = {0};
    name_key(&prefix, NAME_TABLE, schema_id, slice_str(""));
    catalog_scan(c, buf_slice(&prefix), table_by_name, &(struct schema_walk){c, {fn, ctx}});
    buf_deinit(&prefix);
}

static bool note_found(void *found, struct omap_entry *e)
{
    (void)e;
    *(bool *)found = true;
    return false;
}

bool catalog_has_names_in(const struct catalog *c, uint32_t schema_id)
{
    static const enum name_kind kinds[] = {NAME_TABLE, NAME_SEQUENCE, NAME_TYPE};
    struct buf prefix = {0};
    bool found = false;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        name_key(&prefix, kinds[i], schema_id, slice_str(""));
        catalog_scan(c, buf_slice(&prefix), note_found, &found);
    }
    buf_deinit(&prefix);
    return found;
}

CATALOG_EACH(comment, META_PREFIX_COMMENT, Sherd__V1__CommentDesc)

/* ---- routines ---- */

CATALOG_EACH(routine, META_PREFIX_ROUTINE, Sherd__V1__RoutineDesc)

const Sherd__V1__RoutineDesc *catalog_routine_by_id(const struct catalog *c, uint32_t id)
{
    return by_id(c, META_PREFIX_ROUTINE, id, 4);
}

struct routine_search {
    const struct catalog *c;
    struct each_routine each;
};

static bool routine_hit(void *ctx, struct omap_entry *e)
{
    const struct routine_search *s = ctx;
    return s->each.fn(s->each.ctx, catalog_hit_entry(s->c, omap_entry_value(e))->object);
}

void catalog_each_routine_named(const struct catalog *c, uint32_t database_id, const char *name,
                                bool (*fn)(void *ctx, const Sherd__V1__RoutineDesc *d), void *ctx)
{
    if (c->routines_stamp == 0 && c->reads == NULL) {
        return;
    }
    struct buf prefix = {0};
    struct routine_search s = {c, {fn, ctx}};
    name_key(&prefix, NAME_ROUTINE, database_id, slice_str(name));
    buf_put_u8(&prefix, 0);
    catalog_scan(c, buf_slice(&prefix), routine_hit, &s);
    buf_deinit(&prefix);
}

uint64_t catalog_routines_stamp(const struct catalog *c)
{
    return c->routines_stamp;
}

/* ---- comments ---- */

const char *catalog_comment(const struct catalog *c, uint32_t class_id, uint32_t object_id,
                            uint32_t sub_id)
{
    struct buf key = {0};
    catalog_comment_key(&key, class_id, object_id, sub_id);
    const Sherd__V1__CommentDesc *d = by_key(c, buf_slice(&key));
    buf_deinit(&key);
    return d == NULL ? NULL : d->text;
}

void catalog_each_comment_of(const struct catalog *c, uint32_t class_id, uint32_t object_id,
                             bool (*fn)(void *ctx, const Sherd__V1__CommentDesc *d), void *ctx)
{
    struct buf prefix = {0};
    struct each_comment each = {fn, ctx};
    meta_key(&prefix, META_PREFIX_COMMENT, class_id, 4);
    buf_put_u32(&prefix, object_id);
    catalog_scan(c, buf_slice(&prefix), each_comment_call, &each);
    buf_deinit(&prefix);
}

/* ---- access ---- */

CATALOG_EACH(access, META_PREFIX_ACCESS, Sherd__V1__AccessDesc)

const Sherd__V1__AccessDesc *catalog_access(const struct catalog *c, struct access_id id)
{
    struct buf key = {0};
    catalog_access_key(&key, id);
    const void *d = by_key(c, buf_slice(&key));
    buf_deinit(&key);
    return d;
}

void catalog_each_access_of(const struct catalog *c, uint32_t kind, uint32_t object,
                            bool (*fn)(void *ctx, const Sherd__V1__AccessDesc *d), void *ctx)
{
    struct buf prefix = {0};
    struct each_access each = {fn, ctx};
    meta_key(&prefix, META_PREFIX_ACCESS, kind, 4);
    buf_put_u32(&prefix, object);
    catalog_scan(c, buf_slice(&prefix), each_access_call, &each);
    buf_deinit(&prefix);
}

/* ---- overlays ---- */

struct catalog *catalog_overlay(const struct catalog *base)
{
    static _Atomic uint64_t counter; /* unique in the process, that is all it is for */
    struct catalog *c = catalog_derive(base);
    c->revision = CATALOG_OVERLAY_BIT | ++counter;
    if (base != NULL && base->reads != NULL) {
        catalog_reads_continue(c, base, base->base);
    }
    return c;
}

void catalog_overlay_put(struct catalog *c, struct slice key, struct slice value)
{
    ASSERT(catalog_is_overlay(c->revision));
    if (kind_of(key) == NULL) {
        return;
    }
    struct omap_entry *e = descriptor_decode(key, value, catalog_mod_revision(c, key));
    ASSERT(e != NULL); /* our own process has packed it */
    drop_working_copy(c);
    catalog_put_take(c, e);
}

/* No name or search term depends on these two fields. */
void catalog_overlay_lock(struct catalog *c, uint32_t table_id, uint64_t version)
{
    SCOPED_BUF(key);
    ASSERT(catalog_is_overlay(c->revision));
    meta_key(&key, META_PREFIX_TABLE, table_id, 4);
    struct omap_entry *old = catalog_entry(c, buf_slice(&key));
    ASSERT(old != NULL);
    drop_working_copy(c);
    omap_put_take(&c->map, descriptor_with_lock(old, version, 0));
}

size_t catalog_change_count(const struct catalog *c)
{
    return c->changed.count;
}

void catalog_overlay_delete(struct catalog *c, struct slice key)
{
    ASSERT(catalog_is_overlay(c->revision));
    drop_working_copy(c);
    if (catalog_entry(c, key) != NULL) {
        drop_key(c, key);
    }
}

struct rebase {
    struct catalog *overlay;
    const struct catalog *to;
    bool (*is_own)(void *ctx, struct slice key);
    void *ctx;
    bool puts; /* As in catalog_current(), all old descriptors go before the new ones come. */
};

static void name_check(struct catalog *c, struct slice name, struct slice meta_key)
{
    const struct omap_entry *e = omap_get(&c->map, name);
    c->has_name_clash |= e != NULL && !slice_eq(omap_entry_value(e), meta_key);
}

static bool rebase_key(void *ctx, struct omap_entry *changed)
{
    const struct rebase *r = ctx;
    struct slice key = omap_entry_key(changed);
    struct omap_entry *e = omap_get(&r->to->map, key);
    if (r->is_own(r->ctx, key)) {
        return true;
    }
    if (!r->puts) {
        drop_key(r->overlay, key);
    } else if (e != NULL) {
        catalog_each_name(r->overlay, e, name_check);
        catalog_put_take(r->overlay, omap_entry_ref(e));
    }
    return true;
}

bool catalog_follows(const struct catalog *c, const struct catalog *previous)
{
    return c->changed.count > 0 && c->previous_revision == previous->revision;
}

bool catalog_overlay_rebase(struct catalog *overlay, const struct catalog *to,
                            bool (*is_own)(void *ctx, struct slice key), void *ctx)
{
    ASSERT(catalog_is_overlay(overlay->revision));
    ASSERT(overlay->deferred == NULL && overlay->working == NULL);
    struct rebase r = {overlay, to, is_own, ctx, false};
    omap_scan(&to->changed, slice_make(NULL, 0), rebase_key, &r);
    r.puts = true;
    omap_scan(&to->changed, slice_make(NULL, 0), rebase_key, &r);
    return !overlay->has_name_clash;
}

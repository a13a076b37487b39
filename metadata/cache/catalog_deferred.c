/* Overlays with deferred descriptors: see metadata/large_catalog.h. */
#include "base/account.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog_impl.h"
#include "descriptors.h"
#include "keys.h"
#include "metadata/key_kinds.h"
#include "metadata/large_catalog.h"

/* ---- loading deferred descriptors, which changes no result of a lookup ---- */

enum { NAME_OFFSET = 6 }; /* in a name_key() */

static bool is_deferrable(struct slice key)
{
    return meta_key_has(key, META_PREFIX_TABLE) || meta_key_has(key, META_PREFIX_SEQ);
}

/* Internal names begin with punctuation, and only those have to be told from the others. */
static uint64_t initial_bit(uint8_t initial)
{
    return UINT64_C(1) << (initial >= '0' ? 0 : initial);
}

static bool is_loaded(const struct catalog *c, uint32_t item)
{
    SCOPED_BUF(mark);
    name_key(&mark, NAME_LOADED, item, slice_str(""));
    return omap_get(&c->map, buf_slice(&mark)) != NULL;
}

static void load_item(const struct catalog *snapshot, uint32_t item)
{
    struct catalog *c = (struct catalog *)(uintptr_t)snapshot;
    if (!is_loaded(c, item)) {
        SCOPED_BUF(mark);
        name_key(&mark, NAME_LOADED, item, slice_str(""));
        omap_put(&c->map, buf_slice(&mark), slice_str(""), 0);
        catalog_put_take(c, deferred_decode(c->deferred, item));
    }
}

static void load_matching(const struct catalog *c, struct slice lookup_key)
{
    SCOPED_BUF(items);
    deferred_find(c->deferred, lookup_key, &items);
    for (size_t at = 0; at < items.len; at += sizeof(uint32_t)) {
        load_item(c, get_u32(items.data + at));
    }
}

struct omap_entry *catalog_entry(const struct catalog *c, struct slice key)
{
    if (c->reads != NULL) {
        catalog_reads_note(c, key, false);
    }
    return catalog_hit_entry(c, key);
}

struct omap_entry *catalog_hit_entry(const struct catalog *c, struct slice key)
{
    if (c->deferred != NULL) {
        load_matching(c, key);
    }
    return omap_get(&c->map, key);
}

/* Whether the index may lack deferred descriptors that have a key with this prefix. It has only whole
 * keys, and search terms up to the 0x00 behind the name. */
static bool needs_all(const struct catalog *c, struct slice prefix)
{
    if (prefix.data[0] != 0) {
        return is_deferrable(prefix);
    }
    return prefix.len == NAME_OFFSET ||
           (prefix.data[prefix.len - 1] != 0 &&
            (c->deferred_initials & initial_bit(prefix.data[NAME_OFFSET])) != 0);
}

void catalog_scan(const struct catalog *c, struct slice prefix,
                  bool (*fn)(void *ctx, struct omap_entry *e), void *ctx)
{
    if (c->reads != NULL) {
        catalog_reads_note(c, prefix, true);
    }
    if (c->deferred == NULL) {
        omap_scan_prefix(&c->map, prefix, fn, ctx);
        return;
    }
    if (needs_all(c, prefix)) {
        for (uint32_t item = 0; item < deferred_count(c->deferred); item++) {
            load_item(c, item);
        }
    } else {
        load_matching(c, prefix);
    }
    struct omap stable; /* fn may load more. */
    omap_copy(&stable, &c->map);
    omap_scan_prefix(&stable, prefix, fn, ctx);
    omap_deinit(&stable);
}

/* ---- deferring, and passes over all tables ---- */

static void name_defer(struct catalog *c, struct slice name, struct slice meta_key)
{
    enum name_kind kind = name.data[1];
    if (kind != NAME_TABLE && kind != NAME_SEQUENCE && kind != NAME_INDEX) {
        name.len -= meta_key.len; /* It is a search term. */
        c->deferred_initials |= initial_bit(name.data[NAME_OFFSET]);
    }
    deferred_index(c->deferred, name);
}

struct status *catalog_overlay_defer(struct fiber *f, struct catalog *c,
                                     const Sherd__V1__MetaPut *put)
{
    struct slice key = pb_slice(put->key);
    struct slice value = pb_slice(put->value);
    if (!is_deferrable(key)) {
        catalog_overlay_put(c, key, value);
        return turn_share(f);
    }
    struct omap_entry *e = descriptor_decode(key, value, catalog_mod_revision(c, key));
    ASSERT(e != NULL);
    catalog_overlay_delete(c, key);
    c->deferred = c->deferred != NULL ? c->deferred : deferred_create();
    ASSERT(!deferred_is_shared(c->deferred));
    deferred_add(c->deferred, key, value, e->mod_revision);
    catalog_each_name(c, e, name_defer);
    catalog_note_indexes(c, e);
    omap_entry_unref(e);
    TRY(account_check(account_current(), 0));
    return turn_share(f);
}

static void release_entry(void *entry)
{
    omap_entry_unref(entry);
}

/* NULL if the item has been loaded, since it may then have been replaced or deleted. */
static struct omap_entry *decode_briefly(const struct catalog *c, uint32_t item, struct arena *a)
{
    struct omap_entry *e = is_loaded(c, item) ? NULL : deferred_decode(c->deferred, item);
    arena_on_free(a, release_entry, e);
    return e;
}

const Sherd__V1__TableDesc *catalog_table_briefly(const struct catalog *c, uint32_t id,
                                                  struct arena *a)
{
    SCOPED_BUF(items);
    struct slice key = meta_key_in(a, META_PREFIX_TABLE, id, 4);
    struct omap_entry *e = omap_get(&c->map, key);
    if (e != NULL || c->deferred == NULL) {
        return e != NULL ? e->object : NULL;
    }
    deferred_find(c->deferred, key, &items);
    for (size_t at = 0; at < items.len; at += sizeof(uint32_t)) {
        e = decode_briefly(c, get_u32(items.data + at), a);
        if (e != NULL && slice_eq(omap_entry_key(e), key)) {
            return e->object;
        }
    }
    return NULL;
}

static void release_catalog(void *c)
{
    catalog_unref(c);
}

struct catalog *catalog_working_copy(struct catalog *c, struct arena *a)
{
    enum { LOADED_KEYS_MAX = 2048 };
    /* The limit allows for what a single table needs. Otherwise every partition would load its parent. */
    if (c->working != NULL) {
        size_t step = c->working->map.count - c->working_keys;
        c->working_step = step > c->working_step ? step : c->working_step;
        if (c->working->map.count > c->map.count + LOADED_KEYS_MAX + 2 * c->working_step) {
            drop_working_copy(c);
        }
    }
    c->working = c->working != NULL ? c->working : catalog_overlay(c);
    c->working_keys = c->working->map.count;
    arena_on_free(a, release_catalog, catalog_ref(c->working));
    return c->working;
}

void catalog_each_briefly(const struct catalog *c, uint32_t database_id,
                          bool (*fn)(void *ctx, struct slice key, const void *descriptor),
                          void *ctx)
{
    SCOPED_BUF(members);
    SCOPED_BUF(items);
    struct catalog *copy = catalog_overlay(c); /* fn may load more into c. */
    name_key(&members, NAME_MEMBER, database_id, slice_make("", 1));
    if (copy->deferred != NULL) {
        deferred_find(copy->deferred, buf_slice(&members), &items);
    }
    bool goes_on = true;
    for (size_t at = 0; goes_on && at < items.len; at += sizeof(uint32_t)) {
        SCOPED_ARENA(a);
        const struct omap_entry *e = decode_briefly(copy, get_u32(items.data + at), a);
        if (e != NULL && get_u32(omap_entry_value(e).data) == database_id) {
            goes_on = fn(ctx, omap_entry_key(e), e->object);
        }
    }
    drop_deferred(copy);
    if (goes_on) {
        catalog_each_in_database(copy, database_id, fn, ctx);
    }
    catalog_unref(copy);
}

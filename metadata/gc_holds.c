/* See gc_holds.h and metadata/holds.h. */
#include "gc_holds.h"

#include "base/buggify.h"
#include "base/scoped.h"
#include "cache/client_impl.h"
#include "keys.h"
#include "metadata/site.h"

static uint64_t ts_of(struct slice value)
{
    return value.len == sizeof(uint64_t) ? get_u64(value.data) : 0;
}

static uint64_t hold_under(const struct omap *map, struct slice key)
{
    const struct omap_entry *e = omap_get(map, key);
    return e != NULL ? ts_of(omap_entry_value(e)) : NO_HOLD;
}

static uint64_t hold_with_id(const struct omap *map, uint64_t id)
{
    SCOPED_BUF(key);
    meta_key(&key, META_PREFIX_HOLD, id, sizeof(id));
    return hold_under(map, buf_slice(&key));
}

static bool keep_oldest(void *ctx, struct omap_entry *e)
{
    uint64_t *oldest = ctx;
    uint64_t ts = ts_of(omap_entry_value(e));
    *oldest = ts < *oldest ? ts : *oldest;
    return true;
}

uint64_t oldest_hold(const struct omap *map)
{
    uint64_t oldest = NO_HOLD;
    omap_scan_prefix(map, slice_str(META_PREFIX_HOLD), keep_oldest, &oldest);
    return oldest;
}

uint64_t meta_collection_hold(const struct omap *map)
{
    return bug_on(BUG_BACKUP_NO_HOLD) || bug_on(BUG_STANDBY_NO_HOLD) ? NO_HOLD : oldest_hold(map);
}

uint64_t site_feed_hold(const struct omap *map)
{
    return hold_with_id(map, HOLD_OF_FEED);
}

uint64_t standing_hold(const struct omap *map)
{
    return hold_under(map, slice_str(META_KEY_STANDING));
}

uint64_t slot_hold(const struct omap *map)
{
    return hold_under(map, slice_str(META_KEY_SLOT_HOLD));
}

const char *holder_at(const struct omap *map, uint64_t watermark)
{
    if (site_feed_hold(map) <= watermark) {
        return "the standby cluster (see \"sherd standby status\")";
    }
    return oldest_hold(map) <= watermark ? "an archive, a backup or a copy of a table (see "
                                           "sherd_jobs and \"sherd backup status\")"
                                         : NULL;
}

/* ---- scopes ---- */

static bool list_hold(void *ctx, struct omap_entry *e)
{
    struct gc_holds *all = ctx;
    all->v[all->n++] = (struct gc_hold){.id = meta_key_id(omap_entry_key(e), META_PREFIX_HOLD),
                                        .ts = ts_of(omap_entry_value(e))};
    return true;
}

struct gc_holds holds_list(const struct omap *map, struct arena *a)
{
    struct gc_holds all = {ARENA_ARRAY(a, struct gc_hold, meta_count(map, META_PREFIX_HOLD) + 1),
                           0};
    Sherd__V1__ArchiveDesc **archives = NULL;
    size_t count = meta_read_all(map, "archive/desc/", &sherd__v1__archive_desc__descriptor, a,
                                 (void *)&archives);
    omap_scan_prefix(map, slice_str(META_PREFIX_HOLD), list_hold, &all);
    for (struct gc_hold *h = all.v; h < all.v + all.n; h++) {
        const Sherd__V1__ArchiveJob *job =
            meta_read(map, meta_key_in(a, "archive/job/", h->id, sizeof(h->id)),
                      &sherd__v1__archive_job__descriptor, a);
        if (job != NULL) {
            h->scope = job->scope;
            h->is_of_archive = job->archive[0] != '\0';
        }
        for (size_t i = 0; i < count; i++) {
            if (archives[i]->id == h->id) {
                h->scope = archives[i]->scope;
                h->is_of_archive = true;
            }
        }
    }
    return all;
}

bool hold_covers(const struct gc_hold *hold, struct slice database)
{
    SCOPED_ARENA(a);
    Sherd__V1__DatabaseDesc *db = NULL;
    return hold->scope == NULL ||
           status_consume(
               pb_unpack(&sherd__v1__database_desc__descriptor, a, database, (void **)&db)) ||
           scope_has_database(hold->scope, hold->is_of_archive, db);
}

bool scope_has_database(const Sherd__V1__ArchiveScope *scope, bool is_of_archive,
                        const Sherd__V1__DatabaseDesc *db)
{
    for (size_t i = 0; i < scope->n_databases; i++) {
        if (scope->databases[i]->id == db->id || strcmp(scope->databases[i]->name, db->name) == 0) {
            return true;
        }
    }
    return scope->n_databases == 0 && !(is_of_archive && db->expires_at_us != 0);
}

/* ---- changes ---- */

void standing_hold_raise(struct meta_batch *b, uint64_t ts)
{
    uint64_t old = standing_hold(&b->work);
    uint8_t value[sizeof(uint64_t)];
    set_u64(value, ts);
    if (old == NO_HOLD || old < ts) {
        meta_batch_put(b, slice_str(META_KEY_STANDING), slice_make(value, sizeof(value)));
    }
}

void site_feed_hold_release(struct meta_batch *b)
{
    SCOPED_BUF(key);
    meta_key(&key, META_PREFIX_HOLD, HOLD_OF_FEED, sizeof(uint64_t));
    meta_batch_delete(b, buf_slice(&key));
}

void holds_check_change(const struct omap *map, const Sherd__V1__MetaTxnRequest *r)
{
    for (size_t i = 0; i < r->n_puts; i++) {
        if (slice_eq(pb_slice(r->puts[i]->key), slice_str(META_KEY_STANDING))) {
            ASSERT(ts_of(pb_slice(r->puts[i]->value)) >= standing_hold(map));
        }
    }
}

/* An archive's hold is raised in the change that releases the hold of its backup. */
bool holds_have_moved(const Sherd__V1__MetaTxnRequest *r)
{
    bool has_moved = false;
    for (size_t i = 0; i < r->n_deletes; i++) {
        struct slice key = pb_slice(r->deletes[i]);
        has_moved |= meta_key_has(key, META_PREFIX_HOLD) || meta_key_has(key, META_KEY_SLOT_HOLD);
    }
    for (size_t i = 0; i < r->n_puts; i++) {
        struct slice key = pb_slice(r->puts[i]->key);
        has_moved |= meta_key_has(key, META_KEY_SLOT_HOLD) ||
                     meta_key_has(key, META_KEY_STANDING) || meta_key_has(key, META_KEY_FEED);
    }
    return has_moved;
}

/* ---- by a node's cache ---- */

uint64_t meta_hold(struct meta_client *c, uint64_t id)
{
    return hold_with_id(&c->cache, id);
}

uint64_t meta_oldest_hold(struct meta_client *c)
{
    return oldest_hold(&c->cache);
}

uint64_t meta_standing_hold(struct meta_client *c)
{
    return standing_hold(&c->cache);
}

uint64_t meta_slot_hold(struct meta_client *c)
{
    return slot_hold(&c->cache);
}

bool meta_holds_everything(struct meta_client *c)
{
    SCOPED_ARENA(a);
    struct gc_holds all = holds_list(&c->cache, a);
    while (all.n > 0 && all.v[all.n - 1].scope != NULL) {
        all.n--;
    }
    return all.n > 0;
}

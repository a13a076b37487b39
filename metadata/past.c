/*
 * Holds, and the past of the catalog: what backups need of the metadata group.
 *
 *   hold/<u64 id>              u64 timestamp: no version that is needed from then on is collected
 *   past/<u64 revision><key>   u64 timestamp of a change | u8 flags | the key's old value
 *
 * The past is written only while there is a hold, and goes when all holds have passed it. A change
 * has the commit timestamp of its transaction, or else the next one that the oracle will give. Its key has
 * the revision before the change.
 *
 * The standing hold (standing.h) counts as one, but has no use for the past of temporary objects, nor
 * for that of a database's objects before it was created or after it is dropped. A primary keeps that of a
 * dropped database itself, since its standby may be promoted at a moment before the drop.
 *
 * The hold of a standby keeps the past of all keys that it copies, also by their revisions (site_catalog.c).
 *
 * Replication slots have a hold of another kind (metadata/slots.h). It keeps no rows, and of the past
 * only the permanent descriptors that rows are decoded by.
 */
#include "past.h"

#include "api/archive.h"
#include "base/buggify.h"
#include "base/log.h"
#include "base/scoped.h"
#include "keys.h"
#include "metadata/bases.h"
#include "metadata/client.h"
#include "metadata/replica_check.h"
#include "metadata/rescue.h"
#include "metadata/site.h"
#include "metadata/slots.h"
#include "origin.h"
#include "past_database.h"
#include "past_record.h"
#include "site_feed.h"
#include "standing.h"

static bool describes_rows(struct slice key)
{
    return meta_key_has(key, META_PREFIX_TABLE) || meta_key_has(key, META_PREFIX_TYPE) ||
           meta_key_has(key, META_PREFIX_SCHEMA) || meta_key_has(key, META_PREFIX_DB) ||
           meta_key_has(key, META_PREFIX_ROUTINE) || meta_key_has(key, META_PREFIX_EXTENSION);
}

/* Holds and the past begin with their timestamp. A damaged one holds everything. */
static uint64_t ts_of(const struct omap_entry *e)
{
    return e->value_len >= 8 ? get_u64(omap_entry_value(e).data) : 0;
}

static bool see_hold(void *ctx, struct omap_entry *e)
{
    uint64_t *oldest = ctx;
    *oldest = ts_of(e) < *oldest ? ts_of(e) : *oldest;
    return true;
}

uint64_t meta_oldest_hold(const struct omap *map)
{
    uint64_t oldest = UINT64_MAX;
    omap_scan_prefix(map, slice_str(META_PREFIX_HOLD), see_hold, &oldest);
    return oldest;
}

uint64_t meta_collection_hold(const struct omap *map)
{
    bool is_ignored = bug_on(BUG_BACKUP_NO_HOLD) || bug_on(BUG_STANDBY_NO_HOLD);
    return is_ignored ? UINT64_MAX : meta_oldest_hold(map);
}

/* UINT64_MAX: there is none. */
static uint64_t slot_hold(const struct omap *map)
{
    const struct omap_entry *e = omap_get(map, slice_str(META_KEY_SLOT_HOLD));
    return e != NULL ? ts_of(e) : UINT64_MAX;
}

void meta_lose_slots(struct meta_batch *b, const char *reason)
{
    SCOPED_ARENA(a);
    Sherd__V1__SlotDesc **slots = NULL;
    size_t count =
        meta_read_all(&b->work, META_PREFIX_SLOT, &sherd__v1__slot_desc__descriptor, a, &slots);
    for (size_t i = 0; i < count; i++) {
        if (!slot_is_lost(slots[i])) {
            slots[i]->lost_reason = arena_strdup(a, reason);
            meta_batch_put(b, slice_str(arena_printf(a, META_PREFIX_SLOT "%s", slots[i]->name)),
                           pb_pack_in(slots[i], a));
            LOGW("slots", "replication slot \"%s\" is lost because %s", slots[i]->name, reason);
        }
    }
}

/* ---- writing ---- */

struct noting {
    struct meta_batch *b;
    uint64_t revision, ts;
    bool is_for_holds, is_for_slots, is_for_standing, is_for_standby;
    bool is_whole_database; /* The change creates or drops one, and touches no other. */
};

static uint8_t flags_of(const struct omap_entry *e)
{
    return e->value_len >= VALUE_HEAD ? omap_entry_value(e).data[VALUE_HEAD - 1] : 0;
}

static void note(const struct noting *n, struct slice key)
{
    bool is_standing =
        n->is_for_standing && (!n->is_whole_database || meta_key_has(key, META_PREFIX_DB));
    bool is_wanted = n->is_for_holds || is_standing ? meta_is_catalog(key)
                                                    : n->is_for_slots && describes_rows(key);
    /* An old primary lists and undoes its changes of subscriptions, as far back as other definitions. */
    is_wanted |= (meta_key_has(key, "subscription/") || meta_key_has(key, "name/subscription/")) &&
                 meta_batch_get(n->b, slice_str(META_KEY_FEED)) != NULL;
    if (!is_wanted && !(n->is_for_standby && site_key_is_copied(key))) {
        return;
    }
    is_standing &= is_wanted;
    SCOPED_BUF(name);
    SCOPED_BUF(value);
    const struct omap_entry *old = meta_batch_get(n->b, key);
    /* Earlier releases take any flag for the first. */
    bool has_flags = standing_hold(&n->b->work) != UINT64_MAX;
    meta_key(&name, META_PREFIX_PAST, n->revision, 8);
    buf_put_slice(&name, key);
    buf_put_u64(&value, n->ts);
    buf_put_u8(&value, (uint8_t)((old == NULL ? PAST_WAS_ABSENT : 0) |
                                 (has_flags && !is_standing ? PAST_NOT_STANDING : 0)));
    buf_put_slice(&value, old != NULL ? omap_entry_value(old) : slice_str(""));
    meta_batch_put(n->b, buf_slice(&name), buf_slice(&value));
}

static bool note_entry(void *ctx, struct omap_entry *e)
{
    note(ctx, omap_entry_key(e));
    return true;
}

/* fn may change the batch. */
static void each(struct meta_batch *b, struct slice prefix,
                 bool (*fn)(void *ctx, struct omap_entry *e), void *ctx)
{
    struct omap copy;
    omap_copy(&copy, &b->work);
    omap_scan_prefix(&copy, prefix, fn, ctx);
    omap_deinit(&copy);
}

static struct noting noting_begin(struct meta_batch *b, uint64_t ts)
{
    return (struct noting){.b = b,
                           .revision = b->op_revision != 0 ? b->op_revision - 1 : b->revision,
                           .ts = ts,
                           .is_for_holds = meta_oldest_hold(&b->work) != UINT64_MAX,
                           .is_for_standby = site_feed_hold(&b->work) != UINT64_MAX,
                           .is_for_standing = standing_hold(&b->work) != UINT64_MAX};
}

void meta_past_note_key(const struct meta_server *s, struct meta_batch *b, struct slice key)
{
    struct noting n = noting_begin(b, s->tso.last + 1);
    note(&n, key);
}

static size_t count_dropped_databases(const Sherd__V1__MetaTxnRequest *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->n_deletes; i++) {
        count += meta_key_has(pb_slice(r->deletes[i]), META_PREFIX_DB);
    }
    return count;
}

/* A restore that creates one database may also fill an empty one, and then writes the keys of both. */
static bool is_whole_database(struct meta_batch *b, const Sherd__V1__MetaTxnRequest *r)
{
    size_t count = count_dropped_databases(r);
    for (size_t i = 0; i < r->n_puts; i++) {
        struct slice key = pb_slice(r->puts[i]->key);
        if (meta_key_has(key, META_PREFIX_DB) && meta_batch_get(b, key) != NULL) {
            return false;
        }
        count += meta_key_has(key, META_PREFIX_DB);
    }
    return count == 1;
}

void meta_past_note(const struct meta_server *s, struct meta_batch *b,
                    const Sherd__V1__MetaTxnRequest *r, bool is_temporary)
{
    struct noting n = noting_begin(b, r->commit != 0 ? r->commit : s->tso.last + 1);
    n.is_for_holds &= !bug_on(BUG_BACKUP_NO_PAST);
    n.is_for_standing &= !is_temporary && !bug_on(BUG_BACKUP_NO_PAST);
    n.is_for_slots = !is_temporary && slot_hold(&b->work) != UINT64_MAX;
    n.is_whole_database = is_whole_database(b, r);
    for (size_t i = 0; i < r->n_delete_prefixes; i++) {
        each(b, pb_slice(r->delete_prefixes[i]), note_entry, &n);
    }
    for (size_t i = 0; i < r->n_deletes; i++) {
        note(&n, pb_slice(r->deletes[i]));
    }
    for (size_t i = 0; i < r->n_puts; i++) {
        note(&n, pb_slice(r->puts[i]->key));
    }
}

/* ---- forgetting ---- */

struct forgetting {
    struct meta_batch *b;
    uint64_t of_backups, of_slots, standing;
    const struct omap *dropped; /* the keys that have just gone with their database, or NULL */
    uint64_t standby_revision;
};

static bool forget_entry(void *ctx, struct omap_entry *e)
{
    const struct forgetting *x = ctx;
    struct slice key =
        slice_make(e->bytes + KEY_HEAD, e->key_len > KEY_HEAD ? e->key_len - KEY_HEAD : 0);
    bool is_held = ts_of(e) > x->of_backups || (ts_of(e) > x->of_slots && describes_rows(key));
    bool is_standing = ts_of(e) > x->standing && (flags_of(e) & PAST_NOT_STANDING) == 0;
    bool is_dropped = is_standing && x->dropped != NULL && e->value_len >= VALUE_HEAD &&
                      omap_get(x->dropped, key) != NULL;
    bool is_unsent = e->key_len >= KEY_HEAD && past_record_revision(e) > x->standby_revision;
    if (!is_held && !is_unsent && (!is_standing || is_dropped)) {
        meta_batch_delete(x->b, omap_entry_key(e));
    } else if (is_dropped) {
        SCOPED_BUF(value);
        buf_put_slice(&value, omap_entry_value(e));
        value.data[VALUE_HEAD - 1] |= PAST_NOT_STANDING;
        meta_batch_put(x->b, omap_entry_key(e), buf_slice(&value));
    }
    return x->b->changes.len < META_BATCH_BYTES_MAX; /* the rest goes the next time */
}

static void forget(struct meta_batch *b, const struct omap *dropped)
{
    struct forgetting x = {b, meta_oldest_hold(&b->work), slot_hold(&b->work),
                           standing_hold(&b->work), dropped, site_feed_revision(&b->work)};
    each(b, slice_str(META_PREFIX_PAST), forget_entry, &x);
    site_feed_forget_wipes(b);
}

void meta_past_trim(struct meta_batch *b)
{
    forget(b, NULL);
}

void meta_past_forget(struct meta_batch *b, const Sherd__V1__MetaTxnRequest *r)
{
    bool drops_database = count_dropped_databases(r) == 1, has_moved = drops_database;
    struct omap dropped;
    omap_init(&dropped);
    bool has_standby = meta_batch_get(b, slice_str(META_KEY_FEED)) != NULL;
    for (size_t i = 0; i < r->n_deletes; i++) {
        struct slice key = pb_slice(r->deletes[i]);
        has_moved |= meta_key_has(key, META_PREFIX_HOLD) || meta_key_has(key, META_KEY_SLOT_HOLD);
        bool is_kept = has_standby && meta_key_has(key, META_PREFIX_DB);
        if (drops_database && !is_kept && meta_batch_get(b, key) == NULL) {
            omap_put(&dropped, key, slice_str(""), 0);
        }
    }
    for (size_t i = 0; i < r->n_puts; i++) {
        struct slice key = pb_slice(r->puts[i]->key);
        has_moved |= meta_key_has(key, META_KEY_SLOT_HOLD) || meta_key_has(key, META_KEY_STANDING);
        has_moved |= meta_key_has(key, META_KEY_FEED);
    }
    if (has_moved) {
        forget(b, drops_database ? &dropped : NULL);
    }
    omap_deinit(&dropped);
}

struct measuring {
    uint64_t standing;
    size_t bytes, bytes_max; /* The scan ends when it has seen more. */
    uint64_t oldest, newest;
};

static bool measure_entry(void *ctx, struct omap_entry *e)
{
    struct measuring *x = ctx;
    if (ts_of(e) > x->standing && (flags_of(e) & PAST_NOT_STANDING) == 0) {
        x->bytes += sizeof(*e) + e->key_len + e->value_len;
        x->oldest = ts_of(e) < x->oldest ? ts_of(e) : x->oldest;
        x->newest = ts_of(e) > x->newest ? ts_of(e) : x->newest;
    }
    return x->bytes <= x->bytes_max;
}

struct past_extent meta_past_extent(const struct omap *map, uint64_t standing)
{
    struct measuring all = {.standing = standing, .bytes_max = SIZE_MAX, .oldest = UINT64_MAX};
    struct measuring excess = all;
    omap_scan_prefix(map, slice_str(META_PREFIX_PAST), measure_entry, &all);
    if (all.bytes > META_PAST_BYTES_MAX) {
        excess.bytes_max = all.bytes - (META_PAST_BYTES_MAX / 4 * 3);
        omap_scan_prefix(map, slice_str(META_PREFIX_PAST), measure_entry, &excess);
    }
    return (struct past_extent){.oldest = all.oldest, .cut = excess.newest};
}

/* ---- reading ---- */

struct gathering {
    struct arena *a;
    uint64_t from;
    uint64_t revision; /* Changes above it count as later than `from`, as in site_catalog.c. */
    bool (*wants)(struct slice key);
    Sherd__V1__MetaPastReply *reply;
    bool is_damaged;
};

static Sherd__V1__ArchiveEntry *gather(const struct gathering *g, const struct omap_entry *e,
                                       size_t key_head, size_t value_head)
{
    Sherd__V1__ArchiveEntry *x = ARENA_NEW(g->a, Sherd__V1__ArchiveEntry);
    struct slice key = slice_make(omap_entry_key(e).data + key_head, e->key_len - key_head);
    struct slice value =
        slice_make(omap_entry_value(e).data + value_head, e->value_len - value_head);
    sherd__v1__archive_entry__init(x);
    x->key = pb_bytes(arena_copy(g->a, key));
    x->value = pb_bytes(arena_copy(g->a, value));
    g->reply->catalog[g->reply->n_catalog++] = x;
    return x;
}

static bool gather_past(void *ctx, struct omap_entry *e)
{
    struct gathering *g = ctx;
    g->is_damaged |= e->key_len <= KEY_HEAD || e->value_len < VALUE_HEAD;
    /* Earlier releases also kept the past of META_KEY_EARLY. */
    if (!g->is_damaged && (ts_of(e) > g->from || past_record_revision(e) > g->revision) &&
        g->wants(slice_make(omap_entry_key(e).data + KEY_HEAD, e->key_len - KEY_HEAD))) {
        Sherd__V1__ArchiveEntry *x = gather(g, e, KEY_HEAD, VALUE_HEAD);
        x->until = ts_of(e);
        x->is_absent = (flags_of(e) & PAST_WAS_ABSENT) != 0;
    }
    return true;
}

static bool gather_present(void *ctx, struct omap_entry *e)
{
    if (meta_is_catalog(omap_entry_key(e))) {
        gather(ctx, e, 0, 0)->until = UINT64_MAX;
    }
    return true;
}

struct status *meta_handle_past(struct fiber *f, struct rpc_context *ctx, const void *request,
                                void **out_reply, struct meta_server *s)
{
    const Sherd__V1__MetaPastRequest *q = request;
    TRY(meta_serving(f, s));
    TRY(meta_confirm(f, s));
    if (q->origin_of != 0) {
        return meta_origin_read(&s->fsm.map, q->origin_of, ctx->arena, out_reply);
    }
    if ((q->only_changes ? slot_hold(&s->fsm.map) : meta_oldest_hold(&s->fsm.map)) > q->from) {
        return status_sql(INVALID, "72000", "the catalog history does not reach back to that time");
    }
    if (q->database_id != 0) {
        return past_of_database(&s->fsm.map, q, ctx->arena, out_reply);
    }
    struct gathering g = {.a = ctx->arena,
                          .from = q->from,
                          .revision = q->since_revision != 0 ? q->since_revision : UINT64_MAX,
                          .wants = q->only_changes ? describes_rows : meta_is_catalog};
    g.reply = ARENA_NEW(g.a, Sherd__V1__MetaPastReply);
    sherd__v1__meta_past_reply__init(g.reply);
    g.reply->catalog = ARENA_ARRAY(g.a, Sherd__V1__ArchiveEntry *, s->fsm.map.count);
    omap_scan_prefix(&s->fsm.map, slice_str(META_PREFIX_PAST), gather_past, &g);
    if (g.is_damaged) {
        return status_new(CORRUPT, "the catalog history is damaged");
    }
    if (!q->only_changes) {
        omap_scan(&s->fsm.map, slice_str(""), gather_present, &g);
    }
    *out_reply = g.reply;
    return NULL;
}

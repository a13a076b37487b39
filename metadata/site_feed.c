/* See site_feed.h. */
#include "site_feed.h"

#include "base/log.h"
#include "base/order.h"
#include "base/scoped.h"
#include "gc_holds.h"
#include "gc_limit.h"
#include "keys.h"
#include "metadata/site.h"
#include "past.h"
#include "sherd/v1/standby.pb-c.h"

#include <xxhash.h>

enum {
    COUNT_MS = 60000,    /* The running time is stored this often while the hold stands still. */
    LOW_DISK_MS = 30000, /* A younger hold keeps too little to be worth a comparison. */
    PAST_BYTES_MAX = 256 << 20,
};

static Sherd__V1__StandbyFeed *feed_in(const struct omap *map, struct arena *a)
{
    return meta_read(map, slice_str(META_KEY_FEED), &sherd__v1__standby_feed__descriptor, a);
}

uint64_t site_feed_revision(const struct omap *map)
{
    if (site_feed_hold(map) == NO_HOLD) {
        return UINT64_MAX;
    }
    SCOPED_ARENA(a);
    const Sherd__V1__StandbyFeed *feed = feed_in(map, a);
    return feed != NULL ? feed->revision : 0;
}

struct known_wipes {
    struct meta_batch *b;
    uint64_t ts, revision;
};

static bool forget_wipe(void *ctx, struct omap_entry *e)
{
    const struct known_wipes *x = ctx;
    if (meta_key_id(omap_entry_key(e), META_PREFIX_WIPED) <= x->ts &&
        e->mod_revision <= x->revision) {
        meta_batch_delete(x->b, omap_entry_key(e));
    }
    return x->b->changes.len < META_BATCH_BYTES_MAX; /* The rest goes the next time. */
}

void site_feed_forget_wipes(struct meta_batch *b)
{
    struct known_wipes x = {b, site_feed_hold(&b->work), site_feed_revision(&b->work)};
    struct omap copy;
    omap_copy(&copy, &b->work);
    omap_scan_prefix(&copy, slice_str(META_PREFIX_WIPED), forget_wipe, &x);
    omap_deinit(&copy);
}

void site_feed_note_rescue(struct meta_batch *b, uint64_t ts)
{
    SCOPED_ARENA(a);
    Sherd__V1__StandbyFeed *feed = feed_in(&b->work, a);
    if (feed != NULL) {
        feed->epoch = feed->confirmed = ts;
        meta_batch_put(b, slice_str(META_KEY_FEED), pb_pack_in(feed, a));
    }
}

/* ---- giving up the hold ---- */

struct feed_change {
    uint64_t revision; /* that the record must still have */
    const Sherd__V1__StandbyFeed *feed;
    bool is_done;
};

/* A demoted site commits nothing, so its hold does not grow. The list of lost changes and the rejoin
 * read the rows at the hold, and the rejoin ends it. */
static bool is_demoted(const struct omap *map, struct arena *a)
{
    const Sherd__V1__SiteDesc *site =
        meta_read(map, meta_key_in(a, META_PREFIX_SITE, SITE_JOB_ID, 8),
                  &sherd__v1__site_desc__descriptor, a);
    return site != NULL && site->role != SHERD__V1__SITE_ROLE__SITE_PRIMARY;
}

static struct status *put_feed(struct meta_batch *b, void *ctx)
{
    SCOPED_ARENA(a);
    struct feed_change *x = ctx;
    const struct omap_entry *e = meta_batch_get(b, slice_str(META_KEY_FEED));
    x->is_done = e != NULL && e->mod_revision == x->revision && !is_demoted(&b->work, a);
    if (x->is_done) {
        meta_batch_put(b, slice_str(META_KEY_FEED), pb_pack_in(x->feed, a));
    }
    if (x->is_done && x->feed->lost_reason[0] != '\0') {
        site_feed_hold_release(b);
        meta_past_trim(b);
    }
    return NULL;
}

static bool add_bytes(void *ctx, struct omap_entry *e)
{
    size_t *bytes = ctx;
    *bytes += sizeof(*e) + e->key_len + e->value_len;
    return *bytes <= PAST_BYTES_MAX;
}

/* The end of a sentence after "because", or NULL. */
static const char *reason_to_give_up(struct meta_server *s, const Sherd__V1__StandbyFeed *feed,
                                     bool is_counted)
{
    uint64_t now = max_u64(s->tso.last, tso_of_wall(meta_oracle_now_ms(s)));
    if (feed->idle_ms >= feed->hold_ms) {
        return "the standby has stored no newer state for longer than its hold";
    }
    if (site_feed_hold(&s->fsm.map) + tso_of_wall(LOW_DISK_MS) < now && gc_limit_has_low_node(s)) {
        return "a node of the primary is low on disk space";
    }
    size_t bytes = 0;
    if (is_counted) {
        omap_scan_prefix(&s->fsm.map, slice_str(META_PREFIX_PAST), add_bytes, &bytes);
    }
    return bytes > PAST_BYTES_MAX ? "the history of the catalog has grown too large" : NULL;
}

struct status *site_feed_expire(struct fiber *f, struct meta_server *s)
{
    const struct omap_entry *e = omap_get(&s->fsm.map, slice_str(META_KEY_FEED));
    if (e == NULL || site_feed_hold(&s->fsm.map) == NO_HOLD) {
        return NULL;
    }
    SCOPED_ARENA(a);
    Sherd__V1__StandbyFeed *feed = feed_in(&s->fsm.map, a);
    if (feed == NULL) {
        return status_new(CORRUPT, "the record of the standby is damaged");
    }
    uint64_t now_ns = loop_now_ns(s->loop);
    Sherd__V1__StandbyFeed progress = *feed;
    progress.confirmed = site_feed_hold(&s->fsm.map); /* It rises even if the standby is blocked. */
    struct slice packed = pb_pack_in(&progress, a);
    uint64_t hash = XXH3_64bits(packed.data, packed.len);
    if (s->feed_seen.hash != hash || s->feed_seen.ns < s->leader_since_ns) {
        s->feed_seen.hash = hash;
        s->feed_seen.ns = now_ns;
    }
    uint64_t uncounted_ms = (now_ns - s->feed_seen.ns) / ms_to_ns(1);
    bool is_counted = uncounted_ms >= COUNT_MS;
    feed->idle_ms += uncounted_ms;
    const char *reason = reason_to_give_up(s, feed, is_counted);
    if (reason == NULL && !is_counted) {
        return NULL;
    }
    feed->lost_reason = arena_strdup(a, reason != NULL ? reason : "");
    struct feed_change change = {.revision = e->mod_revision, .feed = feed};
    TRY(meta_decide(f, s, put_feed, &change));
    if (reason != NULL && change.is_done) {
        LOGW("scheduler", "old row versions are not kept for the standby any more, because %s",
             reason);
    }
    return NULL;
}

/*
 * The metadata group as its users see it: a cache that follows the leader by long polls, and calls
 * that find the leader by themselves.
 *
 * The cache. `revision` R means: every change up to R is in it, and nothing else (while catching
 * up: some later ones too). A change is applied only if it is newer than R and than the entry it
 * meets, so replies may cross (the watch's and those of meta_refresh()) and repeat. A reply that
 * ends below R (from a leader that is behind) changes nothing. Listeners hear of a reply after all
 * of it is in the cache, so that they see whole transactions.
 *
 * The one exception are the temporary objects of other nodes (quiet.h). The cache has their changes
 * only up to `complete`. A partial reply raises R alone, and its revisions are noted, so that the
 * next complete reply does not apply them a second time.
 *
 * Calls. The target is the leader as far as known, else the seeds and the metadata nodes of the
 * cache in turn. NOT_LEADER with a hint moves there at once; a full round without success sleeps an
 * eighth of the time spent so far (20 ms to 1 s), so a failover is found within some 12 % of its
 * length. Every request may be repeated: changes carry an id (exactly once), the others are
 * harmless or leave a gap in ids.
 */
#include "client_impl.h"

#include "api/paged_list.h"
#include "base/catalog_memory.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/loop/time_use.h"
#include "base/loops.h"
#include "base/mem.h"
#include "base/turn.h"
#include "base_map.h"
#include "keys.h"
#include "metadata/catalog.h"
#include "metadata/frozen.h"
#include "metadata/large_catalog.h"
#include "metadata/server.h"
#include "metadata/tombstones.h"
#include "transfer.h"

#include "sherd/v1/archive.pb-c.h"

#include <inttypes.h>

/* ---- finding the leader ---- */

struct candidates {
    struct meta_client *client;
    uint64_t ids[META_NODES_MAX];
    size_t count;
};

static void candidate_add(struct candidates *l, uint64_t id)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->ids[i] == id) {
            return;
        }
    }
    if (l->count < META_NODES_MAX) {
        l->ids[l->count++] = id;
    }
}

static bool candidate_node(void *ctx, struct omap_entry *e)
{
    struct candidates *l = ctx;
    struct arena *a = arena_create(0);
    void *message;
    if (!status_consume(
            pb_unpack(&sherd__v1__node_desc__descriptor, a, omap_entry_value(e), &message))) {
        const Sherd__V1__NodeDesc *n = message;
        if (n->role_metadata && n->address != NULL &&
            n->state != SHERD__V1__NODE_STATE__NODE_GONE) {
            candidate_add(l, n->address->node_id);
        }
    }
    arena_destroy(a);
    return true;
}

/* Who to ask while the leader is unknown; *out_count = length of a full round. */
static uint64_t candidate_pick(struct meta_client *c, size_t *out_count)
{
    struct candidates *l = MEM_NEW(struct candidates);
    for (size_t i = 0; i < c->seed_count; i++) {
        candidate_add(l, c->seeds[i]);
    }
    omap_scan_prefix(&c->cache, slice_str(META_PREFIX_NODE), candidate_node, l);
    uint64_t id = l->count == 0 ? 0 : l->ids[c->rotation % l->count];
    *out_count = l->count;
    mem_free(l);
    return id;
}

enum verdict { FINAL, ELSEWHERE, NEXT };

/* What an error says about where to ask next. */
static enum verdict judge(struct fiber *f, struct meta_client *c, uint64_t target,
                          const struct status *st)
{
    uint64_t hint = 0;
    switch (st->code) {
    case STATUS_NOT_LEADER:
        hint = rpc_leader_hint(st);
        break;
    case STATUS_CANCELLED:
    case STATUS_TIMEOUT:
        if (fiber_is_cancelled(f)) {
            return FINAL;
        }
        if (fiber_deadline(f) != 0 && loop_now_ns(c->loop) >= fiber_deadline(f)) {
            return FINAL;
        }
        break;               /* the other side gave up: it is shutting down */
    case STATUS_UNAVAILABLE: /* also: a node without the role */
    case STATUS_UNKNOWN_OUTCOME:
        break;
    default:
        return FINAL;
    }
    if (hint != 0 && hint != target) {
        c->leader = hint;
        return ELSEWHERE;
    }
    if (c->leader == target) {
        c->leader = 0;
    }
    c->rotation++;
    return NEXT;
}

/* The leader's time for some calls grows with the change, or with the catalog. */
static uint32_t extra_ms_for(const struct meta_client *c, enum rpc_method m, const void *request)
{
    enum { KEYS_PER_MS = 50 };
    if (m == RPC_META_TXN) {
        return transfer_extra_ms(pb_packed_size(request));
    }
    return m == RPC_META_PAST || m == RPC_META_STANDBY ? (uint32_t)(c->cache.count / KEYS_PER_MS)
                                                       : 0;
}

/* Whether a wait that began then has to end, so that the node can stop. */
static bool delays_stop(const struct meta_client *c, uint64_t began_ns)
{
    return timer_is_armed(&c->stop_timer) &&
           loop_now_ns(c->loop) - began_ns >= ms_to_ns(META_STOP_GIVE_UP_MS);
}

static struct status *await_change(struct fiber *f, struct meta_client *c, uint64_t began_ns)
{
    return delays_stop(c, began_ns)
               ? status_new(UNKNOWN_OUTCOME,
                            "the node is stopping, and the metadata group does not answer")
               : cond_wait(f, &c->changed);
}

static void wake_waiters(struct timer *t)
{
    meta_client_hurry(CONTAINER_OF(t, struct meta_client, stop_timer));
}

void meta_client_hurry(struct meta_client *c)
{
    c->stop_timer.fire = wake_waiters;
    timer_start(c->loop, &c->stop_timer, ms_to_ns(META_STOP_GIVE_UP_MS / 4));
    cond_broadcast(&c->changed);
}

static struct status *call_leader(struct fiber *f, struct meta_client *c, enum rpc_method m,
                                  const void *request, struct paged_list *more, uint32_t attempt_ms,
                                  struct arena *arena, void **out_reply)
{
    uint64_t began_ns = loop_now_ns(c->loop);
    size_t failures = 0;
    size_t hops = 0;
    uint32_t extra_ms = extra_ms_for(c, m, request);
    extra_ms += more != NULL ? transfer_extra_ms(paged_list_bytes(more)) : 0;
    for (;;) {
        size_t round = 0;
        uint64_t target = c->leader != 0 ? c->leader : candidate_pick(c, &round);
        if (target == 0) {
            return status_new(UNAVAILABLE, "no metadata node is known");
        }
        struct meta_target to = {c->rpc, target, attempt_ms + extra_ms, c, more};
        struct status *st = transfer_call(f, to, m, request, arena, out_reply);
        if (st == NULL) {
            c->leader = target;
            return NULL;
        }
        enum verdict v = judge(f, c, target, st);
        uint64_t elapsed_ns = loop_now_ns(c->loop) - began_ns;
        if (v == FINAL) {
            return st;
        }
        if (elapsed_ns > ms_to_ns(META_CALL_GIVE_UP_MS + extra_ms) || delays_stop(c, began_ns)) {
            struct status *out = status_new(UNAVAILABLE, "the metadata group does not answer");
            out = status_detail(out, "The last node asked, %" PRIu64 ", said: %s.", target,
                                st->message);
            status_free(st);
            return out;
        }
        status_free(st);
        if (v == ELSEWHERE && hops++ < 3) {
            continue;
        }
        candidate_pick(c, &round);
        if (++failures < round) {
            continue;
        }
        failures = 0;
        hops = 0;
        uint64_t sleep_ns = elapsed_ns / 8;
        if (sleep_ns < ms_to_ns(META_BACKOFF_MIN_MS)) {
            sleep_ns = ms_to_ns(META_BACKOFF_MIN_MS);
        } else if (sleep_ns > ms_to_ns(META_BACKOFF_MAX_MS)) {
            sleep_ns = ms_to_ns(META_BACKOFF_MAX_MS);
        }
        WAITS_FOR(f, TIME_NO_REPLY, 0);
        TRY(fiber_sleep(f, sleep_ns / 2 + loop_random_below(c->loop, sleep_ns / 2 + 1)));
    }
}

struct status *client_call(struct fiber *f, struct meta_client *c, enum rpc_method m,
                           const void *request, uint32_t attempt_ms, struct arena *arena,
                           void **out_reply)
{
    return call_leader(f, c, m, request, NULL, attempt_ms, arena, out_reply);
}

uint64_t meta_leader_hint(const struct meta_client *c)
{
    return c->leader;
}

struct status *meta_call(struct fiber *f, struct meta_client *c, enum rpc_method m,
                         const void *request, struct arena *arena, void **out_reply)
{
    return client_call(f, c, m, request, META_ATTEMPT_MS, arena, out_reply);
}

/* ---- the cache ---- */

/* Each listener once, whatever they link and unlink meanwhile. */
void client_notify(struct meta_client *c, struct slice key, struct slice value, bool deleted)
{
    struct list told;
    list_head_init(&told);
    while (!list_is_empty(&c->listeners)) {
        struct meta_listener *l =
            LIST_ITEM(list_pop_front(&c->listeners), struct meta_listener, link);
        list_push_back(&told, &l->link);
        if (slice_has_prefix(key, l->prefix)) {
            l->changed(l, key, value, deleted);
        }
    }
    list_splice_back(&c->listeners, &told);
}

void client_notify_all(struct meta_client *c, const struct cache_changes *changes)
{
    for (size_t i = 0; i < changes->count; i++) {
        const struct cache_change *x = &changes->v[i];
        client_notify(c, omap_entry_key(x->entry),
                      x->is_deleted ? slice_make(NULL, 0) : omap_entry_value(x->entry),
                      x->is_deleted);
    }
}

void cache_changes_add(struct cache_changes *l, struct omap_entry *e, bool is_deleted)
{
    if (l->count == l->cap) {
        l->cap = 2 * l->cap + 8;
        l->v = mem_realloc(l->v, l->cap * sizeof(*l->v));
    }
    /* The list must not keep a deleted value alive. */
    e = is_deleted ? omap_entry_create(omap_entry_key(e), slice_str(""), 0) : omap_entry_ref(e);
    l->v[l->count++] = (struct cache_change){e, is_deleted};
}

void cache_changes_deinit(struct cache_changes *l)
{
    for (size_t i = 0; i < l->count; i++) {
        omap_entry_unref(l->v[i].entry);
    }
    mem_free(l->v);
}

/* The offset in `ahead` of the first revision that is not below this one. */
static size_t ahead_find(const struct meta_client *c, uint64_t revision)
{
    size_t low = 0;
    size_t high = c->ahead.len / sizeof(revision);
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        if (get_u64(c->ahead.data + mid * sizeof(revision)) < revision) {
            low = mid + 1;
        } else {
            high = mid;
        }
    }
    return low * sizeof(revision);
}

static bool is_ahead(const struct meta_client *c, uint64_t revision)
{
    size_t at = ahead_find(c, revision);
    return at < c->ahead.len && get_u64(c->ahead.data + at) == revision;
}

static void note_partial(struct meta_client *c, const Sherd__V1__MetaWatchReply *r)
{
    for (size_t i = 0; i < r->n_changes; i++) {
        if (r->changes[i]->mod_revision > c->revision) {
            c->revision = r->changes[i]->mod_revision;
            buf_put_u64(&c->ahead, c->revision);
        }
    }
    c->revision = r->revision;
}

static void note_complete(struct meta_client *c, uint64_t revision)
{
    size_t passed = ahead_find(c, revision + 1);
    if (passed > 0) {
        c->ahead.len -= passed;
        memmove(c->ahead.data, c->ahead.data + passed, c->ahead.len);
    }
    c->complete = revision;
    c->revision = revision > c->revision ? revision : c->revision;
}

/* Before any listener hears of what the new version allows. */
void client_take_version(struct meta_client *c)
{
    const struct omap_entry *e = omap_get(&c->cache, slice_str(META_KEY_VERSION));
    if (e != NULL) {
        version_learn(rpc_node_version(c->rpc), version_parse(omap_entry_value(e)));
    }
}

/* The next state of the cache. A large one is built while other fibers run. */
struct next_cache {
    struct meta_client *client;
    struct fiber *fiber;         /* NULL: it is built at once */
    uint64_t revision, complete; /* of the cache that it replaces */
    struct omap old, map;
    struct cache_changes changes;
    struct catalog *draft;
    uint64_t catalog_bytes;
};

static uint64_t catalog_bytes_of(const struct omap_entry *e)
{
    return e != NULL ? catalog_key_bytes(omap_entry_key(e), omap_entry_value(e)) : 0;
}

static struct next_cache next_begin(struct fiber *f, struct meta_client *c)
{
    struct next_cache x = {
        .client = c, .fiber = f, .revision = c->revision, .complete = c->complete};
    x.catalog_bytes = c->catalog_bytes;
    omap_copy(&x.old, &c->cache);
    omap_copy(&x.map, &c->cache);
    return x;
}

static void next_end(struct next_cache *x)
{
    catalog_unref(x->draft);
    cache_changes_deinit(&x->changes);
    omap_deinit(&x->map);
    omap_deinit(&x->old);
}

/* The cache has all changes of this kind of reply up to `known`. */
static struct status *next_apply(struct next_cache *x, const Sherd__V1__MetaWatchReply *r,
                                 uint64_t known)
{
    for (size_t i = 0; i < r->n_changes; i++) {
        const Sherd__V1__MetaChange *m = r->changes[i];
        struct slice key = pb_slice(m->key);
        struct omap_entry *e = omap_get(&x->map, key);
        if (m->mod_revision <= known || is_ahead(x->client, m->mod_revision) ||
            (e != NULL && e->mod_revision >= m->mod_revision)) {
            continue;
        }
        x->catalog_bytes -= catalog_bytes_of(e);
        if (!m->deleted) {
            x->catalog_bytes += catalog_key_bytes(key, pb_slice(m->value));
            cache_changes_add(&x->changes,
                              omap_put(&x->map, key, pb_slice(m->value), m->mod_revision), false);
        } else if (e != NULL) {
            cache_changes_add(&x->changes, e, true);
            omap_delete(&x->map, key);
        }
        TRY(turn_share(x->fiber));
    }
    return NULL;
}

/* False: nothing was done, because a refresh has changed the cache meanwhile. The watch asks again. */
static bool next_install(struct next_cache *x)
{
    enum { TRIM_BYTES = 64 << 20 };
    struct meta_client *c = x->client;
    if (x->fiber != NULL && x->catalog_bytes > c->catalog_bytes + TRIM_BYTES) {
        /* A restore has just freed its plan, mostly in other threads, whose memory this one cannot reuse. */
        turn_on_thread(x->fiber, catalog_memory_trim, NULL);
    }
    if (x->fiber != NULL && c->catalog != NULL) {
        x->draft = catalog_draft(x->fiber, c->catalog, &x->map, &x->changes);
    }
    if (c->revision != x->revision || c->complete != x->complete) {
        return false;
    }
    omap_deinit(&c->cache);
    omap_copy(&c->cache, &x->map);
    c->catalog_bytes = x->catalog_bytes;
    return true;
}

static void next_announce(const struct next_cache *x)
{
    struct meta_client *c = x->client;
    c->draft = x->draft;
    mirror_publish(c, &x->changes);
    client_take_version(c);
    client_update_reservation(c, &x->changes);
    client_notify_all(c, &x->changes);
    c->draft = NULL;
    cond_broadcast(&c->changed);
}

/* Replaces *io_page by the one that follows it, and frees all else in the arena. `revision` is 0 for a
 * full copy. */
static struct status *fetch_page(struct fiber *f, struct meta_client *c, uint64_t revision,
                                 struct arena *a, const Sherd__V1__MetaWatchReply **io_page)
{
    SCOPED_BUF(key);
    Sherd__V1__MetaWatchRequest request = SHERD__V1__META_WATCH_REQUEST__INIT;
    void *page = NULL;
    buf_put_slice(&key, pb_slice((*io_page)->next_key));
    arena_reset(a);
    request.revision = revision;
    request.from_key = pb_bytes(buf_slice(&key));
    TRY(client_call(f, c, RPC_META_WATCH, &request, META_ATTEMPT_MS, a, &page));
    *io_page = page;
    return NULL;
}

/* Only the watch passes its fiber. It asks again for what was not applied. */
static struct status *apply_changes(struct fiber *f, struct meta_client *c,
                                    const Sherd__V1__MetaWatchReply *r)
{
    enum { BYTES_PER_CHANGE = 1024 };
    if (r->only_for != 0 && r->only_for != c->complete) {
        return NULL; /* A refresh has overtaken the poll, which asks again. */
    }
    uint64_t known = r->is_partial ? c->revision : c->complete;
    c->completed_ns = r->is_partial ? c->completed_ns : loop_now_ns(c->loop);
    if (r->revision <= known) {
        return NULL;
    }
    bool is_large = r->next_key.len > 0 || r->n_changes * BYTES_PER_CHANGE > meta_piece_bytes ||
                    pb_packed_size(r) >= META_DRAFT_BYTES;
    for (size_t i = 0; !is_large && i < r->n_changes; i++) {
        is_large = meta_key_has(pb_slice(r->changes[i]->key), META_PREFIX_TOMBSTONE);
    }
    SCOPED_CATALOG_ARENA(a);
    struct next_cache x SCOPED(next_end) = next_begin(is_large ? f : NULL, c);
    TRY(next_apply(&x, r, known));
    for (const Sherd__V1__MetaWatchReply *page = r; page->next_key.len > 0;) {
        TRY(f != NULL ? fetch_page(f, c, r->revision, a, &page)
                      : status_new(CORRUPT, "a refresh has pages"));
        if (page->full) {
            return NULL;
        }
        TRY(next_apply(&x, page, known));
    }
    if (!next_install(&x)) {
        return NULL;
    }
    if (r->is_partial) {
        note_partial(c, r);
    } else {
        note_complete(c, r->revision);
    }
    next_announce(&x);
    return NULL;
}

/* Mirrors become ready with the first client. */
static void set_ready(struct meta_client *c)
{
    c->is_ready = true;
    mirror_publish(c, &(struct cache_changes){0});
}

/* ---- a full copy ---- */

/* Unchanged entries are shared with the old cache. */
static struct status *copy_add(struct next_cache *x, const Sherd__V1__MetaWatchReply *r)
{
    for (size_t i = 0; i < r->n_changes; i++) {
        const Sherd__V1__MetaChange *m = r->changes[i];
        struct omap_entry *e = omap_get(&x->old, pb_slice(m->key));
        if (e != NULL && e->mod_revision == m->mod_revision &&
            slice_eq(omap_entry_value(e), pb_slice(m->value))) {
            omap_put_take(&x->map, omap_entry_ref(e));
        } else {
            omap_put(&x->map, pb_slice(m->key), pb_slice(m->value), m->mod_revision);
        }
        TRY(turn_share(x->fiber));
    }
    return NULL;
}

static bool note_if_gone(void *ctx, struct omap_entry *e)
{
    struct next_cache *x = ctx;
    if (omap_get(&x->map, omap_entry_key(e)) == NULL) {
        cache_changes_add(&x->changes, e, true);
    }
    return !status_consume(turn_share(x->fiber));
}

static bool note_if_new(void *ctx, struct omap_entry *e)
{
    struct next_cache *x = ctx;
    x->catalog_bytes += catalog_bytes_of(e);
    if (omap_get(&x->old, omap_entry_key(e)) != e) {
        cache_changes_add(&x->changes, e, false);
    }
    return !status_consume(turn_share(x->fiber));
}

/* Collects the pages of a full copy, from the first on, and replaces the cache by it. */
static struct status *copy_read(struct fiber *f, struct meta_client *c, struct arena *a,
                                const Sherd__V1__MetaWatchReply *page)
{
    enum { KEYS_AT_ONCE = 4096 };
    uint64_t revision = page->revision;
    bool is_paged = page->next_key.len > 0;
    bool is_large = is_paged || c->cache.count + page->n_changes > KEYS_AT_ONCE;
    struct next_cache x SCOPED(next_end) = next_begin(is_large ? f : NULL, c);
    omap_clear(&x.map);
    x.catalog_bytes = 0;
    TRY(copy_add(&x, page));
    while (page->next_key.len > 0) {
        TRY(fetch_page(f, c, 0, a, &page));
        TRY(copy_add(&x, page));
        c->copied_to = page->revision;
    }
    arena_reset(a);
    if ((c->is_ready && revision < c->revision) || /* from a leader that is behind */
        !omap_scan(&x.old, slice_str(""), note_if_gone, &x) ||
        !omap_scan(&x.map, slice_str(""), note_if_new, &x) || !next_install(&x)) {
        return NULL;
    }
    c->revision = c->complete = revision;
    buf_clear(&c->ahead);
    c->is_catching_up = is_paged;
    next_announce(&x);
    if (!is_paged) {
        set_ready(c);
    }
    return NULL;
}

/* ---- the watch ---- */

static struct status *watch_step(struct fiber *f, struct meta_client *c, struct arena *a)
{
    Sherd__V1__MetaWatchRequest request = SHERD__V1__META_WATCH_REQUEST__INIT;
    void *message;
    bool is_first = !c->is_ready && !c->is_catching_up;
    request.revision = is_first ? 0 : c->complete;
    /* Later pages of a copy may have keys whose deletion the leader would leave out. */
    request.newest = is_first || c->complete < c->copied_to ? 0 : c->revision;
    request.may_be_partial = c->is_ready && !c->is_catching_up &&
                             loop_now_ns(c->loop) - c->completed_ns < ms_to_ns(META_WATCH_POLL_MS);
    request.wait_ms = c->is_ready ? META_WATCH_POLL_MS : 0;
    uint32_t attempt_ms = META_ATTEMPT_MS + (is_first ? 0 : META_WATCH_POLL_MS);
    TRY(client_call(f, c, RPC_META_WATCH, &request, attempt_ms, a, &message));
    if (failpoint(FP_METADATA_WATCH)) {
        return status_new(UNKNOWN_OUTCOME, "the answer was lost at a failpoint");
    }
    const Sherd__V1__MetaWatchReply *reply = message;
    if (reply->full) {
        return copy_read(f, c, a, reply);
    }
    TRY(apply_changes(f, c, reply));
    if (c->is_catching_up && c->complete >= c->copied_to) {
        c->is_catching_up = false;
        set_ready(c);
        cond_broadcast(&c->changed);
    }
    return NULL;
}

static void watch_run(struct fiber *f, void *arg)
{
    struct meta_client *c = arg;
    struct arena *a = arena_create(SIZE_MAX);
    while (!c->is_closing) {
        struct status *st = watch_step(f, c, a);
        arena_reset(a);
        if (st != NULL && c->refusal == NULL && strcmp(st->sqlstate, META_SQLSTATE_GONE) == 0) {
            c->refusal = status_copy(st);
            cond_broadcast(&c->changed);
        }
        if (st != NULL && !c->is_closing) {
            LOGW("metadata", "watch: %s", st->message);
            status_consume(fiber_sleep(f, ms_to_ns(META_BACKOFF_MAX_MS)));
        }
        status_free(st);
    }
    arena_destroy(a);
    c->fibers--;
    cond_broadcast(&c->ended);
}

/* ---- life ---- */

static struct meta_client *client_create(struct rpc_node *rpc, const uint64_t *seeds, size_t count)
{
    struct meta_client *c = MEM_NEW(struct meta_client);
    c->first = c;
    c->rpc = rpc;
    c->loop = rpc_node_loop(rpc);
    c->seeds = mem_alloc(sizeof(*seeds) * (count + 1));
    for (size_t i = 0; i < count; i++) {
        c->seeds[c->seed_count++] = seeds[i];
        if (seeds[i] == rpc_node_id(rpc)) { /* itself first: the cheapest to ask */
            c->rotation = i;
        }
    }
    omap_init(&c->cache);
    cond_init(&c->changed);
    cond_init(&c->ended);
    cond_init(&c->refreshes.ended);
    list_head_init(&c->listeners);
    c->map = shard_map_create(c);
    return c;
}

struct meta_client *meta_client_create(struct rpc_node *rpc, const uint64_t *seeds, size_t count)
{
    struct meta_client *c = client_create(rpc, seeds, count);
    c->fibers = 1;
    c->watch = fiber_spawn(c->loop, FIBER_STACK_SMALL, watch_run, c);
    timestamp_start(c);
    return c;
}

struct meta_client *meta_client_mirror(struct fiber *f, struct rpc_node *rpc,
                                       struct meta_client *first)
{
    struct meta_client *c = client_create(rpc, first->seeds, first->seed_count);
    c->first = first;
    mirror_start(f, c);
    timestamp_start(c);
    return c;
}

struct meta_client *meta_frozen_create(struct rpc_node *rpc)
{
    struct meta_client *c = client_create(rpc, NULL, 0);
    c->is_ready = true;
    return c;
}

void meta_frozen_put(struct meta_client *c, struct slice key, struct slice value)
{
    omap_put(&c->cache, key, value, ++c->revision);
    client_notify(c, key, value, false);
}

bool meta_is_ready(const struct meta_client *c)
{
    return c->is_ready;
}

void meta_client_destroy(struct fiber *f, struct meta_client *c)
{
    if (c == NULL) {
        return;
    }
    c->is_closing = true;
    if (c->watch != NULL) {
        fiber_cancel(c->watch);
    }
    if (c->ts_fiber != NULL) {
        fiber_cancel(c->ts_fiber);
    }
    fiber_mask(f);
    while (c->fibers > 0) {
        status_consume(cond_wait(f, &c->ended));
    }
    mirror_stop(f, c);
    mirror_feed_destroy(c->feed);
    fiber_unmask(f);
    timer_stop(&c->stop_timer);
    cond_broadcast(&c->changed);
    shard_map_destroy(c->map);
    base_map_destroy(c->bases);
    omap_deinit(&c->cache);
    buf_deinit(&c->ahead);
    status_free(c->refusal);
    mem_free(c->seeds);
    mem_free(c);
}

struct status *meta_wait_ready(struct fiber *f, struct meta_client *c)
{
    while (!c->is_ready) {
        TRY(c->refusal != NULL ? status_copy(c->refusal) : cond_wait(f, &c->changed));
    }
    return NULL;
}

uint64_t meta_revision(const struct meta_client *c)
{
    return c->revision;
}

const struct version *meta_version(const struct meta_client *c)
{
    return rpc_node_version(c->rpc);
}

static struct status *await_watch(struct fiber *f, struct meta_client *c, uint64_t revision,
                                  bool is_complete)
{
    WAITS_FOR(f, TIME_ROUND_TRIP, c->leader);
    uint64_t began_ns = loop_now_ns(c->loop);
    while (!c->is_ready || (is_complete ? c->complete : c->revision) < revision) {
        TRY(await_change(f, c, began_ns));
    }
    return NULL;
}

/* The revision may be that of another node's quiet change, which the watch is in no hurry to bring. */
struct status *meta_wait_revision(struct fiber *f, struct meta_client *c, uint64_t revision)
{
    uint64_t outer = fiber_deadline(f),
             late_ns = loop_now_ns(c->loop) + ms_to_ns(META_WATCH_LATE_MS);
    if (c->is_ready && c->revision < revision && (outer == 0 || late_ns < outer)) {
        fiber_set_deadline(f, late_ns);
        bool is_late = status_consume(await_watch(f, c, revision, false));
        fiber_set_deadline(f, outer);
        if (is_late && !fiber_is_cancelled(f)) {
            status_free(meta_refresh_own(f, c)); /* If it fails, there is still the watch. */
        }
    }
    return await_watch(f, c, revision, false);
}

static struct status *refresh_once(struct fiber *f, struct meta_client *c, bool is_complete,
                                   bool *out_again)
{
    Sherd__V1__MetaWatchRequest request = SHERD__V1__META_WATCH_REQUEST__INIT;
    struct arena *a = arena_create(0);
    void *message;
    request.revision = c->complete;
    request.newest = c->revision;
    request.may_be_partial = !is_complete;
    request.is_refresh = true;
    struct status *st = client_call(f, c, RPC_META_WATCH, &request, META_ATTEMPT_MS, a, &message);
    if (st == NULL) {
        const Sherd__V1__MetaWatchReply *reply = message;
        uint64_t revision = reply->revision, began_ns = loop_now_ns(c->loop);
        if (c->mirror != NULL) {
            st = mirror_reach(f, c, revision, is_complete);
        } else if (!reply->full) {
            fiber_shared_begin();
            st = apply_changes(NULL, c, reply);
            fiber_shared_end();
        }
        /* The watch is in no hurry for quiet changes, so those behind a large one are asked for again. */
        while (st == NULL && reply->full && c->mirror == NULL && c->complete == request.revision &&
               (is_complete ? c->complete : c->revision) < revision) {
            st = await_change(f, c, began_ns);
        }
        *out_again = reply->full && (is_complete ? c->complete : c->revision) < revision;
        /* If the reply was cut, the watch brings the rest. */
        st = st != NULL || *out_again ? st : await_watch(f, c, revision, is_complete);
    }
    arena_destroy(a);
    return st;
}

static struct status *refresh_alone(struct fiber *f, struct meta_client *c, bool is_complete)
{
    for (bool again = true; again;) {
        TRY(refresh_once(f, c, is_complete, &again));
    }
    return NULL;
}

/* Callers share requests as they do for timestamps: one is under way, and it serves those who came
 * before it was sent. If it fails, perhaps by its sender's deadline, each of them asks for itself. */
struct status *meta_refresh(struct fiber *f, struct meta_client *c)
{
    WAITS_FOR(f, TIME_ROUND_TRIP, c->leader);
    TRY(meta_wait_ready(f, c));
    uint64_t needed = c->refreshes.begun + 1, failures = c->refreshes.failures;
    while (c->refreshes.is_under_way && c->refreshes.done < needed &&
           c->refreshes.failures == failures) {
        TRY(cond_wait(f, &c->refreshes.ended));
    }
    if (c->refreshes.done >= needed) {
        return NULL;
    }
    if (c->refreshes.is_under_way) {
        return refresh_alone(f, c, true);
    }
    c->refreshes.is_under_way = true;
    c->refreshes.begun++;
    struct status *st = refresh_alone(f, c, true);
    c->refreshes.is_under_way = false;
    c->refreshes.done = st == NULL ? c->refreshes.begun : c->refreshes.done;
    c->refreshes.failures += st != NULL;
    cond_broadcast(&c->refreshes.ended);
    return st;
}

struct status *meta_refresh_own(struct fiber *f, struct meta_client *c)
{
    TRY(meta_wait_ready(f, c));
    return refresh_alone(f, c, false);
}

void meta_listen(struct meta_client *c, struct meta_listener *l)
{
    loop_assert_own(c->loop);
    list_push_back(&c->listeners, &l->link);
}

void meta_unlisten(struct meta_listener *l)
{
    list_unlink(&l->link);
}

bool meta_get(struct meta_client *c, struct slice key, struct slice *out_value,
              uint64_t *out_mod_revision)
{
    loop_assert_own(c->loop);
    const struct omap_entry *e = omap_get(&c->cache, key);
    if (e == NULL) {
        return false;
    }
    if (out_value != NULL) {
        *out_value = omap_entry_value(e);
    }
    if (out_mod_revision != NULL) {
        *out_mod_revision = e->mod_revision;
    }
    return true;
}

bool meta_get_node(struct meta_client *c, struct arena *a, uint64_t node_id,
                   const Sherd__V1__NodeDesc **out_node)
{
    struct slice value;
    void *node;
    if (!meta_get(c, meta_key_in(a, META_PREFIX_NODE, node_id, 8), &value, NULL)) {
        return false;
    }
    struct status *st = pb_unpack(&sherd__v1__node_desc__descriptor, a, value, &node);
    *out_node = status_consume(st) ? NULL : node;
    return true;
}

struct scan_call {
    bool (*fn)(void *ctx, struct slice key, struct slice value, uint64_t mod_revision);
    void *ctx;
};

static bool scan_each(void *ctx, struct omap_entry *e)
{
    struct scan_call *s = ctx;
    return s->fn(s->ctx, omap_entry_key(e), omap_entry_value(e), e->mod_revision);
}

void meta_scan(struct meta_client *c, struct slice prefix,
               bool (*fn)(void *ctx, struct slice key, struct slice value, uint64_t mod_revision),
               void *ctx)
{
    loop_assert_own(c->loop);
    struct scan_call s = {fn, ctx};
    omap_scan_prefix(&c->cache, prefix, scan_each, &s);
}

static struct status *unpack_shared(const void *cache, struct arena *a, struct slice bytes,
                                    void **out)
{
    SCOPED_ARENA(scratch);
    Sherd__V1__ArchiveEntry *e = NULL;
    TRY(pb_unpack(&sherd__v1__archive_entry__descriptor, scratch, bytes, (void **)&e));
    const struct omap_entry *same = omap_get(cache, pb_slice(e->key));
    if (same == NULL || e->base.n_unknown_fields > 0 ||
        !slice_eq(omap_entry_value(same), pb_slice(e->value))) {
        return pb_unpack(e->base.descriptor, a, bytes, out);
    }
    e->key = pb_bytes(omap_entry_key(same));
    e->value = pb_bytes(omap_entry_value(same));
    *out = memcpy(arena_alloc(a, sizeof(*e)), e, sizeof(*e));
    return arena_reserve(a, 0);
}

static void release_cache(void *map)
{
    omap_deinit(map);
}

const struct omap *meta_snapshot(struct meta_client *c, struct arena *a)
{
    struct omap *cache = ARENA_NEW(a, struct omap);
    omap_copy(cache, &c->cache);
    arena_on_free(a, release_cache, cache);
    return cache;
}

void meta_snapshot_scan(const struct omap *snapshot,
                        bool (*fn)(void *ctx, struct slice key, struct slice value,
                                   uint64_t mod_revision),
                        void *ctx)
{
    omap_scan(snapshot, slice_str(""), scan_each, &(struct scan_call){fn, ctx});
}

struct pb_filter catalog_sharing(struct meta_client *c, struct arena *a)
{
    return (struct pb_filter){&sherd__v1__archive_entry__descriptor, unpack_shared,
                              meta_snapshot(c, a)};
}

/* ---- changes ---- */

static uint64_t request_id_make(struct meta_client *c)
{
    uint64_t id = loop_random(c->loop);
    return id == 0 ? 1 : id;
}

struct status *meta_txn(struct fiber *f, struct meta_client *c,
                        const Sherd__V1__MetaTxnRequest *request, bool *out_succeeded,
                        uint64_t *out_revision)
{
    return meta_txn_paged(f, c, request, NULL, out_succeeded, out_revision);
}

struct status *meta_txn_paged(struct fiber *f, struct meta_client *c,
                              const Sherd__V1__MetaTxnRequest *request, struct paged_list *more,
                              bool *out_succeeded, uint64_t *out_revision)
{
    Sherd__V1__MetaTxnRequest copy = *request;
    if (copy.request_id == 0) {
        copy.request_id = request_id_make(c);
    }
    struct arena *a = arena_create(0);
    void *message;
    struct status *st = call_leader(f, c, RPC_META_TXN, &copy, more, META_ATTEMPT_MS, a, &message);
    if (st == NULL) {
        const Sherd__V1__MetaTxnReply *reply = message;
        *out_succeeded = reply->succeeded;
        if (out_revision != NULL) {
            *out_revision = reply->revision;
        }
        if (!reply->succeeded) {
            st = meta_refresh(f, c);
        }
    } else if (status_is(st, STATUS_UNAVAILABLE)) {
        /* One of the tries may have arrived. */
        struct status *unknown = status_new(UNKNOWN_OUTCOME, "metadata change: %s", st->message);
        status_free(st);
        st = unknown;
    }
    arena_destroy(a);
    return st;
}

struct status *meta_allocate(struct fiber *f, struct meta_client *c, enum meta_id_kind kind,
                             uint32_t count, uint64_t *out_first)
{
    Sherd__V1__MetaAllocateRequest request = SHERD__V1__META_ALLOCATE_REQUEST__INIT;
    request.kind = kind;
    request.count = count;
    struct arena *a = arena_create(0);
    void *message;
    struct status *st = meta_call(f, c, RPC_META_ALLOCATE, &request, a, &message);
    if (st == NULL) {
        *out_first = ((Sherd__V1__MetaAllocateReply *)message)->first;
    }
    arena_destroy(a);
    return st;
}

struct status *meta_sequence(struct fiber *f, struct meta_client *c,
                             const Sherd__V1__MetaSequenceRequest *request,
                             Sherd__V1__MetaSequenceReply *out)
{
    Sherd__V1__MetaSequenceRequest copy = *request;
    if (copy.set && copy.request_id == 0) {
        copy.request_id = request_id_make(c);
    }
    struct arena *a = arena_create(0);
    void *message;
    struct status *st = meta_call(f, c, RPC_META_SEQUENCE, &copy, a, &message);
    if (st == NULL) {
        *out = *(const Sherd__V1__MetaSequenceReply *)message;
        out->base = (ProtobufCMessage)PROTOBUF_C_MESSAGE_INIT(out->base.descriptor);
    }
    arena_destroy(a);
    return st;
}

struct status *meta_status(struct fiber *f, struct meta_client *c, struct arena *arena,
                           Sherd__V1__MetaStatusReply **out)
{
    Sherd__V1__MetaStatusRequest request = SHERD__V1__META_STATUS_REQUEST__INIT;
    void *message;
    TRY(meta_call(f, c, RPC_META_STATUS, &request, arena, &message));
    *out = message;
    return NULL;
}

struct status *meta_node_status(struct fiber *f, struct meta_client *c, struct arena *arena,
                                Sherd__V1__MetaStatusReply **out)
{
    Sherd__V1__MetaStatusRequest request = SHERD__V1__META_STATUS_REQUEST__INIT;
    void *message;
    request.only_nodes = true;
    TRY(meta_call(f, c, RPC_META_STATUS, &request, arena, &message));
    if (failpoint(FP_METADATA_NODES)) {
        return status_new(UNKNOWN_OUTCOME, "the answer was lost at a failpoint");
    }
    *out = message;
    return NULL;
}

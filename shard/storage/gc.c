/*
 * Collection of old versions, and wiping of dropped tables.
 *
 * No read is below the watermark W, so of each key everything is garbage that is older than its
 * newest version at or below W, and a tombstone that is that version is garbage too. The leader
 * finds it by a walk over the history (a key without history has no garbage but for nothing) and
 * removes it through the log: replicas stay equal, and entries applied again after a crash bring
 * nothing back that a later one removed.
 *
 * Branches keep more (docs/internals/branches.md): the versions that are visible at a pin (G1), and the
 * tombstones that hide such a version or the rows of a base (G3).
 *
 * A tombstone under the plain key is removed under a lock, so that nobody builds on it meanwhile
 * (W2 would not see the conflict: hence W2's own check of `start` against W).
 */
#include "gc.h"

#include "api/pb.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/scoped.h"
#include "base/store/range.h"
#include "branch/base_records.h"
#include "metadata/site.h"
#include "participant/fences.h"
#include "participant/long_row.h"
#include "participant/piece.h"
#include "pins.h"
#include "warm.h"

#define PAUSE_NS ms_to_ns(5)

enum { HEAVY_ROW_BYTES = 2048 };

struct collecting {
    struct part *p;
    uint64_t watermark;
    struct pins pins;
    struct buf tombstones; /* of the current key: they go unless a row stays under them (G3) */
    struct buf entry;
    size_t count; /* operations in the entry */
    struct lock_owner owner;
    struct buf pos;    /* 'h' key to go on at */
    struct buf warmed; /* 'h' key at which warming has ended; empty: it sets no limit */
    bool is_warm;
    struct slice end; /* of the data keys; empty: that of the shard */
    bool is_end;
    uint64_t row_bytes; /* that the entry removes */
    struct gc_result result;
};

/* Replicas count the keys that an entry removes, and need to be told if their rows are large. */
static void tell_weight(struct buf *entry, size_t keys, uint64_t bytes)
{
    if (bytes >= keys * HEAVY_ROW_BYTES) {
        entry_put_garbage(entry, bytes);
    }
}

/* Between two entries. */
static struct status *give_way(struct fiber *f, struct part *p)
{
    TRY(fiber_sleep(f, PAUSE_NS));
    return p->env->pace != NULL && !p->is_dead ? p->env->pace(f, p->env->ctx) : NULL;
}

static void remove_key(struct collecting *c, struct slice state_key)
{
    if (c->count++ == 0) {
        entry_begin(&c->entry);
    }
    entry_delete(&c->entry, state_key);
}

/* `bytes` is the size of a version in the history, and 0 for the newest. */
static void note_tombstone(struct collecting *c, struct slice state_key, size_t bytes)
{
    buf_put_bytes(&c->tombstones, state_key);
    buf_put_varint(&c->tombstones, bytes);
}

static void remove_version(struct collecting *c, struct slice state_key, size_t bytes)
{
    remove_key(c, state_key);
    c->row_bytes += bytes;
    c->result.removed_versions += bytes != 0;
}

static void decide_tombstones(struct collecting *c, bool are_needed)
{
    struct reader r;
    for (reader_init(&r, buf_slice(&c->tombstones)); reader_left(&r) != 0;) {
        struct slice state_key = read_bytes(&r);
        size_t bytes = read_varint(&r);
        if (are_needed) {
            c->result.kept_bytes += bytes;
        } else {
            remove_version(c, state_key, bytes);
        }
    }
    buf_clear(&c->tombstones);
}

/* All history entries of one key: the iterator stands at its first, and behind its last afterwards.
 */
static struct status *collect_key(struct collecting *c, struct store_iter *it)
{
    struct slice first = store_iter_key(it);
    struct mvcc_view view = mvcc_own_only(part_walk_view(c->p, NULL));
    SCOPED_BUF(key);
    SCOPED_BUF(data);
    buf_put(&key, first.data + 1, first.len - 9);
    struct mvcc_top top;
    TRY(mvcc_top(view, buf_slice(&key), &c->p->scratch, &top));
    pins_advance(&c->pins, buf_slice(&key));
    bool has_base =
        bases_have_key(c->p->state, buf_slice(&key)) && !bug_on(BUG_BRANCH_GC_TOMBSTONE);
    /* The next version is visible until this timestamp. */
    uint64_t until = top.is_buried && !bug_on(BUG_PIECE_GC_UNDER) ? UINT64_MAX /* B15 */
                                                                  : top.version.ts;
    bool is_kept = !top.is_found || (top.is_buried && top.version.is_tombstone);
    if (top.is_found && until <= c->watermark && top.version.is_tombstone && !has_base) {
        /* In use: its history keeps it findable for the next pass. */
        is_kept = piece_is_flying(c->p, buf_slice(&key)) ||
                  lock_try(&c->p->locks, &c->owner, buf_slice(&key), LOCK_UPDATE) == NULL;
        if (!is_kept) {
            mvcc_data_key(&data, buf_slice(&key));
            note_tombstone(c, buf_slice(&data), 0);
        }
    }
    for (;; store_iter_next(it)) {
        struct mvcc_version v;
        bool found = false;
        TRY(mvcc_history_at(&view, it, buf_slice(&key), &v, &found));
        if (!found) {
            decide_tombstones(c, false);
            return NULL;
        }
        size_t bytes = store_iter_key(it).len + store_iter_value(it).len;
        if (is_kept || v.fate == MVCC_VOID) { /* void ones are undo.c's */
            c->result.kept_bytes += bytes;
            continue;
        }
        bool is_recent = until > c->watermark;
        /* A tombstone that stays under the plain key needs a history to be found by. */
        bool is_needed = v.ts > c->watermark || has_base || (is_recent && top.version.is_tombstone);
        if (!is_recent && !pins_hold(&c->pins, v.ts, until)) {
            remove_version(c, store_iter_key(it), bytes);
            TRY(v.form & MVCC_LONG ? long_row_delete(&c->entry, buf_slice(&key), v.row) : NULL);
        } else if (v.is_tombstone && !is_needed) {
            note_tombstone(c, store_iter_key(it), bytes);
        } else {
            decide_tombstones(c, !bug_on(BUG_BRANCH_GC_OVER_PIN));
            c->result.kept_bytes += bytes;
        }
        until = v.ts < until ? v.ts : until;
    }
}

static bool ends_early(const struct collecting *c)
{
    struct slice own_end = buf_slice(&c->p->state->end);
    return c->end.len != 0 && (own_end.len == 0 || slice_cmp(c->end, own_end) < 0);
}

static void history_end(const struct collecting *c, struct buf *out)
{
    mvcc_bound(out, 'h', ends_early(c) ? c->end : buf_slice(&c->p->state->end), true);
}

/* The history from c->pos on, and then the newest versions of its keys. A turn often ends before
 * these do, so c->warmed remembers how far they go. */
static struct status *warm_history(struct fiber *f, struct collecting *c)
{
    struct store *store = c->p->state->store;
    SCOPED_BUF(end);
    SCOPED_BUF(key);
    history_end(c, &end);
    TRY(warm_walk(f, store, buf_slice(&c->pos), buf_slice(&end), SHARD_SCAN_TURN));
    struct warming w = {.is_bulk = true};
    struct store_iter *it = store_iter_create_bulk(store, NULL);
    store_iter_end_at(it, buf_slice(&end));
    store_iter_seek(it, buf_slice(&c->pos));
    buf_clear(&c->warmed);
    for (size_t n = 0, bytes = 0; store_iter_valid(it); store_iter_next(it), n++) {
        struct slice at = store_iter_key(it);
        if (slice_cmp(at, buf_slice(&end)) >= 0 || at.len < 10) {
            break;
        }
        if (n == SHARD_SCAN_TURN || bytes >= SHARD_SCAN_BYTES) {
            buf_put_slice(&c->warmed, at);
            break;
        }
        bytes += store_iter_value(it).len;
        at = slice_make(at.data + 1, at.len - 9);
        if (!slice_eq(at, buf_slice(&key))) {
            buf_clear(&key);
            buf_put_slice(&key, at);
            warming_add_key(&w, 'd', at);
        }
    }
    status_free(store_iter_close(it, NULL)); /* The turn meets the same error. */
    return warming_run(f, store, &w, NULL);
}

static bool is_beyond_warmed(const struct collecting *c, struct slice key)
{
    return c->warmed.len != 0 && slice_cmp(key, buf_slice(&c->warmed)) >= 0;
}

/* One turn's share: fills the entry. */
static struct status *collect_turn(struct collecting *c)
{
    STORE_READS_FOR(STORE_FOR_GC);
    struct buf end = {0};
    history_end(c, &end);
    struct store_iter *it = store_iter_create_bulk(c->p->state->store, NULL);
    store_iter_end_at(it, buf_slice(&end));
    store_iter_seek(it, buf_slice(&c->pos));
    struct status *st = NULL;
    size_t keys = 0;
    while (st == NULL && c->count < SHARD_GC_BATCH &&
           (c->count == 0 || c->entry.len < SHARD_PIECE_BYTES) && keys++ < SHARD_SCAN_TURN) {
        if (!store_iter_valid(it) || slice_cmp(store_iter_key(it), buf_slice(&end)) >= 0) {
            c->is_end = true;
            break;
        }
        if (is_beyond_warmed(c, store_iter_key(it))) {
            break;
        }
        if (store_iter_key(it).len < 10) {
            st = status_new(CORRUPT, "history key of %zu bytes", store_iter_key(it).len);
            break;
        }
        st = collect_key(c, it);
    }
    if (st == NULL && !c->is_end && store_iter_valid(it)) {
        buf_clear(&c->pos);
        buf_put_slice(&c->pos, store_iter_key(it));
    } else if (st == NULL) {
        c->is_end = true;
    }
    buf_deinit(&end);
    return store_iter_close(it, st);
}

/* B14: nobody reads below this, nor has a workspace that did. */
static uint64_t oldest_read(const struct collecting *c)
{
    uint64_t ts = c->watermark;
    LIST_FOREACH(it, &c->p->works)
    {
        const struct work *w = LIST_ITEM(it, struct work, link);
        ts = w->watermark < ts ? w->watermark : ts;
    }
    return ts;
}

/* G4. The pins are known only from `start` to the end of the pass. */
static bool may_be_pinned(const struct collecting *c, struct slice start, const struct pieces *x)
{
    struct slice own_start = buf_slice(&c->p->state->start), own_end = buf_slice(&c->p->state->end);
    return (slice_cmp(own_start, start) < 0 && hull_meets(&x->hull, own_start, start)) ||
           (ends_early(c) && hull_meets(&x->hull, c->end, own_end)) ||
           (pins_hold_hull(&c->pins, &x->hull, x->lowest, x->commit) &&
            !bug_on(BUG_BRANCH_PIECES_SINK));
}

/* B14: without their record, committed pieces count at their stored timestamps. */
static struct status *retire_records(struct fiber *f, struct collecting *c, struct slice start)
{
    struct part *p = c->p;
    if (p->state->pieces == NULL) {
        return NULL;
    }
    TRY(piece_wait_room(f, p));
    uint64_t oldest = oldest_read(c);
    entry_begin(&c->entry);
    for (const struct pieces *x = p->state->pieces; x != NULL && c->entry.len < SHARD_PIECE_BYTES;
         x = x->hh.next) {
        if (x->commit != 0 && x->commit <= oldest && x->undone.count == 0 &&
            !may_be_pinned(c, start, x)) {
            pieces_delete_record(&c->entry, p->env->shard_id, &x->owner);
        }
    }
    return c->entry.len > 1 ? piece_propose(f, p, buf_slice(&c->entry)) : NULL;
}

struct status *gc_pass(struct fiber *f, struct part *p, const Sherd__V1__GcRequest *q,
                       struct gc_result *out)
{
    ASSERT(q->watermark <= p->state->watermark || p->is_dead);
    struct slice start = {0}, own_start = buf_slice(&p->state->start);
    struct collecting c = {.p = p, .watermark = q->watermark};
    if (q->range != NULL) {
        start = pb_slice(q->range->start);
        c.end = pb_slice(q->range->end);
    }
    if (bug_on(BUG_TXN_GC_EARLY) || bug_on(BUG_BRANCH_GC_OWN_WATERMARK)) {
        c.watermark = bug_on(BUG_TXN_GC_EARLY) ? p->high : p->state->watermark;
    }
    pins_init(&c.pins, q->pins, bug_on(BUG_BRANCH_GC_NO_PINS) ? 0 : q->n_pins);
    lock_owner_init(&c.owner, (struct txn_id){0, 0}, 0);
    mvcc_bound(&c.pos, 'h', slice_cmp(start, own_start) > 0 ? start : own_start, false);
    struct status *st = NULL;
    while (st == NULL && !c.is_end) {
        if (p->is_dead || p->is_frozen) {
            st = p->is_dead ? p->env->not_leader(p->env->ctx) : cond_wait(f, &p->thawed);
            continue;
        }
        if (is_beyond_warmed(&c, buf_slice(&c.pos))) {
            buf_clear(&c.warmed);
            c.is_warm = false;
        }
        if (!c.is_warm && store_is_cold(p->state->store)) {
            st = warm_history(f, &c);
            c.is_warm = true;
            continue;
        }
        st = collect_turn(&c);
        if (st == NULL && c.count != 0) {
            tell_weight(&c.entry, c.count, c.row_bytes);
            c.row_bytes = 0;
            fiber_mask(f); /* the locks are given back when the entry's fate is known */
            st = part_propose(f, p, buf_slice(&c.entry));
            fiber_unmask(f);
            c.result.removed_keys += st == NULL ? c.count : 0;
            c.count = 0;
        }
        lock_release_all(&p->locks, &c.owner);
        if (st == NULL && !c.is_end) {
            st = give_way(f, p);
        }
    }
    lock_release_all(&p->locks, &c.owner);
    st = st != NULL ? st : retire_records(f, &c, start);
    pins_deinit(&c.pins);
    buf_deinit(&c.tombstones);
    buf_deinit(&c.entry);
    buf_deinit(&c.pos);
    buf_deinit(&c.warmed);
    *out = c.result;
    return st;
}

/* Behind a split's entry, only some of the replicas would still remove keys of the right half. */
static struct status *await_range(struct fiber *f, struct part *p, struct slice start,
                                  struct slice end)
{
    TRY(part_enter(f, p));
    return state_holds_range(p->state, start, end) ? NULL
                                                   : status_new(MOVED, "the shard was split");
}

/* ---- wiping ---- */

/* An entry is built in one turn, and may have the keys of many small ranges. */
struct wiping {
    struct part *p;
    struct buf entry, pos, limit;
    size_t count, work; /* deleted keys; and these with the seeks, by their weight */
    uint64_t bytes;
    uint64_t site_run;
    bool has_many_ranges; /* Their seeks end in the same blocks, which may be large. */
};

enum {
    MANY_RANGES = 256,
    SEEK_WORK = 2,
    CHUNK_WORK = SHARD_WIPE_BATCH / (SHARD_SCAN_BYTES / SHARD_PIECE_BYTES * SHARD_PIECE_CUTS),
};

static void wiping_deinit(struct wiping *w)
{
    buf_deinit(&w->entry);
    buf_deinit(&w->pos);
    buf_deinit(&w->limit);
}

static struct status *check_run(const struct wiping *w)
{
    return w->site_run != 0 && w->site_run < state_fence(w->p->state, SITE_FENCE_ID)
               ? status_new(CANCELLED, "a later run of the site's job has begun")
               : NULL;
}

static struct status *log_wiped(struct fiber *f, struct wiping *w)
{
    TRY(check_run(w));
    if (w->count != 0) {
        tell_weight(&w->entry, w->count, w->bytes);
    }
    TRY(w->entry.len > 1 ? piece_propose_wipe(f, w->p, buf_slice(&w->entry)) : NULL);
    entry_begin(&w->entry);
    w->count = w->work = w->bytes = 0;
    return NULL;
}

/* Adds the keys from w->pos on, until the entry is full. */
static struct status *wipe_keys(struct wiping *w)
{
    size_t work_each = w->pos.data[0] == 'b' ? CHUNK_WORK : 1;
    struct store *store = w->p->state->store;
    struct store_iter *it =
        w->has_many_ranges ? store_iter_create(store, NULL) : store_iter_create_bulk(store, NULL);
    store_iter_end_at(it, buf_slice(&w->limit));
    for (store_iter_seek(it, buf_slice(&w->pos));
         w->work < SHARD_WIPE_BATCH && store_iter_valid(it) &&
         slice_cmp(store_iter_key(it), buf_slice(&w->limit)) < 0;
         store_iter_next(it)) {
        entry_delete(&w->entry, store_iter_key(it));
        buf_clear(&w->pos);
        buf_put_slice(&w->pos, store_iter_key(it));
        buf_put_u8(&w->pos, 0);
        w->count++;
        w->work += work_each;
        w->bytes += store_iter_value(it).len;
    }
    return store_iter_close(it, NULL);
}

/* Everything of a range in one of the spaces: in batches, or in one step if it is large. */
static struct status *wipe_space(struct fiber *f, struct wiping *w, uint8_t space,
                                 const struct key_span *range)
{
    struct part *p = w->p;
    mvcc_bound(&w->pos, space, range->start, false);
    mvcc_bound(&w->limit, space, range->end, true);
    for (;;) {
        TRY(await_range(f, p, range->start, range->end)); /* It parks only between entries. */
        if (store_range_is_large(p->state->store, buf_slice(&w->pos), buf_slice(&w->limit))) {
            entry_delete_range(&w->entry, buf_slice(&w->pos), buf_slice(&w->limit));
            return log_wiped(f, w);
        }
        w->work += SEEK_WORK;
        TRY(wipe_keys(w));
        if (w->work < SHARD_WIPE_BATCH) {
            return NULL;
        }
        TRY(log_wiped(f, w));
        TRY(give_way(f, p));
    }
}

struct status *gc_wipe(struct fiber *f, struct part *p, const struct key_span *ranges, size_t n,
                       uint64_t site_run)
{
    struct wiping w SCOPED(wiping_deinit) = {.p = p, .site_run = site_run};
    w.has_many_ranges = n >= MANY_RANGES;
    TRY(check_run(&w));
    TRY(bases_delete(f, p, ranges, n));
    entry_begin(&w.entry);
    for (size_t i = 0; i < n; i++) {
        for (const char *space = "hdb"; *space != '\0'; space++) {
            TRY(wipe_space(f, &w, (uint8_t)*space, &ranges[i]));
        }
    }
    TRY(log_wiped(f, &w));
    for (size_t i = 0; i < n; i++) {
        TRY(await_range(f, p, ranges[i].start, ranges[i].end));
    }
    return NULL;
}

/* ---- in the background ---- */

struct gc_task {
    struct replica *replica;
    struct part *part;
    struct arena *arena;           /* of a pass, */
    Sherd__V1__GcRequest *request; /* and in it */
};

static struct gc_task *task_create(struct replica *r)
{
    struct gc_task *t = MEM_NEW(struct gc_task);
    t->replica = r;
    t->part = part_ref(r->part);
    replica_enter(r);
    return t;
}

static void task_end(struct gc_task *t)
{
    part_unref(t->part);
    replica_leave(t->replica);
    arena_destroy(t->arena);
    mem_free(t);
}

static void gc_run(struct fiber *f, struct shard_server *s, void *arg);

static void end_pass(struct replica *r)
{
    r->is_collecting = false;
    cond_broadcast(&r->server->quiet);
    struct gc_task *next = r->next_pass;
    r->next_pass = NULL;
    if (next != NULL && (r->is_closing || r->server->is_stopping)) {
        task_end(next);
    } else if (next != NULL) {
        r->is_collecting = true;
        server_spawn(r->server, gc_run, next);
    }
}

struct status *gc_collect_now(struct fiber *f, struct replica *r, struct part *p,
                              const Sherd__V1__GcRequest *q, struct gc_result *out)
{
    while (r->is_collecting) {
        TRY(cond_wait(f, &r->server->quiet));
    }
    TRY(await_range(f, p, pb_slice(q->range->start), pb_slice(q->range->end)));
    if (r->is_collecting) {
        return status_new(UNAVAILABLE, "the shard has begun another garbage collection");
    }
    r->is_collecting = true;
    struct status *st = gc_pass(f, p, q, out);
    end_pass(r);
    return st;
}

static void gc_run(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)s;
    struct gc_task *t = arg;
    struct gc_result result;
    status_free(gc_pass(f, t->part, t->request, &result)); /* What is left stays for the next. */
    end_pass(t->replica);
    task_end(t);
}

struct status *gc_start(struct replica *r, const Sherd__V1__GcRequest *q)
{
    if (r->part == NULL) {
        return replica_not_leader(r);
    }
    struct gc_task *t = task_create(r);
    t->arena = arena_create(0);
    arena_set_account(t->arena, NULL);
    struct status *st = pb_copy(q, t->arena, (void **)&t->request);
    if (st != NULL) {
        task_end(t);
    } else if (!r->is_collecting) {
        r->is_collecting = true;
        server_spawn(r->server, gc_run, t);
    } else {
        if (r->next_pass != NULL) {
            task_end(r->next_pass);
        }
        r->next_pass = t; /* The watermark may never rise again. */
    }
    return st;
}

static void fences_run(struct fiber *f, struct shard_server *s, void *arg)
{
    (void)s;
    struct gc_task *t = arg;
    status_free(fences_reclaim(f, t->part)); /* What is left stays for the next watermark. */
    t->part->fences.is_reclaiming = false;
    task_end(t);
}

void gc_start_fences(struct replica *r)
{
    if (r->part != NULL && !r->part->fences.is_reclaiming) {
        r->part->fences.is_reclaiming = true;
        server_spawn(r->server, fences_run, task_create(r));
    }
}

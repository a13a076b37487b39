/*
 * See locks.h. The table is an ordered map by key, so that readers can look at spans; a key that
 * nobody holds or wants is not in it. Holds and waits are on two lists each, of their key and of
 * their owner.
 */
#include "locks.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/loop/time_use.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "bounds.h"

static struct lock *lock_of(struct keymap_node *n)
{
    return n == NULL ? NULL : CONTAINER_OF(n, struct lock, node);
}

bool lock_conflicts(enum lock_mode a, enum lock_mode b)
{
    /* PostgreSQL's table of row lock conflicts: bit m set = conflicts with mode m. */
    static const uint8_t table[] = {
        [LOCK_NONE] = 0,
        [LOCK_KEY_SHARE] = 1 << LOCK_UPDATE,
        [LOCK_SHARE] = 1 << LOCK_UPDATE | 1 << LOCK_NO_KEY_UPDATE,
        [LOCK_NO_KEY_UPDATE] = 1 << LOCK_UPDATE | 1 << LOCK_NO_KEY_UPDATE | 1 << LOCK_SHARE,
        [LOCK_UPDATE] =
            1 << LOCK_UPDATE | 1 << LOCK_NO_KEY_UPDATE | 1 << LOCK_SHARE | 1 << LOCK_KEY_SHARE,
    };
    return (table[a] >> b & 1) != 0;
}

void lock_table_init(struct lock_table *t)
{
    *t = (struct lock_table){.next_wait = 1};
    keymap_init(&t->locks);
    keymap_init(&t->reservations);
    list_head_init(&t->ranges);
}

void lock_table_deinit(struct lock_table *t)
{
    ASSERT(keymap_is_empty(&t->locks));
    ASSERT(keymap_is_empty(&t->reservations));
}

void lock_owner_init(struct lock_owner *o, struct txn_id id, uint64_t start)
{
    *o = (struct lock_owner){.id = id, .start = start};
    list_head_init(&o->holds);
    list_head_init(&o->waits);
    list_head_init(&o->reservations);
    cond_init(&o->changed);
}

static struct lock *lock_get_in(struct keymap *map, struct slice key, bool is_reservation)
{
    struct lock *l = lock_of(keymap_find(map, key));
    if (l == NULL) {
        l = mem_alloc(sizeof(*l) + key.len);
        memcpy(l->key, key.data, key.len);
        l->node.key = slice_make(l->key, key.len);
        l->awaited_ns = l->keep_ms = 0;
        l->is_overdue = false;
        l->is_reservation = is_reservation;
        list_head_init(&l->holds);
        list_head_init(&l->queue);
        keymap_insert(map, &l->node);
    }
    return l;
}

static struct lock *lock_get(struct lock_table *t, struct slice key)
{
    return lock_get_in(&t->locks, key, false);
}

static void lock_tidy(struct lock_table *t, struct lock *l)
{
    if (list_is_empty(&l->holds) && list_is_empty(&l->queue)) {
        keymap_erase(l->is_reservation ? &t->reservations : &t->locks, &l->node);
        mem_free(l);
    }
}

struct lock_hold *lock_hold_in(const struct lock *l, const struct lock_owner *o)
{
    LIST_FOREACH(it, &l->holds)
    {
        struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
        if (h->owner == o) {
            return h;
        }
    }
    return NULL;
}

struct lock_hold *lock_hold_of(struct lock_table *t, const struct lock_owner *o, struct slice key)
{
    struct lock *l = lock_of(keymap_find(&t->locks, key));
    return l == NULL ? NULL : lock_hold_in(l, o);
}

const struct lock *lock_find(const struct lock_table *t, struct slice key)
{
    return lock_of(keymap_find(&t->locks, key));
}

enum lock_mode lock_mode_of_txn(const struct lock *l, const struct lock_owner *o)
{
    enum lock_mode mode = LOCK_NONE;
    LIST_FOREACH(it, &l->holds)
    {
        const struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
        if (h->mode > mode &&
            (h->owner == o || (o->first_run != 0 && !h->owner->is_gone &&
                               txn_id_eq(lock_owner_txn(h->owner), lock_owner_txn(o))))) {
            mode = h->mode;
        }
    }
    return mode;
}

bool lock_is_wanted(const struct lock_table *t, struct slice key)
{
    return keymap_find(&t->locks, key) != NULL;
}

static bool blocked_by_holds(const struct lock *l, const struct lock_owner *o, enum lock_mode mode)
{
    LIST_FOREACH(it, &l->holds)
    {
        if (lock_blocks(LIST_ITEM(it, struct lock_hold, of_lock), o, mode)) {
            return true;
        }
    }
    return false;
}

/* A request that fits the holders passes the waiters, each of them SHARD_LOCK_PASSES times at most. */
static bool passes_queue(struct lock *l, const struct lock_owner *o, enum lock_mode mode)
{
    LIST_FOREACH(it, &l->queue)
    {
        struct lock_wait_item *w = LIST_ITEM(it, struct lock_wait_item, of_lock);
        if (w->owner != o && lock_conflicts(w->mode, mode)) {
            if (w->passed == SHARD_LOCK_PASSES) {
                return false;
            }
            w->passed++;
        }
    }
    return true;
}

static void move_to_end(struct lock_hold *h)
{
    h->changed_at = h->owner->newest_since;
    list_unlink(&h->of_owner);
    list_push_back(&h->owner->holds, &h->of_owner);
}

void lock_note(struct lock_hold *h, enum lock_mode mode, uint64_t seq)
{
    if (h->since[mode] != 0) {
        return;
    }
    h->since[mode] = (uint32_t)seq;
    if (h->since[mode] > h->owner->newest_since) {
        h->owner->newest_since = h->since[mode];
    }
    move_to_end(h);
}

/* Gives the lock: a new hold, or the stronger mode for the one there is. */
static struct lock_hold *grant(struct lock *l, struct lock_owner *o, enum lock_mode mode)
{
    struct lock_hold *h = lock_hold_in(l, o);
    if (l->is_reservation ? h == NULL : mode >= LOCK_NO_KEY_UPDATE) {
        l->awaited_ns = l->keep_ms = 0;
        l->is_overdue = false;
    }
    if (h == NULL) {
        h = MEM_NEW(struct lock_hold);
        h->lock = l;
        h->owner = o;
        h->mode = mode;
        h->changed_at = o->newest_since;
        list_push_back(&l->holds, &h->of_lock);
        list_push_back(l->is_reservation ? &o->reservations : &o->holds, &h->of_owner);
        o->hold_count += !l->is_reservation;
    } else if (mode > h->mode) {
        /* A weaker lock let others write the row (KEY SHARE): look at it again. */
        h->is_judged = h->is_judged && h->mode >= LOCK_SHARE;
        h->mode = mode;
        if (!l->is_reservation) {
            move_to_end(h);
        }
    }
    return h;
}

static void wait_end(struct lock_table *t, struct lock_wait_item *w, enum lock_wait_state state)
{
    list_unlink(&w->of_lock);
    list_unlink(&w->of_owner);
    w->state = state;
    t->wait_count--;
    fiber_wake(w->fiber);
}

/* Hands the lock to everybody at the head of the queue that can have it now. */
static void pump(struct lock_table *t, struct lock *l)
{
    unsigned blocked = 0; /* modes that somebody earlier in the queue still waits for */
    LIST_FOREACH_SAFE(it, next, &l->queue)
    {
        struct lock_wait_item *w = LIST_ITEM(it, struct lock_wait_item, of_lock);
        bool is_blocked = blocked_by_holds(l, w->owner, w->mode);
        for (int m = LOCK_KEY_SHARE; !is_blocked && m <= LOCK_UPDATE; m++) {
            is_blocked = (blocked >> m & 1) != 0 && lock_conflicts((enum lock_mode)m, w->mode);
        }
        if (!is_blocked) {
            w->hold = w->is_optional && !l->is_reservation ? NULL : grant(l, w->owner, w->mode);
            if (w->mode >= LOCK_NO_KEY_UPDATE) {
                l->awaited_ns = loop_now_ns(fiber_loop(w->fiber));
            }
            wait_end(t, w, LOCK_GRANTED);
        } else {
            blocked |= 1u << w->mode;
            if (w->mode == LOCK_UPDATE) {
                break;
            }
        }
    }
    lock_tidy(t, l);
}

void lock_wait_fail(struct lock_table *t, struct lock_wait_item *w, enum lock_wait_state state)
{
    struct lock *l = w->lock;
    wait_end(t, w, state);
    pump(t, l); /* who came behind may go on */
}

void lock_count_wait(struct fiber *f, const struct lock_wait_item *w)
{
    static _Thread_local struct metric *waits;
    if (waits == NULL) {
        waits = metric_histogram("sherd_row_lock_wait_seconds", NULL,
                                 "Waits for row locks and reservations, counted when they end");
    }
    metric_observe_us(waits, (loop_now_ns(fiber_loop(f)) - w->since_ns) / 1000);
}

/* Another session's owner that holds the lock. If there is none, its pid is 0. */
static const struct lock_owner *blocker_of(const struct lock_wait_item *w)
{
    static const struct lock_owner nobody;
    if (w->state != LOCK_WAITING) {
        return &nobody;
    }
    const struct lock_hold *strongest = NULL;
    LIST_FOREACH(it, &w->lock->holds)
    {
        const struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
        if (h->owner->pid != w->owner->pid && (strongest == NULL || h->mode > strongest->mode)) {
            strongest = h;
        }
    }
    return strongest != NULL ? strongest->owner : &nobody;
}

static struct status *wait_here(struct fiber *f, struct lock_table *t, struct lock_wait_item *w,
                                uint64_t timeout_ms)
{
    WAITS_FOR(f, TIME_LOCK, blocker_of(w)->pid);
    uint64_t outer = fiber_deadline(f);
    uint64_t limit = timeout_ms != 0 ? loop_clock_ns(fiber_loop(f)) + ms_to_ns(timeout_ms) : 0;
    bool is_ours = limit != 0 && (outer == 0 || limit < outer);
    if (is_ours) {
        fiber_set_deadline(f, limit);
    }
    struct status *st = NULL;
    while (w->state == LOCK_WAITING && st == NULL) {
        st = fiber_park(f);
    }
    lock_count_wait(f, w);
    if (is_ours) {
        fiber_set_deadline(f, outer);
    }
    if (w->state == LOCK_GRANTED) {
        status_free(st);
        return NULL;
    }
    if (w->state == LOCK_WAITING) {
        lock_wait_fail(t, w, LOCK_DROPPED);
        if (is_ours && status_is(st, STATUS_TIMEOUT)) {
            status_free(st);
            return status_sql(TIMEOUT, "55P03", "canceling statement due to lock timeout");
        }
        return st;
    }
    status_free(st);
    if (w->state == LOCK_DEADLOCK) {
        return status_hint(status_sql(CONFLICT, "40P01", "deadlock detected"),
                           "Run the transaction again; take locks in the same order everywhere.");
    }
    return status_sql(CONFLICT, "40001",
                      "could not serialize access: the transaction's locks were lost");
}

struct lock_hold *lock_try(struct lock_table *t, struct lock_owner *o, struct slice key,
                           enum lock_mode mode)
{
    struct lock *l = lock_of(keymap_find(&t->locks, key));
    if (l != NULL) {
        struct lock_hold *h = lock_hold_in(l, o);
        if (h != NULL && h->mode >= mode && !h->is_imposed) {
            return h;
        }
        if (blocked_by_holds(l, o, mode) ||
            (lock_mode_of_txn(l, o) == LOCK_NONE && !passes_queue(l, o, mode))) {
            return NULL;
        }
    } else {
        l = lock_get(t, key);
    }
    return grant(l, o, mode);
}

struct lock_hold *lock_keep(struct lock_table *t, struct lock_owner *o, struct slice key,
                            enum lock_mode mode, bool is_write)
{
    struct lock_hold *h = grant(lock_get(t, key), o, mode);
    h->is_kept_write = is_write;
    return h;
}

void lock_note_version(struct lock_hold *h)
{
    if (h->first_ts != 0) {
        return;
    }
    h->first_ts = h->newest_ts + 1;
    LIST_FOREACH(it, &h->lock->holds)
    {
        const struct lock_hold *kept = LIST_ITEM(it, struct lock_hold, of_lock);
        if (lock_keeps_for(kept->owner, h->owner) && !kept->owner->is_gone && kept->first_ts != 0 &&
            kept->first_ts < h->first_ts) {
            h->first_ts = kept->first_ts;
        }
    }
}

void lock_impose(struct lock_table *t, struct lock_owner *o, struct slice key, enum lock_mode mode,
                 uint64_t seq)
{
    struct lock *l = lock_get(t, key);
    struct lock_hold *h = grant(l, o, mode);
    h->is_imposed = true;
    h->is_judged = false;
    lock_note(h, mode, seq);
    LIST_FOREACH(it, &o->waits)
    { /* as a holder it goes first */
        struct lock_wait_item *w = LIST_ITEM(it, struct lock_wait_item, of_owner);
        if (w->lock == l) {
            list_unlink(&w->of_lock);
            list_push_front(&l->queue, &w->of_lock);
        }
    }
}

struct status *lock_not_available(void)
{
    return status_sql(TIMEOUT, "55P03", "could not obtain lock on row");
}

/* An upgrade passes all waiters, except earlier upgrades that do not wait for it. It may have to wait for
 * their locks, so passing them would make a deadlock. */
static struct list *place_of_upgrade(struct lock *l, enum lock_mode held)
{
    LIST_FOREACH(it, &l->queue)
    {
        const struct lock_wait_item *w = LIST_ITEM(it, struct lock_wait_item, of_lock);
        if (w->place != 0 || lock_conflicts(held, w->mode)) {
            return it;
        }
    }
    return &l->queue;
}

void lock_enqueue(struct fiber *f, struct lock_table *t, struct lock *l, struct lock_wait_item *w)
{
    w->lock = l;
    w->state = LOCK_WAITING;
    w->number = t->next_wait++;
    w->since_ns = loop_now_ns(fiber_loop(f));
    w->fiber = f;
    enum lock_mode held = lock_mode_of_txn(l, w->owner);
    if (held != LOCK_NONE) {
        w->place = 0;
        list_insert_before(place_of_upgrade(l, held), &w->of_lock);
    } else {
        w->place = w->owner->place != 0 ? w->owner->place : w->number;
        struct list *next = &l->queue;
        while (next->prev != &l->queue &&
               LIST_ITEM(next->prev, struct lock_wait_item, of_lock)->place > w->place) {
            next = next->prev;
        }
        list_insert_before(next, &w->of_lock);
    }
    w->owner->place = 0;
    list_push_back(&w->owner->waits, &w->of_owner);
    t->wait_count++;
    deadlock_check(t, w);
}

struct status *lock_acquire(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                            struct slice key, enum lock_mode mode, enum lock_wait wait,
                            uint64_t timeout_ms, struct lock_hold **out_hold)
{
    struct lock_hold *h = lock_try(t, o, key, mode);
    if (h != NULL) {
        *out_hold = h;
        return NULL;
    }
    if (wait == LOCK_SKIP) {
        *out_hold = NULL;
        return NULL;
    }
    if (wait == LOCK_NOWAIT) {
        return lock_not_available();
    }
    struct lock_wait_item w = {.owner = o, .mode = mode};
    lock_enqueue(f, t, lock_get(t, key), &w);
    TRY(wait_here(f, t, &w, timeout_ms));
    *out_hold = w.hold;
    return NULL;
}

/* ---- reservations ---- */

struct status *lock_park_until(struct fiber *f, const struct lock_wait_item *w, uint64_t until_ns)
{
    const struct lock_owner *blocker = blocker_of(w); /* A writer has reservations too. */
    WAITS_FOR(f, blocker->hold_count == 0 ? TIME_RESERVATION : TIME_LOCK, blocker->pid);
    uint64_t outer = fiber_deadline(f);
    bool is_ours = outer == 0 || until_ns < outer;
    fiber_set_deadline(f, is_ours ? until_ns : outer);
    struct status *st = fiber_park(f);
    fiber_set_deadline(f, outer);
    if (is_ours && status_is(st, STATUS_TIMEOUT)) {
        status_free(st);
        return NULL;
    }
    return st;
}

bool lock_is_reserved(const struct lock_table *t, const struct lock_owner *o, struct slice key)
{
    if (keymap_is_empty(&t->reservations)) {
        return false;
    }
    const struct lock *l = lock_of(keymap_find(&t->reservations, key));
    return l != NULL && lock_hold_in(l, o) == NULL;
}

struct lock_hold *lock_grant_reservation(struct lock_table *t, struct lock_owner *o,
                                         struct slice key, enum lock_mode mode)
{
    return grant(lock_get_in(&t->reservations, key, true), o, mode);
}

void lock_drop_range(struct lock_table *t, struct lock_hold *h)
{
    if (h->range != NULL) {
        list_unlink(&h->range->link);
        t->range_count--;
        mem_free(h->range);
        h->range = NULL;
    }
}

struct status *lock_reserve_guard(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                                  struct slice key, uint64_t until_ns)
{
    struct lock *l = lock_get_in(&t->reservations, key, true);
    if (list_is_empty(&l->holds) || lock_hold_in(l, o) != NULL) {
        (void)grant(l, o, LOCK_UPDATE);
        return NULL;
    }
    struct lock_wait_item w = {.lock = l,
                               .owner = o,
                               .mode = LOCK_UPDATE,
                               .state = LOCK_WAITING,
                               .number = t->next_wait++,
                               .since_ns = loop_now_ns(fiber_loop(f)),
                               .fiber = f,
                               .is_optional = o->guard_until_ns == 0};
    list_push_back(&l->queue, &w.of_lock);
    list_push_back(&o->waits, &w.of_owner);
    t->wait_count++;
    deadlock_check(t, &w);
    struct status *st = NULL;
    while (w.state == LOCK_WAITING && st == NULL) {
        struct lock_hold *h = LIST_ITEM(l->holds.next, struct lock_hold, of_lock);
        uint64_t now = loop_clock_ns(fiber_loop(f));
        uint64_t next = now + ms_to_ns(1000); /* The holder may change without waking this one. */
        if (until_ns != 0 && now >= until_ns) {
            break;
        }
        if (h->owner->guard_until_ns != 0 && now >= h->owner->guard_until_ns) {
            lock_release(t, h);
        } else {
            st = lock_park_until(f, &w, until_ns != 0 && until_ns < next ? until_ns : next);
        }
    }
    lock_count_wait(f, &w);
    if (w.state == LOCK_WAITING) {
        lock_wait_fail(t, &w, LOCK_DROPPED);
    }
    return st;
}

void lock_unreserve(struct lock_table *t, const struct lock_owner *o, struct slice key)
{
    const struct lock *l = lock_of(keymap_find(&t->reservations, key));
    struct lock_hold *h = l != NULL ? lock_hold_in(l, o) : NULL;
    if (h != NULL) {
        lock_release(t, h);
    }
}

/* ---- holds ---- */

void lock_set_write(struct lock_table *t, struct lock_hold *h, bool is_write)
{
    if (h->is_write != is_write) {
        h->is_write = is_write;
        t->write_count += is_write ? 1 : (size_t)-1;
    }
}

void lock_set_pending(struct lock_table *t, struct lock_owner *o, uint64_t pending, bool is_closing)
{
    bool was = o->pending != 0 || o->is_closing;
    bool is = pending != 0 || is_closing;
    if (was != is) {
        t->pending_count += is ? 1 : (size_t)-1;
    }
    o->pending = pending;
    o->is_closing = is_closing;
    cond_broadcast(&o->changed);
}

void lock_release(struct lock_table *t, struct lock_hold *h)
{
    ASSERT(!h->is_write);
    struct lock *l = h->lock;
    h->owner->hold_count -= !l->is_reservation;
    h->owner->reserved_count -= h->is_taken;
    if (l->is_reservation) {
        lock_drop_range(t, h);
    }
    list_unlink(&h->of_lock);
    list_unlink(&h->of_owner);
    mem_free(h->row);
    mem_free(h);
    pump(t, l);
}

enum lock_mode lock_noted_mode(const struct lock_hold *h)
{
    enum lock_mode mode = LOCK_UPDATE;
    while (mode != LOCK_NONE && h->since[mode] == 0) {
        mode--;
    }
    return mode;
}

void lock_undo_one(struct lock_table *t, struct lock_hold *h, uint64_t to_seq)
{
    for (int m = LOCK_KEY_SHARE; m <= LOCK_UPDATE; m++) {
        if (h->since[m] > to_seq) {
            h->since[m] = 0;
        }
    }
    if (!h->is_write && lock_noted_mode(h) != h->mode) {
        lock_step_back(t, h);
    }
}

void lock_step_back(struct lock_table *t, struct lock_hold *h)
{
    enum lock_mode mode = lock_noted_mode(h);
    if (mode == LOCK_NONE) {
        lock_release(t, h);
        return;
    }
    h->mode = mode;
    if (mode < LOCK_NO_KEY_UPDATE) { /* the row is kept for writers (judge) */
        mem_free(h->row);
        h->row = NULL;
        h->row_len = 0;
    }
    pump(t, h->lock);
}

struct list *lock_changed_since(struct lock_owner *o, uint64_t to_seq)
{
    /* A request that failed may have left a mode unnoted, and an imposed lock arrives between
     * requests, so neither marks where that part begins. */
    struct list *first = &o->holds;
    for (; first->prev != &o->holds; first = first->prev) {
        const struct lock_hold *h = LIST_ITEM(first->prev, struct lock_hold, of_owner);
        if (h->changed_at <= to_seq && lock_noted_mode(h) == h->mode && !h->is_imposed) {
            break;
        }
    }
    return first;
}

void lock_undo(struct lock_table *t, struct lock_owner *o, uint64_t to_seq)
{
    for (struct list *it = lock_changed_since(o, to_seq), *next = it->next; it != &o->holds;
         it = next, next = it->next) {
        lock_undo_one(t, LIST_ITEM(it, struct lock_hold, of_owner), to_seq);
    }
}

void lock_leave(struct lock_table *t, struct lock_owner *o)
{
    while (!list_is_empty(&o->waits)) {
        lock_wait_fail(t, LIST_ITEM(o->waits.next, struct lock_wait_item, of_owner), LOCK_DROPPED);
    }
    while (!list_is_empty(&o->reservations)) {
        lock_release(t, LIST_ITEM(o->reservations.next, struct lock_hold, of_owner));
    }
    o->is_gone = o->has_left = true;
}

bool lock_release_some(struct lock_table *t, struct lock_owner *o, size_t max)
{
    for (size_t i = 0; i < max && !list_is_empty(&o->holds); i++) {
        struct lock_hold *h = LIST_ITEM(o->holds.next, struct lock_hold, of_owner);
        lock_set_write(t, h, false);
        lock_release(t, h);
    }
    return list_is_empty(&o->holds);
}

void lock_release_all(struct lock_table *t, struct lock_owner *o)
{
    lock_leave(t, o);
    (void)lock_release_some(t, o, SIZE_MAX);
    lock_set_pending(t, o, 0, false);
    o->is_gone = false;
}

/* The first lock of the span, and the next one within it. */
static struct lock *span_first(const struct lock_table *t, const struct key_span *span)
{
    if (span->is_point) {
        return lock_of(keymap_find(&t->locks, span->start));
    }
    struct lock *l = lock_of(keymap_at_or_above(&t->locks, span->start));
    return l != NULL && (span->end.len == 0 || slice_cmp(l->node.key, span->end) < 0) ? l : NULL;
}

static struct lock *span_next(const struct lock *l, const struct key_span *span)
{
    if (span->is_point) {
        return NULL;
    }
    struct lock *n = lock_of(keymap_next(&l->node));
    return n != NULL && (span->end.len == 0 || slice_cmp(n->node.key, span->end) < 0) ? n : NULL;
}

struct lock_hold *lock_find_pending_write(const struct lock_table *t, const struct key_span *span,
                                          uint64_t ts, enum pending_for who,
                                          const struct lock_owner *self)
{
    if (t->pending_count == 0) {
        return NULL;
    }
    for (struct lock *l = span_first(t, span); l != NULL; l = span_next(l, span)) {
        LIST_FOREACH(it, &l->holds)
        {
            struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
            if (h->owner != self && h->is_write && lock_is_pending(h->owner, ts, who)) {
                return h;
            }
        }
    }
    return NULL;
}

struct lock_owner *lock_find_pending(const struct lock_table *t, const struct key_span *span,
                                     uint64_t ts, enum pending_for who,
                                     const struct lock_owner *self)
{
    const struct lock_hold *h = lock_find_pending_write(t, span, ts, who, self);
    return h != NULL ? h->owner : NULL;
}

struct lock_owner *lock_find_ending(const struct lock_table *t, struct slice key, uint64_t ts,
                                    const struct lock_owner *self)
{
    const struct lock *l = lock_of(keymap_find(&t->locks, key));
    if (l == NULL) {
        return NULL;
    }
    LIST_FOREACH(it, &l->holds)
    {
        struct lock_owner *o = LIST_ITEM(it, struct lock_hold, of_lock)->owner;
        bool is_ending = o->pending != 0 ? o->pending <= ts || o->is_known_committed
                                         : o->validated != 0 && o->validated <= ts && !o->is_gone;
        if (o != self && is_ending) {
            return o;
        }
    }
    return NULL;
}

bool lock_has_writer(const struct lock_table *t, struct slice key, const struct lock_owner *self)
{
    const struct lock *l = span_first(t, &(struct key_span){.start = key, .is_point = true});
    if (l != NULL) {
        LIST_FOREACH(it, &l->holds)
        {
            const struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
            bool is_own = self != NULL && (h->owner == self || lock_keeps_for(h->owner, self));
            if ((h->is_write || h->is_kept_write) && !is_own) {
                return true;
            }
        }
    }
    return false;
}

bool lock_has_foreign_write(const struct lock_table *t, const struct key_span *span,
                            const struct lock_owner *self)
{
    if (t->write_count == 0) {
        return false;
    }
    for (struct lock *l = span_first(t, span); l != NULL; l = span_next(l, span)) {
        LIST_FOREACH(it, &l->holds)
        {
            const struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
            if (h->owner != self && h->is_write && !h->owner->is_gone) {
                return true;
            }
        }
    }
    return false;
}

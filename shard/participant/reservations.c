/* See reservations.h. */
#include "reservations.h"

#include "base/mem.h"
#include "bounds.h"

enum {
    RANGES_MAX = 1024,      /* in a shard; each write is compared with all of them */
    OWNER_HOLDS_MAX = 2048, /* reservations of one transaction in a shard */
    POLITE_WAITS = 2,       /* then a request keeps its spans while it waits, lest it starve */
    WAITS_MAX = 256,        /* of one request */
    PLACE_TURNS_MAX = 16,   /* of the loop, for which a request expects a rival to run */
};

/* ---- who is in the way ---- */

static struct lock *lock_at(struct keymap_node *n)
{
    return n == NULL ? NULL : CONTAINER_OF(n, struct lock, node);
}

/* The longest-standing holder of the lock that the owner would have to wait for; or NULL. */
static struct lock_hold *rival_in(const struct lock *l, const struct lock_owner *o,
                                  enum lock_mode mode)
{
    LIST_FOREACH(it, &l->holds)
    {
        struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
        if (lock_blocks(h, o, mode)) {
            return h;
        }
    }
    return NULL;
}

static bool is_below_end(struct slice key, struct slice end)
{
    return end.len == 0 || slice_cmp(key, end) < 0;
}

static bool overlaps(const struct lock_range *r, const struct key_span *span)
{
    struct slice start = r->hold->lock->node.key;
    return is_below_end(span->start, slice_make(r->end, r->end_len)) &&
           (span->is_point ? slice_cmp(start, span->start) <= 0 : is_below_end(start, span->end));
}

static bool contains(const struct lock_range *r, const struct key_span *span)
{
    struct slice end = slice_make(r->end, r->end_len);
    return overlaps(r, span) && slice_cmp(r->hold->lock->node.key, span->start) <= 0 &&
           (span->is_point || end.len == 0 ||
            (span->end.len != 0 && slice_cmp(span->end, end) <= 0));
}

/* Whether the owner has a reservation or a row lock that makes this one needless. */
static bool is_covered(const struct lock_table *t, const struct lock_owner *o,
                       const struct key_span *span, enum lock_mode mode)
{
    const struct lock *row = span->is_point ? lock_at(keymap_find(&t->locks, span->start)) : NULL;
    if (row != NULL && lock_mode_of_txn(row, o) >= LOCK_SHARE) {
        return true;
    }
    if (list_is_empty(&o->reservations)) {
        return false;
    }
    LIST_FOREACH(it, &t->ranges)
    {
        const struct lock_range *r = LIST_ITEM(it, struct lock_range, link);
        if (r->hold->owner == o && r->hold->mode >= mode && contains(r, span)) {
            return true;
        }
    }
    return false;
}

/* The reservation of the span's first key, or that of a range which overlaps the span; or NULL. */
static struct lock *find_ahead(const struct lock_table *t, const struct lock_owner *o,
                               const struct key_span *span, enum lock_mode mode)
{
    struct lock *l = lock_at(keymap_find(&t->reservations, span->start));
    const struct lock_hold *own = l != NULL ? lock_hold_in(l, o) : NULL;
    if (l != NULL && (rival_in(l, o, mode) != NULL || (own == NULL && !list_is_empty(&l->queue)))) {
        return l;
    }
    if (own != NULL && own->is_taken && own->mode >= mode && span->is_point) {
        return NULL; /* Ranges that have come since are waiting for this owner. */
    }
    LIST_FOREACH(it, &t->ranges)
    {
        const struct lock_range *r = LIST_ITEM(it, struct lock_range, link);
        if (r->hold->owner != o && lock_conflicts(r->hold->mode, mode) && overlaps(r, span)) {
            return r->hold->lock;
        }
    }
    return NULL;
}

/* The first lock of the map within the span that has a rival; or NULL. */
static struct lock *find_within(const struct keymap *map, const struct lock_owner *o,
                                const struct key_span *span, enum lock_mode mode)
{
    struct lock *l = lock_at(span->is_point ? keymap_find(map, span->start)
                                            : keymap_at_or_above(map, span->start));
    for (int seen = 0; l != NULL && seen < SHARD_SCAN_TURN; seen++) {
        if (!span->is_point && !is_below_end(l->node.key, span->end)) {
            break;
        }
        const struct lock_hold *rival = rival_in(l, o, mode);
        if (rival != NULL && (l->is_reservation ? rival->is_taken : !l->is_overdue)) {
            return l;
        }
        l = span->is_point ? NULL : lock_at(keymap_next(&l->node));
    }
    return NULL;
}

/* The lock to wait for next. *out_is_within: it lies within a span, and no reservation is ahead. */
static struct lock *find_blocker(const struct lock_table *t, const struct lock_owner *o,
                                 const struct key_span *spans, size_t n, enum lock_mode mode,
                                 bool is_holding, bool *out_is_within)
{
    struct lock *within = NULL;
    for (size_t i = 0; i < n; i++) {
        bool is_own = is_covered(t, o, &spans[i], mode);
        struct lock *ahead = is_own ? NULL : find_ahead(t, o, &spans[i], mode);
        if (ahead != NULL) {
            *out_is_within = false;
            return ahead;
        }
        if (within == NULL && !spans[i].is_point && (!is_own || is_holding)) {
            within = find_within(&t->reservations, o, &spans[i], mode);
        }
        within = within != NULL ? within : find_within(&t->locks, o, &spans[i], LOCK_SHARE);
    }
    *out_is_within = true;
    return within;
}

bool reservation_is_blocked(const struct lock_table *t, const struct lock_owner *o,
                            const struct key_span *span, enum lock_mode mode)
{
    bool is_within = false;
    return find_blocker(t, o, span, 1, mode, false, &is_within) != NULL;
}

/* ---- waiting ---- */

/* Returns how much longer to wait for the lock's first rival. The wait may end meanwhile. */
static uint32_t ask_about(struct fiber *f, const struct lock_wait_item *w,
                          const struct optional_wait *wait, const struct lock_owner *holder,
                          uint32_t awaited_ms)
{
    const struct lock *l = w->lock;
    if (wait->ask == NULL || txn_id_is_none(holder->id) || l->node.key.len < GATE_KEY_BYTES) {
        return awaited_ms < SHARD_RESERVE_HOLDER_MS ? SHARD_RESERVE_HOLDER_MS - awaited_ms : 0;
    }
    Sherd__V1__CoordinatorQuery q = SHERD__V1__COORDINATOR_QUERY__INIT;
    q.awaited = !l->is_reservation                  ? SHERD__V1__AWAITED__AWAITED_WRITE
                : l->node.key.len == GATE_KEY_BYTES ? SHERD__V1__AWAITED__AWAITED_GATE
                                                    : SHERD__V1__AWAITED__AWAITED_RESERVATION;
    q.awaited_ms = awaited_ms;
    q.awaited_id = get_u32(l->key);
    return wait->ask(f, wait->ctx, holder, &q);
}

/* A holder that has lost one reservation of rows will not be saved by its others. */
static void revoke(struct lock_table *t, struct lock_hold *h)
{
    struct lock_owner *o = h->owner;
    bool is_gate = h->lock->node.key.len == GATE_KEY_BYTES;
    lock_release(t, h);
    LIST_FOREACH_SAFE(it, next, &o->reservations)
    {
        struct lock_hold *other = LIST_ITEM(it, struct lock_hold, of_owner);
        if (!is_gate && other->is_taken) {
            lock_release(t, other);
        }
    }
}

/* The time that the holder was given is over. It gets more, or else loses its reservation. If it holds
 * a row lock, optional waits for that lock end from then on. */
static void review_holder(struct fiber *f, struct lock_table *t, struct lock_wait_item *w,
                          const struct optional_wait *wait, uint64_t now)
{
    struct lock *l = w->lock;
    struct lock_hold *h = rival_in(l, w->owner, w->mode);
    uint64_t since = l->awaited_ns;
    uint32_t awaited_ms = (uint32_t)((now - since) / ms_to_ns(1));
    l->keep_ms = awaited_ms + SHARD_RESERVE_ASK_MS; /* Other waiters do not ask at the same time. */
    if (h == NULL) {
        return; /* Only an earlier waiter is in the way. */
    }
    struct txn_id id = h->owner->id;
    uint32_t keep_ms = ask_about(f, w, wait, h->owner, awaited_ms);
    h = w->state == LOCK_WAITING ? rival_in(l, w->owner, w->mode) : NULL;
    if (h == NULL || !txn_id_eq(h->owner->id, id) || l->awaited_ns != since) {
        return;
    }
    l->keep_ms = awaited_ms + keep_ms;
    if (keep_ms == 0 && l->is_reservation) {
        revoke(t, h);
    } else if (keep_ms == 0) {
        l->is_overdue = true;
    }
}

/* Half of the time up to the fiber's deadline is left for the request itself. */
static uint64_t end_of_waiting(struct fiber *f, uint64_t timeout_ms)
{
    uint64_t now = loop_clock_ns(fiber_loop(f)), deadline = fiber_deadline(f);
    bool has_timeout = timeout_ms != 0 && timeout_ms < SHARD_RESERVE_QUEUE_MS;
    uint64_t most = ms_to_ns(has_timeout ? timeout_ms : SHARD_RESERVE_QUEUE_MS);
    return now + (deadline > now && (deadline - now) / 2 < most ? (deadline - now) / 2 : most);
}

/* Waits in the lock's queue. *out_goes_on is false if the request is to wait no more. A reservation
 * is granted at the end of the wait, and a row lock is not. */
static struct status *wait_for(struct fiber *f, struct lock_table *t, struct lock *l,
                               struct lock_wait_item *w, struct optional_wait *wait,
                               bool *out_goes_on)
{
    struct loop *loop = fiber_loop(f);
    wait->until_ns = wait->waited ? wait->until_ns : end_of_waiting(f, wait->timeout_ms);
    wait->waited = true;
    w->mode = l->is_reservation ? w->mode : LOCK_SHARE;
    w->is_optional = true;
    lock_enqueue(f, t, l, w);
    struct status *st = NULL;
    bool is_overdue = false;
    while (w->state == LOCK_WAITING && st == NULL && !wait->timed_out && !is_overdue) {
        uint64_t now = loop_clock_ns(loop);
        if (l->awaited_ns == 0 || l->awaited_ns > now) {
            l->awaited_ns = now;
        }
        uint64_t due =
            l->awaited_ns + ms_to_ns(l->keep_ms != 0 ? l->keep_ms : SHARD_RESERVE_ASK_MS);
        uint64_t recheck = now + ms_to_ns(SHARD_RESERVE_RECHECK_MS); /* The holder may change. */
        recheck = recheck < wait->until_ns ? recheck : wait->until_ns;
        is_overdue = l->is_overdue;
        wait->timed_out = now >= wait->until_ns;
        if (now >= due && !is_overdue && !wait->timed_out) {
            review_holder(f, t, w, wait, now);
            st = fiber_check(f);
        } else if (!is_overdue && !wait->timed_out) {
            st = lock_park_until(f, w, due < recheck ? due : recheck);
        }
    }
    lock_count_wait(f, w);
    *out_goes_on = st == NULL && (w->state == LOCK_GRANTED || is_overdue);
    if (w->state == LOCK_WAITING) {
        lock_wait_fail(t, w, LOCK_DROPPED);
    }
    return st;
}

/* The key of the queue in which a request has reached the head. */
struct place {
    struct buf key;
    bool is_held;
    int turns; /* for which it has been kept since the last wait */
};

static void leave_place(struct lock_table *t, const struct lock_owner *o, struct place *place)
{
    struct lock *l =
        place->is_held ? lock_at(keymap_find(&t->reservations, buf_slice(&place->key))) : NULL;
    struct lock_hold *h = l != NULL ? lock_hold_in(l, o) : NULL;
    if (h != NULL && !h->is_taken) {
        lock_release(t, h);
    }
    place->is_held = false;
}

/* Gives up the place that the request has, unless it only waits for the writer of that very key. */
static struct status *move_to(struct fiber *f, struct lock_table *t, struct lock *l,
                              struct lock_wait_item w, struct place *place,
                              struct optional_wait *wait, bool *out_goes_on)
{
    if (!slice_eq(l->node.key, buf_slice(&place->key))) {
        leave_place(t, w.owner, place);
    }
    if (l->is_reservation) {
        buf_clear(&place->key);
        buf_put_slice(&place->key, l->node.key);
        place->is_held = true;
    }
    return wait_for(f, t, l, &w, wait, out_goes_on);
}

/* ---- readers ---- */

static void widen(struct lock_table *t, struct lock_hold *h, const struct key_span *span)
{
    if (h->range != NULL ? contains(h->range, span) : t->range_count >= RANGES_MAX) {
        return;
    }
    lock_drop_range(t, h);
    h->range = mem_alloc(sizeof(*h->range) + span->end.len);
    h->range->hold = h;
    h->range->end_len = span->end.len;
    (void)slice_copy(h->range->end, span->end);
    list_push_back(&t->ranges, &h->range->link);
    t->range_count++;
}

void reservation_take_free(struct lock_table *t, struct lock_owner *o, const struct key_span *spans,
                           size_t n, enum lock_mode mode)
{
    for (size_t i = 0; i < n && o->reserved_count < OWNER_HOLDS_MAX; i++) {
        if (is_covered(t, o, &spans[i], mode) || find_ahead(t, o, &spans[i], mode) != NULL) {
            continue;
        }
        struct lock_hold *h = lock_grant_reservation(t, o, spans[i].start, mode);
        o->reserved_count += !h->is_taken;
        h->is_taken = true;
        if (!spans[i].is_point) {
            widen(t, h, &spans[i]);
        }
    }
}

/* Q4. A reader that gives way goes on with a row that is about to change, and fails. So two kinds of
 * request go before it, which ask out of order and may be lost already: one that upgrades a shared
 * reservation, and one of a replay, which has kept the locks of its later statements. */
static enum lock_yield yield_of(const struct lock *l, const struct lock_owner *o,
                                enum lock_mode mode)
{
    if (mode != LOCK_UPDATE) {
        return YIELDS_AS_SHARER;
    }
    bool is_upgrade = l->is_reservation && lock_hold_in(l, o) != NULL;
    bool is_replay = !txn_id_eq(lock_owner_txn(o), o->id);
    return is_upgrade || is_replay ? YIELDS_AS_WRITER : YIELDS_LAST;
}

/* Whether the rival has only reached the head of a higher key's queue, and is about to run. It may need
 * this request's key too. If both moved, they would change queues for ever, so the lower one stays.
 * It stays only for a few turns, since the rival may still be waiting for the answer of a router. */
static bool keeps_place(const struct place *place, const struct lock *l,
                        const struct lock_hold *rival)
{
    return place->is_held && l->is_reservation && rival != NULL && !rival->is_taken &&
           list_is_empty(&rival->owner->waits) && place->turns < PLACE_TURNS_MAX &&
           slice_cmp(buf_slice(&place->key), l->node.key) < 0;
}

struct status *reservation_take(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                                const struct key_span *spans, size_t n, enum lock_mode mode,
                                struct optional_wait *wait)
{
    bool is_gate = n == 1 && spans[0].start.len == GATE_KEY_BYTES;
    struct place place = {0};
    struct status *st = NULL;
    bool goes_on = true, is_within = false;
    int waits = 0, within_waits = 0;
    while (goes_on && waits < WAITS_MAX) {
        struct lock *l =
            find_blocker(t, o, spans, n, mode, within_waits > POLITE_WAITS, &is_within);
        if (l == NULL) {
            break;
        }
        if (is_within && ++within_waits > POLITE_WAITS) {
            reservation_take_free(t, o, spans, n, mode);
        }
        if (keeps_place(&place, l, rival_in(l, o, mode))) {
            place.turns++;
            st = fiber_yield(f);
            goes_on = st == NULL;
        } else {
            struct lock_wait_item w = {.owner = o,
                                       .mode = mode,
                                       .yields = is_gate ? YIELDS_AT_GATE : yield_of(l, o, mode)};
            waits++;
            place.turns = 0;
            st = move_to(f, t, l, w, &place, wait, &goes_on);
        }
        goes_on &= !o->has_left;
    }
    if (st == NULL && !o->has_left && !wait->timed_out) {
        reservation_take_free(t, o, spans, n, mode);
    }
    leave_place(t, o, &place);
    buf_deinit(&place.key);
    return st;
}

/* ---- writers ---- */

static bool is_of_claim(const struct lock_hold *h)
{
    return h != NULL && h->is_taken && (h->mode == LOCK_KEY_SHARE || h->mode == LOCK_NO_KEY_UPDATE);
}

enum lock_mode reservation_exclusive(const struct lock_table *t, const struct lock_owner *o,
                                     struct slice key)
{
    const struct lock *l = lock_at(keymap_find(&t->reservations, key));
    return l != NULL && is_of_claim(lock_hold_in(l, o)) ? LOCK_NO_KEY_UPDATE : LOCK_UPDATE;
}

static struct lock *find_reader(const struct lock_table *t, const struct lock_owner *o,
                                struct slice key)
{
    struct key_span point = {.start = key, .is_point = true};
    enum lock_mode mode = reservation_exclusive(t, o, key);
    struct lock *l = find_ahead(t, o, &point, mode);
    if (l == NULL || !is_covered(t, o, &point, LOCK_UPDATE)) {
        return l;
    }
    /* Q3: a row lock with SKIP LOCKED or NOWAIT passes the readers of that very row, so the write waits. */
    const struct lock_hold *h = slice_eq(l->node.key, key) ? rival_in(l, o, mode) : NULL;
    return h != NULL && h->is_taken && h->range == NULL && !lock_has_writer(t, key, NULL) ? l
                                                                                          : NULL;
}

bool reservation_stops_writer(const struct lock_table *t, const struct lock_owner *o,
                              struct slice key)
{
    return !keymap_is_empty(&t->reservations) && find_reader(t, o, key) != NULL;
}

struct status *reservation_pass(struct fiber *f, struct lock_table *t, struct lock_owner *o,
                                struct slice key, struct optional_wait *wait)
{
    struct lock_wait_item w = {
        .owner = o, .mode = reservation_exclusive(t, o, key), .yields = YIELDS_AS_WRITER};
    struct place place = {0};
    struct status *st = NULL;
    struct lock *l = NULL;
    bool goes_on = true;
    for (int waits = 0; goes_on && waits < WAITS_MAX && (l = find_reader(t, o, key)) != NULL;
         waits++) {
        st = move_to(f, t, l, w, &place, wait, &goes_on);
        goes_on &= !o->has_left;
    }
    leave_place(t, o, &place);
    buf_deinit(&place.key);
    return st;
}

/* Life of a participant, its workspaces, and the waits that all requests share: see part.h. */
#include "part.h"

#include "api/rpc.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/loop/time_use.h"
#include "bounds.h"
#include "branch/overlay_work.h"
#include "fences.h"
#include "in_place.h"
#include "journal/journal.h"
#include "kept.h"
#include "migrations/staged_commits.h"
#include "piece.h"
#include "reserve.h"

#define TICK_NS ms_to_ns(250)

static void tick(struct timer *t);
static void forget_fire(struct timer *t);

static void end_cursor(struct task *t)
{
    mvcc_cursor_close(&CONTAINER_OF(t, struct part, cursor_end)->cursor);
}

struct mvcc_view part_walk_view(struct part *p, const struct work *w)
{
    struct mvcc_view view = part_view(p, w);
    bool is_small = w != NULL && w->pieces == NULL && w->owner.hold_count < SHARD_WALK_LOCKS;
    if (p->is_dead || (is_small && p->cursor.lookups == NULL)) {
        return view;
    }
    if (p->cursor_applied != p->state->bytes_applied) {
        p->cursor_applied = p->state->bytes_applied;
        mvcc_cursor_close(&p->cursor);
    }
    loop_defer(p->env->loop, &p->cursor_end);
    view.cursor = &p->cursor;
    return view;
}

static struct part *part_create(const struct part_env *env, struct shard_state *state,
                                uint64_t term)
{
    struct part *p = MEM_NEW(struct part);
    p->env = env;
    p->state = state;
    p->term = term;
    p->refs = 1;
    p->next_number = 1;
    gate_init(&p->serving);
    cond_init(&p->thawed);
    list_head_init(&p->works);
    list_head_init(&p->large);
    list_head_init(&p->flights);
    list_head_init(&p->journals);
    cond_init(&p->landed);
    cond_init(&p->unreferenced);
    list_head_init(&p->undecided);
    decisions_init(&p->decisions);
    lock_table_init(&p->locks);
    kept_init(p);
    rtc_init(&p->rtc, 0);
    p->cursor_end.run = end_cursor;
    p->tick.fire = tick;
    p->forget_timer.fire = forget_fire;
    return p;
}

struct part *part_shadow(const struct part_env *env, struct shard_state *state)
{
    struct part *p = part_create(env, state, 0);
    rtc_raise_floor(&p->rtc, UINT64_MAX); /* it judges no commits: nothing is to be remembered */
    p->is_serving = true;
    gate_open(&p->serving);
    return p;
}

struct status *part_begin(const struct part_env *env, struct shard_state *state, uint64_t term,
                          struct part **out)
{
    struct part *p = part_create(env, state, term);
    struct status *st = prepared_load(p);
    st = st != NULL ? st : kept_recover(p);
    if (st != NULL) {
        part_end(p);
        part_unref(p);
        return st;
    }
    *out = p;
    return NULL;
}

void part_serve(struct part *p, uint64_t low)
{
    if (p->is_dead || p->is_serving) {
        return;
    }
    if (!bug_on(BUG_TXN_NO_LOW)) {
        rtc_raise_floor(&p->rtc, low);
    }
    part_raise_written(p, low); /* all of earlier terms is below it */
    p->newest_move = low > p->newest_move ? low : p->newest_move;
    p->is_serving = true;
    staged_commits_drop(p);
    fences_show(p);
    part_tidy(p);
    LIST_FOREACH(it, &p->works) /* Their coordinator may have failed with the last leader. */
    {
        struct work *w = LIST_ITEM(it, struct work, link);
        if (w->state == WORK_PREPARED) {
            p->env->orphan(p->env->ctx, w);
        }
    }
    gate_open(&p->serving);
}

void part_tidy(struct part *p)
{
    if (p->env->tidy != NULL && p->is_serving && !p->is_dead) {
        p->env->tidy(p->env->ctx);
    }
}

struct part *part_ref(struct part *p)
{
    p->refs++;
    return p;
}

void part_unref(struct part *p)
{
    if (p == NULL) {
        return;
    }
    cond_broadcast(&p->unreferenced);
    if (--p->refs > 0) {
        return;
    }
    ASSERT(p->is_dead);
    lock_table_deinit(&p->locks);
    rtc_deinit(&p->rtc);
    struct poisoned *x, *tmp;
    HASH_ITER(hh, p->poisoned, x, tmp)
    {
        HASH_DEL(p->poisoned, x);
        mem_free(x);
    }
    mvcc_scratch_deinit(&p->scratch);
    buf_deinit(&p->entry);
    mem_free(p->forgets);
    recent_deinit(&p->recent);
    conflicts_deinit(&p->conflicts);
    fences_deinit(p);
    journal_free_all(p);
    mem_free(p);
}

static void release_rest(struct fiber *f, void *arg)
{
    struct work *w = arg;
    struct part *p = w->part;
    do {
        (void)status_consume(fiber_yield(f)); /* nobody cancels it */
    } while (!lock_release_some(&p->locks, &w->owner, SHARD_RELEASE_TURN));
    work_unref(w);
    part_unref(p);
}

void part_release_locks(struct part *p, struct work *w)
{
    if (w->announced.holders != 0 && !p->is_dead) { /* The next leader may still commit it. */
        p->env->holders->release(p->env->ctx, w);
    }
    lock_leave(&p->locks, &w->owner);
    bool is_rest = !lock_release_some(&p->locks, &w->owner, SHARD_RELEASE_TURN);
    lock_set_pending(&p->locks, &w->owner, 0, false);
    if (is_rest) { /* its reference goes with the last lock */
        part_ref(p);
        fiber_spawn(p->env->loop, FIBER_STACK_SMALL, release_rest, w);
    } else {
        work_unref(w);
    }
}

/* Out of all tables; locks go on to the next. */
static void detach(struct part *p, struct work *w)
{
    if (w->state == WORK_GONE) {
        return;
    }
    if (w->attempt != 0) {
        p->prepared_count--;
    }
    ASSERT(p->is_dead || !in_place_is_undecided(w));
    in_place_reveal(w);
    w->state = WORK_GONE;
    piece_detach(p, w);
    if (w->number != 0) {
        HASH_DELETE(by_number, p->by_number, w);
    }
    HASH_DELETE(by_id, p->by_id, w);
    list_unlink(&w->link);
    part_release_locks(p, w);
}

/* What the transactions of this part hold, into the node's gauges. */
static void show(struct part *p, int64_t works, int64_t locks, int64_t bytes)
{
    struct part_gauges *g = p->env->gauges;
    if (g == NULL) {
        return;
    }
    metric_add(g->works, works - p->shown_works);
    metric_add(g->locks, locks - p->shown_locks);
    metric_add(g->bytes, bytes - p->shown_bytes);
    metric_add(g->prepared, p->prepared_count - p->shown_prepared);
    p->shown_prepared = p->prepared_count;
    p->shown_works = works;
    p->shown_locks = locks;
    p->shown_bytes = bytes;
}

void part_end(struct part *p)
{
    if (p->is_dead) {
        return;
    }
    p->is_dead = true;
    loop_defer_cancel(&p->cursor_end);
    mvcc_cursor_close(&p->cursor);
    timer_stop(&p->tick);
    timer_stop(&p->forget_timer);
    decisions_end(&p->decisions);
    while (!list_is_empty(&p->works)) {
        detach(p, LIST_ITEM(p->works.next, struct work, link));
    }
    kept_end(p);
    show(p, 0, 0, 0);
    fences_show(p);
    gate_open(&p->serving);
    cond_broadcast(&p->thawed);
    cond_broadcast(&p->landed);
    cond_broadcast(&p->unreferenced);
}

struct status *part_enter(struct fiber *f, struct part *p)
{
    while (!p->is_dead && (!p->is_serving || p->is_frozen)) {
        TRY(p->is_serving ? cond_wait(f, &p->thawed) : gate_wait(f, &p->serving));
    }
    return p->is_dead ? p->env->not_leader(p->env->ctx) : NULL;
}

struct status *part_confirm(struct fiber *f, struct part *p)
{
    if (!p->is_dead && p->env->lease_valid(p->env->ctx)) {
        return NULL;
    }
    if (!p->is_dead) {
        TRY(p->env->confirm(f, p->env->ctx));
    }
    return p->is_dead ? p->env->not_leader(p->env->ctx) : NULL;
}

void part_raise(struct part *p, const struct key_span *span, uint64_t ts)
{
    piece_raise(p, span, ts);
    if (span->is_point) {
        rtc_raise_point(&p->rtc, span->start, ts);
    } else {
        rtc_raise_range(&p->rtc, span->start, span->end, ts);
    }
}

void part_raise_high(struct part *p, uint64_t ts)
{
    if (ts > p->high) {
        p->high = ts;
    }
}

static void raise_newest_write(struct part *p, uint64_t ts)
{
    part_raise_high(p, ts);
    p->newest_write = ts > p->newest_write ? ts : p->newest_write;
    p->written_ns = loop_now_ns(p->env->loop);
}

void part_raise_written(struct part *p, uint64_t ts)
{
    raise_newest_write(p, ts);
    recent_raise_floor(&p->recent, ts);
}

void part_note_written(struct part *p, const struct work *w, uint64_t ts)
{
    conflicts_note_commit(&p->conflicts, w->id, w->coordinator_node, ts);
    if (w->pieces != NULL || w->writes.count > RECENT_NOTES_MAX / 4) {
        part_raise_written(p, ts);
        return;
    }
    raise_newest_write(p, ts);
    for (struct keymap_node *n = keymap_first(&w->writes); n != NULL; n = keymap_next(n)) {
        recent_note(&p->recent, n->key, ts, w->number);
    }
}

struct status *part_wait_pending(struct fiber *f, struct part *p, const struct key_span *span,
                                 uint64_t ts, const struct work *self, enum pending_for who)
{
    while (!p->is_dead) {
        struct lock_owner *o =
            lock_find_pending(&p->locks, span, ts, who, self != NULL ? &self->owner : NULL);
        if (o == NULL && part_has_large(p)) {
            TRY(piece_find_pending(p, span, ts, who, self, &o));
        }
        if (o == NULL) {
            return NULL;
        }
        struct work *w = CONTAINER_OF(o, struct work, owner);
        /* I6: who is in flight waits for what is pending at less, never for an open lock. */
        ASSERT(self == NULL || self->state != WORK_IN_FLIGHT ||
               (o->pending != 0 && o->pending < self->flying_ts) ||
               bug_on(BUG_TXN_EARLY_COMMIT_TS));
        if (w->state == WORK_PREPARED) {
            p->env->orphan(p->env->ctx, w);
        }
        WAITS_FOR(f, TIME_LOCK, o->pid);
        TRY(cond_wait(f, &o->changed)); /* every change wakes; the owner may be gone by then */
    }
    return p->env->not_leader(p->env->ctx);
}

static struct work *find_unsettled(struct part *p, uint64_t ts)
{
    LIST_FOREACH(it, &p->works)
    {
        struct work *w = LIST_ITEM(it, struct work, link);
        if ((w->state == WORK_IN_FLIGHT && w->flying_ts <= ts) ||
            (w->attempt != 0 && w->commit_ts <= ts)) {
            return w;
        }
    }
    return NULL;
}

struct status *part_wait_settled(struct fiber *f, struct part *p, uint64_t ts)
{
    while (!p->is_dead) {
        struct work *w = find_unsettled(p, ts);
        if (w == NULL) {
            return NULL;
        }
        if (w->state == WORK_PREPARED) {
            p->env->orphan(p->env->ctx, w);
        }
        decisions_flush(p);
        TRY(cond_wait(f, &w->owner.changed)); /* every change wakes; it may be gone by then */
    }
    return p->env->not_leader(p->env->ctx);
}

bool part_touches(const struct work *w, struct slice key)
{
    LIST_FOREACH(it, &w->owner.holds)
    {
        if (slice_cmp(LIST_ITEM(it, struct lock_hold, of_owner)->lock->node.key, key) >= 0) {
            return true;
        }
    }
    LIST_FOREACH(it, &w->owner.waits)
    {
        if (slice_cmp(LIST_ITEM(it, struct lock_wait_item, of_owner)->lock->node.key, key) >= 0) {
            return true;
        }
    }
    for (size_t i = 0; i < w->span_count; i++) {
        const struct work_span *s = &w->spans[i];
        if (s->is_point ? slice_cmp(s->start, key) >= 0
                        : s->end.len == 0 || slice_cmp(s->end, key) > 0) {
            return true;
        }
    }
    return piece_touches(w, key);
}

bool part_is_irreplaceable(const struct work *w)
{
    /* The replay of a large transaction needs the lock history, which no change preserves (M6). */
    if (w->state == WORK_KEPT) {
        return w->history_restarts != 0;
    }
    /* The locks that intents and claims stand for cannot be handed over. */
    bool is_costly = w->pieces != NULL && (w->owner.first_run != 0 ||
                                           large_of(w->pieces)->bytes > SHARD_PIECES_COSTLY);
    /* A commit that has begun may not have reached the log yet, or may need another attempt. */
    bool is_at_risk = w->state == WORK_OPEN || w->state == WORK_IN_FLIGHT ||
                      (w->state == WORK_PREPARED && !w->is_handle_dead);
    return (is_costly || w->cannot_rerun) && is_at_risk;
}

struct work *part_find_irreplaceable(struct part *p, struct slice from)
{
    LIST_FOREACH(it, &p->works)
    {
        struct work *w = LIST_ITEM(it, struct work, link);
        /* What a request reads is recorded only when it ends, so it may touch anything until then. */
        size_t flying = w->pieces != NULL ? large_of(w->pieces)->flying : 0;
        bool is_affected = from.len == 0 || (size_t)w->refs > 1 + flying || part_touches(w, from);
        if (part_is_irreplaceable(w) && is_affected) {
            return w;
        }
    }
    LIST_FOREACH(it, &p->kept.keepers)
    {
        struct work *keeper = LIST_ITEM(it, struct work, link);
        if (part_is_irreplaceable(keeper)) {
            return keeper;
        }
    }
    return NULL;
}

struct status *part_spare(struct fiber *f, struct part *p, struct slice from, uint64_t limit_ms)
{
    uint64_t now = loop_clock_ns(p->env->loop), all = ms_to_ns(SHARD_SPARE_ALL_MS);
    if (p->spare_number == 0 || now - p->spare_asked_ns > all) {
        p->spare_number = p->next_number; /* the one before has succeeded, or given up asking */
    }
    p->spare_asked_ns = now;
    uint64_t outer = fiber_deadline(f), limit = now + ms_to_ns(limit_ms);
    bool is_ours = outer == 0 || limit < outer, keeps_out = false, keeps_out_all = false;
    if (is_ours) {
        fiber_set_deadline(f, limit);
    }
    struct status *st = NULL;
    for (bool has_waited = false; st == NULL && !p->is_dead; has_waited = true) {
        struct work *w = part_find_irreplaceable(p, from);
        if (w == NULL) {
            p->spare_number = p->keeps_out_from_ns = 0;
            break;
        }
        if (!keeps_out && w->number >= p->spare_number && now >= p->keeps_out_from_ns) {
            /* All that were here at first have ended, but there may always be another. */
            keeps_out = true;
            p->keeping_out++;
            /* A delay that gets only the rest of the time cannot show that it does not help. */
            p->keeps_out_from_ns = has_waited ? 0 : now + all;
        }
        if (keeps_out && !keeps_out_all && !w->cannot_rerun) {
            keeps_out_all = true;
            p->keeping_out_all++;
        }
        part_note_awaited(p, &w->owner);
        bool is_only_busy = w->state != WORK_KEPT && from.len != 0 && !part_touches(w, from);
        /* Every change wakes; w may be gone by then. */
        st = cond_wait(f, is_only_busy ? &p->unreferenced : &w->owner.changed);
    }
    p->keeping_out -= keeps_out;
    p->keeping_out_all -= keeps_out_all;
    fiber_set_deadline(f, outer);
    if (is_ours && status_is(st, STATUS_TIMEOUT)) {
        status_free(st);
        st = status_new(CONFLICT, "shard %llu has transactions that cannot be run again",
                        (unsigned long long)p->env->shard_id);
    }
    return p->is_dead && st == NULL ? p->env->not_leader(p->env->ctx) : st;
}

struct status *part_admit(struct fiber *f, struct part *p, const Sherd__V1__TxnRef *ref)
{
    if (p->keeping_out == 0 || ref == NULL) {
        return NULL;
    }
    /* A replay is not delayed, because the change may be waiting for it to end. */
    bool may_grow_large =
        p->keeping_out_all > 0 && ref->first_run != 0 && ref->handle == NULL && ref->replays == 0;
    if (!ref->cannot_rerun && !may_grow_large) {
        return NULL;
    }
    /* A workspace that gets its flag only now may be lost, and its router must learn of that. */
    const struct work *w = ref->handle != NULL ? part_find_by_id(p, txn_id_from(ref->id)) : NULL;
    if (ref->handle != NULL && (w == NULL || w->cannot_rerun)) {
        return NULL;
    }
    uint64_t give_up = loop_clock_ns(p->env->loop) + ms_to_ns(2 * SHARD_SPARE_MS);
    while (!p->is_dead && p->keeping_out > 0 && loop_clock_ns(p->env->loop) < give_up) {
        TRY(fiber_sleep(f, ms_to_ns(2)));
    }
    return NULL;
}

/* ---- workspaces ---- */

struct txn_id txn_id_from(const Sherd__V1__TxnId *id)
{
    return id == NULL ? (struct txn_id){0, 0} : (struct txn_id){id->incarnation, id->counter};
}

struct status *part_gone(void)
{
    return status_hint(
        status_sql(CONFLICT, "40001",
                   "could not serialize access: the transaction's workspace is gone"),
        "The shard's leader changed, or the transaction sent no heartbeats for too long. Run it "
        "again.");
}

struct status *part_check_open(const struct part *p, const struct work *w)
{
    if (p->is_dead) {
        return p->env->not_leader(p->env->ctx);
    }
    return w->state == WORK_OPEN ? NULL : part_gone();
}

struct work *part_find_by_id(struct part *p, struct txn_id id)
{
    struct work *w = NULL;
    HASH_FIND(by_id, p->by_id, &id, sizeof(id), w);
    return w;
}

struct status *part_find(struct part *p, struct txn_id id, const Sherd__V1__Handle *handle,
                         struct work **out)
{
    *out = NULL;
    if (handle == NULL || handle->number == 0) {
        return NULL;
    }
    if (handle->term > p->term) {
        return p->env->not_leader(p->env->ctx); /* L3 */
    }
    if (handle->term < p->term || handle->group != p->env->shard_id) {
        return NULL;
    }
    struct work *w = NULL;
    HASH_FIND(by_number, p->by_number, &handle->number, sizeof(handle->number), w);
    if (w != NULL && txn_id_eq(w->id, id) && !w->is_handle_dead) {
        *out = w;
    }
    return NULL;
}

static void adopt(struct part *p, struct work *w)
{
    w->number = p->next_number++;
    w->began_ns = loop_now_ns(p->env->loop);
    w->term = p->term;
    w->epoch = p->state->epoch;
    HASH_ADD(by_number, p->by_number, number, sizeof(w->number), w);
    HASH_ADD(by_id, p->by_id, id, sizeof(w->id), w);
    list_push_back(&p->works, &w->link);
    w->last_used_ns = loop_now_ns(p->env->loop);
    if (!timer_is_armed(&p->tick)) {
        timer_start(p->env->loop, &p->tick, TICK_NS);
    }
}

static struct work *open_workspace(struct part *p, const Sherd__V1__TxnRef *ref)
{
    struct txn_id id = txn_id_from(ref->id);
    struct work *earlier = ref->replays != 0
                               ? part_find_by_id(p, (struct txn_id){id.incarnation, ref->replays})
                               : NULL;
    if (earlier != NULL && earlier->state == WORK_OPEN) {
        part_drop(p, earlier); /* The replay has overtaken its Rollback. */
    }
    struct work *w = work_create(p, id, ref->start);
    w->isolation = (int)ref->isolation;
    w->coordinator_node = ref->coordinator_node;
    w->owner.first_run = ref->first_run;
    adopt(p, w);
    return w;
}

struct status *part_workspace(struct part *p, const Sherd__V1__TxnRef *ref, bool is_write,
                              struct work **out)
{
    struct txn_id id = txn_id_from(ref->id);
    if (txn_id_is_none(id)) {
        return status_new(INVALID, "a transaction without an id");
    }
    if (state_is_fenced(p->state, id.incarnation)) {
        return status_new(CONFLICT, "this router's transactions are fenced");
    }
    struct work *w = NULL;
    if (ref->handle != NULL && ref->handle->number != 0) {
        TRY(part_find(p, id, ref->handle, &w));
        if (w == NULL) {
            return part_gone();
        }
    } else {
        /* W1: first contact. What is left of an earlier one (its reply was lost) goes; a workspace
         * that has done nothing but read is as good as new. */
        struct poisoned *x = NULL;
        HASH_FIND(hh, p->poisoned, &id, sizeof(id), x);
        if (x != NULL) { /* X4 */
            return part_gone();
        }
        w = part_find_by_id(p, id);
        if (w != NULL && (w->state != WORK_OPEN || w->seq != 0 || w->busy.is_held)) {
            if (w->state != WORK_OPEN || !is_write) {
                return part_gone();
            }
            part_finish(p, w);
            w = NULL;
        }
        if (w == NULL) {
            w = open_workspace(p, ref);
        }
    }
    if (ref->start > w->start) {
        w->start = ref->start; /* a new statement of READ COMMITTED, or refreshed elsewhere; spans
                                  have their own */
    }
    if (w->owner.start == 0) { /* a reservation may come before the snapshot */
        w->owner.start = ref->start;
    }
    w->owner.deadlock_timeout_ms = ref->deadlock_timeout_ms;
    w->owner.pid = ref->pid;
    w->statement = ref->statement;
    w->cannot_rerun |= ref->cannot_rerun;
    w->replays = ref->replays;
    w->repeats_claims = ref->repeats_claims;
    w->request_start = ref->start;
    w->last_used_ns = loop_now_ns(p->env->loop);
    *out = w;
    return NULL;
}

void part_drop(struct part *p, struct work *w)
{
    if (w->state != WORK_GONE && w->attempt == 0) {
        kept_take_over(p, w);
    }
    part_finish(p, w);
}

void part_finish(struct part *p, struct work *w)
{
    if (w->state == WORK_GONE) {
        return;
    }
    if (w->attempt != 0) { /* PREPARED is durable: only Finalize ends it */
        w->is_handle_dead = true;
        if (w->state == WORK_IN_FLIGHT) {
            w->state = WORK_PREPARED;
        }
        if (w->state == WORK_PREPARED) {
            lock_set_pending(&p->locks, &w->owner, w->commit_ts, false);
        }
        return;
    }
    detach(p, w);
}

void part_end_prepared(struct part *p, struct work *w)
{
    if (w->state == WORK_FINISHING) {
        in_place_reveal(w);
        p->prepared_count--;
        w->attempt = 0;
        part_drop(p, w);
    }
}

void part_handle(const struct part *p, struct work *w, struct arena *a, Sherd__V1__Handle **out)
{
    Sherd__V1__Handle *h = arena_alloc(a, sizeof(*h));
    sherd__v1__handle__init(h);
    h->group = p->env->shard_id;
    h->term = w->term;
    h->number = w->number;
    w->is_announced = true;
    *out = h;
}

/* What the key holds, now that nobody else can change it (KEY SHARE: can only delete it no more).
 * An own piece may be undone: that is looked at anew each time. */
static void judge(struct lock_hold *h, const struct mvcc_top *top)
{
    const struct mvcc_version *v = &top->version;
    h->newest_ts = v->ts;
    h->newest_live = top->is_found && !v->is_tombstone;
    h->newest_moved = v->is_moved;
    h->newest_len = (uint32_t)v->row.len;
    h->is_buried = top->is_buried;
    h->is_judged = v->fate != MVCC_OWN && !h->is_imposed;
    mem_free(h->row);
    h->row = NULL;
    h->row_len = 0;
    if (h->newest_live && h->mode >= LOCK_NO_KEY_UPDATE && v->row.len <= SHARD_ROW_KEPT &&
        (v->form & MVCC_LONG) == 0) {
        h->row = mem_alloc(v->row.len + 1);
        memcpy(h->row, v->row.data, v->row.len);
        h->row_len = (uint32_t)v->row.len;
    }
}

/* The table has granted the lock. out->work: somebody has it outside of the table (B9, B10).
 * *out_again: it has fetched the key's base row instead. */
static struct status *look_once(struct fiber *f, struct work *w, struct lock_hold *h,
                                enum lock_mode mode, struct piece_lock *out, bool *out_again)
{
    struct part *p = w->part;
    struct slice key = h->lock->node.key;
    *out_again = false;
    while (!piece_is_quiet(p) && piece_is_flying(p, key)) {
        TRY(cond_wait(f, &p->landed));
        TRY(part_check_open(p, w));
    }
    bool is_sure = !part_has_large(p) || (!h->is_imposed && lock_noted_mode(h) >= mode);
    if (is_sure && h->is_judged && h->mode >= LOCK_SHARE) {
        return NULL;
    }
    struct mvcc_top top;
    struct mvcc_view view = part_walk_view(p, w);
    view.undecided = bug_on(BUG_PLACE_NOT_HIDDEN) ? NULL : view.undecided;
    bool knows_base = h->is_judged && h->newest_ts == 0;
    TRY(overlay_top(f, w, knows_base ? mvcc_own_only(view) : view, key, &top, out_again));
    if (*out_again) {
        return NULL;
    }
    if (!top.is_found && w->epoch != p->state->epoch && !state_holds(p->state, key)) {
        /* A split has taken the key, and with it the base that may have its row. */
        part_drop(p, w);
        return part_gone();
    }
    bool is_as_judged = knows_base && !top.is_found;
    top.is_found |= is_as_judged && h->newest_live;
    if (is_sure || !piece_find_lock(p, w, key, &top, mode, out)) {
        out->work = NULL;
        if (!is_as_judged) {
            judge(h, &top);
        }
    }
    return NULL;
}

static struct status *look_under(struct fiber *f, struct work *w, struct lock_hold *h,
                                 enum lock_mode mode, struct piece_lock *out)
{
    for (bool again = true; again;) {
        TRY(look_once(f, w, h, mode, out, &again));
    }
    return NULL;
}

static bool is_idle(const struct work *w)
{
    return w->state == WORK_OPEN && w->refs == 1 &&
           loop_now_ns(w->loop) - w->last_used_ns > ms_to_ns(SHARD_ASK_MS);
}

void part_note_awaited(struct part *p, const struct lock_owner *holder)
{
    if (txn_id_is_none(holder->id)) {
        return; /* the collector's */
    }
    struct work *w = CONTAINER_OF(holder, struct work, owner);
    if (is_idle(w)) {
        w->is_waited_on = true;
        p->env->idle(p->env->ctx, w);
    }
}

static void note_holders_awaited(struct work *w, struct slice key, enum lock_mode mode)
{
    const struct lock *l = lock_find(&w->part->locks, key);
    if (l == NULL) {
        return;
    }
    LIST_FOREACH(it, &l->holds)
    {
        const struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_lock);
        if (lock_blocks(h, &w->owner, mode)) {
            part_note_awaited(w->part, h->owner);
        }
    }
}

void part_note_waiting(struct part *p)
{
    if (p->env->waiting != NULL) {
        p->env->waiting(p->env->ctx);
    }
}

/* Nothing recovers a workspace that has only been validated, so the wait for it is short. */
static struct status *await_ending(struct fiber *f, struct lock_owner *ending)
{
    WAITS_FOR(f, TIME_LOCK, ending->pid);
    if (ending->pending != 0) {
        return cond_wait(f, &ending->changed); /* it may be gone by then */
    }
    struct work *w = CONTAINER_OF(ending, struct work, owner);
    work_ref(w);
    if (!part_await_briefly(f, w)) {
        ending->validated = 0;
    }
    work_unref(w);
    return fiber_check(f);
}

bool part_await_briefly(struct fiber *f, struct work *w)
{
    uint64_t outer = fiber_deadline(f);
    uint64_t limit = loop_now_ns(w->part->env->loop) + ms_to_ns(SHARD_RESERVE_RECHECK_MS);
    fiber_set_deadline(f, outer != 0 && outer < limit ? outer : limit);
    bool has_changed = !status_consume(cond_wait(f, &w->owner.changed));
    fiber_set_deadline(f, outer);
    return has_changed;
}

static struct status *take_lock(struct fiber *f, struct work *w, struct slice key,
                                enum lock_mode mode, enum lock_wait wait, uint64_t timeout_ms,
                                struct lock_hold **out)
{
    struct part *p = w->part;
    if (mode >= LOCK_NO_KEY_UPDATE && wait == LOCK_WAIT) {
        TRY(part_await_readers(f, w, key, timeout_ms));
    }
    *out = lock_try(&p->locks, &w->owner, key, mode);
    if (*out == NULL) {
        TRY(kept_before_wait(f, w, key, wait));
        *out = wait != LOCK_WAIT ? lock_try(&p->locks, &w->owner, key, mode) : NULL;
    }
    while (*out == NULL && wait != LOCK_WAIT) {
        /* A client may have been told of a commit whose locks are still here (C4). NOWAIT and SKIP
         * LOCKED must not take those for the locks of an open transaction. */
        struct lock_owner *ending = lock_find_ending(&p->locks, key, w->start, &w->owner);
        if (ending == NULL) {
            break;
        }
        TRY(await_ending(f, ending));
        TRY(part_check_open(p, w));
        *out = lock_try(&p->locks, &w->owner, key, mode);
    }
    if (*out != NULL) {
        return NULL;
    }
    if (wait == LOCK_WAIT) {
        note_holders_awaited(w, key, mode);
    }
    part_note_waiting(p);
    struct status *st = lock_acquire(f, &p->locks, &w->owner, key, mode, wait, timeout_ms, out);
    if (w->state == WORK_GONE) {
        status_free(st);
        st = part_check_open(p, w);
    }
    return st;
}

struct status *part_lock(struct fiber *f, struct part *p, struct work *w, uint64_t seq,
                         struct slice key, enum lock_mode mode, enum lock_wait wait,
                         uint64_t timeout_ms, struct lock_hold **out)
{
    if (p->is_dead ||
        w->state == WORK_GONE) { /* since the caller's last park: it would keep the lock for ever */
        return p->is_dead ? p->env->not_leader(p->env->ctx) : part_gone();
    }
    size_t most = p->env->locks_max != 0 ? p->env->locks_max : SHARD_LOCKS_MAX;
    if (w->owner.hold_count >= most && lock_hold_of(&p->locks, &w->owner, key) == NULL) {
        return status_hint(
            status_sql(LIMIT, "53200", "transaction holds more than %zu locks in one shard", most),
            "Change or lock fewer rows in one transaction, or raise sql.transaction_locks.");
    }
    struct lock_hold *h = NULL;
    *out = NULL;
    for (;;) {
        struct piece_lock other = {0};
        TRY(take_lock(f, w, key, mode, wait, timeout_ms, &h));
        if (h == NULL) {
            return NULL;
        }
        struct status *st = look_under(f, w, h, mode, &other);
        if (st == NULL && other.work == NULL) {
            break;
        }
        if (st == NULL && wait == LOCK_WAIT) {
            lock_impose(&p->locks, &other.work->owner, key, other.mode, other.seq);
        }
        if (w->state != WORK_GONE) {
            lock_step_back(&p->locks, h);
        }
        if (st != NULL || wait != LOCK_WAIT) {
            return st == NULL && wait == LOCK_NOWAIT ? lock_not_available() : st;
        }
    }
    if (mode > lock_noted_mode(h)) {
        h->weaker_mode = (uint8_t)lock_noted_mode(h);
        h->raised_at = w->request_start;
    }
    lock_note(h, mode, seq);
    lock_note_version(h);
    lock_history_note(&p->kept.history, p->env->loop, lock_owner_txn(&w->owner), key, mode);
    TRY(kept_await_hand_over(f, w)); /* The record does not have this lock. */
    if (w->owner.first_run != 0 && !state_holds(p->state, key)) { /* after a split */
        part_drop(p, w);
        return part_gone();
    }
    w->newest_seen = h->newest_ts > w->newest_seen ? h->newest_ts : w->newest_seen;
    *out = h;
    return NULL;
}

struct status *part_displaced(struct part *p, const struct work *w, const struct lock_hold *h,
                              struct mvcc_top *out)
{
    bool is_known = h->is_judged && h->mode >= LOCK_SHARE && !h->is_buried;
    if (is_known && (!h->newest_live || h->row != NULL)) {
        *out = (struct mvcc_top){.version = {.ts = h->newest_ts,
                                             .is_tombstone = !h->newest_live,
                                             .is_moved = h->newest_moved,
                                             .row = slice_make(h->row, h->row_len)},
                                 .is_found = h->newest_ts != 0};
        return NULL;
    }
    TRY(mvcc_top(mvcc_own_only(part_walk_view(p, w)), h->lock->node.key, &p->scratch, out));
    ASSERT_MSG(!is_known || mvcc_was_at(&out->version, h->newest_ts),
               "a key changed under its lock");
    mvcc_as_stored(&out->version);
    return NULL;
}

bool part_is_conflict(const struct work *w, const struct lock_hold *h)
{
    return w->start != 0 && w->isolation != SHERD__V1__ISOLATION__READ_COMMITTED &&
           h->newest_ts > w->start;
}

struct status *part_is_rewritten(struct part *p, const struct work *w, struct slice key,
                                 uint64_t from, bool *out)
{
    const struct work_value *own = work_find(w, key);
    uint64_t seq = own != NULL ? own->seq : 0;
    if (own == NULL && work_has_pieces(w)) {
        struct mvcc_top top;
        struct stamp stamp;
        TRY(mvcc_top(part_stored_view(p, w), key, &p->scratch, &top));
        if (top.is_found && top.version.fate == MVCC_OWN &&
            stamp_decode(top.version.stamp, &stamp)) {
            seq = stamp.seq;
        }
    }
    *out = seq != 0 && seq >= from && !bug_on(BUG_VIEW_WRITES_OVER);
    return NULL;
}

/* ---- housekeeping ---- */

static void tick(struct timer *t)
{
    struct part *p = CONTAINER_OF(t, struct part, tick);
    uint64_t now = loop_now_ns(p->env->loop);
    int64_t works = 0, locks = 0, bytes = 0;
    LIST_FOREACH(it, &p->works)
    {
        const struct work *w = LIST_ITEM(it, struct work, link);
        works++;
        locks += (int64_t)w->owner.hold_count;
        bytes += (int64_t)w->bytes;
    }
    show(p, works, locks, bytes);
    LIST_FOREACH_SAFE(it, next, &p->works)
    {
        struct work *w = LIST_ITEM(it, struct work, link);
        if (w->owner.is_closing && w->state != WORK_IN_FLIGHT &&
            now - w->closing_ns > ms_to_ns(SHARD_CLOSING_MS)) {
            part_drop(p, w); /* P6: the next attempt did not come */
        } else if (w->state == WORK_PREPARED && now - w->prepared_ns > ms_to_ns(SHARD_ORPHAN_MS)) {
            p->env->orphan(p->env->ctx, w);
        } else if (is_idle(w)) {
            p->env->idle(p->env->ctx, w);
        }
    }
    if (works != 0) { /* once more after the last has gone: the gauges go back */
        timer_start(p->env->loop, &p->tick, TICK_NS);
    }
}

/* ---- forget (F4) ---- */

struct forget_flight {
    struct group_proposal proposal;
};

static void forget_done(struct group_proposal *pr, struct status *st)
{
    status_free(st); /* lost: the coordinator's other participants' records stay too; harmless */
    mem_free(CONTAINER_OF(pr, struct forget_flight, proposal));
}

static void forget_fire(struct timer *t)
{
    struct part *p = CONTAINER_OF(t, struct part, forget_timer);
    if (p->forget_count == 0 || p->is_dead) {
        return;
    }
    struct buf key = {0};
    entry_begin(&p->entry);
    for (size_t i = 0; i < p->forget_count; i++) {
        state_key_txn(&key, p->env->shard_id, 'C', p->forgets[i]);
        entry_delete(&p->entry, buf_slice(&key));
    }
    buf_deinit(&key);
    struct forget_flight *fl = MEM_NEW(struct forget_flight);
    fl->proposal.done = forget_done;
    struct status *st = decisions_propose(p, buf_slice(&p->entry), &fl->proposal);
    if (st == NULL) {
        p->forget_count = 0;
        return;
    }
    mem_free(fl);
    if (status_is(st, STATUS_LIMIT)) {
        timer_start(p->env->loop, &p->forget_timer, ms_to_ns(SHARD_FORGET_MS));
    }
    status_free(st);
}

void part_forget(struct part *p, const Sherd__V1__ForgetRequest *req)
{
    for (size_t i = 0; i < req->n_txns; i++) {
        struct outcome o;
        struct txn_id id = txn_id_from(req->txns[i]);
        if (state_outcome(p->state, id, &o) != OUTCOME_COMMITTED || o.slot >= 0) {
            continue;
        }
        if (p->forget_count == p->forget_cap) {
            p->forget_cap = p->forget_cap == 0 ? 16 : p->forget_cap * 2;
            p->forgets = mem_realloc(p->forgets, p->forget_cap * sizeof(*p->forgets));
        }
        p->forgets[p->forget_count++] = id;
    }
    if (p->forget_count >= 256) {
        forget_fire(&p->forget_timer);
    } else if (p->forget_count != 0 && !timer_is_armed(&p->forget_timer)) {
        timer_start(p->env->loop, &p->forget_timer, ms_to_ns(SHARD_FORGET_MS));
    }
}

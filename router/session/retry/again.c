/*
 * The ladder: what is run again when a try fails, for everything that a session runs.
 *
 *   PLAN       nothing of it stands: it is undone, the newer catalog is waited for, it is planned
 *   SAME_TXN   it is undone to its begin, the snapshot moves (W4), the locks stay
 *   NEW_TXN    the transaction is rolled back: the statement is all that it has
 *   REPLAY     the transaction is rolled back, and all that it has run comes first (replay.c)
 *
 * The lowest rung that may help is taken; one that does not hold leads to the next. Once the client
 * has been told something of the statement only REPLAY is left, which leaves out what it knows.
 *
 * A statement that is alone and keeps failing takes only NEW_TXN, and guards its tables (progress.h).
 *
 * An inner statement (inner.h) takes only PLAN and SAME_TXN. What those do not mend goes to the
 * client's statement, which then runs again with all its inner statements.
 *
 * Each try begins with the session as the first one found it (return_to_start(), declared.c).
 */
#include "session/forward/guest.h"
#include "session/session_internal.h"
#include "session/tenant/tenant.h"
#include "txn/tenant_share.h"

#include "conflict_report.h"
#include "declared.h"
#include "exec/write/write_buffer.h"
#include "progress.h"
#include "schema/moves.h"
#include "schema/partition_gaps.h"
#include "schema/schema_txn.h"
#include "schema/schema_waits.h"

#include "base/check.h"
#include "base/crash/blocklist.h"
#include "base/loop/time_use.h"
#include "base/metrics.h"
#include "base/scoped.h"
#include "metadata/jobs.h"
#include "sql/lost_lock.h"

#define TRIES_MAX 30
#define EXCUSED_TRIES_MAX 5000
#define DEADLOCKS_MAX 2 /* of a schema change, which stops all users of its tables at each try */
#define DOUBTFUL_TRIES_MAX 3
#define DRAWS_BYTES_MAX ((size_t)16 << 20) /* Later values are not kept, so a retry skips them. */

/* ---- PLAN ---- */

/* The SCHEMA jobs that have the plan's tables. */
static int changing_jobs(const struct plan *p, const struct catalog *c, uint64_t *out, int cap)
{
    const struct plan_dep *deps;
    int ndeps = plan_deps(p, &deps), n = 0;
    for (int i = 0; i < ndeps && n < cap; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, deps[i].id);
        if (t != NULL && t->changing_job != 0) {
            out[n++] = t->changing_job;
        }
    }
    return n;
}

/* A shard has turned the plan away (fence), or the catalog: waits until the catalog has the new
 * descriptor, which for a change that moves rows comes only when they are moved. If even the
 * newest catalog shows no change under way, none may ever come, so the first tries do not wait. */
static struct status *wait_newer_catalog(struct fiber *f, struct session *s,
                                         const struct plan *plan, int tries)
{
    struct schema_wait w;
    struct status *st = NULL;
    bool is_same = true;
    schema_wait_begin(&w, s->router, s->txn, session_lock_timeout_ms(s));
    w.early = s->early_locks.router != NULL ? &s->early_locks : NULL;
    w.session = s->id;
    for (uint64_t step = 1; st == NULL && is_same; step = step < 50 ? step * 2 : step) {
        struct catalog *c = session_catalog(s);
        is_same = plan_is_valid(plan, c);
        w.njobs = changing_jobs(plan, c, w.jobs, SCHEMA_WAIT_JOBS_MAX);
        catalog_unref(c);
        if (step > 1 && w.njobs == 0 && tries <= DOUBTFUL_TRIES_MAX) {
            break;
        }
        if (is_same) {
            st = schema_wait_pause(f, &w, step);
        }
        if (is_same && st == NULL) {
            st = meta_refresh(f, s->router->meta);
        }
    }
    schema_wait_end(&w);
    return st;
}

static struct status *plan_anew(struct fiber *f, struct attempt *a)
{
    struct session *s = a->s;
    TRY(guest_decline(s));
    if (a->is_alone) {
        session_drop_txn(f, s);
    } else if (a->has_begun && s->txn != NULL) {
        TRY(txn_undo_statement(f, s->txn)); /* some shards may have done their part */
        descriptors_undo_statement(&s->descriptors);
        deferred_return(&s->deferred, a->start.deferred);
    }
    TRY(wait_newer_catalog(f, s, *a->plan, a->tries));
    TRY(a->plan_anew(f, a));
    a->start.notices = s->inner.notices.raised; /* No try repeats those of the planner. */
    return write_buffer_enter(&s->deferred, *a->plan);
}

/* ---- the rungs ---- */

/* Whether the rung can take back what inner statements have done. */
static bool can_undo_inner(const struct attempt *a, enum again rung)
{
    const struct session *s = a->s;
    if (a->is_inner && (rung > AGAIN_SAME_TXN || s->advisory.takes != a->start.advisory_takes)) {
        return false; /* only the client's statement knows which locks earlier tries have taken */
    }
    const struct write_buffer *buffer = s->deferred.buffer; /* it has taken this statement */
    if (buffer != NULL && (rung != AGAIN_PLAN || a->running != NULL || buffer->n > 0)) {
        return false;
    }
    if (s->inner.count == a->start.inner_count) {
        return true;
    }
    if (s->inner.oldest_cursor != 0 && s->inner.oldest_cursor <= a->start.portals) {
        return false;
    }
    /* Schema changes and descriptors of large objects are undone only with the transaction. */
    return !s->inner.is_unrepeatable &&
           (rung > AGAIN_SAME_TXN || (s->schema == NULL && s->descriptors.n == 0));
}

static bool may_take(const struct attempt *a, const struct status *st, enum again rung)
{
    const struct session *s = a->s;
    if (!can_undo_inner(a, rung)) {
        return false;
    }
    bool is_free = (a->rungs & 1U << rung) != 0 && !a->told.has_sent && a->tries < TRIES_MAX;
    bool is_different = a->told.is_different || s->inner.notices.is_different;
    bool is_conflict =
        st->code == STATUS_CONFLICT && settings_values(a->s)->auto_retry && !is_different;
    if (s->inner.needs_writable_txn) {
        return is_free && a->is_alone && rung == AGAIN_NEW_TXN;
    }
    switch (rung) {
    case AGAIN_PLAN:
        return is_free && st->code == STATUS_MOVED;
    case AGAIN_SAME_TXN: /* a deadlock ends only when the locks of the statements before go */
        return is_free && is_conflict && a->has_begun && s->txn != NULL && !progress_guards(a) &&
               strcmp(st->sqlstate, "40P01") != 0 && !status_is_lost_lock(st);
    case AGAIN_NEW_TXN:
        return is_free && is_conflict && a->is_alone &&
               (!a->is_schema_change || a->deadlocks < DEADLOCKS_MAX);
    case AGAIN_REPLAY:
        return (a->rungs & 1U << rung) != 0 && !is_different;
    default:
        return false;
    }
}

static enum again next_rung(const struct attempt *a, const struct status *st, enum again after)
{
    for (int rung = (int)after + 1; rung < AGAIN_COUNT; rung++) {
        if (may_take(a, st, (enum again)rung)) {
            return (enum again)rung;
        }
    }
    return AGAIN_NO;
}

bool again_is_certain(const struct attempt *a, enum again after)
{
    struct status *conflict = status_new(CONFLICT, "a conflict");
    enum again rung = next_rung(a, conflict, after);
    status_free(conflict);
    return rung == AGAIN_REPLAY ? replay_is_certain(a->s) : rung != AGAIN_NO;
}

/* Each split or move of a shard can fail a try, and a new table may be split hundreds of times in a
 * row. So the later tries count only while the metadata stays the same. */
static bool is_excused(struct attempt *a)
{
    if (a->tries < TRIES_MAX / 2) {
        a->excused_tries = 0;
        return false;
    }
    uint64_t before = a->revision;
    a->revision = meta_revision(a->s->router->meta);
    return a->revision != before && a->excused_tries++ < EXCUSED_TRIES_MAX;
}

static struct status *pause(struct fiber *f, struct attempt *a)
{
    a->tries -= is_excused(a);
    if (a->tries++ <= (a->is_schema_change ? 0 : 2)) {
        return NULL;
    }
    uint64_t spread = (uint64_t)1 << (a->tries < 8 ? a->tries : 8);
    return fiber_sleep(f, loop_random_below(a->s->router->loop, spread * 100000) + 1);
}

/* Those who have waited for the job's locks get their turn before the next try asks for them again. */
static struct status *await_undone(struct fiber *f, struct session *s, uint64_t job)
{
    enum { LOOK_AGAIN_MS = 100 }; /* The end of the job wakes it earlier. */
    struct schema_wait w;
    schema_wait_begin(&w, s->router, NULL, session_lock_timeout_ms(s));
    w.session = s->id;
    w.jobs[w.njobs++] = job;
    struct status *st = NULL;
    for (bool is_there = true; st == NULL && is_there;) {
        SCOPED_ARENA(a);
        uint64_t revision;
        is_there = meta_job_get(s->router->meta, job, a, &revision) != NULL;
        st = is_there ? schema_wait_pause(f, &w, LOOK_AGAIN_MS) : NULL;
    }
    schema_wait_end(&w);
    return st;
}

/* The next try would take the same locks before it came to the move, and meet the same deadlock. */
static struct status *await_move(struct fiber *f, struct session *s, uint64_t job)
{
    early_locks_begin(&s->early_locks, s->router, &s->txn, s->id);
    struct status *st =
        move_await_between_tries(f, &s->early_locks, job, session_lock_timeout_ms(s));
    early_locks_release(&s->early_locks);
    return st;
}

/* Makes the world as it has to be for the next try. CONFLICT: this rung does not hold. */
static struct status *make(struct fiber *f, struct attempt *a, enum again rung)
{
    struct session *s = a->s;
    if (rung == AGAIN_PLAN) {
        a->tries++;
        return plan_anew(f, a);
    }
    if (rung == AGAIN_SAME_TXN) {
        if (status_consume(txn_refresh(f, s->txn))) {
            if (!s->forced.is_pending || a->is_inner || again_is_certain(a, rung)) {
                return status_new(CONFLICT, "the snapshot cannot be moved");
            }
            TRY(txn_undo_statement(f, s->txn)); /* A conflict that was made up needs no new one. */
        }
        descriptors_undo_statement(&s->descriptors);
        deferred_return(&s->deferred, a->start.deferred);
    } else {
        uint64_t job = s->schema != NULL && a->deadlocks > 0 ? schema_job(s->schema) : 0;
        uint64_t move = s->schema != NULL ? move_of_deadlock(s->schema) : 0;
        session_drop_txn(f, s);
        TRY(job != 0 ? await_undone(f, s, job) : NULL);
        TRY(move != 0 ? await_move(f, s, move) : NULL);
    }
    metric_add(s->router->m_retries, 1);
    return pause(f, a);
}

static void note_start(struct attempt *a)
{
    struct session *s = a->s;
    const struct replay_step *step = s->replay.drawing;
    a->start =
        (struct attempt_start){.settings = s->undo_count,
                               .deferred_modes = s->deferred.nmodes,
                               .notify = s->notify.now,
                               .inner_count = s->inner.count,
                               .portals = s->portal_serial,
                               .rows = a->told.rows,
                               .notices = s->inner.notices.raised,
                               .context = s->inner.context,
                               .modes = modes_save(s),
                               .draws = s->attempt != NULL ? again_outermost(s)->draws.count : 0,
                               .step_draws = step != NULL ? step->draws.count : 0,
                               .effects = step != NULL ? step->effects : (struct digest){0},
                               .advisory_takes = s->advisory.takes};
    restore_point_set(s, &a->start.point);
}

/* Takes back what the last try has added to the step that it is a part of. */
static void return_in_step(const struct attempt *a)
{
    struct replay *r = &a->s->replay;
    if (r->drawing == NULL) {
        return;
    }
    if (!a->is_inner && a->told.rows != a->start.rows &&
        !digest_eq(&r->drawing->effects, &a->start.effects)) {
        replay_give_up(a->s); /* Some of the effects belong to rows that a fetch has sent. */
    }
    r->drawing->effects = a->start.effects;
    draws_rewind(&r->drawing->draws, a->start.step_draws);
}

/* After a conflict with another transaction, the next try draws new values. Otherwise SET version = nextval(...)
 * could replace the other transaction's value with a lower one. */
static void return_values(const struct attempt *a, const struct status *cause)
{
    struct attempt *outermost = again_outermost(a->s);
    draws_rewind(&outermost->draws, a->start.draws);
    if (a->s->conflict.key.len > 0 || strcmp(cause->sqlstate, "40P01") == 0 ||
        status_is_lost_lock(cause)) {
        draws_discard_all(&outermost->draws);
        outermost->has_redrawn = true;
    }
}

/* Takes back what the last try has done to the session. */
static void return_to_start(const struct attempt *a, const struct status *cause)
{
    struct session *s = a->s;
    return_values(a, cause);
    settings_undo_to(s, a->start.settings);
    notify_undo_to(s, a->start.notify);
    notices_undo_to(s, a->start.notices);
    restore_point_return(s, &a->start.point);
    modes_restore(s, &a->start.modes);
    if (s->deferred.nmodes > a->start.deferred_modes) {
        s->deferred.nmodes = a->start.deferred_modes;
    }
    if (a->outer == NULL) {
        advisory_restore_session(s);
    }
    if (a->is_inner || a->is_in_pieces) {
        return_in_step(a);
    }
}

/* The earlier statements may leave the session in another state than they did the first time, so
 * the running attempts begin from there. The outermost point must get the lowest serial. */
static void set_points_anew(struct attempt *a)
{
    if (a->outer != NULL) {
        set_points_anew(a->outer);
    }
    restore_point_set(a->s, &a->start.point);
}

/* Consumes cause. What it returns is what the client hears. */
static struct status *replay_earlier(struct fiber *f, struct attempt *a, struct status *cause)
{
    struct session *s = a->s;
    if (!replay_is_possible(s, cause)) {
        return replay_run(f, s, cause);
    }
    return_to_start(a, cause);
    struct status *st = replay_run(f, s, cause);
    if (st != NULL) {
        restore_point_return(s, &a->start.point);
        return st;
    }
    set_points_anew(a);
    a->tries = 0;
    /* No step may have begun the transaction, as when it has only a NOTIFY to commit. */
    return a->is_commit ? session_need_txn(s, false, false) : NULL;
}

/* Reading the clock is worth it only if there is a lock_timeout to share. */
static uint64_t lock_waited_ns(struct fiber *f, const struct attempt *a)
{
    return settings_values(a->s)->lock_timeout_ms != 0 ? time_so_far(f)->ns[TIME_LOCK] : UINT64_MAX;
}

static void note_failed_try(struct fiber *f, struct attempt *a, const struct status *st,
                            uint64_t waited_before_ns)
{
    uint64_t waited_ns = time_so_far(f)->ns[TIME_LOCK];
    a->lock_waited_ms +=
        waited_ns > waited_before_ns ? (waited_ns - waited_before_ns) / ms_to_ns(1) : 0;
    if (st->code == STATUS_CONSTRAINT && a->s->txn != NULL) {
        partition_gaps_note_violation(a->s->txn);
    }
    if (strcmp(st->sqlstate, "40P01") == 0) {
        a->deadlocks++;
        early_locks_release(&a->s->early_locks); /* The next try would only meet it again. */
    }
}

static struct status *try_once(struct fiber *f, struct attempt *a, uint64_t rows_read)
{
    if (a->outer == NULL && (a->s->txn == NULL || !txn_commit_is_sent(a->s->txn))) {
        TRY(blocklist_check(blame_current())); /* An earlier try may have crashed another node. */
    }
    a->start.deferred = deferred_mark(&a->s->deferred);
    a->running = NULL;
    tenant_try(a->s, rows_read);
    uint64_t waited_ns = lock_waited_ns(f, a);
    struct status *st = a->step(f, a);
    if (st != NULL) {
        note_failed_try(f, a, st, waited_ns);
    }
    if (status_is(st, STATUS_CONFLICT) && !a->s->forced.is_pending) {
        progress_conflict(a);
    }
    TRY(st);
    return a->outer == NULL ? notices_check(a->s) : NULL;
}

static struct status *climb(struct fiber *f, struct attempt *a)
{
    TRY(write_buffer_enter(&a->s->deferred, a->plan != NULL ? *a->plan : NULL));
    int64_t now_us = a->s->txn_now_us; /* The plan and its parameters may have it as 'now'. */
    uint64_t rows_read = tenant_rows_read(a->s);
    struct status *st = a->outer == NULL ? force_begin(a) : NULL;
    enum again rung = st != NULL ? AGAIN_NEW_TXN : AGAIN_NO;
    if (st == NULL) {
        st = try_once(f, a, rows_read);
    }
    while (st != NULL && (rung = next_rung(a, st, rung)) != AGAIN_NO) {
        time_set_retrying(f, true);
        if (a->s->portal_serial != a->start.portals) {
            portals_rollback_to(a->s, a->start.portals);
        }
        a->running = NULL;
        if (rung == AGAIN_REPLAY) {
            TRY(replay_earlier(f, a, st));
        } else {
            return_to_start(a, st);
            struct status *no = make(f, a, rung);
            if (status_is(no, STATUS_CONFLICT) && st->code == STATUS_CONFLICT) {
                status_free(no);
                continue;
            }
            status_free(st);
            if (no != NULL) {
                st = no;
                continue;
            }
        }
        if (a->s->txn_now_us == 0) { /* A commit that failed has ended the transaction. */
            a->s->txn_now_us = now_us;
        }
        a->is_implicit &= a->s->inner.notices.sent.count == 0; /* They are compared first. */
        if (!a->s->replay.is_running) {
            a->s->forced.is_pending = false;
            conflict_resolved(a->s);
        }
        st = try_once(f, a, rows_read);
        rung = AGAIN_NO;
    }
    return st;
}

/* EXPLAIN reports the time of all its tries, and of nothing before them. */
static struct status *climb_timed(struct fiber *f, struct attempt *a)
{
    bool explains = a->plan != NULL && *a->plan != NULL && plan_tag(*a->plan) == PLAN_EXPLAIN;
    bool was_retrying = time_is_retrying(f);
    struct status *st = NULL;
    if (explains) {
        struct time_use earlier = *time_so_far(f);
        time_restart(f);
        st = climb(f, a);
        time_restore(f, &earlier);
    } else {
        st = climb(f, a);
    }
    time_set_retrying(f, was_retrying);
    return st;
}

/* The cursors that the code of a client's statement has left open. */
static void leave_cursors(const struct attempt *a)
{
    struct session *s = a->s;
    if (s->txn == NULL) { /* a deferred trigger has opened them during the commit */
        portals_rollback_to(s, a->start.portals);
    }
    for (const struct portal *p = s->portals; p != NULL; p = p->hh.next) {
        if (p->serial > a->start.portals && !p->is_held) {
            replay_give_up(s);
        }
    }
}

void again_use_cursor(struct session *s, const struct portal *p)
{
    if (s->inner.depth == 0) {
        return;
    }
    if (p->serial <= s->inner.client_portals) {
        again_forbid(s);
    } else if (s->inner.oldest_cursor == 0 || p->serial < s->inner.oldest_cursor) {
        s->inner.oldest_cursor = p->serial;
    }
}

static struct status *run_tries(struct fiber *f, struct attempt *a)
{
    struct session *s = a->s;
    struct told *outer = s->told;
    a->is_inner = s->inner.depth > 0;
    s->inner.count += a->is_inner;
    note_start(a);
    if (a->is_inner) {
        ASSERT(outer != NULL); /* its notices count as those of the client's statement */
    } else {
        s->told = &a->told;
    }
    if (outer == NULL) {
        conflict_forget(s);
    }
    struct write_buffer *buffer = s->deferred.buffer;
    a->outer = s->attempt;
    s->attempt = a;
    struct status *st = climb_timed(f, a);
    s->attempt = a->outer;
    s->deferred.buffer = buffer;
    if (a->has_entered) {
        txn_inner_end(s->txn);
        a->has_entered = false;
    }
    if (outer == NULL) {
        sequence_runs_end(s);
        st = conflict_report(s, st);
        if (st == NULL && a->running != NULL) {
            st = catalog_snapshot_after_statement(f, s);
        }
        if (st == NULL && s->txn != NULL) { /* a loss comes to light again at the next request */
            (void)status_consume(txn_protect(f, s->txn));
        }
        if (s->txn != NULL) {
            txn_statement_end(s->txn);
        }
        advisory_tried(f, s);
        replay_statement_ends(s);
        force_end(s);
        s->inner.is_unrepeatable = false;
        s->inner.needs_writable_txn = false;
    }
    restore_point_deinit(&a->start.point);
    progress_free(a);
    arena_destroy(a->draws_arena);
    a->draws_arena = NULL;
    a->draws = (struct draw_log){0};
    s->told = outer;
    return st;
}

static struct status *run_admitted(struct fiber *f, struct attempt *a)
{
    struct session *s = a->s;
    bool is_outermost = s->told == NULL;
    uint64_t oldest = s->inner.oldest_cursor;
    s->inner.oldest_cursor = 0;
    if (is_outermost) {
        s->inner.client_portals = s->portal_serial;
    }
    struct status *st = run_tries(f, a);
    if (oldest != 0 && (s->inner.oldest_cursor == 0 || oldest < s->inner.oldest_cursor)) {
        s->inner.oldest_cursor = oldest;
    }
    if (!a->is_inner && s->portal_serial != a->start.portals) {
        leave_cursors(a);
    }
    if (is_outermost && (s->inner.notices.v != NULL || s->inner.notices.sent.count > 0)) {
        notices_release(s);
        s->inner.notices = (struct held_notices){0};
    }
    return st;
}

struct status *again_run(struct fiber *f, struct attempt *a)
{
    struct session *s = a->s;
    if (s->told != NULL || s->tenant == NULL) {
        return run_admitted(f, a);
    }
    struct cpu_share former = fiber_share(f);
    struct status *st = tenant_begin(f, s, a);
    st = st != NULL ? st : run_admitted(f, a);
    (void)fiber_set_share(f, former);
    tenant_end(f, s);
    return st;
}

struct attempt *again_outermost(const struct session *s)
{
    struct attempt *a = s->attempt;
    while (a->outer != NULL) {
        a = a->outer;
    }
    return a;
}

void again_forbid(struct session *s)
{
    s->inner.count++;
    s->inner.is_unrepeatable = s->attempt != NULL;
    replay_give_up(s);
}

struct status *again_before_result(struct fiber *f, struct session *s, bool is_last)
{
    if (s->replay.is_doubtful && s->txn != NULL && s->inner.depth == 0) {
        TRY(txn_protect(f, s->txn));
    }
    return force_point(s, is_last);
}

/* A statement does not reuse the values of a sequence that has been altered since, as by RESTART. */
static uint64_t versioned(uint64_t sequence, uint64_t revision)
{
    return revision << 32 | sequence;
}

uint64_t *again_peek_value(struct session *s, uint64_t sequence, uint64_t revision, int64_t *out)
{
    if (s->attempt == NULL || s->replay.is_running) {
        return NULL;
    }
    struct attempt *a = again_outermost(s);
    if (s->replay.drawing == NULL) {
        return draws_peek(&a->draws, versioned(sequence, revision), out);
    }
    bool is_known = a->told.has_sent || a->told.sent > 0 || s->inner.notices.sent.count > 0;
    return is_known ? NULL : draws_peek(&s->replay.drawing->draws, sequence, out);
}

bool again_reuse_value(struct session *s, uint64_t sequence, uint64_t revision, int64_t *out)
{
    if (s->replay.drawing != NULL || s->attempt == NULL) {
        return replay_draw(s, sequence, out);
    }
    return draws_reuse(&again_outermost(s)->draws, versioned(sequence, revision), out);
}

void again_keep_value(struct session *s, uint64_t sequence, uint64_t revision, int64_t value)
{
    if (s->replay.drawing != NULL || s->attempt == NULL) {
        replay_drawn(s, sequence, value);
        return;
    }
    struct attempt *a = again_outermost(s);
    if (a->draws_arena == NULL) {
        a->draws_arena = arena_create(0);
    }
    if (arena_used(a->draws_arena) < DRAWS_BYTES_MAX) {
        draws_add(&a->draws, a->draws_arena, versioned(sequence, revision), value);
    } else {
        a->has_redrawn = true;
    }
}

void again_discard_values(struct session *s, uint64_t sequence)
{
    if (s->replay.drawing != NULL) {
        draws_discard(&s->replay.drawing->draws, (uint32_t)sequence);
    } else if (s->attempt != NULL) {
        draws_discard(&again_outermost(s)->draws, (uint32_t)sequence);
    }
}

void attempt_try(struct attempt *a, struct replay_step *step)
{
    a->has_begun = true;
    told_try(&a->told);
    if (!a->is_inner) {
        advisory_try(a->s);
        replay_rewind(a->s, step != NULL ? step : a->s->forced.step);
    }
}

struct status *attempt_begin(struct fiber *f, struct attempt *a, const struct plan *plan,
                             bool read_only, struct replay_step *step)
{
    struct session *s = a->s;
    txn_await_release(f, s->router); /* The same request may have ended a transaction. */
    if (!a->is_alone) {
        TRY(session_admit(f, s));
    } else if (s->state == STATE_IDLE) { /* the commit was refused, and it runs again */
        session_move(s, MOVE_ONE);
    }
    TRY(session_need_txn(s, a->is_implicit, a->is_alone && read_only));
    early_locks_pass_on(&s->early_locks);
    if (!a->is_alone || plan == NULL) { /* Otherwise each try has a new transaction. */
        early_locks_release(&s->early_locks);
    }
    if (a->is_inner && !a->has_entered) {
        txn_inner_begin(s->txn);
        a->has_entered = true;
    }
    a->has_begun = true;
    descriptors_statement_begin(&s->descriptors);
    TRY(plan != NULL ? session_statement_begin(f, s, plan) : txn_statement_begin(f, s->txn));
    if (!a->is_inner) {
        uint64_t shape = plan != NULL ? plan_shape(plan) : s->activity.query_id;
        txn_statement_shape(s->txn,
                            s->exported_snapshot == 0 ? shape : 0); /* Reserving moves it. */
    }
    s->block_has_query = true;
    a->running = plan;
    attempt_try(a, step);
    replay_use_snapshot(s, step);
    return plan != NULL ? past_check_plan(s, plan) : NULL;
}

/*
 * Replay of a transaction of several statements after a conflict (40001) that no refresh can mend.
 *
 * The session keeps what it has run in the transaction: bound plans with their parameters, the
 * savepoint commands, and a digest of what each statement has sent to the client. On a conflict the
 * transaction, which is then sure not to have committed (C6), is rolled back and run again as a new
 * one. If every statement gives what it gave the first time, the client cannot tell the difference,
 * and the session goes on; else the client hears the 40001.
 *
 * The same at the second time: now() and its like (kept times), values drawn from sequences (they
 * belong to this transaction: drawn again from draws.h), the role and all settings (each step runs
 * under those that it had), and what restore.h puts back. declared.c has the whole list. Not the same:
 * the wall clock and UUIDs; where their values were sent the digests differ.
 *
 * A statement that runs code (DO) is one step, and its inner statements are none. It may read other
 * rows and take another path, because the client has seen only how it ended. What a step has done to
 * the session, such as set_config() or NOTIFY, stands already and has to come out the same, and so
 * have its notices.
 *
 * Below SERIALIZABLE a transaction that was lost with a workspace (another leader, silence) has met
 * nobody: it is run again as one that was slow, in the snapshot that it had, so that also what was
 * not sent, as the rows of INSERT ... SELECT, is what it was. At READ COMMITTED each statement has
 * its own again, also in stored code (inner_snapshots.h). Should that not do, as when the history is
 * collected, then in new snapshots like the others.
 *
 * The same holds at READ COMMITTED when a cursor comes to lock a row that has changed. It cannot be retried
 * by itself, so the transaction is replayed, and only that cursor gets a new snapshot.
 *
 * Such a replay leaves out the statements that have been undone, since others may have their rows by now.
 * Every replay leaves out one that was cancelled or has timed out after a savepoint, and at READ
 * COMMITTED an insert that has found only duplicates.
 *
 * The client has been told of its row locks, so they stay in the shards from run to run, and a replay
 * stands only if nobody else can have had one of them in between (txn/runs.h).
 *
 * Never replayed: what has effects outside of the transaction (setval), statements that
 * are not plans (COPY TO, schema changes), plans of a schema that has changed since, and whatever
 * is beyond the bounds below (COPY FROM: sql.statement_mb of data in a transaction). An unknown
 * outcome (08007) is no conflict.
 *
 * Invariants
 *  1 a step's digest covers what was sent and nothing else: rows, the command tag, or all fields
 *    of the error.
 *  2 when replay_run() fails, the transaction is gone and the block is doomed: only ROLLBACK is
 *    left, also where a savepoint could be returned to.
 */
#include "session/session_internal.h"

#include "conflict_report.h"
#include "replay_cursors.h"
#include "session/observe/watch.h"
#include "session/routine/inner.h"
#include "session/savepoint.h"
#include "txn/runs.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "sql/lost_lock.h"

#include <string.h>

#define STEPS_MAX 10000
#define BYTES_MAX ((size_t)8 << 20) /* of parameters and steps */
#define ATTEMPTS_MAX 8
#define PAUSE_NS 200000 /* before the first replay; doubles */

/* ---- keeping ---- */

static void free_step(struct replay_step *x)
{
    plan_unref(x->plan);
    if (x->copy != NULL) {
        mem_free(x->copy->sql);
        buf_deinit(&x->copy->data);
        mem_free(x->copy);
        x->copy = NULL;
    }
}

void replay_give_up(struct session *s)
{
    s->replay.is_given_up = true;
    if (s->txn != NULL) {
        txn_cannot_rerun(s->txn);
    }
}

/* The shards are told while a replay can still make up for a workspace that was lost before. */
static void protect(struct session *s)
{
    s->replay.is_doubtful = true;
    if (s->txn != NULL) {
        txn_cannot_rerun(s->txn);
    }
}

void replay_doubt(struct session *s)
{
    force_exempt(s);
    if (s->replay.first != NULL && !session_is_guest(s)) {
        protect(s);
    } else if (s->txn != NULL) {
        txn_may_not_repeat(s->txn);
    }
}

/* It is replayed instead of retried, but its client knows as little of its locks. */
static bool is_lone_copy(const struct session *s)
{
    return s->state == STATE_ONE && s->replay.first != NULL && s->replay.first->kind == REPLAY_COPY;
}

struct txn_runs *replay_runs(struct session *s)
{
    bool is_alone = s->attempt != NULL ? again_outermost(s)->is_alone : s->state == STATE_ONE;
    if (is_alone || is_lone_copy(s) || s->state == STATE_IDLE) {
        return NULL;
    }
    if (s->replay.runs == NULL) {
        s->replay.runs = txn_runs_create(s->router);
    }
    return s->replay.runs;
}

void replay_may_follow(struct session *s)
{
    txn_runs_keep(s->replay.runs);
}

void replay_clear(struct session *s)
{
    struct replay *r = &s->replay;
    txn_runs_destroy(r->runs);
    for (struct replay_step *x = r->first; x != NULL; x = x->next) {
        free_step(x);
    }
    restore_point_deinit(&r->start);
    if (r->arena != NULL) {
        if (arena_used(r->arena) > IDLE_ARENA_BYTES) {
            arena_destroy(r->arena);
            r->arena = NULL;
        } else {
            arena_reset(r->arena);
        }
    }
    *r = (struct replay){.arena = r->arena};
}

void replay_deinit(struct session *s)
{
    replay_clear(s);
    arena_destroy(s->replay.arena);
    s->replay.arena = NULL;
}

/* Whether random() or setseed() was called since the last step, as in the arguments of EXECUTE. */
static bool has_random_moved(const struct session *s)
{
    const struct sql_random *now = &s->random, *was = &s->replay.random;
    return now->state[0] != was->state[0] || now->state[1] != was->state[1] ||
           now->is_seeded != was->is_seeded;
}

static struct replay_step *add_step(struct session *s, enum replay_kind kind)
{
    struct replay *r = &s->replay;
    if (r->is_given_up || r->is_running || s->inner.depth > 0) {
        return NULL;
    }
    if (r->count >= STEPS_MAX || (r->arena != NULL && arena_used(r->arena) > BYTES_MAX) ||
        !settings_values(s)->auto_retry) {
        replay_give_up(s);
        return NULL;
    }
    if (r->arena == NULL) {
        r->arena = arena_create(0);
    }
    if (r->count >= STEPS_MAX / 2 || arena_used(r->arena) > BYTES_MAX / 2) {
        protect(s);
    }
    struct replay_step *x = ARENA_NEW(r->arena, struct replay_step);
    if (r->settings == NULL) {
        r->settings = ARENA_NEW(r->arena, struct settings_image);
    }
    x->kind = kind;
    x->arena = r->arena;
    x->settings = r->settings;
    x->modes = modes_save(s);
    x->has_listener = s->sink != NULL && s->sink->notice != NULL;
    if (r->last != NULL) {
        r->last->next = x;
    } else {
        r->first = x;
        restore_point_set(s, &r->start);
    }
    if (r->last != NULL && has_random_moved(s)) {
        x->random = ARENA_NEW(r->arena, struct sql_random);
        *x->random = s->random;
    }
    r->random = s->random;
    r->last = x;
    r->count += kind != REPLAY_FETCH;
    return x;
}

/* Whether the test switches must not count on a replay of the plan. The end of a schema change, even
 * of one that was rolled back, gives its tables new versions. */
static bool has_unsteady_table(struct session *s, const struct plan *plan)
{
    const struct session_values *values = settings_values(s);
    if (!values->force_retry && !values->force_replay) {
        return false;
    }
    struct catalog *c = session_catalog(s);
    const struct plan_dep *deps = NULL;
    bool may = !plan_is_valid(plan, c);
    for (int i = plan_deps(plan, &deps) - 1; i >= 0; i--) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, deps[i].id);
        may |= t != NULL && t->changing_job != 0;
    }
    catalog_unref(c);
    return may;
}

struct replay_step *replay_plan(struct session *s, struct plan *plan, const struct datum *params,
                                int nparams, int64_t now_us)
{
    struct replay_step *x = add_step(s, REPLAY_PLAN);
    if (x == NULL) {
        return NULL;
    }
    struct arena *a = s->replay.arena;
    const type_oid *types;
    int n = plan_params(plan, &types);
    ASSERT(n == nparams);
    size_t bytes = 0;
    for (int i = 0; i < n; i++) {
        const struct type_info *t = type_find(types[i]);
        bytes += params[i].is_null || t == NULL || t->is_inline ? 0 : params[i].len;
    }
    x->plan = plan_ref(plan);
    x->now_us = now_us;
    if (plan_tag(plan) == PLAN_EXPLAIN) { /* It shows times and estimates. */
        s->replay.may_differ = true;
        protect(s);
    }
    s->replay.may_differ |= has_unsteady_table(s, plan);
    if (bytes > BYTES_MAX) {
        replay_give_up(s);
        return NULL;
    }
    struct datum *copy = ARENA_ARRAY(a, struct datum, n + 1);
    for (int i = 0; i < n; i++) {
        copy[i] = datum_copy(a, types[i], &params[i]);
    }
    x->params = copy;
    x->nparams = n;
    return x;
}

struct replay_step *replay_fetch(struct session *s, struct replay_step *previous)
{
    struct replay *r = &s->replay;
    bool goes_on = previous == r->last && previous->settings == r->settings && !previous->spools &&
                   !has_random_moved(s);
    struct replay_step *x = goes_on ? previous : add_step(s, REPLAY_FETCH);
    if (x != NULL) {
        x->cursor = previous->cursor;
    }
    r->drawing = x;
    return x;
}

static struct digest currval_digest(const struct session *s, int64_t value)
{
    return (struct digest){s->last_sequence, (uint64_t)value};
}

void replay_currval(struct session *s, enum replay_kind kind, uint64_t sequence, int64_t value)
{
    struct replay_step *x = s->replay.first != NULL ? add_step(s, kind) : NULL;
    if (x != NULL) {
        x->currval = (struct replay_drawn){sequence, value};
        x->result = currval_digest(s, value);
    }
}

struct replay_step *replay_copy(struct session *s, struct slice sql, int64_t now_us)
{
    struct replay_step *x = add_step(s, REPLAY_COPY);
    if (x != NULL) {
        x->now_us = now_us;
        x->copy = MEM_NEW(struct replay_copy);
        x->copy->sql = mem_strndup(sql.data, sql.len);
    }
    return x;
}

bool replay_copy_data(struct session *s, struct replay_step *x, struct slice piece)
{
    struct replay *r = &s->replay;
    size_t max = (size_t)router_config(s->router)->statement_mb << 20;
    if (r->is_given_up || piece.len > max || r->copy_bytes > max - piece.len) {
        buf_deinit(&x->copy->data);
        replay_give_up(s);
        return false;
    }
    r->copy_bytes += piece.len;
    if (r->copy_bytes > max / 2) {
        protect(s);
    }
    buf_put_slice(&x->copy->data, piece);
    return true;
}

struct replay_step *replay_call(struct session *s, struct slice sql, int64_t now_us)
{
    if (sql.len > BYTES_MAX) {
        replay_give_up(s);
    }
    struct replay_step *x = add_step(s, REPLAY_CALL);
    if (x != NULL) {
        x->now_us = now_us;
        x->sql = arena_copy(s->replay.arena, sql);
    }
    return x;
}

void replay_keep_settings(struct session *s)
{
    struct replay *r = &s->replay;
    if (r->settings != NULL && !r->is_running && !r->is_given_up) {
        settings_save(s, r->arena, r->settings);
        r->settings = NULL;
    }
}

void replay_effect(struct session *s, const char *kind, struct slice what)
{
    if (s->replay.drawing != NULL) {
        digest_text(&s->replay.drawing->effects, kind);
        digest_bytes(&s->replay.drawing->effects, what);
    }
}

void replay_notice(struct session *s, const struct status *st, const char *severity)
{
    if (s->replay.drawing != NULL && s->replay.drawing->has_listener) {
        digest_notice(&s->replay.drawing->effects, st, severity);
    }
}

struct status *replay_statement_text(struct session *s, struct slice *io_text)
{
    struct replay_step *x = s->replay.drawing;
    if (x != NULL && x->text == NULL && !s->replay.is_running) {
        x->text = arena_strndup(x->arena, io_text->data, io_text->len);
    }
    if (!s->replay.is_running) {
        return NULL;
    }
    if (x == NULL || x->text == NULL) {
        return replay_differs();
    }
    *io_text = slice_str(x->text);
    return NULL;
}

void replay_savepoint(struct session *s, enum replay_kind kind, uint64_t id)
{
    struct replay_step *x = add_step(s, kind);
    if (x != NULL) {
        x->savepoint = id;
    }
}

void replay_undoes(struct session *s, uint64_t id)
{
    bool is_behind = false;
    for (struct replay_step *x = s->replay.first; x != NULL; x = x->next) {
        x->is_undone |= is_behind;
        is_behind |= x->kind == REPLAY_SAVEPOINT && x->savepoint == id;
    }
}

struct replay_step *replay_constraints(struct session *s, const struct deferred_mode *modes, int n)
{
    struct replay_step *x = add_step(s, REPLAY_CONSTRAINTS);
    if (x != NULL) {
        struct deferred_mode *copy = ARENA_ARRAY(s->replay.arena, struct deferred_mode, n + 1);
        for (int i = 0; i < n; i++) {
            copy[i] = modes[i];
        }
        x->deferrals = copy;
        x->ndeferrals = n;
    }
    return x;
}

void replay_forget_last(struct session *s)
{
    struct replay *r = &s->replay;
    struct replay_step *before = r->first;
    while (before->next != NULL && before->next != r->last) {
        before = before->next;
    }
    if (r->last->cursor != NULL) {
        r->cursors = r->last->cursor->next;
    }
    if (r->last->random != NULL) { /* The next step finds the generator moved, too. */
        r->random = (struct sql_random){0};
    }
    free_step(r->last);
    if (r->first == r->last) {
        r->first = r->last = NULL;
    } else {
        before->next = NULL;
        r->last = before;
    }
    r->count--;
}

static bool is_conflict(const struct status *st)
{
    return st->code == STATUS_CONFLICT && strcmp(st->sqlstate, "40001") == 0;
}

static bool is_over(const struct status *st)
{
    return st == NULL || st->code == STATUS_CANCELLED || st->code == STATUS_TIMEOUT;
}

/* Whether leave_out() can stand in for the step once it has been undone. */
static bool can_leave_out(const struct session *s, const struct replay_step *x)
{
    return s->replay.runs != NULL && !txn_runs_is_id_read(s->replay.runs) && x->cursor == NULL &&
           s->descriptors.n == 0 &&
           (x->kind == REPLAY_PLAN || x->kind == REPLAY_CALL || x->kind == REPLAY_COPY);
}

/* Whether the transaction depends on nothing that the failed step has read. */
static bool is_without_bearing(const struct session *s, const struct replay_step *x,
                               const struct status *st)
{
    if (s->txn == NULL || is_conflict(st)) {
        return false;
    }
    struct digest none = {0};
    bool is_interrupted = is_over(st) || strcmp(st->sqlstate, "40P01") == 0;
    return txn_isolation(s->txn) == TXN_READ_COMMITTED ||
           (is_interrupted && digest_eq(&x->result, &none) && digest_eq(&x->effects, &none));
}

/* An error that the client has seen belongs to what must be the same again. One that does not follow
 * from the data (a cancel, a lost node) cannot be, but its statement is always undone. */
void replay_failed(struct session *s, struct replay_step *x, const struct status *st)
{
    switch (st->code) {
    case STATUS_INVALID:
    case STATUS_CONSTRAINT:
    case STATUS_NOT_FOUND:
    case STATUS_ALREADY_EXISTS:
        digest_status(&x->result, st);
        break;
    default:
        x->is_left_out =
            !s->replay.is_running && can_leave_out(s, x) && is_without_bearing(s, x, st);
        if (!x->is_left_out) {
            replay_give_up(s);
        }
    }
}

/* ---- sequences ---- */

void replay_rewind(struct session *s, struct replay_step *x)
{
    s->replay.drawing = x;
    if (x != NULL) {
        draws_rewind(&x->draws, 0);
        x->effects = (struct digest){0};
        x->inner_at = 0;
    }
}

void replay_statement_ends(struct session *s)
{
    struct replay_step *x = s->replay.drawing;
    if (x != NULL) {
        if (x->cursor == NULL && has_random_moved(s)) {
            x->random_after = ARENA_NEW(x->arena, struct sql_random);
            *x->random_after = s->random;
        }
        x->last_draws = x->cursor == NULL ? draws_last(&x->draws, x->arena) : NULL;
        s->replay.random = s->random;
    }
    replay_rewind(s, NULL);
    txn_runs_settle(s->replay.runs, s->txn);
}

bool replay_draw(struct session *s, uint64_t sequence, int64_t *out)
{
    return s->replay.drawing != NULL && draws_reuse(&s->replay.drawing->draws, sequence, out);
}

void replay_drawn(struct session *s, uint64_t sequence, int64_t value)
{
    struct replay_step *x = s->replay.drawing;
    if (x != NULL) {
        draws_add(&x->draws, x->arena, sequence, value);
    }
}

/* ---- running again ---- */

struct status *replay_differs(void)
{
    return status_hint(
        status_detail(status_new(CONFLICT, "could not serialize access due to read/write "
                                           "dependencies among transactions"),
                      "Run again by the server, the transaction read other data than was sent."),
        "The transaction might succeed if retried.");
}

/* A statement outside of a block is not kept: its caller runs it again. */
static bool may_replay(struct session *s)
{
    return s->replay.count > 0 && !s->replay.is_given_up && !s->replay.is_running &&
           s->replay.attempts < ATTEMPTS_MAX && settings_values(s)->auto_retry;
}

bool replay_is_possible(struct session *s, const struct status *cause)
{
    return is_conflict(cause) && may_replay(s);
}

bool replay_is_certain(struct session *s)
{
    return may_replay(s) && !s->replay.may_differ && !session_is_failed(s) &&
           (s->txn == NULL || txn_as_of(s->txn) == 0);
}

static struct status *currval_again(struct session *s, struct replay_step *x)
{
    int64_t value = x->currval.value;
    if (x->kind == REPLAY_FORGET_CURRVALS) {
        currval_forget_all(s);
    } else if (x->kind == REPLAY_SET_CURRVAL) {
        currval_set(s, x->currval.sequence, value, true);
    } else {
        currval_get(s, x->currval.sequence, &value);
    }
    x->result = currval_digest(s, value);
    return NULL;
}

static struct status *run_step(struct fiber *f, struct session *s, struct replayed_portals *portals,
                               struct replay_step *x)
{
    switch (x->kind) {
    case REPLAY_SAVEPOINT:
        return savepoint_take_again(s, x);
    case REPLAY_ROLLBACK_TO:
        return savepoint_return_again(f, s, x);
    case REPLAY_CONSTRAINTS:
        return constraints_again(f, s, x);
    case REPLAY_COPY:
        return copy_again(f, s, x);
    case REPLAY_CALL:
        return call_replay(f, s, x);
    case REPLAY_FETCH:
        return replay_cursors_step(f, s, portals, x);
    case REPLAY_SET_CURRVAL:
    case REPLAY_READ_CURRVAL:
    case REPLAY_FORGET_CURRVALS:
        return currval_again(s, x);
    case REPLAY_PLAN:
        break;
    }
    struct catalog *c = session_catalog(s);
    bool is_valid = plan_is_valid(x->plan, c);
    catalog_unref(c);
    if (is_valid) {
        TRY(session_plan_is_new(f, s, x->plan, &is_valid));
    }
    if (!is_valid) {
        return replay_differs();
    }
    return x->cursor != NULL ? replay_cursors_step(f, s, portals, x) : portal_replay(f, s, x);
}

/* Runs a step and compares it. An error that the client has seen is a result like any other. */
static struct status *check_step(struct fiber *f, struct session *s,
                                 struct replayed_portals *portals, struct replay_step *x,
                                 bool *out_differs)
{
    struct digest was = x->result, effects = x->effects;
    int undo_count = s->undo_count;
    uint64_t snapshot = x->snapshot;
    x->result = (struct digest){0};
    modes_restore(s, &x->modes);
    s->inner.client_portals = s->portal_serial;
    replay_rewind(s, x);
    struct status *st = run_step(f, s, portals, x);
    s->replay.drawing = NULL;
    settings_undo_to(s, undo_count); /* the next step has its own */
    bool is_told = x->kind != REPLAY_SAVEPOINT && x->kind != REPLAY_ROLLBACK_TO;
    if (st != NULL && is_told && !is_conflict(st) && !is_over(st)) {
        replay_failed(s, x, st);
        status_free(st);
        st = NULL;
    }
    if (st != NULL) {
        x->snapshot = snapshot;
    } else if (x->kind == REPLAY_PLAN) {
        replay_note_snapshot(s, x);
    }
    bool may_lock = x->kind == REPLAY_COPY || x->kind == REPLAY_CALL ||
                    (x->kind == REPLAY_PLAN && !portal_only_reads(x->plan));
    if (may_lock && s->replay.runs == NULL) {
        s->replay.is_lost = false; /* Later statements read under locks that others may have had. */
    }
    bool is_same = digest_eq(&was, &x->result) && digest_eq(&effects, &x->effects);
    x->result = was;
    x->effects = effects;
    TRY(st);
    *out_differs = !is_same || s->replay.is_given_up;
    return *out_differs ? replay_differs() : NULL;
}

/* What an undone step has read is as true as it was if the snapshots stay. But a SERIALIZABLE
 * transaction that may yet write needs those reads for its validation. */
static bool is_needless(struct session *s, const struct replay_step *x)
{
    if (x->is_left_out) {
        return true;
    }
    return x->is_undone && s->replay.is_lost && can_leave_out(s, x) &&
           (s->attempt->is_commit || settings_modes(s).isolation != TXN_SERIALIZABLE);
}

/* Does what is left of a step that has no locks or writes. Values of no real sequence stand for new keys. */
static struct status *leave_out(struct session *s, const struct replay_step *x)
{
    for (const struct last_draw *d = x->last_draws; d != NULL; d = d->next) {
        if (d->sequence != 0 && d->sequence <= INT64_MAX) {
            currval_set(s, d->sequence, d->value, true);
        }
    }
    if (x->random_after != NULL) {
        s->random = *x->random_after;
    }
    modes_restore(s, &x->modes);
    return session_need_txn(s, false, false);
}

static struct status *run_steps(struct fiber *f, struct session *s,
                                const struct settings_image *present,
                                struct replayed_portals *portals, bool *out_differs)
{
    const struct settings_image *in_force = present;
    for (struct replay_step *x = s->replay.first; x != NULL; x = x->next) {
        if (x->random != NULL) {
            s->random = *x->random;
        }
        if (x == s->replay.under_way) { /* the statement that met the conflict: its caller's */
            ASSERT(x->next == NULL);
            break;
        }
        const struct settings_image *settings = x->settings->values != NULL ? x->settings : present;
        if (settings != in_force) {
            settings_restore(s, settings);
            in_force = settings;
        }
        if (is_needless(s, x)) {
            TRY(leave_out(s, x));
        } else {
            if (x->is_undone && x->kind != REPLAY_SAVEPOINT && x->kind != REPLAY_ROLLBACK_TO) {
                txn_runs_note_undone(s->replay.runs);
            }
            TRY(check_step(f, s, portals, x, out_differs));
        }
        replay_cursors_after(s, portals, x);
    }
    *out_differs = !advisory_has_all(s);
    return *out_differs ? replay_differs() : NULL;
}

static struct status *run_all(struct fiber *f, struct session *s, bool *out_differs)
{
    SCOPED_ARENA(a);
    struct settings_image present;
    struct replayed_portals portals;
    struct saved_modes modes = modes_save(s);
    struct replay_step *drawing = s->replay.drawing;
    uint64_t client_portals = s->inner.client_portals;
    settings_save(s, a, &present);
    replay_cursors_begin(s, a, &portals);
    restore_point_return(s, &s->replay.start);
    *out_differs = false;
    struct status *st = run_steps(f, s, &present, &portals, out_differs);
    replay_cursors_end(s, &portals);
    settings_restore(s, &present);
    modes_restore(s, &modes);
    s->inner.client_portals = client_portals;
    s->replay.drawing = drawing; /* A fetch goes on with the last step. */
    return st;
}

void replay_lost(struct session *s, enum txn_isolation isolation, uint64_t snapshot)
{
    s->replay.is_lost = isolation != TXN_SERIALIZABLE;
    s->replay.snapshot = isolation == TXN_REPEATABLE_READ ? snapshot : 0;
}

/* A SERIALIZABLE transaction without writes may lack only the proof of its locks, or the record of a
 * read (R7). Its snapshot is then still good. A commit decides that by itself. */
static bool has_good_snapshot(const struct session *s, const struct status *cause)
{
    return (status_is_lost_lock(cause) || strcmp(cause->message, UNREPORTED_MESSAGE) == 0) &&
           s->txn != NULL && s->schema == NULL && !s->attempt->is_commit &&
           txn_isolation(s->txn) == TXN_SERIALIZABLE && !txn_has_writes(s->txn);
}

/* A statement has met the conflict: was it for the loss of a workspace? has_kept: in a replay that
 * has kept its snapshot, which it may then do again at any level. */
static void look_for_loss(struct fiber *f, struct session *s, bool has_kept)
{
    struct txn *t = s->txn;
    if (t == NULL || s->schema != NULL || (txn_isolation(t) == TXN_SERIALIZABLE && !has_kept)) {
        return;
    }
    enum txn_isolation isolation = txn_isolation(t);
    uint64_t snapshot = txn_start(t);
    watch_txn_ends(s);
    s->txn = NULL;
    if (txn_rollback_lost(f, t)) {
        replay_lost(s, isolation == TXN_SERIALIZABLE ? TXN_REPEATABLE_READ : isolation, snapshot);
    }
}

/* The cursor whose fetch has met the conflict at READ COMMITTED, or NULL. */
static struct replay_cursor *fetching_cursor(const struct session *s)
{
    bool is_fetch = s->attempt->is_in_pieces && s->replay.drawing != NULL && s->txn != NULL &&
                    txn_isolation(s->txn) == TXN_READ_COMMITTED;
    return is_fetch ? s->replay.drawing->cursor : NULL;
}

/* Makes the replay keep every snapshot except the cursor's. Returns whether the cursor has returned rows
 * since this was last done. */
static bool renew_cursor(struct session *s, struct replay_cursor *cursor)
{
    for (struct replay_step *x = s->replay.first; x != NULL; x = x->next) {
        x->snapshot = x->cursor == cursor ? 0 : x->snapshot;
    }
    replay_lost(s, TXN_READ_COMMITTED, 0);
    int64_t before = cursor->renewed_at;
    cursor->renewed_at = cursor->portal != NULL ? cursor->portal->read : before;
    return cursor->renewed_at > before;
}

void replay_note_snapshot(struct session *s, struct replay_step *x)
{
    bool has_own = s->txn != NULL && txn_isolation(s->txn) == TXN_READ_COMMITTED;
    x->snapshot = has_own ? txn_start(s->txn) : 0;
}

void replay_use_snapshot(struct session *s, struct replay_step *x)
{
    if (s->replay.is_lost && x != NULL && x->snapshot != 0) {
        txn_use_snapshot(s->txn, x->snapshot);
        x->snapshot = 0; /* a try that met a conflict in it needs another */
    }
}

struct status *replay_run(struct fiber *f, struct session *s, struct status *cause)
{
    struct replay *r = &s->replay;
    struct status *st = NULL;
    bool is_forced = s->forced.is_pending;
    if (cause->code == STATUS_CONFLICT && !is_forced) {
        admission_conflict(&s->place);
    }
    if (!replay_is_possible(s, cause)) {
        r->is_lost = false;
        return cause;
    }
    int64_t now_us = s->txn_now_us;
    struct sql_random random = s->random;
    bool keeps_random = r->under_way == NULL && has_random_moved(s);
    bool differs = false, has_moved = false, is_again;
    r->is_running = true;
    replay_may_follow(s);
    struct replay_cursor *cursor = is_forced ? NULL : fetching_cursor(s);
    if (has_good_snapshot(s, cause)) {
        replay_lost(s, TXN_REPEATABLE_READ, txn_start(s->txn));
    } else if (!r->is_lost) {
        look_for_loss(f, s, false);
    }
    bool has_advanced = cursor != NULL && !r->is_lost && renew_cursor(s, cursor);
    bool keeps = r->is_lost;
    do {
        session_drop_txn(f, s);
        status_free(st);
        uint64_t spread = (uint64_t)PAUSE_NS << r->attempts;
        r->attempts += !is_forced;
        if (r->attempts > ATTEMPTS_MAX / 2) { /* Planned changes must not use up the rest. */
            protect(s);
        }
        st = is_forced ? NULL : fiber_sleep(f, 1 + loop_random_below(s->router->loop, spread));
        is_forced = false;
        if (st == NULL) {
            st = run_all(f, s, &differs);
        }
        if (st == NULL) {
            st = txn_runs_check(f, r->runs, s->txn, &has_moved);
        }
        s->txn_now_us = now_us;
        is_again = !is_over(st) && !r->is_given_up && !status_is_lost_lock(st) &&
                   (keeps || (is_conflict(st) && !differs));
        r->is_lost = false;
        if (keeps && is_again && is_conflict(st) && !differs) { /* A shard may have moved again. */
            look_for_loss(f, s, true);
        }
        keeps = r->is_lost;
    } while (is_again && r->attempts < ATTEMPTS_MAX);
    r->is_running = r->is_lost = false;
    if (st == NULL) {
        /* The cluster may move any number of times, and a cursor may meet any number of changed rows. */
        r->attempts -= (has_moved || has_advanced) && r->attempts > 0;
        r->random = s->random;
        s->random = keeps_random ? random : s->random;
        metric_add(s->router->m_replays, 1);
        status_free(cause);
        return NULL;
    }
    metric_add(s->router->m_replays_failed, 1);
    session_drop_txn(f, s);
    replay_give_up(s);
    session_move(s, MOVE_LOST);
    if (status_is_lost_lock(st)) {
        conflict_forget(s); /* Its detail would replace this one. */
    }
    /* NOWAIT or lock_timeout has ended an earlier statement, whose error would mislead here. */
    bool is_lock_refused = strcmp(st->sqlstate, "55P03") == 0;
    if ((is_over(st) && !is_lock_refused) || status_is_lost_lock(st)) {
        status_free(cause);
        return st;
    }
    status_free(st);
    return cause;
}

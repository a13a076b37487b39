/* A savepoint is a mark in everything that a transaction can undo. */
#include "savepoint.h"

#include "force_interrupt.h"
#include "session_internal.h"

#include "schema/schema_txn.h"

#include "base/mem.h"

/* ---- points ---- */

static struct digest effects_so_far(const struct session *s)
{
    return s->replay.drawing != NULL ? s->replay.drawing->effects : (struct digest){0};
}

/* A cursor may have read and locked rows that it has yet to return. */
static void warn_of_unlocked_rows(struct session *s, const struct session_savepoint *point)
{
    for (const struct portal *p = s->portals; p != NULL; p = p->hh.next) {
        if (p->op != NULL && p->locked_ahead_at > point->portals) {
            struct status *st = status_sql(
                INVALID, "01000", "cursor \"%s\" may return rows that are not locked", p->name);
            st = status_detail(st, "The rollback has released the rows that it had locked ahead.");
            st = status_hint(st, "Write FOR UPDATE only in the outermost query of the cursor.");
            session_notice(s, st, "WARNING");
        }
    }
}

struct status *point_take(struct session *s, struct session_savepoint *out)
{
    TRY(session_need_txn(s, false, false));
    *out = (struct session_savepoint){.command = txn_savepoint(s->txn),
                                      .undo_count = s->undo_count,
                                      .schema_mark = s->schema != NULL ? schema_mark(s->schema) : 0,
                                      .portals = s->portal_serial,
                                      .advisory = s->advisory.undo_count,
                                      .was_read_only = settings_modes(s).read_only,
                                      .notify = s->notify.now,
                                      .discarded_temp = s->discarded_temp.len,
                                      .effects = effects_so_far(s),
                                      .deferred = deferred_mark(&s->deferred)};
    descriptors_savepoint(&s->descriptors, out->command);
    return NULL;
}

void point_restore(struct fiber *f, struct session *s, const struct session_savepoint *point)
{
    struct digest effects = effects_so_far(s);
    if (!digest_eq(&effects, &point->effects)) { /* A replay has to undo the same ones. */
        replay_effect(s, "undo", slice_make(&point->effects, sizeof(point->effects)));
    }
    warn_of_unlocked_rows(s, point);
    deferred_return(&s->deferred, point->deferred);
    descriptors_return(&s->descriptors, point->command);
    if (s->schema != NULL) {
        schema_return_to(f, s->schema, point->schema_mark);
    }
    settings_undo_to(s, point->undo_count);
    advisory_undo_to(f, s, point->advisory);
    notify_undo_to(s, point->notify);
    temporary_undo_to(s, point->discarded_temp);
    s->modes.read_only = point->was_read_only;
}

void point_release(struct session *s, const struct session_savepoint *point)
{
    if (s->txn != NULL) {
        txn_release(s->txn, point->command);
    }
    s->modes.read_only = point->was_read_only;
}

/* ---- SAVEPOINT ---- */

struct status *savepoint_take(struct session *s, const char *name)
{
    struct session_savepoint point;
    TRY(point_take(s, &point));
    s->savepoints =
        mem_realloc(s->savepoints, sizeof(*s->savepoints) * (size_t)(s->savepoint_count + 1));
    point.name = mem_strdup(name);
    point.id = ++s->savepoint_serial;
    s->savepoints[s->savepoint_count++] = point;
    replay_savepoint(s, REPLAY_SAVEPOINT, s->savepoint_serial);
    return NULL;
}

struct undo {
    struct attempt run;
    const struct session_savepoint *point;
};

static struct status *undo_step(struct fiber *f, struct attempt *a)
{
    return txn_rollback_to(f, a->s->txn, CONTAINER_OF(a, struct undo, run)->point->command);
}

/* The transaction's part of a rollback to the newest savepoint. A shard that has moved takes a replay. */
static struct status *undo_or_replay(struct fiber *f, struct session *s)
{
    struct undo undo = {.run = {.s = s, .step = undo_step, .rungs = 1U << AGAIN_REPLAY},
                        .point = &s->savepoints[s->savepoint_count - 1]};
    portals_rollback_to(s, undo.point->portals);
    replay_undoes(s, undo.point->id);
    return again_run(f, &undo.run);
}

struct status *savepoint_return(struct fiber *f, struct session *s, int at)
{
    savepoints_drop(s, at + 1);   /* The transaction forgets them even if the undo fails. */
    session_move(s, MOVE_RETURN); /* A failed block could not be replayed. */
    TRY(undo_or_replay(f, s));
    replay_savepoint(s, REPLAY_ROLLBACK_TO, s->savepoints[at].id);
    point_restore(f, s, &s->savepoints[at]);
    return NULL;
}

void savepoint_release_locks(struct fiber *f, struct session *s)
{
    struct status *st = txn_rollback_to(f, s->txn, s->savepoints[s->savepoint_count - 1].command);
    bool needs_replay = st != NULL && replay_is_possible(s, st);
    status_free(st);
    if (needs_replay) { /* Like a statement, it has a timeout and can be cancelled. */
        execute_enter(f, s, NULL);
        force_interrupt_end(s);
        status_free(execute_leave(f, s, status_consume(fiber_check(f)) ? NULL : undo_or_replay(f, s)));
    }
}

void savepoints_drop(struct session *s, int keep)
{
    while (s->savepoint_count > keep) {
        mem_free(s->savepoints[--s->savepoint_count].name);
        point_release(s, &s->savepoints[s->savepoint_count]);
    }
}

/* ---- in a replay ---- */

struct status *savepoint_take_again(struct session *s, struct replay_step *x)
{
    TRY(session_need_txn(s, false, false));
    x->command = txn_savepoint(s->txn);
    x->deferred = deferred_mark(&s->deferred);
    x->advisory = s->advisory.undo_count;
    descriptors_savepoint(&s->descriptors, x->command);
    for (int i = 0; i < s->savepoint_count; i++) {
        if (s->savepoints[i].id == x->savepoint) {
            s->savepoints[i].command = x->command;
            s->savepoints[i].deferred = x->deferred;
            s->savepoints[i].advisory = x->advisory;
        }
    }
    return NULL;
}

struct status *savepoint_return_again(struct fiber *f, struct session *s,
                                      const struct replay_step *x)
{
    const struct replay_step *taken = s->replay.first;
    while (taken->kind != REPLAY_SAVEPOINT || taken->savepoint != x->savepoint) {
        taken = taken->next;
    }
    TRY(txn_rollback_to(f, s->txn, taken->command));
    descriptors_return(&s->descriptors, taken->command);
    deferred_return(&s->deferred, taken->deferred);
    advisory_undo_to(f, s, taken->advisory);
    return NULL;
}

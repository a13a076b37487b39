/* A savepoint is a mark in everything that a transaction can undo. */
#include "savepoint.h"

#include "session_internal.h"

#include "schema/schema_txn.h"

#include "base/mem.h"

struct status *savepoint_take(struct session *s, const char *name)
{
    TRY(session_need_txn(s, false, false));
    s->savepoints =
        mem_realloc(s->savepoints, sizeof(*s->savepoints) * (size_t)(s->savepoint_count + 1));
    s->savepoints[s->savepoint_count].name = mem_strdup(name);
    s->savepoints[s->savepoint_count].undo_count = s->undo_count;
    s->savepoints[s->savepoint_count].portals = s->portal_serial;
    s->savepoints[s->savepoint_count].advisory = s->advisory.undo_count;
    s->savepoints[s->savepoint_count].was_read_only = settings_modes(s).read_only;
    s->savepoints[s->savepoint_count].notify = s->notify.now;
    s->savepoints[s->savepoint_count].deferred = deferred_mark(&s->deferred);
    s->savepoints[s->savepoint_count].schema_mark = s->schema != NULL ? schema_mark(s->schema) : 0;
    s->savepoints[s->savepoint_count++].id = txn_savepoint(s->txn);
    descriptors_savepoint(&s->descriptors, s->savepoints[s->savepoint_count - 1].id);
    replay_savepoint(s, REPLAY_SAVEPOINT, s->savepoints[s->savepoint_count - 1].id);
    return NULL;
}

struct undo {
    struct attempt run;
    uint64_t savepoint;
};

static struct status *undo_step(struct fiber *f, struct attempt *a)
{
    return txn_rollback_to(f, a->s->txn, CONTAINER_OF(a, struct undo, run)->savepoint);
}

struct status *savepoint_return(struct fiber *f, struct session *s, int at)
{
    portals_rollback_to(s, s->savepoints[at].portals);
    struct undo undo = {.run = {.s = s, .step = undo_step, .rungs = 1U << AGAIN_REPLAY},
                        .savepoint = s->savepoints[at].id};
    TRY(again_run(f, &undo.run));
    deferred_return(&s->deferred, s->savepoints[at].deferred);
    descriptors_return(&s->descriptors, s->savepoints[at].id);
    replay_savepoint(s, REPLAY_ROLLBACK_TO, s->savepoints[at].id);
    if (s->schema != NULL) {
        schema_rollback_to(s->schema, s->savepoints[at].schema_mark);
    }
    settings_undo_to(s, s->savepoints[at].undo_count);
    advisory_undo_to(f, s, s->savepoints[at].advisory);
    notify_undo_to(s, s->savepoints[at].notify);
    savepoints_drop(s, at + 1);
    s->modes.read_only = s->savepoints[at].was_read_only;
    return NULL;
}

void savepoints_drop(struct session *s, int keep)
{
    while (s->savepoint_count > keep) {
        mem_free(s->savepoints[--s->savepoint_count].name);
        s->modes.read_only = s->savepoints[s->savepoint_count].was_read_only;
    }
}

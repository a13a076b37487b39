/* Savepoints of a session's transaction. A point is a mark in everything that the transaction can
 * undo; SAVEPOINT gives one a name, and blocks with exception handlers keep their own (inner.h). */
#ifndef ROUTER_SESSION_SAVEPOINT_H
#define ROUTER_SESSION_SAVEPOINT_H

#include "digest.h"
#include "exec/write/deferred.h"
#include "notify/notify.h"
#include "router/session.h"

struct replay_step;

struct session_savepoint {
    char *name;            /* NULL for a block with exception handlers */
    uint64_t id;           /* of a named one; stays the same in a replay, which renews `command` */
    uint64_t command;      /* txn_savepoint() */
    int undo_count;   /* of the settings' undo log */
    int schema_mark;  /* schema changes that were made before it */
    uint64_t portals; /* serial of the newest portal before it */
    int advisory;     /* locks of the transaction that came before it */
    bool was_read_only;
    struct digest effects; /* of the running replay step */
    struct notify_marks notify;
    struct deferred_mark deferred;
    size_t discarded_temp; /* The length of the session's list. */
};

struct status *point_take(struct session *s, struct session_savepoint *out) STATUS_MUST_CHECK;
/* The session's part of a rollback to the point, once txn_rollback_to() has succeeded. */
void point_restore(struct fiber *f, struct session *s, const struct session_savepoint *point);
/* Forgets the point and all later ones. */
void point_release(struct session *s, const struct session_savepoint *point);

/* Named savepoints are counted from 0, the oldest. */
struct status *savepoint_take(struct session *s, const char *name) STATUS_MUST_CHECK;
/* Undoes all that came after it; it stays. */
struct status *savepoint_return(struct fiber *f, struct session *s, int at) STATUS_MUST_CHECK;
/* After an error only a rollback can follow, so the locks since the newest savepoint go now. If that
 * fails, ROLLBACK TO tries again or finds the block doomed. */
void savepoint_release_locks(struct fiber *f, struct session *s);
void savepoints_drop(struct session *s, int keep);

/* The steps REPLAY_SAVEPOINT and REPLAY_ROLLBACK_TO. */
struct status *savepoint_take_again(struct session *s, struct replay_step *x) STATUS_MUST_CHECK;
struct status *savepoint_return_again(struct fiber *f, struct session *s,
                                      const struct replay_step *x) STATUS_MUST_CHECK;

#endif

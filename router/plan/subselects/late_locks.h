/*
 * A locking clause omits the rows that its own statement has already updated or deleted. A locking read
 * is *late* if it can follow such a change in the order in which the statement is written: in SET or
 * RETURNING, in a correlated sub-select of a write, or after a reader of a writing WITH query.
 *
 * A late read is locked by a P_LOCK, which looks each row up among the changed ones, and its statement
 * keeps PostgreSQL's order (plan/effects.h). The claim of a job queue comes before its write, so it
 * pays for neither. One that runs for each row below a join is only watched (watched_locks.h).
 */
#ifndef ROUTER_PLAN_LATE_LOCKS_H
#define ROUTER_PLAN_LATE_LOCKS_H

#include "analyze/query.h"

/* A writing WITH query on the left of a join, and a late read on its right. The write gets its first
 * row before the read does, as in PostgreSQL, whichever side the plan begins with. */
struct late_join {
    const struct late_join *next;
    const int *col_vars; /* of the table that is read */
    const struct cte *write;
};

struct effects;

/* Sets `is_locked_late` of tables, `has_late_locks`, and the late joins and the watches of *out. The
 * planner has not rewritten q yet. Refuses a late read in a join condition. A locking sub-select that
 * is a key of the join with the target becomes a column of the other side. */
struct status *late_locks_mark(struct query *q, struct effects *out) STATUS_MUST_CHECK;

#endif

/*
 * A join reads many rows before the write above it gets one. So a locking read that runs for each row
 * below such a join cannot omit the changed rows, as a late one does (late_locks.h). It is *watched*
 * instead: it keeps its plan, and the statement fails if it changes a row that the read should have
 * omitted.
 *
 * A *tie* is a column in which the conditions of the write make each changed row equal to a row of the
 * read, as `jobs.id = x.id` does. A row can have been changed before it was read only if the read has
 * returned an earlier row with the same ties. If there are no ties, that may be so for any row.
 */
#ifndef ROUTER_PLAN_WATCHED_LOCKS_H
#define ROUTER_PLAN_WATCHED_LOCKS_H

#include "analyze/query.h"

struct lock_watch {
    const struct lock_watch *next;
    const Sherd__V1__TableDesc *table; /* that is read */
    const int *col_vars;
    int nties;
    int *ties; /* its vars */
};

/* Returns a list with one more watch. The planner has not rewritten q yet. */
const struct lock_watch *lock_watch_add(const struct lock_watch *list, struct query *q,
                                        const struct dml *write, const struct rel *table);
/* Marks, by var, the columns that the watched reads must give. */
void lock_watches_need(const struct lock_watch *list, bool *needed);

#endif

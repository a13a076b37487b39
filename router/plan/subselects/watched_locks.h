/*
 * A join reads many rows before the write above it gets one. So a locking read that runs for each row
 * below such a join cannot omit the changed rows, as a late one does (late_locks.h). It is *watched*
 * instead: it keeps its plan, and the statement fails if it changes a row that the read has returned
 * twice. Otherwise all rows are locked and then written, as when PostgreSQL hashes that side of the join.
 */
#ifndef ROUTER_PLAN_WATCHED_LOCKS_H
#define ROUTER_PLAN_WATCHED_LOCKS_H

#include "analyze/query.h"

struct lock_watch {
    const struct lock_watch *next;
    const Sherd__V1__TableDesc *table; /* that is read */
    const int *col_vars;
};

/* Marks, by var, the columns that the watched reads must give. */
void lock_watches_need(const struct lock_watch *list, bool *needed);

#endif

/*
 * Where the rows of FOR UPDATE, FOR SHARE, UPDATE, DELETE and MERGE are locked.
 *
 * Only rows that pass all conditions may stay locked. A scan can lock its own rows if it tests all
 * conditions in the shards and gives the rows in the wanted order. In every other case the tables
 * are read without locks, and a P_LOCK node above the joins, filters and sorts locks the remaining
 * rows by their primary keys (exec/read/row_locks.c). For a cursor, the scan or the node locks only
 * as many rows as each fetch asks for.
 *
 * At READ COMMITTED a row may have changed before its lock was granted. If the node reads a single
 * table, it *rechecks*: it takes the row's new values and tests the conditions again. Otherwise the
 * change is a conflict, and the statement runs again with a new snapshot and the locks that it has.
 */
#ifndef ROUTER_PLAN_ROW_LOCKS_H
#define ROUTER_PLAN_ROW_LOCKS_H

#include "pnode.h"

/* How to lock the rows of one table that a batch stands for. */
struct row_lock {
    struct row_lock *next;
    struct rel *rel; /* NULL in a MERGE */
    const Sherd__V1__TableDesc *table;
    const struct partition_tree *tree; /* NULL unless the table has partitions or heirs */
    enum lock_mode
        mode; /* LOCK_NONE: the rows are joined with claimed ones, and only read (claims.h) */
    enum lock_wait wait;
    const int *columns;      /* the batch's column for each ordinal of the table, or -1 */
    const bool *is_read;     /* of a claim, by ordinal: the statement uses the column; else NULL */
    struct expr *claim_test; /* of the first table: claims_copy_tests(), over the batch; or NULL */
    bool
        is_nullable; /* An outer join returns NULLs for a missing row, so the scan is an ordinary one. */
    bool is_late; /* It omits the rows that the statement has changed (subselects/late_locks.h). */
    bool rechecks;
    bool is_ordered; /* the locks must be waited for in the order of the rows */
};

/* The part of rel_push() for a REL_LOCK. The result has no such node if the scan can lock. */
struct rel *row_locks_push(struct planner *p, struct rel *r, int nconds, struct expr **conds);
/* Makes the nodes for a REL_LOCK. The limit and the offset are those above it, or NULL. */
struct status *row_locks_build(struct planner *p, struct rel *r, struct expr *limit,
                               struct expr *offset, struct pnode **out) STATUS_MUST_CHECK;

/*
 * Keeps a cursor from locking rows before they are fetched.
 *
 * The size of a fetch reaches only the outermost node that locks (exec/read/demand.h). Nobody knows how
 * many rows the fetch needs of any other, so those get `locks_singly`: in a cursor, they lock one row
 * each time that they are asked. Correlated subqueries that lock are computed row by row too.
 *
 * That does not help below a node that reads all of its input first, such as a sort or the build side
 * of a hash join. The plan then gets `locks_ahead`. PostgreSQL also locks ahead there.
 */
struct status *lock_pace_choose(struct plan *p) STATUS_MUST_CHECK;

#endif

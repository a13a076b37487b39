/* Locks rows that a statement has read without a lock (plan/row_locks.h). */
#ifndef ROUTER_EXEC_ROW_LOCKS_H
#define ROUTER_EXEC_ROW_LOCKS_H

#include "exec/exec.h"

/* The operator of a P_LOCK. */
struct status *row_locks_open(struct run *r, struct arena *a, const struct pnode *n,
                              struct op **out) STATUS_MUST_CHECK;
/* The rows of a P_LOCK or a P_SCAN, of which those of a watched read are noted
 * (plan/subselects/watched_locks.h). */
struct op *op_watched(struct run *r, struct arena *a, const struct pnode *n, struct op *in);
/* Locks the target rows of these input rows of a MERGE. It is a conflict if one of them has been
 * changed or deleted since the snapshot, because another WHEN clause may then apply. */
struct status *row_locks_for_merge(struct run *r, const struct plan_write *pw, enum lock_mode mode,
                                   struct batch *rows) STATUS_MUST_CHECK;

#endif

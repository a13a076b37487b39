/*
 * EXCLUDE constraints.
 *
 * The constraint is an ordered index whose keys begin with the columns compared by =. Rows that
 * agree in those are a *group*; only they can conflict. Where the one other column is a range
 * compared by &&, a valid group is a row of disjoint ranges in key order, so a new one has to be
 * compared with its two neighbours only.
 *
 * New keys wait in the queue of deferred.h until the end of their statement or transaction. Then
 * they are *locked*, and compared with the newest rows, whatever the snapshot is.
 *
 * Invariant: two keys that conflict take a common lock, one of them exclusively. So the later
 * transaction waits for the end of the earlier one and then sees its rows, at every isolation level,
 * and what it has read needs no validation for as long as it has the locks (txn/exempt_reads.h).
 *
 * The locks are on keys that no entry has. The coarse one is the group's. Ranges of integers, dates
 * and times share that one and lock pieces of their axis, so that those that do not overlap do not
 * wait for each other: a binary tree cuts the axis, and a range has the nodes that it covers
 * exclusively and shares those that it only touches.
 *
 * A key here is the values of the index's columns, none of them NULL.
 */
#ifndef ROUTER_EXEC_EXCLUSION_H
#define ROUTER_EXEC_EXCLUSION_H

#include "exec/exec.h"

struct exclusion;
struct pending;

static inline bool index_is_exclusion(const Sherd__V1__IndexDesc *ix)
{
    return ix->exclude_method[0] != '\0';
}

/* The index with its columns in the order of the definition. */
const Sherd__V1__IndexDesc *index_as_declared(struct arena *a, const Sherd__V1__IndexDesc *ix);
/* Gives an empty query a var for each column of two keys, and returns their types. */
uint32_t *exclusion_pair_vars(struct query *q, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix);

/* The range of a key WITHOUT OVERLAPS. It may not be empty, because then it would overlap nothing. */
static inline const Sherd__V1__ColumnDesc *index_period(const Sherd__V1__TableDesc *t,
                                                        const Sherd__V1__IndexDesc *ix)
{
    return t->columns[ix->columns[ix->n_columns - 1]->ordinal];
}
struct status *empty_period(const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *period);
struct status *exclusion_check_period(struct arena *a, const Sherd__V1__TableDesc *t,
                                      const Sherd__V1__IndexDesc *ix,
                                      const struct datum *row) STATUS_MUST_CHECK;

/* 23P01 when a row with one of the keys conflicts with another row. */
struct status *exclusion_judge(struct run *r, const Sherd__V1__TableDesc *t,
                               const Sherd__V1__IndexDesc *ix, int n,
                               struct datum *const *keys) STATUS_MUST_CHECK;
/* The same for all rows of a table that is locked. */
struct status *exclusion_validate(struct fiber *f, struct exec *x, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix) STATUS_MUST_CHECK;

/* ---- ON CONFLICT DO NOTHING, before the rows are written ---- */
/* Locks the keys and reads what may conflict with them. Rows that `pending` (may be NULL) deletes
 * are left out. */
struct status *exclusion_open(struct run *r, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix, int n, struct datum *const *keys,
                              const struct pending *pending,
                              struct exclusion **out) STATUS_MUST_CHECK;
/* Whether one of those keys conflicts; the row in its way then stays until the transaction ends.
 * Above READ COMMITTED, a row that is newer than the snapshot is a conflict (40001). */
struct status *exclusion_is_taken(struct exclusion *x, struct datum *key,
                                  bool *out) STATUS_MUST_CHECK;
/* It will be written: later keys meet it. */
struct status *exclusion_take(struct exclusion *x, struct datum *key) STATUS_MUST_CHECK;

/* ---- exclusion_lock.c ---- */
/* neq: how many leading columns make a group. is_range: one range compared by && follows them. */
struct status *exclusion_lock(struct run *r, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix, int neq, bool is_range, int n,
                              struct datum *const *keys) STATUS_MUST_CHECK;

#endif

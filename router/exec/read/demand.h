/*
 * Locking on demand: a query locks only the rows that its consumer takes.
 *
 * Operators pass batches, so a node that locks would lock a whole batch for a consumer that stops
 * after one row. Such a consumer is a LIMIT, an EXISTS, a fetch or SELECT INTO. It opens its input
 * with a *demand*, a number of rows that it will certainly take and that is at least 1. The demand
 * passes projections, filters, limits, partitions and WITH queries, and the node that locks reads it
 * before each request. plan/row_locks.h covers the nodes that it does not reach.
 */
#ifndef ROUTER_EXEC_DEMAND_H
#define ROUTER_EXEC_DEMAND_H

#include "exec/exec.h"

/* run_open() with a demand. `rows` may be NULL, and must otherwise last as long as the operator. */
struct status *demand_open(struct run *r, struct arena *a, const struct pnode *n,
                           const int64_t *rows, struct op **out) STATUS_MUST_CHECK;
/* Opens the input of a P_LIMIT. A negative limit or offset means none. */
struct status *demand_open_limited(struct run *r, struct arena *a, const struct pnode *n,
                                   int64_t limit, int64_t offset,
                                   struct op **out) STATUS_MUST_CHECK;
/* The demand on a node that is being opened, or NULL if all its rows will be read. */
const int64_t *demand_on(const struct run *r, const struct pnode *n);

#endif

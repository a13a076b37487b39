/* Sorting and grouping of an input that is already in the order of the first keys. */
#ifndef ROUTER_EXEC_RUNS_H
#define ROUTER_EXEC_RUNS_H

#include "exec.h"

/* The operator of a P_SORT, P_AGG or P_DISTINCT with `presorted` keys. A sort gives at most `limit`
 * rows of each run; -1 stands for all. */
struct op *op_by_runs(struct run *r, struct arena *a, const struct pnode *n, struct op *in,
                      int64_t limit);

#endif

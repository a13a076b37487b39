/* Operators for inputs that are already in the order of some keys. */
#ifndef ROUTER_EXEC_RUNS_H
#define ROUTER_EXEC_RUNS_H

#include "exec/exec.h"

/* The operator of a P_SORT, P_AGG or P_DISTINCT with `presorted` keys. A sort gives at most `limit`
 * rows of each run; -1 stands for all. */
struct op *op_by_runs(struct run *r, struct arena *a, const struct pnode *n, struct op *in,
                      int64_t limit);
/* The rows of n inputs, at least one, in the order of the keys, which each of them has. The
 * operator keeps the array and closes the inputs. */
struct op *op_merge_sorted(struct arena *a, int n, struct op **inputs, int nkeys,
                           const struct sort_key *keys);
/* The same for scans of txn_scan() that take no locks. Their first pages are read side by side. */
struct op *op_merge_scans(struct arena *a, int n, struct op **scans, int nkeys,
                          const struct sort_key *keys);

#endif

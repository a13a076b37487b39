/* What exec.c needs of nodes.c to open scans and windows. */
#ifndef ROUTER_EXEC_NODES_H
#define ROUTER_EXEC_NODES_H

#include "exec/exec.h"

/* A scan with is_looked_up, for the outer rows of the lookup_open() that is in progress. */
struct status *lookup_scan(struct run *r, struct arena *a, const struct pnode *n,
                           struct op **out) STATUS_MUST_CHECK;
/* The rows that pass the condition, which must be the first ones. The others are not read. */
struct op *op_prefix(struct arena *a, struct eval_ctx *ctx, struct op *in, const struct expr *cond);

#endif

/*
 * Hash joins, and semi-join reduction: once a join has read the side that it keeps, the scans below
 * its other side learn the keys, and the shards send no rows without one (sql/sieve.h). A few keys
 * that lead a scanned index become its spans.
 */
#ifndef ROUTER_EXEC_JOIN_H
#define ROUTER_EXEC_JOIN_H

#include "exec/exec.h"

struct status *join_open(struct run *r, struct arena *a, const struct pnode *n,
                         struct op **out) STATUS_MUST_CHECK;
/* As txn_scan(), narrowed by what the joins above n know when its first batch is asked for. */
struct op *reduced_scan(struct run *r, struct arena *a, const struct pnode *n, struct fragment *fr);

#endif

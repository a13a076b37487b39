/*
 * min() and max() from indexes. When an aggregation has nothing else and no groups, its input need only
 * be the row at one end of an index for each of them: all of these rows belong to the real input, and
 * each extreme is among them.
 */
#ifndef ROUTER_PLAN_EXTREMES_H
#define ROUTER_PLAN_EXTREMES_H

#include "pnode.h"

/* Those rows; NULL when the whole input has to be read. Errors go to p->st. */
struct pnode *extremes_input(struct planner *p, const struct rel *agg);

/* access.c: a scan whose first row has the least or greatest value of the var, and whose keys are all
 * of the conditions; or NULL. */
struct scan *access_extreme(struct planner *p, struct rel *table, int nconds, struct expr **conds,
                            int var, bool is_greatest);
/* physical_scan.c: the first row of such a scan. */
struct pnode *physical_first_row(struct planner *p, struct rel *table, struct scan *s);

#endif

/* What keeps the planning of very large statements, as programs generate them, within bounds. */
#ifndef ROUTER_PLAN_LARGE_QUERY_H
#define ROUTER_PLAN_LARGE_QUERY_H

#include "pnode.h"

/* query_step() for the passes of the planner. An error is kept in p->st, which is returned. */
struct status *planner_step(struct planner *p);

/* Whether the condition with this index among those above a projection may move below it, where it
 * reads `below`. Along a chain of projections the number and the size of the copies multiply, so
 * conditions stop moving once they have used much of the plan's memory. */
bool planner_may_push(const struct planner *p, int index, const struct expr *above,
                      const struct expr *below);

/* If r is the top of a long chain of UNIONs, rebuilds its inputs as balanced trees of UNION ALL. A row
 * then passes a logarithmic number of nodes, and duplicates are removed once. The order of the
 * branches stays. */
void union_balance(struct planner *p, struct rel *r);

#endif

/* Leaving to the shards what needs not come to the router. */
#ifndef ROUTER_PLAN_SHARD_WORK_H
#define ROUTER_PLAN_SHARD_WORK_H

#include "pnode.h"

/* Whether fragments may have joins and sieves by now. */
bool shards_can_join(const struct plan_env *env);

/* A P_SCAN in place of a join of co-located tables, with the same vars; else the join itself. The
 * scan's `joined` is a P_LOOKUP of two scans, whose left one may be joined in turn. */
struct pnode *join_in_shards(struct planner *p, struct pnode *join);

/* Of a finished plan: large scans give NULL for the columns that only the shard looks at. */
void blank_unused_columns(struct planner *p, struct pnode *root);

#endif

/*
 * A query without a join keeps the order of its source. ARRAY(...), array_agg() and string_agg() over
 * unnest(), VALUES or a sorted subquery rely on that. So a join that the planner makes of a sub-select
 * gets `keeps_order`: its left side stays the left one, and its rows stay in their order (sql/join.h).
 *
 * `on` only holds the conditions of the join.
 */
#ifndef ROUTER_PLAN_SUBSELECTS_SOURCE_ORDER_H
#define ROUTER_PLAN_SUBSELECTS_SOURCE_ORDER_H

#include "plan/pnode.h"

/* The rows of `left` that pass a semi join or an anti join. Where it can, the join goes below a sort.
 * A table has no order of its own, so it may be looked up by the keys of the right side. */
struct rel *source_order_semi_join(struct planner *p, enum join_kind kind, struct rel *left,
                                   struct rel *right, const struct rel *on);
/* The left join for a sub-select that gives a value. */
struct rel *source_order_left_join(struct planner *p, struct rel *left, struct rel *right,
                                   const struct rel *on);

#endif

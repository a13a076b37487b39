/* Rewrites that pay only for some data. join_order() tries them on a node whose inputs it has ordered. */
#ifndef ROUTER_PLAN_REWRITE_H
#define ROUTER_PLAN_REWRITE_H

#include "access.h"

/* decorrelate.c: of a filter or a projection. is_cut: only its first rows may be taken. */
struct rel *decorrelate(struct planner *p, struct rel *r, bool is_cut);
/* aggregate_early.c */
struct rel *aggregate_early(struct planner *p, struct rel *agg);

/* flatten.c; these always pay, and rel_push() applies them. */
/* A lateral join whose right side only filters and projects, as a projection of an ordinary join;
 * NULL for any other. */
struct rel *flatten_lateral(struct planner *p, struct rel *join);
/* Moves the computed columns of views and sub-selects above the joins, so that their tables can be
 * looked up. Returns a projection of the join, or the join itself. */
struct rel *hoist_projections(struct planner *p, struct rel *join);
/* Gives each branch of a UNION ALL the ORDER BY and the LIMIT that are above it. */
void limit_union_branches(struct planner *p, struct rel *limit);
/* rel_push() for a lateral join whose inputs need another order; NULL for any other. */
struct rel *lateral_call_first(struct planner *p, struct rel *join, int nconds, struct expr **conds);

/* early/outer_joins.c */
/* Only rows of r that pass the condition matter. The outer joins among its top levels of nodes stop
 * making those rows without a partner that would fail it. */
void outer_joins_reduce(struct planner *p, struct rel *r, struct expr *cond, int levels);
/* If a condition above the join tests only its key, as on the merged column of a FULL JOIN with USING:
 * the same test of one side's key. Both sides must get theirs. Otherwise NULL. */
struct expr *outer_join_key_condition(struct planner *p, const struct rel *join, struct expr *cond,
                                      bool is_right);

/* rewrite.c */
/* It may be computed for rows that the statement as written would not compute it for. */
bool expr_is_harmless(const struct expr *e);
/* The same for all that the node itself computes. */
bool rel_is_harmless(const struct rel *r);
/* column = column, where equal values are the same: what holds of one holds of the other. */
bool expr_is_link(const struct expr *e);
/* Whether e reads a column of r whose equal values may differ, as 1.0 and 1.00 do. It may then hold for
 * only some rows of a group. */
bool expr_tells_equals_apart(const struct expr *e, const struct rel *r);
/* With exprs[i] in the place of vars[i]. */
struct expr *expr_substitute(struct planner *p, struct expr *e, int n, const int *vars,
                             struct expr *const *exprs);
/* The columns that one input of a set operation gives for the operation's own. */
struct expr **branch_columns(struct planner *p, const struct rel *setop, bool is_right);
/* COALESCE(e, otherwise) of a bigint. */
struct expr *expr_or_else(struct planner *p, struct expr *e, int64_t otherwise);
/* An aggregation by these groups, which get new vars, with room for so many calls. */
struct rel *rel_group(struct planner *p, struct rel *in, int ngroups, struct expr **groups,
                      int room);
/* Adds the call; returns its column. */
struct expr *rel_add_call(struct planner *p, struct rel *agg, const struct agg_call *call);
/* A copy of the node alone, without its estimate. */
struct rel *rel_copy(struct planner *p, const struct rel *r);

#endif

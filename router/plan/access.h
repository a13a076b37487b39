/* How a table is read: the cheapest index for its conditions, and what that costs. */
#ifndef ROUTER_PLAN_ACCESS_H
#define ROUTER_PLAN_ACCESS_H

#include "estimate.h"

struct access_request {
    struct rel *table;
    int nconds;
    struct expr **conds;
    int nouter; /* of a lookup join: so many conditions at the end tie it to the outer row */
    const struct order_wish *wish; /* or NULL */
    bool is_final;                 /* for the plan itself: planner.needed is complete */
};

struct access_path {
    struct scan *scan; /* NULL: no index serves the lookup */
    bool *used;        /* by condition: it has become a part of the keys */
    bool is_sorted;
    double cost;   /* in the shards; of a lookup: for one outer row */
    double shards; /* that are called */
};

struct access_path access_path(struct planner *p, const struct access_request *q);
/* Whether the equality of a join can give keys to a lookup in the table. */
bool access_is_tie(const struct expr *cond, const struct rel *table);
/* For a table with or without a filter, and such equalities. nouter 0: there is no lookup. */
struct access_request access_lookup(struct planner *p, struct rel *inner, int nties,
                                    struct expr *const *ties);

/* access_cost.c: for a path whose keys are known. Sets its cost, and whether entries alone will do. */
void access_cost(struct planner *p, const struct access_request *q, double share,
                 struct access_path *path);

#endif

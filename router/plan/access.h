/* How a table is read: the cheapest index for its conditions, and what that costs. */
#ifndef ROUTER_PLAN_ACCESS_H
#define ROUTER_PLAN_ACCESS_H

#include "estimate.h"
#include "key_cond.h"

struct access_request {
    struct rel *table;
    int nconds;
    struct expr **conds;
    int nouter; /* of a lookup join: so many conditions at the end tie it to the outer row */
    const struct order_wish *wish; /* or NULL */
    bool is_final;                 /* for the plan itself: planner.needed is complete */
};

/* What the order of an index does for a wish. */
struct access_order {
    int presorted;    /* so many of the wish's keys are in order */
    uint64_t columns; /* of the key that give that order, by bit */
    bool needs_merge; /* only each span by itself has that order */
    bool is_by_bucket; /* or rather all spans of each bucket */
    int ngrouped;     /* the key columns that make a group of a wish for distinct rows; or 0 */
    bool is_reverse;
    bool is_useful; /* it orders by something that the conditions do not fix */
};

struct access_path {
    struct scan *scan; /* NULL: no index serves the lookup */
    bool *narrows;     /* by condition: the spans or the search depend on it */
    bool *settled;     /* by condition: it is true for every row within the spans */
    struct key_cond *cond;  /* all that makes the spans; or NULL */
    struct key_facts facts; /* of the rows that pass the conditions */
    struct expr *covered;   /* about the rows within the spans; NULL: all */
    double spans;
    struct access_order order;
    int presorted; /* of the wish's keys, as the scan is going to run */
    double taken;  /* rows that the wish is expected to take */
    double share;  /* of the table's rows that are read */
    bool is_sure;  /* that share comes from statistics and known values */
    double cost;   /* in the shards; of a lookup: for one outer row */
    double shards; /* that are called */
    double penalty;                 /* controls.h */
    const struct outline_scan *way; /* that the outline gives for this path; or NULL */
};

struct access_path access_path(struct planner *p, const struct access_request *q);
/* The spans of one index, without an order and a cost. Sets its share. */
struct access_path access_by_index(struct planner *p, const struct access_request *q,
                                   const Sherd__V1__IndexDesc *ix);
/* If the conditions fix all columns of a unique index, so that at most one row passes: the var of its
 * first column, which is not NULL in that row. Otherwise -1. */
int access_unique_column(struct planner *p, const struct access_request *q);
/* Whether a condition of a join may narrow a lookup in the table. */
bool access_is_tie(const struct expr *cond, const struct rel *table);
/* For a table with or without a filter, and such conditions. nouter 0: there is no lookup. */
struct access_request access_lookup(struct planner *p, struct rel *inner, int nties,
                                    struct expr *const *ties);

/* physical.c: as is_pushable(), if the expression's lazy sub-selects (effects.h) run in any case. */
bool is_pushable_eagerly(const struct planner *p, const struct expr *e);
/* physical_scan.c: whether the shards may test condition i of a scan with this path. */
bool path_can_push(const struct planner *p, const struct access_request *q,
                   const struct access_path *path, int i);

/* access_order.c */
struct access_order access_order(const struct key_desc *key, const struct access_request *q,
                                 const struct access_path *path);
/* Whether the conditions leave the column only one value. */
bool access_fixes(struct planner *p, const struct access_request *q, const struct expr *e);
/* What computes key i of the wish. */
struct expr *wish_key(struct planner *p, const struct order_wish *wish, int i);
/* How many different values the first n keys of the wish have among so many rows. */
double wish_groups(struct planner *p, const struct order_wish *wish, int n, double rows);

/* access_cost.c: for a path whose spans are known. Sets its share. */
void access_share(struct planner *p, const struct access_request *q, struct access_path *path);
/* Sets its cost, whether entries alone will do, and how it makes use of its order. `passing` is the
 * share of the table's rows that pass all conditions. */
void access_cost(struct planner *p, const struct access_request *q, double passing,
                 struct access_path *path);

#endif

/*
 * The costs and widths that EXPLAIN shows. The planner compares relational trees (estimate.h), and
 * leaves only the costs of scans in the plan. The other nodes are priced here with the same
 * constants, so that planning pays nothing for it.
 */
#ifndef ROUTER_PLAN_NODE_COST_H
#define ROUTER_PLAN_NODE_COST_H

#include "pnode.h"

/* In units of about 10 microseconds, which gives figures of the size of PostgreSQL's. */
struct node_cost {
    double startup; /* before the first row */
    double total;
};

/* Remembers the cost of each node. */
struct node_costs;

/* `router` gives the statistics, and may be NULL. */
struct node_costs *node_costs_create(struct arena *a, struct router *router, const struct plan *p);
struct node_cost node_cost(struct node_costs *c, const struct pnode *n);
struct node_cost write_cost(struct node_costs *c, const struct plan_write *w);
/* The average size of a row of the node, in bytes. */
int node_width(const struct node_costs *c, const struct pnode *n);
int returning_width(const struct plan_write *w);

#endif

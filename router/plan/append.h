/*
 * P_APPEND: a partitioned table, or a table with its heirs (inherit.h), read leaf by leaf.
 *
 * Every leaf is planned as the table that it is, with its own indexes, over the vars of the root.
 * Which leaves are read is decided when the node is opened: plans are shared between statements that
 * differ in their literals, so only then are the values known. If the node has sort keys, every leaf
 * gives its rows in their order, and the node merges them.
 */
#ifndef ROUTER_PLAN_APPEND_H
#define ROUTER_PLAN_APPEND_H

#include "catalog/partition.h"
#include "key_cond.h"

enum { APPEND_TABLEOID = -1, APPEND_NO_ROWID = -2, APPEND_NULL = -3 };

struct append_input {
    struct pnode *node;
    int *columns; /* by column of the P_APPEND: that of the node, or one of the above */
    bool is_sorted;
};

struct append {
    const struct partition_tree *tree;
    struct append_input *inputs; /* by leaf */
    struct key_cond **prunes;    /* by level; NULL: all of its partitions */
    bool is_reverse;
    bool is_looked_up; /* as of a scan */
};

/* A leaf that fails the statement with 40001 if it is read (ddl/table/fill_snapshot.h). */
struct unreadable_leaf {
    uint32_t table_id;
    const struct unreadable_leaf *next;
};

/* As physical_scan(), physical_lookup(), push_topn() and push_aggregate(). */
struct status *append_scan(struct planner *p, struct rel *table, int nconds, struct expr **conds,
                           struct order_wish *wish, struct pnode **out) STATUS_MUST_CHECK;
struct status *append_lookup(struct planner *p, const struct rel *outer,
                             const struct pnode *outer_node, struct rel *inner, int nconds,
                             struct expr **conds, struct pnode **out) STATUS_MUST_CHECK;
void append_topn(struct planner *p, const struct pnode *sort, const struct append *x);
struct pnode *append_aggregate(struct planner *p, struct rel *agg, const struct pnode *in);

/* ---- exec/read/append.c ---- */
struct run;
/* outer: the rows that a lookup join looks up, or NULL. */
struct status *append_open(struct run *r, struct arena *a, const struct pnode *n,
                           const struct batch *outer, struct op **out) STATUS_MUST_CHECK;
/* For EXPLAIN, by leaf: whether it may be read, by the values that are known before anything runs. */
struct status *append_foresee(struct run *r, struct arena *a, const struct append *x,
                              bool **out) STATUS_MUST_CHECK;

#endif

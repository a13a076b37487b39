/*
 * Declarative partitions: bounds, and the tree that routes a row. Shared by plan/, exec/ and ddl/.
 *
 * A partitioned table has columns, indexes and constraints, but no rows. Each partition is a table
 * of its own, whose columns match the parent's by name; a *leaf* is one that is not partitioned
 * again. Statements are analyzed and computed in the layout of the table that they name. That table
 * has two hidden columns which say where a row is stored: `tableoid`, the leaf, and `sherd_rowid`,
 * the leaf's hidden key (0 where it has a primary key).
 *
 * The bounds of one level cut the key space into *slots*, in key order: 2i + 1 is entry i, 2i the
 * gap before it, and the last one is for NULL. Routing finds one slot, pruning a set of them.
 *
 * Invariants
 *  1 The constraint of a partition (partition_constraint) is true exactly for the rows routed to it.
 *  2 A change of that constraint raises the version of every table that it applies to.
 *  3 No shard knows the version of a partitioned table, so a plan over one is checked against the
 *    newest catalog, as a plan over a view is.
 */
#ifndef ROUTER_PLAN_PARTITION_H
#define ROUTER_PLAN_PARTITION_H

#include "router/env.h"

#define PARTITION_KEYS_MAX 32
#define PARTITION_DEPTH_MAX 32
#define STRATEGY(x) SHERD__V1__PARTITION_STRATEGY__PARTITION_##x

struct bound_value {
    int infinity; /* -1 MINVALUE, 1 MAXVALUE */
    struct datum d;
};

/* One range, one value of a list (lower only), or one remainder. */
struct partition_entry {
    const Sherd__V1__PartitionKey *key;
    const Sherd__V1__TableDesc *table;
    const struct bound_value *lower, *upper;
    int child;
    const char *locale; /* of a list: as in struct partition */
};

struct partition {
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__PartitionKey *key; /* NULL: a leaf */
    int nchildren;
    struct partition *children;    /* in the order of their bounds, the default last */
    int null_child, default_child; /* -1: none */
    int nentries;
    struct partition_entry *entries; /* sorted */
    const char **locales; /* by column of the key: that of a nondeterministic collation, or NULL */
    /* In a tree: */
    int number;                         /* among the leaves, or among the others */
    struct expr **keys;                 /* over the ordinals of the root */
    const struct permitted **permitted; /* the same, to be evaluated */
    int *from_root;                     /* of a leaf, by its ordinal: the root's; -1 = none */
};

struct partition_tree {
    struct partition root;
    int nlevels, nleaves;
    const struct partition **leaves; /* by number */
    const struct partition **by_id;
    int tableoid, rowid; /* ordinals in the root */
};

static inline bool table_is_partitioned(const Sherd__V1__TableDesc *t)
{
    return t->partition_key != NULL;
}

/* ---- relatives ---- */
/* NULL: t is no partition. */
const Sherd__V1__TableDesc *partition_parent(const struct catalog *c,
                                             const Sherd__V1__TableDesc *t);
/* t and all tables below it, level by level; in the arena. */
const Sherd__V1__TableDesc **partition_family(const struct catalog *c, struct arena *a,
                                              const Sherd__V1__TableDesc *t, int *out_n);
/* Whether t is that table or lies below it. */
bool partition_is_within(const struct catalog *c, const Sherd__V1__TableDesc *t, uint32_t table_id);
/* The index of t that is the index `oid` or a part of it; NULL: none. */
const Sherd__V1__IndexDesc *partition_index(const struct catalog *c, const Sherd__V1__TableDesc *t,
                                            uint32_t oid);
/* The ordinals that columns of one table have in a relative of it. */
uint32_t *partition_ordinals(struct arena *a, const Sherd__V1__TableDesc *from,
                             const Sherd__V1__TableDesc *to, size_t n, const uint32_t *ordinals);

/* ---- bounds ---- */
/* Its values, which borrow from it. */
struct status *bound_read(struct arena *a, const Sherd__V1__PartitionKey *key,
                          const Sherd__V1__PartitionBound *b,
                          struct bound_value **out) STATUS_MUST_CHECK;
int bound_order(const Sherd__V1__PartitionKey *key, const struct bound_value *x,
                const struct bound_value *y);
/* The partitions right below t. */
struct status *partition_level(const struct catalog *c, struct arena *a,
                               const Sherd__V1__TableDesc *t,
                               struct partition *out) STATUS_MUST_CHECK;
static inline int partition_null_slot(const struct partition *p)
{
    return 2 * p->nentries + 1;
}
/* The slot of a whole key (side 0). RANGE and LIST also: of what lies just before (-1) or behind
 * (1) all keys that begin with these n values. */
int partition_slot(const struct partition *p, const struct datum *values, int n, int side);
/* The child that has the rows of a slot; -1: none. */
int partition_of_slot(const struct partition *p, int slot);

/* ---- trees (analyze/partition_tree.h builds them) ---- */
/* The number of tables in the tree below t, with t itself. */
size_t partition_family_size(const struct catalog *c, const Sherd__V1__TableDesc *t);
/* The leaf for row i of the root's rows, or else the level that has no partition for it; `key` has
 * room for PARTITION_KEYS_MAX values and gets those of the last level. */
struct status *partition_route(const struct partition_tree *tree, const struct eval_ctx *caller,
                               struct arena *a, const struct batch *rows, int i, struct datum *key,
                               const struct partition **out) STATUS_MUST_CHECK;

/* ---- as SQL (partition_text.c) ---- */
/* "(1, 'a', MAXVALUE)" */
const char *bound_values_text(struct arena *a, const struct type_io *io,
                              const Sherd__V1__PartitionKey *key, const struct bound_value *values,
                              size_t n);
/* What the rows of a partition with this bound fulfil, by parent's key alone. Never NULL in SQL's
 * sense; *out NULL: all rows do. */
struct status *bound_condition(const struct plan_env *env, struct arena *a,
                               const Sherd__V1__TableDesc *parent,
                               const Sherd__V1__PartitionBound *b,
                               const char **out) STATUS_MUST_CHECK;
/* The same for all levels above t. */
struct status *partition_constraint(const struct plan_env *env, struct arena *a,
                                    const Sherd__V1__TableDesc *t,
                                    const char **out) STATUS_MUST_CHECK;

#endif

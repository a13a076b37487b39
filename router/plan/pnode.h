/*
 * The physical plan: immutable nodes, shared by all executions. Private to plan/ and exec/.
 *
 * Every node gives rows of `ncols` columns; vars tells which var (query.h) each one is. Expressions
 * in a node are over the columns of its input (EXPR_COLUMN index = position; a join: left columns,
 * then right ones). What an outer query or a lateral join gives is EXPR_PARAM with index =
 * parameters of the statement + slot.
 */
#ifndef ROUTER_PLAN_PNODE_H
#define ROUTER_PLAN_PNODE_H

#include "analyze/query.h"
#include "router/plan.h"

enum pnode_kind {
    P_ONE,
    P_SCAN,
    P_APPEND, /* the scans of a partitioned table: append.h */
    P_SYSTEM,
    P_VALUES,
    P_SERIES,
    P_SRF,
    P_FILTER,
    P_PROJECT, /* exprs; is_permutation: plain columns only, nothing is copied */
    P_JOIN,
    P_LOOKUP, /* left: outer; right: has scans whose keys come from the outer rows */
    P_APPLY,  /* lateral join: right once for each row of left */
    P_AGG,
    P_WINDOW, /* aggs over partitions (left_keys), sort and frame; adds a column for each */
    P_SORT,
    P_LIMIT,
    P_DISTINCT,
    P_DISTINCT_ON,
    P_SETOP,
    P_CTE,     /* may leave out rows whose left_keys are not equal to exprs */
    P_RECURSE, /* left, then right over the rows that came last, until none come */
    P_WORK,    /* those rows */
    P_LOCK,    /* row_locks.h; filter: the recheck */
};

enum { MERGED_SPANS_MAX = 256 };

struct scan {
    const Sherd__V1__TableDesc *table;
    const Sherd__V1__IndexDesc *index;
    const char *alias;
    int reference; /* as in struct rel */
    int nkeys; /* leading columns of the key that the conditions narrow */
    int nkey_columns;
    struct key_column *key_columns; /* key_of_index() */
    int *key_ordinals;
    /* The values of the keys are constants, parameters and stable calls; in a P_LOOKUP they are over
     * the outer row. */
    int nequal;
    struct expr **equal;   /* the values of so many leading columns */
    struct key_cond *cond; /* key_cond.h; NULL: the equalities say all */
    bool needs_cond;       /* the filter lacks a condition that is not among the equalities */
    int nexact;            /* leading columns that the spans must follow, however many they become */
    int nskipped;          /* a skip scan finds the values of the last of so many columns; or 0 */
    int ngrouped;          /* one row is enough for each value of so many leading columns; or 0 */
    uint64_t merged_by;    /* key columns, by bit: the spans are merged in their order; or 0 */
    bool merges_buckets;   /* the spans of one bucket are in that order together */
    int pace;              /* about so many rows will be taken; 0: all */
    struct search *search; /* search.h; or NULL */
    const struct nearest_scan *nearest; /* nearest.h; or NULL */
    bool is_point;   /* a unique key in full: at most one row for each combination of values */
    bool is_ordered; /* batches must come in key order */
    bool is_looked_up; /* its keys come from the outer rows of a lookup join */
    struct expr *filter;
    struct fragment fragment;    /* all but spans; filter is in `filter` while it must be bound */
    bool needs_bind;             /* the filter or an aggregate has parameters or stable calls */
    struct expr *limit, *offset; /* pushed down; fragment.limit is set when opened */
    double rows;
    double cost;                /* of reading all of its spans, for EXPLAIN (estimate.h) */
    double sure_keys;           /* that it will read; 0 if the planner can only guess */
    const struct pnode *joined; /* with fragment.joins: the joins that it stands for */
    /* What physical_scan() has chosen it for; NULL in other scans. The conditions are over vars. */
    const struct rel *rel;
    int nconds;
    struct expr **conds;
    double lookups; /* with is_looked_up: the outer rows, for each of which it reads sure_keys */
};

struct pnode {
    enum pnode_kind kind;
    int ncols;
    type_oid *types;
    int *vars;
    struct pnode *left, *right;
    double rows; /* estimate */
    int id;      /* for EXPLAIN ANALYZE */
    int reference; /* as in struct rel */

    struct scan *scan;
    struct append *append;
    struct row_lock *row_locks;
    const struct system_table *system;
    int nargs; /* SYSTEM that is a function */
    struct expr **args;
    int *system_cols; /* SYSTEM: which column of the relation each of the node's is */
    int nrows;
    struct expr ***values;
    int nexprs;
    struct expr **exprs;
    bool is_permutation;
    int srf_first;
    bool with_ordinality;
    bool is_from_item; /* SRF: an expression that is no set gives one row, not a value for each */
    bool is_once; /* SRF, SERIES: a sub-select that runs again gets the same rows */
    bool locks_singly; /* row_locks.h */
    struct expr *filter; /* FILTER; joins: the residual */
    enum join_kind join;
    int round_rows;  /* LOOKUP: at most so many outer rows are looked up at once; 0: a batch */
    bool keeps_left; /* JOIN (LEFT, SEMI, ANTI): the left side is the smaller one, to be hashed */
    bool keeps_order; /* JOIN, LOOKUP: the result has the order of the left rows */
    int nkeys;
    int *left_keys, *right_keys; /* JOIN, DISTINCT_ON (left_keys) */
    int nslots;                  /* APPLY: left column to slot */
    int *slot_cols, *slots;
    int ngroups, naggs;
    struct agg_call *aggs;
    enum agg_mode agg_mode;
    int nsets; /* AGG: grouping sets */
    bool *const *sets;
    const struct window_frame *frame;
    int nsort;
    struct sort_key *sort;
    int presorted; /* SORT, AGG, DISTINCT: the input comes in the order of so many of those keys */
    struct expr *limit, *offset; /* LIMIT; SORT: top-N */
    const struct nearest_order *nearest; /* SORT: nearest.h; or NULL */
    enum setop_kind setop;
    struct cte *cte;
    int work; /* RECURSE, WORK: which recursion */
};

/* ---- writes ---- */

struct index_write {
    const Sherd__V1__IndexDesc *desc;
    bool is_key_changed; /* UPDATE sets a column that its entries hold, in key or value */
    struct expr *where;  /* partial: over the row's ordinals */
};

struct foreign_key {
    const Sherd__V1__ConstraintDesc *desc;
    const Sherd__V1__TableDesc *child, *parent;
    const Sherd__V1__IndexDesc *parent_index;
    const Sherd__V1__IndexDesc
        *child_index; /* with the key's columns as its first, or NULL: the child is scanned */
    const struct partition_tree *parent_tree; /* the parent is partitioned; else NULL */
    bool follows_moves; /* a row that moves to another partition is updated for it, not deleted */
    struct catalog *catalog; /* of the other table, if it is newer than the plan's; or NULL */
};

/* An index of the child whose first columns are the key's, or NULL. */
const Sherd__V1__IndexDesc *foreign_child_index(const struct catalog *cat,
                                                const Sherd__V1__TableDesc *child,
                                                const Sherd__V1__ConstraintDesc *c);

struct table_write {
    const Sherd__V1__TableDesc *table;
    int ncolumns;
    struct row_column *row_columns;
    int nindexes;
    struct index_write *indexes; /* the primary one first */
    int ngenerated;
    struct set_item *generated; /* over ordinals; virtual columns of the indexes last */
    int nvirtual;               /* of them: not stored */
    int nchecks;
    const Sherd__V1__ConstraintDesc **checks;
    struct expr **check_exprs; /* over ordinals */
    int nparents;              /* keys this table refers with */
    struct foreign_key *parents;
    int nchildren; /* keys that refer to this table */
    struct foreign_key *children;
    struct policy_check *policy_checks; /* over ordinals */
    int rowid;                          /* ordinal of the hidden primary key, -1 = none */
    struct expr *bound; /* of a partition that is written directly: its constraint; or NULL */
    const struct partition_tree *tree; /* of a partitioned table; else NULL */
    int nleaves;
    struct table_write *leaves;
    const struct table_write *root; /* of one of those */
    struct txn_log log;             /* for the operations on its rows */
    unsigned refused_actions;       /* enum publish_action: replica_identity_check() fails */
    const struct table_triggers *triggers; /* triggers.h: of a table that stores rows; or NULL */
};

/* UPDATE, DELETE that the shards can do by themselves. */
struct change_plan {
    struct fragment_change change;
    bool needs_bind;
};

struct plan_write {
    struct table_write t;
    struct dml *dml;
    struct pnode *input;   /* the new rows, or those to change */
    const struct cte *cte; /* the WITH query that it is; NULL: the statement itself */
    int nsets;
    struct set_item *sets; /* over the input (UPDATE); over old row ++ proposed row (ON CONFLICT) */
    struct view_check *view_checks; /* over the row that is written */
    struct expr *conflict_where;
    struct merge_action *actions; /* MERGE: over the input */
    int *old_cols; /* UPDATE, DELETE, MERGE: input column of each ordinal, -1 = dropped */
    int nreturning;
    struct expr **returning;       /* over the new row's ordinals ++ the input's columns */
    bool returns_version;          /* the new row has xmin as one more column there */
    int old_version_col;           /* the input's column with xmin as it was read, or -1 */
    bool returns_selects;          /* RETURNING has sub-selects: they see what was there before */
    struct change_plan *in_shards; /* or NULL: rows are read, computed here and written */
    const struct write_triggers *triggers; /* triggers.h; NULL: none can fire */
};

/* Whether users' code runs before a statement has written all its rows (exec/write/write_scope.h). */
enum write_mode {
    WRITE_PLAIN,
    WRITE_IN_VIEW,  /* before the first row */
    WRITE_STEPWISE, /* before each row */
};

/* Where the rows of a cursor have the primary key of a table (current.c). */
struct cursor_key {
    struct cursor_key *next;
    const struct rel *rel;
    const Sherd__V1__TableDesc *table; /* the rel's, or a member of that family */
    const int *from_root;              /* of a member; else NULL */
    int first;                         /* column; a member's key has tableoid before it */
};

struct plan {
    int refs;
    struct arena *arena;
    struct query *q;
    uint64_t revision;       /* of the catalog it was made from */
    struct catalog *catalog; /* descriptors that nodes point at live in it */
    enum plan_tag tag;
    struct pnode *root; /* SELECT; the input of writes */
    struct plan_write *write;
    int nparts; /* writes of WITH queries */
    struct plan_write **parts;
    enum write_mode write_mode;
    bool is_bufferable; /* an INSERT whose operations may wait (exec/write/write_buffer.h) */
    const struct effects *effects; /* effects.h; NULL if no call has or sees an effect */
    struct cursor_key *keys;
    bool is_single_scan;   /* one scan, run once */
    bool is_single_append; /* the same, provided that pruning leaves one partition */
    bool locks_ahead;      /* plan_locks_ahead() */
    bool locks_in_subplans; /* correlated ones: row_locks.h */
    bool reduces_rows;     /* reports.h: it filters, joins or aggregates what it reads */
    bool reads_catalog, needs_lease;
    uint64_t old_snapshot;    /* as in the plan_env that it was made for */
    struct stronger_lock *stronger; /* while it is made: tables that it does more with than read */
    bool reads_clock;              /* 'now' and the like are constants of it */
    bool wants_values;             /* see struct planner */
    bool wants_custom;             /* see simplify.h */
    bool is_custom;                /* made for the values of one execution */
    struct sharing *sharing;       /* sharing.h; NULL: it suits all values */
    bool is_replica;               /* of whom it was made for */
    uint64_t controls_key;         /* likewise */
    bool avoids_inlining;          /* likewise */
    bool avoids_pushdown;          /* likewise */
    bool avoids_indexes;           /* likewise */
    bool avoids_catalog_shortcuts; /* likewise */
    int postgres_version;          /* likewise */
    uint64_t io_key;               /* type_io_key() of whom it was made for */
    int npath;                     /* and the search path */
    uint32_t *path;
    struct type_io fold_io;        /* formats.h */
    struct routine_uses *routines; /* catalog/routine_uses.h */
    const char *outline, *outline_refusal; /* router/plan_outline.h */
    bool follows_outline;
    struct plan *inner; /* EXPLAIN */
    struct explain_options *explain;
    uint64_t query_id, shape;
    struct plan_origin *origin; /* pins.h; or NULL */
    int nnodes;
    int ndeps;
    struct plan_dep *deps;
    struct stats_used *stats; /* that it was made from (stats/stats.h); or NULL */
    int nkey_deps; /* the last of `deps`, which only its foreign keys check or change */
    const struct unreadable_leaf *unreadable; /* append.h; or NULL */
};

/* ---- within plan/ ---- */

struct planner {
    struct query *q;
    struct arena *a;
    struct fiber *f;
    const struct plan_env *env;
    bool *needed; /* by var */
    int nneeded;
    int repeats; /* not 0: what is rewritten now runs once for each row of something else */
    int nnodes;
    struct status *st;              /* of a sub-select planned inside of an expression */
    struct estimates *estimates;    /* estimate.c */
    struct outline *outline;        /* outline/outline.h */
    const struct datum *values;     /* of the parameters, in a custom plan; otherwise NULL */
    int nvalues;
    struct known_expr *index_exprs; /* index_use.c */
    struct lookup_outer *lookup;    /* lookup_tree.h: whose inner side is being made; or NULL */
    struct nearest_order *nearest;  /* of the sort whose input is being made; or NULL */
    const struct rel *cursor_lock;  /* the REL_LOCK of a cursor's own FOR UPDATE; or NULL */
    bool wants_values; /* with a constant for a parameter, an index might serve that does not now */
    bool wants_custom; /* and that matters enough to plan each execution */
};

/* optimize.c: rewrites the tree: WITH inlined, sub-selects to joins, conditions pushed down. */
struct rel *optimize(struct planner *p, struct rel *r);
struct rel *rel_push(struct planner *p, struct rel *r, int nconds, struct expr **conds);
bool vars_within(const struct expr *e, const struct rel *r); /* all of its vars come from r */
bool uses_any(const struct expr *e, const struct rel *r);    /* some of its vars do */
struct expr *conds_and(struct planner *p, int n, struct expr **conds);
/* join.c: the order and the methods of joins, and the rewrites that go by costs. */
struct rel *join_order(struct planner *p, struct rel *r);
/* The same if only so many of the first rows are likely to be taken; 0: all. */
struct rel *join_order_first(struct planner *p, struct rel *r, double rows);
/* a = b of an inner or outer join with one side in each input: *out_left over left, *out_right over
 * right. */
bool join_equality(struct planner *p, const struct expr *cond, const struct rel *left,
                   const struct rel *right, struct expr **out_left, struct expr **out_right);
/* access.c: types whose keys compare as values of the column's type do. */
bool is_key_type(type_oid column, type_oid value);
const struct expr *
strip_column(const struct expr *e); /* the column behind casts that keep its order, or NULL */
/* physical.c */
struct status *physical(struct planner *p, struct rel *r, double first_rows,
                        struct pnode **out) STATUS_MUST_CHECK;
/* The same for a node within a tree that physical() is working on. */
struct status *physical_node(struct planner *p, struct rel *r,
                             struct pnode **out) STATUS_MUST_CHECK;
struct status *physical_sort(struct planner *p, struct rel *r, struct expr *limit,
                             struct expr *offset, struct pnode **out) STATUS_MUST_CHECK;
struct expr *to_positions(struct planner *p, struct expr *e, int ncols, const int *vars);
struct pnode *pnode_new(struct planner *p, enum pnode_kind kind, struct pnode *left);
/* to_positions() over the columns of a node, which may be NULL. */
struct expr *pnode_over(struct planner *p, struct expr *e, const struct pnode *in);
/* The expression as a column of *in: appended by a projection when it is not one. */
int pnode_key_column(struct planner *p, struct pnode **in, struct expr *e, type_oid type);
/* An order that the parent would like. */
struct order_wish {
    int n;
    const struct rel_sort *sorts;
    struct expr **exprs; /* by key: what computes it, where the node does not have its var; or NULL */
    double limit;        /* so many rows will be taken; 0: all */
    int ngroups;      /* `limit` counts the values of so many keys; 0: it counts rows */
    bool is_distinct; /* only the first row is needed for each of those values */
    int nunordered; /* for so many keys at the end, it is enough that equal values are together */
    bool has_more;  /* the parent sorts by further keys, so it reads on until these change */
    bool is_required; /* the joins above were chosen for this order, so it comes before the cost */
    /* The answer: */
    bool got;         /* the node gives the order */
    int presorted;    /* it gives the order of so many keys */
};
bool is_pushable(const struct planner *p, const struct expr *e);
bool needs_bind(const struct expr *e);
/* physical_scan.c */
struct status *physical_scan(struct planner *p, struct rel *table, int nconds, struct expr **conds,
                             struct order_wish *wish, struct pnode **out) STATUS_MUST_CHECK;
/* Gives the scan its key columns, and moves the values of its keys to the plan. */
void scan_bind_keys(struct planner *p, const struct rel *table, struct scan *s,
                    const struct pnode *outer);
/* The inner side of a lookup join, or NULL when no index fits. */
struct status *physical_lookup(struct planner *p, const struct rel *outer,
                               const struct pnode *outer_node, struct rel *inner, int nconds,
                               struct expr **conds, struct pnode **out) STATUS_MUST_CHECK;
bool push_limit(struct pnode *n, struct expr *limit, struct expr *offset);
void push_topn(struct planner *p, struct pnode *sort);
/* The partial aggregation in the scan, or NULL. */
struct pnode *push_aggregate(struct planner *p, struct rel *agg, struct pnode *in);
int layout_find(int ncols, const int *vars, int var);
struct pnode *pnode_columns(struct planner *p, struct pnode *in, int n, const int *vars);
/* The query of the plan depends on the tables of keys that this write checks. */
void plan_depends_on_keys(struct plan *p, const struct table_write *w, enum plan_tag tag);
/* current.c: the rows of q->block get their keys. */
void cursor_keys(struct planner *p, struct plan *plan);
/* Notes what the plan depends on: all that its query does. */
void plan_dependencies(struct plan *p);
struct status *plan_write_make(struct planner *p, struct dml *d, struct pnode *input,
                               struct plan_write **out) STATUS_MUST_CHECK;
struct status *table_write_make(struct fiber *f, const struct plan_env *env, struct arena *a,
                                const Sherd__V1__TableDesc *t, const struct dml *d,
                                struct table_write *out) STATUS_MUST_CHECK;
/* table_check_cleared_keys() for the table and its leaves. */
struct status *write_check_cleared_keys(const struct plan_env *env,
                                        const struct table_write *w) STATUS_MUST_CHECK;
/* Likewise rules_admit_write(). */
struct status *write_check_rules(struct fiber *f, const struct plan_env *env, const struct dml *d,
                                 const struct table_write *w) STATUS_MUST_CHECK;
/* partition_write.c: the end of table_write_make(). */
struct status *table_write_family(struct fiber *f, const struct plan_env *env, struct arena *a,
                                  const struct dml *d, struct table_write *w) STATUS_MUST_CHECK;
/* On t and all of its partitions; on the members of a family. */
void query_depends_on_family(struct query *q, const struct catalog *c,
                             const Sherd__V1__TableDesc *t);

/* table_modes.c: the plan depends on the family, and locks it in this mode at least. */
void plan_locks_family(struct plan *p, const Sherd__V1__TableDesc *t, enum table_mode mode);
/* Raises the modes of p->deps accordingly. */
void plan_set_lock_modes(struct plan *p);

/* plan.c: a statement inside of another (COPY). */
struct status *plan_subquery(struct fiber *f, const struct plan_env *env, const PgQuery__Node *n,
                             struct plan **out) STATUS_MUST_CHECK;
/* explain.c */
struct status *explain_open(struct fiber *f, const struct plan *p, struct exec *x,
                            struct op **out) STATUS_MUST_CHECK;

enum large_use large_use_of_plan(const struct plan *p);

#endif

/*
 * The analyzed statement: what analyze/ makes and plan/ takes.
 *
 * Words
 *   var       one column somewhere in the statement. Ids are unique in the statement, so a column
 * keeps its identity through joins, sub-selects and rewrites; an expression over columns is
 * EXPR_COLUMN with index = var id. rel       a node of the relational tree: produces rows of vars.
 *   scope     the names that an expression may use; scopes of outer queries are its parents.
 *   slot      where the executor puts the value of an outer var before it runs a correlated
 * sub-select; there the var is EXPR_PARAM with index = nparams + slot.
 *
 * Everything lives in one arena, the plan's, and is not changed once the plan is made. Thread rule:
 * the node's loop.
 */
#ifndef ROUTER_ANALYZE_QUERY_H
#define ROUTER_ANALYZE_QUERY_H

#include "large_use.h"
#include "router/parse.h"
#include "sql/expr.h"
#include "sql/fragment.h"
#include "sql/operator.h"

#include <pg_query/pg_query.pb-c.h>

struct system_table;
struct rel;

struct var {
    const char *name;
    type_oid type;
    int32_t typmod;
    uint32_t collation; /* as of an expression */
    type_oid domain;    /* or 0 */
    bool has_lost_domain;
    uint32_t table_oid; /* of a plain column, else 0 */
    uint16_t attnum;
    struct rel *table;           /* REL_TABLE that produces it, or NULL */
    int ordinal;                 /* in that table */
    int slot;                    /* -1, or its correlation slot */
    int reads;                   /* calls of query_column(): privileges go by them */
    type_oid ctid;               /* its mark (analyze/expr/row_address.h), or 0 */
    const struct expr *computed; /* no rel has it: of a view that is written to; or NULL */
};

enum rel_kind {
    REL_ONE,     /* one row without columns */
    REL_TABLE,   /* table; vars by position in col_vars */
    REL_SYSTEM,  /* system */
    REL_VALUES,  /* nrows x nvars expressions */
    REL_SERIES,  /* generate_series: exprs start, stop, step */
    REL_SRF,     /* left, plus vars srf_first.. for the set functions in exprs; each row expanded */
    REL_FILTER,  /* conds */
    REL_PROJECT, /* vars[i] = exprs[i] */
    REL_JOIN,    /* join, conds; is_lateral: right is run again for each left row */
    REL_AGG,     /* vars: ngroups groups (exprs), then aggs */
    REL_WINDOW,  /* left's vars, then aggs: window functions by partition (keys), sorts and frame */
    REL_DISTINCT, /* all of `keys`; on: first row per key (input is sorted by them first) */
    REL_SORT,     /* sorts */
    REL_LIMIT,    /* offset, limit: bigint expressions or NULL */
    REL_SETOP,    /* setop; left and right give left_outs / right_outs */
    REL_CTE,      /* a materialized WITH query: cte */
    REL_RECURSE,  /* left, then right again and again over the rows that came last; as REL_SETOP */
    REL_WORK,     /* those rows, in the right side of the REL_RECURSE with this number: work */
    REL_LOCK,     /* the place to lock rows of the tables below it that have a `lock`; keys */
};

struct rel_sort {
    int var;
    bool is_desc;
    bool nulls_first;
    const char *locale; /* of the var's collation: the planner sets it */
};

struct cte {
    const char *name;
    int id;
    struct rel *rel;
    struct dml *dml; /* it writes, and its rows are those of RETURNING; else NULL */
    int nouts;
    int *outs;
    const char **names;
    int refs;
    const PgQuery__CommonTableExpr *written;
    struct search_cycle *search; /* its SEARCH and CYCLE; or NULL */
    const PgQuery__Node *query;
    struct scope *scope; /* where the query is analyzed */
    int ncolnames;
    PgQuery__Node **colnames;
    int materialize; /* enum of the grammar */
    int location;
    bool is_analyzed;
    bool is_recursive; /* WITH RECURSIVE: may name itself */
    bool may_differ;   /* a second run could return other rows: rel_may_differ() */
    bool is_decided;   /* by plan/shared_results.h */
    struct pnode *plan;
    const struct plan_env *env; /* in which it stands: that of a view, or the statement's */
    /* While it is analyzed. */
    bool is_open;
    bool is_begun;             /* its left side is known: it may name itself */
    bool reads_work;           /* it names another one that is open */
    int read_work;             /* with reads_work: the number of the innermost such recursion */
    struct cte *around;        /* whose analysis this one's is a part of */
    const struct place *place; /* of the recursive term; NULL before it */
    bool is_inside;            /* it belongs to the UNION of a recursive one */
    const struct scope *uses;  /* what it uses of outer queries; or NULL */
    int self_location;         /* where it names itself; -1: nowhere yet */
    int work;                  /* number of its REL_RECURSE */
};

/* Parts of a statement in which a recursive query must not name itself. */
struct place {
    const char *name; /* "a subquery" */
    const struct place *around;
};

struct pnode;

struct rel {
    enum rel_kind kind;
    int nvars;
    int *vars;
    struct rel *left, *right;
    struct rel *above; /* while its block is analyzed: what has been built on it */

    const Sherd__V1__TableDesc *table;
    const char *alias;
    int *col_vars; /* by ordinal; -1 = dropped. One more follows: see version_var() */
    enum lock_mode lock;
    enum lock_wait lock_wait;
    bool is_locked_late; /* TABLE: plan/subselects/late_locks.h */
    bool is_claimed; /* A LOCK above it claims its rows, and leaving one out adds no result. */
    struct row_lock *row_locks; /* LOCK: the planner's (plan/row_locks.h) */
    bool has_table_columns;     /* LOCK: what is above it uses only plain columns of one table */
    bool gives_all_rows;        /* SORT: rows may be dropped between it and the LIMIT above */
    bool is_only; /* ONLY: not the rows of its partitions */
    bool is_nullable; /* LOCK: see claims_find_nullable() */
    const struct system_table *system;
    struct expr *guard; /* TABLE: only rows for which it is true may be looked at; or NULL */
    bool is_barrier;    /* LIMIT without one: only conditions that tell nothing go below it */

    int nexprs;
    struct expr **exprs;
    int nrows;
    struct expr ***rows;
    int srf_first;
    bool with_ordinality; /* REL_SRF: the last var counts */
    bool is_from_item;    /* SRF, SERIES: the calls stand in FROM; JOIN: it is all of a FROM list;
                           * PROJECT: its query has only a select list, FROM and WHERE */

    int nconds;
    struct expr **conds;
    enum join_kind join;
    bool is_lateral;
    bool keeps_order; /* JOIN: it stands for a sub-select, and must not reorder the left rows */
    bool is_listed; /* JOIN: it stands for a comma in FROM */
    bool is_paired; /* JOIN: the right side has effects, and runs only if the left one has a row */

    int ngroups;
    int naggs;
    struct agg_call *aggs;
    int nsets; /* AGG: grouping sets, see op_aggregate_sets(); behind the groups is the set's var */
    bool *const *sets;
    const struct window_frame *frame;

    bool is_on;
    int nkeys;
    int *keys;
    int nsorts;
    struct rel_sort *sorts;
    struct expr *offset, *limit;
    bool with_ties; /* LIMIT: equal by sorts */

    enum setop_kind setop;
    int *left_outs, *right_outs;
    struct cte *cte;
    int work;
    struct rel_estimate *estimate; /* the planner's; or NULL */
    int reference;                 /* the planner's number for a leaf (plan/outline/); or 0 */
};

struct subplan {
    enum subplan_kind kind;
    bool negate;     /* ALL: the complement of ANY is not it; evaluated as such */
    bool is_one_row; /* ALL: (a, b) = (SELECT ...): NULL without a row, an error with two */
    bool may_differ; /* a second run could have another result: plan/shared_results.h */
    bool *reads_work; /* by recursion: it reads those rows through a WITH query; or NULL */
    struct rel *rel;
    int nouts;
    int *outs;
    const char *name;  /* of the first */
    struct expr *test; /* ANY, ALL: over lhs_vars and outs */
    int nlhs;
    int *lhs_vars;
    int nouter;
    int *outer; /* vars of outer queries that it uses */
    int id;
    struct pnode *plan;
    struct expr *plan_test; /* test over lhs ++ output columns */
    int nhashed;            /* ANY with plain equalities: how many; else 0 */
    struct expr **hash_rhs; /* their sides, over the output columns */
    struct expr **hash_lhs; /* and over the lhs */
};

/* What a SELECT (or VALUES) gives: rel, and which of its vars are the result columns. */
struct block {
    struct rel *rel;
    int nouts;
    int *outs;
    const char **names;
};

struct set_item {
    int ordinal;
    struct expr *value; /* of the column's type */
};

/* What a row of MERGE's join has: both sides, only the source's, or only the target's. */
enum merge_match { MERGE_MATCHED, MERGE_NO_TARGET, MERGE_NO_SOURCE, MERGE_MATCH_KINDS };

/* WHEN ... THEN of a MERGE. */
struct merge_action {
    enum merge_match match;
    enum plan_tag tag; /* INSERT, UPDATE, DELETE; SELECT: nothing */
    struct expr *cond; /* or NULL */
    int nsets;
    struct set_item *sets; /* UPDATE */
    struct expr **row;     /* INSERT: by ordinal */
};

enum conflict_action { CONFLICT_ERROR, CONFLICT_NOTHING, CONFLICT_UPDATE };

/* OLD and NEW in RETURNING (returning.c). */
enum row_image { IMAGE_OLD, IMAGE_NEW, IMAGE_COUNT };

/* A statement that writes. Row expressions (checks, generated, RETURNING) are over vars: row_vars
 * for the new row. */
struct dml {
    enum plan_tag tag;
    struct block block; /* INSERT: the new rows; others: what they change */
    const Sherd__V1__TableDesc *table;
    int ncolumns;  /* of the stored row, dropped ones too */
    int *row_vars; /* by ordinal: the new (INSERT, UPDATE) or old (DELETE) row; -1 = dropped */
    int *old_vars; /* UPDATE: the row as read */
    int nsets;
    struct set_item *sets; /* UPDATE, ON CONFLICT DO UPDATE */
    bool has_inlined_triggers; /* its BEFORE ROW triggers are in `sets` (inline_trigger.h) */
    int ntrigger_sets;         /* the last of `sets`, whose columns only those triggers assign */
    int nreturning;
    struct expr **returning;
    const char **names;
    /* Vars that no rel has, by ordinal, and one more that is NULL if there is no such row. NULL if
     * RETURNING does not read the image, or reads it as the table's own row. */
    int *image_vars[IMAGE_COUNT];
    bool has_from;     /* the same row may come twice */
    bool reads_tables; /* INSERT: the source scans something */
    enum conflict_action conflict;
    int nactions; /* MERGE */
    struct merge_action *actions;
    /* Vars that are NULL where the join has no row of that side. They exist only where they are needed:
     * with BY SOURCE, and for a view, which has no key that could tell. */
    struct expr *source_marker, *target_marker;
    struct expr *action_name; /* the var of merge_action(), if there is RETURNING; no rel has it */
    int narbiters; /* 0: any */
    const Sherd__V1__IndexDesc **arbiters;
    /* If the WHERE of the conflict target has parameters, their values decide which of the partial
     * indexes among the arbiters are meant. All of these are over ordinals. */
    struct expr *arbiter_where;        /* NULL: all arbiters are meant */
    struct expr **arbiter_predicates; /* by arbiter: what that WHERE must imply, or NULL */
    struct expr *conflict_where;
    struct expr
        *xmax; /* DO UPDATE: the var by which RETURNING asks whether it has updated; or NULL */
    struct view_target *view; /* that the statement names instead of the table; or NULL */
    struct view_check *view_checks;
    int ninserted;
    int *inserted;                      /* ordinals that INSERT names; -1: none (DEFAULT VALUES) */
    struct policy_check *policy_checks; /* over old_vars */
};

#define FUNC_PG_NOTIFY 3036

struct query {
    struct arena *arena;
    enum plan_tag tag;
    struct block block; /* SELECT; INSERT: the source; UPDATE, DELETE: the rows to change */
    struct dml *dml;
    int ncolumns;
    struct plan_column *columns; /* of the result */
    int nvars, vars_cap;
    struct var *vars;
    int nslots;
    int nsubplans, subplans_cap;
    struct subplan **subplans;
    int nctes;
    struct cte **ctes;
    int nworks; /* REL_RECURSEs */
    int nparams;
    type_oid *param_types;
    int nparam_domains;
    type_oid *param_domains; /* by parameter: the domain that the client is told, or 0 */
    struct rights *rights; /* NULL: it needs none */
    struct authority by;   /* of its struct plan_env, and so is the next */
    bool refuses_policies;
    bool has_locks;
    bool has_late_locks; /* plan/subselects/late_locks.h */
    bool has_stored_ctid;     /* A definition in it reads ctid, which is a plain tid there. */
    bool orders_tids;         /* It sorts values of the type tid, or compares them by their order. */
    bool names_snapshot;      /* it calls pg_current_snapshot(), which must be of the present */
    bool reads_transitions;   /* it names a transition table of the running trigger */
    bool wants_values;        /* a literal means something else than a parameter of its type */
    bool assumes_default_io;  /* shards print or read values for it, with the default settings */
    unsigned domain_values;   /* counts values that have a domain, or may have lost one */
    bool notifies;            /* calls pg_notify() */
    bool shows_catalog;       /* by a system relation */
    bool needs_lease;         /* it uses descriptors that no shard fences: schema/catalog_lease.h */
    enum large_use large_use; /* the most that one of its calls does */
    int ndeps;
    const Sherd__V1__TableDesc **deps; /* tables and views it was made from */
    int noids;
    uint32_t *oids;                           /* relations that literals of regclass name */
    uint32_t extensions, extensions_database; /* whose members it names, as bits */
    const struct routine *procedure;          /* of a CALL; the block computes its arguments */
    int ntypes;
    const Sherd__V1__TypeDesc **types; /* users' types that it names */
    const struct record_shape *shapes; /* those of the analyzer */
    struct row_collation *row_collations; /* of its vars: analyze/expr/row_collation.h */
    struct literal_values *literal_values; /* analyze/expr/literal_values.h; or NULL */
    bool lacks_memory; /* noticed where no error can be returned; query_step() reports it */
};

/* ---- rel and expression helpers (query.c) ---- */

/* Call it for each node that is made or rewritten. It checks the stack, and that the arena has
 * `margin` bytes left. In a large statement it also lets other fibers run and reports a cancel. */
struct status *query_step(const struct query *q, struct fiber *f, size_t margin) STATUS_MUST_CHECK;
int query_var(struct query *q, const char *name, type_oid type, int32_t typmod);
/* With the type, domain and collation of the expression, or of the column. */
int query_var_of(struct query *q, const char *name, const struct expr *e);
int query_var_column(struct query *q, const Sherd__V1__ColumnDesc *c);
/* The domain of its values, or 0. */
type_oid query_domain(const struct query *q, const struct expr *e);
/* Whether PostgreSQL may give it a domain all the same (analyze/expr/lost_domain.h). */
bool query_has_lost_domain(const struct query *q, const struct expr *e);
constexpr type_oid DOMAIN_LOST = UINT32_MAX; /* in expr.domain */
/* TYPE_TID for a ctid that is still the key of its row (analyze/expr/row_address.h), TYPE_TID_ARRAY
 * for an array of those, and otherwise 0. */
type_oid query_ctid(const struct query *q, const struct expr *e);
struct expr *query_column(struct query *q, int var);
/* The slot of an outer var: made at first use. */
int query_slot(struct query *q, int var);
/* An object is meant by its oid: another one of that name makes the plan void. */
void query_names(struct query *q, uint32_t oid);
void query_depends(struct query *q, const Sherd__V1__TableDesc *t);
void query_types(struct query *q, const Sherd__V1__TypeDesc *t);

struct rel *rel_new(struct query *q, enum rel_kind kind, struct rel *left);
/* left's vars, then right's. */
struct rel *rel_join(struct query *q, enum join_kind kind, struct rel *left, struct rel *right);
/* NULL conds: the input itself. Splits ANDs. */
struct rel *rel_filter(struct query *q, struct rel *in, struct expr *cond);
void rel_add_cond(struct query *q, struct rel *r, struct expr *cond);
/* A projection of all that `in` has, with room for so many more columns. */
struct rel *rel_widen(struct query *q, struct rel *in, int more);
/* The var of such a projection that has the value: a new one, if there is none. */
int rel_add_column(struct query *q, struct rel *p, const char *name, struct expr *e);
bool rel_has_var(const struct rel *r, int var);

/* The var of the column xmin among the col_vars of a table, or -1 if the statement does not use it.
 * It has the ordinal behind the last column, and is never var 0. */
static inline int version_var(const int *col_vars, const Sherd__V1__TableDesc *t)
{
    return col_vars[t->n_columns] > 0 ? col_vars[t->n_columns] : -1;
}

/* Replaces top-down: fn returns NULL to descend into the node (copied when something below
 * changes). */
typedef struct expr *(*expr_map_fn)(void *ctx, const struct expr *e);
struct expr *expr_map(struct arena *a, struct expr *e, expr_map_fn fn, void *ctx);
/* Calls fn for each expression that the node itself has. */
void rel_exprs(const struct rel *r, void (*fn)(void *ctx, const struct expr *e), void *ctx);
/* Calls fn for each var that the expression uses. */
void expr_vars(const struct expr *e, void (*fn)(void *ctx, int var), void *ctx);
/* Whether e is a call of this operator with two arguments. */
bool expr_is_op(const struct expr *e, const char *op);
/* Where its text begins, as far as that is known; else -1. */
int expr_start(const struct expr *e);
bool expr_has_kind(const struct expr *e, enum expr_kind kind);
struct expr *expr_and(struct arena *a, struct expr *x, struct expr *y);
struct expr *expr_bool(struct arena *a, enum expr_kind kind, int nargs, struct expr **args);
struct expr *expr_null(struct arena *a, type_oid type, int32_t typmod);

#endif

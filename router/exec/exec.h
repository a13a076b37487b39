/*
 * Execution of a plan: private to exec/, plan/explain.c and plan/copy.c.
 *
 * A run holds what one execution adds to the immutable plan: parameters and correlation slots,
 * results of sub-selects and WITH queries that are computed once, counters for EXPLAIN ANALYZE.
 * Operators of sub-selects that run again and again live in arenas of their own.
 */
#ifndef ROUTER_EXEC_EXEC_H
#define ROUTER_EXEC_EXEC_H

#include "exec/write/deferred.h"
#include "plan/pnode.h"
#include "router/exec.h"
#include "sql/operator.h"

struct batch_list {
    int n, cap;
    struct batch **b;
    uint64_t rows;
};

struct subplan_run {
    bool is_done;        /* not correlated, or shared: the result is there */
    uint64_t binding;    /* shared: of the outer values that it is for (read/bindings.h) */
    struct arena *arena; /* of that result */
    struct datum value;
    struct in_set *set;    /* IN */
    struct row_list *rows; /* any other ANY or ALL; IN of several columns: the rows without a NULL */
    struct row_list *with_nulls; /* and its other rows */
    struct row_memo *memo; /* SUBPLAN_ROW that is correlated */
    struct memo *answers;  /* memo.h: of other correlated ones */
};

struct node_stats {
    uint64_t rows, loops, ns;
    uint64_t first_ns;   /* until the first batch of each loop */
    uint64_t temp_bytes; /* written to temporary files, by its inputs too */
    uint64_t sieves;     /* of a scan: how many it was given */
    uint64_t cached;     /* of a scan: keys that came from the column cache */
    uint64_t remembered; /* of a sub-select: runs that were saved */
};

/* The OFFSET of a LIMIT that is being opened. The scan sets `rows` to 0 if it leaves them out. */
struct scan_offset {
    const struct pnode *scan;
    int64_t rows;
};

struct run {
    struct exec *x;
    const struct plan *plan;
    struct fiber *f; /* of the call in progress */
    struct arena *arena;
    struct eval_ctx eval;
    struct datum *params; /* the statement's, then the slots */
    int nparams;
    uint64_t *bindings; /* read/bindings.h: by slot, then by recursion */
    uint64_t last_binding;
    struct subplan_run *subplans;
    struct with_rows **ctes; /* by id */
    bool closes_ctes;        /* close_ctes() comes at the end: they are computed as they are read */
    struct call_rows *calls; /* with.c: of the functions in FROM that are called once, a list */
    struct row_list **works; /* by recursion: the rows that came last */
    struct parts *parts;     /* of a statement that writes */
    struct node_stats *stats;           /* EXPLAIN ANALYZE */
    const struct system_wanted *wanted; /* of system relations that are being opened, a list */
    struct reuse *reuse;                /* read/system_reuse.c; NULL until it is needed */
    struct scan_offset *offset;         /* or NULL */
    const struct batch *looked_up;      /* the outer rows while a lookup join opens its inner side */
    const struct demand *demand;        /* demand.h: on the nodes that are being opened, or NULL */
    const struct trigger_state *triggers; /* triggers.h: what has fired, once the write is done */
    struct nearest_pass *nearest;       /* nearest.c: of the sorts that are running, a list */
    struct reduction *reductions;       /* join.h: of the joins that are being opened, a list */
    uint64_t trail_statement;           /* row_trail.c: its number there; 0 until it needs one */
    uint64_t keys;                      /* txn/cache_use.h: its statement_keys */
    struct singly *plain_input;         /* singly.c: the one that inputs_read_ahead() fills */
};

/* What the descriptors of the run come from. */
static inline const struct catalog *run_catalog(const struct run *r)
{
    return r->plan != NULL ? r->plan->catalog : r->x->env.catalog;
}

struct status *run_create(struct fiber *f, const struct plan *p, struct exec *x,
                          struct run **out) STATUS_MUST_CHECK;
/* inputs_read_ahead() for the operator that plan_open() has given for a query. */
struct status *plan_read_ahead(struct fiber *f, struct op *root) STATUS_MUST_CHECK;
/* The operators of a node, in the arena. */
struct status *run_open(struct run *r, struct arena *a, const struct pnode *n,
                        struct op **out) STATUS_MUST_CHECK;
/* For loops over rows that are in memory already, before row i: now and then others run, and the
 * limits of memory are looked at. */
struct status *run_turn(struct run *r, int i) STATUS_MUST_CHECK;
/* Reads all into the arena. Closes op, also on error. 53200 beyond the budget. */
struct status *materialize(struct run *r, struct arena *a, struct op *op,
                           struct batch_list *out) STATUS_MUST_CHECK;
/* Gives way within long values, as turn_copy() does. */
struct status *batch_deep_copy(struct arena *a, const struct batch *b,
                               struct batch **out) STATUS_MUST_CHECK;
size_t batch_bytes(const struct batch *b); /* what a deep copy takes */
struct status *eval_int(struct run *r, const struct expr *e, const char *what,
                        int64_t *out) STATUS_MUST_CHECK;
/* A term of the filter that looks at no row is not true: there are no rows. */
struct status *filter_is_never(struct run *r, struct arena *a, const struct expr *filter,
                               bool *out) STATUS_MUST_CHECK;
struct op *op_empty(struct arena *a, int ncols, const uint32_t *types);

/* nodes.c */
struct op *op_one(struct arena *a);
struct op *op_permute(struct arena *a, struct op *in, int n, struct expr *const *exprs,
                      const uint32_t *types);
/* set_functions.c */
struct op *op_srf(struct run *r, struct arena *a, const struct pnode *n, struct op *in);
struct op *op_apply(struct run *r, struct arena *a, const struct pnode *n, struct op *left);
struct op *op_lookup(struct run *r, struct arena *a, const struct pnode *n, struct op *left);
/* The inner side of a lookup join, for these outer rows. */
struct status *lookup_open(struct run *r, struct arena *a, const struct pnode *n,
                           const struct batch *outer, struct op **out) STATUS_MUST_CHECK;
struct op *op_distinct_on(struct arena *a, struct op *in, int nkeys, const int *keys);
struct op *op_counted(struct run *r, struct arena *a, struct op *in, int id);
struct status *op_system(struct run *r, struct arena *a, const struct pnode *n,
                         struct op **out) STATUS_MUST_CHECK;

/* system_scan.c: both inputs of a join. */
struct status *open_sides(struct run *r, struct arena *a, const struct pnode *n, struct op **left,
                          struct op **right) STATUS_MUST_CHECK;

/* with.c */
struct status *op_cte(struct run *r, struct arena *a, const struct pnode *n,
                      struct op **out) STATUS_MUST_CHECK;
/* A reader of the rows of a node with is_once, which are kept for the whole run. */
struct status *op_called_once(struct run *r, struct arena *a, const struct pnode *n,
                              struct op **out) STATUS_MUST_CHECK;
struct status *open_recursion(struct run *r, struct arena *a, const struct pnode *n,
                              struct op **out) STATUS_MUST_CHECK;
void close_ctes(struct run *r);

/* scan.c */
struct span_list {
    struct arena *a;
    int n, cap;
    struct key_span *spans;
};
/* Spans of the scan's keys: outer values by span key, or NULL to evaluate the key expressions. */
struct status *scan_spans(struct run *r, struct arena *a, const struct scan *s,
                          struct span_list *out) STATUS_MUST_CHECK;
struct status *scan_lookup_spans(struct run *r, struct arena *a, const struct scan *s,
                                 const struct batch *outer,
                                 struct span_list *out) STATUS_MUST_CHECK;
struct status *scan_open(struct run *r, struct arena *a, const struct pnode *n,
                         struct span_list *spans, struct op **out) STATUS_MUST_CHECK;
/* The smallest key above all that begin with this one. */
struct slice key_after(struct arena *a, struct slice key);
/* search.c: the fragment over those rows of its spans that the scan's search finds. */
struct op *op_search(struct run *r, struct arena *a, const struct pnode *n,
                     const struct fragment *fragment);
/* The fragment that changes the scan's rows in their shards; NULL: no keys, so no rows. */
struct status *scan_change(struct run *r, struct arena *a, const struct scan *s,
                           const struct change_plan *cp, struct fragment **out) STATUS_MUST_CHECK;
void span_add(struct span_list *l, struct key_span s);
void spans_sort(struct span_list *l); /* ascending, disjoint */
/* Parameters, stable calls and uncorrelated sub-selects to constants. */
struct expr *bind_expr(struct run *r, struct arena *a, struct expr *e, struct status **st);

/* subplan.c */
struct status *subplan_eval(void *ctx, const struct expr *e, const struct datum *outer,
                            struct arena *result, struct datum *out) STATUS_MUST_CHECK;

/* ---- writes (pipeline.h) ---- */

struct key_set { /* of byte strings */
    struct arena *a;
    size_t count, mask;
    struct key_entry **buckets;
};
void key_set_init(struct key_set *s, struct arena *a);
/* False: it was there. *slot (may be NULL) is the entry's value, zero at first. */
bool key_set_add(struct key_set *s, struct slice key, int **slot);
int *key_set_find(const struct key_set *s, struct slice key);

struct datum *row_of(struct arena *a, const struct batch *rows, int i);
struct batch *batch_of_row(struct arena *a, const Sherd__V1__TableDesc *t, struct datum *row);
/* The first of n new hidden keys. */
int64_t rowids_take(struct fiber *f, const struct router *router, int n);

/* parts.c: runs a statement that writes; *out gives its rows or is NULL. */
struct status *run_write(struct run *r, struct op **out) STATUS_MUST_CHECK;
/* The operator of a P_CTE that writes. The write is computed when its rows are first asked for. */
struct status *part_open(struct run *r, struct arena *a, const struct pnode *n,
                         struct op **out) STATUS_MUST_CHECK;
void batch_list_add(struct arena *a, struct batch_list *l, struct batch *b);

#endif

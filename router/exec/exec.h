/*
 * Execution of a plan: private to exec/, plan/explain.c and plan/copy.c.
 *
 * A run holds what one execution adds to the immutable plan: parameters and correlation slots,
 * results of sub-selects and WITH queries that are computed once, counters for EXPLAIN ANALYZE.
 * Operators of sub-selects that run again and again live in arenas of their own.
 */
#ifndef ROUTER_EXEC_EXEC_H
#define ROUTER_EXEC_EXEC_H

#include "deferred.h"
#include "plan/pnode.h"
#include "router/exec.h"
#include "sql/operator.h"

struct batch_list {
    int n, cap;
    struct batch **b;
    uint64_t rows;
};

struct subplan_run {
    bool is_done; /* not correlated: the result is there */
    struct datum value;
    struct in_set *set;    /* IN over one column */
    struct row_list *rows; /* any other ANY or ALL */
    struct row_memo *memo; /* SUBPLAN_ROW that is correlated */
    struct memo *answers;  /* memo.h: of other correlated ones */
};

struct node_stats {
    uint64_t rows, loops, ns;
    uint64_t temp_bytes; /* written to temporary files, by its inputs too */
    uint64_t sieves;     /* of a scan: how many it was given */
    uint64_t remembered; /* of a sub-select: runs that were saved */
};

struct run {
    struct exec *x;
    const struct plan *plan;
    struct fiber *f; /* of the call in progress */
    struct arena *arena;
    struct eval_ctx eval;
    struct datum *params; /* the statement's, then the slots */
    int nparams;
    struct subplan_run *subplans;
    struct with_rows **ctes; /* by id */
    bool closes_ctes;        /* close_ctes() comes at the end: they are computed as they are read */
    struct row_list **works; /* by recursion: the rows that came last */
    struct parts *parts;     /* of several writes */
    struct node_stats *stats;           /* EXPLAIN ANALYZE */
    const struct system_wanted *wanted; /* of system relations that are being opened, a list */
    struct reduction *reductions;       /* join.h: of the joins that are being opened, a list */
};

/* What the descriptors of the run come from. */
static inline const struct catalog *run_catalog(const struct run *r)
{
    return r->plan != NULL ? r->plan->catalog : r->x->env.catalog;
}

struct status *run_create(struct fiber *f, const struct plan *p, struct exec *x,
                          struct run **out) STATUS_MUST_CHECK;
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
/* `in` itself, or its rows one by one when the expressions over them take advisory locks. */
struct op *op_singly(struct arena *a, struct op *in, int nexprs, struct expr *const *exprs);
struct op *op_permute(struct arena *a, struct op *in, int n, struct expr *const *exprs,
                      const uint32_t *types);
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
                            struct datum *out) STATUS_MUST_CHECK;

/* ---- writes (write.c, dml.c, conflict.c, foreign.c) ---- */

struct key_set { /* of byte strings */
    struct arena *a;
    size_t count, mask;
    struct key_entry **buckets;
};
void key_set_init(struct key_set *s, struct arena *a);
/* False: it was there. *slot (may be NULL) is the entry's value, zero at first. */
bool key_set_add(struct key_set *s, struct slice key, int **slot);
int *key_set_find(const struct key_set *s, struct slice key);

enum write_phase { PHASE_DELETE, PHASE_PUT, PHASE_CHECK, PHASES };

struct write_op {
    struct txn_write op;
    const struct table_write *t;     /* the writer's, or a leaf of it */
    const struct index_write *index; /* of a row, or of an entry that comes */
    const struct foreign_key *fk;    /* EXISTS, ABSENT */
    struct datum *row;
    bool is_update; /* a key that an existing row moves to: never looked up again */
};

struct op_chunk {
    struct op_chunk *next;
    int n, cap;
    struct write_op ops[];
};

/* In chunks: a statement may have a million, and nothing is moved when it grows. */
struct op_list {
    int n; /* of all chunks */
    struct op_chunk *first, *last;
};

/* What may be sent while the statement still reads (backlog.h). */
enum write_early {
    EARLY_NONE,
    EARLY_UPDATED, /* rows that keep their key */
    EARLY_ROWS,    /* those, and rows that go */
    EARLY_INSERTS, /* all that an insert puts */
    EARLY_ALONE,   /* the same, of a statement that reads no table */
};

struct changed;

/* The key operations of one statement, sent in phases: what goes away, what comes, what must be so
 * at the end. */
struct writer {
    struct run *r;
    const struct table_write *t;
    struct arena *a; /* of the ops: emptied with each chunk */
    struct op_list phases[PHASES];
    struct key_set seen_parents;
    size_t gathered_bytes;
    struct buf *scratch;     /* lives as long as `a`; NULL: not made yet */
    struct backlog *backlog; /* NULL: all is in `phases` */
    bool draws_keys;         /* hidden_key.h */
    int64_t last_key;
    enum write_early early;
    const struct plan_write *pw; /* `early` holds unless this reads its own table; may be NULL */
    const struct index_write *failed_index; /* flush: an INSERT's key was there */
    const struct table_write *failed_in;
    struct datum *failed_row;
    const struct datum *moved_row; /* what the row being deleted becomes in another partition */
    bool in_update;
    int calls;            /* made by the flush before the one that failed */
    bool wants_conflicts; /* report it through failed_index instead of an error */
};

void writer_init(struct writer *w, struct run *r, const struct table_write *t, struct arena *a);
struct status *write_insert(struct writer *w, struct datum *row) STATUS_MUST_CHECK;
/* Complete rows, which count as affected. */
struct status *write_inserts(struct writer *w, const struct batch *rows) STATUS_MUST_CHECK;
struct status *write_update(struct writer *w, struct datum *old,
                            struct datum *new_row) STATUS_MUST_CHECK;
struct status *write_delete(struct writer *w, struct datum *old) STATUS_MUST_CHECK;
/* Sends what has gathered. */
struct status *writer_flush(struct writer *w, bool is_last) STATUS_MUST_CHECK;
void writer_reset(struct writer *w);
int writer_count(const struct writer *w); /* of the operations in its phases */
/* What to tell when the operation's condition was not met. */
struct status *write_op_error(const struct type_io *io, const struct write_op *op);
struct write_op *writer_add(struct writer *w, enum write_phase ph, Sherd__V1__OpKind kind,
                            struct slice key, struct slice value);
struct slice writer_key(struct writer *w, const Sherd__V1__IndexDesc *ix, const struct datum *row,
                        struct status **st);

/* Fills the hidden key and generated columns, then NOT NULL and CHECK. rows: one column per
 * ordinal; columns may be replaced by others of the arena. */
struct status *rows_complete(struct run *r, const struct table_write *t, struct arena *a,
                             struct batch *rows, bool is_insert) STATUS_MUST_CHECK;
/* 44000 for a new row that a view WITH CHECK OPTION would not show. returning_rows() asks it. */
struct status *view_checks_judge(struct run *r, const struct plan_write *pw,
                                 const struct batch *rows) STATUS_MUST_CHECK;
struct datum *row_of(struct arena *a, const struct batch *rows, int i);
struct batch *batch_of_row(struct arena *a, const Sherd__V1__TableDesc *t, struct datum *row);
/* The first of n new hidden keys. */
int64_t rowids_take(struct fiber *f, const struct router *router, int n);
/* The virtual columns of rows that were read: before their keys can be made. */
struct status *rows_virtual(struct run *r, const struct table_write *t, struct arena *a,
                            struct batch *rows) STATUS_MUST_CHECK;
/* Whether the row belongs to a partial index. */
struct status *row_is_indexed(struct writer *w, const struct index_write *ix, struct datum *row,
                              bool *out) STATUS_MUST_CHECK;

/* foreign.c */
struct status *foreign_parents(struct writer *w, const struct datum *old,
                               struct datum *row) STATUS_MUST_CHECK;
struct status *foreign_children(struct writer *w, struct datum *old,
                                const struct datum *new_row) STATUS_MUST_CHECK;
struct status *foreign_error(const struct type_io *io, const struct write_op *op);
struct status *foreign_missing(const struct type_io *io, const struct foreign_key *fk,
                               const struct datum *child);
struct status *foreign_still_referenced(const struct type_io *io, const struct foreign_key *fk,
                                        const struct datum *parent);
/* The child's key as a row of the parent, of which the rest is NULL. */
struct status *foreign_parent_row(struct writer *w, const struct foreign_key *fk,
                                  const struct datum *child, struct datum **out) STATUS_MUST_CHECK;
/* The operation that the parent has the key; child: the row that refers with it, for the error. */
struct status *foreign_exists(struct writer *w, const struct foreign_key *fk,
                              const struct datum *parent, struct datum *child) STATUS_MUST_CHECK;
/* The operation that the key of `old` has no child any more; with an index on the child's columns.
 */
struct status *foreign_absent(struct writer *w, const struct foreign_key *fk,
                              struct datum *old) STATUS_MUST_CHECK;
/* The same without an index: a scan of the child. */
struct status *foreign_scan(struct run *r, const struct table_write *t, struct arena *a,
                            const struct foreign_key *fk, struct datum *old) STATUS_MUST_CHECK;

/* Sends the checks that w has gathered, and nothing else: whether all hold. */
struct status *writer_ask(struct writer *w, bool *out_holds) STATUS_MUST_CHECK;

/* foreign_action.c: what is done when the statement's own writes are. */
uint32_t foreign_action(const struct foreign_key *fk, bool is_delete); /* 'a', 'r', 'c', 'n', 'd' */
/* Changes of the table may leave something to foreign_finish(): then its own writes are not the
 * last. */
bool foreign_is_deferred(const struct table_write *t, bool is_update);
struct status *foreign_later(struct writer *w, const struct foreign_key *fk,
                             const struct datum *old,
                             const struct datum *new_row) STATUS_MUST_CHECK;
struct status *foreign_finish(struct run *r) STATUS_MUST_CHECK;

/* conflict.c: ON CONFLICT. gather_...: what has to be written, without sending it. */
struct status *gather_conflicts(struct run *r, const struct plan_write *pw, struct writer *w,
                                struct batch_list *rows, struct batch_list *out) STATUS_MUST_CHECK;
/* Whether ON CONFLICT means this index of t, which is the table of the statement or a leaf of it. */
bool conflict_is_about(const struct run *r, const struct dml *d, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__IndexDesc *ix);
struct status *conflict_twice(void) STATUS_MUST_CHECK;
/* Reads and closes `in`, and writes. */
struct status *insert_conflicts(struct run *r, const struct plan_write *pw, struct op *in,
                                struct batch_list *out) STATUS_MUST_CHECK;
/* dml.c: runs the write; *out gives RETURNING's rows or is NULL. */
struct status *run_write(struct run *r, struct op **out) STATUS_MUST_CHECK;
/* Reads and closes `in`, and computes what has to be written; w->early says what may be sent. Rows
 * that are in `changed` (may be NULL) are passed over. */
struct status *gather_all(struct run *r, const struct plan_write *pw, struct writer *w,
                          struct changed *changed, struct op *in,
                          struct batch_list *returned) STATUS_MUST_CHECK;
/* For one batch: a run that allocates where the writer does, and a copy of the batch there. */
struct status *gather_begin(struct writer *w, const struct batch *in, struct run *out_run,
                            struct batch **out) STATUS_MUST_CHECK;
/* Rows of `in` to be changed, or deleted. */
struct status *gather_batch(struct run *r, const struct plan_write *pw, struct writer *w,
                            bool is_update, struct batch *in,
                            struct batch_list *returned) STATUS_MUST_CHECK;
/* merge.c */
struct status *gather_merge(struct run *r, const struct plan_write *pw, struct writer *w,
                            struct changed *changed, const struct batch *in) STATUS_MUST_CHECK;
/* Whether row i of the input has a row of the table. */
bool merge_is_matched(const struct plan_write *pw, const struct batch *in, int i);
struct op *returned_rows(struct run *r, const struct plan_write *pw, struct batch_list *returned);
/* parts.c: a statement with writes in WITH queries. */
struct status *run_parts(struct run *r, struct op **out) STATUS_MUST_CHECK;
/* The rows that a WITH query's write returns; it is computed when they are first asked for. */
struct status *part_rows(struct run *r, const struct cte *c,
                         const struct batch_list **out) STATUS_MUST_CHECK;
struct status *returning_rows(struct run *r, const struct plan_write *pw, const struct batch *rows,
                              const struct batch *input, struct batch_list *out) STATUS_MUST_CHECK;
void batch_list_add(struct arena *a, struct batch_list *l, struct batch *b);

#endif

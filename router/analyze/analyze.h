/*
 * Analysis: libpg_query's tree to the typed statement of query.h. Private to router/.
 *
 * One struct analyzer per statement; one struct scope per query block. All errors carry the
 * position of the node at fault, in characters of the statement text. Recursion is bounded by the
 * fiber's stack (54001).
 */
#ifndef ROUTER_ANALYZE_ANALYZE_H
#define ROUTER_ANALYZE_ANALYZE_H

#include "catalog/names.h"
#include "query.h"

struct nsitem { /* what FROM puts into the namespace */
    const char *schema, *name;
    int ncols;
    const char **cols;
    int *vars;
    bool hides_columns; /* only qualified names find it (its join has merged columns) */
    bool is_nameless;   /* a join without alias: only unqualified names find it */
    bool is_value;      /* a function of one value: its name alone means that, not a row */
    int nhidden;        /* the last nhidden columns are not part of '*' */
    const Sherd__V1__TableDesc *table;
    struct rel *rel;
    type_oid row_type;            /* of its whole row, where `table` does not tell; 0: record */
    const struct nsitem *present; /* in a view: the table with the columns that it has now */
    struct rel **outer_side; /* of the innermost outer join that may have no row of it; or NULL */
    const struct expr *witness; /* is NULL there; made when it is needed (whole_row.c) */
    struct rel *source;         /* of a sub-select, a view or a WITH query */
    bool is_implied;     /* OLD or NEW without an alias: a variable of that name comes first */
    bool has_no_version; /* OLD or NEW, whose ctid, xmin and xmax are not known */
};

struct scope {
    struct scope *parent;
    int first;       /* items before it are not visible now (JOIN ... ON) */
    int first_rival; /* and those before this one may have the name of a new one: (...) AS j */
    int nitems, items_cap;
    struct nsitem **items;
    int nctes;
    struct cte **ctes;
    int nall_ctes; /* with those that come later, and itself */
    int nouter, outer_cap;
    int *outer;            /* vars of ancestors used here or below */
    const char *place;     /* "WHERE": where aggregates are refused; NULL: they are welcome */
    const char *srf_place; /* where set functions are refused, or NULL */
    bool refuses_sublinks;
    bool in_agg;
    bool has_agg;
    struct dml *inserted;                        /* this is the RETURNING of that INSERT; or NULL */
    struct dml *merged;                          /* this is the RETURNING of that MERGE; or NULL */
    bool shares_selects, has_targets, in_having; /* how far a SELECT is: in its list, behind it */
    struct known_select *selects;                /* same_select.c */
    int naggs, aggs_cap;
    struct agg_call *aggs;
    int *agg_vars;
    int ngroupings;
    struct grouping *groupings;
    int nwindows;
    struct window **windows;
    int nwindow_calls, window_calls_cap;
    struct window_call *window_calls;
    int nsrfs, srfs_cap;
    struct srf *srfs;
};

/* A call of GROUPING(): its value is known when GROUP BY is. */
struct grouping {
    int nargs;
    struct expr **args;
    int var;
};

struct window {
    const char *name; /* of the WINDOW clause, or NULL */
    int nparts;
    struct expr **parts;
    int norder;
    struct expr **order;
    struct rel_sort *sorts; /* of order; vars are not set */
    bool has_frame;
    struct window_frame frame;
};

struct window_call {
    struct agg_call call;
    struct window *window;
    int var; /* its value */
};

/* A set-returning function of a select list. */
struct srf {
    struct expr *e;
    int var;         /* its rows; of an expression that has the call */
    bool is_grouped; /* GROUP BY uses it: it runs before the grouping */
    int again;       /* is_grouped and used beside GROUP BY's expressions: its copy that runs after
                      * the grouping; 0 = none */
};

struct param_use {
    struct param_use *next;
    struct expr *e;
};

struct analyzer {
    struct query *q;
    struct arena *a;
    struct fiber *f;
    const struct plan_env *env;
    const char *sql; /* for positions; NULL: none (views, descriptors) */
    bool params_fixed;
    bool has_lifted_literals; /* the parameters stand for literals (session/shape.c) */
    bool is_cursor; /* of DECLARE, read forward */
    bool ignores_triggers; /* it asks whether a view can be written without INSTEAD OF triggers */
    int params_cap;
    struct param_use **param_uses; /* by parameter: what waits for its type */
    int view_depth;
    const struct rights_view *rights_view; /* whose text is being read; NULL: the user's */
    struct record *records;                /* row values made so far */
    struct record_shape *shapes;           /* of records: a record's typmod is the number of one */
    struct cte *open_cte;                  /* the innermost WITH query being analyzed */
    struct cte *union_of;      /* its UNION at the top comes next: the one that may be recursive */
    const struct place *place; /* the innermost one */
    const PgQuery__SelectStmt *exists; /* the subquery of the innermost EXISTS; or NULL */
    struct inlining *inlining; /* the innermost function whose body is being inlined */
    const PgQuery__FuncCall *from_call; /* the item of FROM that is being analyzed */
    bool is_in_tid_cast;                /* The operand of ctid::tid is being analyzed. */
    bool compares_ctids; /* The operator that is being made compares a ctid by its key. */
    int ntables;
    size_t margin;   /* bytes that must be left in the arena; 0 = its owner's care */
    /* Expressions of descriptors: columns of this table by ordinal. */
    const Sherd__V1__TableDesc *table_expr;
    bool implies_calls; /* see IMPLIED() */
};

/* Runs a step that builds other syntax, such as a subscript, from built-in operators and casts. These
 * need no EXECUTE. Any SQL text that the step reaches ends the exemption. */
#define IMPLIED(z, step) ((z)->implies_calls = true, implied_end((z), (step)))
static inline struct status *implied_end(struct analyzer *z, struct status *st)
{
    z->implies_calls = false;
    return st;
}

/* ---- parse.c ---- */
struct slice parsed_sql(const struct parsed *p); /* NUL-terminated */

/* ---- positions ---- */
struct status *at(struct analyzer *z, struct status *st, int location);
struct status *analyze_stack_check(void);
struct status *unsupported(struct analyzer *z, int location, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* ---- typename.c ---- */
/* Type and typmod of a TypeName: 42704 unknown. Serial types are refused: they belong to CREATE
 * TABLE. */
struct status *typename_resolve(struct analyzer *z, const PgQuery__TypeName *t, type_oid *out_type,
                                int32_t *out_typmod) STATUS_MUST_CHECK;
void literal_add(struct literals *l, struct literal x);
void literal_note(struct literals *l, const struct expr *e, type_oid to);
/* The same with the domain (or array of one) that it names; 0: none. *out_type is what it is over. */
struct status *typename_declared(struct analyzer *z, const PgQuery__TypeName *t, type_oid *out_type,
                                 int32_t *out_typmod, type_oid *out_domain) STATUS_MUST_CHECK;

/* domain.c: the end of a cast to a type that was declared as `domain`, which is 0 for other types. */
struct status *cast_declared(struct analyzer *z, type_oid domain, struct expr **io) STATUS_MUST_CHECK;

/* ---- subscript.c ---- */
/* The array's element or slice by a run of subscripts: *out_taken of parts[0..n-1]. */
struct status *array_subscripts(struct analyzer *z, struct scope *sc, PgQuery__Node *const *parts,
                                size_t n, struct expr *array, size_t *out_taken,
                                struct expr **out) STATUS_MUST_CHECK;
/* SET a[2] = ..., a[1:2] = ..., a[2].f = ...: `whole` with another part, which the target names from
 * `depth` on. */
struct status *part_assign(struct analyzer *z, struct scope *sc, const PgQuery__ResTarget *rt,
                           size_t depth, struct expr *whole, struct expr *value,
                           struct expr **out) STATUS_MUST_CHECK;

/* ---- for plpgsql/ ---- */
/* parse.c: the tokens of the text, without comments, and an empty one behind them. */
struct status *parse_tokens(struct arena *a, const char *text,
                            const struct slice **out) STATUS_MUST_CHECK;

/* ---- domain.c ---- */
/* A check of a domain: over a column `value` of that type. */
struct status *domain_check_expr(struct fiber *f, const struct plan_env *env, struct arena *a,
                                 type_oid type, int32_t typmod, const char *sql,
                                 struct expr **out) STATUS_MUST_CHECK;
/* The value, judged by the domain: *out is `value` itself when that asks nothing. */
struct status *domain_value(struct fiber *f, const struct plan_env *env, struct arena *a,
                            type_oid domain, struct expr *value,
                            struct expr **out) STATUS_MUST_CHECK;
/* The same in a statement. */
struct status *domain_coerce(struct analyzer *z, struct expr *e, type_oid domain,
                             struct expr **out) STATUS_MUST_CHECK;
/* The column's default, or its domain's; NULL: none. */
const char *column_default_text(const struct plan_env *env, const Sherd__V1__ColumnDesc *c);
/* For messages: users' types by their names too. */
const char *type_text(struct analyzer *z, type_oid type, int32_t typmod);
/* func_resolve(), func_resolve_op() and type_common(), whose errors name users' types. */
struct status *resolve_func(struct analyzer *z, const char *schema, struct slice name,
                            const type_oid *args, int nargs, bool star, const struct func_def **out,
                            type_oid *out_args, type_oid *out_result) STATUS_MUST_CHECK;
struct status *resolve_op(struct analyzer *z, struct slice op, type_oid left, type_oid right,
                          const struct func_def **out, type_oid *out_left, type_oid *out_right,
                          type_oid *out_result) STATUS_MUST_CHECK;
struct status *resolve_common(struct analyzer *z, const type_oid *types, int count,
                              const char *what, type_oid *out) STATUS_MUST_CHECK;

/* ---- scope.c ---- */
struct scope *scope_new(struct analyzer *z, struct scope *parent);
struct status *scope_add(struct analyzer *z, struct scope *sc, struct nsitem *item,
                         int location) STATUS_MUST_CHECK;
/* A column by its name parts (1 to 3). */
struct status *scope_column(struct analyzer *z, struct scope *sc, const PgQuery__ColumnRef *c,
                            struct expr **out) STATUS_MUST_CHECK;
/* Unqualified name in this block only: true when found once; ambiguity is an error. */
struct status *scope_find(struct analyzer *z, struct scope *sc, const char *name, int location,
                          int *out_var) STATUS_MUST_CHECK;
/* The FROM item of this name, up the scopes; NULL. *out_scope: where. */
struct nsitem *scope_item(struct scope *sc, const char *schema, const char *name,
                          struct scope **out_scope);
/* Notes that sc (and those between) use a var of an ancestor. */
void scope_outer(struct analyzer *z, struct scope *sc, struct scope *owner, int var);
struct cte *scope_cte(struct scope *sc, const char *name);
/* A table or view by name through the search path, 42P01. *out_system instead for system relations.
 */
/* From here on what is told of the statement depends on the catalog. */
void looks_up(struct analyzer *z);
struct status *relation_find(struct analyzer *z, const PgQuery__RangeVar *rv,
                             const Sherd__V1__TableDesc **out,
                             const struct system_table **out_system) STATUS_MUST_CHECK;

/* ---- table.c ---- */
/* For constants in texts of the catalog: names as the session sees them, formats of nobody. */
struct type_io catalog_io(const struct plan_env *env);

/* ---- expr.c, expr_call.c ---- */
struct status *analyze_expr(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                            struct expr **out) STATUS_MUST_CHECK;
/* A condition: 42804 unless boolean. */
struct status *analyze_cond(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                            const char *place, struct expr **out) STATUS_MUST_CHECK;
/* COPY ... WHERE, over a whole row of the table (column index = ordinal). */
struct status *analyze_copy_where(struct analyzer *around, const Sherd__V1__TableDesc *table,
                                  const PgQuery__Node *n, struct expr **out) STATUS_MUST_CHECK;
/* The WHERE of a conflict target: over ordinals, and with the parameters of the statement. */
struct status *analyze_conflict_predicate(struct analyzer *around, const Sherd__V1__TableDesc *table,
                                          const PgQuery__Node *n, struct expr **out) STATUS_MUST_CHECK;
/* arbiter.c: 42P10, for a conflict target that matches no index. */
struct status *no_arbiter(void);
struct status *analyze_func(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                            struct expr **out) STATUS_MUST_CHECK;
struct status *analyze_sublink(struct analyzer *z, struct scope *sc, const PgQuery__SubLink *sl,
                               struct expr **out) STATUS_MUST_CHECK;
/* Column k (from 0) of the one row of a sub-select with n columns: (a, b) = (SELECT ...). The calls
 * for its other columns share *io_plan. */
struct status *analyze_sublink_column(struct analyzer *z, struct scope *sc,
                                      const PgQuery__SubLink *sl, int k, int n,
                                      struct subplan **io_plan,
                                      struct expr **out) STATUS_MUST_CHECK;
/* Operator call with casts of its arguments; left NULL: prefix. */
struct status *make_op(struct analyzer *z, const char *op, struct expr *left, struct expr *right,
                       int location, struct expr **out) STATUS_MUST_CHECK;
/* A call of a built-in function that the user has named. Those of make_call() need no EXECUTE. */
struct status *make_named_call(struct analyzer *z, const char *name, struct expr *arg,
                               struct expr **out) STATUS_MUST_CHECK;
struct status *make_call(struct analyzer *z, const char *name, int nargs, struct expr **args,
                         int location, struct expr **out) STATUS_MUST_CHECK;
/* Row values: op over two lists of equal length. */
struct status *make_row_op(struct analyzer *z, const char *op, int n, struct expr **left,
                           struct expr **right, int location, struct expr **out) STATUS_MUST_CHECK;
struct status *coerce(struct analyzer *z, struct expr *e, type_oid to, int32_t typmod,
                      enum cast_context cc, struct expr **out) STATUS_MUST_CHECK;
/* Literals and parameters that nothing has typed become text. */
struct status *coerce_unknown(struct analyzer *z, struct expr **e) STATUS_MUST_CHECK;
/* To a column: 42804 `column "x" is of type ...`. */
struct status *coerce_column(struct analyzer *z, struct expr *e, const Sherd__V1__ColumnDesc *col,
                             struct expr **out) STATUS_MUST_CHECK;
/* Casts all to their common type. */
struct status *coerce_common(struct analyzer *z, int n, struct expr **es, const char *what,
                             type_oid *out_type) STATUS_MUST_CHECK;
struct status *coerce_bool(struct analyzer *z, struct expr *e, const char *place,
                           struct expr **out) STATUS_MUST_CHECK;
/* Value of an immutable call of constants, or e itself. */
struct expr *fold(struct analyzer *z, struct expr *e);
/* Edits from one name to the other, or more than `max`. */
int name_distance(const char *a, const char *b, int max);
int node_location(const PgQuery__Node *n);       /* of the kinds that errors point at; else -1 */
const char *column_name(const PgQuery__Node *n); /* PostgreSQL's choice of a result column's name */

/* ---- call_args.c ---- */
struct call_args {
    const char *name;   /* the function's */
    const char *schema; /* or NULL */
    int n;
    struct expr **args;
    type_oid *types;
    const char **names; /* by argument: name => value; or NULL */
    bool has_names;
    bool is_spread; /* VARIADIC */
};
/* Makes room for the arguments, and checks the qualified name. */
struct status *call_begin(struct analyzer *z, const PgQuery__FuncCall *fc, int nargs,
                          struct call_args *out) STATUS_MUST_CHECK;
/* 42809 if the call has a clause that only an aggregate takes. */
struct status *no_such_aggregate_use(struct analyzer *z, const PgQuery__FuncCall *fc,
                                     const char *name) STATUS_MUST_CHECK;
/* Analyzes one more argument. */
struct status *call_arg(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                        struct call_args *c) STATUS_MUST_CHECK;
/* As resolve_func(); named arguments are in the order of the function's afterwards, and there may be
 * more. */
struct status *call_resolve(struct analyzer *z, struct call_args *c, bool star,
                            const struct func_def **out, type_oid *want,
                            type_oid *out_result) STATUS_MUST_CHECK;

/* ---- same_select.c ---- */
/* As analyze_sublink(), but one that repeats a sub-select of the select list is that one. */
struct status *analyze_shared_sublink(struct analyzer *z, struct scope *sc,
                                      const PgQuery__SubLink *sl,
                                      struct expr **out) STATUS_MUST_CHECK;

/* ---- aggregate.c ---- */
/* Whether it has a column of this block, not only those of outer queries. */
bool scope_is_read(struct scope *sc, const struct expr *e);
bool agg_same(const struct agg_call *x, const struct agg_call *y);
/* How many columns of outer queries each level used, from sc upwards. */
int *outer_counts(struct analyzer *z, const struct scope *sc);
/* raw: the arguments as they are written, without casts to what f takes. outer: as it was before they
 * were analysed. */
struct status *aggregate_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                              const struct func_def *f, type_oid result, int nargs,
                              struct expr **args, struct expr *const *raw, const int *outer,
                              struct expr **out) STATUS_MUST_CHECK;

struct status *grouping_call(struct analyzer *z, struct scope *sc, const PgQuery__GroupingFunc *g,
                             struct expr **out) STATUS_MUST_CHECK;

/* ---- srf.c ---- */
/* A set-returning call in an expression: *out is a column with its rows. */
struct status *srf_call(struct analyzer *z, struct scope *sc, struct expr *e, const char *name,
                        struct expr **out) STATUS_MUST_CHECK;
struct srf *srf_find(const struct scope *sc, int var);
/* 0A000 with this message when the expression has a set-returning call in it. */
struct status *srf_refuse(struct analyzer *z, const struct scope *sc, const struct expr *e,
                          const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* Where an aggregate of this block is in the expression or in its set functions; NULL. */
const struct expr *srf_aggregate(const struct scope *sc, const struct expr *e);
/* The column that stands for a grouped one after the grouping. */
struct expr *srf_after_groups(struct analyzer *z, struct scope *sc, const struct expr *column);

/* ---- record.c ---- */
struct expr *record_make(struct analyzer *z, int n, struct expr **fields, const char **names,
                         int location);
struct target_list;
/* The fields of a row value, if they are known. */
bool record_fields(struct analyzer *z, struct expr *e, struct target_list *out);
/* The same; of ROW(...) with literals of no type yet. */
bool record_given(struct analyzer *z, struct expr *e, struct target_list *out);
struct status *record_field(struct analyzer *z, struct expr *e, const char *name,
                            struct expr **out) STATUS_MUST_CHECK;
/* A call of a function whose rows have several columns. */
struct status *record_call(struct analyzer *z, struct scope *sc, const struct expr *call,
                           const struct func_column *columns, struct expr **out) STATUS_MUST_CHECK;

/* ---- composite.c ---- */
/* The fields of a value of a composite type; false: it is of none. */
bool composite_fields(struct analyzer *z, struct expr *e, struct target_list *out);
/* A row value as one of a composite type. */
struct status *composite_coerce(struct analyzer *z, struct expr *e, type_oid to,
                                enum cast_context cc, struct expr **out) STATUS_MUST_CHECK;
/* Row values of different types become operands of one. */
struct status *composite_meet(struct analyzer *z, struct expr **left,
                              struct expr **right) STATUS_MUST_CHECK;
/* SET c.f = value, c.f.g = value: the row with another field; its name is at `depth`. */
struct status *composite_assign(struct analyzer *z, struct scope *sc, const PgQuery__ResTarget *rt,
                                size_t depth, struct expr *row, struct expr *value,
                                struct expr **out) STATUS_MUST_CHECK;

/* ---- window.c ---- */
struct status *analyze_windows(struct analyzer *z, struct scope *sc, PgQuery__Node *const *clause,
                               size_t n) STATUS_MUST_CHECK;
/* A call with OVER: *out is a column with its value. */
struct status *window_call(struct analyzer *z, struct scope *sc, const PgQuery__FuncCall *fc,
                           const struct func_def *f, type_oid result, int nargs, struct expr **args,
                           struct expr **out) STATUS_MUST_CHECK;
/* An error when the expression has a window function in it. */
struct status *window_refuse(struct analyzer *z, const struct scope *sc, const struct expr *e,
                             const char *sqlstate, const char *message) STATUS_MUST_CHECK;
/* Maps all expressions of the block's windows and their calls. */
void window_map(struct analyzer *z, struct scope *sc, expr_map_fn fn, void *ctx);
/* Adds the values of all calls to the rows of `in`. */
struct rel *window_rels(struct analyzer *z, struct scope *sc, struct rel *in);

/* ---- from.c ---- */
struct status *analyze_from(struct analyzer *z, struct scope *sc, PgQuery__Node *const *items,
                            size_t n, struct rel **out) STATUS_MUST_CHECK;
/* What FROM shows of a sub-select; an alias gives it and its columns other names. */
struct nsitem *item_of_block(struct analyzer *z, const struct block *b, const char *name);
struct status *item_alias(struct analyzer *z, struct nsitem *it, const PgQuery__Alias *alias,
                          int location) STATUS_MUST_CHECK;
/* What a sub-select uses from outside, sc and the blocks around it use too, up to the owner. Returns
 * whether some of it is sc's own. */
bool scope_inherit(struct analyzer *z, struct scope *sc, const struct scope *sub);
/* Table scan rel with fresh vars; item goes to the caller to add. */
struct rel *table_rel(struct analyzer *z, const Sherd__V1__TableDesc *t, const char *alias,
                      struct nsitem **out_item);

/* ---- sample.c ---- */
struct status *analyze_sample(struct analyzer *z, struct scope *sc,
                              const PgQuery__RangeTableSample *s, struct rel *table,
                              struct rel **out) STATUS_MUST_CHECK;

/* ---- select.c ---- */
struct status *analyze_select(struct analyzer *z, struct scope *parent,
                              const PgQuery__SelectStmt *s, struct block *out,
                              struct scope **out_scope) STATUS_MUST_CHECK;
/* The same, but result columns that are untyped literals stay so, for block_retype(). */
struct status *analyze_select_raw(struct analyzer *z, struct scope *parent,
                                  const PgQuery__SelectStmt *s, struct block *out,
                                  struct scope **out_scope) STATUS_MUST_CHECK;
/* Gives untyped result column i a type. */
struct status *block_retype(struct analyzer *z, struct block *b, int i, type_oid type,
                            int32_t typmod) STATUS_MUST_CHECK;
/* Expands '*' and names results: appends to the growing lists. */
struct target_list {
    int n, cap;
    struct expr **exprs;
    const char **names;
};
struct status *target_add(struct analyzer *z, struct target_list *t, struct expr *e,
                          const char *name) STATUS_MUST_CHECK;
/* One expression, or all that a '*' stands for. name: "" for the usual one. */
struct status *analyze_target(struct analyzer *z, struct scope *sc, const PgQuery__Node *v,
                              const char *name, struct target_list *out) STATUS_MUST_CHECK;
struct status *analyze_targets(struct analyzer *z, struct scope *sc, PgQuery__Node *const *targets,
                               size_t n, struct target_list *out) STATUS_MUST_CHECK;

/* Direction and place of NULLs of an ORDER BY item; var is not set. */
struct status *sort_item(struct analyzer *z, const PgQuery__SortBy *sb,
                         struct rel_sort *out) STATUS_MUST_CHECK;

/* ---- with.c ---- */
struct status *analyze_with(struct analyzer *z, struct scope *sc,
                            const PgQuery__WithClause *w) STATUS_MUST_CHECK;
/* Why there is no relation of this name: a WITH query has it that cannot be seen from here. */
struct status *cte_hint(const struct scope *sc, const char *name, struct status *st);
/* A reference in FROM. */
/* Those that nobody reads: they are never run, but their errors and parameters count. */
struct status *analyze_unread_ctes(struct analyzer *z) STATUS_MUST_CHECK;
struct status *from_cte(struct analyzer *z, struct scope *sc, const PgQuery__RangeVar *rv,
                        struct cte *c, struct rel **out) STATUS_MUST_CHECK;
/* The left side of the query's UNION is known: from here on it may name itself. */
struct status *cte_begin_recursion(struct analyzer *z, struct cte *c,
                                   struct block *first) STATUS_MUST_CHECK;
/* What a recursive query cannot have: ORDER BY, LIMIT, OFFSET, FOR UPDATE at its top. */
struct status *cte_check_recursion(struct analyzer *z, const struct cte *c,
                                   const PgQuery__SelectStmt *s) STATUS_MUST_CHECK;

/* ---- dml.c ---- */
/* INSERT, UPDATE or DELETE: a part of the statement (WITH), or all of it (fills q->dml, q->block and
 * q->columns). */
struct status *analyze_write(struct analyzer *z, struct scope *parent, const PgQuery__Node *n,
                             struct dml **out) STATUS_MUST_CHECK;
/* WHERE CURRENT OF: the target's primary key is that of the row on which the cursor stands. */
struct status *current_of(struct analyzer *z, struct scope *sc, const PgQuery__CurrentOfExpr *c,
                          struct expr **out) STATUS_MUST_CHECK;
struct status *analyze_dml(struct analyzer *z, const PgQuery__Node *n) STATUS_MUST_CHECK;
/* SELECT at the top: fills q->block and q->columns. */
struct status *analyze_query(struct analyzer *z, const PgQuery__SelectStmt *s) STATUS_MUST_CHECK;
/* A full row for INSERT from the given columns (ordinals): defaults for the others. */
struct status *row_defaults(struct analyzer *z, const Sherd__V1__TableDesc *t, int ngiven,
                            const int *given, struct expr *const *values,
                            struct expr **out_row) STATUS_MUST_CHECK;
/* Default of a column: its expression (cast), nextval for serial, NULL. */
struct status *column_default(struct analyzer *z, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__ColumnDesc *col,
                              struct expr **out) STATUS_MUST_CHECK;

/* A row that MATCH FULL keeps out (exec/write/foreign.c). */
struct status *foreign_mixture(const Sherd__V1__TableDesc *t,
                               const Sherd__V1__ConstraintDesc *c) STATUS_MUST_CHECK;

/* ---- arbiter.c ---- */
/* What ON CONFLICT is about: d->arbiters. */
struct status *analyze_arbiter(struct analyzer *z, struct dml *d, const char *alias,
                               const PgQuery__OnConflictClause *oc) STATUS_MUST_CHECK;

/* ---- table.c ---- */
/* An expression over the table's columns: EXPR_COLUMN index = ordinal. what: "check constraint".
 * Its literals are read with the settings of env, unlike those of the catalog's texts. */
struct status *analyze_table_node(struct fiber *f, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *table, const PgQuery__Node *n,
                                  const char *what, struct arena *a,
                                  struct expr **out) STATUS_MUST_CHECK;
/* As a statement would write it, for comparisons. Its calls are not sealed (index_code.h). */
struct status *analyze_table_pattern(struct fiber *f, const struct plan_env *env,
                                     const Sherd__V1__TableDesc *table, const char *sql,
                                     struct arena *a, struct expr **out) STATUS_MUST_CHECK;
struct status *table_expr(struct analyzer *z, const Sherd__V1__TableDesc *t, const char *sql,
                          struct expr **out) STATUS_MUST_CHECK;

/* The name as it must stand in a text to be parsed: in quotes. */
void analyze_put_name(struct buf *b, const char *name);

/* 0A000 while a node of an older release might have to read what the feature brings. */
struct status *need_feature(const struct analyzer *z, enum version_feature f) STATUS_MUST_CHECK;

/* *, t.* or (x).* */
bool node_is_star(const PgQuery__Node *n);
/* Whether one of its WITH queries is not a SELECT. */
bool select_has_writes(const PgQuery__SelectStmt *s);

/* Passes on what is no fault of the text. A mistake in a function's body, for example, is reported
 * when the function is called, if it is. */
static inline struct status *unless_of_text(struct status *st)
{
    if (status_is(st, STATUS_CANCELLED) || status_is(st, STATUS_TIMEOUT) ||
        status_is(st, STATUS_LIMIT)) {
        return st;
    }
    status_free(st);
    return NULL;
}

static inline bool type_is_string(type_oid type)
{
    const struct type_info *t = type_find(type);
    return t != NULL && t->category == 'S';
}

#endif

/*
 * From SQL text to something that runs.
 *
 *   parse      statement text -> libpg_query's tree (parse.c; the only file that knows
 * libpg_query's API besides analyze/) analyze    names to objects, types, typed expressions plan
 * index choice, join order, fragments: an immutable struct plan, cached by text execute    an
 * operator tree over fragments and router operators, inside a transaction
 *
 * A plan names the catalog revision it was made from; the session throws it away when a descriptor
 * it depends on has changed (plan_is_valid).
 */
#ifndef ROUTER_PLAN_H
#define ROUTER_PLAN_H

#include "metadata/catalog.h"
#include "router/txn.h"
#include "sql/expr.h"
#include "sql/operator.h"

struct session;
struct schema_txn;
struct foreign_queue;
struct deferred;
struct system_wanted;
struct trace;
struct rights;

/* ---- parse ---- */

struct parsed; /* the tree of one statement list; owns its memory */
/* Refuses nesting beyond 500 levels (54001) and text beyond the limit (54000) before libpg_query
 * sees it. Needs a fiber with FIBER_STACK_PARSE or runs the parse on one itself. Syntax errors:
 * 42601 with position. */
struct status *parse_sql(struct fiber *f, struct slice sql, struct parsed **out) STATUS_MUST_CHECK;
void parsed_free(struct parsed *p);
int parsed_count(const struct parsed *p);
/* Text of statement i within the input. */
struct slice parsed_text(const struct parsed *p, int i);

enum stmt_kind {
    STMT_QUERY, /* SELECT, VALUES, INSERT, UPDATE, DELETE, with or without rows: plan_statement() */
    STMT_EXPLAIN, /* plan_statement() too */
    STMT_DDL,     /* ddl_execute() */
    STMT_TXN,     /* BEGIN, COMMIT, ROLLBACK, SAVEPOINT, ... : session */
    STMT_SET,     /* SET, RESET, SHOW, DISCARD: session */
    STMT_COPY,    /* session + plan_copy_*() */
    STMT_PREPARE, /* PREPARE, EXECUTE (explained, too), DEALLOCATE: session */
    STMT_CURSOR,  /* DECLARE, FETCH, CLOSE, MOVE: session */
    STMT_DO,      /* plpgsql/ */
    STMT_NOTIFY,  /* LISTEN, NOTIFY, UNLISTEN: session */
    STMT_NOOP,    /* CHECKPOINT and others that are accepted */
    STMT_UNSUPPORTED,
};
enum stmt_kind parsed_kind(const struct parsed *p, int i);
/* The protobuf-c node of statement i (PgQuery__Node *), for session/ and ddl/ code. */
const void *parsed_node(const struct parsed *p, int i);

/* ---- plan ---- */

struct literal {  /* that has become a date, a time, or a value of a user's type */
    int location; /* in the statement */
    type_oid type;
    struct slice text;
};
struct literals {
    struct arena *a;
    int n, cap;
    struct literal *v;
};

struct plan_env {
    struct router *router;
    struct catalog *catalog;
    uint32_t database_id;
    struct slice user;
    uint32_t role;         /* whose privileges and policies count; 0: a superuser, or the system */
    bool refuses_policies; /* row_security is off: an error instead of fewer rows */
    bool avoids_scans;     /* enable_seqscan is off */
    bool plain_writes;     /* sherd.fast_writes is off. Plans are the same; execution looks at it */
    bool is_replica;       /* session_replication_role: writes pass foreign keys over */
    const uint32_t *search_path; /* schema ids; pg_catalog is implied first */
    int search_path_count;
    uint32_t temp_schema;     /* of the session's temporary tables, then in the path, too; or 0 */
    bool creates_temporary;   /* the path begins with pg_temp: so is all that is made */
    uint32_t unseen_table;    /* the path does not lead to it: CREATE TABLE AS is filling it */
    struct session *session;  /* for session functions; may be NULL in tests */
    const struct type_io *io; /* time zone, formats, 'now': sessions that differ in them share no
                               * plans. NULL: the defaults */
    bool has_new_functions;   /* FEATURE_NEW_FUNCTIONS: shards can compute them */
    bool *looked_up;          /* set when a name is looked up in the catalog; may be NULL */
    const Sherd__V1__TableDesc *view; /* whose text is read: its sources tell what names mean */
    bool is_definition;        /* what is planned is not run: it may read what has no rows yet */
    struct trace *trace;       /* notes what the parts of the text mean; may be NULL */
    struct literals *literals; /* notes them; may be NULL */
    const struct plan_variables *variables; /* may be NULL */
};

/* A schema by the name that a statement gives it: pg_temp is the session's own. NULL: none. */
static inline const Sherd__V1__SchemaDesc *plan_env_find(const struct plan_env *env,
                                                         struct slice name)
{
    if (slice_eq(name, slice_str("pg_temp"))) {
        return env->temp_schema == 0 ? NULL : catalog_schema_by_id(env->catalog, env->temp_schema);
    }
    return catalog_schema(env->catalog, env->database_id, name);
}

/* Where new objects come; 0: nowhere. */
static inline uint32_t plan_env_schema(const struct plan_env *env)
{
    int first = env->search_path_count > 0 && env->search_path[0] == env->temp_schema;
    return env->search_path_count > first ? env->search_path[first] : 0;
}

/* A view: what reads it reads its query. Not a materialized one, which has rows. */
static inline bool table_has_view(const Sherd__V1__TableDesc *t)
{
    return t->view_sql != NULL && t->view_sql[0] != '\0' && t->materialized == 0;
}

/* TableDesc.on_commit */
enum { ON_COMMIT_KEEP, ON_COMMIT_DELETE, ON_COMMIT_DROP };

/* Column references of the parse tree that name variables of PL/pgSQL: the i-th is $i+1. */
struct plan_variables {
    int n;
    const void *const *names;
};

struct plan_column {
    const char *name;
    type_oid type;
    int32_t typmod;
    uint32_t table_oid; /* 0 = not a plain column */
    uint16_t attnum;
    uint32_t collation; /* an oid; 0 = that of the type */
    type_oid domain;    /* or 0 */
};

enum plan_tag {
    PLAN_SELECT,
    PLAN_INSERT,
    PLAN_UPDATE,
    PLAN_DELETE,
    PLAN_EXPLAIN,
    PLAN_VALUES,
    PLAN_MERGE,
};

struct plan; /* reference counted, immutable */
/* param_types: as given by Parse (0 = to be inferred); the plan tells all of them. NULL: there are
 * no parameters. DECLARE and
 * PREPARE: the plan of the query inside. */
struct status *plan_statement(struct fiber *f, const struct plan_env *env, const struct parsed *p,
                              int i, const type_oid *param_types, int nparams,
                              struct plan **out) STATUS_MUST_CHECK;
/* A query inside of a schema change, with its parameters. */
struct query_source {
    const void *node; /* PgQuery__Node */
    int nparams;
    const type_oid *types;
    const struct datum *params;
};
struct status *plan_source(struct fiber *f, const struct plan_env *env,
                           const struct query_source *q, struct plan **out) STATUS_MUST_CHECK;
/* EXPLAIN EXECUTE: of a plan that is there. */
struct status *plan_explain(struct fiber *f, const struct plan_env *env, const struct parsed *p,
                            int i, struct plan *inner, struct plan **out) STATUS_MUST_CHECK;
/* PREPARE: the types that it declares; 0 = to be inferred. They live in the arena. */
struct status *plan_declared(struct fiber *f, const struct plan_env *env, const struct parsed *p,
                             int i, struct arena *a, const type_oid **out,
                             int *out_n) STATUS_MUST_CHECK;
struct plan *plan_ref(struct plan *p);
void plan_unref(struct plan *p);
/* It can be used with this catalog. One that was made on an overlay only with that. */
bool plan_is_valid(const struct plan *p, const struct catalog *c);
/* What it depends on is the same there. */
bool plan_is_same(const struct plan *p, const struct catalog *c);
/* Its names were looked up along this search path. */
bool plan_has_path(const struct plan *p, const uint32_t *path, int n);
/* It has views or system relations, which no shard checks: whoever runs the plan does, in a catalog
 * as new as that. */
bool plan_reads_catalog(const struct plan *p);
/* 'now', 'today' ... have become constants of it: it is for who had it made, at that time. */
bool plan_reads_clock(const struct plan *p);
/* With constants in place of its parameters it might use another index: literals are not to be
 * lifted out. */
bool plan_wants_values(const struct plan *p);
/* Made for sessions with this time zone and these formats. */
bool plan_is_for(const struct plan *p, const struct type_io *io);
/* Made for this role and this setting of row_security. */
bool plan_is_for_role(const struct plan *p, const struct plan_env *env);
/* What it needs to be allowed (analyze/rights.h); NULL: nothing. */
struct rights *plan_rights(const struct plan *p);
/* The tables and views it depends on, those of foreign keys and their actions too; live as long as
 * p. Of EXPLAIN: those of what is explained. */
struct plan_dep {
    uint32_t id;
    uint64_t version;
};
int plan_deps(const struct plan *p, const struct plan_dep **out);
/* Name of a table that took its present form after that timestamp; NULL: none. Lives as long as p.
 */
const char *plan_changed_after(const struct plan *p, uint64_t timestamp);
/* Where who runs it first notes its id in pg_stat_statements; 0 until then. */
uint64_t *plan_query_id(struct plan *p);
/* As EXPLAIN, but for what depends on parameters. The details hold constants. */
void plan_describe(const struct plan *p, const struct type_io *io, bool with_details,
                   struct buf *out);
enum plan_tag plan_tag(const struct plan *p);
bool plan_is_read_only(const struct plan *p); /* no writes and no row locks */
/* All that it may write or lock lies in the schema. */
bool plan_writes_within(const struct plan *p, uint32_t schema_id);
bool plan_notifies(const struct plan *p); /* it calls pg_notify() */
bool plan_writes(const struct plan *p);   /* by itself, or by a WITH query of it */
int plan_columns(const struct plan *p, const struct plan_column **out); /* 0: no result rows */
int plan_params(const struct plan *p, const type_oid **out);

/* ---- execute ---- */

struct exec {
    struct plan_env env;
    const struct query_source *source; /* CREATE TABLE AS; its node is set for AS EXECUTE only */
    struct txn *txn;
    struct schema_txn *schema; /* ddl_execute(): the transaction's schema changes */
    struct arena *arena;       /* of this execution */
    const struct datum *params;
    int nparams;
    int64_t txn_now_us, stmt_now_us;
    bool is_last;           /* implicit transaction: the plan's last write may carry the commit */
    uint64_t rows_affected; /* out: for the command tag */
    struct foreign_queue *foreign;      /* what foreign keys still have to do (exec/) */
    const struct system_wanted *wanted; /* what a system relation is asked about; NULL: all */
    struct deferred *deferred; /* the transaction's constraints that are judged later; NULL: there
                                * are none */
};
/* EXECUTE (a node of p): the values of its arguments, as many as there are, in x->arena; 42804 when
 * one does not fit its type. */
struct status *plan_arguments(struct fiber *f, const struct exec *x, const struct parsed *p,
                              const void *execute, const void *prepare, const type_oid *types,
                              struct datum *out) STATUS_MUST_CHECK;
/* The value of an expression without columns, parameters and sub-selects, in x->arena. */
struct status *plan_constant(struct fiber *f, const struct exec *x, const struct expr *e,
                             struct datum *out) STATUS_MUST_CHECK;
/* Opens the plan: rows come from *out_op (NULL for a plan without result rows, which is then
 * already done). For INSERT ... RETURNING and the like all writes are done before the first row
 * comes. */
struct status *plan_open(struct fiber *f, const struct plan *p, struct exec *x,
                         struct op **out_op) STATUS_MUST_CHECK;

/* Which row a cursor stands on, for WHERE CURRENT OF. */
struct cursor_row {
    struct arena *arena; /* made when it is needed */
    struct datum *values;
};
/* The rows of a cursor have keys behind their columns: cuts them off, and notes those of the last
 * one. */
void plan_take_keys(const struct plan *p, struct batch *io, struct cursor_row *row);
/* Column of the primary key of the table; 24000 when the cursor does not stand on a row of it. */
struct status *plan_row_key(const struct plan *p, const struct cursor_row *row, const char *cursor,
                            uint64_t table, int column, struct datum *out) STATUS_MUST_CHECK;

/* ---- COPY ---- */

struct copy_target; /* a table and a column list, ready to take rows */
enum copy_header { COPY_HEADER_NONE, COPY_HEADER_LINE, COPY_HEADER_MATCH };
enum { COPY_FORCE_QUOTE = 1, COPY_FORCE_NULL = 2, COPY_FORCE_NOT_NULL = 4 };
struct copy_spec {
    bool is_from;
    bool is_temporary; /* the table */
    bool is_csv, is_binary, freeze;
    enum copy_header header; /* MATCH: its names must be the columns' */
    char delimiter, quote, escape;
    const char *null_text;
    const char *table; /* its name; NULL: a query */
    int ncols;
    struct plan_column *cols;
    uint8_t *force;       /* COPY_FORCE_... by column; NULL: none */
    const char *encoding; /* of the data, by encoding_name(); NULL: the client's */
};
/* COPY table (cols) FROM STDIN / TO STDOUT, COPY (query) TO STDOUT. Options are checked; file and
 * program: 42501. */
struct status *plan_copy(struct fiber *f, const struct plan_env *env, const struct parsed *p, int i,
                         struct arena *a, struct copy_spec *out_spec,
                         struct copy_target **out_target,
                         struct plan **out_query) STATUS_MUST_CHECK;
/* What stands for the INSERT: its dependencies. Lives as long as the target. */
const struct plan *copy_plan(const struct copy_target *t);
/* Inserts rows (datums by copy_spec.cols, typed): defaults, checks, indexes, foreign keys as INSERT
 * does. x and its arena stay until copy_finish(). */
struct status *copy_insert(struct fiber *f, struct copy_target *t, struct exec *x,
                           const struct batch *rows) STATUS_MUST_CHECK;
/* Writes what is left, unless st is an error, which is returned then. */
struct status *copy_finish(struct fiber *f, struct copy_target *t,
                           struct status *st) STATUS_MUST_CHECK;

/* ---- DDL (ddl/) ---- */

/* Runs one STMT_DDL as part of x->schema, in x->txn: nobody else sees it before their commit
 * (schema_commit). is_last of the exec: nothing else is in the transaction, CREATE INDEX may work
 * beside writers. out_tag: "CREATE TABLE". Notices through session_notice(). After CONFLICT only a
 * new transaction helps. */
struct status *ddl_execute(struct fiber *f, struct exec *x, const struct parsed *p, int i,
                           const char **out_tag) STATUS_MUST_CHECK;
/* What the statement is called, roughly: for messages before it has run. */
const char *ddl_tag(const struct parsed *p, int i);
/* A transaction that is read only may run it. */
bool ddl_is_read_only(const struct parsed *p, int i);
/* 0A000: which statement it is that nobody here can run, and what to do instead. */
struct status *ddl_refuse(const struct parsed *p, int i) STATUS_MUST_CHECK;
/* It cannot be part of a larger transaction (25001). */
bool ddl_forbids_block(const struct parsed *p, int i);

/* ---- helpers that DDL and the planner share ---- */

/* An expression of a descriptor (DEFAULT, CHECK) over the table's columns (EXPR_COLUMN index =
 * ordinal). */
struct status *analyze_table_expr(struct fiber *f, const struct plan_env *env,
                                  const Sherd__V1__TableDesc *table, const char *sql,
                                  struct arena *a, struct expr **out) STATUS_MUST_CHECK;
/* The key of a row in an index: appended to out. */
struct status *table_index_key(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                               const struct datum *row, struct buf *out) STATUS_MUST_CHECK;
/* "duplicate key value violates unique constraint ..." 23505 with the Key (..)=(..) detail. */
struct status *unique_violation(const struct type_io *io, const Sherd__V1__TableDesc *t,
                                const Sherd__V1__IndexDesc *ix, const struct datum *row);

#endif

/*
 * The context in which a statement is analyzed (struct plan_env) and executed (struct exec).
 *
 * The session fills both in, and every layer from catalog/ upwards reads them. They are the only
 * way in which those layers reach the session.
 */
#ifndef ROUTER_ENV_H
#define ROUTER_ENV_H

#include "metadata/catalog.h"
#include "router/authority.h"
#include "router/plan_controls.h"
#include "router/txn.h"
#include "sql/expr.h"
#include "sql/operator.h"

#ifdef ROUTER_NEEDS_PERMITS /* All code but that which runs plans: see catalog/permitted.h. */
#pragma GCC poison expr_eval expr_eval_const expr_filter
#endif

struct analyzer;
struct deferred;
struct exec;
struct foreign_queue;
struct plan_env;
struct plan_variables;
struct rights;
struct inlined_rows;
struct routine;
struct routine_call;
struct routine_uses;
struct run;
struct schema_txn;
struct session;
struct system_rows;
struct system_wanted;
struct trace;
struct transition_tables;

struct literal {  /* that has become a date, a time, or a value of a user's type */
    int location; /* in the statement */
    type_oid type;
    struct slice text;
    /* Not 0: no literal but a call of this routine. With a text, it was written as t.f. */
    uint32_t routine;
};
struct literals {
    struct arena *a;
    bool binds_calls; /* the text is about to be stored, so calls of routines are noted too */
    int n, cap;
    struct literal *v;
};

/* What analysis, planning and execution ask of the session above them. */
struct env_hooks {
    /* Computes a function that needs the session, such as nextval(). It may park. */
    struct status *(*function)(struct session *s, const struct plan_env *env,
                               const struct func_def *func, const struct datum *args, int nargs,
                               struct arena *a, struct datum *out);
    /* Sends st to the client and frees it. */
    void (*notice)(struct session *s, struct status *st, const char *severity);
    /* The value of a setting, or NULL if there is no such setting. */
    const char *(*setting)(struct session *s, const char *name);
    /* See env_is_servers_statement(). It may be NULL. */
    bool (*is_servers_statement)(const struct session *s);
    /* A second run of the statement may give another result. It may be NULL. */
    void (*unrepeatable)(struct session *s);
    /* How many functions it has evaluated for expressions, also within the input of a type. It may be NULL. */
    uint64_t (*calls)(const struct session *s);
    /* A new hidden key: `drawn`, or the one that an earlier run got. It may be NULL. */
    int64_t (*hidden_key)(struct session *s, int64_t drawn);
    /* A new seed for row_put_stamp(). A second run of the work gets the same ones. It may be NULL. */
    uint64_t (*stamp_seed)(struct session *s);
    /* Runs the function of a trigger or an event trigger, as `role` unless that is 0. */
    struct status *(*run_trigger)(struct fiber *f, struct session *s, struct routine_call *call,
                                  uint32_t role);
    /* The CONTEXT that an error of the running inner statement would get, or NULL. */
    const char *(*code_context)(struct session *s, struct arena *a);
    /* Borrows the catalog of the transaction's snapshot, or gives NULL if it has none. It may be NULL. */
    struct status *(*snapshot_catalog)(struct fiber *f, struct session *s, struct catalog **out);
    /* Produces the rows of a system relation. */
    struct status *(*system_rows)(struct fiber *f, struct exec *x, struct system_rows *rows);
    /* routine_run(), and the inlining of routine_language, in session/routine/routine_frame.h. */
    struct status *(*run_routine)(struct fiber *f, struct session *s, struct routine_call *call);
    struct status *(*inline_trigger)(struct analyzer *z, const struct routine *r,
                                     struct inlined_rows *rows, bool *out_done);
    struct status *(*inline_routine)(struct analyzer *z, const struct routine *r,
                                     struct expr *const *args, struct expr **out);
    /* A reference to the present catalog if the transaction has changed the schema; else NULL. */
    struct catalog *(*changed_catalog)(struct session *s);
};

#define SEARCH_PATH_MAX 16

/* sherd.column_cache. With COLUMN_CACHE_ALWAYS, tests use the cache for every read that can. */
enum column_cache_mode { COLUMN_CACHE_OFF, COLUMN_CACHE_AUTO, COLUMN_CACHE_ALWAYS };

/* What an analysis has asked the catalog, which tells whether it may succeed with a newer one. */
struct lookups {
    bool has_any;
    uint32_t locked_table; /* The first one that a schema change holds exclusively, or 0. */
    bool lacks_arbiter;    /* That table is instead one whose unique index may be under way. */
    bool has_refreshed, has_waited; /* session_catch_up() does each only once. */
};

/* What a plan takes over from an earlier plan of its statement (plan/formats.h). Where a member is NULL,
 * the session's settings and catalog hold. */
struct kept_formats {
    const struct literal_values *literals;
    const struct type_io *folds;
};

struct plan_env {
    struct router *router;
    struct catalog *catalog;
    uint32_t database_id;
    struct slice user;
    struct authority authority;
    bool refuses_policies;  /* row_security is off: an error instead of fewer rows */
    bool is_replica;        /* session_replication_role: writes pass foreign keys over */
    bool fires_no_triggers; /* the statement is a part of the server's own work */
    bool is_in_action;      /* of a foreign key, which pg_trigger_depth() counts as a level */
    bool plain_writes;      /* fast_writes is disabled. Plans are the same; execution looks at it */
    bool avoids_batches;    /* row_batches is disabled; likewise */
    enum column_cache_mode column_cache; /* likewise */
    /* Schema ids; pg_catalog is implied first. A copy, since the session's may change while the
     * statement runs. CREATE SCHEMA adds one. */
    uint32_t search_path[SEARCH_PATH_MAX + 1];
    int search_path_count;
    uint32_t temp_schema;    /* of the session's temporary tables, then in the path, too; or 0 */
    bool creates_temporary;  /* the path begins with pg_temp: so is all that is made */
    uint32_t unseen_table;   /* the path does not lead to it: CREATE TABLE AS is filling it */
    struct session *session; /* for session functions; may be NULL in tests */
    const struct env_hooks *hooks; /* of the session; NULL in a job that has none */
    const struct type_io *io; /* time zone, formats, 'now': sessions that differ in them share no
                               * plans. NULL: the defaults */
    struct kept_formats kept;
    bool avoids_folding;              /* Calls with constant arguments stay calls. */
    struct lookups *lookups;          /* notes them; may be NULL */
    const Sherd__V1__TableDesc *view; /* whose text is read: its sources tell what names mean */
    bool is_definition;        /* what is planned is not run: it may read what has no rows yet */
    struct trace *trace;       /* notes what the parts of the text mean; may be NULL */
    struct literals *literals; /* notes them; may be NULL */
    const struct plan_variables *variables; /* analyze/routine/variable.h; may be NULL */
    uint64_t old_snapshot;  /* the transaction's snapshot, if some index is newer; else 0 */
    bool hides_own_indexes; /* it has filled indexes from rows that its snapshot does not see */
    struct routine_uses *routines; /* notes the users' functions that are called; may be NULL */
    bool is_stored_text;           /* it is a descriptor's, so its routines are named by id */
    bool is_sealed;                /* of code in an index: analyze/routine/index_code.h */
    bool is_key;                   /* the text is that of an index or a partition key */
    bool avoids_inlining;          /* inline_functions is disabled */
    bool avoids_pushdown;          /* pushdown is disabled */
    bool avoids_indexes;           /* use_indexes is disabled */
    bool avoids_plan_cache;        /* plan_cache is disabled */
    bool avoids_catalog_shortcuts; /* catalog_shortcuts is disabled */
    bool is_new_definition;        /* The text is about to be stored: analyze/expr/row_address.h */
    int postgres_version; /* sherd.postgres_version; 0, which means 15, without a session */
    struct transition_tables *transitions; /* of the trigger whose statement this is; or NULL */
    struct plan_controls controls;
    const char *outline; /* for the planner to follow (router/plan_outline.h); or NULL */
};

/* For work that has no session. */
static inline struct plan_env env_of_system(struct router *r, struct catalog *c, uint32_t database,
                                            enum exemption why)
{
    return (struct plan_env){
        .router = r, .catalog = c, .database_id = database, .authority = authority_of_system(why)};
}

static inline int env_postgres_version(const struct plan_env *env)
{
    return env->postgres_version != 0 ? env->postgres_version : 15;
}

static inline struct status *env_need_authority(const struct plan_env *env)
{
    return authority_is_valid(env->authority)
               ? NULL
               : status_new(INTERNAL, "the code has no role to run as");
}

/* Whether privileges on tables and schemas, and policies, hold for it. */
static inline bool env_checks_tables(const struct plan_env *env)
{
    return !authority_frees(env->authority, FREE_TABLES);
}

static inline struct status *env_call(const struct plan_env *env, const struct func_def *func,
                                      const struct datum *args, int nargs, struct arena *a,
                                      struct datum *out)
{
    if (env->hooks == NULL) {
        return status_new(UNSUPPORTED, "function %s needs a session", func->name);
    }
    return env->hooks->function(env->session, env, func, args, nargs, a, out);
}

/* Takes st. A job has no client, so its notices are dropped. */
static inline void env_notice(const struct plan_env *env, struct status *st, const char *severity)
{
    if (env->hooks == NULL) {
        status_free(st);
        return;
    }
    env->hooks->notice(env->session, st, severity);
}

static inline const char *env_setting(const struct plan_env *env, const char *name)
{
    return env->hooks != NULL ? env->hooks->setting(env->session, name) : NULL;
}

/* True in a statement of the server whose code runs as another role, but not within that code. */
static inline bool env_is_servers_statement(const struct plan_env *env)
{
    return env->hooks != NULL && env->hooks->is_servers_statement != NULL &&
           env->hooks->is_servers_statement(env->session);
}

/* A schema by the name that a statement gives it: pg_temp is the session's own. NULL: none. */
static inline const Sherd__V1__SchemaDesc *plan_env_find(const struct plan_env *env,
                                                         struct slice name)
{
    if (slice_eq(name, slice_str("pg_temp"))) {
        return env->temp_schema == 0 ? NULL : catalog_schema_by_id(env->catalog, env->temp_schema);
    }
    return catalog_schema(env->catalog, env->database_id, name);
}

/* Whether a plan may read through the index: it must be complete at the transaction's snapshot. */
static inline bool plan_env_may_scan(const struct plan_env *env, const Sherd__V1__IndexDesc *ix)
{
    if (ix->state != SHERD__V1__INDEX_STATE__INDEX_PUBLIC || ix->primary) {
        return ix->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC;
    }
    return ix->usable_from == INDEX_USABLE_BY_MAKER
               ? !env->hides_own_indexes
               : env->old_snapshot == 0 || ix->usable_from <= env->old_snapshot;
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

/* A query inside of a schema change, with its parameters. */
struct query_source {
    const void *node; /* PgQuery__Node */
    int nparams;
    const type_oid *types;
    const struct datum *params;
    struct kept_formats kept; /* of the prepared statement that has the query */
};

/* PostgreSQL's table lock modes, with the numbers that its parser gives them. */
enum table_mode {
    TABLE_ACCESS_SHARE = 1,
    TABLE_ROW_SHARE,
    TABLE_ROW_EXCLUSIVE,
    TABLE_SHARE_UPDATE_EXCLUSIVE,
    TABLE_SHARE,
    TABLE_SHARE_ROW_EXCLUSIVE,
    TABLE_EXCLUSIVE,
    TABLE_ACCESS_EXCLUSIVE,
};

struct plan_dep {
    uint32_t id;
    uint64_t version;
    enum table_mode mode; /* in which the statement locks it */
};

struct exec {
    struct plan_env env;
    const struct query_source *source; /* CREATE TABLE AS; its node is set for AS EXECUTE only */
    const struct rights
        *checked_rights; /* The session has checked these; run_create() checks others. */
    struct txn *txn;
    struct schema_txn *schema; /* ddl_execute(): the transaction's schema changes */
    struct arena *arena;       /* of this execution */
    const struct datum *params;
    int nparams;
    int64_t txn_now_us, stmt_now_us;
    bool is_last; /* implicit transaction: the plan's last write may carry the commit */
    /* With is_last: it gets the plan's rows before that write, and may refuse them. Or NULL. */
    struct status *(*check_rows)(struct fiber *f, struct exec *x, const struct batch *b);
    bool counts_nodes;                  /* as EXPLAIN ANALYZE does, for auto_explain */
    struct run *run;                    /* out: of plan_open(), in the arena */
    int64_t rows_wanted;                /* by the fetch under way; 0 if all rows will be read */
    uint64_t rows_affected;             /* out: for the command tag */
    struct foreign_queue *foreign;      /* what foreign keys still have to do (exec/) */
    const struct system_wanted *wanted; /* what a system relation is asked about; NULL: all */
    struct deferred *deferred; /* the transaction's constraints that are judged later; NULL: there
                                * are none */
};

#endif

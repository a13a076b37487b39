/*
 * The syntax of SQL/JSON, analyzed to calls of the functions in sql/sql_json.h.
 *
 *   analyze_sql_json()      sql_json.c: constructors, aggregates and IS JSON
 *     json_query_function() json_query.c: JSON_EXISTS, JSON_QUERY and JSON_VALUE
 *   from_json_table()       json_table.c: a set-returning call for each level of paths, and a query
 *                           function for each column
 */
#ifndef ROUTER_ANALYZE_SQL_JSON_H
#define ROUTER_ANALYZE_SQL_JSON_H

#include "analyze/analyze.h"

/* ---- sql_json.c ---- */

/* The type of a RETURNING clause, or of a column of JSON_TABLE. */
struct json_returning {
    type_oid type; /* 0: there is no clause */
    int32_t typmod;
    type_oid domain; /* or 0 */
};

/* The name of the result column if the node is a function of SQL/JSON, else NULL. */
const char *sql_json_name(const PgQuery__Node *n);
/* 0A000 if the node is no expression of SQL/JSON. */
struct status *analyze_sql_json(struct analyzer *z, struct scope *sc, const PgQuery__Node *n,
                                struct expr **out) STATUS_MUST_CHECK;

static inline bool json_has_format(const PgQuery__JsonFormat *f)
{
    return f != NULL && f->format_type > PG_QUERY__JSON_FORMAT_TYPE__JS_FORMAT_DEFAULT;
}
static inline bool type_is_json(type_oid type)
{
    return type == TYPE_JSON || type == TYPE_JSONB;
}
/* The value, which is json if FORMAT JSON says so. With `as`, json or jsonb, it is read as that. */
struct status *json_input(struct analyzer *z, struct scope *sc, const PgQuery__JsonValueExpr *v,
                          type_oid as, struct expr **out) STATUS_MUST_CHECK;
struct status *json_returning_of(struct analyzer *z, const PgQuery__TypeName *name,
                                 const PgQuery__JsonFormat *format,
                                 struct json_returning *out) STATUS_MUST_CHECK;
/* Copies the arguments. */
struct expr *json_call(struct analyzer *z, uint32_t func, type_oid type, int nargs,
                       struct expr *const *args);
struct expr *json_options(struct analyzer *z, int64_t options);
/* Says that the value, which has been checked, is of that domain. */
struct expr *json_of_domain(struct analyzer *z, struct expr *e, type_oid domain);

/* ---- json_query.c ---- */

/* One call of a query function, or one column of JSON_TABLE. */
struct json_query {
    PgQuery__JsonExprOp op;
    const char *column; /* or NULL */
    struct expr *document, *path, *variables;
    bool passes_time; /* a variable is a date or a time */
    struct json_returning returning;
    const PgQuery__JsonFormat *format; /* of the result */
    PgQuery__JsonWrapper wrapper;
    PgQuery__JsonQuotes quotes;
    const PgQuery__JsonBehavior *on_empty, *on_error; /* or NULL */
    int location;
};

/* Sets q->variables and q->passes_time. */
struct status *json_passing(struct analyzer *z, struct scope *sc, PgQuery__Node *const *list,
                            size_t n, struct json_query *q) STATUS_MUST_CHECK;
struct status *json_query_expr(struct analyzer *z, struct scope *sc, const struct json_query *q,
                               struct expr **out) STATUS_MUST_CHECK;
struct status *json_query_function(struct analyzer *z, struct scope *sc,
                                   const PgQuery__JsonFuncExpr *f,
                                   struct expr **out) STATUS_MUST_CHECK;
/* "EMPTY ARRAY" */
const char *json_behavior_name(PgQuery__JsonBehaviorType type);
/* Whether a DEFAULT of this type is converted as JSON, and not by a cast. */
bool json_default_is_json(type_oid type, type_oid returning);

/* ---- json_table.c ---- */

struct status *from_json_table(struct analyzer *z, struct scope *sc, const PgQuery__JsonTable *t,
                               struct rel **out) STATUS_MUST_CHECK;
/* Which query function gives the values of a column of this type. */
PgQuery__JsonExprOp json_column_op(const PgQuery__JsonTableColumn *c, type_oid type);
/* Its path, which may follow from its name. */
const char *json_column_path(struct arena *a, const PgQuery__JsonTableColumn *c);

#endif

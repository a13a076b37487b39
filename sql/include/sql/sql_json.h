/*
 * The functions behind the syntax of SQL/JSON, as the analyzer calls them (func_rows_sql_json.h).
 * Each has an argument of options, which says what the clauses of the statement asked for.
 */
#ifndef SQL_SQL_JSON_H
#define SQL_SQL_JSON_H

#include "sql/expr.h"

/* Where a function has several ids, they differ only in what they may read of the session. */
enum {
    /* JSON_EXISTS, JSON_QUERY and JSON_VALUE: the arguments are enum json_query_argument. */
    FUNC_ID_JSON_QUERY = 12110,
    FUNC_ID_JSON_QUERY_ZONED,   /* reads the time zone and the formats */
    FUNC_ID_JSON_QUERY_SESSION, /* also the time and the catalog */
    /* The same without ON EMPTY and ON ERROR values: a record of enum json_outcome and the result. */
    FUNC_ID_JSON_ATTEMPT,
    FUNC_ID_JSON_ATTEMPT_SESSION,
    /* (item, paths, variables, options): a record for each item that a path finds. It has two fields
     * for each path, the item and its number, and those of the other paths are NULL. */
    FUNC_ID_JSON_TABLE,
    FUNC_ID_JSON_OBJECT, /* (key, value, ..., options) */
    FUNC_ID_JSON_OBJECT_STABLE,
    FUNC_ID_JSON_ARRAY, /* (value, ..., options) */
    FUNC_ID_JSON_ARRAY_STABLE,
    FUNC_ID_JSON_SCALAR,
    FUNC_ID_JSON_SCALAR_STABLE,
    FUNC_ID_TEXT_IS_JSON, /* (value, options) */
    FUNC_ID_JSONB_IS_JSON,
    FUNC_ID_JSON_WITH_UNIQUE_KEYS,
    FUNC_ID_JSON_FROM_UTF8,
    FUNC_ID_JSON_TO_UTF8,
    FUNC_ID_JSON_OBJECTAGG, /* json_object_agg() with PostgreSQL 16's error for a NULL key */
};

static inline bool func_is_sql_json(const struct func_def *f)
{
    return f->id >= FUNC_ID_JSON_QUERY && f->id <= FUNC_ID_JSON_OBJECTAGG;
}

enum json_query_argument {
    JSON_ARG_DOCUMENT,
    JSON_ARG_PATH,
    JSON_ARG_VARIABLES, /* a record whose fields are named as in PASSING; or NULL */
    JSON_ARG_OPTIONS,   /* with the result's typmod + 1 from bit JSON_TYPMOD_SHIFT on */
    JSON_ARG_LABEL,     /* for messages: a column of JSON_TABLE, or a clause; or NULL */
    JSON_ARG_DOMAIN,    /* of the result, or 0 */
    JSON_ARG_ON_EMPTY,  /* these two have the result's type */
    JSON_ARG_ON_ERROR,
    JSON_ARG_COUNT,
};

enum json_option {
    JSON_AS_EXISTS = 1 << 0, /* with neither of these two it is JSON_QUERY */
    JSON_AS_VALUE = 1 << 1,
    JSON_WRAP_ALWAYS = 1 << 2,
    JSON_WRAP_SEVERAL = 1 << 3,
    JSON_OMIT_QUOTES = 1 << 4,
    JSON_ERROR_ON_EMPTY = 1 << 5,
    JSON_ERROR_ON_ERROR = 1 << 6,
    JSON_OF_BEHAVIOR = 1 << 7, /* the document is the value of the clause in JSON_ARG_LABEL */
    JSON_OUTER = 1 << 8,       /* JSON_TABLE: a row of NULLs if nothing is found */
    JSON_ABSENT_ON_NULL = 1 << 9,
    JSON_UNIQUE_KEYS = 1 << 10,
    JSON_FOR_JSONB = 1 << 11, /* errors are worded as those of jsonb */
    JSON_IS_OBJECT = 1 << 12,
    JSON_IS_ARRAY = 1 << 13,
    JSON_IS_SCALAR = 1 << 14,
    JSON_READS_TIME = 1 << 15, /* only reading its result as a date or a time needs the session */
};
enum { JSON_TYPMOD_SHIFT = 16 };

enum json_outcome { JSON_FOUND, JSON_EMPTY, JSON_FAILED };

/* Whether a path has a method that makes a date or a time. */
bool jsonpath_has_datetime(const struct datum *path);

/* For indexes and generated columns: makes the calls with JSON_READS_TIME immutable. They then refuse
 * a text whose meaning depends on the session, and so agree with the original calls on all others. */
void json_make_immutable(struct expr **e);

/* For EXPLAIN: the name of a call, and how many of its first arguments are worth showing. */
const char *sql_json_call_name(const struct expr *call, int *out_shown);

void json_put_string(struct buf *out, struct slice s); /* in quotes */

#endif

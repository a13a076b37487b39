/* The functions of SQL/JSON. functions/func_rows.h explains the columns. */
#ifndef SQL_JSON_FUNC_ROWS_SQL_JSON_H
#define SQL_JSON_FUNC_ROWS_SQL_JSON_H

/* clang-format off */
/* What SQL/JSON's syntax is analyzed to (sql/sql_json.h). No call by name leads to these. */
#define JSON_QUERY_ARGS ARGS(T(JSONB), T(JSONPATH), T(RECORD), T(INT8), T(TEXT), T(OID), T(ANYELEMENT), T(ANYELEMENT))
#define FUNC_ROWS_SQL_JSON(F) \
    F(12110, "JSON_QUERY", NULL, SCALAR, IMMUTABLE, PG17, 0, T(ANYELEMENT), JSON_QUERY_ARGS, fn_sql_json_query) \
    F(12111, "JSON_QUERY", NULL, SCALAR, STABLE, TZ | PG17, 0, T(ANYELEMENT), JSON_QUERY_ARGS, fn_sql_json_query) \
    F(12112, "JSON_QUERY", NULL, SCALAR, STABLE, TZ | NOW | NAMES | PG17, 0, T(ANYELEMENT), JSON_QUERY_ARGS, fn_sql_json_query) \
    F(12113, "JSON_ATTEMPT", NULL, SCALAR, IMMUTABLE, PG17, 0, T(RECORD), JSON_QUERY_ARGS, fn_sql_json_attempt) \
    F(12114, "JSON_ATTEMPT", NULL, SCALAR, STABLE, TZ | NOW | NAMES | PG17, 0, T(RECORD), JSON_QUERY_ARGS, fn_sql_json_attempt) \
    F(12115, "JSON_TABLE", NULL, SET, STABLE, TZ | PG17, 0, T(RECORD), ARGS(T(JSONB), T(JSONPATH_ARRAY), T(RECORD), T(INT8)), fn_sql_json_table) \
    F(12116, "JSON_OBJECT", NULL, SCALAR, IMMUTABLE, VARIADIC | PG16, 0, T(JSON), ARGS(T(ANY)), fn_sql_json_object) \
    F(12117, "JSON_OBJECT", NULL, SCALAR, STABLE, VARIADIC | PG16, 0, T(JSON), ARGS(T(ANY)), fn_sql_json_object) \
    F(12118, "JSON_ARRAY", NULL, SCALAR, IMMUTABLE, VARIADIC | PG16, 0, T(JSON), ARGS(T(ANY)), fn_sql_json_array) \
    F(12119, "JSON_ARRAY", NULL, SCALAR, STABLE, VARIADIC | PG16, 0, T(JSON), ARGS(T(ANY)), fn_sql_json_array) \
    F(12120, "JSON_SCALAR", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(JSON), ARGS(T(ANYELEMENT)), fn_to_json) \
    F(12121, "JSON_SCALAR", NULL, SCALAR, STABLE, STRICT | PG17, 0, T(JSON), ARGS(T(ANYELEMENT)), fn_to_json) \
    F(12122, "IS_JSON", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(BOOL), ARGS(T(TEXT), T(INT8)), fn_sql_json_is) \
    F(12123, "IS_JSON", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(BOOL), ARGS(T(JSONB), T(INT8)), fn_sql_json_is) \
    F(12124, "JSON_WITH_UNIQUE_KEYS", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(JSON), ARGS(T(TEXT)), fn_sql_json_unique) \
    F(12125, "JSON_FROM_UTF8", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(TEXT), ARGS(T(BYTEA)), fn_sql_json_decode) \
    F(12126, "JSON_TO_UTF8", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(BYTEA), ARGS(T(TEXT)), fn_same)

/* The second column is the version of PostgreSQL that added the aggregate. */
#define FUNC_ROWS_JSON_AGG_SINCE(G) \
    G(6276, 16, "json_agg_strict", T(JSON), ARGS(T(ANYELEMENT)), agg_json_strict) \
    G(6280, 16, "json_object_agg_strict", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_strict) \
    G(6281, 16, "json_object_agg_unique", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_unique) \
    G(6282, 16, "json_object_agg_unique_strict", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_unique_strict) \
    G(12127, 16, "JSON_OBJECTAGG", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_standard) \
    G(6284, 16, "jsonb_agg_strict", T(JSONB), ARGS(T(ANYELEMENT)), agg_jsonb_strict) \
    G(6288, 16, "jsonb_object_agg_strict", T(JSONB), ARGS(T(ANY), T(ANY)), agg_jsonb_strict) \
    G(6289, 16, "jsonb_object_agg_unique", T(JSONB), ARGS(T(ANY), T(ANY)), agg_jsonb_unique) \
    G(6290, 16, "jsonb_object_agg_unique_strict", T(JSONB), ARGS(T(ANY), T(ANY)), agg_jsonb_unique_strict)
/* clang-format on */

#endif

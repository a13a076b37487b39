/*
 * The functions that PostgreSQL added after version 15: rows as in func_rows.h, which has the legend.
 * The flags PG16, PG17 and PG18, and the second column of an aggregate, set func_def.since.
 */
#ifndef SQL_FUNC_ROWS_NEWER_H
#define SQL_FUNC_ROWS_NEWER_H

#include "funcs.h"

/* clang-format off */
#define FUNC_ROWS_NEWER(F) \
    F(6215, "array_shuffle", NULL, SCALAR, VOLATILE, STRICT | PG16, 0, T(ANYARRAY), ARGS(T(ANYARRAY)), fn_array_sample) \
    F(6216, "array_sample", NULL, SCALAR, VOLATILE, STRICT | PG16, 0, T(ANYARRAY), ARGS(T(ANYARRAY), T(INT4)), fn_array_sample) \
    F(6334, "timezone", NULL, SCALAR, STABLE, STRICT | TZ | PG17, 0, T(TIMESTAMP), ARGS(T(TIMESTAMPTZ)), fn_cast_tz_ts) \
    F(6335, "timezone", NULL, SCALAR, STABLE, STRICT | TZ | PG17, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMP)), fn_cast_ts_tz) \
    F(6336, "timezone", NULL, SCALAR, STABLE, STRICT | TZ | NOW | PG17, 0, T(TIMETZ), ARGS(T(TIMETZ)), fn_timetz_at_local) \
    F(6221, "date_add", NULL, SCALAR, STABLE, STRICT | TZ | PG16, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMPTZ), T(INTERVAL)), fn_date_add) \
    F(6222, "date_add", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMPTZ), T(INTERVAL), T(TEXT)), fn_date_add) \
    F(6223, "date_subtract", NULL, SCALAR, STABLE, STRICT | TZ | PG16, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMPTZ), T(INTERVAL)), fn_date_subtract) \
    F(6273, "date_subtract", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMPTZ), T(INTERVAL), T(TEXT)), fn_date_subtract) \
    F(6219, "erf", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(FLOAT8), ARGS(T(FLOAT8)), fn_erf) \
    F(6220, "erfc", NULL, SCALAR, IMMUTABLE, STRICT | PG16, 0, T(FLOAT8), ARGS(T(FLOAT8)), fn_erfc) \
    F(6274, "generate_series", NULL, SET, IMMUTABLE, STRICT | PG16, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMPTZ), T(TIMESTAMPTZ), T(INTERVAL), T(TEXT)), fn_generate_series) \
    F(6210, "pg_input_is_valid", NULL, SCALAR, STABLE, NS | STRICT | PG16, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), fn_none) \
    F(6211, "pg_input_error_info", NULL, SCALAR, STABLE, NS | STRICT | PG16, 0, T(RECORD), ARGS(T(TEXT), T(TEXT)), fn_none) \
    F(6212, "random_normal", NULL, SCALAR, VOLATILE, STRICT | PG16, 2, T(FLOAT8), ARGS(T(FLOAT8), T(FLOAT8)), fn_random_normal) \
    F(6311, "system_user", NULL, SCALAR, STABLE, NS | STRICT | PG16, 0, T(TEXT), ARGS(), fn_none) \
    F(6099, "icu_unicode_version", NULL, SCALAR, IMMUTABLE, STRICT | SLOW | PG17, 0, T(TEXT), ARGS(), fn_icu_unicode_version) \
    F(6338, "jsonb_populate_record_valid", NULL, SCALAR, STABLE, TZ | NAMES | PG17, 0, T(BOOL), ARGS(T(ANYELEMENT), T(JSONB)), fn_json_record_valid) \
    F(6315, "pg_basetype", NULL, SCALAR, STABLE, NS | STRICT | PG17, 0, T(REGTYPE), ARGS(T(REGTYPE)), fn_none) \
    F(6339, "random", NULL, SCALAR, VOLATILE, STRICT | PG17, 0, T(INT4), ARGS(T(INT4), T(INT4)), fn_random_integer) \
    F(6340, "random", NULL, SCALAR, VOLATILE, STRICT | PG17, 0, T(INT8), ARGS(T(INT8), T(INT8)), fn_random_integer) \
    F(6341, "random", NULL, SCALAR, VOLATILE, STRICT | PG17, 0, T(NUMERIC), ARGS(T(NUMERIC), T(NUMERIC)), fn_random_numeric) \
    F(6330, "to_bin", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(TEXT), ARGS(T(INT4)), fn_to_bin) \
    F(6331, "to_bin", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(TEXT), ARGS(T(INT8)), fn_to_bin) \
    F(6332, "to_oct", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(TEXT), ARGS(T(INT4)), fn_to_oct) \
    F(6333, "to_oct", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(TEXT), ARGS(T(INT8)), fn_to_oct) \
    F(6317, "to_regtypemod", NULL, SCALAR, STABLE, NS | STRICT | PG17, 0, T(INT4), ARGS(T(TEXT)), fn_none) \
    F(6105, "unicode_assigned", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(BOOL), ARGS(T(TEXT)), fn_unicode_assigned) \
    F(4549, "unicode_version", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(TEXT), ARGS(), fn_unicode_version) \
    F(6342, "uuid_extract_timestamp", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(TIMESTAMPTZ), ARGS(T(UUID)), fn_uuid_extract_timestamp) \
    F(6343, "uuid_extract_version", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(INT2), ARGS(T(UUID)), fn_uuid_extract_version) \
    F(3813, "xmltext", NULL, SCALAR, IMMUTABLE, STRICT | PG17, 0, T(XML), ARGS(T(TEXT)), fn_xmltext) \
    F(6381, "array_reverse", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(ANYARRAY), ARGS(T(ANYARRAY)), fn_array_reverse) \
    F(6388, "array_sort", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(ANYARRAY), ARGS(T(ANYARRAY)), fn_array_sort) \
    F(6389, "array_sort", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(ANYARRAY), ARGS(T(ANYARRAY), T(BOOL)), fn_array_sort) \
    F(6390, "array_sort", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(ANYARRAY), ARGS(T(ANYARRAY), T(BOOL), T(BOOL)), fn_array_sort) \
    F(12130, "collated_array_sort", NULL, SCALAR, IMMUTABLE, STRICT | SLOW | PG18, 2, T(ANYARRAY), ARGS(T(TEXT), T(ANYARRAY), T(BOOL), T(BOOL)), fn_collated_array_sort) \
    F(6412, "casefold", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(TEXT), ARGS(T(TEXT)), fn_casefold) \
    F(6364, "crc32", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(INT8), ARGS(T(BYTEA)), fn_crc32) \
    F(6365, "crc32c", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(INT8), ARGS(T(BYTEA)), fn_crc32c) \
    F(12131, "json_strip_nulls", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(JSON), ARGS(T(JSON), T(BOOL)), fn_json_strip_nulls) \
    F(12132, "jsonb_strip_nulls", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(JSONB), ARGS(T(JSONB), T(BOOL)), fn_jsonb_strip_nulls) \
    F(6383, "gamma", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(FLOAT8), ARGS(T(FLOAT8)), fn_gamma) \
    F(6384, "lgamma", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(FLOAT8), ARGS(T(FLOAT8)), fn_lgamma) \
    F(6382, "reverse", NULL, SCALAR, IMMUTABLE, STRICT | PG18, 0, T(BYTEA), ARGS(T(BYTEA)), fn_reverse_bytes) \
    F(6428, "uuidv4", NULL, SCALAR, VOLATILE, STRICT | PG18, 0, T(UUID), ARGS(), fn_gen_random_uuid) \
    F(6429, "uuidv7", NULL, SCALAR, VOLATILE, STRICT | PG18, 0, T(UUID), ARGS(), fn_uuidv7) \
    F(6430, "uuidv7", NULL, SCALAR, VOLATILE, STRICT | TZ | PG18, 0, T(UUID), ARGS(T(INTERVAL)), fn_uuidv7)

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

#define FUNC_ROWS_NEWER_AGG(G) \
    G(6291, 16, "any_value", T(ANYELEMENT), ARGS(T(ANYELEMENT)), agg_any_value) \
    G(6276, 16, "json_agg_strict", T(JSON), ARGS(T(ANYELEMENT)), agg_json_strict) \
    G(6280, 16, "json_object_agg_strict", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_strict) \
    G(6281, 16, "json_object_agg_unique", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_unique) \
    G(6282, 16, "json_object_agg_unique_strict", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_unique_strict) \
    G(12127, 16, "JSON_OBJECTAGG", T(JSON), ARGS(T(ANY), T(ANY)), agg_json_standard) \
    G(6284, 16, "jsonb_agg_strict", T(JSONB), ARGS(T(ANYELEMENT)), agg_jsonb_strict) \
    G(6288, 16, "jsonb_object_agg_strict", T(JSONB), ARGS(T(ANY), T(ANY)), agg_jsonb_strict) \
    G(6289, 16, "jsonb_object_agg_unique", T(JSONB), ARGS(T(ANY), T(ANY)), agg_jsonb_unique) \
    G(6290, 16, "jsonb_object_agg_unique_strict", T(JSONB), ARGS(T(ANY), T(ANY)), agg_jsonb_unique_strict) \
    G(6373, 18, "max", T(ANYROW), ARGS(T(ANYROW)), agg_max) \
    G(6374, 18, "min", T(ANYROW), ARGS(T(ANYROW)), agg_min) \
    G(6395, 18, "max", T(BYTEA), ARGS(T(BYTEA)), agg_max) \
    G(6396, 18, "min", T(BYTEA), ARGS(T(BYTEA)), agg_min)
/* clang-format on */

#define AGG_DECLARE_NEWER(id, since, name, res, args, impl) extern const struct agg_ops impl;
FUNC_ROWS_NEWER(FUNC_DECLARE)
FUNC_ROWS_SQL_JSON(FUNC_DECLARE)
FUNC_ROWS_NEWER_AGG(AGG_DECLARE_NEWER)

#endif

/* Names in text, buckets, binary forms: rows as in func_rows.h, which has the legend. */
#ifndef SQL_FUNC_ROWS_EXTRA_H
#define SQL_FUNC_ROWS_EXTRA_H

/* clang-format off */
#define FUNC_ROWS_EXTRA(F) \
    F(3218, "width_bucket", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(INT4), ARGS(T(ANYCOMPATIBLE), T(ANYCOMPATIBLEARRAY)), fn_width_bucket_array) \
    F(3415, "pg_get_statisticsobjdef", NULL, SCALAR, STABLE, NS | STRICT, 0, T(TEXT), ARGS(T(OID)), fn_none) \
    F(1268, "parse_ident", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 1, T(TEXT_ARRAY), ARGS(T(TEXT), T(BOOL)), fn_parse_ident) \
    F(2009, "like_escape", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(BYTEA), T(BYTEA)), fn_like_escape) \
    F(2515, "booland_statefunc", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), fn_any_smaller) \
    F(2516, "boolor_statefunc", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), fn_any_larger) \
    F(2405, "int2send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(INT2)), fn_any_send) \
    F(2407, "int4send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(INT4)), fn_any_send) \
    F(2409, "int8send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(INT8)), fn_any_send) \
    F(2413, "byteasend", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(BYTEA)), fn_any_send) \
    F(2419, "oidsend", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(OID)), fn_any_send) \
    F(2425, "float4send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(FLOAT4)), fn_any_send) \
    F(2427, "float8send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(FLOAT8)), fn_any_send) \
    F(2435, "charsend", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(CHAR)), fn_any_send) \
    F(2437, "boolsend", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(BOOL)), fn_any_send) \
    F(2461, "numeric_send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(NUMERIC)), fn_any_send) \
    F(2469, "date_send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(DATE)), fn_any_send) \
    F(2471, "time_send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(TIME)), fn_any_send) \
    F(2475, "timestamp_send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(TIMESTAMP)), fn_any_send) \
    F(2477, "timestamptz_send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(TIMESTAMPTZ)), fn_any_send) \
    F(2479, "interval_send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(INTERVAL)), fn_any_send) \
    F(2962, "uuid_send", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BYTEA), ARGS(T(UUID)), fn_any_send)
/* clang-format on */

#endif

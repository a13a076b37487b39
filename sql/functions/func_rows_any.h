/* Names and sizes of types and values. functions/func_rows.h explains the columns. */
#ifndef SQL_FUNCTIONS_FUNC_ROWS_ANY_H
#define SQL_FUNCTIONS_FUNC_ROWS_ANY_H

/* clang-format off */
#define FUNC_ROWS_MISC(F) \
    F(1081, "format_type", NULL, SCALAR, STABLE, NAMES, 0, T(TEXT), ARGS(T(OID), T(INT4)), fn_format_type) \
    F(1269, "pg_column_size", NULL, SCALAR, STABLE, STRICT, 0, T(INT4), ARGS(T(ANY)), fn_pg_column_size) \
    F(1597, "pg_encoding_to_char", NULL, SCALAR, STABLE, STRICT, 0, T(NAME), ARGS(T(INT4)), fn_pg_encoding_to_char) \
    F(2288, "pg_size_pretty", NULL, SCALAR, IMMUTABLE, STRICT, 0, T(TEXT), ARGS(T(INT8)), fn_pg_size_pretty) \
    F(3166, "pg_size_pretty", NULL, SCALAR, IMMUTABLE, STRICT, 0, T(TEXT), ARGS(T(NUMERIC)), fn_pg_size_pretty_num) \
    F(1619, "pg_typeof", NULL, SCALAR, STABLE, 0, 0, T(REGTYPE), ARGS(T(ANY)), fn_pg_typeof) \
    F(12022, "nullif", NULL, SCALAR, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT), T(ANYELEMENT)), fn_nullif)
/* clang-format on */

#endif

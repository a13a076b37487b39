/* Functions of large objects (router/large/): rows as in func_rows.h, which has the legend. */
#ifndef SQL_FUNC_ROWS_LARGE_H
#define SQL_FUNC_ROWS_LARGE_H

/* clang-format off */
#define FUNC_ROWS_LARGE(F) \
    F(953, "lo_close", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(INT4)), fn_none) \
    F(957, "lo_creat", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(OID), ARGS(T(INT4)), fn_none) \
    F(715, "lo_create", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(OID), ARGS(T(OID)), fn_none) \
    F(765, "lo_export", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(OID), T(TEXT)), fn_none) \
    F(3457, "lo_from_bytea", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(OID), ARGS(T(OID), T(BYTEA)), fn_none) \
    F(3458, "lo_get", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(BYTEA), ARGS(T(OID)), fn_none) \
    F(3459, "lo_get", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(BYTEA), ARGS(T(OID), T(INT8), T(INT4)), fn_none) \
    F(764, "lo_import", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(OID), ARGS(T(TEXT)), fn_none) \
    F(767, "lo_import", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(OID), ARGS(T(TEXT), T(OID)), fn_none) \
    F(956, "lo_lseek", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(INT4), T(INT4), T(INT4)), fn_none) \
    F(3170, "lo_lseek64", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT8), ARGS(T(INT4), T(INT8), T(INT4)), fn_none) \
    F(952, "lo_open", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(OID), T(INT4)), fn_none) \
    F(3460, "lo_put", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(VOID), ARGS(T(OID), T(INT8), T(BYTEA)), fn_none) \
    F(958, "lo_tell", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(INT4)), fn_none) \
    F(3171, "lo_tell64", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT8), ARGS(T(INT4)), fn_none) \
    F(1004, "lo_truncate", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(INT4), T(INT4)), fn_none) \
    F(3172, "lo_truncate64", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(INT4), T(INT8)), fn_none) \
    F(964, "lo_unlink", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(OID)), fn_none) \
    F(954, "loread", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(BYTEA), ARGS(T(INT4), T(INT4)), fn_none) \
    F(955, "lowrite", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(INT4), ARGS(T(INT4), T(BYTEA)), fn_none)
/* clang-format on */

#endif

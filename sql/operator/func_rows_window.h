/* Window functions. functions/func_rows.h explains the columns. */
#ifndef SQL_OPERATOR_FUNC_ROWS_WINDOW_H
#define SQL_OPERATOR_FUNC_ROWS_WINDOW_H

/* clang-format off */
#define FUNC_ROWS_WINDOW(F) \
    F(3104, "cume_dist", NULL, WINDOW, IMMUTABLE, 0, 0, T(FLOAT8), ARGS(), fn_none) \
    F(3102, "dense_rank", NULL, WINDOW, IMMUTABLE, 0, 0, T(INT8), ARGS(), fn_none) \
    F(3112, "first_value", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT)), fn_none) \
    F(3106, "lag", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT)), fn_none) \
    F(3107, "lag", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT), T(INT4)), fn_none) \
    F(3108, "lag", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYCOMPATIBLE), ARGS(T(ANYCOMPATIBLE), T(INT4), T(ANYCOMPATIBLE)), fn_none) \
    F(3113, "last_value", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT)), fn_none) \
    F(3109, "lead", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT)), fn_none) \
    F(3110, "lead", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT), T(INT4)), fn_none) \
    F(3111, "lead", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYCOMPATIBLE), ARGS(T(ANYCOMPATIBLE), T(INT4), T(ANYCOMPATIBLE)), fn_none) \
    F(3114, "nth_value", NULL, WINDOW, IMMUTABLE, 0, 0, T(ANYELEMENT), ARGS(T(ANYELEMENT), T(INT4)), fn_none) \
    F(3105, "ntile", NULL, WINDOW, IMMUTABLE, 0, 0, T(INT4), ARGS(T(INT4)), fn_none) \
    F(3103, "percent_rank", NULL, WINDOW, IMMUTABLE, 0, 0, T(FLOAT8), ARGS(), fn_none) \
    F(3101, "rank", NULL, WINDOW, IMMUTABLE, 0, 0, T(INT8), ARGS(), fn_none) \
    F(3100, "row_number", NULL, WINDOW, IMMUTABLE, 0, 0, T(INT8), ARGS(), fn_none)
/* clang-format on */

#endif

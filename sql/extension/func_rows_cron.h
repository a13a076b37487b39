/* What the routines of pg_cron call (router/cron/functions.c): rows as in func_rows.h. */
#ifndef SQL_FUNC_ROWS_CRON_H
#define SQL_FUNC_ROWS_CRON_H

/* clang-format off */
#define FUNC_ROWS_CRON(F) \
    F(14400, "sherd_cron_caller", NULL, SCALAR, VOLATILE, NS, 0, T(TEXT), ARGS(), fn_none) \
    F(14401, "sherd_cron_changed", NULL, SCALAR, VOLATILE, NS, 0, T(VOID), ARGS(), fn_none) \
    F(14402, "sherd_cron_next", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(TIMESTAMPTZ), ARGS(T(TEXT), T(TIMESTAMPTZ)), fn_none)
/* clang-format on */

#endif

/* The functions with which PostgreSQL 18's dumps carry statistics (router/pg_catalog/stats_import.c):
 * rows as in func_rows.h, which has the legend. */
#ifndef SQL_FUNC_ROWS_STATS_H
#define SQL_FUNC_ROWS_STATS_H

/* clang-format off */
#define FUNC_ROWS_STATS(F) \
    F(6362, "pg_restore_relation_stats", NULL, SCALAR, VOLATILE, NS | VARIADIC | PG18, 0, T(BOOL), ARGS(T(ANY)), fn_none) \
    F(6363, "pg_restore_attribute_stats", NULL, SCALAR, VOLATILE, NS | VARIADIC | PG18, 0, T(BOOL), ARGS(T(ANY)), fn_none) \
    F(6397, "pg_clear_relation_stats", NULL, SCALAR, VOLATILE, NS | PG18, 0, T(VOID), ARGS(T(TEXT), T(TEXT)), fn_none) \
    F(6398, "pg_clear_attribute_stats", NULL, SCALAR, VOLATILE, NS | PG18, 0, T(VOID), ARGS(T(TEXT), T(TEXT), T(TEXT), T(BOOL)), fn_none)
/* clang-format on */

#endif

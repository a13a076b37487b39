/* The functions of replication slots, which the router answers. func_rows.h explains the columns. */
#ifndef SQL_FUNCTIONS_FUNC_ROWS_SLOTS_H
#define SQL_FUNCTIONS_FUNC_ROWS_SLOTS_H

/* clang-format off */
#define SLOT_CHANGES_ARGS ARGS(T(NAME), T(PG_LSN), T(INT4), T(TEXT_ARRAY))

#define FUNC_ROWS_SLOTS(F) \
    F(FUNC_SLOT_CREATE, "pg_create_logical_replication_slot", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 2, T(RECORD), \
      ARGS(T(NAME), T(NAME), T(BOOL), T(BOOL)), fn_none) \
    F(FUNC_SLOT_CREATE_17, "pg_create_logical_replication_slot", NULL, SCALAR, VOLATILE, PG17 | NS | STRICT, 0, T(RECORD), \
      ARGS(T(NAME), T(NAME), T(BOOL), T(BOOL), T(BOOL)), fn_none) \
    F(FUNC_SLOT_DROP, "pg_drop_replication_slot", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(VOID), ARGS(T(NAME)), fn_none) \
    F(FUNC_SLOT_ADVANCE, "pg_replication_slot_advance", NULL, SCALAR, VOLATILE, LATE | NS | STRICT, 0, T(RECORD), \
      ARGS(T(NAME), T(PG_LSN)), fn_none) \
    F(FUNC_SLOT_GET, "pg_logical_slot_get_changes", NULL, SET, VOLATILE, LATE | NS, 1, T(RECORD), SLOT_CHANGES_ARGS, fn_none) \
    F(FUNC_SLOT_GET_BINARY, "pg_logical_slot_get_binary_changes", NULL, SET, VOLATILE, LATE | NS, 1, T(RECORD), SLOT_CHANGES_ARGS, fn_none) \
    F(FUNC_SLOT_PEEK, "pg_logical_slot_peek_changes", NULL, SET, VOLATILE, LATE | NS, 1, T(RECORD), SLOT_CHANGES_ARGS, fn_none) \
    F(FUNC_SLOT_PEEK_BINARY, "pg_logical_slot_peek_binary_changes", NULL, SET, VOLATILE, LATE | NS, 1, T(RECORD), SLOT_CHANGES_ARGS, fn_none)
/* clang-format on */

#endif

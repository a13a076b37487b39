/* Transaction ids, and what monitoring tools and PostgREST call. func_rows.h tells how a row reads. */
#ifndef SQL_FUNC_ROWS_TOOLS_H
#define SQL_FUNC_ROWS_TOOLS_H

/* clang-format off */
#define FUNC_ROWS_TOOLS(F) \
    F(5034, "xid8lt", "<", SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(XID8), T(XID8)), cmp_s_lt) \
    F(5035, "xid8gt", ">", SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(XID8), T(XID8)), cmp_s_gt) \
    F(5036, "xid8le", "<=", SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(XID8), T(XID8)), cmp_s_le) \
    F(5037, "xid8ge", ">=", SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(XID8), T(XID8)), cmp_s_ge) \
    F(5084, "xid8eq", "=", SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(XID8), T(XID8)), cmp_s_eq) \
    F(5085, "xid8ne", "<>", SCALAR, IMMUTABLE, STRICT | NEW, 0, T(BOOL), ARGS(T(XID8), T(XID8)), cmp_s_ne) \
    F(5096, "xid8cmp", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(INT4), ARGS(T(XID8), T(XID8)), fn_any_order) \
    F(5071, "xid", NULL, SCALAR, IMMUTABLE, STRICT | NEW | CAST, 0, T(XID), ARGS(T(XID8)), fn_xid_of_xid8) \
    F(5059, "pg_current_xact_id", NULL, SCALAR, STABLE, NS | STRICT, 0, T(XID8), ARGS(), fn_none) \
    F(5060, "pg_current_xact_id_if_assigned", NULL, SCALAR, STABLE, NS | STRICT, 0, T(XID8), ARGS(), fn_none) \
    F(5066, "pg_xact_status", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(TEXT), ARGS(T(XID8)), fn_none) \
    F(3360, "txid_status", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(TEXT), ARGS(T(INT8)), fn_none) \
    F(1181, "age", NULL, SCALAR, STABLE, NS | STRICT, 0, T(INT4), ARGS(T(XID)), fn_none) \
    F(3939, "mxid_age", NULL, SCALAR, STABLE, NS | STRICT, 0, T(INT4), ARGS(T(XID)), fn_none) \
    F(2849, "pg_current_wal_lsn", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(PG_LSN), ARGS(), fn_none) \
    F(2852, "pg_current_wal_insert_lsn", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(PG_LSN), ARGS(), fn_none) \
    F(3330, "pg_current_wal_flush_lsn", NULL, SCALAR, VOLATILE, NS | STRICT, 0, T(PG_LSN), ARGS(), fn_none) \
    F(3165, "pg_wal_lsn_diff", NULL, SCALAR, IMMUTABLE, STRICT | NEW, 0, T(NUMERIC), ARGS(T(PG_LSN), T(PG_LSN)), fn_lsn_distance) \
    F(6205, "has_parameter_privilege", NULL, SCALAR, STABLE, NS | STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT), T(TEXT)), fn_none) \
    F(6206, "has_parameter_privilege", NULL, SCALAR, STABLE, NS | STRICT, 0, T(BOOL), ARGS(T(OID), T(TEXT), T(TEXT)), fn_none) \
    F(6207, "has_parameter_privilege", NULL, SCALAR, STABLE, NS | STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), fn_none)

#define FUNC_ROWS_TOOLS_AGG(G) \
    G(5099, "max", T(XID8), ARGS(T(XID8)), agg_max) \
    G(5100, "min", T(XID8), ARGS(T(XID8)), agg_min)
/* clang-format on */

#endif

/* The functions behind casts. functions/func_rows.h explains the columns. */
#ifndef SQL_TYPES_FUNC_ROWS_CAST_H
#define SQL_TYPES_FUNC_ROWS_CAST_H

/* clang-format off */
#define FUNC_ROWS_CAST(F) \
    F(2557, "bool", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(BOOL), ARGS(T(INT4)), fn_cast_i4_bool) \
    F(408, "bpchar", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(BPCHAR), ARGS(T(NAME)), fn_same) \
    F(668, "bpchar", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(BPCHAR), ARGS(T(BPCHAR), T(INT4), T(BOOL)), fn_cast_bpchar) \
    F(860, "bpchar", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(BPCHAR), ARGS(T(CHAR)), fn_cast_c_s) \
    F(78, "char", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(CHAR), ARGS(T(INT4)), fn_cast_i4_c) \
    F(944, "char", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(CHAR), ARGS(T(TEXT)), fn_cast_s_c) \
    F(1178, "date", NULL, SCALAR, STABLE, CAST | STRICT | TZ, 0, T(DATE), ARGS(T(TIMESTAMPTZ)), fn_cast_tz_date) \
    F(2029, "date", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(DATE), ARGS(T(TIMESTAMP)), fn_cast_ts_date) \
    F(236, "float4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT4), ARGS(T(INT2)), fn_cast_i2_f4) \
    F(312, "float4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT4), ARGS(T(FLOAT8)), fn_cast_f8_f4) \
    F(318, "float4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT4), ARGS(T(INT4)), fn_cast_i4_f4) \
    F(652, "float4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT4), ARGS(T(INT8)), fn_cast_i8_f4) \
    F(1745, "float4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT4), ARGS(T(NUMERIC)), fn_cast_num_f4) \
    F(235, "float8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT8), ARGS(T(INT2)), fn_cast_i2_f8) \
    F(311, "float8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT8), ARGS(T(FLOAT4)), fn_same) \
    F(316, "float8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT8), ARGS(T(INT4)), fn_cast_i4_f8) \
    F(482, "float8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT8), ARGS(T(INT8)), fn_cast_i8_f8) \
    F(1746, "float8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(FLOAT8), ARGS(T(NUMERIC)), fn_cast_num_f8) \
    F(237, "int2", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT2), ARGS(T(FLOAT8)), fn_cast_f8_i2) \
    F(238, "int2", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT2), ARGS(T(FLOAT4)), fn_cast_f4_i2) \
    F(314, "int2", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT2), ARGS(T(INT4)), fn_cast_i4_i2) \
    F(714, "int2", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT2), ARGS(T(INT8)), fn_cast_i8_i2) \
    F(1783, "int2", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT2), ARGS(T(NUMERIC)), fn_cast_num_i2) \
    F(77, "int4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT4), ARGS(T(CHAR)), fn_cast_c_i4) \
    F(313, "int4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT4), ARGS(T(INT2)), fn_same) \
    F(317, "int4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT4), ARGS(T(FLOAT8)), fn_cast_f8_i4) \
    F(319, "int4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT4), ARGS(T(FLOAT4)), fn_cast_f4_i4) \
    F(480, "int4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT4), ARGS(T(INT8)), fn_cast_i8_i4) \
    F(1744, "int4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT4), ARGS(T(NUMERIC)), fn_cast_num_i4) \
    F(2558, "int4", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT4), ARGS(T(BOOL)), fn_cast_bool_i4) \
    F(481, "int8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT8), ARGS(T(INT4)), fn_same) \
    F(483, "int8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT8), ARGS(T(FLOAT8)), fn_cast_f8_i8) \
    F(653, "int8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT8), ARGS(T(FLOAT4)), fn_cast_f4_i8) \
    F(754, "int8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT8), ARGS(T(INT2)), fn_same) \
    F(1288, "int8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT8), ARGS(T(OID)), fn_same) \
    F(1779, "int8", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INT8), ARGS(T(NUMERIC)), fn_cast_num_i8) \
    F(1200, "interval", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INTERVAL), ARGS(T(INTERVAL), T(INT4)), fn_cast_iv_scale) \
    F(1370, "interval", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(INTERVAL), ARGS(T(TIME)), fn_cast_time_iv) \
    F(407, "name", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NAME), ARGS(T(TEXT)), fn_cast_s_name) \
    F(409, "name", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NAME), ARGS(T(BPCHAR)), fn_cast_bp_name) \
    F(1400, "name", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NAME), ARGS(T(VARCHAR)), fn_cast_s_name) \
    F(1703, "numeric", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NUMERIC), ARGS(T(NUMERIC), T(INT4)), fn_cast_numeric) \
    F(1740, "numeric", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NUMERIC), ARGS(T(INT4)), fn_cast_i4_num) \
    F(1742, "numeric", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NUMERIC), ARGS(T(FLOAT4)), fn_cast_f4_num) \
    F(1743, "numeric", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NUMERIC), ARGS(T(FLOAT8)), fn_cast_f8_num) \
    F(1781, "numeric", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NUMERIC), ARGS(T(INT8)), fn_cast_i8_num) \
    F(1782, "numeric", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(NUMERIC), ARGS(T(INT2)), fn_cast_i2_num) \
    F(1287, "oid", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(OID), ARGS(T(INT8)), fn_cast_i8_oid) \
    F(1079, "regclass", NULL, SCALAR, STABLE, NS | CAST | STRICT, 0, T(REGCLASS), ARGS(T(TEXT)), fn_none) \
    F(401, "text", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TEXT), ARGS(T(BPCHAR)), fn_cast_bp_s) \
    F(406, "text", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TEXT), ARGS(T(NAME)), fn_same) \
    F(946, "text", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TEXT), ARGS(T(CHAR)), fn_cast_c_s) \
    F(2971, "text", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TEXT), ARGS(T(BOOL)), fn_cast_bool_s) \
    F(1316, "time", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TIME), ARGS(T(TIMESTAMP)), fn_cast_ts_time) \
    F(1419, "time", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TIME), ARGS(T(INTERVAL)), fn_cast_iv_time) \
    F(1968, "time", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TIME), ARGS(T(TIME), T(INT4)), fn_cast_time_scale) \
    F(2019, "time", NULL, SCALAR, STABLE, CAST | STRICT | TZ, 0, T(TIME), ARGS(T(TIMESTAMPTZ)), fn_cast_tz_time) \
    F(1961, "timestamp", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TIMESTAMP), ARGS(T(TIMESTAMP), T(INT4)), fn_cast_ts_scale) \
    F(2024, "timestamp", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TIMESTAMP), ARGS(T(DATE)), fn_cast_date_ts) \
    F(2025, "timestamp", NULL, SCALAR, IMMUTABLE, STRICT, 0, T(TIMESTAMP), ARGS(T(DATE), T(TIME)), fn_date_pl_time) \
    F(2027, "timestamp", NULL, SCALAR, STABLE, CAST | STRICT | TZ, 0, T(TIMESTAMP), ARGS(T(TIMESTAMPTZ)), fn_cast_tz_ts) \
    F(1174, "timestamptz", NULL, SCALAR, STABLE, CAST | STRICT | TZ, 0, T(TIMESTAMPTZ), ARGS(T(DATE)), fn_cast_date_tz) \
    F(1967, "timestamptz", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMPTZ), T(INT4)), fn_cast_ts_scale) \
    F(2028, "timestamptz", NULL, SCALAR, STABLE, CAST | STRICT | TZ, 0, T(TIMESTAMPTZ), ARGS(T(TIMESTAMP)), fn_cast_ts_tz) \
    F(669, "varchar", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(VARCHAR), ARGS(T(VARCHAR), T(INT4), T(BOOL)), fn_cast_varchar) \
    F(1401, "varchar", NULL, SCALAR, IMMUTABLE, CAST | STRICT, 0, T(VARCHAR), ARGS(T(NAME)), fn_same) \
    F(12000, "cast_io", NULL, SCALAR, IMMUTABLE, STRICT | CAST, 0, T(ANY), ARGS(T(ANY)), fn_cast_io) \
    F(12001, "cast_array", NULL, SCALAR, IMMUTABLE, STRICT | CAST, 0, T(ANY), ARGS(T(ANY)), fn_cast_array) \
    F(12002, "relabel", NULL, SCALAR, IMMUTABLE, STRICT | CAST, 0, T(ANY), ARGS(T(ANY)), fn_same) \
    F(12003, "int4_oid", NULL, SCALAR, IMMUTABLE, STRICT | CAST, 0, T(OID), ARGS(T(INT4)), fn_cast_i4_oid) \
    F(12004, "oid_int4", NULL, SCALAR, IMMUTABLE, STRICT | CAST, 0, T(INT4), ARGS(T(OID)), fn_cast_oid_i4) \
    F(12005, "regclassout", NULL, SCALAR, STABLE, NS | STRICT | CAST, 0, T(TEXT), ARGS(T(REGCLASS)), fn_none) \
    F(12006, "regnamespaceout", NULL, SCALAR, STABLE, NS | STRICT | CAST, 0, T(TEXT), ARGS(T(REGNAMESPACE)), fn_none) \
    F(12007, "regnamespace", NULL, SCALAR, STABLE, NS | STRICT | CAST, 0, T(REGNAMESPACE), ARGS(T(TEXT)), fn_none) \
    F(12008, "regroleout", NULL, SCALAR, STABLE, NS | STRICT | CAST, 0, T(TEXT), ARGS(T(REGROLE)), fn_none) \
    F(12009, "regrole", NULL, SCALAR, STABLE, NS | STRICT | CAST, 0, T(REGROLE), ARGS(T(TEXT)), fn_none)
/* clang-format on */

#endif

/* Comparison operators. functions/func_rows.h explains the columns. */
#ifndef SQL_FUNCTIONS_FUNC_ROWS_COMPARE_H
#define SQL_FUNCTIONS_FUNC_ROWS_COMPARE_H

/* clang-format off */
#define FUNC_ROWS_COMPARE(F) \
    F(744, "array_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(ANYARRAY), T(ANYARRAY)), cmp_arr_eq) \
    F(396, "array_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(ANYARRAY), T(ANYARRAY)), cmp_arr_ge) \
    F(392, "array_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(ANYARRAY), T(ANYARRAY)), cmp_arr_gt) \
    F(393, "array_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(ANYARRAY), T(ANYARRAY)), cmp_arr_le) \
    F(391, "array_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(ANYARRAY), T(ANYARRAY)), cmp_arr_lt) \
    F(390, "array_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(ANYARRAY), T(ANYARRAY)), cmp_arr_ne) \
    F(60, "booleq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), cmp_i_eq) \
    F(1692, "boolge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), cmp_i_ge) \
    F(57, "boolgt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), cmp_i_gt) \
    F(1691, "boolle", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), cmp_i_le) \
    F(56, "boollt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), cmp_i_lt) \
    F(84, "boolne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BOOL), T(BOOL)), cmp_i_ne) \
    F(2177, "bpchar_pattern_ge", "~>=~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_ge) \
    F(2178, "bpchar_pattern_gt", "~>~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_gt) \
    F(2175, "bpchar_pattern_le", "~<=~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_le) \
    F(2174, "bpchar_pattern_lt", "~<~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_lt) \
    F(1048, "bpchareq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_eq) \
    F(1052, "bpcharge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_ge) \
    F(1051, "bpchargt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_gt) \
    F(1050, "bpcharle", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_le) \
    F(1049, "bpcharlt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_lt) \
    F(1053, "bpcharne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BPCHAR), T(BPCHAR)), cmp_bp_ne) \
    F(1948, "byteaeq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BYTEA), T(BYTEA)), cmp_s_eq) \
    F(1952, "byteage", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BYTEA), T(BYTEA)), cmp_s_ge) \
    F(1951, "byteagt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BYTEA), T(BYTEA)), cmp_s_gt) \
    F(1950, "byteale", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BYTEA), T(BYTEA)), cmp_s_le) \
    F(1949, "bytealt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BYTEA), T(BYTEA)), cmp_s_lt) \
    F(1953, "byteane", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(BYTEA), T(BYTEA)), cmp_s_ne) \
    F(61, "chareq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(CHAR), T(CHAR)), cmp_i_eq) \
    F(74, "charge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(CHAR), T(CHAR)), cmp_i_ge) \
    F(73, "chargt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(CHAR), T(CHAR)), cmp_i_gt) \
    F(72, "charle", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(CHAR), T(CHAR)), cmp_i_le) \
    F(1246, "charlt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(CHAR), T(CHAR)), cmp_i_lt) \
    F(70, "charne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(CHAR), T(CHAR)), cmp_i_ne) \
    F(1086, "date_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(DATE)), cmp_i_eq) \
    F(2340, "date_eq_timestamp", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMP)), cmp_dt_eq) \
    F(2353, "date_eq_timestamptz", "=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMPTZ)), cmp_dz_eq) \
    F(1090, "date_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(DATE)), cmp_i_ge) \
    F(2342, "date_ge_timestamp", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMP)), cmp_dt_ge) \
    F(2355, "date_ge_timestamptz", ">=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMPTZ)), cmp_dz_ge) \
    F(1089, "date_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(DATE)), cmp_i_gt) \
    F(2341, "date_gt_timestamp", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMP)), cmp_dt_gt) \
    F(2354, "date_gt_timestamptz", ">", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMPTZ)), cmp_dz_gt) \
    F(1088, "date_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(DATE)), cmp_i_le) \
    F(2339, "date_le_timestamp", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMP)), cmp_dt_le) \
    F(2352, "date_le_timestamptz", "<=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMPTZ)), cmp_dz_le) \
    F(1087, "date_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(DATE)), cmp_i_lt) \
    F(2338, "date_lt_timestamp", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMP)), cmp_dt_lt) \
    F(2351, "date_lt_timestamptz", "<", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMPTZ)), cmp_dz_lt) \
    F(1091, "date_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(DATE)), cmp_i_ne) \
    F(2343, "date_ne_timestamp", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMP)), cmp_dt_ne) \
    F(2356, "date_ne_timestamptz", "<>", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(DATE), T(TIMESTAMPTZ)), cmp_dz_ne) \
    F(299, "float48eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT8)), cmp_f_eq) \
    F(304, "float48ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT8)), cmp_f_ge) \
    F(303, "float48gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT8)), cmp_f_gt) \
    F(302, "float48le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT8)), cmp_f_le) \
    F(301, "float48lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT8)), cmp_f_lt) \
    F(300, "float48ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT8)), cmp_f_ne) \
    F(287, "float4eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT4)), cmp_f_eq) \
    F(292, "float4ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT4)), cmp_f_ge) \
    F(291, "float4gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT4)), cmp_f_gt) \
    F(290, "float4le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT4)), cmp_f_le) \
    F(289, "float4lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT4)), cmp_f_lt) \
    F(288, "float4ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT4), T(FLOAT4)), cmp_f_ne) \
    F(305, "float84eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT4)), cmp_f_eq) \
    F(310, "float84ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT4)), cmp_f_ge) \
    F(309, "float84gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT4)), cmp_f_gt) \
    F(308, "float84le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT4)), cmp_f_le) \
    F(307, "float84lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT4)), cmp_f_lt) \
    F(306, "float84ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT4)), cmp_f_ne) \
    F(293, "float8eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT8)), cmp_f_eq) \
    F(298, "float8ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT8)), cmp_f_ge) \
    F(297, "float8gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT8)), cmp_f_gt) \
    F(296, "float8le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT8)), cmp_f_le) \
    F(295, "float8lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT8)), cmp_f_lt) \
    F(294, "float8ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(FLOAT8), T(FLOAT8)), cmp_f_ne) \
    F(158, "int24eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT4)), cmp_i_eq) \
    F(168, "int24ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT4)), cmp_i_ge) \
    F(162, "int24gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT4)), cmp_i_gt) \
    F(166, "int24le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT4)), cmp_i_le) \
    F(160, "int24lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT4)), cmp_i_lt) \
    F(164, "int24ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT4)), cmp_i_ne) \
    F(1850, "int28eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT8)), cmp_i_eq) \
    F(1855, "int28ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT8)), cmp_i_ge) \
    F(1853, "int28gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT8)), cmp_i_gt) \
    F(1854, "int28le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT8)), cmp_i_le) \
    F(1852, "int28lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT8)), cmp_i_lt) \
    F(1851, "int28ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT8)), cmp_i_ne) \
    F(63, "int2eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT2)), cmp_i_eq) \
    F(151, "int2ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT2)), cmp_i_ge) \
    F(146, "int2gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT2)), cmp_i_gt) \
    F(148, "int2le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT2)), cmp_i_le) \
    F(64, "int2lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT2)), cmp_i_lt) \
    F(145, "int2ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT2), T(INT2)), cmp_i_ne) \
    F(159, "int42eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT2)), cmp_i_eq) \
    F(169, "int42ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT2)), cmp_i_ge) \
    F(163, "int42gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT2)), cmp_i_gt) \
    F(167, "int42le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT2)), cmp_i_le) \
    F(161, "int42lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT2)), cmp_i_lt) \
    F(165, "int42ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT2)), cmp_i_ne) \
    F(852, "int48eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT8)), cmp_i_eq) \
    F(857, "int48ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT8)), cmp_i_ge) \
    F(855, "int48gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT8)), cmp_i_gt) \
    F(856, "int48le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT8)), cmp_i_le) \
    F(854, "int48lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT8)), cmp_i_lt) \
    F(853, "int48ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT8)), cmp_i_ne) \
    F(65, "int4eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT4)), cmp_i_eq) \
    F(150, "int4ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT4)), cmp_i_ge) \
    F(147, "int4gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT4)), cmp_i_gt) \
    F(149, "int4le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT4)), cmp_i_le) \
    F(66, "int4lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT4)), cmp_i_lt) \
    F(144, "int4ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT4), T(INT4)), cmp_i_ne) \
    F(1856, "int82eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT2)), cmp_i_eq) \
    F(1861, "int82ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT2)), cmp_i_ge) \
    F(1859, "int82gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT2)), cmp_i_gt) \
    F(1860, "int82le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT2)), cmp_i_le) \
    F(1858, "int82lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT2)), cmp_i_lt) \
    F(1857, "int82ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT2)), cmp_i_ne) \
    F(474, "int84eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT4)), cmp_i_eq) \
    F(479, "int84ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT4)), cmp_i_ge) \
    F(477, "int84gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT4)), cmp_i_gt) \
    F(478, "int84le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT4)), cmp_i_le) \
    F(476, "int84lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT4)), cmp_i_lt) \
    F(475, "int84ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT4)), cmp_i_ne) \
    F(467, "int8eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT8)), cmp_i_eq) \
    F(472, "int8ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT8)), cmp_i_ge) \
    F(470, "int8gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT8)), cmp_i_gt) \
    F(471, "int8le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT8)), cmp_i_le) \
    F(469, "int8lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT8)), cmp_i_lt) \
    F(468, "int8ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INT8), T(INT8)), cmp_i_ne) \
    F(1162, "interval_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INTERVAL), T(INTERVAL)), cmp_iv_eq) \
    F(1166, "interval_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INTERVAL), T(INTERVAL)), cmp_iv_ge) \
    F(1167, "interval_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INTERVAL), T(INTERVAL)), cmp_iv_gt) \
    F(1165, "interval_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INTERVAL), T(INTERVAL)), cmp_iv_le) \
    F(1164, "interval_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INTERVAL), T(INTERVAL)), cmp_iv_lt) \
    F(1163, "interval_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(INTERVAL), T(INTERVAL)), cmp_iv_ne) \
    F(62, "nameeq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(NAME)), cmp_s_eq) \
    F(240, "nameeqtext", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT)), cmp_s_eq) \
    F(658, "namege", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(NAME)), cmp_s_ge) \
    F(243, "namegetext", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT)), cmp_s_ge) \
    F(657, "namegt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(NAME)), cmp_s_gt) \
    F(244, "namegttext", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT)), cmp_s_gt) \
    F(656, "namele", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(NAME)), cmp_s_le) \
    F(242, "nameletext", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT)), cmp_s_le) \
    F(655, "namelt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(NAME)), cmp_s_lt) \
    F(241, "namelttext", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT)), cmp_s_lt) \
    F(659, "namene", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(NAME)), cmp_s_ne) \
    F(245, "namenetext", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NAME), T(TEXT)), cmp_s_ne) \
    F(1718, "numeric_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NUMERIC), T(NUMERIC)), cmp_num_eq) \
    F(1721, "numeric_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NUMERIC), T(NUMERIC)), cmp_num_ge) \
    F(1720, "numeric_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NUMERIC), T(NUMERIC)), cmp_num_gt) \
    F(1723, "numeric_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NUMERIC), T(NUMERIC)), cmp_num_le) \
    F(1722, "numeric_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NUMERIC), T(NUMERIC)), cmp_num_lt) \
    F(1719, "numeric_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(NUMERIC), T(NUMERIC)), cmp_num_ne) \
    F(184, "oideq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(OID), T(OID)), cmp_i_eq) \
    F(1639, "oidge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(OID), T(OID)), cmp_i_ge) \
    F(1638, "oidgt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(OID), T(OID)), cmp_i_gt) \
    F(717, "oidle", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(OID), T(OID)), cmp_i_le) \
    F(716, "oidlt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(OID), T(OID)), cmp_i_lt) \
    F(185, "oidne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(OID), T(OID)), cmp_i_ne) \
    F(743, "text_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_ge) \
    F(742, "text_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_gt) \
    F(741, "text_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_le) \
    F(740, "text_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_lt) \
    F(2163, "text_pattern_ge", "~>=~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_ge) \
    F(2164, "text_pattern_gt", "~>~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_gt) \
    F(2161, "text_pattern_le", "~<=~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_le) \
    F(2160, "text_pattern_lt", "~<~", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_lt) \
    F(67, "texteq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_eq) \
    F(247, "texteqname", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(NAME)), cmp_s_eq) \
    F(250, "textgename", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(NAME)), cmp_s_ge) \
    F(251, "textgtname", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(NAME)), cmp_s_gt) \
    F(249, "textlename", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(NAME)), cmp_s_le) \
    F(248, "textltname", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(NAME)), cmp_s_lt) \
    F(157, "textne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(TEXT)), cmp_s_ne) \
    F(252, "textnename", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TEXT), T(NAME)), cmp_s_ne) \
    F(1145, "time_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIME), T(TIME)), cmp_i_eq) \
    F(1105, "time_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIME), T(TIME)), cmp_i_ge) \
    F(1104, "time_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIME), T(TIME)), cmp_i_gt) \
    F(1103, "time_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIME), T(TIME)), cmp_i_le) \
    F(1102, "time_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIME), T(TIME)), cmp_i_lt) \
    F(1106, "time_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIME), T(TIME)), cmp_i_ne) \
    F(2052, "timestamp_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMP)), cmp_i_eq) \
    F(2366, "timestamp_eq_date", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(DATE)), cmp_td_eq) \
    F(2522, "timestamp_eq_timestamptz", "=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMPTZ)), cmp_nz_eq) \
    F(2056, "timestamp_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMP)), cmp_i_ge) \
    F(2368, "timestamp_ge_date", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(DATE)), cmp_td_ge) \
    F(2524, "timestamp_ge_timestamptz", ">=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMPTZ)), cmp_nz_ge) \
    F(2057, "timestamp_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMP)), cmp_i_gt) \
    F(2367, "timestamp_gt_date", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(DATE)), cmp_td_gt) \
    F(2523, "timestamp_gt_timestamptz", ">", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMPTZ)), cmp_nz_gt) \
    F(2055, "timestamp_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMP)), cmp_i_le) \
    F(2365, "timestamp_le_date", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(DATE)), cmp_td_le) \
    F(2521, "timestamp_le_timestamptz", "<=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMPTZ)), cmp_nz_le) \
    F(2054, "timestamp_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMP)), cmp_i_lt) \
    F(2364, "timestamp_lt_date", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(DATE)), cmp_td_lt) \
    F(2520, "timestamp_lt_timestamptz", "<", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMPTZ)), cmp_nz_lt) \
    F(2053, "timestamp_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMP)), cmp_i_ne) \
    F(2369, "timestamp_ne_date", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMP), T(DATE)), cmp_td_ne) \
    F(2525, "timestamp_ne_timestamptz", "<>", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMP), T(TIMESTAMPTZ)), cmp_nz_ne) \
    F(1152, "timestamptz_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMPTZ)), cmp_i_eq) \
    F(2379, "timestamptz_eq_date", "=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(DATE)), cmp_zd_eq) \
    F(2529, "timestamptz_eq_timestamp", "=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMP)), cmp_zn_eq) \
    F(1156, "timestamptz_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMPTZ)), cmp_i_ge) \
    F(2381, "timestamptz_ge_date", ">=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(DATE)), cmp_zd_ge) \
    F(2531, "timestamptz_ge_timestamp", ">=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMP)), cmp_zn_ge) \
    F(1157, "timestamptz_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMPTZ)), cmp_i_gt) \
    F(2380, "timestamptz_gt_date", ">", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(DATE)), cmp_zd_gt) \
    F(2530, "timestamptz_gt_timestamp", ">", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMP)), cmp_zn_gt) \
    F(1155, "timestamptz_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMPTZ)), cmp_i_le) \
    F(2378, "timestamptz_le_date", "<=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(DATE)), cmp_zd_le) \
    F(2528, "timestamptz_le_timestamp", "<=", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMP)), cmp_zn_le) \
    F(1154, "timestamptz_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMPTZ)), cmp_i_lt) \
    F(2377, "timestamptz_lt_date", "<", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(DATE)), cmp_zd_lt) \
    F(2527, "timestamptz_lt_timestamp", "<", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMP)), cmp_zn_lt) \
    F(1153, "timestamptz_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMPTZ)), cmp_i_ne) \
    F(2382, "timestamptz_ne_date", "<>", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(DATE)), cmp_zd_ne) \
    F(2532, "timestamptz_ne_timestamp", "<>", SCALAR, STABLE, STRICT | TZ, 0, T(BOOL), ARGS(T(TIMESTAMPTZ), T(TIMESTAMP)), cmp_zn_ne) \
    F(2956, "uuid_eq", "=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(UUID), T(UUID)), cmp_s_eq) \
    F(2957, "uuid_ge", ">=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(UUID), T(UUID)), cmp_s_ge) \
    F(2958, "uuid_gt", ">", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(UUID), T(UUID)), cmp_s_gt) \
    F(2955, "uuid_le", "<=", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(UUID), T(UUID)), cmp_s_le) \
    F(2954, "uuid_lt", "<", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(UUID), T(UUID)), cmp_s_lt) \
    F(2959, "uuid_ne", "<>", SCALAR, IMMUTABLE, STRICT, 0, T(BOOL), ARGS(T(UUID), T(UUID)), cmp_s_ne)
/* clang-format on */

#endif

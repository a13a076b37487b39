/*
 * The functions that PostgreSQL builds its types, indexes and aggregates from. sherd does not need them
 * for that, but applications and extensions call them. functions/func_rows.h explains the columns.
 */
#ifndef SQL_TYPES_FUNC_ROWS_SUPPORT_H
#define SQL_TYPES_FUNC_ROWS_SUPPORT_H

#include "functions/funcs.h"

/* clang-format off */
#define SUPPORT_ROW(F, id, name, volatility, flags, result, fn, ...) \
    F(id, name, NULL, SCALAR, volatility, LATE | (flags), 0, T(result), ARGS(__VA_ARGS__), fn)
#define TEXT_FORM(F, type, prefix, in, in_volatility, in_reads, out, out_volatility, out_reads) \
    SUPPORT_ROW(F, in, prefix "in", in_volatility, STRICT | (in_reads), type, fn_type_input, T(CSTRING)) \
    SUPPORT_ROW(F, out, prefix "out", out_volatility, STRICT | (out_reads), CSTRING, fn_type_output, T(type))
#define TEXT_FORM_WITH_TYPMOD(F, type, prefix, in, in_volatility, in_reads, out, out_volatility, out_reads) \
    SUPPORT_ROW(F, in, prefix "in", in_volatility, STRICT | (in_reads), type, fn_type_input, T(CSTRING), T(OID), T(INT4)) \
    SUPPORT_ROW(F, out, prefix "out", out_volatility, STRICT | (out_reads), CSTRING, fn_type_output, T(type))
/* The name of the function tells its type. */
#define TYPMOD(F, typname, in, out) \
    SUPPORT_ROW(F, in, typname "typmodin", IMMUTABLE, STRICT, INT4, fn_typmod_input, T(CSTRING_ARRAY)) \
    SUPPORT_ROW(F, out, typname "typmodout", IMMUTABLE, STRICT, CSTRING, fn_typmod_output, T(INT4))
/* Only the catalog knows which fields a row has now. */
#define HASH_READS(type) ((int)T(type) == (int)T(ANYROW) || (int)T(type) == (int)T(ANYARRAY) ? NAMES : 0)
#define HASH(F, type, id, name, seeded, suffix) \
    SUPPORT_ROW(F, id, name, IMMUTABLE, STRICT | HASH_READS(type), INT4, fn_hash, T(type)) \
    SUPPORT_ROW(F, seeded, name suffix, IMMUTABLE, STRICT | HASH_READS(type), INT8, fn_hash, T(type), T(INT8))
#define ORDER(F, id, name, left, right) \
    SUPPORT_ROW(F, id, name, IMMUTABLE, STRICT, INT4, fn_any_order, T(left), T(right))
#define EXTREMES(F, type, prefix, larger, smaller) \
    SUPPORT_ROW(F, larger, prefix "larger", IMMUTABLE, STRICT, type, fn_any_larger, T(type), T(type)) \
    SUPPORT_ROW(F, smaller, prefix "smaller", IMMUTABLE, STRICT, type, fn_any_smaller, T(type), T(type))

#define FUNC_ROWS_SUPPORT(F) \
    TEXT_FORM(F, BOOL, "bool", 1242, IMMUTABLE, 0, 1243, IMMUTABLE, 0) \
    TEXT_FORM(F, BYTEA, "bytea", 1244, IMMUTABLE, 0, 31, IMMUTABLE, TZ) \
    TEXT_FORM(F, CHAR, "char", 1245, IMMUTABLE, 0, 33, IMMUTABLE, 0) \
    TEXT_FORM(F, NAME, "name", 34, IMMUTABLE, 0, 35, IMMUTABLE, 0) \
    TEXT_FORM(F, INT8, "int8", 460, IMMUTABLE, 0, 461, IMMUTABLE, 0) \
    TEXT_FORM(F, INT2, "int2", 38, IMMUTABLE, 0, 39, IMMUTABLE, 0) \
    TEXT_FORM(F, INT2VECTOR, "int2vector", 40, IMMUTABLE, 0, 41, IMMUTABLE, 0) \
    TEXT_FORM(F, INT4, "int4", 42, IMMUTABLE, 0, 43, IMMUTABLE, 0) \
    TEXT_FORM(F, REGPROC, "regproc", 44, STABLE, NAMES, 45, STABLE, NAMES) \
    TEXT_FORM(F, TEXT, "text", 46, IMMUTABLE, 0, 47, IMMUTABLE, 0) \
    TEXT_FORM(F, OID, "oid", 1798, IMMUTABLE, 0, 1799, IMMUTABLE, 0) \
    TEXT_FORM(F, TID, "tid", 48, IMMUTABLE, 0, 49, IMMUTABLE, 0) \
    TEXT_FORM(F, XID, "xid", 50, IMMUTABLE, 0, 51, IMMUTABLE, 0) \
    TEXT_FORM(F, CID, "cid", 52, IMMUTABLE, 0, 53, IMMUTABLE, 0) \
    TEXT_FORM(F, OIDVECTOR, "oidvector", 54, IMMUTABLE, 0, 55, IMMUTABLE, 0) \
    TEXT_FORM(F, JSON, "json_", 321, IMMUTABLE, 0, 322, IMMUTABLE, 0) \
    TEXT_FORM(F, XML, "xml_", 2893, STABLE, TZ, 2894, IMMUTABLE, 0) \
    TEXT_FORM(F, XID8, "xid8", 5070, IMMUTABLE, 0, 5081, IMMUTABLE, 0) \
    TEXT_FORM(F, POINT, "point_", 117, IMMUTABLE, 0, 118, IMMUTABLE, TZ) \
    TEXT_FORM(F, LSEG, "lseg_", 119, IMMUTABLE, 0, 120, IMMUTABLE, TZ) \
    TEXT_FORM(F, PATH, "path_", 121, IMMUTABLE, 0, 122, IMMUTABLE, TZ) \
    TEXT_FORM(F, BOX, "box_", 123, IMMUTABLE, 0, 124, IMMUTABLE, TZ) \
    TEXT_FORM(F, POLYGON, "poly_", 347, IMMUTABLE, 0, 348, IMMUTABLE, TZ) \
    TEXT_FORM(F, LINE, "line_", 1490, IMMUTABLE, 0, 1491, IMMUTABLE, TZ) \
    TEXT_FORM(F, FLOAT4, "float4", 200, IMMUTABLE, 0, 201, IMMUTABLE, TZ) \
    TEXT_FORM(F, FLOAT8, "float8", 214, IMMUTABLE, 0, 215, IMMUTABLE, TZ) \
    TEXT_FORM(F, CIRCLE, "circle_", 1450, IMMUTABLE, 0, 1451, IMMUTABLE, TZ) \
    TEXT_FORM(F, MONEY, "cash_", 886, STABLE, 0, 887, STABLE, 0) \
    TEXT_FORM(F, MACADDR, "macaddr_", 436, IMMUTABLE, 0, 437, IMMUTABLE, 0) \
    TEXT_FORM(F, INET, "inet_", 910, IMMUTABLE, 0, 911, IMMUTABLE, 0) \
    TEXT_FORM(F, CIDR, "cidr_", 1267, IMMUTABLE, 0, 1427, IMMUTABLE, 0) \
    TEXT_FORM(F, MACADDR8, "macaddr8_", 4110, IMMUTABLE, 0, 4111, IMMUTABLE, 0) \
    TEXT_FORM(F, ACLITEM, "aclitem", 1031, STABLE, NAMES, 1032, STABLE, NAMES) \
    TEXT_FORM_WITH_TYPMOD(F, BPCHAR, "bpchar", 1044, IMMUTABLE, 0, 1045, IMMUTABLE, 0) \
    TEXT_FORM_WITH_TYPMOD(F, VARCHAR, "varchar", 1046, IMMUTABLE, 0, 1047, IMMUTABLE, 0) \
    TEXT_FORM(F, DATE, "date_", 1084, STABLE, TZ | NOW, 1085, STABLE, TZ) \
    TEXT_FORM_WITH_TYPMOD(F, TIME, "time_", 1143, STABLE, TZ | NOW, 1144, IMMUTABLE, 0) \
    TEXT_FORM_WITH_TYPMOD(F, TIMESTAMP, "timestamp_", 1312, STABLE, TZ | NOW, 1313, STABLE, TZ) \
    TEXT_FORM_WITH_TYPMOD(F, TIMESTAMPTZ, "timestamptz_", 1150, STABLE, TZ | NOW, 1151, STABLE, TZ) \
    TEXT_FORM_WITH_TYPMOD(F, INTERVAL, "interval_", 1160, STABLE, TZ, 1161, STABLE, TZ) \
    TEXT_FORM_WITH_TYPMOD(F, TIMETZ, "timetz_", 1350, STABLE, TZ | NOW, 1351, IMMUTABLE, 0) \
    TEXT_FORM_WITH_TYPMOD(F, BIT, "bit_", 1564, IMMUTABLE, 0, 1565, IMMUTABLE, 0) \
    TEXT_FORM_WITH_TYPMOD(F, VARBIT, "varbit_", 1579, IMMUTABLE, 0, 1580, IMMUTABLE, 0) \
    TEXT_FORM_WITH_TYPMOD(F, NUMERIC, "numeric_", 1701, IMMUTABLE, 0, 1702, IMMUTABLE, 0) \
    TEXT_FORM(F, REGPROCEDURE, "regprocedure", 2212, STABLE, NAMES, 2213, STABLE, NAMES) \
    TEXT_FORM(F, REGOPER, "regoper", 2214, STABLE, NAMES, 2215, STABLE, NAMES) \
    TEXT_FORM(F, REGOPERATOR, "regoperator", 2216, STABLE, NAMES, 2217, STABLE, NAMES) \
    TEXT_FORM(F, REGCOLLATION, "regcollation", 4193, STABLE, NAMES, 4194, STABLE, NAMES) \
    TEXT_FORM(F, REGTYPE, "regtype", 2220, STABLE, NAMES, 2221, STABLE, NAMES) \
    TEXT_FORM(F, UUID, "uuid_", 2952, IMMUTABLE, 0, 2953, IMMUTABLE, 0) \
    TEXT_FORM(F, PG_LSN, "pg_lsn_", 3229, IMMUTABLE, 0, 3230, IMMUTABLE, 0) \
    TEXT_FORM(F, TSVECTOR, "tsvector", 3610, IMMUTABLE, 0, 3611, IMMUTABLE, 0) \
    TEXT_FORM(F, TSQUERY, "tsquery", 3612, IMMUTABLE, 0, 3613, IMMUTABLE, 0) \
    TEXT_FORM(F, REGCONFIG, "regconfig", 3736, STABLE, NAMES, 3737, STABLE, NAMES) \
    TEXT_FORM(F, REGDICTIONARY, "regdictionary", 3771, STABLE, NAMES, 3772, STABLE, NAMES) \
    TEXT_FORM(F, JSONB, "jsonb_", 3806, IMMUTABLE, 0, 3804, IMMUTABLE, 0) \
    TEXT_FORM(F, JSONPATH, "jsonpath_", 4001, IMMUTABLE, 0, 4003, IMMUTABLE, 0) \
    TEXT_FORM(F, TXID_SNAPSHOT, "txid_snapshot_", 2939, IMMUTABLE, 0, 2940, IMMUTABLE, 0) \
    TEXT_FORM(F, PG_SNAPSHOT, "pg_snapshot_", 5055, IMMUTABLE, 0, 5056, IMMUTABLE, 0) \
    TEXT_FORM(F, CSTRING, "cstring_", 2292, IMMUTABLE, 0, 2293, IMMUTABLE, 0) \
    TYPMOD(F, "bpchar", 2913, 2914) \
    TYPMOD(F, "varchar", 2915, 2916) \
    TYPMOD(F, "time", 2909, 2910) \
    TYPMOD(F, "timestamp", 2905, 2906) \
    TYPMOD(F, "timestamptz", 2907, 2908) \
    TYPMOD(F, "interval", 2903, 2904) \
    TYPMOD(F, "timetz", 2911, 2912) \
    TYPMOD(F, "bit", 2919, 2920) \
    TYPMOD(F, "varbit", 2902, 2921) \
    TYPMOD(F, "numeric", 2917, 2918) \
    SUPPORT_ROW(F, 2218, "regclassin", STABLE, STRICT | NAMES, REGCLASS, fn_type_input, T(CSTRING)) \
    SUPPORT_ROW(F, 4098, "regrolein", STABLE, STRICT | NAMES, REGROLE, fn_type_input, T(CSTRING)) \
    SUPPORT_ROW(F, 4084, "regnamespacein", STABLE, STRICT | NAMES, REGNAMESPACE, fn_type_input, T(CSTRING)) \
    SUPPORT_ROW(F, 2411, "int2vectorsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(INT2VECTOR)) \
    SUPPORT_ROW(F, 2445, "regprocsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGPROC)) \
    SUPPORT_ROW(F, 2439, "tidsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(TID)) \
    SUPPORT_ROW(F, 2441, "xidsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(XID)) \
    SUPPORT_ROW(F, 2421, "oidvectorsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(OIDVECTOR)) \
    SUPPORT_ROW(F, 2899, "xml_send", STABLE, STRICT, BYTEA, fn_any_send, T(XML)) \
    SUPPORT_ROW(F, 2443, "cidsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(CID)) \
    SUPPORT_ROW(F, 5083, "xid8send", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(XID8)) \
    SUPPORT_ROW(F, 2447, "regproceduresend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGPROCEDURE)) \
    SUPPORT_ROW(F, 2449, "regopersend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGOPER)) \
    SUPPORT_ROW(F, 2451, "regoperatorsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGOPERATOR)) \
    SUPPORT_ROW(F, 2453, "regclasssend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGCLASS)) \
    SUPPORT_ROW(F, 4197, "regcollationsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGCOLLATION)) \
    SUPPORT_ROW(F, 2455, "regtypesend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGTYPE)) \
    SUPPORT_ROW(F, 4095, "regrolesend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGROLE)) \
    SUPPORT_ROW(F, 4088, "regnamespacesend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGNAMESPACE)) \
    SUPPORT_ROW(F, 3239, "pg_lsn_send", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(PG_LSN)) \
    SUPPORT_ROW(F, 3739, "regconfigsend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGCONFIG)) \
    SUPPORT_ROW(F, 3774, "regdictionarysend", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(REGDICTIONARY)) \
    SUPPORT_ROW(F, 2942, "txid_snapshot_send", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(TXID_SNAPSHOT)) \
    SUPPORT_ROW(F, 5058, "pg_snapshot_send", IMMUTABLE, STRICT, BYTEA, fn_any_send, T(PG_SNAPSHOT)) \
    SUPPORT_ROW(F, 2501, "cstring_send", STABLE, STRICT, BYTEA, fn_any_send, T(CSTRING)) \
    SUPPORT_ROW(F, 2403, "record_send", STABLE, STRICT | NAMES, BYTEA, fn_any_send, T(ANYROW)) \
    SUPPORT_ROW(F, 3533, "enum_send", STABLE, STRICT | NAMES, BYTEA, fn_any_send, T(ANYENUM)) \
    SUPPORT_ROW(F, 2503, "anyarray_send", STABLE, STRICT | NAMES, BYTEA, fn_any_send, T(ANYARRAY)) \
    SUPPORT_ROW(F, 750, "array_in", STABLE, STRICT | NS, ANYARRAY, fn_none, T(CSTRING), T(OID), T(INT4)) \
    SUPPORT_ROW(F, 2290, "record_in", STABLE, STRICT | NS, RECORD, fn_none, T(CSTRING), T(OID), T(INT4)) \
    SUPPORT_ROW(F, 2597, "domain_in", STABLE, NS, ANY, fn_none, T(CSTRING), T(OID), T(INT4)) \
    SUPPORT_ROW(F, 3506, "enum_in", STABLE, STRICT | NS, ANYENUM, fn_none, T(CSTRING), T(OID)) \
    SUPPORT_ROW(F, 3834, "range_in", STABLE, STRICT | NS, ANYRANGE, fn_none, T(CSTRING), T(OID), T(INT4)) \
    SUPPORT_ROW(F, 4231, "multirange_in", STABLE, STRICT | NS, ANYMULTIRANGE, fn_none, T(CSTRING), T(OID), T(INT4)) \
    SUPPORT_ROW(F, 751, "array_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYARRAY)) \
    SUPPORT_ROW(F, 2297, "anyarray_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYARRAY)) \
    SUPPORT_ROW(F, 2291, "record_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYROW)) \
    SUPPORT_ROW(F, 3507, "enum_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYENUM)) \
    SUPPORT_ROW(F, 3505, "anyenum_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYENUM)) \
    SUPPORT_ROW(F, 3835, "range_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYRANGE)) \
    SUPPORT_ROW(F, 3833, "anyrange_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYRANGE)) \
    SUPPORT_ROW(F, 4232, "multirange_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYMULTIRANGE)) \
    SUPPORT_ROW(F, 4230, "anymultirange_out", STABLE, STRICT | TZ | NAMES, CSTRING, fn_type_output, T(ANYMULTIRANGE)) \
    HASH(F, ANYARRAY, 626, "hash_array", 782, "_extended") \
    HASH(F, ANYMULTIRANGE, 4278, "hash_multirange", 4279, "_extended") \
    HASH(F, NUMERIC, 432, "hash_numeric", 780, "_extended") \
    HASH(F, ANYRANGE, 3902, "hash_range", 3417, "_extended") \
    HASH(F, ANYROW, 6192, "hash_record", 6193, "_extended") \
    HASH(F, BPCHAR, 1080, "hashbpchar", 972, "extended") \
    HASH(F, CHAR, 454, "hashchar", 446, "extended") \
    HASH(F, ANYENUM, 3515, "hashenum", 3414, "extended") \
    HASH(F, FLOAT4, 451, "hashfloat4", 443, "extended") \
    HASH(F, FLOAT8, 452, "hashfloat8", 444, "extended") \
    HASH(F, INET, 422, "hashinet", 779, "extended") \
    HASH(F, INT2, 449, "hashint2", 441, "extended") \
    HASH(F, INT4, 450, "hashint4", 425, "extended") \
    HASH(F, INT8, 949, "hashint8", 442, "extended") \
    HASH(F, MACADDR8, 328, "hashmacaddr8", 781, "extended") \
    HASH(F, MACADDR, 399, "hashmacaddr", 778, "extended") \
    HASH(F, NAME, 455, "hashname", 447, "extended") \
    HASH(F, OID, 453, "hashoid", 445, "extended") \
    HASH(F, OIDVECTOR, 457, "hashoidvector", 776, "extended") \
    HASH(F, TID, 2233, "hashtid", 2234, "extended") \
    HASH(F, INTERVAL, 1697, "interval_hash", 3418, "_extended") \
    HASH(F, JSONB, 4045, "jsonb_hash", 3416, "_extended") \
    HASH(F, PG_LSN, 3252, "pg_lsn_hash", 3413, "_extended") \
    HASH(F, TIME, 1688, "time_hash", 3409, "_extended") \
    HASH(F, TIMESTAMP, 2039, "timestamp_hash", 3411, "_extended") \
    HASH(F, TIMETZ, 1696, "timetz_hash", 3410, "_extended") \
    HASH(F, UUID, 2963, "uuid_hash", 3412, "_extended") \
    SUPPORT_ROW(F, 448, "hashtextextended", IMMUTABLE, STRICT, INT8, fn_hash, T(TEXT), T(INT8)) \
    ORDER(F, 1596, "bitcmp", BIT, BIT) \
    ORDER(F, 1078, "bpcharcmp", BPCHAR, BPCHAR) \
    ORDER(F, 382, "btarraycmp", ANYARRAY, ANYARRAY) \
    ORDER(F, 1693, "btboolcmp", BOOL, BOOL) \
    ORDER(F, 2180, "btbpchar_pattern_cmp", BPCHAR, BPCHAR) \
    ORDER(F, 358, "btcharcmp", CHAR, CHAR) \
    ORDER(F, 2194, "btfloat48cmp", FLOAT4, FLOAT8) \
    ORDER(F, 2195, "btfloat84cmp", FLOAT8, FLOAT4) \
    ORDER(F, 2190, "btint24cmp", INT2, INT4) \
    ORDER(F, 2192, "btint28cmp", INT2, INT8) \
    ORDER(F, 350, "btint2cmp", INT2, INT2) \
    ORDER(F, 2191, "btint42cmp", INT4, INT2) \
    ORDER(F, 2188, "btint48cmp", INT4, INT8) \
    ORDER(F, 2193, "btint82cmp", INT8, INT2) \
    ORDER(F, 2189, "btint84cmp", INT8, INT4) \
    ORDER(F, 359, "btnamecmp", NAME, NAME) \
    ORDER(F, 246, "btnametextcmp", NAME, TEXT) \
    ORDER(F, 2987, "btrecordcmp", ANYROW, ANYROW) \
    ORDER(F, 2166, "bttext_pattern_cmp", TEXT, TEXT) \
    ORDER(F, 360, "bttextcmp", TEXT, TEXT) \
    ORDER(F, 253, "bttextnamecmp", TEXT, NAME) \
    ORDER(F, 2794, "bttidcmp", TID, TID) \
    ORDER(F, 1954, "byteacmp", BYTEA, BYTEA) \
    ORDER(F, 926, "network_cmp", INET, INET) \
    ORDER(F, 3251, "pg_lsn_cmp", PG_LSN, PG_LSN) \
    ORDER(F, 2960, "uuid_cmp", UUID, UUID) \
    ORDER(F, 1672, "varbitcmp", VARBIT, VARBIT) \
    SUPPORT_ROW(F, 2344, "date_cmp_timestamp", IMMUTABLE, STRICT, INT4, fn_order_by_operators, T(DATE), T(TIMESTAMP)) \
    SUPPORT_ROW(F, 2357, "date_cmp_timestamptz", STABLE, STRICT | TZ, INT4, fn_order_by_operators, T(DATE), T(TIMESTAMPTZ)) \
    SUPPORT_ROW(F, 2370, "timestamp_cmp_date", IMMUTABLE, STRICT, INT4, fn_order_by_operators, T(TIMESTAMP), T(DATE)) \
    SUPPORT_ROW(F, 2526, "timestamp_cmp_timestamptz", STABLE, STRICT | TZ, INT4, fn_order_by_operators, T(TIMESTAMP), T(TIMESTAMPTZ)) \
    SUPPORT_ROW(F, 2383, "timestamptz_cmp_date", STABLE, STRICT | TZ, INT4, fn_order_by_operators, T(TIMESTAMPTZ), T(DATE)) \
    SUPPORT_ROW(F, 2533, "timestamptz_cmp_timestamp", STABLE, STRICT | TZ, INT4, fn_order_by_operators, T(TIMESTAMPTZ), T(TIMESTAMP)) \
    EXTREMES(F, BPCHAR, "bpchar_", 1063, 1064) \
    EXTREMES(F, TEXT, "text_", 458, 459) \
    EXTREMES(F, PG_LSN, "pg_lsn_", 4187, 4188) \
    EXTREMES(F, TID, "tid", 2795, 2796) \
    EXTREMES(F, XID8, "xid8_", 5097, 5098) \
    SUPPORT_ROW(F, 3914, "int4range_canonical", IMMUTABLE, STRICT, INT4RANGE, fn_same, T(INT4RANGE)) \
    SUPPORT_ROW(F, 3928, "int8range_canonical", IMMUTABLE, STRICT, INT8RANGE, fn_same, T(INT8RANGE)) \
    SUPPORT_ROW(F, 3915, "daterange_canonical", IMMUTABLE, STRICT, DATERANGE, fn_same, T(DATERANGE)) \
    SUPPORT_ROW(F, 3922, "int4range_subdiff", IMMUTABLE, STRICT, FLOAT8, fn_subtype_diff, T(INT4), T(INT4)) \
    SUPPORT_ROW(F, 3923, "int8range_subdiff", IMMUTABLE, STRICT, FLOAT8, fn_subtype_diff, T(INT8), T(INT8)) \
    SUPPORT_ROW(F, 3925, "daterange_subdiff", IMMUTABLE, STRICT, FLOAT8, fn_subtype_diff, T(DATE), T(DATE)) \
    SUPPORT_ROW(F, 3924, "numrange_subdiff", IMMUTABLE, STRICT, FLOAT8, fn_subtype_diff, T(NUMERIC), T(NUMERIC)) \
    SUPPORT_ROW(F, 3929, "tsrange_subdiff", IMMUTABLE, STRICT, FLOAT8, fn_subtype_diff, T(TIMESTAMP), T(TIMESTAMP)) \
    SUPPORT_ROW(F, 3930, "tstzrange_subdiff", IMMUTABLE, STRICT, FLOAT8, fn_subtype_diff, T(TIMESTAMPTZ), T(TIMESTAMPTZ)) \
    SUPPORT_ROW(F, 6103, "pg_lsn", IMMUTABLE, STRICT, PG_LSN, fn_lsn_of_numeric, T(NUMERIC)) \
    SUPPORT_ROW(F, 766, "int4inc", IMMUTABLE, STRICT, INT4, fn_increment, T(INT4)) \
    SUPPORT_ROW(F, 1219, "int8inc", IMMUTABLE, STRICT, INT8, fn_increment, T(INT8)) \
    SUPPORT_ROW(F, 2804, "int8inc_any", IMMUTABLE, STRICT, INT8, fn_increment, T(INT8), T(ANY)) \
    SUPPORT_ROW(F, 2805, "int8inc_float8_float8", IMMUTABLE, STRICT, INT8, fn_increment, T(INT8), T(FLOAT8), T(FLOAT8)) \
    SUPPORT_ROW(F, 3546, "int8dec", IMMUTABLE, STRICT, INT8, fn_decrement, T(INT8)) \
    SUPPORT_ROW(F, 3547, "int8dec_any", IMMUTABLE, STRICT, INT8, fn_decrement, T(INT8), T(ANY)) \
    SUPPORT_ROW(F, 1840, "int2_sum", IMMUTABLE, 0, INT8, fn_sum_step, T(INT8), T(INT2)) \
    SUPPORT_ROW(F, 1841, "int4_sum", IMMUTABLE, 0, INT8, fn_sum_step, T(INT8), T(INT4)) \
    SUPPORT_ROW(F, 1842, "int8_sum", IMMUTABLE, 0, NUMERIC, fn_sum_step, T(NUMERIC), T(INT8)) \
    SUPPORT_ROW(F, 1962, "int2_avg_accum", IMMUTABLE, STRICT, INT8_ARRAY, fn_int_avg_step, T(INT8_ARRAY), T(INT2)) \
    SUPPORT_ROW(F, 1963, "int4_avg_accum", IMMUTABLE, STRICT, INT8_ARRAY, fn_int_avg_step, T(INT8_ARRAY), T(INT4)) \
    SUPPORT_ROW(F, 1964, "int8_avg", IMMUTABLE, STRICT, NUMERIC, fn_int_avg, T(INT8_ARRAY)) \
    SUPPORT_ROW(F, 208, "float4_accum", IMMUTABLE, STRICT, FLOAT8_ARRAY, fn_float_step, T(FLOAT8_ARRAY), T(FLOAT4)) \
    SUPPORT_ROW(F, 222, "float8_accum", IMMUTABLE, STRICT, FLOAT8_ARRAY, fn_float_step, T(FLOAT8_ARRAY), T(FLOAT8)) \
    SUPPORT_ROW(F, 276, "float8_combine", IMMUTABLE, STRICT, FLOAT8_ARRAY, fn_float_combine, T(FLOAT8_ARRAY), T(FLOAT8_ARRAY)) \
    SUPPORT_ROW(F, 1830, "float8_avg", IMMUTABLE, STRICT, FLOAT8, fn_float_avg, T(FLOAT8_ARRAY)) \
    SUPPORT_ROW(F, 2512, "float8_var_pop", IMMUTABLE, STRICT, FLOAT8, fn_float_spread, T(FLOAT8_ARRAY)) \
    SUPPORT_ROW(F, 1831, "float8_var_samp", IMMUTABLE, STRICT, FLOAT8, fn_float_spread, T(FLOAT8_ARRAY)) \
    SUPPORT_ROW(F, 2513, "float8_stddev_pop", IMMUTABLE, STRICT, FLOAT8, fn_float_spread, T(FLOAT8_ARRAY)) \
    SUPPORT_ROW(F, 1832, "float8_stddev_samp", IMMUTABLE, STRICT, FLOAT8, fn_float_spread, T(FLOAT8_ARRAY)) \
    F(3492, "to_regoper", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(REGOPER), ARGS(T(TEXT)), fn_none) \
    F(4195, "to_regcollation", NULL, SCALAR, STABLE, LATE | NS | STRICT, 0, T(REGCOLLATION), ARGS(T(TEXT)), fn_none)
/* clang-format on */

FUNC_ROWS_SUPPORT(FUNC_DECLARE)

#endif

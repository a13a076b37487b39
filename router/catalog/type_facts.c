/* See type_facts.h. */
#include "type_facts.h"

#include "base/check.h"
#include "sql/calls.h"
#include "sql/expr.h"

/*    type, default btree operator class (oid, name, family), typstorage; oids of input, output,
 * receive, send */
#define TYPE_FACTS(X)                                                                              \
    X(BOOL, 10003, "bool_ops", 424, 'p', 1242, "boolin", 1243, "boolout", 2436, "boolrecv", 2437,  \
      "boolsend")                                                                                  \
    X(BYTEA, 10006, "bytea_ops", 428, 'x', 1244, "byteain", 31, "byteaout", 2412, "bytearecv",     \
      2413, "byteasend")                                                                           \
    X(CHAR, 10007, "char_ops", 429, 'p', 1245, "charin", 33, "charout", 2434, "charrecv", 2435,    \
      "charsend")                                                                                  \
    X(NAME, 10028, "name_ops", 1994, 'p', 34, "namein", 35, "nameout", 2422, "namerecv", 2423,     \
      "namesend")                                                                                  \
    X(INT8, 3124, "int8_ops", 1976, 'p', 460, "int8in", 461, "int8out", 2408, "int8recv", 2409,    \
      "int8send")                                                                                  \
    X(INT2, 1979, "int2_ops", 1976, 'p', 38, "int2in", 39, "int2out", 2404, "int2recv", 2405,      \
      "int2send")                                                                                  \
    X(INT2VECTOR, 0, "", 0, 'p', 40, "int2vectorin", 41, "int2vectorout", 2410, "int2vectorrecv",  \
      2411, "int2vectorsend")                                                                      \
    X(INT4, 1978, "int4_ops", 1976, 'p', 42, "int4in", 43, "int4out", 2406, "int4recv", 2407,      \
      "int4send")                                                                                  \
    X(REGPROC, 0, "", 0, 'p', 44, "regprocin", 45, "regprocout", 2444, "regprocrecv", 2445,        \
      "regprocsend")                                                                               \
    X(TEXT, 3126, "text_ops", 1994, 'x', 46, "textin", 47, "textout", 2414, "textrecv", 2415,      \
      "textsend")                                                                                  \
    X(OID, 1981, "oid_ops", 1989, 'p', 1798, "oidin", 1799, "oidout", 2418, "oidrecv", 2419,       \
      "oidsend")                                                                                   \
    X(OIDVECTOR, 0, "", 0, 'p', 54, "oidvectorin", 55, "oidvectorout", 2420, "oidvectorrecv",      \
      2421, "oidvectorsend")                                                                       \
    X(REFCURSOR, 0, "", 0, 'x', 46, "textin", 47, "textout", 2414, "textrecv", 2415, "textsend")   \
    X(JSON, 0, "", 0, 'x', 321, "json_in", 322, "json_out", 323, "json_recv", 324, "json_send")    \
    X(JSONB, 10088, "jsonb_ops", 4033, 'x', 3806, "jsonb_in", 3804, "jsonb_out", 3805,             \
      "jsonb_recv", 3803, "jsonb_send")                                                            \
    X(JSONPATH, 0, "", 0, 'x', 4001, "jsonpath_in", 4003, "jsonpath_out", 4002, "jsonpath_recv",   \
      4004, "jsonpath_send")                                                                       \
    X(FLOAT4, 10012, "float4_ops", 1970, 'p', 200, "float4in", 201, "float4out", 2424,             \
      "float4recv", 2425, "float4send")                                                            \
    X(FLOAT8, 3123, "float8_ops", 1970, 'p', 214, "float8in", 215, "float8out", 2426,              \
      "float8recv", 2427, "float8send")                                                            \
    X(UNKNOWN, 0, "", 0, 'p', 109, "unknownin", 110, "unknownout", 2416, "unknownrecv", 2417,      \
      "unknownsend")                                                                               \
    X(BPCHAR, 10004, "bpchar_ops", 426, 'x', 1044, "bpcharin", 1045, "bpcharout", 2430,            \
      "bpcharrecv", 2431, "bpcharsend")                                                            \
    X(VARCHAR, 0, "", 0, 'x', 1046, "varcharin", 1047, "varcharout", 2432, "varcharrecv", 2433,    \
      "varcharsend")                                                                               \
    X(CITEXT, 12392, "citext_ops", 12392, 'x', 12394, "citextin", 12395, "citextout", 12396,       \
      "citextrecv", 12397, "citextsend")                                                           \
    X(TSVECTOR, 10071, "tsvector_ops", 3626, 'x', 3610, "tsvectorin", 3611, "tsvectorout", 3639,   \
      "tsvectorrecv", 3638, "tsvectorsend")                                                        \
    X(TSQUERY, 10074, "tsquery_ops", 3683, 'p', 3612, "tsqueryin", 3613, "tsqueryout", 3641,       \
      "tsqueryrecv", 3640, "tsquerysend")                                                          \
    X(REGCONFIG, 0, "", 0, 'p', 3736, "regconfigin", 3737, "regconfigout", 3738, "regconfigrecv",  \
      3739, "regconfigsend")                                                                       \
    X(REGDICTIONARY, 0, "", 0, 'p', 3771, "regdictionaryin", 3772, "regdictionaryout", 3773,       \
      "regdictionaryrecv", 3774, "regdictionarysend")                                              \
    X(VECTOR, 14302, "vector_ops", 14302, 'e', 14303, "vector_in", 14304, "vector_out", 14305,     \
      "vector_recv", 14001, "vector_send")                                                         \
    X(HALFVEC, 14312, "halfvec_ops", 14312, 'e', 14313, "halfvec_in", 14314, "halfvec_out", 14315, \
      "halfvec_recv", 14051, "halfvec_send")                                                       \
    X(SPARSEVEC, 14322, "sparsevec_ops", 14322, 'e', 14323, "sparsevec_in", 14324,                 \
      "sparsevec_out", 14325, "sparsevec_recv", 14101, "sparsevec_send")                           \
    X(HSTORE, 12572, "btree_hstore_ops", 12572, 'x', 12574, "hstore_in", 12575, "hstore_out",      \
      12576, "hstore_recv", 12577, "hstore_send")                                                  \
    X(DATE, 3122, "date_ops", 434, 'p', 1084, "date_in", 1085, "date_out", 2468, "date_recv",      \
      2469, "date_send")                                                                           \
    X(TIME, 10038, "time_ops", 1996, 'p', 1143, "time_in", 1144, "time_out", 2470, "time_recv",    \
      2471, "time_send")                                                                           \
    X(TIMESTAMP, 3128, "timestamp_ops", 434, 'p', 1312, "timestamp_in", 1313, "timestamp_out",     \
      2474, "timestamp_recv", 2475, "timestamp_send")                                              \
    X(TIMESTAMPTZ, 3127, "timestamptz_ops", 434, 'p', 1150, "timestamptz_in", 1151,                \
      "timestamptz_out", 2476, "timestamptz_recv", 2477, "timestamptz_send")                       \
    X(INTERVAL, 10022, "interval_ops", 1982, 'p', 1160, "interval_in", 1161, "interval_out", 2478, \
      "interval_recv", 2479, "interval_send")                                                      \
    X(BIT, 10002, "bit_ops", 423, 'x', 1564, "bit_in", 1565, "bit_out", 2456, "bit_recv", 2457,    \
      "bit_send")                                                                                  \
    X(INET, 10015, "inet_ops", 1974, 'm', 910, "inet_in", 911, "inet_out", 2496, "inet_recv",      \
      2497, "inet_send")                                                                           \
    X(MACADDR, 10024, "macaddr_ops", 1984, 'p', 436, "macaddr_in", 437, "macaddr_out", 2494,       \
      "macaddr_recv", 2495, "macaddr_send")                                                        \
    X(MACADDR8, 10026, "macaddr8_ops", 3371, 'p', 4110, "macaddr8_in", 4111, "macaddr8_out", 3446, \
      "macaddr8_recv", 3447, "macaddr8_send")                                                      \
    X(TIMETZ, 10041, "timetz_ops", 2000, 'p', 1350, "timetz_in", 1351, "timetz_out", 2472,         \
      "timetz_recv", 2473, "timetz_send")                                                          \
    X(VARBIT, 10043, "varbit_ops", 2002, 'x', 1579, "varbit_in", 1580, "varbit_out", 2458,         \
      "varbit_recv", 2459, "varbit_send")                                                          \
    X(MONEY, 10047, "money_ops", 2099, 'p', 886, "cash_in", 887, "cash_out", 2492, "cash_recv",    \
      2493, "cash_send")                                                                           \
    X(CIDR, 0, "", 0, 'm', 1267, "cidr_in", 1427, "cidr_out", 2498, "cidr_recv", 2499,             \
      "cidr_send")                                                                                 \
    X(TID, 10050, "tid_ops", 2789, 'p', 48, "tidin", 49, "tidout", 2438, "tidrecv", 2439,          \
      "tidsend")                                                                                   \
    X(PG_LSN, 10067, "pg_lsn_ops", 3253, 'p', 3229, "pg_lsn_in", 3230, "pg_lsn_out", 3238,         \
      "pg_lsn_recv", 3239, "pg_lsn_send")                                                          \
    X(LSEG, 0, "", 0, 'p', 119, "lseg_in", 120, "lseg_out", 2480, "lseg_recv", 2481, "lseg_send")  \
    X(XML, 0, "", 0, 'x', 2893, "xml_in", 2894, "xml_out", 2898, "xml_recv", 2899, "xml_send")     \
    X(CIRCLE, 0, "", 0, 'p', 1450, "circle_in", 1451, "circle_out", 2490, "circle_recv", 2491,     \
      "circle_send")                                                                               \
    X(POINT, 0, "", 0, 'p', 117, "point_in", 118, "point_out", 2428, "point_recv", 2429,           \
      "point_send")                                                                                \
    X(BOX, 0, "", 0, 'p', 123, "box_in", 124, "box_out", 2484, "box_recv", 2485, "box_send")       \
    X(XID, 0, "", 0, 'p', 50, "xidin", 51, "xidout", 2440, "xidrecv", 2441, "xidsend")             \
    X(CID, 0, "", 0, 'p', 52, "cidin", 53, "cidout", 2442, "cidrecv", 2443, "cidsend")             \
    X(XID8, 10053, "xid8_ops", 5067, 'p', 5070, "xid8in", 5081, "xid8out", 5082, "xid8recv", 5083, \
      "xid8send")                                                                                  \
    X(PG_SNAPSHOT, 0, "", 0, 'x', 5055, "pg_snapshot_in", 5056, "pg_snapshot_out", 5057,           \
      "pg_snapshot_recv", 5058, "pg_snapshot_send")                                                \
    X(TXID_SNAPSHOT, 0, "", 0, 'x', 2939, "txid_snapshot_in", 2940, "txid_snapshot_out", 2941,     \
      "txid_snapshot_recv", 2942, "txid_snapshot_send")                                            \
    X(LINE, 0, "", 0, 'p', 1490, "line_in", 1491, "line_out", 2488, "line_recv", 2489,             \
      "line_send")                                                                                 \
    X(POLYGON, 0, "", 0, 'x', 347, "poly_in", 348, "poly_out", 2486, "poly_recv", 2487,            \
      "poly_send")                                                                                 \
    X(PATH, 0, "", 0, 'x', 121, "path_in", 122, "path_out", 2482, "path_recv", 2483, "path_send")  \
    X(NUMERIC, 3125, "numeric_ops", 1988, 'm', 1701, "numeric_in", 1702, "numeric_out", 2460,      \
      "numeric_recv", 2461, "numeric_send")                                                        \
    X(REGCLASS, 0, "", 0, 'p', 2218, "regclassin", 2219, "regclassout", 2452, "regclassrecv",      \
      2453, "regclasssend")                                                                        \
    X(REGTYPE, 0, "", 0, 'p', 2220, "regtypein", 2221, "regtypeout", 2454, "regtyperecv", 2455,    \
      "regtypesend")                                                                               \
    X(REGNAMESPACE, 0, "", 0, 'p', 4084, "regnamespacein", 4085, "regnamespaceout", 4087,          \
      "regnamespacerecv", 4088, "regnamespacesend")                                                \
    X(REGROLE, 0, "", 0, 'p', 4098, "regrolein", 4092, "regroleout", 4094, "regrolerecv", 4095,    \
      "regrolesend")                                                                               \
    X(CSTRING, 0, "", 0, 'p', 2292, "cstring_in", 2293, "cstring_out", 2500, "cstring_recv", 2501, \
      "cstring_send")                                                                              \
    X(REGOPER, 0, "", 0, 'p', 2214, "regoperin", 2215, "regoperout", 2448, "regoperrecv", 2449,    \
      "regopersend")                                                                               \
    X(REGOPERATOR, 0, "", 0, 'p', 2216, "regoperatorin", 2217, "regoperatorout", 2450,             \
      "regoperatorrecv", 2451, "regoperatorsend")                                                  \
    X(REGPROCEDURE, 0, "", 0, 'p', 2212, "regprocedurein", 2213, "regprocedureout", 2446,          \
      "regprocedurerecv", 2447, "regproceduresend")                                                \
    X(REGCOLLATION, 0, "", 0, 'p', 4193, "regcollationin", 4194, "regcollationout", 4196,          \
      "regcollationrecv", 4197, "regcollationsend")                                                \
    X(RECORD, 10034, "record_ops", 2994, 'x', 2290, "record_in", 2291, "record_out", 2402,         \
      "record_recv", 2403, "record_send")                                                          \
    X(LTREE, 14596, "ltree_ops", 14596, 'x', 14600, "ltree_in", 14601, "ltree_out", 14602,         \
      "ltree_recv", 14603, "ltree_send")                                                           \
    X(LQUERY, 0, "", 0, 'x', 14604, "lquery_in", 14605, "lquery_out", 14606, "lquery_recv", 14607, \
      "lquery_send")                                                                               \
    X(LTXTQUERY, 0, "", 0, 'x', 14608, "ltxtq_in", 14609, "ltxtq_out", 14610, "ltxtq_recv", 14611, \
      "ltxtq_send")                                                                                \
    X(CUBE, 14682, "cube_ops", 14682, 'p', 14690, "cube_in", 14691, "cube_out", 14692,             \
      "cube_recv", 14693, "cube_send")                                                             \
    X(EARTH, 0, "", 0, 'p', 14722, "earth_in", 14723, "earth_out", 14724, "earth_recv", 14725,     \
      "earth_send")                                                                                \
    X(QUERY_INT, 0, "", 0, 'p', 14805, "bqarr_in", 14806, "bqarr_out", 14807, "bqarr_recv", 14808, \
      "bqarr_send")                                                                                \
    X(GEOMETRY, 15020, "btree_geometry_ops", 15020, 'm', 15030, "geometry_in", 15031,              \
      "geometry_out", 15032, "geometry_recv", 15033, "geometry_send")                              \
    X(GEOGRAPHY, 15021, "btree_geography_ops", 15021, 'm', 15034, "geography_in", 15035,           \
      "geography_out", 15036, "geography_recv", 15037, "geography_send")                           \
    X(BOX2D, 0, "", 0, 'p', 15038, "box2d_in", 15039, "box2d_out", 0, "-", 0, "-")                 \
    X(BOX3D, 0, "", 0, 'p', 15040, "box3d_in", 15041, "box3d_out", 0, "-", 0, "-")                 \
    X(SPHEROID, 0, "", 0, 'p', 15042, "spheroid_in", 15043, "spheroid_out", 0, "-", 0, "-")        \
    X(VOID, 0, "", 0, 'p', 2298, "void_in", 2299, "void_out", 3120, "void_recv", 3121,             \
      "void_send")                                                                                 \
    X(ANYRANGE, 10076, "range_ops", 3901, 'x', 3834, "range_in", 3835, "range_out", 3836,          \
      "range_recv", 3837, "range_send")                                                            \
    X(ANYMULTIRANGE, 10080, "multirange_ops", 4199, 'x', 4231, "multirange_in", 4232,              \
      "multirange_out", 4233, "multirange_recv", 4234, "multirange_send")                          \
    X(ANYENUM, 10069, "enum_ops", 3522, 'p', 3506, "enum_in", 3507, "enum_out", 3532, "enum_recv", \
      3533, "enum_send")                                                                           \
    X(UUID, 10065, "uuid_ops", 2968, 'p', 2952, "uuid_in", 2953, "uuid_out", 2961, "uuid_recv",    \
      2962, "uuid_send")

/* The last one is of all arrays. */
static const struct type_facts facts[] = {
#define X(type, opclass, opclass_name, family, storage, a, an, b, bn, c, cn, d, dn)                \
    {TYPE_##type, opclass, opclass_name, family, storage, {{a, an}, {b, bn}, {c, cn}, {d, dn}}},
    TYPE_FACTS(X)
#undef X
        {TYPE_ANYARRAY,
         10000,
         "array_ops",
         397,
         'x',
         {{750, "array_in"}, {751, "array_out"}, {2400, "array_recv"}, {2401, "array_send"}}},
};

#define FACTS (sizeof(facts) / sizeof(facts[0]))

size_t type_facts_count(void)
{
    return FACTS;
}

const struct type_facts *type_facts_at(size_t i)
{
    ASSERT(i < FACTS);
    return &facts[i];
}

const struct type_facts *type_facts_of(type_oid type)
{
    size_t i = 0;
    if (type_is_user(type) && type_user_kind(type) == USER_ENUM) {
        type = TYPE_ANYENUM;
    } else if (type_is_row(type)) {
        type = TYPE_RECORD;
    } else if (range_subtype(type) != 0) {
        type = range_single(type) == type ? TYPE_ANYRANGE : TYPE_ANYMULTIRANGE;
    }
    while (i < FACTS - 1 && facts[i].type != type) {
        i++;
    }
    return &facts[i];
}

uint32_t type_opclass(type_oid type)
{
    return type_facts_of(type_compared_as(type))->opclass;
}

const char *type_opclass_name(type_oid type)
{
    return type_facts_of(type_compared_as(type))->opclass_name;
}

char type_storage_of(type_oid type)
{
    return type_facts_of(type)->storage;
}

void type_send_functions(type_oid type, uint32_t *out_output, uint32_t *out_send)
{
    const struct type_facts *f = type_facts_of(type);
    *out_output = f->io[1].oid;
    *out_send = f->io[3].oid;
}

/* Of domains: the others are those of the type below. */
static const struct io_function domain_io[] = {{2597, "domain_in"}, {2598, "domain_recv"}};

const char *type_function_name(uint32_t oid)
{
    for (int i = 0; i < 2; i++) {
        if (domain_io[i].oid == oid) {
            return domain_io[i].name;
        }
    }
    for (size_t i = 0; i < FACTS; i++) {
        for (int k = 0; k < 4; k++) {
            if (facts[i].io[k].oid == oid && oid != 0) {
                return facts[i].io[k].name;
            }
        }
    }
    return NULL;
}

uint32_t type_function_oid(const char *name)
{
    for (int i = 0; i < 2; i++) {
        if (strcmp(domain_io[i].name, name) == 0) {
            return domain_io[i].oid;
        }
    }
    for (size_t i = 0; i < FACTS; i++) {
        for (int k = 0; k < 4; k++) {
            if (strcmp(facts[i].io[k].name, name) == 0) {
                return facts[i].io[k].oid;
            }
        }
    }
    return 0;
}

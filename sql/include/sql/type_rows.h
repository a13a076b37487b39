/*
 * The built-in types, a row each: all that is known of a type stands here.
 *
 *   id, oid, array's oid, typname, format_type(), category, preferred, typlen, align, collatable,
 *   how a value lies in rows (enum value_class), text and binary forms (type_ops.c)
 *
 * Oids, names and facts are PostgreSQL's, so that every driver reads our results by its own tables.
 * A row's class is a format on disk: it never changes.
 */
#ifndef SQL_TYPE_ROWS_H
#define SQL_TYPE_ROWS_H

/* clang-format off */
#define SQL_TYPES(X)                                                                               \
    X(BOOL, 16, 1000, "bool", "boolean", 'B', true, 1, 'c', false, BOOL, boolean)                   \
    X(BYTEA, 17, 1001, "bytea", "bytea", 'U', false, -1, 'i', false, BYTES, bytea)                 \
    X(CHAR, 18, 1002, "char", "\"char\"", 'Z', false, 1, 'c', false, BYTE, char)                   \
    X(NAME, 19, 1003, "name", "name", 'S', false, 64, 'c', true, BYTES, text)                      \
    X(INT8, 20, 1016, "int8", "bigint", 'N', false, 8, 'd', false, INT8, int)                      \
    X(INT2, 21, 1005, "int2", "smallint", 'N', false, 2, 's', false, INT2, int)                    \
    X(INT4, 23, 1007, "int4", "integer", 'N', false, 4, 'i', false, INT4, int)                     \
    X(REGPROC, 24, 1008, "regproc", "regproc", 'N', false, 4, 'i', false, UINT4, reg)              \
    X(TEXT, 25, 1009, "text", "text", 'S', true, -1, 'i', true, BYTES, text)                       \
    X(OID, 26, 1028, "oid", "oid", 'N', true, 4, 'i', false, UINT4, oid)                           \
    X(JSON, 114, 199, "json", "json", 'U', false, -1, 'i', false, BYTES, json)                     \
    X(JSONB, 3802, 3807, "jsonb", "jsonb", 'U', false, -1, 'i', false, JSONB, jsonb)               \
    X(JSONPATH, 4072, 4073, "jsonpath", "jsonpath", 'U', false, -1, 'i', false, BYTES, jsonpath)   \
    X(FLOAT4, 700, 1021, "float4", "real", 'N', false, 4, 'i', false, FLOAT4, float)               \
    X(FLOAT8, 701, 1022, "float8", "double precision", 'N', true, 8, 'd', false, FLOAT8, float)    \
    X(ACLITEM, 1033, 1034, "aclitem", "aclitem", 'U', false, 12, 'i', false, BYTES, aclitem)       \
    X(BPCHAR, 1042, 1014, "bpchar", "character", 'S', false, -1, 'i', true, PADDED, text)          \
    X(VARCHAR, 1043, 1015, "varchar", "character varying", 'S', false, -1, 'i', true, BYTES, text) \
    X(CITEXT, 12390, 12391, "citext", "citext", 'S', false, -1, 'i', true, FOLDED, text)           \
    X(TSVECTOR, 3614, 3643, "tsvector", "tsvector", 'U', false, -1, 'i', false, BYTES, tsvector) \
    X(TSQUERY, 3615, 3645, "tsquery", "tsquery", 'U', false, -1, 'i', false, BYTES, tsquery) \
    X(REGCONFIG, 3734, 3735, "regconfig", "regconfig", 'N', false, 4, 'i', false, UINT4, regsearch) \
    X(REGDICTIONARY, 3769, 3770, "regdictionary", "regdictionary", 'N', false, 4, 'i', false, UINT4, regsearch) \
    X(VECTOR, 14300, 14301, "vector", "vector", 'U', false, -1, 'i', false, BYTES, dense_vector)   \
    X(HALFVEC, 14310, 14311, "halfvec", "halfvec", 'U', false, -1, 'i', false, BYTES, dense_vector) \
    X(SPARSEVEC, 14320, 14321, "sparsevec", "sparsevec", 'U', false, -1, 'i', false, BYTES, sparse_vector) \
    X(HSTORE, 12570, 12571, "hstore", "hstore", 'U', false, -1, 'i', false, BYTES, hstore)         \
    X(DATE, 1082, 1182, "date", "date", 'D', false, 4, 'i', false, INT4, date)                     \
    X(TIME, 1083, 1183, "time", "time without time zone", 'D', false, 8, 'd', false, INT8, time)   \
    X(TIMESTAMP, 1114, 1115, "timestamp", "timestamp without time zone", 'D', false, 8, 'd',       \
      false, INT8, timestamp)                                                                      \
    X(TIMESTAMPTZ, 1184, 1185, "timestamptz", "timestamp with time zone", 'D', true, 8, 'd',       \
      false, INT8, timestamp)                                                                      \
    X(INTERVAL, 1186, 1187, "interval", "interval", 'T', true, 16, 'd', false, INTERVAL, interval) \
    X(TIMETZ, 1266, 1270, "timetz", "time with time zone", 'D', false, 12, 'd', false, INT8, timetz) \
    X(MONEY, 790, 791, "money", "money", 'N', false, 8, 'd', false, INT8, money)                   \
    X(INET, 869, 1041, "inet", "inet", 'I', true, -1, 'i', false, BYTES, inet)                     \
    X(CIDR, 650, 651, "cidr", "cidr", 'I', false, -1, 'i', false, BYTES, inet)                     \
    X(MACADDR, 829, 1040, "macaddr", "macaddr", 'U', false, 6, 'i', false, BYTES, macaddr)         \
    X(MACADDR8, 774, 775, "macaddr8", "macaddr8", 'U', false, 8, 'i', false, BYTES, macaddr8)      \
    X(BIT, 1560, 1561, "bit", "bit", 'V', false, -1, 'i', false, BYTES, bit)                       \
    X(VARBIT, 1562, 1563, "varbit", "bit varying", 'V', true, -1, 'i', false, BYTES, bit)          \
    X(TID, 27, 1010, "tid", "tid", 'U', false, 6, 's', false, BYTES, tid)                          \
    X(XID, 28, 1011, "xid", "xid", 'U', false, 4, 'i', false, UINT4, oid)                          \
    X(CID, 29, 1012, "cid", "cid", 'U', false, 4, 'i', false, UINT4, oid)                          \
    X(XID8, 5069, 271, "xid8", "xid8", 'U', false, 8, 'd', false, BYTES, xid8)                     \
    X(PG_SNAPSHOT, 5038, 5039, "pg_snapshot", "pg_snapshot", 'U', false, -1, 'd', false, BYTES,    \
      snapshot)                                                                                    \
    X(TXID_SNAPSHOT, 2970, 2949, "txid_snapshot", "txid_snapshot", 'U', false, -1, 'd', false,     \
      BYTES, snapshot)                                                                             \
    X(XML, 142, 143, "xml", "xml", 'U', false, -1, 'i', false, BYTES, xml)                         \
    X(POINT, 600, 1017, "point", "point", 'G', false, 16, 'd', false, BYTES, figure)               \
    X(LSEG, 601, 1018, "lseg", "lseg", 'G', false, 32, 'd', false, BYTES, figure)                  \
    X(PATH, 602, 1019, "path", "path", 'G', false, -1, 'd', false, BYTES, figure)                  \
    X(BOX, 603, 1020, "box", "box", 'G', false, 32, 'd', false, BYTES, figure)                     \
    X(POLYGON, 604, 1027, "polygon", "polygon", 'G', false, -1, 'd', false, BYTES, figure)         \
    X(LINE, 628, 629, "line", "line", 'G', false, 24, 'd', false, BYTES, figure)                   \
    X(CIRCLE, 718, 719, "circle", "circle", 'G', false, 24, 'd', false, BYTES, figure)             \
    X(PG_LSN, 3220, 3221, "pg_lsn", "pg_lsn", 'U', false, 8, 'd', false, BYTES, lsn)               \
    X(REFCURSOR, 1790, 2201, "refcursor", "refcursor", 'U', false, -1, 'i', false, BYTES, text)    \
    X(NUMERIC, 1700, 1231, "numeric", "numeric", 'N', false, -1, 'i', false, NUMERIC, numeric)     \
    X(REGPROCEDURE, 2202, 2207, "regprocedure", "regprocedure", 'N', false, 4, 'i', false, UINT4,  \
      reg)                                                                                         \
    X(REGOPERATOR, 2204, 2209, "regoperator", "regoperator", 'N', false, 4, 'i', false, UINT4, reg) \
    X(REGCLASS, 2205, 2210, "regclass", "regclass", 'N', false, 4, 'i', false, UINT4, reg)         \
    X(REGTYPE, 2206, 2211, "regtype", "regtype", 'N', false, 4, 'i', false, UINT4, regtype)        \
    X(REGNAMESPACE, 4089, 4090, "regnamespace", "regnamespace", 'N', false, 4, 'i', false, UINT4,  \
      reg)                                                                                         \
    X(REGROLE, 4096, 4097, "regrole", "regrole", 'N', false, 4, 'i', false, UINT4, reg)            \
    X(INT4RANGE, 3904, 3905, "int4range", "int4range", 'R', false, -1, 'i', false, RANGE, range) \
    X(NUMRANGE, 3906, 3907, "numrange", "numrange", 'R', false, -1, 'i', false, RANGE, range) \
    X(TSRANGE, 3908, 3909, "tsrange", "tsrange", 'R', false, -1, 'd', false, RANGE, range) \
    X(TSTZRANGE, 3910, 3911, "tstzrange", "tstzrange", 'R', false, -1, 'd', false, RANGE, range) \
    X(DATERANGE, 3912, 3913, "daterange", "daterange", 'R', false, -1, 'i', false, RANGE, range) \
    X(INT8RANGE, 3926, 3927, "int8range", "int8range", 'R', false, -1, 'd', false, RANGE, range) \
    X(INT4MULTIRANGE, 4451, 6150, "int4multirange", "int4multirange", 'R', false, -1, 'i', false, RANGE, range) \
    X(NUMMULTIRANGE, 4532, 6151, "nummultirange", "nummultirange", 'R', false, -1, 'i', false, RANGE, range) \
    X(TSMULTIRANGE, 4533, 6152, "tsmultirange", "tsmultirange", 'R', false, -1, 'd', false, RANGE, range) \
    X(TSTZMULTIRANGE, 4534, 6153, "tstzmultirange", "tstzmultirange", 'R', false, -1, 'd', false, RANGE, range) \
    X(DATEMULTIRANGE, 4535, 6155, "datemultirange", "datemultirange", 'R', false, -1, 'i', false, RANGE, range) \
    X(INT8MULTIRANGE, 4536, 6157, "int8multirange", "int8multirange", 'R', false, -1, 'd', false, RANGE, range) \
    X(RECORD, 2249, 2287, "record", "record", 'P', false, -1, 'd', false, RECORD, composite)       \
    X(LTREE, 14590, 14591, "ltree", "ltree", 'U', false, -1, 'i', false, BYTES, ltree)             \
    X(LQUERY, 14592, 14593, "lquery", "lquery", 'U', false, -1, 'i', false, BYTES, ltree)          \
    X(LTXTQUERY, 14594, 14595, "ltxtquery", "ltxtquery", 'U', false, -1, 'i', false, BYTES, ltree) \
    X(CUBE, 14680, 14681, "cube", "cube", 'U', false, -1, 'd', false, CUBE, cube)                  \
    X(EARTH, 14720, 14721, "earth", "earth", 'U', false, -1, 'd', false, CUBE, cube)               \
    X(QUERY_INT, 14800, 14801, "query_int", "query_int", 'U', false, -1, 'i', false, BYTES, query_int) \
    X(GEOMETRY, 15000, 15001, "geometry", "geometry", 'U', false, -1, 'd', false, BYTES, geometry) \
    X(GEOGRAPHY, 15002, 15003, "geography", "geography", 'U', false, -1, 'd', false, BYTES, geometry) \
    X(BOX2D, 15004, 15005, "box2d", "box2d", 'U', false, 65, 'i', false, BYTES, extent)            \
    X(BOX3D, 15006, 15007, "box3d", "box3d", 'U', false, 52, 'd', false, BYTES, extent)            \
    X(SPHEROID, 15008, 15009, "spheroid", "spheroid", 'U', false, 65, 'd', false, BYTES, spheroid) \
    X(UUID, 2950, 2951, "uuid", "uuid", 'U', false, 16, 'c', false, UUID, uuid)                    \
    X(CSTRING, 2275, 1263, "cstring", "cstring", 'P', false, -2, 'c', false, BYTES, text)          \
    X(REGOPER, 2203, 2208, "regoper", "regoper", 'N', false, 4, 'i', false, UINT4, reg)            \
    X(REGCOLLATION, 4191, 4192, "regcollation", "regcollation", 'N', false, 4, 'i', false, UINT4, reg)

/* Without an array type; in its place the type of their elements, for arrays by another name that
 * are subscripted from 0 and written "1 2 3": those are of the system catalogs only. */
#define SQL_TYPES_ALONE(X)                                                                         \
    X(INT2VECTOR, 22, 21, "int2vector", "int2vector", 'A', false, -1, 'i', false, ARRAY, vector)   \
    X(OIDVECTOR, 30, 26, "oidvector", "oidvector", 'A', false, -1, 'i', false, ARRAY, vector)      \
    X(UNKNOWN, 705, 0, "unknown", "unknown", 'X', false, -2, 'c', false, BYTES, text)              \
    X(VOID, 2278, 0, "void", "void", 'P', false, 4, 'i', false, NOTHING, void)
/* clang-format on */

#endif

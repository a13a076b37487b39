/*
 * System views that sherd added late. A user's relation of the same name goes before them.
 * system_views.h explains V. Only system.c includes this.
 *
 *   E(name, oid, other view)    has no rows, and the columns of the other view
 */
#ifndef ROUTER_CATALOG_SYSTEM_LATE_VIEWS_H
#define ROUTER_CATALOG_SYSTEM_LATE_VIEWS_H

#include "extensions/spatial_unsupported.h"
#include "system_views.h"
#include "unsupported.h"

/* clang-format off */
/* The name of a type is also pasted into the query, where that of an array is spelled differently. */
#define TYPE__float4 TYPE_FLOAT4_ARRAY
#define ONE_ROW "(SELECT) one"
#define NO_ROWS "(SELECT) one WHERE false"
#define SEEN(value) "CASE WHEN started IS NOT NULL THEN " value " END" /* in sherd_progress, by this role */
#define UNSUPPORTED_ROW(functions, settings, relations, reason) \
    ", ('" functions "', '" settings "', '" relations "', '" reason "')"
#define SPATIAL_ROW(kind, names, reason) ", ('" kind "', '" names "', '" reason "')"
#define TYPE_GRANTS(with_public) \
    "pg_catalog.pg_type t, aclexplode(coalesce(t.typacl, acldefault('T', t.typowner))) g " \
    "WHERE t.typtype = 'c' AND (pg_has_role(g.grantor, 'USAGE') " \
    "OR CASE g.grantee WHEN 0 THEN " with_public " ELSE pg_has_role(g.grantee, 'USAGE') END)"
#define TYPE_GRANT_COLUMNS \
    X(grantor, NAME, "pg_get_userbyid(g.grantor)") \
    X(grantee, NAME, "CASE g.grantee WHEN 0 THEN 'PUBLIC' ELSE pg_get_userbyid(g.grantee) END") \
    X(udt_catalog, NAME, DB) X(udt_schema, NAME, SCHEMA("t.typnamespace")) X(udt_name, NAME, "t.typname") \
    X(privilege_type, VARCHAR, "'TYPE USAGE'") \
    X(is_grantable, VARCHAR, YES_NO("g.is_grantable OR g.grantee = t.typowner"))
/* Objects with their class, owner and privileges. */
#define OWNED(class, catalog, owner, acl) \
    " UNION ALL SELECT " class ", oid, 0, " owner ", " acl " FROM pg_catalog." catalog
#define OWNED_OBJECTS \
    "SELECT 1259 AS class, attrelid AS id, attnum::int AS part, relowner AS owner, attacl AS acl " \
    "FROM pg_catalog.pg_attribute JOIN pg_catalog.pg_class ON oid = attrelid WHERE attacl IS NOT NULL" \
    OWNED("1259", "pg_class WHERE relkind NOT IN ('i', 'I', 'c')", "relowner", "relacl") \
    OWNED("1247", "pg_type WHERE (typcategory <> 'A' OR typtype = 'd') AND typrelid NOT IN " \
          "(SELECT oid FROM pg_catalog.pg_class WHERE relkind <> 'c')", "typowner", "typacl") \
    OWNED("1255", "pg_proc", "proowner", "proacl") OWNED("2615", "pg_namespace", "nspowner", "nspacl") \
    OWNED("1262", "pg_database", "datdba", "datacl") OWNED("826", "pg_default_acl", "defaclrole", "defaclacl") \
    OWNED("2613", "pg_largeobject_metadata", "lomowner", "lomacl") OWNED("3456", "pg_collation", "collowner", "NULL") \
    OWNED("2617", "pg_operator", "oprowner", "NULL") OWNED("3079", "pg_extension", "extowner", "NULL") \
    OWNED("3466", "pg_event_trigger", "evtowner", "NULL") OWNED("3381", "pg_statistic_ext", "stxowner", "NULL") \
    OWNED("3602", "pg_ts_config", "cfgowner", "NULL") OWNED("3600", "pg_ts_dict", "dictowner", "NULL") \
    OWNED("6104", "pg_publication", "pubowner", "NULL")

#define SYSTEM_LATE_VIEWS(V) \
    V(pg_catalog, sherd_unsupported, 13970, \
      "(SELECT kind, names, reason FROM (VALUES ('', '', '', '')" UNSUPPORTED_NAMES(UNSUPPORTED_ROW) ") g (f, s, r, reason), " \
      "unnest(ARRAY['function', 'setting', 'relation'], ARRAY[f, s, r]) k (kind, names) " \
      "UNION ALL VALUES ('', '', '')" SPATIAL_UNSUPPORTED(SPATIAL_ROW) ") l, " \
      "unnest(string_to_array(names, ' ')) name", \
      SAME(kind, TEXT) SAME(name, TEXT) SAME(reason, TEXT)) \
    V(pg_catalog, pg_shdepend, 1214, /* As in PostgreSQL, nothing depends on the built-in roles. */ \
      "(SELECT DISTINCT class, id, part, r.role, CASE r.role WHEN owner THEN 'o' ELSE 'a' END AS how " \
      "FROM (" OWNED_OBJECTS ") o LEFT JOIN aclexplode(acl) g ON true, " \
      "unnest(ARRAY[owner, g.grantee, g.grantor]) r (role) WHERE part = 0 OR r.role <> owner " \
      "UNION ALL SELECT 3256, oid, 0, unnest(polroles), 'r' FROM pg_catalog.pg_policy) d WHERE role >= 16384", \
      X(dbid, OID, "CASE class WHEN 1262 THEN 0 ELSE (SELECT oid FROM pg_catalog.pg_database WHERE datname = " DB ") END") \
      X(classid, OID, "class") X(objid, OID, "id") X(objsubid, INT4, "part") X(refclassid, OID, "1260") \
      X(refobjid, OID, "role") X(deptype, CHAR, "how")) \
    V(pg_catalog, pg_timezone_abbrevs, 12122, "pg_catalog.pg_timezone_abbrevs()", \
      SAME(abbrev, TEXT) SAME(utc_offset, INTERVAL) SAME(is_dst, BOOL)) \
    V(pg_catalog, pg_stat_wal, 12294, ONE_ROW, \
      NONE(wal_records, INT8) NONE(wal_fpi, INT8) NONE(wal_bytes, NUMERIC) NONE(wal_buffers_full, INT8) \
      NONE(wal_write, INT8) NONE(wal_sync, INT8) NONE(wal_write_time, FLOAT8) NONE(wal_sync_time, FLOAT8) \
      NONE(stats_reset, TIMESTAMPTZ)) \
    V(pg_catalog, pg_stat_recovery_prefetch, 12240, ONE_ROW, \
      NONE(stats_reset, TIMESTAMPTZ) ZERO(prefetch, INT8) ZERO(hit, INT8) ZERO(skip_init, INT8) ZERO(skip_new, INT8) \
      ZERO(skip_fpw, INT8) ZERO(skip_rep, INT8) ZERO(wal_distance, INT4) ZERO(block_distance, INT4) ZERO(io_depth, INT4)) \
    V(pg_catalog, pg_stat_slru, 12232, NO_ROWS, \
      NONE(name, TEXT) NONE(blks_zeroed, INT8) NONE(blks_hit, INT8) NONE(blks_read, INT8) NONE(blks_written, INT8) \
      NONE(blks_exists, INT8) NONE(flushes, INT8) NONE(truncates, INT8) NONE(stats_reset, TIMESTAMPTZ)) \
    V(pg_catalog, pg_file_settings, 12110, NO_ROWS, \
      NONE(sourcefile, TEXT) NONE(sourceline, INT4) NONE(seqno, INT4) NONE(name, TEXT) NONE(setting, TEXT) \
      NONE(applied, BOOL) NONE(error, TEXT)) \
    V(pg_catalog, pg_ident_file_mappings, 12118, NO_ROWS, \
      NONE(line_number, INT4) NONE(map_name, TEXT) NONE(sys_name, TEXT) NONE(pg_username, TEXT) NONE(error, TEXT)) \
    V(pg_catalog, pg_shmem_allocations, 12134, NO_ROWS, \
      NONE(name, TEXT) NONE(off, INT8) NONE(size, INT8) NONE(allocated_size, INT8)) \
    V(pg_catalog, pg_stat_progress_basebackup, 12317, NO_ROWS, \
      NONE(pid, INT4) NONE(phase, TEXT) NONE(backup_total, INT8) NONE(backup_streamed, INT8) \
      NONE(tablespaces_total, INT8) NONE(tablespaces_streamed, INT8)) \
    V(pg_catalog, pg_stat_progress_copy, 12322, "pg_catalog.sherd_progress WHERE step ~ '^COPY'", \
      X(pid, INT4, "pid") X(datid, OID, "datid") X(datname, NAME, "datname") X(relid, OID, "relid") X(command, TEXT, SEEN("step")) \
      X(type, TEXT, SEEN("'PIPE'")) X(bytes_processed, INT8, "bytes") X(bytes_total, INT8, SEEN("0")) \
      X(tuples_processed, INT8, "rows") X(tuples_excluded, INT8, SEEN("coalesce(rows_excluded, 0)"))) \
    V(pg_catalog, pg_stat_progress_create_index, 12312, "pg_catalog.sherd_progress WHERE step IN ('BUILD', 'MOVE')", \
      X(pid, INT4, "pid") X(datid, OID, "datid") X(datname, NAME, "datname") X(relid, OID, "relid") \
      X(index_relid, OID, "index_relid") X(command, TEXT, "command") \
      X(phase, TEXT, SEEN("CASE rows WHEN rows_total THEN 'building index: loading tuples in tree' " \
                          "ELSE 'building index: scanning table' END")) \
      X(lockers_total, INT8, SEEN("0")) X(lockers_done, INT8, SEEN("0")) X(current_locker_pid, INT8, SEEN("0")) \
      X(blocks_total, INT8, SEEN("coalesce(table_bytes / 8192, 0)")) \
      X(blocks_done, INT8, SEEN("coalesce(table_bytes / 8192 * coalesce(rows::float8 / rows_total, percent / 100.0), 0)")) \
      X(tuples_total, INT8, SEEN("coalesce(keys_total, 0)")) X(tuples_done, INT8, SEEN("coalesce(keys, 0)")) \
      X(partitions_total, INT8, SEEN("coalesce(partitions_total, 0)")) \
      X(partitions_done, INT8, SEEN("coalesce(partitions_done, 0)"))) \
    V(pg_catalog, pg_stats_ext_exprs, 12063, NO_ROWS, \
      NONE(schemaname, NAME) NONE(tablename, NAME) NONE(statistics_schemaname, NAME) NONE(statistics_name, NAME) \
      NONE(statistics_owner, NAME) NONE(expr, TEXT) NONE(inherited, BOOL) NONE(null_frac, FLOAT4) NONE(avg_width, INT4) \
      NONE(n_distinct, FLOAT4) NONE(most_common_vals, TEXT) NONE(most_common_freqs, _float4) \
      NONE(histogram_bounds, TEXT) NONE(correlation, FLOAT4) NONE(most_common_elems, TEXT) \
      NONE(most_common_elem_freqs, _float4) NONE(elem_count_histogram, _float4)) \
    V(information_schema, column_column_usage, 13275, \
      "pg_catalog.pg_attrdef e JOIN pg_catalog.pg_attribute g ON (g.attrelid, g.attnum) = (adrelid, adnum) " \
      "JOIN pg_catalog.pg_depend d ON d.classid = 2604 AND d.objid = e.oid AND d.refobjid = adrelid AND d.deptype = 'n' " \
      "JOIN pg_catalog.pg_attribute a ON (a.attrelid, a.attnum) = (adrelid, d.refobjsubid) " \
      "JOIN pg_catalog.pg_class c ON c.oid = adrelid WHERE g.attgenerated <> '' AND pg_has_role(c.relowner, 'USAGE')", \
      X(table_catalog, NAME, DB) X(table_schema, NAME, SCHEMA("c.relnamespace")) X(table_name, NAME, "c.relname") \
      X(column_name, NAME, "a.attname") X(dependent_column, NAME, "g.attname")) \
    V(information_schema, udt_privileges, 13445, TYPE_GRANTS("true"), TYPE_GRANT_COLUMNS) \
    V(information_schema, role_udt_grants, 13450, TYPE_GRANTS("false"), TYPE_GRANT_COLUMNS)

/* Whether a relation of system_tables.h is late too. */
#define IS_LATE_TABLE(name) (__builtin_strcmp(#name, "pg_hba_file_rules") == 0)

/* The catalogs are not stored, so they have no statistics. */
#define SYSTEM_EMPTY_COPIES(E) \
    E(pg_stat_sys_tables, 12152, pg_stat_all_tables) E(pg_stat_sys_indexes, 12188, pg_stat_all_indexes) \
    E(pg_statio_sys_tables, 12175, pg_statio_all_tables) E(pg_statio_sys_indexes, 12201, pg_statio_all_indexes) \
    E(pg_statio_sys_sequences, 12214, pg_statio_all_sequences) E(pg_stat_xact_sys_tables, 12157, pg_stat_xact_all_tables) \
    E(pg_stat_xact_user_functions, 12280, pg_stat_user_functions)
/* clang-format on */

#endif

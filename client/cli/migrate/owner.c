/*
 * Even planning a statement can run code of a table's owner, such as a function in an index. So on the
 * source, the owner parses and runs it in a temporary SECURITY DEFINER function. Its code cannot leave
 * that, as it could a SET ROLE. Temporary views lend it the session's privileges on the rows.
 *
 * The code must leave no setting, cursor or deferred trigger in the session. So a read is rolled back, and
 * a write fills a materialized view, which PostgreSQL does as a security-restricted operation.
 */
#include "migrate.h"

/* An owner could alter a prepared function from another session, so it first tries to leave its role. */
#define DEFINITION                                                                                 \
    "(query text) RETURNS TABLE (a text, b text) SECURITY DEFINER LANGUAGE plpgsql AS $$BEGIN"     \
    " BEGIN SET ROLE NONE; RAISE ''its owner has altered a function of sherd migrate'';"           \
    " EXCEPTION WHEN insufficient_privilege THEN NULL; END; RETURN QUERY EXECUTE query; END$$"

/* The role is the first other owner that is no superuser, of the tables or else of their descendants.
 * Meanwhile it gets the built-in functions of the commands' queries. Event triggers are disabled, because
 * they could refuse the objects or add rows. Other sessions see neither change. */
enum { ROLE, FUNCTION, CREATION, BEFORE, AFTER, MAY_CREATE, IS_READY };
#define PLAN_QUERY                                                                                 \
    "WITH RECURSIVE tree (id, n) AS (SELECT id::oid, n FROM unnest(ARRAY[%s]::regclass[]) WITH"    \
    " ORDINALITY u (id, n) UNION SELECT inhrelid, n + 2 FROM tree JOIN pg_inherits"                \
    " ON inhparent = id), r AS (SELECT * FROM tree JOIN pg_class ON oid = id)"                     \
    " SELECT CASE WHEN " IS_SUPERUSER " OR may_create AND revoked IS NULL"                         \
    " AND pg_has_role(o, 'USAGE') AND pg_has_role(o, '%s')"                                        \
    " AND has_database_privilege(o, current_database(), 'TEMP') THEN o::regrole END, f,"           \
    " format('CREATE OR REPLACE FUNCTION %%s " DEFINITION "; REVOKE ALL ON FUNCTION %%1$s FROM"    \
    " PUBLIC %%s; ALTER FUNCTION %%1$s OWNER TO %%3$s; GRANT ALL ON FUNCTION %%1$s TO"             \
    " CURRENT_USER;', f, (SELECT string_agg(DISTINCT ', ' || grantee::regrole::text, '')"          \
    " FROM pg_default_acl, aclexplode(defaclacl) WHERE grantee <> 0), o::regrole),"                \
    " concat(disable, 'GRANT' || revoked || ' TO ' || o::regrole::text || ';'),"                   \
    " concat('REVOKE' || revoked || ' FROM ' || o::regrole::text || ';', enable), may_create,"     \
    " to_regprocedure(f || '(text)') IS NOT NULL AND revoked IS NULL AND NOT EXISTS (SELECT"       \
    " FROM r WHERE relrowsecurity AND (relforcerowsecurity OR relowner <> o) OR NOT"               \
    " (has_table_privilege(o, id, 'SELECT') AND has_schema_privilege(o, relnamespace, 'USAGE')))"  \
    " FROM (SELECT (SELECT relowner FROM r WHERE pg_get_userbyid(relowner) <> current_user"        \
    " AND NOT " HAS_SUPERUSER_OWNER " ORDER BY n LIMIT 1) AS o OFFSET 0) o,"                       \
    " concat('pg_temp.as_', o) f, LATERAL (SELECT ' EXECUTE ON FUNCTION '"                         \
    " || string_agg(oid::regprocedure::text, ', ') AS revoked FROM pg_proc WHERE oid < 16384"      \
    " AND proacl IS NOT NULL AND (provolatile = 'i' OR proname IN ('convert_to', 'concat'))"       \
    " AND has_function_privilege(oid, 'EXECUTE') > has_function_privilege(o, oid, 'EXECUTE')) p,"  \
    " (SELECT string_agg(format('ALTER EVENT TRIGGER %%s DISABLE;', name), '' ORDER BY name)"      \
    " AS disable, string_agg(format('ALTER EVENT TRIGGER %%s ENABLE %%s;', name, CASE evtenabled"  \
    " WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END), '') AS enable, " IS_SUPERUSER           \
    " OR count(*) = 0 AND has_database_privilege(current_database(), 'TEMP') AND NOT"              \
    " pg_is_in_recovery() AS may_create FROM " EVENT_TRIGGERS " WHERE evtevent <> 'login') e"

static struct status *read_plan(struct server *source, const char *tables, struct rows *out)
{
    return sql_rows(source, out, PLAN_QUERY, tables, server_major(source) >= 16 ? "SET" : "MEMBER");
}

static const char *call_sql(struct arena *a, const struct rows *plan, const char *sql)
{
    return arena_printf(a, "SELECT * FROM %s(%s)", rows_text(plan, 0, FUNCTION),
                        sql_literal(a, sql));
}

/* `use` is a statement that reads the result of `sql` from sherd_migrate.result. */
static const char *write_sql(struct arena *a, const struct rows *plan, const char *lend,
                             const char *sql, const char *use)
{
    return arena_printf(a,
                        "%s%s%s CREATE MATERIALIZED VIEW sherd_migrate.result AS %s;"
                        " %s; DROP FUNCTION %s CASCADE; %s",
                        rows_text(plan, 0, BEFORE), rows_text(plan, 0, CREATION), lend,
                        call_sql(a, plan, sql), use, rows_text(plan, 0, FUNCTION),
                        rows_text(plan, 0, AFTER));
}

static const char *read_sql(struct arena *a, const struct owner *o, const struct rows *plan,
                            const char *sql)
{
    const char *setup = "", *before = rows_text(plan, 0, BEFORE);
    if (o->is_other && !(o->is_prepared && rows_true(plan, 0, IS_READY))) {
        setup = arena_printf(a, "%s%s CREATE TEMP VIEW lent AS %s; GRANT SELECT ON lent TO %s;",
                             before, rows_text(plan, 0, CREATION), sql, rows_text(plan, 0, ROLE));
        sql = "TABLE pg_temp.lent";
    }
    sql = o->outer != NULL ? arena_printf(a, "WITH given AS (%s) %s", sql, o->outer) : sql;
    if (o->is_other) {
        sql = arena_printf(
            a, "SELECT a::text, b::text FROM (SELECT *, NULL, NULL FROM (%s) q) q (a, b)", sql);
        sql = call_sql(a, plan, sql);
    } else if (o->outer != NULL && o->settings != NULL && rows_true(plan, 0, MAY_CREATE)) {
        /* On another search path, other roles' functions could replace the built-in ones. */
        setup = arena_printf(a, "%s CREATE TEMP VIEW parsed AS %s;", before, sql);
        sql = "TABLE pg_temp.parsed";
    }
    bool is_nested = server_in_transaction(o->server);
    return arena_printf(a, "%s; %s SET TRANSACTION READ ONLY; %s %s; %s",
                        is_nested ? "SAVEPOINT owner" : "BEGIN", setup,
                        o->settings != NULL ? o->settings : "", sql,
                        is_nested ? "ROLLBACK TO owner; RELEASE owner" : "ROLLBACK");
}

struct status *owner_send(struct owner *o, const char *sql)
{
    SCOPED_ARENA(a);
    SCOPED_ROWS(plan);
    if (o->server->is_sherd) {
        return sql_send(o->server,
                        arena_printf(a, "%s %s", o->settings != NULL ? o->settings : "", sql));
    }
    TRY(read_plan(o->server, o->tables, &plan));
    o->is_other = rows_text(&plan, 0, ROLE) != NULL;
    if (!o->writes) {
        sql = read_sql(a, o, &plan, sql);
    } else if (o->is_other) {
        sql = write_sql(a, &plan, "", sql, "TABLE sherd_migrate.result");
    }
    return sql_send(o->server, sql);
}

/* The owner never gets a privilege on replaced_rows, so its code cannot add rows there. */
struct status *owner_move_rows(struct server *source, const char *tables)
{
    SCOPED_ARENA(a);
    SCOPED_ROWS(plan);
    SCOPED_ROWS(r);
    TRY(read_plan(source, tables, &plan));
    TRY(sql_rows(source, &r, "%s FROM unnest(ARRAY[%s]) WITH ORDINALITY u (t, n), concat(%s) o",
                 "SELECT 'WITH ' || string_agg(format('gone_%s AS (DELETE FROM %s t RETURNING"
                 " %L::text, ROW(t.*)::text)', n, CASE o WHEN '' THEN 'ONLY ' || t ELSE"
                 " concat('pg_temp.lent_', n) END, t), ', '),"
                 " string_agg(concat(' TABLE gone_', n), ' UNION ALL'), string_agg(format('CREATE"
                 " TEMP VIEW lent_%s AS TABLE ONLY %s; GRANT SELECT, DELETE ON lent_%1$s TO %3$s;',"
                 " n, t, o), ''), string_agg(concat('; DROP VIEW lent_', n, ' CASCADE'), '')",
                 tables, sql_literal(a, rows_text(&plan, 0, ROLE))));
    const char *deletes = rows_text(&r, 0, 0), *gone = rows_text(&r, 0, 1);
    if (rows_text(&plan, 0, ROLE) == NULL) {
        return sql_run(source, "%s INSERT INTO sherd_migrate.replaced_rows %s", deletes, gone);
    }
    const char *use =
        arena_printf(a, "INSERT INTO sherd_migrate.replaced_rows TABLE sherd_migrate.result%s",
                     rows_text(&r, 0, 3));
    return sql_run(
        source, "%s",
        write_sql(a, &plan, rows_text(&r, 0, 2), arena_printf(a, "%s%s", deletes, gone), use));
}

struct status *owner_prepare(struct server *source)
{
    SCOPED_ROWS(tables);
    TRY(sql_rows(source, &tables,
                 "SELECT min(oid) FROM " RELATIONS " WHERE " IS_STREAMED " GROUP BY relowner"));
    for (int i = 0; i < tables.count; i++) {
        SCOPED_ROWS(plan);
        TRY(read_plan(source, rows_text(&tables, i, 0), &plan));
        if (rows_text(&plan, 0, ROLE) != NULL) {
            TRY(sql_run(source, "%s%s%s", rows_text(&plan, 0, BEFORE),
                        rows_text(&plan, 0, CREATION), rows_text(&plan, 0, AFTER)));
        }
    }
    return NULL;
}

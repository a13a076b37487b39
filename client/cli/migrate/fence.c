/*
 * The fence keeps the application from writing to the server that only follows.
 *
 * In the cluster it is the subscription's option read_only. On the source it is a statement trigger
 * on every table. That needs no more than ownership, binds superusers too, and lets a subscription
 * pass, which fires only row triggers and those of TRUNCATE. The source's read-only default is no
 * fence, but it makes clients with target_session_attrs=read-write choose the cluster.
 */
#include "migrate.h"

/* Writers that have begun get this long to commit. */
#define GRACE_S 0.2

static const char trigger_function[] =
    "CREATE OR REPLACE FUNCTION sherd_migrate.refuse_write() RETURNS trigger LANGUAGE plpgsql"
    " SET search_path = pg_catalog AS $$BEGIN"
    " IF TG_OP = 'TRUNCATE' AND current_setting('session_replication_role') = 'replica' THEN"
    " RETURN NULL; END IF;"
    " RAISE read_only_sql_transaction USING MESSAGE = 'this database has moved to sherd',"
    " HINT = 'Connect to the sherd cluster.'; END$$;";

static const char triggers_query[] =
    "SELECT string_agg(format('CREATE TRIGGER sherd_migrate_fence"
    " BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %1$s"
    " EXECUTE FUNCTION sherd_migrate.refuse_write();"
    " ALTER TABLE ONLY %1$s ENABLE ALWAYS TRIGGER sherd_migrate_fence;', name), '')"
    " FROM " RELATIONS " WHERE relkind IN ('r', 'p')";

/* The application's sessions that our role may end. */
static const char end_sessions[] =
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity JOIN pg_roles r ON r.oid = usesysid"
    " WHERE datname = current_database() AND application_name !~ '^sherd.migrate'"
    " AND coalesce(backend_type, 'client backend') = 'client backend'"
    " AND pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE active_pid IS NOT NULL)"
    " AND (current_setting('is_superuser') = 'on' OR NOT rolsuper"
    " AND (pg_has_role(r.oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE')))";

struct lock_wait {
    struct server *helper;
    int pid;
    double start_s;
    struct status *st;
};

static void end_blockers(void *ctx)
{
    struct lock_wait *w = ctx;
    if (w->st == NULL && clock_seconds() - w->start_s > GRACE_S) {
        w->st = sql_run(w->helper, "%s AND pid = ANY (pg_blocking_pids(%d))", end_sessions, w->pid);
    }
}

/* Runs a statement that locks tables, and ends the sessions that it has to wait for. */
static struct status *run_past_writers(struct migration *m, struct server *s, const char *sql)
{
    SCOPED_COPY(helper, s);
    TRY(server_connect(&helper));
    TRY(sql_run(s, "SET lock_timeout = '%lds'", m->timeout_s));
    struct lock_wait w = {.helper = &helper, .pid = server_pid(s), .start_s = clock_seconds()};
    TRY(sql_send(s, sql));
    struct status *st = sql_wait(s, NULL, end_blockers, &w);
    if (st != NULL) {
        status_free(w.st);
        return strcmp(st->sqlstate, "55P03") != 0
                   ? st
                   : status_hint(st, "A transaction is still writing. End it, or grant the role "
                                     "pg_signal_backend.");
    }
    TRY(w.st);
    return sql_run(s, "SET lock_timeout = 0");
}

static struct status *set_read_only_default(struct migration *m, const char *value)
{
    if (!m->sets_read_only) {
        return NULL;
    }
    return sql_run(&m->source, "ALTER DATABASE %s SET default_transaction_read_only TO %s",
                   sql_name(m->a, server_get(&m->source, "dbname")), value);
}

struct status *fence_raise(struct migration *m, struct server *s)
{
    const char *sql;
    if (!s->is_sherd) {
        TRY(sql_text(s, &sql, "%s", triggers_query));
        TRY(run_past_writers(m, s,
                             arena_printf(m->a, "%s%s", trigger_function, sql != NULL ? sql : "")));
        return set_read_only_default(m, "on");
    }
    TRY(sql_text(&m->source, &sql,
                 "SELECT 'BEGIN; LOCK ' || string_agg('ONLY ' || name, ', ')"
                 " || ' IN SHARE MODE; COMMIT' FROM " RELATIONS " WHERE " IS_STREAMED));
    TRY(run_past_writers(
        m, s, arena_printf(m->a, "ALTER SUBSCRIPTION %s SET (read_only = true)", m->name)));
    return sql != NULL ? run_past_writers(m, s, sql) : NULL;
}

struct status *fence_lift(struct migration *m, struct server *s)
{
    if (s->is_sherd) {
        return stream_unsubscribe(m, &m->source);
    }
    TRY(set_read_only_default(m, "DEFAULT"));
    bool is_raised;
    TRY(sql_any(s, &is_raised,
                "SELECT FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace"
                " WHERE nspname = 'sherd_migrate' AND proname = 'refuse_write'"));
    if (!is_raised) {
        return NULL;
    }
    if (m->sets_read_only) { /* Sessions that began behind the fence have that default. */
        TRY(fence_end_sessions(s));
    }
    return run_past_writers(m, s, "DROP FUNCTION sherd_migrate.refuse_write() CASCADE");
}

struct status *fence_end_sessions(struct server *s)
{
    return sql_run(s, "%s", end_sessions);
}

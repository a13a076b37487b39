/*
 * The fence keeps the application from writing to the server that only follows.
 *
 * In the cluster it is the subscription's option read_only. For a migration's subscription, that also
 * closes the sequences, and makes the database tell clients that it is read-only.
 *
 * On the source it is a statement trigger on every table. That needs no more than ownership, binds
 * superusers too, and lets a subscription pass, which fires only row triggers, and those of TRUNCATE
 * and of a table's first copy.
 * sequences.c closes the sequences. The source's read-only default is no fence, but it makes clients
 * with target_session_attrs=read-write choose the cluster.
 */
#include "migrate.h"

/* Writers that have begun get this long to commit. */
#define GRACE_S 0.2
#define STANDBY_WAIT_S 3
#define STANDBY_POLL_MS 100
#define POLL_MS 50
#define DROP_TRIGGERS "DROP FUNCTION IF EXISTS sherd_migrate.refuse_write() CASCADE"

static const char trigger_function[] =
    "CREATE OR REPLACE FUNCTION sherd_migrate.refuse_write() RETURNS trigger LANGUAGE plpgsql"
    " SET search_path = pg_catalog AS $$BEGIN"
    " IF current_setting('session_replication_role') = 'replica' AND EXISTS (SELECT"
    " FROM pg_stat_subscription WHERE pid = pg_backend_pid() AND subname ~ '^sherd_migrate_'"
    " AND (TG_OP = 'TRUNCATE' OR relid = TG_RELID)) THEN RETURN NULL; END IF;"
    " RAISE read_only_sql_transaction USING MESSAGE = 'this database has moved to sherd',"
    " HINT = '" FENCE_HINT "'; END$$;";

static const char triggers_query[] =
    "SELECT string_agg(format('CREATE TRIGGER sherd_migrate_fence"
    " BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %1$s"
    " EXECUTE FUNCTION sherd_migrate.refuse_write();"
    " ALTER TABLE ONLY %1$s ENABLE ALWAYS TRIGGER sherd_migrate_fence;', name), '')"
    " FROM " RELATIONS " WHERE relkind IN ('r', 'p')"
    " AND oid NOT IN (SELECT tgrelid FROM pg_trigger WHERE tgname = 'sherd_migrate_fence')";

#define SESSIONS                                                                                   \
    "pg_stat_activity JOIN pg_roles r ON r.oid = usesysid"                                         \
    " WHERE datname = current_database() AND application_name !~ '^sherd.migrate'"                 \
    " AND coalesce(backend_type, 'client backend') = 'client backend'"                             \
    " AND pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE active_pid IS NOT NULL)"
#define MAY_END                                                                                    \
    "(current_setting('is_superuser') = 'on' OR NOT rolsuper"                                      \
    " AND (pg_has_role(r.oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE')))"
/* For pg_database d. */
#define HAS_READ_ONLY_DEFAULT                                                                      \
    "EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) c WHERE setdatabase = d.oid"        \
    " AND setrole = 0 AND c ~* '^default_transaction_read_only=(on|t|y|1)')"

static const char end_sessions[] =
    "SELECT pg_terminate_backend(pid) FROM " SESSIONS " AND " MAY_END;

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
        return strcmp(st->sqlstate, LOCK_TIMEOUT) != 0
                   ? st
                   : status_hint(st,
                                 "A transaction still uses the tables. End it, or grant the role "
                                 "pg_signal_backend. Only a superuser can end that of a "
                                 "superuser.");
    }
    TRY(w.st);
    return sql_run(s, "SET lock_timeout = 0");
}

static const char *read_only_default(struct migration *m, const char *value)
{
    if (!m->sets_read_only) {
        return "";
    }
    return arena_printf(m->a, "ALTER DATABASE %s SET default_transaction_read_only TO %s",
                        sql_name(m->a, server_get(&m->source, "dbname")), value);
}

struct status *fence_choose(struct migration *m)
{
    return sql_any(&m->source, &m->sets_read_only,
                   "SELECT FROM pg_database d WHERE " IS_OWN_DATABASE
                   " AND NOT " HAS_READ_ONLY_DEFAULT);
}

struct status *fence_warn(struct migration *m)
{
    const char *roles;
    TRY(sql_text(&m->source, &roles,
                 "SELECT string_agg(DISTINCT rolname, ', ') FROM " SESSIONS " AND NOT " MAY_END));
    if (roles != NULL) {
        say("The role may not end the sessions of %s. Make those clients reconnect afterwards.",
            roles);
    }
    if (!m->sets_read_only) {
        say("The role cannot make the source say that it is read-only. Point the application at "
            "the\ncluster yourself.");
    }
    return NULL;
}

struct status *fence_warn_of_event_triggers(struct migration *m)
{
    const char *names;
    TRY(sql_text(&m->source, &names,
                 "SELECT string_agg(name, ', ' ORDER BY name) FROM " EVENT_TRIGGERS));
    if (names != NULL) {
        say("WARNING: the source has event triggers: %s.\n"
            "If one refuses statements or writes to a table, disable it there before a switch or "
            "reopen.",
            names);
    }
    return NULL;
}

/* libpq does not try its next host after a failed login trigger, so clients would reach no server. */
struct status *fence_try_login(struct migration *m)
{
    const char *name, *options = server_get(&m->source, "options");
    TRY(sql_text(&m->source, &name,
                 "SELECT name FROM " EVENT_TRIGGERS " WHERE evtevent = 'login'"));
    if (name == NULL) {
        return NULL;
    }
    SCOPED_COPY(reader, &m->source);
    server_set(&reader, "options",
               arena_printf(m->a, "%s -c default_transaction_read_only=on",
                            options != NULL ? options : ""));
    struct status *st = server_connect(&reader);
    if (st == NULL || status_is(st, STATUS_CANCELLED)) {
        return st;
    }
    struct status *refusal = status_new(
        INVALID, "nobody could log in to the source once it is read-only (%s)", st->message);
    refusal = st->detail != NULL ? status_detail(refusal, "%s", st->detail) : refusal;
    status_free(st);
    return status_hint(
        refusal,
        "If a login trigger has failed, disable it, as with ALTER EVENT TRIGGER %s DISABLE.", name);
}

/* Event triggers can make a statement fail when a switch can no longer be undone. So where there are
 * some, the statement is first tried behind the fence, in the transaction of fence_prepare(). */
static struct status *try_behind_fence(struct migration *m, const char *sql)
{
    bool has_triggers;
    TRY(sql_any(&m->source, &has_triggers,
                "SELECT FROM " EVENT_TRIGGERS " WHERE evtevent <> 'login'"));
    return has_triggers
               ? run_past_writers(m, &m->fencer,
                                  arena_printf(m->a, "SAVEPOINT trial; %s; ROLLBACK TO trial", sql))
               : NULL;
}

struct status *fence_try_lift(struct migration *m)
{
    return try_behind_fence(m, DROP_TRIGGERS);
}

/* Creating or dropping a trigger waits for a vacuum of its table, and writers would queue behind it.
 * This lock conflicts with vacuums, but not with writers. It needs one of these privileges, which the
 * owner may have given up. */
struct status *fence_prepare(struct migration *m)
{
    const char *lock;
    if (m->fencer.conn != NULL) {
        return NULL;
    }
    TRY(sql_text(&m->source, &lock,
                 "SELECT 'LOCK ' || string_agg('ONLY ' || name, ', ')"
                 " || ' IN SHARE UPDATE EXCLUSIVE MODE' FROM " RELATIONS
                 " WHERE relkind IN ('r', 'p')"
                 " AND has_table_privilege(oid, 'UPDATE, DELETE, TRUNCATE')"));
    m->fencer = server_copy(&m->source);
    TRY(server_connect(&m->fencer));
    struct status *st = sql_run(&m->fencer, "BEGIN; SET lock_timeout = '%lds'; %s", m->timeout_s,
                                lock != NULL ? lock : "");
    if (st != NULL && strcmp(st->sqlstate, LOCK_TIMEOUT) == 0) {
        return status_hint(st, "A vacuum or a schema change is running; see pg_stat_activity. One "
                               "that prevents wraparound never yields. Wait, or raise --timeout.");
    }
    return st;
}

/* Dropping a trigger also waits for readers, such as a superuser's pg_dump. */
struct status *fence_await_readers(struct migration *m)
{
    const char *awaited = NULL;
    for (double end_s = clock_seconds() + (double)m->timeout_s;;) {
        SCOPED_ROWS(r);
        TRY(sql_rows(&m->source, &r,
                     "SELECT array_agg(DISTINCT virtualtransaction), min(pid) FROM pg_locks"
                     " WHERE pid IN (SELECT pid FROM " SESSIONS " AND NOT " MAY_END ")"
                     " AND relation IN (SELECT tgrelid FROM pg_trigger"
                     " WHERE tgname = 'sherd_migrate_fence')"
                     " AND coalesce(virtualtransaction = ANY (%s::text[]), true)",
                     sql_literal(m->a, awaited)));
        if (rows_text(&r, 0, 0) == NULL) {
            return NULL;
        }
        if (clock_seconds() > end_s) {
            return status_hint(
                status_new(TIMEOUT,
                           "process %s of the source uses the tables, and the role may "
                           "not end it",
                           rows_text(&r, 0, 1)),
                "End it, or wait for it, and run the command again.");
        }
        awaited = arena_strdup(m->a, rows_text(&r, 0, 0));
        TRY(interruptible_pause(POLL_MS));
    }
}

/* Ends the transaction of fence_prepare(). */
static struct status *commit_on_source(struct migration *m)
{
    TRY(sql_run(&m->fencer, "COMMIT"));
    server_close(&m->fencer);
    return NULL;
}

struct status *fence_raise(struct migration *m, struct server *s)
{
    const char *sql;
    if (!s->is_sherd) {
        const char *sequences;
        TRY(fence_prepare(m));
        TRY(sql_text(s, &sql, "%s", triggers_query));
        TRY(sequences_fence_sql(m, &sequences));
        TRY(run_past_writers(m, &m->fencer,
                             arena_printf(m->a, "%s%s%s%s", trigger_function,
                                          sql != NULL ? sql : "", sequences,
                                          read_only_default(m, "on"))));
        if (m->stage == STAGE_CUTOVER_FENCING) {
            TRY(try_behind_fence(m, arena_printf(m->a, "DROP PUBLICATION %s", m->name)));
            TRY(m->has_way_back ? fence_try_lift(m) : NULL);
        }
        return commit_on_source(m);
    }
    TRY(sql_text(&m->source, &sql,
                 "SELECT 'BEGIN; LOCK ' || string_agg('ONLY ' || name, ', ')"
                 " || ' IN SHARE MODE; COMMIT' FROM " RELATIONS " WHERE " IS_STREAMED));
    TRY(run_past_writers(
        m, s, arena_printf(m->a, "ALTER SUBSCRIPTION %s SET (read_only = true)", m->name)));
    return sql != NULL ? run_past_writers(m, s, sql) : NULL;
}

struct status *fence_exists(struct migration *m, bool *out)
{
    TRY(sql_any(&m->source, out,
                "SELECT WHERE to_regprocedure('sherd_migrate.refuse_write()') IS NOT NULL"));
    return *out ? NULL : sequences_are_saved(m, out);
}

struct status *fence_lift(struct migration *m, struct server *s)
{
    if (s->is_sherd) {
        return stream_unsubscribe(m, &m->source);
    }
    bool exists;
    TRY(fence_exists(m, &exists));
    if (!exists) {
        return NULL;
    }
    const char *sequences;
    TRY(sequences_lift_sql(m, &sequences));
    TRY(fence_prepare(m));
    if (m->sets_read_only) { /* Sessions that began behind the fence have that default. */
        TRY(sql_run(s, "%s", read_only_default(m, "DEFAULT")));
        TRY(fence_end_sessions(s));
    }
    struct status *st =
        run_past_writers(m, &m->fencer, arena_printf(m->a, DROP_TRIGGERS "; %s", sequences));
    if (st != NULL && m->sets_read_only &&
        has_failed(sql_run(s, "%s", read_only_default(m, "on")))) {
        say("WARNING: the source may say that it is writable, but it still refuses writes.");
    }
    return st != NULL ? st : commit_on_source(m);
}

static struct status *check_source_has_fence(struct migration *m)
{
    bool exists;
    TRY(fence_exists(m, &exists));
    if (exists) {
        return NULL;
    }
    return status_hint(
        status_detail(status_new(INVALID, "both the source and the cluster take writes"),
                      "The source has no fence, like a backup from before the cutover."),
        "Keep clients away from the source, and save what they have written there. Then run "
        "\"sherd migrate finish\".");
}

struct status *fence_check(struct migration *m, struct server *s)
{
    const char *gap;
    if (s->is_sherd) {
        TRY(sql_text(s, &gap,
                     "SELECT 'Its subscription is missing or lacks the option read_only.' WHERE NOT"
                     " EXISTS (SELECT FROM sherd_subscriptions WHERE name = '%s' AND read_only)",
                     m->name));
    } else {
        TRY(check_source_has_fence(m));
        TRY(sql_text(s, &gap,
                     "SELECT CASE WHEN oid IN (SELECT tgrelid FROM pg_trigger"
                     " WHERE tgname = 'sherd_migrate_fence') THEN 'Its fence needs ALTER TABLE '"
                     " || name || ' ENABLE ALWAYS TRIGGER sherd_migrate_fence.'"
                     " ELSE 'The table ' || name || ' lacks the trigger sherd_migrate_fence.' END"
                     " FROM " RELATIONS " WHERE " IS_STREAMED " AND oid NOT IN (SELECT tgrelid"
                     " FROM pg_trigger WHERE tgname = 'sherd_migrate_fence' AND tgenabled = 'A')"
                     " UNION ALL SELECT 'Its database lacks default_transaction_read_only.'"
                     " FROM pg_database d WHERE datname = current_database() AND '%d'"
                     " AND NOT " HAS_READ_ONLY_DEFAULT,
                     m->sets_read_only));
    }
    if (gap == NULL) {
        return NULL;
    }
    return status_hint(
        status_detail(status_new(INVALID, "%s is no longer closed to writers", s->title), "%s",
                      gap),
        "Undo that change, and run \"sherd migrate verify\".%s",
        !s->is_sherd && m->has_way_back
            ? " A new table can stay: that command closes it, and adds it to the way back."
            : "");
}

struct status *fence_warn_of_standbys(struct migration *m)
{
    const char *lsn, *behind;
    TRY(sql_text(&m->source, &lsn, "SELECT pg_current_wal_flush_lsn()"));
    for (double end_s = clock_seconds() + STANDBY_WAIT_S;;) {
        TRY(sql_text(&m->source, &behind,
                     "SELECT string_agg(slot_name, ', ') FROM pg_replication_slots"
                     " WHERE slot_type = 'physical' AND restart_lsn < %s",
                     sql_literal(m->a, lsn)));
        if (behind == NULL) {
            return NULL;
        }
        if (clock_seconds() > end_s) {
            break;
        }
        TRY(interruptible_pause(STANDBY_POLL_MS));
    }
    say("WARNING: the standbys of these slots may not have the source's fence yet: %s.\n"
        "If one is promoted before it has caught up, it takes writes. Keep clients away from it.",
        behind);
    return NULL;
}

struct status *fence_end_sessions(struct server *s)
{
    return sql_run(s, "%s", end_sessions);
}

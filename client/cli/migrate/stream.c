/*
 * A stream is a publication and a slot on one server, and a subscription on the other. All three
 * have the migration's name. Both directions use the same statements.
 *
 * Slots are made and dropped here, not by the subscriptions, so that each statement needs only one
 * server. Tables are published one by one, because FOR ALL TABLES needs a superuser.
 */
#include "migrate.h"

#define POLL_MS 10
#define HEALTH_INTERVAL_S 0.5

struct server *other_server(struct migration *m, const struct server *s)
{
    return s->is_sherd ? &m->source : &m->cluster;
}

static const char *mark_table(const struct server *from)
{
    return from->is_sherd ? "sherd_migrate.mark_out" : "sherd_migrate.mark_in";
}

static struct status *has_subscription(struct migration *m, struct server *to, bool *out)
{
    return sql_any(to, out, "SELECT FROM pg_subscription WHERE subname = '%s'", m->name);
}

struct status *stream_publish(struct migration *m, struct server *from)
{
    bool exists;
    const char *tables;
    TRY(sql_any(from, &exists, "SELECT FROM pg_publication WHERE pubname = '%s'", m->name));
    if (exists) {
        return NULL;
    }
    TRY(sql_text(&m->source, &tables,
                 "SELECT coalesce(string_agg(', ONLY ' || name, ''), '') FROM " RELATIONS
                 " WHERE " IS_STREAMED));
    return sql_run(from, "CREATE PUBLICATION %s FOR TABLE %s%s", m->name, mark_table(from), tables);
}

static struct status *drop_slot(struct migration *m, struct server *from)
{
    /* Its sender ends when it notices that the subscriber has gone. */
    for (double end_s = clock_seconds() + 10;;) {
        struct status *st = sql_run(from,
                                    "SELECT pg_drop_replication_slot(slot_name)"
                                    " FROM pg_replication_slots WHERE slot_name = '%s'",
                                    m->name);
        if (st == NULL || strcmp(st->sqlstate, "55006") != 0 || clock_seconds() > end_s) {
            return st;
        }
        status_free(st);
        TRY(interruptible_pause(5 * POLL_MS));
    }
}

struct status *stream_create_slot(struct migration *m, struct server *from)
{
    bool exists;
    TRY(sql_any(from, &exists,
                "SELECT FROM pg_replication_slots"
                " WHERE slot_name = '%s' AND confirmed_flush_lsn IS NOT NULL",
                m->name));
    if (exists) {
        return NULL;
    }
    TRY(drop_slot(m, from)); /* One without a position is left from a node that died. */
    return sql_run(from, "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')", m->name);
}

/* The source stores the password of the way back, so that is one of a role that can do no more than
 * read streams. */
static struct status *way_back_options(struct migration *m, const char **out)
{
    const char *password, *verifier;
    struct server peer = server_copy(&m->cluster);
    TRY(sql_text(&m->cluster, &password, "SELECT gen_random_uuid()"));
    TRY(server_verifier(&m->cluster, password, &verifier));
    TRY(sql_run(&m->cluster,
                "CREATE ROLE %s LOGIN REPLICATION PASSWORD %s; GRANT CONNECT ON DATABASE %s TO %s",
                m->name, sql_literal(m->a, verifier), sql_name(m->a, m->database), m->name));
    server_set(&peer, "user", m->name);
    server_set(&peer, "password", password);
    return server_peer_options(&peer, m->cluster_address, out);
}

struct status *stream_subscribe(struct migration *m, struct server *from, const char *options)
{
    bool exists;
    const char *connection;
    TRY(has_subscription(m, other_server(m, from), &exists));
    if (exists) {
        return NULL;
    }
    TRY(from->is_sherd ? way_back_options(m, &connection)
                       : server_peer_options(from, m->source_address, &connection));
    struct status *st = sql_run(other_server(m, from),
                                "CREATE SUBSCRIPTION %s CONNECTION %s PUBLICATION %s"
                                " WITH (create_slot = false, slot_name = '%s', %s)",
                                m->name, sql_literal(m->a, connection), m->name, m->name, options);
    if (st != NULL && st->hint == NULL) {
        st = status_hint(st, "If %s has another address or CA file there, name them with --%s.",
                         from->title, from->is_sherd ? "cluster-address" : "source-address");
    }
    return st;
}

struct status *stream_disable(struct migration *m, struct server *from)
{
    bool exists;
    TRY(has_subscription(m, other_server(m, from), &exists));
    return exists ? sql_run(other_server(m, from), "ALTER SUBSCRIPTION %s DISABLE", m->name) : NULL;
}

struct status *stream_unsubscribe(struct migration *m, struct server *from)
{
    bool exists;
    struct server *to = other_server(m, from);
    TRY(has_subscription(m, to, &exists));
    if (!exists) {
        return NULL;
    }
    TRY(sql_run(to, "ALTER SUBSCRIPTION %s DISABLE", m->name));
    TRY(sql_run(to, "ALTER SUBSCRIPTION %s SET (slot_name = NONE)", m->name));
    return sql_run(to, "DROP SUBSCRIPTION %s", m->name);
}

struct status *stream_unpublish(struct migration *m, struct server *from)
{
    bool has_role = false;
    TRY(drop_slot(m, from));
    TRY(sql_run(from, "DROP PUBLICATION IF EXISTS %s", m->name));
    if (from->is_sherd) {
        TRY(sql_any(from, &has_role, "SELECT FROM pg_roles WHERE rolname = '%s'", m->name));
    }
    return has_role ? sql_run(from, "DROP OWNED BY %s; DROP ROLE %s", m->name, m->name) : NULL;
}

struct status *stream_resume(struct migration *m, struct server *from)
{
    struct server *to = other_server(m, from);
    bool is_paused = false, is_disabled;
    TRY(stream_check(m, from)); /* ENABLE would make a stopped one accept what has stopped it. */
    if (to->is_sherd) {
        TRY(sql_any(to, &is_paused,
                    "SELECT FROM sherd_subscriptions WHERE name = '%s' AND stop_at IS NOT NULL",
                    m->name));
    }
    if (is_paused) {
        TRY(sql_run(to, "ALTER SUBSCRIPTION %s SET (stop_at = NONE)", m->name));
    }
    TRY(sql_any(to, &is_disabled,
                "SELECT FROM pg_subscription WHERE subname = '%s' AND NOT subenabled", m->name));
    return is_disabled ? sql_run(to, "ALTER SUBSCRIPTION %s ENABLE", m->name) : NULL;
}

struct status *stream_check(struct migration *m, struct server *from)
{
    const char *remedy = from->is_sherd ? "The way back is closed. Run \"sherd migrate finish\"."
                                        : "Run \"sherd migrate abort\", and start again.";
    bool is_kept;
    TRY(sql_any(from, &is_kept,
                "SELECT FROM pg_replication_slots"
                " WHERE slot_name = '%s' AND wal_status IS DISTINCT FROM 'lost'",
                m->name));
    if (!is_kept) {
        return status_hint(
            status_new(INVALID, "%s has lost the replication slot %s", from->title, m->name), "%s",
            remedy);
    }
    if (from->is_sherd) {
        return NULL; /* PostgreSQL tells the errors of a subscription only to its log. */
    }
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT error, error_detail, error_hint FROM sherd_subscriptions"
                 " WHERE name = '%s' AND state = 'stopped'",
                 m->name));
    if (r.count == 0) {
        return NULL;
    }
    TRY(schema_check_source(m));
    struct status *st = status_new(INVALID, "the stream has stopped: %s", rows_text(&r, 0, 0));
    st = rows_text(&r, 0, 1) != NULL ? status_detail(st, "%s", rows_text(&r, 0, 1)) : st;
    return status_hint(st, "%s", rows_text(&r, 0, 2) != NULL ? rows_text(&r, 0, 2) : remedy);
}

/* Also fails if the stream cannot go on. */
static struct status *show_backlog(struct migration *m, struct server *from, const char *goal,
                                   struct progress *progress, double *backlog_max)
{
    SCOPED_ROWS(r);
    TRY(stream_check(m, from));
    TRY(sql_rows(from, &r,
                 "SELECT pg_wal_lsn_diff(%s, confirmed_flush_lsn), active"
                 " FROM pg_replication_slots WHERE slot_name = '%s'",
                 goal, m->name));
    if (r.count > 0) {
        double backlog = rows_number(&r, 0, 0);
        *backlog_max = backlog > *backlog_max ? backlog : *backlog_max;
        progress_show(progress, 1 - backlog / *backlog_max,
                      rows_true(&r, 0, 1) ? "" : "the subscription is not connected");
    }
    return NULL;
}

struct status *stream_drain(struct migration *m, struct server *from, long timeout_s)
{
    struct progress progress = {.label = "Catching up"};
    const char *mark, *goal;
    double start_s = clock_seconds(), checked_s = start_s, backlog_max = 1;
    TRY(sql_text(from, &mark,
                 "INSERT INTO %s VALUES ('%s', gen_random_uuid())"
                 " ON CONFLICT (migration) DO UPDATE SET mark = excluded.mark RETURNING mark",
                 mark_table(from), m->name));
    TRY(sql_text(from, &goal, "SELECT pg_current_wal_lsn()"));
    mark = sql_literal(m->a, mark);
    goal = sql_literal(m->a, goal);
    for (;;) {
        bool has_arrived;
        TRY(sql_any(other_server(m, from), &has_arrived, "SELECT FROM %s WHERE mark = %s",
                    mark_table(from), mark));
        if (has_arrived) {
            return NULL;
        }
        if (clock_seconds() - checked_s > HEALTH_INTERVAL_S) {
            TRY(show_backlog(m, from, goal, &progress, &backlog_max));
            checked_s = clock_seconds();
        }
        if (timeout_s > 0 && clock_seconds() - start_s > (double)timeout_s) {
            return status_hint(
                status_new(TIMEOUT, "%s has not caught up within %ld s",
                           other_server(m, from)->title, timeout_s),
                "See \"sherd migrate status\" and the log of %s, or raise --timeout.",
                other_server(m, from)->title);
        }
        TRY(interruptible_pause(POLL_MS));
    }
}

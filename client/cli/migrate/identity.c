/*
 * Whether the two databases are the ones that the migration has connected. A dump or a backup of either
 * has the schema sherd_migrate too, and a command on such a copy would end the original's streams.
 */
#include "migrate.h"

#define NOTICE_LOSS_MS 1500

/* Standbys, physical backups and pg_upgrade keep the OIDs of tables. A restored dump cannot have both,
 * because it creates the primary key of the first table only after the second table. */
#define MARK_OIDS                                                                                  \
    "ARRAY['sherd_migrate.mark_in'::regclass::oid, 'sherd_migrate.mark_out'::regclass::oid]"

struct status *identity_create(struct migration *m)
{
    return sql_run(&m->source,
                   "CREATE SCHEMA sherd_migrate;" MARK_TABLES
                   "INSERT INTO sherd_migrate.mark_in VALUES ('%s');"
                   "DO $$ BEGIN EXECUTE $view$CREATE VIEW sherd_migrate.original AS SELECT"
                   " WHERE " MARK_OIDS " = $view$ || quote_literal(" MARK_OIDS "); END $$",
                   m->name);
}

struct status *identity_hand_over_sql(struct migration *m, const char *object, const char **out)
{
    return sql_text(&m->source, out,
                    "SELECT coalesce(max('ALTER %s OWNER TO ' || nspowner::regrole), '')"
                    " FROM pg_namespace WHERE nspname = 'sherd_migrate'"
                    " AND pg_get_userbyid(nspowner) <> current_user AND pg_has_role(nspowner, '%s')"
                    " AND has_database_privilege(nspowner, current_database(), 'CREATE')",
                    object, server_major(&m->source) >= 16 ? "SET" : "MEMBER");
}

struct status *identity_is_copy(struct migration *m, bool *out)
{
    bool has_view, is_original = true; /* Release 0.9.1 has made no such view. */
    TRY(sql_any(&m->source, &has_view,
                "SELECT WHERE to_regclass('sherd_migrate.original') IS NOT NULL"));
    if (has_view) {
        TRY(sql_any(&m->source, &is_original, "TABLE sherd_migrate.original"));
    }
    TRY(sql_any(
        &m->source, out, /* CREATE DATABASE ... TEMPLATE keeps the OIDs. */
        "SELECT 1 FROM pg_replication_slots WHERE slot_name = '%s'"
        " AND database <> current_database() UNION ALL SELECT 1 FROM pg_subscription"
        " WHERE subname = '%s' AND subenabled AND NOT " IS_SUBSCRIPTION_HERE
        " EXCEPT SELECT 1 FROM pg_subscription WHERE subname = '%s' AND " IS_SUBSCRIPTION_HERE
        " EXCEPT SELECT 1 FROM pg_replication_slots WHERE slot_name = '%s'"
        " AND database = current_database()",
        m->name, m->name, m->name, m->name));
    *out |= !is_original;
    return NULL;
}

static struct status *check_is_original(struct migration *m)
{
    const char *original;
    TRY(sql_text(&m->cluster, &original,
                 "SELECT name FROM (SELECT database::text FROM pg_replication_slots"
                 " WHERE slot_name = '%s' UNION SELECT datname::text FROM pg_subscription"
                 " JOIN pg_database d ON d.oid = subdbid WHERE subname = '%s') o (name)"
                 " WHERE name <> current_database()",
                 m->name, m->name));
    if (original == NULL) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID, "the database %s is a copy of %s, which has the migration",
                   sql_name(m->a, m->database), sql_name(m->a, original)),
        "Name that one with --to. If the copy has replaced it, do not go back, because the source "
        "has the rows of that one: end the migration there. In the copy, you can run DROP SCHEMA "
        "sherd_migrate CASCADE.");
}

/* The source is at one end of a stream whose other end is not here. */
static struct status *check_no_other_cluster(struct migration *m)
{
    bool is_taken;
    SCOPED_ROWS(here);
    TRY(sql_rows(&m->cluster, &here,
                 "SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '%s'),"
                 " EXISTS (SELECT FROM sherd_subscriptions WHERE name = '%s'"
                 " AND (state <> 'disabled' OR applied_lsn IS NOT NULL))",
                 m->name, m->name));
    TRY(sql_any(&m->source, &is_taken,
                "SELECT FROM pg_stat_subscription WHERE subname = '%s' AND received_lsn IS NOT NULL"
                " AND NOT '%d' UNION ALL SELECT FROM pg_replication_slots WHERE slot_name = '%s'"
                " AND active AND NOT '%d'",
                m->name, rows_true(&here, 0, 0), m->name, rows_true(&here, 0, 1)));
    if (!is_taken) {
        return NULL;
    }
    return status_hint(
        status_new(INVALID,
                   "the database %s is a copy, and the source is connected to the original",
                   sql_name(m->a, m->database)),
        "Name that cluster with --to. In the copy, you can run DROP SCHEMA sherd_migrate CASCADE.");
}

/* A former primary from before the cutover has no subscription, while the real source reads the slot. */
static struct status *check_no_other_source(struct migration *m)
{
    bool is_subscribed, is_read;
    TRY(stream_has_subscription(m, &m->source, &is_subscribed));
    TRY(stream_is_read(m, &m->cluster, &is_read));
    if (is_subscribed || !is_read) {
        return NULL;
    }
    return status_hint(status_new(INVALID, "another server than this source reads the way back"),
                       "Check the URL. If two servers are primaries, stop the former one.");
}

/* Until a cutover is complete, the source has a fence only in its pause, and then has its publication. */
static struct status *check_source_is_open(struct migration *m)
{
    bool is_closed;
    TRY(sql_any(&m->source, &is_closed,
                "SELECT WHERE to_regprocedure('sherd_migrate.refuse_write()') IS NOT NULL AND NOT"
                " EXISTS (SELECT FROM pg_publication WHERE pubname = '%s' AND '%d')",
                m->name, m->stage == STAGE_CUTOVER_FENCING));
    if (!is_closed) {
        return NULL;
    }
    return status_hint(
        status_detail(status_new(INVALID,
                                 "the source refuses writes, but they have not moved to %s",
                                 sql_name(m->a, m->database)),
                      "One of the two was restored from a backup, or is a standby that lagged."),
        "If the database that has taken the latest writes is lost, run \"sherd migrate reopen\" "
        "and then \"sherd migrate abort\".");
}

/* The source has the migration's name from the end of PREPARING until it is aborted. */
static struct status *check_source(struct migration *m)
{
    bool has_schema, is_copy = false,
                     is_ours = m->stage == STAGE_PREPARING || m->stage == STAGE_ABORTING;
    TRY(sql_any(&m->source, &has_schema,
                "SELECT FROM pg_namespace WHERE nspname = 'sherd_migrate'"));
    if (has_schema) {
        SCOPED_ROWS(r);
        TRY(sql_rows(&m->source, &r,
                     "SELECT mark ~ '^reopen' FROM sherd_migrate.mark_in WHERE migration = '%s'",
                     m->name));
        is_ours = r.count > 0;
        m->is_reopened = is_ours && rows_true(&r, 0, 0);
    }
    if (is_ours) {
        TRY(identity_is_copy(m, &is_copy));
    }
    if (!is_ours || is_copy) {
        return status_hint(status_new(INVALID, "the database %s is migrated from another source%s",
                                      sql_name(m->a, m->database),
                                      is_copy ? ", of which this one is a copy" : ""),
                           "Check the URL. If that source is gone, run \"sherd migrate abort\" or "
                           "\"sherd migrate finish\" with --without-source.");
    }
    if (m->stage == STAGE_FOLLOWING || m->stage == STAGE_MOVED) {
        TRY(check_no_other_cluster(m));
    }
    if (m->stage == STAGE_MOVED && !m->is_reopened) {
        TRY(check_no_other_source(m));
    }
    return m->stage <= STAGE_CUTOVER_FENCING && !m->is_reopened ? check_source_is_open(m) : NULL;
}

/* Of a list with commas, as in libpq's options. A single item stands for all. */
static const char *list_item(struct arena *a, const char *list, int index)
{
    for (; list != NULL && index > 0 && strchr(list, ',') != NULL; index--) {
        list = strchr(list, ',') + 1;
    }
    return list != NULL ? arena_strndup(a, list, strcspn(list, ",")) : NULL;
}

/* libpq takes the first primary of a list, which may be a former one. A host that cannot be asked
 * does not stop the command, because after a failover that is the usual case. */
struct status *identity_check_primary(struct migration *m)
{
    static const char *const keys[] = {"host", "hostaddr", "port"};
    const char *started, *hosts = server_get(&m->source, "host");
    if (hosts == NULL || strchr(hosts, ',') == NULL) {
        return NULL;
    }
    TRY(sql_text(&m->source, &started,
                 "SELECT pg_postmaster_start_time() WHERE NOT pg_is_in_recovery()"));
    for (int i = 0; started != NULL && hosts != NULL; i++, hosts = strchr(hosts + 1, ',')) {
        bool is_another = false;
        SCOPED_COPY(other, &m->source);
        for (size_t k = 0; k < sizeof(keys) / sizeof(keys[0]); k++) {
            server_set(&other, keys[k], list_item(m->a, server_get(&m->source, keys[k]), i));
        }
        server_set(&other, "target_session_attrs", "any");
        server_set(&other, "connect_timeout", "2");
        if (has_failed(server_connect(&other))) {
            TRY(interruptible_pause(0));
            const char *port = server_get(&other, "port");
            say("Warning: the source's host %s%s%s does not accept a connection. Make sure that it "
                "is not running as a second primary.",
                server_get(&other, "host"), port != NULL ? ":" : "", port != NULL ? port : "");
            continue;
        }
        TRY(sql_any(&other, &is_another,
                    "SELECT WHERE NOT pg_is_in_recovery() AND pg_postmaster_start_time() <> %s",
                    sql_literal(m->a, started)));
        if (is_another) {
            return status_hint(status_new(INVALID, "two hosts of the source's URL are primaries"),
                               "Stop the former primary, and save the commits that only it has.");
        }
    }
    return NULL;
}

struct status *identity_check(struct migration *m)
{
    bool is_standby;
    TRY(check_is_original(m));
    if (m->is_without_source) {
        return NULL;
    }
    TRY(sql_any(&m->source, &is_standby, "SELECT WHERE pg_is_in_recovery()"));
    if (is_standby) {
        return status_hint(status_new(INVALID, "the source is a standby"),
                           "Give the URL of the primary, or one that lists both hosts.");
    }
    return check_source(m);
}

/* After a failover the former primary may still answer. The cluster needs a moment to notice that it
 * has lost a connection, so this looks twice. It notices nothing while it waits for a lock. */
struct status *identity_check_reader(struct migration *m)
{
    for (int look = 0; look < 2; look++) {
        bool is_following, is_read;
        TRY(interruptible_pause(look * NOTICE_LOSS_MS));
        TRY(sql_any(&m->cluster, &is_following,
                    "SELECT FROM sherd_subscriptions JOIN pg_stat_subscription ON subname = name"
                    " WHERE name = '%s' AND state = 'following'"
                    " AND cardinality(pg_blocking_pids(pid)) = 0",
                    m->name));
        TRY(stream_is_read(m, &m->source, &is_read));
        if (!is_following || is_read) {
            return NULL;
        }
    }
    return status_hint(status_new(INVALID, "the cluster follows another server than this source"),
                       "If a node has just died, try again in half a minute. Otherwise check the "
                       "URL. If two servers are primaries, stop the former one. If the "
                       "primary has a new address, run \"sherd migrate start\" with it.");
}

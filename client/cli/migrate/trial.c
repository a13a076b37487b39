/*
 * Trials that leave nothing behind: the scratch database, and the trial of the way back.
 *
 * Before the start, everything that a trial makes has one name, which follows from the source and the
 * target. So the next command removes what a killed one has left. On the source, such a trial is
 * known by its unlogged tables, which no publication of the user's sends.
 */
#include "migrate.h"

#define TRIAL_PREFIX "sherd_migrate_trial_"

static struct status *trial_name(struct migration *m, const char **out)
{
    return sql_text(&m->source, out,
                    "SELECT '" TRIAL_PREFIX "' || left(md5(concat_ws(' ', inet_server_addr(),"
                    " inet_server_port(), current_database(), %s)), 12)",
                    sql_literal(m->a, m->database));
}

/* The name of a locale loses its encoding, because sherd knows only those of UTF-8. */
struct status *trial_enter(struct migration *m)
{
    const char *name, *locale;
    bool is_unknown;
    TRY(trial_name(m, &name));
    TRY(sql_text(
        &m->source, &locale, "%s",
        "SELECT CASE j ->> 'datlocprovider' WHEN 'i' THEN format('LOCALE_PROVIDER icu"
        " ICU_LOCALE %L', coalesce(j ->> 'datlocale', j ->> 'daticulocale'))"
        " WHEN 'b' THEN format('LOCALE %L', j ->> 'datlocale')"
        " ELSE format('LC_COLLATE %L LC_CTYPE %L', regexp_replace(datcollate, codeset, ''),"
        " regexp_replace(datctype, codeset, '')) END FROM pg_database d, to_jsonb(d) j,"
        " CAST('(?i)[.](?!utf-?8).*|@euro$' AS text) codeset WHERE datname = current_database()"));
    TRY(sql_run(&m->cluster, "CREATE DATABASE %s %s", name, locale));
    TRY(sql_any(&m->cluster, &is_unknown,
                "SELECT FROM pg_database WHERE datname = '%s' AND datcollate = 'C.UTF-8'"
                " AND %s ~ '^LC_COLLATE ''(?!C[.''])'",
                name, sql_literal(m->a, locale)));
    if (is_unknown) {
        say("sherd does not know %s, so the cluster will sort text by its bytes. To choose "
            "another\nlocale, create the database there before the start.",
            locale);
    }
    server_set(&m->cluster, "dbname", name);
    return server_connect(&m->cluster);
}

struct status *trial_keep(struct migration *m, bool is_empty)
{
    const char *name = server_get(&m->cluster, "dbname");
    server_set(&m->cluster, "dbname", "template1");
    TRY(server_connect(&m->cluster));
    if (is_empty) {
        TRY(sql_run(&m->cluster, "ALTER DATABASE %s SET default_transaction_read_only = on", name));
    }
    TRY(sql_run(&m->cluster, "ALTER DATABASE %s RENAME TO %s", name, sql_name(m->a, m->database)));
    return cluster_connect(m);
}

/* A `start` that has ended just before trial_keep() has left its subscription there. */
static struct status *drop_scratch_database(struct migration *m)
{
    const char *subscription;
    TRY(sql_text(&m->cluster, &subscription,
                 "SELECT quote_ident(subname) FROM pg_subscription"
                 " JOIN pg_database d ON d.oid = subdbid WHERE datname = '%s'",
                 m->name));
    if (subscription != NULL) {
        SCOPED_COPY(scratch, &m->cluster);
        server_set(&scratch, "dbname", m->name);
        TRY(server_connect(&scratch));
        TRY(sql_run(&scratch, "ALTER SUBSCRIPTION %s SET (slot_name = NONE); DROP SUBSCRIPTION %s",
                    subscription, subscription));
    }
    TRY(stream_drop_slot(m, &m->cluster));
    TRY(sql_run(&m->cluster, "ALTER DATABASE %s IS_TEMPLATE false", m->name));
    return sql_run(&m->cluster, "DROP DATABASE %s WITH (FORCE)", m->name);
}

struct status *trial_remove(struct migration *m)
{
    bool has_schema, has_database;
    TRY(sql_text(&m->source, &m->name,
                 "SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid"
                 " WHERE datname = current_database() AND subname ~ '^" TRIAL_PREFIX
                 "[0-9a-f]+$'"));
    if (m->name != NULL) {
        TRY(stream_unsubscribe(m, &m->cluster));
    }
    TRY(sql_any(&m->source, &has_schema,
                "SELECT FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace"
                " WHERE nspname = 'sherd_migrate' AND relname = 'mark_out'"
                " AND relpersistence = 'u'"));
    if (has_schema) {
        TRY(sql_run(&m->source, "DROP SCHEMA sherd_migrate CASCADE"));
    }
    TRY(trial_name(m, &m->name));
    TRY(sql_any(&m->cluster, &has_database, "SELECT FROM pg_database WHERE datname = '%s'",
                m->name));
    if (has_database) {
        TRY(drop_scratch_database(m));
    }
    bool has_role;
    TRY(sql_any(&m->cluster, &has_role, "SELECT FROM pg_roles WHERE rolname = '%s'", m->name));
    return has_role ? sql_run(&m->cluster, "DROP ROLE %s", m->name) : NULL;
}

static struct status *leave_and_remove(struct migration *m)
{
    if (!server_is_usable(&m->source)) {
        TRY(server_connect(&m->source));
        TRY(state_lock_source(m));
    }
    TRY(cluster_connect(m));
    return trial_remove(m);
}

struct status *trial_end(struct migration *m, struct status *st)
{
    struct status *remove_st = leave_and_remove(m);
    if (st == NULL) {
        return remove_st;
    }
    if (remove_st != NULL) {
        say("The next check or start removes what this one has left (%s).", remove_st->message);
    }
    (void)has_failed(remove_st);
    return st;
}

/* Both tables begin empty. A failed trial may have left a row in one of them only. */
static struct status *empty_marks(struct migration *m)
{
    if (m->stage != STAGE_NONE) {
        TRY(sql_run(&m->source, "DELETE FROM sherd_migrate.mark_out"));
        return sql_run(&m->cluster, "DELETE FROM sherd_migrate.mark_out");
    }
    TRY(trial_name(m, &m->name));
    TRY(sql_run(&m->source, "CREATE SCHEMA sherd_migrate;" MARK_TABLES
                            "ALTER TABLE sherd_migrate.mark_out SET UNLOGGED"));
    return sql_run(&m->cluster, "CREATE SCHEMA sherd_migrate;" MARK_TABLES);
}

struct status *trial_of_way_back(struct migration *m)
{
    TRY(empty_marks(m));
    TRY(sql_run(&m->cluster, "CREATE PUBLICATION %s FOR TABLE sherd_migrate.mark_out", m->name));
    TRY(stream_subscribe(m, &m->cluster, "copy_data = false"));
    TRY(stream_create_slot(m, &m->cluster));
    TRY(stream_resume(m, &m->cluster));
    TRY(stream_drain(m, &m->cluster, m->timeout_s));
    TRY(stream_unsubscribe(m, &m->cluster));
    return stream_unpublish(m, &m->cluster);
}

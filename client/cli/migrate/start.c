/* sherd migrate start: creates the schema, subscribes to the source, waits for the copy, and builds
 * the indexes. The copy runs in the cluster, and goes on without this command. */
#include "migrate.h"

#define POLL_MS 200

static struct status *create_database(struct migration *m)
{
    const char *locale;
    TRY(sql_text(&m->source, &locale, "%s",
                 "SELECT CASE j ->> 'datlocprovider' WHEN 'i' THEN format('LOCALE_PROVIDER icu"
                 " ICU_LOCALE %L', coalesce(j ->> 'datlocale', j ->> 'daticulocale'))"
                 " WHEN 'b' THEN format('LOCALE %L', j ->> 'datlocale')"
                 " ELSE format('LC_COLLATE %L LC_CTYPE %L', datcollate, datctype) END"
                 " FROM pg_database d, to_jsonb(d) j WHERE datname = current_database()"));
    TRY(sql_run(&m->cluster, "CREATE DATABASE %s %s", sql_name(m->a, m->database), locale));
    return cluster_connect(m);
}

/* One transaction makes the roles, the schema and the state. */
static struct status *create_schema(struct migration *m)
{
    SCOPED_FINDINGS(f);
    TRY(check_servers(m, &f));
    if (f.count[SEVERITY_BLOCKS] == 0 && (m->is_partial || f.count[SEVERITY_LEFT_OUT] == 0)) {
        if (!m->has_database) {
            TRY(create_database(m));
        }
        TRY(sql_run(&m->cluster, "BEGIN"));
        TRY(schema_load(m, &f));
    }
    findings_print(&f);
    TRY(findings_verdict(&f, m->is_partial));
    TRY(sql_run(&m->cluster, "COMMIT"));
    m->stage = STAGE_PREPARING;
    say("Created the roles and tables in the database %s.", sql_name(m->a, m->database));
    return NULL;
}

static struct status *subscribe(struct migration *m)
{
    bool has_schema;
    TRY(schema_check_source(m));
    TRY(sql_any(&m->source, &has_schema,
                "SELECT FROM pg_namespace WHERE nspname = 'sherd_migrate'"));
    if (!has_schema) {
        TRY(sql_run(&m->source,
                    "CREATE SCHEMA sherd_migrate;" MARK_TABLES
                    "INSERT INTO sherd_migrate.mark_in VALUES ('%s')",
                    m->name));
    }
    TRY(stream_publish(m, &m->source));
    say("Creating a replication slot. This waits for the source's open transactions.");
    TRY(stream_create_slot(m, &m->source));
    TRY(stream_subscribe(m, &m->source, "read_only = true"));
    return state_save(m, STAGE_COPYING);
}

struct status *start_copy_progress(struct migration *m, struct copy_progress *out)
{
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT sum(weight * CASE state WHEN 'ready' THEN 100 ELSE percent END)"
                 " / sum(weight * 100), count(*) FILTER (WHERE state = 'ready'), count(*),"
                 " sum(rows_copied), (SELECT error FROM sherd_subscriptions WHERE name = '%s')"
                 " FROM (SELECT *, greatest(rows_estimated, rows_copied, 1)::float8 AS weight"
                 " FROM sherd_subscription_tables WHERE subscription = '%s') t",
                 m->name, m->name));
    double ready = rows_number(&r, 0, 1), tables = rows_number(&r, 0, 2);
    out->fraction = rows_number(&r, 0, 0);
    out->is_done = tables > 0 && ready == tables;
    if (rows_text(&r, 0, 4) != NULL) {
        (void)snprintf(out->note, sizeof(out->note), "retrying: %s", rows_text(&r, 0, 4));
    } else {
        (void)snprintf(out->note, sizeof(out->note), "%.0f rows", rows_number(&r, 0, 3));
    }
    return NULL;
}

static struct status *wait_for_copy(struct migration *m)
{
    struct progress progress = {.label = "Copying"};
    for (;;) {
        struct copy_progress copy;
        TRY(stream_check(m, &m->source));
        TRY(start_copy_progress(m, &copy));
        if (copy.is_done) {
            say("Copied %s.", copy.note);
            return NULL;
        }
        progress_show(&progress, copy.fraction, copy.note);
        TRY(interruptible_pause(POLL_MS));
    }
}

/* A step is deleted by the transaction that runs it. They would block the subscription, and could
 * deadlock with it, so it rests meanwhile. */
static struct status *run_late_steps(struct migration *m)
{
    struct progress progress = {.label = "Indexes and constraints"};
    SCOPED_ROWS(steps);
    TRY(sql_rows(&m->cluster, &steps, "SELECT * FROM sherd_migrate.steps ORDER BY position"));
    if (steps.count > 0) {
        TRY(stream_disable(m, &m->source));
    }
    for (int i = 0; i < steps.count; i++) {
        bool is_due;
        progress_show(&progress, (double)i / steps.count, rows_text(&steps, i, 1));
        TRY(sql_any(&m->cluster, &is_due,
                    "BEGIN; DELETE FROM sherd_migrate.steps WHERE position = %s RETURNING 1",
                    rows_text(&steps, i, 0)));
        TRY(status_wrap(sql_run(&m->cluster, "%s; COMMIT", is_due ? rows_text(&steps, i, 2) : ""),
                        "%s", rows_text(&steps, i, 1)));
    }
    return stream_resume(m, &m->source);
}

static struct status *print_isolation(struct migration *m)
{
    const char *level;
    SCOPED_COPY(fresh, &m->cluster);
    TRY(server_connect(&fresh));
    TRY(sql_text(&fresh, &level,
                 "RESET default_transaction_isolation; SHOW default_transaction_isolation"));
    if (level != NULL && strcmp(level, "serializable") != 0) {
        say("The default isolation level is %s, as on the source. For strict serializability, run\n"
            "  ALTER DATABASE %s RESET default_transaction_isolation;",
            level, sql_name(m->a, m->database));
    }
    return NULL;
}

struct status *migrate_start(struct migration *m)
{
    if (m->stage > STAGE_FOLLOWING) {
        return state_refusal(m);
    }
    if (m->stage == STAGE_NONE) {
        TRY(create_schema(m));
    }
    if (m->stage == STAGE_PREPARING) {
        TRY(subscribe(m));
    }
    TRY(schema_check_source(m));
    TRY(stream_resume(m, &m->source));
    if (m->stage == STAGE_COPYING) {
        TRY(wait_for_copy(m));
        /* Tables may have been copied at different times. After a mark they are consistent. */
        TRY(stream_drain(m, &m->source, 0));
        TRY(schema_check_source(m));
        TRY(run_late_steps(m));
        TRY(state_save(m, STAGE_FOLLOWING));
    }
    TRY(stream_drain(m, &m->source, 0));
    say("The cluster follows the source. Its tables refuse other writers until the cutover.");
    TRY(print_isolation(m));
    state_print_next(m);
    return NULL;
}

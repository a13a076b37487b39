/* The state of a migration, which is one row in the cluster's database, and sherd migrate status. */
#include "migrate.h"

#define LOCK_WAIT_S 10
#define RATE_SAMPLE_MS 1500

static const struct {
    const char *name, *meaning, *next;
} stages[] = {
    [STAGE_NONE] = {"none", "no migration has been started", "run \"sherd migrate start\""},
    [STAGE_PREPARING] = {"preparing", "the tables exist, but the copy has not begun",
                         "run \"sherd migrate start\" again"},
    [STAGE_COPYING] = {"copying", "the rows are being copied and indexed",
                       "let \"sherd migrate start\" run to its end, or run it again"},
    [STAGE_FOLLOWING] = {"following", "writes go to the source, and the cluster follows",
                         "run \"sherd migrate verify\" and \"sherd migrate cutover\", or "
                         "\"sherd migrate abort\" to stay on the source"},
    [STAGE_CUTOVER_FENCING] = {"cutover fencing", "a cutover has begun; writes may be stopped",
                               "run \"sherd migrate cutover\" again, or \"sherd migrate abort\""},
    [STAGE_CUTOVER_OPENING] = {"cutover opening", "a cutover has closed the source to writes",
                               "run \"sherd migrate cutover\" again"},
    [STAGE_MOVED] = {"moved", "writes go to the cluster",
                     "run \"sherd migrate finish\" when you are sure, or \"sherd migrate back\""},
    [STAGE_BACK_FENCING] = {"back fencing", "the way back has begun; writes may be stopped",
                            "run \"sherd migrate back\" again"},
    [STAGE_BACK_OPENING] = {"back opening", "the way back has closed the cluster to writes",
                            "run \"sherd migrate back\" again"},
    [STAGE_ABORTING] = {"aborting", "the migration is being aborted",
                        "run \"sherd migrate abort\" again"},
    [STAGE_FINISHING] = {"finishing", "the migration is being finished",
                         "run \"sherd migrate finish\" again"},
};

static const char *next_step(const struct migration *m)
{
    return m->stage == STAGE_MOVED && !m->has_way_back
               ? "run \"sherd migrate finish\"; the cutover has left no way back"
               : stages[m->stage].next;
}

void state_print_next(const struct migration *m)
{
    say("Next: %s.", next_step(m));
}

struct status *state_refusal(const struct migration *m)
{
    return status_hint(status_new(INVALID, "this command does not apply at this stage: %s",
                                  stages[m->stage].meaning),
                       "Next, %s.", next_step(m));
}

struct status *cluster_connect(struct migration *m)
{
    server_set(&m->cluster, "dbname", m->database);
    struct status *st = server_connect(&m->cluster);
    m->has_database = st == NULL;
    if (st == NULL) {
        return NULL;
    }
    /* libpq does not tell the SQLSTATE of a failed connection. */
    bool exists = true;
    server_set(&m->cluster, "dbname", "template1");
    if (status_consume(server_connect(&m->cluster)) ||
        status_consume(sql_any(&m->cluster, &exists, "SELECT FROM pg_database WHERE datname = %s",
                               sql_literal(m->a, m->database))) ||
        exists) {
        return st;
    }
    status_free(st);
    return NULL;
}

struct status *state_create(struct migration *m)
{
    TRY(sql_text(&m->cluster, &m->name,
                 "SELECT 'sherd_migrate_' || left(md5(gen_random_uuid()::text), 12)"));
    TRY(sql_any(&m->source, &m->sets_read_only,
                "SELECT FROM pg_database d WHERE datname = current_database()"
                " AND pg_has_role(datdba, 'USAGE') AND NOT EXISTS (SELECT FROM pg_db_role_setting,"
                " unnest(setconfig) c WHERE setdatabase = d.oid AND setrole = 0"
                " AND c ~ '^default_transaction_read_only=')"));
    m->turn = "0";
    return sql_run(
        &m->cluster,
        "CREATE SCHEMA sherd_migrate;" MARK_TABLES
        "CREATE TABLE sherd_migrate.steps (position int PRIMARY KEY, label text, sql text);"
        "CREATE TABLE sherd_migrate.state (name text PRIMARY KEY, stage text, turn bigint,"
        " objects text, sets_read_only bool, has_way_back bool, source_address text);"
        "INSERT INTO sherd_migrate.state VALUES ('%s', '%s', 0, %s, '%d', false)",
        m->name, stages[STAGE_PREPARING].name, sql_literal(m->a, m->objects), m->sets_read_only);
}

/* The lock is on the source, where it ends with the connection. */
static struct status *lock_source(struct migration *m)
{
    struct status *st = sql_run(
        &m->source,
        "SET LOCAL lock_timeout = '%ds'; SELECT pg_advisory_lock(hashtext('sherd migrate'), 0)",
        LOCK_WAIT_S);
    if (st == NULL || strcmp(st->sqlstate, "55P03") != 0) {
        return st;
    }
    status_free(st);
    return status_hint(status_new(INVALID, "another sherd migrate is working on this source"),
                       "Wait for it. Its sessions have the application name \"sherd migrate\".");
}

/* The source has the migration's name from the end of PREPARING until it is aborted. */
static struct status *check_identity(struct migration *m)
{
    bool has_schema, is_ours = m->stage == STAGE_PREPARING || m->stage == STAGE_ABORTING;
    TRY(sql_any(&m->source, &has_schema,
                "SELECT FROM pg_namespace WHERE nspname = 'sherd_migrate'"));
    if (has_schema) {
        TRY(sql_any(&m->source, &is_ours,
                    "SELECT FROM sherd_migrate.mark_in WHERE migration = '%s'", m->name));
    }
    if (!is_ours) {
        return status_hint(status_new(INVALID, "the database %s is migrated from another source",
                                      sql_name(m->a, m->database)),
                           "Check the URL. If that source is gone, run \"sherd migrate abort\" or "
                           "\"sherd migrate finish\" with --without-source.");
    }
    return NULL;
}

static struct status *read_state(struct migration *m)
{
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT name, stage, objects, sets_read_only, has_way_back, source_address"
                 " FROM sherd_migrate.state WHERE name ~ '^sherd_migrate_[0-9a-f]+$'"
                 " AND stage IS NOT NULL AND objects IS NOT NULL"));
    for (size_t i = 1; r.count == 1 && i < sizeof(stages) / sizeof(stages[0]); i++) {
        if (strcmp(stages[i].name, rows_text(&r, 0, 1)) == 0) {
            m->stage = (enum stage)i;
        }
    }
    if (m->stage == STAGE_NONE) {
        return status_new(INVALID, "the table sherd_migrate.state holds no valid state");
    }
    m->name = arena_strdup(m->a, rows_text(&r, 0, 0));
    m->objects = arena_strdup(m->a, rows_text(&r, 0, 2));
    m->sets_read_only = rows_true(&r, 0, 3);
    m->has_way_back = rows_true(&r, 0, 4);
    if (m->source_address == NULL && rows_text(&r, 0, 5) != NULL) {
        m->source_address = arena_strdup(m->a, rows_text(&r, 0, 5));
    }
    return NULL;
}

struct status *state_load(struct migration *m, bool takes_turn)
{
    bool exists = false;
    m->stage = STAGE_NONE;
    if (takes_turn && !m->is_without_source) {
        TRY(lock_source(m));
    }
    if (m->has_database) {
        TRY(sql_any(&m->cluster, &exists,
                    "SELECT WHERE to_regclass('sherd_migrate.state') IS NOT NULL"));
    }
    if (!exists) {
        return NULL;
    }
    TRY(read_state(m));
    if (!m->is_without_source) {
        TRY(check_identity(m));
    }
    if (!takes_turn) {
        return NULL;
    }
    TRY(sql_text(&m->cluster, &m->turn,
                 "UPDATE sherd_migrate.state SET turn = turn + 1 RETURNING turn"));
    return read_state(m);
}

struct status *state_save(struct migration *m, enum stage stage)
{
    bool is_saved;
    TRY(sql_any(&m->cluster, &is_saved,
                "UPDATE sherd_migrate.state SET stage = '%s', has_way_back = '%d', objects = %s,"
                " source_address = %s WHERE turn = %s RETURNING 1",
                stages[stage].name, m->has_way_back, sql_literal(m->a, m->objects),
                sql_literal(m->a, m->source_address), m->turn));
    if (!is_saved) {
        return status_new(INVALID, "another sherd migrate has taken over");
    }
    m->stage = stage;
    return NULL;
}

/* ---- status ---- */

static struct status *print_copy(struct migration *m)
{
    struct progress progress = {0};
    struct copy_progress copy;
    char bar[96];
    TRY(start_copy_progress(m, &copy));
    progress_format(&progress, copy.fraction, bar, sizeof(bar));
    if (copy.is_done) {
        const char *steps;
        TRY(sql_text(&m->cluster, &steps, "SELECT count(*) FROM sherd_migrate.steps"));
        say("Copy:    done, %s; %s indexes, constraints and triggers are left", copy.note, steps);
        return NULL;
    }
    TRY(interruptible_pause(RATE_SAMPLE_MS));
    TRY(start_copy_progress(m, &copy));
    progress_format(&progress, copy.fraction, bar, sizeof(bar));
    say("Copy:    %s; %s", bar, copy.note);
    return NULL;
}

static struct status *print_stream_in(struct migration *m)
{
    const char *text;
    TRY(sql_text(&m->cluster, &text,
                 "SELECT concat(state, ', ' || round(lag_seconds::numeric, 1) || ' s behind',"
                 " ': ' || error, CASE WHEN state IN ('paused', 'disabled') THEN '; if no command"
                 " is running, \"sherd migrate start\" resumes it' END)"
                 " FROM sherd_subscriptions WHERE name = '%s'",
                 m->name));
    say("Stream:  %s", text != NULL ? text : "the subscription is missing");
    if (m->is_without_source) {
        return NULL;
    }
    TRY(sql_text(&m->source, &text,
                 "SELECT pg_size_pretty(pg_current_wal_lsn() - restart_lsn)"
                 " FROM pg_replication_slots WHERE slot_name = '%s'",
                 m->name));
    say("Source:  keeps %s of its log for the cluster", text != NULL ? text : "none");
    TRY(schema_check_source(m));
    return stream_check(m, &m->source);
}

static struct status *print_stream_out(struct migration *m)
{
    const char *text;
    TRY(stream_check(m, &m->cluster));
    TRY(sql_text(
        &m->cluster, &text,
        "SELECT concat(CASE state WHEN 'active' THEN 'the source follows' ELSE 'the source is not"
        " connected (see its log)' END, ', ' || round(lag_seconds::numeric, 1)"
        " || ' s behind') FROM sherd_slots WHERE slot_name = '%s'",
        m->name));
    say("Stream:  %s", text != NULL ? text : "the slot is missing");
    if (m->is_without_source) {
        return NULL;
    }
    TRY(schema_check_tables(m, &m->cluster));
    return schema_check_source_rows(m);
}

struct status *migrate_status(struct migration *m)
{
    say("Stage:   %s (%s)", stages[m->stage].name, stages[m->stage].meaning);
    if (m->stage == STAGE_COPYING) {
        TRY(print_copy(m));
    }
    if (m->stage == STAGE_COPYING || m->stage == STAGE_FOLLOWING) {
        TRY(print_stream_in(m));
    } else if (m->stage == STAGE_MOVED && m->has_way_back) {
        TRY(print_stream_out(m));
    }
    state_print_next(m);
    return NULL;
}

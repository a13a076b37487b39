/* sherd migrate start: creates the schema, subscribes to the source, waits for the copy, and builds
 * the indexes. The copy runs in the cluster, and goes on without this command. Whenever the source's
 * schema turns out to have changed, it carries the change, and takes the same steps again. */
#include "migrate.h"

#define POLL_MS 200
#define OTHER_SERVER "it reads another server"

/* If the login rules do not admit the scratch database, it gets its final name at once. */
static struct status *create_database(struct migration *m)
{
    struct status *st = trial_enter(m);
    if (st == NULL || server_is_connected(&m->cluster)) {
        return st;
    }
    status_free(st);
    return trial_keep(m, true);
}

/* One transaction makes the roles, the schema, the state and the fence. A new database has another
 * name until then, so that no client finds it open for writes. */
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
    if (!m->has_database) {
        TRY(trial_keep(m, false));
    }
    m->stage = STAGE_PREPARING;
    say("Created the roles and tables in the database %s.", sql_name(m->a, m->database));
    return state_begin_turn(m);
}

static struct status *is_carry_due(struct migration *m, bool *out)
{
    const char *gaps;
    TRY(schema_has_changed(m, out));
    TRY(stream_find_gaps(m, &gaps));
    *out |= gaps != NULL || m->recopied[0] != '\0';
    return NULL;
}

/* start_follow() answers this error. */
static struct status *check_carried(struct migration *m)
{
    bool is_due;
    TRY(is_carry_due(m, &is_due));
    return is_due ? status_new(INVALID, "the source has changes that have not been carried") : NULL;
}

static struct status *subscribe_tables(struct migration *m)
{
    TRY(stream_publish_new_tables(m));
    return sql_run(&m->cluster, "ALTER SUBSCRIPTION %s REFRESH PUBLICATION", m->name);
}

static struct status *subscribe(struct migration *m)
{
    bool has_schema;
    TRY(sql_any(&m->source, &has_schema,
                "SELECT FROM pg_namespace WHERE nspname = 'sherd_migrate'"));
    if (!has_schema) {
        TRY(identity_create(m));
    }
    TRY(stream_publish(m, &m->source));
    TRY(stream_subscribe(m, &m->source, "read_only = true")); /* Release 0.9.1 made it only now. */
    TRY(subscribe_tables(m));
    say("Creating a replication slot. This waits for the source's open transactions.");
    TRY(stream_create_slot(m, &m->source));
    return stream_allow_failover(m);
}

struct status *start_copy_progress(struct migration *m, struct copy_progress *out)
{
    SCOPED_ROWS(r);
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT sum(weight * CASE state WHEN 'ready' THEN 100 ELSE percent END)"
                 " / sum(weight * 100), count(*) FILTER (WHERE state = 'ready'), count(*),"
                 " sum(rows_copied) FILTER (WHERE schema_name <> 'sherd_migrate'),"
                 " (SELECT error FROM sherd_subscriptions WHERE name = '%s')"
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

/* *out_error is the reason why the cluster is not connected to this source, or NULL. The subscription's
 * error can outlast its cause. */
static struct status *find_login(struct migration *m, bool *out_is_connected,
                                 const char **out_error)
{
    bool exists;
    TRY(sql_any(&m->cluster, &exists, "SELECT FROM pg_subscription WHERE subname = '%s'", m->name));
    if (!exists) {
        return status_hint(status_new(INVALID, "the cluster has lost the subscription %s", m->name),
                           "Run \"sherd migrate abort\", and start again.");
    }
    TRY(sql_text(
        &m->cluster, out_error,
        "SELECT coalesce(error, '" OTHER_SERVER "') FROM sherd_subscriptions"
        " WHERE name = '%s' AND (error_code ~ '^[02]8|57P03|42501' OR state = 'following')",
        m->name));
    TRY(sql_any(&m->source, out_is_connected,
                "SELECT FROM pg_stat_activity WHERE application_name = '%s' UNION ALL"
                " SELECT FROM pg_replication_slots WHERE slot_name = '%s' AND active",
                m->name, m->name));
    *out_error = *out_is_connected ? NULL : *out_error;
    return NULL;
}

/* A stream that stops closes its connection before it stores its error, and meanwhile seems to read
 * another server. So that counts only if the stream has received more since it first seemed so. */
static struct status *confirm_other_server(struct migration *m, const char **io_first_receipt,
                                           const char **io_error)
{
    const char *receipt;
    if (*io_error == NULL || strcmp(*io_error, OTHER_SERVER) != 0) {
        *io_first_receipt = NULL;
        return NULL;
    }
    TRY(sql_text(&m->cluster, &receipt,
                 "SELECT last_msg_receipt_time FROM pg_stat_subscription WHERE subname = '%s'",
                 m->name));
    if (receipt == NULL || *io_first_receipt == NULL || strcmp(receipt, *io_first_receipt) == 0) {
        *io_first_receipt = receipt;
        *io_error = NULL;
    }
    return NULL;
}

/* Resumes the stream, and waits until it is connected, or *out_error says why it is not. Fails if it
 * stops. That also ends its connection, so a stop is looked for last. */
static struct status *await_login(struct migration *m, const char **out_error)
{
    bool is_connected = false;
    const char *first_receipt = NULL;
    TRY(stream_resume(m, &m->source));
    do {
        TRY(interruptible_pause(POLL_MS));
        TRY(find_login(m, &is_connected, out_error));
        TRY(confirm_other_server(m, &first_receipt, out_error));
        TRY(stream_check(m, &m->source));
    } while (!is_connected && *out_error == NULL);
    return NULL;
}

/* The source may have got another address or password since the subscription was made, or its role
 * may lack a right that this command's has. */
static struct status *renew_login(struct migration *m)
{
    bool is_connected;
    const char *error = NULL, *connection;
    TRY(find_login(m, &is_connected, &error));
    if (error == NULL) {
        return NULL;
    }
    bool has_slot;
    TRY(sql_any(&m->source, &has_slot, "SELECT FROM pg_replication_slots WHERE slot_name = '%s'",
                m->name));
    if (!has_slot) {
        TRY(identity_check_reader(m));
    }
    say("The cluster is not logged in to the source. Giving it this command's address and "
        "password.");
    TRY(server_peer_options(&m->source, m->source_address, &connection));
    TRY(sql_run(&m->cluster, "ALTER SUBSCRIPTION %s CONNECTION %s", m->name,
                sql_literal(m->a, connection)));
    TRY(state_save(m, m->stage));
    if (m->stage == STAGE_CARRYING) {
        return NULL; /* The stream must rest until its tables are subscribed. */
    }
    struct status *st = await_login(m, &error);
    if (status_is(st, STATUS_INVALID)) {
        status_free(st); /* follow() meets the stop again, and may have a remedy for it. */
        return NULL;
    }
    TRY(st);
    if (error != NULL) {
        return status_hint(status_new(INVALID, "the stream keeps failing: %s", error),
                           "Remove the cause. If the source has another address or CA file in the "
                           "cluster, run \"sherd migrate start\" with --source-address.");
    }
    return NULL;
}

/* A change is carried only when the copy has ended or stopped, since altering the subscription would
 * make the copy of a table begin again. */
static struct status *advance(struct migration *m)
{
    TRY(spatial_copy_systems(&m->source, &m->cluster));
    if (m->stage < STAGE_COPYING) {
        TRY(check_carried(m));
        TRY(m->stage == STAGE_PREPARING ? subscribe(m) : subscribe_tables(m));
        TRY(state_save(m, STAGE_COPYING));
    }
    TRY(stream_resume(m, &m->source));
    if (m->stage == STAGE_COPYING) {
        TRY(wait_for_copy(m));
        /* Tables may have been copied at different times. After a mark they are consistent. */
        TRY(stream_drain(m, &m->source, 0));
        /* The late steps would block the subscription, and could deadlock with it. */
        TRY(stream_pause(m));
        TRY(check_carried(m));
        TRY(not_null_tighten(m));
        TRY(schema_run_late(m));
        TRY(not_null_tighten(m)); /* Partitions have been attached. */
        TRY(not_null_check(m));
        TRY(align_validation(m));
        TRY(align_check_enforcement(m));
        TRY(state_save(m, STAGE_FOLLOWING));
        TRY(stream_resume(m, &m->source));
    }
    TRY(stream_drain(m, &m->source, 0));
    TRY(check_carried(m));
    return state_save(m, STAGE_FOLLOWING);
}

/* After an error of advance(). `tried` lists the tables at which the stream has stopped before. */
static struct status *find_remedy(struct migration *m, const char **tried, bool *out_is_due)
{
    SCOPED_ROWS(r);
    TRY(sql_run(&m->source, "ROLLBACK"));
    TRY(sql_run(&m->cluster, "ROLLBACK"));
    TRY(is_carry_due(m, out_is_due));
    TRY(sql_rows(&m->cluster, &r,
                 "SELECT error_table, error FROM sherd_subscriptions"
                 " WHERE name = '%s' AND state = 'stopped'",
                 m->name));
    if (*out_is_due || r.count == 0 || rows_text(&r, 0, 0) == NULL) {
        return NULL;
    }
    const char *table = arena_printf(m->a, "%s,", sql_literal(m->a, rows_text(&r, 0, 0)));
    if (strstr(*tried, table) == NULL) {
        say("The stream has stopped (%s).", rows_text(&r, 0, 1));
        m->recopied = table;
        *tried = arena_printf(m->a, "%s%s", *tried, m->recopied);
        *out_is_due = true;
    }
    return NULL;
}

static struct status *follow(struct migration *m)
{
    for (const char *tried = "";;) {
        struct status *st = advance(m);
        if (!status_is(st, STATUS_INVALID)) {
            return st;
        }
        bool is_due = false;
        struct status *remedy_st = find_remedy(m, &tried, &is_due);
        if (remedy_st == NULL && !is_due) {
            return st;
        }
        status_free(st);
        TRY(remedy_st);
        TRY(carry_changes(m));
    }
}

/* A stream that rests makes the source keep its log. */
static struct status *resume_after_error(struct migration *m)
{
    TRY(sql_run(&m->cluster, "ROLLBACK"));
    TRY(sql_run(&m->source, "ROLLBACK"));
    return stream_resume(m, &m->source);
}

struct status *start_follow(struct migration *m)
{
    TRY(m->stage > STAGE_PREPARING ? renew_login(m) : NULL);
    struct status *st = follow(m);
    if (st != NULL && m->stage >= STAGE_COPYING) {
        (void)has_failed(resume_after_error(m)); /* `status` tells if it has not worked. */
    }
    return st;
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
        struct status *st = create_schema(m);
        if (st != NULL) {
            return trial_end(m, st);
        }
    }
    TRY(start_follow(m));
    TRY(fence_check(m, &m->cluster));
    TRY(replica_ids_check(m, &m->source));
    TRY(properties_check(m, false)); /* It also notes the roles that have just been carried. */
    say("The cluster follows the source. Its tables refuse other writers until the cutover.");
    TRY(print_isolation(m));
    state_print_next(m);
    return NULL;
}

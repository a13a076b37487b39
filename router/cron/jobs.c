/* The jobs of pg_cron: their records, their runs, and the rows of cron.job_run_details. */
#include "cron_internal.h"

#include "api/timestamps.h"
#include "catalog/acl.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/extensions/cron_pattern.h"
#include "catalog/objects.h"
#include "ddl/cron_log.h"
#include "ddl/cron_options.h"
#include "metadata/cluster_time.h"
#include "metadata/site_status.h"
#include "session/internal.h"
#include "sql/datetime.h"

#include <xxhash.h>

#include <inttypes.h>

#define CLOSING_MS 1000 /* for the last row of a run while the node stops */
#define MESSAGE_CHARS 4000

/* ---- the scheduler's own session ---- */

static struct status *open_own(struct fiber *f, struct router *r, uint32_t table_id,
                               struct internal **out)
{
    SCOPED_CATALOG(c, r);
    const Sherd__V1__TableDesc *t = cron_job_table(c);
    if (t == NULL || t->id != table_id) {
        return status_new(CONFLICT, "the table cron.job has been replaced");
    }
    struct internal_login login = {OWNER_OF(c, t), cron_database(c)->name, CRON_SCHEDULER, true};
    return internal_open(f, r, login, out);
}

/* For a statement that may be repeated. It outlasts elections, but not the end of its session. */
static struct status *run_own(struct fiber *f, struct cron_run *run, struct internal *own,
                              struct internal_statement statement, struct internal_result *out)
{
    struct retry retry = {0};
    struct status *st;
    do {
        st = internal_run(f, own, statement, run->arena, out);
    } while (!internal_has_ended(own) && retry_transient(f, run->router, &retry, &st));
    return st;
}

static char *text_of(const struct internal_value *v, struct arena *a)
{
    return v->datum.is_null ? arena_strdup(a, "") : arena_strndup(a, v->datum.p, v->datum.len);
}

/* ---- records ---- */

/* A job is paused with the database that lists it, and with the one in which it runs. */
static bool is_paused(const struct catalog *c, const char *database)
{
    const Sherd__V1__DatabaseDesc *home = cron_database(c);
    const Sherd__V1__DatabaseDesc *target = catalog_database(c, slice_str(database));
    return (home != NULL && cron_is_paused(c, home->id)) ||
           (target != NULL && cron_is_paused(c, target->id));
}

/* The oid to which a record binds the name of its job's role, or 0. */
static uint32_t role_id_of(const struct catalog *c, const char *name)
{
    const Sherd__V1__RoleDesc *role = catalog_role(c, slice_str(name));
    return role != NULL ? role->oid : 0;
}

/* Whether the name of the job's role has passed to another role since the record was made. */
static bool has_lost_role(struct router *r, const Sherd__V1__Schedule *x)
{
    SCOPED_CATALOG(c, r);
    return x->role_id != 0 && role_id_of(c, x->role) != x->role_id;
}

/* Of the names and oids of all roles, and of the names of the paused databases. */
static uint64_t hash_names(const struct catalog *c, struct arena *a)
{
    struct role_list roles = roles_of(c, a);
    struct database_list databases = databases_of(c, a);
    uint64_t hash = 0;
    for (int i = 0; i < roles.n; i++) {
        const char *name = roles.v[i]->name;
        hash ^= XXH3_64bits_withSeed(name, strlen(name), role_id_of(c, name));
    }
    for (int i = 0; i < databases.n; i++) {
        const char *name = databases.v[i]->name;
        if (cron_is_paused(c, databases.v[i]->id)) {
            hash ^= XXH3_64bits_withSeed(name, strlen(name), 1);
        }
    }
    return hash;
}

/* All that the records are made from. It is empty if no database has the extension. */
static struct slice source_stamp(struct router *r, const struct catalog *c, struct change *change)
{
    const Sherd__V1__TableDesc *t = cron_job_table(c);
    struct arena *a = change->a;
    uint64_t revision = 0;
    (void)meta_get(r->meta, slice_str(CRON_KEY_CHANGED), NULL, &revision);
    change_compare(change, slice_str(CRON_KEY_CHANGED), revision);
    if (t == NULL) {
        struct database_list all = databases_of(c, a);
        for (int i = 0; i < all.n; i++) {
            if (catalog_extension(c, all.v[i]->id, "pg_cron") != NULL) {
                return slice_str("dormant");
            }
        }
        return slice_str("");
    }
    return slice_str(arena_printf(a, "%" PRIu32 " %" PRIu64 " %" PRIu64 " %" PRIx64 " %s", t->id,
                                  t->version, revision, hash_names(c, a),
                                  cron_setting(c, a, "cron.timezone")));
}

#define ROLE_IS_GONE " WHERE active AND username NOT IN (SELECT rolname::text FROM pg_roles)"
#define IS_THIS_JOB " WHERE active AND jobid = $2 AND username = $3"

/* A job names its role, so it would run as the next role that gets the name of a dropped or renamed one. */
static struct status *deactivate_ownerless(struct fiber *f, struct router *r, struct internal *own)
{
    SCOPED_ARENA(a);
    struct internal_result found;
    struct internal_value why = internal_text(ROLE_IS_GONE_MESSAGE);
    struct cron_records all = cron_records(r, a);
    for (int i = 0; i < all.n; i++) {
        if (has_lost_role(r, all.v[i])) {
            struct internal_value job[] = {why, internal_int((int64_t)all.v[i]->id),
                                           internal_text(all.v[i]->role)};
            struct internal_statement one = {
                .sql = "SELECT $1 FROM cron.job" IS_THIS_JOB, .params = job, .param_count = 3};
            TRY(internal_run(f, own, one, a, &found));
            if (found.row_count > 0) {
                one.sql = DEACTIVATE(IS_THIS_JOB);
                TRY(internal_run(f, own, one, a, &found));
            }
        }
    }
    struct internal_statement any = {.sql = "SELECT 1 FROM cron.job" ROLE_IS_GONE " LIMIT 1"};
    TRY(internal_run(f, own, any, a, &found));
    if (found.row_count == 0) {
        return NULL;
    }
    TRY(meta_refresh(f, r->meta)); /* The role may be as new as the job. */
    return internal_run(f, own, INTERNAL_SQL(DEACTIVATE(ROLE_IS_GONE), why), a, &found);
}

/* Takes the error of the job's schedule. All routers find it, and the row lock lets one of them log it. */
static struct status *log_bad_schedule(struct fiber *f, struct internal *own, int64_t id,
                                       struct status *error)
{
    SCOPED_ARENA(a);
    const char *message = arena_printf(a, "the job cannot run: %s", error->message);
    struct internal_result none;
    status_free(error);
    TRY(internal_script(f, own, "BEGIN"));
    TRY(internal_run(
        f, own, INTERNAL_SQL("SELECT FROM cron.job WHERE jobid = $1 FOR UPDATE", internal_int(id)),
        a, &none));
    TRY(internal_run(f, own,
                     INTERNAL_SQL(LOG_FAILURE "FROM cron.job WHERE jobid = $2 AND NOT EXISTS "
                                              "(SELECT FROM cron.job_run_details "
                                              "WHERE jobid = $2 AND return_message = $1)",
                                  internal_text(message), internal_int(id)),
                     a, &none));
    return internal_script(f, own, "COMMIT");
}

/* The owner of a database decides what the names in a job mean there. So a copy that is in force only because its
 * original is gone gets no jobs, unless a superuser owns it. */
static bool is_chosen(const struct catalog *c, uint32_t database_id)
{
    const char *name = cron_stored_setting(c, 0, "cron.database_name");
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, database_id);
    return (name != NULL && name[0] != '\0') ||
           role_is_super(catalog_role_by_id(c, OWNER_OF(c, db)));
}

/* The move waits until the jobs can run, because a copy is often renamed before that, and a branch should not
 * differ from its parent. */
static bool must_move_jobs(const struct catalog *c)
{
    const Sherd__V1__TableDesc *t = cron_job_table(c);
    bool is_copy = false;
    for (size_t i = 0; t != NULL && i < t->n_options; i++) {
        is_copy |= slice_has_prefix(slice_str(t->options[i]), slice_str(CRON_COPIED_FROM "="));
    }
    return is_copy && !cron_is_paused(c, t->database_id) && is_chosen(c, t->database_id);
}

/* The lock lets only one router do it. */
static struct status *move_jobs_to_copy(struct fiber *f, const struct catalog *c,
                                        struct internal *own)
{
    static const char move[] =
        "BEGIN; LOCK cron.job; UPDATE cron.job SET database = current_database() "
        "WHERE '" CRON_COPIED_FROM "=' || database IN "
        "(SELECT unnest(reloptions) FROM pg_class WHERE oid = 'cron.job'::regclass); "
        "ALTER TABLE cron.job RESET (" CRON_COPIED_FROM "); COMMIT";
    return must_move_jobs(c) ? internal_script(f, own, move) : NULL;
}

static struct status *read_jobs(struct fiber *f, const struct catalog *c, struct internal *own,
                                struct arena *a, struct cron_jobs *out)
{
    enum { COLUMNS = 5 };
    struct internal_result rows;
    struct internal_statement active = {
        .sql =
            "SELECT jobid::bigint, left(jobname, 100), left(schedule, 1000), left(database, 100), "
            "left(username, 100) FROM cron.job WHERE active ORDER BY jobid < 0, jobid"};
    TRY(move_jobs_to_copy(f, c, own));
    TRY(internal_run(f, own, active, a, &rows));
    if (rows.is_cut) {
        return status_new(LIMIT, "cron.job has more than %zu active jobs", rows.row_count);
    }
    *out = (struct cron_jobs){ARENA_ARRAY(a, struct cron_job, rows.row_count + 1), rows.row_count};
    for (size_t i = 0; i < rows.row_count; i++) {
        const struct internal_value *row = &rows.values[COLUMNS * i];
        out->v[i] = (struct cron_job){.id = row[0].datum.i,
                                      .name = text_of(&row[1], a),
                                      .schedule = cron_pattern_trim(text_of(&row[2], a), a),
                                      .database = text_of(&row[3], a),
                                      .role = text_of(&row[4], a)};
        out->v[i].is_paused = is_paused(c, out->v[i].database);
    }
    return NULL;
}

struct status *cron_active_jobs(struct fiber *f, struct router *r, struct arena *a,
                                struct cron_jobs *out)
{
    SCOPED_CATALOG(c, r);
    const Sherd__V1__TableDesc *t = cron_job_table(c);
    struct internal *own = NULL;
    *out = (struct cron_jobs){0};
    if (t == NULL) {
        return NULL;
    }
    TRY(open_own(f, r, t->id, &own));
    struct status *st = read_jobs(f, c, own, a, out);
    internal_close(f, own);
    return st;
}

static struct status *make_records(struct fiber *f, struct router *r, const struct catalog *c,
                                   struct internal *own, struct arena *a, struct cron_records *out)
{
    struct cron_jobs jobs = {0};
    TRY(deactivate_ownerless(f, r, own));
    TRY(read_jobs(f, c, own, a, &jobs));
    out->v = ARENA_ARRAY(a, Sherd__V1__Schedule *, jobs.count + 1);
    for (const struct cron_job *job = jobs.v; job < jobs.v + jobs.count; job++) {
        struct cron_pattern pattern;
        struct status *error = cron_pattern_parse(job->schedule, &pattern);
        Sherd__V1__Schedule *x = out->v[out->n++] = ARENA_NEW(a, Sherd__V1__Schedule);
        sherd__v1__schedule__init(x);
        x->id = (uint64_t)job->id;
        x->table_id = cron_job_table(c)->id;
        x->role_id = role_id_of(c, job->role);
        x->role = x->role_id != 0 ? job->role : x->role;
        x->pattern = arena_strdup(a, error == NULL && !job->is_paused ? job->schedule : "");
        if (error != NULL) {
            TRY(log_bad_schedule(f, own, job->id, error));
        }
    }
    return NULL;
}

/* Release 0.6 copied each schedule into its record as it was, even one that it could not read. */
static bool has_unreadable_record(struct router *r, struct arena *a)
{
    struct cron_records all = cron_records(r, a);
    struct cron_pattern pattern;
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__Schedule *x = all.v[i];
        if (x->kind == SHERD__V1__SCHEDULE_KIND__SCHEDULE_JOB && x->due_ms == 0 &&
            x->pattern[0] != '\0' && status_consume(cron_pattern_parse(x->pattern, &pattern))) {
            return true;
        }
    }
    return false;
}

/* After a promotion, no record tells of the runs that the other site had begun. */
static struct status *end_runs_of_other_site(struct fiber *f, struct router *r,
                                             struct internal *own)
{
    SCOPED_ARENA(a);
    struct site_status s;
    struct internal_result none;
    if (!site_status_read(r->meta, a, 0, &s) || s.site->change->kept == 0) {
        return NULL;
    }
    struct internal_value kept = {
        TYPE_TIMESTAMPTZ,
        datum_int((meta_time_ms(r->meta, s.site->change->kept) * 1000) - EPOCH_2000_US)};
    return internal_run(
        f, own,
        INTERNAL_SQL("UPDATE cron.job_run_details SET status = 'failed', return_message = $1, "
                     "end_time = now() WHERE status = 'running' AND start_time <= $2",
                     internal_text("the primary was replaced during the run, which may or may "
                                   "not have committed"),
                     kept),
        a, &none);
}

static struct status *update_records(struct fiber *f, struct router *r)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, r);
    struct change change;
    change_init(&change, a);
    const Sherd__V1__TableDesc *t = cron_job_table(c);
    struct slice key = slice_str(CRON_KEY_SYNCED), was = slice_str("");
    struct slice stamp = source_stamp(r, c, &change);
    uint64_t revision = 0;
    (void)meta_get(r->meta, key, &was, &revision);
    /* A node of the previous release makes the records without moving the jobs. */
    if (slice_eq(was, stamp) && !has_unreadable_record(r, a) && !must_move_jobs(c)) {
        return NULL;
    }
    bool is_first = was.len == 0;
    change_compare(&change, key, revision);
    struct cron_records wanted = {0};
    if (t != NULL) {
        struct internal *own = NULL;
        TRY(open_own(f, r, t->id, &own));
        struct status *st = is_first ? end_runs_of_other_site(f, r, own) : NULL;
        st = st != NULL ? st : make_records(f, r, c, own, a, &wanted);
        internal_close(f, own);
        TRY(st);
    }
    bool is_whole =
        records_reconcile(r, c, &change, SHERD__V1__SCHEDULE_KIND__SCHEDULE_JOB, wanted);
    if (is_whole && stamp.len == 0) {
        change_delete(&change, key);
        change_delete(&change, slice_str(CRON_KEY_CHANGED));
    } else {
        change_put(&change, key, is_whole ? stamp : slice_str(CRON_UNFINISHED));
    }
    return meta_commit(f, r->meta, &change.txn, NULL);
}

/* The records come first, so that a table which cannot be settled keeps no other job from running. */
struct status *jobs_synchronize(struct fiber *f, struct router *r)
{
    TRY(update_records(f, r));
    return old_copies_settle(f, r);
}

/* ---- runs ---- */

struct job_row {
    const char *command, *database, *role;
    int64_t run_id;
};

static bool logs_runs(const struct cron_run *run)
{
    SCOPED_CATALOG(c, run->router);
    return strcmp(cron_setting(c, run->arena, "cron.log_run"), "on") == 0;
}

/* It tells a run from all others of its job. */
static struct internal_value start_time(const struct cron_run *run)
{
    return (struct internal_value){TYPE_TIMESTAMPTZ,
                                   datum_int(run->record->started_ms * 1000 - EPOCH_2000_US)};
}

/* If another run has taken the id meanwhile, the INSERT returns no row. `session` may be NULL. */
static struct status *log_start(struct fiber *f, struct cron_run *run, struct internal *own,
                                struct job_row *job, const struct internal *session)
{
    struct internal_value pid = {
        TYPE_INT8, session != NULL ? datum_int(session_id(internal_session(session))) : DATUM_NULL};
    struct internal_result drawn, inserted = {0};
    while (inserted.row_count == 0) {
        TRY(run_own(f, run, own, (struct internal_statement){.sql = "SELECT " NEW_RUN_ID}, &drawn));
        job->run_id = drawn.values[0].datum.i;
        TRY(run_own(f, run, own,
                    INTERNAL_SQL("INSERT INTO cron.job_run_details AS d (jobid, runid, job_pid, "
                                 "database, username, command, status, start_time) "
                                 "VALUES ($1, $2, $3, $4, $5, $6, 'running', $7) "
                                 "ON CONFLICT (runid) DO UPDATE SET status = d.status "
                                 "WHERE d.jobid = $1 AND d.start_time = $7 RETURNING 1",
                                 internal_int((int64_t)run->record->id), internal_int(job->run_id),
                                 pid, internal_text(job->database), internal_text(job->role),
                                 internal_text(job->command), start_time(run)),
                    &inserted));
    }
    return NULL;
}

/* As a client would put it. */
static const char *message_of(struct arena *a, const struct status *st, const char *tag)
{
    if (st != NULL && st->detail != NULL) {
        return arena_printf(a, "ERROR:  %s\nDETAIL:  %s", st->message, st->detail);
    }
    if (st != NULL) {
        return arena_printf(a, "ERROR:  %s", st->message);
    }
    if (strncmp(tag, "SELECT ", 7) == 0) {
        return arena_printf(a, "%s row%s", tag + 7, strcmp(tag + 7, "1") == 0 ? "" : "s");
    }
    return tag;
}

static struct status *log_end(struct fiber *f, struct cron_run *run, struct internal *own,
                              const struct job_row *job, const struct status *st, const char *tag)
{
    struct internal_result none;
    const char *message =
        run->is_cancelled && st != NULL ? "job canceled" : message_of(run->arena, st, tag);
    run->is_cancelled = true; /* Only the end of the node interrupts this. */
    fiber_cancel_clear(f);
    if (run->router->is_closing) {
        fiber_set_deadline(f, loop_clock_ns(run->router->loop) + ms_to_ns(CLOSING_MS));
    }
    return run_own(f, run, own,
                   INTERNAL_SQL("UPDATE cron.job_run_details SET status = $1, return_message = "
                                "left($2, $3::int), end_time = now() WHERE runid = $4",
                                internal_text(st == NULL ? "succeeded" : "failed"),
                                internal_text(message), internal_int(MESSAGE_CHARS),
                                internal_int(job->run_id)),
                   &none);
}

static struct status *run_command(struct fiber *f, struct internal *session, const char *command)
{
    TRY(internal_script(f, session, command));
    if (session_txn_status(internal_session(session)) != 'I') {
        return status_sql(INVALID, "25001",
                          "the job left a transaction open, which was rolled back");
    }
    return NULL;
}

/* After the job's session has been opened, which may have found a database that was just restored. */
static bool is_paused_now(struct router *r, const char *database)
{
    SCOPED_CATALOG(c, r);
    return is_paused(c, database);
}

/* cron.job has the role's name, as in pg_cron. */
static struct status *open_as_job(struct fiber *f, struct router *r, const struct job_row *job,
                                  struct internal **out)
{
    TRY(meta_refresh(f, r->meta));
    struct catalog *c = catalog_current(r->catalog);
    struct internal_login login = {role_id_of(c, job->role), job->database, "pg_cron", false};
    catalog_unref(c);
    if (login.role == 0) {
        return status_sql(DENIED, "28000", "role \"%s\" does not exist", job->role);
    }
    return internal_open(f, r, login, out);
}

static struct status *run_logged(struct fiber *f, struct cron_run *run, struct internal *own,
                                 struct job_row *job)
{
    struct internal *session = NULL;
    const char *tag = "";
    bool is_logged = logs_runs(run);
    struct status *st = open_as_job(f, run->router, job, &session);
    if (error_is_transient(st)) {
        return st;
    }
    /* In both cases the record will follow shortly. */
    if (is_paused_now(run->router, job->database) || has_lost_role(run->router, run->record)) {
        run->has_begun = true;
        internal_close(f, session);
        status_free(st);
        return NULL;
    }
    struct status *unlogged = is_logged ? log_start(f, run, own, job, session) : NULL;
    run->has_begun = true;
    if (st == NULL && unlogged == NULL) {
        st = run_command(f, session, job->command);
        tag = arena_strdup(run->arena, internal_tag(session));
    }
    internal_close(f, session);
    if (is_logged && unlogged == NULL) {
        unlogged = log_end(f, run, own, job, st, tag);
        run->is_logged = unlogged == NULL;
        run->lacks_end = unlogged != NULL;
    }
    if (unlogged != NULL) {
        status_free(st);
        return unlogged;
    }
    return st;
}

static struct status *read_and_run(struct fiber *f, struct cron_run *run, struct internal *own)
{
    struct internal_result row;
    TRY(run_own(f, run, own,
                INTERNAL_SQL("SELECT command::text, database::text, username::text FROM cron.job "
                             "WHERE jobid = $1 AND active "
                             "AND num_nulls(command, database, username) = 0",
                             internal_int((int64_t)run->record->id)),
                &row));
    if (row.row_count == 0) {
        run->has_begun = true;
        return NULL;
    }
    struct job_row job = {.command = text_of(&row.values[0], run->arena),
                          .database = text_of(&row.values[1], run->arena),
                          .role = text_of(&row.values[2], run->arena)};
    return run_logged(f, run, own, &job);
}

struct status *jobs_run(struct fiber *f, struct cron_run *run)
{
    struct internal *own = NULL;
    TRY(open_own(f, run->router, run->record->table_id, &own));
    struct status *st = read_and_run(f, run, own);
    internal_close(f, own);
    return st;
}

/* The router may have died before it had logged the start, or after it had logged the end. */
struct status *jobs_abandon(struct fiber *f, struct cron_run *run, const char *why)
{
    static const char sql[] =
        "WITH ended AS (UPDATE cron.job_run_details SET status = 'failed', return_message = $1, "
        "end_time = now() WHERE jobid = $2 AND start_time = $3 AND status = 'running') "
        "INSERT INTO cron.job_run_details (jobid, runid, database, username, command, status, "
        "return_message, start_time, end_time) SELECT jobid, " NEW_RUN_ID ", database, username, "
        "command, 'failed', $1, $3, now() FROM cron.job WHERE jobid = $2 AND NOT EXISTS "
        "(SELECT FROM cron.job_run_details WHERE jobid = $2 AND start_time = $3)";
    if (!logs_runs(run)) {
        return NULL;
    }
    struct internal *own = NULL;
    struct internal_result none;
    TRY(open_own(f, run->router, run->record->table_id, &own));
    struct status *st =
        run_own(f, run, own,
                INTERNAL_SQL(sql, internal_text(why), internal_int((int64_t)run->record->id),
                             start_time(run)),
                &none);
    run->is_logged = st == NULL;
    internal_close(f, own);
    return st;
}

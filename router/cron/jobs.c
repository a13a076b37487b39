/* The jobs of pg_cron: their records, their runs, and the rows of cron.job_run_details. */
#include "cron_internal.h"

#include "catalog/acl.h"
#include "catalog/cron_members.h"
#include "catalog/names.h"
#include "catalog/objects.h"

#include <xxhash.h>

#include <inttypes.h>
#include <stdlib.h>

#define PAUSE_MS 250
#define CLOSING_MS 1000 /* for the last row of a run while the node stops */
#define MESSAGE_CHARS 4000

/* ---- the scheduler's own session ---- */

static struct status *open_own(struct fiber *f, struct router *r, uint32_t table_id,
                               struct session **out)
{
    static const char *const settings[][2] = {{"search_path", "pg_catalog"},
                                              {"default_transaction_read_only", "off"},
                                              {"default_transaction_isolation", "read committed"},
                                              {"statement_timeout", "0"},
                                              {"transaction_timeout", "0"},
                                              {"lock_timeout", "0"},
                                              {"role", "none"}};
    SCOPED_CHANGE(d, f, r);
    const Sherd__V1__TableDesc *t = cron_job_table(d.catalog);
    if (t == NULL || t->id != table_id) {
        return status_new(CONFLICT, "the table cron.job has been replaced");
    }
    TRY(script_open(f, r, t->owner, cron_database(d.catalog)->name, "pg_cron scheduler", true,
                    out));
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        TRY(session_set(*out, slice_str(settings[i][0]), slice_str(settings[i][1])));
    }
    return NULL;
}

/* For a statement that may be repeated. It outlasts elections. */
static struct status *run_own(struct fiber *f, struct cron_run *run, struct session *own,
                              const char *sql, struct script_result *out)
{
    for (;;) {
        struct status *st = script_run(f, own, sql, true, run->arena, out);
        if (!cron_error_passes(st) || run->router->is_closing) {
            return st;
        }
        status_free(st);
        TRY(fiber_sleep(f, ms_to_ns(PAUSE_MS)));
    }
}

/* ---- records ---- */

static uint64_t hash_role_names(struct ddl *d)
{
    struct role_list roles = roles_of(d->catalog, d->a);
    uint64_t hash = 0;
    for (int i = 0; i < roles.n; i++) {
        hash ^= XXH3_64bits(roles.v[i]->name, strlen(roles.v[i]->name));
    }
    return hash;
}

/* All that the records are made from. It is empty if no database has the extension. */
static struct slice source_stamp(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    uint64_t revision = 0;
    (void)meta_get(d->router->meta, slice_str(CRON_KEY_CHANGED), NULL, &revision);
    ddl_compare_revision(d, slice_str(CRON_KEY_CHANGED), revision);
    if (t == NULL) {
        struct database_list all = databases_of(d->catalog, d->a);
        for (int i = 0; i < all.n; i++) {
            if (catalog_extension(d->catalog, all.v[i]->id, "pg_cron") != NULL) {
                return slice_str("dormant");
            }
        }
        return slice_str("");
    }
    return slice_str(arena_printf(d->a, "%" PRIu32 " %" PRIu64 " %" PRIu64 " %" PRIx64 " %s", t->id,
                                  t->version, revision, hash_role_names(d),
                                  cron_setting(d->catalog, d->a, "cron.timezone")));
}

#define ROLE_IS_GONE " WHERE active AND username NOT IN (SELECT rolname::text FROM pg_roles)"

/* A job names its role, so it would run as the next role that gets the name of a dropped or renamed one. */
static struct status *deactivate_ownerless(struct ddl *d, struct session *own)
{
    struct script_result found;
    TRY(script_run(d->f, own, "SELECT 1 FROM cron.job" ROLE_IS_GONE " LIMIT 1", true, d->a,
                   &found));
    if (found.row_count == 0) {
        return NULL; /* An UPDATE of no rows would still announce a change. */
    }
    TRY(meta_refresh(d->f, d->router->meta)); /* The role may be as new as the job. */
    return script_run(
        d->f, own,
        "WITH j AS (UPDATE cron.job SET active = false" ROLE_IS_GONE " RETURNING *) "
        "INSERT INTO cron.job_run_details (jobid, database, username, command, status, "
        "return_message, start_time, end_time) SELECT jobid, database, username, command, "
        "'failed', 'the job was deactivated because its role no longer exists', now(), now() FROM "
        "j",
        false, d->a, &found);
}

static struct status *read_jobs(struct ddl *d, uint32_t table_id, struct cron_records *out)
{
    struct session *own = NULL;
    struct script_result rows = {0};
    struct status *st = open_own(d->f, d->router, table_id, &own);
    st = st != NULL ? st : deactivate_ownerless(d, own);
    if (st == NULL) {
        st = script_run(d->f, own,
                        "SELECT jobid, left(schedule, 1000) FROM cron.job WHERE active "
                        "ORDER BY jobid < 0, jobid",
                        true, d->a, &rows);
    }
    script_close(d->f, own);
    TRY(st);
    if (rows.is_cut) {
        return status_new(LIMIT, "cron.job has more than %zu active jobs", rows.row_count);
    }
    out->v = ARENA_ARRAY(d->a, Sherd__V1__Schedule *, rows.row_count + 1);
    for (size_t i = 0; i < rows.row_count; i++) {
        Sherd__V1__Schedule *x = out->v[out->n++] = ARENA_NEW(d->a, Sherd__V1__Schedule);
        sherd__v1__schedule__init(x);
        x->id = (uint64_t)strtoll(rows.values[2 * i], NULL, 10);
        x->table_id = table_id;
        x->pattern =
            arena_strdup(d->a, rows.values[2 * i + 1] != NULL ? rows.values[2 * i + 1] : "");
    }
    return NULL;
}

struct status *jobs_synchronize(struct fiber *f, struct router *r)
{
    SCOPED_CHANGE(d, f, r);
    const Sherd__V1__TableDesc *t = cron_job_table(d.catalog);
    struct slice key = slice_str(CRON_KEY_SYNCED), stamp = source_stamp(&d, t), was = slice_str("");
    uint64_t revision = 0;
    (void)meta_get(r->meta, key, &was, &revision);
    if (slice_eq(was, stamp)) {
        return NULL;
    }
    ddl_compare_revision(&d, key, revision);
    struct cron_records wanted = {0};
    if (t != NULL) {
        TRY(read_jobs(&d, t->id, &wanted));
    }
    bool is_whole = records_reconcile(&d, SHERD__V1__SCHEDULE_KIND__SCHEDULE_JOB, wanted);
    if (is_whole && stamp.len == 0) {
        ddl_delete(&d, key);
        ddl_delete(&d, slice_str(CRON_KEY_CHANGED));
    } else {
        ddl_put_bytes(&d, key, is_whole ? stamp : slice_str("unfinished"));
    }
    return ddl_commit(&d);
}

/* ---- runs ---- */

struct job_row {
    const char *command, *database, *role;
    const char *run_id; /* NULL: the run is not logged */
};

static bool logs_runs(struct fiber *f, struct router *r)
{
    SCOPED_CHANGE(d, f, r);
    return strcmp(cron_setting(d.catalog, d.a, "cron.log_run"), "on") == 0;
}

/* It tells a run from all others of its job. */
static const char *start_time(const struct cron_run *run)
{
    return arena_printf(run->arena, "timestamptz 'epoch' + interval '%" PRId64 " milliseconds'",
                        run->record->started_ms);
}

static struct status *log_start(struct fiber *f, struct cron_run *run, struct session *own,
                                const struct job_row *job, const struct session *session)
{
    struct arena *a = run->arena;
    struct script_result none;
    const char *sql = arena_printf(
        a,
        "INSERT INTO cron.job_run_details (jobid, runid, job_pid, database, username, command, "
        "status, start_time) VALUES (%" PRId64 ", %s, %s, %s, %s, %s, 'running', %s) "
        "ON CONFLICT (runid) DO NOTHING",
        (int64_t)run->record->id, job->run_id,
        session != NULL ? arena_printf(a, "%" PRIu32, session_id(session)) : "NULL",
        quote_literal(a, job->database), quote_literal(a, job->role),
        quote_literal(a, job->command), start_time(run));
    return run_own(f, run, own, sql, &none);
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

static struct status *log_end(struct fiber *f, struct cron_run *run, struct session *own,
                              const struct job_row *job, const struct status *st, const char *tag)
{
    struct arena *a = run->arena;
    struct script_result none;
    const char *message = run->is_cancelled && st != NULL ? "job canceled" : message_of(a, st, tag);
    const char *sql = arena_printf(
        a,
        "UPDATE cron.job_run_details SET status = '%s', return_message = "
        "left(%s, %d), end_time = now() WHERE runid = %s",
        st == NULL ? "succeeded" : "failed", quote_literal(a, message), MESSAGE_CHARS, job->run_id);
    run->is_cancelled = true; /* Only the end of the node interrupts this. */
    fiber_cancel_clear(f);
    if (run->router->is_closing) {
        fiber_set_deadline(f, loop_clock_ns(run->router->loop) + ms_to_ns(CLOSING_MS));
    }
    return run_own(f, run, own, sql, &none);
}

static struct status *run_logged(struct fiber *f, struct cron_run *run, struct session *own,
                                 const struct job_row *job)
{
    struct session *session = NULL;
    struct script_result result = {.tag = ""};
    struct status *st =
        script_open(f, run->router, job->role, job->database, "pg_cron", false, &session);
    if (cron_error_passes(st)) {
        return st;
    }
    struct status *unlogged = job->run_id != NULL ? log_start(f, run, own, job, session) : NULL;
    run->has_begun = true;
    if (st == NULL && unlogged == NULL) {
        st = script_run(f, session, job->command, false, run->arena, &result);
    }
    if (st == NULL && session != NULL && session_txn_status(session) != 'I') {
        st = status_sql(INVALID, "25001", "the job left a transaction open, which was rolled back");
    }
    script_close(f, session);
    if (job->run_id != NULL && unlogged == NULL) {
        unlogged = log_end(f, run, own, job, st, result.tag);
    }
    if (unlogged != NULL) {
        status_free(st);
        return unlogged;
    }
    return st;
}

static struct status *read_and_run(struct fiber *f, struct cron_run *run, struct session *own)
{
    struct script_result row;
    const char *sql = arena_printf(run->arena,
                                   "SELECT command, database, username, %s FROM cron.job WHERE "
                                   "jobid = %" PRId64 " AND active "
                                   "AND num_nulls(command, database, username) = 0",
                                   logs_runs(f, run->router) ? "nextval('cron.runid_seq')" : "NULL",
                                   (int64_t)run->record->id);
    TRY(run_own(f, run, own, sql, &row));
    if (row.row_count == 0) {
        run->has_begun = true;
        return NULL;
    }
    const char **v = row.values;
    return run_logged(f, run, own, &(struct job_row){v[0], v[1], v[2], v[3]});
}

struct status *jobs_run(struct fiber *f, struct cron_run *run)
{
    struct session *own = NULL;
    struct status *st = open_own(f, run->router, run->record->table_id, &own);
    st = st != NULL ? st : read_and_run(f, run, own);
    script_close(f, own);
    return st;
}

/* The router may have died before it had logged the start, or after it had logged the end. */
struct status *jobs_abandon(struct fiber *f, struct cron_run *run, const char *why)
{
    if (!logs_runs(f, run->router)) {
        return NULL;
    }
    struct arena *a = run->arena;
    int64_t id = (int64_t)run->record->id;
    const char *its =
        arena_printf(a, "jobid = %" PRId64 " AND start_time = %s", id, start_time(run));
    const char *sql = arena_printf(
        a,
        "INSERT INTO cron.job_run_details (jobid, database, username, command, status, start_time) "
        "SELECT jobid, database, username, command, 'running', %s FROM cron.job WHERE jobid = "
        "%" PRId64 " AND NOT EXISTS (SELECT FROM cron.job_run_details WHERE %s); "
        "UPDATE cron.job_run_details SET status = 'failed', return_message = %s, end_time = now() "
        "WHERE %s AND status = 'running'",
        start_time(run), id, its, quote_literal(a, why), its);
    struct session *own = NULL;
    struct script_result none;
    struct status *st = open_own(f, run->router, run->record->table_id, &own);
    st = st != NULL ? st : run_own(f, run, own, sql, &none);
    script_close(f, own);
    return st;
}

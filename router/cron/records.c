/* The records of schedules: keeping them up to date, and the kinds of jobs that run them. */
#include "cron_internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/loop/cluster_clock.h"
#include "base/mem.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/extensions/cron_pattern.h"
#include "catalog/row_ttl.h"
#include "catalog/site.h"
#include "metadata/cluster_time.h"
#include "metadata/rule_set.h"
#include "metadata/site.h"
#include "router_shared.h"
#include "session/settings/setting_rows.h"

#include <inttypes.h>
#include <stdlib.h>

#define LATE_MAX_MS INT64_C(900000) /* A run that nobody could start for so long is skipped. */
#define RETRY_MS 2000
#define RECONCILE_MS 250
#define CHANGES_MAX 5000 /* in one change of the metadata */
#define ERROR_BYTES 1000

#define KIND(x) SHERD__V1__SCHEDULE_KIND__SCHEDULE_##x

typedef Sherd__V1__Schedule record;

struct cron {
    struct router *router;
    struct meta_listener listener; /* on the first router */
    struct metric *m_runs, *m_failures, *m_deleted;
};

/* ---- reading ---- */

/* `stored` may be NULL. */
static const char *normal_form(struct arena *a, const char *name, const char *stored)
{
    const struct setting_def *def = setting_find(name);
    char *checked = NULL;
    if (stored == NULL) {
        return def->value;
    }
    struct status *st = setting_check(def, name, stored, def->value, &checked);
    bool is_unreadable = status_is(st, STATUS_IO); /* The value is not at fault. */
    if (status_consume(st)) {
        return is_unreadable ? arena_strdup(a, stored) : def->value;
    }
    const char *value = arena_strdup(a, checked);
    mem_free(checked);
    return value;
}

const char *cron_setting(const struct catalog *c, struct arena *a, const char *name)
{
    return normal_form(a, name, cron_stored_setting(c, 0, name));
}

bool cron_is_paused(const struct catalog *c, uint32_t database_id)
{
    SCOPED_ARENA(a);
    const char *stored = cron_stored_setting(c, database_id, PAUSE_JOBS_SETTING);
    stored = stored != NULL ? stored : cron_stored_setting(c, 0, PAUSE_JOBS_SETTING);
    return strcmp(normal_form(a, PAUSE_JOBS_SETTING, stored), "on") == 0;
}

static struct slice record_key(struct arena *a, Sherd__V1__ScheduleKind kind, uint64_t id)
{
    SCOPED_BUF(key);
    buf_put_slice(&key, slice_str(CRON_PREFIX_RECORD));
    buf_put_u8(&key, (uint8_t)kind);
    buf_put_u64(&key, id);
    return arena_copy(a, buf_slice(&key));
}

/* NULL if there is none or it is damaged. The change then rests on what was read. */
static record *record_now(struct router *r, struct change *c, const record *which)
{
    void *x = NULL;
    struct slice key = record_key(c->a, which->kind, which->id);
    return status_consume(change_read(c, r, key, &sherd__v1__schedule__descriptor, &x)) ? NULL : x;
}

struct cron_records cron_records(struct router *r, struct arena *a)
{
    struct records all = records_list(r, a, CRON_PREFIX_RECORD, &sherd__v1__schedule__descriptor);
    return (struct cron_records){(record **)all.v, all.n};
}

static bool see_any(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)value;
    (void)revision;
    *(bool *)ctx = true;
    return false;
}

static bool has_keys(struct router *r, const char *prefix)
{
    bool has = false;
    meta_scan(r->meta, slice_str(prefix), see_any, &has);
    return has;
}

/* A zone that this node cannot read just now must not make a schedule's next run "never". */
static struct status *check_zone(const char *name)
{
    struct zone zone;
    struct status *st = setting_read_zone(NULL, name, &zone);
    if (status_is(st, STATUS_IO)) {
        return st;
    }
    status_free(st);
    return NULL;
}

/* 0: never. */
static int64_t next_due_ms(const record *x, int64_t after_ms)
{
    struct cron_pattern pattern;
    struct zone zone;
    if (status_consume(cron_pattern_parse(x->pattern, &pattern)) ||
        status_consume(setting_read_zone(NULL, x->zone, &zone))) {
        return 0;
    }
    return cron_pattern_next(&pattern, &zone, after_ms);
}

/* ---- keeping them up to date ---- */

/* Whether the next run was chosen by rules of its zone that have changed since. */
static bool is_due_by_other_rules(struct router *r, const record *x)
{
    struct cron_pattern pattern;
    return x->due_ms > loop_wall_ms(r->loop) &&
           !status_consume(cron_pattern_parse(x->pattern, &pattern)) && pattern.seconds == 0 &&
           next_due_ms(x, x->due_ms - 1) != x->due_ms;
}

/* One of the two may be NULL. Returns whether it has added something to the change. */
static bool reconcile_one(struct router *r, const struct catalog *catalog, struct change *c,
                          const record *has, const record *wanted, const char *zone)
{
    if (has != NULL && wanted != NULL && has->table_id == wanted->table_id &&
        has->role_id == wanted->role_id && strcmp(has->pattern, wanted->pattern) == 0 &&
        strcmp(has->zone, zone) == 0 && !is_due_by_other_rules(r, has)) {
        return false;
    }
    const record *which = wanted != NULL ? wanted : has;
    ASSERT(which != NULL);
    struct slice key = record_key(c->a, which->kind, which->id);
    const record *old = record_now(r, c, which);
    if (wanted == NULL) {
        change_delete(c, key);
        return true;
    }
    record x = old != NULL && old->table_id == wanted->table_id ? *old : *wanted;
    x.pattern = wanted->pattern;
    x.role = wanted->role;
    x.role_id = wanted->role_id;
    x.zone = arena_strdup(c->a, zone);
    x.due_ms = next_due_ms(&x, loop_wall_ms(r->loop));
    change_put(c, key, pb_pack_in(&x, c->a));
    if (x.kind == KIND(TTL)) { /* The table may be gone by now. */
        struct slice table = meta_key_in(c->a, "table/", x.table_id, 4);
        change_compare(c, table, catalog_mod_revision(catalog, table));
    }
    return true;
}

bool records_reconcile(struct router *r, const struct catalog *catalog, struct change *c,
                       Sherd__V1__ScheduleKind kind, struct cron_records wanted)
{
    struct cron_records all = cron_records(r, c->a);
    const char *zone = cron_setting(catalog, c->a, "cron.timezone");
    int i = 0, k = 0;
    for (int changes = 0; changes < CHANGES_MAX;) {
        while (i < all.n && all.v[i]->kind != kind) {
            i++;
        }
        const record *x = i < all.n ? all.v[i] : NULL, *y = k < wanted.n ? wanted.v[k] : NULL;
        if (x == NULL && y == NULL) {
            return true;
        }
        bool takes_x = x != NULL && (y == NULL || x->id <= y->id);
        bool takes_y = y != NULL && (x == NULL || y->id <= x->id);
        changes += reconcile_one(r, catalog, c, takes_x ? x : NULL, takes_y ? y : NULL, zone);
        i += takes_x;
        k += takes_y;
    }
    return false;
}

/* The id of the job is the kind of the records. It pauses first, so that many changes share one run. */
static struct status *reconcile(struct fiber *f, struct active_job *job)
{
    struct router *r = job->router;
    TRY(fiber_sleep(f, ms_to_ns(RECONCILE_MS)));
    SCOPED_ARENA(a);
    struct catalog *c = catalog_current(r->catalog);
    struct status *st = check_zone(cron_setting(c, a, "cron.timezone"));
    catalog_unref(c);
    if (st == NULL) {
        st = job->held.job_id == KIND(TTL) ? ttl_synchronize(f, r) : jobs_synchronize(f, r);
    }
    job->again_ms = st != NULL ? 1 : 0;
    if (st != NULL && !error_is_transient(st) && !r->is_closing && !router_is_draining(r)) {
        LOGW("schedule", "cannot bring the schedules up to date: %s", st->message);
        job->again_ms = (uint64_t)5 * RETRY_MS;
    }
    return st;
}

const struct job_kind reconcile_job_kind = {.run = reconcile, .is_local = true};

static bool concerns_ttl(struct cron *c, struct slice key, struct slice value)
{
    if (value.len > 0 &&
        memmem(value.data, value.len, TTL_OPTION_PREFIX, strlen(TTL_OPTION_PREFIX)) != NULL) {
        return true;
    }
    if (!has_keys(c->router, CRON_PREFIX_RECORD)) {
        return false;
    }
    SCOPED_ARENA(a);
    uint32_t id = get_u32(key.data + key.len - 4);
    return meta_get(c->router->meta, record_key(a, KIND(TTL), id), NULL, NULL);
}

/* A cluster without schedules must not be woken by ordinary changes of its catalog. */
static bool note_key(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct cron *c = ctx;
    bool jobs = false, ttls = false; /* whether their records may be out of date */
    if (meta_key_has(key, CRON_PREFIX)) {
        jobs = !meta_key_has(key, CRON_PREFIX_RECORD);
    } else if (meta_key_has(key, "extension/")) {
        jobs = memmem(key.data, key.len, "pg_cron", strlen("pg_cron")) != NULL;
    } else if (meta_key_has(key, "table/")) {
        ttls = concerns_ttl(c, key, value);
        jobs = has_keys(c->router, CRON_KEY_SYNCED);
    } else if (meta_key_has(key, RULE_SET_KEY)) {
        ttls = has_keys(c->router, CRON_PREFIX_RECORD);
        jobs = has_keys(c->router, CRON_KEY_SYNCED);
    } else if (meta_key_has(key, "access/") || meta_key_has(key, "db/") ||
               meta_key_has(key, "role/") || meta_key_has(key, "schema/") ||
               meta_key_has(key, "setting/cluster_version")) {
        ttls = meta_key_has(key, "access/") && has_keys(c->router, CRON_PREFIX_RECORD);
        jobs = has_keys(c->router, CRON_KEY_SYNCED);
    }
    if (meta_key_has(key, "db/")) {
        expiry_note_database(c->router, value);
    }
    if (ttls) {
        registry_request(c->router, JOB_RECONCILE, KIND(TTL));
    }
    if (jobs) {
        registry_request(c->router, JOB_RECONCILE, KIND(JOB));
    }
    return true;
}

static void changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)deleted;
    struct cron *c = CONTAINER_OF(l, struct cron, listener);
    if (!meta_key_has(key, META_PREFIX_SITE)) {
        (void)note_key(c, key, value, 0);
    } else if (site_is_writable(c->router)) { /* Until a promotion, all requests were refused. */
        meta_scan(c->router->meta, slice_str(""), note_key, c);
    }
}

/* ---- runs ---- */

static bool is_own(const record *claimed, const record *x)
{
    return x != NULL && x->incarnation == claimed->incarnation &&
           x->started_ms == claimed->started_ms;
}

/* Whether its due time was chosen before the cluster's time was set back. */
static bool is_due_too_late(struct router *r, const record *x)
{
    int64_t latest_ms = next_due_ms(x, loop_wall_ms(r->loop) + (CLOCK_AGREEMENT_US / 1000));
    return latest_ms != 0 && x->due_ms > latest_ms;
}

/* Wins a run, or the task of ending an orphaned one. job->result says whether the last run failed. */
static struct status *claim(struct fiber *f, struct active_job *job)
{
    (void)f;
    struct router *r = job->router;
    record *x = job->record;
    job->result = x->error[0] != '\0';
    if (!job->is_adopted) {
        int64_t now_ms = loop_wall_ms(r->loop), late_ms = now_ms - x->due_ms;
        if (is_due_too_late(r, x)) {
            x->due_ms = next_due_ms(x, now_ms);
            return NULL;
        }
        if (late_ms < 0) {
            return status_new(CONFLICT, "the run is not due by the cluster's clock");
        }
        TRY(check_zone(x->zone));
        /* An interval does not drift by the time that it takes to notice a run. */
        int64_t in_step_ms = next_due_ms(x, x->due_ms);
        x->due_ms = in_step_ms > now_ms ? in_step_ms : next_due_ms(x, now_ms);
        if (late_ms > LATE_MAX_MS) {
            return NULL;
        }
        x->node_id = r->node_id;
        x->started_ms = now_ms;
        x->ended_ms = 0;
        x->rows_deleted = x->rows_failed = 0;
        x->error = arena_strdup(job->arena, "");
    } else if (x->kind == KIND(JOB) && x->incarnation == r->incarnation) { /* See keeps_claim(). */
        x->error = arena_strdup(
            job->arena, "writes were refused during the run, which may or may not have committed");
    }
    x->incarnation = r->incarnation;
    return NULL;
}

/* Somebody else may change the schedule of the record meanwhile. */
static struct status *publish(struct fiber *f, struct cron_run *run, bool has_ended)
{
    struct retry retry = {0};
    struct status *st;
    do {
        SCOPED_ARENA(a);
        struct change c;
        change_init(&c, a);
        record *x = record_now(run->router, &c, run->record);
        if (!is_own(run->record, x)) {
            return &status_cancelled;
        }
        x->rows_deleted = run->record->rows_deleted;
        x->rows_failed = run->record->rows_failed;
        x->error = run->record->error;
        if (has_ended) {
            x->incarnation = 0;
            x->ended_ms = loop_wall_ms(run->router->loop);
            /* A run that came due meanwhile has been waiting, and does not count as late. */
            x->due_ms = x->due_ms != 0 && x->due_ms < x->ended_ms ? x->ended_ms : x->due_ms;
            x->due_ms = run->has_begun || x->due_ms == 0 ? x->due_ms : x->ended_ms + RETRY_MS;
        }
        change_put(&c, record_key(a, x->kind, x->id), pb_pack_in(x, a));
        st = meta_commit(f, run->router->meta, &c.txn, NULL);
    } while (retry_transient(f, run->router, &retry, &st));
    return st;
}

struct status *run_note(struct fiber *f, struct cron_run *run)
{
    return publish(f, run, false);
}

void run_count_deleted(struct cron_run *run, uint64_t rows)
{
    run->record->rows_deleted += rows;
    metric_add(run->router->cron->m_deleted, (int64_t)rows);
}

void run_set_error(struct cron_run *run, const char *text)
{
    size_t len = strnlen(text, ERROR_BYTES);
    while (len > 0 && ((uint8_t)text[len] & 0xC0) == 0x80) {
        len--;
    }
    run->record->error = arena_strndup(run->arena, text, len);
}

static struct status *abandon(struct fiber *f, struct cron_run *run)
{
    const char *why = arena_printf(
        run->arena, "node %" PRIu64 " stopped during the run, which may or may not have committed",
        run->record->node_id);
    run->has_begun = true;
    if (run->record->kind == KIND(JOB)) {
        why = run->record->error[0] != '\0' ? run->record->error : why;
        TRY(jobs_abandon(f, run, why));
    }
    return status_new(UNKNOWN_OUTCOME, "%s", why);
}

static void finish(struct fiber *f, struct cron_run *run, struct status *st, bool failed_before)
{
    bool is_job = run->record->kind == KIND(JOB);
    if (st != NULL) {
        const char *where = run->is_logged ? "see cron.job_run_details" : "this is not recorded";
        /* The messages of users' statements stay out of the log. */
        LOG_AT("schedule", failed_before ? LOG_DEBUG : LOG_WARN,
               "%s %" PRIu64 " has failed with %s: %s", is_job ? "job" : "the row TTL of table",
               run->record->id, st->sqlstate, is_job ? where : "see sherd_row_ttl");
        run_set_error(run, is_job ? st->sqlstate : st->message);
    }
    metric_add(run->router->cron->m_runs, 1);
    metric_add(run->router->cron->m_failures, status_consume(st));
    run->is_cancelled = true; /* Only the end of the node interrupts what follows. */
    fiber_cancel_clear(f);
    if (!run->router->is_closing) { /* Otherwise another router ends it. */
        status_free(publish(f, run, true));
    }
}

/* Whether a failed run may have left its row as 'running'. Its claim then stays, so the registry
 * adopts it as an orphan once the site takes writes, and abandon() ends the row. */
static bool keeps_claim(const struct cron_run *run)
{
    return run->record->kind == KIND(JOB) && run->has_begun && !run->is_logged &&
           (run->lacks_end || !site_is_writable(run->router));
}

static struct status *perform(struct fiber *f, struct active_job *job)
{
    SCOPED_ARENA(a);
    struct cron_run run = {.router = job->router, .arena = a, .record = job->record};
    job->state = &run;
    struct status *st = job->is_adopted                 ? abandon(f, &run)
                        : run.record->kind == KIND(JOB) ? jobs_run(f, &run)
                                                        : ttl_run(f, &run);
    run.has_begun |= job->is_interrupted;
    if (st != NULL && keeps_claim(&run)) {
        LOGW("schedule", "the end of job %" PRIu64 " cannot be recorded yet: %s", run.record->id,
             st->sqlstate);
        status_free(st);
    } else {
        finish(f, &run, st, job->result != 0);
    }
    job->state = NULL;
    return NULL;
}

/* Its job was unscheduled or deactivated, this node was taken for dead, or the run is interrupted. */
static bool must_stop(struct active_job *job, const void *stored)
{
    struct cron_run *run = job->state;
    if (is_own(job->record, stored) || (run != NULL && run->is_cancelled)) {
        return false;
    }
    if (run != NULL) {
        run->is_cancelled = true;
    }
    return true;
}

static bool has_room(struct router *r, const struct job_info *job, bool is_switched)
{
    if (router_is_draining(r) || job->incarnation != 0) {
        return !router_is_draining(r);
    }
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, r);
    long most = strtol(cron_setting(c, a, "cron.max_running_jobs"), NULL, 10);
    return registry_count(r, JOB_CRON) + registry_count(r, JOB_TTL) < most &&
           (!is_switched || strcmp(cron_setting(c, a, "cron.launch_active_jobs"), "on") == 0);
}

static bool admits_job(struct router *r, const struct job_info *job)
{
    return (job->incarnation != 0 || meta_time_is_settled(r->meta)) && has_room(r, job, true);
}

static bool admits_ttl(struct router *r, const struct job_info *job)
{
    return (job->incarnation != 0 || cluster_clock_has_reached(r->loop, loop_wall_us(r->loop))) &&
           has_room(r, job, false);
}

static void decode(struct router *r, struct arena *a, const void *stored, struct job_info *out)
{
    (void)a;
    const record *x = stored;
    bool is_running = x->incarnation != 0 && site_is_writable(r);
    out->incarnation = x->incarnation;
    out->node_id = x->node_id;
    out->due_ms = is_due_too_late(r, x) ? loop_wall_ms(r->loop) - 1000 : x->due_ms;
    out->state = is_running ? "running" : x->due_ms == 0 ? "paused" : "waiting";
    out->statement = x->pattern;
    out->error = x->error;
    out->started_ms = x->started_ms;
    out->has_rows = x->kind == KIND(TTL);
    out->table_id = out->has_rows ? x->table_id : 0;
    out->rows = x->rows_deleted;
}

/* The byte after CRON_PREFIX_RECORD is the ScheduleKind. */
#define SCHEDULED_KIND(kind_name, kind_byte, admits_fn)                                            \
    {                                                                                              \
        .name = (kind_name), .prefix = JOB_PREFIX(CRON_PREFIX_RECORD kind_byte),                   \
        .type = &sherd__v1__schedule__descriptor, .decode = decode, .admits = (admits_fn),         \
        .claim = claim, .run = perform, .must_stop = must_stop, .keeps_first_node = true,          \
        .is_restricted = true                                                                      \
    }

const struct job_kind cron_job_kind = SCHEDULED_KIND("cron", "\0", admits_job);
const struct job_kind ttl_job_kind = SCHEDULED_KIND("row_ttl", "\1", admits_ttl);

/* ---- life ---- */

void cron_start(struct router *r)
{
    struct cron *c = r->cron = MEM_NEW(struct cron);
    c->router = r;
    c->m_runs = metric_counter("sherd_scheduled_runs_total", NULL, "runs of jobs and of row TTLs");
    c->m_failures = metric_counter("sherd_scheduled_failures_total", NULL,
                                   "Runs of jobs and of row TTLs that have failed");
    c->m_deleted = metric_counter("sherd_ttl_deleted_rows_total", NULL, "rows that have expired");
    if (!router_is_first(r)) {
        return;
    }
    c->listener = (struct meta_listener){.prefix = slice_str(""), .changed = changed};
    meta_listen(r->meta, &c->listener);
    meta_scan(r->meta, slice_str(""), note_key, c);
    if (has_keys(r, CRON_PREFIX_RECORD)) {
        registry_request(r, JOB_RECONCILE, KIND(TTL));
    }
}

void cron_stop(struct router *r)
{
    if (router_is_first(r)) {
        meta_unlisten(&r->cron->listener);
    }
}

void cron_free(struct router *r)
{
    mem_free(r->cron);
}

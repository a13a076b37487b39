/* The records of schedules: keeping them up to date, and claiming and ending their runs. */
#include "cron_internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalog/cron_members.h"
#include "catalog/cron_pattern.h"
#include "catalog/row_ttl.h"
#include "metadata/timestamps.h"
#include "router_shared.h"
#include "session/settings/setting_rows.h"

#include <inttypes.h>
#include <stdlib.h>

#define LATE_MAX_MS INT64_C(900000) /* A run that nobody could start for so long is skipped. */
#define RETRY_MS 2000
#define CHANGES_MAX 5000 /* in one change of the metadata */
#define ERROR_BYTES 1000

typedef Sherd__V1__Schedule record;

struct cron {
    struct router *router;
    void (*wake)(struct router *r);
    struct meta_listener listener;
    bool jobs_are_outdated, ttls_are_outdated; /* perhaps */
    struct fiber *synchronizer;                /* or NULL */
    int64_t quiet_until_ms;                    /* no record needs a look before then */
    struct list runs;
    struct metric *m_runs, *m_failures, *m_deleted;
};

/* ---- reading ---- */

const char *cron_setting(const struct catalog *c, struct arena *a, const char *name)
{
    const struct setting_def *def = setting_find(name);
    const char *stored = cron_stored_setting(c, name);
    char *checked = NULL;
    if (stored == NULL || status_consume(setting_check(def, name, stored, def->value, &checked))) {
        return def->value;
    }
    const char *value = arena_strdup(a, checked);
    mem_free(checked);
    return value;
}

bool cron_error_passes(const struct status *st)
{
    return st != NULL && (status_code_retry(st->code) || st->code == STATUS_UNKNOWN_OUTCOME ||
                          st->code == STATUS_TIMEOUT);
}

static struct slice record_key(struct arena *a, Sherd__V1__ScheduleKind kind, uint64_t id)
{
    SCOPED_BUF(key);
    buf_put_slice(&key, slice_str(CRON_PREFIX_RECORD));
    buf_put_u8(&key, (uint8_t)kind);
    buf_put_u64(&key, id);
    return arena_copy(a, buf_slice(&key));
}

/* NULL if there is none. The change then rests on what was read. */
static record *record_now(struct ddl *d, Sherd__V1__ScheduleKind kind, uint64_t id)
{
    struct slice key = record_key(d->a, kind, id), value;
    uint64_t revision = 0;
    record *x = NULL;
    if (meta_get(d->router->meta, key, &value, &revision)) {
        status_free(pb_unpack(&sherd__v1__schedule__descriptor, d->a, value, (void **)&x));
    }
    ddl_compare_revision(d, key, revision);
    return x;
}

static struct status *record_commit(struct ddl *d, const record *x)
{
    ddl_put(d, record_key(d->a, x->kind, x->id), x);
    return ddl_commit(d);
}

struct record_scan {
    struct arena *arena;
    struct buf pointers;
};

static bool see_record(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)key;
    (void)revision;
    struct record_scan *scan = ctx;
    void *x = NULL;
    if (!status_consume(pb_unpack(&sherd__v1__schedule__descriptor, scan->arena, value, &x))) {
        buf_put(&scan->pointers, &x, sizeof(x));
    }
    return true;
}

struct cron_records cron_records(struct router *r, struct arena *a)
{
    struct record_scan scan = {.arena = a};
    meta_scan(r->meta, slice_str(CRON_PREFIX_RECORD), see_record, &scan);
    int n = (int)(scan.pointers.len / sizeof(void *));
    struct cron_records all = {ARENA_ARRAY(a, record *, n + 1), n};
    slice_copy((uint8_t *)all.v, buf_slice(&scan.pointers));
    buf_deinit(&scan.pointers);
    return all;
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

/* 0: never. */
static int64_t next_due_ms(const record *x, int64_t after_ms)
{
    struct cron_pattern pattern;
    struct zone zone;
    if (status_consume(cron_pattern_parse(x->pattern, &pattern)) ||
        status_consume(setting_read_zone(x->zone, &zone))) {
        return 0;
    }
    return cron_pattern_next(&pattern, &zone, after_ms);
}

/* ---- keeping them up to date ---- */

/* One of the two may be NULL. Returns whether it has added something to the change. */
static bool reconcile_one(struct ddl *d, const record *has, const record *wanted, const char *zone)
{
    if (has != NULL && wanted != NULL && has->table_id == wanted->table_id &&
        strcmp(has->pattern, wanted->pattern) == 0 && strcmp(has->zone, zone) == 0) {
        return false;
    }
    const record *which = wanted != NULL ? wanted : has;
    ASSERT(which != NULL);
    struct slice key = record_key(d->a, which->kind, which->id);
    const record *old = record_now(d, which->kind, which->id);
    if (wanted == NULL) {
        ddl_delete(d, key);
        return true;
    }
    record x = old != NULL && old->table_id == wanted->table_id ? *old : *wanted;
    x.pattern = wanted->pattern;
    x.zone = arena_strdup(d->a, zone);
    x.due_ms = next_due_ms(&x, loop_wall_ms(d->router->loop));
    ddl_put(d, key, &x);
    if (x.kind == SHERD__V1__SCHEDULE_KIND__SCHEDULE_TTL) { /* The table may be gone by now. */
        struct slice table = key_id4(d, "table/", x.table_id);
        ddl_compare(d, table);
    }
    return true;
}

bool records_reconcile(struct ddl *d, Sherd__V1__ScheduleKind kind, struct cron_records wanted)
{
    struct cron_records all = cron_records(d->router, d->a);
    const char *zone = cron_setting(d->catalog, d->a, "cron.timezone");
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
        changes += reconcile_one(d, takes_x ? x : NULL, takes_y ? y : NULL, zone);
        i += takes_x;
        k += takes_y;
    }
    return false;
}

static void leave(struct router *r)
{
    r->background--;
    cond_broadcast(&r->background_done);
}

static void synchronize_one(struct fiber *f, struct cron *c, bool *io_is_outdated,
                            struct status *(*fn)(struct fiber *f, struct router *r))
{
    if (!*io_is_outdated) {
        return;
    }
    *io_is_outdated = false;
    struct status *st = fn(f, c->router);
    *io_is_outdated |= st != NULL;
    if (st != NULL && !cron_error_passes(st) && !c->router->is_closing &&
        !router_is_draining(c->router)) {
        LOGW("schedule", "cannot bring the schedules up to date: %s", st->message);
        status_free(fiber_sleep(f, ms_to_ns((uint64_t)5 * RETRY_MS)));
    }
    status_free(st);
}

static void synchronize(struct fiber *f, void *arg)
{
    struct cron *c = arg;
    synchronize_one(f, c, &c->ttls_are_outdated, ttl_synchronize);
    synchronize_one(f, c, &c->jobs_are_outdated, jobs_synchronize);
    c->synchronizer = NULL;
    leave(c->router);
}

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
    return meta_get(c->router->meta, record_key(a, SHERD__V1__SCHEDULE_KIND__SCHEDULE_TTL, id),
                    NULL, NULL);
}

static bool begins(struct slice key, const char *prefix)
{
    return slice_has_prefix(key, slice_str(prefix));
}

/* A cluster without schedules must not be woken by ordinary changes of its catalog. */
static bool note_key(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct cron *c = ctx;
    if (begins(key, CRON_PREFIX_RECORD)) {
        c->quiet_until_ms = 0;
    } else if (begins(key, CRON_PREFIX)) {
        c->jobs_are_outdated = true;
    } else if (begins(key, "extension/")) {
        c->jobs_are_outdated |= memmem(key.data, key.len, "pg_cron", strlen("pg_cron")) != NULL;
    } else if (begins(key, "table/")) {
        c->ttls_are_outdated |= concerns_ttl(c, key, value);
        c->jobs_are_outdated |= has_keys(c->router, CRON_KEY_SYNCED);
    } else if (begins(key, "access/") || begins(key, "db/") || begins(key, "role/") ||
               begins(key, "schema/")) {
        c->ttls_are_outdated |= begins(key, "access/") && has_keys(c->router, CRON_PREFIX_RECORD);
        c->jobs_are_outdated |= has_keys(c->router, CRON_KEY_SYNCED);
    }
    return true;
}

static void changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    (void)deleted;
    struct cron *c = CONTAINER_OF(l, struct cron, listener);
    (void)note_key(c, key, value, 0);
    if (c->jobs_are_outdated || c->ttls_are_outdated || begins(key, CRON_PREFIX_RECORD)) {
        c->wake(c->router);
    }
}

/* ---- runs ---- */

static bool is_own(const struct cron_run *run, const record *x)
{
    return x != NULL && x->incarnation == run->router->incarnation &&
           x->started_ms == run->record->started_ms;
}

/* Sets run->is_claimed if this router has won a run, or the task of ending an orphaned one. */
static struct status *claim(struct fiber *f, struct cron_run *run)
{
    struct router *r = run->router;
    uint64_t timestamp = 0;
    TRY(meta_timestamp(f, r->meta, &timestamp));
    SCOPED_CHANGE(d, f, r);
    int64_t now_ms = tso_wall_ms(timestamp);
    record *x = record_now(&d, run->record->kind, run->record->id);
    if (x == NULL || x->incarnation != run->record->incarnation ||
        x->started_ms != run->record->started_ms) {
        return NULL;
    }
    if (x->incarnation == 0) {
        if (x->due_ms == 0 || x->due_ms > now_ms) {
            return NULL;
        }
        /* An interval does not drift by the time that it takes to notice a run. */
        int64_t late_ms = now_ms - x->due_ms, in_step_ms = next_due_ms(x, x->due_ms);
        x->due_ms = in_step_ms > now_ms ? in_step_ms : next_due_ms(x, now_ms);
        if (late_ms > LATE_MAX_MS) {
            return record_commit(&d, x);
        }
        x->node_id = r->node_id;
        x->started_ms = now_ms;
        x->ended_ms = 0;
        x->rows_deleted = x->rows_failed = 0;
        x->error = arena_strdup(d.a, "");
    }
    x->incarnation = r->incarnation;
    TRY(pb_copy(x, run->arena, (void **)&run->record));
    TRY(record_commit(&d, x));
    run->is_claimed = true;
    return NULL;
}

/* Somebody else may change the schedule of the record meanwhile. */
static struct status *publish(struct fiber *f, struct cron_run *run, bool has_ended)
{
    for (;;) {
        SCOPED_CHANGE(d, f, run->router);
        record *x = record_now(&d, run->record->kind, run->record->id);
        if (!is_own(run, x)) {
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
            x->due_ms = run->has_begun ? x->due_ms : x->ended_ms + RETRY_MS;
        }
        struct status *st = record_commit(&d, x);
        if (!cron_error_passes(st) || run->router->is_closing) {
            return st;
        }
        status_free(st);
    }
}

struct status *run_note(struct fiber *f, struct cron_run *run)
{
    return publish(f, run, false);
}

void run_count_deleted(struct cron_run *run, uint64_t rows)
{
    run->record->rows_deleted += rows;
    metric_add(run->cron->m_deleted, (int64_t)rows);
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
    if (run->record->kind == SHERD__V1__SCHEDULE_KIND__SCHEDULE_JOB) {
        TRY(jobs_abandon(f, run, why));
    }
    return status_new(UNKNOWN_OUTCOME, "%s", why);
}

static void finish(struct fiber *f, struct cron_run *run, struct status *st, bool failed_before)
{
    bool is_job = run->record->kind == SHERD__V1__SCHEDULE_KIND__SCHEDULE_JOB;
    if (st != NULL) {
        /* The messages of users' statements stay out of the log. */
        LOG_AT("schedule", failed_before ? LOG_DEBUG : LOG_WARN,
               "%s %" PRIu64 " has failed with %s: see %s", is_job ? "job" : "the row TTL of table",
               run->record->id, st->sqlstate, is_job ? "cron.job_run_details" : "sherd_row_ttl");
        run_set_error(run, is_job ? st->sqlstate : st->message);
    }
    metric_add(run->cron->m_runs, 1);
    metric_add(run->cron->m_failures, status_consume(st));
    fiber_cancel_clear(f);
    if (!run->router->is_closing) { /* Otherwise another router ends it. */
        status_free(publish(f, run, true));
    }
}

static void perform(struct fiber *f, void *arg)
{
    struct cron_run *run = arg;
    struct router *r = run->router;
    bool is_orphan = run->record->incarnation != 0, failed_before = run->record->error[0] != '\0';
    status_free(claim(f, run)); /* The next look finds what has become of it. */
    if (run->is_claimed) {
        bool is_job = run->record->kind == SHERD__V1__SCHEDULE_KIND__SCHEDULE_JOB;
        struct status *st = is_orphan ? abandon(f, run)
                            : is_job  ? jobs_run(f, run)
                                      : ttl_run(f, run);
        finish(f, run, st, failed_before);
    }
    run->cron->quiet_until_ms = 0;
    list_unlink(&run->link);
    arena_destroy(run->arena);
    leave(r);
}

static void start(struct cron *c, const record *x)
{
    struct arena *a = arena_create(0);
    struct cron_run *run = ARENA_NEW(a, struct cron_run);
    *run = (struct cron_run){.cron = c, .router = c->router, .arena = a};
    if (c->router->is_closing || status_consume(pb_copy(x, a, (void **)&run->record))) {
        arena_destroy(a);
        return;
    }
    list_push_back(&c->runs, &run->link);
    c->router->background++;
    run->fiber = fiber_spawn(c->router->loop, FIBER_STACK_LARGE, perform, run);
}

static bool is_running_here(struct cron *c, const record *x, long *out_count)
{
    bool is_here = false;
    *out_count = 0;
    LIST_FOREACH(it, &c->runs)
    {
        const record *other = LIST_ITEM(it, struct cron_run, link)->record;
        is_here |= other->kind == x->kind && other->id == x->id;
        ++*out_count;
    }
    return is_here;
}

/* Their job was unscheduled or deactivated, or this node was taken for dead. */
static void cancel_lost_runs(struct fiber *f, struct cron *c)
{
    LIST_FOREACH(it, &c->runs)
    {
        struct cron_run *run = LIST_ITEM(it, struct cron_run, link);
        SCOPED_CHANGE(d, f, c->router);
        if (run->is_claimed && !run->is_cancelled &&
            !is_own(run, record_now(&d, run->record->kind, run->record->id))) {
            run->is_cancelled = true;
            fiber_cancel(run->fiber);
        }
    }
}

void cron_look(struct fiber *f, struct cron *c, cron_is_orphaned is_orphaned, void *ctx)
{
    struct router *r = c->router;
    if ((c->jobs_are_outdated || c->ttls_are_outdated) && c->synchronizer == NULL &&
        !r->is_closing) {
        r->background++;
        c->synchronizer = fiber_spawn(r->loop, FIBER_STACK_LARGE, synchronize, c);
    }
    int64_t now_ms = loop_wall_ms(r->loop);
    if (now_ms < c->quiet_until_ms) {
        return;
    }
    cancel_lost_runs(f, c);
    SCOPED_CHANGE(d, f, r);
    struct cron_records all = cron_records(r, d.a);
    long running = 0,
         most = strtol(cron_setting(d.catalog, d.a, "cron.max_running_jobs"), NULL, 10);
    bool launches = strcmp(cron_setting(d.catalog, d.a, "cron.launch_active_jobs"), "on") == 0;
    c->quiet_until_ms = INT64_MAX;
    /* Each look begins at another record, so that none is always the last. */
    for (int n = 0, i = all.n > 0 ? (int)loop_random_below(r->loop, (uint64_t)all.n) : 0; n < all.n;
         n++, i = (i + 1) % all.n) {
        const record *x = all.v[i];
        int64_t at_ms = x->incarnation != 0 ? 0 : x->due_ms != 0 ? x->due_ms : INT64_MAX;
        c->quiet_until_ms = at_ms < c->quiet_until_ms ? at_ms : c->quiet_until_ms;
        if (at_ms > now_ms || router_is_draining(r) || is_running_here(c, x, &running)) {
            continue;
        }
        bool may_start = launches || x->kind == SHERD__V1__SCHEDULE_KIND__SCHEDULE_TTL;
        if (x->incarnation != 0 ? is_orphaned(f, ctx, x->incarnation)
                                : may_start && running < most) {
            start(c, x);
        }
    }
}

/* ---- life ---- */

struct cron *cron_create(struct router *r, void (*wake)(struct router *r))
{
    struct cron *c = MEM_NEW(struct cron);
    c->router = r;
    c->wake = wake;
    list_head_init(&c->runs);
    c->m_runs = metric_counter("sherd_scheduled_runs_total", NULL, "runs of jobs and of row TTLs");
    c->m_failures = metric_counter("sherd_scheduled_failures_total", NULL,
                                   "Runs of jobs and of row TTLs that have failed");
    c->m_deleted = metric_counter("sherd_ttl_deleted_rows_total", NULL, "rows that have expired");
    c->listener = (struct meta_listener){.prefix = slice_str(""), .changed = changed};
    meta_listen(r->meta, &c->listener);
    meta_scan(r->meta, slice_str(""), note_key, c);
    c->ttls_are_outdated |= has_keys(r, CRON_PREFIX_RECORD);
    return c;
}

bool cron_has_work(const struct cron *c)
{
    return c->jobs_are_outdated || c->ttls_are_outdated || c->synchronizer != NULL ||
           !list_is_empty(&c->runs) || has_keys(c->router, CRON_PREFIX_RECORD);
}

void cron_stop(struct cron *c)
{
    meta_unlisten(&c->listener);
    if (c->synchronizer != NULL) {
        fiber_cancel(c->synchronizer);
    }
    LIST_FOREACH(it, &c->runs)
    {
        fiber_cancel(LIST_ITEM(it, struct cron_run, link)->fiber);
    }
}

void cron_destroy(struct cron *c)
{
    mem_free(c);
}

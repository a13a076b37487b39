/* Records, and the life of a job in this process: see jobs.h. */
#include "jobs.h"

#include "base/audit.h"
#include "base/log.h"
#include "base/mem.h"
#include "metadata/jobs.h"
#include "metadata/timestamps.h"

#include <stdio.h>

enum { NOTE_MS = 1000, PAUSE_MIN_MS = 10, PAUSE_MAX_MS = 1000, PATIENCE_MS = 300000 };

/* ---- records ---- */

struct status *record_read(struct ddl *d, struct slice key, const ProtobufCMessageDescriptor *type,
                           void *out)
{
    struct slice value;
    uint64_t revision = 0;
    void *message = NULL;
    if (meta_get(d->router->meta, key, &value, &revision)) {
        TRY(pb_unpack(type, d->a, value, &message));
    }
    ddl_compare_revision(d, key, revision);
    memcpy(out, &message, sizeof(message));
    return NULL;
}

struct listing {
    struct arena *a;
    const ProtobufCMessageDescriptor *type;
    struct records out;
};

static bool list_record(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    struct listing *l = ctx;
    (void)key;
    (void)revision;
    if (!status_consume(ARENA_ROOM(l->a, &l->out))) {
        l->out.n += !status_consume(pb_unpack(l->type, l->a, value, &l->out.v[l->out.n]));
    }
    return true;
}

struct records archives_list(struct router *r, struct arena *a)
{
    struct listing l = {.a = a, .type = &sherd__v1__archive_desc__descriptor};
    meta_scan(r->meta, slice_str(KEY_DESC), list_record, &l);
    return l.out;
}

struct records jobs_list(struct router *r, struct arena *a)
{
    struct listing l = {.a = a, .type = &sherd__v1__archive_job__descriptor};
    meta_scan(r->meta, slice_str(KEY_JOB), list_record, &l);
    return l.out;
}

struct slice archive_key(struct ddl *d, const char *name)
{
    return slice_str(arena_printf(d->a, KEY_DESC "%s", name));
}

struct status *archive_read(struct ddl *d, const char *name, Sherd__V1__ArchiveDesc **out)
{
    TRY(record_read(d, archive_key(d, name), &sherd__v1__archive_desc__descriptor, out));
    return *out != NULL ? NULL : status_new(NOT_FOUND, "archive \"%s\" does not exist", name);
}

void hold_put(struct ddl *d, uint64_t id, uint64_t ts)
{
    ddl_put_bytes(d, key_id8(d, KEY_HOLD, id), key_id8(d, "", ts));
}

bool place_is_restored_from(struct router *r, const char *url)
{
    SCOPED_ARENA(a);
    struct records l = jobs_list(r, a);
    bool is = false;
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__ArchiveJob *job = l.v[i];
        is |= job->is_restore && strcmp(job->url, url) == 0;
    }
    return is;
}

void archive_notice(struct session *s, const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    session_notice(s, status_sql(INVALID, "00000", "%s", text), "NOTICE");
}

/* ---- steps ---- */

static struct status *job_read(struct ddl *d, uint64_t id, Sherd__V1__ArchiveJob **out)
{
    return record_read(d, key_id8(d, KEY_JOB, id), &sherd__v1__archive_job__descriptor, out);
}

struct status *job_own(struct ddl *d, struct job_run *run)
{
    Sherd__V1__ArchiveJob *now;
    TRY(job_read(d, run->job->id, &now));
    run->is_lost |= now == NULL || now->incarnation != run->router->incarnation;
    if (now == NULL || run->is_lost) {
        return status_hint(
            status_new(UNKNOWN_OUTCOME, "this node has lost track of job %" PRIu64, run->job->id),
            "It has finished, or continues on another node; see pg_catalog.sherd_jobs.");
    }
    return now->is_cancelled && !run->job->is_cancelled ? &status_cancelled : NULL;
}

bool job_is_note_due(const struct job_run *run)
{
    return loop_now_ns(run->router->loop) >= run->noted_ns + ms_to_ns(NOTE_MS);
}

struct status *job_note(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    run->noted_ns = loop_now_ns(run->router->loop);
    TRY(job_own(&d, run));
    ddl_put(&d, key_id8(&d, KEY_JOB, run->job->id), run->job);
    if (run->job->move != NULL && run->job->from != 0) {
        hold_put(&d, run->job->id, run->job->from);
    }
    return ddl_commit(&d);
}

void job_has_reached(struct job_run *run, uint32_t table, struct slice key)
{
    buf_clear(&run->key);
    buf_put_slice(&run->key, key);
    run->job->key = archive_bytes(buf_slice(&run->key));
    run->job->table = table;
}

struct status *job_end(struct ddl *d, struct job_run *run)
{
    const Sherd__V1__ArchiveJob *job = run->job;
    TRY(job_own(d, run));
    ddl_delete(d, key_id8(d, KEY_JOB, job->id));
    ddl_delete(d, key_id8(d, KEY_PLAN, job->id));
    ddl_delete(d, key_id8(d, KEY_HOLD, job->id));
    ddl_delete(d, slice_str(KEY_BUSY));
    for (size_t i = 0; i < job->n_claims; i++) {
        ddl_delete(d, slice_str(job->claims[i]));
    }
    return d->schema != NULL ? ddl_apply(d) : ddl_commit(d);
}

bool trouble_passes(const struct status *st)
{
    return st != NULL && (status_code_retry(st->code) || st->code == STATUS_UNKNOWN_OUTCOME ||
                          st->code == STATUS_TIMEOUT);
}

bool job_retries(struct fiber *f, struct job_run *run, struct status **io)
{
    uint64_t now = loop_clock_ns(run->router->loop);
    if (*io == NULL) {
        run->trouble_ns = 0;
        run->trouble[0] = '\0';
        return false;
    }
    run->trouble_ns = run->trouble_ns != 0 ? run->trouble_ns : now;
    uint64_t ms = (now - run->trouble_ns) / ms_to_ns(1);
    if (!trouble_passes(*io) || run->is_lost || run->router->is_closing || ms > PATIENCE_MS) {
        return false;
    }
    (void)snprintf(run->trouble, sizeof(run->trouble), "%s", (*io)->message);
    status_free(*io);
    if (job_is_note_due(run)) { /* for people; what is wrong with it the next step meets too */
        status_free(job_note(f, run));
    }
    *io = fiber_sleep(f, ms_to_ns(PAUSE_MIN_MS + (ms < PAUSE_MAX_MS ? ms : PAUSE_MAX_MS)));
    return *io == NULL;
}

struct status *job_await_end(struct ddl *d, uint64_t id)
{
    struct slice key = key_id8(d, KEY_JOB, id), value;
    uint64_t revision;
    while (meta_get(d->router->meta, key, &value, &revision)) {
        TRY(cond_wait(d->f, &d->router->archiver->changed));
    }
    return status_new(CONFLICT, "another job came first");
}

/* The ids of the jobs that make borders, added up: it changes with each split. */
static uint64_t border_jobs(struct router *r)
{
    SCOPED_ARENA(a);
    size_t n;
    uint64_t sum = 0;
    const Sherd__V1__JobDesc **jobs = meta_job_list(r->meta, a, &n);
    for (size_t i = 0; i < n; i++) {
        if (jobs[i]->kind == SHERD__V1__JOB_KIND__JOB_PRESPLIT ||
            jobs[i]->kind == SHERD__V1__JOB_KIND__JOB_SPLIT) {
            sum += jobs[i]->id;
        }
    }
    return sum;
}

struct status *job_await_borders(struct fiber *f, struct router *r)
{
    enum { STUCK_MS = 2000 };
    uint64_t was = 0, now;
    for (int ms = 0, same_ms = 0;
         (now = border_jobs(r)) != 0 && same_ms < STUCK_MS && ms < PATIENCE_MS;
         ms += PAUSE_MIN_MS) {
        same_ms = now == was ? same_ms + PAUSE_MIN_MS : 0;
        was = now;
        TRY(fiber_sleep(f, ms_to_ns(PAUSE_MIN_MS)));
    }
    return NULL;
}

void run_lanes(struct fiber *f, size_t n, void (*fn)(struct fiber *f, void *arg), void *arg)
{
    struct fan fan;
    fan_init(&fan);
    for (size_t i = 1; i < n; i++) {
        fan_spawn(f, &fan, FIBER_STACK_LARGE, fn, arg);
    }
    fn(f, arg);
    fan_wait(f, &fan);
}

void keep_first(struct status **io, struct status *st)
{
    if (*io == NULL) {
        *io = st;
    } else {
        status_free(st);
    }
}

/* ---- life ---- */

struct status *job_new(struct ddl *d, const char *what, const char *url,
                       Sherd__V1__ArchiveJob **out)
{
    Sherd__V1__ArchiveJob *job = *out = ARENA_NEW(d->a, Sherd__V1__ArchiveJob);
    sherd__v1__archive_job__init(job);
    job->what = arena_strdup(d->a, what);
    job->url = arena_strdup(d->a, url);
    TRY(version_need(meta_version(d->router->meta), FEATURE_BACKUP));
    return meta_timestamp(d->f, d->router->meta, &job->id);
}

static void run_unref(struct job_run *run)
{
    if (--run->refs == 0) {
        status_free(run->st);
        buf_deinit(&run->key);
        arena_destroy(run->arena);
    }
}

struct status *job_create(struct ddl *d, const Sherd__V1__ArchiveJob *job, struct job_run **out)
{
    struct router *r = d->router;
    struct arena *a = arena_create(0);
    arena_set_account(a, NULL);
    struct job_run *run = ARENA_NEW(a, struct job_run);
    *run = (struct job_run){.router = r, .arena = a, .refs = 1, .noted_ns = loop_now_ns(r->loop)};
    gate_init(&run->ended);
    list_push_back(&r->archiver->runs, &run->link);
    struct status *st = held_job_take(r, &run->held, job->id) /* before a looker sees the record */
                            ? pb_copy(job, a, (void **)&run->job)
                            : status_new(CONFLICT, "the job is already in progress");
    if (st == NULL) {
        run->job->node_id = r->node_id;
        run->job->incarnation = r->incarnation;
        run->job->waits_for = run->trouble;
        ddl_put(d, key_id8(d, KEY_JOB, job->id), run->job);
        st = ddl_commit(d);
    }
    if (st != NULL) {
        list_unlink(&run->link);
        held_job_release(r, &run->held);
        run_unref(run);
        return st;
    }
    *out = run;
    return NULL;
}

static const char *subject(const struct job_run *run)
{
    return run->job->move != NULL ? "ddl" : "backup";
}

/* The record says so first: whoever goes on must not build on what is being taken away. What fails
 * here is tried again when the looker finds the record. */
static void clean_up(struct fiber *f, struct job_run *run)
{
    struct status *st;
    if (status_is(run->st, STATUS_CANCELLED)) {
        status_free(run->st);
        run->st = status_sql(INVALID, "57014", "job %" PRIu64 " was cancelled", run->job->id);
    }
    LOGW(subject(run), "%s has failed: %s", run->job->what, run->st->message);
    metric_add(run->router->archiver->m_failures, run->job->move == NULL);
    run->job->is_cancelled = true;
    fiber_cancel_clear(f);
    do {
        st = job_note(f, run);
        if (st == NULL) {
            st = run->job->move != NULL ? move_undo(f, run)
                 : run->job->is_restore ? restore_undo(f, run)
                                        : backup_undo(f, run);
        }
    } while (job_retries(f, run, &st));
    if (st != NULL) {
        LOGW(subject(run), "cleaning up after %s: %s", run->job->what, st->message);
        status_free(st);
    }
}

void background_leave(struct router *r)
{
    r->background--;
    cond_broadcast(&r->background_done);
}

/* There may be no statement, or it may have ended long ago. */
static void audit_job(const struct job_run *run)
{
    struct audit *a = run->router->audit;
    int64_t ms = loop_wall_ms(run->router->loop) - tso_wall_ms(run->job->id);
    if (audit_begin(a, "job")) {
        audit_number(a, "job", run->job->id);
        audit_name(a, "by", run->job->is_scheduled ? "schedule" : "statement");
        audit_text(a, "what", slice_str(run->job->what));
        audit_number(a, "bytes", run->job->bytes);
        audit_outcome(a, run->st, run->job->move == NULL);
        audit_number(a, "duration_us", ms > 0 ? (uint64_t)ms * 1000 : 0);
        audit_end(a, false);
    }
}

static void job_fiber(struct fiber *f, void *arg)
{
    struct job_run *run = arg;
    struct router *r = run->router;
    if (run->st == NULL && (run->job->is_cancelled || r->is_closing)) {
        run->st = &status_cancelled;
    }
    for (bool goes_on = run->st == NULL; goes_on; goes_on = job_retries(f, run, &run->st)) {
        run->st = run->job->move != NULL ? move_run(f, run)
                  : run->job->is_restore ? restore_run(f, run)
                                         : backup_run(f, run);
    }
    if (run->st == NULL) {
        LOGI(subject(run), "%s is done: %" PRIu64 " bytes", run->job->what, run->job->bytes);
        audit_job(run);
    } else if (!run->is_lost && !r->is_closing) {
        clean_up(f, run);
        audit_job(run);
    }
    list_unlink(&run->link);
    held_job_release(r, &run->held);
    gate_open(&run->ended);
    run_unref(run);
    background_leave(r);
}

void job_start(struct job_run *run, struct status *st)
{
    run->st = st;
    run->router->background++;
    run->fiber = fiber_spawn(run->router->loop, FIBER_STACK_LARGE, job_fiber, run);
}

struct status *job_wait(struct fiber *f, struct job_run *run, uint64_t *out_moment)
{
    run->refs++;
    struct status *st = gate_wait(f, &run->ended);
    if (st == NULL && run->st != NULL) {
        st = status_copy(run->st);
    }
    *out_moment = run->moment;
    run_unref(run);
    return st;
}

struct job_run *job_find(struct router *r, uint64_t id)
{
    LIST_FOREACH(it, &r->archiver->runs)
    {
        struct job_run *run = LIST_ITEM(it, struct job_run, link);
        if (run->job->id == id) {
            return run;
        }
    }
    return NULL;
}

struct status *job_cancel(struct fiber *f, struct router *r, uint64_t id, bool *out_found)
{
    for (;;) {
        SCOPED_CHANGE(d, f, r);
        Sherd__V1__ArchiveJob *job;
        TRY(job_read(&d, id, &job));
        *out_found = job != NULL;
        if (job == NULL || job->is_cancelled) {
            return NULL;
        }
        job->is_cancelled = true;
        ddl_put(&d, key_id8(&d, KEY_JOB, id), job);
        struct status *st = ddl_commit(&d);
        if (!status_is(st, STATUS_CONFLICT)) {
            return st;
        }
        status_free(st);
    }
}

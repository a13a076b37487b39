/*
 * What happens by itself: backups that are due, holds that end, jobs of dead routers, wipes that
 * have waited for the archives, and the runs of pg_cron and of row TTLs (cron/). Every router looks,
 * and compare-and-set decides who acts. A cluster without archives, jobs and schedules has no such fiber.
 */
#include "health.h"

#include "cron/cron.h"
#include "ddl/rows.h"

#include "base/buggify.h"
#include "base/log.h"
#include "base/mem.h"
#include "metadata/buckets.h"
#include "metadata/rescue.h"
#include "metadata/timestamps.h"

#define KEY_WIPE "archive/wipe/"
enum { LOOK_MS = 250, ASK_EACH = 4, RETRY_MS = 30000, LATE_INTERVALS = 3, CHAIN_MAX = 400 };

struct look {
    struct router *r;
    struct arena *a;
    bool may_ask;                      /* how the nodes are: not at every look */
    Sherd__V1__MetaStatusReply *nodes; /* NULL: not known */
};

static size_t ask_nodes(struct fiber *f, struct look *l)
{
    if (l->may_ask && status_consume(meta_node_status(f, l->r->meta, l->a, &l->nodes))) {
        l->nodes = NULL;
    }
    l->may_ask = false;
    return l->nodes != NULL ? l->nodes->n_nodes : 0;
}

/* Whether the work of that process is for this one. */
static bool is_left_to_us(struct fiber *f, struct look *l, uint64_t incarnation)
{
    if (incarnation == l->r->incarnation) {
        return true;
    }
    size_t n = ask_nodes(f, l);
    for (size_t i = 0; i < n; i++) {
        if (l->nodes->nodes[i]->alive && l->nodes->nodes[i]->node->incarnation == incarnation) {
            return false;
        }
    }
    return n > 0;
}

/* ---- jobs ---- */

static struct status *look_at_job(struct fiber *f, struct look *l, uint64_t id)
{
    SCOPED_CHANGE(d, f, l->r);
    Sherd__V1__ArchiveJob *job;
    TRY(record_read(&d, key_id8(&d, KEY_JOB, id), &sherd__v1__archive_job__descriptor, &job));
    struct job_run *run = job_find(l->r, id);
    if (job != NULL && router_is_first(l->r) && !job_is_held(l->r, id) &&
        is_left_to_us(f, l, job->incarnation)) {
        TRY(job_create(&d, job, &run));
        LOGI("backup", "%s of node %" PRIu64 " is taken over", job->what, job->node_id);
        job_start(run, NULL);
    } else if (job != NULL && run != NULL && run->fiber != NULL && job->is_cancelled &&
               !run->job->is_cancelled) {
        fiber_cancel(run->fiber);
    }
    return NULL;
}

/* ---- archives ---- */

int64_t archive_lag_ms(struct router *r, const Sherd__V1__ArchiveDesc *x)
{
    int64_t ms = loop_wall_ms(r->loop) - tso_wall_ms(x->end != 0 ? x->end : x->id);
    return ms > 0 ? ms : 0;
}

/* x NULL: it is dropped. */
static void measure(struct router *r, struct slice name, const Sherd__V1__ArchiveDesc *x)
{
    static const char *const gauges[][2] = {
        {"sherd_archive_lag_seconds", "Age of the newest point in time that can be restored"},
        {"sherd_archive_interval_seconds", "Configured interval between incremental backups"},
        {"sherd_archive_hold_seconds", "Age of the archive's GC safepoint"},
        {"sherd_archive_window_seconds", "Length of the archive's recovery window"},
        {"sherd_archive_full_seconds", "Time since the archive's last full backup"},
        {"sherd_archive_verified_seconds", "Time since the archive was verified or created"},
    };
    int64_t now = loop_wall_ms(r->loop), ms[sizeof(gauges) / sizeof(*gauges)] = {0};
    if (x != NULL) {
        ms[0] = archive_lag_ms(r, x);
        ms[1] = (int64_t)x->changes_ms;
        ms[2] = x->last[0] != '\0' ? now - tso_wall_ms(x->last_to) : 0;
        ms[3] = tso_wall_ms(x->end - x->begin);
        ms[4] = now - (x->last_full_ms != 0 ? x->last_full_ms : tso_wall_ms(x->id));
        ms[5] = now - (x->verified_ms != 0 ? x->verified_ms : tso_wall_ms(x->id));
    }
    char *label = mem_printf("archive=\"%.*s\"", (int)name.len, (const char *)name.data);
    for (size_t i = 0; i < sizeof(gauges) / sizeof(*gauges); i++) {
        metric_set(metric_gauge(gauges[i][0], label, gauges[i][1]), ms[i] > 0 ? ms[i] / 1000 : 0);
    }
    metric_set(metric_gauge("sherd_archive_damaged", label, "1: verification has found damage"),
               x != NULL && x->damage[0] != '\0');
    mem_free(label);
}

void archive_release(struct ddl *d, Sherd__V1__ArchiveDesc *x, const char *why)
{
    LOGE("backup", "archive \"%s\" loses its GC safepoint, and will have a gap: %s", x->name, why);
    x->last = arena_strdup(d->a, "");
    x->error = arena_printf(d->a, "its GC safepoint was released: %s", why);
    ddl_delete(d, key_id8(d, KEY_HOLD, x->id));
    ddl_put(d, archive_key(d, x->name), x);
}

/* NULL: it keeps it. One that is only behind, as after a stop of the cluster, tries first. */
static const char *why_hold_ends(struct fiber *f, struct look *l, const Sherd__V1__ArchiveDesc *x)
{
    uint64_t lag_ms = (uint64_t)archive_lag_ms(l->r, x);
    if (x->last[0] == '\0' || x->full_job != 0 || (!x->is_paused && x->error[0] == '\0')) {
        return NULL;
    }
    if (lag_ms > x->changes_ms + x->hold_ms) {
        return x->is_paused ? "it is paused" : x->error;
    }
    for (size_t i = 0; lag_ms > LATE_INTERVALS * x->changes_ms && i < ask_nodes(f, l); i++) {
        if (l->nodes->nodes[i]->low_on_space) {
            return "it is late, and a node is low on space";
        }
    }
    return NULL;
}

static int64_t next_full_ms(const Sherd__V1__ArchiveDesc *x)
{
    int64_t due = x->last_full_ms + (int64_t)x->full_ms;
    /* At a time of day: the last such time within the period. */
    return x->at_minute == 0 ? due : due - (due - (int64_t)(x->at_minute - 1) * 60000) % DAY_MS;
}

/* Either way: a clock may have been wrong. */
static uint64_t since_ms(struct router *r, int64_t wall_ms)
{
    return (uint64_t)imaxabs(loop_wall_ms(r->loop) - wall_ms);
}

static bool see_rescue(void *ctx, struct slice key, struct slice value, uint64_t mod_revision)
{
    (void)key;
    (void)mod_revision;
    SCOPED_ARENA(a);
    int64_t *last_ms = ctx;
    Sherd__V1__RescuedShard *s;
    if (!status_consume(pb_unpack(&sherd__v1__rescued_shard__descriptor, a, value, (void **)&s)) &&
        (int64_t)s->rescued_at_ms > *last_ms) {
        *last_ms = (int64_t)s->rescued_at_ms;
    }
    return true;
}

int64_t archive_rescued_ms(struct router *r, const Sherd__V1__ArchiveDesc *x)
{
    int64_t last_ms = x != NULL ? x->rescued_ms : 0;
    meta_scan(r->meta, slice_str(META_PREFIX_RESCUED), see_rescue, &last_ms);
    return last_ms;
}

/* The archive may have rows that the cluster has lost: later changes do not fit them. */
static bool is_rescued_since_full(struct router *r, const Sherd__V1__ArchiveDesc *x)
{
    int64_t last_ms = archive_rescued_ms(r, x);
    return last_ms > x->last_full_ms && last_ms <= loop_wall_ms(r->loop) &&
           !rescue_is_pending(r->meta);
}

static bool is_full_due(struct router *r, const Sherd__V1__ArchiveDesc *x)
{
    return x->full_job == 0 &&
           (x->full_error[0] == '\0' || since_ms(r, x->full_tried_ms) >= RETRY_MS) &&
           (x->last[0] == '\0' || x->chain_length >= CHAIN_MAX || is_rescued_since_full(r, x) ||
            archive_needs_full(x) || loop_wall_ms(r->loop) >= next_full_ms(x));
}

static bool are_changes_due(struct router *r, const Sherd__V1__ArchiveDesc *x)
{
    uint64_t ms = since_ms(r, x->tried_ms);
    return x->last[0] != '\0' &&
           (ms >= x->changes_ms ||
            (ms >= RETRY_MS && (uint64_t)archive_lag_ms(r, x) > x->changes_ms));
}

static struct status *look_at_archive(struct fiber *f, struct look *l, const char *name)
{
    SCOPED_CHANGE(d, f, l->r);
    Sherd__V1__ArchiveDesc *x;
    struct job_run *run;
    TRY(archive_read(&d, name, &x));
    measure(l->r, slice_str(name), x);
    if (archive_rescued_ms(l->r, x) != x->rescued_ms) {
        x->rescued_ms = archive_rescued_ms(l->r, x);
        ddl_put(&d, archive_key(&d, name), x);
        return ddl_commit(&d);
    }
    if (x->job != 0) {
        return NULL;
    }
    const char *why = why_hold_ends(f, l, x);
    if (why != NULL) {
        archive_release(&d, x, why);
        return ddl_commit(&d);
    }
    bool is_full = is_full_due(l->r, x), is_due = is_full || are_changes_due(l->r, x);
    if (x->is_paused || router_is_draining(l->r)) {
        return NULL;
    }
    return is_due ? backup_begin(&d, x, is_full, true, &run) : health_look(&d, x);
}

/* ---- wipes ---- */

static bool see_hold(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    uint64_t *oldest = ctx, ts = value.len == 8 ? get_u64(value.data) : 0;
    (void)key;
    (void)revision;
    *oldest = ts < *oldest ? ts : *oldest;
    return true;
}

uint64_t archive_oldest_hold(struct router *r, uint64_t at_most)
{
    uint64_t oldest = at_most;
    meta_scan(r->meta, slice_str(KEY_HOLD), see_hold, &oldest);
    return oldest;
}

struct status *archive_wipe(struct ddl *d, const Sherd__V1__SchemaChange *x)
{
    if (x->n_wipe_committed == 0 || archive_oldest_hold(d->router, UINT64_MAX) == UINT64_MAX ||
        bug_on(BUG_BACKUP_WIPE_EARLY)) {
        return schema_wipe_all(d, x->wipe_committed, x->n_wipe_committed);
    }
    /* Not the commit's: a backup above that may have read the catalog before it was decided. */
    uint64_t now;
    TRY(meta_timestamp(d->f, d->router->meta, &now));
    ddl_put(d, key_id8(d, KEY_WIPE, now), x);
    return NULL;
}

static bool see_first(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    *(uint64_t *)ctx = get_u64(key.data + key.len - 8);
    return false;
}

/* The number that the first key with the prefix ends in; 0: there is no key. */
static uint64_t first_of(struct router *r, const char *prefix)
{
    uint64_t first = 0;
    meta_scan(r->meta, slice_str(prefix), see_first, &first);
    return first;
}

/* The first one, if it is due; the change deletes it. */
static struct status *wipe_read(struct ddl *d, Sherd__V1__SchemaChange **out)
{
    uint64_t ts = first_of(d->router, KEY_WIPE);
    *out = NULL;
    if (ts == 0 || ts > archive_oldest_hold(d->router, UINT64_MAX)) {
        return NULL;
    }
    ddl_delete(d, key_id8(d, KEY_WIPE, ts));
    return record_read(d, key_id8(d, KEY_WIPE, ts), &sherd__v1__schema_change__descriptor, out);
}

static struct status *wipe_due(struct fiber *f, struct router *r)
{
    for (;;) {
        SCOPED_CHANGE(d, f, r);
        Sherd__V1__SchemaChange *x;
        TRY(wipe_read(&d, &x));
        if (x == NULL || r->is_closing) {
            return NULL;
        }
        TRY(schema_wipe_all(&d, x->wipe_committed, x->n_wipe_committed));
        TRY(ddl_commit(&d));
    }
}

/* What fails is found again by the next look. */
static void pass_over(struct status *st)
{
    if (st != NULL) {
        bool is_usual =
            trouble_passes(st) || st->code == STATUS_CANCELLED || st->code == STATUS_NOT_FOUND;
        LOG_AT("backup", is_usual ? LOG_DEBUG : LOG_WARN, "could not check the archives: %s",
               st->message);
        status_free(st);
    }
}

static void wiper(struct fiber *f, void *arg)
{
    struct router *r = arg;
    pass_over(wipe_due(f, r));
    r->archiver->wiper = NULL;
    background_leave(r);
}

static void spawn(struct router *r, struct fiber **io, void (*fn)(struct fiber *f, void *arg))
{
    if (*io == NULL && !r->is_closing) {
        r->background++;
        *io = fiber_spawn(r->loop, FIBER_STACK_LARGE, fn, r);
    }
}

/* ---- looking ---- */

/* The other loops look only after their own jobs, and tell how their clients fare beside any job. */
static bool has_work(struct router *r)
{
    if (!router_is_first(r)) {
        return first_of(r, KEY_JOB) != 0;
    }
    return first_of(r, KEY_DESC) != 0 || first_of(r, KEY_JOB) != 0 || first_of(r, KEY_WIPE) != 0 ||
           first_of(r, META_PREFIX_GROW) != 0 || cron_has_work(r->archiver->cron);
}

static bool see_wish(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)value;
    (void)revision;
    buf_put(ctx, key.data + key.len - 8, 8);
    return true;
}

static void look_at_buckets(struct fiber *f, struct router *r)
{
    SCOPED_BUF(spaces);
    meta_scan(r->meta, slice_str(META_PREFIX_GROW), see_wish, &spaces);
    for (size_t at = 0; at < spaces.len; at += 8) {
        pass_over(move_grow(f, r, get_u64(spaces.data + at)));
    }
}

static bool is_orphaned(struct fiber *f, void *look, uint64_t incarnation)
{
    return is_left_to_us(f, look, incarnation);
}

static void looker(struct fiber *f, void *arg)
{
    struct router *r = arg;
    pace_begin_looks(r);
    for (unsigned n = 1; !status_consume(fiber_sleep(f, ms_to_ns(LOOK_MS))) && has_work(r); n++) {
        SCOPED_CHANGE(d, f, r);
        struct look l = {.r = r, .a = d.a, .may_ask = n % ASK_EACH == 0};
        struct records jobs = jobs_list(r, d.a), archives = archives_list(r, d.a);
        Sherd__V1__SchemaChange *wipe;
        pass_over(pace_look(f, r, jobs));
        for (int i = 0; i < jobs.n; i++) {
            pass_over(look_at_job(f, &l, ((Sherd__V1__ArchiveJob *)jobs.v[i])->id));
        }
        if (!router_is_first(r)) {
            continue;
        }
        for (int i = 0; i < archives.n; i++) {
            pass_over(look_at_archive(f, &l, ((Sherd__V1__ArchiveDesc *)archives.v[i])->name));
        }
        cron_look(f, r->archiver->cron, is_orphaned, &l);
        look_at_buckets(f, r);
        pass_over(wipe_read(&d, &wipe));
        if (wipe != NULL && is_left_to_us(f, &l, wipe->incarnation)) {
            spawn(r, &r->archiver->wiper, wiper);
        }
    }
    pace_end_looks(r);
    r->archiver->looker = NULL;
    background_leave(r);
}

static void wake(struct router *r)
{
    spawn(r, &r->archiver->looker, looker);
}

static void changed(struct meta_listener *l, struct slice key, struct slice value, bool deleted)
{
    struct archiver *x = CONTAINER_OF(l, struct archiver, listener);
    struct slice desc = slice_str(KEY_DESC);
    if (deleted && slice_has_prefix(key, desc) && router_is_first(x->router)) {
        measure(x->router, slice_make(key.data + desc.len, key.len - desc.len), NULL);
    } else if (!deleted) {
        pace_see_key(x->router, key, value);
    }
    cond_broadcast(&x->changed);
    if (router_is_first(x->router) || slice_has_prefix(key, slice_str(KEY_JOB))) {
        spawn(x->router, &x->looker, looker);
    }
}

void archiver_start(struct router *r)
{
    struct archiver *x = r->archiver = MEM_NEW(struct archiver);
    x->router = r;
    list_head_init(&x->runs);
    cond_init(&x->changed);
    x->m_failures =
        metric_counter("sherd_archive_failures_total", NULL,
                       "backups, restores and verifications that failed or were cancelled");
    x->m_written =
        metric_counter("sherd_archive_written_bytes_total", NULL, "Bytes written to backup files");
    x->m_restored = metric_counter("sherd_restore_rows_total", NULL, "rows restored");
    pace_start(r);
    const char *reads = "sherd_archive_reads_total", *help = "pages of changes that were read";
    x->m_by_notes = metric_counter(reads, "how=\"notes\"", help);
    x->m_by_scan = metric_counter(reads, "how=\"scan\"", help);
    x->listener = (struct meta_listener){.prefix = slice_str("archive/"), .changed = changed};
    meta_listen(r->meta, &x->listener);
    rpc_register(r->rpc, RPC_COORDINATOR_ARCHIVE, task_handle, r, false);
    x->cron = router_is_first(r) ? cron_create(r, wake) : NULL;
    if (has_work(r)) {
        spawn(r, &x->looker, looker);
    }
}

static void cancel(struct fiber *f)
{
    if (f != NULL) {
        fiber_cancel(f);
    }
}

void archiver_stop(struct router *r)
{
    struct archiver *x = r->archiver;
    rpc_register(r->rpc, RPC_COORDINATOR_ARCHIVE, NULL, NULL, false);
    meta_unlisten(&x->listener);
    if (x->cron != NULL) {
        cron_stop(x->cron);
    }
    cancel(x->looker);
    cancel(x->wiper);
    cancel(x->verifier);
    LIST_FOREACH(it, &x->runs)
    {
        cancel(LIST_ITEM(it, struct job_run, link)->fiber);
    }
}

void archiver_free(struct router *r)
{
    place_threads_end(&r->archiver->threads);
    cron_destroy(r->archiver->cron);
    mem_free(r->archiver);
}

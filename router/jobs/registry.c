/* The life of a job on this node: see registry.h. */
#include "registry_impl.h"
#include "site_doubt.h"

#include "base/failpoint.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "metadata/jobs.h"
#include "router/suspects.h"
#include "txn/tenant_share.h"

#include <stdio.h>

enum { SAMPLE_MS = 20 }; /* The loops' load is measured for so long before a job is placed. */

/* ---- holds ---- */

/* Under the lock. */
static struct held_job *find_hold(struct router *r, enum job_kind_id kind, uint64_t id)
{
    LIST_FOREACH(it, &r->shared->held_jobs)
    {
        struct held_job *h = LIST_ITEM(it, struct held_job, link);
        if (h->kind == kind && h->job_id == id) {
            return h;
        }
    }
    return NULL;
}

static bool take_hold(struct router *r, struct held_job *h, enum job_kind_id kind, uint64_t id,
                      bool is_request)
{
    pthread_mutex_lock(&r->shared->lock);
    struct held_job *other = find_hold(r, kind, id);
    if (other == NULL) {
        *h = (struct held_job){.kind = kind, .job_id = id, .is_held = true};
        list_push_back(&r->shared->held_jobs, &h->link);
    } else {
        other->is_requested |= is_request;
    }
    pthread_mutex_unlock(&r->shared->lock);
    return other == NULL;
}

bool held_job_take(struct router *r, struct held_job *h, enum job_kind_id kind, uint64_t id)
{
    return take_hold(r, h, kind, id, false);
}

void held_job_runs_on(struct router *r, struct held_job *h, struct fiber *f)
{
    pthread_mutex_lock(&r->shared->lock);
    h->statement = f;
    h->loop = loop_index(r->loop);
    pthread_mutex_unlock(&r->shared->lock);
}

/* Under the lock. */
static void drop_hold(struct held_job *h)
{
    list_unlink(&h->link);
    h->is_held = false;
}

void held_job_release(struct router *r, struct held_job *h)
{
    if (h->is_held) {
        pthread_mutex_lock(&r->shared->lock);
        drop_hold(h);
        pthread_mutex_unlock(&r->shared->lock);
    }
}

bool job_is_held(struct router *r, enum job_kind_id kind, uint64_t id)
{
    pthread_mutex_lock(&r->shared->lock);
    bool is_held = find_hold(r, kind, id) != NULL;
    pthread_mutex_unlock(&r->shared->lock);
    return is_held;
}

int registry_count(struct router *r, enum job_kind_id kind)
{
    int count = 0;
    pthread_mutex_lock(&r->shared->lock);
    LIST_FOREACH(it, &r->shared->held_jobs)
    {
        count += LIST_ITEM(it, struct held_job, link)->kind == kind;
    }
    pthread_mutex_unlock(&r->shared->lock);
    return count;
}

/* ---- records ---- */

struct job_info job_decode(struct router *r, struct arena *a, const struct job_kind *kind,
                           uint64_t id, const void *record)
{
    struct job_info info = {.id = id, .kind = kind->name};
    if (kind->decode != NULL) {
        kind->decode(r, a, record, &info);
    }
    return info;
}

static struct slice record_key(struct arena *a, const struct job_kind *kind, uint64_t id)
{
    SCOPED_BUF(key);
    buf_put_slice(&key, kind->prefix);
    buf_put_u64(&key, id);
    return arena_copy(a, buf_slice(&key));
}

/* From the cache. *out is NULL if there is none. */
static struct status *record_get(struct router *r, struct arena *a, const struct job_kind *kind,
                                 uint64_t id, void **out, uint64_t *out_revision)
{
    struct slice value;
    *out = NULL;
    bool is_there = meta_get(r->meta, record_key(a, kind, id), &value, out_revision);
    return is_there ? pb_unpack(kind->type, a, value, out) : NULL;
}

/* Compare-and-set. CONFLICT means that the record no longer has that revision. */
static struct status *record_replace(struct fiber *f, struct router *r, const struct job_kind *kind,
                                     uint64_t id, const void *record, uint64_t revision)
{
    SCOPED_ARENA(a);
    struct slice key = record_key(a, kind, id), value = pb_pack_in(record, a);
    Sherd__V1__MetaCompare compare = SHERD__V1__META_COMPARE__INIT, *compares = &compare;
    Sherd__V1__MetaPut put = SHERD__V1__META_PUT__INIT, *puts = &put;
    Sherd__V1__MetaTxnRequest txn = SHERD__V1__META_TXN_REQUEST__INIT;
    compare.key = put.key = (ProtobufCBinaryData){key.len, (uint8_t *)(uintptr_t)key.data};
    compare.mod_revision = revision;
    put.value = (ProtobufCBinaryData){value.len, (uint8_t *)(uintptr_t)value.data};
    txn.compares = &compares;
    txn.puts = &puts;
    txn.n_compares = txn.n_puts = 1;
    return meta_commit(f, r->meta, &txn, NULL);
}

struct status *registry_cancel(struct fiber *f, struct router *r, uint64_t id, bool *out_found)
{
    struct status *st = NULL;
    void *record = NULL;
    SCOPED_ARENA(a);
    for (enum job_kind_id i = 0; i < JOB_KIND_COUNT && record == NULL; i++) {
        const struct job_kind *kind = kind_of(r, i);
        for (bool tries = kind->cancel != NULL; tries; tries = status_is(st, STATUS_CONFLICT)) {
            uint64_t revision = 0;
            status_free(st);
            TRY(record_get(r, a, kind, id, &record, &revision));
            bool is_new = record != NULL && kind->cancel(record);
            st = is_new ? record_replace(f, r, kind, id, record, revision) : NULL;
        }
    }
    *out_found = record != NULL;
    return st;
}

/* ---- on the loop that runs the job ---- */

/* These would change what a standby takes from its primary, or keep a slot that the primary needs. */
static bool belongs_to_other_site(struct router *r, enum job_kind_id kind)
{
    return (kind == JOB_CRON || kind == JOB_TTL || kind == JOB_RECONCILE || kind == JOB_VECTOR ||
            kind == JOB_SUBSCRIPTION || kind == JOB_EXPIRY || kind == JOB_REBUILD) &&
           (site_is_in_doubt(r) || r->site.role != 0);
}

static void stop_if_asked(struct active_job *job)
{
    const struct job_kind *kind = kind_of(job->router, job->held.kind);
    if (kind->must_stop == NULL) {
        return;
    }
    if (belongs_to_other_site(job->router, job->held.kind)) {
        fiber_cancel(job->fiber);
        return;
    }
    SCOPED_ARENA(a);
    void *record;
    /* A damaged record says nothing. The job meets it at its next step. */
    if (!status_consume(record_get(job->router, a, kind, job->held.job_id, &record, NULL)) &&
        kind->must_stop(job, record)) {
        fiber_cancel(job->fiber);
    }
}

bool registry_interrupt(struct router *r, enum job_kind_id kind, uint64_t id)
{
    pthread_mutex_lock(&r->shared->lock);
    const struct held_job *h = find_hold(r, kind, id);
    struct fiber *statement = h != NULL && h->loop == loop_index(r->loop) ? h->statement : NULL;
    pthread_mutex_unlock(&r->shared->lock);
    if (statement != NULL) {
        fiber_cancel(statement);
        return true;
    }
    LIST_FOREACH(it, &r->registry->running)
    {
        struct active_job *job = LIST_ITEM(it, struct active_job, link);
        if (job->held.kind != kind || job->held.job_id != id || job->unclaimed_revision != 0) {
            continue;
        }
        if (kind_of(r, kind)->must_stop == NULL || kind_of(r, kind)->must_stop(job, NULL)) {
            job->is_interrupted = true;
            fiber_cancel(job->fiber);
        }
        return true; /* Otherwise it is ending already. */
    }
    return false;
}

static void record_changed(struct meta_listener *l, struct slice key, struct slice value,
                           bool deleted)
{
    (void)value;
    (void)deleted;
    struct job_slot *slot = CONTAINER_OF(l, struct job_slot, listener);
    struct router *r = slot->router;
    slot->quiet_until_ms = 0;
    cond_broadcast(&r->jobs_wake);
    LIST_FOREACH(it, &r->registry->running)
    {
        struct active_job *job = LIST_ITEM(it, struct active_job, link);
        bool is_own = kind_of(r, job->held.kind) == slot->kind &&
                      job->held.job_id == get_u64(key.data + key.len - 8);
        /* The role is in the record of the site's job. */
        if (job->unclaimed_revision == 0 && (is_own || belongs_to_other_site(r, job->held.kind))) {
            stop_if_asked(job);
        }
    }
}

/* Its key in base/crash/blocklist.h. The cleanup of a schema change has none, because it holds table locks. */
static uint64_t blame_key(enum job_kind_id kind, uint64_t id)
{
    return kind == JOB_SCHEMA ? 0 : ((uint64_t)kind << 56) ^ id;
}

static struct status *run_blamed(struct fiber *f, const struct job_kind *kind,
                                 struct active_job *job)
{
    SCOPED_BUF(text);
    struct blame blame = {job->statement_key, blame_key(job->held.kind, job->held.job_id)};
    struct suspect *suspect = suspect_create(NULL);
    buf_printf(&text, "%s job %llu", kind->name != NULL ? kind->name : "internal",
               (unsigned long long)job->held.job_id);
    suspect_set(suspect, blame.job, "", "", buf_slice(&text));
    struct blame former = blame_set(blame);
    failpoint_crash(FP_JOB_RUN, job->held.kind);
    struct status *st = kind->run(f, job);
    (void)blame_set(former);
    suspect_destroy(suspect);
    return st;
}

static struct status *claim_and_run(struct fiber *f, struct active_job *job)
{
    struct router *r = job->router;
    const struct job_kind *kind = kind_of(r, job->held.kind);
    uint64_t id = job->held.job_id;
    if (job->unclaimed_revision != 0) {
        TRY(kind->claim(f, job));
        TRY(record_replace(f, r, kind, id, job->record, job->unclaimed_revision));
        struct job_info info = job_decode(r, job->arena, kind, id, job->record);
        if (info.incarnation != r->incarnation) {
            return NULL;
        }
        job->unclaimed_revision = 0;
    }
    stop_if_asked(job);
    return run_blamed(f, kind, job);
}

/* One run of a job on some loop. Each loop has its own cache of the metadata, so the revision travels
 * there and back: the run sees its record, and whoever waits for it sees what it has changed. */
struct visit {
    struct active_job *job;
    uint64_t revision;
    bool has_begun;
};

static struct status *run_here(struct fiber *f, struct router *r, void *arg)
{
    struct visit *v = arg;
    struct active_job *job = v->job;
    if (r->is_closing) {
        return status_sql(UNAVAILABLE, "57P03", "the database system is shutting down");
    }
    job->router = r;
    job->fiber = f;
    list_push_back(&r->registry->running, &job->link);
    struct status *st = meta_wait_revision(f, r->meta, v->revision);
    if (!r->is_closing) { /* If the job was cancelled meanwhile, it has to clean up. */
        status_free(st);
        v->has_begun = true;
        /* The changes of a subscription or a standby must keep up, as those of a client. */
        struct cpu_share share = job->held.kind == JOB_SUBSCRIPTION || job->held.kind == JOB_SITE
                                     ? tenant_share(0, 0, TENANT_WEIGHT_DEFAULT)
                                     : tenant_background((struct cpu_share){0});
        struct cpu_share former = fiber_set_share(f, share);
        st = claim_and_run(f, job);
        (void)fiber_set_share(f, former);
    }
    if (!r->is_closing) { /* A cancel ends one run, and the fiber may be needed for the next. */
        fiber_cancel_clear(f);
    }
    job->is_interrupted = false;
    list_unlink(&job->link);
    v->revision = meta_revision(r->meta);
    return st;
}

/* ---- on the loop that started the job ---- */

/* Loop 0 has the metadata group, so jobs avoid it. A loop that has not been started counts as half busy,
 * and each job that is there already as a quarter, so that jobs which start together spread out. */
static unsigned least_busy_loop(struct fiber *f, struct router *r)
{
    unsigned count = router_loop_count(r), up = loops_up(r->loop), best = 1;
    if (count <= 2 || up == 1) {
        return count > 1 ? 1 : loop_index(r->loop);
    }
    uint64_t load[LOOPS_MAX] = {0};
    for (unsigned i = 1; i < up; i++) {
        load[i] = loop_busy_ns(loops_get(r->loop, i));
    }
    status_free(fiber_sleep(f, ms_to_ns(SAMPLE_MS)));
    for (unsigned i = 1; i < count; i++) {
        load[i] = i < up ? loop_busy_ns(loops_get(r->loop, i)) - load[i] : ms_to_ns(SAMPLE_MS) / 2;
    }
    pthread_mutex_lock(&r->shared->lock);
    LIST_FOREACH(it, &r->shared->held_jobs)
    {
        const struct held_job *h = LIST_ITEM(it, struct held_job, link);
        load[h->loop] += h->is_running ? ms_to_ns(SAMPLE_MS) / 4 : 0;
    }
    pthread_mutex_unlock(&r->shared->lock);
    for (unsigned i = 2; i < count; i++) {
        best = load[i] < load[best] ? i : best;
    }
    return best;
}

static struct status *run_once(struct fiber *f, struct active_job *job)
{
    struct router *r = job->origin;
    bool stays = kind_of(r, job->held.kind)->is_local && job->unclaimed_revision == 0;
    unsigned index = stays ? loop_index(r->loop) : least_busy_loop(f, r);
    pthread_mutex_lock(&r->shared->lock);
    job->held.is_requested = false;
    job->held.is_running = true;
    job->held.loop = index;
    job->held.started_ms = loop_wall_ms(r->loop);
    job->held.due_ms = 0;
    pthread_mutex_unlock(&r->shared->lock);
    struct visit v = {.job = job, .revision = meta_revision(r->meta)};
    struct status *st = index < loops_up(r->loop) ? NULL : loops_need(f, index + 1);
    if (st == NULL) {
        st = router_call(f, r, index, run_here, &v);
    }
    if (!v.has_begun) { /* That loop could not be started, or it is stopping. */
        status_free(st);
        return run_here(f, r, &v);
    }
    if (!r->is_closing) {
        status_free(meta_wait_revision(f, r->meta, v.revision)); /* Only a cancel makes it fail. */
    }
    return st;
}

/* Releases the hold unless the job has to run again. It is one step, so that no request is lost. */
static bool runs_again(struct active_job *job)
{
    struct router *r = job->origin;
    struct held_job *h = &job->held;
    pthread_mutex_lock(&r->shared->lock);
    bool again = (h->is_requested || job->again_ms != 0) && !r->is_closing;
    h->is_running = false;
    h->due_ms = loop_wall_ms(r->loop) + (int64_t)job->again_ms;
    (void)snprintf(h->error, sizeof(h->error), "%s", job->st != NULL ? job->st->sqlstate : "");
    if (!again) {
        drop_hold(h);
    }
    pthread_mutex_unlock(&r->shared->lock);
    return again;
}

static void supervise(struct fiber *f, void *arg)
{
    struct active_job *job = arg;
    struct job_slot *slot = &job->origin->registry->slots[job->held.kind];
    do {
        status_free(job->st);
        job->st = job->again_ms != 0 ? fiber_sleep(f, ms_to_ns(job->again_ms)) : NULL;
        job->again_ms = 0;
        if (job->st == NULL && slot->kind->is_serial) {
            job->st = fmutex_lock(f, &slot->turn);
        }
        if (job->st == NULL) {
            job->st = run_once(f, job);
            if (slot->kind->is_serial) {
                fmutex_unlock(&slot->turn);
            }
        }
    } while (runs_again(job));
    gate_open(&job->ended);
    registry_unref(job);
}

static struct active_job *new_job(struct router *r, enum job_kind_id kind, uint64_t id,
                                  bool is_request)
{
    struct active_job *job = MEM_NEW(struct active_job);
    if (!take_hold(r, &job->held, kind, id, is_request)) {
        mem_free(job);
        return NULL;
    }
    job->router = job->origin = r;
    job->arena = arena_create(0);
    arena_set_account(job->arena, NULL);
    job->refs = 1;
    job->statement_key = is_request ? 0 : blame_current().statement;
    gate_init(&job->ended);
    return job;
}

struct active_job *registry_hold(struct router *r, enum job_kind_id kind, uint64_t id)
{
    return new_job(r, kind, id, false);
}

void registry_start(struct active_job *job)
{
    job->refs++;
    if (kind_of(job->origin, job->held.kind)->type == NULL) {
        task_start_cancellable(job->origin, supervise, job); /* It may be pausing between runs. */
    } else {
        task_start(job->origin, FIBER_STACK_LARGE, supervise, job);
    }
}

bool job_is_admitted(struct router *r, enum job_kind_id kind, const struct job_info *info)
{
    if (belongs_to_other_site(r, kind) || blocklist_has(blame_key(kind, info->id))) {
        return false;
    }
    return kind_of(r, kind)->admits == NULL || kind_of(r, kind)->admits(r, info);
}

static void request(struct router *r, enum job_kind_id kind, uint64_t id, bool repeats)
{
    /* A job with a record is then found by another router, or by this one's successor. */
    if (r->is_closing || !job_is_admitted(r, kind, &(struct job_info){.id = id})) {
        return;
    }
    struct active_job *job = new_job(r, kind, id, repeats);
    if (job != NULL) {
        registry_start(job);
        registry_unref(job);
    }
}

void registry_request(struct router *r, enum job_kind_id kind, uint64_t id)
{
    request(r, kind, id, true);
}

void registry_need(struct router *r, enum job_kind_id kind, uint64_t id)
{
    request(r, kind, id, false);
}

struct status *registry_await(struct fiber *f, struct active_job *job, bool *out_goes_on)
{
    struct status *st = gate_wait(f, &job->ended);
    *out_goes_on = st != NULL;
    return st == NULL && job->st != NULL ? status_copy(job->st) : st;
}

void job_notice(struct active_job *job, struct status *notice)
{
    if (status_consume(ARENA_ROOM(job->arena, &job->notices))) {
        status_free(notice);
    } else {
        job->notices.v[job->notices.n++] = notice;
    }
}

void registry_unref(struct active_job *job)
{
    if (--job->refs == 0) {
        for (int i = 0; i < job->notices.n; i++) {
            status_free(job->notices.v[i]);
        }
        held_job_release(job->origin, &job->held);
        status_free(job->st);
        status_free(job->failure);
        arena_destroy(job->arena);
        mem_free(job);
    }
}

/* ---- the registry of a loop ---- */

void registry_create(struct router *r, const struct job_kind *const *kinds)
{
    r->registry = MEM_NEW(struct registry);
    list_head_init(&r->registry->running);
    for (int i = 0; i < JOB_KIND_COUNT; i++) {
        struct job_slot *slot = &r->registry->slots[i];
        slot->kind = kinds[i];
        slot->router = r;
        fmutex_init(&slot->turn);
        if (kinds[i]->claim != NULL) {
            slot->listener =
                (struct meta_listener){.prefix = kinds[i]->prefix, .changed = record_changed};
            meta_listen(r->meta, &slot->listener);
        }
    }
}

void registry_stop(struct router *r)
{
    for (int i = 0; i < JOB_KIND_COUNT; i++) {
        if (r->registry->slots[i].kind->claim != NULL) {
            meta_unlisten(&r->registry->slots[i].listener);
        }
    }
    LIST_FOREACH(it, &r->registry->running)
    {
        const struct active_job *job = LIST_ITEM(it, struct active_job, link);
        if (!kind_of(r, job->held.kind)->is_uninterruptible) {
            fiber_cancel(job->fiber);
        }
    }
    cond_broadcast(&r->jobs_wake);
}

void registry_destroy(struct router *r)
{
    mem_free(r->registry);
}

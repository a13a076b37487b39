/*
 * SCHEMA jobs are brought to their end here, whoever began them (metadata/jobs.h has the states).
 *
 *   PENDING    its transaction is over or its router is gone: aborted
 *   ABORTED    tables get a descriptor above every version that the change has used; fenced there,
 *              so that nothing of the change can still be written; what it had built is wiped; the
 *              tables are given back
 *   BUILDING   CREATE INDEX beside writers: filled from the start, then PUBLIC; or taken back
 *   COMMITTED  prepared rows are finalized, what was dropped is fenced and wiped (copy/wipes.h)
 *
 * The registry adopts the job of a dead router. A router that only seemed dead finds its job's revision
 * changed and gives up; until then it writes nothing but what the fence shuts out or the wipe
 * removes.
 */
#include "jobs.h"

#include "copy/copy_job.h"
#include "copy/wipes.h"
#include "rows.h"
#include "table/kept_rows.h"

#include "api/pb.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/log.h"
#include "catalog/site.h"
#include "base/turn.h"
#include "metadata/jobs.h"

#include "sherd/v1/shard.pb-c.h"

#include <inttypes.h>

#define TABLES_AT_ONCE 16

#define STATE(x) SHERD__V1__SCHEMA_STATE__SCHEMA_##x

/* ---- the end of an aborted change ---- */

static bool has_table(const Sherd__V1__TableDesc *t, uint64_t job_id)
{
    return t != NULL && t->changing_job == job_id;
}

/* Ids of indexes that the change had filled are not used again: whoever was taken for dead may
 * still wipe them. */
static uint32_t next_index_id(const Sherd__V1__SchemaChange *x, const Sherd__V1__TableDesc *t)
{
    uint32_t next = t->next_index_id;
    for (size_t i = 0; i < x->n_wipe_aborted; i++) {
        const Sherd__V1__SchemaWipe *w = x->wipe_aborted[i];
        next = w->table_id == t->id && w->index_to > next ? w->index_to : next;
    }
    return next;
}

/* One change for all tables that the job has; is_end: the last one, without the job. */
static struct status *put_tables(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision,
                                 bool is_end)
{
    const Sherd__V1__SchemaChange *x = job->schema;
    ddl_compare_revision(d, job_key(d, job->id), revision);
    for (size_t i = 0; i < x->n_locks; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, x->locks[i]->table_id);
        if (!has_table(t, job->id)) {
            continue;
        }
        Sherd__V1__TableDesc next = *t;
        if (t->version <= x->locks[i]->version && !x->locks[i]->waits) {
            next.version = x->locks[i]->version + 1;
        }
        next.changing_job = is_end ? 0 : job->id;
        next.next_index_id = next_index_id(x, t);
        struct slice key = key_id4(d, "table/", t->id);
        ddl_compare(d, key);
        ddl_put(d, key, &next);
        TRY((i + 1) % TURN_LOOK_EACH == 0 ? turn_share(d->f) : NULL);
    }
    for (size_t i = 0; is_end && i < x->n_schemas; i++) {
        const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(d->catalog, x->schemas[i]);
        if (s != NULL && s->changing_job == job->id) {
            Sherd__V1__SchemaDesc next = *s;
            next.changing_job = 0;
            struct slice key = key_id4(d, "schema/", s->id);
            ddl_compare(d, key);
            ddl_put(d, key, &next);
        }
    }
    if (is_end) {
        ddl_delete(d, job_key(d, job->id));
    }
    return ddl_commit(d);
}

static struct status *fence_undone(struct ddl *d, const Sherd__V1__JobDesc *job, size_t i)
{
    const Sherd__V1__SchemaLock *l = job->schema->locks[i];
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, l->table_id);
    uint32_t mode = l->mode != 0 ? l->mode : TABLE_ACCESS_EXCLUSIVE;
    if (!has_table(t, job->id) || table_has_view(t) || l->waits || mode < TABLE_SHARE) {
        return NULL;
    }
    TRY(mode == TABLE_ACCESS_EXCLUSIVE ? wipes_fence_undone(d, job->schema, t) : NULL);
    return fence_table(d, t->id, t->version, mode != TABLE_ACCESS_EXCLUSIVE);
}

/* The fences of many tables run side by side, so that they share the syncs of the shards' logs. */
struct undoing {
    const struct ddl *d;
    const Sherd__V1__JobDesc *job;
    size_t next;
    struct status *st; /* the first error, after which nothing more begins */
};

static void fence_next(struct fiber *f, void *arg)
{
    struct undoing *x = arg;
    while (x->st == NULL && x->next < x->job->schema->n_locks) {
        SCOPED_ARENA(a);
        struct ddl d = {.f = f, .router = x->d->router, .a = a, .catalog = x->d->catalog};
        keep_first(&x->st, fence_undone(&d, x->job, x->next++));
    }
}

static struct status *undo(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision)
{
    const Sherd__V1__SchemaChange *x = job->schema;
    if (x->n_locks > 0) {
        TRY(put_tables(d, job, revision, false));
    }
    struct undoing fences = {.d = d, .job = job};
    struct fan fan;
    fan_init(&fan);
    for (size_t i = 1; i < x->n_locks && i < TABLES_AT_ONCE; i++) {
        fan_spawn(d->f, &fan, FIBER_STACK_SMALL, fence_next, &fences);
    }
    fence_next(d->f, &fences);
    fan_wait(d->f, &fan);
    TRY(fences.st);
    crash_at(CRASH_JOB_UNDONE);
    TRY(wipes_undo(d, x));
    return put_tables(d, job, revision, true);
}

/* ---- the end of a committed change ---- */

static struct status *finalize(struct ddl *d, const Sherd__V1__SchemaChange *x)
{
    Sherd__V1__TxnId id = SHERD__V1__TXN_ID__INIT;
    id.incarnation = x->txn_incarnation;
    id.counter = x->txn_counter;
    for (size_t i = 0; i < x->n_shards; i++) {
        Sherd__V1__FinalizeRequest q = SHERD__V1__FINALIZE_REQUEST__INIT;
        q.shard_id = x->shards[i];
        q.txn = &id;
        q.attempt = x->attempt;
        q.commit = x->commit;
        void *reply;
        TRY(shard_call(d->f, d->router, q.shard_id, RPC_SHARD_FINALIZE, &q, true, d->a, &reply,
                       NULL));
    }
    return NULL;
}

static struct status *finish(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision)
{
    const Sherd__V1__SchemaChange *x = job->schema;
    TRY(finalize(d, x));
    crash_at(CRASH_JOB_FINALIZED);
    TRY(kept_rows_record(d, x, &x));
    TRY(wipes_run(d, x));
    ddl_compare_revision(d, job_key(d, job->id), revision);
    ddl_delete(d, job_key(d, job->id));
    return ddl_commit(d);
}

/* ---- one job ---- */

static struct status *step(struct ddl *d, uint64_t job_id, bool *out_done)
{
    struct router *r = d->router;
    uint64_t revision = 0;
    bool is_committed;
    uint32_t attempt;
    uint64_t commit;
    fiber_mask(d->f); /* A cancel must reach index_build(), which takes the index back. */
    struct status *st = meta_refresh_own(d->f, r->meta);
    fiber_unmask(d->f);
    TRY(st);
    ddl_refresh_catalog(d);
    const Sherd__V1__JobDesc *job = meta_job_get(r->meta, job_id, d->a, &revision);
    *out_done = job == NULL || job->schema->incarnation != r->incarnation;
    if (*out_done) {
        return NULL;
    }
    if (job->schema->state != STATE(BUILDING)) { /* Nothing else can be given up. */
        fiber_cancel_clear(d->f);
    }
    switch (job->schema->state) {
    case STATE(PENDING):
        return meta_job_decide(d->f, r->meta, job_id, &is_committed, &attempt, &commit);
    case STATE(BUILDING):
        return index_build(d, job, revision);
    case STATE(ABORTED):
        return undo(d, job, revision);
    case STATE(COMMITTED):
        return finish(d, job, revision);
    default:
        return status_new(CORRUPT, "job %" PRIu64 " has the unknown state %d", job_id,
                          (int)job->schema->state);
    }
}

/* Every error is retried: the job keeps its tables locked until it has ended. */
static struct status *run(struct fiber *f, struct active_job *job)
{
    struct retry retry = {0};
    const Sherd__V1__JobDesc *adopted = job->is_adopted ? job->record : NULL;
    if (adopted != NULL && adopted->schema->state == STATE(BUILDING)) {
        status_free(site_await_other(f, job->router)); /* The first step sees a cancel. */
    }
    for (bool is_done = false; !is_done;) {
        SCOPED_CHANGE(d, f, job->router);
        struct status *st = step(&d, job->held.job_id, &is_done);
        if (st == NULL) {
            retry = (struct retry){0};
            continue;
        }
        if (job->router->is_closing) {
            return st;
        }
        if (!status_is(st, STATUS_CONFLICT) && strcmp(st->sqlstate, "25006") != 0) { /* demoted */
            LOGW("ddl", "job %" PRIu64 ": %s", job->held.job_id, st->message);
        }
        status_free(st);
        fiber_mask(f); /* The next step sees a cancel. */
        st = retry_pause(f, &retry);
        fiber_unmask(f);
        TRY(st);
    }
    return NULL;
}

/* An undecided change is aborted with that. */
static struct status *claim(struct fiber *f, struct active_job *job)
{
    (void)f;
    Sherd__V1__SchemaChange *x = ((Sherd__V1__JobDesc *)job->record)->schema;
    x->node_id = job->router->node_id;
    x->incarnation = job->router->incarnation;
    if (x->state == STATE(PENDING)) {
        x->state = STATE(ABORTED);
    }
    return NULL;
}

/* The other kinds under this prefix have no owner: the metadata group runs them. */
static void decode(struct router *r, struct arena *a, const void *record, struct job_info *out)
{
    static const char *const kinds[] = {
        [SHERD__V1__JOB_KIND__JOB_PRESPLIT] = "presplit",   [SHERD__V1__JOB_KIND__JOB_SPLIT] = "split",
        [SHERD__V1__JOB_KIND__JOB_MERGE] = "merge",         [SHERD__V1__JOB_KIND__JOB_FENCE] = "fence",
        [SHERD__V1__JOB_KIND__JOB_REFERENCE] = "reference", [SHERD__V1__JOB_KIND__JOB_SCHEMA] = "schema"};
    static const char *const states[] = {[STATE(PENDING)] = "pending",
                                         [STATE(BUILDING)] = "building",
                                         [STATE(COMMITTED)] = "committed",
                                         [STATE(ABORTED)] = "aborted"};
    (void)r;
    const Sherd__V1__JobDesc *job = record;
    const Sherd__V1__SchemaChange *x = meta_job_is_schema(job) ? job->schema : NULL;
    out->kind = (size_t)job->kind < sizeof(kinds) / sizeof(*kinds) ? kinds[job->kind] : NULL;
    out->shard_id = job->shard_id;
    out->error = job->error;
    out->table_id = x != NULL ? x->table_id : job->table_id;
    if (x == NULL) {
        return;
    }
    uint32_t *locked = ARENA_ARRAY(a, uint32_t, x->n_locks + 1);
    for (size_t i = 0; i < x->n_locks; i++) {
        locked[i] = x->locks[i]->table_id;
    }
    out->locked_tables = locked;
    out->locked_count = x->n_locks;
    out->incarnation = x->incarnation;
    out->node_id = x->node_id;
    out->state = (size_t)x->state < sizeof(states) / sizeof(*states) ? states[x->state] : NULL;
    out->statement = x->what;
    out->may_have_step = x->state == STATE(PENDING) || x->state == STATE(BUILDING);
}

/* A router that closes must not take back an index that the next owner could complete. */
const struct job_kind schema_job_kind = {.name = "schema",
                                         .prefix = JOB_PREFIX("job/"),
                                         .type = &sherd__v1__job_desc__descriptor,
                                         .decode = decode,
                                         .claim = claim,
                                         .run = run,
                                         .is_local = true,
                                         .is_uninterruptible = true};

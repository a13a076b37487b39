/* See run.h. */
#include "run.h"

#include "follow.h"
#include "roles.h"
#include "shards.h"

#include "archive/refill.h"
#include "base/buggify.h"
#include "base/catalog_memory.h"
#include "base/check.h"
#include "ddl/copy/copy_job.h"
#include "ddl/table/temporary.h"
#include "metadata/site_status.h"
#include "router_shared.h"

/* From this size on, a write is most likely a load of new keys, which is cheaper as a run (bulk/load.h). */
enum { LOAD_BYTES = 256 << 10 };
enum { WRITERS_MAX = 8, SHARE_BYTES = 16 << 10 };

/* ---- the record ---- */

struct status *site_read(struct ddl *d, Sherd__V1__SiteDesc **out)
{
    return record_read(d, key_id8(d, META_PREFIX_SITE, SITE_JOB_ID),
                       &sherd__v1__site_desc__descriptor, (void *)out);
}

void site_put(struct ddl *d, Sherd__V1__SiteDesc *site, bool has_work)
{
    site->node_id = has_work ? d->router->node_id : 0;
    site->incarnation = has_work ? d->router->incarnation : 0;
    ddl_put(d, key_id8(d, META_PREFIX_SITE, SITE_JOB_ID), site);
}

static bool is_same_run(const Sherd__V1__SiteDesc *began, const Sherd__V1__SiteDesc *now)
{
    return now != NULL && now->incarnation == began->incarnation && now->role == began->role &&
           now->pair_id == began->pair_id && now->promotions == began->promotions &&
           now->delay_ms == began->delay_ms && now->hold_ms == began->hold_ms &&
           site_chooses_wait(now) == site_chooses_wait(began) &&
           now->comparisons == began->comparisons &&
           strcmp(now->connection, began->connection) == 0;
}

struct status *run_own(struct ddl *d, const struct site_run *run, Sherd__V1__SiteDesc **out)
{
    Sherd__V1__SiteDesc *now = NULL;
    TRY(site_read(d, &now));
    if (!is_same_run(run->site, now)) {
        return status_new(CANCELLED, "the site's job has another owner or another task");
    }
    if (out != NULL) {
        *out = now;
    }
    return NULL;
}

/* ---- writing ---- */

struct status *run_fence(struct fiber *f, struct site_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    uint64_t version = 0;
    TRY(meta_timestamp(f, run->router->meta, &version));
    TRY(run_own(&d, run, NULL));
    TRY(ddl_commit(&d)); /* So the version of any successor is higher. */
    if (!bug_on(BUG_STANDBY_NO_FENCE)) {
        TRY(shards_fence_runs(&(struct range_caller){.f = f, .router = run->router, .a = d.a},
                              version));
    }
    ASSERT(version > run->version); /* M2: fences never fall. */
    run->version = version;
    return NULL;
}

static struct status *add_versions(struct fiber *f, struct refill *w, struct slice versions)
{
    enum refill_kind put = versions.len >= LOAD_BYTES ? REFILL_ROW : REFILL_REPLACE;
    struct reader r;
    for (reader_init(&r, versions); reader_left(&r) > 0;) {
        struct row_version v;
        if (!row_version_read(&r, &v)) {
            return status_new(CORRUPT, "the rows from the other site are damaged");
        }
        TRY(refill_add(f, w, v.is_deleted ? REFILL_DELETE : put, v.key, v.row));
    }
    return NULL;
}

/* A load commits one small batch at a time, so several of them share the work. */
struct writer {
    const struct site_run *run;
    const struct slice *versions;
    size_t count;
    struct status *error;
};

static void write_share(struct fiber *f, void *arg)
{
    struct writer *x = arg;
    struct refill w;
    refill_open(&w, (struct load_options){.router = x->run->router}, NULL, SITE_FENCE_ID,
                x->run->version);
    for (size_t i = 0; i < x->count && x->error == NULL; i++) {
        x->error = add_versions(f, &w, x->versions[i]);
    }
    x->error = refill_close(f, &w, x->error);
}

struct status *run_write_rows(struct fiber *f, const struct site_run *run,
                              const struct slice *versions, size_t count)
{
    ASSERT(run->version != 0); /* M2: a run writes only behind its fence. */
    struct writer writers[WRITERS_MAX] = {0};
    struct fan fan;
    size_t total = 0;
    size_t used = 0;
    for (size_t i = 0; i < count; i++) {
        total += versions[i].len;
    }
    fan_init(&fan);
    for (size_t next = 0; next < count; used++) {
        struct writer *x = &writers[used];
        *x = (struct writer){.run = run, .versions = versions + next};
        for (size_t bytes = 0; next < count && bytes <= SHARE_BYTES + (total / WRITERS_MAX);
             x->count++) {
            bytes += versions[next++].len;
        }
        fan_spawn(f, &fan, FIBER_STACK_LARGE, write_share, x);
    }
    fan_wait(f, &fan);
    struct status *st = NULL;
    for (size_t i = 0; i < used; i++) {
        keep_first(&st, writers[i].error);
    }
    if (st != NULL && strcmp(st->sqlstate, "53100") == 0) { /* DROP and VACUUM cannot run here. */
        return status_hint(st, "Free space on the file system of storage.data_dir in this site, "
                               "enlarge it, or add nodes.");
    }
    return st;
}

/* ---- the kind of job ---- */

static void decode(struct router *r, struct arena *a, const void *record, struct job_info *out)
{
    const Sherd__V1__SiteDesc *site = record;
    out->incarnation = site->incarnation;
    out->node_id = site->node_id;
    out->state = site->incarnation != 0 ? "running" : "waiting";
    out->due_ms = site->incarnation == 0 ? roles_call_due_ms(r, a) : 0;
}

static bool admits(struct router *r, const struct job_info *info)
{
    return !router_is_draining(r) || info->incarnation == r->incarnation;
}

static struct status *claim(struct fiber *f, struct active_job *job)
{
    (void)f;
    Sherd__V1__SiteDesc *site = job->record;
    site->node_id = job->router->node_id;
    site->incarnation = job->router->incarnation;
    return NULL;
}

static bool must_stop(struct active_job *job, const void *record)
{
    return !is_same_run(job->record, record) && !bug_on(BUG_STANDBY_DEAF);
}

static struct status *perform(struct fiber *f, struct active_job *job)
{
    SCOPED_CATALOG_MEMORY(f);
    struct site_run run = {.router = job->router, .site = job->record};
    if (run.site->role == SHERD__V1__SITE_ROLE__SITE_PRIMARY) { /* It has been promoted. */
        meta_catch_up(run.router->meta);
        temporary_sweep(run.router);
    }
    return run.site->role == SHERD__V1__SITE_ROLE__SITE_STANDBY ? follow_run(f, &run)
                                                                : roles_run(f, &run);
}

const struct job_kind site_job_kind = {.name = "standby",
                                       .prefix = JOB_PREFIX(META_PREFIX_SITE),
                                       .type = &sherd__v1__site_desc__descriptor,
                                       .decode = decode,
                                       .admits = admits,
                                       .claim = claim,
                                       .run = perform,
                                       .must_stop = must_stop,
                                       .is_restricted = true};

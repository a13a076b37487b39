/*
 * How fast jobs work. They give way while the cluster has clients: any router that sees statements
 * beside a job says so about once a second, by putting one key, and all routers watch that key.
 */
#include "jobs.h"

enum {
    CREDIT_MS = 50, /* so much of a pause is made up for */
    GENTLE_RATE_MB = 55,
    BUSY_STATEMENTS = 8, /* between two looks; fewer are somebody who watches the job */
    BUSY_MS = 2000,
    UNKNOWN_MS = 300, /* until the routers' first look at a new backup or restore */
};

static void give_way_for(struct router *r, uint64_t ms)
{
    uint64_t *until = &r->archiver->gentle_until_ns, ns = loop_now_ns(r->loop) + ms_to_ns(ms);
    *until = ns > *until ? ns : *until;
}

void pace_see_key(struct router *r, struct slice key, struct slice value)
{
    SCOPED_ARENA(a);
    Sherd__V1__ArchiveJob *job;
    if (slice_eq(key, slice_str(KEY_BUSY))) {
        give_way_for(r, BUSY_MS);
    } else if (slice_has_prefix(key, slice_str(KEY_JOB)) &&
               !status_consume(
                   pb_unpack(&sherd__v1__archive_job__descriptor, a, value, (void **)&job)) &&
               job->id > r->archiver->newest_job && job->url[0] != '\0') {
        r->archiver->newest_job = job->id;
        give_way_for(r, UNKNOWN_MS);
    }
}

struct status *pace_look(struct fiber *f, struct router *r, const Sherd__V1__ArchiveJob *job,
                         int64_t statements)
{
    if (statements < BUSY_STATEMENTS || !version_has(meta_version(r->meta), FEATURE_RESHARD) ||
        r->archiver->gentle_until_ns > loop_now_ns(r->loop) + ms_to_ns(BUSY_MS / 2)) {
        return NULL;
    }
    SCOPED_CHANGE(d, f, r);
    Sherd__V1__ArchiveJob *now; /* the key goes when it ends */
    TRY(record_read(&d, key_id8(&d, KEY_JOB, job->id), job->base.descriptor, &now));
    ddl_put_bytes(&d, slice_str(KEY_BUSY), key_id8(&d, "", r->node_id));
    return now != NULL ? ddl_commit(&d) : NULL;
}

const uint64_t *pace_gentle_until(const struct router *r, uint32_t rate_mb)
{
    return rate_mb > 0 && rate_mb <= RATE_MB_DEFAULT ? &r->archiver->gentle_until_ns : NULL;
}

struct status *pace_after(struct fiber *f, struct router *r, uint64_t bytes, uint32_t rate_mb)
{
    uint64_t *until = &r->archiver->paced_ns, now = loop_clock_ns(r->loop);
    const uint64_t *gentle_until = pace_gentle_until(r, rate_mb);
    if (rate_mb == 0) {
        return fiber_yield(f);
    }
    if (gentle_until != NULL && now < *gentle_until && rate_mb > GENTLE_RATE_MB) {
        rate_mb = GENTLE_RATE_MB;
    }
    *until = *until + ms_to_ns(CREDIT_MS) > now ? *until : now - ms_to_ns(CREDIT_MS);
    *until += bytes * 1000 / rate_mb;
    return *until > now + ms_to_ns(1) ? fiber_sleep(f, *until - now) : fiber_yield(f);
}

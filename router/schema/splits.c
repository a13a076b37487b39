/* See splits.h. */
#include "splits.h"

#include "base/scoped.h"
#include "metadata/jobs.h"

static bool has_split_job(struct meta_client *meta)
{
    SCOPED_ARENA(a);
    size_t n;
    const Sherd__V1__JobDesc **jobs = meta_job_list(meta, a, &n);
    while (n > 0 && jobs[n - 1]->kind != SHERD__V1__JOB_KIND__JOB_SPLIT) {
        n--;
    }
    return n > 0;
}

struct status *splits_await(struct fiber *f, struct meta_client *meta)
{
    while (has_split_job(meta)) {
        TRY(meta_wait_revision(f, meta, meta_revision(meta) + 1));
    }
    return NULL;
}

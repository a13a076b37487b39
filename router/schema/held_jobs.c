/* See held_jobs.h. */
#include "held_jobs.h"

#include "router_shared.h"

static bool is_listed(struct router_shared *s, uint64_t job_id)
{
    LIST_FOREACH(it, &s->held_jobs)
    {
        if (LIST_ITEM(it, struct held_job, link)->job_id == job_id) {
            return true;
        }
    }
    return false;
}

bool held_job_take(struct router *r, struct held_job *h, uint64_t job_id)
{
    pthread_mutex_lock(&r->shared->lock);
    bool is_free = !is_listed(r->shared, job_id);
    if (is_free) {
        h->job_id = job_id;
        list_push_back(&r->shared->held_jobs, &h->link);
    }
    pthread_mutex_unlock(&r->shared->lock);
    return is_free;
}

void held_job_release(struct router *r, struct held_job *h)
{
    if (h->job_id != 0) {
        pthread_mutex_lock(&r->shared->lock);
        list_unlink(&h->link);
        h->job_id = 0;
        pthread_mutex_unlock(&r->shared->lock);
    }
}

bool job_is_held(struct router *r, uint64_t job_id)
{
    pthread_mutex_lock(&r->shared->lock);
    bool is_held = is_listed(r->shared, job_id);
    pthread_mutex_unlock(&r->shared->lock);
    return is_held;
}

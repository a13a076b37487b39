/* See object_ids.h. */
#include "object_ids.h"

#include "router_shared.h"

#include "base/scoped.h"
#include "sql/types.h"

#define IDS_AT_ONCE 64
#define RENUMBER_HINT "Restore a backup into a new cluster, which numbers the objects anew."

enum { PERMANENT_IDS = 1 << 24, JOB_BITS = 20 };
static constexpr uint64_t JOB_BASE = UINT64_C(1) << 41; /* above those of standby/publish.c */

/* From the node's block. `more` is a new block, which replaces one that has too few. 0: none. */
static uint64_t take(struct router_shared *s, uint32_t count, uint64_t more, uint64_t more_count)
{
    pthread_mutex_lock(&s->lock);
    if (s->object_ids_end - s->object_ids < count && more_count > 0) {
        s->object_ids = more;
        s->object_ids_end = more + more_count;
    }
    uint64_t first = s->object_ids_end - s->object_ids >= count ? s->object_ids : 0;
    s->object_ids += first != 0 ? count : 0;
    pthread_mutex_unlock(&s->lock);
    return first;
}

/* A block may be so old that a type has got one of its ids since (ddl/type/type_ids.h). */
static bool has_type_among(struct router *r, uint64_t first, uint32_t count)
{
    bool has_type = false;
    for (uint64_t id = first; id < first + count && !has_type; id++) {
        SCOPED_BUF(key);
        meta_key(&key, "type/", id, 4);
        has_type = meta_get(r->meta, buf_slice(&key), NULL, NULL);
    }
    return has_type;
}

struct status *object_ids_take(struct fiber *f, struct router *r, uint32_t count,
                               uint32_t *out_first)
{
    uint64_t first = take(r->shared, count, 0, 0);
    while (first != 0 && has_type_among(r, first, count)) {
        first = take(r->shared, count, 0, 0);
    }
    if (first == 0) { /* each time is a commit: some at once */
        uint64_t from, n = count > IDS_AT_ONCE ? count : IDS_AT_ONCE;
        TRY(meta_allocate(f, r->meta, META_ID_OBJECT, (uint32_t)n, &from));
        first = take(r->shared, count, from, n);
    }
    if (first + count > OBJECT_ID_MAX) {
        return status_hint(status_sql(LIMIT, "54000", "no more object ids"), RENUMBER_HINT);
    }
    *out_first = (uint32_t)first;
    return NULL;
}

struct status *object_ids_admit_temporary(struct router *r)
{
    pthread_mutex_lock(&r->shared->lock);
    uint64_t next = r->shared->object_ids;
    pthread_mutex_unlock(&r->shared->lock);
    if (next > OBJECT_ID_MAX - PERMANENT_IDS) {
        return status_hint(status_sql(LIMIT, "54000", "no more object ids for temporary objects"),
                           RENUMBER_HINT);
    }
    return NULL;
}

/* From the node's block. The object id `more` stands for a new one, which replaces an empty one. 0: none. */
static uint64_t take_for_job(struct router_shared *s, uint32_t more)
{
    pthread_mutex_lock(&s->lock);
    if (s->job_ids == s->job_ids_end && more != 0) {
        s->job_ids = JOB_BASE + ((uint64_t)more << JOB_BITS);
        s->job_ids_end = s->job_ids + (UINT64_C(1) << JOB_BITS);
    }
    uint64_t id = s->job_ids < s->job_ids_end ? s->job_ids++ : 0;
    pthread_mutex_unlock(&s->lock);
    return id;
}

struct status *object_ids_take_for_job(struct fiber *f, struct router *r, uint64_t *out_id)
{
    *out_id = take_for_job(r->shared, 0);
    if (*out_id == 0) {
        uint32_t more = 0;
        TRY(object_ids_take(f, r, 1, &more));
        *out_id = take_for_job(r->shared, more);
    }
    return NULL;
}

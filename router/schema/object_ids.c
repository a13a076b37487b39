/* See object_ids.h. */
#include "object_ids.h"

#include "router_shared.h"

#define IDS_AT_ONCE 64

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

struct status *object_ids_take(struct fiber *f, struct router *r, uint32_t count,
                               uint32_t *out_first)
{
    uint64_t first = take(r->shared, count, 0, 0);
    if (first == 0) { /* each time is a commit: some at once */
        uint64_t from, n = count > IDS_AT_ONCE ? count : IDS_AT_ONCE;
        TRY(meta_allocate(f, r->meta, META_ID_OBJECT, (uint32_t)n, &from));
        first = take(r->shared, count, from, n);
    }
    if (first + count > INT32_MAX) { /* Shards use the highest bit for fences of writes. */
        return status_sql(LIMIT, "54000", "no more object ids");
    }
    *out_first = (uint32_t)first;
    return NULL;
}

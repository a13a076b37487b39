/* See object_ids.h. */
#include "object_ids.h"

#include "router_shared.h"

#include "base/scoped.h"
#include "sql/types.h"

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
        return status_hint(status_sql(LIMIT, "54000", "no more object ids"),
                           "Restore a backup into a new cluster, which numbers the objects anew.");
    }
    *out_first = (uint32_t)first;
    return NULL;
}

/* See object_ids.h. */
#include "object_ids.h"

#include "router_internal.h"

#define IDS_AT_ONCE 64

struct status *object_ids_take(struct fiber *f, struct router *r, uint32_t count,
                               uint32_t *out_first)
{
    if (r->object_ids_end - r->object_ids < count) { /* each time is a commit: some at once */
        uint64_t from, n = count > IDS_AT_ONCE ? count : IDS_AT_ONCE;
        TRY(meta_allocate(f, r->meta, META_ID_OBJECT, (uint32_t)n, &from));
        r->object_ids = from;
        r->object_ids_end = from + n;
    }
    uint64_t first = r->object_ids;
    r->object_ids += count;
    if (first + count > INT32_MAX) { /* Shards use the highest bit for fences of writes. */
        return status_sql(LIMIT, "54000", "no more object ids");
    }
    *out_first = (uint32_t)first;
    return NULL;
}

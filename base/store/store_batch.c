/* See base/store/batch.h. */
#include "base/store/batch.h"

#include "store_internal.h"

struct batch_copy {
    struct slice start, end;
    struct store_batch *to;
};

static void copy_change(void *ctx, struct slice key, const struct slice *value)
{
    const struct batch_copy *c = ctx;
    if (slice_cmp(key, c->start) < 0 || slice_cmp(key, c->end) >= 0) {
        return;
    }
    if (value != NULL) {
        store_batch_put(c->to, key, *value);
    } else {
        store_batch_delete(c->to, key);
    }
}

void store_batch_copy(struct store_batch *from, struct slice start, struct slice end,
                      struct store_batch *to)
{
    from->ops->batch_walk(from, copy_change, &(struct batch_copy){start, end, to});
}

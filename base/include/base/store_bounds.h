/* Where an iterator may end (store_iter_end_at). For the stores themselves. */
#ifndef BASE_STORE_BOUNDS_H
#define BASE_STORE_BOUNDS_H

#include "base/buf.h"

struct store_bounds { /* an empty one is none */
    struct buf low, high;
};

static inline bool store_bounds_begin_behind(const struct store_bounds *b, struct slice key)
{
    return b->low.len != 0 && slice_cmp(key, buf_slice(&b->low)) < 0;
}

static inline bool store_bounds_end_before(const struct store_bounds *b, struct slice key)
{
    return b->high.len != 0 && slice_cmp(key, buf_slice(&b->high)) >= 0;
}

#endif

/*
 * A hull: a few spans around any number of keys, one for each index as long as there is room. Only
 * the first bytes of a key count, so a hull may say "meets" of more than was added, never of less.
 */
#ifndef SHARD_HULL_H
#define SHARD_HULL_H

#include "base/buf.h"

enum {
    HULL_BOUND_BYTES = 32,
    HULL_INDEX_BYTES = 8, /* table and index: sql/codec.h */
    HULL_SPANS_MAX = 64,
};

struct hull_span { /* both ends belong to it; shorter keys are filled up with zeros */
    uint8_t low[HULL_BOUND_BYTES], high[HULL_BOUND_BYTES];
};

struct hull {                /* zeroed: empty */
    struct hull_span *spans; /* rising and disjoint */
    size_t count;
};

void hull_deinit(struct hull *h); /* leaves it empty */
/* Here and below: from `first` to `last`, both included; an empty `last` is the end of all keys. */
void hull_add(struct hull *h, struct slice first, struct slice last);
void hull_add_hull(struct hull *h, const struct hull *other);
bool hull_meets(const struct hull *h, struct slice first, struct slice last);
bool hull_meets_hull(const struct hull *h, const struct hull *other);
/* Span i as keys [start, end); an empty end is the end of all keys. Clears both first. */
void hull_bounds(const struct hull *h, size_t i, struct buf *start, struct buf *end);

/* count varint | count x (low | high) */
void hull_encode(const struct hull *h, struct buf *out);
/* Into an empty hull. False: damaged. */
bool hull_decode(struct hull *h, struct reader *r);

#endif

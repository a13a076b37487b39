/* The size of a table's committed rows and index entries, before compression and without old versions. */
#ifndef ROUTER_STATS_LIVE_SIZE_H
#define ROUTER_STATS_LIVE_SIZE_H

#include "router/env.h"

/* It counts the first few megabytes, and estimates the rest from pages that lie ever further apart.
 * The cost is a call for each index in each shard, and grows with the logarithm of the size beyond that. */
struct status *live_size_of(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                            uint64_t *out_bytes) STATUS_MUST_CHECK;
/* The same for its rows alone, and their number. */
struct status *live_size_of_rows(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                                 uint64_t *out_rows, uint64_t *out_bytes) STATUS_MUST_CHECK;
/* The same for a part of one index. */
struct status *live_size_of_span(struct fiber *f, struct router *r, uint32_t table_id,
                                 const struct key_span *span, double *out_keys,
                                 double *out_bytes) STATUS_MUST_CHECK;

struct progress;
/* Gives a step that reads all rows of t its total. Fails only if the fiber is to stop. */
struct status *live_size_for_step(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                                  struct progress *p) STATUS_MUST_CHECK;

struct owned_size {
    int owner_column, size_column; /* ordinals, in this order */
    uint32_t owner;
};
/* The same for a table without secondary indexes whose rows describe objects: the rows of one owner,
 * and the sizes that they give. */
struct status *live_size_owned(struct fiber *f, struct router *r, const Sherd__V1__TableDesc *t,
                               struct owned_size what, uint64_t *out_bytes) STATUS_MUST_CHECK;

#endif

/* The scheduler's view of buckets that co-located tables share (metadata/buckets.h). */
#ifndef METADATA_SHARED_BUCKETS_H
#define METADATA_SHARED_BUCKETS_H

#include "scheduler.h"

/* Whether the key lies in one, or in one that is being filled. */
bool bucket_is_shared(const struct omap *map, struct slice key);
/* The key's shared bucket is too large: wishes for more of them, if that would help. */
struct status *buckets_grow(struct fiber *f, struct meta_sched *m,
                            struct slice key) STATUS_MUST_CHECK;

#endif

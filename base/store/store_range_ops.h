/* How the two stores implement base/store/range.h. */
#ifndef BASE_STORE_RANGE_OPS_H
#define BASE_STORE_RANGE_OPS_H

#include "base/store/range.h"

struct store_stage {
    struct store *store;
    uint64_t id;
    uint32_t count;       /* of complete tables; the open one has this number */
    uint64_t table_bytes; /* of the keys and values in the open table; 0: none is open */
    struct buf last_key;
    void *table; /* the implementation's */
};

struct store_range_ops {
    struct status *(*delete_range)(struct store *s, struct slice start, struct slice end);
    /* As store_patch(), without the list of holes. It must not read through base/store.h. */
    struct status *(*patch)(struct store *s, struct slice start, struct slice end,
                            struct store_batch *batch);
    /* Makes hole_list_encode() durable. */
    struct status *(*record_holes)(struct store *s);
    bool (*hides)(struct store *s, struct slice start, struct slice end); /* may be NULL */
    struct status *(*reclaim)(struct store *s);                           /* may be NULL */
    struct status *(*table_begin)(struct store_stage *stage);
    struct status *(*table_add)(struct store_stage *stage, struct slice key, struct slice value);
    struct status *(*table_finish)(struct store_stage *stage);
    void (*table_close)(struct store_stage *stage);
    struct status *(*stage_sync)(struct store_stage *stage);
    struct status *(*ingest)(struct store *s, uint64_t id, uint32_t count);
    bool (*has_stage)(struct store *s, uint64_t id);
    struct status *(*stage_remove)(struct store *s, uint64_t id);
};

#endif

/* The front of base/store/range.h: checks the arguments, and decides where a staged table ends. */
#include "base/store/range.h"

#include "base/mem.h"
#include "base/store/holes.h"
#include "ldb_shape.h"
#include "store_internal.h"
#include "store_range_ops.h"

enum { WHOLE_FILES_BYTES = 4 << 20, TABLE_BYTES_FACTOR = 8, RUN_PARTS = 16 };

uint64_t store_whole_files_bytes(const struct store *s)
{
    return s->whole_files_bytes != 0 ? s->whole_files_bytes : WHOLE_FILES_BYTES;
}

void store_set_whole_files_bytes(struct store *s, uint64_t bytes)
{
    ASSERT(bytes != 0);
    s->whole_files_bytes = bytes;
    if (s->shape != NULL) {
        ldb_shape_set_run_bytes(s->shape, bytes / RUN_PARTS + 1);
    }
}

bool store_range_is_large(struct store *s, struct slice start, struct slice end)
{
    uint64_t least = store_whole_files_bytes(s);
    return slice_cmp(start, end) < 0 &&
           (store_has_hole(s, start, end) ||
            (least != STORE_WHOLE_FILES_NEVER && store_approximate_size(s, start, end) >= least));
}

static void forget_hot_ranges(struct store *s)
{
    if (s->hot != NULL) {
        store_hot_written(s->hot, NULL);
    }
}

struct status *store_delete_range(struct store *s, struct slice start, struct slice end)
{
    ASSERT(start.len > 0 && start.data[0] != 0);
    if (slice_cmp(start, end) >= 0) {
        return NULL;
    }
    if (store_has_hole(s, start, end)) {
        struct store_batch *nothing = store_batch_create(s);
        struct status *st = store_patch(s, start, end, nothing);
        store_batch_destroy(nothing);
        return st;
    }
    struct status *st = s->ops->ranges->delete_range(s, start, end);
    forget_hot_ranges(s);
    return st;
}

bool store_hides(struct store *s, struct slice start, struct slice end)
{
    return s->ops->ranges->hides != NULL && s->ops->ranges->hides(s, start, end);
}

struct status *store_reclaim(struct store *s)
{
    return s->ops->ranges->reclaim != NULL ? s->ops->ranges->reclaim(s) : NULL;
}

struct store_stage *store_stage_create(struct store *s, uint64_t id)
{
    struct store_stage *stage = MEM_NEW(struct store_stage);
    stage->store = s;
    stage->id = id;
    return stage;
}

void store_stage_destroy(struct store_stage *stage)
{
    if (stage != NULL) {
        stage->store->ops->ranges->table_close(stage);
        buf_deinit(&stage->last_key);
        mem_free(stage);
    }
}

struct status *store_stage_add(struct store_stage *stage, struct slice key, struct slice value)
{
    const struct store_range_ops *ops = stage->store->ops->ranges;
    ASSERT(key.len > 0 && key.data[0] != 0);
    if (stage->table_bytes != 0) {
        ASSERT(slice_cmp(buf_slice(&stage->last_key), key) < 0);
    } else {
        if (stage->count == 0) { /* An old file may be a second name of a live table. */
            TRY(store_stage_remove(stage->store, stage->id));
        }
        TRY(ops->table_begin(stage));
    }
    buf_clear(&stage->last_key);
    buf_put_slice(&stage->last_key, key);
    stage->table_bytes += key.len + value.len;
    TRY(ops->table_add(stage, key, value));
    bool is_full = stage->table_bytes / TABLE_BYTES_FACTOR >= store_whole_files_bytes(stage->store);
    return is_full ? store_stage_cut(stage) : NULL;
}

struct status *store_stage_cut(struct store_stage *stage)
{
    if (stage->table_bytes != 0) {
        TRY(stage->store->ops->ranges->table_finish(stage));
        stage->store->ops->ranges->table_close(stage);
        stage->table_bytes = 0;
        stage->count++;
    }
    return NULL;
}

uint32_t store_stage_count(const struct store_stage *stage)
{
    return stage->count;
}

struct status *store_stage_sync(struct store_stage *stage)
{
    return stage->count > 0 ? stage->store->ops->ranges->stage_sync(stage) : NULL;
}

struct status *store_ingest(struct store *s, uint64_t id, uint32_t count)
{
    if (count == 0) {
        return NULL;
    }
    struct status *st = s->ops->ranges->ingest(s, id, count);
    forget_hot_ranges(s);
    return st;
}

bool store_has_stage(struct store *s, uint64_t id)
{
    return s->ops->ranges->has_stage(s, id);
}

struct status *store_stage_remove(struct store *s, uint64_t id)
{
    return s->ops->ranges->stage_remove(s, id);
}

/* The front of base/store.h: counts what goes into a batch and calls the implementation. */
#include "base/store.h"

#include "base/check.h"
#include "base/store/range.h"
#include "base/store/sizes.h"
#include "base/store/unflushed.h"
#include "ldb_block.h"
#include "ldb_levels.h"
#include "ldb_shape.h"
#include "store_internal.h"

#define RECORD_HEAD_BYTES 8

void store_close(struct store *s)
{
    if (s != NULL) {
        store_hot_destroy(s->hot);
        s->ops->close(s);
    }
}

struct status *store_get(struct store *s, const struct store_snapshot *snap, struct slice key,
                         struct buf *out, bool *out_found)
{
    if (s->hot != NULL && snap == NULL && store_hot_get(s->hot, key, out, out_found)) {
        return NULL;
    }
    return s->ops->get(s, snap, key, out, out_found);
}

struct status *store_get_many(struct store *s, const struct slice *keys, size_t count,
                              store_found_fn found, void *ctx)
{
    if (s->ops->get_many != NULL) {
        return s->ops->get_many(s, keys, count, found, ctx);
    }
    struct buf value = {0};
    struct status *st = NULL;
    bool goes_on = true;
    for (size_t i = count; i-- > 0 && goes_on && st == NULL;) { /* callers must not need an order */
        bool is_there = false;
        st = store_get(s, NULL, keys[i], &value, &is_there);
        goes_on = st != NULL || !is_there || found(ctx, i, buf_slice(&value));
    }
    buf_deinit(&value);
    return st;
}

void store_cache_resize(struct store *s, size_t bytes)
{
    if (s->cache != NULL) {
        ldb_cache_resize(s->cache, bytes);
    }
}

size_t store_cache_bytes(struct store *s)
{
    return s->cache != NULL ? ldb_cache_bytes(s->cache) : 0;
}

struct store_batch *store_batch_create(struct store *s)
{
    return s->ops->batch_create(s);
}

void store_batch_destroy(struct store_batch *b)
{
    if (b != NULL) {
        b->ops->batch_destroy(b);
    }
}

void store_batch_clear(struct store_batch *b)
{
    b->count = 0;
    b->bytes = 0;
    b->deletions = 0;
    b->ops->batch_clear(b);
}

void store_batch_put(struct store_batch *b, struct slice key, struct slice value)
{
    b->count++;
    b->bytes += key.len + value.len + RECORD_HEAD_BYTES;
    b->ops->batch_put(b, key, value);
}

void store_batch_delete(struct store_batch *b, struct slice key)
{
    b->count++;
    b->bytes += key.len + RECORD_HEAD_BYTES;
    b->deletions++;
    b->ops->batch_delete(b, key);
}

size_t store_batch_bytes(const struct store_batch *b)
{
    return b->bytes;
}

size_t store_batch_count(const struct store_batch *b)
{
    return b->count;
}

struct status *store_write(struct store *s, struct store_batch *b, bool sync)
{
    ASSERT(s->ops == b->ops);
    s->deletions += b->deletions;
    struct status *st = s->ops->write(s, b, sync);
    if (s->hot != NULL) {
        store_hot_written(s->hot, st == NULL ? b : NULL);
    }
    return st;
}

uint64_t store_deletions(const struct store *s)
{
    return s->deletions;
}

struct status *store_flush(struct store *s)
{
    return s->ops->flush(s);
}

bool store_flush_is_long(struct store *s)
{
    return s->ops->flush_is_long(s);
}

void store_hurry(struct store *s, bool is_on)
{
    if (s->ops->hurry != NULL) {
        s->ops->hurry(s, is_on);
    }
}

bool store_is_behind(struct store *s)
{
    return s->ops->is_behind(s);
}

unsigned store_pressure(struct store *s)
{
    return s->ops->pressure(s);
}

uint64_t store_flush_mark(struct store *s)
{
    return s->ops->flush_mark(s);
}

bool store_has_flushed(struct store *s, uint64_t mark)
{
    return s->ops->has_flushed(s, mark);
}

struct store_snapshot *store_snapshot_create(struct store *s)
{
    s->snapshot_count++;
    return s->ops->snapshot_create(s);
}

void store_snapshot_destroy(struct store *s, struct store_snapshot *snap)
{
    if (snap != NULL) {
        s->ops->snapshot_destroy(s, snap);
        s->snapshot_count--;
    }
}

bool store_has_snapshots(const struct store *s)
{
    return s->snapshot_count > 0;
}

struct store_iter *store_iter_create(struct store *s, const struct store_snapshot *snap)
{
    return s->ops->iter_create(s, snap, false);
}

struct store_iter *store_iter_create_bulk(struct store *s, const struct store_snapshot *snap)
{
    return s->ops->iter_create(s, snap, true);
}

struct status *store_iter_close(struct store_iter *it, struct status *st)
{
    if (it != NULL) {
        if (st == NULL) {
            st = it->ops->iter_status(it);
        }
        buf_deinit(&it->bounds.low);
        buf_deinit(&it->bounds.high);
        it->ops->iter_destroy(it);
    }
    return st;
}

void store_iter_begin_at(struct store_iter *it, struct slice low)
{
    buf_clear(&it->bounds.low);
    buf_put_slice(&it->bounds.low, low);
}

void store_iter_end_at(struct store_iter *it, struct slice high)
{
    buf_clear(&it->bounds.high);
    buf_put_slice(&it->bounds.high, high);
}

void store_iter_end_behind(struct store_iter *it, struct slice prefix)
{
    while (prefix.len > 0 && prefix.data[prefix.len - 1] == 0xFF) {
        prefix.len--;
    }
    store_iter_end_at(it, prefix);
    if (prefix.len > 0) {
        it->bounds.high.data[prefix.len - 1]++;
    }
}

void store_iter_seek(struct store_iter *it, struct slice key)
{
    it->ops->iter_seek(it, key);
}

void store_iter_seek_prev(struct store_iter *it, struct slice key)
{
    it->ops->iter_seek_prev(it, key);
}

void store_iter_next(struct store_iter *it)
{
    ASSERT(it->is_valid);
    it->ops->iter_next(it);
}

void store_iter_prev(struct store_iter *it)
{
    ASSERT(it->is_valid);
    it->ops->iter_prev(it);
}

struct status *store_iter_status(struct store_iter *it)
{
    return it->ops->iter_status(it);
}

struct status *store_walk(struct store *s, struct slice start, struct slice end, store_walk_fn fn,
                          void *ctx)
{
    struct store_iter *it = NULL;
    struct buf pos = {0};
    buf_put_slice(&pos, start);
    if (s->map == NULL || store_hides(s, start, end) || !store_merge_walk(s, &pos, end, fn, ctx)) {
        it = store_iter_create_bulk(s, NULL);
        store_iter_end_at(it, end);
        store_iter_seek(it, buf_slice(&pos));
        while (it->is_valid && slice_cmp(it->key, end) < 0 && fn(ctx, it->key, it->value)) {
            store_iter_next(it);
        }
    }
    buf_deinit(&pos);
    return store_iter_close(it, NULL);
}

uint64_t store_free_bytes(struct store *s)
{
    return s->ops->free_bytes(s);
}

uint64_t store_approximate_size(struct store *s, struct slice start, struct slice end)
{
    return s->ops->approximate_size(s, start, end, false);
}

uint64_t store_disk_size(struct store *s, struct slice start, struct slice end)
{
    return s->ops->approximate_size(s, start, end, true);
}

void store_walk_unflushed(struct store *s, struct slice start, struct slice end,
                          store_unflushed_fn fn, void *ctx)
{
    if (s->db != NULL) {
        ldb_walk_memtables(s->db, start, end, fn, ctx);
    }
}

void store_set_sizes(struct store *s, const struct store_sizes *sizes)
{
    if (s->shape != NULL) {
        ldb_shape_set(s->shape, sizes);
    }
}

struct store_stats store_get_stats(struct store *s)
{
    return s->shape != NULL ? ldb_shape_stats(s->shape) : (struct store_stats){0};
}

void store_compact(struct store *s, struct slice start, struct slice end)
{
    s->ops->compact(s, start, end);
}

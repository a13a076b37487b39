/*
 * base/store/range.h for the store in memory. A staged table is one key of the store's annex, so a
 * power cut may lose it until the stage is synced:
 *
 *   u64 stage id | u32 table number  ->  (key bytes | value bytes) ...
 */
#include "base/mem.h"
#include "base/scoped.h"
#include "store_mem.h"

#include <inttypes.h>

enum { TABLE_KEY_BYTES = 12 };

static struct slice table_key(uint8_t out[TABLE_KEY_BYTES], uint64_t id, uint32_t number)
{
    set_u64(out, id);
    set_u32(out + 8, number);
    return slice_make(out, TABLE_KEY_BYTES);
}

/* It goes past the front of the store, which would fail at a hole. */
static struct status *add_deletions(struct store *s, struct store_batch *batch, struct slice start,
                                    struct slice end)
{
    struct store_iter *it = s->ops->iter_create(s, NULL, false);
    s->ops->iter_seek(it, start);
    for (; store_iter_valid(it) && slice_cmp(store_iter_key(it), end) < 0; s->ops->iter_next(it)) {
        store_batch_delete(batch, store_iter_key(it));
    }
    return store_iter_close(it, NULL);
}

/* Takes the batch. It is written only if st is NULL. */
static struct status *write_batch(struct store *s, struct store_batch *batch, bool sync,
                                  struct status *st)
{
    if (st == NULL && store_batch_count(batch) > 0) {
        st = store_write(s, batch, sync);
    }
    store_batch_destroy(batch);
    return st;
}

static struct status *delete_range(struct store *s, struct slice start, struct slice end)
{
    struct store_batch *batch = store_batch_create(s);
    return write_batch(s, batch, false, add_deletions(s, batch, start, end));
}

static void add_change(void *batch, struct slice key, const struct slice *value)
{
    if (value != NULL) {
        store_batch_put(batch, key, *value);
    } else {
        store_batch_delete(batch, key);
    }
}

static struct status *patch(struct store *s, struct slice start, struct slice end,
                            struct store_batch *changes)
{
    struct store_batch *batch = store_batch_create(s);
    struct status *st = add_deletions(s, batch, start, end);
    if (st == NULL) {
        s->ops->batch_walk(changes, add_change, batch);
        st = s->ops->write(s, batch, false);
    }
    store_batch_destroy(batch);
    return st;
}

static struct status *table_begin(struct store_stage *stage)
{
    stage->table = MEM_NEW(struct buf);
    return NULL;
}

static struct status *table_add(struct store_stage *stage, struct slice key, struct slice value)
{
    buf_put_bytes(stage->table, key);
    buf_put_bytes(stage->table, value);
    return NULL;
}

static struct status *table_finish(struct store_stage *stage)
{
    uint8_t key[TABLE_KEY_BYTES];
    struct store_batch *batch = store_batch_create(stage->store);
    store_batch_put(batch, table_key(key, stage->id, stage->count), buf_slice(stage->table));
    return write_batch(store_mem_annex(stage->store), batch, false, NULL);
}

static void table_close(struct store_stage *stage)
{
    if (stage->table != NULL) {
        buf_deinit(stage->table);
        mem_free(stage->table);
        stage->table = NULL;
    }
}

static struct status *stage_sync(struct store_stage *stage)
{
    return store_flush(store_mem_annex(stage->store));
}

static struct status *add_table(struct store *s, struct store_batch *batch, uint64_t id,
                                uint32_t number)
{
    SCOPED_BUF(table);
    uint8_t key[TABLE_KEY_BYTES];
    bool is_found = false;
    TRY(store_get(store_mem_annex(s), NULL, table_key(key, id, number), &table, &is_found));
    if (!is_found) {
        return status_new(CORRUPT, "table %" PRIu32 " of stage %" PRIu64 " is missing", number, id);
    }
    struct reader r;
    struct slice previous = {0};
    for (reader_init(&r, buf_slice(&table)); reader_left(&r) > 0;) {
        struct slice next = read_bytes(&r);
        if (previous.len > 0) {
            SCOPED_BUF(above);
            buf_put_slice(&above, previous);
            buf_put_u8(&above, 0);
            TRY(add_deletions(s, batch, buf_slice(&above), next));
        }
        store_batch_put(batch, next, read_bytes(&r));
        previous = next;
    }
    return NULL;
}

static struct status *ingest(struct store *s, uint64_t id, uint32_t count)
{
    struct store_batch *batch = store_batch_create(s);
    struct status *st = NULL;
    for (uint32_t number = 0; number < count && st == NULL; number++) {
        st = add_table(s, batch, id, number);
    }
    return write_batch(s, batch, true, st);
}

static bool has_stage(struct store *s, uint64_t id)
{
    uint8_t start[TABLE_KEY_BYTES];
    uint8_t end[TABLE_KEY_BYTES];
    return store_approximate_size(store_mem_annex(s), table_key(start, id, 0),
                                  table_key(end, id, UINT32_MAX)) > 0;
}

static struct status *stage_remove(struct store *s, uint64_t id)
{
    uint8_t start[TABLE_KEY_BYTES];
    uint8_t end[TABLE_KEY_BYTES];
    return delete_range(store_mem_annex(s), table_key(start, id, 0),
                        table_key(end, id, UINT32_MAX));
}

const struct store_range_ops store_mem_range_ops = {
    .delete_range = delete_range,
    .patch = patch,
    .record_holes = store_mem_record_holes,
    .table_begin = table_begin,
    .table_add = table_add,
    .table_finish = table_finish,
    .table_close = table_close,
    .stage_sync = stage_sync,
    .ingest = ingest,
    .has_stage = has_stage,
    .stage_remove = stage_remove,
};

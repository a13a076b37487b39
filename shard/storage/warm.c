/* See warm.h. A list of keys is a buffer in which each key follows its length. */
#include "warm.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "mvcc.h"

static void put_key(struct buf *list, uint8_t space, struct slice key)
{
    buf_put_varint(list, 1 + key.len);
    buf_put_u8(list, space);
    buf_put_slice(list, key);
}

void warming_add_key(struct warming *w, uint8_t space, struct slice key)
{
    put_key(&w->keys, space, key);
    w->key_count++;
}

void warming_add_range(struct warming *w, uint8_t space, struct slice start, struct slice end)
{
    put_key(&w->bounds, space, start);
    put_key(&w->bounds, end.len != 0 ? space : (uint8_t)(space + 1), end);
    w->range_count++;
}

void warming_add_history(struct warming *w, struct slice key)
{
    SCOPED_BUF(end);
    buf_put_slice(&end, key);
    buf_put_u64(&end, UINT64_MAX);
    warming_add_range(w, 'h', key, buf_slice(&end));
}

static void list_keys(const struct buf *list, struct slice *out, size_t count)
{
    struct reader r;
    reader_init(&r, buf_slice(list));
    for (size_t i = 0; i < count; i++) {
        out[i] = read_bytes(&r);
    }
}

struct status *warming_run(struct fiber *f, struct store *s, struct warming *w, bool *io_parked)
{
    bool parked = false;
    struct slice *keys = mem_alloc((w->key_count + 2 * w->range_count + 1) * sizeof(*keys));
    list_keys(&w->keys, keys, w->key_count);
    list_keys(&w->bounds, keys + w->key_count, 2 * w->range_count);
    struct store_need need = {.keys = keys,
                              .key_count = w->key_count,
                              .bounds = keys + w->key_count,
                              .range_count = w->range_count,
                              .entries = w->entries,
                              .is_reverse = w->is_reverse,
                              .is_bulk = w->is_bulk};
    struct status *st = store_warm(f, s, &need, io_parked != NULL ? io_parked : &parked);
    mem_free(keys);
    buf_deinit(&w->keys);
    buf_deinit(&w->bounds);
    w->key_count = w->range_count = 0;
    return st;
}

struct status *warm_walk(struct fiber *f, struct store *s, struct slice start, struct slice end,
                         size_t entries)
{
    if (!store_is_cold(s)) {
        return NULL;
    }
    struct warming w = {.range_count = 1, .entries = entries, .is_bulk = true};
    buf_put_bytes(&w.bounds, start);
    buf_put_bytes(&w.bounds, end);
    return warming_run(f, s, &w, NULL);
}

struct status *warm_rows(struct fiber *f, struct store *s, struct slice start, struct slice end,
                         size_t entries)
{
    if (!store_is_cold(s)) {
        return NULL;
    }
    struct warming w = {.entries = entries, .is_bulk = true};
    warming_add_range(&w, 'd', start, end);
    return warming_run(f, s, &w, NULL);
}

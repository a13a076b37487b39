/* See ldb_batch.h. */
#include "ldb_batch.h"

#include "base/check.h"
#include "ldb_key.h"

enum {
    KEPT_BYTES = 2 << 20, /* of a batch that is cleared */
};

void ldb_changes_deinit(struct ldb_changes *c)
{
    buf_deinit(&c->bytes);
    store_hulls_deinit(&c->keys);
}

void ldb_changes_clear(struct ldb_changes *c)
{
    if (c->bytes.cap > KEPT_BYTES) {
        buf_deinit(&c->bytes);
    }
    buf_clear(&c->bytes);
    c->count = 0;
    store_hulls_clear(&c->keys);
}

/* Returns where `more` bytes may follow the key. */
static inline uint8_t *begin_change(struct ldb_changes *c, uint8_t kind, struct slice key,
                                    size_t more)
{
    c->count++;
    store_hulls_add(&c->keys, key);
    buf_reserve(&c->bytes, 1 + VARINT_BYTES_MAX + key.len + more);
    uint8_t *at = c->bytes.data + c->bytes.len;
    *at++ = kind;
    return slice_copy(set_varint(at, key.len), key);
}

void ldb_changes_put(struct ldb_changes *c, struct slice key, struct slice value)
{
    uint8_t *at = begin_change(c, LDB_PUT, key, VARINT_BYTES_MAX + value.len);
    c->bytes.len = (size_t)(slice_copy(set_varint(at, value.len), value) - c->bytes.data);
}

void ldb_changes_delete(struct ldb_changes *c, struct slice key)
{
    const uint8_t *end = begin_change(c, LDB_DELETE, key, 0);
    c->bytes.len = (size_t)(end - c->bytes.data);
}

void ldb_changes_walk(const struct ldb_changes *c, ldb_change_fn fn, void *ctx)
{
    struct reader r;
    struct ldb_change x;
    reader_init(&r, buf_slice(&c->bytes));
    for (uint32_t i = 0; i < c->count; i++) {
        bool is_whole = ldb_read_change(&r, &x);
        ASSERT(is_whole);
        fn(ctx, x.key, x.kind == LDB_PUT ? &x.value : NULL);
    }
}

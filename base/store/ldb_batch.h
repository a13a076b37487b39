/*
 * A batch of changes in LevelDB's own form. ldb_memtable.cc puts it into a memtable.
 *
 *   batch    first sequence number u64 LE | count u32 LE | change ...
 *   change   LDB_PUT | key bytes | value bytes, or LDB_DELETE | key bytes
 */
#ifndef BASE_LDB_BATCH_H
#define BASE_LDB_BATCH_H

#include "base/buf.h"
#include "ldb_key.h"
#include "store_map.h"

struct ldb_changes { /* zeroed: none */
    struct buf bytes;
    uint32_t count;
    struct store_hulls keys;
};

void ldb_changes_deinit(struct ldb_changes *c);
void ldb_changes_clear(struct ldb_changes *c);
void ldb_changes_put(struct ldb_changes *c, struct slice key, struct slice value);
void ldb_changes_delete(struct ldb_changes *c, struct slice key);
typedef void (*ldb_change_fn)(void *ctx, struct slice key, const struct slice *value_or_null);
void ldb_changes_walk(const struct ldb_changes *c, ldb_change_fn fn, void *ctx);

#define LDB_BATCH_HEAD 12

struct ldb_change {
    uint8_t kind; /* LDB_PUT or LDB_DELETE */
    struct slice key, value;
};

/* Returns false if the batch is damaged here. */
static inline __attribute__((always_inline)) bool ldb_read_change(struct reader *r,
                                                                  struct ldb_change *out)
{
    out->kind = read_u8(r);
    out->key = read_bytes(r);
    out->value = out->kind == LDB_PUT ? read_bytes(r) : slice_make(NULL, 0);
    return reader_ok(r) && out->kind <= LDB_PUT;
}

#endif

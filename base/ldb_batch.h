/*
 * A batch of changes in LevelDB's own form, and its way into a memtable. The library makes some twenty
 * calls for each key, and searches its skip list from the top for each of a load's rising keys.
 *
 *   batch    first sequence number u64 LE | count u32 LE | change ...
 *   change   LDB_PUT | key bytes | value bytes, or LDB_DELETE | key bytes
 */
#ifndef BASE_LDB_BATCH_H
#define BASE_LDB_BATCH_H

#include "base/buf.h"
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
/* The head of its batch, whose sequence number the library sets. */
void ldb_changes_head(const struct ldb_changes *c, uint8_t out[LDB_BATCH_HEAD]);

struct ldb_memtable;
/* For one writer at a time, beside any readers. False: the batch is damaged from some change on. */
bool ldb_memtable_insert(struct ldb_memtable *m, struct slice batch);

#endif

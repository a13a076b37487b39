/*
 * Hulls around the keys that are in the memtables of a LevelDB. ldb_env.c tells; store_merge.c asks.
 *
 * Invariant: every key of a write that has returned is within a hull, or its effect is in the live
 * files. For any thread.
 */
#ifndef BASE_STORE_MAP_H
#define BASE_STORE_MAP_H

#include "base/buf.h"

struct store_map;

/* Around some keys: one for all that begin alike. Zeroed: none. */
struct store_hulls {
    struct store_hull *at; /* in key order */
    size_t count, capacity, last;
    bool is_all; /* there were too many */
};
void store_hulls_add(struct store_hulls *hs, struct slice key);
void store_hulls_clear(struct store_hulls *hs);
void store_hulls_deinit(struct store_hulls *hs);

struct store_map *store_map_create(void);
void store_map_destroy(struct store_map *m);
void store_map_written(struct store_map *m, const struct store_hulls *keys);
void store_map_memtable_full(struct store_map *m);
/* All memtables that were full are in live files. */
void store_map_memtable_gone(struct store_map *m);
/* Lowers *end so that no memtable has a key in [start, *end). The range may become empty. */
void store_map_end_before_memtables(struct store_map *m, struct slice start, struct buf *end);

#endif

/*
 * The trees of vector indexes that one loop keeps decoded. All its sessions share them.
 *
 * A search over many partitions uses their trees in the same order each time. If they do not all fit,
 * evicting the least recently used one would always evict the next one to be needed. So the cache evicts
 * at random, and its hit rate falls gradually.
 */
#ifndef ROUTER_CATALOG_CENTROID_CACHE_H
#define ROUTER_CATALOG_CENTROID_CACHE_H

#include "base/arena.h"
#include "base/loop.h"

struct vector_tree;
struct cached_tree; /* A cache is a pointer to its first entry, and begins as NULL. */

/* The bytes that this loop may keep. */
size_t centroid_cache_limit(const struct loop *l);
/* NULL if it is not there. Otherwise the tree lasts as long as the arena `user`. */
const struct vector_tree *centroid_cache_find(struct cached_tree **cache, uint64_t hash,
                                              struct arena *user);
/* Takes `memory`, which holds the tree and charges no account. The new tree is kept whatever its size. */
void centroid_cache_add(struct cached_tree **cache, struct loop *l, size_t limit, uint64_t hash,
                        struct arena *memory, const struct vector_tree *tree);
void centroid_cache_clear(struct cached_tree **cache);

#endif

/*
 * A long walk over a store, for who needs no single moment of it. Where LevelDB has a range in table
 * files alone, these are read directly, at a fraction of what its iterator costs.
 */
#ifndef BASE_STORE_WALK_H
#define BASE_STORE_WALK_H

#include "base/store.h"

/* The slices are borrowed for the call. False ends the walk. */
typedef bool (*store_walk_fn)(void *ctx, struct slice key, struct slice value);

/* Shows the keys of [start, end) in order, each as it was at some moment of the call. Nothing enters
 * the cache. After an error, keys may have been passed over. For any thread. */
struct status *store_walk(struct store *s, struct slice start, struct slice end, store_walk_fn fn,
                          void *ctx) STATUS_MUST_CHECK;

#endif

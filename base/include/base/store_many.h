/* Reading many keys of a store (store.h) at once, and the size of its cache. */
#ifndef BASE_STORE_MANY_H
#define BASE_STORE_MANY_H

#include "base/slice.h"
#include "base/status.h"

struct store;

/* Is given the value of keys[index], which lasts for the call. False ends the reading. It must not
 * use the store. */
typedef bool (*store_found_fn)(void *ctx, size_t index, struct slice value);

/* Calls `found` for each of the keys that is there now, in no particular order. The keys may come in
 * any order, and may repeat. From a few keys on this costs much less than store_get() for each. */
struct status *store_get_many(struct store *s, const struct slice *keys, size_t count,
                              store_found_fn found, void *ctx) STATUS_MUST_CHECK;

/* The same, but it fails where it would wait for the disk, perhaps after some calls of `found`. The
 * caller then warms the keys (base/store/warm.h) and reads them again. So keys that are in memory are
 * looked up only once. */
struct status *store_probe_many(struct store *s, const struct slice *keys, size_t count,
                                store_found_fn found, void *ctx) STATUS_MUST_CHECK;

/* Changes the limit that store_options.cache_bytes has set. */
void store_cache_resize(struct store *s, size_t bytes);
/* What the cache holds now. */
size_t store_cache_bytes(struct store *s);

#endif

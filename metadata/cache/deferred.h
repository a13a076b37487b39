/*
 * The deferred descriptors of an overlay (metadata/large_catalog.h): compressed pages, and a hash
 * index from lookup keys to item numbers. The index stores only hashes, so it may return too many
 * items, but never too few.
 *
 * Thread rule: one loop. The memory is charged to the account of the fiber that creates it.
 */
#ifndef METADATA_DEFERRED_H
#define METADATA_DEFERRED_H

#include "base/buf.h"
#include "omap.h"

struct deferred;

struct deferred *deferred_create(void);
/* Both accept NULL. */
struct deferred *deferred_ref(struct deferred *d);
void deferred_unref(struct deferred *d);
bool deferred_is_shared(const struct deferred *d);

void deferred_add(struct deferred *d, struct slice key, struct slice value, uint64_t mod_revision);
/* Adds a lookup key for the newest item. */
void deferred_index(struct deferred *d, struct slice lookup_key);
uint32_t deferred_count(const struct deferred *d);
/* Appends the item numbers with buf_put_u32(). */
void deferred_find(const struct deferred *d, struct slice lookup_key, struct buf *out);
/* As descriptor_decode(). */
struct omap_entry *deferred_decode(struct deferred *d, uint32_t item);

#endif

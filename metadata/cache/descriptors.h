/*
 * The decoded descriptors of catalog snapshots. Each is a map entry under its metadata key, with the id of
 * its database as the value and the message as the object. An entry that is returned is a new
 * reference.
 *
 * Thread rule: any thread. The loops of a node share them.
 */
#ifndef METADATA_DESCRIPTORS_H
#define METADATA_DESCRIPTORS_H

#include "base/arena.h"
#include "omap.h"

#include "sherd/v1/catalog.pb-c.h"

/* NULL if the bytes are damaged. */
struct omap_entry *descriptor_decode(struct slice key, struct slice value, uint64_t mod_revision);
/* The same for an entry of the client's cache, which keeps the result for the other loops. */
struct omap_entry *descriptor_of(struct omap_entry *packed);
/* The same if `packed` is the table `old` with only another changing_job, and otherwise NULL. The two then
 * share their memory, since DROP DATABASE locks all tables at once. Either argument may be NULL. */
struct omap_entry *descriptor_if_relocked(struct omap_entry *old, struct omap_entry *packed);
/* A shallow copy of a table with these two fields replaced. */
struct omap_entry *descriptor_with_lock(struct omap_entry *table, uint64_t version,
                                        uint64_t changing_job);
/* The composite type of a table's rows. It lives as long as the table, which must be such an object. */
const Sherd__V1__TypeDesc *descriptor_row_type(const Sherd__V1__TableDesc *table);

/* Whether a change of the key changes the catalog. */
bool descriptor_key_matters(struct slice key);
/* The packed descriptor; NULL if there is none, or a tombstone hides it (metadata/tombstones.h). */
struct omap_entry *descriptor_visible(const struct omap *space, struct slice key);
/* For each tombstone among the keys, adds the descriptors of its database. False: f, which may be NULL,
 * was cancelled. */
struct fiber;
bool descriptors_add_hidden(struct fiber *f, const struct omap *space, struct omap *io_keys);

#endif

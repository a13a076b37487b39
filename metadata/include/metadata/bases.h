/*
 * What branches keep in the metadata (G2, G5 and N6 in docs/internals/branches.md). None of it is part of
 * a backup's catalog.
 *
 *   base/<u32 database>              BranchDesc
 *   dropped/<u64 ts><u32 database>   a SchemaChange with wipes that wait: router/ddl/copy/wipes.h
 *
 * A *base map* is an index of all records under base/. It is brought up to date when it is asked for, by
 * decoding the records that have changed.
 */
#ifndef METADATA_BASES_H
#define METADATA_BASES_H

#include "metadata/client.h"

#include "sherd/v1/branch.pb-c.h"

#define META_PREFIX_BASE "base/"
#define META_PREFIX_DROPPED "dropped/"

struct base_map;

/* The map of the client's cache, valid until the next park. It may lack records, so it is only for showing. */
const struct base_map *meta_base_map(struct meta_client *c);
/* The same for deciding what may be deleted. It fails unless the map has all records and the cache is one
 * state of the metadata, so other keys that are read in the same turn agree with it. */
struct status *meta_base_map_whole(struct meta_client *c,
                                   const struct base_map **out) STATUS_MUST_CHECK;
/* Whether a layer of some base has keys in [start, end). An empty end is the end of all keys. */
bool base_map_names(const struct base_map *m, struct slice start, struct slice end);
/* The database whose record has a base for an index of this table or in its buckets, or 0. */
uint32_t base_map_owner(const struct base_map *m, uint32_t table_id);
/* The pins that meet [start, end), with their timestamps below the watermark; later ones keep nothing more
 * than it does. Returns their number. */
size_t base_map_pins(const struct base_map *m, struct slice start, struct slice end,
                     uint64_t watermark, struct arena *a, Sherd__V1__Pin ***out);

/* The highest watermark that a shard with rows of this table may have been given because of a table's own
 * gc_ttl, or 0. For a co-located table, pass the one in whose buckets it lies. */
uint64_t meta_early_watermark(struct meta_client *c, uint32_t table_id);

#endif

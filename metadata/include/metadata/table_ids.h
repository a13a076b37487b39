/*
 * Which table ids are in use, according to a node's copy of the metadata. Shards ask this in place
 * of keeping a fence for every table that was ever dropped (shard/participant/fences.c).
 *
 * An id is in use while the catalog has its table, or a restore, a move of rows or a subscription
 * writes under it. One that is out of use comes back only for a later *generation* of a
 * temporary table (router/schema/temporary_ids.h). All other tables are of generation 0.
 */
#ifndef METADATA_TABLE_IDS_H
#define METADATA_TABLE_IDS_H

#include "metadata/client.h"

/* The high bits of a table's version are its generation. Each generation has its own index ids too. */
enum { TABLE_GENERATION_SHIFT = 44, TABLE_GENERATIONS = 1 << 16, GENERATION_INDEX_IDS = 4096 };

static inline uint32_t table_generation(uint64_t version)
{
    return (uint32_t)(version >> TABLE_GENERATION_SHIFT);
}

static inline uint64_t generation_first_version(uint32_t generation)
{
    return (uint64_t)generation << TABLE_GENERATION_SHIFT;
}

static inline uint32_t generation_first_index(uint32_t generation)
{
    return generation * GENERATION_INDEX_IDS;
}

/* A table has the first version of its generation until the transaction that creates it has committed.
 * The metadata does not know such a table, and only that transaction can use it. */
static inline bool table_version_is_unpublished(uint64_t version)
{
    return version == generation_first_version(table_generation(version));
}

/* The version with which statements write to a subscription's progress table, which has no descriptor.
 * A shard that is short of space takes these writes (shard/participant/exempt.h). */
#define TABLE_VERSION_EXEMPT UINT32_MAX

/* The copy has every change up to this revision, even those of other nodes' temporary tables. */
uint64_t meta_complete_revision(const struct meta_client *c);
bool meta_has_table(struct meta_client *c, uint32_t id);
/* The version is 0 if there is no such table. */
struct status *meta_table_version(struct meta_client *c, uint32_t id,
                                  uint64_t *out_version) STATUS_MUST_CHECK;
/* Calls fn with the ids in use that have no table in the catalog. It does not park. */
struct status *meta_each_reserved_id(struct meta_client *c, void (*fn)(void *ctx, uint32_t id),
                                     void *ctx) STATUS_MUST_CHECK;

#endif

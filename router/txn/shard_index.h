/* Finds a shard among those of a transaction or a request, however many they are. */
#ifndef ROUTER_TXN_SHARD_INDEX_H
#define ROUTER_TXN_SHARD_INDEX_H

#include <stddef.h>
#include <stdint.h>

/* A hash table over an array that only grows, and whose elements begin with a uint64_t shard id. It
 * begins zeroed, and takes no memory for a few shards. */
struct shard_index {
    int *slots; /* positions in the array plus one; 0 is free */
    size_t size;
    int indexed; /* elements that are in the slots */
};

/* The position of the shard among the `count` elements, or -1. */
int shard_index_find(struct shard_index *x, const void *elements, size_t element_size, int count,
                     uint64_t shard_id);
void shard_index_deinit(struct shard_index *x);

#endif

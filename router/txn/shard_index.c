/* See shard_index.h. */
#include "shard_index.h"

#include "base/mem.h"

#include <string.h>

#define SEARCHED_MAX 16 /* So many are searched one by one. */

static uint64_t id_at(const void *elements, size_t element_size, int position)
{
    uint64_t id;
    memcpy(&id, (const char *)elements + element_size * (size_t)position, sizeof(id));
    return id;
}

/* The slot that has the shard, or else the free one where it belongs. */
static int *slot_of(const struct shard_index *x, const void *elements, size_t element_size,
                    uint64_t shard_id)
{
    size_t at = (size_t)(shard_id * UINT64_C(0x9E3779B97F4A7C15) >> 32) % x->size;
    while (x->slots[at] != 0 && id_at(elements, element_size, x->slots[at] - 1) != shard_id) {
        at = (at + 1) % x->size;
    }
    return &x->slots[at];
}

int shard_index_find(struct shard_index *x, const void *elements, size_t element_size, int count,
                     uint64_t shard_id)
{
    if (count <= SEARCHED_MAX) {
        for (int i = 0; i < count; i++) {
            if (id_at(elements, element_size, i) == shard_id) {
                return i;
            }
        }
        return -1;
    }
    if (x->size < 2 * (size_t)count) {
        shard_index_deinit(x);
        x->size = 4 * (size_t)count;
        x->slots = mem_zalloc(x->size * sizeof(*x->slots));
    }
    for (; x->indexed < count; x->indexed++) {
        uint64_t added = id_at(elements, element_size, x->indexed);
        *slot_of(x, elements, element_size, added) = x->indexed + 1;
    }
    return *slot_of(x, elements, element_size, shard_id) - 1;
}

void shard_index_deinit(struct shard_index *x)
{
    mem_free(x->slots);
    *x = (struct shard_index){0};
}

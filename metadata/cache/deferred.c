/* See deferred.h. The index is a hash table with separate chaining. */
#include "deferred.h"

#include "api/paged_list.h"
#include "base/check.h"
#include "base/scoped.h"
#include "descriptors.h"

#include <xxhash.h>

enum { CHUNK_LINKS = 256, LINKS_PER_BUCKET = 4 };

struct chain_link {
    uint32_t hash, item;
    uint32_t next; /* 1 + the number of a link; 0 ends the chain */
};

struct deferred {
    struct arena *arena;
    uint32_t refs;
    struct paged_list *items;
    struct chain_link **chunks;
    uint32_t *buckets;
    uint32_t link_count, bucket_count;
};

struct deferred *deferred_create(void)
{
    struct arena *a = arena_create(SIZE_MAX);
    struct deferred *d = ARENA_NEW(a, struct deferred);
    *d = (struct deferred){.arena = a, .refs = 1, .items = paged_list_create(a)};
    d->bucket_count = CHUNK_LINKS / LINKS_PER_BUCKET;
    d->buckets = ARENA_ARRAY(a, uint32_t, d->bucket_count);
    d->chunks = ARENA_NEW(a, struct chain_link *);
    return d;
}

struct deferred *deferred_ref(struct deferred *d)
{
    if (d != NULL) {
        d->refs++;
    }
    return d;
}

void deferred_unref(struct deferred *d)
{
    if (d != NULL && --d->refs == 0) {
        arena_destroy(d->arena);
    }
}

bool deferred_is_shared(const struct deferred *d)
{
    return d->refs > 1;
}

void deferred_add(struct deferred *d, struct slice key, struct slice value, uint64_t mod_revision)
{
    SCOPED_BUF(item);
    buf_put_varint(&item, mod_revision);
    buf_put_varint(&item, key.len);
    buf_put_slice(&item, key);
    buf_put_slice(&item, value);
    (void)paged_list_add(d->items, buf_slice(&item));
    deferred_index(d, key);
}

uint32_t deferred_count(const struct deferred *d)
{
    return paged_list_count(d->items);
}

struct omap_entry *deferred_decode(struct deferred *d, uint32_t item)
{
    struct reader r;
    reader_init(&r, paged_list_get(d->items, item));
    uint64_t mod_revision = read_varint(&r);
    struct slice key = read_bytes(&r);
    struct omap_entry *e = descriptor_decode(key, read_raw(&r, reader_left(&r)), mod_revision);
    ASSERT(e != NULL);
    return e;
}

/* ---- the index ---- */

static uint32_t hash_of(struct slice key)
{
    return (uint32_t)XXH3_64bits(key.data, key.len);
}

static struct chain_link *link_at(const struct deferred *d, uint32_t number)
{
    return &d->chunks[number / CHUNK_LINKS][number % CHUNK_LINKS];
}

static void add_to_bucket(struct deferred *d, uint32_t number)
{
    struct chain_link *link = link_at(d, number);
    link->next = d->buckets[link->hash % d->bucket_count];
    d->buckets[link->hash % d->bucket_count] = number + 1;
}

static void grow_index(struct deferred *d)
{
    size_t size = d->link_count / CHUNK_LINKS * sizeof(struct chain_link *);
    d->chunks = (struct chain_link **)arena_grow(d->arena, (void *)d->chunks, size, 2 * size);
    d->bucket_count *= 2;
    d->buckets = ARENA_ARRAY(d->arena, uint32_t, d->bucket_count);
    for (uint32_t i = 0; i < d->link_count; i++) {
        add_to_bucket(d, i);
    }
}

void deferred_index(struct deferred *d, struct slice lookup_key)
{
    uint32_t hash = hash_of(lookup_key);
    uint32_t item = deferred_count(d) - 1;
    for (uint32_t at = d->buckets[hash % d->bucket_count];
         at != 0 && link_at(d, at - 1)->item == item; at = link_at(d, at - 1)->next) {
        if (link_at(d, at - 1)->hash == hash) {
            return;
        }
    }
    if (d->link_count == d->bucket_count * LINKS_PER_BUCKET) {
        grow_index(d);
    }
    if (d->link_count % CHUNK_LINKS == 0) {
        d->chunks[d->link_count / CHUNK_LINKS] =
            ARENA_ARRAY(d->arena, struct chain_link, CHUNK_LINKS);
    }
    *link_at(d, d->link_count) = (struct chain_link){.hash = hash, .item = item};
    add_to_bucket(d, d->link_count++);
}

void deferred_find(const struct deferred *d, struct slice lookup_key, struct buf *out)
{
    uint32_t hash = hash_of(lookup_key);
    for (uint32_t at = d->buckets[hash % d->bucket_count]; at != 0; at = link_at(d, at - 1)->next) {
        if (link_at(d, at - 1)->hash == hash) {
            buf_put_u32(out, link_at(d, at - 1)->item);
        }
    }
}

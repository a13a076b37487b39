/* See centroid_cache.h. */
#include "centroid_cache.h"

#include "base/loops.h"
#include "base/mem.h"

enum {
    LIMIT_MIN_BYTES = 32 << 20,
    MEMORY_PARTS = 8, /* The loops of a node together keep one such part of its memory limit. */
};

struct cached_tree {
    struct cached_tree *next;
    uint64_t hash;
    int refs;            /* the cache, and the arenas of its users */
    struct arena *arena; /* has this struct too */
    const struct vector_tree *tree;
};

size_t centroid_cache_limit(const struct loop *l)
{
    size_t share = mem_limit() / MEMORY_PARTS / loops_up(l);
    return share > LIMIT_MIN_BYTES ? share : LIMIT_MIN_BYTES;
}

static void release(void *cached)
{
    struct cached_tree *c = cached;
    if (--c->refs == 0) {
        arena_destroy(c->arena);
    }
}

static void evict(struct cached_tree **link)
{
    struct cached_tree *c = *link;
    *link = c->next;
    release(c);
}

/* A hit moves to the front, since the rows of a write ask for the same tree one after another. */
const struct vector_tree *centroid_cache_find(struct cached_tree **cache, uint64_t hash,
                                              struct arena *user)
{
    for (struct cached_tree **link = cache; *link != NULL; link = &(*link)->next) {
        struct cached_tree *c = *link;
        if (c->hash == hash) {
            *link = c->next;
            c->next = *cache;
            *cache = c;
            c->refs++;
            arena_on_free(user, release, c);
            return c->tree;
        }
    }
    return NULL;
}

void centroid_cache_add(struct cached_tree **cache, struct loop *l, size_t limit, uint64_t hash,
                        struct arena *memory, const struct vector_tree *tree)
{
    struct cached_tree *fresh = ARENA_NEW(memory, struct cached_tree);
    size_t bytes = arena_used(memory), count = 0;
    for (const struct cached_tree *c = *cache; c != NULL; c = c->next) {
        bytes += arena_used(c->arena);
        count++;
    }
    for (; bytes > limit && *cache != NULL; count--) {
        struct cached_tree **link = cache;
        for (uint64_t n = loop_random_below(l, count); n > 0 && (*link)->next != NULL; n--) {
            link = &(*link)->next;
        }
        bytes -= arena_used((*link)->arena);
        evict(link);
    }
    *fresh = (struct cached_tree){
        .next = *cache, .hash = hash, .refs = 1, .arena = memory, .tree = tree};
    *cache = fresh;
}

void centroid_cache_clear(struct cached_tree **cache)
{
    while (*cache != NULL) {
        evict(cache);
    }
}

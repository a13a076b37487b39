/* See invalidations.h. */
#include "invalidations.h"

#include "api/pb.h"
#include "base/buf.h"
#include "base/list.h"
#include "base/mem.h"
#include "keymap.h"

#include <uthash.h>

struct counted_key {
    struct keymap_node node;
    struct keymap *map;
    size_t count;
    uint8_t bytes[];
};

struct writer {
    UT_hash_handle hh; /* until it is released */
    uint64_t id, index;
    struct list link; /* from then on */
    struct buf keys;  /* pointers to the struct counted_key in which it is counted */
};

struct invalidations {
    struct keymap keys;
    struct keymap tables, whole_tables; /* by id: those with any invalidation; of all their keys */
    struct writer *writers;
    struct list released;
    size_t count;
};

struct invalidations *invalidations_create(void)
{
    struct invalidations *s = MEM_NEW(struct invalidations);
    keymap_init(&s->keys);
    keymap_init(&s->tables);
    keymap_init(&s->whole_tables);
    list_head_init(&s->released);
    return s;
}

void invalidations_destroy(struct invalidations *s)
{
    if (s == NULL) {
        return;
    }
    while (s->writers != NULL) {
        invalidations_release(s, s->writers->id, UINT64_MAX);
    }
    invalidations_drop_applied(s, UINT64_MAX);
    mem_free(s);
}

size_t invalidations_count(const struct invalidations *s)
{
    return s->count;
}

static struct writer *find_writer(const struct invalidations *s, uint64_t id)
{
    struct writer *w = NULL;
    HASH_FIND(hh, s->writers, &id, sizeof(id), w);
    return w;
}

static void count_key(struct invalidations *s, struct writer *w, struct keymap *map,
                      struct slice key)
{
    struct keymap_node *node = keymap_find(map, key);
    struct counted_key *k = node != NULL ? CONTAINER_OF(node, struct counted_key, node) : NULL;
    if (k == NULL) {
        k = mem_zalloc(sizeof(*k) + key.len);
        memcpy(k->bytes, key.data, key.len);
        k->node.key = slice_make(k->bytes, key.len);
        k->map = map;
        keymap_insert(map, &k->node);
    }
    k->count++;
    s->count++;
    buf_put(&w->keys, (const void *)&k, sizeof(struct counted_key *));
}

static bool has_counted(const struct writer *w, const struct keymap_node *node)
{
    struct counted_key *const *keys = (struct counted_key *const *)(void *)w->keys.data;
    for (size_t i = w->keys.len / sizeof(struct counted_key *); node != NULL && i > 0; i--) {
        if (&keys[i - 1]->node == node) {
            return true;
        }
    }
    return false;
}

/* A large transaction names its table again with each request, which must not add up. */
static void count_table(struct invalidations *s, struct writer *w, struct keymap *map,
                        uint32_t table_id)
{
    struct slice id = slice_make(&table_id, sizeof(table_id));
    if (!has_counted(w, keymap_find(map, id))) {
        count_key(s, w, map, id);
    }
}

void invalidations_add(struct invalidations *s, const Sherd__V1__LeaseUpdate *u)
{
    struct writer *w = find_writer(s, u->writer);
    if (w == NULL) {
        w = MEM_NEW(struct writer);
        w->id = u->writer;
        HASH_ADD(hh, s->writers, id, sizeof(w->id), w);
    }
    count_table(s, w, &s->tables, u->table_id);
    if (u->n_keys == 0) {
        count_table(s, w, &s->whole_tables, u->table_id);
    }
    for (size_t i = 0; i < u->n_keys; i++) {
        count_key(s, w, &s->keys, pb_slice(u->keys[i]));
    }
}

void invalidations_release(struct invalidations *s, uint64_t writer, uint64_t index)
{
    struct writer *w = find_writer(s, writer);
    if (w != NULL) {
        HASH_DEL(s->writers, w);
        w->index = index;
        list_push_back(&s->released, &w->link);
    }
}

static void drop_writer(struct invalidations *s, struct writer *w)
{
    struct counted_key **keys = (struct counted_key **)(void *)w->keys.data;
    for (size_t i = 0; i < w->keys.len / sizeof(struct counted_key *); i++) {
        s->count--;
        if (--keys[i]->count == 0) {
            keymap_erase(keys[i]->map, &keys[i]->node);
            mem_free(keys[i]);
        }
    }
    buf_deinit(&w->keys);
    mem_free(w);
}

void invalidations_drop_applied(struct invalidations *s, uint64_t applied_index)
{
    while (!list_is_empty(&s->released) &&
           LIST_ITEM(s->released.next, struct writer, link)->index <= applied_index) {
        drop_writer(s, LIST_ITEM(list_pop_front(&s->released), struct writer, link));
    }
}

static bool has_table(const struct keymap *map, uint32_t table_id)
{
    return keymap_find(map, slice_make(&table_id, sizeof(table_id))) != NULL;
}

bool invalidations_meet_table(const struct invalidations *s, uint32_t table_id)
{
    return has_table(&s->tables, table_id);
}

bool invalidations_meet_span(const struct invalidations *s, uint32_t table_id,
                             const struct key_span *span)
{
    if (has_table(&s->whole_tables, table_id)) {
        return true;
    }
    const struct keymap_node *next = keymap_at_or_above(&s->keys, span->start);
    if (next == NULL || span->is_point) {
        return next != NULL && slice_eq(next->key, span->start);
    }
    return span->end.len == 0 || slice_cmp(next->key, span->end) < 0;
}

/* See store_map.h. */
#include "store_map.h"

#include "base/mem.h"

#include <pthread.h>

enum {
    WORDS = 3, /* of a key that a hull keeps */
    HULLS_MAX = 4096,
};

struct point { /* the first bytes of a key, filled with zeros: never out of order */
    uint64_t word[WORDS];
};

struct store_hull {
    struct point low, high;
};

struct store_map {
    pthread_mutex_t hulls_mutex;
    struct store_hulls filling, full;
};

/* ---- hulls ---- */

static inline uint64_t word_at(struct slice key, size_t at)
{
    uint64_t word = 0;
    if (at + 8 <= key.len) {
        return get_u64(key.data + at);
    }
    if (at < key.len && key.len >= 8) {
        return get_u64(key.data + key.len - 8) << 8 * (at + 8 - key.len);
    }
    for (size_t i = at; i < key.len; i++) {
        word |= (uint64_t)key.data[i] << (56 - 8 * (i - at));
    }
    return word;
}

static inline struct point point_of(struct slice key)
{
    return (struct point){{word_at(key, 0), word_at(key, 8), word_at(key, 16)}};
}

static bool is_below(const struct point *a, const struct point *b)
{
    int i = 0;
    while (i < WORDS - 1 && a->word[i] == b->word[i]) {
        i++;
    }
    return a->word[i] < b->word[i];
}

/* By nine bytes, which in the state store name an index of a table. */
static bool is_alike(const struct point *a, const struct point *b)
{
    return a->word[0] == b->word[0] && a->word[1] >> 56 == b->word[1] >> 56;
}

/* The place of the hull that is alike, or where it belongs. */
static size_t place_of(const struct store_hulls *hs, const struct point *p)
{
    size_t from = 0, to = hs->count;
    for (size_t i = hs->last; from < to; i = (from + to) / 2) {
        if (is_alike(&hs->at[i].low, p)) {
            return i;
        }
        if (is_below(&hs->at[i].low, p)) {
            from = i + 1;
        } else {
            to = i;
        }
    }
    return from;
}

static void widen(struct store_hulls *hs, const struct point *low, const struct point *high)
{
    size_t i = place_of(hs, low);
    if (i == hs->count || !is_alike(&hs->at[i].low, low)) {
        if (hs->count == HULLS_MAX) {
            hs->is_all = true;
            return;
        }
        if (hs->count == hs->capacity) {
            hs->capacity = hs->capacity != 0 ? 2 * hs->capacity : 16;
            hs->at = mem_realloc(hs->at, hs->capacity * sizeof *hs->at);
        }
        memmove(hs->at + i + 1, hs->at + i, (hs->count++ - i) * sizeof *hs->at);
        hs->at[i] = (struct store_hull){*low, *high};
    }
    if (is_below(low, &hs->at[i].low)) {
        hs->at[i].low = *low;
    }
    if (is_below(&hs->at[i].high, high)) {
        hs->at[i].high = *high;
    }
    hs->last = i;
}

static void widen_by_all(struct store_hulls *hs, const struct store_hulls *by)
{
    hs->is_all |= by->is_all;
    for (size_t i = 0; i < by->count; i++) {
        widen(hs, &by->at[i].low, &by->at[i].high);
    }
}

void store_hulls_add(struct store_hulls *hs, struct slice key)
{
    struct point p = point_of(key);
    struct point *high = hs->count > 0 ? &hs->at[hs->last].high : NULL;
    if (high != NULL && is_alike(high, &p) && !is_below(&p, high)) { /* as in a load */
        high->word[1] = p.word[1]; /* as a whole it would be read before it has been stored */
        high->word[2] = p.word[2];
    } else {
        widen(hs, &p, &p);
    }
}

void store_hulls_clear(struct store_hulls *hs)
{
    *hs = (struct store_hulls){.at = hs->at, .capacity = hs->capacity};
}

void store_hulls_deinit(struct store_hulls *hs)
{
    mem_free(hs->at);
}

static void lower(struct buf *end, struct slice to)
{
    if (slice_cmp(to, buf_slice(end)) < 0) {
        buf_clear(end);
        buf_put_slice(end, to);
    }
}

static void end_before_hulls(const struct store_hulls *hs, struct slice start, struct buf *end)
{
    struct point p = point_of(start);
    size_t i = place_of(hs, &p);
    i += i < hs->count && is_below(&hs->at[i].high, &p);
    if (hs->is_all) {
        buf_clear(end);
    } else if (i < hs->count) {
        uint8_t bytes[8 * WORDS];
        size_t len = sizeof bytes;
        for (size_t w = 0; w < WORDS; w++) {
            set_u64(bytes + 8 * w, hs->at[i].low.word[w]);
        }
        while (len > 0 && bytes[len - 1] == 0) { /* the key may have been shorter */
            len--;
        }
        lower(end, slice_make(bytes, len));
    }
}

void store_map_written(struct store_map *m, const struct store_hulls *keys)
{
    pthread_mutex_lock(&m->hulls_mutex);
    widen_by_all(&m->filling, keys);
    pthread_mutex_unlock(&m->hulls_mutex);
}

void store_map_memtable_full(struct store_map *m)
{
    pthread_mutex_lock(&m->hulls_mutex);
    widen_by_all(&m->full, &m->filling);
    store_hulls_clear(&m->filling);
    pthread_mutex_unlock(&m->hulls_mutex);
}

void store_map_memtable_gone(struct store_map *m)
{
    pthread_mutex_lock(&m->hulls_mutex);
    store_hulls_clear(&m->full);
    pthread_mutex_unlock(&m->hulls_mutex);
}

void store_map_end_before_memtables(struct store_map *m, struct slice start, struct buf *end)
{
    pthread_mutex_lock(&m->hulls_mutex);
    end_before_hulls(&m->filling, start, end);
    end_before_hulls(&m->full, start, end);
    pthread_mutex_unlock(&m->hulls_mutex);
}

/* ---- life ---- */

struct store_map *store_map_create(void)
{
    struct store_map *m = MEM_NEW(struct store_map);
    pthread_mutex_init(&m->hulls_mutex, NULL);
    return m;
}

void store_map_destroy(struct store_map *m)
{
    store_hulls_deinit(&m->filling);
    store_hulls_deinit(&m->full);
    pthread_mutex_destroy(&m->hulls_mutex);
    mem_free(m);
}

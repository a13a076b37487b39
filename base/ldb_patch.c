/*
 * Five functions of LevelDB that no option reaches. cmake/leveldb.cmake has the linker put these in
 * their place. Only ldb_find() looks into objects of the library. The files stay plain LevelDB's.
 */
#include "ldb_patch.h"

#include "base/check.h"
#include "store_table.h"

#include <endian.h>
#include <isa-l/crc.h>

enum {
    CRC_STEP_BYTES = 1 << 30,
    LEVELS = 12,
    GAPS = 2,
    MISSES_A_CHARGE = 512,
    FAMILY_BYTES = 11, /* in the state store: space, table, index and bucket */
    FAMILY_KEYS = 1024,
};

uint32_t ldb_crc(uint32_t crc, const uint8_t *data, size_t len)
{
    for (size_t at = 0; at < len; at += CRC_STEP_BYTES) {
        int step = len - at < CRC_STEP_BYTES ? (int)(len - at) : CRC_STEP_BYTES;
        crc = ~crc32_iscsi((uint8_t *)(uintptr_t)(data + at), step, ~crc);
    }
    return crc;
}

/* ---- order, for which the library makes three calls ---- */

static inline uint64_t word(const uint8_t *p)
{
    uint64_t w;
    memcpy(&w, p, sizeof(w));
    return w;
}

static int compare_tails(struct slice a, struct slice b)
{
    a.len -= STORE_KEY_TAG;
    b.len -= STORE_KEY_TAG;
    uint64_t x = le64toh(word(a.data + a.len)), y = le64toh(word(b.data + b.len));
    int order = slice_cmp(a, b);
    return order != 0 ? order : (x < y) - (x > y);
}

/* By their bytes; of equal ones the later write first. A word may reach into the tag. */
static inline int compare(struct slice a, struct slice b)
{
    size_t len = (a.len < b.len ? a.len : b.len) - STORE_KEY_TAG;
    for (size_t at = 0; at < len; at += 8) {
        uint64_t x = be64toh(word(a.data + at)), y = be64toh(word(b.data + at));
        if (x != y && at + (size_t)__builtin_clzll(x ^ y) / 8 < len) {
            return x < y ? -1 : 1;
        }
    }
    return compare_tails(a, b);
}

int ldb_compare_keys(const void *self, const struct slice *a, const struct slice *b)
{
    (void)self;
    return compare(*a, *b);
}

/* ---- a memtable's skip list: the library searches it from the top for each of a load's rising keys ---- */

struct ldb_node {
    const uint8_t *record; /* NULL in the head, which has all levels */
    struct ldb_node *next[];
};

struct ldb_list {
    const void *comparator[2], *arena;
    struct ldb_node *head;
};

/* The nodes that were around a key. Others may have come between them since; none ever goes. */
struct gap {
    struct ldb_node *before[LEVELS], *after[LEVELS];
};

static _Thread_local struct {
    bool is_on;
    unsigned count;
    struct gap gaps[GAPS]; /* of its last puts: an update writes a row and its history in turn */
    const struct gap *newest;
} writing;

void ldb_write_begins(void)
{
    writing.is_on = true;
}

void ldb_write_ends(void)
{
    writing.is_on = false;
    writing.count = 0;
}

static inline struct slice key_of(const uint8_t *record)
{
    size_t len = *record & 0x7Fu;
    for (int shift = 7; *record++ >= 0x80; shift += 7) {
        len |= (size_t)(*record & 0x7F) << shift;
    }
    return slice_make(record, len);
}

/* Along one level from x, which is below the key. `limit` is not, and is on that level or NULL. */
static inline void walk(struct gap *g, int level, struct ldb_node *x, const struct ldb_node *limit,
                        struct slice key)
{
    struct ldb_node *next;
    while ((next = __atomic_load_n(&x->next[level], __ATOMIC_ACQUIRE)) != limit &&
           compare(key_of(next->record), key) < 0) {
        x = next;
    }
    g->before[level] = x;
    g->after[level] = next;
}

static void find_from_top(struct gap *g, const struct ldb_list *list, struct slice key)
{
    ASSERT(list->head->record == NULL);
    walk(g, LEVELS - 1, list->head, NULL, key);
    for (int level = LEVELS - 2; level >= 0; level--) {
        walk(g, level, g->before[level + 1], g->after[level + 1], key);
    }
}

/* Only just behind the last put there, so that no level has more than a step to go. */
static bool find_in_gap(struct gap *g, struct slice key)
{
    struct ldb_node *last = g->before[0]->next[0], *after = g->after[0];
    if (last->next[0] != after || compare(key_of(last->record), key) >= 0 ||
        (after != NULL && compare(key_of(after->record), key) < 0)) {
        return false;
    }
    if (g == writing.newest) { /* nothing but `last` has come, and most nodes have one level */
        for (int level = 0; level < LEVELS && g->before[level]->next[level] == last; level++) {
            g->before[level] = last;
        }
        return true;
    }
    for (int level = 0; level < LEVELS; level++) {
        struct ldb_node *x = g->before[level];
        walk(g, level, x->next[level] == last ? last : x, g->after[level], key);
    }
    return true;
}

struct ldb_node *ldb_find(const struct ldb_list *list, const uint8_t *const *record,
                          struct ldb_node **out_before)
{
    struct slice key = key_of(*record);
    struct gap own, *g = NULL;
    bool remembers = out_before != NULL && writing.is_on;
    for (unsigned i = 1; remembers && i <= writing.count && i <= GAPS && g == NULL; i++) {
        struct gap *known = &writing.gaps[(writing.count - i) % GAPS];
        g = find_in_gap(known, key) ? known : NULL;
    }
    if (g == NULL) {
        g = remembers ? &writing.gaps[writing.count++ % GAPS] : &own;
        find_from_top(g, list, key);
    }
    if (remembers) {
        writing.newest = g;
    }
    if (out_before != NULL) {
        memcpy(out_before, g->before, sizeof(g->before));
    }
    return g->after[0];
}

/* ---- filters: the library divides six times for a key, a quarter of the time that a table takes ---- */

size_t ldb_filter_bytes(size_t count)
{
    size_t bytes = (count * LDB_FILTER_BITS + 7) / 8;
    return (bytes > 8 ? bytes : 8) + 1;
}

void ldb_filter_fill(const struct slice *keys, size_t count, uint8_t *out)
{
    enum { PROBES = 6 };
    uint64_t bits = 8 * (ldb_filter_bytes(count) - 1), inverse = UINT64_MAX / bits + 1;
    out[bits / 8] = PROBES;
    for (size_t i = 0; i < count; i++) {
        uint32_t hash = ldb_own_hash(keys[i].data, keys[i].len, 0xbc9f1d34);
        uint32_t stride = hash >> 17 | hash << 15;
        for (int probe = 0; probe < PROBES; probe++, hash += stride) {
            size_t bit =
                (size_t)((unsigned __int128)(inverse * hash) * bits >> 64); /* hash % bits */
            out[bit / 8] |= (uint8_t)(1 << bit % 8);
        }
    }
}

/* ---- compactions ---- */

/* The library compacts a file once some hundred lookups have gone past it, since each is a seek of a
 * hard disk. Here it is a look at a filter in memory, and a table under reads and updates was written
 * anew after each memtable. */
bool ldb_charge_miss(void *version, const void *lookup)
{
    static _Thread_local uint32_t draw;
    draw = draw * 1664525u + 1013904223u; /* a counter would always meet the same statement */
    return draw < UINT32_MAX / MISSES_A_CHARGE && ldb_own_charge_miss(version, lookup);
}

/* A file ends where a large index or bucket ends. One that reached over the gap behind it would be
 * in the way of all rows that are appended there, whose files could else just move down. */
bool ldb_ends_file(void *compaction, const struct slice *key)
{
    static _Thread_local uint8_t family[FAMILY_BYTES];
    static _Thread_local size_t keys;
    bool ends = ldb_own_ends_file(compaction, key);
    if (key->len >= FAMILY_BYTES + STORE_KEY_TAG && memcmp(family, key->data, FAMILY_BYTES) == 0) {
        keys++;
        return ends;
    }
    ends |= keys >= FAMILY_KEYS;
    keys = 0;
    memcpy(family, key->data, key->len < FAMILY_BYTES ? key->len : FAMILY_BYTES);
    return ends;
}

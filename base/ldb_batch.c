/*
 * See ldb_batch.h. This is the only file that looks into objects of the library.
 *
 *   record of a memtable   key with its tag: bytes | value bytes
 */
#include "ldb_batch.h"

#include "base/check.h"
#include "ldb_key.h"
#include "ldb_patch.h"

enum {
    KEPT_BYTES = 2 << 20, /* of a batch that is cleared */
    LEVELS = 12,
    FINGERS = 2, /* an update writes a row and its history in turn */
};

/* ---- batches ---- */

void ldb_changes_deinit(struct ldb_changes *c)
{
    buf_deinit(&c->bytes);
    store_hulls_deinit(&c->keys);
}

void ldb_changes_clear(struct ldb_changes *c)
{
    if (c->bytes.cap > KEPT_BYTES) {
        buf_deinit(&c->bytes);
    }
    buf_clear(&c->bytes);
    c->count = 0;
    store_hulls_clear(&c->keys);
}

/* Returns where `more` bytes may follow the key. */
static inline uint8_t *begin_change(struct ldb_changes *c, uint8_t kind, struct slice key,
                                    size_t more)
{
    c->count++;
    store_hulls_add(&c->keys, key);
    buf_reserve(&c->bytes, 1 + VARINT_BYTES_MAX + key.len + more);
    uint8_t *at = c->bytes.data + c->bytes.len;
    *at++ = kind;
    return slice_copy(set_varint(at, key.len), key);
}

void ldb_changes_put(struct ldb_changes *c, struct slice key, struct slice value)
{
    uint8_t *at = begin_change(c, LDB_PUT, key, VARINT_BYTES_MAX + value.len);
    c->bytes.len = (size_t)(slice_copy(set_varint(at, value.len), value) - c->bytes.data);
}

void ldb_changes_delete(struct ldb_changes *c, struct slice key)
{
    const uint8_t *end = begin_change(c, LDB_DELETE, key, 0);
    c->bytes.len = (size_t)(end - c->bytes.data);
}

void ldb_changes_head(const struct ldb_changes *c, uint8_t out[LDB_BATCH_HEAD])
{
    uint32_t count = htole32(c->count);
    memset(out, 0, LDB_BATCH_HEAD);
    memcpy(out + 8, &count, sizeof(count));
}

struct change {
    uint8_t kind;
    struct slice key, value;
};

static inline __attribute__((always_inline)) bool read_change(struct reader *r, struct change *out)
{
    out->kind = read_u8(r);
    out->key = read_bytes(r);
    out->value = out->kind == LDB_PUT ? read_bytes(r) : slice_make(NULL, 0);
    return reader_ok(r) && out->kind <= LDB_PUT;
}

void ldb_changes_walk(const struct ldb_changes *c, ldb_change_fn fn, void *ctx)
{
    struct reader r;
    struct change x;
    reader_init(&r, buf_slice(&c->bytes));
    for (uint32_t i = 0; i < c->count; i++) {
        bool is_whole = read_change(&r, &x);
        ASSERT(is_whole);
        fn(ctx, x.key, x.kind == LDB_PUT ? &x.value : NULL);
    }
}

/* ---- a memtable's skip list ---- */

struct ldb_node {
    const uint8_t *record; /* NULL in the head, which has all levels */
    struct ldb_node *next[];
};

struct ldb_list {
    const void *comparator[2];
    struct ldb_arena *arena;
    struct ldb_node *head;
    int levels; /* in use; atomic */
};

struct ldb_memtable {
    const void *comparator[2];
    int references;
    void *arena[6];
    struct ldb_list list;
};

/* On each level a node below the key that was put last. Others may have come behind them since. */
struct finger {
    struct ldb_node *before[LEVELS];
};

static inline struct slice key_of(const uint8_t *record)
{
    size_t len = *record & 0x7Fu;
    for (int shift = 7; *record++ >= 0x80; shift += 7) {
        len |= (size_t)(*record & 0x7F) << shift;
    }
    return slice_make(record, len);
}

static inline bool is_below(const struct ldb_node *x, struct slice key)
{
    return ldb_compare(key_of(x->record), key) < 0;
}

/* Moves *io_x along one level to the last node below the key, and returns the one behind it. `limit`
 * is known not to be below. */
static inline struct ldb_node *walk(struct ldb_node **io_x, int level, const struct ldb_node *limit,
                                    struct slice key)
{
    struct ldb_node *next;
    while ((next = __atomic_load_n(&(*io_x)->next[level], __ATOMIC_ACQUIRE)) != NULL &&
           next != limit && is_below(next, key)) {
        *io_x = next;
    }
    return next;
}

static struct ldb_node *find_from_top(const struct ldb_list *list, struct slice key,
                                      struct ldb_node **out_before)
{
    struct ldb_node *x = list->head, *next = NULL;
    for (int level = LEVELS - 1; level >= 0; level--) {
        next = walk(&x, level, next, key);
        out_before[level] = x;
    }
    return next;
}

struct ldb_node *ldb_find(const struct ldb_list *list, const uint8_t *const *record,
                          struct ldb_node **out_before)
{
    struct finger unused;
    return find_from_top(list, key_of(*record), out_before != NULL ? out_before : unused.before);
}

static inline bool is_just_behind(const struct finger *f, struct slice key)
{
    const struct ldb_node *last = f->before[0];
    return is_below(last, key) && (last->next[0] == NULL || !is_below(last->next[0], key));
}

/* Every fourth node reaches a level higher. Multiples of the golden ratio spread evenly. */
static inline int height_of(uint64_t sequence)
{
    int height = 1 + __builtin_clzll(sequence * 0x9E3779B97F4A7C15u | 1) / 2;
    return height < LEVELS ? height : LEVELS;
}

static inline struct ldb_node *make_node(struct ldb_list *list, int height, uint64_t sequence,
                                         const struct change *x)
{
    size_t links = sizeof(struct ldb_node) + (size_t)height * sizeof(struct ldb_node *);
    size_t key_len = x->key.len + STORE_KEY_TAG;
    size_t size =
        links + varint_bytes(key_len) + key_len + varint_bytes(x->value.len) + x->value.len;
    struct ldb_node *n = ldb_own_allocate(list->arena, size);
    uint8_t *at = (uint8_t *)n + links;
    uint64_t tag = htole64(sequence << 8 | x->kind);
    n->record = at;
    at = slice_copy(set_varint(at, key_len), x->key);
    memcpy(at, &tag, sizeof(tag));
    slice_copy(set_varint(at + sizeof(tag), x->value.len), x->value);
    return n;
}

/* The finger's lowest node is the one before it. */
static inline void link_node(struct ldb_list *list, struct finger *f, struct ldb_node *n,
                             int height)
{
    if (height > list->levels) {
        __atomic_store_n(&list->levels, height, __ATOMIC_RELAXED);
    }
    for (int level = 0; level < height; level++) {
        n->next[level] = level == 0 ? f->before[0]->next[0]
                                    : walk(&f->before[level], level, NULL, key_of(n->record));
        __atomic_store_n(&f->before[level]->next[level], n, __ATOMIC_RELEASE);
        f->before[level] = n;
    }
}

bool ldb_memtable_insert(struct ldb_memtable *m, struct slice batch)
{
    struct ldb_list *list = &m->list;
    ASSERT((void *)list->arena == m->arena && list->head->record == NULL); /* the layout is this */
    if (batch.len < LDB_BATCH_HEAD) {
        return false;
    }
    uint64_t sequence = le64toh(ldb_word(batch.data));
    uint64_t end = sequence + (le64toh(ldb_word(batch.data + 4)) >> 32);
    struct reader r = {.pos = batch.data + LDB_BATCH_HEAD, .end = batch.data + batch.len};
    struct finger fingers[FINGERS];
    struct change x;
    for (unsigned made = 0; sequence < end && read_change(&r, &x); sequence++) {
        int height = height_of(sequence);
        struct ldb_node *n = make_node(list, height, sequence, &x);
        struct slice key = key_of(n->record);
        struct finger *f = NULL;
        for (unsigned i = 1; i <= made && i <= FINGERS && f == NULL; i++) {
            f = &fingers[(made - i) % FINGERS];
            f = is_just_behind(f, key) ? f : NULL;
        }
        if (f == NULL) {
            f = &fingers[made++ % FINGERS];
            find_from_top(list, key, f->before);
        }
        link_node(list, f, n, height);
    }
    return sequence == end && reader_left(&r) == 0;
}

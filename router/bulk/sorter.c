/*
 * See sorter.h. A record, in memory and in the file:
 *
 *   lengths of (group | key), value and note: 3 x u32 | group u32 | key | value | note
 *
 * Keys of an index share long heads and have few bytes that differ. So memory is sorted by radix:
 * eight bytes at a time are kept beside the pointer, and a byte that all share costs no pass.
 */
#include "sorter.h"

#include "base/arena.h"
#include "base/buf.h"
#include "base/check.h"
#include "base/long_bytes.h"
#include "base/mem.h"
#include "base/temp.h"
#include "base/turn.h"

enum {
    HEAD = 12,
    MEMORY_BYTES = 16 << 20,
    CHUNK_BYTES = 128 << 10, /* of a stretch, in memory while it is merged */
    ENOUGH_BYTES = 512 << 20,
    FEW = 24,          /* sorted by insertion */
    ASIDE_FROM = 16384 /* so many are sorted beside the loop */
};

struct slot {
    uint64_t digits;
    const uint8_t *record;
};

struct stretch {
    size_t next, end;    /* its chunks that are not read yet */
    struct slice unread; /* of the current one */
    uint8_t *bytes;
    size_t largest; /* of its chunks: a long record is not cut */
};

struct sorter {
    struct account *owner; /* of the file; NULL: there will be none */
    struct arena *records;
    struct slot *slots;
    size_t count, cap, given;
    bool is_mixed; /* the slots are not in order */
    bool is_reading;
    struct temp_file *file;
    uint64_t file_bytes;
    size_t merge_bytes; /* what merging will hold: a chunk of each stretch */
    struct temp_extent *chunks;
    size_t nchunks;
    struct stretch *stretches;
    size_t nstretches;
    struct buf last; /* the key written last */
    struct stretch **heap;
    size_t nheap;
    struct sorted item;
};

static struct slice key_of(const uint8_t *record)
{
    return slice_make(record + HEAD, get_u32(record));
}

static size_t size_of(const uint8_t *record)
{
    return (size_t)HEAD + get_u32(record) + get_u32(record + 4) + get_u32(record + 8);
}

struct sorter *sorter_create(void)
{
    struct sorter *s = MEM_NEW(struct sorter);
    s->owner = temp_owner();
    s->records = arena_create(0);
    return s;
}

static void clear(struct sorter *s)
{
    temp_file_destroy(s->file);
    buf_deinit(&s->last);
    mem_free(s->slots);
    mem_free(s->chunks);
    mem_free(s->stretches);
    arena_reset(s->records);
    *s = (struct sorter){.owner = s->owner, .records = s->records};
}

void sorter_destroy(struct sorter *s)
{
    if (s != NULL) {
        clear(s);
        arena_destroy(s->records);
        mem_free(s);
    }
}

/* ---- in memory ---- */

/* Seven bytes of the key, and how many it has from there on: 8 for more than these. */
static uint64_t digits_at(struct slice key, size_t depth)
{
    size_t left = key.len - depth;
    if (left >= 8) {
        return (get_u64(key.data + depth) & ~(uint64_t)0xFF) | 8;
    }
    uint8_t bytes[8] = {0};
    memcpy(bytes, key.data + depth, left);
    return get_u64(bytes) | left;
}

static void sort_few(struct slot *v, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        struct slot x = v[i];
        size_t k = i;
        for (; k > 0 && slice_cmp(key_of(v[k - 1].record), key_of(x.record)) > 0; k--) {
            v[k] = v[k - 1];
        }
        v[k] = x;
    }
}

static void sort_digits(struct slot *v, struct slot *spare, size_t n, size_t depth)
{
    uint64_t differs = 0;
    bool is_mixed = false;
    for (size_t i = 0; i < n; i++) {
        v[i].digits = digits_at(key_of(v[i].record), depth);
        differs |= v[i].digits ^ v[0].digits;
        is_mixed |= i > 0 && v[i].digits < v[i - 1].digits;
    }
    struct slot *from = v, *to = spare;
    for (int shift = 0; is_mixed && shift < 64; shift += 8) {
        if ((differs >> shift & 0xFF) == 0) {
            continue;
        }
        size_t at[257] = {0};
        for (size_t i = 0; i < n; i++) {
            at[(from[i].digits >> shift & 0xFF) + 1]++;
        }
        for (int d = 1; d < 256; d++) {
            at[d] += at[d - 1];
        }
        for (size_t i = 0; i < n; i++) {
            to[at[from[i].digits >> shift & 0xFF]++] = from[i];
        }
        struct slot *filled = to;
        to = from;
        from = filled;
    }
    if (from != v) {
        memcpy(v, from, n * sizeof(*v));
    }
}

/* The keys are equal before `depth`. It calls itself for at most half of them, so not deeply. */
static void sort_from(struct slot *v, struct slot *spare, size_t n, size_t depth)
{
    while (n > FEW) {
        sort_digits(v, spare, n, depth);
        depth += 7;
        size_t most_at = 0, most = 0;
        for (size_t first = 0, end = 0; first < n; first = end) {
            while (end < n && v[end].digits == v[first].digits) {
                end++;
            }
            if ((v[first].digits & 0xFF) < 8) {
                continue;
            }
            if (end - first > n / 2) {
                most_at = first;
                most = end - first;
            } else {
                sort_from(v + first, spare, end - first, depth);
            }
        }
        v += most_at;
        n = most;
    }
    sort_few(v, n);
}

static void sort_all(void *arg)
{
    struct sorter *s = arg;
    sort_from(s->slots, s->slots + s->cap, s->count, 0);
}

static struct status *sort(struct sorter *s)
{
    if (!s->is_mixed) {
        return NULL;
    }
    s->is_mixed = false;
    if (s->count >= ASIDE_FROM) {
        return turn_aside(sort_all, s);
    }
    sort_all(s);
    return NULL;
}

/* ---- the file ---- */

/* Room for one more in an array that doubles. */
static void *one_more(void *array, size_t count, size_t size)
{
    return (count & (count - 1)) != 0 ? array : mem_realloc(array, (count * 2 + 1) * size);
}

static struct status *write_chunk(struct fiber *f, struct sorter *s, struct buf *chunk)
{
    s->chunks = one_more(s->chunks, s->nchunks, sizeof(*s->chunks));
    TRY(temp_file_append(f, s->file, buf_slice(chunk), &s->chunks[s->nchunks]));
    struct stretch *x = &s->stretches[s->nstretches - 1];
    x->end = ++s->nchunks;
    if (chunk->len > x->largest) {
        s->merge_bytes += chunk->len - x->largest;
        x->largest = chunk->len;
    }
    s->file_bytes += chunk->len;
    buf_clear(chunk);
    return NULL;
}

static struct status *write_stretch(struct fiber *f, struct sorter *s)
{
    TRY(sort(s));
    s->file = s->file != NULL ? s->file : temp_file_create(s->owner);
    if (s->nstretches == 0 || slice_cmp(key_of(s->slots[0].record), buf_slice(&s->last)) < 0) {
        s->stretches = one_more(s->stretches, s->nstretches, sizeof(*s->stretches));
        s->stretches[s->nstretches++] = (struct stretch){.next = s->nchunks};
    }
    struct buf chunk = {0};
    struct status *st = NULL;
    for (size_t i = 0; i < s->count && st == NULL; i++) {
        __builtin_prefetch(s->slots[i + 8 < s->count ? i + 8 : i].record);
        size_t size = size_of(s->slots[i].record);
        if (size >= LONG_BYTES && (st = long_reserve(f, &chunk, size)) != NULL) {
            break;
        }
        buf_put(&chunk, s->slots[i].record, size);
        if (chunk.len >= CHUNK_BYTES || i + 1 == s->count) {
            st = write_chunk(f, s, &chunk);
        }
    }
    buf_deinit(&chunk);
    buf_clear(&s->last);
    buf_put_slice(&s->last, key_of(s->slots[s->count - 1].record));
    s->count = 0;
    arena_reset(s->records);
    return st;
}

static size_t held_bytes(const struct sorter *s)
{
    return arena_used(s->records) + s->count * 2 * sizeof(struct slot);
}

static uint8_t *append(uint8_t *to, struct slice bytes)
{
    if (bytes.len > 0) {
        memcpy(to, bytes.data, bytes.len);
    }
    return to + bytes.len;
}

struct status *sorter_add(struct fiber *f, struct sorter *s, const struct sorted *item)
{
    ASSERT(!s->is_reading);
    size_t size = HEAD + 4 + item->key.len + item->value.len + item->note.len;
    if (s->count % 64 == 63 || size > 1024) {
        if (s->owner != NULL && s->count > 0 &&
            (held_bytes(s) >= MEMORY_BYTES || temp_is_due(s->owner, held_bytes(s)))) {
            TRY(write_stretch(f, s));
        }
        TRY(arena_reserve(s->records, size));
    }
    if (s->count == s->cap) {
        s->cap = s->cap * 2 + 16;
        s->slots = mem_realloc(s->slots, 2 * s->cap * sizeof(*s->slots)); /* as many to sort with */
    }
    uint8_t *record = arena_alloc(s->records, size);
    set_u32(record, (uint32_t)item->key.len + 4);
    set_u32(record + 4, (uint32_t)item->value.len);
    set_u32(record + 8, (uint32_t)item->note.len);
    set_u32(record + HEAD, item->group);
    uint8_t *value = append(record + HEAD + 4, item->key);
    TRY(turn_copy(value, item->value.data, item->value.len));
    append(value + item->value.len, item->note);
    if (!s->is_mixed && s->count > 0) {
        s->is_mixed = slice_cmp(key_of(s->slots[s->count - 1].record), key_of(record)) > 0;
    }
    s->slots[s->count++].record = record;
    return NULL;
}

bool sorter_has_enough(const struct sorter *s)
{
    if (s->owner == NULL) {
        return held_bytes(s) >= MEMORY_BYTES / 4;
    }
    return s->file_bytes >= ENOUGH_BYTES ||
           s->file_bytes + held_bytes(s) >= temp_limit(s->owner) / 4 ||
           s->merge_bytes >= temp_share(s->owner);
}

/* ---- reading ---- */

static struct status *read_chunk(struct fiber *f, struct sorter *s, struct stretch *x)
{
    const struct temp_extent *chunk = &s->chunks[x->next++];
    TRY(temp_file_read(f, s->file, chunk, x->bytes));
    x->unread = slice_make(x->bytes, chunk->size);
    return NULL;
}

static bool is_before(const struct stretch *x, const struct stretch *y)
{
    int order = slice_cmp(key_of(x->unread.data), key_of(y->unread.data));
    return order != 0 ? order < 0 : x < y;
}

static void sift_down(struct sorter *s, size_t at)
{
    struct stretch *x = s->heap[at];
    for (size_t child = 2 * at + 1; child < s->nheap; child = 2 * at + 1) {
        child += child + 1 < s->nheap && is_before(s->heap[child + 1], s->heap[child]);
        if (is_before(x, s->heap[child])) {
            break;
        }
        s->heap[at] = s->heap[child];
        at = child;
    }
    s->heap[at] = x;
}

static struct status *merge_begin(struct fiber *f, struct sorter *s)
{
    TRY(s->count > 0 ? write_stretch(f, s) : NULL);
    TRY(arena_reserve(s->records, s->merge_bytes));
    s->heap = ARENA_ARRAY(s->records, struct stretch *, s->nstretches);
    s->nheap = s->nstretches;
    for (size_t i = s->nheap; i-- > 0;) {
        s->heap[i] = &s->stretches[i];
        s->heap[i]->bytes = arena_alloc(s->records, s->heap[i]->largest);
        TRY(read_chunk(f, s, s->heap[i]));
        sift_down(s, i);
    }
    return NULL;
}

static struct status *merge_step(struct fiber *f, struct sorter *s)
{
    struct stretch *x = s->heap[0];
    size_t size = size_of(x->unread.data);
    x->unread = slice_make(x->unread.data + size, x->unread.len - size);
    if (x->unread.len == 0 && x->next == x->end) {
        s->heap[0] = s->heap[--s->nheap];
    } else if (x->unread.len == 0) {
        TRY(read_chunk(f, s, x));
    }
    sift_down(s, 0);
    return NULL;
}

struct status *sorter_next(struct fiber *f, struct sorter *s, const struct sorted **out)
{
    const uint8_t *record;
    if (s->file != NULL) {
        TRY(s->is_reading ? merge_step(f, s) : merge_begin(f, s));
        record = s->nheap > 0 ? s->heap[0]->unread.data : NULL;
    } else {
        TRY(sort(s));
        record = s->given < s->count ? s->slots[s->given++].record : NULL;
    }
    if (record == NULL) {
        clear(s);
        *out = NULL;
        return NULL;
    }
    struct sorted *x = &s->item;
    s->is_reading = true;
    x->group = get_u32(record + HEAD);
    x->key = slice_make(record + HEAD + 4, get_u32(record) - 4);
    x->value = slice_make(x->key.data + x->key.len, get_u32(record + 4));
    x->note = slice_make(x->value.data + x->value.len, get_u32(record + 8));
    *out = x;
    return NULL;
}

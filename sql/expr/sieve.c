/* See sql/sieve.h. */
#include "sql/sieve.h"

#include "types/value_equal.h"

enum {
    BLOOM_BYTES_A_KEY = 2,
    BITMAP_BYTES_A_KEY = 16, /* it may be larger: it is exact, and needs no hash */
    BITMAP_BYTES_FREE = 4096,
};

/* Only classes whose hash depends on neither the machine nor a library's tables. */
bool sieve_takes(type_oid type)
{
    enum value_class c = value_class_of(type);
    return value_class_is_integer(c) || c == VALUE_BYTES || c == VALUE_PADDED || c == VALUE_UUID;
}

static inline uint32_t bloom_bits(uint64_t hash)
{
    return 1u << (hash & 31) | 1u << (hash >> 5 & 31) | 1u << (hash >> 10 & 31);
}

static inline size_t bloom_offset(uint64_t hash, size_t size)
{
    return ((hash >> 32) * (size / 4) >> 32) * 4;
}

static inline uint64_t above_min(const struct sieve *s, int64_t v)
{
    return (uint64_t)v - (uint64_t)s->min;
}

/* False: the integers lie too far apart. */
static bool make_bitmap(struct arena *a, struct sieve *s, struct row *const *rows, size_t n,
                        int key)
{
    int64_t min = INT64_MAX, max = INT64_MIN;
    for (size_t i = 0; i < n; i++) {
        const struct datum *d = &rows[i]->v[key];
        min = !d->is_null && d->i < min ? d->i : min;
        max = !d->is_null && d->i > max ? d->i : max;
    }
    uint64_t last = (uint64_t)max - (uint64_t)min, size = last / 8 + 1, distinct = 0;
    if (min > max || size > SIEVE_BYTES_MAX || size > n * BITMAP_BYTES_A_KEY + BITMAP_BYTES_FREE) {
        return false;
    }
    *s = (struct sieve){.kind = SIEVE_RANGE, .min = min, .max = max};
    uint8_t *bits = arena_zalloc(a, size);
    for (size_t i = 0; i < n; i++) {
        uint64_t at = rows[i]->v[key].is_null ? 0 : above_min(s, rows[i]->v[key].i);
        distinct += (bits[at / 8] >> at % 8 & 1) == 0;
        bits[at / 8] |= (uint8_t)(1u << at % 8);
    }
    if (distinct <= last) {
        s->kind = SIEVE_BITMAP;
        s->bits = slice_make(bits, size);
    }
    return true;
}

struct sieve *sieve_make(struct arena *a, type_oid type, struct row *const *rows, size_t n, int key)
{
    struct sieve *s = ARENA_NEW(a, struct sieve);
    if (value_class_is_integer(value_class_of(type)) && make_bitmap(a, s, rows, n, key)) {
        return s;
    }
    size_t size = (n * BLOOM_BYTES_A_KEY / 4 + 4) * 4;
    size = size < SIEVE_BYTES_MAX ? size : SIEVE_BYTES_MAX;
    uint8_t *bits = arena_zalloc(a, size);
    for (size_t i = 0; i < n; i++) {
        if (!rows[i]->v[key].is_null) {
            uint64_t hash = type_hash(type, &rows[i]->v[key]);
            uint8_t *word = bits + bloom_offset(hash, size);
            set_u32(word, get_u32(word) | bloom_bits(hash));
        }
    }
    *s = (struct sieve){.kind = SIEVE_BLOOM, .bits = slice_make(bits, size)};
    return s;
}

static inline bool has_integer(const struct sieve *s, int64_t v)
{
    uint64_t at = above_min(s, v);
    return at <= above_min(s, s->max) &&
           (s->kind == SIEVE_RANGE || (s->bits.data[at / 8] >> at % 8 & 1) != 0);
}

static inline bool has_hash(const struct sieve *s, uint64_t hash)
{
    return (~get_u32(s->bits.data + bloom_offset(hash, s->bits.len)) & bloom_bits(hash)) == 0;
}

int sieve_narrow(const struct sieve *s, const struct batch *b, int *sel, int nsel)
{
    const struct sieve copy = *s; /* which no store to sel can change */
    const struct datum *values = b->cols[s->column];
    type_oid type = b->types[s->column];
    bool is_integer = value_class_is_integer(value_class_of(type));
    int kept = 0;
    for (int k = 0; k < nsel; k++) {
        const struct datum *d = &values[sel[k]];
        sel[kept] = sel[k];
        if (d->is_null) {
            continue;
        }
        kept += copy.kind != SIEVE_BLOOM
                    ? has_integer(&copy, d->i)
                    : has_hash(&copy, is_integer ? hash_u64((uint64_t)d->i) : type_hash(type, d));
    }
    return kept;
}

/* ---- bytes ---- */

void sieves_encode(struct buf *out, const struct sieve *list)
{
    uint64_t count = 0;
    for (const struct sieve *s = list; s != NULL; s = s->next) {
        count++;
    }
    buf_put_varint(out, count);
    for (const struct sieve *s = list; s != NULL; s = s->next) {
        buf_put_varint(out, (uint64_t)s->column);
        buf_put_u8(out, (uint8_t)s->kind);
        buf_put_u64(out, (uint64_t)s->min);
        buf_put_u64(out, (uint64_t)s->max);
        buf_put_bytes(out, s->bits);
    }
}

static bool is_sound(const struct sieve *s, type_oid type)
{
    if (s->kind == SIEVE_BLOOM) {
        return sieve_takes(type) && s->bits.len >= 4 && s->bits.len <= SIEVE_BYTES_MAX;
    }
    return value_class_is_integer(value_class_of(type)) && s->min <= s->max &&
           (s->kind == SIEVE_RANGE ||
            (s->kind == SIEVE_BITMAP && above_min(s, s->max) / 8 < s->bits.len));
}

struct status *sieves_decode(struct arena *a, struct reader *r, const type_oid *types, int ncolumns,
                             struct sieve **out)
{
    for (uint64_t count = read_varint(r); count > 0; count--, out = &(*out)->next) {
        struct sieve *s = *out = ARENA_NEW(a, struct sieve);
        uint64_t column = read_varint(r);
        s->kind = (enum sieve_kind)read_u8(r);
        s->min = (int64_t)read_u64(r);
        s->max = (int64_t)read_u64(r);
        s->bits = read_bytes(r);
        if (!reader_ok(r) || count > SIEVES_MAX || column >= (uint64_t)ncolumns ||
            !is_sound(s, types[column])) {
            return status_new(CORRUPT, "fragment: a bad sieve");
        }
        s->column = (int)column;
    }
    return NULL;
}

/*
 * A growable byte buffer, and a bounds-checked reader: how everything on disk and wire is written
 * and read. Integers are big-endian or varint, byte by byte; a struct is never cast onto bytes.
 *
 * The reader is sticky: after the first read past the end every further read returns zero and
 * reader_ok() is false, so a decoder checks once at the end (and before it trusts a count).
 */
#ifndef BASE_BUF_H
#define BASE_BUF_H

#include "base/slice.h"
#include "base/status.h"

struct buf {
    uint8_t *data;
    size_t len;
    size_t cap;
};

/* A zeroed struct buf is an empty one. */
void buf_init(struct buf *b);
void buf_deinit(struct buf *b);
void buf_put_cstr(struct buf *b, const char *s); /* bytes + NUL */
void buf_put_decimal(struct buf *b, uint64_t n);
void buf_printf(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static inline struct slice buf_slice(const struct buf *b)
{
    return slice_make(b->data, b->len);
}
/* Hands the memory to the caller (mem_free) and leaves the buffer empty. */
[[nodiscard]] uint8_t *buf_take(struct buf *b, size_t *out_len);

static inline uint16_t get_u16(const uint8_t *p)
{
    return (uint16_t)((p[0] << 8) | p[1]);
}
static inline uint32_t get_u32(const uint8_t *p)
{
    return ((uint32_t)p[0] << 24) | ((uint32_t)p[1] << 16) | ((uint32_t)p[2] << 8) | p[3];
}
static inline uint64_t get_u64(const uint8_t *p)
{
    return ((uint64_t)get_u32(p) << 32) | get_u32(p + 4);
}
static inline void set_u16(uint8_t *p, uint16_t v)
{
    p[0] = (uint8_t)(v >> 8);
    p[1] = (uint8_t)v;
}
static inline void set_u32(uint8_t *p, uint32_t v)
{
    set_u16(p, (uint16_t)(v >> 16));
    set_u16(p + 2, (uint16_t)v);
}
static inline void set_u64(uint8_t *p, uint64_t v)
{
    set_u32(p, (uint32_t)(v >> 32));
    set_u32(p + 4, (uint32_t)v);
}

/* LEB128. */
#define VARINT_BYTES_MAX ((size_t)10)
static inline size_t varint_bytes(uint64_t v)
{
    return v < 0x80 ? 1 : (size_t)(70 - __builtin_clzll(v)) / 7;
}
/* Returns its end. */
static inline uint8_t *set_varint(uint8_t *p, uint64_t v)
{
    for (; v >= 0x80; v >>= 7) {
        *p++ = (uint8_t)(v | 0x80);
    }
    *p = (uint8_t)v;
    return p + 1;
}

/* What follows runs several times for each row, so only the rare cases are calls. */
void buf_grow(struct buf *b, size_t n);
void buf_put_long_varint(struct buf *b, uint64_t v);

/* Keeps the memory. */
static inline void buf_clear(struct buf *b)
{
    b->len = 0;
}
/* Room for n more. */
static inline void buf_reserve(struct buf *b, size_t n)
{
    if (__builtin_expect(n > b->cap - b->len, 0)) {
        buf_grow(b, n);
    }
}
/* n more bytes, not zeroed; returns their start. */
static inline uint8_t *buf_extend(struct buf *b, size_t n)
{
    buf_reserve(b, n ? n : 1);
    uint8_t *start = b->data + b->len;
    b->len += n;
    return start;
}
static inline void buf_put(struct buf *b, const void *data, size_t len)
{
    if (len) {
        memcpy(buf_extend(b, len), data, len);
    }
}
static inline void buf_put_slice(struct buf *b, struct slice s)
{
    buf_put(b, s.data, s.len);
}
static inline void buf_put_u8(struct buf *b, uint8_t v)
{
    *buf_extend(b, 1) = v;
}
static inline void buf_put_u16(struct buf *b, uint16_t v)
{
    set_u16(buf_extend(b, 2), v);
}
static inline void buf_put_u32(struct buf *b, uint32_t v)
{
    set_u32(buf_extend(b, 4), v);
}
static inline void buf_put_u64(struct buf *b, uint64_t v)
{
    set_u64(buf_extend(b, 8), v);
}
static inline void buf_put_double(struct buf *b, double v)
{
    uint64_t bits;
    memcpy(&bits, &v, sizeof(bits));
    buf_put_u64(b, bits);
}

static inline void buf_put_varint(struct buf *b, uint64_t v)
{
    if (v < 0x80) {
        buf_put_u8(b, (uint8_t)v);
    } else {
        buf_put_long_varint(b, v);
    }
}
/* A varint length and the bytes. */
static inline void buf_put_bytes(struct buf *b, struct slice s)
{
    buf_put_varint(b, s.len);
    buf_put_slice(b, s);
}

struct reader {
    const uint8_t *pos;
    const uint8_t *end;
    bool failed;
};

void reader_init(struct reader *r, struct slice s);
/* NUL-terminated string, borrowed; "" with failed set when there is no NUL. */
const char *read_cstr(struct reader *r);
/* A varint count of items of at least min_size bytes each: fails when that cannot fit the rest. */
size_t read_count(struct reader *r, size_t min_size);
static inline size_t reader_left(const struct reader *r)
{
    return (size_t)(r->end - r->pos);
}
static inline bool reader_ok(const struct reader *r)
{
    return !r->failed;
}

/* The next n bytes, or NULL after a failure. Failing consumes the rest, so that loops end. */
static inline const uint8_t *reader_take(struct reader *r, size_t n)
{
    const uint8_t *p = r->pos;
    if (__builtin_expect(r->failed || n > reader_left(r), 0)) {
        r->failed = true;
        r->pos = r->end;
        return NULL;
    }
    r->pos += n;
    return p;
}
static inline uint8_t read_u8(struct reader *r)
{
    const uint8_t *p = reader_take(r, 1);
    return p ? *p : 0;
}
static inline uint16_t read_u16(struct reader *r)
{
    const uint8_t *p = reader_take(r, 2);
    return p ? get_u16(p) : 0;
}
static inline uint32_t read_u32(struct reader *r)
{
    const uint8_t *p = reader_take(r, 4);
    return p ? get_u32(p) : 0;
}
static inline uint64_t read_u64(struct reader *r)
{
    const uint8_t *p = reader_take(r, 8);
    return p ? get_u64(p) : 0;
}

static inline double read_double(struct reader *r)
{
    uint64_t bits = read_u64(r);
    double v;
    memcpy(&v, &bits, sizeof(v));
    return v;
}
uint64_t read_long_varint(struct reader *r);
static inline uint64_t read_varint(struct reader *r)
{
    return !r->failed && r->pos < r->end && *r->pos < 0x80 ? *r->pos++ : read_long_varint(r);
}
/* Borrowed from the input. */
static inline struct slice read_raw(struct reader *r, size_t n)
{
    const uint8_t *p = reader_take(r, n);
    return p ? slice_make(p, n) : slice_str("");
}
/* A varint length and the bytes, borrowed. */
static inline struct slice read_bytes(struct reader *r)
{
    uint64_t n = read_varint(r);
    return read_raw(r, n > SIZE_MAX ? SIZE_MAX : (size_t)n);
}

/* CORRUPT "what: truncated or damaged" unless all was read without failure. */
struct status *reader_finish(const struct reader *r, const char *what) STATUS_MUST_CHECK;

#endif

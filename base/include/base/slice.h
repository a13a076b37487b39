/* Borrowed bytes. A slice never owns what it points at and never assumes a NUL. */
#ifndef BASE_SLICE_H
#define BASE_SLICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct slice {
    const uint8_t *data;
    size_t len;
};

static inline struct slice slice_make(const void *data, size_t len)
{
    return (struct slice){(const uint8_t *)data, len};
}

static inline struct slice slice_str(const char *s)
{
    return slice_make(s, strlen(s));
}

/* Bytewise order, shorter first on a tie: the order of keys in every store. */
static inline int slice_cmp(struct slice a, struct slice b)
{
    size_t n = a.len < b.len ? a.len : b.len;
    int c = n ? memcmp(a.data, b.data, n) : 0;
    return c ? c : (a.len > b.len) - (a.len < b.len);
}

static inline bool slice_eq(struct slice a, struct slice b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static inline bool slice_has_prefix(struct slice s, struct slice prefix)
{
    return s.len >= prefix.len && (prefix.len == 0 || memcmp(s.data, prefix.data, prefix.len) == 0);
}

/* How many bytes both begin with. */
static inline size_t slice_shared(struct slice a, struct slice b)
{
    size_t len = a.len < b.len ? a.len : b.len, at = 0;
    for (uint64_t x, y; at + 8 <= len; at += 8) {
        memcpy(&x, a.data + at, 8);
        memcpy(&y, b.data + at, 8);
        if (x != y) {
            bool is_little = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__;
            return at + (size_t)(is_little ? __builtin_ctzll(x ^ y) : __builtin_clzll(x ^ y)) / 8;
        }
    }
    while (at < len && a.data[at] == b.data[at]) {
        at++;
    }
    return at;
}

/* Returns the end of the copy. For loops over keys: most are so short that a call costs more. */
static inline uint8_t *slice_copy(uint8_t *to, struct slice s)
{
    if (s.len > 32) {
        memcpy(to, s.data, s.len);
    } else if (s.len >= 16) {
        memcpy(to, s.data, 16);
        memcpy(to + s.len - 16, s.data + s.len - 16, 16);
    } else if (s.len >= 8) {
        memcpy(to, s.data, 8);
        memcpy(to + s.len - 8, s.data + s.len - 8, 8);
    } else if (s.len >= 4) {
        memcpy(to, s.data, 4);
        memcpy(to + s.len - 4, s.data + s.len - 4, 4);
    } else if (s.len > 0) {
        to[0] = s.data[0];
        to[s.len / 2] = s.data[s.len / 2];
        to[s.len - 1] = s.data[s.len - 1];
    }
    return to + s.len;
}

/* For qsort() and bsearch() on an array of slices. */
static inline int compare_slice(const void *a, const void *b)
{
    return slice_cmp(*(const struct slice *)a, *(const struct slice *)b);
}

static inline bool text_has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Either may be NULL. */
static inline bool text_is_same(const char *a, const char *b)
{
    return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

/* Whether the first `len` bytes of the text do. */
static inline bool text_ends_with(const char *text, size_t len, const char *end)
{
    return len >= strlen(end) && memcmp(text + len - strlen(end), end, strlen(end)) == 0;
}

#endif

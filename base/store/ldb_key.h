/* A key as LevelDB keeps it: ours, then a tag (u64 LE: sequence number << 8 | LDB_PUT or LDB_DELETE). */
#ifndef BASE_LDB_KEY_H
#define BASE_LDB_KEY_H

#include "base/slice.h"
#include "store_table.h"

#include <endian.h>

enum { LDB_DELETE = 0, LDB_PUT = 1 };
#define LDB_FIRST_TAG (UINT64_MAX << 8 | LDB_PUT) /* comes before all others of a key */

static inline uint64_t ldb_word(const uint8_t *p)
{
    uint64_t w;
    memcpy(&w, p, sizeof(w));
    return w;
}

static inline struct slice ldb_untagged(struct slice key)
{
    return slice_make(key.data, key.len - STORE_KEY_TAG);
}

static inline uint64_t ldb_tag(struct slice key)
{
    return le64toh(ldb_word(key.data + key.len - STORE_KEY_TAG));
}

/* By their bytes; of equal ones the later write first. A word may reach into the tag. */
static inline int ldb_compare(struct slice a, struct slice b)
{
    size_t len = (a.len < b.len ? a.len : b.len) - STORE_KEY_TAG;
    for (size_t at = 0; at < len; at += 8) {
        uint64_t x = be64toh(ldb_word(a.data + at)), y = be64toh(ldb_word(b.data + at));
        if (x != y && at + (size_t)__builtin_clzll(x ^ y) / 8 < len) {
            return x < y ? -1 : 1;
        }
    }
    if (a.len != b.len) {
        return a.len < b.len ? -1 : 1;
    }
    return (ldb_tag(a) < ldb_tag(b)) - (ldb_tag(a) > ldb_tag(b));
}

#endif

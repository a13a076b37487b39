/* Puts a table file together from its two copies (base/store/mirror.h), block by block. */
#ifndef BASE_STORE_MIRROR_TABLE_H
#define BASE_STORE_MIRROR_TABLE_H

#include "store_copy.h"

/* The footer, and the checksum of the index before it. They tell two tables apart. */
enum { STORE_TABLE_TAIL = 52 };

struct store_merged_table {
    struct buf content; /* the caller's, also after an error */
    bool is_bad[STORE_SIDES], exists[STORE_SIDES];
};

/* Reads past the page cache, and changes nothing. CORRUPT: some block is in neither copy, or they
 * contradict each other. */
struct status *store_merge_table(const char *const paths[STORE_SIDES], uint64_t bytes,
                                 struct store_merged_table *out) STATUS_MUST_CHECK;

#endif

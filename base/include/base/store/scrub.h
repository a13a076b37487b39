/*
 * Looks for damage in the files of a store that is open. What is found goes to base/disk/damage.h, and is
 * repaired as if a read or a start had met it. Both functions block, and bypass the page cache. They return
 * an error only if they could not look.
 */
#ifndef BASE_STORE_SCRUB_H
#define BASE_STORE_SCRUB_H

#include "base/store.h"

/* Reads the manifest, the write-ahead logs, CURRENT and their mirrors. */
struct status *store_scrub_logs(struct store *s) STATUS_MUST_CHECK;

/* How far a pass over the table files has come. It begins zeroed. */
struct store_scrub {
    uint64_t table, offset, last_table; /* private */
    uint64_t bytes;                     /* that the pass has read */
    bool is_done;
};

/* Reads about so many further bytes of the tables that existed when the pass began. With 0 it only checks
 * that all tables are there with their sizes, and leaves the pass as it is. */
struct status *store_scrub_tables(struct store *s, struct store_scrub *pass,
                                  size_t bytes) STATUS_MUST_CHECK;

#endif

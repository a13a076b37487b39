/* The sizes of a store (store.h): those that follow the node's memory, and those that it has reached. */
#ifndef BASE_STORE_SIZES_H
#define BASE_STORE_SIZES_H

#include "base/slice.h"

struct store;

struct store_sizes {      /* In each field, 0 means the default. */
    uint64_t plain_bytes; /* A larger level is compressed. Default: none is. */
    uint64_t
        index_bytes; /* Beyond it, the last level is read without filters. Default: no limit. */
    uint64_t level0_bytes;   /* What level 0 collects for a compaction. Default: four memtables. */
    bool is_memory_outgrown; /* by all stores together, so staged tables are compressed */
    unsigned file_divisor;   /* Makes table files smaller, so that a test needs less data. */
};

/* It may be called at any time, and takes effect with the next flush or compaction. */
void store_set_sizes(struct store *s, const struct store_sizes *sizes);

struct store_stats {
    uint64_t bytes, files; /* of all tables */
    uint64_t edits;        /* of the list of files, since the store was opened */
    uint64_t index_bytes;  /* memory of the indexes and filters of the open files */
    uint64_t active_bytes; /* memory of the memtable that takes writes, before the last of them */
    unsigned last_level;   /* the deepest one with files */
};

/* All zero for a store in memory. */
struct store_stats store_get_stats(struct store *s);

/* How many deletions of single keys have been written since the store was opened. */
uint64_t store_deletions(const struct store *s);

/* Blocks until no flush or compaction is due, which makes the counts of a test repeatable. */
void store_await_idle(struct store *s);

/* As store_approximate_size(), but compressed data counts with its size in the files. */
uint64_t store_disk_size(struct store *s, struct slice start, struct slice end);

#endif

/*
 * The shape of one LevelDB: how large its levels and files should be, which level is compacted next,
 * and which files get compression and filters. This file decides, and ldb_levels.cc carries it out.
 *
 * Any shape is a valid LevelDB, so no answer here affects correctness. For any thread.
 */
#ifndef BASE_LDB_SHAPE_H
#define BASE_LDB_SHAPE_H

#include "base/store/sizes.h"

enum {
    LDB_LEVELS = 7,
    LDB_FIRST_COMPRESSIBLE = 2, /* Level 1 is rewritten too often. */
    /* Counts of ldb_shape_level0(). */
    LDB_LEVEL0_DUE = 4,   /* level 0 is compacted */
    LDB_LEVEL0_FIRST = 8, /* before any other level, and back-pressure begins */
    LDB_LEVEL0_STOP = 36, /* writes block */
};

struct ldb_shape;
struct space_store;

struct ldb_shape *ldb_shape_create(const char *dir, size_t memtable_bytes, size_t open_files);
void ldb_shape_destroy(struct ldb_shape *s);
void ldb_shape_set(struct ldb_shape *s, const struct store_sizes *sizes);
struct store_stats ldb_shape_stats(struct ldb_shape *s);

/* Its entry in the account of base/disk/space.h. */
struct space_store *ldb_shape_space(struct ldb_shape *s);

struct ldb_level {
    uint64_t bytes, files, largest_bytes;
};
struct ldb_choice {
    int level;    /* If it is the last one with files, and not 0, all levels move down. */
    double score; /* From 1 on, the work is due. */
};
/* Takes note of a new list of files. */
struct ldb_choice ldb_shape_choose(struct ldb_shape *s, const struct ldb_level levels[LDB_LEVELS]);
/* Whether level 0 is better merged into one file of its own than into level 1, of which it overlaps
 * `below_bytes`. */
bool ldb_shape_merges_level0(struct ldb_shape *s, uint64_t largest_file_bytes,
                             uint64_t below_bytes);
/* Whether files may leave level 1 early, while those that stay overlap so much of level 2. */
bool ldb_shape_spares_level1(struct ldb_shape *s, uint64_t covered_bytes);
/* The planted bug LEVELS_TWO_EDITS. */
bool ldb_shape_moves_in_two_edits(void);

/* The files in level 0, without those that store_sizes.level0_bytes adds. Both wait for nobody. */
unsigned ldb_shape_level0(const struct ldb_shape *s);
/* The same, or more if a deeper level is far too large. */
unsigned ldb_shape_backlog(const struct ldb_shape *s);
/* While no compaction fits the disk, both are 0, so that nobody waits for one: freeing space takes
 * flushes. */
void ldb_shape_set_starved(struct ldb_shape *s, bool is_starved);

/* Before each write. A memtable may grow to twice its size while the one before it is flushed. */
bool ldb_shape_has_room(struct ldb_shape *s, size_t memtable_bytes, bool is_flushing);
/* The memory of the memtable at the last of these calls. */
size_t ldb_shape_memtable_used(const struct ldb_shape *s);

/* A flush puts sorted keys straight into the last level if they have so many bytes (ldb_runs.cc), or more
 * in a large store. It is UINT64_MAX at first. */
void ldb_shape_set_run_bytes(struct ldb_shape *s, uint64_t bytes);
uint64_t ldb_shape_run_bytes(const struct ldb_shape *s);

uint64_t ldb_shape_file_bytes(const struct ldb_shape *s);
bool ldb_shape_compresses(const struct ldb_shape *s, int level);

/* ---- the memory of indexes and filters ---- */

void ldb_shape_count_index(struct ldb_shape *s, int64_t bytes);
bool ldb_shape_is_last(struct ldb_shape *s, int level);
/* A table is about to be written for that level. Returns whether it is compressed. */
bool ldb_shape_begin_table(struct ldb_shape *s, uint64_t number, int level);
/* The same for a table that is made of a memtable, in whichever level. */
bool ldb_shape_begin_flush(struct ldb_shape *s, uint64_t number, int level);
/* Whether that table is the last that was begun for a memtable. */
bool ldb_shape_is_flush(const struct ldb_shape *s, uint64_t number);
/* Whether a file that is being opened should keep its filters in memory. */
bool ldb_shape_wants_filters(struct ldb_shape *s, uint64_t number);
/* Is told the sorted numbers of the files that are above the last level or still being written.
 * `reopen` is called for files that have reached the last level and should give up their filters. */
void ldb_shape_keep_upper(struct ldb_shape *s, const uint64_t *numbers, size_t count,
                          void (*reopen)(void *ctx, uint64_t number), void *ctx);

#endif

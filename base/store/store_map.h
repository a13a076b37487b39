/*
 * Where the keys of a LevelDB are: which table files are live, as its manifest says while it is being
 * written, and hulls around the keys that are in memtables. ldb_env.c tells; store_merge.c asks.
 *
 * Invariant: every key of a write that has returned is within a hull, or its effect is in the live
 * files. For any thread.
 */
#ifndef BASE_STORE_MAP_H
#define BASE_STORE_MAP_H

#include "base/buf.h"
#include "store_table.h"

struct store_map;

/* Around some keys: one for all that begin alike. Zeroed: none. */
struct store_hulls {
    struct store_hull *at; /* in key order */
    size_t count, capacity, last;
    bool is_all; /* there were too many */
};
void store_hulls_add(struct store_hulls *hs, struct slice key);
void store_hulls_clear(struct store_hulls *hs);
void store_hulls_deinit(struct store_hulls *hs);

struct store_map *store_map_create(const char *dir, struct store_tables *tables);
void store_map_destroy(struct store_map *m);
void store_map_written(struct store_map *m, const struct store_hulls *keys);
void store_map_memtable_full(struct store_map *m);
/* All memtables that were full are in live files. */
void store_map_memtable_gone(struct store_map *m);
/* The next bytes of the manifest, once they are synced: whole records. */
void store_map_manifest(struct store_map *m, uint64_t offset, struct slice bytes);
/* How many files are in level 0. Waits for nobody. */
unsigned store_map_level0(const struct store_map *m);
/* Whether a file that has left the manifest may still be read. */
bool store_map_reads_removed(struct store_map *m);

struct store_file {
    struct store_table table;
    struct buf index; /* its index block */
};
#define STORE_FILES_MAX 16
struct store_files {
    struct store_file *at[STORE_FILES_MAX];
    size_t count;
};
/* The files that hold all of [start, *end), for which it may lower *end. False: start may be in a
 * memtable, or a file does not open. They are given back in any case. */
bool store_map_take(struct store_map *m, struct slice start, struct buf *end,
                    struct store_files *out);
void store_map_give_back(struct store_map *m, struct store_files *files);

#endif

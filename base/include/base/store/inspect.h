/* Looks for damage in the files of a LevelDB store that is not open, and changes nothing. */
#ifndef BASE_STORE_INSPECT_H
#define BASE_STORE_INSPECT_H

#include "base/store.h"

/* Returns the error with which store_leveldb_open() would refuse these files. The blocks of tables
 * are not read, except those of a synced store with a mirror under disk_bypass_cache().
 * A verdict that rests on a failed read is an IO error, and never CORRUPT. `out_flush_number` may be NULL, and gets UINT64_MAX if another process has the store open. */
struct status *store_inspect(const char *path, const struct store_options *options,
                             uint64_t *out_flush_number) STATUS_MUST_CHECK;

/* The flush number of a replayed store is durable, and rises with each flush and each synced write. So a
 * copy of the store that has this number has all that was durable when it was read. For any thread. */
uint64_t store_flush_number(struct store *s);

#endif

/* Looks for damage in the files of a LevelDB store that is not open, and changes nothing. */
#ifndef BASE_STORE_INSPECT_H
#define BASE_STORE_INSPECT_H

#include "base/store.h"

/* Returns the error with which store_leveldb_open() would refuse these files. The blocks of tables
 * are not read. */
struct status *store_inspect(const char *path,
                             const struct store_options *options) STATUS_MUST_CHECK;

#endif

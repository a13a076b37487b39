/* The functions that the edited source of LevelDB calls (cmake/leveldb/edits.txt). */
#ifndef BASE_LDB_PATCH_H
#define BASE_LDB_PATCH_H

#ifdef __cplusplus
extern "C" {
#endif

#include "base/slice.h"
#include "ldb_key.h"
#include "ldb_shape.h"

/* Continues a CRC-32C. */
uint32_t ldb_crc(uint32_t crc, const uint8_t *data, size_t len);
/* Whether this lookup counts towards compacting the first file that it passed in vain. */
bool ldb_charges_miss(void);
/* Whether a compaction ends its output file before this key. Either answer is always correct. */
bool ldb_ends_file(struct slice key);

#ifdef __cplusplus
}
#endif

#endif

/* The functions that the edited source of LevelDB calls (cmake/leveldb/edits.txt). */
#ifndef BASE_LDB_PATCH_H
#define BASE_LDB_PATCH_H

#ifdef __cplusplus
extern "C" {
#endif

#include "base/slice.h"
#include "ldb_key.h"
#include "ldb_shape.h"

/* Keys that share so many bytes are a *family*: in the state store, of one index and bucket. */
enum { LDB_FAMILY_BYTES = 11 };

/* The field of a manifest's record whose bytes list all holes (store_hole_list.h). */
enum { LDB_HOLES_FIELD = 100 };

/* Continues a CRC-32C. */
uint32_t ldb_crc(uint32_t crc, const uint8_t *data, size_t len);
/* Whether this lookup counts towards compacting the first file that it passed in vain. */
bool ldb_charges_miss(void);
/* Whether reads may cause the compaction of a file that lies over so many bytes of the next level. */
bool ldb_reads_may_compact(uint64_t file_bytes, uint64_t bytes_below);
/* Whether a compaction ends its output file before this key. Either answer is always correct. */
bool ldb_ends_file(struct slice key);

/* Whether an entry hides the next one from every reader whose sequence number is at least this one. */
static inline bool ldb_hides_older(struct slice key, struct slice next, uint64_t oldest_read)
{
    return slice_eq(ldb_untagged(key), ldb_untagged(next)) && ldb_tag(key) >> 8 <= oldest_read;
}

#ifdef __cplusplus
}

#include <string>

/* The methods of ldb_damage.h that the library calls. */
namespace leveldb
{
class Damage;
class Slice;
class Status;
class TableCache;
class VersionEdit;
void ldb_note_edit(Damage *damage, const VersionEdit &edit);
Status ldb_recover_holes(Damage *damage, TableCache *tables);
void ldb_append_holes(Damage *damage, std::string *record, bool is_new_manifest);
bool ldb_keeps_deletion(Damage *damage, const Slice &key);
Status ldb_check_inputs(Damage *damage);
} // namespace leveldb
#endif

#endif

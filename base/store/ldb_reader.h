/* What the C++ files around LevelDB share. */
#ifndef BASE_LDB_READER_H
#define BASE_LDB_READER_H

#include <leveldb/db.h>

extern "C" {
#include "base/store/warm.h"
#include "base/store_many.h"
#include "files/disk_read.h"
}

static inline leveldb::Slice theirs(slice s)
{
    return s.len != 0 ? leveldb::Slice(reinterpret_cast<const char *>(s.data), s.len)
                      : leveldb::Slice();
}

static inline slice ours(leveldb::Slice s)
{
    return slice_make(s.data(), s.size());
}

/* As store_get_many(). */
leveldb::Status ldb_look_up_many(leveldb::DB *db, const slice *keys, size_t count,
                                 store_found_fn found, void *ctx);
/* As ldb_read_early(). */
void ldb_warm_tables(leveldb::DB *db, const store_need *need, disk_mode pass);

#endif

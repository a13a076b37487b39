/* What the C++ files around LevelDB share. */
#ifndef BASE_LDB_READER_H
#define BASE_LDB_READER_H

#include <leveldb/db.h>
#include <leveldb/env.h>

extern "C" {
#include "base/store/warm.h"
#include "base/store_many.h"
#include "files/disk_read.h"
#include "store_table.h"
}

struct ldb;
namespace leveldb
{
class Damage;
class MemTable;
} // namespace leveldb

/* Every file that the library opens for reading at random is one of these. */
struct StoredTable : leveldb::RandomAccessFile {
    store_table file = {};
    std::string path;
    uint64_t number = 0;
    slice last_key = {}; /* by the manifest; empty if this process has written the file */
    leveldb::Damage *damage = nullptr;

    /* As Read(), but with no byte from an earlier read. */
    virtual leveldb::Status read_again(uint64_t offset, size_t n, leveldb::Slice *result,
                                       char *scratch) const = 0;
};

/* Of a call on a file that has returned 0 or an errno. */
leveldb::Status ldb_status_of(const std::string &path, int error);
/* Whether this is the index of the file whose last key the manifest has. */
bool ldb_index_ends_with(const ldb_block *index, slice key);

leveldb::DB *ldb_database(ldb *db);
/* The file behind an iterator of the library's TableCache that has opened. */
store_file ldb_file_of(leveldb::Iterator *table_iterator);

static inline leveldb::Slice theirs(slice s)
{
    return s.len != 0 ? leveldb::Slice(reinterpret_cast<const char *>(s.data), s.len)
                      : leveldb::Slice();
}

static inline slice ours(leveldb::Slice s)
{
    return slice_make(s.data(), s.size());
}

/* Asks the memtable's filter for a key with that ldb_filter_hash(), or prefetches what that reads. */
bool ldb_memtable_may_have(const leveldb::MemTable *memtable, uint64_t hash);
void ldb_memtable_prefetch(const leveldb::MemTable *memtable, uint64_t hash);

/* As store_get_many(). */
leveldb::Status ldb_look_up_many(leveldb::DB *db, const slice *keys, size_t count,
                                 store_found_fn found, void *ctx);
/* As ldb_read_early(). */
void ldb_warm_tables(leveldb::DB *db, const store_need *need, disk_mode pass);

#endif

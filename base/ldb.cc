/* LevelDB for C: see ldb.h. The only C++ of the project; it decides nothing and only passes calls on. */
#include <cstring>
#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/filter_policy.h>
#include <leveldb/write_batch.h>
#include <memory>
#include <utility>

extern "C" {
#include "ldb.h"

#include "base/buf.h"
#include "base/mem.h"
#include "ldb_env.h"
#include "ldb_patch.h"
#include "store_map.h"
}

using leveldb::Slice;
using leveldb::Status;

static_assert(leveldb::kMajorVersion == 1 && leveldb::kMinorVersion == 23, "see ldb_patch.h");

namespace
{

constexpr size_t CHANGES_KEPT_BYTES = 2 << 20;

Slice theirs(slice s)
{
    return s.len != 0 ? Slice(reinterpret_cast<const char *>(s.data), s.len) : Slice();
}

slice ours(Slice s)
{
    return slice_make(s.data(), s.size());
}

char *text_of(const Status &s)
{
    return s.ok() ? nullptr : mem_strdup(s.ToString().c_str());
}

Status status_of(const std::string &path, int error)
{
    return error == 0 ? Status::OK() : Status::IOError(path, strerror(error));
}

struct Filter : leveldb::FilterPolicy {
    std::unique_ptr<const FilterPolicy> own{leveldb::NewBloomFilterPolicy(LDB_FILTER_BITS)};

    const char *Name() const override
    {
        return own->Name();
    }
    void CreateFilter(const Slice *keys, int n, std::string *out) const override
    {
        size_t at = out->size();
        out->resize(at + ldb_filter_bytes(n));
        ldb_filter_fill(reinterpret_cast<const slice *>(keys), n,
                        reinterpret_cast<uint8_t *>(out->data()) + at);
    }
    bool KeyMayMatch(const Slice &key, const Slice &filter) const override
    {
        return own->KeyMayMatch(key, filter);
    }
};

struct Table : leveldb::RandomAccessFile {
    std::string path;
    store_table file = {};

    ~Table() override
    {
        store_table_close(&file);
    }
    Status Read(uint64_t offset, size_t n, Slice *result, char *scratch) const override
    {
        int error = store_table_read(&file, offset, n, reinterpret_cast<uint8_t *>(scratch));
        *result = Slice(scratch, error == 0 ? n : 0);
        if (error == EBADMSG) {
            return Status::Corruption(path, "a block is cut off or fails its checksum");
        }
        return status_of(path, error);
    }
};

struct Output : leveldb::WritableFile {
    std::string path;
    ldb_file *file = nullptr;

    ~Output() override
    {
        Output::Close();
    }
    Status Append(const Slice &data) override
    {
        return status_of(path, ldb_file_append(file, ours(data)));
    }
    Status Flush() override
    {
        return status_of(path, ldb_file_flush(file));
    }
    Status Sync() override
    {
        return status_of(path, ldb_file_sync(file));
    }
    Status Close() override
    {
        return status_of(path, file != nullptr ? ldb_file_close(std::exchange(file, nullptr)) : 0);
    }
};

struct Env : leveldb::EnvWrapper {
    ldb_env *env = nullptr;

    Env() : EnvWrapper(Default())
    {
    }
    void Schedule(void (*function)(void *), void *arg) override
    {
        ldb_env_schedule(env, function, arg);
    }
    Status NewRandomAccessFile(const std::string &path, leveldb::RandomAccessFile **out) override
    {
        auto table = std::make_unique<Table>();
        table->path = path;
        int error = ldb_env_open_table(env, path.c_str(), &table->file);
        *out = error == 0 ? table.release() : nullptr;
        return status_of(path, error);
    }
    Status NewWritableFile(const std::string &path, leveldb::WritableFile **out) override
    {
        auto output = std::make_unique<Output>();
        output->path = path;
        int error = ldb_file_create(env, path.c_str(), &output->file);
        *out = error == 0 ? output.release() : nullptr;
        return status_of(path, error);
    }
    Status RemoveFile(const std::string &path) override
    {
        return status_of(path, ldb_env_remove(env, path.c_str()));
    }
};

struct Walk : leveldb::WriteBatch::Handler {
    ldb_change_fn fn;
    void *ctx;

    Walk(ldb_change_fn f, void *c) : fn(f), ctx(c)
    {
    }
    void Put(const Slice &key, const Slice &value) override
    {
        slice v = ours(value);
        fn(ctx, ours(key), &v);
    }
    void Delete(const Slice &key) override
    {
        fn(ctx, ours(key), nullptr);
    }
};

/* Blocks are checked where they are read: store_table.h. */
leveldb::ReadOptions reading(const store_snapshot *snap, bool fills_cache)
{
    leveldb::ReadOptions o;
    o.fill_cache = fills_cache;
    o.snapshot = reinterpret_cast<const leveldb::Snapshot *>(snap);
    return o;
}

leveldb::Iterator *iterator(ldb_cursor *c)
{
    return reinterpret_cast<leveldb::Iterator *>(c);
}

bool record_at(ldb_cursor *c, slice *key, slice *value)
{
    if (!iterator(c)->Valid()) {
        return false;
    }
    *key = ours(iterator(c)->key());
    *value = ours(iterator(c)->value());
    return true;
}

} // namespace

struct ldb {
    Env env;
    std::unique_ptr<leveldb::Cache> cache;
    Filter filter;
    std::unique_ptr<leveldb::DB> db; /* last: it goes first */
};

struct ldb_changes {
    std::unique_ptr<leveldb::WriteBatch> batch = std::make_unique<leveldb::WriteBatch>();
    store_hulls keys = {};
};

char *ldb_open(const char *path, const ldb_options *o, ldb **out)
{
    auto db = std::make_unique<ldb>();
    db->env.env = o->env;
    db->cache.reset(leveldb::NewLRUCache(o->cache_bytes));
    leveldb::Options options;
    options.env = &db->env;
    options.block_cache = db->cache.get();
    options.filter_policy = o->bloom ? &db->filter : nullptr;
    options.create_if_missing = o->create;
    options.paranoid_checks = o->paranoid;
    options.write_buffer_size = o->write_buffer_bytes;
    options.max_open_files = o->open_files;
    options.compression = o->compress ? leveldb::kSnappyCompression : leveldb::kNoCompression;
    leveldb::DB *opened = nullptr;
    Status s = leveldb::DB::Open(options, path, &opened);
    db->db.reset(opened);
    *out = s.ok() ? db.release() : nullptr;
    return text_of(s);
}

void ldb_free(ldb *db)
{
    delete db;
}

char *ldb_read(ldb *db, const store_snapshot *snap, slice key, buf *out, bool *out_found)
{
    std::string value;
    Status s = db->db->Get(reading(snap, true), theirs(key), &value);
    *out_found = s.ok();
    buf_put_slice(out, ours(value));
    return s.IsNotFound() ? nullptr : text_of(s);
}

/* ---- writing ---- */

ldb_changes *ldb_changes_create(void)
{
    return new ldb_changes;
}

void ldb_changes_destroy(ldb_changes *c)
{
    store_hulls_deinit(&c->keys);
    delete c;
}

void ldb_changes_clear(ldb_changes *c)
{
    if (c->batch->ApproximateSize() > CHANGES_KEPT_BYTES) {
        c->batch = std::make_unique<leveldb::WriteBatch>(); /* Clear() would keep the memory */
    }
    c->batch->Clear();
    store_hulls_clear(&c->keys);
}

void ldb_changes_put(ldb_changes *c, slice key, slice value)
{
    store_hulls_add(&c->keys, key);
    c->batch->Put(theirs(key), theirs(value));
}

void ldb_changes_delete(ldb_changes *c, slice key)
{
    store_hulls_add(&c->keys, key);
    c->batch->Delete(theirs(key));
}

void ldb_changes_walk(ldb_changes *c, ldb_change_fn fn, void *ctx)
{
    Walk walk(fn, ctx);
    c->batch->Iterate(&walk);
}

const store_hulls *ldb_changes_keys(const ldb_changes *c)
{
    return &c->keys;
}

char *ldb_apply(ldb *db, ldb_changes *c, bool sync)
{
    leveldb::WriteOptions o;
    o.sync = sync;
    return text_of(db->db->Write(o, c != nullptr ? c->batch.get() : nullptr));
}

void ldb_compact_range(ldb *db, slice start, slice end)
{
    Slice from = theirs(start), to = theirs(end);
    db->db->CompactRange(from.empty() ? nullptr : &from, to.empty() ? nullptr : &to);
}

/* ---- reading in order ---- */

store_snapshot *ldb_pin(ldb *db)
{
    return reinterpret_cast<store_snapshot *>(
        const_cast<leveldb::Snapshot *>(db->db->GetSnapshot()));
}

void ldb_unpin(ldb *db, store_snapshot *snap)
{
    db->db->ReleaseSnapshot(reinterpret_cast<leveldb::Snapshot *>(snap));
}

ldb_cursor *ldb_cursor_create(ldb *db, const store_snapshot *snap, bool fills_cache)
{
    return reinterpret_cast<ldb_cursor *>(db->db->NewIterator(reading(snap, fills_cache)));
}

void ldb_cursor_destroy(ldb_cursor *c)
{
    delete iterator(c);
}

bool ldb_cursor_seek(ldb_cursor *c, slice to, slice *key, slice *value)
{
    iterator(c)->Seek(theirs(to));
    return record_at(c, key, value);
}

bool ldb_cursor_seek_below(ldb_cursor *c, slice to, slice *key, slice *value)
{
    iterator(c)->Seek(theirs(to));
    if (iterator(c)->Valid()) {
        iterator(c)->Prev();
    } else {
        iterator(c)->SeekToLast();
    }
    return record_at(c, key, value);
}

bool ldb_cursor_next(ldb_cursor *c, slice *key, slice *value)
{
    iterator(c)->Next();
    return record_at(c, key, value);
}

bool ldb_cursor_prev(ldb_cursor *c, slice *key, slice *value)
{
    iterator(c)->Prev();
    return record_at(c, key, value);
}

char *ldb_cursor_error(ldb_cursor *c)
{
    return text_of(iterator(c)->status());
}

uint64_t ldb_range_bytes(ldb *db, slice start, slice end)
{
    leveldb::Range range(theirs(start), theirs(end));
    uint64_t bytes = 0;
    db->db->GetApproximateSizes(&range, 1, &bytes);
    return bytes;
}

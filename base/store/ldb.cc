/* LevelDB for C: see ldb.h. It decides nothing and only passes calls on. */
#include "db/filename.h"
#include "db/write_batch_internal.h"
#include "ldb_damage.h"
#include "ldb_files.h"
#include "ldb_reader.h"

#include <algorithm>
#include <cstring>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/filter_policy.h>
#include <leveldb/table_builder.h>
#include <leveldb/write_batch.h>
#include <memory>
#include <mutex>
#include <utility>

extern "C" {
#include "ldb.h"

#include "base/buf.h"
#include "base/disk/failed_read.h"
#include "base/disk/file.h"
#include "base/disk/space.h"
#include "base/files/shortage.h"
#include "base/mem.h"
#include "base/store_bounds.h"
#include "files/keyring.h"
#include "ldb_batch.h"
#include "ldb_block.h"
#include "ldb_env.h"
#include "ldb_filter.h"
#include "ldb_key.h"
#include "ldb_shape.h"
#include "ldb_stage.h"
#include "ldb_table.h"
#include "store_inspection.h"
#include "store_log.h"
}

using leveldb::Slice;
using leveldb::Status;

namespace
{

char *text_of(const Status &s)
{
    return s.ok() ? nullptr : mem_strdup(s.ToString().c_str());
}

Status status_of(const std::string &path, int error)
{
    if (error == EBADMSG) {
        return Status::Corruption(path, "it is cut off, or its header fails its checksum");
    }
    if (error == LDB_GIVEN_UP) {
        return Status::NotSupported(path, "the compaction has lost its disk space");
    }
    return error == 0 ? Status::OK() : Status::IOError(path, strerror(error));
}

bool is_table(const std::string &path)
{
    return path.size() >= 4 && path.compare(path.size() - 4, 4, ".ldb") == 0;
}

uint64_t number_of(const std::string &path)
{
    return strtoull(path.c_str() + path.rfind('/') + 1, nullptr, 10);
}

struct Table : StoredTable {
    ~Table() override
    {
        store_table_close(&file);
    }
    Status Read(uint64_t offset, size_t n, Slice *result, char *scratch) const override
    {
        int error = store_table_read(&file, offset, n, reinterpret_cast<uint8_t *>(scratch));
        return finish(error, n, result, scratch);
    }
    Status read_again(uint64_t offset, size_t n, Slice *result, char *scratch) const override
    {
        int error = store_table_read_again(&file, offset, n, reinterpret_cast<uint8_t *>(scratch));
        return finish(error, n, result, scratch);
    }
    Status finish(int error, size_t n, Slice *result, const char *scratch) const
    {
        *result = Slice(scratch, error == 0 ? n : 0);
        ldb_env_has_read(n);
        if (error == EBADMSG) {
            return Status::Corruption(path, "a block is cut off or fails its checksum");
        }
        return status_of(path, error);
    }
};

/* A log, a manifest, or the file CURRENT. */
struct Input : leveldb::SequentialFile {
    std::string path;
    disk_file *file = nullptr;
    uint64_t at = 0, size = 0;

    ~Input() override
    {
        if (file != nullptr) {
            disk_file_close(file);
        }
    }
    Status Read(size_t n, Slice *result, char *scratch) override
    {
        n = std::min<uint64_t>(n, size - at);
        int error = n == 0 ? 0 : disk_file_read(file, at, n, reinterpret_cast<uint8_t *>(scratch));
        *result = Slice(scratch, error == 0 ? n : 0);
        store_log_unsalt(store_log_seed(path.c_str()), at, reinterpret_cast<uint8_t *>(scratch),
                         result->size());
        at += result->size();
        return status_of(path, error);
    }
    Status Skip(uint64_t n) override
    {
        at += std::min(n, size - at);
        return Status::OK();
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
    bool ShouldBeReplaced() const override
    {
        return ldb_file_is_long_manifest(file);
    }
    Status Close() override
    {
        return status_of(path, file != nullptr ? ldb_file_close(std::exchange(file, nullptr)) : 0);
    }
};

/* The library's file LOG, which lists its compactions. When it is full, it replaces LOG.old. */
struct InfoLog : leveldb::Logger {
    static constexpr uint64_t BYTES_MAX = 1 << 20;
    std::string dir;
    std::mutex mutex;
    std::unique_ptr<Logger> file; /* null if it could not be created; the next line tries again */

    void Logv(const char *format, std::va_list arguments) override
    {
        std::lock_guard<std::mutex> guard(mutex);
        if (keyring_newest() != 0) { /* It quotes keys. */
            file.reset();
            return;
        }
        if (space_level() >= SPACE_LOW) {
            return;
        }
        leveldb::Env *system = leveldb::Env::Default();
        std::string path = leveldb::InfoLogFileName(dir);
        uint64_t bytes = 0;
        if (file == nullptr || !system->GetFileSize(path, &bytes).ok() || bytes >= BYTES_MAX) {
            Logger *fresh = nullptr;
            if (bytes >= BYTES_MAX) {
                system->RenameFile(path, leveldb::OldInfoLogFileName(dir));
            }
            system->NewLogger(path, &fresh);
            file.reset(fresh);
        }
        if (file != nullptr) {
            file->Logv(format, arguments);
        }
    }
};

/* For the calls of the library's own environment, which leave their cause in errno. */
Status despite_shortage(const char *what, auto call)
{
    for (;;) {
        errno = 0;
        Status s = call();
        if (s.ok() || !shortage_await(errno, what)) {
            return s;
        }
    }
}

struct Env : leveldb::EnvWrapper {
    ldb_env *env = nullptr;
    store_inspection *inspection = nullptr;
    leveldb::Damage *damage = nullptr;

    Env() : EnvWrapper(Default())
    {
    }
    void Schedule(void (*function)(void *), void *arg) override
    {
        ldb_env_schedule(env, function, arg);
    }
    /* The library's own takes a failed read for the end of the directory, and would skip the logs. */
    Status GetChildren(const std::string &dir, std::vector<std::string> *out) override
    {
        dirent **names = nullptr;
        int count = shortage_scandir(dir.c_str(), &names);
        out->clear();
        if (count < 0) {
            return errno == ENOENT ? Status::NotFound(dir, strerror(errno))
                                   : Status::IOError(dir, strerror(errno));
        }
        for (int i = 0; i < count; i++) {
            out->emplace_back(names[i]->d_name);
            free(names[i]);
        }
        free(static_cast<void *>(names));
        return {};
    }
    /* The library's own takes a failed read for absence, and could then create the store anew. */
    bool FileExists(const std::string &path) override
    {
        return disk_may_exist(path.c_str());
    }
    /* The inspection holds only while no other process can write, and the library locks first. */
    Status LockFile(const std::string &path, leveldb::FileLock **out) override
    {
        Status s = despite_shortage("open a file", [&] { return EnvWrapper::LockFile(path, out); });
        return !s.ok() || store_inspection_run(inspection) ? s : Status::Corruption(path);
    }
    Status NewSequentialFile(const std::string &path, leveldb::SequentialFile **out) override
    {
        disk_file *file = nullptr;
        uint64_t valid = store_inspection_valid_bytes(inspection, path.c_str());
        int error = valid == 0 ? 0 : disk_file_open(path.c_str(), &file);
        *out = nullptr;
        if (error != 0) {
            return error == ENOENT ? Status::NotFound(path, strerror(error)) : status_of(path, error);
        }
        auto *input = new Input;
        input->path = path;
        input->file = file;
        input->size = valid == UINT64_MAX ? disk_file_size(file) : valid;
        *out = input;
        return Status::OK();
    }
    Status NewRandomAccessFile(const std::string &path, leveldb::RandomAccessFile **out) override
    {
        auto table = std::make_unique<Table>();
        table->path = path;
        table->number = number_of(path);
        table->last_key = store_inspection_last_key(inspection, table->number);
        table->damage = damage;
        auto open = [&] { return status_of(path, ldb_env_open_table(env, path.c_str(), &table->file)); };
        Status s = open();
        /* After any error the library tries another suffix, which no file has. */
        if (damage->may_absorb(s) && is_table(path) && !(s = open()).ok() &&
            damage->lose(table->number, nullptr, leveldb::Damage::WHOLE_FILE, s)) {
            s = Status::OK(); /* A lost file is not read. */
        }
        s = damage->excuse_open(table->number, s);
        *out = s.ok() ? table.release() : nullptr;
        return s;
    }
    Status NewWritableFile(const std::string &path, leveldb::WritableFile **out) override
    {
        auto output = std::make_unique<Output>();
        output->path = path;
        int error = ldb_file_create(env, path.c_str(), &output->file);
        *out = error == 0 ? output.release() : nullptr;
        return status_of(path, error);
    }
    Status NewLogger(const std::string &path, leveldb::Logger **out) override
    {
        auto *log = new InfoLog;
        log->dir = path.substr(0, path.rfind('/'));
        *out = log;
        return Status::OK();
    }
    Status RenameFile(const std::string &from, const std::string &to) override
    {
        return status_of(from, ldb_env_rename(env, from.c_str(), to.c_str()));
    }
    Status RemoveFile(const std::string &path) override
    {
        Status s = is_table(path) ? damage->keep(number_of(path)) : Status();
        return s.ok() ? status_of(path, ldb_env_remove(env, path.c_str())) : s;
    }
};

/*
 * All entries of the database, older ones and deletions too, as the library's iterator gets them. That
 * passes any number of deletions in one move, so they end here at the cursor's bounds. Backwards they
 * end at any key there, whose deletion may be yet to come.
 */
struct Entries final : leveldb::Iterator {
    std::unique_ptr<Iterator> all;
    const store_bounds *bounds = nullptr;
    std::unique_ptr<leveldb::DeadFilter> dead; /* null unless a range is deleted */
    slice below = {};                          /* for SeekToLast() */
    Slice current;    /* empty: none */
    Slice current_value;

    void look()
    {
        current = all->Valid() ? all->key() : Slice();
        current_value = Valid() ? all->value() : Slice();
    }
    void look_ahead()
    {
        if (dead != nullptr && !dead->pass_forward(all.get(), bounds)) {
            current.clear();
            return;
        }
        look();
        if (Valid() && (ldb_tag(ours(current)) & 0xFF) == LDB_DELETE &&
            store_bounds_end_before(bounds, ldb_untagged(ours(current)))) {
            current.clear();
        }
    }
    void look_back()
    {
        if (dead != nullptr && !dead->pass_backward(all.get(), bounds)) {
            current.clear();
            return;
        }
        look();
        if (Valid() && store_bounds_begin_behind(bounds, ldb_untagged(ours(current)))) {
            current.clear();
        }
    }
    void seek_before(slice key)
    {
        uint64_t first = htole64(LDB_FIRST_TAG);
        all->Seek(theirs(key).ToString().append(reinterpret_cast<char *>(&first), sizeof(first)));
    }
    bool Valid() const override
    {
        return !current.empty();
    }
    void SeekToFirst() override
    {
        seek_before(buf_slice(&bounds->low));
        look_ahead();
    }
    void SeekToLast() override
    {
        seek_before(below);
        all->Valid() ? all->Prev() : all->SeekToLast();
        look_back();
    }
    void Seek(const Slice &target) override
    {
        all->Seek(target);
        look_ahead();
    }
    void Next() override
    {
        all->Next();
        look_ahead();
    }
    void Prev() override
    {
        all->Prev();
        look_back();
    }
    Slice key() const override
    {
        return current;
    }
    Slice value() const override
    {
        return current_value;
    }
    Status status() const override
    {
        return all->status();
    }
};

} // namespace

/* ---- in place of the library's table/table_builder.cc ---- */

namespace leveldb
{

struct TableBuilder::Rep {
    const Output *output;
    ldb_table *table;
};

TableBuilder::TableBuilder(const Options &options, WritableFile *file)
    : rep_(new Rep{static_cast<Output *>(file), nullptr})
{
    unsigned bits = options.is_last_level ? LDB_FILTER_BITS : LDB_FILTER_UPPER_BITS;
    rep_->table = ldb_table_create(rep_->output->file, options.filter_policy != nullptr ? bits : 0);
    if (options.compression == kSnappyCompression) {
        ldb_table_compress(rep_->table);
    }
    /* Level 1 is rewritten too often, also where it is the last. A flush puts only runs below it. */
    if (options.is_last_level &&
        (ldb_shape_is_flush(options.shape, number_of(rep_->output->path)) ||
         ldb_shape_stats(options.shape).last_level >= LDB_FIRST_COMPRESSIBLE)) {
        ldb_table_compress_entries(rep_->table);
    }
}

TableBuilder::~TableBuilder()
{
    ldb_table_destroy(rep_->table);
    delete rep_;
}

void TableBuilder::Add(const Slice &key, const Slice &value)
{
    ldb_table_add(rep_->table, ours(key), ours(value));
}

Status TableBuilder::Finish()
{
    return status_of(rep_->output->path, ldb_table_finish(rep_->table));
}

void TableBuilder::Abandon()
{
}

uint64_t TableBuilder::NumEntries() const
{
    return ldb_table_keys(rep_->table);
}

uint64_t TableBuilder::FileSize() const
{
    return ldb_table_bytes(rep_->table);
}

} // namespace leveldb

/* ---- ldb.h ---- */

Status ldb_status_of(const std::string &path, int error)
{
    return status_of(path, error);
}

struct ldb {
    std::unique_ptr<leveldb::Damage> damage;
    Env env;
    std::unique_ptr<ldb_cache, void (*)(ldb_cache *)> cache{nullptr, ldb_cache_destroy};
    std::unique_ptr<const leveldb::FilterPolicy> filter{
        leveldb::NewBloomFilterPolicy(LDB_FILTER_BITS)};
    std::unique_ptr<leveldb::DB> db; /* It goes before the above. */
    std::unique_ptr<leveldb::WholeFiles> files;
};

struct ldb_cursor {
    std::unique_ptr<leveldb::Iterator> it;
    Entries *entries; /* the iterator's */
};

char *ldb_open(const char *path, const ldb_options *o, ldb **out)
{
    auto db = std::make_unique<ldb>();
    db->env.env = o->env;
    db->env.inspection = o->inspection;
    db->damage = std::make_unique<leveldb::Damage>(path, o->holes, ldb_env_mirror(o->env), o->has_peers);
    db->env.damage = db->damage.get();
    db->cache.reset(ldb_cache_create(o->cache_bytes));
    leveldb::Options options;
    options.env = &db->env;
    options.damage = db->damage.get();
    options.decoded_blocks = db->cache.get();
    options.filter_policy = o->bloom ? db->filter.get() : nullptr;
    options.shape = ldb_env_shape(o->env);
    options.compression = leveldb::kNoCompression; /* unless the shape asks for it */
    options.create_if_missing = o->create;
    options.paranoid_checks = o->paranoid;
    options.write_buffer_size = o->write_buffer_bytes;
    options.max_open_files = o->open_files;
    leveldb::DB *opened = nullptr;
    Status s = leveldb::DB::Open(options, path, &opened);
    db->db.reset(opened);
    if (s.ok()) {
        db->files = std::make_unique<leveldb::WholeFiles>(db.get(), o->env, opened);
        s = db->files->recover();
    }
    *out = s.ok() ? db.release() : nullptr;
    return text_of(s);
}

leveldb::DB *ldb_database(ldb *db)
{
    return db->db.get();
}

void ldb_free(ldb *db)
{
    if (db != nullptr) {
        db->files->stop_reclaimer(); /* It writes through this object. */
    }
    delete db;
}

/* Only a cursor knows deleted ranges, and the files that a snapshot keeps. */
static char *read_by_cursor(ldb *db, const store_snapshot *snap, slice key, buf *out,
                            bool *out_found)
{
    store_bounds bounds = {};
    buf_put_slice(&bounds.high, key);
    buf_put_u8(&bounds.high, 0);
    ldb_cursor *c = ldb_cursor_create(db, snap, true, &bounds);
    slice found = {};
    slice value = {};
    *out_found = ldb_cursor_seek(c, key, &found, &value) && slice_eq(found, key);
    char *error = ldb_cursor_error(c);
    *out_found &= error == nullptr;
    if (*out_found) {
        buf_put_slice(out, value);
    }
    ldb_cursor_destroy(c);
    buf_deinit(&bounds.high);
    return error;
}

static char *read_each(ldb *db, const slice *keys, size_t count, store_found_fn found, void *ctx)
{
    buf value = {};
    char *error = nullptr;
    bool goes_on = true;
    for (size_t i = 0; i < count && goes_on && error == nullptr; i++) {
        bool is_there = false;
        buf_clear(&value);
        error = ldb_read(db, nullptr, keys[i], &value, &is_there);
        goes_on = !is_there || found(ctx, i, buf_slice(&value));
    }
    buf_deinit(&value);
    return error;
}

char *ldb_read(ldb *db, const store_snapshot *snap, slice key, buf *out, bool *out_found)
{
    if (snap != nullptr || db->files->hides(theirs(key), theirs(key))) {
        return read_by_cursor(db, snap, key, out, out_found);
    }
    std::string value;
    Status s = db->db->Get(leveldb::ReadOptions(), theirs(key), &value);
    *out_found = s.ok();
    buf_put_slice(out, ours(value));
    return s.IsNotFound() ? nullptr : text_of(s);
}

char *ldb_read_many(ldb *db, const slice *keys, size_t count, store_found_fn found, void *ctx)
{
    if (db->files->has_ranges() && count > 0) {
        auto [first, last] = std::minmax_element(
            keys, keys + count, [](slice a, slice b) { return slice_cmp(a, b) < 0; });
        if (db->files->hides(theirs(*first), theirs(*last))) {
            return read_each(db, keys, count, found, ctx);
        }
    }
    return text_of(ldb_look_up_many(db->db.get(), keys, count, found, ctx));
}

void ldb_read_early(ldb *db, const store_need *need, disk_mode pass)
{
    ldb_warm_tables(db->db.get(), need, pass);
}

ldb_cache *ldb_cache_of(ldb *db)
{
    return db->cache.get();
}

char *ldb_apply(ldb *db, const ldb_changes *c, bool sync)
{
    leveldb::WriteOptions o;
    leveldb::WriteBatch batch;
    o.sync = sync;
    std::unique_lock<std::recursive_mutex> writing;
    if (c != nullptr) {
        writing = db->files->lock_writes();
    }
    if (c != nullptr && db->files->has_ranges()) {
        db->files->note_write(c);
    }
    if (c != nullptr) {
        std::string *bytes = leveldb::WriteBatchInternal::MutableContents(&batch);
        bytes->append(theirs(buf_slice(&c->bytes)).data(), c->bytes.len);
        leveldb::WriteBatchInternal::SetCount(&batch, static_cast<int>(c->count));
    }
    return text_of(db->db->Write(o, c != nullptr ? &batch : nullptr));
}

void ldb_compact_range(ldb *db, slice start, slice end, bool (*goes_on)(void *ctx), void *ctx)
{
    db->files->compact(theirs(start), theirs(end), [=] { return goes_on == nullptr || goes_on(ctx); });
}

/* ---- whole files ---- */

char *ldb_delete_range(ldb *db, slice start, slice end)
{
    return text_of(db->files->delete_range(theirs(start), theirs(end)));
}

char *ldb_patch_range(ldb *db, slice start, slice end, const ldb_changes *changes, slice holes)
{
    return text_of(db->files->replace_range(theirs(start), theirs(end), changes, theirs(holes)));
}

char *ldb_record_holes(ldb *db)
{
    return text_of(db->files->record_holes());
}

void ldb_await_idle(ldb *db)
{
    leveldb::Damage::Urgency urgency(db->damage.get());
    ldb_env_await_idle(db->env.env);
}

bool ldb_awaits_reads(ldb *db)
{
    return db->damage->awaits_reads();
}

char *ldb_fill_holes_at_risk(ldb *db)
{
    return text_of(db->files->fill_holes(true));
}

char *ldb_scrub(ldb *db, store_scrub *pass, size_t bytes)
{
    return text_of(db->files->scrub(pass, bytes));
}

bool ldb_hides(ldb *db, slice first, slice last)
{
    return db->files->hides(theirs(first), theirs(last));
}

char *ldb_reclaim(ldb *db)
{
    return text_of(db->files->await_reclaimed());
}

char *ldb_ingest(ldb *db, const char *store, uint64_t id, uint32_t count)
{
    std::vector<std::string> paths;
    for (uint32_t number = 0; number < count; number++) {
        char *path = ldb_stage_path(store, id, number);
        paths.emplace_back(path);
        mem_free(path);
    }
    return text_of(db->files->ingest(paths));
}

/* ---- reading in order ---- */

store_snapshot *ldb_pin(ldb *db)
{
    return reinterpret_cast<store_snapshot *>(db->files->create_snapshot());
}

void ldb_unpin(ldb *db, store_snapshot *snap)
{
    db->files->destroy_snapshot(reinterpret_cast<store_snapshot_ldb *>(snap));
}

ldb_cursor *ldb_cursor_create(ldb *db, const store_snapshot *snap, bool fills_cache,
                              const store_bounds *bounds)
{
    leveldb::WholeFiles::Reading reading =
        db->files->begin_reading(reinterpret_cast<const store_snapshot_ldb *>(snap), fills_cache);
    auto *c = new ldb_cursor;
    c->entries = new Entries;
    c->entries->bounds = bounds;
    c->entries->all.reset(reading.entries);
    if (reading.deleted != nullptr) {
        c->entries->dead = std::make_unique<leveldb::DeadFilter>(reading.deleted);
    }
    c->it.reset(db->files->show_current(reading, c->entries, fills_cache));
    return c;
}

void ldb_cursor_destroy(ldb_cursor *c)
{
    delete c;
}

static bool record_at(ldb_cursor *c, slice *key, slice *value)
{
    /* Backwards, a key's older values come first, and the error may have hidden a newer one. */
    if (!c->it->Valid() || (!c->entries->Valid() && !c->entries->status().ok())) {
        return false;
    }
    *key = ours(c->it->key());
    *value = ours(c->it->value());
    return true;
}

bool ldb_cursor_seek(ldb_cursor *c, slice to, slice *key, slice *value)
{
    c->it->Seek(theirs(to));
    return record_at(c, key, value);
}

bool ldb_cursor_seek_below(ldb_cursor *c, slice to, slice *key, slice *value)
{
    c->entries->below = to;
    c->it->SeekToLast();
    return record_at(c, key, value);
}

bool ldb_cursor_next(ldb_cursor *c, slice *key, slice *value)
{
    c->it->Next();
    return record_at(c, key, value);
}

bool ldb_cursor_prev(ldb_cursor *c, slice *key, slice *value)
{
    c->it->Prev();
    return record_at(c, key, value);
}

char *ldb_cursor_error(ldb_cursor *c)
{
    return text_of(c->it->status());
}

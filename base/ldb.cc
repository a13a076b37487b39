/* LevelDB for C: see ldb.h. The only C++ of the project; it uses the library's public headers alone. */
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstring>
#include <deque>
#include <endian.h>
#include <fcntl.h>
#include <leveldb/cache.h>
#include <leveldb/comparator.h>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/filter_policy.h>
#include <leveldb/write_batch.h>
#include <memory>
#include <mutex>
#include <thread>
#include <unistd.h>

extern "C" {
#include "ldb.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "store_map.h"
}

using leveldb::Slice;
using leveldb::Status;
using Clock = std::chrono::steady_clock;
using Lock = std::unique_lock<std::mutex>;

namespace
{

constexpr unsigned LEVEL0_BEHIND = 7; /* LevelDB delays every write from 8 files on */
constexpr unsigned BURST_MEMTABLES = 12;
constexpr std::chrono::milliseconds BURST_PAUSE(300); /* without a large batch: the burst is over */
constexpr std::chrono::seconds LOG_AGAIN(1);          /* after that */
constexpr size_t MEMTABLE_RECORD_BYTES = 32; /* what a record takes there beyond its bytes */
constexpr size_t WRITE_BEHIND_BYTES = 256 << 10;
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

/* The library's own order, without a call of memcmp() for each pair of short keys. */
struct Order : leveldb::Comparator {
    const Comparator *plain = leveldb::BytewiseComparator();

    static uint64_t word(const char *p)
    {
        uint64_t w;
        memcpy(&w, p, sizeof w);
        return be64toh(w);
    }
    int Compare(const Slice &a, const Slice &b) const override
    {
        size_t n = std::min(a.size(), b.size());
        if (n < 8 || n > 64) {
            return a.compare(b);
        }
        for (size_t i = 0;; i = std::min(i + 8, n - 8)) {
            uint64_t x = word(a.data() + i), y = word(b.data() + i);
            if (x != y) {
                return x < y ? -1 : 1;
            }
            if (i == n - 8) {
                return (a.size() > b.size()) - (a.size() < b.size());
            }
        }
    }
    const char *Name() const override
    {
        return plain->Name();
    }
    void FindShortestSeparator(std::string *start, const Slice &limit) const override
    {
        plain->FindShortestSeparator(start, limit);
    }
    void FindShortSuccessor(std::string *key) const override
    {
        plain->FindShortSuccessor(key);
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
        return error == 0 ? Status::OK() : Status::IOError(path, strerror(error));
    }
};

/* Of the write-ahead log that is being written, and its memtable. */
struct LogState {
    std::atomic<bool> has_ended{false};
    std::atomic<uint64_t> syncs_left_out{0};
    std::atomic<size_t> memtable_bytes{0};
};

/* A log that has ended stays a prefix of its records, as after a crash. */
struct Output : leveldb::WritableFile {
    std::unique_ptr<WritableFile> file;
    metric *bytes;
    LogState *log; /* NULL: a table or a manifest */

    Output(WritableFile *f, metric *m, LogState *l) : file(f), bytes(m), log(l)
    {
    }
    bool has_ended() const
    {
        return log != nullptr && log->has_ended;
    }
    Status Append(const Slice &data) override
    {
        if (has_ended()) {
            return Status::OK();
        }
        if (bytes != nullptr) {
            metric_add(bytes, static_cast<int64_t>(data.size()));
        }
        return file->Append(data);
    }
    /* LevelDB flushes a table after each block, a system call that nobody needs before Sync(). */
    Status Flush() override
    {
        return log != nullptr ? file->Flush() : Status::OK();
    }
    Status Sync() override
    {
        if (has_ended()) {
            log->syncs_left_out++;
            return Status::OK();
        }
        return file->Sync();
    }
    Status Close() override
    {
        return file->Close();
    }
};

struct Manifest : Output {
    store_map *map;
    std::string unsynced;
    uint64_t offset = 0;

    Manifest(WritableFile *f, store_map *m) : Output(f, nullptr, nullptr), map(m)
    {
    }
    Status Append(const Slice &data) override
    {
        unsynced.append(data.data(), data.size());
        return Output::Append(data);
    }
    Status Sync() override
    {
        Status s = Output::Sync();
        if (s.ok()) {
            store_map_manifest(map, offset, ours(unsynced));
            offset += unsynced.size();
            unsynced.clear();
        }
        return s;
    }
};

/* A table goes to the disk while it is made. All at once, at its Sync(), it would keep the syncs of
 * commits waiting. What fails here fails that Sync() too. */
struct TableOutput : Output {
    int fd;
    size_t unsent = 0;

    TableOutput(WritableFile *f, metric *m, const std::string &path)
        : Output(f, m, nullptr), fd(open(path.c_str(), O_RDONLY | O_CLOEXEC))
    {
    }
    ~TableOutput() override
    {
        if (fd >= 0) {
            close(fd);
        }
    }
    Status Append(const Slice &data) override
    {
        unsent += data.size();
        if (unsent >= WRITE_BEHIND_BYTES && fd >= 0) {
            unsent = 0;
            (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
        }
        return Output::Append(data);
    }
};

struct Env : leveldb::EnvWrapper {
    const ldb_options options;
    store_tables *tables = store_tables_create();
    store_map *map;
    LogState log;
    std::mutex mutex; /* guards what follows; LevelDB is not called under it */
    std::condition_variable changed;
    std::deque<std::pair<void (*)(void *), void *>> work; /* the first one runs */
    std::string log_path, full_log_path;        /* the second: of a memtable that is no table yet */
    uint64_t memtables = 0, memtables_gone = 0; /* begun; of these, made into tables */
    uint64_t burst_began = 0;                   /* at which memtable */
    size_t burst_bytes = 0;
    Clock::time_point burst_ends;
    bool is_ending = false;
    std::thread background;

    Env(const char *dir, const ldb_options &o)
        : EnvWrapper(Default()), options(o), map(store_map_create(dir, tables))
    {
        sigset_t all, old;
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &old);
        background = std::thread([this] { run(); });
        pthread_sigmask(SIG_SETMASK, &old, nullptr);
    }
    ~Env() override
    {
        Lock lock(mutex);
        is_ending = true;
        changed.notify_all();
        lock.unlock();
        background.join();
        store_map_destroy(map);
        store_tables_destroy(tables);
    }
    /* Whether writers would soon wait, if the memtable is full in time or not. After an error of the
 * background it does nothing more, and they fail instead. */
    bool would_stall(bool is_filling) const
    {
        bool has_full = !full_log_path.empty();
        return !work.empty() &&
               ((is_filling && has_full) || store_map_level0(map) + has_full >= LEVEL0_BEHIND);
    }
    /* A short load has processor and disk to itself as far as level 0 has room. A long one would
 * only wait for the compactions later. */
    bool may_compact_later() const
    {
        return full_log_path.empty() && Clock::now() < burst_ends &&
               memtables - burst_began < BURST_MEMTABLES &&
               store_map_level0(map) < LEVEL0_BEHIND - 1;
    }
    void run()
    {
        pthread_setname_np(pthread_self(), "compaction");
        Lock lock(mutex);
        for (;;) {
            changed.wait(lock, [this] { return is_ending || !work.empty(); });
            if (work.empty()) {
                return;
            }
            while (may_compact_later()) {
                changed.wait_until(lock, Clock::time_point(burst_ends));
            }
            auto job = work.front();
            lock.unlock();
            job.first(job.second);
            lock.lock();
            work.pop_front();
            changed.notify_all();
        }
    }
    void Schedule(void (*function)(void *), void *arg) override
    {
        Lock lock(mutex);
        work.emplace_back(function, arg);
        changed.notify_all();
    }
    Status NewRandomAccessFile(const std::string &path, leveldb::RandomAccessFile **out) override
    {
        auto table = std::make_unique<Table>();
        table->path = path;
        int error = store_table_open(tables, path.c_str(), &table->file);
        *out = error == 0 ? table.release() : nullptr;
        return error == 0 ? Status::OK() : Status::IOError(path, strerror(error));
    }
    Status NewWritableFile(const std::string &path, leveldb::WritableFile **out) override
    {
        Status s = target()->NewWritableFile(path, out);
        if (s.ok() && path.compare(path.size() - 4, 4, ".log") == 0) {
            *out = new Output(*out, options.log_bytes, &log);
            log.has_ended = false;
            log.memtable_bytes = 0;
            Lock lock(mutex);
            full_log_path = log_path;
            log_path = path;
            memtables_gone = memtables > 0 ? memtables - 1 : 0; /* LevelDB has two at most */
            memtables++;
            store_map_memtable_full(map);
            changed.notify_all();
        } else if (s.ok() && path.compare(path.rfind('/'), 10, "/MANIFEST-") == 0) {
            *out = new Manifest(*out, map);
        } else if (s.ok()) {
            *out = new TableOutput(*out, options.table_bytes, path);
        }
        return s;
    }
    Status RemoveFile(const std::string &path) override
    {
        Lock lock(mutex);
        if (path == full_log_path) {
            full_log_path.clear();
            memtables_gone = memtables - 1;
            store_map_memtable_gone(map);
            changed.notify_all();
        }
        lock.unlock();
        return target()->RemoveFile(path);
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
    Order order;
    std::unique_ptr<leveldb::Cache> cache;
    std::unique_ptr<const leveldb::FilterPolicy> filter;
    std::unique_ptr<leveldb::DB> db; /* last: it goes first */
    std::mutex switching;            /* one ldb_make_table() at a time */

    ldb(const char *dir, const ldb_options &o) : env(dir, o)
    {
    }
};

struct ldb_changes {
    std::unique_ptr<leveldb::WriteBatch> batch = std::make_unique<leveldb::WriteBatch>();
    store_hulls keys = {};
};

char *ldb_open(const char *path, const ldb_options *o, ldb **out)
{
    auto db = std::make_unique<ldb>(path, *o);
    db->cache.reset(leveldb::NewLRUCache(o->cache_bytes));
    if (o->bloom_bits != 0) {
        db->filter.reset(leveldb::NewBloomFilterPolicy(o->bloom_bits));
    }
    leveldb::Options options;
    options.env = &db->env;
    options.comparator = &db->order;
    options.block_cache = db->cache.get();
    options.filter_policy = db->filter.get();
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
    if (db != nullptr && db->env.log.has_ended) {
        mem_free(ldb_make_table(db)); /* if that fails, the next start is as after a crash */
    }
    delete db;
}

store_map *ldb_map(ldb *db)
{
    return db->env.map;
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

/* After a burst, a new memtable brings the log back. An error is told to the next write. */
static void resume_log(ldb *db)
{
    Lock switching(db->switching, std::try_to_lock), lock(db->env.mutex);
    if (switching && Clock::now() > db->env.burst_ends + LOG_AGAIN && !db->env.would_stall(true)) {
        lock.unlock();
        db->db->Write(leveldb::WriteOptions(), nullptr);
    }
}

char *ldb_apply(ldb *db, ldb_changes *c, size_t count, bool sync)
{
    LogState &log = db->env.log;
    if (log.has_ended && !sync) {
        resume_log(db);
    }
    uint64_t left_out = log.syncs_left_out;
    leveldb::WriteOptions o;
    o.sync = sync;
    Status s = db->db->Write(o, c->batch.get());
    store_map_written(db->env.map, &c->keys); /* afterwards: never for an earlier memtable */
    log.memtable_bytes += c->batch->ApproximateSize() + count * MEMTABLE_RECORD_BYTES;
    return s.ok() && sync && log.syncs_left_out != left_out ? ldb_make_table(db) : text_of(s);
}

void ldb_expect_large(ldb *db, size_t bytes)
{
    Env &env = db->env;
    Lock lock(env.mutex);
    Clock::time_point now = Clock::now();
    if (now > env.burst_ends) {
        env.burst_began = env.memtables;
        env.burst_bytes = 0;
    }
    env.burst_ends = now + BURST_PAUSE;
    env.burst_bytes += bytes;
    if (env.burst_bytes >= env.options.write_buffer_bytes / 4) {
        env.log.has_ended = true;
    }
}

bool ldb_lags(ldb *db)
{
    Lock lock(db->env.mutex);
    return db->env.would_stall(db->env.log.memtable_bytes > db->env.options.write_buffer_bytes / 2);
}

/*
 * A write without a batch asks for a new memtable, as CompactRange() does it. It must not come before
 * there is room, or all writers wait behind it. And it may have to come again: LevelDB calls it done
 * when it has joined it to the batch of another writer.
 */
char *ldb_make_table(ldb *db)
{
    Env &env = db->env;
    Lock switching(db->switching), lock(env.mutex);
    uint64_t wanted = env.memtables;
    Status s;
    while (s.ok() && env.memtables_gone < wanted) {
        if (env.memtables == wanted ? env.would_stall(true) : !env.work.empty()) {
            env.changed.wait(lock);
            continue;
        }
        lock.unlock(); /* a background that has stopped short tells its error here, too */
        s = db->db->Write(leveldb::WriteOptions(), nullptr);
        lock.lock();
    }
    return text_of(s);
}

void ldb_compact_range(ldb *db, slice start, slice end)
{
    Slice from = theirs(start), to = theirs(end);
    Lock lock(db->env.mutex);
    db->env.changed.wait(lock, [db] { return !db->env.would_stall(true); });
    lock.unlock();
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

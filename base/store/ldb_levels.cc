/*
 * LevelDB's list of table files. The edited library calls the first half, which carries out what
 * ldb_shape.c decides. The second half reads the list for ldb_levels.h.
 *
 * Every read takes the database's mutex, so it is held only to pin a version, which never changes.
 * Whatever visits all files or touches the disk runs without it.
 */
#include "db/builder.h"
#include "db/db_impl.h"
#include "db/filename.h"
#include "db/memtable.h"
#include "db/table_cache.h"
#include "db/version_set.h"
#include "ldb_damage.h"
#include "ldb_patch.h"
#include "ldb_reader.h"
#include "ldb_steps.h"
#include "table/merger.h"
#include "util/mutexlock.h"

#include <algorithm>
#include <leveldb/env.h>
#include <leveldb/table.h>
#include <memory>
#include <utility>
#include <vector>

extern "C" {
#include "files/disk_read.h"
#include "ldb_env.h"
#include "ldb_levels.h"
}

namespace leveldb
{

static_assert(config::kNumLevels == LDB_LEVELS);
using Files = std::vector<FileMetaData *>;

/* The current version, for as long as this lives. */
class Levels
{
  public:
    explicit Levels(DB *db) : db_(static_cast<DBImpl *>(db))
    {
        MutexLock lock(&db_->mutex_);
        version_ = db_->versions_->current();
        version_->Ref();
    }
    Levels(const Levels &) = delete;
    Levels &operator=(const Levels &) = delete;
    ~Levels()
    {
        pins_.clear();
        MutexLock lock(&db_->mutex_);
        version_->Unref();
    }

    const Files &files(int level) const
    {
        return version_->files_[level];
    }

    /* From there on, the files of the level may have keys at or above this one. */
    Files::const_iterator first_reaching(int level, slice key) const
    {
        auto is_below = [key](const FileMetaData *f) {
            return slice_cmp(ours(f->largest.user_key()), key) < 0;
        };
        const Files &all = files(level);
        return level == 0 ? all.begin() : std::partition_point(all.begin(), all.end(), is_below);
    }

    /* The file stays open as long as the version is held. Null: it does not open. */
    const Table *open(const FileMetaData &f, store_file *out)
    {
        Table *table = nullptr;
        pins_.emplace_back(
            db_->table_cache_->NewIterator(ReadOptions(), f.number, f.file_size, &table));
        if (table != nullptr) {
            *out = ldb_file_of(pins_.back().get());
        }
        return table;
    }

    static void walk_memtables(DB *base, slice start, slice end, store_unflushed_fn fn, void *ctx)
    {
        auto *db = static_cast<DBImpl *>(base);
        std::vector<MemTable *> tables;
        std::vector<Iterator *> parts;
        db->mutex_.Lock();
        for (MemTable *table : {db->mem_, db->imm_}) {
            if (table != nullptr) {
                table->Ref();
                tables.push_back(table);
                parts.push_back(table->NewIterator());
            }
        }
        db->mutex_.Unlock();
        std::unique_ptr<Iterator> it(NewMergingIterator(&db->internal_comparator_, parts.data(),
                                                        static_cast<int>(parts.size())));
        it->Seek(InternalKey(theirs(start), kMaxSequenceNumber, kValueTypeForSeek).Encode());
        for (; it->Valid(); it->Next()) {
            slice key = ours(ExtractUserKey(it->key()));
            if (slice_cmp(key, end) >= 0 || !fn(ctx, key, it->value().size())) {
                break;
            }
        }
        it.reset();
        MutexLock lock(&db->mutex_);
        for (MemTable *table : tables) {
            table->Unref();
        }
    }

    static void list_files(const Version *v, int levels, std::vector<uint64_t> *out)
    {
        for (int level = 0; level < levels; level++) {
            for (const FileMetaData *f : v->files_[level]) {
                out->push_back(f->number);
            }
        }
    }

    static int last_level(const Version *v)
    {
        int level = config::kNumLevels - 1;
        while (level > 0 && v->files_[level].empty()) {
            level--;
        }
        return level;
    }

    /* Pins all versions that anybody reads, the current one last. */
    static std::vector<Version *> pin_all(DBImpl *db)
    {
        std::vector<Version *> all;
        Version *head = db->versions_->current()->next_;
        for (Version *v = head->next_; v != head; v = v->next_) {
            v->Ref();
            all.push_back(v);
        }
        return all;
    }

    /* The order of the levels stays, and one record of the manifest is atomic. */
    static Status move_down(DBImpl *db, const Version *v)
    {
        VersionEdit edit;
        VersionEdit second;
        bool is_split = ldb_shape_moves_in_two_edits();
        for (int level = 1; level < config::kNumLevels - 1; level++) {
            for (const FileMetaData *f : v->files_[level]) {
                edit.RemoveFile(level, f->number);
                (is_split ? second : edit)
                    .AddFile(level + 1, f->number, f->file_size, f->smallest, f->largest);
            }
        }
        Status s = db->versions_->LogAndApply(&edit, &db->mutex_);
        return s.ok() && is_split ? db->versions_->LogAndApply(&second, &db->mutex_) : s;
    }

    /* Level 0 is ordered by file numbers. The new file takes the place of all others, and no flush can
     * come between, because this is the thread that flushes. */
    static Status merge_level0(DBImpl *db, const Files &files)
    {
        FileMetaData merged;
        merged.number = db->versions_->NewFileNumber();
        db->pending_outputs_.insert(merged.number);
        db->mutex_.Unlock();
        ldb_shape_begin_table(db->options_.shape, merged.number, 0);
        VersionEdit edit;
        ReadOptions once;
        once.fill_cache = false;
        std::vector<Iterator *> inputs;
        for (const FileMetaData *f : files) {
            inputs.push_back(db->table_cache_->NewIterator(once, f->number, f->file_size));
            edit.RemoveFile(0, f->number);
        }
        Iterator *all = NewMergingIterator(&db->internal_comparator_, inputs.data(),
                                           static_cast<int>(inputs.size()));
        Status s = BuildTable(db->dbname_, db->env_, db->options_, db->table_cache_, all, &merged);
        delete all;
        db->mutex_.Lock();
        s = s.ok() ? db->options_.damage->check_inputs() : s;
        if (s.ok()) {
            if (merged.file_size > 0) { /* All their blocks may be lost. */
                edit.AddFile(0, merged.number, merged.file_size, merged.smallest, merged.largest);
            }
            s = db->versions_->LogAndApply(&edit, &db->mutex_);
        }
        db->pending_outputs_.erase(merged.number);
        return s;
    }

    static uint64_t bytes_beside(Version *v, int level, const FileMetaData &f)
    {
        Files beside;
        uint64_t bytes = 0;
        v->GetOverlappingInputs(level, &f.smallest, &f.largest, &beside);
        for (const FileMetaData *other : beside) {
            bytes += other->file_size;
        }
        return bytes;
    }

    /*
     * Level 0 spans all tables that rows are appended to, so its compaction would rewrite what has been
     * appended before. Such files can leave level 1 for free first. But then level 1 never fills, and
     * its deletions never move down. So this ends when the other files cover too much of level 2.
     */
    static bool spare_level1(Version *v, ldb_shape *shape, VersionEdit *edit)
    {
        constexpr uint64_t FILES_BELOW_MAX = 10; /* as for the library's own moves */
        const Files &files = v->files_[1];
        uint64_t file_bytes = ldb_shape_file_bytes(shape);
        uint64_t covered = 0;
        bool has_any = false;
        for (size_t i = 0; i < files.size() && ldb_shape_spares_level1(shape, covered); i++) {
            const FileMetaData &f = *files[i];
            uint64_t below = bytes_beside(v, 2, f);
            covered += below;
            /* Older entries of its last key must not stay above it. */
            bool is_cut =
                i + 1 < files.size() && files[i + 1]->smallest.user_key() == f.largest.user_key();
            if (!is_cut && below == 0 && f.file_size >= file_bytes / 4 &&
                bytes_beside(v, 3, f) <= FILES_BELOW_MAX * file_bytes) {
                edit->RemoveFile(1, f.number);
                edit->AddFile(2, f.number, f.file_size, f.smallest, f.largest);
                has_any = true;
            }
        }
        return has_any && ldb_shape_spares_level1(shape, covered);
    }

    static bool rearrange(DBImpl *db, Status *out)
    {
        Version *v = db->versions_->current();
        if (v->compaction_score_ < 1) {
            return false;
        }
        if (v->compaction_level_ > 0) {
            bool is_last = v->compaction_level_ == last_level(v);
            *out = is_last ? move_down(db, v) : Status();
            return is_last;
        }
        Files files = v->files_[0];
        uint64_t all = 0;
        uint64_t largest = 0;
        uint64_t below = 0;
        for (const FileMetaData *f : files) {
            all += f->file_size;
            largest = std::max(largest, f->file_size);
            below = std::max(below, bytes_beside(v, 1, *f));
        }
        if (ldb_shape_merges_level0(db->options_.shape, largest, below) && ldb_env_claim(all)) {
            *out = merge_level0(db, files);
            return true;
        }
        VersionEdit edit;
        bool spares = spare_level1(v, db->options_.shape, &edit);
        *out = spares ? db->versions_->LogAndApply(&edit, &db->mutex_) : Status();
        return spares;
    }

    /* False if the library has the space for its next compaction. */
    static bool take_smaller_step(DBImpl *db, Status *out)
    {
        Version *v = db->versions_->current();
        WholeFiles::Steps steps(db, db->shutting_down_);
        if (v->compaction_score_ >= 1) {
            if (steps.claim_for_library(v->compaction_level_)) {
                return false;
            }
            *out = steps.relieve(v->compaction_level_);
            return true;
        }
        if (v->file_to_compact_ == nullptr || steps.claim_for_library(v->file_to_compact_level_)) {
            return false;
        }
        v->file_to_compact_ = nullptr; /* It would only speed up lookups. */
        return true;
    }

  private:
    DBImpl *db_;
    Version *version_;
    std::vector<std::unique_ptr<Iterator>> pins_;
};

/* ---- for the library ---- */

void VersionSet::Finalize(Version *v)
{
    ldb_level levels[LDB_LEVELS] = {};
    for (int level = 0; level < LDB_LEVELS; level++) {
        levels[level].files = v->files_[level].size();
        for (const FileMetaData *f : v->files_[level]) {
            levels[level].bytes += f->file_size;
            levels[level].largest_bytes = std::max(levels[level].largest_bytes, f->file_size);
        }
    }
    ldb_choice choice = ldb_shape_choose(options_->shape, levels);
    v->compaction_level_ = choice.level;
    v->compaction_score_ = choice.score;
}

bool DBImpl::RearrangeLevels()
{
    CutFilesForRuns();
    Status s = options_.damage->begin_compaction(versions_->NumLevelFiles(0));
    bool has_acted = !s.ok() || Levels::rearrange(this, &s) || Levels::take_smaller_step(this, &s);
    ldb_shape_set_starved(options_.shape, s.IsNotSupportedError());
    if (!has_acted) {
        return false;
    }
    if (!s.ok() && !s.IsNotSupportedError()) {
        RecordBackgroundError(s);
    }
    RemoveObsoleteFiles();
    if (s.IsNotSupportedError()) {
        background_work_finished_signal_.SignalAll();
        mutex_.Unlock();
        ldb_env_await_space();
        mutex_.Lock();
    }
    return true;
}

namespace
{

/* What a database needed at one moment. */
struct Needed {
    std::vector<uint64_t> tables; /* sorted */
    uint64_t first_log, previous_log, manifest;

    bool has(uint64_t number, FileType type) const
    {
        switch (type) {
        case kLogFile:
            return number >= first_log || number == previous_log;
        case kDescriptorFile:
            return number >= manifest;
        case kTableFile:
        case kTempFile: /* Number 0 is the mark of store_inspection.h. */
            return number == 0 || std::binary_search(tables.begin(), tables.end(), number);
        default:
            return true;
        }
    }
};

void close_table(void *cache, uint64_t number)
{
    static_cast<TableCache *>(cache)->Evict(number);
}

} // namespace

/* The directory is read first: a file that existed then, and is not needed later, never will be. */
void DBImpl::RemoveObsoleteFiles()
{
    /* The library has just recorded that it gave up a compaction, and has held the mutex since. Only
     * the outputs were written, so nothing is in doubt. */
    if (bg_error_.IsNotSupportedError()) {
        bg_error_ = Status::OK();
    }
    std::vector<std::string> names;
    mutex_.Unlock();
    env_->GetChildren(dbname_, &names); /* If it fails, the next call finds the files. */
    mutex_.Lock();
    if (!bg_error_.ok()) { /* It is not known which version the manifest has. */
        return;
    }
    Needed needed = {{pending_outputs_.begin(), pending_outputs_.end()},
                     versions_->LogNumber(),
                     versions_->PrevLogNumber(),
                     versions_->ManifestFileNumber()};
    std::vector<Version *> pinned = Levels::pin_all(this);
    mutex_.Unlock();

    std::vector<uint64_t> upper = needed.tables;
    Levels::list_files(pinned.back(), std::max(Levels::last_level(pinned.back()), 1), &upper);
    std::sort(upper.begin(), upper.end());
    for (const Version *v : pinned) {
        Levels::list_files(v, config::kNumLevels, &needed.tables);
    }
    std::sort(needed.tables.begin(), needed.tables.end());
    for (const std::string &name : names) {
        uint64_t number = 0;
        FileType type = kInfoLogFile;
        if (ParseFileName(name, &number, &type) && !needed.has(number, type)) {
            close_table(table_cache_, number);
            env_->RemoveFile(dbname_ + "/" + name);
        }
    }
    ldb_shape_keep_upper(options_.shape, upper.data(), upper.size(), close_table, table_cache_);

    mutex_.Lock();
    for (Version *v : pinned) {
        v->Unref();
    }
}

} // namespace leveldb

/* ---- ldb_levels.h ---- */

using leveldb::FileMetaData;
using leveldb::Levels;

struct ldb_files_hold : Levels {
    using Levels::Levels;
};

/* A walk may end at any key, so no file is opened before the walk has come to it. */
bool ldb_files_take(ldb *db, slice start, buf *end, ldb_files *out)
{
    out->count = 0;
    out->hold = new ldb_files_hold(ldb_database(db));
    for (int level = 0; level < LDB_LEVELS; level++) {
        auto files_end = out->hold->files(level).end();
        for (auto it = out->hold->first_reaching(level, start); it != files_end; ++it) {
            slice first = ours((*it)->smallest.user_key());
            if (slice_cmp(first, start) > 0) {
                if (slice_cmp(first, buf_slice(end)) < 0) {
                    buf_clear(end);
                    buf_put_slice(end, first);
                }
                break; /* Level 0 is sorted by first keys too. */
            }
            if (slice_cmp(ours((*it)->largest.user_key()), start) >= 0 &&
                (out->count == LDB_FILES_MAX ||
                 out->hold->open(**it, &out->at[out->count++]) == nullptr)) {
                return false;
            }
        }
    }
    return true;
}

void ldb_files_give_back(ldb_files *files)
{
    delete files->hold;
}

namespace
{

struct RangeSize {
    static constexpr size_t SAMPLES = 3, LOOKS_MAX = 256;
    Levels &levels;
    slice start, end;
    bool is_on_disk;

    double expansion(const store_file &file) const
    {
        return is_on_disk ? 1 : file.expansion;
    }

    /* Of a file that the range begins or ends in. */
    double part_of(const FileMetaData &f)
    {
        store_file file = {};
        const leveldb::Table *table = levels.open(f, &file);
        if (table == nullptr) {
            return 0;
        }
        auto offset_of = [table](slice key) {
            leveldb::InternalKey first(theirs(key), leveldb::kMaxSequenceNumber,
                                       leveldb::kValueTypeForSeek);
            return table->ApproximateOffsetOf(first.Encode());
        };
        uint64_t from = offset_of(start);
        uint64_t to = slice_cmp(ours(f.largest.user_key()), end) < 0 ? f.file_size : offset_of(end);
        return to > from ? static_cast<double>(to - from) * expansion(file) : 0;
    }

    /* Leaves `out` as it is unless the file is open already. */
    void look_at(const FileMetaData &f, store_file *out)
    {
        struct disk_reader before = std::exchange(disk_reader, {DISK_PROBE, false, 0});
        levels.open(f, out);
        disk_reader = before;
    }

    /* Only a few of the files are opened. Each stands for those of its neighbors that are not open.
     * While a level is being compressed, neighbors can differ widely. */
    double all_of(const leveldb::Files &files, bool may_be_compressed)
    {
        double bytes = 0;
        size_t step = (files.size() + SAMPLES - 1) / SAMPLES;
        store_file sample = {nullptr, nullptr, 1};
        for (size_t i = 0; i < files.size(); i++) {
            if (may_be_compressed && !is_on_disk && i % step == 0) {
                levels.open(*files[std::min(i + step / 2, files.size() - 1)], &sample);
            }
            store_file file = sample;
            if (may_be_compressed && !is_on_disk && files.size() <= LOOKS_MAX) {
                look_at(*files[i], &file);
            }
            bytes += static_cast<double>(files[i]->file_size) * expansion(file);
        }
        return bytes;
    }

    double of_level(int level)
    {
        double bytes = 0;
        leveldb::Files inside;
        for (auto it = levels.first_reaching(level, start);
             it != levels.files(level).end() &&
             slice_cmp(ours((*it)->smallest.user_key()), end) < 0;
             ++it) {
            slice last = ours((*it)->largest.user_key());
            if (slice_cmp(ours((*it)->smallest.user_key()), start) >= 0 &&
                slice_cmp(last, end) < 0) {
                inside.push_back(*it);
            } else if (slice_cmp(last, start) >= 0) {
                bytes += part_of(**it);
            }
        }
        return bytes + all_of(inside, level >= LDB_FIRST_COMPRESSIBLE);
    }
};

} // namespace

uint64_t ldb_range_bytes(ldb *db, slice start, slice end, bool is_on_disk)
{
    Levels levels(ldb_database(db));
    RangeSize size = {levels, start, end, is_on_disk};
    double bytes = 0;
    for (int level = 0; level < LDB_LEVELS && slice_cmp(start, end) < 0; level++) {
        bytes += size.of_level(level);
    }
    return static_cast<uint64_t>(bytes);
}

void ldb_walk_memtables(ldb *db, slice start, slice end, store_unflushed_fn fn, void *ctx)
{
    Levels::walk_memtables(ldb_database(db), start, end, fn, ctx);
}

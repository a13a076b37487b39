/* See ldb_steps.h. */
#include "ldb_steps.h"

#include "db/db_impl.h"
#include "db/filename.h"
#include "db/table_cache.h"
#include "db/version_set.h"
#include "ldb_damage.h"
#include "ldb_patch.h"
#include "ldb_reader.h"
#include "table/merger.h"
#include "util/mutexlock.h"

#include <algorithm>
#include <leveldb/env.h>
#include <leveldb/table_builder.h>

extern "C" {
#include "ldb_env.h"
}

namespace leveldb
{

namespace
{

constexpr uint64_t EXPANSION_FILES = 25; /* The library adds inputs up to that size. */

uint64_t bytes_of(const std::vector<FileMetaData> &files)
{
    uint64_t bytes = 0;
    for (const FileMetaData &file : files) {
        bytes += file.file_size;
    }
    return bytes;
}

/* For each file of a level other than 0, the bytes that it overlaps in the next. */
std::vector<uint64_t> overlaps_of(const std::vector<FileMetaData> &files,
                                  const std::vector<FileMetaData> &below)
{
    std::vector<uint64_t> overlaps;
    auto first = below.begin();
    for (const FileMetaData &file : files) {
        while (first != below.end() &&
               first->largest.user_key().compare(file.smallest.user_key()) < 0) {
            ++first;
        }
        overlaps.push_back(0);
        for (auto it = first;
             it != below.end() && it->smallest.user_key().compare(file.largest.user_key()) <= 0;
             ++it) {
            overlaps.back() += it->file_size;
        }
    }
    return overlaps;
}

void sort_by_age(std::vector<FileMetaData> *files)
{
    std::sort(files->begin(), files->end(),
              [](const auto &a, const auto &b) { return a.number < b.number; });
}

Status no_space()
{
    return Status::NotSupported("no step of the compaction fits the disk");
}

} // namespace

/* ---- writing ---- */

/* The entries of a merge's inputs that some reader may still need. */
class WholeFiles::Steps::Survivors
{
  public:
    Survivors(DBImpl *db, const Merge &m)
        : filter_(m.deleted != nullptr ? m.deleted : std::make_shared<const RangeList>()),
          damage_(db->options_.damage), version_(db->versions_->current()), level_(m.level),
          drops_deletions_(!m.above.empty() || m.has_older_entries),
          oldest_read_(db->snapshots_.empty() ? db->versions_->LastSequence()
                                              : db->snapshots_.oldest()->sequence_number())
    {
        version_->Ref();
    }
    Survivors(const Survivors &) = delete;
    Survivors &operator=(const Survivors &) = delete;
    ~Survivors()
    {
        version_->Unref();
    }

    /* This and the moves run without the mutex. */
    void open(DBImpl *db, const Merge &m)
    {
        ReadOptions once;
        once.fill_cache = false;
        std::vector<Iterator *> inputs;
        for (const Files *files : {&m.above, &m.beside}) {
            for (const FileMetaData &f : *files) {
                inputs.push_back(db->table_cache_->NewIterator(once, f.number, f.file_size));
            }
        }
        all.reset(NewMergingIterator(&db->internal_comparator_, inputs.data(),
                                     static_cast<int>(inputs.size())));
        all->SeekToFirst();
        settle();
    }
    void next()
    {
        all->Next();
        settle();
    }

    std::unique_ptr<Iterator> all;

  private:
    bool is_in_deeper_level(const Slice &key) const
    {
        bool is_there = false;
        for (int level = level_ + 1; level < config::kNumLevels && !is_there; level++) {
            is_there = version_->NumFiles(level) > 0 && version_->OverlapInLevel(level, &key, &key);
        }
        return is_there;
    }
    void settle()
    {
        for (; filter_.pass_forward(all.get(), nullptr) && all->Valid(); all->Next()) {
            ldb_env_between_keys();
            Slice key = ExtractUserKey(all->key());
            uint64_t tag = ldb_tag(ours(all->key()));
            if (is_hidden_ && key == last_key_) {
                continue;
            }
            last_key_.assign(key.data(), key.size());
            is_hidden_ = tag >> 8 <= oldest_read_;
            if (!is_hidden_ || !drops_deletions_ || (tag & 0xFF) != LDB_DELETE ||
                is_in_deeper_level(key) || damage_->keeps_deletion(key)) {
                return;
            }
        }
    }

    DeadFilter filter_;
    const Damage *const damage_;
    Version *const version_;
    const int level_;
    const bool drops_deletions_; /* That needs all older entries of the level. */
    const uint64_t oldest_read_;
    std::string last_key_;
    bool is_hidden_ = false; /* Older entries of the last key are, from all readers. */
};

/* It runs without the mutex. All entries of a key go into one table. */
Status WholeFiles::Steps::write_table(const Merge &m, Survivors *entries, FileMetaData *table)
{
    WritableFile *opened = nullptr;
    Status s = db_->env_->NewWritableFile(TableFileName(db_->dbname_, table->number), &opened);
    std::unique_ptr<WritableFile> file(opened);
    if (!s.ok()) {
        return s;
    }
    Options options = db_->options_;
    options.is_last_level = ldb_shape_is_last(options.shape, m.level);
    if (ldb_shape_begin_table(options.shape, table->number, m.level)) {
        options.compression = kSnappyCompression;
    }
    TableBuilder builder(options, file.get());
    Iterator *at = entries->all.get();
    auto cut = std::upper_bound(m.cuts.begin(), m.cuts.end(), ExtractUserKey(at->key()).ToString());
    table->smallest.DecodeFrom(at->key());
    for (bool ends = false; !ends && at->Valid() && !is_stopping_;) {
        if (db_->has_imm_.load(std::memory_order_relaxed)) { /* Writers must not wait for us. */
            MutexLock lock(&db_->mutex_);
            if (db_->imm_ != nullptr && db_->bg_error_.ok()) {
                db_->CompactMemTable();
                db_->background_work_finished_signal_.SignalAll();
            }
        }
        table->largest.DecodeFrom(at->key());
        builder.Add(at->key(), at->value());
        entries->next();
        if (at->Valid() && ExtractUserKey(at->key()) != table->largest.user_key()) {
            ends = (!m.above.empty() && ldb_ends_file(ours(at->key()))) ||
                   builder.FileSize() >= m.file_bytes ||
                   (cut != m.cuts.end() && ExtractUserKey(at->key()).compare(*cut) >= 0);
        }
    }
    s = is_stopping_ ? Status::IOError("the store is closing") : builder.Finish();
    table->file_size = builder.FileSize();
    s = s.ok() ? file->Sync() : s;
    s = s.ok() ? file->Close() : s;
    if (s.ok()) {
        s = std::unique_ptr<Iterator>(
                db_->table_cache_->NewIterator(ReadOptions(), table->number, table->file_size))
                ->status();
    }
    return s;
}

Status WholeFiles::Steps::merge(const Merge &m, const std::function<Status(VersionEdit *)> &apply)
{
    Damage *damage = db_->options_.damage;
    Status s = damage->begin_compaction(db_->versions_->NumLevelFiles(0));
    if (!s.ok()) {
        return s;
    }
    /* It keeps flushes in level 0. One could otherwise land between two inputs, where an output goes. */
    DBImpl::ManualCompaction mark = {};
    db_->manual_compaction_ = &mark;
    Files outputs;
    {
        Survivors entries(db_, m);
        db_->mutex_.Unlock();
        entries.open(db_, m);
        while (s.ok() && entries.all->Valid()) {
            outputs.emplace_back();
            db_->mutex_.Lock();
            outputs.back().number = db_->versions_->NewFileNumber();
            db_->pending_outputs_.insert(outputs.back().number);
            db_->mutex_.Unlock();
            s = write_table(m, &entries, &outputs.back());
        }
        s = s.ok() ? entries.all->status() : s;
        entries.all.reset();
        db_->mutex_.Lock();
    }
    db_->manual_compaction_ = nullptr;
    VersionEdit edit;
    for (const FileMetaData &file : m.above) {
        edit.RemoveFile(m.level - 1, file.number);
    }
    for (const FileMetaData &file : m.beside) {
        edit.RemoveFile(m.level, file.number);
    }
    for (const FileMetaData &file : outputs) {
        edit.AddFile(m.level, file.number, file.file_size, file.smallest, file.largest);
    }
    s = s.ok() ? db_->bg_error_ : s;
    s = s.ok() ? damage->check_inputs() : s;
    s = s.ok() ? apply(&edit) : s;
    const Files &inputs = m.above.empty() ? m.beside : m.above;
    Log(db_->options_.info_log, "Merged %zu + %zu@%d files (%s .. %s) into %zu: %s", m.above.size(),
        m.beside.size(), m.level, inputs.front().smallest.DebugString().c_str(),
        inputs.back().largest.DebugString().c_str(), outputs.size(), s.ToString().c_str());
    for (const FileMetaData &file : outputs) {
        db_->pending_outputs_.erase(file.number);
    }
    if (s.ok() || s.IsNotSupportedError()) {
        db_->RemoveObsoleteFiles();
    }
    return s;
}

Status WholeFiles::Steps::merge(const Merge &m)
{
    return merge(m,
                 [this](VersionEdit *e) { return db_->versions_->LogAndApply(e, &db_->mutex_); });
}

/* ---- choosing a step ---- */

/* Below level 0 this includes the files that have older entries of the last key. */
WholeFiles::Files WholeFiles::Steps::overlapping(int level, const InternalKey *first,
                                                 const InternalKey *last) const
{
    std::vector<FileMetaData *> found;
    db_->versions_->current()->GetOverlappingInputs(level, first, last, &found);
    Files files;
    for (const FileMetaData *file : found) {
        files.push_back(*file);
    }
    return files;
}

WholeFiles::Files WholeFiles::Steps::overlapping(int level, const Files &files) const
{
    const InternalKey *first = &files[0].smallest;
    const InternalKey *last = &files[0].largest;
    for (const FileMetaData &file : files) {
        first = file.smallest.user_key().compare(first->user_key()) < 0 ? &file.smallest : first;
        last = file.largest.user_key().compare(last->user_key()) > 0 ? &file.largest : last;
    }
    return overlapping(level, first, last);
}

/* A part gets up to a quarter of the space, and what it overlaps up to a half. */
Status WholeFiles::Steps::split(int level, const Files &files, const Files &below)
{
    uint64_t space = ldb_env_claimable();
    Merge m = {
        level,  {}, files, {}, std::min(ldb_shape_file_bytes(db_->options_.shape), space / 4),
        nullptr};
    uint64_t overlap = 0;
    for (const FileMetaData &file : below) {
        if (overlap > 0 && overlap + file.file_size > space / 2) {
            m.cuts.push_back(file.smallest.user_key().ToString());
            overlap = 0;
        }
        overlap += file.file_size;
    }
    bool is_useful = !m.cuts.empty() || bytes_of(files) > 2 * m.file_bytes;
    if (!is_useful || !ldb_env_claim(bytes_of(files))) {
        return no_space();
    }
    Status s = merge(m);
    /* One key with all its entries may be too large. */
    return s.ok() && overlapping(level, files).size() == 1 && files.size() == 1 ? no_space() : s;
}

/* The files are ordered by age in level 0, and by keys elsewhere. Those that leave are `out_moved`. */
/* NOLINTNEXTLINE(misc-no-recursion): only from level 0 to level 1. */
Status WholeFiles::Steps::step(int level, Files files, bool is_manual, Files *out_moved)
{
    Merge m = {level + 1, {}, {}, {}, ldb_shape_file_bytes(db_->options_.shape), nullptr};
    bool fits = false;
    for (; !fits && !files.empty(); files.pop_back()) {
        m.above = level == 0 ? files : overlapping(level, files);
        m.beside = overlapping(level + 1, m.above);
        fits = ldb_env_claim(bytes_of(m.above) + bytes_of(m.beside));
    }
    Status s;
    if (m.above.size() == 1 && m.beside.empty() && !(fits && is_manual)) {
        const FileMetaData &f = m.above[0];
        VersionEdit edit;
        edit.RemoveFile(level, f.number);
        edit.AddFile(level + 1, f.number, f.file_size, f.smallest, f.largest);
        s = db_->versions_->LogAndApply(&edit, &db_->mutex_);
    } else if (fits) {
        s = merge(m);
    } else {
        Files unused;
        s = level == 0 ? step(1, {m.beside[0]}, false, &unused) : split(level, m.above, m.beside);
        if (!s.IsNotSupportedError() || !is_manual) {
            return s;
        }
        /* The outputs may be much smaller than the inputs. A split may have replaced those. */
        m.above = level == 0 ? m.above : overlapping(level, m.above);
        m.beside = overlapping(level + 1, m.above);
        s = merge(m);
    }
    *out_moved = m.above;
    return s;
}

bool WholeFiles::Steps::claim_for_library(int level)
{
    Files files = overlapping(level, nullptr, nullptr);
    if (level == 0) {
        return ldb_env_claim(bytes_of(files) + bytes_of(overlapping(1, files)));
    }
    std::vector<uint64_t> overlaps = overlaps_of(files, overlapping(level + 1, nullptr, nullptr));
    uint64_t most = 0;
    for (size_t i = 0; i < files.size(); i++) {
        most = std::max(most, files[i].file_size + overlaps[i]);
    }
    uint64_t expanded = EXPANSION_FILES * ldb_shape_file_bytes(db_->options_.shape);
    return ldb_env_claim(std::max(most, std::min(expanded, most + bytes_of(files))));
}

/* Below level 0, the file that overlaps least for its size goes first. */
Status WholeFiles::Steps::relieve(int level)
{
    Files files = overlapping(level, nullptr, nullptr);
    if (level == 0) {
        sort_by_age(&files);
    } else {
        std::vector<uint64_t> overlaps =
            overlaps_of(files, overlapping(level + 1, nullptr, nullptr));
        size_t best = 0;
        for (size_t i = 1; i < files.size(); i++) {
            bool is_better =
                overlaps[i] / files[i].file_size < overlaps[best] / files[best].file_size;
            best = is_better ? i : best;
        }
        files = Files{files[best]};
    }
    Files moved;
    return step(level, files, false, &moved);
}

Status WholeFiles::Steps::advance(Manual *m)
{
    InternalKey from(m->from, kMaxSequenceNumber, kValueTypeForSeek);
    InternalKey to(m->to, 0, kTypeDeletion);
    Files files =
        overlapping(m->level, m->from.empty() ? nullptr : &from, m->to.empty() ? nullptr : &to);
    size_t count = 0;
    if (m->level == 0) {
        sort_by_age(&files);
        count = m->level0_files = std::min(m->level0_files, files.size());
    } else if (m->to.empty() || m->from <= m->to) {
        uint64_t most = ldb_shape_file_bytes(db_->options_.shape);
        for (uint64_t bytes = 0; count < files.size() && bytes < most; count++) {
            bytes += files[count].file_size;
        }
    }
    m->is_done = count == 0;
    if (m->is_done) {
        return {};
    }
    files.resize(count);
    Files moved;
    Status s = step(m->level, files, true, &moved);
    if (m->level == 0) {
        m->level0_files = s.ok() ? count - moved.size() : 0;
    } else if (!moved.empty() || !s.ok()) {
        m->from = (moved.empty() ? files[0] : moved.back()).largest.user_key().ToString() + '\0';
    }
    return s;
}

Status WholeFiles::Steps::purge(int level, const FileMetaData &file)
{
    Files files = overlapping(level, Files{file});
    (void)ldb_env_claim(bytes_of(files)); /* If that is refused, the outputs may still fit. */
    return merge({level, {}, files, {}, ldb_shape_file_bytes(db_->options_.shape), nullptr, true});
}

/* ---- manual compactions, on the caller's thread ---- */

Status WholeFiles::take_step(const std::function<Status()> &step)
{
    return in_background([&] {
        Status s = step();
        if (!s.ok() && !s.IsNotSupportedError() && !is_stopping_) {
            db_->RecordBackgroundError(s);
        }
        return s;
    });
}

Status WholeFiles::compact_level(int level, Slice first, Slice last, const GoesOn &goes_on)
{
    Steps::Manual m = {level, first.ToString(), last.ToString()};
    Status result;
    while (!m.is_done && (result.ok() || result.IsNotSupportedError()) && goes_on()) {
        Steps::Manual before = m;
        uint64_t losses = damage_->losses();
        Status s = take_step([&] { return Steps(db_, is_stopping_).advance(&m); });
        if (s.IsNotSupportedError() && damage_->losses() != losses) { /* It knows the hole now. */
            m = before;
            continue;
        }
        result = s.ok() ? result : s;
    }
    return result;
}

/* It runs without the mutex. The caller keeps the file from being removed. */
Status WholeFiles::has_garbage(const FileMetaData &file, bool *out)
{
    std::unique_ptr<Iterator> entries = open_table(file);
    std::string last_key;
    *out = false;
    for (entries->SeekToFirst(); entries->Valid() && !*out; entries->Next()) {
        Slice key = ExtractUserKey(entries->key());
        *out = (ldb_tag(ours(entries->key())) & 0xFF) == LDB_DELETE ||
               (!last_key.empty() && key == last_key);
        last_key.assign(key.data(), key.size());
    }
    return entries->status();
}

/* It leaves out the files from the number `first_new` on, which this compaction has written. */
void WholeFiles::purge_level(int level, Slice first, Slice last, uint64_t first_new,
                             const GoesOn &goes_on)
{
    InternalKey from(first, kMaxSequenceNumber, kValueTypeForSeek);
    InternalKey to(last, 0, kTypeDeletion);
    Files files;
    {
        MutexLock lock(&db_->mutex_);
        std::set<uint64_t> live;
        db_->versions_->AddLiveFiles(&live);
        for (auto it = without_garbage_.begin(); it != without_garbage_.end();) {
            it = live.count(*it) == 0 ? without_garbage_.erase(it) : std::next(it);
        }
        std::vector<FileMetaData *> found;
        db_->versions_->current()->GetOverlappingInputs(level, first.empty() ? nullptr : &from,
                                                        last.empty() ? nullptr : &to, &found);
        for (const FileMetaData *file : found) {
            if (file->number < first_new && without_garbage_.count(file->number) == 0) {
                files.push_back(*file);
            }
        }
    }
    Status s;
    for (size_t i = 0; i < files.size() && (s.ok() || s.IsNotSupportedError()) && goes_on(); i++) {
        s = purge_file(level, files[i]);
    }
}

Status WholeFiles::purge_file(int level, const FileMetaData &file)
{
    bool is_needed = false;
    Status read;
    {
        MutexLock lock(&db_->mutex_);
        if (level_of(file) != level) {
            return {};
        }
        Version *version = db_->versions_->current();
        version->Ref();
        db_->mutex_.Unlock();
        read = has_garbage(file, &is_needed);
        db_->mutex_.Lock();
        version->Unref();
        if (read.ok() && !is_needed) {
            without_garbage_.insert(file.number);
            return {};
        }
    }
    return take_step([&] {
        return read.ok() && level_of(file) == level ? Steps(db_, is_stopping_).purge(level, file)
                                                    : ldb_excuse_read(read);
    });
}

/* A failure is recorded in the database, which tells its next writer. */
void WholeFiles::compact(Slice first, Slice last, const GoesOn &goes_on)
{
    auto has_files_below = [&](int level) {
        MutexLock lock(&db_->mutex_);
        bool has = false;
        while (!has && ++level < config::kNumLevels) {
            has = db_->versions_->current()->OverlapInLevel(level, first.empty() ? nullptr : &first,
                                                            last.empty() ? nullptr : &last);
        }
        return has;
    };
    Status s = status_of_text(ldb_env_make_table(env_, owner_));
    db_->mutex_.Lock();
    uint64_t first_new = db_->versions_->NewFileNumber();
    db_->mutex_.Unlock();
    int level = 0;
    for (; (s.ok() || s.IsNotSupportedError()) && (level == 0 || has_files_below(level)); level++) {
        s = compact_level(level, first, last, goes_on);
    }
    if (level > 0 && (s.ok() || s.IsNotSupportedError())) {
        purge_level(level, first, last, first_new, goes_on);
    }
}

} // namespace leveldb

/*
 * The flush of a memtable that a bulk load has filled. A *run* is a long sequence of its keys between which
 * no table has an entry. Runs are written as tables of the last level, where no compaction has to touch
 * them, and the other keys go to level 0. One edit of the manifest adds them all.
 *
 * Invariants
 *  1 No table has an entry between the first and the last key of a run, so none is newer or older than it.
 *  2 All entries of one key go into one table.
 *  3 No file of the last level reaches over a run, and none will when the running compaction has ended.
 *
 * A run below such a file goes to level 0. The file is then cut in two, for the runs that follow.
 * So is one in the level above, whose compaction would otherwise rewrite all of those.
 */
#include "db/builder.h"
#include "db/db_impl.h"
#include "db/memtable.h"
#include "db/version_set.h"
#include "ldb_damage.h"
#include "ldb_patch.h"
#include "ldb_steps.h"
#include "table/merger.h"
#include "util/mutexlock.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>
#include <vector>

extern "C" {
#include "base/buggify.h"
#include "ldb_env.h"
}

namespace leveldb
{

namespace
{

/* Of a memtable, into which its keys point. They have their tags. */
struct Stretch {
    Slice first, last;
    Slice end;         /* the entry after the last; empty if there is none */
    Slice last_family; /* its first entry */
    uint64_t bytes = 0;
};

/* Shows some stretches of a memtable to BuildTable(), which only moves forward. */
class StretchIterator : public Iterator
{
  public:
    StretchIterator(Iterator *entries, std::vector<Stretch> stretches)
        : entries_(entries), stretches_(std::move(stretches))
    {
    }
    bool Valid() const override
    {
        return at_ < stretches_.size() && entries_->Valid();
    }
    void SeekToFirst() override
    {
        enter(0);
    }
    void Next() override
    {
        entries_->Next();
        if (entries_->Valid() && entries_->key().data() == stretches_[at_].end.data()) {
            enter(at_ + 1);
        }
    }
    Slice key() const override
    {
        return entries_->key();
    }
    Slice value() const override
    {
        return entries_->value();
    }
    Status status() const override
    {
        return entries_->status();
    }
    void SeekToLast() override
    {
        ASSERT(false);
    }
    void Seek(const Slice & /*target*/) override
    {
        ASSERT(false);
    }
    void Prev() override
    {
        ASSERT(false);
    }

  private:
    void enter(size_t index)
    {
        at_ = index;
        if (at_ < stretches_.size()) {
            entries_->Seek(stretches_[at_].first);
        }
    }

    Iterator *const entries_;
    const std::vector<Stretch> stretches_;
    size_t at_ = 0;
};

bool is_same_family(Slice a, Slice b)
{
    return std::min(a.size(), b.size()) >= LDB_FAMILY_BYTES + STORE_KEY_TAG &&
           memcmp(a.data(), b.data(), LDB_FAMILY_BYTES) == 0;
}

} // namespace

class Runs
{
  public:
    /* Under the mutex. */
    Runs(DBImpl *db, Version *base)
        : db_(db), base_(base), level_(level_of_runs(db)),
          least_bytes_(ldb_shape_run_bytes(db->options_.shape)), entries_(db->imm_->NewIterator())
    {
    }

    /* Without the mutex. False if there are none. */
    bool find()
    {
        ReadOptions once;
        once.fill_cache = false;
        std::vector<Iterator *> parts;
        base_->AddIterators(once, &parts);
        std::unique_ptr<Iterator> stored(NewMergingIterator(
            &db_->internal_comparator_, parts.data(), static_cast<int>(parts.size())));
        for (entries_->SeekToFirst(); entries_->Valid();) {
            Stretch next = take(nullptr, false);
            if (next.bytes < least_bytes_) {
                continue;
            }
            ldb_seek_entries(stored.get(), ExtractUserKey(next.first));
            bool has_limit = stored->Valid() && !bug_on(BUG_RUN_BELOW_OLDER);
            Slice limit = has_limit ? ExtractUserKey(stored->key()) : Slice();
            if (stored->status().ok() &&
                (!has_limit || ExtractUserKey(next.last).compare(limit) < 0)) {
                follow(next, has_limit ? &limit : nullptr);
            } else if (next.last_family.data() != next.first.data()) {
                entries_->Seek(next.last_family);
            }
        }
        return !tables_.empty();
    }

    /* Under the mutex, which it releases meanwhile. */
    Status write(VersionEdit *edit)
    {
        std::vector<Stretch> rest;
        entries_->SeekToFirst();
        Slice from = entries_->key();
        Status s;
        for (const Stretch &table : tables_) {
            if (from.data() != table.first.data()) {
                rest.push_back({from, {}, table.first, {}});
            }
            from = table.end;
            s = s.ok() ? write_table({table}, level_, edit) : s;
        }
        if (!from.empty()) {
            rest.push_back({from, {}, {}, {}});
        }
        return s.ok() && !rest.empty() ? write_table(rest, 0, edit) : s;
    }

    static void cut_files(DBImpl *db)
    {
        for (const std::string &key : std::exchange(db->wanted_cuts_, {})) {
            int last = level_of_runs(db);
            for (int level = last - 1; level <= last && db->bg_error_.ok(); level++) {
                cut_file(db, level, key);
            }
        }
    }

  private:
    static int level_of_runs(DBImpl *db)
    {
        return std::max(static_cast<int>(ldb_shape_stats(db->options_.shape).last_level),
                        static_cast<int>(LDB_FIRST_COMPRESSIBLE));
    }

    /* A file of the level whose keys begin before this one and end after it, or null. */
    static const FileMetaData *file_over(Version *version, int level, Slice key)
    {
        InternalKey at(key, 0, kTypeValue);
        std::vector<FileMetaData *> files;
        version->GetOverlappingInputs(level, &at, &at, &files);
        return !files.empty() && files[0]->smallest.user_key().compare(key) < 0 ? files[0]
                                                                                : nullptr;
    }

    static void cut_file(DBImpl *db, int level, const std::string &key)
    {
        const FileMetaData *file = file_over(db->versions_->current(), level, key);
        if (file == nullptr || !ldb_env_claim(file->file_size)) {
            return;
        }
        WholeFiles::Steps steps(db, db->shutting_down_);
        Status s = steps.merge({level, {}, {*file}, {key}, UINT64_MAX, nullptr});
        if (!s.ok() && !s.IsNotSupportedError()) {
            db->RecordBackgroundError(s);
        }
    }

    /* The next least_bytes_ below the limit. */
    Stretch take(const Slice *limit, bool is_one_family)
    {
        Stretch s = {entries_->key(), {}, {}, entries_->key()};
        for (; entries_->Valid(); entries_->Next()) {
            Slice key = entries_->key();
            bool is_new_key = s.bytes > 0 && ExtractUserKey(key) != ExtractUserKey(s.last);
            bool is_new_family = is_new_key && !is_same_family(key, s.last);
            if ((limit != nullptr && ExtractUserKey(key).compare(*limit) >= 0) ||
                (is_new_key && s.bytes >= least_bytes_) || (is_new_family && is_one_family)) {
                s.end = key;
                break;
            }
            s.last_family = is_new_family ? key : s.last_family;
            s.bytes += key.size() + entries_->value().size();
            s.last = key;
        }
        return s;
    }

    /* Makes tables of a run that begins with this stretch, up to the end of its last family,
     * where more may be appended. */
    void follow(Stretch table, const Slice *limit)
    {
        uint64_t file_bytes = ldb_shape_file_bytes(db_->options_.shape);
        std::vector<Stretch> tables;
        for (Stretch next; entries_->Valid() && is_same_family(entries_->key(), table.last) &&
                           (next = take(limit, true)).bytes > 0;) {
            if (table.bytes >= file_bytes && next.bytes >= least_bytes_) {
                tables.push_back(std::exchange(table, next));
            } else {
                table = {table.first, next.last, next.end, {}, table.bytes + next.bytes};
            }
        }
        tables.push_back(table);
        Slice first = ExtractUserKey(tables.front().first);
        Slice last = ExtractUserKey(table.last);
        if (!db_->options_.damage->has_lost(0, first, last) && has_room(first, last)) {
            tables_.insert(tables_.end(), tables.begin(), tables.end());
        }
    }

    bool has_room(Slice first, Slice last)
    {
        for (int level = level_ - 1; level <= level_; level++) {
            const FileMetaData *file = file_over(base_, level, first);
            if (file != nullptr && cut_files_.insert(file->number).second) {
                db_->wanted_cuts_.push_back(first.ToString());
            }
        }
        return (!base_->OverlapInLevel(level_, &first, &last) || bug_on(BUG_RUN_BELOW_OLDER)) &&
               !may_meet_outputs(first, last);
    }

    bool may_meet_outputs(Slice first, Slice last) const
    {
        const Compaction *c = db_->running_;
        bool has_before = false;
        bool has_after = false;
        for (int side = 0; c != nullptr && c->level() + 1 == level_ && side < 2; side++) {
            for (int i = 0; i < c->num_input_files(side); i++) {
                has_before |= c->input(side, i)->smallest.user_key().compare(last) <= 0;
                has_after |= c->input(side, i)->largest.user_key().compare(first) >= 0;
            }
        }
        return has_before && has_after;
    }

    Status write_table(std::vector<Stretch> stretches, int level, VersionEdit *edit)
    {
        FileMetaData file;
        file.number = db_->versions_->NewFileNumber();
        db_->pending_outputs_.insert(file.number);
        Options options = db_->options_;
        options.is_last_level = level > 0;
        options.oldest_read = db_->snapshots_.empty() ? db_->versions_->LastSequence()
                                                      : db_->snapshots_.oldest()->sequence_number();
        if (ldb_shape_begin_flush(options.shape, file.number, level)) {
            options.compression = kSnappyCompression;
        }
        db_->mutex_.Unlock();
        StretchIterator part(entries_.get(), std::move(stretches));
        Status s = BuildTable(db_->dbname_, db_->env_, options, db_->table_cache_, &part, &file);
        db_->mutex_.Lock();
        db_->pending_outputs_.erase(file.number); /* Only this thread removes files. */
        if (s.ok()) {
            edit->AddFile(level, file.number, file.file_size, file.smallest, file.largest);
        }
        return s;
    }

    DBImpl *const db_;
    Version *const base_;
    const int level_;
    const uint64_t least_bytes_;
    const std::unique_ptr<Iterator> entries_;
    std::vector<Stretch> tables_;  /* of the runs, in their order */
    std::set<uint64_t> cut_files_; /* One flush has each file cut once at most. */
};

/* ---- for the library ---- */

/* A step of ldb_steps.h, which is marked as a manual compaction, does not tell where it writes. */
Status DBImpl::FlushMemTable(VersionEdit *edit, Version *base)
{
    if (manual_compaction_ == nullptr && ldb_env_may_flush_runs()) {
        Runs runs(this, base);
        mutex_.Unlock();
        bool has_runs = runs.find();
        mutex_.Lock();
        if (has_runs) {
            return runs.write(edit);
        }
    }
    return WriteLevel0Table(imm_, edit, base);
}

void DBImpl::CutFilesForRuns()
{
    if (manual_compaction_ == nullptr) {
        Runs::cut_files(this);
    }
}

} // namespace leveldb

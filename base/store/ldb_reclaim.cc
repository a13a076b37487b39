/* The part of ldb_files.h that changes the set of files: reclaiming deleted ranges, and ingestion. */
#include "db/db_impl.h"
#include "db/filename.h"
#include "db/table_cache.h"
#include "db/version_set.h"
#include "ldb_damage.h"
#include "ldb_files.h"
#include "ldb_reader.h"
#include "ldb_steps.h"
#include "util/mutexlock.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <leveldb/env.h>
#include <thread>
#include <utility>

extern "C" {
#include "base/buggify.h"
#include "base/disk/space.h"
#include "base/files/shortage.h"
#include "base/loop/system_clock.h"
#include "ldb_batch.h"
#include "ldb_env.h"
#include "ldb_key.h"
#include "ldb_stage.h"
}

namespace leveldb
{

/* A round begins so much later, since the deletions of one table come together. */
static constexpr std::chrono::milliseconds ROUND_DELAY(250);
static constexpr std::chrono::seconds RETIRED_LOOK(1);
static constexpr std::chrono::milliseconds SPACE_LOOK(500);
/* Lost blocks are read again after so long, or after a multiple of what that has taken. */
static constexpr uint64_t REREAD_MS_MIN = 500, REREAD_MS_MAX = 30000, REREAD_SHARE = 10;
static constexpr int INGEST_LEVEL_MIN = 2;
static constexpr uint64_t NOTICED_BY_ALL = UINT64_MAX, NOTICED_BY_NONE = 0;

static std::vector<FileMetaData *> files_of_level(Version *version, int level)
{
    std::vector<FileMetaData *> files;
    version->GetOverlappingInputs(level, nullptr, nullptr, &files);
    return files;
}

/* ---- the reclaimer ---- */

/* The standard's own function uses the wall clock in a libstdc++ that was built for an old glibc.
 * It would then wait for an hour longer if that clock is set back by an hour. */
static void wait_at_most(std::condition_variable &changed, std::unique_lock<std::mutex> &lock,
                         std::chrono::nanoseconds time, const std::function<bool()> &is_done)
{
    timespec until = monotonic_after_ns(time.count());
    while (!is_done() &&
           pthread_cond_clockwait(changed.native_handle(), lock.mutex()->native_handle(),
                                  CLOCK_MONOTONIC, &until) == 0) {
    }
}

void WholeFiles::wake_reclaimer()
{
    std::lock_guard<std::mutex> lock(mutex_);
    rounds_wanted_++;
    changed_.notify_all();
    if (has_reclaimer_) {
        return;
    }
    auto run = [](void *self) -> void * {
        (void)pthread_setname_np(pthread_self(), "reclaimer");
        static_cast<WholeFiles *>(self)->run_reclaimer();
        return nullptr;
    };
    sigset_t all;
    sigset_t old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    int error = shortage_pthread_create(&reclaimer_, nullptr, run, this);
    pthread_sigmask(SIG_SETMASK, &old, nullptr);
    if (error != 0) {
        fatal("could not start the thread of a store: %s", strerror(error));
    }
    has_reclaimer_ = true;
}

void WholeFiles::stop_reclaimer()
{
    damage_->set_waker(nullptr);
    if (damage_->has_unrecorded_holes()) {
        record_holes(); /* If that fails, no file has changed, and the damage is found again. */
    }
    std::unique_lock<std::mutex> lock(mutex_);
    is_stopping_ = true;
    changed_.notify_all();
    if (has_reclaimer_) {
        lock.unlock();
        pthread_join(reclaimer_, nullptr);
    }
}

/* After a failure the database accepts no writes, as after a compaction that has failed. */
void WholeFiles::run_reclaimer()
{
    std::unique_lock<std::mutex> lock(mutex_);
    auto is_wanted = [this] { return is_stopping_ || rounds_done_ < rounds_wanted_; };
    bool has_retired = false;
    bool has_damage = false;
    while (failure_.ok()) {
        if (has_retired || has_damage) {
            wait_at_most(changed_, lock, RETIRED_LOOK, is_wanted);
        } else {
            changed_.wait(lock, is_wanted);
        }
        wait_at_most(changed_, lock, ROUND_DELAY, [this] { return is_stopping_ || waiters_ > 0; });
        if (is_stopping_) {
            return;
        }
        uint64_t round = rounds_wanted_;
        reread_due_ms_ = waiters_ > 0 ? 0 : reread_due_ms_.load();
        lock.unlock();
        Status s = run_round();
        has_damage = damage_->has_reports();
        bool is_unfit = s.IsNotSupportedError();
        if (s.ok() || is_unfit) {
            s = in_background([&] { return remove_retired(&has_retired); });
        }
        if (!s.ok() && !is_stopping_) {
            MutexLock guard(&db_->mutex_);
            db_->RecordBackgroundError(s);
        }
        lock.lock();
        failure_ = s;
        rounds_done_ = is_unfit ? rounds_done_ : round;
        changed_.notify_all();
        if (is_unfit) { /* The next round also has the ranges that are deleted meanwhile. */
            wait_at_most(changed_, lock, SPACE_LOOK, [this] { return is_stopping_.load(); });
        }
    }
}

Status WholeFiles::run_round()
{
    Status s = read_again();
    s = s.ok() ? record_holes() : s;
    if (s.ok() && damage_->holds_back(0)) {
        return Status::NotSupported("the round waits for a block that cannot be read");
    }
    SharedRanges list = ranges();
    if (s.ok() && list != nullptr) {
        s = reclaim(list);
    }
    for (Files flawed; s.ok() && !is_stopping_ && !(flawed = damage_->flawed_files()).empty();) {
        s = trim(flawed[0], std::make_shared<const RangeList>());
    }
    return s.ok() ? record_holes() : s; /* It also reports the files that are gone now. */
}

/* ---- blocks that can be read again ---- */

Status WholeFiles::read_again()
{
    uint64_t begun_ms = monotonic_ms();
    if (!damage_->has_reports() || begun_ms < reread_due_ms_) {
        return {};
    }
    std::vector<Damage::Reread> files = damage_->reread_live_files();
    uint64_t taken_ms = monotonic_ms() - begun_ms;
    Status s = files.empty() ? Status() : in_background([&] {
        for (const Damage::Reread &file : files) {
            damage_->take_back(file);
        }
        return Status();
    });
    begun_ms = monotonic_ms();
    s = s.ok() ? fill_holes(false) : s;
    taken_ms += monotonic_ms() - begun_ms;
    reread_due_ms_ =
        monotonic_ms() + std::clamp(REREAD_SHARE * taken_ms, REREAD_MS_MIN, REREAD_MS_MAX);
    return s;
}

/* Only a salvage gets to see records here. It must not write one, which would delete later keys. */
Status WholeFiles::refill(const Damage::Entries &entries, const std::function<bool()> &is_certain,
                          bool *out_is_written)
{
    std::lock_guard<std::mutex> deleting(deleting_);
    auto writing = lock_writes();
    Reading reading = begin_reading(nullptr, false);
    std::unique_ptr<Iterator> stored(reading.entries);
    RangeList deleted = reading.deleted != nullptr ? *reading.deleted : RangeList();
    ldb_changes changes = {};
    for (const auto &[key, entry] : entries) {
        uint64_t sequence = entry.tag >> 8;
        ldb_seek_entries(stored.get(), key);
        bool is_obsolete = (stored->Valid() && ExtractUserKey(stored->key()) == key &&
                            ldb_tag(ours(stored->key())) >> 8 >= sequence) ||
                           std::any_of(deleted.begin(), deleted.end(), [&](const auto &range) {
                               return range->holds(key) && sequence < range->sequence;
                           });
        if (!is_obsolete && (entry.tag & 0xFF) == LDB_DELETE) {
            ldb_changes_delete(&changes, ours(key));
        } else if (!is_obsolete && !Slice(key).starts_with(ldb_records_start())) {
            ldb_changes_put(&changes, ours(key), ours(entry.value));
        }
    }
    *out_is_written = stored->status().ok() && is_certain() && !is_stopping_;
    if (*out_is_written && changes.count > 0) {
        return write(&changes, false);
    }
    ldb_changes_deinit(&changes);
    return {};
}

Status WholeFiles::fill_holes(bool at_risk)
{
    std::vector<Damage::Filled> filled;
    Status s = damage_->read_sources(at_risk, std::bind_front(&WholeFiles::refill, this), &filled);
    if (s.ok() && !filled.empty() && (s = status_of_text(ldb_env_make_table(env_, owner_))).ok()) {
        damage_->close_filled(filled);
    }
    return s;
}

/* ---- holes and scrubs ---- */

Status WholeFiles::record_holes()
{
    if (!damage_->has_reports()) {
        return {};
    }
    return in_background([&] {
        VersionEdit nothing;
        Status s = damage_->has_unrecorded_holes() ? apply(&nothing, NOTICED_BY_NONE) : Status();
        if (s.ok()) {
            damage_->settle();
        }
        return s;
    });
}

Status WholeFiles::scrub(store_scrub *pass, size_t bytes)
{
    if (bytes == 0) { /* Each scrub begins so. */
        reread_due_ms_ = 0;
    }
    db_->mutex_.Lock();
    Version *version = db_->versions_->current();
    version->Ref();
    db_->mutex_.Unlock();
    Files files;
    for (int level = 0; level < config::kNumLevels; level++) {
        for (const FileMetaData *file : files_of_level(version, level)) {
            FileMetaData copy; /* Reads change the other fields. */
            copy.number = file->number;
            copy.file_size = file->file_size;
            copy.largest = file->largest;
            files.push_back(copy);
        }
    }
    Status s = damage_->scrub(std::move(files), pass, bytes);
    MutexLock lock(&db_->mutex_);
    version->Unref();
    return s;
}

Status WholeFiles::await_reclaimed()
{
    if (!has_ranges() && !damage_->has_reports()) {
        return {};
    }
    Damage::Urgency urgency(damage_);
    reread_due_ms_ = 0;
    wake_reclaimer();
    std::unique_lock<std::mutex> lock(mutex_);
    uint64_t round = rounds_wanted_;
    waiters_++;
    changed_.notify_all();
    auto is_done = [&] { return rounds_done_ >= round || !failure_.ok(); };
    changed_.wait(lock,
                  [&] { return is_done() || (space_level() == SPACE_FULL && !space_may_wait()); });
    waiters_--;
    return is_done() ? failure_ : Status::IOError(db_->dbname_, strerror(ENOSPC));
}

/* Runs the job between two compactions, under the database's mutex. */
Status WholeFiles::in_background(const std::function<Status()> &job)
{
    struct Call {
        WholeFiles *self;
        const std::function<Status()> &job;
        Status result;
        bool is_done;
    } call = {this, job, Status(), false};
    auto run = [](void *context) {
        auto *c = static_cast<Call *>(context);
        WholeFiles *self = c->self;
        {
            MutexLock lock(&self->db_->mutex_);
            c->result = self->db_->bg_error_.ok() ? c->job() : self->db_->bg_error_;
            self->db_->MaybeScheduleCompaction();
        }
        std::lock_guard<std::mutex> lock(self->mutex_);
        c->is_done = true;
        self->changed_.notify_all();
    };
    ldb_env_schedule(env_, run, &call);
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait(lock, [&] { return call.is_done; });
    return call.result;
}

/* ---- edits, on the background thread ---- */

/* Snapshots that know fewer than `unnoticed_from` deleted ranges keep what was there before. */
Status WholeFiles::apply(VersionEdit *edit, uint64_t unnoticed_from)
{
    Version *before = db_->versions_->current();
    before->Ref();
    Status s = db_->versions_->LogAndApply(edit, &db_->mutex_);
    if (!s.ok()) {
        db_->RecordBackgroundError(s);
    }
    for (store_snapshot_ldb *snapshot : snapshots_) {
        if (snapshot->kept.files == nullptr && snapshot->ranges_known < unnoticed_from) {
            snapshot->kept = hold_sources({db_->mem_, db_->imm_, before});
        }
    }
    before->Unref();
    return s;
}

/* -1 if a compaction has taken the file. */
int WholeFiles::level_of(const FileMetaData &file) const
{
    for (int level = 0; level < config::kNumLevels; level++) {
        for (const FileMetaData *other : files_of_level(db_->versions_->current(), level)) {
            if (other->number == file.number) {
                return level;
            }
        }
    }
    return -1;
}

/* The file with this number is safe from removal until it leaves pending_outputs_. */
uint64_t WholeFiles::reserve_number()
{
    uint64_t number = db_->versions_->NewFileNumber();
    db_->pending_outputs_.insert(number);
    return number;
}

/* LevelDB looks for unused files only after a compaction, which an idle store never has. */
Status WholeFiles::remove_retired(bool *out_has_more)
{
    std::set<uint64_t> live;
    db_->versions_->AddLiveFiles(&live);
    size_t count = retired_.size();
    for (auto it = retired_.begin(); it != retired_.end();) {
        it = live.count(*it) != 0 ? std::next(it) : retired_.erase(it);
    }
    *out_has_more = !retired_.empty();
    if (retired_.size() < count) {
        db_->RemoveObsoleteFiles();
    }
    return {};
}

Status WholeFiles::drop(const Files &files, uint64_t newest_range)
{
    std::set<uint64_t> numbers;
    for (const FileMetaData &file : files) {
        numbers.insert(file.number);
    }
    VersionEdit edit;
    for (int level = 0; level < config::kNumLevels; level++) {
        for (const FileMetaData *file : files_of_level(db_->versions_->current(), level)) {
            if (numbers.count(file->number) != 0) {
                edit.RemoveFile(level, file->number);
                retired_.insert(file->number);
            }
        }
    }
    Status s = apply(&edit, newest_range);
    crash_at(CRASH_RANGE_DROPPED);
    bool has_more = false;
    return s.ok() ? remove_retired(&has_more) : s;
}

std::unique_ptr<Iterator> WholeFiles::open_table(const FileMetaData &file)
{
    ReadOptions options;
    options.fill_cache = false;
    return std::unique_ptr<Iterator>(
        db_->table_cache_->NewIterator(options, file.number, file.file_size));
}

/* Replaces a file by its live entries. A new file begins at each of the cuts, which rise. */
Status WholeFiles::rewrite(const FileMetaData &file, const SharedRanges &ranges,
                           const std::vector<std::string> &cuts)
{
    int level = level_of(file);
    if (level < 0) {
        return {};
    }
    ASSERT(level > 0); /* In level 0, a higher file number would mean newer entries. */
    (void)ldb_env_claim(file.file_size); /* If that is refused, its live entries may still fit. */
    Steps::Merge merge = {level, {}, {file}, cuts, UINT64_MAX, ranges};
    return Steps(db_, is_stopping_).merge(merge, [&](VersionEdit *edit) {
        ASSERT(level_of(file) == level); /* invariant 6 */
        retired_.insert(file.number);
        return apply(edit, ranges->empty() ? NOTICED_BY_NONE : ranges->back()->number);
    });
}

/* ---- a round ---- */

Status WholeFiles::has_dead(const FileMetaData &file, const DeletedRange &range, bool *out)
{
    std::unique_ptr<Iterator> entries = open_table(file);
    ldb_seek_entries(entries.get(), range.start);
    for (; entries->Valid() && range.holds(ExtractUserKey(entries->key())); entries->Next()) {
        if (ldb_tag(ours(entries->key())) >> 8 < range.sequence) {
            *out = true;
            break;
        }
    }
    return entries->status();
}

/* Sorts the live files. Those without a dead entry are added to `clean`, and are not read again. */
Status WholeFiles::find_unclean(const RangeList &ranges, std::set<uint64_t> *clean,
                                Files *droppable, Files *mixed)
{
    Files files;
    db_->mutex_.Lock();
    Version *version = db_->versions_->current();
    version->Ref();
    for (int level = 0; level < config::kNumLevels; level++) {
        for (const FileMetaData *file : files_of_level(version, level)) {
            if (clean->count(file->number) == 0) {
                files.push_back(*file);
            }
        }
    }
    db_->mutex_.Unlock();
    Status s;
    for (const FileMetaData &file : files) {
        Slice first = file.smallest.user_key();
        Slice last = file.largest.user_key();
        bool is_droppable = std::any_of(ranges.begin(), ranges.end(), [&](const auto &range) {
            return range->holds(first) && range->holds(last) &&
                   (!range->is_reused || bug_on(BUG_RANGE_DROP_REUSED));
        });
        bool is_mixed = false;
        for (const auto &range : ranges) {
            if (s.ok() && !is_droppable && !is_mixed && range->meets(first, last)) {
                s = has_dead(file, *range, &is_mixed);
            }
            is_mixed |= damage_->has_lost(file.number, range->start, range->end);
        }
        if (is_droppable || is_mixed) {
            (is_droppable ? droppable : mixed)->push_back(file);
        } else {
            clean->insert(file.number);
        }
    }
    MutexLock lock(&db_->mutex_);
    version->Unref();
    return s;
}

/* A file of level 0 is only compacted into level 1, where the next search finds its entries. */
Status WholeFiles::trim(const FileMetaData &file, const SharedRanges &ranges)
{
    bool is_in_level0 = false;
    Status s = in_background([&] {
        is_in_level0 = level_of(file) == 0;
        return is_in_level0 ? Status() : rewrite(file, ranges, {});
    });
    if (is_in_level0) {
        s = compact_level(0, file.smallest.user_key(), file.largest.user_key(),
                          [this] { return !is_stopping_; });
    } else {
        crash_at(CRASH_RANGE_TRIMMED);
    }
    return s;
}

/* A lost block may have uncovered records that were deleted long ago. They go too. */
Status WholeFiles::delete_records(const RangeList &ranges)
{
    RangeList doomed = ranges;
    if (damage_->has_lost_records()) {
        std::lock_guard<std::mutex> lock(deleting_);
        RangeList stored;
        std::string holes;
        Status s = read_records(&stored, &holes);
        if (!s.ok()) {
            return s;
        }
        SharedRanges known = this->ranges();
        std::copy_if(stored.begin(), stored.end(), std::back_inserter(doomed),
                     [&](const auto &one) {
                         return std::none_of(known->begin(), known->end(), [&](const auto &other) {
                             return one->record_key == other->record_key;
                         });
                     });
    }
    ldb_changes changes = {};
    for (const auto &range : doomed) {
        ldb_changes_delete(&changes, ours(range->record_key));
    }
    return write(&changes, true);
}

Status WholeFiles::reclaim(const SharedRanges &ranges)
{
    Status s;
    if (!bug_on(BUG_RANGE_DROP_EARLY)) {
        s = status_of_text(ldb_env_make_table(env_, owner_));
    }
    if (s.ok() && bug_on(BUG_RANGE_FORGET_EARLY)) {
        s = delete_records(*ranges);
    }
    std::set<uint64_t> clean;
    for (bool is_clean = false; s.ok() && !is_clean;) {
        Files droppable;
        Files mixed;
        s = find_unclean(*ranges, &clean, &droppable, &mixed);
        is_clean = droppable.empty() && mixed.empty();
        if (s.ok() && !droppable.empty()) {
            s = in_background([&] { return drop(droppable, ranges->back()->number); });
        }
        Status unfit; /* The other files may make room. */
        for (const FileMetaData &file : mixed) {
            s = s.ok() && is_stopping_ ? Status::IOError("the store is closing") : s;
            s = s.ok() ? trim(file, ranges) : s;
            if (s.IsNotSupportedError()) {
                unfit = std::exchange(s, Status());
            }
        }
        s = s.ok() ? unfit : s;
    }
    if (s.ok()) { /* invariant 5 of ldb_damage.h */
        damage_->note_deleted(*ranges);
        s = record_holes();
    }
    if (s.ok() && !bug_on(BUG_INGEST_UNDER_RECORD)) {
        s = delete_records(*ranges);
    }
    if (s.ok()) { /* Ranges are only ever added at the end. */
        MutexLock lock(&db_->mutex_);
        set_ranges({ranges_->begin() + static_cast<ptrdiff_t>(ranges->size()), ranges_->end()});
    }
    return s;
}

/* ---- ingestion ---- */

/* Gives a staged table its name in the database, and reads its size and bounds. */
Status WholeFiles::adopt(const std::string &path, FileMetaData *table)
{
    std::string name = TableFileName(db_->dbname_, table->number);
    store_table file = {};
    int error = ldb_stage_link(path.c_str(), name.c_str());
    error = error != 0 ? error : ldb_env_open_table(env_, name.c_str(), &file);
    if (error != 0) {
        return error == ENOENT ? Status::Corruption(path, "a staged table is missing")
                               : Status::IOError(path, strerror(error));
    }
    table->file_size = file.size;
    store_table_close(&file);
    std::unique_ptr<Iterator> entries = open_table(*table);
    entries->SeekToFirst();
    if (entries->Valid()) {
        table->smallest.DecodeFrom(entries->key());
        entries->SeekToLast();
    }
    if (!entries->Valid()) {
        return Status::Corruption(path, "a staged table cannot be read");
    }
    table->largest.DecodeFrom(entries->key());
    return entries->status();
}

/* Whether the database has an entry of any kind within the table's span. */
Status WholeFiles::has_entries(const FileMetaData &table, bool *out)
{
    std::unique_ptr<Iterator> entries(begin_reading(nullptr, false).entries);
    ldb_seek_entries(entries.get(), table.smallest.user_key());
    *out =
        entries->Valid() && ExtractUserKey(entries->key()).compare(table.largest.user_key()) <= 0;
    return entries->status();
}

/* Establishes invariant 4. */
Status WholeFiles::clear_spans(const Files &tables)
{
    Status s;
    std::vector<const FileMetaData *> doomed;
    for (const FileMetaData &table : tables) {
        bool is_used = false;
        if (s.ok() && hides(table.smallest.user_key(), table.largest.user_key())) {
            s = await_reclaimed();
        }
        s = s.ok() ? has_entries(table, &is_used) : s;
        is_used |= damage_->has_hole(table.smallest.user_key(), table.largest.user_key());
        if (s.ok() && is_used) {
            doomed.push_back(&table);
        }
    }
    for (const FileMetaData *table : doomed) {
        std::string end = table->largest.user_key().ToString() + '\0';
        s = s.ok() ? delete_range(table->smallest.user_key(), end) : s;
    }
    s = s.ok() && !doomed.empty() ? await_reclaimed() : s;
    for (const FileMetaData &table : tables) {
        bool is_used = false;
        s = s.ok() ? has_entries(table, &is_used) : s;
        ASSERT_MSG(!s.ok() ||
                       (!is_used && !hides(table.smallest.user_key(), table.largest.user_key())),
                   "keys were written where tables are being ingested");
    }
    return s;
}

/*
 * Adds the tables, which are in key order, to the deepest level. Files there that reach over a table are
 * split first. So are those of the level above, whose compaction would otherwise rewrite all the tables.
 */
Status WholeFiles::link_in(const Files &tables)
{
    std::vector<std::string> cuts;
    for (const FileMetaData &table : tables) {
        cuts.push_back(table.smallest.user_key().ToString());
    }
    for (;;) {
        Version *version = db_->versions_->current();
        int level = config::kNumLevels - 1;
        while (level > INGEST_LEVEL_MIN && version->NumFiles(level) == 0) {
            level--;
        }
        std::vector<FileMetaData *> spanning;
        for (size_t i = 0; i < 2 * tables.size() && spanning.empty(); i++) {
            const FileMetaData &table = tables[i / 2];
            version->GetOverlappingInputs(level - static_cast<int>(i % 2), &table.smallest,
                                          &table.largest, &spanning);
        }
        if (spanning.empty()) {
            VersionEdit edit;
            for (const FileMetaData &table : tables) {
                edit.AddFile(level, table.number, table.file_size, table.smallest, table.largest);
            }
            return apply(&edit, NOTICED_BY_ALL);
        }
        Status s = rewrite(FileMetaData(*spanning[0]), std::make_shared<const RangeList>(), cuts);
        if (!s.ok()) {
            return s;
        }
    }
}

Status WholeFiles::ingest(const std::vector<std::string> &paths)
{
    Damage::Urgency urgency(damage_);
    Files tables(paths.size());
    Status s = in_background([&] {
        for (FileMetaData &table : tables) {
            table.number = reserve_number();
        }
        VersionEdit nothing;
        return apply(&nothing, NOTICED_BY_NONE); /* invariant 7 */
    });
    for (size_t i = 0; i < paths.size() && s.ok(); i++) {
        s = adopt(paths[i], &tables[i]);
    }
    if (s.ok()) {
        crash_at(CRASH_INGEST_LINKED);
        std::sort(tables.begin(), tables.end(), [](const auto &a, const auto &b) {
            return a.smallest.user_key().compare(b.smallest.user_key()) < 0;
        });
        for (size_t i = 1; i < tables.size(); i++) {
            ASSERT(tables[i - 1].largest.user_key().compare(tables[i].smallest.user_key()) < 0);
        }
        s = clear_spans(tables);
    }
    uint64_t losses = damage_->losses();
    if (s.ok()) {
        s = in_background([&] { return link_in(tables); });
    }
    while (s.IsNotSupportedError() &&
           (std::exchange(losses, damage_->losses()) != damage_->losses() || space_may_wait())) {
        std::this_thread::sleep_for(SPACE_LOOK);
        s = in_background([&] { return link_in(tables); });
    }
    MutexLock lock(&db_->mutex_);
    for (const FileMetaData &table : tables) {
        db_->pending_outputs_.erase(table.number);
    }
    return s;
}

} // namespace leveldb

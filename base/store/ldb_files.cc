/* What readers and writers see of ldb_files.h: snapshots, iterators and the records of deleted ranges. */
#include "ldb_files.h"

#include "db/db_impl.h"
#include "db/db_iter.h"
#include "db/memtable.h"
#include "db/version_set.h"
#include "ldb_damage.h"
#include "ldb_reader.h"
#include "table/merger.h"
#include "util/coding.h"
#include "util/mutexlock.h"

#include <algorithm>

extern "C" {
#include "base/mem.h"
#include "ldb_batch.h"
#include "ldb_env.h"
#include "ldb_key.h"
}

namespace leveldb
{

WholeFiles::WholeFiles(ldb *owner, ldb_env *env, DB *db)
    : owner_(owner), env_(env), db_(static_cast<DBImpl *>(db)), damage_(db_->options_.damage)
{
}

/* ---- snapshots and iterators ---- */

Sources WholeFiles::hold_sources(Sources sources)
{
    sources.filling->Ref();
    if (sources.full != nullptr) {
        sources.full->Ref();
    }
    sources.files->Ref();
    return sources;
}

void WholeFiles::release_sources(const Sources &sources)
{
    if (sources.files != nullptr) {
        sources.filling->Unref();
        if (sources.full != nullptr) {
            sources.full->Unref();
        }
        sources.files->Unref();
    }
}

store_snapshot_ldb *WholeFiles::create_snapshot()
{
    auto *snapshot = new store_snapshot_ldb;
    MutexLock lock(&db_->mutex_);
    snapshot->sequence = db_->snapshots_.New(db_->versions_->LastSequence());
    snapshot->deleted = ranges_;
    snapshot->ranges_known = ranges_known_;
    snapshots_.insert(snapshot);
    return snapshot;
}

void WholeFiles::destroy_snapshot(store_snapshot_ldb *snapshot)
{
    std::unique_ptr<store_snapshot_ldb> owned(snapshot);
    db_->ReleaseSnapshot(snapshot->sequence);
    MutexLock lock(&db_->mutex_);
    snapshots_.erase(snapshot);
    release_sources(snapshot->kept);
}

WholeFiles::Reading WholeFiles::begin_reading(const store_snapshot_ldb *snapshot, bool fills_cache)
{
    MutexLock lock(&db_->mutex_);
    bool is_kept = snapshot != nullptr && snapshot->kept.files != nullptr;
    Sources sources = hold_sources(
        is_kept ? snapshot->kept : Sources{db_->mem_, db_->imm_, db_->versions_->current()});
    ReadOptions options;
    options.fill_cache = fills_cache;
    std::vector<Iterator *> parts = {sources.filling->NewIterator()};
    if (sources.full != nullptr) {
        parts.push_back(sources.full->NewIterator());
    }
    sources.files->AddIterators(options, &parts);
    Reading reading = {
        NewMergingIterator(&db_->internal_comparator_, parts.data(),
                           static_cast<int>(parts.size())),
        snapshot != nullptr ? snapshot->deleted : ranges_,
        snapshot != nullptr
            ? static_cast<const SnapshotImpl *>(snapshot->sequence)->sequence_number()
            : db_->versions_->LastSequence(),
        ++db_->seed_};
    reading.entries->RegisterCleanup(
        [](void *mutex, void *held) {
            std::unique_ptr<Sources> owned(static_cast<Sources *>(held));
            MutexLock guard(static_cast<port::Mutex *>(mutex));
            release_sources(*owned);
        },
        &db_->mutex_, new Sources(sources));
    return reading;
}

/* A bulk scan passes each file once, so it must not cause compactions. It reports to no database. */
Iterator *WholeFiles::show_current(const Reading &reading, Iterator *entries, bool fills_cache)
{
    return NewDBIterator(fills_cache ? db_ : nullptr, db_->user_comparator(), entries,
                         reading.sequence, reading.seed);
}

/* ---- deleted ranges ---- */

SharedRanges WholeFiles::ranges()
{
    MutexLock lock(&db_->mutex_);
    return ranges_;
}

void WholeFiles::set_ranges(RangeList ranges)
{
    ranges_ = ranges.empty() ? nullptr : std::make_shared<const RangeList>(std::move(ranges));
    has_ranges_.store(ranges_ != nullptr, std::memory_order_release);
}

void WholeFiles::add_range(std::shared_ptr<DeletedRange> range)
{
    MutexLock lock(&db_->mutex_);
    RangeList list = ranges_ != nullptr ? *ranges_ : RangeList();
    range->number = ++ranges_known_;
    list.push_back(std::move(range));
    set_ranges(std::move(list));
}

bool WholeFiles::hides(Slice first, Slice last)
{
    SharedRanges list = has_ranges() ? ranges() : nullptr;
    return list != nullptr && std::any_of(list->begin(), list->end(), [&](const auto &range) {
               return range->meets(first, last);
           });
}

std::unique_lock<std::recursive_mutex> WholeFiles::lock_writes()
{
    return damage_->makes_holes() ? std::unique_lock(writing_)
                                  : std::unique_lock<std::recursive_mutex>();
}

void WholeFiles::note_write(const ldb_changes *changes)
{
    SharedRanges list = ranges();
    if (list == nullptr) {
        return;
    }
    /* A deletion has nothing to hide in a range without live values. */
    auto note = [](void *context, slice key, const slice *value) {
        for (const auto &range : **static_cast<SharedRanges *>(context)) {
            if (value != nullptr && range->holds(theirs(key))) {
                range->is_reused = true;
            }
        }
    };
    ldb_changes_walk(changes, note, &list);
}

Status WholeFiles::delete_range(Slice start, Slice end)
{
    return replace_range(start, end, nullptr, {});
}

/* Only the record itself tells which sequence number it has got. */
Status WholeFiles::find_sequence(DeletedRange *range)
{
    std::unique_ptr<Iterator> entries(begin_reading(nullptr, true).entries);
    ldb_seek_entries(entries.get(), range->record_key);
    if (!entries->Valid() || ExtractUserKey(entries->key()) != range->record_key) {
        Status s = entries->status();
        return s.ok() ? Status::Corruption("a new record of a deleted range is lost") : s;
    }
    range->sequence = ldb_tag(ours(entries->key())) >> 8;
    return {};
}

static void append_change(void *batch, slice key, const slice *value)
{
    if (value != nullptr) {
        ldb_changes_put(static_cast<ldb_changes *>(batch), key, *value);
    } else {
        ldb_changes_delete(static_cast<ldb_changes *>(batch), key);
    }
}

/* A range must not delete records, so one that reaches over them becomes two. */
Status WholeFiles::replace_range(Slice start, Slice end, const ldb_changes *changes, Slice holes)
{
    std::lock_guard<std::mutex> lock(deleting_);
    const Slice parts[2][2] = {
        {start, end.compare(ldb_records_start()) < 0 ? end : ldb_records_start()},
        {start.compare(ldb_records_end()) > 0 ? start : ldb_records_end(), end}};
    RangeList added;
    ldb_changes batch = {};
    for (const auto &[from, to] : parts) {
        if (from.compare(to) >= 0) {
            continue;
        }
        auto range = std::make_shared<DeletedRange>();
        added.push_back(range);
        uint8_t id[sizeof(uint64_t)];
        set_u64(id, next_id_++);
        range->record_key =
            ldb_records_start().ToString().append(reinterpret_cast<char *>(id), sizeof(id));
        range->start = from.ToString();
        range->end = to.ToString();
        range->is_reused = changes != nullptr && changes->count > 0;
        std::string value;
        PutLengthPrefixedSlice(&value, from);
        PutLengthPrefixedSlice(&value, to);
        ldb_changes_put(&batch, ours(range->record_key),
                        ours(value.append(holes.data(), holes.size())));
    }
    if (changes != nullptr) {
        ldb_changes_walk(changes, append_change, &batch);
    }
    Status s = write(&batch, false);
    for (const auto &range : added) {
        s = s.ok() ? find_sequence(range.get()) : s;
        if (s.ok()) {
            add_range(range);
            wake_reclaimer();
        }
    }
    return s;
}

/* Takes the changes. */
Status WholeFiles::write(ldb_changes *changes, bool sync)
{
    char *error = ldb_env_write(env_, owner_, changes, sync);
    ldb_changes_deinit(changes);
    return status_of_text(error);
}

Status WholeFiles::status_of_text(char *error)
{
    Status s;
    if (error != nullptr) {
        s = Slice(error).starts_with("Corruption") ? Status::Corruption(error)
                                                   : Status::IOError(error);
    }
    mem_free(error);
    return s;
}

/* The memtables of a database that has just been opened are empty. */
bool WholeFiles::may_have_records()
{
    std::string above = ldb_records_start().ToString() + '\xFF';
    Slice first = ldb_records_start();
    Slice last = above;
    MutexLock lock(&db_->mutex_);
    bool overlaps = false;
    for (int level = 0; level < config::kNumLevels; level++) {
        overlaps |= db_->versions_->current()->OverlapInLevel(level, &first, &last);
    }
    return overlaps;
}

/* Later records get higher ids than these. */
Status WholeFiles::read_records(RangeList *out, std::string *out_holes)
{
    std::unique_ptr<Iterator> entries(begin_reading(nullptr, false).entries);
    std::string previous;
    ldb_seek_entries(entries.get(), ldb_records_start());
    for (; entries->Valid() && entries->key().starts_with(ldb_records_start()); entries->Next()) {
        Slice key = ExtractUserKey(entries->key());
        uint64_t tag = ldb_tag(ours(entries->key()));
        bool is_newest = key != previous;
        previous = key.ToString();
        if (!is_newest || (tag & 0xFF) == LDB_DELETE) {
            continue;
        }
        Slice value = entries->value();
        Slice start;
        Slice end;
        if (key.size() != ldb_records_start().size() + sizeof(uint64_t) ||
            !GetLengthPrefixedSlice(&value, &start) || !GetLengthPrefixedSlice(&value, &end)) {
            return Status::Corruption("the record of a deleted range cannot be read");
        }
        auto range = std::make_shared<DeletedRange>();
        range->record_key = previous;
        range->start = start.ToString();
        range->end = end.ToString();
        range->sequence = tag >> 8;
        range->is_reused = true; /* invariant 2 */
        next_id_ = std::max(next_id_, get_u64(ours(key).data + ldb_records_start().size()) + 1);
        out->push_back(std::move(range));
        out_holes->append(value.data(), value.size());
    }
    return entries->status();
}

/* If a block of records is lost, one that shows may have been deleted, and would destroy ingested
 * keys. All keys are in a hole then, so none is needed unless the file comes back. */
Status WholeFiles::recover()
{
    RangeList found;
    std::string holes;
    Status s = may_have_records() ? read_records(&found, &holes) : Status();
    s = s.ok() ? damage_->records_read(holes) : s;
    if (!s.ok()) {
        return s;
    }
    if (!damage_->has_lost_records()) {
        for (const auto &range : found) {
            add_range(range);
        }
    }
    if (!(s = fill_holes(false))
             .ok()) { /* The only replica of a group may need these keys to open. */
        return s;
    }
    if (has_ranges()) {
        wake_reclaimer();
    }
    damage_->set_waker([this] { wake_reclaimer(); });
    return s;
}

} // namespace leveldb

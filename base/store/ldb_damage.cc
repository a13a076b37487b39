/* See ldb_damage.h. */
#include "ldb_damage.h"

#include "db/filename.h"
#include "ldb_files.h"
#include "ldb_patch.h"
#include "ldb_reader.h"
#include "util/coding.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

extern "C" {
#include "base/buggify.h"
#include "base/disk/damage.h"
#include "base/disk/failed_read.h"
#include "base/log.h"
#include "base/loop/system_clock.h"
#include "base/store/scrub.h"
#include "files/fs.h"
#include "ldb_block.h"
#include "ldb_env.h"
#include "store_hole_list.h"
}

namespace leveldb
{

using Guard = std::lock_guard<std::mutex>;
static constexpr char KEPT_FOLDER[] = "/damaged";
/* Compactions wait so long after a failed read, unless level 0 has so many files. */
static constexpr uint64_t PATIENCE_MS = 300000;
static constexpr int PATIENCE_FILES = 24;

/* A status has its kind and perhaps a path before that. */
static std::string cause_of(const Status &error)
{
    std::string text = error.ToString();
    return text.substr(text.rfind(": ") + 2);
}

bool ldb_is_failed_read(const Status &error)
{
    return error.IsIOError() && disk_is_failed_read_text(cause_of(error).c_str());
}

bool ldb_is_damage(const Status &error)
{
    return error.IsCorruption() || ldb_is_failed_read(error) ||
           (error.IsIOError() && cause_of(error) == strerror(ENOENT));
}

Status ldb_excuse_read(const Status &s)
{
    return ldb_is_failed_read(s) && ldb_env_give_up() ? Status::NotSupported(s.ToString()) : s;
}

/* Of a record of store_hole_list.h. */
static std::set<uint64_t> files_with_holes(Slice record)
{
    std::set<uint64_t> files;
    uint64_t file = 0;
    Slice key;
    while (GetVarint64(&record, &file) && GetLengthPrefixedSlice(&record, &key) &&
           GetLengthPrefixedSlice(&record, &key)) {
        files.insert(file);
    }
    return files;
}

Damage::Damage(std::string dir, hole_list *holes, store_mirror *mirror, bool has_peers)
    : dir_(std::move(dir)), holes_(holes), mirror_(mirror), has_peers_(has_peers)
{
}

void Damage::set_waker(std::function<void()> wake)
{
    Guard lock(mutex_);
    wake_ = std::move(wake);
    if (!reported_.empty()) {
        this->wake();
    }
}

/* These two need the mutex. */
void Damage::wake()
{
    if (wake_ != nullptr) {
        wake_();
    }
}

void Damage::report(uint64_t file, const std::string &what)
{
    reported_.insert(file);
    damage_found(TableFileName(dir_, file).c_str(), what.c_str());
    wake();
}

/* ---- the manifest ---- */

void Damage::note_edit(const VersionEdit &edit)
{
    Guard lock(mutex_);
    for (const auto &[level, number] : edit.deleted_files_) {
        files_[number].is_live = false;
        if (reported_.count(number) != 0) {
            wake();
        }
    }
    for (const auto &[level, listed] : edit.new_files_) {
        File &file = files_[listed.number];
        file.listed = listed;
        file.is_live = true;
    }
    if (edit.has_holes_) {
        recorded_ = edit.holes_;
        recorded_sources_ = edit.sources_;
    }
}

Status Damage::load_holes(Slice record, bool are_patched)
{
    if (!(are_patched ? hole_list_decode_patched : hole_list_decode)(holes_, ours(record))) {
        return Status::Corruption(dir_, "the record of its holes cannot be read");
    }
    Guard lock(mutex_);
    for (uint64_t file : files_with_holes(record)) {
        auto known = files_.find(file);
        report(file,
               known != files_.end() && known->second.is_live
                   ? "some of its keys were lost before this start"
               : sources_.count(file) != 0
                   ? "it has been moved to the folder \"damaged\", where it is read again and again"
                   : "it has been compacted without some of its keys, which only another replica "
                     "or sherdd --salvage can bring back");
    }
    return {};
}

/* With lost records, the holes that the start has opened could never close without peers. So it waits for them. */
Status Damage::records_read(Slice holes)
{
    {
        Guard lock(mutex_);
        knows_records_ = !has_lost_records_;
        for (const auto &[number, file] : files_) {
            if (file.has_lost_records && file.unread_since_ms != 0) {
                return ldb_status_of(TableFileName(dir_, number), EIO);
            }
        }
    }
    return load_holes(holes, true);
}

/* A sequence of: file varint | count varint | so many of: start bytes | end bytes | sequence number varint */
std::string Damage::encode_sources() const
{
    std::string record;
    for (const auto &[file, deleted] : sources_) {
        if (!hole_list_has_file(holes_, file)) {
            continue;
        }
        PutVarint64(&record, file);
        PutVarint64(&record, deleted.size());
        for (const auto &range : deleted) {
            PutLengthPrefixedSlice(&record, range->start);
            PutLengthPrefixedSlice(&record, range->end);
            PutVarint64(&record, range->sequence);
        }
    }
    return record;
}

bool Damage::load_sources(Slice record)
{
    for (uint64_t file = 0, count = 0; !record.empty();) {
        if (!GetVarint64(&record, &file) || !GetVarint64(&record, &count)) {
            return false;
        }
        for (RangeList &deleted = sources_[file]; count > 0; count--) {
            auto range = deleted.emplace_back(std::make_shared<DeletedRange>());
            Slice start;
            Slice end;
            if (!GetLengthPrefixedSlice(&record, &start) ||
                !GetLengthPrefixedSlice(&record, &end) || !GetVarint64(&record, &range->sequence)) {
                return false;
            }
            range->start = start.ToString();
            range->end = end.ToString();
        }
    }
    return true;
}

/* Closed holes count too, since a crash brings them back. */
void Damage::note_deleted(const RangeList &ranges)
{
    Guard lock(mutex_);
    std::string holes = encode_holes();
    uint64_t file = 0;
    Slice start;
    Slice end;
    for (Slice rest = holes; GetVarint64(&rest, &file) && GetLengthPrefixedSlice(&rest, &start) &&
                             GetLengthPrefixedSlice(&rest, &end);) {
        auto source = sources_.find(file);
        for (const auto &range : ranges) {
            if (source != sources_.end() && range->meets(start, end) &&
                std::find(source->second.begin(), source->second.end(), range) ==
                    source->second.end()) {
                source->second.push_back(range);
            }
        }
    }
}

/* No other thread uses the database yet. */
Status Damage::recover(TableCache *tables)
{
    tables_ = tables;
    for (auto it = files_.begin(); it != files_.end();) {
        it = it->second.is_live ? std::next(it) : files_.erase(it);
    }
    Status s = load_sources(recorded_sources_)
                   ? load_holes(recorded_, false)
                   : Status::Corruption(dir_, "the record of its damaged files cannot be read");
    for (uint64_t number : files_with_holes(recorded_)) {
        auto it = files_.find(number);
        store_scrub pass = {};
        uint64_t budget = UINT64_MAX;
        if (s.ok() && it != files_.end()) {
            s = check_part(it->second.listed, &pass, &budget);
            if (s.ok() && it->second.lost.empty()) {
                hole_list_forget(holes_, number);
            }
        }
    }
    if (!hole_list_is_allowed(holes_)) {
        return s;
    }
    for (auto it = files_.begin(); has_peers_ && s.ok() && it != files_.end(); ++it) {
        s = check_presence(it->second.listed);
    }
    std::vector<std::string> kept; /* A crash may have left links that have served. */
    Env::Default()->GetChildren(dir_ + KEPT_FOLDER, &kept);
    for (const std::string &name : kept) {
        uint64_t number = 0;
        FileType type = kInfoLogFile;
        if (ParseFileName(name, &number, &type) && type == kTableFile) {
            reported_.insert(number);
        }
    }
    return s;
}

std::string Damage::encode_holes() const
{
    buf holes = {};
    hole_list_encode(holes_, &holes);
    std::string copy = theirs(buf_slice(&holes)).ToString();
    buf_deinit(&holes);
    return copy;
}

bool Damage::has_reports()
{
    Guard lock(mutex_);
    return !reported_.empty();
}

bool Damage::has_unrecorded_holes()
{
    Guard lock(mutex_);
    return encode_holes() != recorded_ || encode_sources() != recorded_sources_;
}

/* If the record is not written, the database accepts no further one. */
void Damage::append_holes(std::string *record, bool is_new_manifest)
{
    Guard lock(mutex_);
    std::string holes = encode_holes();
    std::string sources = encode_sources();
    if (is_new_manifest ? !holes.empty() : holes != recorded_ || sources != recorded_sources_) {
        for (const std::string *value :
             {&sources, &holes}) { /* Release 1.0.0-rc.1 takes the last. */
            PutVarint32(record, LDB_HOLES_FIELD);
            PutLengthPrefixedSlice(record, *value);
        }
    }
    recorded_sources_ = std::move(sources);
    recorded_ = std::move(holes);
}

/* ---- losses ---- */

bool Damage::makes_holes() const
{
    return hole_list_is_allowed(holes_);
}

bool Damage::may_absorb(const Status &error) const
{
    return !error.ok() && hole_list_is_allowed(holes_) && ldb_is_damage(error);
}

bool Damage::find_lost(uint64_t file, uint32_t block)
{
    Guard lock(mutex_);
    auto it = files_.find(file);
    return it != files_.end() &&
           (it->second.lost.count(block) != 0 || it->second.lost.count(WHOLE_FILE) != 0);
}

/* The entries of one key can span blocks, so the range includes the keys at both borders. */
Damage::Span Damage::range_of(const FileMetaData &file, const ldb_block *index, uint32_t block)
{
    auto border = [index](uint32_t n) { return theirs(ldb_untagged(ldb_block_key(index, n))); };
    Slice first = index != nullptr && block > 0 ? border(block - 1) : file.smallest.user_key();
    Slice last =
        index != nullptr && block + 1 < index->count ? border(block) : file.largest.user_key();
    Slice rest = index != nullptr ? theirs(ldb_block_value(index, block)) : Slice();
    uint64_t offset = 0, size = 0;
    if (GetVarint64(&rest, &offset) && GetVarint64(&rest, &size) &&
        rest.size() > sizeof(uint32_t)) {
        rest.remove_prefix(sizeof(uint32_t)); /* The block's last key follows its checksum. */
        last = rest;
    }
    return {first.ToString(), last.ToString() + '\0'};
}

/* Keeps invariant 4. Returns whether the span has records. */
bool Damage::widen_for_records(Span *span)
{
    if (ldb_records_end().compare(span->start) <= 0 ||
        ldb_records_start().compare(span->end) >= 0) {
        return false;
    }
    *span = {"", theirs(hole_key_above_all()).ToString()};
    return true;
}

/* A file that is not listed is new, or a staged one. One that is no longer live has been read in
 * full, or was not needed, so only the readers that still have it miss something. */
bool Damage::lose(uint64_t file, const ldb_block *index, uint32_t block, const Status &error)
{
    Guard lock(mutex_);
    auto it = files_.find(file);
    if (!may_absorb(error) || it == files_.end()) {
        return false;
    }
    File &f = it->second;
    if (f.lost.count(block) != 0 || f.lost.count(WHOLE_FILE) != 0) {
        return true;
    }
    Span span = range_of(f.listed, index, block);
    const auto &[start, end] = span;
    if (f.is_live) {
        f.has_lost_records |= widen_for_records(&span);
        if (f.has_lost_records) { /* A record that was written again would delete later keys. */
            has_lost_records_ = true;
            sources_.erase(file);
        } else {
            sources_[file];
        }
        if (f.unread_since_ms == 0 && ldb_is_failed_read(error)) {
            f.unread_since_ms = monotonic_ms();
        }
        f.last_loss = ++losses_;
        hole_list_add(holes_, file, ours(start), ours(end));
    } else {
        hole_list_add_past(holes_, ours(start), ours(end));
    }
    f.lost_start = f.lost.empty() ? start : std::min(f.lost_start, start);
    f.lost_end = std::max(f.lost_end, end);
    f.lost.insert(block);
    has_losses_.store(true, std::memory_order_release);
    report(file, cause_of(error));
    return true;
}

Status Damage::excuse_open(uint64_t file, const Status &s)
{
    if (s.IsCorruption()) {
        Guard lock(mutex_);
        if (!files_.contains(file)) {
            disk_note_doubt();
            return ldb_excuse_read(ldb_status_of(
                TableFileName(dir_, file) + " does not read as it was just written", EIO));
        }
    }
    return ldb_excuse_read(s);
}

bool Damage::has_lost(uint64_t file, Slice first, Slice last)
{
    if (!has_losses_.load(std::memory_order_acquire)) {
        return false;
    }
    Guard lock(mutex_);
    return std::any_of(reported_.begin(), reported_.end(), [&](uint64_t number) {
        auto it = file == 0 || file == number ? files_.find(number) : files_.end();
        return it != files_.end() && it->second.is_live && !it->second.lost.empty() &&
               first.compare(it->second.lost_end) < 0 && last.compare(it->second.lost_start) >= 0;
    });
}

bool Damage::has_hole(Slice first, Slice last)
{
    return has_lost(0, first, last) ||
           hole_list_hides(holes_, HOLE_OPEN - 1, ours(first), ours(last.ToString() + '\0'));
}

/* ---- compactions ---- */

/* A file with lost records cannot become a source. All keys are in a hole then, so waiting costs nothing. */
bool Damage::awaits_reads()
{
    if (!has_losses_.load(std::memory_order_acquire)) {
        return false;
    }
    Guard lock(mutex_);
    return std::any_of(reported_.begin(), reported_.end(), [&](uint64_t number) {
        auto it = files_.find(number);
        return it != files_.end() && it->second.is_live && it->second.unread_since_ms != 0 &&
               (it->second.has_lost_records ||
                monotonic_ms() - it->second.unread_since_ms < PATIENCE_MS) &&
               hole_list_has_open(holes_, number);
    });
}

/* With lost records, only the snapshot of a peer is a reason to go on. */
bool Damage::holds_back(int level0_files)
{
    if (!awaits_reads()) {
        return false;
    }
    Guard lock(mutex_);
    bool lacks_records = std::any_of(files_.begin(), files_.end(), [](const auto &file) {
        return file.second.is_live && file.second.has_lost_records;
    });
    return lacks_records ? waiters_ == 0 || !has_peers_
                         : waiters_ == 0 && level0_files < PATIENCE_FILES;
}

Status Damage::begin_compaction(int level0_files)
{
    losses_before_compaction_ = losses_;
    return holds_back(level0_files)
               ? Status::NotSupported("it waits for a block that cannot be read")
               : Status();
}

/* A file with lost records cannot become a source, so this is its last chance. */
Status Damage::check_inputs()
{
    if (has_lost_records_ && !reread_live_files().empty()) {
        return Status::NotSupported("a lost block can be read again");
    }
    return losses_ == losses_before_compaction_
               ? Status()
               : Status::NotSupported("a block was lost during the compaction");
}

bool Damage::keeps_deletion(Slice key) const
{
    return hole_list_concerns(holes_, HOLE_OPEN - 1) &&
           hole_list_hides_key(holes_, HOLE_OPEN - 1, ours(key)) &&
           !bug_on(BUG_HOLE_LOSES_DELETIONS);
}

/* ---- flaws ---- */

bool Damage::note_flaw(uint64_t file, const Status &error)
{
    Guard lock(mutex_);
    auto it = files_.find(file);
    if (it != files_.end()) {
        it->second.is_flawed = true;
        report(file, cause_of(error));
    }
    return it != files_.end();
}

/* A file with losses stays until its patch, so that a good copy can still take its place. */
std::vector<FileMetaData> Damage::flawed_files()
{
    Guard lock(mutex_);
    std::vector<FileMetaData> flawed;
    for (uint64_t number : reported_) {
        auto it = files_.find(number);
        if (it != files_.end() && it->second.is_live && it->second.is_flawed &&
            it->second.lost.empty()) {
            flawed.push_back(it->second.listed);
        }
    }
    return flawed;
}

void Damage::note_unmended(uint64_t file, const Status &error)
{
    Guard lock(mutex_);
    files_[file].is_unmended = true;
    report(file, cause_of(error));
}

/* ---- the folder of damaged files ---- */

std::string Damage::kept_path(uint64_t file) const
{
    return TableFileName(dir_ + KEPT_FOLDER, file);
}

/* A file with the name of one that was removed before has been put back by an operator, and may be intact. */
static bool link_anew(const std::string &path, const std::string &kept)
{
    return access(path.c_str(), F_OK) != 0 ? access(kept.c_str(), F_OK) == 0
                                           : (unlink(kept.c_str()) == 0 || errno == ENOENT) &&
                                                 link(path.c_str(), kept.c_str()) == 0;
}

Status Damage::keep(uint64_t file)
{
    if (hole_list_has_file(holes_, file)) {
        std::string folder = dir_ + KEPT_FOLDER;
        std::string path = TableFileName(dir_, file);
        bool is_kept = (mkdir(folder.c_str(), 0755) == 0 || errno == EEXIST) &&
                       link_anew(path, kept_path(file)) && fs_sync_dir(folder.c_str()) &&
                       fs_sync_dir(dir_.c_str());
        if (!is_kept) { /* It stays where it is, and the next removal of files tries again. */
            return Status::IOError(path, strerror(errno));
        }
    }
    Guard lock(mutex_);
    files_.erase(file);
    return {};
}

/* A report lasts while the manifest has its hole, because only a store with reports records its holes. */
void Damage::settle()
{
    Guard lock(mutex_);
    std::set<uint64_t> recorded = files_with_holes(recorded_);
    for (auto it = reported_.begin(); it != reported_.end();) {
        auto file = files_.find(*it);
        if (recorded.count(*it) != 0 || hole_list_has_file(holes_, *it) ||
            (file != files_.end() && file->second.is_bad())) {
            ++it;
            continue;
        }
        std::string path = kept_path(*it);
        if (unlink(path.c_str()) != 0 && errno != ENOENT) {
            LOGW("store", "could not remove \"%s\": %s", path.c_str(), strerror(errno));
        }
        damage_repaired(TableFileName(dir_, *it).c_str());
        sources_.erase(*it);
        it = reported_.erase(it);
    }
}

/* ---- ldb_patch.h ---- */

void ldb_note_edit(Damage *damage, const VersionEdit &edit)
{
    damage->note_edit(edit);
}

Status ldb_recover_holes(Damage *damage, TableCache *tables)
{
    return damage->recover(tables);
}

void ldb_append_holes(Damage *damage, std::string *record, bool is_new_manifest)
{
    damage->append_holes(record, is_new_manifest);
}

bool ldb_keeps_deletion(Damage *damage, const Slice &key)
{
    return damage->keeps_deletion(key);
}

Status ldb_check_inputs(Damage *damage)
{
    return damage->check_inputs();
}

} // namespace leveldb

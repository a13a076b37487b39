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
#include "base/disk/damage.h"
#include "base/log.h"
#include "base/store/scrub.h"
#include "files/fs.h"
#include "ldb_block.h"
#include "store_hole_list.h"
}

namespace leveldb
{

using Guard = std::lock_guard<std::mutex>;
static constexpr char KEPT_FOLDER[] = "/damaged";

static bool is_caused_by(const Status &error, int number)
{
    std::string text = error.ToString();
    std::string cause = strerror(number);
    return text.size() >= cause.size() &&
           text.compare(text.size() - cause.size(), cause.size(), cause) == 0;
}

bool ldb_is_damage(const Status &error)
{
    return error.IsCorruption() ||
           (error.IsIOError() && (is_caused_by(error, EIO) || is_caused_by(error, ENOENT) ||
                                  is_caused_by(error, EUCLEAN) || is_caused_by(error, ENODATA)));
}

/* A status has its kind and perhaps a path before that. */
static std::string cause_of(const Status &error)
{
    std::string text = error.ToString();
    return text.substr(text.rfind(": ") + 2);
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
    }
}

Status Damage::load_holes(Slice record)
{
    if (!hole_list_decode(holes_, ours(record))) {
        return Status::Corruption(dir_, "the record of its holes cannot be read");
    }
    Guard lock(mutex_);
    for (uint64_t file : files_with_holes(record)) {
        auto known = files_.find(file);
        report(file, known != files_.end() && known->second.is_live
                         ? "some of its keys were lost before this start"
                         : "it has been compacted without some of its keys, so a copy of it cannot "
                           "be put back");
    }
    return {};
}

/* No other thread uses the database yet. */
Status Damage::recover(TableCache *tables)
{
    tables_ = tables;
    for (auto it = files_.begin(); it != files_.end();) {
        it = it->second.is_live ? std::next(it) : files_.erase(it);
    }
    Status s = load_holes(recorded_);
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
    return encode_holes() != recorded_;
}

/* If the record is not written, the database accepts no further one. */
void Damage::append_holes(std::string *record, bool is_new_manifest)
{
    Guard lock(mutex_);
    std::string holes = encode_holes();
    if (is_new_manifest ? !holes.empty() : holes != recorded_) {
        PutVarint32(record, LDB_HOLES_FIELD);
        PutLengthPrefixedSlice(record, holes);
    }
    recorded_ = std::move(holes);
}

/* ---- losses ---- */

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
static std::pair<std::string, std::string> range_of(const FileMetaData &file,
                                                    const ldb_block *index, uint32_t block)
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
    auto [start, end] = range_of(f.listed, index, block);
    if (f.is_live && ldb_records_end().compare(start) > 0 && ldb_records_start().compare(end) < 0) {
        has_lost_records_ = true; /* invariant 4 */
        start.clear();
        end = theirs(hole_key_above_all()).ToString();
    }
    if (f.is_live) {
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

} // namespace leveldb

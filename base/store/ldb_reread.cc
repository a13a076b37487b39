/*
 * The part of ldb_damage.h that reads lost blocks again, past the page cache, and closes their holes.
 *
 * A block of a live file only stops being lost. A file that a compaction has removed is a *source*: its entries
 * are written again, unless the database has a newer one of the key, or the range was deleted after them.
 */
#include "db/filename.h"
#include "db/table_cache.h"
#include "ldb_damage.h"
#include "ldb_deleted.h"
#include "ldb_table_check.h"

#include <algorithm>
#include <unistd.h>

extern "C" {
#include "base/buggify.h"
#include "ldb_key.h"
#include "store_hole_list.h"
}

namespace leveldb
{

using Guard = std::lock_guard<std::mutex>;

/* ---- live files ---- */

/* The blocks that are still lost. */
static std::set<uint32_t> read_blocks(const std::string &path, const FileMetaData &listed,
                                      std::set<uint32_t> lost, std::shared_ptr<ldb_block> *index)
{
    uint64_t bytes = 0;
    TableCheck check(path, &bytes);
    if (!check.open(listed.file_size).ok() ||
        !check.read_index(listed.largest.Encode(), index).ok()) {
        return lost;
    }
    lost.erase(Damage::WHOLE_FILE);
    std::erase_if(lost, [&](uint32_t block) {
        BlockHandle handle;
        return block < (*index)->count &&
               check.check_block(theirs(ldb_block_value(index->get(), block)), 0, &handle).ok();
    });
    return lost;
}

std::vector<Damage::Reread> Damage::reread_live_files()
{
    std::vector<std::pair<uint64_t, File>> damaged;
    {
        Guard lock(mutex_);
        for (uint64_t number : reported_) {
            auto it = files_.find(number);
            if (it != files_.end() && it->second.is_live && !it->second.lost.empty() &&
                (knows_records_ || !it->second.has_lost_records) &&
                !bug_on(BUG_HOLE_NOT_READ_AGAIN)) {
                damaged.emplace_back(*it);
            }
        }
    }
    std::vector<Reread> better;
    for (const auto &[number, file] : damaged) {
        std::shared_ptr<ldb_block> index;
        std::set<uint32_t> lost =
            read_blocks(TableFileName(dir_, number), file.listed, file.lost, &index);
        if (lost.size() < file.lost.size()) {
            better.push_back({number, file.last_loss, std::move(lost), std::move(index)});
        }
    }
    return better;
}

void Damage::take_back(const Reread &r)
{
    std::unique_lock<std::mutex> lock(mutex_);
    auto it = files_.find(r.file);
    if (it == files_.end() || !it->second.is_live || it->second.last_loss != r.last_loss) {
        return;
    }
    File &f = it->second;
    bool was_blank = f.lost.count(WHOLE_FILE) != 0;
    f.lost = r.lost;
    f.has_lost_records = false;
    std::vector<Span> gaps;
    std::string from;
    for (uint32_t block : f.lost) {
        Span span = range_of(f.listed, r.index.get(), block);
        f.has_lost_records |= widen_for_records(&span);
        gaps.push_back({from, span.start});
        from = std::max(from, span.end);
    }
    gaps.push_back({from, theirs(hole_key_above_all()).ToString()});
    f.unread_since_ms = f.lost.empty() ? 0 : f.unread_since_ms;
    if (f.has_lost_records) {
        return;
    }
    sources_[r.file]; /* It may have been none because of its records. */
    if (was_blank) {
        tables_->Evict(r.file);
    }
    for (const Span &gap : gaps) {
        hole_list_recover(holes_, r.file, ours(gap.start), ours(gap.end));
    }
}

/* ---- sources ---- */

namespace
{

struct Source {
    uint64_t read_bytes = 0;
    std::unique_ptr<TableCheck> check;
    std::shared_ptr<ldb_block> index; /* null if that cannot be read */
    RangeList deleted;

    bool is_dead(Slice key, uint64_t sequence) const
    {
        return std::any_of(deleted.begin(), deleted.end(), [&](const auto &range) {
            return range->holds(key) && sequence < range->sequence;
        });
    }

    uint32_t first_block(const std::string &key) const
    {
        return ldb_block_seek(
            index.get(), ours(InternalKey(key, kMaxSequenceNumber, kValueTypeForSeek).Encode()));
    }

    Slice border(uint32_t block) const
    {
        return ExtractUserKey(theirs(ldb_block_key(index.get(), block)));
    }

    /* Adds its entries that are newer than those in *io. False: a block cannot be read. */
    bool read(const Damage::Span &span, Damage::Entries *io)
    {
        for (uint32_t n = first_block(span.start); n < index->count; n++) {
            std::shared_ptr<ldb_block> block;
            if (!check->decode_block(theirs(ldb_block_value(index.get(), n)), &block).ok()) {
                return false;
            }
            for (uint32_t i = 0; i < block->count; i++) {
                Slice key = ExtractUserKey(theirs(ldb_block_key(block.get(), i)));
                uint64_t tag = ldb_tag(ldb_block_key(block.get(), i));
                if (key.compare(span.start) < 0 || key.compare(span.end) >= 0 ||
                    is_dead(key, tag >> 8)) {
                    continue;
                }
                auto [it, is_new] = io->try_emplace(key.ToString());
                if (is_new || it->second.tag < tag) {
                    it->second = {tag, theirs(ldb_block_value(block.get(), i)).ToString()};
                }
            }
            if (border(n).compare(span.end) >= 0) {
                break;
            }
        }
        return true;
    }
};

struct OpenHole {
    uint64_t file;
    Damage::Span span;
};

std::vector<OpenHole> list_open(hole_list *holes)
{
    std::vector<OpenHole> all;
    auto add = [](void *list, uint64_t file, slice start, slice end) {
        static_cast<std::vector<OpenHole> *>(list)->push_back(
            {file, {theirs(start).ToString(), theirs(end).ToString()}});
    };
    hole_list_visit_open(holes, add, &all);
    return all;
}

} // namespace

bool Damage::is_source(uint64_t file, bool at_risk, RangeList *out_deleted)
{
    Guard lock(mutex_);
    auto known = files_.find(file);
    auto source = sources_.find(file);
    if (source != sources_.end()) {
        *out_deleted = source->second;
    }
    return file != 0 && (known == files_.end() || !known->second.is_live) &&
           (source != sources_.end() || at_risk) && !bug_on(BUG_HOLE_NOT_READ_AGAIN);
}

/* Between two cuts, the same files have holes, and each has a block or two. All of them must be read together,
 * because an entry that is written again looks newer than any other. */
Status Damage::read_sources(bool at_risk, const Refill &refill, std::vector<Filled> *out)
{
    std::vector<OpenHole> holes = list_open(holes_);
    std::map<uint64_t, Source> sources;
    std::set<std::string> cuts;
    bool has_any = false;
    for (const OpenHole &hole : holes) {
        auto [it, is_new] = sources.try_emplace(hole.file);
        Source &source = it->second;
        if (is_new && is_source(hole.file, at_risk, &source.deleted)) {
            std::string path =
                TableFileName(dir_, hole.file); /* A reader may keep it in its place. */
            path = access(path.c_str(), F_OK) == 0 ? path : kept_path(hole.file);
            source.check = std::make_unique<TableCheck>(path, &source.read_bytes);
            has_any |= source.check->open(TableCheck::ANY_SIZE).ok() &&
                       source.check->read_index({}, &source.index).ok();
        }
        cuts.insert({hole.span.start, hole.span.end});
        for (uint32_t n = source.index != nullptr ? source.first_block(hole.span.start) : 0;
             source.index != nullptr && n < source.index->count &&
             source.border(n).compare(hole.span.end) < 0;
             n++) {
            cuts.insert({source.border(n).ToString(), source.border(n).ToString() + '\0'});
        }
    }
    Status s;
    for (auto cut = cuts.begin(); has_any && s.ok() && std::next(cut) != cuts.end(); ++cut) {
        Filled part = {{*cut, *std::next(cut)}, {}};
        Entries entries;
        uint64_t losses = losses_;
        bool is_whole = true;
        for (const OpenHole &hole : holes) {
            if (is_whole && hole.span.start <= *cut && *cut < hole.span.end) {
                Source &source = sources[hole.file];
                is_whole = source.index != nullptr && source.read(part.span, &entries);
                part.files.insert(hole.file);
            }
        }
        if (!is_whole || part.files.empty()) {
            continue;
        }
        auto is_certain = [&] {
            Slice last = entries.empty() ? part.span.start : entries.rbegin()->first;
            return losses == losses_ && !has_lost(0, part.span.start, last);
        };
        s = refill(entries, is_certain, &is_whole);
        if (is_whole && !out->empty() && out->back().span.end == *cut &&
            out->back().files == part.files) {
            out->back().span.end = part.span.end;
        } else if (is_whole) {
            out->push_back(std::move(part));
        }
    }
    return s;
}

void Damage::close_filled(const std::vector<Filled> &parts)
{
    for (const Filled &part : parts) {
        for (uint64_t file : part.files) {
            hole_list_recover(holes_, file, ours(part.span.start), ours(part.span.end));
        }
    }
}

} // namespace leveldb

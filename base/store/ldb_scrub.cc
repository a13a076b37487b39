/* The part of ldb_damage.h that looks for damage. It opens each file anew, and reads past the page cache. */
#include "db/filename.h"
#include "db/table_cache.h"
#include "ldb_damage.h"
#include "ldb_files.h"
#include "ldb_table_check.h"

#include <algorithm>

extern "C" {
#include "base/store/scrub.h"
#include "store_hole_list.h"
#include "store_mirror.h"
}

namespace leveldb
{

/* Deals with an error that the disk has given. The index is null unless a data block is concerned. */
Status Damage::found(const FileMetaData &file, const ldb_block *index, uint32_t block,
                     const Status &error)
{
    if (!ldb_is_damage(error)) {
        return error;
    }
    if (store_mirror_doubles(mirror_)) {
        return repair_from_mirror(file.number, error);
    }
    if (!hole_list_is_allowed(holes_) && ldb_is_failed_read(error)) {
        return error;
    }
    if (!hole_list_is_allowed(holes_)) {
        note_unmended(file.number, error);
        return {};
    }
    if (index != nullptr) {
        lose(file.number, index, block, error);
        return {};
    }
    /* A table that is open has that part in memory. Any other is lost now, unless it opens. */
    std::unique_ptr<Iterator> entries(
        tables_->NewIterator(ReadOptions(), file.number, file.file_size));
    if (entries->status().ok()) {
        note_flaw(file.number, error);
    }
    return entries->status();
}

/* The mirror reports the damage and its repair. */
Status Damage::repair_from_mirror(uint64_t file, const Status &error)
{
    status *st = store_mirror_repair_table(mirror_, file);
    Status s;
    if (st == nullptr) {
        tables_->Evict(file); /* It has the former file open. */
    } else if (st->code == STATUS_CORRUPT) {
        note_unmended(file, error);
    } else {
        s = Status::IOError(st->message);
    }
    status_free(st);
    return s;
}

Status Damage::check_presence(const FileMetaData &file)
{
    uint64_t bytes = 0;
    Status s = TableCheck(TableFileName(dir_, file.number), &bytes).open(file.file_size);
    return s.ok() ? s : found(file, nullptr, WHOLE_FILE, s);
}

/* Checks all but the data blocks. It leaves the index in scrubbed_index_, if that is intact. */
Status Damage::check_frame(const FileMetaData &file, TableCheck *check)
{
    scrubbed_file_ = file.number;
    scrubbed_index_.reset();
    Status s = check->read_index(file.largest.Encode(), &scrubbed_index_);
    s = s.ok() ? check->check_filters() : s;
    return s.ok() ? s : found(file, nullptr, WHOLE_FILE, s);
}

/* pass->offset is the number of the next block. It is 0 again when the file is finished. */
Status Damage::check_part(const FileMetaData &file, store_scrub *pass, uint64_t *io_budget)
{
    auto block = static_cast<uint32_t>(pass->offset);
    TableCheck check(TableFileName(dir_, file.number), &pass->bytes);
    Status s = check.open(file.file_size);
    if (!s.ok()) {
        scrubbed_index_.reset();
        s = found(file, nullptr, WHOLE_FILE, s);
    } else if (block == 0 || scrubbed_file_ != file.number || scrubbed_index_ == nullptr) {
        s = check_frame(file, &check);
    }
    const ldb_block *index = scrubbed_index_.get();
    uint32_t count = index != nullptr ? index->count : 0;
    while (s.ok() && block < count && *io_budget > 0) {
        Slice place = theirs(ldb_block_value(index, block));
        BlockHandle handle;
        handle.set_size(0);
        Status read =
            is_lost(file.number, block) ? Status() : check.check_block(place, *io_budget, &handle);
        s = read.ok() ? read : found(file, index, block, read);
        if (s.ok()) {
            *io_budget -= std::min(*io_budget, handle.size() + kBlockTrailerSize);
            /* The mirror has seen to the whole file. */
            block = !read.ok() && store_mirror_doubles(mirror_) ? count : block + 1;
        }
    }
    if (s.ok()) {
        pass->offset = block < count ? block : 0;
    }
    return s;
}

Status Damage::scrub(std::vector<FileMetaData> files, store_scrub *pass, size_t bytes)
{
    Status s;
    if (bytes == 0) {
        for (size_t i = 0; i < files.size() && s.ok(); i++) {
            s = check_presence(files[i]);
        }
        return s;
    }
    std::lock_guard<std::mutex> lock(scrubbing_);
    std::sort(files.begin(), files.end(),
              [](const auto &a, const auto &b) { return a.number < b.number; });
    if (pass->last_table == 0 && !files.empty()) {
        pass->last_table = files.back().number;
    }
    uint64_t budget = bytes;
    for (const FileMetaData &file : files) {
        if (file.number < pass->table || file.number > pass->last_table) {
            continue;
        }
        pass->offset = file.number == pass->table ? pass->offset : 0;
        pass->table = file.number;
        if (budget == 0 || !(s = check_part(file, pass, &budget)).ok() || pass->offset != 0) {
            return s;
        }
        pass->table++;
    }
    scrubbed_index_.reset();
    pass->is_done = true;
    return s;
}

} // namespace leveldb

/*
 * The part of ldb_damage.h that looks for damage. It opens each file anew and reads past the page
 * cache, so that no cache answers for the disk and none is disturbed.
 */
#include "db/filename.h"
#include "db/table_cache.h"
#include "ldb_damage.h"
#include "ldb_files.h"
#include "ldb_reader.h"
#include "table/block.h"
#include "table/format.h"

#include <algorithm>
#include <cstring>
#include <leveldb/comparator.h>

extern "C" {
#include "base/disk/file.h"
#include "base/store/scrub.h"
#include "ldb_block.h"
#include "ldb_table.h"
#include "store_hole_list.h"
#include "store_mirror.h"
}

namespace leveldb
{

/* One table file as the disk has it. Each read is tried twice. */
class TableCheck final : public RandomAccessFile
{
  public:
    TableCheck(std::string path, uint64_t *read_bytes)
        : path_(std::move(path)), read_bytes_(read_bytes)
    {
    }
    TableCheck(const TableCheck &) = delete;
    TableCheck &operator=(const TableCheck &) = delete;
    ~TableCheck() override
    {
        if (file_ != nullptr) {
            (void)disk_file_close(file_);
        }
    }

    Status open(uint64_t size)
    {
        int error = disk_file_open_direct(path_.c_str(), &file_);
        error = error != 0 ? disk_file_open_direct(path_.c_str(), &file_) : 0;
        size_ = size;
        if (error == 0 && (disk_file_size(file_) != size || size < Footer::kEncodedLength)) {
            return Status::Corruption(path_, "it has not the size that the manifest lists");
        }
        return ldb_status_of(path_, error);
    }

    /* The place is a handle, perhaps with a checksum behind it. It may read so many bytes ahead. */
    Status check_block(Slice place, uint64_t ahead_bytes, BlockHandle *out)
    {
        Slice bytes;
        ahead_bytes_ = std::min(ahead_bytes, WINDOW_BYTES);
        return out->DecodeFrom(&place).ok() ? read_block(*out, place, &bytes)
                                            : Status::Corruption(path_, "bad block handle");
    }

    Status read_index(const FileMetaData &listed, std::shared_ptr<ldb_block> *out)
    {
        Status s = twice([&](bool is_first) {
            Slice bytes;
            Status read =
                fetch(size_ - Footer::kEncodedLength, Footer::kEncodedLength, is_first, &bytes);
            return read.ok() ? footer_.DecodeFrom(&bytes) : read;
        });
        BlockContents contents = {};
        s = s.ok() ? read_contents(footer_.index_handle(), &contents) : s;
        if (!s.ok()) {
            return s;
        }
        Block owner(contents);
        out->reset(ldb_block_decode(ours(contents.data)), ldb_block_unref);
        if (*out == nullptr || !ldb_index_ends_with(out->get(), ours(listed.largest.Encode()))) {
            out->reset();
            return Status::Corruption(path_, "it is not the file that the manifest lists");
        }
        return s;
    }

    /* The block of names, and the filters. It follows read_index(). */
    Status check_filters()
    {
        BlockContents contents = {};
        Status s = read_contents(footer_.metaindex_handle(), &contents);
        if (!s.ok()) {
            return s;
        }
        Block names(contents);
        std::unique_ptr<Iterator> it(names.NewIterator(BytewiseComparator()));
        for (it->SeekToFirst(); it->Valid() && s.ok(); it->Next()) {
            BlockHandle handle;
            if (it->key() == LDB_FILTER_NAME || it->key().starts_with("filter.")) {
                s = check_block(it->value(), 0, &handle);
            }
        }
        return s.ok() ? it->status() : s;
    }

    /* For ReadBlock(), after read_block() has checked the same bytes. */
    Status Read(uint64_t offset, size_t n, Slice *result, char *scratch) const override
    {
        Status s = fetch(offset, n, true, result);
        if (s.ok()) {
            *result = Slice(static_cast<char *>(memcpy(scratch, result->data(), n)), n);
        }
        return s;
    }

  private:
    static constexpr uint64_t WINDOW_BYTES = 256 << 10;

    template <class Try> static Status twice(Try attempt)
    {
        Status s = attempt(true);
        return s.ok() ? s : attempt(false);
    }

    Status read_block(const BlockHandle &handle, Slice checksum, Slice *out) const
    {
        if (handle.size() > size_ || handle.offset() > size_ ||
            handle.offset() + handle.size() + kBlockTrailerSize > size_) {
            return Status::Corruption(path_, "a block lies outside of the file");
        }
        size_t len = handle.size() + kBlockTrailerSize;
        size_t covered = len - sizeof(uint32_t);
        return twice([&](bool is_first) {
            Status s = fetch(handle.offset(), len, is_first, out);
            const uint8_t *bytes = ours(*out).data;
            if (s.ok() && !store_crc_holds(bytes, covered, bytes + covered)) {
                return Status::Corruption(path_, "a block fails its checksum");
            }
            return s.ok() && !store_block_is_expected(ours(checksum), bytes + len)
                       ? Status::Corruption(path_, "a block belongs to another place")
                       : s;
        });
    }

    Status read_contents(const BlockHandle &handle, BlockContents *out)
    {
        Slice bytes;
        Status s = read_block(handle, {}, &bytes);
        return s.ok() ? ReadBlock(this, ReadOptions(), handle, out) : s;
    }

    /* A second try reads only what it needs, because the error may lie behind that. */
    Status fetch(uint64_t offset, size_t len, bool is_first_try, Slice *out) const
    {
        if (!is_first_try || offset < start_ || offset + len > start_ + window_.size()) {
            uint64_t ahead = is_first_try ? std::min(ahead_bytes_, size_ - offset) : 0;
            window_.resize(std::max<uint64_t>(len, ahead));
            start_ = offset;
            *read_bytes_ += window_.size();
            int error = disk_file_read(file_, offset, window_.size(), window_.data());
            if (error != 0) {
                window_.clear();
                return ldb_status_of(path_, error);
            }
        }
        *out = theirs(slice_make(window_.data() + (offset - start_), len));
        return {};
    }

    const std::string path_;
    uint64_t *const read_bytes_;
    disk_file *file_ = nullptr;
    uint64_t size_ = 0, ahead_bytes_ = 0;
    Footer footer_;
    mutable std::vector<uint8_t> window_;
    mutable uint64_t start_ = 0; /* of the window, in the file */
};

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
    Status s = check->read_index(file, &scrubbed_index_);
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

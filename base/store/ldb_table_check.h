/* Reads a table file past the page cache, so that no cache answers for the disk and none is disturbed. */
#ifndef BASE_LDB_TABLE_CHECK_H
#define BASE_LDB_TABLE_CHECK_H

#include "ldb_reader.h"
#include "table/block.h"
#include "table/format.h"

#include <algorithm>
#include <cstring>
#include <leveldb/comparator.h>
#include <memory>
#include <vector>

extern "C" {
#include "base/disk/file.h"
#include "ldb_block.h"
#include "ldb_table.h"
}

namespace leveldb
{

/* One table file as the disk has it. Each read is tried twice. */
class TableCheck final : public RandomAccessFile
{
  public:
    static constexpr uint64_t ANY_SIZE = UINT64_MAX;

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
        size_ = size == ANY_SIZE && error == 0 ? disk_file_size(file_) : size;
        if (error == 0 && (disk_file_size(file_) != size_ || size_ < Footer::kEncodedLength)) {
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

    Status decode_block(Slice place, std::shared_ptr<ldb_block> *out)
    {
        BlockHandle handle;
        Status s = check_block(place, 0, &handle);
        return s.ok() ? decode(handle, out) : s;
    }

    /* The last key is the manifest's, or empty if that does not list the file. */
    Status read_index(Slice last_key, std::shared_ptr<ldb_block> *out)
    {
        Status s = twice([&](bool is_first) {
            Slice bytes;
            Status read =
                fetch(size_ - Footer::kEncodedLength, Footer::kEncodedLength, is_first, &bytes);
            return read.ok() ? footer_.DecodeFrom(&bytes) : read;
        });
        s = s.ok() ? decode(footer_.index_handle(), out) : s;
        if (s.ok() && !last_key.empty() && !ldb_index_ends_with(out->get(), ours(last_key))) {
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

    Status decode(const BlockHandle &handle, std::shared_ptr<ldb_block> *out)
    {
        BlockContents contents = {};
        Status s = read_contents(handle, &contents);
        if (!s.ok()) {
            return s;
        }
        Block owner(contents);
        out->reset(ldb_block_decode(ours(contents.data)), ldb_block_unref);
        return *out != nullptr ? s : Status::Corruption(path_, "a block has an invalid entry");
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

} // namespace leveldb

#endif

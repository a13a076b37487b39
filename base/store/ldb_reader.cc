/*
 * Reads LevelDB's table files through the cache of ldb_block.h, in place of the library's
 * table/table.cc, and looks up many keys at once.
 *
 * A lookup of many keys sorts them, and then passes once through each memtable and level, from the
 * newest to the oldest, with the keys that are still open. Within a level it works on groups of keys
 * in stages, each of which prefetches for the next, because most of its time is the wait for memory.
 *
 * Warming (store_warm.c) is such a lookup whose values nobody wants. For a range, it visits the blocks
 * of each level that an iterator would read.
 */
#include "db/db_impl.h"
#include "db/memtable.h"
#include "db/table_cache.h"
#include "db/version_set.h"
#include "ldb_damage.h"
#include "ldb_patch.h"
#include "table/block.h"
#include "table/filter_block.h"
#include "table/format.h"
#include "util/coding.h"
#include "util/mutexlock.h"

#include <algorithm>
#include <leveldb/filter_policy.h>
#include <leveldb/table.h>
#include <memory>
#include <vector>

extern "C" {
#include "base/disk/file.h"
#include "base/store/key_order.h"
#include "ldb_block.h"
#include "ldb_filter.h"
#include "ldb_table.h"
}

#include "ldb_reader.h"

namespace leveldb
{
namespace
{

struct BlockUnref {
    void operator()(ldb_block *b) const
    {
        ldb_block_unref(b);
    }
};
using BlockRef = std::unique_ptr<ldb_block, BlockUnref>;

/* A block's handle, with the checksum that an index has behind it. */
struct Place : BlockHandle {
    Slice checksum;

    bool decode(Slice bytes)
    {
        checksum = bytes;
        return DecodeFrom(&checksum).ok();
    }
};

/* Blocks that follow each other in a file, and were read with one system call. None is verified yet. */
struct Neighbors {
    static constexpr size_t BYTES_MAX = 64 << 10;

    const RandomAccessFile *file = nullptr;
    uint64_t start = 0, end = 0;
    std::unique_ptr<uint8_t[]> bytes;

    bool has(const RandomAccessFile *of, uint64_t offset, size_t n) const
    {
        return of == file && offset >= start && offset < end && n <= end - offset;
    }

    /* Null unless the block is here and passes its checksum. */
    const uint8_t *find(const RandomAccessFile *of, uint64_t offset, size_t n) const
    {
        const size_t crc = sizeof(uint32_t);
        const uint8_t *block = has(of, offset, n) && n > crc ? &bytes[offset - start] : nullptr;
        return block != nullptr && store_crc_holds(block, n - crc, block + n - crc) ? block
                                                                                    : nullptr;
    }
};

/* Reads one block for ReadBlock(), which does not show the block's checksum to its caller. */
struct ExpectedBlock final : RandomAccessFile {
    const RandomAccessFile *file = nullptr;
    const Neighbors *neighbors = nullptr;
    Slice checksum;

    Status Read(uint64_t offset, size_t n, Slice *result, char *scratch) const override
    {
        const uint8_t *block = neighbors != nullptr ? neighbors->find(file, offset, n) : nullptr;
        if (block != nullptr && store_block_is_expected(ours(checksum), block + n)) {
            *result = theirs(slice_make(block, n));
            return Status::OK();
        }
        const auto *stored = static_cast<const StoredTable *>(file);
        auto judge = [&](const Status &s) {
            return s.ok() && !store_block_is_expected(ours(checksum), ours(*result).data + n)
                       ? Status::Corruption(stored->path, "a block belongs to another place")
                       : s;
        };
        Status s = judge(stored->Read(offset, n, result, scratch));
        if (!s.ok() && store_table_read_mirror(&stored->file, offset, n, ours(checksum),
                                               reinterpret_cast<uint8_t *>(scratch))) {
            *result = Slice(scratch, n);
            return Status::OK();
        }
        return !s.ok() && stored->damage->may_absorb(s)
                   ? judge(stored->read_again(offset, n, result, scratch))
                   : s;
    }
};

/* The bytes of a block as a file has them. */
struct StoredBlock {
    BlockContents contents = {};

    StoredBlock() = default;
    StoredBlock(const StoredBlock &) = delete;
    StoredBlock &operator=(const StoredBlock &) = delete;
    ~StoredBlock()
    {
        if (contents.heap_allocated) {
            delete[] contents.data.data();
        }
    }
    /* The file verifies the checksum: store_table.h. */
    Status read(RandomAccessFile *file, const Place &place, const Neighbors *neighbors = nullptr)
    {
        ExpectedBlock expected;
        expected.file = file;
        expected.neighbors = neighbors;
        expected.checksum = place.checksum;
        return ReadBlock(&expected, ReadOptions(), place, &contents);
    }
};

Status read_block(RandomAccessFile *file, const Place &place, BlockRef *out,
                  const Neighbors *neighbors = nullptr)
{
    StoredBlock stored;
    Status s = stored.read(file, place, neighbors);
    out->reset(s.ok() ? ldb_block_decode(ours(stored.contents.data)) : nullptr);
    return s.ok() && *out == nullptr ? Status::Corruption("bad entry in block") : s;
}

/* It stands for one that is lost (ldb_damage.h). */
BlockRef empty_block()
{
    const uint32_t restarts = 0;
    return BlockRef(ldb_block_decode(slice_make(&restarts, sizeof(restarts))));
}

/* An open table file. Its blocks are numbered by their entries in the index. */
struct TableFile {
    static constexpr size_t SEARCHES_MAX =
        8; /* of a stored block; more cost as much as decoding it */

    RandomAccessFile *file = nullptr;
    ldb_cache *cache = nullptr;
    ldb_shape *shape = nullptr;
    uint64_t data_end = 0;
    double expansion = 1;  /* as in store_file */
    bool is_blank = false; /* The whole file was lost when it was opened. */
    BlockRef index;
    std::vector<ldb_block *> slots;
    StoredBlock filter_bytes;
    slice filter = {};                               /* of the whole file, or empty */
    std::unique_ptr<FilterBlockReader> block_filter; /* which earlier releases wrote instead */

    bool place_of(uint32_t number, Place *out) const
    {
        return out->decode(theirs(ldb_block_value(index.get(), number)));
    }

    const StoredTable &stored() const
    {
        return *static_cast<StoredTable *>(file);
    }

    bool is_lost(uint32_t number) const
    {
        return stored().damage->is_lost(stored().number, number);
    }

    /* Returns whether the error has made a hole of the block. */
    bool lose(uint32_t number, const Status &error) const
    {
        return stored().damage->may_absorb(error) &&
               stored().damage->lose(stored().number, index.get(), number, error);
    }

    /* A blank table may have entered the cache just after its hole was closed. It then opens that again. */
    void check_blank() const
    {
        if (is_blank) {
            stored().damage->lose(stored().number, nullptr, Damage::WHOLE_FILE,
                                  ldb_status_of(stored().path, EIO));
        }
    }

    Status without_damage(const Status &s) const
    {
        Damage *damage = stored().damage;
        bool is_noted = damage->may_absorb(s) && damage->note_flaw(stored().number, s);
        return is_noted || s.IsCorruption() ? Status() : s;
    }

    Status read_index(uint64_t file_size, Footer *footer)
    {
        if (file_size < Footer::kEncodedLength) {
            return Status::Corruption("a table file is shorter than its footer");
        }
        char space[Footer::kEncodedLength];
        Slice bytes;
        auto read_by = [&](auto read) {
            Status s = (stored().*read)(file_size - sizeof(space), sizeof(space), &bytes, space);
            s = s.ok() ? footer->DecodeFrom(&bytes) : s;
            /* The footer has no checksum, and the library allocates what a handle says. */
            if (s.ok() && std::max(footer->index_handle().size(),
                                   footer->metaindex_handle().size()) > file_size) {
                s = Status::Corruption(stored().path, "its footer is damaged");
            }
            Place place;
            static_cast<BlockHandle &>(place) = footer->index_handle();
            return s.ok() ? read_block(file, place, &index) : s;
        };
        Status s = read_by(&StoredTable::Read);
        s = stored().damage->may_absorb(s) ? read_by(&StoredTable::read_again) : s;
        if (s.ok() && stored().last_key.len != 0 &&
            !ldb_index_ends_with(index.get(), stored().last_key)) {
            s = Status::Corruption(stored().path, "it is not the file that the manifest lists");
        }
        return s;
    }

    /* Reads the block of names, and the filters if there is a policy. A file can be read without either,
     * so damage is no failure here. Any other error may pass, and the next open tries again. */
    Status read_names(const FilterPolicy *policy, const BlockHandle &names_place)
    {
        BlockContents contents;
        ExpectedBlock expected;
        expected.file = file;
        Status s = ReadBlock(&expected, ReadOptions(), names_place, &contents);
        if (!s.ok()) {
            return without_damage(s);
        }
        Block names(contents);
        std::unique_ptr<Iterator> it(names.NewIterator(BytewiseComparator()));
        auto value_of = [&it](const std::string &name) {
            it->Seek(name);
            return it->Valid() && it->key() == name ? it->value() : Slice();
        };
        Slice bytes = value_of(LDB_PLAIN_NAME);
        uint64_t plain_bytes = 0;
        if (GetVarint64(&bytes, &plain_bytes) && data_end != 0) {
            expansion =
                std::max(1.0, static_cast<double>(plain_bytes) / static_cast<double>(data_end));
        }
        if (policy == nullptr) {
            return s;
        }
        bool is_of_blocks = value_of(LDB_FILTER_NAME).empty();
        bytes = value_of(is_of_blocks ? std::string("filter.") + policy->Name() : LDB_FILTER_NAME);
        Place place;
        if (place.decode(bytes) && (s = filter_bytes.read(file, place)).ok()) {
            const Slice &data = filter_bytes.contents.data;
            if (is_of_blocks) {
                block_filter = std::make_unique<FilterBlockReader>(policy, data);
            } else if (data.size() >= LDB_FILTER_BUCKET && store_has_lookup_shortcuts()) {
                filter = ours(data);
            }
        }
        return without_damage(s);
    }

    int64_t memory_bytes() const
    {
        return static_cast<int64_t>(ldb_block_entries(index.get())[index->count].key_at +
                                    index->count * sizeof(void *) +
                                    filter_bytes.contents.data.size());
    }

    bool rejects(uint64_t hash) const
    {
        return filter.len != 0 && !ldb_filter_may_have(filter, hash);
    }

    /* Whether the key may be in that block. Searching a cached block is cheaper than the filter.
     * The peek comes first, because it also prefetches the block's directory. */
    bool may_have(uint32_t number, slice key) const
    {
        Place place;
        return number < index->count && (ldb_cache_peek(&slots[number]) ||
                                         block_filter == nullptr || !place_of(number, &place) ||
                                         block_filter->KeyMayMatch(place.offset(), theirs(key)));
    }

    /* Reads the blocks from `first` to `last`, unless *io has the first already. After a failure it
     * has none, and each block's own read meets the error. */
    void read_neighbors(uint32_t first, uint32_t last, Neighbors *io) const
    {
        Place from;
        Place to;
        if (!place_of(first, &from) || io->has(file, from.offset(), 1) || !place_of(last, &to)) {
            return;
        }
        uint64_t len = to.offset() + to.size() + kBlockTrailerSize - from.offset();
        if (len <= Neighbors::BYTES_MAX) {
            *io = {file, from.offset(), from.offset(),
                   std::unique_ptr<uint8_t[]>(new uint8_t[len])};
            io->end +=
                disk_file_read(stored().file.file, io->start, len, io->bytes.get()) == 0 ? len : 0;
        }
    }

    Status load(uint32_t number, bool fills_cache, BlockRef *out, bool is_scanned = false,
                const Neighbors *neighbors = nullptr)
    {
        out->reset(ldb_cache_get(cache, &slots[number]));
        if (*out != nullptr) {
            return Status::OK();
        }
        Place place;
        Status s;
        bool is_gone = is_lost(number);
        if (!is_gone) {
            s = place_of(number, &place) ? read_block(file, place, out, neighbors)
                                         : Status::Corruption("bad block handle");
        }
        if (!s.ok()) {
            is_gone = lose(number, s);
            s = ldb_excuse_read(s);
        }
        if (is_gone && !s.IsNotSupportedError()) {
            *out = empty_block();
            return Status::OK();
        }
        if (s.ok() && fills_cache) {
            ldb_cache_put(cache, &slots[number], out->get(), is_scanned);
        }
        return s;
    }

    /* Loads a block for the lookup of some keys. If it is not worth caching, it is searched as stored
     * instead: *out stays null, and `found` gets the first entry at or above each key that has one. A
     * block that has to be decoded after all may have answered for some keys already. */
    template <class Found>
    Status load_or_search(uint32_t number, const slice *keys, size_t count, bool fills_cache,
                          const Neighbors *neighbors, BlockRef *out, Found found)
    {
        out->reset(ldb_cache_get(cache, &slots[number]));
        if (*out != nullptr) {
            return Status::OK();
        }
        Place place;
        if (!store_has_lookup_shortcuts() || count > SEARCHES_MAX || !place_of(number, &place) ||
            is_lost(number) || (fills_cache && ldb_cache_admits(cache, &slots[number]))) {
            return load(number, fills_cache, out, false, neighbors);
        }
        StoredBlock block;
        Status s = block.read(file, place, neighbors);
        if (!s.ok()) {
            return lose(number, s) ? load(number, fills_cache, out) : s;
        }
        for (size_t i = 0; i < count; i++) {
            ldb_found entry;
            if (!ldb_stored_seek(ours(block.contents.data), keys[i], &entry)) {
                return load(number, fills_cache, out);
            }
            if (entry.key.len != 0) {
                found(i, entry.key, entry.value);
            }
        }
        return s;
    }
};

/* After a block that it cannot read, it is never valid again. */
class TableIterator final : public Iterator
{
  public:
    TableIterator(TableFile *table, bool fills_cache) : table_(table), fills_cache_(fills_cache)
    {
    }
    TableFile *table() const
    {
        return table_;
    }
    bool Valid() const override
    {
        return block_ != nullptr;
    }
    void SeekToFirst() override
    {
        first_from(0);
    }
    void SeekToLast() override
    {
        last_before(table_->index->count);
    }
    void Seek(const Slice &target) override
    {
        uint32_t number = ldb_block_seek(table_->index.get(), ours(target));
        if (Valid() && number == number_) {
            entry_ = 0;
        } else {
            first_from(number);
        }
        if (Valid() && number == number_) {
            entry_ = ldb_block_seek(block_.get(), ours(target));
            if (entry_ == block_->count) {
                first_from(number + 1);
            }
        }
    }
    void Next() override
    {
        if (++entry_ == block_->count) {
            first_from(number_ + 1);
        }
    }
    void Prev() override
    {
        if (entry_-- == 0) {
            last_before(number_);
        }
    }
    Slice key() const override
    {
        return theirs(ldb_block_key(block_.get(), entry_));
    }
    Slice value() const override
    {
        return theirs(ldb_block_value(block_.get(), entry_));
    }
    Status status() const override
    {
        return status_;
    }

  private:
    bool enter(uint32_t number)
    {
        bool is_neighbor = Valid() && (number == number_ + 1 || number + 1 == number_);
        status_ = table_->load(number, fills_cache_, &block_, is_neighbor);
        number_ = number;
        return block_ != nullptr && block_->count > 0;
    }
    void first_from(uint32_t number)
    {
        entry_ = 0;
        for (; number < table_->index->count && status_.ok(); number++) {
            if (enter(number)) {
                return;
            }
        }
        block_.reset();
    }
    void last_before(uint32_t number)
    {
        while (number-- > 0 && status_.ok()) {
            if (enter(number)) {
                entry_ = block_->count - 1;
                return;
            }
        }
        block_.reset();
    }

    TableFile *table_;
    bool fills_cache_;
    BlockRef block_;
    uint32_t number_ = 0, entry_ = 0;
    Status status_;
};

} // namespace

/* ---- the library's class Table ---- */

struct Table::Rep : TableFile {
};

Status Table::Open(const Options &options, RandomAccessFile *file, uint64_t file_size,
                   Table **table)
{
    *table = nullptr;
    const auto *stored = static_cast<StoredTable *>(file);
    auto rep = std::make_unique<Rep>();
    rep->file = file;
    rep->cache = static_cast<ldb_cache *>(options.decoded_blocks);
    rep->shape = options.shape;
    Footer footer;
    bool is_lost = stored->file.file == nullptr || rep->is_lost(Damage::WHOLE_FILE);
    Status s = is_lost ? Status() : rep->read_index(file_size, &footer);
    if (!s.ok()) {
        is_lost = stored->damage->lose(stored->number, nullptr, Damage::WHOLE_FILE, s);
        s = stored->damage->excuse_open(stored->number, s);
    }
    if (is_lost && !s.IsNotSupportedError()) {
        rep->is_blank = true;
        rep->index = empty_block();
        s = Status::OK();
    } else if (s.ok()) {
        rep->data_end = footer.metaindex_handle().offset();
        rep->slots.resize(rep->index->count);
        bool has_filters = ldb_shape_wants_filters(rep->shape, stored->number);
        s = ldb_excuse_read(rep->read_names(has_filters ? options.filter_policy : nullptr,
                                            footer.metaindex_handle()));
    }
    if (s.ok()) {
        ldb_shape_count_index(rep->shape, rep->memory_bytes());
        *table = new Table(rep.release());
    }
    return s;
}

Table::~Table()
{
    ldb_cache_empty(rep_->cache, rep_->slots.data(), rep_->slots.size());
    ldb_shape_count_index(rep_->shape, -rep_->memory_bytes());
    delete rep_;
}

Iterator *Table::NewIterator(const ReadOptions &options) const
{
    rep_->check_blank();
    return new TableIterator(rep_, options.fill_cache);
}

Status Table::InternalGet(const ReadOptions &options, const Slice &key, void *arg,
                          void (*handle_result)(void *, const Slice &, const Slice &))
{
    rep_->check_blank();
    if (rep_->rejects(ldb_filter_hash(ldb_untagged(ours(key))))) {
        return Status::OK();
    }
    uint32_t number = ldb_block_seek(rep_->index.get(), ours(key));
    BlockRef b;
    slice wanted = ours(key);
    auto found = [=](size_t, slice at, slice value) {
        handle_result(arg, theirs(at), theirs(value));
    };
    Status s =
        rep_->may_have(number, wanted)
            ? rep_->load_or_search(number, &wanted, 1, options.fill_cache, nullptr, &b, found)
            : Status();
    uint32_t entry = b != nullptr ? ldb_block_seek(b.get(), ours(key)) : 0;
    if (b != nullptr && entry < b->count) {
        found(0, ldb_block_key(b.get(), entry), ldb_block_value(b.get(), entry));
    }
    return s;
}

uint64_t Table::ApproximateOffsetOf(const Slice &key) const
{
    uint32_t number = ldb_block_seek(rep_->index.get(), ours(key));
    Place place;
    return number < rep_->index->count && rep_->place_of(number, &place) ? place.offset()
                                                                         : rep_->data_end;
}

/* ---- many keys ---- */

class ManyLookup
{
  public:
    ManyLookup(DB *db, store_found_fn found, void *ctx)
        : db_(static_cast<DBImpl *>(db)), found_(found), ctx_(ctx)
    {
        MutexLock lock(&db_->mutex_);
        sequence_ = db_->versions_->LastSequence();
        version_ = db_->versions_->current();
        version_->Ref();
        for (MemTable *m : {db_->mem_, db_->imm_}) {
            if (m != nullptr) {
                m->Ref();
                memtables_.push_back(m);
            }
        }
    }
    ManyLookup(const ManyLookup &) = delete;
    ManyLookup &operator=(const ManyLookup &) = delete;
    ~ManyLookup()
    {
        MutexLock lock(&db_->mutex_);
        version_->Unref();
        for (MemTable *m : memtables_) {
            m->Unref();
        }
    }

    Status run(const slice *keys, size_t count)
    {
        sort_keys(keys, count);
        for (MemTable *m : memtables_) {
            search_memtable(m);
        }
        std::vector<FileMetaData *> newest = version_->files_[0];
        std::sort(newest.begin(), newest.end(), [](const FileMetaData *a, const FileMetaData *b) {
            return a->number > b->number;
        });
        for (FileMetaData *const &file : newest) {
            search_level(&file, &file + 1);
        }
        for (int level = 1; level < config::kNumLevels; level++) {
            const std::vector<FileMetaData *> &files = version_->files_[level];
            search_level(files.data(), files.data() + files.size());
        }
        return status_;
    }

    void warm(const store_need &need, disk_mode pass)
    {
        pass_ = pass;
        fills_cache_ = pass == DISK_PROBE;
        if (need.key_count > 0) {
            run(need.keys, need.key_count);
        }
        size_t left = need.entries;
        for (size_t i = 0; i < need.range_count && left > 0 && !is_ended_; i++) {
            Walk walk = {first_of(need.bounds[2 * i]), first_of(need.bounds[2 * i + 1]), left,
                         need.is_reverse};
            left -= std::min(left, warm_range(&walk));
        }
    }

  private:
    static constexpr size_t GROUP = LDB_SEEK_GROUP;
    static constexpr size_t PINS_MAX = 16;
    static constexpr uint32_t NONE = UINT32_MAX;
    static constexpr int FILTER_AHEAD = 8; /* keys, for the prefetch of a memtable's filter */
    static constexpr int NEAR_STEPS = 2;   /* in a memtable, before a search from the top */
    static constexpr uint64_t FETCH_BYTES_MAX = 1 << 20;

    struct Wanted {
        slice key; /* with the tag of the sequence; empty once it is settled */
        size_t index;
        uint64_t hash;    /* for the filters */
        TableFile *table; /* of the present level, whose range has the key; or null */
    };

    void sort_keys(const slice *keys, size_t count)
    {
        size_t bytes = 0;
        for (size_t i = 0; i < count; i++) {
            bytes += keys[i].len + STORE_KEY_TAG;
        }
        tagged_.resize(bytes);
        open_.reserve(count);
        uint64_t tag = htole64(sequence_ << 8 | LDB_PUT);
        uint8_t *at = tagged_.data();
        std::vector<uint32_t> order(count);
        key_order(keys, count, order.data());
        for (uint32_t i : order) {
            memcpy(slice_copy(at, keys[i]), &tag, sizeof(tag));
            slice key = slice_make(at, keys[i].len + STORE_KEY_TAG);
            open_.push_back({key, i, ldb_filter_hash(keys[i]), nullptr});
            at += key.len;
        }
    }

    /* The entry is the first one at or above the wanted key. */
    void judge(Wanted *w, slice key, slice value)
    {
        if (is_ended_ || !slice_eq(ldb_untagged(key), ldb_untagged(w->key))) {
            return;
        }
        w->key.len = 0;
        has_settled_ = true;
        is_ended_ = (ldb_tag(key) & 0xFF) != LDB_DELETE && !found_(ctx_, w->index, value);
    }

    void drop_settled()
    {
        if (is_ended_) {
            open_.clear();
        } else if (has_settled_) {
            auto is_settled = [](const Wanted &w) { return w.key.len == 0; };
            open_.erase(std::remove_if(open_.begin(), open_.end(), is_settled), open_.end());
        }
        has_settled_ = false;
    }

    /* The first key of a sorted range that is above this one. */
    static Wanted *first_above(Wanted *from, Wanted *to, slice key)
    {
        return std::partition_point(
            from, to, [key](const Wanted &w) { return ldb_compare(w.key, key) <= 0; });
    }

    /* The first key of a sorted range whose bytes are not below those of this one. */
    static Wanted *first_from(Wanted *from, Wanted *to, slice key)
    {
        auto is_below = [key](const Wanted &w) {
            return slice_cmp(ldb_untagged(w.key), ldb_untagged(key)) < 0;
        };
        return from == to || !is_below(*from) ? from : std::partition_point(from, to, is_below);
    }

    void search_memtable(MemTable *memtable)
    {
        std::unique_ptr<Iterator> it(memtable->NewIterator());
        bool has_last =
            false; /* Then it probably has the next key too, so the filter is not asked. */
        Wanted *end = open_.data() + open_.size();
        for (Wanted *w = open_.data(); w != end && !is_ended_;) {
            if (end - w > FILTER_AHEAD) {
                ldb_memtable_prefetch(memtable, w[FILTER_AHEAD].hash);
            }
            if (!has_last && !ldb_memtable_may_have(memtable, w->hash)) {
                w++;
                continue;
            }
            auto is_before = [&] {
                return it->Valid() && ldb_compare(ours(it->key()), w->key) < 0;
            };
            for (int i = 0; i < NEAR_STEPS && is_before(); i++) {
                it->Next();
            }
            if (!it->Valid() || is_before()) {
                it->Seek(theirs(w->key));
            }
            if (!it->Valid()) {
                break;
            }
            judge(w, ours(it->key()), ours(it->value()));
            has_last = w->key.len == 0;
            w = first_from(w + 1, end, ours(it->key()));
        }
        drop_settled();
    }

    /* The files are in key order and do not overlap. */
    void search_level(FileMetaData *const *file, FileMetaData *const *files_end)
    {
        Wanted *end = open_.data() + open_.size();
        Wanted *w = open_.data();
        Wanted *unsearched = w;
        while (w != end && !is_ended_) {
            file = std::partition_point(file, files_end, [w](const FileMetaData *f) {
                return ldb_compare(ours(f->largest.Encode()), w->key) < 0;
            });
            if (file == files_end) {
                break;
            }
            Wanted *first = first_from(w, end, ours((*file)->smallest.Encode()));
            for (; w != first; w++) {
                w->table = nullptr;
            }
            w = first_above(first, end, ours((*file)->largest.Encode()));
            if (first != w) {
                assign_table(**file, first, w);
            }
            if (pins_.size() == PINS_MAX) {
                search_tables(unsearched, w);
                unsearched = w;
            }
        }
        search_tables(unsearched, w);
        drop_settled();
    }

    void assign_table(const FileMetaData &file, Wanted *from, const Wanted *to)
    {
        pins_.emplace_back();
        TableFile *table = open_file(file, &pins_.back());
        for (Wanted *w = from; w != to; w++) {
            w->table = table;
            if (table != nullptr && table->filter.len != 0) {
                __builtin_prefetch(table->filter.data +
                                   ldb_filter_bucket(table->filter.len, w->hash));
            }
        }
    }

    /* The file stays open as long as *out_pin lives. Returns null after a failure. */
    TableFile *open_file(const FileMetaData &file, std::unique_ptr<Iterator> *out_pin)
    {
        Table *table = nullptr;
        out_pin->reset(
            db_->table_cache_->NewIterator(ReadOptions(), file.number, file.file_size, &table));
        if (table == nullptr) {
            fail((*out_pin)->status());
            return nullptr;
        }
        return static_cast<TableIterator *>(out_pin->get())->table();
    }

    /* Runs the read of a data block. Returns false if it has failed, or has only been started. The
     * pass that prefetches does wait for the opening of a file. */
    template <class Read> bool read_data(Read read)
    {
        if (pass_ != DISK_PREFETCH) {
            fail(read());
            return !is_ended_;
        }
        disk_reader.mode = DISK_PREFETCH;
        bool is_read = read().ok();
        disk_reader.mode = DISK_WAIT;
        return is_read;
    }

    /* Searches for the keys that have a table, in groups of those that pass its filter. */
    void search_tables(Wanted *from, const Wanted *to)
    {
        while (from != to && !is_ended_) {
            Wanted *group[GROUP];
            size_t count = 0;
            for (; from != to && count < GROUP; from++) {
                group[count] = from;
                count += from->table == nullptr || from->table->rejects(from->hash) ? 0 : 1;
            }
            search_group(group, count);
        }
        pins_.clear();
    }

    /* Finds the block of each key, or NONE, and prefetches the directories of the cached ones. */
    static void find_blocks(Wanted *const *wanted, const slice *keys, size_t count, uint32_t *out)
    {
        const ldb_block *indexes[GROUP] = {};
        for (size_t i = 0; i < count; i++) {
            indexes[i] = wanted[i]->table->index.get();
        }
        ldb_block_seek_group(indexes, keys, count, out);
        for (size_t i = 0; i < count; i++) {
            __builtin_prefetch(wanted[i]->table->slots.data() + out[i]);
        }
        for (size_t i = 0; i < count; i++) {
            bool is_same = i > 0 && out[i] == out[i - 1] && indexes[i] == indexes[i - 1];
            out[i] = is_same || wanted[i]->table->may_have(out[i], keys[i]) ? out[i] : NONE;
        }
    }

    /* The last of the blocks that these keys need from the file, and that follow each other there. */
    uint32_t last_neighbor(Wanted *const *wanted, const uint32_t *numbers, size_t count) const
    {
        const TableFile *table = wanted[0]->table;
        auto is_missing = [table](uint32_t n) { return !ldb_cache_peek(&table->slots[n]); };
        uint32_t last = numbers[0];
        if (pass_ == DISK_PREFETCH || !store_has_lookup_shortcuts() || !is_missing(last)) {
            return last;
        }
        for (size_t i = 1; i < count && wanted[i]->table == table &&
                           (numbers[i] == last || (numbers[i] == last + 1 && is_missing(last + 1)));
             i++) {
            last = numbers[i];
        }
        return last;
    }

    void search_group(Wanted *const *wanted, size_t count)
    {
        slice keys[GROUP] = {};
        uint32_t numbers[GROUP];
        uint32_t entries[GROUP];
        const ldb_block *blocks[GROUP] = {};
        BlockRef held[GROUP];
        std::transform(wanted, wanted + count, keys, [](const Wanted *w) { return w->key; });
        find_blocks(wanted, keys, count, numbers);
        Neighbors neighbors;
        for (size_t first = 0, end = 0; first < count && !is_ended_; first = end) {
            TableFile *table = wanted[first]->table;
            uint32_t number = numbers[first];
            while (end < count && numbers[end] == number && wanted[end]->table == table) {
                end++;
            }
            if (number == NONE) {
                continue;
            }
            uint32_t last = last_neighbor(wanted + first, numbers + first, count - first);
            if (last != number) {
                table->read_neighbors(number, last, &neighbors);
            }
            auto found = [&](size_t i, slice key, slice value) {
                judge(wanted[first + i], key, value);
            };
            bool is_there = read_data([&] {
                return table->load_or_search(number, keys + first, end - first, fills_cache_,
                                             &neighbors, &held[first], found);
            });
            for (size_t i = first; i < end; i++) {
                if (!is_there) { /* The key is probably in that block, so deeper levels are spared. */
                    wanted[i]->key.len = 0;
                    has_settled_ = true;
                }
                blocks[i] = wanted[i]->key.len != 0 ? held[first].get() : nullptr;
            }
        }
        ldb_block_seek_group(blocks, keys, count, entries);
        for (size_t i = 0; i < count; i++) {
            const ldb_block *b = blocks[i];
            if (b != nullptr && entries[i] < b->count) {
                judge(wanted[i], ldb_block_key(b, entries[i]), ldb_block_value(b, entries[i]));
            }
        }
    }

    /* ---- warming a range ---- */

    struct Walk {
        std::string start, end; /* with tags */
        size_t entries;
        bool is_reverse;
        size_t taken = 0; /* These two are of the present level. */
        uint64_t bytes = 0;
    };

    static std::string first_of(slice key)
    {
        uint64_t tag = htole64(LDB_FIRST_TAG);
        return theirs(key).ToString().append(reinterpret_cast<const char *>(&tag), sizeof(tag));
    }

    /* Returns the entries of the level that has the most. That is usually the deepest one. It goes
     * first, and where its entries suffice, the range ends for the others, too. */
    size_t warm_range(Walk *walk)
    {
        size_t most = 0;
        for (int level = config::kNumLevels - 1; level >= 0; level--) {
            const std::vector<FileMetaData *> &files = version_->files_[level];
            size_t count = level > 0 ? files.size() : 1;
            for (size_t first = 0; first < files.size() && !is_ended_; first += count) {
                warm_level(&files[first], count, walk);
                most = std::max(most, walk->taken);
            }
        }
        return most;
    }

    void warm_level(FileMetaData *const *files, size_t count, Walk *walk)
    {
        slice from = ours(walk->is_reverse ? walk->end : walk->start);
        auto is_below = [from](const FileMetaData *f) {
            return ldb_compare(ours(f->largest.Encode()), from) < 0;
        };
        auto at = static_cast<size_t>(std::partition_point(files, files + count, is_below) - files);
        walk->taken = walk->bytes = 0;
        at = walk->is_reverse ? std::min(at, count - 1) : at;
        while (at < count && warm_file(*files[at], walk)) {
            at = walk->is_reverse ? at - 1 : at + 1;
        }
    }

    /* Returns whether the walk goes on in the next file. */
    bool warm_file(const FileMetaData &file, Walk *walk)
    {
        std::unique_ptr<Iterator> pin;
        TableFile *table = open_file(file, &pin);
        if (table == nullptr || table->index->count == 0) {
            return false;
        }
        uint32_t count = table->index->count;
        uint32_t first = ldb_block_seek(table->index.get(), ours(walk->start));
        uint32_t last = std::min(ldb_block_seek(table->index.get(), ours(walk->end)), count - 1);
        bool goes_on = true;
        for (uint32_t n = walk->is_reverse ? last : first; goes_on && n < count;
             n = walk->is_reverse ? n - 1 : n + 1) {
            BlockRef b;
            Place place;
            goes_on =
                read_data([&] { return table->load(n, fills_cache_, &b, walk->bytes > 0); }) &&
                table->place_of(n, &place) && take_block(b.get(), place.size(), walk);
            if (goes_on && pass_ != DISK_PROBE) { /* One disk read fetches the rest of the walk. */
                uint64_t blocks =
                    walk->is_reverse ? n - std::min(n, first) : last - std::min(n, last);
                blocks = std::min<uint64_t>(blocks, (walk->entries - walk->taken) / b->count + 1);
                auto bytes = static_cast<int64_t>(std::min(blocks * place.size(), FETCH_BYTES_MAX));
                disk_reader.more_bytes = walk->is_reverse ? -bytes : bytes;
            }
        }
        disk_reader.more_bytes = 0;
        return goes_on;
    }

    /* Returns whether the walk needs a further block. */
    static bool take_block(const ldb_block *b, uint64_t bytes, Walk *walk)
    {
        uint32_t from = ldb_block_seek(b, ours(walk->start));
        uint32_t to = ldb_block_seek(b, ours(walk->end));
        walk->taken += to - std::min(from, to);
        walk->bytes += bytes;
        if (b->count == 0 || (walk->is_reverse ? from > 0 : to < b->count)) {
            return false;
        }
        if (walk->taken <= walk->entries && walk->bytes < STORE_WARM_BYTES) {
            return true;
        }
        slice reached = ldb_block_key(b, walk->is_reverse ? 0 : b->count - 1);
        (walk->is_reverse ? walk->start : walk->end) = theirs(reached).ToString();
        return false;
    }

    /* An older file must not answer for a key whose newer one cannot be read. */
    void fail(const Status &s)
    {
        if (!s.ok()) {
            status_ = s;
            is_ended_ = true;
        }
    }

    DBImpl *db_;
    store_found_fn found_;
    void *ctx_;
    SequenceNumber sequence_;
    Version *version_;
    std::vector<MemTable *> memtables_; /* the newer one first */
    std::vector<uint8_t> tagged_;
    std::vector<Wanted> open_;                    /* in key order */
    std::vector<std::unique_ptr<Iterator>> pins_; /* keep the tables of unsearched keys open */
    bool has_settled_ = false, is_ended_ = false, fills_cache_ = true;
    disk_mode pass_ = DISK_WAIT;
    Status status_;
};

} // namespace leveldb

/* Without checksums in the index, the library may have written the file, and rounded the key up. */
bool ldb_index_ends_with(const ldb_block *index, slice key)
{
    leveldb::Place place;
    return index->count > 0 && place.decode(theirs(ldb_block_value(index, index->count - 1))) &&
           (place.checksum.empty() || slice_eq(ldb_block_key(index, index->count - 1), key));
}

void ldb_warm_tables(leveldb::DB *db, const store_need *need, disk_mode pass)
{
    leveldb::ManyLookup(db, [](void *, size_t, slice) { return true; }, nullptr).warm(*need, pass);
}

store_file ldb_file_of(leveldb::Iterator *table_iterator)
{
    const leveldb::TableFile *t = static_cast<leveldb::TableIterator *>(table_iterator)->table();
    return {&static_cast<StoredTable *>(t->file)->file, t->index.get(), t->expansion};
}

leveldb::Status ldb_look_up_many(leveldb::DB *db, const slice *keys, size_t count,
                                 store_found_fn found, void *ctx)
{
    return count > 0 ? leveldb::ManyLookup(db, found, ctx).run(keys, count) : leveldb::Status();
}

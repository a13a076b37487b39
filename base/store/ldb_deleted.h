/*
 * The range deletions of a LevelDB whose keys are still in its files. LevelDB knows nothing of them.
 * Each is an ordinary key, its *record*:
 *
 *   LDB_RANGE_PREFIX | u64 id  ->  start bytes | end bytes | holes
 *
 * Only the record of a patch has holes: those that it closes, as store_hole_list.h encodes them. The
 * write-ahead log may keep a patch before the manifest has its hole, so a start opens these again.
 *
 * An entry of the database is *dead* if it lies in such a range and has a lower sequence number than the
 * record. Every reader must pass over dead entries. ldb_files.h removes them.
 */
#ifndef BASE_LDB_DELETED_H
#define BASE_LDB_DELETED_H

#include <atomic>
#include <leveldb/iterator.h>
#include <memory>
#include <string>
#include <vector>

struct store_bounds;

namespace leveldb
{

constexpr char LDB_RANGE_PREFIX[] = "\0deleted range"; /* Its final zero is a part of it. */

/* The keys of all records lie in [start, end). */
inline Slice ldb_records_start()
{
    return {LDB_RANGE_PREFIX, sizeof(LDB_RANGE_PREFIX)};
}
inline Slice ldb_records_end()
{
    return {"\0deleted range\1", sizeof(LDB_RANGE_PREFIX)};
}

struct DeletedRange {
    std::string record_key, start, end;
    uint64_t sequence = 0;
    uint64_t number = 0; /* It is the n-th that this process has learnt of. */
    /* The range may have live values. It is set before such a value is written. */
    std::atomic<bool> is_reused{false};

    bool holds(Slice key) const
    {
        return key.compare(start) >= 0 && key.compare(end) < 0;
    }
    /* Both keys are included. */
    bool meets(Slice first, Slice last) const
    {
        return last.compare(start) >= 0 && first.compare(end) < 0;
    }
};

/* A list never changes once it is shared. The null pointer is the empty list. */
using RangeList = std::vector<std::shared_ptr<DeletedRange>>;
using SharedRanges = std::shared_ptr<const RangeList>;

/* Moves an iterator over tagged keys to the first entry whose bytes are not below the key. */
void ldb_seek_entries(Iterator *entries, Slice key);

/* Moves one iterator over tagged keys past dead entries. */
class DeadFilter
{
  public:
    explicit DeadFilter(SharedRanges ranges) : ranges_(std::move(ranges))
    {
    }
    /* Both return false if they have given up on a dead entry outside of the bounds, which may be null. */
    bool pass_forward(Iterator *entries, const store_bounds *bounds);
    bool pass_backward(Iterator *entries, const store_bounds *bounds);

  private:
    const DeletedRange *hiding(Slice tagged_key);

    SharedRanges ranges_;
    /* The keys around the last one that lie in no range. An empty end is unbounded. */
    bool has_gap_ = false;
    Slice gap_start_, gap_end_;
};

} // namespace leveldb

#endif

/* See ldb_deleted.h. */
#include "ldb_deleted.h"

#include "db/dbformat.h"
#include "ldb_reader.h"

extern "C" {
#include "base/store_bounds.h"
#include "ldb_key.h"
}

namespace leveldb
{

void ldb_seek_entries(Iterator *entries, Slice key)
{
    entries->Seek(InternalKey(key, kMaxSequenceNumber, kValueTypeForSeek).Encode());
}

/* Prefers a range that can be passed in one step. */
const DeletedRange *DeadFilter::hiding(Slice tagged_key)
{
    Slice key = ExtractUserKey(tagged_key);
    if (has_gap_ && key.compare(gap_start_) >= 0 &&
        (gap_end_.empty() || key.compare(gap_end_) < 0)) {
        return nullptr;
    }
    const DeletedRange *found = nullptr;
    has_gap_ = true;
    gap_start_ = gap_end_ = Slice();
    for (const auto &range : *ranges_) {
        if (key.compare(range->start) < 0) {
            if (gap_end_.empty() || gap_end_.compare(range->start) > 0) {
                gap_end_ = range->start;
            }
        } else if (key.compare(range->end) >= 0) {
            if (gap_start_.compare(range->end) < 0) {
                gap_start_ = range->end;
            }
        } else {
            has_gap_ = false;
            bool is_dead = ldb_tag(ours(tagged_key)) >> 8 < range->sequence;
            if (is_dead && (found == nullptr || found->is_reused)) {
                found = range.get();
            }
        }
    }
    return found;
}

bool DeadFilter::pass_forward(Iterator *entries, const store_bounds *bounds)
{
    const DeletedRange *range = nullptr;
    while (entries->Valid() && (range = hiding(entries->key())) != nullptr) {
        if (bounds != nullptr &&
            store_bounds_end_before(bounds, ours(ExtractUserKey(entries->key())))) {
            return false;
        }
        if (range->is_reused) {
            entries->Next();
        } else {
            ldb_seek_entries(entries, range->end);
        }
    }
    return true;
}

bool DeadFilter::pass_backward(Iterator *entries, const store_bounds *bounds)
{
    const DeletedRange *range = nullptr;
    while (entries->Valid() && (range = hiding(entries->key())) != nullptr) {
        if (bounds != nullptr &&
            store_bounds_begin_behind(bounds, ours(ExtractUserKey(entries->key())))) {
            return false;
        }
        if (!range->is_reused) {
            ldb_seek_entries(entries, range->start);
        }
        if (entries->Valid()) { /* It is not only after an error. */
            entries->Prev();
        }
    }
    return true;
}

} // namespace leveldb

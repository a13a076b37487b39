/*
 * A read in the past of a table that was truncated since (schema/truncations.h). The plan names the
 * table's indexes by their present ids; here its spans are moved to the ids of that time.
 *
 * Keys that come back from a shard, such as the row keys in index entries, have the old ids already.
 * Ids are never used twice, so those are left alone.
 */
#include "old_keys.h"

#include "txn_internal.h"

#include "base/check.h"
#include "base/mem.h"

enum { INDEX_ID_AT = 4, PREFIX_BYTES = 8 }; /* of a key: table id, index id */

static const struct txn_old_index *find(const struct txn *t, uint32_t table_id, uint32_t index_id)
{
    for (int i = 0; i < t->old_index_count; i++) {
        if (t->old_indexes[i].table_id == table_id && t->old_indexes[i].index_id == index_id) {
            return &t->old_indexes[i];
        }
    }
    return NULL;
}

void txn_read_old_index(struct txn *t, const struct txn_old_index *index)
{
    ASSERT(t->options.as_of != 0);
    if (find(t, index->table_id, index->index_id) == NULL) {
        size_t size = sizeof(*t->old_indexes) * (size_t)(t->old_index_count + 1);
        t->old_indexes = mem_realloc(t->old_indexes, size);
        t->old_indexes[t->old_index_count++] = *index;
    }
}

static struct slice with_index_id(struct arena *a, struct slice key, uint32_t index_id)
{
    ASSERT(key.len >= PREFIX_BYTES);
    uint8_t *bytes = arena_alloc(a, key.len);
    memcpy(bytes, key.data, key.len);
    set_u32(bytes + INDEX_ID_AT, index_id);
    return slice_make(bytes, key.len);
}

static struct key_span old_span(struct arena *a, struct key_span span, uint32_t old_id)
{
    bool ends_within =
        span.end.len >= PREFIX_BYTES && memcmp(span.start.data, span.end.data, PREFIX_BYTES) == 0;
    if (ends_within) {
        span.end = with_index_id(a, span.end, old_id);
    } else if (!span.is_point) { /* it ends where the next index begins */
        span.end = with_index_id(a, slice_make(span.start.data, PREFIX_BYTES), old_id + 1);
    }
    span.start = with_index_id(a, span.start, old_id);
    return span;
}

void txn_move_to_old_keys(const struct txn *t, struct arena *a, struct fragment *fr)
{
    const struct txn_old_index *old = find(t, fr->table_id, fr->index_id);
    if (old == NULL || old->old_id == old->index_id) {
        return;
    }
    struct key_span *spans = ARENA_ARRAY(a, struct key_span, fr->nspans + 1);
    for (int i = 0; i < fr->nspans; i++) {
        spans[i] = old_span(a, fr->spans[i], old->old_id);
    }
    fr->spans = spans;
    fr->index_id = old->old_id;
    fr->usable_from = old->usable_from;
}

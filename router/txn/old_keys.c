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
#include "base/scoped.h"
#include "sql/codec.h"
#include "sql/entry_form.h"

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
    ASSERT(t->options.as_of != 0 && (index->is_colocated || !index->was_colocated));
    if (find(t, index->table_id, index->index_id) == NULL) {
        size_t size = sizeof(*t->old_indexes) * (size_t)(t->old_index_count + 1);
        t->old_indexes = mem_realloc(t->old_indexes, size);
        t->old_indexes[t->old_index_count++] = *index;
    }
}

/* The bytes of a key that come before its columns, or before its bucket if that is not a shared one. */
static size_t head_bytes(const struct txn_old_index *old)
{
    return old->is_colocated ? KEY_COLOCATED_END : KEY_IDS_BYTES;
}

static void put_old_head(struct buf *out, const struct txn_old_index *old, struct slice key)
{
    ASSERT(key.len >= head_bytes(old));
    buf_put(out, key.data, old->was_colocated ? KEY_COLOCATED_IDS_AT : 0);
    key_prefix(out, old->table_id, old->old_id);
    if (old->is_colocated && !old->was_colocated) { /* The rows had buckets of their own. */
        buf_put(out, key.data + KEY_IDS_BYTES, KEY_BUCKET_END - KEY_IDS_BYTES);
    }
}

static struct slice old_key(struct arena *a, const struct txn_old_index *old, struct slice key)
{
    SCOPED_BUF(moved);
    put_old_head(&moved, old, key);
    buf_put(&moved, key.data + head_bytes(old), key.len - head_bytes(old));
    return arena_drain(a, &moved);
}

/* Where the index ended, or its part of the key's bucket. */
static struct slice old_end(struct arena *a, const struct txn_old_index *old, struct slice key)
{
    SCOPED_BUF(end);
    put_old_head(&end, old, key);
    if (old->is_colocated && !old->was_colocated) {
        buf_put_u8(&end, KEY_COLOCATED);
    } else {
        set_u32(end.data + end.len - sizeof(old->old_id), old->old_id + 1);
    }
    return arena_drain(a, &end);
}

static struct key_span old_span(struct arena *a, const struct txn_old_index *old,
                                struct key_span span)
{
    ASSERT(span.start.len >= head_bytes(old));
    if (slice_has_prefix(span.end, slice_make(span.start.data, head_bytes(old)))) {
        span.end = old_key(a, old, span.end);
    } else if (!span.is_point) {
        span.end = old_end(a, old, span.start);
    }
    span.start = old_key(a, old, span.start);
    return span;
}

/* Entries hold the keys of their rows, whose head was shorter if they had buckets of their own. */
static const struct entry_form *old_form(const struct txn *t, struct arena *a,
                                         const struct fragment *fr)
{
    for (int i = 0; fr->entry != NULL && i < t->old_index_count; i++) {
        const struct txn_old_index *old = &t->old_indexes[i];
        if (old->table_id == fr->table_id && old->is_colocated && !old->was_colocated) {
            struct entry_form *form = ARENA_NEW(a, struct entry_form);
            *form = *fr->entry;
            form->value.head = KEY_BUCKET_END;
            return form;
        }
    }
    return fr->entry;
}

void txn_move_to_old_keys(const struct txn *t, struct arena *a, struct fragment *fr)
{
    const struct txn_old_index *old = find(t, fr->table_id, fr->index_id);
    if (old == NULL || old->old_id == old->index_id) {
        return;
    }
    struct key_span *spans = ARENA_ARRAY(a, struct key_span, fr->nspans + 1);
    for (int i = 0; i < fr->nspans; i++) {
        spans[i] = old_span(a, old, fr->spans[i]);
    }
    fr->spans = spans;
    fr->entry = old_form(t, a, fr);
    fr->index_id = old->old_id;
    fr->usable_from = old->usable_from;
}

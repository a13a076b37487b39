/* See reader.h. */
#include "reader.h"

#include "base/buggify.h"
#include "base/scoped.h"
#include "base/store/key_order.h"

enum { KEYS_PAID_BY_A_READ = 4, MISSING_BYTES_MAX = 1024 };
enum {
    SPARSE_SHARE = 32, /* Sparse lookups use less than one in so many keys of their segments. */
    SPARSE_MISSES_A_READ = 16,
};

bool cache_takes_columns(const struct fragment *fr)
{
    for (int c = 0; c < fr->ncolumns; c++) {
        const struct row_column *column = &fr->row_columns[fr->columns[c]];
        if (column->has_missing && column->missing.len > MISSING_BYTES_MAX) {
            return false;
        }
    }
    return true;
}

void cache_reader_init(struct cache_reader *r, struct part *p, const struct fragment *fr,
                       uint32_t index_id, bool needs_values, uint64_t ts)
{
    *r = (struct cache_reader){.cache = p->env->cache,
                               .part = p,
                               .fr = fr,
                               .id = {fr->table_id, index_id},
                               .ts = ts,
                               .number = ++p->env->cache->readers,
                               .needs_values = needs_values};
}

void cache_reader_take_index(struct cache_reader *r, struct slice row_key)
{
    if (row_key.len < 2 * sizeof(uint32_t)) {
        return;
    }
    r->id.index_id = (uint32_t)row_key_ids(row_key);
}

static struct segment_map *map_of(const struct cache_reader *r)
{
    return &r->part->state->segments;
}

bool cache_reader_fits(struct cache_reader *r, struct segment *s)
{
    if (s->is_pause || s->suits == r->number) {
        return !s->is_pause;
    }
    bool fits = s->index->id.table_id == r->id.table_id &&
                s->index->id.index_id == r->id.index_id && (!r->needs_values || s->values != NULL);
    for (int c = 0; fits && !r->needs_values && c < r->fr->ncolumns; c++) {
        fits = segment_has_column(s, r->fr, r->fr->columns[c]);
    }
    s->suits = fits ? r->number : s->suits;
    r->segments_met += fits;
    return fits;
}

static bool serves(struct cache_reader *r, struct segment *s)
{
    return s != NULL && (s->ts <= r->ts || bug_on(BUG_SEGMENT_FOR_OLD_READER)) &&
           cache_reader_fits(r, s);
}

/* Whether the reader may read the range of `s` anew from the store. s is NULL for a range without one. */
static bool may_replace(struct cache_reader *r, struct segment *s)
{
    if (s != NULL && s->is_pause && s->suits != r->number) {
        s->suits = r->number;
        s->paused_readers -= s->paused_readers >= 0;
    }
    return !r->has_failed &&
           (s == NULL ||
            (s->is_pause ? s->paused_readers < 0 : s->ts <= r->ts && !cache_reader_fits(r, s)));
}

/* The end of the gap (gaps.h) that has the key, as a key of the store; or empty. Passing a gap costs less
 * than passing its tombstones in a segment. It says nothing about base rows. */
static struct slice gap_end(const struct cache_reader *r, struct slice key)
{
    const struct gaps *gaps = &r->part->state->gaps;
    if (keymap_is_empty(&gaps->map) || bases_have_key(r->part->state, key)) {
        return slice_str("");
    }
    SCOPED_BUF(stored);
    mvcc_data_key(&stored, key);
    const struct gap_span *gap = gaps_at_or_below(gaps, buf_slice(&stored));
    return gap != NULL && slice_cmp(buf_slice(&stored), buf_slice(&gap->end)) < 0
               ? buf_slice(&gap->end)
               : slice_str("");
}

static bool is_due(struct cache_reader *r, struct segment *s, struct slice key)
{
    if (serves(r, s)) {
        return !r->has_failed && overlay_is_worth_packing(s);
    }
    return may_replace(r, s) && map_of(r)->debt == 0 && gap_end(r, key).len == 0 &&
           column_cache_make_room(r->cache);
}

bool cache_reader_is_due(struct cache_reader *r, struct slice key)
{
    return r->cache != NULL && is_due(r, segment_map_at(map_of(r), key), key);
}

struct slice cache_reader_fillable_until(struct cache_reader *r, struct slice key, struct slice end)
{
    struct segment *s = segment_map_at(map_of(r), key);
    s = s != NULL ? s : segment_of(keymap_at_or_above(&map_of(r)->segments, key));
    for (; s != NULL && slice_cmp(s->node.key, end) < 0; s = segment_of(keymap_next(&s->node))) {
        if (!may_replace(r, s)) {
            return s->node.key;
        }
    }
    return end;
}

/* ---- ranges ---- */

bool cache_reader_has_range(struct cache_reader *r, struct slice key)
{
    return r->cache != NULL && serves(r, segment_map_at(map_of(r), key)) &&
           gap_end(r, key).len == 0;
}

struct segment *cache_reader_range(struct cache_reader *r, struct slice key, struct arena *a,
                                   struct slice *out_end)
{
    struct slice gap = gap_end(r, key);
    if (gap.len != 0) {
        *out_end = arena_copy(a, slice_make(gap.data + 1, gap.len - 1));
        return NULL;
    }
    struct segment *s = segment_map_at(map_of(r), key);
    if (serves(r, s)) {
        return s;
    }
    const struct keymap_node *next = keymap_at_or_above(&map_of(r)->segments, key);
    *out_end = arena_copy(a, s != NULL ? s->end : next != NULL ? next->key : slice_str(""));
    return NULL;
}

struct slice cache_reader_uncached_until(struct cache_reader *r, struct slice key, struct slice end)
{
    if (r->cache == NULL) {
        return end;
    }
    bool has_room = column_cache_make_room(r->cache);
    struct segment *s = segment_map_at(map_of(r), key);
    if (serves(r, s) || (has_room && may_replace(r, s))) {
        return key;
    }
    s = segment_of(keymap_at_or_above(&map_of(r)->segments, key));
    for (; s != NULL && slice_cmp(s->node.key, end) < 0; s = segment_of(keymap_next(&s->node))) {
        if (serves(r, s) || (has_room && may_replace(r, s))) {
            return s->node.key;
        }
    }
    return end;
}

void cache_reader_hold(struct cache_reader *r, struct segment *s, struct arena *a)
{
    if (r->held != s) {
        r->held = s;
        segment_hold(s, a);
    }
}

static void pay(struct segment_map *m, uint64_t keys)
{
    m->debt -= keys < m->debt ? keys : m->debt;
}

void cache_reader_count(struct cache_reader *r, struct segment *s, uint64_t keys)
{
    if (s == NULL || s->served < (uint64_t)s->count) {
        pay(map_of(r), (keys > 0 ? keys : 1) * KEYS_PAID_BY_A_READ);
    }
    if (s != NULL) {
        column_cache_note_served(s, keys);
    }
}

/* ---- points ---- */

/* A key of the overlay is left to the store, which has it in a memtable or its block cache. */
static bool is_in_overlay(struct segment_place at)
{
    return at.is_record && !bug_on(BUG_SEGMENT_POINT_STALE);
}

bool cache_reader_has_point(struct cache_reader *r, struct slice key)
{
    struct segment *s = r->cache != NULL ? segment_map_at(map_of(r), key) : NULL;
    return serves(r, s) && (s->nrecords == 0 || !is_in_overlay(segment_locate(s, key)));
}

static void miss_point(struct cache_reader *r, struct slice key)
{
    bool is_sparse =
        r->points_served < r->segments_met * (uint64_t)r->cache->segment_keys / SPARSE_SHARE;
    if (!is_sparse || r->sparse_misses++ % SPARSE_MISSES_A_READ == 0) {
        cache_reader_count(r, NULL, 1);
    }
    if (r->nmissed < CACHE_MISSES_MAX && cache_reader_is_due(r, key)) {
        r->missed[r->nmissed++] = key;
        r->segments_met++;
        map_of(r)->debt += (uint64_t)r->cache->segment_keys; /* until the fill knows better */
    }
}

static void take_point(struct cache_reader *r, const struct segment_lookup *found, struct arena *a,
                       struct mvcc_row *out)
{
    struct segment *s = found->segment;
    struct segment_place at = found->place;
    if (is_in_overlay(at)) {
        out->is_cached = false;
        return;
    }
    r->points_served++;
    column_cache_note_served(s, 1);
    *out = (struct mvcc_row){.state = MVCC_ROW_NONE, .is_cached = true};
    if (!at.is_slot || s->lengths[at.slot] == SEGMENT_TOMBSTONE) {
        return;
    }
    cache_reader_hold(r, s, a);
    out->state = MVCC_ROW_FOUND;
    if (r->needs_values) {
        out->bytes = packed_column_bytes(s->values, at.slot);
    } else {
        out->bytes.len = s->lengths[at.slot];
        out->segment = s;
        out->slot = (uint16_t)at.slot;
    }
}

void cache_reader_points(struct cache_reader *r, const struct slice *keys, int count,
                         struct arena *a, struct mvcc_row *out)
{
    uint32_t *order = arena_alloc(a, sizeof(*order) * (size_t)count);
    key_order(keys, (size_t)count, order);
    struct segment *s = NULL;
    for (int next = 0; next < count;) {
        struct segment_lookup group[SEGMENT_GROUP];
        int n = 0;
        for (; next < count && n < SEGMENT_GROUP; next++) {
            const struct slice *key = &keys[order[next]];
            if (s == NULL || slice_cmp(*key, s->end) >= 0) {
                s = segment_map_at(map_of(r), *key);
            }
            if (serves(r, s)) {
                __builtin_prefetch(s->key_prefix.data);
                group[n++] = (struct segment_lookup){.segment = s, .key = key};
            } else {
                out[order[next]].is_cached = false;
            }
        }
        segment_locate_group(group, n);
        for (int i = 0; i < n; i++) {
            take_point(r, &group[i], a, &out[group[i].key - keys]);
        }
    }
    for (int i = 0; i < count; i++) { /* These come last, because making room evicts segments. */
        if (!out[order[i]].is_cached) {
            miss_point(r, keys[order[i]]);
        }
    }
}

bool cache_reader_next_missed(struct cache_reader *r, struct slice *out_key)
{
    if (r->nmissed == 0) {
        return false;
    }
    *out_key = r->missed[--r->nmissed];
    pay(map_of(r), (uint64_t)r->cache->segment_keys);
    return true;
}

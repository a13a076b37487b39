/* The front of base/store/holes.h, and what the moves of an iterator do once there are holes. */
#include "base/store/holes.h"

#include "base/scoped.h"
#include "store_internal.h"
#include "store_range_ops.h"

#include <stdlib.h>
#include <string.h>

#define HOLE_MESSAGE "the keys lie in a damaged part of a table file"

void store_allow_holes(struct store *s)
{
    __atomic_store_n(&s->holes->is_allowed, true, __ATOMIC_RELEASE);
}

struct status *store_hole_error(void)
{
    return status_new(CORRUPT, HOLE_MESSAGE);
}

bool store_is_hole_error(const struct status *st)
{
    return status_is(st, STATUS_CORRUPT) && strstr(st->message, HOLE_MESSAGE) != NULL;
}

bool store_has_hole(struct store *s, struct slice start, struct slice end)
{
    return hole_list_hides(s->holes, HOLE_OPEN - 1, start, end);
}

uint64_t store_recoveries(struct store *s)
{
    return __atomic_load_n(&s->holes->recoveries, __ATOMIC_ACQUIRE);
}

static int by_start(const void *a, const void *b)
{
    return slice_cmp(((const struct store_hole *)a)->start, ((const struct store_hole *)b)->start);
}

size_t store_holes(struct store *s, struct arena *a, struct store_hole **out)
{
    *out = NULL;
    SCOPED_BUF(record);
    SCOPED_BUF(list);
    hole_list_encode_range(s->holes, (struct slice){0}, (struct slice){0}, &record);
    if (record.len == 0) {
        return 0;
    }
    struct reader r;
    for (reader_init(&r, arena_copy(a, buf_slice(&record))); reader_left(&r) > 0;) {
        struct store_hole hole;
        (void)read_varint(&r); /* its file */
        hole.start = read_bytes(&r);
        hole.end = read_bytes(&r);
        buf_put(&list, &hole, sizeof(hole));
    }
    struct store_hole *holes = *out = arena_alloc(a, list.len);
    size_t all = list.len / sizeof(*holes);
    memcpy(holes, list.data, list.len);
    qsort(holes, all, sizeof(*holes), by_start);
    size_t last = 0;
    for (size_t i = 1; i < all; i++) {
        if (slice_cmp(holes[i].start, holes[last].end) > 0) {
            holes[++last] = holes[i];
        } else if (slice_cmp(holes[i].end, holes[last].end) > 0) {
            holes[last].end = holes[i].end;
        }
    }
    return last + 1;
}

/* ---- patches ---- */

struct status *store_patch(struct store *s, struct slice start, struct slice end,
                           struct store_batch *batch)
{
    ASSERT(slice_cmp(start, end) < 0);
    ASSERT(s->ops == batch->ops);
    s->deletions += batch->deletions;
    uint64_t mark = hole_list_begin_patch(s->holes);
    struct status *st = s->ops->ranges->patch(s, start, end, batch);
    hole_list_end_patch(s->holes);
    if (s->hot != NULL) { /* Its lock is held by readers that wait for the end of the patch. */
        store_hot_written(s->hot, NULL);
    }
    if (st == NULL) {
        hole_list_close(s->holes, mark, start, end);
    }
    return st;
}

bool store_has_unsynced_patches(struct store *s)
{
    return hole_list_has_closed(s->holes);
}

/* Reclaiming rewrites the damaged files, so that a restart does not find the same damage again. */
struct status *store_sync_patches(struct store *s)
{
    uint64_t epoch = hole_list_epoch(s->holes);
    TRY(store_flush(s));
    if (hole_list_has_closed(s->holes)) {
        TRY(store_reclaim(s));
        hole_list_unrecord(s->holes, epoch);
        TRY(s->ops->ranges->record_holes(s));
        hole_list_retire(s->holes, epoch);
    }
    return NULL;
}

/* ---- iterators ---- */

/* Sets `out` to the border between the key and those that follow it in that direction. */
static void set_beyond(struct buf *out, struct slice key, bool is_forward)
{
    buf_clear(out);
    buf_put_slice(out, key);
    if (is_forward) {
        buf_put_u8(out, 0);
    }
}

void store_cursor_check_seek(struct store_cursor *c, struct slice from, bool is_forward)
{
    struct store_iter *it = &c->base;
    struct slice bound = buf_slice(is_forward ? &it->bounds.high : &it->bounds.low);
    struct slice reached = {0};
    if (it->is_valid) {
        set_beyond(&c->reached, it->key, is_forward);
        reached = buf_slice(&c->reached);
    }
    bool has_passed = is_forward
                          ? hole_list_hides(c->holes, c->epoch, from, reached)
                          : from.len != 0 && hole_list_hides(c->holes, c->epoch, reached, from);
    if (has_passed) { /* Beyond its bound, the iterator may just end. */
        c->has_failed |= is_forward ? hole_list_hides(c->holes, c->epoch, from, bound)
                                    : hole_list_hides(c->holes, c->epoch, bound, from);
    }
    it->is_valid &= !has_passed && !c->has_failed;
    c->knows_key = it->is_valid;
    if (it->is_valid) {
        set_beyond(&c->key, it->key, false);
    }
}

static void seek(struct store_iter *it, struct slice from, bool is_forward)
{
    (is_forward ? it->ops->iter_seek : it->ops->iter_seek_prev)(it, from);
}

/* A step costs no copy of its key while there are no holes. So if the first hole has appeared since
 * the last move, this looks back for the border from which the step has started. */
static void find_origin(struct store_iter *it, bool is_forward, struct buf *out)
{
    struct slice low = buf_slice(&it->bounds.low);
    struct slice high =
        it->bounds.high.len != 0 ? buf_slice(&it->bounds.high) : hole_key_above_all();
    bool was_valid = it->is_valid;
    if (was_valid) {
        set_beyond(out, it->key, !is_forward);
    } else {
        set_beyond(out, is_forward ? high : low, false);
    }
    seek(it, buf_slice(out), !is_forward);
    if (it->is_valid) {
        set_beyond(out, it->key, is_forward);
    } else if (is_forward ? slice_cmp(low, buf_slice(out)) < 0
                          : slice_cmp(high, buf_slice(out)) > 0) {
        set_beyond(out, is_forward ? low : high, false);
    }
    it->is_valid = false;
    if (was_valid) {
        seek(it, buf_slice(out), is_forward);
    }
}

void store_cursor_check_step(struct store_cursor *c, bool is_forward)
{
    if (!c->knows_key) {
        find_origin(&c->base, is_forward, &c->key);
    } else if (is_forward) {
        buf_put_u8(&c->key, 0);
    }
    store_cursor_check_seek(c, buf_slice(&c->key), is_forward);
}

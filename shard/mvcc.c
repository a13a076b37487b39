/* Reading versions: see mvcc.h. Values are checked as they come from disk; a short one is CORRUPT.
 */
#include "mvcc.h"

#include "base/check.h"
#include "base/store_hot.h"
#include "bounds.h"
#include "long_row.h"

static void key_in(struct buf *out, uint8_t space, struct slice key)
{
    buf_clear(out);
    uint8_t *p = buf_extend(out, key.len + 1);
    p[0] = space;
    if (key.len != 0) {
        memcpy(p + 1, key.data, key.len);
    }
}

void mvcc_data_key(struct buf *out, struct slice key)
{
    key_in(out, 'd', key);
}

void mvcc_history_key(struct buf *out, struct slice key, uint64_t ts)
{
    key_in(out, 'h', key);
    buf_put_u64(out, ~ts);
}

void mvcc_bound(struct buf *out, uint8_t space, struct slice key, bool is_end)
{
    if (is_end && key.len == 0) {
        space++;
    }
    key_in(out, space, key);
}

void mvcc_scratch_deinit(struct mvcc_scratch *s)
{
    buf_deinit(&s->key);
    buf_deinit(&s->value);
}

static struct status *damaged(size_t len)
{
    return status_new(CORRUPT, "row version of %zu bytes in the state store", len);
}

/* From the flags on. */
static inline struct status *parse(uint64_t ts, const uint8_t *data, size_t len,
                                   struct mvcc_version *out)
{
    size_t stamp_len = 0;
    if ((data[0] & MVCC_PIECE) != 0) {
        stamp_len = len > 1 ? data[1] : 0;
        if (stamp_len == 0 || stamp_len >= len) {
            return damaged(len);
        }
    }
    *out = (struct mvcc_version){.ts = ts,
                                 .is_tombstone = (data[0] & MVCC_TOMBSTONE) != 0,
                                 .is_moved = (data[0] & MVCC_MOVED) != 0,
                                 .form = data[0] & MVCC_FORMS,
                                 .row = slice_make(data + 1 + stamp_len, len - 1 - stamp_len),
                                 .stamp = slice_make(data + 1, stamp_len),
                                 .stored_ts = ts};
    return NULL;
}

struct status *mvcc_parse_data(struct slice value, struct mvcc_version *out)
{
    return value.len < MVCC_HEAD ? damaged(value.len)
                                 : parse(get_u64(value.data), value.data + 8, value.len - 8, out);
}

struct status *mvcc_parse_history(struct slice key, struct slice value, struct mvcc_version *out)
{
    return value.len < 1 || key.len <= 8
               ? damaged(value.len)
               : parse(~get_u64(key.data + key.len - 8), value.data, value.len, out);
}

struct status *mvcc_resolve(const struct mvcc_view *view, struct mvcc_version *v)
{
    struct stamp s;
    if (v->stamp.len == 0 || view->records == NULL) {
        return NULL;
    }
    if (!stamp_decode(v->stamp, &s)) {
        return damaged(v->row.len);
    }
    bool is_own = view->own != NULL && piece_owner_eq(&view->own->owner, &s.owner);
    const struct pieces *x = is_own ? view->own : pieces_find(view->records, &s.owner);
    if (x != NULL) {
        bool is_void = (!is_own && x->commit == 0) || undos_cover(&x->undone, &s);
        v->fate = is_void ? MVCC_VOID : is_own ? MVCC_OWN : MVCC_COUNTS;
        v->ts = x->commit;
    }
    return NULL;
}

struct status *mvcc_history_at(const struct mvcc_view *view, const struct store_iter *it,
                               struct slice key, struct mvcc_version *out, bool *out_found)
{
    struct slice k = store_iter_valid(it) ? store_iter_key(it) : slice_make(NULL, 0);
    *out_found = k.len == 1 + key.len + 8 && k.data[0] == 'h' &&
                 slice_eq(slice_make(k.data + 1, key.len), key);
    if (!*out_found) {
        return NULL;
    }
    TRY(mvcc_parse_history(k, store_iter_value(it), out));
    return mvcc_resolve(view, out);
}

void mvcc_as_stored(struct mvcc_version *v)
{
    if (v->fate == MVCC_OWN) {
        v->ts = v->stored_ts;
        v->row = slice_make(v->stamp.data, v->stamp.len + v->row.len);
    } else {
        v->form &= MVCC_LONG;
    }
}

static bool is_seen_at(const struct mvcc_version *v, uint64_t ts)
{
    return v->fate != MVCC_VOID && v->ts <= ts;
}

/* B9: a void version that a writer passes may be a lock. */
static void note_locker(const struct mvcc_view *view, const struct mvcc_version *v,
                        struct mvcc_top *top)
{
    struct stamp s;
    if (view->live == NULL || v->fate != MVCC_VOID || !stamp_decode(v->stamp, &s)) {
        return;
    }
    struct pieces *x = pieces_find_live(view->live, &s.owner);
    if (x != NULL && x != view->own && top->locker == NULL && !undos_cover(&x->unlocked, &s)) {
        top->locker = x;
        top->locker_form = v->form;
        top->locker_seq = s.seq;
    }
}

/* The newest in the key's history at ts. No version is stored above where it counts, but own ones
 * may lie above the snapshot (B8). */
static struct status *find_older(const struct mvcc_view *view, struct store_iter *it,
                                 struct slice key, uint64_t ts, struct buf *seek,
                                 struct mvcc_top *top)
{
    mvcc_history_key(seek, key, view->own != NULL ? UINT64_MAX : ts);
    for (store_iter_seek(it, buf_slice(seek));; store_iter_next(it)) {
        TRY(mvcc_history_at(view, it, key, &top->version, &top->is_found));
        if (!top->is_found || is_seen_at(&top->version, ts)) {
            return NULL;
        }
        note_locker(view, &top->version, top);
    }
}

static struct status *find(const struct mvcc_view *view, struct slice key, uint64_t ts,
                           struct mvcc_scratch *scratch, struct mvcc_top *top)
{
    struct mvcc_version *v = &top->version;
    *top = (struct mvcc_top){0};
    if (scratch->value.cap > SHARD_SCAN_BYTES) { /* of a long row */
        buf_deinit(&scratch->value);
    }
    mvcc_data_key(&scratch->key, key);
    TRY(store_get(view->store, NULL, buf_slice(&scratch->key), &scratch->value, &top->is_found));
    if (!top->is_found) {
        return NULL;
    }
    TRY(mvcc_parse_data(buf_slice(&scratch->value), v));
    TRY(mvcc_resolve(view, v));
    if (is_seen_at(v, ts)) {
        return NULL;
    }
    note_locker(view, v, top);
    top->is_found = false;
    top->is_buried = true;
    struct store_iter *it =
        (v->form & MVCC_FIRST) == 0 ? store_iter_create(view->store, NULL) : NULL;
    struct status *st = it != NULL ? find_older(view, it, key, ts, &scratch->key, top) : NULL;
    if (st == NULL && top->is_found) {
        buf_clear(&scratch->value);
        buf_put_slice(&scratch->value, store_iter_value(it));
        v->stamp.data = scratch->value.data + 1;
        v->row.data = v->stamp.data + v->stamp.len;
    } else {
        *v = (struct mvcc_version){0};
    }
    return store_iter_close(it, st);
}

static struct status *load(const struct mvcc_view *view, struct slice key, struct mvcc_version *v,
                           struct buf *into)
{
    if ((v->form & MVCC_LONG) != 0 && !view->is_bare) {
        TRY(long_row_load(view->store, key, v->row, into));
        v->row = buf_slice(into);
        v->stamp = slice_make(NULL, 0);
    }
    return NULL;
}

struct status *mvcc_top(struct mvcc_view view, struct slice key, struct mvcc_scratch *scratch,
                        struct mvcc_top *out)
{
    return find(&view, key, UINT64_MAX, scratch, out);
}

struct status *mvcc_newest(struct mvcc_view view, struct slice key, struct mvcc_scratch *scratch,
                           struct mvcc_version *out, bool *out_found)
{
    return mvcc_get(view, key, UINT64_MAX, scratch, out, out_found);
}

struct status *mvcc_get(struct mvcc_view view, struct slice key, uint64_t ts,
                        struct mvcc_scratch *scratch, struct mvcc_version *out, bool *out_found)
{
    struct mvcc_top top;
    TRY(find(&view, key, ts, scratch, &top));
    *out = top.version;
    *out_found = top.is_found;
    return load(&view, key, out, &scratch->value);
}

struct status *mvcc_moved_since(struct mvcc_view view, struct slice key, uint64_t since,
                                struct mvcc_scratch *scratch, bool *out)
{
    struct mvcc_top top;
    struct store_iter *it = NULL;
    struct status *st = find(&view, key, UINT64_MAX, scratch, &top);
    const struct mvcc_version *v = &top.version;
    while (st == NULL && top.is_found && v->ts > since && !v->is_moved) {
        it = it != NULL ? it : store_iter_create(view.store, NULL);
        st = find_older(&view, it, key, v->ts - 1, &scratch->key, &top);
    }
    *out = top.is_found && v->ts > since;
    return store_iter_close(it, st);
}

void mvcc_iter_init(struct mvcc_iter *it, struct mvcc_view view, struct slice start,
                    struct slice end, uint64_t ts, bool is_reverse, bool with_tombstones)
{
    *it = (struct mvcc_iter){
        .view = view, .ts = ts, .is_reverse = is_reverse, .with_tombstones = with_tombstones};
    mvcc_bound(&it->start, 'd', start, false);
    mvcc_bound(&it->end, 'd', end, true);
}

struct status *mvcc_iter_close(struct mvcc_iter *it, struct status *st)
{
    st = store_iter_close(it->data, st);
    st = store_iter_close(it->history, st);
    it->data = it->history = NULL;
    buf_deinit(&it->start);
    buf_deinit(&it->end);
    buf_deinit(&it->history_key);
    buf_deinit(&it->long_row);
    buf_deinit(&it->stamp);
    return st;
}

/* Neighbours mostly come from one request. */
static struct status *resolve_next(struct mvcc_iter *it, struct mvcc_version *v)
{
    if (!slice_eq(v->stamp, buf_slice(&it->stamp))) {
        struct mvcc_version probe = {.stamp = v->stamp, .ts = UINT64_MAX};
        TRY(mvcc_resolve(&it->view, &probe));
        buf_clear(&it->stamp);
        buf_put_slice(&it->stamp, v->stamp);
        it->stamp_fate = probe.fate;
        it->stamp_ts = probe.ts;
    }
    v->fate = it->stamp_fate;
    v->ts = it->stamp_ts != UINT64_MAX ? it->stamp_ts : v->ts;
    return NULL;
}

/* Whether the key under the cursor has a version at the snapshot: fills it->version. */
static struct status *look(struct mvcc_iter *it, bool *out_found)
{
    struct mvcc_version *v = &it->version;
    TRY(mvcc_parse_data(store_iter_value(it->data), v));
    if (v->stamp.len != 0 && it->view.records != NULL) {
        TRY(resolve_next(it, v));
    }
    bool found = is_seen_at(v, it->ts);
    if (!found && (v->form & MVCC_FIRST) == 0) {
        struct mvcc_top top = {0};
        if (it->history == NULL) {
            it->history = store_iter_create(it->view.store, NULL);
        }
        TRY(find_older(&it->view, it->history, it->key, it->ts, &it->history_key, &top));
        found = top.is_found;
        *v = top.version;
    }
    *out_found = found && (it->with_tombstones || !v->is_tombstone);
    return found ? load(&it->view, it->key, v, &it->long_row) : NULL;
}

static void move(struct mvcc_iter *it)
{
    if (it->data == NULL) {
        it->data = store_hot_iter(it->view.store, buf_slice(&it->start), buf_slice(&it->end));
        it->is_hot = it->data != NULL;
        if (!it->is_hot) {
            it->data = store_iter_create(it->view.store, NULL);
        }
        if (it->is_reverse) {
            store_iter_seek_prev(it->data, buf_slice(&it->end));
        } else {
            store_iter_seek(it->data, buf_slice(&it->start));
        }
    } else if (it->is_reverse) {
        store_iter_prev(it->data);
    } else {
        store_iter_next(it->data);
    }
}

struct status *mvcc_iter_next(struct mvcc_iter *it, uint64_t budget, bool *out_paused)
{
    *out_paused = false;
    it->is_valid = false;
    for (;;) {
        move(it);
        if (!store_iter_valid(it->data)) {
            return NULL;
        }
        struct slice key = store_iter_key(it->data);
        if (it->is_reverse ? slice_cmp(key, buf_slice(&it->start)) < 0
                           : slice_cmp(key, buf_slice(&it->end)) >= 0) {
            if (!it->is_hot && it->seen > 1 && it->seen <= STORE_HOT_KEYS) {
                store_hot_offer(it->view.store, buf_slice(&it->start), buf_slice(&it->end));
            }
            return NULL;
        }
        it->key = slice_make(key.data + 1, key.len - 1);
        it->seen++;
        bool found = false;
        TRY(look(it, &found));
        if (found) {
            it->is_valid = true;
            return NULL;
        }
        if (budget-- <= 1) {
            *out_paused = true;
            return NULL;
        }
    }
}

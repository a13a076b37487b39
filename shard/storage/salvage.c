/* See shard/salvage.h. */
#include "shard/salvage.h"

#include "api/pb.h"
#include "base/order.h"
#include "base/scoped.h"
#include "base/store/range.h"
#include "mvcc.h"
#include "sql/codec.h"
#include "state.h"

enum { ROWS = 'd', HISTORY = 'h', CHUNKS = 'b', RECORDS = 'g' };
enum { INDEX_ID_BYTES = 8 }; /* A key begins with the ids of its table and its index. */

struct emptying {
    struct store *store;
    struct arena *arena;
    struct store_hole *holes;
    size_t hole_count;
    uint64_t now_ts;
    struct salvaged_store *out;
};

static struct slice key_in(struct arena *a, uint8_t space, struct slice key)
{
    uint8_t *bytes = arena_alloc(a, key.len + 1);
    bytes[0] = space;
    slice_copy(bytes + 1, key);
    return slice_make(bytes, key.len + 1);
}

/* An empty end is the end of the space. */
static struct slice end_in(struct arena *a, uint8_t space, struct slice end)
{
    return key_in(a, end.len > 0 ? space : (uint8_t)(space + 1), end);
}

static struct slice without_space(struct slice key)
{
    return slice_make(key.data + 1, key.len - 1);
}

/* The smallest key above all that begin with this one. */
static struct slice behind(struct arena *a, struct slice key)
{
    SCOPED_BUF(end);
    buf_put_slice(&end, key);
    return key_prefix_end(&end) ? arena_copy(a, buf_slice(&end)) : key;
}

/* ---- rows ---- */

static struct status *find_neighbours(struct emptying *x, struct salvage_gap *gap)
{
    struct store_iter *it = store_iter_create(x->store, NULL);
    store_iter_seek_prev(it, key_in(x->arena, ROWS, gap->start));
    if (store_iter_valid(it) && store_iter_key(it).data[0] == ROWS) {
        gap->before = arena_copy(x->arena, without_space(store_iter_key(it)));
    }
    store_iter_seek(it, end_in(x->arena, ROWS, gap->end));
    if (store_iter_valid(it) && store_iter_key(it).data[0] == ROWS) {
        gap->after = arena_copy(x->arena, without_space(store_iter_key(it)));
    }
    return store_iter_close(it, NULL);
}

static struct status *delete_versions(struct emptying *x, const char *spaces, struct slice start,
                                      struct slice end)
{
    bool is_empty = end.len > 0 && slice_cmp(start, end) >= 0;
    for (const char *space = spaces; *space != '\0' && !is_empty; space++) {
        TRY(store_delete_range(x->store, key_in(x->arena, (uint8_t)*space, start),
                               end_in(x->arena, (uint8_t)*space, end)));
    }
    return NULL;
}

static struct status *note_gap(struct emptying *x, struct salvage_gap gap)
{
    TRY(ARENA_ROOM(x->arena, &x->out->gaps));
    x->out->gaps.v[x->out->gaps.n++] = gap;
    return NULL;
}

/* The first version or chunk of the hole may belong to the row before it, whose key is then a prefix of
 * its start. */
static struct status *include_first_row(struct emptying *x, struct salvage_gap *gap)
{
    if (gap->before.len == 0 || !slice_has_prefix(gap->start, gap->before)) {
        return NULL;
    }
    gap->start = gap->before;
    gap->before = slice_make(NULL, 0);
    return find_neighbours(x, gap);
}

static struct status *delete_long_rows(struct emptying *x, const struct salvage_gap *gap)
{
    struct slice end = end_in(x->arena, ROWS, gap->end);
    struct store_iter *it = store_iter_create(x->store, NULL);
    struct status *st = NULL;
    for (store_iter_seek(it, key_in(x->arena, ROWS, gap->start));
         st == NULL && store_iter_valid(it) && slice_cmp(store_iter_key(it), end) < 0;
         store_iter_next(it)) {
        struct slice key = without_space(store_iter_key(it)), value = store_iter_value(it);
        if (value.len >= MVCC_HEAD && (value.data[MVCC_HEAD - 1] & MVCC_LONG) != 0) {
            st = delete_versions(x, MVCC_SPACES, key, behind(x->arena, key));
        }
    }
    return store_iter_close(it, st);
}

static struct status *add_gap(struct emptying *x, struct store_hole hole, uint8_t space,
                              enum gap_kind kind)
{
    struct slice none = slice_make(NULL, 0);
    struct slice first = key_in(x->arena, space, none), end = end_in(x->arena, space, none);
    if (slice_cmp(hole.end, first) <= 0 || slice_cmp(hole.start, end) >= 0) {
        return NULL;
    }
    struct salvage_gap gap = {.kind = kind,
                              .start = slice_cmp(hole.start, first) > 0 ? without_space(hole.start)
                                                                        : none,
                              .end = slice_cmp(hole.end, end) < 0 ? without_space(hole.end) : none};
    TRY(find_neighbours(x, &gap));
    if (kind != GAP_ROWS) {
        TRY(include_first_row(x, &gap));
    }
    if (kind == GAP_LONG_ROWS) {
        TRY(delete_long_rows(x, &gap));
    } else { /* A hole may end among a row's versions. An older one must not stand in for a lost one. */
        TRY(delete_versions(x, kind == GAP_ROWS ? MVCC_SPACES : "h",
                            gap.before.len > 0 ? behind(x->arena, gap.before) : none, gap.after));
    }
    return note_gap(x, gap);
}

/* ---- the shards' own records ---- */

bool salvage_has_lost_range(struct store *s, uint64_t shard_id)
{
    SCOPED_BUF(key);
    state_key(&key, shard_id, 'D');
    size_t len = key.len;
    buf_put_u8(&key, 0);
    return store_has_hole(s, slice_make(key.data, len), buf_slice(&key));
}

struct status *salvage_has_shard(struct store *s, uint64_t shard_id, bool *out)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    state_key(&key, shard_id, 'D');
    *out = false;
    return salvage_has_lost_range(s, shard_id) ? NULL
                                               : store_get(s, NULL, buf_slice(&key), &value, out);
}

static bool meets_hole(const struct emptying *x, struct slice start, struct slice end)
{
    for (const struct store_hole *h = x->holes; h < x->holes + x->hole_count; h++) {
        if (slice_cmp(h->start, end) < 0 && slice_cmp(start, h->end) < 0) {
            return true;
        }
    }
    return false;
}

/* Whether a hole has taken any of the shard's records whose kind is from `first` to `last`. */
static bool has_lost_kinds(const struct emptying *x, uint64_t shard_id, uint8_t first, uint8_t last)
{
    SCOPED_BUF(start);
    SCOPED_BUF(end);
    state_key(&start, shard_id, first);
    state_key(&end, shard_id, (uint8_t)(last + 1));
    return meets_hole(x, buf_slice(&start), buf_slice(&end));
}

/* An intent without a record counts as committed (B1), so the loss of a record may have committed it. */
static struct status *is_in_doubt(const struct shard_state *state, struct slice value, bool *out)
{
    struct mvcc_version v = {0};
    struct stamp stamp = {0};
    TRY(mvcc_parse_data(value, &v));
    *out = v.stamp.len > 0 &&
           (!stamp_decode(v.stamp, &stamp) || pieces_find(state->pieces, &stamp.owner) == NULL);
    return NULL;
}

/* Adds one gap for each index, around all its rows that are in doubt. */
static struct status *add_doubts(struct emptying *x, const struct shard_state *state)
{
    SCOPED_BUF(last);
    struct slice end = end_in(x->arena, ROWS, buf_slice(&state->end));
    int first_gap = x->out->gaps.n;
    struct store_iter *it = store_iter_create_bulk(x->store, NULL);
    struct status *st = NULL;
    for (store_iter_seek(it, key_in(x->arena, ROWS, buf_slice(&state->start))); st == NULL;
         store_iter_next(it)) {
        bool is_end = !store_iter_valid(it) || slice_cmp(store_iter_key(it), end) >= 0;
        bool doubts = false;
        struct slice key = is_end ? slice_make(NULL, 0) : without_space(store_iter_key(it));
        if (last.len > 0 && (key.len < INDEX_ID_BYTES || last.len < INDEX_ID_BYTES ||
                             memcmp(key.data, last.data, INDEX_ID_BYTES) != 0)) {
            x->out->gaps.v[x->out->gaps.n - 1].end = behind(x->arena, buf_slice(&last));
            buf_clear(&last);
        }
        if (is_end) {
            break;
        }
        st = is_in_doubt(state, store_iter_value(it), &doubts);
        if (st == NULL && doubts && last.len == 0) {
            st = note_gap(
                x, (struct salvage_gap){.kind = GAP_OUTCOMES, .start = arena_copy(x->arena, key)});
        }
        if (doubts) {
            buf_clear(&last);
            buf_put_slice(&last, key);
        }
    }
    TRY(store_iter_close(it, st));
    for (int i = first_gap; i < x->out->gaps.n; i++) {
        TRY(find_neighbours(x, &x->out->gaps.v[i]));
    }
    return NULL;
}

/* A read of the past then fails, instead of missing a row. */
static struct status *end_history(struct emptying *x, const struct shard_state *state)
{
    if (!meets_hole(x, key_in(x->arena, HISTORY, buf_slice(&state->start)),
                    end_in(x->arena, HISTORY, buf_slice(&state->end)))) {
        return NULL;
    }
    SCOPED_BUF(key);
    uint8_t value[sizeof(uint64_t)] = {0};
    state_key(&key, state->group_id, 'W');
    set_u64(value, max_u64(x->now_ts, max_u64(state->newest_commit, state->watermark)));
    struct store_batch *batch = store_batch_create(x->store);
    store_batch_put(batch, buf_slice(&key), slice_make(value, sizeof(value)));
    struct status *st = store_write(x->store, batch, false);
    store_batch_destroy(batch);
    return st;
}

static struct status *add_loaded_shard(struct emptying *x, const struct shard_state *state)
{
    struct salvaged_shard s = {.shard_id = state->group_id,
                               .start = arena_copy(x->arena, buf_slice(&state->start)),
                               .end = arena_copy(x->arena, buf_slice(&state->end)),
                               .newest_commit = state->newest_commit,
                               .has_lost_records =
                                   has_lost_kinds(x, state->group_id, 0, UINT8_MAX - 1)};
    for (const struct pieces *p = state->pieces; p != NULL; p = p->hh.next) {
        s.has_dead_intents |= p->commit == 0 || p->undone.count > 0;
    }
    if (has_lost_kinds(x, s.shard_id, 'X', 'X')) {
        TRY(add_doubts(x, state));
    }
    TRY(end_history(x, state));
    TRY(ARENA_ROOM(x->arena, &x->out->shards));
    x->out->shards.v[x->out->shards.n++] = s;
    return NULL;
}

static struct status *add_shard(struct emptying *x, uint64_t shard_id)
{
    struct shard_state *state = NULL;
    TRY(state_load(x->store, shard_id, &state));
    struct status *st = state->epoch != 0 ? add_loaded_shard(x, state) : NULL;
    state_free(state);
    return st;
}

static struct status *list_shards(struct emptying *x)
{
    SCOPED_BUF(key);
    struct store_iter *it = store_iter_create(x->store, NULL);
    struct status *st = NULL;
    for (uint64_t id = 0; st == NULL; id++) {
        state_key(&key, id, 0);
        store_iter_seek(it, buf_slice(&key));
        if (!store_iter_valid(it) || store_iter_key(it).data[0] != RECORDS ||
            store_iter_key(it).len < key.len) {
            break;
        }
        id = get_u64(store_iter_key(it).data + 1);
        st = add_shard(x, id);
    }
    return store_iter_close(it, st);
}

static struct status *empty_holes(struct emptying *x, Sherd__V1__ShardDesc *const *restored,
                                  size_t count, struct store_batch *batch)
{
    for (size_t i = 0; i < x->hole_count; i++) {
        TRY(store_patch(x->store, x->holes[i].start, x->holes[i].end, batch));
    }
    SCOPED_BUF(key);
    for (size_t i = 0; i < count; i++) {
        state_key(&key, restored[i]->shard_id, 'D');
        store_batch_put(batch, buf_slice(&key), pb_pack_in(restored[i], x->arena));
    }
    return store_write(x->store, batch, false);
}

struct status *salvage_store(struct store *s, Sherd__V1__ShardDesc *const *restored, size_t count,
                             uint64_t now_ts, struct arena *a, struct salvaged_store *out)
{
    struct emptying x = {.store = s, .arena = a, .now_ts = now_ts, .out = out};
    *out = (struct salvaged_store){0};
    x.hole_count = store_holes(s, a, &x.holes);
    struct store_batch *batch = store_batch_create(s);
    struct status *st = empty_holes(&x, restored, count, batch);
    store_batch_destroy(batch);
    TRY(st);
    for (size_t i = 0; i < x.hole_count; i++) {
        TRY(add_gap(&x, x.holes[i], ROWS, GAP_ROWS));
        TRY(add_gap(&x, x.holes[i], CHUNKS, GAP_LONG_ROWS));
        TRY(add_gap(&x, x.holes[i], HISTORY, GAP_HISTORY));
    }
    return list_shards(&x);
}

/* See cache_check.h. A read of the store may meet a fault of the disk, and then proves nothing. */
#include "cache_check.h"

#include "base/rng.h"
#include "base/scoped.h"
#include "metadata/table_ids.h"
#include "observe.h"
#include "participant/fences.h"
#include "read/scan.h"
#include "server_impl.h"
#include "sql/fragment_rows.h"

static struct {
    struct cluster *cluster;
    struct rng rng;
    uint64_t allowed_quarters; /* of the reads */
    uint64_t release_every;    /* gathers */
} check;

static bool one_in(uint64_t n)
{
    return rng_below(&check.rng, n) == 0;
}

static void require(bool holds, const char *what)
{
    if (!holds && !check.cluster->has_wrong_row) { /* That one was put into a store directly. */
        cluster_fail(check.cluster, "column cache: %s", what);
    }
}

static bool allows_cache(void)
{
    return rng_below(&check.rng, 4) < check.allowed_quarters;
}

/* The twin of a scan can follow it only as far as the window reaches. */
static bool wants_window(void)
{
    return !one_in(4);
}

/* ---- the invariant of a segment ---- */

/* Returns what is wrong with the segment's copy of a record of the store, or NULL. */
static const char *audit_record(const struct segment *s, struct mvcc_iter *judge,
                                struct slice stored_key, struct slice value)
{
    struct slice key = slice_make(stored_key.data + 1, stored_key.len - 1);
    struct segment_place at = segment_locate(s, key);
    if (at.is_record) {
        const struct overlay_record *record = &s->overlay[at.record];
        return !record->is_removed && slice_eq(overlay_stored_key(record), stored_key) &&
                       slice_eq(overlay_value(record), value)
                   ? NULL
                   : "an overlay differs from the store";
    }
    if (!at.is_slot || status_consume(mvcc_iter_look_at_top(judge, stored_key, value))) {
        return "a segment lacks a key of the store";
    }
    const struct mvcc_version *v = &judge->version;
    if (v->fate != MVCC_COUNTS || v->ts > s->ts) {
        return "the newest version of a packed key does not count at the segment's timestamp";
    }
    size_t length = v->is_tombstone ? SEGMENT_TOMBSTONE : v->row.len;
    return s->lengths[at.slot] == length ? NULL : "a packed row differs from the store's";
}

static void audit_segment(const struct shard_state *state, const struct segment *s)
{
    int keys = s->count;
    for (size_t i = 0; i < s->nrecords; i++) {
        keys += !s->overlay[i].is_removed - s->overlay[i].hides_slot;
    }
    SCOPED_BUF(start);
    SCOPED_BUF(end);
    mvcc_data_key(&start, s->node.key);
    mvcc_data_key(&end, s->end);
    /* It hides no undecided version, since a new leader may not know that a packed one has committed. */
    struct mvcc_iter judge = {.view = {.store = state->store, .records = state->pieces}};
    struct store_iter *it = store_iter_create(state->store, NULL);
    store_iter_end_at(it, buf_slice(&end));
    const char *wrong = NULL;
    for (store_iter_seek(it, buf_slice(&start)); wrong == NULL && store_iter_valid(it) &&
                                                 slice_cmp(store_iter_key(it), buf_slice(&end)) < 0;
         store_iter_next(it), keys--) {
        wrong = audit_record(s, &judge, store_iter_key(it), store_iter_value(it));
    }
    if (!status_consume(store_iter_close(it, mvcc_iter_close(&judge, NULL)))) {
        require(wrong == NULL, wrong);
        require(keys == 0 || s->has_base, "a segment has a key that the store has not");
    }
    require(s->has_base == bases_overlap(state, s->node.key, s->end),
            "a segment has outlived a change of its base");
    require(state_holds_range(state, s->node.key, s->end), "a segment reaches beyond its shard");
}

/* A replica that is installing a snapshot, or waits for one, serves no read, and drops its segments when it has. */
static void audit_server(const struct shard_server *server)
{
    for (const struct replica *r = server->replicas; r != NULL; r = r->hh.next) {
        if (r->group == NULL || group_is_replacing(r->group) || r->fsm.lacks_state) {
            continue;
        }
        for (struct keymap_node *n = keymap_first(&r->state->segments.segments); n != NULL;
             n = keymap_next(n)) {
            if (!segment_of(n)->is_pause) {
                audit_segment(r->state, segment_of(n));
            }
        }
    }
}

void cache_check_finish(const struct cluster *c)
{
    for (int i = 1; i <= c->node_count; i++) {
        for (unsigned k = 0; c->nodes[i].is_up && k < CLUSTER_LOOPS_MAX; k++) {
            if (c->nodes[i].loops.at[k].shards != NULL) {
                audit_server(c->nodes[i].loops.at[k].shards);
            }
        }
    }
}

/* ---- chunks ---- */

/* The same scan at the same point of the same chunk, but without the cache and without reading ahead. */
static struct scan twin_of(const struct scan *s)
{
    struct scan twin = *s;
    twin.pos = twin.streak_start = (struct buf){0};
    buf_put_slice(&twin.pos, buf_slice(&s->pos));
    twin.ahead = NULL;
    twin.window.arena = NULL; /* It is borrowed. */
    twin.cached_keys = twin.cached_rows = (struct cache_reader){0};
    return twin;
}

static struct scan_chunk room_like(const struct scan_chunk *c, struct arena *a)
{
    return (struct scan_chunk){.count = c->count,
                               .cap = c->cap,
                               .keys = arena_alloc(a, sizeof(*c->keys) * (size_t)c->cap),
                               .rows = arena_alloc(a, sizeof(*c->rows) * (size_t)c->cap),
                               .pks = arena_alloc(a, sizeof(*c->pks) * (size_t)c->cap),
                               .spans = arena_alloc(a, sizeof(*c->spans) * (size_t)c->cap),
                               .fetched = arena_alloc(a, sizeof(*c->fetched) * (size_t)c->cap)};
}

static void compare_ends(const struct scan *s, const struct scan *twin, bool counts_all)
{
    require(s->span == twin->span && s->has_pos == twin->has_pos &&
                (!s->has_pos || slice_eq(buf_slice(&s->pos), buf_slice(&twin->pos))),
            "a chunk ends at another key");
    require(s->bytes == twin->bytes, "a chunk counts other bytes");
    require(!counts_all || (s->seen == twin->seen && s->dead == twin->dead),
            "a chunk counts other keys");
}

/* A window of the base and records that were read ahead may be older than a wipe, which only one of the two
 * scans then sees. A fence precedes the wipe, so part_read() refuses the page, whatever rows it has. */
static bool may_straddle_wipe(const struct scan *s)
{
    const struct part *p = s->part;
    uint32_t table_id = s->fr->table_id;
    uint64_t version = s->fr->schema_version;
    return (s->has_base || s->ahead != NULL) &&
           (version < state_fence(p->state, table_id) ||
            (fences_doubt_table(p, table_id, version) && !meta_has_table(p->env->meta, table_id)));
}

/* Gives each packed row the bytes that the store has, for check_selected(). */
static struct status *gather_both_ways(struct scan *s, struct arena *a, struct scan_chunk *c)
{
    int first = c->count;
    struct scan twin = twin_of(s);
    struct scan_chunk expected = room_like(c, a);
    const struct keymap *gaps = &s->part->state->gaps.map;
    bool counts_all = s->ahead == NULL && keymap_is_empty(gaps); /* Those records are older. */
    bool is_refused = may_straddle_wipe(s);
    struct status *st = scan_gather(s, a, c);
    bool is_known = st == NULL && !status_consume(scan_gather(&twin, a, &expected)) && !is_refused;
    counts_all &= keymap_is_empty(gaps);
    /* Where the two may count tombstones differently, the limit on those ends their chunks at other keys. */
    bool ends_alike = counts_all || (s->dead < s->dead_max && twin.dead < twin.dead_max);
    bool lacks_window = s->has_base && !scan_has_chunk(&twin, &expected);
    if (is_known && ends_alike && !lacks_window) {
        bool is_whole = scan_has_chunk(s, c);
        require(is_whole ? c->count == expected.count : c->count <= expected.count,
                "a chunk has another number of rows");
        if (is_whole) {
            compare_ends(s, &twin, counts_all);
        }
    }
    is_known &= c->count <= expected.count || lacks_window;
    for (int i = first; i < c->count; i++) {
        is_known &= i < expected.count;
        if (c->packed.slots[i] != PACKED_NO_SLOT) {
            c->rows[i] = is_known ? expected.rows[i] : (struct slice){0};
        }
        require(!is_known ||
                    (slice_eq(scan_chunk_key(s, c, i, a), expected.keys[i]) &&
                     slice_eq(c->rows[i], expected.rows[i]) && c->spans[i] == expected.spans[i]),
                "a chunk has another row");
    }
    scan_deinit(&twin);
    if (one_in(16)) {
        audit_server(((const struct replica *)s->part->env->ctx)->server);
    }
    if (one_in(check.release_every)) { /* as when the node is short of memory */
        size_t limit = s->cached_keys.cache->limit;
        column_cache_set_limit(s->cached_keys.cache, rng_below(&check.rng, 2) * limit / 2);
        column_cache_set_limit(s->cached_keys.cache, limit);
    }
    return st;
}

static void check_point(const struct scan *s, struct arena *a, struct slice key,
                        struct mvcc_row *row)
{
    struct mvcc_view view = part_bare_view(s->part, s->work);
    view.hidden_from = s->hidden_from;
    struct mvcc_version v;
    bool found = false;
    if (status_consume(mvcc_get(mvcc_own_only(view), key, s->ts, &s->part->scratch, &v, &found)) ||
        (!found && mvcc_has_base(&view, key))) { /* The workload of branches checks base rows. */
        return;
    }
    found &= !v.is_tombstone;
    require(found == (row->state == MVCC_ROW_FOUND), "a point finds another state of its key");
    if (found && row->segment != NULL) {
        require(row->bytes.len == v.row.len, "a point finds a row of another length");
        row->bytes = arena_copy(a, v.row);
    } else if (found) {
        require(slice_eq(row->bytes, v.row), "a point finds another index entry");
    }
}

/* ---- values ---- */

static void check_selected(const struct fragment *fr, const struct scan_chunk *c,
                           const struct batch *b, const struct status *st, const int *sel, int nsel)
{
    for (int i = 0; i < c->count; i++) {
        if (c->rows[i].data == NULL) {
            return;
        }
    }
    SCOPED_ARENA(a);
    struct batch *expected = batch_create(a, b->ncols, b->types, b->nrows);
    expected->nrows = b->nrows;
    for (int column = fr->ncolumns; column < b->ncols; column++) {
        expected->cols[column] = b->cols[column]; /* the key */
    }
    int *rows = ARENA_ARRAY(a, int, b->nrows);
    int count = 0;
    struct status *error =
        fragment_select(&(struct eval_ctx){.arena = a}, fr, c->rows, expected, rows, &count);
    if (st == NULL && error == NULL) {
        require(count == nsel && memcmp(rows, sel, sizeof(*sel) * (size_t)count) == 0,
                "other rows pass a filter");
        for (int i = 0; i < count * fr->ncolumns; i++) {
            int column = i % fr->ncolumns;
            int row = rows[i / fr->ncolumns];
            require(datum_is_identical(b->types[column], &b->cols[column][row],
                                       &expected->cols[column][row]),
                    "a packed value differs from the stored one");
        }
    } else if (st == NULL || strncmp(st->sqlstate, "22", 2) == 0) { /* not a lost leadership */
        require(st != NULL && error != NULL && strcmp(st->message, error->message) == 0,
                "a filter ends with another error");
    }
    status_free(error);
}

void cache_check_start(struct cluster *c)
{
    check.cluster = c;
    rng_seed(&check.rng, c->seed ^ 0xcac4e);
    check.allowed_quarters = 2 + rng_below(&check.rng, 3);
    check.release_every = one_in(2) ? 200 : UINT32_MAX;
    c->has_short_logs = one_in(3);
    c->segment_keys = 2 + (int)rng_below(&check.rng, 7);
    c->cache_bytes = (size_t)4096 << rng_below(&check.rng, 6);
    shard_observer.allows_cache = allows_cache;
    shard_observer.gather = gather_both_ways;
    shard_observer.wants_window = wants_window;
    shard_observer.cached_point = check_point;
    shard_observer.selected = check_selected;
}

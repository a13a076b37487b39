/* The column cache at its real sizes, which the simulator does not reach, and its rules of memory. */
#include "cmocka_all.h"

#include "base/metrics.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "cache/cache.h"
#include "part_world.h"
#include "read/ahead.h"

enum { KEYS = 6000, TABLE = 77, LIMIT_BYTES = 64 << 20 };

static struct row_column layout[] = {{.type = TYPE_INT8, .typmod = -1},
                                     {.type = TYPE_BYTEA, .typmod = -1}};

static struct slice key_of(struct world *w, int i)
{
    SCOPED_BUF(key);
    key_prefix(&key, TABLE, 1);
    key_put_datum(&key, &(struct key_column){.type = TYPE_INT8}, &(struct datum){.i = i});
    return arena_copy(w->arena, buf_slice(&key));
}

static void apply(struct world *w, const struct buf *entry)
{
    struct store_batch *b = store_batch_create(w->store);
    assert_ok(state_apply(w->state, ++w->index, buf_slice(entry), b, NULL, NULL));
    assert_ok(store_write(w->store, b, false));
    store_batch_destroy(b);
}

/* Writes each step-th key. A pad below 0 deletes. */
static void change(struct world *w, int from, int to, int step, int pad)
{
    SCOPED_BUF(entry);
    SCOPED_BUF(row);
    entry_begin(&entry);
    struct datum values[] = {datum_int((int64_t)++w->clock), {.len = pad > 0 ? (uint32_t)pad : 0}};
    values[1].p = arena_zalloc(w->arena, values[1].len + 1);
    row_encode(&row, layout, 2, values);
    for (int i = from; i < to; i += step) {
        struct mvcc_version old;
        bool found = false;
        assert_ok(
            mvcc_newest(part_view(w->part, NULL), key_of(w, i), &w->part->scratch, &old, &found));
        entry_put_version(&entry, key_of(w, i), w->clock, mvcc_flags(pad < 0, false),
                          pad < 0 ? slice_str("") : buf_slice(&row), found ? &old : NULL);
    }
    apply(w, &entry);
}

static void (*between_pages)(struct world *w); /* of a read with the cache; or NULL */

/* Appends all that a router could see of the pages. Returns the keys that came from the cache. */
static uint64_t read_pages(struct fiber *f, struct world *w, struct fragment *fr, uint64_t ts,
                           bool uses_cache, struct buf *out)
{
    SCOPED_BUF(bytes);
    SCOPED_BUF(resume);
    fragment_encode(&bytes, fr);
    Sherd__V1__ReadRequest q = SHERD__V1__READ_REQUEST__INIT;
    q.fragment = (ProtobufCBinaryData){bytes.len, bytes.data};
    q.ts = ts;
    q.uses_cache = uses_cache;
    q.max_rows = KEYS;
    q.max_bytes = 1; /* so each page has one chunk with rows */
    uint64_t cached = 0;
    for (bool has_more = true; has_more;) {
        SCOPED_ARENA(a);
        Sherd__V1__ReadReply page = SHERD__V1__READ_REPLY__INIT;
        assert_ok(part_read(f, w->part, a, &q, &page));
        buf_put_bytes(out, slice_make(page.batch.data, page.batch.len));
        buf_put_u64(out, page.rows_scanned);
        buf_clear(&resume);
        buf_put(&resume, page.resume_key.data, page.resume_key.len);
        buf_put_bytes(out, buf_slice(&resume));
        q.resume_key = (ProtobufCBinaryData){resume.len, resume.data};
        q.resume_span = page.resume_span;
        cached += page.keys_cached;
        has_more = page.more;
        if (uses_cache && between_pages != NULL) {
            assert_ok(fiber_sleep(f, ms_to_ns(100))); /* of simulated time: the workers finish */
            between_pages(w);
        }
    }
    return cached;
}

static struct fragment fragment_of(struct key_span *spans, int nspans)
{
    static int first_column;
    return (struct fragment){.table_id = TABLE,
                             .index_id = 1,
                             .nspans = nspans,
                             .spans = spans,
                             .nrow_columns = 2,
                             .row_columns = layout,
                             .ncolumns = 1,
                             .columns = &first_column,
                             .limit = -1};
}

static bool agrees(struct fiber *f, struct world *w, struct fragment fr, uint64_t ts,
                   uint64_t *out_cached)
{
    SCOPED_BUF(have);
    SCOPED_BUF(want);
    *out_cached = read_pages(f, w, &fr, ts, true, &have);
    assert_int_equal(read_pages(f, w, &fr, ts, false, &want), 0);
    return slice_eq(buf_slice(&have), buf_slice(&want));
}

/* Compares a scan with and without the cache, and returns the keys that came from it. */
static uint64_t scan(struct fiber *f, struct world *w, int from, int to, uint64_t ts)
{
    struct key_span span = {.start = key_of(w, from), .end = key_of(w, to)};
    uint64_t cached = 0;
    assert_true(agrees(f, w, fragment_of(&span, 1), ts, &cached));
    return cached;
}

static int64_t total(const char *what)
{
    SCOPED_ARENA(a);
    return metric_total(arena_printf(a, "sherd_column_cache_%s_total", what));
}

static void chunks_end_at_each_limit_as_in_the_store(struct fiber *f, void *arg)
{
    struct world *w = arg;
    change(w, 0, KEYS, 1, 10);
    change(w, 500, 1700, 1, 5000);   /* more bytes than a chunk takes */
    change(w, 2000, 2001, 1, 70000); /* too long to be packed */
    for (int i = 1; i < 8; i++) {    /* more tombstones than a chunk passes, but no gap */
        change(w, 3000 + i, 5500, 8, -1);
    }
    uint64_t before = w->clock;
    assert_int_equal(scan(f, w, 0, KEYS, before), KEYS);
    change(w, 3, KEYS, 40, 10);
    change(w, 8, KEYS, 97, -1);
    assert_int_equal(scan(f, w, 700, 5000, before), 5000 - 700);
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), KEYS);
    assert_true(scan(f, w, 0, KEYS, before - 1) < KEYS);
}

static void changes_lead_to_a_repack_a_drop_or_a_pause(struct fiber *f, void *arg)
{
    struct world *w = arg;
    enum { ALL = 1000 };
    change(w, 0, ALL, 1, 10);
    scan(f, w, 0, ALL, w->clock);
    int64_t fills = total("fills");
    int64_t repacks = total("repacks");
    change(w, 0, ALL, 5, 10);
    assert_int_equal(scan(f, w, 0, ALL, w->clock), ALL);
    assert_int_equal(total("repacks"), repacks + 1);
    assert_int_equal(w->env.cache->indexes->overlay_records, 0);

    change(w, 0, ALL, 3, 10);
    assert_int_equal(w->env.cache->bytes, 0);
    assert_int_equal(scan(f, w, 0, ALL, w->clock), ALL);
    assert_int_equal(total("fills"), fills + 1);

    change(w, 0, ALL, 3, 10); /* before it was used again */
    for (int i = 0; i < 8; i++) {
        assert_int_equal(scan(f, w, 0, ALL, w->clock), 0);
    }
    assert_int_equal(scan(f, w, 0, ALL, w->clock), ALL);
}

static void few_changes_are_packed_after_many_scans(struct fiber *f, void *arg)
{
    struct world *w = arg;
    enum { ALL = 1000, CHANGED = 50, SCANS = ALL / 2 / CHANGED };
    change(w, 0, ALL, 1, 10);
    scan(f, w, 0, ALL, w->clock);
    int64_t repacks = total("repacks");
    change(w, 0, ALL, ALL / CHANGED, 10);
    uint64_t before = w->clock;
    for (int i = 0; i < SCANS; i++) {
        assert_int_equal(scan(f, w, 0, ALL, before), ALL);
    }
    assert_int_equal(total("repacks"), repacks);

    change(w, 1, ALL, ALL / CHANGED, 10); /* which this reader cannot pack */
    for (int i = 0; i < 3 * SCANS; i++) {
        assert_int_equal(scan(f, w, 0, ALL, before), ALL);
    }
    assert_int_equal(total("repacks"), repacks + 1);
    assert_int_equal(w->env.cache->indexes->overlay_records, CHANGED);
}

static void a_full_cache_keeps_what_is_in_use(struct fiber *f, void *arg)
{
    struct world *w = arg;
    struct column_cache *cache = w->env.cache;
    change(w, 0, KEYS, 1, 10);
    scan(f, w, 2 * SEGMENT_KEYS, 3 * SEGMENT_KEYS, w->clock);
    column_cache_set_limit(cache, cache->bytes);
    int64_t fills = total("fills");
    uint64_t cached = scan(f, w, 0, KEYS, w->clock); /* Reading ahead stops at the segments. */
    assert_int_equal(cached, cache->indexes->keys);
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), cached);
    assert_int_equal(total("fills"), fills);

    LIST_FOREACH(it, &cache->by_use)
    {
        LIST_ITEM(it, struct segment, link)->used_ns -= ms_to_ns(601000);
    }
    assert_int_equal(scan(f, w, 0, SEGMENT_KEYS, w->clock), SEGMENT_KEYS);
    column_cache_set_limit(cache, cache->bytes);
    size_t full = cache->bytes;
    change(w, 0, 1, 1, 10);
    assert_true(cache->bytes < full);
    column_cache_set_limit(cache, 0);
    assert_null(cache->indexes);
}

static void a_fill_that_did_not_fit_is_not_repeated(struct fiber *f, void *arg)
{
    struct world *w = arg;
    struct column_cache *cache = w->env.cache;
    enum { ROWS = 8, ROW_BYTES = 20000 };
    for (int i = 0; i < ROWS; i++) {
        change(w, i, i + 1, 1, ROW_BYTES + i);
    }
    column_cache_set_limit(cache, ROWS * ROW_BYTES / 2);
    assert_true(column_cache_make_room(cache));
    struct key_span span = {.start = key_of(w, 0), .end = key_of(w, ROWS)};
    struct fragment fr = fragment_of(&span, 1);
    fr.ncolumns = 2;
    fr.columns = (int[]){0, 1};
    uint64_t cached = 0;
    assert_true(agrees(f, w, fr, w->clock, &cached));
    assert_int_equal(cached, 0);
    assert_false(column_cache_make_room(cache));
    cache->refused_ns -= ms_to_ns(11000);
    assert_true(column_cache_make_room(cache));
}

static void sparse_points_fill_less_than_a_key_for_each_miss(struct fiber *f, void *arg)
{
    struct world *w = arg;
    enum { POINTS = 60 };
    struct key_span points[POINTS];
    change(w, 0, KEYS, 1, 10);
    for (int i = 0; i < POINTS; i++) {
        points[i] = (struct key_span){.start = key_of(w, i * 101), .is_point = true};
    }
    uint64_t missed = 0;
    uint64_t cached = 0;
    for (int round = 0; round < 4000 && cached < POINTS; round++) {
        assert_true(agrees(f, w, fragment_of(points, POINTS), w->clock, &cached));
        missed += POINTS - cached;
        assert_in_range(w->env.cache->indexes->keys, 1, SEGMENT_KEYS + missed);
    }
    assert_int_equal(cached, POINTS);
}

/* No lock is pending here, so nothing but the cache's own check keeps the reader from the version. */
static void an_undecided_version_is_not_packed(struct fiber *f, void *arg)
{
    struct world *w = arg;
    enum { LATE = 5007 }; /* A worker packs this one. */
    change(w, 0, KEYS, 1, 10);
    change(w, 7, KEYS, LATE - 7, 10);
    struct keymap keys = {0};
    struct keymap_node key = {.key = key_of(w, 7)};
    struct keymap_node late_key = {.key = key_of(w, LATE)};
    keymap_insert(&keys, &key);
    keymap_insert(&keys, &late_key);
    struct mvcc_undecided undecided = {.ts = w->clock, .keys = &keys};
    list_push_back(&w->part->undecided, &undecided.link);
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), KEYS);
    list_unlink(&undecided.link);
}

static int pages_filled_ahead;

static void change_some_rows(struct world *w)
{
    pages_filled_ahead += w->state->segments.fills != NULL;
    change(w, (int)(w->clock % 200), KEYS, 200, w->clock % 2 == 0 ? 10 : -1);
}

/* More bytes than a job records. */
static void change_to_long_rows(struct world *w)
{
    if (w->state->segments.fills != NULL) {
        change(w, 0, KEYS, 20, 60000);
        assert_null(w->state->segments.fills);
        between_pages = NULL;
    }
}

static void workers_miss_no_write_to_what_they_have_packed(struct fiber *f, void *arg)
{
    struct world *w = arg;
    change(w, 0, KEYS, 1, 10);
    between_pages = change_some_rows;
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), KEYS);
    between_pages = NULL;
    assert_true(pages_filled_ahead > 1);
    assert_null(w->state->segments.fills);
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), KEYS);

    segment_map_clear(&w->state->segments);
    between_pages = change_to_long_rows;
    scan(f, w, 0, KEYS, w->clock);
    assert_true(between_pages == NULL);
    scan(f, w, 0, KEYS, w->clock);
}

static void run(void **state)
{
    void (*const *body)(struct fiber *f, void *arg) = *state;
    struct world w = {0};
    world_init(&w);
    w.env.ahead = ahead_pool_create(w.loop, w.store, 256);
    w.env.cache = column_cache_create(w.loop, LIMIT_BYTES, 0);
    world_run(&w, *body, &w);
    segment_map_clear(&w.state->segments);
    column_cache_destroy(w.env.cache);
    ahead_pool_destroy(w.env.ahead);
    world_deinit(&w);
}

/* Of few different bytes, so that many keys begin alike or differ only in zeros at their end. */
static struct slice random_key(struct arena *a, struct rng *rng, size_t length)
{
    uint8_t *bytes = arena_zalloc(a, length + 1);
    for (size_t i = 0; i < length; i++) {
        bytes[i] = rng_below(rng, 5) == 0 ? UINT8_MAX : 0;
    }
    return slice_make(bytes, length);
}

static int count_below(const struct slice *keys, int count, struct slice key)
{
    int below = 0;
    for (int i = 0; i < count; i++) {
        below += slice_cmp(keys[i], key) < 0;
    }
    return below;
}

static void a_seek_finds_what_a_walk_over_the_keys_finds(void **state)
{
    (void)state;
    enum { DRAWN = 64, LENGTHS = 13 };
    struct rng rng;
    rng_seed(&rng, 1);
    for (size_t round = 0; round < 400; round++) {
        SCOPED_ARENA(a);
        struct slice keys[DRAWN];
        size_t drawn = 1 + rng_below(&rng, DRAWN);
        for (size_t i = 0; i < drawn; i++) {
            keys[i] = random_key(a, &rng, (round % 2 == 0 ? round : rng_next(&rng)) % LENGTHS);
        }
        qsort(keys, drawn, sizeof(*keys), compare_slice);
        int count = 1;
        for (size_t i = 1; i < drawn; i++) {
            keys[count] = keys[i];
            count += !slice_eq(keys[i], keys[count - 1]);
        }
        struct segment *s = segment_create(slice_str(""), slice_str(""));
        segment_pack_keys(s, keys, (uint16_t[DRAWN]){0}, count);
        struct slice changed[2 * DRAWN];
        int nchanged = 0;
        for (int i = 0; i < count + DRAWN; i++) {
            struct slice key = i < count ? keys[i] : random_key(a, &rng, rng_below(&rng, LENGTHS));
            struct segment_place at = segment_locate(s, key);
            struct segment_lookup group[] = {{.segment = s, .key = keys},
                                             {.segment = s, .key = &key}};
            segment_locate_group(group, 2);
            assert_true(group[0].place.is_slot && group[0].place.slot == 0);
            assert_true(group[1].place.slot == at.slot && group[1].place.is_slot == at.is_slot);
            assert_int_equal(at.slot, count_below(keys, count, key));
            assert_int_equal(at.is_slot, at.slot < count && slice_eq(keys[at.slot], key));
            assert_int_equal(at.record, count_below(changed, nchanged, key));
            assert_int_equal(at.is_record, at.record < s->nrecords &&
                                               slice_eq(overlay_key(&s->overlay[at.record]), key));
            if (rng_below(&rng, 2) == 0) {
                overlay_put(s, arena_concat(a, slice_str("d"), key), &key);
                changed[nchanged] = key;
                nchanged += !at.is_record;
            }
        }
        segment_unref(s);
    }
}

#define CASE(body)                                                                                 \
    {                                                                                              \
        .name = #body, .test_func = run, .initial_state = &(void (*)(struct fiber *, void *))      \
        {                                                                                          \
            body                                                                                   \
        }                                                                                          \
    }

static void segments_end_with_a_snapshot_or_a_range_deletion(struct fiber *f, void *arg)
{
    struct world *w = arg;
    SCOPED_BUF(entry);
    change(w, 0, KEYS, 1, 10);
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), KEYS);
    struct store_batch *b = store_batch_create(w->store); /* A snapshot bypasses state_apply(). */
    store_batch_delete(b, arena_concat(w->arena, slice_str("d"), key_of(w, 7)));
    assert_ok(store_write(w->store, b, false));
    store_batch_destroy(b);
    assert_ok(state_reload(w->state));
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), KEYS - 1);
    entry_begin(&entry);
    entry_delete_range(&entry, slice_str("d"), slice_str("e"));
    apply(w, &entry);
    assert_int_equal(scan(f, w, 0, KEYS, w->clock), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(chunks_end_at_each_limit_as_in_the_store),
        CASE(changes_lead_to_a_repack_a_drop_or_a_pause),
        CASE(few_changes_are_packed_after_many_scans),
        CASE(a_full_cache_keeps_what_is_in_use),
        CASE(a_fill_that_did_not_fit_is_not_repeated),
        CASE(sparse_points_fill_less_than_a_key_for_each_miss),
        CASE(workers_miss_no_write_to_what_they_have_packed),
        CASE(an_undecided_version_is_not_packed),
        cmocka_unit_test(a_seek_finds_what_a_walk_over_the_keys_finds),
        CASE(segments_end_with_a_snapshot_or_a_range_deletion),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Scans that pass gaps, read ahead and keep their cursor find what point reads find. */
#include "cmocka_all.h"

#include "participant/in_place.h"
#include "read/ahead.h"
#include "part_world.h"
#include "read/scan.h"
#include "simulated/mem_disk.h"

#include <stdio.h>

enum { KEYS = 600, CHUNK = 40, SPANS_MAX = 4 };

static struct slice key_of(struct world *w, int i)
{
    return slice_str(arena_printf(w->arena, "k%07d", i < KEYS / 2 ? i : i * i));
}

static int below(struct world *w, int n)
{
    return (int)loop_random_below(w->loop, (uint64_t)n);
}

static void apply(struct world *w, struct buf *entry)
{
    struct store_batch *b = store_batch_create(w->store);
    assert_ok(state_apply(w->state, ++w->index, buf_slice(entry), b, NULL, NULL));
    assert_ok(store_write(w->store, b, false));
    store_batch_destroy(b);
    buf_deinit(entry);
}

static void change(struct world *w, int from, int to, bool is_delete)
{
    struct buf entry = {0};
    struct slice row = slice_str(is_delete ? "" : arena_printf(w->arena, "%d", (int)w->clock));
    w->clock++;
    entry_begin(&entry);
    for (int i = from; i < to && i < KEYS; i++) {
        struct mvcc_version old;
        bool found = false;
        assert_ok(
            mvcc_newest(part_view(w->part, NULL), key_of(w, i), &w->part->scratch, &old, &found));
        entry_put_version(&entry, key_of(w, i), w->clock, mvcc_flags(is_delete, false), row,
                          found ? &old : NULL);
    }
    apply(w, &entry);
}

/* F7: the last change, which was one of all keys, is aborted. */
static void abort_change(struct world *w)
{
    struct work *aborted = work_create(w->part, (struct txn_id){1, 1}, 0);
    for (int i = 0; i < KEYS; i++) {
        struct lock_hold *h = lock_try(&w->part->locks, &aborted->owner, key_of(w, i), LOCK_UPDATE);
        work_write_put(aborted, &w->part->locks, h, 1, WORK_PUT, slice_str(""));
    }
    struct buf entry = {0};
    in_place_hide(aborted, w->clock);
    entry_begin(&entry);
    assert_ok(in_place_put_restore(aborted, &entry));
    apply(w, &entry);
    in_place_reveal(aborted);
    lock_release_all(&w->part->locks, &aborted->owner);
    work_unref(aborted);
}

static void change_any(struct world *w)
{
    int from = below(w, KEYS);
    change(w, from, from + 1 + below(w, 2) * below(w, 150), below(w, 2) == 0);
}

struct trial {
    int nspans, borders[2 * SPANS_MAX];
    uint64_t ts;
    bool is_reverse, has_writers;
    bool aborts; /* once it has read ahead */
    int want;        /* of each chunk; 0: at random */
    struct buf ends; /* with `want`: where the chunks have ended, and the keys seen until then */
    uint64_t seen, chunks_ahead, pages_ahead;
};

/* Now and then the next page is asked for late, or a twin at another time has been here. */
static struct status *turn_page(struct fiber *f, struct world *w, struct scan *s)
{
    struct scan last = *s, twin;
    struct slice pos = arena_copy(w->arena, buf_slice(&s->pos));
    scan_pause(s);
    scan_deinit(s);
    change_any(w);
    assert_ok(fiber_sleep(f, ms_to_ns(below(w, 200) == 0 ? 2500 : 1)));
    assert_ok(scan_init(&twin, w->part, NULL, last.fr, last.ts + 1, pos, (uint32_t)last.span, false));
    assert_null(twin.ahead);
    scan_deinit(&twin);
    return scan_init(s, w->part, NULL, last.fr, last.ts, pos, (uint32_t)last.span, false);
}

static struct status *gather(struct fiber *f, struct world *w, struct scan *s, int want,
                             struct scan_chunk *c)
{
    scan_begin_chunk(s, want, c);
    TRY(scan_gather(s, w->arena, c));
    while (!scan_has_chunk(s, c)) {
        TRY(scan_yield(f, s, false));
        TRY(scan_gather(s, w->arena, c));
    }
    return NULL;
}

static struct status *scan_all(struct fiber *f, struct world *w, struct trial *t, struct buf *out)
{
    struct key_span spans[SPANS_MAX];
    for (int i = 0; i < 2 * t->nspans; i += 2) {
        spans[i / 2] = (struct key_span){.start = key_of(w, t->borders[i]),
                                         .end = key_of(w, t->borders[i + 1])};
    }
    struct fragment fr = {
        .nspans = t->nspans, .spans = spans, .is_reverse = t->is_reverse, .ncolumns = 1};
    struct slice keys[CHUNK], rows[CHUNK], pks[CHUNK];
    int of[CHUNK];
    struct mvcc_row fetched[CHUNK];
    struct scan_chunk c = {
        .cap = CHUNK, .keys = keys, .rows = rows, .pks = pks, .spans = of, .fetched = fetched};
    struct scan s;
    struct status *st = scan_init(&s, w->part, NULL, &fr, t->ts, slice_str(""), 0, false);
    while (st == NULL && !scan_is_done(&s)) {
        t->chunks_ahead += s.ahead != NULL;
        if (t->aborts && s.ahead != NULL && ahead_is_ready(s.ahead)) {
            abort_change(w);
            t->aborts = false;
        }
        st = gather(f, w, &s, t->want != 0 ? t->want : 1 + below(w, CHUNK), &c);
        if (t->want != 0) {
            buf_put_bytes(&t->ends, s.has_pos ? buf_slice(&s.pos) : slice_str(""));
            buf_put_u64(&t->ends, s.seen);
        }
        for (int i = 0; st == NULL && i < c.count; i++) {
            buf_put_bytes(out, keys[i]);
            buf_put_bytes(out, rows[i]);
        }
        if (t->has_writers && below(w, 8) == 0) {
            change_any(w);
        }
        st = st != NULL || scan_is_done(&s) ? st : scan_yield(f, &s, false);
        if (st == NULL && t->has_writers && !scan_is_done(&s) && s.has_pos && below(w, 4) == 0) {
            st = turn_page(f, w, &s);
            t->pages_ahead += s.ahead != NULL;
        }
    }
    t->seen = s.seen;
    scan_deinit(&s);
    return st;
}

static void compare(struct fiber *f, struct world *w, struct trial *t)
{
    struct buf have = {0}, want = {0};
    assert_ok(scan_all(f, w, t, &have));
    for (int n = 0; n < KEYS; n++) {
        int i = t->is_reverse ? KEYS - 1 - n : n, passed = 0;
        for (int k = 0; k < 2 * t->nspans; k++) {
            passed += t->borders[k] <= i;
        }
        struct mvcc_version v;
        bool found = false;
        assert_ok(
            mvcc_get(part_view(w->part, NULL), key_of(w, i), t->ts, &w->part->scratch, &v, &found));
        if (passed % 2 == 1 && found && !v.is_tombstone) {
            buf_put_bytes(&want, key_of(w, i));
            buf_put_bytes(&want, v.row);
        }
    }
    assert_true(slice_eq(buf_slice(&have), buf_slice(&want)));
    buf_deinit(&have);
    buf_deinit(&want);
    arena_reset(w->arena);
}

static void random_scans(struct fiber *f, void *arg)
{
    struct world *w = arg;
    struct trial t = {.has_writers = true};
    size_t gaps = 0;
    w->clock += 100;
    for (int round = 0; round < 400; round++) {
        change_any(w);
        t.nspans = 1 + below(w, 2) * below(w, SPANS_MAX);
        for (int i = 0, at = 0; i < 2 * t.nspans; i++) {
            at += i % 2 ? 1 + below(w, KEYS / t.nspans) : below(w, 2) * below(w, 100);
            t.borders[i] = at;
        }
        t.is_reverse = below(w, 3) == 0;
        t.ts = w->clock - (uint64_t)(below(w, 2) * below(w, 30));
        compare(f, w, &t);
        gaps += w->state->gaps.map.count;
    }
    assert_true(gaps > 250 && t.chunks_ahead > 250 && t.pages_ahead > 50);
}

static void chunk_ends(struct fiber *f, void *arg)
{
    struct world *w = arg;
    struct ahead_pool *pool = w->env.ahead;
    change(w, 0, KEYS, false);
    for (int i = 0; i < KEYS; i += 7) {
        change(w, i, i + 1, true);
    }
    for (int want = 1; want <= CHUNK; want += 3) {
        struct trial in_place = {.nspans = 2, .borders = {0, 400, 410, KEYS}, .ts = w->clock};
        in_place.want = want;
        struct trial ahead = in_place;
        w->env.ahead = NULL;
        compare(f, w, &in_place);
        w->env.ahead = pool;
        compare(f, w, &ahead);
        assert_true(ahead.chunks_ahead > 0);
        assert_true(slice_eq(buf_slice(&in_place.ends), buf_slice(&ahead.ends)));
        assert_int_equal(ahead.seen, KEYS - 10);
        buf_deinit(&in_place.ends);
        buf_deinit(&ahead.ends);
    }
}

static void queue(struct fiber *f, void *arg)
{
    struct world *w = arg;
    for (int is_reverse = 0; is_reverse < 2; is_reverse++) {
        int start = is_reverse ? KEYS / 2 : 0;
        struct trial t = {
            .nspans = 1, .borders = {start, start + KEYS / 2}, .is_reverse = is_reverse};
        for (int n = 0; n < KEYS / 2; n += 3) {
            int i = is_reverse ? KEYS - 3 - n : n;
            change(w, i, i + 3, false);
            change(w, i, i + 3, true);
            t.ts = w->clock;
            compare(f, w, &t);
            t.ts -= n > 0 ? 2 : 0; /* also for who began a moment ago */
            compare(f, w, &t);
            assert_in_range(t.seen, 0, 70);
        }
    }
}

static void damage(struct fiber *f, void *arg)
{
    struct world *w = arg;
    for (int is_dead = 0; is_dead < 2; is_dead++) {
        struct buf rows = {0};
        change(w, 0, KEYS, is_dead);
        change(w, 200, 201, false);
        struct trial t = {.nspans = 1, .borders = {0, KEYS}, .ts = w->clock};
        mem_disk_fail_reads(w->disk, slice_str("dk0000200"));
        assert_true(status_consume(scan_all(f, w, &t, &rows)));
        mem_disk_fail_reads(w->disk, slice_str(""));
        compare(f, w, &t);
        buf_deinit(&rows);
    }
}

static void abort_beside_scan(struct fiber *f, void *arg)
{
    struct world *w = arg;
    change(w, 0, KEYS, false);
    struct trial t = {.nspans = 1, .borders = {0, KEYS}, .ts = w->clock, .aborts = true};
    change(w, 0, KEYS, false);
    compare(f, w, &t);
    assert_false(t.aborts);
}

static void run(struct world *w, void (*fn)(struct fiber *f, void *arg))
{
    w->env.ahead = ahead_pool_create(w->loop, w->store, 8);
    world_run(w, fn, w);
    ahead_pool_destroy(w->env.ahead);
}

static void scans_beside_writers_agree_with_point_reads(void **state)
{
    run(*state, random_scans);
}

static void chunks_end_at_the_same_keys_with_and_without_reading_ahead(void **state)
{
    run(*state, chunk_ends);
}

static void a_queue_does_not_step_over_its_past(void **state)
{
    run(*state, queue);
}

static void what_cannot_be_read_fails_the_scan_and_is_no_gap(void **state)
{
    run(*state, damage);
}

static void a_scan_that_has_read_ahead_finds_what_an_abort_restores(void **state)
{
    run(*state, abort_beside_scan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(scans_beside_writers_agree_with_point_reads),
        WORLD_TEST(a_scan_that_has_read_ahead_finds_what_an_abort_restores),
        WORLD_TEST(chunks_end_at_the_same_keys_with_and_without_reading_ahead),
        WORLD_TEST(a_queue_does_not_step_over_its_past),
        WORLD_TEST(what_cannot_be_read_fails_the_scan_and_is_no_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

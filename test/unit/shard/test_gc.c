/* Collection: reads at or above the watermark never change, and what they cannot see is gone;
 * applying the log again gives the same state. Wiping of dropped tables. */
#include "cmocka_all.h"

#include "api/pb.h"
#include "base/rng.h"
#include "base/scoped.h"
#include "base/store/range.h"
#include "branch/base_records.h"
#include "part_world.h"
#include "storage/gc.h"

#include <stdio.h>

static void set_watermark(struct world *w, uint64_t ts)
{
    struct buf key = {0}, value = {0}, entry = {0};
    state_key(&key, 2, 'W');
    buf_put_u64(&value, ts);
    entry_begin(&entry);
    entry_put(&entry, buf_slice(&key), buf_slice(&value));
    struct store_batch *b = store_batch_create(w->store);
    assert_null(state_apply(w->state, ++w->index, buf_slice(&entry), b, NULL, NULL));
    assert_null(store_write(w->store, b, false));
    store_batch_destroy(b);
    buf_deinit(&key);
    buf_deinit(&value);
    buf_deinit(&entry);
}

static uint64_t removed;

static void pass(struct fiber *f, void *arg)
{
    assert_null(world_collect(f, arg, &removed));
}

static void wipe(struct fiber *f, void *arg)
{
    struct world *w = arg;
    struct key_span range = {.start = slice_str("k1"), .end = slice_str("k3")};
    assert_null(gc_wipe(f, w->part, &range, 1, 0));
}

static size_t count_keys(struct world *w, char space)
{
    char start[2] = {space, '\0'}, end[2] = {(char)(space + 1), '\0'};
    struct store_iter *it = store_iter_create(w->store, NULL);
    size_t n = 0;
    for (store_iter_seek(it, slice_str(start)); store_iter_valid(it); store_iter_next(it)) {
        if (slice_cmp(store_iter_key(it), slice_str(end)) >= 0) {
            break;
        }
        n++;
    }
    assert_null(store_iter_close(it, NULL));
    return n;
}

/* Every entry once more over the state as it is: what a restart does to a store that lost nothing.
 */
static void again_after_a_crash(struct world *w)
{
    struct reader r;
    reader_init(&r, buf_slice(&w->log));
    while (reader_left(&r) != 0) {
        uint64_t index = read_u64(&r);
        struct slice data = read_bytes(&r);
        struct store_batch *b = store_batch_create(w->store);
        assert_null(state_apply(w->state, index, data, b, NULL, NULL));
        assert_null(store_write(w->store, b, false));
        store_batch_destroy(b);
    }
}

static void reads_above_the_watermark_do_not_change(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct world w;
        struct rng r;
        rng_seed(&r, seed);
        world_init(&w);
        uint64_t stamps[300];
        char *before[300];
        char live[10] = {0};
        for (int i = 0; i < 300; i++) {
            char op[32];
            int k = (int)rng_below(&r, 10);
            if (live[k] && rng_below(&r, 3) == 0) {
                snprintf(op, sizeof(op), "-k%d", k);
                live[k] = 0;
            } else {
                snprintf(op, sizeof(op), "k%d=%d", k, i);
                live[k] = 1;
            }
            stamps[i] = put(&w, op);
        }
        for (int i = 0; i < 300; i++) {
            before[i] = read_at(&w, stamps[i], "k", "l");
        }
        int mark = 200;
        set_watermark(&w, stamps[mark]);
        world_run(&w, pass, &w);
        assert_true(removed > 50);
        for (int i = mark; i < 300; i++) {
            assert_string_equal(read_at(&w, stamps[i], "k", "l"), before[i]);
        }
        set_watermark(&w, stamps[299]);
        world_run(&w, pass, &w);
        assert_string_equal(read_at(&w, stamps[299], "k", "l"), before[299]);
        size_t count = 0;
        for (int k = 0; k < 10; k++) {
            count += live[k] ? 1 : 0;
        }
        assert_int_equal(count_keys(&w, 'd'), count); /* tombstones too */
        assert_int_equal(count_keys(&w, 'h'), 0);
        /* An insert after that, and a read between the collected delete and it. */
        for (int k = 0; k < 10; k++) {
            if (!live[k]) {
                char op[32];
                snprintf(op, sizeof(op), "+k%d=new", k);
                put(&w, op);
            }
        }
        assert_string_equal(read_at(&w, stamps[299], "k", "l"), before[299]);
        size_t versions = count_keys(&w, 'd') + count_keys(&w, 'h');
        again_after_a_crash(&w);
        assert_int_equal(count_keys(&w, 'd') + count_keys(&w, 'h'), versions);
        assert_string_equal(read_at(&w, stamps[299], "k", "l"), before[299]);
        world_deinit(&w);
    }
}

static void a_read_below_the_watermark_is_too_old(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    uint64_t ts = put(&w, "+a=1");
    set_watermark(&w, ts + 1);
    struct txn none = {.w = &w};
    sherd__v1__handle__init(&none.handle);
    struct call c;
    call_read(&c, &none, ts, "a", "z");
    assert_non_null(c.st);
    assert_string_equal(c.st->sqlstate, "72000");
    call_free(&c);
    struct txn t = txn_new(&w, ts);
    call_write(&c, &t, "b=1", false); /* W2: a collected tombstone would hide the conflict */
    assert_string_equal(c.st->sqlstate, "40001");
    call_free(&c);
    world_deinit(&w);
}

static void a_locked_tombstone_stays_for_the_next_pass(void **state)
{
    (void)state;
    struct world w;
    world_init(&w);
    put(&w, "+a=1");
    uint64_t ts = put(&w, "-a");
    struct txn t = txn_new(&w, ++w.clock);
    write_ok(&t, "+a=2");
    set_watermark(&w, ts);
    world_run(&w, pass, &w);
    assert_int_equal(removed, 0);
    assert_int_equal(commit_one(&t, NULL), A(COMMITTED));
    assert_string_equal(read_at(&w, 0, "a", "z"), "a=2");
    assert_string_equal(read_at(&w, ts, "a", "z"), "");
    world_deinit(&w);
}

/* The watermark first comes between two deletes of a key. */
static void a_tombstone_over_a_tombstone_is_collected(void **state)
{
    struct world *w = *state;
    put(w, "+a=1 -absent");
    assert_int_equal(count_keys(w, 'd'), 2); /* An index build needs the tombstone. */
    uint64_t first = put(w, "-a"), second = put(w, "+a=2 -a");
    set_watermark(w, first);
    world_run(w, pass, w);
    set_watermark(w, second);
    world_run(w, pass, w);
    assert_int_equal(count_keys(w, 'd') + count_keys(w, 'h'), 0);
}

/* It waits at a, and meanwhile the tombstone goes that would tell it of b. */
static void a_validation_that_the_watermark_overtakes_fails(void **state)
{
    struct world *w = *state;
    for (int is_refresh = 0; is_refresh < 2; is_refresh++) {
        put(w, "a=0 b=0");
        struct txn t = txn_new(w, ++w->clock), slow = txn_new(w, ++w->clock);
        struct call waiting, c;
        assert_string_equal(read_in(&t, "a", "c"), "a=0 b=0");
        write_ok(&t, "x=1");
        uint64_t deleted = put(w, "-b");
        write_ok(&slow, "a=1");
        call_prepare(&c, &slow, 1, ++w->clock, false);
        if (is_refresh) {
            call_refresh(&waiting, &t, ++w->clock, t.seq, t.statement + 1);
        } else {
            call_prepare(&waiting, &t, 1, ++w->clock, true);
        }
        set_watermark(w, deleted);
        world_run(w, pass, w);
        assert_false(waiting.is_done);
        call_finalize(&c, &slow, 1, 0, true);
        assert_true(waiting.is_done);
        assert_int_equal(waiting.out.answer, is_refresh ? A(CHANGED) : A(NEVER));
    }
}

static void a_wipe_removes_a_range_with_its_history(void **state)
{
    (void)state;
    for (int in_one_step = 0; in_one_step < 2; in_one_step++) {
        struct world w;
        world_init(&w);
        store_set_whole_files_bytes(w.store, in_one_step ? 1 : STORE_WHOLE_FILES_NEVER);
        put(&w, "+k0=0 +k1=1 +k2=2 +k3=3");
        put(&w, "k0=0 k1=1 k2=2 k3=3");
        world_run(&w, wipe, &w);
        assert_string_equal(read_at(&w, 0, "k", "l"), "k0=0 k3=3");
        assert_int_equal(count_keys(&w, 'h'), 2);
        put(&w, "+k2=5");
        again_after_a_crash(&w);
        assert_string_equal(read_at(&w, 0, "k", "l"), "k0=0 k2=5 k3=3");
        world_deinit(&w);
    }
}

/* The right half of a split has written k2 since, and the left one applies its old wipe again. */
static size_t keys_after_split_and_crash(void)
{
    struct world w;
    world_init(&w);
    store_set_whole_files_bytes(w.store, 1);
    put(&w, "+k1=1 +k2=2");
    world_run(&w, wipe, &w);
    put(&w, "+k2=5");
    w.state->split_epoch = w.state->epoch;
    buf_put_slice(&w.state->split_end, slice_str("k2"));
    again_after_a_crash(&w);
    size_t count = count_keys(&w, 'd');
    world_deinit(&w);
    return count;
}

static void a_wipe_that_is_applied_again_ends_at_a_split(void **state)
{
    (void)state;
    assert_int_equal(keys_after_split_and_crash(), 1);
}

/* ---- pins and bases ---- */

struct pinned_pass {
    struct world *w;
    uint64_t watermark;
    const char *start, *end; /* of the pass; NULL: all */
    uint64_t *pins;          /* of the keys from "k" to "l" */
    size_t pin_count;
    struct gc_result result;
};

static Sherd__V1__KeyRange key_range(const char *start, const char *end)
{
    Sherd__V1__KeyRange range = SHERD__V1__KEY_RANGE__INIT;
    range.start = pb_bytes(slice_str(start));
    range.end = pb_bytes(slice_str(end));
    return range;
}

/* Each timestamp is a pin of its own, so that the pins overlap. */
static void pinned_pass_run(struct fiber *f, void *arg)
{
    struct pinned_pass *x = arg;
    Sherd__V1__KeyRange pinned = key_range("k", "l"), range;
    Sherd__V1__GcRequest q = SHERD__V1__GC_REQUEST__INIT;
    Sherd__V1__Pin pins[8], *list[8];
    for (size_t i = 0; i < x->pin_count; i++) {
        sherd__v1__pin__init(list[i] = &pins[i]);
        pins[i].range = &pinned;
        pins[i].n_ts = 1;
        pins[i].ts = &x->pins[i];
    }
    if (x->start != NULL) {
        range = key_range(x->start, x->end);
        q.range = &range;
    }
    q.watermark = x->watermark;
    q.pins = list;
    q.n_pins = x->pin_count;
    assert_null(gc_pass(f, x->w->part, &q, &x->result));
}

static struct gc_result collect_pinned(struct pinned_pass x)
{
    set_watermark(x.w, x.watermark);
    world_run(x.w, pinned_pass_run, &x);
    return x.result;
}

/* The shard's own versions at a timestamp, whatever the watermark; "-k" for a tombstone. */
static char *versions_at(struct world *w, uint64_t ts, bool with_tombstones)
{
    SCOPED_BUF(text);
    struct mvcc_iter it;
    bool is_paused = false;
    mvcc_iter_init(&it, (struct mvcc_view){.store = w->store, .records = w->state->pieces},
                   slice_str(""), slice_str(""), ts, false, with_tombstones);
    for (assert_null(mvcc_iter_next(&it, UINT64_MAX, &is_paused)); it.is_valid;
         assert_null(mvcc_iter_next(&it, UINT64_MAX, &is_paused))) {
        buf_printf(&text, "%s%.*s", it.version.is_tombstone ? "-" : "", (int)it.key.len,
                   (const char *)it.key.data);
        buf_printf(&text, it.version.is_tombstone ? " " : "=%llx ",
                   (unsigned long long)keymap_hash(it.version.row));
    }
    assert_null(mvcc_iter_close(&it, NULL));
    return arena_strndup(w->arena, text.data, text.len);
}

/* Whether all pins read the same throughout. Some transactions are large, and some rows long. */
static bool pins_keep_their_rows(uint64_t seed)
{
    enum { PINS = 4, KEYS = 6 };
    struct world w;
    struct rng r;
    uint64_t pins[PINS], behind = 0;
    char *rows[PINS];
    size_t count = 0;
    bool is_same = true;
    rng_seed(&r, seed);
    world_init(&w);
    for (int i = 0; i < 200 && is_same; i++) {
        char op[80];
        int k = (int)rng_below(&r, KEYS);
        w.env.piece_bytes = rng_below(&r, 3) == 0 ? 1 : 0;
        snprintf(op, sizeof(op), rng_below(&r, 3) == 0 ? "k%d=%d -k%d" : "k%d=%020d j%d=0", k, i, k);
        struct txn t = txn_new(&w, ++w.clock);
        write_ok(&t, op);
        if (rng_below(&r, 8) == 0) { /* a new pin, perhaps in place of an old one */
            size_t at = count < PINS ? count++ : rng_below(&r, PINS);
            pins[at] = ++w.clock;
            rows[at] = strstr(versions_at(&w, pins[at], false), "k");
        }
        assert_int_equal(commit_one(&t, NULL), A(COMMITTED));
        if (rng_below(&r, 5) == 0) {
            collect_pinned((struct pinned_pass){&w, rng_below(&r, 2) == 0 ? behind : w.clock,
                                                .pins = pins, .pin_count = count});
            behind = w.clock;
        }
        for (size_t p = 0; p < count; p++) {
            char *now = strstr(versions_at(&w, pins[p], false), "k");
            is_same &= strcmp(now != NULL ? now : "", rows[p] != NULL ? rows[p] : "") == 0;
        }
    }
    if (is_same) {
        struct pinned_pass last = {&w, w.clock, .pins = pins, .pin_count = count};
        collect_pinned(last);
        assert_in_range(count_keys(&w, 'h'), 1, KEYS * PINS);
        uint64_t index = w.index;
        world_run(&w, pinned_pass_run, &last);
        assert_int_equal(w.index, index); /* What is kept causes no further entries. */
        w.env.piece_bytes = 0;
        put(&w, "k0=0 k1=0 k2=0 k3=0 k4=0 k5=0");
        put(&w, "-k0 -k1 -k2 -k3 -k4 -k5");
        put(&w, "-j0 -j1 -j2 -j3 -j4 -j5");
        collect_pinned((struct pinned_pass){.w = &w, .watermark = w.clock});
        assert_int_equal(count_keys(&w, 'd') + count_keys(&w, 'h') + count_keys(&w, 'b'), 0);
        assert_null(w.state->pieces);
    }
    world_deinit(&w);
    return is_same;
}

static void a_pin_reads_the_same_until_it_goes(void **state)
{
    (void)state;
    enum { SEEDS = 6 };
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        assert_true(pins_keep_their_rows(seed));
    }
}

/* G2: a later request, or a wipe, has raised the shard's watermark past a pin that this one lacks. */
static void a_pass_keeps_to_its_own_watermark_and_range(void **state)
{
    struct world *w = *state;
    uint64_t first = put(w, "a=1 k=1 z=1");
    char *before = versions_at(w, first, true);
    put(w, "a=2 k=2 z=2");
    set_watermark(w, w->clock);
    assert_int_equal(collect_pinned((struct pinned_pass){.w = w, .watermark = first}).removed_keys, 0);
    assert_string_equal(versions_at(w, first, true), before);
    struct pinned_pass middle = {.w = w, .watermark = w->clock, .start = "b", .end = "y"};
    assert_int_equal(collect_pinned(middle).removed_versions, 1);
    assert_int_equal(count_keys(w, 'h'), 2);
}

/* G4: the pins of the other keys are not known. */
static void a_record_of_pieces_stays_for_keys_outside_of_the_pass(void **state)
{
    struct world *w = *state;
    w->env.piece_bytes = 1;
    put(w, "+k=1 +m=1");
    collect_pinned((struct pinned_pass){.w = w, .watermark = w->clock, .start = "a", .end = "l"});
    collect_pinned((struct pinned_pass){.w = w, .watermark = w->clock, .start = "l", .end = "z"});
    assert_non_null(w->state->pieces);
    collect_pinned((struct pinned_pass){.w = w, .watermark = w->clock, .start = "a", .end = "z"});
    assert_null(w->state->pieces);
}

/* The index whose keys begin with "kkkkkkkk". */
static void set_base(struct fiber *f, void *arg)
{
    Sherd__V1__IndexPlace index = SHERD__V1__INDEX_PLACE__INIT;
    Sherd__V1__Layer layer = SHERD__V1__LAYER__INIT, *layers[] = {&layer};
    Sherd__V1__Base base = SHERD__V1__BASE__INIT, *bases[] = {&base};
    Sherd__V1__SetBasesRequest q = SHERD__V1__SET_BASES_REQUEST__INIT;
    Sherd__V1__KeyRange all = key_range("", "");
    index.table_id = index.index_id = get_u32((const uint8_t *)"kkkk");
    base.index = layer.index = &index;
    layer.ts = base.n_layers = q.n_bases = 1;
    base.layers = layers;
    q.bases = bases;
    q.range = &all;
    assert_null(bases_set(f, ((struct world *)arg)->part, &q));
}

static void tombstones_over_a_base_stay(void **state)
{
    struct world *w = *state;
    put(w, "kkkkkkkk1=1 kkkkkkkk2=1 z=1");
    uint64_t deleted = put(w, "-kkkkkkkk1 -kkkkkkkk2 -z");
    put(w, "kkkkkkkk2=2");
    world_run(w, set_base, w);
    collect_pinned((struct pinned_pass){.w = w, .watermark = deleted});
    assert_string_equal(versions_at(w, deleted, true), "-kkkkkkkk1 -kkkkkkkk2 ");
    collect_pinned((struct pinned_pass){w, w->clock, .pins = &deleted, .pin_count = 1});
    assert_string_equal(versions_at(w, deleted, true), "-kkkkkkkk1 -kkkkkkkk2 ");
    collect_pinned((struct pinned_pass){.w = w, .watermark = w->clock});
    assert_string_equal(versions_at(w, deleted, true), "-kkkkkkkk1 ");
    assert_int_equal(count_keys(w, 'h'), 0);
}

static void wipe_several(struct fiber *f, void *arg)
{
    const struct key_span ranges[] = {{.start = slice_str("a"), .end = slice_str("b")},
                                      {.start = slice_str("kkkkkkkk2"), .end = slice_str("l")}};
    assert_null(gc_wipe(f, ((struct world *)arg)->part, ranges, 2, 0));
}

static void a_wipe_deletes_bases_first_and_small_ranges_together(void **state)
{
    struct world *w = *state;
    put(w, "a=1 b=1 kkkkkkkk2=1");
    put(w, "a=2");
    world_run(w, set_base, w);
    w->hold = true;
    world_start(w, wipe_several, w);
    assert_int_equal(world_apply(w), 1);
    assert_null(w->state->bases);
    assert_int_equal(count_keys(w, 'd'), 3);
    world_settle(w);
    assert_int_equal(world_apply(w), 1);
    world_settle(w);
    assert_int_equal(count_keys(w, 'd') + count_keys(w, 'h'), 1);
    again_after_a_crash(w);
    assert_null(w->state->bases);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_above_the_watermark_do_not_change),
        cmocka_unit_test(a_read_below_the_watermark_is_too_old),
        cmocka_unit_test(a_locked_tombstone_stays_for_the_next_pass),
        WORLD_TEST(a_tombstone_over_a_tombstone_is_collected),
        WORLD_TEST(a_validation_that_the_watermark_overtakes_fails),
        cmocka_unit_test(a_wipe_removes_a_range_with_its_history),
        cmocka_unit_test(a_wipe_that_is_applied_again_ends_at_a_split),
        cmocka_unit_test(a_pin_reads_the_same_until_it_goes),
        WORLD_TEST(a_pass_keeps_to_its_own_watermark_and_range),
        WORLD_TEST(a_record_of_pieces_stays_for_keys_outside_of_the_pass),
        WORLD_TEST(tombstones_over_a_base_stay),
        WORLD_TEST(a_wipe_deletes_bases_first_and_small_ranges_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

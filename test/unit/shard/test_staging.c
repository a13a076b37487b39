/*
 * Commits larger than a log entry: staged in parts, decided by one entry, merged part by part. The
 * leader may go at any of these moments.
 */
#include "cmocka_all.h"

#include "part_world.h"

#include <stdio.h>

static size_t count_parts(struct world *w)
{
    struct buf prefix = {0};
    state_key(&prefix, 2, 'T');
    struct store_iter *it = store_iter_create(w->store, NULL);
    size_t n = 0;
    for (store_iter_seek(it, buf_slice(&prefix));
         store_iter_valid(it) && slice_has_prefix(store_iter_key(it), buf_slice(&prefix));
         store_iter_next(it)) {
        n++;
    }
    assert_null(store_iter_close(it, NULL));
    buf_deinit(&prefix);
    return n;
}

/* *out_open: commits that were decided when their leader went, and ended by the next. */
static void commit_in_parts(struct world *w, int *out_open)
{
    put(w, "a=0 b=0 c=0 d=0");
    part_stage_bytes = 1;
    for (int keep = 0; keep <= 12; keep++) { /* how many of its entries get into the log */
        struct txn t = txn_new(w, ++w->clock);
        char ops[64];
        snprintf(ops, sizeof(ops), "a=%d b=%d c=%d d=%d", keep + 1, keep + 1, keep + 1, keep + 1);
        write_ok(&t, ops);
        char *before = read_at(w, ++w->clock, "a", "z");
        w->hold = true;
        struct call c, q;
        call_prepare(&c, &t, 1, 0, true);
        for (int i = 0; i < keep && !c.is_done; i++) {
            world_apply(w);
        }
        w->hold = false;
        bool is_done = c.is_done;
        uint64_t committed = c.out.commit;
        world_next_term(w, false);
        call_query(&q, &t, 1);
        assert_true(q.out.answer == A(COMMITTED) || (!is_done && q.out.answer == A(NEVER)));
        if (q.out.answer == A(COMMITTED) && !is_done) {
            committed = q.out.commit;
            is_done = true;
            ++*out_open;
        }
        char after[64];
        snprintf(after, sizeof(after), "a=%d b=%d c=%d d=%d", keep + 1, keep + 1, keep + 1,
                 keep + 1);
        assert_string_equal(read_at(w, ++w->clock, "a", "z"), is_done ? after : before);
        if (is_done) {
            assert_string_equal(read_at(w, committed - 1, "a", "z"), before);
        }
        world_settle(w);
        assert_int_equal(count_parts(w), 0); /* what was left is deleted by the next leader */
        call_free(&c);
    }
    part_stage_bytes = SHARD_PART_BYTES;
}

static void a_commit_in_parts_is_all_there_or_not_at_all(void **state)
{
    struct world *w = *state;
    int open = 0;
    commit_in_parts(w, &open);
    assert_true(open > 1); /* merged in several entries */
    open = 0;
    version_init(&w->version); /* an old leader may follow: all in one */
    commit_in_parts(w, &open);
    assert_int_equal(open, 0);
}

static void a_reader_meets_no_half_of_a_commit_in_parts(void **state)
{
    struct world *w = *state;
    put(w, "+a=0 +b=0 +c=0 +d=0");
    struct txn t = txn_new(w, ++w->clock), none = {.w = w};
    sherd__v1__handle__init(&none.handle);
    write_ok(&t, "a=1 b=1 c=1 d=1");
    part_stage_bytes = 1;
    w->hold = true;
    struct call c, old, now;
    uint64_t before = w->clock;
    call_prepare(&c, &t, 1, 0, true);
    call_read(&now, &none, ++w->clock + 100, "a", "z");
    for (int i = 0; !c.is_done; i++) {
        assert_true(i < 20);
        assert_false(now.is_done); /* it waits, however much is merged */
        call_read(&old, &none, before, "a", "z");
        assert_true(old.is_done && old.st == NULL);
        assert_string_equal(rows_text(w, &old), "a=0 b=0 c=0 d=0");
        call_free(&old);
        world_apply(w);
    }
    world_settle(w);
    assert_true(now.is_done && now.st == NULL);
    assert_string_equal(rows_text(w, &now), "a=1 b=1 c=1 d=1");
    call_free(&c);
    call_free(&now);
    w->hold = false;
    part_stage_bytes = SHARD_PART_BYTES;
}

/* Applies the log anew from its entry `from` on, one batch an entry or one for all, and returns the
 * number of operations. */
static size_t apply_again(struct world *w, int from, bool in_one)
{
    struct reader r;
    struct store_batch *b = store_batch_create(w->store);
    size_t count = 0;
    reader_init(&r, buf_slice(&w->log));
    for (int i = 0; reader_left(&r) != 0; i++) {
        uint64_t index = read_u64(&r);
        struct slice data = read_bytes(&r);
        if (i < from) {
            continue;
        }
        assert_null(state_apply(w->state, index, data, b, NULL, NULL));
        if (!in_one || reader_left(&r) == 0) {
            count += store_batch_count(b);
            assert_null(store_write(w->store, b, false));
            store_batch_clear(b);
        }
    }
    store_batch_destroy(b);
    return count;
}

static void parts_applied_again_give_the_same(void **state)
{
    struct world *w = *state;
    part_stage_bytes = 1;
    put(w, "+a=0 +b=0");
    put(w, "a=1 b=1");
    put(w, "a=2");
    part_stage_bytes = SHARD_PART_BYTES;
    for (int from = 0; from < 6; from++) { /* from any checkpoint on */
        size_t alone = apply_again(w, from, false);
        assert_string_equal(read_at(w, 0, "a", "z"), "a=2 b=1");
        assert_int_equal(count_parts(w), 0);
        assert_int_equal(apply_again(w, from, true), alone); /* no part is merged twice */
        assert_string_equal(read_at(w, 0, "a", "z"), "a=2 b=1");
        assert_int_equal(count_parts(w), 0);
    }
}

static void the_next_leader_merges_no_part_again(void **state)
{
    struct world *w = *state;
    int open = 0;
    commit_in_parts(w, &open);
    size_t alone = apply_again(w, 0, false);
    assert_int_equal(apply_again(w, 0, true), alone);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_commit_in_parts_is_all_there_or_not_at_all),
        WORLD_TEST(a_reader_meets_no_half_of_a_commit_in_parts),
        WORLD_TEST(parts_applied_again_give_the_same),
        WORLD_TEST(the_next_leader_merges_no_part_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

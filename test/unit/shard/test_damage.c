/*
 * Rows that the store cannot read: an iterator passes over them and is valid again behind. Whatever
 * is concluded from a walk must fail then, not leave them out: pages, changes, verdicts,
 * collection.
 */
#include "cmocka_all.h"

#include "part_world.h"
#include "storage/gc.h"
#include "simulated/mem_disk.h"

#include <stdio.h>

/* k0=0 ... k9=9, of which k3 cannot be read. */
static void damage_one(struct world *w)
{
    for (int i = 0; i < 10; i++) {
        char op[32];
        snprintf(op, sizeof(op), "+k%d=%d", i, i);
        put(w, op);
    }
    mem_disk_fail_reads(w->disk, slice_str("dk3"));
}

static void assert_unread(struct call *c)
{
    assert_true(c->is_done);
    assert_true(status_is(c->st, STATUS_IO));
    call_free(c);
}

static void a_page_without_a_row_that_is_there_is_an_error(void **state)
{
    struct world *w = *state;
    damage_one(w);
    struct txn none = {.w = w};
    sherd__v1__handle__init(&none.handle);
    struct call c;
    call_read(&c, &none, 0, "k0", "k9");
    assert_unread(&c);
    call_read(&c, &none, 0, "k3", "k4");
    assert_unread(&c);
    assert_string_equal(read_at(w, 0, "k4", "k6"), "k4=4 k5=5");
    mem_disk_fail_reads(w->disk, slice_str(""));
    assert_string_equal(read_at(w, 0, "k2", "k5"), "k2=2 k3=3 k4=4");
}

static void an_older_version_does_not_stand_in_for_one_that_is_damaged(void **state)
{
    struct world *w = *state;
    put(w, "+a=1 +b=1");
    put(w, "a=2");
    uint64_t ts = put(w, "a=3");
    put(w, "a=4");
    struct buf key = {0};
    mvcc_history_key(&key, slice_str("a"), ts);
    mem_disk_fail_reads(w->disk, buf_slice(&key));
    struct txn none = {.w = w};
    sherd__v1__handle__init(&none.handle);
    struct call c;
    call_read(&c, &none, ts, "a", "z");
    assert_unread(&c);
    call_read(&c, &none, ts, "a", "");
    assert_unread(&c);
    assert_string_equal(read_at(w, ts - 1, "a", "z"), "a=2 b=1");
    buf_deinit(&key);
}

static void a_delete_that_misses_a_row_writes_nothing(void **state)
{
    struct world *w = *state;
    damage_one(w);
    uint64_t index = w->index;
    struct txn t = txn_new(w, 0);
    struct call c;
    call_change(&c, &t, "k0", "k9", NULL, NULL, true);
    assert_unread(&c);
    assert_int_equal(w->index, index);
    mem_disk_fail_reads(w->disk, slice_str(""));
    assert_string_equal(read_at(w, 0, "k0", "k5"), "k0=0 k1=1 k2=2 k3=3 k4=4");
}

static void a_reference_that_cannot_be_read_is_not_absent(void **state)
{
    struct world *w = *state;
    damage_one(w);
    struct txn t = txn_new(w, ++w->clock);
    struct call c;
    call_write(&c, &t, "~k3..k4", false);
    assert_unread(&c);
}

static void a_change_that_cannot_be_read_is_not_no_change(void **state)
{
    struct world *w = *state;
    put(w, "+k1=1");
    struct txn t = txn_new(w, ++w->clock);
    assert_string_equal(read_in(&t, "k0", "k9"), "k1=1");
    write_ok(&t, "x=1");
    put(w, "+k3=3");
    mem_disk_fail_reads(w->disk, slice_str("dk3"));
    struct call c;
    call_prepare(&c, &t, 1, 0, true);
    assert_unread(&c);
    mem_disk_fail_reads(w->disk, slice_str(""));
    assert_string_equal(read_at(w, 0, "x", "y"), "");
}

static struct status *ended;

static void collect(struct fiber *f, void *arg)
{
    ended = world_collect(f, arg, NULL);
}

static void wipe(struct fiber *f, void *arg)
{
    struct key_span range = {.start = slice_str("k0"), .end = slice_str("k9")};
    ended = gc_wipe(f, ((struct world *)arg)->part, &range, 1, 0);
}

static void collecting_and_wiping_stop_before_what_they_cannot_read(void **state)
{
    struct world *w = *state;
    damage_one(w);
    uint64_t index = w->index;
    world_run(w, wipe, w);
    assert_true(status_is(ended, STATUS_IO));
    status_free(ended);
    assert_int_equal(w->index, index);
    put(w, "k5=6");
    w->state->watermark = w->clock;
    index = w->index;
    mem_disk_fail_reads(w->disk, slice_str("hk5"));
    world_run(w, collect, w);
    assert_true(status_is(ended, STATUS_IO));
    status_free(ended);
    assert_int_equal(w->index, index);
}

static void a_border_is_not_judged_by_half_of_the_rows(void **state)
{
    struct world *w = *state;
    char op[2048];
    for (int i = 0; i < 100; i++) {
        int n = snprintf(op, sizeof(op), "+k%03d=", i);
        memset(op + n, 'x', 1000);
        op[n + 1000] = '\0';
        put(w, op);
    }
    struct replica r = {.state = w->state};
    Sherd__V1__SplitPointReply reply = SHERD__V1__SPLIT_POINT_REPLY__INIT;
    assert_null(split_point(&r, w->arena, &reply));
    assert_true(reply.key.len != 0);
    mem_disk_fail_reads(w->disk, slice_str("dk000"));
    struct status *st = split_point(&r, w->arena, &reply);
    assert_true(status_is(st, STATUS_IO));
    status_free(st);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_page_without_a_row_that_is_there_is_an_error),
        WORLD_TEST(an_older_version_does_not_stand_in_for_one_that_is_damaged),
        WORLD_TEST(a_delete_that_misses_a_row_writes_nothing),
        WORLD_TEST(a_reference_that_cannot_be_read_is_not_absent),
        WORLD_TEST(a_change_that_cannot_be_read_is_not_no_change),
        WORLD_TEST(collecting_and_wiping_stop_before_what_they_cannot_read),
        WORLD_TEST(a_border_is_not_judged_by_half_of_the_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

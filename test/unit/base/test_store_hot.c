/* Hot ranges beside the store that they copy, under random writes. */
#include "base/rng.h"
#include "base/store_hot.h"
#include "cmocka_all.h"
#include "simulated/mem_disk.h"

enum { KEYS = 3000, BYTES_MAX = 100000 };

static struct slice key_of(uint8_t bytes[4], uint64_t n)
{
    set_u32(bytes, (uint32_t)n);
    return slice_make(bytes, 4);
}

static void write_some(struct store *s, struct rng *rng, uint64_t near)
{
    static uint8_t value[5000];
    struct store_batch *b = store_batch_create(s);
    for (int i = 0; i < 4; i++) {
        uint8_t bytes[4];
        struct slice key = key_of(bytes, near + rng_next(rng) % 20);
        uint64_t kind = rng_next(rng) % 3000;
        set_u64(value, rng_next(rng));
        if (kind < 1000) {
            store_batch_delete(b, key);
        } else {
            store_batch_put(b, key, slice_make(value, kind == 1000 ? sizeof(value) : kind % 90));
        }
    }
    assert_null(store_write(s, b, false));
    store_batch_destroy(b);
}

static bool is_within(const struct store_iter *it, struct slice start, struct slice end)
{
    return store_iter_valid(it) && slice_cmp(store_iter_key(it), start) >= 0 &&
           slice_cmp(store_iter_key(it), end) < 0;
}

static void assert_same_walk(struct store_iter *both[2], struct slice start, struct slice end,
                             bool is_reverse)
{
    for (int i = 0; i < 2; i++) {
        (is_reverse ? store_iter_seek_prev : store_iter_seek)(both[i], is_reverse ? end : start);
    }
    while (is_within(both[0], start, end)) {
        assert_true(store_iter_valid(both[1]));
        assert_true(slice_eq(store_iter_key(both[0]), store_iter_key(both[1])));
        assert_true(slice_eq(store_iter_value(both[0]), store_iter_value(both[1])));
        for (int i = 0; i < 2; i++) {
            (is_reverse ? store_iter_prev : store_iter_next)(both[i]);
        }
    }
    assert_false(is_within(both[1], start, end));
}

static void assert_same_value(struct store *s, struct slice key)
{
    struct store_snapshot *snap = store_snapshot_create(s);
    struct buf hot = {0}, stored = {0};
    bool is_hot = false, is_stored = false;
    assert_null(store_get(s, NULL, key, &hot, &is_hot));
    assert_null(store_get(s, snap, key, &stored, &is_stored));
    assert_int_equal(is_hot, is_stored);
    assert_true(slice_eq(buf_slice(&hot), buf_slice(&stored)));
    buf_deinit(&hot);
    buf_deinit(&stored);
    store_snapshot_destroy(s, snap);
}

/* Ranges overlap, are pushed out, outgrow their bounds, and are written under an open iterator. */
static void test_hot_ranges_show_what_the_store_has(void **state)
{
    (void)state;
    struct mem_disk *disk = mem_disk_create(1);
    struct store *s;
    assert_null(store_mem_open(disk, "state", &s));
    store_hot_enable(s, BYTES_MAX, 2);
    struct rng rng;
    rng_seed(&rng, 7);
    int hits = 0;
    for (int round = 0; round < 10000; round++) {
        uint8_t low[4], high[4];
        uint64_t first = rng_next(&rng) % KEYS;
        struct slice start = key_of(low, first);
        struct slice end = key_of(high, first + rng_next(&rng) % (round % 100 == 0 ? 1500 : 60));
        write_some(s, &rng, first);
        assert_same_value(s, start);
        struct store_iter *both[2] = {store_iter_create(s, NULL), store_hot_iter(s, start, end)};
        if (round % 10 == 1) {
            write_some(s, &rng, first);
        }
        if (both[1] != NULL) {
            hits++;
            assert_same_walk(both, start, end, false);
            assert_same_walk(both, start, end, true);
        }
        store_hot_offer(s, start, end);
        assert_null(store_iter_close(both[0], store_iter_close(both[1], NULL)));
        assert_in_range(store_hot_bytes(s), 0, BYTES_MAX);
    }
    assert_in_range(hits, 1000, 9000);
    store_close(s);
    mem_disk_destroy(disk);
}

/* What could not be read is not kept, and after a write of unknown fate nothing is. */
static void test_failures_leave_no_range(void **state)
{
    (void)state;
    struct mem_disk *disk = mem_disk_create(1);
    struct store *s;
    assert_null(store_mem_open(disk, "state", &s));
    store_hot_enable(s, BYTES_MAX, 1);
    struct store_batch *b = store_batch_create(s);
    store_batch_put(b, slice_str("k"), slice_str("v"));
    assert_null(store_write(s, b, false));
    mem_disk_fail_reads(disk, slice_str("k"));
    store_hot_offer(s, slice_str("a"), slice_str("z"));
    assert_int_equal(store_hot_bytes(s), 0);
    mem_disk_fail_reads(disk, slice_str(""));
    store_hot_offer(s, slice_str("a"), slice_str("z"));
    assert_int_not_equal(store_hot_bytes(s), 0);
    mem_disk_fail_writes(disk, STATUS_IO);
    assert_true(status_consume(store_write(s, b, false)));
    assert_int_equal(store_hot_bytes(s), 0);
    store_batch_destroy(b);
    store_close(s);
    mem_disk_destroy(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hot_ranges_show_what_the_store_has),
        cmocka_unit_test(test_failures_leave_no_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Which sequences of syncs make a disk slow, stalled and good again. */
#include "files/disk_judge.h"

#include "cmocka_all.h"

enum { ELECTION_MS = 500, TICK_MS = 100 };

struct disk {
    struct disk_judge judge;
    uint64_t now_ms;
    bool was_bad;
};

static struct disk disk_new(void)
{
    return (struct disk){.judge = {.election_ms = ELECTION_MS}, .now_ms = 1};
}

static void run_sync(struct disk *d, uint64_t ms, size_t bytes)
{
    struct disk_wait w = {.began_ms = d->now_ms, .bytes = bytes};
    while (d->now_ms < w.began_ms + ms) {
        if (++d->now_ms % TICK_MS == 0) {
            disk_judge_tick(&d->judge, &w, d->now_ms);
            d->was_bad |= d->judge.state != DISK_GOOD;
        }
    }
    (void)disk_judge_sync(&d->judge, &w, d->now_ms);
}

/* Returns how long it has taken. */
static uint64_t run_until(struct disk *d, uint64_t sync_ms, enum disk_state state)
{
    uint64_t began_ms = d->now_ms;
    while (d->judge.state != state) {
        assert_true(d->now_ms - began_ms < 1000000);
        run_sync(d, sync_ms, 0);
    }
    return d->now_ms - began_ms;
}

static void a_busy_disk_stays_good(void **state)
{
    (void)state;
    struct disk d = disk_new();
    for (int round = 0; round < 100; round++) {
        run_sync(&d, 900, 0);
        run_sync(&d, 1500, 32 << 20);
        for (int i = 0; i < 10; i++) {
            run_sync(&d, 90, 0);
        }
    }
    assert_false(d.was_bad);
}

static void a_slow_disk_is_found_within_seconds(void **state)
{
    (void)state;
    for (uint64_t sync_ms = 120; sync_ms < 1000; sync_ms += 70) {
        struct disk d = disk_new();
        assert_in_range(run_until(&d, sync_ms, DISK_SLOW), 2000, 5000);
        for (int i = 0; i < 100; i++) {
            run_sync(&d, sync_ms, 0);
            assert_int_equal(d.judge.state, DISK_SLOW);
        }
        assert_true(disk_judge_health(&d.judge, d.now_ms).fast_ago_ms == UINT64_MAX);
    }
}

static void each_relapse_doubles_the_time_of_recovery(void **state)
{
    (void)state;
    static const uint64_t expected_s[] = {10, 20, 40, 80, 160, 160};
    struct disk d = disk_new();
    for (size_t i = 0; i < sizeof(expected_s) / sizeof(*expected_s); i++) {
        run_sync(&d, 1200, 0);
        assert_int_equal(d.judge.state, DISK_STALLED);
        assert_int_equal(run_until(&d, 5, DISK_GOOD) / 1000, expected_s[i]);
    }
    for (int i = 0; i < 20000; i++) {
        run_sync(&d, 50, 0);
    }
    run_sync(&d, 1200, 0);
    assert_int_equal(run_until(&d, 5, DISK_GOOD) / 1000, expected_s[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_busy_disk_stays_good),
        cmocka_unit_test(a_slow_disk_is_found_within_seconds),
        cmocka_unit_test(each_relapse_doubles_the_time_of_recovery),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Background work shares a quarter of the disk. */
#include "base/disk/budget.h"

#include "cmocka_all.h"

#define SECOND_NS UINT64_C(1000000000)

static void users_share_one_rate_and_idle_time_is_not_saved_up(void **state)
{
    (void)state;
    enum { USERS = 3, STEP_BYTES = 500000 };
    const uint64_t begin_ns = 1000 * SECOND_NS;
    uint64_t due_ns[USERS] = {begin_ns, begin_ns, begin_ns}, bytes[USERS] = {0};
    assert_int_equal(disk_budget_charge(1, UINT32_MAX), 0);
    disk_budget_set(120);
    for (int user = 0; due_ns[user] < begin_ns + (10 * SECOND_NS); user = (user + 1) % USERS) {
        due_ns[user] += disk_budget_charge(due_ns[user], STEP_BYTES);
        bytes[user] += STEP_BYTES;
    }
    for (int user = 0; user < USERS; user++) {
        assert_in_range(bytes[user], 99000000, 102000000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(users_share_one_rate_and_idle_time_is_not_saved_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

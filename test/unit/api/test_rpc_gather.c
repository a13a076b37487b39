/* Who waits for company, and who never does. */
#include "rpc_gather.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* So many clients read in step, long enough to be known. */
static void read_in_step(struct rpc_gather *g, uint32_t clients)
{
    for (int round = 0; round < 500; round++) {
        uint32_t last = 0;
        for (uint32_t i = 0; i < clients; i++) {
            last = rpc_gather_begin(g);
        }
        rpc_gather_sent(g);
        for (uint32_t i = clients; i-- > 0;) {
            rpc_gather_answered(g, last - i);
        }
    }
}

static int size_of_envelope(struct rpc_gather g, uint64_t now_ns)
{
    int size = 0;
    do {
        rpc_gather_begin(&g);
    } while (++size < 1000 && rpc_gather_waits(&g, now_ns));
    return size;
}

static void a_few_clients_never_wait_even_beside_blocked_reads(void **state)
{
    (void)state;
    struct rpc_gather g = {0};
    for (int i = 0; i < 100; i++) {
        rpc_gather_begin(&g);
    }
    read_in_step(&g, 4);
    assert_int_equal(size_of_envelope(g, 0), 1);
    rpc_gather_answered(&g, 1);
    assert_int_equal(size_of_envelope(g, 0), 1);
}

static void a_crowd_waits_for_a_part_of_itself(void **state)
{
    (void)state;
    struct rpc_gather g = {.begun = UINT32_MAX - 15990};
    read_in_step(&g, 32);
    assert_in_range(size_of_envelope(g, 0), 8, 11);
    read_in_step(&g, 1);
    assert_int_equal(size_of_envelope(g, 0), 1);
}

static void only_a_crowd_leaves_before_the_end_of_the_turn(void **state)
{
    (void)state;
    for (uint32_t clients = 1; clients <= 32; clients *= 32) {
        struct rpc_gather g = {0};
        read_in_step(&g, clients);
        assert_false(rpc_gather_is_full(&g));
        for (int i = 0; i < 16; i++) {
            rpc_gather_begin(&g);
        }
        assert_int_equal(rpc_gather_is_full(&g), clients == 32);
    }
}

static void a_wait_in_vain_is_not_repeated_soon(void **state)
{
    (void)state;
    struct rpc_gather g = {0};
    read_in_step(&g, 32);
    rpc_gather_late(&g, 0);
    assert_int_equal(size_of_envelope(g, 5ull * RPC_GATHER_NS), 1);
    assert_true(size_of_envelope(g, 100ull * RPC_GATHER_NS) > 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_few_clients_never_wait_even_beside_blocked_reads),
        cmocka_unit_test(a_crowd_waits_for_a_part_of_itself),
        cmocka_unit_test(only_a_crowd_leaves_before_the_end_of_the_turn),
        cmocka_unit_test(a_wait_in_vain_is_not_repeated_soon),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What sampled requests say about splitting a shard, and how well sampling estimates CPU time. */
#include "placement/load_samples.h"

#include "base/cpu.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { KEY_BYTES = 12 };

static struct slice key_of(uint8_t bytes[KEY_BYTES], uint32_t index, uint32_t number)
{
    set_u32(bytes, 20000);
    set_u32(bytes + 4, index);
    set_u32(bytes + 8, number);
    return slice_make(bytes, KEY_BYTES);
}

static void add(struct load_samples *s, uint32_t index, uint32_t number, uint32_t low,
                uint32_t high)
{
    uint8_t bytes[3][KEY_BYTES];
    load_samples_add(s, &(struct load_request){.key = key_of(bytes[0], index, number),
                                               .low = key_of(bytes[1], index, low),
                                               .high = key_of(bytes[2], index, high),
                                               .is_point = true,
                                               .is_write = true});
}

static void add_point(struct load_samples *s, uint32_t index, uint32_t number)
{
    add(s, index, number, number, number);
}

/* The numbers below 1000, in an order that jumps about. */
static uint32_t scattered(uint32_t i)
{
    return i * 617 % 1000;
}

static uint32_t number_of(struct slice key)
{
    assert_int_equal(key.len, KEY_BYTES);
    return get_u32(key.data + 8);
}

static void an_even_load_is_halved(void **state)
{
    (void)state;
    struct slice hot;
    struct load_samples *s = load_samples_create();
    for (uint32_t i = 0; i < 3 * LOAD_SAMPLES_MAX; i++) {
        assert_true(i >= LOAD_SAMPLES_MIN - 1 || load_samples_border(s).key.len == 0);
        add_point(s, 1, scattered(i));
    }
    assert_in_range(number_of(load_samples_border(s).key), 450, 550);
    assert_int_equal(load_samples_border(s).cut_percent, 0);
    assert_int_equal(load_samples_hot_spot(s, &hot), SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_NONE);
    load_samples_destroy(s);
}

/* Each transaction stays on one side of 400. Then all of them span the whole shard. */
static void the_border_spares_transactions(void **state)
{
    (void)state;
    struct load_samples *s = load_samples_create();
    add_point(s, 1, 400);
    for (uint32_t i = 1; i < LOAD_SAMPLES_MAX; i++) {
        bool is_low = scattered(i) < 400;
        add(s, 1, scattered(i), is_low ? 0 : 400, is_low ? 399 : 999);
    }
    assert_int_equal(number_of(load_samples_border(s).key), 400);
    assert_int_equal(load_samples_border(s).cut_percent, 0);
    for (uint32_t i = 0; i < LOAD_SAMPLES_MAX; i++) {
        add(s, 1, scattered(i), 0, 999);
    }
    assert_int_equal(load_samples_border(s).cut_percent, 100);
    load_samples_destroy(s);
}

static void one_row_has_no_border(void **state)
{
    (void)state;
    struct slice hot;
    struct load_samples *s = load_samples_create();
    for (uint32_t i = 0; i < LOAD_SAMPLES_MAX; i++) {
        add_point(s, 1, i % 8 == 0 ? scattered(i) : 500);
    }
    assert_int_equal(load_samples_border(s).key.len, 0);
    assert_int_equal(load_samples_hot_spot(s, &hot), SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_ROW);
    assert_int_equal(number_of(hot), 500);
    load_samples_destroy(s);
}

static void rising_and_falling_keys_have_no_border(void **state)
{
    (void)state;
    struct slice hot;
    struct load_samples *s = load_samples_create();
    for (uint32_t falls = 0; falls < 2; falls++) {
        for (uint32_t i = 0; i < LOAD_SAMPLES_MAX; i++) {
            add_point(s, 1, falls ? 1000 - i : i);
        }
        assert_int_equal(load_samples_border(s).key.len, 0);
        assert_int_equal(load_samples_hot_spot(s, &hot),
                         SHERD__V1__HOT_SPOT_KIND__HOT_SPOT_RISING_KEY);
    }
    for (uint32_t i = 0; i < LOAD_SAMPLES_MAX; i++) { /* Two such indexes can be parted. */
        add_point(s, 1 + i % 2, i);
    }
    assert_int_equal(get_u32(load_samples_border(s).key.data + 4), 2);
    load_samples_destroy(s);
}

/* Cheap requests with a dearer one in each round of eight, which a fixed stride could miss. */
static void few_timings_estimate_all(void **state)
{
    (void)state;
    enum { ROUNDS = 20000 };
    struct cpu_sampler s = {0};
    uint32_t timed = 0;
    for (uint32_t i = 0; i < 8 * ROUNDS; i++) {
        uint32_t weight = cpu_sampler_draw(&s);
        if (weight != 0) {
            cpu_sampler_add(&s, weight, i % 8 == 0 ? 13000 : 1000);
            timed++;
        }
    }
    assert_in_range(timed, 1, 8 * ROUNDS / 25);
    assert_in_range(cpu_sampler_take(&s) / ROUNDS, 18500, 21500);
    assert_int_equal(cpu_sampler_take(&s), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_even_load_is_halved),
        cmocka_unit_test(the_border_spares_transactions),
        cmocka_unit_test(one_row_has_no_border),
        cmocka_unit_test(rising_and_falling_keys_have_no_border),
        cmocka_unit_test(few_timings_estimate_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The sorter gives back what it got, in order, with and without a file. */
#include "bulk/sorter.h"

#include "memory/account_internal.h"
#include "base/buf.h"
#include "base/loop_uv.h"
#include "base/temp.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { COUNT = 6000, KEY_MAX = 48 };

/* Keys of few different bytes, zero among them: many are equal, or the head of another. */
static struct sorted item_of(uint32_t number, uint32_t head, bool is_rising, uint8_t *key)
{
    uint64_t bits = (number + 1) * 0x9e3779b97f4a7c15u >> 20;
    memset(key, 'k', KEY_MAX);
    if (is_rising) {
        set_u32(key + head, number / 3);
        return (struct sorted){.key = slice_make(key, head + 4)};
    }
    size_t len = head + bits % 17;
    for (size_t i = head; i < len; i++) {
        key[i] = i % 3 == 0 && (bits >> (i - head + 8) & 1) != 0 ? 0xFF : 0;
    }
    return (struct sorted){.group = number % 2 << 24, .key = slice_make(key, len)};
}

static void sorts(struct fiber *f, struct sorter *s, uint32_t head, bool is_rising)
{
    uint8_t key[KEY_MAX], last_key[KEY_MAX], value[4];
    for (uint32_t i = 0; i < COUNT; i++) {
        struct sorted item = item_of(i, head, is_rising, key);
        set_u32(value, i);
        item.value = slice_make(value, 4);
        item.note = item.key;
        assert_null(sorter_add(f, s, &item));
    }
    const struct sorted *x;
    for (uint32_t i = 0, last = 0; i < COUNT; i++) {
        assert_null(sorter_next(f, s, &x));
        assert_non_null(x);
        uint32_t number = get_u32(x->value.data);
        struct sorted want = item_of(number, head, is_rising, key);
        struct sorted before = item_of(last, head, is_rising, last_key);
        assert_true(x->group == want.group && slice_eq(x->key, want.key));
        assert_true(slice_eq(x->note, want.key));
        int order = before.group != x->group ? (int)before.group - (int)x->group
                                             : slice_cmp(before.key, x->key);
        assert_true(i == 0 || order < 0 || (order == 0 && last < number));
        last = number;
    }
    assert_null(sorter_next(f, s, &x));
    assert_null(x);
}

static void work_for(struct fiber *f, struct account *a)
{
    if (f != NULL) {
        fiber_set_account(f, a);
    } else {
        account_running = a;
    }
}

static void sorts_with_each_share(struct fiber *f)
{
    struct temp_space *space = temp_space_create_sim(1 << 30);
    for (size_t share = 20000; share < 5000000; share *= 12) {
        struct account *account = account_create(NULL, 0);
        work_for(f, account);
        temp_allow(account, space, share, 1 << 30);
        struct sorter *s = sorter_create(NULL);
        for (uint32_t head = 0; head < 30; head += 5) {
            sorts(f, s, head, head == 25);
        }
        assert_int_equal(temp_written(account) > 0, share < 1000000);
        sorter_destroy(s);
        work_for(f, NULL);
        account_unref(account);
    }
    temp_space_destroy(space);
}

static void equal_keys_keep_their_order_in_memory_and_in_files(void **state)
{
    (void)state;
    sorts_with_each_share(NULL);
}

static void sorting_fiber(struct fiber *f, void *is_done)
{
    sorts_with_each_share(f);
    *(bool *)is_done = true;
    loop_uv_stop(fiber_loop(f));
}

static void a_worker_packs_the_piles(void **state)
{
    (void)state;
    struct loop *l = loop_uv_create();
    bool is_done = false;
    fiber_spawn(l, FIBER_STACK_SMALL, sorting_fiber, &is_done);
    loop_uv_run(l);
    assert_true(is_done);
    loop_uv_destroy(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_keys_keep_their_order_in_memory_and_in_files),
        cmocka_unit_test(a_worker_packs_the_piles),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

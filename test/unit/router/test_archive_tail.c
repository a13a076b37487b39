/* The rate of a restore finds the point at which clients begin to feel it. */
#include "archive/tail.h"

#include "base/rng.h"

#include "cmocka_all.h"

enum { LOOK_NS = 250000000 };

struct clients {
    struct tail tail;
    struct rng rng;
    uint64_t now_ns, usual_us;
    uint32_t rate_kb;
    uint32_t harmless_kb; /* each tenth beyond it makes one more statement in a hundred slow */
    int per_look;
};

/* Returns the mean rate. */
static uint64_t run(struct clients *c, int looks, bool has_restore)
{
    uint64_t sum = 0, count;
    for (int look = 0; look < looks; look++, c->now_ns += LOOK_NS) {
        uint64_t excess =
            has_restore && c->rate_kb > c->harmless_kb ? c->rate_kb - c->harmless_kb : 0;
        for (int i = 0; i < c->per_look; i++) {
            bool is_hit = rng_next(&c->rng) % ((uint64_t)c->harmless_kb * 10) < excess;
            uint64_t us = c->usual_us / 2 + rng_next(&c->rng) % (c->usual_us / 2);
            tail_note(&c->tail, c->now_ns, is_hit ? 3 * us : us,
                      !has_restore || c->rate_kb == TAIL_KB_LEAST);
        }
        uint32_t next = tail_judge(&c->tail, c->rate_kb, &count);
        assert_int_equal(count, c->per_look);
        c->rate_kb = has_restore ? next : TAIL_KB_FIRST;
        sum += c->rate_kb;
    }
    return sum / (uint64_t)looks;
}

static struct clients clients(int per_look, uint64_t usual_us, uint32_t harmless_kb)
{
    struct clients c = {.per_look = per_look, .usual_us = usual_us, .harmless_kb = harmless_kb};
    rng_seed(&c.rng, usual_us);
    run(&c, 100, false);
    return c;
}

static void it_settles_where_the_tail_begins_to_grow(void **state)
{
    (void)state;
    for (int per_look = 20; per_look <= 2000; per_look *= 10) {
        for (uint64_t us = 30; us < 100000000; us *= 37) {
            struct clients c = clients(per_look, us, 20000);
            run(&c, 200, true);
            assert_in_range(run(&c, 400, true), 18000, 24000);
        }
    }
}

static void clients_that_feel_nothing_allow_the_most(void **state)
{
    (void)state;
    struct clients c = clients(150, 2000, TAIL_KB_MOST);
    run(&c, 24, true);
    assert_int_equal(run(&c, 100, true), TAIL_KB_MOST);
}

static void other_work_becomes_usual(void **state)
{
    (void)state;
    struct clients c = clients(150, 2000, TAIL_KB_MOST);
    run(&c, 40, true);
    c.usual_us *= 10;
    run(&c, 5, true);
    assert_int_equal(c.rate_kb, TAIL_KB_LEAST);
    run(&c, 400, true);
    assert_int_equal(c.rate_kb, TAIL_KB_MOST);
}

static void unknown_clients_get_the_least_until_they_are_known(void **state)
{
    (void)state;
    struct clients c = {
        .per_look = 20, .usual_us = 500, .harmless_kb = TAIL_KB_MOST, .rate_kb = TAIL_KB_FIRST};
    rng_seed(&c.rng, 1);
    assert_int_equal(run(&c, 4, true), TAIL_KB_LEAST);
    run(&c, 400, true);
    assert_int_equal(c.rate_kb, TAIL_KB_MOST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_settles_where_the_tail_begins_to_grow),
        cmocka_unit_test(clients_that_feel_nothing_allow_the_most),
        cmocka_unit_test(other_work_becomes_usual),
        cmocka_unit_test(unknown_clients_get_the_least_until_they_are_known),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

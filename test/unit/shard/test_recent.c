/* The notes of recent writes beside a list of all writes. */
#include "base/rng.h"
#include "participant/recent.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { WRITES = 10000, KEYS = 20000, LONG_BYTES = 40 };

/* Those of the last tenth differ behind what a note keeps. */
static struct slice key_of(uint8_t bytes[LONG_BYTES], uint64_t n)
{
    size_t len = n < KEYS - KEYS / 10 ? 4 : LONG_BYTES;
    memset(bytes, 0xFF, LONG_BYTES);
    set_u32(bytes + len - 4, (uint32_t)n);
    return slice_make(bytes, len);
}

static void a_no_is_sure_and_frequent(void **state)
{
    (void)state;
    static struct {
        uint64_t key, ts, writer;
    } all[WRITES];
    struct recent r = {0};
    struct rng rng;
    rng_seed(&rng, 3);
    int noes = 0;
    for (uint64_t i = 0; i < WRITES; i++) {
        uint8_t low[LONG_BYTES], high[LONG_BYTES];
        all[i].key = rng_next(&rng) % KEYS;
        all[i].ts = 1000 + i - rng_next(&rng) % 20;
        all[i].writer = rng_next(&rng) % 5;
        if (i % 3000 == 2999) {
            recent_raise_floor(&r, all[i].ts);
        } else {
            recent_note(&r, key_of(low, all[i].key), all[i].ts, all[i].writer);
        }
        uint64_t first = rng_next(&rng) % KEYS, from = 1000 + i - rng_next(&rng) % 700;
        uint64_t end = i % 50 == 0 ? KEYS : first + 1 + rng_next(&rng) % 40;
        struct key_span span = {.start = key_of(low, first), .is_point = end == first + 1};
        span.end = end < KEYS ? key_of(high, end) : slice_make(NULL, 0);
        if (recent_may_hold(&r, &span, from, 0, i % 9 == 0 ? RECENT_NOTES_MIN : RECENT_NOTES_MAX)) {
            continue;
        }
        noes++;
        for (uint64_t k = i < 800 ? 0 : i - 800; k <= i; k++) {
            assert_false(all[k].key >= first && all[k].key < end && all[k].ts > from &&
                         all[k].writer != 0);
        }
    }
    assert_in_range(noes, WRITES / 3, WRITES);
    assert_int_equal(r.size, RECENT_NOTES_MAX);
    recent_deinit(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_no_is_sure_and_frequent)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

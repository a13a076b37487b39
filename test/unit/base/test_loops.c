/* A set of loops on real threads. The checks use ASSERT, since cmocka's work on one thread only. */
#include "base/loops.h"

#include "base/check.h"
#include "base/cores.h"
#include "base/loop_uv.h"
#include "base/loops_pause.h"

#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define LOOPS 4U
#define ROUNDS 500

struct body {
    void (*fn)(struct fiber *f);
};

static void body_main(struct fiber *f, void *arg)
{
    loops_create(fiber_loop(f), LOOPS, &loop_uv_threads);
    ((const struct body *)arg)->fn(f);
    loops_destroy(f);
    loop_uv_stop(fiber_loop(f));
}

static void run(void (*fn)(struct fiber *f))
{
    struct loop *l = loop_uv_create();
    struct body body = {fn};
    fiber_spawn(l, FIBER_STACK_LARGE, body_main, &body);
    loop_uv_run(l);
    loop_uv_destroy(l);
}

static void expect_error(struct status *st, enum status_code code)
{
    ASSERT(status_is(st, code));
    status_free(st);
}

/* ---- parts ---- */

static char history[LOOPS][16]; /* a capital letter for each start, a small one for each stop */
static unsigned failing_loop;   /* of part B; 0 = none */

static void note(struct fiber *f, char letter)
{
    char *own = history[loop_index(fiber_loop(f))];
    own[strlen(own)] = letter;
}

static struct status *part_start(struct fiber *f, void *ctx)
{
    const char *letters = ctx;
    if (letters[0] == 'B' && failing_loop != 0 && failing_loop == loop_index(fiber_loop(f))) {
        return status_new(IO, "planted");
    }
    note(f, letters[0]);
    return fiber_yield(f);
}

static void part_stop(struct fiber *f, void *ctx)
{
    note(f, ((const char *)ctx)[1]);
}

static struct status *need_three(struct fiber *f, void *arg)
{
    (void)arg;
    return loops_need(f, 3);
}

static void parts(struct fiber *f)
{
    static char letters[3][3] = {"Aa", "Bb", "Cc"};
    static struct loops_part part[3];
    for (int i = 0; i < 3; i++) {
        part[i] = (struct loops_part){part_start, part_stop, letters[i]};
    }
    struct loop *l = fiber_loop(f);
    ASSERT(loops_add_part(f, &part[0]) == NULL);
    ASSERT(loops_up(l) == 1 && history[1][0] == '\0');
    ASSERT(loops_need(f, 2) == NULL);
    ASSERT(loops_add_part(f, &part[1]) == NULL);
    failing_loop = 2;
    expect_error(loops_call_all(f, need_three, NULL), STATUS_IO);
    ASSERT(loops_up(l) == 2);
    failing_loop = 0;
    ASSERT(loops_add_part(f, &part[2]) == NULL);
    ASSERT(loops_call_all(f, need_three, NULL) == NULL);
    ASSERT(loops_up(l) == 3);
    loops_stop_part(f, &part[1]);
    ASSERT(strcmp(history[2], "ABCcb") == 0);
    expect_error(loops_need(f, LOOPS), STATUS_UNAVAILABLE);
}

static void test_parts_start_in_order_on_loops_that_are_needed(void **state)
{
    (void)state;
    run(parts);
    for (unsigned i = 0; i < 3; i++) {
        assert_string_equal(history[i], "ABCcba");
    }
    assert_string_equal(history[3], "");
}

/* ---- calls ---- */

static unsigned next_expected[LOOPS][LOOPS]; /* by receiver, then by sender */

static void count_in_order(struct loop *l, void *arg)
{
    unsigned from = (unsigned)((uintptr_t)arg % LOOPS), number = (unsigned)((uintptr_t)arg / LOOPS);
    loop_assert_own(l);
    ASSERT(next_expected[loop_index(l)][from]++ == number);
}

static struct status *tell_index(struct fiber *f, void *arg)
{
    *(unsigned *)arg = loop_index(fiber_loop(f));
    return NULL;
}

static struct status *talk_to_all(struct fiber *f, void *arg)
{
    (void)arg;
    struct loop *l = fiber_loop(f);
    for (uintptr_t round = 0; round < ROUNDS; round++) {
        unsigned to = (unsigned)loop_random_below(l, LOOPS), found = LOOPS;
        for (unsigned i = 0; i < LOOPS; i++) {
            loops_send(l, i, count_in_order, (void *)(round * LOOPS + loop_index(l)));
        }
        TRY(loops_call(f, to, tell_index, &found));
        ASSERT(found == to);
    }
    return NULL;
}

static void crosstalk(struct fiber *f)
{
    ASSERT(loops_need(f, LOOPS) == NULL);
    ASSERT(loops_call_all(f, talk_to_all, NULL) == NULL);
    for (unsigned i = 0; i < LOOPS; i++) {
        while (loop_busy_ns(loops_get(fiber_loop(f), i)) == 0) { /* until a turn has ended */
            ASSERT(fiber_yield(f) == NULL);
        }
    }
}

static void test_all_loops_call_and_send_to_each_other(void **state)
{
    (void)state;
    run(crosstalk);
    for (unsigned i = 0; i < LOOPS * LOOPS; i++) {
        assert_int_equal(next_expected[i / LOOPS][i % LOOPS], ROUNDS);
    }
}

static void cancel_fiber(struct loop *l, void *arg)
{
    (void)l;
    fiber_cancel(arg);
}

/* Has the caller cancelled, if there is one, and waits for ever. */
static struct status *wait_for_ever(struct fiber *f, void *caller)
{
    if (caller != NULL) {
        loops_send(fiber_loop(f), 0, cancel_fiber, caller);
    }
    return fiber_sleep(f, ms_to_ns(3600000));
}

static void giving_up(struct fiber *f)
{
    ASSERT(loops_need(f, 2) == NULL);
    expect_error(loops_call(f, 1, wait_for_ever, f), STATUS_CANCELLED);
    expect_error(loops_call(f, 1, wait_for_ever, NULL), STATUS_CANCELLED);
    fiber_cancel_clear(f);
    uint64_t deadline_ns = loop_now_ns(fiber_loop(f)) + ms_to_ns(1);
    fiber_set_deadline(f, deadline_ns);
    expect_error(loops_call(f, 1, wait_for_ever, NULL), STATUS_TIMEOUT);
    ASSERT(fiber_set_deadline(f, 0) == deadline_ns);
}

static void test_cancel_and_deadline_reach_the_other_loop(void **state)
{
    (void)state;
    run(giving_up);
}

static void wakes_a_foreign_fiber(struct fiber *f)
{
    ASSERT(loops_need(f, 2) == NULL);
    fiber_spawn(loops_get(fiber_loop(f), 1), FIBER_STACK_SMALL, body_main, NULL);
    _exit(0);
}

static void test_using_another_loop_directly_aborts(void **state)
{
    (void)state;
    pid_t child = fork();
    if (child == 0) {
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        (void)signal(SIGABRT, SIG_DFL);
        close(STDERR_FILENO);
        run(wakes_a_foreign_fiber);
    }
    int result;
    assert_int_equal(waitpid(child, &result, 0), child);
    assert_true(WIFSIGNALED(result) && WTERMSIG(result) == SIGABRT);
}

static void test_the_environment_replaces_the_default(void **state)
{
    (void)state;
    unsetenv("SHERD_LOOPS");
    assert_null(cores_check_environment());
    assert_int_equal(cores_loops_each(100000), 1);
    setenv("SHERD_LOOPS", "7", 1);
    assert_null(cores_check_environment());
    assert_int_equal(cores_loops_each(3), 7);
    static const char *const bad[] = {"0", "65", "-1", "2x", "many"};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        setenv("SHERD_LOOPS", bad[i], 1);
        expect_error(cores_check_environment(), STATUS_INVALID);
    }
}

/* ---- pauses ---- */

static void block_loop(struct loop *l, void *released)
{
    (void)l;
    while (sem_wait(released) != 0) {
    }
}

static struct status *do_nothing(struct fiber *f, void *arg)
{
    (void)f;
    (void)arg;
    return NULL;
}

static void pause_beside_a_stuck_loop(struct fiber *f)
{
    sem_t released;
    ASSERT(sem_init(&released, 0, 0) == 0);
    ASSERT(loops_need(f, LOOPS) == NULL);
    loops_send(fiber_loop(f), 2, block_loop, &released);
    ASSERT(loops_pause(fiber_loop(f), 20) == NULL);
    ASSERT(loops_call(f, 1, do_nothing, NULL) == NULL); /* Those that stood still go on. */
    ASSERT(sem_post(&released) == 0);
    struct loops_pause *pause = loops_pause(fiber_loop(f), 600000);
    ASSERT(pause != NULL);
    loops_resume(pause);
    ASSERT(loops_call_all(f, do_nothing, NULL) == NULL);
    ASSERT(sem_destroy(&released) == 0);
}

static void test_a_pause_gives_up_on_a_stuck_loop(void **state)
{
    (void)state;
    run(pause_beside_a_stuck_loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_using_another_loop_directly_aborts), /* before any thread */
        cmocka_unit_test(test_parts_start_in_order_on_loops_that_are_needed),
        cmocka_unit_test(test_all_loops_call_and_send_to_each_other),
        cmocka_unit_test(test_cancel_and_deadline_reach_the_other_loop),
        cmocka_unit_test(test_a_pause_gives_up_on_a_stuck_loop),
        cmocka_unit_test(test_the_environment_replaces_the_default),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Recursion of any depth ends a statement or a session, and never the process: base/stack.h. */
#include "base/account.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/fiber.h"
#include "base/loop_uv.h"
#include "base/stack.h"
#include "base/turn.h"

#include "cmocka_all.h"

#include <stdio.h>

#define MB ((size_t)1 << 20)
#define FRAME_BYTES 4000

static struct loop *loop;
static struct account *session;
static int defects;

static void on_defect(void *ctx, const char *text)
{
    (void)ctx;
    (void)text;
    defects++;
    loop_uv_stop(loop);
}

struct body {
    void (*fn)(struct fiber *f);
};

static void work(struct fiber *f, void *arg)
{
    const struct body *body = arg;
    fiber_set_account(f, session);
    body->fn(f);
    fiber_set_account(f, NULL);
    assert_int_equal(account_used(session), 0);
    loop_uv_stop(loop);
}

/* Runs fn on a fiber that works for a session with this much memory. */
static void run(enum fiber_stack kind, size_t memory, void (*fn)(struct fiber *f))
{
    stack_catch_overflows(); /* cmocka installs a handler of its own for each test */
    loop = loop_uv_create();
    session = account_create(NULL, memory);
    account_on_defect(session, on_defect, NULL);
    defects = 0;
    struct body body = {fn};
    fiber_spawn(loop, kind, work, &body);
    loop_uv_run(loop);
    loop_uv_destroy(loop);
    account_unref(session);
}

static void assert_state(struct status *st, const char *sqlstate)
{
    assert_string_equal(st != NULL ? st->sqlstate : "00000", sqlstate);
    status_free(st);
}

__attribute__((noinline)) static struct status *checked(size_t levels)
{
    volatile char frame[FRAME_BYTES];
    frame[0] = 0;
    TRY(stack_check());
    struct status *st = levels > 0 ? checked(levels - 1) : NULL;
    frame[1] = frame[0];
    return st;
}

/* Calls into the C library at each level, so that faults come from there too. */
__attribute__((noinline)) static size_t unchecked(size_t levels)
{
    char frame[FRAME_BYTES];
    (void)snprintf(frame, sizeof(frame), "%zu", levels);
    return levels == 0 ? 0 : unchecked(levels - 1) + (frame[0] != '\0');
}

static void recurse_checked(struct fiber *f)
{
    (void)f;
    assert_state(checked(SIZE_MAX), "54001");
    assert_true(account_used(session) > MB / 2);
    assert_state(checked(100), "00000");
}

static void checked_recursion_stops_at_the_limit(void **state)
{
    (void)state;
    run(FIBER_STACK_SMALL, 0, recurse_checked);
    run(FIBER_STACK_LARGE, 0, recurse_checked);
}

static void recurse_beyond_memory(struct fiber *f)
{
    (void)f;
    assert_state(checked(SIZE_MAX), "53200");
}

static void the_stack_is_charged(void **state)
{
    (void)state;
    run(FIBER_STACK_LARGE, 2 * MB, recurse_beyond_memory);
}

static void recurse_into_reserve(struct fiber *f)
{
    size_t levels = 3 * fiber_stack_left() / FRAME_BYTES;
    for (int round = 0; round < 3; round++) {
        assert_int_equal(unchecked(levels), levels);
        assert_state(fiber_yield(f), "00000");
        assert_state(stack_check(), "54001");
        assert_state(stack_check(), "00000");
    }
    assert_int_equal(unchecked(levels), levels);
    fiber_set_account(f, session); /* The next statement knows nothing of it. */
    assert_state(stack_check(), "00000");
}

static void unchecked_recursion_finishes_and_fails_the_next_check(void **state)
{
    (void)state;
    run(FIBER_STACK_SMALL, 0, recurse_into_reserve);
    assert_int_equal(defects, 0);
}

static void recurse_for_ever(struct fiber *f)
{
    (void)f;
    assert_int_equal(unchecked(SIZE_MAX), 0);
}

static void endless_recursion_ends_its_session_only(void **state)
{
    (void)state;
    for (int round = 0; round < 2; round++) {
        run(FIBER_STACK_SMALL, 0, recurse_for_ever);
        assert_int_equal(defects, 1);
    }
}

static void fill_buffer(struct fiber *f)
{
    struct buf b = {0};
    struct status *st = NULL;
    while (st == NULL) {
        buf_extend(&b, 4096);
        st = turn_share(f);
    }
    assert_state(st, "53200");
    assert_in_range(b.len, 10 * MB, 10 * MB + 4096);
    buf_deinit(&b);
    assert_state(turn_share(f), "00000");
}

static void fill_buffer_blindly(struct fiber *f)
{
    (void)f;
    for (struct buf b = {0};;) {
        buf_extend(&b, 16 * MB);
    }
}

static void fill_buffer_in_shard(struct fiber *f)
{
    (void)f;
    struct buf b = {0};
    fiber_shared_begin();
    turn_evaluation_begin();
    buf_reserve(&b, ARENA_BUDGET_DEFAULT + 1);
    assert_false(stack_cuts_output(100));
    assert_true(stack_cuts_output(2 * MB));
    assert_state(turn_share_here(), "53200");
    assert_state(stack_check(),
                 "53200"); /* Cut output is reported even if that error was dropped. */
    assert_state(stack_check(), "00000");
    (void)turn_evaluation_end();
    fiber_shared_end();
    buf_deinit(&b);
}

static void a_buffer_cannot_outgrow_the_limit(void **state)
{
    (void)state;
    run(FIBER_STACK_LARGE, 10 * MB, fill_buffer);
    run(FIBER_STACK_SMALL, 0, fill_buffer_in_shard);
    assert_int_equal(defects, 0);
    run(FIBER_STACK_LARGE, 10 * MB, fill_buffer_blindly);
    assert_int_equal(defects, 1);
}

static void count_on_thread(void *arg)
{
    static _Thread_local int jobs;
    *(int *)arg = ++jobs;
}

static void work_aside(struct fiber *f)
{
    for (int i = 1; i <= 3; i++) {
        int jobs = 0;
        turn_on_thread(f, count_on_thread, &jobs);
        assert_int_equal(jobs, i);
    }
}

static void threads_for_long_work_are_reused(void **state)
{
    (void)state;
    run(FIBER_STACK_LARGE, 0, work_aside);
}

int main(void)
{
    account_survive_defects();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(checked_recursion_stops_at_the_limit),
        cmocka_unit_test(the_stack_is_charged),
        cmocka_unit_test(unchecked_recursion_finishes_and_fails_the_next_check),
        cmocka_unit_test(endless_recursion_ends_its_session_only),
        cmocka_unit_test(a_buffer_cannot_outgrow_the_limit),
        cmocka_unit_test(threads_for_long_work_are_reused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

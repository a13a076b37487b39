/* The lessons of txn/learned.h, and the shapes by which they know statements. */
#include "stats/redact.h"
#include "txn/learned.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static uint64_t shape(const char *sql)
{
    return redact_shape(slice_str(sql));
}

static void constants_and_lengths_of_lists_do_not_change_a_shape(void **state)
{
    (void)state;
    static const char *const same[][2] = {
        {"SELECT a FROM t WHERE k IN (1)", "select a from t where k in ($1, $2, -3, 'x', NULL)"},
        {"SELECT 1 WHERE k = ANY (ARRAY[$1::int])",
         "SELECT 2 WHERE k = ANY (ARRAY[1::int, 2::int])"},
        {"SELECT a FROM t WHERE (j, k) IN ((1, 2))",
         "SELECT a FROM t WHERE (j, k) IN ((1, 2), (3, 4))"},
        {"INSERT INTO t VALUES (DEFAULT, f(1)) RETURNING a",
         "INSERT INTO t VALUES (DEFAULT, f(1)), (7, f(2)), (8, f(3)) RETURNING a"}};
    static const char *const different[][2] = {
        {"SELECT a FROM t", "SELECT a, b FROM t"},
        {"SELECT a FROM t WHERE k IN (1)", "SELECT a FROM t WHERE k IN (1, j)"},
        {"SELECT a FROM t WHERE k IN (1)", "SELECT a FROM u WHERE k IN (1)"},
        {"SELECT ((((((((((((((((((((a", "SELECT ((((((((((((((((((((b"}};
    for (size_t i = 0; i < sizeof(same) / sizeof(*same); i++) {
        assert_int_equal(shape(same[i][0]), shape(same[i][1]));
    }
    for (size_t i = 0; i < sizeof(different) / sizeof(*different); i++) {
        assert_int_not_equal(shape(different[i][0]), shape(different[i][1]));
    }
}

static uint64_t words(const char *sql)
{
    return redact_vocabulary(slice_str(sql), SIZE_MAX);
}

static void a_retry_has_the_same_vocabulary(void **state)
{
    (void)state;
    const char *batch = "INSERT INTO t VALUES (1, now()), (-2, NULL), (true, now()), ('x', now())";
    uint64_t one = words("insert into t values ($1, now())");
    for (size_t most = 10; most < 40; most++) {
        assert_int_equal(redact_vocabulary(slice_str(batch), most), one);
    }
    assert_int_equal(words("DECLARE \"c 1\" CURSOR FOR TABLE t"),
                     words("DECLARE c2 CURSOR FOR TABLE t"));
    assert_int_not_equal(words("INSERT INTO t VALUES (1, now()), (f(2), now())"), one);
    assert_int_not_equal(words("INSERT INTO t TABLE u"), words("INSERT INTO u TABLE t"));
    assert_int_not_equal(words("SELECT 1 + 1"), words("SELECT 1"));
    assert_int_not_equal(words("DO 'BEGIN PERFORM f(); END'"),
                         words("DO 'BEGIN PERFORM g(); END'"));
    uint64_t dynamic = words("DO $$BEGIN EXECUTE format('CALL f(1, %L)', 'a'); END$$");
    assert_int_equal(words("DO $$BEGIN EXECUTE format('CALL f(2, %L)', 'b'); END$$"), dynamic);
    assert_int_not_equal(words("DO $$BEGIN EXECUTE format('CALL g(1, %L)', 'a'); END$$"), dynamic);
    assert_int_equal(words("DO $$BEGIN EXECUTE q USING 'a'; END$$"),
                     words("DO $$BEGIN EXECUTE q USING 'b'; END$$"));
    static const char *const unfinished[] = {"DO '", "DO $a$", "DO E'\\", "DO 1", "\"", "U&'"};
    for (size_t i = 0; i < sizeof(unfinished) / sizeof(*unfinished); i++) {
        assert_int_not_equal(words(unfinished[i]), one);
    }
}

static void repeat(struct lesson *x, int times, struct lesson_run run)
{
    for (int i = 0; i < times; i++) {
        lesson_ran(x, &run);
    }
}

static void the_mode_follows_what_is_written(void **state)
{
    (void)state;
    struct learned l = {0};
    struct lesson *x = learned_get(&l, (struct lesson_key){1, 1});
    assert_int_equal(lesson_first_gates(x, true), GATE_DATABASE | GATE_TABLE);
    repeat(x, 1000, (struct lesson_run){0});
    assert_true(x->facts.mode == RESERVING(IF_EMPTY) && lesson_first_gates(x, true) == 0);
    repeat(x, 3, (struct lesson_run){.was_contended = true, .now_ns = 1});
    assert_int_equal(x->facts.mode, RESERVING(IF_EMPTY)); /* Another node may have seen it write. */
    repeat(x, 1, (struct lesson_run){.was_contended = true, .now_ns = 2000000000});
    assert_int_equal(x->facts.mode, RESERVING(NONE));
    repeat(x, 1, (struct lesson_run){.wrote = true});
    assert_int_equal(x->facts.mode, RESERVING(SHARED));
    repeat(x, 1000, (struct lesson_run){.wrote = true, .wrote_table = true});
    assert_true(x->facts.mode == RESERVING(EXCLUSIVE) && !x->facts.is_gated);
    repeat(x, 128, (struct lesson_run){.wrote = true});
    assert_int_equal(x->facts.mode, RESERVING(SHARED));
    learned_deinit(&l);
}

/* An UPDATE has found its row only because the winner, on another node, had just inserted it. */
static void the_loser_of_a_first_race_expects_inserts_until_news_can_arrive(void **state)
{
    (void)state;
    struct learned l = {0};
    struct lesson *alone = learned_get(&l, (struct lesson_key){1, 1});
    struct lesson *loser = learned_get(&l, (struct lesson_key){2, 1});
    struct lesson_run run = {.wrote = true, .wrote_table = true, .now_ns = 1};
    assert_true(lesson_may_insert(alone, 1));
    repeat(alone, 1, run);
    assert_false(lesson_may_insert(alone, 2));
    run.waited_at_gate = true;
    repeat(loser, 20, run);
    assert_true(lesson_may_insert(loser, 2));
    assert_false(lesson_may_insert(loser, 2000000000));
    learned_deinit(&l);
}

static void a_young_statement_takes_the_gate_when_it_moves_to_the_front(void **state)
{
    (void)state;
    struct learned l = {0};
    struct lesson *x = learned_get(&l, (struct lesson_key){1, 1});
    repeat(x, 1, (struct lesson_run){.wrote = true, .came_later = true});
    assert_int_equal(lesson_first_gates(x, false), 0);
    assert_int_equal(lesson_first_gates(x, true), GATE_DATABASE);
    repeat(x, 1, (struct lesson_run){.wrote = true});
    assert_int_equal(lesson_first_gates(x, true), 0);
    repeat(x, 6, (struct lesson_run){.wrote = true, .came_later = true});
    assert_int_equal(lesson_first_gates(x, true), 0);
    learned_deinit(&l);
}

static void a_gate_stays_while_rows_overlap_and_returns_after_a_failure(void **state)
{
    (void)state;
    struct learned l = {0};
    struct lesson *x = learned_get(&l, (struct lesson_key){1, 1});
    struct lesson_run run = {.wrote = true,
                             .wrote_table = true,
                             .revisited = true,
                             .probed = true,
                             .waited_at_gate = true};
    repeat(x, 1, run);
    assert_true(x->facts.is_gated && x->facts.gates == GATE_TABLE);
    repeat(x, 5000, (struct lesson_run){.wrote = true, .wrote_table = true});
    assert_true(x->facts.is_gated);
    repeat(x, 8, run);
    assert_false(x->facts.is_gated);
    run.waited_holding = run.overlapped = true;
    repeat(x, 2000, run);
    assert_true(x->facts.is_gated);
    repeat(x, 100, run);
    assert_false(x->facts.is_gated);
    lesson_failed(x, x);
    repeat(x, 3999, run);
    assert_true(x->facts.is_gated);
    learned_deinit(&l);
}

static void a_gate_soon_goes_when_the_readers_have_gone(void **state)
{
    (void)state;
    struct learned l = {0};
    struct lesson *x = learned_get(&l, (struct lesson_key){1, 1});
    struct lesson_run run = {.wrote = true, .revisited = true, .waited_at_gate = true};
    run.waited_holding = run.overlapped = true;
    repeat(x, 100, run);
    assert_true(x->facts.is_gated);
    run.is_without_readers = true;
    repeat(x, 100, run);
    assert_false(x->facts.is_gated);
    learned_deinit(&l);
}

static void opposite_orders_of_tables_are_found_across_nodes(void **state)
{
    (void)state;
    struct learned here = {0}, there = {0};
    struct lesson_run run = {.wrote = true, .wrote_table = true};
    struct lesson *x = learned_get(&here, (struct lesson_key){1, 10});
    struct lesson *y = learned_get(&there, (struct lesson_key){2, 20});
    repeat(x, 1, run);
    repeat(y, 1, run);
    lesson_followed(&here, x, 20, true);
    lesson_followed(&there, y, 10, true);
    assert_false(x->facts.is_gated || y->facts.is_gated);
    assert_int_equal(learned_merge(&here, &y->facts, false)->facts.gates, 0); /* Both only lock. */
    lesson_read(&there, y);
    assert_int_equal(learned_merge(&here, &y->facts, false)->facts.gates, GATE_DATABASE);
    assert_true(x->facts.is_gated && x->facts.gates == GATE_DATABASE);
    learned_deinit(&here);
    learned_deinit(&there);
}

static void lessons_in_use_outlast_a_flood_of_others(void **state)
{
    (void)state;
    struct learned l = {0};
    struct lesson_key used = {1, 1};
    (void)learned_get(&l, used);
    for (uint64_t i = 2; i < 3 * (uint64_t)LESSONS_MAX; i++) {
        assert_non_null(learned_find(&l, used));
        (void)learned_get(&l, (struct lesson_key){i, 2});
    }
    assert_int_equal(HASH_COUNT(l.lessons), LESSONS_MAX);
    assert_true(learned_drop_table(&l, 2));
    assert_int_equal(HASH_COUNT(l.lessons), 1);
    learned_deinit(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_retry_has_the_same_vocabulary),
        cmocka_unit_test(constants_and_lengths_of_lists_do_not_change_a_shape),
        cmocka_unit_test(the_mode_follows_what_is_written),
        cmocka_unit_test(the_loser_of_a_first_race_expects_inserts_until_news_can_arrive),
        cmocka_unit_test(a_young_statement_takes_the_gate_when_it_moves_to_the_front),
        cmocka_unit_test(a_gate_stays_while_rows_overlap_and_returns_after_a_failure),
        cmocka_unit_test(a_gate_soon_goes_when_the_readers_have_gone),
        cmocka_unit_test(opposite_orders_of_tables_are_found_across_nodes),
        cmocka_unit_test(lessons_in_use_outlast_a_flood_of_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

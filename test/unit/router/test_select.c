/* What a SELECT makes of rows beyond scans and joins: orders, set-returning functions,
 * recursion, windows. The answers are PostgreSQL 15's. */
#include "world_check.h"

static const char setup_sql[] =
    "CREATE TABLE ob(pk int PRIMARY KEY, a int, u int UNIQUE, v int, w int, UNIQUE (v, w));"
    "INSERT INTO ob VALUES (1, 41, 1, 1, 1), (5, 53, NULL, 1, 2), (9, 28, NULL, 2, NULL),"
    " (10, 3, NULL, 2, NULL), (11, 99, 7, NULL, NULL);"
    "CREATE TABLE srf(id int PRIMARY KEY, tags text[]);"
    "INSERT INTO srf VALUES (1, '{a,b}'), (2, '{a}'), (3, '{}')";

/* A unique key ends what an order says, but not its direction, and not where it may be NULL. */
static void a_unique_key_orders_the_rows(void **state)
{
    static const struct sql_case cases[] = {
        {"SELECT pk, a FROM ob ORDER BY pk DESC, a", "11|99\n10|3\n9|28\n5|53\n1|41"},
        {"SELECT pk FROM ob ORDER BY pk DESC, a DESC LIMIT 2", "11\n10"},
        {"SELECT pk FROM ob ORDER BY pk, a DESC LIMIT 2", "1\n5"},
        {"SELECT pk, a FROM ob ORDER BY u, a", "1|41\n11|99\n10|3\n9|28\n5|53"},
        {"SELECT pk, a FROM ob ORDER BY u DESC, a", "10|3\n9|28\n5|53\n11|99\n1|41"},
        {"SELECT pk, a FROM ob WHERE v = 2 ORDER BY w, a", "10|3\n9|28"},
        {"SELECT pk, a FROM ob WHERE v = 1 ORDER BY w DESC, a", "5|53\n1|41"},
    };
    RUN_CASES(*state, cases);
}

static void set_functions_run_by_depth_and_around_groupings(void **state)
{
    static const struct sql_case cases[] = {
        {"SELECT generate_series(1, 2) AS g, count(*) FROM srf GROUP BY g ORDER BY g", "1|3\n2|3"},
        {"SELECT unnest(tags) AS tag, count(*) FROM srf GROUP BY tag ORDER BY tag", "a|2\nb|1"},
        {"SELECT unnest(tags), count(*) FROM srf GROUP BY unnest(tags) ORDER BY 1", "a|2\nb|1"},
        {"SELECT generate_series(generate_series(1, 2), 3)", "1\n2\n3\n2\n3"},
        {"SELECT generate_series(1, 2), generate_series(generate_series(1, 2), 3)",
         "1|1\n1|2\n1|3\n2|2\n2|3"},
        {"SELECT count(*), generate_series(1, count(*)::int) FROM srf", "3|1\n3|2\n3|3"},
        {"SELECT generate_series(1, id) + 1, count(*) FROM srf GROUP BY generate_series(1, id) "
         "ORDER BY 1",
         "2|3\n3|2\n4|1"},
        /* beside the grouped expression it runs once more */
        {"SELECT generate_series(1, 2), count(*) FROM srf GROUP BY generate_series(1, 2) + 1 "
         "ORDER BY 1",
         "1|3\n1|3\n2|3\n2|3"},
        {"SELECT unnest(tags), generate_series(1, 2), count(*) FROM srf GROUP BY 1 ORDER BY 1, 2",
         "a|1|2\na|2|2\nb|1|1\nb|2|1"},
        {"SELECT unnest(array_agg(id ORDER BY id)) FROM srf", "1\n2\n3"},
        {"SELECT DISTINCT ON (generate_series(1, 2)) generate_series(1, 2), id FROM srf ORDER BY "
         "1, 2",
         "1|1\n2|1"},
        {"SELECT sum(generate_series(1, 3))", "ERROR 0A000"},
        {"SELECT array_agg(id ORDER BY generate_series(1, 2)) FROM srf", "ERROR 0A000"},
        {"SELECT CASE WHEN id = 1 THEN generate_series(1, 2) END FROM srf", "ERROR 0A000"},
        {"SELECT coalesce(generate_series(1, 2), 1)", "ERROR 0A000"},
        {"SELECT unnest(array_agg(id)), count(*) FROM srf GROUP BY 1", "ERROR 42803"},
        {"SELECT * FROM generate_series(1, generate_series(1, 2))", "ERROR 0A000"},
        {"INSERT INTO srf VALUES (generate_series(10, 12), '{x}')", "INSERT 0 3"},
        {"INSERT INTO srf VALUES (generate_series(13, 14), '{x}'), (15, '{}')", "ERROR 0A000"},
    };
    RUN_CASES(*state, cases);
}

/* An aggregate belongs to the innermost query whose columns it uses. */
static void aggregates_of_outer_columns_are_the_outer_querys(void **state)
{
    static const struct sql_case cases[] = {
        {"SELECT (SELECT min(x.id) FROM ob LIMIT 1) FROM srf AS x", "1"},
        {"SELECT (SELECT max(x.id)) FROM srf AS x", "3"},
        {"SELECT (SELECT count(*) FILTER (WHERE x.id > 1)) FROM srf AS x", "2"},
        {"SELECT (SELECT max(x.id + pk) FROM ob) FROM srf AS x ORDER BY 1", "12\n13\n14"},
        {"SELECT (SELECT max(x.id) + x.id) FROM srf AS x", "ERROR 42803"},
    };
    RUN_CASES(*state, cases);
}

static void with_queries_that_nobody_reads_are_analyzed_and_not_run(void **state)
{
    static const struct sql_case cases[] = {
        {"WITH w AS (SELECT nosuch FROM ob) SELECT 1", "ERROR 42703"},
        {"WITH w AS (SELECT 1 / (pk - pk) FROM ob FOR UPDATE) SELECT 1", "1"},
        {"WITH w AS (WITH v AS (SELECT 1 + 'x'::text) SELECT 1) SELECT 1", "ERROR 42883"},
        {"WITH w AS (SELECT (SELECT max(pk) FROM ob)) SELECT (SELECT min(pk) FROM ob)", "1"},
    };
    RUN_CASES(*state, cases);
}

static void functions_in_from_stand_side_by_side(void **state)
{
    static const struct sql_case cases[] = {
        {"SELECT * FROM unnest(ARRAY[1, 2, 3], ARRAY['a', 'b']) AS u(n, s)", "1|a\n2|b\n3|~"},
        {"SELECT * FROM ROWS FROM (unnest(ARRAY['x', 'y'], ARRAY[2, 3, 4]), abs(-3)) AS f",
         "x|2|3\ny|3|~\n~|4|~"},
        {"SELECT pk, x FROM ob, unnest(ARRAY[pk, a], ARRAY[u]) AS f(x, y) WHERE pk < 5 ORDER BY 2",
         "1|1\n1|41"},
        {"SELECT unnest(ARRAY[1], ARRAY[2])", "ERROR 42883"},
        {"SELECT g FROM generate_series(1, 2) g", "1\n2"},
        /* functions with several columns, and row values */
        {"SELECT (information_schema._pg_expandarray(ARRAY['a', 'b'])).*", "a|1\nb|2"},
        {"SELECT * FROM information_schema._pg_expandarray(ARRAY['a', 'b']) AS f(v) WHERE n = 2",
         "b|2"},
        {"SELECT (s.k).x, s.k FROM (SELECT information_schema._pg_expandarray(ARRAY['a', 'b c']) "
         "AS k) s WHERE (s.k).n = 2",
         "b c|(\"b c\",2)"},
        {"SELECT ROW(1, NULL, 'a\"b', '')", "(1,,\"a\"\"b\",\"\")"},
        {"SELECT ROW(1, 2) ORDER BY 1", "(1,2)"},
        {"SELECT (ROW(1, 2)).f3", "ERROR 42703"},
        {"SELECT s FROM (SELECT 1 AS x) s", "(1)"}, /* a row, not its column */
        {"SELECT count(s) FROM (SELECT NULL::int AS x) s", "1"},
    };
    RUN_CASES(*state, cases);
}

static void recursive_queries_run_step_by_step(void **state)
{
    static const struct sql_case cases[] = {
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT n FROM t LIMIT 3",
         "1\n2\n3"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION SELECT (n + 1) % 5 FROM t) SELECT n FROM t",
         "1\n2\n3\n4\n0"},
        {"WITH RECURSIVE t(n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM t WHERE n < 3000) "
         "SELECT count(*), sum(n) FROM t",
         "3000|4501500"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 2) "
         "SELECT a.n, b.n FROM t a, t b ORDER BY 1, 2",
         "1|1\n1|2\n2|1\n2|2"},
        /* a WITH query inside reads the rows of the step, each time it is used */
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL (WITH s(m) AS (SELECT n + 1 FROM t WHERE n < "
         "4) SELECT a.m FROM s a, s b)) SELECT n FROM t",
         "1\n2\n3\n4"},
        {"SELECT pk, (WITH RECURSIVE up(n) AS (SELECT ob.pk UNION ALL SELECT n - 1 FROM up WHERE n "
         "> 0) SELECT count(*) FROM up) FROM ob ORDER BY pk",
         "1|2\n5|6\n9|10\n10|11\n11|12"},
        {"SELECT pk FROM ob WHERE pk IN (WITH RECURSIVE d AS (SELECT 1 AS n UNION SELECT pk + 4 "
         "FROM ob, d WHERE pk = n) SELECT n FROM d) ORDER BY pk",
         "1\n5\n9"},
        {"WITH RECURSIVE a AS (SELECT * FROM b), b AS (SELECT 1 AS x) SELECT * FROM a", "1"},
        {"WITH RECURSIVE a AS (SELECT * FROM b), b AS (SELECT * FROM a) SELECT * FROM a",
         "ERROR 0A000"},
        {"WITH RECURSIVE t(n) AS (SELECT * FROM t) SELECT * FROM t", "ERROR 42P19"},
        {"WITH RECURSIVE t(n) AS (SELECT n FROM t UNION ALL SELECT 1) SELECT * FROM t",
         "ERROR 42P19"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT 2 WHERE 3 IN (SELECT n FROM t)) "
         "SELECT * FROM t",
         "ERROR 42P19"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT t.n FROM (SELECT 1) x LEFT JOIN t ON "
         "true) SELECT * FROM t",
         "ERROR 42P19"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT a.n FROM t a, t b) SELECT * FROM t",
         "ERROR 42P19"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT max(n) FROM t) SELECT * FROM t",
         "ERROR 42P19"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t LIMIT 9) SELECT * FROM t",
         "ERROR 0A000"},
        {"WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1.5 FROM t) SELECT * FROM t",
         "ERROR 42804"},
        {"WITH t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT * FROM t", "ERROR 42P01"},
    };
    RUN_CASES(*state, cases);
}

static void window_functions_see_their_frame(void **state)
{
    static const struct sql_case cases[] = {
        {"CREATE TABLE w(id int PRIMARY KEY, a int, b int);"
         "INSERT INTO w SELECT g, g % 2, nullif(g / 2, 0) FROM generate_series(1, 6) g",
         "INSERT 0 6"},
        {"SELECT id, row_number() OVER (PARTITION BY a ORDER BY id DESC) FROM w ORDER BY id",
         "1|3\n2|3\n3|2\n4|2\n5|1\n6|1"},
        {"SELECT b, rank() OVER w1, dense_rank() OVER w1, percent_rank() OVER w1, cume_dist() OVER "
         "w1 FROM w WHERE id < 5 WINDOW w1 AS (ORDER BY b) ORDER BY id",
         "~|4|3|1|1\n1|1|1|0|0.5\n1|1|1|0|0.5\n2|3|2|0.6666666666666666|0.75"},
        {"SELECT ntile(4) OVER (ORDER BY id) FROM w ORDER BY id", "1\n1\n2\n2\n3\n4"},
        {"SELECT lag(id) OVER (ORDER BY id), lead(id, 2, -1) OVER (ORDER BY id) FROM w ORDER BY id",
         "~|3\n1|4\n2|5\n3|6\n4|-1\n5|-1"},
        {"SELECT sum(id) OVER (ORDER BY b), sum(id) OVER (PARTITION BY a), count(*) OVER () FROM w "
         "ORDER BY id",
         "21|9|6\n5|12|6\n5|9|6\n14|12|6\n14|9|6\n20|12|6"},
        {"SELECT sum(id) OVER (ORDER BY id ROWS 1 PRECEDING), count(*) OVER (ORDER BY id ROWS "
         "BETWEEN 2 FOLLOWING AND 3 FOLLOWING), max(id) OVER (ORDER BY b GROUPS BETWEEN CURRENT "
         "ROW AND 1 FOLLOWING) FROM w ORDER BY id",
         "1|2|1\n3|2|5\n5|2|5\n7|1|6\n9|0|6\n11|0|6"},
        {"SELECT first_value(id) OVER w1, last_value(id) OVER w1, nth_value(id, 2) OVER w1 FROM w "
         "WINDOW w1 AS (PARTITION BY a ORDER BY id) ORDER BY id",
         "1|1|~\n2|2|~\n1|3|3\n2|4|4\n1|5|3\n2|6|4"},
        {"SELECT a, sum(sum(id)) OVER (ORDER BY a), rank() OVER (ORDER BY sum(id) DESC) FROM w "
         "GROUP BY a ORDER BY a",
         "0|12|1\n1|21|2"},
        {"SELECT * FROM (SELECT id, a, row_number() OVER (PARTITION BY a ORDER BY id) rn FROM w) s "
         "WHERE rn = 2 AND a = 1",
         "3|1|2"},
        {"SELECT id FROM w ORDER BY row_number() OVER (ORDER BY id DESC) LIMIT 2", "6\n5"},
        {"SELECT 1 FROM w WHERE row_number() OVER () = 1", "ERROR 42P20"},
        {"SELECT sum(row_number() OVER ()) FROM w", "ERROR 42803"},
        {"SELECT row_number() FROM w", "ERROR 42809"},
        {"SELECT row_number() OVER x FROM w", "ERROR 42704"},
        {"SELECT sum(a) OVER (ORDER BY a RANGE 1 PRECEDING) FROM w", "0\n0\n0\n3\n3\n3"},
        {"SELECT sum(a) OVER (ROWS -1 PRECEDING) FROM w", "ERROR 22013"},
        {"SELECT ntile(0) OVER ()", "ERROR 22014"},
    };
    RUN_CASES(*state, cases);
}

/* A chain of 60 tables of which one row is fixed, named in any order. */
static void joins_of_many_tables_stay_small(void **state)
{
    struct world *w = *state;
    struct buf sql = {0};
    enum { N = 60 };
    for (int i = 0; i < N; i++) {
        buf_printf(&sql, "CREATE TABLE j%d(a int PRIMARY KEY, b int);", i);
        buf_printf(&sql, "INSERT INTO j%d SELECT g, g %% 10 + 1 FROM generate_series(1, 10) g;", i);
    }
    buf_put_u8(&sql, 0);
    assert_false(world_run(w, (const char *)sql.data)->failed);
    buf_clear(&sql);
    buf_printf(&sql, "SELECT count(*), sum(j0.a + j%d.b) FROM j0", N - 1);
    for (int i = 1; i < N; i++) {
        buf_printf(&sql, ", j%d", i * 7 % N);
    }
    for (int i = 1; i < N; i++) {
        buf_printf(&sql, "%s j%d.b = j%d.a", i == 1 ? " WHERE" : " AND", i, i - 1);
    }
    buf_printf(&sql, " AND j30.a = 5");
    buf_put_u8(&sql, 0);
    char *text = result_text(world_run(w, (const char *)sql.data));
    assert_string_equal(text, "1|12");
    mem_free(text);
    buf_deinit(&sql);
}

static void small_rules_are_postgresqls(void **state)
{
    static const struct sql_case cases[] = {
        {"SELECT pg_typeof(-2147483648), pg_typeof(-2147483649)", "integer|bigint"},
        {"SELECT pg_typeof(nullif('a'::varchar, 'b'::varchar))", "text"},
        /* the aggregate belongs to the query whose columns it uses */
        {"SELECT (SELECT max(o.pk) FROM srf LIMIT 1) FROM ob o", "11"},
        {"WITH w AS (SELECT 1 / 'x'::text) SELECT 1", "ERROR 42883"},
        {"SELECT count() FROM ob", "ERROR 42809"},
    };
    RUN_CASES(*state, cases);
}

static int setup(void **state)
{
    struct world *w = world_create();
    *state = w;
    return world_run(w, setup_sql)->failed ? -1 : 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_unique_key_orders_the_rows, setup, world_teardown),
        cmocka_unit_test_setup_teardown(set_functions_run_by_depth_and_around_groupings, setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(aggregates_of_outer_columns_are_the_outer_querys, setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(with_queries_that_nobody_reads_are_analyzed_and_not_run,
                                        setup, world_teardown),
        cmocka_unit_test_setup_teardown(functions_in_from_stand_side_by_side, setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(recursive_queries_run_step_by_step, setup, world_teardown),
        cmocka_unit_test_setup_teardown(window_functions_see_their_frame, setup, world_teardown),
        cmocka_unit_test_setup_teardown(small_rules_are_postgresqls, setup, world_teardown),
        cmocka_unit_test_setup_teardown(joins_of_many_tables_stay_small, setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

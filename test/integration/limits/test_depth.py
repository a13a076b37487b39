#!/usr/bin/python3
"""Statements of any depth or length get an answer or a refusal, and the session goes on.

test_depth.py [--all] [CASE...]. Each nesting construct is tried at depths that grow until it is stopped. With --all the depth at which the
refusals begin is found by bisection too, which takes minutes. No turn of the server's loop may be long meanwhile (verdict.py)."""
import sys

import psycopg2

from server import Server, expect, run_cases
from limits.test_survival import MEMORY, run

REFUSALS = ("54001", "54000", "53200")
DEPTHS = (3, 40, 300, 1500, 7000, 40000)
IS_THOROUGH = "--all" in sys.argv
TIMEOUT_MS = 20000 if IS_THOROUGH else 300  # Slow constructs also show that they can be cancelled.


def nest(before, core, after, statement="SELECT {} FROM t"):
    return lambda n: statement.replace("{}", before * n + core + after * n)


def numbered(first, each, last=""):
    return lambda n: first + "".join(each.format(i=i, before=i - 1) for i in range(1, n + 1)) + last.format(n=n)


def do_in_do(n):
    n = min(n, 3000)  # Each level parses all that it contains.
    return "".join(f"DO $q{i}$ BEGIN " for i in range(n)) + "NULL" + "".join(f"; END $q{i}$" for i in reversed(range(n)))


WHERE = "SELECT id FROM t WHERE {}"
CONSTRUCTS = {
    "parentheses": nest("(", "a", ")"),
    "operators to the left": nest("", "a", " + 0"),
    "operators to the right": nest("0 + (", "a", ")"),
    "operators in WHERE": nest("", "a", " + 0", WHERE + " = 1"),
    "chains in chains": nest("(", "a", " + 0" * 20 + ")"),
    "jsonb operators": nest("", "j", " ? 'a' ISNULL"),
    "signs": nest("- ", "a", ""),
    "NOT": nest("NOT ", "a = 1", "", WHERE),
    "IS NULL": nest("", "a", " ISNULL"),
    "AND in OR": nest("(a = 1 AND (a = 2 OR ", "a = 3", "))", WHERE),
    "BETWEEN": nest("(", "(a = 1)", " BETWEEN SYMMETRIC false AND true)"),
    "IN": nest("(", "(a = 1)", " IN (true, false))"),
    "row comparison": nest("((", "a = 1", ", 1) < (true, 2))"),
    "CASE result": nest("CASE WHEN a = 1 THEN ", "a", " END"),
    "CASE operand": nest("CASE ", "a", " WHEN 0 THEN 0 WHEN 1 THEN 1 WHEN 2 THEN 2 END"),
    "NULLIF": nest("nullif(", "s", ", 'x')", WHERE + " = 'a'"),
    "COALESCE": nest("coalesce(", "a", ", 0)"),
    "calls": nest("lower(", "s", ")"),
    "calls in GROUP BY": lambda n: "SELECT {0} FROM t GROUP BY {0}".format("abs(" * n + "a" + ")" * n),
    "casts": nest("", "a", "::text::int"),
    "COLLATE": nest("", "s", ' COLLATE "C"'),
    "arrays": nest("ARRAY[(", "ARRAY[a]", ")[1]]"),
    "rows": nest("ROW(", "a", ")", "SELECT {} IS NULL FROM t"),
    "rows as text": nest("ROW(", "'\"'::text", ")", "SELECT length({}::text)"),
    "scalar sub-selects": nest("(SELECT ", "a", ")"),
    "EXISTS": nest("EXISTS (SELECT FROM t WHERE ", "a = 1", ")", WHERE),
    "IN sub-selects": nest("a IN (SELECT a FROM t WHERE ", "a = 1", ")", WHERE),
    "sub-selects in FROM": nest("(SELECT a + 0 a FROM ", "t", ") x", "SELECT a FROM {} WHERE a = 1"),
    "columns that double": nest("(SELECT a * a a FROM ", "t", ") x", "SELECT a FROM {} WHERE a = 1"),
    "sorts and limits": nest("(SELECT a FROM ", "t", " ORDER BY a LIMIT 5) x", "SELECT a FROM {}"),
    "aggregates": nest("(SELECT max(a) a FROM ", "t", ") x", "SELECT a FROM {}"),
    "windows": nest("(SELECT max(a) OVER () a FROM ", "t", ") x", "SELECT a FROM {}"),
    "UNION to the right": nest("SELECT 1 UNION ALL (", "SELECT 1", ")", "{}"),
    "INTERSECT": nest("", "SELECT 1", " INTERSECT SELECT 1", "{}"),
    "EXCEPT and UNION": nest("", "SELECT 1", " EXCEPT SELECT 2 UNION SELECT 3", "{}"),
    "joins to the left": numbered("SELECT count(*) FROM t t0", " LEFT JOIN t t{i} ON t{i}.id = t{before}.id"),
    "joins to the right": lambda n: "SELECT 1 FROM t t0" + "".join(f" JOIN t t{i + 1}" for i in range(n)) + " ON true" * n,
    "lateral joins": numbered("SELECT 1 FROM t t0", ", LATERAL (SELECT t{before}.a OFFSET 0) t{i}"),
    "WITH in WITH": nest("WITH w AS (", "SELECT 1", ") SELECT * FROM w", "{}"),
    "materialized WITH": numbered("WITH w0 AS (SELECT 1 a)", ", w{i} AS MATERIALIZED (TABLE w{before})", " TABLE w{n}"),
    "WITH that doubles": numbered("WITH w0 AS (SELECT 1 a)", ", w{i} AS NOT MATERIALIZED (TABLE w{before} UNION TABLE w{before})",
                                  " TABLE w{n}"),
    "grouping sets": nest("GROUPING SETS (", "a", ")", "SELECT a FROM t GROUP BY {}"),
    "EXPLAIN": nest("abs(", "a", ")", "EXPLAIN VERBOSE SELECT {} FROM t"),
    "UPDATE": nest("abs(", "a", ")", "UPDATE t SET a = {}"),
    "CHECK and DEFAULT": nest("abs(", "1", ")", "BEGIN; CREATE TABLE c (a int DEFAULT {} CHECK (a = {})); INSERT INTO c DEFAULT VALUES"),
    "view definition": nest("abs(", "a", ")", "BEGIN; CREATE VIEW v AS SELECT {} FROM t; SELECT pg_get_viewdef('v'), * FROM v; ROLLBACK"),
    "blocks in DO": nest("BEGIN ", "NULL;", " END;", "DO $$ {} $$"),
    "DO in DO": do_in_do,
    "json": nest("[", "1", "]", "SELECT json_strip_nulls('{}'), '{}'::json #> '{0,0}'"),
    "jsonb": nest('{"a":', "1", "}", "SELECT jsonb_pretty('{}'), '{}'::jsonb @> '{}', jsonb_path_query_first('{}', '$.**')"),
    "jsonb in shards": nest("[", "1", "]", "SELECT id FROM t WHERE j @> '{}' OR jsonb_strip_nulls(j || '{}') = j"),
    "jsonb by recursion": lambda n: f"WITH RECURSIVE r (i, j) AS (SELECT 0, '1'::jsonb UNION ALL SELECT i + 1, jsonb_build_array(j) "
                                    f"FROM r WHERE i < {n}) SELECT j FROM r WHERE i = {n}",
    "jsonpath": nest("(1 + ", "1", ")", "SELECT jsonb_path_query('1', '{}'), '{}'::jsonpath::text"),
    "jsonpath chain": nest("", "$", " + 1", "SELECT jsonb_path_query('1', '{}'), '{}'::jsonpath::text"),
    "jsonpath filters": nest("@ ? (exists(", "@", "))", "SELECT id FROM t WHERE j @? '$ ? (exists({}))'"),
    "tsquery": nest("!(a & ", "b", ")", "SELECT '{}'::tsquery::text, numnode('{}') FROM t WHERE to_tsvector('simple', s) @@ '{}'"),
    "tsquery chain": nest("", "a", " <-> a", "SELECT ts_rank('a:1', '{}'), querytree('{}'), ts_rewrite('{}', 'a', 'b')"),
    "array literal": nest("{", "1", "}", "SELECT '{}'::int[]"),
    "regular expression": nest("(", "a", ")", "SELECT id FROM t WHERE s ~ '{}'"),
    "xml": nest("<a>", "", "</a>", "SELECT '{}'::xml"),
}


def outcome(conn, sql):
    """The SQLSTATE. The session must work afterwards."""
    state = "00000"
    try:
        run(conn, sql)
    except psycopg2.Error as e:
        expect(not conn.closed, f"the session has ended: {e}")
        state = e.pgcode
    run(conn, "ROLLBACK")
    return state


def sweep(server, name, make):
    # Statements that are wrong at any depth, or at a depth that PostgreSQL refuses with another error too.
    errors = {"jsonb operators": "42883", "regular expression": "2201B", "xml": "2200N", "array literal": "22P02"}

    def case():
        conn = server.connect()
        run(conn, f"SET statement_timeout = {TIMEOUT_MS}")

        def works(n):
            state = outcome(conn, make(n))
            expect(state in ("00000", "57014", errors.get(name), *REFUSALS), f"depth {n}: {state}")
            expect(n > DEPTHS[0] or state not in REFUSALS, f"depth {n} is refused with {state}")
            return state not in (*REFUSALS, "57014")

        low, high = 0, DEPTHS[-1]
        for n in DEPTHS:
            if not works(n):
                high = n
                break
            low = n
        while IS_THOROUGH and high - low > 1 + low // 100:
            middle = (low + high) // 2
            low, high = (middle, high) if works(middle) else (low, middle)
        conn.close()
        return f"works at {low}, is stopped at {high}" if low < high else f"works at {low}"
    return case


def stacked_objects(server):
    """Views on views, domains over domains and composite types in composite types."""
    conn = server.connect()
    kinds = (("CREATE VIEW v0 AS SELECT a FROM t", "CREATE VIEW v{i} AS SELECT a FROM v{before}", "SELECT a FROM v{i}"),
             ("CREATE DOMAIN d0 AS int", "CREATE DOMAIN d{i} AS d{before} CHECK (VALUE > 0)", "SELECT 1::d{i}"),
             ("CREATE TYPE c0 AS (a int)", "CREATE TYPE c{i} AS (a c{before})",
              "SELECT to_jsonb(jsonb_populate_record(NULL::c{i}, '{{}}'))"))
    for first, more, use in kinds:
        run(conn, first)
        for i in range(1, 400 if IS_THOROUGH else 40):
            state = outcome(conn, more.format(i=i, before=i - 1) + "; " + use.format(i=i))
            expect(state == "00000" or (state in REFUSALS and i > 20), f"{more} at depth {i}: {state}")
            if state != "00000":
                break


def chain(server, sql, want):
    def case():
        conn = server.connect()
        have = run(conn, sql)
        conn.close()
        expect(have == want, f"{str(have)[:200]}, not {str(want)[:200]}")
    return case


def listed(pattern, between, n):
    return between.join(pattern.format(i=i, before=i - 1, few=i % 7) for i in range(1, n + 1))


CHAINS = {
    "5,000 branches of UNION ALL": (listed("SELECT {i}", " UNION ALL ", 5000), [(i,) for i in range(1, 5001)]),
    "5,000 branches of UNION": (listed("SELECT {few}", " UNION ", 5000) + " UNION ALL SELECT 6.0 ORDER BY 1",
                                [(i,) for i in (0, 1, 2, 3, 4, 5, 6, 6)]),
    "UNION and UNION ALL": (f"SELECT count(*) FROM ({listed('SELECT {few}', ' UNION ALL ', 30)} UNION SELECT 1 UNION ALL "
                            f"{listed('SELECT {few}', ' UNION ALL ', 30)}) x (n) WHERE n < 2", [(2 + 9,)]),
    "5,000 branches over a table": (f"SELECT sum(n) FROM ({listed('SELECT a + {i} n, id FROM t', ' UNION ALL ', 5000)}) x WHERE id = 1",
                                    [(5000 * 5003 // 2,)]),
    "5,000 terms of OR": (WHERE.format(listed("a + {i} = 5001", " OR ", 5000)), [(1,)]),
    "5,000 terms of AND": (WHERE.format(listed("a <= {i}", " AND ", 5000)), [(1,)]),
    "5,000 terms of OR in parentheses": (WHERE.format("(" * 5000 + "a = 0" + listed(" OR a = {i})", "", 5000)), [(1,)]),
    "5,000 WITH queries": (f"WITH w0 AS (SELECT a FROM t), {listed('w{i} AS (SELECT a + 1 a FROM w{before})', ', ', 5000)} TABLE w5000",
                           [(5001,)]),
    "1,000 FROM items": (f"SELECT t1000.s FROM t t0, {listed('t t{i}', ', ', 1000)} "
                         f"WHERE {listed('t{i}.id = t{before}.id', ' AND ', 1000)}", [("a",)]),
    "1,000 joins": (f"SELECT t1000.s FROM t t0 {listed('JOIN t t{i} ON t{i}.id = t0.a', ' ', 1000)}", [("a",)]),
    "10,000 statements": ("select 1;" * 9999 + "select 2", [(2,)]),
    "ANY over a sub-select's array": ("SELECT count(*) FROM generate_series(0, 30000) g "
                                      "WHERE g = ANY (ARRAY(SELECT generate_series(1, 30000)))", [(30000,)]),
    "subscripts of a long array": ("SELECT sum(a[i]), count(a[i + 9]) FROM (SELECT '[-9:-9]={0}'::int[] || array_agg(g) a FROM "
                                   "generate_series(1, 30000) g) d, generate_subscripts(a, 1) i", [(30000 * 30001 // 2, 29992)]),
    "difference of long multiranges": ("SELECT range_agg(int4range(4 * g, 4 * g + 3)) - range_agg(int4range(4 * g + 1, 4 * g + 5)) = "
                                       "'{[4,5)}' FROM generate_series(1, 20000) g", [(True,)]),
    "nested NULLIF": (nest("nullif(", "s", ", 'x')", "SELECT {} FROM t WHERE {} = 'a'")(100), [("a",)]),
    "nested CASE operands": (nest("CASE ", "a", listed(" WHEN {before} THEN {i}", "", 10) + " END")(8), [(9,)]),
}


SLOW_TEST = "polygon(20000 * a, circle '((0,0),1)') @> polygon(20000, circle '((0,0),0.9)')"
LONG_WORK = {  # Each would take minutes or gigabytes. "t" makes a shard compute it.
    "array_to_string": "SELECT length(array_to_string(array_fill(1, ARRAY[100000]), repeat('b', 100000)))",
    "array_to_string in a shard": "SELECT id FROM t WHERE array_to_string(array_fill(a, ARRAY[100000]), repeat(s, 100000)) = ''",
    "a filter in a shard": f"SELECT id FROM t WHERE {SLOW_TEST}",
    "an aggregate in a shard": f"SELECT count({SLOW_TEST}) FROM t",
    "an UPDATE in a shard": f"UPDATE t SET a = ({SLOW_TEST})::int",
    "ALL over an array": "SELECT count(*) FROM generate_series(1, 100000) g WHERE g > ALL (ARRAY(SELECT -generate_series(1, 100000)))",
    "long numerics in a series": "SELECT count(*) FROM generate_series(1e131000, 1e131001, 1)",
    "long numerics in an aggregate": "SELECT stddev(1e60000 + g) FROM generate_series(1, 1000000) g",
    "long numerics in calls": "SELECT count(factorial(32000 - g % 2)) FROM generate_series(1, 1000000) g",
    "a phrase of prefixes": "SELECT count(v @@ q) FROM (SELECT to_tsvector('simple', string_agg('w' || g, ' ')) v FROM "
                            "generate_series(1, 16000) g) x, (SELECT string_agg('w:*', ' <-> ')::tsquery q FROM generate_series(1, 900)) y",
}


def is_stopped(server, sql):
    def case():
        conn = server.connect()
        run(conn, "SET statement_timeout = 200")
        state = outcome(conn, sql)
        conn.close()
        expect(state in ("57014", "53200"), f"{state} instead of a timeout or a refusal")
    return case


def memory_is_bounded():
    """Without a timeout, the memory limit ends what would take gigabytes. Notices leave while their block runs."""
    with Server(values={**MEMORY, "sql.session_memory_mb": 16}).start() as server:
        conn = server.connect()
        run(conn, "CREATE TABLE t (id int PRIMARY KEY, a int, s text); INSERT INTO t VALUES (1, 1, 'a')")
        rows = "ROW(" * 14 + "repeat('\"', 100000)" + ")" * 14  # Each level doubles the quotes.
        for sql in (LONG_WORK["array_to_string"], f"SELECT length({rows}::text)", f"SELECT {rows}"):
            expect(outcome(conn, sql) == "53200", f"not refused: {sql}")
        for grows in ("s := s || w", "a := a || w", "a[cardinality(a) + 100000] := 'x'"):
            sql = f"DO $$ DECLARE s text := ''; a text[] := '{{}}'; w text := repeat('x', 9000); BEGIN LOOP {grows}; END LOOP; END $$"
            expect(outcome(conn, sql) == "53200", f"not refused: {sql}")
        block = "DO $$ BEGIN FOR i IN 1..300 LOOP RAISE NOTICE '% %', i, repeat('x', 100000); END LOOP; END $$"
        for sql in (block, f"DO $outer$ BEGIN {block}; END $outer$"):
            conn.notices.clear()
            run(conn, sql)
            expect(conn.notices[-1].startswith("NOTICE:  300 x"), "the last notice has not come")


def sliding_frames(server):
    """Aggregates over long moving frames equal those over arrays of the same frames, which are made row by row."""
    conn = server.connect()
    frames = ("ROWS 40 PRECEDING", "ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING", "RANGE BETWEEN 9 PRECEDING AND 12 FOLLOWING",
              "GROUPS BETWEEN 30 PRECEDING AND 3 PRECEDING", "ROWS BETWEEN 30 PRECEDING AND 30 FOLLOWING EXCLUDE GROUP")
    calls = ("count(*)", "count(v)", "sum(v)", "avg(v)", "min(v)", "max(v)", "sum(v / 8.0)", "sum(v) FILTER (WHERE v % 3 = 0)")
    for frame in frames:
        wrong = run(conn, f"""SELECT count(*) FILTER (WHERE r::text <> (SELECT ROW({', '.join(calls)})::text FROM unnest(vs) v)), count(*)
                              FROM (SELECT ROW({', '.join(c + ' OVER w' for c in calls)}) r, array_agg(v) OVER w vs
                                    FROM (SELECT g, nullif(g * 7919 % 101, 5) v FROM generate_series(1, 400) g) x
                                    WINDOW w AS (PARTITION BY g / 250 ORDER BY g / 2 {frame})) y""")
        expect(wrong == [(0, 400)], f"{frame}: {wrong}")


def a_thousand_levels(server):
    """docs/reference/limits.md. Frames are largest with link-time optimization, as in the packages."""
    conn = server.connect()
    run(conn, """CREATE FUNCTION depth(n int) RETURNS int LANGUAGE sql AS
                 'SELECT CASE WHEN n = 0 THEN 0 ELSE 1 + depth(n - 1) END FROM t WHERE id = 1';
                 CREATE TABLE links (n int);
                 CREATE FUNCTION next_link() RETURNS trigger LANGUAGE plpgsql AS
                 'BEGIN IF NEW.n > 0 THEN INSERT INTO links VALUES (NEW.n - 1); END IF; RETURN NEW; END';
                 CREATE TRIGGER link BEFORE INSERT ON links FOR EACH ROW EXECUTE FUNCTION next_link()""")
    run(conn, "INSERT INTO links VALUES (1000)")
    reached = run(conn, "SELECT depth(1000), count(*) FROM links")
    expect(reached == [(1000, 1001)], f"a function and a trigger: {reached}")


def main():
    wanted = [a for a in sys.argv[1:] if a != "--all"]
    with Server(values={"sql.session_memory_mb": 400}).start() as server:
        conn = server.connect()
        run(conn, "CREATE TABLE t (id int PRIMARY KEY, a int, s text, j jsonb); INSERT INTO t VALUES (1, 1, 'a', '[1]')")
        cases = [(name, chain(server, *x)) for name, x in CHAINS.items()]
        cases += [(name, sweep(server, name, make)) for name, make in CONSTRUCTS.items()]
        cases += [(name, is_stopped(server, sql)) for name, sql in LONG_WORK.items()]
        cases += [("stacked objects", lambda: stacked_objects(server)), ("sliding frames", lambda: sliding_frames(server)),
                  ("a thousand levels", lambda: a_thousand_levels(server)), ("memory", memory_is_bounded)]
        code = run_cases([c for c in cases if not wanted or c[0] in wanted])
        expect(server.is_up() and server.metric("sherd_sessions_lost_total") == 0, f"a session or the server has ended:\n{server.text()}")
    return code


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""Users' functions in indexes and partition keys: the index agrees with its table whatever the function does or becomes.

    test_index_routines.py [case ...]"""
import concurrent.futures
import itertools
import sys
import threading

import psycopg2

from cluster import Cluster, query
from server import Failed, expect, expect_text, run_cases


def refused(conn, sql, sqlstate, *parts):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == sqlstate, f"{sql}: {e.pgcode} {e}")
        return expect_text(str(e), *parts)
    raise Failed(f"not refused: {sql}")


def gives(conn, sql, *rows):
    got = query(conn, sql)
    expect(got == list(rows), f"{sql}: {got}")


def is_sound(conn):
    gives(conn, "SELECT * FROM sherd_check()")


def rebuilds(conn, sql, count):
    conn.notices.clear()
    query(conn, sql)
    expect(sum("rebuilding index" in notice for notice in conn.notices) == count, f"{sql}: {conn.notices}")


def function(name, body, language="sql", result="text"):
    return f"CREATE OR REPLACE FUNCTION {name} RETURNS {result} IMMUTABLE LANGUAGE {language} AS $${body}$$;"


def liars_are_refused(conn, _):
    query(conn, "CREATE TABLE t (s text); CREATE TABLE other (s text); CREATE SEQUENCE q")
    for body in ("SELECT $1 || now()", "SELECT $1 || current_date", "SELECT $1 || random()", "SELECT min(s) FROM other",
                 "SELECT $1 || nextval('q')", "SELECT current_setting('role')"):
        query(conn, function("f(text)", body))
        refused(conn, "CREATE INDEX ON t (f(s))", "42P17", 'Function "f"')
    query(conn, function("g(text)", "SELECT f($1)"))
    refused(conn, "CREATE INDEX ON t (s) WHERE g(s) > ''", "42P17")
    query(conn, function("dynamic(text)", "BEGIN EXECUTE 'SELECT 1'; RETURN $1; END", "plpgsql"))
    refused(conn, "CREATE TABLE p (s text) PARTITION BY LIST (dynamic(s))", "42P17", "EXECUTE")


def hidden_lies_fail_when_reached(conn, _):
    """The words of these bodies do not give them away."""
    query(conn, "CREATE TABLE t (s text); CREATE TABLE other (s text)")
    query(conn, function("f(text)", """BEGIN
        IF $1 = 'table' THEN RETURN (SELECT min(o.s) FROM (VALUES (1)) v, other o); END IF;
        IF $1 = 'user' THEN RETURN current_user; END IF;
        IF $1 = 'clock' THEN RETURN age('2000-01-01'::timestamp); END IF;
        RETURN $1;
        EXCEPTION WHEN OTHERS THEN RETURN 'caught'; END""", "plpgsql") + "CREATE INDEX ON t (f(s)); INSERT INTO t VALUES ('fine')")
    gives(conn, "SELECT f('table'), f('user')", (None, "sherd"))
    for value in ("table", "user", "clock"):
        refused(conn, f"INSERT INTO t VALUES ('{value}')", "42P17")
    is_sound(conn)


def settings_are_those_of_the_index(conn, other):
    query(conn, function("day(timestamptz)", "SELECT to_char($1, 'YYYY-MM-DD')"))
    query(conn, function("suffix()", "SELECT '!'") + function("marked(timestamptz)", "SELECT day($1) || suffix()"))
    query(conn, "SET TimeZone = 'Asia/Tokyo'; CREATE TABLE t (id int PRIMARY KEY, at timestamptz); CREATE UNIQUE INDEX ON t (marked(at))")
    query(conn, "INSERT INTO t VALUES (1, '2030-01-01 20:00Z'), (2, '2030-01-01 10:00Z')")
    query(other, "CREATE SCHEMA own;" + function("own.suffix()", "SELECT '?'") + "SET TimeZone = 'UTC'; SET search_path = own, public")
    refused(other, "INSERT INTO t VALUES (3, '2030-01-02 01:00Z')", "23505", "2030-01-02!")
    query(other, "UPDATE t SET at = at + '5 days'; DELETE FROM t WHERE id = 2")
    is_sound(other)
    gives(conn, "SET enable_seqscan = off; SELECT id FROM t WHERE marked(at) = '2030-01-07!'", (1,))


def replacing_rebuilds(conn, other):
    query(conn, function("inner_part(text)", "SELECT lower($1)") + function("f(text)", "BEGIN RETURN inner_part($1); END", "plpgsql"))
    query(conn, "CREATE TABLE t (s text) PARTITION BY HASH (s); CREATE UNIQUE INDEX ON t (s, f(s));"
                "CREATE TABLE t0 PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0);"
                "CREATE TABLE u (s text); CREATE UNIQUE INDEX ON u (f(s)); CREATE INDEX ON u (s);"
                "INSERT INTO t VALUES ('Ab'), ('Ac'); INSERT INTO u TABLE t")
    query(other, "SET enable_seqscan = off")
    expect("u_f_idx" in str(query(other, "EXPLAIN SELECT s FROM u WHERE f(s) = 'ab'")), "the index is not used")
    gives(other, "SELECT s FROM u WHERE f(s) = 'ab'", ("Ab",))
    rebuilds(conn, function("inner_part(text)", "SELECT lower($1)") + "ALTER FUNCTION f RENAME TO g; ALTER FUNCTION g COST 5", 0)
    rebuilds(conn, function("inner_part(text)", "SELECT upper($1)"), 2)
    gives(other, "SELECT s FROM u WHERE g(s) = 'AB' UNION ALL SELECT s FROM t WHERE s = 'Ac' AND g(s) = 'AC'", ("Ab",), ("Ac",))
    refused(conn, function("inner_part(text)", "SELECT left($1, 1)"), "23505")
    refused(conn, function("inner_part(text)", "SELECT $1 || random()"), "42P17")
    refused(conn, "DROP FUNCTION inner_part", "42883", "has to be rebuilt")
    query(conn, "BEGIN; INSERT INTO u VALUES ('x');" + function("g(text)", "SELECT reverse($1)") + "DELETE FROM u WHERE g(s) = 'bA'")
    gives(conn, "SELECT count(*) FROM u", (2,))
    query(conn, "ROLLBACK")
    query(other, "DELETE FROM u WHERE g(s) = 'AC'; INSERT INTO u VALUES ('ab') ON CONFLICT (g(s)) DO NOTHING")
    gives(conn, "TABLE u", ("Ab",))
    is_sound(conn)


def write_until(conn, first_id, is_over, progress):
    """Inserts, updates, upserts and deletes rows of its own. Returns the rows that it has left."""
    rows = {}
    query(conn, "PREPARE put(int, text) AS INSERT INTO t VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET s = excluded.s")
    for n in itertools.count():
        if is_over.is_set():
            return rows
        key, value = first_id + n % 7, f"Row {first_id} nr {n}"
        if key not in rows:
            query(conn, f"INSERT INTO t VALUES ({key}, '{value}')")
        elif n % 4 == 0:
            query(conn, f"DELETE FROM t WHERE id = {key}")
            value = None
        elif n % 4 == 1:
            query(conn, f"EXECUTE put({key}, '{value}')")
        elif n % 4 == 2:
            query(conn, f"UPDATE t SET s = '{value}' WHERE id = {key}")
        else:
            query(conn, f"BEGIN; CALL set_text({key}, 'Before {value}'); CALL set_text({key}, '{value}'); COMMIT")
        rows = {k: v for k, v in {**rows, key: value}.items() if v is not None}
        progress.release()


def replacing_beside_writers(conn, other):
    """Writers on both nodes, with cached plans, while the function that the index's function calls is replaced."""
    query(conn, function("part(text)", "SELECT lower($1)") + function("f(text)", "BEGIN RETURN part($1); END", "plpgsql"))
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, s text); CREATE UNIQUE INDEX ON t (f(s)); CREATE INDEX ON t (id) WHERE f(s) < 'a';"
                "CREATE PROCEDURE set_text(int, text) LANGUAGE sql AS 'UPDATE t SET s = $2 WHERE id = $1'")
    writers = [psycopg2.connect(c.dsn) for c in (other, other, conn)]
    progress = [threading.Semaphore(0) for _ in writers]
    is_over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(len(writers)) as pool:
        for writer in writers:
            writer.autocommit = True
        results = [pool.submit(write_until, writer, 100 * i, is_over, progress[i]) for i, writer in enumerate(writers)]
        try:
            for body in ("upper($1)", "lower($1)", "reverse($1)", "$1 || '!'", "md5($1)", "upper($1)"):
                rebuilds(conn, function("part(text)", f"SELECT {body}"), 2)
                for done, result in zip(progress, results):
                    while done.acquire(blocking=False):
                        pass
                    for _ in range(4):
                        while not done.acquire(timeout=1):
                            expect(not result.done(), f"a writer has ended: {result.done() and result.exception()}")
                is_sound(conn)  # The next rebuild would hide a wrong entry.
        finally:
            is_over.set()
        rows = sorted(row for result in results for row in result.result().items())
    query(other, "SET enable_seqscan = off")
    gives(other, "SELECT id, s FROM t ORDER BY id", *rows)
    for key, value in rows:
        gives(other, f"SELECT id FROM t WHERE f(s) = '{value.upper()}'", (key,))
    is_sound(conn)


def changes_beside_a_new_index(conn, other):
    """A transaction cannot rebuild an index that another one has created since its change."""
    query(conn, function("tag(bigint)", "SELECT 'big'") + function("f(text)", "SELECT $1 || tag(1)"))
    query(conn, "CREATE TABLE t (s text); INSERT INTO t VALUES ('a'); SET enable_seqscan = off")
    query(conn, "BEGIN;" + function("tag(bigint)", "SELECT 'large'"))
    query(other, "CREATE INDEX first ON t (f(s))")
    refused(conn, "COMMIT", "40001")
    gives(conn, "SELECT s FROM t WHERE f(s) = 'abig'", ("a",))
    is_sound(conn)

    query(conn, "DROP INDEX first")
    query(conn, "BEGIN;" + function("tag(int)", "SELECT 'small'"))
    query(other, "CREATE INDEX ON t (f(s)); CREATE INDEX ON t (s) WHERE f(s) = 'asmall'")
    refused(conn, "COMMIT", "40001")
    rebuilds(conn, function("tag(int)", "SELECT 'small'"), 2)
    gives(conn, "SELECT s FROM t WHERE f(s) = 'asmall'", ("a",))
    query(conn, "INSERT INTO t VALUES ('b')")
    expect("t_f_idx" in str(query(conn, "EXPLAIN SELECT s FROM t WHERE f(s) = 'bsmall'")), "the index is not used")
    is_sound(conn)


def overloads_and_labels_rebuild(conn, _):
    query(conn, "CREATE TYPE mood AS ENUM ('sad');" + function("tag(bigint)", "SELECT 'big'") + function("f(mood)", "SELECT $1 || tag(1)"))
    query(conn, "CREATE TABLE t (m mood); INSERT INTO t VALUES ('sad'); CREATE INDEX ON t (f(m)); SET enable_seqscan = off")
    rebuilds(conn, function("unrelated()", "SELECT ''") + "CREATE TABLE more ()", 0)
    rebuilds(conn, function("tag(int)", "SELECT 'small'"), 1)
    rebuilds(conn, "ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'", 1)
    gives(conn, "SELECT count(*) FROM t WHERE f(m) = 'bluesmall'", (1,))
    is_sound(conn)


def partition_keys_stay(conn, _):
    query(conn, function("side(int)", "SELECT $1 % 2", result="int") + "CREATE TABLE t (n int) PARTITION BY LIST (side(n));"
          "CREATE TABLE even PARTITION OF t FOR VALUES IN (0); CREATE TABLE odd PARTITION OF t DEFAULT;"
          "INSERT INTO t VALUES (1), (2), (3); UPDATE t SET n = 4 WHERE n = 3")
    gives(conn, "SELECT n FROM even ORDER BY n", (2,), (4,))
    refused(conn, "INSERT INTO even VALUES (5)", "23514")
    refused(conn, function("side(int)", "SELECT $1 % 3", result="int"), "2BP01")
    query(conn, function("side(int)", "SELECT $1 % 2", result="int"))
    is_sound(conn)


def check_runs_no_open_code(conn, _):
    """It would run with the privileges of whoever checks."""
    query(conn, function("f(int)", "BEGIN RAISE NOTICE 'it ran'; RETURN $1; END", "plpgsql", "int"))
    query(conn, "CREATE TABLE t (n int CHECK (f(n) > 0), m int GENERATED ALWAYS AS (f(n)) STORED); INSERT INTO t VALUES (1)")
    conn.notices.clear()
    is_sound(conn)
    expect("it ran" not in "".join(conn.notices), conn.notices)
    expect_text("".join(conn.notices), "t_n_check", '"m"')


CASES = (liars_are_refused, hidden_lies_fail_when_reached, settings_are_those_of_the_index, replacing_rebuilds,
         replacing_beside_writers, changes_beside_a_new_index, overloads_and_labels_rebuild, partition_keys_stay,
         check_runs_no_open_code)


def main():
    with Cluster(2) as cluster:
        def in_own_database(case):
            query(cluster.connect(), f"CREATE DATABASE {case.__name__}")
            return case(cluster.connect(1, case.__name__), cluster.connect(2, case.__name__))
        return run_cases([(case.__name__, lambda case=case: in_own_database(case)) for case in CASES
                          if case.__name__ in sys.argv[1:] or not sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""Large statements beside a client with small ones. No loop takes a long turn (verdict.py), and no small statement
waits for long. test_neighbours.py [CASE...]"""
import io
import sys

import psycopg2

import verdict
from neighbour import Neighbour
from server import Server, expect, run_cases
from limits.test_survival import MEMORY, NO_FILES, run, sqlstate

LONGEST_WAIT_SECONDS = 10


def beside(prepare, work, values=None):
    """Runs the work, on a connection of its own, beside the neighbour."""
    def case():
        with Server(values=values).start() as s:
            conn = s.connect()
            for sql in prepare:
                run(conn, sql)
            with Neighbour(s.ports["sql"]) as n:
                work(conn)
            expect(n.count > 0, "the neighbour has done nothing")
            for wait in n.slow:
                verdict.expect_within(LONGEST_WAIT_SECONDS, *wait, "a small statement")
            return f"{n.worst_ms} ms at most, {n.median_ms} ms as a rule"
    return case


def statements(*all_of_them):
    def work(conn):
        for sql, want in all_of_them:
            have = sqlstate(conn, sql)
            expect(have == want, f"{sql[:100]}: {have}, not {want}")
    return work


def unclosed_quote(conn):
    text = '1,"' + "some text, and more\n" * (32 * 2**20 // 20)
    try:
        conn.cursor().copy_expert("COPY c FROM STDIN (FORMAT csv)", io.StringIO(text))
    except psycopg2.Error as e:
        expect(e.pgcode == "22P04", f"an unclosed quote is {e.pgcode}")
    else:
        expect(False, "a file with an unclosed quote was taken")


def huge_rows(conn):
    conn.cursor().copy_expert("COPY c FROM STDIN", io.StringIO("".join(f"{i}\t{'x' * 2000000}\n" for i in range(5))))
    expect(run(conn, "SELECT count(*), min(length(b)) FROM c") == [(5, 2000000)], "the rows")


ROWS = ("CREATE TABLE t (id int PRIMARY KEY, a int, b text)", "CREATE INDEX ON t (a)",
        "INSERT INTO t SELECT i, i, repeat('x', 30) FROM generate_series(1, 10000) i")
COPIED = ("CREATE TABLE c (a int, b text)",)


def numbers(n, text="{}", between=","):
    return between.join(text.format(i) for i in range(n))


def main():
    cases = {
        "an unclosed quote in a CSV": beside(COPIED, unclosed_quote),
        "rows of megabytes": beside(COPIED, huge_rows),
        "statements beyond the memory": beside(ROWS, statements(
            ("SELECT i FROM generate_series(1, 900000) i ORDER BY -i, i::text", "53200"),
            ("SELECT length(string_agg(repeat('x', 1000), ',')) FROM generate_series(1, 100000) i", "53200"),
            ("SELECT array_length(array_agg(i::text), 1) FROM generate_series(1, 2000000) i", "53200"),
            ("SELECT length(repeat('x', 100000000))", "53200"),
            ("SELECT count(*) FROM generate_series(1, 900000) x JOIN generate_series(1, 900000) y ON x = y", "53200"),
            ("BEGIN; DECLARE h CURSOR WITH HOLD FOR SELECT i, repeat('x', 100) FROM generate_series(1, 900000) i; COMMIT", "53200"),
            ("ROLLBACK", "00000"), ("SELECT 1", "00000")), NO_FILES),
        "temporary files": beside((), statements(
            ("SELECT i FROM generate_series(1, 400000) i ORDER BY -i, i::text OFFSET 399999", "00000"),
            ("SELECT count(*) FROM generate_series(1, 400000) x JOIN generate_series(1, 400000) y ON x = y", "00000")), MEMORY),
        "changes of many rows": beside(ROWS, statements(
            ("INSERT INTO t SELECT i, i, 'y' FROM generate_series(1, 25000) i ON CONFLICT DO NOTHING", "00000"),
            ("UPDATE t SET a = a + 1", "00000"), ("DELETE FROM t", "00000"))),
        "ten thousands of conditions": beside(ROWS, statements(
            (f"SELECT count(*) FROM t WHERE id IN ({numbers(20000)})", "00000"),
            (f"SELECT count(*) FROM t WHERE b IN ({numbers(20000, chr(39) + '{}' + chr(39))})", "00000"),
            (f"SELECT count(*) FROM t WHERE {numbers(5000, '(id = {0} AND a = {0})', ' OR ')}", "00000"),
            (f"INSERT INTO t VALUES {numbers(10000, '(-{0} - 1, {0}, NULL)')}", "00000"))),
        "1,600 columns": beside((), statements(
            (f"CREATE TABLE w ({numbers(1600, 'c{} int')})", "00000"),
            ("INSERT INTO w (c1) SELECT i FROM generate_series(1, 300) i", "00000"), ("DROP TABLE w", "00000"))),
        "hundreds of shards": beside((), statements(
            ("CREATE TABLE h (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 300)", "00000"),
            ("INSERT INTO h SELECT i, i FROM generate_series(1, 1000) i", "00000"), ("DROP TABLE h", "00000"))),
    }
    return run_cases([(name, fn) for name, fn in cases.items() if len(sys.argv) < 2 or name in sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())

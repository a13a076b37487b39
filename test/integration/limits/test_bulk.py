#!/usr/bin/python3
"""Statements that write several times a session's memory, and loads beside each other."""
import io
import sys

import psycopg2
from server import Server, expect, run_cases
from limits.test_spill import SMALL, nothing_is_left
from limits.test_survival import run, sqlstate

N = 12000


def gives(conn, sql, want):
    have = run(conn, sql)
    expect(have == want, f"{sql}: {have}, not {want}")


def copy(conn, table, rows):
    conn.cursor().copy_expert(f"COPY {table} FROM STDIN", io.StringIO("".join("\t".join(map(str, r)) + "\n" for r in rows)))


def beyond_memory():
    with Server(values=SMALL).start() as s:
        conn = s.connect()
        run(conn, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (0)")
        run(conn, "CREATE TABLE t (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE, k int UNIQUE, pad text)")
        copy(conn, "t", ((i * 7919 % N, 0, i, "x" * 1500) for i in range(N)))
        expect(s.metric("sherd_temp_written_bytes_total") > 0, "rows in no order are sorted in a file")
        gives(conn, "UPDATE t SET id = id + 1, k = k + 1", N)  # each key moves onto another one's
        thrice = f"generate_series(0, {3 * N - 1}) g"
        gives(conn, f"UPDATE t SET pad = left(pad, 1) || 'y' FROM {thrice} WHERE id = g / 3 + 1", N)
        merge = f"MERGE INTO t USING generate_series(1, {N + 1}) g ON id = least(g, {N}) WHEN MATCHED THEN DELETE"
        expect(sqlstate(conn, merge) == "21000", merge)
        gives(conn, "SELECT count(*), min(id), max(k) FROM t WHERE pad = 'xy'", [(N, 1, N)])
        gives(conn, "DELETE FROM p", 1)
        gives(conn, "SELECT count(*), (SELECT max(k) FROM t) FROM t", [(0, None)])
        nothing_is_left(s)


def errors_name_their_row():
    with Server(values={"sql.session_temp_mb": 0}).start() as s:
        conn = s.connect()
        run(conn, "CREATE TABLE t (id int PRIMARY KEY, name text, up int REFERENCES t); CREATE UNIQUE INDEX ON t (lower(name))")
        rows = [(i, f"n{i}", 2499 - i) for i in range(2500)]
        for row, detail in (((7, "a", 1), "Key (id)=(7) already exists."),
                            ((-1, "N7", 1), "Key (lower(name))=(n7) already exists."),
                            ((-1, "a", -2), 'Key (up)=(-2) is not present in table "t".'),
                            (("no number", "a", 1), None)):
            try:
                copy(conn, "t", rows + [row])
                expect(False, f"{row} was taken")
            except psycopg2.Error as e:
                expect(e.diag.message_detail == detail, f"{row}: {e}")
        copy(conn, "t", rows)
        gives(conn, "SELECT count(*) FROM t", [(2500,)])


def key_after_the_load():
    with Server().start() as s:
        a, b = s.connect(), s.connect()
        rows = [(i, "x" * 1000) for i in range(600)]
        run(a, "CREATE TABLE t (id int, pad text); CREATE TABLE u (LIKE t)")
        run(a, "BEGIN")
        copy(a, "t", rows)
        run(b, "SET lock_timeout = '10s'")
        copy(b, "t", rows)
        run(a, "COMMIT")
        copy(b, "t", rows)
        gives(a, "SELECT count(*) FROM t", [(1800,)])
        expect(sqlstate(a, "ALTER TABLE t ADD PRIMARY KEY (id)") == "23505", "each id is there three times")
        copy(a, "u", rows)
        written = 'sherd_store_written_bytes_total{store="state",to="store"}'
        before = s.metric(written)
        run(a, "ALTER TABLE u ADD PRIMARY KEY (id)")
        expect(s.metric(written) - before < 300000, "the rows stay where they are")
        expect(sqlstate(b, "INSERT INTO u VALUES (599)") == "23505", "the key holds")


if __name__ == "__main__":
    sys.exit(run_cases([(fn.__name__, fn) for fn in (beyond_memory, errors_name_their_row, key_after_the_load)]))

#!/usr/bin/python3
"""Statements that write several times a session's memory, and loads beside each other."""
import io
import sys

import psycopg2
from server import Server, expect, run_cases
from limits.test_spill import SMALL, nothing_is_left
from limits.test_survival import run, sqlstate

N = 12000
WRITTEN = 'sherd_store_written_bytes_total{store="state",to="store"}'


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
        run(conn, "CREATE TABLE up (id int PRIMARY KEY, v text, pad text); CREATE SEQUENCE s; CREATE TABLE one AS SELECT 1 n")
        many = f"FROM generate_series(1, {N}) g"
        for w, rest in (("gen_random_uuid() v", f"g, (TABLE w), repeat('x', 1500) {many} ON CONFLICT (id) DO UPDATE SET v = (TABLE w)"),
                        (f"g, nextval('s') v {many}", f"g, v, repeat('x', 1500) FROM w LIMIT {N} ON CONFLICT (id) DO UPDATE SET v = ''"),
                        (f"g, nextval('s') v {many}", f"g, v, repeat('x', 1500) FROM w LIMIT {N} ON CONFLICT (id) DO UPDATE SET v = (SELECT 'a')"),
                        (f"g {many}, one FOR SHARE OF one", f"g, '', repeat('x', 1500) FROM w LIMIT {N} ON CONFLICT (id) DO UPDATE SET v = (SELECT min(g) FROM w)")):
            gives(conn, f"WITH w AS MATERIALIZED (SELECT {w}) INSERT INTO up SELECT {rest}", N)
        gives(conn, "INSERT INTO up SELECT id, (SELECT max(id) FROM up), pad FROM up "
                    "ON CONFLICT (id) DO UPDATE SET v = excluded.v || (TABLE one)", N)
        gives(conn, f"SELECT count(*) FROM up WHERE v = '{N}1'", [(N,)])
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
        before = s.metric(WRITTEN)
        run(a, "ALTER TABLE u ADD PRIMARY KEY (id)")
        expect(s.metric(WRITTEN) - before < 300000, "the rows stay where they are")
        expect(sqlstate(b, "INSERT INTO u VALUES (599)") == "23505", "the key holds")


def moved(rows, every):
    """As updates leave them: some come a little later, and some at the end."""
    near, far = rows[:], rows[every // 2::every * 2]
    for i in range(0, len(rows) - 9, every):
        near.insert(i + 9, near.pop(i))
    gone = set(far)
    return [row for row in near if row not in gone] + far


def key_after_a_nearly_sorted_load():
    with Server().start() as s:
        conn = s.connect()
        run(conn, "CREATE TABLE t (id int, k int UNIQUE, pad text); CREATE INDEX ON t ((k % 7)) WHERE k > 5")
        ordered = [(i, i, "x" * 400) for i in range(8000)]
        for last, error in (None, "00000"), ((5, -1, ""), "23505"), ((7777, -1, ""), "23505"):
            rows = moved(ordered, 1000) + [last] * (last is not None)
            run(conn, "BEGIN")
            copy(conn, "t", rows)
            gives(conn, "SELECT k FROM t", [row[1:2] for row in rows])
            expect(sqlstate(conn, "ALTER TABLE t ADD PRIMARY KEY (id)") == error, last)
            run(conn, "ROLLBACK")

        rows = moved([(i, i, "x" * 2000) for i in range(20000)], 2000)
        copy(conn, "t", rows)
        have = [k for k, in run(conn, "SELECT k FROM t")]
        expect(have[:16000] == [row[1] for row in rows[:16000]], "the first 32 MB keep their order")
        before = s.metric(WRITTEN)
        run(conn, "UPDATE t SET id = NULL WHERE k = 77")
        expect(sqlstate(conn, "ALTER TABLE t ADD PRIMARY KEY (id)") == "23502", "a NULL")
        run(conn, "UPDATE t SET id = 77 WHERE k = 77")
        run(conn, "BEGIN; ALTER TABLE t ADD PRIMARY KEY (id); ROLLBACK")
        gives(conn, "SELECT k FROM t", [(k,) for k in have])
        run(conn, "ALTER TABLE t ADD PRIMARY KEY (id)")
        # Of 40 MB, each of the three attempts moves 2.5, and may write them twice. They are counted together, because
        # an attempt is undone in the background, perhaps during the next one.
        written = s.metric(WRITTEN) - before
        expect(written < 3 * 2 * 3e6, f"most rows stay where they are, but {written} bytes were written")
        gives(conn, "SELECT id FROM t WHERE id = k", [(i,) for i in range(20000)])
        gives(conn, "SELECT * FROM sherd_check('t')", [])


def key_after_a_load_of_wide_rows():
    """Their size ends the first batch after a few rows."""
    with Server().start() as s:
        conn = s.connect()
        run(conn, "CREATE TABLE source AS SELECT g, repeat('x', 10000) FROM generate_series(0, 299) g")
        wide = [(i, "x" * 10000) for i in range(300)]
        loads = {"wide": wide,
                 "wide at first": wide[:120] + [(i, "") for i in range(120, 2000)],
                 "one row a batch": [(0, "x" * 1100000), (1, "x" * 1100000), (2, "")],
                 "an early stray": [(i, "x" * 100000) for i in (0, 1, 3, 2, *range(4, 12))] + wide[12:],
                 "INSERT": None}
        for name, rows in loads.items():
            run(conn, "CREATE TABLE t (id int, pad text)")
            if rows:
                copy(conn, "t", rows)
            else:
                run(conn, "INSERT INTO t TABLE source")
            before = s.metric(WRITTEN)
            run(conn, "ALTER TABLE t ADD PRIMARY KEY (id)")
            expect(s.metric(WRITTEN) - before < 1e6, f"{name}: the rows were written anew")
            gives(conn, "SELECT id FROM t", [(i,) for i in range(len(rows or wide))])
            run(conn, "DROP TABLE t")


def an_index_with_few_values_is_sorted_whole() -> str:
    """The entries of the highest term arrive in order, but must go through the sorter like those of the lowest. The store
    can write an index once only if it gets all keys in order."""
    with Server(values=SMALL).start() as s:
        conn = s.connect()
        sorted_bytes = {}
        for common in "0", "z":
            run(conn, "CREATE TABLE t (id int PRIMARY KEY, tags text[])")
            run(conn, f"INSERT INTO t SELECT g, ARRAY['a' || g % 97, '{common}'] FROM generate_series(1, 100000) g")
            before = s.metric("sherd_temp_written_bytes_total")
            run(conn, "CREATE INDEX ON t USING gin (tags)")
            sorted_bytes[common] = s.metric("sherd_temp_written_bytes_total") - before
            gives(conn, f"SET enable_seqscan = off; SELECT count(*) FROM t WHERE tags @> '{{a7,{common}}}'", [(1031,)])
            run(conn, "DROP TABLE t")
        expect(sorted_bytes["z"] > 0.8 * sorted_bytes["0"] > 0, f"the sorter has written {sorted_bytes} bytes")
        return str(sorted_bytes)


if __name__ == "__main__":
    CASES = (beyond_memory, errors_name_their_row, key_after_the_load, key_after_a_nearly_sorted_load, key_after_a_load_of_wide_rows,
             an_index_with_few_values_is_sorted_whole)
    sys.exit(run_cases([(fn.__name__, fn) for fn in CASES]))

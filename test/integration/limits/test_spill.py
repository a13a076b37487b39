#!/usr/bin/python3
"""Queries and cursors several times as large as a session's memory, the limits of temporary files, and reads that must not
depend on the size of a table."""
import os
import re
import shutil
import signal
import sys
import tempfile

from server import Server, await_that, expect, run_cases
from limits.test_survival import run, sqlstate

SMALL = {"sql.session_memory_mb": 16}
N = 60000
ROWS = f"(SELECT i, repeat('x', 400) || i AS t FROM generate_series(1, {N}) i OFFSET 0)"
SORT = f"SELECT i, length(t) FROM {ROWS} a ORDER BY t DESC OFFSET {N - 1}"
LARGE = {
    SORT: [(1, 401)],
    f"SELECT count(*) FROM (SELECT DISTINCT t FROM {ROWS} a) q": [(N,)],
    f"SELECT count(DISTINCT t) FROM {ROWS} a": [(N,)],
    f"SELECT count(*), max(s) FROM (SELECT sum(i) s FROM {ROWS} a GROUP BY ROLLUP (t)) q": [(N + 1, N * (N + 1) // 2)],
    f"SELECT i FROM ({ROWS} EXCEPT SELECT * FROM {ROWS} a WHERE i <> 54321) q": [(54321,)],
    f"SELECT sum(b.i) FROM {ROWS} a FULL JOIN {ROWS} b USING (t) GROUP BY a.t ORDER BY a.t OFFSET {N - 1}": [(9999,)],
}
MORE = {
    f"SELECT max(n), max(length(b)) FROM (SELECT count(*) OVER () n, lag(t, 40000) OVER () b FROM {ROWS} a) q": [(N, 405)],
    f"WITH w AS MATERIALIZED {ROWS} SELECT sum(length(t) / 405) FROM (TABLE w UNION ALL TABLE w) q": [(2 * (N - 9999),)],
    f"WITH RECURSIVE r AS ({ROWS} UNION ALL SELECT -i, t FROM r WHERE i > 1) SELECT sum(i) FROM r": [(1,)],
    f"SELECT count(b.t) FROM (VALUES (1), (2)) a (i) LEFT JOIN {ROWS} b ON b.i > a.i": [(2 * N - 3,)],
    f"SELECT right(percentile_disc(1) WITHIN GROUP (ORDER BY t), 5) FROM {ROWS} a": [("x9999",)],
    f"SELECT sum(cardinality(l)) FROM (SELECT array_agg(t) l FROM {ROWS} a GROUP BY i % 50) q": [(N,)],
    f"SELECT count(*) FROM generate_series(50001, {N + 7}) j WHERE (repeat('x', 400) || j IN (SELECT t FROM {ROWS} a)) IS FALSE":
        [(7,)],
    f"SELECT x > ALL (SELECT t FROM {ROWS} a) FROM (VALUES ('x'), ('y')) v (x)": [(False,), (True,)],
    "DO $$ DECLARE r record; n int = 0; BEGIN FOR r IN WITH RECURSIVE w (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM w WHERE i < 300) "
    "SELECT i, repeat('x', 99000 + i) FROM w LOOP n = n + r.i; END LOOP; ASSERT n = 45150; END $$": -1,
}


def open_files(s):
    fds = f"/proc/{s.process.pid}/fd"
    try:
        return sum(re.search(r"/temp[^/]* \(deleted\)$", os.readlink(f"{fds}/{fd}")) is not None for fd in os.listdir(fds))
    except FileNotFoundError:  # one was closed meanwhile
        return open_files(s)


def nothing_is_left(s):
    await_that(lambda: s.metric("sherd_temp_bytes") == 0 and open_files(s) == 0, "the files are closed")


def queries():
    with Server(values=SMALL).start() as s:
        conn = s.connect()
        for sql, want in (LARGE | MORE).items():
            before = s.metric("sherd_temp_written_bytes_total")
            have = run(conn, sql)
            expect(have == want, f"{sql}: {have}")
            expect(s.metric("sherd_temp_written_bytes_total") > before, f"{sql} wrote nothing")
        plan = str(run(conn, "EXPLAIN ANALYZE " + SORT))
        expect(plan.count("Disk Usage: ") == 1, plan)
        for test, count in ("EXISTS", N // 3 * 2), ("NOT EXISTS", N // 3):  # Such a join keeps the order of its source.
            sql = (f"SELECT count(*), bool_and(i > before) FROM (SELECT i, lag(i) OVER () AS before FROM {ROWS} a "
                   f"WHERE {test} (SELECT FROM {ROWS} b WHERE b.t = a.t AND b.i % 3 > 0)) q")
            expect(run(conn, sql) == [(count, True)], f"{test} changes the order")
            plan = str(run(conn, "EXPLAIN ANALYZE " + sql))
            expect(re.search(r"Hash Join[^>]*Disk Usage", plan), plan)
        run(conn, "SET statement_timeout = 500")
        expect(sqlstate(conn, SORT.replace(str(N), "2000000000")) == "57014", "a sort without end")
        nothing_is_left(s)


def cursors():
    with Server(values=SMALL).start() as s:
        conn = s.connect()

        def fetches(how, *want):
            have = run(conn, "FETCH " + how)
            expect(have == [(i, "x" * 400 + str(i)) for i in want], f"FETCH {how}: {[r[0] for r in have[:9]]}")

        run(conn, f"BEGIN; DECLARE h NO SCROLL CURSOR WITH HOLD FOR {ROWS}; MOVE 2 h; COMMIT")
        fetches("ALL h", *range(3, N + 1))
        run(conn, f"BEGIN; DECLARE c CURSOR FOR {ROWS}; MOVE 5 c")
        fetches("PRIOR c", 4)
        fetches("LAST c", N)
        fetches("BACKWARD 300 c", *range(N - 1, N - 301, -1))
        fetches("ABSOLUTE 30000 c", 30000)
        expect(open_files(s) == 2, "a file for each cursor")
        have = run(s.connect(), "SELECT pid, temp_bytes FROM sherd_session_memory WHERE temp_read_bytes > 0")
        expect(have == [(conn.get_backend_pid(), s.metric("sherd_temp_bytes"))], f"the progress is {have}")
        conn.close()
        nothing_is_left(s)
        for sig in (signal.SIGKILL, signal.SIGTERM):
            conn = s.connect()
            run(conn, f"DECLARE h CURSOR WITH HOLD FOR {ROWS}")
            s.stop(sig)
            expect(sig == signal.SIGKILL or s.process.returncode == 0, "the server did not end well")
            expect("temp" not in os.listdir(s.data), "a file is left")
            s.start()


def limits():
    cases = [("53200", {"sql.session_temp_mb": 0}), ("53400", {"sql.session_temp_mb": 5})]
    reserve_mb = (shutil.disk_usage(tempfile.gettempdir()).free >> 20) * 3 // 4
    if reserve_mb <= 1 << 20:  # the most that can be set
        cases.append(("53100", {"storage.reserve_mb": reserve_mb}))
    for want, values in cases:
        with Server(values={**SMALL, **values}).start() as s:
            conn = s.connect()
            for sql in (*LARGE, f"BEGIN; DECLARE h CURSOR WITH HOLD FOR {ROWS}; COMMIT"):
                have = sqlstate(conn, sql)
                expect(have == want, f"{sql}: {have}, not {want}")
            run(conn, "ROLLBACK")
            run(conn, "CREATE TABLE t AS SELECT 1")
            nothing_is_left(s)


def correlated_results():
    """Together they are larger than the session's memory."""
    count = 24000
    total = 800 * count + sum(len(str(n)) for n in range(1, count + 1))
    with Server(values=SMALL).start() as s:
        conn = s.connect()
        run(conn, "CREATE TABLE d (body text); INSERT INTO d VALUES (repeat('x', 800))")
        run(conn, f"CREATE TABLE t AS SELECT n, 0 AS size FROM generate_series(1, {count}) n")
        one = "FROM (VALUES (repeat('x', 800))) d (body)"
        for value in (f"(SELECT max(body || n) {one})", f"(ARRAY(SELECT body || n {one}))[1]", f"(SELECT (SELECT max(body || n) {one}))"):
            expect(run(conn, f"SELECT sum(length({value})) FROM t") == [(total,)], value)
        sql = "SELECT count((SELECT max(repeat(body, 250) || odd) FROM d)) FROM (SELECT n % 2 AS odd FROM t OFFSET 0) t"
        expect(run(conn, sql) == [(count,)], "a large result that is repeated")
        run(conn, "ALTER TABLE t ADD body varchar(5)")  # It drops the blanks.
        run(conn, "UPDATE t SET (size, body) = (SELECT n, max(rpad(n::text, size)) FROM (VALUES (800)) d (size))")
        expect(run(conn, "SELECT count(*) FROM t WHERE size = n AND body::int = n") == [(count,)], "UPDATE")


def ends_of_an_index():
    """Also behind more deleted rows than a scan passes in one turn."""
    with Server().start() as s:
        conn = s.connect()
        run(conn, "CREATE TABLE t (id text PRIMARY KEY, a int UNIQUE)")
        run(conn, "INSERT INTO t SELECT lpad(i::text, 30, '0'), nullif(i, 500) FROM generate_series(1, 3000) i")
        run(conn, "DELETE FROM t WHERE a > 500")
        sql = "SELECT max(id)::int, min(a), max(a) FROM t"
        expect(run(conn, sql) == [(500, 1, 499)], sql)
        scans = [line for line, in run(conn, "EXPLAIN ANALYZE " + sql) if "Scan" in line]
        expect(len(scans) == 3 and all("rows=1 loops=1" in line for line in scans), str(scans))


if __name__ == "__main__":
    sys.exit(run_cases([(fn.__name__, fn) for fn in (queries, cursors, limits, correlated_results, ends_of_an_index)
                        if fn.__name__ in sys.argv or len(sys.argv) == 1]))

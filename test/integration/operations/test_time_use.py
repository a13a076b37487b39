#!/usr/bin/python3
"""Causes each kind of delay, and finds it named (docs/operating/slow-statements.md): test_time_use.py [CASE...]"""
import io
import pathlib
import re
import sys
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from operations.test_backup import one, refused
from server import Server, await_that, expect, expect_text, run_cases
from transactions.test_replay import metric

POOL = ThreadPoolExecutor()
DELAY_MS = 300


def parts(conn, pattern):
    """The row of the one statement whose text matches. Its parts must add up."""
    (row,), = query(conn, "SELECT to_json(t) FROM sherd_statement_times t WHERE query ~ %s", (pattern,))
    total = sum(ms for name, ms in row.items() if name.endswith("_ms") and name != "total_ms")
    expect(abs(total - row["total_ms"]) <= 0.05 * row["total_ms"], f"the parts add up to {total}: {row}")
    return row


def behind(c, holder, taken, waiter, sql):
    """Runs a statement that the holder blocks for the delay."""
    control = c.connect()
    query(holder, "BEGIN")
    query(holder, taken)
    done = POOL.submit(query, waiter, sql)

    def is_blocked():
        query(holder, "SELECT")  # A silent client would lose its reservations.
        return one(control, f"SELECT pg_isolation_test_session_is_blocked({waiter.get_backend_pid()}, ARRAY[{holder.get_backend_pid()}])")
    await_that(is_blocked, f"{sql} waits")
    for _ in range(10):  # A stall of the holder's node can count as a round trip. It takes only one of these steps from the delay.
        query(holder, f"SELECT pg_sleep({DELAY_MS / 10 / 1000})")
    query(holder, "COMMIT")
    return done.result()


def locks(c):
    holder = c.connect(1)
    waits = [("UPDATE t SET n = n + 1", "UPDATE t AS {} SET n = n + 1"), ("UPDATE wide SET n = 1", "UPDATE wide AS {} SET n = 2"),
             ("LOCK t", "SELECT n AS {} FROM t"), ("TABLE t", "ALTER TABLE t ADD {} int"),
             ("SELECT pg_advisory_xact_lock(1)", "SELECT pg_advisory_xact_lock(1) AS {}")]
    for node in 1, 2:
        for i, (taken, sql) in enumerate(waits):
            name = f"waiter_{node}_{i}"
            behind(c, holder, taken, c.connect(node), sql.format(name))
            row = parts(holder, name)
            expect(row["lock_ms"] >= DELAY_MS / 2 and row["blocker_pid"] == holder.get_backend_pid(), str(row))


def reservation(c):
    holder, waiter = c.connect(1), c.connect(2)
    for conn in holder, waiter:
        query(conn, "SET sherd.reserve_reads = on")
        for sql in "BEGIN", "SELECT n FROM wide WHERE id = 1", "UPDATE wide SET n = 3 WHERE id = 1", "COMMIT":
            query(conn, sql)
    query(waiter, "BEGIN")
    behind(c, holder, "SELECT n FROM wide WHERE id = 1", waiter, "SELECT n FROM wide WHERE id = 1")
    query(waiter, "COMMIT")
    row = parts(holder, "^SELECT n FROM wide")
    expect(row["reservation_ms"] >= DELAY_MS / 2 and row["blocker_pid"] == holder.get_backend_pid(), str(row))


def explained_with_retry(c):
    holder, waiter = c.connect(1), c.connect(2)
    plan = behind(c, holder, "UPDATE t SET n = n + 1", waiter, "EXPLAIN (ANALYZE, FORMAT JSON) UPDATE t SET n = n + 1")[0][0][0]
    spent = plan["Time Spent"]
    expect(plan["Execution Time"] >= spent["lock"] >= DELAY_MS / 2 and spent["retry"] > 0, str(plan))
    expect(spent["Blocker"] == holder.get_backend_pid(), str(spent))
    query(waiter, """CREATE FUNCTION later() RETURNS json LANGUAGE plpgsql AS $$ DECLARE j json; BEGIN
                     PERFORM pg_sleep(0.1); EXECUTE 'EXPLAIN (ANALYZE, FORMAT JSON) SELECT 1' INTO j; RETURN j; END $$""")
    expect(one(waiter, "SELECT later()")[0]["Time Spent"]["sleep"] == 0, "it counts what came before it")
    expect(parts(waiter, "^SELECT later")["sleep_ms"] >= 90, "the outer statement has lost its time")


def round_trips_and_commit(c):
    leader = c.shard_leader(one(c.connect(), "SELECT min(shard_id) FROM sherd_table_shards WHERE tablename = 't'"))
    conn = c.connect(leader % 3 + 1)
    for i in range(10, 210):
        query(conn, f"INSERT INTO t AS far VALUES ({i})")
    row = parts(conn, "AS far")
    expect(row["commit_ms"] > 0 and row["round_trip_ms"] > 0 and row["round_trips"][str(leader)]["count"] >= 200, str(row))


def local_reads(c):
    leader = c.shard_leader(one(c.connect(), "SELECT min(shard_id) FROM sherd_table_shards WHERE tablename = 't'"))
    far = leader % 3 + 1
    near, conn = c.connect(leader), c.connect(far)

    def explained(at, sql):
        return [line for line, in query(at, f"EXPLAIN ANALYZE {sql}") if "Local Reads" in line]

    expect(explained(near, "TABLE t") == ["Local Reads: 1 of 1"], "at the leader")
    await_that(lambda: ["Local Reads: 1 of 1"] in (explained(conn, "SELECT FROM t WHERE id = 1") for _ in range(50)), "a lease")
    query(conn, "SET sherd.forward_calls = off")
    series = "sherd_txn_local_reads_total", "sherd_txn_remote_reads_total"
    before = [metric(c, name, far) for name in series]
    query(conn, "BEGIN")
    for _ in range(3):
        query(conn, "SELECT id AS locked FROM t WHERE id = 1 FOR UPDATE")
    line, = explained(conn, "SELECT FROM t WHERE id = 2")
    query(conn, "COMMIT")
    expect(re.fullmatch(r"Local Reads: 0 of \d+, remote: locking=\d+ same_transaction=1", line), line)
    row = parts(near, "id AS locked")
    expect(row["local_reads"] == 0 and row["remote_reads"] == {"locking": row["reads"]} and 1 <= row["reads"] <= 3, str(row))
    for at in near, near, conn:
        query(at, "SELECT id AS anywhere FROM t WHERE id = 1")
    row = parts(near, "id AS anywhere")
    expect(row["reads"] == 3 == row["local_reads"] + sum(row["remote_reads"].values()) and row["local_reads"] >= 2, str(row))
    local, remote = (metric(c, name, far) - was for name, was in zip(series, before))
    expect(before[0] > 0 and remote >= 2 and local + remote >= 3, f"{before}, then {local} local and {remote} remote reads")


def running_and_disk(_):
    with Server(values={"sql.session_memory_mb": 16}) as s:
        conn = s.start().connect()
        query(conn, "SELECT count(*) AS spilled FROM (SELECT lpad(i::text, 200) FROM generate_series(1, 50000) i ORDER BY 1 OFFSET 1) s")
        row = parts(conn, "AS spilled")
    expect(row["running_ms"] > 5 and row["disk_ms"] > 0 and row["cpu_queue_ms"] > 0, str(row))


def admission(c):
    control = c.connect()
    query(control, "CREATE ROLE narrow LOGIN; ALTER ROLE narrow SET sherd.max_active_statements = 1")
    first, second = (psycopg2.connect(host="127.0.0.1", port=c.port, user="narrow", dbname="sherd") for _ in range(2))
    first.autocommit = second.autocommit = True
    busy = POOL.submit(refused, first, "DO 'BEGIN LOOP END LOOP; END'", "57014")
    await_that(lambda: query(control, "SELECT 1 FROM sherd_usage WHERE role = 'narrow' AND active > 0"), "the first runs")
    done = POOL.submit(query, second, "SELECT count(*) AS queued FROM generate_series(1, 9)")
    await_that(lambda: query(control, "SELECT 1 FROM sherd_usage WHERE queued > 0"), "the second waits")
    query(control, f"SELECT pg_sleep({DELAY_MS / 1000})")
    first.cancel()
    busy.result(), done.result()
    row = parts(control, "AS queued")
    expect(row["admission_ms"] >= DELAY_MS / 2, str(row))


def slow_client(c):
    conn, control = c.connect(), c.connect()

    class Hesitant(io.StringIO):
        def read(self, size):
            query(control, f"SELECT pg_sleep({DELAY_MS / 1000})")
            return super().read(size)
    conn.cursor().copy_expert("COPY wide FROM STDIN", Hesitant("1000\t1\n"))
    expect(parts(conn, "^COPY wide")["client_ms"] >= DELAY_MS / 2, "the client is not named")


def failures_in_the_log(c):
    holder = c.connect()
    node = c.shard_leader(one(holder, "SELECT min(shard_id) FROM sherd_table_shards WHERE tablename = 't'")) % 3 + 1
    conn = c.connect(node)
    query(holder, "BEGIN; UPDATE t SET n = -1 WHERE id = 1")
    query(conn, f"SET log_min_duration_statement = 0; SET lock_timeout = {DELAY_MS}")
    refused(conn, "DELETE FROM t WHERE id = 1", "55P03")
    query(conn, f"RESET lock_timeout; SET statement_timeout = {DELAY_MS}")
    refused(conn, "DELETE FROM t WHERE id = 1", "57014")
    query(holder, "ROLLBACK")
    log, = pathlib.Path(c.dir, f"node{node}").rglob("system.log")
    expect_text(await_that(lambda: re.search(".*sqlstate=55P03.*", log.read_text()), "the first is logged")[0],
                " lock=", f"(blocked by pid {holder.get_backend_pid()})")
    line = await_that(lambda: re.search(".*sqlstate=57014.*", log.read_text()), "the second is logged")[0]
    expect(re.search(" (no_reply|lock)=", line), line)  # The shard has the same deadline, and its answer may come first.


CASES = (locks, reservation, explained_with_retry, round_trips_and_commit, local_reads, running_and_disk, admission, slow_client,
         failures_in_the_log)


def main():
    with Cluster() as cluster:
        cluster.cli("shard", "balance", "off", "-p", str(cluster.port + 1))  # Three cases name the leader.
        query(cluster.connect(), """CREATE TABLE t (id int PRIMARY KEY, n int UNIQUE); INSERT INTO t VALUES (1, 0);
                                    CREATE TABLE wide (id int PRIMARY KEY, n int) WITH (sharding = 'hash', shards = 4);
                                    INSERT INTO wide SELECT generate_series(1, 40), 0""")
        conn, shards = cluster.connect(), "SELECT DISTINCT shard_id FROM sherd_table_shards WHERE tablename = 'wide'"
        await_that(lambda: len(query(conn, shards)) == 4, "each bucket has its shard", 120)
        query(conn, "TABLE wide")  # It waits for their leaders.
        chosen = [case for case in CASES if case.__name__ in sys.argv] or CASES
        return run_cases([(case.__name__, lambda case=case: case(cluster)) for case in chosen])


if __name__ == "__main__":
    sys.exit(main())

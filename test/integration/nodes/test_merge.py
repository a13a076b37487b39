#!/usr/bin/python3
"""Shards are merged: by hand beside a writer and an archive, and by themselves. SHERD_TABLES: how many are dropped."""
import os
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait

import psycopg2

from cluster import query
from server import await_that, expect
from servers import Servers
from nodes.test_rescue import run
from wire import Wire, row
from writer import Writer, check_rows, make_table


def shards(conn):
    return [s for s, in query(conn, "SELECT shard_id FROM sherd_shards ORDER BY start_key")]


def split(c, shard, row, *more):
    code, text = c.sherd(f"shard split {shard} --at", row, *more)
    expect(code == 0, text)
    return text


def by_hand(stack):
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
    c = stack.enter_context(Servers(3, {"backup.directories": f"[{folder}]"}))
    c.says("shard balance off", 0)
    c.join(4)
    c.await_status(lambda s: s["nodes"][3]["state"] == "up", "the first heartbeat of node 4")
    make_table(c)
    conn, old = c.connect(1), c.connect(2)
    query(conn, "CREATE TABLE u (id int PRIMARY KEY)")
    expect("would be split before key" in split(c, 2, "table kept (5)", "--dry-run"), "the dry run")
    c.says("shard merge 2", 1, "is the last one")
    split(c, 2, "table kept (5)")
    c.says("shard move 3 --from 2 --to 4 --dry-run", 0, "would be copied to node 4")
    c.says("shard move 3 --from 2 --to 4", 0, "has moved")
    c.says("shard merge 2 --dry-run", 0, "would absorb shard 3", "1 replica to move")
    query(conn, f"CREATE ARCHIVE a TO 'file://{folder}/a'")
    query(conn, "INSERT INTO u VALUES (1)")
    (before,), = query(conn, "SELECT sherd_snapshot()")
    query(old, "BEGIN; INSERT INTO u VALUES (2)")
    c.says("shard merge 2", 0, "replicas to the same nodes", "Shard 3 is merged into shard 2")
    try:
        query(old, "COMMIT")
        rows = 2
    except psycopg2.errors.SerializationFailure:
        rows = 1
    expect(query(conn, "SELECT count(*) FROM u") == [(rows,)], "a transaction that was open has not ended as told")
    split(c, 2, "table kept (3)")
    writer = Writer(c, start=5)
    try:
        writer.await_progress("before")
        c.says("shard merge 2", 0, "is merged")
        writer.await_progress("after")
    finally:
        writer.end()
    c.says("backup run a", 0)
    c.says(f"restore --table u --as u_before --at {before} a", 0)
    expect(query(conn, "SELECT id FROM u_before") == [(1,)], "a moment before the merges")
    c.kill(1, 2, 3)
    c.start(1, 2, 3)
    check_rows(c.connect(3), writer)
    return f"{len(writer.acknowledged)} rows, errors {writer.states}; the open transaction: {rows - 1} row"


def own_writes(stack):
    """A transaction whose keys go to another shard is run again. It does not go on without what it has written."""
    c = stack.enter_context(Servers(1))
    conn = c.connect(1)
    query(conn, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (7)")
    changes = lambda: split(c, 2, "table t (5)"), lambda: c.says("shard merge 2", 0, "is merged")
    for sql in "SELECT * FROM t WHERE id = 7", "INSERT INTO t VALUES (7)":
        for change in changes:
            query(conn, "BEGIN; DELETE FROM t WHERE id = 7")
            change()
            expect(not query(conn, sql), f"{sql} has met the deleted row")
            query(conn, "ROLLBACK")
    query(conn, "SET sherd.auto_retry = off")
    query(conn, "BEGIN; INSERT INTO t VALUES (1)")
    changes[0]()
    expect(query(conn, "SELECT count(*) FROM t") == [(2,)], "one whose keys have stayed goes on")
    query(conn, "COMMIT")


def statement_without_retries(stack):
    """With sherd.auto_retry off, a split waits for a single statement as it does for a transaction block."""
    c = stack.enter_context(Servers(1))
    conn, holder = c.connect(1), c.connect(1)
    query(holder, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (7); SELECT pg_advisory_lock(1)")
    query(conn, "SET sherd.auto_retry = off")
    with ThreadPoolExecutor(2) as pool:
        deleting = pool.submit(query, conn, "DO $$ BEGIN DELETE FROM t; PERFORM count(*) FROM t; PERFORM pg_advisory_xact_lock(1); END $$")
        await_that(lambda: query(holder, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the statement waits")
        splitting = pool.submit(split, c, 2, "table t (5)")
        wait([splitting], timeout=1)  # A split that does not wait is over by then.
        query(holder, "SELECT pg_advisory_unlock(1)")
        deleting.result()
        splitting.result()
    expect(not query(conn, "TABLE t"), "the row is still there")


def locked_dead_intent(stack):
    """A merge does not keep a shard out of service while it waits for a cleanup that a row lock prevents."""
    c = stack.enter_context(Servers(1))
    large, holder, watcher = c.connect(1), c.connect(1), c.connect(1)
    query(large, "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT generate_series(1, 200), 'old'")
    split(c, 2, "table t (1)")
    query(large, "BEGIN; UPDATE t SET v = repeat(md5(id::text), 1500)")
    query(holder, "BEGIN ISOLATION LEVEL READ COMMITTED")
    blockers = f"SELECT pg_blocking_pids({holder.get_backend_pid()})"
    with ThreadPoolExecutor(1) as pool:
        locking = pool.submit(query, holder, "SELECT v FROM t WHERE id = 7 FOR SHARE")
        await_that(lambda: query(watcher, blockers) != [([],)], "the lock is waited for")
        query(large, "ROLLBACK")
        expect(locking.result() == [("old",)], "the locked row")
    c.says("shard merge 2", 1, "an open transaction has locked")
    query(holder, "UPDATE t SET v = 'new' WHERE id = 8; COMMIT")
    await_that(lambda: c.sherd("shard merge 2")[0] == 0, "the merge after the lock is released")
    expect(query(watcher, "SELECT v, count(*) FROM t GROUP BY v ORDER BY v") == [("new", 1), ("old", 199)], "the rows")


def lookups(stack):
    """A read through an index keeps its order and its snapshot when rows go to another shard, or are there."""
    c = stack.enter_context(Servers(1))
    conn, other = c.connect(1), c.connect(1)
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, k int NOT NULL, v int); CREATE INDEX ON t (k)")
    query(conn, "INSERT INTO t SELECT i, i * 7 % 3000, 0 FROM generate_series(1, 3000) i")
    query(conn, "SET enable_seqscan = off; SET enable_sort = off")

    def read_across(change, order):
        sql = f"SELECT k, v FROM t WHERE k >= 0 ORDER BY {order}"
        plan = str(query(conn, "EXPLAIN " + sql))
        expect("t_k_idx" in plan and "Sort" not in plan, plan)
        wanted = query(conn, sql)
        query(conn, "BEGIN ISOLATION LEVEL READ COMMITTED")
        query(conn, "DECLARE c NO SCROLL CURSOR FOR " + sql)
        rows = query(conn, "FETCH 1 FROM c")
        change()
        rows += query(conn, "FETCH ALL FROM c")
        query(conn, "COMMIT")
        expect(rows == wanted, f"by {order}: {len(rows)} rows, {[p for p in zip(rows, wanted) if p[0] != p[1]][:3]}")

    def update():
        query(other, "UPDATE t SET v = v + 1 WHERE id % 100 = 0")
        query(conn, "SELECT * FROM t WHERE id = 1")

    for order in "k", "k DESC LIMIT 2500":
        read_across(lambda: split(c, 2, "table t (1500)"), order)
        read_across(update, order)
        c.says("shard merge 2", 0, "is merged")


def reads_across_a_split(stack):
    """A read that cannot run again, because its client has got rows, follows its keys to the new shard."""
    c = stack.enter_context(Servers(1))
    conn = c.connect(1)
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 4000), 0")
    w = Wire(conn.info.port)
    w.send((b"Q", b"SELECT id, v, repeat('x', 10000) FROM t\0"))  # far more than the connection buffers
    messages = w.until(b"D")
    split(c, 2, "table t (3900)")
    query(conn, "UPDATE t SET v = 1 WHERE id = 4000")
    rows = [row(body)[:2] for kind, body in messages + w.until(b"Z") if kind == b"D"]
    expect([tuple(r) for r in rows] == [(str(i), "0") for i in range(1, 4001)], f"{len(rows)} rows, the last {rows[-1]}")
    w.close()
    query(conn, "SET sherd.auto_retry = off")
    query(conn, "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET v = 1 WHERE id = 1; DECLARE c CURSOR FOR TABLE t; FETCH 1 FROM c")
    split(c, 2, "table t (3000)")
    expect(len(query(conn, "FETCH ALL FROM c")) == 3999, "a transaction with writes in the left half misses rows")
    query(conn, "COMMIT")


def by_themselves(stack):
    c = stack.enter_context(Servers(3, {"cluster.merge_after": "2s"}))
    conn = c.connect(1)
    query(conn, "CREATE TABLE stays (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
    c.await_status(lambda s: len(s["shards"]) == 2, "the buckets")
    c.says("shard merge 2", 1, "is a bucket")
    query(conn, "CREATE TABLE cut (id int PRIMARY KEY)")
    split(c, 3, "table cut (5)")
    count = int(os.environ.get("SHERD_TABLES", 3))
    for i in range(count):
        query(conn, f"CREATE TABLE d{i} (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)")
        query(conn, f"INSERT INTO d{i} SELECT generate_series(1, 10)")
    query(conn, "CREATE TABLE ref (id int PRIMARY KEY) WITH (sharding = 'reference')")
    query(conn, "CREATE TABLE last AS SELECT generate_series(1, 10) id")
    c.await_status(lambda s: len(s["shards"]) == count + 5, "all shards")
    c.says(f"shard merge {shards(conn)[-2]}", 1, "reference table")
    query(conn, "DROP TABLE ref, " + ", ".join(f"d{i}" for i in range(count)))
    began = time.monotonic()
    # The nodes' reports alone may be older than the splits.
    c.await_status(lambda s: len(s["shards"]) <= 3 and all(len(n["replicas"]) <= 3 for n in s["nodes"]),
                   "the shards of dropped tables are gone")
    expect(shards(conn) == [2, 3, 4], f"shards: {shards(conn)}")
    expect(query(conn, "SELECT count(*) FROM last") == [(10,)], "the rows behind them")
    return f"{count + 2} merges in {time.monotonic() - began:.1f} s"


if __name__ == "__main__":
    sys.exit(run((by_hand, own_writes, statement_without_retries, locked_dead_intent, lookups, reads_across_a_split, by_themselves)))

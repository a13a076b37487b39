#!/usr/bin/python3
"""docs/using/change-streams.md: a database without a slot pays nothing, idle shards stay asleep, and a stream's memory is bounded.

usage: test_slot_costs.py [--long]    --long waits until a written shard sleeps again, and streams a transaction of 5 million rows
"""
import base64
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time

from cluster import Cluster, query
from consumer import Consumer, lsn_number
from postgres import PG
from routines.test_schedules import refused
from server import Server, await_that, expect, metric, run_cases

IS_LONG = "--long" in sys.argv
PATIENCE_S = 120
SHARDS = 6
ROW_BYTES = 400_000
CREATE_SLOT = "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')"
TABLE = "CREATE TABLE t (id serial PRIMARY KEY, v text); CREATE PUBLICATION p FOR TABLE t"


def of_nodes(c, name):
    return [metric(c.sql_port(node) + 3, name) for node in (1, 2, 3)]


def copies_in_log(c, db):
    """How many times an inserted row is in the Raft log that the two followers get. A journal has a copy of its own."""
    def sent():
        return sum(of_nodes(c, "sherd_raft_sent_bytes_total")) - before

    before = sum(of_nodes(c, "sherd_raft_sent_bytes_total"))
    query(db, "INSERT INTO t (v) VALUES (%s)", [base64.b64encode(os.urandom(ROW_BYTES * 3 // 4)).decode()])
    await_that(lambda: sent() >= 2 * ROW_BYTES, "the row is replicated", PATIENCE_S)
    return int(sent() / (2 * ROW_BYTES) + 0.75)


def pays_nothing(c):
    """Neither for a publication, nor for the slot of another database, nor after its last slot is dropped."""
    query(c.connect(), "CREATE DATABASE other")
    db, other = c.connect(), c.connect(1, "other")
    for conn in db, other:
        query(conn, TABLE)
    expect(copies_in_log(c, other) == 1, "a publication costs something")
    query(other, CREATE_SLOT)
    expect(copies_in_log(c, db) == 1, "the slot of another database costs something")
    expect(copies_in_log(c, other) > 1, "this test does not see a journal")
    query(other, "SELECT pg_drop_replication_slot('feed')")
    await_that(lambda: time.sleep(0.5) or copies_in_log(c, other) == 1, "logging is switched off", PATIENCE_S)


def open_schema_changes(c):
    """They outlive the end of logging, which comes some time after the last slot has gone. They do not outlive a new beginning."""
    query(c.connect(), "CREATE DATABASE migrating")
    db, first, second = (c.connect(node, "migrating") for node in (1, 2, 3))
    query(db, TABLE)
    query(db, CREATE_SLOT)
    query(first, "BEGIN; CREATE TABLE early (id int PRIMARY KEY)")
    query(second, "BEGIN; CREATE TABLE late (id int PRIMARY KEY)")
    query(db, "SELECT pg_drop_replication_slot('feed')")
    await_that(lambda: copies_in_log(c, db) == 1, "logging is switched off", PATIENCE_S)
    query(first, "COMMIT")
    query(db, "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
    refused(second, "COMMIT", "40001")
    query(db, "INSERT INTO early VALUES (1)")
    changes = query(db, "SELECT data FROM pg_logical_slot_get_changes('feed', NULL, NULL)")
    expect(("table public.early: INSERT: id[integer]:1",) in changes, f"the stream has {changes}")
    query(db, "SELECT pg_drop_replication_slot('feed')")


def idle_shards_sleep(c):
    """The stream advances all the time, and a write wakes only its own shard."""
    def least_asleep_for_a_second():
        least = SHARDS
        for _ in range(5):
            consumer.confirm(consumer.frames_to(now())[-1].lsn)
            least = min(least, *of_nodes(c, "sherd_raft_groups_asleep"))
        return least

    def now():
        return lsn_number(query(db, "SELECT pg_current_wal_lsn()")[0][0])

    query(c.connect(), "CREATE DATABASE idle")
    db = c.connect(1, "idle")
    query(db, f"CREATE TABLE t (id int PRIMARY KEY) WITH (sharding = 'hash', shards = {SHARDS}); CREATE PUBLICATION p FOR TABLE t")
    query(db, CREATE_SLOT)
    with contextlib.closing(Consumer(c.sql_port(2), database="idle")) as consumer:
        consumer.start("feed", "(proto_version '1', publication_names 'p')")
        await_that(lambda: least_asleep_for_a_second() == SHARDS, "the shards sleep beside a stream", PATIENCE_S)
        query(db, "INSERT INTO t VALUES (1)")
        expect([f.data[:1] for f in consumer.data_to(now())] == [b"B", b"R", b"I", b"C"], "the row of a sleeping shard is not sent")
        await_that(lambda: least_asleep_for_a_second() >= SHARDS - 1, "the other shards sleep", 20)
        if IS_LONG:
            await_that(lambda: least_asleep_for_a_second() == SHARDS, "its journal rests, and the shard sleeps again", PATIENCE_S)


def megabytes(s, field):
    return int(re.search(rf"{field}:\s+(\d+)", pathlib.Path(f"/proc/{s.process.pid}/status").read_text())[1]) >> 10


def large_transaction():
    """The server is restarted before the slot is read, so that it has none of the writer's memory."""
    rows, shifted, limit_mb = 5_000_000, 500_000, 400
    with Server() as s:
        db = s.start().connect()
        query(db, "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, v text)")
        query(db, "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')")
        query(db, f"""INSERT INTO t SELECT i, i, md5(i::text) FROM generate_series(1, {rows}) i;
                      UPDATE t SET u = u - 1 WHERE id <= {shifted}""")
        end, written_mb = query(db, "SELECT pg_current_wal_lsn()")[0][0], megabytes(s, "VmHWM")
        s.stop(seconds=PATIENCE_S)
        s.start(PATIENCE_S)
        begin, lines, most_mb = time.monotonic(), 0, 0
        with subprocess.Popen([f"{PG}/pg_recvlogical", "-h", "127.0.0.1", "-p", str(s.ports["sql"]), "-U", "sherd", "-d", "sherd", "-S",
                               "feed", "--start", "--no-loop", "-F", "0", "-f", "-", "-E", end], stdout=subprocess.PIPE) as consumer:
            while data := consumer.stdout.read(1 << 20):
                lines, most_mb = lines + data.count(b"\n"), max(most_mb, megabytes(s, "RssAnon"))
        expect((consumer.returncode, lines) == (0, rows + shifted + 2), f"exit code {consumer.returncode} after {lines} lines")
        expect(most_mb < limit_mb, f"the server has {most_mb} MB while it sends")
        return (f"peak with mapped files {written_mb} MB while written and {megabytes(s, 'VmHWM')} MB while sent, "
                f"{most_mb} MB without them; sent in {time.monotonic() - begin:.0f} s")


def main():
    with Cluster() as c:
        code = run_cases([(case.__name__, lambda case=case: case(c)) for case in (pays_nothing, open_schema_changes, idle_shards_sleep)])
    return code or (run_cases([("large_transaction", large_transaction)]) if IS_LONG else 0)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""A table with a gc_ttl of its own loses its past early; its neighbours and open transactions do not."""
import sys
import tempfile

import psycopg2

from cluster import query
from server import await_that, expect
from servers import Servers
from nodes.test_merge import split
from nodes.test_rescue import run


def short_past(stack):
    backups = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
    c = stack.enter_context(Servers(1, {"backup.directories": f"[{backups}]"}))
    conn, past, held = c.connect(1), c.connect(1), c.connect(1)
    for table, clause in (("jobs", "WITH (gc_ttl = 5, autovacuum_enabled = off)"), ("kept", "")):
        query(conn, f"CREATE TABLE {table} (id int PRIMARY KEY, v int) {clause}")
        expect(not conn.notices, f"{conn.notices}")
        query(conn, f"INSERT INTO {table} VALUES (1, 0), (9, 0)")
    (before,), = query(conn, "SELECT sherd_snapshot()")
    query(past, f"SET sherd.as_of = '{before}'")
    query(conn, "UPDATE jobs SET v = 1; UPDATE kept SET v = 1")
    expect(query(past, "SELECT v FROM jobs WHERE id = 1") == [(0,)], "the past before it is collected")
    query(held, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT sherd_snapshot()")
    query(conn, "DELETE FROM jobs")
    # The first watermark is held by the open transaction, and the next would be half a minute later.
    await_that(lambda: query(held, "SELECT clock_timestamp() - now() > '7s'") == [(True,)], "gc_ttl passes")
    query(conn, "INSERT INTO kept VALUES (2, 2)")
    split(c, 2, "table jobs (0)")
    split(c, 3, "table jobs (5)")
    # A historical read holds the watermark back too, so none runs until the scheduler has chosen it.
    await_that(lambda: "gc_ttl" in c.sherd("shard merge 3 --dry-run")[1], "the shard gets an early watermark", 200)

    def is_collected():
        try:
            expect(query(past, "SELECT v FROM jobs WHERE id = 1") == [(0,)], "the past while it is there")
            return False
        except psycopg2.errors.SnapshotTooOld:
            return True

    await_that(is_collected, "the past of jobs is collected", 200)
    expect(query(held, "SELECT v FROM jobs") == [(1,), (1,)], "what an open transaction reads")
    expect(query(past, "SELECT v FROM kept UNION ALL SELECT v FROM jobs WHERE id = 9") == [(0,)] * 3, "a shared shard")
    c.says("shard merge 3", 1, "gc_ttl")
    query(conn, f"BACKUP DATABASE sherd TO 'file://{backups}/a'")
    query(conn, f"RESTORE TABLE kept AS again FROM 'file://{backups}/a'")
    expect(query(conn, "SELECT count(*) FROM again") == [(3,)], "a backup beside an early GC threshold")


if __name__ == "__main__":
    sys.exit(run((short_past,)))

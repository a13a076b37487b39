#!/usr/bin/python3
"""sherd shard, and ALTER TABLE ... SET (sharding, shards), while a client writes."""
import contextlib
import re
import sys

import psycopg2

from cluster import query
from server import await_that, expect, run_cases
from nodes.test_nodes import World
from writer import Writer, check_rows, make_table


def split_at(w, shard, row, code, part):
    have, text = w.sherd(1, "shard", "split", shard, "--at", row)
    expect(have == code and part in text, f"{row}: {have}, {text}")
    return text


def moves(w):
    w.join(4)
    await_that(lambda: w.nodes(1)[4]["loop_cpu_us"], "node 4 has sent a heartbeat", 120)  # Until then it may count as down.
    w.says(1, "shard move 2 --from 1", 2, "needs --from and --to")
    w.says(1, "shard move 99 --from 1 --to 4", 1, "there is no shard 99")
    w.says(1, "shard move 2 --from 1 --to 9", 1, "there is no node 9")
    w.says(1, "shard move 2 --from 1 --to 2", 1, "already")
    w.says(1, "shard lead 2 --node 4", 1, "no voting replica")
    w.says(1, "shard move 2 --from 1 --to 2 --dry-run", 1, "already")
    w.says(1, "shard move 2 --from 1 --to 4 --dry-run", 0, "would be copied to node 4")
    writer = Writer(w)
    try:
        w.says(1, "shard lead 2 --node 2", 0, "is led by node 2")
        for _ in range(2):  # the leader's replica; and it may be said again
            w.says(3, "shard move 2 --from 2 --to 4", 0, "has moved to node 4")
    finally:
        writer.end()
    w.says(1, "shard list", 0, "1,3,4")
    w.says(1, "shard release 2", 0, "is unpinned")
    check_rows(w.connect(4), writer)
    return f"{len(writer.acknowledged)} rows, errors {writer.states}"


def splits(w):
    conn = w.connect(1)
    query(conn, "CREATE TABLE s (a int, b text, PRIMARY KEY (a, b))")
    query(conn, "INSERT INTO s SELECT i, 'x' FROM generate_series(1, 100) i")
    for row, part in (("s", "does not name a row"), ("table s (1, 'x", "does not name a row"), ("table no (1)", "no table"),
                      ("table s (x)", "invalid input"), ("table s (1, 2, 3)", "more values")):
        split_at(w, 2, row, 1, part)
    expect("would be split" in w.sherd(1, "shard", "split", 2, "--at", "table s (50)", "--dry-run")[1], "a dry run")
    split_at(w, 2, "table s (50)", 0, "shard 3 has its upper part")
    split_at(w, 2, "table s (50)", 1, "begins at this key")
    split_at(w, 2, "table s (70)", 1, "is in shard 3")
    split_at(w, 3, "table sherd.public.s (70, 'it''s, (x)')", 0, "is split")
    expect(query(conn, "SELECT count(*), sum(a) FROM s") == [(100, 5050)], "rows of three shards")


def fails(conn, sql, state):
    try:
        query(conn, sql)
        expect(False, f"{sql} is done")
    except psycopg2.Error as e:
        expect(e.pgcode == state, f"{sql}: {e.pgcode} {e}")


def resharding(w):
    conn, other = w.connect(1), w.connect(2)
    query(conn, "CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE); CREATE TABLE c (p int REFERENCES p)")
    query(conn, "INSERT INTO p SELECT i, -i FROM generate_series(1, 2000) i; INSERT INTO c VALUES (7)")
    for sql, options in (("ALTER TABLE p SET (sharding = 'hash', shards = 2)", ["sharding=hash", "shards=2"]),
                         ("BEGIN; ALTER TABLE p SET (sharding = 'range'); ROLLBACK", ["sharding=hash", "shards=2"]),
                         ("ALTER TABLE p SET (shards = 3, fillfactor = 50)", ["fillfactor=50", "sharding=hash", "shards=3"]),
                         ("ALTER TABLE p RESET (sharding)", ["fillfactor=50"]),
                         ("ALTER TABLE c SET (sharding = 'hash', shards = 2)", ["fillfactor=50"])):
        query(conn, sql)
        expect(query(other, "SELECT u FROM p WHERE id = 9") == [(-9,)], sql)
        expect(query(other, "SELECT id FROM p WHERE u = -9") == [(9,)], sql)
        expect(query(other, "SELECT id FROM p ORDER BY id") == [(i,) for i in range(1, 2001)], sql)
        expect(sorted(query(conn, "SELECT reloptions FROM pg_class WHERE relname = 'p'")[0][0]) == options, sql)
        query(other, "INSERT INTO c VALUES (8)")
        fails(other, "INSERT INTO c VALUES (0)", "23503")
        fails(other, "DELETE FROM p WHERE id = 7", "23503")
        fails(other, "INSERT INTO p VALUES (1, 1)", "23505")
    fails(conn, "ALTER TABLE p SET (shards = 2)", "22023")
    query(conn, "TRUNCATE kept")
    writer = Writer(w)
    try:
        writer.await_progress("before")
        query(conn, "ALTER TABLE kept SET (sharding = 'hash', shards = 2)")
        writer.await_progress("after")
    finally:
        writer.end()
    check_rows(other, writer)
    return f"{len(writer.acknowledged)} rows, errors {writer.states}"


def what_stays_whole(w):
    conn = w.connect(1)
    query(conn, "CREATE TABLE o (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 1)")
    query(conn, "CREATE TABLE i (id int PRIMARY KEY) WITH (colocate_with = 'o')")
    fails(conn, "ALTER TABLE i SET (shards = 2)", "0A000")
    for code, part in ((0, "is split"), (0, "is split"), (1, "are never split")):  # at the bucket's two edges, not inside
        shard = re.search(r"in shard (\d+)", split_at(w, 2, "table i (1)", 1, "is in shard")).group(1)
        split_at(w, shard, "table i (1)", code, part)


def main():
    with contextlib.ExitStack() as stack:
        w = World(stack)
        make_table(w.founders)
        return run_cases([(fn.__name__, lambda fn=fn: fn(w)) for fn in (moves, splits, resharding, what_stays_whole)])


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""What sherd_shard_load and `sherd shard list` show. Splits and moves by load are in test_load_split.py and test/sim/spread.c."""
import contextlib
import sys

import psycopg2

from cluster import query
from server import await_that, expect, run_cases
from servers import Servers

PATIENCE = 120


def tables_of_each_shard(c):
    conn = c.connect(1)
    query(conn, "CREATE TABLE plain (id int PRIMARY KEY)")
    query(conn, "CREATE TABLE hashed (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 3)")
    query(conn, "CREATE TABLE beside (id int PRIMARY KEY) WITH (colocate_with = hashed)")
    await_that(lambda: query(conn, "SELECT count(*) FROM sherd_shards") == [(3,)], "three shards", PATIENCE)
    both = {"sherd.public.hashed", "sherd.public.beside"}
    tables = [set(row[0]) for row in query(conn, "SELECT tables FROM sherd_shard_load")]
    expect(tables == [both | {"sherd.public.plain"}, both, both], f"the tables of the shards: {tables}")
    query(conn, "CREATE TABLE later1 (id int); CREATE TABLE later2 (id int)")
    c.says("shard list", 0, "requests/s", "sherd.public.plain", "and 1 more")


def load_comes_and_goes(c):
    conn = c.connect(1)
    query(conn, "INSERT INTO plain VALUES (1)")
    (shard,), = query(conn, "SELECT shard_id FROM sherd_table_shards WHERE tablename = 'plain'")
    figures = "SELECT requests_per_second, writes_per_second, cpu_percent FROM sherd_shard_load WHERE shard_id = %s"

    def is_shown():
        for _ in range(20):
            query(conn, "UPDATE plain SET id = id")
        return all(query(conn, figures, (shard,))[0])
    await_that(is_shown, "requests, writes and CPU time", PATIENCE)
    await_that(lambda: query(conn, figures, (shard,)) == [(0, 0, 0)], "an idle shard has no load", PATIENCE)


def only_for_monitors(c):
    conn = c.connect(1)
    query(conn, "CREATE ROLE visitor; CREATE ROLE monitor IN ROLE pg_read_all_stats")
    query(conn, "SET ROLE monitor")
    expect(query(conn, "SELECT count(*) FROM sherd_shard_load") == [(3,)], "a monitor sees all shards")
    query(conn, "SET ROLE visitor")
    try:
        query(conn, "SELECT * FROM sherd_shard_load")
        expect(False, "anybody may read the load of all tables")
    except psycopg2.errors.InsufficientPrivilege:
        pass


def main():
    with contextlib.ExitStack() as stack:
        c = stack.enter_context(Servers(1))
        return run_cases([(fn.__name__, lambda fn=fn: fn(c)) for fn in (tables_of_each_shard, load_comes_and_goes, only_for_monitors)])


if __name__ == "__main__":
    sys.exit(main())

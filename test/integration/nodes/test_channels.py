#!/usr/bin/python3
"""The further loops of two nodes call each other by channels of their own (docs/internals/loops.md), also with unequal loops."""
import contextlib
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import query
from server import await_that, expect, run_cases
from servers import Servers

LOOPS = (4, 4, 2)
ROWS = 20
PATIENCE = 120


def led_by(c, node_id):
    """Makes that node the leader of the table's shard."""
    c.says(f"shard lead {c.shard} --node {node_id}", 0)
    leader = "SELECT leader_node FROM sherd_shard_load WHERE shard_id = %s"
    await_that(lambda: query(c.sessions[0], leader, (c.shard,)) == [(node_id,)], f"node {node_id} leads", PATIENCE)


def read_everywhere(c):
    """Returns how many calls took a further channel. The lock takes the read to the leader even under a read lease."""
    before = c[1].metric("sherd_rpc_channel_calls_total")
    for conn in c.sessions:
        expect(query(conn, "SELECT sum(v) FROM (SELECT v FROM t FOR KEY SHARE) s") == [(c.added,)], "a wrong sum")
    return c[1].metric("sherd_rpc_channel_calls_total") - before


def await_channels(c):
    await_that(lambda: read_everywhere(c) >= LOOPS[0] - 1, "each further loop uses a channel", PATIENCE)


def write_everywhere(c):
    def add(conn):
        for key in range(1, ROWS + 1):
            query(conn, "UPDATE t SET v = v + 1 WHERE id = %s", (key,))
    with ThreadPoolExecutor(len(c.sessions)) as pool:
        list(pool.map(add, c.sessions))
    c.added += ROWS * len(c.sessions)
    read_everywhere(c)


def idle_nodes_have_none(c):
    for node in c.values():
        expect(node.metric("sherd_rpc_channels") == 0, "a channel without a call")
    query(c.sessions[0], f"CREATE TABLE t (id int PRIMARY KEY, v int, pad text); INSERT INTO t SELECT generate_series(1, {ROWS}), 0")
    (c.shard,), = query(c.sessions[0], "SELECT shard_id FROM sherd_table_shards WHERE tablename = 't'")


def each_loop_has_its_own(c):
    led_by(c, 2)
    await_that(lambda: read_everywhere(c) >= 3 and c[1].metric("sherd_rpc_channels") >= 3 and c[2].metric("sherd_loops") == 4,
               "three channels, which the other node serves on loops of its own", PATIENCE)
    write_everywhere(c)


def long_rows_and_cancels(c):
    await_channels(c)
    for conn in c.sessions:
        query(conn, "UPDATE t SET pad = %s WHERE id = 1", (os.urandom(600000).hex(),))
        expect(query(conn, "SELECT pad FROM t WHERE id = 1")[0][0].isalnum(), "a long row")
    holder, *waiters = c.sessions
    query(holder, "BEGIN; SELECT FROM t WHERE id = 2 FOR UPDATE")
    with ThreadPoolExecutor(len(waiters)) as pool:
        waits = [pool.submit(query, conn, "SELECT FROM t WHERE id = 2 FOR UPDATE") for conn in waiters]
        waiting = "SELECT count(*) > 0 FROM sherd_lock_waits"
        with contextlib.closing(c[2].connect()) as watcher:
            await_that(lambda: query(watcher, waiting) == [(True,)], "a wait for the row", PATIENCE)
            for conn, wait in zip(waiters, waits):
                await_that(lambda: wait.done() or conn.cancel(), "the cancel ends the wait", PATIENCE)
                expect(isinstance(wait.exception(), psycopg2.errors.QueryCanceled), f"a wait ended with {wait.exception()!r}")
            await_that(lambda: query(watcher, waiting) == [(False,)], "the shard has ended the waits", PATIENCE)
    query(holder, "ROLLBACK")


def loops_share_the_channel_of_a_smaller_node(c):
    led_by(c, 3)
    await_channels(c)
    write_everywhere(c)


def a_node_dies_and_returns_with_one_loop(c):
    c[3].stop(9)
    c[3].values["node.loops"] = 1
    c[3].start(PATIENCE)
    led_by(c, 3)
    write_everywhere(c)


def unused_channels_close(c):
    await_that(lambda: c[1].metric("sherd_rpc_channels") == 0 or time.sleep(0.2), "no channel is left", PATIENCE)
    led_by(c, 2)
    await_channels(c)
    for node in c.values():
        expect(node.stop(seconds=PATIENCE) == 0 and "Sanitizer" not in node.text(), node.text())


def main():
    # Each new session goes to the next loop, and asks for a channel with its first call to a shard.
    os.environ["SHERD_LOOPS_SPREAD"] = "1"
    with Servers(len(LOOPS), {"cluster.follow_after": "0s"}, own=lambda n: {"node.loops": LOOPS[n - 1]}) as c:
        c.sessions, c.added = [c.connect(1) for _ in range(LOOPS[0])], 0
        cases = (idle_nodes_have_none, each_loop_has_its_own, long_rows_and_cancels, loops_share_the_channel_of_a_smaller_node,
                 a_node_dies_and_returns_with_one_loop, unused_channels_close)
        return run_cases([(fn.__name__, lambda fn=fn: fn(c)) for fn in cases])


if __name__ == "__main__":
    sys.exit(main())

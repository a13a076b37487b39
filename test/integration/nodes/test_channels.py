#!/usr/bin/python3
"""The further loops of two nodes call each other by channels of their own (docs/internals/loops.md), also with unequal loops."""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import BIN, free_port_range, query
from server import Server, await_that, expect, run_cases

LOOPS = (4, 4, 2)
ROWS = 20
PATIENCE = 120


class Nodes:
    """Each new session goes to the next loop, and asks for a channel with its first call to a shard."""

    def __init__(self, stack):
        directory, first = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-")), free_port_range(2)
        founders = ", ".join(f"{{node: {n + 1}, host: 127.0.0.1, grpc_port: {first + 4 * n + 1}, raft_port: {first + 4 * n + 2}}}"
                             for n in range(len(LOOPS)))
        self.all = [stack.enter_context(Server(os.path.join(directory, f"node{n + 1}"), first + 4 * n, {
            "node.id": n + 1, "node.loops": loops, "cluster.initial": f"[{founders}]", "raft.election_ms": 3000,
            "cluster.follow_after": "0s"})) for n, loops in enumerate(LOOPS)]
        for node in self.all:
            node.environment["SHERD_LOOPS_SPREAD"] = "1"
            node.spawn()
        for node in self.all:
            await_that(lambda: "sherdd: ready" in node.text() or not node.is_up(), "the node is ready", PATIENCE)
            expect(node.is_up(), node.text())
        self.sessions = [self.all[0].connect() for _ in range(LOOPS[0])]  # one on each loop
        self.added = 0

    def led_by(self, node_id):
        """Makes that node the leader of the table's shard."""
        command = [os.path.join(BIN, "sherd"), "shard", "lead", str(self.shard), "--node", str(node_id)]
        done = subprocess.run([*command, "-p", str(self.all[0].ports["grpc"])], capture_output=True, text=True, timeout=PATIENCE)
        expect(done.returncode == 0, done.stdout + done.stderr)
        leader = "SELECT leader_node FROM sherd_shard_load WHERE shard_id = %s"
        await_that(lambda: query(self.sessions[0], leader, (self.shard,)) == [(node_id,)], f"node {node_id} leads", PATIENCE)

    def read_everywhere(self):
        """Returns how many calls took a further channel."""
        before = self.all[0].metric("sherd_rpc_channel_calls_total")
        for conn in self.sessions:
            expect(query(conn, "SELECT sum(v) FROM t") == [(self.added,)], "a wrong sum")
        return self.all[0].metric("sherd_rpc_channel_calls_total") - before

    def await_channels(self):
        await_that(lambda: self.read_everywhere() >= LOOPS[0] - 1, "each further loop uses a channel", PATIENCE)

    def write_everywhere(self):
        def add(conn):
            for key in range(1, ROWS + 1):
                query(conn, "UPDATE t SET v = v + 1 WHERE id = %s", (key,))
        with ThreadPoolExecutor(len(self.sessions)) as pool:
            list(pool.map(add, self.sessions))
        self.added += ROWS * len(self.sessions)
        self.read_everywhere()


def idle_nodes_have_none(c):
    for node in c.all:
        expect(node.metric("sherd_rpc_channels") == 0, "a channel without a call")
    query(c.sessions[0], f"CREATE TABLE t (id int PRIMARY KEY, v int, pad text); INSERT INTO t SELECT generate_series(1, {ROWS}), 0")
    (c.shard,), = query(c.sessions[0], "SELECT shard_id FROM sherd_table_shards WHERE tablename = 't'")


def each_loop_has_its_own(c):
    c.led_by(2)
    await_that(lambda: c.read_everywhere() >= 3 and c.all[0].metric("sherd_rpc_channels") >= 3 and c.all[1].metric("sherd_loops") == 4,
               "three channels, which the other node serves on loops of its own", PATIENCE)
    c.write_everywhere()


def long_rows_and_cancels(c):
    c.await_channels()
    for conn in c.sessions:
        query(conn, "UPDATE t SET pad = %s WHERE id = 1", (os.urandom(600000).hex(),))
        expect(query(conn, "SELECT pad FROM t WHERE id = 1")[0][0].isalnum(), "a long row")
    holder, *waiters = c.sessions
    query(holder, "BEGIN; SELECT FROM t WHERE id = 2 FOR UPDATE")
    with ThreadPoolExecutor(len(waiters)) as pool:
        waits = [pool.submit(query, conn, "SELECT FROM t WHERE id = 2 FOR UPDATE") for conn in waiters]
        waiting = "SELECT count(*) > 0 FROM sherd_lock_waits"
        with contextlib.closing(c.all[1].connect()) as watcher:
            await_that(lambda: query(watcher, waiting) == [(True,)], "a wait for the row", PATIENCE)
            for conn, wait in zip(waiters, waits):
                await_that(lambda: wait.done() or conn.cancel(), "the cancel ends the wait", PATIENCE)
                expect(isinstance(wait.exception(), psycopg2.errors.QueryCanceled), f"a wait ended with {wait.exception()!r}")
            await_that(lambda: query(watcher, waiting) == [(False,)], "the shard has ended the waits", PATIENCE)
    query(holder, "ROLLBACK")


def loops_share_the_channel_of_a_smaller_node(c):
    c.led_by(3)
    c.await_channels()
    c.write_everywhere()


def a_node_dies_and_returns_with_one_loop(c):
    c.all[2].stop(9)
    c.all[2].values["node.loops"] = 1
    c.all[2].start(PATIENCE)
    c.led_by(3)
    c.write_everywhere()


def unused_channels_close(c):
    await_that(lambda: c.all[0].metric("sherd_rpc_channels") == 0 or time.sleep(0.2), "no channel is left", PATIENCE)
    c.led_by(2)
    c.await_channels()
    for node in c.all:
        expect(node.stop(seconds=PATIENCE) == 0 and "Sanitizer" not in node.text(), node.text())


def main():
    with contextlib.ExitStack() as stack:
        c = Nodes(stack)
        cases = (idle_nodes_have_none, each_loop_has_its_own, long_rows_and_cancels, loops_share_the_channel_of_a_smaller_node,
                 a_node_dies_and_returns_with_one_loop, unused_channels_close)
        return run_cases([(fn.__name__, lambda fn=fn: fn(c)) for fn in cases])


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""The leaders of range shards stay on one node, also when that node is killed.

--long adds the time that such a failover takes with 30 and 3,000 shards, and a shard of 3.4 GB that is split and moved under writes.
"""
import contextlib
import json
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

from cluster import query
from peer import encode
from server import await_that, expect, run_cases
from servers import Servers

SETTINGS = {"cluster.follow_after": "30s", "node.loops": 1}
PATIENCE_S = 240


def common_leader(c, via):
    """The lead node, if it leads all shards and the metadata group."""
    time.sleep(0.3)  # Each look starts a process.
    code, text = c.sherd("status --json", via=via)
    if code != 0:
        return None
    status = json.loads(text)
    leaders = {status["metadata_leader"], *(x["node"] for x in status["leads"]), *(shard["leader"] for shard in status["shards"])}
    return leaders.pop() if len(leaders) == 1 else None


def split_into_rows(c, rows):
    """It calls the server directly, because `sherd shard split` reads the status of all shards each time."""
    with grpc.insecure_channel(f"127.0.0.1:{c[1].ports['grpc']}") as channel:
        split = channel.unary_unary("/sherd.v1.Admin/SplitShard")

        def cut(shard, keys):
            for key in reversed(keys[1:]):
                split(encode((1, shard), (3, f"table t ({key})".encode())), timeout=PATIENCE_S)

        step, conn = max(1, rows // 30), c.connect(1)
        firsts = range(1, rows + 1, step)
        cut(2, firsts)
        await_that(lambda: query(conn, "SELECT count(*) FROM sherd_shards") == [(len(firsts),)], "the shards are listed", PATIENCE_S)
        shards = [shard for shard, in query(conn, "SELECT shard_id FROM sherd_shards ORDER BY start_key")]
        with ThreadPoolExecutor(len(shards)) as pool:
            list(pool.map(cut, shards, [range(first, first + step) for first in firsts]))


def failover(shards, limit_s=None):
    with contextlib.ExitStack() as stack:
        c = stack.enter_context(Servers(3, SETTINGS | {"raft.election_ms": 500 if limit_s else 3000}))
        query(c.connect(1), f"CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, {shards}), 0")
        split_into_rows(c, shards)
        lead = await_that(lambda: common_leader(c, 1), "one node leads everything", PATIENCE_S)
        c.says("status", 0, f"The lead node is node {lead}.")
        other = max(set(c) - {lead})
        sessions = {key: c.connect(other) for key in range(1, shards + 1, max(1, shards // 10))}

        def write(key):
            query(sessions[key], "UPDATE t SET v = v + 1 WHERE id = %s", (key,))

        with ThreadPoolExecutor(len(sessions)) as pool:
            list(pool.map(write, sessions))
            began = time.monotonic()
            c.kill(lead)
            list(pool.map(write, sessions))
        took_s = time.monotonic() - began
        print(f"{shards} shards: writes resume after {took_s:.2f} s")
        await_that(lambda: common_leader(c, other) not in (None, lead), "another node leads everything", PATIENCE_S)
        expect(query(sessions[1], "SELECT sum(v) FROM t") == [(2 * len(sessions),)], "each write counts once")
        c.start(lead)
        await_that(lambda: common_leader(c, lead), "one node leads everything after the restart", PATIENCE_S)
        expect(query(sessions[1], "SELECT count(*) FROM sherd_shards") == [(shards,)], "manual splits are undone")
        expect(limit_s is None or took_s <= limit_s, "writes resume too late")


def large_shard():
    rows = 3_400_000
    with contextlib.ExitStack() as stack:
        c = stack.enter_context(Servers(3, SETTINGS))
        conn, is_over = c.connect(1), threading.Event()
        query(conn, "CREATE TABLE t (id int PRIMARY KEY, v int, pad text)")
        for first in range(1, rows, 500):  # One large statement would have the shard split ahead of it.
            query(conn, f"INSERT INTO t SELECT i, 0, repeat(md5(i::text), 32) FROM generate_series({first}, {first + 499}) i")
        c.await_status(lambda s: max(r["bytes"] for n in s["nodes"] for r in n["replicas"]) > 3 << 30, "the size is known")
        expect(query(conn, "SELECT count(*) FROM sherd_shards") == [(1,)], "the shard was split early")

        def write():
            writer, count = c.connect(1), 0
            while not is_over.wait(0.02):
                query(writer, "UPDATE t SET v = v + 1 WHERE id = %s", (1 + count * 7919 % rows,))
                count += 1
            return count

        with ThreadPoolExecutor(1) as pool:
            writes = pool.submit(write)
            try:
                c.join(4)
                c.await_status(lambda s: len(s["shards"]) >= 3 and
                               sum(r["node"] == 4 and not r["learner"] for shard in s["shards"] for r in shard["replicas"]) >= 2,
                               "the new node has its share")
            finally:
                is_over.set()
        expect(query(conn, "SELECT count(*), sum(v) FROM t") == [(rows, writes.result())], "rows or writes are lost")


if __name__ == "__main__":
    cases = [("the leaders stay together", lambda: failover(6))]
    if "--long" in sys.argv:
        sys.argv.remove("--long")
        cases += [("failover of 30 shards", lambda: failover(30, 0.5)), ("failover of 3,000 shards", lambda: failover(3000, 1.5)),
                  ("a large shard is split when a node joins", large_shard)]
    sys.exit(run_cases(cases))

#!/usr/bin/python3
"""A real node splits a hot shard by its load, and moves a part to another loop, while clients write to it.

The thresholds for real use ask for most of a core, which a test cannot count on. SHERD_EAGER_LOAD lowers them to 2 %; measuring,
sampling, splitting and moving are the same.
"""
import random
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from cluster import query
from server import Server, await_that, expect, run_cases

ROWS = 10000
CLIENTS = 3  # With the test's own session, they all stay on loop 0.
READS_AT_ONCE = 50  # The loop stays busy while the clients wait for a core.
PATIENCE = 240
# The shard scans and counts, so it gets most of whatever CPU time the machine has for this test.
COSTLY_READ = "SELECT count(*) FROM accounts WHERE id BETWEEN %s AND %s AND balance < 0"


def work_until(conn, stop, number):
    """The first client writes, and returns how often it has added 1. The others read, and so never wait for the disk."""
    rng, count = random.Random(number), 0
    while not stop.is_set():
        keys = rng.sample(range(1, ROWS + 1), READS_AT_ONCE)
        if number == 0:
            query(conn, "UPDATE accounts SET balance = balance + 1 WHERE id = %s", (keys[0],))
            count += 1
        else:
            query(conn, "; ".join(COSTLY_READ % (key, key + ROWS // 10) for key in keys))
    return count


def hot_shard_is_split_and_moved():
    with Server(values={"node.loops": 2, "cluster.follow_after": "3s"}) as node:
        node.environment |= {"SHERD_EAGER_LOAD": "1", "SHERD_LOOPS_SPREAD": "0"}
        node.environment.pop("SHERDD_CLUSTER_FOLLOW_AFTER", None)
        conn = node.start(PATIENCE).connect()
        query(conn, "CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL)")
        query(conn, f"INSERT INTO accounts SELECT generate_series(1, {ROWS}), 0")
        loops = "SELECT DISTINCT loop FROM sherd_shard_load WHERE 'sherd.public.accounts' = ANY (tables) AND loop IS NOT NULL ORDER BY 1"
        await_that(lambda: query(conn, loops) == [(0,)], "the table begins on loop 0", PATIENCE)
        expect(node.metric("sherd_shard_load_splits_total") == 0, "a split before the load")
        sessions = [node.connect() for _ in range(CLIENTS)]
        stop = threading.Event()
        with ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(work_until, session, stop, number) for number, session in enumerate(sessions)]

            def under_load(condition, what):
                """A client ends early only by an error, which its result() raises below."""
                await_that(lambda: condition() or any(client.done() for client in clients) or stop.wait(0.2), what, PATIENCE)
            try:
                under_load(lambda: node.metric("sherd_shard_load_splits_total") > 0, "a split by load")
                under_load(lambda: query(conn, loops) == [(0,), (1,)], "both loops have a part of the table")
            finally:
                stop.set()
            added = sum(client.result() for client in clients)
        expect(node.metric("sherd_shard_local_moves_total") > 0, "no local move was counted")
        for life in ("after the move", "after a restart"):
            found = query(conn, "SELECT count(*), sum(balance) FROM accounts")
            expect(found == [(ROWS, added)], f"{life}: {found} instead of {ROWS} rows and {added} updates")
            expect(node.stop(seconds=PATIENCE) == 0, node.text())
            conn = node.start(PATIENCE).connect() if life == "after the move" else None
        return f"{added} updates"


if __name__ == "__main__":
    sys.exit(run_cases([("hot_shard_is_split_and_moved", hot_shard_is_split_and_moved)]))

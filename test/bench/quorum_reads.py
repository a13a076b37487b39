#!/usr/bin/python3
"""What raft.quorum_reads costs: two clusters of three nodes side by side, one with the key, in alternating rounds.

usage: quorum_reads.py [ROUNDS [SECONDS]]

One client runs each statement at the node that leads the table's shard, and at another. It prints the median latency.
"""
import contextlib
import os
import statistics
import sys
import time
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from cluster import Cluster, query  # noqa: E402

STATEMENTS = {"read": "SELECT v FROM t WHERE id = 1", "update": "UPDATE t SET v = v + 1 WHERE id = 1"}


def start(stack, value):
    """Returns a connection for each place."""
    with mock.patch.dict(os.environ, SHERDD_RAFT_QUORUM_READS=value, SHERDD_CLUSTER_FOLLOW_AFTER="0s"):
        c = stack.enter_context(Cluster(3))
    query(c.connect_retry(1), "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)")
    leader = c.shard_leader()
    connections = {"leader": c.connect(leader), "other": c.connect(leader % 3 + 1)}
    query(connections["other"], "SET sherd.read_leases = off")
    return connections


def latencies(conn, sql, seconds):
    found, end = [], time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        query(conn, sql)
        found.append(time.monotonic() - began)
    return found


def main(rounds=5, seconds=1.0):
    with contextlib.ExitStack() as stack:
        clusters = {value: start(stack, value) for value in ("false", "true")}
        for name, sql in STATEMENTS.items():
            for place in ("leader", "other"):
                found = {value: [] for value in clusters}
                for _ in range(int(rounds)):
                    for value, connections in clusters.items():
                        found[value] += latencies(connections[place], sql, seconds)
                without, with_key = (statistics.median(found[value]) * 1e6 for value in clusters)
                print(f"{name:6} at the {place:6} node: {without:6.0f} µs without the key, {with_key:6.0f} µs with it")


if __name__ == "__main__":
    main(*map(float, sys.argv[1:]))

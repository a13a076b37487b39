#!/usr/bin/python3
"""What raft.quorum_reads costs: two clusters of three nodes side by side, one with the key, in alternating rounds.

One client runs each statement at the node that leads the table's shard, and at another. It prints the median latency.
"""
import argparse
import contextlib
import os
import statistics
import time
from unittest import mock

from systems import in_turn, spread_text
from table import Table

from cluster import Cluster, query

STATEMENTS = {"read": "SELECT v FROM t WHERE id = 1", "update": "UPDATE t SET v = v + 1 WHERE id = 1"}


def start(stack, value):
    """Returns a connection for each place."""
    with mock.patch.dict(os.environ, SHERDD_RAFT_QUORUM_READS=value, SHERDD_CLUSTER_FOLLOW_AFTER="0s"):
        c = stack.enter_context(Cluster(3))
    query(c.connect_retry(1), "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)")
    leader = c.shard_leader()
    connections = {"the leader": c.connect(leader), "another node": c.connect(leader % 3 + 1)}
    query(connections["another node"], "SET sherd.read_leases = off")
    return connections


def latencies(conn, sql, seconds):
    found, end = [], time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        query(conn, sql)
        found.append(time.monotonic() - began)
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=1)
    a = parser.parse_args()
    table = Table("statement on one row", "without the key, µs", "with it", "ratio")
    with contextlib.ExitStack() as stack:
        clusters = {value: start(stack, value) for value in ("false", "true")}
        for name, sql in STATEMENTS.items():
            for place in clusters["true"]:
                found = {value: [] for value in clusters}
                for number in range(a.rounds):
                    for value in in_turn(list(clusters), number):
                        found[value].append(statistics.median(latencies(clusters[value][place], sql, a.seconds)) * 1e6)
                table.add(f"{name} at {place}", *(f"{statistics.median(us):,.0f}" for us in found.values()),
                          spread_text(found["true"], found["false"]))


if __name__ == "__main__":
    main()

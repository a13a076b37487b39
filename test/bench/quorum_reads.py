#!/usr/bin/python3
"""What raft.quorum_reads costs: two clusters of three nodes side by side, one with the key, in alternating rounds.

One client runs each statement at the node that leads the table's shard, and at another. It prints the median latency.
Within a round, the statements and the clusters take turns of a quarter of a second.
All processes run on one core. In a virtual machine, waking another core can take longer than the round trip that is measured.
"""
import argparse
import collections
import contextlib
import itertools
import os
import statistics
import time
from unittest import mock

from systems import in_turn, repetitions, spread_text
from table import Table

from cluster import Cluster, query

STATEMENTS = {"read": "SELECT v FROM t WHERE id = 1", "update": "UPDATE t SET v = v + 1 WHERE id = 1"}
TURN_SECONDS = 0.25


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
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=10, help="of each round")
    a = parser.parse_args()
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    table = Table("statement on one row", "without the key, µs", "with it", "ratio")
    with contextlib.ExitStack() as stack:
        clusters = {value: start(stack, value) for value in ("false", "true")}
        rows, counter = list(itertools.product(STATEMENTS, clusters["true"])), itertools.count()
        rounds = [collections.defaultdict(list) for _ in range(a.rounds)]
        for found in rounds:
            for turn in repetitions(a.seconds, counter):
                for (name, place), value in itertools.product(rows, in_turn(list(clusters), turn)):
                    found[name, place, value] += latencies(clusters[value][place], STATEMENTS[name], TURN_SECONDS)
        for name, place in rows:
            off, on = ([statistics.median(found[name, place, value]) * 1e6 for found in rounds] for value in clusters)
            table.add(f"{name} at {place}", *(f"{statistics.median(us):,.0f}" for us in (off, on)), spread_text(on, off))


if __name__ == "__main__":
    main()

#!/usr/bin/python3
"""What idle shards cost each of three nodes: test/bench/idle_shards.py [--shards 10000] [--seconds 70]

It makes hash-sharded tables with about one row for each shard, and waits until all groups sleep. Then it prints each node's CPU time and
resident memory over the interval, and how long a node takes to start again.
"""
import argparse
import os
import re
import time

from systems import cpu_ticks

from cluster import Cluster, query
from server import await_that, metric

NODES = (1, 2, 3)
SHARDS_A_TABLE = 1000


def gauge(c, node, name):
    return int(metric(c.sql_port(node) + 3, name))


def await_gauge(c, name, least):
    await_that(lambda: min(gauge(c, node, name) for node in NODES) >= least, f"{name} reaches {least}", 900, interval=1)


def resident_mb(pid):
    with open(f"/proc/{pid}/status") as status:
        return int(re.search(r"VmRSS:\s+(\d+)", status.read())[1]) // 1024


def make_shards(c, count):
    conn, made = c.connect(1), 1
    for first in range(0, count, SHARDS_A_TABLE):
        shards = min(SHARDS_A_TABLE, count - first)
        query(conn, f"CREATE TABLE t{first} (id int PRIMARY KEY) WITH (sharding = 'hash', shards = {shards})")
        made += shards - 1  # The first bucket shares its shard with what lies before it.
        await_gauge(c, "sherd_shard_replicas", made)
        query(conn, f"INSERT INTO t{first} SELECT generate_series(1, {shards})")
        await_gauge(c, "sherd_raft_groups_asleep", made)
        print(f"{made} shards are asleep; MB of the nodes: {[resident_mb(c.pid(node)) for node in NODES]}", flush=True)


def measure(c, seconds):
    before = {node: cpu_ticks([c.pid(node)]) for node in NODES}
    time.sleep(seconds)
    for node in NODES:
        share = (cpu_ticks([c.pid(node)]) - before[node]) / os.sysconf("SC_CLK_TCK") / seconds
        role = ", the metadata leader" if gauge(c, node, "sherd_meta_leader") else ""
        replicas, asleep = gauge(c, node, "sherd_shard_replicas"), gauge(c, node, "sherd_raft_groups_asleep")
        print(f"node {node}{role}: {replicas} replicas, {asleep} asleep, {share:.2%} of a core, {resident_mb(c.pid(node))} MB", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--shards", type=int, default=10000)
    parser.add_argument("--seconds", type=int, default=70, help="more than a minute, after which a sleep is renewed")
    args = parser.parse_args()
    with Cluster(len(NODES)) as c:
        measure(c, min(args.seconds, 20))
        make_shards(c, args.shards)
        measure(c, args.seconds)
        c.kill(3)
        began = time.monotonic()
        c.start(3)
        print(f"node 3 has started again in {time.monotonic() - began:.1f} s, with {resident_mb(c.pid(3))} MB")


if __name__ == "__main__":
    main()

#!/usr/bin/python3
"""Disks that hang or crawl below three nodes at the default timers, while a client of each node writes to all shards.

usage: test_disk_stall.py [part of the names of the cases]
"""
import contextlib
import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request

from cluster import BIN, free_port_range, query
from server import Server, await_that, expect, expect_text, run_cases
from slow_disk import SlowDisk
from writer import Writer, check_rows

NODES = (1, 2, 3)
PAUSE_MAX_S = 10  # A machine that is not busy needs less than 2. The fault lasts until the test ends it.


class SlowWriter(Writer):
    """It leaves the processor to the servers, and notes its longest pause."""
    pause = 0.0

    def __setattr__(self, name, value):
        if name == "last" and value and self.last:
            self.pause = max(self.pause, value - self.last)
            time.sleep(0.02)
        super().__setattr__(name, value)


class Nodes(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.servers, self.disks, self.writers = {}, {}, []

    def start(self):
        port = free_port_range(3)
        initial = ", ".join(f"{{node: {n}, host: 127.0.0.1, grpc_port: {port + 10 * n - 9}, raft_port: {port + 10 * n - 8}}}"
                            for n in NODES)
        for n in NODES:
            values = {"node.id": n, "cluster.initial": f"[{initial}]", "cluster.follow_after": "0s"}
            s = self.servers[n] = self.enter_context(Server(port=port + 10 * n - 10, values=values))
            self.disks[n] = self.enter_context(SlowDisk(s.data))
            s.environment.update(self.disks[n].environment)
            s.spawn()
        await_that(lambda: all(self.readiness(n) == "" for n in NODES), "all nodes are ready", 60)
        query(self.connect(1), "CREATE TABLE kept (a int PRIMARY KEY, t text) WITH (sharding = 'hash', shards = 6)")
        await_that(lambda: all(n["leads"] for n in self.status(1)["nodes"]), "each node leads a shard", 60)
        self.writers = [SlowWriter(self, (n,), n * 10_000_000) for n in NODES]
        self.callback(lambda: [setattr(w, "stop", True) for w in self.writers])
        self.await_writes()

    def connect(self, node):
        return self.servers[node].connect()

    def cli(self, node, *args):
        command = [os.path.join(BIN, "sherd"), *args, "-p", str(self.servers[node].ports["grpc"])]
        return subprocess.run(command, capture_output=True, text=True, timeout=60)

    def status(self, node):
        return json.loads(await_that(lambda: self.cli(node, "status", "--json").stdout, "the status", 60))

    def readiness(self, node):
        """Why the node is not ready, or an empty text."""
        try:
            urllib.request.urlopen(f"http://127.0.0.1:{self.servers[node].ports['http']}/ready", timeout=10).close()
            return ""
        except urllib.error.HTTPError as e:
            return e.read().decode()
        except OSError as e:
            return str(e)

    def await_writes(self, writers=None, count=30):
        """Enough of them to reach each shard."""
        for w, had in [(w, len(w.acknowledged)) for w in writers or self.writers]:
            await_that(lambda w=w, had=had: len(w.acknowledged) >= had + count, f"writes through node {w.nodes[0]}", 60)

    def await_avoided(self, victim, state):
        other = victim % 3 + 1

        def is_avoided():
            s = self.status(other)
            node = s["nodes"][victim - 1]
            return (node["state"], node["leads"]) == ("slow disk", 0) and s["metadata_leader"] != victim
        await_that(is_avoided, f"node {victim} leads nothing", 60)
        await_that(lambda: "disk" in self.readiness(victim), f"node {victim} is not ready")
        expect_text(self.cli(other, "status").stdout, f'DISK: the disk of "{self.servers[victim].data}" on node {victim} {state}')
        check = self.cli(other, "status", "--check")
        expect(check.returncode == 1 and "slow disks 1" in check.stdout, check.stdout)
        expect(self.servers[victim].metric("sherd_disk_health") >= 2, "the metric does not tell")

    def finish(self, writers=None):
        pause = max(w.pause for w in writers or self.writers)
        for disk in self.disks.values():
            disk.resume()
            disk.set(sync_us=0)
        for w in self.writers:
            w.end()
        expect(pause < PAUSE_MAX_S, f"a client has waited for {pause:.1f} s")
        return f"{check_rows(self.connect(1), *self.writers)} rows, longest pause {pause:.1f} s, errors {[w.states for w in self.writers]}"


def stalled_metadata_leader(c):
    """Nobody else can move its leaderships. It gets none back before it has recovered."""
    victim = c.status(1)["metadata_leader"]
    c.disks[victim].stall()
    c.await_writes()
    c.await_avoided(victim, "has stalled")
    query(c.connect(victim), "CREATE TABLE made_meanwhile (a int PRIMARY KEY)")
    c.disks[victim].resume()

    def has_recovered():
        node = c.status(victim)["nodes"][victim - 1]
        expect(node["disk"]["state"] == "good" or (node["leads"] == 0 and node["state"] == "slow disk"), f"too early: {node}")
        time.sleep(0.5)
        return node["disk"]["state"] == "good"
    note = c.finish()
    await_that(has_recovered, "the disk is good again", 60)
    await_that(lambda: c.readiness(victim) == "", "the node is ready again")
    return note


def blocked_writes(c):
    """Then the node's loops hang too, and the others elect leaders as if it were frozen."""
    victim = c.status(1)["metadata_leader"]
    others = [w for w in c.writers if w.nodes[0] != victim]
    c.disks[victim].stall(everything=True)
    c.await_writes(others)
    await_that(lambda: c.servers[victim].metric("sherd_disk_health") == 3, "the metric tells")
    await_that(lambda: c.readiness(victim) != "", "the node is not ready")
    return c.finish(others)


def all_slow_then_one(c):
    """While all disks are slow, nothing moves and all nodes stay ready."""
    def elections():
        return sum(s.metric("sherd_raft_elections_won_total") for s in c.servers.values())

    victim = c.status(1)["metadata_leader"]
    c.cli(1, "shard", "balance", "off").check_returncode()
    before = elections()
    for disk in c.disks.values():
        disk.set(sync_us=300_000)

    def have_been_slow():
        nodes = c.status(1)["nodes"]
        expect(all(n["state"] == "up" and c.readiness(n["node"]) == "" for n in nodes), f"a node is avoided: {nodes}")
        time.sleep(0.2)
        return all(n["disk"]["state"] == "slow" and n["disk"]["bad_for_ms"] > 3000 for n in nodes)
    await_that(have_been_slow, "all disks are slow", 60)
    expect(elections() == before, f"{elections() - before} leaders have changed")
    for n in set(NODES) - {victim}:
        c.disks[n].set(sync_us=0)
    c.await_avoided(victim, "is slow")
    c.await_writes()
    return c.finish()


def run(case):
    with Nodes() as c:
        c.start()
        return case(c)


if __name__ == "__main__":
    part = sys.argv[1] if len(sys.argv) > 1 else ""
    cases = (stalled_metadata_leader, blocked_writes, all_slow_then_one)
    sys.exit(run_cases([(f.__name__, lambda f=f: run(f)) for f in cases if part in f.__name__]))

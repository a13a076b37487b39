#!/usr/bin/python3
"""Disks that hang or crawl below three nodes at the default timers, while a client of each node writes to all shards.

usage: test_disk_stall.py [part of the names of the cases]
"""
import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request

import verdict
from cluster import BIN, query
from server import await_that, expect, expect_text, run_cases
from servers import Servers
from slow_disk import SlowDisk
from writer import Writer, check_rows

NODES = (1, 2, 3)
PAUSE_MAX_S = 10  # A machine that is not busy needs less than 2. The fault lasts until the test ends it.


class SlowWriter(Writer):
    """It leaves the processor to the servers, and notes its longest pause."""
    pause, paused_at = 0.0, 0.0

    def __setattr__(self, name, value):
        if name == "last" and value and self.last:
            self.pause, self.paused_at = max((self.pause, self.paused_at), (value - self.last, self.last))
            time.sleep(0.02)
        super().__setattr__(name, value)


def cli(c, node, *args):
    command = [os.path.join(BIN, "sherd"), *args, "-p", str(c[node].ports["grpc"])]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


def status(c, node):
    return json.loads(await_that(lambda: cli(c, node, "status", "--json").stdout, "the status", 60))


def readiness(c, node):
    """Why the node is not ready, or an empty text."""
    try:
        urllib.request.urlopen(f"http://127.0.0.1:{c[node].ports['http']}/ready", timeout=10).close()
        return ""
    except urllib.error.HTTPError as e:
        return e.read().decode()
    except OSError as e:
        return str(e)


def await_writes(c, writers=None, count=30):
    """Enough of them to reach each shard."""
    for w, had in [(w, len(w.acknowledged)) for w in writers or c.writers]:
        await_that(lambda w=w, had=had: len(w.acknowledged) >= had + count, f"writes through node {w.nodes[0]}")


def await_avoided(c, victim, state):
    other = victim % 3 + 1

    def is_avoided():
        s = status(c, other)
        node = s["nodes"][victim - 1]
        return (node["state"], node["leads"]) == ("slow disk", 0) and s["metadata_leader"] != victim
    await_that(is_avoided, f"node {victim} leads nothing")
    await_that(lambda: "disk" in readiness(c, victim), f"node {victim} is not ready")
    expect_text(cli(c, other, "status").stdout, f'DISK: the disk of "{c[victim].data}" on node {victim} {state}')
    check = cli(c, other, "status", "--check")
    expect(check.returncode == 1 and "slow disks 1" in check.stdout, check.stdout)
    expect(c[victim].metric("sherd_disk_health") >= 2, "the metric does not tell")


def finish(c, writers=None):
    pause, begin = max((w.pause, w.paused_at) for w in writers or c.writers)
    for disk in c.disks.values():
        disk.resume()
        disk.set(sync_us=0)
    for w in c.writers:
        w.end()
    verdict.expect_within(PAUSE_MAX_S, begin, begin + pause, "the pause of a client")
    return f"{check_rows(c.connect(1), *c.writers)} rows, longest pause {pause:.1f} s, errors {[w.states for w in c.writers]}"


def stalled_metadata_leader(c):
    """Nobody else can move its leaderships. It gets none back before it has recovered."""
    victim = status(c, 1)["metadata_leader"]
    c.disks[victim].stall()
    await_writes(c)
    await_avoided(c, victim, "has stalled")
    query(c.connect(victim), "CREATE TABLE made_meanwhile (a int PRIMARY KEY)")
    c.disks[victim].resume()

    def has_recovered():
        node = status(c, victim)["nodes"][victim - 1]
        expect(node["disk"]["state"] == "good" or (node["leads"] == 0 and node["state"] == "slow disk"), f"too early: {node}")
        time.sleep(0.5)
        return node["disk"]["state"] == "good"
    note = finish(c)
    await_that(has_recovered, "the disk is good again")
    await_that(lambda: readiness(c, victim) == "", "the node is ready again")
    return note


def blocked_writes(c):
    """Then the node's loops hang too, and the others elect leaders as if it were frozen."""
    victim = status(c, 1)["metadata_leader"]
    others = [w for w in c.writers if w.nodes[0] != victim]
    c.disks[victim].stall(everything=True)
    await_writes(c, others)
    await_that(lambda: c[victim].metric("sherd_disk_health") == 3, "the metric tells")
    await_that(lambda: readiness(c, victim) != "", "the node is not ready")
    return finish(c, others)


def all_slow_then_one(c):
    """While all disks are slow, nothing moves and all nodes stay ready."""
    def elections():
        return sum(s.metric("sherd_raft_elections_won_total") for s in c.values())

    victim = status(c, 1)["metadata_leader"]
    cli(c, 1, "shard", "balance", "off").check_returncode()
    before = elections()
    for disk in c.disks.values():
        disk.set(sync_us=300_000)

    def have_been_slow():
        nodes = status(c, 1)["nodes"]
        expect(all(n["state"] == "up" and readiness(c, n["node"]) == "" for n in nodes), f"a node is avoided: {nodes}")
        time.sleep(0.2)
        return all(n["disk"]["state"] == "slow" and n["disk"]["bad_for_ms"] > 3000 for n in nodes)
    await_that(have_been_slow, "all disks are slow")
    expect(elections() == before, f"{elections() - before} leaders have changed")
    for n in set(NODES) - {victim}:
        c.disks[n].set(sync_us=0)
    await_avoided(c, victim, "is slow")
    await_writes(c)
    return finish(c)


def run(case):
    with Servers(3, {"cluster.follow_after": "0s"}, start=False) as c:
        c.disks = {n: c.stack.enter_context(SlowDisk(c[n].data)) for n in NODES}
        for n in NODES:
            c[n].environment.update(c.disks[n].environment)
        c.start(*NODES)
        await_that(lambda: all(readiness(c, n) == "" for n in NODES), "all nodes are ready")
        query(c.connect(1), "CREATE TABLE kept (a int PRIMARY KEY, t text) WITH (sharding = 'hash', shards = 6)")
        await_that(lambda: all(n["leads"] for n in status(c, 1)["nodes"]), "each node leads a shard")
        c.writers = [SlowWriter(c, (n,), n * 10_000_000) for n in NODES]
        c.stack.callback(lambda: [setattr(w, "stop", True) for w in c.writers])
        await_writes(c)
        with verdict.fault():
            return case(c)


if __name__ == "__main__":
    part = sys.argv[1] if len(sys.argv) > 1 else ""
    cases = (stalled_metadata_leader, blocked_writes, all_slow_then_one)
    sys.exit(run_cases([(f.__name__, lambda f=f: run(f)) for f in cases if part in f.__name__]))

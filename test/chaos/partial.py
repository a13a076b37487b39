#!/usr/bin/python3
"""Broken links and lost leaders at the default settings: for how long do the clients of each node make no commit?

Prints the longest pause under each fault. Exit codes: 0 passed, 1 a pause was longer than 3 s or leaders did not come to rest, 77 cannot
run here. Rows 7 and 8 of run.py have the same faults and bounds beside the checked workloads.
"""
import argparse
import itertools
import os
import random
import shutil
import signal
import sys
import threading
import time

import client
import nemesis
from nodes import Cluster
from progress import Writers
from stopwatch import Stopwatch

PAUSE_SECONDS_MAX = 3.0
HOLD_SECONDS = 5.0
AFTER_SECONDS = 1.0  # The end of a fault must not stop anybody either.
ELECTIONS_MAX = 2  # for each group: the fault may take a leadership away once, and the scheduler may give it back
SKIPPED = 77


def elections(nodes):
    return sum(n.metric("sherd_raft_elections_won_total") or 0 for n in nodes)


def suffer(x, name, writers, clock):
    """Holds one fault, and adds what it has cost to the figures."""
    writers.wait_until_settled()
    before = {n.number: elections([n]) for n in x.cluster.nodes}
    begin = time.monotonic()
    with nemesis.held(x, name) as harm:
        x.sleep(HOLD_SECONDS * (2 if name in ("flapping", "loss", "lossy-node") else 1))
        others = [n for n in x.cluster.nodes if n.number != harm.lost]
        won = elections(others) - sum(before[n.number] for n in others)
    x.sleep(AFTER_SECONDS)
    end = time.monotonic()
    x.add(f"pause s, {name}", max(writers.by_node[n.number].longest_pause(begin, end, clock) for n in others))
    writers.wait_until_settled()
    x.add(f"elections a group, {name}", won / (len(x.cluster.status()["shards"]) + 1))


def suffer_each(x, names):
    clock = Stopwatch()
    with Writers(x.cluster) as writers:
        for name in itertools.takewhile(lambda _: not x.stop.is_set(), names):
            suffer(x, name, writers, clock)
    clock.stop()


def in_turn(x):
    """The nemesis of rows 7 and 8."""
    suffer_each(x, itertools.cycle(nemesis.PARTIAL_FAULTS))


def judge(figures):
    limits = {"pause s": PAUSE_SECONDS_MAX, "elections a group": ELECTIONS_MAX}
    return [f"{name}: {max(values):.2f}, allowed {limit}" for name, values in figures.items()
            for prefix, limit in limits.items() if name.startswith(prefix) and max(values) > limit]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("faults", nargs="*", help=f"by default all: {', '.join(nemesis.PARTIAL_FAULTS)}")
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--seed", type=int, default=random.randrange(1000000))
    args = parser.parse_args()
    names = args.faults or list(nemesis.PARTIAL_FAULTS)
    if unknown := set(names) - set(nemesis.PARTIAL_FAULTS):
        parser.error(f"there is no fault {', '.join(unknown)}")
    if os.geteuid() != 0 or not shutil.which("nft"):
        print("skipped: network namespaces need root and nftables (scripts/install-packages.sh --chaos)")
        return SKIPPED
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that what was made is removed
    figures = {}
    with Cluster(args.nodes, routers=1, use_namespaces=True) as cluster:
        cluster.start()
        suffer_each(nemesis.Faults(cluster, client.History(), threading.Event(), random.Random(args.seed), figures), names * args.rounds)
    print(f"{args.nodes} nodes and a router, seed {args.seed}, load average {os.getloadavg()[0]:.1f}")
    for name in names:
        pauses = ", ".join(f"{seconds:.2f}" for seconds in figures[f"pause s, {name}"])
        print(f"    {name:17} longest pause {pauses} s; at most {max(figures[f'elections a group, {name}']):.1f} elections a group")
    failures = judge(figures)
    for text in failures:
        print(f"  FAILED {text}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())

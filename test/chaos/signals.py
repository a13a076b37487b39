#!/usr/bin/python3
"""Do the signals tell the truth? Holds each fault of the chaos rows for some seconds, on a new cluster of its row, and compares /ready,
`sherd status` and the metrics with what a client of each node experiences. After each fault, all signals must be green again.

Exit codes: 0 passed, 1 failed, 77 none of the faults can run here.
"""
import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import random
import signal
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request

import psycopg2

import client
import nemesis
import rows
from nemesis import Harm
from nodes import BIN, Cluster
from progress import Writers
from stopwatch import Stopwatch

NOTICE_SECONDS = 7  # The signals may lag so far behind a fault,
AGREE_SECONDS = 10  # and then get so long to agree with the clients once.
RECOVER_SECONDS = 60
SERVED_SECONDS = 3  # A node serves if its client has committed within this time.
OK, WARNING, CRITICAL = 0, 1, 2  # the exit codes of `sherd status --check`
SKIPPED = 77


# ---- faults: each yields its Harm, or None if it leaves the cluster healthy; Cluster.heal() ends most of them ----

def some_leader(x):
    return x.victim(("leader",))[1]


def killed(x, count):
    for node in x.rng.sample(x.cluster.storage, count):
        node.kill()
    yield Harm()


def partition(x, kind):
    nemesis.split_network(x, kind)
    yield Harm()


def all_clogged(x):
    for node in x.cluster.nodes:
        nemesis.isolate(x, [node.number])
    yield Harm()


def narrow_line(x):
    x.cluster.net.limit(some_leader(x).number, "1mbit")
    yield None


def power_loss(x):
    node = some_leader(x)
    x.cluster.disks[node.number].power_cut()
    yield Harm(lost=node.number)
    node.kill()
    x.cluster.disks[node.number].power_on()


def disk_fault(x, strike):
    node = some_leader(x)
    strike(x.cluster.disks[node.number])
    yield Harm(lost=node.number)


def failing_sync(x):
    node = some_leader(x)
    node.fail_syncs()
    yield Harm(lost=node.number)


def slow_sync(x):
    node = some_leader(x)
    node.set_failpoints("disk.sync=delay:20")
    yield None
    node.set_failpoints("")


def clock_jump(x):
    node = some_leader(x)
    node.set_clock(3600)
    yield None
    node.set_clock(0)


def death_in_commit(x):
    node = some_leader(x)
    node.set_failpoints("shard.prepare=kill:1")
    yield Harm(lost=node.number)
    node.set_failpoints("")


def lost_replies(x):
    node = some_leader(x)
    for peer in x.cluster.nodes:
        if peer is not node:
            x.cluster.net.cut(node.number, peer.number, "out")
    yield Harm(lost=node.number)


FAULTS = {  # by row
    3: {"killed-majority": lambda x: killed(x, 2), "killed-all": lambda x: killed(x, 3)},
    5: {kind.replace(" ", "-"): lambda x, kind=kind: partition(x, kind) for kind in nemesis.PARTITIONS},
    6: {"all-clogged": all_clogged},
    7: nemesis.PARTIAL_FAULTS,  # with the kill of row 2 and the pause of row 4
    9: {"narrow-line": narrow_line},
    10: {"power-loss": power_loss},
    11: {"low-on-space": lambda x: disk_fault(x, lambda disk: disk.fill(24 << 20)),
         "disk-full": lambda x: disk_fault(x, lambda disk: disk.fill())},
    12: {"failing-sync": failing_sync},
    13: {"slow-sync": slow_sync, "hanging-disk": lambda x: disk_fault(x, lambda disk: disk.freeze())},
    16: {"clock-jump": clock_jump},
    19: {"death-in-commit": death_in_commit},
    20: {"lost-replies": lost_replies},
}


# ---- what one node says ----

@dataclasses.dataclass
class View:
    number: int
    serves: bool
    ready: int | None  # None: no answer
    accepts: bool  # a new connection
    check: int
    summary: str
    status: dict | None
    metrics: dict


def ask_status(node, option):
    command = [os.path.join(BIN, "sherd"), "status", option, "-h", node.host, "-p", str(node.grpc_port)]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def ask_ready(node):
    try:
        with urllib.request.urlopen(f"http://{node.host}:{node.sql_port + 3}/ready", timeout=2) as reply:
            return reply.status
    except urllib.error.HTTPError as e:
        return e.code
    except OSError:
        return None


def accepts_connection(node):
    with contextlib.closing(client.Session(node, 2)) as session:
        try:
            session.connect()
        except (psycopg2.Error, client.Timeout):
            return False
        return True


def look_at(writer, clock):
    node = writer.node
    ready = ask_ready(node)
    serves = clock.between(writer.commits[-1], time.monotonic()) < SERVED_SECONDS
    if ready is None:  # Every other question would only wait for its timeout.
        return View(node.number, serves, None, False, CRITICAL, "no answer", None, {})
    accepts = accepts_connection(node)
    metrics = {name: node.metric(f"sherd_{name}") for name in ("ready", "majority_lost", "links_broken")}
    check = ask_status(node, "--check")
    status = json.loads(ask_status(node, "--json").stdout or "null") if serves else None
    return View(node.number, serves, ready, accepts, check.returncode, (check.stdout + check.stderr).strip(), status, metrics)


# ---- the comparison: each function yields what is untrue ----

def untrue_of_node(view):
    is_ready = view.ready == 200
    if view.serves and not is_ready:
        yield f"its client commits, but /ready gives {view.ready}"
    # A node may be ready for most shards while one has stopped, and then the check has to say so.
    if not view.serves and is_ready and view.check < CRITICAL:
        yield f"its client makes no commit, but /ready gives 200 and the check says: {view.summary}"
    if view.ready is not None and view.accepts != is_ready:
        yield f"/ready gives {view.ready}, but a new connection is {'accepted' if view.accepts else 'refused'}"
    if view.metrics and view.metrics["ready"] != is_ready:
        yield f"/ready gives {view.ready}, but sherd_ready is {view.metrics['ready']}"
    if view.serves and (view.check >= CRITICAL or view.metrics.get("majority_lost") or view.status is None):
        yield f"its client commits, but sherd_majority_lost is {view.metrics.get('majority_lost')} and the check says: {view.summary}"


def untrue_of_harm(view, harm):
    if (view.check == OK) != (harm is None):
        yield f"the check says: {view.summary}"
    if view.status is None:
        return
    tolerated, links = view.status.get("failures_tolerated"), view.status.get("links", ())
    if harm is None and (tolerated != 1 or links):
        yield f"the cluster is healthy, but can take {tolerated} failures and has these links: {links}"
    if harm is not None and harm.link:
        ports = {link["port"] for link in links}
        if {frozenset((link["from"], link["to"])) for link in links} != {frozenset(harm.link)} or (harm.port and ports != {harm.port}):
            yield f"status has these links: {links}"


def untrue_of_cluster(views, harm, storage):
    broken = sum(view.metrics.get("links_broken") or 0 for view in views)
    if (harm is None and broken) or (harm is not None and harm.link and not broken):
        yield f"sherd_links_broken is {broken}"
    down = [view.number for view in views if view.ready != 200 and view.number in storage]
    for view in views:
        if down and view.status is not None and view.status.get("failures_tolerated") != 0:
            yield f"nodes {down} are not ready, but node {view.number} tolerates {view.status.get('failures_tolerated')} more failures"
        if harm is None and not view.serves:
            yield f"the client of node {view.number} makes no commit"


def compare(writers, harm, clock, seconds):
    """The views, and what they get wrong: nothing, as soon as they agree with the clients."""
    begin, storage = time.monotonic(), {n.number for n in writers.cluster.storage}
    while True:
        with concurrent.futures.ThreadPoolExecutor(len(writers.by_node)) as pool:
            views = list(pool.map(lambda writer: look_at(writer, clock), writers.by_node.values()))
        untrue = [f"node {view.number}: {text}" for view in views for text in (*untrue_of_node(view), *untrue_of_harm(view, harm))]
        untrue += untrue_of_cluster(views, harm, storage)
        if not untrue or clock.between(begin, time.monotonic()) > seconds:
            return views, untrue
        time.sleep(0.5)


def try_fault(x, name, fault, writers, clock):
    """Returns whether the signals were true during the fault and after it."""
    writers.wait_until_settled()
    with contextlib.contextmanager(fault)(x) as harm:
        x.sleep(NOTICE_SECONDS)
        views, untrue = compare(writers, harm, clock, AGREE_SECONDS)
    x.cluster.heal()
    untrue += [f"afterwards, {text}" for text in compare(writers, None, clock, RECOVER_SECONDS)[1]]
    print(f"{name:18} " + "; ".join(f"{'commits' if v.serves else 'waits'}, ready {v.ready}, check {v.check}" for v in views))
    for text in untrue:
        print(f"  FAILED {harm}: {text}")
    sys.stdout.flush()
    return not untrue


def try_on_new_cluster(row, name, fault, rng):
    """A link that has failed before keeps its detour, and its warning, for up to a minute. So no two faults share a cluster."""
    clock = Stopwatch()
    with Cluster(row.nodes, row.routers, row.use_namespaces, storage_settings=row.settings) as cluster:
        row.prepare(cluster)
        cluster.start()
        x = nemesis.Faults(cluster, client.History(), threading.Event(), rng, {})
        with Writers(cluster) as writers:
            is_true = try_fault(x, name, fault, writers, clock)
    clock.stop()
    return is_true


def main():
    names = [name for faults in FAULTS.values() for name in faults]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("faults", nargs="*", help=f"by default all: {', '.join(names)}")
    parser.add_argument("--seed", type=int, default=random.randrange(1000000))
    args = parser.parse_args()
    if unknown := set(args.faults) - set(names):
        parser.error(f"there is no fault {', '.join(unknown)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that what was made is removed
    print(f"seed {args.seed}")
    rng, results = random.Random(args.seed), []
    for number, faults in FAULTS.items():
        chosen = {name: fault for name, fault in faults.items() if name in (args.faults or names)}
        row = rows.ROWS[number]
        if chosen and row.missing():
            print(f"skipped {', '.join(chosen)}: {row.missing()}")
        elif chosen:
            results += [try_on_new_cluster(row, name, fault, rng) for name, fault in chosen.items()]
    if not results:
        return SKIPPED
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())

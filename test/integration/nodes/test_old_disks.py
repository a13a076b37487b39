#!/usr/bin/python3
"""A node that is started from an older copy of its data directory does not use it, and no healthy one is refused.

With a number as argument it does so many rounds of each instead, with random nodes and moments.
"""
import contextlib
import os
import random
import shutil
import sys

from cluster import query
from server import expect, run_cases
from servers import Servers
from writer import Writer, check_rows, make_table


@contextlib.contextmanager
def accepting_old_disks(n, cluster_name):
    for server in n.values():
        server.prefix = ["sh", "-c", f'exec "$@" --accept-old-disk {cluster_name}', "sh"]
    yield
    for server in n.values():
        server.prefix = []


def copy(n, source, target, *nodes):
    for node in nodes:
        shutil.rmtree(os.path.join(n[node].dir, target), ignore_errors=True)
        shutil.copytree(os.path.join(n[node].dir, source), os.path.join(n[node].dir, target))


def write(n, rows):
    conn = n.connect(3)
    for _ in range(rows):
        query(conn, "INSERT INTO t VALUES (1)")


def has(n, rows, *nodes):
    for node in nodes:
        expect(query(n.connect(node), "SELECT count(*) FROM t") == [(rows,)], f"rows at node {node}")


def one_copy_is_refused(n):
    copy(n, "data", "cold", 1, 2, 3)
    n.start(1, 2, 3)
    write(n, 50)
    n.kill(1)
    has(n, 50, 3)
    write(n, 50)
    n.kill(1, 2, 3)
    copy(n, "cold", "data", 2)
    n[1].spawn()
    n[2].waits_to_rejoin("is stale: node 1 has seen")
    n.kill(1, 2, 3)
    n[2].waits_to_rejoin("data directory is stale")  # also without the witness
    n.start(1, 3)
    has(n, 100, 1, 3)


def copies_of_different_moments_are_accepted_on_request(n):
    n.kill(1, 2, 3)
    with accepting_old_disks(n, "another"):
        n[2].refuses("names cluster", seconds=120)
    with accepting_old_disks(n, "one"):
        n.start(1, 3)
        has(n, 100, 1, 3)
        n.start(2)
    n.kill(1, 2, 3)
    n.start(1, 2, 3)
    has(n, 100, 1, 2, 3)


def copies_of_one_moment_pass(n):
    n.kill(1, 2, 3)
    copy(n, "cold", "data", 1, 2, 3)
    n.start(1, 2, 3)
    has(n, 0, 1, 2, 3)


def every_copy_is_refused(n, rounds):
    rng, rows = random.Random(1), 0
    n.start(1, 2, 3)
    for _ in range(rounds):
        victim, more = rng.randint(1, 2), rng.randint(1, 30)
        n.kill(victim)
        copy(n, "data", "cold", victim)
        n.start(victim)
        n.kill(3 - victim)  # so that the victim must acknowledge what follows
        write(n, more)
        rows += more
        n.kill(victim)
        copy(n, "data", "true", victim)
        copy(n, "cold", "data", victim)
        n[victim].waits_to_rejoin("data directory is stale")
        n.start(3 - victim)
        has(n, rows, 3)
        copy(n, "true", "data", victim)
        n.start(victim)
    return f"{rounds} of {rounds}, {rows} rows"


def no_restart_is_refused(n, rounds):
    rng = random.Random(2)
    n.kill(1, 2, 3)
    n.start(1, 2, 3)
    make_table(n)
    w = Writer(n)
    for _ in range(rounds):
        w.await_progress("the writer goes on")
        expect(all(server.is_up() for server in n.values()), "a node has ended")
        n.kill(*rng.sample((1, 2, 3), 3))
        n.start(*rng.sample((1, 2, 3), 3))
    w.end()
    return f"{rounds} total restarts, {check_rows(n.connect(1), w)} rows"


def main():
    with Servers() as n:
        query(n.connect(), "CREATE TABLE t (v int)")
        for server in n.values():
            server.stop()
        if len(sys.argv) > 1:
            return run_cases([(fn.__name__, lambda fn=fn: fn(n, int(sys.argv[1]))) for fn in (
                every_copy_is_refused, no_restart_is_refused)])
        return run_cases([(fn.__name__, lambda fn=fn: fn(n)) for fn in (
            one_copy_is_refused, copies_of_different_moments_are_accepted_on_request, copies_of_one_moment_pass)])


if __name__ == "__main__":
    sys.exit(main())

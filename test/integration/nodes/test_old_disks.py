#!/usr/bin/python3
"""A node that is started from an older copy of its data directory is refused, and no healthy one is.

With a number as argument it does so many rounds of each instead, with random nodes and moments.
"""
import os
import random
import shutil
import subprocess
import sys

from cluster import Cluster, query, share_cores
from server import await_that, expect, expect_text, run_cases
from writer import Writer, check_rows, make_table


class Nodes:
    """The servers of a local cluster, started without waiting for each other."""

    def __init__(self, cluster):
        self.c, self.running = cluster, {}

    def path(self, node, name):
        return os.path.join(self.c.dir, f"node{node}", name)

    def spawn(self, *nodes, options=()):
        for node in nodes:
            with open(self.path(node, "output"), "w") as out:
                self.running[node] = subprocess.Popen(
                    [os.path.abspath(self.c.binaries + "/sherdd"), "--config", self.path(node, "sherd.yaml"), *options],
                    stdout=out, stderr=out, cwd=self.path(node, ""), env=share_cores(os.environ, self.c.nodes))

    def text(self, node, name="output"):
        with open(self.path(node, name)) as f:
            return f.read()

    def start(self, *nodes, options=()):
        self.spawn(*nodes, options=options)
        for node in nodes:
            await_that(lambda n=node: "ready" in self.text(n) or self.running[n].poll(), f"node {node} starts", 120)
            expect(self.running[node].poll() is None, self.text(node))

    def refuses(self, node, part, options=()):
        self.spawn(node, options=options)
        expect(self.running[node].wait(120) == 1, self.text(node))
        expect_text(self.text(node), part)

    def kill(self, *nodes):
        for node in nodes or list(self.running):
            self.running[node].kill()
            self.running.pop(node).wait()

    def copy(self, source, target, *nodes):
        for node in nodes:
            shutil.rmtree(self.path(node, target), ignore_errors=True)
            shutil.copytree(self.path(node, source), self.path(node, target))

    def write(self, rows):
        conn = self.c.connect(3)
        for _ in range(rows):
            query(conn, "INSERT INTO t VALUES (1)")

    def has(self, rows, *nodes):
        for node in nodes:
            expect(query(self.c.connect(node), "SELECT count(*) FROM t") == [(rows,)], f"rows at node {node}")


def one_copy_is_refused(n):
    n.copy("data", "cold", 1, 2, 3)
    n.start(1, 2, 3)
    n.write(50)
    n.kill(1)
    n.has(50, 3)
    n.write(50)
    n.kill()
    n.copy("cold", "data", 2)
    n.spawn(1)
    n.refuses(2, "is stale: node 1 has seen")
    n.kill()
    n.refuses(2, "data directory is stale")  # also without the witness
    n.start(1, 3)
    n.has(100, 1, 3)


def copies_of_different_moments_are_accepted_on_request(n):
    n.kill()
    n.refuses(2, "names cluster", options=("--accept-old-disk", "another"))
    name = n.text(2, "sherd.yaml").split("name:")[1].split()[0].strip('"')
    n.start(1, 3, options=("--accept-old-disk", name))
    n.has(100, 1, 3)
    n.start(2, options=("--accept-old-disk", name))
    n.kill()
    n.start(1, 2, 3)
    n.has(100, 1, 2, 3)


def copies_of_one_moment_pass(n):
    n.kill()
    n.copy("cold", "data", 1, 2, 3)
    n.start(1, 2, 3)
    n.has(0, 1, 2, 3)


def every_copy_is_refused(n, rounds):
    rng, rows = random.Random(1), 0
    n.start(1, 2, 3)
    for _ in range(rounds):
        victim, more = rng.randint(1, 2), rng.randint(1, 30)
        n.kill(victim)
        n.copy("data", "cold", victim)
        n.start(victim)
        n.kill(3 - victim)  # so that the victim must acknowledge what follows
        n.write(more)
        rows += more
        n.kill(victim)
        n.copy("data", "true", victim)
        n.copy("cold", "data", victim)
        n.spawn(3 - victim)
        n.refuses(victim, "data directory is stale")
        n.has(rows, 3)
        n.copy("true", "data", victim)
        n.start(victim)
    return f"{rounds} of {rounds}, {rows} rows"


def no_restart_is_refused(n, rounds):
    rng = random.Random(2)
    n.kill()
    n.start(1, 2, 3)
    make_table(n.c)
    w = Writer(n.c)
    for _ in range(rounds):
        w.await_progress("the writer goes on")
        expect(all(p.poll() is None for p in n.running.values()), "a node has ended")
        n.kill(*rng.sample((1, 2, 3), 3))
        n.start(*rng.sample((1, 2, 3), 3))
    w.end()
    return f"{rounds} total restarts, {check_rows(n.c.connect_retry(1), w)} rows"


def main():
    with Cluster(3) as c:
        query(c.connect(), "CREATE TABLE t (v int)")
        c.cli("local", "down", "--dir", c.dir)
        n = Nodes(c)
        try:
            if len(sys.argv) > 1:
                return run_cases([(fn.__name__, lambda fn=fn: fn(n, int(sys.argv[1]))) for fn in (
                    every_copy_is_refused, no_restart_is_refused)])
            return run_cases([(fn.__name__, lambda fn=fn: fn(n)) for fn in (
                one_copy_is_refused, copies_of_different_moments_are_accepted_on_request, copies_of_one_moment_pass)])
        finally:
            n.kill()


if __name__ == "__main__":
    sys.exit(main())

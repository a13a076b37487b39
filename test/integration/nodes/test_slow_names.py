#!/usr/bin/python3
"""Three nodes with host names and TLS, whose resolver (slow_names.c) is slow or out."""
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import psycopg2

from cluster import query
from server import Server, await_that, expect, run_cases
from operations.test_security import sherd

PATIENCE_S = 90


class Nodes:
    def __init__(self, stack):
        self.dir = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-")))
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", self.dir / "resolver.so",
                        pathlib.Path(__file__).with_name("slow_names.c")], check=True)
        self.nodes = {n: stack.enter_context(Server()) for n in (1, 2, 3)}
        initial = ", ".join(f"{{node: {n}, host: n{n}.test, grpc_port: {s.ports['grpc']}, raft_port: {s.ports['raft']}}}"
                            for n, s in self.nodes.items())
        sherd("cert", "create-ca", "--dir", self.dir / "certs")
        for n, s in self.nodes.items():
            sherd("cert", "create-node", n, f"n{n}.test", "--dir", self.dir / "certs")
            s.values.update({"node.id": n, "node.host": f"n{n}.test", "node.listen": "127.0.0.1", "cluster.initial": f"[{initial}]",
                             "tls.dir": self.dir / "certs", "sql.auth": "trust"})
            s.environment.update(LD_PRELOAD=str(self.dir / "resolver.so"), SLOW_NAMES=str(self.dir),
                                 ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")

    def delay(self, seconds, *numbers):
        for n in numbers:
            (self.dir / f"n{n}.test").write_text(str(seconds))

    def ask(self, n, sql):
        def attempt():
            expect(self.nodes[n].is_up(), self.nodes[n].text())
            with contextlib.suppress(psycopg2.Error), contextlib.closing(self.nodes[n].connect()) as db:
                query(db, "SET statement_timeout = '10s'")
                return query(db, sql) or [()]
            return None
        return await_that(attempt, f"node {n} answers {sql}", PATIENCE_S)


def a_cluster_forms_although_each_lookup_takes_3_s(c):
    c.delay(3, 1, 2, 3)
    for node in c.nodes.values():
        node.spawn()
    c.ask(1, "CREATE TABLE IF NOT EXISTS t (id int PRIMARY KEY)")
    for n in c.nodes:
        c.ask(n, f"INSERT INTO t VALUES ({n}) ON CONFLICT DO NOTHING")


def a_restart_needs_neither_an_absent_name_nor_a_known_one(c):
    """Node 1 no longer gets an answer for node 2, and nobody gets one for node 3, which is gone."""
    c.delay(-1000, 2, 3)
    c.delay(0, 1)
    c.nodes[3].stop(signal.SIGKILL)
    c.nodes[2].stop(signal.SIGKILL)
    c.nodes[2].spawn()
    for n in 1, 2:
        c.ask(n, f"INSERT INTO t VALUES (1{n}) ON CONFLICT DO NOTHING")
    expect(c.ask(1, "SELECT count(*) FROM t") == [(5,)], "rows are missing")


if __name__ == "__main__":
    with contextlib.ExitStack() as resources:
        nodes = Nodes(resources)
        sys.exit(run_cases([(case.__name__.replace("_", " "), lambda case=case: case(nodes)) for case in (
            a_cluster_forms_although_each_lookup_takes_3_s, a_restart_needs_neither_an_absent_name_nor_a_known_one)]))

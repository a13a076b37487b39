#!/usr/bin/python3
"""Three nodes with host names and TLS, whose resolver (slow_names.c) is slow or out."""
import contextlib
import os
import pathlib
import signal
import subprocess
import sys

import psycopg2

from cluster import query
from server import await_that, expect, run_cases
from servers import Servers
from operations.test_security import sherd

PATIENCE_S = 90


def prepare(c):
    """Gives each node its certificate and the resolver, which reads its delays from the folder of node 1."""
    folder = pathlib.Path(c[1].dir)
    subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", folder / "resolver.so",
                    pathlib.Path(__file__).with_name("slow_names.c")], check=True)
    sherd("cert", "create-ca", "--dir", folder / "certs")
    for n, s in c.items():
        sherd("cert", "create-node", n, f"n{n}.test", "--dir", folder / "certs")
        s.values["tls.dir"] = folder / "certs"
        s.environment.update(LD_PRELOAD=str(folder / "resolver.so"), SLOW_NAMES=str(folder),
                             ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")


def delay(c, seconds, *numbers):
    for n in numbers:
        pathlib.Path(c[1].dir, f"n{n}.test").write_text(str(seconds))


def ask(c, n, sql):
    def attempt():
        expect(c[n].is_up(), c[n].text())
        with contextlib.closing(c[n].connect()) as db:
            query(db, "SET statement_timeout = '10s'")
            return query(db, sql) or [()]
    return await_that(attempt, f"node {n} answers {sql}", PATIENCE_S, tolerate=psycopg2.Error)


def a_cluster_forms_although_each_lookup_takes_3_s(c):
    delay(c, 3, 1, 2, 3)
    for node in c.values():
        node.spawn()
    ask(c, 1, "CREATE TABLE IF NOT EXISTS t (id int PRIMARY KEY)")
    for n in c:
        ask(c, n, f"INSERT INTO t VALUES ({n}) ON CONFLICT DO NOTHING")


def a_restart_needs_neither_an_absent_name_nor_a_known_one(c):
    """Node 1 no longer gets an answer for node 2, and nobody gets one for node 3, which is gone."""
    delay(c, -1000, 2, 3)
    delay(c, 0, 1)
    c[3].stop(signal.SIGKILL)
    c[2].stop(signal.SIGKILL)
    c[2].spawn()
    for n in 1, 2:
        ask(c, n, f"INSERT INTO t VALUES (1{n}) ON CONFLICT DO NOTHING")
    expect(ask(c, 1, "SELECT count(*) FROM t") == [(5,)], "rows are missing")


def main():
    with Servers(3, {"node.listen": "127.0.0.1", "sql.auth": "trust"}, own=lambda n: {"node.host": f"n{n}.test"}, start=False) as nodes:
        prepare(nodes)
        return run_cases([(case.__name__.replace("_", " "), lambda case=case: case(nodes)) for case in (
            a_cluster_forms_although_each_lookup_takes_3_s, a_restart_needs_neither_an_absent_name_nor_a_known_one)])


if __name__ == "__main__":
    sys.exit(main())

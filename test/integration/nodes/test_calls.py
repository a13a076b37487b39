#!/usr/bin/python3
"""Clients at a node that does not lead, with TLS between the nodes: its loop polls gRPC, the leaders follow the clients unless
one is set by hand, and nodes that stop or die under that load lose nothing."""
import contextlib
import json
import re
import signal
import ssl
import sys
import tempfile
import threading
import time
import urllib.request

import psycopg2

from cluster import free_port_range, query
from server import Server, await_that, expect, run_cases
from operations.test_security import make_certs, sherd

PATIENCE = 90


class Nodes:
    def __init__(self, stack):
        self.certs = make_certs(stack.enter_context(tempfile.TemporaryDirectory()))
        for n in (2, 3):
            sherd("cert", "create-node", n, "127.0.0.1", "--dir", self.certs)
        port = free_port_range(3)
        initial = ", ".join(f"{{node: {n}, host: 127.0.0.1, grpc_port: {port + 10 * n - 9}, raft_port: {port + 10 * n - 8}}}"
                            for n in (1, 2, 3))
        self.servers = {n: stack.enter_context(Server(port=port + 10 * n - 10, values={
            "node.id": n, "cluster.initial": f"[{initial}]", "cluster.follow_after": "1s", "tls.dir": self.certs,
            "raft.election_ms": 3000, "sql.auth": "trust"})) for n in (1, 2, 3)}
        for s in self.servers.values():
            s.spawn()
        await_that(lambda: all("sherdd: ready" in s.text() for s in self.servers.values()), "three nodes", PATIENCE)
        query(self.servers[1].connect(), "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)")
        self.commits = 0

    def cli(self, *args):
        return sherd(*args, "-p", self.servers[3].ports["grpc"], "--certs", self.certs)

    def leaders(self):
        time.sleep(0.3)  # each look starts a process
        status = json.loads(self.cli("status", "--json"))
        return status["shards"][0]["leader"], status["metadata_leader"]

    def await_polling(self, node):
        def polled():
            url = f"https://127.0.0.1:{self.servers[node].ports['http']}/metrics"
            with urllib.request.urlopen(url, context=ssl.create_default_context(cafile=f"{self.certs}/ca.crt"), timeout=30) as r:
                return int(re.search(r'sherd_grpc_completions_total{by="loop"} (\d+)', r.read().decode())[1])
        before = polled()
        await_that(lambda: polled() > before + 100, f"the loop of node {node} polls", PATIENCE)

    @contextlib.contextmanager
    def load(self, node, forward_calls="off"):
        """Bursts of reads in transactions that count themselves. A burst that is forwarded is only one call."""
        conn, is_over, errors = self.servers[node].connect(), threading.Event(), []
        query(conn, f"SET sherd.forward_calls = {forward_calls}")

        def run():
            while not is_over.wait(0.1):
                try:
                    query(conn, "SELECT v FROM t WHERE id = 1;" * 100 + "UPDATE t SET v = v + 1 WHERE id = 1")
                    self.commits += 1
                except psycopg2.Error as e:
                    errors.append(e)

        thread = threading.Thread(target=run)
        thread.start()
        try:
            yield
            before = self.commits
            await_that(lambda: self.commits > before or errors, "a further commit", PATIENCE)
        finally:
            is_over.set()
            thread.join()
        expect(not errors, f"the client heard {errors}")
        expect(query(conn, "SELECT v FROM t") == [(self.commits,)], "each commit counts once")


def a_leader_by_hand_stays(nodes):
    nodes.cli("shard", "lead", 2, "--node", 2)
    with nodes.load(3):
        nodes.await_polling(3)
        await_that(lambda: nodes.leaders() == (2, 2), "the metadata lead comes to the shard's", PATIENCE)


def the_leader_goes(nodes, sig, code):
    await_that(lambda: nodes.leaders()[0] == 2, "node 2 leads", PATIENCE)
    with nodes.load(3):
        nodes.await_polling(2)
        expect(nodes.servers[2].stop(sig) == code, nodes.servers[2].text())
    nodes.servers[2].start(PATIENCE)


def leaders_follow(nodes):
    await_that(lambda: nodes.leaders()[0] == 2, "node 2 leads", PATIENCE)
    once = nodes.servers[3].connect()
    query(once, "CREATE TABLE u (i serial)")
    query(once, "BEGIN; SELECT setval('u_i_seq', 5); INSERT INTO u DEFAULT VALUES")  # cannot be run again
    nodes.cli("shard", "release", 2)
    with nodes.load(3, "auto"):
        end = time.monotonic() + 7
        while time.monotonic() < end:
            expect(nodes.leaders()[0] != 3, "the lead has moved under a transaction that cannot be run again")
        query(once, "COMMIT")
        await_that(lambda: nodes.leaders() == (3, 3), "both leads come to the client", PATIENCE)


def main():
    with contextlib.ExitStack() as stack:
        nodes = Nodes(stack)
        return run_cases([("a leader set by hand stays", lambda: a_leader_by_hand_stays(nodes)),
                          ("the leader stops under load", lambda: the_leader_goes(nodes, signal.SIGTERM, 0)),
                          ("the leader dies under load", lambda: the_leader_goes(nodes, signal.SIGKILL, -signal.SIGKILL)),
                          ("leaders follow the client", lambda: leaders_follow(nodes))])


if __name__ == "__main__":
    sys.exit(main())

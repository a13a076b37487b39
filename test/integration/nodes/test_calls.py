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

from cluster import query
from server import await_that, expect, run_cases
from servers import Servers
from operations.test_security import make_certs, sherd

PATIENCE = 90
commits = 0  # of all loads so far


def cli(nodes, *args):
    return sherd(*args, "-p", nodes[3].ports["grpc"], "--certs", nodes.common["tls.dir"])


def leaders(nodes):
    time.sleep(0.3)  # each look starts a process
    status = json.loads(cli(nodes, "status", "--json"))
    return status["shards"][0]["leader"], status["metadata_leader"]


def await_polling(nodes, node):
    def polled():
        url = f"https://127.0.0.1:{nodes[node].ports['http']}/metrics"
        with urllib.request.urlopen(url, context=ssl.create_default_context(cafile=f"{nodes.common['tls.dir']}/ca.crt"), timeout=30) as r:
            return int(re.search(r'sherd_grpc_completions_total{by="loop"} (\d+)', r.read().decode())[1])
    before = polled()
    await_that(lambda: polled() > before + 100, f"the loop of node {node} polls", PATIENCE)


@contextlib.contextmanager
def load(nodes, node, forward_calls="off"):
    """Bursts of reads in transactions that count themselves. A burst that is forwarded is only one call."""
    conn, is_over, errors = nodes[node].connect(), threading.Event(), []
    query(conn, f"SET sherd.forward_calls = {forward_calls}")

    def run():
        global commits
        while not is_over.wait(0.1):
            try:
                query(conn, "SELECT v FROM t WHERE id = 1;" * 100 + "UPDATE t SET v = v + 1 WHERE id = 1")
                commits += 1
            except psycopg2.Error as e:
                errors.append(e)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
        before = commits
        await_that(lambda: commits > before or errors, "a further commit", PATIENCE)
    finally:
        is_over.set()
        thread.join()
    expect(not errors, f"the client heard {errors}")
    expect(query(conn, "SELECT v FROM t") == [(commits,)], "each commit counts once")


def a_leader_by_hand_stays(nodes):
    cli(nodes, "shard", "lead", 2, "--node", 2)
    with load(nodes, 3):
        await_polling(nodes, 3)
        await_that(lambda: leaders(nodes) == (2, 2), "the metadata lead comes to the shard's", PATIENCE)


def the_leader_goes(nodes, sig, code):
    await_that(lambda: leaders(nodes)[0] == 2, "node 2 leads", PATIENCE)
    with load(nodes, 3):
        await_polling(nodes, 2)
        expect(nodes[2].stop(sig) == code, nodes[2].text())
    nodes[2].start(PATIENCE)


def leaders_follow(nodes):
    await_that(lambda: leaders(nodes)[0] == 2, "node 2 leads", PATIENCE)
    once = nodes[3].connect()
    query(once, "CREATE TABLE u (i serial)")
    query(once, "BEGIN; SELECT setval('u_i_seq', 5); INSERT INTO u DEFAULT VALUES")  # cannot be run again
    cli(nodes, "shard", "release", 2)
    with load(nodes, 3, "auto"):
        end = time.monotonic() + 7
        while time.monotonic() < end:
            expect(leaders(nodes)[0] != 3, "the lead has moved under a transaction that cannot be run again")
        query(once, "COMMIT")
        await_that(lambda: leaders(nodes) == (3, 3), "both leads come to the client", PATIENCE)


def main():
    with contextlib.ExitStack() as stack:
        certs = make_certs(stack.enter_context(tempfile.TemporaryDirectory()))
        for n in (2, 3):
            sherd("cert", "create-node", n, "127.0.0.1", "--dir", certs)
        nodes = stack.enter_context(Servers(3, {"cluster.follow_after": "1s", "tls.dir": certs, "sql.auth": "trust"}))
        query(nodes.connect(), "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)")
        return run_cases([("a leader set by hand stays", lambda: a_leader_by_hand_stays(nodes)),
                          ("the leader stops under load", lambda: the_leader_goes(nodes, signal.SIGTERM, 0)),
                          ("the leader dies under load", lambda: the_leader_goes(nodes, signal.SIGKILL, -signal.SIGKILL)),
                          ("leaders follow the client", lambda: leaders_follow(nodes))])


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""Between nodes: a cancel through another router, a lost majority, a peer that changes its address, and node.low_latency.

With --rolling-restart it instead prints how long writes pause during the Helm chart's restart, with a stale DNS cache. That needs root.
"""
import contextlib
import http.client
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading

import psycopg2

from cluster import query
from server import await_that, expect, expect_text, run_cases
from servers import Servers
from operations.test_security import SHERD, read, sherd
from wire import Wire
from writer import Writer, check_rows, make_table

STALE_S = 30


@contextlib.contextmanager
def three_nodes(values=None, hosts=("127.0.0.1",) * 3, top=""):
    with Servers(3, values, own=lambda n: {"node.host": hosts[n - 1]}, start=False) as nodes:
        for node in nodes.values():
            with open(node.config(), "a") as config:
                config.write(f"{top}\n")
            node.spawn(config.name)
        nodes.await_ready(*nodes)
        yield list(nodes.values())


def cancel_elsewhere(nodes):
    wire, watcher, answer = Wire(nodes[0].ports["sql"], timeout=60), nodes[0].connect(), []
    thread = threading.Thread(target=lambda: answer.extend(wire.query("SELECT pg_sleep(50)")), daemon=True)
    thread.start()
    await_that(lambda: query(watcher, "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), "the statement runs")
    key = wire.key
    wire.key = key[:-1] + bytes([key[-1] ^ 1])
    wire.cancel(nodes[1].ports["sql"])
    expect(nodes[0].metric("sherd_sql_cancel_refused_total") == 1 and thread.is_alive(), "a wrong key was taken")
    wire.key = key
    wire.cancel(nodes[1].ports["sql"])
    thread.join(30)
    expect("57014" in str(answer), f"the statement ended with {answer}")


def without_low_latency(nodes):
    """A load that would make the event loops poll gRPC themselves, and answer several clients with one system call."""
    query(nodes[0].connect(), "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT generate_series(1, 8), 0")
    with tempfile.NamedTemporaryFile("w") as script:
        script.write("UPDATE t SET n = n + 1 WHERE id = :client_id + 1;\n")
        script.flush()
        for n in nodes:
            subprocess.run(["pgbench", "-n", "-c", "8", "-t", "50", "-f", script.name, "-h", "127.0.0.1", "-p", str(n.ports["sql"]),
                            "-U", "sherd", "sherd"], check=True, capture_output=True)
    expect(query(nodes[2].connect(), "SELECT sum(n) FROM t") == [(1200,)], "updates are missing")
    for n in nodes:
        expect(n.metric('sherd_grpc_completions_total{by="loop"}') == 0, "an event loop has polled gRPC")
        expect("[aio]" not in read(f"/proc/{n.process.pid}/maps"), "the server has set up io_submit()")


def lost_majority(nodes):
    survivor = nodes[0]
    expect(survivor.metric("sherd_majority_lost") == 0, "a healthy node says that the majority is lost")
    for n in nodes[1:]:
        n.stop(signal.SIGKILL)
    said = ("lost its majority", "cannot reach nodes 2, 3", "docs/operating/rescue.md")
    # A metadata leader answers until its lease ends. The first call that fails must already give the reason.
    status = [SHERD, "status", "-p", str(survivor.ports["grpc"])]
    expect_text(await_that(lambda: subprocess.run(status, capture_output=True, text=True).stderr, "sherd status fails"), *said)
    await_that(lambda: survivor.metric("sherd_majority_lost") == 1, "the metric tells")
    expect(survivor.metric("sherd_nodes_unreachable") == 2, "another number of nodes is missing")
    expect_text(sherd("status", "--check", "-p", survivor.ports["grpc"], code=2), *said)
    log = f"{survivor.dir}/log/system.log"
    await_that(lambda: all(part in read(log) for part in said), "the log tells")
    nodes[1].start(60)
    await_that(lambda: "has a majority again" in read(log), "the log tells of the recovery")
    expect(survivor.metric("sherd_majority_lost") == 0, "the metric stays")
    for n in nodes[:2]:
        n.stop(signal.SIGKILL)
    survivor.spawn()
    await_that(lambda: said[1] in subprocess.run(status, capture_output=True, text=True).stderr, "a starting node names the others")


def move_node(hosts):
    """The name of node 3 moves to another loopback address. `hosts` is the file behind /etc/hosts."""
    def publish(address):
        with open(hosts, "w") as f:
            f.write(f"127.0.0.1 localhost\n{address} moving.test\n")

    def reaches_all():
        del db.notices[:]
        query(db, "SELECT count(*) FROM pg_stat_activity")
        return not db.notices

    publish("127.0.0.2")
    with three_nodes(hosts=("127.0.0.1", "127.0.0.1", "moving.test"), top="insecure: true") as nodes:
        db = nodes[0].connect()
        await_that(reaches_all, "node 1 reaches node 3")
        nodes[2].stop()
        await_that(lambda: not reaches_all(), "node 1 has tried the old address")
        publish("127.0.0.3")
        nodes[2].spawn(f"{nodes[2].dir}/sherd.yaml")
        await_that(reaches_all, "node 1 reaches node 3 at its new address", 20)


def new_address():
    """Runs move_node() with a network and an /etc/hosts of its own, so that no lookup of the name leaves the test."""
    unshare = ["unshare", "--mount", "--net"]
    if subprocess.run([*unshare, "true"], capture_output=True).returncode != 0:
        return "skipped: namespaces need root"
    with tempfile.NamedTemporaryFile() as hosts:
        setup = 'ip link set lo up && mount --bind "$0" /etc/hosts && exec "$@"'
        subprocess.run([*unshare, "sh", "-c", setup, hosts.name, sys.executable, __file__, hosts.name], check=True)
    return None


def rolling_restart():
    """Each node returns at a new address. Of its two peers, the one that is not restarted next learns that late."""
    addresses = {n: f"127.0.1.{n}" for n in (1, 2, 3)}

    def publish(*to):
        text = "127.0.0.1 localhost\n" + "".join(f"{address} n{n}.test\n" for n, address in addresses.items())
        for n in to:
            pathlib.Path(nodes[n].dir, "hosts").write_text(text)

    def is_ready(n):
        with contextlib.closing(http.client.HTTPConnection(addresses[n], nodes[n].ports["http"], timeout=30)) as c:
            c.request("GET", "/ready")
            return c.getresponse().status == 200

    def succeeds(n, *command):
        return subprocess.run([SHERD, *command, "-h", addresses[n], "-p", str(nodes[n].ports["grpc"])], capture_output=True).returncode == 0

    class Service:
        @staticmethod
        def connect(n):
            conn = psycopg2.connect(host=addresses[n], port=nodes[n].ports["sql"], user="sherd", password="p", dbname="sherd")
            conn.autocommit = True
            return conn

    with Servers(3, own=lambda n: {"node.host": f"n{n}.test"}, start=False) as nodes:
        publish(*nodes)
        for node in nodes.values():
            with open(node.config(), "a") as config:
                config.write("insecure: true\n")
            node.environment.update(SHERDD_SQL_PASSWORD="p")
            node.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', f"{node.dir}/hosts"]
            node.spawn(config.name)
        nodes.await_ready(*nodes)
        make_table(Service)
        writer = Writer(Service)
        for n, fresh, stale in (3, 2, 1), (2, 1, 3), (1, 3, 2):
            await_that(lambda: succeeds(n, "status", "--check"), "the check passes", 120, interval=0.5)
            await_that(lambda: succeeds(n, "node", "drain", str(n)), "the node is drained", 120, interval=0.5)
            expect(nodes[n].stop() == 0, nodes[n].text())
            addresses[n] = f"127.0.2.{n}"
            publish(n, fresh)
            expiry = threading.Timer(STALE_S, publish, [stale])
            expiry.daemon = True
            expiry.start()
            nodes[n].spawn(f"{nodes[n].dir}/sherd.yaml")
            await_that(lambda: is_ready(n), "the node is ready", 120, tolerate=(OSError,), interval=0.5)
        writer.await_progress("writes go on")
        writer.end()
        return (f"the longest pause of {check_rows(Service.connect(1), writer)} writes was {writer.longest_pause:.2f} s, "
                f"at a load of {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores; errors: {writer.states}")


def main():
    if sys.argv[1:] == ["--rolling-restart"]:
        own_network = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        return subprocess.run([*own_network, sys.executable, __file__, "--own-network"], check=False).returncode
    if sys.argv[1:] == ["--own-network"]:
        return run_cases([("rolling_restart", rolling_restart)])
    if len(sys.argv) > 1:
        return move_node(sys.argv[1])
    # A further loop takes the completions of its own sends, which the metric would count as polling.
    with three_nodes({"node.low_latency": "false", "node.loops": 1}) as nodes:
        failed = run_cases([(f.__name__, lambda f=f: f(nodes)) for f in (cancel_elsewhere, without_low_latency, lost_majority)])
    return run_cases([("new_address", new_address)]) or failed


if __name__ == "__main__":
    sys.exit(main())

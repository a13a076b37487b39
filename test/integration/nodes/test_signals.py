#!/usr/bin/python3
"""docs/operating/monitoring.md, "Health": the probes, the status and the safety check of drains say what is true."""

import contextlib
import ctypes
import glob
import http.client
import json
import os
import pathlib
import resource
import signal
import socket
import subprocess
import sys
import time

import psycopg2

from cluster import query
from nodes.test_reachability import three_nodes
from operations.test_security import SHERD, make_certs, read, sherd
from server import Server, await_that, expect, expect_text, run_cases
from servers import Servers

PTRACE_SEIZE, PTRACE_INTERRUPT, PTRACE_DETACH = 0x4206, 0x4207, 17
WAIT_ALL = 0x40000000


def probe(node, path, method="GET"):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.ports["http"], timeout=30)) as c:
        c.request(method, path)
        answer = c.getresponse()
        return answer.status, answer.read().decode()


def await_probe(node, path, code):
    await_that(lambda: probe(node, path)[0] == code, f"{path} answers {code}")
    return probe(node, path)[1]


def status(node):
    """None while the node cannot tell."""
    r = subprocess.run([SHERD, "status", "--json", "-p", str(node.ports["grpc"])], capture_output=True, text=True, check=False)
    return json.loads(r.stdout) if r.returncode == 0 else None


def await_status(node, condition, what):
    return await_that(lambda: (s := status(node)) and condition(s) and s, what, 60)


def await_whole(node):
    return await_status(node, lambda s: s["failures_tolerated"] == 1 and not s["links"], "the cluster is whole")


def admin(node, *args, code=0):
    return sherd(*args, "-p", node.ports["grpc"], code=code)


def await_metric(nodes, name, value):
    """Of the metadata leader."""
    await_that(lambda: any(n.metric("sherd_meta_leader") and n.metric(name) == value for n in nodes), f"{name} is {value}")


def connect(*nodes, **options):
    """Returns the port that has taken the connection, or the error."""
    ports = ",".join(str(n.ports["sql"]) for n in nodes)
    try:
        with contextlib.closing(psycopg2.connect(host=",".join(["127.0.0.1"] * len(nodes)), port=ports, user="sherd", **options)) as c:
            return c.info.port
    except psycopg2.OperationalError as e:
        return str(e)


def head_requests(node):
    for path in "/live", "/ready", "/health", "/metrics":
        expect(probe(node, path, "HEAD") == (200, ""), f"HEAD {path}")
    expect(probe(node, "/live", "POST")[0] == 405, "POST was accepted")


def held_connections(node):
    """Each port gets more silent connections than it admits. They come from another address than the one slow client."""
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    with contextlib.ExitStack() as stack:
        slow = stack.enter_context(socket.create_connection(("127.0.0.1", node.ports["http"]), 30))
        for port, count in ("http", 600), ("sql", 300), ("grpc", 300), ("raft", 600):
            for _ in range(count):
                stack.enter_context(socket.create_connection(("127.0.0.1", node.ports[port]), 30, ("127.0.0.2", 0)))
            if port == "http":
                expect(probe(node, "/live")[0] == 200, "the probe fails")
                slow.sendall(b"GET /live HTTP/1.0\r\n\r\n")
                expect(b" 200 " in slow.recv(100), "the oldest connection was ended, although another host has more")
        expect(connect(node) == node.ports["sql"], "the administrator cannot log in")
        await_that(lambda: node.metric("sherd_pg_connections") <= 20 + 3 * 64, "silent connections are ended")
        expect_text(admin(node, "status", "--check"), "OK")
        await_that(lambda: node.metric("sherd_raft_refused_total") > 0, "the Raft port makes room before its time-out", 3)


def wrong_passwords():
    """Their answers are delayed for up to ten seconds."""

    def log_in(user, password):
        c = stack.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.ports["http"], timeout=30)))
        c.request("POST", "/api/login", f"user={user}&password={password}")
        return c

    with Server(values={"sql.auth": "scram"}) as node, contextlib.ExitStack() as stack:
        node.values["sql.password_file"] = f"{node.dir}/password"
        with open(os.open(f"{node.dir}/password", os.O_WRONLY | os.O_CREAT, 0o600), "w") as f:
            f.write("secret")
        node.start()
        for i in range(50):  # A tenth guess would close its line of the delay table, which "sherd" may share by chance.
            log_in(f"guess{i % 6}", "wrong")
            await_that(lambda i=i: node.metric("sherd_logins_refused_total") > i, "the password has been checked")
        reply = log_in("sherd", "secret").getresponse()
        expect(reply.status == 200, f"the administrator cannot log in to the console: {reply.status} {reply.read()}")


def stopped_loop(node, number):
    """A debugger stops one thread."""
    pid = node.process.pid
    threads = {read(f"{path}/comm").strip(): int(os.path.basename(path)) for path in glob.glob(f"/proc/{pid}/task/*")}
    thread = threads[f"loop-{number}"] if number > 0 else pid
    ptrace = ctypes.CDLL(None).ptrace
    if ptrace(PTRACE_SEIZE, thread, None, None) != 0:
        return "skipped: ptrace is not permitted"
    ptrace(PTRACE_INTERRUPT, thread, None, None)
    os.waitpid(thread, WAIT_ALL)
    try:
        expect_text(await_probe(node, "/ready", 503), "event loop")
        expect(node.metric("sherd_ready") == 0, "the metric says that it is ready")
        if number > 0:
            await_that(lambda: "event loop" in str(connect(node, connect_timeout=2)), "connections are refused")
        await_probe(node, "/live", 503)
    finally:
        ptrace(PTRACE_DETACH, thread, None, None)
    await_probe(node, "/live", 200)
    await_probe(node, "/ready", 200)
    return None


def new_shards_have_leaders(nodes):
    """Clients are served at once, and heartbeats tell of it up to a second later."""
    db = nodes[0].connect()
    query(db, "CREATE TABLE t (id int PRIMARY KEY) WITH (sharding = hash, shards = 4)")
    await_that(lambda: not query(db, "TABLE sherd_jobs"), "the buckets have their shards")
    query(db, "INSERT INTO t SELECT generate_series(1, 100)")
    expect_text(admin(nodes[1], "status"), "(0 without a leader)")
    await_whole(nodes[0])
    await_metric(nodes, "sherd_failures_tolerated", 1)


def second_drain(nodes):
    expect_text(admin(nodes[0], "node", "drain", 2), "can be stopped")
    expect_text(admin(nodes[0], "node", "drain", 3, code=1), "not safe to drain node 3", "node 2 is out of service", "--force")
    await_status(nodes[0], lambda s: s["failures_tolerated"] == 0, "the drained node does not count")
    await_metric(nodes, "sherd_failures_tolerated", 0)
    expect_text(admin(nodes[0], "status"), "NOTICE: the cluster can take no failure while node 2 is drained")
    admin(nodes[0], "node", "keep", 2)


def start_drain(stack, asked, node_id, *flags):
    command = [SHERD, "node", "drain", str(node_id), "-p", str(asked.ports["grpc"]), *flags]
    drain = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
    stack.callback(drain.kill)
    return drain


def end_drains(nodes):
    for node_id in 1, 2, 3:
        admin(nodes[0], "node", "keep", node_id)
    for node in nodes:
        await_probe(node, "/ready", 200)
    await_whole(nodes[0])


def simultaneous_drains(nodes):
    """Each of them can pass the safety check before another one is stored."""
    with contextlib.ExitStack() as stack:
        drains = [start_drain(stack, nodes[0], node_id) for node_id in (1, 2, 3)]
        lines = [drain.stdout.readline() for drain in drains]
    end_drains(nodes)
    expect(sum("not safe to drain" in line for line in lines) == 2, lines)


def all_routers_drained(nodes):
    check = [SHERD, "status", "--check", "-p", str(nodes[0].ports["grpc"])]
    # The nodes of a new cluster are not ready either, and that must not pass for the drain.
    await_that(lambda: b"not ready" not in subprocess.run(check, capture_output=True, check=False).stdout, "all nodes are ready")
    with contextlib.ExitStack() as stack:
        stack.callback(end_drains, nodes)
        for node_id in 1, 2, 3:
            start_drain(stack, nodes[0], node_id, "--force").stdout.readline()
        await_that(lambda: b"not ready 3" in subprocess.run(check, capture_output=True, check=False).stdout, "all nodes are drained")
        expect_text(admin(nodes[0], "status", "--check", code=2), "no router is left for clients", "is being drained")


def dead_node(nodes):
    nodes[2].stop(signal.SIGKILL)
    expect_text(admin(nodes[0], "node", "drain", 2, code=1), "on node 3 is down", "--force")
    await_status(nodes[0], lambda s: all(x["leader"] in {1, 2} for x in s["shards"]), "others lead")
    expect_text(admin(nodes[0], "status", "--check", code=1), "can take 0 more failures", "on node 3 is down")
    await_metric(nodes[:2], "sherd_failures_tolerated", 0)
    expect_text(admin(nodes[0], "node", "drain", 2, "--force"), "is drained, but it is not safe to stop it")
    admin(nodes[0], "node", "keep", 2)
    nodes[2].start(60)
    await_whole(nodes[0])


@contextlib.contextmanager
def blocked(port):
    rules = f"table inet cut {{ chain in {{ type filter hook input priority 0; tcp dport {port} drop; }}; }}"
    subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete", "table", "inet", "cut"], check=True)


def blocked_raft_port(nodes):
    port = nodes[2].ports["raft"]
    with blocked(port):
        s = await_status(nodes[0], lambda s: {(1, 3), (2, 3)} <= {(x["from"], x["to"]) for x in s["links"]}, "the links are reported")
        found = {(x["port"], x["port_number"], x["cause"]) for x in s["links"] if x["to"] == 3}
        expect(found == {("raft", port, "firewall")} and s["failures_tolerated"] == 0, s)
        expect_text(admin(nodes[0], "status"), f"LINK: node 1 cannot reach node 3 (127.0.0.1) on the Raft port {port}", "firewall")
        await_that(lambda: sum(n.metric("sherd_links_broken") for n in nodes) >= 2, "the metric counts them")
        expect_text(admin(nodes[0], "node", "drain", 1, code=1), "the link between nodes 2 and 3")
        await_status(nodes[0], lambda s: all(x["leader"] in {1, 2} for x in s["shards"]), "others lead")
        nodes[2].stop(signal.SIGKILL)
        query(nodes[0].connect(), "INSERT INTO t SELECT generate_series(101, 200)")
        await_status(nodes[0], lambda s: s["nodes"][2]["silent_ms"] > 6000, "it has missed these rows for a while")
        nodes[2].start(60)
        expect_text(probe(nodes[2], "/ready")[1], "catching up")
    await_probe(nodes[2], "/ready", 200)


def unreached_after_a_start(nodes):
    """As while the other nodes still have its old address."""
    await_whole(nodes[0])
    nodes[2].stop()
    with blocked(nodes[2].ports["grpc"]):
        nodes[2].start(60)
        await_that(lambda: "have connected to this node" in probe(nodes[2], "/ready")[1], "it has caught up, and is not ready")
    await_probe(nodes[2], "/ready", 200)


def as_first_process():
    for sig in signal.SIGALRM, signal.SIGABRT:
        with Server() as node:
            node.prefix = ["unshare", "--pid", "--kill-child"]
            pid = node.start().process.pid
            os.kill(int(read(f"/proc/{pid}/task/{pid}/children")), sig)
            expect(node.wait_end() == 128 + sig, node.text())


def leader_out_of_reach(nodes):
    leader = nodes[await_whole(nodes[0])["metadata_leader"] - 1]
    node = nodes[nodes.index(leader) - 1]
    with blocked(leader.ports["grpc"]):
        expect_text(await_probe(node, "/ready", 503), "no contact")
        expect(probe(node, "/live")[0] == 200, "it would be restarted")
        expect_text(admin(node, "status", "--check", code=2), "reaches a majority")
        expect(node.metric("sherd_majority_lost") == 0, "the metric says that the majority is lost")
        expect_text(connect(node), "no contact")
        expect(connect(node, leader) == leader.ports["sql"], "libpq has not tried its next host")
        expect(connect(node, application_name="diagnose") == node.ports["sql"], "the operator cannot get in")
    await_probe(node, "/ready", 200)


def run_cluster(cases):
    """Without detours, since they would hide these faults."""
    with three_nodes({"node.detours": "false"}) as nodes:
        drains = simultaneous_drains, all_routers_drained, second_drain
        return run_cases([(f.__name__, lambda f=f: f(nodes)) for f in (new_shards_have_leaders, *drains, dead_node, *cases)])


def warning_outlasts_restarts():
    """Neither a new metadata leader nor a node that has just started hides that the nodes disagree."""
    with contextlib.ExitStack() as stack:
        nodes = stack.enter_context(Servers(3))
        keys = pathlib.Path(nodes[3].dir, "backup.keys")
        keys.write_text("5a" * 32)
        keys.chmod(0o600)
        nodes[3].values["backup.key_file"] = str(keys)
        n = 3
        for _ in range(6):
            nodes[n].stop()
            nodes[n].start(120)
            s = await_that(lambda n=n: status(nodes[n]), "the node has a status", 120)
            is_overdue = any(x["silent_ms"] >= 1500 for x in s["nodes"])
            expect(is_overdue or any(x["condition"] == "KeysDiffer" for x in s["findings"]), f"after node {n} has started: {s}")
            n = s["metadata_leader"]


def monitor_without_majority():
    """A node that cannot finish its start is critical also for a role whose login it cannot check yet."""
    with Server() as node:
        certs = node.values["tls.dir"] = make_certs(f"{node.dir}/certs", "monitor")
        absent = f"{{node: 2, host: 127.0.0.1, grpc_port: {node.ports['grpc'] + 10}, raft_port: {node.ports['raft'] + 10}}}"
        node.values["cluster.initial"] = node.values["cluster.initial"].replace("]", f", {absent}]")
        node.spawn()

        def answer():
            expect(node.is_up(), node.text())
            r = subprocess.run([SHERD, "status", "--check", "-p", str(node.ports["grpc"]), "--certs", certs], capture_output=True,
                               text=True, check=False, env={**os.environ, "SHERD_USER": "monitor"})
            return "is starting" in r.stdout + r.stderr and r
        done = await_that(answer, "the node answers", 120)
        expect(done.returncode == 2, done)


def job_commits_without_majority():
    """The last node stops although the commit of its job can neither be cancelled nor end."""
    with Servers(3) as n, contextlib.ExitStack() as stack:
        db = {i: stack.enter_context(contextlib.closing(n.connect(i))) for i in n}
        query(db[1], "CREATE TABLE t (id int); CREATE EXTENSION pg_cron")
        query(db[1], "SELECT cron.schedule('1 second', 'INSERT INTO t VALUES (1); SELECT pg_sleep(2)')")
        sleeps = "SELECT node_id FROM sherd_jobs WHERE kind = 'cron' AND EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')"
        [(last,)] = await_that(lambda: query(db[1], sleeps), "the job has written", 60)
        n.kill(*(i for i in n if i != last))
        time.sleep(2.5)  # This outlasts the job's own sleep. Without a majority, no view can show its COMMIT.
        n[last].process.terminate()
        expect(n[last].wait_end(20) == 0, n[last].text())


def main():
    if sys.argv[1:] == ["--own-network"]:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        failed = run_cases([("as_first_process", as_first_process)])
        return run_cluster((blocked_raft_port, unreached_after_a_start, leader_out_of_reach)) or failed
    with Server(values={"node.loops": 2, "sql.connections_max": 20}) as node:
        node.environment.update(SHERD_LOOPS="2", SHERD_LOOPS_SPREAD="1")
        node.start()
        cases = [(f.__name__, lambda f=f: f(node)) for f in (head_requests, held_connections)]
        cases += [(f.__name__, f) for f in (wrong_passwords, warning_outlasts_restarts, monitor_without_majority,
                                            job_commits_without_majority)]
        failed = run_cases(cases + [(f"stopped_loop_{i}", lambda i=i: stopped_loop(node, i)) for i in (0, 1)])
    if subprocess.run(["unshare", "--net", "sh", "-c", "nft list ruleset"], capture_output=True, check=False).returncode != 0:
        print("skipped: blocking ports needs root and nftables")
        return run_cluster(()) or failed
    return subprocess.run(["unshare", "--net", sys.executable, __file__, "--own-network"], check=False).returncode or failed


if __name__ == "__main__":
    sys.exit(main())

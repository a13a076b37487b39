#!/usr/bin/python3
"""Clients find the lead node through /lead, libsherd and a real HAProxy with the manual's configuration, and the PROXY protocol.

--long adds loads under which the lead node must come to rest, and a planted balancer under which it does not.
Arguments select cases by name.
"""
import contextlib
import ctypes as C
import itertools
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import query
from interfaces.libraries import Pointer, Sherd, must, options, sdk
from nodes.test_signals import await_probe, probe
from operations.test_security import connect, make_certs, read
from server import Server, await_that, expect_text, run_cases
from servers import Servers

ROOT = pathlib.Path(__file__).resolve().parents[3]
PROXY = "127.0.0.9"
V2 = b"\r\n\r\n\0\r\nQUIT\n"
PATIENCE_S = 120


def sample(nodes, certs=None):
    """The manual's configuration for these nodes."""
    lines = []
    for line in re.search(r"```haproxy\n(.*?)```", read(ROOT / "docs/operating/production.md"), re.S)[1].splitlines():
        if found := re.search(r"10\.0\.0\.1(\d):7432", line):
            node = nodes.get(int(found[1]))
            line = line.replace(found[0], f"127.0.0.1:{node.ports['sql']} port {node.ports['http']}") if node else ""
        lines.append(re.sub(r"check-ssl ca-file \S+", f"check-ssl ca-file {certs}/ca.crt" if certs else "", line) + "\n")
    return "".join(lines)


def from_ansible(nodes, zone):
    hosts = {f"db{n}": {"sherd_host": "127.0.0.1", "sherd_node": n, "sherd_locality": f"zone={n}", "sherd_settings": {"ports": node.ports}}
             for n, node in nodes.items()}
    with tempfile.TemporaryDirectory() as home:
        inventory = {"sherd": {"hosts": hosts}, "sherd_balancers": {"hosts": {"localhost": {"sherd_locality": f"zone={zone}"}}}}
        pathlib.Path(home, "hosts.json").write_text(json.dumps(inventory))
        r = subprocess.run(["ansible", "localhost", "-c", "local", "-i", f"{home}/hosts.json", "-m", "debug", "--tree", home, "-a",
                            f"msg={{{{lookup('template','{ROOT}/ansible/roles/sherd/templates/haproxy.cfg.j2')}}}}"], check=False,
                           stdin=subprocess.DEVNULL, capture_output=True, env={**os.environ, "HOME": home, "LC_ALL": "C.UTF-8"})
        assert r.returncode == 0, r
        return re.sub(r"(user|group) haproxy", "", json.loads(read(f"{home}/localhost"))["msg"])


def haproxy(stack, config):
    """Starts HAProxy on a port of loopback, which it returns."""
    assert config.count("bind ") == config.count("bind :7432") == 1 and "10.0.0." not in config, config
    path = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "haproxy.cfg")
    with socket.create_server(("127.0.0.1", 0)) as door:
        path.write_text(config.replace("bind :7432", f"bind fd@{door.fileno()}"))
        process = stack.enter_context(subprocess.Popen(["/usr/sbin/haproxy", "-q", "-db", "-f", path], pass_fds=[door.fileno()],
                                                       stdout=subprocess.DEVNULL))
        stack.callback(process.kill)
        return door.getsockname()[1]


# ---- the lead node ----

def node_behind(nodes, port):
    try:
        with contextlib.closing(connect(port, "sherd")) as conn:
            return node_at(nodes, "sql", query(conn, "SHOW port")[0][0])
    except psycopg2.OperationalError:
        return None


def node_at(nodes, kind, address):
    return next(n for n, node in nodes.items() if node.ports[kind] == int(address.split(":")[-1]))


def await_behind(nodes, port, wanted):
    await_that(lambda: all(node_behind(nodes, port) == wanted for _ in range(4)), f"connections reach node {wanted}", PATIENCE_S)


def await_lead(nodes):
    def only():
        found = [n for n, node in nodes.items() if node.is_up() and probe(node, "/lead?database=sherd")[0] == 200]
        return len(found) == 1 and found[0]
    return await_that(only, "one node answers /lead", PATIENCE_S)


def cluster(stack, follow_after):
    nodes = stack.enter_context(Servers(3, {"cluster.follow_after": follow_after, "node.loops": 1}))
    for node in nodes.values():
        await_probe(node, "/ready", 200)
    return nodes


def pool_of(stack, url):
    pool = Pointer()
    must(sdk.pool_create(C.byref(options(url=url)), 3, C.byref(pool)))
    stack.callback(sdk.pool_destroy, pool)
    return pool


def node_in_use(nodes, db):
    told = db.run("SELECT 1")
    assert not told.error and not told.notices, told
    return node_at(nodes, "grpc", db.endpoint())


def nodes_in_use(nodes, pool):
    with Sherd(pool) as a, Sherd(pool) as b, Sherd(pool) as c:
        return {node_in_use(nodes, db) for db in (a, b, c)}


def the_lead_node_is_no_router(stack: contextlib.ExitStack) -> None:
    nodes = stack.enter_context(Servers(3, {"node.loops": 1}, own=lambda n: {"node.roles": "[metadata, shard]"} if n < 3 else {}))
    await_probe(nodes[3], "/ready", 200)
    await_that(lambda: "The lead node is" in nodes.sherd("status")[1], "there is a lead node", PATIENCE_S)
    query(nodes.connect(3), "CREATE TABLE t ()")  # Its cache has the lead node afterwards.
    await_probe(nodes[3], "/lead?database=sherd", 200)


def clients_prefer_the_lead_node(stack):
    nodes = cluster(stack, "30s")
    lead = await_lead(nodes)
    other = max(set(nodes) - {lead})
    nodes.says("status", 0, f"The lead node is node {lead}.")
    for path in "/lead", "/lead?database", "/lead?database=no%20such":
        assert (probe(nodes[lead], path), probe(nodes[other], path)[0]) == ((200, "lead\n"), 503), path
    port, deployed = haproxy(stack, sample(nodes)), from_ansible(nodes, other)
    await_behind(nodes, port, lead)
    await_behind(nodes, haproxy(stack, deployed), lead)

    # With an unknown route, nobody leads. The last balancer is planted: it has no fallback.
    await_behind(nodes, haproxy(stack, deployed.replace("/lead", "/unknown")), other)
    leaderless = sample(nodes).replace("/lead", "/unknown")
    await_behind(nodes, haproxy(stack, leaderless), 1)
    await_behind(nodes, haproxy(stack, re.sub(r".* backup .*", "", leaderless)), None)

    url = f"sherd://127.0.0.1:{nodes[other].ports['grpc']}"
    for parameters, wanted in ("", other), ("?lead=on", lead), ("?lead=on&discovery=off", other):
        with Sherd(url=url + parameters) as db:
            assert node_in_use(nodes, db) == wanted, parameters
    assert nodes_in_use(nodes, pool_of(stack, url + "?lead=off")) == set(nodes)
    pool = pool_of(stack, url)
    assert nodes_in_use(nodes, pool) == {lead}

    nodes.kill(lead)
    assert node_behind(nodes, port) not in (None, lead), "a connection during the failover is refused"
    lead = await_lead(nodes)
    await_behind(nodes, port, lead)
    await_that(lambda: nodes_in_use(nodes, pool) == {lead}, "the pool follows", PATIENCE_S)


def without_a_lead_node_all_are_used(stack):
    nodes = cluster(stack, "0s")
    assert [probe(node, "/lead")[0] for node in nodes.values()] == [200] * 3
    assert nodes_in_use(nodes, pool_of(stack, f"sherd://127.0.0.1:{nodes[1].ports['grpc']}")) == set(nodes)
    nodes.says("node drain 3 --force", 0)
    expect_text(await_probe(nodes[3], "/lead", 503), "drained")


def the_lead_node_comes_to_rest(stack):
    nodes = cluster(stack, "2s")
    query(nodes.connect(1), "CREATE TABLE t AS SELECT 0 AS v")

    def changes(port, seconds):
        """Counts the changes of the lead node under short connections, up to two."""
        leads, end = [await_lead(nodes)], time.monotonic() + seconds
        while time.monotonic() < end and len(leads) < 3:
            with contextlib.closing(connect(port, "sherd")) as conn:
                for _ in range(50):
                    query(conn, "UPDATE t SET v = v + 1")
            leads = [n for n, _ in itertools.groupby([*leads, await_lead(nodes)])]
        return len(leads) - 1

    port = haproxy(stack, sample(nodes))
    await_behind(nodes, port, await_lead(nodes))
    assert changes(port, 15) == 0
    pool = pool_of(stack, f"sherd://127.0.0.1:{nodes[1].ports['grpc']}")
    with Sherd(url=f"sherd://127.0.0.1:{nodes[1].ports['grpc']}?lead=on") as used:
        home = node_in_use(nodes, used)
        fleeing = sample(nodes).replace("balance leastconn", "balance first\n    http-check expect status 503")
        assert changes(haproxy(stack, fleeing), PATIENCE_S) == 2, "the planted chase is not noticed"
        assert node_in_use(nodes, used) == home
    await_that(lambda: nodes_in_use(nodes, pool) == {await_lead(nodes)}, "the pool follows", PATIENCE_S)


# ---- the PROXY protocol ----

def startup(user):
    body = b"\0\3\0\0user\0" + user + b"\0database\0sherd\0\0"
    return struct.pack("!I", 4 + len(body)) + body


def dial(port, source):
    s = socket.create_connection(("127.0.0.1", port), PATIENCE_S, (source, 0))
    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return s


def who_am_i(s, header=b""):
    """All that the server answers to a login and a query for the client's address."""
    sql = b"SELECT concat('<', host(client_addr), ' ', client_port, '>') FROM pg_stat_activity WHERE pid = pg_backend_pid()\0"
    with s:
        s.sendall(header + startup(b"sherd") + b"Q" + struct.pack("!I", 4 + len(sql)) + sql + b"X\0\0\0\4")
        return s.makefile("rb").read().decode("latin-1")


def is_live(node, source, header):
    with dial(node.ports["http"], source) as s, contextlib.suppress(ConnectionError):
        s.sendall(header + b"GET /live HTTP/1.0\r\n\r\n")
        return s.makefile("rb").read().decode("latin-1")
    return ""


def v2(protocol, body, command=0x21):
    return V2 + struct.pack("!BBH", command, protocol, len(body)) + body


def headers(stack):
    node = stack.enter_context(Server(values={"sql.proxies": "[balancer]", "node.loops": 2}))
    node.refuses("sql.proxies", "must be an address")
    node.values["sql.proxies"] = f"['::1', {PROXY}/31]"
    port = node.start(PATIENCE_S).ports["sql"]
    four = bytes([192, 0, 2, 1] * 2) + b"\0\7\0\10"
    six = socket.inet_pton(socket.AF_INET6, "2001:db8::1") * 2 + b"\0\7\0\10"
    line = b"PROXY TCP4 192.0.2.1 192.0.2.2 7 8\r\n"
    for header, client in ((line, "<192.0.2.1 7>"), (b"PROXY TCP6 2001:DB8:0::1 ::2 7 8\r\n", "<2001:db8::1 7>"),
                           (v2(0x11, four + b"\4\x20\0" + bytes(0x2000)), "<192.0.2.1 7>"), (v2(0x21, six), "<2001:db8::1 7>"),
                           (b"PROXY UNKNOWN\r\n", f"<{PROXY} "), (v2(0x11, four, 0x20), f"<{PROXY} ")):
        expect_text(who_am_i(dial(port, PROXY), header), client)
        expect_text(who_am_i(dial(port, "127.0.0.2"), header), "08P01", "sql.proxies does not allow")
        expect_text(is_live(node, PROXY, header), "200 OK")
        assert "200 OK" not in is_live(node, "127.0.0.2", header)
        for cut in 1, 13, len(header) - 1, len(header):
            s = dial(port, PROXY)
            s.sendall(header[:cut])
            expect_text(who_am_i(dial(port, "127.0.0.2")), "<127.0.0.2 ")  # Meanwhile the server reads the first part.
            expect_text(who_am_i(s, header[cut:]), client)
    expect_text(is_live(node, PROXY, b""), "200 OK")
    for bad in (b"", b"PROXY \r\n", b"PROXY " + b"x" * 200, line * 2, line.replace(b" 7", b" 65536"), line.replace(b"P4", b"P6"),
                line.replace(b" 8", b""), line.replace(b" 8", b" 8 9"), v2(0x21, four), v2(0x12, four), v2(0x11, four, 0x31)):
        expect_text(who_am_i(dial(port, PROXY), bad), "08P01", "sql.proxies")
    node.values["sql.proxies"] = "[127.0.0.2]"
    node.config()
    node.process.send_signal(signal.SIGHUP)
    await_that(lambda: "<192.0.2.1 7>" in who_am_i(dial(port, "127.0.0.2"), line), "the list is reloaded", PATIENCE_S)
    expect_text(who_am_i(dial(port, PROXY), line), "does not allow")
    await_that(lambda: "200 OK" in is_live(node, "127.0.0.2", line), "the HTTP port has the new list", PATIENCE_S)


def through_haproxy_with_tls(stack):
    rules = "[{network: 127.0.0.0/30, user: sherd, method: trust}, {user: ann, method: scram}]"
    node = stack.enter_context(Server(values={"sql.proxies": f"[{PROXY}]", "sql.access": rules, "node.loops": 2}))
    certs = node.values["tls.dir"] = make_certs(f"{node.dir}/certs")
    admin = node.start(PATIENCE_S).connect()
    query(admin, "CREATE ROLE ann LOGIN PASSWORD 'right'")
    tls = ssl.create_default_context(cafile=f"{certs}/ca.crt")
    tls.set_alpn_protocols(["postgresql"])
    with dial(node.ports["http"], PROXY) as s:
        s.sendall(v2(0, b"", 0x20))
        with ssl.create_default_context(cafile=f"{certs}/ca.crt").wrap_socket(s, server_hostname="127.0.0.1") as https:
            https.sendall(b"GET /live HTTP/1.0\r\n\r\n")
            assert b"200 OK" in https.recv(100)
    for version in "send-proxy", "send-proxy-v2":
        port = haproxy(stack, sample({1: node}, certs).replace("maxconn 990", f"source {PROXY} {version}"))
        for source, answer in ("127.0.0.2", "<127.0.0.2 "), ("127.0.0.5", 'rejects connection for host "127.0.0.5"'):
            expect_text(who_am_i(tls.wrap_socket(dial(port, source), server_hostname="127.0.0.1")), answer)
        ann = connect(port, "ann", password="right", sslmode="verify-full", sslrootcert=f"{certs}/ca.crt", channel_binding="require")
        with ThreadPoolExecutor(1) as threads:
            sleeping = threads.submit(query, ann, f"SELECT pg_sleep({PATIENCE_S})")
            running = "SELECT host(client_addr) FROM pg_stat_activity WHERE usename = 'ann' AND state = 'active'"
            assert await_that(lambda: query(admin, running), "the statement runs", PATIENCE_S) == [("127.0.0.1",)]
            ann.cancel()
            assert sleeping.exception().pgcode == "57014"
    node.stop()
    audit = read(f"{node.dir}/log/audit.log")
    assert "127.0.0.2" in audit and "127.0.0.5" in audit and PROXY not in audit, audit


def run(case):
    with contextlib.ExitStack() as stack:
        case(stack)


if __name__ == "__main__":
    cases = [headers, through_haproxy_with_tls, clients_prefer_the_lead_node, without_a_lead_node_all_are_used, the_lead_node_is_no_router]
    cases += [the_lead_node_comes_to_rest] * ("--long" in sys.argv)
    names = set(sys.argv[1:]) - {"--long"}
    sys.exit(run_cases([(case.__name__, lambda case=case: run(case)) for case in cases if not names or case.__name__ in names]))

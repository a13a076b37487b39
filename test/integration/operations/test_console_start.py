#!/usr/bin/python3
"""docs/operating/console.md, "Without a majority": the console of a node that starts alone, and the death of the metadata leader.

The cases share one cluster with passwords, and run in order.
"""
import contextlib
import pathlib
import signal
import subprocess
import sys

from browser import PATIENCE_S
from cluster import query
from server import SHERDD, await_that, expect, expect_text, run_cases
from operations.test_console import PASSWORDS, SCHEMA, Api
from operations.test_security import Secure, sherd


def console(c, node):
    return Api(c.sql_port(node) + 3, c.context())


def data_file(c, node, name):
    return pathlib.Path(c.dir, f"node{node}", "data", name)


def is_saved(c, node, name, text):
    path = data_file(c, node, name)
    return path.exists() and text.encode() in path.read_bytes()


@contextlib.contextmanager
def started(c, node):
    """The command "sherd local start" would wait until the node is up."""
    with subprocess.Popen([SHERDD, "--config", "sherd.yaml"], cwd=f"{c.dir}/node{node}", stdout=subprocess.DEVNULL) as server:
        def waits():
            with contextlib.suppress(OSError):
                return "cannot reach" in console(c, node).call("hello")["problem"]["message"]

        try:
            await_that(waits, "it waits for the others")
            yield console(c, node)
        finally:
            server.send_signal(signal.SIGTERM)
            code = server.wait(PATIENCE_S)
        expect(code == 0, f"exit code {code}")


def log_in(client, user):
    """The node serves HTTP before it has read its files."""
    form = {"user": user, "password": PASSWORDS[user]}
    await_that(lambda: client.request("POST", "/api/login", "user=nobody")[0] == 401, "it judges logins")
    client.token = client.call("login", **form)["token"]
    return client


def metadata_leader_dies(c):
    query(c.login(), SCHEMA)
    leader = await_that(lambda: console(c, 1).login("watcher").call("cluster")["metadata_leader"], "a leader")
    other = console(c, leader % 3 + 1).login("watcher")
    c.kill(leader)
    await_that(lambda: any(e["text"].startswith(f"node {leader} is down") for e in other.call("events")["events"]), "its death")
    c.start(leader)
    await_that(lambda: any(e["text"] == f"node {leader} is up again" for e in other.call("events")["events"]), "its return")


def starts_alone(c):
    db = c.login()
    query(db, "CREATE DATABASE private")
    query(db, "REVOKE CONNECT ON DATABASE private FROM PUBLIC; CREATE ROLE marker")
    await_that(lambda: is_saved(c, 1, "last_logins", "marker") and is_saved(c, 1, "last_map", "never_read"), "node 1 has saved them")
    expect(data_file(c, 1, "last_logins").stat().st_mode & 0o077 == 0, "others can read the verifiers")
    c.kill(1)
    db = c.login(node=2)
    await_that(lambda: query(db, "SELECT 1"), "nodes 2 and 3 go on")
    query(db, "ALTER ROLE watcher PASSWORD 'changed meanwhile'")
    c.kill(2)
    c.kill(3)
    with started(c, 1) as watcher:
        log_in(watcher, "watcher")
        watcher.call("login", 401, user="watcher", password="wrong")
        watcher.call("login", 401, user="sherd")
        watcher.call("login", 401, user="marker")
        ann = log_in(console(c, 1), "ann")
        ann.call("cluster", 403)
        ann.call("data", 403, database="private")
        cluster = watcher.call("cluster", all_shards=1)
        expect_text(cluster["lost_majority"]["message"], "is starting", "2, 3")
        expect([n["state"] for n in cluster["nodes"]] == ["up", "down", "down"] and cluster["leaderless"] == 1, str(cluster))
        expect("accounts" in [t["name"] for t in watcher.call("data")["tables"]], "no tables")
        expect(watcher.call("sessions")["missing"] == [2, 3], "other nodes are missing")
        for name in "statements", "history", "jobs", "events", "settings":
            watcher.call(name)
        for name in "sql", "plan":
            expect_text(watcher.call(name, 503, sql="SELECT 1")["message"], "is starting")
        bundle = ("debug", "bundle", "-p", c.port + 1, "--certs", c.certs, "-o", f"{c.dir}/bundle.tar.gz")
        expect_text(sherd(*bundle, SHERD_USER="ann", SHERD_PASSWORD=PASSWORDS["ann"], code=1), "must be superuser")
        expect_text(sherd(*bundle, SHERD_USER="root", SHERD_PASSWORD=PASSWORDS["root"]), "1 of 3 nodes")

        c.start(2)
        await_that(lambda: watcher.call("hello")["is_up"], "node 1 is up")
        watcher.call("viewer", 401)
        watcher.call("login", 401, user="watcher", password=PASSWORDS["watcher"])
        ann.call("viewer")
        c.kill(2)


def damaged_file(c):
    path = data_file(c, 1, "last_logins")
    content = path.read_bytes()
    path.write_bytes(content.replace(b"marker", b"market"))
    with started(c, 1) as client:
        for user, password in ("root", PASSWORDS["root"]), ("sherd", ""):
            expect_text(client.call("login", 503, user=user, password=password)["message"], "is starting")


if __name__ == "__main__":
    with Secure() as cluster:
        code = run_cases([(case.__name__, lambda case=case: case(cluster)) for case in (metadata_leader_dies, starts_alone, damaged_file)])
    sys.exit(code)

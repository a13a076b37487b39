"""A real cluster on loopback for tests: `sherd local` in a temporary directory, on ports that are free.

The binaries come from SHERD_BIN (a directory). Servers end by `sherd local down`, by pid, whatever happens.
"""
import contextlib
import os
import shutil
import subprocess
import tempfile
import time

import psycopg2

import switches
import verdict
from ports import free_port_range, give_back
from waiting import await_that

BIN = os.environ.get("SHERD_BIN", "build/release/bin")

# A server aborts when it writes a key that has no row in metadata/key_kinds.h.
os.environ["SHERD_ENFORCE_KEY_KINDS"] = "1"

# SHERD_LOOPS=N runs a test with N loops on each node. Even its first sessions and shards are then spread over them.
if os.environ.get("SHERD_LOOPS"):
    os.environ.setdefault("SHERD_LOOPS_SPREAD", "1")


def share_cores(environment, nodes):
    """The environment for one of so many nodes on this machine: they divide its cores, but each has at least two loops."""
    return {"SHERD_LOOPS": str(min(max(len(os.sched_getaffinity(0)) // nodes, 2), 64)), **environment}


PATIENT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib", "patient_sherdd.sh")


class Cluster:
    """binaries: the directory of another build."""

    def __init__(self, nodes=3, binaries=None, postgres=15):
        self.nodes, self.binaries = nodes, binaries or BIN
        self.flags = [] if postgres == 15 else ["--postgres", str(postgres)]
        self.dir = tempfile.mkdtemp(prefix="sherd-test-")
        self.port = free_port_range(nodes)
        self.up_seconds, self.made = None, time.monotonic()

    def cli(self, *args, check=True, timeout=90):
        server = os.environ.get("SHERDD", os.path.join(os.path.abspath(self.binaries), "sherdd"))
        env = share_cores(os.environ, self.nodes)
        if verdict.ELECTION_MS:
            env.update(SHERDD=PATIENT, PATIENT_SHERDD=server, SHERD_ELECTION_MS=verdict.ELECTION_MS)
        is_fault = args[:1] == ("local",) and {"kill", "start", "up", "down"} & {*args[1:2]} and os.path.exists(f"{self.dir}/cluster")
        with verdict.fault() if is_fault else contextlib.nullcontext():
            r = subprocess.run([os.path.join(self.binaries, "sherd"), *args], capture_output=True, text=True, errors="replace",
                               timeout=timeout, env=env)
        if check and r.returncode != 0:
            raise RuntimeError(f"sherd {' '.join(args)}: exit {r.returncode}\n{r.stdout}{r.stderr}")
        return r

    def __enter__(self):
        begin = time.monotonic()
        try:
            self.cli("local", "up", "--nodes", str(self.nodes), "--dir", self.dir, "--sql-port", str(self.port), *self.flags)
            switches.apply(self.port)
        except Exception:
            self.__exit__(RuntimeError, None, None)
            raise
        self.up_seconds = time.monotonic() - begin
        return self

    def __exit__(self, kind, value, trace):
        self.cli("local", "down", "--dir", self.dir, check=False)
        try:
            verdict.conclude(self.dir, self.made, kind is not None)
        finally:
            shutil.rmtree(self.dir, ignore_errors=True)
            give_back(self.port)

    def kill(self, node):
        self.cli("local", "kill", str(node), "--dir", self.dir)

    def start(self, node):
        self.cli("local", "start", str(node), "--dir", self.dir)

    def pid(self, node):
        with open(os.path.join(self.dir, f"node{node}", "pid")) as f:
            return int(f.read().split()[0])

    def sql_port(self, node):
        return self.port + 10 * (node - 1)

    def connect(self, node=1, database="sherd", autocommit=True):
        c = psycopg2.connect(host="127.0.0.1", port=self.sql_port(node), user="sherd", dbname=database,
                             connect_timeout=10)
        c.autocommit = autocommit
        return c

    def connect_retry(self, node=1, seconds=60, **kw):
        return await_that(lambda: self.connect(node, **kw), f"node {node} accepts a connection", seconds, tolerate=psycopg2.Error)

    def shard_leader(self, shard=2):
        """The node that leads the shard. Heartbeats report it, so a shard can serve statements before this is known."""
        return await_that(lambda: self.reported_leader(shard), f"a leader of shard {shard} is reported", 120)

    def reported_leader(self, shard=2, ask=None):
        """Node that leads the shard, by a node that is up; 0 when unknown."""
        import json
        for node in [ask] if ask else range(1, self.nodes + 1):
            r = self.cli("status", "-p", str(self.sql_port(node) + 1), "--json", check=False, timeout=20)
            if r.returncode == 0:
                for s in json.loads(r.stdout).get("shards", []):
                    if s.get("shard_id", s.get("id", s.get("shard"))) == shard:
                        return s.get("leader", s.get("leader_node", 0)) or 0
        return 0


def query(conn, sql, args=None):
    with conn.cursor() as cur:
        cur.execute(sql, args)
        return cur.fetchall() if cur.description else None

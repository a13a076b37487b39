"""One server process with a configuration of the test's making, for tests of what a server refuses and survives.

cluster.py's Cluster is the counterpart that goes through `sherd local`.
"""
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import urllib.request

import psycopg2

import verdict
from cluster import BIN, free_port_range, share_cores
from ports import give_back
from waiting import Failed, await_that, expect

SHERDD = os.path.abspath(os.path.join(BIN, "sherdd"))
PORTS = ("sql", "grpc", "raft", "http")


def expect_text(text, *parts):
    """Every part is in the text."""
    for p in parts:
        expect(p in text, f"\"{p}\" is not in:\n{text}")


def run_cases(cases):
    """Runs (name, function) pairs, prints one line each; the exit code of the test."""
    failed = []
    for name, fn in cases:
        begin = time.monotonic()
        try:
            note = fn()
            print(f"ok      {name}{': ' + note if note else ''} ({time.monotonic() - begin:.1f} s)", flush=True)
        except Exception as e:  # a case that fails must not keep the others from being run
            failed.append(name)
            print(f"FAILED  {name}: {type(e).__name__}: {e}", flush=True)
            if statement := getattr(getattr(e, "cursor", None), "query", None):
                print(f"STATEMENT:  {statement[:200]!r}", flush=True)
    print(f"{len(cases) - len(failed)} of {len(cases)} passed")
    return 1 if failed else 0


class Server:
    """A node in a directory of its own. `values` replaces values of the configuration: {"node.id": 2}."""

    def __init__(self, directory=None, port=None, values=None):
        self.is_own_dir = directory is None
        self.dir = directory or tempfile.mkdtemp(prefix="sherd-test-")
        os.makedirs(self.dir, exist_ok=True)
        first = port or free_port_range(1)
        self.own_range = None if port else first
        self.ports = {name: first + i for i, name in enumerate(PORTS)}
        self.values = {"cluster.name": "one", "node.id": 1, "node.host": "127.0.0.1",
                       **{f"ports.{k}": v for k, v in self.ports.items()},
                       "storage.data_dir": os.path.join(self.dir, "data"), "log.dir": os.path.join(self.dir, "log")}
        self.values["cluster.initial"] = (f"[{{node: 1, host: 127.0.0.1, grpc_port: {self.ports['grpc']}, "
                                          f"raft_port: {self.ports['raft']}}}]")
        if verdict.ELECTION_MS:
            self.values["raft.election_ms"] = verdict.ELECTION_MS
        self.values.update(values or {})
        self.process, self.made = None, time.monotonic()
        self.output = os.path.join(self.dir, "output")
        self.environment = dict(os.environ)
        self.prefix = []  # a command before the server's
        self.user = None
        self.binary = SHERDD

    @property
    def data(self):
        return self.values["storage.data_dir"]

    def config(self):
        sections = {}
        for key, value in self.values.items():
            section, _, name = key.partition(".")
            sections.setdefault(section, []).append((name, value))
        lines = []
        for section, pairs in sections.items():
            lines.append(f"{section}:")
            lines += [f"  {name}: {value}" if name else f"  {value}" for name, value in pairs if value is not None]
        path = os.path.join(self.dir, "sherd.yaml")
        with open(path, "w") as f:
            f.write("\n".join(lines) + "\n")
        return path

    def spawn(self, config=None):
        config = config or self.config()
        nodes = 3 if self.values.get("cluster.join") else str(self.values.get("cluster.initial")).count("node:")
        environment = share_cores(self.environment, nodes) if nodes > 1 else self.environment
        if os.path.exists(f"{self.values.get('storage.data_dir')}/identity"):
            verdict.note_fault()
        with open(self.output, "w") as out:
            self.process = subprocess.Popen([*self.prefix, self.binary, "--config", config], stdin=subprocess.DEVNULL,
                                            stdout=out, stderr=subprocess.STDOUT, env=environment, user=self.user)

    def text(self):
        with open(self.output, errors="replace") as f:
            return f.read()

    def wait_end(self, seconds=30):
        """The exit code, once the process has ended."""
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise Failed(f"the server has not ended within {seconds} s; it said:\n{self.text()}") from None

    def start(self, seconds=30):
        """Returns when the server says that it is ready."""
        self.spawn()
        await_that(lambda: "sherdd: ready" in self.text() or not self.is_up(), lambda: f"the server is ready:\n{self.text()}", seconds)
        expect("sherdd: ready" in self.text(), f"the server ended with {self.process.poll()}:\n{self.text()}")
        return self

    def refuses(self, *parts, config=None, code=1, seconds=30):
        """Starts it: it must end with that code, having said all of the parts."""
        self.spawn(config)
        have = self.wait_end(seconds)
        expect(have == code, f"exit code {have}, not {code}:\n{self.text()}")
        expect_text(self.text(), *parts)
        expect("Sanitizer" not in self.text(), self.text())
        return self.text()

    def waits_to_rejoin(self, *parts, seconds=120):
        """Starts it without a majority of its peers: it must say all of the parts, and is then stopped."""
        self.spawn()
        await_that(lambda: "rejoins its cluster" in self.text() or not self.is_up(), lambda: f"it rejoins:\n{self.text()}", seconds)
        expect_text(self.text(), "rejoins its cluster", *parts)
        expect(self.stop() == 0 and "sherdd: ready" not in self.text(), self.text())

    def is_up(self):
        return self.process is not None and self.process.poll() is None

    def stop(self, sig=signal.SIGTERM, seconds=30):
        if self.is_up():
            self.process.send_signal(sig)
            return self.wait_end(seconds)
        return self.process.poll() if self.process else None

    def connect(self, database="sherd"):
        c = psycopg2.connect(host="127.0.0.1", port=self.ports["sql"], user="sherd", dbname=database, connect_timeout=10)
        c.autocommit = True
        return c

    def metric(self, name):
        """The sum over all labels."""
        return metric(self.ports["http"], name)

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        if self.is_up():
            self.process.kill()
            self.process.wait()
        try:
            verdict.conclude(self.dir, self.made, kind is not None)
        finally:
            if self.is_own_dir:
                shutil.rmtree(self.dir, ignore_errors=True)
                give_back(self.own_range)


def metric(http_port, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{http_port}/metrics", timeout=30) as r:
        text = r.read().decode()
    found = re.findall(rf"^{re.escape(name)}(?:{{[^}}]*}})? (\S+)$", text, re.M)
    expect(found, f"there is no metric {name}")
    return sum(float(v) for v in found)

"""Several server processes that form a cluster, each with a configuration of the test's making."""
import contextlib
import json
import os
import signal
import subprocess
import time

from cluster import BIN
from ports import free_port_range, give_back
from server import SHERDD, Server, expect_text
from waiting import await_that, expect


class Servers(dict):
    """Maps node numbers to Servers. Entering it creates the founders, numbered from 1, and starts them unless `start` is false.

    `values` go into each configuration. own(n) returns further values for node n, also if that node joins later."""

    def __init__(self, founders=3, values=None, binary=SHERDD, own=lambda n: {}, start=True):
        super().__init__()
        self.founders, self.common, self.binary, self.own, self.should_start = founders, values or {}, binary, own, start

    def __enter__(self):
        with contextlib.ExitStack() as self.stack:
            self.port = free_port_range(max(self.founders, 6))
            self.stack.callback(give_back, self.port)
            for n in range(1, self.founders + 1):
                self.add(n, {}).binary = self.binary
            initial = ", ".join(f"{{node: {n}, host: {s.values['node.host']}, grpc_port: {s.ports['grpc']}, raft_port: {s.ports['raft']}}}"
                                for n, s in self.items())
            for server in self.values():
                server.values["cluster.initial"] = f"[{initial}]"
            if self.should_start:
                self.start(*self)
            self.stack = self.stack.pop_all()
        return self

    def __exit__(self, kind, value, trace):
        return self.stack.__exit__(kind, value, trace)

    def add(self, n, values):
        """Creates node n without starting it."""
        values = {"node.id": n, **self.common, **self.own(n), **values}
        self[n] = self.stack.enter_context(Server(port=self.port + 10 * n - 10, values=values))
        return self[n]

    def start(self, *numbers):
        """Starts the nodes together, because none is ready without a majority."""
        for n in numbers:
            self[n].spawn()
        self.await_ready(*numbers)

    def await_ready(self, *numbers):
        def is_ready(n):
            was_up, text = self[n].is_up(), self[n].text()
            expect(was_up or "sherdd: ready" in text, f"node {n} has ended:\n{text}")
            return "sherdd: ready" in text
        await_that(lambda: all([is_ready(n) for n in numbers]), f"nodes {numbers} are ready", 120)

    def join(self, n, values=None):
        self.add(n, {"cluster.initial": None, "cluster.join": f"127.0.0.1:{self.port + 1}", **(values or {})}).start(120)

    def kill(self, *numbers):
        for n in numbers:
            self[n].stop(signal.SIGKILL)

    def connect(self, n=1):
        return self[n].connect()

    def pids(self):
        return [server.process.pid for server in self.values()]

    def sherd(self, words, *more, via=1):
        r = subprocess.run([os.path.join(BIN, "sherd"), *words.split(), *more, "-p", str(self[via].ports["grpc"])],
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        return r.returncode, r.stdout

    def says(self, words, code, *parts, via=1):
        have, text = self.sherd(words, via=via)
        expect(have == code, f"sherd {words}: {have}, {text}")
        expect_text(text, *parts)
        return text

    def await_status(self, condition, what):
        def holds():
            time.sleep(0.5)  # each look is a process
            code, text = self.sherd("status --json")
            return code == 0 and condition(json.loads(text))
        await_that(holds, what, 240)

    def await_copies(self, *numbers):
        self.await_status(lambda s: all(sorted(r["node"] for r in shard["replicas"] if not r["learner"]) == list(numbers)
                                        for shard in s["shards"]), f"all shards are on nodes {numbers}")
        self.await_status(lambda s: s["metadata_voters"] == 3, "three metadata members have a vote")

    def await_equal(self):
        self.await_status(lambda s: len({(r["shard"], r["last"]) for n in s["nodes"] for r in n["replicas"]}) == len(s["shards"]) and
                          all(shard["leader"] and shard["lag"] == 0 for shard in s["shards"]), "no replica is behind")

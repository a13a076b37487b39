"""The two sites of a standby pair as an operator reaches them, through the command line, and clients that list both."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import signal
import struct
import subprocess
import threading
import time

import psycopg2

from cluster import BIN, Cluster, free_port_range, query
from server import Server, await_that, expect, expect_text, run_cases
from sites import one
from slow_disk import library

PATIENCE_S = 120


def same(have, want):
    expect(have == want, f"{have!r}, not {want!r}")


def failure(conn, sql):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return f"{e.pgcode} {e}"
    return expect(False, f"it has succeeded: {sql}")


class Site:
    """A Server or a Cluster."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.ports = [nodes.ports["sql"]] if isinstance(nodes, Server) else [nodes.sql_port(i + 1) for i in range(nodes.nodes)]
        self.connection = f"host={','.join(['127.0.0.1'] * len(self.ports))} port={','.join(map(str, self.ports))} user=sherd"

    def sherd(self, *args, code=0, stdin=None):
        r = subprocess.run([f"{BIN}/sherd", *args, "-p", str(self.ports[0] + 1)], capture_output=True, text=True, timeout=PATIENCE_S,
                           input=stdin, check=False)
        expect(code is None or r.returncode == code, f"sherd {' '.join(args)}: exit {r.returncode}\n{r.stdout}{r.stderr}")
        return r

    def standby(self, *args, code=0):
        r = self.sherd("standby", *args, code=code)
        return r.stdout + r.stderr

    def sql(self, text, args=None, database="sherd"):
        with contextlib.closing(self.nodes.connect(database=database)) as conn:
            return query(conn, text, args)

    def status(self):
        with contextlib.suppress(psycopg2.OperationalError):  # A demotion ends sessions.
            return self.sql("SELECT to_json(s) FROM sherd_standby s")[0][0]
        return {}

    def becomes(self, **columns):
        await_that(lambda: columns.items() <= self.status().items(), f"the site has {columns}", PATIENCE_S)

    def catch_up(self, primary, column="visible_ts"):
        now = primary.sql("SELECT sherd_snapshot()")[0][0]
        await_that(lambda: (self.status().get(column) or 0) >= now, "the standby has caught up", PATIENCE_S)

    def lost(self):
        return [json.loads(line) for line in self.sherd("standby", "lost").stdout.splitlines()]

    def audited(self, event):
        lines = pathlib.Path(self.nodes.dir, "log/audit.log").read_text().split("\n")[:-1]
        return [x for x in map(json.loads, lines) if x["event"] == event]

    def kill(self):
        if isinstance(self.nodes, Server):
            self.nodes.stop(signal.SIGKILL)
            return
        pids = [self.nodes.pid(i + 1) for i in range(self.nodes.nodes)]
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        self.nodes.cli("local", "down", "--dir", self.nodes.dir)

    def start(self):
        if isinstance(self.nodes, Server):
            self.nodes.start(PATIENCE_S)
        else:
            self.nodes.cli("local", "up", "--dir", self.nodes.dir)


def nowhere():
    """A connection to a port of this test on which nothing listens."""
    return f"host=127.0.0.1 port={free_port_range(1)} user=sherd"


def site(stack, nodes=1):
    return Site(stack.enter_context(Cluster(nodes)) if nodes > 1 else stack.enter_context(Server()).start(PATIENCE_S))


def pair(stack, setup, *options, nodes=1):
    a, b = site(stack, nodes), site(stack, nodes)
    a.sql(setup)
    expect_text(b.standby("create", a.connection, *options), "The standby follows")
    return a, b


class Load:
    """Clients that list both sites. Each transaction writes a new number to two tables, with a value of a sequence."""
    SETUP = ("CREATE TABLE ones (n bigint PRIMARY KEY, drawn bigserial UNIQUE) WITH (sharding = 'hash', shards = 2); "
             "CREATE TABLE twins (n bigint PRIMARY KEY)")

    def __init__(self, *sites, clients=2):
        ports = [str(p) for s in sites for p in s.ports]
        self.address = {"host": ",".join(["127.0.0.1"] * len(ports)), "port": ",".join(ports), "user": "sherd", "dbname": "sherd",
                        "target_session_attrs": "read-write", "connect_timeout": 20}
        self.numbers, self.done = itertools.count(), threading.Event()
        self.acknowledged, self.refused, self.times = {}, set(), []  # acknowledged: the value that each number has drawn
        self.threads = [threading.Thread(target=self.client) for _ in range(clients)]

    def __enter__(self):
        for t in self.threads:
            t.start()
        return self

    def __exit__(self, *_):
        self.done.set()
        for t in self.threads:
            t.join()

    def client(self):
        while not self.done.wait(0.02):
            n = None
            try:
                with contextlib.closing(psycopg2.connect(**self.address)) as conn:
                    conn.autocommit = True
                    while not self.done.wait(0.01):
                        n = next(self.numbers)
                        self.acknowledged[n] = one(conn, "WITH t AS (INSERT INTO twins VALUES (%s)) "
                                                   "INSERT INTO ones (n) VALUES (%s) RETURNING drawn", (n, n))
                        self.times.append(time.monotonic())
            except psycopg2.Error as e:
                if e.pgcode in {"25006", "57P01", "23505"}:
                    self.refused.add((n, e.pgcode))

    def goes_on(self):
        count = len(self.times)
        await_that(lambda: len(self.times) > count + 10, "the clients commit", PATIENCE_S)

    def longest_pause(self, since):
        times = sorted(t for t in self.times if t >= since)
        return max(later - earlier for earlier, later in zip([since, *times], times))

    def check(self, primary, lost=frozenset()):
        acknowledged, refused = dict(self.acknowledged), set(self.refused)
        with contextlib.closing(primary.nodes.connect()) as conn:
            same(one(conn, "SELECT count(*) FROM ones FULL JOIN twins USING (n) WHERE ones.n IS NULL OR twins.n IS NULL"), 0)
            rows = dict(query(conn, "SELECT n, drawn FROM ones"))
        same({n for n, drawn in acknowledged.items() if rows.get(n) != drawn} - lost, set())
        same(lost & rows.keys(), set())
        same({(n, code) for n, code in refused if n in rows or code == "23505"}, set())
        same(len(set(acknowledged.values())), len(acknowledged))


def writers(*sites):
    """How many sites say that they are writable."""
    says = [s.sql("SELECT current_setting('transaction_read_only') = 'off', current_setting('in_hot_standby') = 'off', "
                  "NOT pg_is_in_recovery()")[0] for s in sites]
    expect(all(len(set(x)) == 1 for x in says), str(says))
    return sum(x[0] for x in says)


def kept_by(text):
    return int(re.search(r"commits up to .* \((\d+)\)", text)[1])


def subscribe(name):
    return f"CREATE SUBSCRIPTION {name} CONNECTION '{nowhere()} password=hidden' PUBLICATION p WITH (connect = false, slot_name = NONE)"


def start_later(a, seconds=3600):
    clock = pathlib.Path(a.nodes.dir, "clock")
    clock.write_bytes(struct.pack("qqd", time.time_ns(), seconds * 10**9, 1))
    a.nodes.environment.update(LD_PRELOAD=library("wall_clock"), WALL_CLOCK=str(clock))
    a.start()


def begin_job(s, sql, state):
    """Returns once the job has that state. The statement is to fail later."""
    threading.Thread(target=failure, args=(s.nodes.connect(), sql), daemon=True).start()
    await_that(lambda: s.sql("SELECT 1 FROM sherd_jobs WHERE state = %s AND kind <> 'standby'", (state,)), sql, PATIENCE_S)


def run_chosen(quick, slow, args):
    """Each case gets a stack for its servers."""
    def run(case):
        with contextlib.ExitStack() as stack:
            return case(stack)

    chosen = [c for c in quick + slow if c.__name__ in args.cases] if args.cases else quick + slow * args.long
    return run_cases([(c.__name__, lambda c=c: run(c)) for c in chosen])

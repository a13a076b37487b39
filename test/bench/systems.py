"""The systems that the benchmarks compare, and the load drivers."""
import copy
import os
import re
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from unittest import mock

import psycopg2

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "integration"))
from cluster import Cluster, free_port_range  # noqa: E402
from waiting import await_that  # noqa: E402

PG = "/usr/lib/postgresql/15/bin"


def sh(args, **kw):
    r = subprocess.run(args, capture_output=True, text=True, **kw)
    if r.returncode != 0:
        raise RuntimeError(f"{' '.join(args)}: {r.stdout[-800:]}{r.stderr[-800:]}")
    return r.stdout


def as_postgres(args, **kw):
    return sh(["runuser", "-u", "postgres", "--", *args], **kw)


class Postgres:
    """A primary and two standbys; a commit waits until one standby has flushed it too: two of three copies on disk."""
    name = "PostgreSQL"
    CACHE_MB = 512

    def __enter__(self):
        self.dir = tempfile.mkdtemp(prefix="pg-bench-")
        shutil.chown(self.dir, "postgres", "postgres")
        self.port = free_port_range(3)
        primary = os.path.join(self.dir, "p0")
        as_postgres([f"{PG}/initdb", "-D", primary, "-A", "trust", "-U", "postgres", "--locale=C.UTF-8"])
        with open(os.path.join(primary, "postgresql.conf"), "a") as f:
            f.write(f"shared_buffers = {self.CACHE_MB}MB\nmax_wal_size = 4GB\nlisten_addresses = '127.0.0.1'\n"
                    f"unix_socket_directories = '{self.dir}'\nmax_connections = 200\nwal_level = replica\n")
        with open(os.path.join(primary, "pg_hba.conf"), "a") as f:
            f.write("host replication all 127.0.0.1/32 trust\n")
        self.start(0)
        for i in (1, 2):
            as_postgres([f"{PG}/pg_basebackup", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-D",
                         os.path.join(self.dir, f"p{i}"), "-R", "-c", "fast",
                         ])
            with open(os.path.join(self.dir, f"p{i}", "postgresql.auto.conf"), "a") as f:
                f.write(f"primary_conninfo = 'host=127.0.0.1 port={self.port} user=postgres application_name=s{i}'\n")
            self.start(i)
        self.psql("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (s1,s2)'")
        self.psql("SELECT pg_reload_conf()")
        await_that(lambda: self.psql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'").strip() == "2",
                   "the standbys follow")
        self.psql("CREATE DATABASE bench")
        return self

    def start(self, i):
        as_postgres([f"{PG}/pg_ctl", "-D", os.path.join(self.dir, f"p{i}"), "-w", "-l", os.path.join(self.dir, f"log{i}"),
                     "-o", f"-p {self.port + i}", "start"])

    def psql(self, sql):
        return sh(["psql", "-X", "-At", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-d", "postgres", "-c", sql])

    def pids(self):
        return [int(open(os.path.join(self.dir, f"p{i}", "postmaster.pid")).readline()) for i in range(3)]

    def env(self):
        return {"PGHOST": "127.0.0.1", "PGPORT": str(self.port), "PGUSER": "postgres", "PGDATABASE": "bench"}

    def __exit__(self, *_):
        for i in (2, 1, 0):
            subprocess.run(["runuser", "-u", "postgres", "--", f"{PG}/pg_ctl", "-D", os.path.join(self.dir, f"p{i}"), "-m",
                            "immediate", "stop"], capture_output=True)
        shutil.rmtree(self.dir, ignore_errors=True)


class Sherd:
    def __init__(self, name="sherd", binaries=None, cache_mb=None):
        self.name, self.binaries, self.cache_mb = name, binaries, cache_mb
        self.node = None  # that clients connect to

    def __enter__(self):
        self.cluster = Cluster(binaries=self.binaries)
        with mock.patch.dict(os.environ, {"SHERDD": self.server_with_cache()} if self.cache_mb else {}):
            self.cluster.__enter__()
        return self

    def server_with_cache(self):
        """`sherd local` writes each node's configuration, so a script sets the size before it starts the server."""
        path = os.path.join(self.cluster.dir, "sherdd.sh")
        server = shlex.quote(os.path.abspath(os.path.join(self.cluster.binaries, "sherdd")))
        with open(path, "w") as f:
            f.write(f"#!/bin/sh\nsed -i '/^storage:/a\\  cache_mb: {self.cache_mb}' sherd.yaml && exec {server} \"$@\"\n")
        os.chmod(path, 0o700)
        return path

    def pids(self):
        return [self.cluster.pid(i) for i in (1, 2, 3)]

    def leader(self):
        return self.cluster.shard_leader()

    def balance(self, switch):
        self.cluster.cli("shard", "balance", switch, "-p", str(self.cluster.sql_port(1) + 1))

    def at(self, offset):
        """The same cluster for clients that stay at one node, so many after the one that leads now."""
        other = copy.copy(self)
        other.node = (self.leader() - 1 + offset) % 3 + 1
        return other

    def megabytes(self, field):
        """The largest value of its servers: VmRSS, or its peak VmHWM. Both include mapped files."""
        return max(int(re.search(rf"{field}:\s+(\d+)", open(f"/proc/{p}/status").read()).group(1)) for p in self.pids()) / 1024

    def env(self):
        # The node that leads the shard, as a connection pool that knows the cluster would choose.
        node = self.node or self.leader()
        return {"PGHOST": "127.0.0.1", "PGPORT": str(self.cluster.sql_port(node)), "PGUSER": "sherd", "PGDATABASE": "sherd"}

    def __exit__(self, *args):
        self.cluster.__exit__(*args)


class Running:
    """A server on loopback that somebody else has started. Unless is_loaded, its database `bench` is made anew."""

    def __init__(self, name, port, user, is_loaded):
        self.name, self.port, self.user = name, port, user
        if not is_loaded:
            sh(["psql", "-X", "-d", "postgres", "-c", "DROP DATABASE IF EXISTS bench", "-c", "CREATE DATABASE bench"],
               env={**os.environ, **self.env()})

    def pids(self):
        return []

    def at(self, _):
        return self

    def env(self):
        return {"PGHOST": "127.0.0.1", "PGPORT": self.port, "PGUSER": self.user, "PGDATABASE": "bench"}


def cpu_ticks(roots):
    """User + system ticks of the process trees, ended children included."""
    children, total = {}, {}
    for p in filter(str.isdigit, os.listdir("/proc")):
        try:
            fields = open(f"/proc/{p}/stat").read().rsplit(")", 1)[1].split()
        except OSError:
            continue
        children.setdefault(int(fields[1]), []).append(int(p))
        total[int(p)] = sum(int(x) for x in fields[11:15])
    todo, ticks = list(roots), 0
    while todo:
        p = todo.pop()
        ticks += total.get(p, 0)
        todo += children.get(p, [])
    return ticks


def await_quiet(systems, seconds=60):
    """Until what the last load has left in the background is done."""
    pids, end = [p for s in systems for p in s.pids()], time.monotonic() + seconds
    while time.monotonic() < end:
        before = cpu_ticks(pids)
        time.sleep(0.25)
        if (cpu_ticks(pids) - before) / os.sysconf("SC_CLK_TCK") < 0.04:
            os.sync()  # the kernel's share of it
            return
    print(f"(the servers are still busy after {seconds} s)")


def run(system, args, seconds):
    a = cpu_ticks(system.pids())
    r = subprocess.run(["pgbench", "-n", "-T", str(seconds), *args], capture_output=True, text=True,
                       env={**os.environ, **system.env()})
    b = cpu_ticks(system.pids())
    if r.returncode != 0:
        raise RuntimeError(f"{system.name}: pgbench {args}: {r.stdout[-500:]}{r.stderr[-500:]}")
    n = int(re.search(r"actually processed: (\d+)", r.stdout).group(1))
    failed = int(re.search(r"failed transactions: (\d+)", r.stdout).group(1))
    return {"tps": float(re.search(r"tps = ([\d.]+)", r.stdout).group(1)),
            "ms": float(re.search(r"latency average = ([\d.]+)", r.stdout).group(1)),
            "cpu": (b - a) * 1e6 / os.sysconf("SC_CLK_TCK") / max(n, 1), "failed": failed, "commits": n}


def in_turn(items, round_number):
    """The order for one round: each item is first equally often."""
    first = round_number % len(items)
    return [*items[first:], *items[:first]]


def repetitions(seconds, counter):
    """One round of single statements: yields the counter's next numbers, at least one, until the seconds have passed."""
    end = time.monotonic() + seconds
    yield next(counter)
    while time.monotonic() < end:
        yield next(counter)


def spread_text(values, others):
    """The median of the ratios round by round, with the lowest and the highest."""
    ratios = [a / b for a, b in zip(values, others)]
    return f"**{statistics.median(ratios):.2f}** ({min(ratios):.2f} to {max(ratios):.2f})"


def run_sysbench(system, args, seconds):
    """args: the script, the isolation level or "" for the system's default, options."""
    env = system.env()
    level = {"PGOPTIONS": "-c default_transaction_isolation=" + args[1].replace(" ", "\\ ")} if args[1] else {}
    a = cpu_ticks(system.pids())
    r = subprocess.run(["sysbench", args[0], *sysbench_options(env), *args[2:], f"--time={seconds}", "run"],
                       capture_output=True, text=True, env={**os.environ, **level})
    b = cpu_ticks(system.pids())
    if r.returncode != 0:
        raise RuntimeError(f"{system.name}: sysbench {args}: {r.stdout[-500:]}{r.stderr[-500:]}")
    n = int(re.search(r"transactions:\s+(\d+)", r.stdout).group(1))
    return {"tps": float(re.search(r"transactions:.*\(([\d.]+) per sec", r.stdout).group(1)),
            "ms": float(re.search(r"avg:\s+([\d.]+)", r.stdout).group(1)),
            "cpu": (b - a) * 1e6 / os.sysconf("SC_CLK_TCK") / max(n, 1), "commits": n,
            "failed": int(re.search(r"ignored errors:\s+(\d+)", r.stdout).group(1))}


def sysbench_options(env):
    return ["--db-driver=pgsql", f"--pgsql-host={env['PGHOST']}", f"--pgsql-port={env['PGPORT']}", f"--pgsql-user={env['PGUSER']}",
            f"--pgsql-db={env['PGDATABASE']}", "--tables=4", "--table-size=10000"]


def connect(system):
    env = system.env()
    return psycopg2.connect(host=env["PGHOST"], port=env["PGPORT"], user=env["PGUSER"], dbname=env["PGDATABASE"])

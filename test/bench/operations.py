#!/usr/bin/python3
"""What running sherd costs, on three nodes: test/bench/operations.py [--rounds N] [--old SHERDD] [PART...]

start   from `sherd local up` to the first committed row
idle    CPU and memory with 100 shards
init    a node's memory when it is idle after `pgbench -i -s 10`; then `-s 100`
cost    throughput with TLS, and with every statement audited, beside a plain cluster, in turn
nodes   a rolling upgrade from the server --old and back, then drain, replace and remove, all under pgbench

Exit status 1: pgbench saw a failure.
"""
import argparse
import contextlib
import os
import re
import signal
import statistics
import subprocess
import time
from unittest import mock

from systems import Sherd, await_quiet, cpu_ticks, in_turn, run, sh, spread_text

from cluster import query
from server import SHERDD, expect
from nodes.test_nodes import World
from operations.test_security import Secure, read
from upgrades.test_upgrade import restart

LOADS = {"point read, 32 clients": ["-S", "-M", "prepared", "-c", "32", "-j", "2"],
         "TPC-B, 32 clients": ["-M", "prepared", "-c", "32", "-j", "2"]}


def start(a):
    took = []
    for _ in range(a.rounds):
        begin = time.monotonic()
        with Sherd() as s:
            query(s.cluster.connect(), "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
            took.append(time.monotonic() - begin)
    print(f"to the first committed row: {statistics.median(took):.2f} s ({min(took):.2f} to {max(took):.2f})")


def idle(_, settle=10, seconds=15):
    with Sherd() as s:
        conn = s.cluster.connect()
        query(conn, "CREATE TABLE t (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 100)")
        query(conn, "INSERT INTO t SELECT generate_series(1, 1000)")
        time.sleep(settle)
        before = cpu_ticks(s.pids())
        time.sleep(seconds)
        share = (cpu_ticks(s.pids()) - before) / os.sysconf("SC_CLK_TCK") / seconds
        print(f"idle with 100 shards: {share:.1%} of a core in all, at most {s.megabytes('VmRSS'):.0f} MB a node")


def init(_, settle=20):
    with Sherd() as s:
        sh(["pgbench", "-i", "-q", "-s", "10"], env={**os.environ, **s.env()})
        time.sleep(settle)
        print(f"{settle} s after pgbench -i -s 10: at most {s.megabytes('VmRSS'):.0f} MB a node", flush=True)
        begin = time.monotonic()
        sh(["pgbench", "-i", "-q", "-s", "100"], env={**os.environ, **s.env()})
        print(f"pgbench -i -s 100: {time.monotonic() - begin:.0f} s, a peak of {s.megabytes('VmHWM'):.0f} MB")
        expect(query(s.cluster.connect(), "SELECT count(*) FROM pgbench_accounts") == [(10_000_000,)], "rows are missing")


class WithTls(Sherd):
    def __enter__(self):
        self.cluster = Secure().__enter__()
        return self

    def leader(self):
        with mock.patch.dict(os.environ, SHERD_CERTS=self.cluster.certs):
            return super().leader()

    def balance(self, switch):
        with mock.patch.dict(os.environ, SHERD_CERTS=self.cluster.certs):
            super().balance(switch)

    def env(self):
        return {**super().env(), "PGSSLMODE": "require", "PGPASSWORD": read(f"{self.cluster.dir}/password").split()[0]}


def cost(a):
    with Sherd() as plain, WithTls("TLS") as tls, Sherd("audit") as audited:
        systems = (tls, plain, audited)
        for s in systems:
            sh(["pgbench", "-i", "-q", "-s", "2"], env={**os.environ, **s.env()})
            s.balance("off")  # or the leader would follow the clients
        query(audited.cluster.connect(), "ALTER SYSTEM SET log_statement = 'all'")
        await_quiet(systems)
        for name, args in LOADS.items():
            for offset, where in enumerate(("at the leader", "at another node")):
                rates = {s.at(offset): [] for s in systems}
                for i in range(a.rounds):
                    for node in in_turn(list(rates), i):
                        rates[node].append(run(node, args, 1)["tps"])
                secured, unsecured, noted = rates.values()
                print(f"{name}, {where}: TLS {spread_text(secured, unsecured)}, audit {spread_text(noted, unsecured)}", flush=True)


@contextlib.contextmanager
def under_pgbench(port, what):
    """TPC-B without retries, at a node that stays."""
    bench = subprocess.Popen(["pgbench", "-n", "-c", "4", "-R", "200", "-T", "3600", "-P", "1", "-h", "127.0.0.1", "-p", str(port),
                              "-U", "sherd", "sherd"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        while not (line := bench.stdout.readline()).startswith("progress"):
            expect(line, "pgbench has ended")
        begin = time.monotonic()
        yield
    finally:
        bench.send_signal(signal.SIGALRM)  # its time is over
        said = bench.communicate()[0]
    expect(bench.returncode == 0 and "failed transactions: 0 " in said, f"{what}: {said[-1500:]}")
    done = re.search(r"actually processed: (\d+)", said).group(1)
    print(f"{what}: {time.monotonic() - begin:.1f} s, {done} transactions, none failed", flush=True)


def nodes(a):
    os.environ["SHERDD"] = a.old
    with contextlib.ExitStack() as stack:
        w = World(stack)
        sh(["pgbench", "-i", "-q", "-h", "127.0.0.1", "-p", str(w.port(1)), "-U", "sherd", "sherd"])
        for what, binary in (("upgrade", SHERDD), ("way back", a.old), ("upgrade", SHERDD)):
            for node in (1, 2, 3):
                with under_pgbench(w.port(node % 3 + 1), f"{what} of node {node}"):
                    restart(w.founders, node, binary)
        w.says(1, "upgrade finish", 0, "version")
        w.join(4)
        w.join(5)
        for command in ("drain 1", "keep 1", "drain 2", "keep 2", "drain 3", "keep 3", "replace 1 --by 4", "remove 2"):
            with under_pgbench(w.port(5), command):
                w.says(5, f"node {command}", 0, "")
        sums = query(w.connect(4), "SELECT sum(abalance) FROM pgbench_accounts UNION SELECT sum(delta) FROM pgbench_history")
        expect(len(sums) == 1, f"balances and history differ: {sums}")


def main():
    parts = {f.__name__: f for f in (start, idle, init, cost, nodes)}
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--rounds", type=int, default=7)
    p.add_argument("--old", type=os.path.abspath, default=SHERDD)
    p.add_argument("part", nargs="*", choices=[[], *parts])
    a = p.parse_args()
    for name in a.part or parts:
        parts[name](a)


if __name__ == "__main__":
    main()

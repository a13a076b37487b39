#!/usr/bin/python3
"""Speed of a full backup, a restore and a resharding on three nodes (--nodes), and what clients feel of them.

Megabytes are those of rows before compression. Each node reads its share of a backup, and writes all of a restore, since it
has a replica of every shard. The clients read and update single rows of another table, at a fixed rate; their p99 is
compared with that of the quiet seconds between the jobs. Jobs give way to clients, so each is also timed alone. A backup
is repeated with its quiet seconds if the host took more than STOLEN_MAX of the processors meanwhile.
"""
import argparse
import collections
import contextlib
import glob
import itertools
import os
import re
import signal
import subprocess
import tempfile
import time

from systems import STOLEN_MAX, await_quiet, calmest, cpu_ticks, stolen_seconds

from cluster import free_port_range, query
from server import Server, await_that, expect

SCRIPT = "\\set id random(1, 10000)\nSELECT v FROM hot WHERE id = :id;\nUPDATE hot SET v = v + 1 WHERE id = :id;\n"


class Nodes:
    def __init__(self, stack, folder, count):
        first = free_port_range(count)
        ports = {n: first + 10 * (n - 1) for n in range(1, count + 1)}
        initial = ", ".join(f"{{node: {n}, host: 127.0.0.1, grpc_port: {p + 1}, raft_port: {p + 2}}}" for n, p in ports.items())
        values = {"cluster.initial": f"[{initial}]", "backup.directories": f"[{folder}]"}
        self.servers = [stack.enter_context(Server(port=p, values={"node.id": n, **values})) for n, p in ports.items()]
        for s in self.servers:
            s.spawn()
        await_that(lambda: all("sherdd: ready" in s.text() for s in self.servers), "the nodes start")
        self.port, self.conn = first, self.servers[0].connect()

    def pids(self):
        return [s.process.pid for s in self.servers]

    def written_mb(self):
        """To the disk that they share."""
        return sum(int(re.search(r"^write_bytes: (\d+)", open(f"/proc/{p}/io").read(), re.M)[1]) for p in self.pids()) / 1e6


def load(conn, a):
    """Rows that compress to about a third."""
    query(conn, "CREATE TABLE hot (id int PRIMARY KEY, v int); INSERT INTO hot SELECT generate_series(1, 10000), 0")
    query(conn, "CREATE EXTENSION pgcrypto; CREATE TABLE big (id int PRIMARY KEY, b bytea, t text) WITH (sharding = 'hash', shards = 6)")
    await_that(lambda: not query(conn, "TABLE sherd_jobs"), "the buckets get their shards")
    step, noise = 10_000_000 // a.row_bytes, min(a.row_bytes // 3, 1024)
    for i in range(a.mb // 10):
        query(conn, f"INSERT INTO big SELECT i, gen_random_bytes({noise}), rpad(i::text, {a.row_bytes - noise - 4}, ' lorem ipsum') "
                    f"FROM generate_series({i * step + 1}, {(i + 1) * step}) i")


@contextlib.contextmanager
def clients(port, folder, tps):
    """Gives a list that ends up with (time, milliseconds) of each transaction."""
    seen = []
    with open(f"{folder}/script", "w") as f:
        f.write(SCRIPT)
    bench = subprocess.Popen(["pgbench", "-n", "-M", "prepared", "-c", "8", *(["-R", str(tps)] if tps else []),
                              "-T", "3600", "-l", "-f", "script",
                              "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", "sherd"], cwd=folder, stdout=subprocess.PIPE, text=True)
    try:
        yield seen
    finally:
        bench.send_signal(signal.SIGALRM)  # its time is over
        said = bench.communicate()[0]
    expect(bench.returncode == 0 and "failed transactions: 0 " in said, said)
    with open(glob.glob(f"{folder}/pgbench_log.*")[0]) as f:
        seen += [(int(x[4]) + int(x[5]) / 1e6, int(x[2]) / 1000) for x in map(str.split, f)]


def percentiles(seen, spans):
    ms = sorted(took for at, took in seen if any(x.begin <= at <= x.end for x in spans))
    return ms[len(ms) // 2], ms[len(ms) * 99 // 100], len(ms)


def run_job(conn, job, n, place):
    query(conn, {"quiet": "SELECT pg_sleep(1)", "backup": f"BACKUP TABLE big TO {place}",
                 "restore": f"RESTORE TABLE big AS big{n} FROM {place}", "reshard": f"ALTER TABLE big SET (shards = {6 + n})"}[job])


Span = collections.namedtuple("Span", "begin end ticks")


def timed_job(nodes, job, n, place):
    begin, before = time.time(), cpu_ticks(nodes.pids())
    run_job(nodes.conn, job, n, place)
    return Span(begin, time.time(), cpu_ticks(nodes.pids()) - before)


def calm_rounds(nodes, job, count, numbers, place):
    """The spans of so many jobs, each with the quiet one before it."""
    taken = []
    while sum(share <= STOLEN_MAX for share, _ in taken) < count and len(taken) < count * (4 if job == "backup" else 1):
        stolen = stolen_seconds()
        quiet, busy = timed_job(nodes, "quiet", 0, place), timed_job(nodes, job, next(numbers), place)
        taken.append(((stolen_seconds() - stolen) / (busy.end - quiet.begin) / os.cpu_count(), (quiet, busy)))
    return calmest(taken, count)


def disk_rate(mb=300):
    """Of new files of 4 MB, each synced."""
    data = os.urandom(4_000_000)
    with tempfile.TemporaryDirectory() as folder:
        begin = time.monotonic()
        for i in range(mb // 4):
            with open(f"{folder}/{i}", "wb", buffering=0) as f:
                f.write(data)
                os.fdatasync(f.fileno())
        return mb / (time.monotonic() - begin)


def speed(job, rate, nodes):
    return f"{job:8}{rate:5.0f} MB/s, {rate / (nodes if job == 'backup' else 1):3.0f} a node"


def main():
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--nodes", type=int, default=3)
    p.add_argument("--mb", type=int, default=150)
    p.add_argument("--row-bytes", type=int, default=1000)
    p.add_argument("--tps", type=int, default=300, help="of the eight clients; 0: as fast as they can")
    p.add_argument("--folder", help="for the backup; else it shares the disk of the nodes")
    p.add_argument("--rate-mb", type=int, help="of the jobs; else their default")
    p.add_argument("jobs", nargs="*", default=["backup"] * 12 + ["restore"], help="backup, restore, reshard")
    a = p.parse_args()
    print(f"the disk takes {disk_rate():.0f} MB/s")
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-bench-", dir=a.folder))
        nodes, spans, numbers = Nodes(stack, folder, a.nodes), {}, itertools.count(1)
        load(nodes.conn, a)
        place = f"'file://{folder}/backup'" + (f" WITH (rate_mb = {a.rate_mb})" if a.rate_mb else "")
        await_quiet([nodes], 15)
        with clients(nodes.port, folder, a.tps) as seen:
            time.sleep(0.5)
            for job in dict.fromkeys(a.jobs):
                for quiet, busy in calm_rounds(nodes, job, a.jobs.count(job), numbers, place):
                    if not {"restore", "reshard"} & set(spans):  # the stores go on compacting after those
                        spans.setdefault("quiet", []).append(quiet)
                    spans.setdefault(job, []).append(busy)
        end = time.time()
        for job in dict.fromkeys(a.jobs):
            await_quiet([nodes], 15)
            time.sleep(max(0, end + 2 - time.time()))  # the routers forget the clients
            begin, before = time.time(), nodes.written_mb()
            run_job(nodes.conn, job, 0, place)
            seconds = time.time() - begin
            print(f"{speed(job, a.mb / seconds, a.nodes)}, alone; {(nodes.written_mb() - before) / seconds:.0f} MB/s to the disk", flush=True)
    for job, its in spans.items():
        seconds, (p50, p99, count) = sum(x.end - x.begin for x in its), percentiles(seen, its)
        rate = 0 if job == "quiet" else a.mb * len(its) / seconds
        print(f"{speed(job, rate, a.nodes)}, {sum(x.ticks for x in its) / seconds:3.0f} % CPU; "
              f"{count} transactions, p50 {p50:.2f} ms, p99 {p99:.2f} ms = {p99 / percentiles(seen, spans['quiet'])[1]:.2f}x")


if __name__ == "__main__":
    main()

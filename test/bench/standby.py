#!/usr/bin/python3
"""What a standby costs, and how far it lags: test/bench/standby.py [--nodes 3] [--seconds 20] [idle] [load] [index] [roles]

Both sites run on this machine, with a proxy between them that makes a round trip take 50 ms. The primary and its clients have one
half of the cores, and the standby and the proxy have the other.
"""
import argparse
import contextlib
import glob
import os
import statistics
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from systems import PG, cpu_ticks, in_turn, sh, spread_text
from table import Table, number

from cluster import Cluster, query
from server import await_that
from sites import Link, one

ONE_WAY_SECONDS = 0.025
IDLE_SHARDS = 1000
CORES = sorted(os.sched_getaffinity(0))
PRIMARY_CORES, STANDBY_CORES = CORES[:max(len(CORES) // 2, 1)], CORES[len(CORES) // 2:]


@contextlib.contextmanager
def on_cores(cores: list[int]) -> Iterator[None]:
    """The processes that this thread starts meanwhile stay on these cores."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, cores)
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


class Site:
    def __init__(self, stack: contextlib.ExitStack, nodes: int, cores: list[int]) -> None:
        with on_cores(cores):
            self.cluster = stack.enter_context(Cluster(nodes))
        self.link = stack.enter_context(contextlib.closing(Link(self.cluster.port, ONE_WAY_SECONDS)))
        self.connection = f"host=127.0.0.1 port={self.link.port} user=sherd"
        self.conn = self.cluster.connect()

    def cpu_seconds(self) -> float:
        return cpu_ticks([self.cluster.pid(node + 1) for node in range(self.cluster.nodes)]) / os.sysconf("SC_CLK_TCK")


@contextlib.contextmanager
def sites(nodes: int) -> Iterator[tuple[Site, Site]]:
    with contextlib.ExitStack() as stack:
        yield Site(stack, nodes, PRIMARY_CORES), Site(stack, nodes, STANDBY_CORES)


def catch_up(a: Site, b: Site) -> None:
    now = one(a.conn, "SELECT sherd_snapshot()")
    await_that(lambda: (one(b.conn, "SELECT sherd_snapshot()") or 0) >= now, "the standby catches up", 900)


def follow(a: Site, b: Site) -> None:
    query(b.conn, f"CREATE STANDBY '{a.connection}'")
    catch_up(a, b)


def spent(both: tuple[Site, Site], work: Callable[[], object]) -> tuple[float, float, float]:
    """The seconds that the work takes, and the processor time of each site meanwhile."""
    began, before = time.monotonic(), [site.cpu_seconds() for site in both]
    work()
    return time.monotonic() - began, both[0].cpu_seconds() - before[0], both[1].cpu_seconds() - before[1]


@contextlib.contextmanager
def lags(a: Site, b: Site) -> Iterator[list[float]]:
    """The age of what a reader of the standby sees, five times a second."""
    catch_up(a, b)  # The first mark is as old as the first copy has taken.
    seen: list[float] = []
    done = threading.Event()

    def look() -> None:
        with contextlib.closing(b.cluster.connect()) as conn:
            while not done.wait(0.2):
                seen.append(one(conn, "SELECT extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp())::float8"))

    thread = threading.Thread(target=look)
    thread.start()
    try:
        yield seen
    finally:
        done.set()
        thread.join()


def lag_text(seen: list[float]) -> str:
    return f"{number(sorted(seen)[len(seen) // 2])} s in the median, {number(max(seen))} s at most"


def pgbench(a: Site, *options: str, node: int = 1) -> None:
    with on_cores(PRIMARY_CORES):
        sh([f"{PG}/pgbench", "-h", "127.0.0.1", "-p", str(a.cluster.sql_port(node)), "-U", "sherd", *options, "sherd"])


def node_of(a: Site, is_leader: bool) -> int:
    """The node that leads the most shards, or the fewest."""
    leaders = [leader for leader, in query(a.conn, "SELECT leader_node FROM sherd_shards")]
    return (max if is_leader else min)(range(1, a.cluster.nodes + 1), key=leaders.count)


def run_load(both: tuple[Site, Site], is_leader: bool, args: argparse.Namespace) -> tuple[float, float, float, float]:
    """Transactions a second, their 99th percentile in ms, and each site's microseconds of processor time for one."""
    rate = ["-R", str(args.rate)] if args.rate else []
    node = node_of(both[0], is_leader)
    with tempfile.TemporaryDirectory(prefix="sherd-bench-") as logs:
        seconds, *cpu = spent(both, lambda: pgbench(both[0], "-n", "-M", "prepared", "-c", "4", "-T", str(args.seconds), *rate,
                                                    "--max-tries", "10", "-l", "--log-prefix", f"{logs}/log", node=node))
        latencies = []
        for path in glob.glob(f"{logs}/*"):
            with open(path) as log:
                latencies += [int(fields[2]) for fields in map(str.split, log) if fields[2].isdigit()]
    count = len(latencies)
    return count / seconds, sorted(latencies)[count * 99 // 100] / 1000, cpu[0] / count * 1e6, cpu[1] / count * 1e6


def idle(table: Table, args: argparse.Namespace) -> None:
    with sites(args.nodes) as both:
        a, b = both
        query(a.conn, f"CREATE TABLE t (id int PRIMARY KEY) WITH (sharding = 'hash', shards = {IDLE_SHARDS})")
        count = "SELECT count(DISTINCT shard_id) FROM sherd_shards"
        await_that(lambda: one(a.conn, count) >= IDLE_SHARDS or time.sleep(1), "the table has its shards", 900)
        query(a.conn, f"INSERT INTO t SELECT generate_series(1, {IDLE_SHARDS})")
        follow(a, b)
        time.sleep(args.seconds)  # The groups fall asleep.
        seconds, *cpu = spent(both, lambda: time.sleep(args.seconds))
        for name, used in zip(("primary", "standby"), cpu, strict=True):
            table.add(f"idle with {IDLE_SHARDS:,} shards: all nodes of the {name}", f"{number(100 * used / seconds)} % of a core")


def load(table: Table, args: argparse.Namespace) -> None:
    """Compares the primary with a cluster that has no standby, in alternating order."""
    with sites(args.nodes) as both, contextlib.ExitStack() as stack:
        a, b = both
        alone = Site(stack, args.nodes, PRIMARY_CORES)
        for site in a, alone:
            pgbench(site, "-i", "-I", "dtGp", "-s", str(args.scale))
        seconds, *cpu = spent(both, lambda: follow(a, b))
        table.add(f"first copy of {args.scale * 100000:,} rows",
                  f"{number(seconds)} s; processor: primary {number(cpu[0])} s, standby {number(cpu[1])} s")
        for is_leader in True, False:
            runs: dict[Site, list[tuple[float, ...]]] = {a: [], alone: []}
            seen: list[float] = []
            for round_number in range(args.rounds):
                for site in in_turn([a, alone], round_number):
                    with lags(a, b) as some:
                        runs[site].append(run_load((site, b), is_leader, args))
                    seen += some if site is a else []
            where = f"pgbench at a node that {'leads' if is_leader else 'does not lead'}"
            for i, name in enumerate(["transactions a second", "99th percentile in ms", "the primary's processor time for one, in µs"]):
                ours, others = ([run[i] for run in runs[site]] for site in (a, alone))
                table.add(f"{where}: {name}", f"{number(statistics.median(ours))}; against no standby: {spread_text(ours, others)}")
            table.add(f"{where}: the standby's processor time for one, in µs", number(statistics.median(x[3] for x in runs[a])))
            table.add(f"{where}: lag", lag_text(seen))


def index(table: Table, args: argparse.Namespace) -> None:
    with sites(args.nodes) as (a, b):
        pgbench(a, "-i", "-I", "dtGp", "-s", str(args.scale))
        follow(a, b)
        with lags(a, b) as seen:
            build = spent((a, b), lambda: query(a.conn, "CREATE INDEX ON pgbench_accounts (bid, abalance)"))
            rest = spent((a, b), lambda: catch_up(a, b))
        table.add("CREATE INDEX", f"{number(build[0])} s; processor: primary {number(build[1] + rest[1])} s, "
                                  f"standby {number(build[2] + rest[2])} s")
        table.add(f"lag beside CREATE INDEX on {args.scale * 100000:,} rows", lag_text(seen))


def roles(table: Table, args: argparse.Namespace) -> None:
    with sites(args.nodes) as both:
        a, b = both
        pgbench(a, "-i", "-I", "dtGp", "-s", "1")
        follow(a, b)
        write = "UPDATE pgbench_branches SET bbalance = bbalance + 1"
        query(a.conn, write)
        seconds, _, _ = spent(both, lambda: (query(b.conn, f"ALTER STANDBY SWITCHOVER '{b.connection}'"), query(b.conn, write)))
        table.add("switchover, with the rejoin and a first write", f"{number(seconds)} s")
        a.conn = a.cluster.connect()
        catch_up(b, a)
        b.link.cut()
        seconds, _, _ = spent(both, lambda: (query(a.conn, "ALTER STANDBY PROMOTE WITH (accept_loss = true)"), query(a.conn, write)))
        table.add("promotion after a loss, from the command to the first write", f"{number(seconds)} s")


def main() -> None:
    parts = {part.__name__: part for part in (idle, load, index, roles)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=3, help="of each site")
    parser.add_argument("--seconds", type=int, default=20)
    parser.add_argument("--scale", type=int, default=10, help="of pgbench")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--rate", type=int, help="transactions a second; by default as many as the primary takes")
    parser.add_argument("parts", nargs="*", metavar="|".join(parts))
    args = parser.parse_args()
    os.sched_setaffinity(0, STANDBY_CORES)
    table = Table("", "measured")
    for name in args.parts or parts:
        parts[name](table, args)


if __name__ == "__main__":
    main()

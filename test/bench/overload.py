#!/usr/bin/python3
"""Completed transactions when far more are offered than a node can serve. Run it on a quiet machine.

    test/bench/overload.py new=build/release/bin old=/opt/sherd-0.8.0/bin

Three nodes with one loop each run on this machine, and all clients connect to one that does not lead the rows. A load runs with few
clients, which gives its peak, and then twice with many, which have a statement_timeout. At first they offer five times the peak, and
then each sends its next statement as soon as one has ended.
"""
import argparse
import asyncio
import collections
import itertools
import math
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Iterable

import asyncpg
from table import Table, number

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))

from cluster import BIN, Cluster, query  # noqa: E402
from server import metric  # noqa: E402

REPORT = "SELECT count(DISTINCT md5(v || $1::int)) FROM t"
LOADS = {"reports": [REPORT], "transactions": ["BEGIN", "UPDATE own SET n = n + 1 WHERE id = $1", REPORT, "COMMIT"],
         "scans in the shard": ["SELECT sum(length(md5(v || $1::int))) FROM t"],
         "long reports": ["SELECT count(*) FROM t, generate_series(1, 25) i WHERE md5(v || i + $1) = ''"]}
FEW, MANY, TIMEOUT_MS, FACTOR = 4, 600, 1000, 5
COLUMNS = (f"completed a second, {FEW} clients", f"at {FACTOR} times that load", f"{MANY} clients without a pause", "timeouts", "refusals",
           "other errors", "elections", "operator's longest wait, s", "peak MB")


async def client(db: asyncpg.Connection, index: int, statements: list[str], times: Iterable[float], end: float,
                 counts: collections.Counter[str]) -> None:
    """Begins a transaction at each of the times, or at once if that time has passed."""
    for due in times:
        if max(due, time.monotonic()) >= end:
            return
        if due > time.monotonic():
            await asyncio.sleep(due - time.monotonic())
        try:
            for sql in statements:
                await db.execute(sql, *[index] * ("$1" in sql))
            counts["done"] += time.monotonic() < end
        except asyncpg.PostgresError as e:
            counts[e.sqlstate] += 1
            if db.is_in_transaction():
                await db.execute("ROLLBACK")


async def operator(port: int, end: float) -> float:
    """The longest time that a superuser needs to log in and list the sessions."""
    longest = 0.0
    while time.monotonic() < end:
        begin = time.monotonic()
        db = await asyncpg.connect(host="127.0.0.1", port=port, user="sherd", database="sherd")
        await db.fetch("SELECT count(*) FROM pg_stat_activity")
        await db.close()
        longest = max(longest, time.monotonic() - begin)
        await asyncio.sleep(0.5)
    return longest


async def offer(port: int, statements: list[str], count: int, seconds: float,
                rate: float = math.inf) -> tuple[collections.Counter[str], float]:
    sessions = [await asyncpg.connect(host="127.0.0.1", port=port, user="app", database="sherd") for _ in range(count)]
    counts: collections.Counter[str] = collections.Counter()
    end = time.monotonic() + seconds
    watching = asyncio.create_task(operator(port, end))
    await asyncio.gather(*(client(db, i, statements, itertools.count(end - seconds + i / rate, count / rate), end, counts)
                           for i, db in enumerate(sessions)))
    for db in sessions:
        await db.close()
    return counts, await watching


def measure(binaries: str, loads: list[str], seconds: float) -> dict[str, list[float]]:
    """Returns the figures of COLUMNS for each load."""
    figures: dict[str, list[float]] = {}
    with Cluster(binaries=binaries) as c:
        query(c.connect(), f"""CREATE ROLE app LOGIN; ALTER ROLE app SET statement_timeout = {TIMEOUT_MS};
            CREATE TABLE t AS SELECT i::text AS v FROM generate_series(1, 20000) i; CREATE TABLE own (id int PRIMARY KEY, n int);
            INSERT INTO own SELECT generate_series(0, {MANY}), 0; GRANT ALL ON t, own TO app; ANALYZE""")

        def elections() -> float:
            return float(sum(metric(c.sql_port(node) + 3, "sherd_raft_elections_won_total") for node in (1, 2, 3)))

        node = c.shard_leader() % 3 + 1
        for name in loads:
            statements = LOADS[name]
            peak, _ = asyncio.run(offer(c.sql_port(node), statements, FEW, seconds))
            before = elections()
            paced, _ = asyncio.run(offer(c.sql_port(node), statements, MANY, seconds, FACTOR * max(peak["done"], 1) / seconds))
            counts, operator_s = asyncio.run(offer(c.sql_port(node), statements, MANY, seconds))
            with open(f"/proc/{c.pid(node)}/status") as status:
                peak_mb = next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) / 1024
            others = counts.total() - counts["done"] - counts["57014"] - counts["53000"]
            figures[name] = [*(found["done"] / seconds for found in (peak, paced, counts)), counts["57014"], counts["53000"], others,
                             elections() - before, operator_s, peak_mb]
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", nargs="*", default=[f"sherd={BIN}"], metavar="NAME=FOLDER", help="folders with sherd and sherdd")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=6)
    parser.add_argument("--without", action="append", default=[], choices=LOADS, help="leaves out a load")
    a = parser.parse_args()
    loads = [name for name in LOADS if name not in a.without]
    builds = [text.split("=", 1) for text in a.builds]
    os.environ.update(SHERD_LOOPS="1", SHERDD_CLUSTER_FOLLOW_AFTER="0s")
    rounds = collections.defaultdict(list)
    for turn in range(a.rounds):
        for label, folder in builds[::-1] if turn % 2 else builds:
            rounds[label].append(measure(os.path.abspath(folder), loads, a.seconds))
    table = Table("load", *COLUMNS)
    for name, (label, found) in itertools.product(loads, rounds.items()):
        medians = [statistics.median(column) for column in zip(*(figures[name] for figures in found))]
        table.add(f"{name}, {label}" if len(builds) > 1 else name, *map(number, medians))


if __name__ == "__main__":
    main()

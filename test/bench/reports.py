#!/usr/bin/python3
"""Reports on one node beside DuckDB, with and without the column cache. Run it on a quiet machine.

    micromamba create -p /tmp/duckdb -c conda-forge duckdb-cli
    PATH=$PATH:/tmp/duckdb/bin test/bench/reports.py tpch logs --scale 0.3

A WORKLOAD is tpch, logs, or a folder. That has schema.sql, queries.sql with a line "-- NAME" before each query, and for each table
TABLE.csv, with bars between the values, no header, and one line for each row. It may have indexes.sql, with a statement on
each line. Only sherd gets these indexes.

The parts are:
  steady    from the second run on, in turn with DuckDB and with the cache off
  indexes   the queries whose plan the secondary indexes change, against their plans without them
  writers   from the second run on, while 1 % of the rows change in a minute; the writer pauses for DuckDB's runs
  first     each query's first run after a restart, against a run with the cache off
  pgbench   its rate with its tables cached, and without

The exit status is 1 if a query fails, if the cache is not used or changes a result, or if DuckDB returns another number of rows.
"""
import argparse
import collections
import contextlib
import itertools
import math
import os
import pathlib
import shutil
import statistics
import sys
import tempfile
from collections.abc import Callable

from reports_rig import DuckDB, QueryFailed, Run, Sherd, Workload, Writer
from systems import await_quiet, in_turn, repetitions, run, sh, spread_text
from table import Table, number

PARTS = ("steady", "indexes", "writers", "first", "pgbench")
CHANGED_A_MINUTE = 0.01
PGBENCH_REPORTS = ["SELECT bid, sum(abalance), max(aid) FROM pgbench_accounts GROUP BY 1",
                   "SELECT bid, sum(tbalance), max(tid) FROM pgbench_tellers GROUP BY 1",
                   "SELECT sum(bbalance), max(bid) FROM pgbench_branches"]
Medians = dict[str, Run]  # by query


def median_run(runs: list[Run]) -> Run:
    return Run(statistics.median(r.seconds for r in runs), statistics.median(r.cpu for r in runs), [])


class Bench:
    def __init__(self, stack: contextlib.ExitStack, workload: Workload, options: argparse.Namespace, summary: list) -> None:
        self.stack, self.workload, self.options, self.summary = stack, workload, options, summary
        self.duckdb = DuckDB(stack, workload, options.duckdb)
        self.sherd = Sherd(stack, workload.home / "sherd", workload.load, options.timeout)
        self.queries = {name: sql for name, sql in workload.queries.items() if not options.only or name in options.only}
        self.results: dict[str, list] = {}
        self.problems: list[str] = []
        for name, sql in list(self.queries.items()):
            try:
                count, self.results[name] = len(self.duckdb.run(sql).rows), self.sherd.run(sql, "off").rows
            except QueryFailed as error:
                self.problems.append(f"{name} is left out. {error}")
                del self.queries[name]
                continue
            if count != len(self.results[name]):
                self.problems.append(f"{name} has {len(self.results[name])} rows, and {count} in DuckDB")

    def cached(self, name: str) -> Run:
        done = self.sherd.run(self.queries[name])
        if done.rows != self.results[name]:
            self.problems.append(f"{name} has another result with the cache")
        return done

    def in_duckdb(self, name: str) -> Run:
        return self.duckdb.run(self.queries[name])

    def uncached(self, name: str) -> Run:
        return self.sherd.run(self.queries[name], "off")

    def rounds(self, *systems: Callable[[str], Run], only: list[str] | None = None) -> list[Medians]:
        """Each round repeats all queries for --seconds, and the systems take turns at each query."""
        names, counter, medians = only or self.queries, itertools.count(), collections.defaultdict(list)
        for _ in range(self.options.rounds):
            runs = collections.defaultdict(list)
            for turn in repetitions(self.options.seconds, counter):
                for name, system in itertools.product(names, in_turn(systems, turn)):
                    runs[system, name].append(system(name))
            for key, done in runs.items():
                medians[key].append(median_run(done))
        return [{name: median_run(medians[system, name]) for name in names} for system in systems]

    def show(self, title: str, columns: dict[str, Medians]) -> None:
        print(f"\n{self.workload.name}, {title}: milliseconds, and in brackets those of CPU")
        print(" " * 18 + "".join(f"{column:>22}" for column in columns))
        for name in columns["sherd"]:
            print(f"{name:18}" + "".join(f"{f'{m[name].seconds * 1e3:.1f} ({m[name].cpu * 1e3:.1f})':>22}" for m in columns.values()))
        print(f"The cache ends with {self.sherd.cached('keys'):,} keys and {self.sherd.cached('changed_keys'):,} changed ones in "
              f"{self.sherd.cached('bytes') / 2**20:.1f} MB.", flush=True)

    def compare(self, what: str, ours: Medians, base: Medians) -> None:
        ratios = {name: ours[name].seconds / base[name].seconds for name in ours}
        slowest = max(ratios, key=ratios.__getitem__)
        cpu = statistics.geometric_mean(ours[name].cpu / base[name].cpu for name in ours)
        self.summary.append((self.workload.name, what, f"**{statistics.geometric_mean(ratios.values()):.2f}**",
                             f"{ratios[slowest]:.1f} ({slowest})", f"{cpu:.2f}"))

    def steady(self) -> None:
        for name in self.queries:
            self.cached(name)
        duckdb, cached, uncached = self.rounds(self.in_duckdb, self.cached, self.uncached)
        self.show("from the second run on", {f"DuckDB {self.duckdb.version}": duckdb, "sherd": cached, "cache off": uncached})
        if self.sherd.cached("keys_served") == 0:
            self.problems.append("the cache has served no key")
        self.compare("from the second run on, against DuckDB", cached, duckdb)
        self.compare("with the cache off, against DuckDB", uncached, duckdb)

    def indexes(self) -> None:
        """Both plans are given as outlines, so that they take equally long to plan."""
        plain = self.sherd.outlines_without_indexes(self.queries)
        chosen = {name: self.sherd.outline(sql) for name, sql in self.queries.items()}
        changed = [name for name in self.queries if chosen[name] != plain[name]]
        if not changed:
            print(f"\n{self.workload.name}: no secondary index changes a plan.")
            return
        plans = (lambda name: self.sherd.run_outlined(self.queries[name], plain[name]),
                 lambda name: self.sherd.run_outlined(self.queries[name], chosen[name]))
        self.rounds(*plans, only=changed)  # fills the cache for both
        without, indexed = self.rounds(*plans, only=changed)
        self.show("plans that the indexes change", {"without indexes": without, "sherd": indexed})
        self.compare(f"the {len(changed)} plans that indexes change, against those without", indexed, without)

    def writers(self) -> None:
        """The rows that earlier minutes would have changed are changed at once."""
        for name in self.queries:
            self.cached(name)
        writer = Writer(self.stack, self.sherd, self.workload.tables, CHANGED_A_MINUTE, self.options.minutes * CHANGED_A_MINUTE)
        await_quiet([self.sherd])

        def beside_writer(name: str) -> Run:
            with writer.running():
                return self.cached(name)

        duckdb, cached = self.rounds(self.in_duckdb, beside_writer)
        self.show("beside a writer", {"DuckDB": duckdb, "sherd": cached})
        print(f"The writer has changed {writer.count / writer.seconds:.0f} rows a second, of {writer.rate:.0f} that were due.")
        self.compare("beside a writer, against DuckDB without one", cached, duckdb)

    def first(self) -> None:
        """One run each, after another that has warmed the block cache and the plan cache."""
        uncached, cached = {}, {}
        for name in self.queries:
            self.sherd.start_anew()
            self.uncached(name)
            uncached[name], cached[name] = self.uncached(name), self.cached(name)
        self.show("first runs", {"cache off": uncached, "sherd": cached})
        self.compare("a first run, against the cache off", cached, uncached)


def pgbench(options: argparse.Namespace, summary: list) -> list[str]:
    """The same reports precede each measurement, with or without the cache."""
    runs: dict[str, list[dict]] = {"always": [], "off": []}
    problems, scale = [], math.ceil(options.scale * 30)
    with contextlib.ExitStack() as stack:
        sherd = Sherd(stack, options.keep / f"pgbench-{scale}",
                      lambda new: sh(["pgbench", "-i", "-q", "-s", str(scale)], env={**os.environ, **new.env()}), options.timeout)
        for turn in range(options.rounds):
            for mode in in_turn(list(runs), turn):
                sherd.start_anew()
                for sql in PGBENCH_REPORTS:
                    sherd.run(sql, mode)
                done = run(sherd, ["-M", "prepared", "-c", "8"], options.seconds)
                runs[mode].append(done)
                keys = sherd.cached("keys")
                print(f"pgbench: {number(done['tps'])} tps, {done['cpu']:.0f} µs of CPU each, {keys:,} keys cached at the end", flush=True)
                if (keys > 0) != (mode == "always"):
                    problems.append(f"pgbench ends with {keys} cached keys after reports with sherd.column_cache = {mode}")
    rates, cpus = ([[done[figure] for done in runs[mode]] for mode in runs] for figure in ("tps", "cpu"))
    summary.append(("pgbench", "its rate with its tables cached, against that without", spread_text(*rates), "",
                    f"{statistics.median(a / b for a, b in zip(*cpus)):.2f}"))
    return problems


def measure(options: argparse.Namespace) -> int:
    summary: list = []
    problems = []
    for name in options.workloads:
        with contextlib.ExitStack() as stack:
            bench = Bench(stack, Workload(name, options.scale, options.keep), options, summary)
            for part in "steady", "indexes", "writers", "first":
                if part in options.parts and bench.queries:
                    getattr(bench, part)()
            problems += [f"{bench.workload.name}: {problem}" for problem in dict.fromkeys(bench.problems)]
    if "pgbench" in options.parts:
        problems += pgbench(options, summary)
    table = Table("workload", "measurement", "ratio", "slowest query", "ratio of CPU")
    for cells in summary:
        table.add(*cells)
    print(*problems, sep="\n", file=sys.stderr)
    return int(bool(problems))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("workloads", nargs="*", metavar="WORKLOAD")
    parser.add_argument("--scale", type=float, default=0.3, help="of tpch and logs; pgbench's is 30 times as much")
    parser.add_argument("--parts", type=lambda text: text.split(","), default=PARTS, metavar=",".join(PARTS))
    parser.add_argument("--only", type=lambda text: text.split(","), metavar="QUERY,...")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=2, help="of each round of queries, and of each run of pgbench")
    parser.add_argument("--minutes", type=float, default=3, help="that the writer is taken to have run before")
    parser.add_argument("--timeout", type=int, default=60, help="seconds after which a query is left out")
    parser.add_argument("--keep", type=pathlib.Path, metavar="FOLDER", help="keeps the loaded databases there, for later runs")
    parser.add_argument("--duckdb", default="duckdb", metavar="PROGRAM")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"there is no part {', '.join(sorted(unknown))}")
    if options.workloads and not shutil.which(options.duckdb):
        parser.error(f"there is no program {options.duckdb}; --help says how to get it")
    with tempfile.TemporaryDirectory() as scratch:
        options.keep = (options.keep or pathlib.Path(scratch)).resolve()
        return measure(options)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""Statements that read or write many rows by scattered keys, on three nodes of sherd beside PostgreSQL with two synchronous standbys.

The tables (sql/scattered_schema.sql) have random keys and several indexes, and one has eight shards. A round repeats one case on both
systems in turn, and their results must be equal. Cases that write undo their changes, which is not timed.
Needs root. SHERD_BIN names the directory of the release binaries.
"""
import argparse
import contextlib
import itertools
import statistics
import sys

import statements
from systems import await_quiet, repetitions, spread_text
from table import Table, number

GROUPS = {"reads": "scattered_reads.sql", "deletes": "scattered_deletes.sql", "indexes": "scattered_indexes.sql"}


def measure(case, systems, cursors, sizes, options):
    """Returns, for each cursor, the median milliseconds of each round."""
    def settle():  # One system's background work must not slow down the other.
        if case.group != "reads":
            await_quiet(systems, 3)

    def run():
        return statements.run_once(case, *cursors, lambda rng: {**sizes, "percent": rng.randint(0, 95)}, settle)

    await_quiet(systems, 15)
    run()  # It warms the caches, and lets VACUUM remove what earlier cases have left.
    rounds = [[run() for _ in repetitions(options.seconds, itertools.count())] for _ in range(options.rounds)]
    if case.problem:
        sys.exit(f"{case.name}: {case.problem}")
    return [[statistics.median(took[cursor] for took in runs) * 1e3 for runs in rounds] for cursor in cursors]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="small tables: only shows that it works")
    parser.add_argument("--only", default="", help="parts of the names of groups or cases, separated by commas")
    parser.add_argument("--without", nargs="+", default=[], metavar="TEXT", help="leaves out the cases with this in their names")
    parser.add_argument("--other-node", action="store_true", help="connect to a node that does not lead")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=2, help="of each round of a case")
    parser.add_argument("--servers", help="SHERD_PORT,POSTGRES_PORT: use running servers; their databases `bench` are replaced")
    parser.add_argument("--loaded", action="store_true", help="with --servers: keep the tables of the last run")
    options = parser.parse_args()
    sizes = {"unit": 100 if options.quick else 10000, "start": "timestamptz '2025-01-01 00:00+00'", "minute": "interval '1 minute'"}
    with contextlib.ExitStack() as stack:
        postgres, sherd = systems = statements.start_systems(stack, options)
        for system in () if options.loaded else systems:
            statements.load(system, ["scattered_schema.sql"], sizes)
        cursors = [statements.open_cursor(stack, system) for system in (postgres, sherd.at(int(options.other_node)))]
        table = Table("statement", "PostgreSQL, ms", "sherd, ms", "ratio", "runs")
        for case in statements.select_cases(GROUPS, options.only):
            if not any(text in case.name for text in options.without):
                theirs, ours = measure(case, systems, cursors, sizes, options)
                table.add(case.name, *(number(statistics.median(ms)) for ms in (theirs, ours)), spread_text(ours, theirs), case.runs - 1)


if __name__ == "__main__":
    main()

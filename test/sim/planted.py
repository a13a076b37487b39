#!/usr/bin/python3
"""Proves that a simulator notices what it is for: with each bug of its table planted, a seed must fail a check or an assertion.

The table of a simulator is NAME_bugs.txt beside this file. The seed that is known to find a bug is replayed. A change to the code can
change what a seed does, and then the seeds from 1 to the row's limit are searched. A run that only gets stuck does not count.
"""
import argparse
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile

RARE = "rare"


def first_failing_seed(simulator, options, first, count):
    """The seed, or None, and the simulator's last line."""
    with tempfile.TemporaryDirectory() as scratch:  # Failed runs leave their backups there.
        done = subprocess.run([simulator, "--seed", str(first), "--seeds", str(count), *options, "--expect-failure"],
                              capture_output=True, text=True, errors="replace", env={**os.environ, "TMPDIR": scratch})
    last = (done.stdout.splitlines() or [done.stderr.strip()])[-1]
    return int(re.match(r"caught by seed (\d+)", last)[1]) if done.returncode == 0 else None, last


def check_row(args, row):
    """The row with the seed that finds its bug today, or None."""
    known, limit, *options = row.split()
    if (known == RARE and not args.search) or not re.search(args.only, row):
        return row
    seed = None
    if known != RARE and not args.search:
        seed, last = first_failing_seed(args.simulator, options, known, 1)
    if seed is None:
        seed, last = first_failing_seed(args.simulator, options, 1, limit)
    print(f"{' '.join(options)}: {last if seed else f'NOT noticed in {limit} seeds: {last}'}", flush=True)
    return seed and f"{RARE if known == RARE else seed:<5} {limit:<6} {' '.join(options)}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("simulator", help="the path of sherd_sim or raft_sim")
    parser.add_argument("--search", action="store_true", help="search for every bug, also for the rare ones")
    parser.add_argument("--update", action="store_true", help="write the seeds that were found into the table")
    parser.add_argument("--only", default="", metavar="PATTERN", help="take only the rows that match")
    parser.add_argument("--jobs", type=int, default=1)
    args = parser.parse_args()
    table = pathlib.Path(__file__).with_name(f"{os.path.basename(args.simulator)}_bugs.txt")
    lines = table.read_text().splitlines()
    with concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        results = list(pool.map(lambda line: check_row(args, line) if line[:1].isalnum() else line, lines))
    changed = sum(new is not None and new.split()[:1] != old.split()[:1] for new, old in zip(results, lines))
    if args.update:
        table.write_text("".join(f"{new or old}\n" for new, old in zip(results, lines)))
    elif changed:
        print(f"{changed} bugs were found by other seeds than the table's. Run this with --update to spare the search.")
    return 1 if None in results else 0


if __name__ == "__main__":
    sys.exit(main())

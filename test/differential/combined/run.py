#!/usr/bin/python3
"""Random scripts that combine features, on PostgreSQL 15 and on sherd. README.md explains them.

  run.py --statements 200000 --jobs 3     cases from seed 1 on, until so many statements have been compared
  run.py --seed 17 --cases 1 --verbose    one case, printed whole
"""
import argparse
import collections
import concurrent.futures
import os
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.dirname(HERE), os.path.join(HERE, "..", "..", "integration")]

from backups import restore_differences  # noqa: E402
from case import FEATURES, LENGTH, SEPARATE_FEATURES, STORED_CODE, Case  # noqa: E402
from cluster import Cluster  # noqa: E402
from excuses import TOOLS, excuse  # noqa: E402
from judge import CHECK, Judge  # noqa: E402
from player import Player  # noqa: E402
from postgres import Postgres, programs, report_difference  # noqa: E402
from reducer import Reducer, script  # noqa: E402
from wire import Lost  # noqa: E402

ALL_FEATURES = [*FEATURES, *SEPARATE_FEATURES]
SHORTCUTS = ("fast_writes", "inline_functions")  # settings that must not change any result
CASES_OF_A_SERVER = 60  # the shards of dropped tables stay, so a server slows down
CASES_OF_A_BACKUP = 8
POSTGRES = ["jit = off", "max_parallel_workers_per_gather = 0", "autovacuum = off", "deadlock_timeout = 50ms", "synchronous_commit = off",
            "full_page_writes = off", "wal_level = minimal", "max_wal_senders = 0", "max_wal_size = 64MB", "shared_buffers = 32MB"]


def run_case(judge, seed, options, counts):
    case = Case(seed, judge.postgres, options.features, [*options.without, *(STORED_CODE if judge.is_old else ())])
    steps, right = case.generate()
    if options.verbose:
        print(f"-- seed {seed}: {' '.join(sorted(case.features))}")
        for step, answer in zip(steps, right.answers):
            print(*script([step], None, ()), f"--   session {step.session}: {str(answer)[:200]}", sep="\n")
    modes = [[]] if judge.is_old else [[f"SET sherd.{name} = {mode}" for name in SHORTCUTS] for mode in options.fast_writes.split(",")]
    compared = 0
    for settings in modes:
        difference = judge.first_difference(steps, right, settings)
        compared = max(compared, len(judge.sherd.outcome.answers))
        if difference is None:
            continue
        reason = excuse(judge, steps, difference)
        if reason and not (options.explain and options.explain in reason):
            counts["ended early", reason] += settings is modes[0]
            if options.verbose:
                print(f"-- ended at step {difference.at}, {steps[difference.at].sql}: {reason}\n{difference.text}")
            continue
        is_new = counts["different", difference.kind] < options.examples
        counts["different", difference.kind] += 1
        lines = [f"-- at {str(steps[difference.at].sql)[:150]}", *(f"--   {line[:300]}" for line in difference.text.splitlines())]
        if is_new and options.reduce > 0:
            lines = Reducer(judge, steps, difference, settings, options.reduce).reduce()
        report = "\n".join([f"\n-- seed {seed}: {difference.kind}", *lines])
        counts["failures"] += report_difference(report, difference.ours, is_defect=difference.kind == CHECK)
        break
    played = [(s, a) for s, a in zip(steps[:compared], right.answers) if not s.is_probe]
    counts.update(cases=1, statements=len(played), errors=sum(a.error is not None for _, a in played),
                  waits=sum(n < compared for n in right.resumed))


def run_cases(seeds, options):
    """On servers of their own. If sherd is lost, the remaining cases get a new one."""
    counts, seeds = collections.Counter(), list(seeds)
    while seeds and time.monotonic() < options.deadline:
        seed = None
        try:
            with Postgres(POSTGRES, options.major) as pg, Cluster(options.nodes, postgres=options.major) as sherd:
                judge = Judge(Player(pg.port, False), Player(sherd.sql_port(options.nodes), True))
                judge.postgres.control.must(TOOLS)
                while seeds and time.monotonic() < options.deadline:
                    seed = seeds.pop(0)
                    run_case(judge, seed, options, counts)
                    if seed % CASES_OF_A_BACKUP == 0 and not judge.is_old and (lines := restore_differences(judge.sherd, sherd.dir)):
                        print(f"\n-- seed {seed}: a restored backup differs", *lines[:20], sep="\n", flush=True)
                        counts.update(["failures", ("different", "a restored backup")])
                    judge.sherd.drop_schemas()
        except (Lost, OSError, RuntimeError) as e:
            if seed is None:
                raise
            print(f"\n-- seed {seed}: {e!r}", flush=True)
            counts.update(["failures", ("different", "a server is lost, hangs or cannot drop the schemas")])
    return counts


def features(text):
    if not set(text.split(",")) <= set(ALL_FEATURES):
        raise argparse.ArgumentTypeError(f"the features are: {', '.join(ALL_FEATURES)}")
    return text.split(",")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1, help="of the first case")
    parser.add_argument("--statements", type=int, default=5000, help="not counting the reads that only serve the comparison")
    parser.add_argument("--cases", type=int, help="instead of --statements")
    parser.add_argument("--seconds", type=float, default=float("inf"), help="begin no case after this time")
    parser.add_argument("--jobs", type=int, default=1, help="pairs of servers at a time")
    parser.add_argument("--nodes", type=int, default=1, help="of sherd; the sessions connect to the last one")
    parser.add_argument("--features", type=features, default=[], help=f"these in every case, with commas: {' '.join(ALL_FEATURES)}")
    parser.add_argument("--without", type=features, default=[], metavar="FEATURES", help="these in no case")
    parser.add_argument("--fast-writes", choices=("on,off", "on", "off"), default="on,off", help="sherd runs each case with these")
    parser.add_argument("--reduce", type=float, default=60, metavar="SECONDS", help="the time for reducing one difference")
    parser.add_argument("--examples", type=int, default=1, help="how many differences of a kind each pair of servers reduces")
    parser.add_argument("--explain", metavar="TEXT", help="also reduce the cases that end early for a reason with this text")
    parser.add_argument("--verbose", action="store_true", help="print each script with PostgreSQL's answers")
    parser.add_argument("--major", type=int, choices=(15, 17), default=15, help="the version of PostgreSQL, which sherd then speaks as")
    options = parser.parse_args()
    programs(options.major)  # Without them the test ends here.
    os.environ.setdefault("SHERD_ELECTION_MS", "5000")  # an election would cause a 40001
    if "TMPDIR" not in os.environ and os.access("/dev/shm", os.W_OK):  # waiting for a disk would take most of the time
        tempfile.tempdir = "/dev/shm"
    begin, counts, seed = time.monotonic(), collections.Counter(), options.seed
    options.deadline = begin + options.seconds
    with concurrent.futures.ProcessPoolExecutor(options.jobs) as pool:
        while (cases := options.cases or -((counts["statements"] - options.statements) // LENGTH)) > 0:
            size = min(CASES_OF_A_SERVER, -(-cases // options.jobs))
            parts = [range(first, min(first + size, seed + cases)) for first in range(seed, seed + cases, size)]
            for found in pool.map(run_cases, parts, [options] * len(parts)):
                counts.update(found)
            seed += cases
            if options.cases or counts["failures"] or time.monotonic() > options.deadline:
                break
    print(f"\n{counts['cases']} cases, {counts['statements']} statements, of which {counts['errors']} fail and "
          f"{counts['waits']} wait in PostgreSQL; {counts['failures']} failures; {time.monotonic() - begin:.0f} s")
    for (title, text), count in sorted((key, n) for key, n in counts.items() if isinstance(key, tuple) and n):
        print(f"{title:12} {count:5} {text}")
    return int(counts["failures"] > 0)


if __name__ == "__main__":
    sys.exit(main())

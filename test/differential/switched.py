#!/usr/bin/python3
"""Runs existing tests under the switches of test/integration/switches.py. Each must pass as it does without them.

  switched.py                                     every test under each switch
  switched.py --sample 8 --seed 1                 eight runs, each of a random test under three random switches
  switched.py --switches pushdown+plan_cache plpgsql triggers
"""
import argparse
import concurrent.futures
import os
import random
import subprocess
import sys
import time

TEST = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(TEST, "integration"))

import switches  # noqa: E402

SKIPPED = 77
# The cases that are left out count calls or look at plans, which a switch is meant to change.
TESTS = {
    "queries": "integration/run test_queries_beside_pg",
    "writes": "integration/run test_writes scripts random",
    "plpgsql": "integration/run test_plpgsql_beside_pg",
    "routines": "integration/run test_routines_beside_pg",
    "triggers": "integration/run test_triggers scripts",
    "django": "apps/app_django.py --nodes 1",
    "sqlalchemy": "apps/app_sqlalchemy.py --nodes 1 sqlalchemy",
    "tools": "apps/app_tools.py --nodes 1 everything",
    **{suite: f"sql/suites.py --suite {suite}" for suite in ("crdb", "engines", "postgres", "sqlite")},
}


def run(name, combinations):
    """Returns whether the test has passed. A suite takes all combinations at once, since it first runs without any."""
    program, *arguments = TESTS[name].split()
    environment = dict(os.environ)
    if is_suite(name):
        arguments += ["--switches", ",".join(combinations)]
    else:
        environment["SHERD_SWITCHES"], = combinations
    begin = time.monotonic()
    done = subprocess.run([os.path.join(TEST, program), *arguments], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace")
    verdict = {0: "ok", SKIPPED: "skipped"}.get(done.returncode, "FAILED")
    print(f"{verdict:8}{name} under {', '.join(combinations)} ({time.monotonic() - begin:.0f} s)",
          *[done.stdout[-20000:]] * (verdict == "FAILED"), sep="\n", flush=True)
    return verdict != "FAILED"


def is_suite(name):
    return TESTS[name].startswith("sql/")


def sample(names, combinations, count, seed):
    """The tests and the switches take turns in a random order, so a small sample has all of them."""
    rng = random.Random(seed)

    def turns(things):
        while True:
            yield from rng.sample(things, len(things))

    tests, drawn = turns(names), turns(combinations)
    return [(next(tests), ["+".join(sorted({next(drawn) for _ in range(3)}))]) for _ in range(count)]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--switches", type=switches.combinations, default="each", help=f"with commas: {' '.join(switches.SWITCHES)}")
    parser.add_argument("--sample", type=int, help="only so many runs")
    parser.add_argument("--seed", type=int, default=1, help="of the sample")
    parser.add_argument("--jobs", type=int, default=1, help="runs at a time")
    parser.add_argument("tests", nargs="*", help=" ".join(TESTS))
    options = parser.parse_args()
    names = options.tests or list(TESTS)
    if unknown := set(names) - set(TESTS):
        parser.error(f"there is no test {', '.join(unknown)}")
    if options.sample:
        runs = sample(names, options.switches, options.sample, options.seed)
    else:
        runs = [(name, part) for name in names for part in ([options.switches] if is_suite(name) else [[s] for s in options.switches])]
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        passed = list(pool.map(lambda arguments: run(*arguments), runs))
    print(f"{sum(passed)} of {len(passed)} runs passed")
    return int(not all(passed))


if __name__ == "__main__":
    sys.exit(main())

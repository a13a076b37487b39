#!/usr/bin/python3
"""Runs the whole suites of recorded statements in ../shared/sqltest on one node. Each must agree with PostgreSQL 15's answers
in as many statements as least.json says. Without ../shared there is nothing to run (exit code 77).

  suites.py [--suite crdb,engines] [--raise] [--show N]

--raise writes what passes now into least.json; the figures there never fall.
"""
import argparse
import json
import os
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "integration"))
from cluster import Cluster  # noqa: E402

RUNNER = os.path.join(HERE, "..", "..", "..", "shared", "sqltest", "run.py")
LEAST = os.path.join(HERE, "least.json")


def main():
    ap = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    ap.add_argument("--suite", default="crdb,engines,postgres,sqlite")
    ap.add_argument("--raise", action="store_true", dest="is_raised")
    ap.add_argument("--show", default="10")
    options = ap.parse_args()
    if not os.path.exists(RUNNER):
        print("skipped: this clone has no ../shared/sqltest")
        return 77
    with open(LEAST) as f:
        least = json.load(f)
    with Cluster(1) as c, tempfile.NamedTemporaryFile("r") as out:
        r = subprocess.run([RUNNER, "--port", str(c.port), "--suite", options.suite, "--show", options.show, "--json", out.name,
                            "--statement-timeout", "60"])
        found = json.load(out) if os.path.getsize(out.name) else {}
    bad = r.returncode != 0
    for name in options.suite.split(","):
        passed, floor = found.get(name, {}).get("passed", 0), least.get(name, 0)
        if passed < floor:
            print(f"{name}: {passed} statements agree, fewer than the {floor} of least.json")
            bad = True
        elif passed > floor:
            print(f"{name}: {passed} statements agree, {passed - floor} more than least.json asks for (--raise notes it)")
            least[name] = passed
    if options.is_raised and not bad:
        with open(LEAST, "w") as f:
            json.dump(least, f, indent=1, sort_keys=True)
            f.write("\n")
    return int(bad)


if __name__ == "__main__":
    sys.exit(main())

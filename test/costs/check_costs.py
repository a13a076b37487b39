#!/usr/bin/python3
"""Checks that each test of CI has its cost in costs.txt, and that the costs fit into the budget (README.md here).

  check_costs.py BUILD             checks
  check_costs.py BUILD --update    first takes the costs of the tests that have passed in this build folder into the table
  check_costs.py --self-test       shows that the check can fail
"""
import json
import math
import pathlib
import subprocess
import sys
import tempfile

TABLE = pathlib.Path(__file__).with_name("costs.txt")
CORES = 2
BUDGET_SECONDS = 17 * 60  # The aim is 15 minutes. Lower this whenever the tests get cheaper, and never raise it.


def read_table():
    rows = [line.split() for line in TABLE.read_text().splitlines() if line[:1].isalpha()]
    return {name: (int(processor), int(elapsed)) for name, processor, elapsed in rows}


def tests_of_ci(build):
    """Whether each runs alone. Builds and linters are left out, since their cost depends on what has changed."""
    with tempfile.TemporaryDirectory() as scratch:  # In the build folder, ctest would overwrite the log of the run that is under way.
        pathlib.Path(scratch, "CTestTestfile.cmake").write_text(f'subdirs("{pathlib.Path(build).resolve()}")')
        listing = subprocess.run(["ctest", "--test-dir", scratch, "--show-only=json-v1"], capture_output=True, text=True, check=True)
    labels = {test["name"]: p["value"] for test in json.loads(listing.stdout)["tests"] for p in test["properties"] if p["name"] == "LABELS"}
    return {name: "alone" in its for name, its in labels.items() if "ci" in its and name != "lint"}


def seconds_needed(tests, costs):
    """A test that runs alone has the machine for its elapsed time. The others share the cores."""
    return sum(costs[name][1] if is_alone else costs[name][0] / CORES for name, is_alone in tests.items() if name in costs)


def findings(tests, costs):
    found = [f"{name} has no cost. Run it, and then test/costs/check_costs.py build/release --update." for name in tests.keys() - costs]
    found += [f"{name} has a cost, but CI has no such test. Delete its row." for name in costs.keys() - tests]
    if (needed := seconds_needed(tests, costs)) > BUDGET_SECONDS:
        found.append(f"The tests need {needed:.0f} s, and the budget is {BUDGET_SECONDS} s. Make room, or move work to test/long.")
    return sorted(found)


def update(build, tests, costs):
    for name in tests:
        if (measured := pathlib.Path(build, "costs", name)).exists():
            costs[name] = tuple(math.floor(float(seconds) + 0.5) for seconds in measured.read_text().split())
    head = [line for line in TABLE.read_text().splitlines() if line.startswith("#")]
    TABLE.write_text("\n".join(head + [f"{name:44} {cost[0]:4} {cost[1]:4}" for name, cost in sorted(costs.items())]) + "\n")


def self_test():
    shared, alone = {"a": False}, {"a": True}
    assert not findings(shared, {"a": (CORES * BUDGET_SECONDS, 9999)})
    assert "budget" in findings(shared, {"a": (CORES * BUDGET_SECONDS + 1, 1)})[0]
    assert "budget" in findings(alone, {"a": (1, BUDGET_SECONDS + 1)})[0]
    assert "has no cost" in findings(shared, {})[0]
    assert "no such test" in findings({}, {"a": (1, 1)})[0]


def main():
    if sys.argv[1:] == ["--self-test"]:
        return self_test()
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--update"]):
        return __doc__
    tests, costs = tests_of_ci(sys.argv[1]), read_table()
    if "--update" in sys.argv:
        update(sys.argv[1], tests, costs)
    print(f"{len(tests)} tests need {seconds_needed(tests, costs):.0f} of {BUDGET_SECONDS} s on {CORES} cores.")
    return "\n".join(findings(tests, costs)) or None


if __name__ == "__main__":
    sys.exit(main())

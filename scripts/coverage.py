#!/usr/bin/python3
"""Reads what the tests of the coverage build have counted (docs/internals/quality.md, "Coverage").

  coverage.py lines [TEST...]     prints the share of the product's lines that these tests ran, or all that have run
  coverage.py choose SECONDS      lists the scripts that run most of the server's code within so much processor time
"""
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[1]
BUILD = ROOT / "build/coverage"
PROFILES = BUILD / "profiles"

Counter = tuple[str, int]  # A function, and the number of a counter in it.


def merge(tests: list[str], output: str, *options: str) -> None:
    inputs = "".join(f"{path}\n" for test in tests for path in (PROFILES / test).iterdir())
    subprocess.run(["llvm-profdata-22", "merge", "--sparse", *options, "--input-files=-", "-o", output], input=inputs, text=True,
                   check=True)


def print_lines(tests: list[str]) -> None:
    with tempfile.NamedTemporaryFile() as merged:
        merge(tests, merged.name)
        report = subprocess.run(["llvm-cov-22", "report", f"--instr-profile={merged.name}",
                                 f"--ignore-filename-regex=^({BUILD.parent}|/usr)/",
                                 BUILD / "bin/sherdd", "--object", BUILD / "bin/sherd"], capture_output=True, text=True, check=True)
    lines, missed = map(int, report.stdout.splitlines()[-1].split()[7:9])
    print(f"{len(tests)} tests ran {lines - missed} of {lines} lines, {100 - 100 * missed / lines:.2f} %")


def counters(tests: list[str]) -> set[Counter]:
    """Those that are not zero. In the text form, a function has its name, its hash, the number of its counters and their values."""
    with tempfile.NamedTemporaryFile("r") as merged:
        merge(tests, merged.name, "--text")
        functions = [[line for line in block.splitlines() if not line.startswith("#")] for block in merged.read().split("\n\n")]
    return {(rows[0], number) for rows in functions for number, value in enumerate(rows[3:]) if value != "0"}


def choose(budget: float, tests: list[str]) -> None:
    """Takes the script that adds most for its cost, again and again. What the unit tests and fuzz targets run is covered already."""
    scripts = {path.stem for path in ROOT.glob("test/integration/*/test_*.py")}
    units = [test for test in tests if test.startswith(("test_", "fuzz_")) and (BUILD / "bin" / test).exists()]
    covered = counters(units)
    offers = {test: counters([test]) - covered for test in tests if test in scripts and (BUILD / "costs" / test).exists()}
    costs = {test: float((BUILD / "costs" / test).read_text().split()[0]) + 1 for test in offers}
    total = len(covered.union(*offers.values()))
    while affordable := [test for test in offers if costs[test] <= budget]:
        best = max(affordable, key=lambda test: len(offers[test] - covered) / costs[test])
        covered |= offers.pop(best)
        budget -= costs[best]
        print(f"{best:32} {costs[best]:5.0f} s {100 * len(covered) / total:5.1f} %")


def main() -> None:
    tests = sorted(path.name for path in PROFILES.glob("*"))
    if not tests:
        sys.exit("No test has run in build/coverage. docs/internals/quality.md has the commands.")
    match sys.argv[1:]:
        case ["lines", *chosen]:
            print_lines(chosen or tests)
        case ["choose", seconds]:
            choose(float(seconds), tests)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()

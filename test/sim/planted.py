#!/usr/bin/python3
"""Plants each bug of planted_bugs.txt, and requires that the test in its row fails. planted_bugs.md explains the kinds of row."""
import argparse
import os
import pathlib
import re
import subprocess
import sys
import tempfile

TABLE = pathlib.Path(__file__).with_name("planted_bugs.txt")
NO_VERDICT = (0, 3)  # The exit codes of a run that passes, and of one that only gets stuck.


def run(command, **environment):
    """Returns the exit code, and the output as one line."""
    with tempfile.TemporaryDirectory() as scratch:  # Failed runs leave their backups there.
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False,
                              env={**os.environ, "TMPDIR": scratch, "CMOCKA_TEST_ABORT": "1", **environment})
    return done.returncode, " ".join(line for line in done.stdout.splitlines() if not re.search(r"^\[(=| RUN)|Z INFO", line))


def plant(kind, program, arguments, bug):
    """Returns whether the bug is caught, and what the program has printed."""
    if kind == "case":
        code, output = run([program], SHERD_CASE=arguments[0])
        if code != 0:
            return False, f"it fails without the bug: {output}"
        code, output = run([program], SHERD_CASE=arguments[0], SHERD_BUG=bug)
        return code not in NO_VERDICT, output
    option = "--off" if bug[0].isdigit() else "--isolation" if bug.islower() else "--bug"
    if program.name == "sherd_sim":
        arguments = ["--equal-settings", "--loops", "1", *arguments]
    code, output = run([program, *arguments, option, bug, "--expect-failure"])
    return code == 0, output[max(output.find("caught by"), 0):]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="the folder of the test programs")
    parser.add_argument("pattern", nargs="?", default="", help="take only what matches, as in 'KIND PROGRAM ARGUMENTS: BUG'")
    args = parser.parse_args()
    known = re.findall(r"X\((\w+),", (TABLE.resolve().parents[2] / "base/include/base/buggify.h").read_text())
    results = []
    for test, bugs in re.findall(r"^(\w.*):(.*(?:\n +.*)*)", TABLE.read_text(), re.MULTILINE):
        kind, program, *arguments = test.split()
        for bug in bugs.split():
            if bug.isupper() and bug not in known:
                sys.exit(f"There is no bug {bug}.")
            if re.search(args.pattern, f"{test}: {bug}"):
                is_caught, output = plant(kind, args.programs / program, arguments, bug)
                print(f"{bug}, {program}: {output[:200]}" if is_caught else f"NOT CAUGHT: {test}: {bug}: {output}", flush=True)
                results.append(is_caught)
    print(f"{sum(results)} of {len(results)} caught")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())

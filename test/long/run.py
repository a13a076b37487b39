#!/usr/bin/python3
"""Runs long tests on a fixed checkout, and records each result in test/long/results.txt (test/long/README.md).

Without --minutes or -R, it runs every piece that has not passed on the commit. The exit status is 0 if all that it chose have passed.
"""
import argparse
import concurrent.futures
import fcntl
import math
import os
import re
import signal
import subprocess
import sys
import threading
import time

from execution import Interrupted, run_piece
from pieces import FAILED, PASSED, RESULTS, ROOT, TABLE, parse_table, read_results, write_results

WORK = ROOT / "build/long"
CHECKOUT = WORK / "checkout"


def git(*arguments, folder=ROOT):
    done = subprocess.run(["git", "-C", folder, *arguments], capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"The long tests run on a commit of a git clone, and git {arguments[0]} has failed: {done.stderr.strip()}")
    return done.stdout.strip()


def check_out(commit):
    if not CHECKOUT.exists():
        git("clone", "--quiet", "--shared", "--no-checkout", ".", CHECKOUT)
    git("checkout", "--quiet", "--force", "--detach", commit, folder=CHECKOUT)
    if not (WORK / "shared").is_symlink():  # Some tests use the folder beside the clone, if there is one.
        (WORK / "shared").symlink_to(ROOT.parent / "shared")


def tested_commit(name):
    """A commit that only records results does not make a new candidate."""
    return git("log", "-1", "--format=%H", name, "--", ".", f":!{RESULTS}")[:10]


class Round:
    def __init__(self, commit, since):
        self.commit = commit
        self.since = since
        self.counted = {since, *(line[:10] for line in git("rev-list", "--ancestry-path", f"{since}..{commit}").split())}
        if commit not in self.counted:
            sys.exit(f"--since must name a commit that {commit} descends from, and {since} is none.")
        self.pieces = parse_table(git("show", f"{commit}:{TABLE}"))
        self.results = read_results(self.pieces)
        self.cores = int(os.environ.get("SHERD_TEST_CORES") or len(os.sched_getaffinity(0)))
        self.ran = {}  # the verdicts of this run, by name
        self.stop = threading.Event()

    def has_passed(self, piece):
        result = self.results[piece.name]
        return result.verdict == PASSED and result.commit in self.counted

    def in_order(self):
        """Failed pieces, then those that belong in every run, then those that have waited longest."""
        def urgency(piece):
            result = self.results[piece.name]
            return result.verdict != FAILED, not piece.is_in_every_run or self.has_passed(piece), result.ended

        return sorted((piece for piece in self.pieces.values() if not piece.is_build), key=urgency)

    def steps(self, piece):
        """The builds that the piece still needs in this run, in their order, and then the piece."""
        is_built = piece.build is None or self.ran.get(piece.build) == PASSED
        return [piece] if is_built else [*self.steps(self.pieces[piece.build]), piece]

    def expected_seconds(self, piece):
        if piece.is_build and self.has_passed(piece) and (WORK / f"{piece.name}.log").exists():
            return 0
        result = self.results[piece.name]
        return max(piece.seconds, result.seconds if result.verdict == PASSED else 0)

    def next_step(self, waiting, running, seconds_left):
        """No piece overtakes one that waits for cores, so those that run alone get their turn, after a background piece."""
        foreground = [piece for piece in running if not piece.is_background]
        for piece in waiting:
            steps = self.steps(piece)
            if any(step.name in self.ran or step in running for step in steps) or sum(map(self.expected_seconds, steps)) > seconds_left:
                continue
            if math.isinf(steps[0].cores) and len(foreground) < len(running):
                continue
            return steps[0] if not foreground or sum(other.cores for other in (*foreground, steps[0])) <= self.cores else None
        return None

    def record(self, piece, result):
        self.ran[piece.name] = result.verdict
        self.results[piece.name] = result
        write_results(self.results)
        remark = ""
        if result.verdict != PASSED:
            remark = f"; see {WORK.relative_to(ROOT)}/{piece.name}.log"
        elif result.seconds > 1.5 * piece.seconds:
            remark = f"; {TABLE} plans for only {piece.seconds:.0f} s"
        print(f"{result.verdict:8}{piece.name} ({result.seconds} s{remark})", flush=True)

    def run(self, waiting, deadline):
        running = {}
        with concurrent.futures.ThreadPoolExecutor(len(self.pieces)) as pool:
            while True:
                while not self.stop.is_set() and (piece := self.next_step(waiting, running.values(), deadline - time.monotonic())):
                    running[pool.submit(run_piece, piece, self.results[piece.name].next_seed, self.commit, CHECKOUT,
                                        WORK / f"{piece.name}.log", self.stop)] = piece
                if not running:
                    return
                for job in concurrent.futures.wait(running, return_when=concurrent.futures.FIRST_COMPLETED).done:
                    piece = running.pop(job)
                    try:
                        self.record(piece, job.result())
                    except Interrupted:
                        print(f"{piece.name} was interrupted, and keeps its earlier result.", flush=True)

    def summary(self):
        left = [piece for piece in self.pieces.values() if not self.has_passed(piece)]
        minutes = sum(self.expected_seconds(piece) * min(piece.cores / self.cores, 1) for piece in left) / 60
        commits = self.commit if self.since == self.commit else f"commits from {self.since} to {self.commit}"
        return (f"{len(self.pieces) - len(left)} of {len(self.pieces)} pieces have passed on {commits}." +
                (f" The others need about {minutes:.0f} minutes." if left else ""))


def main():
    parser = argparse.ArgumentParser(prog="scripts/test.sh --release", description=__doc__)
    parser.add_argument("--minutes", type=float, default=math.inf, help="start only the pieces that can end within this time")
    parser.add_argument("-R", "--tests-regex", metavar="PATTERN", default="", help="only the pieces whose names match")
    parser.add_argument("-E", "--exclude-regex", metavar="PATTERN", default="^$", help="leave out the pieces whose names match")
    parser.add_argument("--commit", default="HEAD", help="the commit to test; the default is HEAD")
    parser.add_argument("--since", metavar="CANDIDATE", help="also count the passes on this earlier commit and on those after it")
    parser.add_argument("-N", "--list", action="store_true", help="list the chosen pieces in their order, and run none")
    args = parser.parse_args()
    deadline = time.monotonic() + args.minutes * 60
    tests = Round(tested_commit(args.commit), tested_commit(args.since or args.commit))

    def matches(pattern, piece):
        try:
            return re.search(pattern, piece.name) or re.search(pattern, f"long_{piece.name}")
        except re.error as error:
            parser.error(f"{pattern} is no regular expression: {error}")

    chosen = [piece for piece in tests.in_order() if matches(args.tests_regex, piece) and not matches(args.exclude_regex, piece)]
    if not chosen:
        parser.error("no piece matches; --list names them, and scripts/test.sh --full runs the tests of CI")
    if args.minutes == math.inf and not args.tests_regex:
        chosen = [piece for piece in chosen if not tests.has_passed(piece)]
    if args.list:
        for piece in chosen:
            result = tests.results[piece.name]
            print(f"{piece.name:32} {tests.expected_seconds(piece):5.0f} s  {result.verdict:7} {result.commit} {result.ended}")
        print(tests.summary())
        return 0

    WORK.mkdir(parents=True, exist_ok=True)
    with open(WORK / "lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return "The long tests are running in this clone already."
        if git("status", "--porcelain", "--", ".", f":!{RESULTS}"):
            print(f"The tests run on {tests.commit}, without your uncommitted changes.", flush=True)
        check_out(tests.commit)
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
            signal.signal(number, lambda *_: tests.stop.set())
        tests.run(chosen, deadline)
    print(tests.summary())
    if tests.stop.is_set():
        return 130
    if chosen and not tests.ran:
        return f"No piece fits into {args.minutes:g} minutes, together with its builds."
    return 0 if set(tests.ran.values()) <= {PASSED} else 1


if __name__ == "__main__":
    sys.exit(main())

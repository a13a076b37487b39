#!/usr/bin/python3
"""Runs the runner of the long tests in a small repository whose pieces are shell commands, and plants faults for check_pieces.py."""
import dataclasses
import os
import pathlib
import select
import shutil
import signal
import subprocess
import tempfile
import unittest

import check_pieces
from pieces import FIRST_SEED, RESULTS, ROOT, TABLE, parse_table, rows


class Runner(unittest.TestCase):
    def start(self, *table):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in "test/long", "test/lib":
            shutil.copytree(ROOT / folder, self.root / folder, ignore=shutil.ignore_patterns("*.txt"))
        (self.root / TABLE).write_text("\n".join(table))
        (self.root / ".gitignore").write_text("build\ntrace\n__pycache__\n")
        self.options = {"cwd": self.root, "text": True, "env": {**os.environ, "T": str(self.root / "trace"), "SHERD_TEST_CORES": "2"}}
        self.commit()

    def commit(self):
        subprocess.run("git init -q && git add . && git -c user.name=test -c user.email= commit -qm x", shell=True, check=True,
                       **self.options)

    def run_pieces(self, status, *arguments):
        """The words that the pieces wrote to $T."""
        (self.root / "trace").write_text("")
        done = subprocess.run(["test/long/run.py", *arguments], capture_output=True, **self.options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return (self.root / "trace").read_text().split()

    def verdicts(self):
        return dict(row.split()[:2] for row in rows((self.root / RESULTS).read_text()))

    def test_order_and_what_fits(self):
        self.start(*(f"{name} {seconds} alone - - echo {name.strip('*')} >>$T" for name, seconds in
                     (("recent", 9), ("old", 9), ("new", 9), ("large", 900), ("always*", 9), ("failed", 9))))
        (self.root / RESULTS).write_text("recent passed c 2003 1 1 1\nold passed c 2001 1 1 1\nalways passed c 2004 1 1 1\n"
                                         "failed FAILED c 2005 1 1 1\n")
        self.assertEqual(self.run_pieces(0, "--minutes", "10"), ["failed", "always", "new", "old", "recent"])
        self.commit()
        self.assertEqual(self.run_pieces(0), ["large"])
        self.assertEqual(self.run_pieces(0), [])
        self.assertEqual(self.run_pieces(1, "--minutes", "0.1"), [])

    def test_a_round_goes_on_after_a_fix(self):
        self.start(*(f"{name} 9 alone - - echo {name} >>$T" for name in ("before", "candidate", "fix")))
        for name in "before", "candidate", "fix":
            self.run_pieces(0, "-R", name)
            (self.root / name).touch()
            self.commit()
        self.assertEqual(self.run_pieces(0, "--since", "HEAD~2"), ["before"])
        self.assertEqual(self.run_pieces(1, "--since", "HEAD", "--commit", "HEAD~1"), [])
        self.assertEqual(self.run_pieces(0), ["candidate", "fix"])

    def test_seeds_are_fresh_until_a_batch_fails(self):
        self.start(f"seeds 600 1 - 10 echo $SEED >>$T; [ $SEED -lt {FIRST_SEED + 20} ]")
        self.assertEqual(self.run_pieces(1), [str(FIRST_SEED + n) for n in (0, 10, 20)])
        self.assertEqual(self.run_pieces(1), [str(FIRST_SEED + 20)])

    def test_a_skip_is_no_pass_and_a_failed_build_stops_its_pieces(self):
        self.start("build_a 9 2 - - echo a >>$T", "build_b 9 2 a - false", "whole 9 1 a - exit 77", "part 9 1 a - echo 'node: SKIPPED'",
                   "unbuilt 9 1 b - true", "hangs 0.1 1 - - sleep 600")
        self.assertEqual(self.run_pieces(1), ["a"])
        self.assertEqual(self.verdicts(), dict(build_a="passed", build_b="FAILED", whole="skipped", part="skipped", hangs="FAILED"))

    def test_two_run_together_on_the_commit(self):
        self.start("build_pipe 9 2 - - mkfifo pipe", "reads 9 1 pipe - cat pipe >>$T", "writes 9 1 pipe - head -1 .gitignore >pipe")
        (self.root / ".gitignore").write_text("uncommitted\n")
        self.assertEqual(self.run_pieces(0), ["build"])

    def test_the_background_piece_holds_up_only_those_that_run_alone(self):
        self.start("build_pipe 9 2 - - mkfifo pipe", "aging 9 0.25 pipe - cat pipe >>$T", "timed 9 alone pipe - echo timed >>$T",
                   "wide 9 2 pipe - echo wide >pipe")
        self.assertEqual(self.run_pieces(0), ["wide", "timed"])

    def test_an_interruption_keeps_results_and_ends_servers(self):
        self.start("first 9 alone - - true", "second 600 1 - - setsid -f sh -c 'echo $$ >$T; exec sleep 600'; sleep 600")
        os.mkfifo(self.root / "trace")
        with subprocess.Popen(["test/long/run.py"], stdout=subprocess.DEVNULL, **self.options) as runner:
            server = os.pidfd_open(int((self.root / "trace").read_text()))
            runner.send_signal(signal.SIGINT)
        self.assertEqual((runner.returncode, self.verdicts()), (130, {"first": "passed"}))
        self.assertTrue(select.select([server], [], [], 30)[0], "the server still runs")


class Check(unittest.TestCase):
    def test_planted_faults(self):
        pieces = parse_table((ROOT / TABLE).read_text())
        for name in "settings", "store_range", "covering_long_values", "sim_standby", "sim_till", "chaos_5", "app_rails", "arm64":
            del pieces[name]
        pieces["sim"] = dataclasses.replace(pieces["sim"], seconds=99999, command="test/integration/run test_gone")
        found = "\n".join(check_pieces.findings(pieces, check_pieces.test_sources()))
        for text in ("test_settings.py --long", "test_store_range.c --long", "covering_cases.py --long", "--standby", "--workload till",
                     "scenario 5", "app_rails.py", "arm64.sh", "test_gone", "Split it", "budget"):
            self.assertIn(text, found)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/python3
"""verdict.py fails a test for an election or a blocked loop that it has not asked for, and does not judge a stall of the machine."""
import os
import signal
import subprocess
import sys
import tempfile
import time

import verdict
from cluster import Cluster, query
from server import Failed, Server, await_that, expect, expect_text, run_cases
from slow_disk import SlowDisk

# It stops itself together with its witnesses, which is what a stall of the machine looks like from inside.
STALLED_TEST = """
import os, signal, time, verdict
verdict.clock, begin = verdict.Stopwatch(), time.monotonic()
os.kill(os.getpid(), signal.SIGSTOP)
verdict.expect_within(0.5, begin, time.monotonic(), "a step")
"""


def expect_failure(servers, text):
    try:
        verdict.judge(servers.dir, servers.made)
    except Failed as e:
        expect_text(str(e), text)
    else:
        expect(os.path.exists(f"{os.environ['SHERD_TEST_FOLDER']}/not-judged"), "the verdict has found nothing")
    verdict.faults.append([servers.made, time.monotonic()])


def an_unasked_election_fails():
    with Cluster() as c:
        query(c.connect(), "CREATE TABLE t AS SELECT 1 a")
        leader = c.shard_leader() % 3 + 1
        c.cli("shard", "lead", "2", "--node", str(leader), "-p", str(c.port + 1))
        verdict.judge(c.dir, c.made)  # A handover is no such election.
        subprocess.run(f"kill -9 {c.pid(leader)}", shell=True, check=True)  # The verdict does not see this signal.
        await_that(lambda: list(verdict.logged(c.dir, "stands for election")), "an election")
        expect_failure(c, "nobody has asked for this election")


def a_blocked_loop_fails():
    with Server() as s, SlowDisk(s.data) as disk:
        s.environment.update(disk.environment, SHERD_WARMING="off")
        query(s.start().connect(), "CREATE TABLE t AS SELECT i, repeat('x', 100) FROM generate_series(1, 500) i")
        s.stop()
        conn = s.start().connect()
        query(conn, "VACUUM FULL")
        disk.set(read_us=400_000, cache_mb=1)
        query(conn, "TABLE t")
        disk.set(read_us=0)
        await_that(lambda: list(verdict.logged(s.dir, "served nothing else")), "the long turn is logged")
        expect_failure(s, "is more than 0.25 s")


def a_stalled_machine_is_not_judged():
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen([sys.executable, "-c", STALLED_TEST], stdout=subprocess.PIPE, text=True,
                                                                   env={**os.environ, "SHERD_TEST_FOLDER": folder}) as test:
        os.waitid(os.P_PID, test.pid, os.WSTOPPED)
        time.sleep(1)  # the stall
        test.send_signal(signal.SIGCONT)
        expect_text(test.stdout.read(), "not judged")
        expect(test.wait() == 0 and os.listdir(folder) == ["not-judged"], "the test has failed, or would count as passed")


if __name__ == "__main__":
    sys.exit(run_cases([(f.__name__, f) for f in (an_unasked_election_fails, a_blocked_loop_fails, a_stalled_machine_is_not_judged)]))

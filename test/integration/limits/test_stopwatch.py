#!/usr/bin/python3
"""The stopwatch of the tests counts a stall of the server, and leaves out a stall that its witnesses share."""
import os
import signal
import subprocess
import sys
import threading
import time

from cluster import query
from server import Server, expect, run_cases
from stopwatch import Stopwatch

STALL = 2

# It stops itself together with its witnesses, which is what a stall of the machine looks like from inside.
STALLED_PROCESS = """
import os, signal, stopwatch, time
clock, begin = stopwatch.Stopwatch(), time.monotonic()
print(clock.measure(lambda: os.kill(os.getpid(), signal.SIGSTOP)), time.monotonic() - begin)
"""


def a_stalled_server_counts():
    with Server().start() as server:
        conn, clock = server.connect(), Stopwatch()
        server.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, server.process.pid, os.WSTOPPED)

        def resume():
            while clock.seconds < began + STALL:
                time.sleep(0.02)
            server.process.send_signal(signal.SIGCONT)
        began = clock.seconds
        threading.Thread(target=resume, daemon=True).start()
        waiting = threading.Timer(30, server.process.kill)  # A stopwatch that waited for the server would never resume it.
        waiting.start()
        try:
            took = clock.measure(lambda: query(conn, "SELECT 1"))
        finally:
            waiting.cancel()
        clock.stop()
        expect(took > STALL / 2, f"a stall of {STALL} s counted as {took:.2f} s")


def a_stalled_machine_does_not():
    with subprocess.Popen([sys.executable, "-c", STALLED_PROCESS], stdout=subprocess.PIPE, text=True) as process:
        os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        time.sleep(STALL)
        process.send_signal(signal.SIGCONT)
        counted, passed = map(float, process.stdout.read().split())
    expect(passed >= STALL and counted < STALL / 4, f"{counted:.2f} s of {passed:.2f} s were counted")


if __name__ == "__main__":
    sys.exit(run_cases([(case.__name__, case) for case in (a_stalled_server_counts, a_stalled_machine_does_not)]))

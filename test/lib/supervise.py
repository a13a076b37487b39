#!/usr/bin/python3
"""Runs a test with a temporary folder of its own, which is kept with the servers' logs if the test fails.

Servers that detach themselves are adopted, so their time counts too, and ctest ends them with a test that runs out of time.
"""
import argparse
import ctypes
import os
import pathlib
import resource
import shutil
import subprocess
import sys
import tempfile
import time

PR_SET_CHILD_SUBREAPER = 36
SKIPPED = 77
MEMORY = "/dev/shm"


def has_memory_folder():
    """In a container it is often small, and may not hold programs."""
    return os.access(MEMORY, os.W_OK) and shutil.disk_usage(MEMORY).free > 6 << 30 and not os.statvfs(MEMORY).f_flag & os.ST_NOEXEC


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cost", type=pathlib.Path, help="the file for its processor time and its elapsed time, in seconds")
    parser.add_argument("--in-memory", action="store_true", help="so that the speed of the disk does not matter")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit("supervise.py: cannot adopt the processes of the test")
    parent = os.environ.get("TMPDIR") or (MEMORY if options.in_memory and has_memory_folder() else "/var/tmp")
    folder = tempfile.mkdtemp(prefix="sherd-", dir=parent)
    os.chmod(folder, 0o1777)  # Some tests start a server as another user.
    print(f"The test runs in {folder}.", file=sys.stderr, flush=True)  # After a timeout, this is the only mention.
    begin = time.monotonic()
    test = subprocess.Popen(options.command, env={**os.environ, "TMPDIR": folder, "SHERD_TEST_FOLDER": folder})
    pid = None
    while pid != test.pid:
        pid, status = os.wait()
    status = test.returncode = os.waitstatus_to_exitcode(status)
    if status < 0:
        print(f"The test was ended by signal {-status}.")
        status = 128 - status
    if status not in (0, SKIPPED):
        print(f"The test has failed. Its logs are in {folder}.")
        return status
    if os.path.exists(f"{folder}/not-judged"):  # test/integration/verdict.py
        status = SKIPPED
    shutil.rmtree(folder, ignore_errors=True)
    if status == 0 and options.cost:
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        options.cost.parent.mkdir(parents=True, exist_ok=True)
        options.cost.write_text(f"{used.ru_utime + used.ru_stime:.1f} {time.monotonic() - begin:.1f}\n")
    return status


if __name__ == "__main__":
    sys.exit(main())

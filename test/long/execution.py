"""Runs one long test in the fixed checkout, and ends all of its processes if it is interrupted or runs out of time."""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

from pieces import FAILED, PASSED, ROOT, SKIPPED, Result

SKIP_STATUS = 77
# A script that leaves out some of its cases says so, but exits with 0.
SKIP_MESSAGE = re.compile(r"(^|: |\*\*\*)skipped\b", re.I | re.M)
CLEANUP_SECONDS = 20


class Interrupted(Exception):
    pass


def living_parents():
    """Maps each process that has not ended to its parent."""
    parents = {}
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            state, parent = (path / "stat").read_bytes().rpartition(b")")[2].split()[:2]
            if state != b"Z":
                parents[int(path.name)] = int(parent)
    return parents


def with_descendants(pids):
    parents = living_parents()
    found = pids & parents.keys()
    while children := {pid for pid, parent in parents.items() if parent in found} - found:
        found |= children
    return found


def end_processes(process):
    """First lets the test remove its mounts and namespaces. Detached servers are found too, because supervise.py adopts them."""
    pids = with_descendants({process.pid})
    os.killpg(process.pid, signal.SIGINT)
    deadline = time.monotonic() + CLEANUP_SECONDS
    while time.monotonic() < deadline and any(is_in_group(pid, process.pid) for pid in pids):
        time.sleep(0.05)
        pids = with_descendants(pids)
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    process.wait()


def is_in_group(pid, group):
    try:
        return os.getpgid(pid) == group
    except ProcessLookupError:
        return False


def run_command(piece, seed, checkout, log, stop):
    """Returns the exit status and the processor time."""
    programs = checkout / "build/release/bin"
    environment = {**os.environ, "SEED": str(seed), "COUNT": str(piece.seeds), "SHERD_BIN": str(programs), "CI": "true",
                   "PATH": f"{programs}:{os.environ['PATH']}", "PYTHONDONTWRITEBYTECODE": "1"}
    print("$", piece.command.replace("$SEED", str(seed)).replace("$COUNT", str(piece.seeds)), file=log, flush=True)
    cost = pathlib.Path(log.name).with_suffix(".cost")
    process = subprocess.Popen([sys.executable, ROOT / "test/lib/supervise.py", "--cost", cost, "bash", "-ec", piece.command], cwd=checkout,
                               env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
    limit = 5 * piece.seconds
    deadline = time.monotonic() + limit
    while process.poll() is None:
        if stop.wait(0.05):
            end_processes(process)
            raise Interrupted
        if time.monotonic() > deadline:
            end_processes(process)
            print(f"The piece did not end within {limit:.0f} s.", file=log, flush=True)
            return 1, 0
    return process.returncode, float(cost.read_text().split()[0]) if process.returncode == 0 else 0


def run_piece(piece, seed, commit, checkout, log_path, stop):
    """A piece with seeds runs further batches while its time lasts. The seeds of a batch that has not passed are not used up."""
    begin = time.monotonic()
    batches = processor_seconds = 0
    log_path.unlink(missing_ok=True)
    with open(log_path, "a") as log:
        while True:
            status, used = run_command(piece, seed, checkout, log, stop)
            verdict = {0: PASSED, SKIP_STATUS: SKIPPED}.get(status, FAILED)
            if verdict == PASSED and SKIP_MESSAGE.search(log_path.read_text(errors="replace")):
                verdict = SKIPPED
            batches += 1
            processor_seconds += used
            elapsed = time.monotonic() - begin
            if verdict == PASSED:
                seed += piece.seeds
            if verdict != PASSED or not piece.seeds or elapsed + elapsed / batches > piece.seconds:
                ended = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
                return Result(verdict, commit, ended, round(elapsed), round(processor_seconds), seed)

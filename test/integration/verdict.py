"""What a test demands of all its servers, whatever its cases check: no election that it has not asked for, and no long turn of an
event loop. Both are read from the logs when a server ends. The demands depend on the test's kind (test/README.md)."""
import contextlib
import datetime
import os
import pathlib
import re
import shutil
import sys
import tempfile
import time

from stopwatch import Stopwatch
from waiting import expect

TEST = pathlib.Path(__file__).resolve().parents[1]


def kind_of(script):
    if TEST not in script.parents or script.relative_to(TEST).parts[0] in ("bench", "chaos", "hosts"):
        return "failover"
    listed = re.search(rf"^{re.escape(script.stem)} +(timing|failover)\b", (TEST / "kinds.txt").read_text(), re.M)
    return listed[1] if listed else "behavior"


KIND = kind_of(pathlib.Path(sys.argv[0]).resolve())
ELECTION_MS = os.environ.get("SHERD_ELECTION_MS", "3000" if KIND == "behavior" else None)  # None leaves the default.
# A fault is noticed within two election timeouts, and each split vote adds as much.
FAULT_SECONDS = 8 * int(ELECTION_MS or 500) / 1000
TURN_SECONDS = 0.25
CPU_TURN_MS = int(os.environ.get("SHERD_LONGEST_TURN_MS", "1500"))  # A busy machine does not add to this time.
# The first wording is that of releases up to 0.6, whose servers some tests start.
CPU_TURN = r"(?:a turn of the loop|an iteration of the event loop) took (\d+) ms"

clock = Stopwatch() if KIND == "timing" else None
faults = []  # When each fault began and ended, by time.monotonic().


@contextlib.contextmanager
def fault():
    """Asks for elections during the block and shortly after it. Signals, restarts and `sherd local` do this by themselves."""
    faults.append(span := [time.monotonic(), float("inf")])
    try:
        yield
    finally:
        span[1] = time.monotonic()


def note_fault():
    faults.append([time.monotonic()] * 2)


def note_signal(event, arguments):
    if event == "os.kill" and arguments[1] != 0:
        with contextlib.suppress(OSError):  # The process may have ended.
            if pathlib.Path(f"/proc/{arguments[0]}/comm").read_text() == "sherdd\n":
                note_fault()


sys.addaudithook(note_signal)


def files(directory, pattern):
    return [pathlib.Path(root, name) for root, _, names in os.walk(directory) for name in names
            if re.fullmatch(pattern, name) and os.path.isfile(os.path.join(root, name))]


def logged(directory, pattern):
    """The matches in the system logs, each with the time of its line by time.monotonic()."""
    offset = time.time() - time.monotonic()
    for path in files(directory, r"system\.log.*"):
        for line in path.read_text(errors="replace").splitlines():
            if match := re.search(pattern, line):
                yield datetime.datetime.fromisoformat(re.search(r"\d{4}-[-\dT:.]+Z", line)[0]).timestamp() - offset, match


def long_turns(directory):
    """(milliseconds of processor time, the log's line), the longest first."""
    return sorted(((int(match[1]), match.string) for _, match in logged(directory, CPU_TURN)), reverse=True)


def not_judged(what):
    print(f"not judged, because the machine has stalled: {what}", flush=True)
    if folder := os.environ.get("SHERD_TEST_FOLDER"):
        pathlib.Path(folder, "not-judged").touch()


def expect_within(seconds, begin, end, what):
    """A bound of a test of timing, between two readings of time.monotonic()."""
    if end - begin > seconds:
        what = f"{end - begin:.2f} s is more than {seconds} s: {what}"
        expect(clock.between(begin, end) <= seconds, what)
        not_judged(what)


def judge(directory, since):
    """Judges the logs from that time on, at which the servers were set up."""
    for ms, line in long_turns(directory)[:1]:
        expect(ms <= CPU_TURN_MS, f"no turn of a loop may compute for more than {CPU_TURN_MS} ms: {line}")
    if KIND == "failover":
        return
    for at, match in logged(directory, "stands for election"):
        if at > since and not any(end >= since and begin <= at <= end + FAULT_SECONDS for begin, end in faults):
            what = f"nobody has asked for this election: {match.string}"
            expect(clock and clock.between(at - 1, at) < 1 - TURN_SECONDS, what)
            not_judged(what)
    if KIND == "timing":
        for at, match in logged(directory, r"the event loop served nothing else for (\d+) ms"):
            began = at - int(match[1]) / 1000
            if not any(begin <= at and began <= end for begin, end in faults):
                expect_within(TURN_SECONDS, began, at, match.string)


def keep_logs(directory, has_failed):
    """A script may still fail after its servers have ended, so under supervise.py the logs are always kept until it ends."""
    folder = os.environ.get("SHERD_TEST_FOLDER")
    if folder or has_failed:
        target = tempfile.mkdtemp(prefix=time.strftime("logs-%H%M%S-"), dir=folder)
        for path in files(directory, r"(system|error)\.log.*|output|sherd\.yaml"):
            shutil.copyfile(path, f"{target}/{'-'.join(path.relative_to(directory).parts)}")
            if has_failed and path.name in ("error.log", "output") and (text := path.read_text(errors="replace")):
                print(f"--- {path}\n{text[-3000:]}")
        if has_failed:
            print(f"The logs of these servers are in {target}.", flush=True)


def conclude(directory, since, has_failed):
    """For servers that have ended."""
    try:
        if not has_failed:
            judge(directory, since)
    except Exception:
        has_failed = True
        raise
    finally:
        keep_logs(directory, has_failed)

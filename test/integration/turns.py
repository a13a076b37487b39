"""Long turns of a server's loop, which keep all its clients waiting: from its logs, in processor time (base/loop/watchdog.c)."""
import os
import re

# Far above what a sanitized server on a busy machine takes for anything that shares the loop.
LONGEST_MS = int(os.environ.get("SHERD_LONGEST_TURN_MS", "1500"))
# The first wording is that of releases up to 0.6, whose servers some tests start.
TURN = re.compile(r"(?:a turn of the loop|an iteration of the event loop) took (\d+) ms.*")


def long_turns(directory):
    """(milliseconds, the log's line) of those that were logged, the longest first."""
    found = []
    for root, _, files in os.walk(directory):
        for name in files:
            if name.startswith("system.log"):
                with open(os.path.join(root, name), errors="replace") as f:
                    found += [(int(m.group(1)), m.group(0)) for m in TURN.finditer(f.read())]
    return sorted(found, reverse=True)


def check_turns(directory):
    """Fails when a server below the directory kept its clients waiting for too long."""
    for ms, text in long_turns(directory)[:1]:
        if ms > LONGEST_MS:
            raise AssertionError(f"no turn of a loop may take more than {LONGEST_MS} ms: {text}")

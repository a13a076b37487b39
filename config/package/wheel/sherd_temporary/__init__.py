"""A throw-away sherd database for tests. start() runs `sherdd --temporary`, the server that lies in server/.

PYTEST_DONT_REWRITE: pytest would otherwise warn if this module is imported before it starts.
"""
from __future__ import annotations

import json
import os
import pathlib
import selectors
import signal
import subprocess
import sys
import threading
import urllib.parse
from collections.abc import Mapping
from typing import IO

__all__ = ["Database", "start"]

SERVER = pathlib.Path(__file__).parent / "server/bin/sherdd"
START_TIMEOUT_S = 60
STOP_TIMEOUT_S = 30

# pytest registers each module under its own name this way, so a conftest.py may name either of them again.
pytest_plugins = ["sherd_temporary.fixtures"]


class Database:
    """A running server. url is like postgresql://sherd@127.0.0.1:40123/sherd, and the other attributes are its parts."""

    def __init__(self, url: str, process: subprocess.Popen[str], log: IO[str]) -> None:
        parts = urllib.parse.urlsplit(url)
        self.host, self.port = str(parts.hostname), int(parts.port or 0)
        self.user, self.database = str(parts.username), parts.path[1:]
        given = os.environ.get("SHERDD_SQL_PASSWORD", "")
        self.password = given if given and not given.startswith("SCRAM-SHA-256$") else None  # A verifier cannot log in.
        self.url = url.replace("@", f":{urllib.parse.quote(os.fsencode(given), safe='')}@", 1) if self.password else url
        self._process, self._log, self._stopping = process, log, threading.Lock()

    def stop(self) -> None:
        """Ends the server, which deletes its data, and copies its messages to the standard error.

        Raises RuntimeError if the server has crashed, or had to be killed. Further calls do nothing.
        """
        with self._stopping:
            if self._log.closed:
                return
            # A process that ignores SIGCHLD gets the status 0 for every child, also for one that has crashed.
            is_status_lost = signal.getsignal(signal.SIGCHLD) == signal.SIG_IGN and self._process.poll() is not None
            messages = _end(self._process, self._log)
        if is_status_lost or self._process.returncode != 0:
            status = "an unknown status" if is_status_lost else self._process.returncode
            raise RuntimeError(f"sherdd ended with {status}: {messages.strip() or 'it left no message'}")
        sys.stderr.write(messages)

    def __enter__(self) -> Database:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def _end(process: subprocess.Popen[str], log: IO[str]) -> str:
    """Returns the server's messages."""
    note = ""
    with log, process:
        process.terminate()
        try:
            process.wait(STOP_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            note = f"It was killed, because it did not stop within {STOP_TIMEOUT_S} seconds.\n"
        finally:
            process.kill()
        log.seek(0)
        return note + log.read()


def _text_of(value: object) -> str:
    if isinstance(value, (bool, list, tuple, dict)):
        return json.dumps(value, ensure_ascii=False, default=os.fspath)  # YAML does not read JSON's surrogate pairs.
    return f"{value}"


def _server_environment() -> dict[str, str]:
    """The tests may run under libfaketime, which would deadlock with the server's allocator."""
    libraries = os.environ.get("LD_PRELOAD", "").replace(":", " ").split()
    return {**os.environ, "LD_PRELOAD": " ".join(path for path in libraries if not os.path.basename(path).startswith("libfaketime"))}


def start(settings: Mapping[str, object] | None = None) -> Database:
    """Starts a server with an empty database, and returns when it accepts connections. It ends with this process at the latest.

    settings has keys of the server's configuration, for example {"sql.connections_max": 20}. A value of None is left out.
    """
    command = [str(SERVER), "--temporary"]
    for key, value in (settings or {}).items():
        if value is not None:
            command += ["--set", f"{key}={_text_of(value)}"]
    # Nobody would read a pipe, and a full one would stop the server. A file in a full TMPDIR would lose the reason of a failed start.
    log = os.fdopen(os.memfd_create("sherdd-messages"), "w+", errors="replace")
    # In a session of its own, the server does not get the terminal's Ctrl-C.
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, text=True, start_new_session=True,
                               env=_server_environment())
    try:
        assert process.stdout is not None
        with selectors.DefaultSelector() as output:
            output.register(process.stdout, selectors.EVENT_READ)
            if not output.select(START_TIMEOUT_S):
                raise RuntimeError(f"sherdd did not start within {START_TIMEOUT_S} seconds. A library in LD_PRELOAD can cause that.")
        if url := process.stdout.readline().strip():
            return Database(url, process, log)
    except BaseException:
        _end(process, log)
        raise
    messages = _end(process, log)
    raise RuntimeError(f"sherdd ended with {process.returncode} at its start: {messages.strip()}")

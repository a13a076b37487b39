#!/usr/bin/python3
"""`sherdd --temporary`, the throw-away server, and time zones on a system whose files for them are missing or damaged."""
import contextlib
import os
import pathlib
import select
import signal
import subprocess
import sys
import tempfile

import psycopg2

from cluster import query
from server import SHERDD, Server, expect, expect_text, run_cases

PATIENCE_S = 120
# Starts the server from a thread that ends at once, prints its pid and URL, and waits to be killed.
PARENT = """
import signal, subprocess, sys, threading
def start():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    server = subprocess.Popen([sys.argv[1], "--temporary"], stdout=subprocess.PIPE, text=True)
    print(server.pid, server.stdout.readline(), end="")
thread = threading.Thread(target=start)
thread.start()
thread.join()
sys.stdout.flush()
sys.stdin.read()
"""


@contextlib.contextmanager
def temporary(home, *flags, **variables):
    server = subprocess.Popen([SHERDD, "--temporary", *flags], stdout=subprocess.PIPE, text=True,
                              env={**os.environ, "TMPDIR": home, **variables})
    try:
        url = server.stdout.readline().strip()
        expect(url.startswith("postgresql://sherd@127.0.0.1:"), f"it printed {url!r}")
        yield url
    finally:
        server.terminate()
        code = server.wait(PATIENCE_S)
    expect(code == 0, f"it ended with {code}")


def connect(url):
    connection = psycopg2.connect(url)
    connection.autocommit = True
    return connection


def servers_are_separate_and_sessions_concurrent(home):
    with temporary(home) as one, temporary(home, "--set", "sql.connections_max=7", "--postgres", "18") as other:
        a, b, elsewhere = connect(one), connect(one), connect(other)
        expect((a.server_version, elsewhere.server_version) == (150000, 180000), "--postgres")
        query(a, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)")
        query(a, "BEGIN; UPDATE t SET v = 1")
        try:
            query(b, "SELECT * FROM t FOR UPDATE NOWAIT")
            expect(False, "the second session did not meet the first one's lock")
        except psycopg2.errors.LockNotAvailable:
            pass
        query(a, "COMMIT")
        expect(query(b, "SELECT v FROM t") == [(1,)], "the commit is not seen")
        expect(query(elsewhere, "SELECT to_regclass('t'), current_setting('max_connections')") == [(None, "7")], "the other server")
    expect(os.listdir(home) == [], f"left behind: {os.listdir(home)}")


def it_ends_with_its_parent(home):
    parent = subprocess.Popen([sys.executable, "-c", PARENT, SHERDD], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                              env={**os.environ, "TMPDIR": home})
    try:
        pid, url = parent.stdout.readline().split()
        server = os.pidfd_open(int(pid))
        expect(query(connect(url), "SELECT 1") == [(1,)], "it has not outlived the thread that started it")
    finally:
        parent.kill()
        parent.wait()
    if not select.select([server], [], [], PATIENCE_S)[0]:
        signal.pidfd_send_signal(server, signal.SIGKILL)
        expect(False, "it has outlived its parent")
    reader, writer = os.pipe()
    os.close(reader)  # as if the parent had ended before the server could watch it
    subprocess.run([SHERDD, "--temporary"], stdout=writer, env={**os.environ, "TMPDIR": home}, timeout=PATIENCE_S, check=True)
    os.close(writer)
    expect(os.listdir(home) == [], f"left behind: {os.listdir(home)}")


def folders_of_killed_servers_are_deleted(home):
    with temporary(home) as url:
        (living,) = pathlib.Path(home).iterdir()
        foreign = pathlib.Path(home, "sherd-temporary-0.11.0")
        (foreign / "data").mkdir(parents=True, mode=0o700)
        os.utime(foreign, (0, 0))
        with subprocess.Popen([SHERDD, "--temporary"], stdout=subprocess.PIPE, env={**os.environ, "TMPDIR": home}) as killed:
            killed.stdout.readline()
            killed.kill()
        expect(len(os.listdir(home)) == 3, str(os.listdir(home)))
        with temporary(home):
            pass
        expect(set(pathlib.Path(home).iterdir()) == {living, foreign}, str(os.listdir(home)))
        query(connect(url), "CREATE TABLE t AS SELECT 1")


def it_keeps_no_data(home):
    for flags, code, words in ((["--data", home], 2, "usage"), (["--set", f"storage.data_dir={home}/kept"], 1, "thrown away"),
                               (["--set", "node.idd=1"], 1, "unknown key")):
        r = subprocess.run([SHERDD, "--temporary", *flags], capture_output=True, text=True, env={**os.environ, "TMPDIR": home},
                           timeout=PATIENCE_S)
        expect(r.returncode == code and r.stdout == "", f"{flags}: exit code {r.returncode}, {r.stderr}")
        expect_text(r.stderr, words)
    expect(os.listdir(home) == [], f"left behind: {os.listdir(home)}")


def zones_need_no_files(home):
    """Java logs in with old names."""
    with temporary(home, TZDIR=f"{home}/absent") as url:
        c = connect(url + "?options=-cTimeZone%3Dasia/calcutta")
        got = query(c, "SELECT current_setting('TimeZone'), t::text, (t AT TIME ZONE 'US/Eastern')::text "
                       "FROM (SELECT timestamptz '2020-07-01 12:00Z' AS t) AS s")
        expect(got == [("Asia/Calcutta", "2020-07-01 17:30:00+05:30", "2020-07-01 08:00:00")], str(got))


def stored_settings_are_not_lost_silently(_home):
    with Server() as s:
        query(s.start().connect(), "CREATE ROLE gone; ALTER DATABASE sherd SET role = gone; DROP ROLE gone")
        # psycopg2 does not collect the notices of a login.
        psql = subprocess.run(["psql", "-X", f"postgresql://sherd@127.0.0.1:{s.ports['sql']}/sherd", "-c",
                               "ALTER DATABASE sherd SET TimeZone = 'Europe/Berlin'"], capture_output=True, text=True, check=True)
        expect_text(psql.stderr, 'WARNING:  role "gone" does not exist')


def another_jemalloc_may_be_preloaded(home):
    """Images of Ruby and Node.js set this for all their programs. A sanitizer has to be the first library."""
    is_sanitized = "san.so" in subprocess.run(["ldd", SHERDD], capture_output=True, text=True, check=True).stdout
    with temporary(home, LD_PRELOAD="" if is_sanitized else "libjemalloc.so.2") as url:
        expect(query(connect(url), "CREATE TABLE t AS SELECT 1; TABLE t") == [(1,)], "the row is missing")


if __name__ == "__main__":
    cases = (servers_are_separate_and_sessions_concurrent, it_ends_with_its_parent, folders_of_killed_servers_are_deleted, it_keeps_no_data,
             zones_need_no_files, stored_settings_are_not_lost_silently, another_jemalloc_may_be_preloaded)
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as top:
        sys.exit(run_cases([(fn.__name__, lambda fn=fn: fn(tempfile.mkdtemp(dir=top))) for fn in cases]))

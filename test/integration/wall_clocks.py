"""Wall clocks of servers that a test can set while they run (test/lib/wall_clock.c)."""
import os
import pathlib
import struct
import subprocess
import time

from cluster import BIN
from slow_disk import library
from waiting import await_that, expect


def set_clock(server, seconds):
    """The server's clock is so far ahead from now on."""
    pathlib.Path(server.dir, "clock.new").write_bytes(struct.pack("qqd", time.time_ns(), int(seconds * 1e9), 1))
    os.rename(f"{server.dir}/clock.new", f"{server.dir}/clock")


def give_clock(server, seconds=0, kind="WALL_CLOCK"):
    """Before the server starts. ALL_CLOCKS moves the monotonic clock too."""
    set_clock(server, seconds)
    server.environment.update(LD_PRELOAD=library("wall_clock"), **{kind: f"{server.dir}/clock"},
                              ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")


def ahead_s(db):
    """How far the cluster's time is from the true one."""
    with db.cursor() as cursor:
        cursor.execute("SELECT extract(epoch FROM clock_timestamp())::float8")
        return cursor.fetchone()[0] - time.time()


def await_time(db, seconds):
    await_that(lambda: abs(ahead_s(db) - seconds) < 2, lambda: f"the time is {seconds} s ahead, and not {ahead_s(db)}", 60)


def try_confirm(port):
    return subprocess.run([f"{BIN}/sherd", "clock", "confirm", "-p", str(port)], capture_output=True, text=True, check=False)


def confirm(port):
    done = try_confirm(port)
    expect(done.returncode == 0 and "confirmed" in done.stdout, done)

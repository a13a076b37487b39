#!/usr/bin/python3
"""The controls of the slow disk (slow_disk.py): a program whose reads and writes are known must see what the settings say.

A busy machine makes the program slower, so rates are bounded from above, and overlap is shown by counts. With --long, which needs a
quiet machine, the rates must also be reached, and the library's own cost is measured.
"""
import contextlib
import ctypes
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time

from cluster import query
from postgres import PG, Postgres
from server import Server, await_that, expect, run_cases
from slow_disk import SlowDisk

IS_LONG = "--long" in sys.argv
FILE_MB = 16
PRELUDE = f"""
import concurrent.futures, json, os, random, time
fd = os.open("file", os.O_RDWR | os.O_CREAT)
pages = random.sample(range(0, {FILE_MB * 256}, 2), {FILE_MB * 128})
def read(page): return os.pread(fd, 4096, page * 4096)
def is_cached(page):
    try:
        return os.preadv(fd, [bytearray(4096)], page * 4096, os.RWF_NOWAIT) == 4096
    except BlockingIOError:
        return False
def timed(work):
    begin = time.monotonic()
    work()
    return time.monotonic() - begin
def say(value): print(json.dumps(value))
"""


@contextlib.contextmanager
def disk_with_file(**settings):
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as folder, SlowDisk(folder, **settings) as disk:
        with open(f"{folder}/file", "wb") as f:
            f.write(bytes(FILE_MB << 20))
        yield disk


def spawn(disk, code):
    return subprocess.Popen([sys.executable, "-c", PRELUDE + code], cwd=disk.root, env={**os.environ, **disk.environment},
                            stdout=subprocess.PIPE)


def run(disk, code):
    return json.loads(spawn(disk, code).communicate(timeout=120)[0])


def expect_rate(rate, limit, least, what):
    expect(rate <= limit * 1.03 and (not IS_LONG or rate >= limit * least), f"{rate:.0f} {what} a second, and the limit is {limit}")
    return f"{rate:.0f} of {limit} {what} a second"


def one_thread_waits_for_each_read():
    with disk_with_file(read_us=1000, cache_mb=64) as disk:
        seconds = run(disk, "say(timed(lambda: [read(p) for p in pages[:300]]))")
        expect(disk.counts()["reads"] == disk.counts()["read_waits"] == 300, str(disk.counts()))
        return expect_rate(300 / seconds, 1000, 0.8, "reads")


def many_threads_reach_the_iops():
    with disk_with_file(read_us=10000, iops=2000, cache_mb=64) as disk:
        seconds = run(disk, "say(timed(lambda: list(concurrent.futures.ThreadPoolExecutor(64).map(read, pages))))")
        expect(seconds < FILE_MB * 128 * 0.01 / 2, f"the reads do not overlap: {seconds:.1f} s")
        return expect_rate(disk.counts()["reads"] / seconds, 2000, 0.95, "reads")


def sequential_reads_and_writes_reach_the_bandwidth():
    with disk_with_file(read_us=1000, iops=3000, mb_per_s=50, cache_mb=64) as disk:
        reading, writing = run(disk, f"say([timed(lambda: [read(p) for p in range({FILE_MB * 256})]), "
                                     f"timed(lambda: (os.pwrite(fd, bytes({FILE_MB << 20}), 0), os.fdatasync(fd)))])")
        counts = disk.counts()
        expect(counts["read_bytes"] == counts["dirtied_bytes"] == FILE_MB << 20 and counts["reads"] < FILE_MB * 10, str(counts))
        return ", ".join(expect_rate(FILE_MB * 1.048576 / seconds, 50, 0.9, "MB") for seconds in (reading, writing))


def the_cache_has_its_size():
    with disk_with_file(cache_mb=2) as disk:
        kept = run(disk, "[read(p) for p in pages]; say(sum(map(is_cached, pages)))")
        expect(0.95 * 512 <= kept <= 512, f"a cache of 512 pages has kept {kept}")


def a_missing_page_is_refused_until_advice_has_fetched_it():
    with disk_with_file(read_us=1000, cache_mb=64) as disk:
        seen = run(disk, """
before = is_cached(7)
os.posix_fadvise(fd, 7 * 4096, 4096, os.POSIX_FADV_WILLNEED)
while not is_cached(7): pass
os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
say([before, is_cached(7)])""")
        expect(seen == [False, False] and disk.counts()["reads"] == 1 and disk.counts()["read_waits"] == 0, f"{seen}, {disk.counts()}")


def a_stall_holds_calls_until_it_ends():
    for everything, call in ((False, "os.fsync(fd)"), (False, "read(3)"), (True, "os.write(fd, b'x')")):
        with disk_with_file(cache_mb=64) as disk:
            disk.stall(everything)
            with spawn(disk, call) as process:
                try:
                    await_that(lambda: disk.stalled_calls() == 1, f"{call} hangs", 60)
                    expect(process.poll() is None, f"{call} has returned")
                finally:
                    disk.resume()
            expect(process.returncode == 0, f"{call} has failed")


def written_by(pid):
    with open(f"/proc/{pid}/io") as f:
        return int(dict(line.split(": ") for line in f)["write_bytes"])


def it_sees_what_sherd_writes():
    """The kernel counts a page when it becomes dirty, as the model does. It counts nothing for a file system in memory."""
    with Server() as s, SlowDisk(s.data, cache_mb=256, keeps_syncs=1) as disk:
        s.environment.update(disk.environment)
        with contextlib.closing(s.start().connect()) as db:
            before, theirs = disk.counts(), written_by(s.process.pid)
            query(db, "CREATE TABLE t AS SELECT i, (SELECT string_agg(md5(i || '.' || j), '') FROM generate_series(1, 8) j) "
                      "FROM generate_series(1, 10000) i")
        ours, theirs = (disk.counts() - before)["dirtied_bytes"], written_by(s.process.pid) - theirs
        expect(0.9 < ours / (theirs or ours) < 1.1, f"the model has counted {ours} bytes, and the kernel {theirs}")
        expect(disk.counts(kinds=["raft log"])["syncs"] > 0, "the Raft log is not synced on the slow disk")
        expect(not disk.mapped_files(s.process.pid), f"mapped files: {disk.mapped_files(s.process.pid)}")
        return f"{ours} and {theirs} bytes"


def it_sees_what_postgresql_reads():
    with Postgres(["shared_buffers = 1MB", "autovacuum = off"]) as pg, SlowDisk(f"{pg.dir}/data", "postgres", cache_mb=256) as disk:
        def ask(sql):
            return subprocess.run(["psql", "-XAt", "-h", "127.0.0.1", "-p", str(pg.port), "-U", "sherd", "-c", sql], check=True,
                                  capture_output=True, text=True).stdout
        ask("CREATE TABLE t AS SELECT i, repeat('x', 500) FROM generate_series(1, 20000) i")
        pg.run("env", *(f"{k}={v}" for k, v in disk.environment.items()), f"{PG}/pg_ctl", "-D", f"{pg.dir}/data", "-w", "-l",
               f"{pg.dir}/log", "restart")
        size = int(ask("SELECT pg_relation_size('t')"))
        before = disk.counts(kinds=["table"])
        ask("SELECT count(*) FROM t")
        read = (disk.counts(kinds=["table"]) - before)["read_bytes"]
        expect(0.99 < read / size < 1.1, f"a scan of {size} bytes has read {read}")


def cached_reads_cost_little():
    """The server's CPU time for point reads that miss its own cache, with and without the library.

    Nothing else may be in the interval. A start without a checkpoint applies the load again and compacts it. The start itself
    misses a few pages. If the server then prepares for cold reads, that counts against the library."""
    def pgbench(s, *options):
        subprocess.run(["pgbench", *options, "-h", "127.0.0.1", "-p", str(s.ports["sql"]), "-U", "sherd", "sherd"], check=True,
                       capture_output=True)

    def cpu_seconds(s, environment):
        run(disk, "import pathlib; say(sum(len(p.read_bytes()) for p in pathlib.Path().rglob('*') if p.is_file()))")
        s.environment = {**os.environ, **environment}
        clock = ctypes.c_int()
        expect(ctypes.CDLL(None).clock_getcpuclockid(s.start().process.pid, ctypes.byref(clock)) == 0, "the server has no CPU clock")
        before, written, counts = time.clock_gettime(clock.value), written_by(s.process.pid), disk.counts()
        pgbench(s, "-n", "-S", "-M", "prepared", "-c", "4", "-t", "10000")
        seconds, written = time.clock_gettime(clock.value) - before, written_by(s.process.pid) - written
        s.stop()
        missed = (disk.counts() - counts)["reads"]
        expect(missed == 0 and written < 1 << 20, f"these were not only cached reads: {missed} disk reads, {written} bytes written")
        return seconds

    with Server(values={"storage.cache_mb": 1}) as s, SlowDisk(s.data, cache_mb=1024) as disk:
        pgbench(s.start(), "-i", "-s", "2")
        checkpoints = s.metric("sherd_raft_checkpoints_total")
        await_that(lambda: s.metric("sherd_raft_checkpoints_total") > checkpoints, "a checkpoint of the load", 60)
        with contextlib.closing(s.connect()) as db:
            query(db, "VACUUM FULL")
        s.stop()
        ratio = statistics.median(cpu_seconds(s, disk.environment) / cpu_seconds(s, {}) for _ in range(7))
        expect(ratio < 1.05, f"the library costs {ratio - 1:.1%}")
        return f"{ratio - 1:+.1%}"


def main():
    cases = [one_thread_waits_for_each_read, many_threads_reach_the_iops, sequential_reads_and_writes_reach_the_bandwidth,
             the_cache_has_its_size, a_missing_page_is_refused_until_advice_has_fetched_it, a_stall_holds_calls_until_it_ends,
             it_sees_what_sherd_writes, it_sees_what_postgresql_reads, *[cached_reads_cost_little] * IS_LONG]
    return run_cases([(f.__name__.replace("_", " "), f) for f in cases])


if __name__ == "__main__":
    sys.exit(main())

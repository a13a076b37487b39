"""The servers and the load driver of size.py: one node of sherd or one PostgreSQL, on the real disk or on the slow one."""
import contextlib
import dataclasses
import glob
import os
import shutil
import signal
import subprocess
import tempfile
import time

import psycopg2
from systems import PG, as_postgres, cpu_ticks, sh

from ports import free_port_range, give_back
from server import Server, expect
from slow_disk import SlowDisk


class System:
    """A server in a directory of its own. cache_mb is the size of its own cache. With is_slow it runs on self.disk, which has no
    delays until a case sets some."""
    user, role = None, "sherd"

    def __init__(self, stack, folder, is_slow):
        self.stack, self.folder = stack, folder
        self.dir = stack.enter_context(tempfile.TemporaryDirectory(dir=folder))
        self.data = os.path.join(self.dir, "data")
        self.port = free_port_range(1)
        stack.callback(give_back, self.port)
        self.disk = stack.enter_context(SlowDisk(self.data, self.user)) if is_slow else None
        self.environment = self.disk.environment if is_slow else {}

    def connect(self):
        db = psycopg2.connect(host="127.0.0.1", port=self.port, user="sherd", dbname="postgres")
        db.autocommit = True
        return contextlib.closing(db)

    def sql(self, *statements):
        """Returns the rows of the last one."""
        with self.connect() as db, db.cursor() as cursor:
            for statement in statements:
                cursor.execute(statement)
            return cursor.fetchall() if cursor.description else None

    def address(self):
        return ["-h", "127.0.0.1", "-p", str(self.port), "-U", self.role, "postgres"]

    def cpu_seconds(self):
        return cpu_ticks(self.pids()) / os.sysconf("SC_CLK_TCK")

    def written_bytes(self):
        """By the kernel's count. That of a process includes the children that have ended."""
        total = 0
        for pid in [p for root in self.pids() for p in (root, *children(root))]:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{pid}/io") as f:
                total += int(dict(line.split(": ") for line in f)["write_bytes"])
        return total

    def stored_bytes(self):
        """Of tables and indexes. For sherd, the write-ahead log of the state store stands for the rows in the memtable."""
        total = 0
        for path in glob.glob(f"{self.data}/{self.stored_files}"):
            with contextlib.suppress(FileNotFoundError):
                total += os.path.getsize(path)
        return total

    def settle(self, seconds=60):
        """Waits until the background work of a load is done."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            before = self.cpu_seconds()
            time.sleep(0.25)
            if self.cpu_seconds() - before < 0.02:
                return


def children(pid):
    with open(f"/proc/{pid}/task/{pid}/children") as f:
        return f.read().split()


class PostgresNode(System):
    is_sherd, user, stored_files = False, "postgres", "base/*/*"

    def __init__(self, stack, folder, cache_mb, is_slow=False):
        super().__init__(stack, folder, is_slow)
        shutil.chown(self.dir, "postgres")
        as_postgres([f"{PG}/initdb", "-D", self.data, "-A", "trust", "-U", "sherd", "--locale=C.UTF-8", "-N"], cwd="/")
        with open(f"{self.data}/postgresql.conf", "a") as f:
            f.write(f"listen_addresses = '127.0.0.1'\nport = {self.port}\nunix_socket_directories = '{self.dir}'\nmax_wal_size = 4GB\n"
                    "random_page_cost = 1.1\neffective_io_concurrency = 64\n")
        stack.callback(self.stop, "immediate")
        self.start(cache_mb)

    def start(self, cache_mb):
        as_postgres(["env", *(f"{k}={v}" for k, v in self.environment.items()), f"{PG}/pg_ctl", "-D", self.data, "-w", "-l",
                     f"{self.dir}/log", "-o", f"-c shared_buffers={cache_mb}MB", "start"], cwd="/")

    def stop(self, mode="fast"):
        if os.path.exists(f"{self.data}/postmaster.pid"):
            as_postgres([f"{PG}/pg_ctl", "-D", self.data, "-m", mode, "-t", "600", "stop"], cwd="/")

    def pids(self):
        with open(f"{self.data}/postmaster.pid") as f:
            return [int(f.readline())]


class SherdNode(System):
    is_sherd, stored_files = True, "state*/[0-9]*"

    def __init__(self, stack, folder, cache_mb, is_slow=False, binaries=None, values=None):
        super().__init__(stack, folder, is_slow)
        self.binaries = binaries
        self.server = Server(self.dir, self.port, {"node.memory_mb": max(2048, 1024 + 3 * cache_mb), "backup.directories": f"[{folder}]",
                                                   **(values or {})})
        self.server.binary = os.path.join(binaries, "sherdd")
        self.server.environment.update(self.environment)
        stack.callback(self.server.stop, signal.SIGKILL)
        self.start(cache_mb)

    def start(self, cache_mb):
        self.server.values["storage.cache_mb"] = cache_mb
        self.server.start(600)

    def stop(self):
        expect(not self.disk or not self.disk.mapped_files(self.pids()[0]), "the server maps files, whose reads the slow disk misses")
        self.server.stop(seconds=600)

    def pids(self):
        return [self.server.process.pid]

    def another(self, cache_mb, is_slow=False, **values):
        """A further server of the same build."""
        return SherdNode(self.stack, self.folder, cache_mb, is_slow, self.binaries, values)


@dataclasses.dataclass
class Load:
    """What pgbench has logged. With a fixed rate, a latency counts from when the transaction was due."""
    seconds: float = 0
    ms: list = dataclasses.field(default_factory=list)

    def rate(self):
        return len(self.ms) / self.seconds

    def percentile(self, percent):
        return sorted(self.ms)[min(len(self.ms) * percent // 100, len(self.ms) - 1)]


@contextlib.contextmanager
def clients(system, script, count, *options):
    """Runs pgbench during the block, or to its end if the options set one. script: its text, or None."""
    with tempfile.TemporaryDirectory(dir=system.folder) as folder:
        has_end = "-t" in options or "-T" in options
        with open(f"{folder}/script", "w") as f:
            f.write(script or "")
        command = ["pgbench", "-n", "-l", "-M", "prepared", "-c", str(count), *map(str, options), *["-T", "86400"] * (not has_end),
                   *["-f", "script"] * bool(script), *system.address()]
        load, begin = Load(), time.monotonic()
        with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as bench:
            try:
                yield load
                if not has_end:
                    bench.send_signal(signal.SIGALRM)  # Its time is over.
                said = bench.communicate()[0]
            finally:
                bench.kill()
        expect(bench.returncode == 0, said)
        load.seconds = time.monotonic() - begin
        with open(glob.glob(f"{folder}/pgbench_log.*")[0]) as log:
            load.ms = [int(line.split()[2]) / 1000 for line in log if line.split()[2].isdigit()]


def run_clients(system, script, count, *options):
    with clients(system, script, count, *options) as load:
        pass
    return load


def fill_pgbench(system, scale):
    sh(["pgbench", "-i", "-q", "-s", str(scale), *system.address()])

"""A slow disk with a page cache of a set size, for sherd and for PostgreSQL. test/lib/slow_disk.c describes the model.

    with SlowDisk(server.data) as disk:
        server.environment.update(disk.environment)
        server.start()
        disk.set(**CLOUD, cache_mb=64)

A new disk has no delays and no limits, and its cache has every page. Everything can be changed while programs run.
"""
import atexit
import collections
import ctypes
import functools
import mmap
import os
import pathlib
import shutil
import subprocess
import tempfile

# An ordinary network disk of a cloud.
CLOUD = {"read_us": 1000, "sync_us": 1000, "iops": 3000, "mb_per_s": 125}
KINDS = ("raft log", "raft table", "log", "table", "other")
COUNTS = ("reads", "read_bytes", "read_waits", "dirtied_bytes", "writes", "syncs")
SET_BYTES, SETS_A_MB, CACHE_MB_MAX, FIXED_BYTES = 256, 32, 65536, 4 << 20


class ThreadCounts(ctypes.Structure):
    _fields_ = (("name", ctypes.c_char * 16), ("kinds", ctypes.c_uint64 * len(COUNTS) * len(KINDS)))


class Shared(ctypes.Structure):
    """The beginning of struct disk."""
    _fields_ = (*((name, ctypes.c_uint64) for name in ("read_us", "sync_us", "iops", "bytes_per_s", "sets", "generation", "stall",
                                                       "keeps_syncs", "fails_syncs", "fails_reads", "zeroes_reads", "cuts_reads",
                                                       "fails_lookups", "stalled_calls")),
                ("root", ctypes.c_char * 512), ("faulty", ctypes.c_char * 512), ("threads", ThreadCounts * 32))


@functools.cache
def library(name):
    """Builds test/lib/NAME.c for LD_PRELOAD, and returns its path."""
    folder = tempfile.mkdtemp(prefix="sherd-slow-disk-")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    os.chmod(folder, 0o755)  # PostgreSQL runs as another user.
    source = pathlib.Path(__file__).parents[1] / "lib" / f"{name}.c"
    subprocess.run(["cc", "-O2", "-Wall", "-D_GNU_SOURCE", "-U_FORTIFY_SOURCE", "-ftls-model=initial-exec", "-shared", "-fPIC",
                    "-o", f"{folder}/{name}.so", source], check=True)
    return f"{folder}/{name}.so"


class SlowDisk:
    """The disk of the files below `root`. user: who runs the programs, if that is not the caller."""

    def __init__(self, root, user=None, **settings):
        self.root = os.path.realpath(root)
        fd, self.path = tempfile.mkstemp(prefix="sherd-slow-disk-", dir="/dev/shm" if os.access("/dev/shm", os.W_OK) else None)
        os.ftruncate(fd, FIXED_BYTES + CACHE_MB_MAX * SETS_A_MB * SET_BYTES)  # The file is sparse.
        self.shared = Shared.from_buffer(mmap.mmap(fd, ctypes.sizeof(Shared)))
        os.close(fd)
        if user:
            shutil.chown(self.path, user)
        self.shared.root = self.root.encode()
        self.set(**{"faulty": b"*", **settings})
        self.environment = {"LD_PRELOAD": library("slow_disk"), "SLOW_DISK": self.path,
                            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}

    def set(self, **settings):
        """read_us and sync_us are latencies. iops, mb_per_s and cache_mb are limits, and 0 is none. Setting cache_mb empties the cache.
        With keeps_syncs the real disk is synced, too. With fails_syncs, fsync and fdatasync return EIO, and with fails_reads
        reads do. With zeroes_reads they give zeros, and with cuts_reads nothing. With fails_lookups, access() returns EIO.
        faulty is a glob for the paths of these reads."""
        for name, value in settings.items():
            if name == "mb_per_s":
                self.shared.bytes_per_s = int(value * 1e6)
            elif name == "cache_mb":
                self.shared.sets = int(min(value, CACHE_MB_MAX) * SETS_A_MB)
                self.evict()
            elif name in ("read_us", "sync_us", "iops", "keeps_syncs", "fails_syncs", "fails_reads", "zeroes_reads", "cuts_reads",
                          "fails_lookups", "faulty"):
                setattr(self.shared, name, value)
            else:
                raise ValueError(f"a slow disk has no setting {name}")

    def evict(self):
        """Empties the page cache, unless it is unlimited."""
        self.shared.generation += 1

    def stall(self, everything=False):
        """Syncs and reads of missing pages hang. With everything=True so do writes, and calls that create, replace or remove a file."""
        self.shared.stall = 2 if everything else 1

    def resume(self):
        self.shared.stall = 0

    def stalled_calls(self):
        return self.shared.stalled_calls

    def counts(self, threads="", kinds=KINDS):
        """A Counter of COUNTS, for the threads whose names begin with one of these prefixes. Subtract an earlier one for an interval."""
        total = collections.Counter()
        for thread in self.shared.threads:
            if thread.name.decode().startswith(threads):
                for kind in kinds:
                    total.update(dict(zip(COUNTS, thread.kinds[KINDS.index(kind)], strict=True)))
        return total

    def mapped_files(self, pid):
        """The files of this disk that a process has mapped. The model does not see their reads."""
        with open(f"/proc/{pid}/maps") as maps:
            return {line.split(maxsplit=5)[5].strip() for line in maps if f" {self.root}/" in line}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.resume()
        os.unlink(self.path)

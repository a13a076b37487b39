"""Samples memory, disk, descriptors and latency, and checks that they level off. A control probe measures the machine without sherd."""
import collections
import contextlib
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import time

from stopwatch import Stopwatch

from .alerts import scrape, total
from .journal import FILLING, SLOW_SYNC, STALL, Fault

MB = 1 << 20
TRANSFER_SECONDS_MAX = 15
PROBES_A_SAMPLE = 120
GROWTH_MAX, SLOWDOWN_MAX = 1.15, 1.5
# What a figure may grow by beyond GROWTH_MAX. The Raft logs and their mirrors fill up and are cut in cycles that are not much shorter
# than the run. Fences move between the nodes with the leaders.
SLACK = {"resident_mb": 24, "heap_mb": 4, "raft_memory_mb": 32, "raft_mb": 48, "rows_mb": 8, "logs_mb": 2, "descriptors": 8, "threads": 2,
         "sockets": 4, "mappings": 100, "series": 10, "metadata_keys": 20, "fences": 60, "replicas": 3, "backups_mb": 4, "mirror_mb": 48}
# Restarts do not reset these, so they can be compared over a longer time, in which slow growth exceeds the allowance.
STORED = ("rows_mb", "raft_mb", "mirror_mb", "backups_mb", "metadata_keys")


def megabytes_in(*folders):
    blocks = 0
    for folder in folders:
        for parent, _, names in os.walk(folder):
            for name in names:
                with contextlib.suppress(FileNotFoundError):  # Compactions delete files meanwhile.
                    blocks += os.stat(os.path.join(parent, name)).st_blocks
    return blocks * 512 / MB


def has_grown(name, before, after):
    """Compares two dictionaries of figures. A latency or a processor time counts only by how much more it has grown than the probe's."""
    if name in SLACK:
        return after[name] > before[name] * GROWTH_MAX + SLACK[name]
    control = "control_cpu_us" if name == "cpu_percent" else name.replace("latency", "control")
    return control != name and after[name] > before[name] * SLOWDOWN_MAX * max(after[control] / before[control], 1)


class Control:
    """Imitates a transaction by round trips to another process and a sync. It records the machine's own troubles as faults."""

    def __init__(self, directory, journal):
        self.path, self.journal, self.clock = pathlib.Path(directory, "control"), journal, Stopwatch()
        self.echo = subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.timings, self.costs, self.free, self.last = [], [], [], time.monotonic()

    def probe(self):
        begin, used = time.monotonic(), time.thread_time()
        for _ in range(20):
            self.echo.stdin.write(b".")
            self.echo.stdout.read(1)
        with open(self.path, "ab", buffering=0) as f:
            f.write(b".")
            written = time.monotonic()
            os.fdatasync(f)
        end = time.monotonic()
        self.timings.append((begin, end))
        self.costs.append(time.thread_time() - used)
        if (stalled := max(end - written, end - self.last - self.clock.between(self.last, end))) > 1:
            self.journal.note(f"the machine has stalled for {stalled:.1f} s")
            self.journal.faults.append(Fault(STALL, self.last, end))
        elif end - written > 0.1:
            self.journal.faults.append(Fault(SLOW_SYNC, written, end))
        self.last = end

    def watch_space(self):
        """Other programs may fill the disk. The nodes measure from their own starts, so any earlier reading counts."""
        now, free = time.monotonic(), shutil.disk_usage(self.path.parent).free
        if any(now - then > 600 and (was - free) / (now - then) > free / (2 * 86400) for then, was in self.free):
            self.journal.faults.append(Fault(FILLING, now, now))
        self.free.append((now, free))

    def close(self):
        self.clock.stop()
        self.echo.communicate()


class Resources:
    def __init__(self, sites, app, control, journal):
        self.sites, self.app, self.control, self.journal = sites, app, control, journal
        self.samples = collections.defaultdict(list)  # For each subject, pairs of a time and its figures.
        self.cpu_seconds, self.last = {}, time.monotonic()

    def record(self, subject, figures):
        self.samples[subject].append((time.monotonic(), figures))
        self.journal.note(f"sample {subject}: " + " ".join(f"{name}={round(value, 1):g}" for name, value in figures.items()))

    def sample_node(self, node):
        """Returns the processor time that the node has used since its last sample."""
        process, metrics = node.process, scrape(node)
        if process is None or not total(metrics, "up"):
            return 0
        proc, data = pathlib.Path(f"/proc/{process.pid}"), pathlib.Path(node.data_dir)
        try:
            status = dict(re.findall(r"^(\w+):\s+(\d+)", (proc / "status").read_text(), re.M))
            figures = {"resident_mb": int(status["RssAnon"]) / 1024, "threads": int(status["Threads"]),
                       "descriptors": len(os.listdir(proc / "fd")), "mappings": (proc / "maps").read_text().count("\n"),
                       "sockets": sum(path.is_socket() for path in (proc / "fd").iterdir())}
            cpu = sum(map(int, (proc / "stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")
        except (FileNotFoundError, ProcessLookupError, KeyError):  # It has just been killed.
            return 0
        raft = total(metrics, "sherd_raft_log_memory_bytes") + total(metrics, "sherd_raft_memtable_bytes")
        stores = [p for p in (*data.iterdir(), *data.glob("mirror/*")) if p.name not in ("raft", "mirror")]
        self.record(f"node {node.number}", {
            **figures, "heap_mb": (total(metrics, "sherd_memory_used_bytes") - raft) / MB, "raft_memory_mb": raft / MB,
            "raft_mb": megabytes_in(data / "raft"), "mirror_mb": megabytes_in(data / "mirror/raft"), "rows_mb": megabytes_in(*stores),
            "logs_mb": megabytes_in(f"{node.dir}/log"), "series": len(metrics), "metadata_keys": total(metrics, "sherd_meta_keys"),
            "fences": total(metrics, "sherd_shard_fences"), "replicas": total(metrics, "sherd_shard_replicas")})
        used, self.cpu_seconds[process] = cpu - self.cpu_seconds.get(process, 0), cpu
        return used

    def sample_latency(self, since):
        transfers, probes = ([t for t in source.timings if t[1] > since] for source in (self.app, self.control))
        for begin, end in transfers:
            if end - begin > TRANSFER_SECONDS_MAX and self.control.clock.between(begin, end) > TRANSFER_SECONDS_MAX:
                self.journal.find("stall without a fault", f"a transfer took {end - begin:.0f} s")
        if min(len(transfers), len(probes)) >= 30:
            figures = {}
            for name, timings in ("latency", transfers), ("control", probes):
                deciles = statistics.quantiles((1000 * (end - begin) for begin, end in timings), n=10)
                figures.update({f"{name}_p50_ms": deciles[4], f"{name}_p90_ms": deciles[8]})
            self.record("transfers", {**figures, "longest_ms": 1000 * max(end - begin for begin, end in transfers)})

    def sample(self):
        cpu = sum(self.sample_node(node) for node in self.sites.nodes)
        since, self.last = self.last, time.monotonic()
        self.record("all", {"cpu_percent": 100 * cpu / max(self.last - since, 60), "backups_mb": megabytes_in(self.sites.backups),
                            "control_cpu_us": 1e6 * statistics.median(self.control.costs[-PROBES_A_SAMPLE:] or [0]),
                            "transfers": sum(self.app.acknowledged), "load": os.getloadavg()[0]})
        self.sample_latency(since)

    def judge(self, *quarters):
        """Compares the medians of the last of three periods with those of the second, and for stored data also of the first."""
        for subject in *(f"node {node.number}" for node in self.sites.nodes), "all", "transfers":
            periods = [[figures for at, figures in self.samples[subject] if begin <= at < end] for begin, end in quarters]
            if min(map(len, periods)) < 5:
                self.journal.find("too few samples", subject)
                continue
            early, before, after = ({name: statistics.median(f[name] for f in period) for name in period[0]} for period in periods)
            self.journal.note(f"trend of {subject}: " + ", ".join(f"{name} {before[name]:.1f} to {after[name]:.1f}" for name in before))
            for name in before:
                if has_grown(name, before, after) or (name in STORED and has_grown(name, early, after)):
                    self.journal.find(f"{name} grows", f"{subject}: {early[name]:.1f}, {before[name]:.1f}, then {after[name]:.1f}")

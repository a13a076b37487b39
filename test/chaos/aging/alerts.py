"""Checks that each alert has a cause, and ends with it. The delays of the rules are cut short, since most are longer than any fault."""
import collections
import http.client
import math
import os
import time

from alert_rules import EXPRESSIONS, fires, samples_of

from .deployment import sherd
from .journal import FILLING, INJECTED, OUTAGES, SLOW_SYNC, STALL

DELAY_SECONDS = 15
# A link that has failed repeatedly is avoided for up to 600 rounds of probes, and an election timeout has five (server/links).
DETOUR_SECONDS = 600 / 5 * int(os.environ.get("SHERD_ELECTION_MS", 500)) / 1000
# The faults that explain an alert, and the seconds for which it looks back. An alert in neither table must never fire.
CAUSES = {**dict.fromkeys(("Down", "MajorityLost", "NoMetadataLeader", "ShardsWithoutLeader", "NodesDead", "NodeNotReady",
                           "ShardsUnderreplicated", "ArchiveFailing", "StandbyBehind", "StatementBlocked"), (OUTAGES, 0)),
          "LinksBroken": (OUTAGES, DETOUR_SECONDS), "NoFailureTolerated": (OUTAGES, DETOUR_SECONDS),
          "ManyErrors": (OUTAGES, 360), "SlowDisk": ((STALL, SLOW_SYNC), 360), "DiskStalls": ((*OUTAGES, SLOW_SYNC), 0),
          "ClockLags": ((STALL,), 0), "DiskFillsUp": ((FILLING,), 60),
          "FileDamaged": (OUTAGES, 0), **dict.fromkeys(("FileRepaired", "DiskFailing"), ((INJECTED,), 24 * 3600))}
# These alerts report that a counter has risen within so many seconds. Each rise needs a fault.
EVENTS = {"UnknownOutcomes": ("sherd_txn_unknown_total", 17 * 60), "BackupFailed": ("sherd_archive_failures_total", 62 * 60)}


def scrape(node):
    try:
        with node.get("/metrics", 5) as reply:
            return samples_of(node.number, reply.read().decode())
    except (OSError, http.client.HTTPException):
        return samples_of(node.number, "")


def total(samples, metric):
    return sum(value for name, _, value in samples if name == metric)


class Alerts:
    """The alerts of one site."""

    def __init__(self, site, nodes, journal):
        self.site, self.nodes, self.journal = site, nodes, journal
        self.firing = {}  # For each alert, when it began or last had a cause.
        self.last_fired, self.last_event = {}, {}
        self.counters, self.episodes = collections.Counter(), collections.Counter()

    def count_events(self, node, samples, now):
        for name, (metric, _) in EVENTS.items():
            key = name, node.number, node.starts
            if (count := total(samples, metric)) > self.counters[key]:
                self.counters[key], self.last_event[name] = count, now
                if not self.journal.had_fault(now):
                    self.journal.find(f"{name} without a fault", f"{metric} of node {node.number} has risen to {count:.0f}")

    def has_cause(self, name, now):
        if name in EVENTS:
            return now < self.last_event.get(name, -math.inf) + EVENTS[name][1]
        kinds, seconds = CAUSES.get(name, ((), 0))
        return self.journal.had_fault(now - seconds, kinds)

    def awaits_recovery(self):
        """Whether an alert fires that has to end without further faults, and has not been reported yet."""
        return any(since < math.inf and name in CAUSES and CAUSES[name][0] == OUTAGES for name, since in self.firing.items())

    def look(self):
        now, samples = time.monotonic(), []
        for node in self.nodes:
            samples += (own := scrape(node))
            self.count_events(node, own, now)
        names = {name for name in EXPRESSIONS if fires(name, samples)}
        if names != set(self.firing):
            self.journal.note(f"alerts of the {self.site}: {', '.join(sorted(names)) or 'none'}")
        self.episodes.update(names - set(self.firing))
        self.last_fired.update(dict.fromkeys(names, now))
        self.firing = {name: now if self.has_cause(name, now) else self.firing.get(name, now) for name in names}
        for name, since in self.firing.items():
            if now - since >= (DELAY_SECONDS if name in CAUSES else 0) and not self.has_cause(name, now):
                self.firing[name] = math.inf  # It is reported once.
                self.journal.find(f"alert {name} of the {self.site} without a cause", sherd("status", node=self.nodes[0]).stdout)

"""Measures how long something takes, less the time for which the whole machine has stalled.

The witnesses of a stall are threads, one on each core, that only sleep. They never talk to a server, so a server that stalls by itself
cannot make them late, and all of its time counts. Every bound on a time that allows for a busy machine uses this one mechanism.
"""
import os
import threading
import time

SLEEP_SECONDS = 0.01
STALL_SECONDS = 0.05  # A witness that wakes up so much too late has seen a stall.


class Witness(threading.Thread):
    def __init__(self, core):
        super().__init__(daemon=True)
        self.core, self.is_stopped = core, False
        self.late = []  # (when it was due, when it woke up)
        self.due = time.monotonic() + SLEEP_SECONDS
        self.start()

    def run(self):
        os.sched_setaffinity(0, {self.core})  # This affects only the calling thread.
        while not self.is_stopped:
            time.sleep(SLEEP_SECONDS)
            now = time.monotonic()
            if now - self.due > STALL_SECONDS:
                self.late.append((self.due, now))
            self.due = now + SLEEP_SECONDS

    def stalls(self):
        """The caller may be the first to run after a stall, so one that is not yet recorded is included."""
        now, due = time.monotonic(), self.due
        return self.late + ([(due, now)] if now - due > STALL_SECONDS and not self.is_stopped else [])


class Stopwatch:
    def __init__(self):
        self.begin = time.monotonic()
        self.witnesses = [Witness(core) for core in os.sched_getaffinity(0)]

    def between(self, begin, end):
        """The seconds between two readings of time.monotonic() that lie in no stall."""
        seconds, counted = end - begin, begin
        for first, last in sorted(stall for witness in self.witnesses for stall in witness.stalls()):
            first, last = max(first, counted), min(last, end)
            if first < last:
                seconds, counted = seconds - (last - first), last
        return seconds

    @property
    def seconds(self):
        return self.between(self.begin, time.monotonic())

    def measure(self, run):
        begin = time.monotonic()
        run()
        return self.between(begin, time.monotonic())

    def stop(self):
        """Ends the witnesses. The stalls that they have seen are kept."""
        for witness in self.witnesses:
            witness.is_stopped = True
        for witness in self.witnesses:
            witness.join()

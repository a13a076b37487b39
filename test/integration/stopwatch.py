"""Measures how long something takes, without the stalls of a busy machine."""
import threading
import time

from wire import Wire


class Stopwatch(threading.Thread):
    """Counts seconds, less the time for which this process or one of the nodes has stalled.

    It keeps sending Sync to the nodes, which answer that without running a statement. A slow round
    counts as stall_seconds."""

    def __init__(self, cluster, nodes=(1, 2, 3), stall_seconds=0.2):
        super().__init__(daemon=True)
        self.wires = [Wire(cluster.sql_port(n), timeout=120) for n in nodes]
        self.seconds, self.stall_seconds, self.stopped = 0, stall_seconds, threading.Event()
        self.start()

    def run(self):
        last = time.monotonic()
        while not self.stopped.wait(0.02):
            for w in self.wires:
                w.send((b"S", b""))
                w.until(b"Z")
            now = time.monotonic()
            self.seconds += min(now - last, self.stall_seconds)
            last = now

    def measure(self, run):
        begin = self.seconds
        run()
        return self.seconds - begin

    def stop(self):
        if not self.is_alive():
            raise RuntimeError("the stopwatch has lost a node, so its times are too short")
        self.stopped.set()
        self.join()
        for w in self.wires:
            w.close()

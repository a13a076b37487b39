"""What the clients of each node experience. A writer stays on its node, and updates rows of its own in all shards of a table, so only a
fault can make it wait."""
import threading
import time

import psycopg2

import client

ROWS = 24  # of each writer
REST_SECONDS = 0.05
DEADLINE_SECONDS = 10.0


class Writer(threading.Thread):
    def __init__(self, node, ended):
        super().__init__(daemon=True)
        self.node, self.ended = node, ended
        self.commits = [time.monotonic()]  # The first is only when it began.
        self.last_error = ""
        self.start()

    def run(self):
        session = client.Session(self.node, DEADLINE_SECONDS)
        rows = tuple(range(self.node.number * ROWS, (self.node.number + 1) * ROWS))
        while not self.ended.wait(REST_SECONDS):
            try:
                if session.conn is None:
                    session.connect()
                session.auto("UPDATE pulse SET v = v + 1 WHERE id IN %s", (rows,))
                self.commits.append(time.monotonic())
            except (psycopg2.Error, client.Timeout) as e:
                self.last_error = str(e).strip().split("\n")[0] or "no answer"
                if getattr(e, "pgcode", None) is None:
                    session.close()
        session.close()

    def longest_pause(self, begin, end, clock):
        """The longest time without a commit between two readings of time.monotonic(), less the stalls of the machine."""
        times = [begin, *(t for t in list(self.commits) if begin < t < end), end]
        return max(clock.between(a, b) for a, b in zip(times, times[1:]))


class Writers:
    """A context that creates the table, and has a writer on each node of the cluster."""

    def __init__(self, cluster):
        self.cluster, self.ended = cluster, threading.Event()
        self.by_node = {}

    def __enter__(self):
        session = client.Session(self.cluster.nodes[0], 60)
        session.connect()
        session.sql("CREATE TABLE pulse (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = %s)",
                    (2 * len(self.cluster.storage),))
        session.sql("INSERT INTO pulse SELECT generate_series(1, %s), 0", ((len(self.cluster.nodes) + 1) * ROWS,))
        session.close()
        self.by_node = {n.number: Writer(n, self.ended) for n in self.cluster.nodes}
        return self

    def __exit__(self, *_):
        self.ended.set()
        for writer in self.by_node.values():
            writer.join()

    def wait_until_settled(self, seconds=120):
        """Until every writer commits and every storage node leads a shard, so that the next fault matters wherever it strikes.
        A node that has lost packets leads nothing for a minute."""
        begin = time.monotonic()
        while True:
            shards = (self.cluster.status() or {"shards": []})["shards"]
            idle = {n.number for n in self.cluster.storage} - {shard.get("leader") for shard in shards}
            waiting = {number: w.last_error for number, w in self.by_node.items() if w.commits[-1] < begin}
            if not idle and not waiting:
                return
            if time.monotonic() > begin + seconds:
                raise RuntimeError(f"after {seconds} s without a fault, nodes {idle} lead nothing and these clients wait: {waiting}")
            time.sleep(0.3)

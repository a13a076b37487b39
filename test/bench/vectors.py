#!/usr/local/lib/sherd-tests/python/bin/python
"""Nearest-neighbor searches on one sherd node and on PostgreSQL with pgvector, both with USING hnsw and the cosine distance.

It prints the time of the index build, recall and speed for each hnsw.ef_search, the speed of an exact search, the same after half of
the rows have been replaced, and peak memory. Beside each time stands the CPU time of the server. Run it as root.
"""
import argparse
import contextlib
import os
import pathlib
import struct
import sys
import time

import numpy as np
import psycopg
from pgvector.psycopg import register_vector

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
from cluster import Cluster  # noqa: E402
from postgres import Postgres  # noqa: E402

K, RECALL = 10, 0.95
SEARCH = f"SELECT id FROM items ORDER BY v <=> %b LIMIT {K}"


class Embeddings:
    """Imitates embeddings of texts. A vector is the sum of a direction that all share, one of 100 topics, one of 4,000 subtopics of very
    different sizes, and a part of its own, which is the largest. Variances fall with the rank of a dimension, as in real embeddings.
    The result is rotated at random and scaled to length 1."""

    def __init__(self, dims, seed):
        self.rng = rng = np.random.default_rng(seed)
        self.spectrum = (np.arange(dims, dtype=np.float32) + 4) ** -0.6
        self.spectrum /= np.linalg.norm(self.spectrum)
        self.rotation = np.linalg.qr(rng.standard_normal((dims, dims)))[0].astype(np.float32)
        self.centers = 0.5 * self.draw(1) + 0.7 * self.draw(100)[rng.integers(100, size=4000)] + 0.6 * self.draw(4000)
        self.weights = (np.arange(4000) + 20.0) ** -0.8
        self.weights /= self.weights.sum()

    def draw(self, n):
        return self.rng.standard_normal((n, len(self.spectrum)), dtype=np.float32) * self.spectrum

    def take(self, n):
        v = (self.centers[self.rng.choice(len(self.centers), size=n, p=self.weights)] + 0.8 * self.draw(n)) @ self.rotation
        return (v / np.linalg.norm(v, axis=1, keepdims=True)).astype(np.float32)


def true_neighbors(ids, vectors, queries):
    return [set(ids[np.argpartition(-scores, K)[:K]].tolist())
            for part in np.array_split(queries, len(queries) // 50 + 1) for scores in part @ vectors.T]


class System:
    def __init__(self, name, port, pid):
        self.name, self.pid = name, pid
        self.conn = psycopg.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd", autocommit=True, prepare_threshold=0)
        self.run("CREATE EXTENSION vector")
        register_vector(self.conn)

    def run(self, sql):
        self.conn.execute(sql, prepare=False)

    def say(self, text):
        print(f"{self.name:9} {text}", flush=True)

    def cpu_seconds(self):
        """Of the server's process and its children."""
        ticks = 0
        for pid in [self.pid, *pathlib.Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split()]:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                ticks += sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def measure(self, work):
        """Returns the result, and the seconds by the clock and of CPU."""
        cpu, begin = self.cpu_seconds(), time.monotonic()
        result = work()
        return result, time.monotonic() - begin, self.cpu_seconds() - cpu

    def timed(self, what, work):
        _, wall, cpu = self.measure(work)
        self.say(f"{what}: {wall:.1f} s, CPU {cpu:.1f} s")

    def load(self, ids, vectors):
        dims = vectors.shape[1]
        with self.conn.cursor().copy("COPY items FROM STDIN (FORMAT binary)") as copy:
            copy.write(b"PGCOPY\n\xff\r\n\0" + bytes(8))
            for at in range(0, len(ids), 500):
                copy.write(b"".join(struct.pack(">hiiihh", 2, 4, i, 4 + 4 * dims, dims, 0) + v.tobytes()
                                    for i, v in zip(ids[at:at + 500], vectors[at:at + 500].astype(">f4"))))
            copy.write(b"\xff\xff")

    def search(self, what, queries, truth):
        """Returns the recall, the queries a second, and the milliseconds of CPU for each."""
        def work():
            return [{i for i, in self.conn.execute(SEARCH, (q,))} for q in queries]
        work()  # fills the caches
        found, wall, cpu = self.measure(work)
        recall = sum(len(f & t) for f, t in zip(found, truth)) / K / len(queries)
        result = recall, len(queries) / wall, 1000 * cpu / len(queries)
        self.say(f"{what}: recall {result[0]:.3f}, {result[1]:.0f} queries/s, CPU {result[2]:.2f} ms each")
        return result

    def sweep(self, what, settings, queries, truth):
        """Until the recall is above the aim, and at least up to the default."""
        results = []
        for ef in settings:
            self.run(f"SET hnsw.ef_search = {ef}")
            results.append(self.search(f"{what}, ef_search {ef}", queries, truth))
            if results[-1][0] >= RECALL and ef >= 40:
                break
        recalls, rates, cpus = zip(*sorted(results))
        if recalls[-1] >= RECALL:
            self.say(f"{what}, at recall {RECALL}: {np.interp(RECALL, recalls, rates):.0f} queries/s, "
                     f"CPU {np.interp(RECALL, recalls, cpus):.2f} ms each")

    def say_memory(self):
        status = pathlib.Path(f"/proc/{self.pid}/status").read_text()
        self.say(f"peak memory so far: {int(status.split('VmHWM:')[1].split()[0]) // 1024} MB")


def benchmark(s, arguments, replaces):
    maker = Embeddings(arguments.dims, arguments.seed)
    ids, vectors, queries = np.arange(arguments.rows), maker.take(arguments.rows), maker.take(arguments.queries)
    truth = true_neighbors(ids, vectors, queries)
    s.run(f"CREATE TABLE items (id int PRIMARY KEY, v vector({arguments.dims}))")
    s.timed("load", lambda: s.load(ids, vectors))
    s.run("VACUUM ANALYZE items")
    s.search("exact", queries[:10], truth)
    s.timed("index build", lambda: s.run("CREATE INDEX ON items USING hnsw (v vector_cosine_ops)"))
    s.sweep("index", arguments.ef_search, queries, truth)
    if replaces:
        fresh = maker.take(len(ids[::2]))
        ids[::2], vectors[::2] = arguments.rows + np.arange(len(fresh)), fresh
        s.timed("deleting half", lambda: s.run("DELETE FROM items WHERE id % 2 = 0"))
        s.timed("loading as many", lambda: s.load(ids[::2], fresh))
        s.run("VACUUM ANALYZE items")
        s.sweep("half replaced", arguments.ef_search, queries, true_neighbors(ids, vectors, queries))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", type=int, default=200000)
    parser.add_argument("--dims", type=int, default=384)
    parser.add_argument("--queries", type=int, default=500)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--ef-search", type=int, nargs="+", default=[10, 20, 30, 40, 60, 90, 140, 200, 400])
    parser.add_argument("--only", choices=("sherd", "pgvector"))
    parser.add_argument("--cache-mb", type=int, default=128, help="sherd's storage.cache_mb; PostgreSQL has 1 GB of shared buffers")
    parser.add_argument("--replace-both", action="store_true", help="replace half of the rows in pgvector too, which takes long")
    arguments = parser.parse_args()
    if arguments.only != "pgvector":
        os.environ["SHERDD_STORAGE_CACHE_MB"] = str(arguments.cache_mb)
        with Cluster(1) as c:
            s = System("sherd", c.port, c.pid(1))
            benchmark(s, arguments, True)
            s.say_memory()
    if arguments.only != "sherd":
        settings = ["shared_buffers = 1GB", "maintenance_work_mem = 1GB", "max_wal_size = 4GB", "jit = off",
                    "default_transaction_isolation = 'read committed'"]
        with Postgres(settings, pgvector=True, host_math=True) as pg:
            pid = int(pathlib.Path(f"{pg.dir}/data/postmaster.pid").read_text().split()[0])
            benchmark(System("pgvector", pg.port, pid), arguments, arguments.replace_both)


if __name__ == "__main__":
    main()

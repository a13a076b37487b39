#!/usr/bin/python3
"""Spatial searches on sherd and on one PostgreSQL with PostGIS: by radius, the nearest ten, a join, and loading with the index.

The polygons are the counties of the United States and the countries of the world from Debian's r-cran-maps, which it downloads and
unpacks. Most points lie in clusters around them. It prints the median time of the rounds, and the servers' CPU time. The two systems
take turns to go first, and their results must be equal. Run it as root.
"""
import argparse
import contextlib
import io
import math
import os
import pathlib
import random
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import psycopg2

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "integration"))
from cluster import Cluster  # noqa: E402
from postgres import Postgres  # noqa: E402

Ring = list[tuple[float, float]]
CACHE_MB = 512
SEARCHES = {
    "radius, geography": "SELECT count(*), sum(id) FROM places WHERE ST_DWithin(at, ST_Point({x}, {y})::geography, {metres})",
    "nearest ten, geography": "SELECT id FROM places ORDER BY at <-> ST_Point({x}, {y})::geography LIMIT 10",
    "radius, geometry": "SELECT count(*), sum(id) FROM points WHERE ST_DWithin(at, ST_SetSRID(ST_Point({x}, {y}), 4326), {degrees})",
    "nearest ten, geometry": "SELECT id FROM points ORDER BY at <-> ST_SetSRID(ST_Point({x}, {y}), 4326) LIMIT 10",
    "polygon of a point": "SELECT id FROM regions WHERE ST_Contains(shape, ST_SetSRID(ST_Point({x}, {y}), 4326))",
}
JOIN = "SELECT r.id, count(*) FROM regions r JOIN points p ON ST_Contains(r.shape, p.at) GROUP BY r.id"


def read_rings(stem: pathlib.Path) -> Iterator[Ring]:
    """The file .L has lines in radians. The file .G lists those of each ring, with a minus sign for one that runs backward."""
    lines, rings = stem.with_suffix(".L").read_bytes(), stem.with_suffix(".G").read_bytes()
    for i in range(struct.unpack_from("<H", rings)[0]):
        at, count = struct.unpack_from("<IB", rings, 2 + 24 * i)
        ring: Ring = []
        for number in struct.unpack_from(f"<{count}i", rings, at):
            start, size = struct.unpack_from("<IH", lines, 8 + 28 * (abs(number) - 1))
            line = [(math.degrees(x), math.degrees(y)) for x, y in struct.iter_unpack("<2f", lines[start:start + 8 * size])]
            ring += line[::1 if number > 0 else -1][bool(ring):]
        if len(ring) >= 4 and ring[0] == ring[-1]:
            yield ring


def download_rings() -> list[Ring]:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run("apt-get download r-cran-maps && dpkg -x *.deb .", shell=True, cwd=folder, check=True, capture_output=True)
        data = pathlib.Path(folder, "usr/lib/R/site-library/maps/mapdata")
        return [*read_rings(data / "county"), *read_rings(data / "world")]


def random_point(r: random.Random, rings: list[Ring]) -> tuple[float, float]:
    if r.random() < 0.1:
        return r.uniform(-180, 180), r.uniform(-60, 75)
    x, y = r.choice(r.choice(rings))
    return (r.gauss(x, 0.3) + 180) % 360 - 180, max(-89, min(89, r.gauss(y, 0.3)))


class System:
    def __init__(self, port: int, pids: list[int]) -> None:
        self.pids = pids
        connection = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd")
        connection.autocommit = True
        self.cursor = connection.cursor()

    def rows(self, sql: str) -> list[tuple[object, ...]]:
        self.cursor.execute(sql)
        return sorted(self.cursor.fetchall()) if self.cursor.description else []

    def load(self, table: str, column: str, lines: str) -> None:
        self.rows(f"CREATE TABLE {table} (id int PRIMARY KEY, {column}); CREATE INDEX ON {table} USING gist ({column.split()[0]})")
        self.cursor.copy_expert(f"COPY {table} FROM STDIN", io.StringIO(lines), size=1 << 16)

    def cpu_seconds(self) -> float:
        """Of the threads of the servers and of their children."""
        children = [c for pid in self.pids for c in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]
        total = 0
        for pid in [*self.pids, *children]:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                total += sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat"))
        ended = sum(int(n) for pid in self.pids for n in pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15])
        return total / 1e9 + ended / os.sysconf("SC_CLK_TCK")


def measure(what: str, systems: list[System], rounds: int, count: int, work: Callable[[System], object]) -> None:
    """Prints a line. `count` is the number of statements that the work has."""
    times: list[list[tuple[float, float]]] = [[], []]
    for round_ in range(rounds):
        results = []
        for i in (0, 1) if (round_ + len(what)) % 2 == 0 else (1, 0):
            cpu, begin = systems[i].cpu_seconds(), time.monotonic()
            results.append(work(systems[i]))
            times[i].append((time.monotonic() - begin, systems[i].cpu_seconds() - cpu))
        if results[0] != results[1]:
            sys.exit(f"{what}: the results differ")
    cells = []
    for column in (0, 1):
        ours, theirs = (1000 * statistics.median(t[column] for t in own) / count for own in times)
        cells.append(f"{ours:10.3f} {theirs:10.3f} {ours / theirs:6.2f}")
    print(f"{what:28}{'   '.join(cells)}", flush=True)


def load(systems: list[System], rings: list[Ring], count: int) -> None:
    r = random.Random(1)
    points = "".join(f"{i}\t{struct.pack('<BII2d', 1, 0x20000001, 4326, *random_point(r, rings)).hex()}\n" for i in range(count))
    regions = "".join(f"{i}\tSRID=4326;POLYGON(({','.join(f'{x} {y}' for x, y in ring)}))\n" for i, ring in enumerate(rings))
    systems[0].rows("CREATE EXTENSION postgis")
    systems[1].rows("CREATE EXTENSION postgis")
    measure("load geography points", systems, 1, 1, lambda s: s.load("places", "at geography(Point, 4326)", points))
    measure("load geometry points", systems, 1, 1, lambda s: s.load("points", "at geometry(Point, 4326)", points))
    measure("load polygons", systems, 1, 1, lambda s: s.load("regions", "shape geometry(Polygon, 4326)", regions))
    for s in systems:
        s.rows("DELETE FROM regions WHERE NOT ST_IsValid(shape)")
        s.rows("VACUUM ANALYZE")


def search(systems: list[System], rings: list[Ring], arguments: argparse.Namespace) -> None:
    r = random.Random(2)
    metres = 5000 * math.sqrt(1e6 / arguments.points)  # so that as many rows are found at each size
    places = [random_point(r, rings) for _ in range(arguments.queries)]
    for what, form in SEARCHES.items():
        statements = [form.format(x=x, y=y, metres=metres, degrees=metres / 1e5) for x, y in places]
        measure(what, systems, arguments.rounds, len(statements), lambda s, own=statements: [s.rows(sql) for sql in own])
    measure("join", systems, arguments.rounds, 1, lambda s: s.rows(JOIN))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--points", type=int, default=1_000_000)
    parser.add_argument("--queries", type=int, default=1000, help="of each search, in a round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--nodes", type=int, default=1, help="with more than one, it also searches at a node that does not lead")
    arguments = parser.parse_args()
    rings = download_rings()
    os.environ["SHERDD_STORAGE_CACHE_MB"] = str(CACHE_MB)
    # With a parallel plan, PostGIS looks up the polygons for each point, and its join takes twenty times as long.
    settings = [f"shared_buffers = {CACHE_MB}MB", "max_wal_size = 4GB", "jit = off", "fsync = on",
                "max_parallel_workers_per_gather = 0", "default_transaction_isolation = 'read committed'"]
    with Cluster(arguments.nodes) as cluster, Postgres(settings, host_math=True) as pg:
        nodes = list(range(1, arguments.nodes + 1))
        pids = [cluster.pid(node) for node in nodes]
        postgis = System(pg.port, [int(pathlib.Path(f"{pg.dir}/data/postmaster.pid").read_text().split()[0])])
        print(f"{arguments.points:,} points, {len(rings):,} polygons with {sum(map(len, rings)):,} vertices; milliseconds")
        print(f"{'':28}{'sherd':>10} {'PostGIS':>10} {'ratio':>6}   {'CPU: sherd':>10} {'PostGIS':>10} {'ratio':>6}")
        load([System(cluster.sql_port(cluster.shard_leader()), pids), postgis], rings, arguments.points)
        leader = cluster.shard_leader()
        for node in [leader, *[n for n in nodes if n != leader][:1]]:
            print("At the node that leads the first shard:" if node == leader else "At another node:")
            search([System(cluster.sql_port(node), pids), postgis], rings, arguments)


if __name__ == "__main__":
    main()

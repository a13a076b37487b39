#!/usr/bin/python3
"""Data that outgrows memory, on one node of sherd beside one PostgreSQL. Run it as root, on a quiet machine.

    test/bench/size.py --scale 0.1 new=build/release/bin old=/opt/sherd-0.6.0/bin

Each case runs on each system in turn, on a new server, and the order rotates from round to round. The table has the median of each
figure, and the ratios to PostgreSQL's. Scale 1 is 2 million inserted rows, 1 GB on the slow disk and 8,000 shards. The slow
disk (test/integration/slow_disk.py) has reads of 1 ms, 3,000 IOPS and 125 MB/s. On it, the server's cache and the page cache together
hold a twentieth of the rows.
"""
import argparse
import collections
import contextlib
import functools
import os
import secrets
import shutil
import signal
import statistics
import sys
import tempfile
import time

from size_rig import PostgresNode, SherdNode, clients, fill_pgbench, run_clients
from systems import in_turn, spread_text
from table import Table, number

from cluster import BIN, query
from server import Failed, await_that
from slow_disk import CLOUD

LOOP_THREADS = ("sherdd", "loop-")
ROW_BYTES = 450
EVENTS = "CREATE TABLE ev (id uuid PRIMARY KEY, usr bigint, at timestamptz, token text UNIQUE, body text); CREATE INDEX ON ev (usr, at)"
RANDOM_BODY = "(SELECT string_agg(md5((:r::bigint + g * 1000 + i)::text), '') FROM generate_series(1, 12) i)"
INSERT_EVENTS = f"""\\set r random(1, 1000000000000)
INSERT INTO ev SELECT gen_random_uuid(), (random() * 1e7)::bigint, clock_timestamp(), md5((:r::bigint * 100 + g)::text), {RANDOM_BODY}
FROM generate_series(1, 100) g;"""
READ_EVENTS = "\\set u random(1, 10000000)\nSELECT id, length(body) FROM ev WHERE usr >= :u ORDER BY usr, at LIMIT 20;"
READ_HOT = "\\set id random(1, 1000)\nSELECT v FROM hot WHERE id = :id;"
WORDS = ("the of and to in is that for it with as was on be by at this have from or had not but what all were when we there can an your "
         "which their said if will each about how up out them then she many some so these would other into has more her two like him see "
         "time could order customer payment delivery address invoice account product shipped returned warehouse quantity discount")


def rows_of(a, full):
    return max(int(full * a.scale), 1000)


def inserts(a, make):
    """Random keys into three indexes, and then reads that miss the server's cache but not the kernel's."""
    rows = rows_of(a, 2_000_000)
    s = make(max(int(340 * a.scale), 4))
    s.sql(EVENTS)
    empty = s.stored_bytes()
    load = run_clients(s, INSERT_EVENTS, 4, "-t", rows // 400)
    s.sql("VACUUM ANALYZE ev" if not s.is_sherd else "ANALYZE ev")
    s.settle()
    written, stored = s.written_bytes(), s.stored_bytes() - empty
    yield "inserts with random keys: rows a second", load.rate() * 100
    yield "inserts: longest statement, ms", max(load.ms)
    yield "inserts: bytes written for each byte stored", written / stored
    yield "inserts: MB written", written / 1e6
    yield "inserts: MB stored", stored / 1e6
    yield "20 rows through an index, in the kernel's cache: reads a second", run_clients(s, READ_EVENTS, 8, "-T", a.seconds).rate()


def fill_big(a, s):
    """Rows that do not compress. The column k visits them in a scattered order."""
    rows = rows_of(a, 2_000_000)
    s.sql("CREATE TABLE hot (id int PRIMARY KEY, v int); INSERT INTO hot SELECT generate_series(1, 1000), 0",
          "CREATE EXTENSION pgcrypto", "CREATE TABLE big (id int PRIMARY KEY, k int, body bytea)",
          *(f"INSERT INTO big SELECT i, i::bigint * 1000003 % {rows}, gen_random_bytes({ROW_BYTES}) "
            f"FROM generate_series({first}, {min(first + 50_000, rows) - 1}) i" for first in range(0, rows, 50_000)),
          "CREATE INDEX ON big (k)", "ANALYZE big" if s.is_sherd else "VACUUM ANALYZE big")
    return rows


def small_memtable(a):
    """A memtable is a cache, too, so it shrinks with the data."""
    return {"storage.write_buffer_mb": min(max(int(16 * a.scale), 4), 64)}


def shrink_cache(s, data_bytes):
    """Restarts the server with a cache for a fortieth of the data."""
    cache_mb = max(round(data_bytes / 40 / 2**20), 1)
    s.settle()
    s.stop()
    s.start(cache_mb)
    s.settle()
    return cache_mb


def make_cold(s, data_bytes):
    """Restarts the server with small caches on the slow disk."""
    cache_mb = shrink_cache(s, data_bytes)
    s.disk.set(**CLOUD, cache_mb=cache_mb)
    return cache_mb


def on_disk(s, name, work):
    """Runs the clients, and yields their rate and what the disk has seen."""
    before, on_loops = s.disk.counts(), s.disk.counts(LOOP_THREADS)
    elections = s.server.metric("sherd_raft_elections_won_total") if s.is_sherd else 0
    load = work()
    seen = s.disk.counts() - before
    yield f"{name}: transactions a second", load.rate()
    yield f"{name}: % of the disk's IOPS", 100 * (seen["reads"] + seen["writes"]) / load.seconds / CLOUD["iops"]
    if s.is_sherd:
        waits = (s.disk.counts(LOOP_THREADS) - on_loops)["read_waits"]
        yield f"{name}: % of disk reads that block a loop", 100 * waits / max(seen["reads"], 1)
        yield f"{name}: elections", s.server.metric("sherd_raft_elections_won_total") - elections


def hot_p99(s, work, script=READ_HOT):
    run_clients(s, script, 4, "-t", 1500)
    with clients(s, script, 4, "-R", 500) as load:
        time.sleep(0.2)
        work()
    return load.percentile(99)


def read_one(rows):
    return f"\\set id random(0, {rows - 1})\nSELECT length(body) FROM big WHERE id = :id;"


def read_twenty(rows):
    return f"\\set k random(0, {rows - 1})\nSELECT length(body) FROM big WHERE k >= :k ORDER BY k LIMIT 20;"


def start_cold(a, make):
    """Returns a server with one loop on the slow disk, and the number of its rows."""
    s = make(256, is_slow=True, **{"node.loops": 1}, **small_memtable(a))
    rows = fill_big(a, s)
    make_cold(s, rows * ROW_BYTES)
    return s, rows


def warm(a, make):
    """Reads through an index that miss the server's cache but not the kernel's."""
    s = make(256, **small_memtable(a))
    rows = fill_big(a, s)
    shrink_cache(s, rows * ROW_BYTES)
    load = run_clients(s, read_twenty(rows), 8, "-T", a.seconds)
    yield "20 rows through an index, in the kernel's cache, 8 clients: reads a second", load.rate()


def cold(a, make):
    """Point reads from the slow disk on one loop."""
    s, rows = start_cold(a, make)
    run_clients(s, read_one(rows), 64, "-T", 1)  # It opens the files.
    yield from on_disk(s, "cold point reads, 64 clients", lambda: run_clients(s, read_one(rows), 64, "-T", a.seconds))


def latency(a, make):
    """One client's reads from the slow disk, and what a session with cached rows notices of a backup."""
    s, rows = start_cold(a, make)
    run_clients(s, read_one(rows), 64, "-T", 1)  # It opens the files.
    yield "20 cold rows through an index: median ms", run_clients(s, read_twenty(rows), 1, "-t", 50).percentile(50)
    yield "p99 of cached reads alone, ms", hot_p99(s, lambda: time.sleep(a.seconds))
    if s.is_sherd:
        with tempfile.TemporaryDirectory(dir=s.folder) as place:
            yield "p99 of cached reads beside a backup, ms", hot_p99(s, lambda: s.sql(f"BACKUP TABLE big TO 'file://{place}/backup'"))


def scans(a, make):
    """Cached point reads beside two clients that scan cold ranges of 9 MB, on one loop. Use scale 1: smaller caches are unrealistic."""
    s, rows = start_cold(a, make)
    scan = f"\\set id random(0, {rows - 1})\nSELECT sum(length(body)) FROM big WHERE id >= :id AND id < :id + 20000;"
    wide = f"\\set id random(0, {rows // 500})\nSELECT k FROM big WHERE id = :id;"
    rates = []

    def run_scans():
        rates.append(run_clients(s, scan, 2, "-T", a.seconds).rate())
    yield "p99 of cached reads alone, ms", hot_p99(s, lambda: time.sleep(a.seconds))
    yield "p99 of cached reads beside cold scans, ms", hot_p99(s, run_scans)
    yield f"the same for {rows // 500:,} cached rows of the scanned table, ms", hot_p99(s, run_scans, wide)
    yield "cold scans a second", statistics.mean(rates)


def tpcb(a, make):
    """pgbench's own transaction at READ COMMITTED, on the slow disk. Below scale 1 the clients also queue for the branches."""
    scale = max(round(70 * a.scale), 1)
    s = make(256, is_slow=True, **small_memtable(a))
    fill_pgbench(s, scale)
    s.sql("ALTER DATABASE postgres SET default_transaction_isolation = 'read committed'")
    make_cold(s, scale * 100_000 * 130)
    run_clients(s, None, 64, "-S", "-T", 1)
    yield from on_disk(s, "cold TPC-B, 64 clients", lambda: run_clients(s, None, 64, "-T", a.seconds))


def rebuild(a, make):
    """Two nodes join a node with data, once beside clients and once alone. All three have slow disks."""
    def join(s, cache_mb, took):
        for node in (2, 3):
            other = s.another(cache_mb, True, **{"node.id": node, "cluster.initial": None, "cluster.join": f"127.0.0.1:{s.port + 1}"})
            other.disk.set(**CLOUD, cache_mb=cache_mb)
        begin = time.monotonic()
        with s.connect() as db:  # New sessions would count as clients.
            await_that(lambda: time.sleep(0.25) or query(db, "SELECT min(cardinality(replicas)) FROM sherd_shards") == [(3,)],
                       "each shard has three replicas", 3600)
        took.append(time.monotonic() - begin)

    for how in "beside clients", "alone":
        s = make(256, is_slow=True, **small_memtable(a))
        cache_mb = make_cold(s, fill_big(a, s) * ROW_BYTES)
        stored, took = s.stored_bytes(), []
        if how == "alone":
            join(s, cache_mb, took)
        else:
            yield "p99 of cached reads beside a rebuild, ms", hot_p99(s, functools.partial(join, s, cache_mb, took))
        yield f"rebuilding replicas {how}: % of the sender's bandwidth", 100 * 2 * stored / took[0] / (CLOUD["mb_per_s"] * 1e6)
        s.stop()


def text(a, make):
    """Rows of words, on a node with 200 MB of memory."""
    rows = rows_of(a, 2_000_000)
    s = make(16, **{"node.memory_mb": 200, "storage.write_buffer_mb": 4})
    s.sql("CREATE TABLE phrases AS SELECT p, string_agg(w[1 + floor(cardinality(w) * random() ^ 2)::int], ' ') AS words "
          f"FROM string_to_array('{WORDS}', ' ') w, generate_series(0, 4999) p, generate_series(1, 80) GROUP BY p",
          "CREATE TABLE notes (id bigint PRIMARY KEY, at timestamptz, author text, body text)")
    before = s.stored_bytes()
    s.sql(*(f"INSERT INTO notes SELECT {first} + p, now(), 'user' || p * 7919 % 1000 || '@example.com', words FROM phrases ORDER BY p"
            for first in range(0, rows, 5000)))
    s.settle()
    s.stop()
    yield "rows of text: MB stored", (s.stored_bytes() - before) / 1e6


def statements(a, make):
    """Large statements on cached data."""
    rows = rows_of(a, 1_000_000)
    s = make(1024)
    s.sql("CREATE TABLE parents (id int PRIMARY KEY, name text)",
          "CREATE TABLE children (id int PRIMARY KEY, parent int REFERENCES parents ON DELETE CASCADE, note text)",
          "CREATE TABLE items (id int PRIMARY KEY, child int REFERENCES children ON DELETE CASCADE, amount int)",
          "CREATE TABLE log (id int PRIMARY KEY, at int, usr int, kind text, tags int[])",
          "INSERT INTO parents SELECT i, 'parent ' || i FROM generate_series(0, 999) i",
          "INSERT INTO children SELECT i, i * 7 % 1000, 'child ' || i FROM generate_series(0, 9999) i",
          "INSERT INTO items SELECT i, i * 13 % 10000, i FROM generate_series(0, 39999) i",
          f"INSERT INTO log SELECT i, i, i::bigint * 1000003 % {rows}, md5(i::text), ARRAY[i % 97, i % 1009, i % 10007] "
          f"FROM generate_series(0, {rows - 1}) i",
          "CREATE INDEX ON children (parent); CREATE INDEX ON items (child); CREATE INDEX ON log (at); CREATE INDEX ON log (kind)",
          "ANALYZE" if s.is_sherd else "VACUUM ANALYZE")
    part = min(20_000, rows // 5)
    with s.connect() as db, db.cursor() as cursor:
        def timed(*texts):
            s.settle()
            took = []
            for statement in texts:
                begin = time.perf_counter()
                cursor.execute(statement)
                took.append((time.perf_counter() - begin) * 1000)
            return statistics.median(took)

        yield f"CREATE INDEX on {rows:,} rows, B-tree: ms", timed("CREATE INDEX ON log (usr)")
        yield f"CREATE INDEX on {rows:,} rows, GIN: ms", timed("CREATE INDEX by_tag ON log USING gin (tags)")
        cursor.execute("DROP INDEX by_tag; SET enable_seqscan = off")
        yield "10,000 rows through an index: ms", timed(*["SELECT sum(length(kind)) FROM log WHERE usr BETWEEN 1 AND 10000"] * 9)
        yield f"DELETE of {part:,} rows with three indexes: ms", timed(
            *(f"DELETE FROM log WHERE at >= {i * part} AND at < {(i + 1) * part}" for i in range(3)))
        yield "DELETE of 100 parents with two levels of cascade: ms", timed(
            *(f"DELETE FROM parents WHERE id >= {i * 100} AND id < {(i + 1) * 100}" for i in range(5)))


def shards(a, make):
    """Idle shards with data."""
    count = max(int(8000 * a.scale), 2)
    s = make(256)
    for first in range(0, count, 1000):
        buckets = min(1000, count - first)
        s.sql(f"CREATE TABLE t{first} (id int PRIMARY KEY, v text) WITH (sharding = 'hash', shards = {buckets})")
        await_that(lambda: time.sleep(0.1) or not s.sql("TABLE sherd_jobs"), "the buckets get their shards", 3600)
        s.sql(f"INSERT INTO t{first} SELECT i, md5(i::text) FROM generate_series(1, {buckets * 100}) i")
    s.stop()
    begin = time.monotonic()
    s.start(256)
    s.sql(*(f"SELECT count(*) FROM t{first}" for first in range(0, count, 1000)))
    yield f"{count:,} shards: seconds from the start until all have answered", time.monotonic() - begin
    s.settle()
    before, seconds = s.cpu_seconds(), max(a.seconds, 10)  # Sizes are reported every 10 s.
    time.sleep(seconds)
    yield f"{count:,} shards: idle CPU, % of a core", 100 * (s.cpu_seconds() - before) / seconds


def encryption(a, make):
    """The CPU time of the same inserts and reads with and without a key."""
    rows, cpu = rows_of(a, 500_000), {}
    with tempfile.NamedTemporaryFile("w") as keys:
        print(secrets.token_hex(32), file=keys, flush=True)
        for key_file in (keys.name, None):
            try:
                s = make(max(int(85 * a.scale), 1), **{"storage.key_file": key_file})
            except Failed as refusal:
                if "key_file" not in str(refusal):
                    raise
                return  # This release has no encryption.
            s.sql(EVENTS)
            run_clients(s, INSERT_EVENTS, 4, "-t", rows // 400)
            run_clients(s, READ_EVENTS, 4, "-t", rows // 40)
            s.settle()
            cpu[key_file] = s.cpu_seconds()
            s.stop()
        yield "encryption: % more CPU time", 100 * (cpu[keys.name] / cpu[None] - 1)


# The function, whether PostgreSQL takes part, and the GB of disk that it needs at scale 1.
CASES = {f.__name__: (f, has_peer, gb) for f, has_peer, gb in (
    (inserts, True, 8), (cold, True, 5), (tpcb, True, 5), (text, True, 3), (statements, True, 2), (rebuild, False, 15),
    (shards, False, 1), (encryption, False, 3), (scans, True, 5), (warm, True, 5), (latency, True, 5))}


def measure(a, case, binaries, folder):
    with contextlib.ExitStack() as stack:
        def make(cache_mb, is_slow=False, **values):
            if binaries is None:
                return PostgresNode(stack, folder, cache_mb, is_slow)
            return SherdNode(stack, folder, cache_mb, is_slow, binaries, values)
        return dict(case(a, make))


def cell(values, peers):
    if not values:
        return "-"
    return number(statistics.median(values)) + (f", {spread_text(values, peers)}" if peers and all(peers) else "")


def compare(a, name, systems, folder, table):
    """Prints the rows of one case, and returns whether it ran on every system."""
    case, has_peer, _ = CASES[name]
    figures, is_whole = collections.defaultdict(functools.partial(collections.defaultdict, list)), True
    for turn in range(a.rounds):
        for label in in_turn(list(systems), turn + list(CASES).index(name)):
            begin = time.monotonic()
            try:
                for figure, value in measure(a, case, systems[label], folder).items() if has_peer or systems[label] else ():
                    figures[figure][label].append(value)
            except Exception as error:  # The other systems and cases still give their figures.
                print(f"{name} has failed on {label}: {error!r}", file=sys.stderr)
                is_whole = False
            if a.verbose:
                print(f"{name} on {label}: {time.monotonic() - begin:.0f} s", file=sys.stderr)
    for figure, values in figures.items():
        table.add(figure, *(cell(values[label], values["PostgreSQL"] if systems[label] else None) for label in systems))
    return is_whole


def main():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                epilog="\n".join(f"{name}: {case.__doc__}" for name, (case, _, _) in CASES.items()))
    p.add_argument("builds", nargs="*", default=[f"sherd={BIN}"], metavar="NAME=FOLDER", help="folders with a sherdd")
    p.add_argument("--only", type=lambda names: names.split(","), default=list(CASES), help="cases, separated by commas")
    p.add_argument("--scale", type=float, default=1)
    p.add_argument("--seconds", type=int, default=10, help="of each timed load")
    p.add_argument("--rounds", type=int, default=1)
    p.add_argument("--folder", help="for the data; the default is the temporary directory")
    p.add_argument("--no-postgres", action="store_true")
    p.add_argument("--verbose", action="store_true", help="print how long each case takes")
    a = p.parse_args()
    if unknown := set(a.only) - set(CASES):
        p.error(f"there is no case {', '.join(sorted(unknown))}")
    systems = {} if a.no_postgres else {"PostgreSQL": None}
    systems |= {build.partition("=")[0]: os.path.abspath(build.rpartition("=")[2]) for build in a.builds}
    needed, free = 1 + a.scale * max(CASES[name][2] for name in a.only), shutil.disk_usage(a.folder or tempfile.gettempdir()).free / 1e9
    if free < needed:
        return f"These cases need {needed:.1f} GB of disk, and {free:.1f} GB are free. Lower --scale, or name another --folder."
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # The servers are stopped, and their files removed.
    with tempfile.TemporaryDirectory(prefix="sherd-size-", dir=a.folder) as folder:
        os.chmod(folder, 0o755)
        table = Table(f"scale {a.scale:g}", *systems)
        results = [compare(a, name, systems, folder, table) for name in a.only]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())

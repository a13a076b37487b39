#!/usr/bin/python3
"""Ordinary churn leaves nothing behind. The days of a development server pass in compressed time, and in the end the server must
come back to the size that it had after the first quarter of them: in metadata, fences, shards, metrics, files, memory, logs and disk.

    test_soak.py [--long]

A day has 2 copies of a database with 20 tables, 20 connections with a temporary table each, a role, a hash-sharded table whose shards
are merged again, and an incremental backup. Each week, an archive is created, restored from and dropped. --long runs a year of 364 such
days; CI runs 4, and each of them ends a week. Time is compressed by running the days without pauses, and by keeping history, backups
and empty shards for seconds."""
import contextlib
import itertools
import os
import pathlib
import re
import signal
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from cluster import query
from server import Server, await_that, expect, run_cases

IS_LONG = "--long" in sys.argv
DAYS_A_QUARTER, DAYS_A_WEEK = (91, 7) if IS_LONG else (1, 1)
COPIES, TABLES, CONNECTIONS = (2, 20, 20) if IS_LONG else (1, 2, 10)
MB = 1 << 20
LOG_MEMORY_MAX = 128 * MB
LOG_MEMTABLE_MAX = 2 * 16 * MB  # A memtable may grow to twice its size while the one before it is flushed.

TEMPLATE = """
CREATE EXTENSION citext;
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE DOMAIN amount AS int CHECK (VALUE >= 0);
CREATE FUNCTION unchanged() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
""" + "".join(f"""
CREATE TABLE t{n} (id serial PRIMARY KEY, name citext UNIQUE, mood mood, amount amount, parent int REFERENCES t0);
CREATE TRIGGER unchanged BEFORE INSERT ON t{n} FOR EACH ROW EXECUTE FUNCTION unchanged();
COMMENT ON TABLE t{n} IS 'of the application';
INSERT INTO t{n} (name) VALUES ('first');""" for n in range(TABLES))

TEST_RUN = [
    "ALTER TABLE t0 ADD extra mood", "CREATE INDEX ON t1 (amount)", "CREATE VIEW v AS SELECT t0, name FROM t0",
    "CREATE FUNCTION twice(amount) RETURNS int IMMUTABLE RETURN 2 * $1", "CREATE INDEX ON t0 (twice(amount))",
    "GRANT SELECT ON ALL TABLES IN SCHEMA public TO {role}", "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO {role}",
    "INSERT INTO t1 (name, amount) SELECT 'row ' || g, g FROM generate_series(1, 200) g", "ANALYZE t1", "TRUNCATE t1",
    "LISTEN news", "NOTIFY news", "SELECT lo_from_bytea(0, 'large')", "SELECT pg_advisory_lock(1)",
]


class Soak(Server):
    def __init__(self):
        super().__init__(values={"node.loops": 1, "storage.cache_mb": 1, "storage.write_buffer_mb": 1, "storage.gc_ttl": "1s",
                                 "cluster.merge_after": "1s", "audit.size": "1MB", "audit.keep": 1})
        self.values["backup.directories"] = f"[{self.dir}]"
        self.values["log.config"] = os.path.join(self.dir, "logger.yaml")
        pathlib.Path(self.values["log.config"]).write_text("rotate: {size: 16kB, keep: 1}\n")
        self.environment["ASAN_OPTIONS"] = self.environment.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"
        self.numbers = itertools.count()

    def run(self, *statements, database="sherd"):
        with contextlib.closing(self.connect(database)) as conn:
            return [query(conn, sql) for sql in statements][-1]

    def name(self, kind):
        return f"{kind}_{next(self.numbers)}"

    def prepare(self):
        self.run("CREATE DATABASE application", "CREATE TABLE visits (id int PRIMARY KEY, count int)",
                 "INSERT INTO visits VALUES (1, 0)", "ANALYZE visits")
        self.run(TEMPLATE, database="application")

    def test_runs(self):
        role = self.name("role")
        self.run(f"CREATE ROLE {role} LOGIN", f"ALTER ROLE {role} SET work_mem = '8MB'", f"COMMENT ON ROLE {role} IS 'a tester'")
        for _ in range(COPIES):
            copy = self.name("run")
            self.run(f"CREATE DATABASE {copy} TEMPLATE application", f"ALTER DATABASE {copy} SET timezone = 'UTC'",
                     f"ALTER ROLE {role} IN DATABASE {copy} SET work_mem = '4MB'", f"GRANT CONNECT ON DATABASE {copy} TO {role}")
            self.run(*(sql.format(role=role) for sql in TEST_RUN), database=copy)
            self.run(f"DROP DATABASE {copy} WITH (FORCE)")
        self.run(f"DROP ROLE {role}")

    def connections(self):
        for _ in range(CONNECTIONS):
            self.run("CREATE TEMP TABLE scratch (id serial PRIMARY KEY)", "INSERT INTO scratch DEFAULT VALUES",
                     "UPDATE visits SET count = count + 1", *(f"SELECT count AS report_{n} FROM visits" for n in range(8)))

    def shards_and_backup(self):
        self.run("CREATE TABLE spread (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)",
                 "INSERT INTO spread SELECT generate_series(1, 100)", "DROP TABLE spread", "BACKUP daily")

    def week(self):
        archive = self.name("archive")
        self.run(f"CREATE ARCHIVE {archive} TO 'file://{self.dir}/{archive}' FOR DATABASE application",
                 f"RESTORE DATABASE application AS rehearsal FROM {archive}", "DROP DATABASE rehearsal",
                 f"DROP ARCHIVE {archive} WITH FILES")

    def quarter(self):
        self.run(f"CREATE ARCHIVE daily TO 'file://{self.dir}/daily' FOR DATABASE sherd WITH (changes = '1s')")
        with ThreadPoolExecutor() as pool:
            for day in range(1, DAYS_A_QUARTER + 1):
                for work in [pool.submit(f) for f in (self.test_runs, self.connections, self.shards_and_backup)]:
                    work.result()
                if day % DAYS_A_WEEK == 0:
                    self.week()
        self.run("DROP ARCHIVE daily WITH FILES")  # The server can come to rest.

    def bytes_in(self, folder):
        total = 0
        for path in pathlib.Path(folder).rglob("*"):
            with contextlib.suppress(FileNotFoundError):  # Compactions delete files meanwhile.
                total += path.stat().st_blocks * 512
        return total

    def sizes(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.ports['http']}/metrics", timeout=30) as r:
            series = re.findall(r"^(\w+)(\{.*\})? (\S+)$", r.read().decode(), re.M)
        value = {name: float(number) for name, _, number in series}
        process = pathlib.Path(f"/proc/{self.process.pid}")
        resident = re.search(r"^RssAnon:\s+(\d+) kB", (process / "status").read_text(), re.M)
        # The Raft logs in memory grow up to a bound of their own, and shrink at each checkpoint.
        logs = value["sherd_raft_log_memory_bytes"]
        expect(logs < LOG_MEMORY_MAX, f"the Raft logs have {logs:.0f} bytes of memory")
        # The memtable of their store stays as full as the last write has left it.
        memtable = value["sherd_raft_memtable_bytes"]
        expect(memtable < LOG_MEMTABLE_MAX, f"the memtable of the Raft log store has {memtable:.0f} bytes")
        return {"jobs": self.run("SELECT count(*) FROM sherd_jobs")[0][0],
                "metadata records": value["sherd_meta_keys"], "fences": value["sherd_shard_fences"],
                "replicas": value["sherd_shard_replicas"],
                "labeled metrics": sum(bool(labels) and "le=" not in labels for _, labels, _ in series),
                "sockets": sum(p.is_socket() for p in (process / "fd").iterdir()),
                "allocated memory": value["sherd_memory_used_bytes"] - logs - memtable,
                "resident memory": int(resident.group(1)) << 10,
                "Raft log": self.bytes_in(os.path.join(self.data, "raft")), "rows": self.bytes_in(os.path.join(self.data, "state")),
                "data directory": self.bytes_in(self.data), "log files": self.bytes_in(self.values["log.dir"])}


AT_REST = {"jobs": 0, "replicas": 1, "fences": 0}
# Records must come back exactly. Bytes vary with the moments of checkpoints and compactions, the sockets of the measurement itself may
# still be open, and some metrics appear with their first event.
# In the long run, the Raft log's store reaches about 90 MB before LevelDB compacts it, so 64 MB of growth would be too tight.
LOG_SLACK = 80 * MB if IS_LONG else 4 * MB
SLACK = {"allocated memory": 16 * MB if IS_LONG else 6 * MB, "resident memory": 48 * MB if IS_LONG else 32 * MB,
         "Raft log": LOG_SLACK, "rows": 4 * MB, "data directory": LOG_SLACK + 4 * MB, "log files": 2 * MB + 65536,
         "sockets": 2, "labeled metrics": 5}


def await_sizes(server, excess):
    """Fences are deleted with the next garbage collection, which may be 30 seconds away. Returns the sizes that have no excess."""
    def small_sizes():
        over = excess(sizes := server.sizes())
        if over and "fences" in over:  # Garbage collection follows the timestamps, of which an idle server takes none.
            server.run("BEGIN; SELECT count FROM visits; COMMIT")
        return not over and sizes
    return await_that(small_sizes, lambda: f"these shrink: {excess(server.sizes())}", 120, interval=0.5)


def nothing_grows():
    with Soak() as server:
        server.start().prepare()
        server.quarter()
        first = await_sizes(server, lambda sizes: {k: sizes[k] for k, most in AT_REST.items() if sizes[k] > most})
        for _ in range(3):
            server.quarter()
        last = await_sizes(server, lambda sizes: {k: f"{first[k]}, then {v}" for k, v in sizes.items() if v > first[k] + SLACK.get(k, 0)})
        return ", ".join(f"{what} {first[what]:.0f} to {last[what]:.0f}" for what in first)


def log_metrics_count_memory():
    """nothing_grows() subtracts both metrics, so one that is too high would hide a leak or feign one."""
    with Soak() as server:
        server.start().run("CREATE TABLE notes (id int PRIMARY KEY, body text)")
        # The first statement has 4 MB that compress to almost nothing, and the second has 1 MB that do not compress.
        server.run("INSERT INTO notes SELECT g, repeat('x', 1000) FROM generate_series(1, 4000) g",
                   "INSERT INTO notes SELECT -g, (SELECT string_agg(md5(g || '.' || h), '') FROM generate_series(1, 32) h) "
                   "FROM generate_series(1, 1000) g", "INSERT INTO notes VALUES (0, 'last')")
        await_that(lambda: server.metric("sherd_raft_log_memory_bytes") > MB // 2, "the entries are counted")
        logs = server.metric("sherd_raft_log_memory_bytes")
        expect(logs < 2 * MB, f"compressed entries count as {logs:.0f} bytes")
        await_that(lambda: MB // 2 < server.metric("sherd_raft_memtable_bytes") < 2 * MB, "the memtable is counted")
        server.stop(signal.SIGKILL)
        server.start()
        await_that(lambda: MB // 2 < server.metric("sherd_raft_log_memory_bytes") < 2 * MB, "the loaded entries are counted")


if __name__ == "__main__":
    sys.exit(run_cases([("the metrics of the Raft logs count memory", log_metrics_count_memory),
                        (f"{4 * DAYS_A_QUARTER} days", nothing_grows)]))

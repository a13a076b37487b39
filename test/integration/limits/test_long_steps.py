#!/usr/bin/python3
"""The long steps of a restore: what they tell of their progress and their space, and what they read and write."""
import contextlib
import io
import os
import pathlib
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import psycopg2
from cluster import Cluster, query
from limits.test_survival import sqlstate
from migration import SOURCE_SETTINGS, source_with
from nodes.test_disk_faults import Disk, why_no_disks
from postgres import Postgres
from server import Server, await_that, expect, expect_text, run_cases
from servers import Servers
from subscriptions import Pair, Source


def progress_at_another_node():
    with ThreadPoolExecutor() as pool, Cluster(2) as cluster:
        worker, watcher = cluster.connect(1), cluster.connect(2)
        query(worker, "CREATE TABLE t (id int, v int); CREATE ROLE other LOGIN")
        reading, writing = os.pipe()
        with open(reading, "rb", 0) as source, open(writing, "wb") as data:
            copy = pool.submit(worker.cursor().copy_expert, "COPY t FROM STDIN WHERE id % 2 = 0", source)
            data.write(b"1000\t1\n1001\t1\n" * 50_000)
            data.flush()
            view = "SELECT relid::regclass::text, command, type, tuples_processed = tuples_excluded FROM pg_stat_progress_copy"
            await_that(lambda: query(watcher, f"{view} WHERE bytes_processed > 600000 AND tuples_processed > 40000"), "the COPY")
            expect(query(watcher, view) == [("t", "COPY FROM", "PIPE", True)], query(watcher, view))
            other = psycopg2.connect(watcher.dsn, user="other")
            hidden = query(other, "SELECT pid, relid, command, tuples_processed FROM pg_stat_progress_copy")
            expect(hidden == [(worker.get_backend_pid(), None, None, None)], hidden)
        copy.result(60)
        expect(not query(watcher, "TABLE sherd_progress"), "a step has outlived its statement")

        query(worker, "TRUNCATE t; INSERT INTO t SELECT g, g FROM generate_series(1, 80000) g")
        query(watcher, "SELECT pg_advisory_lock(1)")
        held = "CASE id WHEN 40000 THEN pg_advisory_xact_lock(1)::text END"
        change = pool.submit(query, worker, f"ALTER TABLE t ALTER v TYPE text USING {held}")
        await_that(lambda: query(watcher, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "half of the rows")
        # Half of the rows are read, and up to half are written.
        job = query(watcher, "SELECT percent BETWEEN 24 AND 50, rows BETWEEN 38000 AND 40000, time_left > '0'"
                             " FROM sherd_jobs WHERE kind = 'schema' AND state = 'pending'")
        expect(job == [(True, True, True)], query(watcher, "TABLE sherd_jobs"))
        shown = query(watcher, "SELECT phase, round(blocks_done::numeric / blocks_total, 1)::float8 FROM pg_stat_progress_create_index")
        expect(shown == [("building index: scanning table", 0.5)], shown)
        query(watcher, "SELECT pg_advisory_unlock(1)")
        change.result(60)

        query(watcher, "SELECT pg_advisory_lock(1)")
        change = pool.submit(query, worker, f"ALTER TABLE t ADD CHECK ({held} <> 'x')")
        await_that(lambda: query(watcher, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "half of the rows")
        shown = query(watcher, "SELECT step, percent BETWEEN 45 AND 90, time_left > '0' FROM sherd_progress")
        expect(shown == [("VALIDATE", True, True)], query(watcher, "TABLE sherd_progress"))
        expect(query(watcher, "SELECT 1 FROM sherd_jobs WHERE kind = 'schema' AND percent >= 45"), query(watcher, "TABLE sherd_jobs"))
        expect(not query(watcher, "TABLE pg_stat_progress_create_index"), "a validation counts as an index build")
        query(watcher, "SELECT pg_advisory_unlock(1)")
        change.result(60)

        query(watcher, "SELECT pg_advisory_lock(1)")
        query(worker, f"GRANT SELECT ON t TO other; ALTER TABLE t ENABLE ROW LEVEL SECURITY;"
                      f"CREATE POLICY p ON t USING (({held}) IS DISTINCT FROM 'x')")
        copy = pool.submit(other.cursor().copy_expert, "COPY t TO STDOUT", io.StringIO())
        await_that(lambda: query(watcher, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "half of the rows")
        shown = query(watcher, "SELECT step, percent BETWEEN 40 AND 55, time_left > '0' FROM sherd_progress")
        query(watcher, "SELECT pg_advisory_unlock(1)")
        expect(shown == [("COPY TO", True, True)], shown)
        copy.result(60)


@contextlib.contextmanager
def two_sessions():
    with ThreadPoolExecutor() as pool, Server() as s:
        s.start()
        yield pool, s.connect(), s.connect()


def seen_during(pool, worker, watcher, statement, view):
    """The rows that the view has had, in their order."""
    change, seen = pool.submit(query, worker, statement), []
    while not change.done():
        seen += query(watcher, view)
    change.result()
    return list(dict.fromkeys(seen))


def the_command_of_a_build():
    with two_sessions() as (pool, worker, watcher):
        query(worker, "CREATE TABLE t AS SELECT generate_series(1, 5000) id; CREATE INDEX i ON t (id)")
        for statement, command in (("REINDEX INDEX CONCURRENTLY i", "REINDEX CONCURRENTLY"), ("REINDEX TABLE t", "REINDEX"),
                                   ("REINDEX SCHEMA public", "REINDEX"), ("CREATE INDEX ON t (id)", "CREATE INDEX"),
                                   ("CREATE INDEX CONCURRENTLY ON t (id)", "CREATE INDEX CONCURRENTLY")):
            seen = []

            def has_been_seen():
                seen.extend(seen_during(pool, worker, watcher, statement,
                                        "SELECT command, partitions_total FROM pg_stat_progress_create_index"))
                return seen

            await_that(has_been_seen, statement, 60)
            expect(seen == [(command, 0)], (statement, seen))


def what_a_move_does_not_count():
    with two_sessions() as (pool, worker, watcher):
        query(worker, "CREATE TABLE t AS SELECT g id, g * 7919 % 10007 v FROM generate_series(1, 200000) g")
        seen = seen_during(pool, worker, watcher, "ALTER TABLE t ADD PRIMARY KEY (v, id)",
                           "SELECT bytes, rows, rows_excluded, keys, tuples_done FROM sherd_progress"
                           " JOIN pg_stat_progress_create_index USING (pid) WHERE step = 'MOVE'")
        expect(seen == [(None, None, None, None, 0)], seen)


def progress_through_partitions():
    with two_sessions() as (pool, worker, watcher):
        query(worker, "CREATE TABLE p (id int, v int) PARTITION BY RANGE (id);"
                      "CREATE TABLE a PARTITION OF p FOR VALUES FROM (0) TO (90000) PARTITION BY RANGE (id);"
                      "CREATE TABLE a1 PARTITION OF a FOR VALUES FROM (0) TO (20000);"
                      "CREATE TABLE a2 PARTITION OF a FOR VALUES FROM (20000) TO (90000);"
                      "CREATE TABLE b PARTITION OF p FOR VALUES FROM (90000) TO (150000);"
                      "CREATE TABLE c PARTITION OF p FOR VALUES FROM (150000) TO (200000)")
        query(worker, "INSERT INTO p SELECT g, g * 7919 % 10007 FROM generate_series(0, 199999) g")
        view = ("SELECT relid::regclass::text, partitions_total, partitions_done, tuples_done,"
                " blocks_done::float8 / nullif(blocks_total, 0)"
                " FROM pg_stat_progress_create_index")
        for statement in "CREATE INDEX ON p (v)", "REINDEX TABLE p", "ALTER TABLE p ADD PRIMARY KEY (v, id)":
            seen = seen_during(pool, worker, watcher, statement, view)
            expect({row[:2] for row in seen} == {("p", 4)}, (statement, seen))
            done = [row[2] for row in seen]
            expect(done == sorted(done) and done[-1] == 3 and seen[-1][3] >= 130000, (statement, seen))
            expect(all(row[4] >= 0.6 for row in seen if row[2] == 3), (statement, seen))

        query(watcher, "SELECT pg_advisory_lock(1)")
        change = pool.submit(query, worker, "ALTER TABLE p ADD CHECK (CASE id WHEN 120000 THEN pg_advisory_xact_lock(1)::text END <> 'x')")
        await_that(lambda: query(watcher, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "a row of b")
        shown = query(watcher, "SELECT p.partitions_done, p.percent BETWEEN 45 AND 75, p.rows_total BETWEEN 180000 AND 220000,"
                               " j.percent = p.percent, 'public.b' = ANY (j.tables), p.bytes, j.bytes"
                               " FROM sherd_progress p, sherd_jobs j WHERE kind = 'schema' AND state = 'pending'")
        everything = query(watcher, "TABLE sherd_progress"), query(watcher, "TABLE sherd_jobs")
        query(watcher, "SELECT pg_advisory_unlock(1)")
        change.result(60)
        expect(shown == [(2, True, True, True, True, None, None)], (shown, everything))
        expect(not query(watcher, "TABLE sherd_progress"), "a step has outlived its statement")


@contextlib.contextmanager
def on_a_small_disk(values=None):
    with Server(values=values) as s, contextlib.ExitStack() as stack:
        stack.callback(Disk(s.data, size_mb=256).destroy)
        stack.callback(s.stop)
        yield s


def warnings_of_widening(conn, other, table, after=0):
    """Makes the rows after an id 5 kB long, and is cancelled at the 4,000th of them."""
    del conn.notices[:]
    query(other, "SELECT pg_advisory_lock(1)")
    wide = f"CASE WHEN id = {after} + 4000 THEN pg_advisory_xact_lock(1)::text WHEN id > {after} THEN repeat('x', 5000) END"
    with ThreadPoolExecutor() as pool:
        change = pool.submit(sqlstate, conn, f"ALTER TABLE {table} ALTER v TYPE text USING {wide}")
        waits = "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
        await_that(lambda: change.done() or query(other, waits), "the first rows")
        conn.cancel()
        expect(change.result(60) == "57014", f"it has ended with {change.result()}")
    query(other, "SELECT pg_advisory_unlock(1)")
    return "".join(conn.notices)


def what_cannot_fit_says_so():
    if why_no_disks() is not None:
        return f"left out: {why_no_disks()}"
    with on_a_small_disk() as s:
        conn, other = s.start().connect(), s.connect()
        query(conn, "CREATE TABLE t AS SELECT g AS id, 0 AS v FROM generate_series(1, 100000) g")
        query(conn, "CREATE INDEX fits ON t (id)")
        expect(not conn.notices, conn.notices)
        expect_text(warnings_of_widening(conn, other, "t"), 'table "t" may not fit on the disks', "It needs about 4")
        log = pathlib.Path(s.dir, "log", "error.log")
        await_that(lambda: log.exists() and "may not fit on the disks" in log.read_text(), "the warning in the log")
        expect_text(warnings_of_widening(conn, other, "t", after=33000), 'table "t" may not fit on the disks')

        # The first partitions are too small for an estimate of their own.
        query(conn, "CREATE TABLE parted (LIKE t) PARTITION BY RANGE (id)")
        for first, end in (1, 1000), (1000, 2000), (2000, 3000), (3000, 4001), (4001, 100001):
            query(conn, f"CREATE TABLE from_{first} PARTITION OF parted FOR VALUES FROM ({first}) TO ({end})")
        query(conn, "INSERT INTO parted TABLE t")
        expect_text(warnings_of_widening(conn, other, "parted"), 'table "parted" may not fit on the disks', "It needs about 4")
    return None


def a_restore_cannot_fit():
    """Half of the bytes are in an index, and half of the rows in a later backup."""
    if why_no_disks() is not None:
        return f"left out: {why_no_disks()}"
    with ThreadPoolExecutor() as pool, on_a_small_disk() as s:
        s.values["backup.directories"] = f"[{s.dir}]"
        conn = s.start().connect()
        query(conn, "CREATE TABLE wide (id int, v text); CREATE INDEX ON wide (v)")
        query(conn, f"CREATE ARCHIVE a TO 'file://{s.dir}/backup' FOR TABLE wide")
        for _ in range(2):
            query(conn, "INSERT INTO wide SELECT g, repeat('x', 1000) FROM generate_series(1, 5000) g")
            query(conn, "BACKUP a")
        s.stop()
        s.environment["SHERD_FAILPOINT"] = "metadata.nodes=lose:1"
        conn = s.start().connect()
        query(conn, f"RESTORE TABLE wide AS unasked FROM 'file://{s.dir}/backup'")  # It does without knowing the room.
        s.stop()
        del s.environment["SHERD_FAILPOINT"]
        conn = s.start().connect()
        with open(os.path.join(s.data, "filler"), "wb") as filler:
            room = int(s.metric("sherd_disk_room_bytes") - s.metric("sherd_disk_reserve_bytes"))
            os.posix_fallocate(filler.fileno(), 0, room - (10 << 20))
        s.stop()
        conn = s.start().connect()
        restore = pool.submit(sqlstate, conn, f"RESTORE TABLE wide AS again FROM 'file://{s.dir}/backup' WITH (rate_mb = 1)")
        other = s.connect()
        cancel = "SELECT sherd_cancel_job(job_id) FROM sherd_jobs WHERE kind = 'restore' AND bytes > 0"
        await_that(lambda: restore.done() or query(other, cancel), "the job's first rows")
        restore.result(60)
        expect_text("".join(conn.notices), "the restore may not fit on the disks", "It needs about 2", "sherd_cancel_job(")
    return None


def a_first_copy_cannot_fit():
    if why_no_disks() is not None:
        return f"left out: {why_no_disks()}"
    with Postgres(settings=["wal_level = logical"]) as pg, on_a_small_disk() as s:
        source, conn = psycopg2.connect(host="127.0.0.1", port=pg.port, user="sherd", dbname="sherd"), s.start().connect()
        source.autocommit = True
        for side in source, conn:
            query(side, "CREATE TABLE small (id int); CREATE TABLE t (id int) PARTITION BY RANGE (id);"
                        "CREATE TABLE part PARTITION OF t DEFAULT")
        query(source, "UPDATE pg_class SET relpages = 128000 WHERE relname = 'part';"
                      "CREATE PUBLICATION p FOR TABLE small WITH (publish_via_partition_root)")
        query(conn, f"CREATE SUBSCRIPTION s CONNECTION '{source.dsn}' PUBLICATION p")
        expect("may not fit" not in "".join(conn.notices), conn.notices)
        query(source, "ALTER PUBLICATION p ADD TABLE t")
        for _ in range(2):
            query(conn, "ALTER SUBSCRIPTION s REFRESH PUBLICATION")
        warnings = [notice for notice in conn.notices if "may not fit" in notice]
        expect(len(warnings) == 1, conn.notices)
        expect_text(warnings[0], "It needs about 1000 MB", "ALTER SUBSCRIPTION s DISABLE")

        # ANALYZE does not note the size of a TOAST table. A locked table is not waited for.
        for side in source, conn:
            query(side, "CREATE TABLE toasted (v text)")
        query(source, "ALTER TABLE toasted ALTER v SET STORAGE EXTERNAL; INSERT INTO toasted VALUES (repeat('x', 10 << 20));"
                      "ANALYZE toasted; CREATE PUBLICATION toasted FOR TABLE toasted, part")
        subscribe = (f"CREATE SUBSCRIPTION %s CONNECTION '{source.dsn}' PUBLICATION toasted"
                     " WITH (enabled = false, create_slot = false, slot_name = NONE)")
        del conn.notices[:]
        query(conn, subscribe % "toasted")
        expect_text("".join(conn.notices), "It needs about 1010 MB")
        query(source, "BEGIN; TRUNCATE toasted")
        query(conn, "SET statement_timeout = '20s'")
        query(conn, subscribe % "locked")
    return None


def a_migration_cannot_fit():
    with Postgres(SOURCE_SETTINGS) as pg, Cluster(1) as cluster:
        m = source_with(pg, cluster, "huge", "CREATE TABLE t (id int PRIMARY KEY);"
                                             "UPDATE pg_class SET relpages = 2e9 WHERE relname = 't'")
        said = m.run("start")
        expect_text(said, "the copy of the source's tables may not fit on the disks", "It needs about")
        expect(said.count("WARNING: the cluster:") == 1, said)


def stored_mb(s):
    return sum(int(line.split()[0]) for line in subprocess.getoutput(f"du -sm {s.data}/state* 2>/dev/null").splitlines())


def a_restarted_copy_keeps_the_history():
    """A CHECK stops the copy after its first chunk, which has few rows. The rows from before copy_again stay readable."""
    table = "CREATE TABLE t (id int PRIMARY KEY, v text CHECK (v <> 'bad'))"
    schemas = {"plain": table,
               "referenced": f"{table}; CREATE TABLE child (id int REFERENCES t)",
               "parted": f"{table} PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF t DEFAULT"}
    rows = "".join(f"{i}\t{os.urandom(20000).hex()}\n" for i in range(2, 500)) + "500\tbad\n"
    with Source() as pg:
        for name, schema in schemas.items():
            with Server(values={"storage.write_buffer_mb": 4}) as s:
                query(pg.connect(), f"CREATE DATABASE {name}")
                there = pg.connect(name)
                pair = Pair.of(name, s.start().connect(), there, there.dsn)
                query(pair.here, schema)
                query(there, "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION p FOR TABLE t;"
                             "INSERT INTO t SELECT -g FROM generate_series(1, 2000) g")
                pair.subscribe("copy_workers = 1").catch_up()
                pair.release()
                (before,), = query(pair.here, "SELECT clock_timestamp()::text")
                there.cursor().copy_expert("COPY t FROM STDIN", io.StringIO(rows))
                pair.alter("REFRESH PUBLICATION WITH (copy_again = 'public.t')")
                pair.alter("ENABLE")
                pair.reaches("stopped")
                query(there, "DELETE FROM t WHERE id > 2")
                pair.alter("ENABLE")
                pair.same("t")
                query(pair.here, "SET sherd.as_of = %s", (before,))
                expect(query(pair.here, "SELECT count(*) FROM t") == [(2000,)], f"{name}: the rows before copy_again")


def unequal_disks():
    """One large disk among four holds only one replica of each row."""
    if why_no_disks() is not None:
        return f"left out: {why_no_disks()}"
    with contextlib.ExitStack() as stack:
        nodes = stack.enter_context(Servers(1))
        for n in 2, 3, 4:
            s = nodes.add(n, {"cluster.initial": None, "cluster.join": f"127.0.0.1:{nodes.port + 1}"})
            stack.callback(Disk(s.data, size_mb=256).destroy)
            stack.callback(s.stop)
            s.start(120)
        conn, other = nodes.connect(1), nodes.connect(1)
        await_that(lambda: query(conn, "SELECT bool_and(cardinality(replicas) >= 3) FROM sherd_shards")[0][0], "three replicas", 120)
        query(conn, "CREATE TABLE t AS SELECT g AS id, 0 AS v FROM generate_series(1, 100000) g")
        expect_text(warnings_of_widening(conn, other, "t"), 'table "t" may not fit on the disks')
        query(conn, "DELETE FROM t WHERE id > 40000")  # Two replicas of 190 MB fit on the three small disks.
        warnings = warnings_of_widening(conn, other, "t")
        expect(not warnings, warnings)
    return None


def a_dead_load_frees_its_space():
    """Its rows are few and wide. A small disk keeps the Raft log short, so the restart makes the node forget their size."""
    if why_no_disks() is not None:
        return f"left out: {why_no_disks()}"
    with on_a_small_disk({"storage.write_buffer_mb": 4}) as s:
        conn = s.start().connect()
        query(conn, "BEGIN; CREATE TABLE t (v text)")
        conn.cursor().copy_expert("COPY t FROM STDIN", io.StringIO("".join(f"{os.urandom(10000).hex()}\n" for _ in range(2000))))
        await_that(lambda: stored_mb(s) > 30, "the rows are stored")
        s.stop(signal.SIGKILL)
        s.start()
        await_that(lambda: stored_mb(s) < 15, "the space is free")
    return None


def rows_are_sorted_for_their_key():
    """The job dies while it writes the sorted rows, and meets them again. Until the sort needs a file, the job writes its rows every
    second. So the fourth row, the first that is out of order, is large enough to need a file at any speed."""
    with Server() as s:
        conn = s.start().connect()
        query(conn, "CREATE TABLE t AS SELECT md5(g::text)::uuid AS id, g, repeat('x', CASE g WHEN 4 THEN 9000000 ELSE 1000 END) "
                    "FROM generate_series(1, 20000) g")
        query(conn, "INSERT INTO t SELECT * FROM t WHERE g = 77")
        expect(sqlstate(conn, "ALTER TABLE t ADD PRIMARY KEY (id)") == "23505", "a row is there twice")
        expect(s.metric("sherd_temp_written_bytes_total") > 0, "nothing was sorted in a file")
        query(conn, "DELETE FROM t WHERE g = 77")
        s.stop()
        s.environment["SHERD_CRASH_AT"] = "SCHEMA_BUILT"
        expect(sqlstate(s.start().connect(), "ALTER TABLE t ADD PRIMARY KEY (id)") is None, "the server has not died")
        s.wait_end()
        del s.environment["SHERD_CRASH_AT"]
        conn = s.start().connect()
        await_that(lambda: query(conn, "SELECT 1 FROM pg_constraint WHERE conname = 't_pkey'"), "the job is taken over")
        expect(query(conn, "SELECT count(*), sum(g) FROM t") == [(19999, 20000 * 20001 // 2 - 77)], "rows are missing")


def moved_rows_are_not_damaged():
    """The rewrite stores the rows under their hidden keys, and the same transaction then moves those that are out of order."""
    with Server() as s:
        s.values["backup.directories"] = f"[{s.dir}]"
        conn = s.start().connect()
        query(conn, "CREATE TABLE t (id int, v int)")
        ids = (i + 500 if i % 1000 == 1 else i - 500 if i % 1000 == 501 else i for i in range(1, 3001))
        conn.cursor().copy_expert("COPY t FROM STDIN", io.StringIO("".join(f"{i}\t0\n" for i in ids)))
        for sql in (f"CREATE ARCHIVE a TO 'file://{s.dir}/backup'", "ALTER TABLE t ADD PRIMARY KEY (id), ALTER v TYPE bigint", "BACKUP a",
                    "VERIFY ARCHIVE a"):
            query(conn, sql)
        expect_text(conn.notices[-1], "are whole")


def a_load_makes_its_shards():
    """No split by size can happen before the commit. Followers make a batch outlast its request."""
    with Servers(3, {"storage.shard_max_mb": 4, "node.loops": 2}) as servers:
        nodes = list(servers.values())
        conn, other = nodes[0].connect(), nodes[1].connect()
        query(conn, "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE TABLE behind AS SELECT 1")
        shards = "SELECT count(*) FROM sherd_table_shards WHERE tablename = 't'"
        query(conn, "BEGIN")
        conn.cursor().copy_expert("COPY t FROM STDIN", io.StringIO("".join(f"{i}\t{'x' * 1000}\n" for i in range(16000))))
        expect(query(conn, shards)[0][0] >= 6, query(conn, "TABLE sherd_shards"))
        expect(query(other, "SELECT count(*) FROM t") == [(0,)], "rows are seen before the commit")
        query(conn, "COMMIT")
        expect(query(other, "SELECT count(*), sum(id) FROM t") == [(16000, 15999 * 8000)], "rows are missing")
        expect(all(s.metric("sherd_shard_local_moves_total") >= 2 for s in nodes), "the new shards are on one loop")
        for name, options in ("copied", "sharding = 'reference'"), ("bucket", "sharding = 'hash', shards = 1"):
            query(conn, f"BEGIN; CREATE TABLE {name} (LIKE t INCLUDING INDEXES) WITH ({options})")
            query(conn, f"INSERT INTO {name} SELECT * FROM t WHERE id < 3200; COMMIT")
            expect(query(conn, shards.replace("'t'", f"'{name}'")) == [(1,)], f"the load has split the table {name}")
        query(conn, "CREATE TABLE beside (id int PRIMARY KEY) WITH (colocate_with = 'bucket')")


if __name__ == "__main__":
    CASES = (progress_at_another_node, the_command_of_a_build, what_cannot_fit_says_so, rows_are_sorted_for_their_key,
             moved_rows_are_not_damaged, a_load_makes_its_shards)
    LONG_CASES = (a_restore_cannot_fit, unequal_disks, a_first_copy_cannot_fit, a_dead_load_frees_its_space,
                  what_a_move_does_not_count, progress_through_partitions, a_migration_cannot_fit,
                  a_restarted_copy_keeps_the_history)
    NAMED = [case for case in CASES + LONG_CASES if case.__name__ in sys.argv[1:]]
    sys.exit(run_cases([(case.__name__, case) for case in NAMED or (LONG_CASES if "--long" in sys.argv else CASES)]))

#!/usr/bin/python3
"""docs/operating/backup.md: trial restores, and a cluster without an archive.

usage: test_backup_trials.py [--long] [CASE...]
"""
import argparse
import contextlib
import json
import pathlib
import re
import sys
import tempfile

from peer import call, encode
from server import Server, await_that, expect, expect_text
from site_commands import PATIENCE_S, Load, Site, failure, run_chosen, same, site
from nodes.test_disk_faults import Disk, why_no_disks
from nodes.test_replica_check import plant
from state_store import Database
from operations.test_check_catalog import META_TXN
from schema.test_schema_dump import SCHEMA, load

TRIAL = "VERIFY ARCHIVE a RESTORE"


def folder(stack):
    return stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))


def site_with(stack, store, values=None):
    return Site(stack.enter_context(Server(values={"backup.directories": f"[{store}]", **(values or {})})).start(PATIENCE_S))


def archived(stack, setup, clauses=""):
    store = folder(stack)
    s = site_with(stack, store)
    s.sql(setup)
    s.sql(f"CREATE ARCHIVE a TO 'file://{store}/a' {clauses}")
    return s, store


def trial(s, name="a", code=0):
    return s.sherd("backup", "verify", "--restore", name, code=code).stderr


def holds(s, sql):
    return await_that(lambda: s.sql(sql), sql, PATIENCE_S)


def copies(s, text):
    """Stops the server, and counts the stored rows that contain the text."""
    s.nodes.stop()
    count = 0
    for path in pathlib.Path(s.nodes.data).glob("state*"):
        with contextlib.closing(Database(str(path))) as db:
            count += sum(k.startswith(b"d") and text in v for k, v in db.items())
    return count


def every_kind_of_table(stack):
    s, store = archived(stack, "CREATE DATABASE shop")
    expect_text(trial(s), "tables: 0")
    schema = pathlib.Path(__file__).with_name("backup_schema.sql").read_text()
    load(s.ports[0], "sherd", "shop", "SET client_min_messages = warning;" + SCHEMA + schema)
    s.sql("CREATE TABLE up (k int PRIMARY KEY); CREATE TABLE t (k int REFERENCES up, v text); CREATE TABLE gone AS SELECT 1;"
          "INSERT INTO up VALUES (1); INSERT INTO t VALUES (1, 'a needle'), (1, 'other')")
    s.sql("BACKUP a")
    s.sql("DELETE FROM t WHERE v = 'other'; DROP TABLE gone")  # The checksums are those of the backup's moment.
    s.sql("ALTER ARCHIVE a SET (trial = '7d')")
    same(holds(s, "SELECT trial::text, trial_error FROM sherd_archives"), [("7 days", None)])
    expect_text(trial(s), "turns: 1", "matches the data")
    s.sql(f"CREATE ARCHIVE b TO 'file://{store}/b' FOR TABLE t WITH (trial = '1d')")
    holds(s, "SELECT 1 FROM sherd_archives WHERE archive = 'b' AND trial_at IS NOT NULL AND restore_estimate > '0'")
    expect_text(trial(s, "b"), "tables: 1, rows: 1,")
    expect_text(s.sherd("status").stdout, 'Archive "b" passed a trial restore at', "A restore takes about")
    expect(json.loads(s.sherd("status", "--json").stdout)["archives"][0]["restore_estimate_ms"] > 0, "no estimate")
    await_that(lambda: s.nodes.metric('sherd_archive_restore_estimate_seconds{archive="a"}'), "the metric", PATIENCE_S)
    expect_text(failure(s.nodes.connect(), "ALTER ARCHIVE a SET (trial = 'weekly')"), "22023", "'off'")
    expect_text(failure(s.nodes.connect(), f"VERIFY ARCHIVE 'file://{store}/a' RESTORE"), "0A000")
    same(copies(s, b"a needle"), 1)


def faults_are_found(stack):
    s, store = archived(stack, "CREATE TABLE t (k int PRIMARY KEY, v text CHECK (v < 'x')); INSERT INTO t VALUES (1, 'a needle');"
                               "CREATE TABLE below (k int REFERENCES t)")
    s.sql("ALTER ARCHIVE a PAUSE")
    s.sherd("shard", "split", "2", "--at", "table t (0)")  # Then no log has the row, and a restart does not write it again.
    s.nodes.stop()
    plant(s.nodes, b"a needle", b"z needle")  # as if the backup had missed an UPDATE
    s.start()
    same(s.sql("SELECT v FROM t"), [("z needle",)])
    s.sql("VERIFY ARCHIVE a")
    expect_text(trial(s, code=1), "restored rows of table", "public.t", "differ")
    same(s.sql("SELECT state FROM sherd_archives"), [("damaged",)])
    s.sql("BACKUP a")
    expect_text(trial(s, code=1), "check violation (t_v_check)")
    s.sql("UPDATE t SET v = 'b'; SET session_replication_role = replica; INSERT INTO below VALUES (2)")
    s.sql("BACKUP a")
    expect_text(trial(s, code=1), "foreign key violation")
    s.sql("DELETE FROM below")
    s.sql("BACKUP a")
    trial(s)
    same(s.sql("SELECT trial_error FROM sherd_archives"), [(None,)])
    file = max(pathlib.Path(store).glob("a/d/*/*"))
    file.unlink()
    expect_text(trial(s, code=1), file.name)


def damaged_catalog(stack):
    s, _ = archived(stack, "CREATE SEQUENCE lost; CREATE VIEW counting AS SELECT nextval('lost')")
    (sequence,), = s.sql("SELECT 'lost'::regclass::oid")
    call(s.nodes.ports["grpc"], META_TXN, [encode((3, b"seq/" + sequence.to_bytes(8)))])
    s.sql("BACKUP a FULL")
    expect_text(trial(s, code=1), "counting")


def crash(stack):
    """A trial is hidden while it runs, and leaves nothing after a crash or when its archive is dropped."""
    s, _ = archived(stack, "CREATE TABLE t AS SELECT 'a needle' v;"
                           "CREATE TABLE big AS SELECT repeat('x', 10000) FROM generate_series(1, 2000)")  # 20 s at 1 MB/s
    catalog = "SELECT (SELECT count(*) FROM pg_database), count(*) FROM pg_class"
    before = s.sql(catalog)
    s.sql("ALTER ARCHIVE a SET (trial = '1d', rate_mb = 1)")
    await_that(lambda: s.nodes.metric("sherd_restore_rows_total") > 50, "the trial writes", PATIENCE_S)
    same(s.sql(catalog), before)
    s.kill()
    s.start()
    holds(s, "SELECT 1 WHERE NOT EXISTS (SELECT FROM sherd_jobs WHERE kind = 'restore')")
    same(s.sql("SELECT trial_at, trial_error FROM sherd_archives"), [(None, None)])
    s.sql("ALTER ARCHIVE a SET (trial = '1ms')")
    holds(s, f"SELECT 1 FROM sherd_jobs WHERE statement = '{TRIAL}'")
    s.sql("DROP ARCHIVE a WITH FILES")
    same(s.sql("SELECT 1 FROM sherd_jobs WHERE kind = 'restore'"), [])
    same(copies(s, b"a needle"), 1)


def restored_cluster_needs_an_archive(stack):
    old, store = archived(stack, "CREATE TABLE t AS SELECT 1")
    expect_text(failure(old.nodes.connect(), "BACKUP NOT NEEDED"), "still has an archive")
    old.sql(f"BACKUP CLUSTER TO 'file://{store}/once'")
    s = site_with(stack, store)
    s.sql(f"RESTORE DATABASE sherd AS single FROM 'file://{store}/once'")
    s.sherd("status", "--check")
    s.sherd("restore", f"file://{store}/a")
    s.sherd("status", "--check", code=1)
    expect_text(s.sherd("status").stdout, "it was restored from one", "BACKUP NOT NEEDED")
    s.sql(f"CREATE ARCHIVE a TO 'file://{store}/new'")
    s.sherd("status", "--check")


def tables_in_turn(stack):
    if why := why_no_disks():
        return f"skipped: {why}"
    store = folder(stack)
    disk = Disk(f"{store}/disk", None, 320)
    stack.callback(disk.destroy)
    s = site_with(stack, store, {"storage.data_dir": disk.path})
    s.sql("CREATE TABLE t0 (k int PRIMARY KEY, v text); INSERT INTO t0 SELECT generate_series(1, 200)")
    for n in range(1, 9):
        s.sql(f"CREATE TABLE t{n} (k int PRIMARY KEY REFERENCES t{n - 1}, v text); INSERT INTO t{n} SELECT k, repeat('x', 20000) FROM t0")
        s.sql(f"CREATE INDEX ON t{n} (v) WHERE k < 0;" * 5)  # The estimate counts each as large as the table.
    s.sql(f"CREATE ARCHIVE a TO 'file://{store}/a'")
    said = trial(s)
    expect(int(re.search(r"tables: 9, rows: 1800, turns: (\d+)", said)[1]) > 1, said)
    s.sql("CREATE INDEX ON t1 (v) WHERE k < 0;" * 40)
    s.sql("BACKUP a")
    expect_text(trial(s, code=1), "public.t1", "MB of free space", "8 of 9 tables")
    return None


def beside_writers(stack):
    """On three nodes, and with schema changes between each backup and its trial."""
    s = site(stack, 3)
    s.sql(Load.SETUP + "; CREATE TABLE t AS SELECT generate_series(1, 1000) k")
    s.sql(f"CREATE ARCHIVE a TO 'file://{s.nodes.dir}/a'")
    with Load(s) as clients:
        for change in ("ALTER TABLE t ADD c int DEFAULT 7", "CREATE DATABASE twig TEMPLATE sherd STRATEGY branch",
                       "ALTER TABLE t ALTER k TYPE text", "ALTER TABLE t ADD PRIMARY KEY (k)", "ALTER TABLE t DROP c", "TRUNCATE t",
                       "DROP DATABASE twig", "DROP TABLE t"):
            clients.goes_on()
            s.sql("BACKUP a")
            s.sql(change)
            trial(s)


def main():
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--long", action="store_true")
    p.add_argument("cases", nargs="*")
    return run_chosen([every_kind_of_table, faults_are_found, damaged_catalog, crash, restored_cluster_needs_an_archive],
                      [tables_in_turn, beside_writers], p.parse_args())


if __name__ == "__main__":
    sys.exit(main())

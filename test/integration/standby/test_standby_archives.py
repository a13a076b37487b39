#!/usr/bin/python3
"""docs/operating/standby.md: archives follow the primary's role, and slots are named before they end.

usage: test_standby_archives.py [--long] [CASE...]
"""
import argparse
import json
import pathlib
import sys

import psycopg2.errors

import s3_store
from server import await_that, expect, expect_text
from site_commands import PATIENCE_S, failure, nowhere, run_chosen, same
from operations.test_backup_trials import archived, copies, folder, holds, site_with, trial

SETTINGS = "SELECT archive, scope, url, keep, trial FROM sherd_archives"


def archived_pair(stack, standby_store=None):
    a, store = archived(stack, "CREATE TABLE t AS SELECT 0 k", "WITH (keep = '3d')")
    b = site_with(stack, standby_store or store)
    b.standby("create", a.connection)
    return a, b, store


def backs_up(s):
    """A full backup comes by itself."""
    holds(s, "SELECT 1 FROM sherd_archives a, sherd_standby "
             "WHERE archive = 'a' AND a.state = 'ok' AND window_end > kept AND job_id IS NULL")


def restored(s, at=""):
    s.sql(f"RESTORE TABLE t AS back FROM a {at}")
    rows = [k for k, in s.sql("SELECT k FROM back ORDER BY k")]
    s.sql("DROP TABLE back")
    return rows


def follows_roles(s, archive, single):
    """The other site has taken both backups. Only the archive shows that, and so tells that the role `reader` was dropped."""
    try:
        s.sql(f"RESTORE TABLE owned FROM {single}")
        expect(False, "the restore has guessed")
    except psycopg2.errors.ObjectNotInPrerequisiteState as error:
        expect_text(str(error), 'means by "reader"')
    s.sql(f"RESTORE TABLE owned FROM {archive}")
    s.sql(f"RESTORE TABLE owned AS twin FROM {single}")
    same(s.sql("""SELECT tableowner, has_table_privilege('reader', tablename, 'SELECT') FROM pg_tables
                  WHERE tablename IN ('owned', 'twin')"""), [("boss", False)] * 2)


def drill(stack):
    a, b, store = archived_pair(stack)
    moment = a.sql("SELECT to_ts FROM sherd_backups")[0][0]
    a.sql(f"CREATE ARCHIVE late TO 'file://{store}/late' FOR TABLE t WITH (trial = '7d')")
    a.sql("SELECT pg_create_logical_replication_slot('first', 'test_decoding')")
    b.becomes(slots="first")
    a.sql("SELECT pg_create_logical_replication_slot('second', 'test_decoding')")
    a.sql("CREATE ROLE own; CREATE ROLE reader; CREATE TABLE owned (); ALTER TABLE owned OWNER TO own; GRANT SELECT ON owned TO reader")
    a.sql(f"BACKUP TABLE owned TO 'file://{store}/single'")
    a.sql("BACKUP a")
    a.sql("DROP TABLE owned; ALTER ROLE own RENAME TO boss; CREATE ROLE own; DROP ROLE reader; CREATE ROLE reader")
    with_owned = a.sql("SELECT max(to_ts) FROM sherd_backups WHERE archive = 'a'")[0][0]
    settings = a.sql(SETTINGS)
    said = b.standby("switchover")
    expect(said.index("will end these replication slots: first, second") < said.index("this site is the primary"), said)
    same(b.sql(SETTINGS), settings)
    backs_up(b)
    follows_roles(b, f"a AT {with_owned}", f"'file://{store}/single'")
    b.sql("INSERT INTO t VALUES (1)")
    b.sql("DROP ARCHIVE late")
    expect("slots" not in a.standby("switchover"), "a slot is named that has ended")
    same(a.sql(SETTINGS), settings[:1])
    backs_up(a)
    same(restored(a), [0, 1])
    same(restored(a, f"AT {moment}"), [0])
    trial(a)
    shown, = json.loads(a.sherd("backup", "status", "--json").stdout)["archives"]
    expect(shown["gap_end"] and shown["trial_at"], shown)
    b.becomes(state="following")
    for s in a, b:
        s.sherd("status", "--check")


def split_brain(stack):
    """The old primary still runs, and must not write into the archive again."""
    a, b, _ = archived_pair(stack)
    b.standby("set", nowhere())
    b.becomes(is_stuck=True)
    a.sql("INSERT INTO t VALUES (-1)")
    a.sql("BACKUP a")
    lost = a.sql("SELECT max(to_ts) FROM sherd_backups")[0][0]
    expect_text(b.standby("promote", "--accept-loss"), 'archive "a" has passed to this site')
    holds(b, f"SELECT 1 FROM sherd_backups WHERE to_ts > {lost}")
    expect_text(failure(a.nodes.connect(), "BACKUP a"), "55000")
    same(restored(b), [0])
    same(restored(b, f"AT {lost}"), [-1, 0])


def ended_pair(stack):
    a, b, _ = archived_pair(stack)
    a.standby("drop")
    b.standby("promote", "--accept-loss")
    b.standby("drop")
    expect_text(b.sherd("status").stdout, "SherdArchiveMissing", "stayed with the other site")
    a.sql("BACKUP a")


def unreachable_location(stack):
    a, b, _ = archived_pair(stack, folder(stack))
    b.standby("switchover")
    holds(b, "SELECT 1 FROM sherd_archives WHERE state = 'failing'")
    b.sherd("status", "--check", code=1)
    a.standby("switchover")
    backs_up(a)
    a.sql("DROP ARCHIVE a")
    b.standby("switchover")
    expect_text(b.sherd("status").stdout, "SherdArchiveMissing", "was dropped")


def unavailable_store(stack):
    """The archive is failing while its first backup on the new primary still retries."""
    store, keys = stack.enter_context(s3_store.Store()), pathlib.Path(folder(stack), "credentials")
    keys.touch(0o600)
    keys.write_text(f"[store]\naws_access_key_id = {s3_store.KEY_ID}\naws_secret_access_key = {s3_store.SECRET}\n")
    a, b = (site_with(stack, keys.parent, {"backup.credentials_file": str(keys)}) for _ in range(2))
    a.sql(f"CREATE ARCHIVE a TO '{store.url('a')}'")
    b.standby("create", a.connection)
    store.trouble = lambda request: (503, "ServiceUnavailable")
    b.standby("switchover")
    holds(b, "SELECT 1 FROM sherd_archives WHERE state = 'failing'")
    expect_text(b.sherd("status", "--check", code=1).stdout, "ServiceUnavailable")
    store.trouble = lambda request: None
    backs_up(b)


def trial_stays_on_the_primary(stack):
    a, b, _ = archived_pair(stack)
    a.sql("CREATE TABLE n AS SELECT 'a needle' v; CREATE TABLE big AS SELECT repeat('x', 10000) FROM generate_series(1, 1000)")
    a.sql("BACKUP a")
    a.sql("ALTER ARCHIVE a SET (trial = '1d', rate_mb = 1)")
    await_that(lambda: a.nodes.metric("sherd_restore_rows_total") > 100, "the trial writes", PATIENCE_S)
    b.catch_up(a)
    same(copies(b, b"a needle"), 1)
    b.start()
    b.standby("switchover")
    a.becomes(state="following")
    same(b.sql("SELECT trial_error FROM sherd_archives"), [(None,)])
    same(copies(a, b"a needle"), 1)


def main():
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--long", action="store_true")
    p.add_argument("cases", nargs="*")
    long = [unreachable_location, unavailable_store, trial_stays_on_the_primary]
    return run_chosen([drill, split_brain, ended_pair], long, p.parse_args())


if __name__ == "__main__":
    sys.exit(main())

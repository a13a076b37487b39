#!/usr/bin/python3
"""Debian's pg_activity, check_postgres and pgTAP. Each of them connects only to the database that it is given."""
import contextlib
import os
import pty
import re
import select
import subprocess
import sys
import termios

import psycopg2

from harness import HERE, await_that, debian_files, expect, expect_same, main, query


@contextlib.contextmanager
def blocked_update(db):
    """One session holds a row, and another waits for it."""
    db.psql("CREATE TABLE held (n int PRIMARY KEY); INSERT INTO held VALUES (1)")
    with contextlib.closing(psycopg2.connect(db.url)) as holder:
        query(holder, "SELECT n AS the_holder FROM held FOR UPDATE")
        with subprocess.Popen([f"{db.bin}/psql", "-Xq", db.url, "-c", "UPDATE held AS the_waiter SET n = 2"]):
            try:
                await_that(lambda: db.query("SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock'"), "the update waits")
                yield
            finally:
                holder.rollback()


def pg_activity(servers):
    db = servers.sherd("pg_activity")
    packages = ("pg-activity", "python3-attr", "python3-blessed", "python3-humanize", "python3-psutil", "python3-wcwidth", "python3-six")
    path = ":".join(str(debian_files(package) / "usr/lib/python3/dist-packages") for package in packages)
    command = [sys.executable, debian_files("pg-activity") / "usr/bin/pg_activity", "--hide-queries-in-logs", db.url]
    terminal, its_end = pty.openpty()
    termios.tcsetwinsize(terminal, (40, 250))
    screen = bytearray()

    def shows(*words):
        while select.select([terminal], [], [], 0)[0]:
            screen.extend(os.read(terminal, 1 << 16))
        expect(program.poll() is None, screen.decode(errors="replace")[-3000:])
        return re.search(".*".join(words), screen.decode(errors="replace"), re.S)

    with blocked_update(db), subprocess.Popen(command, stdin=its_end, stdout=its_end, stderr=its_end,
                                              env={"PYTHONPATH": path, "TERM": "xterm"}) as program:
        try:
            for key, words in ((b"1", ("tps", "RUNNING QUERIES", "the_waiter")), (b"2", ("WAITING QUERIES", "the_waiter")),
                               (b"3", ("BLOCKING QUERIES", "the_holder"))):
                os.write(terminal, key)
                await_that(lambda words=words: shows(*words), " and ".join(words))
        finally:
            program.terminate()
    os.close(terminal)
    os.close(its_end)


# The other actions read the files of PostgreSQL, ask the web for new versions, or are about other programs.
LARGE, LONG = ("--warning=1 TB",), ("--warning=1 hour", "--critical=2 hours")
ACTIONS = {"archive_ready": ("--warning=1000",), "autovac_freeze": (), "backends": (),
           "bloat": ("--exclude=pg_catalog.",),  # Without a filter, it says UNKNOWN if no table has any bloat.
           "commitratio": ("--warning=1%",),
           "connection": (), "database_size": LARGE, "dbstats": (), "disabled_triggers": (), "index_size": LARGE,
           "last_analyze": (*LONG, "--include=watched"), "locks": (), "prepared_txns": (), "query_time": LONG,
           "query_runtime": ("--queryname=seen", "--warning=60"), "relation_size": LARGE, "replication_slots": LARGE, "sequence": (),
           "table_size": LARGE, "timesync": ("--warning=60", "--critical=90"), "txn_idle": LONG, "txn_time": LONG,
           "txn_wraparound": (), "wal_files": ("--warning=1000",)}


def check_postgres(servers):
    db = servers.sherd("check_postgres")
    db.psql("CREATE TABLE watched (n serial PRIMARY KEY); INSERT INTO watched SELECT generate_series(1, 100); ANALYZE watched; "
            "CREATE VIEW seen AS TABLE watched; CREATE SEQUENCE nearly_used MAXVALUE 100; SELECT nextval('nearly_used')")

    def check(action, *options):
        r = subprocess.run(["perl", debian_files("check-postgres") / "usr/bin/check_postgres", "--no-check_postgresrc", "--host=127.0.0.1",
                            f"--port={db.port}", "--dbuser=sherd", f"--dbname={db.name}", f"--action={action}", *options],
                           capture_output=True, text=True, timeout=300, check=False)
        return r.returncode, r.stdout + r.stderr

    failed = [f"{action}: {said}" for action, options in ACTIONS.items() for code, said in [check(action, *options)] if code != 0]
    expect(not failed, "".join(failed))
    db.psql("SELECT setval('nearly_used', 99)")
    code, said = check("sequence")
    expect(code == 2 and "nearly_used=99%" in said, said)
    return f"{len(ACTIONS)} actions"


def pgtap(servers):
    """Its script is loaded as plain SQL, so that PostgreSQL needs no installed package. app_extensions.py installs it."""
    script = next((debian_files("postgresql-15-pgtap") / "usr/share/postgresql/15/extension").glob("pgtap--[0-9].[0-9].[0-9].sql"))
    said = []
    for db in servers.postgres("pgtap"), servers.sherd("pgtap"):
        db.psql(script.read_text())
        said.append(db.psql((HERE / "pgtap.sql").read_text(), "-At").splitlines())
    expect_same(*said)
    return f"{sum(line.startswith(('ok', 'not ok')) for line in said[1])} assertions"


if __name__ == "__main__":
    main(pg_activity, check_postgres, pgtap)

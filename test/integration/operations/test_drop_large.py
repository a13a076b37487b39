#!/usr/bin/python3
"""A large database disappears at once, although its keys are deleted in batches (metadata/tombstones.h).

A failpoint holds the batches back, or ends the node between two of them.
"""
import concurrent.futures
import contextlib
import os
import pathlib
import signal
import subprocess
import tempfile
import types

import psycopg2.errors

from carriers import stored
from cluster import query
from server import SHERDD, Server, await_that, expect
from sites import one

TABLES = 300
PATIENCE = 300


def expect_error(conn, statement, *codes):
    try:
        query(conn, statement)
    except psycopg2.Error as e:
        expect(e.pgcode in codes, f"{statement}: {e.pgcode} {e}")
    else:
        expect(False, f"{statement} has succeeded")


def create(server):
    """The long defaults make it too large to be kept for AS_OF."""
    query(server.connect(), "CREATE ROLE reader")
    query(server.connect(), "CREATE DATABASE big")
    with contextlib.closing(server.connect("big")) as conn:
        query(conn, "CREATE EXTENSION citext; CREATE SCHEMA s; CREATE TYPE s.mood AS ENUM ('fine'); CREATE SEQUENCE s.q;"
                    "CREATE FUNCTION f() RETURNS int RETURN 1; CREATE VIEW v AS SELECT f(), 'a'::citext;"
                    "COMMENT ON DATABASE big IS 'large'; GRANT CREATE ON DATABASE big TO reader;"
                    "ALTER DATABASE big SET work_mem = '8MB'; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reader")
        for start in range(0, TABLES, 50):
            query(conn, "".join(f"CREATE TABLE t{n} (id serial PRIMARY KEY, m s.mood, note text DEFAULT '{'x' * 29000}');"
                                f"COMMENT ON TABLE t{n} IS 'a table';" for n in range(start, start + 50)))
        query(conn, "ALTER TABLE t1 OWNER TO reader; INSERT INTO t0 (note) VALUES ('kept')")


def object_keys(server):
    keys = stored.keys(types.SimpleNamespace(nodes=server))
    return {k for k in keys if k.startswith((b"table/", b"seq/", b"seqstate/", b"type/", b"routine/", b"name/", b"schema/", b"comment/",
                                             b"access/", b"extension/", b"deaddb/"))}


def expect_hidden(server):
    conn = server.connect()
    expect(one(conn, "SELECT count(*) FROM pg_database WHERE datname = 'big'") == 0, "the database is listed")
    expect(any(k.startswith(b"deaddb/") for k in object_keys(server)), "there is no tombstone")
    query(conn, "BEGIN; DROP ROLE reader; ROLLBACK")  # It would be refused if the catalog had the role's table.
    expect(not query(conn, "SELECT * FROM sherd_check()") and not conn.notices, f"the check complains: {conn.notices}")


def drop(server):
    admin, reading, altering = server.connect(), server.connect("big"), server.connect("big")
    query(reading, "BEGIN; SELECT * FROM t0")
    query(admin, "SET lock_timeout = 50")
    expect_error(admin, "DROP DATABASE big", "55P03")
    query(reading, "INSERT INTO t0 (note) VALUES ('later'); COMMIT")
    query(altering, "BEGIN; ALTER SEQUENCE s.q CACHE 5")
    query(server.connect(), "DROP DATABASE big")
    expect_error(altering, "COMMIT", "40001")
    expect_error(reading, "SELECT * FROM t0", "3D000", "42P01")
    expect_error(reading, "CREATE SCHEMA late", "3D000")


@contextlib.contextmanager
def waiting_drop(server, name):
    conn, writing = server.connect(), server.connect(name)
    query(writing, "BEGIN; INSERT INTO t VALUES (1)")
    waiting = f"SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query = 'DROP DATABASE {name}'"
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.closing(writing):
        dropping = pool.submit(query, server.connect(), f"DROP DATABASE {name}")
        await_that(lambda: one(conn, waiting), "a waiting drop", PATIENCE)
        yield dropping


def drop_small(server):
    """Other sessions change the database while the drop waits, and afterwards. main() finds any keys that are left."""
    conn = server.connect()
    query(conn, "CREATE DATABASE small")
    with contextlib.closing(server.connect("small")) as first:
        query(first, "CREATE TABLE t (id int)")
    with waiting_drop(server, "small") as dropping:
        query(conn, "ALTER DATABASE small RENAME TO renamed")
        query(conn, "CREATE DATABASE small")
    expect(isinstance(dropping.exception(), psycopg2.errors.ObjectInUse), f"the drop has ended with {dropping.exception()}")
    query(conn, "DROP DATABASE small")
    creating = server.connect("renamed")
    query(creating, "BEGIN; SELECT FROM t")
    with waiting_drop(server, "renamed") as dropping:
        query(creating, "CREATE SCHEMA s; CREATE TABLE s.t (id serial); COMMIT")
        query(creating, "INSERT INTO s.t DEFAULT VALUES")
        query(creating, "SET lock_timeout = 50")
        for statement in "CREATE SCHEMA starving", "CREATE TEMP TABLE starving ()":  # Transactions without locks wait for the drop.
            expect_error(creating, statement, "55P03")
    dropping.result()
    for statement in "CREATE SCHEMA late", "CREATE EXTENSION pg_cron", "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC":
        expect_error(creating, statement, "3D000")


def drop_racing(server):
    """Either side may lose, but no schema may outlive its database."""
    def create_schemas():
        for n in range(100):
            with contextlib.suppress(psycopg2.Error):
                query(creating, f"CREATE SCHEMA s{n}")
    conn = server.connect()
    query(conn, "CREATE DATABASE racing")
    with contextlib.closing(server.connect("racing")) as creating, concurrent.futures.ThreadPoolExecutor() as pool:
        query(creating, "CREATE TABLE t (id int)")
        with waiting_drop(server, "racing"):
            created = pool.submit(create_schemas)
        created.result()
    query(conn, "DROP DATABASE IF EXISTS racing")


def follow(standby, primary):
    def shown():
        with contextlib.suppress(psycopg2.errors.SerializationFailure):
            return (one(conn, "SELECT sherd_snapshot()") or 0) >= now
    conn, now = standby.connect(), one(primary.connect(), "SELECT sherd_snapshot()")
    await_that(shown, "a new mark", PATIENCE)


def await_purged(server, before):
    stored.await_none(lambda: object_keys(server) ^ before, "these keys differ")


def main():
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as store, Server(values={"backup.directories": f"[{store}]"}) as s, \
            Server() as standby:
        failpoints = pathlib.Path(s.dir, "failpoints")
        failpoints.write_text("metadata.purge=lose:1")
        s.environment["SHERD_FAILPOINT"] = f"@{failpoints}"
        conn = s.start().connect()
        query(conn, "ALTER SYSTEM SET sherd.drop_database_in_use = warn")  # The cases keep sessions in the databases that they drop.
        query(conn, "CREATE TABLE neighbor (id serial PRIMARY KEY); COMMENT ON TABLE neighbor IS 'stays'")
        await_that(lambda: one(conn, "SELECT count(*) FROM pg_database WHERE datname IN ('postgres', 'template1')") == 2, "all databases")
        before = object_keys(s)
        drop_small(s)
        drop_racing(s)
        create(s)
        query(conn, f"CREATE ARCHIVE a TO 'file://{store}'")
        moment = one(conn, "SELECT sherd_snapshot()")
        drop(s)
        expect_hidden(s)
        query(conn, "BACKUP a")
        query(conn, "VERIFY ARCHIVE a")
        expect_error(conn, "RESTORE DATABASE big FROM a", "3D000")

        failpoints.write_text("metadata.purge=kill:8")
        s.process.send_signal(signal.SIGUSR1)
        s.wait_end(PATIENCE)
        failpoints.write_text("metadata.purge=lose:1")
        expect_hidden(s.start(PATIENCE))

        query(standby.start().connect(),
              f"CREATE STANDBY 'host=127.0.0.1 port={s.ports['sql']} user=sherd' WITH (after_restart = 'proceed')")
        follow(standby, s)
        s.stop(seconds=PATIENCE)
        subprocess.run([os.path.join(os.path.dirname(SHERDD), "sherd"), "standby", "promote", "--accept-loss", "-h", "127.0.0.1",
                        "-p", str(standby.ports["grpc"])], check=True, timeout=PATIENCE)
        await_purged(standby, before)
        standby.stop(seconds=PATIENCE)

        failpoints.write_text("")
        await_purged(s.start(PATIENCE), before)
        query(s.connect(), f"RESTORE DATABASE big FROM a AT {moment}")
        expect(one(s.connect("big"), "SELECT string_agg(note, ',') FROM t0") == "kept", "the rows differ")
        expect(one(s.connect("big"), "SELECT count(*) FROM pg_description WHERE description = 'a table'") == TABLES, "tables are missing")


if __name__ == "__main__":
    main()

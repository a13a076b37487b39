#!/usr/bin/python3
"""Programs read a slot: pg_recvlogical, psycopg2, pgjdbc, the npm package pg-logical-replication, and `sherd watch`.

Each reads one transaction, confirms it and leaves, and must then get exactly the next one. The programs for Java and Node.js are in
test/clients. One whose driver is not installed is skipped, which with CI=true is a failure.

usage: test_consumers.py [--long] [CASE...]
"""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import psycopg2.errors
import psycopg2.extras

from cluster import BIN, Cluster, query
from consumer import Consumer, lsn_number, lsn_text
from postgres import PG
from server import await_that, expect, expect_text, run_cases

CLIENTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "clients")
JDBC = "/usr/share/java/postgresql.jar"
NPM_PACKAGE = "pg-logical-replication@2.7.0"


def same(got, wanted):
    expect(got == wanted, f"{got!r} is not {wanted!r}")


def output_of(*command, **kw):
    r = subprocess.run(command, capture_output=True, text=True, timeout=240, **kw)
    expect(r.returncode == 0, f"{command[0]}: {r.stdout[-2000:]}{r.stderr[-2000:]}")
    return r.stdout


def skipped():
    expect(os.environ.get("CI") != "true", "the driver is not installed")
    return "skipped, because the driver is not installed"


def await_free(conn):
    await_that(lambda: not query(conn, "SELECT 1 FROM pg_replication_slots WHERE active"), "no slot is in use")


def recvlogical(c, conn):
    command = [f"{PG}/pg_recvlogical", "-h", "127.0.0.1", "-p", str(c.port), "-U", "sherd", "-d", "sherd", "-S", "recv"]
    for _ in range(2):
        output_of(*command, "--create-slot", "--if-not-exists")
    for key in 1, 2:
        query(conn, "INSERT INTO t VALUES (%s, 'a')", (key,))
        end = query(conn, "SELECT pg_current_wal_lsn()")[0][0]
        same(output_of(*command, "--start", "--no-loop", "-f", "-", "-E", end, "-o", "include-xids=0", "-o", "skip-empty-xacts"),
             f"BEGIN\ntable public.t: INSERT: id[integer]:{key} v[text]:'a'\nCOMMIT\n")
        await_free(conn)
    output_of(*command, "--drop-slot")


def with_psycopg2(c, conn):
    def connect():
        return psycopg2.connect(host="127.0.0.1", port=c.port, user="sherd", dbname="sherd",
                                connection_factory=psycopg2.extras.LogicalReplicationConnection)

    def take(message):
        got.extend(change["columnvalues"] for change in json.loads(message.payload)["change"])
        message.cursor.send_feedback(flush_lsn=message.data_start, force=True)
        raise psycopg2.extras.StopReplication

    got, first = [], connect()
    first.cursor().create_replication_slot("python", output_plugin="wal2json")
    for key in 1, 2:
        query(conn, "INSERT INTO t VALUES (%s, 'é')", (key,))
    for reader in first, connect():
        cursor = reader.cursor()
        cursor.start_replication("python", decode=True, options={"pretty-print": 1})
        try:
            cursor.consume_stream(take)
        except psycopg2.extras.StopReplication:
            reader.close()
        await_free(conn)
    same(got, [[1, "é"], [2, "é"]])
    connect().cursor().drop_replication_slot("python")


def jdbc(c, conn):
    if not (shutil.which("javac") and os.path.exists(JDBC)):
        return skipped()
    same(output_of("java", "-XX:TieredStopAtLevel=1", "-cp", JDBC, "JdbcReplication.java", "127.0.0.1", str(c.port), cwd=CLIENTS), "ok\n")
    return None


def node(c, conn):
    if not shutil.which("npm"):
        return skipped()
    with tempfile.TemporaryDirectory() as folder:
        output_of("npm", "install", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier",
                  "--prefer-offline", NPM_PACKAGE)
        same(output_of("node", "node_replication.js", "127.0.0.1", str(c.port), cwd=CLIENTS,
                       env={**os.environ, "NODE_PATH": f"{folder}/node_modules"}), "ok\n")
    return None


def start_watch(c, *arguments):
    p = subprocess.Popen([f"{BIN}/sherd", "watch", "-h", "127.0.0.1", "-p", str(c.port + 1), *arguments], stdout=subprocess.PIPE,
                         stderr=subprocess.PIPE, text=True)
    expect_text(p.stderr.readline(), "Watching")
    return p


def watch(c, conn):
    query(conn, 'CREATE TABLE "Log" (n numeric, j json, b bool) PARTITION BY LIST (b); CREATE TABLE rest PARTITION OF "Log" DEFAULT;'
                "CREATE VIEW v AS SELECT 1")
    everything, some = start_watch(c, "-n", "6"), start_watch(c, '"Log"')
    try:
        query(conn, "INSERT INTO t VALUES (1, E'a\\n'); UPDATE t SET v = NULL")
        query(conn, """INSERT INTO "Log" VALUES ('NaN', E'{"a":\\n[1]}', true); DELETE FROM "Log" """)
        query(conn, "SELECT pg_logical_emit_message(true, 'p', 'hello'); TRUNCATE t")
        lines = [json.loads(line) for line in everything.communicate(timeout=60)[0].splitlines()]
        same(len({(line.pop("commit"), line.pop("time")) for line in lines}), 3)
        row = {"n": "NaN", "j": {"a": [1]}, "b": True}
        t, rest = ({"schema": "public", "table": name} for name in ("t", "rest"))
        same(lines, [{"op": "insert", **t, "new": {"id": 1, "v": "a\n"}}, {"op": "update", **t, "new": {"id": 1, "v": None}},
                     {"op": "insert", **rest, "new": row}, {"op": "delete", **rest, "old": row},
                     {"op": "message", "prefix": "p", "content": "hello"}, {"op": "truncate", **t}])
        same([json.loads(some.stdout.readline())["op"] for _ in range(2)], ["insert", "delete"])
        some.send_signal(signal.SIGINT)
        same((some.communicate(timeout=60), some.returncode, everything.returncode), (("", ""), 0, 0))
    finally:
        everything.kill()
        some.kill()
    await_that(lambda: not query(conn, "SELECT 1 FROM pg_replication_slots"), "it leaves no slot behind")
    for table, message in ("missing", "does not exist"), ("v", "is not an ordinary or partitioned table"):
        r = c.cli("watch", "-h", "127.0.0.1", "-p", str(c.port + 1), table, check=False)
        expect(r.returncode == 1 and message in r.stderr, r.stderr)
    query(conn, "CREATE ROLE watcher LOGIN REPLICATION")
    revoked = start_watch(c, "-U", "watcher", "-n", "2")
    try:
        query(conn, "INSERT INTO t VALUES (2, 'allowed')")
        expect_text(revoked.stdout.readline(), "allowed")
        query(conn, "ALTER ROLE watcher NOREPLICATION")
        query(conn, "INSERT INTO t VALUES (3, 'secret')")
        printed, error = revoked.communicate(timeout=60)
        expect(printed == "" and "must be superuser or replication role" in error, printed + error)
    finally:
        revoked.kill()


def watch_long_rows(c, conn):
    """A line may be longer than a gRPC message. With --long, it is the longest that texts can make: 768 MB."""
    size = 64 << 20 if "--long" in sys.argv else 14 << 20
    mixed = 'é"中\n😀\\' * 30000  # Its pieces end between characters.
    query(conn, "CREATE TABLE wide (id int PRIMARY KEY, v text, j json); ALTER TABLE wide REPLICA IDENTITY FULL")
    changes = [(f"INSERT INTO wide VALUES (1, repeat(chr(1), {size}))", 1)] + [("UPDATE wide SET j = '0'", 2)] * ("--long" in sys.argv)
    p = start_watch(c, "-n", str(len(changes) + 1), "wide")
    try:
        for sql, values in changes:
            query(conn, sql)
            line = p.stdout.readline()
            same((line.count("\\u0001"), line[:6], line[-3:]), (size * values, '{"op":', '"}\n'))
        query(conn, "INSERT INTO wide VALUES (2, %s, %s)", (mixed, json.dumps([mixed], ensure_ascii=False, indent=1)))
        expect(json.loads(p.stdout.readline())["new"] == {"id": 2, "v": mixed, "j": [mixed]}, "the row behind it")
        same((p.communicate(timeout=60), p.returncode), (("", ""), 0))
    finally:
        p.kill()
    query(conn, "DROP TABLE wide")
    query(conn, "SELECT pg_create_logical_replication_slot('kept', 'sherd_json')")
    r = c.cli("sql", "-h", "127.0.0.1", "-p", str(c.port + 1), "-c", "START_REPLICATION SLOT kept LOGICAL 0/0", check=False)
    expect_text(r.stderr, "streams only a temporary slot")
    query(conn, "SELECT pg_drop_replication_slot('kept')")


def as_pgcopydb(c, conn):
    """It copies its own table in an older snapshot, and follows `nextlsn` from the slot's start to its end position.
    test/apps/app_pgcopydb.py runs the program itself."""
    exporter, copier = c.connect(1, autocommit=False), c.connect(1)
    snapshot = query(exporter, "SELECT pg_export_snapshot()")[0][0]
    start = query(conn, "SELECT lsn FROM pg_create_logical_replication_slot('pgcopydb', 'wal2json')")[0][0]
    query(conn, "CREATE SCHEMA pgcopydb; CREATE TABLE pgcopydb.sentinel (apply bool); INSERT INTO pgcopydb.sentinel VALUES (false);"
                "CREATE UNIQUE INDEX ON pgcopydb.sentinel ((1))")
    begin = f"BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '{snapshot}'"
    same(query(copier, f"{begin}; TABLE pgcopydb.sentinel"), [])
    query(copier, "ROLLBACK")
    query(conn, "ALTER TABLE t RENAME v TO w; ALTER TABLE t ADD x int; ALTER TABLE t DROP x")
    try:
        query(copier, f"{begin}; SELECT * FROM t, pgcopydb.sentinel")
        expect(False, "a table that was altered is read in an older snapshot")
    except psycopg2.errors.SerializationFailure:
        copier.close()
        exporter.close()
    query(conn, "ALTER TABLE t RENAME w TO v")
    query(conn, "INSERT INTO t VALUES (1, 'a')")
    end = lsn_number(query(conn, "SELECT pg_current_wal_lsn()")[0][0])
    consumer = Consumer(c.port)
    same(consumer.rows("SHOW wal_segment_size"), [("16MB",)])
    options = """("format-version" '2', "include-lsn" 'true', "filter-tables" '%s.*')"""
    for schema, sent in ("other", "BICBIC"), ("*", "BCBC"):
        same("".join(json.loads(frame.data)["action"] for frame in consumer.start("pgcopydb", options % schema).data_to(end)), sent)
        consumer.stop()
    actions, written, reached = "", lsn_number(start), lsn_number(start)
    for frame in consumer.start("pgcopydb", options % "pgcopydb").frames_to(end):
        message = json.loads(frame.data) if frame.kind == "w" else {"action": ""}
        actions += message["action"]
        expect(message["action"] != "B" or frame.lsn in (written, reached), f"no nextlsn leads to {message}")
        expect(frame.kind == "w" or frame.lsn <= max(reached, written), "a keepalive is beyond the last nextlsn")
        written = frame.lsn if frame.kind == "w" else written
        reached = lsn_number(message["nextlsn"]) if message["action"] == "C" else reached
    expect(re.fullmatch("(BC)+BIC(BC)+", actions) and written < end <= reached, f"{actions} has reached {lsn_text(reached)}")
    consumer.stop()
    consumer.rows("DROP_REPLICATION_SLOT pgcopydb")
    consumer.close()


def main():
    with Cluster(nodes=1) as c:
        conn = c.connect(1)
        query(conn, "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION of_t FOR TABLE t")

        def run(case):
            query(conn, "DELETE FROM t")
            return case(c, conn)

        cases = recvlogical, with_psycopg2, jdbc, node, watch, watch_long_rows, as_pgcopydb
        named = [f for f in cases if f.__name__ in sys.argv]
        return run_cases([(f.__name__, lambda f=f: run(f)) for f in named or cases])


if __name__ == "__main__":
    sys.exit(main())

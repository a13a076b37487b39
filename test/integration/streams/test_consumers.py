#!/usr/bin/python3
"""Programs read a slot: pg_recvlogical, psycopg2, pgjdbc, the npm package pg-logical-replication, and `sherd watch`.

Each reads one transaction, confirms it and leaves, and must then get exactly the next one. The programs for Java and Node.js are in
test/clients. One whose driver is not installed is skipped, which with CI=true is a failure.

usage: test_consumers.py [CASE...]
"""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile

import psycopg2.extras

from cluster import BIN, Cluster, query
from postgres import PG
from server import await_that, expect, expect_text, run_cases

CLIENTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "clients")
JDBC = "/usr/share/java/postgresql.jar"
NPM_PACKAGE = "pg-logical-replication@2.5.0"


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


def main():
    with Cluster(nodes=1) as c:
        conn = c.connect(1)
        query(conn, "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE PUBLICATION of_t FOR TABLE t")

        def run(case):
            query(conn, "DELETE FROM t")
            return case(c, conn)

        return run_cases([(f.__name__, lambda f=f: run(f)) for f in (recvlogical, with_psycopg2, jdbc, node, watch)
                          if f.__name__ in sys.argv or len(sys.argv) == 1])


if __name__ == "__main__":
    sys.exit(main())

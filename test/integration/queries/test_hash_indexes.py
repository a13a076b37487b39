#!/usr/bin/python3
"""Hash-sharded secondary indexes give PostgreSQL's results, keep their buckets through every change, and are merged for ordered reads."""
import contextlib
import re
import subprocess
import sys
import tempfile

import psycopg2

from cluster import query
from postgres import PG, Postgres, expect_as_postgres
from server import Server, await_that, expect, expect_text, run_cases

ROWS = 1500
# <...> stands for the options of a hash-sharded index, which PostgreSQL does not get.
SCHEMA = f"""
CREATE TABLE ev (id int PRIMARY KEY, at int, tenant int, tag text, code int UNIQUE <shards = 2>, note text)
CREATE INDEX ev_at ON ev (at) <shards = 4>
INSERT INTO ev SELECT g, nullif(g * 7 % 1009, 5), g % 5, 'Tag' || g % 97, nullif(g, 9), 'n' FROM generate_series(1, {ROWS}) g
CREATE INDEX ev_tenant ON ev (tenant, at DESC) <shards = 2, hash_columns = 1>
CREATE INDEX ev_tag ON ev (lower(tag)) <shards = 2> WHERE tenant > 0
CREATE INDEX ev_share ON ev ((100 / tenant)) WHERE tenant <> 0
ANALYZE ev
"""
READS = """
SELECT id FROM ev WHERE at = 14 ORDER BY id
SELECT id FROM ev WHERE at IS NULL ORDER BY id
SELECT id, at FROM ev WHERE at IN (1, 2, 700, NULL) ORDER BY id
SELECT count(*), sum(id) FROM ev WHERE at BETWEEN 100 AND 130
SELECT at, id, note FROM ev ORDER BY at, id LIMIT 9
SELECT at, id FROM ev ORDER BY at DESC, id DESC LIMIT 9 OFFSET 200
SELECT at, id, note FROM ev WHERE (at, id) > (500, 700) ORDER BY at, id LIMIT 9
SELECT at, id FROM ev WHERE (at, id) < (500, 700) AND tag <> 'Tag3' ORDER BY at DESC, id DESC LIMIT 9
SELECT min(at), max(at), min(code), max(code) FROM ev
SELECT max(at) FROM ev WHERE tenant = 3 AND at < 900
SELECT at, id FROM ev WHERE tenant = 2 ORDER BY at DESC, id LIMIT 5
SELECT tenant, at FROM ev ORDER BY tenant, at DESC LIMIT 7
SELECT tenant, at FROM ev WHERE tenant IN (1, 4) ORDER BY at DESC, tenant LIMIT 7
SELECT DISTINCT tenant FROM ev ORDER BY 1
SELECT count(*) FROM ev WHERE lower(tag) = 'tag7' AND tenant > 0
SELECT lower(tag) FROM ev WHERE tenant > 0 ORDER BY 1 DESC LIMIT 3
SELECT a.id, b.id FROM ev a JOIN ev b ON b.code = a.at WHERE a.id < 12 ORDER BY 1
SELECT count(*) FROM ev WHERE at = 14 OR code = 77
"""
WRITES = """
INSERT INTO ev (id, code) VALUES (9000, 10)
INSERT INTO ev (id, code) VALUES (9000, NULL), (9001, NULL)
INSERT INTO ev (id, code, at) VALUES (9002, 10, 1), (9003, 9003, 2) ON CONFLICT (code) DO UPDATE SET at = excluded.at RETURNING id, at
INSERT INTO ev (id, code) VALUES (9004, 11) ON CONFLICT DO NOTHING RETURNING id
MERGE INTO ev USING (VALUES (12), (9012)) v (c) ON code = c WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT (id, code) VALUES (c, c)
UPDATE ev SET code = 21 WHERE code = 20
UPDATE ev SET at = at + 1, id = -id WHERE at BETWEEN 10 AND 40
DELETE FROM ev WHERE at > 1000
CREATE UNIQUE INDEX ON ev (tenant) <shards = 2>
CREATE TABLE kid (code int REFERENCES ev (code) ON DELETE CASCADE, n int, UNIQUE (code, n) <hash_columns = 1, shards = 2> DEFERRABLE)
INSERT INTO kid SELECT 30 + g % 3, g FROM generate_series(1, 9) g
INSERT INTO kid VALUES (123456, 1)
UPDATE kid SET n = n + 3
UPDATE kid SET n = 1 WHERE code = 30
DELETE FROM ev WHERE code = 31
SELECT * FROM kid ORDER BY n
DROP TABLE kid
CREATE TABLE parts (k int, v int) PARTITION BY RANGE (k)
CREATE UNIQUE INDEX ON parts (v, k) NULLS NOT DISTINCT <shards = 2>
CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (50)
CREATE TABLE high PARTITION OF parts DEFAULT
INSERT INTO parts SELECT g, nullif(g % 13, 0) FROM generate_series(1, 99) g
INSERT INTO parts VALUES (13, NULL)
SELECT v, k FROM parts ORDER BY v DESC, k DESC LIMIT 12
"""


def outcome(conn, sql):
    try:
        return query(conn, sql)
    except psycopg2.Error as e:
        return e.pgcode, e.diag.message_primary, e.diag.message_detail


class Pair:
    def __init__(self, server, theirs, folder):
        self.server, self.ours, self.theirs, self.folder = server, server.connect(), theirs, folder

    def both(self, lines):
        for line in lines.strip().splitlines():
            hashed = re.sub(r"<(\w+ = [^>]*)>", r"WITH (sharding = 'hash', \1)", line)
            expect_as_postgres(outcome(self.ours, hashed), outcome(self.theirs, re.sub(r"<\w+ = [^>]*>", "", line)), hashed)

    def verify(self):
        self.both("SET enable_seqscan = off" + READS + "RESET enable_seqscan")
        expect(query(self.ours, "SELECT * FROM sherd_check()") == [], "sherd_check() has findings")

    def plan(self, sql):
        return "\n".join(line for line, in query(self.ours, f"EXPLAIN ANALYZE {sql}"))

    def await_buckets(self, count):
        def has_them():
            plan = self.plan("SELECT at FROM ev WHERE at > 1000")
            expect_text(plan, "ev_at")
            return len(re.search(r"Shards: (.*)", plan)[1].split(",")) == count
        query(self.ours, "SET enable_seqscan = off")  # whatever statistics have been collected by now
        await_that(has_them, f"the index ev_at lies in {count} shards", 120)
        query(self.ours, "RESET enable_seqscan")


def reads(p):
    p.both(SCHEMA)
    p.await_buckets(4)
    p.verify()
    for sql in ("SELECT * FROM ev ORDER BY at DESC LIMIT 5", "SELECT max(at) FROM ev",
                "SELECT * FROM ev WHERE (at, id) > (500, 700) ORDER BY at, id LIMIT 5"):
        plan = p.plan(sql)
        expect_text(plan, "ev_at", "Spans Merged By: at")
        expect(int(re.search(r"Keys Read in Shards: (\d+)", plan)[1]) < ROWS // 10, plan)
    plan = p.plan("SELECT * FROM ev WHERE tenant = 2 ORDER BY at DESC LIMIT 5")
    expect("ev_tenant" in plan and "Merged" not in plan and "Sort" not in plan, plan)


def writes(p):
    p.both(WRITES)
    p.verify()
    p.both("BEGIN\nUPDATE ev SET at = -at WHERE id % 50 = 0" + READS + "ROLLBACK\nBEGIN" + READS + "DELETE FROM ev WHERE id = 1\nCOMMIT")
    options = query(p.ours, "SELECT DISTINCT reloptions FROM pg_class WHERE relname ~ '^(low|high|parts)_v'")
    expect(options == [(["sharding=hash", "shards=2"],)], options)


def conflicts(p):
    """Both transactions read the greatest value from all buckets, and add a greater one."""
    first, second = p.server.connect(), p.server.connect()
    for conn in (first, second):
        query(conn, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT max(at) FROM ev")
    query(first, "INSERT INTO ev (id, at) VALUES (20001, 5001); COMMIT")
    got = outcome(second, "INSERT INTO ev (id, at) VALUES (20002, 5002); COMMIT")
    expect(got is not None and got[0] == "40001", got)
    query(first, "DELETE FROM ev WHERE id = 20001")


def rebuilds(p):
    query(p.ours, "REINDEX INDEX CONCURRENTLY ev_at")
    p.await_buckets(4)
    query(p.ours, "ALTER INDEX ev_at SET (shards = 3); ALTER INDEX ev_code_key RESET (sharding)")
    query(p.ours, "BEGIN; ALTER INDEX ev_tenant RESET (hash_columns); ROLLBACK")
    p.await_buckets(3)
    p.verify()
    query(p.ours, "ALTER TABLE ev SET (sharding = 'hash', shards = 2)")
    p.both("ALTER TABLE ev ALTER at TYPE bigint")
    p.await_buckets(3)
    p.verify()
    query(p.ours, "CREATE TABLE line (id int, n int, v int, PRIMARY KEY (id, n)) WITH (colocate_with = 'ev');"
          "CREATE UNIQUE INDEX ON line (v) WITH (sharding = 'hash', shards = 2); INSERT INTO line VALUES (2, 1, 7), (3, 1, 8)")
    expect(query(p.ours, "SET enable_seqscan = off; SELECT id FROM line ORDER BY v DESC LIMIT 1") == [(3,)], "a co-located table")
    query(p.ours, "TRUNCATE line; INSERT INTO line VALUES (2, 1, 7); RESET enable_seqscan")
    expect(query(p.ours, "SELECT * FROM sherd_check()") == [], "sherd_check() has findings")
    query(p.ours, "DROP TABLE line, parts")


def copies(p):
    definitions = "SELECT indexdef FROM pg_indexes WHERE tablename = 'ev' ORDER BY 1"
    before = query(p.ours, definitions)
    expect_text(str(before), "(at) WITH (sharding=hash, shards='3')", "hash_columns='1'")
    port = ["-h", "127.0.0.1", "-p", str(p.server.ports["sql"]), "-U", "sherd"]
    dump = subprocess.run([f"{PG}/pg_dump", *port, "sherd"], check=True, capture_output=True).stdout
    query(p.ours, "CREATE DATABASE loaded")
    subprocess.run([f"{PG}/psql", "-Xq", "-v", "ON_ERROR_STOP=1", *port, "loaded"], input=dump, check=True, stdout=subprocess.DEVNULL)
    query(p.ours, f"BACKUP DATABASE sherd TO 'file://{p.folder}/b'")
    query(p.ours, f"RESTORE DATABASE sherd AS restored FROM 'file://{p.folder}/b'")
    for database in ("loaded", "restored"):
        p.ours = p.server.connect(database)
        expect(query(p.ours, definitions) == before, f"{database}: {query(p.ours, definitions)}")
        p.await_buckets(3)
        p.verify()


def refusals(p):
    query(p.ours, "CREATE TABLE r (a int NOT NULL, b int[], c int4range)")
    for sql, state, text in (
            ("CREATE INDEX ON r (a) WITH (sharding = 'reference')", "22023", "invalid value"),
            ("CREATE INDEX ON r (a) WITH (shards = 2)", "22023", "for hash sharding"),
            ("CREATE INDEX ON r (a) WITH (sharding = 'hash', shards = 0)", "22023", "between 1 and 1024"),
            ("CREATE INDEX ON r (a) WITH (sharding = 'hash', hash_columns = 2)", "22023", "between 1 and 1"),
            ("CREATE INDEX ON r USING gin (b) WITH (sharding = 'hash')", "0A000", "inverted"),
            ("ALTER TABLE r ADD EXCLUDE USING gist (c WITH &&) WITH (sharding = 'hash')", "0A000", "exclusion"),
            ("ALTER TABLE r ADD PRIMARY KEY (a) WITH (sharding = 'hash')", "0A000", "primary key"),
            ("CREATE TABLE s (a int PRIMARY KEY WITH (sharding = 'hash'))", "0A000", "primary key"),
            ("ALTER INDEX ev_pkey SET (sharding = 'hash')", "0A000", "primary key")):
        got = outcome(p.ours, sql)
        expect(got is not None and got[0] == state and text in got[1], f"{sql}: {got}")
    query(p.ours, "INSERT INTO r VALUES (1); CREATE UNIQUE INDEX r_a ON r (a) WITH (sharding = 'hash', shards = 1)")
    query(p.ours, "ALTER TABLE r ADD PRIMARY KEY USING INDEX r_a")
    expect(query(p.ours, "SELECT reloptions, (SELECT a FROM r WHERE a = 1) FROM pg_class WHERE relname = 'r_a'") == [(None, 1)], "the key")
    query(p.ours, "CREATE UNIQUE INDEX r_c ON r (c) WITH (sharding = 'hash', shards = 1)")
    query(p.ours, "ALTER TABLE r ADD UNIQUE USING INDEX r_c DEFERRABLE")
    expect(query(p.ours, "SELECT reloptions FROM pg_class WHERE relname = 'r_c'") == [(["sharding=hash", "shards=1"],)], "the constraint")


def main():
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
        server = stack.enter_context(Server(values={"backup.directories": f"[{folder}]"}))
        server.start(120)
        theirs = psycopg2.connect(host="127.0.0.1", port=stack.enter_context(Postgres()).port, user="sherd", dbname="sherd")
        stack.callback(theirs.close)
        theirs.autocommit = True
        pair = Pair(server, theirs, folder)
        return run_cases([(fn.__name__, lambda fn=fn: fn(pair)) for fn in (reads, writes, conflicts, rebuilds, copies, refusals)])


if __name__ == "__main__":
    sys.exit(main())

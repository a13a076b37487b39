#!/usr/bin/python3
"""sherd check and REINDEX: on the damage that release 0.4.1 left in test/compat/damaged-0.4.1, and beside other work."""
import concurrent.futures
import os
import signal
import subprocess
import sys
import tarfile
import tempfile
import threading
import time

import psycopg2

from cluster import BIN, query
from server import Failed, Server, await_that, expect, expect_text, run_cases

DAMAGED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "compat", "damaged-0.4.1", "data.tar.xz")
MISSING, STALE = "missing index entry", "stale index entry"
# By table, object and problem: the rows. A row without a primary key is named by its hidden one.
DAMAGE = {
    ("visit", "visit_day", "mutable index expression"): [None],
    ("net", "net_abbrev", MISSING): ["id = 1"],
    ("net", "net_abbrev", STALE): ["id = 1", "id = 2", "id = 3"],
    ("net", "net_short", STALE): ["id = 1", "id = 2", "id = 3"],
    ("net", "net_terms", MISSING): ["id = 1", "id = 2"],
    ("net", "net_terms", STALE): ["id = 1", "id = 2", "id = 3"],
    ("short_net", "short", "check violation"): ["sherd_rowid"],
    ("early", "before_a", "check violation"): ["id = 'it''s'"],
    ("twice", "twice_key", "duplicate key"): ["id = 2"],
    ("twice", "twice_key", MISSING): ["id = 1"],
    ("twice", "twice_key", STALE): ["id = 1"],
    ("stay", "stay_apart", "exclusion violation"): ["id = 2", "id = 3"],
    ("stay", "stay_apart", MISSING): ["id = 1"],
    ("stay", "stay_apart", STALE): ["id = 1"],
    ("failing", "failing_ratio", "index expression fails"): ["id = 1"],
    ("many", "many_short", "check violation"): [f"id = {i}" for i in range(1, 1001)] + [None],
    ("hashed", "hashed_v_key", STALE): ["id = 1"],
    ("near", "near_v", STALE): ["id = 1 AND n = 1"],
    ("parted_low", "parted_low_v_idx", STALE): ["id = 1"],
    ("offer", "offer_gross_fkey", "foreign key violation"): ["id = 1"],
    ("derived", "is_whole", "wrong generated value"): ["id = 1"],
    ("derived", "q", "check violation"): ["id = 1"],
    ("sorted_whole", None, "wrong partition"): ["sherd_rowid"],
}


def findings(conn, arguments=""):
    found = {}
    for table, name, problem, row, _, _ in query(conn, f"SELECT * FROM sherd_check({arguments})"):
        row = "sherd_rowid" if row and row.startswith("sherd_rowid = ") else row
        found.setdefault((table.removeprefix("public."), name, problem), []).append(row)
    return {key: sorted(rows, key=str) for key, rows in found.items()}


def expect_findings(conn, want, arguments=""):
    have, want = findings(conn, arguments), {key: sorted(rows, key=str) for key, rows in want.items()}
    wrong = {key: (have.get(key, [])[:5], want.get(key, [])[:5]) for key in {*have, *want} if have.get(key) != want.get(key)}
    expect(not wrong, f"sherd_check({arguments}), found and wanted: {wrong}")


def damage_of(*tables):
    return {key: rows for key, rows in DAMAGE.items() if key[0] in tables}


def refused(conn, sql, sqlstate):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == sqlstate, f"{sql}: {e.pgcode} {e}")
        return
    raise Failed(f"{sql}: was accepted")


def command_line(s, *arguments):
    return [os.path.join(BIN, "sherd"), "check", "-p", str(s.ports["grpc"]), *arguments]


def command(s, code, *arguments):
    r = subprocess.run(command_line(s, *arguments), capture_output=True, text=True, timeout=120)
    expect(r.returncode == code, f"{arguments}: exit code {r.returncode}\n{r.stdout[-2000:]}{r.stderr}")
    return r.stdout + r.stderr


def new_database(s, name, sql):
    query(s.connect(), f"CREATE DATABASE {name}")
    conn = s.connect(name)
    query(conn, sql)
    return conn


# ---- the damage of release 0.4.1 ----

def old_damage_is_found(s):
    conn = s.connect()
    expect_findings(conn, DAMAGE)
    expect_findings(conn, damage_of("parted_low", "offer"), "'parted', 'offer', 'parted_low'")
    rest = query(conn, "SELECT detail FROM sherd_check('many') WHERE row_key IS NULL")
    expect(rest == [("5 more findings of this kind are not listed.",)], rest)
    for table, row in query(conn, "SELECT table_name, row_key FROM sherd_check('early', 'short_net', 'near', 'sorted')"):
        expect(query(conn, f"SELECT count(*) FROM {table} WHERE {row}") == [(1,)], f"{row} is no row of {table}")


def the_command_reports(s):
    expect(command(s, 1, "offer", "public.price") == (
        "table public.offer, offer_gross_fkey: foreign key violation\n"
        "  remedy: Insert the referenced row, or correct or delete this row.\n"
        "  row id = 1: Key (gross)=(2) is not present in table public.price.\n"
        "damage found: 1 finding\n"), "another report")
    expect(command(s, 0, "price") == "no damage found\n", "another report")
    expect_text(command(s, 1, "--all"), "database sherd, table public.net, net_abbrev", "REINDEX INDEX public.net_abbrev;")
    expect_text(command(s, 2, "price'); DROP TABLE price; --"), "ERROR", "the check is incomplete")
    expect_text(command(s, 2, "-d", "nowhere"), "nowhere")
    expect_text(command(s, 2, "--rate", "5"), "unit")


def privileges_are_respected(s):
    conn = s.connect()
    query(conn, "CREATE ROLE clerk LOGIN; GRANT SELECT ON twice, offer, parted, early TO clerk; GRANT SELECT (id) ON net TO clerk")
    query(conn, "ALTER TABLE early ENABLE ROW LEVEL SECURITY; SET ROLE clerk")
    expect_findings(conn, damage_of("twice", "parted_low"), "'twice', 'parted'")
    expect_findings(conn, {("offer", "offer_gross_fkey", "not checked"): [None]}, "'offer'")
    for table in ("net", "early", "stay"):
        refused(conn, f"SELECT * FROM sherd_check('{table}')", "42501")
    found = findings(conn)
    expect({key[0] for key in found if key[2] != "not checked"} == {"twice", "parted_low"}, found.keys())
    expect(("early", None, "not checked") in found and ("net", None, "not checked") in found, found.keys())
    expect_text(command(s, 2, "-U", "clerk", "offer"), "not checked", "the check is incomplete")
    refused(conn, "REINDEX TABLE twice", "42501")


def the_remedies_repair(s):
    conn = s.connect()
    query(conn, "BEGIN; REINDEX TABLE net")
    expect_findings(conn, {}, "'net'")
    query(conn, "ROLLBACK")
    expect_findings(conn, damage_of("net"), "'net'")
    query(conn, "REINDEX INDEX net_abbrev")
    query(conn, "REINDEX INDEX CONCURRENTLY net_terms")
    expect_findings(conn, {("net", "net_short", STALE): DAMAGE["net", "net_short", STALE]}, "'net'")
    query(conn, "SET enable_seqscan = off")
    expect(query(conn, "SELECT id FROM net WHERE abbrev(block) = '10.1.0.0/16'") == [(1,)], "the index misses its row")
    query(conn, "REINDEX TABLE near; REINDEX INDEX parted_v")
    expect_findings(conn, {}, "'near', 'parted'")

    indexes = "SELECT indexrelid, pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid > 16383 ORDER BY 1"
    query(conn, "DROP INDEX visit_day, failing_ratio")
    before = query(conn, indexes)
    refused(conn, "REINDEX INDEX twice_key", "23505")
    refused(conn, "REINDEX INDEX CONCURRENTLY twice_key", "23505")
    refused(conn, "REINDEX TABLE stay", "23P01")
    expect_findings(conn, damage_of("twice", "stay"), "'twice', 'stay'")

    query(conn, "UPDATE derived SET is_whole = DEFAULT, q = ROW(1, 2); DELETE FROM many")
    for table, row in query(conn, f"SELECT table_name, row_key FROM sherd_check() WHERE problem NOT IN ('{MISSING}', '{STALE}')"):
        query(conn, f"DELETE FROM {table} WHERE {row}")
    query(conn, "REINDEX DATABASE sherd")
    expect_findings(conn, {})
    expect(query(conn, indexes) == before, "REINDEX has changed an index's oid or definition, or left a copy")
    refused(conn, "INSERT INTO twice VALUES (3, '10.1.0.0/16')", "23505")
    refused(conn, "INSERT INTO stay VALUES (5, '10.1.0.0/16', '[3,4)')", "23P01")
    query(conn, "INSERT INTO offer VALUES (7, 10)")  # the foreign key has followed the index that it looks into
    refused(conn, "INSERT INTO offer VALUES (8, 11)", "23503")


# ---- today's data ----

ZOO = """
CREATE EXTENSION citext; CREATE EXTENSION btree_gist; CREATE TYPE mood AS ENUM ('low', 'high');
CREATE TABLE people (name citext, born numeric, mood mood, word text COLLATE "de-x-icu", tags int[], gone int, PRIMARY KEY (name, born));
CREATE UNIQUE INDEX ON people (mood, word DESC) NULLS NOT DISTINCT WHERE born > 1;
CREATE UNIQUE INDEX ON people (tags); CREATE INDEX ON people USING gin (tags); CREATE INDEX ON people ((born * 2), lower(word));
INSERT INTO people VALUES ('Ann', 1.0, NULL, NULL, NULL), ('bob', 1, NULL, NULL, NULL), ('Cy', 2, 'low', 'Ä', '{1,1,2}');
ALTER TABLE people DROP gone, ADD late int NOT NULL DEFAULT 7 CHECK (late > 0), ADD CHECK (born > 5) NOT VALID;
CREATE INDEX ON people (late);
CREATE TABLE visits (name citext, born int, FOREIGN KEY (born, name) REFERENCES people (born, name) MATCH FULL);
INSERT INTO visits VALUES ('ANN', 1), (NULL, NULL);
CREATE TABLE keys (k int PRIMARY KEY) PARTITION BY HASH (k);
CREATE TABLE keys0 PARTITION OF keys FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE keys1 PARTITION OF keys FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO keys SELECT generate_series(1, 20);
CREATE TABLE uses (id int PRIMARY KEY, k bigint REFERENCES keys) PARTITION BY RANGE (id);
CREATE TABLE uses_low (k bigint, id int NOT NULL); ALTER TABLE uses ATTACH PARTITION uses_low FOR VALUES FROM (0) TO (10);
CREATE TABLE uses_rest PARTITION OF uses DEFAULT;
INSERT INTO uses SELECT g, g FROM generate_series(1, 20) g;
CREATE TABLE seats (id int PRIMARY KEY DEFERRABLE, tags int[], room int, EXCLUDE USING gist (room WITH <>) DEFERRABLE);
INSERT INTO seats VALUES (1, '{1}', 1), (2, '{2}', 1), (3, NULL, NULL);
CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree, at timestamptz CONSTRAINT fresh CHECK (at >= now()));
INSERT INTO tree VALUES (1, NULL, now()), (2, 1, now());
CREATE TABLE twig (extra int UNIQUE) INHERITS (tree); INSERT INTO twig VALUES (1, 99, NULL, 1);
CREATE MATERIALIZED VIEW counted AS SELECT mood, count(*) FROM people GROUP BY 1; CREATE UNIQUE INDEX ON counted (mood);
CREATE TEMP TABLE scratch (a int UNIQUE); INSERT INTO scratch VALUES (1);
CREATE VIEW damage AS SELECT * FROM sherd_check('uses');
"""


def sound_data_gives_no_rows(s):
    conn = new_database(s, "zoo", ZOO)
    expect_findings(conn, {})
    expect_text("".join(conn.notices), 'skipping constraint "fresh"')
    expect_findings(s.connect("zoo"), {})
    for sql in ("REINDEX SCHEMA public", "REINDEX TABLE people", "REINDEX INDEX people_pkey", "REINDEX TABLE CONCURRENTLY scratch",
                "BEGIN; INSERT INTO people VALUES ('Di', 9); REINDEX TABLE people; INSERT INTO people VALUES ('Ed', 9, 'low'); COMMIT",
                "BEGIN; CREATE TABLE young (a int UNIQUE); REINDEX TABLE young; INSERT INTO young VALUES (1); REINDEX TABLE young; COMMIT",
                "CREATE TABLE widened (a int, g numeric(8, 1) GENERATED ALWAYS AS (a) STORED); INSERT INTO widened VALUES (4)",
                "ALTER TABLE widened ALTER g TYPE numeric",
                "REINDEX INDEX people_tags_idx", "ALTER TABLE people SET (sharding = 'hash', shards = 2)",
                f"BACKUP DATABASE zoo TO 'file://{s.dir}/backup'", f"RESTORE DATABASE zoo AS restored FROM 'file://{s.dir}/backup'"):
        query(conn, sql)
        expect_findings(conn, {})
    expect_findings(s.connect("restored"), {})
    for arguments, sqlstate in (("'damage'", "42809"), ("'people_pkey'", "42809"), ("'pg_class'", "42809"), ("NULL", "22004"),
                                ("'nowhere'", "42P01"), ("99999999", "42P01")):
        refused(conn, f"SELECT * FROM sherd_check({arguments})", sqlstate)


def broken_references_and_pending_conflicts_are_found(s):
    conn = s.connect("zoo")
    query(conn, "BEGIN; SET LOCAL session_replication_role = replica; SET CONSTRAINTS ALL DEFERRED")
    query(conn, "DELETE FROM keys WHERE k IN (3, 14); UPDATE uses SET k = 5000000000 WHERE id = 5; DELETE FROM tree WHERE id = 1")
    query(conn, "INSERT INTO visits VALUES ('ann', NULL)")
    query(conn, "SET LOCAL session_replication_role = origin; INSERT INTO seats VALUES (1, NULL, NULL), (9, NULL, 2)")
    orphan = "foreign key violation"
    expect_findings(conn, {("uses_low", "uses_k_fkey", orphan): ["id = 3", "id = 5"], ("uses_rest", "uses_k_fkey", orphan): ["id = 14"],
                           ("tree", "tree_up_fkey", orphan): ["id = 2"], ("visits", "visits_born_name_fkey", orphan): ["sherd_rowid"],
                           ("seats", "seats_pkey", "duplicate key"): ["sherd_rowid"],
                           ("seats", "seats_room_excl", "exclusion violation"): ["sherd_rowid"]})
    expect_findings(conn, {("uses_rest", "uses_k_fkey", orphan): ["id = 14"]}, "'uses_rest'")
    for sql in ("SELECT count(*) FROM damage", "SELECT count(*) FROM sherd_check((SELECT 'uses'::regclass))",
                "SELECT count(*) FROM pg_class c, sherd_check(c.oid) WHERE c.relname IN ('uses', 'keys')"):
        expect(query(conn, sql) == [(3,)], sql)
    query(conn, "ROLLBACK")


def it_sees_one_snapshot_beside_writers_and_reindex(s):
    conn = new_database(s, "busy", """
        CREATE TABLE parent (id int PRIMARY KEY, v int UNIQUE) WITH (sharding = 'hash', shards = 2);
        CREATE TABLE child (id int PRIMARY KEY, v int REFERENCES parent (v) ON UPDATE CASCADE); CREATE INDEX ON child (v);
        INSERT INTO parent SELECT g, g FROM generate_series(1, 300) g; INSERT INTO child SELECT * FROM parent""")
    stop, writes = threading.Event(), [0]

    def write():
        writer = s.connect("busy")
        while not stop.is_set():
            query(writer, "UPDATE parent SET v = v + 1000 WHERE id = %s", (writes[0] % 300 + 1,))
            writes[0] += 1

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write)
        try:
            query(conn, "SET sherd.check_rate = '300kB'")
            for sql in ("SELECT 1", "REINDEX TABLE CONCURRENTLY parent", "REINDEX TABLE child", "REINDEX DATABASE busy"):
                query(conn, sql)
                before = writes[0]
                while writes[0] < before + 3 and not writing.done():
                    expect_findings(conn, {})
        finally:
            stop.set()
        writing.result()
    return f"{writes[0]} writes"


def start_slow_check(s, rate="8kB"):
    """Returns once the command has shown its progress, which it does while the statement runs."""
    process = subprocess.Popen(command_line(s, "-d", "busy", "--rate", rate, "child"), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                               text=True, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
    expect_text(process.stderr.readline(), "checking public.child (table 1 of 1)")
    return process


def it_is_paced_and_can_be_cancelled(s):
    conn = s.connect("busy")
    query(conn, "SET sherd.check_rate = '1kB'; SET statement_timeout = '200ms'")
    begin = time.monotonic()
    refused(conn, "SELECT * FROM sherd_check()", "57014")
    expect(time.monotonic() - begin < 10, "the cancel came late")
    process = start_slow_check(s, "1kB")  # Left alone, it would run for 90 seconds.
    process.send_signal(signal.SIGINT)
    process.communicate(timeout=30)
    running = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'SELECT * FROM pg_catalog.sherd_check%'"
    await_that(lambda: query(s.connect(), running) == [(0,)], "the node ends the check of a command that is gone")


def it_holds_up_no_schema_change(s):
    conn = s.connect("busy")
    process = start_slow_check(s)
    query(conn, "SET lock_timeout = '1s'; ALTER TABLE child ADD later int")
    output, _ = process.communicate(timeout=60)
    expect(process.returncode == 2, output)
    expect_text(output, "not checked", "Run the check again")
    query(conn, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM parent")
    query(s.connect("busy"), "CREATE INDEX ON child (later)")
    query(s.connect("busy"), "BEGIN; ALTER TABLE child DROP later; ROLLBACK")
    expect_findings(conn, {})
    query(s.connect("busy"), "ALTER TABLE child DROP later")
    expect_findings(conn, {("child", None, "not checked"): [None]})
    query(conn, "COMMIT")


def memory_is_bounded(s):
    conn = new_database(s, "wide", "CREATE TABLE t (id int PRIMARY KEY); CREATE INDEX ON t (repeat(md5(id::text), 60))")
    for first in range(0, 12000, 500):  # 23 MB of keys, for a session that may use 16
        query(conn, "INSERT INTO t SELECT generate_series(%s, %s)", (first, first + 499))
    expect_findings(conn, {})


def main():
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as directory:
        with tarfile.open(DAMAGED) as archive:
            archive.extractall(directory)
        values = {"cluster.name": "local", "sql.session_memory_mb": 16, "backup.directories": f"[{directory}]"}
        with Server(directory, values=values).start() as s:
            return run_cases([(case.__name__.replace("_", " "), lambda case=case: case(s)) for case in (
                old_damage_is_found, the_command_reports, privileges_are_respected, the_remedies_repair, sound_data_gives_no_rows,
                broken_references_and_pending_conflicts_are_found, it_sees_one_snapshot_beside_writers_and_reindex,
                it_is_paced_and_can_be_cancelled, it_holds_up_no_schema_change, memory_is_bounded)])


if __name__ == "__main__":
    sys.exit(main())

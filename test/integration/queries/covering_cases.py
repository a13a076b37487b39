"""Indexes with INCLUDE answer queries without the table, and their entries follow every kind of write and schema change.

test_index_rows.py runs these cases. With --long, values are as long as a row can be.
"""
import contextlib
import glob
import os
import subprocess
import sys
import tempfile

import psycopg2

from cluster import BIN, query
from state_store import Database
from server import Server, expect, run_cases

IS_LONG = "--long" in sys.argv
COLUMNS = "id int NOT NULL, k int, v numeric, w text DEFAULT 'w', other int"
ROWS = "INSERT INTO t (id, k, v) SELECT g, g, g / 4.0 FROM generate_series({}, {}) g"
READS = ("SELECT k, v, w FROM t WHERE k >= 0", "SELECT v FROM t WHERE k < 9 ORDER BY k DESC LIMIT 3")


def plan(conn, sql):
    return "\n".join(line for line, in query(conn, f"EXPLAIN {sql}"))


def texts(conn, sql):
    """As text, since 1.0 and 1.00 are equal numbers."""
    return query(conn, f"SELECT q::text FROM ({sql}) q ORDER BY 1")


def expect_covered(conn, when, reads=READS):
    for sql in reads:
        steps = plan(conn, sql)
        expect("Index Only Scan" in steps and "Index Range Scan" not in steps, f"after {when}:\n{steps}")
        by_index = texts(conn, sql)
        query(conn, "SET sherd.disable = use_indexes")
        by_table = texts(conn, sql)
        query(conn, "RESET sherd.disable")
        expect(by_index and by_index == by_table, f"after {when}: {sql}\n{by_index[:5]}\nnot {by_table[:5]}")
    findings = query(conn, "SELECT * FROM sherd_check()")
    expect(not findings, f"after {when}: {findings[:3]}")


def run_covered(conn, *statements, reads=READS):
    for sql in statements:
        query(conn, sql)
        expect_covered(conn, sql, reads)


def connect(s, database="sherd"):
    conn = s.connect(database)
    query(conn, "SET enable_seqscan = off; SET lock_timeout = '20s'")
    return conn


def fresh(s, definition=f"({COLUMNS}, PRIMARY KEY (id), UNIQUE (k) INCLUDE (v, w))"):
    conn = connect(s)
    query(conn, f"DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TABLE t {definition}; {ROWS.format(1, 40)}")
    return conn


def combined_indexes(s):
    """A union of indexes finds the rows by the keys within the entries."""
    conn = fresh(s)
    query(conn, "CREATE INDEX ON t (v) INCLUDE (w)")
    sql = "SELECT id, other FROM t WHERE k = 3 OR v = 2 OR id = 20 ORDER BY id"
    expect("Combined Index Scan" in plan(conn, sql), plan(conn, sql))
    rows = query(conn, sql)
    expect(rows == [(3, None), (8, None), (20, None)], f"{sql}: {rows}")


def all_types(s):
    """Also key columns that cannot be read back from the key, and a change that leaves the key as it is."""
    conn = fresh(s)
    query(conn, """CREATE TYPE mood AS ENUM ('low', 'high'); CREATE TYPE pair AS (m mood, n int);
        CREATE TABLE u (id text PRIMARY KEY, n numeric, f float8, c text COLLATE "de-x-icu", i interval, j json, b jsonb, a int[],
                        m mood, p pair, r int4range, x xml, o point, g int GENERATED ALWAYS AS (a[1] + 1) STORED);
        CREATE INDEX ON u (n DESC, f, c, lower(c), i) INCLUDE (j, b, a, m, p, r, x, o, g, n);
        INSERT INTO u (id) VALUES ('nulls')""")
    read = "SELECT * FROM u WHERE n = 1 OR n IS NULL"
    run_covered(conn, """INSERT INTO u VALUES ('one', 1.0, '-0', 'Ä', '1 day', '{"a":  1}', '[1.50]', '[0:1]={1,NULL}', 'low',
                                               '(high,1)', '[1,3)', '<a/>', '(1,2)')""",
                "UPDATE u SET n = 1.000, f = 0, i = '24 hours'", "UPDATE u SET a = '{5}'",
                "ALTER TYPE mood RENAME VALUE 'low' TO 'down'; ALTER TYPE pair ADD ATTRIBUTE z int", reads=[read])
    query(conn, "BACKUP DATABASE sherd TO %s", (f"file://{s.dir}/backup",))
    query(conn, "RESTORE DATABASE sherd AS restored FROM %s", (f"file://{s.dir}/backup",))
    conn.close()
    query(s.connect("restored"), "CREATE DATABASE copied TEMPLATE sherd")
    for database in "restored", "copied":
        expect_covered(connect(s, database), database, [read])


def writes(s):
    for options in "", "WITH (sharding = 'hash', shards = 2)":
        conn = fresh(s, f"({COLUMNS}, PRIMARY KEY (id), UNIQUE (k) INCLUDE (v, w)) {options}")
        run_covered(
            conn, "UPDATE t SET v = v + 1", "UPDATE t SET w = NULL WHERE id = 3", "UPDATE t SET id = id + 100 WHERE k < 5",
            "UPDATE t SET k = NULL, v = 0 WHERE k = 7", "DELETE FROM t WHERE k = 6",
            "INSERT INTO t VALUES (0, 8, 5), (-1, 0, 5) ON CONFLICT (k) DO UPDATE SET v = t.v + excluded.v",
            "MERGE INTO t USING (VALUES (5)) s (k) ON t.k = s.k WHEN MATCHED THEN UPDATE SET w = 'merged'",
            "BEGIN; UPDATE t SET v = 1; SAVEPOINT s; UPDATE t SET v = 2", "ROLLBACK TO s", "COMMIT",
            "CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN IF NEW.k < 9 THEN NEW.w = random(); END IF;"
            "RETURN NEW; END $$; CREATE TRIGGER mark BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION mark(); UPDATE t SET other = 1")
        rows = query(conn, "SELECT k, other FROM t WHERE k BETWEEN 1 AND 3 ORDER BY k FOR UPDATE")
        expect(rows == [(1, 1), (2, 1), (3, 1)], f"rows are not found by their entries: {rows}")
    run_covered(fresh(s), ROWS.format(41, 3000), "UPDATE t SET v = -v")  # These are sorted and sent in bulk.


def schema_changes(s):
    conn = fresh(s, f"({COLUMNS})")
    run_covered(
        conn, "CREATE UNIQUE INDEX i ON t (k) INCLUDE (v, w)", "REINDEX INDEX i", "REINDEX INDEX CONCURRENTLY i",
        "ALTER TABLE t ADD PRIMARY KEY (id) INCLUDE (v)", "ALTER TABLE t ALTER w TYPE varchar", "ALTER TABLE t ALTER v TYPE float8",
        "ALTER TABLE t ADD late int DEFAULT 4, DROP other", "ALTER TABLE t SET (sharding = 'hash', shards = 2)",
        "ALTER TABLE t DROP CONSTRAINT t_pkey", "ALTER TABLE t ADD UNIQUE USING INDEX i DEFERRABLE; UPDATE t SET k = k + 1, v = k",
        f"TRUNCATE t; {ROWS.format(1, 9)}",
        "ALTER TABLE t RENAME TO old; CREATE TABLE t (LIKE old INCLUDING ALL) PARTITION BY RANGE (k);"
        "ALTER TABLE t ATTACH PARTITION old FOR VALUES FROM (0) TO (10); CREATE TABLE rest PARTITION OF t DEFAULT;"
        "UPDATE t SET k = k + 10 * (k % 2), w = 'moved'")
    run_covered(conn, "ALTER TABLE t ADD later int DEFAULT 5; CREATE INDEX ON t (id) INCLUDE (later)",
                reads=["SELECT later FROM t WHERE id > 0"])
    conn = fresh(s, f"({COLUMNS})")
    run_covered(conn, "CREATE UNIQUE INDEX i ON t (k) INCLUDE (v, w)")
    query(conn, "ALTER TABLE t ADD PRIMARY KEY USING INDEX i; UPDATE t SET v = 0")
    expect(query(conn, "SELECT sum(v), (SELECT count(*) FROM sherd_check()) FROM t WHERE k > 0") == [(0, 0)], "as the primary key")


def foreign_keys(s):
    """A new child and an update of an included column do not wait for each other, but the child locks the parent's row."""
    conn, other = fresh(s), connect(s)
    query(conn, "CREATE TABLE child (k int REFERENCES t (k)); SET lock_timeout = '2s'")
    query(other, "BEGIN; INSERT INTO child VALUES (1)")
    expect(query(conn, "SELECT k FROM t WHERE id <= 2 FOR UPDATE SKIP LOCKED") == [(2,)], "the parent is not locked")
    query(conn, "UPDATE t SET v = 0 WHERE k = 1")
    query(other, "UPDATE t SET v = 0 WHERE k = 2")
    query(conn, "INSERT INTO child VALUES (2)")
    run_covered(other, "COMMIT")


def conflicts(s):
    """At SERIALIZABLE, the reader of an entry conflicts with the writer of a column only if it has read that column."""
    conn, other = fresh(s), connect(s)
    for columns, change, fails in (("v", "v = v + 1", True), ("v, other", "v = v + 1", True), ("id", "id = id + 100", True),
                                   ("v", "w = w || 'x'", False), ("v, other", "w = w || 'x'", False)):
        query(conn, "BEGIN ISOLATION LEVEL SERIALIZABLE")
        query(conn, f"SELECT {columns} FROM t WHERE k BETWEEN 1 AND 2")
        query(other, f"UPDATE t SET {change} WHERE k = 1")
        try:
            query(conn, "UPDATE t SET other = coalesce(other, 0) + 1 WHERE id = 30; COMMIT")
            state = None
        except psycopg2.Error as e:
            state = e.pgcode
            query(conn, "ROLLBACK")
        expect(state == ("40001" if fails else None), f"{columns} beside {change}: {state}")


def rights(s):
    conn = fresh(s)
    query(conn, "CREATE ROLE reader; GRANT USAGE ON SCHEMA public TO reader; GRANT SELECT (k, v) ON t TO reader;"
                "ALTER TABLE t ENABLE ROW LEVEL SECURITY; UPDATE t SET w = 'hidden', other = 1 WHERE k > 2")
    for condition in "w <> 'hidden'", "other IS NULL":
        query(conn, f"RESET ROLE; DROP POLICY IF EXISTS p ON t; CREATE POLICY p ON t USING ({condition}); SET ROLE reader")
        expect(query(conn, "SELECT k FROM t WHERE k > 0 ORDER BY k") == [(1,), (2,)], condition)


def long_values(s):
    size = (65 << 20) - 40 if IS_LONG else 1500000
    conn = fresh(s, f"({COLUMNS}, PRIMARY KEY (id))")
    reads = ["SELECT id, md5(w) FROM t WHERE k >= 0", "SELECT length(w) FROM t WHERE k >= 0"]
    run_covered(conn, f"UPDATE t SET w = repeat('x', {size}) WHERE id = 2; CREATE INDEX ON t (k) INCLUDE (w)",
                f"UPDATE t SET w = repeat('y', {size}) WHERE id = 2", "UPDATE t SET k = 0, other = 5 WHERE k = 2", reads=reads)
    expect(query(conn, "SELECT other FROM t WHERE k < 2 ORDER BY k") == [(5,), (None,)], "the row of a long entry")


def stale_value_is_found(s):
    conn = fresh(s)
    query(conn, "UPDATE t SET w = 'the right one' WHERE id = 5")
    (shard,), = query(conn, "SELECT shard_id FROM sherd_table_shards WHERE tablename = 't'")
    # The keys of a split's right half are not in its log, so a restart does not write them again.
    subprocess.run([f"{BIN}/sherd", "shard", "split", str(shard), "--at", "table sherd.public.t (2)", "-p", str(s.ports["grpc"])],
                   check=True, capture_output=True, timeout=60)
    s.stop()
    for path in glob.glob(os.path.join(s.data, "state*")):
        with contextlib.closing(Database(path)) as db:
            for key, value in db.items():
                if key.startswith(b"d") and value.endswith(b"the right one"):  # A row ends with a stamp.
                    db.put(key, value.replace(b"right", b"wrong"))
    conn = connect(s.start())
    found = [finding[1:4] for finding in query(conn, "SELECT * FROM sherd_check()")]
    expect(found == [("t_k_v_w_key", "stale index entry", "id = 5")], str(found))
    run_covered(conn, "REINDEX INDEX t_k_v_w_key")


def run_covering_cases():
    cases = (all_types, combined_indexes, writes, schema_changes, foreign_keys, conflicts, rights, long_values, stale_value_is_found)
    wanted = [name for name in sys.argv[1:] if name != "--long"]
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as directory:
        with Server(directory, values={"backup.directories": f"[{directory}]"}).start() as s:
            return run_cases([(case.__name__.replace("_", " "), lambda case=case: case(s))
                              for case in cases if not wanted or case.__name__ in wanted])

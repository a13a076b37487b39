#!/usr/bin/python3
"""ctid as a tid, where sql/row_addresses.sql cannot see it: every kind of key, other sessions, two keys of one address, programs that
take ctid for the key, and PostgreSQL's postgres_fdw. Needs root: PostgreSQL runs as user postgres.     test_row_addresses.py [CASE...]"""
import re
import sys

import psycopg2

from cluster import Cluster, query
from postgres import Postgres
from server import Failed, expect, run_cases
from wire import Wire, row

# The definition of the key, and its values in three rows.
KEYS = {"small": ("k int2 PRIMARY KEY", ["-32768", "0", "32767"]),
        "big": ("k int8 PRIMARY KEY", ["-9223372036854775807", "1", "1 + 65535 * 2 ^ 32"]),
        "words": ("k text PRIMARY KEY", ["''", "'(0,1)'", "repeat('x', 900)"]),
        "padded": ("k char(4) PRIMARY KEY", ["'a'", "'b '", "'c'"]),
        "sorted": ('k text COLLATE "en-x-icu" PRIMARY KEY', ["'a'", "'A'", "'b'"]),
        "exact": ("k numeric PRIMARY KEY", ["1.00", "1.5", "'NaN'"]),
        "unique_ids": ("k uuid PRIMARY KEY", ["gen_random_uuid()"] * 3),
        "times": ("k timestamptz PRIMARY KEY", ["'2020-01-01'", "now()", "'infinity'"]),
        "moods": ("k mood PRIMARY KEY", ["'sad'", "'fine'", "'glad'"]),
        "lists": ("k int[] PRIMARY KEY", ["'{}'", "'{1}'", "'{1,NULL}'"]),
        "pairs": ("k text, part serial, PRIMARY KEY (k, part)", ["'a'", "'a'", "'b'"]),
        "hidden": ("k int", ["1", "1", "NULL"])}
COLLIDING = (1248952718843399, 1191324361713238)  # found by a search for two bigints of one address


def same(ours, wanted):
    expect(ours == wanted, f"{ours} instead of {wanted}")


def refused(conn, sql, sqlstate):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return same((sql, e.pgcode), (sql, sqlstate))
    raise Failed(f"{sql}: was accepted")


def rows_read(conn, sql):
    plan = query(conn, f"EXPLAIN (ANALYZE, FORMAT JSON) {sql}")[0][0][0]["Plan"]
    while "Plans" in plan:
        plan = plan["Plans"][0]
    return plan["Actual Rows"] + plan.get("Rows Removed by Filter", 0)


def every_kind_of_key(c):
    conn = c.connect()
    query(conn, "CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad')")
    for table, (key, values) in KEYS.items():
        query(conn, f"CREATE TABLE {table} (n int, {key})")
        given = query(conn, f"INSERT INTO {table} VALUES {', '.join(f'({n}, {v})' for n, v in enumerate(values))} RETURNING ctid")
        same(query(c.connect(), f"SELECT ctid FROM {table} ORDER BY n"), given)
        for n, (address,) in enumerate(given):
            expect(re.fullmatch(r"\(\d+,[1-9]\d*\)", address), address)
            for session in (conn, c.connect()):
                same(query(session, f"UPDATE {table} SET n = n WHERE ctid = %s RETURNING n, ctid", [address]), [(n, address)])
        same(query(c.connect(), f"DELETE FROM {table} WHERE ctid IN (%s, %s, '(0,0)') AND n > 0 RETURNING n", given[0] + given[1]), [(1,)])
        same(query(conn, f"SELECT n FROM {table} WHERE ctid = %s", given[1]), [])
        (first,), (second,) = query(conn, f"SELECT ctid FROM {table} ORDER BY ctid")
        same(query(conn, f"SELECT ctid FROM {table} WHERE ctid > %s", [first]), [(second,)])


def partitions(c):
    conn = c.connect()
    query(conn, """CREATE TABLE whole (k text PRIMARY KEY, n int) PARTITION BY HASH (k);
                   CREATE TABLE half PARTITION OF whole FOR VALUES WITH (MODULUS 2, REMAINDER 0);
                   CREATE TABLE rest PARTITION OF whole FOR VALUES WITH (MODULUS 2, REMAINDER 1);
                   CREATE TABLE keyless (k int) PARTITION BY LIST (k);
                   INSERT INTO whole SELECT i, i FROM generate_series(1, 6) i""")
    for address, n in query(conn, "SELECT ctid, n FROM half UNION ALL SELECT ctid, n FROM rest"):
        same(query(conn, "DELETE FROM whole WHERE ctid = %s RETURNING n", [address]), [(n,)])
    refused(conn, "SELECT ctid FROM keyless", "0A000")


def found_by_the_index(c):
    conn = c.connect()
    for table, key in (("many_numbers", "(n)"), ("many_words", "(k)"), ("many_pairs", "(k, n)")):
        query(conn, f"CREATE TABLE {table} (k varchar, n int, PRIMARY KEY {key}); "
                    f"INSERT INTO {table} SELECT i, i FROM generate_series(1, 500) i")
        (one,), (other,) = query(conn, f"SELECT ctid FROM {table} WHERE n IN (7, 9)")
        same(rows_read(conn, f"SELECT * FROM {table} WHERE ctid = '{one}'"), 1)
        expect(rows_read(conn, f"SELECT * FROM {table} WHERE ctid IN ('{one}', '{other}', '(0,0)')") <= 2, table)


def two_keys_of_one_address(c):
    first, second = COLLIDING
    conn = c.connect()
    query(conn, f"CREATE TABLE twins (k int8 PRIMARY KEY, n int); INSERT INTO twins VALUES ({first}, 1), ({second}, 2)")
    for key, n in ((first, 1), (second, 2)):
        reader = c.connect()
        (address,), = query(reader, f"SELECT ctid FROM twins WHERE k = {key}")
        same(query(reader, "UPDATE twins SET n = n WHERE ctid = %s RETURNING n", [address]), [(n,)])
    same(query(conn, "SELECT ctid FROM twins"), [(address,)] * 2)
    for sql in (f"DELETE FROM twins WHERE ctid = '{address}'", f"DELETE FROM twins WHERE ctid IN ('{address}', '(0,1)')",
                f"DELETE FROM twins USING (SELECT '{address}'::tid a OFFSET 0) x WHERE ctid = a"):
        for session in (conn, c.connect()):
            refused(session, sql, "21000")
    refused(c.connect(), f"SELECT * FROM twins WHERE ctid > '{address}'", "55000")
    same(query(conn, "DELETE FROM twins WHERE ctid IN (SELECT ctid FROM twins WHERE n = 1) RETURNING n"), [(1,)])


def taken_for_the_key(c):
    """As in release 0.7, where ctid had the type of the key."""
    conn = c.connect()
    query(conn, """CREATE TABLE numbered (k int PRIMARY KEY); INSERT INTO numbered VALUES (5), (6), (7);
                   CREATE TABLE named (k text PRIMARY KEY); INSERT INTO named VALUES ('a'), ('b');
                   CREATE VIEW shown AS SELECT ctid AS c, ctid::text AS t FROM numbered WHERE ctid = '5';
                   CREATE MATERIALIZED VIEW kept AS SELECT ctid AS c FROM numbered WHERE ctid = 5; REFRESH MATERIALIZED VIEW kept;
                   CREATE FUNCTION keys() RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT ctid FROM numbered WHERE k = 5';
                   CREATE FUNCTION texts(int) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1::text';
                   CREATE FUNCTION held() RETURNS text LANGUAGE plpgsql AS $$ DECLARE n bigint; t text; BEGIN
                       SELECT ctid INTO n FROM numbered WHERE k = 6; SELECT ctid INTO t FROM named WHERE k = 'b';
                       RETURN n || (SELECT k FROM named WHERE ctid = t); END $$;
                   PREPARE by_key AS SELECT k FROM numbered WHERE ctid = $1""")
    for sql, wanted in (("SELECT k FROM numbered WHERE ctid = 5 OR ctid IN ('6', '9') OR ctid > 100", [(5,), (6,)]),
                        ("SELECT k FROM named WHERE ctid = 'a' AND ctid = ANY ('{a}') AND ctid = 'a'::text", [("a",)]),
                        ("SELECT ctid + 1, ctid::bigint, ctid::int, texts(ctid) FROM numbered WHERE k = 5", [(6, 5, 5, "5")]),
                        ("SELECT * FROM shown, kept, keys()", [(5, "5", 5, 5)]), ("SELECT keys(), held()", [(5, "6b")]),
                        ("EXECUTE by_key(6)", [(6,)]), ("EXECUTE by_key('(0,7)')", [(7,)]),
                        ("SET LOCAL sherd.ctid_type = key; SELECT ctid, pg_typeof(ctid) FROM named LIMIT 1", [("a", "text")])):
        same((sql, query(conn, sql)), (sql, wanted))
    wire = Wire(c.port)
    for sql, value, wanted in (("SELECT k FROM numbered WHERE ctid = $1", 6, "6"), ("SELECT k FROM named WHERE ctid = $1", "b", "b"),
                               ("SELECT k FROM named WHERE ctid = ANY ($1)", "{b,c}", "b"), ("SELECT $1::tid", 6, None)):
        same([row(body) for kind, body in wire.extended((sql, value)) if kind == b"D"], [(wanted,)] if wanted else [])
    wire.close()


def postgres_fdw(c):
    """PostgreSQL cannot send a condition with random() in it, so it changes each row by its ctid."""
    conn = c.connect()
    tables = {"far_number": "k int PRIMARY KEY", "far_text": "k text PRIMARY KEY", "far_pair": "k text, PRIMARY KEY (k, part)",
              "far_heap": "k int"}
    for table, key in tables.items():
        query(conn, f"CREATE TABLE {table} (n int, part int, {key}); INSERT INTO {table} SELECT i, 0, i FROM generate_series(1, 120) i")
    with Postgres() as pg:
        near = psycopg2.connect(host="127.0.0.1", port=pg.port, user="sherd", dbname="sherd")
        near.autocommit = True
        query(near, f"""CREATE EXTENSION postgres_fdw; CREATE TABLE doomed AS SELECT generate_series(-60, -2) AS n;
                        CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '{c.port}', dbname 'sherd');
                        CREATE USER MAPPING FOR sherd SERVER far;
                        IMPORT FOREIGN SCHEMA public LIMIT TO ({', '.join(tables)}) FROM SERVER far INTO public""")
        for table in tables:
            changed = query(near, f"UPDATE {table} SET n = -n, part = 1 WHERE n % 2 = 0 AND random() < 2 RETURNING n")
            same(sorted(changed), [(n,) for n in range(-120, 0, 2)])
            query(near, f"DELETE FROM {table} t USING doomed WHERE t.n = doomed.n")
            same(query(conn, f"SELECT k::int, n FROM {table} ORDER BY 1"),
                 [(i, i if i % 2 else -i) for i in range(1, 121) if i % 2 or i > 60])
        near.close()


if __name__ == "__main__":
    with Cluster(1) as cluster:
        code = run_cases([(f.__name__, lambda f=f: f(cluster))
                          for f in (every_kind_of_key, partitions, found_by_the_index, two_keys_of_one_address,
                                    taken_for_the_key, postgres_fdw)
                          if f.__name__ in sys.argv or len(sys.argv) == 1])
    sys.exit(code)

#!/usr/bin/python3
"""pgoutput, test_decoding and wal2json print the same changes as on PostgreSQL, with each of their options.

Transaction ids, times, positions and the oids of users' objects are left out of the comparison. A statement changes its rows in the
order of their keys, and none changes a primary key, because sherd sends that as a DELETE and an INSERT.
"""
import json
import os
import re
import sys

import psycopg2

from cluster import Cluster, query
from consumer import Consumer, Pgoutput, lsn_number
from postgres import PG, Postgres, report_difference
from server import expect

SCHEMA = """
CREATE SCHEMA "Odd one";
CREATE EXTENSION citext;
CREATE TYPE mood AS ENUM ('sad', 'it''s ok');
CREATE SCHEMA other;
CREATE TYPE other.pair AS (a int, m mood);
CREATE DOMAIN short AS varchar(5);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE kinds (id int PRIMARY KEY, gone int, i2 int2, i8 int8 NOT NULL DEFAULT 7, o oid, f4 real, f8 float8, n numeric(8, 2),
    nn numeric, b bool, t text DEFAULT 'x', v varchar(9), c char(3), q "char", bits bit(3), vb varbit, bin bytea, d date,
    ts timestamp(3), tz timestamptz, iv interval, u uuid, j json, jb jsonb, ia int[], ta text[], r int4range, ip inet,
    twice int8 GENERATED ALWAYS AS (i8 * 2) STORED);
ALTER TABLE kinds DROP COLUMN gone;
CREATE TABLE "Odd one"."Users' types" ("Key" positive PRIMARY KEY, "select" mood, s short, ci citext);
CREATE TABLE nested (id int PRIMARY KEY, moods mood[], p other.pair);
CREATE TABLE whole (a int, b text);
ALTER TABLE whole REPLICA IDENTITY FULL;
CREATE TABLE indexed (id int PRIMARY KEY, code text NOT NULL, region int NOT NULL, note text);
CREATE UNIQUE INDEX by_code ON indexed (region, code);
ALTER TABLE indexed REPLICA IDENTITY USING INDEX by_code;
CREATE TABLE keyless (a int, b text);
CREATE TABLE parent (id int PRIMARY KEY, mail text UNIQUE);
CREATE TABLE child (id serial PRIMARY KEY, parent int REFERENCES parent);
CREATE TABLE parts (id int PRIMARY KEY, x text, y int) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10);
CREATE TABLE high (y int, x text, id int NOT NULL);
ALTER TABLE parts ATTACH PARTITION high FOR VALUES FROM (10) TO (20);
CREATE PUBLICATION plain FOR TABLE kinds, "Odd one"."Users' types", whole, indexed, parent, child, parts;
CREATE PUBLICATION inserts FOR ALL TABLES WITH (publish = 'insert');
CREATE PUBLICATION root FOR TABLE parts (id, y) WHERE (id <> 3) WITH (publish_via_partition_root);
CREATE PUBLICATION west FOR TABLE indexed WHERE (region = 1), whole WHERE (a > 1 AND b IS NOT NULL);
CREATE PUBLICATION "East side" FOR TABLE indexed WHERE (region = 2), kinds (id, t, tz);
CREATE PUBLICATION odd FOR TABLES IN SCHEMA "Odd one";
"""

# One transaction each.
CHANGES = [
    r"""INSERT INTO kinds VALUES (1, -2, 3, 4, 1.5, 1e100, 12.3, 'NaN', true, E'it''s "é"\n\t\\\x01', 'v', 'c', 'q', '101', '1', '\x00ff',
        '2024-02-29', '2024-02-29 01:02:03.456', '2024-02-29 01:02:03+05', '1 year 2 days 3 s', '00000000-0000-0000-0000-000000000001',
        '{"a":  1}', '{"b": [null]}', '{1,NULL}', '{"a b",""}', '[1,5)', '10.0.0.1/8')""",
    "INSERT INTO kinds (id, f4, f8, b) VALUES (2, 'Infinity', '-Infinity', false), (3, 'NaN', 0, NULL)",
    "UPDATE kinds SET t = '', i8 = 5 WHERE id = 1; DELETE FROM kinds WHERE id = 2",
    """INSERT INTO "Odd one"."Users' types" VALUES (1, 'it''s ok', 'abc', 'Ab'); UPDATE "Odd one"."Users' types" SET s = NULL""",
    """DELETE FROM "Odd one"."Users' types"; INSERT INTO nested VALUES (1, '{sad,it''s ok}', (1, 'sad'))""",
    "INSERT INTO whole VALUES (1, NULL); UPDATE whole SET a = 2; UPDATE whole SET b = 'in'; UPDATE whole SET a = 3",
    "UPDATE whole SET a = 0; DELETE FROM whole",
    "INSERT INTO indexed VALUES (1, 'a', 1, 'first'), (2, 'b', 3, NULL); UPDATE indexed SET note = 'same key' WHERE id = 1",
    "UPDATE indexed SET region = 2 WHERE id = 1; UPDATE indexed SET region = 1 WHERE id = 2; UPDATE indexed SET code = 'c' WHERE id = 2",
    "DELETE FROM indexed",
    "INSERT INTO keyless VALUES (1, 'a'); UPDATE keyless SET a = 2; DELETE FROM keyless",
    "INSERT INTO parent VALUES (1, 'a'); INSERT INTO child (parent) VALUES (1); UPDATE parent SET mail = 'b'",
    "INSERT INTO parent VALUES (1, 'c') ON CONFLICT (id) DO UPDATE SET mail = excluded.mail",
    "BEGIN; INSERT INTO parent VALUES (2); SAVEPOINT s; INSERT INTO parent VALUES (3); ROLLBACK TO s; DELETE FROM parent WHERE id = 2; END",
    "BEGIN; INSERT INTO parent VALUES (4); ROLLBACK",
    "INSERT INTO parts VALUES (1, 'a', 1), (3, 'c', 3); INSERT INTO parts VALUES (11, 'b', 2); UPDATE parts SET y = 5 WHERE id = 11",
    "UPDATE parts SET id = 12 WHERE id = 1",
    "DELETE FROM high WHERE id = 11",
    "TRUNCATE low",
    "TRUNCATE parts",
    "TRUNCATE parent RESTART IDENTITY CASCADE",
    "SELECT pg_logical_emit_message(true, 'one', 'a \"text\"'); INSERT INTO parent VALUES (5)",
    "SELECT pg_logical_emit_message(false, 'two', 'outside')",
    "SELECT pg_logical_emit_message(true, 'three', '')",
    "ALTER TABLE parent ADD COLUMN added numeric(4, 1) DEFAULT 2; INSERT INTO parent VALUES (6)",
    "ALTER TABLE parent RENAME COLUMN mail TO address",
    "UPDATE parent SET address = 'z' WHERE id = 5",
    "ALTER TABLE child ALTER COLUMN id TYPE int8",
    "INSERT INTO child (parent) VALUES (5)",
    "ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'",
    "INSERT INTO nested VALUES (2, '{blue}')",
    "INSERT INTO nested VALUES (3, '{blue}'); ALTER TYPE mood RENAME VALUE 'blue' TO 'grey'",
    """BEGIN; INSERT INTO nested VALUES (4, '{grey}', (1, 'grey')); ALTER TYPE mood RENAME VALUE 'grey' TO 'low';
        INSERT INTO nested VALUES (5, '{low}'); SAVEPOINT s; ALTER TYPE mood RENAME VALUE 'low' TO 'undone'; ROLLBACK TO s;
        INSERT INTO nested VALUES (6, '{low}'); ALTER TYPE mood RENAME VALUE 'low' TO 'down'; ALTER TYPE other.pair ADD ATTRIBUTE z int;
        INSERT INTO nested VALUES (7, '{down}', (1, 'down', 2)); END""",
    """INSERT INTO "Odd one"."Users' types" VALUES (2, 'down'); ALTER SCHEMA "Odd one" RENAME TO even; ALTER TYPE mood RENAME TO temper;
        ALTER TABLE even."Users' types" SET (fillfactor = 90); INSERT INTO even."Users' types" VALUES (3, 'down')""",
    """CREATE TYPE fresh AS ENUM ('a'); CREATE TABLE young (f fresh); INSERT INTO young VALUES ('a');
        ALTER TYPE fresh RENAME VALUE 'a' TO 'b'; INSERT INTO young VALUES ('b')""",
    "ALTER PUBLICATION west ADD TABLE parent",
    "INSERT INTO parent VALUES (7)",
    "DROP TABLE keyless",
]

# Each runs between two inserts. Consumers read the catalog again only when they get a Relation message.
BETWEEN_ROWS = [
    "SELECT", "ALTER TABLE t ALTER n DROP NOT NULL", "ALTER TABLE t ALTER n SET DEFAULT 5", "ALTER TABLE t REPLICA IDENTITY FULL",
    "ALTER TABLE t ADD PRIMARY KEY (id)", "ALTER TABLE t ALTER n SET NOT NULL; ALTER TABLE t ALTER n DROP NOT NULL",
    "ALTER TABLE t ADD CHECK (n > 0)", "CREATE INDEX by_n ON t (n)", "DROP INDEX by_n", "ALTER TABLE t ENABLE ROW LEVEL SECURITY",
    "TRUNCATE t", "ALTER TABLE t ALTER n SET DEFAULT 6; INSERT INTO t DEFAULT VALUES",
    "ALTER TABLE t ALTER n SET DEFAULT 7; INSERT INTO t DEFAULT VALUES; ALTER TABLE t ALTER n SET DEFAULT 8",
    "ALTER PUBLICATION p SET (publish = 'insert')", "TRUNCATE t", "CREATE TABLE unrelated (n int)", "ALTER TABLE unrelated ADD m int",
    "SELECT",
]

# wal2json before 2.6 leaves out the primary key of a table that has another replica identity.
PK = {"include-pk": "1", "filter-tables": "public.indexed"}
EVERYTHING = dict.fromkeys(("include-xids", "include-timestamp", "include-origin", "include-type-oids", "include-column-positions",
                            "include-not-null", "include-default", "include-lsn"), "1") | PK
TEXT_CASES = [("test_decoding", options) for options in ({}, {"include-xids": "0", "include-timestamp": "on"})]
TEXT_CASES += [("wal2json", {"format-version": version, **options}) for version in "12" for options in (
    {}, EVERYTHING, {"pretty-print": "1", **EVERYTHING}, {"write-in-chunks": "1"}, {"write-in-chunks": "1", "pretty-print": "1"},
    {"include-schemas": "0", "include-types": "0", "include-transaction": "0", **PK},
    {"include-typmod": "0"}, {"include-domain-data-type": "1"}, {"actions": "delete, truncate", "filter-msg-prefixes": "one"},
    {"add-tables": r"Odd\ one.*, *.whole, public.parent", "filter-tables": "public.parent", "add-msg-prefixes": "two,three"})]
PUBLICATIONS = ["plain", "inserts", "root", "west", 'WEST , "East side"', "west,inserts", "odd"]
BINARY_CASES = [{"publication_names": names} for names in PUBLICATIONS]
BINARY_CASES += [{"publication_names": "plain", "binary": "true", "messages": "true", "streaming": "on", "proto_version": "2"}]
REFUSED = [("test_decoding", {"nothing": "1"}), ("test_decoding", {"include-xids": "maybe"}), ("wal2json", {"format-version": "3"}),
           ("wal2json", {"actions": "merge"}), ("wal2json", {"add-tables": "no_schema"}), ("wal2json", {"pretty": "1"}),
           ("pgoutput", {"proto_version": "1"}), ("pgoutput", {"proto_version": "9", "publication_names": "odd"}),
           ("pgoutput", {"proto_version": "x"}), ("pgoutput", {"proto_version": "1", "publication_names": "a b"}),
           ("pgoutput", {"proto_version": "1", "publication_names": "odd", "streaming": "on"}),
           ("pgoutput", {"proto_version": "1", "publication_names": "missing"})]

MASKS = [(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)?\+00(?=\)|\",\s*\"origin)", "TIME"), (r'(BEGIN |COMMIT |"xid": ?)\d+', r"\1XID"),
         (r'lsn": ?"[0-9A-F]+/[0-9A-F]+', 'lsn":"LSN'), (r'(?<=typeoid":)\d{5,}', "OID"),
         (r',(?=\{\s*"kind": ?"message",\s*"transactional": ?false)', "")]  # wal2json 2.5 writes a comma too many.
# PostgreSQL also prints the transactions that have only changed its catalog.
EMPTY = re.compile(r'\{[^\[\]{}]*"change": ?\[\s*\]\s*\}\n|\{"action":"B"[^\n]*\n\{"action":"C"[^\n]*\n|BEGIN.*\nCOMMIT.*\n')


def peek(conn, plugin, options, binary=""):
    return [data for data, in query(conn, f"SELECT data FROM pg_logical_slot_peek{binary}_changes(%s, NULL, NULL, VARIADIC %s::text[])",
                                    (plugin, [word for pair in options.items() for word in pair]))]


def comparable(messages):
    text = "".join(message + "\n" for message in messages)
    for pattern, mask in MASKS:
        text = re.sub(pattern, mask, text)
    text = re.sub(r'typeoids": ?\[[^\]]*', lambda m: re.sub(r"\d{5,}", "OID", m[0]), text)
    return EMPTY.sub("", text).splitlines()


def refusal(conn, plugin, options):
    try:
        return peek(conn, plugin, options, "_binary")
    except psycopg2.Error as e:
        return e.pgcode


def streamed(port, end, settings):
    consumer = Consumer(port, settings).start("pgoutput", "(proto_version '1', publication_names 'plain')")
    try:
        return Pgoutput().all(frame.data for frame in consumer.data_to(end))
    finally:
        consumer.stop()
        consumer.close()


def relation_messages(port, partitioned):
    """The letters of the messages that follow each statement of BETWEEN_ROWS. PostgreSQL also describes the partition, and
    repeats nothing after a change of the root alone."""
    conn = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd")
    conn.autocommit = True
    query(conn, "CREATE TABLE t (id serial, n int NOT NULL DEFAULT 1)" +
          " PARTITION BY HASH (id); CREATE TABLE t0 PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0)" * partitioned)
    query(conn, "CREATE PUBLICATION p FOR TABLE t WITH (publish_via_partition_root)")
    query(conn, "SELECT pg_create_logical_replication_slot('letters', 'pgoutput')")
    statements = [sql for sql in BETWEEN_ROWS if not (partitioned and re.search("REPLICA IDENTITY|SECURITY", sql))]
    for sql in statements:
        for statement in sql, "INSERT INTO t DEFAULT VALUES", "SELECT pg_logical_emit_message(false, '', '')":
            query(conn, statement)
    query(conn, "INSERT INTO t DEFAULT VALUES")
    options = {"proto_version": "1", "publication_names": "p", "messages": "true"}
    letters = re.sub("R+", "R", "".join(chr(bytes(data)[0]) for data in peek(conn, "letters", options, "_binary")))
    query(conn, "SELECT pg_drop_replication_slot('letters'); DROP PUBLICATION p; DROP TABLE t, unrelated")
    return list(zip(statements, letters.split("M")))


def outputs(port, plugins):
    conn = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd", options="-c timezone=UTC")
    conn.autocommit = True
    # Later minor releases of PostgreSQL load only the plugins that this setting lists.
    query(conn, "SELECT set_config(name, %s, false) FROM pg_settings WHERE name = 'output_plugin_libraries'", (",".join(plugins),))
    repeated = {f"Relation messages, partitioned: {partitioned}": relation_messages(port, partitioned) for partitioned in (False, True)}
    query(conn, SCHEMA)
    for plugin in plugins:
        query(conn, "SELECT pg_create_logical_replication_slot(%s, %s)", (plugin, plugin))
    query(conn, "SET sherd.strict_replication = off")  # A key changes, and the slots might be read in slices.
    for sql in CHANGES:
        query(conn, sql)
    end = lsn_number(query(conn, "SELECT pg_current_wal_lsn()")[0][0])
    said = {f"{plugin} {options}": comparable(peek(conn, plugin, options)) for plugin, options in TEXT_CASES if plugin in plugins}
    for options in BINARY_CASES:
        said[f"pgoutput {options}"] = Pgoutput().all(map(bytes, peek(conn, "pgoutput", {"proto_version": "1", **options}, "_binary")))
    said["refusals"] = [(case, refusal(conn, *case)) for case in REFUSED if case[0] in plugins]
    said["the settings of the connection"] = streamed(
        port, end, {"client_encoding": "LATIN1", "DateStyle": "German", "TimeZone": "Asia/Tokyo", "IntervalStyle": "iso_8601"})
    return conn, said | repeated


def differs(name, ours, theirs):
    expect(len(theirs) > 2, f"{name}: PostgreSQL has printed next to nothing")
    if ours == theirs:
        return False
    at = next((i for i, pair in enumerate(zip(ours, theirs)) if pair[0] != pair[1]), min(len(ours), len(theirs)))
    return report_difference(f"{name}, at {at}\n  sherd      {ours[at:at + 2]}\n  PostgreSQL {theirs[at:at + 2]}", "")


def numbers_as_strings(conn):
    """Debian 12's wal2json is older than this option."""
    rows = map(json.loads, peek(conn, "wal2json", {"format-version": "2", "numeric-data-types-as-string": "1"}))
    values = {c["name"]: c["value"] for c in next(r for r in rows if r["action"] == "I")["columns"]}
    expect((values["id"], values["n"], values["nn"], values["b"]) == ("1", "12.30", "NaN", True), str(values))


def main():
    plugins = ["pgoutput", "test_decoding", "wal2json"]
    has_wal2json = os.path.exists(f"{PG}/../lib/wal2json.so")
    if not has_wal2json:
        print("wal2json is not compared: PostgreSQL does not have it.")
    with Cluster(nodes=1) as cluster, Postgres(["wal_level = logical", "autovacuum = off"]) as postgres:
        _, theirs = outputs(postgres.port, plugins if has_wal2json else plugins[:2])
        conn, ours = outputs(cluster.port, plugins)
        numbers_as_strings(conn)
    ours["refusals"] = ours["refusals"] if has_wal2json else [r for r in ours["refusals"] if r[0][0] != "wal2json"]
    return sum(differs(name, ours[name], theirs[name]) for name in theirs)


if __name__ == "__main__":
    sys.exit(main())

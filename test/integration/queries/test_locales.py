#!/usr/bin/python3
"""What queries/collations.sql cannot show: databases with a locale, dumps, plans, a node whose ICU has
changed, and binary forms under another client encoding. Needs root: PostgreSQL runs as user postgres."""
import os
import struct
import subprocess
from unittest import mock

from cluster import Cluster
from postgres import Postgres, expect_as_postgres
from wire import Wire, fields

SCHEMA = """
CREATE COLLATION digits (provider = icu, locale = 'en-u-kn');
CREATE DOMAIN code AS text COLLATE digits;
CREATE TYPE floatrange AS RANGE (subtype = float8, subtype_diff = float8mi);
CREATE TABLE words (w text PRIMARY KEY, c code, f floatrange, a inet, b bit(3), p point, x xml, m money, t timetz(2));
CREATE INDEX in_order ON words (w);
CREATE INDEX in_swedish ON words (w COLLATE "sv-x-icu" DESC);
INSERT INTO words SELECT w, w, '[1,2]', '::1/64', '101', '1,2', '<a/>', 1.5, '10:00+02' FROM unnest('{Zug,Äste,bach,a10,a9}'::text[]) w;
"""
IN_ORDER = [("a10",), ("a9",), ("Äste",), ("bach",), ("Zug",)]
NEWER_ICU = "void ucol_getVersion_72(const void *c, char *v) { v[0] = v[1] = v[2] = v[3] = 9; }"
NEWER_LIBRARIES = """
void u_getVersion_72(char *v) { v[0] = 99; }
int sb_stemmer_length(void *stemmer) { return 1; }
"""
BY_LIBRARIES = """
CREATE TABLE folded (w text); CREATE INDEX ON folded (lower(w) text_pattern_ops); INSERT INTO folded VALUES ('Zug');
CREATE TABLE stemmed (w text); CREATE INDEX ON stemmed USING gin (to_tsvector('english', w)); INSERT INTO stemmed VALUES ('running');
CREATE TABLE plain (w text COLLATE "C"); CREATE INDEX ON plain (lower(w))"""
TEXTS = ["array['ä', null, 'öü']", "row('ß', 200, array['é'])::pair", "'{[ä,ö]}'::textmultirange", "'{\"ä\": 1}'::jsonb",
         "'ä:200A b'::tsvector", "'ä <200> !ö:*'::tsquery", "array['né'::mood]", "array['\\xe4'::bytea]", "'<ä/>'::text"]


def same(ours, wanted):
    assert ours == wanted, f"\n{ours}\n{wanted}"


def states(messages, kind):
    return [fields(body)["C"] for k, body in messages if k == kind]


def tool(name, port, *args, text=None):
    return subprocess.run([name, "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", *args], input=text, text=True, check=True,
                          stdout=subprocess.PIPE).stdout


def dumps(ours, theirs):
    Wire(theirs).rows("CREATE DATABASE shop TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de-DE'")
    Wire(theirs, database="shop").rows(SCHEMA)
    first = tool("pg_dump", theirs, "--create", "shop")
    tool("psql", ours, "-Xq", "-v", "ON_ERROR_STOP=1", "sherd", text=first)
    lines = [{line for line in dump.splitlines() if not line.startswith(("--", "\\"))}
             for dump in (first, tool("pg_dump", ours, "--create", "shop"))]
    expect_as_postgres(lines[1] - lines[0], lines[0] - lines[1])


def defaults(port):
    Wire(port).rows("CREATE DATABASE usual LOCALE 'en_US.UTF-8'")
    w = Wire(port, database="usual")
    same(w.rows("SELECT 'a' < 'B', 'a'::name < 'B', upper('ß'), current_setting('lc_collate')"), [("t", "f", "ß", "en_US.UTF-8")])
    w.rows("CREATE TABLE t (w text PRIMARY KEY) WITH (sharding = 'hash'); INSERT INTO t VALUES ('Zug'), ('bach'), ('Äste')")
    same(w.rows("SELECT w FROM t WHERE w < 'c' ORDER BY w LIMIT 1"), w.rows("SELECT min(w) FROM t"))
    w = Wire(port, database="shop")
    same(w.rows("SELECT w FROM words ORDER BY w"), IN_ORDER)
    for rest, index in (("WHERE w > 'b' ORDER BY w", "in_order"), ("WHERE w COLLATE \"sv-x-icu\" > 'b' ORDER BY w COLLATE \"sv-x-icu\"", "in_swedish")):
        plan = str(w.rows(f"EXPLAIN SELECT w FROM words {rest} LIMIT 2"))
        assert index in plan and "Sort" not in plan, plan


def nondeterministic(port):
    """What PostgreSQL cannot be asked: equal keys meet in one shard, and are found by key."""
    w = Wire(port)
    w.rows("CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false)")
    w.rows("CREATE TABLE users (name text COLLATE ci PRIMARY KEY, mail text COLLATE ci UNIQUE) WITH (sharding = 'hash', shards = 4)")
    w.rows("CREATE TABLE posts (name text COLLATE ci REFERENCES users ON DELETE CASCADE, n int, PRIMARY KEY (name, n)) "
           "WITH (colocate_with = 'users')")
    w.rows("INSERT INTO users SELECT 'Ann' || g, 'Mail' || g FROM generate_series(1, 50) g")
    w.rows("INSERT INTO posts SELECT upper(name), 1 FROM users")
    same(w.rows("INSERT INTO users SELECT lower(name) FROM users ON CONFLICT DO NOTHING RETURNING name"), [])
    same(states(w.query("INSERT INTO users VALUES ('Bob', 'MAIL7')"), b"E"), ["23505"])
    same(w.rows("SELECT count(*) FROM users JOIN posts USING (name)"), [("50",)])
    w.rows("SET enable_seqscan = off")
    for condition in "name = 'aNN7'", "mail = 'mAIL7'", "name IN ('aNN7', 'ANN7')":
        same(w.rows(f"SELECT * FROM users WHERE {condition}"), [("Ann7", "Mail7")])
        plan = str(w.rows(f"EXPLAIN SELECT * FROM users WHERE {condition}"))
        assert "Seq Scan" not in plan, plan
    w.rows("UPDATE users SET name = lower(name); DELETE FROM users WHERE name <> 'ANN7'")
    same(w.rows("SELECT u.name, p.name FROM users u, posts p"), [("ann7", "ANN7")])
    w.rows("CREATE EXTENSION btree_gist; CREATE TABLE alike (n int, a text COLLATE ci, EXCLUDE USING gist (n WITH =, a WITH <>))")
    w.rows("INSERT INTO alike VALUES (1, 'a'), (1, 'A')")
    same(w.rows("SELECT * FROM sherd_check()"), [])
    assert states(w.query("CREATE TABLE other (name text PRIMARY KEY) WITH (colocate_with = 'users')"), b"E")


def upgraded(c):
    """Node 2 starts again with a library that gives ICU, its orders and the stemmer other versions."""
    if "libicuuc" not in subprocess.run(["ldd", f"{c.binaries}/sherdd"], capture_output=True, text=True, check=True).stdout:
        print("not tried: a release build has ICU linked in, where no other library can stand in for it")
        return
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", f"{c.dir}/icu.so"], input=NEWER_ICU + NEWER_LIBRARIES, text=True,
                   check=True)
    Wire(c.port, database="shop").rows(BY_LIBRARIES)
    c.kill(2)
    with mock.patch.dict(os.environ, LD_PRELOAD=f"{c.dir}/icu.so",
                         ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"):
        c.start(2)
    c.connect_retry(2).close()
    old, new = (Wire(c.sql_port(n), database="shop") for n in (1, 2))
    for session in old, new:  # Writes wait for a rebuild, which does not begin while the nodes differ.
        session.rows("SET lock_timeout = '100ms'")
    assert "in_order" not in str(new.rows("EXPLAIN SELECT w FROM words WHERE w > 'b' ORDER BY w"))
    same(new.rows("SELECT w FROM words ORDER BY w"), IN_ORDER)
    same(states(new.query("INSERT INTO words VALUES ('x')"), b"E"), ["55P03"])
    searches = {"folded": "lower(w) = 'zug'", "stemmed": "to_tsvector('english', w) @@ to_tsquery('english', 'runs')"}
    new.rows("SET enable_seqscan = off; INSERT INTO plain VALUES ('x')")
    for table, condition in searches.items():
        assert "Seq Scan" in str(new.rows(f"EXPLAIN SELECT w FROM {table} WHERE {condition}"))
        same(states(new.query(f"INSERT INTO {table} VALUES ('x')"), b"E"), ["55P03"])
    new.rows("REINDEX DATABASE shop")
    for table, condition in searches.items():
        new.rows(f"INSERT INTO {table} VALUES ('x')")
        assert "Seq Scan" not in str(new.rows(f"EXPLAIN SELECT w FROM {table} WHERE {condition}"))
        same(states(old.query(f"INSERT INTO {table} VALUES ('x')"), b"E"), ["55P03"])
    new.rows("INSERT INTO words VALUES ('x')")
    same(new.rows("SELECT w FROM words WHERE w > 'b' ORDER BY w"), [("bach",), ("x",), ("Zug",)])
    same(states(old.query("DELETE FROM words"), b"E"), ["55P03"])


def in_latin1(port):
    """The values in a binary COPY; and as text, after they have come back by COPY and as parameters."""
    w = Wire(port)
    w.rows("CREATE TYPE pair AS (t text, i int, a text[]); CREATE TYPE mood AS ENUM ('né');"
           "CREATE TYPE textrange AS RANGE (subtype = text)")
    w.rows("CREATE TABLE v AS SELECT " + ", ".join(f"{e} AS c{i}" for i, e in enumerate(TEXTS)))
    mood = struct.pack(">I", int(w.rows("SELECT 'mood'::regtype::oid")[0][0]))
    w.rows("SET client_encoding = latin1")
    data = b"".join(body for kind, body in w.query("COPY v TO STDOUT (FORMAT binary)") if kind == b"d")
    w.send((b"Q", b"COPY v FROM STDIN (FORMAT binary)\0"), (b"d", data), (b"c", b""))
    same(states(w.until(b"Z"), b"E"), [])
    values, binary = data[19:-2], struct.pack(">HH", 1, 1)
    insert = "INSERT INTO v VALUES (" + ", ".join(f"${i + 1}" for i in range(len(TEXTS))) + ") RETURNING *"
    w.send((b"P", b"\0" + insert.encode() + b"\0\0\0"), (b"B", b"\0\0" + binary + values + binary), (b"E", bytes(5)), (b"S", b""))
    same([body for kind, body in w.until(b"Z") if kind in b"DE"], [values])
    w.rows("SET client_encoding = utf8")
    return data.replace(mood, b""), w.rows("SELECT * FROM v")


if __name__ == "__main__":
    with Cluster(3) as cluster, Postgres() as pg:
        expect_as_postgres(in_latin1(cluster.port), in_latin1(pg.port))
        dumps(cluster.port, pg.port)
        defaults(cluster.port)
        nondeterministic(cluster.port)
        upgraded(cluster)
    print("PASS")

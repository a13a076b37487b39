#!/usr/bin/python3
"""ctid as a tid, where sql/row_addresses.sql cannot see it: every kind of key, other sessions, two keys of one address, programs that
take ctid for the key, and PostgreSQL's postgres_fdw. Needs root: PostgreSQL runs as user postgres.     test_row_addresses.py [CASE...]"""
import re
import sys
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from postgres import Postgres
from server import Failed, await_that, expect, run_cases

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

# None of these shows an address or depends on their order. The table t has the rows n = 0, 1, 2.
EVERYWHERE = r"""
SELECT pg_typeof(min(ctid)), pg_typeof(max(ctid)), pg_typeof(array_agg(ctid)), count(DISTINCT ctid) FROM t
SELECT min(ctid), max(ctid), array_agg(ctid), mode() WITHIN GROUP (ORDER BY ctid) FROM t WHERE n < 0
SELECT count(*) FROM t WHERE ctid NOT IN (SELECT min(ctid) FROM t GROUP BY n / 2)
SELECT count(*) FROM t WHERE ctid > (SELECT min(ctid) FROM t) AND ctid < (SELECT max(ctid) FROM t)
SELECT (SELECT min(ctid) FROM t)::text = (SELECT ctid FROM t ORDER BY ctid LIMIT 1)::text
SELECT (SELECT max(ctid) FROM t)::text = (SELECT ctid FROM t ORDER BY ctid DESC LIMIT 1)::text
SELECT count(*) FROM (SELECT ctid, min(ctid) OVER () AS low FROM t) x WHERE ctid::text = low::text
SELECT count(*) FROM (SELECT ctid, lag(ctid) OVER (ORDER BY ctid) AS former FROM t) x WHERE former < ctid
SELECT lag(ctid, 1, '(0,0)') OVER (), first_value(ctid) OVER (), ARRAY[ctid], ARRAY(SELECT ctid FROM t) FROM t WHERE n < 0
SELECT CASE WHEN n = 0 THEN ctid END, coalesce(ctid, NULL), greatest(ctid, ctid), nullif(ctid, '(0,0)') FROM t WHERE n < 0
SELECT n FROM t WHERE ctid = coalesce((SELECT ctid FROM t WHERE n = 7), (SELECT ctid FROM t WHERE n = 1))
SELECT count(*) FROM t WHERE ctid > coalesce((SELECT max(ctid) FROM t WHERE n < 0), '(0,0)')
SELECT n, ctid <> '(0,0)', ctid IS NOT DISTINCT FROM ctid::text::tid FROM t
SELECT ctid FROM t WHERE n < 0 UNION SELECT ctid FROM t WHERE n < 0
SELECT ctid FROM t WHERE n < 0 UNION ALL SELECT ctid FROM other WHERE false UNION ALL SELECT '(7,7)'
SELECT n FROM t WHERE ctid IN (SELECT ctid FROM t EXCEPT SELECT ctid FROM t WHERE n = 1)
SELECT n FROM t WHERE ctid IN (SELECT ctid FROM t WHERE n = 2 UNION SELECT '(0,0)'::tid)
SELECT n FROM t, LATERAL (VALUES (t.ctid), (NULL)) v (c) WHERE c::text = ctid::text
SELECT count(*) FROM t WHERE ctid IN (SELECT unnest((array_agg(ctid))[2:]) FROM t)
SELECT n FROM t, unnest(ARRAY(SELECT ctid FROM t WHERE n > 0)) c WHERE ctid = c AND pg_typeof(c) = 'tid'::regtype
SELECT n FROM t WHERE ctid = ANY (ARRAY(SELECT ctid FROM t WHERE n = 0) || ARRAY(SELECT ctid FROM t WHERE n = 2))
SELECT n FROM t WHERE ctid = ANY ((SELECT array_agg(ctid) FROM t WHERE n < 2)::text::tid[])
SELECT n FROM t WHERE ctid::text::tid = ANY (ARRAY(SELECT ctid FROM t WHERE n = 1))
SELECT n FROM t WHERE ctid = (SELECT (array_agg(DISTINCT ctid ORDER BY ctid))[1] FROM t WHERE n = 1)
SELECT n FROM t WHERE ARRAY[ctid] @> ARRAY[ctid::text::tid] AND array_position(ARRAY[ctid], ctid) = 1
SELECT n FROM t WHERE ctid || ctid::text = concat(ctid::text, ctid) AND to_jsonb(ctid) = to_jsonb(ctid::text)
SELECT n FROM t WHERE quote_literal(ctid) = quote_literal(ctid::text) AND tideq(ctid, ctid) AND shown(ctid) = ctid::text
SELECT n, json_typeof(row_to_json(x) -> 'ctid') FROM (SELECT ctid, n FROM t) x
SELECT json_agg(DISTINCT ctid ORDER BY ctid) ->> 0 = min(ctid)::text FROM t
SELECT count(*) < 9 FROM t, other WHERE t.ctid = other.ctid
SELECT t.n, t.ctid > '(0,0)', t.ctid = ANY ('{"(0,0)",NULL}') FROM other LEFT JOIN t ON false
CREATE VIEW v AS SELECT ctid::tid AS c, n FROM t; SELECT pg_typeof(c), t.n FROM v JOIN t ON t.ctid = c AND t.n = v.n
DROP VIEW v; CREATE TABLE held AS SELECT array_agg(ctid) AS c FROM t WHERE n > 0; SELECT cardinality(c) FROM held
DROP TABLE held; DELETE FROM t WHERE ctid = ANY (ARRAY(SELECT ctid FROM t ORDER BY n LIMIT 1)) RETURNING n
UPDATE t SET n = 5 WHERE ctid = (SELECT max(ctid) FROM t WHERE n = 2) RETURNING n
""".strip().splitlines()
# Primary keys of the table that fill_large() makes, with its options.
LARGE = {"(n)": "", "(big)": "", "(word)": "", "(id)": "", "(list)": "", "(tenant, n)": "",
         "(word, n)": "WITH (sharding = 'hash', shards = 2)", None: ""}
ROWS = 4500  # so many that a scan costs clearly more than 40 lookups, also by a rough estimate of the size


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


def keys_read(conn, sql):
    query(conn, "BEGIN")
    plan = "\n".join(line for line, in query(conn, f"EXPLAIN ANALYZE {sql}"))
    query(conn, "ROLLBACK")
    return int(re.search(r"Keys Read in Shards: (\d+)", plan)[1])


def warnings_of(conn, sql, args=None):
    del conn.notices[:]
    query(conn, sql, args)
    return [notice for notice in conn.notices if notice.startswith("WARNING")]


def with_versions(conn, rows):
    """A condition on xmin that these rows meet, so that a session which has not read their addresses may write them."""
    return "AND xmin = ANY ('{" + ",".join(version for version, in query(conn, f"SELECT xmin FROM {rows}")) + "}')"


def every_kind_of_key(c):
    conn = c.connect()
    query(conn, "CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad')")
    for table, (key, values) in KEYS.items():
        query(conn, f"CREATE TABLE {table} (n int, {key})")
        given = query(conn, f"INSERT INTO {table} VALUES {', '.join(f'({n}, {v})' for n, v in enumerate(values))} RETURNING ctid")
        same(query(c.connect(), f"SELECT ctid FROM {table} ORDER BY n"), given)
        for n, (address,) in enumerate(given):
            expect(re.fullmatch(r"\(\d+,[1-9]\d*\)", address), address)
            for session in conn, c.connect():
                guard = "" if session is conn else with_versions(conn, table)
                same(query(session, f"UPDATE {table} SET n = n WHERE ctid = %s {guard} RETURNING n, ctid", [address]), [(n, address)])
        same(query(c.connect(), f"DELETE FROM {table} WHERE ctid IN (%s, %s, '(0,0)') AND n > 0 {with_versions(conn, table)} RETURNING n",
                   given[0] + given[1]), [(1,)])
        same(query(conn, f"SELECT n FROM {table} WHERE ctid = %s", given[1]), [])
        (first,), (second,) = query(conn, f"SELECT ctid FROM {table} ORDER BY ctid")
        same(query(conn, f"SELECT ctid FROM {table} WHERE ctid > %s", [first]), [(second,)])


def tid_everywhere(c):
    def answers(conn, key, values):
        query(conn, f"DROP TABLE IF EXISTS t; CREATE TABLE t (n int, {key}); "
                    f"INSERT INTO t VALUES {', '.join(f'({n}, {v})' for n, v in enumerate(values))}")
        for sql in EVERYWHERE:
            with conn.cursor() as cursor:
                try:
                    cursor.execute(sql)
                    yield sql, [column.type_code for column in cursor.description], sorted(cursor.fetchall(), key=repr)
                except psycopg2.Error as e:
                    yield sql, str(e)

    with Postgres() as pg:
        theirs = psycopg2.connect(host="127.0.0.1", port=pg.port, user="sherd", dbname="sherd")
        theirs.autocommit = True
        ours = c.connect()
        for conn in ours, theirs:
            query(conn, """CREATE SCHEMA everywhere; SET search_path = everywhere; CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad');
                           CREATE TABLE other (k date PRIMARY KEY); INSERT INTO other VALUES ('2001-01-01');
                           CREATE FUNCTION shown(anyelement) RETURNS text LANGUAGE sql AS 'SELECT $1::text'""")
        right = list(answers(theirs, *KEYS["hidden"]))
        theirs.close()
    expect(all(len(answer) == 3 for answer in right), str(right))
    kinds = {**KEYS, "varying": ("k varchar(5) PRIMARY KEY", ["'a'", "'b'", "'c'"]), "small": ("k int2 PRIMARY KEY", ["1", "2", "3"])}
    wrong = [f"{kind}: {got} instead of {wanted[1:]}" for kind, (key, values) in kinds.items()
             for got, wanted in zip(answers(ours, key, values), right) if got != wanted]
    expect(not wrong, "\n".join(wrong))


def fill_large(conn, key):
    query(conn, f"""DROP TABLE IF EXISTS large;
        CREATE TABLE large (word text, tenant int, n int, big int8, id uuid, list int[]
                            {f', PRIMARY KEY {key}' if key else ''}) {LARGE[key]};
        INSERT INTO large SELECT g, g % 50, (g - 100) * 9000, g * g * 1e8 - 1e14, gen_random_uuid(), ARRAY[g]
            FROM generate_series(1, {ROWS}) g;
        CREATE INDEX ON large (n); ANALYZE large""")


def read_by_key(c):
    conn = c.connect()
    for key in LARGE:
        fill_large(conn, key)
        addresses = [tuple(map(int, a[1:-1].split(","))) for a, in query(conn, "SELECT ctid FROM large ORDER BY ctid")]
        for low in 0, 100, 2 ** 30, 2 ** 30 + 5, 2 ** 31:  # from the positive integers to the negative ones and to the hashes
            sql = f"SELECT n FROM large WHERE ctid BETWEEN '({low},0)'::tid AND '(4294967295,0)'::tid"
            same((key, sql, len(query(conn, sql))), (key, sql, sum(low <= block for block, _ in addresses)))
        texts = [f"({block},{offset})" for block, offset in addresses]
        listed = "'{" + ",".join(f'"{text}"' for text in texts[::ROWS // 40 + 1]) + "}'::tid[]"
        query(conn, f"DROP TABLE IF EXISTS batch; CREATE TABLE batch AS SELECT unnest({listed}) AS c; ANALYZE batch")
        guard = with_versions(conn, f"large WHERE ctid = ANY ({listed})")
        for test in ("IN (SELECT ctid FROM large LIMIT 40)", "= ANY (ARRAY(SELECT ctid FROM large LIMIT 40))",
                     "IN (SELECT ctid FROM large ORDER BY ctid LIMIT 40 FOR UPDATE SKIP LOCKED)", f"= ANY ({listed})",
                     "IN (SELECT ctid FROM large WHERE n BETWEEN 0 AND 351000)",
                     "IN (SELECT c FROM batch)", f"IN (SELECT unnest({listed}))", f"BETWEEN '{texts[1000]}' AND '{texts[1039]}'",
                     f"IN (SELECT ctid FROM large WHERE ctid > '{texts[70]}' ORDER BY ctid LIMIT 40)"):
            sql = f"DELETE FROM large WHERE ctid {test} {guard if 'batch' in test or listed in test else ''} RETURNING 1"
            query(conn, "BEGIN")
            same((key, test[:70], len(query(conn, sql))), (key, test[:70], 40))
            query(conn, "ROLLBACK")
            read = keys_read(conn, sql)
            expect(read <= (200 if "ORDER BY" not in test or not LARGE[key] else 400), f"{key}: {test[:70]} reads {read} rows")
        same(query(c.connect(), f"SELECT count(*) FROM large WHERE ctid IN (SELECT c FROM batch) {guard}"), [(40,)])


def ranges_of_blocks_fail(c):
    conn = c.connect()
    query(conn, """CREATE TABLE far (k int8 PRIMARY KEY); INSERT INTO far SELECT 5000000 + g FROM generate_series(1, 9) g;
                   CREATE TABLE hashed (k text PRIMARY KEY); INSERT INTO hashed SELECT k FROM far""")
    for table in "far", "hashed":
        (own,), = query(conn, f"SELECT max(ctid) FROM {table}")
        for test in "< '(2,0)'", "BETWEEN '(0,0)' AND '(2,1)'", "<= '(2,65535)'":
            refused(conn, f"SELECT count(*) FROM {table} WHERE ctid {test}", "0A000")
        for test in ">= '(2,0)'", "BETWEEN '(2,0)' AND '(4294967295,0)'", f"<= '{own}'":
            same(query(conn, f"SELECT count(*) FROM {table} WHERE ctid {test}"), [(9,)])
    query(conn, "INSERT INTO far VALUES (0), (-1)")  # They sort before (0,1), which is the address of the key 1.
    for test in "ctid >= '(0,1)'", "'(0,1)' <= ctid", "ctid BETWEEN '(0,1)' AND '(4294967295,65535)'":
        refused(conn, f"SELECT count(*) FROM far WHERE {test}", "0A000")
    same(query(conn, "SELECT count(*) FROM far WHERE ctid >= '(0,0)'"), [(11,)])
    (first,), (last,) = query(conn, "INSERT INTO far VALUES (1), (65536) RETURNING ctid")
    same((first, last), ("(0,1)", "(1,1)"))  # Once the session has read them, they stand for their rows.
    same(query(conn, "SELECT k FROM far WHERE ctid BETWEEN %s AND %s", [first, last]), [(1,), (65536,)])


def parts_of_addresses_fail(c):
    conn = c.connect()
    query(conn, """CREATE TABLE split (k int8 PRIMARY KEY, own tid);
                   INSERT INTO split SELECT 5000000 + g, '(1,2)' FROM generate_series(1, 9) g;
                   CREATE VIEW blocks AS SELECT (ctid::tid::text::point)[0] AS b FROM split;
                   CREATE FUNCTION inlined(t tid) RETURNS float8 LANGUAGE sql IMMUTABLE AS 'SELECT (t::text::point)[0]';
                   CREATE FUNCTION assigned(t tid) RETURNS float8 LANGUAGE plpgsql IMMUTABLE
                       AS 'DECLARE p point := t; BEGIN RETURN p[0]; END'""")
    # Stored tids can still be taken apart in the expressions of a table.
    for sql in ("CREATE TABLE stored_parts (t tid, b float8 GENERATED ALWAYS AS (inlined(t)) STORED CHECK (b = (t::text::point)[0]))",
                "CREATE UNIQUE INDEX ON stored_parts (((t::text::point)[1]), inlined(t), assigned(t)) WHERE t::text LIKE '(1%'",
                "INSERT INTO stored_parts VALUES ('(1,2)'), ('(1,2)') ON CONFLICT (((t::text::point)[1]), inlined(t), assigned(t)) "
                "WHERE t::text LIKE '(1%' DO NOTHING"):
        same((sql, warnings_of(conn, sql)), (sql, []))
    same(query(conn, "TABLE stored_parts"), [("(1,2)", 1)])
    loud = ["(ctid::text::point)[0] = 76", "(ctid::text::point)[1] > 0", "split_part(ctid::text, ',', 1) = '(76'",
            "substring(ctid::text FROM '[0-9]+')::int = 76", "ctid::text LIKE '(76,%'", "ctid::text LIKE ANY ('{(76%}')",
            "ctid || '' !~ '^.0,'", "(translate(ctid::text, '()', '{}')::int8[])[1] = 76",
            "'76' IN (SELECT string_to_table(btrim(ctid::text, '()'), ','))",
            "inlined(ctid) = 76", "assigned(ctid) = 76", "76 IN (TABLE blocks)",
            "k IN (SELECT k FROM (SELECT k, ctid::tid AS c FROM split) x WHERE (c::text::point)[0] = 76)",
            "76 IN (SELECT (ctid::text::point)[0] FROM split GROUP BY ctid::text)"]
    quiet = ["ctid::text::tid = ctid", "length(ctid::text) > 0", "length(left(md5(ctid::text), 1)) = 1", "(own::text::point)[0] = 1",
             "('(1,2)'::tid::text::point)[0] = 1"]
    for test in loud:
        refused(conn, f"SELECT count(*) FROM split WHERE {test}", "0A000")
    for test in quiet:
        same((test, query(conn, f"SELECT count(*) FROM split WHERE {test}")), (test, [(9,)]))
    same(query(conn, "SELECT object FROM sherd_refused_definitions()"), [("view blocks",)])


def changed_rows(c):
    conn, other = c.connect(), c.connect()
    query(conn, """CREATE TABLE token (name text, expired bool); INSERT INTO token VALUES ('a', true), ('b', true);
                   SET default_transaction_isolation = 'read committed'""")
    loop = """DO $$DECLARE r record; BEGIN FOR r IN SELECT ctid, xmin FROM token WHERE expired {} LOOP
              DELETE FROM token WHERE ctid = r.ctid {}; END LOOP; END$$"""

    def written(session, sql, args=None):
        """The number of rows, or the SQLSTATE. The write is taken back."""
        with session.cursor() as cursor:
            try:
                cursor.execute("BEGIN")
                cursor.execute(sql, args)
                return cursor.rowcount
            except psycopg2.Error as e:
                return e.pgcode
            finally:
                cursor.execute("ROLLBACK")
    for lock, test in ("", ""), ("FOR UPDATE", ""), ("", "AND expired"), ("", "AND xmin = r.xmin"):
        query(conn, "BEGIN; " + loop.format(lock, test))
        same((lock, test, query(conn, "TABLE token")), (lock, test, []))
        query(conn, "ROLLBACK")
    merge = "MERGE INTO edited USING (VALUES (%s::tid), ('(0,0)')) s (c) ON edited.ctid = c WHEN MATCHED THEN DELETE"
    writes = ("UPDATE edited SET n = 9 WHERE ctid = %s", "SELECT n FROM edited WHERE ctid = %s ORDER BY n LIMIT 1 FOR UPDATE",
              "DELETE FROM edited WHERE ctid IN (%s, '(0,0)') AND id = 1", merge,
              "SELECT n FROM edited JOIN (VALUES (%s::tid), ('(0,0)')) s (c) ON edited.ctid = c FOR UPDATE OF edited",
              "DELETE FROM edited USING (VALUES (%s::tid), ('(0,0)')) s (c) WHERE edited.ctid = c",
              "SELECT ctid FROM edited WHERE id = 0 UNION SELECT NULL FROM edited WHERE ctid = %s",
              "SELECT count(*) FROM (SELECT ctid AS c FROM edited LIMIT 1) k WHERE c = %s", "SELECT ctid <> %s FROM edited",
              "SELECT EXISTS (SELECT FROM edited WHERE ctid NOT IN (%s, '(0,0)'))")
    reads = ("SELECT ctid FROM edited", "SELECT k.ctid FROM (SELECT ctid, id FROM edited) k JOIN token ON name = 'a' ORDER BY id LIMIT 1",
             "WITH k AS (SELECT ctid, id FROM edited LIMIT 1) SELECT ctid FROM k",
             "WITH j AS MATERIALIZED (SELECT id, ctid FROM edited), k AS (TABLE j) SELECT ctid, ctid FROM k ORDER BY id",
             "SELECT (SELECT ctid FROM edited WHERE id = 1)", "SELECT ctid::text FROM edited", "UPDATE edited SET n = n RETURNING ctid",
             "INSERT INTO edited VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = 1 RETURNING ctid")
    for key in "PRIMARY KEY (id)", "UNIQUE (id)", "PRIMARY KEY (id, part), UNIQUE (id)":
        query(conn, f"DROP TABLE IF EXISTS edited; CREATE TABLE edited (id int, n int, part text DEFAULT 'a', {key})")
        address = query(conn, "INSERT INTO edited VALUES (1, 0) RETURNING ctid")[0]
        same([written(conn, write, address) for write in writes], [1] * len(writes))
        for read in reads:
            address = query(conn, read)[0][:1]
            same((key, read, [written(conn, write, address) for write in writes]), (key, read, [1] * len(writes)))
            query(other, "UPDATE edited SET n = n + 1")
            same((key, read, [written(conn, write, address) for write in writes]), (key, read, ["55000"] * len(writes)))
        address = query(conn, "SELECT min(ctid) FROM edited")[0]
        for session in conn, other:
            same([written(session, write, address) for write in writes], ["55000"] * len(writes))
            same(written(session, writes[0] + " AND xmin = %s", address + query(other, "SELECT xmin FROM edited")[0]), 1)
        version = query(other, "SELECT xmin FROM edited")[0]
        guarded = "MERGE INTO edited USING (SELECT) s ON ctid = %s AND xmin = %s WHEN MATCHED AND id = 1 THEN DELETE"
        for sql in (guarded, "DELETE FROM edited WHERE ctid = %s AND %s = xmin::text::bigint",
                    "DELETE FROM edited WHERE ctid = %s AND xmin = %s OR ctid = '(0,0)' AND xmin = '2'",
                    "DELETE FROM edited WHERE id IN (SELECT id FROM edited WHERE ctid = %s AND xmin = %s)",
                    "SELECT FROM edited e WHERE EXISTS (SELECT WHERE e.ctid = %s AND e.xmin = %s)",
                    "DELETE FROM edited WHERE ctid IN (SELECT %s::tid) AND xmin IN (%s, '2')"):
            same((sql, [written(other, sql, address + given) for given in (version, ("1",))]), (sql, [1, 0]))
        # These mention xmin, but do not pin the version of the row at that address.
        for sql in ("UPDATE edited SET n = CASE WHEN ctid = %s THEN 9 END", "EXPLAIN ANALYZE DELETE FROM edited WHERE ctid = %s",
                    "DELETE FROM edited WHERE ctid = %s AND xmin <> '1'", "DELETE FROM edited WHERE ctid = %s AND xmin::text::bigint > 0",
                    "DELETE FROM edited e USING edited o WHERE e.ctid = %s AND e.xmin = o.xmin",
                    f"DELETE FROM edited WHERE ctid = %s AND xmin::text::char(1) = '{version[0][0]}'",
                    "DELETE FROM edited WHERE ctid = %s AND EXISTS (SELECT FROM edited WHERE ctid IN (SELECT ctid::text::tid FROM edited))",
                    f"DELETE FROM edited e USING edited o WHERE o.ctid = %s AND e.xmin = '{version[0]}'",
                    "SELECT FROM edited LEFT JOIN (VALUES ('1'::xid)) s (x) ON xmin = x WHERE ctid = %s FOR UPDATE OF edited"):
            same((sql, written(c.connect(), sql, address)), (sql, "55000"))
        for test in "xmin = '1'", "ctid = '(0,1)'":
            same(written(other, f"MERGE INTO edited USING (SELECT) s ON id = 1 WHEN MATCHED AND {test} THEN DELETE"), "42P10")
        printed = "(SELECT ctid::text AS c, id FROM edited)"
        for sql in (f"SELECT FROM {printed} k WHERE c = %s FOR UPDATE",
                    f"DELETE FROM edited e USING {printed} k WHERE c = %s AND k.id = e.id",
                    f"WITH k AS {printed} DELETE FROM edited WHERE id IN (SELECT id FROM k WHERE c = %s)",
                    "DELETE FROM edited WHERE id IN (SELECT id FROM edited WHERE ctid::text = %s)",
                    "DELETE FROM edited WHERE %s IN (SELECT ctid::text FROM edited)",
                    "UPDATE edited SET n = CASE WHEN ctid::text = %s THEN 9 END", "SELECT nullif(ctid::text, %s) FROM edited",
                    "SELECT FROM edited WHERE ctid::text = coalesce(%s, ctid::text)", "SELECT ctid FROM edited EXCEPT SELECT %s::tid",
                    "WITH RECURSIVE k (c, hit) AS (SELECT ctid::text, false FROM edited UNION SELECT c, c = %s FROM k) TABLE k",
                    "DELETE FROM edited WHERE id IN (SELECT id FROM edited GROUP BY id HAVING min(ctid::text) = %s)",
                    "DELETE FROM edited WHERE id IN (SELECT id FROM edited WHERE ctid::text::tid = %s)",
                    "DELETE FROM edited WHERE id IN (SELECT id FROM (SELECT id, ctid::text = %s AS hit FROM edited) k WHERE hit)",
                    "DELETE FROM edited WHERE id IN (SELECT id FROM edited WHERE to_jsonb(ctid) = to_jsonb(%s::text))",
                    "MERGE INTO edited e USING (SELECT id FROM edited WHERE ctid::text = %s) k ON k.id = e.id WHEN MATCHED THEN DELETE"):
            same((sql, written(other, sql, address)), (sql, "0A000"))
        for sql in "SELECT n, ctid FROM edited WHERE ctid IN (%s, '(0,0)')", "SELECT n FROM edited WHERE ctid = currtid2('edited', %s)":
            same((sql, written(c.connect(), sql, address)), (sql, 1))  # as a keyset cursor refreshes a row
        same(written(other, "DELETE FROM edited WHERE ctid IN (SELECT min(ctid::text)::tid FROM edited GROUP BY n)"), 1)
        for declared, value, test in (("tid", "(SELECT ctid FROM edited)", "c"), ("tid", "ctid FROM edited ORDER BY n LIMIT 1", "c"),
                                      ("tid[]", "ARRAY(SELECT ctid FROM edited)", "ANY (c)")):
            block = f"DO $$DECLARE c {declared}; BEGIN c := {value}; {{}} DELETE FROM edited WHERE ctid = {test}; ASSERT found; END$$"
            same([written(c.connect(), block.format(change)) for change in ("", "UPDATE edited SET n = n + 1;")], [-1, "55000"])
        for rest in ("ctid = '(0,0)' OR ctid = %s", "id IN (SELECT id FROM edited WHERE ctid = %s)", "ctid::text = %s",
                     "n > 0 AND ctid = %s", "ctid = %s AND xmin = ANY (ARRAY(SELECT xmin FROM edited))",
                     "ctid IS NOT DISTINCT FROM %s", "EXISTS (SELECT FROM edited e WHERE e.ctid = %s)"):
            query(conn, "SELECT ctid FROM edited")
            query(other, "UPDATE edited SET n = n + 1")
            expect(written(conn, f"DELETE FROM edited WHERE {rest}", address) in {"55000", "0A000"}, rest)
        for rest in "WHERE ctid::text = %s", "JOIN (VALUES (%s)) s (c) ON edited.ctid::text = c":
            same(written(conn, f"SELECT edited.ctid FROM edited {rest} FOR UPDATE OF edited", address), "0A000")
        # The session has shown two versions under one address, so it must read the row once more.
        query(conn, "SELECT ctid FROM edited")
        query(other, "UPDATE edited SET n = n + 1")
        for outcome in "55000", 1:
            query(conn, "SELECT ctid FROM edited")
            same(written(conn, writes[0], address), outcome)
    # Neither a replay, nor a lock, nor another table's address, nor an own write makes an old address good.
    query(conn, "CREATE TABLE near (id int PRIMARY KEY, n int); CREATE TABLE beside (LIKE near INCLUDING ALL); "
                "INSERT INTO near VALUES (1, 0);"
                "INSERT INTO beside VALUES (1, 0); CREATE TABLE work (c tid)")
    for level, read, writer in (("SERIALIZABLE", "SELECT ctid FROM near", other), ("REPEATABLE READ", "SELECT ctid FROM near", other),
                                ("READ COMMITTED", "INSERT INTO work SELECT ctid FROM near", other),
                                ("READ COMMITTED", "SELECT near.ctid, beside.ctid FROM near, beside FOR UPDATE OF beside", other),
                                ("SERIALIZABLE", "SELECT ctid FROM near FOR UPDATE", conn)):
        fresh = c.connect()
        writer = fresh if writer is conn else writer
        query(fresh, f"BEGIN ISOLATION LEVEL {level}")
        query(fresh, read)
        query(writer, "UPDATE near SET n = n + 1")
        try:
            query(fresh, "UPDATE near SET n = -1 WHERE ctid = '(0,1)'")
            query(fresh, "COMMIT")
            expect(False, f"{level}, {read}: the newer row is overwritten")
        except psycopg2.Error as e:
            expect(e.pgcode in {"55000", "40001"}, e)
        fresh.close()
    query(conn, "CREATE VIEW nearby AS TABLE near; "
                "INSERT INTO nearby AS o VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = 0 WHERE o.id = 1")
    query(conn, "CREATE TABLE paged (k text PRIMARY KEY); INSERT INTO paged SELECT generate_series(1, 100)")
    page = [address for address, in query(conn, "SELECT ctid FROM paged ORDER BY ctid LIMIT 50")]
    greatest = max(page, key=lambda address: [int(part) for part in address[1:-1].split(",")])
    same([written(conn, "SELECT FROM paged WHERE ctid > %s", [bound]) for bound in (greatest, page[-1])], ["0A000", 50])
    # Within one statement, a row that is renewed while the write waits for it stays.
    chosen = "SELECT ctid FROM token WHERE expired"
    for test in (*(f"DELETE FROM token WHERE ctid {form}" for form in (f"IN ({chosen})", f"= ANY (ARRAY({chosen}))", f"= ({chosen})")),
                 f"DELETE FROM token WHERE ctid = ANY (ARRAY({chosen})::text::tid[])",
                 f"DELETE FROM token WHERE name = (SELECT name FROM token WHERE ctid = ({chosen}) FOR UPDATE)",
                 f"MERGE INTO token USING ({chosen}) s (c) ON token.ctid = c WHEN MATCHED THEN DELETE",
                 f"MERGE INTO token USING (SELECT) s ON token.ctid = ({chosen}) WHEN MATCHED THEN DELETE"):
        query(other, "TRUNCATE token; INSERT INTO token VALUES ('b', true)")
        query(other, "BEGIN; UPDATE token SET expired = false")
        with ThreadPoolExecutor() as pool:
            purge = pool.submit(warnings_of, conn, test)
            watcher, pid = c.connect(), conn.get_backend_pid()
            await_that(lambda watcher=watcher, pid=pid: query(watcher, "SELECT pg_blocking_pids(%s) <> '{}'", [pid])[0][0], "the wait")
            query(other, "COMMIT")
            same((test, purge.result(), query(other, "TABLE token")), (test, [], [("b", False)]))


def partitions(c):
    conn = c.connect()
    query(conn, """CREATE TABLE whole (k text PRIMARY KEY, n int) PARTITION BY HASH (k);
                   CREATE TABLE half PARTITION OF whole FOR VALUES WITH (MODULUS 2, REMAINDER 0);
                   CREATE TABLE rest PARTITION OF whole FOR VALUES WITH (MODULUS 2, REMAINDER 1);
                   CREATE TABLE keyless (k int) PARTITION BY LIST (k);
                   INSERT INTO whole SELECT i, i FROM generate_series(1, 6) i""")
    for address, n in query(conn, "SELECT ctid, n FROM half UNION ALL SELECT ctid, n FROM rest"):
        same(query(conn, f"DELETE FROM whole WHERE ctid = %s AND n > 0 {with_versions(conn, 'whole')} RETURNING n", [address]), [(n,)])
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
            refused(session, f"{sql} {with_versions(conn, 'twins')}", "21000")
    refused(c.connect(), f"SELECT * FROM twins WHERE ctid > '{address}'", "55000")
    same(query(conn, "DELETE FROM twins WHERE ctid IN (SELECT ctid FROM twins WHERE n = 1) RETURNING n"), [(1,)])


def taken_for_the_key(c):
    """Where a tid would be an error."""
    conn = c.connect()
    query(conn, """CREATE TABLE numbered (k int PRIMARY KEY); INSERT INTO numbered VALUES (5), (6), (7);
                   CREATE TABLE named (k text PRIMARY KEY); INSERT INTO named VALUES ('a'), ('b');
                   CREATE VIEW shown AS SELECT ctid AS c, ctid::text AS t FROM numbered WHERE ctid = '5';
                   CREATE MATERIALIZED VIEW kept AS SELECT ctid AS c FROM numbered WHERE ctid = 5; REFRESH MATERIALIZED VIEW kept;
                   CREATE FUNCTION keys() RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT ctid FROM numbered WHERE k = 5';
                   CREATE FUNCTION texts(int) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1::text'""")
    for sql, wanted in (("SELECT k FROM numbered WHERE ctid = 5 OR ctid IN ('6', '9') OR ctid > 100", [(5,), (6,)]),
                        ("SELECT k FROM named WHERE ctid = 'a' AND ctid = ANY ('{a}')", [("a",)]),
                        ("SELECT ctid + 1, ctid::bigint, ctid::int, texts(ctid) FROM numbered WHERE k = 5", [(6, 5, 5, "5")]),
                        ("SELECT * FROM shown, kept, keys()", [(5, "5", 5, 5)]), ("SELECT keys()", [(5,)]),
                        ("SELECT sum(ctid), min(ctid) + 1, max(coalesce(ctid, 0)), array_agg(ctid)::int[] FROM numbered",
                         [(18, 6, 7, [5, 6, 7])]),
                        ("SELECT k FROM numbered WHERE k = ANY (ARRAY(SELECT ctid FROM numbered UNION SELECT 9)) AND ARRAY[ctid] = '{5}'",
                         [(5,)]),
                        ("SELECT lag(ctid, 1, '0') OVER (), nullif(ctid, 6) + 1 FROM numbered WHERE k = 5", [(0, 6)])):
        same((sql, query(conn, sql)), (sql, wanted))
    for test in "= 'a'::text", "= ANY ('{a}'::text[])", "IN ('a'::text, 'b')":  # Such a string may hold an address.
        refused(conn, f"SELECT k FROM named WHERE ctid {test}", "42883")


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
                          for f in (every_kind_of_key, tid_everywhere, read_by_key, ranges_of_blocks_fail, parts_of_addresses_fail,
                                    changed_rows, partitions, found_by_the_index, two_keys_of_one_address, taken_for_the_key,
                                    postgres_fdw)
                          if f.__name__ in sys.argv or len(sys.argv) == 1])
    sys.exit(code)

#!/usr/bin/python3
"""ctid as a tid, where sql/row_addresses.sql cannot see it: every kind of key, other sessions, rows that change or are written
again, and PostgreSQL's postgres_fdw. Needs root: PostgreSQL runs as user postgres.     test_row_addresses.py [CASE...]"""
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
SELECT n, ctid <> '(0,0)', ctid IS DISTINCT FROM '(0,0)', ctid IS NOT DISTINCT FROM ctid::text::tid FROM t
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
SELECT n FROM t WHERE ctid || '!' = concat(ctid::text, '!') AND format('%s', ctid) = to_jsonb(ctid) #>> '{}'
SELECT n FROM t WHERE quote_literal(ctid) = quote_literal(ctid::text) AND tideq(ctid, ctid) AND shown(ctid) = ctid::text
SELECT n FROM (SELECT ctid, n FROM t) x WHERE row_to_json(x) ->> 'ctid' = ctid::text
SELECT json_agg(DISTINCT ctid ORDER BY ctid) ->> 0 = min(ctid)::text FROM t
SELECT count(*) < 9 FROM t, other WHERE t.ctid = other.ctid
SELECT t.n, t.ctid > '(0,0)', t.ctid = ANY ('{"(0,0)",NULL}') FROM other LEFT JOIN t ON false
CREATE VIEW v AS SELECT ctid::tid AS c, n FROM t; SELECT pg_typeof(c), t.n FROM v JOIN t ON t.ctid = c AND t.n = v.n
DROP VIEW v; CREATE TABLE held AS SELECT array_agg(ctid) AS c FROM t WHERE n > 0; SELECT n FROM t, held WHERE t.ctid = ANY (c)
DROP TABLE held; DELETE FROM t WHERE ctid = ANY (ARRAY(SELECT ctid FROM t ORDER BY n LIMIT 1)) RETURNING n
UPDATE t SET n = 5 WHERE ctid = (SELECT max(ctid) FROM t WHERE n = 2) RETURNING n
""".strip().splitlines()
# Both are about the row with the id 1 of the table `edited`.
READS_OF_ADDRESS = """
SELECT ctid FROM edited WHERE id = 1
SELECT min(ctid) FROM edited GROUP BY id ORDER BY id
SELECT first_value(ctid) OVER (ORDER BY id) FROM edited
SELECT ctid FROM edited WHERE id = 1 UNION SELECT ctid FROM edited WHERE id = 0
SELECT ctid::text FROM edited WHERE id = 1 FOR UPDATE
SELECT c FROM editor WHERE id = 1
WITH u AS (UPDATE edited SET n = 3 WHERE id = 1 RETURNING ctid) TABLE u
INSERT INTO edited VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = 1 RETURNING ctid
""".strip().splitlines()
USES_OF_ADDRESS = """
UPDATE edited SET n = 9 WHERE ctid = $1
UPDATE editor SET n = 9 WHERE c = $1
UPDATE edited SET n = CASE WHEN ctid::text = $1 THEN 9 END WHERE id = 1 RETURNING n, ctid = $1
DELETE FROM edited WHERE ctid IN (SELECT $1::tid)
DELETE FROM edited WHERE ctid <> $1
DELETE FROM edited WHERE array_position(ARRAY[$1]::tid[], ctid) IS NOT NULL
MERGE INTO edited USING (VALUES ($1::tid), ('(0,0)')) s (c) ON edited.ctid = c WHEN MATCHED THEN DELETE
SELECT count(*) FROM (SELECT FROM edited WHERE ctid IN ($1, '(0,0)') FOR UPDATE) k
SELECT count(*) FROM (SELECT ctid FROM edited EXCEPT SELECT $1::tid) k
SELECT id, ctid IS DISTINCT FROM $1, EXISTS (SELECT WHERE ctid = $1) FROM edited ORDER BY id
WITH u AS (UPDATE edited SET n = 5 RETURNING ctid) SELECT count(*) FROM edited WHERE ctid IN (TABLE u)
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


def every_kind_of_key(c):
    conn = c.connect()
    query(conn, "CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad')")
    for table, (key, values) in KEYS.items():
        query(conn, f"CREATE TABLE {table} (n int, {key})")
        given = query(conn, f"INSERT INTO {table} VALUES {', '.join(f'({n}, {v})' for n, v in enumerate(values))} RETURNING ctid")
        same(query(c.connect(), f"SELECT ctid FROM {table} ORDER BY n"), given)
        for n, (address,) in enumerate(given):
            expect(re.fullmatch(r"\(\d+,[1-9]\d*\)", address), address)
            for session in conn, c.connect(), conn:
                (written, newer), = query(session, f"UPDATE {table} SET n = n WHERE ctid = %s RETURNING n, ctid", given[n])
                same((written, query(conn, f"SELECT n FROM {table} WHERE ctid = %s", given[n])), (n, []))
                given[n] = (newer,)
        same(query(c.connect(), f"DELETE FROM {table} WHERE ctid IN (%s, %s, '(0,0)') AND n > 0 RETURNING n", given[0] + given[1]), [(1,)])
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
        for low in 0, 2 ** 31, 3 * 2 ** 30:
            sql = f"SELECT n FROM large WHERE ctid BETWEEN '({low},0)'::tid AND '(4294967295,0)'::tid"
            same((key, sql, len(query(conn, sql))), (key, sql, sum(low <= block for block, _ in addresses)))
        texts = [f"({block},{offset})" for block, offset in addresses]
        listed = "'{" + ",".join(f'"{text}"' for text in texts[::ROWS // 40 + 1]) + "}'::tid[]"
        query(conn, f"DROP TABLE IF EXISTS batch; CREATE TABLE batch AS SELECT unnest({listed}) AS c; ANALYZE batch")
        for test in ("IN (SELECT ctid FROM large LIMIT 40)", "= ANY (ARRAY(SELECT ctid FROM large LIMIT 40))",
                     "IN (SELECT ctid FROM large ORDER BY ctid LIMIT 40 FOR UPDATE SKIP LOCKED)", f"= ANY ({listed})",
                     "IN (SELECT ctid FROM large WHERE n BETWEEN 0 AND 351000)",
                     "IN (SELECT c FROM batch)", f"IN (SELECT unnest({listed}))", f"BETWEEN '{texts[1000]}' AND '{texts[1039]}'",
                     f"IN (SELECT ctid FROM large WHERE ctid > '{texts[70]}' ORDER BY ctid LIMIT 40)"):
            sql = f"DELETE FROM large WHERE ctid {test} RETURNING 1"
            query(conn, "BEGIN")
            same((key, test[:70], len(query(conn, sql))), (key, test[:70], 40))
            query(conn, "ROLLBACK")
            read = keys_read(conn, sql)
            expect(read <= (200 if "ORDER BY" not in test or not LARGE[key] else 400), f"{key}: {test[:70]} reads {read} rows")
        same(query(c.connect(), "SELECT count(*) FROM large WHERE ctid IN (SELECT c FROM batch)"), [(40,)])


def ranges_of_blocks_fail(c):
    conn = c.connect()
    query(conn, """CREATE TABLE far (k int8 PRIMARY KEY); INSERT INTO far SELECT 5000000 + g FROM generate_series(1, 9) g;
                   CREATE TABLE hashed (k text PRIMARY KEY); INSERT INTO hashed SELECT k FROM far""")
    for table in "far", "hashed":
        (own,), = query(conn, f"SELECT max(ctid) FROM {table}")
        for test in "::tid < '(2,0)'", "< ALL ('{\"(2,0)\"}')", "= '(0,1)'":
            refused(conn, f"SELECT count(*) FROM {table} WHERE ctid {test}", "0A000")
        refused(conn, f"SELECT count(*) FROM {table}, (VALUES ('{own}'::tid), (NULL)) v (c) WHERE ctid > c", "0A000")
        for test in "< '(2,0)'", "BETWEEN '(0,0)' AND '(2,1)'", "<= '(2,65535)'":
            refused(conn, f"SELECT count(*) FROM {table} WHERE ctid {test}", "0A000")
        for test in ">= '(2,0)'", "BETWEEN '(2,0)' AND '(4294967295,0)'", f"<= '{own}'":
            same(query(conn, f"SELECT count(*) FROM {table} WHERE ctid {test}"), [(9,)])
    query(conn, "INSERT INTO far VALUES (0), (-1)")
    same(query(conn, "SELECT count(*) FROM far WHERE ctid BETWEEN '(0,1)' AND '(4294967295,65535)'"), [(11,)])
    (last,), = query(conn, "SELECT ctid FROM far ORDER BY ctid LIMIT 1 OFFSET 8")
    for _ in range(20):  # A bound stands for every version of its row.
        query(conn, "UPDATE far SET k = k")
        same([query(conn, f"SELECT count(*) FROM far WHERE ctid {op} %s", [last])[0][0] for op in ("<", "<=", ">", ">=")], [8, 9, 2, 3])
    query(conn, "CREATE TABLE paged (k text PRIMARY KEY); INSERT INTO paged SELECT generate_series(1, 100)")
    addresses = [address for address, in query(conn, "SELECT ctid FROM paged ORDER BY k")]
    numbers = [[int(part) for part in address.strip("()").split(",")] for address in addresses]
    peak = next(i for i in range(1, 99) if numbers[i - 1] < numbers[i] > numbers[i + 1])
    address = addresses[peak]
    query(conn, f"SELECT ctid FROM paged ORDER BY ctid OFFSET {peak - 1} LIMIT 3")  # Its greatest tid is in its middle.
    refused(conn, f"SELECT FROM paged WHERE ctid > '{address}'", "0A000")
    page = [address for address, in query(conn, "SELECT ctid FROM paged ORDER BY ctid LIMIT 50")]
    same([len(query(conn, "SELECT k FROM paged WHERE ctid > %s", [bound])) for bound in page], list(range(99, 49, -1)))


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
    quiet = ["ctid::text::tid = ctid", "ctid::text <> ''", "left(md5(ctid::text), 1) <> ''", "(own::text::point)[0] = 1",
             "('(1,2)'::tid::text::point)[0] = 1"]
    for test in loud:
        refused(conn, f"SELECT count(*) FROM split WHERE {test}", "0A000")
    for test in quiet:
        same((test, query(conn, f"SELECT count(*) FROM split WHERE {test}")), (test, [(9,)]))
    same(query(conn, "SELECT object FROM sherd_refused_definitions()"), [("view blocks",)])


def changed_rows(c):
    """Each use of an address, before and after its row has changed, beside PostgreSQL."""
    def outcome(session, sql, address):
        with session.cursor() as cursor:
            try:
                cursor.execute("BEGIN")
                cursor.execute(sql.replace("$1", f"'{address}'"))
                return cursor.fetchall() if cursor.description else cursor.rowcount
            except psycopg2.Error as e:
                return e.pgcode
            finally:
                cursor.execute("ROLLBACK")

    def outcomes(connect):
        conn, other = connect(), connect()
        for key in "PRIMARY KEY (id)", "UNIQUE (id)", "PRIMARY KEY (id, part), UNIQUE (id)":
            query(conn, f"""DROP TABLE IF EXISTS edited CASCADE; CREATE TABLE edited (id int, n int, part text DEFAULT 'a', {key});
                            CREATE VIEW editor AS SELECT *, ctid AS c FROM edited; INSERT INTO edited VALUES (1, 0), (2, 0)""")
            for read in READS_OF_ADDRESS:
                address = query(conn, read)[0][0]
                for change in "SELECT", "UPDATE edited SET n = n WHERE id = 1":
                    query(other, change)
                    query(other, "SELECT ctid FROM edited")  # as another user of a pooled connection would
                    uses = USES_OF_ADDRESS if read == READS_OF_ADDRESS[0] else USES_OF_ADDRESS[:1]
                    yield from ((key, read, change, use, outcome(session, use, address)) for use in uses for session in (conn, other))
            (address,), = query(conn, READS_OF_ADDRESS[0])
            query(other, "UPDATE edited SET n = 7")
            yield key, query(conn, "SELECT n FROM edited WHERE ctid = currtid2('edited', %s)", [address])
        conn.close()
        other.close()

    with Postgres() as pg:
        def to_postgres():
            conn = psycopg2.connect(host="127.0.0.1", port=pg.port, user="sherd", dbname="sherd")
            conn.autocommit = True
            return conn
        wrong = [f"{got} instead of {wanted[-1]}" for got, wanted in zip(outcomes(c.connect), list(outcomes(to_postgres))) if got != wanted]
    expect(not wrong, "\n".join(wrong))


def changed_during_a_wait(c):
    """A row that is renewed while a write waits for it stays."""
    conn, other, watcher = c.connect(), c.connect(), c.connect()
    query(conn, "CREATE TABLE token (name text, expired bool); SET default_transaction_isolation = 'read committed'")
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
            await_that(lambda: query(watcher, "SELECT pg_blocking_pids(%s) <> '{}'", [conn.get_backend_pid()])[0][0], "the wait")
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
        same(query(conn, "DELETE FROM whole WHERE ctid = %s AND n > 0 RETURNING n", [address]), [(n,)])
    refused(conn, "SELECT ctid FROM keyless", "0A000")
    refused(conn, "CREATE VIEW of_whole AS SELECT ctid FROM whole", "0A000")


def found_by_the_index(c):
    conn = c.connect()
    for table, key in (("many_numbers", "(n)"), ("many_words", "(k)"), ("many_pairs", "(k, n)")):
        query(conn, f"CREATE TABLE {table} (k varchar, n int, PRIMARY KEY {key}); "
                    f"INSERT INTO {table} SELECT i, i FROM generate_series(1, 500) i")
        (one,), (other,) = query(conn, f"SELECT ctid FROM {table} WHERE n IN (7, 9)")
        same(rows_read(conn, f"SELECT * FROM {table} WHERE ctid = '{one}'"), 1)
        expect(rows_read(conn, f"SELECT * FROM {table} WHERE ctid IN ('{one}', '{other}', '(0,0)')") <= 2, table)


def equal_values(c):
    """Each write gives its row a new version, whatever its values are, and a second run of the write gives the same one."""
    conn = c.connect()
    query(conn, "CREATE TABLE same (k int PRIMARY KEY, n int); CREATE TABLE seen (c tid, x xid)")
    note = "INSERT INTO seen SELECT ctid, xmin FROM same"
    writes = ["INSERT INTO same VALUES (1, 0)", "UPDATE same SET n = 0", "UPDATE same SET n = n * random() * 0",
              "INSERT INTO same VALUES (1, 0) ON CONFLICT (k) DO UPDATE SET n = 0",
              "MERGE INTO same USING (SELECT) s ON true WHEN MATCHED THEN UPDATE SET n = 0"]
    writes += [*writes[1:], "DELETE FROM same; " + writes[0], "TRUNCATE same; " + writes[0]]
    steps = "; ".join(f"{write}; {note}" for write in writes) + "; DELETE FROM same"
    for sql in *steps.split("; "), steps, f"DO $$ BEGIN {steps}; END $$", writes[0]:
        query(conn, sql)
    for new_type in "int8", "int4", "int8":
        query(conn, f"ALTER TABLE same ALTER n TYPE {new_type} USING n + 0; {note}")
        for sql in "ALTER TABLE same ADD gone int", "UPDATE same SET gone = 1", "ALTER TABLE same DROP gone", "VACUUM FULL same", note:
            query(conn, sql)
    count = 3 * len(writes) + 6
    same(query(conn, "SELECT count(*), count(DISTINCT c), count(DISTINCT x::text) FROM seen"), [(count,) * 3])

    other = c.connect()
    query(conn, "CREATE TABLE skewed (k int PRIMARY KEY, n int); INSERT INTO skewed VALUES (1, 0)")
    query(conn, "BEGIN; SELECT count(*) FROM skewed WHERE n >= 0")
    written = query(conn, "INSERT INTO same VALUES (2, 0) RETURNING ctid, xmin")
    query(other, "UPDATE skewed SET n = 1")
    query(conn, "COMMIT")
    same(query(other, "SELECT ctid, xmin FROM same WHERE k = 2"), written)
    refused(c.connect(), f"SELECT * FROM same WHERE ctid > '{written[0][0]}'", "55000")


def hidden_columns(c):
    """An address depends on all columns of its row."""
    conn = c.connect()
    query(conn, """CREATE TABLE secrets (k int PRIMARY KEY, pin int); INSERT INTO secrets VALUES (1, 1234); CREATE ROLE guesser;
                   CREATE VIEW partly AS SELECT k, ctid AS c FROM secrets WHERE pin > 0;
                   GRANT SELECT (k) ON secrets TO guesser; GRANT SELECT ON partly TO guesser; SET ROLE guesser""")
    same(query(conn, "SELECT k FROM partly"), [(1,)])
    for sql in "SELECT ctid FROM secrets", "SELECT c FROM partly", "SELECT k FROM partly WHERE c = '(0,0)'":
        refused(conn, sql, "42501")


def definitions(c):
    """A definition has the addresses that a query has, also when it is created again from its printed text."""
    conn = c.connect()
    query(conn, """CREATE TABLE defined (k int PRIMARY KEY, n int); INSERT INTO defined VALUES (1, 0), (2, 0);
                   CREATE VIEW firsts AS SELECT d.ctid, d.ctid::text AS t FROM defined d
                       WHERE NOT EXISTS (SELECT FROM defined e WHERE e.n = d.n AND e.ctid <> d.ctid AND e.k < d.k) ORDER BY d.k;
                   CREATE MATERIALIZED VIEW kept_firsts AS SELECT ctid AS c, ctid::text AS t FROM defined WHERE k = 1;
                   CREATE FUNCTION first_at(a tid) RETURNS text BEGIN ATOMIC SELECT ctid::text FROM defined WHERE ctid = a; END""")
    for sql in ("SELECT k FROM defined ORDER BY ctid", "SELECT k FROM defined WHERE ctid IN (SELECT min(ctid) FROM defined GROUP BY n)",
                "SELECT DISTINCT ON (n) k FROM defined ORDER BY n, ctid DESC", "SELECT array_agg(k ORDER BY ctid) FROM defined",
                "SELECT row_number() OVER (ORDER BY c) FROM (SELECT ctid c FROM defined) d", "SELECT greatest(ctid, ctid) FROM defined",
                "SELECT d.k FROM defined d, defined e WHERE d.ctid < e.ctid", "SELECT ctid c FROM defined UNION SELECT NULL ORDER BY 1",
                "SELECT k FROM defined WHERE ctid <= ALL (SELECT ctid FROM defined)", "SELECT max(ARRAY[ctid]) FROM defined"):
        query(conn, sql)  # It sorts by the key, but a definition would sort by the hash.
        refused(conn, f"CREATE VIEW in_order AS {sql}", "0A000")
        refused(conn, f"CREATE PROCEDURE sorted() BEGIN ATOMIC {sql}; END", "0A000")
    refused(conn, "SELECT t FROM firsts ORDER BY ctid", "0A000")
    (address,), = query(conn, "SELECT ctid FROM defined WHERE k = 1")
    for _ in range(2):
        same(query(conn, "SELECT *, first_at(c) FROM firsts, kept_firsts"), [(address,) * 5])
        (view, function), = query(conn, "SELECT pg_get_viewdef('firsts'), pg_get_functiondef('first_at'::regproc)")
        query(conn, f"CREATE OR REPLACE VIEW firsts AS {view} {function}")
    refused(conn, "SELECT FROM firsts WHERE ctid BETWEEN '(0,0)' AND '(1000,0)'", "0A000")
    refused(conn, "SELECT FROM defined WHERE ctid > (SELECT max(ctid) FROM firsts)", "0A000")


ORDERS = """SELECT k FROM v ORDER BY c
SELECT DISTINCT c FROM v ORDER BY 1 DESC LIMIT 1
SELECT DISTINCT ON (c) k FROM v ORDER BY c, k
SELECT c, count(*) FROM v GROUP BY 1 HAVING c IS NOT NULL ORDER BY 1
SELECT c FROM v UNION SELECT NULL ORDER BY 1
SELECT k FROM v ORDER BY v
SELECT k FROM (SELECT ARRAY[ROW(ROW(c))] AS deep, k FROM v) x ORDER BY deep
SELECT min(c), max(ARRAY[c]) FROM v
SELECT max(c) OVER () FROM v
SELECT rank() OVER (ORDER BY c) FROM v
SELECT array_agg(k ORDER BY c) FILTER (WHERE k > 0) FROM v
SELECT array_agg(DISTINCT c ORDER BY c) FROM v
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY c) FROM v
SELECT least(c, c) FROM v
SELECT count(*) FROM v WHERE c BETWEEN '(0,0)' AND '(1000,0)'
SELECT count(*) FROM v WHERE '(1000,0)' > c
SELECT count(*) FROM v WHERE '(0,2)' < ANY (ARRAY[c])
SELECT count(*) FROM v WHERE c <= ALL (SELECT c FROM v)
SELECT count(*) FROM v a, v b WHERE (a.c, a.k) < (b.c, b.k)
SELECT count(*) FROM v a, v b WHERE a < b
SELECT count(*) FROM v a, v b WHERE tidlt(a.c, b.c)
SELECT width_bucket(c, ARRAY[c]) FROM v
SELECT latest(c) FROM v
SELECT array_agg(DISTINCT c) FROM v
SELECT sum(bttidcmp(a.c, b.c)) FROM v a, v b"""


def addresses_have_no_order(c):
    """However a ctid has become a value. Other tids sort, and addresses can still be grouped and joined."""
    conn = c.connect()
    query(conn, """CREATE TABLE source (k int PRIMARY KEY); INSERT INTO source VALUES (1), (2), (3);
                   CREATE TABLE saved AS SELECT ctid AS c, k FROM source; CREATE INDEX ON saved (c);
                   CREATE TABLE own AS SELECT format('(0,%s)', k)::tid AS c, k FROM source;
                   CREATE INDEX ON own (greatest(c, '(0,2)')) WHERE ARRAY[ROW(k)] > ARRAY[ROW(1)]; REINDEX TABLE own;
                   CREATE AGGREGATE latest(tid) (sfunc = tidlarger, stype = tid);
                   CREATE FUNCTION address(n int) RETURNS tid BEGIN ATOMIC SELECT ctid FROM source WHERE k = n; END""")
    for rows in "TABLE saved", "SELECT address(k) c, k FROM source", "SELECT ctid::text::tid c, k FROM source", "TABLE own":
        for sql in ORDERS.splitlines():
            if "own" in rows:
                query(conn, f"WITH v AS ({rows}) {sql}")
            else:
                refused(conn, f"WITH v AS ({rows}) {sql}", "0A000")
        same(query(conn, f"WITH v AS ({rows}) SELECT count(DISTINCT c) FROM v JOIN (SELECT c FROM v GROUP BY c) x USING (c)"), [(3,)])
    refused(conn, "SELECT k FROM (SELECT ctid, k FROM source) x ORDER BY x", "0A000")
    refused(conn, "SELECT tidlt(a.ctid, b.ctid) FROM source a, source b", "0A000")
    same(query(conn, "SELECT k FROM own ORDER BY own DESC"), [(3,), (2,), (1,)])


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
                                    changed_rows, changed_during_a_wait, partitions, found_by_the_index, equal_values,
                                    hidden_columns, definitions, addresses_have_no_order, postgres_fdw)
                          if f.__name__ in sys.argv or len(sys.argv) == 1])
    sys.exit(code)

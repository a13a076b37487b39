#!/usr/bin/python3
"""The functions of PostgreSQL 18, users' functions with the names of newer built-in ones, and SQL/JSON in dumps and in shards.
queries/17/ compares the functions of 16 and 17, and SQL/JSON, with PostgreSQL 17."""
import subprocess
import sys

from cluster import Cluster
from postgres import Postgres, expect_as_postgres, programs
from server import expect, run_cases
from queries.test_queries_beside_pg import QUERIES, answer
from wire import Wire

OF_18 = """
SELECT array_sort(a), array_sort(a, true), array_sort(a, false, true), array_sort(a, true, false), array_reverse(a) FROM (VALUES \
    ('{3,NULL,1,2,10,1,7}'::int[]), ('{}'), ('[5:7]={2,1,3}'), ('{{2,1},{1,NULL},{1,5}}'), (NULL)) c (a)
SELECT array_sort('{b,A,a,B}'::text[]), array_sort('{b,A,a,B}'::text[] COLLATE "en-x-icu", descending => true)
SELECT array_sort(ARRAY[ROW(2, 'a'), ROW(1, 'b')]), array_sort(ARRAY['(1,2)'::point])
SELECT array_sort(ARRAY['(1,2)', '(0,0)']::point[])
SELECT crc32(b), crc32c(b), reverse(b) FROM (VALUES (''::bytea), ('123456789'), ('\\x00ff80')) c (b)
SELECT min(b), max(b), reverse('abc') FROM (VALUES ('\\x01'::bytea), ('\\xff'), (NULL)) c (b)
SELECT min(r), max(r) FROM (VALUES (ROW(1, 2)), (ROW(1, 1)), (ROW(0, NULL::int))) c (r)
SELECT json_strip_nulls(j::json, b), jsonb_strip_nulls(j::jsonb, strip_in_arrays => b) FROM (VALUES (true), (false)) v (b), (VALUES \
    ('[null, 1, null, {"a": null, "b": [null]}, null]'), ('null')) c (j)
SELECT round(gamma(x)::numeric, 9), round(lgamma(x)::numeric, 9) FROM unnest('{0.5,6,-1.5,Infinity,NaN}'::float8[]) x
SELECT gamma(0)
SELECT gamma(200)
SELECT gamma(-1000.5)
SELECT gamma('-Infinity')
SELECT lgamma(-1)
SELECT uuid_extract_version(uuidv4()), uuid_extract_version(uuidv7()), uuid_extract_timestamp('017F22E2-79B0-7CC3-98C4-DC0C0C07398F')
SELECT abs(extract(epoch FROM uuid_extract_timestamp(uuidv7(shift => '-10 years')) + '10 years' - now())) < 3 * 86400
SELECT count(*), bool_and(u > before) FROM (SELECT u, lag(u) OVER () before FROM (SELECT uuidv7() u FROM generate_series(1, 5000)) s) s
""".strip().splitlines()
OWN = """
CREATE TABLE early (id int PRIMARY KEY, u uuid DEFAULT uuidv7());
CREATE VIEW early_view AS SELECT to_bin(5) AS b;
CREATE FUNCTION uuidv7() RETURNS uuid LANGUAGE sql RETURN '00000000-0000-0000-0000-000000000007'::uuid;
CREATE FUNCTION to_bin(bigint) RETURNS text LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN RETURN 'own ' || $1; END $$;
CREATE FUNCTION erf(float8) RETURNS float8 LANGUAGE sql RETURN 42;
CREATE OPERATOR @# (RIGHTARG = float8, FUNCTION = erf);
CREATE AGGREGATE any_value(int) (SFUNC = int4pl, STYPE = int);
CREATE TABLE late (id int PRIMARY KEY, u uuid DEFAULT uuidv7());
CREATE VIEW late_view AS SELECT to_bin(5) AS b, any_value(i) FROM generate_series(1, 3) i;
CREATE FUNCTION in_sql() RETURNS text LANGUAGE sql AS 'SELECT to_bin(5)';
CREATE FUNCTION in_plpgsql() RETURNS uuid LANGUAGE plpgsql AS 'BEGIN RETURN uuidv7(); END'"""
SEVEN = "00000000-0000-0000-0000-000000000007"


def same(have, want):
    expect(have == want, f"{have}\nnot {want}")


def functions_of_18(c):
    w = Wire(c.port)
    with Postgres(major=18) as pg:
        theirs = Wire(pg.port)
        for line in OF_18:
            expect_as_postgres(answer(w.query(line), False), answer(theirs.query(line), False), line)
        words = "'ÀΣςſİıẞßǅ Ꭰꭰ ſKµ'"
        expect_as_postgres(w.rows(f"SELECT casefold({words})"), theirs.rows(f"SELECT casefold({words} COLLATE pg_c_utf8)"))
        for collation in "C", "en-x-icu", "tr-x-icu":
            sql = f"SELECT casefold('AI' || {words} COLLATE \"{collation}\")"
            expect_as_postgres(w.rows(sql), theirs.rows(sql))
    same(answer(w.query("SELECT uuidv7('-100 years')"), False)[0][0][0], "22008")


def own_functions_win(port, database):
    for version in (15, 17):
        w = Wire(port, database=database, settings={"sherd.postgres_version": version})
        same(w.rows("SELECT uuidv7(), to_bin(5), in_sql(), in_plpgsql(), @# 1, any_value(2), any_value('x'::text) "
                    "FROM (VALUES (1), (2)) v"),
             [(SEVEN, "own 5", "own 5", SEVEN, "42", "4", "x")])
        same(w.rows("SELECT pg_catalog.to_bin(5), uuid_extract_version(uuidv7('1 day')), 'to_bin'::regproc"), [("101", "7", "to_bin")])
        same(w.rows("SELECT 'reverse'::regproc, 'to_oct(int)'::regprocedure, 'erf(float8)'::regprocedure::oid > 16000"),
             [("reverse", "to_oct(integer)", "t")])
        same(w.rows("SELECT * FROM early_view, late_view"), [("101", "own 5", "6")])
        same(w.rows(f"INSERT INTO late VALUES ({version}) RETURNING u"), [(SEVEN,)])
        same(w.rows(f"INSERT INTO early VALUES ({version}) RETURNING uuid_extract_version(u)"), [("7",)])
        same(w.rows("SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef ORDER BY adrelid::regclass::text"),
             [("pg_catalog.uuidv7()",), ("uuidv7()",)])
        same(w.rows("SELECT proname, count(*) FROM pg_proc WHERE proname IN ('uuidv7', 'erf') GROUP BY 1 ORDER BY 1"),
             [("erf", "1" if version == 15 else "2"), ("uuidv7", "1")])


def tool(name, port, database, *options, text=None):
    return subprocess.run([f"{programs(17)}/{name}", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", *options, "-d",
                           f"dbname={database} options='-c sherd.postgres_version=17'"],
                          input=text, stdout=subprocess.PIPE, text=True, check=True).stdout


def copy_by_dump(c, source, target):
    """Both databases must then give the same dump."""
    Wire(c.port).rows(f"CREATE DATABASE {target}")
    dump = tool("pg_dump", c.port, source, "--schema-only", "--restrict-key=same")
    tool("psql", c.port, target, "-X", "-q", "-v", "ON_ERROR_STOP=1", text=dump)
    same(tool("pg_dump", c.port, target, "--schema-only", "--restrict-key=same"), dump)
    return dump


def namesakes(c):
    Wire(c.port).rows("CREATE DATABASE own")
    w = Wire(c.port, database="own", timeout=120)
    w.rows(OWN)
    w.rows(f"BACKUP DATABASE own TO 'file://{c.dir}/own'")
    w.rows(f"RESTORE DATABASE own AS restored FROM 'file://{c.dir}/own'")
    copy_by_dump(c, "own", "dumped")
    for database in ("own", "restored", "dumped"):
        own_functions_win(c.port, database)
    w.rows("DROP FUNCTION to_bin CASCADE")
    same(w.rows("SELECT to_bin(5), in_sql()"), [("101", "101")])


def definitions_survive_a_dump(c):
    Wire(c.port).rows("CREATE DATABASE definitions")
    w = Wire(c.port, database="definitions")
    for line in (QUERIES / "17" / "sql_json_definitions.sql").read_text().splitlines():
        if line.upper().startswith("CREATE") and not line.startswith("CREATE INDEX ON"):
            w.rows(line)
    expect("NESTED PATH" in copy_by_dump(c, "definitions", "definitions_again"), "the dump has no JSON_TABLE")


def shards_and_indexes(c):
    w = Wire(c.port)
    w.rows("CREATE TABLE doc (id int PRIMARY KEY, j jsonb) WITH (sharding = 'hash', shards = 2)")
    w.rows("INSERT INTO doc SELECT i, JSON_OBJECT('n': i, 'k': i % 3 RETURNING jsonb) FROM generate_series(1, 300) i")
    w.rows("CREATE INDEX doc_n ON doc (JSON_VALUE(j, '$.n' RETURNING int))")
    for n in (7, 8):  # the second one has the shape of the first
        sql = f"SELECT id FROM doc WHERE JSON_VALUE(j, '$.n' RETURNING int) = {n}"
        same(w.rows(sql), [(str(n),)])
        expect("doc_n" in str(w.rows(f"EXPLAIN {sql}")), "the index is not used")
    sql = "SELECT count(*), any_value(j -> 'k') FROM doc WHERE JSON_EXISTS(j, '$.k ? (@ == $k)' PASSING 1 AS k) AND j IS JSON OBJECT"
    same(w.rows(sql), [("100", "1")])
    plan = str(w.rows(f"EXPLAIN {sql}"))
    expect("Shard Filter: (JSON_EXISTS(j, " in plan, f"the shards do not filter: {plan}")
    w.rows("CREATE INDEX doc_day ON doc (JSON_VALUE(j, '$.day' RETURNING date))")
    w.rows("""UPDATE doc SET j = j || '{"day": "2024-02-01"}' WHERE id = 5""")
    sql = "SELECT id FROM doc WHERE JSON_VALUE(j, '$.day' RETURNING date) = '2024-02-01'"
    same(w.rows(sql), [("5",)])
    expect("doc_day" in str(w.rows(f"EXPLAIN {sql}")), "the index on the date is not used")
    for day in ("01/02/2024", "13/02/2024", "today"):
        same(answer(w.query(f"INSERT INTO doc VALUES (0, JSON_OBJECT('day': '{day}' RETURNING jsonb))"), False)[0][0][0], "0A000")
    pairs = ", ".join(f"'k{i}': id" for i in range(60))
    same(w.rows(f"SELECT count(*) FROM doc WHERE JSON_OBJECT({pairs} RETURNING jsonb) ->> 'k59' = '1'"), [("1",)])
    same(w.rows("SELECT * FROM sherd_check('doc')"), [])


def main():
    with Cluster(1) as c:
        return run_cases([(case.__name__.replace("_", " "), lambda case=case: case(c))
                          for case in (functions_of_18, namesakes, definitions_survive_a_dump, shards_and_indexes)])


if __name__ == "__main__":
    sys.exit(main())

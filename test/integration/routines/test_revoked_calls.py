#!/usr/bin/python3
"""A role cannot evaluate what it has no privilege for, wherever the expression stands, and may do all else that PostgreSQL allows.

The matrix is: a place for an expression and the statements that reach it (PLACES) x what the expression uses (USES) x who runs the
statement (ROLES). `owner` makes the objects and then loses the privilege, `other` never has it, and `sherd` is a superuser.

usage: test_revoked_calls.py [--long] [PLACE_OR_USE...]     (without --long, each place gets one use)
"""
import io
import itertools
import re
import sys

import psycopg2
from cluster import Cluster, query
from postgres import Postgres, report_difference
from server import expect

ROLES = ("owner", "other", "sherd")
SETUP = """
    CREATE ROLE owner; CREATE ROLE other; CREATE ROLE trusted; CREATE SEQUENCE seq; GRANT ALL ON seq TO trusted;
    CREATE FUNCTION secret(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
    CREATE FUNCTION wrapper(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 # 0';
    CREATE OPERATOR !!! (RIGHTARG = int, FUNCTION = secret); CREATE DOMAIN checked int CHECK (abs(VALUE) IS DISTINCT FROM 99);
    ALTER DEFAULT PRIVILEGES FOR ROLE owner GRANT ALL ON TABLES TO other"""
FUNCTIONS = ("abs(int), int4xor(int, int), float4(int), int2eq(int2, int2), secret(int), bit_or(int),"
             "jsonb_extract_path, int2lt, initcap, texticlike")
# Each is an integer expression of the integer @.
USES = {
    "function": "abs(@)", "operator": "(@ # 0)", "cast": "(@::float4::int)", "user_function": "secret(@)",
    "operator_by_name": "int4xor(@, 0)", "constant": "(@ * (1 # 0))", "user_operator": "(!!! @)", "wrapper": "wrapper(@)",
    "in": "((@::int2 IN ('1', '2'))::int)", "any": "((@::int2 = ANY ('{1,2}'))::int)",
    "distinct": "((@::int2 IS DISTINCT FROM '7')::int)", "domain": "(@::checked::int)",
    "dead_branch": "(CASE WHEN false THEN @ # 0 ELSE @ END)", "sequence": "(@ + 0 * nextval('seq')::int)",
    "aggregate": "(SELECT bit_or(n) FROM (VALUES (@)) v (n))", "array_cast": "((ARRAY[@]::int[]::float4[])[1]::int)",
}
TABLE = "CREATE TABLE t (id int PRIMARY KEY, a int, b int, v varchar(5)); INSERT INTO t VALUES (1, 1, 1);"
WRITES = ["SELECT * FROM t WHERE a = 1", "INSERT INTO t (id, a) VALUES (2, 2)", "COPY t (id, a) FROM STDIN", "UPDATE t SET a = 2",
          "UPDATE t SET b = 2", "DELETE FROM t", "TRUNCATE t", "ANALYZE t",
          "MERGE INTO t USING (VALUES (2)) s (n) ON id = n WHEN NOT MATCHED THEN INSERT (id, a) VALUES (n, n)"]
CHANGES = ["ALTER TABLE t ADD r float8 DEFAULT random()", "ALTER TABLE t ALTER b TYPE bigint", "ALTER TABLE t ALTER v TYPE text",
           "ALTER TABLE t DROP CONSTRAINT t_pkey", "ALTER TABLE t RENAME a TO z", "ALTER TABLE t DROP b", "CREATE INDEX ON t (b)",
           "CREATE TABLE u (LIKE t INCLUDING ALL)", "REINDEX TABLE t", "VACUUM FULL t", "DROP TABLE t"]
PARENT = "CREATE TABLE p (LIKE t) PARTITION BY RANGE"
# The definition and its statements. <x> is the expression over x.
PLACES = {
    "query": (TABLE, ["SELECT <a> FROM t", "SELECT <1>", "SELECT FROM t WHERE <a> > 0", "SELECT FROM t ORDER BY <a>", "TABLE t LIMIT <1>",
                      "SELECT sum(<a>) OVER () FROM t", "UPDATE t SET b = <a>", "DELETE FROM t RETURNING <a>", "EXECUTE prepared(<1>)",
                      "COPY t (id, a) FROM STDIN WHERE <a> > 0", "CREATE TABLE u AS SELECT <a> FROM t",
                      "DO $$DECLARE x int := 1; BEGIN x := <x>; END$$"]),
    "new_values": (TABLE, ["ALTER TABLE t ADD c int DEFAULT <1>", "ALTER TABLE t ADD c int DEFAULT <(random()::int)>",
                           "ALTER TABLE t ADD c int GENERATED ALWAYS AS (<a>) STORED", "ALTER TABLE t ALTER b TYPE int USING <a>",
                           "ALTER TABLE t ADD CHECK (<a> > 0)", "CREATE INDEX ON t ((<a>))", "CREATE INDEX ON t (b) WHERE <a> > 0",
                           "CREATE INDEX ON t ((<a>)) WHERE b > 5", "ALTER TABLE t ADD EXCLUDE ((<a>) WITH =)",
                           f"{PARENT} (a); CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (<1>) TO (9)",
                           "CREATE INDEX CONCURRENTLY ON t ((<a>))"]),
    "definitions": (TABLE, ["CREATE TABLE u (a int DEFAULT <1> CHECK (<a> > 0))", "CREATE VIEW u AS SELECT <a> FROM t",
                            "CREATE TABLE u (a int, g int GENERATED ALWAYS AS (<a>) STORED)", f"{PARENT} ((<a>))",
                            "CREATE TABLE u (a int); CREATE INDEX ON u ((<a>))", "ALTER TABLE t ADD CHECK (<a> > 0) NOT VALID",
                            "CREATE POLICY p ON t USING (<a> > 0)", "CREATE DOMAIN d int DEFAULT <1> CHECK (<VALUE> > 0)",
                            "CREATE FUNCTION f(a int DEFAULT <1>) RETURNS int RETURN <a>", "CREATE STATISTICS x ON (<a>) FROM t"]),
    "default": (TABLE + "ALTER TABLE t ALTER b SET DEFAULT <1>", WRITES + CHANGES),
    "index": (TABLE + "CREATE INDEX ON t ((<a>))", [*WRITES, *CHANGES, "REINDEX TABLE CONCURRENTLY t"]),
    "check": (TABLE + "ALTER TABLE t ADD CONSTRAINT k CHECK (<a> > 0) NOT VALID",
              ["ALTER TABLE t VALIDATE CONSTRAINT k", *WRITES, *CHANGES]),
    "generated": (TABLE + "ALTER TABLE t ADD g int GENERATED ALWAYS AS (<a>) STORED",
                  ["ALTER TABLE t ALTER g SET EXPRESSION AS (<b>)", *WRITES, *CHANGES]),
    "predicate": (TABLE + "CREATE INDEX ON t (id) WHERE <a> > 0", WRITES + CHANGES),
    "statistics": (TABLE + "CREATE STATISTICS x ON (<a>) FROM t", WRITES),
    "domain_check": ("CREATE DOMAIN d int CHECK (<VALUE> > 0);" + TABLE.replace("a int", "a d") + "CREATE TYPE pair AS (x d)",
                     [*WRITES, "SELECT b::d FROM t", "SELECT '(1)'::pair", "SELECT '{1}'::d[]", "ALTER TABLE t ADD c d DEFAULT 1",
                      "ALTER TABLE t ALTER b TYPE d", "ALTER DOMAIN d ADD CHECK (<VALUE> > -1)", "DO 'DECLARE x d := 1; BEGIN END'"]),
    "partition_key": ("CREATE TABLE t (id int, a int, b int) PARTITION BY RANGE ((<a>)); CREATE TABLE t0 PARTITION OF t DEFAULT;"
                      "CREATE TABLE t9 PARTITION OF t FOR VALUES FROM (9) TO (10); INSERT INTO t VALUES (1, 1, 1)",
                      [*WRITES, "CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (5) TO (9)", "ALTER TABLE t DETACH PARTITION t0"]),
    "attached_key": (TABLE + PARENT + " ((<a>))", ["ALTER TABLE p ATTACH PARTITION t FOR VALUES FROM (0) TO (9)"]),
    "attached_index": (TABLE + PARENT + " (id); CREATE INDEX ON p ((<a>))", ["ALTER TABLE p ATTACH PARTITION t DEFAULT"]),
    "policy": (TABLE + "CREATE POLICY p ON t USING (<a> > 0); ALTER TABLE t ENABLE ROW LEVEL SECURITY", WRITES),
    "trigger": (TABLE + "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';"
                "CREATE TRIGGER g AFTER INSERT OR UPDATE OF a ON t FOR EACH ROW WHEN (<NEW.a> > 0) EXECUTE FUNCTION f()", WRITES),
    "truncate_trigger": (TABLE + "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
                         "CREATE TRIGGER g AFTER TRUNCATE ON t WHEN (<1> > 0) EXECUTE FUNCTION f()", ["TRUNCATE t"]),
    "view": (TABLE + "CREATE VIEW w AS SELECT id, <a> AS x FROM t; CREATE MATERIALIZED VIEW m AS TABLE w",
             ["TABLE w", "TABLE m", "LOCK w", "REFRESH MATERIALIZED VIEW m", "SELECT pg_get_viewdef('w')"]),
    "routine": ("CREATE FUNCTION f(a int) RETURNS int RETURN <a>; CREATE FUNCTION g(a int DEFAULT <1>) RETURNS int RETURN a;"
                "CREATE FUNCTION h(a int) RETURNS int SECURITY DEFINER RETURN <a>; CREATE PROCEDURE p(int) LANGUAGE sql AS 'SELECT'",
                ["SELECT f(1)", "SELECT g()", "SELECT g(1)", "SELECT h(1)", "CALL p(<1>)"]),
    "foreign_key": (TABLE + "INSERT INTO t VALUES (2), (3); CREATE TABLE c (x int DEFAULT <1> REFERENCES t ON DELETE SET DEFAULT,"
                    "y int REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE CHECK (<y> > -1)); INSERT INTO c VALUES (2, 3)",
                    ["DELETE FROM t WHERE id = 2", "UPDATE t SET id = 4 WHERE id = 3"]),
    "cascade": (TABLE + "CREATE TABLE c (y int REFERENCES t ON DELETE CASCADE CHECK (<y> > 0)); INSERT INTO c VALUES (1)",
                ["DELETE FROM t"]),
    "syntax": ("CREATE TABLE t (id int2 PRIMARY KEY, a int, j jsonb); INSERT INTO t VALUES (1, 1, '{}');"
               "CREATE TYPE mood AS ENUM ('ok'); REVOKE USAGE ON TYPE mood FROM PUBLIC;"
               "CREATE OPERATOR === (LEFTARG = int2, RIGHTARG = int2, FUNCTION = int2eq)",
               ["SELECT (a).abs FROM t", "SELECT (1).abs", "SELECT j['a'] FROM t", "SELECT j[<a>] FROM t", "SELECT j #> '{a}' FROM t",
                "CREATE INDEX ON t ((j['a']))", "SELECT (id, id) < (id, id) FROM t", "SELECT a # NULL FROM t",
                "DELETE FROM t WHERE ctid = '(3000000000,999)'",
                "DECLARE c CURSOR FOR TABLE t FOR UPDATE; FETCH c; DELETE FROM t WHERE CURRENT OF c",
                "WITH w AS (SELECT <a> FROM t) SELECT", "WITH w AS (UPDATE t SET a = <a>) SELECT", "SELECT EXISTS (SELECT a # 0 FROM t)",
                """ALTER TABLE t ADD c bool DEFAULT ('A' ILIKE 'a' COLLATE "C")""",
                "SELECT id === ANY (ARRAY[id]) FROM t", 'ALTER TABLE t ALTER j TYPE text USING initcap(j::text COLLATE "C")',
                "CREATE TABLE u (a int); CREATE INDEX ON u (a) WHERE a = secret(1)", f"{PARENT} ((a + secret(1)))",
                "CREATE TABLE u AS SELECT 'ok'::mood", "CREATE VIEW u AS SELECT '{ok}'::mood[]",
                "ALTER TABLE t ADD c bool DEFAULT has_sequence_privilege('seq', 'usage') CHECK (c = (user = 'sherd'))"]),
    "key_body": (TABLE + "CREATE FUNCTION f(a int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN a # 0; END';"
                 "CREATE INDEX ON t (f(a), wrapper(a))", [*WRITES[1:6], "REINDEX TABLE t"]),
    "key_by_trigger": (TABLE + "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.a := 7; RETURN NEW; END';"
                       "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f(); CREATE INDEX ON t (wrapper(a))",
                       ["UPDATE t SET b = 2"]),
    "unread": (TABLE, [f"{reader} {column} FROM {source} s" for column in ("id", "x") for reader, source in [
        ("WITH w AS (SELECT id, a # 0 AS x FROM t), u AS (TABLE w) SELECT", "u"),
        ("WITH w AS MATERIALIZED (SELECT id, a # 0 AS x FROM t) SELECT", "w"),
        ("SELECT", "(SELECT id, a # 0 AS x FROM t UNION ALL SELECT 1, 2)"),
        ("SELECT", "(SELECT id, sum(a # 0) AS x FROM t GROUP BY 1)"),
        ("SELECT", "(SELECT count(*) AS id, a # 0 AS x FROM t GROUP BY 2)"),
        ("SELECT", "(SELECT rank() OVER () AS id, a # 0 AS x FROM t)"),
        ("SELECT", "(SELECT id, sum(a # 0) OVER (ORDER BY b) AS x FROM t)"),
        ("SELECT", "(SELECT id, rank() OVER (ORDER BY a # 0) AS x FROM t)"),
        ("SELECT", "(SELECT id, sum(random() + (a # 0)) OVER () AS x FROM t)"),
        ("SELECT", "(SELECT sum(n) OVER () AS id, n + 1 AS x FROM (SELECT a # 0 AS n FROM t) i)"),
        ("SELECT", "(SELECT 1 AS id, (SELECT a # 0 FROM t) AS x)"),
        ("WITH w AS (SELECT FROM t WHERE secret(a) > 0) SELECT", "(SELECT (SELECT 1 FROM w) AS id, (SELECT 2 FROM w) AS x)"),
    ]]),
}
# Patterns of "place use role: statement" that PostgreSQL refuses, and that need no privilege here because they make no new call.
NOT_EVALUATED = re.compile("|".join([
    r".*: (ANALYZE|VACUUM FULL) t",
    r"predicate .*: (TRUNCATE|CREATE TABLE) .*",  # The index has no rows.
    r"definitions constant .*: CREATE TABLE .* STORED\)|new_values constant sherd: .* WHERE b > 5",  # A forbidden call is not folded.
    r"(index|predicate) domain .*: (REINDEX|ALTER TABLE) .*",  # A rebuild does not check the domains of stored keys.
]))
# The reverse: calls that PostgreSQL does not make, or makes as another role.
STRICTER = re.compile("|".join([
    r"(generated|domain_check) (user_\w+|wrapper|sequence) .*: UPDATE t SET b = 2",  # All of the row is computed and checked again.
]))
# Here PostgreSQL keeps a folded constant for the session, so its answer depends on who came first.
CACHED = {(place, "constant") for place in ("index", "predicate", "statistics", "domain_check", "partition_key")}


class Side:
    def __init__(self, port):
        self.conn = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd")
        self.conn.autocommit = True
        query(self.conn, SETUP)
        query(self.conn, "SET search_path = s, public; PREPARE prepared(int) AS SELECT $1")

    def outcome(self, sql):
        try:
            with self.conn.cursor() as cur:
                if sql.startswith("COPY"):
                    cur.copy_expert(sql, io.StringIO("2\t2\n"))
                else:
                    cur.execute(sql)
        except psycopg2.Error as e:
            expect(e.pgcode is not None, f"{sql}: {e}")
            return e.pgcode
        return "ok"

    def define(self, sql):
        query(self.conn, "DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; GRANT ALL ON SCHEMA s TO PUBLIC; GRANT trusted TO owner")
        result = self.outcome(f"SET LOCAL ROLE owner; {sql}")
        query(self.conn, "REVOKE trusted FROM owner")
        return result

    def attempt(self, role, sql):
        is_alone = re.search("VACUUM|CONCURRENTLY", sql)
        query(self.conn, f"SET ROLE {role}" if is_alone else f"BEGIN; SET LOCAL ROLE {role}")
        result = self.outcome(sql)
        query(self.conn, "RESET ROLE" if is_alone else "ROLLBACK")
        return result

    def revoke(self):
        """Plans from before the cluster's first REVOKE must obey it too."""
        query(self.conn, "PREPARE early AS SELECT random()::int # 1;"
                         "CREATE FUNCTION early(a int) RETURNS int LANGUAGE plpgsql AS 'BEGIN a := a # 1; RETURN a; END'")
        statements = ["EXECUTE early", "SELECT early(1)", "SELECT n # 1 FROM (VALUES (1), (2)) v (n)"] * 3
        expect({self.attempt("other", sql) for sql in statements} == {"ok"}, "before the REVOKE")
        query(self.conn, f"REVOKE EXECUTE ON FUNCTION {FUNCTIONS} FROM PUBLIC; GRANT EXECUTE ON FUNCTION {FUNCTIONS} TO trusted")
        return [self.attempt("other", sql) for sql in statements]


def fill_in(sql, use):
    return re.sub(r"<(\S+?)>", lambda m: USES[use].replace("@", m[1]), sql)


def compare(ours, theirs, place, use):
    """Yields for each statement whether it differs."""
    definition, statements = PLACES[place]
    if theirs.define(fill_in(definition, use)) != "ok":
        expect(use in ("sequence", "aggregate"), f"PostgreSQL refuses {place} with {use}")
        return
    expect(ours.define(fill_in(definition, use)) == "ok", f"{place} cannot be defined with {use}")
    for template, role in itertools.product(statements, ROLES):
        sql, name = fill_in(template, use), f"{place} {use} {role}: {template}"
        wanted = theirs.attempt(role, sql)
        if wanted in ("ok", "42501"):  # Otherwise the expression cannot stand there.
            got = ours.attempt(role, sql)
            is_fine = got == wanted or (got == "ok" and NOT_EVALUATED.fullmatch(name)) or (got == "42501" and STRICTER.fullmatch(name))
            yield not is_fine and report_difference(f"{name}: {got}, PostgreSQL {wanted}", got)


def check_unread_never_runs(ours):
    """The revoked operator gives 0 here, so a plan that ran it would divide by zero."""
    expect(ours.define(TABLE) == "ok", "the definition")
    query(ours.conn, "SET ROLE other")
    for source in ["id, @ FROM t", "id, @ FROM t UNION ALL SELECT 2, @ FROM t WHERE b > 1", "count(*), sum(@) + 1 AS x, sum(@) FROM t",
                   "max(a), max(a) + sum(@) FROM t GROUP BY ROLLUP (b) LIMIT 1", "id, json_object_agg(@, 1) FROM t GROUP BY 1",
                   "b, array_agg(a ORDER BY @) FROM t GROUP BY 1", "DISTINCT ON (b) id, @ FROM t", "id, (SELECT @) FROM t",
                   "rank() OVER (), lag(@) OVER (ORDER BY b) FROM t", "b, sum(sum(@)) OVER () FROM t GROUP BY 1",
                   "id, count(*) FILTER (WHERE @ > 0) OVER () FROM t", "id, @ FROM t FOR UPDATE",
                   "id, 1 / coalesce(z, 0) FROM (SELECT id, @ AS z FROM t) i UNION ALL SELECT 2, a FROM t WHERE b > 1"]:
        for reader in "SELECT n FROM (SELECT %s) s (n)", "WITH s (n) AS (SELECT %s) SELECT n FROM s":
            sql = reader % source.replace("@", "1 / (a # 1)")
            expect(ours.outcome(sql) == "ok" and query(ours.conn, sql) == [(1,)], sql)
    query(ours.conn, "RESET ROLE")


def check_hidden_types(ours):
    """Only a statement that itself names an object of a schema without USAGE is refused."""
    query(ours.conn, """CREATE SCHEMA hidden; CREATE TYPE hidden.pair AS (x int); CREATE TYPE hidden.mood AS ENUM ('a');
        CREATE TABLE h (m hidden.mood DEFAULT 'a'::hidden.mood CHECK (m = 'a'::hidden.mood)); ALTER TABLE h OWNER TO other;
        CREATE INDEX ON h (m) WHERE m = 'a'::hidden.mood; CREATE FUNCTION hf() RETURNS hidden.mood RETURN 'a'::hidden.mood;
        CREATE VIEW hv AS SELECT 'a'::hidden.mood; GRANT SELECT ON hv TO other;
        CREATE COLLATION hidden.co FROM "C"; CREATE TEXT SEARCH CONFIGURATION hidden.ts (COPY = english); CREATE TABLE hidden.t (x int);
        CREATE TEXT SEARCH DICTIONARY hidden.di (TEMPLATE = simple); CREATE TEXT SEARCH CONFIGURATION public.mine (COPY = hidden.ts);
        CREATE OPERATOR hidden.<<< (FUNCTION = int4lt, LEFTARG = int, RIGHTARG = int);
        ALTER OPERATOR hidden.<<< (int, int) OWNER TO other; ALTER COLLATION hidden.co OWNER TO other;
        ALTER TEXT SEARCH CONFIGURATION public.mine OWNER TO other; ALTER TEXT SEARCH DICTIONARY hidden.di OWNER TO other;
        ALTER TABLE h ADD n int, ADD w text COLLATE hidden.co CHECK (w > '' COLLATE hidden.co),
            ADD v tsvector GENERATED ALWAYS AS (to_tsvector('hidden.ts', w)) STORED;
        CREATE UNIQUE INDEX ON h (w COLLATE hidden.co); CREATE INDEX ON h (length(to_tsvector('hidden.ts', w)));
        CREATE VIEW hw AS SELECT ts_lexize('hidden.di', 'a' COLLATE hidden.co); GRANT SELECT ON hw TO other""")
    named = ["SELECT 'hidden.mood'::regtype", "SELECT 'hidden.t'::regclass", "SELECT 'hidden.pair'::regclass",
             "SELECT '(1)'::hidden.pair", "SELECT hidden.mood('a')", "ALTER TABLE h ADD c text DEFAULT 'a'::hidden.mood::text",
             "SELECT 'a' COLLATE hidden.co", "INSERT INTO h DEFAULT VALUES ON CONFLICT (w COLLATE hidden.co) DO NOTHING",
             "CREATE TABLE u (a text COLLATE hidden.co)", "ALTER TABLE h ADD c text COLLATE hidden.co",
             "CREATE INDEX ON h (w COLLATE hidden.co)", "CREATE DOMAIN u text COLLATE hidden.co", "CREATE COLLATION u FROM hidden.co",
             "CREATE VIEW u AS SELECT 'a' COLLATE hidden.co", "ALTER COLLATION hidden.co OWNER TO other",
             "SELECT to_tsvector('hidden.ts', 'a')", "SELECT ts_lexize('hidden.di', 'a')", "SELECT 'hidden.ts'::regconfig",
             "CREATE INDEX ON h USING gin (to_tsvector('hidden.ts', w))", "CREATE VIEW u AS SELECT to_tsvector('hidden.ts', 'a')",
             "CREATE TABLE u AS SELECT to_tsvector('hidden.ts', 'a')", "CREATE TEXT SEARCH CONFIGURATION u (COPY = hidden.ts)",
             "ALTER TEXT SEARCH CONFIGURATION public.mine ALTER MAPPING FOR word WITH hidden.di",
             "ALTER TEXT SEARCH DICTIONARY hidden.di (accept = false)", "DROP OPERATOR hidden.<<< (int, int)",
             "CREATE AGGREGATE u(int) (SFUNC = int4smaller, STYPE = int, SORTOP = OPERATOR(hidden.<<<))",
             "ALTER TABLE h ALTER n TYPE tsvector USING to_tsvector('hidden.ts'::regconfig, w)",
             "CREATE TABLE u (c regconfig DEFAULT 'hidden.ts')", "CREATE FUNCTION u(hidden.t.x%TYPE) RETURNS int RETURN 1",
             *(f"DO 'DECLARE x {declared}; BEGIN END'"
               for declared in ("hidden.t%ROWTYPE", "hidden.t.x%TYPE", "hidden.mood", "text COLLATE hidden.co"))]
    stored = ["INSERT INTO h DEFAULT VALUES", "TABLE hv", "SELECT hf()", "ALTER TABLE h ADD r float8 DEFAULT random()",
              "SELECT pg_get_viewdef('hv'), pg_get_functiondef('hf'::regproc)",
              "SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef", "SELECT pg_get_constraintdef(oid) FROM pg_constraint",
              "SELECT pg_get_indexdef(indexrelid) FROM pg_index", "CREATE TABLE u (LIKE h INCLUDING ALL)", "TABLE hw", "REINDEX TABLE h",
              "SELECT to_tsvector('public.mine', w) FROM h ORDER BY w", "ALTER TABLE h RENAME w TO x"]
    for sql in named + stored:
        expect(ours.attempt("other", sql) == ("42501" if sql in named else "ok"), sql)
    for sql in "COMMENT ON COLLATION hidden.co IS ''", "DROP TEXT SEARCH DICTIONARY hidden.di":  # These are another role's.
        expect(ours.attempt("owner", sql) == "42501", sql)


def check_operator_links(ours: Side) -> None:
    """A commutator or negator must be the role's own, in a schema that it may use."""
    query(ours.conn, "CREATE OPERATOR public.<=< (FUNCTION = int4lt, LEFTARG = int, RIGHTARG = int)")
    for option, name in itertools.product(("COMMUTATOR", "NEGATOR"), ("public.<=<", "hidden.<<<")):
        sql = f"CREATE OPERATOR s.>=> (FUNCTION = int4gt, LEFTARG = int, RIGHTARG = int, {option} = OPERATOR({name}))"
        expect(ours.attempt("other", sql) == "42501", sql)


def check_excluded(ours: Side) -> None:
    """A value in the row excluded needs SELECT unless the statement itself has given it."""
    expect(ours.define("""CREATE DOMAIN d AS int DEFAULT 7;
        CREATE TABLE x (id int PRIMARY KEY, a int DEFAULT 7, b d, c int GENERATED BY DEFAULT AS IDENTITY, shown int);
        CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.a := 7; RETURN NEW; END';
        CREATE TRIGGER u BEFORE UPDATE ON x FOR EACH ROW EXECUTE FUNCTION f();
        CREATE TRIGGER i AFTER INSERT ON x FOR EACH ROW EXECUTE FUNCTION f();
        INSERT INTO x VALUES (1); REVOKE ALL ON x FROM other;
        GRANT SELECT (id, shown), INSERT, UPDATE ON x TO other""") == "ok", "the definition")
    upsert = "INSERT INTO x {} ON CONFLICT (id) DO UPDATE SET shown = excluded.{}".format
    given = [("VALUES (1, 2)", "a"), ("(b, id) VALUES (2, 1), (2, 2)", "b"), ("SELECT 1, 2", "a"), ("VALUES (1, 2, DEFAULT)", "a"),
             ("VALUES (1, 2, 3, 4)", "c"), ("OVERRIDING USER VALUE VALUES (1, 2, 3, 4)", "a")]
    filled = [("VALUES (1)", "a"), ("VALUES (1, 2)", "b"), ("SELECT 1", "a"), ("DEFAULT VALUES", "a"), ("VALUES (1, DEFAULT)", "a"),
              ("(b, id) VALUES (2, 2), (DEFAULT, 1)", "b"), ("VALUES (1, DEFAULT), (2, 2)", "a"), ("VALUES (1)", "c"),
              ("OVERRIDING USER VALUE VALUES (1, 2, 3, 4)", "c"), ("OVERRIDING USER VALUE SELECT 1, 2, 3, 4", "c")]
    wrong = [case for case in given + filled if ours.attempt("other", upsert(*case)) != ("ok" if case in given else "42501")]
    expect(not wrong, f"wrong outcomes: {wrong}")
    query(ours.conn, f"PREPARE upsert AS {upsert(*given[0])}")
    expect(ours.attempt("other", "EXECUTE upsert") == "ok", "before a trigger can fill it in")
    query(ours.conn, "CREATE TRIGGER fills BEFORE INSERT ON x FOR EACH ROW EXECUTE FUNCTION f()")
    expect(ours.attempt("other", "EXECUTE upsert") == "42501", "a trigger fills it in")


def check_maintenance(ours):
    """Work that only moves or verifies stored values needs no EXECUTE."""
    expect(ours.define(TABLE + "ALTER TABLE t ADD g int GENERATED ALWAYS AS (abs(a)) STORED, ADD CHECK (a # 0 > 0);"
                       "CREATE INDEX ON t (wrapper(a), secret(b)) WHERE a # 0 > 0") == "ok", "the definition")
    for role, shards in ("owner", 2), ("sherd", 3):
        query(ours.conn, f"SET ROLE {role}")
        query(ours.conn, f"ALTER TABLE t SET (sharding = 'hash', shards = {shards})")
        findings = query(ours.conn, "SELECT * FROM sherd_check('t')")
        expect(not findings, f"{role} finds {findings}")


def check_cached_keys(ours):
    """GRANT and REVOKE reach the body of an index's function in a cached plan."""
    expect(ours.define(PLACES["key_body"][0] + "; PREPARE put AS INSERT INTO t VALUES (2, 2)") == "ok", "the definition")
    for role, (change, wanted) in itertools.product(ROLES[:2], [("GRANT trusted TO", "ok"), ("REVOKE trusted FROM", "42501")]):
        query(ours.conn, f"{change} {role}")
        for sql in "EXECUTE put", "INSERT INTO t VALUES (2, 2)":
            expect(ours.attempt("other", sql) == wanted, f"{sql} after {change} {role}")


def check_row_filter(ours):
    """The consumer of a publication needs EXECUTE for its row filter."""
    query(ours.conn, "RESET ROLE; ALTER ROLE other REPLICATION; CREATE TABLE sent (a int PRIMARY KEY);"
                     "CREATE PUBLICATION filtered FOR TABLE sent WHERE (abs(a) > 0)")
    query(ours.conn, "SELECT pg_create_logical_replication_slot('slot', 'pgoutput')")
    query(ours.conn, "INSERT INTO sent VALUES (1)")
    peek = "SELECT * FROM pg_logical_slot_peek_binary_changes('slot', NULL, NULL, 'proto_version', '1', 'publication_names', 'filtered')"
    expect(ours.attempt("other", peek) == "42501", "a revoked row filter")
    query(ours.conn, "GRANT trusted TO other")
    expect(ours.attempt("other", peek) == "ok", "the row filter after a GRANT")


def check_extension_defaults(ours):
    query(ours.conn, "CREATE EXTENSION citext; ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC; CREATE EXTENSION hstore")
    old, new = "SELECT 'a'::citext = 'A'", "SELECT akeys('a=>1')"
    expect([ours.attempt("other", sql) for sql in (old, new)] == ["ok", "42501"], "default privileges of a new extension")
    query(ours.conn, "DROP EXTENSION hstore; ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO PUBLIC; CREATE EXTENSION hstore")
    expect(ours.attempt("other", new) == "ok", "the privileges of a dropped extension have stayed")


def main():
    names = set(sys.argv[1:]) - {"--long"}
    pairs = itertools.product(PLACES, USES) if sys.argv[1:] else zip(PLACES, itertools.cycle(list(USES)[:3]))
    with Postgres([], 17) as pg, Cluster(1, postgres=17) as cluster:
        ours, theirs = Side(cluster.sql_port(1)), Side(pg.port)
        theirs.revoke()
        cached = ours.revoke()
        expect(set(cached) == {"42501"}, f"cached plans: {cached}")
        differs = [x for pair in pairs if pair not in CACHED and (not names or names & set(pair)) for x in compare(ours, theirs, *pair)]
        check_cached_keys(ours)
        check_unread_never_runs(ours)
        check_hidden_types(ours)
        check_operator_links(ours)
        check_excluded(ours)
        check_maintenance(ours)
        check_row_filter(ours)
        check_extension_defaults(ours)
    print(f"{len(differs)} statements, {sum(differs)} differences")
    return int(any(differs) or not differs)


if __name__ == "__main__":
    sys.exit(main())

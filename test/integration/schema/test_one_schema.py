#!/usr/bin/python3
"""A statement is analyzed under its table locks, and a snapshot has its own catalog. The sessions are at different nodes. Each case
that returns something also runs on PostgreSQL, and must return the same there.

usage: test_one_schema.py [CASE...]     (SHERD_BIN names the directory of the binaries)
"""
import contextlib
import itertools
import select
import sys

from cluster import Cluster
from postgres import Postgres, expect_as_postgres
from server import await_that, expect, run_cases
from wire import Wire, fields, row

SYNC, FLUSH = (b"S", b""), (b"H", b"")
SNAPSHOT = "BEGIN ISOLATION LEVEL REPEATABLE READ"
READER = SNAPSHOT + " READ ONLY"


def told(messages):
    """The rows, or the SQLSTATE of the first error."""
    errors = [fields(body)["C"] for kind, body in messages if kind == b"E"]
    return errors[0] if errors else [row(body) for kind, body in messages if kind == b"D"]


class Session(Wire):
    def __init__(self, port, database):
        super().__init__(port, database=database, timeout=60, settings={"TimeZone": "UTC"})
        self.pid = self.rows("SELECT pg_backend_pid()")[0][0]

    def ask(self, sql):
        return told(self.query(sql))

    def begin(self, sql):
        self.send((b"Q", sql.encode() + b"\0"))

    def answer(self):
        return told(self.until(b"Z"))

    def parse(self, sql, *values):
        """Sends Parse alone, and returns the rest of the statement's messages."""
        parse, *rest = self.statement(sql, *values)
        self.send(parse, FLUSH)
        expect(self.message()[0] == b"1", f"{sql} is not parsed")
        return rest


class Play:
    def __init__(self, ports, database):
        self.admin, self.app, self.other = (Session(port, database) for port in ports)
        self.port = ports[0]
        self.watcher = Session(self.port, database)

    def close(self):
        for session in self.admin, self.app, self.other, self.watcher:
            session.close()

    def waits(self, session, behind):
        """False if the session has got an answer instead."""
        def state():
            if select.select([session.s], [], [], 0)[0]:
                return "answered"
            return self.watcher.rows(f"SELECT {behind.pid} = ANY (pg_blocking_pids({session.pid}))") == [("t",)]
        return await_that(state, "the statement waits or ends") is True

    def during(self, migration, messages):
        self.admin.rows("BEGIN; " + migration)
        self.app.send(*messages)
        has_waited = self.waits(self.app, self.admin)
        self.admin.rows("COMMIT")
        return has_waited, self.app.answer()


def extended(sql, *values):
    return [*Wire.statement(sql, *values), SYNC]


def simple(sql):
    return [(b"Q", sql.encode() + b"\0")]


# ---- statements ----

def statements_wait_for_the_new_schema(p):
    p.admin.rows("""CREATE TABLE visit (id int PRIMARY KEY, at timestamp); INSERT INTO visit VALUES (0); CREATE VIEW seen AS TABLE visit;
        CREATE FUNCTION fifth() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT max(c5) FROM visit); END $$""")
    return [p.during(*step) for step in (
        ("DROP VIEW seen; ALTER TABLE visit ALTER at TYPE timestamptz; CREATE VIEW seen AS SELECT id FROM visit",
         extended("INSERT INTO visit VALUES (1, $1) RETURNING at", "2026-03-01 10:00+05")),
        ("ALTER TABLE visit ADD c1 int DEFAULT 1", extended("SELECT * FROM visit WHERE id = $1", 0)),
        ("ALTER TABLE visit ADD c2 int DEFAULT 2", extended("UPDATE visit SET c1 = $1 WHERE id = 0 RETURNING *", 5)),
        ("ALTER TABLE visit ADD c3 int DEFAULT 3", simple("SELECT max(c3) FROM visit")),
        ("ALTER TABLE visit ADD c4 int DEFAULT 4", extended("SELECT c4 FROM visit WHERE id = $1", 0)),
        ("ALTER TABLE visit ADD c5 int DEFAULT 5", simple("SELECT fifth()")),
        ("ALTER TABLE visit ADD c6 int DEFAULT 6", simple("BEGIN; DECLARE k CURSOR FOR SELECT c6 FROM visit; FETCH k; COMMIT")),
        ("ALTER TABLE visit ADD c7 int DEFAULT 7", simple("PREPARE q AS SELECT * FROM visit WHERE id = $1; EXECUTE q(0)")),
        ("ALTER TABLE visit ADD d1 int DEFAULT 1", simple("CREATE VIEW v1 AS SELECT d1 FROM visit; DROP VIEW v1")),
        ("ALTER TABLE visit ADD d2 int DEFAULT 2", simple("CREATE TABLE v2 AS SELECT d2 FROM visit")),
        ("ALTER TABLE visit ADD d3 int DEFAULT 3", simple("CREATE TABLE v3 (LIKE visit); SELECT d3 FROM v3")),
        ("ALTER TABLE visit ADD d4 int DEFAULT 4", simple("COPY visit (d4) TO STDOUT")),
        ("ALTER TABLE v3 ALTER d1 TYPE numeric", [*Wire.statement("CREATE TABLE v4 AS SELECT coalesce(max(d1), $1) FROM v3", 1.5),
                                                  *extended("TABLE v4")]),
        ("ALTER TABLE v3 ALTER d2 TYPE numeric",
         [*Wire.statement("DECLARE h CURSOR WITH HOLD FOR SELECT coalesce(max(d2), $1) FROM v3", 1.5),
          *extended("FETCH h")]),
        ("CREATE OR REPLACE VIEW seen AS SELECT id, c1 FROM visit", extended("SELECT * FROM seen WHERE id = $1", 0)),
        ("ALTER TABLE visit ADD c8 int", simple("SELECT c9 FROM visit")),
        ("ALTER TABLE visit RENAME TO old; CREATE TABLE visit AS SELECT 'a' AS id",
         extended("INSERT INTO visit VALUES ($1) RETURNING *", "b")),
        ("DROP TABLE visit", extended("SELECT * FROM visit WHERE id = $1", "a")))]


def parse_keeps_its_locks(p):
    seen = []
    for before, end in ((None, [SYNC]), ("BEGIN", [*Wire.statement("COMMIT"), SYNC]),
                        ("BEGIN; SELECT 1", [*Wire.statement("COMMIT"), SYNC])):
        p.admin.rows("CREATE TABLE visit (at timestamp)")
        if before:
            p.app.rows(before)
        rest = p.app.parse("INSERT INTO visit VALUES ($1) RETURNING *", "2026-03-01 10:00+05")
        seen.append(p.watcher.rows("SELECT mode, granted FROM pg_locks WHERE relation = 'visit'::regclass"))
        p.admin.begin("ALTER TABLE visit ALTER at TYPE timestamptz, ADD note text")
        seen.append(p.waits(p.admin, p.app))
        p.app.send(*rest, *end)
        seen += [p.app.answer(), p.admin.answer(), p.admin.ask("TABLE visit; DROP TABLE visit")]
    return seen


def parse_gives_its_locks_back(p):
    p.admin.rows("CREATE TABLE t (i int); SET lock_timeout = '20s'")
    seen = []
    for end in [SYNC], simple(""), simple("SELECT 1 / 0"), simple("BEGIN; SELECT 1 / 0"), extended("ALTER TABLE t ADD j int"):
        p.app.parse("TABLE t")
        p.app.send(*end)
        seen += [p.app.answer(), p.admin.ask("TRUNCATE t"), p.app.ask("ROLLBACK")]
    p.other.parse("TABLE t")
    p.other.close()
    return [*seen, p.admin.ask("TRUNCATE t")]


def parse_can_be_interrupted(p):
    p.admin.rows("CREATE TABLE t (i int)")
    p.admin.rows("BEGIN; LOCK t")
    seen = []
    for setting in "lock_timeout", "statement_timeout":
        p.app.rows(f"RESET ALL; SET {setting} = '300ms'")
        p.app.send(Wire.statement("TABLE t")[0], SYNC)
        seen += [p.app.answer(), p.app.ask("SELECT j FROM t")]
    return seen


def parse_takes_part_in_deadlocks(p):
    p.admin.rows("CREATE TABLE a (i int); CREATE TABLE b (i int)")
    seen = []
    for is_advisory in False, True:
        p.admin.rows("BEGIN; LOCK b")
        if is_advisory:
            p.app.rows("SELECT pg_advisory_lock(1)")
        else:
            p.app.parse("TABLE a")
        p.app.send(Wire.statement("TABLE b")[0], SYNC)
        expect(p.waits(p.app, p.admin), "Parse does not wait")
        p.admin.begin("SELECT pg_advisory_xact_lock(1)" if is_advisory else "LOCK a")
        first = select.select([p.admin.s, p.app.s], [], [], 60)[0]
        answers = {}
        for s in sorted((p.admin, p.app), key=lambda s, first=first: s.s not in first):
            answers[s] = s.answer()
            s.rows("ROLLBACK; SELECT pg_advisory_unlock_all()")
        seen.append(list(answers.values()).count("40P01"))
    return seen


def a_repeated_deadlock_is_reported(p):
    """At each try, a client has one of the parents, and then asks for the table that the migration has locked."""
    p.admin.rows("""CREATE TABLE cart (id int PRIMARY KEY); CREATE TABLE item (cart int); SET deadlock_timeout = '10ms';
        SET statement_timeout = '50s'""")
    for client in p.app, p.other:
        client.rows("SET deadlock_timeout = '1min'; BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM cart")
    p.admin.begin("ALTER TABLE item ADD moved_from int REFERENCES cart")
    for client in p.app, p.other:
        if not p.waits(p.admin, client):
            expect(False, f"the migration does not wait, and returns {p.admin.answer()}")
        await_that(lambda: ("t",) in p.watcher.rows("SELECT granted FROM pg_locks WHERE relation = 'item'::regclass"), "it has its table")
        client.rows("TABLE item; ROLLBACK")
    got = p.admin.answer()
    expect(got == "40P01", got)


def an_upsert_waits_for_its_index(p):
    upsert = "INSERT INTO t VALUES (1) ON CONFLICT (i) DO UPDATE SET i = 2 RETURNING i"
    seen = []
    for index, messages in itertools.product(("UNIQUE INDEX", "INDEX"), ([(b"Q", upsert.encode() + b"\0")], extended(upsert))):
        p.admin.rows("DROP TABLE IF EXISTS t; CREATE TABLE t AS SELECT 1 AS i")
        seen.append(p.during(f"CREATE {index} ON t (i)", messages))
    return seen


def a_schema_change_judges_the_new_schema(p):
    """In the old schema, each second change would fail or have nothing to do."""
    seen = []
    for first, second in (("ALTER TABLE t ALTER z DROP NOT NULL", "ALTER TABLE t ALTER z SET NOT NULL"),
                          ("DROP INDEX u", "CREATE UNIQUE INDEX IF NOT EXISTS u ON t (z)"),
                          ("ALTER TABLE t DROP z", "BEGIN; ALTER TABLE t ADD IF NOT EXISTS z text; COMMIT"),
                          ("ALTER TABLE t ADD n int", "ALTER TABLE t DROP IF EXISTS n"),
                          ("ALTER TABLE t ADD n int", "ALTER TABLE t RENAME n TO m"),
                          ("ALTER TABLE t ADD n int", "BEGIN; CREATE INDEX by_n ON t (n); COMMIT"),
                          ("ALTER TABLE t ADD n int", "CREATE POLICY few ON t USING (n < 3)"),
                          ("ALTER TABLE t ADD n int", "ALTER TABLE t ALTER absent SET DEFAULT 1")):
        p.admin.rows("DROP TABLE IF EXISTS t; CREATE TABLE t (z int NOT NULL); CREATE INDEX u ON t (z)")
        seen.append((second, p.during(first, [(b"Q", second.encode() + b"\0")]), p.app.rows(
            "SELECT attname, atttypid, attnotnull, ARRAY(SELECT indexdef FROM pg_indexes WHERE tablename = 't' ORDER BY 1) "
            "FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY 1")))
    return seen


def a_row_value_follows_its_type(p):
    """A value that was made for the old fields is right in the new ones, or fails."""
    for change, sql, value, stored in (
            ("ALTER a TYPE int8", "SELECT ($1::t).*", "(1,5,6)", ("1", "5", "6")),
            ("DROP a, ADD c int", "SELECT * FROM unnest($1::t[])", '{"(1,20,30)"}', ("1", "20", "30"))):
        p.admin.rows("DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, a int, b int)")
        rest = p.app.parse("INSERT INTO t " + sql, value)
        p.app.send(SYNC)
        p.app.answer()
        got = p.during("ALTER TABLE t " + change, [*rest, SYNC]), p.app.rows("TABLE t")
        expect(got == ((True, []), [stored]), (change, got))
    got = p.during("ALTER TABLE t ALTER b TYPE int8", [(b"Q", b"DO $$ DECLARE r t[] = '{\"(2,3,4)\"}'; BEGIN "
                                                              b"INSERT INTO t SELECT * FROM unnest(r); END $$\0")])
    rows = p.app.rows("SELECT * FROM t WHERE id = 2")
    expect((got[1], rows) in (("42804", []), ([], [("2", "3", "4")])), (got, rows))
    for kind, value, shorter in ("two", "(1, 2)", "ROW(1)"), ("two[]", "ARRAY[(1, 2)]::two[]", "ARRAY[ROW(1)]::two[]"):
        got = p.app.ask(f"""CREATE TYPE two AS (x int, y int); CREATE TABLE u (v {kind} PRIMARY KEY);
            DO $$ DECLARE r {kind} = {value}; BEGIN ALTER TYPE two DROP ATTRIBUTE y; INSERT INTO u VALUES (r); END $$;
            INSERT INTO u VALUES ({shorter})""")
        expect(got == "23505", (kind, got))
    got = p.app.ask("CREATE TYPE two AS (x int, y int); CREATE TABLE u (v two) PARTITION BY LIST (v); ALTER TYPE two DROP ATTRIBUTE y")
    expect(got == "0A000", got)


def a_batch_of_rows_can_be_cancelled(p):
    p.admin.rows("CREATE TABLE t (id int PRIMARY KEY)")
    seen = []
    for client in p.app, p.other:  # At least one of them is not at the leader, and would forward the batch.
        rest = client.parse("INSERT INTO t SELECT ($1::t).*", "(1)")
        client.send(SYNC)
        client.answer()
        p.admin.rows("BEGIN; LOCK t")
        client.send(*rest, *rest, SYNC)
        expect(p.waits(client, p.admin), "the batch does not wait")
        p.admin.rows(f"SELECT pg_cancel_backend({client.pid})")
        seen.append(client.answer())
        p.admin.rows("ROLLBACK")
    return seen


def a_dropped_field_decides_nothing(p):
    p.admin.rows("""CREATE TYPE two AS (x int, y int); CREATE TABLE u (v two); INSERT INTO u VALUES ('(1,2)'), ('(1,3)');
        CREATE TABLE apart (); CREATE VIEW w AS SELECT '(1,2)'::two AS v UNION ALL SELECT '(1,3)'::two;
        CREATE FUNCTION f() RETURNS two RETURN '(1,2)'::two""")
    p.app.rows("SET default_transaction_isolation = 'repeatable read'")
    p.app.rows("BEGIN; TABLE apart")
    p.admin.rows("UPDATE u SET v.y = NULL")
    p.admin.rows("""DO $$ DECLARE a two = '(1,2)'; b two = '(1,3)'; BEGIN ALTER TYPE two DROP ATTRIBUTE y; ASSERT a = b; END $$""")
    got = p.app.ask("SELECT count(DISTINCT v) FROM u")
    expect(got in ("40001", [("1",)]), got)
    got = p.other.rows("SELECT count(DISTINCT v), f() = ROW(1)::two FROM w")
    expect(got == [("1", "t")], got)
    p.admin.rows("""CREATE TYPE duo AS (x int, y int); DO $$ DECLARE a duo[] = '{"(1,2)"}'; b duo[] = '{"(1,3)"}'; BEGIN
        FOR i IN 1..2 LOOP ASSERT (a = b) = (i = 2); ALTER TYPE duo DROP ATTRIBUTE IF EXISTS y; END LOOP; END $$""")
    got = p.admin.ask("""DO $$ DECLARE a duo = '(1)'; BEGIN ALTER TYPE duo ALTER ATTRIBUTE x TYPE text;
        CREATE TABLE k (v duo PRIMARY KEY); INSERT INTO k VALUES (a), ('(1)'); END $$""")
    expect(got == "42804", got)
    for fills in ("FUNCTION g(a s DEFAULT '(1,2)') RETURNS s RETURN a", "FUNCTION g(a s DEFAULT ROW(1, 2)) RETURNS s RETURN a",
                  "FUNCTION g(a s[] DEFAULT '[2:2]={\"(1,2)\"}') RETURNS int RETURN 1", "DOMAIN d AS s CHECK (VALUE <> ROW(1, 2))",
                  "FUNCTION h(s) RETURNS int RETURN 1; CREATE TABLE k (i int DEFAULT h('(1,2)'))",
                  "FUNCTION h(s) RETURNS bool RETURN true; CREATE TABLE k (i int CHECK (h((i, i))))",
                  "TABLE k (v s DEFAULT (1, 2))", "TABLE k (v s[] DEFAULT '{\"(1,2)\"}')"):
        got = p.admin.ask(f"CREATE TABLE s (x int, y int); CREATE {fills}; ALTER TABLE s DROP x, ADD z int")
        expect(got == "2BP01", (fills, got))
    got = p.admin.ask("""CREATE TYPE s AS (x int, y int); CREATE FUNCTION g(a s DEFAULT ROW(1, 2)::s) RETURNS s RETURN a;
        ALTER TYPE s DROP ATTRIBUTE x, ADD ATTRIBUTE z int""")
    expect(got == "2BP01", got)
    p.admin.rows("""CREATE TABLE jobs (x int); CREATE FUNCTION add_job(payload json DEFAULT '{}') RETURNS jobs RETURN NULL::jobs;
        CREATE FUNCTION run(v jobs[] DEFAULT '{}') RETURNS int RETURN 1;
        ALTER TABLE jobs ADD CHECK ((x, x) > (0, 0)); ALTER TABLE jobs ADD z int""")
    got = p.admin.ask("""DO $$ DECLARE a duo[] = '{NULL,(1)}'; BEGIN ALTER TYPE duo ALTER ATTRIBUTE x TYPE text;
        CREATE TABLE k (v duo[]); INSERT INTO k VALUES (a); END $$""")
    expect(got == "42804", got)
    got = p.admin.ask("""DO $$ DECLARE a duo[]; BEGIN
        BEGIN ALTER TYPE duo ADD ATTRIBUTE z int; a = '{NULL,"(1,2)"}'; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN END;
        ASSERT a[2] = '(1)'::duo; END $$""")
    expect(got == "42804", got)


def a_prepared_row_does_not_shift(p):
    p.admin.rows("CREATE TYPE ab AS (a text, b text); CREATE TYPE nest AS (v ab); CREATE TABLE k (v ab); INSERT INTO k VALUES ('(A,B)')")
    statements = ("INSERT INTO k VALUES ('(A,B)')", "INSERT INTO k VALUES (ROW('A', 'B'))", """SELECT '{"(A,B)"}'::ab[]::text""",
                  """SELECT '("(A,B)")'::nest::text""", "SELECT ROW((v).*)::text FROM k", "SELECT x FROM k, unnest(ARRAY[v]) u (x)",
                  "SELECT ROW(j.*)::text FROM (k JOIN unnest(ARRAY[v]) ON true) j", "SELECT FROM k, unnest(ARRAY[v]) WITH ORDINALITY")
    for i, sql in enumerate(statements):
        p.other.rows(f"PREPARE shifted{i} AS {sql}")
    p.other.rows("PREPARE reads AS SELECT (v).b FROM k")
    p.admin.rows("ALTER TYPE ab DROP ATTRIBUTE a, ADD ATTRIBUTE n text")
    for i, sql in enumerate(statements):
        p.other.rows(sql)
        got = [p.other.ask(run) for run in (f"EXECUTE shifted{i}", f"EXECUTE shifted{i}", f"EXPLAIN EXECUTE shifted{i}")]
        expect(got == ["0A000"] * 3, (sql, got))
    expect(len(p.other.rows("EXECUTE reads")) == 3, "a statement that fills no row goes on")
    p.other.rows("PREPARE named AS SELECT b FROM k, unnest(ARRAY[v]); PREPARE star AS SELECT ROW((v).*)::text FROM k")
    for step in "BEGIN", "ALTER TYPE ab ADD ATTRIBUTE z text", "EXECUTE star", "ROLLBACK", "EXECUTE star":
        p.other.rows(step)
    p.admin.rows("ALTER TYPE ab DROP ATTRIBUTE n, ADD ATTRIBUTE n text")
    p.other.rows("EXECUTE named")


def a_cached_literal_follows_nested_types(p):
    p.admin.rows("""CREATE TYPE e AS ENUM ('a', 'b'); CREATE DOMAIN de AS e; CREATE TYPE c AS (x int, m e); CREATE DOMAIN dc AS c;
        CREATE TYPE o AS (v c)""")
    literals = ("'a'::de", "'{a}'::de[]", "'(1,a)'::c", "'(1,a)'::dc", """'("(1,a)")'::o""")
    queries = []
    for i, literal in enumerate(literals):
        p.admin.rows(f"CREATE FUNCTION f{i}() RETURNS text STABLE LANGUAGE sql AS $$SELECT to_json({literal})::text$$")
        queries += [f"SELECT to_json({literal})::text", f"SELECT f{i}()"]
    seen = [p.admin.ask(sql) for sql in queries]
    for change in ("ALTER TYPE e RENAME VALUE 'a' TO 'x'; ALTER TYPE e RENAME VALUE 'b' TO 'a'",
                   "ALTER TYPE c DROP ATTRIBUTE m, ADD ATTRIBUTE n text"):
        p.admin.rows(change)
        seen += [p.admin.ask(sql) for sql in queries]
    return seen


def a_whole_row_lets_its_table_change(p):
    p.admin.rows("""CREATE TABLE k (id int PRIMARY KEY, a int);
        CREATE FUNCTION ok(k) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT $1.a > 0';
        CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
        ALTER TABLE k ADD CHECK (ok(k)), ADD CHECK (ok(k.*));
        CREATE POLICY own ON k USING (ok(k)); CREATE TRIGGER t BEFORE INSERT ON k FOR EACH ROW WHEN (ok(NEW)) EXECUTE FUNCTION fire()""")
    return [p.admin.ask(sql) for sql in (
        "ALTER TABLE k ADD b int", "INSERT INTO k VALUES (1, 1, 0)", "INSERT INTO k VALUES (2, 0, 1)", "TABLE k")]


def a_whole_row_fills_its_parents_type_by_name(p):
    p.admin.rows("""CREATE TABLE k (id int, a int, b int) PARTITION BY LIST (id); CREATE TABLE k1 (id int, b int, a int);
        ALTER TABLE k ATTACH PARTITION k1 DEFAULT;
        CREATE FUNCTION ok(r k) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN r.a > 0; END';
        ALTER TABLE k1 ADD CHECK (ok(k1)), ADD CHECK (ok(coalesce(k1, k1))), ADD CHECK (ok(CASE WHEN id <> 0 THEN k1 ELSE k1 END))""")
    inserts = "INSERT INTO k1 (a, id) VALUES (-1, 1)", "INSERT INTO k1 (a, id) VALUES (1, -1)"
    casts = "ALTER TABLE k1 ADD CHECK (ok(k1::k)), ADD CHECK (ok((k1.*)::k)), ADD CHECK ((k1::k).a IS NOT NULL)"
    return [p.admin.ask(sql) for sql in (*inserts, "ALTER TABLE k RENAME b TO c", "ALTER TABLE k ADD d int", *inserts, casts,
                                         "INSERT INTO k1 (a, c, id) VALUES (1, -1, 2)", "TABLE k")]


def a_star_in_a_row_keeps_its_columns(p):
    p.admin.rows("""CREATE TABLE k (id int, a int CHECK (ROW(k.*) IS NOT NULL));
        CREATE UNIQUE INDEX ON k (id) WHERE ROW(0, k.*) IS NOT NULL;
        CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
        CREATE TRIGGER changed BEFORE UPDATE ON k FOR EACH ROW
            WHEN (ROW((OLD).*) IS DISTINCT FROM ROW(NEW.*)) EXECUTE FUNCTION fail()""")
    return [p.admin.ask(sql) for sql in (
        "INSERT INTO k VALUES (1, 1)", "ALTER TABLE k ADD z int", "INSERT INTO k VALUES (1, 1)", "INSERT INTO k VALUES (2, 1)",
        "INSERT INTO k VALUES (3)", "UPDATE k SET z = 1", "UPDATE k SET a = 2", "ALTER TABLE k RENAME a TO b",
        "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'k'::regclass", "SELECT * FROM k ORDER BY id",
        "ALTER TABLE k ADD j json", "UPDATE k SET z = 2", "ALTER TABLE k ADD CHECK (ROW(k.*) = ROW(k.*))",
        "CREATE TRIGGER t AFTER UPDATE ON k FOR EACH ROW WHEN (ROW(OLD.*) IS DISTINCT FROM ROW(NEW.*)) EXECUTE FUNCTION fail()",
        "CREATE TABLE misplaced (id int GENERATED ALWAYS AS IDENTITY (SEQUENCE NAME information_schema.numbers))")]


def an_inherited_trigger_sees_its_own_tables_row(p):
    p.admin.rows("""CREATE TABLE k (id int, a int, b int) PARTITION BY LIST (id); CREATE TABLE fired (name text, id int);
        CREATE TABLE k1 (b int, id int, a int) PARTITION BY LIST (id); CREATE TABLE k2 (x int, a int, b int, id int); ALTER TABLE k2 DROP x;
        ALTER TABLE k1 ATTACH PARTITION k2 DEFAULT; ALTER TABLE k ATTACH PARTITION k1 DEFAULT;
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO fired VALUES (TG_NAME, NEW.id); RETURN NEW; END'""")
    tests = (("k", "NEW::text LIKE '%,10,20)'"), ("k", "NEW = ROW(1, 10, 20)::k"), ("k", "ROW(NEW.*)::text LIKE '%,10,20)'"),
             ("k1", "NEW::text LIKE '(20,%'"), ("k2", "NEW::text LIKE '(10,%'"), ("k", "NEW.a = 10 AND NEW.tableoid = 'k2'::regclass"))
    for number, (table, test) in enumerate(tests):
        p.admin.rows(f"CREATE TRIGGER t{number} AFTER INSERT ON {table} FOR EACH ROW WHEN ({test}) EXECUTE FUNCTION note()")
    return [p.admin.ask(sql) for sql in ("INSERT INTO k VALUES (1, 10, 20), (2, 20, 10)", "SELECT * FROM fired ORDER BY 1, 2")]


def another_database_lets_a_table_change(p):
    p.admin.rows("CREATE DATABASE indexed")
    with contextlib.closing(Session(p.port, "indexed")) as other:
        other.rows("CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1'")
        other.rows("CREATE TABLE x (i int); CREATE INDEX ON x (f(i))")
    p.admin.rows("CREATE TABLE k (i int); ALTER TABLE k ADD j int; ALTER TABLE k DROP i")


def a_prepared_star_follows_its_fields(p):
    """The changes make PostgreSQL analyze the statements again."""
    functions = """CREATE OR REPLACE FUNCTION inlined() RETURNS SETOF ab STABLE LANGUAGE sql AS 'TABLE ab';
        CREATE OR REPLACE FUNCTION f() RETURNS ab LANGUAGE plpgsql AS 'DECLARE r ab; BEGIN SELECT * INTO r FROM ab; RETURN r; END'"""
    p.admin.rows(f"CREATE TABLE ab (a text, b text); INSERT INTO ab VALUES ('A', 'B'); {functions}")
    p.admin.rows("CREATE TABLE t (x text, y text, z text)")
    queries = ("SELECT (f()).*", "SELECT * FROM f()", "SELECT * FROM inlined()", "SELECT * FROM f() WITH ORDINALITY",
               "SELECT b FROM f()", "SELECT (ab).* FROM ab", "TABLE ab")
    inserts = [f"INSERT INTO t {sql} RETURNING x, y, z" for sql in queries]
    for i, sql in enumerate(inserts):
        p.app.rows(f"PREPARE star{i} AS {sql}")
    seen = []
    for change in f"ALTER TABLE ab ADD n text; UPDATE ab SET n = 'N'; {functions}", "ALTER TABLE ab DROP a; ALTER TABLE t ADD w text":
        p.admin.rows(change)
        seen += [p.app.ask(run) for i, sql in enumerate(inserts) for run in (f"EXECUTE star{i}", sql, f"EXECUTE star{i}")]
    return seen


def a_table_is_like_a_composite_type(p):
    p.admin.rows("""CREATE DOMAIN whole AS int; CREATE TYPE ab AS (old int, a varchar(3), b whole); ALTER TYPE ab DROP ATTRIBUTE old;
        COMMENT ON COLUMN ab.b IS 'kept'; CREATE TABLE t (id int, LIKE ab INCLUDING ALL)""")
    return [p.admin.ask(sql) for sql in (
        """SELECT attname, format_type(atttypid, atttypmod), col_description(attrelid, attnum) FROM pg_attribute
            WHERE attrelid = 't'::regclass AND attnum > 0 ORDER BY attnum""",
        "CREATE TABLE u (a int, LIKE ab)", "CREATE TABLE u (LIKE whole)", "DROP TYPE ab")]


def a_stable_function_gets_a_usable_snapshot(p):
    p.admin.rows("""CREATE TABLE t AS SELECT 10 AS v; CREATE TABLE one AS SELECT 1 AS n;
        CREATE FUNCTION g(int) RETURNS int STABLE LANGUAGE sql AS 'SELECT v FROM t WHERE $1 > 0'""")
    p.app.rows("SET default_transaction_isolation = 'read committed'")
    return [p.during(f"ALTER TABLE t ADD w int; UPDATE t SET w = v; ALTER TABLE t RENAME v TO old{i}; ALTER TABLE t RENAME w TO v",
                     [(b"Q", sql + b"\0")]) for i, sql in enumerate((b"SELECT g(n) FROM one", b"UPDATE one SET n = g(n) RETURNING n"))]


def overlapping_migrations_do_not_miss_each_other(p):
    """Together they would leave a schema that does not load, or that the later one has not seen."""
    for first, second in (("CREATE VIEW n AS SELECT 'a'::label::text", "ALTER TYPE label RENAME VALUE 'a' TO 'z'"),
                          ("CREATE TABLE n AS SELECT (-1)::amount", "ALTER DOMAIN amount ADD CHECK (VALUE > 0)"),
                          ("ALTER DOMAIN amount SET NOT NULL", "CREATE TABLE n (l line_item)"),
                          ("CREATE INDEX ON u (outer_call(a))", "ALTER FUNCTION inner_call RENAME TO n"),
                          ("CREATE INDEX ON u (outer_call(a))", "CREATE FUNCTION inner_call(int) RETURNS int IMMUTABLE RETURN 2"),
                          ("CREATE TABLE n ()", "DROP TABLE IF EXISTS n; CREATE TABLE m ()"),
                          ("CREATE TABLE n ()", "GRANT SELECT ON ALL TABLES IN SCHEMA public TO PUBLIC"),
                          ("CREATE TABLE n ()", "CREATE TYPE n AS ENUM ()"), ("CREATE DOMAIN n AS int", "CREATE VIEW n AS SELECT 1"),
                          ("CREATE DOMAIN n AS int", "ALTER TABLE u RENAME TO n")):
        p.admin.rows("""DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TYPE label AS ENUM ('a'); CREATE DOMAIN amount AS int;
            CREATE TYPE line_item AS (a amount); CREATE TABLE u (a int);
            CREATE FUNCTION inner_call(bigint) RETURNS int IMMUTABLE RETURN 1;
            CREATE FUNCTION outer_call(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT inner_call($1)' """)
        p.admin.rows("BEGIN; " + first)
        p.app.rows("BEGIN; " + second)
        p.admin.rows("COMMIT")
        got = p.app.ask("COMMIT")
        expect(isinstance(got, str), (first, second, got))
    p.admin.rows("CREATE SEQUENCE q; CREATE SCHEMA elsewhere")
    got = p.during("ALTER SEQUENCE q OWNED BY u.a", [(b"Q", b"ALTER TABLE u SET SCHEMA elsewhere; SELECT nextval('elsewhere.q')\0")])
    expect(got == (True, [("1",)]), got)


def overlap(p, first, second):
    """`second` commits while `first` is open. Returns the SQLSTATE and the detail of the commit of `first`, or None."""
    p.app.rows("BEGIN; " + first)
    p.admin.rows(second)
    errors = [fields(body) for kind, body in p.app.query("COMMIT") if kind == b"E"]
    return (errors[0]["C"], errors[0].get("D", "")) if errors else None


def expect_overlaps(p, cases):
    """The third part of a case is a word of the conflict's detail, or None if both must commit."""
    outcomes = [(first, second, word, overlap(p, first, second)) for first, second, word in cases]
    wrong = [(first, second, got) for first, second, word, got in outcomes
             if not (got is None if word is None else got and got[0] == "40001" and word in got[1])]
    expect(not wrong, "\n".join(map(str, wrong)))


def a_shared_word_is_no_conflict(p):
    tenant = """CREATE FUNCTION norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
        CREATE TABLE users (id int PRIMARY KEY, email text, seen date); CREATE UNIQUE INDEX ON users (norm(email));
        CREATE FUNCTION due(date) RETURNS date IMMUTABLE RETURN $1 + 1; ALTER TABLE users SET (ttl_expiration_expression = 'due(seen)')"""
    later = """CREATE OR REPLACE FUNCTION due(date) RETURNS date IMMUTABLE RETURN $1 + 2;
        CREATE OR REPLACE FUNCTION norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower(trim($1))' """
    p.admin.rows("CREATE SCHEMA a; CREATE SCHEMA b; SET search_path = b")
    p.app.rows("SET search_path = a")
    expect_overlaps(p, [(tenant, tenant, None), (later, later, None),
                        ("CREATE DOMAIN email AS text", "TRUNCATE users", None),
                        ("CREATE DOMAIN b.email AS text; CREATE DOMAIN b.seen AS date", "ALTER TABLE users ADD z int", None),
                        ("CREATE TABLE n ()", "CREATE FUNCTION norm(int) RETURNS int IMMUTABLE RETURN 1", None),
                        ("CREATE FUNCTION b.lower(int) RETURNS int IMMUTABLE RETURN 1",
                         "CREATE TABLE more (s text); CREATE INDEX ON more (norm(s))", '"'),
                        ("ALTER FUNCTION b.due RENAME TO late",
                         "CREATE TABLE log (d date) WITH (ttl_expiration_expression = 'due(d)')", '"log"')])
    p.admin.rows("""CREATE SCHEMA util; CREATE FUNCTION util.same(int) RETURNS int IMMUTABLE RETURN $1;
        CREATE FUNCTION a.f(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT util.same($1)' """)
    expect_overlaps(p, [("CREATE TABLE parts (v int) PARTITION BY LIST (f(v))",
                         "CREATE FUNCTION util.same(text) RETURNS int IMMUTABLE RETURN 5", '"parts"')])


def a_partition_loads_beside_its_parents_keys(p):
    """pg_restore --jobs does this."""
    p.admin.rows("""CREATE TABLE sale (id int NOT NULL) PARTITION BY LIST (id); CREATE TABLE sale1 PARTITION OF sale FOR VALUES IN (1);
        CREATE TABLE sale2 PARTITION OF sale DEFAULT""")
    load = "TRUNCATE ONLY sale1; INSERT INTO sale1 VALUES (1)"
    expect_overlaps(p, [(load, "CREATE INDEX ON ONLY sale (id)", None), (load, "ALTER TABLE ONLY sale ADD UNIQUE (id)", None),
                        (load, "TRUNCATE ONLY sale2", None)])


def temporary_objects_are_no_migration(p):
    p.admin.rows("""CREATE TYPE mood AS ENUM ('a'); CREATE DOMAIN amount AS int; CREATE TABLE u (id int PRIMARY KEY, m mood, v int);
        INSERT INTO u VALUES (1, 'a', 1); CREATE FUNCTION f() RETURNS int RETURN 1; CREATE TABLE ev (k int, m mood) PARTITION BY LIST (k);
        CREATE TABLE ev0 PARTITION OF ev FOR VALUES IN (0); CREATE TABLE ev1 (LIKE ev); CREATE TABLE ev2 (LIKE ev)""")
    p.admin.rows("CREATE DOMAIN plus AS int; CREATE TABLE model (x plus)")
    cases = [("CREATE TEMP TABLE liked (LIKE model); INSERT INTO liked VALUES (-1)", "ALTER DOMAIN plus ADD CHECK (VALUE > 0)", '"plus"')]
    for i, end in enumerate(("ON COMMIT DROP", ""), 1):
        cases += [(f"CREATE TEMP TABLE a{i} (m mood) {end}; INSERT INTO a{i} VALUES ('a')",
                   f"ALTER DEFAULT PRIVILEGES GRANT {'SELECT' if end else 'INSERT'} ON TABLES TO PUBLIC", None),
                  (f"CREATE TEMP TABLE b{i} (LIKE u INCLUDING ALL) {end}", "BEGIN; CREATE INDEX ON u (v); COMMIT", None),
                  (f"CREATE TEMP TABLE c{i} {end} AS SELECT f(), * FROM u",
                   f"CREATE OR REPLACE FUNCTION f() RETURNS int RETURN {i} + 1", None),
                  (f"CREATE TEMP TABLE d{i} {end} AS TABLE u", f"ALTER TYPE mood ADD VALUE 'v{i}' BEFORE 'a'", None),
                  (f"SET TRANSACTION ISOLATION LEVEL READ COMMITTED; CREATE TEMP TABLE e{i} {end} AS TABLE ev",
                   f"ALTER TABLE ev ATTACH PARTITION ev{i} FOR VALUES IN ({i})", None),
                  (f"CREATE TEMP TABLE f{i} {end} AS SELECT (-1)::amount", f"ALTER DOMAIN amount ADD CHECK (VALUE <> {i})", '"amount"')]
    expect_overlaps(p, [*cases, ("CREATE TEMP VIEW w AS SELECT 'a'::mood", "ALTER TYPE mood RENAME VALUE 'a' TO 'z'", '"mood"'),
                        ("CREATE TEMP TABLE g (i int DEFAULT f()) ON COMMIT DROP", "ALTER FUNCTION f STABLE", None),
                        ("CREATE TEMP TABLE g (i int DEFAULT f())", "DROP FUNCTION f", '"f"'),
                        ("ALTER TYPE mood ADD VALUE 'last'", "CREATE TEMP TABLE h ON COMMIT DROP AS TABLE u", None),
                        ("CREATE TABLE n ()", "ALTER DEFAULT PRIVILEGES GRANT UPDATE ON TABLES TO PUBLIC", "default privileges")])


def roles_join_one_group_at_once(p):
    p.admin.rows("; ".join(f"CREATE ROLE j_{name}" for name in ("g", "r", "s", "a", "b", "c", "d", "gone", "late", "boss")))
    expect_overlaps(p, [("GRANT j_g TO j_r", "GRANT j_g TO j_s", None),
                        ("REVOKE j_g FROM j_r", "REVOKE j_g FROM j_s", None),
                        ("CREATE ROLE j_x IN ROLE j_g", "CREATE ROLE j_y IN ROLE j_g", None),
                        ("CREATE ROLE j_z; GRANT j_g TO j_z", "DROP ROLE j_y", None),
                        ("GRANT j_r TO j_s", "GRANT j_s TO j_r", '"j_r"'),
                        ("GRANT j_g TO j_r", "ALTER ROLE j_r LOGIN", '"j_r"'),
                        ("GRANT j_a TO j_b; GRANT j_c TO j_d", "SELECT", None),
                        ("GRANT j_b TO j_c", "GRANT j_d TO j_a", '"j_a"'),
                        ("GRANT j_gone TO j_r", "DROP ROLE j_gone", '"j_gone"'),
                        ("DROP ROLE j_late", "GRANT j_late TO j_r", '"j_late"')])
    for session in p.admin, p.app:
        session.rows("SET sherd.postgres_version = 17")
    p.admin.rows("GRANT j_g TO j_boss WITH ADMIN OPTION")
    revoke, grant = "REVOKE ADMIN OPTION FOR j_g FROM j_boss", "GRANT j_g TO {} GRANTED BY j_boss"
    expect_overlaps(p, [(revoke, grant.format("j_s"), '"j_g"'), (grant.format("j_r"), revoke + " CASCADE", '"j_g"')])


def a_statement_that_waited_does_not_say_that_it_skips(p):
    p.admin.rows("CREATE TABLE t (i int, j int)")
    p.admin.rows("BEGIN; ALTER TABLE t DROP j")
    p.app.begin("ALTER TABLE t ADD IF NOT EXISTS j int")
    expect(p.waits(p.app, p.admin), "the statement does not wait")
    p.admin.rows("COMMIT")
    return [fields(body)["M"] for kind, body in p.app.until(b"Z") if kind in b"NE"], p.app.ask("SELECT j FROM t")


def a_cascade_reaches_the_domain_of_another_role(p):
    p.admin.rows("""CREATE ROLE one_schema_author; CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1;
        ALTER FUNCTION f OWNER TO one_schema_author; CREATE DOMAIN d AS int CHECK (f(VALUE) > 0)""")
    return p.app.ask("SET ROLE one_schema_author; DROP FUNCTION f CASCADE; SELECT 0::d")


def a_statement_keeps_its_turn(p):
    """It waits between two changes, and has to be analyzed again after the first."""
    seen = []
    for block, end, messages in itertools.product(("", "BEGIN"), ("COMMIT", "ROLLBACK"), (
            [(b"Q", b"TABLE t\0")], [(b"Q", b"UPDATE t SET i = 2 RETURNING *\0")], extended("TABLE t"))):
        p.admin.rows("DROP TABLE IF EXISTS t; CREATE TABLE t AS SELECT 1 AS i")
        p.admin.rows("BEGIN; ALTER TABLE t ADD j int")
        p.app.rows(block or "SELECT")
        p.app.send(*messages)
        expect(p.waits(p.app, p.admin), "the statement does not wait")
        p.other.begin("ALTER TABLE t ADD k int DEFAULT 3")
        expect(p.waits(p.other, p.admin), "the second change does not wait")
        p.admin.rows(end)
        seen.append((block, end, messages[0], p.app.answer()))
        p.app.rows("ROLLBACK")
        expect(p.other.answer() == [], "the second change fails")
    return seen


def retries_share_one_lock_timeout(p):
    """The query waits twice, each time for less than the timeout, because the first change leads it to another table."""
    p.admin.rows("CREATE TABLE a (i int); CREATE TABLE b (i int); CREATE VIEW v AS TABLE a; "
                 "CREATE SCHEMA later; CREATE VIEW later.v AS TABLE b")
    p.other.rows("BEGIN; LOCK b")
    p.admin.rows("BEGIN; DROP VIEW v")
    p.app.rows("SET lock_timeout = '2s'; SET search_path = public, later")
    p.app.begin("TABLE v")
    expect(p.waits(p.app, p.admin), "the query does not wait")
    p.admin.rows("SELECT pg_sleep(1.5); COMMIT")
    p.other.rows("SELECT pg_sleep(1.5); COMMIT")
    got = p.app.answer()
    expect(got == "55P03", got)


def only_lone_queries_pass_a_rewrite(p):
    """The rewrite admits readers while it waits for an advisory lock."""
    p.admin.rows("""CREATE FUNCTION slowly(n int) RETURNS int LANGUAGE plpgsql AS $$
        BEGIN PERFORM pg_advisory_xact_lock(1); RETURN n; END $$""")
    select_all, value = "SELECT * FROM t WHERE at = $1", "2020-01-01 10:00+05"
    for before, messages, outcome in (
            (None, extended("SELECT count(*) FROM t WHERE id = $1", 1), (False, [("1",)])),
            (None, [*Wire.statement("CREATE TEMP TABLE made AS " + select_all, value), *extended("SELECT count(*) FROM made")],
             (True, [("1",)])),
            ("BEGIN", [*Wire.statement("DECLARE c CURSOR FOR " + select_all, value), *extended("FETCH c")], None),
            ("BEGIN", extended(select_all, value), None)):
        p.admin.rows("DROP TABLE IF EXISTS t; CREATE TABLE t AS SELECT 1 AS id, timestamp '2020-01-01 05:00' AS at")
        p.other.rows("SELECT pg_advisory_lock(1)")
        p.admin.begin("ALTER TABLE t ALTER id TYPE int8 USING slowly(id), ALTER at TYPE timestamptz")
        expect(p.waits(p.admin, p.other), "the rewrite does not wait")
        if before:
            p.app.rows(before)
        p.app.send(*messages)
        has_waited = p.waits(p.app, p.admin)
        p.other.rows("SELECT pg_advisory_unlock(1)")
        got = has_waited, p.app.answer()
        p.app.rows("ROLLBACK")
        expect(p.admin.answer() == [] and got == (outcome or (True, [("1", "2020-01-01 05:00:00+00")])), (messages[0], got))


def a_schema_change_passes_its_own_parse(p):
    p.admin.rows("CREATE TABLE t AS SELECT 1 AS i; CREATE INDEX by_i ON t (i); SET lock_timeout = '20s'")
    for change in "REINDEX INDEX CONCURRENTLY by_i", "CREATE UNIQUE INDEX ON t (i)", "VACUUM FULL t", "ALTER TABLE t ADD PRIMARY KEY (i)":
        p.admin.parse("UPDATE t SET i = 1")
        expect(told(p.admin.extended(change)) == [], change)


# ---- snapshots ----

OBJECTS = """CREATE SCHEMA shop; CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, b int);
    CREATE DOMAIN amount AS int CHECK (VALUE > 0); CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN $1 * 2;
    CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
    CREATE TABLE shop.item (id serial PRIMARY KEY, m mood DEFAULT 'sad' CHECK (m <> 'glad'), p pair DEFAULT '(1,2)', a amount);
    CREATE INDEX doubled ON shop.item (twice(id)); CREATE VIEW sad AS SELECT id, 'shop.item'::regclass FROM shop.item WHERE m = 'sad';
    CREATE TRIGGER kept BEFORE INSERT ON shop.item FOR EACH ROW EXECUTE FUNCTION keep(); CREATE POLICY few ON shop.item USING (id < 9);
    COMMENT ON TABLE shop.item IS 'old'; GRANT SELECT ON shop.item TO PUBLIC"""
CHANGES = ("ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'; ALTER TYPE mood RENAME TO feeling; ALTER FUNCTION twice RENAME TO doubles;"
           "ALTER SCHEMA shop RENAME TO store; COMMENT ON TABLE store.item IS 'new'; CREATE DOMAIN late AS int",
           "DROP SCHEMA store CASCADE; DROP TYPE feeling, pair, amount; DROP FUNCTION doubles, keep; CREATE TABLE fresh (l late)")
DEFINITIONS = """
    SELECT oid::regclass, relacl, obj_description(oid), relnamespace::regnamespace, oid::regclass::text FROM pg_class WHERE oid >= 16384
        AND relname !~ '^pg_' AND relpersistence = 'p' ORDER BY relname;
    SELECT attname, format_type(atttypid, atttypmod), atttypid::regtype, pg_get_expr(adbin, adrelid) FROM pg_attribute
        JOIN pg_class c ON c.oid = attrelid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
        WHERE relname = 'item' ORDER BY attnum;
    SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE oid >= 16384 ORDER BY 1; SELECT pg_get_triggerdef(oid) FROM pg_trigger;
    SELECT indexdef FROM pg_indexes WHERE schemaname !~ '^pg_' ORDER BY 1; SELECT definition FROM pg_views WHERE viewname = 'sad';
    SELECT oid::regprocedure, pg_get_functiondef(oid) FROM pg_proc WHERE proname ~ '^(twice|doubles|keep)$' ORDER BY proname;
    SELECT enumlabel FROM pg_enum ORDER BY 1; SELECT qual FROM pg_policies;
    SELECT description FROM pg_description WHERE objoid >= 16384 AND description <> 'mine';
    SELECT table_name, column_name, udt_name FROM information_schema.columns WHERE table_schema IN ('public', 'shop', 'store')
        ORDER BY 1, 2;
    SELECT classid::regclass, objid, refobjid FROM pg_depend WHERE refobjid >= 16384 ORDER BY 1, 2, 3"""


def catalogs_keep_their_snapshot(p):
    """Also if the first statement has read nothing, and beside another session's temporary objects."""
    p.admin.rows(OBJECTS)
    before = p.app.rows(DEFINITIONS)
    for first in "SELECT 1", "SELECT count(*) FROM pg_class":
        for disabled in "", "catalog_shortcuts":
            p.app.rows(f"SET sherd.disable = '{disabled}'; {READER}; {first}")
            (name,), = p.app.rows("SELECT pg_export_snapshot()")
            p.watcher.rows(CHANGES[0])
            p.admin.rows("CREATE TEMP TABLE scratch (l late); CREATE TEMP VIEW look AS TABLE scratch; COMMENT ON TABLE scratch IS 'mine'")
            after = p.app.rows(DEFINITIONS)
            expect(after == before, set(after) ^ set(before))
            p.admin.rows("DISCARD TEMP; " + CHANGES[1])
            p.other.rows(f"{READER}; SET TRANSACTION SNAPSHOT '{name}'")
            for session in p.app, p.other:
                after = session.rows(DEFINITIONS)
                expect(after == before, set(after) ^ set(before))
                expect(session.rows("SELECT 'fresh'::regclass, 'late'::regtype") == [("fresh", "late")], "a new object has no name")
            p.other.rows("COMMIT")
            p.app.rows("COMMIT")
            p.admin.rows("DROP TABLE fresh; DROP DOMAIN late; " + OBJECTS)
            before = p.app.rows(DEFINITIONS)


def the_first_statement_takes_the_snapshot(p):
    p.admin.rows("CREATE TABLE t (i int)")
    seen = []
    for number, first in enumerate(("SELECT 1", "SELECT FROM t WHERE false", "SET LOCAL work_mem = '8MB'", "LOCK t IN ACCESS SHARE MODE")):
        p.app.rows(f"{SNAPSHOT}; {first}")
        p.admin.rows(f"INSERT INTO t VALUES (1); CREATE TABLE new{number} ()")
        seen.append(p.app.ask("SELECT count(*) FROM pg_class WHERE relname ~ '^new'; SELECT count(*) FROM t; COMMIT"))
    return seen


def other_transactions_see_fresh_catalogs(p):
    count = "SELECT count(*) FROM pg_class WHERE relname ~ '^new'"
    for number, (begin, then) in enumerate((("BEGIN", ""), ("BEGIN ISOLATION LEVEL READ COMMITTED", ""),
                                            (SNAPSHOT, "CREATE TABLE own ();"))):
        p.app.rows(f"{begin}; {count}")
        p.admin.rows(f"CREATE TABLE new{number} ()")
        expect(p.app.rows(f"{then} {count}; COMMIT") == [(str(number + 1),)], f"{begin} sees an old catalog")


def a_snapshot_refuses_what_it_would_misread(p):
    """PostgreSQL reads the new definition in each case, so its dump has other rows, or does not load."""
    for migration, outcome in (("ALTER TYPE a.mood RENAME VALUE 'sad' TO 'blue'", "40001"),
                               ("ALTER TYPE a.pair ADD ATTRIBUTE z int", "40001"),
                               ("ALTER SCHEMA a RENAME TO c; ALTER SCHEMA b RENAME TO a", "40001"),
                               ("DROP TABLE a.t; CREATE TABLE a.t ()", "40001"),
                               ("ALTER TYPE a.mood ADD VALUE 'glad' BEFORE 'sad'; DELETE FROM a.t", [("{sad}", "(1)")])):
        for level in "REPEATABLE READ", "SERIALIZABLE":
            p.admin.rows("""DROP SCHEMA IF EXISTS a, b, c CASCADE; CREATE SCHEMA a; CREATE SCHEMA b; CREATE TABLE b.t ();
                CREATE TYPE a.mood AS ENUM ('sad'); CREATE TYPE a.pair AS (x int);
                CREATE TABLE a.t AS SELECT '{sad}'::a.mood[] AS m, '(1)'::a.pair AS p""")
            p.app.rows(f"BEGIN ISOLATION LEVEL {level} READ ONLY; SELECT pg_export_snapshot(), count(*) FROM pg_class")
            p.admin.rows(migration)
            got = p.app.ask("TABLE a.t")
            expect(got == outcome, (migration, level, got))
            p.app.rows("ROLLBACK")


def a_dump_refuses_a_restarted_sequence(p):
    p.admin.rows("CREATE TABLE t (id serial); INSERT INTO t VALUES (DEFAULT), (DEFAULT)")
    for change in "SELECT nextval('t_id_seq')", "TRUNCATE t RESTART IDENTITY", "ALTER SEQUENCE t_id_seq RESTART":
        p.app.rows(f"{READER}; SELECT pg_export_snapshot(), count(*) FROM pg_class")
        p.admin.rows(change)
        got = p.app.ask("SELECT last_value >= 2 FROM t_id_seq")
        expect(got == ([("t",)] if "nextval" in change else "40001"), (change, got))
        p.app.rows("ROLLBACK")


def a_schema_change_may_follow_a_catalog_query(p):
    p.admin.rows("CREATE TABLE t AS SELECT 1 AS i")
    return [p.app.ask(f"BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) >= 0 FROM pg_indexes; {change}; COMMIT")
            for change in ("CREATE INDEX ON t (i)", "ALTER TABLE t ALTER i TYPE int8", "LOCK t")]


def a_writer_gets_present_names(p):
    p.admin.rows("CREATE TABLE t (id serial)")
    p.app.rows(f"{SNAPSHOT}; SELECT count(*) FROM pg_class")
    p.admin.rows("ALTER TABLE t RENAME TO old; CREATE TABLE t (id serial)")
    return p.app.ask("SELECT 'old'::regclass, 'old'::regclass::text, pg_get_serial_sequence('t', 'id')")


def a_new_function_does_not_fail_a_prepared_statement(p):
    p.admin.rows("CREATE FUNCTION f(int) RETURNS int RETURN 1")
    parse, *rest = Wire.statement("SELECT f($1)", 1)
    p.app.send(parse, SYNC)
    p.app.answer()
    p.admin.rows("DROP FUNCTION f; CREATE FUNCTION f(int8) RETURNS int RETURN 2")
    p.app.send(*rest, SYNC)
    return p.app.answer()


def a_snapshot_lends_no_old_privilege(p):
    p.admin.rows("CREATE ROLE one_schema_clerk; CREATE TABLE pay AS SELECT 1 AS cents; GRANT SELECT ON pay TO one_schema_clerk")
    p.app.rows(f"SET ROLE one_schema_clerk; {SNAPSHOT}; SELECT count(*) FROM pg_class")
    p.admin.rows("REVOKE SELECT ON pay FROM one_schema_clerk")
    return [p.app.ask("SELECT relacl::text ~ 'clerk' FROM pg_class WHERE relname = 'pay'"), p.app.ask("TABLE pay")]


# ---- what a transaction has read ----

def an_attached_partition_is_a_conflict(p):
    """The books are closed with the number of sales, and a sale is accepted only while they are open."""
    first = "CREATE TABLE sale_1 PARTITION OF sale FOR VALUES IN (1)"
    count = "INSERT INTO closed SELECT count(*) FROM sale"
    caught = "DO $$ BEGIN INSERT INTO {} VALUES (2); EXCEPTION WHEN {} THEN INSERT INTO closed VALUES (0); END $$"
    p.admin.rows("CREATE ROLE one_schema_owner")
    for existing, read in (("", count), (first, count), (first, count + " WHERE month = 2"), (first, count + " WHERE month = 1"),
                           (first, count + "; SET LOCAL ROLE one_schema_owner; SELECT lo_create(0); RESET ROLE"),
                           (first, caught.format("sale", "check_violation")), (first, caught.format("refund", "foreign_key_violation"))):
        p.admin.rows(f"""DROP TABLE IF EXISTS sale, closed, refund; CREATE TABLE sale (month int PRIMARY KEY) PARTITION BY LIST (month);
            CREATE TABLE closed (n int8); CREATE TABLE sale_2 (month int PRIMARY KEY); {existing};
            CREATE TABLE refund (month int {"REFERENCES sale" * ("refund" in read)})""")
        p.app.rows(f"BEGIN; {read}; TABLE closed")
        p.admin.rows("ALTER TABLE sale ATTACH PARTITION sale_2 FOR VALUES IN (2)")
        p.other.rows("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO sale SELECT 2 WHERE NOT EXISTS (TABLE closed); COMMIT")
        expect(p.admin.rows("TABLE sale") == [("2",)], "the sale was not accepted")
        got = p.app.ask("COMMIT")
        expect(got == ([] if "month = 1" in read else "40001"), (existing, read, got))


def the_reads_of_a_schema_change_are_validated(p):
    p.admin.rows("""CREATE TABLE rate AS SELECT 100 AS cents; CREATE TABLE done (step int);
        CREATE FUNCTION rate() RETURNS int STABLE LANGUAGE plpgsql AS $$ BEGIN RETURN (TABLE rate); END $$""")
    seen = []
    for change in ("ADD cents int DEFAULT rate()", "ALTER price TYPE int8 USING price * rate()", "ADD CHECK (price < rate())",
                   "ADD CHECK (price < rate()), ADD UNIQUE (price)", "ADD cents int DEFAULT rate() + random() UNIQUE"):
        p.admin.rows("DROP TABLE IF EXISTS item; CREATE TABLE item AS SELECT 3 AS price; DELETE FROM done")
        p.admin.rows(f"BEGIN ISOLATION LEVEL SERIALIZABLE; ALTER TABLE item {change}; INSERT INTO done VALUES (1)")
        p.app.rows("BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE rate SET cents = cents + 1 WHERE NOT EXISTS (TABLE done); COMMIT")
        seen.append((change, p.admin.ask("COMMIT")))
    return seen


def main():
    beside = [statements_wait_for_the_new_schema, parse_keeps_its_locks, parse_gives_its_locks_back, parse_can_be_interrupted,
              parse_takes_part_in_deadlocks, the_first_statement_takes_the_snapshot, a_snapshot_lends_no_old_privilege,
              the_reads_of_a_schema_change_are_validated, a_writer_gets_present_names, a_new_function_does_not_fail_a_prepared_statement,
              a_schema_change_may_follow_a_catalog_query, a_statement_keeps_its_turn, an_upsert_waits_for_its_index,
              a_schema_change_judges_the_new_schema, a_cascade_reaches_the_domain_of_another_role,
              a_stable_function_gets_a_usable_snapshot, a_batch_of_rows_can_be_cancelled,
              a_statement_that_waited_does_not_say_that_it_skips, a_prepared_star_follows_its_fields, a_table_is_like_a_composite_type,
              a_cached_literal_follows_nested_types, a_whole_row_lets_its_table_change, a_whole_row_fills_its_parents_type_by_name,
              a_star_in_a_row_keeps_its_columns, an_inherited_trigger_sees_its_own_tables_row]
    alone = [a_repeated_deadlock_is_reported, retries_share_one_lock_timeout, catalogs_keep_their_snapshot,
             other_transactions_see_fresh_catalogs, a_snapshot_refuses_what_it_would_misread, an_attached_partition_is_a_conflict,
             a_dump_refuses_a_restarted_sequence, only_lone_queries_pass_a_rewrite, a_schema_change_passes_its_own_parse,
             a_row_value_follows_its_type, a_prepared_row_does_not_shift, a_dropped_field_decides_nothing,
             overlapping_migrations_do_not_miss_each_other, a_shared_word_is_no_conflict, temporary_objects_are_no_migration,
             a_partition_loads_beside_its_parents_keys, roles_join_one_group_at_once, another_database_lets_a_table_change]

    def play(case, ports):
        with contextlib.closing(Wire(ports[0])) as w:
            w.rows(f"CREATE DATABASE {case.__name__}")
        with contextlib.closing(Play(ports, case.__name__)) as p:
            return case(p)

    def run(case):
        ours = play(case, [cluster.sql_port(n) for n in (1, 2, 3)])
        if case in beside:
            expect_as_postgres(ours, play(case, [pg.port] * 3))

    with Postgres() as pg, Cluster() as cluster:
        return run_cases([(case.__name__, lambda case=case: run(case)) for case in beside + alone
                          if case.__name__ in sys.argv[1:] or not sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())

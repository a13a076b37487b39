#!/usr/bin/python3
"""What PostgreSQL cannot tell about stored code: test_stored_code.py [CASE...]"""
import contextlib
import sys
import tempfile

import psycopg2

from cluster import query
from server import Failed, Server, expect, run_cases


def expect_rows(conn, sql, rows):
    got = query(conn, sql)
    expect(got == rows, f"{sql}: {got}")


def refused(conn, sql, sqlstate):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return expect(e.pgcode == sqlstate, f"{sql}: {e.pgcode} {e}")
    raise Failed(f"not refused: {sql}")


def later_constraints(conn, folder):
    """A domain in an index key gets constraints that need a session, or that the stored rows fail."""
    query(conn, """
        CREATE FUNCTION is_small(n int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN PERFORM; RETURN n < 100; END';
        CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * n; END';
        CREATE DOMAIN called AS int; CREATE DOMAIN failed AS int; CREATE DOMAIN timed AS int;
        CREATE TABLE keyed (id int PRIMARY KEY, n int); INSERT INTO keyed VALUES (1, 1), (2, -2), (3, NULL);
        CREATE UNIQUE INDEX ON keyed ((n::called)); CREATE INDEX ON keyed ((n::failed), twice(id));
        CREATE INDEX ON keyed (id) WHERE n::timed > 0;
        CREATE DOMAIN inner_one AS int; CREATE TYPE boxed AS (n inner_one); CREATE INDEX ON keyed (id) WHERE n > ('(-5)'::boxed).n""")
    query(conn, "ALTER DOMAIN inner_one ADD CHECK (VALUE > 0)")
    query(conn, "ALTER DOMAIN called ADD CHECK (is_small(VALUE))")
    query(conn, "ALTER DOMAIN failed ADD CHECK (VALUE > 0); ALTER DOMAIN failed SET NOT NULL")
    query(conn, "ALTER DOMAIN timed ADD CHECK (current_setting('TimeZone') <> '')")
    for sql in (f"BACKUP DATABASE sherd TO 'file://{folder}/b'", f"VERIFY ARCHIVE 'file://{folder}/b'",
                f"RESTORE DATABASE sherd AS copied FROM 'file://{folder}/b'", f"RESTORE TABLE keyed AS back FROM 'file://{folder}/b'",
                "REINDEX TABLE keyed", "REINDEX TABLE CONCURRENTLY keyed", "CREATE INDEX ON keyed (n)"):
        query(conn, sql)
    expect_rows(conn, "SELECT * FROM sherd_check()", [])
    for table in ("keyed", "back"):
        expect_rows(conn, f"SELECT count(*) FROM {table}", [(3,)])
        refused(conn, f"INSERT INTO {table} VALUES (4, 1)", "23505")
        refused(conn, f"INSERT INTO {table} VALUES (4, 100)", "23514")
    refused(conn, "CREATE INDEX ON keyed (((id - 2)::failed))", "23514")


def lost_privileges(conn, folder):
    """The owner of a table can no longer call a function of its index."""
    query(conn, """
        CREATE ROLE keeper; CREATE SCHEMA tools; GRANT USAGE ON SCHEMA tools TO keeper;
        CREATE FUNCTION tools.half(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN n / 2; END';
        CREATE FUNCTION slot(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN tools.half(n); END';
        CREATE TABLE kept (n int); ALTER TABLE kept OWNER TO keeper; INSERT INTO kept VALUES (4); CREATE UNIQUE INDEX ON kept (slot(n))""")
    query(conn, "REVOKE USAGE ON SCHEMA tools FROM keeper")
    query(conn, f"BACKUP DATABASE sherd TO 'file://{folder}/p'")
    query(conn, f"RESTORE TABLE kept AS returned FROM 'file://{folder}/p'")
    refused(conn, "REINDEX TABLE returned", "42501")
    query(conn, "GRANT USAGE ON SCHEMA tools TO keeper")
    refused(conn, "INSERT INTO returned VALUES (5)", "23505")


def temporary_functions(conn, folder):
    """An index ends with the session of its temporary function, so a restore leaves it out."""
    query(conn, """
        CREATE FUNCTION pg_temp.brief(n int) RETURNS int IMMUTABLE RETURN n;
        CREATE TABLE lasting (n int); INSERT INTO lasting VALUES (1); CREATE INDEX ON lasting (pg_temp.brief(n));
        CREATE INDEX ON lasting (n) WHERE pg_temp.brief(n) > 0; CREATE INDEX stays ON lasting (n)""")
    for sql in (f"BACKUP DATABASE sherd TO 'file://{folder}/t'", f"VERIFY ARCHIVE 'file://{folder}/t'", "DROP TABLE lasting",
                f"RESTORE DATABASE sherd AS later FROM 'file://{folder}/t'", f"RESTORE TABLE lasting FROM 'file://{folder}/t'",
                "INSERT INTO lasting VALUES (2)"):
        query(conn, sql)
    expect_rows(conn, "SELECT indexname FROM pg_indexes WHERE tablename = 'lasting'", [("stays",)])
    expect_rows(conn, "SELECT sum(n) FROM lasting", [(3,)])


def names_in_literals(conn, folder):
    """Jobs have no session to look up the names inside a composite value, and a name may have lost its object."""
    query(conn, """
        CREATE SCHEMA aside; CREATE TYPE aside.mood AS ENUM ('calm'); CREATE FUNCTION aside.one() RETURNS int RETURN 1;
        CREATE TYPE named AS (r regclass, t regtype, s regnamespace, f regproc, m aside.mood);
        CREATE TABLE aside.gone (); CREATE TABLE refers (id int, n named); CREATE TABLE dangles (id int, n named)""")
    value = "'(refers,aside.mood,aside,aside.one,calm)'::named"
    query(conn, f"INSERT INTO refers VALUES (1, {value}), (1, NULL); INSERT INTO dangles SELECT * FROM refers")
    query(conn, f"CREATE UNIQUE INDEX CONCURRENTLY ON refers (id) WHERE n = {value}")
    query(conn, "CREATE INDEX ON dangles (id) WHERE n <> '(aside.gone,,,,)'::named; DROP TABLE aside.gone")
    for sql in (f"BACKUP DATABASE sherd TO 'file://{folder}/v'", f"VERIFY ARCHIVE 'file://{folder}/v'", "DROP TABLE dangles",
                f"RESTORE DATABASE sherd AS renamed FROM 'file://{folder}/v'"):
        query(conn, sql)
    with contextlib.closing(psycopg2.connect(conn.dsn, dbname="renamed")) as copy:
        copy.autocommit = True
        expect_rows(copy, "SELECT count(*) FROM dangles", [(2,)])
        expect_rows(copy, "SELECT * FROM sherd_check('refers')", [])
        refused(copy, f"INSERT INTO refers VALUES (1, {value})", "23505")
        query(copy, """
            CREATE TYPE target AS (r regclass); CREATE TABLE one (); CREATE TABLE two ();
            CREATE TABLE links (id int, t target); INSERT INTO links VALUES (1, '(one)'), (2, '(two)');
            CREATE UNIQUE INDEX ON links (id) WHERE t = '(one)'::target""")
        for sql in "ALTER TABLE one RENAME TO zero", "ALTER TABLE two RENAME TO one", "INSERT INTO links VALUES (1, '(one)')":
            query(copy, sql)
        refused(copy, "INSERT INTO links VALUES (2, '(one)')", "23505")
        for sql in "DROP TABLE one", "CREATE TABLE one ()":
            query(copy, sql)
        expect_rows(copy, "SELECT * FROM sherd_check('links') UNION ALL SELECT * FROM sherd_check('refers')", [])
        query(copy, """
            CREATE TABLE routed (t target) PARTITION BY LIST ((t = '(one)'::target));
            CREATE TABLE to_one PARTITION OF routed FOR VALUES IN (true); INSERT INTO routed VALUES ('(one)')""")
        query(copy, "ALTER TABLE one RENAME TO two")
        refused(copy, "CREATE TABLE one ()", "23514")
        query(copy, "ALTER TABLE two RENAME TO one")


def field_collations(conn, _):
    query(conn, """
        CREATE COLLATION anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
        CREATE TABLE person (mail text COLLATE anycase, city text COLLATE "tr-x-icu", street text COLLATE "de-x-icu");
        CREATE FUNCTION has_at(s text) RETURNS bool LANGUAGE plpgsql AS $$BEGIN PERFORM; RETURN s ~ '@'; END$$;
        CREATE FUNCTION vet() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
            ASSERT NEW.mail COLLATE "C" LIKE '%@%' AND has_at(NEW.mail COLLATE "C") AND NEW.city < NEW.street COLLATE "C";
            RETURN NEW;
        END$$;
        CREATE TRIGGER vet BEFORE INSERT ON person FOR EACH ROW EXECUTE FUNCTION vet();
        CREATE FUNCTION people() RETURNS SETOF person STABLE LANGUAGE sql AS 'SELECT * FROM person';
        INSERT INTO person VALUES ('a@b', 'I', 'z')""")
    expect_rows(conn, """SELECT split_part(mail COLLATE "C", '@', 1) FROM people() WHERE mail COLLATE "C" LIKE 'a%'""", [("a",)])
    for search in "has_at(mail)", "mail LIKE 'a%'":
        refused(conn, f"SELECT {search} FROM people()", "0A000")
    query(conn, "CREATE FUNCTION is_z(p person) RETURNS bool LANGUAGE plpgsql AS $$BEGIN PERFORM; RETURN p.street = 'Z'; END$$")
    expect_rows(conn, "SELECT is_z(p) FROM person p", [(False,)])
    query(conn, "ALTER TABLE person ALTER street TYPE text COLLATE anycase")
    expect_rows(conn, "SELECT is_z(p) FROM person p", [(True,)])
    query(conn, """CREATE TABLE grows (n int); CREATE TYPE nests AS (n int); CREATE TABLE once (g grows UNIQUE, s nests UNIQUE);
                   INSERT INTO once VALUES ('(1)', '(1)')""")
    query(conn, "ALTER TABLE grows ADD t text COLLATE anycase")
    query(conn, "ALTER TYPE nests ADD ATTRIBUTE g grows")
    query(conn, "INSERT INTO once VALUES ('(1,a)', ROW(1, '(1,a)'))")
    for values in "'(1,A)'", "'(1,)'", "NULL, ROW(1, '(1,A)')":
        refused(conn, f"INSERT INTO once VALUES ({values})", "23505")
    query(conn, """
        CREATE DOMAIN needed AS int NOT NULL; CREATE TABLE below (k int, m needed); CREATE VIEW above AS TABLE below;
        CREATE FUNCTION fall_back() RETURNS trigger LANGUAGE plpgsql AS
            'BEGIN INSERT INTO below VALUES (NEW.k, coalesce(NEW.m, NEW.k)); RETURN NEW; END';
        CREATE TRIGGER fall_back INSTEAD OF INSERT ON above FOR EACH ROW EXECUTE FUNCTION fall_back()""")
    expect_rows(conn, "INSERT INTO above VALUES (1) RETURNING k", [(1,)])
    for rest in "(1) RETURNING m", "(1) RETURNING (SELECT m)", "(NULL)":
        refused(conn, f"INSERT INTO above VALUES {rest}", "23502")


def unused_arguments(conn, _):
    """A sub-select is computed whether or not the body of an inlined function uses it."""
    query(conn, "CREATE SEQUENCE calls; CREATE FUNCTION ignores(n bigint) RETURNS int LANGUAGE sql AS 'SELECT 1'")
    query(conn, "SELECT ignores((SELECT nextval('calls')))")
    expect_rows(conn, "SELECT nextval('calls')", [(2,)])


def calls_guard_casts(conn, _):
    """PostgreSQL tries the cast first, and fails. Every release of sherd has kept the written order."""
    query(conn, """CREATE TABLE texts (id int PRIMARY KEY, s text); INSERT INTO texts VALUES (1, '7'), (2, 'x');
                   CREATE FUNCTION is_number(s text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN s ~ '^[0-9]+$'; END$$""")
    expect_rows(conn, "SELECT id FROM texts WHERE is_number(s) AND s::int > 5", [(1,)])
    expect_rows(conn, "SELECT id FROM texts WHERE is_number(s) AND 10 / (2 - id) > 5 AND s <> '' FOR UPDATE", [(1,)])
    expect_rows(conn, "SELECT s FROM unnest(ARRAY['7', 'x']) s WHERE is_number(s) AND s::int > 5", [("7",)])


def main():
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as folder, Server(values={"backup.directories": f"[{folder}]"}) as server:
        conn = server.start().connect()
        return run_cases([(case.__name__, lambda case=case: case(conn, folder))
                          for case in (later_constraints, lost_privileges, temporary_functions, names_in_literals,
                                       field_collations, unused_arguments, calls_guard_casts)
                          if case.__name__ in sys.argv or len(sys.argv) == 1])


if __name__ == "__main__":
    sys.exit(main())

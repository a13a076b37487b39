#!/usr/bin/python3
"""sherd.postgres_version: where it is set, what it decides, and what must not depend on it. The shapes of the system relations, the
keywords and the settings are compared with PostgreSQL 15, 17 and 18. Needs root: PostgreSQL runs as user postgres."""
import contextlib
import os
import subprocess
import sys

import psycopg2

from cluster import Cluster, query
from postgres import Postgres, expect_as_postgres, programs
from server import Server, await_that, expect, expect_text, run_cases
from wire import Wire, fields


@contextlib.contextmanager
def session(port, major=None, **options):
    with contextlib.closing(Wire(port, settings={"sherd.postgres_version": major} if major else None, **options)) as w:
        yield w


def error_of(w, sql):
    return next((fields(body)["C"] for kind, body in w.query(sql) if kind == b"E"), None)


def major_seen(port, user="sherd", dbname="sherd", **options):
    """The version that a new connection is told, which must be the same in every place."""
    with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=port, user=user, dbname=dbname, **options)) as db:
        said = query(db, "SELECT version(), current_setting('server_version'), current_setting('server_version_num'), "
                         "(SELECT setting FROM pg_settings WHERE name = 'sherd.postgres_version')")[0]
        major = db.server_version // 10000
        expect(said[0].startswith(f"PostgreSQL {major}.0 ") and said[1].startswith(f"{major}.0 ") and
               said[2:] == (f"{major}0000", str(major)), said)
        return major


def where_it_is_set(c):
    expect(major_seen(c.port) == 15, "the default")
    for major in 17, 18:
        expect(major_seen(c.port, options=f"-c sherd.postgres_version={major}") == major, "for a connection")
    with session(c.port) as w:
        for sql in ("CREATE DATABASE new", "CREATE USER old", "ALTER DATABASE new SET sherd.postgres_version = 17",
                    "ALTER ROLE old SET sherd.postgres_version = 15"):
            w.rows(sql)
        expect([major_seen(c.port), major_seen(c.port, dbname="new"), major_seen(c.port, "old", "new")] == [15, 17, 15], "stored ones")
        w.rows("ALTER SYSTEM SET sherd.postgres_version = 17")
        await_that(lambda: major_seen(c.port) == 17, "it holds for the cluster")
        w.rows("ALTER SYSTEM RESET sherd.postgres_version")
        await_that(lambda: major_seen(c.port) == 15, "it is reset")
        expect(error_of(w, "SET sherd.postgres_version = 16") == "22023", "another version is taken")
    with session(c.port) as w:
        told = [body for kind, body in w.query("SET sherd.postgres_version = 17") if kind == b"S"]
        expect(len(told) == 1 and told[0].startswith(b"server_version\x0017.0 "), told)
        for sql, path in ("SET sherd.postgres_version = 18", b'"$user", public'), ("BEGIN; SET LOCAL search_path = a", b"a"), (
                "SELECT 1", None), ("COMMIT", b'"$user", public'):
            told = [body for kind, body in w.query(sql) if kind == b"S" and body.startswith(b"search_path")]
            expect(told == ([b"search_path\0" + path + b"\0"] if path else []), (sql, told))
    expect_text(c.cli("local", "up", "--dir", c.dir, "--postgres", "17", check=False).stderr, "was made with --postgres 15")
    expect_text(c.cli("local", "up", "--dir", c.dir, "--postgres", "16", check=False).stderr, "15, 17 or 18")


def the_configuration_is_the_default(_):
    with Server(values={"sql.postgres_version": 16}) as s:
        s.refuses("must be 15, 17 or 18")
    with Server(values={"sql.postgres_version": 17}) as s:
        port = s.start().ports["sql"]
        expect([major_seen(port), major_seen(port, options="-c sherd.postgres_version=15")] == [17, 15], "sql.postgres_version")
        with session(port) as w:
            w.rows("CREATE DATABASE copy TEMPLATE postgres")
        with session(port, database="copy") as w:
            expect(w.rows("SELECT * FROM sherd_schema_changes()") == [], "the server's own queries depend on the default")


def plans_follow_the_session(c):
    sql = "SELECT daticulocale FROM pg_database WHERE datname = 'sherd'"
    with session(c.port) as w:
        w.rows(f"PREPARE p AS {sql}")
        w.rows(f"CREATE FUNCTION locale() RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN ({sql}); END$$")
        w.rows(f"CREATE FUNCTION pinned() RETURNS text LANGUAGE plpgsql SET sherd.postgres_version = 15 AS $$BEGIN RETURN ({sql}); END$$")
        for major, error in ((15, None), (17, "42703"), (15, None)):
            w.rows(f"SET sherd.postgres_version = {major}")
            seen = [error_of(w, use) for use in (sql, "EXECUTE p", "SELECT locale()", "SELECT pinned()") for _ in range(2)]
            expect(seen == [error] * 6 + [None] * 2, f"as {major}: {seen}")


def stored_queries_keep_their_version(c):
    columns = {15: "daticulocale", 17: "datlocale"}
    with session(c.port) as w:
        w.rows("CREATE DATABASE stored")
    for major, column in columns.items():
        with session(c.port, major, database="stored") as w:
            some = f"SELECT count(*) FROM pg_database WHERE {column} IS NULL AND datname = 'stored'"
            w.rows(f"CREATE VIEW all_{major} AS SELECT * FROM pg_attribute WHERE attrelid = 1259 AND attnum = 1")
            w.rows(f"CREATE VIEW writer_{major} AS SELECT * FROM pg_stat_bgwriter")
            w.rows(f"CREATE MATERIALIZED VIEW kept_{major} AS {some}")
            w.rows(f"CREATE FUNCTION bound_{major}() RETURNS bigint RETURN ({some})")
            w.rows(f"CREATE TABLE guarded_{major} AS SELECT 1 AS n")
            w.rows(f"CREATE POLICY p ON guarded_{major} USING (n = ({some}))")
            w.rows(f"ALTER TABLE guarded_{major} ENABLE ROW LEVEL SECURITY; GRANT SELECT ON guarded_{major} TO PUBLIC")
            w.rows("CREATE TABLE pg_stat_io AS SELECT 'mine' AS whose; CREATE VIEW io_15 AS TABLE pg_stat_io" if major == 15 else
                   "CREATE VIEW io_17 AS SELECT count(reads) FROM pg_stat_io; CREATE ROLE reader")

    def answers(database, major):
        with session(c.port, major, database=database) as w:
            out = []
            for made in columns:
                w.rows(f"REFRESH MATERIALIZED VIEW kept_{made}; REFRESH MATERIALIZED VIEW kept_{made}")
                out += [w.rows(f"TABLE {name}_{made}") for name in ("all", "writer", "io")]
                expect(w.rows(f"SELECT bound_{made}(), * FROM kept_{made}") == [("1", "1")], f"made as {made}, read as {major}")
                expect(w.rows(f"SET ROLE reader; TABLE guarded_{made}; RESET ROLE") == [("1",)], f"the policy of {made} as {major}")
                expect_text(w.rows(f"SELECT pg_get_viewdef('kept_{made}')")[0][0], columns[made])
            return out

    wanted = answers("stored", 15)
    expect([len(rows[0]) for rows in wanted] == [26, 11, 1, 26, 4, 1] and wanted[2::3] == [[("mine",)], [("0",)]], wanted)
    expect(wanted[0][0][3] == "-1" and wanted[3][0][3] == "4", "the fourth column is attstattarget in 15, and attlen in 17")
    expect(answers("stored", 17) == wanted, "as 17 the views have other rows")
    with session(c.port) as w:
        w.rows(f"BACKUP DATABASE stored TO 'file://{c.dir}/backup'")
        w.rows(f"RESTORE DATABASE stored AS restored FROM 'file://{c.dir}/backup'")
    expect(answers("restored", 17) == answers("restored", 15) == wanted, "a restored backup differs")


def catalog_of(w):
    """Columns by relation, keywords, and the names of settings."""
    relations = {}
    for name, column in w.rows("SELECT attrelid::regclass, attname || ' ' || atttypid::regtype FROM pg_attribute "
                               "WHERE attrelid < 16384 AND attnum > 0 ORDER BY attrelid, attnum"):
        relations.setdefault(name, []).append(column)
    return relations, sorted(w.rows("SELECT * FROM pg_get_keywords()")), set(w.rows("SELECT name FROM pg_settings"))


def shapes_are_those_of_postgres(c):
    ours, theirs = {}, {}
    for major in (15, 17, 18):
        with Postgres(major=major) as pg, session(pg.port) as w:
            theirs[major] = catalog_of(w)
        with session(c.port, major) as w:
            ours[major] = catalog_of(w)
            for name in ours[major][0]:
                w.rows(f"TABLE {name}")

    def names(columns):
        return [column.split()[0] for column in columns]

    def new(by_major, before, major, name):
        """sherd tells some types by the nearest one, so only those that the version has changed are compared."""
        return [column for column in by_major[major][0][name] if column not in by_major[before][0].get(name, ())]

    for before, major in (15, 17), (17, 18):
        for name in ours[major][0].keys() & theirs[major][0].keys():
            expect_as_postgres(names(ours[major][0][name]), names(theirs[major][0][name]), name)
            expect_as_postgres(new(ours, before, major, name),
                               [column.replace("anyarray", "text") for column in new(theirs, before, major, name)], name)
        added = {name for name in theirs[major][0].keys() - theirs[before][0].keys()
                 if not name.endswith("_index") and "toast" not in name}
        expect_as_postgres(ours[major][0].keys() - ours[before][0].keys(), added, "new relations")
        expect_as_postgres(ours[major][1], theirs[major][1], "keywords")
        expect_as_postgres(ours[before][2] - ours[major][2], (theirs[before][2] - theirs[major][2]) & ours[before][2], "dropped settings")
        expect_as_postgres(ours[major][2] - ours[before][2] - theirs[major][2], set(), "added settings")


def definitions_keep_the_shapes_of_18(c):
    with session(c.port) as w:
        for major in 17, 18:
            w.rows(f"SET sherd.postgres_version = {major}")
            w.rows(f"CREATE VIEW class_{major} AS SELECT * FROM pg_class WHERE oid = 1259")
            w.rows(f"CREATE FUNCTION version_{major}(pg_class) RETURNS text LANGUAGE sql AS "
                   "$$SELECT current_setting('sherd.postgres_version')$$")
        for major, run_as in (15, "15"), (17, "17"), (18, "17"):
            w.rows(f"SET sherd.postgres_version = {major}")
            expect([len(w.rows(f"TABLE class_{made}")[0]) for made in (17, 18)] == [33, 34], f"the views as {major}")
            expect(w.rows("SELECT version_17(NULL), version_18(NULL)") == [(run_as, "18")], f"the functions as {major}")


def older_statements_keep_their_meaning(c):
    """In PostgreSQL 18, OLD and NEW of RETURNING collide with a trigger's variables, and its own casts cannot be replaced."""
    with session(c.port, 18) as w:
        w.rows("""CREATE TABLE counted (n int); CREATE TABLE log (n int); INSERT INTO counted VALUES (1); INSERT INTO log VALUES (70);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
                UPDATE log SET n = n + 1 RETURNING WITH (OLD AS was) old.n * 1000 + new.n * 100 + was.n INTO new.n; RETURN new; END$$;
            CREATE TRIGGER note BEFORE UPDATE ON counted FOR EACH ROW EXECUTE FUNCTION note();
            SET sherd.postgres_version = 17;
            CREATE FUNCTION given(old log, new int) RETURNS int BEGIN ATOMIC UPDATE log SET n = 0 RETURNING old.n + new; END;
            SET sherd.postgres_version = 18;
            CREATE FUNCTION before() RETURNS int BEGIN ATOMIC UPDATE log SET n = 5 RETURNING old.n; END""")
        expect(w.rows("UPDATE counted SET n = 2 RETURNING old.n, new.n") == [("1", "1270")], "a trigger's variables")
        expect(w.rows("SELECT given(ROW(3), 4)") == [("7",)], "parameters")
        w.rows("ALTER TABLE log RENAME TO old")
        expect(w.rows("SELECT before()") == [("0",)], "a table that is renamed")
        expect_text(w.rows("SELECT pg_get_functiondef('before'::regproc)")[0][0], "RETURNING WITH (OLD AS old_1) old_1.n")
        expect(error_of(w, "UPDATE old SET n = 1 RETURNING WITH (OLD AS o) o.xmin") == "0A000", "xmin of the old row")
        w.rows("""DROP CAST IF EXISTS (int AS bytea); CREATE FUNCTION bytea(int) RETURNS bytea RETURN 'own'::bytea;
            CREATE CAST (int AS bytea) WITH FUNCTION public.bytea(int); CREATE FUNCTION pg_get_acl(oid, oid, int) RETURNS int RETURN 7""")
        expect(w.rows("SELECT 1::bytea, bytea(1), 1::int2::bytea, pg_get_acl(0, 0, 0)") == [("\\x6f776e", "\\x6f776e", "\\x0001", "7")],
               "a user's cast and functions")


def the_clients_of_17_and_18_begin_with_tls(_):
    class Secure(Cluster):
        def __init__(self):
            super().__init__(1, postgres=17)
            self.flags.append("--secure")

    with Secure() as c, open(f"{c.dir}/password") as password:
        env = {**os.environ, "PGPASSWORD": password.readline().strip()}
        for major in (17, 18):
            said = subprocess.run([f"{programs(major)}/psql", "-XAt", f"host=127.0.0.1 port={c.port} user=sherd sslnegotiation=direct "
                                   f"sslmode=verify-full sslrootcert={c.dir}/certs/ca.crt channel_binding=require",
                                   "-c", "SELECT ssl, current_setting('server_version_num') FROM pg_stat_ssl WHERE pid = pg_backend_pid()"],
                                  env=env, capture_output=True, text=True, timeout=120)
            expect(said.stdout == "t|170000\n", said)


CASES = (where_it_is_set, the_configuration_is_the_default, plans_follow_the_session, stored_queries_keep_their_version,
         shapes_are_those_of_postgres, definitions_keep_the_shapes_of_18, older_statements_keep_their_meaning,
         the_clients_of_17_and_18_begin_with_tls)

if __name__ == "__main__":
    programs(17), programs(18)
    with Cluster(1) as cluster:
        code = run_cases([(f.__name__, lambda f=f: f(cluster)) for f in CASES if f.__name__ in (sys.argv[1:] or [f.__name__])])
    sys.exit(code)

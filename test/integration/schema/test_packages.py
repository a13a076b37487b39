#!/usr/bin/python3
"""docs/using/extensions.md: extensions that are written in SQL, beside PostgreSQL. packages.sql has most of the cases.

    test_packages.py [--seed N] [--graphs N] [--long] [CASE...]

It needs Debian's PostgreSQL, whose setting extension_destdir lets it read extensions from a private folder."""
import argparse
import concurrent.futures
import contextlib
import functools
import itertools
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import types

import psycopg2

from cluster import Cluster, query
from migration import SOURCE_SETTINGS, source_with
from nodes.test_join import joining
from postgres import Postgres, expect_as_postgres, report_difference
from server import Server, expect, expect_text, run_cases
from site_commands import PATIENCE_S, Site

PARTS = re.split(r"^== (.*)\n", pathlib.Path(__file__).with_name("packages.sql").read_text(), flags=re.M)
FILES = dict(zip(PARTS[1::2], PARTS[2::2], strict=True))
STATEMENTS = FILES.pop("statements").splitlines()


def write(folder, files):
    """Returns the paths of the primary control files."""
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())
    return [str(folder / name) for name in files if name.endswith(".control") and "--" not in name]


def connect(port, **options):
    conn = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd", **options)
    conn.autocommit = True
    return conn


def outcome(conn, sql):
    conn.notices.clear()
    try:
        return sorted(map(str, query(conn, sql) or [])), [notice.splitlines()[0] for notice in conn.notices]
    except psycopg2.Error as e:
        return e.pgcode, e.diag.message_primary


def refusal(conn, sql):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        return f"{e.pgcode} {e}"
    raise AssertionError(f"{sql} has succeeded")


def compare(w, statements):
    conns, wrong = [connect(port) for port in w.ports], 0
    for sql in statements:
        ours, theirs = (outcome(conn, sql) for conn in conns)
        is_defect = theirs[0] == "XX000"  # PostgreSQL fails so at some circles of dependencies.
        wrong += ours != theirs and not is_defect and report_difference(f"{sql}\n  sherd      {ours}\n  PostgreSQL {theirs}", ours)
    expect(not wrong, f"{wrong} statements differ")
    expect(not (problems := w.site.sql("SELECT * FROM sherd_check()")), problems)


def tool(w, name, port, *args, stdin=None):
    done = subprocess.run([f"{w.pg.bin}/{name}", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", *args], input=stdin, text=True,
                          capture_output=True, check=False)
    expect(done.returncode == 0, done.stderr)
    return re.sub(r"^(--.*|\\(un)?restrict .*|)\n", "", done.stdout, flags=re.M)


def statements_and_dumps(w):
    w.site.sherd("extension", "add", *write(w.shared, FILES))
    compare(w, ["ALTER SCHEMA public OWNER TO sherd; COMMENT ON SCHEMA public IS NULL", *STATEMENTS])
    expect_as_postgres(*(tool(w, "psql", port, "-Xc", r"\dx+ kit") for port in w.ports))
    dumps = [tool(w, "pg_dump", port) for port in w.ports]
    expect_as_postgres(*dumps)
    for port, dump in zip(w.ports, reversed(dumps), strict=True):
        query(connect(port), "CREATE DATABASE loaded")
        tool(w, "psql", port, "-X", "-v", "ON_ERROR_STOP=1", "loaded", stdin=dump)
        expect_as_postgres(tool(w, "pg_dump", port, "loaded"), dump)
    expect_text(refusal(connect(w.ports[0]), "ALTER EXTENSION kit UPDATE TO broken"), '"kit--1.1--broken.sql", near line 4')
    # PostgreSQL's views leave out what it finds through extension_destdir.
    rows = w.site.sql("""SELECT v::text FROM pg_available_extension_versions v WHERE name = 'kit' AND version IN ('1.1', '2')
        UNION ALL SELECT e::text FROM pg_available_extensions e WHERE name IN ('open', 'top') ORDER BY 1""")
    expect([row for row, in rows] == ['(kit,1.1,t,t,f,t,,{plpgsql},"the kit\'s A")', '(kit,2,f,t,f,t,,{citext},"the kit\'s A")',
                                      "(open,,,)", "(top,1,1,)"], rows)
    expect_text(refusal(connect(w.ports[0]), "SET ROLE ann; CREATE EXTENSION open VERSION '1' SCHEMA kit_private"), "42501")
    w.site.sql("ALTER TABLE lib.setting SET (sharding = 'hash', shards = 2)")
    compare(w, ["drop table lib.setting"])


def random_change(r):
    n, other = r.randrange(3), r.randrange(3)
    return r.choice([f"CREATE TABLE IF NOT EXISTS t{n} (id serial)", f"DROP TABLE IF EXISTS t{n} CASCADE",
                     f"CREATE TABLE IF NOT EXISTS t{other} (id serial); CREATE OR REPLACE VIEW v{n} AS TABLE t{other}",
                     f"CREATE OR REPLACE FUNCTION f{n}() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION f{n} FROM PUBLIC",
                     f"DROP FUNCTION IF EXISTS f{n}", f"DROP VIEW IF EXISTS v{n}"])


def generated(w):
    """Random graphs of versions, whose scripts say when they run, under random statements."""
    for seed in range(w.args.seed, w.args.seed + w.args.graphs):
        r, name, versions = random.Random(seed), f"g{seed}", ["1", "10", "2", "a", "B", "c"]
        scripts = r.sample(versions, 2) + ["--".join(r.sample(versions, 2)) for _ in range(12)]
        files = {f"{name}--{s}.sql": f"DO $$ BEGIN RAISE WARNING '{s}'; END $$; {random_change(r)}; {random_change(r)}" for s in scripts}
        w.site.sherd("extension", "add", *write(w.shared, {f"{name}.control": "", **files}))
        statements = [f"CREATE SCHEMA {name}; SET search_path = {name}; SET client_min_messages = warning",
                      f"SELECT * FROM pg_extension_update_paths('{name}')"]
        for _ in range(25):
            version, member = r.choice(versions), r.choice(["TABLE t{}", "VIEW v{}", "FUNCTION f{}()"]).format(r.randrange(3))
            statements += r.choices([f"CREATE EXTENSION {name} VERSION '{version}'", f"ALTER EXTENSION {name} UPDATE TO '{version}'",
                                     f"ALTER EXTENSION {name} {r.choice(['ADD', 'DROP'])} {member}", random_change(r),
                                     f"DROP EXTENSION {name} {r.choice(['', 'CASCADE'])}"], [3, 3, 3, 1, 1])
            statements.append(f"""SELECT extversion, pg_describe_object(classid, objid, 0), initprivs::text FROM pg_extension e
                JOIN pg_depend ON refobjid = e.oid LEFT JOIN pg_init_privs ON objoid = objid WHERE extname = '{name}'""")
        compare(w, [*statements, f"DROP SCHEMA {name} CASCADE"])


def circles(w):
    """Random objects that depend on each other's parts, so that CASCADE may come back to what a statement alters."""
    relations = ["t", "t_low", "parent", "heir", "pair"]
    left = """SELECT attrelid::regclass, attname FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
        WHERE relnamespace = 'circle'::regnamespace AND relkind NOT IN ('i', 'I') AND attnum > 0 AND NOT attisdropped"""
    for seed in range(w.args.seed, w.args.seed + w.args.graphs):
        r = random.Random(seed)
        statements = ["""BEGIN; CREATE SCHEMA circle; SET search_path = circle; SET client_min_messages = warning;
            CREATE EXTENSION ltree; CREATE TYPE pair AS (id int, a int); CREATE TABLE typed OF pair;
            CREATE TABLE t (id int PRIMARY KEY, a int) PARTITION BY RANGE (id); CREATE TABLE t_low PARTITION OF t DEFAULT;
            CREATE TABLE parent (id int PRIMARY KEY, a int); CREATE TABLE heir () INHERITS (parent)"""]
        parts = [(relation, "a") for relation in ("t", "parent", "pair")]
        for n in range(6):
            (source, column), target = r.choice(parts), r.choice(["t", "parent", "pair"])
            reads = f"(NULL::pair).{column} IS NULL AS x" if source == "pair" else f"{column} IS NULL AS x FROM {source} GROUP BY id"
            add_part = f"ALTER TYPE pair ADD ATTRIBUTE c{n} d{n} CASCADE" if target == "pair" else f"ALTER TABLE {target} ADD c{n} d{n}"
            statements += [f"""CREATE VIEW v{n} AS SELECT {reads}; CREATE FUNCTION f{n}() RETURNS bool RETURN (TABLE v{n});
                CREATE DOMAIN d{n} AS bool DEFAULT f{n}(); {add_part}"""]
            statements += [f"ALTER EXTENSION ltree ADD VIEW v{n}"] * (r.random() < 0.3)
            parts.append((target, f"c{n}"))
        statements += [f"ALTER EXTENSION ltree ADD {'TYPE' if x == 'pair' else 'TABLE'} {x}" for x in r.sample(relations, 2)]
        drops = [f"ALTER TYPE pair DROP ATTRIBUTE {c}" if x == "pair" else f"ALTER TABLE {x} DROP {c}" for x, c in parts]
        for drop in [*drops, "ALTER TABLE t DROP CONSTRAINT t_pkey", "ALTER TABLE parent DROP CONSTRAINT parent_pkey"]:
            statements += ["SAVEPOINT s", f"{drop} CASCADE; {left}", "ROLLBACK TO s"]
        compare(w, [*statements, "ROLLBACK"])


def add(w, files, code=0):
    with tempfile.TemporaryDirectory() as folder:
        done = w.site.sherd("extension", "add", *(write(pathlib.Path(folder), files) or [folder]), code=code)
    return done.stdout + done.stderr


def files_are_read(w):
    control, script = "default_version = '1'\ncomment = 'é'\n", "\\echo no\nCREATE VIEW word AS\nSELECT 'é'::text;\n"
    forms = [{"x.control": control.replace("\n", end).encode(codec), "x--1.sql": script.replace("\n", end).encode(codec)}
             for codec, end in [("utf-8-sig", "\r\n"), ("utf-8", "\r")]]
    forms += [{"x.control": control, "x--1.control": "encoding = latin1", "x--1.sql": script.encode("latin1")},
              {"extension/x.control": control + "directory = 'my files'", "my files/x--1.sql": script},
              {"x.control": control, "sql/x--1.sql": script, "sql/x--1--2--3.sql": "?", 'sql/x--{a, "b"}.sql': ""}]
    for files in forms:
        add(w, files)
        rows = w.site.sql("BEGIN; CREATE EXTENSION x; SELECT word.*, comment FROM word, sherd_extensions WHERE name = 'x'")
        expect(rows == [("é", "é")], f"{files}: {rows}")
    for change, message in [({"x--1.sql": script.encode("latin1")}, '"x--1.sql" line 3'), ({"x--1.sql": "SELECT\0"}, "zero byte"),
                            ({"x.control": control.encode("utf-16")}, "UTF-16"), ({"x--1.sql": script.encode("utf-16-be")}, "UTF-16"),
                            ({"x.control": control + "schema = 'a"}, '"x.control" line 3'), ({"x.control": "colour = 1"}, '"colour"'),
                            ({"x.control": "trusted = maybe"}, "Boolean"), ({"x.control": "default_version = 2"}, "x--2.sql"),
                            ({"x.control": "encoding = morse"}, "unknown encoding"), ({"x--1.control": "directory = a"}, "secondary"),
                            ({"x--1.sql": "SELECT 'é';\nSELEC"}, "near line 2"), ({"x--2.sql": " " * (25 << 20)}, "24 MB"),
                            ({"x--1.sql": "CREATE TYPE t; CREATE FUNCTION t_in(cstring) RETURNS t AS 'x' LANGUAGE C"}, '"t_in"')]:
        expect_text(add(w, {"x.control": control, "x--1.sql": script, **change}, code=1), message)
    expect_text(add(w, forms[-1]), "x: unchanged")
    expect_text(add(w, {}, code=1), "0 control files")
    expect_text(add(w, {"citext.control": ""}, code=1), "built in")


def list_and_remove(w):
    conn = connect(w.ports[0])
    add(w, {"y.control": "default_version = 1", "y--1.sql": "-- in @extschema@"})
    expect_text(refusal(conn, 'CREATE SCHEMA "a\nb"; CREATE EXTENSION y SCHEMA "a\nb"'), "line break")
    expect_text(refusal(conn, 'CREATE SCHEMA "$user"; CREATE EXTENSION y SCHEMA "$user"'), "search path")
    query(conn, "CREATE EXTENSION y; CREATE ROLE plain")
    expect_text(refusal(conn, "CREATE TYPE single AS ENUM (); ALTER EXTENSION y ADD TYPE single[]"), "42P17")
    expect(re.search(r"y +\| 1 +\| sherd", said := w.site.sherd("extension", "list").stdout), said)
    expect_text(w.site.sherd("extension", "remove", "y", code=1).stderr, 'installed in database "sherd"')
    query(conn, "DROP EXTENSION y")
    for call in "sherd_remove_extension('y')", "sherd_add_extension('y', '{}', '{}')":
        expect_text(refusal(conn, f"SET ROLE plain; SELECT {call}"), "42501")
    w.site.sherd("extension", "remove", "y")
    expect_text(refusal(conn, "CREATE EXTENSION y"), "0A000", "sherd extension add")


def concurrent_changes(w):
    """Two new members do not conflict. A new member and a drop do, whichever commits first."""
    add(w, {"z.control": "default_version = 1", "z--1.sql": ""})
    one, other = connect(w.ports[0]), connect(w.ports[0])
    query(one, "CREATE EXTENSION z; CREATE SEQUENCE z1; CREATE SEQUENCE z2")
    query(one, "BEGIN; ALTER EXTENSION z ADD SEQUENCE z1")
    query(other, "ALTER EXTENSION z ADD SEQUENCE z2")
    query(one, "COMMIT")
    adds, drops = "ALTER EXTENSION z ADD FUNCTION zf", ["DROP FUNCTION IF EXISTS zf", "DROP EXTENSION IF EXISTS z"]
    pairs = [pair for drop in drops for pair in ((adds, drop), (drop, adds))]
    for (first, second), then in itertools.product(pairs, ["", *drops]):
        query(one, "DROP EXTENSION IF EXISTS z; CREATE EXTENSION z; CREATE OR REPLACE FUNCTION zf() RETURNS int RETURN 1")
        query(one, f"BEGIN; {first}")
        query(other, second)
        expect_text(refusal(one, f"{then}; COMMIT"), "40001")
        query(one, "ROLLBACK")
    compare(w, [])


def owners_beside_role_changes(w):
    """A new object conflicts with dropping its owner, whichever commits first. Only an open membership conflicts with a rename."""
    add(w, {"o.control": "default_version = 1", "o--1.sql": ""})
    one, other = connect(w.ports[0]), connect(w.ports[0])
    objects = ["TABLE o ()", "EXTENSION o", "SCHEMA o", "SEQUENCE o", "TYPE o AS ENUM ()", "FUNCTION o() RETURNS int RETURN 1",
               "PUBLICATION o", "ROLE o IN ROLE maker"]
    uses = [f"SET ROLE maker; CREATE {o}; RESET ROLE" for o in objects] + ["CREATE TABLE o (); ALTER TABLE o OWNER TO maker"]
    ends = ["DROP ROLE maker", "ALTER ROLE maker RENAME TO former", "DROP ROLE maker; CREATE ROLE maker"]
    pairs = [pair for use in uses for end in ends for pair in ((use, end), (end, use))]
    query(one, "CREATE DATABASE model")
    for first, second in pairs + [(ends[0], f"CREATE DATABASE o OWNER maker {how}") for how in ("", "TEMPLATE model")]:
        query(one, "CREATE ROLE maker SUPERUSER")
        query(one, f"BEGIN; {first}")
        query(other, second)
        if first == ends[1] and "IN ROLE" in second:
            query(one, "COMMIT")
            expect(query(one, "SELECT pg_has_role('o', 'former', 'member')") == [(True,)], "the member has lost its group")
            query(one, "DROP ROLE o, former")
            continue
        if ends[1] in (first, second) and "IN ROLE" not in first:
            query(one, "COMMIT")
            expect(outcome(one, "DROP ROLE former")[0] == "2BP01", f"the object has lost its owner: {first}; {second}")
            query(one, "DROP OWNED BY former; DROP ROLE former")
            continue
        expect(outcome(one, "COMMIT")[0] == "40001", f"{first} has committed after {second}")
        query(one, "DROP DATABASE IF EXISTS o")
        query(one, "DROP OWNED BY maker; " * (first in ends) + "DROP ROLE IF EXISTS o, maker, former")
    query(one, "CREATE ROLE maker SUPERUSER")
    query(one, f"BEGIN; {ends[0]}")
    query(other, "SET ROLE maker; CREATE SUBSCRIPTION o CONNECTION 'host=127.0.0.1 user=r' PUBLICATION p "
                 "WITH (connect = false, slot_name = NONE); RESET ROLE")
    expect(outcome(one, "COMMIT")[0] == "40001", "a subscription has lost its owner")
    query(one, "DROP SUBSCRIPTION o")
    query(one, f"BEGIN; SAVEPOINT s; {uses[0]}; ROLLBACK TO s; CREATE SEQUENCE o_kept")
    query(other, f"{ends[2]} SUPERUSER")
    query(one, "COMMIT")

    def repeat(conn, sql):
        for n in range(20):
            query(conn, f"BEGIN; {sql.format(n)}")
            query(conn, "COMMIT")
    changes = ["SET ROLE maker; CREATE SEQUENCE o{}", "SET ROLE maker; CREATE TEMP TABLE o () ON COMMIT DROP",
               "ALTER ROLE maker CONNECTION LIMIT {}", "GRANT USAGE ON o_kept TO maker"]
    sessions = [connect(w.ports[0]) for _ in changes]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(repeat, sessions, changes))
    query(one, f"{uses[0]}; {ends[1]}; CREATE SCHEMA AUTHORIZATION former")
    compare(w, [])


def a_node_joins_later(_):
    with Cluster(1) as cluster, tempfile.TemporaryDirectory() as folder:
        files = {"j.control": "default_version = 2", "j--1.sql": "CREATE TABLE j (n int)", "j--1--2.sql": "INSERT INTO j VALUES (2)"}
        cluster.cli("extension", "add", "-p", str(cluster.port + 1), *write(pathlib.Path(folder), files))
        for name in files:
            pathlib.Path(folder, name).unlink()
        for number, roles in (2, ["router"]), (3, ["metadata", "shard", "router"]):
            with joining(number, roles, cluster) as node:
                conn = node.start(PATIENCE_S).connect()
                expect(query(conn, "CREATE EXTENSION j; TABLE j") == [(2,)], f"node {number} has not run both scripts")
                query(conn, "DROP EXTENSION j")


def branches(w):
    add(w, {"b.control": "default_version = 1", "b--1.sql": "CREATE TABLE units AS SELECT 1 AS n"})
    w.site.sql("CREATE DATABASE trunk")
    w.site.sql("""CREATE EXTENSION b; CREATE EXTENSION citext; CREATE SEQUENCE joins; CREATE TYPE moves AS ENUM ();
        ALTER EXTENSION b ADD TYPE moves""", database="trunk")
    expect_text(str(outcome(connect(w.ports[0]), "CREATE DATABASE bare TEMPLATE trunk SCHEMA_ONLY true")), 'extension "b" are empty')
    w.site.sql("CREATE DATABASE twig TEMPLATE trunk MAX_COPY_BYTES 0")
    w.site.sql("""ALTER EXTENSION b DROP TABLE units; ALTER EXTENSION citext ADD SEQUENCE joins; ALTER EXTENSION b DROP TYPE moves;
        ALTER EXTENSION citext ADD TYPE moves""", database="twig")
    expect_text(w.site.sherd("branch", "diff", "twig").stdout, "dropped extension member table public.units", "= b", "= citext",
                "added extension member sequence public.joins", "changed extension member type public.moves")


def maintenance_beside_writers(w):
    """As pg_partman does, the code reads a busy table and then locks it. Its retries must end while the writer goes on."""
    conn = connect(w.ports[0])
    query(conn, "CREATE TABLE busy (id serial PRIMARY KEY)")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        maintenance = pool.submit(query, connect(w.ports[0], options=f"-c statement_timeout={PATIENCE_S}s"),
                                  "DO $$ BEGIN PERFORM max(id) FROM busy; PERFORM pg_sleep(0.2); ALTER TABLE busy ADD n int; END $$")
        while not concurrent.futures.wait([maintenance], 0.005).done:
            query(conn, "INSERT INTO busy DEFAULT VALUES")
        maintenance.result()


def source_of(w, name, scripts, sql):
    for extension, script in scripts.items():
        write(w.shared, {f"{extension}.control": "default_version = 1\ncomment = c\n" + "requires = below" * (extension == "typed"),
                         f"{extension}--1.sql": script})
    creation = "".join(f"CREATE EXTENSION IF NOT EXISTS {extension} CASCADE;" for extension in scripts)
    return source_with(w.pg, types.SimpleNamespace(nodes=1, sql_port=lambda _: w.ports[0]), name, creation + sql)


IDLE = """CREATE TYPE idle_kind AS ENUM ('a'); CREATE TABLE idle (k idle_kind PRIMARY KEY DEFAULT 'a', n serial);
    CREATE VIEW idle_view AS TABLE idle; INSERT INTO idle VALUES ('a'); SELECT pg_extension_config_dump('idle', '')"""


# It stands in for pg_cron on the source.
CRON = "CREATE SCHEMA cron; CREATE TABLE cron.job (jobname text, schedule text, command text, active bool)"


def migration_finds_uses(w):
    used = {"typed": "CREATE TYPE shade AS ENUM ('dark')", "below": "", "called": "CREATE FUNCTION helper() RETURNS int RETURN 1",
            "filled": "CREATE TABLE queue (n int)", "counted": "CREATE SEQUENCE tickets", "named": "CREATE SEQUENCE numbers",
            "casting": "CREATE CAST (int AS text) WITH INOUT AS ASSIGNMENT", "needed": "",
            "operating": "CREATE OPERATOR +# (LEFTARG = int, RIGHTARG = int, FUNCTION = int4pl)",
            "scheduled": "CREATE FUNCTION nightly() RETURNS int RETURN 1",
            "tracked": "CREATE PROCEDURE by_client() LANGUAGE plpgsql AS 'BEGIN END'",
            "searching": "CREATE TEXT SEARCH CONFIGURATION slang (COPY = simple)",
            "watching": """CREATE FUNCTION watch() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
                CREATE EVENT TRIGGER watch ON sql_drop EXECUTE FUNCTION watch()"""}
    m = source_of(w, "uses", {**used, "idle": IDLE, "pg_cron": CRON}, """CREATE EXTENSION dblink; CREATE EXTENSION seg;
        SELECT nextval('tickets'); INSERT INTO cron.job (command) VALUES ('SELECT nightly()');
        CREATE TABLE t (id int PRIMARY KEY, s shade[]); CREATE VIEW v AS SELECT '1'::seg;
        CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN HELPER () +# nextval(''numbers''); END';
        ALTER FUNCTION f DEPENDS ON EXTENSION needed; ALTER DATABASE uses SET default_text_search_config = 'public.slang'""")
    query(m.on_source(), "INSERT INTO queue VALUES (1); SET track_functions = pl; CALL by_client(); SELECT pg_stat_force_next_flush()")
    expect_text(m.run("check", code=1), "left out. dblink idle Remedy", f"lacks. {' '.join(sorted(used))} Remedy", "sherd extension add",
                "in C. seg Remedy", "public.queue cron.job Remedy")


def migration_names_differences(w):
    guarded = """CREATE TABLE secrets (id int PRIMARY KEY); CREATE POLICY open ON secrets USING (true); CREATE SEQUENCE steps;
        CREATE FUNCTION who() RETURNS name SECURITY DEFINER RETURN current_user; GRANT CREATE ON SCHEMA public TO pg_monitor"""
    rights = "DROP POLICY open ON secrets; ALTER FUNCTION who OWNER TO clerk"
    m = source_of(w, "altered", {"guarded": guarded, "idle": IDLE, "pg_cron": CRON},
                  f"CREATE ROLE clerk; {rights}; ALTER SEQUENCE steps INCREMENT 2")
    w.site.sherd("extension", "add", f"{w.shared}/guarded.control")
    expect_text(m.run("start", "--partial"), "SEQUENCE public.steps", "Access rules are not carried")
    expect_text(m.run("status", code=1), "POLICY public.secrets open: only in the cluster", "public.who() runs", "other access")
    w.site.sql(rights, database="altered")
    query(m.on_source(), "UPDATE idle SET k = k; INSERT INTO cron.job VALUES ('late', '@daily', 'SELECT', true)")
    said = m.run("cutover", "--one-way", "--max-lag", "30")
    expect_text(said, "now uses them: idle", "cron job late: @daily")
    expect("ACL" not in said, said)


MAIL = """CREATE SEQUENCE stamps; CREATE TYPE speed AS ENUM ('slow'); CREATE TABLE boxes (id serial PRIMARY KEY, name text);
    CREATE TABLE notes (box int REFERENCES boxes); INSERT INTO boxes (name) VALUES ('kept'), ('gone'); INSERT INTO notes VALUES (1);
    SELECT pg_extension_config_dump('boxes', 'WHERE id > 2'); CREATE VIEW names AS SELECT name FROM boxes;
    CREATE PROCEDURE open_box(name text) LANGUAGE plpgsql AS $$ BEGIN INSERT INTO boxes (name) VALUES (name);
        EXECUTE format('CREATE TABLE %1$I (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, old int, body text);
            CREATE INDEX ON %1$I (body);
            ALTER TABLE %1$I DROP old; ALTER EXTENSION mail ADD TABLE %1$I; INSERT INTO %1$I DEFAULT VALUES', name); END $$"""
MAIL_STATE = """SELECT b::text FROM boxes b UNION ALL SELECT n::text FROM notes n UNION ALL SELECT i::text FROM "In box" i
    UNION ALL SELECT t::text FROM t UNION ALL SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' AND tablename <> 'idle'
    UNION ALL SELECT concat_ws(' ', extversion, extowner::regrole, extcondition, relname, relowner::regrole, relreplident) FROM pg_class c
    JOIN pg_depend ON objid = c.oid JOIN pg_extension e ON e.oid = refobjid WHERE extname = 'mail' AND relkind = 'r'"""


def migration(w):
    """The tables and sequences of an added extension are carried, fenced and reopened like the application's."""
    m = source_of(w, "moving", {"mail": MAIL, "idle": IDLE, "quiet": "CREATE TABLE quiet (n int)"}, """CREATE ROLE postman;
        CREATE ROLE master SUPERUSER; DROP EXTENSION mail; SET ROLE master; CREATE EXTENSION mail; RESET ROLE;
        CALL open_box('In box'); CREATE VIEW unread AS TABLE "In box"; DELETE FROM boxes WHERE id = 2; SELECT nextval('stamps');
        ALTER TABLE notes REPLICA IDENTITY FULL, OWNER TO postman; CREATE INDEX ON boxes (name); GRANT SELECT ON idle TO PUBLIC;
        CREATE TABLE t (id int PRIMARY KEY, s speed); INSERT INTO t VALUES (1, 'slow')""")

    def on_source(sql):
        return query(m.on_source(options="-c default_transaction_read_only=off"), sql)

    def expect_equal():
        expect_as_postgres(*("\n".join(sorted(r for r, in rows)) for rows in (in_cluster(MAIL_STATE), on_source(MAIL_STATE))))
    in_cluster = functools.partial(w.site.sql, database="moving")
    w.site.sherd("extension", "add", f"{w.shared}/mail.control")
    m.run("start")
    expect_equal()
    if w.args.long:
        for change in ("CALL open_box('other')", "DROP INDEX boxes_name_idx; ALTER TABLE other ADD n int",
                       "ALTER EXTENSION mail DROP TABLE other; DROP TABLE other", "GRANT USAGE ON stamps TO postman"):
            on_source(change)
            m.run("start")
            expect_equal()
    write(w.shared, {"mail--1--2.sql": "ALTER TABLE boxes ADD size int; UPDATE boxes SET size = id; ALTER TYPE speed ADD VALUE 'fast'"})
    on_source("ALTER EXTENSION mail UPDATE TO '2'")
    expect_text(m.run("start", code=1), "versions of these extensions. mail 2")
    w.site.sherd("extension", "add", f"{w.shared}/mail.control")
    m.run("start")
    on_source("UPDATE idle SET k = k")
    m.run("verify")
    expect_text(m.run("status", code=1), "now uses them: idle")
    m.run("cutover", "--partial", "--max-lag", "30")
    for sql in "DELETE FROM notes", 'DELETE FROM "In box"', "SELECT nextval('stamps')":
        expect(refusal(m.on_source(options="-c default_transaction_read_only=off"), sql)[:5] in ("25006", "2200H"), sql)
    expect(in_cluster("SELECT nextval('stamps'), to_regclass('idle')") == [(2, None)], "the sequence has begun again")
    insert = "INSERT INTO boxes DEFAULT VALUES RETURNING id"
    (last,), = in_cluster(f"DELETE FROM notes; {insert}")
    m.run("verify")
    expect_equal()
    on_source("INSERT INTO quiet VALUES (1)")
    expect_text(m.run("status", code=1), "now uses them: quiet HINT")
    on_source("DROP EXTENSION quiet; ALTER TABLE notes DISABLE TRIGGER sherd_migrate_fence")
    expect_text(m.run("status", code=1), "no longer closed to writers", "public.notes")
    expect_text(m.run("reopen", "--force"), "sequence public.stamps")
    expect(on_source(insert) == [(last + 1,)], "reopen has not raised the sequence")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--graphs", type=int, default=3)
    parser.add_argument("--long", action="store_true")
    parser.add_argument("cases", nargs="*")
    w = types.SimpleNamespace(args=parser.parse_args())
    with contextlib.ExitStack() as stack:
        root = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        root.chmod(0o755)
        w.shared = root / "usr/share/postgresql/15/extension"
        w.shared.mkdir(parents=True)
        w.pg = Postgres([*SOURCE_SETTINGS, f"extension_destdir = '{root}'"])
        w.pg.bin = "/usr/lib/postgresql/15/bin"
        w.site = Site(stack.enter_context(Server()).start(PATIENCE_S))
        w.ports = w.site.ports[0], stack.enter_context(w.pg).port
        cases = [statements_and_dumps, generated, circles, files_are_read, list_and_remove, concurrent_changes,
                 maintenance_beside_writers, owners_beside_role_changes, branches, migration_finds_uses, migration_names_differences,
                 migration]
        cases += [a_node_joins_later] * w.args.long
        return run_cases([(c.__name__, functools.partial(c, w)) for c in cases if c.__name__ in (w.args.cases or [c.__name__])])


if __name__ == "__main__":
    sys.exit(main())

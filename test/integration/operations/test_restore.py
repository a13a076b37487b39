#!/usr/bin/python3
"""What a restore gives back when the backup or its target is unusual: test_restore.py [CASE...]"""
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

import psycopg2.errors

from cluster import BIN, query
from operations.test_backup import JOBS, dump, one, refused, same
from server import Server, await_that, expect, expect_text, run_cases
from wire import Wire


def said(conn, sql):
    del conn.notices[:]
    query(conn, sql)
    return "".join(conn.notices)


def database(server, name, sql="SELECT"):
    query(server.connect(), f"CREATE DATABASE {name}")
    conn = server.connect(name)
    query(conn, sql)
    return conn


def backup(conn, scope):
    url = f"'file://{tempfile.mkdtemp(dir=ROOT)}'"
    query(conn, f"BACKUP {scope} TO {url}")
    return url


def bad_indexes(a, b):
    db = database(a, "maps", """
        CREATE EXTENSION postgis; CREATE TABLE plain AS SELECT 1 AS n;
        CREATE TABLE t (id int PRIMARY KEY, g geometry, CONSTRAINT apart EXCLUDE (ST_X(ST_Transform(g, 3857)) WITH =));
        INSERT INTO t VALUES (1, NULL), (2, 'SRID=4326;POINT(13 52)'), (3, NULL);
        CREATE UNIQUE INDEX north ON t (ST_Y(ST_Transform(g, 3857))); COMMENT ON INDEX north IS 'lost';
        CREATE INDEX good ON t (ST_X(ST_Transform(g, 25833))); CREATE INDEX some_rows ON t (id) WHERE ST_X(ST_Transform(g, 3857)) > 0;
        CREATE TABLE whole (LIKE t) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF whole DEFAULT; INSERT INTO whole TABLE t;
        CREATE INDEX near ON whole USING gist (ST_Transform(g, 3857));
        CREATE TABLE saved AS SELECT * FROM spatial_ref_sys WHERE srid = 3857""")
    query(b.connect(), f"VERIFY ARCHIVE {backup(db, 'DATABASE maps')}")
    expect_text(said(db, f"VERIFY ARCHIVE {backup(db, 'TABLE t')}"), "WARNING", 'index "north"', "not verified")
    for sql in (f"CREATE ARCHIVE few TO 'file://{ROOT}/few' FOR TABLE t", "BACKUP few", "VERIFY ARCHIVE few RESTORE", "DROP ARCHIVE few"):
        query(db, sql)
    query(db, """CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1; CREATE INDEX own ON plain (f(n));
                 CREATE FUNCTION pg_temp.f(int) RETURNS int IMMUTABLE RETURN $1; CREATE INDEX brief ON plain (pg_temp.f(n))""")
    expect_text(said(db, f"VERIFY ARCHIVE {backup(db, 'TABLE plain')}"), "WARNING", 'index "own"', 'index "brief"')
    query(db, "DROP INDEX own, brief")
    expect_text(said(db, "DELETE FROM spatial_ref_sys WHERE srid = 3857"), "WARNING", "do not follow a change")
    url = backup(db, "DATABASE maps")
    refused(db, f"VERIFY ARCHIVE {url}", "55000", 'index "apart"', "3857")
    text = said(b.connect(), f"RESTORE DATABASE maps FROM {url}")
    expect_text(text, 'WARNING:  index "north"', "not kept unique", "exclusion constraint is not enforced", "3857")
    back = b.connect("maps")
    for table in "t", "whole":
        same(query(db, f"TABLE {table} ORDER BY 1"), query(back, f"TABLE {table} ORDER BY 1"))
    indexes = """SELECT indexrelid::regclass::text, indisvalid, pg_get_indexdef(indexrelid) FROM pg_index
                 WHERE indrelid::regclass::text IN ('t', 'whole', 'part') ORDER BY 1"""
    same([("good", True), ("near", False), ("t_pkey", True)], [row[:2] for row in query(back, indexes)])
    same([], query(back, "SELECT * FROM pg_description WHERE description = 'lost'"))
    query(back, "INSERT INTO spatial_ref_sys TABLE saved")
    for sql in re.findall("and run: (.*)", text):
        query(back, sql)
    same(query(db, indexes), query(back, indexes))
    same([], query(back, "SELECT * FROM sherd_check('t')"))

    bare = database(b, "bare")
    refused(bare, f"RESTORE TABLE t FROM {url}", "42704", "CREATE EXTENSION postgis")
    query(bare, f"RESTORE TABLE plain FROM {url}")


def takeover(a, b):
    """A restore that is resumed remembers what it left out, and does not take its own entries for duplicates."""
    db = database(a, "twice", """
        CREATE EXTENSION postgis; CREATE TABLE t (id int PRIMARY KEY, g geometry);
        CREATE UNIQUE INDEX east ON t (ST_X(ST_Transform(g, 3857)));
        INSERT INTO t VALUES (1, 'SRID=4326;POINT(13 52)'); DELETE FROM spatial_ref_sys WHERE srid NOT IN (4326, 25833);
        UPDATE spatial_ref_sys SET srid = 3857 WHERE srid = 25833""")
    query(db, """INSERT INTO t SELECT 2, g FROM t; CREATE TABLE wide AS SELECT n, 'x' AS v FROM generate_series(1, 100) n;
                 CREATE UNIQUE INDEX plain ON wide (abs(n)); CREATE UNIQUE INDEX covering ON wide ((-n)) INCLUDE (v)""")
    url = backup(db, "DATABASE twice")
    refused(db, f"VERIFY ARCHIVE {url}", "55000", 'index "east"', "same key")
    # The third batch is the last one of the table, so all its entries are written again.
    for point, what in ("SCHEMA_BUILT:3", "TABLE wide"), ("RESTORE_FENCED", "DATABASE twice"):
        b.stop()
        b.environment["SHERD_CRASH_AT"] = point
        refused(b.start().connect(), f"RESTORE {what} FROM {url}", None)
        b.wait_end()
        del b.environment["SHERD_CRASH_AT"]
        conn = b.start().connect()
        await_that(lambda conn=conn: not query(conn, JOBS), "the restore ends", 60)
    same([("covering",), ("plain",)], query(conn, "SELECT indexname FROM pg_indexes WHERE tablename = 'wide' ORDER BY 1"))
    same([], query(conn, "SELECT * FROM sherd_check('wide')"))
    same([("t_pkey", 2)], query(b.connect("twice"), "SELECT indexname, (SELECT count(*) FROM t) FROM pg_indexes WHERE tablename = 't'"))


def resumed_columns(_, b):
    """The node ends while the published copy computes a column. The function hangs only there, and only until a restart."""
    for end in signal.SIGKILL, signal.SIGTERM:
        name = end.name.lower()
        started = one(b.connect(), "SELECT pg_postmaster_start_time()::text")
        db = database(b, name, f"""
            CREATE FUNCTION id_of(c regclass) RETURNS oid IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
                PERFORM pg_sleep(600) WHERE current_database() <> '{name}' AND pg_postmaster_start_time() = '{started}'; RETURN c; END$$;
            CREATE TABLE t (c regclass, g oid GENERATED ALWAYS AS (id_of(c)) STORED); INSERT INTO t VALUES ('t')""")
        client = Wire(b.ports["sql"])
        client.send((b"Q", f"RESTORE DATABASE {name} AS {name}_copy FROM {backup(db, f'DATABASE {name}')}\0".encode()))
        await_that(lambda db=db: query(db, "SELECT 1 FROM pg_database WHERE datname = current_database() || '_copy'"), "the copy", 60)
        same([(False,)], query(b.connect(f"{name}_copy"), "SELECT g = c FROM t"))
        query(db, "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE 'RESTORE%'")
        b.stop(end)
        copy = b.start().connect(f"{name}_copy")
        await_that(lambda copy=copy: not query(copy, JOBS), "the restore ends", 60)
        expect(one(copy, "SELECT g = c FROM t"), f"after {name}, the column has its old value")


def partitions_by_ids(a, b):
    db = database(a, "logs", """
        CREATE TABLE log (t regclass PRIMARY KEY) PARTITION BY RANGE (t); CREATE TABLE rest PARTITION OF log DEFAULT;
        CREATE TABLE note (t regclass REFERENCES log); INSERT INTO log VALUES ('note'); INSERT INTO note TABLE log""")
    url = backup(db, "DATABASE logs")
    refused(db, f"VERIFY ARCHIVE {url}", "0A000", "partitioned by ids")
    query(db, f"VERIFY ARCHIVE {backup(db, 'TABLE note')}")
    refused(db, f"VERIFY ARCHIVE {backup(db, 'TABLE log')}", "0A000", "partitioned by ids")
    expect_text(said(b.connect(), f"RESTORE DATABASE logs FROM {url}"), 'WARNING:  partition "rest"', "NOT VALID")
    query(b.connect("logs"), "CREATE TABLE fresh PARTITION OF log DEFAULT; INSERT INTO log TABLE rest; DROP TABLE rest;"
                             "ALTER TABLE note VALIDATE CONSTRAINT note_t_fkey")
    expect_text(said(db, f"RESTORE TABLE note AS alone FROM {url}"), "FOREIGN KEY (t) REFERENCES public.log(t)")


def derived_from_ids(a, b):
    db = database(a, "derived", """
        CREATE TABLE t (c regclass PRIMARY KEY, o oid, g bigint GENERATED ALWAYS AS (c::oid) STORED, CHECK (g = c::oid::bigint));
        CREATE INDEX ON t (g); INSERT INTO t VALUES ('t', 't'::regclass);
        CREATE FUNCTION f(oid) RETURNS oid IMMUTABLE RETURN coalesce($1, 't'::regclass::oid); CREATE INDEX ON t (f(o));
        CREATE TABLE called (o oid, h oid GENERATED ALWAYS AS (f(o)) STORED); INSERT INTO called DEFAULT VALUES;
        CREATE TABLE fixed (g oid GENERATED ALWAYS AS ('t'::regclass::oid) STORED); INSERT INTO fixed DEFAULT VALUES;
        CREATE DOMAIN just_t AS oid CHECK (VALUE = 't'::regclass::oid); CREATE TABLE typed (o just_t)""")
    for sql in (f"CREATE ARCHIVE d TO 'file://{ROOT}/d' FOR DATABASE derived", "BACKUP d", "VERIFY ARCHIVE d RESTORE", "DROP ARCHIVE d"):
        query(db, sql)
    expect_text("".join(db.notices), 'column "h" keeps')
    query(db, """ALTER TABLE t ADD CONSTRAINT equal CHECK (o = c::oid), ADD FOREIGN KEY (o) REFERENCES t;
                 INSERT INTO typed SELECT o FROM t; CREATE TEXT SEARCH CONFIGURATION own (COPY = english);
                 CREATE TABLE words (c regconfig, v tsvector GENERATED ALWAYS AS (to_tsvector(c, 'cat')) STORED);
                 INSERT INTO words VALUES ('own'); ALTER TEXT SEARCH CONFIGURATION own DROP MAPPING FOR asciiword;
                 CREATE TABLE apart (c regclass, CONSTRAINT odd EXCLUDE ((c::oid::int % 2) WITH =)); INSERT INTO apart VALUES ('t');
                 CREATE TABLE keyed (c regclass, g oid GENERATED ALWAYS AS (c::oid) STORED PRIMARY KEY); INSERT INTO keyed VALUES ('t')""")
    query(db, """CREATE FUNCTION never() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
                 CREATE TRIGGER never BEFORE UPDATE ON keyed FOR EACH ROW EXECUTE FUNCTION never();
                 CREATE TABLE pinned (c regclass, held int8 GENERATED ALWAYS AS (c::oid) STORED UNIQUE, n int8 REFERENCES pinned (held));
                 INSERT INTO pinned (c, n) VALUES ('t', 't'::regclass::oid)""")
    branched = said(a.connect(), "CREATE DATABASE twig TEMPLATE derived")
    query(db, """CREATE TABLE log (c regclass) PARTITION BY LIST ((c::oid));
                 CREATE TABLE of_t PARTITION OF log FOR VALUES IN ('t'::regclass::oid); INSERT INTO log VALUES ('t')""")
    refused(a.connect(), "CREATE DATABASE never TEMPLATE derived", "0A000", "partitioned by ids")
    restored = said(db, f"RESTORE DATABASE derived AS again FROM {backup(db, 'DATABASE derived')}")
    expect_text(restored, '"of_t" in database "again" is no longer a partition')
    for text, copy in (branched, a.connect("twig")), (restored, a.connect("again")):
        expect_text(text, '"equal" as NOT VALID', '"t_o_fkey"', 'column "held" keeps', "violates its domain")
        same([1], [text.count("keeps its old")])
        same([("t", "t")], query(copy, "SELECT g::regclass, h::regclass FROM keyed, called"))
        expect_text(text, '"odd" was not tested again')
        same(query(db, "TABLE words"), query(copy, "TABLE words"))
        same([("t", "t")], query(copy, "SELECT t.g::regclass, fixed.g::regclass FROM t, fixed"))
        same([("equal",), ("t_o_fkey",)], query(copy, "SELECT conname FROM pg_constraint WHERE NOT convalidated ORDER BY 1"))
        query(copy, "DROP TABLE typed, words, pinned")
        same([], query(copy, "SELECT * FROM sherd_check()"))


def temporary_objects(a, b):
    db = database(a, "brief", """
        CREATE FUNCTION pg_temp.f(int) RETURNS int IMMUTABLE RETURN $1; CREATE TEMP SEQUENCE q; CREATE TYPE pg_temp.e AS ENUM ('a');
        CREATE DOMAIN pg_temp.d AS int; CREATE DOMAIN lasting AS int DEFAULT pg_temp.f(1) CHECK (pg_temp.f(VALUE) > 0);
        CREATE TABLE t (id int CHECK (pg_temp.f(id) > 0), n int DEFAULT nextval('q'), e pg_temp.e NOT NULL UNIQUE CHECK (e IS NOT NULL),
                        d pg_temp.d CHECK (d::text <> 'e'), l lasting, g int GENERATED ALWAYS AS (pg_temp.f(id)) STORED);
        INSERT INTO t (id, e, d) VALUES (1, 'a', 1); CREATE FUNCTION pg_temp.v() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
        CREATE EVENT TRIGGER v ON sql_drop EXECUTE FUNCTION pg_temp.v()""")
    url = backup(db, "DATABASE brief")
    for server, name, sql in (a, "brief_1", "CREATE DATABASE brief_1 TEMPLATE brief"), (b, "brief", f"RESTORE DATABASE brief FROM {url}"):
        expect_text(said(server.connect(), sql), '"t_id_check"', 'default of column "n"', 'WARNING:  column "e"', '"lasting_check"')
        copy = server.connect(name)
        query(copy, "INSERT INTO t VALUES (2)")
        same([(1,) * 5, (2,) + (None,) * 4], query(copy, "TABLE t ORDER BY 1"))
        same([("t_d_check",)], query(copy, "SELECT conname FROM pg_constraint WHERE conrelid = 't'::regclass"))
        same([], query(copy, "SELECT * FROM sherd_check()"))


def stored_ids(a, b):
    """Values of absent objects name nothing in another cluster, and stay distinct."""
    target = database(b, "ids", "CREATE TABLE payments (); CREATE TYPE mood AS ENUM (); CREATE ROLE payer")
    table, kind, role = query(target, "SELECT 'payments'::regclass::oid, 'mood'::regtype::oid, 'payer'::regrole::oid")[0]
    db = database(a, "ids", f"""
        CREATE TABLE x (); CREATE TABLE y (); CREATE TABLE pair (t regclass PRIMARY KEY); INSERT INTO pair VALUES ('x'), ('y');
        CREATE TABLE t (c regclass PRIMARY KEY, k regtype[], r regrole);
        INSERT INTO t SELECT n, ARRAY[{kind}], {role} FROM generate_series(16384, {table} + 2000) n""")
    url = backup(db, "DATABASE ids")
    query(target, f"RESTORE TABLE t FROM {url}")
    same([], query(target, "SELECT * FROM t WHERE t::text ~ 'payments|mood|payer' LIMIT 1"))
    same(query(db, "SELECT count(*) FROM t"), query(target, "SELECT count(*) FROM t"))
    query(db, "ALTER TABLE y RENAME TO z")
    query(db, f"RESTORE TABLE pair AS renamed FROM {url}")
    same([("x",), ("z",)], query(db, "TABLE renamed ORDER BY 1"))
    query(db, "DROP TABLE x; ALTER TABLE z RENAME TO x")
    query(db, f"RESTORE TABLE pair AS swapped FROM {url}")
    expect(one(db, "SELECT count(*) FROM swapped") == 2, "two keys have become one")


def names_like_ids(a, b):
    """Stored SQL has ids such as "#20001". Restores and dumps translate those, and nothing that only looks like one."""
    db = database(a, "hashes", """
        CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN word AS text; CREATE COLLATION own FROM "C";
        CREATE TEXT SEARCH CONFIGURATION words (COPY = simple); CREATE SCHEMA "#20002"; CREATE SCHEMA "#s";
        CREATE TABLE "#20002"."#20001" (a int, "#1140000011" int CHECK ("#1140000011" > 0));
        CREATE INDEX ON "#20002"."#20001" (("#1140000011" + 1)); INSERT INTO "#20002"."#20001" VALUES (1, 2);
        CREATE FUNCTION my_nextval(text) RETURNS text RETURN $1; CREATE FUNCTION "#s".nextval(text) RETURNS text RETURN $1;
        CREATE FUNCTION "#1140000012"(int) RETURNS int RETURN $1; CREATE OPERATOR !! (RIGHTARG = int, FUNCTION = "#1140000012");
        CREATE VIEW names AS SELECT "#20001".*, "#20001".a AS "#1140000013", (SELECT "#1140000011" AS "#1140000014"),
            my_nextval('20000'), "#s".nextval('20000'), "#1140000012"(3) FROM "#20002"."#20001";
        CREATE VIEW ids AS SELECT r.*, j.*, CAST('o' || lower('K') AS mood) AS c, word('(') COLLATE own AS w, !! 1 AS o,
            JSON_VALUE('"ok"', '$' RETURNING mood), CAST('a' || ')' AS citext) AS t
            FROM json_to_record('{"m": "ok"}') r (m mood, "N" mood[], x citext), JSON_TABLE('"ok"', '$' COLUMNS ("K" mood PATH '$')) j;
        CREATE VIEW literals AS SELECT 'my_nextval'::regproc::text AS p, 'names'::regclass::text AS c, 'mood'::regtype::text AS t,
            '{NULL,names,ids}'::regclass[]::text AS a, '"#s"'::regnamespace::text AS n, 'words'::regconfig::text AS w,
            '"#citext".x' AS s, ids::text FROM ids""")
    rows = "SELECT * FROM names, literals"
    expect("WARNING" not in said(b.connect(), f"RESTORE DATABASE hashes FROM {backup(db, 'DATABASE hashes')}"), "a warning")
    same(query(db, rows), query(b.connect("hashes"), rows))
    same([], query(b.connect("hashes"), "SELECT * FROM sherd_check()"))
    same(dump(a.ports["sql"], "hashes"), dump(b.ports["sql"], "hashes"))
    same(query(db, "TABLE literals"), query(b.connect("hashes"), one(db, "SELECT pg_get_viewdef('literals')")))


def replaced_database(a, _):
    db = database(a, "shop", "CREATE ROLE guest; DROP SCHEMA public; CREATE SCHEMA public; CREATE TABLE t (); CREATE PUBLICATION p")
    url = backup(db, "DATABASE shop")
    first = a.connect()
    query(first, """
        ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest; GRANT CREATE ON SCHEMA public TO guest;
        GRANT CREATE ON DATABASE sherd TO guest; COMMENT ON DATABASE sherd IS 'old'; COMMENT ON SCHEMA public IS 'old';
        ALTER DATABASE sherd SET work_mem = '7MB'; ALTER ROLE guest IN DATABASE sherd SET work_mem = '8MB';
        CREATE PUBLICATION p; COMMENT ON PUBLICATION p IS 'old'; CREATE PUBLICATION other""")
    refused(db, f"RESTORE DATABASE shop AS sherd FROM {url}", "42P04", '"other"')
    query(first, "DROP PUBLICATION other")
    expect_text(said(db, f"RESTORE DATABASE shop AS sherd FROM {url}"), "work_mem", "default privileges")
    port = a.ports["sql"]
    same([line.replace("shop", "sherd") for line in dump(port, "shop", "--create")], dump(port, "sherd", "--create"))
    expect(not one(first, "SELECT has_schema_privilege('guest', 'public', 'USAGE')"), "the schema public is open")
    database(a, "calm", "ALTER DATABASE calm SET sherd.pause_jobs = on")
    query(db, f"RESTORE DATABASE shop AS calm FROM {url}")
    expect(one(a.connect("calm"), "SHOW sherd.pause_jobs") == "on", "the pause has ended")


def extensions(a, b):
    db = database(a, "jobs", "CREATE EXTENSION pg_cron; CREATE EXTENSION citext; CREATE TABLE t (c citext);"
                             "SELECT cron.schedule('0 0 1 1 *', 'SELECT')")
    url = backup(db, "DATABASE jobs")
    query(db, "DROP EXTENSION pg_cron")
    target = database(b, "jobs")
    expect_text(said(target, f"RESTORE TABLE t FROM {url}"), '"pg_cron" is not restored')
    same([("citext",)], query(target, "SELECT extname FROM pg_extension WHERE extname <> 'plpgsql'"))
    query(target, "CREATE EXTENSION pg_cron; DROP EXTENSION pg_cron")
    query(target, f"RESTORE TABLE cron.job AS public.old_jobs FROM {url}")
    same([("SELECT",)], query(target, "SELECT command FROM old_jobs"))


def statistics(a, _):
    db = database(a, "counted", """
        CREATE TABLE whole (n int) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF whole DEFAULT; CREATE TABLE empty (n int);
        INSERT INTO whole SELECT generate_series(1, 99); CREATE TABLE manual WITH (autovacuum_enabled = off) AS TABLE whole""")
    query(db, f"RESTORE DATABASE counted AS restored FROM {backup(db, 'DATABASE counted')}")
    query(db, "CREATE DATABASE copied TEMPLATE counted STRATEGY wal_log")
    for name in "restored", "copied":
        same([("part",), ("whole",)], query(a.connect(name), "SELECT tablename FROM pg_stats WHERE schemaname = 'public' ORDER BY 1"))
    query(db, "CREATE SCHEMA aside; CREATE TABLE pairs (x int, y int); CREATE STATISTICS aside.xy ON x, y FROM pairs")
    expect_text(said(db, "DROP SCHEMA aside"), "statistics object aside.xy")
    query(db, f"RESTORE TABLE pairs AS again FROM {backup(db, 'TABLE pairs')}")


def children(a, _):
    db = database(a, "family", "CREATE TABLE low (n int); CREATE TABLE top (n int); CREATE TABLE mid () INHERITS (top);"
                               "ALTER TABLE low INHERIT mid; INSERT INTO low VALUES (1)")
    url = backup(db, "TABLE top")
    query(db, "DROP TABLE top CASCADE")
    query(db, f"RESTORE TABLE top, mid, low FROM {url}")
    same([(1,)], query(db, "TABLE top"))


def past(a, _):
    db = database(a, "visits", "CREATE TABLE t (at timestamptz) WITH (ttl_column = at, ttl_expire_after = '1 day')")
    query(db, f"CREATE ARCHIVE v TO 'file://{ROOT}/v' FOR DATABASE visits")
    moment = one(db, "SELECT sherd_snapshot()")
    query(db, "BACKUP v")
    expect_text(said(db, f"RESTORE TABLE t AS paused FROM v AT {moment}"), "RESET (ttl_pause)")
    expect_text(said(db, f"RESTORE DATABASE visits AS paused FROM v AT {moment}"), "RESET sherd.pause_jobs")
    expect_text(said(db, "RESTORE TABLE t AS newest FROM v"), "RESET (ttl_pause)")
    expect_text(said(db, f"CREATE DATABASE earlier TEMPLATE visits AS_OF '{moment}'"), "RESET sherd.pause_jobs")
    expect_text(restore_command(a, "-d", "visits", "--as", "started", "--at", str(moment), "--start-jobs", "v"), "started the row TTL")
    query(db, "SET TimeZone = 'Asia/Tokyo'")
    for sql, zone in (("RESTORE TABLE t AS u FROM v AT '{}'", "the session's"), ("CREATE DATABASE u TEMPLATE visits AS_OF '{}'", "UTC")):
        for offset in "", "+09":
            del db.notices[:]
            refused(db, sql.format("2099-01-01 00:00" + offset), "22023")
            expect((f"is read in {zone}" in "".join(db.notices)) == (not offset), db.notices)
    query(db, "DROP ARCHIVE v")
    query(db, "SET sherd.as_of = '2099-01-01'")
    refused(db, "TABLE t", "22023")
    expect_text("".join(db.notices), "is read in UTC")


def restore_command(server, *arguments):
    done = subprocess.run([f"{BIN}/sherd", "restore", "-p", str(server.ports["grpc"]), *arguments],
                          capture_output=True, text=True, check=False)
    expect(done.returncode == 0, done.stderr)
    return done.stdout + done.stderr


def roles(a, b):
    db = database(a, "staff", """
        CREATE ROLE team; CREATE ROLE "Ann.B" LOGIN PASSWORD 'secret' IN ROLE team, pg_monitor; COMMENT ON ROLE team IS 'ours';
        ALTER ROLE "Ann.B" SET work_mem = '5MB'; ALTER ROLE team IN DATABASE staff SET work_mem = '6MB';
        ALTER ROLE ALL SET my.everybody = 'yes';
        ALTER ROLE team IN DATABASE template1 SET work_mem = '7MB'; CREATE TABLE t (); ALTER TABLE t OWNER TO "Ann.B" """)
    url, other = backup(db, "CLUSTER"), b.connect()
    listing = """SELECT rolname, rolcanlogin, rolpassword, pg_has_role(oid, 'team', 'member'), pg_has_role(oid, 'pg_monitor', 'member'),
                        shobj_description(oid, 'pg_authid'),
                        ARRAY(SELECT setconfig::text FROM pg_db_role_setting WHERE setrole = r.oid ORDER BY 1)
                 FROM pg_authid r WHERE rolname IN ('team', 'Ann.B') ORDER BY 1"""
    original = query(db, listing)
    query(other, f"RESTORE DATABASE staff FROM {url}")
    databases = query(other, "TABLE pg_database")
    query(other, "ALTER ROLE team SET work_mem = '9MB'")
    restore_command(b, "--roles", url.strip("'"))
    same(original, query(other, listing))
    same("yes", one(b.connect(), "SHOW my.everybody"))
    same(databases, query(other, "TABLE pg_database"))

    query(db, "DROP ROLE team")
    expect_text(said(db, f"RESTORE ROLE team FROM {url}"), 'GRANT team TO "Ann.B"')
    query(db, 'GRANT "Ann.B" TO team')
    expect_text(said(db, f'RESTORE ROLE "Ann.B" FROM {url}'), 'WARNING:  GRANT team TO "Ann.B" is left out')
    restore_command(a, "--role", "team", "--role", "Ann.B", url.strip("'"))
    same(original, query(db, listing))
    refused(db, f"RESTORE ROLE nobody FROM {url}", "42704")
    refused(db, f"RESTORE ROLE sherd FROM {url}", "55006")
    refused(db, f"RESTORE ROLES FROM {backup(db, 'DATABASE staff')}", "22023", "passwords")

    query(db, "CREATE ROLE deputy IN ROLE sherd")
    with Server(values=VALUES) as fresh:
        conn = fresh.start().connect()
        query(conn, "CREATE ROLE deputy ROLE sherd")
        expect_text(said(conn, f"RESTORE CLUSTER FROM {backup(db, 'CLUSTER')}"), "WARNING:  GRANT sherd TO deputy is left out")
        same([(False,)], query(conn, "SELECT pg_has_role('deputy', 'sherd', 'MEMBER')"))


def rights(conn, table):
    """The owner, the other grantees, and the roles of the policies."""
    return query(conn, """
        SELECT relowner::regrole::text, ARRAY(SELECT grantee::regrole::text FROM aclexplode(relacl) WHERE grantee <> relowner),
               ARRAY(SELECT unnest(polroles)::regrole::text FROM pg_policy WHERE polrelid = c.oid)
        FROM pg_class c WHERE oid = %s::regclass""", (table,))[0]


def renamed_roles(a, _):
    """The rights in a backup never pass to a role that has taken a name, in the same cluster or in one that was restored."""
    db = database(a, "rotated", """
        CREATE ROLE own; CREATE ROLE bo; CREATE ROLE temp; CREATE ROLE club ROLE bo; CREATE TABLE t (); ALTER TABLE t OWNER TO own;
        GRANT SELECT ON t TO temp; CREATE POLICY p ON t AS RESTRICTIVE TO bo USING (false)""")
    early, gone = backup(db, "CLUSTER"), one(db, "SELECT 'dropped_role_' || 'temp'::regrole::oid")
    query(db, f"""ALTER ROLE own RENAME TO boss; ALTER ROLE bo RENAME TO bo_old; CREATE ROLE bo; DROP OWNED BY temp; DROP ROLE temp;
                  CREATE ROLE temp; CREATE ROLE {gone}; ALTER ROLE club RENAME TO old_club; CREATE ROLE club SUPERUSER""")
    late, followed = backup(db, "CLUSTER"), ("boss", [f"{gone}_2"], ["bo_old"])
    expect_text(said(db, f"RESTORE TABLE t AS t1 FROM {early}"), '"bo" is now named "bo_old"', f'"temp" comes back as "{gone}_2"')
    same(followed, rights(db, "t1"))
    query(db, f"RESTORE DATABASE rotated AS rotated_too FROM {early}")
    same(followed, rights(a.connect("rotated_too"), "t"))
    query(db, f"RESTORE TABLE t AS t2 FROM {early} WITH (roles = 'by_name')")
    same(("own", ["temp"], ["bo"]), rights(db, "t2"))
    refused(db, f"RESTORE ROLES FROM {early} WITH (roles = 'any')", "22023", "by_name")

    with Server(values=VALUES) as fresh:
        conn = fresh.start().connect()
        query(conn, f"RESTORE ROLES FROM {late}")
        refused(conn, f"RESTORE TABLE rotated.public.t FROM {early}", "55000", 'means by "temp"', "by_name")
        query(conn, "ALTER ROLE temp RENAME TO later_temp; ALTER ROLE boss RENAME TO head; CREATE ROLE own")
        query(conn, f"RESTORE TABLE rotated.public.t FROM {early}")
        same(("head", ["temp"], ["bo_old"]), rights(conn, "t"))

    pathlib.Path(early.strip("'").removeprefix("file://"), "sherd-archive").unlink()  # It may now be of any cluster.
    query(db, "REVOKE old_club FROM bo_old")
    query(db, f"RESTORE ROLE bo FROM {early}")
    same([("old_club", "bo_old")], query(db, """SELECT roleid::regrole::text, member::regrole::text FROM pg_auth_members
                                                WHERE member::regrole::text ~ '^bo'"""))


def jobs_of_renamed_roles(a, _):
    """No copy of cron.job keeps a job active for a later role of its name."""
    db = database(a, "timed", """
        CREATE EXTENSION pg_cron; CREATE USER early; CREATE USER stays; CREATE USER leaves;
        SELECT cron.schedule_in_database(u, '0 0 30 2 *', 'SELECT', 'timed', u) FROM unnest('{early,stays,leaves}'::text[]) u""")
    url = backup(db, "DATABASE timed")
    query(db, "CREATE DATABASE timed_before TEMPLATE timed")
    moment = one(db, "SELECT sherd_snapshot()")
    refused(db, "ALTER ROLE early RENAME TO earlier; CREATE USER early", "55006", "active pg_cron jobs")
    same([(3,)], query(a.connect("timed_before"), "SELECT count(*) FROM cron.job WHERE active"))
    query(db, "ALTER ROLE early RENAME TO earlier; DROP ROLE leaves")
    query(db, "CREATE USER early SUPERUSER; CREATE USER leaves")
    query(db, "CREATE DATABASE timed_after TEMPLATE timed")
    expect_text(said(db, f"CREATE DATABASE timed_past TEMPLATE timed AS_OF {moment}"), "jobs that were deactivated")
    expect_text(said(db, f"RESTORE DATABASE timed AS timed_back FROM {url}"), "jobs that were deactivated")
    for name in "timed_before", "timed_after", "timed_past", "timed_back":
        same([("stays",)], query(a.connect(name), "SELECT username FROM cron.job WHERE active"))
        query(db, f"DROP DATABASE {name} WITH (FORCE)")
    query(db, "CREATE DATABASE timed_idle TEMPLATE timed")
    url = backup(db, "CLUSTER")
    query(db, "DROP ROLE stays")
    query(db, f"RESTORE ROLE stays FROM {url}")  # It could as well be a namesake from another cluster.
    same([], query(a.connect("timed_idle"), "SELECT username FROM cron.job WHERE active"))
    query(db, "DROP DATABASE timed_idle WITH (FORCE)")
    query(db, "DROP EXTENSION pg_cron")


def incomplete_roles(a, _):
    db = a.connect()
    query(db, "CREATE DATABASE former")
    query(db, "CREATE ROLE chief; CREATE ROLE crew ADMIN chief; ALTER ROLE crew IN DATABASE former SET work_mem = '6MB'")
    url = backup(db, "CLUSTER")
    query(db, "DROP ROLE crew; ALTER DATABASE former RENAME TO latter")
    expect_text(said(db, f"RESTORE ROLE crew FROM {url}"), "TO chief WITH ADMIN OPTION", 'role "crew" in database "former"')


def trial_of_incomplete_backup(a, _):
    db = database(a, "partial", "CREATE TABLE t (k int)")
    query(db, f"CREATE ARCHIVE partial TO 'file://{tempfile.mkdtemp(dir=ROOT)}' FOR TABLE t")
    query(db, "DROP TABLE t")
    query(db, "BACKUP partial")  # This one still has the time before the DROP.
    query(db, "BACKUP partial")
    refused(db, "VERIFY ARCHIVE partial RESTORE", "55000", "the newest backup lacks")
    query(db, "DROP ARCHIVE partial")


def newest_backup_is_lost(a, b):
    db, folder = database(a, "stale", "CREATE TABLE t (k int)"), tempfile.mkdtemp(dir=ROOT)
    query(db, f"CREATE ARCHIVE stale TO 'file://{folder}' FOR TABLE t")
    query(db, "INSERT INTO t VALUES (1)")
    query(db, "BACKUP stale")
    expect("WARNING" not in said(db, "RESTORE TABLE t AS whole FROM stale"), db.notices)
    max(pathlib.Path(folder, "m").iterdir()).unlink()
    try:
        query(db, "RESTORE TABLE t AS older FROM stale")
        expect(False, "older data was restored unasked")
    except psycopg2.errors.ObjectNotInPrerequisiteState as e:
        query(db, "RESTORE TABLE t AS older FROM stale " + re.search(r"AT '\d+'", e.diag.message_hint)[0])
    expect(query(db, "TABLE older") == [], "the older backup has no rows")
    expect_text(said(b.connect(), f"VERIFY ARCHIVE 'file://{folder}'"), "WARNING", "has no manifest")
    verified = subprocess.run([f"{BIN}/sherd", "backup", "verify", f"file://{folder}"], capture_output=True, text=True, check=True)
    expect_text(verified.stdout + verified.stderr, "the backups end at", "has no manifest")
    pathlib.Path(folder).rename(f"{folder}.away")
    query(b.connect(), f"BACKUP DATABASE sherd TO 'file://{folder}'")
    refused(db, "DROP ARCHIVE stale WITH FILES", "55000", "another cluster has taken over")
    query(db, "DROP ARCHIVE stale")


def roles_in_rows(a, b):
    """Nothing but a stored value names the role."""
    for n, (kind, form) in enumerate((("regrole", "%s"), ("regrole[]", "{%s}"), ("who", "%s"), ("pair", "(1,%s)"))):
        types = {"who": "CREATE DOMAIN who regrole", "pair": "CREATE TYPE pair AS (n int, r regrole)"}
        name = f"only_stored_{n}"
        db = database(a, name, f"CREATE ROLE {name}; {types.get(kind, 'SELECT')}; CREATE TABLE t (v {kind})")
        query(db, f"INSERT INTO t VALUES ('{form % name}')")
        query(b.connect(), f"RESTORE DATABASE {name} FROM {backup(db, f'DATABASE {name}')}")
        same([(form % name,)], query(b.connect(name), "SELECT v::text FROM t"))


if __name__ == "__main__":
    CASES = (roles, stored_ids, names_like_ids, replaced_database, extensions, statistics, children, past, partitions_by_ids, bad_indexes,
             incomplete_roles, newest_backup_is_lost, trial_of_incomplete_backup, derived_from_ids, temporary_objects, takeover,
             resumed_columns, roles_in_rows, renamed_roles, jobs_of_renamed_roles)
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as ROOT:
        VALUES = {"backup.directories": f"[{ROOT}]"}
        with Server(values=VALUES) as source, Server(values=VALUES) as elsewhere:
            SERVERS = source.start(), elsewhere.start()
            code = run_cases([(f.__name__, lambda f=f: f(*SERVERS)) for f in CASES if f.__name__ in sys.argv or len(sys.argv) == 1])
    sys.exit(code)

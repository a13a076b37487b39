#!/usr/bin/python3
"""Debian's pg_partman, pgTAP and pg_prove, unchanged. Their packages are unpacked, so nothing else starts."""
import concurrent.futures
import contextlib
import itertools
import json
import os
import shutil
import sys
import threading
import types

import psycopg2

from harness import BIN, HERE, Database, await_that, debian_files, expect, expect_same, main, query, run

sys.path.insert(0, str(HERE.parent / "integration/carriers"))
import carriers  # noqa: E402
from contents import Feature  # noqa: E402
from migration import SOURCE_SETTINGS, Migration  # noqa: E402
from postgres import Postgres  # noqa: E402
from test_carriers import pass_through  # noqa: E402

PACKAGES = {"pg_partman": "partman", "pgtap": "pgtap"}
EVENTS = """CREATE SCHEMA partman; CREATE EXTENSION pg_partman SCHEMA partman;
    CREATE TABLE events (id bigint PRIMARY KEY) PARTITION BY RANGE (id);
    SELECT partman.create_parent('public.events', 'id', 'native', '100')"""
TAP = """BEGIN; SELECT plan(4); CREATE TABLE t (id int PRIMARY KEY); SELECT has_pk('t'); SELECT has_extension('pgtap');
    SELECT throws_ok('INSERT INTO t VALUES (1), (1)', '23505'); SELECT results_eq('SELECT 1', 'VALUES (1)'); SELECT finish(); ROLLBACK;"""
MEMBERS = """SELECT pg_describe_object(classid, objid, 0) COLLATE "C", md5(pg_get_functiondef(p.oid)), proacl FROM pg_depend
    LEFT JOIN pg_proc p ON (p.oid, 'pg_proc'::regclass) = (objid, classid) WHERE deptype = 'e'
    AND refobjid IN (SELECT oid FROM pg_extension WHERE extname <> 'plpgsql') ORDER BY 1"""


def files(name, major=15):
    """Those of the release of Debian that has this PostgreSQL. The control file comes first."""
    package = debian_files(f"postgresql-{major}-{PACKAGES[name]}", {13: "bullseye", 17: "trixie"}.get(major))
    folder = package / f"usr/share/postgresql/{major}/extension"
    return [folder / f"{name}.control", *folder.glob(f"{name}--*")]


def add(db, path):
    run(f"{BIN}/sherd", "extension", "add", "-p", str(db.port + 1), path)


def install(db, name, statements):
    add(db, files(name)[0])
    db.query(statements)


def postgres_with_folder(servers):
    """Debian's PostgreSQL, and a private folder from which it reads extensions."""
    root = servers.folder()
    root.chmod(0o755)
    (folder := root / "usr/share/postgresql/15/extension").mkdir(parents=True)
    pg = Postgres([*SOURCE_SETTINGS, f"extension_destdir = '{root}'", "TimeZone = UTC"])
    pg.bin = "/usr/lib/postgresql/15/bin"
    return servers.enter_context(pg), folder


def provide(db, folder, name, major=15):
    add(db, files(name, major)[0])
    for file in files(name, major):
        shutil.copy(file, folder)


def updated(servers, name, majors, *scripts):
    """Both servers update one release's version with a later one's files, and must have the same results, members and dumps."""
    pg, folder = postgres_with_folder(servers)
    both = servers.sherd(f"{name}_update"), Database(pg.port, f"app_{name}_update", 15)
    version = f"SELECT extversion FROM pg_extension WHERE extname = '{name}'"
    versions = []
    for major, script in zip(majors, scripts, strict=True):
        provide(both[0], folder, name, major)
        theirs, ours = (db.psql(f"{script}; {version}; {MEMBERS}", "-At").splitlines() for db in reversed(both))
        expect_same(theirs, ours)
        versions += both[0].query(version)[0]
    expect(versions[0] != versions[1], f"both releases have version {versions[0]}")
    expect_same(*(sorted(db.contents()) for db in reversed(both)))  # The constraints of partitions come in another order.
    servers.sherd(f"{name}_loaded").psql(both[0].dump())
    return " to ".join(versions)


def partman_update(servers):
    before = f"""{EVENTS}; INSERT INTO events VALUES (1), (250); CREATE ROLE keeper;
        GRANT ALL ON ALL TABLES IN SCHEMA partman TO keeper; GRANT ALL ON ALL ROUTINES IN SCHEMA partman TO keeper"""
    return updated(servers, "pg_partman", (15, 17), before, """ALTER EXTENSION pg_partman UPDATE;
        CALL partman.run_maintenance_proc(); TABLE events_p600;
        CREATE TABLE later (id int NOT NULL) PARTITION BY RANGE (id); SELECT partman.create_parent('public.later', 'id', '10');
        INSERT INTO later VALUES (95); CALL partman.partition_data_proc('public.later', p_wait => 0); TABLE later_p90;
        UPDATE partman.part_config SET maintenance_last_run = NULL""")


def pgtap_update(servers):
    """Debian 13's script from 1.2.0 to 1.3.0 has a syntax error, so both servers must refuse it and stay at 1.2.0."""
    return updated(servers, "pgtap", (13, 17), "CREATE EXTENSION pgtap", f"""ALTER EXTENSION pgtap UPDATE TO '1.2.0';
        DO $$ BEGIN ALTER EXTENSION pgtap UPDATE; EXCEPTION WHEN syntax_error THEN NULL; END $$; {TAP}""")


def partman_migration(servers):
    """The source has been updated, so its columns have another order than those that the cluster's script creates."""
    pg, folder = postgres_with_folder(servers)
    db, source = servers.sherd("moving"), Database(pg.port, "app_moving", 15)
    for major, sql in (15, EVENTS), (17, "ALTER EXTENSION pg_partman UPDATE"):
        provide(db, folder, "pg_partman", major)
        source.query(sql)
    source.query("ALTER TABLE partman.template_public_events REPLICA IDENTITY FULL")
    m = Migration(pg, types.SimpleNamespace(nodes=1, sql_port=lambda _: db.port), db.name)
    m.run("start")
    m.run("cutover", "--max-lag", "30")
    db.psql("UPDATE partman.part_config SET premake = 6")
    m.run("back", "--max-lag", "30")
    source.psql("INSERT INTO events VALUES (1); CALL partman.run_maintenance_proc(); TABLE events_p600")
    m.run("start")
    m.run("cutover", "--max-lag", "30")
    m.run("finish")
    db.psql("INSERT INTO events VALUES (300); CALL partman.run_maintenance_proc(); TABLE events_p900")


def reloaded(servers, db):
    copy = servers.sherd(f"{db.name}_copy")
    copy.psql(db.dump())
    expect_same(db.contents(), copy.contents())
    return copy


def write_events(url, ids, is_over):
    """It waits for each partition, because a row in the default one would keep pg_partman from creating it."""
    with contextlib.closing(psycopg2.connect(url)) as conn:
        conn.autocommit = True
        for n in itertools.takewhile(lambda _: not is_over.wait(0.02), ids):
            await_that(lambda n=n: query(conn, f"SELECT to_regclass('events_p{n // 100 * 100}')")[0][0], f"a partition for {n}", 300)
            query(conn, f"INSERT INTO events VALUES ({n})")


def partman(servers):
    db, rows = servers.sherd("partman"), 1500
    install(db, "pg_partman", EVENTS)
    db.query("CREATE EXTENSION pg_cron; SELECT cron.schedule('2 seconds', 'CALL partman.run_maintenance_proc()')")
    urls, is_over = servers.urls(db), threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        stack.callback(is_over.set)
        for writer in [pool.submit(write_events, url, range(i, rows, len(urls)), is_over) for i, url in enumerate(urls)]:
            writer.result()
    expect(db.query("SELECT count(*), (SELECT count(*) FROM events_default) FROM events") == [(rows, 0)], "rows are missing or misplaced")
    db.query("UPDATE partman.part_config SET retention = 550, retention_keep_table = false")
    await_that(lambda: db.query("SELECT min(id), count(*) FROM events") == [(900, 600)], "old partitions are dropped", 300)
    runs = dict(db.query("SELECT status, array_agg(return_message) FROM cron.job_run_details GROUP BY 1"))
    expect("failed" not in runs, runs.get("failed"))
    longest = db.query("SELECT max(end_time - start_time) FROM cron.job_run_details")[0][0]
    db.query("DROP EXTENSION pg_cron")
    copy = reloaded(servers, db)
    copy.psql("INSERT INTO events VALUES (1800); CALL partman.run_maintenance_proc(); TABLE events_p2200; DROP EXTENSION pg_partman")
    return f"{len(runs['succeeded'])} runs, of up to {longest.total_seconds():.1f} s"


def pg_prove(servers):
    db, test = servers.sherd("pgtap"), servers.folder() / "test.sql"
    tool = debian_files("libtap-parser-sourcehandler-pgtap-perl")
    test.write_text(TAP)
    install(db, "pgtap", "CREATE EXTENSION pgtap")
    for each in db, reloaded(servers, db):
        said = each.run(tool / "usr/bin/pg_prove", test, env={"PERL5LIB": str(tool / "usr/share/perl5")})
        expect("Tests=4" in said and "Result: PASS" in said, said)
    db.query("CREATE SCHEMA tap; ALTER EXTENSION pgtap SET SCHEMA tap; SELECT tap.pgtap_version(); DROP EXTENSION pgtap; DROP SCHEMA tap")


def every_carrier(_):
    """Except `sherd migrate`, which has a case of its own."""
    def adding(name):
        names, contents = zip(*((f"'{f.name}'", f"'\\x{f.read_bytes().hex()}'") for f in files(name)), strict=True)
        return f"SELECT sherd_add_extension('{name}', ARRAY[{','.join(names)}], ARRAY[{','.join(contents)}]::bytea[])"
    feature = Feature("debian", [*map(adding, PACKAGES), EVENTS, "CREATE EXTENSION pgtap", "INSERT INTO events VALUES (250)"],
                      proof=["SELECT partman.run_maintenance(); SELECT plan(1); SELECT has_table('events_p600')",
                             "SELECT name, default_version FROM sherd_extensions", "DROP TABLE partman.part_config_sub -- 2BP01",
                             "UPDATE partman.part_config SET epoch = 'never' -- 23514"],
                      change=["INSERT INTO events VALUES (1)"],
                      unchecked=[f"{table}_{what}_check" for table in ("part_config", "part_config_sub")
                                 for what in ("automatic_maintenance", "epoch", "type")])
    chosen = [c for c in carriers.WATCHERS + carriers.USES + carriers.COPIES if c is not carriers.migration]
    expect(pass_through([feature], chosen, "  ") == 0, "a carrier has failed")


def playbook(servers):
    db, inventory = servers.sherd("playbook"), servers.folder() / "inventory.json"
    control = inventory.with_name("played.control")
    control.write_text("default_version = 1")
    control.with_name("played--1.sql").write_text("CREATE TABLE played ()")
    host = {"ansible_connection": "local", "ansible_become": False, "sherd_host": "127.0.0.1", "sherd_grpc_port": db.port + 1,
            "sherd_bin_dir": os.path.abspath(BIN), "sherd_certs": "", "sherd_extensions": [str(control)]}
    inventory.write_text(json.dumps({"sherd": {"hosts": {"node": host}}}))
    for changed in 1, 0:
        said = run("ansible-playbook", "-i", inventory, "extensions.yaml", cwd=HERE.parents[1] / "ansible", input="")
        expect(f"changed={changed}" in said, said)
    db.query("CREATE EXTENSION played; TABLE played")


if __name__ == "__main__":
    main(partman, pg_prove, partman_update, pgtap_update, partman_migration, playbook, every_carrier)

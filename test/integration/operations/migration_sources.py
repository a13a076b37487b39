"""Cases of test_migrate.py: the source has event triggers, settings and casts of its own, several roles, and rights that change."""
import pathlib

import psycopg2

from cluster import query
from migration import source_with
from operations.test_backup import same
from schema.test_newer_tables import SHOP
from server import await_that, expect, expect_text

INSERT = "INSERT INTO t DEFAULT VALUES RETURNING a"


def owned(pg, cluster, name):
    """The database, its owner and a member of that have the name. Also returns a superuser's session that no command ends."""
    m = source_with(pg, cluster, name, f"""CREATE ROLE {name} LOGIN REPLICATION IN ROLE pg_signal_backend;
        {f"GRANT pg_create_subscription TO {name};" if pg.major >= 16 else ""} ALTER DATABASE {name} OWNER TO {name};
        CREATE ROLE {name}_member LOGIN REPLICATION IN ROLE {name}; SET ROLE {name};
        CREATE TABLE t (a serial PRIMARY KEY); CREATE TABLE changes (n serial PRIMARY KEY)""")
    act_as(m, name)
    return m, m.on_source(application_name="sherd migrate")


def act_as(m, role):
    m.url = f"postgresql://{role}@{m.url.split('@')[1]}"


def cut_over(m, *options):
    return m.run("cutover", *options, *["--one-way"] * (m.pg.major < 16))


def event_trigger(conn, when, body):
    query(conn, f"""DROP EVENT TRIGGER IF EXISTS watch; CREATE OR REPLACE FUNCTION watch() RETURNS event_trigger LANGUAGE plpgsql
        AS $$BEGIN {body}; END$$; CREATE EVENT TRIGGER watch ON {when} EXECUTE FUNCTION watch()""")


def event_triggers(pg, cluster):
    m, admin = owned(pg, cluster, "watched")
    query(admin, "SET session_replication_role = replica")
    log = "INSERT INTO public.changes DEFAULT VALUES"
    guard = "IF EXISTS (SELECT FROM pg_event_trigger_dropped_objects() WHERE schema_name = 'public') THEN RAISE 'frozen'; END IF"
    event_trigger(admin, "sql_drop", log)
    expect_text(m.run("start"), "These event triggers", "watch")
    expect_text(m.run("status"), "the source has event triggers: watch")
    for when, body in ("sql_drop", log), ("ddl_command_end", log):
        event_trigger(admin, when, body)
        m.run("start")
        expect_text(m.run("cutover", "--one-way", code=1), "function public.watch()", "disable the trigger")
        same(["source"], m.writable())
    if pg.major >= 16:
        event_trigger(admin, "sql_drop", guard)
        m.run("start")
        expect_text(m.run("cutover", code=1), "frozen", "writes still go to the source")
    if pg.major >= 17:
        event_trigger(admin, "login", "PERFORM nextval('public.changes_n_seq')")
        m.run("start", "--partial")
        expect_text(m.run("cutover", "--partial", code=1), "nobody could log in", "read-only transaction", "watch DISABLE")
    event_trigger(admin, "ddl_command_start WHEN TAG IN ('DROP TABLE')", "RAISE 'frozen'")
    m.run("start")
    cut_over(m)
    query(m.in_cluster(), INSERT)
    if pg.major >= 16:
        event_trigger(admin, "sql_drop", guard)
        expect_text(m.run("back", code=1), "frozen", "disable the trigger")
        same(["cluster"], m.writable())
        event_trigger(admin, "ddl_command_start WHEN TAG IN ('DROP TABLE')", "RAISE 'frozen'")
    m.run("back" if pg.major >= 16 else "reopen")
    query(m.on_source(), INSERT)
    m.run("abort")


def settings_of_the_server(pg, cluster):
    """The role of the migration has other values than the application. Only a superuser can still see those of the server."""
    wanted = {"DateStyle": "ISO, DMY", "search_path": "shop", "timezone_abbreviations": "India", "app.mode": "strict"}
    m, admin = owned(pg, cluster, "tuned")
    query(admin, "ALTER ROLE tuned SET DateStyle = 'ISO, MDY'; ALTER ROLE tuned_member SET session_replication_role = replica")
    files, options = (pathlib.Path(pg.dir, "data", name) for name in ("postgresql.auto.conf", "postmaster.opts"))
    before, command = files.read_text(), options.read_text()
    try:
        files.write_text(before + "".join(f"{name} = '{value}'\n" for name, value in wanted.items()))
        options.write_text(command.rstrip() + ' "-c" "app.region=eu" "--lock-timeout=7s"\n')  # as after a start with these
        query(admin, """SELECT pg_reload_conf(); ALTER ROLE sherd IN DATABASE tuned SET search_path = public;
            ALTER ROLE sherd IN DATABASE tuned SET lock_timeout = 0; ALTER DATABASE tuned SET DateStyle = ISO""")
        await_that(lambda: query(admin, "SHOW DateStyle") == [("ISO, DMY",)], "the source has read its files")
        expect_text(m.run("check"), "DateStyle, which this role or URL overrides", "timezone_abbreviations = India", "cannot list",
                    "the source never gets them. role tuned_member")
        act_as(m, "sherd")
        m.url += "?options=-c%20timezone%3DUTC"
        expect_text(m.run("start"), "app.mode app.region timezone_abbreviations = India Remedy")
    finally:
        files.write_text(before)
        options.write_text(command)
        query(admin, "SELECT pg_reload_conf()")
    conn = psycopg2.connect(host="127.0.0.1", port=cluster.port, user="tuned_member", dbname="tuned")
    same(["ISO, DMY", "shop", "Asia/Tokyo", "7s"],
         [query(conn, f"SHOW {name}")[0][0] for name in ("DateStyle", "search_path", "TimeZone", "lock_timeout")])
    conn.close()
    m.run("abort")


def encoding_of_the_clients(pg, cluster):
    m = source_with(pg, cluster, "latin", 'CREATE TABLE t ("größe" int PRIMARY KEY); ALTER DATABASE latin SET client_encoding = LATIN1',
                    "TEMPLATE template0 ENCODING UTF8")
    expect_text(m.run("start"), "misread the names", "garble the text")
    expect_text(m.run("cutover", code=1), "the way back would not work")
    query(m.on_source(), "ALTER ROLE sherd IN DATABASE latin SET client_encoding = UTF8")
    m.run("cutover")
    query(m.in_cluster(), "INSERT INTO t VALUES (1)")
    m.run("back")
    m.run("abort")


def quota_is_used_up(pg, cluster):
    m = source_with(pg, cluster, "rationed", "CREATE TABLE t AS SELECT a, repeat('x', 900) FROM generate_series(1, 2000) a;"
                    "ALTER TABLE t ADD PRIMARY KEY (a); CREATE MATERIALIZED VIEW v AS TABLE t")
    m.run("start")
    query(m.in_cluster(), "ALTER DATABASE rationed SET sherd.storage_quota = '1MB'")
    expect_text(m.run("status", code=1), "storage quota of the cluster is used up")
    query(m.in_cluster(), "ALTER DATABASE rationed SET sherd.storage_quota = '3MB'")
    expect_text(m.run("cutover", code=1), "storage quota of the cluster is used up", "writes still go to the source")
    query(m.in_cluster(), "ALTER DATABASE rationed SET sherd.storage_quota = '1GB'")
    query(m.in_cluster(), "ALTER DATABASE rationed CONNECTION LIMIT 0")  # The way back connects all the same.
    m.run("cutover")
    m.run("finish")


def implicit_casts(pg, cluster):
    """Old applications have these, which make `'text' || 1` ambiguous."""
    casts = "".join(f"CREATE CAST ({name} AS text) WITH INOUT AS IMPLICIT;" for name in "int2 int4 int8 oid numeric float8 date".split())
    m = source_with(pg, cluster, "legacy", casts + "CREATE TABLE t (a serial PRIMARY KEY); CREATE MATERIALIZED VIEW v AS TABLE t")
    m.run("check", "--partial")
    m.run("start", "--partial")
    query(m.on_source(), "ALTER TABLE t ADD b int")
    for verb in "start", "verify", "cutover":
        m.run(verb, "--partial")
    query(m.in_cluster(), "ALTER DATABASE legacy SET sherd.max_rows_read = 500")  # It does not count for the way back.
    for conn in m.on_source(options="-c default_transaction_read_only=off"), m.in_cluster():
        query(conn, "CREATE TABLE added (a int PRIMARY KEY); INSERT INTO added SELECT generate_series(1, 3000)")
    for arguments in ["verify"], ["status"], ["back"], ["status"], ["cutover", "--partial"], ["reopen", "--force"], ["abort"]:
        m.run(*arguments)


def roles_take_turns(pg, cluster):
    m, _ = owned(pg, cluster, "shared")
    m.run("start")
    for verb in "abort", "finish":
        expect_text(m.run(verb, "--to", f"postgresql://sherd@{m.hosts}/sherd", code=1), "Check --to")
    act_as(m, "shared_member" if pg.major >= 16 else "sherd")
    m.run("cutover")
    cutter = m.url
    act_as(m, "shared")
    expect_text(m.run("status"), "WARNING: the way back belongs to")
    for arguments in ["back"], ["reopen", "--force"]:
        expect_text(m.run(*arguments, code=1), "the way back belongs to", "as that role")
    m.url = cutter
    m.run("back")
    act_as(m, "shared")
    expect("WARNING" not in cut_over(m) + m.run("status"), "the role that has started goes on")
    m.run("reopen", "--force")
    m.run("abort")


def rights_that_back_needs(pg, cluster):
    m, admin = owned(pg, cluster, "stripped")
    query(admin, """ALTER ROLE stripped SUPERUSER; CREATE ROLE viewer; GRANT SELECT ON t TO viewer;
        CREATE MATERIALIZED VIEW v AS TABLE t; ALTER MATERIALIZED VIEW v OWNER TO viewer; GRANT viewer TO stripped""")
    m.run("start")
    m.run("cutover")
    query(admin, "ALTER ROLE stripped NOSUPERUSER")
    m.run("status")
    query(admin, """ALTER ROLE stripped NOREPLICATION; ALTER DATABASE stripped OWNER TO sherd;
        REVOKE viewer FROM stripped; REVOKE SELECT ON t FROM viewer""")
    told = m.run("status", code=1)
    expect_text(told, "ROLE stripped REPLICATION", "DATABASE stripped OWNER", "GRANT CREATE", "VIEW public.v OWNER", "public.t TO viewer")
    query(admin, told.partition("For example: ")[2].splitlines()[0].rstrip("."))
    m.run("status")
    m.run("back")
    m.run("abort")


def reopened_with_fewer_rights(pg, cluster):
    m, admin = owned(pg, cluster, "weakened")
    query(admin, "REVOKE UPDATE ON t_a_seq FROM weakened")
    m.run("start")
    cut_over(m, "--partial")
    query(admin, "ALTER DATABASE weakened OWNER TO sherd")
    expect_text(m.run("reopen", "--force", code=1), "the sequence public.t_a_seq. Raise it", "still read-only")
    for verb in "reopen", "abort":
        expect_text(m.run(verb, code=1), "still read-only")
    query(admin, "ALTER DATABASE weakened RESET default_transaction_read_only")
    m.run("abort")
    same(["source"], m.writable())


def reopened_beside_a_reader(pg, cluster):
    """The role may end neither reader, and it notices only the first one beforehand."""
    m, admin = owned(pg, cluster, "dumped")
    m.run("start")
    cut_over(m)
    for reader, text in (m.on_source(), "the role may not end it"), (admin, "still uses the tables"):
        query(reader, "BEGIN; LOCK t IN ACCESS SHARE MODE")
        expect_text(m.run("reopen", "--force", "--timeout", "1", code=1), text)
        same(["cluster"], m.writable())
        query(reader, "COMMIT")
    m.run("reopen")
    same([(1,)], query(m.on_source(), INSERT))
    m.run("abort")


def comparison_beside_an_open_transaction(pg, cluster):
    m = source_with(pg, cluster, "uncompared", "CREATE TABLE t (a int PRIMARY KEY)")
    m.run("start")
    query(m.in_cluster(), "SET session_replication_role = replica; INSERT INTO t VALUES (2)")
    writer = m.on_source()
    query(writer, "BEGIN; INSERT INTO t VALUES (1)")
    expect_text(m.run("cutover", "--one-way", "--timeout", "5", code=1), "(a)=(2) is only in the cluster", "Nothing was switched")
    query(m.in_cluster(), "SET session_replication_role = replica; DELETE FROM t")
    query(m.on_source(), "INSERT INTO t VALUES (3)")
    m.run("verify")
    writer = m.on_source()
    query(writer, "BEGIN; INSERT INTO t VALUES (1)")
    expect_text(m.run("cutover", "--timeout", "5").split("Stopping writes")[1], "All 1 rows", "Writes go to the cluster")
    m.run("finish")


def tables_of_18(pg, cluster):
    if pg.major < 18:
        return
    m = source_with(pg, cluster, "newer", SHOP + """; ALTER TABLE old_price ADD PRIMARY KEY (id); ALTER TABLE visit REPLICA IDENTITY FULL;
        ALTER TABLE sale ADD PRIMARY KEY (day)""")
    expect_text(m.run("check", code=1), "WITHOUT OVERLAPS", "ALTER TABLE public.lease REPLICA IDENTITY FULL")
    query(m.on_source(), "ALTER TABLE lease REPLICA IDENTITY FULL")
    m.run("start")
    query(m.on_source(), "UPDATE ONLY price SET net = -2, note = ''; UPDATE lease SET days = '[1,3)'")
    m.run("verify")
    m.run("cutover")
    query(m.in_cluster(), """UPDATE price SET net = -4, note = ''; UPDATE lease SET room = 2;
                             INSERT INTO calendar VALUES (2); INSERT INTO sale VALUES (2, 2)""")
    m.run("back")
    for sql in ("SELECT id, gross FROM price ORDER BY 1", "SELECT twice FROM sale ORDER BY day", "SELECT lease::text FROM lease",
                """SELECT conrelid::regclass::text, conname, conislocal, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')
                   FROM pg_constraint WHERE connamespace = 'public'::regnamespace ORDER BY 1, 2"""):
        same(query(m.on_source(), sql), query(m.in_cluster(), sql))
    m.run("abort")


CASES = [tables_of_18, event_triggers, settings_of_the_server, encoding_of_the_clients, quota_is_used_up, implicit_casts, roles_take_turns,
         rights_that_back_needs,
         reopened_with_fewer_rights, reopened_beside_a_reader, comparison_beside_an_open_transaction]

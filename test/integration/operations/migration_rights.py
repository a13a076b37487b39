"""Cases of test_migrate.py: roles that are no superusers meet event triggers, each other, and rights that change."""
from cluster import query
from migration import source_with
from operations.test_backup import same
from server import expect, expect_text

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
    event_trigger(admin, "sql_drop", log)
    if pg.major >= 16:
        expect_text(m.run("check"), "event triggers (watch) writes to public.changes", "NO WAY BACK")
    m.run("start")
    for when, body, effect in (("sql_drop", log, "writes to"), ("ddl_command_end", log, "writes to"),
                               ("ddl_command_start WHEN TAG IN ('DROP FUNCTION')", "RAISE 'frozen'", "frozen")):
        event_trigger(admin, when, body)
        m.run("start")
        expect_text(m.run("cutover", "--one-way", code=1), "event triggers (watch)", effect)
        same(["source"], m.writable())
    event_trigger(admin, "ddl_command_start WHEN TAG IN ('DROP TABLE')", "RAISE 'frozen'")
    m.run("start")
    cut_over(m)
    query(m.in_cluster(), INSERT)
    if pg.major >= 16:
        m.run("status")
        query(admin, "CREATE EVENT TRIGGER freeze_all ON ddl_command_start EXECUTE FUNCTION watch()")
        for verb in "status", "back":
            expect_text(m.run(verb, code=1), "freeze_all", "frozen")
        same(["cluster"], m.writable())
        query(admin, "ALTER EVENT TRIGGER freeze_all DISABLE")
    m.run("back" if pg.major >= 16 else "reopen")
    query(m.on_source(), INSERT)
    m.run("abort")


def roles_take_turns(pg, cluster):
    m, _ = owned(pg, cluster, "shared")
    m.run("start")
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


CASES = [event_triggers, roles_take_turns, reopened_with_fewer_rights, reopened_beside_a_reader]

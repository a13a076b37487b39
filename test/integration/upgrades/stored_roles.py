"""Owners and memberships across the upgrade to cluster version 13, which replaces the names in descriptors by ids."""
import concurrent.futures
import contextlib

import psycopg2.errors

from cluster import query
from server import await_that, expect

REFERENCES = """
    SELECT relname, relowner FROM pg_class WHERE relnamespace <> 11 UNION SELECT typname, typowner FROM pg_type WHERE typnamespace <> 11
    UNION SELECT nspname, nspowner FROM pg_namespace
    UNION SELECT proname, proowner FROM pg_proc WHERE oid >= 16384 UNION SELECT datname, datdba FROM pg_database
    UNION SELECT 'extension ' || extname, extowner FROM pg_extension UNION SELECT pubname, pubowner FROM pg_publication
    UNION SELECT evtname, evtowner FROM pg_event_trigger
    UNION SELECT concat_ws(' ', member, grantor, admin_option), roleid FROM pg_auth_members"""
# Each field that refers to a role. The role `boss` exists.
OBJECTS = """
    CREATE ROLE {o}; GRANT {o} TO boss WITH ADMIN OPTION; CREATE ROLE {o}_member; GRANT {o} TO {o}_member GRANTED BY boss;
    GRANT boss TO {o}_member WITH ADMIN OPTION;
    SET ROLE boss; CREATE SCHEMA {o}; CREATE TABLE {o}.{o} (n serial); CREATE TYPE {o}.{o}_type AS ENUM (); CREATE PUBLICATION {o};
    CREATE FUNCTION {o}.{o}() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
    CREATE EVENT TRIGGER {o} ON table_rewrite EXECUTE FUNCTION {o}.{o}(); CREATE EXTENSION IF NOT EXISTS citext; RESET ROLE"""


def references(conn):
    return set(query(conn, REFERENCES))


def expect_all_have(conns, name, role):
    """Every node sees that what OBJECTS has made under the name belongs to the role with this oid."""
    seen = [references(conn) for conn in conns]
    expect(all(x == seen[0] for x in seen), f"the nodes differ: {[x ^ seen[0] for x in seen]}")
    owners = {owner for thing, owner in seen[0] if thing.startswith(name) or thing == "extension citext"}
    expect(owners == {role}, f"the objects {name} belong to {owners}")


def expect_ids(conn, other):
    """A rename has to lock the tables that still have the role's name, so none may be left."""
    before = references(conn)
    roles = [name for name, in query(conn, "SELECT quote_ident(rolname) FROM pg_roles WHERE oid >= 16384")]
    tables = [name for name, in query(conn, "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relowner >= 16384")]

    def is_renamed():
        query(other, "BEGIN; " + "".join(f"LOCK {name}; " for name in tables))
        try:
            renames = "".join(f"ALTER ROLE {r} RENAME TO was_{i}; " for i, r in enumerate(roles))
            return not query(conn, "SET LOCAL lock_timeout = 200; " + renames)
        except psycopg2.errors.LockNotAvailable:
            return False
        finally:
            query(other, "ROLLBACK")
    await_that(is_renamed, "the names are converted")
    query(conn, "".join(f"CREATE ROLE {r}; " for r in roles) + "SELECT")
    expect(references(conn) == before, f"the rename has changed {references(conn) ^ before}")
    query(conn, "".join(f"DROP ROLE {r}; ALTER ROLE was_{i} RENAME TO {r}; " for i, r in enumerate(roles)) + "SELECT")


def has_id(conn, other, role, table):
    """Whether the role can be renamed without a lock on its table."""
    query(other, f"BEGIN; LOCK {table}")
    try:
        return not query(conn, f"BEGIN; SET LOCAL lock_timeout = 200; ALTER ROLE {role} RENAME TO probed")
    except (psycopg2.errors.LockNotAvailable, psycopg2.errors.SerializationFailure):
        return False
    finally:
        query(conn, "ROLLBACK")
        query(other, "ROLLBACK")


def begin_move(c, table):
    """Holds a resharding up before its switch. The function that it returns lets it end, which it must without a new start."""
    reader, mover, watcher = c.connect(1), c.connect(1), c.connect(2)
    query(reader, f"BEGIN; TABLE {table}")
    done = concurrent.futures.ThreadPoolExecutor(1).submit(query, mover, f"ALTER TABLE {table} SET (sharding = 'hash', shards = 2)")
    await_that(lambda: query(watcher, "SELECT 1 FROM sherd_jobs j WHERE j::text ~ 'open transactions'"), "the move waits")

    def end():
        query(reader, "COMMIT")
        done.result()
        expect("beginning anew" not in "".join(mover.notices), mover.notices)
    return end


def expect_doubt(conn, restore):
    """No rename before the finish is recorded, so only the operator can say that the backup's id means the renamed role."""
    try:
        query(conn, restore)
        expect(False, "the restore has guessed")
    except psycopg2.errors.ObjectNotInPrerequisiteState as error:
        expect("by_id" in str(error), error)
    query(conn, f"{restore} WITH (roles = 'by_id')")
    expect(query(conn, "SELECT tableowner FROM pg_tables WHERE tablename = 'back'") == [("sheet",)], "the owner has changed")


def pass_name_of_dormant_job(c):
    """The previous release leaves the jobs in the copies active, for the new role of their name."""
    conn = c.connect(1)
    query(conn, "CREATE DATABASE timed")
    with contextlib.closing(c.connect(1, database="timed")) as timed:
        query(timed, """CREATE EXTENSION pg_cron; CREATE USER ann;
            SELECT cron.schedule_in_database(u, '0 0 30 2 *', 'SELECT', 'timed', u) FROM unnest('{ann,sherd}'::text[]) u""")
    query(conn, "CREATE DATABASE dormant TEMPLATE timed")
    query(conn, f"BACKUP DATABASE timed TO 'file://{c.dir}/timed'")
    query(conn, f"RESTORE DATABASE timed AS restored FROM 'file://{c.dir}/timed'")
    query(conn, "ALTER ROLE ann RENAME TO anna; CREATE USER ann")


def expect_only_job_in_force(c, *copies):
    active = "SELECT username FROM cron.job WHERE active"
    for name in copies:
        with contextlib.closing(c.connect(1, database=name)) as copy:
            await_that(lambda: not query(copy, active), f"the jobs of {name} are deactivated")
    with contextlib.closing(c.connect(1, database="timed")) as timed:
        await_that(lambda: query(timed, active) == [("sherd",)], "only the job of the renamed role is deactivated")


def expect_jobs_run_in(c, **copies):
    """Only the jobs of a branch move, since nothing records the original of a restored copy."""
    for name, database in copies.items():
        copy = c.connect(1, database=name)
        query(copy, f"ALTER SYSTEM SET cron.database_name = {name}")
        query(copy, "SELECT cron.alter_job(jobid, '1 second', active => true) FROM cron.job WHERE username = 'sherd'")
        ran = "SELECT DISTINCT database FROM cron.job_run_details WHERE status = 'succeeded'"
        await_that(lambda: query(copy, ran), f"the job of {name} runs")
        expect(query(copy, ran) == [(database,)], f"the job of {name} has run in {query(copy, ran)}")


# A definition that the previous release accepts, a use of it, and how `sherd upgrade status` names it.
ROLE_CONSTANTS = [
    ("CREATE VIEW v AS SELECT 'ann'::regrole AS r; CREATE VIEW above AS TABLE v", "TABLE above", "view public.v"),
    ("CREATE VIEW many AS SELECT '{ann}'::regrole[] AS r", "TABLE many", "view public.many"),
    ("CREATE TYPE duty AS (n int, r regrole); CREATE VIEW duties AS SELECT '(1,ann)'::duty", "TABLE duties", "view public.duties"),
    ("CREATE TABLE d (n int, r regrole DEFAULT 'ann')", "INSERT INTO d VALUES (1)", "column r of table public.d"),
    ("CREATE TABLE c (r regrole CHECK (r = 'ann'::regrole))", "INSERT INTO c VALUES (NULL)", "c_r_check"),
    ("CREATE TABLE g (n int, r regrole GENERATED ALWAYS AS ('ann') STORED)", "INSERT INTO g VALUES (1)", "column r of table public.g"),
    ("CREATE TABLE i AS SELECT '{ann}'::regrole[] AS r; CREATE INDEX part ON i (r) WHERE r = '{ann}'",
     "INSERT INTO i TABLE i", "index public.part"),
    ("CREATE TABLE p (); GRANT ALL ON p TO ann; ALTER TABLE p ENABLE ROW LEVEL SECURITY; "
     "CREATE POLICY mine ON p USING (pg_has_role('ann'::regrole, 'USAGE'))", "SET LOCAL ROLE ann; TABLE p", "policy mine"),
    ("CREATE DOMAIN who regrole DEFAULT 'ann'", "ALTER TABLE c ADD w who", "type public.who"),
    ("CREATE FUNCTION body() RETURNS oid RETURN 'ann'::regrole", "SELECT body()", "function public.body()"),
    ("CREATE FUNCTION given(r regrole = 'ann') RETURNS oid RETURN r", "SELECT given()", "function public.given(regrole)")]


def expect_role_constants_refused(c, conn, status):
    def expect_refused(sql):
        try:
            query(conn, sql)
            expect(False, f"{sql} has looked the name up")
        except psycopg2.errors.FeatureNotSupported as error:
            expect("::text::regrole" in str(error), error)

    for _, use, name in ROLE_CONSTANTS:
        expect(name in status, f"{name} is not listed: {status}")
        expect_refused(use)
    expect_refused("CREATE VIEW new AS SELECT '{ann}'::regrole[]")
    expect_refused("ALTER TABLE d ADD duties duty[] DEFAULT '{\"(1,ann)\"}'")
    expect_refused("ALTER ROLE ann RENAME TO anna; CREATE ROLE ann")  # It would have to rebuild the index.
    shown, = query(conn, "SELECT pg_get_viewdef('v'), pg_get_functiondef('body'::regproc), pg_get_indexdef('part'::regclass)")
    expect(all("ann" in x for x in shown), shown)
    query(conn, f"BACKUP DATABASE sherd TO 'file://{c.dir}/roles'")
    query(conn, f"RESTORE DATABASE sherd AS roles FROM 'file://{c.dir}/roles'")
    for db in conn, c.connect(1, database="roles"):
        expect(query(db, "SELECT r::text FROM i WHERE r = '{ann}'") == [("{ann}",)], "the table cannot be read")
    query(conn, """CREATE OR REPLACE VIEW v AS SELECT 'ann'::text::regrole AS r; TABLE above; DROP INDEX part; INSERT INTO i TABLE i;
        ALTER TABLE d ALTER r SET DEFAULT 'ann'::text::regrole; INSERT INTO d VALUES (1);
        CREATE OR REPLACE FUNCTION body() RETURNS oid RETURN 'ann'::text::regrole; SELECT body()""")

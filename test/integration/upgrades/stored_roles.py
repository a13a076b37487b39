"""Owners and memberships across the upgrade to cluster version 13, which replaces the names in descriptors by ids."""
import concurrent.futures
import contextlib

import psycopg2.errors

from cluster import query
from server import await_that, expect

REFERENCES = """
    SELECT relname, relowner FROM pg_class UNION SELECT typname, typowner FROM pg_type UNION SELECT nspname, nspowner FROM pg_namespace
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
    """The previous release leaves the job in the branch active, for the new role of its name."""
    conn = c.connect(1)
    query(conn, "CREATE DATABASE timed")
    with contextlib.closing(c.connect(1, database="timed")) as timed:
        query(timed, """CREATE EXTENSION pg_cron; CREATE USER ann;
            SELECT cron.schedule_in_database(u, '0 0 30 2 *', 'SELECT', 'timed', u) FROM unnest('{ann,sherd}'::text[]) u""")
    query(conn, "CREATE DATABASE dormant TEMPLATE timed")
    query(conn, "ALTER ROLE ann RENAME TO anna; CREATE USER ann")


def expect_only_job_in_force(c):
    active = "SELECT username FROM cron.job WHERE active"
    dormant = c.connect(1, database="dormant")
    await_that(lambda: not query(dormant, active), "the jobs of the branch are deactivated")
    expect(query(c.connect(1, database="timed"), active) == [("sherd",)], "the jobs in force have changed")

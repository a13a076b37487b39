#!/usr/bin/python3
"""Statements that write metadata keys race against drops (router/schema/references.h).

Either side of a race may fail. Afterwards sherd_check() must find nothing, the role can be dropped, and no key is left.
Without options it runs fixed cases. --seed N --races COUNT draws the statements and their order.
"""
import argparse
import concurrent.futures
import contextlib
import random
import tempfile
import time
import types

import psycopg2

from carriers import stored
from cluster import query
from server import Server, await_that, expect

PATIENCE = 300
OBJECTS = """
    CREATE SCHEMA s; CREATE TABLE s.t (id int PRIMARY KEY, c int, CONSTRAINT k CHECK (id > 0)); CREATE INDEX i ON s.t (c);
    CREATE VIEW s.v AS SELECT 1 AS one; CREATE SEQUENCE s.q; CREATE TYPE s.e AS ENUM ('a'); CREATE FUNCTION s.f() RETURNS int RETURN 1;
    CREATE POLICY p ON s.t USING (true); CREATE PUBLICATION pub; CREATE EXTENSION citext; CREATE TABLE other (id int);
    CREATE TABLE held ()"""
# It has so many descriptors that its drop needs a tombstone.
BALLAST = "DO $$ BEGIN FOR n IN 1..1100 LOOP EXECUTE 'CREATE SEQUENCE ballast' || n; END LOOP; END $$"

DROPS = {
    "role": "DROP ROLE r", "schema": "DROP SCHEMA s CASCADE", "table": "DROP TABLE s.t CASCADE", "view": "DROP VIEW s.v CASCADE",
    "column": "ALTER TABLE s.t DROP c CASCADE", "constraint": "ALTER TABLE s.t DROP CONSTRAINT k", "index": "DROP INDEX s.i",
    "policy": "DROP POLICY p ON s.t", "sequence": "DROP SEQUENCE s.q CASCADE", "type": "DROP TYPE s.e CASCADE",
    "function": "DROP FUNCTION s.f CASCADE", "publication": "DROP PUBLICATION pub", "extension": "DROP EXTENSION citext CASCADE",
    "database": "DROP DATABASE d", "large": "DROP DATABASE d", "force": "DROP DATABASE d WITH (FORCE)",
    "expiry": "ALTER DATABASE d EXPIRES '0.01 seconds'", "restore": "RESTORE DATABASE saved AS d",
}
OF_DATABASE = ("database", "large", "force", "expiry", "restore")

# Each statement, with the drops that concern it besides those of its database.
WRITES = {
    "GRANT CREATE ON DATABASE d TO r": "role", "GRANT USAGE ON SCHEMA s TO r": "role schema",
    "GRANT SELECT ON s.t TO r": "role schema table", "GRANT SELECT (c) ON s.t TO r": "role table column",
    "GRANT SELECT ON s.v TO r": "role view", "GRANT USAGE ON s.q TO r": "role schema sequence",
    "GRANT USAGE ON TYPE s.e TO r": "role type", "GRANT EXECUTE ON FUNCTION s.f TO r": "role function",
    "GRANT USAGE ON LANGUAGE sql TO r": "role", "GRANT SELECT ON pg_class TO r": "role", "GRANT r TO postgres": "role",
    "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO r": "role",
    "ALTER DEFAULT PRIVILEGES IN SCHEMA s GRANT SELECT ON TABLES TO r": "role schema",
    "ALTER DEFAULT PRIVILEGES FOR ROLE r GRANT SELECT ON TABLES TO PUBLIC": "role",
    "ALTER ROLE r IN DATABASE d SET work_mem = '5MB'": "role", "ALTER ROLE r SET work_mem = '5MB'": "role",
    "ALTER DATABASE d SET work_mem = '5MB'": "", "ALTER DATABASE d OWNER TO r": "role",
    "COMMENT ON DATABASE d IS 'x'": "", "COMMENT ON ROLE r IS 'x'": "role", "COMMENT ON SCHEMA s IS 'x'": "schema",
    "COMMENT ON TABLE s.t IS 'x'": "schema table", "COMMENT ON COLUMN s.t.c IS 'x'": "table column",
    "COMMENT ON INDEX s.i IS 'x'": "table column index", "COMMENT ON CONSTRAINT k ON s.t IS 'x'": "table constraint",
    "COMMENT ON POLICY p ON s.t IS 'x'": "table policy", "COMMENT ON VIEW s.v IS 'x'": "view",
    "COMMENT ON SEQUENCE s.q IS 'x'": "sequence", "COMMENT ON TYPE s.e IS 'x'": "type", "COMMENT ON TYPE s.t IS 'x'": "table",
    "COMMENT ON FUNCTION s.f IS 'x'": "function", "COMMENT ON PUBLICATION pub IS 'x'": "publication",
    "COMMENT ON EXTENSION citext IS 'x'": "extension", "COMMENT ON LANGUAGE sql IS 'x'": "",
    "COMMENT ON TYPE citext IS 'x'": "extension", "GRANT EXECUTE ON FUNCTION citext_eq TO r": "role extension",
    "CREATE SCHEMA n AUTHORIZATION r": "role", "CREATE TABLE s.n (id serial, e s.e)": "schema type",
    "CREATE TEMP TABLE n (e s.e)": "type", "CREATE TABLE n (id int DEFAULT nextval('s.q'))": "schema sequence",
    "CREATE TABLE n (id int REFERENCES s.t, name citext)": "table extension", "CREATE SEQUENCE s.n OWNED BY s.t.c": "table column",
    "CREATE VIEW n AS SELECT s.f(), c, one FROM s.t, s.v": "function table column view", "CREATE INDEX n ON s.t (c)": "table column",
    "CREATE DOMAIN s.n AS s.e": "schema type", "CREATE FUNCTION s.n(s.t) RETURNS int8 RETURN nextval('s.q')": "schema table sequence",
    "CREATE CAST (s.e AS int) WITH INOUT": "type", "CREATE CAST (point AS int) WITH INOUT": "",
    "CREATE EXTENSION pg_trgm SCHEMA s": "schema", "ALTER EXTENSION citext ADD SEQUENCE s.q": "extension sequence",
    "CREATE POLICY n ON other TO r USING (id = s.f())": "role function", "CREATE PUBLICATION n FOR TABLES IN SCHEMA s": "schema",
    "ALTER PUBLICATION pub ADD TABLE s.t": "publication table", "ALTER TABLE other SET SCHEMA s": "schema",
    "ALTER TABLE s.t OWNER TO r": "role table", "ALTER SEQUENCE s.q RENAME TO n": "schema sequence",
    "ALTER SEQUENCE s.q RESTART": "sequence", "ALTER TYPE s.e RENAME TO n": "schema type",
    "ALTER FUNCTION s.f RENAME TO n": "schema function", "ALTER SCHEMA s RENAME TO n": "schema", "ANALYZE s.t": "table",
    "SELECT lo_create(0)": "", "SELECT pg_create_logical_replication_slot('n', 'pgoutput')": "",
    "CREATE SUBSCRIPTION n CONNECTION 'host=127.0.0.1 user=r' PUBLICATION p WITH (connect = false, slot_name = NONE)": "",
}
ORDERS = ("open write", "open drop", "both open", "at once")
FIXED = [("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO r", "database"), ("COMMENT ON DATABASE d IS 'x'", "database"),
         ("ALTER DEFAULT PRIVILEGES IN SCHEMA s GRANT SELECT ON TABLES TO r", "schema"), ("GRANT USAGE ON s.q TO r", "role"),
         ("ALTER ROLE r IN DATABASE d SET work_mem = '5MB'", "role"), ("COMMENT ON INDEX s.i IS 'x'", "table"),
         ("COMMENT ON TYPE s.e IS 'x'", "type"), ("CREATE TABLE n (id int DEFAULT nextval('s.q'))", "sequence"),
         ("GRANT SELECT (c) ON s.t TO r", "column"), ("CREATE SCHEMA n AUTHORIZATION r", "database")]
# How the loser of a race may end. None is a connection that FORCE has closed.
LOSSES = {None, "40001", "40P01", "55P03", "55006", "55000", "57P01", "2BP01", "3D000", "3F000", "42P01", "42P04", "42703", "42704",
          "42883"}


def attempt(conn, statement, delay=0):
    time.sleep(delay)
    try:
        query(conn, statement)
    except psycopg2.Error as e:
        expect(e.pgcode in LOSSES, f"{statement}: {e.pgcode} {e}")


def at_once(*attempts):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda arguments: attempt(*arguments), attempts))


def expect_whole(conn):
    conn.notices.clear()
    findings = query(conn, "SELECT * FROM sherd_check()")
    expect(not findings and not conn.notices, f"the check complains: {findings} {conn.notices}")


def has_database(admin):
    return bool(query(admin, "SELECT 1 FROM pg_database WHERE datname = 'd'"))


def interleave(writer, write, dropper, drop, order, delay):
    if order == "at once":
        at_once((writer, write, delay), (dropper, drop))
    elif order == "both open":
        attempt(writer, f"BEGIN; {write}")
        attempt(dropper, f"BEGIN; {drop}")
        at_once((writer, "COMMIT"), (dropper, "COMMIT"))
    elif order == "open drop":
        interleave(dropper, drop, writer, write, "open write", delay)
    else:
        attempt(writer, f"BEGIN; {write}")
        attempt(dropper, drop)
        attempt(writer, "COMMIT")


def commit_in_drop(server, admin, writer, write, dropper, drop, delay):
    """These drops cannot be left open, so a reader holds them up until the writer is about to commit."""
    waiting = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.closing(server.connect("d")) as reader:
        attempt(reader, "BEGIN; SELECT FROM held")
        attempt(writer, f"BEGIN; {write}")
        dropping = pool.submit(attempt, dropper, drop)
        await_that(lambda: dropping.done() or query(admin, waiting), "a waiting drop", PATIENCE)
        at_once((reader, "COMMIT"), (writer, "COMMIT", delay))
        dropping.result()


def race(server, admin, write, drop, order, delay=0):
    print(f"{order}: {write} / {drop}", flush=True)
    query(admin, "CREATE ROLE r")
    query(admin, "CREATE DATABASE d" + (" TEMPLATE saved STRATEGY branch" if drop == "expiry" else ""))
    with contextlib.closing(server.connect("d")) as writer, \
            contextlib.closing(server.connect("sherd" if drop in OF_DATABASE else "d")) as dropper:
        query(writer, {"expiry": "SELECT", "restore": "CREATE PUBLICATION pub", "large": f"{OBJECTS}; {BALLAST}"}.get(drop, OBJECTS))
        query(writer, "SET lock_timeout = 100")
        query(dropper, "SET sherd.drop_database_in_use = warn")  # Otherwise the writer's session would prevent the race.
        if drop in OF_DATABASE and order in ("open drop", "both open"):
            commit_in_drop(server, admin, writer, write, dropper, DROPS[drop], delay)
        else:
            query(dropper, "SET lock_timeout = 100")
            interleave(writer, write, dropper, DROPS[drop], order, delay)
    if drop == "expiry" and not query(admin, "SELECT 1 FROM pg_subscription"):
        attempt(admin, DROPS[drop])  # It may have lost the race.
        await_that(lambda: not has_database(admin), "the expiry", PATIENCE)
    if has_database(admin):
        with contextlib.closing(server.connect("d")) as conn:
            expect_whole(conn)
            query(conn, "DROP SUBSCRIPTION IF EXISTS n")
    await_that(lambda: attempt(admin, "DROP DATABASE IF EXISTS d WITH (FORCE)") or not has_database(admin), "the drop", PATIENCE)
    query(admin, "DROP ROLE IF EXISTS r")
    expect_whole(admin)


def unrelated_changes_commit(server, admin):
    """Open transactions share a database, a schema and a role, while other objects are dropped."""
    query(admin, "CREATE ROLE r")
    query(admin, "CREATE DATABASE d")
    statements = ("GRANT USAGE ON s.q TO r", "COMMENT ON POLICY p ON s.t IS 'x'", "COMMENT ON TYPE s.e IS 'x'", "CREATE SCHEMA n",
                  "ALTER TYPE s.e ADD VALUE 'b'", "ALTER ROLE r LOGIN", "DROP VIEW s.v", "DROP FUNCTION s.f", "CREATE SEQUENCE s.n")
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        sessions = [stack.enter_context(contextlib.closing(server.connect("d"))) for _ in statements]
        query(sessions[0], OBJECTS)
        for conn, statement in zip(sessions, statements):
            query(conn, f"BEGIN; {statement}")
        list(pool.map(lambda conn: query(conn, "COMMIT"), sessions))
        query(sessions[0], "BEGIN; COMMENT ON TYPE s.e IS 'early'")
        query(sessions[1], "ALTER TYPE s.e ADD VALUE 'c'")
        query(sessions[0], "COMMIT")
        query(sessions[0], "BEGIN; DROP SEQUENCE s.n")  # A late comment does not make a drop fail either.
        query(sessions[1], "COMMENT ON SEQUENCE s.n IS 'late'")
        query(sessions[0], "COMMIT")
        expect_whole(sessions[0])
    query(admin, "DROP DATABASE d")
    query(admin, "DROP ROLE r")


def parts_of_objects(server, admin):
    """The drop of a large enum makes the metadata leader forget the recent ids, as an election does."""
    comments = "SELECT description FROM pg_description WHERE description LIKE 'on %' ORDER BY 1"
    labels = ", ".join(f"'{n}'" for n in range(8200))  # REMEMBERED_MAX in metadata/recent_ids.c
    query(admin, f"""CREATE TYPE pair AS (a int, b int); CREATE DOMAIN positive AS int CONSTRAINT k CHECK (VALUE > 0);
                     CREATE TYPE large AS ENUM ({labels})""")
    with contextlib.closing(server.connect()) as conn:
        query(conn, """BEGIN; COMMENT ON COLUMN pair.a IS 'on field'; COMMENT ON CONSTRAINT k ON DOMAIN positive IS 'on check';
                       CREATE TABLE n (a int, b int); CREATE STATISTICS n ON a, b FROM n; COMMENT ON STATISTICS n IS 'on statistics'""")
        query(conn, "CREATE TABLE numbers (r regclass DEFAULT '999999'::regclass, a regclass[] DEFAULT '{999998}')")  # They name nothing.
        query(admin, "DROP TYPE large")
        query(conn, "COMMIT")
        query(conn, "BEGIN; ALTER TYPE pair DROP ATTRIBUTE b; DROP ROLE postgres")
        query(admin, """COMMENT ON COLUMN pair.b IS 'on dropped field'; ALTER ROLE postgres SET work_mem = '5MB';
                        COMMENT ON LANGUAGE internal IS 'on language'""")  # This language has the oid of that role.
        query(conn, "COMMIT")
    found = [text for text, in query(admin, comments)]
    expect(found == ["on check", "on field", "on language", "on statistics"], f"the comments are {found}")
    expect(not query(admin, "SELECT * FROM pg_db_role_setting"), "a setting has outlived its role")


def members_of_extensions(server, admin):
    """The view and the collation have oids in the range of citext, but are not its members."""
    write = "COMMENT ON TYPE citext IS 'x'; REVOKE EXECUTE ON FUNCTION citext_eq FROM PUBLIC"
    drop = "DROP EXTENSION citext"
    query(admin, "REVOKE SELECT ON pg_user_mappings FROM PUBLIC; COMMENT ON COLLATION ucs_basic IS 'x'")
    before = catalog_keys(server)
    with contextlib.closing(server.connect()) as conn:
        for first, second in (write, drop), (drop, write), ("SELECT", f"{write}; {drop}"):
            query(admin, "CREATE EXTENSION citext")
            query(conn, f"BEGIN; {first}")
            query(admin, second)
            attempt(conn, "COMMIT")
            differing = catalog_keys(server) ^ before
            expect(not differing, f"{first} / {second}: these keys differ: {differing}")
        for extension, write in (("intarray", "CREATE VIEW late AS SELECT '{1}'::int[] - 1"),
                                 ("pg_trgm", "CREATE OPERATOR ### (leftarg = text, rightarg = text, function = similarity)"),
                                 ("vector", "COMMENT ON ACCESS METHOD hnsw IS 'x'")):
            query(admin, f"CREATE EXTENSION {extension}")
            interleave(conn, write, admin, f"DROP EXTENSION {extension}", "open write", 0)
            expect(catalog_keys(server) == before, f"{write} has outlived the extension")


def drop_after_conflict(server, admin):
    """A drop that has lost a schema to another session locks the tables before it waits for the next one."""
    waiting = "SELECT 1 FROM pg_stat_activity WHERE %s = ANY (pg_blocking_pids(pid))"
    query(admin, "CREATE DATABASE d")
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        first, second, reader, dropper = (stack.enter_context(contextlib.closing(server.connect(name))) for name in (*"ddd", "sherd"))
        query(reader, "CREATE TABLE t (); CREATE SCHEMA a; CREATE SCHEMA b")
        query(reader, "BEGIN; SELECT FROM t")
        query(first, "BEGIN; DROP SCHEMA a")
        query(second, "BEGIN; DROP SCHEMA b")
        query(dropper, "SET sherd.drop_database_in_use = warn")
        dropping = pool.submit(query, dropper, "DROP DATABASE d")
        for conn in first, reader, second:
            await_that(lambda: query(admin, waiting % conn.get_backend_pid()), "a waiting drop", PATIENCE)
            query(conn, "ROLLBACK")
        dropping.result()


def old_orphans_do_not_block(server):
    """It plants the keys that a race could leave in release 0.10."""
    admin = server.connect()
    query(admin, "CREATE ROLE r; CREATE TABLE t (id int)")
    (role, table, home), = query(admin, "SELECT 'r'::regrole::oid, 't'::regclass::oid, oid FROM pg_database WHERE datname = 'sherd'")
    gone, defaults, first_role = 900000, 0x100 + ord("r"), 10  # router/catalog/acl.h
    orphans = {b"schema/" + (gone + 1).to_bytes(4): stored.message("SchemaDesc")(id=gone + 1, database_id=gone, name="n", owner_name="r")}
    for ids in (defaults, first_role, 0, gone), (defaults, first_role, gone, home), (ord("c"), table, 2, home):
        orphans[b"access/" + b"".join(n.to_bytes(4) for n in ids)] = stored.message("AccessDesc")(
            **dict(zip(("kind", "object_id", "sub_id", "database_id"), ids)), items=[{"grantee": role, "grantor": first_role, "rights": 1}])
    server.stop(seconds=PATIENCE)
    with contextlib.closing(stored.LevelDB(f"{server.data}/state")) as store:
        for key, value in orphans.items():
            store.put(stored.KEY_TAG + key, (1).to_bytes(stored.REVISION_BYTES) + value.SerializeToString())
    admin = server.start(PATIENCE).connect()
    query(admin, "SELECT * FROM sherd_check()")
    expect("without an owner" in "".join(admin.notices), "no orphan was planted")
    query(admin, "DROP ROLE r")


def generated(seed):
    rng = random.Random(seed)
    write = rng.choice(list(WRITES))
    drop = rng.choice(WRITES[write].split() * 6 + ["database"] * 3 + list(OF_DATABASE))
    return write, drop, rng.choice(ORDERS), rng.uniform(0, rng.choice((0.002, 0.02, 0.05, 0.25)))


def catalog_keys(server):
    keys = stored.keys(types.SimpleNamespace(nodes=server))
    return {k for k in keys if stored.kind_of(k).type or k.startswith((b"name/", b"slot/", b"logging/", b"subscription/"))}


def first_grant_beside_new_owner(s, admin):
    """If both committed, the former owner would keep its privileges, and the new one would have none."""
    query(admin, "CREATE ROLE giver; CREATE ROLE taker")
    one, two = s.connect(), s.connect()
    for create, name, right in (("TABLE x (a int)", "TABLE x", "SELECT"), ("TABLE x (a int)", "TABLE x", "SELECT (a)"),
                                ("SEQUENCE x", "SEQUENCE x", "USAGE"), ("SCHEMA x", "SCHEMA x", "USAGE"),
                                ("DOMAIN x int", "DOMAIN x", "USAGE"), ("FUNCTION x() RETURNS int RETURN 1", "FUNCTION x", "EXECUTE")):
        grant, give = f"GRANT {right} ON {name} TO pg_monitor", f"ALTER {name} OWNER TO taker"
        for first, second in (grant, give), (give, grant):
            query(admin, f"CREATE {create}; ALTER {name} OWNER TO giver")
            query(one, f"BEGIN; {first}")
            query(two, second)
            try:
                query(one, "COMMIT")
                expect(False, f"{first} has committed after {second}")
            except psycopg2.errors.SerializationFailure:
                query(admin, f"DROP {name}")
    query(admin, "DROP ROLE giver, taker")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int)
    parser.add_argument("--races", type=int, default=200)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as store, Server(values={"backup.directories": f"[{store}]"}) as s:
        admin = s.start().connect()
        await_that(lambda: query(admin, "SELECT 1 FROM pg_database WHERE datname = 'postgres'"), "all databases", PATIENCE)
        if options.seed is None:
            races = [(write, drop, order) for write, drop in FIXED for order in ORDERS[:2]]
        else:
            races = map(generated, range(options.seed, options.seed + options.races))
            query(admin, "CREATE DATABASE saved")
            query(s.connect("saved"), OBJECTS)
            query(admin, f"BACKUP DATABASE saved TO 'file://{store}'")
            DROPS["restore"] += f" FROM 'file://{store}'"
        before = catalog_keys(s)
        for arguments in races:
            race(s, admin, *arguments)
        unrelated_changes_commit(s, admin)
        drop_after_conflict(s, admin)
        stored.await_none(lambda: catalog_keys(s) ^ before, "these keys differ")
        first_grant_beside_new_owner(s, admin)
        members_of_extensions(s, admin)
        parts_of_objects(s, admin)
        old_orphans_do_not_block(s)


if __name__ == "__main__":
    main()

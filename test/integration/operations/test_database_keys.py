#!/usr/bin/python3
"""What belongs to a database stays with it: in templates, beside other databases, and in the scope of an archive."""
import contextlib
import pathlib
import sys
import tempfile

from cluster import query
from server import Server, await_that, expect, run_cases

BUILT_IN = ["TYPE vector", "TYPE int4", "LANGUAGE sql", "LANGUAGE plpgsql", 'COLLATION "C"', "ACCESS METHOD btree",
            "OPERATOR CLASS int4_ops USING btree", "TEXT SEARCH PARSER pg_catalog.default", "TABLE pg_class"]


def run(server, database, *statements):
    """Returns the rows of the last statement."""
    with contextlib.closing(server.connect(database)) as conn:
        return [query(conn, s) for s in statements][-1]


def template1_hands_on_every_change(server, _):
    public = "SELECT obj_description('public'::regnamespace, 'pg_namespace')"
    standard = "COMMENT ON SCHEMA public IS 'standard public schema'"
    for change, question, undo in [
            ("COMMENT ON SCHEMA public IS 'ours'", public, standard),
            ("COMMENT ON SCHEMA public IS NULL", public, standard),
            ("COMMENT ON TYPE int4 IS 'ours'", "SELECT obj_description(23, 'pg_type')", "COMMENT ON TYPE int4 IS NULL"),
            ("CREATE PUBLICATION p", "SELECT pubname FROM pg_publication", "DROP PUBLICATION p"),
            ("ALTER SCHEMA public RENAME TO s", "SELECT to_regnamespace('s')::text", "ALTER SCHEMA s RENAME TO public"),
            ("CREATE CAST (date AS int8) WITH INOUT", "SELECT count(*) FROM pg_cast", "DROP CAST (date AS int8)")]:
        plain, changed = run(server, "template1", question), run(server, "template1", change, question)
        run(server, "sherd", "CREATE DATABASE copied", "CREATE DATABASE plain TEMPLATE template0")
        expect(run(server, "copied", question) == changed != plain, f"the copy lacks: {change}")
        expect(run(server, "plain", question) == plain, f"a copy of template0 has: {change}")
        run(server, "sherd", "DROP DATABASE copied", "DROP DATABASE plain")
        expect(run(server, "template1", question) == changed, f"template1 has lost: {change}")
        run(server, "template1", undo)


def each_database_has_its_comments_on_built_in_objects(server, store):
    def comment(database, text):
        run(server, database, *(f"COMMENT ON {name} IS {text}" for name in BUILT_IN))

    def expect_comments(database, text, count):
        found = run(server, database, "SELECT description, obj_description(objoid, classoid::regclass::name) "
                                      "FROM pg_description WHERE description LIKE 'note %'")
        expect(found == [(text, text)] * count, f"{database} has the comments {found}")

    run(server, "sherd", "CREATE DATABASE parent")
    run(server, "parent", "CREATE EXTENSION vector")
    comment("parent", "'note 1'")
    run(server, "sherd", f"BACKUP DATABASE parent TO 'file://{store}/comments'")
    for copy in ["CREATE DATABASE child TEMPLATE parent", "CREATE DATABASE child TEMPLATE parent STRATEGY wal_log",
                 f"RESTORE DATABASE parent AS child FROM 'file://{store}/comments'"]:
        run(server, "sherd", copy)
        expect_comments("child", "note 1", len(BUILT_IN))
        comment("child", "NULL")
        expect_comments("child", None, 0)
        comment("child", "'note 2'")
        run(server, "child", "DROP EXTENSION vector", "CREATE EXTENSION vector")
        expect_comments("child", "note 2", len(BUILT_IN) - 1)
        run(server, "sherd", "DROP DATABASE child")
        expect_comments("parent", "note 1", len(BUILT_IN))


def comments_on_parts_go_with_their_object(server, _):
    left = run(server, "sherd", "CREATE DOMAIN d AS int CONSTRAINT c CHECK (VALUE > 0)", "CREATE TABLE t (a d, b d)",
               "CREATE STATISTICS s ON a, b FROM t", "COMMENT ON CONSTRAINT c ON DOMAIN d IS 'part'",
               "COMMENT ON STATISTICS s IS 'part'", "DROP TABLE t", "DROP DOMAIN d",
               "SELECT classoid::regclass FROM pg_description WHERE description = 'part'")
    expect(not left, f"comments are left in {left}")


def backup_bytes(server, folder, archive):
    before = set(folder.rglob("*"))
    run(server, "sherd", f"BACKUP {archive}")
    return sum(p.stat().st_size for p in set(folder.rglob("*")) - before if p.is_file())


def an_archive_keeps_nothing_outside_its_scope(server, store):
    run(server, "sherd", "CREATE DATABASE shop", "CREATE DATABASE fixtures")
    run(server, "fixtures", "".join(f"CREATE TABLE t{n} (id serial); COMMENT ON TABLE t{n} IS 'c'; "
                                    f"GRANT SELECT ON t{n} TO PUBLIC;" for n in range(10)))
    scopes = {"of_shop": "FOR DATABASE shop", "of_all": ""}
    for name, scope in scopes.items():
        run(server, "sherd", f"CREATE ARCHIVE {name} TO 'file://{store}/{name}' {scope} WITH (changes = '1h')")
    quiet = {name: backup_bytes(server, store / name, name) for name in scopes}
    for _ in range(10):
        run(server, "sherd", "CREATE DATABASE test TEMPLATE fixtures EXPIRES '1h'", "DROP DATABASE test")
        run(server, "shop", "CREATE TEMP TABLE t (id serial)", "INSERT INTO t DEFAULT VALUES", "DROP TABLE t")
    await_that(lambda: not run(server, "sherd", "SELECT 1 FROM sherd_jobs WHERE kind = 'wipe'"), "no wipe waits for the archives")
    for name in scopes:
        size = backup_bytes(server, store / name, name)
        expect(size < quiet[name] + 100, f"a backup {name} has grown from {quiet[name]} to {size} bytes")
        run(server, "sherd", f"DROP ARCHIVE {name}")


def an_archive_keeps_what_was_briefly_in_its_scope(server, store):
    run(server, "sherd", "CREATE DATABASE app", "CREATE DATABASE origin")
    run(server, "origin", "CREATE TABLE t (id serial PRIMARY KEY)", "INSERT INTO t SELECT generate_series(1, 5)")
    run(server, "sherd", f"CREATE ARCHIVE a TO 'file://{store}/brief' FOR DATABASE app WITH (changes = '1h')",
        "CREATE DATABASE next TEMPLATE origin MAX_COPY_BYTES 0", "DROP DATABASE origin", "DROP DATABASE app",
        "ALTER DATABASE next RENAME TO app")
    (moment,), = run(server, "app", "INSERT INTO t VALUES (6)", "SELECT sherd_snapshot()")
    run(server, "sherd", "ALTER DATABASE app RENAME TO old", "DROP DATABASE old", "CREATE DATABASE app", "BACKUP a",
        f"RESTORE DATABASE app AS back FROM a AT {moment}", "DROP ARCHIVE a")
    expect(run(server, "back", "SELECT sum(id) FROM t") == [(21,)], "rows are missing")


def main():
    cases = [template1_hands_on_every_change, each_database_has_its_comments_on_built_in_objects, comments_on_parts_go_with_their_object,
             an_archive_keeps_nothing_outside_its_scope, an_archive_keeps_what_was_briefly_in_its_scope]
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as store, Server(values={"backup.directories": f"[{store}]"}) as server:
        server.start()
        return run_cases([(c.__name__, lambda c=c: c(server, pathlib.Path(store))) for c in cases
                          if c.__name__ in sys.argv[1:] or not sys.argv[1:]])


if __name__ == "__main__":
    sys.exit(main())

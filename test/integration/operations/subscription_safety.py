"""Cases of test_subscriptions.py: neither a dump nor a restarted first copy loses anything."""
import re
import subprocess

from cluster import query
from postgres import programs
from routines.test_schedules import gives, refused
from server import await_that, expect, expect_text
from subscriptions import PATIENCE_S, Pair


def client(cluster, program, user, *args, major=15):
    done = subprocess.run([f"{programs(major)}/{program}", "-h", "127.0.0.1", "-p", str(cluster.port), "-U", user, *args],
                          capture_output=True, text=True, check=False)
    expect(done.returncode == 0, done.stderr)
    return done.stdout + done.stderr


def await_warning(cluster, text):
    await_that(lambda: text in cluster.cli("status", "--check", "-p", str(cluster.port + 1), check=False).stdout, text, PATIENCE_S)


def options_in_dumps(_, cluster):
    query(cluster.connect(), "CREATE DATABASE dumped")
    db = cluster.connect(database="dumped")
    options = "SELECT subconninfo, subrunasowner, suborigin, read_only FROM pg_subscription, sherd_subscriptions"
    query(db, "SET sherd.postgres_version = 17")
    for conninfo in "host=127.0.0.1 user=a", "postgresql://a@127.0.0.1", "postgresql://a@127.0.0.1/b?sslmode=require":
        query(db, "CREATE SUBSCRIPTION d CONNECTION %s PUBLICATION p WITH (connect = false, slot_name = NONE, read_only, origin = none, "
                  "batching = false, skip_missing_rows, stop_at = '1/2', copy_workers = 7, source_timeout = 9)", [conninfo])
        create = re.search("CREATE SUBSCRIPTION.*", client(cluster, "pg_dump", "sherd", "dumped"))[0]
        as_newer = create if "run_as_owner =" in create else create.replace("WITH (", "WITH (run_as_owner = true, ")
        query(db, f"DROP SUBSCRIPTION d; {as_newer}")
        gives(db, options, (conninfo, False, "none", True))
        expect_text(client(cluster, "pg_dump", "sherd", "dumped"), create, "stop_at:1/2,copy_workers:7,source_timeout:9")
        query(db, "DROP SUBSCRIPTION d")


def copy_beside_rows(source, cluster):
    pair = Pair(source, cluster, "beside", """CREATE TABLE keyed (a int UNIQUE); CREATE TABLE empty (a int); INSERT INTO keyed VALUES (1);
        CREATE TABLE whole (a int) PARTITION BY LIST (a); CREATE TABLE part PARTITION OF whole DEFAULT; INSERT INTO whole VALUES (1)""",
                "FOR ALL TABLES WITH (publish_via_partition_root)")
    query(pair.here, "SET sherd.strict_replication = off")
    pair.subscribe("enabled = false")
    expect(re.findall(r'"(\w+)" has rows and no key', "".join(pair.here.notices)) == ["whole"], pair.here.notices)
    query(pair.here, "RESET sherd.strict_replication; CREATE PUBLICATION onward FOR TABLE keyed, empty")
    query(pair.here, "SELECT pg_create_logical_replication_slot('onward', 'pgoutput')")
    again = "ALTER SUBSCRIPTION beside REFRESH PUBLICATION WITH (copy_again = 'public.keyed')"
    query(pair.here, again)
    for change, harm in (("ALTER PUBLICATION onward SET (publish = 'insert')", "its rows twice"),
                         ("ALTER TABLE empty ADD FOREIGN KEY (a) REFERENCES keyed (a)", "rows that refer to it")):
        query(pair.here, change)
        refused(pair.here, again, "55000", harm)
    query(pair.here, "SELECT pg_drop_replication_slot('onward')")
    for db in pair.here, pair.there:
        query(db, "CREATE TABLE later AS SELECT 1 AS a")
    refused(pair.here, "ALTER SUBSCRIPTION beside REFRESH PUBLICATION", "55000", "has rows and no key")
    pair.drop()


def writes_during_the_copy(source, cluster):
    """A restart empties only a large table, which refuses writes until it is ready. A copy that stands still is reported."""
    pair = Pair(source, cluster, "blocked", """CREATE TABLE small (id int PRIMARY KEY);
        CREATE TABLE large (id int PRIMARY KEY, v text) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF large DEFAULT""",
                "FOR ALL TABLES WITH (publish_via_partition_root)")
    query(pair.there, "INSERT INTO small VALUES (1); INSERT INTO large SELECT g, repeat('x', 1000) FROM generate_series(1, 2500) g")
    query(pair.here, """CREATE FUNCTION waits() RETURNS trigger LANGUAGE plpgsql AS
                            'BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN NULL; END';
                        CREATE TRIGGER w BEFORE INSERT ON large EXECUTE FUNCTION waits(); ALTER TABLE large ENABLE REPLICA TRIGGER w;
                        SELECT pg_advisory_lock(1)""")
    pair.subscribe("source_timeout = 2, copy_workers = 1")
    await_that(lambda: query(pair.here, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "the copy waits", PATIENCE_S)
    await_warning(cluster, "far behind")
    query(pair.here, "INSERT INTO small VALUES (0)")
    pair.alter("DISABLE")
    for table in "large", "part":
        refused(pair.here, f"INSERT INTO {table} VALUES (0)", "25006", "first copy")
    query(pair.here, "SELECT pg_advisory_unlock(1)")
    pair.alter("SET (source_timeout = 60)")
    pair.alter("ENABLE")
    pair.same("large")
    gives(pair.here, "INSERT INTO part VALUES (0); TABLE small ORDER BY 1", (0,), (1,))
    pair.drop()


def table_is_replaced(source, cluster):
    """While a statement of the subscription waits for a lock, another table takes the name. That one must stay as it is."""
    pair = Pair(source, cluster, "replaced", "CREATE TABLE t (a int)")
    query(pair.there, "INSERT INTO t VALUES (1)")
    pair.subscribe("enabled = false")
    other = cluster.connect(database="replaced")
    for db, sql in (pair.here, "ALTER SUBSCRIPTION replaced ENABLE"), (pair.there, "INSERT INTO t VALUES (2)"), (pair.there, "TRUNCATE t"):
        query(other, "BEGIN; LOCK t IN SHARE MODE")
        query(db, sql)
        await_that(lambda: query(pair.here, "SELECT 1 FROM pg_locks WHERE NOT granted"), "the subscription waits", PATIENCE_S)
        query(other, "DROP TABLE t; CREATE TABLE t (a int); INSERT INTO t VALUES (0); COMMIT")
        await_that(lambda: pair.status()["state"] == "stopped" or query(other, "TABLE t") != [(0,)], "it goes on", PATIENCE_S)
        gives(pair.here, "DELETE FROM t RETURNING a", (0,))
        expect_text(pair.status()["error"], "has been dropped here")
        pair.alter("REFRESH PUBLICATION")
        pair.same("t")
    pair.drop()

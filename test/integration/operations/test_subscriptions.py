#!/usr/bin/python3
"""docs/using/subscriptions.md on one node, with PostgreSQL as the source.

    test_subscriptions.py [CASE...] [--postgres 17 | --programs FOLDER | --sherd] [--long]

With --sherd, another cluster is the source. With --long, a transaction of millions of rows is added, and the random workload is longer.
"""
import argparse
import os
import random
import shutil
import subprocess
import sys

import psycopg2

from cluster import Cluster, query
from postgres import programs
from routines.test_schedules import gives, refused
from server import await_that, expect, expect_text, metric, run_cases
from subscriptions import PATIENCE_S, Pair, Source, rows_of

SECRET = "s3cr3t-Zebra"
LONG_TEXT = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 300) g)"  # too long to stay in its row


def version(source):
    return source.connect().server_version // 10000


def repeated_batches(cluster):
    return metric(cluster.port + 3, "sherd_subscription_repeated_batches_total")


def stopped(pair, code, *texts):
    now = pair.reaches("stopped")
    expect(now["error_code"] == code, str(now))
    expect_text(f"{now['error']} {now['error_detail']} {now['error_hint']}", *texts)
    return now


def every_kind_of_column(source, cluster):
    pair = Pair(source, cluster, "kinds", """
        CREATE SCHEMA "Odd one"; CREATE EXTENSION citext; CREATE EXTENSION hstore;
        CREATE TYPE mood AS ENUM ('low', 'high'); CREATE TYPE "Odd one".two AS (a int, b text);
        CREATE DOMAIN short AS varchar(5) CHECK (VALUE <> 'no');
        CREATE TABLE "Odd one"."select" (id int PRIMARY KEY, "A ""b" text, serial int GENERATED ALWAYS AS IDENTITY,
            twice int GENERATED ALWAYS AS (id * 2) STORED, c char(4), v varchar(9), b bit(3), vb varbit, n numeric(8, 3), f float8,
            r real, cash money, yes bool, raw bytea, d date, t timetz, at timestamptz, span interval, u uuid, j json, jb jsonb,
            net inet, ints int[], texts text[], m mood, moods mood[], two "Odd one".two, s short, ss short[], range int4range,
            p point, doc tsvector, x xml, ci citext, h hstore, one "char", nm name);
        CREATE TABLE bare (LIKE "Odd one"."select"); ALTER TABLE bare REPLICA IDENTITY FULL""")
    fill = r"""INSERT INTO "Odd one"."select" SELECT g, E'tab\t\\ "é\n' || g FROM generate_series(%s, %s) g"""
    change = r"""UPDATE "Odd one"."select" SET serial = DEFAULT, c = 'ab', v = 'nine  ', b = '101', vb = '10011', n = id / 7.0,
        f = 0.1 + id / 3.0::float8, r = 'NaN', cash = 12.34, yes = true, raw = '\x00ff5c', d = '0044-03-15 BC', t = '01:02:03+05:30',
        at = '2020-02-03 04:05:06.789+01', span = '-1 year 2 days -00:00:03', u = md5(id::text)::uuid, j = '{"b": 1,  "a": [null]}',
        jb = '{"k": "\\"}', net = '10.1.2.3/8', ints = '[0:1][1:2]={{1,2},{3,NULL}}', texts = '{"a,b","NULL",NULL}', m = 'high',
        moods = '{low}', two = (1, NULL), s = 'yes', ss = '{a,b}', range = '[1,5)', p = '(1.5,2)', doc = 'a:1 b:2', x = '<a/>text',
        ci = 'MiXed', h = 'a=>1', one = 'z', nm = 'name' WHERE id % 3 > 0;
        INSERT INTO bare SELECT * FROM "Odd one"."select" """
    query(pair.there, fill, (1, 6))
    query(pair.there, change)
    tables, repeated = ('"Odd one"."select"', "bare"), repeated_batches(cluster)
    pair.subscribe().same(*tables)
    for batching, first in ("true", 10), ("false", 20):
        pair.alter(f"SET (batching = {batching})")
        query(pair.there, fill, (first, first + 5))
        query(pair.there, change)
        query(pair.there, f"""DELETE FROM bare WHERE ctid IN (SELECT min(ctid) FROM bare GROUP BY id % 2);
            UPDATE bare SET v = 'other' WHERE id % 5 = 0; DELETE FROM "Odd one"."select" WHERE id = {first + 1}""")
        pair.same(*tables)
    expect(repeated_batches(cluster) == repeated, "a batch was repeated")
    pair.drop()


RANDOM_SCHEMA = """
    CREATE TABLE plain (id int PRIMARY KEY, u int UNIQUE, v int, long text);
    ALTER TABLE plain ALTER long SET STORAGE EXTERNAL;
    CREATE TABLE by_index (id int NOT NULL, u int, v int, long text); CREATE UNIQUE INDEX by_id ON by_index (id);
    ALTER TABLE by_index REPLICA IDENTITY USING INDEX by_id;
    CREATE TABLE whole_row (id int PRIMARY KEY, u int, v int, long text); ALTER TABLE whole_row REPLICA IDENTITY FULL;
    CREATE TABLE keyless (id int, u int, v int, long text); ALTER TABLE keyless REPLICA IDENTITY FULL;
    CREATE TABLE parted (id int PRIMARY KEY, u int, v int, long text) PARTITION BY RANGE (id);
    CREATE TABLE parted_1 PARTITION OF parted FOR VALUES FROM (0) TO (6); CREATE TABLE parted_2 PARTITION OF parted DEFAULT"""
RANDOM_TABLES = "plain", "by_index", "whole_row", "keyless", "parted"


def random_statement(dice):
    table, key, other, value = dice.choice(RANDOM_TABLES), dice.randrange(12), dice.randrange(12), dice.randrange(16)
    if dice.random() < 0.01:
        return f"TRUNCATE {table}, {dice.choice(RANDOM_TABLES)}"
    return dice.choice([
        f"INSERT INTO {table} VALUES ({key}, {value}, 0, {dice.choice([LONG_TEXT, 'NULL'])})",
        f"INSERT INTO {table} VALUES ({key}, NULL, 1, 'short')",
        f"UPDATE {table} SET v = v + 1 WHERE id BETWEEN {key} AND {key + 3}",
        f"UPDATE {table} SET u = {value} WHERE id = {key}",
        f"UPDATE {table} SET long = {LONG_TEXT} || v WHERE id = {key}",
        f"UPDATE {table} SET id = {other} WHERE id = {key}",
        f"DELETE FROM {table} WHERE id = {key}"])


def batching_on_and_off(source, cluster):
    """Both ways give the source's rows. Batching needs fewer statements, and never has to fall back."""
    pair = Pair(source, cluster, "folded", RANDOM_SCHEMA, "FOR ALL TABLES WITH (publish_via_partition_root)")
    query(pair.here, "CREATE DATABASE unfolded")
    plain = Pair.of("unfolded", cluster.connect(database="unfolded"), pair.there, pair.conninfo)
    query(plain.here, RANDOM_SCHEMA)
    pair.subscribe().catch_up()
    plain.subscribe("batching = false").catch_up()
    dice, repeated = random.Random(OPTIONS.seed), repeated_batches(cluster)
    for _ in range(20 if OPTIONS.long else 2):
        pair.alter("DISABLE")
        for _ in range(120):
            try:
                query(pair.there, ";".join(random_statement(dice) for _ in range(dice.randint(1, 3))))
            except psycopg2.errors.UniqueViolation:
                pass
        pair.alter("ENABLE")
        pair.same(*RANDOM_TABLES)
        plain.same(*RANDOM_TABLES)
    expect(pair.status()["changes"] == plain.status()["changes"] > 100, f"{pair.status()} {plain.status()}")
    calls = dict(query(pair.here, "SELECT datname, sum(calls) FROM pg_stat_statements JOIN pg_database d ON d.oid = dbid "
                                  "WHERE query ~ '^(INSERT|UPDATE|DELETE).*(plain|parted)' GROUP BY 1"))
    expect(calls["folded"] * 3 < calls["unfolded"] * 2, f"statements: {calls}")
    expect(repeated_batches(cluster) == repeated, "a batch was repeated")
    pair.drop()
    plain.drop()


def conflicts(source, cluster):
    pair = Pair(source, cluster, "conflicts", "CREATE TABLE t (id int PRIMARY KEY, v varchar(20))").subscribe()
    pair.catch_up()
    for batching, base in ("true", 0), ("false", 100):
        pair.alter(f"SET (batching = {batching})")
        pair.alter("DISABLE")
        query(pair.here, f"INSERT INTO t VALUES ({base + 2}, 'ours')")
        query(pair.there, f"INSERT INTO t VALUES ({base + 1}, 'before')")
        query(pair.there, f"INSERT INTO t VALUES ({base + 3}, 'with it'), ({base + 2}, 'theirs'); DELETE FROM t WHERE id = {base + 2}")
        query(pair.there, f"UPDATE t SET v = 'after' WHERE id = {base + 3}")
        pair.alter("ENABLE")
        now = stopped(pair, "23505", '"public.t"', f"(id)=({base + 2})", "SKIP (lsn = ", "ENABLE")
        expect_text(now["error_detail"], now["error_lsn"])
        gives(pair.here, f"SELECT v FROM t WHERE id > {base} ORDER BY id", ("before",), ("ours",))
        refused(pair.here, "ALTER SUBSCRIPTION conflicts SKIP (lsn = '0/1')", "22023", "must be greater")
        pair.alter(f"SKIP (lsn = '{now['error_lsn']}')")
        stopped(pair, "P0002", f"could not update the row (id)=({base + 3})", "does not exist")
        query(pair.here, f"DELETE FROM t WHERE id = {base + 2}; INSERT INTO t VALUES ({base + 3}, 'mended')")
        pair.alter("ENABLE")
        pair.same("t")
    gives(pair.here, "SELECT subskiplsn, apply_error_count FROM pg_subscription JOIN pg_stat_subscription_stats USING (subname)",
          ("0/0", 4))
    pair.alter("SET (skip_missing_rows = true, batching = true, disable_on_error = true)")
    query(pair.here, "DELETE FROM t WHERE id = 1; ALTER TABLE t ALTER v TYPE varchar(8)")
    query(pair.there, "UPDATE t SET v = 'all'; UPDATE t SET id = 7 WHERE id = 1; DELETE FROM t WHERE id = 7")
    pair.same("t")
    query(pair.there, "INSERT INTO t VALUES (9, 'is not cut off')")
    expect(pair.reaches("disabled")["error_code"] == "22001", str(pair.status()))
    pair.drop()


def schema_changes(source, cluster):
    pair = Pair(source, cluster, "changes", "CREATE TABLE t (id int PRIMARY KEY, a int, b int)")
    query(pair.there, "INSERT INTO t VALUES (1, 10, 20)")
    pair.subscribe().catch_up()
    for key, (change, text) in enumerate([
            ("ALTER TABLE t ALTER a TYPE bigint USING a * 2", 'Column "a" has got another type'),
            ("ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME x TO b", 'Column "a" has been dropped'),
            ("ALTER TABLE t ADD c int DEFAULT 5", 'has a column "c" on the source'),
            ("ALTER TABLE t DROP c", 'Column "c" has been dropped'),
            ("ALTER TABLE t RENAME TO renamed", 'is called "public.renamed"')], 2):
        before = rows_of(pair.here, "t")
        name = "renamed" if "renamed" in change else "t"
        query(pair.there, f"{change}; INSERT INTO {name} VALUES ({key}, 1, 2)")
        stopped(pair, "55000", text, "ENABLE")
        expect(rows_of(pair.here, "t") == before, change)
        query(pair.here, change)
        pair.alter("ENABLE")
        pair.same(name)
    pair.both("ALTER TABLE renamed ADD d text DEFAULT 'here first'")
    query(pair.there, "INSERT INTO renamed VALUES (20)")
    pair.same("renamed")
    query(pair.there, "CREATE TABLE new (id int); INSERT INTO new VALUES (1)")
    stopped(pair, "55000", '"public.new", which is not subscribed', "REFRESH PUBLICATION")
    refused(pair.here, "ALTER SUBSCRIPTION changes REFRESH PUBLICATION", "42P01", "public.new")
    query(pair.here, "CREATE TABLE new (id int)")
    pair.alter("REFRESH PUBLICATION")
    pair.same("new")
    query(pair.there, "DROP TABLE new; CREATE TABLE new (id int); INSERT INTO new VALUES (2)")
    stopped(pair, "55000", "not subscribed")
    pair.alter("REFRESH PUBLICATION")
    pair.same("new", "renamed")
    pair.drop()


def publications(source, cluster):
    pair = Pair(source, cluster, "publications", """
        CREATE TABLE a (id int PRIMARY KEY, v int, private text DEFAULT 'none'); CREATE TABLE b (id int PRIMARY KEY REFERENCES a);
        CREATE TABLE own (id int PRIMARY KEY)""", "FOR TABLE b")
    query(pair.there, "INSERT INTO a SELECT g, g, 'secret' FROM generate_series(1, 9) g; INSERT INTO b VALUES (1), (9)")
    pair.subscribe().same("b")
    has_filters = version(source) >= 15
    query(pair.there, f"CREATE PUBLICATION q FOR TABLE a {'(id, v) WHERE (id < 3)' if has_filters else ''}")
    query(pair.there, f"CREATE PUBLICATION \"R's\" FOR TABLE own, a {'(id, v) WHERE (id > 7)' if has_filters else ''}")
    query(pair.there, "INSERT INTO own VALUES (1)")
    query(pair.here, "INSERT INTO own VALUES (1), (50)")
    pair.alter("ADD PUBLICATION q, \"R's\"")
    stopped(pair, "23505", 'could not copy table "public.own"', "(id)=(1)", "ENABLE")
    query(pair.here, "DELETE FROM own WHERE id = 1")
    pair.alter("ENABLE")
    query(pair.there, "UPDATE a SET v = 0; INSERT INTO a VALUES (0), (10)")
    pair.catch_up()
    gives(pair.here, "TABLE own ORDER BY 1", (1,), (50,))
    if has_filters:
        gives(pair.here, "SELECT array_agg(id ORDER BY id), max(v), max(private) FROM a", ([0, 1, 2, 8, 9, 10], 0, "none"))
    pair.alter("DISABLE")
    query(pair.there, "INSERT INTO b VALUES (2)")
    query(pair.there, "ALTER PUBLICATION p DROP TABLE b")
    pair.alter("REFRESH PUBLICATION")
    pair.alter("ENABLE")
    pair.catch_up()
    gives(pair.here, "SELECT srrelid::regclass::text, srsubstate FROM pg_subscription_rel ORDER BY 1", ("a", "r"), ("own", "r"))
    gives(pair.here, "SELECT count(*) FROM b", (2,))
    pair.drop()


def triggers_and_deferred_keys(source, cluster):
    pair = Pair(source, cluster, "triggers", """
        CREATE TABLE parent (id int PRIMARY KEY, place int UNIQUE DEFERRABLE);
        CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE)""")
    query(pair.here, """CREATE TABLE seen (n serial, what text);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO seen (what) VALUES (TG_NAME || ' ' || TG_OP);
            RETURN CASE TG_OP WHEN 'UPDATE' THEN NULL ELSE coalesce(NEW, OLD) END; END $$;
        CREATE TRIGGER usual BEFORE INSERT OR DELETE ON parent FOR EACH ROW EXECUTE FUNCTION note();
        CREATE TRIGGER replica BEFORE INSERT OR UPDATE OR DELETE ON child FOR EACH ROW EXECUTE FUNCTION note();
        ALTER TABLE child ENABLE REPLICA TRIGGER replica""")
    pair.subscribe().catch_up()
    query(pair.there, "INSERT INTO parent VALUES (1, 1), (2, 2), (3, 3); INSERT INTO child VALUES (1, 3); UPDATE child SET id = id")
    pair.alter("SET (batching = false)")
    query(pair.there, "UPDATE parent SET place = 4 - place; DELETE FROM parent WHERE id = 3")
    pair.same("parent", "child")
    gives(pair.here, "SELECT what FROM seen ORDER BY n", ("replica INSERT",), ("replica UPDATE",), ("replica DELETE",))
    query(pair.there, "TRUNCATE parent CASCADE; INSERT INTO parent VALUES (5, 5)")
    pair.same("parent", "child")
    pair.drop()


def pausing_and_read_only(source, cluster):
    pair = Pair(source, cluster, "pausing", """CREATE TABLE t (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (100)""", "FOR TABLE t WITH (publish_via_partition_root)")
    pair.subscribe("read_only").catch_up()
    query(pair.here, "CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (100) TO (200); CREATE INDEX ON t (id DESC)")
    query(pair.here, "CREATE PROCEDURE fill() BEGIN ATOMIC INSERT INTO t VALUES (1); END")
    for sql in ("INSERT INTO t VALUES (1)", "UPDATE t1 SET id = 2", "DELETE FROM t2", "TRUNCATE t", "CALL fill()",
                "MERGE INTO t USING (SELECT 1) s ON false WHEN NOT MATCHED THEN INSERT VALUES (1)"):
        refused(pair.here, sql, "25006", "subscription")
    pair.alter("SET (stop_at = '0/1')")
    pair.reaches("paused")
    query(pair.there, "INSERT INTO t VALUES (1)")
    middle = pair.position()
    query(pair.there, "INSERT INTO t VALUES (2)")
    pair.alter(f"SET (stop_at = '{middle}')")
    expect(pair.reaches("paused")["applied_lsn"] == middle, str(pair.status()))
    gives(pair.here, "TABLE t", (1,))
    pair.alter("SET (stop_at = NONE)")
    pair.same("t")
    gives(pair.here, "SELECT count(*) FROM sherd_check()", (0,))
    query(pair.here, f"BACKUP DATABASE pausing TO 'file://{cluster.dir}/paused'")
    query(pair.here, f"RESTORE DATABASE pausing AS restored FROM 'file://{cluster.dir}/paused'")
    query(cluster.connect(database="restored"), "INSERT INTO t VALUES (3)")
    pair.drop()
    query(pair.here, "INSERT INTO t VALUES (3)")


def slot_trouble(source, cluster):
    pair = Pair(source, cluster, "slots", "CREATE TABLE t (id int)").subscribe()
    pair.catch_up()

    def release():
        pair.alter("DISABLE")
        await_that(lambda: query(pair.there, "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'slots' AND NOT active"), "a free slot")

    release()
    query(pair.there, "INSERT INTO t VALUES (1)")
    query(pair.there, "SELECT pg_replication_slot_advance('slots', pg_current_wal_lsn())")
    pair.alter("ENABLE")
    stopped(pair, "55000", "beyond the applied position")
    query(pair.here, "INSERT INTO t VALUES (1)")
    pair.alter("ENABLE")
    query(pair.there, "INSERT INTO t VALUES (2)")
    pair.same("t")
    release()
    query(pair.there, "SELECT pg_drop_replication_slot('slots')")
    pair.alter("ENABLE")
    stopped(pair, "42704", 'slot "slots" does not exist')
    pair.drop()


def client(cluster, program, user, *args, major=15):
    done = subprocess.run([f"{programs(major)}/{program}", "-h", "127.0.0.1", "-p", str(cluster.port), "-U", user, *args],
                          capture_output=True, text=True, check=False)
    expect(done.returncode == 0, done.stderr)
    return done.stdout + done.stderr


def statements(source, cluster):
    pair = Pair(source, cluster, "statements", "CREATE TABLE t (id int PRIMARY KEY)")
    here, create = pair.here, f"CREATE SUBSCRIPTION s CONNECTION '{pair.conninfo}' PUBLICATION p"
    query(here, """CREATE USER plain; CREATE USER boss SUPERUSER; CREATE TABLE tags (tag text);
        CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.tags VALUES (TG_TAG); END $$;
        CREATE EVENT TRIGGER note ON ddl_command_end WHEN TAG IN ('CREATE SUBSCRIPTION', 'DROP SUBSCRIPTION') EXECUTE FUNCTION note()""")
    for options, code, text in [("nonsense", "42601", "unrecognized"), ("enabled, enabled", "42601", "redundant"),
                                ("connect = false, copy_data", "42601", "mutually exclusive"), ("slot_name = NONE", "42601", "also set"),
                                ("slot_name = 'A b'", "42602", "not valid"), ("two_phase", "0A000", "two_phase"),
                                ("copy_workers = 0", "22023", "copy_workers"), ("stop_at = 'x'", "22P02", "pg_lsn")]:
        refused(here, f"{create} WITH ({options})", code, text)
    for conninfo, text in [("", "names no host"), ("host=/tmp user=u", "names no host"), ("host=h", "names no user"),
                           ("host=h user=u port=0", "port"), ("host=h user=u passfile=x", "not supported"), ("host=''h", "no end"),
                           ("postgresql://u:p/q@h", "misplaced"), ("postgresql://u@h/%0", "percent"),
                           ("host=h user=u sslmode=verify-full", "needs sslrootcert")]:
        refused(here, f"CREATE SUBSCRIPTION s CONNECTION '{conninfo}' PUBLICATION p WITH (connect = false)", "42601", text)
    refused(here, f"BEGIN; {create}", "25001", "transaction block")
    query(here, "ROLLBACK")
    query(here, f"BEGIN; {create} WITH (connect = false); ALTER SUBSCRIPTION s RENAME TO t; ALTER SUBSCRIPTION t OWNER TO boss; ROLLBACK")
    query(here, "DROP SUBSCRIPTION IF EXISTS t")
    pair.subscribe("streaming = parallel, binary, origin = none").catch_up()
    refused(here, create.replace(" s ", " statements "), "42710", "already exists")
    refused(here, f"{create} WITH (slot_name = statements)", "42710", "could not create replication slot")
    refused(here, "ALTER SUBSCRIPTION statements SET (slot_name = NONE)", "55000", "enabled subscription")
    refused(here, "ALTER SUBSCRIPTION statements DROP PUBLICATION p", "42P17", "all the publications")
    refused(here, "ALTER SUBSCRIPTION statements OWNER TO plain", "42501", "superuser")
    refused(here, "ALTER SUBSCRIPTION statements OWNER TO boss; DROP ROLE boss", "2BP01", "owner of subscription statements")
    query(here, "CREATE ROLE leaver SUPERUSER; ALTER SUBSCRIPTION statements OWNER TO leaver")
    await_that(lambda: pair.status()["node_id"], "a node claims it again", PATIENCE_S)  # The claim would conflict with the next change.
    refused(here, "REASSIGN OWNED BY leaver TO plain", "42501", "superuser")
    query(here, "REASSIGN OWNED BY leaver TO boss; DROP ROLE leaver")
    refused(here, "DROP ROLE boss", "2BP01", "owner of subscription statements")
    refused(cluster.connect(), "DROP DATABASE statements", "55006", "subscription")
    for sql in (create, "ALTER SUBSCRIPTION statements DISABLE", "ALTER SUBSCRIPTION statements RENAME TO x",
                "ALTER SUBSCRIPTION statements OWNER TO plain", "DROP SUBSCRIPTION statements"):
        refused(here, f"SET ROLE plain; {sql}", "42501", "superuser")
    pair.catch_up()
    gives(here, "SELECT a.application_name, received_lsn IS NOT NULL FROM pg_stat_subscription JOIN pg_stat_activity a USING (pid)",
          ("subscription statements", True))
    expect_text(client(cluster, "psql", "sherd", "-X", "-d", "statements", "-c", r"\dRs+"), "statements | boss", "{p}", pair.conninfo)
    dump = client(cluster, "pg_dump", "sherd", "statements")
    expect_text(dump, f"CREATE SUBSCRIPTION statements CONNECTION '{pair.conninfo}' PUBLICATION p WITH (connect = false")
    query(here, "CREATE DATABASE reloaded")
    with open(f"{cluster.dir}/dump.sql", "w") as file:
        file.write(dump)
    client(cluster, "psql", "sherd", "-X", "-1", "-v", "ON_ERROR_STOP=1", "-d", "reloaded", "-f", file.name)
    reloaded = cluster.connect(database="reloaded")
    gives(reloaded, "SELECT state FROM sherd_subscriptions", ("disabled",))
    query(reloaded, "ALTER SUBSCRIPTION statements SET (slot_name = NONE); DROP SUBSCRIPTION statements")
    query(pair.there, "SELECT pg_replication_origin_create('elsewhere')")
    query(pair.there, "SELECT pg_replication_origin_session_setup('elsewhere')")
    query(pair.there, "SELECT pg_replication_origin_xact_setup('0/1', now()); INSERT INTO t VALUES (1)")
    query(source.connect(database="statements"), "INSERT INTO t VALUES (2)")
    pair.catch_up()
    gives(here, "TABLE t", (2,))
    pair.drop()
    gives(here, "SELECT DISTINCT tag FROM tags ORDER BY 1", ("CREATE SUBSCRIPTION",), ("DROP SUBSCRIPTION",))
    gives(pair.there, "SELECT count(*) FROM pg_replication_slots WHERE database = 'statements'", (0,))


def passwords_and_tls(source, cluster):
    pair = Pair(source, cluster, "secure", "CREATE TABLE t (id int PRIMARY KEY)")
    for folder in "certs", "others":
        cluster.cli("cert", "create-ca", "--dir", f"{cluster.dir}/{folder}")
    cluster.cli("cert", "create-node", "1", "127.0.0.1", "--dir", f"{cluster.dir}/certs")
    cluster.cli("cert", "create-client", "by_cert", "--dir", f"{cluster.dir}/certs")
    for ours, theirs in ("node.1.crt", "server.crt"), ("node.1.key", "server.key"), ("ca.crt", "ca.crt"):
        shutil.chown(shutil.copy(f"{cluster.dir}/certs/{ours}", source.path(theirs)), "postgres")
    with open(source.path("pg_hba.conf"), "w") as hba:
        hba.write("host all sherd 127.0.0.1/32 trust\nhostssl all by_scram 127.0.0.1/32 scram-sha-256\n"
                  "host all by_md5 127.0.0.1/32 md5\nhost all by_text 127.0.0.1/32 password\nhostssl all by_cert 127.0.0.1/32 cert\n")
    for role in "by_scram", "by_md5", "by_text", "by_cert":
        query(pair.there, f"SET password_encryption = '{'md5' if role == 'by_md5' else 'scram-sha-256'}';"
                          f"CREATE USER {role} REPLICATION PASSWORD '{SECRET}'; GRANT SELECT ON t TO {role}")
    query(pair.there, "INSERT INTO t VALUES (0)")
    base = f"host=127.0.0.1 port={source.port} dbname=secure"
    scram, ca = f"{base} user=by_scram password={SECRET}", f"sslrootcert={cluster.dir}/certs/ca.crt"

    def fails(conninfo, text):
        try:
            query(pair.here, "CREATE SUBSCRIPTION secure CONNECTION %s PUBLICATION p", (conninfo,))
        except psycopg2.Error as e:
            expect(text in str(e) and SECRET not in str(e), str(e))
        else:
            expect(False, f"{conninfo} was accepted")

    fails(f"{scram} sslmode=require", "does not offer TLS")
    query(pair.there, "ALTER SYSTEM SET ssl = on")
    query(pair.there, "ALTER SYSTEM SET ssl_ca_file = 'ca.crt'")
    query(pair.there, "SELECT pg_reload_conf()")
    await_that(lambda: source.connect().info.ssl_in_use, "TLS at the source")
    fails(f"{scram}x", "password authentication failed")
    fails(f"{base} user=by_scram", "has none")
    fails(f"{scram} sslmode=verify-ca sslrootcert={cluster.dir}/others/ca.crt", "certificate")
    fails(f"{scram} sslmode=verify-full {ca} host=another.invalid hostaddr=127.0.0.1", "mismatch")
    fails(f"{base} user=by_text password={SECRET} channel_binding=require", "channel binding")
    fails(f"{base} user=by_scram password=a {SECRET}", "is missing")
    pair.conninfo = f"{scram} sslmode=verify-full {ca} channel_binding=require"
    query(pair.here, "ALTER DATABASE secure SET log_statement = 'all'")
    query(pair.here, "ALTER DATABASE secure SET log_min_duration_statement = 0")
    pair.here = cluster.connect(database="secure")
    pair.subscribe().same("t")
    for key, conninfo in enumerate([
            f"postgresql://by_md5:{SECRET}@127.0.0.1:{source.port}/secure?sslmode=disable", f"{base} user=by_text password='{SECRET}'",
            f"{base} user=by_cert sslcert={cluster.dir}/certs/client.by_cert.crt sslkey={cluster.dir}/certs/client.by_cert.key",
            f"postgres://by_scram@127.0.0.1:{source.port}/secure?channel_binding=disable&password={SECRET}"], 1):
        query(pair.here, "ALTER SUBSCRIPTION secure CONNECTION %s", (conninfo,))
        seen = str(query(cluster.connect(), "SELECT query FROM pg_stat_activity")) + str(query(pair.here, "TABLE pg_subscription"))
        expect("secure CONNECTION" in seen and SECRET not in seen, seen)
        query(pair.there, f"INSERT INTO t VALUES ({key})")
        pair.same("t")
    query(pair.there, "ALTER ROLE by_scram PASSWORD 'changed'")
    query(pair.there, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'by_scram'")
    expect_text(pair.reaches("retrying")["error"], "password authentication failed")
    query(pair.here, "CREATE USER reader; GRANT SELECT ON t TO reader")
    query(pair.here, f"BACKUP CLUSTER TO 'file://{cluster.dir}/backup'")
    shown = [client(cluster, "pg_dump", role, "secure") for role in ("sherd", "reader")]
    shown += [str(query(pair.here, f"TABLE {view}")) for view in ("pg_stat_statements", "sherd_subscriptions", "sherd_jobs")]
    for root, _, names in os.walk(cluster.dir):
        for name in names if "/backup" in root or root.endswith("/log") else ():
            with open(os.path.join(root, name), errors="replace") as file:
                shown.append(file.read())
    expect(sum("CREATE SUBSCRIPTION secure" in text for text in shown) >= 3, "the dump, the statistics or the audit log lack it")
    expect(not any(SECRET in text for text in shown), "the password is shown")
    gives(pair.here, "SET ROLE reader; SELECT subconninfo, error_code, error FROM pg_subscription, sherd_subscriptions",
          (None, "28P01", None))
    query(pair.here, "RESET ROLE")
    refused(pair.here, "DROP SUBSCRIPTION secure", "28P01", "slot_name = NONE")
    query(pair.there, f"ALTER ROLE by_scram PASSWORD '{SECRET}'")
    pair.reaches("following")
    pair.drop()


def peak_memory_mb(cluster):
    with open(f"/proc/{cluster.pid(1)}/status") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) // 1024


def large_copy_and_transaction(source, cluster):
    """The table is copied in parts. The transaction fills several windows, and a conflict in its last one undoes all of it."""
    rows, width = (5_000_000, 1) if OPTIONS.long else (3_000, 59)
    pair = Pair(source, cluster, "large", "CREATE TABLE t (id int PRIMARY KEY, v text)")
    fill = f"INSERT INTO t SELECT g, (SELECT string_agg(md5(g || '-' || i), '') FROM generate_series(1, {width}) i) " \
           "FROM generate_series(%s, %s) g"
    query(pair.there, fill + "; ANALYZE t", (1, min(rows, 500_000)))
    copied = query(pair.there, "SELECT count(*) FROM t")[0][0]
    pair.subscribe("copy_workers = 2").catch_up()
    gives(pair.here, "SELECT state, rows_copied, rows_estimated > 0, percent FROM sherd_subscription_tables", ("ready", copied, True, 100))
    if not OPTIONS.sherd:  # sherd knows the size of so small a table only roughly.
        gives(pair.here, """SELECT sum(calls) >= 2 FROM pg_stat_statements WHERE query LIKE 'COPY "public"."t" ("id", "v")%'""", (True,))
    last = copied + rows
    if not OPTIONS.long:
        query(pair.here, f"INSERT INTO t VALUES ({last})")
    query(pair.there, fill + "; UPDATE t SET v = 'changed' WHERE id %% 1000 = 0", (copied + 1, last))
    if not OPTIONS.long:
        stopped(pair, "23505", f"(id)=({last})")
        gives(pair.here, "SELECT count(*) FROM t", (copied + 1,))
        query(pair.here, f"DELETE FROM t WHERE id = {last}")
        pair.alter("ENABLE")
    await_that(lambda: pair.reaches("following")["changes"] > rows, "the large transaction", 10 * PATIENCE_S)
    totals = "(SELECT count(*), sum(id), sum(length(v)) FROM t)"
    pair.same(totals)
    query(pair.there, f"INSERT INTO t VALUES (0); TRUNCATE t; {fill}", (1, 2_500))
    pair.same(totals)
    pair.drop()
    expect(not OPTIONS.long or peak_memory_mb(cluster) < 1000, f"{peak_memory_mb(cluster)} MB")
    return f"at most {peak_memory_mb(cluster)} MB"


def both_ways_within_sherd(_, cluster):
    """Two databases of the cluster subscribe to each other. What a subscription has applied has an origin, and does not return."""
    query(cluster.connect(), "CREATE DATABASE east")
    query(cluster.connect(), "CREATE DATABASE west")
    east, west = cluster.connect(database="east"), cluster.connect(database="west")
    for db in east, west:
        query(db, "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE); CREATE PUBLICATION p FOR TABLE t")
    query(east, "INSERT INTO t VALUES (1, 1), (2, 2)")
    pairs = [Pair.of(name, here, there, f"host=127.0.0.1 port={cluster.port} user=sherd dbname={there.info.dbname}")
             for name, here, there in (("to_east", east, west), ("to_west", west, east))]
    pairs[0].subscribe("origin = none, copy_data = false")
    pairs[1].subscribe("origin = none").catch_up()
    query(east, "UPDATE t SET u = 3 - u; INSERT INTO t VALUES (3, 3)")
    query(west, "INSERT INTO t VALUES (4, 4)")
    for pair in *pairs, *pairs:
        pair.catch_up()
    for db in east, west:
        gives(db, "TABLE t ORDER BY id", (1, 2), (2, 1), (3, 3), (4, 4))
    for pair in pairs:
        pair.drop()


FROM_ANY = [every_kind_of_column, batching_on_and_off, conflicts, schema_changes, publications, triggers_and_deferred_keys,
            pausing_and_read_only, slot_trouble, large_copy_and_transaction]
CASES = [*FROM_ANY, statements, passwords_and_tls, both_ways_within_sherd]


def run(case, source, cluster):
    """A case that fails must not leave its subscription to the next ones."""
    try:
        return case(source, cluster)
    finally:
        left = query(cluster.connect(), "SELECT datname, subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid")
        for database, name in left:
            query(cluster.connect(database=database), f"ALTER SUBSCRIPTION {name} DISABLE; "
                  f"ALTER SUBSCRIPTION {name} SET (slot_name = NONE); DROP SUBSCRIPTION {name}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("cases", nargs="*")
    parser.add_argument("--postgres", type=int, default=15)
    parser.add_argument("--programs")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--sherd", action="store_true")
    parser.add_argument("--long", action="store_true")
    OPTIONS = parser.parse_args()
    chosen = [case for case in CASES if case.__name__ in OPTIONS.cases] or (FROM_ANY if OPTIONS.sherd else CASES)
    with Cluster(nodes=1) if OPTIONS.sherd else Source(OPTIONS.postgres, OPTIONS.programs) as publisher, Cluster(nodes=1) as subscriber:
        if run_cases([(f.__name__, lambda f=f: run(f, publisher, subscriber)) for f in chosen]):
            sys.exit(1)  # Leaving the cluster this way prints its logs.

#!/usr/bin/python3
"""Backup and restore as an operator meets them: test_backup.py [CASE...]   (SHERD_BIN names the directory of the binaries)"""
import concurrent.futures
import difflib
import json
import os
import pathlib
import random
import re
import shutil
import sys
import tempfile
import threading
import urllib.request

import psycopg2

import s3_store
from cluster import Cluster, query
from server import Failed, Server, await_that, expect, expect_text, metric, run_cases
from nodes.test_disk_faults import Disk, why_no_disks
from schema.test_schema_dump import SCHEMA, load, run

JOBS = "SELECT job_id FROM sherd_jobs WHERE kind IN ('backup', 'restore')"


def one(conn, sql):
    return query(conn, sql)[0][0]


def refused(conn, sql, sqlstate, *parts):
    try:
        query(conn, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == sqlstate, f"{sql}: {e.pgcode} {e}")
        return expect_text(str(e), *parts)
    raise Failed(f"not refused: {sql}")


def dump(port, database, *options):
    lines = run("pg_dump", port, "sherd", database, None, *options).splitlines()
    return [x for x in lines if not x.startswith(("--", "\\restrict", "\\unrestrict"))]


def same(first, second):
    expect(first == second, "\n".join(x[:200] for x in difflib.unified_diff(list(map(str, first)), list(map(str, second)), n=1)))


def server(**values):
    return Server(values={"backup.directories": f"[{ROOT}]", **values})


# What a dump does not show: indexes, and that ids lead where they should.
USES = ["SELECT called FROM zoo.pet WHERE called > 'a' ORDER BY called", "SELECT id FROM zoo.pet WHERE m = 'glad' AND n = -4",
        "SELECT count(*) FROM zoo.pet WHERE doc @> '{\"k\": 1}' AND ms @> '{glad}'", "SELECT * FROM zoo.glad ORDER BY id",
        "SELECT count(*) FROM zoo.pet WHERE (p).m = 'sad'", "SELECT * FROM zoo.barn WHERE n = 3", "SELECT n FROM zoo.ids WHERE c = 'zoo.pet'::regclass",
        "SELECT about FROM reader WHERE words @@ 'boat'", "INSERT INTO zoo.cage VALUES ('{sad}') RETURNING tableoid::regclass",
        "UPDATE shelf SET room = 'attic' RETURNING tableoid::regclass, *",
        "INSERT INTO zoo.sign VALUES ('up') RETURNING *", "SELECT s, by FROM zoo.sign WHERE zoo.label(s) = 'IN!sad'",
        "SELECT zoo.loud(s OPERATOR(zoo.#) zoo.farms() ORDER BY s) FROM zoo.sign", "SET LOCAL ROLE guest; SELECT count(*) FROM zoo.pet"]


def uses(conn):
    refused(conn, "DELETE FROM zoo.farm", "23503")
    refused(conn, "INSERT INTO author VALUES (77, 'x', NULL, 'a@x')", "23505")
    refused(conn, "INSERT INTO zoo.sign VALUES ('OUT')", "23505")
    query(conn, "BEGIN; SET LOCAL search_path = public, zoo")
    found = [query(conn, sql) for sql in USES]
    query(conn, "ROLLBACK")
    return found


def everything(c):
    conn, url = c.connect(), f"'file://{ROOT}/everything'"
    query(conn, "CREATE DATABASE shop")
    load(c.port, "sherd", "shop", "SET client_min_messages = warning;" + SCHEMA + pathlib.Path(__file__).with_name("backup_schema.sql").read_text())
    shop = c.connect(2, "shop")
    query(shop, "CREATE TEMP TABLE passing (a serial); CREATE TEMP TABLE lamp () INHERITS (lit)")
    query(conn, "CREATE TABLE home AS SELECT 1 AS a")
    query(conn, f"BACKUP CLUSTER TO {url}")
    query(shop, "DROP TABLE lamp")  # it would change the order of a dump
    whole, plain, used = dump(c.port, "shop", "--create"), dump(c.port, "shop"), uses(shop)
    query(conn, "CREATE DATABASE twin TEMPLATE shop")
    refused(conn, f"RESTORE DATABASE shop FROM {url}", "42P04")
    same(plain, dump(c.port, "twin"))
    tables(c.connect(1, "twin"), url)
    with server() as s:  # ids of the backup mean other things here
        other = s.start().connect()
        query(other, "CREATE ROLE guest")
        query(other, f"RESTORE DATABASE shop AS first FROM {url}")
        expect(not one(other, "SELECT rolcanlogin FROM pg_roles WHERE rolname = 'keeper'"), "a missing role has come with its login")
        same(plain, dump(s.ports["sql"], "first"))
        query(other, "DROP DATABASE first")
        query(other, f"RESTORE DATABASE sherd AS second FROM {url}")
        expect(one(s.connect("second"), "SELECT has_schema_privilege('guest', 'public', 'USAGE')"), "the schema public is closed")
        query(other, "DROP DATABASE second WITH (FORCE)")
        query(other, f"RESTORE CLUSTER FROM {url}")
        same(whole, dump(s.ports["sql"], "shop", "--create"))
        expect("WARNING" not in "".join(other.notices), other.notices)
        same(used, uses(s.connect("shop")))
        roles = """SELECT rolname, rolcanlogin, rolpassword, pg_has_role(oid, 'guest', 'member'), shobj_description(oid, 'pg_authid'),
                          (SELECT a FROM home) FROM pg_authid ORDER BY 1"""
        same(query(conn, roles), query(other, roles))
        refused(other, f"BACKUP CLUSTER TO {url}", "55000", "another cluster")
        query(other, f"RESTORE TABLE shop.zoo.pet, shop.public.reader FROM {url}")  # with all that they need
        same(query(shop, "TABLE zoo.pet"), query(other, "TABLE zoo.pet"))
    return f"{len(whole)} lines of pg_dump"


def routines(conn, url):
    """RESTORE TABLE uses the functions that are there, unless an index would change, and brings the others."""
    query(conn, "DROP TABLE zoo.sign; CREATE OR REPLACE FUNCTION zoo.shout(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1'")
    refused(conn, f"RESTORE TABLE shop.zoo.sign FROM {url}", "42804", '"shout"')
    query(conn, "DROP FUNCTION zoo.shout CASCADE")
    query(conn, f"RESTORE TABLE shop.zoo.sign FROM {url}")
    expect_text("".join(conn.notices), 'function "shout" is restored too')
    refused(conn, "INSERT INTO zoo.sign VALUES ('OUT')", "23505")
    same([], query(conn, "SELECT * FROM sherd_check('zoo.sign')"))


def tables(conn, url):
    refused(conn, f"RESTORE TABLE shop.zoo.pet FROM {url}", "42P07")
    refused(conn, f"RESTORE TABLE shop.zoo.glad AS v FROM {url}", "42809")
    refused(conn, f"RESTORE TABLE shop.zoo.none FROM {url}", "42P01")
    names = {"zoo.pet": "public.old", "zoo.barn": "zoo.b2", "public.loan": "zoo.l2", "zoo.cage_sad": "zoo.c2"}
    query(conn, f"RESTORE TABLE {', '.join(f'shop.{a} AS {b}' for a, b in names.items())} FROM {url}")
    expect_text("".join(conn.notices), 'foreign key "barn_farm_fkey"')
    query(conn, f"RESTORE TABLE shop.public.shelf AS s2, shop.public.showcase AS s3 FROM {url}")
    expect_text("".join(conn.notices), "no longer inherits", "without 1 of its child tables")
    same([("s2",), ("s3",)], query(conn, "SELECT tableoid::regclass FROM s2"))
    query(conn, "ALTER TABLE s3 DROP watts; DROP TABLE s2 CASCADE")
    query(conn, f"RESTORE TABLE shop.zoo.ids AS i2 FROM {url}")
    for a, b in {**names, "zoo.ids": "zoo.i2"}.items():
        same(query(conn, f"TABLE {a} ORDER BY 1"), query(conn, f"TABLE {b} ORDER BY 1"))
    routines(conn, url)
    query(conn, "DROP TABLE zoo.pet, loan, zoo.barn CASCADE")
    expect(one(conn, "SET LOCAL ROLE guest; SELECT count(*) FROM old") == 14, "the policy")
    expect(one(conn, "INSERT INTO old DEFAULT VALUES RETURNING id") > 20, "the sequence")
    query(conn, "INSERT INTO zoo.l2 (day) VALUES ('2030-01-01'); ALTER TYPE zoo.mood RENAME VALUE 'calm' TO 'still'")
    refused(conn, f"RESTORE TABLE shop.zoo.pet FROM {url}", "42804", '"mood"')


def split_at(c, row):
    """Whether there was no border yet. The refusal of a wrong shard names the right one."""
    def split(shard):
        return c.cli("shard", "split", shard, "--at", row, "-p", str(c.port + 1), check=False)
    first = split("2")
    other = re.search(r"is in shard (\d+)", first.stderr)
    return (split(other[1]) if other else first).returncode == 0


def moments(c):
    conn, stop, seen = c.connect(), threading.Event(), []
    query(conn, "CREATE TABLE acct (id int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 3); CREATE TABLE side (n serial)")
    query(conn, "INSERT INTO acct SELECT generate_series(0, 19), 100")
    query(conn, f"CREATE ARCHIVE prod TO 'file://{ROOT}/prod' FOR DATABASE sherd WITH (changes = '500ms')")

    def transfers():
        own = c.connect(2)
        while not stop.is_set():
            try:
                query(own, "UPDATE acct SET v = v + CASE id WHEN {0} THEN 1 ELSE -1 END WHERE id IN ({0}, {1})".format(*random.sample(range(20), 2)))
            except psycopg2.errors.SerializationFailure:
                pass

    look = "(SELECT array_agg(v ORDER BY id) FROM acct{0}), (SELECT array_agg(s::text ORDER BY n) FROM side{0} s)"
    steps = ["INSERT INTO side DEFAULT VALUES", "ALTER TABLE side ADD r float8 DEFAULT random()", "BACKUP prod", "SELECT setval('side_n_seq', 1, false)",
             "TRUNCATE side", "DROP TABLE side; CREATE TABLE side (n serial); INSERT INTO side VALUES (DEFAULT), (DEFAULT)",
             "DELETE FROM side WHERE n = 1", "BACKUP prod FULL", "ALTER TABLE acct SET (shards = {})"]
    splits = 0
    writer = threading.Thread(target=transfers)
    writer.start()
    try:
        for i in range(int(os.environ.get("MOMENTS", 10))):
            query(conn, steps[i % len(steps)].format(2 + i % 2))
            splits += i % 4 == 1 and split_at(c, f"table acct ({random.randrange(20)})")
            seen += query(conn, f"SELECT sherd_snapshot(), {look.format('')}")
    finally:
        stop.set()
        writer.join()
    port = ["-p", str(c.port + 1)]
    c.cli("backup", "run", "prod", *port)
    for i, (ts, *rows) in enumerate(seen):
        query(conn, f"RESTORE TABLE acct AS acct{i}, side AS side{i} FROM prod AT {ts}")
        same(rows, list(query(conn, f"SELECT {look.format(i)}")[0]))
    expect(one(conn, "SELECT nextval('side0_n_seq')") > 1, "a later setval() has counted")
    refused(conn, "RESTORE TABLE acct AS x FROM prod AT '2001-01-01'", "22023", "covers")
    refused(conn, f"BACKUP DATABASE sherd TO 'file://{ROOT}/prod/'", "55000", 'archive "prod"')
    end = json.loads(c.cli("backup", "list", "--json", f"file://{ROOT}/prod").stdout)[-1]["to_time"]
    expect_text(c.cli("restore", "--dry-run", "--at", end, f"file://{ROOT}/prod").stdout, end)
    c.cli("restore", "--table", "acct", "--as", "Odd \"one", "--at", end, "prod", *port)
    expect(one(conn, 'SELECT sum(v) FROM "Odd ""one"') == 2000, "by the command line")
    expect(json.loads(c.cli("backup", "status", "--json", *port).stdout)["archives"][0]["state"] == "ok", "status")
    expect(metric(c.port + 3, "sherd_archive_lag_seconds") < 60, "lag")
    query(conn, "ALTER ARCHIVE prod PAUSE")
    query(conn, "ALTER ARCHIVE prod SET (hold = '1ms')")
    await_that(lambda: one(conn, "SELECT error FROM sherd_archives"), "the hold ends")
    lost = one(conn, "SELECT sherd_snapshot()")
    query(conn, "BACKUP prod")
    refused(conn, f"RESTORE TABLE acct AS x FROM prod AT {lost}", "55000", "gap")
    query(conn, "ALTER ARCHIVE prod SET (keep = '1ms', hold = '1h')")
    query(conn, "ALTER ARCHIVE prod RESUME")
    await_that(lambda: one(conn, "SELECT min(from_ts) FROM sherd_backups") > lost, "old backups go")
    query(conn, "VERIFY ARCHIVE prod")
    query(conn, "DROP ARCHIVE prod WITH FILES")
    expect(not [p for p in pathlib.Path(ROOT, "prod").rglob("*") if p.is_file()], "files are left")
    lines = [json.loads(x) for log in pathlib.Path(c.dir).rglob("audit.log") for x in log.read_text().split("\n")[:-1]]
    expect(any((x.get("by"), x.get("what"), x.get("outcome")) == ("schedule", "BACKUP prod", "ok") for x in lines), "the audit log")
    return f"{len(seen)} moments, {splits} splits"


def side_by_side(c):
    """All routers restore, from files whose borders differ; and so do several restores."""
    conn, url, digest = c.connect(), f"'file://{ROOT}/side'", "SELECT count(*), sum(id * v) FROM {} WHERE v >= 0"
    query(conn, "CREATE TABLE many (id int PRIMARY KEY, v int, t text) WITH (sharding = 'hash', shards = 6); CREATE INDEX ON many (v)")
    query(conn, "INSERT INTO many SELECT i, i, repeat('x', 2000) FROM generate_series(1, 3000) i")
    query(conn, f"CREATE ARCHIVE side TO {url} FOR TABLE many")
    query(conn, "DELETE FROM many WHERE id % 97 = 0; UPDATE many SET v = 0, id = -id WHERE id % 89 = 0")
    query(conn, "BACKUP side")

    def restored():
        return [metric(c.sql_port(n) + 3, "sherd_restore_rows_total") for n in (1, 2, 3)]

    def restore(node, name):
        try:
            return query(c.connect(node), f"RESTORE TABLE many AS {name} FROM side WITH (rate_mb = 2)") or "done"
        except psycopg2.Error as e:
            return "refused" if e.pgcode in ("55006", "42P07") else str(e)

    before = restored()
    same(["done"], [restore(1, "m0")])
    expect(all(x > y for x, y in zip(restored(), before)), f"a router has done nothing: {before}, {restored()}")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        same(["done", "done", "refused"], sorted(pool.map(restore, (1, 2, 3), ("m1", "m1", "m2"))))
    for name in "m0", "m1", "m2":
        same(query(conn, digest.format("many")), query(conn, digest.format(name)))

    def is_paced_by_clients():
        with concurrent.futures.ThreadPoolExecutor() as pool:
            job, client = pool.submit(restore, 1, "m3"), c.connect(2)
            while not job.done():
                query(client, "SELECT 1")
        same(["done"], [job.result()])
        query(conn, "DROP TABLE m3")
        allowed = metric(c.sql_port(3) + 3, "sherd_restore_allowed_bytes_per_second")
        expect(2.5e6 <= allowed <= 55e6, f"a rate of {allowed}")
        return allowed not in (8e6, 2666e3)  # before any restore; at which each begins on three nodes

    await_that(is_paced_by_clients, "node 3 hears what rate the clients of node 2 allow", 120)
    query(conn, "DROP ARCHIVE side")


def without_scans(_):
    with server() as s:
        conn = s.start().connect()
        query(conn, "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT generate_series(1, 2000)")
        query(conn, f"CREATE ARCHIVE a TO 'file://{ROOT}/notes'")
        for i, (sql, is_scanned) in enumerate([("UPDATE t SET v = 'a' WHERE id % 3 = 0", False), ("DELETE FROM t WHERE id = 1998", False),
                                               ("UPDATE t SET v = repeat('x', 2000)", True)]):
            query(conn, sql)
            query(conn, "BACKUP a")
            with urllib.request.urlopen(f"http://127.0.0.1:{s.ports['http']}/metrics", timeout=30) as page:
                expect((b'sherd_archive_reads_total{how="scan"} 0' not in page.read()) == is_scanned, sql)
            query(conn, f"RESTORE TABLE t AS t{i} FROM a")
            same(query(conn, "SELECT id, length(v) FROM t ORDER BY 1"), query(conn, f"SELECT id, length(v) FROM t{i} ORDER BY 1"))


def beside_kept_history(_):
    """What the metadata group records about old row versions is no part of a backup's catalog."""
    with server() as s:
        conn = s.start().connect()
        query(conn, "CREATE TABLE emptied AS SELECT generate_series(1, 20000) AS id")
        then = one(conn, "SELECT sherd_snapshot()")
        query(conn, "TRUNCATE emptied")
        query(conn, "INSERT INTO emptied VALUES (-1)")
        query(conn, f"BACKUP DATABASE sherd TO 'file://{ROOT}/kept'")
        query(conn, f"RESTORE TABLE emptied AS again FROM 'file://{ROOT}/kept'")
        same(query(conn, "TABLE again"), [(-1,)])
        query(conn, f"SET sherd.as_of = '{then}'")
        same(query(conn, "SELECT count(*) FROM emptied"), [(20000,)])


def full_folder(c):
    if reason := why_no_disks():
        return f"SKIPPED: {reason}"
    conn, disk, filler = c.connect(), Disk(f"{ROOT}/tight", None, 1), pathlib.Path(ROOT, "tight/filler")
    try:
        query(conn, "CREATE TABLE tight (a text)")
        query(conn, f"CREATE ARCHIVE tight TO 'file://{ROOT}/tight/a' FOR TABLE tight")
        filler.write_bytes(b"x" * (shutil.disk_usage(filler.parent).free - 4096))
        query(conn, "INSERT INTO tight SELECT md5(i::text) FROM generate_series(1, 1000) i")
        then = one(conn, "SELECT sherd_snapshot()")
        refused(conn, "BACKUP tight", "53100", "No space left")
        expect(one(conn, "SELECT state FROM sherd_archives WHERE archive = 'tight'") == "failing", "the view")
        query(conn, "VERIFY ARCHIVE tight")
        query(conn, "DROP TABLE tight")
        filler.unlink()
        query(conn, "BACKUP tight")
        query(conn, f"RESTORE TABLE tight FROM tight AT {then}")
        expect(one(conn, "SELECT count(*) FROM tight") == 1000, "rows from the time when it was full")
        query(conn, "DROP ARCHIVE tight")
    finally:
        disk.destroy()
    return None


def refusals(c):
    conn, url = c.connect(), f"file://{ROOT}/small"
    query(conn, "CREATE TABLE small AS SELECT generate_series(1, 99) AS a; CREATE ROLE plain")
    query(conn, f"/* c */ create archive \"Small\" to '{url}' for table Small;")
    for sql, sqlstate in [("BACKUP", "42601"), ("BACKUP none", "42704"), ("BACKUP CLUSTER TO 'x'", "22023"), ("BACKUP a; SELECT 1", "25001"),
                          ("BACKUP CLUSTER TO 's3://bucket/without-endpoint'", "22023"), (f"BACKUP TABLE pg_class TO '{url}'", "42809"),
                          (f"RESTORE CLUSTER FROM '{url}'", "22023"), (f"RESTORE CLUSTER FROM '{url}2'", "58P01"),
                          ('ALTER ARCHIVE "Small" SET (keep = 3)', "22023"), (f"CREATE ARCHIVE \"Small\" TO '{url}2'", "42710")]:
        refused(conn, sql, sqlstate)
    for first, sqlstate, last in [("BEGIN", "25001", "ROLLBACK"), ("SET ROLE plain", "42501", "RESET ROLE")]:
        query(conn, first)
        refused(conn, 'BACKUP "Small"', sqlstate)
        query(conn, last)
    for path in [p for p in pathlib.Path(ROOT, "small").rglob("*") if p.is_file()]:
        good = path.read_bytes()
        for bad in good[:50] + bytes([good[50] ^ 1]) + good[51:], good[:-1]:
            path.write_bytes(bad)
            expect_text(c.cli("backup", "verify", url, check=False).stderr, "damaged", path.name)
            if path.name != "sherd-archive":
                refused(conn, f"RESTORE TABLE small AS again FROM '{url}'", "XX001", path.name)
        path.write_bytes(good)
    query(conn, f"RESTORE TABLE small AS again FROM '{url}'")
    shutil.rmtree(f"{ROOT}/small")
    refused(conn, 'BACKUP "Small"', "55000", "does not see")
    query(conn, 'BACKUP "Small" FULL')
    c.cli("backup", "verify", url)
    # The next full backup is due at that time of day, twelve hours from now.
    hour = one(conn, "SELECT to_char(now() AT TIME ZONE 'UTC' + '12h', 'HH24:MI')")
    query(conn, f"""ALTER ARCHIVE "Small" SET (at = '{hour}', changes = '1d')""")
    due = "SELECT to_char(next_run AT TIME ZONE 'UTC', 'HH24:MI') FROM sherd_jobs WHERE kind = 'archive' AND statement = 'BACKUP Small'"
    same(query(conn, due), [(hour,)])
    query(conn, 'DROP ARCHIVE "Small"')


def crashes(_):
    with server(**{"backup.directories": f"[{ROOT}/crash]"}) as s:
        url, digest = f"'file://{ROOT}/crash'", "SELECT count(*), sum(id), sum(length(v)) FROM "
        conn = s.start().connect()
        os.mkdir(f"{ROOT}/crash")
        os.symlink(ROOT, f"{ROOT}/crash/link")
        for outside in "crash2", "crash/../x", "crash/no/../../x", "crash/link/x":
            refused(conn, f"BACKUP CLUSTER TO 'file://{ROOT}/{outside}'", "42501", "backup.directories")
        query(conn, "CREATE TABLE wide (id int PRIMARY KEY, v text); INSERT INTO wide SELECT generate_series(1, 3000), repeat('x', 1000)")
        query(conn, "SET statement_timeout = 1000")
        refused(conn, f"BACKUP TABLE wide TO {url} WITH (rate_mb = 1)", "08007", "has ended before job")
        query(conn, "RESET statement_timeout")
        query(conn, "SELECT sherd_cancel_job(job_id) FROM sherd_jobs WHERE kind = 'backup'")
        await_that(lambda: not query(conn, JOBS), "the job ends")
        with concurrent.futures.ThreadPoolExecutor() as pool:  # the folder vanishes under a backup
            slow = pool.submit(query, s.connect(), f"BACKUP TABLE wide TO 'file://{ROOT}/crash/gone' WITH (rate_mb = 1)")
            await_that(lambda: query(conn, JOBS), "the backup begins")
            os.rename(f"{ROOT}/crash/gone", f"{ROOT}/crash/away")
            expect_text(str(slow.exception()), "crash/gone")
        for point, sql in [("BACKUP_NOTED", f"BACKUP TABLE wide TO {url} WITH (rate_mb = 1)"), ("RESTORE_FENCED", f"RESTORE TABLE wide AS w FROM {url}")]:
            s.stop()
            s.environment["SHERD_CRASH_AT"] = point
            refused(s.start().connect(), sql, None)
            s.wait_end()
            del s.environment["SHERD_CRASH_AT"]
            conn = s.start().connect()
            try:
                query(conn, sql if "RESTORE" in sql else "SELECT")
            except psycopg2.Error as e:  # the second of two
                expect(e.pgcode in ("55006", "42P07"), str(e))
            await_that(lambda: not query(conn, JOBS), "the job is taken over")
        same(query(conn, digest + "wide"), query(conn, digest + "w"))
        # Changes go on beside a slow full backup, and after it.
        query(conn, "CREATE TABLE note (a int PRIMARY KEY) WITH (sharding = 'reference')")
        query(conn, f"CREATE ARCHIVE slow TO 'file://{ROOT}/crash/slow' FOR TABLE wide, note")
        query(conn, "ALTER ARCHIVE slow SET (rate_mb = 1, full = '1ms')")
        await_that(lambda: query(conn, JOBS), "a full backup begins")
        query(conn, "ALTER ARCHIVE slow SET (rate_mb = 100, full = '1d', keep = '1ms')")
        for a in 1, 2:
            query(conn, f"INSERT INTO note VALUES ({a})")
            query(conn, "BACKUP slow")
            query(conn, f"RESTORE TABLE note AS note{a} FROM slow")
            same(query(conn, "TABLE note"), query(conn, f"TABLE note{a}"))
            await_that(lambda: not query(conn, JOBS), "the full backup ends")
        # After a restart timestamps are seconds ahead of the clock: until then the old chain is too young to go.
        left = [("full",), ("changes",)]

        def has_expired():
            query(conn, "BACKUP slow")
            left.append(("changes",))
            return query(conn, "SELECT count(*) FROM sherd_backups WHERE kind = 'full'") == [(1,)]
        await_that(has_expired, "the old chain goes", 120)
        same(left, query(conn, "SELECT kind FROM sherd_backups"))
        query(conn, "VERIFY ARCHIVE slow")


def secret_file(name, text):
    path = pathlib.Path(ROOT, name)
    path.touch(0o600)
    path.write_text(text)
    return str(path)


def encrypted_in_s3(c):
    old, new = "1" * 64 + "\n", "2" * 64 + "\n"
    keys = secret_file("keys", old)
    credentials = secret_file("credentials", "".join(f"[{name}]\naws_access_key_id = {s3_store.KEY_ID}\naws_secret_access_key = {secret}\n"
                                                     "aws_session_token = t\n" for name, secret in [("store", s3_store.SECRET), ("wrong", "x")]))
    with s3_store.Store() as store, server(**{"backup.key_file": keys, "backup.credentials_file": credentials}) as s:
        conn, url = s.start().connect(), store.url("a/b")
        # Files that were written once and must stay readable: a full backup, and changes under the old key.
        shutil.copytree(pathlib.Path(__file__).parents[2] / "data/backup-format-1", f"{ROOT}/format")
        query(conn, f"RESTORE TABLE kept FROM 'file://{ROOT}/format'")
        same([(2, "{a}"), (9, "{b}")], query(conn, "TABLE kept ORDER BY 1"))
        query(conn, "CREATE TABLE hidden AS SELECT 'plainly' AS a")
        refused(conn, f"BACKUP CLUSTER TO '{store.url('a', 'wrong')}'", "28000", "SignatureDoesNotMatch")
        refused(conn, f"BACKUP CLUSTER TO '{store.url('a', 'none')}'", "28000", "credentials_file")
        query(conn, f"CREATE ARCHIVE s TO '{url}'")
        secret_file("keys", new + old)
        for store.is_full in False, True, False, False:
            query(conn, "INSERT INTO hidden TABLE hidden")
            refused(conn, "BACKUP s", "58030", "QuotaExceeded") if store.is_full else query(conn, "BACKUP s")
        expect(not any(b"plainly" in x or b"\x28\xb5\x2f\xfd" in x for x in store.objects.values()), "something is not encrypted")
        query(conn, "RESTORE TABLE hidden AS back FROM s")
        expect(one(conn, "SELECT count(*) FROM back") == 16, "rows")
        c.cli("backup", "verify", "--key-file", keys, "--credentials-file", credentials, url)
        secret_file("keys", new)
        refused(conn, "VERIFY ARCHIVE s", "28000", "key_file")
        secret_file("keys", new + old)
        query(conn, "DROP ARCHIVE s WITH FILES")
        expect(not store.objects, f"left: {list(store.objects)}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="sherd-test-") as ROOT, Cluster(3) as cluster:
        code = run_cases([(f.__name__, lambda f=f: f(cluster))
                          for f in (everything, moments, side_by_side, without_scans, beside_kept_history, full_folder, refusals, crashes,
                                    encrypted_in_s3)
                          if f.__name__ in sys.argv or len(sys.argv) == 1])
    sys.exit(code)

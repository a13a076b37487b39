#!/usr/bin/python3
"""A rolling upgrade from the previous release, whose own server runs beside today's while a client writes: forth, back,
forth again, finished. Meanwhile each understands the other; afterwards the old one is refused.

Its binary is built from the project's history (release.py); where that cannot be, the test is skipped and says so.
Arguments name the cases to run.
"""
import contextlib
import io
import json
import os
import pathlib
import re
import select
import signal
import sys

import psycopg2.errors

from cluster import Cluster, query
from release import PREVIOUS, Missing, server_of
from server import SHERDD, await_that, expect, expect_text, run_cases
from servers import Servers
from upgrades import old_jobs, stored_roles
from writer import Writer, check_rows, make_table

NEWEST = 13
SKIPPED = 77

# What routers send to shards, of the one release to the other: a table of each kind, all sorts of plans over it.
MAKE = """
CREATE TABLE {t} (id int PRIMARY KEY, k int, v text, n numeric, d date, at timestamptz DEFAULT '2026-01-01 00:00+00') WITH ({how});
CREATE INDEX ON {t} (k, v) INCLUDE (n);
INSERT INTO {t} SELECT i, i % 7, 'v' || i, i / 8.0, '2026-01-01'::date + i FROM generate_series(1, 500) i"""
WORK = """
SELECT count(*), sum(n), min(v), max(d) FROM {t} WHERE k = 3 AND v LIKE 'v%%'
SELECT k, count(*), avg(n)::numeric(10, 3) FROM {t} WHERE d > '2026-06-01' GROUP BY k ORDER BY k
UPDATE {t} SET v = upper(v) || '!', n = round(n) WHERE k IN (1, 2) AND id < 100
DELETE FROM {t} WHERE id BETWEEN 400 AND 450 OR v IS NULL
SELECT count(*), sum(length(v)), sum(n) FROM {t}
SELECT v, at, n FROM {t} WHERE id = 8
SELECT id, n FROM {t} WHERE k = 1 AND v < 'v2'
SELECT count(*) FROM {t} WHERE lower('Ș' || v) LIKE lower('Ș') || '%%' AND ('z' || id ~ '^[\\x4e00-\\x9fff]') = ('z' ~ '^[\\x4e00-\\x9fff]')
SELECT id, substr(v, 2) FROM {t} WHERE coalesce(k, 0) * 2 > 3 ORDER BY k DESC, id DESC LIMIT 5
INSERT INTO {t} VALUES (1, 1), (1000, 2) ON CONFLICT (id) DO UPDATE SET k = excluded.k + 1 RETURNING id, k
BEGIN
UPDATE {t} SET n = n + 1 WHERE id IN (5, 6, 7)
SELECT id, n FROM {t} WHERE id < 10 ORDER BY id FOR UPDATE
DECLARE c CURSOR FOR SELECT id, k FROM {t} WHERE id BETWEEN 30 AND 40 ORDER BY id
DO $$ BEGIN UPDATE {t} SET k = k + 1 WHERE id > 35; BEGIN DELETE FROM {t}; RAISE 'no'; EXCEPTION WHEN OTHERS THEN NULL; END; END $$
FETCH ALL FROM c
COMMIT
ALTER TABLE {t} ADD COLUMN extra int DEFAULT 5
SELECT sum(extra), count(DISTINCT k) FROM {t}
SELECT a.id, b.v FROM {t} a JOIN {t} b ON b.id = a.k WHERE a.id BETWEEN 20 AND 30 ORDER BY 1
DROP TABLE {t}"""


def answers(c, node):
    """Runs all of it at one node."""
    conn = c.connect_retry(node)
    out = []
    for how in ("sharding = 'range'", "sharding = 'hash', shards = 4", "sharding = 'reference'"):
        for s in MAKE.split(";") + WORK.strip().split("\n"):
            rows = query(conn, s.replace("%%", "%").format(t="work", how=how))
            out.append((how, s.strip(), rows if rows is None or "ORDER" in s else sorted(rows, key=str)))
    conn.close()
    return out


def expect_same(have, want, where):
    for a, b in zip(have, want):
        expect(a == b, f"{where}: {a[0]}: {a[1]}\n{a[2]}\nnot {b[2]}")


def restart(c, node, binary):
    """As an operator does it: waits until everything is in order before the next one."""
    pid = c.pid(node)
    fd = os.pidfd_open(pid)
    os.kill(pid, signal.SIGTERM)
    expect(select.select([fd], [], [], 60)[0], f"node {node} does not end")
    os.close(fd)
    os.environ["SHERDD"] = binary
    c.start(node)

    goal = {}  # by shard. Not its lag: beside a writer that also tells how far apart the nodes' heartbeats are

    def is_in_order():
        r = c.cli("status", "-p", str(c.sql_port(node) + 1), "--json", check=False)
        s = json.loads(r.stdout) if r.returncode == 0 else {"nodes": [{"state": "down"}], "shards": []}
        if any(n["state"] != "up" for n in s["nodes"]) or not all(x["leader"] for x in s["shards"]):
            return False
        replicas = sorted((x for n in s["nodes"] for x in n["replicas"]), key=lambda x: -x["last"])
        return all([x["applied"] >= goal.setdefault(x["shard"], x["last"]) for x in replicas])
    await_that(is_in_order, f"all is well with node {node}")


def upgrade(c, node, *args):
    r = c.cli("upgrade", *args, "-p", str(c.sql_port(node) + 1), check=False)
    return r.returncode, r.stdout + r.stderr


def expect_new_forms_wait(conn, is_finished):
    """The old shards lack a function that this condition needs."""
    try:
        rows = query(conn, """SELECT count(*) FROM kept WHERE t COLLATE "C" ILIKE ANY ('{É%}')""")
        expect(is_finished and rows == [(0,)], f"it gives {rows}")
    except psycopg2.errors.FeatureNotSupported as e:
        expect(not is_finished and f"needs cluster version {NEWEST}" in str(e), e)


def forth_back_and_finished(old):
    os.environ["SHERDD"] = old
    with Cluster(3) as c:
        # A row and its index entry lie in different shards, so each insert commits in two phases.
        query(c.connect(1), "CREATE TABLE kept (a int PRIMARY KEY, t text) WITH (sharding = 'hash', shards = 4); CREATE INDEX ON kept (t)")
        query(c.connect(1), """CREATE TABLE folded (t text COLLATE "C"); INSERT INTO folded VALUES ('É');
                               CREATE INDEX by_patterns ON folded (t) WHERE t ILIKE ANY ('{é}')""")
        want = answers(c, 1)
        w = Writer(c)
        for node, binary in ((1, SHERDD), (2, SHERDD), (1, old), (1, SHERDD)):  # two of each kind, once this way round
            restart(c, node, binary)
            for n in (1, 2, 3):
                expect_same(answers(c, n), want, f"node {n}, while node {node} is new to its release")
        expect_new_forms_wait(c.connect_retry(1), False)
        code, text = upgrade(c, 1, "finish")
        expect(code == 1 and "node 3 has not been started with the new release" in text, text)
        expect_text(upgrade(c, 1, "status")[1], f"is at version {NEWEST - 1}", "1 node to upgrade", "DROP INDEX public.by_patterns;")
        query(c.connect_retry(1), "DROP INDEX by_patterns")
        restart(c, 3, SHERDD)
        expect_text(upgrade(c, 2, "status")[1], f"all nodes support {NEWEST}")
        for node, binary in [(n, binary) for binary in (old, SHERDD) for n in (3, 1, 2)]:  # The way back is there until the end.
            restart(c, node, binary)
            w.await_progress("the writer goes on")
        code, text = upgrade(c, 1, "finish")
        expect(code == 0 and f"at version {NEWEST}" in text, text)
        for n in (1, 2, 3):
            path = os.path.join(c.dir, f"node{n}", "data", "identity")
            await_that(lambda p=path: re.match(rf"sherd-identity 4\n.*version {NEWEST}\n", open(p).read(), re.S), f"node {n} has noted it")
        expect_same(answers(c, 3), want, "after the end")
        expect_new_forms_wait(c.connect_retry(1), True)
        c.kill(2)
        os.environ["SHERDD"] = old
        r = c.cli("local", "start", "2", "--dir", c.dir, check=False)
        expect(r.returncode == 1, r.stdout)
        expect_text(r.stderr, "Start the newer version")
        os.environ["SHERDD"] = SHERDD
        c.start(2)
        w.await_progress("the writer goes on")
        w.end()
        rows = check_rows(c.connect_retry(2), w)
        checked = c.cli("check", "--rate", "0", "-p", str(c.sql_port(2) + 1), check=False)
        expect(checked.returncode == 0, checked.stdout + checked.stderr)
        return f"{rows} rows written meanwhile, errors {w.states}"


def roles_between_releases(old):
    """Either release makes objects and renames their owner. Two transactions with names outlast the finish."""
    os.environ["SHERDD"] = old
    with Cluster(3) as c:
        (boss,), = query(c.connect(1), "CREATE ROLE boss SUPERUSER; SELECT 'boss'::regrole::oid")
        stored_roles.pass_name_of_dormant_job(c)
        for step, (node, binary) in enumerate(((1, SHERDD), (2, SHERDD), (1, old), (1, SHERDD), (3, SHERDD))):
            restart(c, node, binary)
            conns = [c.connect_retry(n) for n in (1, 2, 3)]
            if step == 1:  # Node 3 is old.
                stored_roles.expect_only_job_in_force(c, "dormant", "restored")
                query(conns[2], "CREATE DATABASE later TEMPLATE timed")
                stored_roles.expect_only_job_in_force(c, "later")
            for maker, renamer in (0, 2), (2, 0):
                name = f"made{step}{maker}"
                query(conns[maker], stored_roles.OBJECTS.format(o=name))
                query(conns[maker], f"CREATE DATABASE {name} OWNER boss TEMPLATE {'sherd' if step == 1 else 'template1'}")
                query(conns[renamer], "ALTER ROLE boss RENAME TO chief; CREATE ROLE boss")
                stored_roles.expect_all_have(conns, name, boss)
                query(conns[maker], "DROP ROLE boss; ALTER ROLE chief RENAME TO boss")
        query(conns[0], "CREATE ROLE clerk CREATEROLE; CREATE ROLE press; CREATE PUBLICATION news; ALTER PUBLICATION news OWNER TO press")
        query(conns[0], "SET ROLE clerk; ALTER ROLE press RENAME TO paper; RESET ROLE")
        expect_key_change_refused(conns[0])
        query(conns[0], "CREATE TABLE moved (id int PRIMARY KEY); ALTER TABLE moved OWNER TO paper")
        query(conns[0], f"BACKUP TABLE moved TO 'file://{c.dir}/moved'")
        query(conns[0], "ALTER ROLE paper RENAME TO sheet; CREATE ROLE paper")
        before = stored_roles.references(conns[0])
        end_move = stored_roles.begin_move(c, "moved")
        early, late = c.connect(2), c.connect(3)
        for conn, name in (early, "early"), (late, "late"):  # An object in a schema would conflict with the schema's conversion.
            query(conn, f"BEGIN; SET LOCAL ROLE boss; CREATE SCHEMA {name}")
        expect(upgrade(c, 1, "finish")[0] == 0, "the upgrade is not finished")
        await_that(lambda: f"is at version {NEWEST}" in upgrade(c, 1, "status")[1], "node 1 knows")
        await_that(lambda: stored_roles.has_id(conns[0], conns[1], "boss", "made00.made00"), "the conversion has run")
        end_move()
        stored_roles.expect_only_job_in_force(c)
        stored_roles.expect_ids(conns[0], conns[1])
        expect(stored_roles.references(conns[2]) == before, "the conversion has changed an owner or a membership")

        rename = "ALTER ROLE boss RENAME TO chief; CREATE ROLE boss"
        query(conns[0], f"BEGIN; {rename}")
        query(early, "COMMIT")
        expect_conflict(conns[0])
        query(conns[0], rename)
        expect_conflict(late)
        stored_roles.expect_all_have(conns, "early", boss)
        stored_roles.expect_doubt(conns[0], f"RESTORE TABLE moved AS back FROM 'file://{c.dir}/moved'")
        stored_roles.expect_jobs_run_in(c, dormant="dormant", restored="timed", later="later")


def expect_key_change_refused(conn):
    """Until the upgrade is finished, the change could not keep the slot from being read in slices later."""
    query(conn, "CREATE TABLE keyed (id int PRIMARY KEY, k int NOT NULL)")
    query(conn, "SELECT pg_create_logical_replication_slot('whole', 'test_decoding')")
    query(conn, "INSERT INTO keyed VALUES (1, 2)")
    query(conn, "SELECT pg_logical_slot_get_changes('whole', NULL, NULL)")
    try:
        query(conn, "ALTER TABLE keyed DROP CONSTRAINT keyed_pkey, ADD PRIMARY KEY (k)")
        expect(False, "a key has changed beside a slot")
    except psycopg2.Error as error:
        expect("other slices" in str(error), error)
    query(conn, "SELECT pg_drop_replication_slot('whole')")


def expect_conflict(conn):
    with contextlib.suppress(psycopg2.errors.SerializationFailure):
        query(conn, "COMMIT")
        expect(False, "a name and its rename have both committed")


def await_equal_replicas(c, where):
    def are_equal():
        code, text = c.sherd("check --replicas")
        expect(code != 1 or "shards with equal" not in text, f"{where}: {text}")  # Otherwise not all could be compared yet.
        return code == 0
    await_that(are_equal, f"{where}: all replicas are compared", 300)


def stores_beyond_memory(old):
    """Node 1 compresses its files and moves its levels down, and the old release takes them over. The other nodes are the oracle."""
    rows, parts = 2000, 100
    summary = "SELECT count(*), sum(hashtext(v)), min(k) FROM big"
    with contextlib.ExitStack() as stack:
        small = {"node.loops": 1, "node.memory_mb": 180, "storage.cache_mb": 4, "storage.write_buffer_mb": 1}
        c = stack.enter_context(Servers(3, small, old))

        def switch(node, binary):
            c[node].stop(signal.SIGKILL if binary == old else signal.SIGTERM, 60)
            c[node].binary = binary
            c.start(node)
            writer.await_progress("the writer goes on")
            await_equal_replicas(c, f"after node {node} has got {binary}")

        def load(first, end):
            with contextlib.closing(c.connect(2)) as conn:
                for part in range(first, end):
                    query(conn, f"INSERT INTO big SELECT i * 200 + {part}, repeat(md5(i || '.{part}'), 40) FROM generate_series(1, {rows}) i")
                query(conn, f"DELETE FROM big WHERE k % 7 = {first % 7} AND k < 50000")
                return query(conn, summary)

        make_table(c)
        query(c.connect(1), "CREATE TABLE big (k int PRIMARY KEY, v text)")
        writer = Writer(c)
        stack.callback(writer.end)
        switch(1, SHERDD)
        want = load(0, parts)
        tables = pathlib.Path(c[1].data, "state")

        def is_compressed():
            with contextlib.suppress(FileNotFoundError):
                return any(b"sherd.plain" in path.read_bytes() for path in tables.glob("*.ldb"))
        await_that(is_compressed, "node 1 has compressed files", 120)
        switch(1, old)
        said = c.sherd("status --json")[1]  # It also warns of the node's older release.
        for shard in json.JSONDecoder().raw_decode(said, said.index("{"))[0]["shards"]:  # Its scans and lookups are to answer.
            await_that(lambda s=shard["shard"]: c.sherd(f"shard lead {s} --node 1")[0] == 0, "node 1 leads", 120)
        expect(query(c.connect(1), summary) == want, "the old release scans other rows")
        keys = "SELECT i * 200 + i % 50 FROM generate_series(600, 1999) i"
        expect(query(c.connect(1), f"SELECT count(v) FROM big WHERE k = ANY (ARRAY({keys}))") == [(1400,)], "the old release misses rows")
        want = load(parts, parts + 3)
        for node in 1, 2, 3:
            switch(node, SHERDD)
        await_that(lambda: c.sherd("upgrade finish")[0] == 0, "the upgrade is finished", 120)
        expect(query(c.connect(3), summary) == want, "the rows after the upgrade")
        query(c.connect(3), "DROP TABLE big")
        await_equal_replicas(c, "after a DROP")
        writer.end()
        return f"{check_rows(c.connect(2), writer)} rows written meanwhile, errors {writer.states}"


def loads_between_releases(old, is_scheduler_new):
    """A new router asks for splits ahead of its load, first of a new leader and then of an old one."""
    rows = 12000
    data = "".join(f"{i + 500 if i % 1000 == 1 else i - 500 if i % 1000 == 501 else i}\t{i:01000}\n" for i in range(1, rows + 1))
    with contextlib.ExitStack() as stack:
        c = stack.enter_context(Servers(3, {"storage.shard_max_mb": 4, "node.loops": 2}, old))

        def restart_with(node, binary):
            c[node].stop()
            await_that(lambda: any(s.is_up() and s.metric("sherd_meta_leader") for s in c.values()), "another metadata leader", 120)
            c[node].binary = binary
            c.start(node)

        def load(table, leader):
            with contextlib.closing(c.connect(1)) as conn:
                query(conn, f"CREATE TABLE {table} (id int, v text)")
                shards = f"SELECT shard_id FROM sherd_table_shards WHERE tablename = '{table}'"
                await_that(lambda: c.sherd(f"shard lead {query(conn, shards)[0][0]} --node {leader}")[0] == 0, "the shard's leader", 120)
                query(conn, "BEGIN")
                conn.cursor().copy_expert(f"COPY {table} FROM STDIN", io.StringIO(data))
                count = len(query(conn, shards))
                for sql in "COMMIT", f"ALTER TABLE {table} ADD PRIMARY KEY (id)", f"CREATE INDEX ON {table} (v)", f"ANALYZE {table}":
                    query(conn, sql)
            for node in 1, 3:
                found = query(c.connect(node), f"SELECT count(*), sum(id), sum(v::numeric) FROM {table}")
                expect(found == [(rows, rows * (rows + 1) // 2, rows * (rows + 1) // 2)], f"{table} at node {node}: {found}")
            return count

        restart_with(1, SHERDD)
        if is_scheduler_new:
            restart_with(2, SHERDD)
            restart_with(3, old)
        counts = [load("at_new", 1), load("at_old", 3)]
        expect(counts[0] > 1, "the new leader has not split ahead")
        for node in 1, 3:
            c.says("check --rate 0", 0, "no damage", via=node)
        await_equal_replicas(c, "after the loads")
        return f"shards before each commit: {counts}"


def index_that_calls_geos(old):
    """This release has another GEOS. Until the upgrade is finished, only the old nodes write to a key that calls it."""
    os.environ["SHERDD"] = old
    search = "SELECT count(*) FROM places WHERE ST_Buffer(g, 2) && 'POINT(0 0)'"
    insert = "INSERT INTO places VALUES ('POINT(1 1)'), ('POINT(9 9)')"
    with Cluster(3) as c:
        query(c.connect(1), "CREATE EXTENSION postgis")
        query(c.connect(1), "CREATE TABLE places (g geometry); CREATE INDEX buffers ON places USING gist (ST_Buffer(g, 2))")
        query(c.connect(1), """CREATE TABLE areas (g geometry, area float8 GENERATED ALWAYS AS (ST_Area(ST_Buffer(g, 2))) STORED UNIQUE);
            CREATE TABLE maps (g geometry); CREATE INDEX ON maps USING gist (ST_Transform(g, 3857))""")
        project = "INSERT INTO maps VALUES ('SRID=4326;POINT(7 49)')"
        restart(c, 1, SHERDD)
        for node in 1, 2:
            query(c.connect_retry(node), project)
        query(c.connect_retry(2), insert)
        new = c.connect_retry(1)
        query(new, "SET enable_seqscan = off")
        expect("buffers" not in str(query(new, f"EXPLAIN {search}")) and query(new, search) == [(1,)], "a new node trusts the index")
        for sql in insert, "INSERT INTO areas VALUES ('POINT(1 1)')":
            try:
                query(new, sql)
                expect(False, f"a new node runs {sql}")
            except psycopg2.Error as e:
                expect(e.pgcode == "55000" and "sherd upgrade finish" in e.diag.message_hint and "REINDEX" not in str(e), str(e))
        listed = query(new, "SELECT object FROM sherd_refused_definitions() ORDER BY 1")
        expect(listed == [("index buffers",), ("table areas",)], str(listed))
        for node in 2, 3:
            restart(c, node, SHERDD)
        busy = c.connect_retry(2)
        query(busy, "BEGIN; TABLE areas")
        expect(upgrade(c, 1, "finish")[0] == 0, "the upgrade is finished")
        await_that(lambda: re.search("switch to new rules is waiting.*areas", c.cli("status", "-p", str(c.sql_port(3) + 1), check=False).stdout),
                   "the status names the table", 60, interval=0.3)
        query(new, project)
        query(busy, "COMMIT")
        await_that(lambda: "buffers" in str(query(new, f"EXPLAIN {search}")), "the index is rebuilt", 60)
        query(new, insert)
        expect(query(new, search) == [(2,)] and query(new, "SELECT * FROM sherd_check('places')") == [], "the index is right")


def role_constants(old):
    os.environ["SHERDD"] = old
    with Cluster(1) as c:
        query(c.connect(1), "CREATE ROLE ann; " + "; ".join(sql for sql, _, _ in stored_roles.ROLE_CONSTANTS))
        restart(c, 1, SHERDD)
        stored_roles.expect_role_constants_refused(c, c.connect_retry(1), upgrade(c, 1, "status")[1])


def remedies_work(old):
    """A view whose columns get other types must be dropped. A domain's refused check lets other columns be updated."""
    os.environ["SHERDD"] = old
    with Cluster(1) as c:
        query(c.connect(1), """CREATE DOMAIN word AS text CONSTRAINT low CHECK (VALUE ~ '(?i:a)');
            CREATE TABLE t (id int PRIMARY KEY, w word, n int); INSERT INTO t VALUES (1, 'a', 0);
            CREATE VIEW v WITH (security_barrier, security_invoker) AS SELECT ctid AS c, n FROM t WITH CHECK OPTION;
            CREATE MATERIALIZED VIEW m AS SELECT ctid AS c FROM t; CREATE VIEW o AS SELECT ctid::tid AS c FROM t ORDER BY 1;
            CREATE PROCEDURE p() BEGIN ATOMIC DELETE FROM t a USING t b WHERE a.ctid < b.ctid; END;
            CREATE FUNCTION sound(x int) RETURNS int BEGIN ATOMIC UPDATE t SET n = x; SELECT n FROM t WHERE id = $1; END""")
        restart(c, 1, SHERDD)
        conn = c.connect_retry(1)
        expect(query(conn, "UPDATE t SET n = 1 RETURNING w") == [("a",)], "the update of another column")
        remedies = query(conn, "SELECT remedy FROM sherd_refused_definitions()")
        expect(len(remedies) == 5, str(remedies))
        for remedy, in remedies:
            query(conn, remedy.replace("p ...", "p() BEGIN ATOMIC END").replace("...", "SELECT ctid AS c, n FROM t"))
        options = query(conn, "SELECT cardinality(reloptions) FROM pg_class WHERE relname = 'v'")
        expect(options == [(3,)], f"the view has {options} options")
        expect(query(conn, "SELECT remedy FROM sherd_refused_definitions()") == [], "the remedies leave something")
        expect(query(conn, "SELECT id FROM t, v, m WHERE t.ctid = v.c AND v.c = m.c") == [(1,)], "the new views")


def star_in_a_row(old):
    """The previous release has stored the star, which must not take in a new column."""
    os.environ["SHERDD"] = old
    with Cluster(1) as c:
        query(c.connect(1), """CREATE TABLE k (id int CHECK (ROW((k).*) IS NOT NULL)); INSERT INTO k VALUES (1);
            CREATE UNIQUE INDEX ON k (id) WHERE ROW(k.*) IS NOT NULL;
            CREATE TYPE pair AS (x int, y int); CREATE TABLE r (id int, v pair CHECK (ROW((v).*) IS NOT NULL)) PARTITION BY LIST (id);
            CREATE TABLE r1 (v pair CONSTRAINT r_v_check CHECK (ROW((v).*) IS NOT NULL), id int); ALTER TABLE r ATTACH PARTITION r1 DEFAULT;
            CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER first BEFORE INSERT ON r FOR EACH ROW WHEN (ROW(NEW.*)::text LIKE '(1,%') EXECUTE FUNCTION skip();
            CREATE TABLE j (id int, doc json); INSERT INTO j VALUES (1);
            CREATE TRIGGER changed BEFORE UPDATE ON j FOR EACH ROW WHEN (ROW(OLD.*) IS DISTINCT FROM ROW(NEW.*)) EXECUTE FUNCTION skip()""")
        restart(c, 1, SHERDD)
        conn = c.connect_retry(1)
        query(conn, "ALTER TABLE k ADD z int; ALTER TABLE r ADD z int; ALTER TABLE j ADD z int")
        expect(query(conn, "UPDATE j SET id = 2 RETURNING id") == [], "the trigger has not fired")
        for values in "k VALUES (1), (2)", "r VALUES (1, '(0,0)'), (2, '(0,0)')":
            rows = query(conn, f"INSERT INTO {values} ON CONFLICT DO NOTHING RETURNING id")
            expect(rows == [(2,)], f"{values} has added {rows}")


def key_that_ignores_its_collation(old):
    """Its rows can be read and restored, and writes fail by name until the column has another type."""
    os.environ["SHERDD"] = old
    with Cluster(1) as c:
        query(c.connect(1), """CREATE EXTENSION citext;
            CREATE COLLATION plain (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
            CREATE TABLE names (n citext COLLATE plain PRIMARY KEY, o citext COLLATE plain UNIQUE); INSERT INTO names VALUES ('e', 'e')""")
        restart(c, 1, SHERDD)
        conn = c.connect_retry(1)
        expect_text(upgrade(c, 1, "status")[1], "names_pkey", "names_o_key")
        try:
            query(conn, "INSERT INTO names VALUES ('é', 'é')")
            expect(False, "a duplicate was stored")
        except psycopg2.errors.FeatureNotSupported as e:
            expect_text(str(e), 'index "names_pkey"')
        query(conn, f"BACKUP DATABASE sherd TO 'file://{c.dir}/b'")
        query(conn, f"RESTORE DATABASE sherd AS again FROM 'file://{c.dir}/b'")
        expect(query(c.connect(1, database="again"), "TABLE names") == [("e", "e")], "the restore lacks the row")
        query(conn, "ALTER TABLE names ALTER n TYPE text COLLATE plain, ALTER o TYPE text COLLATE plain")
        expect(query(conn, "INSERT INTO names VALUES ('é', 'é') ON CONFLICT DO NOTHING RETURNING n") == [], "the keys are as before")


if __name__ == "__main__":
    try:
        OLD = server_of(PREVIOUS)
    except Missing as e:
        print(f"skipped: the server of {PREVIOUS} cannot be built here: {e}")
        sys.exit(SKIPPED)
    CASES = [("forth, back and finished", lambda: forth_back_and_finished(OLD)),
             ("roles between releases", lambda: roles_between_releases(OLD)),
             ("jobs of a promoted standby", lambda: old_jobs.promoted_standby(OLD)),
             ("jobs that cannot be settled", lambda: old_jobs.table_that_cannot_be_settled(OLD)),
             ("new jobs before the finish", lambda: old_jobs.new_tables_before_the_finish(OLD)),
             ("constants of regrole", lambda: role_constants(OLD)),
             ("remedies work", lambda: remedies_work(OLD)),
             ("a star in a row", lambda: star_in_a_row(OLD)),
             ("stores beyond memory", lambda: stores_beyond_memory(OLD)),
             ("loads under an old scheduler", lambda: loads_between_releases(OLD, False)),
             ("loads under a new scheduler", lambda: loads_between_releases(OLD, True)),
             ("an index that calls GEOS", lambda: index_that_calls_geos(OLD)),
             ("a key that ignores its collation", lambda: key_that_ignores_its_collation(OLD))]
    sys.exit(run_cases([case for case in CASES if len(sys.argv) < 2 or case[0] in sys.argv[1:]]))

#!/usr/bin/python3
"""A rolling upgrade from the first release, whose own server runs beside today's while a client writes: forth, back,
forth again, finished. Meanwhile each understands the other; afterwards the old one is refused.

Its binary is built from the project's history (release.py); where that cannot be, the test is skipped and says so.
An argument names the commit of another release to begin with. From 0.6.0 on, a second case has stores beyond memory.
Further arguments name the cases to run.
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
from release import Missing, server_of
from server import SHERDD, await_that, expect, expect_text, run_cases
from servers import Servers
from writer import Writer, check_rows, make_table

# commit: its cluster version, and what it says to a data directory after the upgrade
RELEASES = {"23d42a3": (1, "has format 4, this server knows up to 3"), "d8363f1": (2, "1 to 2"),
            "85e77cb": (3, "1 to 3"), "e0bc008": (4, "1 to 4"), "c8aabb1": (5, "1 to 5"), "b0e992c4": (6, "1 to 6"),
            "9e3f0c75": (7, "1 to 7"), "6e94d49f": (9, "1 to 9"), "3effddca": (10, "1 to 10"), "37401b06": (11, "1 to 11")}
NEWEST = 12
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
            if OLD == "23d42a3" and s.startswith(("DECLARE", "DO", "FETCH")):  # the first release has no cursors and no DO
                continue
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


def with_old_config(binary):
    """Today's `sherd local` and the tests write keys that the first release does not know: a script drops them, then is that server."""
    script = binary + ".sh"
    with open(script, "w") as f:
        f.write("#!/bin/sh\nsed -i -e '/^backup:/,+1d' -e /follow_after/d sherd.yaml\nexec \"${0%.sh}\" \"$@\"\n")
    os.chmod(script, 0o755)
    return script


def upgrade(c, node, *args):
    r = c.cli("upgrade", *args, "-p", str(c.sql_port(node) + 1), check=False)
    return r.returncode, r.stdout + r.stderr


def expect_new_forms_refused(conn):
    """Until the upgrade is finished."""
    for sql in ("SELECT xmin FROM versioned", "CREATE TABLE ids (id xid8)", "SELECT pg_current_xact_id()",
                "COMMENT ON LANGUAGE sql IS 'x'"):
        try:
            query(conn, "BEGIN; CREATE TABLE versioned (n int); " + sql)
            expect(False, f"{sql} succeeded")
        except psycopg2.errors.FeatureNotSupported as e:
            expect_text(str(e), "needs cluster version 6")
        query(conn, "ROLLBACK")
    for sql in ("SELECT xpath('/a', '<a/>')", "SELECT xmlelement(NAME a)", "SELECT FROM xmltable('/a' PASSING '<a/>' COLUMNS v text)",
                "SELECT FROM pg_ls_tmpdir()", "TABLE pg_shdepend", "SELECT xmin FROM pg_class"):
        try:
            query(conn, sql)
            expect(False, f"{sql} succeeded")
        except psycopg2.errors.FeatureNotSupported as e:
            expect_text(str(e), "needs cluster version 8")
    try:
        query(conn, "SELECT pg_current_snapshot()")
        expect(False, "a snapshot of transaction ids was taken")
    except psycopg2.errors.FeatureNotSupported as e:
        expect_text(str(e), "needs cluster version 10")
    conn.close()


def expect_plans_without_pins(conn):
    """While some nodes have no history of plans."""
    query(conn, "SELECT count(*) FROM mixed")
    try:
        query(conn, "SELECT sherd_pin_plan(planid) FROM sherd_plans WHERE query ~ 'FROM mixed'")
        expect(False, "a plan was pinned, or has no history")
    except psycopg2.errors.FeatureNotSupported as e:
        expect_text(str(e), "needs cluster version 10")
    conn.close()


def expect_covering_after_reindex(conn):
    """The index was built by a new node while the cluster was mixed."""
    read = "SELECT sum(n) FROM mixed WHERE k = 1"
    for statement, is_covering in ("UPDATE mixed SET n = n + 1", False), ("REINDEX TABLE mixed", True):
        query(conn, statement)
        plan = str(query(conn, f"EXPLAIN {read}"))
        expect(("Index Only Scan" in plan) == is_covering and query(conn, read) == [(13,)], f"after {statement}: {plan}")


SHARED_BUCKET_CHANGES = ("ALTER TABLE guest ALTER n TYPE text", "ALTER TABLE host ALTER id TYPE bigint",
                         "ALTER TABLE later SET (colocate_with = 'host')", "ALTER TABLE guest RESET (colocate_with)")


def expect_old_colocation(conn):
    """While an older node may still read the tables."""
    query(conn, "CREATE INDEX ON guest (id, n)")
    for sql in SHARED_BUCKET_CHANGES:
        try:
            query(conn, sql)
            expect(False, f"{sql} succeeded")
        except psycopg2.errors.FeatureNotSupported as e:
            expect_text(str(e), "needs cluster version")


def expect_new_colocation(conn):
    for sql in ("REINDEX TABLE guest", *SHARED_BUCKET_CHANGES):
        query(conn, sql)
        rows = query(conn, "SELECT id, n::int FROM host JOIN guest USING (id) JOIN later USING (id) ORDER BY id, n")
        expect(rows == [(1, 3), (2, 4)], f"after {sql}: {rows}")


def forth_back_and_finished(old, version, refusal):
    os.environ["SHERDD"] = old
    with Cluster(3) as c:
        # A row and its index entry lie in different shards, so each insert commits in two phases.
        query(c.connect(1), "CREATE TABLE kept (a int PRIMARY KEY, t text) WITH (sharding = 'hash', shards = 4); CREATE INDEX ON kept (t)")
        for sql in ("CREATE TABLE host (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)", "INSERT INTO host VALUES (1), (2)",
                    "CREATE TABLE guest (id int PRIMARY KEY, n int) WITH (colocate_with = 'host')",
                    "INSERT INTO guest VALUES (1, 3), (2, 4)", "CREATE TABLE later (id int PRIMARY KEY)", "INSERT INTO later VALUES (1), (2)"):
            query(c.connect(1), sql)
        want = answers(c, 1)
        w = Writer(c)
        for node, binary in ((1, SHERDD), (2, SHERDD), (1, old), (1, SHERDD)):  # two of each kind, once this way round
            restart(c, node, binary)
            for n in (1, 2, 3):
                expect_same(answers(c, n), want, f"node {n}, while node {node} is new to its release")
        query(c.connect_retry(1), "CREATE TABLE mixed (k int, n numeric); CREATE INDEX ON mixed (k) INCLUDE (n); INSERT INTO mixed VALUES (1, 2)")
        query(c.connect_retry(3), "UPDATE mixed SET n = n + 10")
        expect_old_colocation(c.connect_retry(1))
        if version < 10:
            expect_plans_without_pins(c.connect_retry(1))
        code, text = upgrade(c, 1, "finish")
        expect(code == 1, text)
        expect_text(text, "release")  # node 3's, or that of the metadata's leader
        expect_text(upgrade(c, 1, "status")[1], f"is at version {version}", "1 node to upgrade")
        restart(c, 3, SHERDD)
        expect_text(upgrade(c, 2, "status")[1], f"all nodes support {NEWEST}")
        if version < 6:
            expect_new_forms_refused(c.connect_retry(3))
        restart(c, 3, old)  # the way back is there until the end
        restart(c, 3, SHERDD)
        w.await_progress("the writer goes on")
        code, text = upgrade(c, 1, "finish")
        expect(code == 0 and f"at version {NEWEST}" in text, text)
        for n in (1, 2, 3):
            path = os.path.join(c.dir, f"node{n}", "data", "identity")
            await_that(lambda p=path: re.match(rf"sherd-identity 4\n.*version {NEWEST}\n", open(p).read(), re.S), f"node {n} has noted it")
        expect_same(answers(c, 3), want, "after the end")
        expect_new_colocation(c.connect_retry(1))
        if 1 < version < 10:  # The first release does not record INCLUDE, and from version 10 on the index covers at once.
            expect_covering_after_reindex(c.connect_retry(1))
        c.kill(2)
        os.environ["SHERDD"] = old
        r = c.cli("local", "start", "2", "--dir", c.dir, check=False)
        expect(r.returncode == 1, r.stdout)
        expect_text(r.stderr, refusal)
        os.environ["SHERDD"] = SHERDD
        c.start(2)
        w.await_progress("the writer goes on")
        w.end()
        rows = check_rows(c.connect_retry(2), w)
        checked = c.cli("check", "--rate", "0", "-p", str(c.sql_port(2) + 1), check=False)
        expect(checked.returncode == 0, checked.stdout + checked.stderr)
        return f"{rows} rows written meanwhile, errors {w.states}"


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
    """The cluster keeps its GEOS, so every node writes and uses the index at every stage."""
    os.environ["SHERDD"] = old
    search = "SELECT count(*) FROM places WHERE ST_Buffer(g, 2) && 'POINT(0 0)'"
    with Cluster(3) as c:
        query(c.connect(1), "CREATE EXTENSION postgis")
        query(c.connect(1), "CREATE TABLE places (g geometry); CREATE INDEX buffers ON places USING gist (ST_Buffer(g, 2))")
        for stage, (node, binary) in enumerate([(1, SHERDD), (1, old), (1, SHERDD), (2, SHERDD), (3, SHERDD), (1, SHERDD)]):
            if stage == 5:
                expect(upgrade(c, 1, "finish")[0] == 0, "the upgrade is finished")
            restart(c, node, binary)
            for n in 1, 2, 3:
                conn = c.connect_retry(n)
                query(conn, "INSERT INTO places VALUES ('POINT(1 1)'), ('POINT(9 9)'); SET enable_seqscan = off")
                expect("buffers" in str(query(conn, f"EXPLAIN {search}")), f"node {n} does not use the index at stage {stage}")
                expect(query(conn, search) == [(3 * stage + n,)], f"the rows of node {n} at stage {stage}")
                conn.close()
        expect(query(c.connect(1), "SELECT * FROM sherd_check('places')") == [], "the index is right")


def exclusion_that_ignores_its_collation(old):
    """Release 0.11.0 keeps the bytes of such a key. Writes and the check say so, until REINDEX has made the constraint right."""
    os.environ["SHERDD"] = old
    with Cluster(1) as c:
        query(c.connect(1), """CREATE EXTENSION btree_gist;
            CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false); CREATE DOMAIN folded text COLLATE ci;
            CREATE TABLE of_column (a text COLLATE ci, r int4range, EXCLUDE USING gist (a WITH =, r WITH &&));
            CREATE TABLE of_domain (a folded, r int4range, EXCLUDE USING gist (a WITH =, r WITH &&));
            CREATE TABLE of_key (a text, r int4range, EXCLUDE USING gist ((a COLLATE ci) WITH =, r WITH &&));
            CREATE TABLE plain (a text, r int4range, EXCLUDE USING gist (a WITH =, r WITH &&))""")
        restart(c, 1, SHERDD)
        expect(upgrade(c, 1, "finish")[0] == 0, "the upgrade is finished")

        def warnings(sql):
            with contextlib.closing(c.connect_retry(1)) as conn:
                query(conn, sql)
                return [notice for notice in conn.notices if "earlier release" in notice]
        expect(warnings("INSERT INTO plain VALUES ('a', '[1,5)')") == [], "a deterministic collation causes no warning")
        query(c.connect(1), "CREATE TABLE copied (LIKE of_key INCLUDING ALL)")
        outdated = "SELECT count(*) FROM sherd_check() WHERE problem = 'outdated index'"
        expect(query(c.connect(1), outdated) == [(3,)], "the check reports the old ones")
        for table in "of_column", "of_domain", "of_key":
            expect("REINDEX it" in str(warnings(f"INSERT INTO {table} VALUES ('a', '[1,5)')")), f"a write to {table} warns")
            query(c.connect(1), f"REINDEX TABLE {table}")
            expect(warnings(f"INSERT INTO {table} VALUES ('A', '[2,3)') ON CONFLICT DO NOTHING") == [], f"{table} no longer warns")
            expect(query(c.connect(1), f"SELECT count(*) FROM {table}") == [(1,)], f"{table} has kept the conflicting row out")
        expect(query(c.connect(1), outdated) == [(0,)], "the check reports none after REINDEX")


def old_intervals_keep_their_signs(old):
    """Release 0.11.0 stored these literals as written. Statements that bind or copy them must not read them in the session's style."""
    os.environ["SHERDD"] = old
    with Cluster(1) as c:
        query(c.connect(1), """
            CREATE MATERIALIZED VIEW m AS SELECT '-1 day 2 hours'::interval AS a, '{"-1 day 2 hours"}'::interval[] AS list;
            CREATE TABLE p (id int, b interval, a interval GENERATED ALWAYS AS (id * interval '-1 day 2 hours') STORED)
                PARTITION BY LIST (id);
            CREATE TABLE d (a interval DEFAULT '-1 day 2.0001 hours'); CREATE VIEW v AS SELECT '-1 day 2 hours'::interval(0) AS a""")
        restart(c, 1, SHERDD)
        conn = c.connect_retry(1)
        # The statements contain the same strings, which there have the session's meaning.
        query(conn, """
            SET IntervalStyle = sql_standard; REFRESH MATERIALIZED VIEW m;
            CREATE TABLE p1 PARTITION OF p (b DEFAULT '-1 day 2 hours') FOR VALUES IN (1);
            CREATE TABLE l (LIKE p INCLUDING ALL, own interval GENERATED ALWAYS AS (id * interval '-1 day 2 hours') STORED);
            ALTER TABLE d ALTER a TYPE interval(0) USING coalesce(a, '-1 day 2.0001 hours')""")
        for style in "sql_standard", "postgres":
            query(conn, f"SET IntervalStyle = {style}; INSERT INTO p VALUES (1); INSERT INTO l VALUES (1); INSERT INTO d DEFAULT VALUES")
            for source in "a FROM m", "a FROM p", "a FROM l", "a FROM d", "a FROM v":
                expect(query(conn, f"SELECT DISTINCT '-22 hours' = {source}") == [(True,)], f"{source} in the style {style}")
            expect(query(conn, "SELECT DISTINCT '-26 hours' = own FROM l") == [(True,)], f"the new column in the style {style}")
        query(conn, "REFRESH MATERIALIZED VIEW m")
        expect(query(conn, "SELECT a = '-22 hours' AND a = list[1] FROM m") == [(True,)], "the definition of the materialized view")


if __name__ == "__main__":
    OLD = sys.argv[1] if len(sys.argv) > 1 else "23d42a3"
    try:
        OLD_SERVER = with_old_config(server_of(OLD))
    except Missing as e:
        print(f"skipped: the server of {OLD} cannot be built here: {e}")
        sys.exit(SKIPPED)
    CASES = [("forth, back and finished", lambda: forth_back_and_finished(OLD_SERVER, *RELEASES[OLD]))]
    if RELEASES[OLD][0] >= 6:
        CASES.append(("stores beyond memory", lambda: stores_beyond_memory(server_of(OLD))))
    if RELEASES[OLD][0] >= 9:
        CASES.append(("loads under an old scheduler", lambda: loads_between_releases(server_of(OLD), False)))
        CASES.append(("loads under a new scheduler", lambda: loads_between_releases(server_of(OLD), True)))
    if RELEASES[OLD][0] >= 10:
        CASES.append(("an index that calls GEOS", lambda: index_that_calls_geos(OLD_SERVER)))
    if OLD == "37401b06":
        CASES.append(("an old exclusion constraint", lambda: exclusion_that_ignores_its_collation(OLD_SERVER)))
        CASES.append(("old intervals", lambda: old_intervals_keep_their_signs(OLD_SERVER)))
    sys.exit(run_cases([case for case in CASES if len(sys.argv) < 3 or case[0] in sys.argv[2:]]))

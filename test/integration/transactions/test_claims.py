#!/usr/bin/python3
"""What a query with SKIP LOCKED validates and what it does not (docs/using/transactions.md), on three nodes.

    test_claims.py [CASE...]
"""
import io
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from server import await_that
from wire import Wire

LEVELS = ("SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED")
COLUMNS = "(id int PRIMARY KEY, state text DEFAULT 'new', due timestamptz DEFAULT '2020-01-01', lane int)"
FREE = "SELECT id FROM {t} j WHERE state = 'new' {more} LIMIT 1 FOR UPDATE SKIP LOCKED"
TAKE = "UPDATE {t} SET state = 'taken' "
CLAIMS = [claim.replace("{free}", FREE).replace("{more}", more) for claim, more in (
    ("{free}", ""),
    ("{free}", "ORDER BY id"),
    ("{free}", "ORDER BY due, -id DESC"),
    (TAKE + "WHERE id IN ({free}) RETURNING id", "ORDER BY due"),
    (TAKE + "WHERE id = ({free}) RETURNING id", "ORDER BY id"),
    (TAKE + "WHERE id = ANY (ARRAY({free})) RETURNING id", "ORDER BY id"),
    ("WITH f AS ({free}) " + TAKE + "FROM f WHERE {t}.id = f.id RETURNING {t}.id", "AND due <= clock_timestamp() ORDER BY id"),
    ("WITH f AS MATERIALIZED ({free}), u AS (" + TAKE + "FROM f WHERE {t}.id = f.id RETURNING {t}.id) SELECT id FROM u", "ORDER BY id"),
    ("DELETE FROM {t} USING ({free}) f WHERE {t}.id = f.id RETURNING f.id", "ORDER BY id"),
    ("{free}", "AND NOT EXISTS (SELECT FROM {t} o WHERE o.lane = j.lane AND o.state = 'taken') ORDER BY id"),
    ("{free}", "AND (lane < 0 OR (SELECT count(*) FROM {t} o WHERE o.lane = j.lane AND o.state = 'taken') < 1) ORDER BY id"),
    ("SELECT j.id FROM {t} j JOIN payload p ON p.job = j.id WHERE state = 'new' AND p.size > 0 ORDER BY size, j.id LIMIT 1 "
     "FOR UPDATE OF j SKIP LOCKED", ""),
    ("SELECT * FROM take_{t}()", ""))]
TABLES = ("plain", "hashed", "parted")


def fails(conn, sql, error=psycopg2.errors.SerializationFailure):
    try:
        query(conn, sql)
    except error:
        return True
    return False


def create(c):
    conn = c.connect()
    query(conn, f"""CREATE TABLE plain {COLUMNS};
                    CREATE TABLE hashed {COLUMNS} WITH (sharding = 'hash', shards = 2);
                    CREATE TABLE parted {COLUMNS} PARTITION BY HASH (id);
                    CREATE TABLE parted0 PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 0);
                    CREATE TABLE parted1 PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER 1);
                    CREATE TABLE payload (job int PRIMARY KEY, size int, note text);
                    CREATE TABLE done (id int)""")
    for t in TABLES:
        query(conn, f"""CREATE INDEX ON {t} (state, due); CREATE INDEX ON {t} (lane);
                        CREATE FUNCTION take_{t}() RETURNS SETOF int LANGUAGE plpgsql AS $$
                        DECLARE found_id int;
                        BEGIN
                            FOR found_id IN {FREE.format(t=t, more='ORDER BY id')} LOOP
                                {TAKE.format(t=t)} WHERE id = found_id;
                                RETURN NEXT found_id;
                            END LOOP;
                        END $$""")
    await_that(lambda: not query(conn, "TABLE sherd_jobs"), "the buckets have their shards", 120)


def fill(conn, t, rows):
    query(conn, f"""DELETE FROM {t}; DELETE FROM payload; INSERT INTO {t} (id, lane) SELECT i, i FROM generate_series(1, {rows}) i;
                    INSERT INTO payload SELECT i, 1 FROM generate_series(1, {rows}) i""")


def passed_over(c):
    """Without retries, so that only the validation decides."""
    one, two, other = c.connect(1), c.connect(2), c.connect(3)
    for conn in (one, two):
        query(conn, "SET sherd.auto_retry = off")
    for t in TABLES:
        for claim in (claim.format(t=t) for claim in CLAIMS):
            fill(other, t, 6)
            query(one, "BEGIN")
            [(first,)] = query(one, claim)
            query(two, "BEGIN")
            [(second,)] = query(two, claim)
            assert first != second, claim
            query(one, f"DELETE FROM {t} WHERE id = {first}; DELETE FROM payload WHERE job = {first}")
            assert not fails(one, "COMMIT"), claim
            query(other, f"""INSERT INTO {t} (id, lane) VALUES (0, 0); INSERT INTO payload VALUES (0, 1);
                             UPDATE {t} SET due = '2019-01-01' WHERE id NOT IN ({second}, 0)""")
            assert not fails(two, f"DELETE FROM {t} WHERE id = {second}; COMMIT"), claim


def claimed(c):
    """What has made a row qualify is validated."""
    one, two = c.connect(1), c.connect(2)
    query(one, "SET sherd.auto_retry = off")
    exists, counts, joins = CLAIMS[9:12]
    for t in TABLES:
        for claim, write, conflicts in (
                (exists, f"INSERT INTO {t} (id, state, lane) VALUES (9, 'taken', 1)", True),
                (counts, f"INSERT INTO {t} (id, state, lane) VALUES (9, 'taken', 1)", True),
                (joins, "UPDATE payload SET size = 0 WHERE job = 1", True),
                (joins, "DELETE FROM payload WHERE job = 1", True),
                (joins, "UPDATE payload SET note = 'unread' WHERE job = 1", False),
                (f"SAVEPOINT s; {CLAIMS[1]}; ROLLBACK TO s", f"UPDATE {t} SET state = 'taken' WHERE id = 1", True),
                (f"SAVEPOINT s; {CLAIMS[2]}; ROLLBACK TO s", f"UPDATE {t} SET state = 'taken' WHERE id = 1", True)):
            fill(two, t, 3)
            query(one, f"BEGIN; {claim.format(t=t)}; INSERT INTO done VALUES (1)")
            query(two, write)
            assert fails(one, "COMMIT") == conflicts, (t, claim, write)


def changed_rows(c):
    """A row that has changed since the snapshot is skipped and stays free, unless the snapshot can advance."""
    one, two = c.connect(1), c.connect(2)
    query(one, "SET sherd.auto_retry = off")
    for claim in (CLAIMS[1].format(t="hashed"), CLAIMS[2].format(t="hashed")):
        for level, read, expected in (("SERIALIZABLE", "SELECT FROM payload", 1), ("SERIALIZABLE", "TABLE hashed", 2),
                                      ("REPEATABLE READ", "SELECT FROM payload", 2), ("READ COMMITTED", "TABLE hashed", 1)):
            fill(two, "hashed", 3)
            query(one, f"BEGIN ISOLATION LEVEL {level}; {read}")
            query(two, "UPDATE hashed SET lane = 0 WHERE id = 1")
            assert query(one, claim) == [(expected,)], (level, read, claim)
            assert query(two, claim) == [(3 - expected,)], (level, read, claim)
            query(one, "ROLLBACK")

    # The candidates of a cursor are older than a snapshot that has advanced since.
    fill(two, "hashed", 3)
    query(one, "BEGIN; DECLARE jobs CURSOR FOR SELECT j.id FROM hashed j JOIN payload ON job = id WHERE state = 'new' "
               "ORDER BY -id DESC FOR UPDATE OF j SKIP LOCKED")
    assert query(one, "FETCH jobs") == [(1,)]
    query(two, "UPDATE hashed SET state = 'taken' WHERE id = 2")
    assert query(one, "SELECT id FROM hashed WHERE state = 'taken' FOR UPDATE SKIP LOCKED") == [(2,)]
    assert query(one, "FETCH ALL jobs") == [(3,)]
    query(one, "COMMIT")


def released(c):
    """When a transaction has been answered, its row locks are gone on all nodes."""
    conns = [c.connect(node) for node in (1, 2, 3)]
    fill(conns[0], "plain", 1)
    for i in range(150):
        end = "COMMIT" if i % 2 else "UPDATE plain SET lane = 0; ROLLBACK"
        query(conns[i % 3], f"BEGIN; SELECT FROM plain FOR UPDATE NOWAIT; {end}")
    query(conns[0], f"CREATE TABLE wide {COLUMNS} WITH (sharding = 'hash', shards = 4)")
    await_that(lambda: not query(conns[0], "TABLE sherd_jobs"), "the buckets have their shards", 120)
    fill(conns[0], "wide", 20)
    for i in range(150):  # Mostly two other shards are written. All are prepared before the answer, and finalized after it.
        query(conns[i % 3], "BEGIN; SELECT FROM wide WHERE id = 1 FOR UPDATE NOWAIT; "
                            f"UPDATE wide SET lane = 0 WHERE id IN ({2 + i % 9}, {11 + i % 7}); COMMIT")


def only_what_is_taken(c):
    """A query locks no rows beyond those that its consumer takes. The numbers are PostgreSQL's."""
    conn, other = c.connect(), c.connect()
    consumers = {"SELECT EXISTS ({})": 1, "SELECT * FROM ({}) s LIMIT 4": 4, "DO $$DECLARE x int; BEGIN {} INTO x; END$$": 1,
                 "CREATE FUNCTION first() RETURNS int LANGUAGE sql AS $${}$$; SELECT first()": 1,
                 "WITH w AS MATERIALIZED ({}) TABLE w LIMIT 2": 2, "WITH w AS MATERIALIZED ({}) INSERT INTO done TABLE w LIMIT 2": 2}
    queries = {"": 0, "ORDER BY id": 0, "ORDER BY -id LIMIT 6 OFFSET 1": 1, "JOIN payload p ON p.job = j.id": 0}
    for t in TABLES:
        fill(conn, t, 8)
        for consumer, taken in consumers.items():
            for i, (rest, skipped) in enumerate(queries.items()):
                sql = consumer.format(f"SELECT j.id FROM {t} j {rest} FOR UPDATE OF j{' SKIP LOCKED' * (i % 2)}")
                query(conn, f"BEGIN; {sql}")
                free = query(other, f"SELECT id FROM {t} FOR UPDATE SKIP LOCKED")
                query(conn, "ROLLBACK")
                assert 8 - len(free) == taken + skipped, (sql, free)


def cursor_across_rollback(c):
    """Each row that a cursor returns is locked. Only below a sort does it lock ahead, as in PostgreSQL, and then it warns."""
    conn, other = c.connect(), c.connect()
    t = next(iter(TABLES))
    fill(conn, t, 4)
    locking, free_rows = f"SELECT id FROM {t} ORDER BY id FOR UPDATE", f"SELECT id FROM {t} FOR UPDATE SKIP LOCKED"
    undone_fetches = ("FETCH k; ROLLBACK TO a",
                      "DO $$DECLARE k refcursor := 'k'; x int; BEGIN FETCH k INTO x; RAISE 'no'; EXCEPTION WHEN OTHERS THEN END$$")
    sorted_later = f"SELECT id FROM ({locking}) s ORDER BY id + 0"
    for sql in (locking, sorted_later, f"WITH w AS MATERIALIZED ({locking}) TABLE w", f"SELECT id FROM ({locking}) s UNION ALL SELECT 0",
                f"SELECT (SELECT id FROM {t} WHERE id = g FOR UPDATE) FROM generate_series(1, 4) g",
                f"SELECT unnest(ARRAY[id]) FROM ({locking}) s", f"SELECT id FROM ({locking}) s LEFT JOIN (VALUES (1)) v (id) USING (id)",
                f"SELECT id FROM generate_series(1, 1) g, LATERAL (SELECT id FROM {t} WHERE id >= g ORDER BY id FOR UPDATE) s"):
        for undone in undone_fetches:
            conn.notices.clear()
            query(conn, f"BEGIN ISOLATION LEVEL READ COMMITTED; DECLARE k CURSOR FOR {sql}; SAVEPOINT a; ROLLBACK TO a")
            assert not conn.notices and len(query(other, free_rows)) == 4, (sql, conn.notices)
            query(conn, undone)
            row, = query(conn, "FETCH k")
            is_locked, warnings = row not in query(other, free_rows), ["not locked" in text for text in conn.notices]
            query(conn, "ROLLBACK")
            assert row == (2,) and (warnings == [True] if sql == sorted_later else is_locked and not warnings), (sql, undone)
        for write in "", f"DELETE FROM {t} WHERE id = 4;":  # Nor does it return a deleted row without one warning.
            conn.notices.clear()
            rows = query(conn, f"BEGIN; {write} DECLARE k CURSOR FOR {sql}; FETCH k; DELETE FROM {t} WHERE id = 2;"
                               f"DELETE FROM {t} WHERE id = 3; FETCH k")
            query(conn, "ROLLBACK")
            warnings = ["has changed" in text for text in conn.notices]
            assert warnings == [True] if sql == sorted_later else rows != [(2,)] and not warnings, (sql, write, conn.notices)


def portal_of_a_search(c):
    """A portal has no cursor's plan, but it too locks only the rows that it has returned."""
    other, w = c.connect(), Wire(c.port)
    query(other, """CREATE TABLE tagged (id int PRIMARY KEY, tags int[]); CREATE INDEX ON tagged USING gin (tags);
        INSERT INTO tagged SELECT generate_series(1, 4), '{1}'""")
    sql = "SELECT id FROM tagged WHERE tags @> '{1}' FOR UPDATE"
    w.rows("BEGIN; SET enable_seqscan = off")
    assert "Inverted" in str(w.rows(f"EXPLAIN {sql}"))
    w.send(*w.statement(sql, portal=b"p", rows=1), (b"S", b""))
    assert [kind for kind, _ in w.until(b"Z")].count(b"D") == 1
    assert len(query(other, "SELECT id FROM tagged FOR UPDATE SKIP LOCKED")) == 3
    query(other, """CREATE TABLE ranked (kind int, n int, PRIMARY KEY (kind, n));
        INSERT INTO ranked SELECT g % 2, g FROM generate_series(1, 2000) g; ANALYZE ranked""")
    sql = "SELECT n FROM ranked WHERE kind IN (0, 1) ORDER BY n LIMIT 3 FOR UPDATE"
    w.rows("ROLLBACK; BEGIN")
    assert "Spans Merged" in str(w.rows(f"EXPLAIN {sql}"))
    w.send(*w.statement(sql, portal=b"p", rows=1), (b"S", b""))
    w.until(b"Z")
    assert w.rows("DELETE FROM ranked WHERE n = 2; FETCH p") == [("3",)]
    w.close()


def unnoticed_split(c):
    """The index and some of the rows have just been parted. Until the router knows, it asks for the rows where the index is."""
    owner, conn, other = c.connect(), c.connect(), c.connect(3)
    for i in range(20):
        query(owner, f"""CREATE TABLE fresh{i} (id int PRIMARY KEY, rank int, is_new bool) WITH (sharding = 'hash', shards = 3);
                         INSERT INTO fresh{i} SELECT i, -i, true FROM generate_series(1, 8) i;
                         CREATE INDEX ON fresh{i} (rank) WHERE is_new""")
        claimed = query(conn, f"BEGIN; SELECT id FROM fresh{i} WHERE is_new ORDER BY rank LIMIT 2 FOR UPDATE SKIP LOCKED")
        free = query(other, f"SELECT id FROM fresh{i} FOR UPDATE SKIP LOCKED")
        query(conn, "ROLLBACK")
        assert len(claimed) == 2 and len(free) == 6, (claimed, free)


def workers(c):
    """Six workers empty a queue. Each job is done once, and nobody gets an error."""
    conns = [c.connect(i % 3 + 1) for i in range(6)]
    for t, claim, level in (("plain", 6, None), ("hashed", 3, None), ("parted", 12, None), ("hashed", 9, LEVELS[0]),
                            ("plain", 11, LEVELS[1]), ("hashed", 11, LEVELS[2])):
        fill(conns[0], t, 60)

        def work(conn, t=t, claim=claim, level=level):
            mine = []
            while True:
                if level:
                    query(conn, f"BEGIN ISOLATION LEVEL {level}")
                jobs = query(conn, CLAIMS[claim].format(t=t))
                for (job,) in jobs:
                    query(conn, f"DELETE FROM {t} WHERE id = {job}")
                    mine.append(job)
                if level:
                    query(conn, "COMMIT")
                if not jobs:
                    return mine

        with ThreadPoolExecutor(len(conns)) as pool:
            done = sorted(job for jobs in pool.map(work, conns) for job in jobs)
        assert done == list(range(1, 61)), (t, claim, level, done)


def create_family(conn):
    query(conn, """DROP TABLE IF EXISTS steps, runs;
                   CREATE TABLE runs (id int PRIMARY KEY, visits int DEFAULT 0, finished int DEFAULT 0);
                   CREATE TABLE steps (id int PRIMARY KEY, run int REFERENCES runs, state text DEFAULT 'new');
                   INSERT INTO runs VALUES (1); INSERT INTO steps SELECT i, 1 FROM generate_series(1, 40) i""")


def claim_step(columns):
    return (f"SELECT s.id, {columns} FROM steps s JOIN runs r ON r.id = s.run WHERE s.state = 'new' ORDER BY s.id LIMIT 1 "
            "FOR NO KEY UPDATE OF s SKIP LOCKED")


def await_blocked(conn, waiter_pid, call):
    await_that(lambda: call.done() or query(conn, "SELECT pg_blocking_pids(%s)", (waiter_pid,)) != [([],)], "a wait", 60)
    assert not call.done(), call.result()


def joined_rows_hold_writers(c):
    """Without a chosen level, a writer of the joined row waits for the claim, and a claim for an earlier writer."""
    worker, other = c.connect(1), c.connect(2)
    create_family(worker)
    pids = [query(conn, "SELECT pg_backend_pid()")[0][0] for conn in (worker, other)]
    visit = "UPDATE runs SET visits = visits + 1 WHERE id = 1"
    with ThreadPoolExecutor(1) as pool:
        for visits, lock in enumerate(("", "FOR NO KEY UPDATE SKIP LOCKED", "FOR UPDATE NOWAIT")):
            query(worker, "BEGIN")
            [(step, seen)] = query(worker, claim_step("r.visits"))
            assert seen == visits
            query(worker, f"UPDATE steps SET state = 'done' WHERE id = {step}")
            if lock:
                query(other, "BEGIN")
                assert query(other, f"SELECT id FROM runs WHERE id = 1 {lock}") == [(1,)]
            call = pool.submit(query, other, visit + "; COMMIT" * bool(lock))
            await_blocked(worker, pids[1], call)
            query(worker, "COMMIT")
            call.result()

        query(other, f"BEGIN; {visit}")
        query(worker, "BEGIN")
        call = pool.submit(query, worker, claim_step("r.visits"))
        await_blocked(other, pids[0], call)
        query(other, "COMMIT")
        assert call.result() == [(4, 4)]
        query(worker, "UPDATE steps SET state = 'done' WHERE id = 4; COMMIT")


def workers_share_a_parent(c):
    """Workers whose jobs have one parent do not wait for each other's claims, even if each counts its job there."""
    conns = [c.connect(node) for node in (1, 2, 3)]
    create_family(conns[0])
    for _ in range(4):
        steps = [query(conn, f"BEGIN; {claim_step('r.visits AS shared')}")[0][0] for conn in conns]
        assert len(set(steps)) == len(conns)
        for conn, step in zip(conns, steps):
            query(conn, f"UPDATE steps SET state = 'counted' WHERE id = {step}")
            query(conn, "UPDATE runs SET finished = finished + 1 WHERE id = 1; COMMIT")
    assert query(conns[0], "SELECT finished FROM runs") == [(12,)]
    waits = "SELECT query FROM sherd_contention WHERE waits > 0 AND query ~ 'AS shared|SET finished'"
    assert query(conns[0], waits) == []


def parents_by_unique_key(c):
    """Every way to make a child locks the parent's row, although the foreign key names another key than the primary one."""
    holder, other = c.connect(1), c.connect(2)
    query(holder, """CREATE TABLE mother (code int UNIQUE, v int);
                     CREATE TABLE father (id int, code int UNIQUE, v int, PRIMARY KEY (id, code)) PARTITION BY LIST (code);
                     CREATE TABLE father1 PARTITION OF father FOR VALUES IN (1, 2);
                     CREATE TABLE father3 PARTITION OF father FOR VALUES IN (3);
                     INSERT INTO mother VALUES (1), (2), (3); INSERT INTO father VALUES (9, 1), (8, 2), (7, 3);
                     CREATE TABLE kid (id int PRIMARY KEY, mother int REFERENCES mother (code) DEFERRABLE,
                                       father int REFERENCES father (code) DEFERRABLE);
                     INSERT INTO kid VALUES (1), (3)""")
    ways = ("INSERT INTO kid VALUES (5, 1, 1), (6, 3, 3)",
            "UPDATE kid SET mother = id, father = id",
            "SET CONSTRAINTS ALL DEFERRED; INSERT INTO kid VALUES (5, 1, 1), (6, 3, 3); SET CONSTRAINTS ALL IMMEDIATE",
            "INSERT INTO kid VALUES (1, 2, 2), (6, 3, 3) ON CONFLICT (id) DO UPDATE SET mother = 1, father = 1",
            "MERGE INTO kid USING (VALUES (1), (6)) s (id) ON kid.id = s.id WHEN MATCHED THEN UPDATE SET mother = 1, father = 1 "
            "WHEN NOT MATCHED THEN INSERT VALUES (6, 3, 3)",
            "COPY kid FROM STDIN")
    for level in LEVELS:
        for sql in ways:
            query(holder, f"BEGIN ISOLATION LEVEL {level}")
            if sql.startswith("COPY"):
                holder.cursor().copy_expert(sql, io.StringIO("5\t1\t1\n6\t3\t3\n"))
            else:
                query(holder, sql)
            for t in "mother", "father":
                assert query(other, f"SELECT code FROM {t} FOR UPDATE SKIP LOCKED") == [(2,)], (level, sql, t)
            query(holder, "ROLLBACK")
        query(holder, f"BEGIN ISOLATION LEVEL {level}; SET LOCAL sherd.auto_retry = off; {ways[0]}")
        query(other, "UPDATE mother SET v = 1; UPDATE father SET v = 1")  # neither waits, nor fails the holder
        query(holder, "COMMIT; DELETE FROM kid WHERE id > 3")


def nullable_side(c):
    """As in PostgreSQL, the nullable side cannot be locked. Each job has its payload, so a locked one must not become NULLs."""
    holder, one, two = c.connect(), c.connect(), c.connect()
    fill(holder, "plain", 2)
    orphans = "SELECT id FROM plain j LEFT JOIN {} p ON p.job = j.id WHERE p.job IS NULL FOR UPDATE {} SKIP LOCKED"
    query(one, "SET lock_timeout = 1")
    query(holder, "BEGIN; UPDATE payload SET size = 2 WHERE job = 1")
    for named in "", "OF p", "OF j, p":
        for side in ("payload", "(SELECT * FROM payload WHERE size > 0)", "(TABLE payload LIMIT 9)",
                     "LATERAL (SELECT * FROM payload WHERE job = j.id LIMIT 1)",
                     "(TABLE payload UNION ALL TABLE payload)", "(SELECT *, generate_series(1, 1) FROM payload)",
                     "(TABLE payload FOR KEY SHARE)"):
            assert fails(one, orphans.format(side, named), psycopg2.errors.FeatureNotSupported), (side, named)
    assert query(one, orphans.format("(TABLE payload FOR UPDATE SKIP LOCKED)", "OF j")) == [(1,)]
    # These make it an inner join, which PostgreSQL accepts.
    for inner in ("WHERE p.size > 0", "JOIN plain o ON o.id = p.job", "WHERE p.size = ANY ('{1,2}')", "WHERE (p.size > 0) IS TRUE",
                  "WHERE NOT (p.size IS NULL)", "LEFT JOIN plain o ON o.id = p.job WHERE o.lane > 0", "WHERE p.size > 0 OR 1 = 0",
                  "WHERE p.size <> ALL ('{7}')", "WHERE p.size > ALL (ARRAY[0, -j.id])", "WHERE p.job IN (SELECT id FROM plain)",
                  "WHERE NOT (p.size < 0 OR p.size IS NULL)", "WHERE j.id > 0 AND EXISTS (SELECT FROM plain o WHERE o.id = p.job)"):
        sql = f"SELECT j.id FROM plain j LEFT JOIN (TABLE payload LIMIT 9) p ON p.job = j.id {inner} FOR UPDATE OF p SKIP LOCKED"
        assert query(one, sql) == [(2,)], inner
    for kept in ("p.size > 0 OR 1 = 1", "p.size <> ALL ('{}')", "p.size <> ALL (ARRAY['{}'::int[]])",
                 "p.job NOT IN (SELECT id FROM done)", "p.job > ALL (SELECT id FROM done)",
                 "EXISTS (SELECT count(*) FROM plain o WHERE o.id = p.job)", "NOT EXISTS (SELECT FROM plain o WHERE o.id = p.job)"):
        sql = f"SELECT j.id FROM plain j LEFT JOIN (TABLE payload LIMIT 9) p ON p.job = j.id WHERE {kept} FOR UPDATE OF p SKIP LOCKED"
        assert fails(one, sql, psycopg2.errors.FeatureNotSupported), kept
    beside = "WITH w AS (SELECT random() + j.id AS v) SELECT job FROM payload, w WHERE job = j.id AND (SELECT v FROM w) > 0"
    assert query(one, f"SELECT job FROM plain j, LATERAL ({beside}) p WHERE job + 0 * random() > 1 FOR UPDATE OF p") == [(2,)]
    query(holder, "ROLLBACK")

    for conn in one, two:
        query(conn, "SET sherd.auto_retry = off; RESET lock_timeout")
    five, claim = "SELECT job, size FROM payload WHERE size = 5", "FOR UPDATE SKIP LOCKED"
    missing = "SELECT id FROM plain j LEFT JOIN {} p ON size = 5 WHERE id = {{}} AND job IS NULL "
    for sql in (missing.format(f"({five} {claim})"),
                missing.format(f"LATERAL ({five} AND job <> j.id ORDER BY job {claim})"),
                missing.format("(SELECT job, size FROM plain JOIN payload ON job = id FOR SHARE OF plain SKIP LOCKED)"),
                f"WITH f AS MATERIALIZED ({five} {claim}) " + missing.format("f") + "LIMIT 1"):
        query(holder, "DELETE FROM payload")
        for job, conn in enumerate((one, two), 1):
            query(conn, "BEGIN")
            assert query(conn, sql.format(job)) == [(job,)], sql
        outcomes = [fails(conn, f"INSERT INTO payload VALUES ({job}, 5); COMMIT") for job, conn in enumerate((one, two), 1)]
        assert outcomes == [False, True], (sql, outcomes)
        query(two, "ROLLBACK")
    for job, conn in enumerate((one, two), 1):  # With a LIMIT, a skipped row is no conflict.
        query(conn, "BEGIN")
        assert query(conn, f"SELECT id FROM (SELECT) q LEFT JOIN ({FREE.format(t='plain', more='ORDER BY id')}) f ON true") == [(job,)]
    for job, conn in enumerate((one, two), 1):
        query(conn, TAKE.format(t="plain") + f"WHERE id = {job}; COMMIT")


def a_claim_runs_once(c):
    """Job 1 is released between two uses of the claim's result."""
    conn, holder, watcher = c.connect(), c.connect(), c.connect()
    fill(conn, "plain", 2)
    free = FREE.format(t="plain", more="AND id > {} ORDER BY id")
    twice = "SELECT x.id, (SELECT id FROM f WHERE x.waited = '') FROM (SELECT id, pg_advisory_xact_lock(7)::text waited FROM f OFFSET 0) x"
    outer, own, wait = "FROM (VALUES (0)) o (k)", free.format("k"), "length(pg_advisory_xact_lock(7 + {})::text)"
    again = f"SELECT min(x), max(x) FROM generate_series(1, 2) n, LATERAL (SELECT (SELECT id + {wait.format('0 * n * id')} FROM f) x) s"
    for sql in (f"WITH f AS NOT MATERIALIZED ({free.format(0)}) {twice}",
                f"SELECT z.* {outer}, LATERAL (WITH f AS ({own}) {twice}) z",
                f"SELECT z.* {outer}, LATERAL (WITH f AS ({own}) {again}) z",
                f"SELECT z.* {outer}, LATERAL (SELECT min(x), max(x) FROM (SELECT ({own}) + {wait.format('0 * n')} x "
                "FROM generate_series(1, 2) n) s) z",
                f"SELECT 2, nullif(({own}), 1 + {wait.format('k')}) {outer}"):
        query(holder, "BEGIN; SELECT pg_advisory_xact_lock(7) FROM plain WHERE id = 1 FOR UPDATE")
        with ThreadPoolExecutor(1) as pool:
            claim = pool.submit(query, conn, sql)
            try:
                await_that(lambda: query(watcher, "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"), "it waits", 20)
            finally:
                query(holder, "ROLLBACK")
            assert claim.result() == [(2, 2)], (sql, claim.result())


CASES = (passed_over, claimed, changed_rows, released, only_what_is_taken, cursor_across_rollback, portal_of_a_search, unnoticed_split,
         workers, joined_rows_hold_writers, workers_share_a_parent, parents_by_unique_key, nullable_side, a_claim_runs_once)


def main():
    with Cluster() as c:
        c.cli("shard", "balance", "off", "-p", str(c.port + 1))  # A new leader ends the transactions that do not retry.
        create(c)
        for case in CASES:
            if len(sys.argv) == 1 or case.__name__ in sys.argv:
                begin = time.monotonic()
                case(c)
                print(f"{case.__name__}: {time.monotonic() - begin:.1f} s", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

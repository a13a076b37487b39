#!/usr/bin/python3
"""Statements inside statements: a DO block runs again as a whole after a conflict, a replay keeps each statement's role and
settings, and cursors hide their transaction's later writes without being read to the end."""
import concurrent.futures
import sys

from cluster import Cluster, query
from server import await_that
from transactions.test_replay import SERIALIZATION_FAILURE, check, expect, fresh, metric

ADD_ONE = "SELECT v INTO x FROM t WHERE id = 1; UPDATE t SET v = x + 1 WHERE id = 1;"


def do(body, declare="x int;"):
    return f"DO $$ DECLARE {declare} BEGIN {body} END $$"


def beside_commit(c, conn, sql, change):
    """Runs sql, which comes to wait for the row that `change` has written, and then commits that change."""
    writer, watcher = c.connect(autocommit=False), c.connect()
    query(writer, change)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(query, conn, sql)
        await_that(lambda: result.done() or query(watcher, "SELECT 1 FROM sherd_lock_waits"), "a wait for the row")
        check(result.done(), False, "the statement ended before the commit")
        writer.commit()
        return result.result(60)


def conflict(conn, other):
    """Makes the open transaction of conn run again; what it sends stays the same."""
    query(conn, "SELECT count(*) FROM t WHERE id = 5 AND v > 0")
    query(other, "UPDATE t SET v = v + 1 WHERE id = 5")
    query(conn, "UPDATE t SET v = v + 1 WHERE id = 5")


def four_clients(c):
    """Each reads a row and then updates it; nobody hears of a conflict, and no update is lost."""
    other = fresh(c)

    def client(sql):
        conn = c.connect()
        for _ in range(20):
            query(conn, sql)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(client, [do(ADD_ONE)] * 4))
        list(pool.map(client, [f"BEGIN; {do(ADD_ONE)}; COMMIT"] * 4))
    check(query(other, "SELECT v FROM t WHERE id = 1"), [(161,)], "all updates")


def retry_undoes_the_session(c):
    conn = fresh(c)
    query(conn, "LISTEN news; SET app.log = ''")
    beside_commit(c, conn, do("""
        RAISE NOTICE 'begun';
        PERFORM set_config('app.log', current_setting('app.log') || 'x', false), pg_advisory_lock(7);
        SELECT v INTO x FROM t WHERE id = 1;
        PERFORM pg_notify('news', x::text);
        INSERT INTO t VALUES (100 + x, 0);
        UPDATE t SET v = x + 1 WHERE id = 1;"""), "UPDATE t SET v = 10 WHERE id = 1")
    check(query(conn, "SELECT id, v FROM t WHERE id = 1 OR id > 100 ORDER BY id"), [(1, 11), (110, 0)], "rows of the last try")
    check(query(conn, "SHOW app.log"), [("x",)], "the setting")
    check([n.payload for n in conn.notifies], ["10"], "notifications")
    check(conn.notices, ["NOTICE:  begun\n"], "notices")
    check(query(conn, "SELECT pg_advisory_unlock(7), pg_advisory_unlock(7)"), [(True, False)], "the lock, held once")


def retry_from_the_last_commit(c):
    """Loops, branches, handlers and variables go on from where the COMMIT left them."""
    conn = fresh(c)
    beside_commit(c, conn, do("""
        FOR r IN SELECT id FROM t WHERE id IN (3, 4) ORDER BY id LOOP
            FOREACH k IN ARRAY ARRAY[1, 2] LOOP
                BEGIN
                    RAISE 'e';
                EXCEPTION WHEN OTHERS THEN
                    IF k = 1 THEN COMMIT; END IF;
                    seen := seen || r.id || k || SQLERRM;
                END;
            END LOOP;
            SELECT v INTO x FROM t WHERE id = r.id;
            UPDATE t SET v = x * 10 WHERE id = r.id;
        END LOOP;
        PERFORM set_config('app.seen', seen, false);""", "r record; k int; x int; seen text := '';"), "UPDATE t SET v = 7 WHERE id = 4")
    check(query(conn, "SELECT v FROM t WHERE id IN (3, 4) ORDER BY id"), [(30,), (70,)], "each row once")
    check(query(conn, "SHOW app.seen"), [("31e32e41e42e",)], "the path")


def nested_procedures_go_on(c):
    """A conflict behind the COMMIT of a procedure that another one has called from within a loop over a cursor."""
    conn = fresh(c)
    query(conn, """
        CREATE OR REPLACE PROCEDURE step(k int, INOUT seen int[]) LANGUAGE plpgsql AS $$
        DECLARE x int;
        BEGIN
            INSERT INTO t VALUES (100 + k, 0); seen := seen || k; COMMIT;
            seen := seen || -k;
            IF k = 2 THEN SELECT v INTO x FROM t WHERE id = 1; RAISE NOTICE 'read %', x; UPDATE t SET v = x + 1 WHERE id = 1; END IF;
        END $$;
        CREATE OR REPLACE PROCEDURE steps(INOUT seen int[]) LANGUAGE plpgsql AS $$
        DECLARE k int;
        BEGIN FOR k IN SELECT generate_series(1, 100) LOOP CALL step(k, seen); EXIT WHEN k = 3; END LOOP; END $$""")
    rows = beside_commit(c, conn, "CALL steps('{}')", "UPDATE t SET v = 10 WHERE id = 1")
    check(rows, [([1, -1, 2, -2, 3, -3],)], "the path")
    check(query(conn, "SELECT id, v FROM t WHERE id = 1 OR id > 100 ORDER BY id"), [(1, 11), (101, 0), (102, 0), (103, 0)], "each row once")
    check(conn.notices, ["NOTICE:  read 10\n"], "only the notices of the last try")


def handlers_and_cursors_in_a_retry(c):
    """No handler sees the conflict. The try's own cursors are opened anew; an older one that it has moved forbids the retry."""
    conn = fresh(c)
    query(conn, f"""
        CREATE OR REPLACE FUNCTION bump(c refcursor, opens bool) RETURNS int LANGUAGE plpgsql AS $$
        DECLARE x int; k int;
        BEGIN
            IF opens THEN OPEN c FOR SELECT generate_series(1, 5); END IF;
            FETCH c INTO k; {ADD_ONE} RETURN k;
        EXCEPTION WHEN OTHERS OR serialization_failure THEN RETURN -1;
        END $$""")
    check(beside_commit(c, conn, "SELECT bump('c', true)", "UPDATE t SET v = 10 WHERE id = 1"), [(1,)], "the first row")
    check(query(conn, "SELECT v FROM t WHERE id = 1"), [(11,)], "the update")
    query(conn, "BEGIN; DECLARE c CURSOR FOR SELECT generate_series(1, 5); SELECT v FROM t WHERE id = 2")
    expect(SERIALIZATION_FAILURE, lambda: beside_commit(c, conn, "SELECT bump('c', false)", "UPDATE t SET v = 20 WHERE id = 1"))
    query(conn, "ROLLBACK")


def endless_code_ends(c):
    """Others are served beside an endless loop. A cancel ends it, which no handler catches."""
    conn, other = fresh(c), c.connect()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        result = pool.submit(query, conn, do("PERFORM pg_advisory_xact_lock(9); LOOP BEGIN LOOP x := 1; END LOOP;"
                                             "EXCEPTION WHEN OTHERS OR query_canceled THEN NULL; END; END LOOP;"))
        await_that(lambda: query(other, "SELECT NOT pg_try_advisory_xact_lock(9)")[0][0], "the loop to begin")
        conn.cancel()
        expect("57014", lambda: result.result(60))


def changes_in_place(c):
    """Each loop would copy some 100 GB if an assignment copied its variable."""
    conn = fresh(c)
    query(conn, "SET statement_timeout = '60s'")
    query(conn, do("""
        r.a := '{}'; FOR i IN 1..100000 LOOP a[i] := w; s := s || w || i; r.a := r.a || a[i]; END LOOP;
        ASSERT cardinality(r.a) = 100000 AND r.a[77777] = w AND length(s) = 2488895;""",
                   "a text[]; s text := ''; w text := repeat('x', 20); r record := (SELECT q FROM (SELECT NULL::text[] AS a) q);"))


def unrepeatable(c):
    conn = fresh(c)
    block = do("EXECUTE 'PREPARE p AS SELECT 1';" + ADD_ONE)
    expect(SERIALIZATION_FAILURE, lambda: beside_commit(c, conn, block, "UPDATE t SET v = 10 WHERE id = 1"))


def block_is_one_step(c):
    """More exception blocks than a replay keeps steps, values that the client has not seen, and a later savepoint."""
    other = fresh(c)
    conn = c.connect(autocommit=False)
    query(conn, do("FOR i IN 1..10001 LOOP BEGIN NULL; EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP;"
                   "SELECT v INTO x FROM t WHERE id = 5; INSERT INTO t VALUES (100, x + random() / 10);"
                   "IF x = 5 THEN BEGIN NULL; EXCEPTION WHEN OTHERS THEN NULL; END; END IF;"))
    query(conn, "SAVEPOINT a; INSERT INTO t VALUES (101, 0)")
    conflict(conn, other)
    query(conn, "ROLLBACK TO a")
    conn.commit()
    check(query(other, "SELECT id, v FROM t WHERE id = 5 OR id >= 100 ORDER BY id"), [(5, 6), (100, 6)], "rows of the replay")


def effects_must_repeat(c):
    """What a block has done to the session stands, so a replay that would do something else is refused."""
    for effect in ("set_config('app.v', v::text, true)", "pg_notify('news', '')", "pg_advisory_lock(8)"):
        other = fresh(c)
        conn = c.connect(autocommit=False)
        query(conn, do(f"PERFORM {effect} FROM t WHERE id = 5 AND v = 5;"))
        expect(SERIALIZATION_FAILURE, lambda: conflict(conn, other))
        conn.close()


def steps_keep_role_and_settings(c):
    other = fresh(c)
    query(other, """CREATE ROLE tenant; CREATE SCHEMA a; CREATE SCHEMA b; GRANT USAGE ON SCHEMA a, b TO tenant;
        CREATE TABLE a.log (n int, line text); CREATE TABLE b.log (n int, line text); GRANT ALL ON t, a.log, b.log TO tenant;
        ALTER TABLE a.log ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON a.log USING (n = current_setting('app.n')::int)""")
    conn = c.connect(autocommit=False)
    line = "concat_ws(' ', current_user, current_setting('app.n', true) IS NULL, timestamptz '2000-01-01 00:00Z')"
    replays = metric(c, "sherd_txn_replays_total")
    query(conn, "SET LOCAL search_path = a, public; SET LOCAL timezone = 'UTC'")
    query(conn, f"INSERT INTO log SELECT 0, {line}")
    query(conn, "SET LOCAL ROLE tenant; SELECT set_config('app.n', '1', true)")
    query(conn, do(f"INSERT INTO log SELECT 1, {line};"))
    check(query(conn, "SELECT n FROM log"), [(1,)], "rows of the tenant")
    query(conn, "SAVEPOINT s; SET LOCAL app.n = 0")
    check(query(conn, "SELECT n FROM log"), [(0,)], "rows of another tenant")
    query(conn, "ROLLBACK TO s; RESET ROLE; SET LOCAL search_path = b, public; SET LOCAL timezone = 'Asia/Tokyo'")
    conflict(conn, other)
    query(conn, do(f"INSERT INTO log SELECT current_setting('app.n')::int + 1, {line};"))
    conn.commit()
    check(metric(c, "sherd_txn_replays_total") - replays, 1.0, "replays")
    check(query(other, "TABLE a.log ORDER BY n") + query(other, "TABLE b.log"),
          [(0, "sherd t 2000-01-01 00:00:00+00"), (1, "tenant f 2000-01-01 00:00:00+00"), (2, "sherd f 2000-01-01 09:00:00+09")], "lines")


def cursors_read_in_a_view(c):
    """The last row would fail if a write made the cursor read on. The writes are large enough to be stored as pieces."""
    other = fresh(c, 5000)
    query(other, "ALTER TABLE t ADD pad text; CREATE INDEX ON t (v); ANALYZE t")
    conn = c.connect(autocommit=False)
    for level, order in (("SERIALIZABLE", "id"), ("READ COMMITTED", "v")):
        query(conn, f"SET TRANSACTION ISOLATION LEVEL {level}")
        query(conn, f"SET LOCAL enable_seqscan = {order == 'id'}")  # A plan with a sort would read the last row.
        query(conn, "UPDATE t SET pad = 'before' WHERE id % 2 = 0")
        query(conn, f"DECLARE c NO SCROLL CURSOR FOR SELECT id, pad, 0 / (5000 - id) FROM t WHERE v > 0 ORDER BY {order}")
        rows = query(conn, "FETCH 10 FROM c")
        query(conn, "UPDATE t SET pad = repeat('x', 500), v = v + 7 WHERE id % 3 = 0")
        query(conn, "DELETE FROM t WHERE id % 5 = 0; INSERT INTO t VALUES (0, 2000)")
        rows += query(conn, "FETCH 2990 FROM c")
        check(rows, [(i, None if i % 2 else "before", 0) for i in range(1, 3001)], f"rows at {level}")
        conn.rollback()
    # As in PostgreSQL, a locking cursor leaves out rows that were written after DECLARE, so it meets no moved row twice.
    query(conn, "DECLARE c CURSOR FOR SELECT id FROM t WHERE id < 4 OR id > 9000 FOR UPDATE")
    query(conn, "UPDATE t SET v = 0 WHERE id = 2; UPDATE t SET id = 9001 WHERE id = 3")
    check(query(conn, "FETCH ALL FROM c"), [(1,)], "locked rows")
    conn.rollback()


def main():
    with Cluster(1) as c:
        for test in (four_clients, retry_undoes_the_session, retry_from_the_last_commit, nested_procedures_go_on,
                     handlers_and_cursors_in_a_retry, endless_code_ends, changes_in_place, unrepeatable, block_is_one_step,
                     effects_must_repeat, steps_keep_role_and_settings, cursors_read_in_a_view):
            test(c)
            print(f"{test.__name__}: ok", flush=True)


if __name__ == "__main__":
    sys.exit(main())

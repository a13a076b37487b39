#!/usr/bin/python3
"""What a transaction block reserves at the default level, how long others wait for it, and what is learned (docs/using/transactions.md).

    test_reservations.py [CASE...]
"""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import Cluster, query
from server import expect, run_cases
from stopwatch import Stopwatch

POOL = ThreadPoolExecutor(4)
PATIENCE_S = 2
READ_ONLY_RUNS = 10


def create(conn, table):
    query(conn, f"CREATE TABLE {table} (id int PRIMARY KEY, n int); INSERT INTO {table} VALUES (1, 0), (2, 0), (3, 0)")


def run(conn, *statements):
    """The statements as a transaction block."""
    for sql in ("BEGIN", *statements, "COMMIT"):
        query(conn, sql)


def waits(c, holder, reads, waiter, *statements):
    """Whether the statements have to wait while the holder's block has run `reads`."""
    control, pid = c.connect(3), waiter.get_backend_pid()
    blockers = query(holder, "SELECT pg_backend_pid()")[0]
    for sql in ("BEGIN", *reads):
        query(holder, sql)
    done = POOL.submit(lambda: [query(waiter, sql) for sql in statements])
    has_waited = False
    while not done.done() and not has_waited:
        query(holder, "SELECT")  # The client is not silent, so the reservations do not expire.
        has_waited = query(control, "SELECT pg_isolation_test_session_is_blocked(%s, %s)", (pid, list(blockers)))[0][0]
    query(holder, "COMMIT")
    done.result()
    return has_waited


def pauses_at_gates(c):
    """A slow client speaks just after the gates of its new statements have expired. Its rows are waited for all the same.
    This case comes first, because others make a node impatient for a minute."""
    one, two = c.connect(3), c.connect(2)
    create(one, "paused")
    read, write = "SELECT n FROM paused WHERE id = 1", "UPDATE paused SET n = n + 1 WHERE id = 1"
    run(one, read, write)
    for number in range(3):
        query(one, "BEGIN")
        query(one, f"SELECT n AS first{number} FROM paused WHERE id = 2")
        run(two, f"SELECT n AS second{number} FROM paused WHERE id = 3")
        query(one, "COMMIT")
    query(one, "BEGIN")
    query(one, read)
    other = POOL.submit(query, two, write)
    time.sleep(PATIENCE_S / 8)
    query(one, write)
    query(one, "COMMIT")
    other.result()
    expect(query(one, read) == [(3,)], "an update was lost")


def first_transaction(c):
    one, two = c.connect(1), c.connect(2)
    create(one, "fresh")
    for read, write in (("id = 1", "UPDATE fresh SET n = 1 WHERE id = 1"), ("id IN (7, 8)", "INSERT INTO fresh VALUES (8, 0)"),
                        ("id > 100", "INSERT INTO fresh VALUES (200, 0)"), ("n = 5", "DELETE FROM fresh WHERE id = 3")):
        expect(waits(c, one, [f"SELECT * FROM fresh WHERE {read}"], two, write), f"{write} has not waited")
    for number, other in enumerate(("UPDATE fresh SET n = 2 WHERE id = 2", "SELECT * FROM fresh", "SELECT FROM fresh FOR UPDATE NOWAIT",
                                    "BEGIN READ ONLY; SELECT n FROM fresh; COMMIT",
                                    "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT n FROM fresh; COMMIT")):
        expect(not waits(c, one, [f"SELECT n AS c{number} FROM fresh WHERE id = 1"], two, other), f"{other} has waited")
    for setting in ("sherd.reserve_reads = off", "sherd.disable = reserve_reads", "default_transaction_isolation = serializable"):
        query(one, f"RESET ALL; SET {setting}")
        expect(not waits(c, one, ["SELECT id FROM fresh WHERE id = 1"], two, "UPDATE fresh SET n = 3"), f"a wait with {setting}")


def stored_queries(c):
    one, two = c.connect(1), c.connect(2)
    create(one, "source")
    query(one, "CREATE MATERIALIZED VIEW summary AS TABLE source; CREATE UNIQUE INDEX ON summary (id)")
    for store in ("CREATE TEMP TABLE staged ON COMMIT DROP AS TABLE source", "CREATE TABLE copied AS TABLE source",
                  "SELECT * INTO selected FROM source", "REFRESH MATERIALIZED VIEW summary",
                  "REFRESH MATERIALIZED VIEW CONCURRENTLY summary"):
        expect(waits(c, one, [store], two, "UPDATE source SET n = n + 1 WHERE id = 1"), f"no write has waited for {store}")
    expect(query(one, "SELECT copied.n, selected.n, summary.n FROM copied JOIN selected USING (id) JOIN summary USING (id) WHERE id = 1")
           == [(1, 2, 4)], "the stored rows are not those before each write")


def change_after_a_read(c):
    """The schema change waits for the writer, which therefore passes the reservation."""
    one, two = c.connect(1), c.connect(2)
    create(one, "altered")
    read, write, change = "SELECT sum(n) FROM altered", "UPDATE altered SET n = n + 1", "ALTER TABLE altered ADD c int"
    query(one, f"BEGIN ISOLATION LEVEL SERIALIZABLE; {read}")
    query(two, write)
    try:
        query(one, change)
        expect(False, "a change has succeeded in a transaction that cannot commit")
    except psycopg2.errors.SerializationFailure as e:
        expect('"altered"' in e.diag.message_detail and "LOCK TABLE" in e.diag.message_hint, e)
    query(one, "ROLLBACK")
    expect(waits(c, one, ["LOCK TABLE altered", read, change, "UPDATE altered SET c = n"], two, write), "the write has not waited")


def readers_stop_reserving(c):
    one, two = c.connect(1), c.connect(1)
    create(one, "shown")
    for length in range(1, READ_ONLY_RUNS + 1):
        run(one, f"SELECT n FROM shown WHERE id IN ({', '.join(map(str, range(1, length + 1)))})")
    read = f"SELECT n FROM shown WHERE id IN ({', '.join(map(str, range(50)))})"
    expect(not waits(c, one, [read], two, "UPDATE shown SET n = 1"), "a write waits for a reader")
    expect(not waits(c, one, [read], two, "BEGIN", read, "COMMIT"), "readers wait for each other")
    run(one, read, "UPDATE shown SET n = 2 WHERE id = 1")
    expect(waits(c, one, [read], two, "UPDATE shown SET n = 3"), "one write has not made the statement reserve again")


def other_tables_are_shared(c):
    one, two = c.connect(1), c.connect(1)
    create(one, "rate")
    create(one, "price")
    read = "SELECT n FROM rate WHERE id = 1"
    for conn in (one, two) * 8:
        run(conn, read, "UPDATE price SET n = 1 WHERE id = 1")
    expect(not waits(c, one, [read], two, "BEGIN", read, "COMMIT"), "two readers of a row that neither writes wait for each other")
    expect(waits(c, one, [read], two, "UPDATE rate SET n = 1"), "a write has not waited")


def shared_and_kept(c):
    """A statement that is not known would make a writer wait. Each try would teach the node, so there is only one."""
    one = c.connect(1)
    create(one, "listed")
    read = "SELECT n FROM listed WHERE id = 1"
    for _ in range(READ_ONLY_RUNS):
        run(one, read)
    for _ in range(20):  # The lesson is stored 50 ms after it was learned, and the node hears of these changes after it.
        query(one, "COMMENT ON TABLE listed IS 'later'; SELECT pg_sleep(0.05)")
    expect(not waits(c, c.connect(2), [read], one, "UPDATE listed SET n = 1"), "another node has not learned")
    c.kill(2)
    c.start(2)
    expect(not waits(c, c.connect_retry(2), [read], one, "UPDATE listed SET n = 2"), "a restarted node has forgotten")


def snapshots_that_stay(c):
    """Reserving moves the snapshot to the present, but not that of an open cursor or one that was exported."""
    one, two = c.connect(1), c.connect(2)
    create(one, "moving")
    for number, (keep, wanted) in enumerate((("SELECT", 1), ("DECLARE c CURSOR FOR SELECT n FROM moving WHERE id = 1", 0),
                                             ("SELECT pg_export_snapshot()", 0))):
        query(one, "UPDATE moving SET n = 0")
        query(one, f"BEGIN; SELECT n FROM moving WHERE id = 3; {keep}")
        query(two, "UPDATE moving SET n = 1 WHERE id = 1")
        expect(query(one, f"SELECT n AS c{number} FROM moving WHERE id = 1") == [(wanted,)], keep)
        expect("CURSOR" not in keep or query(one, "FETCH c") == [(0,)], "the cursor has seen a later commit")
        query(one, "COMMIT")


def slow_transactions(c):
    """One that is busy is waited for, and so is one whose client is known to pause."""
    one, two = c.connect(1), c.connect(2)
    create(one, "slow")
    read, write = "SELECT n FROM slow WHERE id = 1", "UPDATE slow SET n = n + 1 WHERE id = 1"

    def contend(pause):
        query(one, "BEGIN")
        query(one, read)
        other = POOL.submit(query, two, write)
        pause()
        query(one, write)
        query(one, "COMMIT")
        other.result()

    run(one, read, write)
    contend(lambda: query(one, "SELECT pg_sleep(%s)", (PATIENCE_S + 0.5,)))
    query(one, f"BEGIN; {read}")
    time.sleep(PATIENCE_S)
    query(one, f"{write}; COMMIT")
    contend(lambda: time.sleep(PATIENCE_S + 0.5))
    expect(query(one, read) == [(6,)], "an update was lost")


def timeouts(c):
    one, two = c.connect(3), c.connect(2)
    create(one, "hurried")
    run(one, "SELECT n FROM hurried WHERE id = 1", "UPDATE hurried SET n = 1 WHERE id = 1")
    for setting in ("lock_timeout = 50", "statement_timeout = 1900"):
        query(two, f"RESET ALL; SET {setting}")
        query(one, "BEGIN; SELECT n FROM hurried WHERE id = 1")
        run(two, "SELECT n FROM hurried WHERE id = 1")
        query(two, "UPDATE hurried SET n = 2 WHERE id = 1")
        query(one, "COMMIT")


def one_thread(c):
    """Each of these writes would wait for 2 s if nothing were learned from the first."""
    reader, writer = c.connect(2), c.connect(3)
    create(reader, "fixture")
    clock, begin = Stopwatch(), time.monotonic()
    for number in range(15):
        query(reader, "BEGIN")
        before = query(reader, f"SELECT n AS c{number} FROM fixture WHERE id = 1")
        run(writer, f"UPDATE fixture SET n = n + 1 WHERE id = 1 RETURNING n AS c{number}")
        expect(query(reader, "SELECT n FROM fixture WHERE id = 1") == before, "the snapshot has moved")
        query(reader, "COMMIT")
    seconds = clock.between(begin, time.monotonic())
    clock.stop()
    expect(seconds < 6 * PATIENCE_S, f"15 tests took {seconds:.1f} s")


def listed_with_remedies(c):
    one, two = c.connect(1), c.connect(2)
    create(one, "disputed")
    query(one, "CREATE ROLE onlooker; SELECT pg_stat_statements_reset()")

    def lose(begin, read):
        query(one, begin)
        query(one, read)
        query(two, "UPDATE disputed SET n = n + 1")
        try:
            query(one, "UPDATE disputed SET n = 7 WHERE id = 1")
            raise AssertionError("no failure")
        except psycopg2.errors.SerializationFailure:
            query(one, "ROLLBACK")

    for keys in ("1", "1, 2"):
        read = f"SELECT id FROM disputed WHERE id IN ({keys})"
        expect(waits(c, one, [read, "UPDATE disputed SET n = 0 WHERE id = 3"], two, "BEGIN", read, "COMMIT"), "no wait")
    lose("BEGIN", "SELECT n FROM disputed WHERE id = 1")
    lose("BEGIN ISOLATION LEVEL SERIALIZABLE", "SELECT n FROM disputed WHERE id = 1")
    found = {sql.split(" WHERE")[0]: rest for sql, *rest in query(two, "SELECT query, waits, failures, remedy FROM sherd_contention")}
    expect(found["SELECT id FROM disputed"][:2] == [2, 0], found)
    expect(found["SELECT n FROM disputed"][1] == 1 and "paused" in found["SELECT n FROM disputed"][2], found)
    expect(found["UPDATE disputed SET n = $1"][1] == 1 and "Retry" in found["UPDATE disputed SET n = $1"][2], found)
    hidden = query(two, "SET ROLE onlooker; SELECT DISTINCT queryid, query FROM sherd_contention")
    expect(hidden == [(None, "<insufficient privilege>")], hidden)


CASES = (pauses_at_gates, first_transaction, stored_queries, change_after_a_read, readers_stop_reserving, other_tables_are_shared,
         snapshots_that_stay, slow_transactions, timeouts, one_thread, listed_with_remedies, shared_and_kept)

if __name__ == "__main__":
    with Cluster() as cluster:
        cluster.cli("shard", "balance", "off", "-p", str(cluster.port + 1))  # A new leader knows no reservations.
        query(cluster.connect(), "CREATE EXTENSION pg_stat_statements")
        chosen = [case for case in CASES if case.__name__ in sys.argv] or CASES
        code = run_cases([(case.__name__, lambda case=case: case(cluster)) for case in chosen])
    sys.exit(code)

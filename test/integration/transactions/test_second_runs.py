#!/usr/bin/python3
"""A retry or a replay changes nothing of what a transaction does or tells.

Each case runs once on PostgreSQL, and on sherd with a real conflict, with sherd.force_replay and with sherd.force_retry. Rows, tags,
errors and notices must be the same each time. The conflict happens where a case calls clash()."""
import concurrent.futures
import sys
import urllib.request

import psycopg2

from cluster import Cluster, query
from postgres import Postgres, expect_as_postgres

GATE = 424242
SETUP = f"""
    CREATE TABLE counter (n int); INSERT INTO counter VALUES (0);
    CREATE TABLE account (id int PRIMARY KEY, balance int);
    CREATE TABLE log (a text, b text);
    CREATE TABLE checked (id int);
    CREATE SEQUENCE ids;
    CREATE FUNCTION clash() RETURNS void LANGUAGE plpgsql AS $$BEGIN
        PERFORM n FROM counter; PERFORM pg_advisory_xact_lock_shared({GATE}); UPDATE counter SET n = n + 1; END$$;
    CREATE FUNCTION say(what text) RETURNS text STABLE LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE '%', what; RETURN what; END$$;
    CREATE FUNCTION set_within() RETURNS text LANGUAGE sql SET app.x = 0 AS $$SELECT set_config('app.x', '2', false)$$;
    CREATE FUNCTION number_row() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
        INSERT INTO log VALUES (NEW.id, say(nextval('ids')::text)); RETURN NULL; END$$;
    CREATE CONSTRAINT TRIGGER numbered AFTER INSERT ON checked INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION number_row()"""
RESET = """DELETE FROM log; DELETE FROM account; INSERT INTO account SELECT i, 0 FROM generate_series(1, 4) i;
    UPDATE counter SET n = 0; SELECT setval('ids', 1, false)"""
ENDING = ["SELECT * FROM log ORDER BY a, b", "SELECT * FROM account ORDER BY id"]


def block(*statements):
    """A transaction that is replayed after these statements."""
    return ["BEGIN", "SELECT count(*) FROM counter WHERE n >= 0", *statements, "SELECT clash()"]


def do(body):
    """A statement that is retried after this code."""
    return f"DO $$BEGIN {body}; PERFORM clash(); END$$"


def is_free(key):
    return f"other: SELECT pg_try_advisory_xact_lock({key})"


def credit(amount):
    return f"UPDATE account SET balance = balance + {amount} WHERE CURRENT OF c"


CASES = {
    "current of": [*block("DECLARE c CURSOR FOR SELECT 1 FROM account ORDER BY id FOR UPDATE", "FETCH c", credit(1), "MOVE 2 c", credit(2)),
                   credit(4), "FETCH c", credit(8), "COMMIT"],
    "cursors of one name": [*block("DECLARE c CURSOR FOR SELECT id FROM account ORDER BY id FOR UPDATE", "FETCH c", credit(1), "CLOSE c",
                                   "DO $$DECLARE c CURSOR FOR SELECT 1; BEGIN OPEN c; CLOSE c; END$$", "SAVEPOINT a",
                                   "DECLARE c CURSOR FOR SELECT 5", "FETCH ALL c", "ROLLBACK TO a",
                                   "DECLARE c CURSOR FOR SELECT id FROM account ORDER BY id DESC FOR UPDATE", "FETCH c",
                                   f"DO $$BEGIN EXECUTE '{credit(2)}'; END$$"), "FETCH c", credit(4), "COMMIT"],
    "a cursor fails": [*block("DECLARE c CURSOR FOR SELECT 1 / (id - 1) FROM account", "SAVEPOINT a", "FETCH ALL c", "ROLLBACK TO a"),
                       "COMMIT"],
    "names of cursors": [do("DECLARE c refcursor; BEGIN OPEN c FOR SELECT 1; CLOSE c; OPEN c FOR SELECT 2; "
                            "INSERT INTO log SELECT count(*) FROM pg_cursors WHERE name <> ''; END")],
    "currval in a replay": ["SELECT nextval('ids')", *block("INSERT INTO log VALUES (currval('ids'), lastval())", "SELECT nextval('ids')"),
                            "SELECT currval('ids')", "COMMIT"],
    "currval in a retry": ["SELECT nextval('ids')", do("INSERT INTO log VALUES (currval('ids'), lastval()); PERFORM nextval('ids')")],
    "currval is not yet defined": [do("BEGIN PERFORM lastval(); EXCEPTION WHEN others THEN INSERT INTO log VALUES (SQLSTATE); END; "
                                      "PERFORM nextval('ids')")],
    "sequences between steps": ["PREPARE p (int) AS INSERT INTO log VALUES ($1)",
                                *block("EXECUTE p(nextval('ids'))", "INSERT INTO log VALUES ('then', currval('ids'))",
                                       "EXECUTE p(lastval())", "DISCARD SEQUENCES"), "COMMIT", "SELECT lastval()"],
    "setval in a block": ["BEGIN", do("PERFORM setval('ids', 50); INSERT INTO log VALUES (nextval('ids'))"), "COMMIT",
                          "SELECT nextval('ids')"],
    "deferred triggers": [*block("INSERT INTO checked VALUES (1)", "SET CONSTRAINTS ALL IMMEDIATE", "SELECT currval('ids')"), "COMMIT"],
    "random": ["SELECT setseed(0.5)", "INSERT INTO log SELECT random(), random()", "SELECT setseed(0.5)",
               *block("INSERT INTO log SELECT a, random() FROM (SELECT random() AS a) x"), "COMMIT", "SELECT count(DISTINCT a) FROM log",
               "DELETE FROM log"],
    "a new setting in a retry": [do("INSERT INTO log VALUES (current_setting('app.x', true)); SET app.x = 1")],
    "a new setting in a replay": [*block("INSERT INTO log VALUES (current_setting('app.x', true))", "RESET ALL",
                                         "INSERT INTO log VALUES (current_setting('app.x', true))", "SET LOCAL app.x = 1"), "COMMIT"],
    "a setting outlasts a call": [*block("SET app.x = 1", "INSERT INTO log SELECT set_within(), current_setting('app.x')"), "COMMIT"],
    "read only later": [*block("DO $$BEGIN INSERT INTO log VALUES (current_setting('transaction_read_only')); END$$"),
                        "SET TRANSACTION READ ONLY", "SELECT 1", "COMMIT"],
    "transaction id": [*block("SELECT txid_current_if_assigned()", "INSERT INTO log VALUES ('id', txid_current() > 0)"), "COMMIT"],
    "current query": [*block("INSERT INTO log VALUES (current_query())"), "COMMIT"],
    "now in one message": ["SELECT now() FROM counter WHERE n >= 0; SELECT clash(); SELECT 1"],
    "now in a retry": ["SELECT clash(), now() = 'now', now() <= statement_timestamp()"],
    "an unlock": ["SELECT pg_advisory_lock(1), pg_advisory_lock(1)", do("PERFORM pg_advisory_unlock(1)"), is_free(1)],
    "the last unlock": ["SELECT pg_advisory_lock(1)", do("IF pg_advisory_unlock(1) THEN INSERT INTO log VALUES ('had'); END IF"),
                        is_free(1)],
    "lock and unlock": [do("PERFORM pg_advisory_lock(1), pg_advisory_lock(2); PERFORM pg_advisory_unlock(1)"), is_free(1), is_free(2),
                        "SELECT pg_advisory_unlock(2)", is_free(2)],
    "a lock that was rolled back": [*block("SELECT pg_advisory_xact_lock(1)", "SAVEPOINT a", "SELECT pg_advisory_xact_lock(2)",
                                           "SELECT pg_advisory_xact_lock(3)", "ROLLBACK TO a", "other: SELECT pg_advisory_lock(3)"),
                                    is_free(1), is_free(2), "SELECT pg_advisory_xact_lock(4)", "ROLLBACK TO a", is_free(4), "COMMIT"],
    "notices": [*block("SELECT say('a'), say('b')", "DECLARE c CURSOR FOR SELECT say('c')", "FETCH c"), "COMMIT", do("PERFORM say('d')")],
    "a procedure": ["SELECT nextval('ids')", "DO $$BEGIN PERFORM nextval('ids'), pg_advisory_lock(1), pg_advisory_lock(1); COMMIT; "
                    "INSERT INTO log VALUES (lastval(), pg_advisory_unlock(1)); PERFORM nextval('ids'); PERFORM clash(); END$$",
                    is_free(1)],
}

# After a real conflict no second run of these is the same, so the client has to get 40001.
MANY_NOTICES = "PERFORM say(repeat('.', 40000)) FROM generate_series(1, 220); RAISE NOTICE 'sent'"  # above 8 MB
REFUSED = {
    "another notice": block("DO $$BEGIN RAISE NOTICE '%', (SELECT n FROM counter); END$$"),
    "another detail": block("DO $$BEGIN RAISE NOTICE 'n' USING DETAIL = (SELECT n FROM counter); END$$"),
    "a notice less": block("DO $$BEGIN PERFORM say('zero') FROM counter WHERE n = 0; END$$"),
    "another notice that was sent early": [do(f"PERFORM say(n::text) FROM counter; {MANY_NOTICES}")],
    "fewer notices than were sent early": [do(f"IF (SELECT n FROM counter) = 0 THEN {MANY_NOTICES}; END IF")],
    "a notification is undone": block("DO $$BEGIN NOTIFY x; PERFORM 1 / (n - 1) FROM counter; EXCEPTION WHEN others THEN END$$"),
    "work under a released lock": ["SELECT pg_advisory_lock(1)", do("PERFORM * FROM account; PERFORM pg_advisory_unlock(1)")],
    "a sequence is set back": [do("INSERT INTO log VALUES (nextval('ids')); PERFORM setval('ids', 1, false)")],
    "a sequence is set twice": [do("INSERT INTO log VALUES (nextval('ids')); PERFORM setval('ids', 100)")],
    "another prepared statement": ["PREPARE p AS INSERT INTO log VALUES (1)",
                                   *block("DO $$BEGIN EXECUTE 'EXECUTE p'; END$$", "DEALLOCATE p",
                                          "PREPARE p AS INSERT INTO log VALUES (2)")],
}


def connect(port, options=""):
    conn = psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="sherd", options=f"-c lock_timeout=30s {options}")
    conn.autocommit = True
    return conn


def answer(conn, sql):
    notices = conn.notices = []
    with conn.cursor() as cursor:
        try:
            cursor.execute(sql)
        except psycopg2.Error as error:
            return error.pgcode
        return cursor.statusmessage, cursor.fetchall() if cursor.description else None, [text.splitlines()[0] for text in notices]


def await_waiter(watcher, conn, running):
    """Returns when the session waits for a lock, or its statement has ended."""
    while not running.done() and not query(watcher, f"SELECT 1 FROM pg_locks WHERE pid = {conn.info.backend_pid} AND NOT granted"):
        concurrent.futures.wait([running], 0.005)


def answer_after_conflict(conn, other, sql):
    """While clash() waits at the gate, the other session changes the counter that it has read."""
    query(other, f"SELECT pg_advisory_lock({GATE})")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(answer, conn, sql)
        await_waiter(other, conn, running)
        query(other, "UPDATE counter SET n = n + 1")
        query(other, f"SELECT pg_advisory_unlock({GATE})")
        return running.result()


def run(port, statements, options="", with_conflict=False):
    conn, other = connect(port, options), connect(port)
    query(other, RESET)
    if with_conflict:
        query(conn, "SET sherd.reserve_reads = off")  # The other session would wait instead of causing the conflict.
    answers = []
    for sql in statements:
        if sql.startswith("other:"):
            answers.append(answer(other, sql.removeprefix("other:")))
        else:
            answers.append(answer_after_conflict(conn, other, sql) if with_conflict and "clash()" in sql else answer(conn, sql))
    for session in (conn, other):
        query(session, "ROLLBACK; SELECT pg_advisory_unlock_all()")
        session.close()
    return answers


def count_second_runs(port, names=("sherd_txn_retries_total", "sherd_txn_replays_total")):
    with urllib.request.urlopen(f"http://127.0.0.1:{port + 3}/metrics", timeout=10) as reply:
        return sum(float(line.split()[-1]) for line in reply.read().decode().splitlines() if line.startswith(names))


def compare(port, name, statements, wanted, options="", with_conflict=False):
    """Returns how many second runs there were."""
    before = count_second_runs(port)
    for sql, ours, theirs in zip(statements, run(port, statements, options, with_conflict), wanted):
        expect_as_postgres(ours, theirs, f"{name}, {options or 'a real conflict'}: {sql}")
    return count_second_runs(port) - before


def check_case(port, postgres_port, name, seeds):
    statements = CASES[name] + ENDING if name in CASES else [*REFUSED[name], "COMMIT", *ENDING]
    wanted = run(postgres_port, statements)
    if name in CASES:
        assert compare(port, name, statements, wanted, with_conflict=True) > 0, f"{name}: there was no conflict"
    else:
        refusal = run(port, REFUSED[name], with_conflict=True)[-1]
        assert refusal == "40001", f"{name}: {str(refusal)[:200]}"
    replays = compare(port, name, statements, wanted, "-c sherd.force_replay=on")
    assert replays > 0 or "BEGIN" not in statements or "setval" in name, f"{name}: no replay was forced"
    for seed in range(seeds):
        retries = compare(port, name, statements, wanted, f"-c sherd.force_retry=on -c sherd.force_seed={seed}")
        assert retries >= len(ENDING), f"{name}: no retry was forced"


def check_conflict_in_replay(port):
    """A replay waits for a lock halfway through a cursor's rows and then meets a conflict. The next replay starts from scratch."""
    conn, other, third = connect(port), connect(port), connect(port)
    query(other, RESET)
    for sql in ("BEGIN ISOLATION LEVEL REPEATABLE READ", "DECLARE c CURSOR FOR SELECT id FROM account ORDER BY id FOR UPDATE",
                "FETCH c", credit(1), "SAVEPOINT s", "SELECT FROM account WHERE id = 4 FOR UPDATE", "ROLLBACK TO s", "FETCH 2 c"):
        query(conn, sql)
    query(other, "UPDATE counter SET n = n + 1")
    query(other, "BEGIN ISOLATION LEVEL READ COMMITTED")
    query(other, "UPDATE account SET balance = balance + 10 WHERE id = 4")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        replaying = pool.submit(answer, conn, "UPDATE counter SET n = n + 1")
        await_waiter(third, conn, replaying)
        query(other, "COMMIT")
        assert replaying.result()[0] == "UPDATE 1", replaying.result()
    query(conn, credit(2))
    assert query(conn, "FETCH c") == [(4,)]
    query(conn, "COMMIT")
    assert query(conn, "SELECT balance FROM account ORDER BY id") == [(1,), (0,), (2,), (10,)]


def main():
    seeds = 20 if "--long" in sys.argv else 2
    names = [name for name in sys.argv[1:] if name != "--long"] or [*CASES, *REFUSED]
    failures = 0
    with Cluster(nodes=1) as cluster, Postgres() as postgres:
        for port in (cluster.sql_port(1), postgres.port):
            query(connect(port), SETUP)
        for name in names:
            try:
                check_case(cluster.sql_port(1), postgres.port, name, seeds)
            except AssertionError as failure:
                print(failure, flush=True)
                failures += 1
        check_conflict_in_replay(cluster.sql_port(1))
    print(f"{len(names)} cases, {failures} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())

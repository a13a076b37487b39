#!/usr/bin/python3
"""Sessions on different loops of one node do everything that involves two sessions: test_loop_sessions.py [CASE...]"""
import glob
import os
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor, as_completed

import psycopg2

from cluster import BIN, query
from server import Failed, Server, await_that, expect, expect_text, run_cases

LOOPS = 4
PATIENCE = 120
POOL = ThreadPoolExecutor(16)


class Node(Server):
    """With in_turn, each new session goes to the next loop. Otherwise they are placed as in production."""

    def __init__(self, in_turn=True):
        super().__init__(values={"node.loops": LOOPS, "audit.statements": "[write]",
                                 "cluster.follow_after": "0s"})
        self.values["backup.directories"] = f"[{self.dir}]"
        self.environment["SHERD_LOOPS_SPREAD"] = str(int(in_turn))
        self.sessions = []

    def login(self, user="sherd", database="sherd", **options):
        db = psycopg2.connect(host=options.pop("host", "127.0.0.1"), port=self.ports["sql"], user=user, dbname=database, **options)
        db.autocommit = True
        self.sessions.append(db)
        return db

    def apart(self, **options):
        """A session on each loop, in the order of the loops."""
        found = {}
        while len(found) < LOOPS:
            db = self.login(**options)
            expect(found.setdefault(loop_of(db), db) is db, "two sessions in a row share a loop")
        return [found[i] for i in range(LOOPS)]

    def close_all(self):
        """Returns when the node has noticed, and has no jobs left."""
        while self.sessions:
            self.sessions.pop().close()
        db = self.login()
        becomes(db, "SELECT count(*) FROM sherd_session_memory", 1)
        becomes(db, "SELECT count(*) FROM sherd_jobs", 0)
        return db

    def reload(self, values):
        def reloads():
            with open(f"{self.dir}/log/system.log") as log:
                return log.read().count("was read again")
        before = reloads()
        self.values.update(values)
        self.config()
        self.process.send_signal(signal.SIGHUP)
        await_that(lambda: reloads() > before, "the configuration is read again", PATIENCE)

    def sdk(self, *args, stdin=None):
        done = subprocess.run([f"{BIN}/sherd", "sql", "-p", str(self.ports["grpc"]), "-Atq", *args], input=stdin, capture_output=True,
                              text=True, timeout=PATIENCE)
        return done.stdout + done.stderr


def one(db, sql):
    return query(db, sql)[0][0]


def loop_of(db):
    return one(db, "SELECT loop FROM sherd_session_memory WHERE pid = pg_backend_pid()")


def gives(db, sql, *rows):
    have = query(db, sql)
    expect(have == list(rows), f"{sql}: {have}")


def becomes(db, sql, value):
    await_that(lambda: one(db, sql) == value, f"{sql} gives {value}", PATIENCE)


def fails(text, fn, *args, **options):
    try:
        fn(*args, **options)
    except psycopg2.Error as e:
        return expect_text(f"{e.pgcode} {e}", text)
    raise Failed(f"no error \"{text}\" from {args}")


def blocked(watcher, db, sql, holder):
    """Starts the statement, and returns its future once it waits for the holder."""
    pid, holder_pid = db.get_backend_pid(), holder.get_backend_pid()
    future = POOL.submit(query, db, sql)
    await_that(lambda: future.done() or holder_pid in one(watcher, f"SELECT pg_blocking_pids({pid})"), f"{sql} waits", PATIENCE)
    expect(not future.done(), f"{sql} did not wait")
    return future


def sleeping(watcher, db):
    pid = db.get_backend_pid()
    future = POOL.submit(query, db, "SELECT pg_sleep(600)")
    becomes(watcher, f"SELECT wait_event FROM pg_stat_activity WHERE pid = {pid}", "PgSleep")
    return future


def signals(node):
    every = node.apart()
    for i, db in enumerate(every):
        other = every[(i + 1) % LOOPS]
        running = sleeping(other, db)
        gives(other, f"SELECT pg_cancel_backend({db.get_backend_pid()})", (True,))
        fails("57014", running.result)
        running = sleeping(other, db)
        db.cancel()
        fails("57014", running.result)
    for db in every[1:]:
        query(db, "BEGIN; SELECT pg_advisory_xact_lock(1)")
        gives(every[0], f"SELECT pg_terminate_backend({db.get_backend_pid()}, {PATIENCE}000)", (True,))
        fails("", query, db, "COMMIT")
    query(every[0], "CREATE DATABASE doomed")
    inside = node.apart(database="doomed")
    query(every[0], "DROP DATABASE doomed WITH (FORCE)")
    for db in inside:
        fails("", query, db, "SELECT 1")


def row_locks(node):
    watcher, a, b, c = node.apart()
    query(a, "CREATE TABLE account (k int PRIMARY KEY, v int); INSERT INTO account VALUES (1, 0), (2, 0)")
    query(a, "BEGIN; UPDATE account SET v = 1 WHERE k = 1")
    txn = one(a, "SELECT sherd_transaction_id()")
    waiting = blocked(watcher, b, "UPDATE account SET v = v + 1 WHERE k = 1", a)
    gives(c, "SELECT waiter_pid, holder_pid FROM sherd_lock_waits", (b.get_backend_pid(), a.get_backend_pid()))
    gives(c, "SELECT pid FROM pg_locks WHERE NOT granted", (b.get_backend_pid(),))
    gives(c, f"SELECT sherd_transaction_status('{txn}')", ("in progress",))
    query(a, "COMMIT")
    waiting.result()
    gives(c, f"SELECT v, sherd_transaction_status('{txn}') FROM account WHERE k = 1", (2, "committed"))
    txn = one(b, "BEGIN; DELETE FROM account; SELECT sherd_transaction_id()")
    query(b, "ROLLBACK")
    gives(watcher, f"SELECT sherd_transaction_status('{txn}')", ("aborted",))


def released_locks(node):
    """Once a client has heard that its transaction is over, nobody meets its locks."""
    every = node.apart()
    query(every[0], "CREATE TABLE job (k int PRIMARY KEY) WITH (sharding = 'hash', shards = 8)")
    becomes(every[0], "SELECT count(*) FROM sherd_jobs", 0)
    query(every[0], "INSERT INTO job SELECT generate_series(1, 40)")
    for i in range(60):
        db = every[i % LOOPS]
        query(db, "BEGIN; SELECT FROM job FOR UPDATE NOWAIT")
        query(db, ("COMMIT", "ROLLBACK", "DELETE FROM job; ROLLBACK")[i % 3])


def deadlocks(node):
    watcher, a, b, _ = node.apart()
    query(a, "CREATE TABLE d1 (k int PRIMARY KEY); CREATE TABLE d2 (k int PRIMARY KEY); INSERT INTO d1 VALUES (1), (2)")
    row, advisory = "SELECT FROM d1 WHERE k = {} FOR UPDATE", "SELECT pg_advisory_xact_lock({})"
    for db in a, b:
        query(db, "SET sherd.auto_retry = off; SET default_transaction_isolation = 'read committed'")

    def attempt(db, future):
        error = future.exception()
        query(db, "ROLLBACK")
        return error and error.pgcode

    for of_a, of_b in ((row.format(1), row.format(2)), (advisory.format(1), advisory.format(2)), ("LOCK d1", "LOCK d2"),
                       (row.format(1), advisory.format(1)), (advisory.format(1), "LOCK d2")):
        query(a, f"BEGIN; {of_a}")
        query(b, f"BEGIN; {of_b}")
        futures = {blocked(watcher, a, of_b, b): a, POOL.submit(query, b, of_a): b}
        codes = [attempt(futures[future], future) for future in as_completed(futures, PATIENCE)]
        expect(sorted(codes, key=str) == ["40P01", None], f"{of_a}, {of_b}: {codes}")


def schema_changes(node):
    every = node.apart()
    query(every[0], "CREATE TABLE s (k int PRIMARY KEY)")
    for i, user in enumerate(every):
        changer, late, watcher = (every[(i + k) % LOOPS] for k in (1, 2, 3))
        query(user, f"BEGIN; INSERT INTO s (k) VALUES ({i})")
        fails("55P03", query, changer, "BEGIN; LOCK s NOWAIT")
        query(changer, "ROLLBACK")
        change = blocked(watcher, changer, f"ALTER TABLE s ADD c{i} int DEFAULT {i}", user)
        writer = blocked(watcher, late, f"INSERT INTO s (k) VALUES ({10 + i}) RETURNING *", changer)
        query(user, "COMMIT")
        change.result()
        expect(writer.result() == [(10 + i, *range(i + 1))], f"{writer.result()}")
    # A schema job belongs to its session's loop for as long as the transaction is open.
    query(every[2], "BEGIN; CREATE INDEX ON s (c1); ALTER TABLE s DROP c2")
    for i in range(3):
        query(every[0], f"CREATE TABLE beside{i} (k int); CREATE INDEX ON beside{i} (k)")
    query(every[2], "COMMIT")
    query(every[3], "CREATE INDEX CONCURRENTLY ON s (c3)")
    gives(every[1], "SELECT count(*) FROM pg_index WHERE indrelid = 's'::regclass AND indisvalid", (3,))
    becomes(every[0], "SELECT count(*) FROM sherd_jobs", 0)


def stored_code(node):
    """What one session has committed holds for the next statement of any other."""
    every = node.apart()
    query(every[0], "CREATE TABLE fired (n int); CREATE ROLE guest; CREATE FUNCTION answer() RETURNS int RETURN -1;"
                    "CREATE VIEW shown AS SELECT -1 AS n;"
                    "CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';"
                    "CREATE TRIGGER stamp BEFORE INSERT ON fired FOR EACH ROW EXECUTE FUNCTION stamp()")
    for i, changer in enumerate(every):
        query(changer, f"CREATE OR REPLACE FUNCTION answer() RETURNS int RETURN {i}; CREATE OR REPLACE VIEW shown AS SELECT {i} AS n;"
                       f"CREATE OR REPLACE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := {i}; RETURN NEW; END'")
        for db in every:
            gives(db, "INSERT INTO fired VALUES (-1) RETURNING n, answer(), (SELECT n FROM shown)", (i, i, i))
        guest = every[i - 1]
        query(changer, "GRANT SELECT ON shown TO guest")
        gives(guest, "SET ROLE guest; TABLE shown", (i,))
        query(changer, "REVOKE SELECT ON shown FROM guest")
        fails("42501", query, guest, "TABLE shown")
        query(guest, "RESET ROLE")


def learned_reservations(node):
    _, teacher, a, b = node.apart()
    query(a, "CREATE TABLE page (k int PRIMARY KEY, n int); INSERT INTO page VALUES (1, 0)")
    read = "BEGIN; SELECT n FROM page WHERE k = 1"
    for last, do_wait in (("", False), ("UPDATE page SET n = n + 1 WHERE k = 1", True)):
        for _ in range(10):
            query(teacher, f"{read}; {last}; COMMIT")
        query(teacher, "SELECT FROM sherd_session_memory")  # The call follows the lesson to each loop.
        waits = node.metric("sherd_txn_reservation_waits_total")
        for db in a, b:
            query(db, read)  # The second gives up after two seconds.
        expect((node.metric("sherd_txn_reservation_waits_total") > waits) == do_wait, f"the second reader, after: {last}")
        for db in a, b:
            query(db, "COMMIT")


def notifications(node):
    every = node.apart()
    for db in every:
        query(db, "LISTEN news")
    for i, db in enumerate(every):
        query(db, f"NOTIFY news, '{i}'")
    for db in every:
        await_that(lambda: db.poll() is None or len(db.notifies) >= LOOPS, "all are heard", PATIENCE)
        heard = [(n.pid, n.payload) for n in db.notifies]
        expect(heard == [(sender.get_backend_pid(), str(i)) for i, sender in enumerate(every)], f"{heard}")


def advisory_locks(node):
    every = node.apart()
    for i, db in enumerate(every):  # The first lock of a loop must leave those of the others alone.
        query(db, f"SELECT pg_advisory_lock({10 + i}), pg_advisory_lock_shared(20)")
    for i, db in enumerate(every):
        gives(db, f"SELECT pg_try_advisory_lock({10 + (i + 1) % LOOPS}), pg_try_advisory_lock(20)", (False, False))
    gives(every[1], "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objid < 20 ORDER BY objid",
          *[(db.get_backend_pid(),) for db in every])
    waiting = blocked(every[0], every[1], "SELECT pg_advisory_lock(12)", every[2])
    every[2].close()
    waiting.result()


def sequences(node):
    every = node.apart()
    query(every[0], "CREATE SEQUENCE q; CREATE TABLE keyless (n int)")
    drawn = [one(db, "SELECT nextval('q')") for db in every * 10]
    expect(drawn == list(range(1, 41)), f"{drawn}")
    gives(every[1], "SELECT last_value FROM q", (40,))
    query(every[2], "SELECT setval('q', 1000)")
    gives(every[3], "SELECT nextval('q')", (1001,))
    query(every[1], "ALTER SEQUENCE q RESTART WITH 1")
    list(POOL.map(lambda db: query(db, "INSERT INTO keyless SELECT nextval('q') FROM generate_series(1, 500)"), every))
    gives(every[0], "SELECT count(*), count(DISTINCT n), min(n), max(n) FROM keyless", (2000, 2000, 1, 2000))


def temporary_tables(node):
    every = node.apart()
    for i, db in enumerate(every):
        query(db, f"CREATE TEMP TABLE mine AS SELECT {i} AS n")
    for i, db in enumerate(every):
        gives(db, "TABLE mine", (i,))
    becomes(node.close_all(), "SELECT count(*) FROM pg_class WHERE relname = 'mine'", 0)


def statistics(node):
    every = node.apart()
    query(every[0], "CREATE EXTENSION pg_stat_statements")
    query(every[0], "CREATE TABLE counted (k int PRIMARY KEY) WITH (autovacuum_enabled = off); SELECT pg_stat_statements_reset()")
    for i, db in enumerate(every):
        query(db, f"INSERT INTO counted VALUES ({i})")
    gives(every[1], "SELECT calls, rows FROM pg_stat_statements WHERE query LIKE 'INSERT INTO counted%'", (LOOPS, LOOPS))
    counters = "SELECT n_tup_ins, n_live_tup, n_mod_since_analyze FROM pg_stat_user_tables WHERE relname = 'counted'"
    gives(every[2], counters, (4, 4, 4))
    query(every[3], "ANALYZE counted")
    gives(every[1], counters, (4, 4, 0))
    pids = sorted((db.get_backend_pid(),) for db in node.sessions)
    for view in "pg_stat_activity", "pg_stat_ssl", "sherd_session_memory":
        gives(every[1], f"SELECT pid FROM {view} ORDER BY pid", *pids)
    # No loop writes enough by itself to make the table due.
    query(every[0], "ALTER TABLE counted RESET (autovacuum_enabled)")
    for i, db in enumerate(every):
        query(db, f"INSERT INTO counted SELECT {1000 * i} + g FROM generate_series(10, 309) g")
    becomes(every[1], "SELECT reltuples FROM pg_class WHERE relname = 'counted'", 1204)


def backups(node):
    every = node.apart()
    query(every[0], "CREATE TABLE saved AS SELECT g, repeat(md5(g::text), 30) FROM generate_series(1, 300) g")
    query(every[1], f"BACKUP TABLE saved TO 'file://{node.dir}/backup'")
    query(every[2], "DROP TABLE saved")
    query(every[3], f"RESTORE TABLE saved FROM 'file://{node.dir}/backup'")
    gives(every[1], "SELECT count(*) FROM saved", (300,))
    with open(f"{node.dir}/log/system.log") as log:
        expect("is taken over" not in log.read(), "loop 0 has taken the job of another loop")


def limits(node):
    admin = node.sessions[0]
    query(admin, "CREATE USER ann CONNECTION LIMIT 2; CREATE USER bob")
    query(admin, "CREATE DATABASE small CONNECTION LIMIT 2")
    for options, error in (({"user": "ann"}, "for role"), ({"user": "bob", "database": "small"}, "for database")):
        for _ in range(2):
            node.login(**options)
        for _ in range(LOOPS):
            fails(f"too many connections {error}", node.login, **options)
    node.reload({"sql.connections_max": 8, "sql.superuser_reserved_connections": 2})
    try:
        node.login("bob")
        fails("slots are reserved", node.login, "bob")
        start = threading.Barrier(8)
        logins = [POOL.submit(lambda: start.wait() is None or node.login()) for _ in range(8)]
        errors = [str(login.exception()) for login in logins if login.exception()]
        expect(len(errors) == 6 and all("too many clients" in e for e in errors), f"{errors}")
    finally:
        node.reload({"sql.connections_max": 100})


def over_grpc(node):
    db = node.sessions[0]
    query(db, "CREATE TABLE sent (k int PRIMARY KEY, v text)")
    where = "SELECT loop FROM sherd_session_memory WHERE pid = pg_backend_pid()"
    loops = set()
    for i in range(LOOPS):
        lines = node.sdk("-c", where, "-c", "COPY sent FROM STDIN", "-c", "SELECT repeat('x', 999) FROM generate_series(1, 2000)",
                         "-c", "DO 'BEGIN RAISE NOTICE ''heard''; RAISE ''failed''; END'", stdin=f"{i}\tv\n").splitlines()
        loops.add(lines[0])
        expect(lines[1:2001] == ["x" * 999] * 2000, "rows are missing")
        expect_text("\n".join(lines[2001:]), "heard", "failed")
    expect(len(loops) == LOOPS, f"{loops}")
    gives(db, "SELECT count(*) FROM sent", (LOOPS,))


def side_by_side(node):
    """Transfers that conflict, and what uses the caches of a thread, while the configuration and the schema change."""
    every = node.apart() + node.apart(host=node.dir)
    query(every[0], "CREATE EXTENSION unaccent; CREATE TABLE bank (k int PRIMARY KEY, v int); CREATE TABLE ledger (id serial, note text);"
                    "INSERT INTO bank SELECT g, 0 FROM generate_series(0, 2) g")

    def work(i, db):
        done = 0
        while done < 12:
            try:
                query(db, "BEGIN; SELECT sum(v) FROM bank")
                query(db, f"UPDATE bank SET v = v + CASE k WHEN {done % 3} THEN 2 ELSE -1 END;"
                          f"INSERT INTO ledger (note) SELECT unaccent('Ærø') || now() AT TIME ZONE 'Asia/Tokyo' "
                          f"WHERE 'a{i}' ~ '^a[0-{i}]' AND 'a' < 'B' COLLATE \"en-x-icu\"; NOTIFY moved; COMMIT")
                done += 1
            except psycopg2.extensions.TransactionRollbackError:
                query(db, "ROLLBACK")

    workers = [POOL.submit(work, i, db) for i, db in enumerate(every)]
    for i in range(3):
        node.reload({"audit.roles": f"[r{i}]", "sql.session_memory_mb": 200 + i})
        query(node.login(), f"CREATE TABLE aside{i} (k int); SELECT FROM pg_stat_activity, pg_locks; ANALYZE bank")
    for worker in workers:
        worker.result(10 * PATIENCE)
    gives(every[0], "SELECT (SELECT sum(abs(v)) FROM bank), count(DISTINCT id) FROM ledger", (0, 12 * len(every)))


def stop(node):
    """It ends busy sessions on all loops. The audit log has one chain, with the lines of all loops."""
    every = node.apart()
    query(every[0], "CREATE TABLE last (k int)")
    pids = [db.get_backend_pid() for db in every]
    for db in every:
        query(db, "BEGIN; INSERT INTO last VALUES (1); SELECT pg_advisory_lock_shared(30)")
    watcher = node.login()
    running = [sleeping(watcher, db) for db in every]
    clients = [POOL.submit(node.sdk, "-c", "SELECT pg_sleep(600)") for _ in range(2)]
    becomes(watcher, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'", LOOPS + 2)
    expect(node.stop(seconds=PATIENCE) == 0, node.text())
    for future in running:
        fails("", future.result)
    for client in clients:
        expect(client.result() != "", "a client was told nothing")
    logs = glob.glob(f"{node.dir}/log/audit.log")
    subprocess.run([f"{BIN}/sherd", "audit", "verify", *logs], check=True, stdout=subprocess.DEVNULL)
    with open(logs[0]) as log:
        lines = [line for line in log if "INSERT INTO last" in line]
    expect(all(any(f'"pid":{pid}' in line for line in lines) for pid in pids), f"{lines}")
    node.start(PATIENCE)
    gives(node.login(), "SELECT count(*) FROM last", (0,))
    query(node.login(), "SELECT pg_advisory_lock(30)")


def placement():
    """The first four sessions stay on loop 0. Each further one goes to the loop with the fewest."""
    with Node(in_turn=False) as node:
        node.start(PATIENCE)
        every = [node.login() for _ in range(10)]
        # One session asks for all, because one that runs a statement while its loop is busy may move.
        loops = dict(query(every[-1], "SELECT pid, loop FROM sherd_session_memory"))
        expect([loops[db.get_backend_pid()] for db in every] == [0, 0, 0, 0, 1, 2, 3, 1, 2, 3], f"{loops}")
        for db in every[5], every[8]:
            db.close()
        becomes(every[-1], "SELECT count(*) FROM sherd_session_memory", 8)
        expect(loop_of(node.login()) == 2, "the empty loop is not used")
        expect(node.stop(seconds=PATIENCE) == 0, node.text())


CASES = (signals, row_locks, released_locks, deadlocks, schema_changes, stored_code, learned_reservations, notifications,
         advisory_locks, sequences, temporary_tables, statistics, backups, limits, over_grpc, side_by_side, stop)


def main():
    def run(case):
        node.close_all()
        case(node)

    with Node() as node:
        node.values["sql.socket_dir"] = node.dir
        node.start(PATIENCE)
        cases = [(case.__name__, lambda case=case: run(case)) for case in CASES] + [("placement", placement)]
        failed = run_cases([case for case in cases if case[0] in sys.argv[1:] or len(sys.argv) == 1])
        if node.stop(seconds=PATIENCE) != 0 or failed:
            print(node.text())
            failed = 1
    sys.stdout.flush()
    os._exit(failed)  # After a failure, a thread of the pool may still wait.


if __name__ == "__main__":
    main()

#!/usr/bin/python3
"""Row locks hold while shards split, merge and move, and while their transaction is replayed. After a crash, the holder
goes on only if nobody else has had a conflicting lock (docs/internals/protocol.md, section 18)."""
import concurrent.futures
import itertools
import os
import signal
import sys
from pathlib import Path

import psycopg2

from cluster import Cluster, query
from waiting import await_that
from wire import Wire

LEVELS = ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
MODES = ("KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE")
# Each way to lock a row, with the modes that PostgreSQL then refuses to others.
WAYS = [(f"SELECT id FROM {{}} WHERE id = {{}} FOR {mode}", MODES[3 - i:]) for i, mode in enumerate(MODES)] + [
    ("UPDATE {} SET v = v + 1 WHERE id = {}", MODES[1:]), ("DELETE FROM {} WHERE id = {}", MODES)]
LOST = "could not serialize access because a row lock was lost"
POOL = concurrent.futures.ThreadPoolExecutor(4)


def check(got, wanted, what):
    if got != wanted:
        raise RuntimeError(f"{what}: {got}, not {wanted}")


def outcome(conn, sql):
    try:
        return query(conn, sql)
    except psycopg2.Error as e:
        return LOST if e.pgcode == "40001" and e.diag.message_primary == LOST else e.pgcode


def stop_node(c, node):
    pid = c.pid(node)
    os.kill(pid, signal.SIGTERM)
    await_that(lambda: not os.path.exists(f"/proc/{pid}/fd/0"), "the node stops")


class Table:
    """A table with a shard of its own. Node 1 has the sessions, and node 2 leads the shard."""

    def __init__(self, c, name):
        self.c, self.name, self.other = c, name, c.connect()
        query(self.other, f"CREATE TABLE {name} (id int PRIMARY KEY, v int NOT NULL)")
        query(self.other, f"INSERT INTO {name} SELECT g, 0 FROM generate_series(1, 40) g")
        self.split(0)
        self.leader = 3
        self.lead()

    def shard(self, *args):
        self.c.cli("shard", *map(str, args), "-p", str(self.c.port + 1))

    def shards(self):
        """In key order, since each split is of the last one."""
        return [row[0] for row in query(self.other, "SELECT shard_id FROM sherd_table_shards WHERE tablename = %s "
                                                    "ORDER BY shard_id", (self.name,))]

    def split(self, row=10):
        self.shard("split", self.shards()[-1], "--at", f"table {self.name} ({row})")

    def merge(self):
        def is_merged():
            r = self.c.cli("shard", "merge", str(left), "-p", str(self.c.port + 1), check=False)
            print(r.stderr, end="")  # It is refused while a replica is behind, or its node has just restarted.
            return r.returncode == 0
        left = self.shards()[-2]
        self.shard("release", left)
        await_that(is_merged, "the merge")

    def lead(self):
        self.leader = 5 - self.leader
        self.shard("lead", self.shards()[-1], "--node", self.leader)

    def stop(self):
        stop_node(self.c, self.leader)

    def begin(self, *statements, level=LEVELS[0]):
        conn = self.c.connect()
        query(conn, f"BEGIN ISOLATION LEVEL {level}")
        for sql in statements:
            query(conn, sql)
        return conn

    def lock(self, row, mode="UPDATE"):
        return f"SELECT id FROM {self.name} WHERE id = {row} FOR {mode}"

    def refused(self, row):
        return tuple(mode for mode in MODES if outcome(self.other, self.lock(row, mode + " NOWAIT")) == "55P03")

    def wait(self, conn, sql):
        """Returns when the statement is blocked."""
        result = POOL.submit(outcome, conn, sql)
        self.await_block(conn, result)
        return result

    def await_block(self, conn, result):
        blockers = f"SELECT pg_blocking_pids({conn.get_backend_pid()})"
        await_that(lambda: result.done() or query(self.other, blockers) != [([],)], "the statement waits")
        check(result.done() and result.result(), False, "the statement that had to wait")


def through(t, *changes):
    """Every way to lock at every level, each on a row of its own."""
    holders = {}
    for level in LEVELS:
        for sql, refused in WAYS:
            row = len(holders) + 1
            holders[row] = t.begin(sql.format(t.name, row), level=level), refused
    inserter = t.begin(f"INSERT INTO {t.name} VALUES (50, 1)")
    waiter = t.begin(t.lock(30))
    waiting = t.wait(waiter, f"INSERT INTO {t.name} VALUES (50, 2)")
    for change in changes:
        change()
        for row, (_, refused) in holders.items():
            check(t.refused(row), refused, f"row {row} after {change.__name__}")
        check(t.refused(31), (), "a row that nobody has locked")
        t.await_block(waiter, waiting)
    query(inserter, "COMMIT")
    check(waiting.result(60), "23505", "the second insert")
    for row, (conn, _) in holders.items():
        query(conn, "COMMIT")
        check(t.refused(row), (), f"row {row} after the commit")
    check(query(t.other, f"SELECT count(*), sum(v) FROM {t.name}"), [(38, 4)], "the writes")


def leader_moves(c):
    t = Table(c, "moves")
    through(t, t.lead, t.lead)


def split_and_merge(c):
    t = Table(c, "halves")
    through(t, t.split, t.lead, t.merge)
    # A transaction that has only locked rows commits, although something that it has read has changed.
    for i, (begin, more) in enumerate(itertools.product(("BEGIN", "BEGIN ISOLATION LEVEL SERIALIZABLE"), ("", t.lock(31)))):
        holder = c.connect()
        query(holder, f"{begin}; {t.lock(30)}; SELECT count(*) FROM halves; SAVEPOINT s; SELECT 1; ROLLBACK TO s")
        query(t.other, f"INSERT INTO halves VALUES ({100 + i}, 0)")
        t.split(20 + i)
        check(outcome(holder, f"{more}; COMMIT"), None, f"{more}; COMMIT after {begin} and a split")


def split_in_replay(c):
    """A replay starts over if the shard splits again. An undone cursor makes it wait for that."""
    t, aside = Table(c, "again"), Table(c, "aside")
    for i, level in enumerate((LEVELS[0], LEVELS[2])):
        holder = t.begin(t.lock(30), "SELECT v FROM aside WHERE id = 9", aside.lock(1), "SAVEPOINT s",
                         f"DECLARE c CURSOR FOR {aside.lock(2)}", "FETCH c", "ROLLBACK TO s", aside.lock(3), level=level)
        rival = t.begin(aside.lock(2))
        query(t.other, "UPDATE aside SET v = v + 1 WHERE id = 9")
        t.split(10 + 2 * i)
        commit = t.wait(holder, "COMMIT")
        t.split(11 + 2 * i)
        query(rival, "ROLLBACK")
        check(commit.result(60), None, f"COMMIT at {level}")


def released(c):
    """ROLLBACK and ROLLBACK TO reach locks that are in another shard by now."""
    t = Table(c, "released")
    whole, part = t.begin(t.lock(11)), t.begin(t.lock(12), "SAVEPOINT s", t.lock(13))
    waiting = t.wait(t.begin(), t.lock(11))
    t.split()
    query(whole, "ROLLBACK")
    check(waiting.result(60), [(11,)], "the waiter")
    query(part, "ROLLBACK TO s")
    check((t.refused(12), t.refused(13)), (MODES, ()), "after ROLLBACK TO")
    part.close()
    check(query(t.other, t.lock(12)), [(12,)], "after the end of the session")


def first_request(c):
    """ROLLBACK TO releases what the transaction's first request had locked when its shard changed."""
    t = Table(c, "first")
    for change in (t.lead, t.split, t.merge):
        holder, waiter = t.begin(t.lock(30)), t.begin("SAVEPOINT s")
        waiting = t.wait(waiter, "SELECT id FROM first WHERE id IN (20, 30) FOR UPDATE")
        change()
        query(holder, "COMMIT")
        check(waiting.result(60), [(20,), (30,)], "the waiter")
        query(waiter, "ROLLBACK TO s")
        check(t.refused(20), (), f"the row after {change.__name__}")
        query(waiter, "COMMIT")


def open_cursor(c):
    """At READ COMMITTED, a cursor has its old snapshot in the replay."""
    t, read = Table(c, "beside"), Table(c, "fetched")
    for change in (t.split, t.lead):
        holder = t.begin(t.lock(30), "DECLARE c CURSOR FOR SELECT v FROM fetched ORDER BY id", "FETCH 5 c")
        before = query(t.other, "SELECT v FROM fetched WHERE id = 6")
        query(read.other, "UPDATE fetched SET v = v + 1")
        change()
        check(outcome(holder, "UPDATE beside SET v = 1 WHERE id = 30; FETCH c"), before, f"the fetch after {change.__name__}")
        query(holder, "COMMIT")
    holder = t.begin(t.lock(30), "DECLARE c CURSOR FOR SELECT id FROM fetched WHERE id > 38 ORDER BY id FOR UPDATE", "FETCH c")
    query(read.other, "INSERT INTO fetched VALUES (41, 0)")
    t.lead()
    check(outcome(holder, "UPDATE beside SET v = 2 WHERE id = 30; FETCH ALL c"), [(40,)], "the rest of a locking cursor")
    query(holder, "COMMIT")


def deleted_row(c):
    """ON CONFLICT DO NOTHING waits for a transaction that has deleted the row, and not for one that has locked it."""
    t = Table(c, "deleted")
    holder = t.begin("DELETE FROM deleted WHERE id = 1", t.lock(2))
    t.lead()
    insert = "INSERT INTO deleted VALUES ({}, 5) ON CONFLICT DO NOTHING RETURNING id".format
    check(query(t.other, insert(2)), [], "the locked row")
    waiting = t.wait(c.connect(), insert(1))
    query(holder, "COMMIT")
    check(waiting.result(60), [(1,)], "the deleted row")


def order_of_waiters(c):
    t = Table(c, "queue")
    holder = t.begin(t.lock(11))
    waiters = [t.begin(t.lock(20 + i)) for i in range(4)][::-1]
    results = [t.wait(conn, t.lock(11)) for conn in waiters]
    for change in (t.split, t.lead):
        change()
        for conn, result in zip(waiters, results):
            t.await_block(conn, result)
    for conn, result in zip(waiters, results):
        query(holder, "COMMIT")
        check(result.result(60), [(11,)], "the next waiter")
        holder = conn
    query(holder, "COMMIT")


def single_waiter(c):
    """A statement outside a block that a split and a merge have made start over does not guard its table."""
    t = Table(c, "single")
    holder, waiter = t.begin(t.lock(30)), c.connect()
    waiting = t.wait(waiter, "UPDATE single SET v = v + 1 WHERE id = 30 RETURNING v")
    for change in (t.split, t.merge):
        query(t.other, "SELECT pg_sleep(0.5)")  # The run counts as slow.
        change()
        t.await_block(waiter, waiting)
    check(outcome(t.other, "SET statement_timeout = '5s'; UPDATE single SET v = 5 WHERE id = 31 RETURNING v"), [(5,)], "another row")
    query(holder, "COMMIT")
    check(waiting.result(60), [(1,)], "the waiter")


def deadlock(c):
    t = Table(c, "cycle")
    a, b = t.begin(t.lock(1)), t.begin(t.lock(11))
    t.split()
    waiting = t.wait(a, t.lock(11))
    got = [outcome(b, t.lock(1)), waiting.result(60)]
    check(got in (["40P01", [(11,)]], [[(1,)], "40P01"]), True, f"one victim in {got}")


def same_results(c):
    """However often its shard changes, the holder is not failed for what others have done meanwhile."""
    t = Table(c, "jobs")
    worker = t.begin("SELECT id FROM jobs WHERE v = 0 ORDER BY id DESC LIMIT 2 FOR UPDATE SKIP LOCKED",
                     "SELECT count(*) FROM jobs")
    busy = t.begin(t.lock(1))
    second = t.begin("SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED")
    query(busy, "ROLLBACK")
    for i in range(10):
        query(t.other, f"INSERT INTO jobs VALUES ({100 + i}, 0)")
        if i == 0:
            t.lead()
        else:
            t.split(10 + i)
        query(worker, "UPDATE jobs SET v = v + 1 WHERE id = 40")
    query(second, "UPDATE jobs SET v = 1 WHERE id = 2")
    query(second, "COMMIT")
    query(worker, "COMMIT")
    check(query(t.other, "SELECT id, v FROM jobs WHERE v > 0 ORDER BY id"), [(2, 1), (40, 10)], "the work")


def changed_since(c):
    """Others have changed a row under FOR KEY SHARE, and hold one that was given back. Neither disturbs the replay."""
    t = Table(c, "since")
    holders = [t.begin("SET LOCAL statement_timeout = '20s'", "SELECT v FROM since WHERE id = 21 FOR KEY SHARE", "SAVEPOINT s",
                       "UPDATE since SET v = v + 1 WHERE id = 22 RETURNING v", "ROLLBACK TO s", level=level)
               for level in LEVELS[:2]]
    query(t.other, "UPDATE since SET v = 5 WHERE id IN (21, 22)")
    rival = t.begin(t.lock(22))
    for row in (10, 11):
        t.split(row)
        for i, holder in enumerate(holders):
            query(holder, f"UPDATE since SET v = v + 1 WHERE id = {30 + i}")
    for conn in (*holders, rival):
        query(conn, "COMMIT")
    check(query(t.other, "SELECT id, v FROM since WHERE v > 0 ORDER BY id"), [(21, 5), (22, 5), (30, 2), (31, 2)], "the rows")


def half_prepared(c):
    """One shard has prepared the commit that the other has lost. The replay does not meet the locks of the prepared run."""
    t = Table(c, "half")
    t.split(30)
    for row, mode in enumerate(("KEY SHARE", "UPDATE NOWAIT", "UPDATE SKIP LOCKED"), 1):
        holder = t.begin(f"SELECT v FROM half WHERE id = {row} FOR {mode}")
        query(t.other if mode == "KEY SHARE" else holder, f"UPDATE half SET v = v + 1 WHERE id = {row}")
        query(holder, f"UPDATE half SET v = v + 1 WHERE id IN ({row}, 40)")
        t.lead()
        check(outcome(holder, "COMMIT"), None, f"COMMIT after FOR {mode}")
    check(query(t.other, "SELECT id, v FROM half WHERE v > 0 ORDER BY id"), [(1, 2), (2, 2), (3, 2), (40, 3)], "the rows")


def undone_statements(c):
    """A replay does not ask for the rows of what has been undone, whether the move comes before ROLLBACK TO or after it."""
    t = Table(c, "undone")
    query(t.other, "CREATE SEQUENCE numbers")
    rival = t.begin(t.lock(1))
    undone = ["UPDATE undone SET v = nextval('numbers') + random() WHERE id = 2", t.lock(1, "UPDATE NOWAIT"),
              f"SET LOCAL lock_timeout = 1; {t.lock(1)}", "DO $$BEGIN UPDATE undone SET v = 1 WHERE id = 2; RAISE 'no'; END$$"]
    holders = []
    for i, sql in enumerate(undone * 2):
        holder = t.begin("SET LOCAL statement_timeout = '20s'", "SELECT nextval('numbers')", t.lock(11 + i), "SAVEPOINT s")
        outcome(holder, sql)
        if i < len(undone) or holder.get_transaction_status() != psycopg2.extensions.TRANSACTION_STATUS_INERROR:
            query(holder, "ROLLBACK TO s; SELECT currval('numbers'), random()")
        holders.append(holder)
    query(rival, t.lock(2))
    t.split()
    for i, holder in enumerate(holders):
        check(outcome(holder, f"ROLLBACK TO s; UPDATE undone SET v = 1 WHERE id = {11 + i}; COMMIT"), None, f"holder {i}")
    query(rival, "COMMIT")
    check(query(t.other, "SELECT sum(v) FROM undone"), [(8,)], "the writes")


def passed_over(c):
    """A replay passes over the same rows, although they are free by now, or the transaction has locked them later."""
    t = Table(c, "passed")
    rival = t.begin(t.lock(11), t.lock(12, "KEY SHARE"))
    holder = t.begin(t.lock(11, "UPDATE SKIP LOCKED"), t.lock(12, "SHARE"), t.lock(12, "UPDATE SKIP LOCKED"),
                     "INSERT INTO passed VALUES (13, 1) ON CONFLICT DO NOTHING")
    query(rival, "DELETE FROM passed WHERE id = 13; COMMIT")
    query(holder, "UPDATE passed SET v = 1 WHERE id = 11")
    for change in (t.split, t.lead):
        change()
        check(outcome(holder, "UPDATE passed SET v = v + 1 WHERE id = 12"), None, f"after {change.__name__}")
    query(holder, "COMMIT")
    check(query(t.other, "SELECT id, v FROM passed WHERE v > 0 ORDER BY id"), [(11, 1), (12, 2)], "the rows")


def stored_code(c):
    """In a replay, the statements of stored code do not see what has been committed since they first ran."""
    t = Table(c, "coded")
    query(t.other, """CREATE FUNCTION touch() RETURNS int LANGUAGE plpgsql AS $$DECLARE n int := 0; r record;
                      BEGIN FOR r IN SELECT id FROM coded WHERE id > 38 LOOP
                          UPDATE coded SET v = 1 WHERE id IN (r.id, r.id + 10); n := n + 1;
                      END LOOP; RETURN n; END$$""")
    holder = t.begin("SET LOCAL statement_timeout = '20s'", "SELECT touch()", "DO $$BEGIN DELETE FROM coded WHERE id = 50; END$$")
    query(t.other, "INSERT INTO coded VALUES (49, 0), (50, 0)")
    rival = t.begin(t.lock(50))
    for change in (t.split, t.lead):
        change()
        check(outcome(holder, "UPDATE coded SET v = v + 1 WHERE id = 40"), None, f"after {change.__name__}")
    for conn in (holder, rival):
        query(conn, "COMMIT")
    check(query(t.other, "SELECT id, v FROM coded WHERE id > 38 ORDER BY id"), [(39, 1), (40, 3), (49, 0), (50, 0)], "the rows")


def row_limit(c):
    """The same holds for a write that is executed with a limit on its rows, as JDBC does."""
    t = Table(c, "limited")
    query(t.other, """CREATE FUNCTION first_v() RETURNS int LANGUAGE plpgsql AS
                      $$DECLARE n int; BEGIN SELECT v INTO n FROM limited WHERE id = 1; RETURN n; END$$""")
    wires = {20: Wire(c.port), 21: Wire(c.port)}
    for (row, wire), returning in zip(wires.items(), ("", "RETURNING id")):
        wire.rows("BEGIN ISOLATION LEVEL READ COMMITTED")
        wire.send(*wire.statement(f"UPDATE limited SET v = 1 + first_v() WHERE id = {row} {returning}", rows=1), (b"S", b""))
        wire.until(b"Z")
    query(t.other, "UPDATE limited SET v = 100 WHERE id = 1")
    t.lead()
    for wire in wires.values():
        wire.rows("COMMIT")
    check(query(t.other, "SELECT v FROM limited WHERE id IN (20, 21) ORDER BY id"), [(1,), (1,)], "the rows")


def error_after_move(c):
    """An error releases the locks since the savepoint at once, and no others."""
    t = Table(c, "failed")
    rival = t.begin(t.lock(1))
    failing = ("SELECT 1 / 0", t.lock(1, "UPDATE NOWAIT"))
    cases = [(t.begin(t.lock(11 + i), "SAVEPOINT s", t.lock(21 + i), level=LEVELS[i % 3]), failing[i % 2]) for i in range(6)]
    t.split()
    for i, (holder, sql) in enumerate(cases):
        check(outcome(holder, sql) in ("22012", "55P03"), True, sql)
        check((t.refused(11 + i), t.refused(21 + i)), (MODES, ()), f"the locks after {sql}")
        check(outcome(holder, "ROLLBACK TO s; COMMIT"), None, f"the end after {sql}")
    query(rival, "COMMIT")


def lock_table_after_move(c):
    t = Table(c, "later")
    for i, change in enumerate((t.split, t.lead, t.merge)):
        holder = t.begin("UPDATE later SET v = v + 1 WHERE id = 11", t.lock(12), level=LEVELS[i])
        change()
        check(outcome(holder, "LOCK later IN SHARE MODE; COMMIT"), None, f"LOCK TABLE after {change.__name__}")
    check(query(t.other, "SELECT sum(v) FROM later"), [(3,)], "the writes")


def id_after_move(c):
    """A client that asks for the ID before each COMMIT does not pay for that after a move."""
    t = Table(c, "named")
    holders = [t.begin(f"UPDATE named SET v = 1 WHERE id = {11 + i}", level=level) for i, level in enumerate(LEVELS)]
    t.split()
    for holder in holders:
        txn = query(holder, "SELECT sherd_transaction_id()")[0]
        check(outcome(holder, "COMMIT"), None, "COMMIT")
        check(query(t.other, "SELECT sherd_transaction_status(%s)", txn), [("committed",)], "the status")


def try_lock_after_move(c):
    """A replay is refused the advisory lock that the first run was refused, although it is free by now."""
    t = Table(c, "trying")
    query(t.other, "SELECT pg_advisory_lock(77)")
    holder = t.begin("UPDATE trying SET v = 1 WHERE id = 11", "SELECT pg_try_advisory_xact_lock(77)")
    query(t.other, "SELECT pg_advisory_unlock(77)")
    t.split()
    check(outcome(holder, "UPDATE trying SET v = 2 WHERE id = 11"), None, "the update")
    check(query(t.other, "SELECT pg_try_advisory_xact_lock(77)"), [(True,)], "the lock is free")
    check(outcome(holder, "COMMIT"), None, "COMMIT")


def refused_in_replay(c):
    """A lock that a replay is refused gives 40001, since the client's present statement has not asked for it."""
    t = Table(c, "refusing")
    for sql in (t.lock(1, "UPDATE NOWAIT"), f"SET LOCAL lock_timeout = 1; {t.lock(1)}"):
        holder = t.begin("SAVEPOINT s", sql, "ROLLBACK TO s", level=LEVELS[1])
        query(t.other, "UPDATE refusing SET v = v + 1 WHERE id = 2")
        rival = t.begin(t.lock(1))
        check(outcome(holder, "UPDATE refusing SET v = 0 WHERE id = 2"), "40001", f"after {sql}")
        for conn in (holder, rival):
            query(conn, "ROLLBACK")


def replay_after_conflict(c):
    """The waiter does not get the row between two runs, whether a statement or the commit has failed."""
    t = Table(c, "rerun")
    holder = t.begin(t.lock(1), "SELECT v >= 0 FROM rerun WHERE id = 2", level="SERIALIZABLE")
    waiter = t.begin()
    waiting = t.wait(waiter, "SELECT (SELECT v FROM rerun WHERE id = 1 FOR UPDATE)")
    query(t.other, "UPDATE rerun SET v = 1 WHERE id = 2")
    query(holder, "SET LOCAL statement_timeout = '20s'; UPDATE rerun SET v = v + 1 WHERE id = 2")
    t.await_block(waiter, waiting)
    query(holder, "SELECT v >= 0 FROM rerun WHERE id = 3; UPDATE rerun SET v = 7 WHERE id = 1")
    query(t.other, "UPDATE rerun SET v = 1 WHERE id = 3")
    query(holder, "COMMIT")
    check(waiting.result(60), [(7,)], "the waiter")
    query(waiter, "COMMIT")


def large_elsewhere(c):
    """A transaction that is large in one shard is replayed because another of its shards has changed."""
    small, large = Table(c, "small"), Table(c, "large")
    query(large.other, "ALTER TABLE large ADD filler text DEFAULT ''; INSERT INTO large SELECT generate_series(41, 51000), 0")
    fill = "UPDATE large SET filler = repeat('x', 50000) WHERE id <= 40"
    lock_all = "SELECT count(*) FROM (SELECT FROM large FOR UPDATE) locked"
    write = "UPDATE small SET v = v + 1 WHERE id = 40"
    for sql, change in ((fill, small.split), (lock_all, small.lead)):
        holder = large.begin(write, sql)
        change()
        check(outcome(holder, f"{write}; COMMIT"), None, f"{sql} and {change.__name__}")
    check(query(small.other, "SELECT sum(v) FROM small"), [(4,)], "the writes")
    holder = large.begin(write, fill)
    waiting = large.wait(c.connect(), large.lock(1))
    small.split(11)
    check(outcome(holder, write), None, "the holder of a row that is waited for")
    check(waiting.done(), False, "the waiter")
    query(holder, "COMMIT")
    check(waiting.result(60), [(1,)], "the waiter after the commit")


def large_write(t):
    """Returns a statement that makes its transaction large in the shard of the table."""
    query(t.other, f"ALTER TABLE {t.name} ADD filler text DEFAULT ''")
    return f"UPDATE {t.name} SET filler = repeat('x', 50000)"


def replay_gate(t):
    """Returns statements that leave row 2 free, but whose replay waits for it."""
    return t.lock(1), "SAVEPOINT s", f"DECLARE c CURSOR FOR {t.lock(2)}", "FETCH c", "ROLLBACK TO s"


def large_between_runs(c):
    """A planned change also waits for a large transaction whose replay has not yet returned to the shard."""
    gate, large = Table(c, "between_gate"), Table(c, "between_large")
    fill = large_write(large)
    for change in (large.lead, large.split):
        holder = gate.begin(*replay_gate(gate), fill)
        rival = gate.begin(gate.lock(2))
        gate.lead()
        commit = gate.wait(holder, "COMMIT")
        changing = POOL.submit(change)
        concurrent.futures.wait([changing], 1.5)  # A change that does not wait needs time to do harm.
        query(rival, "ROLLBACK")
        check(commit.result(60), None, f"COMMIT beside a {change.__name__}")
        changing.result(60)


def large_replayed_twice(c):
    """The replay of a large transaction starts over, because another of its shards changes again."""
    gate, large = Table(c, "twice_gate"), Table(c, "twice_large")
    holder = gate.begin(large_write(large), *replay_gate(gate))
    rival = gate.begin(gate.lock(2))
    gate.lead()
    commit = gate.wait(holder, "COMMIT")
    gate.lead()
    query(rival, "ROLLBACK")
    check(commit.result(60), None, "COMMIT")


def large_after_split(c):
    """A shard that the transaction has only read splits before it becomes large in another one."""
    read, large = Table(c, "after_read"), Table(c, "after_large")
    fill = large_write(large)
    holder = read.begin("SELECT count(*) FROM after_read", level="SERIALIZABLE")
    read.split()
    query(holder, fill)
    check(outcome(holder, "COMMIT"), None, "COMMIT")


def large_in_changed_shard(c):
    """The shard of a large transaction splits or merges, and the change of another shard then causes a replay."""
    gate, large = Table(c, "changed_gate"), Table(c, "changed_large")
    fill = large_write(large) + " WHERE id BETWEEN 1 AND 30"

    def commits(first, changes, last, what):
        holder = gate.begin(large.lock(1), first, fill)
        for change in changes:
            change()
        check(outcome(holder, last), None, what)
    large.split(38)
    commits("UPDATE changed_large SET v = 1 WHERE id = 39", (large.lead, large.merge), "COMMIT", "a write in the absorbed shard")
    commits(gate.lock(2), (lambda: large.split(38), gate.lead), "COMMIT", "a split")
    commits(gate.lock(2), (large.merge, gate.lead), "COMMIT", "a merge")
    commits(gate.lock(20), (lambda: large.split(38), gate.split), gate.lock(3) + "; COMMIT", "two splits")
    check(query(gate.other, "SELECT sum(v) FROM changed_large"), [(1,)], "the write in the absorbed shard")


def large_after_several_changes(c):
    """A lone client's locks pass through several splits and merges, and end in a shard where its replay is large."""
    t = Table(c, "gathered")
    fill = large_write(t) + ", v = v + 1 WHERE id BETWEEN {} AND {}"
    for cuts, spans, changes in (((15, 30), (1, 14, 15, 29, 30, 40), "merge merge"), ((20,), (1, 15, 21, 35), "30 merge merge"),
                                 ((20,), (1, 15, 21, 35), "merge 38"), ((33, 36), (1, 30, 34, 39), "merge merge"),
                                 ((33,), (1, 30, 34, 39), "36 lead merge merge"), ((33,), (1, 30, 34, 39), "merge 36")):
        for row in cuts:
            t.split(row)
        ranges = list(zip(spans[::2], spans[1::2]))
        holder = t.begin(*(fill.format(*x) for x in ranges))
        for change in changes.split():
            t.split(change) if change.isdigit() else getattr(t, change)()
        check(outcome(holder, "COMMIT"), None, f"rows {ranges} after {changes}")
        check(query(t.other, "SELECT sum(v) FROM gathered"), [(sum(b - a + 1 for a, b in ranges),)], "the writes")
        query(t.other, "UPDATE gathered SET v = 0, filler = ''")
        while len(t.shards()) > 1:
            t.merge()


def splits_in_every_replay(c):
    """Splits that keep interrupting a slow replay wait for it in the end."""
    t = Table(c, "hounded")
    holder = t.begin("UPDATE hounded SET v = 1 WHERE id = 40", "SELECT pg_sleep(0.5)")
    t.split(1)
    result = POOL.submit(outcome, holder, "COMMIT")
    for row in range(2, 40):
        if concurrent.futures.wait([result], 0.15).done:
            break
        t.split(row)
    check(result.result(120), None, "COMMIT")


def large_absorbs_lost_lock(c):
    """A merge does not hide that the absorbed shard has lost a lock."""
    t = Table(c, "absorbing")
    fill = large_write(t) + " WHERE id BETWEEN 1 AND 30"
    t.split(38)
    t.lead()
    holder = t.begin(t.lock(39), fill)
    writer = t.begin("UPDATE absorbing SET v = 1 WHERE id = 40",  # In its replay, that lock becomes an intent.
                     "UPDATE absorbing SET filler = repeat('x', 300000) WHERE id BETWEEN 31 AND 36")
    c.kill(t.leader)
    query(t.other, f"{t.lock(39)}; {t.lock(40)}")
    c.start(t.leader)
    t.merge()
    check(outcome(holder, "COMMIT"), LOST, "COMMIT")
    check(outcome(writer, "COMMIT"), LOST, "the writer's COMMIT")


def reused_sequence_values(c):
    """A statement that runs again keeps its sequence values, unless it could replace a higher one with them."""
    t = Table(c, "versioned")
    query(t.other, "CREATE SEQUENCE versions")
    bump = "UPDATE versioned SET v = nextval('versions') WHERE id = 40"
    paused = "UPDATE versioned SET v = nextval('versions') + length(pg_advisory_xact_lock(40)::text) WHERE id = 40"
    for node in None, 1, 3:
        query(t.other, "SELECT pg_advisory_lock(40)")
        result = t.wait(c.connect(), paused + " RETURNING v")
        last = query(t.other, "SELECT last_value FROM versions")
        t.lead()  # A single statement loses its row lock.
        if node:
            last = query(c.connect(node), bump + " RETURNING v")
        query(t.other, "SELECT pg_advisory_unlock(40)")
        stored = result.result(60)
        check(stored > last if node else stored == last, True, f"{stored} after {last} of node {node}")
    # In a block, the second run finds a new row, and reaches it first.
    query(t.other, "INSERT INTO versioned SELECT generate_series(41, 3000), 0")
    t.split(2900)
    t.lead()
    rival, waiter = t.begin("UPDATE versioned SET v = 1 WHERE id = 3000"), t.begin(level=LEVELS[2])
    result = t.wait(waiter, "UPDATE versioned SET v = nextval('versions') WHERE random() < 2")
    last = query(rival, "INSERT INTO versioned VALUES (0, nextval('versions')) RETURNING v")
    query(rival, "COMMIT")
    check(result.result(60), None, "the UPDATE in a block")
    stored = query(waiter, "COMMIT; SELECT v FROM versioned WHERE id = 0")
    check(stored >= last, True, f"{stored} after {last}, in a block")
    # The second run has already reused some values when it waits for the rival.
    rival = c.connect(3)
    query(t.other, "SELECT pg_advisory_lock(3000)")
    query(waiter, "SET default_transaction_isolation = 'read committed'")
    result = t.wait(waiter, "UPDATE versioned SET v = nextval('versions') + "
                            "CASE id WHEN 3000 THEN length(pg_advisory_xact_lock(id)::text) ELSE 0 END")
    t.lead()
    query(rival, "BEGIN; " + t.lock(3000, "UPDATE NOWAIT"))
    query(t.other, "SELECT pg_advisory_unlock(3000)")
    blockers = f"SELECT pg_blocking_pids({waiter.get_backend_pid()})"
    await_that(lambda: query(t.other, blockers) == [([rival.get_backend_pid()],)], "the second run waits")
    last = query(rival, "UPDATE versioned SET v = nextval('versions') WHERE id = 3000 RETURNING v")
    query(rival, "COMMIT")
    check(result.result(60), None, "the UPDATE that waits")
    check(query(waiter, "SELECT v FROM versioned WHERE id = 3000") > last, True, "its value is higher")


def split_before_load(c):
    """A load into an empty table without a key takes a lock there first. The table goes to a new shard before its rows are sent."""
    gate, last = Table(c, "gate"), Table(c, "last")
    query(gate.other, "CREATE TABLE keyless (id int)")
    rival, loader = gate.begin(gate.lock(1)), gate.begin(level=LEVELS[2])
    load = gate.wait(loader, f"INSERT INTO keyless SELECT generate_series(-1100, 0) UNION ALL SELECT id FROM ({gate.lock(1)}) locked "
                             "UNION ALL SELECT generate_series(2, 5000)")
    last.split()
    query(rival, "ROLLBACK")
    check(load.result(60), None, "the load")
    check(outcome(loader, f"{gate.lock(2)}; COMMIT"), None, "its commit")
    check(query(gate.other, "SELECT count(*) FROM keyless"), [(6101,)], "the rows")


def late_contact(c):
    """A new workspace does not vouch for the lock that its transaction took in the shard that had the row before."""
    query(c.connect(), "CREATE TABLE late_child (id int)")
    t = Table(c, "late")
    query(t.other, "ALTER TABLE late_child ADD FOREIGN KEY (id) REFERENCES late")
    cases = ((21, t.lock(22)), (23, t.lock(23)), (24, "UPDATE late SET v = 1 WHERE id = 24"))
    holders = [t.begin(t.lock(row, "SHARE")) for row, _ in cases]
    cases += ((25, t.lock(25)), (26, "INSERT INTO late_child VALUES (26)"))
    holders += [t.begin(f"INSERT INTO late_child VALUES ({row})") for row in (25, 26)]
    t.split()
    t.lead()
    c.kill(t.leader)
    for holder, (row, sql) in zip(holders, cases):
        query(t.other, t.lock(row))
        check(outcome(holder, f"{sql}; COMMIT"), LOST, f"the holder of row {row}")
    c.start(t.leader)


def refused_first_request(c):
    """A first request that a split has turned away holds no lock, so the locks taken after it can outlast a crash."""
    divided, t = Table(c, "turning_away"), Table(c, "afterwards")
    holders = []
    for row, sql in enumerate((divided.lock(30), "UPDATE turning_away SET v = v + 1 WHERE id = 31")):
        rival, holder = divided.begin(divided.lock(30 + row)), divided.begin()
        holders.append((rival, holder, divided.wait(holder, sql)))
    divided.split()
    divided.lead()  # The crash spares this shard.
    for row, (rival, holder, waiting) in enumerate(holders, 1):
        query(rival, "ROLLBACK")
        waiting.result(60)
        query(holder, t.lock(row))
    c.kill(t.leader)
    check([outcome(holder, "COMMIT") for _, holder, _ in holders], [None, None], "the commits")
    c.start(t.leader)


def resharding(c):
    t = Table(c, "spread")
    holder = t.begin(t.lock(1))
    job = POOL.submit(query, c.connect(), "ALTER TABLE spread SET (sharding = 'hash', shards = 2)")
    await_that(lambda: job.done() or query(t.other, "SELECT 1 FROM sherd_jobs WHERE state = 'switching'"), "the cutover")
    check(t.refused(1), MODES, "before the cutover")
    query(holder, "UPDATE spread SET v = 1 WHERE id = 1; COMMIT")
    job.result(120)
    check(query(t.other, "SELECT sum(v) FROM spread"), [(1,)], "the write")


def graceful_stop(c):
    t = Table(c, "stopped")
    through(t, t.stop)
    c.start(t.leader)


def crash(c):
    t = Table(c, "crashed")
    write = "UPDATE crashed SET v = v + 1 WHERE id = {}".format
    # What the holder has done; what another then does, and whether that commits; how the holder goes on.
    cases = [(t.lock(1), None, True, write(1), None),
             (t.lock(2), None, True, "COMMIT", None),
             (t.lock(3, "KEY SHARE"), write(3), True, "COMMIT", None),
             (t.lock(4, "SHARE"), t.lock(4, "SHARE"), False, "COMMIT", None),
             (t.lock(5), t.lock(5), True, write(5), LOST),
             (t.lock(6), t.lock(6, "KEY SHARE"), True, "COMMIT", LOST),
             (t.lock(7), t.lock(7), False, write(7), LOST),
             (write(8), write(8), True, "COMMIT", LOST),
             (write(9), t.lock(9, "SHARE"), True, "COMMIT", LOST)]
    holders = [t.begin("SET LOCAL statement_timeout = '20s'", case[0], level=LEVELS[i % 3]) for i, case in enumerate(cases)]
    named = t.begin(write(20), "SAVEPOINT s")
    query(named, "SELECT sherd_transaction_id()")
    query(named, "ROLLBACK TO s")
    c.kill(t.leader)
    check(outcome(named, "COMMIT"), "40001", "a commit under another ID than the client has")
    rivals = [t.begin(sql, *["COMMIT"] * commits) for _, sql, commits, _, _ in cases if sql is not None]
    for holder, (held, _, _, last, wanted) in zip(holders, cases):
        check(outcome(holder, last), wanted, f"{last} after {held}")
    for conn in holders + rivals:
        conn.close()


def stop_without_majority(c):
    """The last node does not keep trying to release locks on a shard that has stopped."""
    holder = c.connect()
    query(holder, "CREATE TABLE abandoned AS SELECT 0 AS v")
    shard, = query(holder, "SELECT max(shard_id) FROM sherd_table_shards WHERE tablename = 'abandoned'")[0]
    log = Path(c.dir, "node1", "log", "system.log")
    skipped = len(log.read_text())
    c.cli("shard", "lead", str(shard), "--node", "3", "-p", str(c.port + 1))
    query(holder, "BEGIN")
    query(holder, "UPDATE abandoned SET v = 1")
    check(query(holder, "SELECT v FROM abandoned FOR UPDATE"), [(1,)], "the write")
    c.kill(2)
    c.kill(3)
    stop_node(c, 1)
    said = log.read_text()[skipped:]
    check(f"not waiting for shard {shard}," in said, True, "the node has given up the rollback")
    holder.close()


CASES = (leader_moves, split_and_merge, split_in_replay, released, first_request, open_cursor, deleted_row, order_of_waiters,
         single_waiter, deadlock, same_results, changed_since, half_prepared, undone_statements, passed_over, stored_code,
         row_limit, error_after_move, lock_table_after_move, id_after_move, try_lock_after_move, refused_in_replay,
         replay_after_conflict, large_elsewhere, large_between_runs, large_replayed_twice, large_after_split, split_before_load,
         large_in_changed_shard, large_after_several_changes, large_absorbs_lost_lock, reused_sequence_values, late_contact, resharding,
         refused_first_request, splits_in_every_replay, graceful_stop, crash, stop_without_majority)


def main():
    with Cluster() as c:
        c.cli("shard", "balance", "off", "-p", str(c.port + 1))
        for case in CASES:
            if len(sys.argv) == 1 or case.__name__ in sys.argv:
                case(c)
                print(f"{case.__name__}: ok", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

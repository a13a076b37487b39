#!/usr/bin/python3
"""A forwarded transaction holds its locks like any other, and counts against the limits of the node that runs it."""
import contextlib
import os
import select
import signal
import sys

from cluster import Cluster
from server import await_that, expect, run_cases
from test_forward import forwarded
from wire import Wire, fields, row

# Node 1 leads the rows. Without a route, node 3 forwards to node 1, and node 1 to node 2.
HOME, CONNECTIONS = 3, 12
SCHEMA = """
CREATE TABLE entry (id serial PRIMARY KEY); CREATE TABLE looked_at (id int PRIMARY KEY); CREATE TABLE unrelated (id int);
CREATE TABLE claimed (id int PRIMARY KEY); CREATE TABLE gate (id int PRIMARY KEY, n int);
INSERT INTO gate VALUES (1, 0); INSERT INTO claimed VALUES (1);
CREATE PROCEDURE book() LANGUAGE plpgsql AS $$ BEGIN
    PERFORM FROM looked_at; PERFORM FROM claimed FOR SHARE; INSERT INTO entry DEFAULT VALUES; UPDATE gate SET n = n + 1; END $$;
CREATE FUNCTION hoard() RETURNS text LANGUAGE plpgsql AS $$ DECLARE a text; b text; BEGIN
    a := repeat('x', 70000000 + (random() * 0)::int); b := repeat('y', length(a)); RETURN 'fits';
    EXCEPTION WHEN OTHERS THEN RETURN SQLSTATE; END $$"""
MODES = ["ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE", "EXCLUSIVE",
         "ACCESS EXCLUSIVE"]
CONFLICTS = {"looked_at": MODES[7:], "claimed": MODES[6:], "entry": MODES[4:], "unrelated": []}  # as in PostgreSQL


def session(cluster, node, mode="off"):
    settings = {"sherd.forward_calls": mode, "default_transaction_isolation": "read committed"}
    return contextlib.closing(Wire(cluster.sql_port(node), timeout=60, settings=settings))


def errors(messages):
    return [fields(body)["C"] for kind, body in messages if kind == b"E"]


def start(wire, sql):
    wire.send((b"Q", sql.encode() + b"\0"))


def has_answer(wire, seconds=0):
    return bool(select.select([wire.s], [], [], seconds)[0])


def pid_of(wire):
    return wire.rows("SELECT pg_backend_pid()")[0][0]


def blockers(watcher, pid):
    return watcher.rows(f"SELECT unnest(pg_blocking_pids({pid}))")


@contextlib.contextmanager
def waiting_call(cluster):
    """A forwarded call that has its table locks, and waits for the row of a holder."""
    with session(cluster, 2) as holder, session(cluster, HOME, "always") as caller:
        pid = pid_of(caller)
        holder.rows("BEGIN; UPDATE gate SET n = n")
        start(caller, "CALL book()")
        await_that(lambda: blockers(holder, pid), "the call waits")
        yield holder, caller, pid


def conflicts_in_all_modes(cluster):
    before = forwarded(cluster, HOME, "committed_here")
    with waiting_call(cluster) as (holder, caller, pid), contextlib.ExitStack() as stack:
        lockers = [stack.enter_context(session(cluster, node)) for node in (1, 2, 3)]
        shown = holder.rows(f"SELECT relation::regclass::text, mode FROM pg_locks WHERE pid = {pid} AND locktype = 'relation' AND granted")
        expect({("looked_at", "AccessShareLock"), ("claimed", "RowShareLock"), ("entry", "RowExclusiveLock")} <= set(shown), shown)
        for table, conflicts in CONFLICTS.items():
            for i, mode in enumerate(MODES):
                got = errors(lockers[i % 3].query(f"BEGIN; LOCK {table} IN {mode} MODE NOWAIT"))
                lockers[i % 3].rows("END")
                expect(got == ["55P03"] * (mode in conflicts), f"{table}, {mode}: {got}")
        for locker, sql in zip(lockers, ("TRUNCATE entry", "ALTER TABLE looked_at ADD x int", "DROP TABLE claimed")):
            expect(errors(locker.query(f"SET LOCAL lock_timeout = 50; {sql}")) == ["55P03"], f"{sql} has not waited")
        holder.rows("COMMIT")
        expect(not errors(caller.until(b"Z")), "the call has failed")
    expect(forwarded(cluster, HOME, "committed_here") == before + 1, "the call has lost its place")


def locks_come_back(cluster):
    """The home is stopped while the transaction is on its way back, so that no router has it."""
    with waiting_call(cluster) as (holder, caller, pid), session(cluster, 1) as locker:
        locker_pid = pid_of(locker)
        start(locker, "BEGIN; LOCK entry IN EXCLUSIVE MODE; SELECT count(*) FROM entry")
        await_that(lambda: blockers(holder, locker_pid) == [(pid,)], "LOCK waits for the call")
        os.kill(cluster.pid(HOME), signal.SIGSTOP)
        try:
            holder.rows("ROLLBACK")
            has_answer(locker, 0.3)  # A lock that has missed the call is granted by now.
        finally:
            os.kill(cluster.pid(HOME), signal.SIGCONT)
        first = [tuple(row(body)) for kind, body in locker.until(b"Z") if kind == b"D"]
        await_that(lambda: has_answer(caller) or blockers(holder, pid), "the call ends or waits")
        expect(first == locker.rows("SELECT count(*) FROM entry"), "the table has changed under the lock")
        locker.rows("COMMIT")
        expect(not errors(caller.until(b"Z")), "the call has failed")


def deadlock_is_found(cluster):
    with waiting_call(cluster) as (holder, caller, _):
        got = errors(holder.query("LOCK entry IN SHARE MODE"))
        holder.rows("END")
        got += errors(caller.until(b"Z"))
        expect(got in ([], ["40P01"]), got)  # A victim may run again by itself.


def cancel_releases(cluster):
    with waiting_call(cluster) as (holder, caller, _):
        caller.cancel(cluster.sql_port(HOME))
        expect(errors(caller.until(b"Z")) == ["57014"], "it was not cancelled")
        holder.rows("LOCK entry, claimed, looked_at; COMMIT")


def declined_run_leaves_no_row_lock(cluster):
    with session(cluster, 1, "always") as wire:
        for _ in range(50):
            wire.rows("SELECT FROM gate FOR UPDATE NOWAIT; SELECT pg_backend_pid()")


def declined_run_hands_back_values(cluster):
    """The run at home reuses the sequence value of the declined run, unless the sequence has moved on."""
    rivals = {"SELECT 1": "1", "SELECT nextval('versions')": "3", "SELECT setval('versions', 50)": "51"}
    with session(cluster, 2) as holder, session(cluster, HOME, "always") as caller:
        pid = pid_of(caller)
        for rival, expected in rivals.items():
            holder.rows("DROP SEQUENCE IF EXISTS versions; CREATE SEQUENCE versions")
            holder.rows("BEGIN; UPDATE gate SET n = n")
            before = forwarded(cluster, HOME, "declined")
            start(caller, "DO $$ BEGIN PERFORM nextval('versions'); UPDATE gate SET n = n; PERFORM pg_backend_pid(); END $$")
            await_that(lambda: blockers(holder, pid), "the call waits")
            holder.rows(f"{rival}; COMMIT")
            expect(not errors(caller.until(b"Z")), "the call has failed")
            expect(forwarded(cluster, HOME, "declined") == before + 1, "the call was not declined")
            got = caller.rows("SELECT lastval()")
            expect(got == [(expected,)], f"{got} after {rival}")


def full_node_declines(cluster):
    """The waiting call must have the node's last place. It is declined itself if a connection that is closing still has that.
    Later rounds follow the routes that the first one has learned, and these end at the leader."""
    def second_call_is_declined():
        cluster.cli("shard", "lead", "2", "--node", "1", "-p", str(cluster.sql_port(HOME) + 1))
        with session(cluster, HOME, "always") as caller, waiting_call(cluster) as (holder, waiter, _):
            before = forwarded(cluster, HOME, "declined")
            caller.rows("SELECT count(*) FROM entry")
            is_declined = forwarded(cluster, HOME, "declined") == before + 1
            if is_declined:
                stack.enter_context(session(cluster, 1))  # A forwarded one keeps no client out.
            holder.rows("COMMIT")
            expect(not errors(waiter.until(b"Z")), "the call has failed")
            return is_declined

    cluster.kill(1)  # It must not matter which node has started last.
    cluster.start(1)
    cluster.connect_retry(1).close()
    with contextlib.ExitStack() as stack:
        for _ in range(CONNECTIONS - 1):
            stack.enter_context(session(cluster, 1))
        await_that(second_call_is_declined, "a full node declines a transaction")


def large_run_goes_home(cluster):
    with session(cluster, HOME, "always") as caller:
        before = forwarded(cluster, HOME, "declined")
        expect(caller.rows("SELECT hoard()") == [("fits",)], "it has met the other node's limit")
        expect(forwarded(cluster, HOME, "declined") == before + 1, "it has used more than a quarter of the other node's memory")


def death_of_the_home_releases(cluster):
    with waiting_call(cluster) as (holder, _, _):
        before = holder.rows("SELECT count(*) FROM entry")
        cluster.kill(HOME)
        cluster.start(HOME)
        holder.rows("COMMIT")
        expect(holder.rows("BEGIN; LOCK entry; SELECT count(*) FROM entry") == before, "the call has committed")


def death_of_the_guest_keeps_the_order(cluster):
    """The call runs again, before the lock or after it."""
    with waiting_call(cluster) as (holder, caller, pid), session(cluster, 2) as locker:
        (before,), = holder.rows("SELECT count(*) FROM entry")
        locker_pid = pid_of(locker)
        start(locker, "BEGIN; LOCK entry IN EXCLUSIVE MODE")
        await_that(lambda: blockers(holder, locker_pid) == [(pid,)], "LOCK waits for the call")
        cluster.kill(1)
        holder.query("ROLLBACK")
        expect(not errors(locker.until(b"Z")), "LOCK has failed")
        expect(locker.rows("SELECT count(*) FROM entry") == [(before,)], "the call has passed the lock")
        locker.rows("COMMIT")
        expect(not errors(caller.until(b"Z")), "the call has failed")
        expect(locker.rows("SELECT count(*) - 1 FROM entry") == [(before,)], "the call has not counted once")


def main():
    os.environ.update(SHERDD_SQL_CONNECTIONS_MAX=str(CONNECTIONS), SHERDD_NODE_MEMORY_MB="512", SHERDD_SQL_SESSION_MEMORY_MB="400")
    cases = (full_node_declines, conflicts_in_all_modes, locks_come_back, deadlock_is_found, cancel_releases,
             declined_run_leaves_no_row_lock, declined_run_hands_back_values, large_run_goes_home, death_of_the_home_releases,
             death_of_the_guest_keeps_the_order)
    with Cluster() as cluster:
        cluster.cli("shard", "balance", "off", "-p", str(cluster.sql_port(1) + 1))
        with session(cluster, HOME) as wire:
            wire.rows(SCHEMA)
        return run_cases([(case.__name__, lambda case=case: case(cluster)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())

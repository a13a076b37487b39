#!/usr/bin/python3
"""What gives locks back: ROLLBACK TO after its shard has changed, the end of a transaction inside a request, and a timeout
that comes together with the grant."""
import os
import sys
import threading

from cluster import Cluster, query
from test_row_locks import LEVELS, MODES, Table, check, outcome


def after_error(c):
    """A failed block is replayed like any other."""
    t = Table(c, "failed")
    errors = ("SELECT 1 / 0", "SELECT 1 / (g - 1) FROM generate_series(1, 2) g", "DO $$ BEGIN PERFORM 1 / 0; END $$")
    for i, (level, change, error) in enumerate(zip(LEVELS, (t.lead, t.split, t.lead), errors)):
        kept, undone = 20 + i, 30 + i
        conn = t.begin(f"UPDATE failed SET v = 1 WHERE id = {kept}", "SAVEPOINT a",
                       f"UPDATE failed SET v = 1 WHERE id = {undone}", "SELECT pg_advisory_xact_lock(1)", level=level)
        change()
        check(outcome(conn, error), "22012", error)
        check(outcome(conn, "ROLLBACK TO a"), None, f"ROLLBACK TO at {level}")
        check((t.refused(kept), t.refused(undone)), (MODES[1:], ()), "the row locks")
        check(query(t.other, "SELECT pg_try_advisory_xact_lock(1)"), [(True,)], "the advisory lock")
        query(conn, "COMMIT")
    check(query(t.other, "SELECT id FROM failed WHERE v = 1 ORDER BY id"), [(20,), (21,), (22,)], "the writes")


def same_request(c):
    """A transaction does not meet the locks of the one before it."""
    Table(c, "chained")
    claim = "SELECT count(*) FROM (SELECT FROM chained FOR UPDATE SKIP LOCKED) s"
    for node in (1, 2, 3):
        for conn in (c.connect(node), c.connect(node)):
            for end in ("COMMIT", "ROLLBACK"):
                check(outcome(conn, f"BEGIN; {claim}; {end} AND CHAIN; {claim}"), [(40,)], f"a claim after {end}")
                query(conn, "ROLLBACK")
                check(outcome(conn, "DO $$ BEGIN FOR i IN 1..3 LOOP PERFORM FROM chained WHERE id = 1 FOR UPDATE NOWAIT; "
                                    f"{end}; END LOOP; END $$"), None, f"NOWAIT after {end}")


def timeout_at_grant(c):
    """The session has an advisory lock exactly if its statement has succeeded."""
    holder, waiter = c.connect(1), c.connect(2)
    delay = 0.015
    for _ in range(80):
        query(holder, "SELECT pg_advisory_lock(5)")
        unlock = threading.Timer(delay, query, (holder, "SELECT pg_advisory_unlock(5)"))
        unlock.start()
        has_failed = outcome(waiter, "SET LOCAL statement_timeout = 20; SELECT pg_advisory_lock(5)") == "57014"
        unlock.join()
        check(query(waiter, "SELECT pg_advisory_unlock(5)"), [(not has_failed,)], "whether the waiter has the lock")
        delay = max(0, delay + (-0.0005 if has_failed else 0.0005))  # It stays near the end of the timeout.


def outer_savepoint_fails(c):
    """A crash has taken the writes, and no replay can bring them back."""
    t = Table(c, "nested")
    conn = t.begin("SET LOCAL sherd.auto_retry = off", "SAVEPOINT a", "UPDATE nested SET v = 1 WHERE id = 1", "SAVEPOINT b")
    c.kill(t.leader)
    check(outcome(conn, "ROLLBACK TO a"), "40001", "ROLLBACK TO")
    check(outcome(conn, "SELECT 1"), "25P02", "the next statement")
    query(conn, "ROLLBACK")
    check(query(conn, "SELECT sum(v) FROM nested"), [(0,)], "the rows")


CASES = (after_error, same_request, timeout_at_grant, outer_savepoint_fails)


def main():
    os.environ.update(SHERD_LOOPS="2", SHERD_LOOPS_SPREAD="1")  # A shard on another loop releases its locks later.
    with Cluster() as c:
        c.cli("shard", "balance", "off", "-p", str(c.port + 1))
        for case in CASES:
            if len(sys.argv) == 1 or case.__name__ in sys.argv:
                case(c)
                print(f"{case.__name__}: ok", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

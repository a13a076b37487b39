"""Advisory locks over several routers: one holder at a time, whoever is killed or stands still; and deadlocks through them."""
import contextlib
import os
import signal
import sys
import threading
import time

import psycopg2

from cluster import Cluster, query
from waiting import await_that

LEASE = 10  # seconds: meta_advisory_times


def one(conn, sql, args=None):
    return query(conn, sql, args)[0][0]


def for_all_routers(cluster):
    a, b, c = [cluster.connect_retry(n) for n in (1, 2, 3)]
    query(a, "SELECT pg_advisory_lock(1)")
    assert not one(b, "SELECT pg_try_advisory_lock(1)") and not one(b, "SELECT pg_try_advisory_lock_shared(1)")
    assert one(b, "SELECT pg_try_advisory_lock(0, 1)"), "two ints are another lock than one bigint"
    assert one(a, "SELECT pg_advisory_unlock(1)")
    assert one(b, "SELECT pg_try_advisory_lock_shared(1)") and one(c, "SELECT pg_try_advisory_lock_shared(1)")
    assert not one(a, "SELECT pg_try_advisory_lock(1)")
    for conn in (b, c):
        query(conn, "SELECT pg_advisory_unlock_all()")
        conn.close()
    a.autocommit = False
    query(a, "SELECT pg_advisory_xact_lock(1)")
    d = cluster.connect(2)
    assert not one(d, "SELECT pg_try_advisory_xact_lock(1)")
    a.rollback()
    assert one(d, "SELECT pg_try_advisory_xact_lock(1)")
    a.close()
    query(d, "SELECT pg_advisory_lock(1)")
    d.close()  # its end gives them back
    e = cluster.connect(3)
    query(e, "SELECT pg_advisory_lock(1)")
    e.close()


def in_order_of_coming(cluster):
    """Twelve sessions on three routers wait; each gets the lock once, the first first, and never two at a time."""
    first = cluster.connect(1)
    query(first, "SELECT pg_advisory_lock(2)")
    got, inside, errors = [], [], []

    def wait(i):
        try:
            conn = cluster.connect(1 + i % 3)
            query(conn, "SELECT pg_advisory_lock(2)")
            inside.append(i)
            assert len(inside) == 1, inside
            got.append(i)
            time.sleep(0.005)
            inside.remove(i)
            query(conn, "SELECT pg_advisory_unlock(2)")
            conn.close()
        except Exception as e:  # shown by the main thread
            errors.append(e)

    threads = []
    for i in range(12):
        threads.append(threading.Thread(target=wait, args=(i,)))
        threads[-1].start()
        while one(first, "SELECT count(DISTINCT waiter) FROM sherd_lock_waits") <= i:
            assert not errors, errors
            time.sleep(0.01)
    # A request whose answer a cancel cuts off makes its router list its locks anew. Its waiters keep their places.
    for conn in [cluster.connect(node) for node in (1, 1, 2, 2)]:
        for point in range(1, 12):
            query(conn, f"SET sherd.force_interrupt_at = {point}; SET sherd.force_interrupt = cancel")
            with contextlib.suppress(psycopg2.errors.QueryCanceled):
                query(conn, "SELECT pg_try_advisory_lock(2)")
    query(first, "SELECT pg_advisory_unlock(2)")
    for t in threads:
        t.join(30)
    assert not errors and got == list(range(12)), (got, errors)
    first.close()


def deadlocks(cluster):
    """A cycle through an advisory lock and a row, on two routers: one of the two is told."""
    a, b = cluster.connect(1, autocommit=False), cluster.connect(2, autocommit=False)
    query(a, "SELECT pg_advisory_xact_lock(3)")
    query(b, "UPDATE t SET v = v + 1 WHERE id = 1")
    codes = []

    def ask(conn, sql):
        try:
            query(conn, sql)
            conn.commit()
        except psycopg2.Error as e:
            codes.append(e.pgcode)
            conn.rollback()

    threads = [threading.Thread(target=ask, args=x)
               for x in ((a, "UPDATE t SET v = v + 1 WHERE id = 1"), (b, "SELECT pg_advisory_xact_lock(3)"))]
    for t in threads:
        t.start()
    for t in threads:
        t.join(30)
        assert not t.is_alive()
    assert codes == ["40P01"], codes
    a.close()
    b.close()


def deadlock_through_the_queue(cluster):
    """Two sharers each queue behind an exclusive request that waits for the other sharer."""
    a, b, c, d = (cluster.connect(node, autocommit=False) for node in (1, 2, 3, 3))
    query(a, "SELECT pg_advisory_xact_lock_shared(31)")
    query(b, "SELECT pg_advisory_xact_lock_shared(32)")
    watcher = cluster.connect(1)
    codes, threads = [], []

    def ask(conn, call):
        try:
            query(conn, f"SELECT pg_advisory_xact_{call}")
        except psycopg2.Error as e:
            codes.append(e.pgcode)
        conn.rollback()

    def start(conn, call):
        threads.append(threading.Thread(target=ask, args=(conn, call), daemon=True))
        threads[-1].start()

    start(c, "lock(31)")
    start(d, "lock(32)")
    await_that(lambda: not one(watcher, "SELECT pg_try_advisory_xact_lock_shared(31) OR pg_try_advisory_xact_lock_shared(32)"), "both wait")
    start(a, "lock_shared(32)")
    start(b, "lock_shared(31)")
    for t in threads:
        t.join(30)
        assert not t.is_alive()
    assert codes == ["40P01"], codes
    for conn in (a, b, c, d, watcher):
        conn.close()


def leaders_change(cluster):
    """The lock stays with its session when the metadata group changes its leader."""
    holder = cluster.connect(2)
    query(holder, "SELECT pg_advisory_lock(4)")
    for node in (1, 3):  # one of them leads, unless it is node 2
        cluster.kill(node)
        other = cluster.connect(4 - node)
        assert not one(other, "SELECT pg_try_advisory_lock(4)")
        cluster.start(node)
        other.close()
        back = cluster.connect_retry(node)
        assert not one(back, "SELECT pg_try_advisory_lock(4)")
        back.close()
    assert one(holder, "SELECT pg_advisory_unlock(4)")
    holder.close()


def a_router_stands_still(cluster):
    """Its lock passes on only after it must have ended the session; what that session wanted to write is not there."""
    holder, other = cluster.connect(2, autocommit=False), cluster.connect(1)
    query(holder, "SELECT pg_advisory_lock(5)")
    query(holder, "UPDATE t SET v = -1 WHERE id = 2")
    begin = time.monotonic()
    os.kill(cluster.pid(2), signal.SIGSTOP)
    try:
        query(other, "SELECT pg_advisory_lock(5)")
        waited = time.monotonic() - begin
        assert waited >= LEASE - 1.5, waited  # the lease was renewed a second before, at most
        query(other, "UPDATE t SET v = 7 WHERE id = 2")
    finally:
        os.kill(cluster.pid(2), signal.SIGCONT)
    try:
        query(holder, "UPDATE t SET v = -2 WHERE id = 2")
        holder.commit()
        raise AssertionError("the session goes on without its lock")
    except psycopg2.Error:
        pass
    assert one(other, "SELECT v FROM t WHERE id = 2") == 7
    query(other, "SELECT pg_advisory_unlock(5)")
    other.close()
    return waited


def a_router_dies(cluster):
    """A new process on its node tells that the old one is gone: nobody waits for the lease then."""
    holder, other = cluster.connect(3), cluster.connect(1)
    query(holder, "SELECT pg_advisory_lock(6)")
    cluster.kill(3)
    assert not one(other, "SELECT pg_try_advisory_lock(6)")
    cluster.start(3)
    begin = time.monotonic()
    query(other, "SELECT pg_advisory_lock(6)")
    other.close()
    return time.monotonic() - begin


def main():
    with Cluster(3) as cluster:
        setup = cluster.connect_retry(1)
        query(setup, "CREATE TABLE t (id int PRIMARY KEY, v int)")
        query(setup, "INSERT INTO t VALUES (1, 0), (2, 0)")
        for_all_routers(cluster)
        in_order_of_coming(cluster)
        deadlocks(cluster)
        deadlock_through_the_queue(cluster)
        leaders_change(cluster)
        print(f"a router that stands still keeps its locks for {a_router_stands_still(cluster):.1f} s")
        print(f"one that starts again for {a_router_dies(cluster):.1f} s")
    return 0


sys.exit(main())

#!/usr/bin/python3
"""docs/operating/disk-space.md: the remedies also lead out when something other than a table's rows has filled the disk.

The cases need root, to mount; as another user they are skipped, and the test says so.

usage: test_disk_remedies.py [part of the names of the cases]
"""
import base64
import contextlib
import os
import random
import subprocess
import sys

import psycopg2

from cluster import query
from nodes.test_disk_faults import Disk, make_low, why_no_disks
from server import Server, await_that, expect, expect_text, run_cases
from wall_clocks import confirm, give_clock

MB = 1 << 20
RNG = random.Random(7)


@contextlib.contextmanager
def small_disk(size_mb=64):
    with Server() as s, contextlib.ExitStack() as stack:
        disk = Disk(s.data, size_mb=size_mb)
        stack.callback(disk.destroy)
        stack.callback(lambda: s.is_up() and s.stop())
        yield s, disk


def state_bytes(s):
    return int(subprocess.run(["du", "-sk", os.path.join(s.data, "state")], capture_output=True).stdout.split()[0]) << 10


def give_up_history(conn, keep_low=lambda: None):
    del conn.notices[:]
    await_that(lambda: keep_low() or query(conn, "VACUUM") or conn.notices, "VACUUM gives up history")
    expect("WARNING" not in "".join(conn.notices), str(conn.notices))


def refusal(conn, sql):
    """The text of the error 53100, or None if the statement works."""
    try:
        query(conn, sql)
        return None
    except psycopg2.Error as e:
        expect(e.pgcode == "53100", str(e))
        return str(e)


def notifications():
    """VACUUM frees the notifications that no listener can need, although no router deletes them after a restart."""
    def start(minutes):
        give_clock(s, minutes * 60)
        confirm(s.start().ports["grpc"])
        return s.connect()

    def send(conn, megabytes):
        payloads = [base64.b64encode(RNG.randbytes(3072)).decode() for _ in range(256 * megabytes)]
        query(conn, "SELECT count(pg_notify('c', p)) FROM unnest(%s) p", (payloads,))

    with small_disk() as (s, disk):
        conn = start(0)
        send(conn, 3)
        query(conn, "CREATE DATABASE gone")
        with contextlib.closing(s.connect("gone")) as other:
            send(other, 2)
        query(conn, "DROP DATABASE gone WITH (FORCE)")
        expect(s.stop() == 0, s.text())
        conn = start(4)
        send(conn, 1)
        give_up_history(conn, lambda: make_low(s, disk))  # The node frees space of its own when it is low.
        await_that(lambda: state_bytes(s) < 2 * MB, "the space of the old notifications comes back")
        expect(state_bytes(s) > MB // 2, "the new notifications are gone too")


def fill_journal(s, transactions):
    """Each transaction is too small for a range deletion, and too large for a record without chunks."""
    conn = s.start().connect()
    query(conn, "SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
    for _ in range(transactions):
        query(conn, "SELECT pg_logical_emit_message(true, 'p', %s::bytea)", (RNG.randbytes(3 * MB // 2),))
    return conn


def dropped_slot():
    """The space of its changes comes back by itself."""
    with small_disk(128) as (s, _):
        conn = fill_journal(s, 5)
        await_that(lambda: state_bytes(s) > 4 * MB, "the changes are stored")
        query(conn, "SELECT pg_drop_replication_slot('s')")
        await_that(lambda: state_bytes(s) < MB, "their space comes back")


def rest_of_a_slot():
    """VACUUM frees what was too little to be compacted unasked."""
    with small_disk() as (s, disk):
        conn = fill_journal(s, 2)
        query(conn, "SELECT pg_drop_replication_slot('s')")
        await_that(lambda: give_up_history(conn, lambda: make_low(s, disk)) or state_bytes(s) < MB, "the space of the changes comes back")


def large_object():
    """One that is too large for lo_unlink() is shortened first, as the hint says. Nothing makes it grow meanwhile."""
    with small_disk() as (s, _):
        conn = s.start().connect()
        query(conn, "CREATE ROLE guest; SELECT lo_create(777); GRANT SELECT ON LARGE OBJECT 777 TO guest")
        block = bytes(MB * 7 // 8) + RNG.randbytes(MB // 8)
        query(conn, "SELECT lo_put(777, i << 20, %s) FROM generate_series(0, 17) i", (block,))
        expect(s.stop() == 0, s.text())
        s.values["storage.reserve_mb"] = 1024  # It stays low, whatever is freed.
        conn = s.start().connect()
        await_that(lambda: s.metric("sherd_low_on_space"), "the server sees it")
        truncate = "SELECT lo_truncate(lo_open(777, 131072), {})"
        expect_text(refusal(conn, "SELECT lo_unlink(777)") or "", "of this size", "large object 777 with lo_truncate()", "VACUUM")
        for sql in "SELECT lo_put(777, 0, 'x')", "SELECT lo_create(778)", truncate.format(18 * MB + 1):
            expect_text(refusal(conn, sql) or sql, "no new rows")
        query(conn, "DROP OWNED BY guest; DROP ROLE guest")
        for size in 14 * MB, 10 * MB - 70, 10 * MB - 77, 6 * MB, 3 * MB - 1:
            if refusal(conn, truncate.format(size)):
                give_up_history(conn)
                query(conn, truncate.format(size))
            expect(bytes(query(conn, "SELECT lo_get(777, %s, 9)", (size - 1,))[0][0]) == block[(size - 1) % MB:][:1], f"the end at {size}")
        query(conn, "SELECT lo_unlink(777)")
        give_up_history(conn)
        await_that(lambda: state_bytes(s) < MB, "its space comes back")


def main():
    reason = why_no_disks()
    if reason is not None:
        print(f"SKIPPED: {reason}")
        return 0
    part = sys.argv[1] if len(sys.argv) > 1 else ""
    cases = notifications, dropped_slot, rest_of_a_slot, large_object
    return run_cases([(case.__name__, case) for case in cases if part in case.__name__])


if __name__ == "__main__":
    sys.exit(main())

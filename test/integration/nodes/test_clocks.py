#!/usr/bin/python3
"""docs/operating/production.md#clocks: nothing expires on the word of wrong clocks, and correcting them ends every effect."""
import contextlib
import os
import re
import shutil
import subprocess
import sys
import time

import psycopg2

from cluster import query
from server import expect_text, run_cases
from servers import Servers
from waiting import await_that, expect
from wall_clocks import ahead_s, await_time, confirm, give_clock, set_clock, try_confirm

PATIENCE_S = 60
WEEK, YEAR = 7 * 86400, 365 * 86400
KEPT = """SELECT (SELECT count(*) FROM visit), (SELECT count(*) FROM pg_database WHERE datname = 'work'),
                 (SELECT count(*) FROM sherd_backups WHERE to_ts <= %s), (SELECT wal_status FROM pg_replication_slots)"""


class Site:
    """A cluster with one of each thing that expires within a week."""

    def __init__(self, stack, nodes, values=None, clocks="WALL_CLOCK"):
        self.n = stack.enter_context(Servers(nodes, values, start=False))
        for server in self.n.values():
            give_clock(server, kind=clocks)
            server.values["backup.directories"] = f"[{self.n[1].dir}]"
        self.n.start(*self.n)
        self.db = self.n.connect()
        for sql in ("CREATE DATABASE work TEMPLATE template1 EXPIRES '2 days'", "ALTER SYSTEM SET sherd.max_slot_lag = '1d'",
                    "CREATE TABLE visit (seen timestamptz) WITH (ttl_column = seen, ttl_expire_after = '1 day', ttl_job_cron = '1 second')",
                    "CREATE TABLE tick (at timestamptz); CREATE TABLE t (id int PRIMARY KEY); CREATE EXTENSION pg_cron",
                    "SELECT cron.schedule('1 second', 'INSERT INTO tick VALUES (now())')",
                    "SELECT pg_create_logical_replication_slot('s', 'test_decoding')",
                    "INSERT INTO visit SELECT now() FROM generate_series(1, 100)",
                    f"CREATE ARCHIVE a TO 'file://{self.n[1].dir}/a' WITH (keep = '1d')"):
            query(self.db, sql)
        self.first = self.one("SELECT min(to_ts) FROM sherd_backups")
        self.kept = self.left()

    def one(self, sql, *values):
        return query(self.db, sql, values or None)[0][0]

    def left(self):
        return query(self.db, KEPT, (self.first,))[0]

    def leader(self):
        return int(re.search(r"metadata leader: node (\d)", self.n.sherd("status")[1])[1])

    def set_clocks(self, seconds):
        for server in self.n.values():
            set_clock(server, seconds)

    def await_status(self, text, code):
        def status():
            return self.n.sherd("status --check")[0], self.n.sherd("status")[1]
        await_that(lambda: (s := status())[0] == code and text in s[1], status, PATIENCE_S, interval=0.3)

    def await_jobs(self):
        """The job of pg_cron and the TTL both run."""
        query(self.db, "DELETE FROM tick; INSERT INTO visit VALUES ('2000-01-01')")
        await_that(lambda: self.one("SELECT EXISTS (TABLE tick) AND NOT EXISTS (SELECT FROM visit WHERE seen < '2001-01-01')"),
                   "the jobs run", PATIENCE_S)

    def expect_all_kept(self):
        query(self.db, "BACKUP a FULL")
        query(self.db, "BACKUP a FULL")
        expect(self.left() == self.kept and self.kept[:2] == (100, 1), f"{self.left()} are left of {self.kept}")

    def refusal(self, sql):
        try:
            query(self.db, sql)
        except psycopg2.Error as e:
            query(self.db, "ROLLBACK")
            expect(e.pgcode == "55000", e)
            return str(e)
        return expect(False, f"{sql} is accepted")


def the_leaders_clock_is_ahead(stack):
    s = Site(stack, 3)
    leader = s.leader()
    set_clock(s.n[leader], YEAR)
    s.await_status(f"the clock of node {leader} is {YEAR} s ahead", 1)
    s.db = s.n.connect(leader)
    s.await_jobs()
    s.expect_all_kept()
    expect(abs(ahead_s(s.db)) < 2, ahead_s(s.db))
    expect(s.one("SELECT abs((sherd_snapshot() >> 20) / 1000 - extract(epoch FROM now())) < 10"), "the timestamps have jumped")
    expect_text(try_confirm(s.n[leader].ports["grpc"]).stderr, "nothing was confirmed")
    set_clock(s.n[leader], 0)
    s.await_status("", 0)


def the_leaders_clocks_run_fast(stack):
    s = Site(stack, 3, {"raft.election_ms": 2000}, "ALL_CLOCKS")
    leader = s.leader()
    s.db = s.n.connect(leader % 3 + 1)
    query(s.db, "INSERT INTO visit VALUES (now() - interval '1 day' + interval '25 s')")
    begin = time.monotonic()
    while (passed := time.monotonic() - begin) < 7:
        set_clock(s.n[leader], 4 * passed)
        time.sleep(0.05)
    expect(s.left()[0] == 101 and ahead_s(s.db) < 15, f"{s.left()[0]} rows are left, and the time is {ahead_s(s.db)} s ahead")


def both_clocks_of_a_new_leader_have_jumped(stack):
    """They jump just before or just after its election."""
    n = stack.enter_context(Servers(3, start=False))
    for server in n.values():
        give_clock(server, kind="ALL_CLOCKS")
    n.start(*n)
    leader = int(re.search(r"metadata leader: node (\d)", n.sherd("status")[1])[1])
    wrong, right = (number for number in n if number != leader)
    n.kill(leader)
    set_clock(n[wrong], WEEK)
    await_that(lambda: query(n.connect(right), "SET statement_timeout = '2s'; SELECT sherd_snapshot()"), "there are timestamps",
               PATIENCE_S, tolerate=psycopg2.Error)
    seconds = query(n.connect(right), "SELECT (sherd_snapshot() >> 20) / 1000")[0][0] - time.time()
    expect(seconds < 20, f"the timestamps are {seconds} s ahead")


def one_clock_is_wrong_at_a_start(stack):
    """The time may resume from the end of the last window of timestamps, which is some seconds ahead."""
    n = stack.enter_context(Servers(3, start=False))
    for wrong in n:
        for number, server in n.items():
            give_clock(server, YEAR if number == wrong else 0)
        n.start(*n)
        times = [ahead_s(n.connect(number)) for number in n]
        expect(max(map(abs, times)) < 10, f"with a wrong clock on node {wrong}, the first statements are {times} s ahead")
        for server in n.values():
            server.stop()


def all_clocks_jump_and_are_corrected(stack):
    s = Site(stack, 1, {"storage.gc_ttl": "2s"})
    query(s.db, "INSERT INTO t VALUES (1)")
    before = s.one("SELECT now()::text")
    s.set_clocks(YEAR)
    await_time(s.db, YEAR)
    s.await_status("the clocks have jumped ahead", 1)
    during = s.one("SELECT (now() - %s * interval '1 s')::text", YEAR)
    s.expect_all_kept()
    expect(s.one("SELECT count(*) FROM tick WHERE at > now() - interval '1 day'") == 0, "a job has run by the wrong time")
    s.set_clocks(0)
    try_confirm(s.n[1].ports["grpc"])  # It must not confirm the wrong time, which the cluster may still have.
    await_time(s.db, 0)
    s.await_status("", 0)
    s.await_jobs()
    query(s.db, "INSERT INTO t VALUES (2)")
    found = s.n.sherd("bisect", "SELECT count(*) = 1 FROM t")[1]
    expect(re.search(r"the condition became false at commit \d+\n", found), found)  # Its time would be a year ahead.
    after = s.one("SELECT now()::text")
    await_that(lambda: s.one("SET sherd.read_staleness = '1s'; SELECT count(*) FROM t") == 2, "stale reads advance", 10)
    query(s.db, "RESET sherd.read_staleness; DELETE FROM t")
    confirm(s.n[1].ports["grpc"])  # The two steps cancel each other.
    s.expect_all_kept()
    expect(s.one("SELECT to_time BETWEEN %s AND now() + interval '5 s' FROM sherd_backups ORDER BY to_ts DESC", after),
           "the last backup shows another time")
    query(s.db, "SET sherd.strict_replication = off")
    for rows, at in (1, before), (2, after):
        query(s.db, f"RESTORE TABLE t AS t{rows} FROM a AT '{at}'")
        expect(s.one(f"SELECT count(*) FROM t{rows}") == rows, f"the restore at {at} is of another moment")
    expect_text(s.refusal(f"RESTORE TABLE t AS t3 FROM a AT '{during}'"), "ambiguous", "jumped over")

    def is_collected():
        del s.db.notices[:]
        query(s.db, "VACUUM VERBOSE t")
        return "cannot be removed yet" not in "".join(s.db.notices)
    await_that(is_collected, lambda: f"old versions are collected: {s.db.notices}", PATIENCE_S, interval=0.5)


def a_start_comes_a_week_later(stack):
    s = Site(stack, 1)
    expect(s.n[1].stop() == 0, s.n[1].text())
    s.set_clocks(WEEK)
    s.n.start(1)
    s.db = s.n.connect()
    expect(abs(ahead_s(s.db) - WEEK) < 2, ahead_s(s.db))
    await_that(lambda: "no second witness" in s.n.sherd("status")[1], "the status tells", PATIENCE_S, interval=0.3)
    s.expect_all_kept()
    expect(s.one("SELECT count(*) FROM tick WHERE at > now() - interval '1 day'") == 0, "a job has run by the new time")
    confirm(s.n[1].ports["grpc"])
    # The overdue incremental backup continues the first chain if it begins before the overdue full one has ended.
    is_first_needed = s.one("""SELECT EXISTS (SELECT FROM sherd_backups WHERE kind <> 'full'
                                              AND now() - interval '1 day' BETWEEN from_time AND to_time)""")

    def is_all_gone():
        query(s.db, "BACKUP a")
        return s.left()[:3] == (0, 0, is_first_needed)  # A slot has some more minutes after a start.
    await_that(is_all_gone, s.left, PATIENCE_S, interval=0.5)
    s.await_jobs()


def a_machine_wakes_a_week_later(stack):
    """Its monotonic clock jumps too, and so ends the grace that a slot has after a start."""
    s = Site(stack, 1, clocks="ALL_CLOCKS")
    s.await_jobs()
    s.set_clocks(WEEK)
    await_that(lambda: "no second witness" in s.n.sherd("status")[1], "the status tells", PATIENCE_S, interval=0.3)
    s.db = s.n.connect()
    s.expect_all_kept()
    confirm(s.n[1].ports["grpc"])
    await_that(lambda: s.left()[3] == "lost", s.left, PATIENCE_S, interval=0.5)


def two_clocks_differ_at_a_start(stack):
    """The monotonic clocks know nothing, so either wall clock may be right. The leader may be either node."""
    s = Site(stack, 3)
    s.n.kill(*s.n)
    for server, seconds in zip(s.n.values(), (-YEAR, WEEK, WEEK)):
        set_clock(server, seconds)
    for number in 1, 2:
        s.n[number].spawn()
    await_that(lambda: all("clocks agree" in s.n[number].text() for number in (1, 2)), "the starts wait", PATIENCE_S)
    expect(not any("sherdd: ready" in s.n[number].text() for number in (1, 2)), "a node serves by one clock")
    s.await_status("clocks agree", 2)
    s.n[3].spawn()
    s.n.await_ready(*s.n)
    s.db = s.n.connect(1)
    expect(abs(ahead_s(s.db) - WEEK) < 10, ahead_s(s.db))
    s.await_status("the clock of node 1 is", 1)
    s.expect_all_kept()


def a_cluster_is_put_back_behind_its_archive(stack):
    """The backups of the history that it has left would hide its own."""
    s = Site(stack, 1)
    server = s.n[1]
    expect(server.stop() == 0, server.text())
    shutil.copytree(server.data, f"{server.dir}/copy", ignore=shutil.ignore_patterns("ballast"))
    s.n.start(1)
    s.db = s.n.connect()
    query(s.db, "BACKUP a")
    server.stop()
    shutil.rmtree(server.data)
    os.rename(f"{server.dir}/copy", server.data)
    s.set_clocks(30)  # Two starts within one window of timestamps would give their jobs the same id.
    s.n.start(1)
    s.db = s.n.connect()
    for sql in "BACKUP a", "BACKUP a FULL", "DROP ARCHIVE a WITH FILES":
        expect_text(s.refusal(sql), "has not written", "at another location")
    s.await_status("has not written", 1)
    query(s.db, "DROP ARCHIVE a")
    query(s.db, f"CREATE ARCHIVE a TO 'file://{server.dir}/new'")


def a_salvage_takes_no_time_from_its_clock(stack):
    s = Site(stack, 1)
    server = s.n[1]
    s.set_clocks(WEEK)
    await_time(s.db, WEEK)
    for number, (seconds, time_s) in enumerate(((WEEK, WEEK), (225 * YEAR, WEEK), (-YEAR, 0))):
        server.stop()
        s.set_clocks(seconds)
        folder = f"{server.dir}/salvaged-{number}"
        subprocess.run([server.binary, "--config", server.config(), "--salvage", folder], env=server.environment, check=True,
                       capture_output=True)
        server.values["storage.data_dir"] = folder
        s.n.start(1)
        s.db = s.n.connect()
        expect(abs(ahead_s(s.db) - time_s) < 30 and s.one("SELECT sherd_snapshot() > 0"), f"the time is {ahead_s(s.db)} s ahead")
        if time_s != 0:
            await_that(lambda: "nothing expires by that time" in s.n.sherd("status")[1], "the doubt stays", PATIENCE_S, interval=0.3)
        expect(s.left()[:2] == (100, 1), s.left())


def a_rescue_by_a_wrong_clock(stack):
    s = Site(stack, 3)
    server = s.n[1]
    s.n.await_equal()
    s.n.kill(*s.n)

    def rescue(seconds):
        set_clock(server, seconds)
        return subprocess.run([server.binary, "--config", server.config(), "--rescue-metadata"], env=server.environment, check=False,
                              capture_output=True, text=True)
    expect_text(rescue(-WEEK).stderr, "the cluster's time has reached", "Set the clock")
    expect(rescue(WEEK).returncode == 0, "the rescue has failed")
    server.spawn()
    await_that(lambda: s.n.sherd("status")[1].count("down") > 1, "the others count as down", PATIENCE_S, interval=0.3)
    code, said = s.n.sherd("rescue --lost 2,3 --cluster one --accept-loss")
    expect(code == 0, said)
    set_clock(server, 0)
    s.db = s.n.connect()
    await_time(s.db, 0)
    s.kept = (*s.kept[:3], "lost")  # A rescue ends all slots.
    s.expect_all_kept()
    expect_text(s.refusal(re.search("RESTORE DATABASE .*;", said)[0]), "ambiguous", "last backup before the rescue")


def a_rescue_meets_later_commits(stack):
    """The rescued copy has missed an hour by which the clocks were ahead. A shard that survives has commits of that hour."""
    n = stack.enter_context(Servers(3, start=False))
    n.add(4, {"cluster.initial": None, "cluster.join": f"127.0.0.1:{n.port + 1}", "node.roles": "[shard, router]"})
    for server in n.values():
        give_clock(server)
    n.start(1, 2, 3)
    n.start(4)
    db = n.connect(4)
    query(db, "CREATE TABLE t (id int PRIMARY KEY)")
    n.says("shard move 2 --from 1 --to 4", 0)
    n.await_equal()
    n.kill(3)
    for number in 1, 2, 4:
        set_clock(n[number], 3600)
    await_time(db, 3600)
    query(db, "INSERT INTO t VALUES (1)")
    n.kill(1, 2, 4)
    set_clock(n[4], 0)
    subprocess.run([n[3].binary, "--config", n[3].config(), "--rescue-metadata"], env=n[3].environment, check=True, capture_output=True)
    n.start(3, 4)
    await_that(lambda: n.sherd("rescue --lost 1,2 --cluster one --accept-loss", via=3)[0] == 0, "the rescue", PATIENCE_S, interval=0.5)
    expect(query(n.connect(3), "TABLE t") == [(1,)], "a commit that has survived is invisible")


def a_location_has_another_archive(stack):
    s = Site(stack, 1)
    own, other = f"{s.n[1].dir}/a", f"{s.n[1].dir}/b"
    query(s.db, f"CREATE ARCHIVE b TO 'file://{other}'")
    files = sorted(os.listdir(f"{other}/m"))
    os.rename(own, f"{own}.away")
    os.symlink(other, own)
    for sql in "BACKUP a", "BACKUP a FULL", "DROP ARCHIVE a WITH FILES", "RESTORE TABLE t AS r FROM a", "VERIFY ARCHIVE a":
        expect_text(s.refusal(sql), "holds the backups of")
    expect(sorted(os.listdir(f"{other}/m")) == files, "the other archive has changed")


def a_jump_that_lasts_needs_no_operator(stack):
    s = Site(stack, 1)
    s.set_clocks(6)
    s.await_status("the clocks have jumped ahead", 1)
    s.await_jobs()
    s.await_status("", 0)


def all_clocks_are_set_back(stack):
    """Rows that took their time from such clocks would expire when the clocks are corrected."""
    s = Site(stack, 1)
    before = s.one("SELECT (now() - interval '1 min')::text")
    s.set_clocks(-3600)
    s.await_status("the clock of node 1 is 3600 s behind", 1)
    expect(abs(ahead_s(s.db)) < 2, ahead_s(s.db))
    confirm(s.n[1].ports["grpc"])
    await_time(s.db, -3600)
    s.await_jobs()
    s.await_status("", 0)
    expect_text(s.refusal(f"BEGIN; SET LOCAL sherd.as_of = '{before}'; TABLE t"), "more than once", "Give a timestamp")
    query(s.db, "BEGIN; SET LOCAL sherd.as_of = '-100ms'; TABLE t; COMMIT")


def times_are_exact_after_a_failover(stack):
    n = stack.enter_context(Servers(3, {"backup.directories": "[/]"}))
    leader = int(re.search(r"metadata leader: node (\d)", n.sherd("status")[1])[1])
    db = n.connect(leader % 3 + 1)
    query(db, "CREATE DATABASE work")
    db = n[leader % 3 + 1].connect("work")
    query(db, "CREATE TABLE t (id int PRIMARY KEY)")
    query(db, f"CREATE ARCHIVE a TO 'file://{n[1].dir}/a'")
    n[leader].stop()
    times, ahead = [], 0
    for i in range(1, 7):
        query(db, f"INSERT INTO t VALUES ({i})")
        query(db, "SELECT pg_sleep(0.1)")
        at, lead = query(db, "SELECT now()::text, (sherd_snapshot() >> 20) / 1000.0 - extract(epoch FROM now())::numeric")[0]
        times.append(at)
        ahead = max(ahead, lead)
        for setting in (f"sherd.as_of = '{at}'", "sherd.as_of = '-30ms'", "sherd.max_staleness = '30ms'"):
            query(db, f"SET {setting}")
            rows = query(db, "SELECT count(*) FROM t")[0][0]
            query(db, "RESET ALL")
            expect(rows == i, f"{setting} shows {rows} rows of {i}")
        query(db, "SELECT pg_sleep(0.1)")
    expect(ahead > 0.2, f"the timestamps were only {ahead} s ahead, so nothing was tested")
    query(db, "BACKUP a")
    query(db, f"RESTORE DATABASE work AS back FROM a AT '{times[1]}'")
    expect(query(n[leader % 3 + 1].connect("back"), "SELECT count(*) FROM t") == [(2,)], "the restore has another moment")


def run(case):
    with contextlib.ExitStack() as stack:
        case(stack)


if __name__ == "__main__":
    CASES = (the_leaders_clock_is_ahead, all_clocks_jump_and_are_corrected, a_start_comes_a_week_later, a_jump_that_lasts_needs_no_operator,
             two_clocks_differ_at_a_start, all_clocks_are_set_back, the_leaders_clocks_run_fast, one_clock_is_wrong_at_a_start,
             a_machine_wakes_a_week_later, a_cluster_is_put_back_behind_its_archive,
             a_salvage_takes_no_time_from_its_clock, a_location_has_another_archive, both_clocks_of_a_new_leader_have_jumped,
             a_rescue_by_a_wrong_clock, times_are_exact_after_a_failover, a_rescue_meets_later_commits)
    sys.exit(run_cases([(c.__name__, lambda c=c: run(c)) for c in CASES if c.__name__ in sys.argv or len(sys.argv) == 1]))

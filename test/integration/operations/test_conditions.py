#!/usr/bin/python3
"""docs/operating/alerts.md: each condition of api/condition_list.c is caused, and `sherd status`, the console and the alert report it.
The cases about keys also follow the procedures of docs/operating/equal-keys.md.

usage: test_conditions.py [--long] [CASE...]

An alert counts as firing if the metrics meet the comparisons in its expression. With --long, promtool from Debian's package also
evaluates the rules themselves over the metrics that were seen.
"""
import contextlib
import json
import os
import pathlib
import re
import secrets
import signal
import ssl
import struct
import subprocess
import sys
import tempfile
import time

import psycopg2

import peer
import wall_clocks
import zone_data
from alert_rules import EXPRESSIONS, fires, samples_of
from cluster import free_port_range, query
from server import BIN, Server, await_that, expect, expect_text, run_cases
from servers import Servers
from slow_disk import SlowDisk, library
from limits.test_survival import plant as set_failpoints
from nodes import test_replica_check as replicas
from nodes.test_regions import locality
from nodes.test_rescue import rescue_metadata
from nodes.test_scrub import damage_current, damage_row, load
from nodes.test_signals import blocked
from operations.test_backup_trials import site_with
from operations.test_console import Api
from operations.test_security import SHERD, fails, make_certs, reload, revoke, sherd
from standby import test_standby_roles as sites

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "scripts"), str(ROOT / "test" / "chaos"), str(ROOT / "test" / "apps")]
import alerts  # noqa: E402
from disk import Disk  # noqa: E402
from harness import debian_files  # noqa: E402

PATIENCE_S = 120
TRUST = "{network: 127.0.0.1/32, method: trust}"
CONDITIONS = {c.name: c for c in alerts.conditions()}
EXIT_CODES = {"notice": 0, "warning": 1, "critical": 2}
CASES = {}  # A function, and the conditions that it must see.
SIGHTINGS = []  # The name of a condition, and the samples of all nodes while it held.


def causes(*names, long=False):
    def register(fn):
        CASES[fn] = set(names), long
        return fn
    return register


class Watch:
    """The three views of a cluster, through its first node."""

    def __init__(self, *nodes, certs=None):
        self.nodes, self.flags = nodes, ["--certs", certs] if certs else []
        self.context = certs and ssl.create_default_context(cafile=f"{certs}/ca.crt")

    def status(self, *flags):
        return subprocess.run([SHERD, "status", "-p", str(self.nodes[0].ports["grpc"]), *self.flags, *flags], check=False, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_S)

    def console(self, name=None):
        found = Api(self.nodes[0].ports["http"], self.context).login("sherd").call("cluster")["findings"]
        return [x for x in found if name in {None, x["condition"]}]

    def scrape(self):
        samples = []
        for node in self.nodes:
            text = Api(node.ports["http"], self.context).request("GET", "/metrics")[1] if node.is_up() else ""
            samples += samples_of(node.ports["http"], text)
        return samples

    def alert(self, name, label=""):
        """The samples, if the alert fires."""
        samples = self.scrape()
        return samples if fires(name, samples, label) else None

    def sees_alert(self, name, label=""):
        SIGHTINGS.append((name, await_that(lambda: self.alert(name, label), f"the alert Sherd{name} fires", PATIENCE_S, interval=0.2)))

    def sees(self, name, *parts, label=""):
        """Returns what `sherd status` prints."""
        severity = CONDITIONS[name].severity

        def has_parts(findings):
            return any(x["condition"] == name and x["severity"] == severity and x["remedy"] and all(p in x["message"] for p in parts)
                       for x in findings)

        def status_with(*texts, flags=()):
            """During an election, the command may have only an error to show."""
            done = self.status(*flags)
            return done.returncode == 0 and all(text in done.stdout for text in texts) and done.stdout

        await_that(lambda: has_parts(self.console()), f"the console shows {name} with {parts}", PATIENCE_S, interval=0.2)
        self.sees_alert(name, label)
        await_that(lambda: (text := status_with(flags=["--json"])) and has_parts(json.JSONDecoder().raw_decode(text)[0]["findings"]),
                   f"--json has {name}", PATIENCE_S, interval=0.2)
        await_that(lambda: self.status("--check").returncode == max((EXIT_CODES[x["severity"]] for x in self.console()), default=0)
                   >= EXIT_CODES[severity], f"the exit code follows from {name} and the other findings", PATIENCE_S, interval=0.2)
        return await_that(lambda: status_with(*parts, f"[Sherd{name}]"), f"the status shows {name} with {parts}", PATIENCE_S, interval=0.2)

    def sees_no_answer(self, name, part):
        """Without a metadata leader, the command has only an error to show."""
        self.sees_alert(name)
        if self.nodes[0].is_up():
            await_that(lambda: [x["severity"] for x in self.console(name)] == ["critical"],
                       f"the console shows {name}", PATIENCE_S, interval=0.2)
        check = self.status("--check")
        expect(check.returncode == 2 and part in check.stdout, check.stdout)

    def sees_no(self, *names):
        await_that(lambda: not any(self.console(name) or self.alert(name) for name in names),
                   f"{names} have ended", PATIENCE_S, interval=0.2)

    def is_green(self):
        self.sees_no(*(name for name, c in CONDITIONS.items() if c.severity != "notice" and c.source == "gauge"))
        await_that(lambda: all(x["severity"] == "notice" for x in self.console()) and self.status("--check").returncode == 0,
                   "all is well", PATIENCE_S, interval=0.2)
        self.sees_no("NodesDead", "KeysDiffer")


def write_secret(path, *lines):
    with open(os.open(f"{path}.new", os.O_WRONLY | os.O_CREAT, 0o600), "w") as f:
        f.write("".join(f"{line}\n" for line in lines))
    os.rename(f"{path}.new", path)
    return path


def set_clock(s, hours, db=None):
    """With a connection, the new time is confirmed, so that things expire by it."""
    wall_clocks.set_clock(s, hours * 3600)
    if db:
        wall_clocks.await_time(db, hours * 3600)
        wall_clocks.confirm(s.ports["grpc"])


def single(stack, values=None, *, with_clock=False):
    s = stack.enter_context(Server(values=values))
    s.values["backup.directories"] = f"[{s.dir}]"
    pathlib.Path(s.dir, "failpoints").touch()
    s.environment["SHERD_FAILPOINT"] = f"@{s.dir}/failpoints"
    if with_clock:
        wall_clocks.give_clock(s)
    s.start(PATIENCE_S)
    return s, s.connect(), Watch(s)


def restart(s, values):
    expect(s.stop() == 0, s.text())
    s.values.update(values)
    s.start(PATIENCE_S)
    await_that(lambda: Api(s.ports["http"]).request("GET", "/ready")[0] == 200, "the node is ready", PATIENCE_S, interval=0.2)


def send_sighup(s, values=()):
    s.values.update(values)
    s.config()
    reload(s.process.pid, f"{s.dir}/log/system.log")


# ---- one node ----

@causes("SubscriptionStopped", "SubscriptionFailing", "SubscriptionBehind", "SubscriptionGap", "Down")
def subscriptions(stack):
    s, db, w = single(stack)
    w.is_green()
    expect_text(sherd("status", "-p", s.ports["sql"], code=2), "gRPC port", "not its SQL port")
    query(db, "CREATE TABLE t (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t")
    query(db, "CREATE DATABASE copy")
    copy, name = s.connect("copy"), '"s""1"'
    source = "CONNECTION 'host=127.0.0.1 port={} user=sherd dbname=sherd'"
    query(copy, "CREATE TABLE t (id int PRIMARY KEY)")
    query(copy, f"CREATE SUBSCRIPTION {name} {source.format(s.ports['sql'])} PUBLICATION p WITH (slot_name = s, source_timeout = 2)")
    await_that(lambda: query(copy, "SELECT state FROM sherd_subscriptions") == [("following",)], "it follows", PATIENCE_S, interval=0.2)
    query(copy, "BEGIN; LOCK t")
    query(db, "INSERT INTO t VALUES (1)")
    w.sees("SubscriptionBehind", 'subscription "s"1" of database "copy"')
    query(copy, "COMMIT")
    w.sees_no("SubscriptionBehind")
    for sql in "ALTER PUBLICATION p DROP TABLE t", "INSERT INTO t VALUES (2)", "ALTER PUBLICATION p ADD TABLE t":
        query(db, sql)
    w.sees("SubscriptionGap", 'subscription "s"1" of database "copy"')
    query(copy, f"ALTER SUBSCRIPTION {name} ENABLE")
    w.sees_no("SubscriptionGap")
    query(copy, "DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY)")
    w.sees("SubscriptionGap", "lacks a table that was dropped or emptied here")
    expect_text(query(copy, "SELECT error_hint FROM sherd_subscriptions")[0][0], "Create it again")
    query(copy, f"ALTER SUBSCRIPTION {name} REFRESH PUBLICATION")
    w.sees_no("SubscriptionGap")
    await_that(lambda: query(copy, "SELECT state FROM sherd_subscriptions") == [("following",)],
               "the table is copied", PATIENCE_S, interval=0.2)
    query(copy, "INSERT INTO t VALUES (424242)")
    query(db, "INSERT INTO t VALUES (424242)")
    expect("424242" not in w.sees("SubscriptionStopped", 'subscription "s"1" of database "copy"', "23505"), "a row is quoted")
    expect([j["state"] for j in Api(s.ports["http"]).login("sherd").call("jobs")["jobs"] if j["kind"] == "subscription"] == ["stopped"],
           "the console's list of jobs does not say that it has stopped")

    s.stop(signal.SIGKILL)
    w.sees_no_answer("Down", "cannot connect")
    s.start(PATIENCE_S)
    w.sees_alert("SubscriptionStopped", r'subscription="s\"1"')  # Nobody has asked for a status since the start.
    expect(s.metric("sherd_subscriptions_stopped") == 1, "a restart has hidden it")
    await_that(lambda: w.status("--check").returncode == 1,
               "the shards have reported their leaders, and the warning is left", PATIENCE_S, interval=0.2)

    copy = s.connect("copy")
    query(copy, f"ALTER SUBSCRIPTION {name} SET (disable_on_error)")
    await_that(lambda: query(copy, "SELECT state FROM sherd_subscriptions") == [("disabled",)],
               "the error disables it", PATIENCE_S, interval=0.2)
    w.sees("SubscriptionStopped", "23505")
    query(copy, f"ALTER SUBSCRIPTION {name} {source.format(free_port_range(1))}")
    query(copy, f"ALTER SUBSCRIPTION {name} ENABLE")
    w.sees("SubscriptionFailing", "tries again after error 08")
    w.sees_no("SubscriptionStopped")
    query(copy, f"ALTER SUBSCRIPTION {name} DISABLE")
    w.sees_no("SubscriptionFailing")
    w.is_green()


@causes("ArchiveFailing", "BackupFailed", "ArchiveDamaged", "ArchiveUnusable", "ArchiveGap", "TrialRestoreFailed")
def archives(stack):
    s, db, w = single(stack)
    query(db, "CREATE TABLE t AS SELECT generate_series(1, 100) id")
    query(db, f"CREATE ARCHIVE a TO 'file://{s.dir}/store/a'")
    w.is_green()
    os.rename(f"{s.dir}/store", f"{s.dir}/away")
    pathlib.Path(s.dir, "store").touch()
    query(db, "INSERT INTO t VALUES (0)")
    fails("store", query, db, f"BACKUP CLUSTER TO 'file://{s.dir}/store/once'")
    expect(s.metric("sherd_archive_failures_total") == 1, "a backup that fails at its start is not counted")
    fails("store", query, db, "BACKUP a")
    w.sees("ArchiveFailing", 'archive "a" is failing', label='archive="a"')
    w.sees("BackupFailed", "on node 1")
    os.remove(f"{s.dir}/store")
    os.rename(f"{s.dir}/away", f"{s.dir}/store")
    for statement in "BACKUP a", "BACKUP a FULL", "BACKUP a":
        query(db, statement)
    w.sees_no("ArchiveFailing", "ArchiveGap")
    w.is_green()

    query(db, "ALTER ARCHIVE a PAUSE")
    file = max(pathlib.Path(s.dir, "store/a/d").glob("*/*"), key=lambda p: p.stat().st_size)
    file.unlink()
    fails(file.name, query, db, "VERIFY ARCHIVE a")
    w.sees("ArchiveDamaged", file.name, label='archive="a"')
    w.sees("ArchiveUnusable", 'archive "a"')
    query(db, "BACKUP a")
    w.sees_no("ArchiveUnusable")
    newest = max(pathlib.Path(s.dir, "store/a/d").glob("*/*"))
    newest.rename(f"{s.dir}/file")
    fails(newest.name, query, db, "VERIFY ARCHIVE a RESTORE")
    w.sees("TrialRestoreFailed", newest.name, label='archive="a"')
    os.rename(f"{s.dir}/file", newest)
    query(db, "VERIFY ARCHIVE a RESTORE")
    w.sees_no("TrialRestoreFailed")

    manifests = sorted(pathlib.Path(s.dir, "store/a/m").rglob("*.*"))
    for manifest in manifests[:max(i for i, m in enumerate(manifests) if m.suffix == ".full")]:
        manifest.unlink()
    for _ in range(2):
        query(db, "BACKUP a")
        w.sees("ArchiveGap", 'archive "a" has a gap from')


@causes("ArchiveFailing")
def key_of_older_backups_is_lost(stack):
    keys = pathlib.Path(stack.enter_context(tempfile.NamedTemporaryFile()).name)
    old, new = "1a" * 32 + "\n", "2b" * 32 + "\n"
    keys.write_text(old)
    s, db, w = single(stack, {"backup.key_file": str(keys)}, with_clock=True)
    query(db, f"CREATE ARCHIVE a TO 'file://{s.dir}/a' WITH (verify = '1h', changes = '1d')")
    keys.write_text(new + old)
    query(db, "BACKUP a FULL")
    keys.write_text(new)
    set_clock(s, 3)
    w.sees("ArchiveFailing", "no verification has passed")
    expect(query(db, "SELECT state FROM sherd_archives") == [("failing",)], "the view disagrees with the status")
    keys.write_text(new + old)
    query(db, "VERIFY ARCHIVE a")
    w.sees_no("ArchiveFailing")


@causes("SwitchUnfinished", "WayBackDead", "SlotBehind", "SlotLost", "BackupBehind", "ArchiveGap", "LongTransaction",
        "GarbageCollectionHeldBack", "TrialRestoreOverdue", "ArchiveMissing")
def hours_pass(stack):
    s, db, w = single(stack, with_clock=True)
    query(db, "CREATE TABLE t (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t")
    query(db, f"CREATE ARCHIVE a TO 'file://{s.dir}/a'")
    query(db, "ALTER ARCHIVE a PAUSE")
    query(db, "ALTER ARCHIVE a SET (trial = '1h')")
    way_back = "sherd_migrate_0123456789ab"
    query(db, "SET application_name = 'sherd migrate'")
    for slot in way_back, "sherd_migrate_trial_0123456789ab", "sherd_migrate_feed":
        query(db, "SELECT pg_create_logical_replication_slot(%s, 'pgoutput')", [slot])
    query(db, f"ALTER DATABASE sherd SET sherd_migrate.pause = '{int(time.time())} back'")
    old = s.connect()
    query(old, "BEGIN; TABLE t")
    w.is_green()
    set_clock(s, 0.1, db)
    w.sees("SwitchUnfinished", '"sherd migrate back"', 'database "sherd"', label='database="sherd"')
    query(db, "ALTER DATABASE sherd RESET sherd_migrate.pause")
    w.sees("WayBackDead", 'database "sherd"', "has not connected", label=f'slot="{way_back}"')
    expect(len(w.console("WayBackDead")) == 1, "another slot is taken for a way back")
    query(db, "INSERT INTO t VALUES (1)")
    set_clock(s, 3, db)
    w.sees("WayBackDead", "has not applied a commit")
    w.sees("SlotBehind", f'"{way_back}"', label=f'slot="{way_back}"')
    w.sees("BackupBehind", 'archive "a" is paused', label='archive="a"')
    w.sees("TrialRestoreOverdue", "no successful trial restore", label='archive="a"')
    w.sees("LongTransaction", f"session {old.get_backend_pid()}")
    w.sees("GarbageCollectionHeldBack", 'archive "a" holds back', label='holder="archive"')
    query(db, "ALTER SYSTEM SET sherd.max_slot_lag = '1s'")  # A node grants this long after its start, by its monotonic clock.
    w.sees("SlotLost", "sherd.max_slot_lag", label=f'slot="{way_back}"')
    w.sees("WayBackDead", "its slot is lost")
    query(db, f"CREATE PUBLICATION {way_back}")
    query(db, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
    w.sees("WayBackDead", "its slot is gone")
    query(db, f"DROP PUBLICATION {way_back}")
    query(db, "ALTER ARCHIVE a SET (hold = '1s')")
    await_that(lambda: "released" in (query(db, "SELECT error FROM sherd_archives")[0][0] or ""),
               "the safepoint is released", PATIENCE_S, interval=0.2)
    query(db, "ALTER ARCHIVE a SET (hold = '1d')")  # Otherwise the next jump of the clock can open a second gap.
    query(db, "BACKUP a")
    w.sees("ArchiveGap", 'archive "a" has a gap from', label='archive="a"')
    query(db, "ALTER ARCHIVE a SET (keep = '1s')")
    set_clock(s, 4, db)
    query(db, "BACKUP a")
    w.sees_no("ArchiveGap")
    query(db, "DROP ARCHIVE a")
    query(db, f"CREATE ARCHIVE a TO 'file://{s.dir}/a'")
    w.sees("ArchiveGap", 'archive "a" has a gap from')
    query(db, "DROP ARCHIVE a")
    w.sees("ArchiveMissing", 'archive "a" was dropped')
    query(db, "BACKUP NOT NEEDED")
    w.sees_no("SwitchUnfinished", "WayBackDead", "SlotBehind", "SlotLost", "BackupBehind")
    w.is_green()


@causes("StandbyBehind", "RolesChanging", "OldPrimaryUnreached", "SiteReplaced", "PromotedWithoutArchive", long=True)
def standby_pair(stack):
    a, b = sites.pair(stack, "CREATE TABLE t (k int)")
    at_a, at_b = Watch(a.nodes), Watch(b.nodes)
    at_b.is_green()
    expect(Api(b.nodes.ports["http"], None).login("sherd").call("cluster")["standby"]["role"] == "standby", "the console's role")
    sites.crash_in_switchover(a, b, "STANDBY_DEMOTED")
    at_a.sees("RolesChanging", "this site is demoted")
    a.standby("promote", "--accept-loss")
    b.start()
    b.becomes(role="standby")
    b.standby("set", sites.nowhere())
    at_b.sees("StandbyBehind", "disconnected")
    b.standby("promote", "--accept-loss")
    at_b.sees("OldPrimaryUnreached", "could not connect")
    at_b.sees("PromotedWithoutArchive")
    b.standby("set", a.connection)
    a.becomes(state="replaced")
    at_a.sees("SiteReplaced")
    a.standby("rejoin", "--discard")
    at_a.is_green()
    at_b.is_green()


@causes("StandbyLacksBackupKey")
def standby_with_other_key(stack):
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
    keys = {name: secrets.token_hex(32) for name in "ab"}
    os.mkdir(f"{folder}/store")
    a, b = (site_with(stack, f"{folder}/store", {"backup.key_file": write_secret(f"{folder}/{name}", key)}) for name, key in keys.items())
    a.sql(f"CREATE ARCHIVE a TO 'file://{folder}/store/a'")
    b.standby("create", a.connection)
    w = Watch(b.nodes)
    w.sees("StandbyLacksBackupKey", "node 1 lacks key")
    os.replace(write_secret(f"{folder}/both", "\n".join(keys.values())), f"{folder}/b")
    w.sees_no("StandbyLacksBackupKey")


@causes("Defect", "ManyErrors", "LoginsRefused", "SlowDisk", "AuditLinesLost")
def recent_events(stack):
    rules = f"[{{user: stranger, method: reject}}, {TRUST}]"
    s, db, w = single(stack, {"sql.access": rules, "audit.queue": "16kB"}, with_clock=True)
    w.sees_no("Defect", "ManyErrors", "LoginsRefused", "AuditLinesLost")
    set_failpoints(s, "plan.query=fail:1")
    fails("", query, s.connect(), "SELECT 1 FROM pg_class")
    w.sees("Defect", "on node 1 in the last 60 minutes: 1")
    for _ in range(400):
        fails("syntax", query, db, "WRONG")
    w.sees("ManyErrors", "statements have failed on node 1")
    for _ in range(51):
        fails("stranger", psycopg2.connect, host="127.0.0.1", port=s.ports["sql"], user="stranger", dbname="sherd")
    w.sees("LoginsRefused", "minutes: 51")
    set_failpoints(s, "disk.sync=delay:140")
    query(db, "CREATE TABLE t (id int)")
    set_failpoints(s, "")
    w.sees("SlowDisk", "syncs on node 1")
    w.is_green()

    audit_log = pathlib.Path(s.dir, "log", "audit.log")
    send_sighup(s, {"audit.statements": "[read]"})
    await_that(lambda: s.metric("sherd_audit_queued_bytes") == 0, "the audit log is written", PATIENCE_S, interval=0.2)
    audit_log.unlink()
    audit_log.mkdir()
    await_that(lambda: [query(db, "SELECT 1") for _ in range(200)] and s.metric("sherd_audit_lines_lost_total") > 0,
               "lines are dropped", PATIENCE_S, interval=0.2)
    audit_log.rmdir()
    await_that(lambda: s.metric("sherd_audit_queued_bytes") == 0, "the audit log is written", PATIENCE_S, interval=0.2)
    # A line that the node first counts after the step of the clock would be a recent one.
    w.sees("AuditLinesLost", f"dropped audit lines on node 1 in the last 15 minutes: {int(s.metric('sherd_audit_lines_lost_total'))}")
    set_clock(s, 0.3)
    w.sees_no("AuditLinesLost", "ManyErrors", "LoginsRefused")
    expect(w.console("Defect"), "an event is forgotten too early")
    set_clock(s, 1.1)
    w.sees_no("Defect")


@causes("PlanWorse")
def worse_plan(stack):
    _, db, w = single(stack)
    query(db, "CREATE TABLE t AS SELECT i AS id, i AS k FROM generate_series(1, 20000) i; CREATE INDEX i ON t (k)")
    lookup = "SELECT id FROM t WHERE k = 7;"
    query(db, lookup * 12)
    query(db, "DROP INDEX i")
    query(db, lookup * 12)
    w.sees("PlanWorse", "statements on node 1 whose plan is clearly worse than the one before: 1")
    query(db, "CREATE INDEX i ON t (k)")
    query(db, lookup)
    w.sees_no("PlanWorse")


@causes("RevocationsOutdated")
def revocations(stack):
    s = stack.enter_context(Server(values={"sql.auth": "trust"}))
    certs = s.values["tls.dir"] = make_certs(f"{s.dir}/certs", "sherd")
    s.values["tls.crl_file"] = revoke(certs, until_year=2021)
    w = Watch(s.start(PATIENCE_S), certs=certs)
    w.sees("RevocationsOutdated", "node 1 has expired")
    revoke(certs).unlink()
    send_sighup(s)
    w.sees("RevocationsOutdated", "node 1 was not read again")
    revoke(certs)
    send_sighup(s)
    w.sees_no("RevocationsOutdated")


@causes("CertificateEndsSoon", "LowOnSpace")
def resources(stack):
    s = stack.enter_context(Server(values={"storage.reserve_mb": 1 << 20, "sql.auth": "trust"}))
    certs = s.values["tls.dir"] = make_certs(f"{s.dir}/certs", "sherd")
    s.start(PATIENCE_S)
    w = Watch(s, certs=certs)
    w.sees("LowOnSpace", "node 1")
    w.sees_no("CertificateEndsSoon")
    sherd("cert", "create-node", 1, "127.0.0.1", "--dir", certs, "--days", 10, "--replace")
    send_sighup(s)
    w.sees("CertificateEndsSoon", "node 1")
    sherd("cert", "create-ca", "--dir", certs, "--days", 10, "--replace")
    sherd("cert", "create-node", 1, "127.0.0.1", "--dir", certs, "--replace")
    send_sighup(s)
    expect_text(Watch(s, certs=certs).status().stdout, "node 1 or of its CA expires", "replace the CA")


@causes("ClockOff", "ClockJumped")
def wrong_clock(stack):
    s, _, w = single(stack, with_clock=True)
    set_clock(s, -1)
    w.sees("ClockOff", "the clock of node 1 is 3600 s behind")
    w.sees("ClockJumped", "no second witness")
    set_clock(s, 0)
    w.sees_no("ClockOff", "ClockJumped")


@causes()
def expired_certificate(stack):
    certs = make_certs(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-")), "sherd")
    sherd("cert", "create-node", 1, "127.0.0.1", "--dir", certs, "--days", 1, "--replace")
    s = single(stack, {"tls.dir": certs, "sql.auth": "trust"}, with_clock=True)[0]
    set_clock(s, 25)
    w = Watch(s, certs=certs)
    await_that(lambda: "WARNING: the certificate of node 1 or of its CA has expired" in w.status().stdout,
               "the status warns", PATIENCE_S, interval=0.2)


@causes("MemoryShort", long=True)
def memory(stack):
    s, db, w = single(stack, {"node.loops": 1, "sql.session_memory_mb": 1024, "sql.session_temp_mb": 0})
    query(db, "BEGIN")
    for i in range(50):
        query(db, f"DECLARE c{i} SCROLL CURSOR FOR SELECT repeat('x', 100000) || generate_series(1, 30); MOVE ALL IN c{i}")
    used_mb = await_that(lambda: (mb := s.metric("sherd_memory_used_bytes") / 2**20) > 250 and mb,
                         "the cursors hold their rows", PATIENCE_S, interval=0.2)
    send_sighup(s, {"node.memory_mb": int(used_mb / 0.95), "sql.session_memory_mb": None})
    w.sees("MemoryShort", "node 1 uses")
    query(db, "COMMIT")
    w.sees_no("MemoryShort")


@causes("ObjectIdsRunOut", "SequenceRunsOut")
def counters(stack):
    s, db, w = single(stack, with_clock=True)
    query(db, "CREATE SEQUENCE round AS int CYCLE; CREATE SEQUENCE ending AS int; SELECT setval('round', 2e9::int), nextval('round')")
    query(db, "SELECT nextval('ending')")
    expect("sherd_sequence_scarce_total" not in {name for name, _, _ in w.scrape()}, "these sequences have no end in sight")
    query(db, "SELECT setval('ending', 2e9::int), nextval('ending')")
    w.sees("SequenceRunsOut", "the last quarter of a sequence")
    query(db, "CREATE TEMP TABLE kept (v int) ON COMMIT DELETE ROWS; CREATE TABLE t (v int)")
    before = s.metric("sherd_object_ids_used")
    for _ in range(70):  # A router takes 64 ids at once.
        query(db, "INSERT INTO kept VALUES (1); LOCK TABLE t")
    expect(s.metric("sherd_object_ids_used") == before, "jobs use up object ids")
    peer.skip_ids(s.ports["grpc"], 2**27)
    w.sees_no("ObjectIdsRunOut")
    set_clock(s, 1.1)
    w.sees("ObjectIdsRunOut", "run out in 0 days")
    peer.skip_ids(s.ports["grpc"], 2**30 - 2**23)
    s.stop()
    db = s.start(PATIENCE_S).connect()
    w.sees("ObjectIdsRunOut", "has only")
    query(db, "CREATE TABLE permanent (v int)")
    try:
        query(db, "CREATE TEMP TABLE one_more (v int)")
        expect(False, "a temporary table has got one of the last ids")
    except psycopg2.errors.ProgramLimitExceeded as e:
        expect_text(str(e), "no more object ids for temporary objects")


@causes("DiskFillsUp", long=True)
def disk_fills_up(stack):
    disk = Disk(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-")), size_mb=1024)
    stack.callback(disk.unmount)
    s, _, w = single(stack, {"storage.data_dir": f"{disk.path}/data"}, with_clock=True)
    pathlib.Path(disk.filler).write_bytes(bytes(100 << 20))
    w.sees_no("DiskFillsUp")
    set_clock(s, 1.1)
    w.sees("DiskFillsUp", "the disk of node 1")


# ---- several nodes ----

def three(stack, values=None):
    c = stack.enter_context(Servers(3, values))
    w = Watch(*c.values())
    w.is_green()
    return c, w


@causes("KeysDiffer", "NodeNotEncrypted", "NewerTimeZones")
def keys_differ(stack):
    s, _, _ = single(stack)
    values = {"node.id": 2, "cluster.initial": None, "cluster.join": f"127.0.0.1:{s.ports['grpc']}",
              "sql.postgres_version": 17, "storage.gc_ttl": "2h", "cluster.replace_after": "6m", "raft.election_ms": 700,
              "backup.directories": f"[{s.dir}/b/, {s.dir}/.//b]",
              "sql.password_file": write_secret(f"{s.dir}/password", "hunter2"),
              "backup.key_file": write_secret(f"{s.dir}/backup.keys", key := secrets.token_hex(32)),
              "storage.key_file": write_secret(f"{s.dir}/storage.keys", secrets.token_hex(32))}
    second = stack.enter_context(Server(values=values))
    write_secret(f"{s.dir}/tzdata.zi", "# version 2099a")
    second.environment.update(TZDIR=s.dir)
    w = Watch(s, second.start(PATIENCE_S))
    w.sees("NodeNotEncrypted", "node 1 has no storage.key_file")
    text = w.sees("KeysDiffer", "backup.key_file: none on node 1; key ", label='key="backup.key_file"')
    expect_text(text, "sql.postgres_version: 15 on node 1; 17 on node 2.", "storage.gc_ttl: 3600s on node 1; 7200s on node 2.",
                "cluster.replace_after: 300s", "sql.password_file: none on node 1; another value on node 2.",
                f"backup.directories: {s.dir} on node 1; {s.dir}/b on node 2.")
    expect(sorted(x["severity"] for x in w.console("KeysDiffer")) == 6 * ["warning"], text)
    expect_text(w.sees("NewerTimeZones", "the host of node 2 has tzdata 2099a"), "sherd zones load")
    expect(key not in text and "hunter2" not in text, text)


@causes("ClaimedByOtherCluster", long=True)
def founder_without_its_disk(stack):
    c = stack.enter_context(Servers(1))
    c.join(2)
    c.join(3)
    c.await_copies(1, 2, 3)
    c.kill(1)
    os.rename(c[1].data, c[1].data + ".unmounted")
    c.start(1)
    Watch(c[1]).sees("ClaimedByOtherCluster", "node 1")
    # It must keep running, because an intended new cluster at a reused address looks the same.
    await_that(lambda: c[1].metric("sherd_raft_other_cluster_total") >= 10, "the former cluster keeps calling", PATIENCE_S)
    query(c.connect(1), "CREATE TABLE t (id int PRIMARY KEY)")


@causes("ReloadFailed")
def failed_reload(stack):
    s, _, w = single(stack)
    pathlib.Path(s.config()).write_text("node: [")
    s.process.send_signal(signal.SIGHUP)
    w.sees("ReloadFailed", "node 1")
    expect(w.status("--check").returncode != 0, "the check passes although the old access rules apply")
    s.config()
    s.process.send_signal(signal.SIGHUP)
    w.sees_no("ReloadFailed")


@causes("ReloadFailed")
def lost_key_files(stack):
    keys = write_secret(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-")) + "/keys", secrets.token_hex(32))
    watches = {key: single(stack, {key: keys})[2] for key in ("storage.key_file", "backup.key_file")}
    os.unlink(keys)
    for key, w in watches.items():
        w.sees("ReloadFailed", f"from {key}")


@causes("SpatialFileMissing")
def spatial_files(stack):
    grid = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "egm08_25.gtx")
    grid.touch()
    _, _, w = single(stack, {"sql.grids_dir": grid.parent})
    w.sees_no("SpatialFileMissing")
    grid.unlink()
    w.sees("SpatialFileMissing", "node 1", grid.name)
    grid.touch()
    w.sees_no("SpatialFileMissing")


@causes("LoginProviderFailing", "KeysDiffer")
def login_rules(stack):
    s, _, _ = single(stack)
    issuer = f"http://127.0.0.1:{s.ports['http']}"  # It has no discovery document.
    values = {"node.id": 2, "cluster.initial": None, "cluster.join": f"127.0.0.1:{s.ports['grpc']}", "node.roles": "[router]",
              "sql.access": f"[{TRUST}, {{method: jwt, issuer: '{issuer}', audience: sherd}}]"}
    w = Watch(s, stack.enter_context(Server(values=values)).start(PATIENCE_S))
    w.sees("LoginProviderFailing", f"node 2 cannot load the keys of {issuer}")
    w.sees("KeysDiffer", "sql.access: no directory or issuer on node 1; rules ", label='key="sql.access"')


@causes("ClockLags")
def slewed_clock(stack):
    first = stack.enter_context(Server()).start(PATIENCE_S)
    s = stack.enter_context(Server(values={"node.id": 2, "cluster.initial": None, "cluster.join": f"127.0.0.1:{first.ports['grpc']}",
                                           "node.roles": "[router]"}))
    clock = pathlib.Path(s.dir, "clock")
    clock.write_bytes(struct.pack("qqd", time.clock_gettime_ns(time.CLOCK_BOOTTIME), int(3600e9), 0.92))
    s.environment.update(LD_PRELOAD=library("wall_clock"), BOOT_CLOCK=str(clock),
                         ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
    Watch(first, s.start(PATIENCE_S)).sees("ClockLags", "the clock of node 2")
    expect(first.metric("sherd_clock_lags_total") == 0, "the node with the right clock is blamed too")


@causes("RebuildPending", "RebuildBlocked", long=True)
def changed_zones(stack):
    s, db, w = single(stack)
    query(db, """CREATE TABLE t (at timestamptz); CREATE UNIQUE INDEX daily ON t (((at AT TIME ZONE 'America/Lima')::date));
        INSERT INTO t VALUES ('2020-01-15 20:00Z'), ('2020-01-16 10:00Z')""")
    zones = zone_data.make(f"{s.dir}/zones", "2099a", {"America/Lima": "Asia/Tokyo"})
    subprocess.run([f"{BIN}/sherd", "zones", "load", zones, "-p", str(s.ports["grpc"])], check=True, timeout=PATIENCE_S)
    w.sees("RebuildBlocked", 'index "daily"', "sherd_check('public.t')")
    reader = s.connect()
    query(reader, "BEGIN; SELECT FROM t")  # The swap has to wait for it.
    query(db, "DELETE FROM t")
    w.sees("RebuildPending", 'index "daily"')
    query(reader, "COMMIT")
    w.sees_no("RebuildPending", "RebuildBlocked")


@causes("FileRepaired", "DiskFailing", "FileDamaged")
def damaged_files(stack):
    """Nobody reads these files but the scrubber."""
    s, db, w = single(stack, {"storage.replica_check_interval": "1s"})
    load(db, 300)
    for count in 1, 2, 3:
        expect(not w.console("DiskFailing"), "the disk is blamed too early")
        damage_current(s)
        w.sees("FileRepaired", f"node 1 has repaired {count} damaged file", "state/CURRENT")
    w.sees("DiskFailing", "on node 1 keeps damaging files")
    w.is_green()
    name = damage_row(s, 150)
    w.sees("FileDamaged", f'{name}" on node 1 is damaged')
    expect_text(w.status("--check").stdout, f'{name}" on node 1')


@causes("AuditTableMissing")
def misspelt_audit_table(stack):
    s, db, w = single(stack, {"audit.tables": "[pay, hr.pay, public.pay, wags]"})
    query(db, "CREATE SCHEMA hr CREATE TABLE pay () CREATE VIEW wages AS TABLE pay")
    w.sees("AuditTableMissing", 'node 1: "public.pay", "wags"')
    send_sighup(s, {"audit.tables": "[hr.pay, wages]"})
    w.sees_no("AuditTableMissing")


@causes("AuditFailing", "AuditRefusesWork")
def audit_refuses(stack):
    """No line is dropped, and the node's own console admits no login."""
    first = stack.enter_context(Server()).start(PATIENCE_S)
    s = stack.enter_context(Server(values={"node.id": 2, "cluster.initial": None, "cluster.join": f"127.0.0.1:{first.ports['grpc']}",
                                           "node.roles": "[router]", "audit.overload": "refuse", "audit.queue": "16kB"}))
    w, audit_log = Watch(first, s.start(PATIENCE_S)), pathlib.Path(s.dir, "log", "audit.log")
    await_that(lambda: audit_log.exists() and s.metric("sherd_audit_queued_bytes") == 0,
               "the audit log is written", PATIENCE_S, interval=0.2)
    audit_log.unlink()
    audit_log.mkdir()
    s.connect().close()
    w.sees("AuditFailing", "node 2 cannot write")
    fails("too far behind", lambda: [s.connect().close() for _ in range(100)])
    w.sees("AuditRefusesWork", "node 2 refuses")
    send_sighup(s, {"audit.overload": "drop"})
    w.sees_no("AuditRefusesWork")
    s.connect().close()
    audit_log.rmdir()
    w.sees_no("AuditFailing")


@causes("KeysDiffer", "NodeNotEncrypted", long=True)
def changing_keys(stack):
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-"))
    password = write_secret(f"{folder}/password", "old")
    c, w = three(stack, {"backup.directories": f"[{folder}/a]", "sql.password_file": password,
                         "sql.access": f"[{{database: locked, method: scram}}, {TRUST}]"})
    db = c.connect(1)
    for statement in ("CREATE DATABASE locked", "CREATE TABLE t (id serial PRIMARY KEY)", f"CREATE ARCHIVE a TO 'file://{folder}/a/x'",
                      "ALTER ARCHIVE a PAUSE", "ALTER SYSTEM SET sherd.postgres_version = 17"):
        query(db, statement)
    old, new = secrets.token_hex(32), secrets.token_hex(32)
    for n, s in c.items():
        expect(c.connect(n).server_version // 10000 == 17, "the setting does not override the key")
        restart(s, {"sql.postgres_version": 17, "storage.gc_ttl": "2h", "cluster.replace_after": "6m",
                    "backup.directories": f"[{folder}/a, {folder}/b]" if n == 1 else f"[{folder}/b, {folder}/a]",
                    "sql.password_file": write_secret(f"{s.dir}/password", "old"),
                    "backup.key_file": write_secret(f"{s.dir}/backup.keys", old),
                    "storage.key_file": write_secret(f"{s.dir}/storage.keys", secrets.token_hex(32))})
        query(c.connect(n), "INSERT INTO t DEFAULT VALUES")
        if n == 2:
            w.sees("KeysDiffer", "sql.postgres_version: 17 on nodes 1, 2; 15 on node 3")
            w.sees("NodeNotEncrypted", "node 3")
    w.is_green()
    db = c.connect(1)
    for statement in "ALTER ARCHIVE a RESUME", "BACKUP a", "BACKUP a FULL", f"BACKUP TABLE t TO 'file://{folder}/b/x'":
        query(db, statement)

    for n, s in c.items():
        write_secret(f"{s.dir}/password", "new")
        send_sighup(s)
        psycopg2.connect(host="127.0.0.1", port=s.ports["sql"], user="sherd", dbname="locked", password="new").close()
        if n == 1:
            w.sees("KeysDiffer", "sql.password_file: one value on node 1; another value on nodes 2, 3")
    w.is_green()

    write_secret(f"{c[1].dir}/backup.keys", new, old)  # This is the wrong order of the steps.
    w.sees("KeysDiffer", "backup.key_file")
    for n in 2, 3:
        write_secret(f"{c[n].dir}/backup.keys", old, new)
    w.is_green()
    for n in c:
        write_secret(f"{c[n].dir}/backup.keys", new, old)
        query(db, "INSERT INTO t DEFAULT VALUES")
        query(c.connect(n), "BACKUP a")
    query(db, "RESTORE TABLE t AS back FROM a")
    expect(query(db, "SELECT count(*) FROM back") == [(6,)], "rows are missing")
    write_secret(f"{c[2].dir}/backup.keys", new)
    w.sees("KeysDiffer", "node 2 lacks key")


@causes("NodeNotReady", "PlacementRuleUnmet", "NoFailureTolerated", "NodesDead", "ShardsUnderreplicated", "MajorityLost",
        "NoMetadataLeader", "RescueUnderWay", "ShardsRescued")
def nodes_are_lost(stack):
    c, w = three(stack)
    db = c.connect(1)
    query(db, "SET sherd.check_placement = off; CREATE TABLE t (id int PRIMARY KEY) WITH (leader_region = 'nowhere')")
    w.sees("PlacementRuleUnmet", 'region "nowhere" has no node')
    query(db, "DROP TABLE t")
    c.says("node drain 3", 0)
    w.sees("NodeNotReady", "node 3", "drained")
    c.kill(3)
    w.sees("NoFailureTolerated", "can take 0 more failures")
    w.sees("NodesDead", "node 3 is down, but all data is available")
    w.sees("ShardsUnderreplicated", "a replica is missing")
    c.kill(2)
    w.sees_no_answer("MajorityLost", "lost its majority")
    w.sees_no_answer("NoMetadataLeader", "cannot reach nodes 2, 3")
    c.kill(1)
    rescue_metadata(c[1], 0, "ONLY member")
    c.start(1)
    w.sees("RescueUnderWay", "a rescue is under way")
    c.says("rescue --lost 2,3 --cluster one --accept-loss", 0)
    w.sees("ShardsRescued", "may have lost commits")
    w.sees_no("RescueUnderWay")


@causes("NoFailureTolerated")
def one_metadata_node_of_three(stack):
    first = stack.enter_context(Server()).start(PATIENCE_S)
    joining = {"cluster.initial": None, "cluster.join": f"127.0.0.1:{first.ports['grpc']}", "node.roles": "[router]"}
    w = Watch(first, *(stack.enter_context(Server(values={**joining, "node.id": n})).start(PATIENCE_S) for n in (2, 3)))
    w.sees_alert("NoFailureTolerated")
    w.is_green()
    expect_text(w.status().stdout, "NOTICE: the cluster can take no failure")


@causes("ReplicaDoesNotFit", long=True)
def small_newcomer(stack):
    """A node without room for a shard gets none by balancing, and does not keep a larger one from replacing a dead voter."""
    c, _ = three(stack, {"storage.reserve_mb": 30, "node.loops": 1})
    db, w = c.connect(1), Watch(c[1], c[2])
    query(db, "CREATE EXTENSION pgcrypto; CREATE TABLE t (id serial PRIMARY KEY, v bytea) WITH (sharding = 'hash', shards = 2)")
    for _ in range(70):
        query(db, "INSERT INTO t (v) SELECT gen_random_bytes(1000) FROM generate_series(1, 1000)")
    query(db, "VACUUM FULL t")
    disk = Disk(stack.enter_context(tempfile.TemporaryDirectory(prefix="sherd-test-")), size_mb=55)
    stack.callback(disk.destroy)
    c.join(4, {"storage.data_dir": f"{disk.path}/data"})
    c.kill(3)
    removal = stack.enter_context(subprocess.Popen([SHERD, "node", "remove", "3", "--force", "-p", str(c[1].ports["grpc"])],
                                                   stdout=subprocess.DEVNULL))
    stack.callback(removal.kill)
    w.sees("ReplicaDoesNotFit", "has no room for a replica")
    c.join(5)
    c.await_status(lambda s: all([r["learner"] for r in shard["replicas"] if r["node"] != 3] == [False] * 3 for shard in s["shards"]),
                   "each shard has three living voters and no learner")
    w.sees_no("ReplicaDoesNotFit")
    query(db, "VACUUM")
    expect(not db.notices, str(db.notices))


@causes("NodesDead", long=True)
def last_router_dies(stack):
    first = stack.enter_context(Server(values={"node.roles": "[metadata, shard]"}))
    first.spawn()
    joining = {"node.id": 2, "cluster.initial": None, "cluster.join": f"127.0.0.1:{first.ports['grpc']}", "node.roles": "[router]"}
    stack.enter_context(Server(values=joining)).start(PATIENCE_S).stop(signal.SIGKILL)
    w = Watch(first)
    await_that(lambda: "no router is left for clients: node 2 sends no heartbeats" in w.status().stdout,
               "the status is critical before the node is declared down", PATIENCE_S, interval=0.2)
    w.sees_alert("NodesDead")
    await_that(lambda: "is down, and no router is left" in w.status().stdout and w.status("--check").returncode == 2,
               "the status is critical", PATIENCE_S, interval=0.2)
    first.stop()
    first.start(PATIENCE_S)
    await_that(lambda: "node 2 sends no heartbeats" in w.status().stdout, "a new metadata leader notices it too", PATIENCE_S, interval=0.2)


@causes("ShardsWithoutLeader", "UnknownOutcomes", long=True)
def majority_dies_in_a_commit(stack):
    """The metadata group keeps its majority."""
    c = stack.enter_context(Servers(3))
    c.says("shard balance off", 0)
    leader = c.add(4, {"cluster.initial": None, "cluster.join": f"127.0.0.1:{c.port + 1}"})
    pathlib.Path(leader.dir, "failpoints").touch()
    leader.environment["SHERD_FAILPOINT"] = f"@{leader.dir}/failpoints"
    leader.start(PATIENCE_S)
    w, db = Watch(*c.values()), c.connect(1)
    query(db, "CREATE TABLE t (id int PRIMARY KEY)")
    c.says("shard move 2 --from 2 --to 4", 0)
    c.says("shard lead 2 --node 4", 0)
    c.kill(3)
    query(db, "INSERT INTO t VALUES (1)")
    set_failpoints(leader, "shard.write=kill:1")
    fails("the outcome of the commit is not known", query, db, "INSERT INTO t VALUES (2)")
    w.sees("UnknownOutcomes", "on node 1")
    w.sees("ShardsWithoutLeader", "shard 2 has lost its majority. Nodes that are down: 3, 4")


@causes("DiskStalls", "ReplicaBehind", long=True)
def disk_stalls(stack):
    c, w = three(stack)
    disk = stack.enter_context(SlowDisk(c[3].data))
    c[3].environment.update(disk.environment)
    restart(c[3], {})
    db = c.connect(1)
    query(db, "CREATE TABLE t (id int PRIMARY KEY)")
    disk.stall()
    w.sees("DiskStalls", "on node 3 has stalled")
    query(db, "DO $$ BEGIN FOR i IN 1..10100 LOOP INSERT INTO t VALUES (i); COMMIT; END LOOP; END $$")
    w.sees("ReplicaBehind", "entries behind")


@causes("ReplicaDiverged", "ReplicasDiffer", long=True)
def wrong_rows(stack):
    c = replicas.two_shards(stack)
    w = Watch(*c.values())
    c[3].stop()
    replicas.plant(c[3], replicas.RIGHT, b"wrong-700-")
    c.start(3)
    await_that(lambda: c.sherd("check --replicas")[0] == 1, "the wrong row is found", PATIENCE_S, interval=0.2)
    w.sees("ReplicaDiverged", "on node 3")
    await_that(lambda: replicas.kept_copies(c[3]), "a copy is kept", PATIENCE_S)
    replicas.await_rebuilt(c, 3, 1)
    replicas.no_majority(c)
    w.sees("ReplicasDiffer", f"shard {replicas.SHARD}")


@causes("GroupsInOneRegion", long=True)
def one_region(stack):
    c = stack.enter_context(Servers(3, own=locality))
    c.says("shard balance off", 0)
    c.join(4)
    c.join(5)
    Watch(*c.values()).sees("GroupsInOneRegion", "the loss of one region would stop")


@causes("LinksBroken", long=True)
def blocked_port(stack):
    """It needs root, and runs in a network namespace of its own."""
    if "--own-network" not in sys.argv:
        again = subprocess.run(["unshare", "--net", sys.executable, __file__, "--own-network", "blocked_port"], check=False)
        expect(again.returncode == 0, "see above")
        SIGHTINGS.append(("LinksBroken", None))
        return
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    c, w = three(stack, {"node.detours": "false"})
    with blocked(c[3].ports["raft"]):
        w.sees("LinksBroken", "cannot reach node 3")


# ---- the list ----

@causes("StatementBlocked", long=True)
def blocked_statement(stack):
    """A node without peers learns of its crash at its next start."""
    s, conn, watch = single(stack)
    sql = "SELECT 'this statement crashes'"
    set_failpoints(s, f"session.text=crash:{len(sql)}")
    with contextlib.suppress(psycopg2.OperationalError):
        query(conn, sql)
    s.wait_end()
    pathlib.Path(s.dir, "failpoints").write_text("")
    s.start(PATIENCE_S)
    watch.sees("StatementBlocked", "is blocked after a crash on node 1")


def each_condition_has_a_case():
    caused = set().union(*(names for names, _ in CASES.values()))
    expect(caused == set(CONDITIONS) == set(EXPRESSIONS), f"these lack a case, a row or an alert: {caused ^ set(CONDITIONS)}")
    expect(subprocess.run([alerts.__file__, "--check"], check=False).returncode == 0, "the generated files are out of date")
    for name in "BackupBehind", "SubscriptionStopped":
        expect(" by (" not in EXPRESSIONS[name], f"{name} lacks the target's labels, by which users may route it")


def prometheus_agrees():
    """Each sighting lasts for longer than its alert waits."""
    promtool = debian_files("prometheus") / "usr/bin/promtool"
    named, tests = set(re.findall(r"\w+", " ".join(EXPRESSIONS.values()))), []
    for name, samples in (x for x in SIGHTINGS if x[1]):
        delay = CONDITIONS[name].delay or "0m"
        minutes = 2 + int(delay[:-1]) * {"s": 0, "m": 1, "h": 60}[delay[-1]]
        series = [{"series": f"{m}{{{labels}}}", "values": f"{v:.0f}+0x{minutes}"} for m, labels, v in samples if m in named]
        tests.append({"interval": "1m", "input_series": series,
                      "promql_expr_test": [{"expr": f'group(ALERTS{{alertname="Sherd{name}",alertstate="firing"}})',
                                            "eval_time": f"{minutes}m", "exp_samples": [{"labels": "{}", "value": 1}]}]})
    with tempfile.NamedTemporaryFile("w") as f:
        json.dump({"rule_files": [str(alerts.RULES)], "evaluation_interval": "1m", "tests": tests}, f)
        f.flush()
        r = subprocess.run([promtool, "test", "rules", f.name], capture_output=True, text=True, check=False)
    expect(r.returncode == 0, r.stdout + r.stderr)
    return f"{len(tests)} alerts"


def run_case(fn):
    first = len(SIGHTINGS)
    with contextlib.ExitStack() as stack:
        fn(stack)
    seen = {name for name, _ in SIGHTINGS[first:]}
    expect(seen == CASES[fn][0], f"it has seen {seen}")


def main():
    named = [a for a in sys.argv[1:] if not a.startswith("--")]
    chosen = [fn for fn, (_, long) in CASES.items() if (fn.__name__ in named if named else not long or "--long" in sys.argv)]
    return run_cases([("each_condition_has_a_case", each_condition_has_a_case),
                      *((fn.__name__, lambda fn=fn: run_case(fn)) for fn in chosen),
                      *[("prometheus_agrees", prometheus_agrees)] * ("--long" in sys.argv)])


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""The scrubber's schedule, a disk that keeps failing, and `sherd local damage`. test_scrub.py [CASE...]"""
import json
import os
import pathlib
import signal
import subprocess
import sys
from unittest import mock

import psycopg2

import verdict
from cluster import Cluster, query
from server import Server, await_that, expect, expect_text, metric
from servers import BIN, Servers
from slow_disk import SlowDisk
from waiting import Failed
from nodes.test_damage import CONFIGURATION, LOG_BLOCK, Damage, Site, admin, inflict
from nodes.test_rescue import run

COMPLETED = "sherd_scrub_completed_timestamp_seconds"


def load(conn, rows):
    query(conn, "CREATE TABLE t AS SELECT g AS id, 'row-' || g || '-' || repeat(md5(g::text), 30) AS v FROM generate_series(1, %s) g",
          (rows,))


def damage_row(server, number):
    """Returns the file's name."""
    admin(server, "Flush")
    text = f"row-{number}-".encode()
    path, = (path for path in pathlib.Path(server.data).glob("state*/*.ldb") if text in path.read_bytes())
    inflict(path, Damage("flipped bit", path.read_bytes().index(text), b"R", False))
    return path.name


def damage_current(server):
    """A new node replaces the file when it begins its mirrors."""
    await_that(pathlib.Path(server.data, "mirror", "state", "CURRENT.copy").exists, "the node has mirrors")
    pathlib.Path(server.data, "state", "CURRENT").write_text("wrong")


def restarts_do_not_begin_anew(stack):
    """The budget makes the node pause for seconds after each megabyte, and it is stopped in each of these pauses."""
    s = stack.enter_context(Server(values={"storage.replica_check_interval": "0s", "storage.disk_mb_per_s": 1})).start()
    expect([s.metric(name) for name in ("sherd_damaged_files_total", "sherd_repaired_files_total", COMPLETED)] == [0] * 3, "the metrics")
    load(s.connect(), 3000)
    admin(s, "Flush")
    s.values["storage.replica_check_interval"] = "1s"
    for starts in range(1, 30):
        expect(s.stop() == 0, s.text())
        s.start()
        await_that(lambda: s.metric("sherd_disk_background_bytes_total") > 500000 or s.metric(COMPLETED), "the scrubber reads")
        if completed := s.metric(COMPLETED):
            break
    expect(completed and starts > 1, f"after {starts} starts, the time of the last scrub is {completed}")
    s.stop()
    s.values["storage.replica_check_interval"] = "1d"
    s.start()
    await_that(lambda: s.metric(COMPLETED) >= completed, "the node remembers its last scrub")


def a_failing_disk_does_not_lead(stack):
    c = stack.enter_context(Servers(3, {"storage.replica_check_interval": "0s"}))
    load(c.connect(1), 300)

    def leaders():
        status = json.loads(c.says("status --json", 0))
        return status["metadata_leader"], status["shards"][0]["leader"]
    await_that(lambda: c.sherd("check --replicas")[0] == 0, "the nodes reach each other")
    node = leaders()[0]
    c.says(f"shard lead 2 --node {node}", 0)
    c.says("shard release 2", 0)
    for _ in range(3):
        damage_current(c[node])
        c.says("check --replicas", 0, f"node {node}: ", 'CURRENT" was damaged, and is repaired', "files repaired: 1, still damaged: 0")
    await_that(lambda: not {0, node} & {*leaders()}, "other nodes lead", tolerate=Failed, interval=0.2)
    c.says(f"shard lead 2 --node {node}", 0)
    await_that(lambda: c.sherd("status --check")[0] == 0, "the status passes", interval=0.2)


def files_that_cannot_be_read_fail_the_status(stack):
    """A link to itself fails for root too, and is no damage."""
    c = stack.enter_context(Servers(1, {"storage.replica_check_interval": "0s"}))
    load(c.connect(), 300)
    admin(c[1], "Flush")
    path = max(pathlib.Path(c[1].data).glob("state*/*.ldb"), key=lambda path: path.stat().st_size)
    kept = path.rename(pathlib.Path(c[1].dir, "kept"))
    path.symlink_to(path)
    expect(c.sherd("check --replicas")[0] != 0, "the check has passed")
    await_that(lambda: "cannot read all its files" in c.sherd("status --check")[1], "the status fails", interval=0.2)
    kept.rename(path)
    c.says("check --replicas", 0)
    await_that(lambda: "cannot read all its files" not in c.sherd("status --check")[1], "the status forgets it", interval=0.2)


def no_node_is_removed_while_another_has_damage(stack):
    """The same row is damaged on all nodes, so that the damage lasts."""
    c = stack.enter_context(Servers(3, {"storage.replica_check_interval": "0s"}))
    load(c.connect(), 300)
    c.await_equal()
    for server in c.values():
        damage_row(server, 150)
    expect(c.sherd("check --replicas")[0] != 0, "the check has passed")
    await_that(lambda: "may have the only good copy" in c.sherd("node remove 3")[1], lambda: c.sherd("node remove 3")[1], interval=0.3)


def a_misplaced_block_of_whole_records_is_repaired(stack):
    """All its checksums hold."""
    s = stack.enter_context(Server()).start()
    await_that(pathlib.Path(s.data, "mirror", "raft", "CURRENT.copy").exists, "the node has mirrors")
    conn = s.connect()
    query(conn, "CREATE TABLE t (v text)")
    for round_, pattern in enumerate(("raft/*.log", "mirror/raft/*-log.copy"), 1):
        for _ in range(150):
            query(conn, "INSERT INTO t SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 40)")
        s.stop(signal.SIGKILL)
        path = max(pathlib.Path(s.data).glob(pattern), key=lambda path: path.stat().st_size)
        expect(path.stat().st_size > 4 * LOG_BLOCK, "the log is too short")
        inflict(path, Damage("misplaced block", 3 * LOG_BLOCK, path.read_bytes()[LOG_BLOCK:2 * LOG_BLOCK], False))
        conn = s.start().connect()
        expect(query(conn, "SELECT count(*) FROM t") == [(150 * round_,)], "rows are lost")


def a_lost_header_is_not_encrypted_anew(stack):
    """Without its header, the manifest looks like an unencrypted file. The second store is opened late in the start."""
    c = stack.enter_context(Servers(1, CONFIGURATION, start=False))
    site = Site(c, is_encrypted=True)
    path, = pathlib.Path(c[1].data).glob("state.1/MANIFEST-*")
    inflict(path, Damage("misplaced block", 0, bytes(10) + b"other" + bytes(497), False))
    c.start(1)
    site.read(1)


def local_damage(stack):
    c = stack.enter_context(Cluster())

    def damage(node, code, *parts):
        r = c.cli("local", "damage", str(node), "--dir", c.dir, check=False)
        expect(r.returncode == code, r.stdout + r.stderr)
        expect_text(r.stdout + r.stderr, *parts)

    def await_repair(node):
        await_that(lambda: c.cli("check", "--replicas", "-p", str(c.port + 1), check=False).returncode == 0 and
                   metric(c.sql_port(node) + 3, "sherd_repaired_files_total") == 1, f"node {node} repairs its file", interval=0.2)
    damage(1, 1, "no table file with rows", "Insert some rows")
    load(c.connect(), 300)
    await_that(lambda: c.cli("check", "--replicas", "-p", str(c.port + 1), check=False).returncode == 0, "all nodes have the rows")
    for node in 1, 2, 3:  # Without a repair in between, these would hit all copies of one block.
        damage(node, 0, f"Node {node} now has a flipped bit", ".ldb", "sherd check --replicas")
    for node in 1, 2, 3:
        await_repair(node)
    c.kill(3)
    damage(1, 1, "node 3 is down", "last good copy")
    damage(3, 0, "sherd local start 3")
    c.start(3)
    await_repair(3)
    expect(query(c.connect(3), "SELECT count(*) FROM t WHERE v = 'row-' || id || '-' || repeat(md5(id::text), 30)") == [(300,)], "the rows")


def local_damage_after_repairs(stack):
    """A repair merges the files of a node's only store, so that a block of other keys precedes the rows."""
    stack.enter_context(mock.patch.dict(os.environ, SHERD_LOOPS="1"))
    c = stack.enter_context(Cluster())
    query(c.connect(), "CREATE TABLE d AS SELECT generate_series(1, 1000) AS a")
    c.cli("local", "damage", "2", "--dir", c.dir, check=False)  # This writes a table file, which may not have the rows yet.
    for _ in range(3):
        await_that(lambda: c.cli("check", "--replicas", "-p", str(c.port + 1), check=False).returncode == 0, "all replicas are sound")
        expect_text(c.cli("local", "damage", "2", "--dir", c.dir).stdout, "now has a flipped bit")


def pass_outages(stack, count):
    """All reads fail on all nodes: first during a scrub, and then during a start. No byte changes."""
    c = stack.enter_context(Servers(count, {"storage.replica_check_interval": "0s"}, start=False))
    disks = [stack.enter_context(SlowDisk(server.data)) for server in c.values()]
    for server, disk in zip(c.values(), disks):
        server.environment.update(disk.environment)
    c.start(*c)
    load(c.connect(1), 300)
    await_that(lambda: c.sherd("check --replicas")[0] == 0, "the nodes reach each other")

    def fail_reads(is_on):
        verdict.note_fault()
        for each in disks:
            each.set(fails_reads=is_on)

    def log_of(server):
        return pathlib.Path(server.dir, "log", "error.log").read_text()

    def all_say(text):
        return all(text in log_of(server) for server in c.values())

    def await_service():
        await_that(lambda: query(c.connect(1), "SET statement_timeout = '2s'; UPDATE t SET id = id WHERE id = 1; "
                                 "SELECT count(v) FROM t") == [(300,)], "all rows are back", tolerate=psycopg2.Error, interval=0.2)
        await_that(lambda: c.sherd("check --replicas")[0] == 0 == c.sherd("status --check")[0], "nothing is damaged", interval=0.2)
        expect(not any("rejoins" in log_of(s) or "set aside" in log_of(s) for s in c.values()), "a node has given up its files")

    for server in c.values():
        admin(server, "Flush")
    fail_reads(1)
    scrub = subprocess.Popen([f"{BIN}/sherd", "check", "--replicas", "-p", str(c[1].ports["grpc"])], stdout=subprocess.DEVNULL,
                             stderr=subprocess.DEVNULL)
    stack.callback(lambda: (scrub.kill(), scrub.wait()))
    await_that(lambda: all_say('.ldb" is damaged: Input/output error'), "the scrub fails")
    if count > 1:
        await_that(lambda: all_say("own records are damaged"), "no replica has its state")
    fail_reads(0)
    await_service()
    c.kill(*c)
    fail_reads(1)
    for server in c.values():
        server.spawn()
    await_that(lambda: all_say("starts when its disk answers"), "the starts wait")
    fail_reads(0)
    await_service()


def failed_reads_pass_on_one_node(stack):
    pass_outages(stack, 1)


def failed_reads_pass_on_all_nodes(stack):
    pass_outages(stack, 3)


def wrong_bytes_pass_at_a_start(stack):
    """The files of the state stores read as zeros on all nodes. No byte changes."""
    c = stack.enter_context(Servers(3, {"storage.replica_check_interval": "0s"}))
    load(c.connect(1), 300)
    await_that(lambda: c.sherd("check --replicas")[0] == 0, "the nodes reach each other")
    disks = [stack.enter_context(SlowDisk(server.data)) for server in c.values()]
    for faulty, text in (b"*/state*.ldb", "as it was just written"), (b"*/state*/MANIFEST*", "is kept and read again"):
        c.kill(*c)
        for server, disk in zip(c.values(), disks):
            server.environment.update(disk.environment)
            disk.set(faulty=faulty, zeroes_reads=1)
            server.spawn()
        await_that(lambda text=text: all(text in server.text() for server in c.values()), "the starts wait")
        for disk in disks:
            disk.set(zeroes_reads=0)
        await_that(lambda: query(c.connect(1), "SET statement_timeout = '2s'; SELECT count(v) FROM t") == [(300,)], "all rows are back",
                   tolerate=psycopg2.Error, interval=0.2)
        expect(not any(os.path.exists(f"{server.data}/set-aside") for server in c.values()), "a node has given up its files")


def wrong_bytes_pass_on_nodes_without_metadata(stack):
    """The metadata nodes have their stores, but the other holders of a shard do not."""
    c = stack.enter_context(Servers(3, {"storage.replica_check_interval": "0s"}))
    for number in 4, 5:
        c.join(number, {"node.roles": "[shard, router]"})
    query(c.connect(), "CREATE TABLE t (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 10); INSERT INTO t VALUES (1)")
    await_that(lambda: {r["node"] for s in json.loads(c.sherd("status --json")[1])["shards"] for r in s["replicas"]} >= {4, 5},
               "the new nodes have replicas", interval=0.3)
    faulty = {number: stack.enter_context(SlowDisk(c[number].data, faulty=b"*/state*/MANIFEST*", zeroes_reads=1)) for number in (1, 4, 5)}
    c.kill(*faulty)
    for number, disk in faulty.items():
        c[number].environment.update(disk.environment)
        c[number].spawn()
    await_that(lambda: all("is kept and read again" in c[number].text() for number in faulty), "the starts wait")
    expect(not any(os.path.exists(f"{server.data}/set-aside") for server in c.values()), "a node has given up its files")
    for disk in faulty.values():
        disk.set(zeroes_reads=0)
    c.await_ready(*faulty)


def a_failed_lookup_is_no_absence(stack):
    s = stack.enter_context(Server())
    disk = stack.enter_context(SlowDisk(s.data, faulty=b"*/CURRENT"))
    s.environment.update(disk.environment)
    load(s.start().connect(), 300)
    s.stop()
    disk.set(fails_lookups=1)
    expect(query(s.start().connect(), "SELECT count(v) FROM t") == [(300,)], "rows are missing")


def wrong_bytes_of_a_new_table_pass(stack):
    s = stack.enter_context(Server(values={"storage.replica_check_interval": "0s"}))
    disk = stack.enter_context(SlowDisk(s.data, faulty=b"*.ldb"))
    s.environment.update(disk.environment)
    load(s.start().connect(), 300)
    verdict.note_fault()
    for number, fault in enumerate(("zeroes_reads", "cuts_reads"), 1):
        disk.set(**{fault: 1})
        admin(s, "Flush")
        disk.set(**{fault: 0})
        await_that(lambda number=number: query(s.connect(), f"INSERT INTO t VALUES (-{number}, ''); SELECT count(v) FROM t")
                   == [(300 + number,)], "all rows are back", tolerate=psycopg2.Error, interval=0.2)


def a_rejoin_ends_when_the_log_is_back(stack):
    """The node has no majority to ask, so it waits with its files unchanged."""
    c = stack.enter_context(Servers(3))
    await_that(lambda: c.sherd("check --replicas")[0] == 0, "the nodes reach each other")
    c.kill(*c)
    folders = [pathlib.Path(c[1].data, name) for name in ("raft", "mirror/raft")]
    for number, folder in enumerate(folders):
        folder.rename(f"{c[1].dir}/away-{number}")
    c[1].spawn()
    await_that(lambda: "rejoins its cluster" in c[1].text(), "the node waits for a rejoin")
    for number, folder in reversed([*enumerate(folders)]):
        os.rename(f"{c[1].dir}/away-{number}", folder)
    await_that(lambda: "starts without a rejoin" in c[1].text(), "the node reads its log again")
    c.start(2, 3)
    c.await_ready(1)
    expect(not os.path.exists(f"{c[1].data}/set-aside"), "the node has set its stores aside")


def local_damage_of_the_only_copy(stack):
    c = stack.enter_context(Cluster(nodes=1))
    r = c.cli("local", "damage", "1", "--dir", c.dir, check=False)
    expect(r.returncode == 1 and "last good copy" in r.stderr, r.stderr)


if __name__ == "__main__":
    sys.exit(run((restarts_do_not_begin_anew, a_failing_disk_does_not_lead, files_that_cannot_be_read_fail_the_status,
                  no_node_is_removed_while_another_has_damage, a_misplaced_block_of_whole_records_is_repaired,
                  a_lost_header_is_not_encrypted_anew, failed_reads_pass_on_one_node, failed_reads_pass_on_all_nodes,
                  wrong_bytes_pass_at_a_start, wrong_bytes_of_a_new_table_pass, a_failed_lookup_is_no_absence,
                  wrong_bytes_pass_on_nodes_without_metadata,
                  a_rejoin_ends_when_the_log_is_back, local_damage, local_damage_after_repairs, local_damage_of_the_only_copy)))

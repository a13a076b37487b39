#!/usr/bin/python3
"""docs/operating/faults.md: a node that has lost its Raft log rejoins under its old id, and one that has lost a state store refills it."""
import contextlib
import glob
import os
import pathlib
import secrets
import shutil
import sys

from cluster import query
from nodes.test_damage import PAGE, admin
from server import expect_text, run_cases
from servers import Servers
from waiting import await_that, expect
from writer import Writer, check_rows, make_table

PATIENCE_S = 120
STORES = ("raft", "state", "state.1", "mirror/raft", "mirror/state", "mirror/state.1")
KEPT = "is kept and read again"
ROWS = "SELECT count(*), sum(id) FROM filled"


@contextlib.contextmanager
def told_to_rejoin(server):
    server.prefix = ["sh", "-c", 'exec "$@" --rejoin', "sh"]
    yield
    server.prefix = []


def remove(server, *names):
    for name in names:
        shutil.rmtree(os.path.join(server.data, name))


def contents(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for name in STORES for path in pathlib.Path(folder, name).glob("*.*")}


def await_text(server, text):
    await_that(lambda: text in server.text(), lambda: f"the server says \"{text}\":\n{server.text()}", PATIENCE_S)


def await_healed(n, node):
    """Ends with a proof that its replicas vote and have the rows."""
    n.await_copies(1, 2, 3)
    await_that(lambda: not os.path.exists(f"{n[node].data}/set-aside"), "the old stores are deleted", PATIENCE_S)
    n.says("check --replicas", 0)
    await_that(lambda: n.sherd("status --check")[0] == 0, lambda: n.sherd("status --check")[1], PATIENCE_S, interval=0.3)
    other = node % 3 + 1
    n.kill(other)
    expect(query(n.connect(node), ROWS) == [(5000, 12502500)], "rows are missing")
    n.start(other)


def a_lost_log_is_replaced_while_clients_write(n):
    w = Writer(n)
    w.await_progress("the writer begins")
    n.kill(3)
    remove(n[3], "raft", "mirror/raft")
    n.start(3)
    expect_text(n[3].text(), "there is no store", "rejoins")
    w.await_progress("the writer goes on")
    await_healed(n, 3)
    w.end()
    check_rows(n.connect(3), w)
    n.says("status", 0, "node 3 has lost data in the last day")


def a_second_loss_within_a_day_needs_a_person(n):
    n.kill(3)
    remove(n[3], "raft", "mirror/raft")
    before = contents(n[3].data)
    n[3].refuses("there is no store", "already lost data within the last day", "--rejoin", seconds=PATIENCE_S)
    expect(contents(n[3].data) == before, "the refusal has changed the stores")
    with told_to_rejoin(n[3]):
        n.start(3)
    await_healed(n, 3)


def without_a_majority_it_waits_and_intact_files_end_that(n):
    n.kill(1, 2)
    shutil.copytree(n[2].data, f"{n[2].dir}/intact", ignore=shutil.ignore_patterns("ballast"))
    remove(n[2], "raft", "mirror/raft")
    before = contents(n[2].data)
    n[2].spawn()
    await_text(n[2], "the rejoin is waiting for a majority")
    expect(n[2].stop() == 0 and contents(n[2].data) == before, "the wait has changed the stores")
    shutil.rmtree(n[2].data)
    shutil.copytree(f"{n[2].dir}/intact", n[2].data)
    n.start(2)
    expect(query(n.connect(2), "INSERT INTO filled VALUES (0); DELETE FROM filled WHERE id = 0; SELECT 1"), "it has no vote")
    n.start(1)


def a_stale_directory_is_replaced_and_kept_meanwhile(n):
    n.kill(2)
    shutil.rmtree(n[2].data)
    shutil.copytree(f"{n[2].dir}/intact", n[2].data)
    n.start(2)
    expect_text(n[2].text(), "data directory is stale", "rejoins")
    expect(glob.glob(f"{n[2].data}/set-aside/*/state/MANIFEST*"), "the old stores are gone before the new ones are filled")
    await_healed(n, 2)


def an_empty_directory_rejoins_only_on_request(n):
    n.kill(1)
    os.rename(n[1].data, f"{n[1].dir}/unmounted")
    n[1].refuses("has lost its data", "--rejoin", seconds=PATIENCE_S)
    with told_to_rejoin(n[1]):
        n.start(1)
        await_healed(n, 1)
        n.kill(1)
        n.start(1)
    expect("rejoins" not in n[1].text(), "the option has replaced an intact directory")


def a_running_node_rejoins_if_a_table_of_its_log_is_lost(n):
    """It still has --rejoin, which allows a second one."""
    query(n.connect(), "UPDATE filled SET id = id")
    admin(n[1], "Flush")
    for path in glob.glob(f"{n[1].data}/raft/*.ldb") + glob.glob(f"{n[1].data}/mirror/raft/*-ldb.copy"):
        with contextlib.suppress(FileNotFoundError), open(path, "r+b") as f:
            f.seek(PAGE + 10)
            f.write(bytes(16))
    n.sherd("check --replicas", via=2)  # Its answer depends on the moment of the restart.
    await_that(lambda: n[1].text().count("sherdd: ready") == 2, lambda: f"it is ready again:\n{n[1].text()}", PATIENCE_S)
    expect_text(n[1].text(), "damaged data", "rejoins")
    await_healed(n, 1)


def lost_state_stores_need_no_rejoin(n):
    """So two nodes can lose them at once."""
    n.kill(2, 3)
    remove(n[2], "state", "mirror/state")
    for path in pathlib.Path(n[3].data).glob("**/state*/MANIFEST*"):
        path.unlink()
    n.start(2, 3)
    expect("rejoins" not in n[2].text() + n[3].text(), "a node has given up its votes")
    await_healed(n, 2)


def several_loops_replace_their_stores_at_once(n):
    server = n[3]
    n.kill(3)
    server.values["node.loops"] = 4
    n.start(3)
    query(n.connect(), "CREATE TABLE spread (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 12)")
    await_that(lambda: len(list(pathlib.Path(server.data).glob("state.[1-3]"))) == 3, "each loop has a store", PATIENCE_S)
    n.await_equal()
    n.kill(3)
    for path in pathlib.Path(server.data).glob("**/state.[1-3]/MANIFEST*"):
        path.unlink()
    n.start(3)
    expect("rejoins" not in server.text(), "the node has given up its votes")
    await_healed(n, 3)


def state_stores_from_before_a_split_are_replaced(n):
    """The log of the old shard would write over the newer rows of the new one."""
    query(n.connect(), "CREATE TABLE halves (id int PRIMARY KEY, v int); INSERT INTO halves SELECT generate_series(1, 100), 0")
    for node in 2, 3:
        n.kill(node)
        shutil.copytree(n[node].data, f"{n[node].dir}/unsplit", ignore=shutil.ignore_patterns("ballast"))
        n.start(node)
    (shard,), = query(n.connect(), "SELECT shard_id FROM sherd_table_shards WHERE tablename = 'halves'")
    await_that(lambda: n.sherd(f"shard split {shard} --at", "table halves (50)")[0] == 0, "the shard splits", PATIENCE_S, interval=0.3)
    query(n.connect(), "UPDATE halves SET v = 1")
    n.await_equal()
    n.kill(2, 3)
    for node in 2, 3:
        for name in STORES:
            if "state" in name and os.path.exists(f"{n[node].dir}/unsplit/{name}"):
                remove(n[node], name)
                shutil.copytree(f"{n[node].dir}/unsplit/{name}", f"{n[node].data}/{name}")
    n.start(2, 3)
    expect(all(os.path.exists(f"{n[node].data}/set-aside") for node in (2, 3)), "an old store is used")
    await_healed(n, 2)
    expect(query(n.connect(2), "SELECT sum(v) FROM halves") == [(100,)], "the update is lost")


def peers_with_emptied_stores_are_no_witnesses(n):
    n.kill(1, 2, 3)
    for node in 1, 2, 3:
        for number, name in enumerate(("state", "mirror/state")):
            os.rename(f"{n[node].data}/{name}", f"{n[node].dir}/hidden-{number}")
    for node in 1, 2:
        with told_to_rejoin(n[node]):
            n[node].spawn()
    await_that(lambda: all(os.path.exists(f"{n[node].data}/state/CURRENT") for node in (1, 2)), "two stores are replaced", PATIENCE_S)
    n[3].spawn()
    await_text(n[3], f"{KEPT}, because 2 other nodes")
    n.kill(3)
    expect(not os.path.exists(f"{n[3].data}/set-aside"), "the last holder has given its store up")
    for number, name in enumerate(("state", "mirror/state")):
        shutil.rmtree(f"{n[3].data}/{name}", ignore_errors=True)  # The start has made the folder and its label.
        os.rename(f"{n[3].dir}/hidden-{number}", f"{n[3].data}/{name}")
    n[3].spawn()
    n.await_ready(1, 2, 3)
    await_healed(n, 1)


def stores_that_were_away_for_one_start_can_be_put_back(n):
    """That start has gone on from the mirrors, with manifests that lack all tables. If one of those tables had a range
    deletion, the node has stopped at that store instead, and has not opened the next."""
    n.kill(1, 2, 3)
    stores = [(path, f"{server.dir}/away-{path.name}") for server in n.values() for path in pathlib.Path(server.data).glob("state*")]
    for path, away in stores:
        path.rename(away)
    for server in n.values():
        server.spawn()
    for server in n.values():
        own = [path for path, _ in stores if path.parent == pathlib.Path(server.data)]
        await_that(lambda s=server, own=own: KEPT in s.text() or all(list(path.glob("*.log")) for path in own),
                   lambda s=server: f"the stores have been opened, or one is doubted:\n{s.text()}", PATIENCE_S)
    n.kill(1, 2, 3)
    for path, away in stores:
        if path.exists():
            shutil.rmtree(path)
        os.rename(away, path)
    n.start(1, 2, 3)
    await_healed(n, 1)


def a_copy_elsewhere_cannot_rejoin(n):
    await_that(lambda: n.sherd("status --check")[0] == 0, "the restarted node has caught up", PATIENCE_S, interval=0.3)
    copy = n.add(4, {"node.id": 1, "cluster.initial": None, "cluster.join": f"127.0.0.1:{n[2].ports['grpc']}"})
    with told_to_rejoin(copy):
        copy.refuses("node 1 is registered at", seconds=PATIENCE_S)
    n.says("status --check", 0)


def main():
    with Servers(values={"node.loops": 2}, start=False) as n:
        for server in n.values():
            key = server.values["storage.key_file"] = pathlib.Path(server.dir, "key")
            key.touch(0o600)
            key.write_text(secrets.token_hex(32) + "\n")
        n.start(1, 2, 3)
        make_table(n)
        query(n.connect(), "CREATE TABLE filled (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 4)")
        query(n.connect(), "INSERT INTO filled SELECT generate_series(1, 5000)")
        return run_cases([(case.__name__.replace("_", " "), lambda case=case: case(n)) for case in (
            a_lost_log_is_replaced_while_clients_write, a_second_loss_within_a_day_needs_a_person,
            without_a_majority_it_waits_and_intact_files_end_that, a_stale_directory_is_replaced_and_kept_meanwhile,
            an_empty_directory_rejoins_only_on_request, a_running_node_rejoins_if_a_table_of_its_log_is_lost,
            lost_state_stores_need_no_rejoin, state_stores_from_before_a_split_are_replaced,
            stores_that_were_away_for_one_start_can_be_put_back, a_copy_elsewhere_cannot_rejoin,
            peers_with_emptied_stores_are_no_witnesses, several_loops_replace_their_stores_at_once)])


if __name__ == "__main__":
    sys.exit(main())

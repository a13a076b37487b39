#!/usr/bin/python3
"""docs/operating/faults.md: a foreign store is never used, and the folders of the stores may be mounts or symbolic links.

The cases with mounts need root, and run in a mount namespace of this process. As another user they are skipped.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import sys
from unittest import mock

import psycopg2

from cluster import query
from server import Server, expect_text, run_cases
from servers import Servers
from slow_disk import SlowDisk, library
from waiting import await_that, expect

PATIENCE_S = 120
ROWS = "SELECT count(*), min(v) FROM t"


def fill(conn):
    query(conn, "CREATE TABLE t (id int PRIMARY KEY, v text) WITH (sharding = 'hash', shards = 2)")
    query(conn, "INSERT INTO t SELECT generate_series(1, 100), 'production'")


def contents(server):
    """The files of the stores and of the identity."""
    data = pathlib.Path(server.data)
    return {path: path.read_bytes() for pattern in ("identity", "raft/*", "state*/*", "mirror/**/*")
            for path in data.glob(pattern) if path.is_file() and path.name != "LOCK"}


@contextlib.contextmanager
def replaced(server, sources, is_labelled=True):
    """Puts copies of other folders in the place of those that `sources` names."""
    before = f"{server.dir}/before"
    shutil.copytree(server.data, before, ignore=shutil.ignore_patterns("ballast"))
    for name, source in sources.items():
        shutil.rmtree(f"{server.data}/{name}", ignore_errors=True)
        shutil.copytree(source, f"{server.data}/{name}", ignore=None if is_labelled else shutil.ignore_patterns("OWNER"))
    yield
    shutil.rmtree(server.data)
    os.rename(before, server.data)


def refuses(server, sources, *parts, is_labelled=True):
    with replaced(server, sources, is_labelled):
        before = contents(server)
        server.refuses(*parts)
        expect(contents(server) == before, f"the refusal of {sources} has changed files")


def salvage(server, *more):
    result = subprocess.run([server.binary, "--config", server.config(), "--salvage", f"{server.dir}/salvaged", *more],
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S, check=False)
    return result.returncode, result.stdout


def foreign_stores_are_refused(n):
    """The other cluster has the same name, and its node the same id."""
    own = n[1]
    await_that(lambda: os.path.exists(f"{own.data}/mirror/state.1/OWNER"), "the second store is labelled", PATIENCE_S)
    n.kill(1, 2)
    with Server() as other:
        other.start(PATIENCE_S).stop()
        for name in "raft", "state", "mirror/raft", "mirror/state":
            refuses(own, {name: f"{other.data}/{name}"}, f'{name}" belongs to another cluster')
        refuses(own, {"mirror": f"{other.data}/mirror"}, "belong to different data directories")
        for name in "raft", "state":
            refuses(own, {name: f"{other.data}/{name}"}, "does not match", "has no label", is_labelled=False)
        with replaced(other, {name: f"{own.data}/{name}" for name in ("state", "mirror/state")}, is_labelled=False):
            other.refuses("has the metadata of cluster")
            for name in "state", "mirror/state":
                shutil.copy(f"{other.dir}/before/{name}/OWNER", f"{other.data}/{name}")
            other.refuses("has the metadata of cluster")
        with replaced(own, {"state": f"{other.data}/state"}):
            code, text = salvage(own)
            expect(code == 1 and "belongs to another cluster" in text, text)
    refuses(own, {"state": f"{n[2].data}/state"}, "belongs to another node")
    refuses(own, {"state.2": f"{own.data}/state.1"}, 'belongs in the place of "state.1"')
    n.start(1, 2)


def labels_that_cannot_be_read_admit_nothing(n):
    own = n[1]
    n.kill(1, 2)
    for fault, path, text in (("fails_reads", b"*/OWNER", "Input/output error"), ("zeroes_reads", b"*state/OWNER", "passes its checksum"),
                              ("fails_reads", b"*/identity", "Input/output error")):
        with (replaced(own, {name: f"{n[2].data}/{name}" for name in ("state", "mirror/state")}),
              SlowDisk(own.data, faulty=path, **{fault: 1}) as disk, mock.patch.dict(own.environment, disk.environment)):
            before = contents(own)
            own.spawn()
            await_that(lambda text=text: text in own.text(), "the start waits", PATIENCE_S)
            disk.set(**{fault: 0})
            await_that(lambda: "belongs to another node" in own.text(), "the start is refused", PATIENCE_S)
            own.wait_end(PATIENCE_S)
            expect(contents(own) == before, f"files have changed after {fault}")
    n.start(1, 2)


def stores_without_a_valid_label_are_adopted(n):
    n.kill(1)
    labels = {path: path.read_text() for path in pathlib.Path(n[1].data).rglob("OWNER")}
    for path, text in labels.items():
        if path.parent == pathlib.Path(n[1].data, "raft"):
            path.write_text(text.replace("node 1", "node 2"))
        elif path.parent.name != "raft":
            path.unlink()
    n.start(1)
    expect(len(labels) == 6 and all(path.read_text() == text for path, text in labels.items()), labels)
    expect(query(n.connect(1), ROWS) == [(100, "production")], "rows are missing")


def mount(stack, path, size="200m"):
    os.makedirs(path, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", path], check=True)
    stack.callback(subprocess.run, ["umount", "--lazy", path], check=False, stderr=subprocess.DEVNULL)
    os.mkdir(f"{path}/lost+found")


def empty(*folders):
    for path in (path for folder in folders for path in pathlib.Path(folder).iterdir() if path.is_file()):
        path.unlink()


def await_deletion(n, node):
    await_that(lambda: not os.path.exists(f"{n[node].data}/set-aside"), "the old stores are deleted", PATIENCE_S)
    left = [path for folder, names, _ in os.walk(n[node].data, followlinks=True) for name in names
            if (path := f"{folder}/{name}").endswith(("set-aside", "store.new", "store.old"))]
    expect(not left, left)


def a_node_with_mounts_rejoins(n, stack):
    """The first state store lies behind a link, and the other folders are mounts."""
    server, disk = n[3], f"{n[3].dir}/disk"
    n.kill(3)
    for name in "raft", "state", "state.1", "mirror":
        os.rename(f"{server.data}/{name}", f"{server.dir}/moved")
        mount(stack, disk if name == "state" else f"{server.data}/{name}")
        if name == "state":
            os.mkdir(f"{disk}/rows")
            os.symlink(f"{disk}/rows", f"{server.data}/state")
        shutil.copytree(f"{server.dir}/moved", f"{server.data}/{name}", dirs_exist_ok=True)
        shutil.rmtree(f"{server.dir}/moved")
    for path in [*pathlib.Path(server.data).glob("raft/*.log"), *pathlib.Path(server.data).glob("mirror/raft/*-log.copy")]:
        path.unlink()
    n.start(3)
    expect_text(server.text(), "rejoins")
    n.kill(3)
    kept, = pathlib.Path(server.data, "set-aside").iterdir()
    code, text = salvage(server, "--set", f"storage.data_dir={kept}")
    expect(code == 0 and "SALVAGED" in text and "state" not in text.replace(server.dir, ""), text)
    n.start(3)
    n.await_copies(1, 2, 3)
    await_deletion(n, 3)


def a_missing_mount_is_refused(n):
    server = n[3]
    n.kill(3)
    os.mkdir(elsewhere := f"{server.dir}/elsewhere")
    for point in f"{server.data}/raft", f"{server.data}/state.1", f"{server.data}/mirror", f"{server.dir}/disk":
        subprocess.run(["mount", "--move", point, elsewhere], check=True)
        if point.endswith("disk"):
            server.refuses("is a symbolic link to a folder that is missing")
            os.mkdir(f"{point}/rows")
        server.refuses(f'is not mounted at "{os.path.realpath(point)}"')
        expect(not [path for path in pathlib.Path(point).rglob("*") if path.is_file()], "it has written below the mount point")
        subprocess.run(["mount", "--move", elsewhere, point], check=True)


def state_stores_on_mounts_are_replaced_and_removed(n):
    server = n[3]
    empty(f"{server.data}/mirror/state")
    for path in pathlib.Path(server.data).glob("state/MANIFEST*"):
        path.unlink()
    server.values["node.loops"] = 1
    n.start(3)
    expect("rejoins" not in server.text() and os.listdir(f"{server.data}/state/set-aside"), server.text())
    await_deletion(n, 3)
    await_that(lambda: os.listdir(f"{server.data}/state.1") == ["lost+found"], "the second store is removed", PATIENCE_S)
    n.kill(1, 3)
    n.start(3)
    expect(query(n.connect(3), ROWS) == [(100, "production")], "rows are missing")


def the_fullest_file_system_limits_new_rows():
    with Server() as server, contextlib.ExitStack() as stack:
        mount(stack, f"{server.data}/state", "24m")
        conn = server.start(PATIENCE_S).connect()
        query(conn, "CREATE TABLE t (id serial PRIMARY KEY, v bytea); CREATE EXTENSION pgcrypto")
        try:
            for _ in range(100):
                query(conn, "INSERT INTO t (v) SELECT gen_random_bytes(1000) FROM generate_series(1, 500)")
            expect(False, "the rows exceed the disk")
        except psycopg2.errors.DiskFull:
            query(conn, "DROP TABLE t")
        expect(server.stop() == 0, server.text())


def a_failed_listing_loses_no_log():
    with Server() as s:
        fill(s.start().connect())
        s.stop(signal.SIGKILL)
        s.environment.update(LD_PRELOAD=library("unlisted"), ASAN_OPTIONS="verify_asan_link_order=0")
        expect(query(s.start().connect(), ROWS) == [(100, "production")], "rows are lost")


def a_replaced_folder_ends_the_server():
    with Server() as s:
        fill(s.start().connect())
        os.rename(f"{s.data}/state", f"{s.dir}/state")
        os.mkdir(f"{s.data}/state")
        expect(s.wait_end() != 0, s.text())
        expect_text(s.text(), "has been replaced or unmounted")
        for name in os.listdir(f"{s.data}/state"):
            os.rename(f"{s.data}/state/{name}", f"{s.dir}/state/{name}")
        os.rename(f"{s.dir}/state", f"{s.data}/state")
        expect(query(s.start().connect(), ROWS) == [(100, "production")], "rows are lost")


def main():
    may_mount = os.geteuid() == 0
    if may_mount and "SHERD_OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.argv], {**os.environ, "SHERD_OWN_MOUNTS": "1"})
    with Servers(values={"node.loops": 2}) as n, contextlib.ExitStack() as stack:
        fill(n.connect())
        cases = [(foreign_stores_are_refused, n), (labels_that_cannot_be_read_admit_nothing, n),
                 (stores_without_a_valid_label_are_adopted, n)]
        cases += [(a_failed_listing_loses_no_log,), (a_replaced_folder_ends_the_server,)]
        if may_mount:
            cases += [(a_node_with_mounts_rejoins, n, stack), (a_missing_mount_is_refused, n),
                      (state_stores_on_mounts_are_replaced_and_removed, n), (the_fullest_file_system_limits_new_rows,)]
        else:
            print("skipped: the cases with mounts need root")
        return run_cases([(case.__name__.replace("_", " "), lambda case=case, args=args: case(*args)) for case, *args in cases])


if __name__ == "__main__":
    sys.exit(main())

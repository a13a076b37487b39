#!/usr/bin/python3
"""pgcopydb 0.10 copies a database from sherd to PostgreSQL, follows its changes, and resumes at another node. Needs Debian 12's package.

It listens nowhere, connects only to its two URLs, and writes only below --dir. When it fails it signals its whole process group, so it
gets a session of its own."""
import contextlib
import os
import re
import signal
import subprocess

from harness import await_that, expect, expect_same, main

SCHEMA = """
CREATE TABLE orders (id serial PRIMARY KEY, item text NOT NULL, paid boolean);
CREATE TABLE lines (id int PRIMARY KEY, "order" int);
CREATE INDEX ON lines ("order");
CREATE TABLE products (id int PRIMARY KEY, place int UNIQUE);
CREATE TABLE reviews (id int PRIMARY KEY REFERENCES products ON DELETE CASCADE);
INSERT INTO products VALUES (1, 1), (2, 2);
INSERT INTO reviews VALUES (1), (2);
INSERT INTO orders (item) SELECT 'item ' || i FROM generate_series(1, 100) i;
"""


def change(db, number):
    for i in range(number * 10, number * 10 + 10):
        db.query(f"INSERT INTO orders (item) VALUES ('new {i}'); UPDATE orders SET paid = true WHERE id = {i + 1}")
        db.query(f"INSERT INTO lines VALUES ({i}, {i}); DELETE FROM orders WHERE id = {100 - i}")
    db.query("UPDATE products SET place = place - 1")  # It arrives as deletes and inserts.


def connected_to(session):
    """The peers of the TCP sockets of a session's processes. A socket that listens has the peer *."""
    pids = subprocess.run(["ps", "-o", "pid=", "-s", str(session)], capture_output=True, text=True, check=False).stdout.split()
    sockets = subprocess.run(["ss", "-Htanp"], capture_output=True, text=True, check=True).stdout.splitlines()
    return {line.split()[4] for line in sockets if set(re.findall(r"pid=(\d+)", line)) & set(pids)}


@contextlib.contextmanager
def running(folder, target, source_url, *arguments):
    """When the block ends, it is told to stop at the present position unless it has --endpos, and must stop."""
    options = ["--source", source_url, "--target", target.url, "--dir", folder]
    environment = {"PATH": f"{target.bin}:{os.environ['PATH']}", "HOME": folder, "TMPDIR": folder}
    with open(folder / "output", "w+") as output:
        p = subprocess.Popen(["pgcopydb", *arguments, *options], env=environment, stdout=output, stderr=output, start_new_session=True)
        try:
            yield p
            if "--endpos" not in arguments:
                peers, allowed = connected_to(p.pid), {re.search("@(.*)/", url)[1] for url in (source_url, target.url)}
                expect(peers and peers <= allowed, f"it is connected to {peers}")
                subprocess.run(["pgcopydb", "stream", "sentinel", "set", "endpos", "--current", "--source", source_url],
                               env=environment, stdout=output, stderr=output, start_new_session=True, check=True, timeout=60)
            expect(p.wait(timeout=120) == 0, "pgcopydb has failed")
            expect(b" ERROR " not in (folder / "output").read_bytes(), "it has gone on after an error")
        except BaseException:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(p.pid, signal.SIGKILL)
            p.wait()
            print((folder / "output").read_text(errors="replace")[-6000:])
            raise


def pgcopydb(servers):
    source, target, folder = servers.sherd("pgcopydb"), servers.postgres("pgcopydb"), servers.folder()
    first, last = servers.urls(source)[0], servers.urls(source)[-1]
    source.psql(SCHEMA)
    target.query(f"ALTER DATABASE {target.query('SELECT current_database()')[0][0]} SET session_replication_role = replica")

    def await_sentinel(p, condition):
        def holds():
            expect(p.poll() is None, "pgcopydb has ended")
            return source.query("SELECT to_regclass('pgcopydb.sentinel')") != [(None,)] and source.query(
                f"SELECT 1 FROM pgcopydb.sentinel, pg_replication_slots WHERE active AND {condition}")
        await_that(holds, condition, 120)

    def compare():
        for table in "orders", "lines", "products", "reviews":
            expect_same(*([str(row) for row in db.query(f"SELECT * FROM {table} ORDER BY id")] for db in (target, source)))

    with running(folder, target, first, "clone", "--follow") as p:
        await_sentinel(p, "apply")
        change(source, 0)
    compare()
    expect(target.query("SELECT nextval('orders_id_seq') > max(id) FROM orders") == [(True,)], "the sequence is behind")

    source.query("UPDATE pgcopydb.sentinel SET endpos = '0/0'")
    change(source, 1)
    with running(folder, target, last, "follow", "--resume", "--not-consistent") as p:
        await_sentinel(p, "true")
        change(source, 2)
    compare()

    change(source, 3)
    end = source.query("UPDATE pgcopydb.sentinel SET endpos = pg_current_wal_lsn() RETURNING endpos")[0][0]
    source.query("INSERT INTO lines VALUES (-1, 0)")
    with running(folder, target, first, "follow", "--resume", "--not-consistent", "--endpos", end):
        source.query("DELETE FROM lines WHERE id = -1")
    compare()
    source.query("SELECT pg_drop_replication_slot('pgcopydb')")


if __name__ == "__main__":
    main(pgcopydb)

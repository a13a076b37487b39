#!/usr/bin/python3
"""docs/operating/monitoring.md: old transactions, and what holds back garbage collection. docs/operating/console.md: the load by table."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from cluster import BIN, query
from server import Server, await_that, expect, expect_text, run_cases
from operations.test_console import Api
from routines.test_schedules import PATIENCE_S, refused


def status(s, *flags):
    return subprocess.run([os.path.join(BIN, "sherd"), "status", "-p", str(s.ports["grpc"]), *flags], check=True, text=True,
                          stdout=subprocess.PIPE).stdout


def warnings(s):
    return json.loads(status(s, "--json"))["long_running"]


def held_back(s, holder):
    metrics = Api(s.ports["http"]).request("GET", "/metrics")[1]
    return int(re.search(rf'^sherd_gc_held_back_seconds{{holder="{holder}"}} (\d+)', metrics, re.M)[1])


def view(s, **fields):
    return s.console.call("cluster", **fields)


def is_reported(s, *parts):
    """The same sentence reaches `sherd status` and the console, and is logged once."""
    text = await_that(lambda: next((w for w in view(s)["long_running"] if all(p in w for p in parts)), None), f"{parts}", PATIENCE_S)
    expect(text in warnings(s), f"sherd status --json lacks: {text}")
    expect_text(status(s), text)
    log = pathlib.Path(s.dir, "log", "system.log")
    await_that(lambda: text in log.read_text(), f"the log has: {text}", PATIENCE_S)
    expect(log.read_text().count(text) == 1, f"it is logged again and again: {text}")


def all_clear(s):
    await_that(lambda: not view(s)["long_running"] and s.metric("sherd_gc_held_back_seconds") + s.metric("sherd_txn_oldest_seconds") == 0,
               "the warnings end", PATIENCE_S)


def transactions(s, db):
    query(db, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    with contextlib.closing(s.connect()) as old:
        query(old, "BEGIN; SELECT * FROM t")
        who = f'session {old.get_backend_pid()} (role "sherd", database "sherd", node 1)'
        is_reported(s, who, "has had a transaction open since", f"pg_terminate_backend({old.get_backend_pid()})")
        is_reported(s, f"the transaction of {who} holds back garbage collection")
        expect(s.metric("sherd_txn_oldest_seconds") >= 1 and held_back(s, "transaction") >= 1, "the metrics")
        query(db, "ALTER SYSTEM SET sherd.long_running_warning = 0")
        await_that(lambda: not view(s)["long_running"], "no warnings", PATIENCE_S)
        expect(held_back(s, "transaction") >= 1, "the metric depends on the setting")
        query(db, "ALTER SYSTEM SET sherd.long_running_warning = '1s'")
    all_clear(s)


def historical_read(s, db):
    with contextlib.closing(s.connect()) as reader:
        query(db, "BEGIN; SELECT * FROM t")  # It keeps the versions until the reader has begun.
        query(reader, f"SET sherd.as_of = '{query(db, 'SELECT sherd_snapshot()')[0][0]}'")
        query(reader, "BEGIN; SELECT * FROM t")
        query(db, "COMMIT")
        is_reported(s, f"a historical read of session {reader.get_backend_pid()} ")
        expect(held_back(s, "historical_read") >= 1, "the metric")


def archive_and_backup(s, db):
    query(db, f"CREATE ARCHIVE prod TO 'file://{s.dir}/archive'")
    query(db, "CREATE TABLE wide AS SELECT g, repeat(md5(g::text), 300) FROM generate_series(1, 1500) g")
    with ThreadPoolExecutor() as pool:
        backup = pool.submit(refused, s.connect(), f"BACKUP TABLE wide TO 'file://{s.dir}/once' WITH (rate_mb = 1)", "57014")
        is_reported(s, "(BACKUP table public.wide", "holds back garbage collection", "sherd_cancel_job(")
        expect(held_back(s, "backup") >= 1, "the metric")
        query(db, "SELECT sherd_cancel_job(job_id) FROM sherd_jobs WHERE kind = 'backup'")
        backup.result(PATIENCE_S)
    expect(held_back(s, "archive") == 0, "an archive that keeps its schedule is reported")
    query(db, "ALTER ARCHIVE prod PAUSE")
    is_reported(s, 'archive "prod" holds back garbage collection', "paused")
    expect(held_back(s, "archive") >= 1, "the metric")
    query(db, "DROP ARCHIVE prod")
    query(db, "BACKUP NOT NEEDED")
    all_clear(s)


def load_by_table(s, db):
    """Three tables share a shard. One is read, one is written, and one is idle."""
    query(db, "CREATE TABLE read (id int PRIMARY KEY); CREATE TABLE written (id serial PRIMARY KEY)")
    query(db, "CREATE TABLE idle (id int PRIMARY KEY)")

    def loads():
        for _ in range(10):
            query(db, "SELECT * FROM read WHERE id = 1")
            query(db, "INSERT INTO written DEFAULT VALUES")
        cluster = view(s, all_shards=1)
        tables = {t["name"]: t for t in cluster["tables"] if t["name"] in ("read", "written", "idle")}
        shard, = [x for x in cluster["shards"] if all(t["shards"] == [x["id"]] for t in tables.values())]
        found = {name: shard["by_table"].get(str(t["id"])) for name, t in tables.items()}
        expect(all(x["requests"] <= shard["requests"] for x in shard["by_table"].values()), f"{shard}")
        return found["read"] and found["written"] and found["written"]["writes"] > 0 and found["idle"] is None and found

    found = await_that(loads, "the load of the two busy tables", PATIENCE_S)
    expect(found["read"]["requests"] > 0 and found["read"]["writes"] == 0, f"{found}")


def main():
    with Server(values={"storage.gc_ttl": "1s"}) as s:
        s.values["backup.directories"] = f"[{s.dir}]"
        db = s.start().connect()
        query(db, "ALTER SYSTEM SET sherd.long_running_warning = '1s'")
        s.console = Api(s.ports["http"]).login("sherd")
        cases = transactions, historical_read, archive_and_backup, load_by_table
        return run_cases([(case.__name__, lambda case=case: case(s, db)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())

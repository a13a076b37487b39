#!/usr/bin/python3
"""Archives whose files get damaged, and S3 stores that stall, refuse, or let a token expire. The cases run side by side."""
import collections
import concurrent.futures
import contextlib
import json
import pathlib
import ssl
import sys
import threading
import time

import s3_store
from cluster import query
from server import Failed, Server, await_that, expect, expect_text, run_cases
from operations.test_backup import one, refused
from operations.test_security import make_certs, read, sherd

ROWS = "CREATE TABLE t AS SELECT g AS i, md5(g::text) AS v FROM generate_series(1, 2000) g"
CHOOSING_PORTS = threading.Lock()


def new_server():
    with CHOOSING_PORTS:
        return Server()


def write_credentials(server, token):
    path = pathlib.Path(server.dir, "credentials.new")
    path.touch(0o600)
    path.write_text(f"[store]\naws_access_key_id = {s3_store.KEY_ID}\naws_secret_access_key = {s3_store.SECRET}\n"
                    f"aws_session_token = {token}\n")
    path.rename(f"{server.dir}/credentials")


@contextlib.contextmanager
def with_rows(server=None):
    with server or new_server() as s:
        s.values.update({"backup.directories": f"[{s.dir}]", "backup.credentials_file": f"{s.dir}/credentials"})
        write_credentials(s, "first")
        db = s.start(60).connect()
        query(db, ROWS)
        yield s, db


def largest_file(server):
    return max(pathlib.Path(server.dir, "prod/d").rglob("*/*"), key=lambda p: p.stat().st_size)


def full_backups(db):
    return one(db, "SELECT count(*) FROM sherd_backups WHERE kind = 'full'")


def is_shown_as_damaged(server):
    """An archive's metrics appear when the scheduler first looks at it."""
    with contextlib.suppress(Failed):
        return server.metric("sherd_archive_damaged") == 1
    return False


def lost_file():
    with with_rows() as (s, db):
        port = ("-p", s.ports["grpc"])
        await_that(lambda: json.JSONDecoder().raw_decode(sherd("status", "--json", *port))[0]["shards"][0]["leader"],
                   "the shard's leader is reported", 120)
        query(db, f"CREATE ARCHIVE prod TO 'file://{s.dir}/prod'")
        query(db, "ALTER ARCHIVE prod PAUSE")
        sherd("backup", "status", *port)
        file = largest_file(s)
        file.rename(f"{s.dir}/aside")
        refused(db, "VERIFY ARCHIVE prod", "58P01", file.name)
        expect(query(db, "SELECT state, error LIKE %s FROM sherd_archives", [f"%{file.name}%"]) == [("damaged", True)], "the state")
        expect_text(sherd("backup", "status", *port, code=1), 'archive "prod" is damaged')
        expect(json.JSONDecoder().raw_decode(sherd("backup", "status", "--json", *port, code=1))[0]["archives"], "the JSON")
        expect_text(sherd("status", "--check", *port, code=2), "damaged archives 1")
        expect_text(sherd("status", *port), "DAMAGE", file.name)
        await_that(lambda: is_shown_as_damaged(s), "the metric")
        await_that(lambda: 'archive "prod" is damaged' in read(f"{s.dir}/log/system.log"), "the log")

        query(db, "BACKUP prod")
        query(db, "RESTORE TABLE t AS back FROM prod")
        expect(full_backups(db) == 2 and one(db, "SELECT count(*) FROM back") == 2000, "no new full backup")
        sherd("status", "--check", *port, code=1)
        refused(db, "VERIFY ARCHIVE prod QUICK", "58P01")
        query(db, "BACKUP prod")
        expect(full_backups(db) == 2, "known damage has forced another full backup")

        pathlib.Path(s.dir, "aside").rename(file)
        query(db, "VERIFY ARCHIVE prod")
        expect(one(db, "SELECT state FROM sherd_archives") == "paused", "the damage is still on record")
        sherd("status", "--check", *port)

        unmounted = pathlib.Path(s.dir, "prod").rename(f"{s.dir}/unmounted")
        refused(db, "VERIFY ARCHIVE prod QUICK", "58P01")
        refused(db, "BACKUP prod", "55000", "does not see")
        unmounted.rename(f"{s.dir}/prod")
        query(db, "VERIFY ARCHIVE prod")
        expect(not one(db, "SELECT error FROM sherd_archives"), "a full backup that is no longer needed still counts as failing")


def found_by_the_schedule():
    with with_rows() as (s, db):
        query(db, f"CREATE ARCHIVE prod TO 'file://{s.dir}/prod'")
        expect(one(db, "SELECT verify_every::text FROM sherd_archives") == "1 day", "the default")
        file = largest_file(s)
        data = bytearray(file.read_bytes())
        data[len(data) // 2] ^= 1
        file.write_bytes(data)
        query(db, "ALTER ARCHIVE prod SET (verify = '1s')")
        await_that(lambda: one(db, "SELECT state FROM sherd_archives") == "damaged", "the flipped bit is found", 60)
        await_that(lambda: full_backups(db) == 2, "a full backup follows", 60)
        query(db, "ALTER ARCHIVE prod SET (keep = '1ms', verify = '1h')")
        query(db, "BACKUP prod")
        await_that(lambda: one(db, "SELECT state FROM sherd_archives") == "ok", "the damaged backup has expired", 60)


def is_data(request, method):
    return request.command == method and "/d/" in request.path and "progress" not in request.path


def through(trouble):
    """A backup and a restore succeed although `trouble(server, method)` disturbs the files of each."""
    with s3_store.Store() as store, with_rows() as (s, db):
        for method, sql in (("PUT", "BACKUP TABLE t TO %s"), ("GET", "RESTORE TABLE t AS back FROM %s")):
            disturb, hits = trouble(s), []

            def answer(request, method=method, disturb=disturb, hits=hits):
                result = disturb(request) if is_data(request, method) else None
                hits += [result] if result else []
                return result

            store.trouble = answer
            query(db, sql, [store.url("a")])
            expect(hits, f"the store has not disturbed {sql}")
        expect(one(db, "SELECT count(*) FROM back") == 2000 and s.metric("sherd_archive_failures_total") == 0, "rows are missing")


def outage(_):
    """Longer than a request is retried by itself, so that the job has to resume."""
    began = []

    def disturb(_):
        began.append(time.monotonic())
        return (503, "ServiceUnavailable") if began[-1] - began[0] < 15 else None
    return disturb


def once(answer):
    def trouble(_):
        is_first = threading.Lock()
        return lambda request: answer(request) if is_first.acquire(blocking=False) else None
    return trouble


def stall(request):
    """Says nothing until the client hangs up. Only uploads wait, to keep the test short."""
    if request.command == "PUT":
        request.rfile.read(1)
        request.wfile = open("/dev/null", "wb")
        request.close_connection = True
    return 500, "InternalError"


def expiring_token(server):
    fresh = f"{time.monotonic_ns()}" + "x" * 9000

    def disturb(request):
        if request.headers["x-amz-security-token"] == fresh:
            return None
        write_credentials(server, fresh)
        return 400, "ExpiredToken"
    return disturb


def private_authority():
    s = new_server()
    make_certs(f"{s.dir}/certs")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{s.dir}/certs/node.1.crt", f"{s.dir}/certs/node.1.key")
    with s3_store.Store(tls=tls) as store, with_rows(s) as (s, db):
        refused(db, f"BACKUP TABLE t TO '{store.url('a')}'", "58030", "backup.ca_file")
        s.stop()
        s.values["backup.ca_file"] = f"{s.dir}/certs/ca.crt"
        db = s.start(60).connect()
        query(db, f"BACKUP TABLE t TO '{store.url('a')}'")
        sherd("backup", "verify", "--ca-file", f"{s.dir}/certs/ca.crt", "--credentials-file", f"{s.dir}/credentials", store.url("a"))
        store.is_full = True
        refused(db, f"BACKUP TABLE t TO '{store.url('b')}'", "58030", "400 QuotaExceeded: The store? says 400.")


def a_long_chain():
    """The store holds each request for rows, and for older manifests, until three others have come or 0.1 s have passed. Those
    that have come together are released together, however late their threads wake."""
    with s3_store.Store(busy=10 ** 6, delay_s=0, page=1000) as store, with_rows() as (s, db):
        query(db, "CREATE TABLE h (i int PRIMARY KEY, v int) WITH (sharding = 'hash', shards = 3)")
        query(db, "INSERT INTO h SELECT i, 0 FROM t")
        query(db, f"CREATE ARCHIVE prod TO '{store.url('a')}'")
        for n in range(16):
            query(db, "UPDATE h SET v = v + 1 WHERE i %% 50 = %s", [n])
            query(db, "BACKUP prod")
        waiting, together, meetings, met = threading.Condition(), collections.Counter(), collections.Counter(), collections.Counter()

        def meet(request):
            folder = request.path[:12]
            with waiting:
                before = meetings[folder]
                together[folder] += 1
                meetings[folder] += together[folder] >= 4
                waiting.notify_all()
                met[folder, waiting.wait_for(lambda: meetings[folder] > before, 0.1)] += 1
            time.sleep(0.02)
            with waiting:
                together[folder] -= 1
        store.trouble = meet
        query(db, "RESTORE TABLE h AS back FROM prod")
        expect(query(db, "TABLE back ORDER BY 1") == query(db, "TABLE h ORDER BY 1"), "other rows")
        for folder in "/bucket/a/m/", "/bucket/a/d/":
            expect(met[folder, True] > 2 * met[folder, False], f"the requests come one by one: {met}")
        store.trouble = lambda request: None
        del store.objects[sorted(name for name in store.objects if name.startswith("a/m/"))[5]]
        refused(db, "RESTORE TABLE h AS broken FROM prod", "58P01", ".changes")


def a_slow_expiry():
    with s3_store.Store(page=1000) as store, with_rows() as (s, db):
        query(db, f"CREATE ARCHIVE prod TO '{store.url('a')}'")
        old, is_deleting, may_delete = set(store.objects) - {"a/sherd-archive"}, threading.Event(), threading.Event()

        def hold(request):
            if request.command == "DELETE" and "/m/" in request.path:
                is_deleting.set()
                may_delete.wait(120)
        store.trouble = hold
        query(db, "BACKUP prod FULL")
        query(db, "ALTER ARCHIVE prod SET (keep = '1ms', changes = '1s')")
        try:
            expect(is_deleting.wait(60), "nothing expires")
            before = set(store.objects)
            await_that(lambda: any("/m/" in name for name in set(store.objects) - before), "a backup beside the expiry", 15)
        finally:
            may_delete.set()
        await_that(lambda: not old & set(store.objects), "the old backup is gone")
        query(db, "RESTORE TABLE t AS back FROM prod")


def an_immutable_bucket():
    s = new_server()
    keys = s.values["backup.key_file"] = pathlib.Path(s.dir, "keys")
    keys.touch(0o600)
    keys.write_text("1" * 64)
    with s3_store.Store(page=1000) as store, with_rows(s) as (s, db):
        refusals, is_locked = set(), True

        def refuse(request):
            name = request.path.removeprefix("/bucket/")
            if is_locked and (request.command == "DELETE" or (request.command == "PUT" and name in store.objects)):
                refusals.add((request.command, name.rpartition("/")[2]))
                return 403, "RetentionPolicyNotMet"
            return None
        store.trouble = refuse
        query(db, "CREATE TABLE wide AS SELECT g, repeat(md5(g::text), 30) FROM generate_series(1, 5000) g")
        query(db, f"CREATE ARCHIVE prod TO '{store.url('a')}' WITH (rate_mb = 1)")  # It takes long enough to store its progress twice.
        expect(refusals == {("PUT", "sherd-archive"), ("PUT", "progress"), ("DELETE", "progress")}, refusals)
        query(db, "ALTER ARCHIVE prod SET (rate_mb = 100, keep = '1ms')")
        query(db, "BACKUP prod FULL")
        expect_text(one(db, "SELECT error FROM sherd_archives"), "old backups stay", "RetentionPolicyNotMet")
        query(db, "RESTORE TABLE t AS back FROM prod")
        is_locked = False
        query(db, "BACKUP prod")
        expect(one(db, "SELECT state FROM sherd_archives") == "ok" and full_backups(db) == 1, "the expiry is not repeated")


def main():
    cases = {"a lost file": lost_file, "a flipped bit": found_by_the_schedule, "a private authority": private_authority,
             "an outage": lambda: through(outage), "a stalled request": lambda: through(once(stall)),
             "RequestTimeout": lambda: through(once(lambda _: (400, "RequestTimeout"))),
             "a long token that expires": lambda: through(expiring_token),
             "a long chain": a_long_chain, "a slow expiry": a_slow_expiry, "an immutable bucket": an_immutable_bucket}
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        return run_cases([(name, future.result) for name, future in [(name, pool.submit(fn)) for name, fn in cases.items()]])


if __name__ == "__main__":
    sys.exit(main())

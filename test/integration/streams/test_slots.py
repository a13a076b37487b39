#!/usr/bin/python3
"""docs/using/change-streams.md: the SQL functions of slots beside PostgreSQL, the order and LSNs of changes, and their limits."""
import contextlib
import functools
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import psycopg2

from cluster import BIN, query
from consumer import Consumer, lsn_number
from postgres import Postgres, expect_as_postgres
from server import Server, await_that, expect, expect_text, run_cases
from limits.test_survival import plant, with_failpoints
from operations.test_console import Api
from routines.test_schedules import PATIENCE_S, refused
from streams.test_replication_protocol import state_at_end

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "chaos"))
from disk import Disk  # noqa: E402

CHANGES = "SELECT data FROM pg_logical_slot_get_changes('s', NULL, NULL, 'include-xids', '0', 'skip-empty-xacts', '1')"
SLOTS = "SELECT slot_name, plugin, slot_type, database, temporary, active, wal_status, two_phase FROM pg_replication_slots ORDER BY 1"
BESIDE_POSTGRES = f"""
CREATE TYPE mood AS ENUM ('sad', 'fine')
CREATE TABLE t (id int PRIMARY KEY, m mood, v text); INSERT INTO t VALUES (0, 'sad', 'before the slot')
SELECT slot_name, lsn <= pg_current_wal_lsn() FROM pg_create_logical_replication_slot('s', 'test_decoding')
SELECT pg_create_logical_replication_slot('s', 'test_decoding')
SELECT pg_create_logical_replication_slot('S', 'test_decoding')
SELECT pg_create_logical_replication_slot('', 'test_decoding')
SELECT pg_create_logical_replication_slot(NULL, 'test_decoding')
INSERT INTO t VALUES (9); SELECT pg_create_logical_replication_slot('x', 'test_decoding')
SELECT (pg_create_logical_replication_slot('brief', 'pgoutput', temporary => true)).slot_name
{SLOTS}
SELECT pg_drop_replication_slot('brief')
SELECT pg_drop_replication_slot('brief')
CREATE PUBLICATION p
SELECT slot_name FROM pg_create_logical_replication_slot('binary', 'pgoutput')
SELECT * FROM pg_logical_slot_get_changes('binary', NULL, NULL, 'proto_version', '1', 'publication_names', 'p')
SELECT pg_drop_replication_slot('binary')
SELECT * FROM pg_logical_slot_peek_changes('brief', NULL, NULL)
SELECT * FROM pg_logical_slot_peek_changes(NULL, NULL, NULL)
SELECT * FROM pg_logical_slot_peek_changes('s', NULL, NULL, 'include-xids')
SELECT * FROM pg_logical_slot_peek_changes('s', NULL, NULL, 'include-xids', NULL)
SELECT * FROM pg_logical_slot_peek_changes('s', NULL, NULL, VARIADIC NULL)
SELECT pg_replication_slot_advance('s', '0/1')
INSERT INTO t VALUES (1, 'fine', 'a'), (2, NULL, 'b'); UPDATE t SET v = 'c' WHERE id = 1; DELETE FROM t WHERE id = 2
INSERT INTO t VALUES (3); DELETE FROM t WHERE id = 3
INSERT INTO t VALUES (4); SELECT 1 / 0
SELECT count(*), count(DISTINCT xid::text) FROM pg_logical_slot_peek_changes('s', NULL, NULL, 'skip-empty-xacts', '1')
SELECT count(*) FROM pg_logical_slot_peek_changes('s', NULL, 1, 'skip-empty-xacts', '1')
SELECT count(*) FROM generate_series(1, 3), pg_logical_slot_get_changes('s', NULL, 1, 'skip-empty-xacts', '1')
SELECT convert_from(data, 'UTF8') FROM pg_logical_slot_peek_binary_changes('s', NULL, NULL, VARIADIC '{{include-xids, 0}}')
{CHANGES}
{CHANGES}
INSERT INTO t VALUES (5)
SELECT slot_name, end_lsn <= pg_current_wal_lsn() FROM pg_replication_slot_advance('s', 'FFFFFFFF/0')
INSERT INTO t VALUES (6, 'sad', '6')
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'
ALTER TABLE t ADD w int DEFAULT 7
UPDATE t SET v = '66' WHERE id = 6
UPDATE t SET v = '1'; ALTER TABLE t ALTER v TYPE int USING v::int; UPDATE t SET v = v + 1; ALTER TABLE t DROP w; UPDATE t SET v = 3
ALTER TABLE t RENAME TO u; INSERT INTO u VALUES (7, 'blue', 7)
CREATE TABLE brief (m mood); INSERT INTO brief VALUES ('fine'); TRUNCATE brief; DROP TABLE brief
INSERT INTO u VALUES (8, 'fine', 8); DROP TABLE u; DROP TYPE mood
SELECT data FROM ({CHANGES}) c ORDER BY data COLLATE "C"
CREATE ROLE plain; CREATE ROLE copier REPLICATION
SET ROLE plain
{CHANGES}
SELECT pg_drop_replication_slot('s')
SET ROLE copier
SELECT pg_drop_replication_slot('s')
RESET ROLE
{SLOTS}
"""


def same(got, wanted):
    expect(got == wanted, f"{got!r} instead of {wanted!r}")


def outcome(db, sql):
    try:
        return query(db, sql)
    except psycopg2.Error as e:
        return e.pgcode


@contextlib.contextmanager
def slot(db, name="s"):
    query(db, "SELECT pg_create_logical_replication_slot(%s, 'test_decoding')", [name])
    try:
        yield
    finally:
        query(db, "SELECT pg_drop_replication_slot(%s)", [name])


def changes(db):
    return [data.removeprefix("table public.") for (data,) in query(db, CHANGES) if data.startswith("table")]


def beside_postgres(_, db):
    with Postgres(["wal_level = logical"]) as pg:
        theirs = psycopg2.connect(host="127.0.0.1", port=pg.port, user="sherd", dbname="sherd")
        theirs.autocommit = True
        for sql in BESIDE_POSTGRES.strip().splitlines():
            expect_as_postgres(outcome(db, sql), outcome(theirs, sql), sql)


def lsns(_, db):
    query(db, "CREATE TABLE l (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 3)")
    peek = "SELECT lsn - '0/0', xid::text, data FROM pg_logical_slot_peek_changes(%s, '0/0'::pg_lsn + %s, NULL)"
    with slot(db), slot(db, "other"):
        for first in 1, 11, 21:
            query(db, f"INSERT INTO l SELECT generate_series({first + 4}, {first}, -1)")
        rows = query(db, peek, ["s", None])
        same(query(db, peek, ["other", None]), rows)
        same([data.split(":")[-1] for _, _, data in rows[1:6]], ["1", "2", "3", "4", "5"])
        same([row[0] for row in rows], sorted({row[0] for row in rows}))
        expect(query(db, "SELECT pg_current_wal_lsn() - '0/0'")[0][0] >= rows[-1][0], "the current LSN is below a commit's end")
        same(query(db, peek, ["s", rows[13][0]]), rows[:14])
        same(query(db, peek, ["s", rows[12][0]]), rows[:7])
        for inside, rest in (9, 7), (13, 14):  # A position inside a transaction leaves it whole.
            query(db, "SELECT pg_replication_slot_advance('s', '0/0'::pg_lsn + %s)", [rows[inside][0]])
            same(query(db, peek, ["s", None]), rows[rest:])
        sliced = "SELECT data FROM pg_logical_slot_peek_changes('other', NULL, NULL, 'slice', %s) WHERE data LIKE 'table%%'"
        parts = [query(db, sliced, [f"{i}/2"]) for i in (1, 2)]
        expect(all(parts), "a slice is empty")
        same(sorted(parts[0] + parts[1]), sorted((data,) for _, _, data in rows if data.startswith("table")))
        for text in "0/2", "3/2", "2", "1/2x", "":
            refused(db, sliced.replace("%s", f"'{text}'"), "22023", "slice")


def kinds_of(db, sql):
    query(db, sql)
    return " ".join(change.split()[1][0] + change.split("id[integer]:")[1].split()[0] for change in changes(db))


def unique_values(_, db):
    query(db, "CREATE TABLE h (id int PRIMARY KEY, u int UNIQUE, e text); CREATE UNIQUE INDEX ON h (lower(e)) WHERE id < 9")
    query(db, "INSERT INTO h VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c'), (9, 9, 'a')")
    kinds = functools.partial(kinds_of, db)
    with slot(db):
        same(kinds("UPDATE h SET u = u + 10, e = e || 'x'"), "U1 U2 U3 U9")
        same(kinds("UPDATE h SET u = u + 1"), "U3 U9 U2 U1")
        same(kinds("UPDATE h SET e = CASE id WHEN 1 THEN 'BX' WHEN 2 THEN 'AX' WHEN 3 THEN 'CX' ELSE 'cx' END"), "D1 U2 U3 U9 I1")
        same(kinds("UPDATE h SET u = 25 - u, e = CASE id WHEN 1 THEN 'ax' ELSE 'bx' END WHERE id < 3"), "D1 U2 I1")
        same(kinds("WITH w AS (UPDATE h SET u = NULL WHERE id = 3 RETURNING 14 u) INSERT INTO h SELECT 0, u FROM w"), "U3 I0")


def changed_keys(_, db):
    """An update is shown by its old key."""
    query(db, """CREATE TABLE k (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 3); CREATE TABLE k2 (id int PRIMARY KEY);
                 INSERT INTO k VALUES (1), (2), (3); INSERT INTO k2 VALUES (7), (8)""")
    kinds = functools.partial(kinds_of, db)
    with slot(db):
        query(db, "UPDATE k SET id = 0 WHERE id = 3")
        same(changes(db), ["k: UPDATE: old-key: id[integer]:3 new-tuple: id[integer]:0"])
        same(kinds("UPDATE k SET id = id + 1"), "U2 U1 U0")
        same(kinds("UPDATE k SET id = id % 3 + 1"), "D3 U2 U1 I1")
        same(kinds("WITH w AS (UPDATE k2 SET id = id - 1) UPDATE k SET id = 4 WHERE id = 3").count("U"), 3)
        query(db, "INSERT INTO k SELECT generate_series(5, 40); UPDATE k SET id = id + 1")
        for part in "1/2", "2/2":  # A row that changes its slice leaves one and enters the other.
            rows = query(db, "SELECT data FROM pg_logical_slot_peek_changes('s', NULL, NULL, 'slice', %s) WHERE data ~ '^table'", [part])
            same({data.split()[2] for data, in rows}, {"INSERT:", "UPDATE:", "DELETE:"})


def warnings(_, db):
    def warns(sql, text):
        db.notices.clear()
        query(db, f"SET LOCAL sherd.strict_replication = off; {sql}")
        return text in "".join(db.notices)

    query(db, "CREATE TABLE rekeyed AS SELECT -g AS a, g AS b FROM generate_series(1, 200) g; CREATE TABLE unsliced AS SELECT 1 AS a")
    with slot(db):
        expect(not warns("ALTER TABLE unsliced ADD PRIMARY KEY (a)", "other slices"), "a single slot has no slices")
    with slot(db, "first"), slot(db, "second"):
        query(db, "SELECT pg_logical_slot_peek_changes(slot_name, NULL, NULL) FROM pg_replication_slots")
        expect(warns("ALTER TABLE unsliced ALTER a TYPE int8", "other slices"), "a look does not tell how the consumers read")
        query(db, "SELECT pg_logical_slot_get_changes(slot_name, NULL, NULL) FROM pg_replication_slots")
        expect(not warns("ALTER TABLE unsliced ALTER a TYPE text", "other slices"), "no consumer uses slices")
    with slot(db, "half"):
        query(db, "SELECT pg_logical_slot_peek_changes('half', NULL, NULL, 'slice', '1/2')")
        for change, moves in (("ADD PRIMARY KEY (a)", True), ("ALTER b TYPE text", False), ("ALTER a TYPE text", True),
                              ("DROP CONSTRAINT rekeyed_pkey", True), ("ADD c serial", False), ("ADD PRIMARY KEY (c)", True),
                              ("ALTER c TYPE int USING c + 1000", True), ("ALTER b TYPE text USING b || 'x'", False)):
            if moves:
                refused(db, f"ALTER TABLE rekeyed {change}", "55000", "other slices")
            expect(warns(f"ALTER TABLE rekeyed {change}", "other slices") == moves, change)


def binary_arrays_name_their_domain(_: object, db: psycopg2.extensions.connection) -> None:
    query(db, "CREATE DOMAIN score AS int; CREATE TABLE game (s score[]); CREATE PUBLICATION games FOR TABLE game")
    query(db, "SELECT pg_create_logical_replication_slot('scores', 'pgoutput')")
    query(db, "INSERT INTO game VALUES ('{7}')")
    same(query(db, """SELECT substr(data, length(data) - 19, 4) = oidsend('score'::regtype) FROM pg_logical_slot_get_binary_changes(
        'scores', NULL, NULL, 'proto_version', '1', 'publication_names', 'games', 'binary', 'true')
        WHERE get_byte(data, 0) = ascii('I')"""), [(True,)])
    query(db, "SELECT pg_drop_replication_slot('scores'); DROP PUBLICATION games")


def other_operators(_, db):
    """No sort order finds the conflicts of these exclusion constraints."""
    query(db, """CREATE TABLE apart (id int PRIMARY KEY, r int4range, EXCLUDE USING gist (r WITH -|-));
                 CREATE TABLE tiles (id int PRIMARY KEY, x int, y int4range, EXCLUDE USING gist (int4range(x, x + 2) WITH &&, y WITH &&));
                 INSERT INTO apart VALUES (1, '[0,1)'), (2, '[5,6)');
                 INSERT INTO tiles VALUES (1, 0, '[0,1)'), (2, 2, '[0,1)'), (3, 4, '[0,1)'), (4, 0, '[1,2)')""")
    with slot(db):
        same(kinds_of(db, "UPDATE apart SET r = int4range(lower(r), upper(r) + 1)"), "U1 U2")
        same(kinds_of(db, "UPDATE apart SET r = int4range(lower(r) + 3, upper(r) + 3)"), "U2 U1")
        same(kinds_of(db, "UPDATE tiles SET x = x + 1"), "U3 U4 U2 U1")
        same(kinds_of(db, "UPDATE tiles SET x = 4 - x WHERE id < 3"), "D1 U2 I1")


def random_updates(_, db):
    """A consumer can apply them row by row, and gets a delete only if the rows wait for each other."""
    query(db, "CREATE TABLE p (id int PRIMARY KEY, u int UNIQUE, r int4range, EXCLUDE USING gist (r WITH &&));"
              "ALTER TABLE p REPLICA IDENTITY FULL")
    draw = random.Random(1)

    def draw_rows():
        starts = [6 * n + draw.randrange(3) for n in draw.sample(range(14), 6)]
        return [(i, u, at, at + 4) for i, u, at in zip(draw.sample(range(20), 6), draw.sample(range(20), 6), starts)]

    def conflict(a, b):
        return a[0] == b[0] or a[1] == b[1] or a[2] < b[3] and b[2] < a[3]

    rows = draw_rows()
    query(db, "INSERT INTO p VALUES " + ",".join("(%d, %d, '[%d,%d)')" % row for row in rows))
    with slot(db):
        for _ in range(40):
            moves, copy = dict(zip(rows, draw_rows())), set(rows)
            values = ",".join(str((old[0], *new)) for old, new in moves.items())
            query(db, f"UPDATE p SET id = i, u = n, r = int4range(a, b) FROM (VALUES {values}) v (old, i, n, a, b) WHERE id = old")
            sent, rows = changes(db), list(moves.values())
            for change in sent:
                numbers = tuple(map(int, re.findall(r"\b\d+", change)))
                if "INSERT" not in change:
                    copy.remove(numbers[:4])
                if "DELETE" not in change:
                    expect(not any(conflict(numbers[-4:], row) for row in copy), f"{change} comes too early in {sent}")
                    copy.add(numbers[-4:])
            same(copy, set(rows))
            for _ in rows:
                moves = {old: new for old, new in moves.items() if any(conflict(new, other) for other in moves if other != old)}
            same("DELETE" in str(sent), bool(moves))


def exclusion_constraints(_, db):
    query(db, """CREATE EXTENSION btree_gist;
                 CREATE TABLE x (id int PRIMARY KEY, room int, at int, EXCLUDE USING gist (int4range(at, at + 5) WITH &&, room WITH =));
                 CREATE TABLE y (id int PRIMARY KEY, r int4range, EXCLUDE USING gist (r WITH &&) WHERE (id < 3));
                 CREATE TABLE later (id int PRIMARY KEY, r int4range, EXCLUDE USING gist (r WITH &&) DEFERRABLE);
                 INSERT INTO x VALUES (1, 1, 0), (2, 1, 5), (3, 2, 0), (4, NULL, 0);
                 INSERT INTO y VALUES (1, '[0,5)'), (2, '[5,9)'), (3, '[0,9)'); INSERT INTO later SELECT * FROM y WHERE id < 3""")
    kinds = functools.partial(kinds_of, db)
    with slot(db):
        same(kinds("UPDATE x SET at = at + 3"), "U2 U3 U4 U1")
        same(kinds("UPDATE x SET at = at + (id = 2)::int"), "U1 U2 U3 U4")
        same(kinds("UPDATE x SET room = room + 1 WHERE id <> 2"), "U3 U4 U1")
        same(kinds("UPDATE y SET r = int4range(lower(r) + 1, upper(r) + 1)"), "U2 U3 U1")
        same(kinds("UPDATE later SET r = int4range(lower(r) + 1, upper(r) + 1)"), "U1 U2")


def filled_columns(_, db):
    """A new column of co-located tables is filled in place, which neither the stream nor a trigger sees."""
    query(db, """CREATE TABLE orders (id int PRIMARY KEY) WITH (sharding = hash, shards = 2);
        CREATE TABLE items (id int PRIMARY KEY) WITH (colocate_with = orders); INSERT INTO orders VALUES (1); INSERT INTO items VALUES (1);
        CREATE TRIGGER quiet BEFORE UPDATE ON items FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()""")
    with slot(db):
        query(db, "ALTER TABLE orders ADD n serial")
        query(db, """INSERT INTO items VALUES (2); ALTER TABLE items ADD twice int GENERATED ALWAYS AS (id * 2) STORED;
            INSERT INTO items VALUES (3)""")
        query(db, "INSERT INTO orders VALUES (2)")
        same(changes(db), ["items: INSERT: id[integer]:2", "items: INSERT: id[integer]:3 twice[integer]:6",
                           "orders: INSERT: id[integer]:2 n[integer]:2"])
    same(query(db, "SELECT sum(twice), (SELECT count(*) FROM pg_trigger WHERE tgname = 'quiet') FROM items"), [(12, 1)])


def large_transaction(_, db):
    """It is written in pieces, read in several pages, and sorted in temporary files."""
    rows = 6000
    query(db, "CREATE TABLE big (id int PRIMARY KEY, u int UNIQUE, v text) WITH (sharding = 'hash', shards = 2)")
    query(db, f"INSERT INTO big SELECT i, i, repeat('x', 1000) FROM generate_series(1, {rows}) i")
    with slot(db):
        query(db, "UPDATE big SET u = u + 1, id = -id")
        same([change.split(" new-tuple")[0] for change in changes(db)],
             [f"big: UPDATE: old-key: id[integer]:{i}" for i in range(rows, 0, -1)])


def is_never_retried(s, db):
    query(db, "CREATE TABLE r (id int PRIMARY KEY); CREATE TEMP TABLE taken (data text)")
    with slot(db):
        query(db, "INSERT INTO r VALUES (1)")
        query(db, "SET sherd.force_retry = on")
        query(db, f"INSERT INTO taken {CHANGES}")
        query(db, "RESET sherd.force_retry")
        same(query(db, "SELECT count(*) FROM taken"), [(3,)])
        query(db, "INSERT INTO r VALUES (2)")  # A subquery that runs for each row consumes the changes once.
        same(query(db, f"SELECT (SELECT count(*) FROM ({CHANGES}) c WHERE length(data) > id) FROM r"), [(3,), (3,)])
        for at_commit in False, True:
            query(db, f"BEGIN; {CHANGES}; SELECT count(*) FROM r; INSERT INTO r VALUES ({5 + at_commit})")
            with contextlib.closing(s.connect()) as other:
                query(other, "SET lock_timeout = '10ms'; UPDATE r SET id = -id WHERE id IN (1, -1)")
            refused(db, "COMMIT" if at_commit else "DELETE FROM r", "40001")
            query(db, "ROLLBACK")
        same(len(changes(db)), 2)  # The second poll had read the first update.


def failed_polls(s, db):
    query(db, "CREATE TABLE f (id int)")
    with slot(db), contextlib.closing(s.connect()) as other:
        query(db, "INSERT INTO f VALUES (1)")
        refused(db, f"SELECT data::int FROM ({CHANGES}) c", "22P02")
        query(db, "BEGIN")
        same((len(changes(db)), changes(db)), (1, []))
        refused(db, "SAVEPOINT a; SELECT 1 / 0", "22012")
        query(db, "ROLLBACK TO a; ROLLBACK; BEGIN")
        same(len(changes(db)), 1)
        query(db, "ROLLBACK")  # Without an error, it consumes them.
        same(changes(other), [])
        query(db, "INSERT INTO f VALUES (2)")
        query(db, f"BEGIN; {CHANGES}")
        same(query(other, "SELECT active FROM pg_replication_slots WHERE slot_name = 's'"), [(False,)])
        same(changes(other), [])  # A transaction that stays open keeps nobody out.
        query(db, "COMMIT")
    with Server() as lost:
        poller = lost.start().connect()
        for sql in "CREATE TABLE f (id int)", "SELECT pg_create_logical_replication_slot('s', 'test_decoding')", "INSERT INTO f VALUES (1)":
            query(poller, sql)
        query(poller, f"BEGIN; {CHANGES}")
        lost.stop(signal.SIGKILL)
        same(len(changes(lost.start().connect())), 1)


def holders(s, db):
    query(db, "CREATE DATABASE other")
    with contextlib.closing(s.connect("other")) as other:
        query(other, "SELECT pg_create_logical_replication_slot('lasting', 'test_decoding')")
        query(other, "SELECT pg_create_logical_replication_slot('brief', 'test_decoding', true)")
        query(other, "CREATE TABLE t (id int); INSERT INTO t VALUES (1)")
        same(query(other, "SELECT count(*) FROM pg_logical_slot_get_changes('brief', NULL, NULL)"), [(3,)])
        same(query(other, "SELECT count(*) FROM pg_logical_slot_get_changes('brief', NULL, NULL)"), [(0,)])
        same(query(db, "SELECT slot_name, database, state, pid FROM sherd_slots"),
             [("brief", "other", "active", other.get_backend_pid()), ("lasting", "other", "inactive", None)])
        refused(db, "SELECT pg_create_logical_replication_slot('x', 'nothing')", "58P01")
        refused(db, "SELECT pg_replication_slot_advance('lasting', '0/0')", "22023")
        refused(db, "SELECT pg_drop_replication_slot('brief')", "55006", f"active for PID {other.get_backend_pid()}")
        refused(db, "SELECT pg_logical_slot_get_changes('lasting', NULL, NULL)", "55000", "not created in this database")
        refused(db, "DROP DATABASE other", "55006", "active logical replication slot")
    await_that(lambda: query(db, "SELECT slot_name FROM sherd_slots") == [("lasting",)], "the temporary slot goes", PATIENCE_S)
    query(db, "DROP DATABASE other")
    same(query(db, SLOTS), [])


def creation_waits(s, db):
    """For a writer that is not logged. A creation that gives up leaves nothing."""
    query(db, "CREATE DATABASE busy")
    with contextlib.closing(s.connect("busy")) as writer, contextlib.closing(s.connect("busy")) as maker, ThreadPoolExecutor(1) as pool:
        create = "SELECT pg_create_logical_replication_slot('s', 'test_decoding')"
        query(writer, "CREATE TABLE t (id int PRIMARY KEY)")
        query(writer, "BEGIN; INSERT INTO t VALUES (1)")
        for setting, state in ("lock_timeout", "55P03"), ("statement_timeout", "57014"):
            refused(maker, f"SET LOCAL {setting} = '300ms'; {create}", state)
            same(query(db, SLOTS), [])
        made = pool.submit(query, maker, create)
        await_that(lambda: query(db, "SELECT state FROM sherd_slots") == [("starting",)], "the slot is stored", PATIENCE_S)
        query(writer, "INSERT INTO t VALUES (2); COMMIT")
        made.result(PATIENCE_S)
        query(writer, "INSERT INTO t VALUES (3)")
        same(changes(maker), ["t: INSERT: id[integer]:3"])
    query(db, "DROP DATABASE busy")


def cancelled_claims(*_):
    """The statement times out while the metadata group stores that its session holds the slot."""
    with with_failpoints() as s:
        db = s.connect()
        with slot(db, "old"):
            plant(s, "disk.sync=delay:400")
            for call in "pg_create_logical_replication_slot('new', 'test_decoding')", "pg_logical_slot_peek_changes('old', NULL, NULL)":
                refused(db, f"SET LOCAL statement_timeout = '200ms'; SELECT {call}", "57014")
            plant(s, "")
            query(db, "CREATE TABLE after_all_earlier_writes ()")
            same(query(db, "SELECT slot_name, state FROM sherd_slots"), [("old", "inactive")])


def status(s, *flags):
    return subprocess.run([os.path.join(BIN, "sherd"), "status", "-p", str(s.ports["grpc"]), *flags], check=False, text=True,
                          stdout=subprocess.PIPE)


def await_loss(s, db, name, reason):
    lost = "SELECT lost_reason FROM sherd_slots WHERE slot_name = %s AND state = 'lost'"
    text = await_that(lambda: query(db, lost, [name]), f"slot {name} is lost", PATIENCE_S)[0][0]
    expect_text(text, reason)
    refused(db, f"SELECT pg_logical_slot_peek_changes('{name}', NULL, NULL)", "55000", "can no longer get changes", text)
    same(query(db, "SELECT wal_status, restart_lsn FROM pg_replication_slots WHERE slot_name = %s", [name]), [("lost", None)])
    expect_text(status(s).stdout, f'LOST: replication slot "{name}" is lost because {text}.')
    same(status(s, "--check").returncode, 1)
    for slots in json.loads(status(s, "--json").stdout)["slots"], Api(s.ports["http"]).login("sherd").call("cluster")["slots"]:
        same({x["name"]: x["lost_reason"] for x in slots}[name], text)
    log = pathlib.Path(s.dir, "log", "system.log")
    await_that(lambda: f'replication slot "{name}" is lost because {text}' in log.read_text(), "the log line", PATIENCE_S)
    await_that(lambda: s.metric("sherd_slot_lost") == 1, "the metric", PATIENCE_S)


def is_lost_by_age(s, db):
    """The slot of an idle database is as old, and is kept although it is never confirmed."""
    query(db, "CREATE DATABASE idle")
    query(db, "CREATE TABLE a (id int PRIMARY KEY)")
    with contextlib.closing(s.connect("idle")) as idle, slot(idle), slot(db, "forgotten"):
        query(db, "INSERT INTO a VALUES (1)")
        await_that(lambda: query(db, "SELECT 1 FROM sherd_slots WHERE slot_name = 'forgotten' AND lag_seconds > 1"), "it lags", PATIENCE_S)
        await_that(lambda: s.metric("sherd_slot_lag_seconds") >= 1, "the metric of lag", PATIENCE_S)
        query(db, "ALTER SYSTEM SET sherd.max_slot_lag = '1s'")
        await_loss(s, db, "forgotten", "sherd.max_slot_lag")
        query(db, "ALTER SYSTEM RESET sherd.max_slot_lag")
        query(db, "INSERT INTO a VALUES (2)")
        query(idle, "CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (3)")
        same(changes(idle), ["a: INSERT: id[integer]:3"])


def is_trimmed(s, db):
    """The write keeps the journal in use. An idle one would not be measured any more."""
    query(db, "INSERT INTO z VALUES ('')")
    same(changes(db), ["z: INSERT: v[text]:''"])
    return s.metric("sherd_journal_bytes") < 1 << 20


def is_lost_by_size(*_):
    """Only the store's files count, so the changes must be several times the write buffer."""
    with Server(values={"storage.write_buffer_mb": 1}) as s:
        db = s.start().connect()
        query(db, "CREATE EXTENSION pgcrypto; CREATE TABLE z (v text)")
        with slot(db, "forgotten"):
            for _ in range(6):
                query(db, "INSERT INTO z SELECT encode(gen_random_bytes(768), 'base64') FROM generate_series(1, 1024)")
            with slot(db):
                query(db, "INSERT INTO z VALUES ('later')")
                same(changes(db), ["z: INSERT: v[text]:'later'"])
                query(db, "ALTER SYSTEM SET max_slot_wal_keep_size = '1 MB'")
                await_loss(s, db, "forgotten", "1 MB (max_slot_wal_keep_size)")
                await_that(lambda: is_trimmed(s, db), "the journals are trimmed", PATIENCE_S)
                query(db, "INSERT INTO z VALUES ('last')")
                same(changes(db), ["z: INSERT: v[text]:'last'"])


def outgrows_disk(is_filled):
    """The consumer is connected, and never confirms. The disk is either under ten times the kept changes, or has room for them but is
    filled. Besides the changes it must hold the rows, the Raft log, its mirror and the output of compactions."""
    with Server(values={"storage.reserve_mb": 32 if is_filled else 16, "storage.write_buffer_mb": 1}) as s, contextlib.ExitStack() as stack:
        disk = Disk(s.data, size_mb=320 if is_filled else 190)
        stack.callback(disk.destroy)
        stack.callback(s.stop)
        db = s.start().connect()
        query(db, "CREATE EXTENSION pgcrypto; CREATE TABLE z (v bytea); CREATE PUBLICATION p FOR TABLE z")
        query(db, "ALTER SYSTEM SET max_slot_wal_keep_size = '1 GB'")  # until the consumer is there, however long the rows take
        query(db, "SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')")
        for _ in range(20):
            query(db, "INSERT INTO z SELECT string_agg(gen_random_bytes(1024), '') FROM generate_series(1, 1024) i GROUP BY i % 32")
        end = lsn_number(query(db, "SELECT pg_current_wal_lsn()")[0][0])
        consumer = Consumer(s.ports["sql"], {"wal_sender_timeout": "0"})
        consumer = consumer.start("forgotten", "(proto_version '1', publication_names 'p')", end)
        query(db, "ALTER SYSTEM RESET max_slot_wal_keep_size")

        def has_ended():
            if is_filled:
                disk.fill(4 << 20)  # The ballast is up to 3/4 of the reserve more. Again and again, as it and the logs shrink.
            return query(db, "SELECT state, pid FROM sherd_slots") == [("lost", None)]

        await_that(has_ended, "the stream ends", PATIENCE_S)
        same(state_at_end(consumer), "55000")
        await_loss(s, db, "forgotten", "node 1 was low on space" if is_filled else "a tenth of the disk of node 1")
        disk.free()
        await_that(lambda: outcome(db, "INSERT INTO z VALUES ('')") is None, "writers go on", PATIENCE_S)
        same(s.stop(), 0)


def is_lost_for_disk_space(*_):
    with ThreadPoolExecutor() as pool:
        list(pool.map(outgrows_disk, (False, True)))


def main():
    with Server() as s:
        db = s.start().connect()
        cases = (beside_postgres, lsns, unique_values, exclusion_constraints, large_transaction, is_never_retried, holders,
                 changed_keys, random_updates, failed_polls, warnings, binary_arrays_name_their_domain, other_operators, filled_columns,
                 creation_waits, cancelled_claims, is_lost_by_age, is_lost_by_size, is_lost_for_disk_space)
        chosen = [case for case in cases if not sys.argv[1:] or case.__name__ in sys.argv]
        return run_cases([(case.__name__, lambda case=case: case(s, db)) for case in chosen])


if __name__ == "__main__":
    sys.exit(main())

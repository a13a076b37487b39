#!/usr/bin/python3
"""The row pipeline. Each statement runs with the shortcut fast_writes, without it, and in PostgreSQL 15.

The statements are those of writes/*.sql, a line at a time, and random ones over tables that combine cascades, generated columns,
partitions and several kinds of indexes. Automatic retry is off and no session has a rival, so a 40001 is always a defect.
Needs root: PostgreSQL runs as user postgres.

    test_writes.py [--servers SHERD_PORT,POSTGRES_PORT] [--seed N] [--count N] [case ...]

--servers: servers that run already; their databases fast and plain are lost. Cases: scripts, random, bulk, cascades, split,
row_order, changed_under_cursor, rekeyed_under_cursor, ambiguous_cursor, queue, many_moves."""
import argparse
import contextlib
import os
import pathlib
import random
import re
import subprocess
import sys

from cluster import BIN, Cluster
from postgres import Postgres, report_difference
from queries.test_queries_beside_pg import answer
from wire import Wire

SCRIPTS = pathlib.Path(__file__).parent / "sql"


class Trio:
    """Three sessions in empty databases: sherd with its shortcuts, sherd without them, and PostgreSQL."""

    def __init__(self, sherd_port, postgres_port):
        self.fast, self.plain = self.connect(sherd_port, "fast"), self.connect(sherd_port, "plain")
        self.postgres = self.connect(postgres_port, "plain")
        self.plain.rows("SET sherd.disable = fast_writes")
        if "force_" not in os.environ.get("SHERD_SWITCHES", ""):  # These switches need retries.
            self.fast.rows("SET sherd.auto_retry = off")
            self.plain.rows("SET sherd.auto_retry = off")
        self.postgres.rows("SET jit = off")
        self.all = (self.fast, self.plain, self.postgres)
        self.sherd_port = sherd_port
        self.count = self.wrong = 0

    @staticmethod
    def connect(port, database):
        with contextlib.closing(Wire(port, timeout=120)) as w:
            w.rows(f"DROP DATABASE IF EXISTS {database}")
            w.rows(f"CREATE DATABASE {database}")
        return Wire(port, database=database, timeout=120)

    def close(self):
        for w in self.all:
            w.close()

    def differ(self, sql, fast, plain, postgres, is_defect):
        report = f"{sql}\n  fast       {str(fast)[:900]}\n  plain      {str(plain)[:900]}\n  PostgreSQL {str(postgres)[:900]}"
        self.wrong += report_difference(report, (fast, plain), is_defect)

    def same(self, sql):
        """All three give the same answer, messages included."""
        fast, plain, postgres = (answer(w.query(sql), False) for w in self.all)
        self.count += 1
        if not fast == plain == postgres:
            self.differ(sql, fast, plain, postgres, fast != plain or error_of(fast) == "40001")
        return fast


def error_of(result):
    head = result[0]
    return head[0][0] if isinstance(head[0], tuple) else None


def scripts(trio, _):
    for path in sorted(SCRIPTS.glob("*.sql")):
        for w in trio.all:
            w.rows("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        for line in path.read_text().splitlines():
            if line and not line.startswith("--"):
                trio.same(line)


def row_order(trio, _):
    """What writes/sql/row_order.sql cannot say: COPY, and portals with a row limit."""
    trio.same("CREATE TABLE invoice (id serial, code text DEFAULT 'c' || currval('invoice_id_seq'), n int); CREATE TABLE log (n int);"
              "CREATE FUNCTION note(i int) RETURNS int LANGUAGE sql AS 'INSERT INTO log VALUES (i) RETURNING n'")
    for where in ("", "WHERE currval('invoice_id_seq') % 2 = 0"):
        for w in trio.all:
            w.send((b"Q", f"COPY invoice (n) FROM STDIN {where}".encode() + b"\0"))
            w.until(b"G")
            w.send((b"d", "".join(f"{n}\n" for n in range(1500)).encode()), (b"c", b""))
            w.until(b"Z")
        trio.same("SELECT count(*), sum(id), bool_and(code = 'c' || id) FROM invoice")
    for call in ("note(n)", "nextval('invoice_id_seq')"):
        for w in trio.all:
            w.rows("BEGIN")
            w.send(*w.statement(f"SELECT {call} FROM invoice", portal=b"p", rows=2), (b"S", b""))
            w.until(b"Z")
            w.fetch(b"p", 3)
        trio.same("SELECT currval('invoice_id_seq'); COMMIT; SELECT count(*) FROM log")
    rows = []
    for w in trio.all:
        w.rows("CREATE TABLE task (id int PRIMARY KEY); INSERT INTO task VALUES (1), (2), (3)")
        w.rows("BEGIN")
        w.send(*w.statement("SELECT id FROM task ORDER BY id FOR UPDATE", portal=b"p", rows=1), (b"S", b""))
        w.until(b"Z")
        w.rows("DELETE FROM task WHERE id = 2")
        rows.append(w.fetch(b"p", 1))
        w.rows("COMMIT")
    assert rows == [([("3",)], True)] * 3, rows


def changed_under_cursor(trio, _):
    """PostgreSQL refuses this. In sherd the cursor goes on, and still calls its function only for the rows that are fetched."""
    w = trio.fast
    w.rows("CREATE TABLE many AS SELECT generate_series(1, 2500) AS n; CREATE TABLE log (n int);"
           "CREATE FUNCTION note(i int) RETURNS int LANGUAGE sql AS 'INSERT INTO log VALUES (i) RETURNING n'")
    rows = w.rows("BEGIN; DECLARE c CURSOR FOR SELECT n FROM many WHERE note(n) % 1100 = 1; FETCH c; DROP TABLE many;"
                  "SELECT count(*) FROM log; FETCH c; SELECT count(*) FROM log; COMMIT")
    assert rows == [("1",), ("1",), ("1101",), ("1101",)], rows


def rekeyed_under_cursor(trio, _):
    """PostgreSQL refuses these changes. In sherd, CURRENT OF then finds its row, finds none if it is gone, or fails."""
    w = trio.fast
    w.rows("CREATE TABLE loose (id int, v int)")
    w.send((b"Q", b"COPY loose FROM STDIN\0"))  # With two rows out of order, ADD PRIMARY KEY moves only those.
    w.until(b"G")
    w.send((b"d", "".join(f"{n}\t0\n" for n in (*range(1, 100), 101, 100, *range(102, 301))).encode()), (b"c", b""))
    w.until(b"Z")
    w.rows("CREATE TABLE ordered (id int); INSERT INTO ordered SELECT generate_series(1, 300);"
           "CREATE TABLE keyed (id int PRIMARY KEY, v int); INSERT INTO keyed SELECT * FROM loose;"
           "CREATE TABLE tree (id int PRIMARY KEY, v int) PARTITION BY RANGE (id);"
           "CREATE TABLE low PARTITION OF tree FOR VALUES FROM (0) TO (200); CREATE TABLE high PARTITION OF tree DEFAULT;"
           "INSERT INTO tree SELECT * FROM loose;"
           "CREATE TABLE named (id text PRIMARY KEY, v int); INSERT INTO named SELECT * FROM loose;"
           "CREATE TABLE pair (id int, v int, PRIMARY KEY (v, id)); INSERT INTO pair SELECT * FROM loose;"
           "CREATE TABLE base (id int, v int); CREATE TABLE heir () INHERITS (base); INSERT INTO heir SELECT * FROM loose")
    detach, attach = "ALTER TABLE tree DETACH PARTITION low", "ALTER TABLE tree ATTACH PARTITION low FOR VALUES FROM (0) TO (200)"
    for table, change, want in (  # the id that the row has then, None if it is gone, or the error
            ("loose", "ALTER TABLE loose ADD PRIMARY KEY (id)", "101"),
            ("loose", "ALTER TABLE loose ADD PRIMARY KEY (v, id)", "55000"),
            ("ordered", "ALTER TABLE ordered ADD PRIMARY KEY (id)", "101"),
            ("loose", "SAVEPOINT s; ALTER TABLE loose ADD PRIMARY KEY (id); ROLLBACK TO s", "101"),
            ("loose", "ALTER TABLE loose ALTER id TYPE numeric", "101"),
            ("keyed", "ALTER TABLE keyed DROP CONSTRAINT keyed_pkey", "101"),
            ("pair", "ALTER TABLE pair DROP CONSTRAINT pair_pkey, ADD PRIMARY KEY (id)", "101"),
            ("keyed", "ALTER TABLE keyed ALTER id TYPE int USING id + 1", "102"),
            ("keyed", "UPDATE keyed SET id = -id; ALTER TABLE keyed ALTER id TYPE int USING id + 1; UPDATE keyed SET id = -id", "100"),
            ("keyed", "ALTER TABLE keyed ALTER id TYPE text", "55000"),
            ("keyed", "ALTER TABLE keyed ALTER id TYPE bigint", "101"),
            ("keyed", "ALTER TABLE keyed ADD r float DEFAULT random()", "101"),
            ("keyed", "TRUNCATE keyed; INSERT INTO keyed VALUES (101)", None),
            ("keyed", "TRUNCATE keyed", None),
            ("keyed", "SAVEPOINT s; TRUNCATE keyed; ROLLBACK TO s", "101"),
            ("named", "ALTER TABLE named ALTER id TYPE varchar(10)", "101"),
            ("named", "ALTER TABLE named ALTER id TYPE char(4)", "101 "),
            ("named", "ALTER TABLE named ALTER id TYPE numeric USING id::numeric", "101"),
            ("named", "ALTER TABLE named DROP CONSTRAINT named_pkey", "55000"),
            ("named", "ALTER TABLE named DROP CONSTRAINT named_pkey, ADD PRIMARY KEY (id)", "101"),
            ("named", "ALTER TABLE named DROP CONSTRAINT named_pkey; DELETE FROM named WHERE id = '101';"
                      "INSERT INTO named VALUES ('101'); ALTER TABLE named ADD PRIMARY KEY (id)", None),
            ("tree", "TRUNCATE high", "101"),
            ("tree", "DROP TABLE high", "101"),
            ("tree", "DROP TABLE low; INSERT INTO tree VALUES (101)", None),
            ("tree", "TRUNCATE low; INSERT INTO tree VALUES (101)", None),
            ("tree", "ALTER TABLE tree DROP CONSTRAINT tree_pkey, ADD PRIMARY KEY (id)", "101"),
            ("tree", f"{detach}; INSERT INTO tree VALUES (101)", None),
            ("tree", f"{detach}; INSERT INTO tree VALUES (101); DELETE FROM tree WHERE id = 101; {attach}", "101"),
            ("tree", f"{detach}; DELETE FROM low; INSERT INTO low VALUES (101); {attach}", None),
            ("tree", f"{detach}; UPDATE low SET id = 0 WHERE id = 101; INSERT INTO low VALUES (101); {attach}", "0"),
            ("base", "ALTER TABLE base ADD PRIMARY KEY (id)", "101"),
            ("base", "ALTER TABLE heir ADD PRIMARY KEY (id)", "101")):
        delete = f"DELETE FROM {table} WHERE CURRENT OF c RETURNING id"
        w.rows(f"BEGIN; DECLARE c CURSOR FOR SELECT id FROM {table} WHERE id = '101'; FETCH c; {change}")
        if want == "55000":
            assert error_of(answer(w.query(delete), False)) == want, change
        else:
            got = w.rows(delete)
            assert got == ([(want,)] if want else []), (change, got)
        w.rows("ROLLBACK")
    # Another transaction deletes the row, and the rewrite gives its key to the next one.
    with contextlib.closing(Wire(trio.sherd_port, database="fast")) as other:
        w.rows("BEGIN ISOLATION LEVEL READ COMMITTED; DECLARE c CURSOR FOR SELECT id FROM keyed WHERE id = 101; FETCH c")
        other.rows("DELETE FROM keyed WHERE id = 101")
    w.rows("ALTER TABLE keyed ALTER id TYPE int USING id + 1")
    assert error_of(answer(w.query("DELETE FROM keyed WHERE CURRENT OF c"), False)) == "55000"
    w.rows("ROLLBACK")
    # The moves exceed the 8 MB that a transaction remembers.
    w.rows("CREATE TABLE wide (id text PRIMARY KEY, n int);"
           "INSERT INTO wide SELECT g || repeat('x', 2000), g FROM generate_series(1001, 4000) g")
    delete = "DELETE FROM wide WHERE CURRENT OF c RETURNING n"
    for change, next_error in (("DROP CONSTRAINT wide_pkey, ADD PRIMARY KEY (id)", None),
                               ("ALTER id TYPE text USING id || 'y'", "55000")):
        rows = w.rows(f"BEGIN; DECLARE c CURSOR FOR SELECT n FROM wide ORDER BY n; MOVE 2999 c; ALTER TABLE wide {change};"
                      f"{delete}; FETCH c")
        assert rows == [("3999",), ("4000",)], (change, rows)
        if next_error:
            assert error_of(answer(w.query(delete), False)) == next_error, change
        else:
            assert w.rows(delete) == [("4000",)], change
        w.rows("ROLLBACK")
    # Another row takes the key of one that the cursor has yet to fetch.
    reuse = "INSERT INTO wide VALUES (1001 || repeat('x', 2000), 0)"
    flood = "UPDATE wide SET id = id || 'y' WHERE n > 1001"
    for change, want in ((f"UPDATE wide SET id = 'a' WHERE n = 1001; {reuse}; {flood}", "55000"),
                         (f"DELETE FROM wide WHERE n = 1001; {reuse}; {flood}", []),
                         (f"SAVEPOINT s; DELETE FROM wide WHERE n = 1001; {flood}; ROLLBACK TO s", [("1001",)])):
        w.rows(f"BEGIN; DECLARE c CURSOR FOR SELECT n FROM wide ORDER BY n; {change}; FETCH c")
        assert (error_of(answer(w.query(delete), False)) if want == "55000" else w.rows(delete)) == want, change
        w.rows("ROLLBACK")
    rows = w.rows("BEGIN; DECLARE old CURSOR FOR TABLE loose; ALTER TABLE loose ADD PRIMARY KEY (id);"
                  "DECLARE c CURSOR FOR SELECT id FROM loose WHERE id = 101; FETCH c;"
                  "DELETE FROM loose WHERE CURRENT OF c RETURNING id; COMMIT")
    assert rows == [("101",), ("101",)], rows


def ambiguous_cursor(trio, _):
    """PostgreSQL refuses CURRENT OF on a self-join that locks both sides or neither. sherd takes the side that is named last."""
    w = trio.fast
    w.rows("CREATE TABLE crew (id int PRIMARY KEY, boss int); INSERT INTO crew VALUES (1, NULL), (2, 1)")
    for lock in ("", "FOR UPDATE"):
        for sides, last in (("crew b, crew e", "2"), ("crew e, crew b", "1")):
            rows = w.rows(f"BEGIN; DECLARE c CURSOR FOR SELECT 'row' FROM {sides} WHERE b.id = e.boss {lock}; FETCH c;"
                          "DELETE FROM crew WHERE CURRENT OF c RETURNING id; ROLLBACK")
            assert rows == [("row",), (last,)], (lock, sides, rows)


def queue(trio, _):
    """Two workers take one job each through a cursor, which locks no row that it has not fetched."""
    trio.same("CREATE TABLE job (id int PRIMARY KEY, is_done bool); INSERT INTO job SELECT n, false FROM generate_series(1, 5) n")
    with contextlib.closing(Wire(trio.sherd_port, database="fast", timeout=120)) as other:
        for number, w in enumerate((trio.fast, other), 1):
            taken = w.rows("BEGIN ISOLATION LEVEL READ COMMITTED;"
                           "DECLARE c CURSOR FOR SELECT id FROM job WHERE NOT is_done ORDER BY id FOR UPDATE SKIP LOCKED;"
                           "FETCH c; UPDATE job SET is_done = true WHERE CURRENT OF c")
            assert taken == [(str(number),)], taken
        for w in (trio.fast, other):
            w.rows("COMMIT")


def many_moves(trio, _):
    """A cursor keeps its row while the transaction moves more rows than are recorded."""
    trio.same("CREATE TABLE wide (k text PRIMARY KEY, n int);"
              "INSERT INTO wide SELECT lpad(n::text, 1000, '0'), n FROM generate_series(1, 3500) n")
    trio.same("BEGIN; DECLARE c CURSOR FOR SELECT n FROM wide ORDER BY k FOR UPDATE; FETCH 2 c; SAVEPOINT s;"
              "UPDATE wide SET k = 'a' || k; UPDATE wide SET n = -n WHERE CURRENT OF c RETURNING n, left(k, 2); ROLLBACK TO s;"
              "DELETE FROM wide WHERE CURRENT OF c RETURNING n, left(k, 2); COMMIT")


# ---- random statements ----

# Every table has the columns id, ref and v, so that any statement fits any table.
SCHEMA = """
CREATE TABLE top (id int PRIMARY KEY, ref int, v int NOT NULL CHECK (v < 40), code int GENERATED ALWAYS AS (id * 100 + v) STORED UNIQUE);
CREATE TABLE mid (id int PRIMARY KEY, ref int REFERENCES top ON UPDATE CASCADE ON DELETE CASCADE, v int) PARTITION BY RANGE (id);
CREATE TABLE mid_low PARTITION OF mid FOR VALUES FROM (MINVALUE) TO (5);
CREATE TABLE mid_high (v int, id int NOT NULL, ref int); ALTER TABLE mid ATTACH PARTITION mid_high DEFAULT;
CREATE INDEX ON mid (ref);
CREATE TABLE low (id int PRIMARY KEY REFERENCES mid ON UPDATE CASCADE ON DELETE CASCADE,
                  ref int REFERENCES top ON UPDATE SET NULL ON DELETE SET NULL, v int);
CREATE INDEX ON low ((v + id)); CREATE UNIQUE INDEX ON low (v) WHERE v > 7;
CREATE TABLE tree (id int PRIMARY KEY, ref int REFERENCES tree ON UPDATE CASCADE ON DELETE SET NULL, v int UNIQUE DEFERRABLE);
CREATE TABLE leaf (id int PRIMARY KEY, ref int REFERENCES tree DEFERRABLE INITIALLY DEFERRED, v int CHECK (v <> 13));
CREATE TABLE coded (code int REFERENCES top (code) ON UPDATE CASCADE ON DELETE CASCADE); CREATE INDEX ON coded (code);
CREATE VIEW shown AS SELECT * FROM leaf WHERE v < 8 WITH CHECK OPTION
"""
TABLES = ("top", "mid", "low", "tree", "leaf")
EMPTY = "DELETE FROM leaf; DELETE FROM tree; DELETE FROM top; DELETE FROM mid;"
REFILL = ("INSERT INTO top SELECT g, 0, g FROM generate_series(1, 8) g ON CONFLICT DO NOTHING;"
          "INSERT INTO mid SELECT id, id, id FROM top WHERE id % 4 > 0 ON CONFLICT DO NOTHING;"
          "INSERT INTO low SELECT id, ref, 0 FROM mid ON CONFLICT DO NOTHING;"
          "INSERT INTO tree SELECT g, nullif(g / 2, 0) FROM generate_series(1, 7) g ON CONFLICT (id) DO NOTHING;"
          "DELETE FROM coded; INSERT INTO coded SELECT code FROM top")
# The rows of each table, and what its indexes find.
CONTENTS = " UNION ALL ".join(
    [f"SELECT '{t}', x::text FROM {t} x" for t in (*TABLES, "coded")] +
    [f"SELECT '{t} by {e}', x::text FROM {t} x WHERE {e} BETWEEN {low} AND 99999"
     for t, e, low in (("top", "code", -99999), ("mid", "ref", -999), ("low", "v + id", -999), ("low", "v", 8), ("tree", "v", -999),
                       ("coded", "code", -99999))])


class Statements:
    """Their result does not depend on the order of the rows, though in PostgreSQL their success may."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def one_of(self, *choices):
        return self.random.choice(choices)

    def number(self):
        return self.random.randint(1, 10)

    def values(self):
        ids = self.random.sample(range(1, 11), self.random.randint(1, 3))
        return "VALUES " + ", ".join(f"({i}, {self.one_of(self.number(), 'NULL::int')}, {self.number()})" for i in ids)

    def where(self):
        return self.one_of("true", f"x.id = {self.number()}", f"x.id = {self.number()}", f"x.id > {self.number()}",
                           f"x.v < {self.number()}", f"x.ref = {self.number()}")

    def sets(self):
        return self.one_of("v = x.v + 1", "v = x.v + 3", "id = x.id + 1", "id = x.id - 1", "id = x.id - 1", "id = 11 - x.id",
                           f"ref = {self.number()}", "ref = NULL, v = x.id", "id = x.id + 10, v = 1")

    def write(self, table, source):
        """source: a query that gives new rows."""
        kind = self.one_of("insert", "upsert", "upsert", "update", "update", "update", "delete")
        if kind == "update":
            return f"UPDATE {table} x SET {self.sets()} WHERE {self.where()}"
        if kind == "delete":
            return f"DELETE FROM {table} x WHERE {self.where()}"
        action = self.one_of("NOTHING", "UPDATE SET v = excluded.v, ref = excluded.ref", "UPDATE SET v = x.v + 1 WHERE x.v < 5",
                             "UPDATE SET id = x.id + 20")
        return f"INSERT INTO {table} AS x (id, ref, v) {source}" + (f" ON CONFLICT (id) DO {action}" if kind == "upsert" else "")

    def merge(self, table):
        return (f"MERGE INTO {table} x USING ({self.values()}) s (id, ref, v) ON x.id = s.id "
                f"WHEN MATCHED AND s.v < 4 THEN DELETE WHEN MATCHED THEN UPDATE SET {self.sets()} "
                "WHEN NOT MATCHED THEN INSERT (id, ref, v) VALUES (s.id, s.ref, s.v)")

    def next(self):
        table = self.one_of(*TABLES)
        form = self.one_of("alone", "alone", "view", "merge", "with", "with", "chain")
        if form == "merge":
            return self.merge(table)
        if form in ("alone", "view"):
            return self.write("shown" if form == "view" else table, self.values()) + self.one_of("", " RETURNING *", " RETURNING 9 / v")
        first = self.write(table, self.values())
        if form == "with":
            return f"WITH w AS ({first}) {self.write(table, self.values())} RETURNING *"
        # The sort makes PostgreSQL finish the first part before the second one writes.
        return f"WITH w AS ({first} RETURNING id, ref, v) {self.write(table, 'SELECT * FROM w ORDER BY id')} RETURNING *"


# PostgreSQL judges keys row by row, and sherd when all rows are written. So sherd accepts some statements that fail there.
BY_ORDER = ("23505", "23503", "21000")


def random_step(trio, sql):
    """Returns the SQLSTATE. Only what PostgreSQL accepts is kept, so that all three go on with the same rows."""
    theirs = answer(trio.postgres.query(sql), False)
    refused = error_of(theirs) is not None
    ours, contents = [], []
    for w in (trio.fast, trio.plain):
        if refused:
            w.rows("BEGIN; SET CONSTRAINTS ALL IMMEDIATE")
        ours.append(answer(w.query(sql), False))
        contents.append(error_of(ours[-1]) is not None or answer(w.query(CONTENTS), False))
        if refused:
            w.query("ROLLBACK")
    errors = [error_of(x) for x in ours]
    trio.count += 1
    if None in errors and (ours[0] != ours[1] or contents[0] != contents[1]) or any(e and e[:2] in ("40", "XX") for e in errors):
        trio.differ(sql, (ours[0], contents[0]), (ours[1], contents[1]), theirs, True)
    elif refused and errors[0] is None and error_of(theirs) not in BY_ORDER or not refused and ours[0] != theirs:
        trio.differ(sql, *ours, theirs, False)
        for w in trio.all:  # A known difference of this minor release may have left other rows.
            w.rows(EMPTY + REFILL)
    elif not refused and contents[0] != (expected := answer(trio.postgres.query(CONTENTS), False)):
        extra, missing = ([x for x in a[1] if x not in b[1]] for a, b in ((contents[0], expected), (expected, contents[0])))
        trio.differ(f"the rows after {sql}", extra, extra, missing, False)
    return error_of(theirs)


def random_statements(trio, options):
    trio.same(SCHEMA)
    for w in trio.all:
        w.rows("SET enable_seqscan = off")
    statements, accepted = Statements(options.seed), 0
    for i in range(options.count):
        if i % 8 == 0:
            trio.same((EMPTY if i % 32 == 0 else "") + REFILL)
        accepted += random_step(trio, statements.next()) is None
        if trio.wrong:
            print(f"seed {options.seed}, statement {i}")
            return
    assert accepted > options.count / 2, f"only {accepted} statements have succeeded"


# ---- many rows ----

def bulk(trio, _):
    """Enough rows for a backlog, for runs of new keys, and for an upsert in batches."""
    trio.same("CREATE TABLE big (id int PRIMARY KEY, u int UNIQUE, v int); CREATE TABLE keyless (id int REFERENCES big, v int);"
              "CREATE INDEX ON keyless (id)")
    for sql in ("INSERT INTO big SELECT g, g, g FROM generate_series(1, 5200) g",
                "INSERT INTO keyless SELECT id, v FROM big WHERE id > 100 ORDER BY id",
                "INSERT INTO big SELECT g, -g, 0 FROM generate_series(5000, 10200) g ON CONFLICT (id) DO UPDATE SET u = excluded.u",
                "INSERT INTO big SELECT g % 5150 + 1, 0, 0 FROM generate_series(0, 5150) g ON CONFLICT (id) DO UPDATE SET v = 1",
                "DELETE FROM big WHERE id > 5200 OR id <= 100",
                "UPDATE big SET v = v + 1 WHERE id < 1500"):
        trio.same(sql)
        trio.same("SELECT count(*), sum(id), sum(u), sum(v) FROM big UNION ALL SELECT count(*), sum(id), 0, sum(v) FROM keyless")
    trio.same("SELECT count(*), sum(id) FROM big WHERE u BETWEEN -6000 AND 200")


def cascades(trio, _):
    """The calls of a cascade and of its checks do not grow with the number of parents."""
    trio.same("CREATE TABLE shop (id int PRIMARY KEY); INSERT INTO shop SELECT generate_series(1, 120);"
              "CREATE TABLE sale (shop int REFERENCES shop ON DELETE CASCADE, n int, PRIMARY KEY (shop, n));"
              "CREATE TABLE item (shop int, n int, FOREIGN KEY (shop, n) REFERENCES sale ON DELETE CASCADE);"
              "CREATE TABLE note (id int PRIMARY KEY, shop bigint REFERENCES shop ON DELETE CASCADE); CREATE INDEX ON note (shop);"
              "CREATE TABLE reply (note int REFERENCES note ON DELETE SET NULL); CREATE TABLE unindexed (shop int REFERENCES shop);"
              "INSERT INTO sale SELECT id, 1 FROM shop; INSERT INTO item TABLE sale; INSERT INTO unindexed VALUES (120);"
              "INSERT INTO note SELECT g, g % 120 + 1 FROM generate_series(1, 360) g; INSERT INTO reply SELECT id FROM note")
    sql = "DELETE FROM shop WHERE id <= 100"
    plan = "\n".join(row[0] for row in trio.fast.rows(f"EXPLAIN ANALYZE {sql}"))
    assert int(re.search(r"(\d+) RPCs", plan)[1]) <= 25, plan
    trio.plain.rows(sql)
    trio.postgres.rows(sql)
    trio.same("SELECT count(*), sum(shop) FROM item UNION ALL SELECT count(note), sum(note) FROM reply")
    trio.same("DELETE FROM shop")


def split(trio, _):
    """The children of one parent lie in two shards."""
    trio.same("CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2);"
              "CREATE TABLE spread (id int REFERENCES parent ON UPDATE CASCADE, n int, PRIMARY KEY (id, n));"
              "INSERT INTO spread VALUES (1, 1), (1, 9), (2, 1)")
    for w, database in ((trio.fast, "fast"), (trio.plain, "plain")):
        shard = w.rows("SELECT shard_id FROM sherd_table_shards WHERE tablename = 'spread'")[0][0]
        subprocess.run([f"{BIN}/sherd", "shard", "split", shard, "--at", f"table {database}.public.spread (1, 5)",
                        "-p", str(trio.sherd_port + 1)], check=True, stdout=subprocess.DEVNULL, timeout=120)
        w.rows("SET sherd.auto_retry = on")  # a shard that is new may cause conflicts
    for sql in ("DELETE FROM parent WHERE id = 1", "DELETE FROM spread WHERE n = 1", "DELETE FROM parent",
                "UPDATE parent SET id = 3 WHERE id = 1", "TABLE spread", "DELETE FROM spread", "INSERT INTO parent VALUES (1)",
                "DELETE FROM parent"):
        trio.same(sql)


def main():
    cases = {"scripts": scripts, "random": random_statements, "bulk": bulk, "cascades": cascades, "split": split,
             "row_order": row_order, "changed_under_cursor": changed_under_cursor, "ambiguous_cursor": ambiguous_cursor,
             "rekeyed_under_cursor": rekeyed_under_cursor, "queue": queue, "many_moves": many_moves}
    parser = argparse.ArgumentParser()
    parser.add_argument("--servers")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=200)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    wrong = 0
    with contextlib.ExitStack() as stack:
        if options.servers:
            ports = [int(p) for p in options.servers.split(",")]
        else:
            ports = [stack.enter_context(Cluster(1)).port, stack.enter_context(Postgres()).port]
        for name in options.cases or cases:
            with contextlib.closing(Trio(*ports)) as trio:
                cases[name](trio, options)
                for w in (trio.fast, trio.plain):
                    damage = w.rows("SELECT * FROM sherd_check()")
                    assert not damage, damage
            print(f"{name}: {trio.count} statements, {trio.wrong} differ")
            wrong += trio.wrong
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())

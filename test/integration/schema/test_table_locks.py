#!/usr/bin/python3
"""Table lock modes, and transactions beside schema changes. Each scenario runs on PostgreSQL and on three nodes, with each session at
another node, and must give the same results, errors and waits.

usage: test_table_locks.py [SCENARIO...]     (SHERD_BIN names the directory of the binaries)
"""
import os
import select
import signal
import sys
import time

import psycopg2
import psycopg2.extensions

from cluster import Cluster, query
from postgres import Postgres, report_difference
from server import await_that, metric
from wire import Wire, fields

MODES = ["ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE", "EXCLUSIVE",
         "ACCESS EXCLUSIVE"]
PATIENCE = 120


class Session:
    """Sends a statement without waiting for its end."""

    def __init__(self, port, user="sherd"):
        self.conn = psycopg2.connect(host="127.0.0.1", port=port, user=user, dbname="sherd", async_=True)
        self.cursor = None
        while not self.is_ready(1):
            pass
        self.send("SET default_transaction_isolation = 'read committed'; SELECT pg_backend_pid()")
        self.pid = self.result(lambda pid: False)[0][0]

    def is_ready(self, seconds):
        if self.conn.poll() != psycopg2.extensions.POLL_OK:
            select.select([self.conn], [], [], seconds if self.cursor is not None else 0.01)
        return self.conn.poll() == psycopg2.extensions.POLL_OK

    def send(self, sql):
        self.cursor = self.conn.cursor()
        self.cursor.execute(sql)

    def result(self, is_blocked):
        end = time.monotonic() + PATIENCE
        try:
            while not self.is_ready(0.03):
                if is_blocked(getattr(self, "pid", 0)):
                    return "waits"
                assert time.monotonic() < end, "a statement neither ends nor waits for a lock"
        except psycopg2.Error as e:
            return e.pgcode
        return self.cursor.fetchall() if self.cursor.description else "ok"


class Play:
    """Three sessions, and a record of what they have seen."""

    def __init__(self, ports):
        self.sessions = dict(zip("abc", map(Session, ports)))
        self.watcher = psycopg2.connect(host="127.0.0.1", port=ports[0], user="sherd", dbname="sherd")
        self.watcher.autocommit = True
        self.seen = []

    def is_blocked(self, pid):
        """By a session that is idle or itself blocked. A lock of a transaction that has ended may take a moment to go."""
        holders = query(self.watcher, "SELECT pg_blocking_pids(%s)", (pid,))[0][0]
        return any(s.pid in holders and (s.conn.isexecuting() or s.conn.get_transaction_status() != 0) for s in self.sessions.values())

    def setup(self, sql):
        query(self.watcher, sql)

    def run(self, who, sql):
        self.sessions[who].send(sql)
        self.seen.append((who, sql, self.sessions[who].result(self.is_blocked)))
        return self.seen[-1][2]

    def finish(self, who):
        """The statement that was waiting."""
        self.seen.append((who, "goes on", self.sessions[who].result(lambda pid: False)))

    def locks(self, who):
        """The strongest lock on each table, and those that are waited for."""
        rows = query(self.watcher, "SELECT relname::text, granted, mode FROM pg_locks JOIN pg_class ON pg_class.oid = relation "
                     "WHERE pid = %s AND relkind IN ('r', 'p', 'm', 'v') AND relnamespace = 'public'::regnamespace",
                     (self.sessions[who].pid,))
        order = [m.title().replace(" ", "") + "Lock" for m in MODES]
        strongest = {(table, granted): mode for table, granted, mode in sorted(rows, key=lambda row: order.index(row[2]))}
        self.seen.append((who, "pg_locks", sorted(strongest.items())))


def conflicts(p):
    """All 64 pairs. A refused NOWAIT must leave nothing in the queue, and ROLLBACK TO must release a lock."""
    p.setup("CREATE TABLE t (id int PRIMARY KEY)")
    for held in MODES:
        p.run("a", f"BEGIN; LOCK t IN {held} MODE")
        p.locks("a")
        p.run("b", "BEGIN; SAVEPOINT s")
        for wanted in reversed(MODES):
            p.sessions["b"].send(f"LOCK t IN {wanted} MODE NOWAIT")
            p.seen.append((held, wanted, p.sessions["b"].result(lambda pid: False)))
            p.run("b", "ROLLBACK TO s")
        p.run("b", "COMMIT")
        p.run("a", "COMMIT")


STATEMENTS = [
    ("t", "INSERT INTO t VALUES (9, 9)"),
    ("t", "SELECT id FROM t WHERE id = 2 FOR UPDATE"),
    ("t", "ALTER TABLE t VALIDATE CONSTRAINT sane"),
    ("t", "ALTER TABLE t ALTER v SET STATISTICS 50, SET (fillfactor = 50)"),
    ("t", "CREATE INDEX t_v ON t (v)"),
    ("t", "ALTER TABLE t ADD CONSTRAINT refers FOREIGN KEY (v) REFERENCES parent NOT VALID"),
    ("t", "ALTER TABLE t VALIDATE CONSTRAINT refers"),
    ("parent", "CREATE TABLE child (id int REFERENCES parent)"),
    ("t", "ALTER TABLE t DISABLE TRIGGER ALL"),
    ("t", "ALTER TABLE t ADD w int"),
    ("log", "ALTER TABLE log ATTACH PARTITION log2 FOR VALUES IN (2)"),
    ("log", "ALTER TABLE log DETACH PARTITION log2"),
]


def statements(p):
    """The mode of each statement, who passes it, and whom it passes. Those who pass it stay open across its commit."""
    p.setup("CREATE TABLE parent (id int PRIMARY KEY, v int); INSERT INTO parent SELECT i, i FROM generate_series(1, 9) i;"
            "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 2), (3, 3);"
            "ALTER TABLE t ADD CONSTRAINT sane CHECK (v > 0) NOT VALID;"
            "CREATE TABLE log (id int, v int) PARTITION BY LIST (id); CREATE TABLE log1 PARTITION OF log FOR VALUES IN (1, 3);"
            "CREATE TABLE log2 (id int, v int); INSERT INTO log VALUES (1, 1), (3, 3); INSERT INTO log2 VALUES (2, 2)")
    for table, sql in STATEMENTS:
        p.run("a", "BEGIN")
        p.run("a", sql)
        p.locks("a")
        reads = p.run("b", f"BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT v FROM {table} WHERE id = 1")
        writes = p.run("c", f"BEGIN; UPDATE {table} SET v = v WHERE id = 3")
        p.run("a", "COMMIT")
        for who, result in (("b", reads), ("c", writes)):
            if result == "waits":
                p.finish(who)
        p.run("b", f"UPDATE {table} SET v = v WHERE id = 1; SELECT count(*) FROM {table} WHERE id < 2; COMMIT")
        p.run("c", f"SELECT id, v FROM {table} ORDER BY id; COMMIT")


def queue(p):
    """Requests are served in order, but a holder passes those who wait for it, even to change the table."""
    p.setup("CREATE TABLE t (id int PRIMARY KEY)")
    p.run("a", "BEGIN; SELECT * FROM t")
    p.run("b", "BEGIN; ALTER TABLE t ADD b int")
    p.locks("b")
    p.run("c", "SELECT * FROM t")
    p.locks("c")
    p.run("a", "INSERT INTO t VALUES (1); ALTER TABLE t ADD a int DEFAULT 5; COMMIT")
    p.finish("b")
    p.run("b", "COMMIT")
    p.finish("c")
    p.run("a", "BEGIN; LOCK t IN SHARE MODE")
    p.run("b", "BEGIN; LOCK t IN SHARE MODE")
    p.run("c", "SET lock_timeout = '20ms'; SELECT 1")
    for sql in ("DELETE FROM t", "ALTER TABLE t SET (fillfactor = 60)", "CREATE INDEX CONCURRENTLY ON t (a)"):
        p.sessions["c"].send(sql)
        p.finish("c")
    p.run("c", "RESET lock_timeout")
    p.run("a", "INSERT INTO t VALUES (2)")
    p.sessions["b"].send("INSERT INTO t VALUES (3)")
    deadline = time.monotonic() + PATIENCE
    ends = {}
    while len(ends) < 2 and time.monotonic() < deadline:  # Either may be the victim.
        for who in set("ab") - set(ends):
            result = p.sessions[who].result(lambda pid: True)
            if result != "waits":
                ends[who] = result
    p.seen.append(("deadlock", "", sorted(ends.values())))
    p.run("a", "ROLLBACK")
    p.run("b", "ROLLBACK")


def two_tables(p):
    """A writer whom a new foreign key waits for goes on to the referenced table."""
    p.setup("CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int); INSERT INTO parent VALUES (1)")
    p.run("a", "BEGIN; INSERT INTO child VALUES (2)")
    p.run("b", "ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES parent")
    p.run("a", "INSERT INTO parent VALUES (2); COMMIT")
    p.finish("b")


def partition_tree(p):
    """As in pg_restore -j: ALTER INDEX ... ATTACH PARTITION beside changes that go down from the root of the tree."""
    p.setup("CREATE TABLE top (k int) PARTITION BY LIST (k); CREATE TABLE mid PARTITION OF top DEFAULT PARTITION BY LIST (k);"
            "CREATE TABLE leaf PARTITION OF mid DEFAULT; CREATE INDEX mid_k ON ONLY mid (k); CREATE INDEX leaf_k ON leaf (k);"
            "CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'")
    trigger = "CREATE TRIGGER x BEFORE INSERT ON top FOR EACH ROW EXECUTE FUNCTION pass()"
    p.run("a", "BEGIN; ALTER TABLE ONLY top ALTER k SET DEFAULT 1")
    p.sessions["b"].send("BEGIN; ALTER INDEX mid_k ATTACH PARTITION leaf_k; ROLLBACK")
    p.sessions["b"].result(p.is_blocked)  # PostgreSQL does not lock the root, so it does not wait.
    p.sessions["a"].send(trigger + "; COMMIT")
    p.finish("a")
    p.finish("b")
    for sql in (trigger.replace(" x ", " y "), "ALTER TABLE top DISABLE TRIGGER x"):  # Each locks the whole tree.
        p.run("a", "BEGIN; ALTER TABLE leaf ALTER k SET DEFAULT 2")
        p.run("b", "BEGIN; " + sql)
        p.run("a", "COMMIT")
        p.finish("b")
        p.locks("b")
        p.run("b", "COMMIT")


def concurrently(p):
    p.setup("CREATE TABLE source (id int PRIMARY KEY); INSERT INTO source VALUES (1);"
            "CREATE MATERIALIZED VIEW summary AS SELECT id FROM source; CREATE UNIQUE INDEX ON summary (id); INSERT INTO source VALUES (2);"
            "CREATE TABLE log (k int) PARTITION BY LIST (k); CREATE TABLE log1 PARTITION OF log FOR VALUES IN (1);"
            "CREATE TABLE log2 PARTITION OF log FOR VALUES IN (2); INSERT INTO log VALUES (1), (2); CREATE INDEX by_id ON source (id)")
    p.run("a", "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM summary")
    p.run("b", "BEGIN; REFRESH MATERIALIZED VIEW CONCURRENTLY summary")
    p.run("c", "SELECT * FROM summary")
    p.run("b", "COMMIT")
    p.run("c", "SELECT * FROM summary ORDER BY id")
    p.run("a", "SELECT * FROM summary")
    p.run("a", "SELECT count(*) FROM log")
    p.run("b", "ALTER TABLE log DETACH PARTITION log2 CONCURRENTLY")
    p.run("c", "INSERT INTO log VALUES (1); SELECT count(*) FROM log WHERE k = 1")
    p.run("a", "SELECT count(*) FROM log; COMMIT")
    p.finish("b")
    p.run("c", "SELECT k FROM log")
    p.run("a", "BEGIN; SELECT count(*) FROM source")
    p.run("b", "DROP INDEX CONCURRENTLY by_id")
    p.run("c", "INSERT INTO source VALUES (3)")
    p.run("a", "COMMIT")
    p.finish("b")


def cancelled_index(p):
    """The writer that a cancelled CREATE INDEX has waited for can still commit."""
    p.setup("CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)")
    p.run("a", "BEGIN; LOCK t IN ROW EXCLUSIVE MODE; UPDATE t SET v = 2")
    p.sessions["b"].send("CREATE INDEX CONCURRENTLY by_v ON t (v)")
    while not query(p.watcher, "SELECT to_regclass('by_v')")[0][0]:
        assert not p.sessions["b"].is_ready(0.03), "CREATE INDEX does not wait for the writer"
    p.setup(f"SELECT pg_cancel_backend({p.sessions['b'].pid})")
    p.finish("b")
    p.sessions["b"].send("ALTER TABLE t SET (fillfactor = 60)")  # It waits until the index is taken back.
    p.finish("b")
    p.run("a", "COMMIT")
    p.run("c", "SELECT * FROM t")


def refresh_after_swap(p):
    """The materialized view has got the name by which its query knows another table."""
    p.setup("CREATE TABLE t AS SELECT 1 AS n; CREATE MATERIALIZED VIEW m AS SELECT n + 1 AS n FROM t; CREATE UNIQUE INDEX ON m (n);"
            "ALTER TABLE t RENAME TO source; ALTER MATERIALIZED VIEW m RENAME TO t")
    for how in ("", "CONCURRENTLY"):
        p.run("a", f"REFRESH MATERIALIZED VIEW {how} t; SELECT (SELECT count(*) FROM source), (SELECT sum(n) FROM t)")


def old_snapshot(p):
    """A report goes on after a new index, column and partition, and so does a join whose first rows have been sent."""
    p.setup("CREATE TABLE sale (id int PRIMARY KEY, n int, tags int[]);"
            "INSERT INTO sale SELECT i, i, ARRAY[i] FROM generate_series(1, 3000) i;"
            "CREATE TABLE item (id int PRIMARY KEY, n int); INSERT INTO item SELECT i, i FROM generate_series(1, 3000) i;"
            "CREATE TABLE later (id int PRIMARY KEY); INSERT INTO later VALUES (1); ANALYZE;"
            "CREATE TABLE log (k int PRIMARY KEY, v int) PARTITION BY LIST (k); CREATE TABLE log1 PARTITION OF log FOR VALUES IN (1)")
    for i, level in enumerate(("REPEATABLE READ", "SERIALIZABLE", "SERIALIZABLE READ ONLY")):
        p.run("a", f"BEGIN ISOLATION LEVEL {level}; SELECT sum(n) FROM sale")
        p.run("a", "DECLARE pairs NO SCROLL CURSOR FOR SELECT sale.id, item.n FROM sale JOIN item USING (id) ORDER BY sale.id;"
                   "FETCH 2 pairs")
        p.run("b", f"UPDATE sale SET n = -1, tags = NULL WHERE id = {20 + i}")
        for sql in ("CREATE INDEX i1 ON sale (n)", "BEGIN; CREATE INDEX i2 ON sale USING gin (tags); CREATE INDEX i3 ON item (n); COMMIT",
                    f"ALTER TABLE later ADD c{i} int DEFAULT 7", f"CREATE TABLE log_{i} PARTITION OF log FOR VALUES IN ({i + 2})",
                    f"INSERT INTO log VALUES ({i + 2})"):
            p.run("b", sql)
        p.run("a", "MOVE 2990 pairs; FETCH ALL pairs")
        for sql in (f"SELECT id FROM sale WHERE n = {20 + i}", f"SELECT id FROM sale WHERE tags @> ARRAY[{20 + i}]", "SELECT * FROM later",
                    "SELECT item.id FROM sale JOIN item USING (n) WHERE sale.id = 5", "SELECT count(*) FROM log", "COMMIT"):
            p.run("a", sql)
        p.setup("DROP INDEX i1, i2, i3")


def repeatable_read(p):
    """A schema change checks and indexes rows that are newer than its snapshot, together with the transaction's own."""
    p.setup("CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2), (3)")
    for own in ("SELECT count(*) FROM t", "INSERT INTO t VALUES (3, 3)"):
        for newer, change in [("(4, NULL)", "ALTER TABLE t ALTER a SET NOT NULL"), ("(4, 4)", "ALTER TABLE t ADD CHECK (a < 4)"),
                              ("(4, 4)", "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES parent"), ("(4, 1)", "ALTER TABLE t ADD UNIQUE (a)"),
                              ("(4, 1)", "ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES parent"), ("(4, 4)", "CREATE UNIQUE INDEX ON t (a)"),
                              ("(4, 4)", "ALTER TABLE t ALTER a TYPE bigint"), ("(4, 4)", "ALTER TABLE t ADD PRIMARY KEY (id)")]:
            p.setup("DROP TABLE IF EXISTS t; CREATE TABLE t (id int NOT NULL, a int); INSERT INTO t VALUES (1, 1), (2, 2), (5, 2)")
            p.run("a", f"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM parent; {own}")
            p.run("b", f"DELETE FROM t WHERE id = 5; INSERT INTO t VALUES {newer}")
            p.run("a", change)
            if "PRIMARY" not in change:  # That rewrites the table here, which shows the newer rows as ALTER TYPE does.
                p.run("a", "SET LOCAL enable_seqscan = off; SELECT id FROM t WHERE a IN (2, 4) ORDER BY id")
            p.run("a", "UPDATE t SET a = 1 + a - a WHERE id = 1; DELETE FROM t WHERE id = 2")
            p.run("a", "COMMIT")
            p.run("b", "SET enable_seqscan = off; SELECT * FROM t WHERE a > 0 ORDER BY id")


def other_nodes(p):
    """Views, partitions and privileges are used without asking the metadata group, yet each node obeys a change at once."""
    p.setup("CREATE VIEW v AS SELECT 0 AS n; CREATE TABLE log (k int) PARTITION BY LIST (k); DROP ROLE IF EXISTS guest; CREATE ROLE guest")
    for i in range(1, 4):
        p.run("a", f"CREATE OR REPLACE VIEW v AS SELECT {i} AS n")
        p.run("b", "SELECT * FROM v")
        p.run("a", f"CREATE TABLE log{i} AS SELECT {i} AS k")
        p.run("a", f"ALTER TABLE log ATTACH PARTITION log{i} FOR VALUES IN ({i})")
        p.run("b", "SELECT count(*) FROM log")
        for sql in ("GRANT USAGE ON SCHEMA public TO guest; GRANT SELECT ON v TO guest", "REVOKE SELECT ON v FROM guest"):
            p.run("a", sql)
            p.run("c", "SET ROLE guest; SELECT * FROM v")


def revoked_meanwhile(p):
    """A statement that has waited for a lock needs the privileges of that moment, on its table and on its schema."""
    p.setup("CREATE TABLE t (id int); DROP ROLE IF EXISTS visitor; CREATE ROLE visitor; REVOKE ALL ON SCHEMA public FROM PUBLIC")
    for privilege in ("USAGE ON SCHEMA public", "ALL ON t"):
        for sql in ("SELECT count(*) FROM public.t", "INSERT INTO public.t VALUES (1)", "TABLE t", "DELETE FROM t",
                    "DO $$BEGIN DELETE FROM t; END$$", "PREPARE q AS TABLE t; EXECUTE q"):
            p.run("a", "GRANT USAGE ON SCHEMA public TO visitor; GRANT ALL ON t TO visitor")
            p.run("b", "SET ROLE visitor; DEALLOCATE ALL")
            p.run("a", "BEGIN; LOCK t")
            p.run("b", sql)
            p.run("a", f"REVOKE {privilege} FROM visitor; COMMIT")
            p.finish("b")
    for sql in "TRUNCATE t", "LOCK t", "CREATE TEMP TABLE copied AS TABLE t":  # Either error will do.
        p.run("a", "GRANT ALL ON t TO visitor")
        p.run("a", "BEGIN; LOCK t")
        p.run("b", f"DO $$BEGIN {sql}; EXCEPTION WHEN insufficient_privilege OR undefined_table THEN RAISE 'stopped'; END$$")
        p.run("a", "REVOKE USAGE ON SCHEMA public FROM visitor; COMMIT")
        p.finish("b")
        p.run("a", "GRANT USAGE ON SCHEMA public TO visitor")
    for sql in "TRUNCATE public.t", "SELECT 1; LOCK public.t", "SELECT 1; LOCK public.t IN ROW SHARE MODE", \
            "CREATE TEMP TABLE copied AS TABLE public.t":
        p.run("a", "GRANT ALL ON t TO visitor; INSERT INTO t VALUES (1)")
        p.run("a", "BEGIN; LOCK t")
        p.run("b", sql)
        p.run("a", "REVOKE ALL ON t FROM visitor; COMMIT")
        p.finish("b")
        p.run("a", "SELECT count(*) FROM t")
    for sql in "TRUNCATE public.t", "DROP TABLE public.t":
        p.run("a", "ALTER ROLE visitor SUPERUSER")
        p.run("a", "BEGIN; LOCK t")
        p.run("b", sql)
        p.run("a", "ALTER ROLE visitor NOSUPERUSER; COMMIT")
        p.finish("b")
        p.run("a", "SELECT count(*) FROM t")


def not_null_by_check(p):
    """Only a valid check that cannot be NULL spares the scan."""
    for i, check in enumerate(("(v IS NOT NULL) NOT VALID", "(v > 0)", "(v IS NOT NULL OR id > 0)", "(id IS NOT NULL)")):
        p.setup(f"CREATE TABLE t{i} (id int, v int); INSERT INTO t{i} VALUES (1, NULL); ALTER TABLE t{i} ADD CONSTRAINT c CHECK {check}")
        p.run("a", f"ALTER TABLE t{i} ALTER v SET NOT NULL")
        p.run("a", f"UPDATE t{i} SET v = 1; ALTER TABLE t{i} VALIDATE CONSTRAINT c; ALTER TABLE t{i} ALTER v SET NOT NULL")


def restarts(p):
    """Other nodes have cached values of the sequence."""
    p.setup("CREATE TABLE t (id serial PRIMARY KEY)")
    for sql in ("TRUNCATE t RESTART IDENTITY", "ALTER SEQUENCE t_id_seq RESTART WITH 1000"):
        p.run("b", "INSERT INTO t SELECT FROM generate_series(1, 20)")
        p.run("a", sql)
        p.run("b", "SELECT nextval('t_id_seq')")


def dropped_schema(p):
    """DROP SCHEMA keeps new objects out, also if its transaction has changed the schema before."""
    for i, change in enumerate(("ALTER SCHEMA s{0} OWNER TO pg_monitor", "CREATE TABLE s{0}.own ()")):
        p.setup(f"CREATE SCHEMA s{i}")
        p.run("a", f"BEGIN; {change.format(i)}; DROP SCHEMA s{i} CASCADE")
        p.run("b", "BEGIN; SET LOCAL lock_timeout = '10ms'")
        p.sessions["b"].send(f"CREATE TABLE s{i}.orphan ()")
        p.finish("b")
        p.run("b", "COMMIT")
        p.run("a", "COMMIT")
        p.run("c", "SELECT count(*) FROM pg_class WHERE relname IN ('own', 'orphan')")


SCENARIOS = [conflicts, statements, queue, two_tables, partition_tree, concurrently, cancelled_index, refresh_after_swap,
             old_snapshot, repeatable_read, other_nodes, revoked_meanwhile, not_null_by_check, restarts, dropped_schema]


def play(scenario, ports):
    p = Play(ports)
    p.setup("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
    try:
        scenario(p)
    except psycopg2.Error as e:  # A step was sent to a session that still waits.
        p.seen.append(("", "stopped", str(e)))
    for s in p.sessions.values():
        s.conn.cancel()
        s.conn.close()
    p.watcher.close()
    return p.seen


def shard_join_goes_on(cluster):
    """A join that runs in the shards has sent rows when both of its tables get an index."""
    a, b = cluster.connect(1), cluster.connect(2)
    query(a, "CREATE TABLE head (id int PRIMARY KEY, n int) WITH (sharding = 'hash', shards = 2);"
             "CREATE TABLE line (id int PRIMARY KEY, n int) WITH (colocate_with = 'head');"
             "INSERT INTO head SELECT i, i FROM generate_series(1, 3000) i; INSERT INTO line TABLE head")
    join = "SELECT head.id, line.n FROM head JOIN line USING (id)"
    assert "Shard Join" in str(query(a, "EXPLAIN " + join))
    query(a, "BEGIN")
    rows = query(a, f"DECLARE pairs NO SCROLL CURSOR FOR {join}; FETCH 2 pairs")
    for sql in ("UPDATE line SET n = 0 WHERE id < 50", "CREATE INDEX ON head (n)", "CREATE INDEX ON line (n)"):
        query(b, sql)
    assert sorted(rows + query(a, "FETCH ALL pairs")) == [(i, i) for i in range(1, 3001)]
    query(a, "COMMIT")


def no_catalog_calls(cluster):
    """In a transaction that has its snapshot, a statement on a view or a partitioned table makes no more calls than on a plain table."""
    def calls(node, sql):
        """Of ten runs. The least of some tries counts, because the node also makes calls of its own."""
        totals = [metric(cluster.sql_port(node) + 3, "sherd_rpc_calls_total")]
        for _ in range(3):
            for _ in range(10):
                query(conns[node], sql)
            totals.append(metric(cluster.sql_port(node) + 3, "sherd_rpc_calls_total"))
        return min(b - a for a, b in zip(totals, totals[1:]))

    conns = {node: cluster.connect(node) for node in (1, 2)}
    query(conns[1], "CREATE TABLE whole (id int PRIMARY KEY, n int); CREATE VIEW viewed AS TABLE whole;"
                    "CREATE TABLE parted (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);"
                    "CREATE TABLE parted_low PARTITION OF parted FOR VALUES FROM (0) TO (10);"
                    "CREATE TABLE parted_rest PARTITION OF parted DEFAULT")
    # The calls of the metadata leader to itself are not counted.
    node = next(node for node in conns if calls(node, "SELECT FROM pg_namespace") >= 10)
    query(conns[node], "BEGIN")
    for sql in ("SELECT n FROM {} WHERE id = 1", "INSERT INTO {} VALUES (1, 0) ON CONFLICT DO NOTHING"):
        for relation in ("viewed", "parted"):  # A node gets its lease on the catalog with a heartbeat.
            await_that(lambda: calls(node, sql.format(relation)) < calls(node, sql.format("whole")) + 5, sql.format(relation))
    query(conns[node], "COMMIT")
    # On its own, a read of one partition needs no snapshot either. A read of two does.
    read = "SELECT n FROM {} WHERE id = 1"
    await_that(lambda: calls(node, read.format("parted")) < calls(node, read.format("whole")) + 5, "a standalone read")
    assert calls(node, "SELECT n FROM parted WHERE id IN (1, 11)") >= 10


def nowait_beside_a_silent_router(cluster):
    """NOWAIT refuses to wait for a lock. A router that is slow to answer is not known to hold one."""
    conn = cluster.connect(2)
    query(conn, "CREATE TABLE unused (id int PRIMARY KEY)")
    os.kill(cluster.pid(3), signal.SIGSTOP)
    try:
        query(conn, "BEGIN; LOCK unused NOWAIT")
    finally:
        os.kill(cluster.pid(3), signal.SIGCONT)
    query(conn, "COMMIT")


def index_warns_after_lock_timeout(cluster):
    """The warning comes with the answer. A round has none if the writer has ended before the build began to wait."""
    writer, builder = cluster.connect(1), Wire(cluster.sql_port(2), settings={"lock_timeout": "1"})
    query(writer, "CREATE TABLE busy (v int)")

    def one_round():
        query(writer, "BEGIN; INSERT INTO busy VALUES (1)")
        builder.send((b"Q", b"CREATE INDEX CONCURRENTLY ON busy (v)\0"))
        query(writer, "SELECT pg_sleep(0.1); COMMIT")
        answer = builder.until(b"Z")
        return (b"C", b"CREATE INDEX\0") in answer and any(kind == b"N" and "lock_timeout" in fields(body)["M"] for kind, body in answer)
    await_that(one_round, "a build succeeds with a warning")
    builder.close()


def a_lost_weak_lock_fails_the_commit(cluster):
    """The holders only lock their tables, so no fence stops them. The lock that nobody has wanted meanwhile is still good."""
    modes = (("ROW EXCLUSIVE", "SHARE"), ("ROW SHARE", "EXCLUSIVE"), ("ROW EXCLUSIVE", "ACCESS EXCLUSIVE"),
             ("ACCESS SHARE", "ACCESS EXCLUSIVE"), ("ROW EXCLUSIVE", None))
    conn, holders = cluster.connect(2), [cluster.connect(3) for _ in modes]
    query(conn, "CREATE TABLE worked (id int PRIMARY KEY);" + "".join(f"CREATE TABLE mutex{i} ();" for i in range(len(modes))))
    for i, (held, wanted) in enumerate(modes):
        query(holders[i], f"BEGIN; LOCK mutex{i} IN {held} MODE" + (f"; INSERT INTO worked VALUES ({i})" if wanted else ""))
    os.kill(cluster.pid(3), signal.SIGSTOP)
    try:
        for i, (_, wanted) in enumerate(modes[:-1]):
            query(conn, f"BEGIN; LOCK mutex{i} IN {wanted} MODE; COMMIT")
    finally:
        os.kill(cluster.pid(3), signal.SIGCONT)
    for holder, pair in zip(holders[:-1], modes):
        try:
            query(holder, "COMMIT")
        except psycopg2.errors.SerializationFailure:
            continue
        raise AssertionError(f"both have committed: {pair}")
    assert query(conn, "SELECT count(*) FROM worked") == [(0,)]
    query(holders[-1], "COMMIT")


def main():
    failures = 0
    with Postgres(["deadlock_timeout = '50ms'"]) as pg, Cluster() as cluster:
        for scenario in SCENARIOS:
            if len(sys.argv) > 1 and scenario.__name__ not in sys.argv:
                continue
            began = time.monotonic()
            theirs = play(scenario, [pg.port] * 3)
            assert theirs[-1][1] != "stopped", theirs[-3:]
            ours = play(scenario, [cluster.sql_port(node) for node in (1, 2, 3)])
            for i, (x, y) in enumerate(zip(ours, theirs)):
                if x != y:
                    report = f"{scenario.__name__}, after {ours[max(i - 3, 0):i]}\n  sherd      {x}\n  PostgreSQL {y}"
                    failures += report_difference(report, x)
                    if x[:2] != y[:2]:
                        break
            print(f"{scenario.__name__}: {len(ours)} steps, {time.monotonic() - began:.1f} s", flush=True)
        for case in (shard_join_goes_on, no_catalog_calls, nowait_beside_a_silent_router, index_warns_after_lock_timeout,
                     a_lost_weak_lock_fails_the_commit):
            if len(sys.argv) == 1 or case.__name__ in sys.argv:
                case(cluster)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/python3
"""A statement that loses a privilege while it waits for a lock fails and changes nothing.

PostgreSQL is the oracle: what it stops must be stopped, and after a harmless REVOKE the results must be the same. It lets some
statements finish that have checked their privileges before the wait. Those are stopped too.

usage: test_revoked_waiters.py [--long] [PART_OF_A_STATEMENT...]     (--long tries every loss with every holder)
"""
import itertools
import pathlib
import re
import sys

from cluster import Cluster, query
from postgres import Postgres, expect_as_postgres
from schema.test_table_locks import PATIENCE, Play, Session
from server import await_that, expect

SETUP = """
    DROP PUBLICATION IF EXISTS pub, made; DROP SCHEMA IF EXISTS s, other CASCADE; CREATE SCHEMA s; CREATE SCHEMA other;
    GRANT ALL ON SCHEMA s, other TO PUBLIC; SET LOCAL ROLE keeper; SET LOCAL search_path = s;
    CREATE DOMAIN d AS int; CREATE TABLE t (id int PRIMARY KEY, n int, gone int, x d); CREATE INDEX i ON t (n);
    INSERT INTO t VALUES (1, 1, 1); ALTER TABLE t DROP gone; CREATE POLICY own ON t USING (true); CREATE PUBLICATION pub;
    CREATE TABLE p (n int) PARTITION BY LIST (n); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE bare AS SELECT 2 AS n;
    CREATE VIEW v AS SELECT 1 AS n; CREATE MATERIALIZED VIEW m AS SELECT id FROM t; CREATE SEQUENCE q; RESET ROLE"""
STATE = """SELECT relname::text, concat_ws(' ', relnatts, relchecks, reloptions, relispartition, relhastriggers, relnamespace::text)
           FROM pg_class WHERE relnamespace = 's'::regnamespace UNION ALL SELECT '', t::text FROM s.t ORDER BY 1, 2"""
# The first holder is in the queue of table locks. The second has only the locks of reads and writes.
HOLDERS = ("LOCK t, p, bare, v; ALTER SEQUENCE q INCREMENT 2",
           "UPDATE t SET n = n; INSERT INTO p VALUES (1); UPDATE bare SET n = n; TABLE v; TABLE m")
# How the role gets its privileges, and how it loses them.
LOSSES = {"membership": ("GRANT keeper TO actor", "REVOKE keeper FROM actor"),
          "superuser": ("ALTER ROLE actor SUPERUSER", "ALTER ROLE actor NOSUPERUSER"),
          "role": ("GRANT keeper TO actor", "DROP ROLE actor; CREATE ROLE actor IN ROLE keeper"),
          "harmless": ("GRANT keeper, bystander TO actor", "REVOKE bystander FROM actor")}
RESHARD = "ALTER TABLE t SET (sharding = 'hash', shards = 2)"
# By the kinds of router/analyze/schema_changes.h.
STATEMENTS = {
    "": ["TABLE t", "INSERT INTO t VALUES (2)", "UPDATE t SET n = 2 WHERE id = 2", "DELETE FROM t WHERE id = 2", "EXPLAIN ANALYZE TABLE t",
         "MERGE INTO t USING bare ON false WHEN NOT MATCHED THEN INSERT VALUES (3)", "DO $$BEGIN PERFORM FROM t; END$$"],
    "ALTER_DOMAIN": ["ALTER DOMAIN d ADD CHECK (VALUE > 0)"],
    "ALTER_OBJECT_DEPENDS": ["ALTER INDEX i DEPENDS ON EXTENSION plpgsql"],
    "ALTER_OBJECT_SCHEMA": ["ALTER TABLE bare SET SCHEMA other"],
    "ALTER_POLICY": ["ALTER POLICY own ON t USING (false)"],
    "ALTER_PUBLICATION": ["ALTER PUBLICATION pub ADD TABLE t"],
    "ALTER_SEQ": ["ALTER SEQUENCE q RESTART"],
    "ALTER_TABLE": ["ALTER TABLE t ADD y int", "ALTER TABLE t ALTER n TYPE bigint", "ALTER TABLE t ADD UNIQUE (n)",
                    "ALTER TABLE t ADD CHECK (n > 5)", "ALTER TABLE bare ADD PRIMARY KEY (n)", RESHARD,
                    "ALTER TABLE p ATTACH PARTITION bare FOR VALUES IN (2)", "ALTER TABLE p DETACH PARTITION p1 CONCURRENTLY"],
    "CLUSTER": ["CLUSTER t USING i"],
    "COMMENT": ["COMMENT ON TABLE t IS 'x'"],
    "CREATE": ["CREATE TABLE made (n int REFERENCES t)", "CREATE TABLE made (LIKE t)", "CREATE TABLE made () INHERITS (t)",
               "CREATE TABLE made PARTITION OF p DEFAULT"],
    "CREATE_POLICY": ["CREATE POLICY made ON t USING (true)"],
    "CREATE_PUBLICATION": ["CREATE PUBLICATION made FOR TABLE t"],
    "CREATE_SEQ": ["CREATE SEQUENCE made OWNED BY t.n"],
    "CREATE_STATS": ["CREATE STATISTICS made ON id, n FROM t"],
    "CREATE_TABLE_AS": ["CREATE TABLE made AS TABLE t", "CREATE MATERIALIZED VIEW made AS TABLE t"],
    "CREATE_TRIG": ["CREATE TRIGGER made BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()"],
    "DROP": ["DROP TABLE bare", "DROP VIEW v", "DROP INDEX i", "DROP INDEX CONCURRENTLY i", "DROP DOMAIN d CASCADE",
             "DROP POLICY own ON t"],
    "DROP_OWNED": ["DROP OWNED BY keeper"],
    "GRANT": ["GRANT SELECT ON t TO PUBLIC"],
    "INDEX": ["CREATE INDEX ON t (n)", "CREATE INDEX CONCURRENTLY ON t (n)", "CREATE INDEX ON p (n)"],
    "LOCK": ["SELECT; LOCK t", "SELECT; LOCK t IN ROW SHARE MODE"],
    "REASSIGN_OWNED": ["REASSIGN OWNED BY keeper TO heir"],
    "REFRESH_MAT_VIEW": ["REFRESH MATERIALIZED VIEW m"],
    "REINDEX": ["REINDEX TABLE t", "REINDEX INDEX CONCURRENTLY i"],
    "RENAME": ["ALTER TABLE bare RENAME TO made", "ALTER TABLE t RENAME n TO made", "ALTER INDEX i RENAME TO made"],
    "SELECT": ["SELECT * INTO made FROM t"],
    "TRUNCATE": ["TRUNCATE t"],
    "VACUUM": ["VACUUM FULL t, bare", "ANALYZE t"],
    "VIEW": ["CREATE OR REPLACE VIEW v AS SELECT 1 AS n, 2 AS made"],
}
OBJECT_LOSSES = (
    ("REINDEX TABLE t", "ALTER TABLE t OWNER TO actor", "ALTER TABLE t OWNER TO keeper"),
    ("REINDEX TABLE CONCURRENTLY t", "GRANT MAINTAIN ON t TO actor", "REVOKE MAINTAIN ON t FROM actor"),
    ("TRUNCATE t", "GRANT ALL ON t TO actor", "REVOKE UPDATE ON t FROM actor"),
    ("CREATE TABLE made (n int REFERENCES t)", "GRANT REFERENCES (id) ON t TO actor", "REVOKE REFERENCES (id) ON t FROM actor"),
    ("CREATE TABLE other.made AS TABLE t", "GRANT SELECT ON t TO actor", "REVOKE CREATE ON SCHEMA other FROM PUBLIC"),
    ("CREATE TRIGGER made BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION f()",
     "GRANT ALL ON t TO actor; CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN END'",
     "REVOKE ALL ON FUNCTION f FROM PUBLIC"),
    ("SET search_path = other, s; TRUNCATE t", "GRANT ALL ON t TO actor", "CREATE TABLE other.t ()"),
    ("TABLE t", "GRANT SELECT ON t TO actor; ALTER ROLE actor BYPASSRLS; DROP POLICY own ON t; ALTER TABLE t ENABLE ROW LEVEL SECURITY",
     "ALTER ROLE actor NOBYPASSRLS"),
)
# An object, how it is made so that t depends on it, and the statement if that is not its DROP. PostgreSQL locks the object before the
# table, so it is no oracle here.
FUNCTION = "CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN 1; ALTER TABLE t ADD CHECK (f(n) > 0)"
LOST_OBJECTS = (
    ("FUNCTION f", FUNCTION, ""),
    ("FUNCTION f", FUNCTION, "DROP OWNED BY maker CASCADE"),
    ("OPERATOR === (int, int)",
     "CREATE OPERATOR === (FUNCTION = int4eq, LEFTARG = int, RIGHTARG = int); ALTER TABLE t ADD CHECK (n === 1)", ""),
    ("AGGREGATE a(int)", "CREATE AGGREGATE a(int) (SFUNC = int4pl, STYPE = int); CREATE POLICY a ON t USING ((SELECT a(1)) > 0)", ""),
    ("TYPE e", "CREATE TYPE e AS ENUM (); ALTER TABLE t ADD e e", ""),
    ("TYPE e", """CREATE TYPE e AS ENUM ('a'); CREATE FUNCTION f(e) RETURNS int IMMUTABLE RETURN 1; CREATE CAST (e AS int) WITH FUNCTION f;
                  ALTER TABLE t ADD e e CHECK (e::int > 0)""", "DROP CAST (e AS int) CASCADE"),
    ("COLLATION c", 'CREATE COLLATION c FROM "C"; ALTER TABLE t ADD c text COLLATE c', ""),
    ("TEXT SEARCH CONFIGURATION c",
     "CREATE TEXT SEARCH CONFIGURATION c (COPY = simple); ALTER TABLE t ADD c tsvector DEFAULT to_tsvector('c', '')", ""),
    ("SEQUENCE q", "ALTER TABLE t ALTER n SET DEFAULT nextval('q')", ""),
    ("SCHEMA other", "CREATE DOMAIN other.d int; ALTER TABLE t ADD o other.d", ""),
    ("PUBLICATION pub", "ALTER PUBLICATION pub ADD TABLE t", ""),
    ("PUBLICATION pub", "ALTER TABLE t OWNER TO actor", "ALTER PUBLICATION pub ADD TABLE t"),
)
# These name no table, or only in the statements that they contain.
WITHOUT_TABLE = re.compile(r".*(DB|DATABASE|ROLE|PRIVILEGES|ENUM|EVENT_TRIG|EXTENSION|FUNCTION|OPERATOR|SUBSCRIPTION).*|SEC_LABEL|DEFINE|"
                           r"ALTER_(OWNER|STATS|SYSTEM|TS.*)|CREATE_(CAST|DOMAIN|RANGE|SCHEMA)|COMPOSITE_TYPE")
NEVER_WAIT = ("ALTER INDEX i DEPENDS", "ANALYZE", "COMMENT", "CREATE TABLE made (LIKE", "CREATE SEQUENCE", "GRANT")
STOPPED = "42501", "left out"


class Trial(Play):
    def __init__(self, ports, is_sherd):
        super().__init__(ports)
        self.port, self.is_sherd, self.is_used = ports[1], is_sherd, True
        self.setup("""CREATE ROLE heir; CREATE ROLE keeper IN ROLE heir; CREATE ROLE bystander; CREATE ROLE actor; CREATE ROLE maker;
                      GRANT CREATE ON DATABASE sherd TO PUBLIC; GRANT ALL ON DATABASE sherd TO bystander;
                      REVOKE TEMPORARY ON DATABASE sherd FROM PUBLIC""")

    def is_blocked(self, pid):
        """An index build and a move of rows wait without asking for a lock."""
        jobs = "SELECT 1 FROM sherd_jobs j WHERE j::text ~ 'open transactions'" + " OR state = 'building'" * self.has_writer
        return super().is_blocked(pid) or (self.is_sherd and bool(query(self.watcher, jobs)))

    def begin(self, holder, gain):
        """Returns the state of the tables."""
        self.has_writer = "UPDATE" in holder
        self.setup(f"DROP OWNED BY actor CASCADE; DROP ROLE actor; CREATE ROLE actor LOGIN; {SETUP * self.is_used}; {gain}")
        if self.is_sherd:
            await_that(lambda: not query(self.watcher, "SELECT 1 FROM sherd_jobs WHERE state <> 'committed'"), "earlier jobs end", PATIENCE)
        before = query(self.watcher, STATE)
        self.sessions["b"].conn.close()
        self.sessions["b"] = Session(self.port, "actor")
        self.run("b", "SET search_path = s")
        self.sessions["a"].send(f"BEGIN; SET LOCAL search_path = s; {holder}; SELECT 1")
        expect(self.sessions["a"].result(lambda pid: False) == [(1,)], holder)
        return before

    def outcome(self, sql, holder, gain, loss):
        """None if the statement does not wait."""
        before, waiter = self.begin(holder, gain), self.sessions["b"]
        waits = self.run("b", sql) == "waits"
        if waits:
            self.setup(loss)
        self.run("a", "ROLLBACK")
        result = waiter.result(lambda pid: False) if waits else None
        result = "left out" if any(re.search('skipping "bare"|"bare", skipping', x) for x in waiter.conn.notices) else result
        self.is_used = result not in STOPPED or not self.is_sherd or sql.startswith("VACUUM")
        expect(self.is_used or query(self.watcher, STATE) == before, f"{sql} has left changes")
        return "ok" if isinstance(result, list) else result


def check(ours, theirs, sql, holder, name):
    """Returns whether the statement has waited."""
    got = ours.outcome(sql, holder, *LOSSES[name])
    if got is None:
        return False
    has_oracle = sql != RESHARD and name != "role"  # There, DROP ROLE may wait for the statement.
    wanted = (theirs.outcome(sql, holder, *LOSSES[name]) if has_oracle else None) or "ok"
    print(f"{sql} | {holder[:6]} | {name}: {got}" + f", PostgreSQL {wanted}" * has_oracle, flush=True)
    expect(name == "harmless" or got in STOPPED, "it was not stopped")
    if name == "harmless" or wanted in STOPPED:
        expect_as_postgres(got, wanted)
    return True


def check_object_privileges(ours, theirs):
    """The holder itself takes a privilege on one object away, and commits."""
    for sql, gain, loss in OBJECT_LOSSES:
        seen = []
        for p in ours, theirs:
            p.is_used = True
            p.begin("LOCK t", gain)
            expect(p.run("b", sql) == "waits", f"{sql} has not waited")
            p.sessions["a"].send(f"{loss}; COMMIT")
            expect(p.sessions["a"].result(lambda pid: False) == "ok", loss)
            seen.append(p.sessions["b"].result(lambda pid: False))
        print(f"{sql} | {loss}: {seen[0]}, PostgreSQL {seen[1]}", flush=True)
        expect_as_postgres(seen[0], seen[1])


def check_lost_objects(p):
    """While the statement waits for t, on which the role loses nothing, the object gets another owner or the role leaves its owner."""
    for thing, definition, sql in LOST_OBJECTS:
        sql = sql or f"DROP {thing} CASCADE"
        losses = ["REVOKE maker FROM actor", f"ALTER {thing} OWNER TO heir"]
        for loss in losses[:1] if "SCHEMA" in thing else losses:  # A schema is locked first.
            p.is_used = True
            p.begin("LOCK t", f"GRANT maker TO actor; {definition}; ALTER {thing} OWNER TO maker")
            expect(p.run("b", sql) == "waits", f"{sql} has not waited")
            p.sessions["a"].send(f"{loss}; COMMIT")
            expect(p.sessions["a"].result(lambda pid: False) == "ok", loss)
            got = p.sessions["b"].result(lambda pid: False)
            print(f"{sql} | {loss}: {got}", flush=True)
            expect(got == "42501", "it was not stopped")


def main():
    rows = (pathlib.Path(__file__).parents[3] / "router/analyze/schema_changes.h").read_text()
    missing = [kind for kind in re.findall(r"X\(([A-Z_]+),", rows) if kind not in STATEMENTS and not WITHOUT_TABLE.fullmatch(kind)]
    expect(not missing, f"add statements for {missing}")
    is_long, parts = "--long" in sys.argv, [x for x in sys.argv[1:] if x != "--long"] or [""]
    with Postgres([], 17) as pg, Cluster(3 if is_long else 1, postgres=17) as cluster:
        ours, theirs = Trial([cluster.sql_port(1), *[cluster.sql_port(cluster.nodes)] * 2], True), Trial([pg.port] * 3, False)
        names = itertools.cycle(list(LOSSES)[:3])
        for sql in (x for x in itertools.chain(*STATEMENTS.values()) if any(part in x for part in parts)):
            holders = HOLDERS + ("TABLE t",) * ("REINDEX" in sql)  # Only the final swap waits for a reader.
            holders = holders[:1] if "VACUUM" in sql else holders  # pg_blocking_pids() does not show its waits for rows.
            has_all = is_long or sql.startswith(("REINDEX INDEX", "TRUNCATE", "VACUUM"))
            waited = [check(ours, theirs, sql, holder, name) for holder in holders for name in (LOSSES if has_all else [next(names)])]
            expect(any(waited) or sql.startswith(NEVER_WAIT), f"{sql} has not waited")
        check_object_privileges(ours, theirs)
        check_lost_objects(ours)
    return 0


if __name__ == "__main__":
    sys.exit(main())

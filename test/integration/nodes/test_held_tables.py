#!/usr/bin/python3
"""Schema changes and slots on one node, beside a move of rows on another: test_held_tables.py [CASE...]"""
import contextlib
import sys
from collections.abc import Iterator

from psycopg2.extensions import connection

from cluster import Cluster, query
from nodes.test_colocation import INSIDE, SCHEMA, is_whole
from nodes.test_reshard import JOBS, POOL, HeldUp, options
from operations.test_backup import one, refused, same
from server import await_that, expect, run_cases

NEW_KEY = "DROP CONSTRAINT invoices_pkey, ADD PRIMARY KEY (tenant, number)"
SLICED = "SELECT count(*) FROM pg_logical_slot_peek_changes('a', NULL, NULL, 'slice', '1/2')"
WHOLE = "SELECT count(*) FROM pg_logical_slot_get_changes('a', NULL, NULL)"
WAIT = "SELECT wait_event, pg_blocking_pids(pid) FROM pg_stat_activity WHERE pid = %s"
IS_ACTIVE = "SELECT pid FROM pg_stat_activity WHERE pid = %s AND state = 'active'"


@contextlib.contextmanager
def fresh(c: Cluster) -> Iterator[connection]:
    """A session of node 2 that gives up every wait soon. HeldUp runs its move on node 1."""
    conn = c.connect(2)
    query(conn, "DROP SCHEMA public CASCADE; CREATE SCHEMA public; SET sherd.check_placement = off")
    query(conn, SCHEMA)
    query(conn, """CREATE TYPE state AS ENUM ('open'); ALTER TABLE invoices ADD s state;
                   CREATE UNIQUE INDEX ON invoices (id) WHERE s = 'open';
                   CREATE TABLE other (id int PRIMARY KEY) WITH (sharding = 'hash', shards = 2)""")
    try:
        yield conn
    finally:
        query(conn, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")


def wait_for_move(conn: connection, *statements: str) -> None:
    query(conn, "SET lock_timeout = 30")
    for sql in statements:
        refused(conn, sql, "55P03", "It has waited for job")
    query(conn, "RESET lock_timeout")


def create_slot(name: str) -> str:
    return f"SELECT pg_create_logical_replication_slot('{name}', 'test_decoding')"


def changes_wait(c: Cluster) -> None:
    with fresh(c) as conn:
        query(conn, "CREATE TABLE waits (id int) WITH (colocate_with = 'tenants'); CREATE TABLE child (id int REFERENCES tenants)")
        with HeldUp(c, "tenants", "SET (shards = 2)") as h:
            wait_for_move(conn, "ALTER TABLE tenants ADD x int", "CREATE INDEX ON tenants (name)", "DROP TABLE tenants CASCADE",
                          "ALTER TABLE invoices SET (past_reads = off)", "REINDEX TABLE CONCURRENTLY invoices", "DROP TABLE invoices",
                          "ALTER TABLE waits ADD PRIMARY KEY (id)", "ALTER TABLE child RENAME TO kid",
                          "CREATE TABLE late (id int PRIMARY KEY) WITH (colocate_with = 'tenants')",
                          "ALTER TYPE state RENAME VALUE 'open' TO 'active'", "CREATE PUBLICATION p FOR TABLE invoices")
            query(conn, "ALTER TABLE other ADD x int; UPDATE tenants SET name = ''")
            query(conn, "ANALYZE tenants")
            pid = conn.get_backend_pid()
            rename = POOL.submit(query, conn, "ALTER TYPE state RENAME VALUE 'open' TO 'active'; ALTER TYPE state ADD VALUE 'open'")
            look = c.connect(2)
            await_that(lambda: query(look, IS_ACTIVE, [pid]), "the change has begun")
        rename.result(60)
        same([], h.mover.notices)
        query(conn, "UPDATE invoices SET s = 'active' WHERE tenant = 1")
        refused(conn, "UPDATE invoices SET s = 'active' WHERE tenant = 2", "23505")
        is_whole(conn)


def both_targets_wait(c: Cluster) -> None:
    with fresh(c) as conn:
        with HeldUp(c, "invoices", "SET (colocate_with = 'other')") as h:
            wait_for_move(conn, "ALTER TABLE tenants SET (regions = 'eu')", "ALTER TABLE other ALTER id TYPE text", "DROP TABLE other",
                          "ALTER TABLE other SET (shards = 3)")
            second = POOL.submit(query, conn, "ALTER TABLE other SET (shards = 3)")
        second.result(60)
        same([], h.mover.notices)
        same([*INSIDE[:2], "colocate_with=other"], options(conn, "invoices"))
        is_whole(conn)


def the_end_of_a_job_frees_its_tables(c: Cluster) -> None:
    with fresh(c) as conn:
        with HeldUp(c, "invoices", NEW_KEY, "57014") as h:
            for sql in create_slot("a"), "ALTER TABLE invoices ADD x int":
                refused(h.user, f"SAVEPOINT s; {sql}", "40P01")
                query(h.user, "ROLLBACK TO s")
            query(conn, f"SELECT sherd_cancel_job({h.job})")
            query(conn, "ALTER TABLE tenants ADD x int")
        with HeldUp(c, "invoices", NEW_KEY, "23502"):
            query(conn, "INSERT INTO invoices VALUES (1, 11)")
        query(conn, "ALTER TABLE invoices ADD x int")
        query(conn, create_slot("a"))


def await_blockers(look: connection, pid: int, blocker: int) -> None:
    await_that(lambda: query(look, WAIT, [pid]) == [("relation", [blocker])], f"{pid} waits for {blocker}")


def cycles_end(c: Cluster) -> None:
    """The job waits for its reader, who waits for a session that waits for the job."""
    with fresh(c) as conn:
        look = c.connect(3)
        query(conn, "INSERT INTO other VALUES (1)")
        with HeldUp(c, "invoices", NEW_KEY) as h:
            pid, mover = conn.get_backend_pid(), h.mover.get_backend_pid()
            await_blockers(look, mover, h.user.get_backend_pid())
            query(h.user, "SET deadlock_timeout = '1min'")  # The other one is the victim.
            for held, wanted in [("ALTER TABLE other ADD x int", "TABLE other"), ("TABLE other", "LOCK other"),
                                 ("DELETE FROM other", "DELETE FROM other"), ("SELECT pg_advisory_xact_lock(7)",) * 2]:
                query(conn, f"BEGIN; {held}")
                change = POOL.submit(refused, conn, "ALTER TABLE invoices ADD x int", "40P01")
                await_blockers(look, pid, mover)
                same([(h.job,)], query(look, "SELECT job_id FROM sherd_lock_waits WHERE job_id = %s", [h.job]))
                reader = POOL.submit(query, h.user, f"SAVEPOINT s; {wanted}; ROLLBACK TO s")
                change.result(20)
                query(conn, "ROLLBACK")
                reader.result(20)


def lone_statements_wait(c: Cluster) -> None:
    with fresh(c) as conn:
        query(conn, """CREATE TABLE parted (id int PRIMARY KEY, v int) PARTITION BY LIST (id); CREATE TABLE log (tag text);
                       CREATE TABLE p1 PARTITION OF parted FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF parted DEFAULT;
                       CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (tg_tag); END'""")
        pid, look = conn.get_backend_pid(), c.connect(3)
        for shards, sql in enumerate(["CREATE INDEX ON parted (v)", "DO 'BEGIN PERFORM FROM p1; ALTER TABLE parted ADD w int; END'",
                                      "ALTER TABLE p1 SET (shards = 5)"], 2):
            if shards == 4:
                query(conn, "CREATE EVENT TRIGGER e ON ddl_command_start EXECUTE FUNCTION note()")
            with HeldUp(c, "p1", f"SET (sharding = 'hash', shards = {shards})") as h:
                change = POOL.submit(query, conn, sql)
                await_blockers(look, pid, h.mover.get_backend_pid())
            change.result(60)
        query(conn, "DROP EVENT TRIGGER e")
        same([(2,)], query(conn, "SELECT count(*) FROM log"))


def tables_that_return_to_slices(c: Cluster) -> None:
    with fresh(c) as conn:
        query(conn, """CREATE TABLE top (id int, k int NOT NULL) PARTITION BY RANGE (id);
                       CREATE TABLE part PARTITION OF top (PRIMARY KEY (id)) DEFAULT; CREATE TABLE t (LIKE part INCLUDING ALL);
                       CREATE TABLE never (LIKE t INCLUDING ALL); CREATE PUBLICATION p FOR TABLE top, t""")
        query(conn, "SELECT pg_create_logical_replication_slot('a', 'pgoutput')")
        query(conn, """SELECT pg_logical_slot_peek_binary_changes('a', NULL, NULL, 'proto_version', '1', 'publication_names', 'p',
                                                                  'slice', '1/2')""")
        rekey = "ALTER TABLE {0} DROP CONSTRAINT {0}_pkey, ADD PRIMARY KEY (k)".format
        for table, leave in ("part", "ALTER TABLE top DETACH PARTITION part"), ("t", "ALTER PUBLICATION p DROP TABLE t"):
            refused(conn, f"{leave}; {rekey(table)}", "55000", "other slices")
            query(conn, leave)
            query(conn, f"ALTER TABLE {table} SET (sharding = 'hash', shards = 2)")
            refused(conn, rekey(table), "55000", "other slices")
        query(conn, rekey("never"))
        query(conn, "DROP PUBLICATION p")
        query(conn, create_slot("b"))
        query(conn, "ALTER TABLE other SET UNLOGGED")
        refused(conn, "ALTER TABLE other ALTER id TYPE text", "55000", "other slices")


def slots(c: Cluster) -> None:
    with fresh(c) as conn:
        query(conn, create_slot("a"))
        with HeldUp(c, "invoices", NEW_KEY):
            wait_for_move(conn, create_slot("b"))
            query(conn, "UPDATE invoices SET note = 'm' WHERE tenant = 1")
            refused(conn, SLICED, "55000", 'key of table "invoices"')
        refused(conn, SLICED, "55000", 'key of table "invoices"')
        query(conn, WHOLE)
        query(conn, "INSERT INTO other VALUES (1); ALTER TABLE other ALTER id TYPE int USING id + 1")
        refused(conn, SLICED, "55000", 'key of table "other"')
        query(conn, WHOLE)
        changer = c.connect(1)
        query(changer, "BEGIN; ALTER TABLE other ALTER id TYPE text")
        query(conn, SLICED)
        refused(changer, "COMMIT", "40001")
        refused(changer, "ALTER TABLE other ALTER id TYPE text", "55000", "other slices")
        refused(changer, "ALTER TABLE invoices DROP CONSTRAINT invoices_pkey, ADD PRIMARY KEY (tenant, id)", "55000", "other slices")
        query(changer, "ALTER TABLE invoices RESET (colocate_with)")  # The rows keep their slices.
        query(changer, "SET sherd.strict_replication = off; ALTER TABLE other ALTER id TYPE text")
        query(conn, SLICED)


def resumed_job(c: Cluster) -> None:
    with fresh(c) as conn:
        user = c.connect(3)
        query(user, "BEGIN; TABLE invoices")
        moving = POOL.submit(query, c.connect(1), f"ALTER TABLE invoices {NEW_KEY}")
        await_that(lambda: query(conn, JOBS), "the job has begun")
        c.kill(1)
        expect(moving.exception(), "the statement has lost its node")
        wait_for_move(conn, "ALTER TABLE tenants ADD x int", create_slot("a"))
        query(user, "COMMIT")
        query(conn, "ALTER TABLE invoices DROP CONSTRAINT invoices_tenant_fkey")
        key = one(conn, "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'invoices_pkey'")
        same("PRIMARY KEY (tenant, number)", key)


if __name__ == "__main__":
    with Cluster() as cluster:
        code = run_cases([(f.__name__, lambda f=f: f(cluster))
                          for f in (changes_wait, both_targets_wait, the_end_of_a_job_frees_its_tables, cycles_end,
                                    lone_statements_wait, tables_that_return_to_slices, slots, resumed_job)
                          if f.__name__ in sys.argv or len(sys.argv) == 1])
    sys.exit(code)

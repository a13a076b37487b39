#!/usr/bin/python3
"""docs/reference/limits.md: temporary objects use no object ids in the steady state, and inherit nothing with an id."""
import contextlib
import sys

import psycopg2

from cluster import query
from server import Server, run_cases
from waiting import await_that, expect

DELAY_IDS = 128  # of each kind are free before the first one returns
BLOCK_IDS = 64  # A router takes so many at once, so that many rounds show a leak of one id in each.
BATCH = 11
COLUMNS = "(id serial PRIMARY KEY, v text UNIQUE CHECK (v <> ''))"
ONE_ROW = "INSERT INTO t (v) VALUES ('own')"
ROUNDS = {
    "DROP": [f"CREATE TEMP TABLE t {COLUMNS}", ONE_ROW, "CREATE INDEX ON t (id, v)", "TRUNCATE t", "DROP TABLE t"],
    "ON COMMIT DROP": [f"CREATE TEMP TABLE t {COLUMNS} ON COMMIT DROP; {ONE_ROW}; CREATE TEMP VIEW w AS TABLE t"],
    "ROLLBACK": ["BEGIN", f"CREATE TEMP TABLE t {COLUMNS}", ONE_ROW, "ROLLBACK"],
    "ROLLBACK TO": ["BEGIN; SAVEPOINT s; CREATE TEMP TABLE t AS SELECT 1; ROLLBACK TO s; COMMIT"],
    "DISCARD": [f"CREATE TEMP TABLE t {COLUMNS}; {ONE_ROW}", "DISCARD ALL"],
}


def await_drops(s):
    with contextlib.closing(s.connect()) as db:
        await_that(lambda: query(db, "SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'pg_temp_%'") == [(0,)],
                   "the temporary schemas are dropped")


def fill_lists(s):
    """Frees enough ids of each kind for a batch whose drops in the background all lag behind."""
    with contextlib.closing(s.connect()) as db:
        for count in [1] * DELAY_IDS + [2 * BATCH]:  # No id returns within a transaction.
            query(db, f"CREATE TEMP TABLE t {COLUMNS}; DISCARD TEMP;" * count)
    await_drops(s)


def no_way_to_end_uses_ids(s):
    for name, statements in {**ROUNDS, "the session's end": ROUNDS["DISCARD"][:1]}.items():
        before = s.metric("sherd_object_ids_used")
        for _ in range(BLOCK_IDS // BATCH + 1):
            db = s.connect()
            for _ in range(BATCH):
                for sql in statements:
                    query(db, sql)
                if name not in ROUNDS:
                    db.close()
                    db = s.connect()
            db.close()
            await_drops(s)
        expect(s.metric("sherd_object_ids_used") == before, f"{name} uses up object ids")


def fails(db, sql, state):
    try:
        rows = query(db, sql)
    except psycopg2.Error as e:
        expect(e.pgcode == state, f"{sql}: {e.pgcode} {e}")
    else:
        expect(False, f"{sql} gave {rows}")


def create_with_id(db, oid, relation, definition):
    """Leaves the transaction open in which the relation has got this id."""
    for _ in range(10 * DELAY_IDS):
        query(db, f"BEGIN; CREATE TEMP TABLE t {definition}")
        if query(db, f"SELECT '{relation}'::regclass::oid") == [(oid,)]:
            return
        query(db, "ROLLBACK")
    expect(False, f"the id {oid} does not return")


def a_table_inherits_nothing(s):
    old, new = s.connect(), s.connect()
    query(old, "BEGIN; CREATE TEMP TABLE t (id int PRIMARY KEY, v text) ON COMMIT DROP")
    query(old, "INSERT INTO t SELECT generate_series(1, 500), 'secret'; ANALYZE t")
    oid = query(old, "SELECT 't'::regclass::oid")[0][0]
    query(old, "COMMIT")
    for db in (old, new):
        create_with_id(db, oid, "t", "(id int PRIMARY KEY, v text)")
        expect(query(db, "SELECT * FROM pg_stats WHERE tablename = 't'") == [], "it has the statistics of an earlier table")
        expect(query(db, "SELECT obj_description(oid), relacl FROM pg_class WHERE relname = 't'") == [(None, None)], "it has old rights")
        expect(query(db, "SELECT * FROM pg_stat_user_tables WHERE relname = 't' AND n_tup_ins > 0") == [], "it has old counters")
        expect(query(db, "TABLE t") == [], "it has the rows of an earlier table")
        query(db, "INSERT INTO t VALUES (1, 'own'); COMMIT")
        if db is new:
            fails(old, "EXECUTE q", "42P01")
        query(db, "PREPARE q AS TABLE t; COMMENT ON TABLE t IS 'old'; GRANT SELECT ON t TO PUBLIC; ANALYZE t")
        expect(query(db, "EXECUTE q") == [(1, "own")], "it lacks its row")
        query(db, "DROP TABLE t")
    old.close()
    new.close()


def a_held_cursor_keeps_its_row_type(s):
    with contextlib.closing(s.connect()) as db:
        query(db, "CREATE TYPE mood AS ENUM ('calm'); CREATE TEMP TABLE t (a int, b int); INSERT INTO t VALUES (1, 2), (3, 4), (5, 6)")
        oid = query(db, "SELECT 't'::regclass::oid")[0][0]
        for name in "plain NO SCROLL", "back SCROLL":
            query(db, f"DECLARE {name} CURSOR WITH HOLD FOR SELECT t, ARRAY[t]::t[], ROW(t), 'calm'::mood FROM t ORDER BY a")
        columns = "t", "ARRAY[t]", "ROW(t)", "'calm'::mood", "ROW('calm'::mood)"
        for number, column in enumerate(columns):
            query(db, f"DECLARE c{number} CURSOR WITH HOLD FOR SELECT {column} FROM t")

        def expect_next(row):
            for name in "plain", "back":
                have = query(db, f"FETCH {name}")
                expect(have == [(row, f'{{"{row}"}}', f'("{row}")', "calm")], have)
        query(db, "TRUNCATE t; ALTER TABLE t ADD c int")
        expect_next("(1,2,)")
        query(db, "DROP TABLE t; DROP TYPE mood")
        expect_next("(3,4)")
        for number in range(len(columns)):
            fails(db, f"DO $$ DECLARE c refcursor := 'c{number}'; r record; BEGIN FETCH c INTO r; END $$", "42704")
        create_with_id(db, oid, "t", "(z text)")
        query(db, "COMMIT")
        expect_next("(5,6)")


def a_sequence_inherits_nothing(s):
    with contextlib.closing(s.connect()) as db:
        query(db, "CREATE TEMP TABLE t (id serial); INSERT INTO t DEFAULT VALUES")
        expect(query(db, "SELECT currval('t_id_seq')") == [(1,)], "the commit has ended currval()")
        query(db, "INSERT INTO t SELECT FROM generate_series(1, 100)")
        oid = query(db, "SELECT 't_id_seq'::regclass::oid")[0][0]
        query(db, "DROP TABLE t")
        create_with_id(db, oid, "t_id_seq", "(id serial)")
        query(db, "COMMIT")
        fails(db, "SELECT currval('t_id_seq')", "55000")
        fails(db, "SELECT lastval()", "55000")
        expect(query(db, "INSERT INTO t DEFAULT VALUES RETURNING id") == [(1,)], "it continues an earlier sequence")


def a_session_keeps_a_schema_that_was_rolled_back(s):
    await_drops(s)
    with contextlib.closing(s.connect()) as idle, contextlib.closing(s.connect()) as db:
        query(idle, "BEGIN; CREATE TEMP TABLE t (); ROLLBACK")
        kept = query(idle, "SELECT pg_my_temp_schema()")
        for _ in range(2 * DELAY_IDS):
            expect(query(db, "DISCARD TEMP; CREATE TEMP SEQUENCE q; SELECT pg_my_temp_schema()") != kept, "two sessions share a schema")


def main():
    with Server() as s:
        s.start()
        fill_lists(s)
        cases = (no_way_to_end_uses_ids, a_table_inherits_nothing, a_sequence_inherits_nothing, a_held_cursor_keeps_its_row_type,
                 a_session_keeps_a_schema_that_was_rolled_back)
        return run_cases([(case.__name__.replace("_", " "), lambda case=case: case(s)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())

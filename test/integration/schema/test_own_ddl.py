#!/usr/bin/python3
"""Generates writes whose own triggers or functions change the schema: kind of write x place of the DDL x kind of DDL.

A write either fails with an error that does not ask for a retry, or it leaves the same rows as without the DDL, and
sherd_check() finds the indexes, constraints and partition bounds intact.
"""
import argparse
import io
import itertools
import random
import sys

import psycopg2

from cluster import Cluster, query

TABLES = """
    DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s; SET search_path = s;
    CREATE FUNCTION ddl() RETURNS int LANGUAGE plpgsql AS $$ BEGIN
        IF set_config('test.calls', (current_setting('test.calls')::int - 1)::text, false) = '0' THEN
            EXECUTE current_setting('test.ddl');
        END IF;
        RETURN 0;
    END $$;
    CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        PERFORM ddl();
        IF TG_OP = 'DELETE' THEN RETURN OLD; END IF;
        RETURN NEW;
    END $$;
    CREATE TABLE owner (id int PRIMARY KEY); INSERT INTO owner VALUES (1), (2), (3);
    CREATE TABLE top (id int PRIMARY KEY, v int, o int REFERENCES owner ON DELETE CASCADE ON UPDATE CASCADE,
        w int, z int DEFAULT 4) PARTITION BY LIST (id);
    CREATE TABLE leaf PARTITION OF top DEFAULT;
    CREATE INDEX leaf_v ON leaf (v); INSERT INTO top VALUES (1, 1, 1), (2, 2, 1), (3, 3, 1);
    CREATE TABLE child (id int); INSERT INTO child VALUES (2), (3)"""

# {t} is the table, {f} an expression that is 0, and {r} a RETURNING clause.
WRITES = {
    "insert": "INSERT INTO {t} VALUES (11, 11 + {f}), (12, 12 + {f}), (13, NULL) {r}",
    "insert one": "INSERT INTO {t} VALUES (12, 12 + {f}) {r}",
    "insert select": "INSERT INTO {t} SELECT id + 10, v + 10 + {f} FROM {t} {r}",
    "update": "UPDATE {t} SET v = v + 10 + {f} {r}",
    "update other": "UPDATE {t} SET w = 5 + {f} {r}",
    "update key": "UPDATE {t} SET id = id + 10 + {f} {r}",
    "delete": "DELETE FROM {t} WHERE v > {f} {r}",
    "upsert": "INSERT INTO {t} VALUES (2, 0), (12, 12 + {f}), (3, 0) ON CONFLICT (id) DO UPDATE SET v = 20 + {f} {r}",
    "merge": """MERGE INTO {t} USING (VALUES (1), (2), (12)) x (k) ON id = k WHEN MATCHED AND k = 2 THEN DELETE
        WHEN MATCHED THEN UPDATE SET v = 11 + {f} WHEN NOT MATCHED THEN INSERT VALUES (k, k + {f})""",
    "with": "WITH d AS (DELETE FROM {t} RETURNING id) INSERT INTO {t} SELECT id + 10, 10 + {f} FROM d {r}",
    "with select": "WITH u AS (UPDATE {t} SET v = v + 10 {r}) SELECT {f}",
    "nested": "DO 'BEGIN UPDATE {t} SET v = v + 10 + {f}; END'",
    "cascade delete": "DELETE FROM owner WHERE id = 1 + {f} {r}",
    "cascade update": "UPDATE owner SET id = 11 + {f} WHERE id = 1 {r}",
    "copy": "COPY {t} (id, v) FROM STDIN",
}

EVENTS = "INSERT OR UPDATE OR DELETE ON leaf"
PLACES = {
    "expression": "",
    "returning": "",
    "default": "ALTER TABLE top ALTER w SET DEFAULT ddl()",
    "check": "ALTER TABLE leaf ADD CHECK (ddl() = 0) NOT VALID",
    "before statement": f"CREATE TRIGGER fire BEFORE {EVENTS} EXECUTE FUNCTION fire()",
    "before row": f"CREATE TRIGGER fire BEFORE {EVENTS} FOR EACH ROW EXECUTE FUNCTION fire()",
    "when": f"CREATE TRIGGER fire AFTER {EVENTS} FOR EACH ROW WHEN (ddl() = 1) EXECUTE FUNCTION fire()",
    "after row": f"CREATE TRIGGER fire AFTER {EVENTS} FOR EACH ROW EXECUTE FUNCTION fire()",
    "deferred": f"CREATE CONSTRAINT TRIGGER fire AFTER {EVENTS} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fire()",
}

CHANGES = [
    "GRANT SELECT ON top, leaf TO PUBLIC",
    "COMMENT ON TABLE leaf IS 'x'",
    "CREATE TABLE other (id int PRIMARY KEY)",
    "CREATE TABLE part PARTITION OF top FOR VALUES IN (99)",
    "CREATE TABLE part PARTITION OF top FOR VALUES IN (12)",
    "CREATE TABLE part (LIKE top); ALTER TABLE top ATTACH PARTITION part FOR VALUES IN (12)",
    "CREATE TRIGGER more AFTER DELETE ON top FOR EACH ROW EXECUTE FUNCTION fire()",
    "ALTER TABLE top DISABLE TRIGGER USER",
    "CREATE INDEX ON top (v, o)",
    "CREATE INDEX ON top (id) WHERE z = 4",
    "CREATE INDEX ON top ((1 / (v - 12))) WHERE v > 100",
    "CREATE INDEX ON top (o) INCLUDE (w)",
    "CREATE INDEX ON top (v) WHERE v > 100",
    "CREATE INDEX ON top (v) WHERE v > 10",
    "CREATE INDEX ON top ((v / 100))",
    "CREATE INDEX ON top ((v + 1))",
    "CREATE INDEX ON top USING gin ((ARRAY[v]))",
    "CREATE UNIQUE INDEX ON top (id, v)",
    "DROP INDEX leaf_v",
    "REINDEX TABLE leaf",
    "ALTER TABLE top ADD x int DEFAULT 7",
    "ALTER TABLE top ADD x int DEFAULT 7; CREATE INDEX ON top (x)",
    "ALTER TABLE top ADD x serial",
    "ALTER TABLE top ADD x int GENERATED ALWAYS AS (v * 2) STORED",
    "ALTER TABLE top DROP z",
    "ALTER TABLE top ALTER v TYPE numeric",
    "ALTER TABLE top ALTER v SET NOT NULL",
    "ALTER TABLE top ADD CHECK (v < 10 AND o < 10)",
    "ALTER TABLE top ADD CHECK (v < 100)",
    "ALTER TABLE top ADD FOREIGN KEY (v) REFERENCES owner",
    "ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES leaf",
    "ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES top",
    "ALTER TABLE leaf SET (sharding = 'hash', shards = 2)",
]
REFUSALS = ("55006", "23502", "23503", "23514")
REGRESSIONS = [
    ("before row", "delete", "leaf", "ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES leaf", 1, False),
    ("before row", "copy", "leaf", "DROP INDEX leaf_v", 1, False),
    ("expression", "update", "leaf", "ALTER TABLE top ADD x serial", 1, False),
]


def run(conn, sql, change="", call=0, is_altered=False):
    """The rows and the findings after a write whose code runs the change at its nth call. The transaction is rolled back."""
    query(conn, "BEGIN; SET LOCAL test.ddl = %s; SET LOCAL test.calls = %s", (change, call))
    try:
        if is_altered:  # Only a transaction's first change of a table raises its version.
            query(conn, "ALTER TABLE top ADD earlier int")
        if sql.startswith("COPY"):
            conn.cursor().copy_expert(sql, io.StringIO("11\t11\n12\t12\n13\t\\N\n"))
        else:
            query(conn, sql)
        query(conn, "SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL test.calls = 0")
        return query(conn, "SELECT id, v, o, w FROM top ORDER BY id"), query(conn, "SELECT detail FROM sherd_check('top', 'child')")
    finally:
        query(conn, "ROLLBACK")


def outcomes(conn, cases):
    """Yields each case with "ok", an SQLSTATE, or a description of the damage."""
    query(conn, "SET test.calls = 0")
    for place, group in itertools.groupby(sorted(cases), lambda case: case[0]):
        query(conn, f"{TABLES}; {PLACES[place]}")
        expected = {}
        for case in group:
            _, write, table, *how = case
            sql = WRITES[write].format(t=table, f="ddl()" if place == "expression" else "0",
                                       r="RETURNING ddl()" if place == "returning" else "")
            if write not in expected:
                expected[write] = run(conn, sql)[0]
            try:
                result = run(conn, sql, *how)
                yield case, "ok" if result == (expected[write], []) else f"wrong: {result}"
            except psycopg2.Error as e:
                yield case, e.pgcode


def check_rewrites(conn):
    """A function in USING may insert into its table, or do anything that leaves it as it is."""
    insert = "INSERT INTO r VALUES (k + 10, 'new')"
    inserting = (insert, f"IF k = 1 THEN PERFORM sum(v) FROM r; END IF; {insert}", f"{insert}; INSERT INTO log VALUES (k + 10)",
                 "EXECUTE 'INSERT INTO r VALUES ($1, $2)' USING k + 10, 'new'",
                 f"WITH i AS ({insert} RETURNING id) SELECT id - 10 INTO k FROM i",
                 f"BEGIN {insert}; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN END; {insert}")
    refused = ("UPDATE r SET v = 0", "DELETE FROM r WHERE id = 2", f"PERFORM FROM r; {insert}",
               f"{insert}; DELETE FROM r WHERE id = 2", f"{insert}; INSERT INTO log VALUES (k)", f"{insert}; CREATE INDEX ON r (v)",
               f"{insert}; INSERT INTO r VALUES (2) ON CONFLICT (id) DO UPDATE SET v = 0",
               "INSERT INTO r SELECT k + 10, count(*) FROM r",
               "INSERT INTO r VALUES (1), (9) ON CONFLICT DO NOTHING", "CREATE INDEX ON r (v)", "TRUNCATE r, log",
               "UPDATE r SET v = 0; BEGIN DELETE FROM r; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN END")
    allowed = ("UPDATE r SET v = 0 WHERE id = 9", "DELETE FROM r WHERE v < 0", "INSERT INTO r VALUES (1) ON CONFLICT DO NOTHING",
               "PERFORM FROM r FOR UPDATE", "INSERT INTO log VALUES (k)", "ALTER TABLE r ADD IF NOT EXISTS v int",
               "BEGIN DELETE FROM r; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN END")
    rows = "; INSERT INTO r VALUES (1, 1), (2, 2)"
    cases = [(rows, body, "55006") for body in refused] + [(rows, body, [(1, "-1"), (2, "-2")]) for body in allowed] + [
        *((rows, body, [(1, "-1"), (2, "-2"), (11, "new"), (12, "new")]) for body in inserting),
        (rows, "INSERT INTO r VALUES (k + 1)", "23505"),
        (rows + "; CREATE UNIQUE INDEX ON r (v)", "INSERT INTO r VALUES (k + 10, -k)", "23505"),
        ("; INSERT INTO r SELECT generate_series(1, 2000)", "IF k = 1 THEN INSERT INTO r VALUES (1500); END IF", "23505"),
        ("", "TRUNCATE r", []),
        ("PARTITION BY LIST (id); CREATE TABLE r1 PARTITION OF r DEFAULT" + rows, "PERFORM FROM r", "55006"),
        ("; CREATE TABLE r1 () INHERITS (r); INSERT INTO r1 VALUES (1, 1)", "PERFORM FROM r", "55006")]
    for rest, body, expected in cases:
        query(conn, f"""DROP SCHEMA IF EXISTS w CASCADE; CREATE SCHEMA w; SET search_path = w;
            CREATE TABLE r (id int PRIMARY KEY, v int) {rest}; CREATE TABLE log (id int REFERENCES r);
            CREATE FUNCTION f(k int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN {body}; RETURN -k; END $$""")
        before = query(conn, "TABLE r ORDER BY id")
        try:
            query(conn, "ALTER TABLE r ALTER v TYPE text USING f(id)")
            result = query(conn, "TABLE r ORDER BY id")
        except psycopg2.Error as e:
            result = e.pgcode if query(conn, "TABLE r ORDER BY id") == before else "changed rows"
        yield (rest, body), "ok" if result == expected else f"wrong: {result}"


def generate(seed, count):
    """A write to the parent is rare, because most changes of that table are then refused at once."""
    rng = random.Random(seed)
    choices = (list(PLACES), list(WRITES), ["leaf"] * 4 + ["top"], CHANGES, (1, 1, 2), (False, True))
    return [tuple(rng.choice(values) for values in choices) for _ in range(count)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=150)
    args = parser.parse_args()
    with Cluster(1) as c:
        results = list(outcomes(c.connect(), REGRESSIONS + generate(args.seed, args.count)))
        results += check_rewrites(c.connect())
    failed = [result for result in results if result[1] not in ("ok", *REFUSALS)]
    for case, outcome in failed:
        print(f"FAILED {case}: {outcome}")
    print(f"{len(failed)} of {len(results)} failed; {sum(outcome in REFUSALS for _, outcome in results)} were refused")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())

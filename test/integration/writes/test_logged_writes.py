#!/usr/bin/python3
"""Every way to write a row reaches the change stream exactly once, and nothing else does.
Needs root: PostgreSQL runs as user postgres.

    test_logged_writes.py [case ...]

Each line of WRITES runs in PostgreSQL 15, and in sherd under several switches. The changes that test_decoding shows for it must be the
same, except for their order."""
import contextlib
import struct
import subprocess
import sys
import tempfile
import threading

import switches
from cluster import Cluster
from postgres import Postgres, expect_as_postgres, report_difference
from server import await_that, expect
from wire import Wire, fields

SCHEMA = """
CREATE TABLE item (id int PRIMARY KEY, code text UNIQUE, n int DEFAULT 0, twice int GENERATED ALWAYS AS (id * 2) STORED);
CREATE TABLE plain (id int PRIMARY KEY, n int) /*hash*/;
CREATE TABLE heap (a int, b text); ALTER TABLE heap REPLICA IDENTITY FULL;
CREATE TABLE coded (code int NOT NULL, v text); CREATE UNIQUE INDEX coded_code ON coded (code);
ALTER TABLE coded REPLICA IDENTITY USING INDEX coded_code;
CREATE TABLE child (id int PRIMARY KEY, item int REFERENCES item ON DELETE CASCADE, other int REFERENCES plain ON DELETE SET NULL);
CREATE TABLE sale (id int, day int, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE sale_1 PARTITION OF sale FOR VALUES FROM (0) TO (10); CREATE TABLE sale_2 PARTITION OF sale DEFAULT;
CREATE TABLE base (id int PRIMARY KEY, n int); CREATE TABLE heir (more text, PRIMARY KEY (id)) INHERITS (base);
CREATE TABLE watched (id int PRIMARY KEY, n int); CREATE VIEW small AS SELECT * FROM plain WHERE id < 5;
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO heap VALUES (NEW.id, TG_WHEN); RETURN NEW; END';
CREATE TRIGGER early BEFORE INSERT OR UPDATE ON watched FOR EACH ROW EXECUTE FUNCTION audit();
CREATE TRIGGER late AFTER INSERT ON watched FOR EACH ROW EXECUTE FUNCTION audit();
CREATE TABLE apart (id int PRIMARY KEY, k int, n int) /*hash*/; CREATE INDEX ON apart (k);
CREATE UNLOGGED TABLE scrap (a int)
"""
WRITES = """
INSERT INTO item VALUES (1, 'a')
INSERT INTO item SELECT g, 'c' || g FROM generate_series(2, 6) g; INSERT INTO plain SELECT g, g FROM generate_series(1, 9) g
UPDATE plain SET n = n + 1 WHERE id = 1
UPDATE plain SET n = -n RETURNING id
INSERT INTO apart SELECT g, g, 0 FROM generate_series(1, 9) g
SET LOCAL enable_seqscan = off; UPDATE apart SET n = 1 WHERE k > 3; UPDATE apart SET n = 2 WHERE k = 1
UPDATE item SET code = upper(code) WHERE id < 3
DELETE FROM plain WHERE id = 9; UPDATE small SET n = 0
INSERT INTO item VALUES (1, 'x'), (7, 'y') ON CONFLICT (id) DO UPDATE SET n = 5
INSERT INTO item VALUES (1, 'p'), (8, 'q'), (9, 'q') ON CONFLICT DO NOTHING
MERGE INTO plain USING (VALUES (1), (8), (20)) s (k) ON id = k WHEN MATCHED AND k = 1 THEN UPDATE SET n = 7 \
WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (k, 0)
INSERT INTO child VALUES (1, 1, 2), (2, 2, 2), (3, 2, 3); DELETE FROM item WHERE id = 1; DELETE FROM plain WHERE id = 2
WITH gone AS (DELETE FROM child WHERE id = 3 RETURNING id) INSERT INTO heap SELECT id, 'moved' FROM gone
INSERT INTO heap VALUES (1, 'one')
UPDATE heap SET b = 'uno' WHERE a = 1
DELETE FROM heap WHERE a = 3
INSERT INTO coded VALUES (1, 'a'), (2, 'b'); UPDATE coded SET v = 'c' WHERE code = 1; \
UPDATE coded SET code = 3 WHERE code = 2; DELETE FROM coded
INSERT INTO sale VALUES (1, 1), (2, 2), (3, 30); UPDATE sale SET day = 20 WHERE id = 1; DELETE FROM sale WHERE id = 2
INSERT INTO base VALUES (1, 1); INSERT INTO heir VALUES (2, 2, 'x'); UPDATE base SET n = 0; DELETE FROM base WHERE id = 2
INSERT INTO watched VALUES (1, 1), (2, 2); UPDATE watched SET n = 3
BEGIN; INSERT INTO plain VALUES (30, 0); UPDATE plain SET n = 1 WHERE id = 30; DELETE FROM plain WHERE id = 30; COMMIT
BEGIN; INSERT INTO plain VALUES (31, 0); SAVEPOINT s; DELETE FROM plain WHERE id > 5; TRUNCATE heap; ROLLBACK TO s; COMMIT
BEGIN; DELETE FROM child; ROLLBACK
DO 'BEGIN FOR i IN 30..32 LOOP BEGIN INSERT INTO heap VALUES (i); INSERT INTO plain VALUES (i); \
EXCEPTION WHEN unique_violation THEN NULL; END; END LOOP; END'
SELECT * FROM item FOR UPDATE; INSERT INTO scrap VALUES (1); CREATE TEMP TABLE brief AS SELECT 1; SELECT lo_from_bytea(7000, 'x')
CREATE INDEX ON plain (n); REINDEX TABLE item
DROP VIEW small; ALTER TABLE plain ALTER n TYPE bigint; ALTER TABLE heap ADD c float8 DEFAULT floor(random())
CREATE TABLE made AS SELECT id, code FROM item
CREATE TABLE fresh (id int PRIMARY KEY); INSERT INTO fresh VALUES (1); ALTER TABLE fresh ADD v text; INSERT INTO fresh VALUES (2, 'b')
INSERT INTO fresh VALUES (3, 'c'); ALTER TABLE fresh ALTER v TYPE int USING 1; INSERT INTO fresh VALUES (4, 4); DROP TABLE fresh
BEGIN; SAVEPOINT s; ALTER TABLE made DROP code; ROLLBACK TO s; INSERT INTO made VALUES (0, 'kept'); ALTER TABLE made DROP id; COMMIT
CREATE TABLE sale_3 PARTITION OF sale FOR VALUES FROM (100) TO (200); INSERT INTO sale VALUES (9, 100)
ALTER TABLE scrap SET LOGGED; INSERT INTO scrap VALUES (2)
TRUNCATE sale
TRUNCATE item RESTART IDENTITY CASCADE; INSERT INTO item VALUES (1, 'new')
SELECT pg_logical_emit_message(true, 'note', 'kept') IS NULL; INSERT INTO heap VALUES (5)
BEGIN; SELECT pg_logical_emit_message(true, 'note', 'lost'), pg_logical_emit_message(false, 'note', 'sent'::bytea); ROLLBACK; \
INSERT INTO heap VALUES (6)
COPY item (id, code) FROM STDIN
"""
# From 4,096 rows on, a statement sorts its writes and sends new keys as runs.
BULK = """
CREATE TABLE bulk (id int PRIMARY KEY, code int UNIQUE); INSERT INTO bulk SELECT g, g FROM generate_series(1, 4200) g
UPDATE bulk SET code = CASE id % 2 WHEN 0 THEN -id ELSE id END
TRUNCATE bulk; COPY bulk (id, code) FROM STDIN
DELETE FROM bulk
"""
SWITCHES = "", "fast_writes+row_batches+split_tables", "force_retry", "force_replay"


def new_database(port, name):
    with contextlib.closing(Wire(port)) as w:
        w.rows(f"CREATE DATABASE {name}")
    return Wire(port, database=name, timeout=120)


def create_slot(w, name, plugin="test_decoding"):
    w.rows(f"SELECT pg_create_logical_replication_slot('{name}', '{plugin}')")


def changes(w, slot):
    lines = w.rows(f"SELECT data FROM pg_logical_slot_get_changes('{slot}', NULL, NULL)")
    return [line for line, in lines if not line.startswith(("BEGIN", "COMMIT"))]


def run_line(w, line, copied):
    w.send((b"Q", line.encode() + b"\0"))
    if "COPY" in line:
        w.until(b"G")
        w.send((b"d", "".join(f"{100 + i}\t{i}\n" for i in range(copied)).encode()), (b"c", b""))
    errors = [fields(body)["M"] for kind, body in w.until(b"Z") if kind == b"E"]
    expect(not errors, f"{line}: {errors}")


def changes_by_line(port, name, switch, lines, copied):
    """switch is None for PostgreSQL."""
    with contextlib.closing(new_database(port, name)) as w, contextlib.closing(Wire(port, database=name, timeout=120)) as reader:
        for statement in switches.statements(switch or ""):
            w.rows(statement)
        w.rows(SCHEMA if switch is None else SCHEMA.replace("/*hash*/", "WITH (sharding = 'hash', shards = 2)"))
        create_slot(reader, name)
        found = []
        for line in lines:
            run_line(w, line, copied)
            found.append(sorted(changes(reader, name)))
        reader.rows(f"SELECT pg_drop_replication_slot('{name}')")
        return found


def every_path(c, pg):
    wrong = 0
    for kind, text, copied, combinations in ("small", WRITES, 3, SWITCHES), ("bulk", BULK, 4200, [""]):
        lines = text.strip().splitlines()
        theirs = changes_by_line(pg.port, kind, None, lines, copied)
        for number, switch in enumerate(combinations):
            for line, got, right in zip(lines, changes_by_line(c.port, f"{kind}{number}", switch, lines, copied), theirs):
                if got != right:
                    wrong += report_difference(f"{line} [{switch}]\n  sherd      {got[:20]}\n  PostgreSQL {right[:20]}", got)
    expect(wrong == 0, f"{wrong} lines differ")


def beyond_postgres(c, _):
    """New keys, exchanged unique values, and the deletes of a row TTL."""
    w = new_database(c.port, "beyond")
    w.rows("CREATE TABLE t (id int PRIMARY KEY, u int); CREATE UNIQUE INDEX ON t (abs(u)) WHERE u <> 0")
    w.rows("INSERT INTO t VALUES (1, 1), (2, 2)")
    w.rows("CREATE TABLE old (id int PRIMARY KEY, at timestamptz); INSERT INTO old VALUES (1, '2000-01-01'), (2, 'infinity')")
    create_slot(w, "beyond")
    w.rows("UPDATE t SET u = 3 - u; UPDATE t SET id = 3 WHERE id = 1")
    got = [line.replace("table public.t: ", "").replace("[integer]", "") for line in changes(w, "beyond")]
    expect(got == ["DELETE: id:1", "UPDATE: id:2 u:1", "INSERT: id:1 u:2", "UPDATE: old-key: id:1 new-tuple: id:3 u:2"], str(got))
    w.rows("ALTER TABLE old SET (ttl_expiration_expression = 'at', ttl_job_cron = '1 seconds')")
    await_that(lambda: w.rows("SELECT count(*) FROM old") == [("1",)], "the row expires")
    got = changes(w, "beyond")
    expect(got == ["table public.old: DELETE: id[integer]:1"], str(got))
    w.rows("DROP TABLE old")
    w.rows("SELECT pg_drop_replication_slot('beyond')")


def published_inserts(w, slot, publication):
    """The table and the first value of each INSERT that pgoutput sends."""
    names, found = {}, []
    for data, in w.rows(f"SELECT data FROM pg_logical_slot_get_binary_changes('{slot}', NULL, NULL, "
                        f"'proto_version', '1', 'publication_names', '{publication}')"):
        message = bytes.fromhex(data[2:])
        if message[:1] == b"R":
            names[message[1:5]] = message[5:].split(b"\0")[1].decode()
        elif message[:1] == b"I":
            found.append((names[message[1:5]], int(message[13:13 + struct.unpack(">i", message[9:13])[0]])))
    return found


def tables_come_and_go(c, _):
    """With only pgoutput slots, a table is logged while it is published, however it gets there."""
    w = new_database(c.port, "later")
    w.rows("CREATE SCHEMA s; CREATE TABLE a (id int); CREATE TABLE b (id int); CREATE TABLE p (id int) PARTITION BY LIST (id); "
           "CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 (id int); CREATE PUBLICATION pub FOR TABLES IN SCHEMA s")
    create_slot(w, "later", "pgoutput")
    steps = [("INSERT INTO a VALUES (1)", []),
             ("INSERT INTO a VALUES (2); ALTER PUBLICATION pub ADD TABLE a; INSERT INTO a VALUES (3)", [("a", 3)]),
             ("ALTER PUBLICATION pub DROP TABLE a", []), ("INSERT INTO a VALUES (4)", []),
             ("CREATE TABLE s.c AS SELECT 5 AS id", [("c", 5)]),
             ("ALTER TABLE b SET SCHEMA s", []), ("INSERT INTO s.b VALUES (6)", [("b", 6)]),
             ("ALTER TABLE p SET SCHEMA s", []), ("INSERT INTO p1 VALUES (1)", [("p1", 1)]),
             ("ALTER TABLE s.p ATTACH PARTITION p2 FOR VALUES IN (2)", []), ("INSERT INTO s.p VALUES (2)", [("p2", 2)]),
             ("ALTER PUBLICATION pub SET (publish_via_partition_root)", []), ("INSERT INTO p2 VALUES (2)", [("p", 2)]),
             ("ALTER TABLE s.p DETACH PARTITION p2", []), ("INSERT INTO p2 VALUES (2)", []),
             ("ALTER TABLE s.b ADD PRIMARY KEY (id)", []), ("ALTER TABLE s.b SET (sharding = 'hash', shards = 2)", []),
             ("INSERT INTO s.b VALUES (7)", [("b", 7)])]
    for sql, expected in steps:
        w.rows(sql)
        got = published_inserts(w, "later", "pub")
        expect(got == expected, f"{sql}: {got}")
    with tempfile.TemporaryDirectory(dir=c.dir) as folder:
        w.rows(f"BACKUP DATABASE later TO 'file://{folder}/b'")
        w.rows("DROP TABLE s.b")
        said = str(w.query(f"RESTORE TABLE s.b FROM 'file://{folder}/b'"))
        expect("55000" in said, said)
        w.rows("SET sherd.strict_replication = off")
        said = str(w.query(f"RESTORE TABLE s.b FROM 'file://{folder}/b'"))
        expect("slots will not get the restored rows" in said, said)
    w.rows("INSERT INTO s.b VALUES (8)")
    got = published_inserts(w, "later", "pub")
    expect(got == [("b", 8)], f"after a restore: {got}")
    w.rows("SELECT pg_drop_replication_slot('later')")


def described(port, server_programs):
    with contextlib.closing(new_database(port, "shown")) as w:
        w.rows("CREATE SCHEMA s; CREATE TABLE s.a (id int PRIMARY KEY, v text); ALTER TABLE s.a REPLICA IDENTITY FULL; "
               "CREATE PUBLICATION whole FOR ALL TABLES; CREATE PUBLICATION schemas FOR TABLES IN SCHEMA s; "
               "CREATE PUBLICATION parts FOR TABLE s.a (id) WHERE (id > 1) WITH (publish = 'insert')")
    return subprocess.run([f"{server_programs}/psql", "-X", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", "shown"], check=True,
                          input="\\dRp\n\\dRp+\n\\d s.a\n\\dn s\n", capture_output=True, text=True)


def psql_describes(c, pg):
    ours, theirs = described(c.port, pg.bin), described(pg.port, pg.bin)
    expect_as_postgres(ours.stdout + ours.stderr, theirs.stdout + theirs.stderr)


def error_of(w, sql):
    return next((fields(body)["C"] for kind, body in w.query(sql) if kind == b"E"), None)


def open_transactions(c, _):
    """No transaction commits after a slot's start with rows that it has not logged."""
    w = new_database(c.port, "beside")
    writer, maker = Wire(c.port, database="beside"), Wire(c.port, database="beside")
    w.rows("CREATE TABLE t (id int PRIMARY KEY); CREATE PUBLICATION pub FOR ALL TABLES")
    writer.rows("BEGIN; INSERT INTO t VALUES (1)")
    maker.rows("BEGIN; CREATE TABLE late (id int); INSERT INTO late VALUES (1)")
    first = threading.Thread(target=create_slot, args=(Wire(c.port, database="beside"), "beside", "pgoutput"))
    first.start()
    await_that(lambda: w.rows("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'beside'"), "the slot is stored")
    w.rows("INSERT INTO t VALUES (2)")
    first.join(0.5)
    expect(first.is_alive(), "the slot did not wait for a writer")
    writer.rows("COMMIT")
    first.join()
    expect(error_of(maker, "COMMIT") == "40001", "a table that is not logged was created after the slot")
    w.rows("INSERT INTO t VALUES (3)")
    expect(published_inserts(w, "beside", "pub") == [("t", 3)], "the stream starts after the writers that it has waited for")

    w.rows("DROP PUBLICATION pub")
    for early, late in ("CREATE TABLE one (id int)", "CREATE PUBLICATION p1 FOR ALL TABLES"), \
                       ("CREATE PUBLICATION p2 FOR TABLES IN SCHEMA public", "CREATE TABLE two (id int)"):
        maker.rows(f"BEGIN; {early}")
        w.rows(late)
        expect(error_of(maker, "COMMIT") == "40001", f"{early} commits beside {late}")
    w.rows("SELECT pg_drop_replication_slot('beside')")


def main():
    with Cluster(1) as c, Postgres(["wal_level = logical"]) as pg:
        for case in every_path, beyond_postgres, tables_come_and_go, psql_describes, open_transactions:
            if case.__name__ in sys.argv[1:] or not sys.argv[1:]:
                case(c, pg)
                print("ok", case.__name__, flush=True)


if __name__ == "__main__":
    main()

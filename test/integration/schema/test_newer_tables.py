#!/usr/bin/python3
"""The columns and constraints of PostgreSQL 18 as older versions, in dumps and in a change stream. The files of
queries/sql/18 compare their statements with PostgreSQL. Needs root: PostgreSQL runs as user postgres."""
import contextlib
import functools
import io
import re
import subprocess
import sys

import psycopg2
from psycopg2.extensions import connection

from cluster import Cluster, query
from postgres import Postgres, expect_as_postgres, programs
from schema.test_definitions import expect_error, expect_rows
from server import expect, expect_text, run_cases

SHOP = """CREATE EXTENSION btree_gist;
    CREATE TABLE price (id int PRIMARY KEY, net int CONSTRAINT net_given NOT NULL, gross int GENERATED ALWAYS AS (net * 2),
        one int GENERATED ALWAYS AS (1), note text, own int NOT NULL NO INHERIT DEFAULT 0, up int REFERENCES price NOT ENFORCED,
        CHECK (net > 0) NOT ENFORCED);
    CREATE TABLE old_price (NOT NULL id, NOT NULL up) INHERITS (price);
    CREATE TABLE sale (day int NOT NULL, amount int, twice int GENERATED ALWAYS AS (amount * 2)) PARTITION BY LIST (day);
    CREATE TABLE other_sale PARTITION OF sale DEFAULT;
    CREATE TABLE lease (room int, days int4range, PRIMARY KEY (room, days WITHOUT OVERLAPS));
    CREATE TABLE visit (room int, days int4multirange, UNIQUE (room, days WITHOUT OVERLAPS) DEFERRABLE);
    INSERT INTO price (id, net, up) VALUES (1, -1, 9); INSERT INTO old_price (id, net, own, up) VALUES (2, 2, NULL, 0);
    INSERT INTO sale VALUES (1, NULL); INSERT INTO lease VALUES (1, '[1,5)');
    ALTER TABLE price ADD CONSTRAINT note_given NOT NULL note NOT VALID; ALTER TABLE sale ADD NOT NULL amount NOT VALID;
    CREATE TABLE calendar (day int PRIMARY KEY); ALTER TABLE sale ADD FOREIGN KEY (day) REFERENCES calendar NOT VALID;
    CREATE TABLE bill (id int GENERATED ALWAYS AS IDENTITY (START 5), day int) PARTITION BY LIST (day);
    CREATE TABLE late_bill PARTITION OF bill DEFAULT PARTITION BY LIST (day); CREATE TABLE last_bill PARTITION OF late_bill DEFAULT;
    INSERT INTO bill DEFAULT VALUES;
    COMMENT ON CONSTRAINT net_given ON price IS 'needed'; COMMENT ON CONSTRAINT note_given ON price IS 'from now on'"""


def session(c: Cluster, major: int, database: str = "sherd") -> connection:
    conn = c.connect_retry(database=database)
    query(conn, f"SET sherd.postgres_version = {major}")
    return conn


def tool(name: str, major: int, port: int, *arguments: str, script: str | None = None) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([f"{programs(major)}/{name}", "-h", "127.0.0.1", "-p", str(port), "-U", "sherd", *arguments], input=script,
                          env={"PGOPTIONS": f"-c sherd.postgres_version={major}"}, capture_output=True, text=True, check=False)
    expect(done.returncode == 0 and "ERROR" not in done.stderr, f"{name}: {done.stderr}")
    return done


def dump(port: int, database: str) -> str:
    return re.sub(r"^(-- Dumped|\\(un)?restrict) .*\n", "", tool("pg_dump", 18, port, database).stdout, flags=re.M)


def load(port: int, database: str, script: str, major: int = 18) -> None:
    tool("psql", major, port, "-Xq", "sherd", script=f"CREATE DATABASE {database};\n\\c {database}\n{script}")


def a_not_null_is_renamed_and_dropped_by_name(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, "CREATE TABLE early (a int NOT NULL CHECK (a > 0) ENFORCED, b int, r int4range)")
    query(conn, "ALTER TABLE early ALTER b SET NOT NULL; ALTER TABLE early DROP CONSTRAINT early_b_not_null")
    expect_rows(conn, "SELECT conname FROM pg_constraint WHERE conrelid = 'early'::regclass AND contype = 'n'", [("early_a_not_null",)])
    query(conn, "ALTER TABLE early RENAME CONSTRAINT early_a_not_null TO given; ALTER TABLE early DROP CONSTRAINT given")
    query(conn, "INSERT INTO early VALUES (NULL)")


def statements_of_15_keep_their_meaning(c: Cluster, _: Postgres) -> None:
    old, new = session(c, 15), session(c, 18)
    query(old, "CREATE TABLE kept (a int NOT NULL, b int CONSTRAINT given NOT NULL); CREATE TABLE heir () INHERITS (kept)")
    query(old, "ALTER TABLE kept DROP CONSTRAINT IF EXISTS kept_a_not_null, DROP CONSTRAINT IF EXISTS given")
    query(old, "ALTER TABLE kept ADD CONSTRAINT kept_a_not_null CHECK (a > 0), ADD CONSTRAINT given CHECK (b > 0)")
    query(old, "ALTER TABLE heir ALTER a DROP NOT NULL")
    listed = "SELECT conname FROM pg_constraint WHERE conrelid = 'kept'::regclass ORDER BY 1"
    expect_rows(old, listed, [("given",), ("kept_a_not_null",)])
    expect_rows(new, listed, [("given",), ("kept_a_not_null",), ("kept_a_not_null1",), ("kept_b_not_null",)])
    query(old, "ALTER TABLE kept DROP CONSTRAINT kept_a_not_null, DROP CONSTRAINT given")
    expect_rows(new, listed, [("kept_a_not_null1",), ("kept_b_not_null",)])
    expect_error(old, "ALTER TABLE kept DROP CONSTRAINT kept_a_not_null1", "42704")


def older_versions_respect_no_inherit(c: Cluster, _: Postgres) -> None:
    conn = session(c, 15)
    query(conn, "CREATE TABLE elder (b int); CREATE TABLE younger (NOT NULL b NO INHERIT) INHERITS (elder)")
    expect_error(conn, "ALTER TABLE elder ALTER b SET NOT NULL", "0A000")


def older_versions_find_only_given_names(c: Cluster, _: Postgres) -> None:
    query(session(c, 15), """CREATE TABLE was (a int NOT NULL, b int CONSTRAINT b_not_null NOT NULL); ALTER TABLE was RENAME TO unseen;
        ALTER TABLE unseen ADD c int NOT NULL""")
    for major in 15, 17:
        conn = session(c, major)
        for name in "was_a_not_null", "unseen_c_not_null":
            for change in "DROP CONSTRAINT %s", "RENAME CONSTRAINT %s TO x", "VALIDATE CONSTRAINT %s", "ALTER CONSTRAINT %s DEFERRABLE":
                expect_error(conn, f"ALTER TABLE unseen {change % name}", "42704")
            expect_error(conn, f"COMMENT ON CONSTRAINT {name} ON unseen IS 'x'", "42704")
    query(conn, "ALTER TABLE unseen VALIDATE CONSTRAINT b_not_null; ALTER TABLE unseen DROP CONSTRAINT b_not_null")


def new_values_meet_a_check_of_the_whole_row(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, """CREATE TABLE whole (a numeric, v int GENERATED ALWAYS AS (a / 9), s int GENERATED ALWAYS AS (a) STORED,
        CHECK (whole::text !~ '777')); INSERT INTO whole VALUES (7)""")
    for change in "v SET EXPRESSION AS (777)", "s SET EXPRESSION AS (777)", "v TYPE numeric":
        expect_error(conn, f"ALTER TABLE whole ALTER {change}", "23514")
    query(conn, "ALTER TABLE whole ALTER v TYPE numeric(3, 2), ALTER s SET EXPRESSION AS (77)")


def a_virtual_value_depends_only_on_its_row(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, """CREATE TEXT SEARCH CONFIGURATION own (COPY = english); CREATE TABLE alone (t timestamp, s text,
        v timestamp GENERATED ALWAYS AS (t), w tsvector GENERATED ALWAYS AS (to_tsvector('own', s)))""")
    for change in "ADD z timestamptz GENERATED ALWAYS AS (t)", "ALTER v TYPE timestamptz", "ALTER v TYPE text":
        expect_error(conn, f"ALTER TABLE alone {change}", "0A000")
    change = "ALTER TEXT SEARCH CONFIGURATION own DROP MAPPING FOR asciiword"
    expect_error(conn, change, "2BP01")
    query(conn, f"ALTER TABLE alone ALTER w SET EXPRESSION AS (NULL); {change}")
    query(conn, "ALTER TABLE alone ALTER w SET EXPRESSION AS (to_tsvector('own', s))")
    query(conn, """CREATE TABLE third (f float8, y float8 GENERATED ALWAYS AS (f), z text GENERATED ALWAYS AS ('') STORED);
        INSERT INTO third VALUES (1 / 3.0); SET extra_float_digits = -10;
        ALTER TABLE third ADD v text GENERATED ALWAYS AS (f::text), ALTER y TYPE text;
        ALTER TABLE third ALTER z SET EXPRESSION AS (f::text); INSERT INTO third VALUES (1 / 3.0)""")
    expect_rows(conn, "SELECT DISTINCT v, y, z FROM third", [(str(1 / 3),) * 3])
    query(conn, """CREATE TABLE twin (d text DEFAULT (1 / 3::float8)::text, g text GENERATED ALWAYS AS ((1 / 3::float8)::text) STORED);
        INSERT INTO twin DEFAULT VALUES""")
    expect_rows(conn, "TABLE twin", [("0.33333", str(1 / 3))])
    query(conn, """CREATE FUNCTION month() RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT extract(month FROM '01/02/2020'::date)$$;
        ALTER TABLE twin ADD m text GENERATED ALWAYS AS (month()) STORED; SET datestyle = DMY; INSERT INTO twin DEFAULT VALUES""")
    expect_rows(conn, "SELECT DISTINCT m, month() FROM twin", [("1", "2")])


def a_parameter_that_hides_old_is_refused(c: Cluster, _: Postgres) -> None:
    for major, body, fails in ((18, "AS 'UPDATE kept SET a = 1 RETURNING old.a'", True),
                               (18, "BEGIN ATOMIC DELETE FROM kept RETURNING old.a; END", True),
                               (18, "AS 'UPDATE kept SET a = old.a RETURNING new.a'", False),
                               (18, "AS 'DELETE FROM kept RETURNING WITH (OLD AS o) o.a + old.a'", False),
                               (15, "AS 'UPDATE kept SET a = 1 RETURNING old.a'", False)):
        conn = session(c, major)
        sql = f"CREATE FUNCTION hides(old kept) RETURNS int LANGUAGE sql {body}; DROP FUNCTION hides"
        if fails:
            expect_error(conn, sql, "42702")
        else:
            query(conn, sql)


def a_dump_warns_of_a_child_without_not_null(c: Cluster, _: Postgres) -> None:
    load(c.port, "family", "CREATE TABLE above (a int NOT NULL); CREATE TABLE below () INHERITS (above)", 15)
    expect(tool("pg_dump", 15, c.port, "family").stderr == "", "a warning without a cause")
    query(session(c, 15, "family"), "ALTER TABLE below ALTER a DROP NOT NULL")
    for major in 15, 18:
        expect_text(tool("pg_dump", major, c.port, "family").stderr, 'column "a" of "below"')


def a_partition_has_its_own_identity_only_before_18(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, """CREATE TABLE counted (k int, a int NOT NULL) PARTITION BY LIST (k); CREATE TABLE rest PARTITION OF counted DEFAULT;
        CREATE TABLE fifth (k int, a int GENERATED BY DEFAULT AS IDENTITY)""")
    for change, code in (("rest ALTER a ADD GENERATED BY DEFAULT AS IDENTITY", "42P16"),
                         ("counted ATTACH PARTITION fifth FOR VALUES IN (5)", "55000")):
        expect_error(conn, f"ALTER TABLE {change}", code)
        for major in 15, 17:
            query(session(c, major), f"BEGIN; ALTER TABLE {change}; ROLLBACK")


def a_partition_uses_its_parents_identity_from_17(c: Cluster, _: Postgres) -> None:
    old, new = session(c, 15), session(c, 17)
    query(old, """CREATE TABLE drawn (a int NOT NULL, k int) PARTITION BY LIST (k); CREATE TABLE all_drawn PARTITION OF drawn DEFAULT;
        CREATE ROLE drawer; GRANT INSERT, SELECT ON all_drawn TO drawer""")
    query(new, "SET ROLE drawer; PREPARE draw AS INSERT INTO all_drawn DEFAULT VALUES RETURNING a")
    query(new, "PREPARE give AS INSERT INTO all_drawn VALUES (0); EXECUTE give")
    expect_error(new, "EXECUTE draw", "23502")
    query(old, "ALTER TABLE drawn ALTER a ADD GENERATED BY DEFAULT AS IDENTITY")
    expect_rows(new, "EXECUTE draw", [(1,)])
    expect_error(new, "SELECT nextval('drawn_a_seq')", "42501")
    query(new, "EXECUTE give")
    query(old, "ALTER TABLE drawn ALTER a SET GENERATED ALWAYS")
    expect_error(new, "EXECUTE give", "428C9")
    query(old, "INSERT INTO all_drawn VALUES (0)")
    expect_error(old, "INSERT INTO all_drawn DEFAULT VALUES", "23502")
    with new.cursor() as cur:
        cur.copy_expert("COPY all_drawn (k) FROM STDIN", io.StringIO("1\n"))
        cur.copy_expert("COPY all_drawn FROM STDIN (DEFAULT 'd')", io.StringIO("d\t1\n"))
    expect_rows(new, "SELECT a FROM all_drawn WHERE k = 1 ORDER BY a", [(2,), (3,)])
    query(old, "ALTER TABLE drawn ALTER a DROP IDENTITY")
    expect_error(new, "EXECUTE draw", "23502")


def a_serial_partition_of_an_identity_is_dumped(c: Cluster, _: Postgres) -> None:
    load(c.port, "serials", """CREATE TABLE early (id serial, k int);
        CREATE TABLE whole (id int GENERATED BY DEFAULT AS IDENTITY, k int) PARTITION BY LIST (k);
        ALTER TABLE whole ATTACH PARTITION early DEFAULT""")
    script = dump(c.port, "serials")
    load(c.port, "serials_again", script)
    expect(dump(c.port, "serials_again") == script, "the copy has another dump")


def a_dumped_whole_row_fills_its_parent_by_name(c: Cluster, _: Postgres) -> None:
    load(c.port, "whole", """CREATE TABLE k (a int, b int) PARTITION BY LIST (a); CREATE TABLE k1 (b int, a int);
        CREATE FUNCTION ok(r k) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN r.a > 0; END';
        ALTER TABLE k ATTACH PARTITION k1 DEFAULT; ALTER TABLE k1 ADD CHECK (ok(k1)); INSERT INTO k VALUES (1, -1)""")
    load(c.port, "whole_again", dump(c.port, "whole"))
    expect_error(session(c, 18, "whole_again"), "INSERT INTO k VALUES (-1, 1)", "23514")


def two_parents_keep_one_expression(c: Cluster, _: Postgres) -> None:
    query(session(c, 18), """CREATE TABLE one (s int GENERATED ALWAYS AS (1) STORED, v int GENERATED ALWAYS AS (1));
        CREATE TABLE two (LIKE one INCLUDING ALL); CREATE TABLE of_both () INHERITS (one, two)""")
    for major, column in (18, "s"), (18, "v"), (17, "v"):
        expect_error(session(c, major), f"ALTER TABLE one ALTER {column} SET EXPRESSION AS (2)", "0A000")
    query(session(c, 17), "BEGIN; ALTER TABLE one ALTER s SET EXPRESSION AS (2); ROLLBACK")


def a_new_partition_has_valid_checks(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, """CREATE TABLE lax (a int) PARTITION BY LIST (a); CREATE TABLE before PARTITION OF lax FOR VALUES IN (1);
        ALTER TABLE lax ADD CONSTRAINT late CHECK (a > 0) NOT VALID; CREATE TABLE after PARTITION OF lax DEFAULT""")
    expect_rows(conn, "SELECT conrelid::regclass::text FROM pg_constraint WHERE conname = 'late' AND convalidated", [("after",)])


def a_parent_adopts_a_foreign_key_that_is_not_valid(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, """CREATE TABLE goal (a int PRIMARY KEY); CREATE TABLE top (a int) PARTITION BY LIST (a);
        CREATE TABLE leaf PARTITION OF top DEFAULT; INSERT INTO top VALUES (1);
        ALTER TABLE leaf ADD FOREIGN KEY (a) REFERENCES goal NOT VALID""")
    change = "ALTER TABLE top ADD FOREIGN KEY (a) REFERENCES goal"
    expect_error(conn, change, "23503")
    query(conn, f"INSERT INTO goal VALUES (1); {change}")
    expect_rows(conn, "SELECT convalidated, coninhcount FROM pg_constraint WHERE conrelid = 'leaf'::regclass", [(True, 1)])


def set_not_null_on_only_a_child_makes_it_its_own(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, """CREATE TABLE giver (a int NOT NULL); CREATE TABLE taker () INHERITS (giver);
        ALTER TABLE ONLY taker ALTER a SET NOT NULL; ALTER TABLE giver ALTER a DROP NOT NULL""")
    expect_error(conn, "INSERT INTO taker VALUES (NULL)", "23502")


def what_a_dump_could_not_load_is_refused(c: Cluster, pg: Postgres) -> None:
    for port in c.port, pg.port:
        load(port, "refusals", """CREATE TYPE e AS ENUM ('a', 'b'); CREATE DOMAIN d AS int; CREATE TABLE r (id int PRIMARY KEY);
            CREATE TABLE p (a int, b int REFERENCES r) PARTITION BY LIST (a); CREATE TABLE loose (a int, b int REFERENCES r NOT ENFORCED);
            CREATE TABLE part PARTITION OF p (FOREIGN KEY (a) REFERENCES r) DEFAULT""")
        with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=port, user="sherd", dbname="refusals")) as conn:
            conn.autocommit = True
            expect_error(conn, "ALTER TABLE p ADD FOREIGN KEY (a) REFERENCES r NOT ENFORCED", "42P17")
            expect_error(conn, "ALTER TABLE p ATTACH PARTITION loose FOR VALUES IN (1)", "42P17")
            for constant in "'a'::e < 'b'::e", "'{a}'::e[] IS NULL", "1::d > 0", "(ROW(1, 2)::p).a > 0":
                expect_error(conn, f"ALTER TABLE r ADD v bool GENERATED ALWAYS AS ({constant})", "0A000")
                expect_error(conn, f"CREATE TABLE y (v bool GENERATED ALWAYS AS ({constant}))", "0A000")
            query(conn, 'CREATE COLLATION own FROM "C"; CREATE TABLE y (s text, v bool GENERATED ALWAYS AS (s COLLATE own < s))')


def a_string_goes_on_behind_a_comment(c: Cluster, _: Postgres) -> None:
    query(session(c, 18), "CREATE TABLE parts (a text DEFAULT E'a' -- c\n 'b\\'c', NOT NULL a)")


def what_is_missing_is_refused(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    for table in ("(a int, r int4range, FOREIGN KEY (a, PERIOD r) REFERENCES early)",
                  "(a int4range, r int4range, PRIMARY KEY (a, r WITHOUT OVERLAPS)) PARTITION BY LIST (a)",
                  "(a int4range, r int4range, UNIQUE NULLS NOT DISTINCT (a, r WITHOUT OVERLAPS))"):
        expect_error(conn, f"CREATE TABLE missing {table}", "0A000")
    query(conn, "CREATE TABLE periods (a int4range, r int4range, PRIMARY KEY (a, r WITHOUT OVERLAPS))")
    expect_error(conn, "ALTER TABLE periods REPLICA IDENTITY USING INDEX periods_pkey", "0A000")
    query(conn, "CREATE TABLE host (a int PRIMARY KEY) WITH (sharding = 'hash', shards = 1)")
    query(conn, "CREATE TABLE guest (LIKE periods INCLUDING ALL) WITH (colocate_with = 'host')")
    expect_text(conn.notices[-1], "WITHOUT OVERLAPS")
    expect_error(conn, "CREATE PUBLICATION missing WITH (publish_generated_columns = stored)", "0A000")
    query(conn, "CREATE TABLE unproven (a int UNIQUE); ALTER TABLE unproven ADD NOT NULL a NOT VALID")
    for sql, name in (("VACUUM ONLY unproven", "ONLY"), ("SELECT 1; ANALYZE (VERBOSE) early, /**/ ONLY unproven (a)", "ONLY"),
                      ("ANALYZE unproven *", "*"),
                      ("ALTER DEFAULT PRIVILEGES GRANT SELECT ON LARGE OBJECTS TO PUBLIC", "large objects"),
                      ("COPY unproven FROM STDIN (ON_ERROR ignore, REJECT_LIMIT 1)", "REJECT_LIMIT"),
                      ("COPY unproven FROM STDIN (LOG_VERBOSITY silent)", "silent"),
                      ("CREATE TABLE missing (g oid GENERATED ALWAYS AS (tableoid))", "tableoid"),
                      ("ALTER TABLE unproven ADD CHECK (unproven.tableoid <> 0)", "tableoid"),
                      ("ALTER TABLE unproven REPLICA IDENTITY USING INDEX unproven_a_key", "NOT VALID"),
                      ("SELECT regexp_like(string => 'a', pattern => 'a')", "named arguments"),
                      ("SELECT 'a' COLLATE pg_unicode_fast", "pg_unicode_fast"),
                      ("CREATE COLLATION fast (provider = builtin, locale = 'PG_UNICODE_FAST')", "PG_UNICODE_FAST")):
        try:
            query(conn, sql)
        except psycopg2.errors.FeatureNotSupported as e:
            expect(name in e.diag.message_primary and e.diag.message_hint is not None, f"{sql}: {e}")
        else:
            expect(False, f"{sql} succeeded")
    expect_error(conn, "VACUUM unproven.only nonsense", "42601")
    expect_rows(conn, "SELECT to_regcollation('pg_unicode_fast')", [(None,)])


def plans_follow_enforcement(c: Cluster, _: Postgres) -> None:
    writer, owner = session(c, 18), session(c, 18)
    query(owner, "CREATE TABLE up (id int PRIMARY KEY); CREATE TABLE down (id int CONSTRAINT k REFERENCES up NOT ENFORCED)")
    query(writer, "PREPARE remove AS DELETE FROM up; PREPARE add AS INSERT INTO down VALUES (2)")
    for _round in range(2):
        query(writer, "EXECUTE remove; EXECUTE add")
        query(owner, "INSERT INTO up VALUES (1); UPDATE down SET id = 1; ALTER TABLE down ALTER CONSTRAINT k ENFORCED")
        expect_error(writer, "EXECUTE remove", "23503")
        expect_error(writer, "EXECUTE add", "23503")
        query(owner, "ALTER TABLE down ALTER CONSTRAINT k NOT ENFORCED")


def a_statement_obeys_a_key_that_it_has_caused(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18)
    query(conn, """CREATE TABLE aim (id int PRIMARY KEY) PARTITION BY LIST (id);
        CREATE TABLE any_aim PARTITION OF aim DEFAULT; INSERT INTO aim VALUES (1);
        CREATE TABLE arrow (id int CONSTRAINT k REFERENCES aim NOT ENFORCED) PARTITION BY LIST (id);
        CREATE TABLE any_arrow PARTITION OF arrow DEFAULT; INSERT INTO arrow VALUES (1);
        CREATE FUNCTION alters(how text) RETURNS int LANGUAGE plpgsql AS 'BEGIN EXECUTE ''ALTER TABLE arrow '' || how; RETURN 1; END'""")
    for write in ("INSERT INTO any_arrow VALUES (alters('ALTER CONSTRAINT k ENFORCED') + 1)",
                  "DELETE FROM any_aim WHERE id = (SELECT alters('ALTER CONSTRAINT k ENFORCED'))",
                  "DELETE FROM any_aim WHERE id = (SELECT alters('ADD FOREIGN KEY (id) REFERENCES aim'))"):
        query(conn, "BEGIN; ALTER TABLE arrow ADD CHECK (true); ALTER TABLE aim ADD CHECK (true)")
        expect_error(conn, write, "23503")
        query(conn, "ROLLBACK")


def an_old_snapshot_does_not_rely_on_a_validation(c: Cluster, _: Postgres) -> None:
    """VALIDATE CONSTRAINT does not wait for readers."""
    reader, fetcher, owner = session(c, 18), session(c, 18), session(c, 18)
    query(owner, """CREATE TABLE filled (id int PRIMARY KEY, a int); CREATE INDEX ON filled (a);
        INSERT INTO filled VALUES (1, 1), (2, NULL); ALTER TABLE filled ADD CONSTRAINT given NOT NULL a NOT VALID""")
    query(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ; SET LOCAL enable_seqscan = off; TABLE filled")
    query(owner, """CREATE FUNCTION gaps(int) RETURNS int STABLE LANGUAGE plpgsql
        AS 'BEGIN RETURN count(*) FROM filled WHERE a IS NULL; END'""")
    query(fetcher, "BEGIN ISOLATION LEVEL READ COMMITTED; DECLARE c CURSOR FOR SELECT gaps(i) FROM generate_series(1, 2) i")
    query(owner, "UPDATE filled SET a = 2 WHERE id = 2")
    query(owner, "ALTER TABLE filled VALIDATE CONSTRAINT given")
    expect_error(reader, "SELECT id FROM filled WHERE a IS NULL", "40001")
    query(reader, "ROLLBACK")
    expect_rows(fetcher, "FETCH ALL c", [(1,), (1,)])
    query(fetcher, "ROLLBACK")


def the_tools_of_18_agree(c: Cluster, pg: Postgres) -> None:
    for port in c.port, pg.port:
        load(port, "shop", SHOP)
    ours, theirs = dump(c.port, "shop"), dump(pg.port, "shop")
    expect_as_postgres(ours, theirs, "pg_dump")
    for port in c.port, pg.port:
        load(port, "again", ours)
    expect_as_postgres(dump(c.port, "again"), dump(pg.port, "again"), "pg_dump of the copy")
    describe = "".join(f"\\d+ {table}\n" for table in ("price", "old_price", "sale", "other_sale", "lease", "visit", "last_bill"))
    expect_as_postgres(*(tool("psql", 18, port, "-XA", "shop", script=describe).stdout for port in (c.port, pg.port)), "psql")


def older_dumps_keep_the_rules(c: Cluster, _: Postgres) -> None:
    for major in 15, 17:
        done = tool("pg_dump", major, c.port, "shop")
        expect_text(done.stderr, "turns VIRTUAL into STORED", "into a CHECK")
        load(c.port, f"as_{major}", done.stdout, major)
        conn = session(c, major, f"as_{major}")
        query(conn, "INSERT INTO price (id, net, note, up) VALUES (3, -3, '', 9)")
        expect_rows(conn, "SELECT id, gross, one, own FROM price ORDER BY 1", [(1, -2, 1, 0), (2, 4, 1, None), (3, -6, 1, 0)])
        for sql in ("INSERT INTO old_price (id, net, up) VALUES (4, 4, 0)", "UPDATE ONLY price SET note = '', own = NULL",
                    "INSERT INTO sale VALUES (1, NULL)", "INSERT INTO lease VALUES (2, 'empty')"):
            expect_error(conn, sql, "23514")
        expect_error(conn, "INSERT INTO sale VALUES (1, 1)", "23503")
        expect_error(conn, "INSERT INTO lease VALUES (1, '[4,6)')", "23P01")


def a_stream_omits_virtual_columns(c: Cluster, _: Postgres) -> None:
    conn = session(c, 18, "shop")
    query(conn, "CREATE PUBLICATION prices FOR TABLE ONLY price")
    query(conn, "SELECT pg_create_logical_replication_slot('prices', 'pgoutput')")
    query(conn, "INSERT INTO price (id, net, note) VALUES (5, 123, '')")
    stream = b"".join(data for data, in query(conn, """SELECT data FROM pg_logical_slot_get_binary_changes('prices', NULL, NULL,
        'proto_version', '1', 'publication_names', 'prices')"""))
    expect(b"123" in stream and b"gross" not in stream and b"246" not in stream, stream)


def a_diff_names_what_15_cannot_see(c: Cluster, _: Postgres) -> None:
    query(c.connect(), "CREATE DATABASE draft TEMPLATE again")
    query(session(c, 18, "draft"), "ALTER TABLE lease RENAME CONSTRAINT lease_room_not_null TO given")
    conn = session(c, 15, "draft")
    query(conn, "COMMENT ON CONSTRAINT net_given ON price IS 'new'")
    expect_rows(conn, "SELECT * FROM sherd_schema_changes() ORDER BY 1",
                [("comment", "NOT NULL of public.price.net", "changed", "needed", "new"),
                 ("constraint", "NOT NULL of public.lease.room", "changed", "lease_room_not_null", "given")])
    query(session(c, 18, "draft"), """ALTER TABLE price ADD s int GENERATED ALWAYS AS (id + 1) STORED,
        ADD v int GENERATED ALWAYS AS (id + 1) VIRTUAL""")
    expect_rows(conn, "SELECT after FROM sherd_schema_changes() WHERE name ~ '^public.price[.][sv]$' ORDER BY 1",
                [("s integer GENERATED AS (id + 1) STORED",), ("v integer GENERATED AS (id + 1) VIRTUAL",)])


def main() -> int:
    cases = [a_not_null_is_renamed_and_dropped_by_name, statements_of_15_keep_their_meaning, what_is_missing_is_refused,
             older_versions_respect_no_inherit, older_versions_find_only_given_names, new_values_meet_a_check_of_the_whole_row,
             a_virtual_value_depends_only_on_its_row, a_parameter_that_hides_old_is_refused,
             a_dump_warns_of_a_child_without_not_null, a_string_goes_on_behind_a_comment, plans_follow_enforcement,
             an_old_snapshot_does_not_rely_on_a_validation, the_tools_of_18_agree, older_dumps_keep_the_rules,
             a_stream_omits_virtual_columns, a_diff_names_what_15_cannot_see, a_partition_has_its_own_identity_only_before_18,
             two_parents_keep_one_expression, a_new_partition_has_valid_checks, what_a_dump_could_not_load_is_refused,
             a_parent_adopts_a_foreign_key_that_is_not_valid, set_not_null_on_only_a_child_makes_it_its_own,
             a_statement_obeys_a_key_that_it_has_caused, a_partition_uses_its_parents_identity_from_17,
             a_serial_partition_of_an_identity_is_dumped, a_dumped_whole_row_fills_its_parent_by_name]
    with Cluster(1) as c, Postgres(major=18) as pg:
        return run_cases([(case.__name__, functools.partial(case, c, pg)) for case in cases])


if __name__ == "__main__":
    sys.exit(main())

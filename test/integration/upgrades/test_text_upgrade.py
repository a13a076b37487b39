#!/usr/bin/python3
"""Indexes, generated columns and partitions that were made with the text rules of release 0.4 stay correct after the upgrade.

The cluster starts from stored data at cluster version 4, where statements still get the results of release 0.4.
"""
import sys

from server import await_that, expect, run_cases
from upgrades.test_compat import Stored
from wire import Wire, fields

CJK = r"regexp_replace(name, '[\x4e00-\x9fff]', '', 'g')"
MANY_KEYS = "K" * 40  # each k may also be the Kelvin sign
SCHEMA = f"""
CREATE TABLE member (id int PRIMARY KEY, name text, visits int DEFAULT 0);
CREATE UNIQUE INDEX member_lower ON member (lower(name));
CREATE INDEX member_upper ON member (upper(name) COLLATE "de-x-icu" DESC, id);
CREATE INDEX member_latin ON member (({CJK}));
CREATE INDEX member_some ON member (visits) WHERE name ILIKE 'ș%';
INSERT INTO member VALUES (1, 'Ștefan'), (2, 'ștefan'), (3, 'TRƯƠNG'), (4, 'a中b'), (5, '\u212aelvin'), (6, '{MANY_KEYS}'), (7, NULL);
INSERT INTO member SELECT g, 'name ' || g FROM generate_series(100, 1100) g;
CREATE TABLE tagged (id int PRIMARY KEY, name text, tag text GENERATED ALWAYS AS (lower(name)) STORED UNIQUE);
INSERT INTO tagged VALUES (1, 'Ștefan');
CREATE TABLE parted (region int, name text) PARTITION BY LIST (region);
CREATE TABLE parted_1 PARTITION OF parted FOR VALUES IN (1) PARTITION BY LIST (lower(name));
CREATE TABLE parted_named PARTITION OF parted_1 FOR VALUES IN ('ștefan');
CREATE TABLE parted_rest PARTITION OF parted_1 DEFAULT;
CREATE INDEX ON parted (lower(name));
INSERT INTO parted VALUES (1, 'Ștefan'), (1, 'ștefan')"""

# Up to release 0.10, these conditions were false for the first row, and citext sorted by its bytes.
COMPARISONS = """
CREATE EXTENSION citext;
CREATE TABLE parcel (id int PRIMARY KEY, seen varchar(10), origin char(5), price numeric, fed real, who citext COLLATE "de-x-icu");
CREATE UNIQUE INDEX parcel_home ON parcel (origin) WHERE seen IN (origin, origin);
CREATE INDEX parcel_changed ON parcel ((price IS DISTINCT FROM fed));
CREATE INDEX parcel_early ON parcel (id) WHERE who < 'b';
CREATE INDEX parcel_who ON parcel (who);
CREATE INDEX parcel_listed ON parcel (price) WHERE seen IN ('a', 'b');
INSERT INTO parcel VALUES (1, 'OSL  ', 'OSL', 20000001, 20000000, 'Ärger'), (2, 'OSL', 'OSL', 1, 1, 'Zoe')"""


def same(have, want):
    expect(have == want, f"{have}\nnot {want}")


def state_of(w, sql):
    return next((fields(body)["C"] for kind, body in w.query(sql) if kind == b"E"), None)


def ids(w, condition, index=None):
    sql = f"SELECT id FROM member WHERE {condition}"
    plan = str(w.rows(f"EXPLAIN {sql}"))
    expect(index is None or index in plan, f"{index} is not used: {plan}")
    return sorted(int(id) for id, in w.rows(sql))


def before_the_finish(w):
    w.rows(SCHEMA)
    w.rows(COMPARISONS)
    for sql in ("SELECT hashint4(1)", "SELECT 'a'::cstring", "CREATE TABLE later (s text COLLATE unicode)"):
        same(state_of(w, sql), "0A000")
    for sql in ("CREATE TABLE later (c refcursor)", "CREATE TABLE later (c _refcursor)", "CREATE TABLE later AS SELECT 'a'::refcursor",
                "SELECT id FROM member WHERE name::refcursor::text = 'a'"):
        same(state_of(w, sql), "0A000")  # Release 0.4 does not know the type.
    for sql in ("CREATE INDEX ON member (visits) WITH (sharding = 'hash')", "ALTER TABLE member SET (replicas = 3)",
                "ALTER DATABASE words SET sherd.replicas = 3"):
        same(state_of(w, sql), "0A000")  # It would write other keys, and would not keep to the rule.
    for sql in ("CREATE TABLE later (u uuid DEFAULT uuidv7())", "CREATE VIEW later AS SELECT name IS JSON FROM member",
                "CREATE TABLE later (s text CHECK (s IS JSON))", "CREATE INDEX ON member (to_bin(id))", "SELECT any_value(id) FROM member",
                "SELECT * FROM JSON_TABLE('1', '$' COLUMNS (a int))", "SELECT '$.date()'::jsonpath"):
        same(state_of(w, sql), "0A000")  # It does not know what PostgreSQL 16 and 17 added.
    same(w.rows(r"SELECT upper('București'), regexp_replace('a中b', '[\x4e00-\x9fff]', '', 'g')"), [("BUCUREșTI", "中")])
    same(ids(w, "lower(name) = lower('Ștefan')", "member_lower"), [1])
    w.rows("PREPARE folded (text) AS SELECT lower($1)")
    same(w.rows("EXECUTE folded('Ș')"), [("Ș",)])


def queries_find_all_rows(w):
    same(w.rows("EXECUTE folded('Ș')"), [("ș",)])
    same(ids(w, "lower(name) = lower('Ștefan')", "member_lower"), [1, 2])
    same(ids(w, "lower(name) = 'Ștefan'", "member_lower"), [])
    same(ids(w, "lower(name) IN ('trương', 'kelvin', NULL)", "member_lower"), [3, 5])
    same(ids(w, "lower(name) = ANY ('{trương, name 100}')", "member_lower"), [3, 100])
    same(ids(w, f"'{MANY_KEYS.lower()}' = lower(name)", "member_lower"), [6])
    same(ids(w, "upper(name) = 'ȘTEFAN' AND id > 1 - 1 + visits", "member_upper"), [1, 2])
    same(ids(w, f"{CJK} = 'ab'"), [4])
    same(ids(w, f"sherd_legacy_text({CJK}) = '中'", "member_latin"), [4])
    same(ids(w, "name ILIKE 'ș%' AND visits = 0"), [1, 2])
    same(w.rows("SELECT count(*) FROM parted WHERE lower(name) = 'ștefan'"), [("2",)])


def writes_keep_the_old_rules(w):
    same(state_of(w, "INSERT INTO member VALUES (8, 'Ștefan')"), "23505")
    same(w.rows("INSERT INTO member VALUES (8, 'TRƯƠNG') ON CONFLICT (lower(name)) DO UPDATE SET visits = 1 RETURNING id"), [("3",)])
    w.rows("DELETE FROM member WHERE id IN (1, 4); INSERT INTO member VALUES (9, 'Ștefan'), (10, 'a中b')")  # no stale entry is in the way
    same(ids(w, "lower(name) = 'ștefan'", "member_lower"), [2, 9])
    same(state_of(w, "INSERT INTO tagged VALUES (2, 'Ștefan')"), "23505")
    same(w.rows("INSERT INTO parted VALUES (1, 'Ștefan') RETURNING tableoid::regclass"), [("parted_rest",)])
    w.rows("UPDATE parted_rest SET name = name; UPDATE parted SET name = name")
    same(state_of(w, "INSERT INTO parted_named VALUES (1, 'Ștefan')"), "23514")
    w.rows("ALTER TABLE parted_1 DETACH PARTITION parted_rest; ALTER TABLE parted_1 ATTACH PARTITION parted_rest DEFAULT")
    shown = w.rows("SELECT pg_get_partition_constraintdef('parted_named'::regclass)")[0][0]
    expect("(lower(name) = 'ștefan'::text)" in shown, shown)
    w.rows("CREATE VIEW by_tag AS SELECT id FROM tagged WHERE tag = sherd_legacy_text(lower('Ștefan'))")
    same(w.rows("SELECT * FROM by_tag"), [("1",)])
    same(w.rows(w.rows("SELECT pg_get_viewdef('by_tag')")[0][0]), [("1",)])
    w.rows("CREATE TABLE parted_2 PARTITION OF parted FOR VALUES IN (2); INSERT INTO parted VALUES (2, 'Ștefan')")
    same(w.rows("SELECT count(*) FROM parted WHERE lower(name) = 'ștefan'"), [("4",)])
    same(w.rows("SELECT * FROM sherd_check()"), [])


def new_objects_get_the_new_rules(w):
    same(state_of(w, "CREATE UNIQUE INDEX ON member (lower(name))"), "23505")
    w.rows("CREATE INDEX member_again ON member (visits) WHERE name ILIKE 'ș%'")
    same(ids(w, "name ILIKE 'ș%' AND visits = 0", "member_again"), [2, 9])
    w.rows("CREATE TABLE copied (LIKE tagged INCLUDING ALL)")
    same(w.rows("INSERT INTO copied VALUES (1, 'Ștefan') RETURNING tag"), [("ștefan",)])


def a_restore_keeps_the_rules(c, w):
    w.rows(f"BACKUP DATABASE words TO 'file://{c.dir}/words'")
    w.rows(f"RESTORE DATABASE words AS again FROM 'file://{c.dir}/words'")
    again = Wire(c.sql_port(2), database="again", timeout=120)
    same(ids(again, "lower(name) = 'ștefan'", "member_lower"), [2, 9])
    same(state_of(again, "INSERT INTO member VALUES (11, 'Ștefan')"), "23505")


def reindex_brings_the_new_rules(w):
    same(state_of(w, "REINDEX TABLE member"), "23505")
    same(ids(w, "lower(name) = 'ștefan'", "member_lower"), [2, 9])
    w.rows("DELETE FROM member WHERE id = 2")
    w.rows("REINDEX INDEX CONCURRENTLY member_lower")
    same(state_of(w, "INSERT INTO member VALUES (2, 'ștefan')"), "23505")
    same(w.rows("SELECT * FROM sherd_check('member')"), [])
    w.rows("REINDEX TABLE member")
    same(state_of(w, "INSERT INTO member VALUES (2, 'ștefan')"), "23505")
    same(ids(w, f"{CJK} = 'ab'", "member_latin"), [10])
    same(ids(w, "lower(name) > 'ș' AND lower(name) < 'ț'", "member_lower"), [9])
    same(w.rows("SELECT * FROM sherd_check()"), [])


def indexes_keep_their_comparisons_until_reindex(w):
    def check(is_rebuilt):
        for index, clause in (("home", "WHERE seen IN (origin, origin) AND origin = 'OSL' AND price > 1"),
                              (None, "WHERE (price IS DISTINCT FROM fed) = true"),
                              ("who", "ORDER BY who LIMIT 1"), (None, "WHERE who < 'b'")):
            sql = f"SELECT id FROM parcel {clause}"
            same(w.rows(sql), [("1",)])
            expect(not is_rebuilt or index is None or f"parcel_{index}" in str(w.rows(f"EXPLAIN {sql}")), sql)
        same(w.rows("SELECT * FROM sherd_check('parcel')"), [])

    def warnings():
        return [b'"parcel_home" compares by' in body for kind, body in w.query("DELETE FROM parcel WHERE id IS NULL") if kind == b"N"]

    same(warnings(), [True])
    check(False)
    expect("parcel_listed" in str(w.rows("EXPLAIN SELECT id FROM parcel WHERE seen IN ('a', 'b') AND price = 1")), "an index is lost")
    same(w.rows("INSERT INTO parcel VALUES (3, 'OSL', 'OSL') ON CONFLICT (origin) WHERE seen IN (origin, origin) DO NOTHING "
                "RETURNING id"), [])
    w.rows("UPDATE parcel SET id = -id; UPDATE parcel SET id = -id")
    check(False)
    same(state_of(w, "REINDEX TABLE parcel"), "23505")
    w.rows("UPDATE parcel SET seen = 'BER' WHERE id = 2")
    w.rows("REINDEX TABLE parcel")
    check(True)
    same(warnings(), [])


# Up to release 0.10, these conditions were false for the row below.
PATTERNS = r"c !~ '\w'", "casefold(c) = c"
UNCHANGED = r"c ~ '^a+' AND u ~ '[\x20-\x7e]' AND u !~ '[\u0300-\u036f]' AND u ~ ANY (ARRAY['a', 'b'])"


def create_pattern_indexes(w):
    w.rows('CREATE TABLE matched (id int PRIMARY KEY, u text, c text COLLATE "C", j jsonb)')
    w.rows(f"""INSERT INTO matched VALUES (1, '中É', '中É', '"中"'); CREATE INDEX plain_pattern ON matched (u) WHERE {UNCHANGED}""")
    for i, condition in enumerate(PATTERNS):
        w.rows(f"CREATE UNIQUE INDEX pattern_{i} ON matched (u) WHERE {condition}")
        same(w.rows(f"SELECT id FROM matched WHERE {condition}"), [("1",)])


def indexes_keep_their_patterns_until_reindex(w):
    copy = "INSERT INTO matched SELECT 2, u, c, j FROM matched"
    w.rows("SET enable_seqscan = off")
    expect("plain_pattern" in str(w.rows(f"EXPLAIN SELECT id FROM matched WHERE u = 'a' AND {UNCHANGED}")), "an index is lost")
    same({(kind, b"compares by" in body) for kind, body in w.query(copy) if kind in b"NE"}, {(b"N", True)})
    w.rows("DELETE FROM matched WHERE id = 2")
    for i, condition in enumerate(PATTERNS):
        sql = f"SELECT id FROM matched WHERE u = '中É' AND {condition}"
        same(w.rows(sql), [("1",)])
        w.rows(f"REINDEX INDEX pattern_{i}")
        expect(f"pattern_{i}" in str(w.rows(f"EXPLAIN {sql}")), sql)
        same(w.rows(sql), [("1",)])
        same(w.rows("SELECT * FROM sherd_check('matched')"), [])
    same(state_of(w, copy), "23505")
    same(state_of(w, "SELECT 'a' ~ '(?i:a)'"), "2201B")


def functions_of_old_indexes_are_reported():
    with Stored("consumers-0.9.1", "one-node.tar.xz", 1) as c:
        c.connect_retry().close()
        w = Wire(c.port, timeout=120)
        w.rows("""CREATE FUNCTION differs(n numeric, r real) RETURNS int IMMUTABLE LANGUAGE plpgsql
            AS 'BEGIN RETURN (n IS DISTINCT FROM r)::int; EXCEPTION WHEN division_by_zero THEN RAISE; END';
            CREATE TABLE called (n numeric, r real); CREATE UNIQUE INDEX ON called (differs(n, r));
            CREATE TABLE routed (n numeric, r real) PARTITION BY LIST (differs(n, r));
            CREATE TABLE alike PARTITION OF routed FOR VALUES IN (0);
            CREATE COLLATION blind (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
            CREATE TABLE mailbox (mail text COLLATE blind); CREATE TABLE boxes (b mailbox PRIMARY KEY);
            CREATE UNIQUE INDEX ON boxes (((b).mail = 'ann'));
            INSERT INTO boxes VALUES ('(Ann)'), ('(ann)');
            CREATE TABLE letters (b mailbox REFERENCES boxes ON DELETE CASCADE); INSERT INTO letters TABLE boxes;
            CREATE TABLE stamps (b mailbox REFERENCES boxes); INSERT INTO stamps VALUES ('(ann)')""")

        def warnings():
            return [any(kind == b"N" and b"a function in a key" in body for kind, body in list(w.query(sql)))
                    for sql in ("INSERT INTO called SELECT 1, 1 WHERE false", "SELECT * FROM called WHERE differs(n, r) = 1")]

        create_pattern_indexes(w)
        c.cli("upgrade", "finish", "-p", str(c.port + 1))
        same(warnings(), [True, True])
        w.rows("REINDEX TABLE called")
        same(warnings(), [False, False])
        for sql in "INSERT INTO routed VALUES (0.1, 0.1)", "INSERT INTO alike VALUES (0.1, 0.1)", "INSERT INTO boxes VALUES ('()')":
            said = [(kind, b"earlier release" in body) for kind, body in list(w.query(sql)) if kind in b"NE"]
            same(set(said), {(b"N", True)})
        w.rows("ALTER TABLE boxes ADD n float8 DEFAULT random()")
        same(len(w.rows("SELECT * FROM boxes WHERE b = '(ANN)'::mailbox")), 2)
        same(w.rows("SELECT * FROM sherd_check('boxes')"), [])
        w.rows("DELETE FROM boxes WHERE (b).mail COLLATE \"C\" = 'Ann'")
        same(w.rows("TABLE letters"), [("(ann)",)])
        indexes_keep_their_patterns_until_reindex(w)


def main():
    with Stored("e0bc008") as c:
        Wire(c.port, timeout=120).rows("CREATE DATABASE words")
        w = Wire(c.port, database="words", timeout=120)

        def finish():
            c.cli("upgrade", "finish", "-p", str(c.port + 1))
            for n in (1, 2):
                at = Wire(c.sql_port(n))
                await_that(lambda at=at: at.rows("SELECT lower('Ș')") == [("ș",)], f"node {n} has the new rules")
            w.rows("SET enable_seqscan = off")

        return run_cases([("before the finish", lambda: before_the_finish(w)), ("the finish", finish),
                          ("queries find all rows", lambda: queries_find_all_rows(w)),
                          ("writes keep the old rules", lambda: writes_keep_the_old_rules(w)),
                          ("new objects get the new rules", lambda: new_objects_get_the_new_rules(w)),
                          ("indexes keep their comparisons", lambda: indexes_keep_their_comparisons_until_reindex(w)),
                          ("functions of old indexes", functions_of_old_indexes_are_reported),
                          ("a restore keeps the rules", lambda: a_restore_keeps_the_rules(c, w)),
                          ("REINDEX brings the new rules", lambda: reindex_brings_the_new_rules(w))])


if __name__ == "__main__":
    sys.exit(main())

"""The places of an expression. Each is a definition and the statements that reach it. <x> is the expression over x.

A statement runs in a transaction that is rolled back, unless it begins with "!" or cannot run in one. Every place has a table t."""
from routines import test_revoked_calls
from routines.test_revoked_calls import PARENT, TABLE, WRITES

WRITES_AND_UPSERT = [*WRITES, "INSERT INTO t (id, a) VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET a = 2",
                     "!UPDATE t SET a = 1 WHERE id = 1"]
MERGE = "MERGE INTO t USING (VALUES (1), (2)) s (n) ON"
SECURED = TABLE + "ALTER TABLE t ENABLE ROW LEVEL SECURITY;"
VIEW_STATEMENTS = ["!TABLE w", "SELECT id FROM w", "INSERT INTO w (id, a) VALUES (2, 2)", "UPDATE w SET a = 2", "DELETE FROM w",
                   "COPY (TABLE w) TO STDOUT"]
CHILD = TABLE + "INSERT INTO t VALUES (2, 2); CREATE TABLE c (y int REFERENCES t ON DELETE SET NULL ON UPDATE CASCADE);"
CHILD += "INSERT INTO c VALUES (2);"
ACTIONS = ["DELETE FROM t WHERE id = 2", "UPDATE t SET id = 4 WHERE id = 2", "TRUNCATE t CASCADE"]
OBJECTS = "FUNCTION f", "OPERATOR === (int, int)", "COLLATION c", "TEXT SEARCH CONFIGURATION c"
LINKS = "COMMUTATOR", "NEGATOR"
TIES = "SELECT count(*) FROM pg_depend WHERE deptype = 'x'"


def trigger(kind, value="NEW"):
    return f"""CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $f$DECLARE x int := 1; BEGIN x := <x>; RETURN {value}; END$f$;
               CREATE {kind} EXECUTE FUNCTION f();"""


def block(body):
    return f"DO $b$DECLARE x int := 1; r record; BEGIN {body}; END$b$"


PLACES = {name: (definition if "TABLE t " in definition else TABLE + definition, statements)
          for name, (definition, statements) in test_revoked_calls.PLACES.items()
          if name not in ("syntax", "key_body", "key_by_trigger", "unread")}  # Those have their own calls.
PLACES |= {
    "clauses": (TABLE, [
        "!SELECT <a> FROM t WHERE id = 1", "!SELECT a FROM t WHERE id = <1>", "SELECT DISTINCT <a> FROM t",
        "SELECT DISTINCT ON (<a>) id FROM t", "SELECT count(*) FROM t GROUP BY <a>", "SELECT a FROM t GROUP BY ROLLUP (a) HAVING <a> > 0",
        "SELECT sum(<a>) FROM t", "SELECT count(*) FILTER (WHERE <a> > 0) FROM t", "SELECT array_agg(a ORDER BY <a>) FROM t",
        "SELECT percentile_disc(<1>) WITHIN GROUP (ORDER BY a) FROM t", "TABLE t OFFSET <0>", "SELECT id FROM t WHERE <a> > 0 FOR UPDATE",
        "SELECT id FROM t TABLESAMPLE BERNOULLI (100 * <1>)", "SELECT CASE WHEN a > 0 THEN 1 ELSE <a> END FROM t",
        "SELECT id FROM t WHERE a IN (<1>, 5)", "SELECT (ARRAY[7])[<a>] FROM t", "SELECT generate_series(1, <a>) FROM t"]),
    "windows": (TABLE, [f"SELECT {call} FROM t" for call in (
        "rank() OVER (PARTITION BY <a>)", "rank() OVER (ORDER BY <a>)", "lag(a, <1>) OVER ()", "sum(a) OVER (ROWS <1> PRECEDING)",
        "sum(a) OVER (ORDER BY a RANGE BETWEEN CURRENT ROW AND <1> FOLLOWING)", "sum(a) OVER (ORDER BY a GROUPS <1> PRECEDING)")]),
    "joins": (TABLE, [
        "SELECT t.id FROM t JOIN t u ON <t.a> = u.id", "SELECT u.id FROM t LEFT JOIN t u ON <u.a> > t.b",
        "SELECT u.id FROM t FULL JOIN t u ON <u.a> = t.b", "SELECT x FROM t, LATERAL (SELECT <a> AS x) l",
        "SELECT g FROM t, generate_series(1, <a>) g", "SELECT id FROM t WHERE EXISTS (SELECT FROM t u WHERE u.id = <t.a>)",
        "SELECT id FROM t WHERE a NOT IN (SELECT <b> FROM t)", "SELECT (SELECT <u.a> FROM t u WHERE u.id = t.id) FROM t",
        "VALUES (<1>), (2)", "SELECT a FROM t INTERSECT SELECT <a> FROM t", "WITH w AS MATERIALIZED (SELECT <a> FROM t) TABLE w",
        "WITH RECURSIVE w (n) AS (SELECT a FROM t UNION SELECT <n> FROM w) TABLE w",
        "SELECT x FROM t, JSON_TABLE('1', '$' PASSING <a> AS p COLUMNS (x int PATH '$p')) j",
        "SELECT JSON_VALUE('1', '$.a' RETURNING int DEFAULT <1> ON EMPTY)"]),
    "writes": (TABLE, [
        "INSERT INTO t VALUES (2, <2>)", "INSERT INTO t VALUES (2, <2>), (3, 3)", "INSERT INTO t SELECT 2, <a> FROM t",
        "INSERT INTO t VALUES (2, 2) RETURNING <a>", "INSERT INTO t VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET a = <excluded.a>",
        "INSERT INTO t VALUES (1, 2) ON CONFLICT (id) DO UPDATE SET a = 2 WHERE <t.a> > 0", "UPDATE t SET b = 2 WHERE <a> > 0",
        "UPDATE t SET (a, b) = (SELECT 2, <a>)", "UPDATE t SET b = 2 RETURNING <a>", "DELETE FROM t USING t u WHERE t.id = <u.a>",
        "WITH w AS (UPDATE t SET b = 1 + <a>) SELECT", f"{MERGE} id = <n> WHEN MATCHED THEN DELETE",
        f"{MERGE} id = n WHEN MATCHED AND <a> > 0 THEN DELETE", f"{MERGE} id = n WHEN MATCHED THEN UPDATE SET b = 1 + <a>",
        f"{MERGE} id = n WHEN NOT MATCHED THEN INSERT VALUES (n, <n>)", f"{MERGE} id = n WHEN MATCHED THEN DELETE RETURNING <a>",
        "!UPDATE t SET b = <a> WHERE id = 1", "!INSERT INTO t VALUES (<1>) ON CONFLICT DO NOTHING"]),
    "utilities": (TABLE, [
        "COPY (SELECT <a> FROM t) TO STDOUT", "DECLARE c CURSOR FOR SELECT <a> FROM t; FETCH c", "EXPLAIN SELECT <a> FROM t",
        "EXPLAIN ANALYZE SELECT <a> FROM t", "EXPLAIN EXECUTE prepared(<1>)", "CREATE TABLE u AS EXECUTE prepared(<1>)",
        "SELECT <a> AS x INTO u FROM t", "CREATE TABLE u AS SELECT <a> AS x FROM t WITH NO DATA",
        "CREATE MATERIALIZED VIEW u AS SELECT <a> AS x FROM t", "LOCK t", "COMMENT ON TABLE t IS 'x'", "GRANT SELECT ON t TO heir",
        "CREATE TABLE u (n int REFERENCES t)", f"{PARENT} (a); ALTER TABLE p ATTACH PARTITION t FOR VALUES FROM (<1>) TO (9)",
        "CREATE TABLE u (a int) PARTITION BY LIST (a); CREATE TABLE u1 PARTITION OF u FOR VALUES IN (<1>)"]),
    "plpgsql": (TABLE, [block(body) for body in (
        "DECLARE y int := <x>; BEGIN END", "IF <x> > 0 THEN NULL; END IF", "CASE <x> WHEN 1 THEN NULL; END CASE", "PERFORM <x>",
        "FOR i IN 1..<x> LOOP END LOOP", "WHILE <x> > 1 LOOP END LOOP", "FOREACH x IN ARRAY ARRAY[<x>] LOOP END LOOP", "ASSERT <x> > 0",
        "FOR r IN SELECT <a> FROM t LOOP END LOOP", "SELECT <a> INTO x FROM t", "RAISE DEBUG '%', <x>", "EXECUTE 'SELECT $1' USING <x>",
        "EXECUTE $e$SELECT <a> FROM t$e$", "DECLARE c CURSOR (p int) FOR SELECT p; BEGIN OPEN c(<x>); END",
        "BEGIN UPDATE t SET b = 1 + <a>; EXCEPTION WHEN insufficient_privilege THEN NULL; END")]),
    "stored_plpgsql": (TABLE + """
        CREATE FUNCTION f(a int) RETURNS int LANGUAGE plpgsql AS $f$BEGIN RETURN <a>; END$f$;
        CREATE FUNCTION g() RETURNS SETOF int LANGUAGE plpgsql AS $f$BEGIN RETURN QUERY SELECT <a> FROM t; END$f$;
        CREATE FUNCTION h() RETURNS SETOF int STABLE LANGUAGE sql AS $f$SELECT <a> FROM t$f$;
        CREATE FUNCTION d(a int, b int DEFAULT <1>) RETURNS int SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN RETURN a * b; END';
        CREATE FUNCTION k() RETURNS refcursor SECURITY DEFINER LANGUAGE plpgsql AS
            $f$DECLARE c refcursor := 'c'; BEGIN OPEN c FOR SELECT <a> FROM t; RETURN c; END$f$;
        CREATE PROCEDURE p(n int DEFAULT <1>) SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN UPDATE t SET b = n + 1; END';
        CREATE PROCEDURE q() LANGUAGE plpgsql AS $f$BEGIN COMMIT; PERFORM <a> FROM t; END$f$""",
                       ["SELECT f(a) FROM t", "SELECT g()", "SELECT * FROM h()", "SELECT d(1)", "SELECT d(<a>, 1) FROM t",
                        "SELECT k(); FETCH c", "CALL p()", "CALL p(<1>)", "!CALL q()"]),
    "view_condition": (TABLE + "CREATE VIEW w AS SELECT * FROM t WHERE <a> > 0 WITH CHECK OPTION", VIEW_STATEMENTS),
    "invoker_view": (TABLE + "CREATE VIEW w WITH (security_invoker) AS SELECT * FROM t WHERE <a> > 0 WITH CHECK OPTION", VIEW_STATEMENTS),
    "barrier_view": (TABLE + "CREATE VIEW w WITH (security_barrier) AS SELECT * FROM t WHERE <a> > 0", VIEW_STATEMENTS),
    "nested_view": (TABLE + "CREATE VIEW i WITH (security_invoker) AS SELECT * FROM t WHERE <a> > 0; CREATE VIEW w AS TABLE i",
                    VIEW_STATEMENTS),
    "view_default": (TABLE + "CREATE VIEW w AS TABLE t; ALTER VIEW w ALTER b SET DEFAULT <1>",
                     ["INSERT INTO w (id) VALUES (2)", "UPDATE w SET b = DEFAULT"]),
    "materialized_view": (TABLE + "CREATE MATERIALIZED VIEW m AS SELECT id, <a> AS x FROM t; CREATE UNIQUE INDEX ON m (id)",
                          ["REFRESH MATERIALIZED VIEW m; TABLE m", "REFRESH MATERIALIZED VIEW CONCURRENTLY m",
                           "REFRESH MATERIALIZED VIEW m WITH NO DATA"]),
    "materialized_index": (TABLE + "CREATE MATERIALIZED VIEW m AS TABLE t; CREATE INDEX ON m ((<a>))",
                           ["REFRESH MATERIALIZED VIEW m", "REINDEX TABLE m"]),
    "write_policy": (SECURED + "CREATE POLICY p ON t USING (true) WITH CHECK (<a> > 0)", WRITES_AND_UPSERT),
    "forced_policy": (SECURED + "CREATE POLICY p ON t USING (<a> > 0); ALTER TABLE t FORCE ROW LEVEL SECURITY; CREATE VIEW w AS TABLE t",
                      [*WRITES_AND_UPSERT, "TABLE w", "COPY t TO STDOUT"]),
    "domain_default": ("CREATE DOMAIN d int DEFAULT <1>;" + TABLE.replace("b int", "b d"), [*WRITES[1:3], "ALTER TABLE t ADD c d"]),
    "unique_index": (TABLE + "CREATE UNIQUE INDEX i ON t ((<a>))",
                     [*WRITES_AND_UPSERT, "INSERT INTO t VALUES (2, 1) ON CONFLICT DO NOTHING", "CLUSTER t USING i", "REINDEX INDEX i"]),
    "exclusion": (TABLE + "ALTER TABLE t ADD EXCLUDE ((<a>) WITH =) WHERE (<b> > 0)", WRITES),
    "partition_check": (TABLE + PARENT + " (id); ALTER TABLE t ADD CHECK (<a> > 0); ALTER TABLE p ATTACH PARTITION t DEFAULT",
                        ["INSERT INTO p VALUES (2, 2)", "UPDATE p SET a = 2", "COPY p (id, a) FROM STDIN",
                         "CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (5) TO (9)", "ALTER TABLE p ADD c int DEFAULT <1>"]),
    "before_trigger": (TABLE + trigger("TRIGGER g BEFORE INSERT OR UPDATE ON t FOR EACH ROW WHEN (<NEW.a> > 0)"), WRITES_AND_UPSERT),
    "statement_trigger": (TABLE + trigger("TRIGGER g AFTER INSERT OR DELETE OR TRUNCATE ON t", "NULL"), WRITES),
    "deferred_trigger": (TABLE + trigger("CONSTRAINT TRIGGER g AFTER UPDATE ON t INITIALLY DEFERRED FOR EACH ROW"),
                         ["UPDATE t SET a = 2; SET CONSTRAINTS ALL IMMEDIATE", "!UPDATE t SET a = 1"]),
    "instead_trigger": (TABLE + "CREATE VIEW w AS TABLE t;" + trigger("TRIGGER g INSTEAD OF INSERT OR UPDATE ON w FOR EACH ROW"),
                        VIEW_STATEMENTS[2:4]),
    "action_before_trigger": (CHILD + trigger("TRIGGER g BEFORE UPDATE ON c FOR EACH ROW"), ACTIONS),
    "action_after_trigger": (CHILD + trigger("TRIGGER g AFTER UPDATE ON c FOR EACH ROW"), ACTIONS),
    "action_condition": (CHILD + "CREATE TRIGGER g BEFORE UPDATE ON c FOR EACH ROW WHEN (<OLD.y> > 0) "
                         "EXECUTE FUNCTION suppress_redundant_updates_trigger()", ACTIONS),
    "action_generated": (CHILD + "ALTER TABLE c ADD g int GENERATED ALWAYS AS (<y>) STORED", ACTIONS),
    "action_index": (CHILD + "CREATE INDEX ON c ((<y>))", ACTIONS),
    "other_objects": (TABLE + """
        CREATE FUNCTION f(a int, b int) RETURNS bool IMMUTABLE RETURN <a> > 0; CREATE COLLATION c FROM "C";
        CREATE OPERATOR === (FUNCTION = f, LEFTARG = int, RIGHTARG = int); CREATE TEXT SEARCH CONFIGURATION c (COPY = simple);
        CREATE POLICY p ON t USING (a === length(to_tsvector('c', 'a' COLLATE c)))""",
                      [*(f"DROP {x} CASCADE" for x in OBJECTS),
                       *(f"CREATE OPERATOR =!= (FUNCTION = int4ne, LEFTARG = int, RIGHTARG = int, {x} = ===)" for x in LINKS),
                       "CREATE COLLATION u FROM plain.bytes", "CREATE TEXT SEARCH CONFIGURATION u (COPY = plain.words)",
                       "ALTER TEXT SEARCH CONFIGURATION c ALTER MAPPING FOR word WITH plain.word"]),
    "extension": (TABLE + "CREATE INDEX i ON t (a); CREATE MATERIALIZED VIEW m AS TABLE t;" + trigger("TRIGGER g AFTER UPDATE ON t") +
                  "ALTER INDEX i DEPENDS ON EXTENSION citext; ALTER FUNCTION f DEPENDS ON EXTENSION citext",
                  [f"ALTER {thing} {no}DEPENDS ON EXTENSION citext; {TIES}" for no in ("", "NO ")
                   for thing in ("INDEX i", "MATERIALIZED VIEW m", "TRIGGER g ON t", "FUNCTION f")]),
}

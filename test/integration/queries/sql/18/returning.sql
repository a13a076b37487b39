-- OLD and NEW in RETURNING.
CREATE TABLE t (id int PRIMARY KEY, gone int, a int NOT NULL, b text COLLATE "C", g int GENERATED ALWAYS AS (a * 2) STORED)
ALTER TABLE t DROP gone
INSERT INTO t VALUES (1, 10, 'x'), (2, 20, NULL), (3, 30, 'z') RETURNING old.*, new.*, old, new, old IS NULL, old.a IS NULL, *
INSERT INTO t VALUES (1, 11), (4, 40) ON CONFLICT (id) DO UPDATE SET a = excluded.a RETURNING old.*, new.*, old, old.tableoid::regclass, new.xmax = 0
INSERT INTO t VALUES (1, 11), (5, 50) ON CONFLICT DO NOTHING RETURNING old.id, new.id
-- Without OLD, the shards make these changes by themselves.
UPDATE t SET a = a + 1 WHERE id = 1 RETURNING old.a, new.a, a, old.g, new.g
UPDATE t SET a = a + 1 WHERE id = 1 RETURNING new.a, new.*
UPDATE t SET a = a + 1 RETURNING new.a - old.a, old, new, t, old = new, to_json(old)::text, (old).a, old.to_json::text
UPDATE t SET id = id + 10 WHERE id = 2 RETURNING old.id, new.id, new.ctid IS NULL
UPDATE t SET b = 'q' WHERE id = 3 RETURNING 1 / (old.a - new.a)
UPDATE t SET a = v.n FROM (VALUES (1, 7), (3, 9)) v (id, n) WHERE v.id = t.id RETURNING old.a, v.n, new.a, *, new.xmin = t.xmin
UPDATE t SET a = a + 1 RETURNING (SELECT old.a + new.a), (SELECT count(*) FROM t u WHERE u.a < old.a), (SELECT old), (SELECT old.a FROM (SELECT 0 AS a) old)
UPDATE t SET a = a + 1 RETURNING (SELECT x FROM (SELECT old.*) x)::text, EXISTS (SELECT FROM generate_series(old.a, new.a))
DELETE FROM t WHERE id = 5 RETURNING old.*, new.*, old, new, new.tableoid, new.id IS NULL
DELETE FROM t WHERE id = 4 RETURNING old.a
WITH u AS (UPDATE t SET a = -a RETURNING old.a AS was, new.a, old AS whole) SELECT *, (whole).g FROM u
MERGE INTO t USING (VALUES (1, 0), (3, 5), (6, 60)) s (id, n) ON s.id = t.id WHEN MATCHED AND n = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET a = n WHEN NOT MATCHED THEN INSERT VALUES (s.id, n) WHEN NOT MATCHED BY SOURCE THEN UPDATE SET b = 'left' RETURNING merge_action(), old.*, new.*, old, new, *
MERGE INTO t USING (VALUES (3), (7)) s (id) ON s.id = t.id WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (s.id, 1) RETURNING WITH (NEW AS n) (SELECT n.a), (SELECT old IS NULL), s.id, t.xmin IS NULL
CREATE TABLE heap AS SELECT n, n::text AS s FROM generate_series(1, 3000) n
WITH u AS (UPDATE heap SET n = n + 1, s = s || '!' RETURNING old.n AS o, new.n, old.s AS os, new.s) SELECT count(*), sum(n - o), bool_and(s = os || '!'), sum(o) FROM u
-- Aliases.
UPDATE t SET a = a + 1 RETURNING WITH (OLD AS o, NEW AS n) o.a, n.a, o, n.*
UPDATE t SET a = a + 1 RETURNING /* c */ WITH ( NEW AS old, /* d */ OLD AS "new" ) old.a, new.a
UPDATE t SET a = a + 1 RETURNING WITH (OLD AS json) json.a, new.a
UPDATE t SET a = a + 1 RETURNING WITH (OLD AS new) new.a, *
UPDATE t SET a = 1 RETURNING WITH (OLD AS t) a
UPDATE t SET a = 1 RETURNING WITH (OLD AS o, NEW AS o) a
UPDATE t SET a = 1 RETURNING WITH (OLD AS o, OLD AS p) a
UPDATE t SET a = 1 RETURNING WITH (OLD AS select) a
UPDATE t SET a = 1 RETURNING WITH (OLD o) a
UPDATE t SET a = 1 RETURNING WITH (other AS o) a
UPDATE t SET a = 1 RETURNING WITH () a
UPDATE t SET a = 1 RETURNING WITH (OLD AS o)
UPDATE t SET a = 1 RETURNING old.nothing
CREATE TABLE labelled AS SELECT 1 AS returning WITH NO DATA
CREATE TABLE dotted AS SELECT labelled.returning FROM labelled ORDER BY labelled.returning WITH NO DATA
-- A table, an alias, a column or a parameter of these names keeps its meaning.
CREATE TABLE old (a int, new int)
INSERT INTO old VALUES (1, 2) RETURNING old.a, new, new.new, old
UPDATE old SET a = 5 RETURNING old.a, old.*, new
UPDATE old SET a = 6 RETURNING WITH (OLD AS o) o.a, old.a
UPDATE t new SET a = 3 FROM old WHERE id = 6 RETURNING old.a, new.a
CREATE FUNCTION by_parameter(old int) RETURNS int LANGUAGE sql AS 'UPDATE t SET a = 4 WHERE id = 6 RETURNING new.a + $1'
SELECT by_parameter(100)
-- Partitions and inheritance.
CREATE TABLE p (k int, v text, g int GENERATED ALWAYS AS (k + 100) STORED) PARTITION BY RANGE (k)
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10)
CREATE TABLE p2 (g int GENERATED ALWAYS AS (k + 100) STORED, v text, k int)
ALTER TABLE p ATTACH PARTITION p2 FOR VALUES FROM (10) TO (20)
CREATE UNIQUE INDEX ON p (k)
INSERT INTO p VALUES (1, 'a'), (2, 'b'), (11, 'c') RETURNING old.tableoid::regclass, new.tableoid::regclass, old.*, new.*
UPDATE p SET k = (k + 12) % 20 RETURNING old.tableoid::regclass, new.tableoid::regclass, old.*, new.*, old, new
INSERT INTO p VALUES (13, 'd'), (15, 'e') ON CONFLICT (k) DO UPDATE SET v = p.v || excluded.v RETURNING old.tableoid::regclass, old.*, new.*
MERGE INTO p USING (VALUES (13), (4)) s (k) ON s.k = p.k WHEN MATCHED THEN UPDATE SET k = 5 WHEN NOT MATCHED THEN INSERT VALUES (s.k) RETURNING old.tableoid::regclass, new.tableoid::regclass, old, new
DELETE FROM p RETURNING old.tableoid::regclass, new.tableoid::regclass, old, new
CREATE TABLE parent (a int); CREATE TABLE child (b int) INHERITS (parent); INSERT INTO parent VALUES (1); INSERT INTO child VALUES (2, 3)
UPDATE parent SET a = a + 10 RETURNING old.tableoid::regclass, old.*, new.*, old
-- Views.
CREATE VIEW v AS SELECT id AS key, a, a + 1 AS next, 'constant' AS c, coalesce(b, '-') AS b, (SELECT count(*) FROM heap WHERE n < t.a) AS below FROM t WHERE id > 0
CREATE VIEW vv AS SELECT key, a, next * 2 AS twice, c FROM v
INSERT INTO v VALUES (20, 5) RETURNING old.*, new.*, old, new
UPDATE v SET a = a + 3 RETURNING old.*, new.*, old, new, (SELECT old.next)
INSERT INTO vv VALUES (20, 6), (21, 7) ON CONFLICT (key) DO UPDATE SET a = excluded.a RETURNING old.*, new.*
MERGE INTO vv USING (VALUES (21), (22)) s (k) ON k = key WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (k, 1) RETURNING old.*, new.*
DELETE FROM v WHERE key > 19 RETURNING old.*, new.*, new
-- Triggers.
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN IF tg_op = 'DELETE' THEN old.a := -1; RETURN old; END IF; new.a := new.a + 1000; RETURN new; END$$
CREATE TRIGGER bump BEFORE INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION bump()
UPDATE t SET b = 'bumped' RETURNING old.*, new.*
INSERT INTO t VALUES (6, 1), (30, 1) ON CONFLICT (id) DO UPDATE SET b = excluded.a RETURNING old.*, new.*
DELETE FROM t WHERE id = 30 RETURNING old.*, new.*
DROP TRIGGER bump ON t
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN new.a := old.a + 1; RETURN new; END$$
CREATE TRIGGER stamp BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION stamp()
UPDATE t SET b = 'inlined' RETURNING old.*, new.*
DROP TRIGGER stamp ON t
CREATE VIEW instead AS SELECT DISTINCT id, a FROM t
CREATE TRIGGER bump INSTEAD OF INSERT OR UPDATE OR DELETE ON instead FOR EACH ROW EXECUTE FUNCTION bump()
INSERT INTO instead VALUES (1, 1) RETURNING old.*, new.*, old
UPDATE instead SET a = 0 RETURNING old.*, new.*, old, (SELECT old.a)
DELETE FROM instead RETURNING old.*, new.*, new
MERGE INTO instead USING (VALUES (6), (40)) s (k) ON k = id WHEN MATCHED THEN UPDATE SET a = 1 WHEN NOT MATCHED THEN INSERT VALUES (k, 2) RETURNING old.*, new.*
-- Privileges and row security.
CREATE ROLE returner; GRANT USAGE ON SCHEMA public TO returner; GRANT INSERT, UPDATE, DELETE ON t, v TO returner; GRANT SELECT (id) ON t TO returner; GRANT SELECT (key) ON v TO returner
SET ROLE returner
UPDATE t SET a = 1 RETURNING old.id, new.id
UPDATE t SET a = 1 RETURNING old.a
UPDATE t SET a = 1 RETURNING (SELECT old.b)
UPDATE t SET a = 1 RETURNING old
INSERT INTO t VALUES (6, 1) ON CONFLICT (id) DO UPDATE SET a = 1 RETURNING old.b
DELETE FROM t RETURNING new.a
UPDATE v SET a = 1 RETURNING old.key
UPDATE v SET a = 1 RETURNING old.next
RESET ROLE; ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY see ON t FOR SELECT USING (id = 6); CREATE POLICY change ON t FOR UPDATE USING (true); SET ROLE returner
UPDATE t SET a = 2 RETURNING old.id
UPDATE t SET a = 2 RETURNING WITH (OLD AS o) 1
RESET ROLE; DROP OWNED BY returner; DROP ROLE returner
-- Stored code.
CREATE FUNCTION in_plpgsql() RETURNS text LANGUAGE plpgsql AS $$DECLARE x int; y int; BEGIN UPDATE t SET a = a + 1 WHERE id = 6 RETURNING WITH (OLD AS o) o.a, new.a INTO x, y; RETURN x || '/' || y; END$$
SELECT in_plpgsql(), in_plpgsql()
CREATE FUNCTION plain(n int) RETURNS text BEGIN ATOMIC UPDATE t SET a = a + n WHERE id = 6 RETURNING old.a || '/' || new.a || old.b; END
CREATE FUNCTION aliased() RETURNS TABLE (x int, y int, z t) BEGIN ATOMIC INSERT INTO t VALUES (6, 1) ON CONFLICT (id) DO UPDATE SET a = 9 RETURNING WITH (OLD AS o, NEW AS n) o.a, (SELECT n.a), o; END
CREATE FUNCTION starred() RETURNS SETOF record BEGIN ATOMIC DELETE FROM t WHERE false RETURNING WITH (NEW AS n) old.*, n.a; END
SELECT plain(1), aliased()
SELECT pg_get_functiondef('plain'::regproc), pg_get_functiondef('aliased'::regproc), pg_get_functiondef('starred'::regproc)
ALTER TABLE t RENAME a TO renamed
SELECT plain(1), aliased(), pg_get_functiondef('plain'::regproc)
PREPARE change (int) AS UPDATE t SET renamed = $1 WHERE id = 6 RETURNING old.renamed, new.renamed
EXECUTE change(1)
EXECUTE change(2)

-- Functions in the other features. Those that begin with "SELECT 0;" cannot be inlined.
CREATE FUNCTION twice(x int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT x * 2'
CREATE FUNCTION thrice(x int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 0; SELECT x * 3'
CREATE TABLE t (id int PRIMARY KEY, v int, s text)
INSERT INTO t SELECT i, i % 4, 'row ' || i FROM generate_series(1, 12) i
CREATE FUNCTION v_of(k int) RETURNS int LANGUAGE sql STABLE AS 'SELECT v FROM t WHERE id = k'
CREATE FUNCTION ids(wanted int) RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT id FROM t WHERE v = wanted ORDER BY id'
CREATE FUNCTION rows_of(wanted int) RETURNS SETOF t LANGUAGE sql STABLE AS 'SELECT * FROM t WHERE v = wanted'
-- Joins, groups and windows
SELECT a.id, b.id FROM t a JOIN t b ON thrice(a.id) = twice(b.id)
SELECT a.id, b.id FROM t a FULL JOIN t b ON thrice(a.id) = b.id
SELECT a.id, b.id FROM t a LEFT JOIN t b ON b.id = v_of(a.id) AND thrice(b.v) > 3
SELECT a.id, r.id FROM t a LEFT JOIN rows_of(2) r ON r.id = a.id
SELECT a.id, r FROM t a LEFT JOIN LATERAL rows_of(a.id) r ON true
SELECT a.id, x.c FROM t a LEFT JOIN (SELECT id, twice(1) AS c FROM t WHERE v = 1) x USING (id)
SELECT id FROM t WHERE id IN (SELECT ids(1)) OR id = ANY (ARRAY(SELECT ids(v_of(2))))
SELECT id FROM t a WHERE EXISTS (SELECT FROM rows_of(a.v) r WHERE r.id > a.id)
SELECT id FROM t WHERE id NOT IN (SELECT thrice(v) FROM t)
SELECT thrice(v), twice(v), count(*) FROM t GROUP BY thrice(v), twice(v) HAVING thrice(v) > 0
SELECT twice(v) + 1, sum(thrice(id)) FILTER (WHERE v_of(id) > 1) FROM t GROUP BY ROLLUP (twice(v))
SELECT twice(count(*)::int), thrice(max(id)), twice(sum(v)::int) FROM t
SELECT DISTINCT twice(v) FROM t ORDER BY twice(v)
SELECT DISTINCT ON (thrice(v)) id FROM t ORDER BY thrice(v), id DESC
SELECT id, twice(row_number() OVER (PARTITION BY thrice(v) ORDER BY v_of(id), id)::int) FROM t
SELECT id, sum(thrice(v)) OVER (ORDER BY id ROWS thrice(1) PRECEDING), lag(id, twice(1), thrice(1)) OVER (ORDER BY id) FROM t
SELECT string_agg(s, ',' ORDER BY thrice(-id)), count(DISTINCT thrice(v)), percentile_disc(thrice(1) / 6.0) WITHIN GROUP (ORDER BY thrice(id)) FROM t
SELECT id FROM t ORDER BY id LIMIT thrice(1) OFFSET twice(1)
SELECT count(*) FROM t TABLESAMPLE BERNOULLI (thrice(1) + 97) REPEATABLE (thrice(1))
WITH RECURSIVE r(n) AS (SELECT thrice(1) UNION ALL SELECT thrice(n) FROM r WHERE twice(n) < 500) SELECT * FROM r
WITH t AS (SELECT 100 AS id, 1 AS v) SELECT r.id, t.id FROM rows_of(1) r, t
SELECT twice(ids(1)), ids(2)
SELECT ids(v) FROM t WHERE id < 3 ORDER BY 1 DESC LIMIT 4
SELECT (rows_of(v)).s FROM t WHERE id = 1
SELECT id FROM t WHERE id BETWEEN thrice(1) AND thrice(2) AND id IN (thrice(1), twice(2), v_of(1))
SELECT id FROM t WHERE v_of(id) = 1 ORDER BY id FOR UPDATE
SELECT id FROM rows_of(1) FOR UPDATE
SELECT r.id FROM rows_of(1) r JOIN t USING (id) FOR UPDATE OF r -- state
SELECT (ARRAY[1, 2, 3, 4])[twice(1):thrice(1)], ROW(twice(1), thrice(1)) < ROW(2, 4), COALESCE(v_of(99), thrice(1))
-- Writes
INSERT INTO t VALUES (1, 1, 'x'), (20, thrice(1), 'y') ON CONFLICT (id) DO UPDATE SET v = thrice(excluded.v) + v_of(2) WHERE thrice(t.id) = 3 RETURNING thrice(v), v_of(id)
MERGE INTO t USING ids(3) i ON t.id = thrice(i) WHEN MATCHED AND v_of(i) = 3 THEN UPDATE SET v = thrice(v) WHEN NOT MATCHED THEN INSERT VALUES (thrice(i), v_of(i))
WITH gone AS (DELETE FROM t WHERE thrice(id) > 60 RETURNING v_of(id) AS v) SELECT thrice(v) FROM gone
UPDATE t SET (v, s) = (SELECT thrice(v), 'set') FROM ids(2) i WHERE id = i RETURNING t, v_of(id)
DELETE FROM t USING rows_of(0) r WHERE t.id = r.id RETURNING r.s
TABLE t
CREATE FUNCTION moved(k int) RETURNS SETOF t LANGUAGE sql AS 'WITH d AS (DELETE FROM t WHERE id = k RETURNING *) INSERT INTO t SELECT id + 100, v, s FROM d RETURNING *'
SELECT * FROM moved(1), moved(2) m
CREATE TABLE made AS SELECT thrice(id) AS a, r FROM rows_of(1) r
SELECT twice(a) AS b INTO made_too FROM made
CREATE MATERIALIZED VIEW kept AS SELECT thrice(id), v_of(id) FROM t
REFRESH MATERIALIZED VIEW kept
TABLE made; TABLE made_too; TABLE kept
-- Partitions and inheritance
CREATE TABLE p (k int, n int DEFAULT thrice(2), g int GENERATED ALWAYS AS (thrice(k)) STORED, CHECK (thrice(n) < 100)) PARTITION BY RANGE (k)
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (twice(5))
CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (twice(5)) TO (thrice(10))
INSERT INTO p (k) VALUES (1), (11), (thrice(4))
INSERT INTO p VALUES (2, 50)
UPDATE p SET k = thrice(k) + 8 WHERE k = v_of(5)
SELECT tableoid::regclass, * FROM p WHERE k >= thrice(3)
CREATE TABLE loose (LIKE p INCLUDING ALL)
INSERT INTO loose (k) VALUES (40)
ALTER TABLE p ATTACH PARTITION loose FOR VALUES FROM (30) TO (50)
CREATE FUNCTION label(p) RETURNS text LANGUAGE sql AS 'SELECT $1.k || ''/'' || $1.g'
SELECT p.label, label(p) FROM p
CREATE TABLE parent (a int); CREATE TABLE child (b int) INHERITS (parent); INSERT INTO child VALUES (1, 2)
CREATE FUNCTION a_of(parent) RETURNS int LANGUAGE sql AS 'SELECT $1.a'
SELECT a_of(c), c.a_of FROM child c
-- Foreign keys
CREATE TABLE ref (k int DEFAULT v_of(5) + 4 REFERENCES t ON DELETE SET DEFAULT ON UPDATE CASCADE CHECK (thrice(k) < 600), g int GENERATED ALWAYS AS (thrice(1)) STORED)
INSERT INTO ref VALUES (6), (7)
DELETE FROM t WHERE id = 6
UPDATE t SET id = 70 WHERE id = 7
UPDATE t SET id = 700 WHERE id = 70
TABLE ref
-- Views
CREATE VIEW small AS SELECT id, v, thrice(v) AS w FROM t WHERE thrice(v) < 10 WITH CHECK OPTION
INSERT INTO small VALUES (50, 1) RETURNING *
UPDATE small SET v = w + 5 WHERE id = 50
CREATE FUNCTION small_rows() RETURNS SETOF small LANGUAGE sql STABLE AS 'TABLE small'
CREATE OR REPLACE VIEW small AS SELECT id, v, thrice(v) AS w, 1 AS more FROM t WHERE thrice(v) < 10
SELECT * FROM small_rows()
-- Changes of tables
ALTER TABLE made_too ALTER b TYPE bigint USING thrice(b)
ALTER TABLE made_too ADD c int DEFAULT v_of(5), ADD d int GENERATED ALWAYS AS (thrice(b::int)) STORED, ADD CHECK (thrice(b::int) > 0)
ALTER TABLE made_too ADD CHECK (thrice(b::int) < 0)
TABLE made_too
CREATE TABLE shape (a int, b int, c text); INSERT INTO shape VALUES (1, 2, 'x')
CREATE FUNCTION shapes() RETURNS SETOF shape LANGUAGE sql STABLE AS 'SELECT * FROM shape'
CREATE VIEW of_shapes AS SELECT a, c FROM shapes()
PREPARE all_shapes AS SELECT c FROM shapes()
EXECUTE all_shapes
CREATE VIEW whole_shapes AS SELECT s FROM shapes() s
CREATE VIEW counted_shapes AS SELECT x.a, n FROM shapes() x, generate_series(1, 1) n
ALTER TABLE shape DROP b
ALTER TABLE shape ADD d int DEFAULT 4
EXECUTE all_shapes
TABLE of_shapes
SELECT s, s.* FROM shapes() WITH ORDINALITY s
ALTER TABLE shape DROP c -- state
ALTER TABLE shape RENAME c TO e
TABLE of_shapes; TABLE whole_shapes; TABLE counted_shapes
-- Cursors
BEGIN; DECLARE c SCROLL CURSOR FOR SELECT id, v_of(id) FROM t ORDER BY id; FETCH 2 FROM c
UPDATE t SET v = 9; FETCH 2 FROM c; FETCH BACKWARD 2 FROM c; ROLLBACK
BEGIN; DECLARE held CURSOR WITH HOLD FOR SELECT thrice(id), v_of(id) FROM t ORDER BY id; COMMIT
FETCH 3 FROM held; CLOSE held
CREATE FUNCTION opens(wanted int) RETURNS void LANGUAGE sql AS 'DECLARE opened CURSOR FOR SELECT id FROM t WHERE v = wanted AND id > $1 ORDER BY id'
BEGIN; SELECT opens(1); FETCH ALL FROM opened; COMMIT
CREATE FUNCTION copies(wanted int) RETURNS void LANGUAGE sql AS 'CREATE TABLE copied AS SELECT id FROM t WHERE v = wanted'
SELECT copies(1); TABLE copied
CREATE FUNCTION shows() RETURNS text LANGUAGE sql AS 'SHOW DateStyle'
CREATE FUNCTION shows_too() RETURNS void LANGUAGE sql AS 'SHOW DateStyle'
SELECT shows_too()
-- PL/pgSQL
CREATE FUNCTION stack() RETURNS text LANGUAGE plpgsql AS 'DECLARE s text; BEGIN GET DIAGNOSTICS s = PG_CONTEXT; RETURN s; END'
CREATE FUNCTION between_them() RETURNS text LANGUAGE sql AS 'SELECT 0; SELECT stack()'
CREATE FUNCTION outermost() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN between_them(); END'
SELECT outermost()
CREATE TABLE steps (n int)
CREATE PROCEDURE in_steps(INOUT n int, fails bool) LANGUAGE plpgsql AS 'BEGIN INSERT INTO steps VALUES (n); COMMIT; INSERT INTO steps VALUES (-n); ROLLBACK; n := thrice(n) / (NOT fails)::int; END'
CALL in_steps(1, false)
CALL in_steps($1, $2) -- with 2, False
CALL in_steps($1, $2) -- with 3, True
CREATE PROCEDURE around_steps() LANGUAGE sql AS 'DO $$ BEGIN COMMIT; END $$'
CALL around_steps()
BEGIN; CALL in_steps(4, false)
ROLLBACK; TABLE steps
-- Collations
CREATE FUNCTION less(a text, b text) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT a < b'
CREATE FUNCTION less_too(a text, b text) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT 0; SELECT a < b'
CREATE COLLATION english (provider = icu, locale = 'en')
SELECT less('a' COLLATE english, 'B'), less('a' COLLATE "C", 'B'), less_too('a' COLLATE english, 'B'), less_too('a' COLLATE "C", 'B')
CREATE FUNCTION less_in_code(a text) RETURNS bool LANGUAGE plpgsql AS 'DECLARE x text := a; y text := ''B''; BEGIN RETURN x < y; END'
SELECT less_in_code('a' COLLATE english), less_in_code('a' COLLATE "C")
SELECT less_too('a' COLLATE english, 'B' COLLATE "C")
CREATE TABLE words (en text COLLATE english, c text COLLATE "C"); INSERT INTO words VALUES ('a', 'a')
SELECT less(en, 'B'), less(c, 'B'), less_too(en, 'B'), less_too(c, 'B'), less_in_code(en), less_in_code(c) FROM words
SELECT less_too(en, c) FROM words
SELECT less(en, c) FROM words
-- Types
CREATE DOMAIN even AS int CHECK (thrice(VALUE) % 2 = 0)
CREATE FUNCTION evens(even[]) RETURNS SETOF even LANGUAGE sql AS 'SELECT unnest($1)'
SELECT evens('{2,4}')
SELECT evens('{2,3}')
SELECT $1::even -- with 3
CREATE FUNCTION first_of(anyarray) RETURNS anyelement LANGUAGE sql AS 'SELECT $1[1]'
SELECT first_of(array_agg(t ORDER BY id)), first_of(array_agg(ROW(id, s) ORDER BY id)) FROM t
SELECT first_of(ARRAY[2::even])
SELECT to_json(r), row_to_json(r) FROM rows_of(1) r

CREATE TABLE w (id int PRIMARY KEY, gone int, label text)
ALTER TABLE w DROP COLUMN gone
CREATE TABLE loose (n int, t text)
INSERT INTO w VALUES (1, 'one two'), (2, NULL), (3, '')
INSERT INTO loose VALUES (1, 'a'), (NULL, NULL), (1, 'a')
SELECT w::text, (w).label, (w.*)::text, pg_typeof(w)::text, label(w) FROM w
SELECT l::text AS shown, l IS NULL, l IS NOT NULL, count(*) FROM loose l GROUP BY l
SELECT s FROM (SELECT id, label AS x FROM w) s ORDER BY s DESC
SELECT id, l::text FROM w LEFT JOIN loose l ON l.n = id OR (id = 2 AND l.n IS NULL)
SELECT id, s, (SELECT s::text) FROM w LEFT JOIN (SELECT n, t FROM loose) s ON s.n = id OR (id = 2 AND n IS NULL)
SELECT a, b FROM (VALUES (1), (2)) a (k) FULL JOIN (VALUES (2), (3)) b (k) USING (k) WHERE k > 0
SELECT count(s), count(s.*) FROM w LEFT JOIN (SELECT 1 AS k) s ON k = id
SELECT j FROM (w JOIN loose ON n = id) j
SELECT array_agg(w ORDER BY id)::text, array_agg(ROW(id, label) ORDER BY id) FROM w
SELECT ROW(w.*, 5), ROW(w.*) = ROW(1, 'one two') FROM w
SELECT (r).f2, (r).* FROM (SELECT ROW(1, 'x'::text) AS r UNION SELECT ROW(2, 'y'::text)) u
SELECT DISTINCT (n, t) FROM loose
SELECT id FROM w WHERE w = ROW(1, 'one two')::w OR w IN ('(3,"")', '(9,)')
SELECT a < b FROM (SELECT ROW(1, 2) a, ROW(1, 2.5) b) s
SELECT a = b FROM (SELECT ROW(1, 2) a, ROW(1) b) s
SELECT a = b, a *= b FROM (SELECT ROW(1.0) a, ROW(1.00) b) s
SELECT w = l FROM w, loose l
SELECT '(1,2)'::record
SELECT ROW(1, ROW('a b', NULL), ARRAY[1, 2]), ROW()
SELECT (NULL::w).nothing
SELECT (1).*
UPDATE w SET label = 'new' WHERE id = 2 RETURNING w::text
INSERT INTO w VALUES (2, 'new'), (3, 'x') ON CONFLICT (id) DO UPDATE SET label = excluded::text WHERE w IS DISTINCT FROM excluded RETURNING label
WITH RECURSIVE r (n, path) AS (SELECT 1, ARRAY[ROW(1, 1)] UNION ALL SELECT n % 3 + 1, path || ROW(n % 3 + 1, 1) FROM r WHERE NOT ROW(n % 3 + 1, 1) = ANY (path)) SELECT * FROM r
CREATE TABLE history (k int, was w, many w[])
INSERT INTO history SELECT id, w, ARRAY[w, NULL] FROM w
ALTER TABLE w ADD COLUMN more int
UPDATE history SET was.more = k
SELECT (was).*, many::text, (many[1]).* FROM history
ALTER TABLE history DROP COLUMN was
DROP TABLE w
DROP TYPE w
ALTER TABLE w ALTER COLUMN more TYPE bigint
ALTER TABLE w ADD COLUMN filled int DEFAULT 1
ALTER TABLE w ADD COLUMN past history[]
SELECT typname, typtype, typcategory, typrelid::regclass::text, typelem::regtype::text FROM pg_type WHERE typname IN ('w', '_w')
SELECT reltype::regtype::text FROM pg_class WHERE relname = 'loose'
DROP TABLE w CASCADE
SELECT * FROM history
CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0)
CREATE TYPE amount AS (n positive, unit varchar(3))
SELECT ROW(0, 'kg')::amount
SELECT '{"(1,kg)","(,kg)"}'::amount[]
ALTER TYPE amount ALTER ATTRIBUTE unit TYPE text
CREATE TABLE stock (a amount)
INSERT INTO stock VALUES ((2, 'litres')), (NULL)
UPDATE stock SET a.n = -1
SELECT (a).unit FROM stock
SELECT attname, atttypid::regtype::text FROM pg_attribute WHERE attrelid = (SELECT typrelid FROM pg_type WHERE typname = 'amount')
ALTER TYPE amount ALTER ATTRIBUTE unit TYPE name
ALTER DOMAIN positive ADD CHECK (VALUE < 2)
DROP DOMAIN positive
DROP DOMAIN positive CASCADE
SELECT a::text FROM stock
SELECT loose.name FROM loose
CREATE TABLE nest (l loose DEFAULT ROW(5, 'five'))
PREPARE nested AS INSERT INTO nest VALUES (ROW($1, $2)), (DEFAULT) RETURNING (l).*
EXECUTE nested (1, 'one')
CREATE TABLE full_rows (a int, b int, CHECK (full_rows IS NOT NULL AND full_rows.*::text <> '(1,1)'))
ALTER TABLE full_rows RENAME TO filled
INSERT INTO filled VALUES (1, 2)
INSERT INTO filled VALUES (1, NULL)
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'filled'::regclass

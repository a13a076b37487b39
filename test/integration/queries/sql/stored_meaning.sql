-- A stored definition means what was written, also where libpg_query would write something else.
CREATE TABLE t (id int PRIMARY KEY, s text CHECK (s::pg_catalog.bpchar <> 'a'), i interval DEFAULT '1.23456 s'::pg_catalog.interval(2), b bool)
INSERT INTO t (id, s, b) VALUES (1, 'abc', true), (2, 'abd', false)
CREATE UNIQUE INDEX ON t ((s::pg_catalog.bpchar))
CREATE DOMAIN d AS text DEFAULT 'xyz'::text::pg_catalog.bpchar CHECK (VALUE::pg_catalog.bpchar <> 'x')
ALTER TABLE t ADD x d, ADD g text GENERATED ALWAYS AS (s::pg_catalog.bpchar) STORED
ALTER TABLE t RENAME s TO "S"
INSERT INTO t (id, "S") VALUES (3, 'abe') RETURNING *
CREATE VIEW casts AS SELECT '{ab,cd}'::pg_catalog.bpchar[] a, 'abc'::pg_catalog.bpchar b, "S"::pg_catalog.bpchar c, "S"::char(2) d, '1.2345 s'::text::pg_catalog.interval(3) e, '1.25 s'::interval second(1) f, 't'::boolean, 1.55::numeric(2, 1) FROM t
SELECT * FROM casts
CREATE VIEW named AS SELECT x.bool FROM (SELECT 't'::boolean) x
SELECT * FROM named
CREATE FUNCTION pick("A" int DEFAULT 0, a int DEFAULT 0, "select" int DEFAULT 0, "x y" int DEFAULT 0) RETURNS int IMMUTABLE RETURN $1 * 1000 + $2 * 100 + $3 * 10 + $4
CREATE VIEW arguments AS SELECT pick("A" => 1) p, pick("select" => 2, "x y" => 3) q, r FROM pick("A" := 4) r
SELECT * FROM arguments
CREATE FUNCTION with_default(n int DEFAULT pick("A" => 1)) RETURNS int RETURN n + pick("A" => 2)
SELECT with_default()
-- Names that are keywords in some places.
CREATE FUNCTION "rollup"(int) RETURNS int IMMUTABLE RETURN $1 / 2
CREATE FUNCTION "operator"(int) RETURNS int IMMUTABLE RETURN $1
CREATE VIEW grouped AS SELECT count(*), "operator"(1) FROM t GROUP BY "rollup"(id)
SELECT * FROM grouped
CREATE VIEW windows AS SELECT sum(id) OVER ("rows" ORDER BY id), count(*) OVER "W" FROM t WINDOW "rows" AS (), "W" AS (PARTITION BY b)
SELECT * FROM windows
CREATE FUNCTION framed("unbounded" int) RETURNS SETOF bigint BEGIN ATOMIC SELECT sum(id) OVER (ORDER BY id ROWS "unbounded" PRECEDING) FROM t; END
SELECT framed(1)
-- Syntax of its own.
CREATE VIEW forms AS SELECT OPERATOR(-) 1 a, pg_catalog.overlay("S", 'x', 1, 1) b, "S" SIMILAR TO ('a%' COLLATE "C") c, (xmlparse(content '<a/>' PRESERVE WHITESPACE) IS DOCUMENT)::text d, trim(FROM "S", 'a') e, substring("S" FOR 2) f, ('<a/>'::xml IS DOCUMENT) = b g FROM t
SELECT * FROM forms
CREATE VIEW sources AS SELECT * FROM nullif(1, 2), CAST(1 + 1 AS text) c, CAST(3 AS text) d, coalesce(NULL, 4) e, ROWS FROM (nullif(5, 6), greatest(7, 8)) r (x, y)
SELECT * FROM sources
CREATE RECURSIVE VIEW steps (n) AS SELECT 1 UNION ALL SELECT n + 1 FROM steps WHERE n < 2
SELECT * FROM steps
CREATE VIEW marks AS WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n % 2 + 1 FROM r) CYCLE n SET seen TO numeric(2, 1) '1' DEFAULT numeric(2, 1) '0' USING path SELECT n, seen FROM r
SELECT * FROM marks
CREATE VIEW flags AS WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n % 2 + 1 FROM r) CYCLE n SET seen TO boolean 't' DEFAULT boolean 'f' USING path SELECT n, seen FROM r
SELECT * FROM flags
CREATE TABLE w (a int PRIMARY KEY, b int, c int, d int, e int, f int)
CREATE PROCEDURE assign() BEGIN ATOMIC INSERT INTO w VALUES (1), (2); UPDATE w AS "set" SET b = 1, (c, d) = (2, 3), (e, f) = (SELECT 4, 5); INSERT INTO w VALUES (2) ON CONFLICT (a) DO UPDATE SET b = 6, c = 7, (d, e) = ROW(8, 9), f = 10; END
CALL assign()
SELECT * FROM w
-- A name inside a composite value keeps its schema.
CREATE TYPE ref AS (r regclass, t regtype, n int)
CREATE TABLE refs (a ref DEFAULT '(t,d,1)', b ref[] DEFAULT '{"(w,d,2)"}', c ref DEFAULT ROW('t', 'd', 3), d regclass[] DEFAULT '{t,w}')
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'refs'::regclass ORDER BY adnum
CREATE TYPE state AS ENUM ('on'); CREATE TYPE switch AS (r regclass, s state)
ALTER TABLE refs ADD e switch DEFAULT '(t,on)', ADD f switch DEFAULT ROW('w', 'on')
ALTER TYPE state RENAME VALUE 'on' TO 'up'
SET search_path = ''
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'public.refs'::regclass ORDER BY adnum
INSERT INTO public.refs DEFAULT VALUES RETURNING *
RESET search_path
-- An index is named after the type that its expression is cast to.
CREATE DOMAIN digit AS int
CREATE TABLE digits (n int)
CREATE INDEX ON digits (((n % 10)::digit))
SELECT indexname FROM pg_indexes WHERE tablename = 'digits'

CREATE TABLE p (id int PRIMARY KEY, g int, name text)
CREATE TABLE c (id int PRIMARY KEY, p int, v int)
INSERT INTO p VALUES (1, 30, 'a'), (2, 10, 'b'), (3, 20, 'c'), (4, 10, NULL)
INSERT INTO c VALUES (1, 1, 5), (2, 1, 6), (3, 2, NULL), (4, 9, 7)
CREATE SEQUENCE s
-- An outer join stays one where a condition can hold for its NULLs.
SELECT p.id FROM p LEFT JOIN c ON c.p = p.id WHERE (c.id IS NOT NULL) = false
SELECT p.id FROM p LEFT JOIN c ON c.p = p.id WHERE (c.v > 0 AND p.id < 0) IS NOT NULL
SELECT p.id FROM p LEFT JOIN c ON c.p = p.id WHERE NOT c.v = 5
-- Volatile calls: for which rows, and in which order.
SELECT id, nextval('s') FROM p ORDER BY g, id
SELECT id, nextval('s'), 'x' FROM p ORDER BY -g, id LIMIT 2
SELECT nextval('s') FROM p LIMIT 1
SELECT count(*) FROM (SELECT nextval('s') FROM p) x
SELECT currval('s')
WITH n AS (SELECT nextval('s') v) SELECT (SELECT v FROM n WHERE p.id > 0) FROM p
WITH n AS NOT MATERIALIZED (SELECT nextval('s') v) SELECT a.v = b.v FROM n a, n b
SELECT id, (SELECT v FROM c WHERE c.p = p.id) FROM p ORDER BY id DESC LIMIT 2 OFFSET 1
SELECT DISTINCT ON (g) g, id, generate_series(1, 2) FROM p ORDER BY g, id DESC
SELECT id, generate_series(1, 3) n FROM p ORDER BY n DESC, id LIMIT 5
SELECT id, generate_series(1, 3) n FROM p ORDER BY id DESC LIMIT 5
-- What a clause repeats from the select list is the same expression.
SELECT (SELECT count(*) FROM c WHERE c.p = p.id AND v > 1), count(*) FROM p GROUP BY (SELECT count(*) FROM c WHERE c.p = p.id AND v > 1)
SELECT (SELECT count(*) FROM c WHERE c.p = p.id AND v > 1), count(*) FROM p GROUP BY 1 HAVING (SELECT count(*) FROM c WHERE c.p = p.id AND v > 1) > 0
SELECT DISTINCT EXISTS (SELECT FROM c WHERE c.p = p.id) FROM p ORDER BY EXISTS (SELECT FROM c WHERE c.p = p.id)
SELECT DISTINCT rank() OVER (ORDER BY g) FROM p ORDER BY rank() OVER (ORDER BY g)
SELECT DISTINCT ON (g, g) id FROM p ORDER BY g, id
SELECT DISTINCT ON (g, name) id FROM p ORDER BY g, id, name
-- Columns of outer queries.
SELECT id, (SELECT v FROM c ORDER BY id LIMIT 1 OFFSET p.id) FROM p
SELECT p.id, x.id FROM p, LATERAL (SELECT id FROM c ORDER BY id LIMIT p.id - 1) x
SELECT id FROM p LIMIT g
SELECT g, (SELECT grouping(g)) FROM p GROUP BY ROLLUP (g)
SELECT id, (SELECT max(q.g) FROM c JOIN p q ON q.id = c.p WHERE c.id = p.id AND q.g >= p.g) FROM p
SELECT id, (SELECT n FROM (SELECT c.p, count(*) n FROM c GROUP BY 1) x WHERE x.p = p.id) FROM p
SELECT p.id, c.id FROM p, LATERAL (SELECT p.id + 1 k) x JOIN c ON c.id = x.k
SELECT p.id, c.id, k FROM p, c JOIN LATERAL (VALUES (p.id), (9)) x (k) ON c.p = k
SELECT p.id, c.id, k FROM p, c FULL JOIN LATERAL (SELECT p.id k) x ON c.p = k
SELECT count(*) FROM p RIGHT JOIN (c CROSS JOIN LATERAL (SELECT c.v) x) ON c.p = p.id
SELECT count(*) FROM p, (p JOIN c USING (id)) j
UPDATE p SET g = x.v FROM LATERAL (SELECT v FROM c WHERE c.p = p.id) x
SELECT id, (1, 5) = (SELECT c.p, v FROM c WHERE c.id = p.id * p.id) FROM p
SELECT (1, 5) = (SELECT p, v FROM c)
SELECT (1, 5) < (SELECT p, v FROM c WHERE false)
-- WITH queries that are computed once.
WITH RECURSIVE n AS MATERIALIZED (SELECT 1 i UNION ALL SELECT i + 1 FROM n) SELECT i FROM n LIMIT 3
WITH RECURSIVE n AS (SELECT 1 i UNION ALL SELECT i + 1 FROM n) (SELECT i FROM n LIMIT 2) UNION ALL (SELECT i FROM n LIMIT 4)
WITH n AS MATERIALIZED (SELECT i, i % 3 k FROM generate_series(1, 5000) i) SELECT id, (SELECT md5(array_agg(i)::text) FROM n WHERE k = p.id) FROM p
WITH n AS MATERIALIZED (TABLE p) SELECT id, (SELECT count(*) FROM n WHERE n.name = p.name AND p.g = n.g) FROM p
-- Locking clauses.
SELECT id FROM (SELECT * FROM p) x WHERE g = 10 FOR UPDATE OF x
SELECT * FROM (SELECT DISTINCT g FROM p) x FOR SHARE
SELECT 1 FROM (p JOIN c USING (id)) j FOR UPDATE OF j
WITH x AS (TABLE p) SELECT 1 FROM x FOR UPDATE OF x
BEGIN READ ONLY
SELECT id FROM (SELECT * FROM p) x FOR UPDATE
ROLLBACK
-- ON CONFLICT follows the keys that it changes.
CREATE TABLE u (k int UNIQUE, v int)
INSERT INTO u VALUES (1, 0), (2, 0)
INSERT INTO u VALUES (1, 1) ON CONFLICT (k) DO UPDATE SET k = 2
INSERT INTO u VALUES (1, 1), (5, 1) ON CONFLICT (k) DO UPDATE SET k = 5
INSERT INTO u VALUES (1, 1), (1, 2) ON CONFLICT (k, k) DO UPDATE SET k = 5 RETURNING *
INSERT INTO u VALUES (2, 1), (2, 2) ON CONFLICT ((k)) DO UPDATE SET v = excluded.v WHERE excluded.v = 2 RETURNING *
INSERT INTO u VALUES (2, 1) ON CONFLICT (k DESC) DO NOTHING
TABLE u
-- Cursors go back without SCROLL.
BEGIN
DECLARE k CURSOR FOR SELECT id FROM p ORDER BY id
FETCH 3 k
FETCH PRIOR k
FETCH ALL k
FETCH BACKWARD 2 k
DECLARE l SCROLL CURSOR FOR SELECT id FROM c
MOVE LAST l
DELETE FROM c WHERE CURRENT OF l RETURNING id
DECLARE m BINARY CURSOR WITH HOLD FOR SELECT id, name FROM p ORDER BY id
FETCH 2 m
COMMIT
FETCH ALL m
FETCH PRIOR m
CLOSE m
-- What the catalog keeps as text means what was written.
CREATE VIEW kept AS SELECT (g > 10 OR id > 3) IN (false) a, (NOT g > 10) IS NULL b, (ARRAY[7, 8])[id] c, (timestamp '2021-03-04' AT TIME ZONE 'UTC')::date d, count(*) OVER "All rows" FROM p WINDOW "All rows" AS ()
TABLE kept
CREATE TABLE judged (a bool, b bool, CONSTRAINT neither CHECK ((a OR b) IN (false)))
INSERT INTO judged VALUES (true, true)
-- The order in which things are computed.
SELECT * FROM (SELECT 100 / (g - 10) x FROM p WHERE g <> 10) q WHERE x > 5
CREATE SEQUENCE t
SELECT nextval('t'), currval('t'), nextval('t') FROM p
SELECT * FROM (SELECT id a, id b FROM p) x JOIN (SELECT 1 a) y USING (a)
SELECT id FROM p LEFT JOIN (SELECT 1::bigint id) x USING (id) GROUP BY p.id
-- A volatile value that is compared several times is computed once.
CREATE SEQUENCE o
SELECT CASE nextval('o') % 3 WHEN 0 THEN 'zero' WHEN 1 THEN 'one' WHEN 2 THEN 'two' END FROM p
SELECT CASE WHEN id > 2 THEN nullif(nextval('o'), 5) END FROM p
SELECT width_bucket(g, '{10,25}'), parse_ident(' A . "b""c".' || name), int4send(id) FROM p
SELECT parse_ident('a.b()', false), 'a%'::bytea LIKE 'a!%' ESCAPE '!'::bytea
SELECT parse_ident('a..b')
SELECT id FROM p WHERE name LIKE ANY (SELECT 'a%') OR (g, id) BETWEEN (10, 3) AND (20, 9)
SELECT '1'::json IS DISTINCT FROM NULL, ' p '::regclass
-- SEARCH and CYCLE.
CREATE TABLE road (a text, b text)
INSERT INTO road VALUES ('x', 'y'), ('y', 'z'), ('z', 'x'), ('x', 'w'), ('w', NULL)
WITH RECURSIVE r (town) AS (SELECT 'x' UNION ALL SELECT b FROM r JOIN road ON a = town) SEARCH DEPTH FIRST BY town SET o CYCLE town SET again USING way SELECT * FROM r ORDER BY o
WITH RECURSIVE r AS (SELECT 'x'::text town, 0::bigint n UNION SELECT b, 1::bigint FROM r, road WHERE a = town) SEARCH BREADTH FIRST BY n, town SET o CYCLE town, n SET again TO 1 DEFAULT 0 USING way SELECT * FROM r ORDER BY o
WITH RECURSIVE r AS (VALUES (1) UNION ALL SELECT * FROM r WHERE cardinality(way) < 9) CYCLE column1 SET again USING way TABLE r
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT 2 FROM r) CYCLE n SET n USING way TABLE r
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n FROM r) SEARCH DEPTH FIRST BY n SET way CYCLE n SET c USING way TABLE r
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT 2) SEARCH DEPTH FIRST BY n SET o TABLE r
CREATE VIEW ring AS WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT (n + 1) % 3 FROM r) CYCLE n SET c USING way SELECT n, c FROM r
TABLE ring
-- CREATE TABLE AS, and temporary tables.
PREPARE above (int) AS SELECT id FROM p WHERE g > $1
CREATE TABLE high AS EXECUTE above (10)
CREATE TABLE moved AS WITH gone AS (DELETE FROM high RETURNING id) TABLE gone
CREATE TABLE pg_temp.moved AS SELECT -id id FROM moved
SELECT (SELECT count(*) FROM high), (SELECT sum(id) FROM moved), (SELECT sum(id) FROM public.moved)
SET search_path = public, pg_temp
TABLE moved
SET search_path = pg_catalog, public
SELECT current_schema, current_schemas(false), pg_my_temp_schema() > 0
CREATE TABLE nowhere ()
SELECT set_config('search_path', NULL, false)
CREATE TEMP TABLE refers (id int REFERENCES p)
ALTER TABLE moved SET SCHEMA public
SELECT v.* FROM p, LATERAL (VALUES (p.*, 1), (0, 0, '', 2)) v
SELECT (VALUES (1), (3) ORDER BY abs(column1 - id), 1 LIMIT 1) FROM p
CREATE VIEW counted AS SELECT (SELECT count(*) FROM c WHERE c.p = p.id) n, count(*) FROM p GROUP BY (SELECT count(*) FROM c WHERE c.p = p.id)
TABLE counted
-- System columns.
INSERT INTO u VALUES (2, 0), (8, 0) ON CONFLICT (k) DO UPDATE SET v = 3 RETURNING k, xmax = 0, (SELECT u.xmax::text <> '0')
INSERT INTO u VALUES (9, 0) RETURNING xmax
CREATE TABLE twice AS SELECT i / 2 n FROM generate_series(0, 5) i
DELETE FROM twice a USING twice b WHERE a.n = 0 AND a.n = b.n AND a.ctid > b.ctid
DELETE FROM twice WHERE ctid NOT IN (SELECT min(ctid) FROM twice GROUP BY n)
DELETE FROM twice WHERE ctid = ANY (ARRAY(SELECT ctid FROM twice ORDER BY n LIMIT 1))
SELECT n, tableoid::regclass::text FROM twice, (SELECT) x
SELECT ctid FROM twice, p
CREATE TABLE pair (a int, b int, PRIMARY KEY (a, b))
INSERT INTO pair VALUES (1, 1), (1, 2)
DELETE FROM pair WHERE ctid IN (SELECT ctid FROM pair ORDER BY b LIMIT 1) RETURNING b
SELECT pg_get_viewdef('counted'), pg_get_viewdef('ring')
-- A function in FROM is called again only for other arguments.
CREATE SEQUENCE calls
CREATE FUNCTION drawn(n int) RETURNS SETOF bigint VOLATILE LANGUAGE sql AS 'SELECT nextval(''calls'') FROM generate_series(1, n)'
CREATE FUNCTION drawn_if(x int) RETURNS bigint STABLE LANGUAGE sql AS 'SELECT c FROM nextval(''calls'') c WHERE x > 0'
SELECT i, (SELECT c FROM nextval('calls') c WHERE i > 0), (SELECT sum(d) FROM drawn(2) d WHERE d > i) FROM generate_series(1, 3) i
SELECT i, (SELECT sum(d) FROM drawn(i) d), (SELECT drawn(1) WHERE i > 0) FROM generate_series(1, 3) i
SELECT i, (SELECT count(*) FROM generate_series(1, nextval('calls')) WHERE i > 0), drawn_if(i) FROM generate_series(1, 3) i
SELECT * FROM generate_series(1, 2) i, LATERAL (SELECT d FROM drawn(2) d WHERE d > i OFFSET 0) x
WITH RECURSIVE r (n, c) AS (SELECT 0, 0::bigint UNION ALL SELECT n + 1, d FROM r, drawn(1) d WHERE n < 3) TABLE r
CREATE VIEW drawing AS SELECT i, (SELECT d FROM drawn(1) d WHERE i > 0) FROM generate_series(1, 3) i
CREATE TABLE lots (i int PRIMARY KEY, d bigint)
INSERT INTO lots TABLE drawing RETURNING *
UPDATE lots SET d = (SELECT d FROM drawn(1) d WHERE i > 0) RETURNING *
INSERT INTO lots VALUES (1), (2) ON CONFLICT (i) DO UPDATE SET d = (SELECT d FROM drawn(1) d WHERE lots.i > 0) RETURNING *
MERGE INTO lots USING generate_series(1, 3) g ON i = g WHEN MATCHED THEN UPDATE SET d = (SELECT d FROM drawn(1) d WHERE g > 0)
WITH gone AS (DELETE FROM lots RETURNING d, (SELECT x FROM drawn(1) x WHERE i > 0)) TABLE gone
SELECT (SELECT d FROM drawn(1) d WHERE i < 0) FROM generate_series(1, 2) i
SELECT nextval('calls')

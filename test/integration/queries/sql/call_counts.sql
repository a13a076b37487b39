-- How often a volatile function is called.
CREATE SEQUENCE calls; CREATE TABLE a AS SELECT generate_series(1, 3) x; CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT g, 0 FROM generate_series(1, 20) g; ANALYZE a, t
CREATE FUNCTION f(x int) RETURNS SETOF int LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('calls'); RETURN NEXT x; RETURN NEXT x + 10; END$$
SELECT x, id FROM a, t, f(x) WHERE id = f; SELECT currval('calls'), 0
SELECT x, id FROM t CROSS JOIN a JOIN f(x) ON id = f; SELECT currval('calls'), 0
SELECT x, id FROM t CROSS JOIN a LEFT JOIN f(x) ON true WHERE id = f AND x > 1; SELECT currval('calls'), 0
SELECT x, u.id FROM t, a, t u, abs(x) y, f(y) WHERE t.id = f AND u.id = t.id + 1; SELECT currval('calls'), 0
SELECT x, id FROM a, t, f(x) WHERE id = f FOR UPDATE OF t; SELECT currval('calls'), 0
UPDATE t SET n = x FROM a, f(x) WHERE id = f RETURNING id, n; SELECT currval('calls'), 0
SELECT x, id FROM a JOIN t ON id % 3 = x % 3, f(x) WHERE id = f
UPDATE t SET n = x FROM a, f(x) WHERE id = f AND id % 3 = x % 3 RETURNING id, n
CREATE SEQUENCE once; SELECT x FROM a JOIN (SELECT nextval('once') v FROM a) s ON v = x, f(x) WHERE v = f
SELECT x FROM a JOIN (SELECT nextval('once') - 3 v FROM generate_series(1, 3)) s ON v = x, f(x) WHERE v = f
SELECT x, t.id, u.id FROM t JOIN a ON id > x JOIN t u ON u.id = t.id + 1, f(x) WHERE t.id = f AND EXISTS (SELECT FROM a b WHERE b.x > a.x AND b.x < u.id)
-- A WITH query that depends on an outer row is computed once for each such row.
SELECT setval('calls', 100)
SELECT (WITH w AS (SELECT g + nextval('calls') r) SELECT ARRAY[p.r, q.r] FROM w p, w q) FROM unnest('{1,1,2}'::int[]) g
SELECT * FROM a, LATERAL (WITH w AS (SELECT id, nextval('calls') r FROM t WHERE id <= x) TABLE w UNION ALL TABLE w) s
SELECT x, (WITH w AS (SELECT id, nextval('calls') r FROM t WHERE id <= x), v AS (TABLE w) SELECT sum((SELECT r FROM v WHERE v.id = w.id) + (SELECT max(r) FROM v) + r) FROM w) FROM a
SELECT x FROM a WHERE EXISTS (WITH w AS (SELECT x + random() r) SELECT FROM w p JOIN w q USING (r) WHERE r >= 2)
SELECT x FROM a WHERE x IN (WITH w AS (SELECT x + random() r) SELECT floor(r) FROM w p JOIN w q USING (r))
SELECT s.* FROM (SELECT x * 2 y FROM a) b LEFT JOIN LATERAL (WITH w AS (SELECT y + nextval('calls') r) SELECT (TABLE w), (TABLE w)) s ON true
UPDATE t SET n = (WITH w AS (SELECT id + nextval('calls') r) SELECT p.r - q.r + id FROM w p, w q) WHERE id < 4 RETURNING *
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL (WITH w AS (SELECT n + 1 m, random() v FROM r WHERE n < 4) SELECT p.m FROM w p JOIN w q USING (v))) TABLE r
SELECT (WITH RECURSIVE r (n) AS (WITH w AS (SELECT x + random() v) SELECT 1 UNION ALL SELECT n + 1 FROM r, w p, w q WHERE n < 3 AND p.v = q.v) SELECT count(*) FROM r) FROM a
SELECT * FROM a, LATERAL ((WITH w AS (SELECT x + random() * 0 v) TABLE w UNION ALL TABLE w) UNION ALL SELECT 9 UNION ALL SELECT 8) s
SELECT (WITH w AS (SELECT x + random() * 0 v), u AS (SELECT p.v FROM w p, w q) SELECT max(v) FROM w) FROM a
-- Set-returning functions beside other calls.
CREATE FUNCTION draw(n int) RETURNS SETOF bigint LANGUAGE plpgsql AS $$BEGIN FOR i IN 1..n LOOP RETURN NEXT nextval('calls'); END LOOP; END$$
SELECT setval('calls', 1); SELECT draw(2), draw(2), draw(1), draw(2)
CREATE TABLE drawn (p bigint, q bigint); INSERT INTO drawn VALUES (draw(1), draw(1)) RETURNING *
SELECT nextval('calls'), draw(2) ORDER BY 2 DESC
SELECT draw(2), draw(2) + 0
SELECT draw(x), draw(x) FROM a ORDER BY x
SELECT nextval('calls'), draw(3), nextval('calls')
SELECT setval('calls', 500), draw(0); SELECT currval('calls')
SELECT draw(3), row_number() OVER (ORDER BY draw(3) DESC) ORDER BY 1
SELECT x, generate_series(1, x), count(*) OVER (PARTITION BY generate_series(1, x)) FROM a
SELECT unnest(array_agg(x)), count(*) OVER (PARTITION BY unnest(array_agg(x)) % 2) FROM a
SELECT nextval('calls'), generate_series(1, 2000000000) LIMIT 2; SELECT currval('calls')
SELECT sum(n * g), count(DISTINCT r) FROM (SELECT nextval('calls') n, generate_series(0.5, 2500) g, gen_random_uuid() r) q; SELECT currval('calls')
SELECT setseed(0.5); SELECT random(), generate_series(1, x), ROW(random(), 'a'), 'b' FROM a ORDER BY x
SELECT x, nextval('calls') FROM a ORDER BY -x FETCH FIRST 1 ROW WITH TIES; SELECT currval('calls')
SELECT (SELECT x + 1) FROM a ORDER BY x / 2 FETCH FIRST 1 ROW WITH TIES
-- A subquery in a branch that no row takes.
SELECT x FROM a WHERE CASE WHEN x < 0 THEN x = (SELECT x FROM a) ELSE true END
SELECT x FROM a WHERE coalesce(x, (SELECT nextval('calls'))) > 0; SELECT currval('calls')
SELECT x FROM a WHERE x + 0 = coalesce((SELECT min(x) FROM a), (SELECT x FROM a))
-- Writing WITH queries beside ON CONFLICT.
CREATE TABLE heads (id serial PRIMARY KEY, n int UNIQUE); CREATE TABLE lines (id int PRIMARY KEY, head bigint)
WITH h AS (INSERT INTO heads (n) SELECT generate_series(1, 3) RETURNING id) INSERT INTO lines SELECT id, currval('heads_id_seq') FROM h ON CONFLICT DO NOTHING RETURNING *
WITH h AS (INSERT INTO heads (n) SELECT generate_series(2, 6) ON CONFLICT DO NOTHING RETURNING id) SELECT id, currval('heads_id_seq') FROM h
WITH h AS (INSERT INTO heads (n) SELECT generate_series(5, 9) ON CONFLICT (n) DO UPDATE SET n = -heads.n RETURNING id) SELECT id, lastval() FROM h LIMIT 3; TABLE heads
WITH h AS (DELETE FROM lines RETURNING id, nextval('calls')) INSERT INTO lines SELECT id, currval('calls') FROM h ON CONFLICT DO NOTHING; TABLE lines
-- The new columns of one ALTER TABLE are filled row by row.
ALTER TABLE lines ADD p bigint NOT NULL UNIQUE DEFAULT nextval('calls'), ADD g bigint GENERATED ALWAYS AS (p * 2) STORED, ADD k int DEFAULT 7, ADD q bigint DEFAULT currval('calls') CHECK (p = q), ADD r serial; TABLE lines
ALTER TABLE lines ADD u bigint DEFAULT nextval('calls'), ADD v bigint NOT NULL DEFAULT nullif(currval('calls'), lastval())
SELECT setval('calls', 1); TABLE lines
CREATE TABLE parted (n int) PARTITION BY LIST (n); CREATE TABLE parted1 PARTITION OF parted FOR VALUES IN (1); CREATE TABLE parted2 PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1), (1), (2), (2)
ALTER TABLE parted ADD p bigint DEFAULT nextval('calls'), ADD q bigint DEFAULT currval('calls'), ADD IF NOT EXISTS n int; SELECT p, q FROM parted
CREATE TABLE keyless (n int); CREATE TABLE heir () INHERITS (keyless); INSERT INTO keyless VALUES (1), (1); INSERT INTO heir VALUES (2), (2)
ALTER TABLE keyless ADD id serial PRIMARY KEY, ADD twin bigint DEFAULT lastval(); TABLE keyless
-- The constraints of such columns reach the partitions.
ALTER TABLE parted ADD c int CHECK (c > 0), ADD f int REFERENCES heads
INSERT INTO parted (n, c) VALUES (1, 0)
INSERT INTO parted (n, f) VALUES (2, -1)
ALTER TABLE parted ADD u int UNIQUE, ADD v int
-- Changes of types are computed with them.
ALTER TABLE lines ALTER head TYPE text USING nextval('calls'), ADD h text NOT NULL GENERATED ALWAYS AS (upper(head)) STORED, ADD w bigint NOT NULL DEFAULT currval('calls'); TABLE lines
ALTER TABLE parted ADD w bigint DEFAULT nextval('calls'), ALTER p TYPE int USING currval('calls'); SELECT p, w FROM parted
CREATE TABLE both_ways () INHERITS (keyless, heir); ALTER TABLE keyless ALTER n TYPE bigint USING nextval('calls'), ADD g bigint GENERATED ALWAYS AS (-n) STORED, ADD w bigint DEFAULT lastval(); TABLE keyless
ALTER TABLE lines ADD z int, ALTER z TYPE bigint USING nextval('calls')
-- A function sees the old rows of the table that is being rewritten.
CREATE FUNCTION heads_below(k int) RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN (SELECT count(*) FROM heads WHERE id < k); END$$
ALTER TABLE heads ADD total int DEFAULT heads_below(1000); TABLE heads
ALTER TABLE heads ALTER total TYPE int USING heads_below(id); INSERT INTO parted (n, f) VALUES (1, 1); SELECT *, heads_below(id) FROM heads
-- Equal calls stay equal when a plan is shared between literals.
INSERT INTO drawn VALUES (unnest(ARRAY[2, nextval('calls')]) + 0, unnest(ARRAY[2, nextval('calls')])) RETURNING *

-- An operand that is used several times is computed once, and so is a WITH query that is read again.
CREATE SEQUENCE once;
SELECT (nextval('once'), 1) <= (1, 2), (2, 'a' COLLATE "C", 0) < (nextval('once'), 'a' || left('', nextval('once')::int), 1), currval('once');
SELECT (nextval('once'), 1) > ANY (SELECT 4, 0), currval('once');
SELECT nullif((SELECT nextval('once') + 0 * g), 0), CASE (SELECT nextval('once') + 0 * g) WHEN 0 THEN 0 WHEN 6 THEN 1 END FROM generate_series(1, 1) g;
CREATE TABLE once_t AS SELECT 2 AS k;
SELECT nullif((SELECT 3), k), (SELECT k FROM once_t FOR SHARE) FROM once_t GROUP BY nullif((SELECT 3), k);
SELECT x, y FROM once_t o, LATERAL (WITH w AS (SELECT nextval('once') + 0 * o.k AS v) SELECT n, (SELECT v + 0 * n FROM w) FROM generate_series(1, 2) n) s (x, y);
SELECT a.k, b.k FROM once_t a LEFT JOIN (SELECT 5 AS k) b ON a.k = b.k WHERE (b.k > 0) IS NOT TRUE AND b.k <> ALL ('{}') AND NOT (b.k IS NOT NULL) AND (b.k > 0) IS UNKNOWN AND (b.k > 0) IS NOT FALSE;
-- A WITH query runs once for each row of the outer query whose columns it uses.
INSERT INTO once_t VALUES (2);
SELECT ARRAY(WITH RECURSIVE r (n, v) AS (SELECT 1, 0::int8 UNION ALL (WITH w AS (SELECT nextval('once') + 0 * k AS v) SELECT n + 1, w.v FROM r, w WHERE n < 3)) SELECT v FROM r) FROM once_t;
SELECT ARRAY(SELECT (WITH w AS (SELECT nextval('once') + 0 * k) TABLE w) FROM generate_series(1, 2)) FROM once_t;
SELECT ARRAY(SELECT (WITH w AS (SELECT nextval('once') + 0 * k * n) TABLE w) FROM generate_series(1, 2) n) FROM once_t;
SELECT (SELECT array_agg((WITH w AS (SELECT nextval('once') + 0 * k) TABLE w))) FROM once_t;
SELECT (WITH w AS (SELECT nextval('once') + 0 * k) SELECT array_agg((TABLE w))) FROM once_t;
-- One that reads the rows of a recursion through another runs in each iteration.
SELECT ARRAY(WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL (WITH x AS (SELECT n FROM r WHERE n < 3), w AS (SELECT n + 0 * k * nextval('once')::int AS n FROM x) SELECT w.n + 1 FROM x, w)) TABLE r LIMIT 5) FROM once_t;
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL (WITH x AS (SELECT n FROM r WHERE n < 3), w AS (SELECT max(n) AS n FROM x) SELECT w.n + 1 FROM x, w)) TABLE r LIMIT 5;
DROP TABLE once_t;
DROP SEQUENCE once;
-- So does a sub-select, also if outer rows are equal.
CREATE SEQUENCE n; CREATE TABLE o AS SELECT unnest('{1,1,2}'::int[]) k; CREATE TABLE i (id int PRIMARY KEY); INSERT INTO i VALUES (1), (2), (3); ANALYZE o, i
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * k) FROM i) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') || repeat('x', k)) FROM i) FROM o
SELECT ARRAY(SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * k) + 0 * i.id FROM i j) FROM i) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + x) FROM (SELECT k AS x FROM i) s), ARRAY(SELECT (SELECT nextval('n') * 0 + x) FROM i LEFT JOIN (SELECT id, k AS x FROM i WHERE id = 2) s USING (id) ORDER BY id) FROM o
SELECT (SELECT k), s.* FROM (VALUES (1), (2)) o (k), LATERAL (SELECT id, (SELECT nextval('n') + 0 * k) FROM i OFFSET 0) s
SELECT ARRAY(SELECT id IN (SELECT k + 0 * nextval('n')) FROM i), currval('n') FROM o
SELECT ARRAY(SELECT id FROM i WHERE EXISTS (SELECT WHERE nextval('n') > k)), currval('n') FROM o
SELECT k FROM o WHERE EXISTS (SELECT FROM i WHERE id = k + 10 AND nextval('n') + id > 0); SELECT currval('n')
WITH w AS (SELECT nextval('n') v) SELECT (WITH u AS (SELECT v, k, random() FROM w) SELECT p.v + q.k FROM u p, u q) FROM o
WITH w AS (SELECT nextval('n') v) SELECT (SELECT count(*) FROM i WHERE id >= k AND id IN (SELECT v * 0 + 2 FROM w)), currval('n') FROM o
WITH RECURSIVE r (m) AS (SELECT 1 UNION ALL (WITH w AS (SELECT m, random() FROM r) SELECT (SELECT max(m) FROM w) + 1 FROM w WHERE m < 4)) TABLE r LIMIT 6
CREATE TABLE u (id int PRIMARY KEY, v bigint[]); INSERT INTO u VALUES (1), (2)
UPDATE u SET v = ARRAY(SELECT (SELECT nextval('n') + 0 * u.id) FROM i) RETURNING *
UPDATE u SET v = (WITH w AS (SELECT nextval('n') + u.id x FROM i) SELECT v || x FROM w LIMIT 1) RETURNING *
INSERT INTO u VALUES (2), (3) ON CONFLICT (id) DO UPDATE SET v = '{}' RETURNING id, (SELECT nextval('n') + (xmax = 0)::int)
-- A column of a subquery that PostgreSQL does not merge belongs to each row of that subquery.
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x, unnest(ARRAY[1, 2])) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x, random() FROM i) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT x, (SELECT random()) FROM (SELECT k AS x FROM i) p) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x, row_number() OVER () FROM i) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM i GROUP BY id HAVING id > 1) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x, (SELECT id) FROM i LIMIT 2) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM i LIMIT 2 FOR SHARE) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM i FOR SHARE) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM (SELECT id FROM i LIMIT 2) p) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM unnest(ARRAY[1, 2])) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (WITH w AS (TABLE i) SELECT k AS x FROM w) s) FROM o
SELECT ARRAY(WITH w AS (TABLE i) SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM w) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x, (SELECT id) FROM i ORDER BY id) s) FROM o
-- A plain subquery is merged, whatever it reads from.
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM (SELECT count(*) FROM i GROUP BY id) c) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM (SELECT rank() OVER (ORDER BY id) r FROM i) c WHERE r > 1) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x, (SELECT id) FROM (SELECT id FROM i LIMIT 2) c) s) FROM o
SELECT ARRAY(SELECT (SELECT nextval('n') + 0 * x) FROM (SELECT k AS x FROM (SELECT id FROM i FOR SHARE) c) s) FROM o
-- A sub-select with side effects does not run unless a row needs it.
CREATE TABLE job (id int PRIMARY KEY, g int, h int, taken bool DEFAULT false); CREATE INDEX ON job (h); INSERT INTO job SELECT x, x, x FROM generate_series(1, 300) x; ANALYZE job
CREATE FUNCTION claim() RETURNS int LANGUAGE sql AS $$SELECT nextval('n')::int * 0 + 1$$
UPDATE job SET taken = true WHERE id = -1 AND g = (SELECT claim()); SELECT currval('n')
UPDATE job SET taken = true WHERE id = -1 AND h = (SELECT claim()); SELECT currval('n')
UPDATE job SET g = (SELECT claim()) WHERE id = -1; SELECT currval('n')
UPDATE job SET taken = true WHERE id = -1 AND g IN (SELECT claim()); SELECT currval('n')
UPDATE job SET taken = true WHERE id < 0 AND g IN (SELECT claim()); SELECT currval('n')
UPDATE job SET taken = true WHERE id = -1 AND h IN (SELECT claim()); SELECT currval('n')
UPDATE job SET taken = true WHERE id < 9 AND g IN (SELECT claim()) RETURNING id; SELECT currval('n')
DELETE FROM job WHERE id < 0 AND g = ANY (ARRAY(SELECT claim())); SELECT currval('n')
SELECT count(*), sum(g + (SELECT claim())) FROM job WHERE id < 0 AND g = (SELECT nextval('n')); SELECT currval('n')
SELECT sum(g + (SELECT claim())) FROM job WHERE id < 0; SELECT currval('n')
SELECT id FROM job WHERE id = 1 AND (g = 1 OR g = (SELECT claim())) FOR UPDATE; SELECT currval('n')
WITH w AS MATERIALIZED (SELECT claim()) UPDATE job SET taken = true WHERE id = -1 AND g = (TABLE w); SELECT currval('n')
UPDATE job SET taken = true WHERE id < 9 AND g = (SELECT claim()) RETURNING id; SELECT currval('n')
UPDATE job SET taken = true WHERE h = (SELECT claim()) RETURNING id; SELECT currval('n')
-- A volatile function in FROM is called once for each row of the queries whose columns its arguments use.
SELECT ARRAY(SELECT (SELECT v + 0 * i.id FROM draw(k / k) v) FROM i) FROM o
SELECT ARRAY(SELECT (SELECT v + 0 * i.id FROM draw(k / k + 0 * id) v) FROM i) FROM o
SELECT ARRAY(SELECT (SELECT v + 0 * i.id FROM draw((SELECT k / k)) v) FROM i) FROM o
SELECT ARRAY(SELECT (SELECT max(v || id) FROM unnest(ARRAY[repeat('x', k) || nextval('n')]) v) FROM i) FROM o
SELECT ARRAY(SELECT (SELECT v + 0 * id FROM generate_series(nextval('n') + k, 1000000) v LIMIT 1) FROM i) FROM o
SELECT id, v FROM i, draw(id) v
-- A statement that writes computes a WITH query only as far as it reads it.
WITH w AS MATERIALIZED (SELECT nextval('n') v FROM job) INSERT INTO drawn SELECT v FROM w LIMIT 2 RETURNING p; SELECT currval('n')
WITH w AS (SELECT id, nextval('n') FROM generate_series(1, 9) id), x AS MATERIALIZED (TABLE w) UPDATE job SET taken = true WHERE id IN ((SELECT id FROM w LIMIT 1), (SELECT id FROM x OFFSET 2 LIMIT 1)) RETURNING id; SELECT currval('n')
WITH w AS MATERIALIZED (SELECT nextval('n') v FROM job), d AS (DELETE FROM drawn WHERE EXISTS (TABLE w)) SELECT v FROM w LIMIT 2; SELECT currval('n')
WITH w AS MATERIALIZED (SELECT id, nextval('n') FROM job) INSERT INTO job SELECT id + 299 FROM w LIMIT 400 ON CONFLICT (id) DO UPDATE SET g = 0; SELECT count(*), currval('n') FROM job
WITH w AS MATERIALIZED (SELECT 1 / (nextval('n') * 0 + 2 - id) v FROM generate_series(1, 9) id) INSERT INTO drawn SELECT v FROM w LIMIT 2
WITH w AS (SELECT nextval('n') v) INSERT INTO drawn SELECT 1 UNION ALL TABLE w LIMIT 1; SELECT currval('n')
WITH w AS (SELECT g % 50 g, nextval('n') v FROM generate_series(1, 200) g) INSERT INTO drawn SELECT k, (SELECT v FROM w WHERE g = k OFFSET 1 LIMIT 1) FROM unnest('{3,1,40,2,40,45}'::int[]) k RETURNING *; SELECT currval('n')
WITH w AS MATERIALIZED (SELECT g % 50 g, g v FROM generate_series(1, 3000) g) SELECT k, ARRAY(SELECT v FROM w WHERE g = k LIMIT k) FROM unnest('{3,1,30,2,45,77,49}'::int[]) k
WITH w AS (SELECT g, nextval('n') FROM generate_series(1, 3000) g) INSERT INTO u SELECT g FROM w LIMIT 2500 ON CONFLICT (id) DO UPDATE SET v = '{}'; SELECT count(*), currval('n') FROM u
-- A table that is looked up runs such a sub-select once.
SELECT id FROM o JOIN job ON id = k WHERE g IN (SELECT claim()); SELECT currval('n')
-- A correlated sub-select with side effects becomes a join only where it does in PostgreSQL.
SELECT id FROM i WHERE id IN (SELECT g FROM (SELECT g, h, nextval('n') v FROM job WHERE id < 9) s WHERE h = i.id AND v > 0) AND id + 0 < 0; SELECT currval('n')
SELECT id FROM i WHERE id < 0 AND NOT EXISTS (SELECT FROM (SELECT g, nextval('n') v FROM job WHERE id < 3) s WHERE g = i.id AND v > 0); SELECT currval('n')
SELECT id FROM job WHERE g + 0 < 0 AND NOT EXISTS (SELECT FROM (SELECT claim() v) s WHERE v = job.g); SELECT currval('n')
SELECT id FROM i WHERE EXISTS (WITH w AS (SELECT g, nextval('n') FROM generate_series(1, 9) g) SELECT FROM w WHERE g >= id); SELECT currval('n')
SELECT id FROM i WHERE (SELECT claim() + i.id) IN (SELECT g FROM job WHERE id < 9); SELECT currval('n')
-- A locking clause omits the rows that its own statement has changed.
CREATE TABLE acct (id int PRIMARY KEY, v int); INSERT INTO acct SELECT g, 0 FROM generate_series(1, 4) g
WITH l AS (SELECT * FROM acct FOR UPDATE), u AS (UPDATE acct SET v = v + 1 WHERE id = 2 RETURNING *) TABLE u UNION ALL TABLE l
WITH l AS (SELECT * FROM acct FOR UPDATE), u AS (UPDATE acct SET v = v + 1 WHERE id = 2 RETURNING *) TABLE l UNION ALL TABLE u
WITH l AS (SELECT * FROM acct WHERE id = 1 FOR UPDATE) UPDATE acct SET v = v + 1 WHERE id = 1 RETURNING v, (SELECT v FROM l)
WITH l AS (SELECT * FROM acct FOR UPDATE) UPDATE acct SET v = (SELECT v + 1 FROM l WHERE l.id = acct.id) RETURNING *
WITH l AS (SELECT * FROM acct WHERE id = 1 FOR UPDATE), u AS (UPDATE acct SET v = v + 1 WHERE id = 1 RETURNING *) SELECT l.v, u.v FROM l, u
WITH l AS (SELECT * FROM acct FOR SHARE), d AS (INSERT INTO drawn TABLE l) DELETE FROM acct WHERE id = 4; SELECT * FROM drawn WHERE p < 5 AND q < 9
TRUNCATE acct; INSERT INTO acct SELECT g, g FROM generate_series(1, 3) g; UPDATE acct SET v = (SELECT v FROM acct b WHERE b.id = acct.id - 1 FOR UPDATE) RETURNING *
WITH u AS (UPDATE acct SET v = 5 WHERE id = 2 RETURNING id), l AS (SELECT * FROM acct WHERE id = 2 FOR UPDATE) SELECT * FROM u LEFT JOIN l USING (id)
WITH u AS (UPDATE acct SET v = 6 WHERE id = 2 RETURNING id), l AS (SELECT * FROM acct WHERE id = 2 FOR UPDATE) SELECT * FROM u, l
-- So does one in the input of an upsert.
TRUNCATE acct; INSERT INTO acct VALUES (1, 10), (2, 20)
INSERT INTO acct SELECT g, (SELECT v FROM acct WHERE id = 3 - g FOR UPDATE) FROM generate_series(1, 2) g ON CONFLICT (id) DO UPDATE SET v = excluded.v RETURNING *
INSERT INTO acct SELECT g, l.v FROM generate_series(1, 2) g, LATERAL (SELECT v FROM acct WHERE id = 3 - g FOR SHARE) l ON CONFLICT (id) DO UPDATE SET v = excluded.v RETURNING *
-- In a join condition, it omits the row or is refused.
UPDATE acct SET v = 1; DO $$ BEGIN MERGE INTO acct a USING generate_series(1, 2) g ON a.id = g AND (SELECT v FROM acct b WHERE b.id = 3 - 2 * g + a.id FOR UPDATE) > 0 WHEN MATCHED THEN UPDATE SET v = 0; ASSERT (SELECT count(*) FROM acct WHERE v = 0) = 1; EXCEPTION WHEN feature_not_supported THEN NULL; END $$
-- A locking read in a WITH query of an upsert omits them too.
UPDATE acct SET v = id; WITH w AS MATERIALIZED (SELECT g, (SELECT v FROM acct WHERE id = 3 - g FOR UPDATE) FROM generate_series(1, 2) g) INSERT INTO acct TABLE w ON CONFLICT (id) DO UPDATE SET v = excluded.v RETURNING *
-- Each tenant claims its own jobs, whatever joins them to the target.
CREATE TABLE errand (id int PRIMARY KEY, code varchar(9) UNIQUE, tenant int, n int); INSERT INTO errand SELECT g, g, g % 2, 0 FROM generate_series(1, 12) g
CREATE TABLE errand_log (id int, tenant int, n int) PARTITION BY LIST (tenant); CREATE TABLE errand_log0 PARTITION OF errand_log FOR VALUES IN (0); CREATE TABLE errand_log1 PARTITION OF errand_log DEFAULT; INSERT INTO errand_log SELECT id, tenant, n FROM errand
UPDATE errand SET n = 1 FROM generate_series(0, 1) g, LATERAL (SELECT id FROM errand WHERE tenant = g AND n = 0 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 2) x WHERE errand.id = x.id RETURNING errand.id
UPDATE errand SET n = 2 FROM generate_series(0, 1) g, LATERAL (SELECT code FROM errand WHERE tenant = g AND n = 0 ORDER BY -id FOR UPDATE LIMIT 2) x WHERE errand.code = x.code RETURNING errand.id
WITH x AS (SELECT c FROM generate_series(0, 1) g, LATERAL (SELECT ctid c FROM errand WHERE tenant = g AND n = 0 FOR UPDATE SKIP LOCKED) l) DELETE FROM errand USING x WHERE errand.ctid = c RETURNING id
UPDATE errand SET n = 3 FROM generate_series(1::int8, 2) g, LATERAL (SELECT n FROM errand WHERE id = g FOR UPDATE) was WHERE errand.id = g RETURNING id, was.n
UPDATE errand_log SET n = 1 FROM generate_series(0, 1) g, LATERAL (SELECT id FROM errand_log WHERE tenant = g FOR UPDATE SKIP LOCKED LIMIT 2) x WHERE errand_log.id = x.id RETURNING errand_log.id
-- Two claims for one tenant get two jobs, or are refused.
DO $$ BEGIN UPDATE errand SET n = 4 FROM (VALUES (0), (0)) v (g), LATERAL (SELECT id FROM errand WHERE tenant = g ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1) x WHERE errand.id = x.id; ASSERT (SELECT count(*) FROM errand WHERE n = 4) = 2; EXCEPTION WHEN feature_not_supported THEN NULL; END $$
-- So it is below the join of an upsert.
UPDATE acct SET v = 1; DO $$ BEGIN INSERT INTO acct SELECT g FROM generate_series(1, 2) g, LATERAL (SELECT FROM acct WHERE id = least(g, 1) FOR UPDATE) l, errand WHERE errand.id = g ON CONFLICT (id) DO UPDATE SET v = 0; ASSERT (SELECT count(*) FROM acct WHERE v = 0) = 1; EXCEPTION WHEN feature_not_supported THEN NULL; END $$
UPDATE errand SET n = 5 FROM generate_series(0, 1) g, LATERAL (SELECT array_agg(id) ids FROM (SELECT id FROM errand WHERE tenant = g ORDER BY id FOR UPDATE LIMIT 2) s) x WHERE id = ANY (ids) RETURNING id
UPDATE errand j SET n = 6 FROM generate_series(0, 1) g WHERE tenant = g AND EXISTS (SELECT FROM errand WHERE id = j.id FOR UPDATE SKIP LOCKED) RETURNING id
-- A sub-select that is the key of the join claims one job for each tenant.
CREATE TABLE tenant (t int PRIMARY KEY); INSERT INTO tenant VALUES (0), (1)
UPDATE errand SET n = 7 FROM tenant WHERE id = (SELECT id FROM errand WHERE tenant = t ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1); SELECT id FROM errand WHERE n = 7 ORDER BY id
-- So does any other operand that an index can look up. The table is large enough for PostgreSQL to use one.
INSERT INTO errand SELECT g, g, 2, 0 FROM generate_series(13, 400) g; ANALYZE errand, tenant
UPDATE errand SET n = 0; UPDATE errand j SET n = 1 FROM tenant WHERE j.id = ANY (ARRAY(SELECT id FROM errand WHERE tenant = t AND n = 0 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 2)); SELECT id FROM errand WHERE n = 1 ORDER BY id
UPDATE errand SET n = 0; UPDATE errand j SET n = 1 FROM tenant WHERE j.id IN ((SELECT id FROM errand WHERE tenant = t AND n = 0 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1), (SELECT id FROM errand WHERE tenant = t AND n = 0 AND id > 6 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1)); SELECT id FROM errand WHERE n = 1 ORDER BY id
UPDATE errand SET n = 0; UPDATE errand j SET n = 1 FROM tenant WHERE j.id = (SELECT id FROM errand WHERE tenant = t AND n = 0 AND random() < 2 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1); SELECT id FROM errand WHERE n = 1 ORDER BY id
UPDATE errand SET n = 0; DELETE FROM errand j USING tenant WHERE j.id = ANY (ARRAY(SELECT id FROM errand WHERE tenant = t AND n = 0 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1)); SELECT id FROM errand WHERE id < 13 ORDER BY id
-- A read that returns each row once is not refused, however its rows reach the target.
UPDATE errand SET n = 0; UPDATE errand j SET n = 1 FROM tenant, unnest(ARRAY(SELECT id FROM errand WHERE tenant = t AND n = 0 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 2)) x WHERE j.id = x; SELECT id FROM errand WHERE n = 1 ORDER BY id
UPDATE errand SET n = 0; UPDATE errand j SET n = 1 FROM tenant, LATERAL (SELECT min(id)::text FROM (SELECT id FROM errand WHERE tenant = t AND n = 0 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 2) s) x WHERE j.id::text IS NOT DISTINCT FROM x.min; SELECT id FROM errand WHERE n = 1 ORDER BY id
UPDATE errand SET n = 0; UPDATE errand j SET n = 1 FROM tenant, LATERAL (SELECT * FROM (SELECT id FROM errand WHERE tenant = t AND n = 0 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1) a UNION ALL SELECT * FROM (SELECT id FROM errand WHERE tenant = t AND n = 0 AND id > 6 ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1) b) x WHERE j.id = x.id; SELECT id FROM errand WHERE n = 1 ORDER BY id
UPDATE errand SET n = 0; WITH RECURSIVE c (k) AS (SELECT 0 UNION SELECT (SELECT id FROM errand WHERE id > k ORDER BY id FOR UPDATE LIMIT 1) FROM c WHERE k < 6) UPDATE errand SET n = 1 FROM c WHERE id = k; SELECT id FROM errand WHERE n = 1 ORDER BY id
-- A key of a join with EXISTS claims one job for each tenant, or is refused.
UPDATE errand SET n = 0; DO $$ BEGIN UPDATE errand j SET n = 1 WHERE EXISTS (SELECT FROM tenant WHERE j.id = (SELECT id FROM errand WHERE tenant = t ORDER BY id FOR UPDATE SKIP LOCKED LIMIT 1)); ASSERT (SELECT count(*) FROM errand WHERE n = 1) = 2; EXCEPTION WHEN feature_not_supported THEN NULL; END $$

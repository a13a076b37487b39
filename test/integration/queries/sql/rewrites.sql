-- What the planner's rewrites and remembered sub-selects must not change, on tables with statistics.
CREATE TABLE a (id int PRIMARY KEY, k int)
CREATE TABLE b (id int, n int, PRIMARY KEY (id, n))
INSERT INTO a SELECT g, g % 3 FROM generate_series(1, 1200) g
INSERT INTO b SELECT g / 4, g % 4 FROM generate_series(0, 4399) g
CREATE SEQUENCE s
ANALYZE a, b
-- A volatile function runs for each outer row, also inside a WITH query.
SELECT count(DISTINCT (WITH w AS (SELECT nextval('s') + k * 0 r) SELECT r FROM w)) FROM a WHERE id < 50
SELECT count(DISTINCT (WITH w AS (SELECT nextval('s') + k * 0 r), v AS (TABLE w) SELECT (TABLE v))) FROM a WHERE id < 50
-- A volatile condition takes or leaves the rows of its own join, with all their later partners.
SELECT DISTINCT count(*) FROM a x JOIN a y ON x.id = y.id AND random() < 0.5 LEFT JOIN b ON b.id = x.id WHERE x.id < 900 GROUP BY x.id
-- The condition of a left join does not fail on rows that the joins before it drop.
SELECT count(*) FROM a JOIN b ON b.id = a.k AND b.id + 0 > 0 LEFT JOIN a d ON d.id = 10 / a.k
SELECT count(*) FROM a CROSS JOIN (VALUES (1), (2)) v JOIN b ON b.id = a.k AND b.id + 0 > 0 LEFT JOIN a d ON d.id = 10 / a.k
-- With OFFSET 0, only the groups that are asked for are summed up.
CREATE TABLE f AS SELECT k, CASE k WHEN 0 THEN 1e308::float8 ELSE 1 END v FROM a
SELECT id, (SELECT sum(v) FROM f WHERE f.k = a.id OFFSET 0) FROM a WHERE id < 30
-- A comparison guards the terms that are written before it, whether or not an index serves it.
CREATE TABLE attribute AS SELECT k, CASE k WHEN 0 THEN 'none' ELSE '5' END val, current_date - 400 + k * 300 AS day FROM a
SELECT count(*) FROM attribute WHERE val::int > 4 AND k > 0
SELECT count(*) FROM attribute WHERE 5 / k > 4 AND val <> '' AND k IN (1, 2)
SELECT count(*) FROM attribute WHERE val::int + 1 > 4 AND day > current_date - 200
DELETE FROM attribute WHERE val::int > 4 AND k BETWEEN 1 AND 2
-- A query without a join keeps the order of its source.
CREATE TABLE runner (id int PRIMARY KEY, name text, club int); INSERT INTO runner SELECT n, 'runner ' || n, n % 700 FROM generate_series(1, 3000) n; ANALYZE runner
SELECT ARRAY(SELECT (SELECT name FROM runner WHERE id = lane) FROM unnest(ARRAY[9, 7000, 12, 5]) lane)
SELECT ARRAY(SELECT (lane, place, (SELECT max(id) FROM runner WHERE club = lane))::text FROM unnest(ARRAY[9, 7000, NULL, 12, 5]) WITH ORDINALITY u (lane, place))
SELECT ARRAY(SELECT lane FROM unnest(ARRAY[9, 7000, 12, 5]) lane WHERE EXISTS (SELECT FROM runner WHERE club = lane OFFSET 0)), ARRAY(SELECT lane FROM unnest(ARRAY[9, 7000, 12, 5]) lane WHERE EXISTS (SELECT FROM runner WHERE id = lane))
-- A sub-select sees the value that a grouping has chosen among equal ones.
CREATE EXTENSION citext; CREATE COLLATION blind (provider = icu, locale = 'und-u-ks-level2', deterministic = false)
CREATE TABLE alike (id int PRIMARY KEY, c citext, t text COLLATE blind, n numeric, f float8, i interval); INSERT INTO alike VALUES (1, 'A', 'A', 1.0, 0, '1 day'), (2, 'a', 'a', 1.00, '-0', '24 hours')
CREATE TABLE spelled (s text PRIMARY KEY); INSERT INTO spelled VALUES ('A'), ('1.0'), ('0'), ('1 day')
SELECT id FROM (SELECT DISTINCT ON (c) * FROM alike ORDER BY c, id) z WHERE NOT EXISTS (SELECT FROM spelled WHERE s = c::text)
SELECT id FROM (SELECT DISTINCT ON (c) * FROM alike ORDER BY c, id) z WHERE (NOT EXISTS (SELECT FROM spelled WHERE s = c::text)) IS TRUE
SELECT id FROM (SELECT DISTINCT ON (c) * FROM alike ORDER BY c, id) z WHERE c::text IN (SELECT lower(s) FROM spelled)
SELECT id FROM (SELECT DISTINCT ON (t) * FROM alike ORDER BY t, id) z WHERE NOT EXISTS (SELECT FROM spelled WHERE s = t COLLATE "C")
SELECT id FROM (SELECT DISTINCT ON (n) * FROM alike ORDER BY n, id) z WHERE NOT EXISTS (SELECT FROM spelled WHERE s = n::text)
SELECT id FROM (SELECT DISTINCT ON (f) * FROM alike ORDER BY f, id) z WHERE f::text NOT IN (SELECT s FROM spelled)
SELECT id FROM (SELECT DISTINCT ON (i) * FROM alike ORDER BY i, id) z WHERE NOT EXISTS (SELECT FROM spelled WHERE s = i::text)
SELECT * FROM (SELECT id, count(*) OVER (PARTITION BY n), n FROM alike) z WHERE n::text NOT IN (SELECT s FROM spelled)
SELECT count(*) FROM (SELECT n FROM alike GROUP BY n HAVING count(*) = 1 AND n::text NOT IN (SELECT s FROM spelled)) z
-- A join stays above a sort if its condition can fail, and keeps the order of the sort's equal rows.
SELECT id FROM (SELECT id FROM runner ORDER BY name) z WHERE 3000 / (999 - id) IN (SELECT id FROM runner) LIMIT 1
SELECT * FROM (SELECT DISTINCT ON (club) club, id FROM (SELECT * FROM runner ORDER BY club, id DESC) r) z WHERE club IN (SELECT x FROM unnest(ARRAY[5, 3]) x)
-- A LIMIT ends a recursion that a sub-select filters.
SET statement_timeout = '20s'
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT n FROM r WHERE n IN (SELECT club FROM runner) LIMIT 3
WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT n FROM r WHERE NOT EXISTS (SELECT FROM runner WHERE club = n) LIMIT 1
WITH RECURSIVE r (n) AS MATERIALIZED (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT n, (SELECT count(*) FROM runner WHERE club = n) FROM r WHERE n IN (SELECT club FROM runner) LIMIT 2
RESET statement_timeout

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

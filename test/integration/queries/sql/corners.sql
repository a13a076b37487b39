-- What random statements (test/differential) have found.
CREATE TABLE c (k int PRIMARY KEY, n int, j json, p point, a text[])
INSERT INTO c VALUES (1, 0, '{}', '(1,2)', '{}'), (2, 5, '[1]', NULL, NULL)
-- A column in a strict call with NULL is still a column.
SELECT n + NULL, count(*) FROM c
SELECT (SELECT max(c.n + NULL)) FROM c
SELECT k FROM c WHERE (SELECT min(1) FILTER (WHERE c.n < NULL)) = 1
SELECT max(n) + NULL FROM c
SELECT 1 / n + NULL FROM c
SELECT k FROM c WHERE k = NULL
SELECT generate_series(1, 2) + NULL::int + k FROM c WHERE false
SELECT (SELECT c.n), count(*) FROM c
SELECT n IN (SELECT 1), count(*) FROM c
SELECT count(*) FILTER (WHERE max(n) > 1) FROM c
-- Types without an order.
SELECT j FROM (SELECT k, point(k, k) AS j FROM c) c ORDER BY j
SELECT j FROM (SELECT k, point(k, k) AS j FROM c) c GROUP BY j
SELECT DISTINCT j FROM (SELECT k, point(k, k) AS j FROM c) c
SELECT j FROM (SELECT k, point(k, k) AS j FROM c) c UNION SELECT j FROM (SELECT k, point(k, k) AS j FROM c) c
SELECT j FROM c UNION ALL SELECT j FROM c
SELECT count(DISTINCT j) FROM (SELECT k, point(k, k) AS j FROM c) c
SELECT array_agg(k ORDER BY j) FROM (SELECT k, point(k, k) AS j FROM c) c
SELECT rank() OVER (PARTITION BY j) FROM (SELECT k, point(k, k) AS j FROM c) c
SELECT rank() OVER (ORDER BY j) FROM (SELECT k, point(k, k) AS j FROM c) c
SELECT greatest(j, j) FROM c
SELECT j, p, count(*) FROM c GROUP BY k
SELECT DISTINCT ON (n) j FROM c
-- The first statement that a shard sees fails, and the transaction goes on.
BEGIN
SAVEPOINT s
DELETE FROM c WHERE 1 / n = 1
ROLLBACK TO s
SELECT k FROM c
UPDATE c SET n = 6 WHERE k = 2
SAVEPOINT s
SELECT k FROM c WHERE 1 / n = 1 FOR UPDATE
ROLLBACK TO s
COMMIT
BEGIN
SAVEPOINT s
SELECT k FROM c WHERE 1 / n = 1 FOR UPDATE
ROLLBACK TO s
SELECT k, n FROM c
COMMIT
-- Functions and casts.
SELECT array_position('{}'::int[], 2, NULL), array_position('{1}'::int[], NULL, NULL)
SELECT array_position('{1}'::int[], 2, NULL)
SELECT make_timestamp(-1, 5, -1, 0, 0, 0)
SELECT make_date(-1, 5, -1)
SELECT (-3)::int2::oid::int8, (n - 3)::int2::oid::int8 FROM c
SELECT NULL::int4range::int4multirange, int4multirange(NULL::int4range)
SELECT to_date('245118721 ', 'JCC ')
SELECT CASE '12'::int8 WHEN '2'::int8 THEN 'abc'::varchar ELSE NULLIF('b'::varchar, NULL::varchar) END FROM c GROUP BY a
SELECT 'at '::text || '10.1.2.3'::inet, '::1'::inet || '.'::text, quote_literal('10.1.2.3/8'::inet), concat('::1'::inet)
SELECT 'b' ~ '{1,NULL}'
SELECT 'b' ~ 'b{1,x}'
SELECT 'b' ~ 'b{1'
SELECT 'b' ~ 'b{1,2}', '{x' ~ '{x', '((' ~ '\({2}', '{1' ~ '\{1'
SELECT money(sqrt(2))
SELECT degrees(1e308::float8)
SELECT radians(5e-324::float8)
SELECT degrees(0), radians(0), degrees('Infinity'), radians('NaN')
SELECT uuid(1)
SELECT daterange(NULL, '5874897-12-31', '[]')
SELECT daterange(NULL, '5874897-12-30', '[]'), daterange(NULL, 'infinity', '[]')
-- A value that does not fit the type that it is compared with is still finite.
SELECT d, t, d < t, t > d, d < t::timestamptz FROM (VALUES (date '300000-01-01')) a (d), unnest('{infinity,-infinity,2000-01-01}'::timestamp[]) t
SET timezone = 'America/New_York'
SELECT t < 'infinity'::timestamptz, t > '2000-01-01'::timestamptz FROM (VALUES (timestamp '294276-12-31 23:00')) a (t)
SET timezone = 'Asia/Tokyo'
SELECT d > '-infinity'::timestamptz, d::timestamp > '-infinity'::timestamptz, d < '2000-01-01'::timestamptz FROM (VALUES (date '4714-11-24 BC')) a (d)
RESET timezone

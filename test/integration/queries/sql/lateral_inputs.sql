-- A column that only a lateral item or a set-returning function reads is not copied into the rows that are sorted or joined.
-- With a copy in each row, 2,000 rows would take 800 MB and spill.
CREATE TABLE docs (id int PRIMARY KEY, j jsonb, a text[])
INSERT INTO docs SELECT 1, jsonb_build_object('pad', repeat('x', 400000), 'list', jsonb_agg(g)), array_agg(repeat('x', 200) || g) FROM generate_series(1, 2000) g
CREATE FUNCTION spills(q text) RETURNS bool LANGUAGE plpgsql AS $$ DECLARE plan json; BEGIN EXECUTE 'EXPLAIN (ANALYZE, FORMAT JSON) ' || q INTO plan; RETURN plan::text LIKE '%Disk%'; END $$
SELECT spills($$SELECT x FROM docs, jsonb_array_elements(j->'list') x ORDER BY x$$)
SELECT spills($$SELECT id, x FROM docs LEFT JOIN unnest(a) x ON true ORDER BY x$$)
SELECT spills($$SELECT jsonb_array_elements(j->'list') FROM docs ORDER BY 1$$)
SELECT spills($$SELECT DISTINCT ON (x) x, id FROM docs, unnest(a) x ORDER BY x, id$$)
SELECT spills($$SELECT x, rank() OVER (ORDER BY x) FROM docs, unnest(a) x$$)
SELECT spills($$SELECT x, y FROM docs, jsonb_array_elements(j->'list') x JOIN generate_series(1, 5000) g ON g = x::int, generate_series(g, g + 1) y ORDER BY y$$)
SELECT spills($$SELECT unnest(b) FROM (SELECT a || 'y'::text b FROM docs) d ORDER BY 1$$)
-- An input that something else reads too stays.
TRUNCATE docs
INSERT INTO docs VALUES (1, '[1, 2]', '{a,b}'), (2, '[3]', '{}'), (3, '[]', NULL)
SELECT j, x FROM docs, jsonb_array_elements(j) x ORDER BY x
SELECT x FROM docs, jsonb_array_elements(j) x ORDER BY j, x
SELECT x, y FROM docs, jsonb_array_elements(j) x, jsonb_array_elements(j) y ORDER BY x, y
SELECT x, y FROM docs, jsonb_array_elements(j) x JOIN generate_series(1, 2) g ON g = x::int, unnest(a || j::text) y ORDER BY x, y
SELECT x, (SELECT count(*) FROM jsonb_array_elements(j)) FROM docs, jsonb_array_elements(j) x ORDER BY x
SELECT x, s.* FROM docs, jsonb_array_elements(j) x, LATERAL (WITH c AS MATERIALIZED (SELECT j) SELECT (SELECT * FROM c) OFFSET 0) s ORDER BY x
SELECT x, y FROM docs, jsonb_array_elements(j) x, LATERAL (SELECT y FROM unnest(a) z, jsonb_array_elements(j) y OFFSET 0) s ORDER BY x, y
SELECT id, x FROM docs LEFT JOIN jsonb_array_elements(j) x ON j <> '[3]' ORDER BY id, x
SELECT x, s.* FROM docs, jsonb_array_elements(j) x, LATERAL (SELECT j UNION SELECT x) s
SELECT x, s.* FROM docs, jsonb_array_elements(j) x, LATERAL (SELECT DISTINCT ON (j) j, count(*) OVER (PARTITION BY j) FROM unnest('{1,2}'::int[]) GROUP BY j) s
SELECT x, s.* FROM docs, jsonb_array_elements(j) x, LATERAL (WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < jsonb_array_length(j)) TABLE r) s
SELECT x, o.id FROM docs d, jsonb_array_elements(j) x, LATERAL (SELECT id FROM docs LIMIT jsonb_array_length(d.j) * 3 % 6) o
SELECT count(*) FROM docs, unnest(a)
SELECT j, count(*) FROM docs, jsonb_array_elements(j) GROUP BY j
SELECT x FROM docs, jsonb_array_elements(j) x ORDER BY x FOR UPDATE OF docs
UPDATE docs d SET a = ARRAY[x::text] FROM docs o, jsonb_array_elements(o.j) x WHERE d.id = x::int RETURNING d.id, d.a, o.j

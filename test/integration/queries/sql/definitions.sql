CREATE TYPE hue AS ENUM ('red', 'green')
CREATE TYPE spot AS (x int, tag text)
CREATE DOMAIN code AS varchar(8) DEFAULT 'n/a' CHECK (VALUE <> '' AND length(VALUE) < 8)
CREATE TABLE d (id serial PRIMARY KEY, i int DEFAULT -1, b bigint DEFAULT '0', s smallint DEFAULT 2 + 3, n numeric(6, 2) DEFAULT 1.50, f float8 DEFAULT '1e3', v varchar(10) DEFAULT 'it''s', c char(3) DEFAULT 'a', t text DEFAULT lower('A') || 1, ok bool DEFAULT 'yes', at timestamptz DEFAULT current_timestamp(3), day date DEFAULT 'Jan 2 2020', span interval DEFAULT '90 min', a int[] DEFAULT '{ 1, 2}', vs varchar[] DEFAULT ARRAY[]::varchar[], h hue DEFAULT 'red', p spot DEFAULT ROW(1, 'x'), k code DEFAULT 'k', j jsonb DEFAULT '{"b":1,"a":[]}', "Odd" timestamp DEFAULT (now() AT TIME ZONE 'utc'), g numeric GENERATED ALWAYS AS (n * i + 1) STORED, u uuid DEFAULT gen_random_uuid(), z1 text DEFAULT NULL, z2 varchar(3) DEFAULT NULL)
CREATE TABLE e (id int, b int, note text)
SELECT adnum, pg_get_expr(adbin, adrelid), pg_get_expr(adbin, adrelid, true) FROM pg_attrdef WHERE adrelid = 'd'::regclass
SELECT column_name::text, column_default::text, generation_expression::text FROM information_schema.columns WHERE table_name = 'd'
ALTER TABLE d ADD CONSTRAINT c1 CHECK (i > 0 AND (b < 10 OR NOT ok) AND n >= 0)
ALTER TABLE d ADD CONSTRAINT c2 CHECK (v IN ('a', 'b') AND t NOT IN ('x', 'y') AND i IN (1) AND s IN (1, 2, i))
ALTER TABLE d ADD CONSTRAINT c3 CHECK (f BETWEEN 0 AND 1.5 OR i NOT BETWEEN SYMMETRIC 3 AND -3)
ALTER TABLE d ADD CONSTRAINT c4 CHECK (v LIKE 'a%' AND t NOT ILIKE 'b!%' ESCAPE '!' AND c ~ 'x' AND t SIMILAR TO 'a+')
ALTER TABLE d ADD CONSTRAINT c5 CHECK ((i + s) * b - (i - 1) / 2 - (s - 1) > -i)
ALTER TABLE d ADD CONSTRAINT c6 CHECK (CASE WHEN ok THEN i WHEN v IS NULL THEN 2.5 END > CASE h WHEN 'red' THEN 1 ELSE 0 END)
ALTER TABLE d ADD CONSTRAINT c7 CHECK (coalesce(v, 'x') <> nullif(t, '') AND greatest(i, b, 3) > 0)
ALTER TABLE d ADD CONSTRAINT c8 CHECK (i IS DISTINCT FROM 2 AND v IS NOT DISTINCT FROM t AND (i > 0) IS NOT TRUE)
ALTER TABLE d ADD CONSTRAINT c9 CHECK (i = ANY (a) AND v <> ALL ('{x}') AND a[1] > 0 AND a[1:2] <> ARRAY[1, s])
ALTER TABLE d ADD CONSTRAINT c10 CHECK ((p).x > 0 AND k <> 'z' AND h IN ('red', 'green') AND p <> ROW(1, 'a')::spot)
ALTER TABLE d ADD CONSTRAINT c11 CHECK ((i, b) < (1, 2) AND (i, v) = (1, 'a'))
ALTER TABLE d ADD CONSTRAINT c12 CHECK (char_length(trim(v)) > 0 AND substring(t FROM 2 FOR 1) = left(v, 1) AND position('a' IN t) > 0)
ALTER TABLE d ADD CONSTRAINT c13 CHECK (extract(year FROM day) > 2000 AND day < date '2100-01-01' + interval '1 day')
ALTER TABLE d ADD CONSTRAINT c14 CHECK ((v || t)::varchar = 'a'::varchar(2) AND (i + 1)::text <> b::numeric(4)::text)
ALTER TABLE d ADD CONSTRAINT c15 CHECK (j ->> 'a' = 'b' AND j ? 'c' AND (j -> 0)::int > 1 AND j['k'] IS NULL)
ALTER TABLE d ADD CONSTRAINT c16 CHECK (t COLLATE "C" > 'a' AND concat('a', i) <> 'x'::code AND make_interval(days => i) > '1 day')
ALTER TABLE d ADD CONSTRAINT c17 CHECK (ok)
ALTER TABLE d ADD CONSTRAINT c18 CHECK (b <> 3000000000 AND n <> -1.5 AND n <> 1e3)
SELECT conname, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true), pg_get_expr(conbin, conrelid) FROM pg_constraint WHERE connamespace = 'public'::regnamespace
SELECT typdefault FROM pg_type WHERE typname = 'code'
CREATE INDEX i1 ON d (lower(v), (i + 1) DESC, (i::text), coalesce(b, 0), (j ->> 'a')) WHERE v = 'x' AND at IS NULL
SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_indexdef(indexrelid, 2, true), pg_get_indexdef(indexrelid, 2, false), pg_get_expr(indexprs, indrelid), pg_get_expr(indpred, indrelid, true) FROM pg_index WHERE indrelid = 'd'::regclass
CREATE POLICY own ON d USING (v = current_user AND EXISTS (SELECT FROM e WHERE e.b = i)) WITH CHECK (ok)
SELECT qual, with_check FROM pg_policies
DROP POLICY own ON d
CREATE VIEW v1 AS SELECT *, 1, 'a' AS lit, NULL AS nothing, 'red'::hue FROM e WHERE b > 0 ORDER BY 2 DESC, lower(note) NULLS FIRST LIMIT 3 OFFSET 1
CREATE VIEW v2 AS SELECT DISTINCT ON (v) v, CASE WHEN ok THEN 1 END AS flag, note FROM d JOIN e ON e.id = d.id LEFT JOIN (SELECT max(id) AS top FROM e) m ON top = i, generate_series(1, i) gs
CREATE VIEW v3 AS SELECT i + 1 AS next, count(*), string_agg(DISTINCT v, ','), array_agg(b ORDER BY b DESC) FILTER (WHERE ok), percentile_cont(0.5) WITHIN GROUP (ORDER BY i), rank('a') WITHIN GROUP (ORDER BY t) FROM d GROUP BY 1, v HAVING sum(n) > 0
CREATE VIEW v4 AS SELECT id, grouping(id, b) FROM e GROUP BY ROLLUP (id, (b, note)), GROUPING SETS ((), id, (id, b))
CREATE VIEW v5 AS SELECT rank() OVER w, sum(b) OVER (w ROWS BETWEEN 1 PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE TIES), count(*) OVER () FROM e WINDOW w AS (PARTITION BY note ORDER BY id)
CREATE VIEW v6 AS SELECT id, NULL AS x FROM e UNION SELECT i, day FROM d UNION ALL (SELECT 1, NULL::date EXCEPT (SELECT b, NULL FROM e LIMIT 1)) ORDER BY id
CREATE VIEW v7 AS WITH RECURSIVE r (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM r WHERE n < 3), unread AS MATERIALIZED (TABLE e) SELECT * FROM r
CREATE VIEW v8 AS SELECT (SELECT max(id) FROM e), ARRAY(SELECT b FROM e x WHERE x.id = e.id) FROM e WHERE NOT EXISTS (SELECT 1 FROM d WHERE i = e.b) AND note IN (SELECT v FROM d) AND (id, b) < ALL (SELECT i, s FROM d)
CREATE VIEW v9 AS SELECT id, b, j.note FROM d FULL JOIN (e CROSS JOIN (VALUES (1, 'a'), (2, NULL)) vals (one)) j USING (id, b)
CREATE VIEW v10 AS SELECT e, row_to_json(e), (p).*, nextval('d_id_seq') FROM ONLY e, d FOR UPDATE OF d SKIP LOCKED
CREATE VIEW v11 AS VALUES (1, 'a')
CREATE VIEW v12 AS SELECT * FROM unnest(ARRAY[1], ARRAY['a']) WITH ORDINALITY u (x, y), json_to_record('{}') AS r (a int, b varchar(2)), e AS s (s1, s2) TABLESAMPLE system (10)
CREATE VIEW v13 AS SELECT relname, table_name FROM pg_class, information_schema.tables WHERE oid = 'e'::regclass
CREATE VIEW v14 AS WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n FROM r) CYCLE n SET seen USING way SELECT n, seen FROM r
SELECT relname, pg_get_viewdef(oid), pg_get_viewdef(oid, true) FROM pg_class WHERE relkind = 'v' AND relnamespace = 'public'::regnamespace
ALTER TABLE e RENAME id TO one
ALTER TABLE e ADD COLUMN id int
ALTER TABLE e RENAME TO x
SET search_path = ''
SELECT relname, pg_get_viewdef(oid), pg_get_viewdef(oid, true) FROM pg_class WHERE relkind = 'v' AND relnamespace = 'public'::regnamespace
SELECT pg_get_viewdef('public.v2'::regclass, 60), pg_get_viewdef('public.v1'::regclass, -1)

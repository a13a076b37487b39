CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false)
CREATE COLLATION ai (provider = icu, locale = 'und-u-ks-level1', deterministic = false)
CREATE COLLATION ci_copy FROM ci
CREATE COLLATION by_libc (locale = 'C', deterministic = false)
SELECT collname, collisdeterministic, colllocale FROM pg_collation WHERE collname IN ('ci', 'ai', 'ci_copy') ORDER BY 1
SELECT 'a' = 'A' COLLATE ci, 'é' = 'E' COLLATE ci, 'é' = 'E' COLLATE ai, 'a' <> 'A' COLLATE ci_copy, 'a' < 'A' COLLATE ci, 'a' >= 'A' COLLATE ci
SELECT 'a  '::char(3) = 'A'::char(2) COLLATE ci, 'a'::name = 'A' COLLATE ci, 'a'::varchar = 'A'::text COLLATE ci, E'e\u0301' = 'é' COLLATE ci
CREATE TABLE t (id int PRIMARY KEY, x text COLLATE ci, y text COLLATE ai, plain text, list text[] COLLATE ci)
INSERT INTO t VALUES (1, 'abc', 'abc', 'abc', '{a,b}'), (2, 'ABC', 'äbc', 'ABC', '{A,B}'), (3, 'Abc', 'x', 'Abc', '{a,NULL}'), (4, 'def', 'DÉF', 'def', '{}'), (5, NULL, NULL, NULL, NULL), (6, 'DEF', 'def', 'x', '{A,NULL}'), (7, 'äbc', 'g', 'g', '{{a,b}}')
SELECT id FROM t WHERE x = 'aBC'
SELECT id FROM t WHERE x <> 'aBC'
SELECT id FROM t WHERE x COLLATE "C" = 'ABC'
SELECT id FROM t WHERE plain COLLATE ci = 'ABC'
SELECT id FROM t WHERE x = plain
SELECT id FROM t WHERE x = y
SELECT id FROM t WHERE x = y COLLATE ai
SELECT id, x IN ('ABC', 'q'), x NOT IN ('ABC', 'q'), x IN ('dEf', NULL), x IN (plain, 'Def'), x = ANY ('{aBc}'), x <> ALL ('{aBc,deF}'), x > ANY ('{ABC}') FROM t
SELECT id, x IS DISTINCT FROM 'ABC', x IS NOT DISTINCT FROM upper(x), nullif(x, 'aBc'), CASE x WHEN 'DeF' THEN 1 ELSE 0 END, x BETWEEN 'ABC' AND 'abc' FROM t
SELECT id, (x, id) = ('ABC', 1), (x, id) > ('ABC', 1), (x, 1) IN (('DEF', 1), ('z', 2)) FROM t
SELECT id, list = '{A,b}', list @> '{B}', list <@ '{A,B}', list && '{A}', list IN ('{a,B}', '{a,null}'), 'A' = ANY (list), list < '{A,B}' FROM t
SELECT id, array_position(list, 'B'), array_positions(list, 'A') FROM t WHERE id < 7
SELECT id FROM t ORDER BY x, id DESC
SELECT id FROM t ORDER BY list, id DESC
SELECT count(*) FROM (SELECT FROM t ORDER BY x FETCH FIRST 1 ROW WITH TIES) s
SELECT lower(x), count(*) FROM t GROUP BY x
SELECT lower(x), count(*) FROM t GROUP BY x HAVING x = 'ABc'
SELECT lower(x), grouping(x), count(*) FROM t GROUP BY ROLLUP (x)
SELECT count(*) FROM t GROUP BY x COLLATE "C"
SELECT count(*) FROM t GROUP BY plain COLLATE ci
SELECT count(*) FROM t GROUP BY list
SELECT lower(x) FROM (SELECT DISTINCT x FROM t) s
SELECT lower(x), even FROM (SELECT DISTINCT x, id % 2 = 0 AS even FROM t ORDER BY 1 DESC, 2 LIMIT 4) s
SELECT DISTINCT ON (x) id FROM t ORDER BY x, id DESC
SELECT count(*) FROM (SELECT DISTINCT ON (x) id FROM t) s
SELECT count(DISTINCT x), count(DISTINCT y), count(DISTINCT plain), count(DISTINCT plain COLLATE ci), lower(min(x)), lower(max(x)) FROM t
SELECT lower(string_agg(DISTINCT x, ',')), lower(array_agg(DISTINCT x ORDER BY x DESC)::text), string_agg(DISTINCT x, ',') FILTER (WHERE id = 2) FROM t
SELECT id % 2, lower(string_agg(DISTINCT x, ',')), string_agg(id::text, ',' ORDER BY x, id) FROM t GROUP BY 1
SELECT id, count(*) OVER (PARTITION BY x), rank() OVER (ORDER BY x), sum(id) OVER (ORDER BY x DESC), row_number() OVER (PARTITION BY x ORDER BY id) FROM t
SELECT lower(x) FROM (SELECT x FROM t UNION SELECT 'GHI' UNION SELECT 'ghi') s
SELECT lower(x) FROM (SELECT x FROM t INTERSECT SELECT 'aBc') s
SELECT lower(x) FROM (SELECT x FROM t INTERSECT ALL SELECT plain FROM t WHERE id > 1) s
SELECT lower(x) FROM (SELECT x FROM t EXCEPT SELECT 'aBc') s
SELECT lower(x) FROM (SELECT x FROM t EXCEPT ALL SELECT 'aBc') s
SELECT x FROM t UNION SELECT y FROM t
WITH RECURSIVE r (x) AS (SELECT 'a'::text COLLATE ci UNION SELECT CASE WHEN x = 'A' THEN 'B' ELSE 'A' END FROM r) SELECT * FROM r
WITH c AS MATERIALIZED (SELECT DISTINCT x FROM t) SELECT count(*) FROM c, c AS d WHERE c.x = d.x
SELECT a.id, b.id FROM t a JOIN t b USING (x)
SELECT a.id, b.id FROM t a FULL JOIN t b ON a.x = b.plain
SELECT id FROM t WHERE x IN (SELECT upper(plain) FROM t WHERE id > 3)
SELECT id FROM t WHERE x NOT IN (SELECT upper(plain) FROM t WHERE id = 4)
SELECT id, (SELECT count(*) FROM t b WHERE b.x = a.x), EXISTS (SELECT FROM t b WHERE b.x = a.x AND b.id > a.id) FROM t a
SELECT a.id, b.id FROM t a JOIN t b ON a.x = b.x WHERE a.x COLLATE "C" = 'abc'
SELECT id FROM t WHERE x LIKE 'a%'
SELECT id FROM t WHERE x ILIKE 'a%'
SELECT id FROM t WHERE x LIKE ANY ('{a%}')
SELECT id FROM t WHERE x ~ 'a'
SELECT id FROM t WHERE x SIMILAR TO 'a%'
SELECT regexp_matches(x, 'a') FROM t
SELECT position('a' IN x) FROM t
SELECT replace(x, 'a', 'b') FROM t
SELECT split_part(x, 'b', 1) FROM t
SELECT starts_with(x, 'a') FROM t
SELECT id, upper(x), length(x), substring(x, 2), x || 'z' = 'ABCZ' FROM t WHERE x COLLATE "C" LIKE 'a%'
CREATE INDEX ON t (x text_pattern_ops)
CREATE UNIQUE INDEX t_once ON t (x)
CREATE INDEX ON t (x)
CREATE INDEX ON t (plain COLLATE ci DESC)
CREATE INDEX ON t (list)
SELECT id FROM t WHERE x = 'aBC'
SELECT id FROM t WHERE x COLLATE "C" = 'ABC'
SELECT id FROM t WHERE plain = 'ABC'
SELECT id FROM t WHERE plain COLLATE ci = 'ABC'
SELECT id FROM t WHERE x IN ('ABC', 'abc', 'DeF')
SELECT id FROM t WHERE x > 'ABC' AND x <= 'def'
SELECT id FROM t WHERE x IS NULL
SELECT id FROM t WHERE list = '{A,b}'
SELECT x FROM t WHERE x = 'aBC' ORDER BY x COLLATE "C"
SELECT x FROM t WHERE x = 'aBC' ORDER BY x, id
SELECT DISTINCT plain FROM t
SELECT DISTINCT x COLLATE "C" FROM t
SELECT min(x COLLATE "C"), max(plain) FROM t
CREATE TABLE users (name text COLLATE ci PRIMARY KEY, mail varchar(20) COLLATE ci UNIQUE, n int DEFAULT 0 CHECK (mail NOT IN ('root', 'x')))
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'users'::regclass ORDER BY 1
INSERT INTO users VALUES ('Ann', 'ann@x'), ('Bob', 'bob@x'), ('Cy', NULL), ('Di', NULL)
INSERT INTO users VALUES ('ANN', 'other')
INSERT INTO users VALUES ('Eve', 'BOB@X')
INSERT INTO users VALUES ('Eve', 'ROOT')
INSERT INTO users VALUES ('Eve', 'e'), ('EVE', 'f')
INSERT INTO users VALUES ('ANN', 'other') ON CONFLICT (name) DO UPDATE SET n = users.n + 1 RETURNING *
INSERT INTO users VALUES ('Eve', 'BOB@X'), ('Eve', 'e'), ('eve', 'f') ON CONFLICT DO NOTHING RETURNING *
INSERT INTO users VALUES ('Fay'), ('FAY') ON CONFLICT (name) DO UPDATE SET n = 9
MERGE INTO users USING (VALUES ('BOB'), ('Gus')) v (name) ON users.name = v.name WHEN MATCHED THEN UPDATE SET n = 5 WHEN NOT MATCHED THEN INSERT VALUES (v.name)
UPDATE users SET name = 'ANN', mail = 'ANN@X' WHERE name = 'ann'
UPDATE users SET name = 'BOB' WHERE name = 'cy'
SELECT name FROM users WHERE mail = 'Ann@x'
SELECT * FROM users ORDER BY name
SELECT name FROM users WHERE name >= 'bob' ORDER BY name DESC LIMIT 3
SELECT v, name FROM (VALUES ('ann'), ('Ann'), ('BOB'), ('no')) v (v) LEFT JOIN users ON name = v
CREATE TABLE posts (id int PRIMARY KEY, author text COLLATE ci REFERENCES users ON UPDATE CASCADE ON DELETE CASCADE)
CREATE TABLE likes (who text COLLATE ci REFERENCES users, mail text COLLATE ci REFERENCES users (mail) ON DELETE SET NULL DEFERRABLE)
INSERT INTO posts VALUES (1, 'ann'), (2, 'Ann'), (3, 'BOB'), (4, 'eVe'), (5, 'gUS')
INSERT INTO posts VALUES (9, 'nobody')
INSERT INTO likes VALUES ('CY', 'BOB@x'), ('di', NULL)
DELETE FROM users WHERE name = 'cy'
DELETE FROM users WHERE name IN ('cy', 'di')
UPDATE users SET name = 'cY' WHERE name = 'cy'
UPDATE users SET name = 'Cyril' WHERE name = 'cy'
UPDATE users SET name = 'aNN' WHERE name = 'ann'
CREATE INDEX ON likes (who COLLATE "C")
DELETE FROM users WHERE name = 'di'
CREATE INDEX ON likes (who)
DELETE FROM users WHERE name = 'di'
DELETE FROM users WHERE name IN ('bob', 'eve')
SELECT * FROM posts
SELECT * FROM likes
CREATE TABLE later (x text, y text COLLATE ci, z text COLLATE ci UNIQUE DEFERRABLE)
INSERT INTO later VALUES ('a', 'GUS', 'a'), ('A', 'gus', 'b')
INSERT INTO later VALUES ('b', NULL, 'B')
ALTER TABLE later ADD FOREIGN KEY (y) REFERENCES users
ALTER TABLE later ADD UNIQUE (y)
ALTER TABLE later ADD PRIMARY KEY (x)
ALTER TABLE later ALTER x TYPE text COLLATE ci
DELETE FROM later WHERE x = 'A'
ALTER TABLE later ALTER x TYPE text COLLATE ci
SELECT x FROM later WHERE x = 'A'
INSERT INTO later VALUES ('A')
ALTER TABLE later ALTER x TYPE text COLLATE "default"
INSERT INTO later VALUES ('A')
ALTER TABLE later DROP CONSTRAINT later_pkey, ADD PRIMARY KEY (y)
CREATE TABLE copied (LIKE users INCLUDING ALL)
INSERT INTO copied VALUES ('a'), ('A')
REINDEX TABLE users
SELECT name FROM users WHERE name = 'GUS'
CREATE DOMAIN word AS text COLLATE ci
CREATE TABLE words (w word UNIQUE)
INSERT INTO words VALUES ('a'), ('A')
SELECT count(DISTINCT w::word) FROM (VALUES ('a'), ('A')) v (w)
CREATE VIEW kinds AS SELECT x, count(*) AS n FROM t GROUP BY x
SELECT n FROM kinds WHERE x = 'aBc'
CREATE TABLE listed (x text COLLATE ci PRIMARY KEY) PARTITION BY LIST (x)
CREATE TABLE listed_a PARTITION OF listed FOR VALUES IN ('a', 'Z')
CREATE TABLE listed_b PARTITION OF listed FOR VALUES IN ('B')
CREATE TABLE listed_again PARTITION OF listed FOR VALUES IN ('A')
CREATE TABLE listed_rest PARTITION OF listed DEFAULT
INSERT INTO listed VALUES ('A'), ('b'), ('z'), ('C')
INSERT INTO listed VALUES ('a')
INSERT INTO listed_rest VALUES ('b')
CREATE TABLE listed_c PARTITION OF listed FOR VALUES IN ('c')
SELECT tableoid::regclass::text, x FROM listed
SELECT x FROM listed WHERE x IN ('a', 'c')
SELECT x FROM listed WHERE x > 'A'
SELECT x FROM listed WHERE x COLLATE "C" <> 'B'
CREATE TABLE hashed (x text COLLATE ci UNIQUE) PARTITION BY HASH (x)
CREATE TABLE hashed_0 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE hashed_1 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 1)
INSERT INTO hashed SELECT chr(g) FROM generate_series(97, 122) g
INSERT INTO hashed SELECT chr(g) FROM generate_series(65, 90) g ON CONFLICT DO NOTHING
SELECT x FROM hashed WHERE x = 'Q' OR x = 'R'
ALTER TABLE hashed DETACH PARTITION hashed_1
ALTER TABLE hashed ATTACH PARTITION hashed_1 FOR VALUES WITH (MODULUS 2, REMAINDER 1)
CREATE TABLE by_bytes (x text) PARTITION BY LIST (x)
CREATE UNIQUE INDEX ON by_bytes (x COLLATE ci)
CREATE UNIQUE INDEX ON listed (x COLLATE ai)
CREATE UNIQUE INDEX ON listed (x COLLATE ci)
CREATE TABLE twice (x text UNIQUE, n int); CREATE UNIQUE INDEX twice_ci ON twice (x COLLATE ci); INSERT INTO twice VALUES ('a', 0)
INSERT INTO twice VALUES ('A') ON CONFLICT (x COLLATE "default") DO UPDATE SET n = 1 RETURNING *
INSERT INTO twice VALUES ('A') ON CONFLICT (x COLLATE ci) DO UPDATE SET n = 2 RETURNING *
INSERT INTO twice VALUES ('A') ON CONFLICT (x COLLATE ai) DO NOTHING
DROP COLLATION ai
CREATE FUNCTION same_text(a text, b text) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN a = b; END'
SELECT same_text('a' COLLATE pg_catalog."default", 'A'), same_text('a' COLLATE ai, 'Ä')

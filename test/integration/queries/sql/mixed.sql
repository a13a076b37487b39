-- Many features at once, on a partitioned table whose owner is no superuser.
CREATE ROLE mixed_owner
GRANT ALL ON SCHEMA public TO mixed_owner
CREATE EXTENSION citext
CREATE EXTENSION pg_trgm
SET ROLE mixed_owner
CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad')
CREATE TYPE pair AS (a int, m mood)
CREATE DOMAIN small AS int DEFAULT 1 CHECK (VALUE < 100)
CREATE TYPE span AS RANGE (subtype = float8)
CREATE COLLATION german (provider = icu, locale = 'de')
CREATE TABLE t (id int NOT NULL, name citext, word text COLLATE german, m mood DEFAULT 'ok', n small, doc jsonb, tags text[], p pair, s span, twice int GENERATED ALWAYS AS (n * 2) STORED, v tsvector GENERATED ALWAYS AS (to_tsvector('english', word)) STORED, k int DEFAULT 7, PRIMARY KEY (id)) PARTITION BY RANGE (id)
CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (3)
CREATE TABLE t2 (gone int, LIKE t INCLUDING GENERATED) PARTITION BY HASH (id)
ALTER TABLE t2 DROP gone
CREATE TABLE t20 PARTITION OF t2 FOR VALUES WITH (MODULUS 1, REMAINDER 0)
ALTER TABLE t ATTACH PARTITION t2 DEFAULT
CREATE INDEX t_doc ON t USING gin (doc)
CREATE INDEX t_tags ON t USING gin (tags) WHERE id > 0
CREATE INDEX t_word ON t (word DESC)
CREATE UNIQUE INDEX t_name ON t (name, id) WHERE m <> 'sad'
INSERT INTO t (id, name, word, doc, tags, p, s) VALUES (1, 'Ann', 'Äpfel', '{"a": 1}', '{x,y}', '(1,ok)', '[1,2)'), (2, 'ann', 'Zebras', '{"a": 2}', '{y}', NULL, 'empty'), (3, 'Bob', 'apfel', '{"a": 1, "b": []}', '{x}', '(2,sad)', NULL), (4, NULL, 'Bär', NULL, NULL, '(,)', '(,3]')
CREATE INDEX t_v ON t USING gin (v)
CREATE INDEX t_grams ON t USING gin (word gin_trgm_ops)
CREATE INDEX t_m ON t (m, (n + 1)) INCLUDE (word)
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
SELECT word FROM t ORDER BY word LIMIT 3
SELECT min(word), max(word), min(m), count(DISTINCT name), range_agg(s) FROM t
SELECT count(*) FROM t GROUP BY ROLLUP (name)
SELECT id, rank() OVER (PARTITION BY name ORDER BY word), to_jsonb(t) FROM t ORDER BY id
SELECT a.id, b.id FROM t a JOIN t b USING (name)
INSERT INTO t (id, n) VALUES (9, 100)
INSERT INTO t (id, name, word) VALUES (3, 'BOB', 'zebra') ON CONFLICT (name, id) WHERE m <> 'sad' DO UPDATE SET word = excluded.word, n = t.n + excluded.twice, doc['a'] = '5', tags[2] = 'z', p.m = 'glad' RETURNING *
UPDATE t SET id = id + 10, n = 7 WHERE doc @> '{"a": 1}' RETURNING t
MERGE INTO t USING (VALUES (2, 'a'), (4, 'b'), (0, 'zebra'), (5, 'c')) s (i, w) ON id = i WHEN MATCHED AND name = 'ANN' THEN UPDATE SET id = 12, word = w, tags = '{x}' WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT (id, word, k) VALUES (i, w, i)
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
CREATE VIEW w AS SELECT id AS key, name, word, m, n, twice, doc FROM t WHERE m >= 'ok' WITH CHECK OPTION
INSERT INTO w (key, m) VALUES (6, 'sad')
INSERT INTO w (key, word) VALUES (5, 'Öl'), (1, 'zebra') ON CONFLICT (key) DO UPDATE SET word = excluded.word, n = DEFAULT RETURNING *
UPDATE w SET key = 20, m = 'sad' WHERE key = 1
UPDATE w SET key = 20, doc['a'] = '1' WHERE key = 1 RETURNING w
CREATE POLICY seen ON t USING (m <> 'glad' AND name IS DISTINCT FROM 'BOB') WITH CHECK (twice < 50)
ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
UPDATE w SET key = 2, n = 30 WHERE key = 20
INSERT INTO t (id) VALUES (3) ON CONFLICT (id) DO UPDATE SET n = 2
MERGE INTO t USING (VALUES (5)) s (i) ON id = i WHEN MATCHED THEN UPDATE SET n = 40
WITH d AS (DELETE FROM w WHERE key IN (3, 5) RETURNING *) INSERT INTO t (id, word) SELECT key - 4, word FROM d RETURNING id, v
COPY (SELECT * FROM t) TO STDOUT
SELECT count(*) FROM t TABLESAMPLE BERNOULLI (100)
SELECT id FROM t WHERE tags && '{x}' FOR UPDATE
ALTER TYPE mood ADD VALUE 'low' BEFORE 'ok'
ALTER TYPE mood RENAME VALUE 'glad' TO 'happy'
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'
SELECT * FROM w
ALTER TYPE mood RENAME TO feeling
ALTER TYPE feeling RENAME VALUE 'blue' TO 'sad'
ALTER TABLE t RENAME name TO nick
SELECT * FROM w
ALTER TABLE t RENAME nick TO name
ALTER TABLE t ADD CONSTRAINT hidden CHECK (name <> 'bob')
ALTER TABLE t ALTER k TYPE text USING k || word
ALTER TABLE t NO FORCE ROW LEVEL SECURITY
ALTER TYPE pair ADD ATTRIBUTE z citext
ALTER COLLATION german RENAME TO deutsch
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
DROP VIEW w
ALTER TABLE t ALTER name TYPE text
DROP POLICY seen ON t
ALTER TABLE t ALTER name TYPE text COLLATE deutsch, ALTER tags TYPE citext[], ADD extra small NOT NULL, DROP k
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
ALTER TABLE t ALTER doc TYPE text
ALTER TABLE t ALTER name TYPE citext
CREATE TABLE l (LIKE t INCLUDING ALL)
SELECT indexdef FROM pg_indexes WHERE tablename = 'l'
CREATE TABLE c AS SELECT * FROM t
SELECT word, pg_typeof(n) FROM c ORDER BY word
CREATE MATERIALIZED VIEW mv AS SELECT id, word, doc, name FROM t
CREATE INDEX ON mv USING gin (doc)
CREATE UNIQUE INDEX ON mv (id)
INSERT INTO t (id, doc) SELECT i, '{"a": 1}' FROM generate_series(100, 1200) i
REFRESH MATERIALIZED VIEW CONCURRENTLY mv
SELECT count(*) FROM mv WHERE doc @> '{"a": 1}'
BEGIN
TRUNCATE t
INSERT INTO t (id, doc) VALUES (100, '{"a": 1}')
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
ROLLBACK
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
TRUNCATE t RESTART IDENTITY
INSERT INTO t (id, name, word, doc, tags) VALUES (7, 'ann', 'a zebra', '{"a": 1}', '{X}') ON CONFLICT (id) DO NOTHING
INSERT INTO t (id, name) VALUES (7, 'ANN') ON CONFLICT (name, id) WHERE m <> 'sad' DO NOTHING
REINDEX TABLE t
REINDEX INDEX t_doc
VACUUM ANALYZE t
CREATE STATISTICS st ON id, n FROM t
ALTER STATISTICS st RENAME TO st2
COMMENT ON COLLATION deutsch IS 'x'
DROP STATISTICS st2
SELECT * FROM t WHERE id < 30
SELECT (SELECT count(*) FROM t WHERE doc @> '{"a": 1}'), (SELECT count(*) FROM t WHERE tags && '{x}'), (SELECT count(*) FROM t WHERE v @@ 'zebra'), (SELECT count(*) FROM t WHERE word LIKE '%ebra%'), (SELECT count(*) FROM t WHERE name = 'ANN'), (SELECT count(*) FROM t WHERE word < 'b'), (SELECT count(*) FROM t WHERE m > 'sad' AND n = 1)
DROP TYPE feeling CASCADE
DROP DOMAIN small CASCADE
DROP COLLATION deutsch CASCADE
SELECT * FROM t
RESET ROLE
DROP EXTENSION citext CASCADE
SELECT * FROM t
DROP OWNED BY mixed_owner CASCADE
DROP ROLE mixed_owner
-- A key that is written otherwise cascades.
CREATE TABLE price (n numeric PRIMARY KEY); CREATE TABLE offer (n numeric REFERENCES price ON UPDATE CASCADE)
INSERT INTO price VALUES (1.0); INSERT INTO offer VALUES (1); UPDATE price SET n = 1.00; SELECT * FROM offer
-- Long arrays are compared by hashes.
SELECT a @> b, b @> a, a && b, a @> (b || NULL::numeric), a[:20] && a[21:] FROM (SELECT array_agg(i * 1.0) a, array_agg(i / 2 * 1.00) b FROM generate_series(0, 99) i) s
-- One statement changes a partition that the transaction has written, and one that it has not.
CREATE TABLE q (a int, b int) PARTITION BY LIST (a); CREATE TABLE q1 PARTITION OF q FOR VALUES IN (1); CREATE TABLE q2 PARTITION OF q DEFAULT
INSERT INTO q VALUES (1, 1), (2, 2), (2, 2)
CREATE UNIQUE INDEX ON q (b, a)
BEGIN; UPDATE q1 SET b = 3; CREATE INDEX ON q (b); COMMIT
SELECT * FROM q WHERE b = 3
BEGIN; SAVEPOINT s; CREATE INDEX ON q (a); ROLLBACK TO s; UPDATE q1 SET b = 4; ALTER TABLE q ALTER b TYPE text; COMMIT
SELECT * FROM q
BEGIN; UPDATE offer SET n = n; ALTER TABLE offer ADD id serial, ADD FOREIGN KEY (n) REFERENCES price; COMMIT
SELECT * FROM offer
COPY no_such_schema.t FROM STDIN
COPY no_such_schema.t TO STDOUT
COPY public.no_such_table TO STDOUT
-- pg_dump casts a column of a domain to its base type in the key of an index, and statements do not.
CREATE DOMAIN slot AS int; CREATE DOMAIN mail AS text; CREATE TABLE dumped (n slot, m mail); INSERT INTO dumped VALUES (1, 'a')
CREATE UNIQUE INDEX ON dumped (((n)::integer % 7)); CREATE UNIQUE INDEX ON dumped (lower((m)::text)) WHERE (n)::integer > 0
INSERT INTO dumped VALUES (8, 'b') ON CONFLICT ((n % 7)) DO NOTHING
INSERT INTO dumped VALUES (2, 'A') ON CONFLICT (lower(m)) WHERE n > 0 DO NOTHING
SELECT n::int + 1, pg_typeof(n::int), pg_typeof(n) FROM dumped GROUP BY n

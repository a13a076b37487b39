-- Inverted indexes find what a scan finds, after every kind of write.
CREATE TABLE t (id int PRIMARY KEY, d jsonb, tags int[], r int4range, n int, s varchar)
CREATE INDEX t_d ON t USING gin (d) WITH (fastupdate = off)
INSERT INTO t SELECT i, jsonb_build_object('a', i % 2, 'k' || i % 7, jsonb_build_array(i % 5, jsonb_build_object('x', i % 100))), ARRAY[i % 3, i % 50, i % 3], int4range(i * 9, i * 9 + i % 300), i FROM generate_series(1, 600) i
INSERT INTO t VALUES (-1, NULL, NULL, NULL), (-2, '{}', '{}', '(,)'), (-3, '"a"', '{NULL}', '(,5)'), (-4, '["a", 1.00, []]', '{{1},{NULL}}', '[5000,)'), (-5, jsonb_build_object('a', repeat('long', 99)), '{1}', 'empty')
CREATE INDEX t_tags ON t USING gin (tags, (d -> 'k1') jsonb_path_ops)
CREATE INDEX t_r ON t USING gist (r) WHERE id < 500
CREATE TABLE parts AS SELECT q::jsonb FROM unnest(ARRAY[NULL, '{}', '[]', '"a"', '[1]', '{"a": 1}', '{"a": 0, "k1": [3]}', '{"a": 1.0, "k3": [{"x": 17}]}', '{"k2": []}', '{"a": 9}', '{"a": "' || repeat('long', 99) || '"}']) q
CREATE TABLE lists AS SELECT q::int[] FROM unnest(ARRAY[NULL, '{}', '{1}', '{1,7}', '{1,7,1}', '{NULL}', '{0,1,2,NULL}', ARRAY(SELECT generate_series(2, 40))::text]) q
CREATE VIEW found AS SELECT q::text, (SELECT sum(id) FROM t WHERE d @> q) a, (SELECT sum(id) FROM t WHERE q <@ (d -> 'k1')) b FROM parts
PREPARE listed AS SELECT q, (SELECT sum(id) FROM t WHERE tags @> q), (SELECT sum(id) FROM t WHERE tags <@ q), (SELECT sum(id) FROM t WHERE q && tags), (SELECT sum(id) FROM t WHERE tags = q) FROM lists
TABLE found
EXECUTE listed
SELECT q, (SELECT sum(id) FROM t WHERE r && q AND id < 500), (SELECT sum(id) FROM t WHERE r <@ q AND id < 400), (SELECT sum(id) FROM t WHERE r @> q AND id < 500), (SELECT sum(id) FROM t WHERE r @> lower(q) AND id < 500) FROM unnest('{empty,"(,)","(,20)","[255,257)","[2048,3000)","[4000,)"}'::int4range[]) q
SELECT q, (SELECT sum(id) FROM t WHERE d @? q), (SELECT sum(id) FROM t WHERE d @@ q) FROM unnest(ARRAY['$.a == 1', '$.a != 1', '$.k1.x == 8 || 0 == $.a', '$.k1[*] ? (@.x == 8 && $.a == 0)', '$.*.x == 8', '!($.a == 1)', 'exists($.k2 ? (@ == 2))', '$.k1.size() == 2', '$ == "a"']::jsonpath[]) q
SELECT count(*) FROM t WHERE d ? 'a'
SELECT n % 3, count(*) FROM t WHERE d ?| '{k1,k2,NULL}' OR tags @> '{49}' AND d ?& '{a,k0}' GROUP BY 1
SELECT count(*) FROM t WHERE d ? 'k1' OR n = 2
SELECT count(*) FROM t WHERE d @> ANY (ARRAY['{"k1": [1]}', NULL, '"a"']::jsonb[])
SELECT id FROM t WHERE d @> '{"a": 1}' AND id > 100 ORDER BY id LIMIT 3 OFFSET 70
SELECT id FROM t WHERE d @> '{"a": 1}' ORDER BY id DESC LIMIT 3 FOR UPDATE
UPDATE t SET d = d || '{"a": 9}', tags = tags[1:1] WHERE d ? 'k4'
UPDATE t SET id = id + 1000 WHERE tags @> '{7}'
UPDATE t SET n = 0 WHERE d @> '{"a": 1}'
DELETE FROM t WHERE d @> '{"k1": [2]}'
INSERT INTO t VALUES (1, '{"a": 9}'), (-9, '[1]') ON CONFLICT (id) DO UPDATE SET d = excluded.d
MERGE INTO t USING (VALUES (2), (-8)) v (i) ON id = i WHEN MATCHED THEN UPDATE SET tags = '{}' WHEN NOT MATCHED THEN INSERT VALUES (i, '"a"')
TABLE found
EXECUTE listed
ALTER TABLE t ALTER n TYPE text
TABLE found
ALTER TABLE t ALTER tags TYPE text
BEGIN
TRUNCATE t
INSERT INTO t VALUES (3, '{"a": 9}', '{1}')
TABLE found
ROLLBACK
EXECUTE listed
CREATE TABLE u (d jsonb, r daterange, n int, s varchar, j json, ip inet)
CREATE INDEX ON u USING gin (d jsonb_ops, d jsonb_path_ops)
CREATE INDEX ON u USING spgist (r)
CREATE INDEX ON u USING spgist (s)
CREATE INDEX ON u USING gist (ip inet_ops)
CREATE INDEX ON u USING brin (n int4_minmax_multi_ops (values_per_range = 16), s text_minmax_ops)
CREATE INDEX ON u USING hash (d)
CREATE INDEX ON u (s varchar_pattern_ops DESC, n int4_ops)
CREATE TABLE v (LIKE u INCLUDING ALL)
SELECT pg_get_indexdef(c.oid), amname FROM pg_class c JOIN pg_am a ON a.oid = relam WHERE relname LIKE 'v\_%'
CREATE INDEX ON u USING gin (n)
CREATE INDEX ON u USING gin (j)
CREATE INDEX ON u USING gist (d)
CREATE INDEX ON u USING gin (s jsonb_ops)
CREATE INDEX ON u USING gin (s gin_trgm_ops)
CREATE INDEX ON u (d jsonb_path_ops)
CREATE INDEX ON u (s int4_ops)
CREATE INDEX ON u USING gin (d DESC)
CREATE INDEX ON u USING gin (d) INCLUDE (n)
CREATE UNIQUE INDEX ON u USING gin (d)

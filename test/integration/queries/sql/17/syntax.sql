-- Number literals, and the same forms as input.
SELECT 0xFF, 0o17, 0b101, 1_000, -0x8000_0000, 0x8000_0000, 0xFFFF_FFFF_FFFF_FFFF_F, 1_0.0_1e0_1, .5_0, 0X_1f, -0x8000000000000000
SELECT 0x
SELECT 1__0
SELECT 0b12
SELECT '0x7FFF'::int2, ' -0o17 '::int4, '+0b1_1'::int8, '1_000'::int, '0x_F'::int, '-0xFF_FFFF_FFFF_FFFF_FFFF'::numeric, '1_0.0_1e1_0'::numeric, '0b11'::numeric(4, 1)
SELECT '_1'::int
SELECT '1_'::int
SELECT '0x'::int
SELECT '0o8'::int
SELECT '1_.5'::numeric
SELECT '1._5'::numeric
SELECT '0x1.5'::numeric
SELECT '+-1_0'::numeric
SELECT '[1, 2]'::jsonb #> '{0x1}', '[1, 2]'::jsonb #> '{0_1}'
CREATE TABLE t (id int PRIMARY KEY, a bigint DEFAULT 0x1_0000_0000 CHECK (a > -0b1), b varchar(0x10))
INSERT INTO t (id) VALUES (0x10), (1_7); INSERT INTO t VALUES (0o1, 1_0)
SELECT * FROM t WHERE id = 0x10
SELECT * FROM t WHERE id = 0x11
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 't'::regclass
-- Sub-selects without an alias.
SELECT * FROM (SELECT 1 AS x), (VALUES (2)), LATERAL (SELECT x + column1 AS y) JOIN (SELECT 3 AS y) USING (y)
SELECT x FROM (SELECT 1 AS x), (SELECT 2 AS x)
SELECT n FROM (SELECT id + 1 AS n, id FROM t) GROUP BY id
CREATE VIEW v AS SELECT * FROM (SELECT id FROM t), (SELECT 1 AS one) WHERE id > one
SELECT pg_get_viewdef('v'), * FROM v
UPDATE t SET a = n FROM (SELECT 5 AS n) RETURNING *
-- AT LOCAL.
SET timezone = 'Asia/Tokyo'
SELECT timestamptz '2020-01-01 00:00+00' AT LOCAL, timestamp '2020-01-01' AT LOCAL, timetz '01:00+00' AT LOCAL, timezone(timestamp 'infinity')
CREATE VIEW l AS SELECT (timestamp '2020-01-01' + a * interval '1 day') AT LOCAL AS at FROM t
SELECT pg_get_viewdef('l'), * FROM l
RESET timezone
-- SET EXPRESSION.
CREATE TABLE g (id int PRIMARY KEY, a int, twice int GENERATED ALWAYS AS (a * 2) STORED NOT NULL UNIQUE CHECK (twice < 100)); CREATE INDEX ON g ((twice + 1)); CREATE VIEW gv AS SELECT twice FROM g; INSERT INTO g VALUES (1, 1), (2, 2)
ALTER TABLE g ALTER twice SET EXPRESSION AS (a * 3 + id); INSERT INTO g VALUES (3, 3); TABLE gv
SELECT id FROM g WHERE twice + 1 = 9
ALTER TABLE g ALTER twice SET EXPRESSION AS (a * 50)
ALTER TABLE g ALTER twice SET EXPRESSION AS (1)
ALTER TABLE g ALTER twice SET EXPRESSION AS (nullif(a, 1))
ALTER TABLE g ALTER twice SET EXPRESSION AS (random())
ALTER TABLE g ALTER twice SET EXPRESSION AS (twice)
ALTER TABLE g ALTER a SET EXPRESSION AS (1)
ALTER TABLE g ALTER nothing SET EXPRESSION AS (1)
CREATE TABLE r (twice int REFERENCES g (twice)); INSERT INTO r VALUES (4)
ALTER TABLE g ALTER twice SET EXPRESSION AS (a)
ALTER TABLE g ALTER twice SET EXPRESSION AS (id + n), ADD n int DEFAULT 3; ALTER TABLE g DROP a; TABLE g
CREATE TABLE p (id int, a int, b int GENERATED ALWAYS AS (a) STORED) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1, 1), (2, 2)
BEGIN; ALTER TABLE p ALTER b SET EXPRESSION AS (0); ROLLBACK; TABLE p
ALTER TABLE p ALTER b SET EXPRESSION AS (-a); INSERT INTO p2 VALUES (3, 3); TABLE p
-- DEFAULT, and names that may be left out.
CREATE TABLE o (a text STORAGE external, b text STORAGE DEFAULT, c int); ALTER TABLE o ALTER c SET STATISTICS 5, ADD d text STORAGE main; SELECT attstorage, attstattarget FROM pg_attribute WHERE attrelid = 'o'::regclass AND attnum > 0 ORDER BY attnum
ALTER TABLE o ALTER a SET STORAGE DEFAULT, ALTER c SET STATISTICS DEFAULT, SET ACCESS METHOD DEFAULT; SELECT attstorage, attstattarget FROM pg_attribute WHERE attrelid = 'o'::regclass AND attnum > 0 ORDER BY attnum
CREATE TABLE bad (a int STORAGE main)
CREATE TABLE bad (a int) PARTITION BY magic (a)
CREATE STATISTICS ON a, b FROM o; CREATE STATISTICS (mcv) ON a, b FROM o; ALTER STATISTICS o_a_b_stat SET STATISTICS DEFAULT; SELECT stxname FROM pg_statistic_ext
REINDEX DATABASE
VACUUM (PROCESS_MAIN false, SKIP_DATABASE_STATS, BUFFER_USAGE_LIMIT '1MB') o
VACUUM (ONLY_DATABASE_STATS) o
CREATE FUNCTION arrays() RETURNS text LANGUAGE plpgsql AS $$ DECLARE n t.id%TYPE := 0x2; x n%TYPE[] := ARRAY[n]; y t.b%TYPE ARRAY[3] := '{a}'; z t%ROWTYPE[]; BEGIN z[1] := ROW(1, 2, 'c'); FOR i IN 1_0..1_1 LOOP x := x || i; END LOOP; RETURN concat(pg_typeof(x), x, pg_typeof(y), y, z); END $$
SELECT arrays()
-- The new keywords.
CREATE TABLE k ("system_user" text, json int); INSERT INTO k VALUES ('column', 1)
SELECT system_user, "system_user" FROM k
CREATE TABLE bad (system_user text)
CREATE VIEW kv AS SELECT system_user AS who, "system_user", json FROM k
SELECT pg_get_viewdef('kv'), * FROM kv
SELECT JSON_VALUE('{"a": 1}', '$.a'), JSON_EXISTS('{}', '$.a'), JSON_QUERY('[1]', '$'), JSON_ARRAY(1, NULL, 'x'), JSON_ARRAY(), JSON_OBJECT(), JSON_SCALAR(1), JSON_SERIALIZE('[1]'), JSON('[2]'), json_object('{a,1}')
SELECT JSON_ARRAYAGG(id ORDER BY id DESC) FILTER (WHERE id > 1) FROM t
SELECT JSON_OBJECT(key VALUE value), JSON_OBJECT(value : key), JSON_ARRAY(value FORMAT JSON), JSON_ARRAY(SELECT 1), JSON(value WITH UNIQUE KEYS), value IS NOT JSON FROM (VALUES ('k', '1')) x (key, value)
CREATE VIEW jv AS SELECT JSON_VALUE('{"a": 1}', '$.a') AS v, JSON_ARRAY(json) AS a FROM k
CREATE FUNCTION "json_value"(text, text) RETURNS text LANGUAGE sql RETURN 'mine'
SELECT pg_get_viewdef('jv'), "json_value"('1', '$'), * FROM jv
CREATE TABLE numbered (k int, n int GENERATED ALWAYS AS IDENTITY (START 5)) PARTITION BY LIST (k); CREATE TABLE numbered_mid PARTITION OF numbered DEFAULT PARTITION BY LIST (k); CREATE TABLE numbered_leaf PARTITION OF numbered_mid DEFAULT
SELECT table_name, attidentity, is_identity, identity_generation, identity_start FROM information_schema.columns JOIN pg_attribute ON attrelid = table_name::text::regclass AND attname = column_name WHERE table_name LIKE 'numbered%' AND column_name = 'n' ORDER BY 1
INSERT INTO numbered_leaf (k) VALUES (1), (2) RETURNING *
INSERT INTO numbered_mid OVERRIDING USER VALUE SELECT 3, 0 RETURNING *
INSERT INTO numbered_leaf VALUES (4, 0)
INSERT INTO numbered_leaf OVERRIDING SYSTEM VALUE VALUES (4, 0) RETURNING *
UPDATE numbered_leaf SET n = 1
UPDATE numbered_leaf SET n = DEFAULT WHERE k = 4 RETURNING *
MERGE INTO numbered_leaf USING (VALUES (5)) s (x) ON k = x WHEN NOT MATCHED THEN INSERT (k) VALUES (x) RETURNING k, n
CREATE VIEW swapped AS SELECT k AS n, n AS k FROM numbered_leaf; INSERT INTO swapped DEFAULT VALUES RETURNING *
INSERT INTO swapped OVERRIDING USER VALUE VALUES (6, 0) RETURNING *
ALTER TABLE numbered_leaf ALTER n DROP IDENTITY IF EXISTS
ALTER TABLE numbered_mid ALTER n SET GENERATED BY DEFAULT
CREATE TABLE alike (LIKE numbered_leaf INCLUDING IDENTITY); INSERT INTO alike DEFAULT VALUES RETURNING *
CREATE TABLE joined (n int NOT NULL DEFAULT -1, k int); ALTER TABLE numbered ATTACH PARTITION joined FOR VALUES IN (9); INSERT INTO joined (k) VALUES (9) RETURNING *
ALTER TABLE numbered DETACH PARTITION joined; INSERT INTO joined (k) VALUES (9) RETURNING *

-- Expressions in the catalog keep their meaning when settings, types and names change.
SET timezone = 'Asia/Tokyo'
SET datestyle = 'ISO, DMY'
CREATE TABLE e (id int, at timestamptz, day date)
CREATE UNIQUE INDEX e_late ON e (id) WHERE at >= '2020-01-01 00:00'
CREATE UNIQUE INDEX e_day ON e (id, (day > '13/02/2020'))
CREATE DOMAIN late AS timestamptz DEFAULT '02/03/2020' CHECK (VALUE >= '2020-01-01 00:00')
CREATE TABLE ep (at timestamptz, l late) PARTITION BY LIST ((at >= '2020-01-01 00:00'))
CREATE TABLE ep1 PARTITION OF ep FOR VALUES IN (true)
INSERT INTO e VALUES (1, '2020-01-01 01:00'), (1, '2020-01-01 02:00')
INSERT INTO e AS x VALUES (1, '2020-01-01 01:00'), (1, '2020-01-01 02:00') ON CONFLICT (id) WHERE x.at >= '2020-01-01 00:00' DO NOTHING
INSERT INTO e AS x VALUES (2) ON CONFLICT (id, (x.day > '13/02/2020')) DO NOTHING
CREATE TABLE u AS SELECT 1 AS a, timestamp '2020-01-01' AS b
ALTER TABLE u ALTER a TYPE timestamptz USING timestamptz '13/02/2020 10:00', ALTER b TYPE timestamptz
CREATE TYPE stamped AS (at timestamptz)
SET intervalstyle = sql_standard
CREATE TABLE g (late bool GENERATED ALWAYS AS (at > '2020-01-01') STORED, at timestamptz, s stamped DEFAULT '(2020-01-01)', i interval DEFAULT '-1 2:00:00', d interval DEFAULT interval '1' day)
RESET intervalstyle
CREATE ROLE kept_reader
GRANT USAGE ON SCHEMA public TO kept_reader
CREATE POLICY recent ON e USING (at >= '2020-01-01 00:00')
ALTER TABLE e ENABLE ROW LEVEL SECURITY
GRANT SELECT ON e TO kept_reader
SET timezone = 'America/Lima'
SET datestyle = 'ISO, MDY'
INSERT INTO g (at) VALUES ('2020-01-01 01:00+09') RETURNING *
INSERT INTO ep VALUES ('2020-01-01 01:00+09') RETURNING *
SELECT '2020-01-01 01:00+09'::late, * FROM u
SELECT indexdef FROM pg_indexes WHERE tablename = 'e'
SET ROLE kept_reader; SELECT * FROM e; RESET ROLE
-- Labels
CREATE TYPE mood AS ENUM ('sad', 'ok')
CREATE TYPE pair AS (a int, m mood)
CREATE DOMAIN good AS mood DEFAULT 'ok' CHECK (VALUE >= 'ok')
CREATE TABLE m (m mood, g good, p pair DEFAULT '(1,ok)') PARTITION BY LIST (m)
CREATE TABLE m1 PARTITION OF m FOR VALUES IN ('ok')
CREATE TABLE mx (m mood) PARTITION BY LIST ((m = 'ok'))
CREATE TABLE mx1 PARTITION OF mx FOR VALUES IN (true)
CREATE POLICY moody ON e USING (EXISTS (SELECT FROM m WHERE m.m = 'ok'))
GRANT SELECT ON m TO kept_reader
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'
INSERT INTO m VALUES ('fine') RETURNING *
INSERT INTO mx VALUES ('fine')
SET ROLE kept_reader; SELECT * FROM e; RESET ROLE
-- Fields
CREATE TYPE xy AS (x int, y int)
CREATE TABLE c (p xy DEFAULT '(3,4)' CHECK (p <> '(1,2)'::xy) CHECK ((coalesce(p, '(1,2)')).y > 0), ps xy[] DEFAULT '{"(5,6)"}')
ALTER TYPE xy ADD ATTRIBUTE z int
INSERT INTO c DEFAULT VALUES RETURNING *
INSERT INTO c VALUES ('(1,2,)')
ALTER TYPE xy DROP ATTRIBUTE x
INSERT INTO c DEFAULT VALUES RETURNING *
-- Sequences
CREATE SEQUENCE s START 5
CREATE VIEW sv AS SELECT s.last_value FROM s
ALTER SEQUENCE s RENAME TO s2
CREATE SEQUENCE s
SELECT * FROM sv
SELECT pg_get_viewdef('sv')
SELECT (SELECT * FROM sv), (SELECT sv.* FROM sv)::text, (SELECT (SELECT * FROM sv))
-- A write through a view needs SELECT on what it reads.
CREATE TABLE b (a int, secret int)
INSERT INTO b VALUES (1, 2)
CREATE VIEW bv WITH (security_invoker) AS SELECT * FROM b
CREATE VIEW bw WITH (security_invoker) AS SELECT * FROM b WHERE secret > 0
GRANT ALL ON bv, bw TO kept_reader
GRANT UPDATE, DELETE ON b TO kept_reader
SET ROLE kept_reader
UPDATE bv SET a = 2
UPDATE bv SET a = 2 WHERE a = 2
UPDATE bv SET a = secret
DELETE FROM bv RETURNING bv
DELETE FROM bv
RESET ROLE
DROP OWNED BY kept_reader
DROP ROLE kept_reader

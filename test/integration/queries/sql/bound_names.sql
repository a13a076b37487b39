-- Whole rows, fields, sequences and system relations in definitions, and type changes under inheritance and foreign keys.
CREATE TABLE w (a int, b int, CHECK (w IS NOT NULL))
ALTER TABLE w ADD w int DEFAULT 1
INSERT INTO w VALUES (NULL, 1, 1)
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'w'::regclass
CREATE TABLE w2 (a int, b int, CHECK (w2 IS NOT NULL)); ALTER TABLE w2 RENAME a TO w2
INSERT INTO w2 VALUES (1, NULL)
CREATE TABLE w3 (a int, b int, CHECK (w3.* IS NOT NULL)); ALTER TABLE w3 RENAME TO b
INSERT INTO b VALUES (NULL, 1)
ALTER TABLE b RENAME b TO c
INSERT INTO b VALUES (NULL, 1)
ALTER TABLE b RENAME a TO b; ALTER TABLE b RENAME TO bb
INSERT INTO bb VALUES (1, NULL)
CREATE TABLE k (date date, day int, "text" text, CHECK (day::text <> 'date' AND extract(day from now()) > 0), CHECK ("text" > 'day'))
SELECT conname, conkey FROM pg_constraint WHERE conrelid = 'k'::regclass
SET search_path = public, information_schema; CREATE VIEW it AS SELECT table_name FROM tables WHERE table_name = 'k'; RESET search_path
SELECT * FROM it
CREATE TABLE tables (table_name text); SELECT * FROM it
CREATE TABLE self (a regclass DEFAULT 'self', CHECK (a = 'self'::regclass))
CREATE TABLE self2 (a serial, b int DEFAULT currval('self2_a_seq'))
CREATE SEQUENCE sq; CREATE TABLE late (a int DEFAULT nextval('sq'::text), b int DEFAULT nextval(('sq'::text)::regclass)); INSERT INTO late DEFAULT VALUES RETURNING *
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'late'::regclass
CREATE TABLE bad (a int DEFAULT nextval('nope'))
CREATE TABLE bad2 (a regtype DEFAULT 'nope')
CREATE TYPE c AS (f int, g int); CREATE TABLE fc (x c CHECK (f(x) > 0)); CREATE VIEW vfc AS SELECT g(x) FROM fc
ALTER TYPE c RENAME ATTRIBUTE f TO h; ALTER TYPE c RENAME ATTRIBUTE g TO i; INSERT INTO fc VALUES ('(1,2)'); TABLE vfc
CREATE TYPE e AS ENUM ('a', 'b'); CREATE TABLE pe (m e, r c); CREATE POLICY p ON pe USING (m = 'a' AND r <> '(1,2)'::c AND (r).h > 0)
ALTER TYPE e RENAME VALUE 'a' TO 'z'; ALTER TYPE c RENAME ATTRIBUTE h TO hh; ALTER TYPE c ADD ATTRIBUTE n int; SELECT qual FROM pg_policies WHERE tablename = 'pe'
CREATE TABLE par (a text COLLATE "C" CHECK (a < 'a'), d text DEFAULT '07'); CREATE TABLE ch (CHECK (a <> 'x')) INHERITS (par); INSERT INTO ch VALUES ('B')
ALTER TABLE par ALTER a TYPE text COLLATE "en-x-icu"
ALTER TABLE par ALTER a TYPE varchar(5) COLLATE "C", ALTER d TYPE char(3); SELECT conrelid::regclass::text, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid IN ('par'::regclass, 'ch'::regclass)
ALTER TABLE ch NO INHERIT par; ALTER TABLE ch INHERIT par
CREATE TABLE ex (a timestamp, b timestamp, ok bool, EXCLUDE USING gist (tsrange(a, b) WITH &&) WHERE (ok))
ALTER TABLE ex ALTER a TYPE timestamptz
CREATE TABLE f1 (t timestamp PRIMARY KEY); CREATE TABLE f2 (t timestamp REFERENCES f1); INSERT INTO f1 VALUES ('2020-01-01 10:00'); INSERT INTO f2 TABLE f1
ALTER TABLE f2 ALTER t TYPE date
SET timezone = UTC; ALTER TABLE f2 ALTER t TYPE timestamptz
ALTER TABLE f1 ALTER t TYPE timestamptz; DELETE FROM f1
CREATE TABLE i1 (a int PRIMARY KEY); CREATE TABLE i2 (a int REFERENCES i1 ON UPDATE CASCADE); INSERT INTO i1 VALUES (1); INSERT INTO i2 VALUES (1)
ALTER TABLE i1 ALTER a TYPE numeric
UPDATE i1 SET a = 2; INSERT INTO i2 VALUES (2); TABLE i2
DELETE FROM i1
CREATE TABLE gg (a int, g int GENERATED ALWAYS AS (a / 2.0) STORED); INSERT INTO gg VALUES (3); ALTER TABLE gg ALTER g TYPE numeric; INSERT INTO gg VALUES (3); TABLE gg
CREATE TABLE gt (a timestamp, g timestamp GENERATED ALWAYS AS (a) STORED); ALTER TABLE gt ALTER g TYPE timestamptz
CREATE TABLE gu (a int, g int GENERATED ALWAYS AS (a) STORED); ALTER TABLE gu ALTER g TYPE int8, ALTER a TYPE int8
CREATE TABLE two (a int, b int, CHECK (a / b > 0)); CREATE INDEX ON two ((a / b)); CREATE INDEX ON two ((a / b), a); INSERT INTO two VALUES (3, 2); ALTER TABLE two ALTER a TYPE numeric, ALTER b TYPE float8; SELECT indexdef FROM pg_indexes WHERE tablename = 'two'
CREATE TABLE ar (a varchar[], j json); CREATE INDEX ON ar USING gin (a); CREATE INDEX ON ar ((j ->> 'a')); INSERT INTO ar VALUES ('{x}', '{"a": 1.0}'); ALTER TABLE ar ALTER a TYPE text[], ALTER j TYPE jsonb; SELECT j->>'a' FROM ar WHERE a @> '{x}'
CREATE TABLE pk (a int, b int) PARTITION BY LIST ((a + 1)); CREATE TABLE pk1 PARTITION OF pk DEFAULT; ALTER TABLE pk RENAME a TO z; INSERT INTO pk VALUES (1, 1); SELECT pg_get_partkeydef('pk'::regclass)
CREATE VIEW vp AS SELECT b FROM pk1; ALTER TABLE pk DROP b
ALTER TABLE pk ALTER b TYPE text
CREATE EXTENSION pg_trgm; CREATE TABLE tr (a text CHECK (a % 'x'), b text CHECK (length(b) % 2 = 0)); CREATE POLICY p ON tr USING (b <-> 'x' < 1); CREATE INDEX ON tr USING gin (b gin_trgm_ops)
DROP EXTENSION pg_trgm CASCADE
SELECT (SELECT count(*) FROM pg_indexes WHERE tablename = 'tr'), (SELECT count(*) FROM pg_policies WHERE tablename = 'tr'), count(*) FROM pg_constraint WHERE conrelid = 'tr'::regclass
CREATE TABLE idn (a int GENERATED ALWAYS AS IDENTITY); CREATE VIEW vi AS SELECT nextval('idn_a_seq')
ALTER TABLE idn ALTER a DROP IDENTITY
DROP SEQUENCE idn_a_seq
CREATE TABLE ii (a int); CREATE INDEX ii_a ON ii (a); CREATE VIEW vii AS SELECT 'ii_a'::regclass::text; ALTER INDEX ii_a RENAME TO ii_b; TABLE vii
DROP INDEX ii_b
CREATE VIEW cy1 AS SELECT 1 a; CREATE VIEW cy2 AS TABLE cy1; CREATE OR REPLACE VIEW cy1 AS TABLE cy2; DROP VIEW cy1 CASCADE
INSERT INTO self DEFAULT VALUES RETURNING a::text; INSERT INTO self2 DEFAULT VALUES RETURNING *
CREATE TABLE sc (d date); CREATE INDEX ON sc ((d::timestamp)); ALTER TABLE sc ALTER d TYPE timestamp; SELECT indexdef FROM pg_indexes WHERE tablename = 'sc'
CREATE MATERIALIZED VIEW mm AS SELECT 1; ALTER MATERIALIZED VIEW mm SET SCHEMA public
CREATE TABLE n1 (a numeric PRIMARY KEY); CREATE TABLE n2 (a int REFERENCES n1, b numeric REFERENCES n1); INSERT INTO n1 VALUES (1); INSERT INTO n2 VALUES (1, 1)
ALTER TABLE n1 ALTER a TYPE bigint USING a + 1

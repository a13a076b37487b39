-- Transition tables.
CREATE TABLE t (id int PRIMARY KEY, gone int, v text); ALTER TABLE t DROP COLUMN gone; CREATE TABLE keyless (v int)
CREATE TRIGGER i AFTER INSERT ON t REFERENCING NEW TABLE new_rows EXECUTE FUNCTION tell_tables();
  CREATE TRIGGER u AFTER UPDATE ON t REFERENCING OLD TABLE old_rows NEW TABLE new_rows EXECUTE FUNCTION tell_tables();
  CREATE TRIGGER d AFTER DELETE ON t REFERENCING OLD TABLE old_rows FOR EACH ROW EXECUTE FUNCTION tell_tables();
  CREATE TRIGGER i AFTER INSERT ON keyless REFERENCING NEW TABLE new_rows EXECUTE FUNCTION tell_tables()
INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c'); INSERT INTO keyless VALUES (1), (1)
UPDATE t SET v = v || '!' WHERE id < 3
UPDATE t SET v = '' WHERE false
INSERT INTO t VALUES (3, 'x'), (4, 'd') ON CONFLICT (id) DO UPDATE SET v = excluded.v
WITH more AS (INSERT INTO t VALUES (5, 'e')) INSERT INTO t VALUES (6, 'f')
WITH more AS (INSERT INTO keyless VALUES (5)) INSERT INTO t VALUES (7, 'g')
MERGE INTO t USING (VALUES (1), (2), (8)) s (id) ON t.id = s.id WHEN MATCHED AND t.id = 1 THEN DELETE WHEN MATCHED THEN UPDATE SET v = 'm' WHEN NOT MATCHED THEN INSERT VALUES (s.id)
COPY t FROM STDIN (FORMAT csv) <<< 10,j 11,k
DELETE FROM t WHERE id > 7
ALTER TABLE t ADD COLUMN w int DEFAULT 3; INSERT INTO t VALUES (20, 't')
-- They hide tables of their name, in the trigger's own statements only.
CREATE TABLE new_rows (x text); INSERT INTO new_rows VALUES ('stored'); CREATE VIEW shown AS TABLE new_rows
CREATE FUNCTION peek() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT n::text FROM new_rows n); END'
CREATE FUNCTION compare() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE a text; r record; BEGIN
  EXECUTE 'SELECT n::text FROM new_rows n' INTO a;
  RAISE NOTICE '% % % % %', a, (SELECT n::text FROM new_rows n), (TABLE public.new_rows), (TABLE shown), peek();
  FOR r IN SELECT x.*, y.v AS w FROM new_rows x (k) JOIN new_rows y ON x.k = y.v LOOP RAISE NOTICE '%', r; END LOOP;
  CREATE TEMP TABLE copied AS SELECT * FROM new_rows; RETURN NULL; END $$
CREATE OR REPLACE TRIGGER i AFTER INSERT ON keyless REFERENCING NEW TABLE new_rows EXECUTE FUNCTION compare(); INSERT INTO keyless VALUES (7); TABLE copied; DROP TABLE copied
SELECT n::text FROM new_rows n
CREATE FUNCTION write_it() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN DELETE FROM new_rows; RETURN NULL; END $$
-- code only
CREATE OR REPLACE TRIGGER i AFTER INSERT ON keyless REFERENCING NEW TABLE new_rows EXECUTE FUNCTION write_it(); INSERT INTO keyless VALUES (8)
-- A statement of a trigger has transition tables of its own.
CREATE FUNCTION again() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  IF EXISTS (SELECT FROM new_rows WHERE v > 0) THEN INSERT INTO keyless SELECT v - 1 FROM new_rows; END IF;
  RAISE NOTICE '%', (SELECT sum(v) FROM new_rows); RETURN NULL; END $$
CREATE OR REPLACE TRIGGER i AFTER INSERT ON keyless REFERENCING NEW TABLE new_rows EXECUTE FUNCTION again(); INSERT INTO keyless VALUES (2), (1)

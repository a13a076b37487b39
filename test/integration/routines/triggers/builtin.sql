-- The trigger functions that are built in.
CREATE TABLE m (id int PRIMARY KEY, a text, n numeric); CREATE INDEX ON m (a); INSERT INTO m VALUES (1, 'a', 1.0), (2, NULL, 2), (3, 'c', 3)
CREATE TRIGGER z_min BEFORE UPDATE ON m FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
UPDATE m SET a = a
UPDATE m SET a = 'c' RETURNING *
UPDATE m SET n = 1.00 WHERE id = 1
UPDATE m SET n = 1.00 WHERE id = 1
INSERT INTO m VALUES (1, 'c', 1.00), (2, 'x', 2), (4, 'd', 4) ON CONFLICT (id) DO UPDATE SET a = excluded.a RETURNING *
MERGE INTO m USING (VALUES (1, 'c'), (2, 'y'), (5, 'e')) s (id, a) ON m.id = s.id
  WHEN MATCHED THEN UPDATE SET a = s.a WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.a)
TABLE m
CREATE TRIGGER wrong BEFORE INSERT ON m FOR EACH ROW EXECUTE FUNCTION pg_catalog.suppress_redundant_updates_trigger(); INSERT INTO m VALUES (9)
CREATE TRIGGER wrong AFTER UPDATE ON m FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger(); UPDATE m SET n = 7
CREATE TRIGGER wrong BEFORE UPDATE ON m EXECUTE FUNCTION suppress_redundant_updates_trigger(); UPDATE m SET n = 7
-- code only
SELECT suppress_redundant_updates_trigger()
CREATE TABLE doc (id int PRIMARY KEY, title text, body varchar(100), config regconfig, words tsvector, own tsvector); CREATE INDEX ON doc USING gin (words)
CREATE TRIGGER words BEFORE INSERT OR UPDATE ON doc FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', title, body)
CREATE TRIGGER own BEFORE INSERT OR UPDATE ON doc FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column(own, config, body)
INSERT INTO doc VALUES (1, 'The running of the', 'Dogs are barking', 'simple'), (2, NULL, NULL, 'english') RETURNING *
UPDATE doc SET title = 'Cats' WHERE id = 1 RETURNING *
UPDATE doc SET words = 'kept' WHERE id = 2 RETURNING *
SELECT id FROM doc WHERE words @@ 'cat'
INSERT INTO doc VALUES (3, 'a', 'b', NULL)
COPY doc (id, title, config) FROM STDIN (FORMAT csv) <<< 4,birds,simple 5,fishes,english
TABLE doc
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON doc FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, english, title); INSERT INTO doc VALUES (6, '', '', 'simple')
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON doc FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(title, 'pg_catalog.english', title); INSERT INTO doc VALUES (6, '', '', 'simple')
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON doc FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', id); INSERT INTO doc VALUES (6, '', '', 'simple')
CREATE TABLE stamped (id int PRIMARY KEY, at timestamptz, local timestamp); INSERT INTO stamped VALUES (1)
CREATE TRIGGER at BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION moddatetime(at)
CREATE EXTENSION moddatetime
CREATE TRIGGER at BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION moddatetime(at)
CREATE TRIGGER local BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION public.moddatetime(local)
UPDATE stamped SET id = 2 RETURNING at = now(), local = localtimestamp
CREATE TRIGGER wrong BEFORE UPDATE ON stamped FOR EACH ROW EXECUTE FUNCTION moddatetime(id); UPDATE stamped SET id = 3
-- code only
DROP EXTENSION moddatetime
DROP EXTENSION moddatetime CASCADE
UPDATE stamped SET at = NULL RETURNING at
-- The statement that ends the transaction no longer uses a table that ON COMMIT empties.
CREATE TEMP TABLE emptied (a int) ON COMMIT DELETE ROWS
INSERT INTO emptied VALUES (1)
TABLE emptied
DROP TABLE emptied

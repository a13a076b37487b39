CREATE SCHEMA live
CREATE TYPE live.mood AS ENUM ('up', 'down')
CREATE TABLE live.t (id serial PRIMARY KEY, m live.mood DEFAULT 'up'::live.mood)
CREATE VIEW outside AS SELECT live.t.m FROM live.t
CREATE SCHEMA staged CREATE TABLE t (id int)
INSERT INTO live.t DEFAULT VALUES
SELECT id FROM live.t
SELECT currval('live.t_id_seq')
SELECT 'up'::live.mood::text
ALTER SCHEMA live RENAME TO staged
ALTER SCHEMA live RENAME TO pg_live
ALTER SCHEMA absent RENAME TO other
BEGIN
ALTER SCHEMA live RENAME TO undone
SELECT id FROM undone.t
ROLLBACK
BEGIN
ALTER SCHEMA live RENAME TO "Former"
ALTER SCHEMA staged RENAME TO live
COMMIT
SELECT id FROM live.t
SELECT currval('live.t_id_seq')
SELECT 'up'::live.mood::text
TABLE staged.t
INSERT INTO "Former".t DEFAULT VALUES
SELECT m::text FROM outside
SET client_min_messages = warning
DROP SCHEMA live, "Former" CASCADE

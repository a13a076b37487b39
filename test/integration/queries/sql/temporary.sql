-- Temporary tables and the modes and ends of transactions.
CREATE TABLE b (a int)
CREATE TEMP TABLE scratch (id serial PRIMARY KEY, a int)
BEGIN READ ONLY; INSERT INTO scratch (a) VALUES (1), (2); UPDATE scratch SET a = 3; DELETE FROM scratch WHERE id = 1; COMMIT
SELECT * FROM scratch
BEGIN READ ONLY; WITH d AS (DELETE FROM b RETURNING a) INSERT INTO scratch (a) SELECT a FROM d
ROLLBACK
BEGIN READ ONLY; INSERT INTO scratch (a) SELECT a FROM b FOR UPDATE
ROLLBACK
BEGIN; SAVEPOINT a; SET TRANSACTION READ ONLY; RELEASE a; INSERT INTO b VALUES (1); COMMIT
BEGIN; SAVEPOINT a; SET TRANSACTION READ ONLY; ROLLBACK TO a; INSERT INTO b VALUES (1); COMMIT
CREATE TEMP TABLE brief (a int UNIQUE INITIALLY DEFERRED) ON COMMIT DELETE ROWS
BEGIN; INSERT INTO brief VALUES (1), (2); COMMIT
BEGIN; INSERT INTO brief VALUES (1), (1); COMMIT
BEGIN READ ONLY; INSERT INTO brief VALUES (1); COMMIT
SELECT * FROM brief
-- A rollback undoes DISCARD TEMP, so the name does not fall through to a permanent table.
CREATE TEMP TABLE b AS SELECT 7 AS a
BEGIN; DISCARD TEMP; TABLE b; ROLLBACK; TABLE b
DISCARD TEMP; SELECT 1 / 0
TABLE b
INSERT INTO brief VALUES (1)
TABLE brief
DO $$ BEGIN DISCARD TEMP; RAISE 'undone'; EXCEPTION WHEN raise_exception THEN UPDATE b SET a = a + 1; END $$
BEGIN; DISCARD TEMP; CREATE TEMP TABLE b AS SELECT 9 AS a; SAVEPOINT s; DISCARD TEMP; TABLE b; ROLLBACK TO s; TABLE b; ROLLBACK
TABLE b
BEGIN; SAVEPOINT s; DISCARD TEMP; ROLLBACK TO s; COMMIT; TABLE b
BEGIN; DISCARD TEMP; CREATE TEMP TABLE b AS SELECT 10 AS a; COMMIT; TABLE b
DISCARD TEMP
TABLE scratch
TABLE b
-- The session's search path changes under a statement: with its first temporary table, and in a function with SET search_path.
DISCARD TEMP
CREATE TYPE phase AS ENUM ('new', 'late'); CREATE DOMAIN amount AS int; CREATE TABLE seen (n int); CREATE SCHEMA elsewhere
CREATE TEMP TABLE phases AS SELECT 'new'::phase AS p, 7::amount AS n, (SELECT count(*) FROM seen)
TABLE phases
DISCARD TEMP
CREATE TEMP TABLE phases (id serial PRIMARY KEY, p phase DEFAULT 'late'::phase, n amount CHECK (n > 1::amount), up int REFERENCES phases)
INSERT INTO phases (n, up) VALUES (2, 1) RETURNING *
DISCARD TEMP
CREATE TEMP VIEW phases AS SELECT 'new'::phase AS p FROM seen
DISCARD TEMP
CREATE FUNCTION staged() RETURNS text LANGUAGE plpgsql AS $$ BEGIN CREATE TEMP TABLE stage ON COMMIT DROP AS SELECT 'new'::phase AS p; RETURN (SELECT p::text FROM stage); END $$
SELECT staged(), to_regclass(name) IS NOT NULL FROM (VALUES ('seen')) v (name)
CREATE FUNCTION away() RETURNS text LANGUAGE plpgsql SET search_path = elsewhere AS $$ BEGIN RETURN (SELECT current_schema() FROM pg_class LIMIT 1); END $$
SELECT away(), to_regclass(name) IS NOT NULL FROM (VALUES ('seen'), ('seen')) v (name)
DROP SCHEMA elsewhere
-- What DISCARD TEMP has dropped depends on nothing, and an empty temporary schema does not keep its role.
CREATE TYPE gone AS ENUM ('a'); CREATE TEMP TABLE needs (g gone)
DISCARD TEMP
DROP TYPE gone
BEGIN; CREATE TYPE gone AS ENUM ('a'); CREATE TEMP TABLE needs (g gone); DISCARD TEMP; DROP TYPE gone; COMMIT
CREATE TEMP TABLE needs (a int)
BEGIN READ ONLY; DISCARD TEMP; COMMIT
TABLE needs
CREATE ROLE passing; CREATE ROLE warden CREATEROLE
SET ROLE passing; CREATE TEMP TABLE needs (a int); SET ROLE warden
DROP ROLE passing
RESET ROLE; DROP TABLE needs; SET ROLE warden
DROP ROLE passing
CREATE TEMP TABLE needs AS SELECT 1 AS a
TABLE needs
DISCARD TEMP
RESET ROLE; DROP ROLE warden

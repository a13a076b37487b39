-- What test runners and loaders say: foreign keys switched off, databases of their own.
CREATE TABLE parent (id int PRIMARY KEY)
CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE)
PREPARE orphan AS INSERT INTO child VALUES (1)
EXECUTE orphan
SET session_replication_role = replica
EXECUTE orphan
INSERT INTO child VALUES (2)
INSERT INTO parent VALUES (1), (2)
DELETE FROM parent WHERE id = 1
RESET session_replication_role
EXECUTE orphan
INSERT INTO child VALUES (3)
BEGIN
ALTER TABLE child DISABLE TRIGGER ALL
INSERT INTO child VALUES (3)
DELETE FROM parent
ALTER TABLE child ENABLE TRIGGER ALL
COMMIT
EXECUTE orphan
TABLE child
CREATE ROLE tools_user
SET ROLE tools_user
SET session_replication_role = replica
SELECT set_config('session_replication_role', 'replica', true)
RESET ROLE
DROP ROLE tools_user
CREATE DATABASE tools_one CONNECTION LIMIT 5 IS_TEMPLATE true
ALTER DATABASE tools_one RENAME TO postgres
ALTER DATABASE tools_one RENAME TO tools_two
ALTER DATABASE tools_one ALLOW_CONNECTIONS false
ALTER DATABASE tools_two ALLOW_CONNECTIONS false
ALTER DATABASE tools_two CONNECTION LIMIT -2
ALTER DATABASE tools_two IS_TEMPLATE perhaps
SELECT datname, datistemplate, datallowconn, datconnlimit FROM pg_database WHERE datname LIKE 'tools%'
DROP DATABASE tools_two
ALTER DATABASE tools_two IS_TEMPLATE false
DROP DATABASE tools_two WITH (FORCE)
SELECT '+(int,int)'::regoperator::oid::regoperator, '-(NONE,int8)'::regoperator, 7::regoperator
SELECT '+(text,int)'::regoperator
SELECT information_schema._pg_interval_type(1186, 201392127), information_schema._pg_numeric_scale(1700, 524294), oidvectortypes('23 25')

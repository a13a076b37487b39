-- NOT NULL as a constraint.
CREATE VIEW listed AS SELECT conrelid::regclass::text, conname, conkey, convalidated, conislocal, coninhcount, connoinherit, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE contype = 'n' AND conrelid > 0 AND connamespace = 'public'::regnamespace
CREATE TABLE t (id serial PRIMARY KEY, a int NOT NULL, b int CONSTRAINT b_set NOT NULL, c int, d int, e int NOT NULL NO INHERIT, f int, NOT NULL c, CONSTRAINT d_set NOT NULL d NOT VALID)
TABLE listed
SELECT constraint_name, constraint_type, enforced FROM information_schema.table_constraints WHERE table_name = 't'
SELECT constraint_name, check_clause FROM information_schema.check_constraints WHERE constraint_schema = 'public'
SELECT constraint_name, column_name FROM information_schema.constraint_column_usage WHERE table_name = 't'
SELECT conkey FROM pg_constraint WHERE conname = 't_a_not_null'
SELECT conkey FROM pg_constraint WHERE conname = 'b_set'
SELECT pg_describe_object(tableoid, oid, 0), pg_identify_object(tableoid, oid, 0)::text FROM pg_constraint WHERE oid = (SELECT oid FROM pg_constraint WHERE conname = 'b_set')
CREATE TABLE no (a int, NOT NULL b)
CREATE TABLE no (a int, NOT NULL a DEFERRABLE)
CREATE TABLE no (a int, NOT NULL a NOT ENFORCED)
CREATE TABLE no (a int, NOT NULL a INCLUDE (a))
CREATE TABLE no (a int, NOT NULL (a))
CREATE TABLE no (a int NOT NULL, NOT NULL a NO INHERIT)
CREATE TABLE no (a int CONSTRAINT x NOT NULL, b int CONSTRAINT x NOT NULL)
CREATE TABLE no (a int NOT NULL NO INHERIT) PARTITION BY LIST (a)
CREATE TABLE no (a int, PRIMARY KEY (a), NOT NULL a NO INHERIT)
COMMENT ON CONSTRAINT t_a_not_null ON t IS 'needed'; COMMENT ON CONSTRAINT b_set ON t IS 'also'
SELECT conname, description, objsubid FROM pg_constraint c JOIN pg_description ON objoid = c.oid AND classoid = c.tableoid WHERE conrelid = 't'::regclass
ALTER TABLE t RENAME CONSTRAINT t_c_not_null TO c_set
ALTER TABLE t RENAME CONSTRAINT c_set TO b_set
ALTER TABLE t ADD CONSTRAINT b_set CHECK (b > 0)
ALTER TABLE t ADD CONSTRAINT t_pkey NOT NULL f
ALTER TABLE t ADD CONSTRAINT other NOT NULL a
ALTER TABLE t ADD NOT NULL a
ALTER TABLE t ADD NOT NULL e
ALTER TABLE t ADD NOT NULL ctid
ALTER TABLE t DROP CONSTRAINT t_id_not_null
ALTER TABLE t RENAME a TO z; ALTER TABLE t ADD a int NOT NULL; ALTER TABLE t RENAME TO u
ALTER TABLE u DROP CONSTRAINT IF EXISTS b_set, ALTER d DROP NOT NULL
ALTER TABLE u ALTER b SET NOT NULL
CREATE TABLE alike (LIKE u)
TABLE listed
DROP TABLE u, alike
-- NOT VALID: new rows are judged, and nothing relies on the old ones.
CREATE TABLE v (id int PRIMARY KEY, a int, b int); CREATE INDEX ON v (a); INSERT INTO v VALUES (1, NULL, 0), (2, 2, 0)
ALTER TABLE v ADD CONSTRAINT a_set NOT NULL a
ALTER TABLE v ADD CONSTRAINT a_set NOT NULL a NOT VALID
INSERT INTO v VALUES (3, NULL, 0)
UPDATE v SET b = 1 WHERE id = 1
UPDATE v SET a = NULL WHERE id = 2
SELECT id FROM v WHERE a IS NULL
SELECT a FROM v ORDER BY a NULLS FIRST LIMIT 1
SELECT count(a), 5 NOT IN (SELECT a FROM v) FROM v
SELECT attnotnull, is_nullable FROM pg_attribute, information_schema.columns WHERE attrelid = 'v'::regclass AND attname = 'a' AND table_name = 'v' AND column_name = 'a'
ALTER TABLE v ALTER b TYPE bigint
ALTER TABLE v ADD NOT NULL a
ALTER TABLE v VALIDATE CONSTRAINT a_set
ALTER TABLE v ALTER a SET NOT NULL
ALTER TABLE v DROP CONSTRAINT v_pkey, ADD PRIMARY KEY (a)
CREATE TABLE v_heir () INHERITS (v); CREATE TABLE v_like (LIKE v)
TABLE listed
UPDATE v SET a = 1 WHERE id = 1; ALTER TABLE v VALIDATE CONSTRAINT a_set
TABLE listed
DROP TABLE v, v_heir, v_like
-- Inheritance.
CREATE TABLE top (a int NOT NULL, b int, c int, d int NOT NULL NO INHERIT); CREATE TABLE side (a int CONSTRAINT side_a NOT NULL)
CREATE TABLE mid (b int NOT NULL) INHERITS (top); CREATE TABLE low (CONSTRAINT mine NOT NULL a) INHERITS (mid, side)
CREATE TABLE no (a int NOT NULL NO INHERIT) INHERITS (top)
INSERT INTO low VALUES (1, 1, NULL, NULL)
SELECT * FROM top WHERE d IS NULL
ALTER TABLE ONLY top ADD NOT NULL c
ALTER TABLE top ADD NOT NULL c
ALTER TABLE top ADD CONSTRAINT c_set NOT NULL c NOT VALID, ALTER b SET NOT NULL, ADD e int CONSTRAINT e_set NOT NULL DEFAULT 1
TABLE listed
ALTER TABLE mid DROP CONSTRAINT c_set
ALTER TABLE mid ALTER a DROP NOT NULL
ALTER TABLE mid RENAME CONSTRAINT c_set TO x
ALTER TABLE ONLY top VALIDATE CONSTRAINT c_set
ALTER TABLE top VALIDATE CONSTRAINT c_set
ALTER TABLE top RENAME CONSTRAINT c_set TO c_given
ALTER TABLE top ALTER CONSTRAINT top_d_not_null INHERIT
ALTER TABLE top ALTER CONSTRAINT c_given DEFERRABLE
ALTER TABLE top ALTER CONSTRAINT c_given NOT ENFORCED
UPDATE low SET c = 1, d = 1; ALTER TABLE top VALIDATE CONSTRAINT c_given, ALTER CONSTRAINT top_d_not_null INHERIT, ALTER CONSTRAINT e_set NO INHERIT
TABLE listed
ALTER TABLE top ALTER a DROP NOT NULL, ALTER b DROP NOT NULL; ALTER TABLE ONLY top DROP CONSTRAINT c_given
ALTER TABLE low NO INHERIT mid; ALTER TABLE ONLY top ALTER b SET NOT NULL
TABLE listed
CREATE TABLE late (a int); ALTER TABLE late INHERIT side
CREATE TABLE late (a int); ALTER TABLE late ADD NOT NULL a NOT VALID
ALTER TABLE late INHERIT side
ALTER TABLE late VALIDATE CONSTRAINT late_a_not_null; ALTER TABLE late INHERIT side; ALTER TABLE side ALTER a DROP NOT NULL
TABLE listed
DROP TABLE top, side CASCADE
-- Partitions.
CREATE TABLE p (k int NOT NULL, a int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 (a int, k int NOT NULL)
ALTER TABLE p ATTACH PARTITION p2 FOR VALUES IN (2); CREATE TABLE p3 PARTITION OF p (CONSTRAINT own NOT NULL a) FOR VALUES IN (3); INSERT INTO p VALUES (2, NULL)
ALTER TABLE p ADD NOT NULL a NO INHERIT
ALTER TABLE p ADD NOT NULL a NOT VALID; CREATE TABLE p4 PARTITION OF p DEFAULT
INSERT INTO p VALUES (1, NULL)
ALTER TABLE p1 VALIDATE CONSTRAINT p_a_not_null
ALTER TABLE p VALIDATE CONSTRAINT p_a_not_null
ALTER TABLE p2 ALTER a DROP NOT NULL
TABLE listed
ALTER TABLE p DETACH PARTITION p2; ALTER TABLE p DROP CONSTRAINT p_a_not_null
TABLE listed
DROP TABLE p, p2
-- What a child needs for itself stays.
CREATE TABLE top (a int, b int, c int); CREATE TABLE heir (c serial) INHERITS (top); ALTER TABLE heir ADD PRIMARY KEY (a); ALTER TABLE heir ALTER b SET NOT NULL
ALTER TABLE top ALTER a SET NOT NULL, ALTER b SET NOT NULL, ALTER c SET NOT NULL
TABLE listed
ALTER TABLE top ALTER a DROP NOT NULL, ALTER b DROP NOT NULL, ALTER c DROP NOT NULL
TABLE listed
-- A primary key passes its NOT NULL on.
CREATE TABLE keyed (a int, b int); CREATE TABLE below () INHERITS (keyed); ALTER TABLE keyed ADD PRIMARY KEY (a) DEFERRABLE
CREATE TABLE p (k int, a int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p DEFAULT; ALTER TABLE p ADD PRIMARY KEY (k)
ALTER TABLE ONLY p ALTER a SET NOT NULL
TABLE listed
-- A row of NULLs is not NULL.
CREATE TABLE nested (k keyed); INSERT INTO nested VALUES ((NULL, NULL)); ALTER TABLE nested ADD NOT NULL k
CREATE MATERIALIZED VIEW kept AS TABLE keyed; ALTER TABLE kept ADD NOT NULL a
-- Event triggers.
CREATE TABLE events (what text); CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO events SELECT concat_ws(' ', command_tag, object_type, object_identity) FROM pg_event_trigger_ddl_commands(); END $$
CREATE EVENT TRIGGER watch ON ddl_command_end EXECUTE FUNCTION note()
COMMENT ON CONSTRAINT heir_b_not_null ON heir IS 'needed'
DROP EVENT TRIGGER watch
TABLE events
CREATE TABLE upper_one (a int, r int4range); CREATE TABLE lower_one (NOT NULL a NO INHERIT, x int, y int NOT NULL NO INHERIT, z int, w int NOT NULL) INHERITS (upper_one)
ALTER TABLE upper_one ADD PRIMARY KEY (a)
ALTER TABLE upper_one ADD PRIMARY KEY (a) DEFERRABLE
INSERT INTO lower_one (a, y, z, w) VALUES (1, 1, 1, 1)
ALTER TABLE upper_one ADD x int NOT NULL DEFAULT 1
ALTER TABLE lower_one ADD NOT NULL x NOT VALID
ALTER TABLE upper_one ADD x int NOT NULL DEFAULT 1
ALTER TABLE upper_one ADD y int NOT NULL
ALTER TABLE upper_one ADD z int NOT NULL, ADD w int NOT NULL
SELECT conname, conislocal, coninhcount, convalidated FROM pg_constraint WHERE conrelid = 'lower_one'::regclass
CREATE TYPE two AS (a int, b int); CREATE DOMAIN some_two AS two; CREATE TABLE twos (c some_two); INSERT INTO twos VALUES (ROW(NULL, NULL)::two)
ALTER DOMAIN some_two SET NOT NULL
CREATE TABLE loose (a int, b int); CREATE TABLE tight (CONSTRAINT mine NOT NULL a) INHERITS (loose)
ALTER TABLE loose ALTER a DROP NOT NULL
INSERT INTO tight VALUES (NULL, 1)
ALTER TABLE loose ADD CONSTRAINT mine NOT NULL b
ALTER TABLE ONLY loose ADD PRIMARY KEY (b)
ALTER TABLE ONLY loose ADD PRIMARY KEY (a)
-- A name stays when the one that it has avoided becomes free, and when a new constraint wants it.
CREATE TABLE a_table_whose_name_is_long_enough (a_column_whose_name_is_long_enough_0 int, a_column_whose_name_is_long_enough_1 int NOT NULL, a_column_whose_name_is_long_enough_2 int NOT NULL, a_column_whose_name_is_long_enough_3 int NOT NULL)
BEGIN; ALTER TABLE a_table_whose_name_is_long_enough DROP CONSTRAINT a_table_whose_name_is_long__a_column_whose_name_is_lon_not_null, DROP CONSTRAINT a_table_whose_name_is_long_a_column_whose_name_is_lon_not_null1
SELECT conname, conkey FROM pg_constraint WHERE conrelid = 'a_table_whose_name_is_long_enough'::regclass ORDER BY 2
ROLLBACK
CREATE TABLE long_heir () INHERITS (a_table_whose_name_is_long_enough); ALTER TABLE a_table_whose_name_is_long_enough ALTER a_column_whose_name_is_long_enough_0 SET NOT NULL
SELECT conname, conkey FROM pg_constraint WHERE conrelid IN ('a_table_whose_name_is_long_enough'::regclass, 'long_heir'::regclass) ORDER BY 2
CREATE TABLE steady (a int CONSTRAINT steady_a_not_null CHECK (a IS NOT NULL), b int NOT NULL); ALTER TABLE steady ALTER a SET NOT NULL
ALTER TABLE steady DROP CONSTRAINT steady_a_not_null
SELECT conname, conkey FROM pg_constraint WHERE conrelid = 'steady'::regclass ORDER BY 2
ALTER TABLE steady RENAME b TO was; ALTER TABLE steady ADD b int NOT NULL; ALTER TABLE steady DROP was
SELECT conname, conkey FROM pg_constraint WHERE conrelid = 'steady'::regclass ORDER BY 2
CREATE TABLE giver (a int CONSTRAINT given NOT NULL, b int NOT NULL, c int); CREATE TABLE keyed_heir (PRIMARY KEY (b), CONSTRAINT given NOT NULL c) INHERITS (giver); CREATE TABLE liked (LIKE giver, NOT NULL a)
SELECT conrelid::regclass::text, conname, conkey, conislocal FROM pg_constraint WHERE conrelid IN ('keyed_heir'::regclass, 'liked'::regclass)
CREATE TABLE no (LIKE giver, CONSTRAINT other NOT NULL a)
ALTER TABLE giver ADD d int CONSTRAINT given NOT NULL
ALTER TABLE giver ADD e int, ADD CONSTRAINT late NOT NULL e NOT VALID; ALTER TABLE keyed_heir ALTER e SET NOT NULL; ALTER TABLE giver DROP CONSTRAINT late
INSERT INTO keyed_heir (a, b, c) VALUES (1, 1, 1)

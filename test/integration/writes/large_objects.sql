-- Run by test_large_objects.py on sherd and on PostgreSQL, a line at a time: the answers must be the same.
CREATE ROLE ann; CREATE ROLE ben; CREATE ROLE cat; CREATE ROLE staff; GRANT staff TO cat
-- Before there are any
SELECT count(*), obj_description(1, 'pg_largeobject') FROM pg_largeobject_metadata
SELECT * FROM pg_largeobject
SELECT lo_get(11)
SELECT lo_unlink(11)
GRANT SELECT ON LARGE OBJECT 11 TO ann
-- Whole objects and parts
SELECT lo_from_bytea(11, 'first'), lo_create(4000000000), lo_from_bytea(13, '')
SELECT lo_create(11)
SELECT lo_get(11), lo_get(11, 1, 2), lo_get(11, 3, 100), lo_get(11, 9, 1), lo_get(11, 0, 0), lo_get(13), lo_get(NULL)
SELECT lo_get(11, -1, 1)
SELECT lo_get(11, 0, -1)
SELECT lo_put(11, -1, 'x')
SELECT lo_put(11, 4398046509055, 'xy')
SELECT lo_put(11, 2047, 'across'), lo_put(11, 9000, 'far'), lo_put(11, 3, 'X'), lo_put(11, 50000, ''); SELECT md5(lo_get(11))
SELECT lo_put(13, 4398046509055, 'z'); SELECT lo_get(13, 4398046509053, 10)
SELECT lo_get(13)
SELECT loid, pageno FROM pg_largeobject ORDER BY 1, 2
SELECT pageno, data FROM pg_largeobject WHERE loid IN (13, 14) AND length(data) > 2048
SELECT m.oid, (SELECT count(*) FROM pg_largeobject WHERE loid = m.oid) FROM pg_largeobject_metadata m ORDER BY 1
SELECT lo_unlink(13), lo_unlink(4000000000)
SELECT lo_unlink(lo_creat(-1)), lo_unlink(lo_create(0))
-- Descriptors
SELECT lo_open(11, 1)
SELECT lo_open(11, 262144)
SELECT lo_tell(0)
BEGIN
SELECT lo_open(11, 393216), lo_open(11, 262144), lo_open(11, 131072)
SELECT loread(0, 3), loread(0, 2), lo_tell(0), loread(1, 1), loread(2, -1), lo_tell64(2)
SELECT lo_lseek(0, -2, 2), loread(0, 10), loread(0, 10), lo_lseek(0, 7, 1), lowrite(0, 'end'), lo_lseek64(2, 0, 2)
SELECT lo_close(1), lo_open(11, 262144)
SAVEPOINT a
SELECT lo_open(11, 262144), lo_lseek(0, 1, 0), lowrite(0, 'gone'), lo_close(2)
SELECT lowrite(1, 'x')
ROLLBACK TO a
SELECT lo_tell(0), lo_get(11, 0, 5)
SELECT lo_tell(3)
ROLLBACK TO a
SELECT lo_tell(2)
ROLLBACK TO a
SELECT lo_lseek(0, -9, 1)
ROLLBACK TO a
SELECT lo_lseek(0, 0, 3)
ROLLBACK TO a
SELECT lo_lseek64(0, 3000000000, 0), lo_tell(0)
ROLLBACK TO a
SELECT lo_lseek64(0, 9223372036854775807, 1)
ROLLBACK TO a
SELECT lo_truncate(0, -1)
ROLLBACK TO a
SELECT lo_truncate(0, 2049); SELECT lo_get(11, 2045, 10), lo_truncate64(0, 6000); SELECT md5(lo_get(11)), lo_tell64(0)
SELECT lo_truncate(0, 2048); SELECT length(lo_get(11)), lo_truncate(0, 4), lo_put(11, 6, '!'); SELECT lo_get(11)
SELECT lo_unlink(11)
SELECT lo_tell(0)
ROLLBACK
SELECT md5(lo_get(11))
-- With the rows of tables
CREATE TABLE doc (id int PRIMARY KEY, body oid, copy bytea)
INSERT INTO doc SELECT i, lo_from_bytea(100 + i, repeat(i::text, 700 * i)::bytea) FROM generate_series(1, 6) i
SELECT md5(lo_get(body)) FROM doc WHERE id = 3
SELECT d.id, count(*) FROM doc d JOIN pg_largeobject p ON p.loid = d.body GROUP BY 1 ORDER BY 1
UPDATE doc SET copy = lo_get(body, 0, 2) RETURNING copy IS NULL
DELETE FROM doc WHERE id = 6 RETURNING lo_unlink(body)
INSERT INTO doc VALUES (1, lo_create(120))
INSERT INTO doc VALUES (1, lo_create(121)) ON CONFLICT (id) DO UPDATE SET body = excluded.body
SELECT lo_unlink(body) FROM (SELECT body FROM doc ORDER BY id DESC) d LIMIT 1
SELECT lo_put(body, 0, 'top') FROM doc WHERE id IN (2, 3, 4) ORDER BY -id LIMIT 1
SELECT * FROM (SELECT id, lo_put(body, 1, 'in') FROM doc WHERE id IN (2, 3, 4)) d WHERE id = 3
SELECT count(lo_from_bytea((1000 + loid::int * 10 + pageno)::oid, data)) FROM pg_largeobject WHERE loid IN (103, 104)
ALTER TABLE doc ALTER copy TYPE oid USING lo_from_bytea(130 + id, copy)
CREATE TABLE made AS SELECT lo_from_bytea(140, 'as') AS o
DO $$ DECLARE fd int := lo_open(140, 131072); BEGIN BEGIN PERFORM lowrite(fd, 'no'); RAISE 'x'; EXCEPTION WHEN others THEN END; PERFORM lowrite(fd, '+'); END $$
SELECT oid, lo_get(oid, 0, 3) FROM pg_largeobject_metadata ORDER BY 1
SELECT count(*) FROM (SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid > 2000) gone
SELECT count(lo_unlink(oid)) FROM pg_largeobject_metadata WHERE oid > 11
SELECT DISTINCT loid FROM pg_largeobject
-- Nothing else shows that there are any
SELECT nspname FROM pg_namespace WHERE nspname LIKE '%large%'
SELECT table_name FROM information_schema.tables WHERE table_schema NOT IN ('pg_catalog', 'information_schema') ORDER BY 1
SELECT relname FROM pg_class WHERE relname IN ('objects', 'pages', 'pages_pkey') UNION SELECT typname FROM pg_type WHERE typname = 'pages'
SELECT * FROM pg_large_objects.pages
DROP SCHEMA pg_large_objects CASCADE
-- Privileges
SET ROLE ann
SELECT lo_from_bytea(21, 'hers'), lo_create(22), lo_create(23)
SELECT lo_get(11)
SELECT lo_put(11, 0, 'x')
SELECT lo_unlink(11)
SELECT * FROM pg_largeobject
COMMENT ON LARGE OBJECT 11 IS 'x'
ALTER LARGE OBJECT 11 OWNER TO ann
ALTER LARGE OBJECT 21 OWNER TO ben
SET lo_compat_privileges = on
GRANT SELECT ON LARGE OBJECT 21, 22 TO ben WITH GRANT OPTION
GRANT UPDATE ON LARGE OBJECT 21 TO staff
GRANT DELETE ON LARGE OBJECT 21 TO ben
GRANT SELECT (a) ON LARGE OBJECT 21 TO ben
REVOKE ALL ON LARGE OBJECT 23 FROM ann
SELECT lo_get(23)
COMMENT ON LARGE OBJECT 21 IS 'a note'
COMMENT ON LARGE OBJECT 22 IS 'another'
COMMENT ON LARGE OBJECT 4000000000 IS 'x'
COMMENT ON LARGE OBJECT 1.5 IS 'x'
SET ROLE cat
SELECT lo_open(21, 131072)
SET ROLE ben
SELECT lo_get(21)
SELECT lo_open(21, 393216)
GRANT SELECT, UPDATE ON LARGE OBJECT 21 TO cat
SET ROLE cat
SELECT lo_put(21, 0, 'H'); SELECT lo_get(21)
REVOKE ALL ON LARGE OBJECT 21 FROM ben
RESET ROLE
SELECT oid, lomowner::regrole::text, lomacl::text, obj_description(oid, 'pg_largeobject') FROM pg_largeobject_metadata WHERE oid > 20 ORDER BY 1
SELECT objoid, objsubid, description FROM pg_description WHERE classoid = 'pg_largeobject'::regclass ORDER BY 1
REVOKE SELECT ON LARGE OBJECT 21 FROM ben
BEGIN; REVOKE SELECT ON LARGE OBJECT 21 FROM ben CASCADE; COMMENT ON LARGE OBJECT 21 IS NULL
SELECT lomacl::text, obj_description(oid, 'pg_largeobject') FROM pg_largeobject_metadata WHERE oid = 21
ROLLBACK
SET lo_compat_privileges = on; SET ROLE ben
SELECT lo_put(23, 0, 'any'), lo_unlink(22)
COMMENT ON LARGE OBJECT 23 IS 'by anybody'
ALTER LARGE OBJECT 23 OWNER TO ben
RESET ROLE; RESET lo_compat_privileges
SELECT lo_create(22), obj_description(22, 'pg_largeobject')
SELECT lo_create(4000000001); COMMENT ON LARGE OBJECT 4000000001 IS 'high'; SELECT obj_description(4000000001)
-- Roles that go
DROP ROLE ann
DROP ROLE staff
ALTER LARGE OBJECT 21 OWNER TO ben
ALTER ROLE ben RENAME TO bea
DROP OWNED BY staff
REASSIGN OWNED BY ann TO cat
SELECT oid, lomowner::regrole::text, lomacl::text FROM pg_largeobject_metadata ORDER BY 1
DROP OWNED BY cat
DROP ROLE ann, cat, staff
SELECT oid, lomowner::regrole::text, lomacl::text, lo_get(oid, 0, 4) FROM pg_largeobject_metadata ORDER BY 1
SELECT objoid FROM pg_description WHERE classoid = 'pg_largeobject'::regclass

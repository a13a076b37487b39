-- ctid as a tid. The values differ from PostgreSQL's, so no statement shows one.
CREATE TABLE n (id int PRIMARY KEY, v int)
CREATE TABLE s (id varchar(9) PRIMARY KEY, v int)
CREATE TABLE two (a text, b int, v int, PRIMARY KEY (a, b))
CREATE TABLE heap (v int)
CREATE TABLE saved (address tid, v int, version xid)
INSERT INTO n VALUES (1, 1), (2, 2), (3, 3)
INSERT INTO s VALUES ('a', 1), ('b', 2), ('(0,1)', 3)
INSERT INTO two VALUES ('a', 1, 1), ('a', 2, 2), ('b', 1, 3)
INSERT INTO heap VALUES (1), (2), (3)
SELECT id, pg_typeof(ctid) FROM n ORDER BY ctid
SELECT id, ctid IS NULL FROM n GROUP BY ctid, id ORDER BY 1
SELECT id, ctid IS NULL FROM n GROUP BY id ORDER BY 1
SELECT id, ctid = ANY ('{"(3000000000,9)",NULL}'), '(0,0)' < ctid, ctid NOT IN ('(0,0)', '(3000000000,9)'), ctid = NULL::tid FROM n
SELECT currtid2('none', '(0,2)')
WITH w AS (SELECT ctid AS c, id FROM n) SELECT w.id, x.id FROM w, w x WHERE w.c = x.c
-- It is no key.
SELECT ctid + 1 FROM n
SELECT ctid::bigint FROM n
SELECT sum(ctid) FROM n
SELECT coalesce(ctid, 0) FROM n
SELECT FROM n WHERE ctid = 1
SELECT FROM n WHERE ctid IN ('1', '2')
SELECT FROM s WHERE ctid = 'a'::text
SELECT FROM s WHERE ctid = ANY ('{a}'::text[])
SELECT FROM n WHERE id IN (SELECT ctid FROM n)
SELECT ctid FROM n UNION SELECT 1
INSERT INTO heap SELECT ctid FROM n
SELECT ctid, * FROM s WHERE false
SELECT * FROM (SELECT ctid, * FROM two) x WHERE false
UPDATE heap SET v = 0 WHERE false RETURNING ctid, v
WITH d AS (DELETE FROM s WHERE false RETURNING ctid, id) SELECT * FROM d
SELECT count(*) FROM s WHERE ctid BETWEEN '(0,0)' AND '(4294967295,0)'
-- Addresses that are stored, and found again.
INSERT INTO saved SELECT ctid, v, xmin FROM two WHERE v > 1
SELECT a, b FROM two JOIN saved ON two.ctid = address
SELECT a, b FROM two WHERE ctid IN (SELECT address FROM saved)
SELECT v FROM saved WHERE address IN (SELECT ctid FROM two WHERE a = 'a')
SELECT a, b FROM two WHERE ctid = ANY (ARRAY(SELECT address FROM saved))
SELECT a, b FROM two WHERE ctid = (SELECT address FROM saved WHERE v = 3) AND xmin = (SELECT version FROM saved WHERE v = 3) FOR UPDATE
MERGE INTO two USING saved ON two.ctid = address AND two.xmin = version AND two.v = 3 WHEN MATCHED THEN DELETE
TABLE two
CREATE TABLE copied AS SELECT ctid AS c, ctid::text AS t FROM s WHERE v = 3
SELECT pg_typeof(c), id FROM s, copied WHERE s.ctid = c AND s.ctid = t::tid
-- Stored code.
CREATE FUNCTION address_of(int) RETURNS tid LANGUAGE sql AS 'SELECT ctid FROM heap WHERE v = $1'
CREATE FUNCTION value_at(tid) RETURNS int LANGUAGE sql STABLE AS 'SELECT v FROM heap WHERE ctid = $1'
CREATE FUNCTION addresses() RETURNS TABLE (c tid, v int) LANGUAGE sql STABLE AS 'SELECT ctid, v FROM s'
SELECT value_at(address_of(2)), (SELECT sum(value_at(ctid)) FROM heap)
SELECT id, a.v FROM s JOIN addresses() a ON c = s.ctid
DO $$ DECLARE t tid; r record; BEGIN SELECT ctid INTO t FROM s WHERE v = 1; UPDATE s SET v = 10 WHERE ctid = t; SELECT ctid INTO t FROM s WHERE v = 2; DELETE FROM s WHERE ctid = t; FOR r IN EXECUTE 'SELECT ctid FROM heap WHERE v < 3' LOOP EXECUTE 'UPDATE heap SET v = -v WHERE ctid = $1' USING r.ctid; END LOOP; END $$
SELECT id, v FROM s UNION ALL SELECT 'heap', v FROM heap
-- Writes by addresses that have come through a WITH query.
CREATE TABLE chores (name text PRIMARY KEY, n int); INSERT INTO chores SELECT g, g FROM generate_series(1, 9) g
WITH d AS (SELECT ctid FROM chores ORDER BY n LIMIT 2) DELETE FROM chores WHERE ctid IN (SELECT ctid FROM d) RETURNING n
WITH d AS (SELECT ctid FROM chores ORDER BY n LIMIT 1 FOR UPDATE) DELETE FROM chores USING d WHERE chores.ctid = d.ctid RETURNING n
WITH d AS (SELECT ctid FROM chores ORDER BY n LIMIT 1) MERGE INTO chores USING d ON chores.ctid = d.ctid WHEN MATCHED AND n > 0 THEN DELETE
DO $$DECLARE r record; BEGIN FOR r IN WITH d AS (SELECT ctid, n FROM chores) TABLE d ORDER BY n LIMIT 2 LOOP DELETE FROM chores WHERE ctid = r.ctid; END LOOP; END$$
WITH d AS (SELECT ctid FROM chores WHERE false), unread (c) AS (TABLE d UNION SELECT ctid FROM chores) TABLE d
SELECT (SELECT ctid FROM chores WHERE false)
SELECT ARRAY(SELECT ctid FROM chores WHERE false)
TABLE chores
-- A part of a value takes the address, also if the key looks like one.
CREATE TYPE spot AS (c tid); CREATE TABLE grid (x int, y int, cs tid[], s spot, PRIMARY KEY (x, y)); INSERT INTO grid VALUES (2, 3)
DO $$DECLARE cs tid[]; ss spot[]; BEGIN cs[1] := (SELECT ctid FROM grid); ss[1].c := (SELECT ctid FROM grid); ASSERT (SELECT ctid = cs[1] AND ctid = ss[1].c FROM grid); END$$
UPDATE grid SET cs[1] = ctid, s.c = ctid RETURNING cs[1] IS NOT NULL, cs[1] = (s).c
-- The addresses of OLD and NEW are those that queries read.
CREATE TABLE seen (op text, old_at tid, new_at tid, is_present bool); CREATE TABLE before AS SELECT ctid AS c FROM n WHERE id = 1
CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO seen VALUES (tg_op, old.ctid, new.ctid, EXISTS (SELECT FROM n WHERE ctid = new.ctid)); RETURN NULL; END$$
CREATE CONSTRAINT TRIGGER see AFTER INSERT OR UPDATE OR DELETE ON n INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION see()
BEGIN; UPDATE n SET v = 7 WHERE id = 1; UPDATE n SET v = 8 WHERE id = 1; INSERT INTO n VALUES (2, 0), (9, 0) ON CONFLICT (id) DO UPDATE SET v = 0; UPDATE n SET id = 4 WHERE id = 3; COMMIT
SELECT op, old_at IN (TABLE before), old_at IN (SELECT new_at FROM seen WHERE new_at IS NOT NULL), old_at = new_at, is_present FROM seen
CREATE TABLE parted (id int PRIMARY KEY, v int) PARTITION BY LIST (id); CREATE TABLE part_one PARTITION OF parted FOR VALUES IN (1); CREATE TABLE part_two PARTITION OF parted DEFAULT
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN UPDATE part_two SET v = 99 WHERE ctid = new.ctid; RETURN NULL; END$$; CREATE TRIGGER touch AFTER INSERT ON part_two FOR EACH ROW EXECUTE FUNCTION touch()
INSERT INTO parted VALUES (1, 0); UPDATE parted SET id = 2; TABLE parted

CREATE TABLE t (a int, "B" int, c int)
CREATE STATISTICS s ON c, a FROM t
CREATE STATISTICS s ON c, a FROM t
CREATE STATISTICS IF NOT EXISTS s ON c, a FROM t
CREATE STATISTICS public.u (mcv, ndistinct) ON a, "B" FROM t
CREATE STATISTICS v ON a FROM t
CREATE STATISTICS v ON a, a FROM t
CREATE STATISTICS v (other) ON a, c FROM t
ALTER STATISTICS u RENAME TO s
ALTER STATISTICS u RENAME TO v
ALTER STATISTICS v SET STATISTICS 50
ALTER STATISTICS v OWNER TO CURRENT_USER
COMMENT ON STATISTICS v IS 'two'
ALTER TABLE t RENAME a TO z
SELECT stxkeys, stxkind, stxstattarget, pg_get_statisticsobjdef(oid), obj_description(oid, 'pg_statistic_ext') FROM pg_statistic_ext WHERE stxrelid = 't'::regclass
ALTER TABLE t DROP c
DROP STATISTICS s
DROP STATISTICS IF EXISTS s, v
SELECT count(*) FROM pg_statistic_ext WHERE stxrelid = 't'::regclass

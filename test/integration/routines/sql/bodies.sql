-- Bodies in SQL: statements, visibility, errors, frames, and procedures.
CREATE TABLE t (id int PRIMARY KEY, v int)
CREATE TABLE log (n serial PRIMARY KEY, what text)
INSERT INTO t VALUES (1, 10), (2, 20), (3, 30)
CREATE FUNCTION note(what text) RETURNS int LANGUAGE sql AS 'INSERT INTO log (what) VALUES (what) RETURNING n'
SELECT note('a' || id), note('b' || id) FROM (SELECT id FROM t ORDER BY id) x
SELECT note('once') FROM t LIMIT 1
SELECT id, note('top' || id) FROM t ORDER BY v DESC LIMIT 1
SELECT count(*) FROM t WHERE note('filter') > 0
SELECT * FROM log ORDER BY n
SELECT note('lost'), 1 / (id - 2) FROM t
SELECT count(*) FROM log WHERE what = 'lost'
CREATE FUNCTION steps(n int) RETURNS bigint LANGUAGE sql AS $$DELETE FROM log; SELECT note('x') FROM generate_series(1, n); SELECT count(*) FROM log;$$
SELECT steps(3), steps(2)
CREATE FUNCTION bump_all() RETURNS int LANGUAGE sql AS 'UPDATE t SET v = v + 1 RETURNING 0'
SELECT bump_all(), sum(v) FROM t
SELECT sum(v) FROM t
CREATE FUNCTION nothing() RETURNS void LANGUAGE sql AS 'SELECT 1'
CREATE FUNCTION empty() RETURNS void LANGUAGE sql AS ''
SELECT nothing() IS NULL, empty()
CREATE FUNCTION add_row(r t) RETURNS t LANGUAGE sql AS 'INSERT INTO t VALUES (r.*) RETURNING *'
CREATE FUNCTION spread(r t) RETURNS text LANGUAGE sql AS 'SELECT v::text FROM (VALUES (0, r.*, 0, ($1).*)) v'
CREATE FUNCTION bound_spread(r t) RETURNS t BEGIN ATOMIC INSERT INTO t VALUES ((r).*) RETURNING *; END
BEGIN; SELECT add_row((7, 70)), bound_spread((8, 80)), spread(t), (SELECT count(*) FROM (VALUES (t.*)) v(a, b)) FROM t WHERE id = 1; ROLLBACK
DROP FUNCTION add_row, spread, bound_spread
-- A column wins over a parameter.
CREATE FUNCTION shadow(v int) RETURNS text LANGUAGE sql AS $$SELECT v || '/' || shadow.v || '/' || $1 FROM t WHERE id = 1$$
SELECT shadow(5)
-- STABLE code sees what its caller sees, and VOLATILE code sees everything.
CREATE FUNCTION seen_stable() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT count(*) FROM log'
CREATE FUNCTION seen_volatile() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM log'
SELECT note('y') > 0, seen_stable(), seen_volatile(), (SELECT count(*) FROM log) FROM t
BEGIN ISOLATION LEVEL READ COMMITTED; SELECT note('y') > 0, seen_stable(), seen_volatile() FROM t; SELECT seen_stable(); COMMIT
INSERT INTO log (what) SELECT seen_stable() || '/' || seen_volatile() FROM t RETURNING what
SELECT count(note(what)) FROM log
CREATE FUNCTION sneaky() RETURNS int LANGUAGE sql STABLE AS 'DELETE FROM log RETURNING 1'
SELECT sneaky()
CREATE FUNCTION locks() RETURNS int LANGUAGE sql STABLE AS 'SELECT id FROM t FOR UPDATE'
SELECT locks()
CREATE FUNCTION indirect() RETURNS bool LANGUAGE sql STABLE AS $$SELECT note('indirect') > 0$$
SELECT indirect()
SELECT count(*) FROM log WHERE what = 'indirect'
BEGIN READ ONLY; SELECT seen_volatile() > 0; SELECT note('no')
ROLLBACK
BEGIN; SAVEPOINT s; SELECT note('undone') > 0; ROLLBACK TO s; SELECT count(*) FROM log WHERE what = 'undone'; COMMIT
CREATE FUNCTION same_time() RETURNS bool LANGUAGE sql AS 'SELECT pg_sleep(0.01); SELECT statement_timestamp() = now()'
SELECT same_time() IS NOT NULL
-- Other statements
CREATE FUNCTION make_table() RETURNS void LANGUAGE sql AS 'CREATE TABLE made (a int); SET LOCAL application_name = inner_name'
SELECT make_table(), current_setting('application_name')
SELECT count(*), current_setting('application_name') FROM made
CREATE FUNCTION ends() RETURNS void LANGUAGE sql AS 'COMMIT'
SELECT ends() -- context
CREATE FUNCTION stable_ddl() RETURNS void LANGUAGE sql STABLE AS 'CREATE TABLE other (a int)'
SELECT stable_ddl()
-- Errors
CREATE FUNCTION fails(n int) RETURNS int LANGUAGE sql AS 'SELECT 1; SELECT v / n FROM t'
SELECT fails(0) -- context
CREATE FUNCTION outer_fails() RETURNS int LANGUAGE sql AS 'SELECT fails(0) FROM t'
SELECT outer_fails() -- context
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT nope FROM t' -- position
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS $$SELEC 1$$ -- position
CREATE FUNCTION bad(int) RETURNS int LANGUAGE sql AS 'SELECT $2'
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS $$SELECT 'a'::text$$ -- context
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'SELECT 1, 2'
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS 'DELETE FROM t'
CREATE FUNCTION bad() RETURNS int LANGUAGE sql AS ''
CREATE FUNCTION bad() RETURNS t LANGUAGE sql AS 'SELECT 1'
CREATE FUNCTION bad() RETURNS t LANGUAGE sql AS 'SELECT 1, 2, 3'
CREATE FUNCTION bad() RETURNS t LANGUAGE sql AS 'SELECT 1, true'
SET check_function_bodies = off
CREATE FUNCTION later() RETURNS int LANGUAGE sql AS 'SELECT a FROM not_yet'
RESET check_function_bodies
SELECT later()
CREATE TABLE not_yet AS SELECT 5 AS a
SELECT later()
CREATE FUNCTION factorial_of(n int) RETURNS numeric LANGUAGE sql AS 'SELECT CASE WHEN n <= 1 THEN 1 ELSE n * factorial_of(n - 1) END'
SELECT factorial_of(20), length(factorial_of(300)::text)
CREATE FUNCTION endless(n int) RETURNS int LANGUAGE sql AS 'SELECT endless(n + 1)'
SELECT endless(1) -- state
-- An argument is computed once.
CREATE SEQUENCE q
CREATE FUNCTION doubled(n bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT n + n'
SELECT doubled(nextval('q')), doubled(doubled(id)) FROM t ORDER BY id
-- SET clauses
CREATE FUNCTION styled() RETURNS text LANGUAGE sql SET datestyle = 'German' SET my.own = 'x' AS $$SELECT date '2020-01-02' || current_setting('my.own')$$
SELECT styled(), date '2020-01-02'::text, current_setting('my.own')
CREATE SCHEMA s; CREATE TABLE s.t (id int); INSERT INTO s.t VALUES (99)
CREATE FUNCTION elsewhere() RETURNS int LANGUAGE sql SET search_path = s AS 'SELECT max(id) FROM t'
CREATE FUNCTION here() RETURNS int LANGUAGE sql AS 'SELECT max(id) FROM t'
SELECT elsewhere(), here(), current_schema()
SET search_path = s, public; SELECT here(); RESET search_path
CREATE FUNCTION sets(is_local bool) RETURNS text LANGUAGE sql SET my.own = 'frame' AS $$SELECT set_config('my.own', 'set', is_local)$$
BEGIN; SET my.own = 'before'; SELECT sets(true), current_setting('my.own'); SAVEPOINT s; SELECT sets(false), current_setting('my.own')
ROLLBACK TO s; SHOW my.own; COMMIT; SHOW my.own
CREATE FUNCTION set_fails() RETURNS int LANGUAGE sql SET my.own = 'frame' AS 'SELECT fails(0)'
SELECT set_fails()
SHOW my.own
-- RETURN and BEGIN ATOMIC are bound when they are created.
CREATE FUNCTION inc(n int) RETURNS int IMMUTABLE RETURN n + 1
CREATE FUNCTION value_of(k int) RETURNS int RETURN (SELECT inc(v) FROM t WHERE id = value_of.k)
CREATE FUNCTION all_rows() RETURNS TABLE (a int, b int) STABLE BEGIN ATOMIC SELECT * FROM t; END
CREATE FUNCTION store(k int, n int) RETURNS int BEGIN ATOMIC INSERT INTO t (id, v) VALUES (k, n) ON CONFLICT (id) DO UPDATE SET v = excluded.v + t.v; UPDATE t SET v = v + 1 WHERE t.id = k; DELETE FROM t WHERE v < 0; RETURN value_of(k); END
CREATE FUNCTION append(k int) RETURNS int BEGIN ATOMIC INSERT INTO t VALUES (k, 1) RETURNING v; END
CREATE FUNCTION merge_in(k int) RETURNS void BEGIN ATOMIC MERGE INTO t USING (SELECT k AS wanted) s ON t.id = wanted WHEN MATCHED THEN UPDATE SET v = v + 1 WHEN NOT MATCHED THEN INSERT (id, v) VALUES (wanted, 7); END
CREATE FUNCTION reset(k int) RETURNS record BEGIN ATOMIC UPDATE t AS x SET v = DEFAULT WHERE x.id = k RETURNING *; END
CREATE FUNCTION shown(r t) RETURNS int BEGIN ATOMIC SELECT 1; RETURN r.v + 1; END
SELECT pg_get_functiondef('shown'::regproc); DROP FUNCTION shown
CREATE FUNCTION spread(r t) RETURNS void BEGIN ATOMIC INSERT INTO t VALUES (r.*); INSERT INTO t VALUES ((r).*) ON CONFLICT (id) DO NOTHING; MERGE INTO t USING t s ON t.id = s.v WHEN MATCHED AND s.v > 1 THEN DELETE WHEN MATCHED THEN DO NOTHING WHEN NOT MATCHED THEN INSERT VALUES (s.*); END
CREATE FUNCTION idle() RETURNS void BEGIN ATOMIC END
SELECT inc(1), value_of(1), store(4, 40), idle()
ALTER FUNCTION inc RENAME TO succ
ALTER FUNCTION value_of RENAME TO lookup
ALTER TABLE t RENAME TO u
ALTER TABLE u RENAME v TO w
ALTER TABLE u RENAME id TO ident
ALTER TABLE u ADD COLUMN k int
SELECT lookup(1), store(4, 1), store(5, 50), append(6)
SELECT pg_get_functiondef('spread'::regproc); DROP FUNCTION spread
SELECT pg_get_functiondef('merge_in'::regproc)
SELECT merge_in(1), merge_in(77), reset(6)
SELECT * FROM all_rows()
CREATE TABLE only_written (a int, b int, c int, d int UNIQUE)
CREATE FUNCTION writes() RETURNS void BEGIN ATOMIC INSERT INTO only_written VALUES (1) ON CONFLICT (d) DO UPDATE SET b = 2; END
ALTER TABLE only_written DROP a -- state
ALTER TABLE only_written DROP b -- state
ALTER TABLE only_written DROP d -- state
SELECT writes(); TABLE only_written
DROP TABLE only_written
DROP TABLE only_written CASCADE
DROP FUNCTION succ
ALTER TABLE u DROP COLUMN w -- state
DROP TABLE log, made
CREATE FUNCTION bad(anyelement) RETURNS int RETURN 1
CREATE FUNCTION bad() RETURNS int RETURN nope
CREATE FUNCTION bad() RETURNS int RETURN true
CREATE FUNCTION bad() RETURNS void BEGIN ATOMIC CREATE TABLE x (a int); END -- state
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql RETURN 1
CREATE FUNCTION bad() RETURNS int AS 'SELECT 1' RETURN 1
-- Procedures
CREATE PROCEDURE put(k int, n int DEFAULT 0) LANGUAGE sql AS 'INSERT INTO u VALUES (k, n)'
CALL put(10)
CALL put(n => 5, k => succ(10))
CALL put($1, $2) -- with 12, 13
CALL put(10) -- context
SELECT * FROM u WHERE ident >= 10
CREATE PROCEDURE halves(n int, OUT low int, INOUT high int) LANGUAGE sql AS 'SELECT n / 2, n - n / 2 + high'
CALL halves(5, NULL, 10)
CALL halves(high => 0, low => 1 / 0, n => 3)
CALL halves($1, $2, $3) -- with 7, None, 1
CALL halves(5, 10)
CREATE PROCEDURE single(INOUT n int) BEGIN ATOMIC SELECT n + 1; END
BEGIN; CALL single(1); CALL put(20); ROLLBACK
CREATE PROCEDURE nested() LANGUAGE sql AS 'CALL put(30); CALL put(31)'
CALL nested()
SELECT ident FROM u WHERE ident >= 20
CREATE PROCEDURE bad() LANGUAGE sql AS 'CALL single(1)'
SELECT put(1)
CALL succ(1)
CALL random()
CALL nothing_at_all(1)
CALL put((SELECT 1))
CALL put(sum(1))

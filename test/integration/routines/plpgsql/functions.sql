-- Arguments and results of every kind.
CREATE TABLE t (id int PRIMARY KEY, gone int, name text, price numeric(6,2))
ALTER TABLE t DROP COLUMN gone
INSERT INTO t VALUES (1, 'one', 1.5), (2, 'two', 2.25), (3, NULL, NULL)
CREATE TYPE pair AS (a int, b text)
CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0)
CREATE FUNCTION fib(n int) RETURNS bigint LANGUAGE plpgsql AS $$
  BEGIN IF n < 2 THEN RETURN n; END IF; RETURN fib(n - 1) + fib($1 - 2); END $$
SELECT fib(10), fib(id) FROM t ORDER BY id
CREATE FUNCTION shout(s text, VARIADIC more int[]) RETURNS text LANGUAGE plpgsql AS $$
  DECLARE first ALIAS FOR $1; BEGIN s := upper(first) || more[2]; RETURN shout.s || cardinality(more); END $$
SELECT shout('a', 1, 2, 3), shout(NULL, 1)
CREATE FUNCTION outs(x int, OUT twice int, INOUT word text, OUT p pair) LANGUAGE plpgsql AS $$
  BEGIN twice := x * 2; word := word || '!'; IF x > 1 THEN p.a := x; RETURN; END IF; $2 := -1; END $$
SELECT * FROM outs(2, 'a')
SELECT outs(1, 'b')
CREATE FUNCTION one_out(OUT p pair) LANGUAGE plpgsql AS $$ BEGIN p := (1, 'x'); END $$
SELECT one_out(), * FROM one_out()
CREATE FUNCTION nothing() RETURNS void LANGUAGE plpgsql AS 'BEGIN END'
SELECT nothing(), nothing() IS NULL
CREATE FUNCTION no_return() RETURNS int LANGUAGE plpgsql AS 'BEGIN END'
SELECT no_return()
CREATE FUNCTION casts(s text) RETURNS positive LANGUAGE plpgsql AS 'BEGIN RETURN s; EXCEPTION WHEN OTHERS THEN RETURN 1; END'
SELECT casts('12')
SELECT casts('x')
SELECT casts('0')
SELECT casts(NULL)
-- Polymorphism
CREATE FUNCTION total(xs anyarray) RETURNS anyelement LANGUAGE plpgsql AS $$
  DECLARE x $0%TYPE; BEGIN $0 := xs[1]; FOREACH x IN ARRAY xs[2:] LOOP $0 := $0 + x; END LOOP; RETURN $0; END $$
SELECT total(ARRAY[1, 2]), total(ARRAY[1.5, 2]), total(ARRAY[interval '1 day', '2 hours'])
CREATE FUNCTION name_of(r anyelement) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN r.name; END'
SELECT name_of(t) FROM t ORDER BY id
SELECT name_of((1, 'a')::pair)
CREATE FUNCTION field_of(r record) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN r.f2 || r::text; END'
SELECT field_of(ROW(1, 'x'::text))
CREATE FUNCTION both_of(x anyelement, OUT same anyelement, OUT list anyarray) LANGUAGE plpgsql AS 'BEGIN same := x; list := ARRAY[x, x]; END'
SELECT * FROM both_of(1), both_of('a'::text) b
-- Rows
CREATE FUNCTION row_of(n int) RETURNS t LANGUAGE plpgsql AS $$
  DECLARE r t%ROWTYPE; BEGIN IF n > 0 THEN SELECT * INTO r FROM t WHERE id = n; END IF; RETURN r; END $$
SELECT row_of(1), row_of(9), row_of(0), (row_of(2)).price
CREATE FUNCTION made(n int) RETURNS pair LANGUAGE plpgsql AS $$
  BEGIN
    CASE n WHEN 1 THEN RETURN ROW(1, 'a'::text); WHEN 2 THEN RETURN ROW(1, 2); WHEN 3 THEN RETURN ROW(1);
    WHEN 4 THEN RETURN 4; WHEN 5, 6 THEN RETURN NULL; END CASE;
  END $$
SELECT made(1), made(5)
SELECT made(2)
SELECT made(3)
SELECT made(4)
SELECT made(7)
CREATE FUNCTION any_row() RETURNS record LANGUAGE plpgsql AS 'DECLARE r record; BEGIN SELECT 1 AS a, text ''x'' AS b INTO r; RETURN r; END'
SELECT any_row(), to_json(any_row())
SELECT * FROM any_row() AS (x int, y text)
SELECT * FROM any_row() AS (x int, y int)
-- Sets
CREATE FUNCTION evens(n int) RETURNS SETOF int LANGUAGE plpgsql AS $$
  BEGIN FOR i IN 1..n LOOP CONTINUE WHEN i % 2 = 1; RETURN NEXT i; END LOOP; RETURN NEXT NULL; RETURN NEXT '7'; RETURN QUERY VALUES (8), (9); END $$
SELECT * FROM evens(5)
SELECT id, evens(id) FROM t WHERE id = 2
CREATE FUNCTION listing(low int) RETURNS TABLE (n int, word text) LANGUAGE plpgsql AS $$
  DECLARE c bigint;
  BEGIN
    n := 0; word := 'head'; RETURN NEXT;
    RETURN QUERY SELECT id, name FROM t WHERE id >= low ORDER BY id;
    GET DIAGNOSTICS c = ROW_COUNT; RAISE NOTICE '% %', c, found;
    RETURN QUERY EXECUTE 'SELECT $1, $2 WHERE false' USING low, 'x';
    RAISE NOTICE '%', found;
    RETURN QUERY UPDATE t SET name = name WHERE id = 1 RETURNING id, name;
  END $$
SELECT * FROM listing(2)
CREATE FUNCTION rows_of() RETURNS SETOF t LANGUAGE plpgsql AS $$
  DECLARE r record; x t;
  BEGIN FOR r IN SELECT * FROM t ORDER BY id LOOP RETURN NEXT r; END LOOP; x.id := 9; RETURN NEXT x; RETURN QUERY SELECT * FROM t WHERE id = 1; END $$
SELECT * FROM rows_of()
CREATE FUNCTION wrong(n int) RETURNS SETOF pair LANGUAGE plpgsql AS $$
  DECLARE r record;
  BEGIN
    IF n = 1 THEN RETURN QUERY SELECT 1, 2; ELSIF n = 2 THEN RETURN QUERY SELECT 1 WHERE false;
    ELSE SELECT 1 AS a INTO r; RETURN NEXT r; END IF;
  END $$
SELECT * FROM wrong(1)
SELECT * FROM wrong(2)
SELECT * FROM wrong(3)
-- Variables and columns of the same name
CREATE FUNCTION clash(id int) RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM t WHERE id = id); END'
SELECT clash(1)
CREATE OR REPLACE FUNCTION clash(id int) RETURNS bigint LANGUAGE plpgsql AS $$
  #variable_conflict use_variable
  BEGIN RETURN (SELECT count(*) FROM t WHERE t.id = id); END $$
SELECT clash(1)
CREATE OR REPLACE FUNCTION clash(id int) RETURNS bigint LANGUAGE plpgsql AS $$
  #variable_conflict use_column
  BEGIN RETURN (SELECT count(*) FROM t WHERE id > clash.id); END $$
SELECT clash(1)
-- Plans follow the schema and the search path.
CREATE FUNCTION first_name() RETURNS text LANGUAGE plpgsql AS 'DECLARE r t; BEGIN SELECT * INTO r FROM t ORDER BY id; RETURN r::text; END'
SELECT first_name()
ALTER TABLE t ADD COLUMN more int DEFAULT 5
SELECT first_name()
CREATE FUNCTION count_t() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM t; END'
CREATE SCHEMA other
CREATE TABLE other.t (x int)
SELECT count_t()
SET search_path = other, public
SELECT count_t()
RESET search_path
CREATE FUNCTION helper() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'
CREATE FUNCTION user_of_helper() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN helper(); END'
SELECT user_of_helper()
CREATE OR REPLACE FUNCTION helper() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 2; END'
SELECT user_of_helper()
DROP FUNCTION helper
SELECT user_of_helper()
-- Volatility
CREATE FUNCTION stable_write() RETURNS void LANGUAGE plpgsql STABLE AS 'BEGIN DELETE FROM t; END'
SELECT stable_write()
CREATE FUNCTION stable_count() RETURNS bigint LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT count(*) FROM t); END'
CREATE FUNCTION add_and_count(n int) RETURNS bigint LANGUAGE plpgsql AS 'BEGIN INSERT INTO t VALUES (n); RETURN stable_count(); END'
SELECT add_and_count(i), stable_count() FROM generate_series(10, 12) i
-- What CREATE FUNCTION refuses
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN; END'
CREATE FUNCTION bad() RETURNS void LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'
CREATE FUNCTION bad() RETURNS SETOF int LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'
CREATE FUNCTION bad(OUT x int) LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN NEXT 1; END'
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS 'DECLARE x nowhere; BEGIN END'
CREATE PROCEDURE bad() LANGUAGE plpgsql AS 'BEGIN RETURN 1; END'
SET check_function_bodies = off
CREATE FUNCTION bad() RETURNS int LANGUAGE plpgsql AS $$BEGIN IF true; END$$
SELECT bad()
RESET check_function_bodies
CREATE FUNCTION as_trigger() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
SELECT as_trigger() -- message

-- Functions that become expressions give the results and errors of a call.
CREATE TABLE t (id int PRIMARY KEY, s text)
INSERT INTO t VALUES (0, 'zero'), (1, NULL), (2, 'two'), (3, 'three')
CREATE FUNCTION grade(n int, s text) RETURNS varchar LANGUAGE plpgsql AS $$
  DECLARE twice bigint := n * 2; word text;
  BEGIN
    IF twice > 4 THEN RETURN 'high'; ELSIF s IS NULL THEN word := 'none'; ELSE word := upper(s); END IF;
    CASE n WHEN 0 THEN RETURN word; ELSE RETURN word || twice || found; END CASE;
  END $$
SELECT id, grade(id, s), grade(NULL, s) FROM t ORDER BY id -- inlined
CREATE FUNCTION unused(a int, b int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN a; END'
SELECT unused(id, 6 / id) FROM t -- inlined
CREATE FUNCTION early(a int) RETURNS int LANGUAGE plpgsql AS 'DECLARE q int := 6 / a; BEGIN IF a = 0 THEN RETURN 0; END IF; RETURN q; END'
SELECT early(id) FROM t -- inlined
CREATE FUNCTION guarded(a int, OUT q smallint) LANGUAGE plpgsql STRICT AS 'BEGIN IF a <> 0 THEN q := 6.5 / a; END IF; END'
SELECT guarded(id), guarded(0), guarded(NULL) FROM t ORDER BY id -- inlined
CREATE FUNCTION cut(s text) RETURNS text LANGUAGE plpgsql AS 'DECLARE v varchar(4) := s; BEGIN RETURN v; END'
SELECT cut(s) FROM t WHERE id < 3 ORDER BY id -- inlined
SELECT cut(s) FROM t -- inlined
CREATE FUNCTION label(r t) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN r.id || coalesce(r.s, ''-''); END'
SELECT label(t) FROM t ORDER BY id -- inlined
CREATE FUNCTION same_draw() RETURNS bool LANGUAGE plpgsql AS 'DECLARE x float8 := random(); BEGIN RETURN x = x; END'
SELECT bool_and(same_draw()) FROM t -- inlined
CREATE FUNCTION falls_off(a int) RETURNS int LANGUAGE plpgsql AS 'BEGIN IF a > 0 THEN RETURN a; END IF; END'
SELECT falls_off(id) FROM t -- inlined
CREATE FUNCTION key_of(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN n + 1; END'
SELECT s FROM t WHERE id = key_of(1) -- inlined
CREATE OR REPLACE FUNCTION key_of(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN n + 2; END'
SELECT s FROM t WHERE id = key_of(1) -- inlined

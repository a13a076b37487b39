-- RAISE, ASSERT, handlers and diagnostics.
CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL CHECK (v > 0))
DO $$ BEGIN
    RAISE NOTICE 'a % b %% %', NULL, ARRAY[1]; RAISE WARNING E'x\ty' USING HINT = 'h' || 1, DETAIL = 2; RAISE INFO USING MESSAGE = 'm';
    RAISE DEBUG 'unseen'; RAISE LOG 'unseen'; RAISE NOTICE division_by_zero; RAISE NOTICE SQLSTATE 'AB123';
    SET LOCAL client_min_messages = log; RAISE LOG 'seen'; RAISE DEBUG 'unseen';
    RAISE $q$it's %$q$, 1 USING ERRCODE = 'unique_violation';
  END $$
DO $$ BEGIN RAISE USING ERRCODE = '22012'; END $$
DO $$ BEGIN RAISE USING DETAIL = 'only'; END $$
DO $$ BEGIN RAISE 'a' USING MESSAGE = 'b'; END $$
DO $$ BEGIN RAISE division_by_zero USING ERRCODE = '22003'; END $$
DO $$ BEGIN RAISE USING HINT = NULL; END $$
DO $$ BEGIN RAISE USING ERRCODE = 'nonsense'; END $$
DO $$ BEGIN RAISE nonsense; END $$
DO $$ BEGIN RAISE SQLSTATE '1'; END $$
DO $$ BEGIN RAISE; END $$
DO $$ BEGIN ASSERT true; ASSERT NULL; END $$
DO $$ BEGIN ASSERT false, 'why' || 1; EXCEPTION WHEN OTHERS THEN NULL; END $$
DO $$ BEGIN ASSERT false; EXCEPTION WHEN assert_failure THEN SET LOCAL plpgsql.check_asserts = off; ASSERT false; END $$
DO $$ DECLARE n int := 0; BEGIN
    FOR i IN 1..4 LOOP
      BEGIN
        INSERT INTO t VALUES (i, 1); n := n + 1;
        BEGIN INSERT INTO t VALUES (10 + i, i - 2); PERFORM 1 / (i - 4);
        EXCEPTION WHEN not_null_violation OR SQLSTATE '23514' THEN RAISE NOTICE '% %', SQLSTATE, SQLERRM; IF i = 2 THEN RAISE; END IF;
        END;
      EXCEPTION WHEN integrity_constraint_violation THEN RAISE NOTICE 'class'; WHEN OTHERS THEN RAISE NOTICE 'other %', SQLERRM;
      END;
    END LOOP;
    RAISE NOTICE '% %', n, ARRAY(SELECT id FROM t ORDER BY id);
  END $$
CREATE FUNCTION fails(n int) RETURNS int LANGUAGE plpgsql AS $$
  DECLARE stack text;
  BEGIN
    IF n > 0 THEN PERFORM fails(n - 1); END IF;
    GET DIAGNOSTICS stack = PG_CONTEXT; RAISE NOTICE '%', stack;
    RAISE 'deep' USING COLUMN = 'c', CONSTRAINT = 'k', DATATYPE = 'd', TABLE = 't', SCHEMA = 's', HINT = 'h';
  END $$
CREATE FUNCTION tells(code text) RETURNS text[] LANGUAGE plpgsql AS $$
  DECLARE a text; b text; c text; d text; e text; f text; g text; h text; i text; j text;
  BEGIN EXECUTE code;
  EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS a = RETURNED_SQLSTATE, b = MESSAGE_TEXT, c = PG_EXCEPTION_DETAIL, d = PG_EXCEPTION_HINT, e = PG_EXCEPTION_CONTEXT,
      f = COLUMN_NAME, g = CONSTRAINT_NAME, h = PG_DATATYPE_NAME, i = TABLE_NAME, j = SCHEMA_NAME;
    RETURN ARRAY[a, b, c, d, e, f, g, h, i, j];
  END $$
DO $$ BEGIN RAISE NOTICE '%', tells('SELECT fails(1)'); END $$
-- The server's own errors have no SCHEMA_NAME.
SELECT (tells('INSERT INTO t VALUES ' || v))[:9] FROM unnest(ARRAY['(1, 1)', '(7, NULL)', '(7, 0)']) v
CREATE FUNCTION in_sql() RETURNS int LANGUAGE sql AS 'SELECT 1; SELECT fails(0)'
DO $$ BEGIN PERFORM in_sql(); EXCEPTION WHEN OTHERS THEN RAISE; END $$
DO $$ DECLARE s text; BEGIN GET STACKED DIAGNOSTICS s = MESSAGE_TEXT; END $$
DO $$ DECLARE s text; BEGIN GET DIAGNOSTICS s = MESSAGE_TEXT; END $$
DO $$ DECLARE x int := fails(0); BEGIN NULL; EXCEPTION WHEN OTHERS THEN NULL; END $$
DO $$ BEGIN RAISE serialization_failure; EXCEPTION WHEN serialization_failure THEN RAISE NOTICE 'own'; END $$
DO $$ BEGIN CREATE TABLE gone (x int); SET LOCAL search_path = nowhere; RAISE 'x';
  EXCEPTION WHEN OTHERS THEN RAISE NOTICE '% %', to_regclass('gone'), (SELECT count(*) FROM t); END $$
CREATE FUNCTION endless(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN endless(n + 1); END'
DO $$ BEGIN PERFORM endless(0); EXCEPTION WHEN statement_too_complex THEN RAISE NOTICE '%', SQLERRM; END $$
SET statement_timeout = 100
DO $$ BEGIN LOOP BEGIN LOOP END LOOP; EXCEPTION WHEN OTHERS THEN NULL; END; END LOOP; END $$ -- message
RESET statement_timeout
SET plpgsql.extra_warnings = 'too_many_rows, strict_multi_assignment'
DO $$ DECLARE a int; b int; BEGIN SELECT id INTO a, b FROM t; END $$
SET plpgsql.extra_errors = 'all'
CREATE FUNCTION shadows(x int) RETURNS int LANGUAGE plpgsql AS 'DECLARE x int; BEGIN RETURN 1; END'

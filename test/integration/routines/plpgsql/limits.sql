-- query_canceled, statement_timestamp() and large variables around COMMIT.
CREATE TABLE steps (id int PRIMARY KEY, name text)
DO $$ BEGIN BEGIN RAISE query_canceled; EXCEPTION WHEN OTHERS THEN NULL; END; INSERT INTO steps VALUES (1, 'went on'); END $$
DO $$ BEGIN RAISE query_canceled; EXCEPTION WHEN OTHERS THEN RAISE NOTICE 'others'; WHEN query_canceled THEN RAISE NOTICE 'named'; END $$
CREATE FUNCTION sleeps() RETURNS void LANGUAGE plpgsql AS $$
  BEGIN INSERT INTO steps VALUES (2, 'undone'); PERFORM pg_sleep(20); EXCEPTION WHEN OTHERS THEN RAISE NOTICE 'others'; END $$
SET statement_timeout = '700ms'
DO $$ BEGIN
  INSERT INTO steps VALUES (3, 'before');
  BEGIN PERFORM sleeps(); EXCEPTION WHEN query_canceled THEN RAISE NOTICE '% %', SQLSTATE, SQLERRM; END;
  PERFORM pg_sleep(0.01);
  INSERT INTO steps VALUES (4, 'after');
  END $$
DO $$ BEGIN LOOP END LOOP; EXCEPTION WHEN operator_intervention THEN RAISE; END $$ -- message
RESET statement_timeout
SELECT * FROM steps ORDER BY id
CREATE PROCEDURE stamps() LANGUAGE plpgsql AS $$ DECLARE statement timestamptz := statement_timestamp(); transaction timestamptz := now(); BEGIN
  PERFORM pg_sleep(0.01); COMMIT;
  RAISE NOTICE '% % %', statement = statement_timestamp(), statement = (SELECT statement_timestamp() FROM steps LIMIT 1), transaction = now();
  ROLLBACK;
  RAISE NOTICE '%', statement = statement_timestamp();
  END $$
CALL stamps()
DO $$ DECLARE statement timestamptz := statement_timestamp(); BEGIN CALL stamps(); RAISE NOTICE '%', statement = statement_timestamp(); END $$
CREATE FUNCTION pick(a text[], i int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN PERFORM 1; RETURN a[i]; END $$
CREATE FUNCTION changed(a text[], i int) RETURNS text LANGUAGE plpgsql AS $$ DECLARE was text := a[i]; BEGIN a[1] := 'longer than before'; RETURN was || pick(a, i); END $$
CREATE PROCEDURE grows(INOUT a text[]) LANGUAGE plpgsql AS $$ BEGIN COMMIT; a[2] := a[2] || '+'; COMMIT; END $$
CREATE PROCEDURE reads(a text[], i int, commits bool, INOUT x text, INOUT b text[], INOUT c text[]) LANGUAGE plpgsql AS $$ BEGIN
  x := a[i]; IF commits THEN COMMIT; END IF; b[1] := 'b'; a[2] := 'a'; x := concat(x, a[i], b[i], c[i]); END $$
DO $$ DECLARE a text[] := ARRAY(SELECT nullif(repeat('x', g % 7) || g, '70') FROM generate_series(1, 200) g); seen text := ''; x text; BEGIN
  FOR i IN REVERSE 201..0 BY 3 LOOP
    SELECT a[i] INTO x FROM steps LIMIT 1;
    seen := concat(seen, x, pick(a, i), pick(a, 201 - i), changed(a, i), a[i]);
    IF i % 5 = 0 THEN a[3] := repeat('y', i % 4); END IF;
    IF i % 7 = 0 THEN a := a[2:] || a[1]; END IF;
    IF i % 11 = 0 THEN CALL grows(a); END IF;
    CALL reads(a, i, i % 4 = 0, x, a, a);
    seen := concat(seen, x);
    BEGIN CALL reads(a, 201 - i, false, x, a, a); EXCEPTION WHEN division_by_zero THEN END;
    seen := concat(seen, x);
    IF i % 2 = 0 THEN COMMIT; END IF;
  END LOOP;
  RAISE NOTICE '% %', md5(seen), md5(a::text);
  END $$

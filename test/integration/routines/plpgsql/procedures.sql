-- CALL, COMMIT and ROLLBACK.
CREATE TABLE t (n int PRIMARY KEY)
CREATE PROCEDURE fill(low int, high int, INOUT done int DEFAULT 0) LANGUAGE plpgsql AS $$
  BEGIN
    FOR i IN low..high LOOP
      INSERT INTO t VALUES (i);
      IF i % 2 = 0 THEN COMMIT; done := done + 1; ELSE ROLLBACK; END IF;
    END LOOP;
  END $$
CALL fill(1, 6)
CALL fill($1, $2, $3) -- with 7, 10, 100
SELECT * FROM t ORDER BY n
CALL fill(11, 2)
CALL fill(0, 3)
BEGIN
CALL fill(20, 21)
ROLLBACK
SELECT 1; CALL fill(20, 21)
CREATE PROCEDURE outer_fill(OUT total int, OUT words text[]) LANGUAGE plpgsql AS $$
  DECLARE r record; part int;
  BEGIN
    total := 0;
    FOR r IN SELECT n, 'w' || n AS word FROM t WHERE n <= 4 ORDER BY n LOOP
      part := 0;
      CALL fill(100 + r.n * 10, done => part, high => 103 + r.n * 10);
      total := total + part; words[r.n] := r.word;
      DO 'BEGIN INSERT INTO t SELECT max(n) + 1000 FROM t; COMMIT; END';
    END LOOP;
  END $$
CALL outer_fill(NULL, NULL)
SELECT * FROM t ORDER BY n
CALL outer_fill(NULL, NULL)
DO $$ DECLARE x bigint := 5; BEGIN CALL fill(30, 31, 1); END $$
DO $$ DECLARE x CONSTANT int := 5; BEGIN CALL fill(30, 31, x); END $$
DO $$ BEGIN CALL fill(30, 31); END $$
DO $$ DECLARE x int := 5; BEGIN CALL fill(30, 31, x); RAISE NOTICE '%', x; EXCEPTION WHEN division_by_zero THEN NULL; END $$
DO $$ BEGIN COMMIT; EXCEPTION WHEN division_by_zero THEN NULL; END $$
DO $$ BEGIN ROLLBACK; EXCEPTION WHEN division_by_zero THEN NULL; END $$
DO $$ BEGIN PERFORM 1 / 0; EXCEPTION WHEN division_by_zero THEN INSERT INTO t VALUES (-1); COMMIT; RAISE; END $$
SELECT count(*) FROM t WHERE n < 0
CREATE FUNCTION commits() RETURNS int LANGUAGE plpgsql AS 'BEGIN COMMIT; RETURN 1; END'
SELECT commits()
DO $$ BEGIN EXECUTE 'COMMIT'; END $$
DO $$ BEGIN EXECUTE 'CALL fill(40, 40)'; END $$
DO $$ BEGIN SAVEPOINT s; END $$
DO $$ DECLARE r record; BEGIN FOR r IN UPDATE t SET n = n WHERE n = 2 RETURNING n LOOP COMMIT; END LOOP; END $$
CREATE PROCEDURE definer() LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN COMMIT; END'
DO 'BEGIN CALL definer(); END'
CREATE PROCEDURE in_sql(x int, OUT y int) LANGUAGE sql AS 'SELECT x + 1'
DO $$ DECLARE r record; BEGIN SELECT 0 AS v INTO r; CALL in_sql(1, r.v); RAISE NOTICE '%', r; END $$
DO $$ BEGIN
    COMMIT; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;
    FOR i IN 1..2 LOOP
      RAISE NOTICE '%', current_setting('transaction_isolation');
      IF i = 1 THEN COMMIT AND CHAIN; ELSE ROLLBACK AND CHAIN; END IF;
    END LOOP;
    COMMIT AND NO CHAIN;
    RAISE NOTICE '%', current_setting('transaction_isolation') = current_setting('default_transaction_isolation');
  END $$
DO $$ DECLARE c CURSOR FOR SELECT n FROM t; x int; BEGIN OPEN c; COMMIT; FETCH c INTO x; END $$
DO $$ DECLARE c CURSOR FOR SELECT n FROM t WHERE n < 5 ORDER BY n; x int;
  BEGIN FOR r IN c LOOP RAISE NOTICE '%', r; ROLLBACK; END LOOP; FOREACH x IN ARRAY ARRAY[1, 2] LOOP COMMIT; RAISE NOTICE '%', x; END LOOP; END $$
CREATE TABLE later (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)
DO $$ BEGIN INSERT INTO later VALUES (1), (1); COMMIT; END $$
DO $$ BEGIN PERFORM set_config('a.b', 'local', true); COMMIT; RAISE NOTICE '%', current_setting('a.b'); END $$
CREATE PROCEDURE twice(n int) LANGUAGE plpgsql AS 'BEGIN INSERT INTO later VALUES (n), (n); COMMIT; END'
CALL twice(5) -- message
CREATE PROCEDURE commits_only() LANGUAGE plpgsql AS 'BEGIN COMMIT; END'
DO $$ DECLARE n int; total int := 0; BEGIN
    FOR n IN SELECT generate_series(1, 70) LOOP CALL commits_only(); total := total + n; END LOOP; RAISE NOTICE '%', total;
  END $$

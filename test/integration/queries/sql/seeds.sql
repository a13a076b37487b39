SELECT setseed(0.25)
SELECT random() FROM generate_series(1, 3)
SELECT gen_random_uuid() IS NULL
SELECT random()
SET seed = -1
SELECT random()
SHOW seed
SELECT count(*) FROM pg_settings WHERE name = 'seed'
BEGIN
SELECT set_config('seed', '0', true)
SELECT random()
ROLLBACK
RESET seed
SELECT random()
SELECT setseed(NULL)
SELECT setseed(1.5)
SET seed = 2
CREATE FUNCTION seeded() RETURNS float8 LANGUAGE plpgsql SET seed = 0.5 AS 'BEGIN RETURN random(); END'
SELECT seeded()
SELECT seeded()
SELECT random()
CREATE TABLE drawn (u uuid)
DO $$ BEGIN FOR i IN 1..5 LOOP PERFORM setseed(0); INSERT INTO drawn VALUES (gen_random_uuid()); END LOOP; END $$
SELECT count(DISTINCT u) FROM drawn

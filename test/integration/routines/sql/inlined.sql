-- An inlined call has the effects, the type and the privileges of a call.
CREATE TABLE stock (id int PRIMARY KEY, amount int, label varchar(4))
INSERT INTO stock VALUES (1, 5, 'a'), (2, NULL, 'b'), (3, 0, 'c')
CREATE TYPE boxed AS (n int)
CREATE FUNCTION as_is(n anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT n'
CREATE FUNCTION as_is_too(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN n; END'
CREATE FUNCTION box_up(n int) RETURNS boxed LANGUAGE sql AS 'SELECT n'
CREATE FUNCTION counted(s stock) RETURNS int LANGUAGE sql AS 'SELECT s.amount'
CREATE VIEW shown AS SELECT id, as_is(amount) a, as_is_too(amount) b, (box_up(amount)).n c, s.counted d FROM stock s
CREATE VIEW above AS SELECT as_is(id) id, id AS key FROM shown
UPDATE shown SET a = 1
UPDATE shown SET b = 1
UPDATE shown SET c = 1
UPDATE shown SET d = 1
INSERT INTO shown (id, a) VALUES (9, 9)
INSERT INTO shown (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET b = 9
UPDATE above SET id = 7 WHERE key = 1
UPDATE shown SET id = id + 10 WHERE a = 5 AND c = 5 RETURNING *
SELECT * FROM stock
-- Type modifiers and domains.
CREATE DOMAIN positive AS int CHECK (VALUE > 0)
CREATE FUNCTION rounded(n numeric) RETURNS numeric LANGUAGE sql AS 'SELECT n::numeric(5, 1)'
CREATE FUNCTION same_label(s varchar) RETURNS varchar LANGUAGE plpgsql AS 'BEGIN RETURN s; END'
CREATE FUNCTION labels() RETURNS TABLE (l varchar, n int) LANGUAGE sql STABLE AS 'SELECT label, id::positive FROM stock'
CREATE FUNCTION type_of(n int) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN pg_typeof(n); END'
CREATE FUNCTION sql_type_of(n int) RETURNS text LANGUAGE sql AS 'SELECT pg_typeof(n)::text'
CREATE TABLE made AS SELECT same_label(label), rounded(1.25), l, n, as_is_too(id::positive) FROM stock, labels()
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'made'::regclass AND attnum > 0 ORDER BY attnum
SELECT DISTINCT rounded FROM made
SELECT type_of(id::positive), sql_type_of(id::positive) FROM stock
-- Strictness, and bodies with effects.
CREATE SEQUENCE calls
CREATE FUNCTION share(a int, b int) RETURNS int LANGUAGE plpgsql STRICT AS 'BEGIN RETURN a + 6 / b; END'
CREATE FUNCTION stamped(a int) RETURNS bigint LANGUAGE plpgsql STRICT AS $$BEGIN RETURN a + nextval('public.calls'); END$$
CREATE FUNCTION drawn() RETURNS boxed LANGUAGE sql AS $$SELECT nextval('calls')::int$$
SELECT share(amount, id - 2) FROM stock
SELECT count(stamped(amount)) FROM stock
SELECT drawn() IS NULL
SELECT currval('calls')
SELECT share(amount, 1 / (id - 2)) FROM stock
-- Grouping sets tell a call from its body.
CREATE FUNCTION plus_one(n int) RETURNS int LANGUAGE sql AS 'SELECT n + 1'
SELECT plus_one(amount), amount + 1 FROM stock GROUP BY GROUPING SETS ((plus_one(amount)), (amount + 1))
-- A body reads a setting when it runs.
CREATE FUNCTION setting() RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN current_setting('app.x'); END$$
CREATE FUNCTION swap(s text) RETURNS text LANGUAGE plpgsql AS $$DECLARE was text := current_setting('app.x'); BEGIN RETURN set_config('app.x', s, true) || was; END$$
CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.amount := current_setting('app.x')::int; RETURN NEW; END$$
CREATE TRIGGER mark BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION mark()
SET app.x = '0'
SELECT swap('1')
DO $$DECLARE s text := '5'; BEGIN s := swap(s) || s; RAISE NOTICE '%', s; END$$
SELECT id FROM stock WHERE set_config('app.x', id::text, true) IS NOT NULL AND setting() = '3'
UPDATE stock SET label = set_config('app.x', id::text, true) WHERE id = 3 RETURNING *
DROP TRIGGER mark ON stock
-- PL/pgSQL looks up its names when it runs.
CREATE SCHEMA east; CREATE SCHEMA west
CREATE SEQUENCE east.ticket START 10; CREATE SEQUENCE west.ticket START 70
CREATE FUNCTION east.rate() RETURNS int LANGUAGE sql AS 'SELECT 1'; CREATE FUNCTION west.rate() RETURNS int LANGUAGE sql AS 'SELECT 2'
CREATE FUNCTION east.abs(text) RETURNS int LANGUAGE sql AS 'SELECT 100'
CREATE DOMAIN east.code AS varchar(1); CREATE DOMAIN west.code AS varchar(2)
CREATE FUNCTION ticket() RETURNS bigint LANGUAGE plpgsql AS $$BEGIN RETURN nextval('ticket'); END$$
CREATE FUNCTION price() RETURNS int LANGUAGE plpgsql STABLE AS 'BEGIN RETURN rate(); END'
CREATE FUNCTION size() RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN abs('-3'); END$$
CREATE FUNCTION cut() RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN 'abc'::code; END$$
CREATE FUNCTION kind() RETURNS oid LANGUAGE plpgsql AS $$BEGIN RETURN 'code'::regtype; END$$
SET search_path = west, public
SELECT set_config('search_path', 'east, public', true), ticket(), price(), size(), cut(), kind() = 'east.code'::regtype
BEGIN; DECLARE later CURSOR FOR SELECT ticket(), price(); SET LOCAL search_path = east; FETCH later; COMMIT
CREATE FUNCTION public.number() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.amount := rate(); RETURN NEW; END$$
CREATE TRIGGER number BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION number()
UPDATE stock SET label = left(set_config('search_path', 'east', true), 4) WHERE id = 2 RETURNING amount
RESET search_path
-- EXECUTE is needed for the columns of a view that are read.
CREATE FUNCTION secret(n int) RETURNS int LANGUAGE sql STABLE AS 'SELECT n + 1'
CREATE FUNCTION called(n int) RETURNS int LANGUAGE plpgsql STABLE AS 'BEGIN PERFORM; RETURN n; END'
CREATE FUNCTION rarely(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN IF n > 99 THEN RETURN plus_hidden(n); END IF; RETURN 0; END'
CREATE FUNCTION plus_hidden(n int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT n + 1'
CREATE VIEW mixed AS SELECT id, secret(id) s, called(id) c FROM stock
CREATE VIEW layered AS SELECT *, s + s + c AS total FROM mixed ORDER BY id
CREATE VIEW sorted AS SELECT id, secret(id) FROM stock ORDER BY 2
CREATE VIEW distinct_ones AS SELECT DISTINCT id, secret(id) FROM stock
BEGIN; CREATE ROLE inlined_reader; GRANT SELECT ON ALL TABLES IN SCHEMA public TO inlined_reader; REVOKE EXECUTE ON FUNCTION secret, called, plus_hidden FROM PUBLIC; SET LOCAL ROLE inlined_reader; SAVEPOINT s
SELECT id, rarely(id) FROM mixed
SELECT count(*) FROM layered
SELECT id FROM (SELECT id, secret(id), total FROM layered) x
SELECT s FROM mixed WHERE false OR id < 0
ROLLBACK TO s; SELECT c FROM mixed WHERE id < 0
ROLLBACK TO s; SELECT id FROM mixed WHERE s = 3
ROLLBACK TO s; SELECT id FROM (SELECT id, s, s + s FROM mixed) x ORDER BY s
ROLLBACK TO s; SELECT t FROM (SELECT s + 1 t, s + s FROM mixed) x
ROLLBACK TO s; SELECT x FROM (SELECT id, s FROM mixed) x
ROLLBACK TO s; SELECT 1 FROM mixed JOIN (SELECT 3 s) x USING (s)
ROLLBACK TO s; SELECT 1 FROM mixed m, LATERAL (SELECT 1 WHERE m.s = 3) x
ROLLBACK TO s; SELECT id FROM (SELECT id, s FROM mixed UNION SELECT 1, 1) x
ROLLBACK TO s; SELECT id FROM (SELECT id, s FROM mixed ORDER BY 2 LIMIT 1) x
ROLLBACK TO s; SELECT 3 IN (SELECT s FROM mixed)
ROLLBACK TO s; WITH w AS MATERIALIZED (SELECT id, s FROM mixed) SELECT b.s FROM w a, w b
ROLLBACK TO s; SELECT id FROM (SELECT * FROM sorted LIMIT 1) x
ROLLBACK TO s; SELECT id FROM distinct_ones
ROLLBACK
-- A condition with a call of PL/pgSQL is tested after the others, which may guard it.
CREATE TABLE entry (id int PRIMARY KEY, s text); INSERT INTO entry VALUES (0, 'none'), (1, '7'), (2, '3')
CREATE FUNCTION number(s text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN s::int; END'
CREATE FUNCTION divides(n int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN n >= 0 AND 4 / n > 2; END'
CREATE FUNCTION has_digits(s text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN PERFORM; RETURN s ~ '[0-9]'; END$$
SELECT id FROM entry WHERE number(s) > 5 AND s ~ '^[0-9]+$'
SELECT id FROM entry WHERE divides(id) AND s <> 'none'
SELECT id FROM entry WHERE has_digits(s) AND number(s) > 5
SELECT id FROM (SELECT * FROM entry WHERE number(s) > 5) x WHERE length(s) = 1
SELECT id FROM entry WHERE number(s) > 5 AND s <> 'none' FOR UPDATE
SELECT n FROM generate_series(0, 2) n WHERE divides(n) AND n <> 0
SELECT a.id, b.id FROM entry a JOIN entry b ON divides(abs(a.id - b.id)) AND a.id <> b.id
SELECT number(s) FROM entry ORDER BY s LIMIT 2
CREATE FUNCTION fails() RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN 1 / 0 > 1; END'
SELECT id FROM entry WHERE id > 5 AND fails()
UPDATE entry SET s = s WHERE number(s) > 5 AND s <> 'none'
SELECT id FROM entry WHERE number(s) > 5 AND s <> 'none' OR id = 2 -- state
CREATE TABLE divisor (id int PRIMARY KEY, n int)
INSERT INTO divisor VALUES (1, 1), (2, 0), (3, 5)
CREATE FUNCTION tenth_pl(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 10 / n; END'
CREATE FUNCTION tenth_sql(n int) RETURNS int LANGUAGE sql AS 'SELECT 10 / n'
CREATE FUNCTION tenth_stable(n int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN 10 / n; END'
CREATE VIEW tenths AS SELECT id, n, tenth_pl(n) AS tenth FROM divisor
SELECT count(*) FROM (SELECT tenth_pl(n) FROM divisor) s -- state
SELECT id FROM (SELECT id, tenth_sql(n) + 1 FROM divisor) s -- state
SELECT count(*) FROM (SELECT tenth_stable(n) FROM divisor) s
WITH w AS (SELECT id, tenth_pl(n) FROM divisor) SELECT id FROM w -- state
SELECT sum(id) FROM tenths -- state
SELECT id FROM tenths WHERE n > 0
SELECT d.id FROM divisor d JOIN tenths t ON t.id = d.id -- state
SELECT id FROM (SELECT id, tenth_pl(n) FROM divisor ORDER BY id LIMIT 1) s
SELECT count(*) FROM (SELECT tenth_pl(n) FROM divisor UNION ALL SELECT 1) s -- state
UPDATE tenths SET n = n WHERE id = 2
CREATE SEQUENCE drawn
SELECT EXISTS (SELECT nextval('drawn') FROM divisor), EXISTS (SELECT tenth_pl(n) FROM divisor WHERE id = 2)
SELECT id FROM divisor d WHERE EXISTS (SELECT DISTINCT nextval('drawn') FROM divisor e WHERE e.n = d.id ORDER BY 1 LIMIT 1)
SELECT id FROM divisor d WHERE NOT EXISTS (SELECT (SELECT nextval('drawn')) FROM divisor e WHERE e.n = d.id GROUP BY e.id)
SELECT EXISTS (SELECT FROM divisor ORDER BY nextval('drawn')), EXISTS (SELECT nextval('drawn')), EXISTS (SELECT random() LIMIT 0)
SELECT nextval('drawn')
SELECT EXISTS (SELECT nextval('drawn'), count(*) FROM divisor), EXISTS (SELECT nextval('drawn') FROM divisor OFFSET 1)
SELECT EXISTS (SELECT random() FROM (SELECT nextval('drawn') FROM divisor LIMIT 1) s)
SELECT nextval('drawn')
SELECT EXISTS (SELECT random(), n FROM divisor GROUP BY id + 1) -- state

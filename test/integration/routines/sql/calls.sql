-- Resolution: overloading, defaults, named arguments, VARIADIC, polymorphism, the search path.
CREATE TABLE t (id int PRIMARY KEY, v int, s text)
INSERT INTO t VALUES (1, 10, 'a'), (2, 20, 'b'), (3, NULL, NULL)
CREATE FUNCTION add(a int, b int DEFAULT 100) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT a + b'
SELECT add(1, 2), add(1), add(b => 5, a => 1), add(1, b := 7), add('3', '4'), add(NULL)
SELECT id, add(id, v) FROM t WHERE add(id) > 101 ORDER BY add(id, 1) DESC
SELECT add(1.5) -- position
SELECT add(c => 1)
SELECT add(1, a => 1)
SELECT add(a => 1, 2)
SELECT add()
SELECT public.add(1), routines.public.add(2)
SELECT other.public.add(2)
SELECT nowhere.add(1)
SELECT public.nothing(1, 'a')
SELECT pg_catalog.add(1)
SELECT add(DISTINCT 1)
SELECT add(1) OVER ()
SELECT add(1) FILTER (WHERE true)
SELECT add($1, $2) -- with 1, 2
CREATE FUNCTION kind(int) RETURNS text LANGUAGE sql AS $$SELECT 'int'$$
CREATE FUNCTION kind(bigint) RETURNS text LANGUAGE sql AS $$SELECT 'bigint'$$
CREATE FUNCTION kind(numeric) RETURNS text LANGUAGE sql AS $$SELECT 'numeric'$$
SELECT kind(1), kind(10000000000), kind(1.5)
SELECT kind(1::smallint)
SELECT kind('1')
CREATE FUNCTION kind(float8) RETURNS text LANGUAGE sql AS $$SELECT 'float8'$$
SELECT kind(1::smallint), kind('1'), kind(1::real)
CREATE FUNCTION kind(text) RETURNS text LANGUAGE sql AS $$SELECT 'text'$$
CREATE FUNCTION kind(anyarray) RETURNS text LANGUAGE sql AS $$SELECT 'array'$$
SELECT kind('1'), kind(NULL), kind('a'::varchar), kind(ARRAY[1])
SELECT kind(true)
CREATE DOMAIN positive AS int CHECK (VALUE > 0)
CREATE FUNCTION kind(positive) RETURNS text LANGUAGE sql AS $$SELECT 'positive'$$
SELECT kind(1), kind(1::positive)
CREATE FUNCTION pred(n positive) RETURNS positive LANGUAGE sql AS 'SELECT n - 1'
SELECT pred(2), pg_typeof(pred(2)), kind(pred(5))
SELECT pred(1)
SELECT pred(0)
CREATE FUNCTION twin(a int, b int DEFAULT 1) RETURNS int LANGUAGE sql AS 'SELECT 2'
CREATE FUNCTION twin(a int) RETURNS int LANGUAGE sql AS 'SELECT 1'
SELECT twin(1)
SELECT twin(1, 1), twin(b => 1, a => 1)
-- VARIADIC
CREATE FUNCTION total(label text, VARIADIC n int[]) RETURNS text LANGUAGE sql AS 'SELECT label || (SELECT sum(x) FROM unnest(n) x)'
SELECT total('a', 1), total('b', 1, 2, 3), total('c', VARIADIC ARRAY[4, 5]), total('d', VARIADIC n => '{6}'), total('e', '1', 2::smallint)
SELECT total('a')
SELECT total('a', ARRAY[1])
SELECT total('a', n => 1)
CREATE FUNCTION total(label text, n int) RETURNS text LANGUAGE sql AS $$SELECT 'plain'$$
SELECT total('a', 1), total('a', 1, 1)
CREATE FUNCTION many(VARIADIC n text[] DEFAULT '{}') RETURNS int LANGUAGE sql AS 'SELECT cardinality(n)'
SELECT many(), many('a'), many('a', NULL), many(VARIADIC NULL)
CREATE FUNCTION first_of(VARIADIC anyarray) RETURNS anyelement LANGUAGE sql AS 'SELECT $1[1]'
SELECT first_of(1, 2), first_of('a'::text, 'b'), first_of(VARIADIC ARRAY[1.5])
SELECT first_of(1, 2.5)
SELECT first_of('a', 'b')
CREATE FUNCTION last_of(VARIADIC anycompatiblearray) RETURNS anycompatible LANGUAGE sql AS 'SELECT $1[cardinality($1)]'
SELECT last_of(1, 2.5), last_of('a', 'b'), last_of(2.5, 1)
-- Polymorphism
CREATE FUNCTION pair(anyelement, anyelement) RETURNS anyarray LANGUAGE sql AS 'SELECT ARRAY[$1, $2]'
SELECT pair(1, 2), pair('a'::text, 'b'), pair(1.5, NULL), pair(t, t) FROM t WHERE id = 1
SELECT pair(1, 2.5)
SELECT pair('a', 'b')
SELECT pair(ARRAY[1], ARRAY[2])
CREATE FUNCTION mixed(anycompatible, anycompatible) RETURNS anycompatiblearray LANGUAGE sql AS 'SELECT ARRAY[$1, $2]'
SELECT mixed(1, 2.5), mixed('a', 'b'), mixed(1::smallint, 2::bigint)
SELECT mixed(1, true)
CREATE FUNCTION within(anycompatiblerange, anycompatible) RETURNS bool LANGUAGE sql AS 'SELECT $1 @> $2'
SELECT within(numrange(1, 3), 2), within(int4range(1, 3), '5')
SELECT within(int4range(1, 3), 2.5)
SELECT within('[1,2]', 1)
CREATE FUNCTION low(anyrange) RETURNS anyelement LANGUAGE sql AS 'SELECT lower($1)'
CREATE FUNCTION several(anyrange) RETURNS anymultirange LANGUAGE sql AS 'SELECT multirange($1)'
SELECT low(int8range(1, 3)), low(daterange('2020-01-01', NULL)), several(int4range(1, 2))
CREATE TYPE mood AS ENUM ('sad', 'ok')
CREATE FUNCTION best(anyenum) RETURNS anyenum LANGUAGE sql AS 'SELECT enum_last($1)'
SELECT best('sad'::mood)
SELECT best(1)
CREATE FUNCTION scalar(anynonarray) RETURNS text LANGUAGE sql AS 'SELECT pg_typeof($1)::text'
SELECT scalar(1), scalar(now())
SELECT scalar(ARRAY[1])
CREATE FUNCTION both_ways(x anyelement, OUT same anyelement, OUT list anyarray) LANGUAGE sql AS 'SELECT x, ARRAY[x]'
SELECT * FROM both_ways(1.5), both_ways(true) AS b(p, q)
CREATE FUNCTION or_else(anyelement, anyelement DEFAULT 0) RETURNS anyelement LANGUAGE sql AS 'SELECT coalesce($1, $2)'
SELECT or_else(NULL::int), or_else(NULL::text, 'x')
CREATE FUNCTION wrong(anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT 1'
SELECT wrong(2), wrong(2.5)
SELECT wrong(true)
-- A user's function never passes for a built-in one.
CREATE FUNCTION nextval(n int) RETURNS text LANGUAGE sql AS $$SELECT 'mine' FROM t LIMIT 1$$
CREATE FUNCTION generate_series(a text, b text) RETURNS SETOF text LANGUAGE sql AS 'VALUES (a), (b)'
CREATE FUNCTION current_setting(a int) RETURNS int LANGUAGE sql STABLE AS 'SELECT v FROM t WHERE id = a'
CREATE FUNCTION lower(text) RETURNS text LANGUAGE sql AS $$SELECT 'mine'$$
CREATE FUNCTION upper(varchar) RETURNS text LANGUAGE sql AS $$SELECT 'mine'$$
SELECT nextval(1), generate_series('a'::text, 'b'), current_setting(2), current_setting('DateStyle')
SELECT * FROM generate_series('a'::text, 'b') a, generate_series(1, 2) b
SELECT id FROM t WHERE v = current_setting(1)
SELECT lower('A'), public.lower('A'), upper('a'), upper('a'::varchar), pg_catalog.upper('a'::varchar)
SET search_path = public, pg_catalog
SELECT lower('A'), pg_catalog.lower('A')
CREATE SCHEMA s
CREATE FUNCTION s.add(a int, b int DEFAULT 1000) RETURNS int LANGUAGE sql AS 'SELECT a + b'
SET search_path = s, public
SELECT add(1), public.add(1), kind(1)
RESET search_path
SELECT add(1), s.add(1)
CREATE FUNCTION pg_temp.mine() RETURNS int LANGUAGE sql AS 'SELECT 7'
SELECT pg_temp.mine()
SELECT mine()
-- A prepared statement follows a new, better match and a replaced body.
CREATE FUNCTION which(numeric) RETURNS text LANGUAGE sql AS $$SELECT 'numeric'$$
PREPARE p(int) AS SELECT which($1)
EXECUTE p(1)
CREATE OR REPLACE FUNCTION which(numeric) RETURNS text LANGUAGE sql AS $$SELECT 'replaced'$$
EXECUTE p(add(1))
SELECT which(1)
CREATE FUNCTION which(int) RETURNS text LANGUAGE sql AS $$SELECT 'int'$$
SELECT which(1)
BEGIN; CREATE OR REPLACE FUNCTION which(int) RETURNS text LANGUAGE sql AS $$SELECT 'rolled back'$$; SELECT which(1); ROLLBACK
SELECT which(1)
-- STRICT, rows and records
CREATE FUNCTION or_zero(a int, b int) RETURNS int LANGUAGE sql STRICT AS 'SELECT coalesce(a, 0)'
SELECT or_zero(v, 1), or_zero(1, v), or_zero(NULL, 1) FROM t
CREATE FUNCTION label(r t) RETURNS text LANGUAGE sql AS $$SELECT r.id || ':' || $1.s || label.r.v$$
SELECT t.label, label(t), label(t.*), (t).label, label(ROW(5, 6, 'x')), label('(7,8,y)') FROM t
CREATE FUNCTION row_of(n int) RETURNS t LANGUAGE sql AS 'SELECT * FROM t WHERE id = n'
SELECT row_of(1), (row_of(2)).s, s(row_of(1)), row_of(9) IS NULL, row_of(3) IS NULL, row_of(3) IS NOT NULL, (row_of(1)).*
SELECT * FROM row_of(9)
SELECT r, r.s FROM row_of(1) r
CREATE FUNCTION made(n int) RETURNS t LANGUAGE sql AS $$SELECT n, n * 2.4, 'made'$$
CREATE FUNCTION made_whole(n int) RETURNS t LANGUAGE sql AS $$SELECT ROW(n, n, 'whole')::t$$
CREATE FUNCTION made_record(n int) RETURNS t LANGUAGE sql AS $$SELECT (n, n, 'record'::text)$$
SELECT made(1), made_whole(2), made_record(3), m.* FROM made_whole(4) m
CREATE FUNCTION split(n int, OUT high int, INOUT low int DEFAULT 10) LANGUAGE sql AS 'SELECT n / low, n % low'
SELECT split(25), (split(25, 4)).high, (split(7)).*, to_json(split(13))
SELECT * FROM split(25) WITH ORDINALITY
SELECT * FROM split(25) AS (a int, b int)
CREATE FUNCTION one_out(OUT answer int) LANGUAGE sql AS 'SELECT 42'
SELECT one_out(), * FROM one_out() x, add(1) y, add(2)
CREATE FUNCTION unnamed(OUT int, OUT text) LANGUAGE sql AS $$SELECT 1, 'a'$$
SELECT * FROM unnamed()
CREATE FUNCTION loose() RETURNS record LANGUAGE sql AS $$SELECT 1 AS a, 'x' AS b$$
SELECT loose(), to_json(loose())
SELECT * FROM loose()
SELECT * FROM loose() AS (n bigint, s text)
SELECT * FROM loose() AS (n int)
SELECT * FROM loose() AS (n date, s text)
SELECT (loose()).a
-- Sets
CREATE FUNCTION upto(n int) RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT generate_series(1, n)'
CREATE FUNCTION rows_from(n int) RETURNS SETOF t LANGUAGE sql STABLE AS 'SELECT * FROM t WHERE id >= n ORDER BY id'
CREATE FUNCTION squares(n int) RETURNS TABLE (i int, square bigint) LANGUAGE sql AS 'SELECT g, g * g FROM generate_series(1, n) g'
CREATE FUNCTION arrays(n int) RETURNS SETOF int[] LANGUAGE sql STRICT AS 'VALUES (ARRAY[n]), (NULL), (ARRAY[[1], [2]])'
SELECT * FROM upto(3)
SELECT upto, u FROM upto(2), upto(1) u
SELECT upto(2), upto(3), generate_series(5, 5), upto(upto(2))
SELECT id, upto(id) * 10 FROM t
SELECT t.id, u.* FROM t LEFT JOIN LATERAL upto(t.id - 1) WITH ORDINALITY u(n, place) ON true
SELECT r, r.s FROM rows_from(2) r JOIN t USING (id) WHERE t.v > 0
SELECT rows_from(2), (rows_from(3)).id
SELECT * FROM ROWS FROM (squares(2), upto(3), rows_from(3), loose() AS (a int, b text)) WITH ORDINALITY
SELECT squares(2), (squares(2)).square
SELECT arrays(1), arrays(NULL)
SELECT count(*) FROM arrays(NULL)
SELECT count(*), sum(square) FROM squares(3000)
SELECT * FROM rows_from($1) -- with 3
SELECT 1 WHERE upto(1) = 1
SELECT sum(upto(2)) -- state
SELECT * FROM upto(upto(2))
CREATE FUNCTION records() RETURNS SETOF record LANGUAGE sql AS 'SELECT id, s FROM t'
SELECT * FROM records() AS r(a int, b varchar)
CREATE FUNCTION whole_rows() RETURNS SETOF t LANGUAGE sql STABLE AS 'SELECT t FROM t'
SELECT * FROM whole_rows()
ALTER TABLE t DROP COLUMN v
ALTER TABLE t ADD COLUMN w int DEFAULT 5
SELECT * FROM rows_from(2), row_of(1), whole_rows() w WHERE w.id = 1
SELECT made(1) -- state
-- In every clause
CREATE FUNCTION slow(n int) RETURNS int LANGUAGE sql STABLE AS 'SELECT count(*) FROM t WHERE id <= n'
SELECT slow(id) % 2, sum(slow(id)), count(*) FILTER (WHERE slow(id) > 1) FROM t GROUP BY slow(id) % 2 HAVING slow(count(*)::int) > 0
SELECT a.id, b.id FROM t a JOIN t b ON slow(a.id) = b.id + 1 LEFT JOIN t c ON slow(c.id + b.id) = 2
SELECT id, sum(slow(id)) OVER (PARTITION BY slow(1) ORDER BY slow(id)) FROM t ORDER BY slow(id) DESC LIMIT slow(2) OFFSET slow(1)
SELECT DISTINCT ON (slow(id) / 2) id FROM t ORDER BY slow(id) / 2, id
SELECT id FROM t WHERE id = slow(2) OR id IN (SELECT slow(x.id) + 2 FROM t x) OR id = ANY (ARRAY[slow(0)])
SELECT id FROM t WHERE id BETWEEN slow(1) AND slow(2) AND CASE WHEN id > 5 THEN 1 / slow(0) > 0 ELSE true END
WITH RECURSIVE r(n) AS (VALUES (slow(1)) UNION ALL SELECT slow(n + 1) FROM r WHERE n < 3) SELECT * FROM r
UPDATE t SET w = slow(id) WHERE id = slow(2) RETURNING w, slow(w)
INSERT INTO t VALUES (slow(1), 'x', 0) ON CONFLICT (id) DO UPDATE SET w = slow(excluded.id + 1) WHERE slow(t.id) = 1 RETURNING w
MERGE INTO t USING upto(2) u ON t.id = slow(u) WHEN MATCHED AND slow(u) = 2 THEN UPDATE SET w = slow(3)
DELETE FROM t WHERE slow(id) = 3 RETURNING id
SELECT * FROM t
CREATE TABLE copied AS SELECT slow(id) FROM t
SELECT * FROM copied
BEGIN; DECLARE c CURSOR FOR SELECT slow(id) FROM t ORDER BY id; FETCH 1 FROM c; DELETE FROM t WHERE id = 1; FETCH 1 FROM c; ROLLBACK

CREATE TYPE mood AS ENUM ('sad', 'fine', 'glad')
CREATE TABLE t (id int PRIMARY KEY, g int, n int, s text, m mood)
INSERT INTO t VALUES (1, 1, 10, 'a', 'sad'), (2, 1, NULL, 'Bb', 'glad'), (3, 2, 30, NULL, NULL), (4, 2, 5, 'ccc', 'fine'), (5, 3, NULL, NULL, 'sad')
CREATE FUNCTION longer(text, text) RETURNS text LANGUAGE sql IMMUTABLE STRICT AS 'SELECT CASE WHEN length($2) > length($1) THEN $2 ELSE $1 END'
CREATE AGGREGATE longest(text) (SFUNC = longer, STYPE = text)
CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int, INITCOND = 0, MSFUNC = int4pl, MINVFUNC = int4mi, MSTYPE = int, MINITCOND = 0)
CREATE AGGREGATE gather(anycompatible) (SFUNC = array_append, STYPE = anycompatiblearray, INITCOND = '{}')
CREATE FUNCTION mean_step(s numeric[], x int) RETURNS numeric[] LANGUAGE plpgsql AS 'BEGIN RETURN ARRAY[s[1] + coalesce(x, 0), s[2] + 1]; END'
CREATE FUNCTION mean_end(s numeric[]) RETURNS numeric LANGUAGE sql AS 'SELECT round(s[1] / nullif(s[2], 0), 2)'
CREATE AGGREGATE mean(int) (SFUNC = mean_step, STYPE = numeric[], FINALFUNC = mean_end, INITCOND = '{0,0}')
CREATE FUNCTION one_more(bigint) RETURNS bigint LANGUAGE sql RETURN $1 + 1
CREATE AGGREGATE tally(*) (SFUNC = one_more, STYPE = bigint, INITCOND = 0)
CREATE FUNCTION keep(anyelement, anyelement) RETURNS anyelement LANGUAGE sql STRICT AS 'SELECT $1'
CREATE AGGREGATE first (BASETYPE = anyelement, SFUNC = keep, STYPE = anyelement)
CREATE FUNCTION join_step(text, text, text) RETURNS text LANGUAGE sql AS 'SELECT concat_ws($3, $1, $2)'
CREATE AGGREGATE joined(value text, separator text) (SFUNC = join_step, STYPE = text)
SELECT longest(s), total(n), mean(n), tally(*), first(m ORDER BY id DESC), gather(n ORDER BY id), joined(s, '-' ORDER BY id) FROM t
SELECT longest(s), total(n), mean(n), tally(*), first(m), gather(n) FROM t WHERE false
SELECT g, longest(s), total(n) FILTER (WHERE id > 1), total(DISTINCT g) FROM t GROUP BY ROLLUP (g) HAVING total(n) >= 0 ORDER BY total(n), g
SELECT DISTINCT total(n) FROM t GROUP BY g ORDER BY total(n)
SELECT id, total(n) OVER (ORDER BY id ROWS 1 PRECEDING), gather(s) OVER (PARTITION BY g ORDER BY id), longest(s) OVER () FROM t ORDER BY id
SELECT (SELECT total(t.n)) FROM t
SELECT total(i % 7), cardinality(gather(i)) FROM generate_series(1, 3000) i
SELECT id FROM t WHERE total(n) > 0
SELECT total(total(n)) FROM t
SELECT total(n) WITHIN GROUP (ORDER BY n) FROM t
SELECT tally() FROM t
CREATE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int)
CREATE OR REPLACE AGGREGATE total(int) (SFUNC = int4pl, STYPE = int, INITCOND = 100)
SELECT total(n) FROM t
CREATE OR REPLACE AGGREGATE total(int) (SFUNC = mean_step, STYPE = numeric[])
CREATE AGGREGATE bad(int) (STYPE = int)
CREATE AGGREGATE bad(int) (SFUNC = int4pl)
CREATE AGGREGATE bad(int) (SFUNC = nothing, STYPE = int)
CREATE AGGREGATE bad(int) (SFUNC = int4pl, STYPE = int, INITCOND = 'x')
CREATE AGGREGATE bad(int) (SFUNC = int4eq, STYPE = int)
CREATE AGGREGATE bad(int) (SFUNC = keep, STYPE = anyelement)
CREATE AGGREGATE bad(int) (SFUNC = int84pl, STYPE = bigint)
CREATE VIEW summary AS SELECT g, longest(s) FROM t GROUP BY g
ALTER AGGREGATE longest(text) RENAME TO widest
SELECT pg_get_viewdef('summary')
SELECT * FROM summary
DROP FUNCTION longer
DROP FUNCTION widest(text)
DROP AGGREGATE widest(text)
DROP AGGREGATE tally(*), mean(int)
DROP AGGREGATE IF EXISTS mean(int)
DROP FUNCTION longer CASCADE
CREATE FUNCTION alike(text, text) RETURNS bool LANGUAGE sql IMMUTABLE RETURN lower($1) = lower($2)
CREATE FUNCTION unlike(text, text) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN NOT alike($1, $2); END'
CREATE OPERATOR ~=~ (LEFTARG = text, RIGHTARG = text, FUNCTION = alike, COMMUTATOR = ~=~, NEGATOR = ~<>~, RESTRICT = eqsel)
CREATE OPERATOR ~<>~ (LEFTARG = text, RIGHTARG = text, PROCEDURE = unlike, NEGATOR = ~=~)
CREATE OPERATOR # (RIGHTARG = text, FUNCTION = length)
CREATE FUNCTION repeated(text, int) RETURNS text LANGUAGE sql IMMUTABLE RETURN repeat($1, $2)
CREATE OPERATOR * (LEFTARG = text, RIGHTARG = int, FUNCTION = repeated)
CREATE FUNCTION same_json(json, json) RETURNS bool LANGUAGE sql IMMUTABLE RETURN $1::jsonb = $2::jsonb
CREATE OPERATOR = (LEFTARG = json, RIGHTARG = json, FUNCTION = same_json)
SELECT oprname, oprleft::regtype, oprresult::regtype, oprcode, oprcom::regoperator, oprnegate::regoperator, oprrest FROM pg_operator WHERE oprnamespace = 'public'::regnamespace
SELECT id, s ~=~ 'BB', s ~<>~ 'A', #s, s * 2, n * 2, '3' * 2, s OPERATOR(public.*) 1 FROM t
SELECT id FROM t WHERE s ~=~ ANY (ARRAY['A', 'CCC']) AND s ~<>~ ALL ('{x,y}') AND s ~=~ ANY (SELECT upper(s) FROM t)
SELECT '{"a":1}'::json = '{"a": 1}', '1'::json IN ('2', ' 1'), '1'::json IS DISTINCT FROM '2', 1 = 1
SELECT 1 ~=~ 2
SELECT 2 OPERATOR(pg_catalog.*) 2
SELECT '~=~(text,text)'::regoperator, to_regoperator('#(none,text)'), to_regoperator('#(int,text)')
CREATE OPERATOR # (RIGHTARG = text, FUNCTION = length)
CREATE OPERATOR ## (LEFTARG = text, FUNCTION = length)
CREATE OPERATOR ## (RIGHTARG = text)
CREATE OPERATOR ## (RIGHTARG = text, FUNCTION = alike)
CREATE OPERATOR ## (LEFTARG = text, RIGHTARG = int, FUNCTION = repeated, NEGATOR = ###)
CREATE VIEW matched AS SELECT id, s * (#s) * 2 AS more FROM t WHERE s ~=~ 'bb' OR s ~<>~ ALL (ARRAY['a'])
CREATE INDEX ON t ((s * 2)) WHERE s ~<>~ 'a'
CREATE SCHEMA ops
ALTER OPERATOR * (text, int) SET SCHEMA ops
ALTER OPERATOR ~=~ (text, text) SET (RESTRICT = NONE, JOIN = eqjoinsel)
SELECT pg_get_viewdef('matched'), pg_get_indexdef('t_expr_idx'::regclass)
SELECT * FROM matched
SELECT s * 2 FROM t
UPDATE t SET s = s || 'x'
SELECT id FROM t WHERE s OPERATOR(ops.*) 2 = 'axax' AND s ~<>~ 'a'
DROP OPERATOR # (NONE, text)
DROP OPERATOR ## (int, int)
DROP OPERATOR IF EXISTS ## (int, int)
DROP SCHEMA ops CASCADE
DROP OPERATOR ~<>~ (text, text)
SELECT oprname, oprnegate, oprrest, oprjoin FROM pg_operator WHERE oprnamespace = 'public'::regnamespace
CREATE FUNCTION score(mood) RETURNS int LANGUAGE sql IMMUTABLE RETURN CASE $1 WHEN 'sad' THEN -1 WHEN 'glad' THEN 1 ELSE 0 END
SELECT m::int FROM t
CREATE CAST (mood AS int) WITH FUNCTION score(mood)
SELECT m::int, CAST('glad'::mood AS int) FROM t
UPDATE t SET n = m
CREATE CAST (mood AS int) WITH INOUT
CREATE VIEW scores AS SELECT m::int FROM t
DROP FUNCTION score
DROP VIEW scores
DROP CAST (mood AS int)
DROP CAST (mood AS int)
DROP CAST IF EXISTS (mood AS int)
CREATE CAST (mood AS int) WITH FUNCTION score(mood) AS IMPLICIT
CREATE CAST (varchar AS mood) WITH INOUT AS ASSIGNMENT
UPDATE t SET n = m, m = 'fine'::varchar
SELECT id, n, m + 1, abs(m), one_more(n) FROM t
INSERT INTO t (id, m) VALUES (9, 'angry'::varchar)
SELECT castsource::regtype, casttarget::regtype, castfunc::regproc, castcontext, castmethod FROM pg_cast WHERE 'mood'::regtype IN (castsource, casttarget)
SELECT upper(m) FROM t
SELECT m ~~ m FROM t
CREATE CAST (int AS bigint) WITH INOUT
CREATE CAST (mood AS text) WITH FUNCTION score(mood)
CREATE CAST (int AS mood) WITH FUNCTION score(mood)
CREATE CAST (mood AS mood) WITH INOUT
DROP TYPE mood CASCADE
SELECT count(*) FROM pg_cast WHERE oid >= 16384
CREATE TABLE u (id uuid PRIMARY KEY, g int, s text)
INSERT INTO u SELECT md5(i::text)::uuid, i % 3, chr(97 + i % 26) FROM generate_series(1, 2000) i
CREATE FUNCTION odd_one(uuid, uuid) RETURNS uuid LANGUAGE plpgsql STRICT AS 'BEGIN RETURN CASE WHEN reverse($1::text) > reverse($2::text) THEN $1 ELSE $2 END; END'
CREATE AGGREGATE max(uuid) (SFUNC = odd_one, STYPE = uuid, COMBINEFUNC = odd_one)
CREATE AGGREGATE sum(text) (SFUNC = textcat, STYPE = text)
CREATE FUNCTION later(text, text) RETURNS text LANGUAGE sql RETURN greatest($1, $2)
CREATE AGGREGATE avg(text) (SFUNC = later, STYPE = text)
SELECT max(id) FROM u
SELECT g, max(id), length(sum(s)), avg(s), avg(DISTINCT s), sum(g), count(*) FROM u GROUP BY g
SELECT t.g, max(u.id), length(sum(u.s)) FROM t JOIN u USING (g) GROUP BY t.g
SELECT g FROM u GROUP BY g HAVING max(id) = (SELECT max(id) FROM u)
CREATE FUNCTION counted(bigint, int) RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN $1 + (SELECT count(*) FROM u WHERE g = $2); END'
CREATE AGGREGATE matches(int) (SFUNC = counted, STYPE = bigint, INITCOND = 0)
SELECT matches(g) FROM t
CREATE FUNCTION all_of(int, VARIADIC int[]) RETURNS int LANGUAGE sql AS 'SELECT $1 + cardinality($2)'
CREATE AGGREGATE spread(VARIADIC int[]) (SFUNC = all_of, STYPE = int, INITCOND = 0)
CREATE MATERIALIZED VIEW kept AS SELECT spread(g, id, 1), spread(VARIADIC ARRAY[g]) AS one, total(g) FROM t
SELECT *, pg_get_viewdef('kept') FROM kept
CREATE FUNCTION pick(anyarray, anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT $1[1]'
CREATE FUNCTION push(anyarray, anyelement) RETURNS anyarray LANGUAGE sql AS 'SELECT $2 || $1'
CREATE AGGREGATE last(anyelement) (SFUNC = push, STYPE = anyarray, FINALFUNC = pick, FINALFUNC_EXTRA)
SELECT last(s ORDER BY id), last(g ORDER BY id), last(u ORDER BY id) FROM u
CREATE OPERATOR <@> (LEFTARG = anyarray, RIGHTARG = anyelement, FUNCTION = push)
CREATE TABLE c (a int[] CHECK (cardinality(a <@> 1) < 3), b int[] DEFAULT ARRAY[1] <@> 2)
INSERT INTO c VALUES ('{1}') RETURNING *
INSERT INTO c VALUES ('{1,2}')
SELECT pg_get_constraintdef(oid), (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = conrelid) FROM pg_constraint WHERE conrelid = 'c'::regclass

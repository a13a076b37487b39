-- The functions that PostgreSQL 16 and 17 added.
CREATE TABLE t (id int PRIMARY KEY, g int, s text, j json, a int[], p point)
INSERT INTO t VALUES (1, 1, NULL, NULL, NULL, NULL), (2, 1, 'x', '{"a":1}', '{1,2}', '(1,2)'), (3, 2, 'y', '[1]', '{3}', NULL), (4, 3, NULL, NULL, NULL, NULL)
SELECT g, any_value(s), any_value(j)::text, any_value(a), any_value(p)::text FROM t GROUP BY g
SELECT any_value(s) FROM t WHERE false
SELECT any_value(id ORDER BY id DESC), any_value(id) FILTER (WHERE id = 3) FROM t
SELECT id, any_value(s) OVER (PARTITION BY g) FROM t
SELECT json_agg_strict(s ORDER BY id), jsonb_agg_strict(s ORDER BY id), json_agg_strict(a ORDER BY id) FROM t
SELECT json_agg_strict(s), jsonb_agg_strict(s), json_object_agg_strict(id, s), jsonb_object_agg_strict(id, s) FROM t WHERE id = 1
SELECT json_agg_strict(s), json_object_agg_unique(id, s) FROM t WHERE false
SELECT json_object_agg_strict(id, s ORDER BY id), json_object_agg_unique(id, s ORDER BY id), json_object_agg_unique_strict(id, s ORDER BY id) FROM t
SELECT jsonb_object_agg_strict(id, s), jsonb_object_agg_unique(id, s), jsonb_object_agg_unique_strict(id, s) FROM t
SELECT json_object_agg_unique(g, s) FROM t
SELECT jsonb_object_agg_unique(g, s) FROM t
SELECT json_object_agg_unique_strict(g, s ORDER BY id) FROM t
SELECT jsonb_object_agg_unique_strict(g, s ORDER BY id) FROM t
SELECT json_object_agg_strict(s, id) FROM t
SELECT jsonb_object_agg_unique(s, id) FROM t
SELECT length(json_object_agg_unique(i, i)::text) FROM generate_series(1, 500) i
SELECT json_object_agg_unique(i % 499, i) FROM generate_series(1, 500) i
-- Input that may be invalid
CREATE DOMAIN positive AS int CHECK (VALUE > 0)
CREATE TYPE mood AS ENUM ('sad', 'fine')
CREATE TYPE pair AS (a int, b varchar(2), c positive)
SELECT v, ty, pg_input_is_valid(v, ty) FROM (VALUES ('42', 'integer'), ('42000000000', 'int4'), ('x', 'bigint'), ('1234.567', 'numeric(7,4)'), ('abc', 'varchar(2)'), ('ab', 'char'), ('ab', 'character'), ('ab', 'bpchar'), ('11', 'bit'), ('{1,x}', 'int[]'), ('2023-02-30', 'date'), ('{"a"', 'jsonb'), ('sad', 'mood'), ('glad', 'public.mood'), ('1', 'positive'), ('0', 'positive'), ('{1,0}', 'positive[]'), ('(1,abc,1)', 'pair'), ('(1,a,1)', 'pair'), ('[2,1]', 'int4range'), ('t', 'regclass'), ('nowhere', 'regclass'), ('1.2.3', 'inet'), ('1.5', 'double precision'), (NULL, 'int'), ('$.', 'jsonpath'), ('x', 'uuid')) c (v, ty)
SELECT pg_input_is_valid('1', 'nothing')
SELECT * FROM pg_input_error_info('42000000000', 'integer')
SELECT * FROM pg_input_error_info('1234.567', 'numeric(7,4)')
SELECT * FROM pg_input_error_info('0', 'positive')
SELECT * FROM pg_input_error_info('1', 'int')
SELECT pg_input_error_info('x', 'bool'), (pg_input_error_info('x', 'int')).sql_error_code
SELECT id, e.message FROM t, pg_input_error_info(s, 'int') e WHERE (pg_input_error_info(s, 'int')).message IS NOT NULL
SELECT to_regtypemod('varchar(32)'), to_regtypemod('numeric(5,2)'), to_regtypemod('text'), to_regtypemod('nothing'), to_regtypemod('positive'), to_regtypemod('timestamp(3) with time zone'), to_regtypemod('char')
SELECT pg_basetype('positive'), pg_basetype('text'), pg_basetype('positive[]'), pg_basetype('mood'), pg_basetype(1)
SELECT j, jsonb_populate_record_valid(NULL::pair, j::jsonb) FROM (VALUES ('{"a": 1, "c": 1}'), ('{"a": "x", "c": 1}'), ('{"b": "abc", "c": 1}'), ('{"c": 0}'), ('[]'), (NULL)) c (j)
-- Random values
SELECT min(r), max(r), count(DISTINCT r), pg_typeof(min(r)) FROM (SELECT random(-1, 2) r FROM generate_series(1, 400)) s
SELECT min(r), max(r), count(DISTINCT r) FROM (SELECT random(0.9, 1.2) r FROM generate_series(1, 400)) s
SELECT min(r), max(r), count(DISTINCT r) FROM (SELECT random(max => 0.01, min => -0.01) r FROM generate_series(1, 400)) s
SELECT random(5, 5), random(5::bigint, 5), random(1.50, 1.5), random(-9223372036854775808, 9223372036854775807) IS NOT NULL, random(1, NULL)
SELECT random(2, 1)
SELECT random(2.0, 1)
SELECT random('NaN'::numeric, 1)
SELECT random(1, 'Infinity'::numeric)
SELECT abs(avg(r) - 10) < 0.5, abs(stddev(r) - 2) < 0.5, random_normal(3, 0), random_normal(stddev => 0) FROM (SELECT random_normal(10, 2) r FROM generate_series(1, 2000)) s
SELECT array(SELECT unnest(array_shuffle('{1,2,3,NULL}'::int[])) ORDER BY 1), array_dims(array_shuffle('[2:4][0:1]={{1,2},{3,4},{5,6}}'::int[])), array_shuffle('{}'::text[])
SELECT array_dims(array_sample('[2:4][0:1]={{1,2},{3,4},{5,6}}'::int[], 2)), array_sample('{1}'::int[], 0), array_sample('{a}'::text[], 1)
SELECT DISTINCT array_shuffle('{{1,2},{3,4}}'::int[]) FROM generate_series(1, 100)
SELECT count(DISTINCT array_sample('{1,2,3}'::int[], 2)) FROM generate_series(1, 400)
SELECT array_sample('{1,2}'::int[], 3)
-- Numbers, texts and UUIDs
SELECT round(erf(x)::numeric, 12), round(erfc(x)::numeric, 12) FROM unnest('{0,0.5,-1,30,Infinity,NaN}'::float8[]) x
SELECT to_bin(0), to_bin(5), to_bin(-2), to_bin(-2::bigint), to_oct(64), to_oct(-2), to_oct(-2::bigint)
SELECT xmltext('a < b & "c" > ''d''' || chr(13))::text
SELECT unicode_assigned('aß' || chr(7) || chr(133) || chr(8232) || chr(57344) || chr(173)), unicode_assigned('a' || chr(888)), unicode_assigned(chr(1114111)), unicode_version() ~ '^15\.', icu_unicode_version() ~ '^\d+\.\d+$'
SELECT uuid_extract_version(u::uuid), uuid_extract_timestamp(u::uuid) FROM (VALUES ('C232AB00-9414-11EC-B3C8-9F6BDECED846'), ('919108f7-52d1-4320-9bac-f847db4148a8'), ('11111111-1111-1111-1111-111111111111')) c (u)
SELECT system_user
-- Dates
SET TimeZone = 'Europe/Warsaw'
SELECT date_add('2021-10-31 00:00+02', '1 day'), date_add('2021-10-31 00:00+02', '1 day', 'UTC'), date_subtract('2021-11-01 00:00+01', '1 day'), date_subtract('2021-11-01 00:00+01', '1 day', 'America/New_York')
SELECT date_add('2021-10-31', '1 day', 'Nowhere')
SELECT * FROM generate_series('2021-11-06 00:00+00'::timestamptz, '2021-11-09', '1 day', 'America/New_York') WITH ORDINALITY
SELECT generate_series('2021-10-30 00:00+00'::timestamptz, '2021-11-02', '1 day', 'UTC')
SELECT to_timestamp('2011-12-18 11:38 ' || z, 'YYYY-MM-DD HH12:MI TZ') FROM (VALUES ('EST'), ('msk'), ('-05'), ('+01:30'), ('Z')) c (z)
SELECT to_timestamp('2011-12-18 11:38 -05:30', 'YYYY-MM-DD HH12:MI OF'), to_timestamp('2011-12-18 11:38 +3', 'YYYY-MM-DD HH12:MI OF'), to_timestamp('2011-12-18 11:38ESTFOO24', 'YYYY-MM-DD HH12:MITZ"FOO"SS')
SELECT to_timestamp('2011-12-18 11:38 JUNK', 'YYYY-MM-DD HH12:MI TZ')

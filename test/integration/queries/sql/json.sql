-- json and jsonb: every operator over a table of documents, then what is refused.
CREATE TABLE docs (id serial PRIMARY KEY, j json, b jsonb GENERATED ALWAYS AS (j::jsonb) STORED)
INSERT INTO docs (j) VALUES (NULL), ('null'), ('true'), ('false '), ('7'), ('-7.50'), ('7e2'), ('""'), ('"k"'), ('"t\ta\"b\\ \u00e9\ud83d\ude00\/\u0001"'), ('[]'), ('[ ]'), ('{ }'), ('[[]]'), ('[7]'), ('[7.0, "k", null]'), ('[[7, 8], {"k": [7]}, "]"]'), ('{"k": 7}'), ('{"k": null, "": {"k": null}}'), ('{"zz": 1, "k": 2, "\u006b" : [ 7 , {"k":"x,}"} ], "0": true}'), ('{"k": {"k": {"k": [0, 1, 2]}}}')
SELECT j, b, json_typeof(j), jsonb_typeof(b), jsonb_pretty(b), json_strip_nulls(j), jsonb_strip_nulls(b), b::json, to_json(b), to_jsonb(j) FROM docs
SELECT id FROM docs ORDER BY b, id
CREATE INDEX ON docs (b DESC)
SELECT b FROM docs WHERE b > '7' ORDER BY b DESC
SELECT count(DISTINCT b), count(*) FROM (SELECT b FROM docs UNION ALL VALUES ('7.00'::jsonb), ('{"k": 7.0}')) s
SELECT x.id, y.id, x.b = y.b, x.b < y.b, x.b >= y.b, x.b @> y.b, x.b <@ y.b, x.b || y.b FROM docs x, docs y
SELECT id, k, j -> k, j ->> k, b -> k, b ->> k, b ? k, b[k] FROM docs, unnest('{k,"",0,-1,zz,NULL}'::text[]) k
SELECT id, i, j -> i, j ->> i, b -> i, b ->> i, b[i], b['k'][i] FROM docs, generate_series(-4, 3) i
CREATE TABLE paths AS SELECT p::text[] FROM unnest(ARRAY['{}', '{k}', '{0}', '{-1}', '{9}', '{-9}', '{0,1}', '{0,-5}', '{k,1,k}', '{k,0}', '{new,new}']) p
SELECT id, p, j #> p, j #>> p, b #> p, b #>> p, b ?| p, b ?& p FROM docs, paths
SELECT id, p, b - p, b #- p, jsonb_set(b, p, '"v"'), jsonb_set(b, p, '[]', false), jsonb_set_lax(b, p, '1'), jsonb_set_lax(b, p, NULL, true, 'delete_key') FROM docs, paths WHERE jsonb_typeof(b) = 'object' OR jsonb_typeof(b) = 'array' AND p[1] ~ '\d'
SELECT id, p, jsonb_insert(b, p, '"v"'), jsonb_insert(b, p, '{}', insert_after => true), b - p[1]::int, b - 'k' FROM docs, paths WHERE jsonb_typeof(b) = 'array' AND p[1] ~ '\d'
SELECT json_extract_path(j, 'k', '1'), jsonb_extract_path_text(b, VARIADIC '{k,k}'), jsonb_extract_path(b, 'k', NULL) FROM docs
SELECT jsonb_delete('{"a": 1, "b": 2, "c": 3}', 'a', 'c'), jsonb_delete('[1, 2]', 0), jsonb_delete('["a"]', 'a')
SELECT id, json_array_length(j), jsonb_array_length(b), json_array_elements(j), json_array_elements_text(j), jsonb_array_elements(b), jsonb_array_elements_text(b) FROM docs WHERE json_typeof(j) = 'array'
SELECT id, json_object_keys(j), jsonb_object_keys(b), (json_each(j)).*, (jsonb_each_text(b)).* FROM docs WHERE json_typeof(j) = 'object'
SELECT json_agg(j ORDER BY id), jsonb_agg(b ORDER BY id DESC), json_object_agg(id % 3, b ORDER BY id), jsonb_object_agg(id % 3, j ORDER BY id), json_agg(ARRAY[id] ORDER BY id), json_agg(id) FILTER (WHERE id < 0), jsonb_agg(DISTINCT id / 2) FROM docs
SELECT json_agg(id) OVER w, jsonb_object_agg(id, b) OVER w FROM docs WHERE id < 6 WINDOW w AS (ORDER BY id)
SELECT jsonb_agg(i) @> jsonb_agg(i * 1.0) FILTER (WHERE i % 3 = 0), jsonb_agg(i) @> jsonb_agg(i + 1), jsonb_object_agg(i, repeat('x', i % 100)) -> '1999' FROM generate_series(1, 2000) i
SELECT n, md5(b::text), md5(jsonb_strip_nulls(b)::text), b @> b, b = b::text::jsonb FROM unnest('{31,32,33,64,65,499}'::int[]) n, jsonb(repeat('[1, [], {"a": null, "b":', n) || '{}' || repeat(', "c": [2]}, 3]', n)) b
CREATE TYPE hue AS ENUM ('red', 'blue')
SET TimeZone = 'Europe/Berlin'
SELECT json_build_array(1, 1e20::float8, 'NaN'::numeric, 'x', NULL, true, 'red'::hue, date '2020-02-03', timestamptz '2020-02-03 04:05:06.7', timestamp '0044-03-15 BC', timestamp 'infinity', interval '1 day', '\x00'::bytea, 'a'::char(3), '{{1,2},{3,NULL}}'::int[], '{}'::text[], 5::oid)
SELECT jsonb_build_object(1, 1e20::float8, true, ARRAY['blue'::hue], date '2020-02-03', '{"a" : 1}'::json), json_build_object(), jsonb_build_array(), json_build_object(VARIADIC ARRAY['a', NULL])
SELECT json_agg(t), json_agg(h) FROM (VALUES (timestamptz '2020-07-01 00:00Z', 'red'::hue)) v (t, h)
SELECT array_to_json('{{1,2},{3,4}}'::int[], true), array_to_json('{a,b}'::text[], true), json_object('{a,1,b,NULL}'), jsonb_object('{{b,1},{a,2}}'), json_object('{a}', '{b}'), json_object('{}')
SELECT '2.5'::jsonb::int, '2.50'::jsonb::numeric, '2.5'::jsonb::real, 'true'::jsonb::bool, '{"{\"a\":1}",NULL}'::json[]::jsonb[]
CREATE TABLE edited (id int PRIMARY KEY, b jsonb DEFAULT '{"n":0}' UNIQUE)
INSERT INTO edited VALUES (1, NULL), (2, DEFAULT)
INSERT INTO edited VALUES (3, '{"n": 0.0}')
UPDATE edited SET b['l'][2]['x'] = to_jsonb(id), b['m'] = NULL RETURNING b
UPDATE edited SET b['l'][-9] = '1'
UPDATE edited SET b['m']['x'] = '1'
UPDATE edited SET b[NULL] = '1'
UPDATE edited SET b['m'] = 1
SELECT b[1:2] FROM edited
SELECT b[1.5] FROM edited
SELECT '[1,]'::json
SELECT '{"a" 1}'::jsonb
SELECT '01'::jsonb
SELECT '"\u0000"'::jsonb
SELECT '"\ud83d"'::json, '1e999999'::json
SELECT '"\ud83d"'::jsonb
SELECT '1e999999'::jsonb
SELECT '"7"'::jsonb::int
SELECT '1e10'::jsonb::int
SELECT json_each('[]')
SELECT jsonb_each('1')
SELECT json_array_elements('{}')
SELECT jsonb_array_length('1')
SELECT json_object_keys('[]')
SELECT json_build_object(NULL, 1)
SELECT jsonb_build_object(NULL, 1)
SELECT json_build_object(ARRAY[1], 1)
SELECT json_object_agg(NULL::text, 1)
SELECT json_object('{a}')
SELECT jsonb_set('[1]', '{x}', '1')
SELECT jsonb_insert('{"a": 1}', '{a}', '1')
SELECT to_json('x')

-- Rows to JSON and back; functions in FROM.
CREATE TYPE hue AS ENUM ('red', 'blue')
CREATE TYPE spot AS (x int, h hue)
CREATE DOMAIN positive AS int CHECK (VALUE > 0)
CREATE TABLE thing (id int PRIMARY KEY, gone int, name varchar(5), at spot, way spot[], grid int[], doc jsonb, raw json, day date)
INSERT INTO thing VALUES (1, 0, 'a"b', '(1,red)', '{"(2,blue)",NULL}', '{{1},{2}}', '"s"', '{"a" : 1}', '2020-01-02'), (2, 0, NULL, NULL, '{}', NULL, NULL, NULL, NULL)
ALTER TABLE thing DROP gone
SELECT row_to_json(t), row_to_json(t.*, true), to_jsonb(t), to_json(ROW(id, at, ROW())), json_build_object('t', t) FROM thing t
SELECT json_agg(s ORDER BY id), jsonb_object_agg(id, s), array_to_json(array_agg(s ORDER BY id)) FROM (SELECT id, at AS "A b", (SELECT json_agg(w) FROM unnest(way) w) FROM thing) s
SELECT i, coalesce(json_agg(t) FILTER (WHERE t.id IS NOT NULL), '[]'), json_agg(t) FROM generate_series(2, 3) i LEFT JOIN thing t ON id = i GROUP BY i
SELECT json_populate_record(NULL::thing, to_json(t))::text, jsonb_populate_record(t, '{"at": {"x": 5}, "name": null, "grid": "{7}", "other": 1}')::text, json_populate_record(t, NULL)::text FROM thing t
INSERT INTO thing SELECT * FROM json_populate_recordset(NULL::thing, '[{"id": 3, "doc": [1], "way": [{"h": "red"}]}, {"id": 0, "id": "4"}]') RETURNING thing::text
UPDATE thing SET (name, day) = (SELECT name, day FROM jsonb_populate_record(thing, '{"name": 12}')) RETURNING name, day
SELECT (jsonb_populate_recordset(ROW(9, 'red')::spot, '[{"x": 1}, {}]')).x, json_populate_record(ROW(1, 2), '{"f2": 3}')
SELECT * FROM json_to_record('{"a": 1.25, "b": [[1], [null]], "c": "x", "d": {"e": 1}, "e": []}') AS r (a numeric(3, 1), b int[], c json, d text, e text[], f bool)
SELECT id, r.*, to_json(r) FROM thing LEFT JOIN jsonb_to_recordset(jsonb_path_query_array(to_jsonb(way), '$[*] ? (@ != null)')) r (x int, h char(5)) ON true
SELECT * FROM ROWS FROM (json_to_recordset('[{"a": 1}]') AS (a int, b text), json_each('{"k": 1, "l": 2}'), generate_series(1, 3), json_array_elements('[4]')) WITH ORDINALITY r (first)
SELECT e, value, k FROM jsonb_array_elements('[{"a": 1}]') e, jsonb_object_keys(e) k
SELECT x, h::text, pg_typeof(w)::text FROM thing, unnest(way) w
SELECT * FROM unnest(ARRAY[ROW(1, 2.5), NULL]) AS (a int, b numeric)
SELECT * FROM jsonb_populate_record(NULL::record, '{"a": 1}') AS (a int)
CREATE VIEW defined AS SELECT * FROM json_to_record('{"a": 1}') AS r (a int), ROWS FROM (json_to_record('{}') AS (b text)) s
TABLE defined
SELECT * FROM unnest(ARRAY[ROW(1, 2.5)]) AS (a int, b text)
SELECT * FROM json_to_record('{"a": 0}') AS (a positive)
SELECT * FROM json_to_record('{"a": "long"}') AS (a varchar(2))
SELECT * FROM json_to_record('{"a": 1}') AS (a int[])
SELECT * FROM json_to_record('{"a": [[1], []]}') AS (a int[])
SELECT * FROM json_to_record('[]') AS (a int)
SELECT * FROM json_to_recordset('[1]') AS (a int)
SELECT * FROM json_to_record('{}') AS (a int, a int)
SELECT * FROM json_to_record('{}') WITH ORDINALITY AS (a int)
SELECT * FROM json_to_record('{}')
SELECT json_to_record('{}')
SELECT json_populate_record(1, '{}')
SELECT * FROM json_each('{}') AS (a int)
SELECT * FROM abs(1) AS (a int)
SELECT * FROM json_populate_record(NULL::spot, '{}') AS (a int)
SELECT * FROM json_each(json_array_elements('[]'))
CREATE DOMAIN east AS spot CHECK ((VALUE).x > 0)
SELECT x FROM json_populate_recordset(NULL::east, '[{"x": 1}]')
SELECT x FROM json_populate_recordset(NULL::east, '[{"x": 0}]')

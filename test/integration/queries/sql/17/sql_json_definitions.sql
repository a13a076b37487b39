-- SQL/JSON in stored definitions: what they compute, and how they are printed.
create table t(id int, j jsonb, s text, b bytea, v varchar(20))
create domain dj as jsonb
create view v1 as select json_object('a':1, s value 'x', 'c': s format json, 'd': b format json encoding utf8, 'n': null absent on null with unique keys), json_object('a': j) a, json_object(returning text format json) b, json_array(1,'a',null,v null on null returning bytea format json encoding utf8) c, json_array(select 1 returning jsonb) d, json_array(select s from t format json) d2, json(s with unique keys) e, json('1') e2, json(j) e3, json(b format json) e4, json_scalar(id) f, json_scalar('a') f2, json_serialize(s) g, json_serialize('1' returning bytea) g2, s is json h, s is not json object with unique keys i, '1' is json scalar k, b is json array l, v is json m, (s||s) is json and id>1 n, json_array() o, json_object('a':1 returning jsonb format json) p, json_array(1 returning varchar(5)) q, json_array(1)::text r from t
create view v2 as select json_objectagg(s:id absent on null with unique returning jsonb) filter (where id>1) a, json_arrayagg(s format json order by id desc null on null returning text) b, json_arrayagg(j), json_objectagg('k':'v') from t
create view v3 as select json_arrayagg(id) over (partition by s), json_exists(j,'$.a' passing 1 as x, 'a' as "Y", v as z, array[1] as w, s format json as u true on error), json_value(s,'$.a'), json_value('1', s returning int default 1 on empty default '2' on error) a, json_query(j, '$' returning text format json with conditional wrapper empty array on empty empty object on error) b, json_query(j format json,'$' omit quotes error on empty error on error) c, json_value(j, '$' returning numeric(5,2) default 1+2 on empty default 1 on error) d, json_query(j,'$' returning json) e, json_value(j,'$' default 5 on empty default null on error) f, json_query(j, '$' returning dj default '1' on empty) g, json_value(j, '$' returning varchar(3) default 'a' on empty) h, json_query(j,'$' returning int default '1'::jsonb on empty) i from t
create view v4 as select jt.* from t, json_table(t.j, '$[*]' as root passing 1 as x, 2 as y columns (n for ordinality, a int, b text path '$.b' default 'x' on empty error on error, c jsonb, d text format json, e bool exists, f int exists path '$.f' unknown on error, nested '$.x[*]' columns (x int path '$', nested '$.z' as zz columns (z int)), g text omit quotes, h int[] with wrapper, nested path '$.y[*]' columns (y text path '$')) error on error) as jt
create view v5 as select * from json_table('[]', '$' columns (a int)) left join json_table('1','$' columns (b int)) q on true
INSERT INTO t VALUES (1, '{"a": 1, "x": [{"z": 1}, 2], "y": ["k"]}', '"$"', '[1]', '{}')
CREATE VIEW v6 AS SELECT (s IS JSON) IS NULL AS a, (s IS JSON)::text AS b, (s IS NOT JSON) = true AS c, (CASE WHEN id > 0 THEN s END || '') IS JSON AS d, JSON_ARRAY(SELECT x.id FROM t x UNION SELECT 1 ORDER BY 1 LIMIT 2 RETURNING text) AS e, JSON_VALUE(j, '$.a') AS f, JSON_ARRAY(t.*, 1 NULL ON NULL) AS g FROM t
SELECT pg_get_viewdef('v1'), pg_get_viewdef('v1', true)
SELECT pg_get_viewdef('v2')
SELECT pg_get_viewdef('v3')
SELECT pg_get_viewdef('v4'), pg_get_viewdef('v4', true)
SELECT pg_get_viewdef('v5')
SELECT pg_get_viewdef('v6')
SELECT * FROM v1
SELECT * FROM v2
SELECT json_arrayagg, json_exists, json_value, b, c, d, e, f, g, h, i FROM v3
SELECT * FROM v4
SELECT * FROM v5
SELECT * FROM v6
ALTER TABLE t RENAME j TO doc
SELECT pg_get_viewdef('v4')
ALTER TABLE t DROP COLUMN doc
DROP DOMAIN dj
CREATE TABLE d (id int PRIMARY KEY, doc jsonb DEFAULT JSON_OBJECT('n': 0 RETURNING jsonb) CHECK (JSON_EXISTS(doc, '$.n')), raw text CHECK (raw IS JSON OBJECT WITH UNIQUE KEYS), n int GENERATED ALWAYS AS (JSON_VALUE(doc, '$.n' RETURNING int DEFAULT -1 ON ERROR)) STORED, tags jsonb GENERATED ALWAYS AS (JSON_QUERY(doc, '$.tags[*]' WITH WRAPPER EMPTY ON EMPTY)) STORED, brief json GENERATED ALWAYS AS (JSON_OBJECT('id': id)) STORED)
CREATE UNIQUE INDEX d_name ON d (JSON_VALUE(doc, '$.name')) WHERE raw IS JSON
CREATE INDEX d_size ON d ((JSON_VALUE(doc, '$.size' RETURNING numeric DEFAULT 0 ON EMPTY)))
CREATE INDEX ON d (JSON_VALUE(doc, '$.a' RETURNING int))
CREATE INDEX ON d (JSON_QUERY(doc, '$.at.timestamp_tz()'))
CREATE INDEX ON d (JSON_VALUE(doc, raw::jsonpath RETURNING int))
INSERT INTO d (id) VALUES (1)
INSERT INTO d (id, doc, raw) VALUES (2, '{"n": "x", "name": "a", "tags": [1], "size": 3}', '{}')
INSERT INTO d (id, doc, raw) VALUES (3, '{"n": 1, "name": "a"}', '{}')
INSERT INTO d (id, doc) VALUES (3, '{}')
INSERT INTO d (id, raw) VALUES (3, '{"a": 1, "a": 1}')
SELECT id FROM d WHERE JSON_VALUE(doc, '$.size' RETURNING numeric DEFAULT 0 ON EMPTY) = 3
ALTER TABLE d RENAME doc TO body
UPDATE d SET body = body || '{"n": 7}' WHERE JSON_VALUE(body, '$.name') = 'a' AND raw IS JSON
SELECT * FROM d
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'd'::regclass
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'd'::regclass
SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'd'::regclass
CREATE FUNCTION name_of(doc jsonb, k int) RETURNS text IMMUTABLE RETURN JSON_VALUE(doc, '$.names[$k]' PASSING k AS k DEFAULT 'none' ON EMPTY)
CREATE FUNCTION rows_of(doc jsonb) RETURNS TABLE (a int) BEGIN ATOMIC SELECT jt.a FROM JSON_TABLE(doc, '$[*]' COLUMNS (a int PATH '$')) jt; END
CREATE FUNCTION wrapped(x int) RETURNS jsonb LANGUAGE sql AS $$ SELECT JSON_OBJECT('x': x RETURNING jsonb) $$
CREATE FUNCTION total(doc jsonb) RETURNS text LANGUAGE plpgsql AS $$ DECLARE r record; n int := JSON_VALUE(doc, '$[0]' RETURNING int); BEGIN FOR r IN SELECT * FROM JSON_TABLE(doc, '$[*] ? (@ > $n)' PASSING n AS n COLUMNS (v int PATH '$')) LOOP n := n + r.v; END LOOP; IF doc IS JSON ARRAY THEN RETURN JSON_OBJECT('sum': n, 'all': JSON_ARRAY(SELECT n) RETURNING text); END IF; RETURN NULL; END $$
SELECT name_of('{"names": ["a", "b"]}', id), wrapped(id), total('[1, 2, 3]'), array(SELECT rows_of('[4, 5]')) FROM d
SELECT a FROM d, rows_of(tags)
SELECT pg_get_functiondef('name_of'::regproc), pg_get_functiondef('rows_of'::regproc)
CREATE TABLE timed (j jsonb, at timestamptz GENERATED ALWAYS AS (JSON_VALUE(j, '$.at' RETURNING timestamptz)) STORED)
INSERT INTO timed VALUES ('{"at": "2024-01-02T03:04:05Z", "day": "2024-01-02"}'), ('{"at": "soon"}')
CREATE INDEX timed_day ON timed (JSON_VALUE(j, '$.day' RETURNING date)) WHERE JSON_VALUE(j, '$.at' RETURNING timestamptz) IS NOT NULL
ALTER TABLE timed ADD day date GENERATED ALWAYS AS (JSON_VALUE(j, '$.day' RETURNING date)) STORED
SELECT * FROM timed

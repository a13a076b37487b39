-- The words that PostgreSQL 16 and 17 made keywords are names in every position.
CREATE TABLE system_user (system_user text DEFAULT 'u', json int, json_table int, json_value int, merge_action int, format json, keys int, path int, source int)
INSERT INTO system_user (json, json_table, json_value, merge_action, format) VALUES (1, 2, 3, 4, '{}') RETURNING system_user, system_user.json
SELECT system_user, json, json_table json_array, json_value + merge_action AS json_query, format json, keys FROM system_user WHERE system_user = 'u'
SELECT json_object.system_user FROM system_user json_object (system_user)
UPDATE system_user SET system_user = system_user || 'x', json = json + 1 RETURNING *
CREATE INDEX json_scalar ON system_user (system_user, (json + json_value)) WHERE merge_action > 0
ALTER TABLE system_user ADD CONSTRAINT json_exists CHECK (system_user <> '' AND json > 0)
UPDATE system_user SET system_user = ''
CREATE VIEW json_table AS SELECT system_user, json, json_value FROM system_user
SELECT * FROM json_table
WITH json_array (json_value) AS (SELECT 1) SELECT json_value FROM json_array
CREATE TYPE json_query AS ENUM ('a')
SELECT 'a'::json_query, json_query 'a', json '[1]', json('[2]'), CAST('3' AS json), '{4}'::json[]
SELECT json_object('{a,1}'), json_object('{a}', '{1}'), json_object(ARRAY[$$a$$, $$b$$])
SELECT json_object((ARRAY['a', 'b', 'c'])[1:2]), json_object(ARRAY[keys::text], ARRAY[value]) FROM (VALUES (1, 'v')) t (keys, value)
SELECT json_object(keys, value), json_object(value, keys), json_object(keys || value) FROM (VALUES ('{a}'::text[], '{b}'::text[])) t (keys, value)
CREATE FUNCTION json_value(doc jsonb, path text) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT 'mine ' || (doc ->> path) $$
CREATE FUNCTION json_exists(format json, value text, passing int DEFAULT 0) RETURNS int LANGUAGE sql RETURN passing + 7
CREATE FUNCTION json_array(VARIADIC a int[]) RETURNS int LANGUAGE plpgsql AS $$ DECLARE system_user int := 5; json int := 1; BEGIN RETURN cardinality(a) + system_user + json; END $$
CREATE FUNCTION json_table(columns int) RETURNS SETOF int LANGUAGE sql AS $$ SELECT generate_series(1, columns) $$
CREATE FUNCTION merge_action() RETURNS text LANGUAGE sql RETURN 'mine'
CREATE FUNCTION system_user(system_user int) RETURNS int LANGUAGE sql AS $$ SELECT system_user + 1 $$
CREATE AGGREGATE json_arrayagg (int) (sfunc = int4pl, stype = int)
SELECT json_value('{"a": 1}', 'a'), json_value(path => 'a', doc => '{"a": 2}'), json_exists('1', 'x'), json_exists('1', 'x', 2), json_array(1, 2), json_array(VARIADIC '{1}'), merge_action(), system_user(1)
SELECT json_value('{"a": 1}', (timestamp with time zone '2020-01-01' IS NULL)::text), json_value('{}', '2020-01-01'::timestamp without time zone::text)
SELECT json_arrayagg(json_table) FROM json_table(3)
CREATE VIEW calls AS SELECT json_value('{"a": 1}', 'a'), json_array(1), merge_action()
SELECT * FROM calls
SELECT pg_get_viewdef('calls')
DROP FUNCTION json_exists(json, text, int), json_table(int)
CREATE TABLE IF NOT EXISTS json_query (format json); CREATE FUNCTION json_scalar(format json, OUT value text) LANGUAGE sql AS 'SELECT format::text'
SELECT format::text FROM json_to_record('{"format": 1}') AS json_table (format json)
DROP FUNCTION IF EXISTS json_scalar(format json, OUT value text)
SELECT $1a
SELECT 1a
-- Numbers in the newer forms that are too large keep the error that handlers expect.
SELECT '0x8000'::int2
SELECT '0x8000000000000000'::int8
SELECT '3_000_000_000'::int4

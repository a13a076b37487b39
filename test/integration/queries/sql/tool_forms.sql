-- ANY with an untyped array, where the operator's sides have different types.
CREATE TABLE notes (id int PRIMARY KEY, j jsonb, name varchar(9))
INSERT INTO notes VALUES (1, '{"red": 1}', 'oak'), (2, '{"blue": 1, "red": 2}', 'elm'), (3, '{}', 'Ash')
SELECT id, j ? ANY ('{blue,green}'), j ? ALL ('{blue,red}'), j @? ANY ('{$.blue}'), to_tsvector('simple', name) @@ ANY ('{elm,ash}') FROM notes
SELECT id FROM notes WHERE name LIKE ANY ('{o%,A%}') AND name::name ~ ALL ('{.}') AND NOT j ? ANY (NULL)
PREPARE keyed AS SELECT id FROM notes WHERE j ? ANY ($1)
EXECUTE keyed('{blue}')
SELECT j - ANY ('{a}') FROM notes
SELECT id ? ANY ('{a}') FROM notes
CREATE VIEW blue AS SELECT id FROM notes WHERE j ? ANY ('{blue}')
SELECT *, pg_get_viewdef('blue') FROM blue
-- An operator on a domain is chosen only for values of the domain.
CREATE DOMAIN word AS text
CREATE DOMAIN label AS varchar
CREATE FUNCTION same(word, word) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT lower($1) = lower($2)'
CREATE FUNCTION never(label, label) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT false'
CREATE OPERATOR = (LEFTARG = word, RIGHTARG = word, FUNCTION = same)
CREATE OPERATOR = (LEFTARG = label, RIGHTARG = label, FUNCTION = never)
CREATE OPERATOR ==== (LEFTARG = word, RIGHTARG = word, FUNCTION = same)
SELECT 'a'::varchar = 'a'::varchar, 'a'::varchar = 'A', 'a' = 'A', 'r'::"char" = 'r'::char, 'a'::name = 'a'::varchar
SELECT 'a'::word = 'A'::word, 'a'::word = 'A'::text, 'a'::label = 'a'::label, 'a'::label = 'a'::varchar, 'a'::varchar ==== 'A'
SELECT id FROM notes WHERE name = ANY ('{oak,ash}'::varchar[]) OR name IN ('ELM'::varchar)
-- A simple SQL function in a key is judged by its body.
CREATE FUNCTION folded(text) RETURNS text LANGUAGE sql AS 'SELECT upper($1)'
CREATE FUNCTION twice(text) RETURNS text LANGUAGE sql AS 'SELECT folded($1) || $1'
CREATE FUNCTION dated(text) RETURNS text LANGUAGE sql AS 'SELECT $1 || now()'
CREATE FUNCTION looked_up(text) RETURNS text LANGUAGE sql AS 'SELECT max(name) FROM notes'
CREATE FUNCTION scripted(text) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN upper($1); END'
CREATE UNIQUE INDEX folded_name ON notes (folded(name))
CREATE INDEX ON notes (twice(name)) WHERE folded(name) <> 'X'
CREATE INDEX ON notes (dated(name))
CREATE INDEX ON notes (looked_up(name))
CREATE INDEX ON notes (scripted(name))
INSERT INTO notes VALUES (4, NULL, 'OAK')
INSERT INTO notes VALUES (4, NULL, 'OAK') ON CONFLICT (folded(name)) DO UPDATE SET j = '1' RETURNING id
SELECT id, pg_get_indexdef('folded_name'::regclass) FROM notes WHERE folded(name) = 'ASH'
CREATE TABLE parted (w text) PARTITION BY LIST (folded(w))
CREATE TABLE parted_a PARTITION OF parted FOR VALUES IN ('A')
INSERT INTO parted VALUES ('a') RETURNING tableoid::regclass::text
INSERT INTO parted VALUES ('b')
-- Other names for built-in functions.
CREATE EXTENSION unaccent
CREATE FUNCTION bare(regdictionary, text) RETURNS text LANGUAGE c IMMUTABLE PARALLEL SAFE STRICT AS '$libdir/unaccent', 'unaccent_dict'
CREATE FUNCTION plain(text) RETURNS text LANGUAGE sql IMMUTABLE STRICT RETURN bare('public.unaccent', $1)
CREATE FUNCTION plus(int, int) RETURNS int LANGUAGE internal IMMUTABLE STRICT AS 'int4pl'
CREATE UNIQUE INDEX plain_name ON notes (plain(name), plus(0, 0))
INSERT INTO notes VALUES (5, NULL, 'élm')
SELECT id, bare('unaccent', 'Dvořák'), plus(id, 2), plus(id, NULL) FROM notes WHERE plain(name) = plain('óak')
SELECT prosrc, probin, prosqlbody IS NULL, procost, pg_get_functiondef(oid), pg_get_function_sqlbody(oid) FROM pg_proc WHERE proname IN ('bare', 'plus')
CREATE FUNCTION two_items(int) RETURNS int LANGUAGE internal AS 'a', 'b'
-- The collation of an index is printed where it is not that of the key.
CREATE TABLE sorted (a text COLLATE "C", b text, n name)
CREATE INDEX sorted_1 ON sorted (a COLLATE "C", b COLLATE "C", b COLLATE "default", n COLLATE "C", a COLLATE "default")
CREATE INDEX sorted_2 ON sorted ((b COLLATE "C"), (lower(b) COLLATE "C") DESC, ((a || b) COLLATE "POSIX"), (lower(a) COLLATE "C"))
CREATE INDEX sorted_3 ON sorted (lower(b COLLATE "C"), lower(a) COLLATE "C", (lower(b) COLLATE "C") COLLATE "POSIX")
SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 2, true) FROM pg_index WHERE indrelid = 'sorted'::regclass
-- quote_all_identifiers
SET quote_all_identifiers = on
SELECT quote_ident('a'), quote_ident('a"b'), 'notes'::regclass::text, pg_get_viewdef('blue'), pg_get_indexdef('sorted_2'::regclass)
SELECT format_type(t, NULL), format_type(t, 9) FROM unnest('{varchar,bpchar,numeric,timestamptz}'::regtype[]) t
SELECT format_type(t, NULL), t::text FROM unnest('{text,text[],int4,int4[],date,interval,oidvector,word,word[],bit,json}'::regtype[]) t
SELECT 'int4pl'::regproc::text::regproc, 'lower(text)'::regprocedure::text::regprocedure, 870::regproc::text, 'text[]'::regtype::text::regtype
RESET quote_all_identifiers
SELECT quote_ident('a'), 'notes'::regclass::text
-- The formats of floats and of bytea also hold in the conditions and assignments that shards can compute.
CREATE TABLE printed (id int PRIMARY KEY, f float8, b bytea, p point, fs float4[], t text, j jsonb)
INSERT INTO printed VALUES (1, 0.1::float8 + 0.2, 'ab', point(0.1::float8 + 0.2, 0), '{1.2345678}')
SELECT count(*) FROM printed WHERE b::text = 'ab'
SET bytea_output = escape
SELECT count(*) FROM printed WHERE b::text = 'ab'
SELECT count(*) FROM printed WHERE concat(b) = 'ab'
SET extra_float_digits = 0
SELECT count(*) FROM printed WHERE f::text = '0.3'
SELECT count(*) FROM printed WHERE '' || f = '0.3'
SELECT count(*) FROM printed WHERE p::text = '(0.3,0)'
SELECT count(*) FROM printed WHERE array_to_string(fs, '') = '1.23457'
UPDATE printed SET t = f, j = to_jsonb(b) WHERE id = 1
RESET bytea_output
RESET extra_float_digits
SELECT t, j FROM printed
PREPARE third AS SELECT (1 / 3::float8)::text; PREPARE third_if AS SELECT (1 / 3::float8)::text, point(1 / 3::float8, 0)::text WHERE $1
EXECUTE third
EXECUTE third_if(true)
SET extra_float_digits = -5
EXECUTE third
EXECUTE third_if(true)
RESET extra_float_digits
EXECUTE third_if(true)
SET extra_float_digits = -15; SET bytea_output = escape
PREPARE cut AS SELECT (1 / 3::float8)::text, 'ab'::bytea::text, '2020-01-01'::timestamptz, 'now'::date IS NULL FROM printed WHERE id = $1 AND to_timestamp(id)::text LIKE '%+09'
EXECUTE cut(1)
SET timezone = 'Asia/Tokyo'; RESET extra_float_digits; RESET bytea_output
EXECUTE cut(1)
RESET timezone
PREPARE kept AS SELECT '01/02/2020'::date - '2020-01-01', extract(epoch FROM '2020-01-02'::timestamptz) FROM printed WHERE id = $1 AND to_timestamp(id)::text LIKE '%JST'
EXECUTE kept(1)
SET timezone = 'Asia/Tokyo'; SET datestyle = 'SQL, DMY'
EXECUTE kept(1)
RESET timezone; RESET datestyle
PREPARE once AS SELECT (1 / 3::float8)::text FROM printed WHERE id = 1 AND f::text <> ''
EXECUTE once
SET extra_float_digits = -12; SET quote_all_identifiers = on
EXECUTE once
PREPARE unrun AS SELECT (1 / 3::float8)::text; PREPARE quoted(int) AS SELECT quote_ident('a') FROM printed WHERE id = $1
RESET extra_float_digits; RESET quote_all_identifiers
EXECUTE once
EXECUTE unrun
EXECUTE quoted(1)
CREATE DOMAIN a_third AS text DEFAULT (1 / 3::float8)::text CHECK (VALUE = (1 / 3::float8)::text)
CREATE TABLE defaulted (id int, f text DEFAULT 'x' || 1 / 3::float8, b text DEFAULT 'ab'::bytea::text CHECK (b = 'ab'::bytea::text), d a_third, q text DEFAULT quote_ident('a'), day text DEFAULT '2020-01-02'::date, i interval DEFAULT '-1 day 2 hours', a interval[] DEFAULT '{-1 day 2 hours}')
CREATE FUNCTION with_default(t text DEFAULT 1 / 3::float8) RETURNS text RETURN t || '-1 day 2 hours'::interval
CREATE FUNCTION negate_id() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.id = -NEW.id; RETURN NEW; END'
CREATE TRIGGER negates BEFORE INSERT ON defaulted FOR EACH ROW WHEN (NEW.d = (1 / 3::float8)::text) EXECUTE FUNCTION negate_id()
CREATE VIEW mixed_signs AS SELECT '-1 day 2 hours'::interval
SET extra_float_digits = -12; SET bytea_output = escape; SET quote_all_identifiers = on; SET datestyle = German; SET intervalstyle = sql_standard
INSERT INTO defaulted (id) VALUES (1)
SELECT *, with_default(), pg_get_viewdef('mixed_signs') LIKE '%+2:00%' FROM mixed_signs
ALTER TABLE defaulted ADD explicit text DEFAULT (1 / 3::float8)::text, ADD assigned text DEFAULT 1 / 3::float8
RESET extra_float_digits; RESET bytea_output; RESET quote_all_identifiers; RESET datestyle; RESET intervalstyle
TABLE defaulted
CREATE FUNCTION in_body() RETURNS text LANGUAGE sql STABLE AS $$SELECT concat_ws(' ', '01/02/2020'::date - '2020-01-01', extract(epoch FROM '2020-01-02'::timestamptz), extract(epoch FROM '-1 2:00'::interval), 'now' = now())$$
CREATE FUNCTION days() RETURNS SETOF int LANGUAGE sql STABLE AS $$SELECT '01/02/2020'::date - '2020-01-01'$$
CREATE TABLE calling (called text DEFAULT in_body())
PREPARE bodies(int) AS SELECT in_body(), days, '01/02/2020'::date - '2020-01-01' FROM days() WHERE $1 = 1; PREPARE first_run AS SELECT * FROM days()
EXECUTE bodies(1)
SET datestyle = DMY; SET timezone = 'Asia/Tokyo'; SET intervalstyle = sql_standard
EXECUTE bodies(1)
EXECUTE first_run
INSERT INTO calling DEFAULT VALUES RETURNING called
RESET datestyle; RESET timezone; RESET intervalstyle
EXECUTE bodies(1)
EXECUTE first_run
-- An interval with fields keeps the signs that it had for the session that defined it.
CREATE TABLE signed (id int, a interval DAY TO HOUR DEFAULT '-1 2', b interval DEFAULT interval '-1 2' DAY TO HOUR)
CREATE VIEW plain_signs AS SELECT interval '-1 2' DAY TO HOUR AS a, interval '-1 day .5' HOUR AS b, interval '-1-2' YEAR TO MONTH AS c
SET intervalstyle = sql_standard
CREATE VIEW standard_signs AS SELECT interval '-1 2' DAY TO HOUR AS a, interval '-1 day 2' HOUR AS b, interval '-1 2:03' MINUTE TO SECOND AS c
ALTER TABLE signed ADD c interval DAY TO HOUR DEFAULT '-1 2'
CREATE TABLE signed_copy (LIKE signed INCLUDING DEFAULTS); INSERT INTO signed_copy (id) VALUES (1)
SELECT * FROM plain_signs, standard_signs
RESET intervalstyle; INSERT INTO signed_copy (id) VALUES (2)
SELECT *, pg_get_viewdef('standard_signs') LIKE '%-1 days -02:00:00%' FROM plain_signs, standard_signs, signed_copy

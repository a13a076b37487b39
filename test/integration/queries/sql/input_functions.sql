-- The input functions that take their type as an argument.
CREATE TYPE pair AS (a int, gone int, b text); ALTER TYPE pair DROP ATTRIBUTE gone; CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0); CREATE TYPE floatrange AS RANGE (subtype = float8)
SELECT array_in('{ 1, 2}', 23, -1)::text::int[], array_length(array_in('{a,b}', 'text'::regtype, -1), 1), array_to_string(array_in('{sad,glad}', 'mood'::regtype, -1), '+')
SELECT array_in(v::cstring, t::regtype, m)::text FROM (VALUES ('{01}', 'int', -1), ('{1.239}', 'numeric', 327686), ('{"(1,x)"}', 'pair', -1), ('{ sad}', 'mood', -1), ('{2}', 'positive', -1), (NULL, 'int', -1), ('{}', NULL, -1)) q (v, t, m)
SELECT array_in('{x}', 23, -1)
SELECT array_in('{abc}', 1043, 6)
SELECT array_in('{1,0}', 'positive'::regtype, -1)
SELECT record_in('( 1,x)', 'pair'::regtype, -1), to_json(record_in('(1,)', 'pair'::regtype, -1)), record_in('(1,x)', 'pair'::regtype, -1)::text::pair
SELECT to_jsonb(record_in('(1,x)', oid, -1)) FROM pg_type WHERE typname = 'pair'
CREATE TABLE plain (a int, b text); SELECT * FROM record_in('(1,x)', 'plain'::regtype, -1) r (p int, q text)
CREATE FUNCTION parsed(v text, t regtype) RETURNS pair LANGUAGE plpgsql AS $$DECLARE r record := record_in(v::cstring, t, -1); BEGIN r.a := r.a + 1; RETURN r; END$$; SELECT parsed('(1,x)', 'pair')
SELECT record_in('(1)', 'pair'::regtype, -1)
SELECT record_in('(1)', 23, -1)
SELECT record_in('(1)', 2249, -1)
SELECT enum_in('sad', 'mood'::regtype)::text, range_in('[1,2]', 'int4range'::regtype, -1)::text, multirange_in('{[1,2],[2,3]}', 'floatmultirange'::regtype, -1)::text
SELECT enum_in('mad', 'mood'::regtype)
SELECT domain_in('1', 'positive'::regtype, -1) IS NULL, domain_in('1', NULL, -1) IS NULL
SELECT domain_in('0', 'positive'::regtype, -1) IS NULL
SELECT domain_in(NULL, 'positive'::regtype, -1) IS NULL
SELECT domain_in('1', 23, -1) IS NULL
CREATE VIEW shown AS SELECT array_in('{sad}', 'mood'::regtype, -1)::text; TABLE shown
SELECT oid::regprocedure::text, prorettype, proisstrict FROM pg_proc WHERE proname ~ '^(array|domain|enum|multirange|range|record)_in$'
ALTER TYPE mood RENAME TO temper; TABLE shown
SELECT pg_get_viewdef('shown')
CREATE TYPE mood AS ENUM ('mad'); SELECT enum_in('mad', 'mood'::regtype)::text
PREPARE typed(oid) AS SELECT array_in('{01}', $1, -1)::text; EXECUTE typed(23); EXECUTE typed(25)
SELECT range_in('[1.234,2]', 'numrange'::regtype, 327686)::text, multirange_in('{[1.234,2]}', 'nummultirange'::regtype, 327686)::text
CREATE DOMAIN few AS numeric(3, 1)[] CHECK (cardinality(VALUE) < 3); SELECT array_in(v::cstring, 'few'::regtype, -1)::text FROM unnest(ARRAY['{"{1.26, 2}",NULL,"{}"}', '[0:0][2:2]={{"{01}"}}', '{}', NULL]) v
SELECT array_in('{"{1,2,3}"}', 'few'::regtype, -1)
SELECT array_in('{"{x}"}', 'few'::regtype, -1)

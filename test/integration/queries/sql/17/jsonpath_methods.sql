-- The methods and number literals that PostgreSQL 16 and 17 added to jsonpath.
CREATE TABLE v (j jsonb)
INSERT INTO v VALUES ('null'), ('true'), ('0'), ('1.5'), ('-12'), ('3000000000'), ('1e30'), ('"12"'), ('" 12 "'), ('"1.23"'), ('"1e3"'), ('"yes"'), ('"off"'), ('" t"'), ('"NaN"'), ('"x"'), ('[1, "2"]'), ('{}')
CREATE FUNCTION try(j jsonb, p jsonpath) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN jsonb_path_query_array(j, p); EXCEPTION WHEN OTHERS THEN RETURN SQLSTATE || ' ' || SQLERRM; END $$
SELECT try('1', '$ ? (@.decimal(0) > 0)'), try('1', '$ ? (@.decimal(5, 2000) > 0)'), try('100', '$ ? (@.decimal(1) > 0)')
SELECT try('"2024_01"', '$ ? (exists(@.datetime("YYYY_MM")))'), try('"x"', '$ ? (exists(@.datetime("YYYY-MM")))')
SELECT count(*) FROM v WHERE j @? '$.datetime("YYYY_MM")'
SELECT JSON_VALUE('1', '$.decimal(0)')
SELECT * FROM JSON_TABLE('1', '$.decimal(0)' COLUMNS (n int PATH '$'))
SELECT j, try(j, '$.bigint()') FROM v
SELECT j, try(j, '$.integer()') FROM v
SELECT j, try(j, '$.boolean()') FROM v
SELECT j, try(j, '$.number()') FROM v
SELECT j, try(j, '$.decimal()') FROM v
SELECT j, try(j, '$.decimal(3,1)') FROM v
SELECT j, try(j, '$.decimal(2,-1)') FROM v
SELECT j, try(j, '$.decimal(4)') FROM v
SELECT j, try(j, '$.string()') FROM v
SELECT try('[1]', 'strict $.string()'), try('1', '$.decimal(0)'), try('1', '$.integer().type()'), try('1', '$.string().type()'), try('"1"', '$ ? (@.integer() == 1)')
CREATE TABLE d (j jsonb)
INSERT INTO d VALUES ('"2023-08-15"'), ('"12:34:56.789"'), ('"12:34:56.5+05:30"'), ('"12:34:56 -03"'), ('"2023-08-15 12:34:56.789"'), ('"2023-01-15T23:34:56.789+05:30"'), ('"2023-08-15T12:34:56Z"'), ('"2023-08-15 12:34:56 EST"'), ('"soon"'), ('1')
SET TimeZone = 'Asia/Tokyo'
SELECT j, try(j, '$.datetime()'), jsonb_path_query_array_tz(j, '$.datetime()', silent => true), jsonb_path_query_first_tz(j, '$.datetime().type()', silent => true) FROM d
SELECT j, try(j, '$.date()'), jsonb_path_query_array_tz(j, '$.date()', silent => true), jsonb_path_query_first_tz(j, '$.date().type()', silent => true) FROM d
SELECT j, try(j, '$.time()'), jsonb_path_query_array_tz(j, '$.time()', silent => true), jsonb_path_query_first_tz(j, '$.time().type()', silent => true) FROM d
SELECT j, try(j, '$.time(1)'), jsonb_path_query_array_tz(j, '$.time(1)', silent => true), jsonb_path_query_first_tz(j, '$.time(1).type()', silent => true) FROM d
SELECT j, try(j, '$.time_tz()'), jsonb_path_query_array_tz(j, '$.time_tz()', silent => true), jsonb_path_query_first_tz(j, '$.time_tz().type()', silent => true) FROM d
SELECT j, try(j, '$.time_tz(0)'), jsonb_path_query_array_tz(j, '$.time_tz(0)', silent => true), jsonb_path_query_first_tz(j, '$.time_tz(0).type()', silent => true) FROM d
SELECT j, try(j, '$.timestamp()'), jsonb_path_query_array_tz(j, '$.timestamp()', silent => true), jsonb_path_query_first_tz(j, '$.timestamp().type()', silent => true) FROM d
SELECT j, try(j, '$.timestamp(2)'), jsonb_path_query_array_tz(j, '$.timestamp(2)', silent => true), jsonb_path_query_first_tz(j, '$.timestamp(2).type()', silent => true) FROM d
SELECT j, try(j, '$.timestamp_tz()'), jsonb_path_query_array_tz(j, '$.timestamp_tz()', silent => true), jsonb_path_query_first_tz(j, '$.timestamp_tz().type()', silent => true) FROM d
SELECT j, try(j, '$.timestamp_tz(2)'), jsonb_path_query_array_tz(j, '$.timestamp_tz(2)', silent => true), jsonb_path_query_first_tz(j, '$.timestamp_tz(2).type()', silent => true) FROM d
SELECT j, try(j, '$.datetime().string()') FROM d
SELECT jsonb_path_query('["2023-08-15", "2021-01-01 10:00:00"]', '$[*] ? (@.date() > "2022-01-01".date())')
SELECT jsonb_path_query('"12:00:00.123456"', '$.time(9)')
SELECT p::jsonpath FROM (VALUES ('$.BigInt().decimal( +4 , -2 ).time(3).time_tz().timestamp(0).timestamp_tz(6)'), ('$.date.time.string.number.integer'), ('0x1F + 0o17 - 0b101'), ('1_000.000_5e1_0'), ('$[0xA_B to 1_0].**{0b1 to 1_0}'), ('0XFFFFFFFFFFFFFFFFFF'), ('.5_5')) c (p)
SELECT p, pg_input_is_valid(p, 'jsonpath') FROM (VALUES ('1__0'), ('1_'), ('_1'), ('0_1'), ('0x'), ('0b2'), ('0x_1'), ('1._5'), ('$.time(-1)'), ('$.date(1)'), ('$.time(1,2)'), ('$.decimal(1,2,3)'), ('$.integer(1)'), ('$.decimal(1.5)')) c (p)
-- The offset takes the time past the last timestamp.
SELECT jsonb_path_query('"294276-12-31 23:59:59-15"', '$.timestamp_tz()')

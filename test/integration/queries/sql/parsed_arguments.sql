-- Paths, pictures and time zones that change from row to row within a batch, and that come back.
CREATE TABLE arguments (id int PRIMARY KEY, path jsonpath, picture text, zone text);
INSERT INTO arguments VALUES (1, '$.a', '999D9', 'UTC'), (2, '$.a', '999D9', 'UTC'), (3, '$.b[*] ? (@ > 1)', 'S999', 'Asia/Tokyo'), (4, '$.a', '999D9', 'MSK'), (5, NULL, NULL, NULL), (6, 'strict $.b[1]', 'FM999PR', 'UTC'), (7, '$.a', 'FM999PR', 'CETDST');
SELECT id, jsonb_path_query_array(jsonb_build_object('a', id, 'b', ARRAY[1, id]), path) FROM arguments ORDER BY id;
SELECT id, jsonb_path_query_array(jsonb_path_query_array(to_jsonb(ARRAY[id, 3]), '$[*] ? (@ > 2)'), '$[0]') FROM arguments ORDER BY id;
SELECT id, to_char(id - 6.5, picture), to_char(4 - id, 'FM999PR'), to_char(id - 4, '9S'), to_number(id::text, '9') FROM arguments ORDER BY id;
SELECT id, timestamp '2012-06-01' AT TIME ZONE zone, date_trunc('day', timestamptz '2012-06-01 22:00+00', zone) FROM arguments ORDER BY id;
SELECT (timestamp '2009-06-01' + id * interval '1 year') AT TIME ZONE 'MSK' FROM arguments ORDER BY id;
SELECT count(to_char(id, CASE WHEN id < 3 THEN '9' ELSE '9.9.9' END)) FROM arguments;
SELECT count(now() AT TIME ZONE (zone || left('x', id - 1))) FROM arguments WHERE id < 3;
-- The shortest digits of a float, also where they lie half way between two values.
SELECT v::float8, -v::float8 FROM unnest('{5e-324, 2.2250738585072014e-308, 0.1, 0.3333333333333333, 9007199254740993, 1e22, 1e23, 9.5e21, 1.7976931348623157e308}'::numeric[]) v;
SELECT v::float4 FROM unnest('{1e-45, 0.1, 16777217, 3e10, 7.038531e-26, 3.4028235e38}'::numeric[]) v;
SELECT md5(string_agg((2::float8 ^ e)::text, ',' ORDER BY e)) FROM generate_series(-1074, 1023) e;

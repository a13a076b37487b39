-- SQL/JSON path: each path in both modes over each document, then errors.
CREATE TABLE docs AS SELECT d::jsonb FROM unnest(ARRAY['null', 'true', '-2.5', '"Ab"', '"12"', '[]', '{}', '[1, 2, "x", 3]', '[[1, 2], [3], null]', '{"k": 2}', '{"k": [1, {"k": 3}], "s": "a\nb"}', '[{"k": 1, "s": "ab"}, {"k": null}, {"s": 2}]']) d
CREATE TABLE texts (t text)
INSERT INTO texts VALUES ('$'), ('$.k'), ('$."\u006b".\x6b'), ('$.*'), ('$[*]'), ('$[*][*]'), ('$.**'), ('$.**{2}'), ('$.**{1 to last}.k'), ('$.**{last}'), ('$[0]'), ('$[last]'), ('$[1 to last - 1, 0.9]'), ('$[$.size() - 1]'), ('$[-1 to 9]'), ('$["a"]'), ('$ /* c */ . last')
INSERT INTO texts VALUES ('$.type()'), ('$.size()'), ('$.abs().floor()'), ('$.ceiling()'), ('$.double()'), ('$.keyvalue().key'), ('-$'), ('+$[*]'), ('- -1'), ('$.k * 2 + 1'), ('1 - (2 - $.k) % 3'), ('1 / 3'), ('$.k / 0'), ('(1 + 2).type()'), ('(1.5).floor()'), ('.5e1'), ('$v'), ('$"l"[1]'), ('"s".type()')
INSERT INTO texts VALUES ('$ == null'), ('$ <> 2'), ('$[*] >= $v'), ('$[*] == $l'), ('$ > false'), ('$ < "a"'), ('$.k > 1 && $.s == "ab" || !($.k == 2)'), ('($[*] > 2) is unknown'), ('exists($.k)'), ('!exists($[1])'), ('($ > 0).type()'), ('$ starts with "A"'), ('$ ? (@ > 1)'), ('$[*] ? (@.k == 1 || @.s == 2).s'), ('$ ? (exists(@.k ? (@ > 1)))'), ('$.** ? (@ like_regex "^a.?b" flag "i")'), ('$.s like_regex "a.b" flag "s"'), ('$.s like_regex "^b" flag "m"'), ('$.s like_regex "." flag "q"')
CREATE TABLE paths AS SELECT (m || t)::jsonpath p FROM texts, unnest('{"lax ","strict "}'::text[]) m
SELECT p FROM paths
SELECT p, d, jsonb_path_query_array(d, p, v, true), jsonb_path_exists(d, p, v, true), jsonb_path_match(d, p, v, true), jsonb_path_query_first(d, p, v, true) FROM docs, paths, (SELECT '{"v": 2, "l": [3, 4]}'::jsonb v) s
SELECT p, d, d @? p, d @@ p FROM docs, paths WHERE p::text NOT LIKE '%$"%'
-- The operators have no variables.
SELECT '1'::jsonb @? '$v'
SELECT '1'::jsonb @@ '$ == $v'
SELECT '[]'::jsonb @? '$[*] ? (@ == $v)'
SELECT * FROM jsonb_path_query('[1, 5, 9]', '$[*] ? (@ > $min)', vars => '{"min": 1}')
SET TimeZone = 'Asia/Kolkata'
CREATE TABLE times AS SELECT to_jsonb(t) t FROM unnest('{2021-03-04,10:11:12,10:11:12.5+02,04:41:12+00:00,2021-03-04 00:00:00,2021-03-04T10:11:12.25,2021-03-03 18:30:00+00,2021-03-04T01:00:00-03:30,2021-03-04 01:00:00 +3,2021-02-30,soon}'::text[]) t
SELECT t, jsonb_path_query_array(t, '$.datetime()', silent => true), jsonb_path_query_array(t, '$.datetime().type()', silent => true) FROM times
SELECT d, jsonb_path_match_tz(d, '$[0].datetime() < $[1].datetime()'), jsonb_path_match_tz(d, '$[0].datetime() == $[1].datetime()') FROM (SELECT x.t || y.t d FROM times x, times y) s
SELECT jsonb_path_query('"4/3/2021 7:08 +01"', '$.datetime("dd/mm/yyyy HH24:MI TZH")')
SELECT jsonb_path_query('"4-3"', '$.datetime("dd/mm")')
SELECT jsonb_path_query('"4"', '$.datetime("dd/mm")')
SELECT jsonb_path_query('"4/3 x"', '$.datetime("dd/mm")')
SELECT jsonb_path_query('"4x3"', '$.datetime("ddxmm")')
SELECT jsonb_path_query('"soon"', '$.datetime()')
SELECT '"2021-03-04"'::jsonb @@ '$.datetime() < "2021-03-04 01:00:00+01".datetime()'
SELECT jsonb_path_query('{}', 'strict $.k')
SELECT jsonb_path_query('1', 'strict $.*')
SELECT jsonb_path_query('1', 'strict $[*]')
SELECT jsonb_path_query('[]', 'strict $[0]')
SELECT jsonb_path_query('[]', '$[1e20]')
SELECT jsonb_path_query('[1, 2]', '$ + 1')
SELECT jsonb_path_query('"x"', '-$')
SELECT jsonb_path_query('"x"', '$.double()')
SELECT jsonb_path_query('1', '$.keyvalue()')
SELECT jsonb_path_query('1', '$ ? (@ == $x)', silent => true)
SELECT jsonb_path_query('1', '$', '[]')
SELECT jsonb_path_match('1', '$')
SELECT ''::jsonpath
SELECT '$.'::jsonpath
SELECT '@'::jsonpath
SELECT 'last'::jsonpath
SELECT '$ ? (1)'::jsonpath
SELECT '1x'::jsonpath
SELECT '"\u0000"'::jsonpath
SELECT '$ like_regex "("'::jsonpath
SELECT '$ like_regex "a" flag "z"'::jsonpath
SELECT '$ like_regex "a" flag "x"'::jsonpath

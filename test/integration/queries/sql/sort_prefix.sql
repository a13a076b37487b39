-- Sorts whose first key is the same in its first eight bytes, ends within them, or has the prefix that stands for NULL.
CREATE TABLE sorted AS SELECT i, CASE i % 11 WHEN 0 THEN NULL WHEN 1 THEN 9223372036854775807 WHEN 2 THEN -9223372036854775808 ELSE i * 7919 % 101 - 50 END AS a, nullif(repeat('ab', i % 7) || substr(md5(i::text), 1, i % 4) || repeat(' ', i % 3) || repeat(chr(1), i % 5 / 4), 'ab') AS b FROM generate_series(1, 300) i;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY a, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY a DESC, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY a NULLS FIRST, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY a DESC NULLS LAST, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY a > 0, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY b, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY b NULLS FIRST, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY b DESC NULLS LAST, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY b::char(14), i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY b::bpchar DESC, i DESC) x;
SELECT string_agg(i::text, ',') FROM (SELECT i FROM sorted ORDER BY b::bytea, i DESC) x;
DROP TABLE sorted;

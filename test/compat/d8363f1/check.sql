\ir ../23d42a3/check.sql
SELECT * FROM more WHERE id * 2 = 14;
SELECT count(*) FROM more WHERE j @> '{"k": 1}';
SELECT n FROM more WHERE id > 5 ORDER BY n LIMIT 4;
INSERT INTO more (id, r) VALUES (100, '[3,5)');
SELECT (SELECT count(*) FROM low), (SELECT sum(k) FROM parted), (TABLE counted);
SELECT count(*), sum(length(v)) FROM large;
SET ROLE guest;
SELECT sum(id) FROM more;
SELECT j FROM more;

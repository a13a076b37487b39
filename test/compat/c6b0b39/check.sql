\ir ../85e77cb/check.sql
SELECT tableoid::regclass, * FROM cities ORDER BY name;
INSERT INTO capitals VALUES ('Nowhere', 0, 'None');
SELECT length(lo_get(70001)), md5(lo_get(70001));
SELECT count(*), sum(id) FROM runs;
SELECT count(*), sum(id) FROM runs WHERE k = 0;

\set VERBOSITY sqlstate
SELECT count(*) FROM t WHERE id < 1000;
SELECT count(*), max(id) FROM t WHERE id > 2000;
SELECT v FROM t WHERE id = 1500;

# Two overlapping ranges, judged at the commit: at most one stays.
tables { CREATE TABLE t (id int PRIMARY KEY, lo int, hi int,
                         EXCLUDE USING gist (int4range(lo, hi) WITH &&) INITIALLY DEFERRED) $SHARDED; }
setup { DELETE FROM t; }
session s1
setup { BEGIN; }
step w1 { INSERT INTO t VALUES (1, 1, 5); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step w2 { INSERT INTO t VALUES (2, 4, 8); }
step c2 { COMMIT; }

# The same key twice, judged at the commit: at most one stays.
tables { CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE INITIALLY DEFERRED) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t VALUES (2, 6); }
session s1
setup { BEGIN; }
step w1 { INSERT INTO t VALUES (1, 5); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step w2 { UPDATE t SET u = 5 WHERE id = 2; }
step c2 { COMMIT; }

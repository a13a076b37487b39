# A row moves to another partition while it is updated: the update is not lost.
tables { CREATE TABLE t (id int, k int, n int, PRIMARY KEY (id, k)) PARTITION BY LIST (k);
         CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1) $SHARDED;
         CREATE TABLE t2 PARTITION OF t FOR VALUES IN (2) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t VALUES (1, 1, 0); }
session s1
setup { BEGIN; }
step w1 { UPDATE t SET k = 2 WHERE id = 1; }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step w2 { UPDATE t SET n = n + 1 WHERE id = 1; }
step c2 { COMMIT; }

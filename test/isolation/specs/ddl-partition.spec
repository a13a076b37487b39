# A new partition takes keys from the default one, which is being written to.
tables { CREATE TABLE t (k int PRIMARY KEY) PARTITION BY LIST (k); CREATE TABLE rest PARTITION OF t DEFAULT $SHARDED; }
setup { DROP TABLE IF EXISTS t1; DELETE FROM t; }
session s1
setup { BEGIN; }
step w1 { CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step w2 { INSERT INTO rest VALUES (1); }
step c2 { COMMIT; }

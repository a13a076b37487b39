# Rows are locked in the order of ORDER BY, and a row that changed during the wait is tested again.
option noserial
level rc
tables { CREATE TABLE t (id int PRIMARY KEY, rank int, v int) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t SELECT n, 10 - n, 0 FROM generate_series(1, 5) n; }
session s1
setup { BEGIN; }
step w3 { UPDATE t SET v = v + 1 WHERE id = 3; }
step far3 { UPDATE t SET v = 9 WHERE id = 3; }
step d3 { DELETE FROM t WHERE id = 3; }
step w1 { UPDATE t SET v = v + 1 WHERE id = 1; }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step sorted { SELECT id, v + 100 FROM t WHERE v + random() * 0 < 5 ORDER BY rank FOR UPDATE; }
step first { SELECT id, v FROM t WHERE v < 5 ORDER BY rank + 0 LIMIT 3 FOR UPDATE; }
step merge { MERGE INTO t USING (VALUES (3)) s (n) ON id = n WHEN MATCHED AND v < 5 THEN UPDATE SET v = v + 10 WHEN NOT MATCHED THEN INSERT VALUES (n, 0, 0); }
step c2 { COMMIT; }
permutation w3 sorted w1 c1 c2
permutation far3 sorted w1 c1 c2
permutation d3 sorted w1 c1 c2
permutation far3 first c1 c2
permutation w3 merge c1 c2
permutation far3 merge c1 c2
permutation d3 merge c1 c2

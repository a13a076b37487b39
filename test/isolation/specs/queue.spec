# Waiters get a row in the order in which they came; a share that fits the holders passes them.
tables { CREATE TABLE test (id int PRIMARY KEY, value int) $SHARDED; }
setup { DELETE FROM test; INSERT INTO test VALUES (1, 10), (2, 20); }
session s1
setup { BEGIN; }
step w1 { UPDATE test SET value = value * 2 WHERE id = 1; }
step s1 { SELECT value FROM test WHERE id = 1 FOR SHARE; }
step c1 { COMMIT; }
session s2
step w2 { UPDATE test SET value = value + 1 WHERE id = 1; }
session s3
step w3 { UPDATE test SET value = value * 3 WHERE id = 1; }
session s4
step w4 { UPDATE test SET value = value + 7 WHERE id = 1; }
step v4 { SELECT value FROM test WHERE id = 1 FOR SHARE; }
permutation w1 w2 w3 w4 c1
permutation w1 w4 w3 w2 c1
permutation w1 w3 w2 w4 c1
permutation s1 w2 v4 c1
permutation s1 w2 w3 v4 c1
permutation w1 v4 w2 c1

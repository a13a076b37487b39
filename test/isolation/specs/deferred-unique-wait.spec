# The check of a deferrable key waits for a transaction that has written or removed the same value.
level rc
tables { CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE DEFERRABLE, d int UNIQUE INITIALLY DEFERRED) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t VALUES (9, 9, 9); }
session s1
setup { BEGIN; }
step i1 { INSERT INTO t VALUES (1, 1, 1); }
step d1 { DELETE FROM t WHERE id = 9; }
step c1 { COMMIT; }
step a1 { ROLLBACK; }
session s2
setup { BEGIN; }
step now2 { INSERT INTO t VALUES (2, 1, 2); }
step later2 { INSERT INTO t VALUES (2, 2, 1); }
step take2 { INSERT INTO t VALUES (2, 9, 9); }
step both2 { INSERT INTO t VALUES (2, 9, 2), (3, 3, 3); }
step c2 { COMMIT; }
permutation i1 now2 c1 c2
permutation i1 now2 a1 c2
permutation i1 later2 c2 c1
permutation i1 later2 c2 a1
permutation i1 later2 c1 c2
permutation d1 take2 c1 c2
permutation d1 take2 a1 c2
permutation d1 both2 c1 c2

# ON CONFLICT names one of two unique keys, beside an uncommitted row that takes both, or only the other.
tables { CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, v text) $SHARDED; }
setup { DELETE FROM t; }
session s1
setup { BEGIN; }
step both1 { INSERT INTO t VALUES (7, 1, 'a'); }
step other1 { INSERT INTO t VALUES (7, 2, 'a'); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step n2 { INSERT INTO t VALUES (7, 1, 'b') ON CONFLICT (u) DO NOTHING; }
step u2 { INSERT INTO t VALUES (7, 1, 'b') ON CONFLICT (u) DO UPDATE SET v = 'b'; }
step c2 { COMMIT; }
permutation both1 n2 c1 c2
permutation both1 u2 c1 c2
permutation other1 n2 c1 c2

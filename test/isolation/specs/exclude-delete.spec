# A range is given up while another transaction wants it.
tables { CREATE TABLE t (id int PRIMARY KEY, lo int, hi int,
                         EXCLUDE USING gist (int4range(lo, hi) WITH &&)) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t VALUES (1, 1, 5); }
session s1
setup { BEGIN; }
step d1 { DELETE FROM t WHERE id = 1; }
step c1 { COMMIT; }
step a1 { ROLLBACK; }
session s2
setup { BEGIN; }
step i2 { INSERT INTO t VALUES (2, 4, 8); }
step c2 { COMMIT; }
permutation d1 i2 c1 c2
permutation d1 i2 a1 c2

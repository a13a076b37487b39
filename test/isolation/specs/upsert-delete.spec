# ON CONFLICT DO NOTHING waits for who deletes its rows, not for who has only locked them, and keeps no lock itself.
tables { CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, v text) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t VALUES (1, 10, 'old'), (2, 20, 'old'); }
session s1
setup { BEGIN; }
step d1 { DELETE FROM t; }
step l1 { SELECT id FROM t ORDER BY id FOR UPDATE; }
step k1 { UPDATE t SET u = 11 WHERE id = 1; }
step c1 { COMMIT; }
step a1 { ROLLBACK; }
session s2
setup { BEGIN; }
step i2 { INSERT INTO t VALUES (1, 1, 'new'), (2, 2, 'new') ON CONFLICT DO NOTHING; }
step u2 { INSERT INTO t VALUES (3, 10, 'new') ON CONFLICT (u) DO NOTHING; }
step c2 { COMMIT; }
permutation d1 i2 c1 c2
permutation d1 i2 a1 c2
permutation d1 u2 c1 c2
permutation k1 u2 c1 c2
permutation l1 i2 c2 c1
permutation i2 l1 c2 c1
permutation i2 d1 c2 c1

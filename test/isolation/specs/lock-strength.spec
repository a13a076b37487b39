# A write keeps children out only if it changes a key, and a failed statement keeps no lock.
option noserial
level rc
tables {
    CREATE TABLE parent (id int PRIMARY KEY, mail text UNIQUE, v int) $SHARDED;
    CREATE TABLE child (parent int REFERENCES parent);
}
setup { DELETE FROM child; DELETE FROM parent; INSERT INTO parent VALUES (1, 'a', 0), (2, 'b', 0); }
session s1
setup { BEGIN; }
step same { UPDATE parent SET id = 1, mail = 'a', v = v + 1 WHERE id = 1; }
step key { UPDATE parent SET mail = 'z', v = v + 1 WHERE id = 1; }
step upsert { INSERT INTO parent VALUES (1, 'a', 1) ON CONFLICT (id) DO UPDATE SET v = 1; }
step upsert_key { INSERT INTO parent VALUES (1, 'a', 1) ON CONFLICT (id) DO UPDATE SET mail = 'z'; }
step merge { MERGE INTO parent USING (VALUES (1)) s (n) ON id = n WHEN MATCHED THEN UPDATE SET v = 1; }
step fail { SAVEPOINT a; UPDATE parent SET mail = 'b' WHERE id = 1; }
step back { ROLLBACK TO a; }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step child { INSERT INTO child VALUES (1); }
step w2 { UPDATE parent SET v = v + 10 WHERE id = 1; }
step c2 { COMMIT; }
permutation same child c1 c2
permutation key child c1 c2
permutation upsert child c1 c2
permutation upsert_key child c1 c2
permutation merge child c1 c2
permutation child key w2 c2 c1
permutation fail w2 c2 back c1

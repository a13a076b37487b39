# A child comes while its parent goes, judged at the commit: no orphan stays.
tables { CREATE TABLE p (id int PRIMARY KEY) $SHARDED;
         CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p INITIALLY DEFERRED) $SHARDED; }
setup { DELETE FROM c; DELETE FROM p; INSERT INTO p VALUES (1); }
session s1
setup { BEGIN; }
step w1 { INSERT INTO c VALUES (1, 1); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step w2 { DELETE FROM p WHERE id = 1; }
step c2 { COMMIT; }

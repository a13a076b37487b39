# Two rows enter a partial unique index, one by an UPDATE that leaves its key alone.
tables { CREATE TABLE t (id int PRIMARY KEY, u text, live bool) $SHARDED;
         CREATE UNIQUE INDEX ON t (lower(u)) WHERE live; }
setup { DELETE FROM t; INSERT INTO t VALUES (2, 'A', false); }
session s1
setup { BEGIN; }
step w1 { INSERT INTO t VALUES (1, 'a', true); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step w2 { UPDATE t SET live = true WHERE id = 2; }
step c2 { COMMIT; }

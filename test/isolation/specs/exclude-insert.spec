# Bookings that overlap wait for each other, and only one stays; those that only touch do not wait.
tables { CREATE TABLE t (id int PRIMARY KEY, room int4range, during tsrange,
                         EXCLUDE USING gist (during WITH &&, room WITH =)) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t VALUES (0, '[1,1]', '[2024-01-01 07:00,2024-01-01 08:00)'); }
session s1
setup { BEGIN; }
step i1 { INSERT INTO t VALUES (1, '[1,1]', '[2024-01-01 09:00,2024-01-01 10:00)'); }
step c1 { COMMIT; }
step a1 { ROLLBACK; }
session s2
setup { BEGIN; }
step overlap { INSERT INTO t VALUES (2, '[1,1]', '[2024-01-01 09:59:59.5,2024-01-01 11:00)'); }
step endless { INSERT INTO t VALUES (2, '[1,1]', '[2024-01-01 08:00,)'); }
step touch { INSERT INTO t VALUES (2, '[1,1]', '[2024-01-01 10:00,2024-01-01 11:00)'); }
step grow { UPDATE t SET during = '[2024-01-01 07:00,2024-01-01 09:00]' WHERE id = 0; }
step maybe { INSERT INTO t VALUES (2, '[1,1]', '[2024-01-01 09:10,2024-01-01 09:20)') ON CONFLICT DO NOTHING; }
step c2 { COMMIT; }
permutation i1 overlap c1 c2
permutation i1 overlap a1 c2
permutation i1 endless c1 c2
permutation endless i1 c2 c1
permutation i1 touch c2 c1
permutation i1 grow c1 c2
permutation grow i1 c2 c1
permutation i1 maybe c1 c2
permutation i1 maybe a1 c2

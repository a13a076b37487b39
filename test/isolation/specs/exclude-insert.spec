# Bookings that overlap wait for each other, and only one stays; those that only touch do not wait.
tables { CREATE TABLE t (id int PRIMARY KEY, since time, until time,
                         EXCLUDE USING gist (tsrange(date '2024-01-01' + since, date '2024-01-01' + until) WITH &&)) $SHARDED; }
setup { DELETE FROM t; INSERT INTO t VALUES (0, '07:00', '08:00'); }
session s1
setup { BEGIN; }
step i1 { INSERT INTO t VALUES (1, '09:00', '10:00'); }
step c1 { COMMIT; }
step a1 { ROLLBACK; }
session s2
setup { BEGIN; }
step overlap { INSERT INTO t VALUES (2, '09:59:59.5', '11:00'); }
step endless { INSERT INTO t VALUES (2, '08:00', NULL); }
step touch { INSERT INTO t VALUES (2, '10:00', '11:00'); }
step grow { UPDATE t SET until = '09:00:00.1' WHERE id = 0; }
step maybe { INSERT INTO t VALUES (2, '09:10', '09:20') ON CONFLICT DO NOTHING; }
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

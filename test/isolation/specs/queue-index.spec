# A queue that is read in the order of a secondary index locks only the jobs that it takes.
option noserial
level rc
tables { CREATE TABLE job (id int PRIMARY KEY, due int, state text) $SHARDED; CREATE INDEX ON job (due); }
setup { DELETE FROM job; INSERT INTO job SELECT n, 10 - n, 'new' FROM generate_series(1, 8) n; }
session s1
setup { BEGIN; SET LOCAL enable_seqscan = off; }
step take1 { SELECT id FROM job WHERE state = 'new' ORDER BY due LIMIT 2 FOR UPDATE SKIP LOCKED; }
step any1 { SELECT count(*) FROM (SELECT id FROM job WHERE due > 0 LIMIT 1 FOR UPDATE SKIP LOCKED) s; }
step claim1 { UPDATE job SET state = 'taken' WHERE id IN (SELECT id FROM job WHERE state = 'new' ORDER BY due LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id; }
step c1 { COMMIT; }
session s2
step free { SELECT count(*) FROM (SELECT id FROM job FOR UPDATE SKIP LOCKED) s; }
step take2 { SELECT id FROM job WHERE state = 'new' ORDER BY due LIMIT 2 FOR UPDATE SKIP LOCKED; }
permutation take1 free take2 c1
permutation any1 free c1
permutation claim1 free take2 c1

# Workers that claim with SKIP LOCKED get different jobs and both commit, whatever happens to the rows that they pass over.
option noserial
tables { CREATE TABLE job (id int PRIMARY KEY, state text, taker int) $SHARDED; CREATE INDEX ON job (state, id); }
setup { DELETE FROM job; INSERT INTO job SELECT n, 'new' FROM generate_series(1, 4) n; }
session s1
setup { BEGIN; }
step take1 {
    WITH free AS (SELECT id FROM job WHERE state = 'new' AND random() < 2 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)
    UPDATE job SET state = 'taken', taker = 1 FROM free WHERE job.id = free.id RETURNING job.id;
}
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step take2 {
    UPDATE job SET state = 'taken', taker = 2
    WHERE id IN (SELECT id FROM job WHERE state = 'new' ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED) RETURNING state;
}
step c2 { COMMIT; }
session s3
step add { INSERT INTO job VALUES (0, 'new'); }
permutation take1 take2 c1 c2
permutation take1 take2 c2 c1
permutation take2 take1 add c2 c1
permutation take1 add take2 c2 c1
permutation take1 c1 take2 add c2

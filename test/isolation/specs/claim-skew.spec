# At most one job of a lane runs. What a claim has read for the row that it takes is validated like any other read.
tables { CREATE TABLE job (id int PRIMARY KEY, lane int, runs bool) $SHARDED; CREATE INDEX ON job (lane); }
setup { DELETE FROM job; INSERT INTO job VALUES (1, 7, false), (2, 7, false); }
session s1
setup { BEGIN; }
step take1 {
    UPDATE job SET runs = true WHERE id IN (
        SELECT id FROM job j WHERE id = 1 AND NOT EXISTS (SELECT FROM job o WHERE o.lane = j.lane AND o.runs)
        FOR UPDATE SKIP LOCKED) RETURNING id;
}
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step take2 {
    UPDATE job SET runs = true WHERE id IN (
        SELECT j.id FROM job j JOIN job o ON o.id = 1 AND o.lane = j.lane WHERE j.id = 2 AND NOT o.runs
        FOR UPDATE OF j SKIP LOCKED) RETURNING id;
}
step c2 { COMMIT; }

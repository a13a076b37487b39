-- no migration
CREATE EXTENSION vector;
-- Training in the background would change a copy while it is compared.
CREATE TABLE embedded (id int PRIMARY KEY, v vector(2)) WITH (autovacuum_enabled = off);
INSERT INTO embedded SELECT i, ARRAY[i, i % 7] FROM generate_series(1, 1000) i;
CREATE INDEX ON embedded USING hnsw (v vector_l2_ops);
CREATE INDEX ON embedded USING ivfflat ((v::halfvec(2)) halfvec_l2_ops) WITH (lists = 2);
COMMENT ON TYPE vector IS 'built-in type of an extension';
-- proof
SET enable_seqscan = off; SELECT id FROM embedded ORDER BY v <-> '[8,1]' LIMIT 1;
-- change
DELETE FROM embedded WHERE id = 30;

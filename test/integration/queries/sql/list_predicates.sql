-- A partial index with an IN list stays an arbiter when its column becomes a smallint.
CREATE TABLE entry (id int, n int)
CREATE UNIQUE INDEX ON entry (id) WHERE n NOT IN (2, 5)
ALTER TABLE entry ALTER n TYPE smallint
INSERT INTO entry VALUES (1, 1), (1, 3), (2, 2), (3, 5) ON CONFLICT (id) WHERE n NOT IN (2, 5) DO NOTHING
INSERT INTO entry VALUES (1, 1) ON CONFLICT (id) WHERE n NOT IN (2, 6) DO NOTHING
SET enable_seqscan = off
SELECT * FROM entry WHERE id > 0 AND n NOT IN (2, 5)
SELECT * FROM entry WHERE id > 0 AND n NOT IN (2, 100000)
SELECT * FROM entry WHERE id > 0 AND n = ANY (ARRAY[2, 65537])

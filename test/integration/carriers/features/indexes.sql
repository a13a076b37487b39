CREATE TABLE indexed (id int PRIMARY KEY, n int NOT NULL, s text, doc jsonb, during int4range, UNIQUE NULLS NOT DISTINCT (s),
    EXCLUDE USING gist (during WITH &&));
INSERT INTO indexed SELECT i, -i, 'Ä' || i, jsonb_build_object('k', i % 3), int4range(i, i + 1) FROM generate_series(1, 9) i;
CREATE UNIQUE INDEX indexed_n ON indexed (n DESC) INCLUDE (s) WITH (fillfactor = 50);
CREATE INDEX ON indexed (lower(s) text_pattern_ops) WHERE upper(s) <> '';
CREATE INDEX CONCURRENTLY ON indexed (s COLLATE "sv-x-icu");
CREATE INDEX ON indexed USING gin (doc jsonb_path_ops);
CREATE INDEX ON indexed USING hash (n);
CREATE INDEX ON indexed USING brin (n);
ALTER TABLE indexed CLUSTER ON indexed_n, REPLICA IDENTITY USING INDEX indexed_n;
COMMENT ON INDEX indexed_n IS 'index';
-- proof
SET enable_seqscan = off; SELECT id FROM indexed WHERE doc @> '{"k": 1}';
INSERT INTO indexed VALUES (10, -1); -- 23505
INSERT INTO indexed (id, n, during) VALUES (10, 10, '[2,4)'); -- 23P01
-- change
UPDATE indexed SET n = -n WHERE id < 3;

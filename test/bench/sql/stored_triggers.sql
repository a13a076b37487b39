-- UPDATE of one row with an updated_at trigger
UPDATE documents SET version = version + 1 WHERE id = :row;
/* untimed */ SELECT version, updated_at IS NOT NULL FROM documents WHERE id = :row;
-- INSERT of one row with an audit trigger
INSERT INTO entries VALUES (-:n, :row, 'one');
/* untimed */ SELECT count(*), sum(amount) FROM audit;
-- UPDATE of 100,000 rows with an updated_at trigger (3 times)
UPDATE documents SET version = version + 1;
/* untimed */ SELECT sum(version), count(updated_at), count(DISTINCT updated_at) FROM documents;
-- INSERT of 100,000 rows with an audit trigger (3 times)
INSERT INTO entries SELECT :n * :rows + g, g % 100, 'many' FROM generate_series(1, :rows) g;
/* untimed */ SELECT count(*), sum(entry), sum(amount) FROM audit;

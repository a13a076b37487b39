CREATE TABLE measured AS SELECT i % 5 AS a, i % 10 AS b FROM generate_series(1, 200) i;
CREATE STATISTICS measured_both (ndistinct) ON a, b, (a + b) FROM measured;
ALTER STATISTICS measured_both SET STATISTICS 7;
COMMENT ON STATISTICS measured_both IS 'statistics';
ALTER TABLE measured ADD c int;
CREATE STATISTICS measured_gone ON a, c FROM measured;
COMMENT ON STATISTICS measured_gone IS 'gone';
ALTER TABLE measured DROP c;
ANALYZE measured;

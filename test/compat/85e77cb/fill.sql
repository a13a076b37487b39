-- What was stored with release 85e77cb: all of the one before, and pieces, long rows, statistics and moved tables.
\ir ../d8363f1/fill.sql
CREATE TABLE pieces (id int PRIMARY KEY, k int, v text) WITH (gc_ttl = 3600);
INSERT INTO pieces SELECT i, i % 10, repeat('p', 600) FROM generate_series(1, 4000) i;
CREATE INDEX ON pieces (k);
BEGIN;
UPDATE pieces SET v = repeat('q', 600) WHERE id > 1000;
SAVEPOINT s;
UPDATE pieces SET v = repeat('undone', 100);
ROLLBACK TO s;
COMMIT;
CREATE TABLE long_rows (id int PRIMARY KEY, v text);
INSERT INTO long_rows VALUES (1, repeat('long ', 600000));
CREATE TABLE moved (id int PRIMARY KEY);
INSERT INTO moved SELECT generate_series(1, 300);
ALTER TABLE moved SET (sharding = 'hash', shards = 2);
ANALYZE pieces;
-- The servers are killed while this one is open.
BEGIN;
UPDATE pieces SET v = repeat('open', 150);

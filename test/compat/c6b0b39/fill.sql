-- What was stored with release c6b0b39: all of the one before, and runs of rows, inheritance and large objects.
\ir ../85e77cb/fill.sql
ROLLBACK;
CREATE TABLE cities (name text PRIMARY KEY, people int CHECK (people > 0));
CREATE TABLE capitals (state text) INHERITS (cities);
INSERT INTO cities VALUES ('Lyon', 520000);
INSERT INTO capitals VALUES ('Paris', 2100000, 'France');
SELECT lo_from_bytea(70001, convert_to(repeat('object ', 3000), 'UTF8'));
SELECT lo_put(70001, 30000, 'end');
-- Runs that are still in the log at the end.
CREATE TABLE runs (id int PRIMARY KEY, k int);
CREATE INDEX ON runs (k);
INSERT INTO runs SELECT i, i % 100 FROM generate_series(1, 10000) i;
-- The servers are killed while this one is open.
BEGIN;
INSERT INTO runs SELECT i, 0 FROM generate_series(10001, 30000) i;

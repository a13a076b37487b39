-- What was stored with release d8363f1: all of the first release, and types, objects and rights that came with this one.
\ir ../23d42a3/fill.sql
ALTER ROLE reader SUPERUSER;
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TYPE pair AS (m mood, n positive);
CREATE TABLE more (id int PRIMARY KEY, j jsonb, a inet, b varbit, m money, t timetz, v tsvector, p point, r int4range, e mood, c pair,
  g int[][], n text COLLATE "de-x-icu", EXCLUDE USING gist (r WITH &&));
INSERT INTO more SELECT i, jsonb_build_object('k', i % 3), '10.0.0.0'::inet + i, i::bit(6), i, '10:00+02', to_tsvector('simple', 'a w' || i),
  point(i, 1), int4range(i, i + 1), 'glad', ROW('sad', i)::pair, ARRAY[[i], [2]], chr(190 + i) FROM generate_series(1, 40) i;
CREATE INDEX ON more USING gin (j);
CREATE INDEX ON more (n) WHERE id > 5;
CREATE INDEX ON more ((id * 2));
CREATE TABLE parted (k int PRIMARY KEY) PARTITION BY RANGE (k);
CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10);
CREATE TABLE rest PARTITION OF parted DEFAULT;
INSERT INTO parted SELECT generate_series(1, 30);
CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM parted;
CREATE ROLE guest;
GRANT SELECT (id) ON more TO guest;
ALTER TABLE more ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON more USING (id < 4);
BACKUP DATABASE sherd TO :'backup';
-- A commit in several log entries, still in the log at the end.
CREATE TABLE large (id int PRIMARY KEY, v text);
INSERT INTO large SELECT i, repeat('x', 200000) FROM generate_series(1, 50) i;

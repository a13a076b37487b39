-- no migration
CREATE TABLE farm (id int PRIMARY KEY, n int);
INSERT INTO farm SELECT i, i FROM generate_series(1, 9) i;
ALTER TABLE farm SET (sharding = 'hash', shards = 2);
CREATE TABLE barn (farm int, n int, PRIMARY KEY (farm, n)) WITH (colocate_with = 'farm');
CREATE INDEX ON barn (n, farm) WITH (sharding = 'hash', shards = 2, hash_columns = 1);
CREATE TABLE crop (id int PRIMARY KEY) WITH (sharding = 'reference');
CREATE TABLE field (id int) WITH (sharding = 'hash', shards = 2);
CREATE TABLE furrow (id int) WITH (colocate_with = 'field');
CREATE TABLE placed (id int) WITH (gc_ttl = 600);
INSERT INTO barn TABLE farm;
INSERT INTO crop VALUES (1);
CREATE TABLE silo (farm int, n int, grain text, PRIMARY KEY (farm, n), UNIQUE (farm, grain));
CREATE TABLE shed (farm int PRIMARY KEY, n int) WITH (colocate_with = 'farm');
INSERT INTO silo SELECT id, n, 'rye' FROM farm;
INSERT INTO shed TABLE farm;
ALTER TABLE silo SET (colocate_with = 'farm');
ALTER TABLE shed SET (sharding = 'reference');
CREATE INDEX ON farm (id, n);
ALTER TABLE farm ALTER id TYPE bigint;
-- proof
SELECT * FROM farm f JOIN silo s ON s.farm = f.id JOIN shed h ON h.farm = f.id WHERE s.farm = 3 AND grain = 'rye';
SELECT * FROM farm f JOIN barn b ON b.farm = f.id JOIN crop c ON c.id = b.n;
-- change
DELETE FROM barn WHERE n > 5;
UPDATE silo SET grain = 'oats' WHERE farm > 4;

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
-- proof
SELECT * FROM farm f JOIN barn b ON b.farm = f.id JOIN crop c ON c.id = b.n;
-- change
DELETE FROM barn WHERE n > 5;

-- Statements that release 0.4.1 accepted, and that left damaged data behind.
\set ON_ERROR_STOP on
SET timezone = 'UTC';
CREATE EXTENSION btree_gist;

-- ALTER COLUMN TYPE neither rebuilt the expressions over a column nor tested its checks.
-- abbrev() gives '10.1/16' for a cidr and '10.1.0.0/16' for an inet.
CREATE TABLE visit (id int PRIMARY KEY, at timestamp);
CREATE INDEX visit_day ON visit ((at::date));
INSERT INTO visit VALUES (1, '2020-01-01 23:00');
ALTER TABLE visit ALTER at TYPE timestamptz;

CREATE TABLE net (id int PRIMARY KEY, block cidr);
CREATE INDEX net_abbrev ON net (abbrev(block)) INCLUDE (id);
CREATE INDEX net_short ON net (id) WHERE length(abbrev(block)) < 8;
CREATE INDEX net_terms ON net USING gin (string_to_array(abbrev(block), '.'));
CREATE INDEX net_sound ON net (block);
INSERT INTO net VALUES (1, '10.1/16'), (2, '10.2/16'), (3, '10.3/16');
ALTER TABLE net ALTER block TYPE inet;
UPDATE net SET block = '11.0.0.1' WHERE id = 2;
DELETE FROM net WHERE id = 3;

CREATE TABLE short_net (block cidr CONSTRAINT short CHECK (length(abbrev(block)) < 8));
INSERT INTO short_net VALUES ('10.1/16');
ALTER TABLE short_net ALTER block TYPE inet;

CREATE TABLE early (id text PRIMARY KEY, word text COLLATE "C" CONSTRAINT before_a CHECK (word < 'a'));
INSERT INTO early VALUES ('it''s', 'B');
ALTER TABLE early ALTER word TYPE text COLLATE "en-x-icu";

CREATE TABLE twice (id int PRIMARY KEY, block cidr);
CREATE UNIQUE INDEX twice_key ON twice (abbrev(block));
INSERT INTO twice VALUES (1, '10.1/16');
ALTER TABLE twice ALTER block TYPE inet;
INSERT INTO twice VALUES (2, '10.1.0.0/16');

CREATE TABLE stay (id int PRIMARY KEY, block cidr, during int4range,
    CONSTRAINT stay_apart EXCLUDE USING gist (abbrev(block) WITH =, during WITH &&));
INSERT INTO stay VALUES (1, '10.1/16', '[1,10)');
ALTER TABLE stay ALTER block TYPE inet;
INSERT INTO stay VALUES (2, '10.1.0.0/16', '[2,3)'), (3, '10.1.0.0/16', '[4,5)'), (4, '10.1.0.0/16', '[10,12)');

CREATE TABLE failing (id int PRIMARY KEY, block cidr);
CREATE INDEX failing_ratio ON failing ((1 / (length(abbrev(block)) - 11)));
INSERT INTO failing VALUES (1, '10.1/16');
ALTER TABLE failing ALTER block TYPE inet;

CREATE TABLE many (id int PRIMARY KEY, block cidr CONSTRAINT many_short CHECK (length(abbrev(block)) < 8));
INSERT INTO many SELECT g, '10.1/16' FROM generate_series(1, 1005) g;
ALTER TABLE many ALTER block TYPE inet;

-- A row that two parts of one statement wrote kept the index entries of both.
CREATE TABLE hashed (id int PRIMARY KEY, v text UNIQUE) WITH (sharding = 'hash', shards = 2);
CREATE TABLE near (id int, n int, v text, PRIMARY KEY (id, n)) WITH (colocate_with = 'hashed');
CREATE INDEX near_v ON near (v);
CREATE TABLE parted (id int PRIMARY KEY, v text) PARTITION BY RANGE (id);
CREATE TABLE parted_low PARTITION OF parted FOR VALUES FROM (0) TO (10);
CREATE TABLE parted_rest PARTITION OF parted DEFAULT;
CREATE INDEX parted_v ON parted (v);
INSERT INTO hashed VALUES (1, 'a'), (2, 'b');
INSERT INTO near VALUES (1, 1, 'a'), (2, 1, 'b');
INSERT INTO parted VALUES (1, 'a'), (20, 'b');
WITH u AS (UPDATE hashed SET v = 'x' WHERE id = 1) INSERT INTO hashed VALUES (1, 'y') ON CONFLICT (id) DO UPDATE SET v = 'y';
WITH u AS (UPDATE near SET v = 'x' WHERE id = 1) INSERT INTO near VALUES (1, 1, 'y') ON CONFLICT (id, n) DO UPDATE SET v = 'y';
WITH u AS (UPDATE parted SET v = 'x' WHERE id = 1) INSERT INTO parted VALUES (1, 'y') ON CONFLICT (id) DO UPDATE SET v = 'y';

-- A generated column that was computed again did not count as changed for the foreign keys to it.
CREATE TABLE price (net int PRIMARY KEY, gross int GENERATED ALWAYS AS (net * 2) STORED UNIQUE);
CREATE TABLE offer (id int PRIMARY KEY, gross int REFERENCES price (gross));
INSERT INTO price VALUES (1), (5);
INSERT INTO offer VALUES (1, 2), (2, 10), (3, NULL);
UPDATE price SET net = 2 WHERE net = 1;

-- A new attribute of a composite type is null in stored values, which changes what IS NOT NULL says of them.
CREATE TYPE pair AS (a int);
CREATE DOMAIN whole_pair AS pair CHECK (VALUE IS NOT NULL);
CREATE TABLE derived (id int PRIMARY KEY, p pair, is_whole bool GENERATED ALWAYS AS (p IS NOT NULL) STORED, q whole_pair);
CREATE TABLE sorted (p pair) PARTITION BY LIST ((p IS NOT NULL));
CREATE TABLE sorted_whole PARTITION OF sorted FOR VALUES IN (true);
CREATE TABLE sorted_rest PARTITION OF sorted DEFAULT;
INSERT INTO derived (id, p, q) VALUES (1, ROW(1), ROW(1)::pair);
INSERT INTO sorted VALUES (ROW(1));
ALTER TYPE pair ADD ATTRIBUTE b int;

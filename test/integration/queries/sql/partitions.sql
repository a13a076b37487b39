-- Ranges, several levels, other column orders
CREATE TABLE sale (day date NOT NULL, shop text, amount numeric(8,2) DEFAULT 1 CHECK (amount >= 0)) PARTITION BY RANGE (day)
INSERT INTO sale VALUES ('2024-01-05', 'a', 1)
SELECT count(*), max(day) FROM sale
CREATE TABLE sale_jan PARTITION OF sale (amount DEFAULT 7, shop NOT NULL) FOR VALUES FROM ('2024-01-01') TO (date '2024-01-01' + 31)
CREATE TABLE sale_feb PARTITION OF sale FOR VALUES FROM ('2024-02-01') TO ('2024-03-01') PARTITION BY LIST (lower(shop))
CREATE TABLE sale_feb_ab PARTITION OF sale_feb FOR VALUES IN ('b', 'a', NULL, 'a', 'o''k')
CREATE TABLE sale_feb_rest PARTITION OF sale_feb DEFAULT
CREATE TABLE sale_old (gone int, amount numeric(8,2), shop text PRIMARY KEY, day date NOT NULL)
ALTER TABLE sale ATTACH PARTITION sale_old FOR VALUES FROM (MINVALUE) TO ('2024-01-01')
ALTER TABLE sale_old DROP gone
ALTER TABLE sale ATTACH PARTITION sale_old FOR VALUES FROM (MINVALUE) TO ('2024-01-01')
ALTER TABLE sale_old ADD CONSTRAINT sale_amount_check CHECK (amount >= 0)
INSERT INTO sale_old VALUES (3, 'x', '2023-05-05'), (4, 'y', '2024-05-05')
ALTER TABLE sale ATTACH PARTITION sale_old FOR VALUES FROM (MINVALUE) TO ('2024-01-01')
DELETE FROM sale_old WHERE shop = 'y'
ALTER TABLE sale ATTACH PARTITION sale_old FOR VALUES FROM (MINVALUE) TO ('2024-01-02')
ALTER TABLE sale ATTACH PARTITION sale_old FOR VALUES FROM (MINVALUE) TO ('2024-01-01')
ALTER TABLE sale_feb ATTACH PARTITION sale FOR VALUES IN ('z')
CREATE TABLE bad PARTITION OF sale FOR VALUES FROM ('2025-01-01') TO ('2025-01-01')
CREATE TABLE bad PARTITION OF sale FOR VALUES IN ('2025-01-01')
CREATE TABLE bad PARTITION OF sale FOR VALUES FROM (NULL) TO (MAXVALUE)
CREATE TABLE bad PARTITION OF sale FOR VALUES FROM (1) TO (2)
CREATE TABLE bad PARTITION OF sale_feb DEFAULT
CREATE TABLE bad PARTITION OF sale_jan DEFAULT
CREATE TABLE bad (at timestamptz) PARTITION BY RANGE ((at::date))
CREATE TABLE bad (id int PRIMARY KEY, k int) PARTITION BY LIST (k)
INSERT INTO sale VALUES ('2024-02-03', 'A', 2), ('2024-01-31', 'a', DEFAULT), ('2024-02-01', NULL, 5), ('2020-01-01', 'y', 6), ('2024-02-29', 'q', 8) RETURNING tableoid::regclass, *
INSERT INTO sale_jan VALUES ('2024-01-02', 'k') RETURNING *
INSERT INTO sale_jan VALUES ('2024-02-02', 'k')
INSERT INTO sale_feb VALUES ('2024-01-02', 'k')
INSERT INTO sale_feb_rest VALUES ('2024-02-02', 'B')
INSERT INTO sale_feb_rest VALUES ('2024-02-02', NULL)
INSERT INTO sale VALUES ('2024-01-02', NULL)
INSERT INTO sale VALUES ('2020-01-02', 'n', -1)
INSERT INTO sale VALUES ('2020-01-02', 'y')
INSERT INTO sale VALUES ('2020-01-02', 'y'), ('2024-01-09', 'y') ON CONFLICT DO NOTHING RETURNING *
SELECT tableoid::regclass, * FROM sale
SELECT s::text FROM sale s WHERE tableoid = 'sale_old'::regclass
SELECT tableoid::regclass, count(*) FROM sale GROUP BY 1
SELECT shop, sum(amount) FROM sale GROUP BY 1
SELECT * FROM sale ORDER BY amount DESC, day LIMIT 3 OFFSET 1
SELECT * FROM sale ORDER BY amount DESC, day LIMIT 3 FOR UPDATE SKIP LOCKED
SELECT * FROM ONLY sale
DELETE FROM ONLY sale
SELECT * FROM sale WHERE lower(shop) = 'a' AND day >= '2024-01-31'
UPDATE sale SET amount = amount + 1 WHERE shop <> 'q' RETURNING tableoid::regclass, *
UPDATE sale SET day = day + 1, shop = shop || 'x' WHERE day IN ('2024-01-31', '2024-02-03') RETURNING tableoid::regclass, *
UPDATE sale SET day = '2024-01-20' FROM (VALUES ('y'), ('y'), ('x')) v(s) WHERE shop = s RETURNING sale.tableoid::regclass, *
UPDATE sale SET day = '2030-01-01' WHERE shop = 'k'
UPDATE sale_jan SET day = '2024-02-10' WHERE shop = 'k'
UPDATE sale_feb SET day = '2024-01-10' WHERE shop = 'q'
WITH gone AS (DELETE FROM sale WHERE shop = 'q' RETURNING *) INSERT INTO sale SELECT day - 365, shop, amount FROM gone RETURNING tableoid::regclass
MERGE INTO sale USING (VALUES ('q'), ('k'), ('new')) v(s) ON shop = s WHEN MATCHED AND s = 'k' THEN DELETE WHEN MATCHED THEN UPDATE SET day = '2024-02-11' WHEN NOT MATCHED THEN INSERT VALUES ('1999-01-01', s)
SELECT tableoid::regclass, * FROM sale
CREATE TABLE sale_feb_q PARTITION OF sale_feb FOR VALUES IN ('q')
COPY sale TO STDOUT
-- ALTER reaches the partitions
ALTER TABLE sale ADD note text DEFAULT 'n' CHECK (note <> ''), ADD id serial, ADD twice numeric GENERATED ALWAYS AS (amount * 2) STORED
ALTER TABLE sale_jan ADD other int
ALTER TABLE ONLY sale ADD other int
ALTER TABLE sale_jan DROP note
ALTER TABLE sale DROP shop
ALTER TABLE sale ALTER day TYPE timestamp
ALTER TABLE sale ALTER id TYPE bigint USING id * 10
ALTER TABLE sale ALTER shop SET NOT NULL
ALTER TABLE sale_jan ALTER day DROP NOT NULL
ALTER TABLE sale RENAME shop TO "Store"
ALTER TABLE sale_jan RENAME day TO d
ALTER TABLE sale RENAME CONSTRAINT sale_amount_check TO positive
ALTER TABLE sale_old DROP CONSTRAINT positive
ALTER TABLE sale ADD CONSTRAINT small CHECK (amount < 8) NOT VALID
ALTER TABLE sale VALIDATE CONSTRAINT small
ALTER TABLE sale DROP CONSTRAINT small, DROP note
INSERT INTO sale VALUES ('2024-02-12', 'B', 20) RETURNING tableoid::regclass, *
SELECT count(DISTINCT id), sum(id), sum(twice) FROM sale
CREATE INDEX own ON sale_old (amount DESC)
CREATE INDEX ON sale (amount DESC)
CREATE INDEX by_name ON sale (upper("Store")) WHERE amount > 1
CREATE UNIQUE INDEX ON sale (day)
DROP INDEX own
SELECT day FROM sale WHERE upper("Store") = 'B' AND amount > 1
SELECT relname, relkind, relispartition, relnatts, relchecks, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid) FROM pg_class WHERE relname LIKE 'sale%'
SELECT relname, pg_get_partition_constraintdef(oid) FROM pg_class WHERE relname LIKE 'sale%' AND relkind IN ('r', 'p')
SELECT inhrelid::regclass, inhparent::regclass FROM pg_inherits
SELECT partrelid::regclass, partstrat, partdefid::regclass, partattrs FROM pg_partitioned_table
SELECT * FROM pg_partition_tree('sale')
SELECT * FROM pg_partition_tree('sale_amount_idx')
SELECT relid, pg_partition_root(relid) FROM pg_partition_ancestors('sale_feb_ab')
DROP INDEX by_name
ALTER TABLE sale DETACH PARTITION sale_feb
ALTER TABLE sale DETACH PARTITION sale_feb
INSERT INTO sale_feb VALUES ('1980-01-01', 'a')
SELECT conrelid::regclass, conname, conislocal, coninhcount FROM pg_constraint WHERE connamespace = 'public'::regnamespace
DROP TABLE sale_jan
SELECT count(*) FROM sale
TRUNCATE ONLY sale_feb
TRUNCATE sale_feb
SELECT count(*) FROM sale_feb_ab
DROP TABLE sale_feb, sale
SELECT relname FROM pg_class WHERE relname LIKE 'sale%'
-- Pruning keeps every row: each pair of values against each kind of condition
CREATE TABLE grid (x int, y int) PARTITION BY RANGE (x, y)
CREATE TABLE grid_1 PARTITION OF grid FOR VALUES FROM (MINVALUE, MINVALUE) TO (1, 2)
CREATE TABLE grid_2 PARTITION OF grid FOR VALUES FROM (1, 2) TO (1, MAXVALUE)
CREATE TABLE grid_3 PARTITION OF grid FOR VALUES FROM (2, 1) TO (4, MINVALUE) PARTITION BY HASH (y, x)
CREATE TABLE grid_3a PARTITION OF grid_3 FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE grid_3b PARTITION OF grid_3 FOR VALUES WITH (MODULUS 4, REMAINDER 1)
CREATE TABLE grid_3c PARTITION OF grid_3 FOR VALUES WITH (MODULUS 4, REMAINDER 2)
CREATE TABLE grid_3c PARTITION OF grid_3 FOR VALUES WITH (MODULUS 6, REMAINDER 3)
CREATE TABLE grid_3c PARTITION OF grid_3 FOR VALUES WITH (MODULUS 4, REMAINDER 3)
CREATE TABLE grid_4 PARTITION OF grid DEFAULT PARTITION BY LIST (y)
CREATE TABLE grid_4a PARTITION OF grid_4 FOR VALUES IN (1, 3)
CREATE TABLE grid_4b PARTITION OF grid_4 FOR VALUES IN (NULL)
CREATE TABLE grid_4c PARTITION OF grid_4 DEFAULT
CREATE VIEW pairs AS SELECT a, b FROM unnest('{0,1,2,3,4,NULL}'::int[]) a, unnest('{0,1,2,3,NULL}'::int[]) b
INSERT INTO grid SELECT * FROM pairs RETURNING tableoid::regclass, *
SELECT relname, pg_get_partition_constraintdef(oid) FROM pg_class WHERE relname ~ '^grid_[12]'
UPDATE grid_3b SET x = x
UPDATE grid_4c SET x = x
SELECT *, (SELECT count(*) FROM grid WHERE x = a AND y = b), (SELECT count(*) FROM grid WHERE x = a AND y > b), (SELECT count(*) FROM grid WHERE a < x OR y IN (a, b)) FROM pairs
SELECT *, (SELECT count(*) FROM grid WHERE x >= a AND x < b::bigint), (SELECT count(*) FROM grid WHERE x IS NULL AND y <> b), (SELECT count(*) FROM grid WHERE x = ANY (ARRAY[a, b]) AND y IS NULL) FROM pairs
CREATE INDEX ON grid (x, y)
SELECT * FROM (VALUES (1, 2), (3, 3), (9, 9), (4, 1)) v(a, b) LEFT JOIN grid ON x = a AND y = b
-- Hashes are PostgreSQL's
CREATE TABLE mixed (i bigint, t text, n numeric, f float4, u uuid, at timestamptz, v interval, c char(4), a int2[], b bool, ip inet) PARTITION BY HASH (i, t, n, f, u, at, v, c, a, b, ip)
CREATE TABLE mixed_0 PARTITION OF mixed FOR VALUES WITH (MODULUS 3, REMAINDER 0)
CREATE TABLE mixed_1 PARTITION OF mixed FOR VALUES WITH (MODULUS 3, REMAINDER 1)
CREATE TABLE mixed_2 PARTITION OF mixed FOR VALUES WITH (MODULUS 3, REMAINDER 2)
INSERT INTO mixed SELECT g * 3000000007, repeat('é', g + 9) || g, g * 10.0 ^ g, g / 4.0, md5(g::text)::uuid, to_timestamp(g * 1e8), g * interval '1 month -3 hours', g, ARRAY[g, NULL], nullif(g, 3) > 0, '10.1.1.20/24'::inet + g FROM generate_series(-9, 9) g RETURNING i, tableoid::regclass
INSERT INTO mixed (n, f) VALUES ('NaN', 'NaN'), ('-Infinity', '-0'), (NULL, NULL) RETURNING n, tableoid::regclass
INSERT INTO mixed_1 SELECT * FROM mixed_1
INSERT INTO mixed_2 SELECT * FROM mixed_1
-- Keys, as pg_dump writes them; ON CONFLICT
CREATE TABLE account (id int NOT NULL, name text) PARTITION BY RANGE (id)
CREATE TABLE account_low PARTITION OF account FOR VALUES FROM (0) TO (10)
CREATE TABLE account_high (name text, id int NOT NULL)
ALTER TABLE ONLY account ATTACH PARTITION account_high FOR VALUES FROM (10) TO (20)
INSERT INTO account VALUES (1, 'a'), (11, 'b'), (2, 'c')
ALTER TABLE ONLY account ADD CONSTRAINT account_pkey PRIMARY KEY (id)
ALTER TABLE ONLY account_low ADD PRIMARY KEY (id)
ALTER INDEX account_pkey ATTACH PARTITION account_low_pkey
UPDATE account SET name = upper(name)
SELECT indexrelid::regclass, indisvalid FROM pg_index WHERE indrelid = 'account'::regclass
INSERT INTO account VALUES (1) ON CONFLICT (id) DO NOTHING
ALTER TABLE ONLY account_high ADD PRIMARY KEY (id)
ALTER INDEX account_pkey ATTACH PARTITION account_high_pkey
SELECT pg_get_indexdef(indexrelid), indisvalid FROM pg_index WHERE indrelid = 'account'::regclass
INSERT INTO account VALUES (11, 'x'), (3, 'y'), (1, 'z') ON CONFLICT (id) DO UPDATE SET name = account.name || excluded.name RETURNING *
INSERT INTO account VALUES (11) ON CONFLICT (id) DO UPDATE SET id = 5
INSERT INTO account VALUES (12), (12) ON CONFLICT ON CONSTRAINT account_pkey DO UPDATE SET name = ''
UPDATE account SET id = 11 WHERE id = 1
SELECT * FROM account ORDER BY id DESC LIMIT 2
-- Foreign keys from and to partitioned tables
CREATE TABLE entry (n int, account int REFERENCES account ON UPDATE CASCADE DEFERRABLE) PARTITION BY LIST ((account % 2))
CREATE TABLE entry_even PARTITION OF entry FOR VALUES IN (0)
CREATE TABLE entry_odd (account int PRIMARY KEY, n int)
INSERT INTO entry_odd VALUES (7, 0)
ALTER TABLE entry ATTACH PARTITION entry_odd FOR VALUES IN (1)
UPDATE entry_odd SET account = 11
ALTER TABLE entry ATTACH PARTITION entry_odd FOR VALUES IN (1)
INSERT INTO entry VALUES (1, 1), (2, 2)
INSERT INTO entry VALUES (3, 4)
INSERT INTO entry VALUES (3, 99)
UPDATE account SET id = 14 WHERE id = 1
SELECT tableoid::regclass, * FROM entry
DELETE FROM account WHERE id = 3
BEGIN; SET CONSTRAINTS entry_account_fkey DEFERRED; INSERT INTO entry VALUES (4, 6); DELETE FROM account WHERE id = 11; INSERT INTO account VALUES (6), (11); COMMIT
BEGIN; SET CONSTRAINTS ALL DEFERRED; INSERT INTO entry VALUES (5, 8); COMMIT
TRUNCATE account_high
DROP TABLE account_high
ALTER TABLE entry_odd DROP CONSTRAINT entry_account_fkey
ALTER TABLE account DROP CONSTRAINT account_pkey CASCADE
SELECT conname FROM pg_constraint WHERE connamespace = 'public'::regnamespace
ALTER TABLE account ADD PRIMARY KEY (id)
ALTER TABLE entry ADD FOREIGN KEY (account) REFERENCES account ON DELETE CASCADE
DELETE FROM account_high
SELECT * FROM entry
ALTER TABLE account DETACH PARTITION account_high
-- Keys of other types; a table that refers to itself; views, policies, rights
CREATE TYPE level AS ENUM ('low', 'mid', 'high')
CREATE TABLE node (id int, l level, code varchar(3), up int, doc jsonb, UNIQUE (id, l, code), FOREIGN KEY (up, l, code) REFERENCES node (id, l, code) ON DELETE SET NULL (up)) PARTITION BY RANGE (l)
CREATE TABLE node_low PARTITION OF node FOR VALUES FROM ('low') TO ('high') PARTITION BY LIST (code)
CREATE TABLE node_a PARTITION OF node_low FOR VALUES IN ('a', 'b\') PARTITION BY HASH (id)
CREATE TABLE node_a0 PARTITION OF node_a FOR VALUES WITH (MODULUS 2, REMAINDER 0)
CREATE TABLE node_a1 PARTITION OF node_a FOR VALUES WITH (MODULUS 2, REMAINDER 1)
CREATE TABLE node_b PARTITION OF node_low FOR VALUES IN ('long')
CREATE SCHEMA aside CREATE TABLE node_rest PARTITION OF public.node DEFAULT
CREATE INDEX ON node USING gin (doc)
INSERT INTO node SELECT g, 'mid', 'b\', nullif(g + 1, 1101), jsonb_build_object('n', g) FROM generate_series(1, 1100) g
ALTER TYPE level RENAME VALUE 'high' TO 'top'
INSERT INTO node_a VALUES (0, 'top', 'a')
INSERT INTO aside.node_rest VALUES (0, 'top', 'a')
DELETE FROM node WHERE id = 7 AND l = 'mid' AND code = 'b\'
SELECT id, up FROM node WHERE doc @> '{"n": 6}'
SELECT id FROM node JOIN (VALUES (3)) v (id) USING (id) WHERE node.tableoid <> 0 FOR SHARE OF node
SELECT count(*) BETWEEN 400 AND 700 FROM node TABLESAMPLE BERNOULLI (50)
INSERT INTO node VALUES (0, 'top', 'a'), (1, 'top', 'a') ON CONFLICT (id, l, code) DO UPDATE SET doc = '1' RETURNING id, doc, tableoid::regclass
CREATE VIEW tops AS SELECT id, l, code FROM node WHERE l = 'top' WITH CHECK OPTION
UPDATE tops SET l = 'low'
UPDATE tops SET id = -1
CREATE VIEW homes AS SELECT tableoid::regclass AS home, id FROM ONLY node
SELECT count(*) FROM homes
BEGIN; CREATE ROLE node_user; GRANT SELECT, INSERT, UPDATE ON node TO node_user; ALTER TABLE node ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON node USING (id < 3); SET LOCAL ROLE node_user
UPDATE node SET l = 'low' WHERE up IS NULL RETURNING id, tableoid::regclass
SAVEPOINT s; INSERT INTO node VALUES (9, 'top')
ROLLBACK TO s; SELECT * FROM node_a
ROLLBACK
BEGIN; INSERT INTO node VALUES (5, 'top'); SAVEPOINT s; ALTER TABLE node DETACH PARTITION aside.node_rest; ROLLBACK TO s; ALTER TABLE node ALTER up TYPE bigint; COMMIT
DROP SCHEMA aside CASCADE
SELECT count(*) FROM node
DROP TYPE level CASCADE
SELECT relname FROM pg_class WHERE relname LIKE 'node%'
CREATE TABLE word (w text COLLATE "en-x-icu", at timestamptz) PARTITION BY RANGE (w COLLATE "C")
CREATE TABLE word_upper PARTITION OF word FOR VALUES FROM ('A') TO ('a') PARTITION BY RANGE (at)
SET TimeZone = 'Asia/Tokyo'; CREATE TABLE word_day PARTITION OF word_upper FOR VALUES FROM ('2024-01-01') TO (timestamptz '2024-01-02'); RESET TimeZone
INSERT INTO word_day VALUES ('Z', '2023-12-31 15:00Z')
INSERT INTO word_day VALUES ('Z', '2024-01-01 15:00Z')
SELECT w FROM word WHERE w > 'b' AND w > ANY ('{c}') AND at < date '2024-01-01'

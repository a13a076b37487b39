-- Definitions are merged
CREATE TABLE item (id serial PRIMARY KEY, name text NOT NULL DEFAULT 'none', price int CONSTRAINT positive CHECK (price > 0), twice int GENERATED ALWAYS AS (price * 2) STORED, CONSTRAINT cheap CHECK (price < 100) NO INHERIT)
CREATE TABLE tagged (name text, tag varchar(5) DEFAULT 'new')
CREATE TABLE book (isbn text PRIMARY KEY, pages int, copy serial, price int DEFAULT 7, CONSTRAINT positive CHECK (price > 0)) INHERITS (item)
CREATE TABLE toy (age int, maker text UNIQUE) INHERITS (item, tagged)
CREATE TABLE popup (folds int CHECK (folds > 1), tag varchar(5) DEFAULT NULL) INHERITS (book, toy)
CREATE VIEW cols AS SELECT attrelid::regclass::text, attnum, attname, format_type(atttypid, atttypmod), attnotnull, attislocal, attinhcount, attgenerated, attidentity, attstorage, attstattarget, pg_get_expr(adbin, adrelid) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attnum > 0 AND NOT attisdropped AND relkind = 'r' AND relnamespace = 'public'::regnamespace
CREATE VIEW checks AS SELECT conrelid::regclass::text, conname, conislocal, coninhcount, connoinherit, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 'public'::regnamespace
CREATE VIEW links AS SELECT inhrelid::regclass::text AS heir, inhparent::regclass::text AS parent, inhseqno FROM pg_inherits
TABLE cols
TABLE checks
TABLE links
SELECT relname, relhassubclass, relispartition, relchecks FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace
SELECT objid::regclass::text, deptype FROM pg_depend WHERE refobjid = 'item'::regclass AND classid = 'pg_class'::regclass AND refobjsubid = 0 AND deptype = 'n'
SELECT pg_get_serial_sequence('book', 'copy'), pg_get_serial_sequence('book', 'id'), pg_get_serial_sequence('popup', 'copy')
CREATE TABLE bad () INHERITS (item, item)
CREATE TABLE bad () INHERITS (nothing)
CREATE TABLE bad () INHERITS (cols)
CREATE TABLE bad (price bigint) INHERITS (item)
CREATE TABLE bad (tag varchar(6)) INHERITS (tagged)
CREATE TABLE bad (name text COLLATE "C") INHERITS (item)
CREATE TABLE bad (name text, name text) INHERITS (item)
CREATE TABLE bad (twice int DEFAULT 1) INHERITS (item)
CREATE TABLE bad (twice int GENERATED ALWAYS AS IDENTITY) INHERITS (item)
CREATE TABLE bad (twice int GENERATED ALWAYS AS (price * 2) STORED) INHERITS (item)
CREATE TABLE bad (CONSTRAINT positive CHECK (price > 1)) INHERITS (item)
CREATE TABLE bad (CONSTRAINT positive CHECK (price > 0) NO INHERIT) INHERITS (item)
CREATE TABLE bad (CONSTRAINT positive UNIQUE (price)) INHERITS (item)
CREATE TABLE bad () INHERITS (item) PARTITION BY LIST (id)
CREATE TABLE rival (price int CONSTRAINT positive CHECK (price > 5), name text)
CREATE TABLE bad () INHERITS (item, rival)
ALTER TABLE rival DROP CONSTRAINT positive, ALTER name SET DEFAULT 'other'
CREATE TABLE bad () INHERITS (item, rival)
ALTER TABLE rival ALTER name SET DEFAULT 'none'::text, ADD twice int
CREATE TABLE bad () INHERITS (item, rival)
ALTER TABLE rival DROP twice; ALTER TABLE rival ADD more int, ADD twice int GENERATED ALWAYS AS (more) STORED
CREATE TABLE bad () INHERITS (item, rival)
ALTER TABLE rival DROP twice, ALTER name SET STORAGE MAIN
CREATE TABLE bad () INHERITS (item, rival)
ALTER TABLE rival ALTER name TYPE varchar
CREATE TABLE bad () INHERITS (item, rival)
DROP TABLE rival
CREATE TABLE split (k int) PARTITION BY LIST (k); CREATE TABLE split_1 PARTITION OF split FOR VALUES IN (1); CREATE TABLE k (k int); CREATE TABLE k2 () INHERITS (k)
CREATE TABLE bad () INHERITS (split)
CREATE TABLE bad () INHERITS (split_1)
ALTER TABLE k INHERIT split
ALTER TABLE k INHERIT split_1
ALTER TABLE split INHERIT k
ALTER TABLE split_1 INHERIT k
ALTER TABLE split_1 NO INHERIT split
ALTER TABLE split ATTACH PARTITION k FOR VALUES IN (2)
ALTER TABLE split ATTACH PARTITION k2 FOR VALUES IN (2)
DROP TABLE split, k, k2
-- Reading
INSERT INTO item (id, name, price) VALUES (1, 'cup', 3), (2, 'pen', 4)
INSERT INTO book (id, name, isbn, pages) VALUES (1, 'atlas', 'i1', 300), (3, 'novel', 'i2', NULL)
INSERT INTO toy (id, price, age, maker) VALUES (4, 500, 3, 'm1'), (4, 6, 5, 'm2')
INSERT INTO popup (id, name, isbn, pages, age, folds) VALUES (5, 'castle', 'i1', 12, 4, 9)
INSERT INTO tagged VALUES ('loose', 'x')
INSERT INTO toy (id, price) VALUES (9, 0)
INSERT INTO item (id, isbn) VALUES (9, 'x')
SELECT tableoid::regclass::text, * FROM item ORDER BY id, price
SELECT tableoid::regclass::text, * FROM tagged
SELECT * FROM ONLY item
SELECT * FROM book *
SELECT i FROM item i WHERE id = 1
SELECT isbn FROM item
SELECT p::item, p::toy::tagged, (p::book).isbn, NULL::popup::item FROM popup p
SELECT i::book FROM item i
SELECT count(*), min(id), max(id), sum(twice) FROM item
SELECT tableoid::regclass::text, count(*) FROM item GROUP BY 1
SELECT name FROM item WHERE tableoid = 'book'::regclass
SELECT name FROM item WHERE tableoid <> 'book'::regclass OR id = 3
SELECT id, price FROM item ORDER BY id DESC, price LIMIT 3
SELECT id, price FROM item ORDER BY price DESC LIMIT 4 FOR UPDATE
SELECT g, name FROM generate_series(0, 4) g LEFT JOIN item ON id = g
SELECT * FROM item NATURAL JOIN tagged
SELECT count(*) FROM item TABLESAMPLE bernoulli (100)
COPY item TO STDOUT
CREATE TABLE snapshot AS TABLE item; SELECT count(*) FROM snapshot; DROP TABLE snapshot
-- Writing keeps what only the heirs have
UPDATE item SET price = price + 1 WHERE id IN (1, 4, 5) RETURNING tableoid::regclass::text, *
UPDATE ONLY item SET name = upper(name)
UPDATE item SET id = id + 10, name = DEFAULT WHERE name = 'novel'
UPDATE item SET price = -1 WHERE id = 5
UPDATE item SET name = NULL WHERE id = 4
UPDATE item SET price = 200 WHERE name = 'atlas'
UPDATE item SET price = 200 WHERE id = 2
UPDATE item SET twice = 1
UPDATE tagged t SET tag = 'seen' FROM item i WHERE i.name = t.name
UPDATE toy SET maker = 'm1' WHERE age = 5
INSERT INTO item (id, price) VALUES (1, 9), (4, 9) ON CONFLICT (id) DO UPDATE SET price = 10 RETURNING *
SELECT * FROM ONLY item
SELECT * FROM ONLY book
SELECT * FROM ONLY toy
SELECT * FROM popup
SELECT age FROM toy WHERE maker = 'm2'
MERGE INTO item i USING (VALUES (5, 20), (13, 0), (50, 21)) v (id, price) ON i.id = v.id WHEN MATCHED AND v.price = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET price = v.price WHEN NOT MATCHED THEN INSERT (id, price) VALUES (v.id, v.price)
MERGE INTO ONLY item i USING (VALUES (5)) v (id) ON i.id = v.id WHEN NOT MATCHED THEN INSERT (id) VALUES (v.id)
MERGE INTO tagged t USING (VALUES ('castle'), ('fresh')) v (name) ON t.name = v.name WHEN MATCHED THEN UPDATE SET tag = 'old' WHEN NOT MATCHED THEN INSERT VALUES (v.name)
WITH gone AS (DELETE FROM item WHERE price = 7 RETURNING id, name) SELECT * FROM gone
SELECT tableoid::regclass::text, * FROM item
SELECT tableoid::regclass::text, * FROM tagged
SELECT * FROM popup
-- An heir need not keep the parent's key filled
ALTER TABLE toy ALTER id DROP NOT NULL; INSERT INTO toy (id, name, price) VALUES (NULL, 'ball', 2)
SELECT i FROM (VALUES ('ball'), ('bat')) v (n) LEFT JOIN item i ON i.name = n
MERGE INTO item USING (VALUES ('ball')) v (n) ON name = n WHEN MATCHED THEN UPDATE SET id = 60 WHEN NOT MATCHED THEN INSERT (id) VALUES (61)
SELECT id FROM item WHERE id >= 60
-- Cursors
BEGIN; DECLARE c CURSOR FOR SELECT name FROM item WHERE name = 'atlas' FOR UPDATE; FETCH c
UPDATE item SET price = 33 WHERE CURRENT OF c RETURNING name
UPDATE ONLY item SET price = 34 WHERE CURRENT OF c
UPDATE ONLY book SET pages = 35 WHERE CURRENT OF c
COMMIT
BEGIN; DECLARE c CURSOR FOR SELECT name FROM item WHERE name = 'ball'; FETCH c; DELETE FROM item WHERE CURRENT OF c RETURNING id; COMMIT
SELECT * FROM book
-- Views and prepared statements see later heirs
CREATE VIEW dear AS SELECT id, name, price FROM item WHERE price > 15 WITH CHECK OPTION; CREATE VIEW plain AS SELECT id, price FROM ONLY item
PREPARE total AS SELECT count(*) FROM item
EXECUTE total
CREATE TABLE late () INHERITS (popup); INSERT INTO late (id, isbn, price) VALUES (70, 'i7', 70)
EXECUTE total
UPDATE dear SET price = price + 1 RETURNING *
UPDATE dear SET price = 1 WHERE id = 70
UPDATE plain SET price = 50 WHERE id IN (5, 70)
INSERT INTO dear VALUES (71, 'vase', 71)
DELETE FROM dear WHERE id > 69
SELECT pg_get_viewdef('dear'), pg_get_viewdef('plain')
DROP TABLE late
EXECUTE total
DROP VIEW dear, plain
-- Foreign keys are about one table
CREATE TABLE sale (item int REFERENCES item ON DELETE CASCADE); CREATE TABLE refund () INHERITS (sale); INSERT INTO sale VALUES (2); INSERT INTO refund VALUES (2), (999)
INSERT INTO book (id, isbn) VALUES (80, 'i8'); INSERT INTO sale VALUES (80)
DELETE FROM item WHERE id = 2
SELECT * FROM sale
ALTER TABLE sale ADD FOREIGN KEY (item) REFERENCES item
CREATE TABLE part (whole int REFERENCES item) INHERITS (item); INSERT INTO part (id, whole) VALUES (90, 1)
DELETE FROM item WHERE id = 1
DROP TABLE part, sale, refund
-- ALTER TABLE reaches the heirs
ALTER TABLE item ADD weight int DEFAULT 2 NOT NULL CHECK (weight > 0), ADD code serial, ADD half int GENERATED ALWAYS AS (price / 2) STORED
ALTER TABLE item ADD pages bigint
ALTER TABLE item ADD pages int
ALTER TABLE item ADD IF NOT EXISTS pages int
ALTER TABLE ONLY item ADD more int
ALTER TABLE item ADD more int GENERATED ALWAYS AS IDENTITY
ALTER TABLE item ADD more int NOT NULL
SELECT tableoid::regclass::text, id, pages, weight, half, code > 0 FROM item
TABLE cols
ALTER TABLE toy DROP weight
ALTER TABLE toy ALTER weight TYPE bigint
ALTER TABLE toy RENAME weight TO mass
ALTER TABLE toy ALTER half DROP EXPRESSION
ALTER TABLE toy DROP CONSTRAINT positive
ALTER TABLE toy RENAME CONSTRAINT positive TO plus
ALTER TABLE ONLY item ALTER weight TYPE bigint
ALTER TABLE ONLY item RENAME weight TO mass
ALTER TABLE ONLY item RENAME CONSTRAINT positive TO plus
ALTER TABLE ONLY item ALTER half DROP EXPRESSION
ALTER TABLE ONLY item ADD CHECK (id > 0)
ALTER TABLE item RENAME name TO title
ALTER TABLE item ALTER name TYPE varchar
ALTER TABLE item RENAME weight TO age
ALTER TABLE item RENAME weight TO mass
ALTER TABLE item RENAME CONSTRAINT positive TO plus
ALTER TABLE item RENAME CONSTRAINT cheap TO modest
ALTER TABLE item ALTER code TYPE bigint USING id * 10, ALTER mass SET DEFAULT 5, ALTER mass DROP NOT NULL, ALTER name SET STATISTICS 7
ALTER TABLE ONLY item ALTER mass SET NOT NULL, ALTER name DROP DEFAULT
ALTER TABLE item ALTER pages SET NOT NULL
ALTER TABLE item ADD CONSTRAINT low CHECK (price < 400)
ALTER TABLE item ADD CONSTRAINT low CHECK (price < 400) NOT VALID
ALTER TABLE ONLY item VALIDATE CONSTRAINT low
ALTER TABLE item VALIDATE CONSTRAINT low
TABLE checks
DELETE FROM item WHERE price >= 400; ALTER TABLE item VALIDATE CONSTRAINT low
ALTER TABLE toy ADD CONSTRAINT low CHECK (price < 401)
ALTER TABLE toy ADD CONSTRAINT low CHECK (price < 400) NO INHERIT
ALTER TABLE toy ADD CONSTRAINT low CHECK (price < 400)
ALTER TABLE toy ADD CONSTRAINT low CHECK (price < 400)
ALTER TABLE book ADD CONSTRAINT own CHECK (id > 0) NO INHERIT, ADD CONSTRAINT unsure CHECK (id > 0) NOT VALID
ALTER TABLE item ADD CONSTRAINT own CHECK (id > 0)
ALTER TABLE item ADD CONSTRAINT unsure CHECK (id > 0)
ALTER TABLE item ADD CONSTRAINT unsure CHECK (id > 1) NOT VALID
ALTER TABLE item ADD CONSTRAINT unsure CHECK (id > 0) NOT VALID
ALTER TABLE tagged ADD PRIMARY KEY (tag, name)
TABLE cols
TABLE checks
SELECT tableoid::regclass::text, * FROM item
ALTER TABLE item DROP CONSTRAINT low, DROP CONSTRAINT item_weight_check, DROP pages, DROP code
ALTER TABLE ONLY item DROP mass, DROP CONSTRAINT plus
ALTER TABLE item DROP IF EXISTS nothing, DROP CONSTRAINT IF EXISTS nothing
TABLE cols
TABLE checks
SELECT * FROM popup
CREATE TABLE sums (a int, b int GENERATED ALWAYS AS (a + 1) STORED, c int GENERATED ALWAYS AS (a + 2) STORED); CREATE TABLE more_sums () INHERITS (sums); INSERT INTO more_sums VALUES (1)
ALTER TABLE sums ALTER b DROP EXPRESSION; UPDATE sums SET a = 5 RETURNING *
ALTER TABLE sums DROP a CASCADE; TABLE more_sums
DROP TABLE sums CASCADE
-- INHERIT and NO INHERIT
CREATE TABLE base (a int NOT NULL, b text, g int GENERATED ALWAYS AS (a + 1) STORED, CONSTRAINT k CHECK (a > 0)); CREATE TABLE joiner (z int, a bigint)
ALTER TABLE joiner INHERIT base
ALTER TABLE joiner ALTER a TYPE int, INHERIT base
ALTER TABLE joiner ALTER a TYPE int, ALTER a SET NOT NULL
ALTER TABLE joiner INHERIT base
ALTER TABLE joiner ADD b text COLLATE "C", INHERIT base
ALTER TABLE joiner ADD b text, ADD g int, INHERIT base
ALTER TABLE joiner ADD b text, ADD g int GENERATED ALWAYS AS (a + 2) STORED, INHERIT base
ALTER TABLE joiner ADD b text, ADD g int GENERATED ALWAYS AS (a + 1) STORED
ALTER TABLE joiner INHERIT base
ALTER TABLE joiner ADD CONSTRAINT k CHECK (a > 1), INHERIT base
ALTER TABLE joiner ADD CONSTRAINT k CHECK (a > 0) NO INHERIT, INHERIT base
ALTER TABLE joiner ADD CONSTRAINT k CHECK (a > 0) NOT VALID, INHERIT base
ALTER TABLE joiner ADD CONSTRAINT k CHECK (a > 0), INHERIT base; INSERT INTO joiner VALUES (9, 1, 'j')
ALTER TABLE joiner INHERIT base
ALTER TABLE base INHERIT joiner
ALTER TABLE base INHERIT base
ALTER TABLE base INHERIT cols
ALTER TABLE base NO INHERIT joiner
UPDATE base SET a = 5 RETURNING *
CREATE TABLE born () INHERITS (base); CREATE TABLE alike (LIKE born INCLUDING ALL); CREATE TABLE both_ways (LIKE joiner INCLUDING CONSTRAINTS) INHERITS (base)
BEGIN; ALTER TABLE joiner NO INHERIT base; SELECT * FROM base
ROLLBACK
SELECT * FROM base
SELECT * FROM cols WHERE attrelid IN ('joiner', 'born', 'alike', 'both_ways')
ALTER TABLE born NO INHERIT base; ALTER TABLE born INHERIT base; ALTER TABLE base DROP b
SELECT * FROM cols WHERE attrelid IN ('joiner', 'born')
SELECT * FROM checks WHERE conname = 'k'
CREATE TYPE shape AS (a int); CREATE TABLE typed OF shape; CREATE TABLE below () INHERITS (typed)
ALTER TABLE typed INHERIT base
ALTER TABLE below OF shape
ALTER TYPE shape ADD ATTRIBUTE b int CASCADE; ALTER TYPE shape RENAME ATTRIBUTE a TO c CASCADE; TABLE below
-- Privileges and policies of the named table count
CREATE ROLE inherit_reader; GRANT ALL ON SCHEMA public TO inherit_reader; GRANT SELECT (a), UPDATE (a), TRUNCATE ON base TO inherit_reader; INSERT INTO born VALUES (6), (7)
ALTER TABLE base ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON base USING (a < 7 AND tableoid <> 'joiner'::regclass); ALTER TABLE born ENABLE ROW LEVEL SECURITY
SET ROLE inherit_reader
SELECT a FROM base
SELECT g FROM base
SELECT a FROM born
UPDATE base SET a = a - 1
UPDATE base SET a = 7
BEGIN; LOCK base; TRUNCATE base; ROLLBACK
CREATE TABLE bad () INHERITS (base)
CREATE TABLE mine (a int)
ALTER TABLE mine INHERIT base
RESET ROLE; CREATE TABLE theirs () INHERITS (mine); SET ROLE inherit_reader
ALTER TABLE mine ADD b int
ALTER TABLE mine RENAME a TO b
RESET ROLE; ALTER TABLE base RENAME a TO aa
DROP TABLE mine CASCADE; DROP OWNED BY inherit_reader; DROP ROLE inherit_reader
-- TRUNCATE and DROP
INSERT INTO base VALUES (1); TRUNCATE ONLY base; SELECT count(*) FROM base
TRUNCATE base; SELECT count(*) FROM born
CREATE TEMP TABLE passing () INHERITS (base) ON COMMIT DROP; INSERT INTO passing VALUES (3); SELECT aa FROM base
SELECT aa FROM base
CREATE TEMP TABLE brief (a int) ON COMMIT DELETE ROWS; CREATE TEMP TABLE lasting () INHERITS (brief)
INSERT INTO brief VALUES (1); INSERT INTO lasting VALUES (2)
SELECT * FROM brief
CREATE TABLE bad () INHERITS (brief)
DROP TABLE brief CASCADE
CREATE TYPE mood AS ENUM ('ok'); ALTER TABLE born ADD m mood; ALTER TABLE base ADD m mood, ADD CHECK ('ok'::mood IS NOT NULL); DROP TYPE mood CASCADE
SELECT attrelid FROM cols WHERE attname = 'm'
CREATE SCHEMA aside; CREATE TABLE aside.far () INHERITS (base); CREATE TABLE farther () INHERITS (aside.far); DROP SCHEMA aside CASCADE
DROP TABLE tagged
DROP TABLE toy CASCADE
DROP TABLE book, item
TABLE links

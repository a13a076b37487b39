-- create a table with keys (10 times)
CREATE TABLE wishes (id bigserial PRIMARY KEY, customer_id bigint NOT NULL REFERENCES customers, title text UNIQUE, added timestamptz DEFAULT now());
/* untimed */ DROP TABLE wishes;
-- a migration of six statements (10 times)
BEGIN;
CREATE TABLE vendors (id serial PRIMARY KEY, name varchar(100) NOT NULL);
CREATE TABLE offers (id serial PRIMARY KEY, vendor_id int NOT NULL, price numeric CHECK (price > 0));
ALTER TABLE offers ADD FOREIGN KEY (vendor_id) REFERENCES vendors DEFERRABLE INITIALLY DEFERRED;
CREATE INDEX ON offers (vendor_id);
ALTER TABLE vendors ADD UNIQUE (name);
INSERT INTO vendors (name) VALUES ('first');
COMMIT;
/* untimed */ DROP TABLE offers, vendors;
-- add and drop a column with a default (10 times)
ALTER TABLE orders ADD COLUMN channel text NOT NULL DEFAULT 'web';
ALTER TABLE orders DROP COLUMN channel;
-- rename a column (10 times)
ALTER TABLE reviews RENAME body TO content;
ALTER TABLE reviews RENAME content TO body;
-- create and drop a view (10 times)
CREATE VIEW open_orders AS SELECT o.id, c.name FROM orders o JOIN customers c ON c.id = o.customer_id WHERE o.status = 'open';
DROP VIEW open_orders;
-- index 20,000 rows (4 times)
CREATE INDEX by_country ON customers (country, joined);
/* untimed */ DROP INDEX by_country;
-- index 200,000 rows concurrently (2 times)
CREATE INDEX CONCURRENTLY by_shipped ON orders (shipped);
/* untimed */ DROP INDEX by_shipped;
-- add a check to 200,000 rows (3 times)
ALTER TABLE orders ADD CONSTRAINT is_positive CHECK (total > 0);
/* untimed */ ALTER TABLE orders DROP CONSTRAINT is_positive;
-- set NOT NULL on 20,000 rows (4 times)
ALTER TABLE sessions ALTER data SET NOT NULL;
/* untimed */ ALTER TABLE sessions ALTER data DROP NOT NULL;
-- change the type of a column of 20,000 rows (2 times)
ALTER TABLE sessions ALTER hits TYPE bigint;
/* untimed */ ALTER TABLE sessions ALTER hits TYPE int;

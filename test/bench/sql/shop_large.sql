-- delete 100 customers with two levels of cascade (4 times)
DELETE FROM customers WHERE id > :n * :customers / 200 AND id <= (:n + 1) * :customers / 200;
-- delete the oldest 20,000 events by their age (2 times)
DELETE FROM events WHERE at < :today - interval '365 days' + :n * interval '876 hours';
-- delete the oldest 20,000 events by a sub-select (2 times)
DELETE FROM events WHERE id IN (SELECT id FROM events ORDER BY at LIMIT :events / 10);
-- update 20,000 rows (3 times)
UPDATE customers SET points = points + 1;
-- archive 20,000 rows (3 times)
/* untimed */ CREATE TABLE archive (LIKE orders INCLUDING ALL);
INSERT INTO archive SELECT * FROM orders WHERE id <= :orders / 10;
/* untimed */ DROP TABLE archive;
/* untimed */ SELECT count(*), sum(id), sum(points), count(phone) FROM customers;
/* untimed */ SELECT count(*), sum(id), sum(total), count(shipped) FROM orders;
/* untimed */ SELECT count(*), sum(id), sum(quantity) FROM items;
/* untimed */ SELECT count(*), sum(id), sum(customer_id) FROM reviews;

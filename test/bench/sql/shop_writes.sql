-- sign up
INSERT INTO customers VALUES (1000000 + :n, 'new-:n@example.com', 'new :n', 'C1', '+2 :n', current_date, true) RETURNING id;
-- log an event
INSERT INTO events VALUES (1000000 + :n, :today, :customer, 'view', '/');
-- count a hit
UPDATE sessions SET hits = hits + 1 WHERE token = 'token' || :customer RETURNING hits;
-- upsert a session
INSERT INTO sessions VALUES ('token' || :customer * 2, :customer, 1, '{}') ON CONFLICT (token) DO UPDATE SET hits = sessions.hits + 1;
-- save all columns of a customer
UPDATE customers SET email = 'User' || :customer || '@example.com', name = 'renamed :n', country = 'C2', phone = '+3 :n', is_active = true
WHERE id = :customer;
-- change a jsonb attribute
UPDATE products SET attributes = jsonb_set(attributes, '{size}', '9') WHERE id = :product;
-- add a product
INSERT INTO products VALUES (1000000 + :n, :category, 'NEW-:n', 'new :word', 9.99, 10, '{"brand": "new", "size": 1}', '{tag1,tag2}',
    to_tsvector('english', 'a new :word for the kitchen'));
-- check out
BEGIN;
SELECT price, stock FROM products WHERE id = :product FOR UPDATE;
INSERT INTO orders VALUES (1000000 + :n, :customer, 'open', :today, NULL, 30, NULL, NULL);
INSERT INTO items VALUES (2000000 + 2 * :n, 1000000 + :n, :product, 1, 10), (2000001 + 2 * :n, 1000000 + :n, :category, 2, 10);
UPDATE products SET stock = stock - 1 WHERE id = :product;
UPDATE customers SET points = points + 3 WHERE id = :customer;
COMMIT;
-- take a job
UPDATE jobs SET state = 'running' WHERE id = (SELECT id FROM jobs WHERE state = 'waiting' ORDER BY priority, id LIMIT 1 FOR UPDATE SKIP LOCKED)
RETURNING id;
-- delete an order with its items
DELETE FROM orders WHERE id = :order;
-- delete a customer with two levels of cascade
DELETE FROM customers WHERE id = :customer;
-- insert 100 reviews
INSERT INTO reviews SELECT 1000000 + :n * 100 + g, (:product + g * 37) % :products + 1, NULL, 5, 'good' FROM generate_series(0, 99) g;
-- upsert 100 counters
INSERT INTO visits SELECT current_date - 1, g * 3, 1 FROM generate_series(1, 100) g
ON CONFLICT (day, product_id) DO UPDATE SET views = visits.views + 1;
-- reprice a category
UPDATE products SET price = price + 1 WHERE category_id = :category;
-- update from a list
UPDATE products p SET stock = p.stock + v.n FROM unnest(ARRAY[:some_products]) WITH ORDINALITY v (id, n) WHERE p.id = v.id;
-- ship the orders of a day
UPDATE orders SET status = 'shipped', shipped = :today WHERE created >= :today - interval ':day days' AND created < :today - interval ':day days' + interval '1 day';

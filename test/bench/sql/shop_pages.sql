-- product by key
SELECT * FROM products WHERE id = :product;
-- product by a unique column
SELECT id, title, price FROM products WHERE sku = 'SKU-:product';
-- login by lower(email)
SELECT id, name FROM customers WHERE lower(email) = 'user' || :customer || '@example.com';
-- session with its customer
SELECT s.data, c.name FROM sessions s JOIN customers c ON c.id = s.customer_id WHERE s.token = 'token' || :customer;
-- 20 products by IN
SELECT id, title, price FROM products WHERE id IN (:some_products) ORDER BY id;
-- reviews of 20 products by ANY
SELECT product_id, stars, body FROM reviews WHERE product_id = ANY (ARRAY[:some_products]) ORDER BY id;
-- category page by price
SELECT id, title, price FROM products WHERE category_id = :category ORDER BY price, id LIMIT 24;
-- category page, dearest first
SELECT id, title, price FROM products WHERE category_id = :category ORDER BY price DESC LIMIT 24;
-- count for a pager
SELECT count(*) FROM products WHERE category_id = :category AND stock > 0;
-- breadcrumbs
WITH RECURSIVE up AS (SELECT id, parent_id, name FROM categories WHERE id = :category
    UNION ALL SELECT c.id, c.parent_id, c.name FROM categories c JOIN up ON c.id = up.parent_id) SELECT name FROM up ORDER BY id;
-- last orders of a customer
SELECT * FROM orders WHERE customer_id = :customer ORDER BY created DESC LIMIT 10;
-- order with items and products
SELECT o.total, i.quantity, p.title FROM orders o JOIN items i ON i.order_id = o.id JOIN products p ON p.id = i.product_id
WHERE o.id = :order ORDER BY i.id;
-- orders as JSON
SELECT o.id, (SELECT json_agg(json_build_object('p', i.product_id, 'q', i.quantity) ORDER BY i.id) FROM items i WHERE i.order_id = o.id)
FROM orders o WHERE o.customer_id = :customer ORDER BY o.id;
-- products with their ratings
SELECT p.id, p.title, count(r.id), round(avg(r.stars), 2) FROM products p LEFT JOIN reviews r ON r.product_id = p.id
WHERE p.category_id = :category GROUP BY p.id ORDER BY p.id LIMIT 24;
-- last order of 20 customers
SELECT c.id, o.total FROM customers c, LATERAL (SELECT total FROM orders WHERE customer_id = c.id ORDER BY created DESC LIMIT 1) o
WHERE c.id IN (:some_products) ORDER BY c.id;
-- has the customer bought it
SELECT EXISTS (SELECT FROM orders o JOIN items i ON i.order_id = o.id WHERE o.customer_id = :customer AND i.product_id = :product);
-- bought together
SELECT b.product_id, count(*) FROM items a JOIN items b ON b.order_id = a.order_id AND b.product_id <> a.product_id
WHERE a.product_id = :product GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5;
-- newest orders with customers
SELECT o.id, o.total, c.name FROM orders o JOIN customers c ON c.id = o.customer_id ORDER BY o.created DESC, o.id DESC LIMIT 50;
-- keyset pagination
SELECT id, total FROM orders WHERE (created, id) > (:today - interval ':day days', 0) ORDER BY created, id LIMIT 50;
-- OFFSET 5,000 by an index
SELECT id, total, note FROM orders ORDER BY created, id LIMIT 50 OFFSET :orders / 40;
-- OFFSET 50,000 by the key
SELECT id, total, note FROM orders ORDER BY id LIMIT 50 OFFSET :orders / 4;
-- 2,000 rows backwards
SELECT id, status, total FROM orders WHERE created < :today - interval ':day days' ORDER BY created DESC LIMIT 2000;
-- 5,000 scattered rows through an index
SELECT count(shipped), max(note) FROM orders WHERE total BETWEEN :day + 5 AND :day + 15;
-- OR over two indexes
SELECT id, total FROM orders WHERE customer_id = :customer OR coupon = 'SAVE' || :day ORDER BY id;
-- IS NULL
SELECT id, name FROM customers WHERE phone IS NULL ORDER BY id;
-- LIKE with a prefix
SELECT id, name FROM customers WHERE name LIKE 'name ' || substr(md5(':customer'), 1, 3) || '%' ORDER BY name, id LIMIT 10;
-- optional filter of a prepared statement
/* untimed */ PREPARE optional (bigint) AS SELECT id, total FROM orders WHERE ($1 IS NULL OR customer_id = $1) ORDER BY id LIMIT 20;
EXECUTE optional (:customer);
/* untimed */ DEALLOCATE optional;
-- orders since a date
SELECT count(*), sum(total) FROM orders WHERE created >= current_date - 2;
-- open orders by a partial index
SELECT id, customer_id, total FROM orders WHERE status = 'open' ORDER BY id LIMIT 50;
-- DISTINCT with LIMIT
SELECT DISTINCT customer_id FROM orders ORDER BY customer_id LIMIT 20;
-- lowest and highest price
SELECT min(price), max(price) FROM products WHERE category_id = :category;
-- jsonb, a rare value
SELECT id, title FROM products WHERE attributes @> '{"brand": "brand-:brand", "size": 3}' ORDER BY id;
-- jsonb, a common value
SELECT count(*), max(price) FROM products WHERE attributes @> '{"size": 3}';
-- jsonb, a rare and a common value
SELECT id, title FROM products WHERE attributes @> '{"brand": "brand-:brand", "in_stock": true}' ORDER BY price, id LIMIT 24;
-- products with a tag
SELECT id, title FROM products WHERE tags @> ARRAY['tag' || :brand + 40] ORDER BY id LIMIT 24;
-- full text, two words
SELECT id, title FROM products WHERE search @@ plainto_tsquery('english', ':word lamp') ORDER BY id LIMIT 24;
-- full text with rank
SELECT id, title FROM products WHERE search @@ plainto_tsquery('english', ':word')
ORDER BY ts_rank(search, plainto_tsquery('english', ':word')) DESC, id LIMIT 10;
-- one day of a partitioned table
SELECT sum(views) FROM visits WHERE day = current_date - :day;

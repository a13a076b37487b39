-- revenue by month
SELECT date_trunc('month', created), count(*), sum(total) FROM orders GROUP BY 1 ORDER BY 1;
-- revenue by country
SELECT c.country, sum(o.total) FROM orders o JOIN customers c ON c.id = o.customer_id WHERE o.status = 'done' GROUP BY 1 ORDER BY 1;
-- best sellers
SELECT product_id, sum(quantity * price) FROM items GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10;
-- categories of the last month
SELECT p.category_id, sum(i.quantity * i.price) FROM orders o JOIN items i ON i.order_id = o.id JOIN products p ON p.id = i.product_id
WHERE o.created >= :today - interval '30 days' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10;
-- customers without recent orders
SELECT count(*) FROM customers c WHERE NOT EXISTS (SELECT FROM orders o WHERE o.customer_id = c.id AND o.created > :today - interval '20 days');
-- active customers by week
SELECT date_trunc('week', at), count(DISTINCT customer_id) FROM events WHERE at > :today - interval '90 days' GROUP BY 1 ORDER BY 1;
-- moving average
SELECT d, round(avg(s) OVER (ORDER BY d ROWS 6 PRECEDING), 2) FROM (SELECT created::date d, sum(total) s FROM orders GROUP BY 1) x ORDER BY d;
-- three dearest of each category
SELECT * FROM (SELECT category_id, id, row_number() OVER (PARTITION BY category_id ORDER BY price DESC, id) n FROM products) x
WHERE n <= 3 ORDER BY 1, 3;
-- median order
SELECT status, percentile_disc(0.5) WITHIN GROUP (ORDER BY total) FROM orders GROUP BY 1 ORDER BY 1;
-- funnel
SELECT count(*) FILTER (WHERE kind = 'view'), count(*) FILTER (WHERE kind = 'click'), count(*) FROM events WHERE path LIKE '/products/1%';
-- export of 20,000 rows
SELECT id, customer_id, total, note FROM orders WHERE id <= :orders / 10 ORDER BY id;
-- views of the last weeks
SELECT product_id, sum(views) FROM visits WHERE day > now() - interval '45 days' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10;

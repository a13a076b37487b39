-- All values follow from the row numbers. Orders and events cover the year before :today.
CREATE TABLE categories (id int PRIMARY KEY, parent_id int REFERENCES categories, name text NOT NULL);
INSERT INTO categories SELECT g, nullif(g / 6, 0), 'category ' || g FROM generate_series(1, 200) g;

CREATE TABLE customers (id bigint PRIMARY KEY, email text NOT NULL, name text NOT NULL, country text NOT NULL, phone text,
    joined date NOT NULL, is_active boolean NOT NULL, points int NOT NULL DEFAULT 0);
INSERT INTO customers SELECT g, 'User' || g || '@example.com', 'name ' || substr(md5(g::text), 1, 10), 'C' || g % 23,
    CASE WHEN g % 500 <> 0 THEN '+1 555 ' || g END, :today::date - g % 2000, g % 10 <> 0 FROM generate_series(1, :customers) g;
CREATE UNIQUE INDEX ON customers (lower(email));
CREATE INDEX ON customers (name text_pattern_ops);
CREATE INDEX ON customers (phone);

CREATE TABLE products (id bigint PRIMARY KEY, category_id int NOT NULL REFERENCES categories, sku text NOT NULL UNIQUE,
    title text NOT NULL, price numeric(10, 2) NOT NULL, stock int NOT NULL, attributes jsonb NOT NULL, tags text[] NOT NULL,
    search tsvector NOT NULL);
INSERT INTO products SELECT g, g * 7 % 200 + 1, 'SKU-' || g, title, (g * 7919 % 50000 + 100) / 100.0, 1000,
    jsonb_build_object('brand', 'brand-' || g % 50, 'size', g % 7, 'in_stock', g % 3 <> 0), ARRAY['tag' || g % 40, 'tag' || g % 97],
    to_tsvector('english', title || ' with ' || md5(g::text))
FROM generate_series(1, :products) g,
    concat_ws(' ', (:words)[g % 20 + 1], (:words)[g / 20 % 20 + 1], (:words)[g / 400 % 20 + 1], 'model', g) title;
CREATE INDEX ON products (category_id, price);
CREATE INDEX ON products (price);
CREATE INDEX ON products USING gin (attributes);
CREATE INDEX ON products USING gin (tags);
CREATE INDEX ON products USING gin (search);

CREATE TABLE orders (id bigint PRIMARY KEY, customer_id bigint NOT NULL, status text NOT NULL, created timestamptz NOT NULL,
    shipped timestamptz, total numeric(12, 2) NOT NULL, coupon text, note text);
INSERT INTO orders SELECT g, g * 7919 % :customers + 1, CASE WHEN g % 100 = 0 THEN 'open' WHEN g % 17 = 0 THEN 'returned' ELSE 'done' END,
    created, CASE WHEN g % 100 <> 0 THEN created + interval '2 days' END, (g * 31 % 40000 + 500) / 100.0,
    CASE WHEN g % 40 = 0 THEN 'SAVE' || g / 40 % 500 END, 'please deliver order ' || g || ' to the back door'
FROM generate_series(1::bigint, :orders) g, LATERAL (SELECT :today - (:orders + 1 - g) * 31536000 / :orders * interval '1 second') t (created);
CREATE INDEX ON orders (customer_id, created);
CREATE INDEX ON orders (created, id);
CREATE INDEX ON orders (total);
CREATE INDEX ON orders (coupon);
CREATE INDEX ON orders (id) WHERE status = 'open';
ALTER TABLE orders ADD FOREIGN KEY (customer_id) REFERENCES customers ON DELETE CASCADE;

CREATE TABLE items (id bigint PRIMARY KEY, order_id bigint NOT NULL, product_id bigint NOT NULL, quantity int NOT NULL,
    price numeric(10, 2) NOT NULL);
INSERT INTO items SELECT g, (g + 2) / 3, g * 104729 % :products + 1, g % 4 + 1, (g * 13 % 20000 + 100) / 100.0
FROM generate_series(1::bigint, 3 * :orders) g;
CREATE INDEX ON items (order_id);
CREATE INDEX ON items (product_id);
ALTER TABLE items ADD FOREIGN KEY (order_id) REFERENCES orders ON DELETE CASCADE;
ALTER TABLE items ADD FOREIGN KEY (product_id) REFERENCES products;

CREATE TABLE reviews (id bigint PRIMARY KEY, product_id bigint NOT NULL, customer_id bigint, stars int NOT NULL, body text NOT NULL);
INSERT INTO reviews SELECT g, g * 613 % :products + 1, g * 389 % :customers + 1, g % 5 + 1, repeat(md5(g::text), 3)
FROM generate_series(1::bigint, :reviews) g;
CREATE INDEX ON reviews (product_id);
CREATE INDEX ON reviews (customer_id);
ALTER TABLE reviews ADD FOREIGN KEY (product_id) REFERENCES products ON DELETE CASCADE;
ALTER TABLE reviews ADD FOREIGN KEY (customer_id) REFERENCES customers ON DELETE SET NULL;

CREATE TABLE events (id bigint PRIMARY KEY, at timestamptz NOT NULL, customer_id bigint NOT NULL, kind text NOT NULL, path text NOT NULL);
INSERT INTO events SELECT g, :today - (:events + 1 - g) * 31536000 / :events * interval '1 second', g * 271 % :customers + 1,
    (ARRAY['view', 'click', 'search', 'login'])[g % 4 + 1], '/products/' || g % 5000 FROM generate_series(1::bigint, :events) g;
CREATE INDEX ON events (at);

CREATE TABLE visits (day date NOT NULL, product_id bigint NOT NULL, views int NOT NULL, PRIMARY KEY (day, product_id)) PARTITION BY RANGE (day);
CREATE TABLE visits_old PARTITION OF visits FOR VALUES FROM (MINVALUE) TO (:today::date - 90);
CREATE TABLE visits_3 PARTITION OF visits FOR VALUES FROM (:today::date - 90) TO (:today::date - 60);
CREATE TABLE visits_2 PARTITION OF visits FOR VALUES FROM (:today::date - 60) TO (:today::date - 30);
CREATE TABLE visits_1 PARTITION OF visits FOR VALUES FROM (:today::date - 30) TO (MAXVALUE);
INSERT INTO visits SELECT :today::date - d, p, d * p % 50 FROM generate_series(1, 300) d, generate_series(1, :products / 100) p;

CREATE TABLE sessions (token text PRIMARY KEY, customer_id bigint NOT NULL, hits int NOT NULL, data jsonb);
INSERT INTO sessions SELECT 'token' || g, g, 0, '{"cart": []}' FROM generate_series(1, :customers) g;
CREATE TABLE jobs (id bigint PRIMARY KEY, state text NOT NULL, priority int NOT NULL, task text NOT NULL);
INSERT INTO jobs SELECT g, 'waiting', g % 5, 'send mail ' || g FROM generate_series(1, :customers) g;
CREATE INDEX ON jobs (priority, id) WHERE state = 'waiting';
VACUUM ANALYZE;

-- The tables of TPC-C. All values follow from the keys. The last 30 % of each district's orders are not delivered yet.
CREATE TABLE warehouse (w_id int PRIMARY KEY, w_name varchar(10), w_address varchar(80), w_tax numeric(4, 4), w_ytd numeric(12, 2));
CREATE TABLE district (d_w_id int, d_id int, d_name varchar(10), d_address varchar(80), d_tax numeric(4, 4), d_ytd numeric(12, 2),
    d_next_o_id int, PRIMARY KEY (d_w_id, d_id));
CREATE TABLE customer (c_w_id int, c_d_id int, c_id int, c_first varchar(16), c_last varchar(16), c_address varchar(100), c_since timestamp,
    c_credit char(2), c_credit_lim numeric(12, 2), c_discount numeric(4, 4), c_balance numeric(12, 2), c_ytd_payment numeric(12, 2),
    c_payment_cnt int, c_delivery_cnt int, c_data varchar(500), PRIMARY KEY (c_w_id, c_d_id, c_id));
CREATE TABLE history (h_c_w_id int, h_c_d_id int, h_c_id int, h_w_id int, h_d_id int, h_date timestamp, h_amount numeric(6, 2), h_data varchar(24));
CREATE TABLE orders (o_w_id int, o_d_id int, o_id int, o_c_id int, o_entry_d timestamp, o_carrier_id int, o_ol_cnt int, o_all_local int,
    PRIMARY KEY (o_w_id, o_d_id, o_id));
CREATE TABLE new_order (no_w_id int, no_d_id int, no_o_id int, PRIMARY KEY (no_w_id, no_d_id, no_o_id));
CREATE TABLE order_line (ol_w_id int, ol_d_id int, ol_o_id int, ol_number int, ol_i_id int, ol_supply_w_id int, ol_delivery_d timestamp,
    ol_quantity int, ol_amount numeric(6, 2), ol_dist_info char(24), PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number));
CREATE TABLE item (i_id int PRIMARY KEY, i_name varchar(24), i_price numeric(5, 2), i_data varchar(50));
CREATE TABLE stock (s_w_id int, s_i_id int, s_quantity int, s_dist char(240), s_ytd int, s_order_cnt int, s_remote_cnt int, s_data varchar(50),
    PRIMARY KEY (s_w_id, s_i_id));

INSERT INTO warehouse SELECT w, 'W' || w, md5(w::text), w % 20 / 100.0, 100 * :customers FROM generate_series(1, :warehouses) w;
INSERT INTO district SELECT w_id, d, 'D' || d, md5(d::text), d / 100.0, 10 * :customers, :customers + 1 FROM warehouse, generate_series(1, 10) d;
INSERT INTO customer SELECT d_w_id, d_id, c, substr(md5(c::text), 1, 12),
    (:syllables)[n / 100 + 1] || (:syllables)[n / 10 % 10 + 1] || (:syllables)[n % 10 + 1], repeat(md5(c::text), 2), '2020-01-01',
    CASE WHEN c % 10 = 0 THEN 'BC' ELSE 'GC' END, 50000, c % 50 / 100.0, -10, 10, 1, 0, repeat(md5(c::text), 12)
FROM district, (SELECT c, c % :names n FROM generate_series(1, :customers) c) x;
INSERT INTO history SELECT c_w_id, c_d_id, c_id, c_w_id, c_d_id, c_since, 10, 'first payment' FROM customer;
INSERT INTO orders SELECT c_w_id, c_d_id, c_id, c_id * 7919 % :customers + 1, c_since, CASE WHEN c_id <= :customers * 0.7 THEN c_id % 10 + 1 END,
    c_id % 11 + 5, 1 FROM customer;
INSERT INTO new_order SELECT o_w_id, o_d_id, o_id FROM orders WHERE o_carrier_id IS NULL;
INSERT INTO order_line SELECT o_w_id, o_d_id, o_id, n, (o_id * 613 + o_d_id * 7919 + n * 389) % :items + 1, o_w_id,
    CASE WHEN o_carrier_id IS NOT NULL THEN o_entry_d END, 5, CASE WHEN o_carrier_id IS NULL THEN o_id * n % 9999 / 100.0 ELSE 0 END, 'district'
FROM orders, generate_series(1, 15) n WHERE n <= o_ol_cnt;
INSERT INTO item SELECT i, 'item ' || i, i % 9900 / 100.0 + 1, md5(i::text) FROM generate_series(1, :items) i;
INSERT INTO stock SELECT w_id, i_id, i_id % 91 + 10, repeat(substr(i_data, 1, 24), 10), 0, 0, 0, i_data FROM warehouse, item;
CREATE INDEX ON customer (c_w_id, c_d_id, c_last, c_first);
CREATE INDEX ON orders (o_w_id, o_d_id, o_c_id, o_id);
VACUUM ANALYZE;

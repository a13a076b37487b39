-- a warehouse has received what its districts have
SELECT w_id FROM warehouse WHERE w_ytd <> (SELECT sum(d_ytd) FROM district WHERE d_w_id = w_id);
-- a district's counter follows its last order
SELECT d_w_id, d_id FROM district WHERE d_next_o_id - 1 <> (SELECT max(o_id) FROM orders WHERE o_w_id = d_w_id AND o_d_id = d_id)
    OR d_next_o_id - 1 <> (SELECT max(no_o_id) FROM new_order WHERE no_w_id = d_w_id AND no_d_id = d_id);
-- orders and new orders have no gaps
SELECT o_w_id, o_d_id FROM orders GROUP BY 1, 2 HAVING max(o_id) <> count(*)
UNION ALL SELECT no_w_id, no_d_id FROM new_order GROUP BY 1, 2 HAVING max(no_o_id) - min(no_o_id) + 1 <> count(*);
-- an order is new until it has a carrier
SELECT o_w_id, o_d_id, o_id FROM orders FULL JOIN new_order ON (no_w_id, no_d_id, no_o_id) = (o_w_id, o_d_id, o_id)
WHERE o_id IS NULL OR (o_carrier_id IS NULL) <> (no_o_id IS NOT NULL);
-- an order has its lines, which are delivered with it
SELECT o_w_id, o_d_id, o_id FROM orders
FULL JOIN (SELECT ol_w_id, ol_d_id, ol_o_id, count(*) n, count(ol_delivery_d) delivered FROM order_line GROUP BY 1, 2, 3) l
    ON (ol_w_id, ol_d_id, ol_o_id) = (o_w_id, o_d_id, o_id)
WHERE n IS DISTINCT FROM o_ol_cnt OR delivered <> CASE WHEN o_carrier_id IS NULL THEN 0 ELSE n END;
-- the history has each district's payments
SELECT d_w_id, d_id FROM district LEFT JOIN (SELECT h_w_id, h_d_id, sum(h_amount) paid FROM history GROUP BY 1, 2) h
    ON (h_w_id, h_d_id) = (d_w_id, d_id) WHERE paid IS DISTINCT FROM d_ytd;
-- the history has each customer's payments
SELECT c_w_id, c_d_id, c_id FROM customer
LEFT JOIN (SELECT h_c_w_id, h_c_d_id, h_c_id, sum(h_amount) paid, count(*) n FROM history GROUP BY 1, 2, 3) h
    ON (h_c_w_id, h_c_d_id, h_c_id) = (c_w_id, c_d_id, c_id) WHERE paid IS DISTINCT FROM c_ytd_payment OR n <> c_payment_cnt;
-- a customer owes what was delivered and not paid
SELECT c_w_id, c_d_id, c_id FROM customer
LEFT JOIN (SELECT o_w_id, o_d_id, o_c_id, sum(ol_amount) delivered FROM orders JOIN order_line ON (ol_w_id, ol_d_id, ol_o_id) = (o_w_id, o_d_id, o_id)
    WHERE ol_delivery_d IS NOT NULL GROUP BY 1, 2, 3) o ON (o_w_id, o_d_id, o_c_id) = (c_w_id, c_d_id, c_id)
WHERE c_balance + c_ytd_payment <> coalesce(delivered, 0);
-- the stock has given what was ordered
SELECT 1 WHERE (SELECT sum(s_ytd) FROM stock) <> (SELECT coalesce(sum(ol_quantity), 0) FROM order_line WHERE ol_o_id > :customers);

-- The five transactions of tpcc.py, with the same statements.
CREATE PROCEDURE new_order(w int, d int, c int, lines int, items int[], suppliers int[], quantities int[], INOUT total numeric)
LANGUAGE plpgsql AS $$
DECLARE
    buyer record;
    tax district.d_tax%TYPE;
    o int;
    price item.i_price%TYPE;
    info text;
BEGIN
    SELECT c_discount, c_last, c_credit, w_tax INTO STRICT buyer FROM customer, warehouse WHERE w_id = w AND c_w_id = w AND c_d_id = d AND c_id = c;
    UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = w AND d_id = d RETURNING d_next_o_id - 1, d_tax INTO o, tax;
    INSERT INTO orders VALUES (w, d, o, c, localtimestamp, NULL, lines, (w = ALL (suppliers[1 : lines]))::int);
    INSERT INTO new_order VALUES (w, d, o);
    total := 0;
    FOR n IN 1..lines LOOP
        SELECT i_price INTO price FROM item WHERE i_id = items[n];
        IF NOT FOUND THEN
            ROLLBACK;
            RETURN;
        END IF;
        UPDATE stock SET s_quantity = s_quantity - quantities[n] + CASE WHEN s_quantity < quantities[n] + 10 THEN 91 ELSE 0 END,
            s_ytd = s_ytd + quantities[n], s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + (suppliers[n] <> w)::int
        WHERE s_w_id = suppliers[n] AND s_i_id = items[n] RETURNING substr(s_dist, d * 24 - 23, 24) INTO info;
        INSERT INTO order_line VALUES (w, d, o, n, items[n], suppliers[n], NULL, quantities[n], quantities[n] * price, info);
        total := total + quantities[n] * price;
    END LOOP;
    total := total * (1 - buyer.c_discount) * (1 + buyer.w_tax + tax);
END $$;

CREATE FUNCTION customer_by_name(w int, d int, surname text) RETURNS int LANGUAGE plpgsql STABLE AS $$
DECLARE
    ids int[];
BEGIN
    SELECT array_agg(c_id ORDER BY c_first) INTO ids FROM customer WHERE c_w_id = w AND c_d_id = d AND c_last = surname;
    RETURN ids[(cardinality(ids) + 1) / 2];
END $$;

CREATE PROCEDURE payment(w int, d int, cw int, cd int, c int, surname text, amount numeric, INOUT balance numeric) LANGUAGE plpgsql AS $$
DECLARE
    warehouse_name text;
    district_name text;
BEGIN
    UPDATE warehouse SET w_ytd = w_ytd + amount WHERE w_id = w RETURNING w_name INTO warehouse_name;
    UPDATE district SET d_ytd = d_ytd + amount WHERE d_w_id = w AND d_id = d RETURNING d_name INTO district_name;
    IF c = 0 THEN
        c := customer_by_name(cw, cd, surname);
    END IF;
    UPDATE customer SET c_balance = c_balance - amount, c_ytd_payment = c_ytd_payment + amount, c_payment_cnt = c_payment_cnt + 1,
        c_data = CASE WHEN c_credit = 'BC' THEN left(c_id || ' ' || amount || ' ' || c_data, 500) ELSE c_data END
    WHERE c_w_id = cw AND c_d_id = cd AND c_id = c RETURNING c_balance INTO balance;
    INSERT INTO history VALUES (cw, cd, c, w, d, localtimestamp, amount, warehouse_name || '    ' || district_name);
END $$;

CREATE PROCEDURE order_status(w int, d int, c int, surname text, INOUT report text) LANGUAGE plpgsql AS $$
DECLARE
    o int;
    line record;
BEGIN
    IF c = 0 THEN
        c := customer_by_name(w, d, surname);
    END IF;
    SELECT c_last || ' ' || c_balance INTO STRICT report FROM customer WHERE c_w_id = w AND c_d_id = d AND c_id = c;
    SELECT o_id INTO o FROM orders WHERE o_w_id = w AND o_d_id = d AND o_c_id = c ORDER BY o_id DESC LIMIT 1;
    FOR line IN SELECT ol_i_id, ol_quantity, ol_amount FROM order_line WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = o LOOP
        report := report || format(', %s x %s: %s', line.ol_quantity, line.ol_i_id, line.ol_amount);
    END LOOP;
END $$;

CREATE PROCEDURE delivery(w int, carrier int) LANGUAGE plpgsql AS $$
DECLARE
    o int;
    c int;
    amount numeric;
BEGIN
    FOR d IN 1..10 LOOP
        SELECT no_o_id INTO o FROM new_order WHERE no_w_id = w AND no_d_id = d ORDER BY no_o_id LIMIT 1 FOR UPDATE;
        CONTINUE WHEN NOT FOUND;
        DELETE FROM new_order WHERE no_w_id = w AND no_d_id = d AND no_o_id = o;
        UPDATE orders SET o_carrier_id = carrier WHERE o_w_id = w AND o_d_id = d AND o_id = o RETURNING o_c_id INTO c;
        UPDATE order_line SET ol_delivery_d = localtimestamp WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = o;
        SELECT sum(ol_amount) INTO amount FROM order_line WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = o;
        UPDATE customer SET c_balance = c_balance + amount, c_delivery_cnt = c_delivery_cnt + 1 WHERE c_w_id = w AND c_d_id = d AND c_id = c;
    END LOOP;
END $$;

CREATE PROCEDURE stock_level(w int, d int, threshold int, INOUT low bigint) LANGUAGE plpgsql AS $$
DECLARE
    o int;
BEGIN
    SELECT d_next_o_id INTO o FROM district WHERE d_w_id = w AND d_id = d;
    SELECT count(DISTINCT s_i_id) INTO low FROM order_line JOIN stock ON s_w_id = w AND s_i_id = ol_i_id
    WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id >= o - 20 AND ol_o_id < o AND s_quantity < threshold;
END $$;

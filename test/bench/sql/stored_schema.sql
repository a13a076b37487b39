CREATE TABLE numbers (id int PRIMARY KEY, price int NOT NULL);
INSERT INTO numbers SELECT g, g % 1000 FROM generate_series(1, :many) g;
CREATE TABLE documents (id int PRIMARY KEY, version int NOT NULL, title text, updated_at timestamptz);
INSERT INTO documents SELECT g, 0, 'document ' || g FROM generate_series(1, :rows) g;
CREATE TABLE entries (id int PRIMARY KEY, amount int NOT NULL, note text);
CREATE TABLE audit (id bigserial PRIMARY KEY, at timestamptz NOT NULL, action text, entry int, amount int);

CREATE FUNCTION arithmetic(n int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    total bigint := 0;
BEGIN
    FOR i IN 1..n LOOP
        IF i % 3 = 0 THEN
            total := total + i * 2;
        ELSE
            total := (total + i) % 1000000007;
        END IF;
    END LOOP;
    RETURN total;
END $$;

CREATE FUNCTION spelling(n int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    word text := '';
    letters int := 0;
BEGIN
    FOR i IN 1..n LOOP
        word := right(word || i::text, 20);
        letters := letters + length(replace(word, '1', ''));
    END LOOP;
    RETURN word || ' ' || letters;
END $$;

CREATE FUNCTION with_tax(price int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT price + price * 19 / 100';

CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.updated_at := now();
    RETURN NEW;
END $$;
CREATE TRIGGER touch BEFORE UPDATE ON documents FOR EACH ROW EXECUTE FUNCTION touch();

CREATE FUNCTION log_entry() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO audit (at, action, entry, amount) VALUES (now(), TG_OP, NEW.id, NEW.amount);
    RETURN NULL;
END $$;
CREATE TRIGGER log_entry AFTER INSERT ON entries FOR EACH ROW EXECUTE FUNCTION log_entry();
VACUUM ANALYZE;

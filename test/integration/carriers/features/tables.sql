CREATE TABLE author (id serial PRIMARY KEY, gone int, name varchar(20) COLLATE "C" NOT NULL CHECK (name <> '') NO INHERIT,
    loud text GENERATED ALWAYS AS (upper(name)) STORED, UNIQUE (id, name)) WITH (fillfactor = 70);
CREATE TABLE book (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY DEFERRABLE, author int, name varchar(20), price numeric(6, 2),
    FOREIGN KEY (author, name) REFERENCES author (id, name) ON DELETE SET NULL (name) ON UPDATE CASCADE,
    FOREIGN KEY (author) REFERENCES author MATCH FULL DEFERRABLE INITIALLY DEFERRED);
INSERT INTO author (name) VALUES ('ann'), ('bo');
INSERT INTO book (author, name, price) VALUES (1, 'ann', -1), (2, 'bo', 2.5);
ALTER TABLE book ADD CHECK (price > 0) NOT VALID, REPLICA IDENTITY FULL;
ALTER TABLE author DROP gone, ADD late text DEFAULT 'late', ALTER name SET STORAGE PLAIN, ALTER loud SET COMPRESSION pglz,
    ALTER name SET STATISTICS 5, ALTER name SET (n_distinct = 2), OWNER TO keeper;
CREATE TABLE rewritten (n int);
INSERT INTO rewritten VALUES (1);
ALTER TABLE rewritten ALTER n TYPE bigint, ADD PRIMARY KEY (n);
INSERT INTO rewritten SELECT generate_series(2, 1100);
TRUNCATE rewritten;
INSERT INTO rewritten VALUES (2);
COMMENT ON TABLE author IS 'it''s a table';
COMMENT ON COLUMN author.name IS 'column';
COMMENT ON TYPE author IS 'row type';
COMMENT ON CONSTRAINT book_author_fkey ON book IS 'foreign key';
COMMENT ON CONSTRAINT author_pkey ON author IS 'key';
-- proof
INSERT INTO author (name) VALUES ('cy') RETURNING id > 2, loud, late;
UPDATE author SET name = 'bob' WHERE id = 2; SELECT name FROM book;
INSERT INTO book (author, name) VALUES (1, 'nobody'); -- 23503
INSERT INTO book (price) VALUES (0); -- 23514
-- change
INSERT INTO author (name) VALUES ('di');
UPDATE author SET name = 'bea' WHERE id = 2;

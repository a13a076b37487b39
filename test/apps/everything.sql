-- One of each thing that a schema can have, with rows: for dumps, psql and JDBC's metadata.
CREATE EXTENSION citext;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION "uuid-ossp";
CREATE EXTENSION btree_gist;
CREATE SCHEMA "Back Office";
CREATE TYPE mood AS ENUM ('sad', 'it''s fine');
CREATE DOMAIN price AS numeric(8, 2) DEFAULT 1 NOT NULL CHECK (VALUE >= 0);
CREATE TYPE "Back Office".place AS (street varchar(30), feels mood);
CREATE SEQUENCE "Back Office".ticket AS int START 7 INCREMENT 3 MAXVALUE 1000 CYCLE;

CREATE TABLE author (
    id serial PRIMARY KEY, name varchar(50) NOT NULL DEFAULT 'nobody', gone int, feels mood DEFAULT 'sad', felt mood[],
    home "Back Office".place, facts jsonb DEFAULT '{}', "order" int DEFAULT -1, UNIQUE NULLS NOT DISTINCT (name, "order"));
ALTER TABLE author DROP gone;
ALTER TABLE author ADD email citext UNIQUE, ADD key uuid DEFAULT uuid_generate_v4();
ALTER TABLE author ADD sorted text COLLATE "de-x-icu";
CREATE TABLE book (
    id bigint GENERATED ALWAYS AS IDENTITY (START 10) PRIMARY KEY,
    author int REFERENCES author ON DELETE SET NULL DEFERRABLE INITIALLY DEFERRED, title text NOT NULL CHECK (title <> ''),
    cost price, size int GENERATED ALWAYS AS (length(title) * 2) STORED, kind varchar(5) CHECK (kind IN ('hard', 'soft')),
    ticket int DEFAULT nextval('"Back Office".ticket') UNIQUE DEFERRABLE, added timestamptz(3) DEFAULT now()) WITH (fillfactor = 70);
ALTER TABLE book ADD words tsvector GENERATED ALWAYS AS (to_tsvector('english', title)) STORED;
ALTER TABLE book ADD CONSTRAINT short CHECK (size BETWEEN 1 AND 99) NOT VALID, ALTER title SET STATISTICS 500;
CREATE TABLE "Back Office"."Values" (
    b bool, s int2, r real, d float8, n numeric, c char(3), y bytea, day date, t time(2), z timetz, ts timestamp, i interval day to hour,
    j json, ip inet, net cidr, mac macaddr, bits bit(3), more varbit(9), m money, grid int[][], span int4range, spans datemultirange);
CREATE TABLE booking (room int, during tsrange, EXCLUDE USING gist (room WITH =, during WITH &&));
CREATE TABLE sale (book bigint REFERENCES book MATCH FULL, day date, PRIMARY KEY (book, day)) PARTITION BY RANGE (day);
CREATE TABLE old_sale PARTITION OF sale FOR VALUES FROM (MINVALUE) TO ('2024-01-01');
CREATE TABLE other_sale PARTITION OF sale DEFAULT;

CREATE INDEX ON sale (day);
CREATE INDEX ON book (lower(title) DESC NULLS LAST, (size + 1)) INCLUDE (cost);
CREATE UNIQUE INDEX ON book (title text_pattern_ops) WHERE size > 5 AND kind = 'hard';
CREATE INDEX ON book USING hash (kind);
CREATE INDEX ON book USING gin (words);
CREATE INDEX ON book USING gin (title gin_trgm_ops);
CREATE INDEX ON author USING gin (facts jsonb_path_ops);

-- Their names sort against the order in which they can be made.
CREATE VIEW cheap AS SELECT id, author, title FROM book WHERE size < 20 WITH LOCAL CHECK OPTION;
CREATE VIEW by_author AS SELECT a.name, count(*) AS books FROM author a LEFT JOIN cheap c ON c.author = a.id GROUP BY a.id;
CREATE MATERIALIZED VIEW busy AS SELECT name, rank() OVER (ORDER BY books DESC) FROM by_author;
CREATE MATERIALIZED VIEW at_the_top AS SELECT name FROM busy WHERE rank = 1;
CREATE UNIQUE INDEX ON busy (name);

COMMENT ON SCHEMA "Back Office" IS 'not for customers';
COMMENT ON TABLE book IS 'all of them';
COMMENT ON COLUMN book.cost IS 'in €';
COMMENT ON CONSTRAINT book_title_check ON book IS 'named';
COMMENT ON TYPE mood IS 'of a day';
COMMENT ON VIEW cheap IS 'short ones';
GRANT SELECT, UPDATE (title) ON book TO PUBLIC;
ALTER TABLE book ENABLE ROW LEVEL SECURITY;
CREATE POLICY soft ON book FOR SELECT USING (kind = 'soft');

INSERT INTO author (name, felt, home, facts) VALUES (E'Änne\t\\', '{sad,NULL}', ('a "b"', 'sad'), '{"a": [1.50, null]}'), ('Bob', NULL, NULL, NULL);
INSERT INTO book (author, title, cost, kind) VALUES (1, 'Running', 3, 'hard'), (2, E'Two;\nlines', DEFAULT, NULL);
INSERT INTO "Back Office"."Values" VALUES (true, -1, 'NaN', 0.1, 1e-30, 'a', '\x00ff', '0044-03-15 BC', '1:02:03.45', '1:02+05:30', 'infinity',
    '1 2:00', '{"a":  1}', '::1', '10.0.0.0/8', '08:00:2b:01:02:03', '101', '1', 1.5, '[0:1][1:1]={{1},{2}}', '[1,3]', '{[2024-01-01,)}');
INSERT INTO booking VALUES (1, '[2024-01-01,2024-01-02)');
INSERT INTO sale VALUES (10, '2023-05-06'), (10, '2024-05-06');
REFRESH MATERIALIZED VIEW busy;
REFRESH MATERIALIZED VIEW at_the_top;

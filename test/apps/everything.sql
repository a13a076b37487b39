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
COMMENT ON MATERIALIZED VIEW busy IS 'the ranking';
COMMENT ON COLUMN busy.rank IS 'from 1';
COMMENT ON COLUMN "Back Office".place.street IS 'with the number';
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


-- Stored code. It comes after the rows, so that no trigger has changed them.
CREATE FUNCTION slug(text) RETURNS text LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$SELECT lower(replace($1, ' ', '-'))$$;
CREATE FUNCTION slug(mood, VARIADIC rest int[]) RETURNS text LANGUAGE sql STABLE LEAKPROOF COST 7 AS 'SELECT $1::text || $2[1]';
CREATE FUNCTION "Back Office"."Split"(whole price, INOUT "at" varchar DEFAULT 'x', OUT feels mood, lots int8 DEFAULT 1 + 2)
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, "Back Office" SET work_mem = '2MB'
    AS $$BEGIN feels := 'sad'; /* $function$ */ END$$;
CREATE FUNCTION books_of(a author) RETURNS TABLE (id bigint, "Title" text) LANGUAGE sql STABLE ROWS 5
    AS 'SELECT id, title FROM public.book WHERE author = a.id';
CREATE FUNCTION twice(anyelement) RETURNS SETOF anyelement LANGUAGE sql AS 'VALUES ($1), ($1)';
CREATE FUNCTION plus(a int, b numeric DEFAULT 1) RETURNS numeric IMMUTABLE RETURN a + b;
CREATE FUNCTION longest(int) RETURNS text BEGIN ATOMIC SELECT 1; SELECT title FROM book WHERE size > $1 ORDER BY size DESC LIMIT 1; END;
CREATE PROCEDURE restock(n int, OUT total bigint) LANGUAGE plpgsql AS 'BEGIN total := n; END';
CREATE PROCEDURE forget(room int) BEGIN ATOMIC
    DELETE FROM booking WHERE booking.room = forget.room;
    INSERT INTO booking (room) VALUES (room + 1);
    UPDATE booking b SET room = 2, during = NULL WHERE b.room = 1;
END;
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER touch BEFORE INSERT OR UPDATE OF title, kind ON book FOR EACH ROW WHEN (slug(NEW.title) <> '') EXECUTE FUNCTION touch('it''s', 2);
CREATE TRIGGER changed AFTER UPDATE ON author FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION touch();
CREATE TRIGGER "All" AFTER UPDATE ON author REFERENCING OLD TABLE was NEW TABLE "Is" EXECUTE FUNCTION touch();
CREATE TRIGGER emptied BEFORE TRUNCATE OR DELETE ON booking EXECUTE FUNCTION touch();
CREATE TRIGGER same BEFORE UPDATE ON booking FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
CREATE CONSTRAINT TRIGGER late AFTER DELETE ON booking FROM book INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TRIGGER sold AFTER INSERT ON sale FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TRIGGER instead INSTEAD OF INSERT ON by_author FOR EACH ROW EXECUTE FUNCTION touch();
ALTER TABLE booking DISABLE TRIGGER emptied, ENABLE ALWAYS TRIGGER same;
ALTER TABLE old_sale ENABLE REPLICA TRIGGER sold;
CREATE INDEX ON author (slug(name));
CREATE TABLE tag (name text DEFAULT slug('No Name') CHECK (slug(name) = name), weight numeric GENERATED ALWAYS AS (plus(length(name))) STORED);
CREATE VIEW shelves AS SELECT slug(a.feels, 1, 2), b."Title", plus(b => 2, a => a.id) FROM author a, books_of(a) b;
COMMENT ON FUNCTION slug(text) IS 'for links';
COMMENT ON PROCEDURE restock IS 'at night';
COMMENT ON TRIGGER touch ON book IS 'first';
REVOKE EXECUTE ON FUNCTION "Back Office"."Split" FROM PUBLIC;
CREATE FUNCTION note_command() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
CREATE EVENT TRIGGER noted ON ddl_command_end WHEN TAG IN ('DROP TABLE', 'create view') EXECUTE FUNCTION note_command();
ALTER EVENT TRIGGER noted DISABLE;
CREATE FUNCTION longer(text, text) RETURNS text LANGUAGE sql IMMUTABLE STRICT AS 'SELECT CASE WHEN length($2) > length($1) THEN $2 ELSE $1 END';
CREATE AGGREGATE longest_of(text) (SFUNC = longer, STYPE = text, FINALFUNC = slug, COMBINEFUNC = longer, INITCOND = '', PARALLEL = SAFE);
CREATE AGGREGATE total(n int) (SFUNC = int4pl, STYPE = int, MSFUNC = int4pl, MINVFUNC = int4mi, MSTYPE = int, MINITCOND = 0, SORTOP = <);
CREATE FUNCTION alike(text, text) RETURNS bool LANGUAGE sql IMMUTABLE RETURN slug($1) = slug($2);
CREATE OPERATOR ~=~ (LEFTARG = text, RIGHTARG = text, FUNCTION = alike, COMMUTATOR = ~=~, RESTRICT = eqsel, JOIN = eqjoinsel);
CREATE OPERATOR "Back Office".# (RIGHTARG = text, FUNCTION = slug);
CREATE FUNCTION score(mood) RETURNS int LANGUAGE sql IMMUTABLE RETURN CASE $1 WHEN 'sad' THEN 0 ELSE 1 END;
CREATE CAST (mood AS int) WITH FUNCTION score(mood) AS ASSIGNMENT;
CREATE CAST (varchar AS mood) WITH INOUT AS IMPLICIT;
CREATE VIEW summary AS SELECT longest_of(OPERATOR("Back Office".#) name), total(feels::int) FROM author WHERE name ~=~ 'bob';
COMMENT ON AGGREGATE total(int) IS 'a sum';
COMMENT ON OPERATOR ~=~ (text, text) IS 'alike';
COMMENT ON CAST (mood AS int) IS 'a score';

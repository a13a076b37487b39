-- INSTEAD OF triggers.
CREATE TABLE country (id int PRIMARY KEY, name text); CREATE TABLE city (id serial PRIMARY KEY, name text, country int REFERENCES country); INSERT INTO country VALUES (1, 'X'), (2, 'Y')
CREATE VIEW v AS SELECT city.id, city.name, country.name AS country, 'k' AS kind FROM city JOIN country ON country.id = city.country; ALTER VIEW v ALTER country SET DEFAULT 'Y'
CREATE FUNCTION write_city() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  IF TG_OP = 'DELETE' THEN DELETE FROM city WHERE id = OLD.id; RETURN OLD; END IF;
  IF NEW.name IS NULL THEN RETURN NULL; END IF;
  IF TG_OP = 'INSERT' THEN INSERT INTO city (name, country) SELECT NEW.name, id FROM country WHERE name = NEW.country RETURNING id INTO NEW.id;
  ELSE UPDATE city SET name = NEW.name WHERE id = OLD.id; END IF; RETURN NEW; END $$
CREATE TRIGGER bs BEFORE INSERT OR UPDATE OR DELETE ON v EXECUTE FUNCTION tell(); CREATE TRIGGER "as" AFTER INSERT OR UPDATE OR DELETE ON v EXECUTE FUNCTION tell()
CREATE TRIGGER a BEFORE INSERT ON city EXECUTE FUNCTION tell()
CREATE TRIGGER w INSTEAD OF INSERT OR UPDATE OR DELETE ON v FOR EACH ROW EXECUTE FUNCTION write_city(); CREATE TRIGGER x INSTEAD OF INSERT OR UPDATE OR DELETE ON v FOR EACH ROW EXECUTE FUNCTION tell()
INSERT INTO v (name, country) VALUES ('a', 'X'), (NULL, 'X'), ('b', DEFAULT) RETURNING *, v
INSERT INTO v AS n (name) SELECT name || '2' FROM v WHERE id = 1 ON CONFLICT DO NOTHING RETURNING n.id
INSERT INTO v (id) VALUES (1) ON CONFLICT (id) DO NOTHING
UPDATE v SET name = name || '!' WHERE country = 'X' RETURNING *
UPDATE v SET name = NULL
UPDATE v SET name = (SELECT max(name) FROM v w WHERE w.id < v.id) FROM (VALUES (2), (2)) s (k) WHERE id = k RETURNING k, name
WITH gone AS (DELETE FROM v WHERE id = 3 RETURNING *) TABLE gone
COPY v (name, country) FROM STDIN (FORMAT csv) <<< c,X d,Y
TABLE v
CREATE OR REPLACE VIEW v AS SELECT city.id, city.name, country.name AS country, 'k' AS kind, 1 AS one FROM city JOIN country ON country.id = city.country; DELETE FROM v WHERE id = 5
-- A view that is written automatically, over one with triggers.
CREATE VIEW top AS SELECT name AS title, id, country FROM v WHERE country = 'X' WITH CHECK OPTION; CREATE TRIGGER bs BEFORE INSERT ON top EXECUTE FUNCTION tell()
INSERT INTO top (title, country) VALUES ('e', 'X') RETURNING *
INSERT INTO top (title) VALUES ('f')
UPDATE top SET title = upper(title) WHERE id = 1 RETURNING *
DELETE FROM top WHERE id IN (2, 4)
-- Without an INSTEAD OF trigger, only the triggers of the table fire.
CREATE VIEW simple AS SELECT name, country FROM city; CREATE TRIGGER bs BEFORE INSERT OR DELETE ON simple EXECUTE FUNCTION tell()
CREATE TRIGGER d INSTEAD OF DELETE ON simple FOR EACH ROW EXECUTE FUNCTION tell(); INSERT INTO simple VALUES ('g', 1); DELETE FROM simple WHERE name = 'g'; SELECT count(*) FROM simple
COPY simple FROM STDIN
CREATE VIEW totals AS SELECT country, count(*) FROM city GROUP BY 1; CREATE TRIGGER u INSTEAD OF UPDATE ON totals FOR EACH ROW EXECUTE FUNCTION tell()
UPDATE totals SET count = 0 WHERE country = 2
-- code only
DELETE FROM totals
-- The user needs privileges on the view only, and on what the trigger uses.
CREATE ROLE trigger_viewer
SET ROLE trigger_viewer; UPDATE totals SET count = 0
GRANT UPDATE (count) ON totals TO trigger_viewer; SET ROLE trigger_viewer; UPDATE totals SET count = 0 WHERE false; RESET ROLE
SET ROLE trigger_viewer; UPDATE totals SET country = 0
SET ROLE trigger_viewer; UPDATE totals SET count = count + 1
DROP VIEW totals
DROP ROLE trigger_viewer

-- Definitions as release 0.4.1 (e0bc008) stored them. Run with -v backup=file://DIR/one/backup.
CREATE ROLE reader;
CREATE SCHEMA shop;
CREATE TABLE shop.stock (what text);
INSERT INTO shop.stock VALUES ('old');
CREATE VIEW seen AS SELECT what FROM shop.stock;
ALTER TABLE shop.stock RENAME TO stock_old;
CREATE TABLE shop.stock (what text);
INSERT INTO shop.stock VALUES ('new');
-- From here on that release reads the wrong table through the view.
ALTER SCHEMA shop RENAME TO store;

CREATE TABLE doc (id int PRIMARY KEY, team int);
CREATE TABLE member (who int, crew int);
INSERT INTO doc VALUES (1, 1), (2, 2);
INSERT INTO member VALUES (7, 1);
CREATE POLICY mine ON doc USING (EXISTS (SELECT FROM member WHERE crew = team)) WITH CHECK (id > 0);
ALTER TABLE doc ENABLE ROW LEVEL SECURITY;
GRANT ALL ON doc, member TO reader;

CREATE SCHEMA far;
CREATE TABLE target (a int);
CREATE TYPE colour AS ENUM ('red');
CREATE DOMAIN kind AS regtype DEFAULT 'colour';
CREATE TABLE named (r regclass DEFAULT 'target', s regnamespace DEFAULT 'far', l regclass[] DEFAULT '{target}', k kind,
                    c colour CHECK (c::text <> 'colour'::regtype::text AND c = 'red'));
CREATE VIEW naming AS SELECT 'colour'::regtype::text AS t, coalesce(NULL::regclass, 'target')::text AS r;
BACKUP DATABASE sherd TO :'backup';

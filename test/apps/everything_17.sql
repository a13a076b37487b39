
-- What PostgreSQL 16 and 17 added. It follows everything.sql.
CREATE VIEW one_table AS SELECT DISTINCT ON (b.kind) title AS kind, size FROM book b WHERE id IN (SELECT book FROM sale) ORDER BY b.kind, title;
CREATE VIEW pairs (a, b) AS VALUES (1, 'one');
CREATE VIEW targets AS SELECT DISTINCT attname, attstattarget, attinhcount FROM pg_attribute WHERE attrelid = 1259;
CREATE TABLE document (
    id int PRIMARY KEY DEFAULT 1_000, body text STORAGE EXTERNAL CHECK (body IS JSON OBJECT WITH UNIQUE KEYS), flags int DEFAULT 0xFF,
    title text GENERATED ALWAYS AS (JSON_VALUE(body::jsonb, '$.title' DEFAULT 'none' ON EMPTY)) STORED, made jsonb DEFAULT JSON_OBJECT('v': 1 RETURNING jsonb));
ALTER TABLE tag ALTER weight SET EXPRESSION AS (plus(length(name), 2));
CREATE INDEX ON document (JSON_VALUE(made, '$.v' RETURNING int)) WHERE JSON_EXISTS(made, '$.v ? (@.integer() > 0)');
INSERT INTO document (body) VALUES ('{"title": "One", "parts": [{"n": 1, "tags": ["a", "b"]}]}');
CREATE VIEW parts AS SELECT d.id, p.* FROM document d,
    JSON_TABLE(d.body::jsonb, '$.parts[*]' COLUMNS (place FOR ORDINALITY, n int, NESTED '$.tags[*]' COLUMNS (tag text PATH '$'))) p;
CREATE VIEW digest AS SELECT any_value(title), JSON_ARRAYAGG(id ORDER BY id), JSON_OBJECTAGG(title: flags ABSENT ON NULL),
    JSON_QUERY(any_value(made), '$.v' WITH WRAPPER), JSON_SERIALIZE(JSON_ARRAY(1, NULL NULL ON NULL)), JSON_SCALAR(1) FROM document;
CREATE VIEW unnamed AS SELECT n, pg_input_is_valid('x', 'int'), SYSTEM_USER, now() AT LOCAL AS here FROM (SELECT 1 AS n);
CREATE PROCEDURE tidy() BEGIN ATOMIC
    MERGE INTO document d USING book b ON b.id = d.id WHEN MATCHED THEN UPDATE SET flags = d.flags + 1 WHEN NOT MATCHED BY SOURCE THEN DELETE
    RETURNING merge_action(), d.id;
END;
CREATE DOMAIN label AS text;
ALTER DOMAIN label ADD NOT NULL;
GRANT MAINTAIN ON document TO PUBLIC;

-- SQL/JSON in a stored definition keeps its meaning when it has nothing but a clause that says the default.
CREATE TABLE t (id int, s text)
INSERT INTO t VALUES (1, '[1]'), (2, NULL)
CREATE VIEW made AS SELECT JSON_ARRAY(id, s ABSENT ON NULL)::text a, JSON(s || ' ' WITHOUT UNIQUE KEYS)::text b, JSON_ARRAY(RETURNING text) c, JSON_ARRAY()::text d FROM t
SELECT * FROM made
CREATE VIEW gathered AS SELECT JSON_ARRAYAGG(s ORDER BY id DESC ABSENT ON NULL)::text FROM t
SELECT * FROM gathered
CREATE VIEW opened AS SELECT id, n FROM t, LATERAL JSON_TABLE(s, '$[*]' COLUMNS (n int PATH '$')) j
SELECT * FROM opened
CREATE VIEW sources AS SELECT * FROM JSON_VALUE('[5]', '$[0]' RETURNING int) a, JSON_OBJECT('k': 1 RETURNING text) b
SELECT * FROM sources

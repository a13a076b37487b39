CREATE TABLE seen (id int PRIMARY KEY, old_name text);
INSERT INTO seen VALUES (1, 'a'), (-1, 'b');
CREATE VIEW positive WITH (security_barrier, security_invoker) AS SELECT * FROM seen WHERE id > 0 WITH CHECK OPTION;
CREATE VIEW grouped AS SELECT id, old_name, 'seen'::regclass AS t FROM seen GROUP BY id;
CREATE MATERIALIZED VIEW kept AS TABLE positive;
CREATE UNIQUE INDEX ON kept (id);
CREATE MATERIALIZED VIEW unfilled AS TABLE kept WITH NO DATA;
ALTER TABLE seen RENAME old_name TO name;
ALTER VIEW positive ALTER id SET DEFAULT 5;
COMMENT ON VIEW positive IS 'view';
COMMENT ON RULE "_RETURN" ON positive IS 'rule';
-- proof
INSERT INTO positive DEFAULT VALUES; REFRESH MATERIALIZED VIEW kept; TABLE kept;
INSERT INTO positive VALUES (-2); -- 44000
TABLE unfilled; -- 55000
DROP TABLE seen; -- 2BP01

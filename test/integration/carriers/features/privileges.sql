CREATE TABLE secret (id int, who name);
INSERT INTO secret VALUES (1, 'guest'), (2, 'keeper');
ALTER TABLE secret OWNER TO keeper, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON secret TO guest USING (who = current_user);
CREATE POLICY small ON secret AS RESTRICTIVE FOR UPDATE USING (true) WITH CHECK (id < 5);
GRANT SELECT, UPDATE (id) ON secret TO guest WITH GRANT OPTION;
COMMENT ON POLICY own ON secret IS 'policy';
-- proof
SET ROLE guest; UPDATE secret SET id = 3 RETURNING *;
SET ROLE guest; UPDATE secret SET id = 9; -- 42501

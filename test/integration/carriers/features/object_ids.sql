CREATE VIEW named AS SELECT 1 AS one;
CREATE FUNCTION named(int) RETURNS int RETURN 1;
CREATE TABLE ids (c regclass PRIMARY KEY, t regtype[], n regnamespace, r regrole, p regprocedure, a aclitem);
INSERT INTO ids VALUES ('named', '{named,int4}', 'public', 'guest', 'named(int)', 'guest=r/keeper');
GRANT SELECT ON ids TO guest, keeper;
-- proof
SELECT r FROM ids WHERE c = 'named'::regclass;
-- change
INSERT INTO ids VALUES ('ids');

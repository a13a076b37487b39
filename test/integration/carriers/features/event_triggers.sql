CREATE FUNCTION forbid() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';
CREATE EVENT TRIGGER forbid ON ddl_command_start WHEN TAG IN ('DROP COLLATION') EXECUTE FUNCTION forbid();
COMMENT ON EVENT TRIGGER forbid IS 'event trigger';
-- proof
DROP COLLATION IF EXISTS nothing; -- 22012

-- no migration
SELECT lo_from_bytea(900001, 'large');
ALTER LARGE OBJECT 900001 OWNER TO keeper;
GRANT SELECT ON LARGE OBJECT 900001 TO guest;
COMMENT ON LARGE OBJECT 900001 IS 'large object';
-- proof
SET ROLE guest; SELECT lo_get(900001)::text;
SET ROLE guest; SELECT lo_unlink(900001); -- 42501

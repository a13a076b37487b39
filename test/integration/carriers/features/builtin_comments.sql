COMMENT ON LANGUAGE sql IS 'built-in language';
COMMENT ON TYPE int4 IS 'built-in type';
COMMENT ON COLLATION "C" IS 'built-in collation';
COMMENT ON ACCESS METHOD btree IS 'built-in access method';
COMMENT ON OPERATOR CLASS int4_ops USING btree IS 'built-in operator class';
COMMENT ON TEXT SEARCH PARSER "default" IS 'built-in parser';
COMMENT ON TEXT SEARCH TEMPLATE simple IS 'built-in template';

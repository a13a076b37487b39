-- no migration
CREATE UNLOGGED TABLE scratch (n serial);
INSERT INTO scratch DEFAULT VALUES;

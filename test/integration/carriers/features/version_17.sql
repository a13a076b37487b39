-- no migration
SET sherd.postgres_version = 17;
CREATE VIEW newer AS SELECT collname FROM pg_collation WHERE oid = 100;
RESET sherd.postgres_version;

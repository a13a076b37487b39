-- The setting that this folder runs with. PostgreSQL takes it for a user's own setting.
SHOW sherd.postgres_version

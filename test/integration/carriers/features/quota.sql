-- no migration
ALTER DATABASE :database SET sherd.storage_quota = '50GB';

-- no migration
CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=:port user=sherd' PUBLICATION p WITH (connect = false, slot_name = NONE);

-- no migration
CREATE PUBLICATION everything FOR ALL TABLES WITH (publish = 'insert');

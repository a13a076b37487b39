-- no migration
CREATE TABLE streamed (id int PRIMARY KEY);
SELECT pg_create_logical_replication_slot(current_database(), 'test_decoding');
INSERT INTO streamed VALUES (1);
-- proof
INSERT INTO streamed VALUES (2) RETURNING id;


-- What PostgreSQL 16 and 17 added. It follows everything.sql.
CREATE VIEW one_table AS SELECT DISTINCT ON (b.kind) title AS kind, size FROM book b WHERE id IN (SELECT book FROM sale) ORDER BY b.kind, title;
CREATE VIEW pairs (a, b) AS VALUES (1, 'one');
CREATE VIEW targets AS SELECT attname, attstattarget, attinhcount FROM pg_attribute WHERE attrelid = 'book'::regclass;
CREATE VIEW checkpoints AS SELECT num_timed FROM pg_stat_checkpointer;

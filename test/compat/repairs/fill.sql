CREATE TABLE t (id int PRIMARY KEY, v text);
INSERT INTO t SELECT g, 'row-' || g || '-' || md5(g::text) FROM generate_series(1, 3000) g;
-- After a restart, a bit of row 1500 was flipped in its table file, and a read found that. Then:
-- INSERT INTO t VALUES (3001, 'late');

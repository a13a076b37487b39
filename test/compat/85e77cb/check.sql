\ir ../d8363f1/check.sql
RESET ROLE;
SELECT left(v, 2), count(*), sum(length(v)) FROM pieces GROUP BY 1 ORDER BY 1;
SELECT count(*), sum(id) FROM pieces WHERE k = 3;
SELECT length(v), md5(v) FROM long_rows;
SELECT count(*), sum(id) FROM moved;
SELECT n_distinct FROM pg_stats WHERE tablename = 'pieces' AND attname = 'k';

SET timezone = 'UTC'
PREPARE moment AS SELECT extract(epoch FROM timestamptz '1970-01-01 00:00')::int, date '01/02/2020' - date '2020-01-01', timestamptz '2020-01-01 00:00+00'::text
EXECUTE moment
SET timezone = 'Asia/Tokyo'
SET datestyle = 'ISO, DMY'
EXECUTE moment
RESET datestyle
SET timezone = 'UTC'
CREATE TABLE moments (id int PRIMARY KEY, at timestamptz)
INSERT INTO moments VALUES (1, '2020-01-01 20:00+00')
PREPARE shown AS SELECT id FROM moments WHERE at::text LIKE '2020-01-02%'
EXECUTE shown
SET timezone = 'Asia/Tokyo'
EXECUTE shown
SET timezone = 'UTC'
DEALLOCATE ALL
CREATE TABLE fresh (n int); SELECT n FROM fresh WHERE 1 / 0 = 1
SELECT to_regclass('fresh') IS NULL

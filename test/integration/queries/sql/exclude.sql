CREATE EXTENSION btree_gist
CREATE TABLE booking (id int PRIMARY KEY, room int, during int4range, cancelled bool DEFAULT false, EXCLUDE USING gist (during WITH &&, room WITH =) WHERE (NOT cancelled))
INSERT INTO booking VALUES (1, 1, '[10,20)'), (2, 1, '[20,30)'), (3, 2, '[10,30)'), (4, 1, 'empty'), (5, 1, 'empty'), (6, NULL, '[10,20)'), (7, 1, NULL)
INSERT INTO booking VALUES (8, 1, '[29,31)')
INSERT INTO booking VALUES (8, 1, '[0,10]')
INSERT INTO booking VALUES (8, 1, '[10,20)')
INSERT INTO booking VALUES (8, 2, '(,)')
INSERT INTO booking VALUES (8, 3, '[1,9)'), (9, 3, '[5,6)')
INSERT INTO booking VALUES (8, 1, '[0,100)', true)
UPDATE booking SET cancelled = false WHERE id = 8
UPDATE booking SET during = '[5,20)', id = 0 WHERE id = 1
UPDATE booking SET room = 2 WHERE id = 2
INSERT INTO booking VALUES (10, 1, '[25,35)'), (11, 1, '[30,40)'), (12, 1, '[39,41)'), (2, 1, '[50,60)'), (13, 1, '[55,56)') ON CONFLICT DO NOTHING RETURNING id
INSERT INTO booking VALUES (14, 1, '[25,35)') ON CONFLICT ON CONSTRAINT booking_during_room_excl DO NOTHING
INSERT INTO booking VALUES (14, 1, '[25,35)') ON CONFLICT ON CONSTRAINT booking_during_room_excl DO UPDATE SET room = 9
INSERT INTO booking VALUES (14, 1, '[25,35)') ON CONFLICT (id) DO NOTHING
INSERT INTO booking SELECT 100 + g, 10 + g % 3, int4range(g * 37 % 500, g * 37 % 500 + g % 9) FROM generate_series(1, 300) g ON CONFLICT DO NOTHING RETURNING id
INSERT INTO booking SELECT 1000 + g, 20, int4range(g, g + 1 + (g = 77)::int) FROM generate_series(1, 200) g
SELECT id FROM booking WHERE room = 1 AND NOT cancelled AND during && '[19,21)'
SELECT conname, contype, conkey, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true), pg_get_indexdef(conindid) FROM pg_constraint WHERE conrelid = 'booking'::regclass
SELECT indisexclusion, indisunique, indkey FROM pg_index WHERE indrelid = 'booking'::regclass
ALTER TABLE booking ALTER room TYPE bigint USING room / 100
ALTER TABLE booking ALTER room TYPE bigint
CREATE TABLE twin (LIKE booking INCLUDING ALL)
INSERT INTO twin VALUES (1, 1, '[1,3)'), (2, 1, '[2,4)')
DROP INDEX booking_during_room_excl
ALTER TABLE booking DROP CONSTRAINT booking_during_room_excl
ALTER TABLE booking ADD EXCLUDE USING gist (room WITH =, during WITH &&)
-- Expressions, deferred
CREATE TABLE shift (who text, since timestamptz, until timestamptz)
INSERT INTO shift VALUES ('Ann', '2024-01-01 08:00Z', '2024-01-01 12:00Z'), ('ann', '2024-01-01 12:00Z', NULL)
ALTER TABLE shift ADD CONSTRAINT once EXCLUDE USING gist (lower(who) WITH =, tstzrange(since, until, '[)') WITH &&) DEFERRABLE INITIALLY DEFERRED
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'once'
INSERT INTO shift VALUES ('ANN', '2030-01-01Z', '2030-01-02Z')
INSERT INTO shift VALUES ('Bob', '2030-01-01Z', '2030-01-02Z') ON CONFLICT DO NOTHING
BEGIN; INSERT INTO shift VALUES ('ANN', '2030-01-01Z', '2030-01-02Z'); UPDATE shift SET until = '2030-01-01Z' WHERE until IS NULL; COMMIT
BEGIN; UPDATE shift SET until = until + '1 microsecond' WHERE who = 'Ann'; SET CONSTRAINTS once IMMEDIATE
ROLLBACK
SELECT who FROM shift
-- Other operators
CREATE TABLE pen (n int, kind text, tag text, EXCLUDE USING gist (n WITH =, kind WITH <>), EXCLUDE USING hash (tag WITH =))
INSERT INTO pen VALUES (1, 'goat', 'a'), (1, 'goat', 'b'), (2, 'wolf', NULL)
INSERT INTO pen VALUES (1, 'wolf', 'c')
INSERT INTO pen VALUES (3, 'wolf', 'a')
ALTER TABLE pen ADD EXCLUDE (n WITH <)
ALTER TABLE pen ADD EXCLUDE (n WITH &&)
CREATE TABLE plot (x int4range, y int4range, EXCLUDE USING gist (x WITH &&, y WITH &&))
INSERT INTO plot VALUES ('[0,9)', '[0,1)'), ('[1,2)', '[1,2)'), ('[2,3)', '[2,3)')
INSERT INTO plot VALUES ('[8,9)', '[0,5)')
CREATE TABLE zone (net cidr, m int4multirange, name text COLLATE "en-x-icu", r numrange, EXCLUDE USING gist (net inet_ops WITH &&), EXCLUDE USING gist (m WITH &&), EXCLUDE USING gist (name WITH =, r WITH &&))
INSERT INTO zone VALUES ('10.0.0.0/8', '{[1,2),[8,9)}', 'a', '[1,2.0]'), ('11.0.0.0/8', '{[3,4)}', 'A', '(,5)')
INSERT INTO zone (net) VALUES ('10.2.0.0/16')
INSERT INTO zone (m) VALUES ('{[7,9)}')
INSERT INTO zone (name, r) VALUES ('a', '(2,3)')
INSERT INTO zone (name, r) VALUES ('a', '[2.00,2]')
CREATE TYPE hours AS RANGE (subtype = time)
CREATE TABLE opening (h hours, EXCLUDE USING gist (h WITH &&))
INSERT INTO opening VALUES ('[08:00,12:00)'), ('[12:00,13:00)')
INSERT INTO opening VALUES ('[11:00,11:30)')

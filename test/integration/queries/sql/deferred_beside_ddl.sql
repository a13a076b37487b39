-- A deferred unique key keeps its table from being changed only while it has a duplicate.
CREATE TABLE seat (id int PRIMARY KEY, place int UNIQUE DEFERRABLE INITIALLY DEFERRED)
BEGIN
INSERT INTO seat VALUES (1, 1), (2, 2)
ALTER TABLE seat ADD note text
UPDATE seat SET place = place + 10
CREATE INDEX ON seat (note)
INSERT INTO seat VALUES (3, 3)
ALTER TABLE seat ALTER place TYPE bigint
COMMIT
SELECT * FROM seat
BEGIN
INSERT INTO seat VALUES (4, 4)
TRUNCATE seat
INSERT INTO seat VALUES (5, 5), (6, 5)
SAVEPOINT before
ALTER TABLE seat ADD other text
ROLLBACK TO before
COMMIT
-- A key that held when the table was changed is checked again for a later row.
BEGIN
INSERT INTO seat VALUES (7, 7)
ALTER TABLE seat ADD other text
INSERT INTO seat VALUES (8, 7)
COMMIT
-- So is one that held only under a savepoint.
BEGIN
INSERT INTO seat VALUES (7, 7), (8, 7)
SAVEPOINT before
DELETE FROM seat WHERE id = 8
DO $$ BEGIN ALTER TABLE seat ADD other text; EXCEPTION WHEN object_in_use THEN NULL; END $$
ROLLBACK TO before
COMMIT
SELECT * FROM seat
-- REINDEX goes on beside pending checks, and they are made all the same.
CREATE TABLE ticket (id int PRIMARY KEY, seat int UNIQUE REFERENCES seat DEFERRABLE INITIALLY DEFERRED)
BEGIN
INSERT INTO ticket VALUES (1, 20)
REINDEX TABLE ticket
REINDEX INDEX ticket_pkey
INSERT INTO seat VALUES (20, 20)
COMMIT
BEGIN
INSERT INTO ticket VALUES (2, 21)
REINDEX TABLE ticket
REINDEX INDEX ticket_pkey
COMMIT
BEGIN
DELETE FROM seat
REINDEX TABLE seat
REINDEX INDEX seat_pkey
COMMIT
BEGIN
INSERT INTO seat VALUES (21, 20)
REINDEX TABLE seat
ROLLBACK
SELECT * FROM ticket, seat

-- The types pg_snapshot and txid_snapshot, and their functions. transactions/test_snapshots.py has several sessions.
SELECT '12:13:'::pg_snapshot, '12:18:14,16'::pg_snapshot, '12:16:14,14'::txid_snapshot, '12:12:'::txid_snapshot, ' 12: 14:12,'::pg_snapshot
SELECT '1:9223372036854775807:3'::pg_snapshot, '{"10:20:11,12",5:5:}'::pg_snapshot[], '3:9:4'::txid_snapshot::text::pg_snapshot
SELECT '31:12:'::pg_snapshot
SELECT '0:1:'::pg_snapshot
SELECT '12:13:0'::pg_snapshot
SELECT '12:16:14,13'::txid_snapshot
SELECT '12:16:16'::pg_snapshot
SELECT '12:16'::pg_snapshot
SELECT '12:16:13;14'::pg_snapshot
SELECT '12:16:13,,14'::pg_snapshot
SELECT ''::pg_snapshot
CREATE TABLE ticks (id int PRIMARY KEY, new pg_snapshot, old txid_snapshot)
INSERT INTO ticks SELECT id, s::pg_snapshot, s::txid_snapshot FROM (VALUES (1, '12:13:'), (2, '12:20:13,15,18'), (3, NULL), (4, '100001:100009:100001,100007,100008')) v (id, s)
SELECT *, pg_snapshot_xmin(new), pg_snapshot_xmax(new), txid_snapshot_xmin(old), txid_snapshot_xmax(old), to_json(new) FROM ticks ORDER BY id
SELECT id, pg_snapshot_xip(new), txid_snapshot_xip(old) FROM ticks ORDER BY 1, 2
SELECT id, x FROM ticks, txid_snapshot_xip(old) x ORDER BY 1, 2
SELECT id, x, pg_visible_in_snapshot(x::text::xid8, new), txid_visible_in_snapshot(x, old) FROM ticks, generate_series(11, 21) x ORDER BY 1, 2
SELECT id FROM ticks WHERE txid_visible_in_snapshot(15, old) OR pg_snapshot_xmax(new) < '14' ORDER BY id
SELECT new = new FROM ticks
SELECT old FROM ticks ORDER BY old
SELECT DISTINCT new FROM ticks
CREATE INDEX ON ticks (new)
SELECT pg_typeof(pg_current_snapshot()), pg_typeof(txid_current_snapshot()), pg_snapshot_xmin(pg_current_snapshot()) <= pg_snapshot_xmax(pg_current_snapshot())
SELECT pg_current_xact_id() >= pg_snapshot_xmin(pg_current_snapshot()), txid_visible_in_snapshot(txid_current(), txid_current_snapshot())
CREATE TABLE taken (id int PRIMARY KEY, writer xid8 DEFAULT pg_current_xact_id(), seen pg_snapshot DEFAULT pg_current_snapshot())
INSERT INTO taken VALUES (1)
INSERT INTO taken VALUES (2)
UPDATE taken SET writer = DEFAULT WHERE id = 0
SELECT a.id, b.id, pg_visible_in_snapshot(a.writer, b.seen), pg_xact_status(a.writer) FROM taken a, taken b ORDER BY 1, 2
UPDATE taken SET writer = pg_current_xact_id() WHERE id = 1
SELECT id FROM taken WHERE pg_visible_in_snapshot(writer, pg_current_snapshot()) ORDER BY writer
SELECT pg_xact_status('0'), pg_xact_status('1'), pg_xact_status('2'), txid_status(1), txid_status(2)
SELECT '-1'::xid8, '+5'::xid8, '-0'::xid8, pg_visible_in_snapshot('-3', '1:4:'), txid_visible_in_snapshot(-3, '1:4:')

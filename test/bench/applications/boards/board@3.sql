\set b random(0, 9999)
SELECT * FROM users WHERE id = md5('u' || :b::int)::uuid;
SELECT * FROM boards WHERE id = md5('b' || :b::int)::uuid;
SELECT c.*, u.name FROM cards c JOIN users u ON u.id = c.owner_id WHERE c.board_id = md5('b' || :b::int)::uuid ORDER BY c.updated_at DESC LIMIT 10;

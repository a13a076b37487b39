\set u random(0, 19999)
\set b :u % 10000
BEGIN;
INSERT INTO cards (board_id, owner_id, title, state, note_count, updated_at) VALUES (md5('b' || :b::int)::uuid, md5('u' || :u::int)::uuid, 'Call back', 0, 0, now()) RETURNING id;
UPDATE boards SET card_count = card_count + 1 WHERE id = md5('b' || :b::int)::uuid;
COMMIT;

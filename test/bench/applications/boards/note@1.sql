\set c random(0, 49999)
\set u :c % 20000
BEGIN;
SELECT state FROM cards WHERE id = md5('c' || :c::int)::uuid FOR UPDATE;
INSERT INTO notes (card_id, author_id, body, created_at) VALUES (md5('c' || :c::int)::uuid, md5('u' || :u::int)::uuid, 'Looks good.', now()) RETURNING id;
UPDATE cards SET note_count = note_count + 1, state = (state + 1) % 3, updated_at = now() WHERE id = md5('c' || :c::int)::uuid;
COMMIT;

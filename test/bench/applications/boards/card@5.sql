\set c random(0, 49999)
\set u :c % 20000
\set b :c % 10000
SELECT * FROM users WHERE id = md5('u' || :u::int)::uuid;
SELECT * FROM cards WHERE id = md5('c' || :c::int)::uuid;
SELECT * FROM boards WHERE id = md5('b' || :b::int)::uuid;
SELECT * FROM notes WHERE card_id = md5('c' || :c::int)::uuid ORDER BY created_at;

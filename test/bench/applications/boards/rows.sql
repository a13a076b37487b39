-- pgbench has only numbers, so the id of an initial row is a hash of its number.
INSERT INTO teams SELECT md5('t' || g)::uuid, 'team ' || g FROM generate_series(0, 1999) g;
INSERT INTO users SELECT md5('u' || g)::uuid, md5('t' || g % 2000)::uuid, g || '@example.com', md5(g::text)
    FROM generate_series(0, 19999) g;
INSERT INTO boards SELECT md5('b' || g)::uuid, md5('t' || g % 2000)::uuid, 'board ' || g, 5 FROM generate_series(0, 9999) g;
INSERT INTO cards SELECT md5('c' || g)::uuid, md5('b' || g % 10000)::uuid, md5('u' || g % 20000)::uuid, sha256(g::text::bytea)::text,
    g % 3, 2, timestamptz '2026-01-01' + g * interval '1 min' FROM generate_series(0, 49999) g;
INSERT INTO notes SELECT md5('n' || g)::uuid, md5('c' || g / 2)::uuid, md5('u' || g / 2 % 20000)::uuid, sha512(g::text::bytea)::text,
    timestamptz '2026-01-01' + g * interval '1 min' FROM generate_series(0, 99999) g;
CREATE UNIQUE INDEX ON users (email);
CREATE INDEX ON boards (team_id);
CREATE INDEX ON cards (board_id);
CREATE INDEX ON cards (owner_id);
CREATE INDEX ON notes (card_id);
ANALYZE teams; ANALYZE users; ANALYZE boards; ANALYZE cards; ANALYZE notes;

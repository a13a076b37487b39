-- delete 100 parents with two levels of cascade
DELETE FROM accounts WHERE number > :n % 100 * :unit / 100 AND number <= (:n % 100 + 1) * :unit / 100;
/* untimed */ INSERT INTO accounts SELECT md5('a' || g)::uuid, g, 'account ' || g
    FROM generate_series(1, :unit) g WHERE (g - 1) * 100 / :unit = :n % 100;
/* untimed */ INSERT INTO invoices SELECT md5('i' || g)::uuid, md5('a' || g * 7919 % :unit + 1)::uuid, :start + g * :minute,
    ARRAY['l' || g % 40, 'm' || g % 97], jsonb_build_object('region', 'r' || g % 50, 'terms', g % 7, 'reference', g)
    FROM generate_series(1::bigint, 10 * :unit) g WHERE g * 7919 % :unit * 100 / :unit = :n % 100;
/* untimed */ INSERT INTO lines SELECT md5('l' || g)::uuid, md5('i' || (g + 2) / 3)::uuid, g * 104729 % :unit, g * 13 % 20000 / 100.0,
    'article ' || g * 613 % 99991
    FROM generate_series(1::bigint, 30 * :unit) g WHERE (g + 2) / 3 * 7919 % :unit * 100 / :unit = :n % 100;
-- delete 20,000 rows of a time range
DELETE FROM payments WHERE at > :start + (:n % 25) * 2 * :unit * :minute AND at <= :start + (:n % 25 + 1) * 2 * :unit * :minute;
/* untimed */ INSERT INTO payments SELECT md5('p' || g)::uuid, :start + g * :minute, g * 7919 % (5 * :unit),
    (ARRAY['card', 'bank', 'cash'])[g % 3 + 1], g * 31 % 40000 / 100.0, 'payment ' || g || ' for the order that was placed in the shop'
    FROM generate_series((:n % 25)::bigint * 2 * :unit + 1, (:n % 25 + 1) * 2 * :unit) g;
-- delete 20,000 rows of a time range, with PostgreSQL's VACUUM
DELETE FROM payments WHERE at > :start + (25 + :n % 25) * 2 * :unit * :minute AND at <= :start + (25 + :n % 25 + 1) * 2 * :unit * :minute;
/* PostgreSQL */ VACUUM (INDEX_CLEANUP ON) payments;
/* untimed */ INSERT INTO payments SELECT md5('p' || g)::uuid, :start + g * :minute, g * 7919 % (5 * :unit),
    (ARRAY['card', 'bank', 'cash'])[g % 3 + 1], g * 31 % 40000 / 100.0, 'payment ' || g || ' for the order that was placed in the shop'
    FROM generate_series((25 + :n % 25)::bigint * 2 * :unit + 1, (25 + :n % 25 + 1) * 2 * :unit) g;
-- delete 20,000 rows of a time range in eight shards
DELETE FROM clicks WHERE at > :start + (:n % 20) * 2 * :unit * :minute AND at <= :start + (:n % 20 + 1) * 2 * :unit * :minute;
/* untimed */ INSERT INTO clicks SELECT md5('c' || g)::uuid, :start + g * :minute, g * 7919 % :unit, g % 900, '/products/' || g % 5000
    FROM generate_series((:n % 20)::bigint * 2 * :unit + 1, (:n % 20 + 1) * 2 * :unit) g;

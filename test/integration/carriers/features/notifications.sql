LISTEN bell;
NOTIFY bell, 'ring';
UNLISTEN bell;
-- proof
SELECT pg_notify('bell', 'again');

-- Release 0.11.0 ran this on one node, with -v backup=file://.../backup, and was then killed. The last change of the catalog is larger than
-- a log entry, so the log has it in pieces.
CREATE DATABASE wide;
\c wide
COMMENT ON LANGUAGE sql IS 'of wide';
SELECT format('CREATE TABLE t%s (id int PRIMARY KEY, v text DEFAULT %L)', i, repeat('x', 300000)) FROM generate_series(1, 32) i \gexec
INSERT INTO t32 VALUES (1);
\c sherd
COMMENT ON LANGUAGE sql IS 'of sherd';
CREATE ARCHIVE kept TO :'backup' FOR DATABASE wide;
VERIFY ARCHIVE kept RESTORE;
ALTER ARCHIVE kept PAUSE;
ALTER ARCHIVE kept SET (trial = '7d');
RESTORE DATABASE wide AS restored FROM kept;

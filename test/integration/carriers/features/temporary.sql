-- The session stays open, and no carrier may take these along.
CREATE TEMP TABLE fleeting (id serial PRIMARY KEY) ON COMMIT DELETE ROWS;
CREATE TEMP VIEW glimpse AS TABLE fleeting;
CREATE TYPE pg_temp.whim AS ENUM ('a');

-- The tables of the transfer programs. A row in transfers records that the transfer with this id has been made.
CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0));
CREATE TABLE transfers (id text PRIMARY KEY, made timestamptz NOT NULL DEFAULT now());
INSERT INTO accounts VALUES (1, 1000000), (2, 0);

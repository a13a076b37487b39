CREATE TABLE unchecked (id int PRIMARY KEY, other int REFERENCES unchecked);
ALTER TABLE unchecked DISABLE TRIGGER ALL;
-- proof
INSERT INTO unchecked VALUES (1, 2) RETURNING *;

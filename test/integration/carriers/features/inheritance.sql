CREATE TABLE vehicle (wheels int DEFAULT 4 CHECK (wheels > 0));
CREATE TABLE truck (load int) INHERITS (vehicle);
INSERT INTO truck VALUES (6, 1);
-- proof
INSERT INTO truck VALUES (0); -- 23514
-- change
UPDATE vehicle SET wheels = 8;

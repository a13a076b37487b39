-- no migration
CREATE TYPE grade AS ENUM ('a', 'e');
ALTER TYPE grade ADD VALUE 'c' BEFORE 'e';
ALTER TYPE grade ADD VALUE 'b' BEFORE 'c';
ALTER TYPE grade ADD VALUE 'd' BEFORE 'e';
CREATE TABLE graded (g grade) PARTITION BY HASH (g);
CREATE TABLE graded_0 PARTITION OF graded FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE graded_1 PARTITION OF graded FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO graded SELECT unnest(enum_range(NULL::grade));
CREATE TABLE logged (t regclass, y regtype) PARTITION BY LIST (t);
CREATE TABLE logged_graded PARTITION OF logged FOR VALUES IN ('graded') PARTITION BY LIST (y);
CREATE TABLE logged_grade PARTITION OF logged_graded FOR VALUES IN ('grade', 'int4');
INSERT INTO logged VALUES ('graded', 'grade');
-- proof
SELECT * FROM graded WHERE g = 'b';
INSERT INTO logged VALUES ('graded', 'int4') RETURNING tableoid::regclass;

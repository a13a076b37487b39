# Parents take each other's keys while a child comes. It has to stay with its parent.
tables {
  CREATE TABLE parent (id int PRIMARY KEY, name text) $SHARDED;
  CREATE TABLE child (id int PRIMARY KEY, parent_id int REFERENCES parent ON UPDATE CASCADE) $SHARDED;
}
setup {
  DELETE FROM child; DELETE FROM parent;
  INSERT INTO parent VALUES (2, 'a'); INSERT INTO parent VALUES (3, 'b'); INSERT INTO child VALUES (1, 2), (2, 3);
}
session s1
setup { BEGIN; }
step i1 { INSERT INTO child VALUES (3, 2); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step r2 { SELECT count(*) FROM parent; }
step u2 { UPDATE parent SET id = id - 1; }
step c2 { COMMIT; }
permutation i1 u2 c1 c2
permutation r2 i1 c1 u2 c2

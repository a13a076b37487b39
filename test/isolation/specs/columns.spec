# A read of one column does not conflict with a write of another, but write skew through the columns that were read does.
tables { CREATE TABLE shop (id int PRIMARY KEY, tax int, total int) $SHARDED; }
setup { DELETE FROM shop; INSERT INTO shop VALUES (1, 5, 0), (2, 7, 0); }
session s1
setup { BEGIN; }
step r1 { SELECT tax FROM shop WHERE id = 1; }
step w1 { UPDATE shop SET total = total + 1 WHERE id = 2; }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step r2 { SELECT sum(total) FROM shop; }
step total2 { UPDATE shop SET total = total + 10 WHERE id = 1; }
step tax2 { UPDATE shop SET tax = 6 WHERE id = 1; }
step c2 { COMMIT; }
permutation r1 r2 total2 c2 w1 c1
permutation r1 r2 w1 total2 c2 c1
permutation r1 r2 w1 total2 c1 c2
permutation r1 r2 tax2 c2 w1 c1
permutation r1 r2 w1 tax2 c2 c1
permutation r1 r2 w1 tax2 c1 c2

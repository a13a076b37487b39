# Phantoms through an inverted index: a new row, and a row that gains the term it lacked.
tables { CREATE TABLE post (id int PRIMARY KEY, tags text) $SHARDED; CREATE INDEX post_tags ON post USING gin (string_to_array(tags, '+')); }
setup { DELETE FROM post; INSERT INTO post VALUES (1, 'a'), (2, 'b'), (3, 'a+b'); }
session s1
setup { BEGIN; }
step r1 { SELECT count(*) FROM post WHERE string_to_array(tags, '+') @> ARRAY['a', 'b']; }
step i1 { INSERT INTO post VALUES (4, 'c'); }
step c1 { COMMIT; }
session s2
setup { BEGIN; }
step r2 { SELECT count(*) FROM post WHERE string_to_array(tags, '+') && ARRAY['c', 'd']; }
step u2 { UPDATE post SET tags = 'a+b' WHERE id = 1; }
step c2 { COMMIT; }

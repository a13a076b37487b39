# Only rows that pass all conditions stay locked, wherever the conditions are tested.
option noserial
level rc
tables {
    CREATE TABLE team (id int PRIMARY KEY, name text);
    CREATE TABLE task (id int PRIMARY KEY, team int, rank int, note text) $SHARDED;
    CREATE TABLE part (id int, v int) PARTITION BY RANGE (id);
    CREATE TABLE part1 PARTITION OF part FOR VALUES FROM (1) TO (3);
    CREATE TABLE part2 PARTITION OF part (PRIMARY KEY (id)) FOR VALUES FROM (3) TO (9);
    CREATE VIEW ranked AS SELECT t.id + 100 AS n, rank, name FROM task t JOIN team m ON m.id = t.team;
}
setup {
    DELETE FROM team; DELETE FROM task; DELETE FROM part;
    INSERT INTO team VALUES (2, 'b'), (3, 'c'), (4, 'd');
    INSERT INTO task SELECT n, n, n % 3, '' FROM generate_series(1, 4) n;
    INSERT INTO part SELECT n, n FROM generate_series(1, 4) n;
}
session s1
setup { BEGIN; }
step from { UPDATE task t SET note = 'x' FROM team m WHERE m.id = t.team AND m.name = 'b'; }
step in { UPDATE task SET note = 'x' WHERE team IN (SELECT id FROM team WHERE name = 'c'); }
step values { UPDATE task SET note = 'x' FROM (VALUES (1, 1), (2, 0)) v (i, r) WHERE id = i AND rank = r; }
step anti { DELETE FROM task t WHERE NOT EXISTS (SELECT FROM team m WHERE m.id = t.team); }
step using { DELETE FROM part p USING team m WHERE m.id = p.v AND m.name < 'd'; }
step join { SELECT t.id FROM task t JOIN team m ON m.id = t.team WHERE m.name = 'b' FOR UPDATE; }
step left { SELECT t.id FROM task t LEFT JOIN team m ON m.id = t.team WHERE m.id IS NULL FOR UPDATE OF t; }
step view { SELECT n FROM ranked ORDER BY rank, n LIMIT 1 FOR UPDATE; }
step volatile { SELECT id FROM task WHERE rank + random() * 0 > 1 FOR UPDATE; }
step order { SELECT id FROM task ORDER BY rank * 10 - id LIMIT 1 OFFSET 1 FOR UPDATE; }
step inner { SELECT id FROM (SELECT id FROM task ORDER BY -id LIMIT 2) s ORDER BY id FOR UPDATE; }
step parts { SELECT id FROM part ORDER BY abs(v * 2 - 5), id LIMIT 2 FOR UPDATE; }
step merge {
    MERGE INTO task t USING team m ON m.id = t.team
    WHEN MATCHED AND name = 'b' THEN UPDATE SET note = 'x' WHEN MATCHED AND name = 'c' THEN DELETE;
}
step take1 { SELECT t.id FROM task t JOIN team m ON m.id = t.team ORDER BY rank, t.id LIMIT 1 FOR UPDATE OF t SKIP LOCKED; }
step c1 { COMMIT; }
session s2
step free {
    SELECT ARRAY(SELECT id FROM task ORDER BY id FOR UPDATE SKIP LOCKED), ARRAY(SELECT id FROM team ORDER BY id FOR UPDATE SKIP LOCKED),
        ARRAY(SELECT id FROM part ORDER BY id FOR UPDATE SKIP LOCKED);
}
step take2 { SELECT t.id FROM task t JOIN team m ON m.id = t.team ORDER BY rank, t.id LIMIT 2 FOR UPDATE OF t SKIP LOCKED; }
permutation from free c1
permutation in free c1
permutation values free c1
permutation anti free c1
permutation using free c1
permutation join free c1
permutation left free c1
permutation view free c1
permutation volatile free c1
permutation order free c1
permutation inner free c1
permutation parts free c1
permutation merge free c1
permutation take1 take2 free c1

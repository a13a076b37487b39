-- Cascades of many parents run together, with the results of one after the other.
create table p (id int primary key); insert into p select generate_series(1, 9);
create table a (id int primary key, p bigint references p on delete cascade); create index on a (p); create table b (id int primary key, p smallint references p on delete cascade);
create table c (a int references a on delete cascade, b int references b); insert into a select id, id from p; insert into b select id, id from p;
-- The check of b's row 1 comes before the cascade from a's row 2, and that of row 4 after the one from row 3.
insert into c values (2, 1), (3, 4);
delete from p where id in (1, 2);
delete from p where id in (3, 4);
table a; table b; table c;
-- The same at the first level.
create table d (first int references p on delete cascade, second int references p); insert into d values (5, 6), (8, 7);
delete from p where id in (7, 8);
delete from p where id in (5, 6, 9);
table a; table d;
-- SET NULL that fails unless the row was deleted before.
create table q (id int primary key); insert into q select generate_series(1, 6);
create table e (gone int references q on delete cascade, cleared int not null references q on delete set null); insert into e values (1, 2), (4, 3);
create table f (gone int references q on delete cascade, cleared int references q on delete set null, also int references q on delete set null); insert into f values (1, 2, 5), (5, 1, 2), (6, 5, 1);
delete from q where id in (3, 4);
delete from q where id in (1, 2);
table e; table f;
-- Keys of several columns, of which mixtures must stay.
create table pair (x varchar(5), y numeric, primary key (x, y)); insert into pair select x, y from unnest(array['a', 'b', 'c']) x, generate_series(1, 3) y;
create table of_pair (id serial primary key, y numeric, x text, foreign key (x, y) references pair on delete cascade); insert into of_pair (x, y) select x, y + 0.0 from pair order by 1, 2;
create table below (id int references of_pair on delete cascade); insert into below select id from of_pair;
create table holds (x text, y numeric, foreign key (x, y) references pair); insert into holds values ('a', 2), ('b', 1), ('c', 3);
delete from pair where (x, y) in (('a', 1), ('a', 3), ('b', 2), ('b', 3), ('c', 2));
table of_pair; table below;
delete from pair where x = 'c';
-- Partitions on both sides, with another order of columns.
create table pp (id int primary key) partition by hash (id); create table pp0 partition of pp for values with (modulus 2, remainder 0); create table pp1 partition of pp for values with (modulus 2, remainder 1);
create table pc (id int primary key, p int references pp on delete cascade) partition by range (id); create table pc0 partition of pc for values from (0) to (10); create table pc1 (p int, id int not null); alter table pc attach partition pc1 default; create index on pc0 (p);
create table pg (c int references pc on delete set null, n int); insert into pp select generate_series(1, 8); insert into pc select g, g % 8 + 1 from generate_series(1, 20) g; insert into pg select id, id from pc;
delete from pp where id between 2 and 6;
table pc; table pg;
-- Keys of types that are compared across types, or have no arrays.
create table odd (d date unique, l int[] unique); insert into odd values ('2020-01-01', '{1}'), ('2020-01-02', '{2}'), ('2020-01-03', '{3}');
create table of_odd (d timestamp references odd (d) on delete set null, l int[] references odd (l) on delete cascade); insert into of_odd values ('2020-01-01', '{3}'), ('2020-01-02', '{2}'), ('2020-01-03', '{1}');
delete from odd where d < '2020-01-03';
table of_odd;

-- Inheritance: one part names the parent, the other the heir.
create table base (id int primary key, a int); create table heir (b int generated always as (a * 2) stored unique, primary key (id)) inherits (base); insert into heir (id, a) values (1, 1), (2, 2);
with d as (delete from base where id = 1 returning *) insert into heir (id, a) select id, 5 from d on conflict (id) do update set a = 0 returning *;
with u as (update base set a = 7 where id = 2) insert into heir (id, a) values (2, 0) on conflict (id) do update set a = 8 returning *;
create table of_heir (b int references heir (b) on update cascade); insert into of_heir values (10);
update base set a = 6 where id = 1;
table of_heir; select id from heir where b between 0 and 99;
-- Keys that are equal without being the same, and keys with NULL.
create table price (p numeric primary key, n int, unique nulls not distinct (n)); create table item (p numeric references price on update cascade); insert into price values (1.0, null); insert into item values (1.0);
update price set p = 1.000;
table item;
with d as (delete from item), u as (update price set n = 1 returning 1) insert into price select 2, null from u on conflict (n) do nothing returning *;
create table code (c char(3) primary key); create table coded (c varchar(5) references code on update cascade on delete cascade); create index on coded (c); insert into code values ('a'), ('b'); insert into coded values ('a'), ('b');
update code set c = 'c' where c = 'a';
delete from code where c = 'b';
table coded;
-- An action breaks a rule of the child.
create table p (id int primary key); create table c (id int not null default 9 references p on update cascade on delete set default check (id < 50), u int generated always as (id % 10) stored unique); insert into p values (1), (2); insert into c values (1), (2);
update p set id = 50 where id = 1;
update p set id = 12 where id = 1;
delete from p where id = 1;
with i as (insert into p values (9)) delete from p where id = 1;
delete from p where id = 9;
table c; table p;
-- A cycle, and a cascade inside a block that catches an error.
create table a (id int primary key, b int); create table b (id int primary key references a on update cascade on delete cascade); alter table a add foreign key (b) references b on update cascade on delete cascade;
with i as (insert into b values (1), (2)) insert into a values (2, 1), (1, 2);
update a set id = id + 1;
table a; table b;
do $$ begin begin delete from a; perform 1 / count(*) from b; exception when division_by_zero then update a set id = id + 10; end; end $$;
table a; table b;
-- A deferred key of several columns may be partly NULL for a while.
create table pair (x int, y int, primary key (x, y)); create table whole (x int, y int, foreign key (x, y) references pair match full deferrable initially deferred); insert into pair values (1, 2);
begin; insert into whole values (1, null); update whole set y = 2; commit;
begin; insert into whole values (1, null);
commit;
insert into whole values (null, 2);
create index on whole (y, x);
begin; insert into whole values (null, 2), (1, null); delete from whole where x is null; set constraints all immediate;
rollback;
begin; insert into whole values (null, 2); delete from whole where x is null; commit;
table whole;

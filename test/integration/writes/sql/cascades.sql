-- Parents take each other's keys. Rows are inserted in the order in which PostgreSQL can update them.
create table page (id int primary key); insert into page values (3), (2), (1);
create table note (name text primary key, page int references page on update cascade); create table indexed (name text, page int references page on update cascade); create index on indexed (page);
create table detail (id int primary key references page on update cascade, name text); create table line (id int references detail on update cascade, n int, primary key (id, n));
create table cleared (name text, page int references page on update set null); create table reset (name text, page int default 3 references page on update set default);
insert into note values ('a', 1), ('b', 2), ('c', 3); insert into indexed table note; insert into cleared table note; insert into reset table note; insert into detail select page, name from note; insert into line select id, id from detail;
update page set id = id + 1;
table note; table indexed; table detail; table line; table cleared; table reset;
select name from indexed where page = 3;
truncate page cascade; insert into page values (2), (3), (4); insert into note values ('a', 2), ('b', 3), ('c', 4); insert into indexed table note; insert into detail select page, name from note;
update page set id = id - 1;
table note; table indexed; table detail;
insert into reset values ('r', 3);
update page set id = 30 where id = 3;
create table tree (id int primary key, up int references tree on update cascade on delete cascade); insert into tree values (4, null), (3, 4), (2, 3), (1, 2);
update tree set id = id + 1;
table tree;
update tree set id = 20, up = 2 where id = 2;
delete from tree where id = 4;
table tree;
-- A parent is deleted, and another one takes its key.
create table owner (id int primary key); create table pet (name text, owner int references owner on update cascade on delete cascade); create index on pet (owner);
insert into owner values (5), (2), (1); insert into pet values ('one', 1), ('two', 2), ('five', 5);
merge into owner using (values (5), (2), (1)) v (id) on owner.id = v.id when matched and v.id <> 2 then update set id = v.id + 1 when matched then delete;
table pet;
with d as (delete from owner where id = 6 returning 1) update owner set id = 6 from d where id = 2;
table pet;
with d as (delete from owner returning *) insert into owner table d;
table pet; table owner;
insert into pet values ('six', 6);
insert into owner values (6), (6) on conflict (id) do update set id = 7;
table pet; table owner;
-- The order of the parts decides between a cascade and an error.
with i as (insert into pet values ('late', 6)) delete from owner where id = 6;
with d as (delete from owner where id = 7) insert into pet values ('early', 7);
table pet;
-- NO ACTION is content if another row has the key; RESTRICT is not.
create table k (id int primary key, v int); create table lenient (k int references k); create index on lenient (k); create table unindexed (k int references k); insert into k values (2, 0), (1, 0); insert into lenient values (2); insert into unindexed values (2);
with d as (delete from k returning *) insert into k select id, v + 1 from d order by id desc;
update k set id = id + 1;
delete from k;
create table strict (k int references k on delete restrict on update restrict); create index on strict (k); insert into strict values (2);
with d as (delete from k returning *) insert into k table d;
update k set id = 9 where id = 2;
table k;
-- Generated columns on both sides.
create table g (a int primary key, twice int generated always as (a * 2) stored unique, b int, sum int generated always as (b + 1) stored unique);
create table gc (sum int references g (sum) on update cascade); create table gr (twice int references g (twice));
insert into g (a, b) values (1, 1), (2, 5); insert into gc values (2); insert into gr values (4);
update g set b = 10 where a = 1;
table gc;
update g set a = 3 where a = 2;
insert into g (a, b) values (1, 20) on conflict (a) do update set b = excluded.b;
merge into g using (values (1)) v (a) on g.a = v.a when matched then update set b = 30;
table gc;
create table gg (x int, sum int generated always as (x + 1) stored references g (sum)); insert into gg values (5);
update gg set x = 6;
-- A child is reached by two ways of different length.
create table tenant (id int primary key);
create table task (tenant int references tenant on update cascade on delete cascade, project int);
create table project (tenant int references tenant on update cascade on delete cascade, id int, primary key (tenant, id));
alter table task add foreign key (tenant, project) references project on update cascade;
insert into tenant values (1); insert into project values (1, 7); insert into task values (1, 7);
update tenant set id = 2;
table task; table project;
delete from tenant;
create table city (id int primary key); create table road (a int references city on update cascade, b int references city on update cascade, unique (a, b)); insert into city values (2), (1); insert into road values (1, 2), (2, 1), (1, 1);
update city set id = id * 10;
table road;
-- A deferred key waits for the cascades, also in a statement that is alone in its transaction.
create table m (id int primary key); create table mc (a int references m deferrable initially deferred, b int references m on delete cascade); create index on mc (a); insert into m values (1); insert into mc values (1, 1);
delete from m;
table mc;
-- Rows move between partitions on both sides.
create table pp (id int primary key) partition by range (id); create table pp1 partition of pp for values from (0) to (3); create table pp2 partition of pp for values from (3) to (9);
create table pc (name text, id int references pp on update cascade on delete cascade) partition by range (id); create table pc1 partition of pc for values from (0) to (2); create table pc2 (id int, name text); alter table pc attach partition pc2 default; create index on pc2 (id);
insert into pp values (2), (3), (4); insert into pc values ('a', 2), ('b', 3), ('c', 4);
update pp set id = id - 1;
select tableoid::regclass::text, * from pc;
delete from pp where id < 3;
table pc;
-- The two sides have different types.
create table big (id bigint primary key); create table small (id int references big on delete cascade); create index on small (id); insert into big values (5000000000), (1); insert into small values (1);
delete from big where id > 1;
create table narrow (id int primary key); create table wide (id bigint references narrow);
insert into wide values (5000000000);
create table exact (id numeric primary key); create table whole (id int references exact on delete cascade); create index on whole (id); insert into exact values (1.5), (2), ('NaN'); insert into whole values (2);
delete from exact where id <> 2;
table whole;
create table day (d date primary key); create table moment (t timestamp references day); insert into day values ('2020-01-01');
insert into moment values ('2020-01-01 12:00');
insert into moment values ('2020-01-01 00:00');
-- Many keys at once.
create table many (id int primary key); create table of_many (id int primary key references many on update cascade on delete cascade, was int); insert into many select generate_series(1100, 1, -1); insert into of_many select id, id from many;
update many set id = id + 1;
select count(*), min(id - was), max(id - was) from of_many;

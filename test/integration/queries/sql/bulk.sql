create table p (id int primary key, u text unique, k int, a int[])
create index on p (k)
create unique index p_neg on p ((-id)) where k = 0
create index on p using gin (a)
insert into p select g * 7919 % 2003, case when g % 9 > 0 then 'u' || g end, g % 5, array[g % 3] from generate_series(1, 2002) g
select count(*), sum(id), (select count(*) from p where k = 2), (select id from p where u = 'u77'), (select count(*) from p where a @> '{1}') from p
insert into p select 4000 - g, 'v' || g, 1, '{1}' from generate_series(1, 1998) g
insert into p select 3000 + g, 'v' || g % 1499, 1, '{1}' from generate_series(1, 1500) g
insert into p select 3000 + g % 1499, 'v' || g, 1, '{1}' from generate_series(1, 1500) g
insert into p select id + 2002, u || 'x', k, a from p
update p set k = k + 1 where k >= 1
update p set k = (select count(*) from p q where q.id = p.id - 1 and q.k < 100) + 100 where id < 1500
select k, count(*) from p where k >= 0 group by k
create table c (id int primary key, p int references p on delete cascade on update cascade, up int references c on delete set null)
create index on c (p)
create index on c (up)
insert into c select g, g + 3000, null from generate_series(1, 1100) g
insert into c select g, g % 600 + 1, g % 2100 + 1 from generate_series(1, 2100) g
update p set id = -id where id <= 1100
select count(*), sum(p), sum(up) from c
delete from p where id < -300
select count(*), sum(p), sum(up) from c
create table r (p int references p)
create index on r (p)
insert into r values (3999)
delete from p where id > 2000
drop table r, c
begin
savepoint s
insert into p select g, 'w' || g, 1, '{2}' from generate_series(5001, 6100) g
rollback to s
insert into p select g, 'w' || g, 2, '{2}' from generate_series(5500, 6600) g
select count(*), sum(k) from p where u like 'w%'
savepoint t
truncate p
insert into p select g, 'w' || g, 3, '{2}' from generate_series(1, 1100) g
select count(*), sum(k) from p
truncate p
select count(*) from p where k = 3
rollback to t
select count(*), sum(k) from p
commit
begin
truncate p
insert into p select g, 'w' || g, 3, '{2}' from generate_series(1, 1100) g
commit
select count(*), sum(k), (select count(*) from p where u > '') from p
create table m as select g id, g v from generate_series(1, 4500) g
alter table m add primary key (id)
create unique index on m ((v % 4499))
merge into m using generate_series(1, 5000) g on id = g when matched and g % 9 = 0 then delete when matched then update set v = -v when not matched then insert values (g, 1)
update m set v = v + 1 from generate_series(1, 6000) g where id = g % 5000
insert into m select g % 5200, 7 from generate_series(1, 6000) g on conflict do nothing
insert into m select id + 1, v from m on conflict (id) do update set v = m.v + excluded.v
insert into m select g % 5200, 7 from generate_series(1, 5201) g on conflict (id) do update set v = 0
select count(*), sum(v::bigint * id) from m
create table parts (id int primary key, v int) partition by range (id)
create table low partition of parts for values from (minvalue) to (3000)
create table high partition of parts for values from (3000) to (maxvalue)
with gone as (delete from m returning *) insert into parts select * from gone
update parts set id = id + 10000 where id % 2 = 0
select tableoid::regclass::text, count(*), sum(v::bigint * id), (select count(*) from m) from parts group by 1
-- Hidden keys that follow a column, and a primary key that takes them over or cannot.
create table h (t text, id int, v int)
create index on h (v)
insert into h select 'x', g, g % 7 from generate_series(-100, 200) g
begin
insert into h select 'y', g, 0 from generate_series(200, 500) g
alter table h add primary key (id)
rollback
begin
update h set id = null where id = 5
alter table h add primary key (id)
rollback
begin
update h set id = 999 where id = 5
alter table h add primary key (id)
select * from h where id in (5, 999)
rollback
alter table h add primary key (id)
insert into h values ('z', -100, 1)
update h set id = 300, v = 9 where id = 7
select * from h where id between -2 and 8 order by id desc
select id from h where v in (0, 9)
alter table h drop constraint h_pkey
delete from h
begin
insert into h select 'x', g, g % 7 from generate_series(1, 300) g
alter table h add primary key (id)
commit
select * from h where id = 300
create table twice (id int primary key, v int, pad text)
insert into twice select g, 0, repeat('x', 5000) from generate_series(1, 1024) g
update twice set v = v + 1 where (id, v) in (select g % 1024 + 1, g / 1024 from generate_series(0, 2047) g where g + 0 = g)
select count(*), sum(v) from twice
create table met (id int primary key, k int unique)
insert into met select g, g % 4200 from generate_series(1, 4201) g on conflict (k) do update set id = excluded.id
insert into met select g % 4200 from generate_series(1, 4201) g on conflict (id) do update set k = 1 where false
insert into met values (1, 1)
insert into met select 1, g from generate_series(1, 4201) g on conflict (id) do update set k = 2 where excluded.k = 4201

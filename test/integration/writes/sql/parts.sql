-- ON CONFLICT beside other writes of its statement. An index that has lost its row, or kept one, shows in the lookups.
create table label (post int, tag int, primary key (post, tag)); insert into label values (1, 1), (1, 2);
with gone as (delete from label where post = 1 returning 1) insert into label select 1, g from generate_series(2, 3) g, (select count(*) from gone) first on conflict do nothing;
table label;
create table t (id int primary key, u int unique, a int); create index on t (a); insert into t select g, g * 10, g from generate_series(1, 6) g;
with d as (delete from t where id <= 2) insert into t values (1, 11, 101), (2, 21, 102) on conflict (id) do update set a = excluded.a;
table t;
select g, (select array_agg(id) from t where a = g) from unnest(array[1, 2, 101, 102]) g;
with u as (update t set a = 7 where id = 1) insert into t values (1, 0, 8) on conflict (id) do update set a = excluded.a returning *;
select g, (select array_agg(id) from t where a = g) from unnest(array[7, 8, 101]) g;
with u as (update t set a = 9 where id = 1 returning id) insert into t select id, 0, 0 from u on conflict (id) do update set a = 0;
with u as (update t set a = 9 where id = 1 returning u) insert into t select 50, u, 0 from u on conflict (u) do update set a = 0;
with u as (update t set a = 9 where id = 1 returning u) insert into t select 50, u, 0 from u on conflict (u) do update set a = 0 where false;
with u as (update t set a = 9 where id = 1 returning u) insert into t select 50, u, 0 from u on conflict do nothing;
with u as (update t set a = 19 where id = 1) insert into t values (1, 0, 0) on conflict (id) do update set a = 0 where false;
with u as (update t set u = 31 where id = 3 returning id) insert into t select 30, 30, 30 from u on conflict (u) do update set a = -1 returning *;
with u as (update t set id = 40 where id = 4 returning id) insert into t select 4, 44, 44 from u on conflict (id) do update set a = -1 returning *;
with d as (delete from t where id = 5 returning *) insert into t select id, u, a + 50 from d on conflict (id) do update set a = -1 returning *, xmax = 0;
with i as (insert into t values (60, 600, 0) returning *) insert into t select * from i on conflict do nothing;
with i as (insert into t values (61, 610, 0) returning *) insert into t select * from i on conflict (id) do update set a = 1;
with i as (insert into t values (62, 620, 0)) insert into t values (62, 620, 1) on conflict do nothing;
with a as (insert into t values (6, 0, 0) on conflict (id) do update set a = 61), b as (insert into t values (6, 0, 0) on conflict (id) do update set a = 62) select 1;
with a as (insert into t values (70, 70, 1) on conflict do nothing returning 1), b as (insert into t values (70, 70, 2) on conflict do nothing returning 1) select (select count(*) from a), (select count(*) from b);
table t;
select id from t where a between -1 and 200; select id from t where u between 0 and 1000;
-- A part that a sub-select of another one asks for runs in the middle of it.
with i as (insert into t values (6, 66, 66) on conflict do nothing returning 1) delete from t where id = 6 returning (select count(*) from i);
with i as (insert into t values (80, 80, 2) returning 1) insert into t values (80, 80, 1) on conflict do nothing returning (select count(*) from i);
with i as (insert into t values (81, 81, 2) on conflict do nothing returning 1) insert into t values (81, 81, 1) on conflict do nothing returning (select count(*) from i);
with d as (delete from t where id = 81 returning 1) insert into t values (81, 81, 1) on conflict (id) do update set a = 5 where (select count(*) from d) = 1;
table t;
select id from t where a between -1 and 200; select id from t where u between 0 and 1000;
with u as (update t set a = 3 where id = 1 returning id) merge into t using u on t.id = u.id when matched then update set a = 4;
with i as (insert into t values (1, 0, 0) on conflict (id) do update set a = 77) merge into t using (values (1)) v (id) on t.id = v.id when matched then delete;
table t;
-- The error of a part is not lost in the condition that asks for its rows.
with i as (insert into t values (null, 0, 0) returning id) update t set a = 0 where (select count(*) from i) >= 0;
with i as (insert into t values (null, 0, 0) returning id) select * from t where id = -(select count(*) from i);
-- Partitions, named by their parent in one part and directly in the other.
create table p (id int primary key, a int) partition by range (id); create table p1 partition of p for values from (0) to (10); create table p2 (a int, id int not null); alter table p attach partition p2 for values from (10) to (20); create index on p (a);
insert into p values (1, 1), (2, 2), (11, 11);
with d as (delete from p1 returning *) insert into p select id, a + 100 from d on conflict (id) do update set a = -1 returning *;
with m as (update p set id = 12 where id = 1 returning *) insert into p2 (id, a) select id, 0 from m on conflict do nothing;
with m as (update p set id = 13 where id = 2 returning *) insert into p1 select 2, 0 from m on conflict do nothing;
with d as (delete from p2) insert into p values (11, 5) on conflict (id) do update set a = 5;
insert into p values (2, 0) on conflict (id) do update set id = 15;
insert into p values (2, 0) on conflict (id) do update set id = 99;
insert into p1 values (2, 0) on conflict (id) do update set id = null;
select tableoid::regclass::text, * from p; select id from p where a between -5 and 500;
-- EXCLUDE as the arbiter.
create table booking (id int primary key, during int4range, exclude using gist (during with &&)); insert into booking values (1, '[0,5)'), (2, '[5,10)'), (3, '[10,15)');
with d as (delete from booking where id = 2 returning 1) insert into booking select 4, '[6,8)' from d on conflict do nothing;
with d as (delete from booking where id = 4 returning 1) insert into booking select 5, '[5,12)' from d on conflict do nothing;
with i as (insert into booking values (6, '[20,30)') returning 1) insert into booking select 7, '[25,35)' from i on conflict do nothing;
with u as (update booking set during = '[40,50)' where id = 1 returning 1) insert into booking select v.* from u, (values (8, '[0,5)'::int4range), (9, '[45,46)')) v on conflict do nothing;
table booking;
-- Every index that fits the target is an arbiter.
create table two (a int, b int); create unique index two_some on two (a) where b > 0; create unique index two_all on two (a); insert into two values (1, 0);
insert into two values (1, 5) on conflict (a) where b > 0 do update set b = 7 returning *;
-- Views.
create table doc (id int primary key, tenant int, body text); insert into doc values (1, 2, 'other'), (2, 1, 'own'), (3, null, 'none'), (200, 1, 'high');
create view mine as select * from doc where tenant = 1; create view low with (security_barrier) as select * from mine where id < 100 with check option;
insert into mine values (1, 1, '') on conflict (id) do update set body = mine.body || '!' returning *;
insert into mine values (1, 1, '') on conflict (id) do update set body = '' where false;
insert into mine values (3, 1, '') on conflict (id) do update set tenant = 1;
insert into mine values (1, 1, '') on conflict do nothing;
insert into low values (1, 1, '') on conflict (id) do update set tenant = 1;
insert into low values (200, 1, '') on conflict (id) do update set id = 50;
insert into low values (2, 9, '') on conflict (id) do update set body = 'changed' returning *;
insert into low values (2, 1, '') on conflict (id) do update set tenant = 9;
create view listed as select * from doc where tenant in (select min(tenant) from doc);
insert into listed values (1, 1, '') on conflict (id) do update set body = 'x';
insert into listed values (2, 1, '') on conflict (id) do update set body = 'x' returning *;
table doc;
-- A statement whose RETURNING fails has changed nothing.
create table one (id int primary key, a int); insert into one values (1, 1), (2, 0);
update one set a = 0 where id = 1 returning 1 / a;
delete from one where id = 2 returning 1 / a;
table one;

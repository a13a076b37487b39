-- A partial index computes its key only for the rows that it contains.
create table e(id int primary key, kind text, ref text, n int default 0); create unique index e_ref on e ((ref::int)) where kind = 'int'
insert into e values (1, 'int', '7'), (2, 'text', 'x'), (3, null, 'y')
insert into e values (4, 'int', 'x')
insert into e values (4, 'int', '7')
update e set n = n + 1 returning *
update e set kind = 'text', ref = 'z' where id = 1; update e set kind = 'int', ref = '7' where id = 2; select id from e where kind = 'int' and ref::int = 7
insert into e values (5, 'int', '7'), (6, 'text', 'w') on conflict ((ref::int)) where kind = 'int' do update set kind = 'text', ref = 'was 7' returning *
insert into e values (6, 'text', 'v') on conflict (id) do update set ref = excluded.ref returning *
merge into e using (values (6, 'u'), (7, 't')) s(id, ref) on e.id = s.id when matched then update set ref = s.ref when not matched then insert values (s.id, 'text', s.ref)
insert into e select i, case when i % 2 = 0 then 'int' else 'text' end, case when i % 2 = 0 then i::text else 'x' end from generate_series(100, 2200) i
-- Two indexes with one expression; builds, rewrites and other kinds of indexes
create index e_other on e ((ref::int)) where kind = 'small'; insert into e values (8, 'small', '1'), (9, 'text', 's'); select id from e where kind = 'small' and ref::int = 1
create index on e ((100 / n))
create index concurrently on e ((100 / n)) where n > 0
reindex table e
alter table e alter n type bigint; alter table e add r float8 default random(); analyze e; select count(*) from e where kind = 'int' and ref::int < 200
create index on e using gin ((array[ref::int])) where kind = 'int'; insert into e values (10, 'text', 'r'), (11, 'int', '11'); select id from e where kind = 'int' and array[ref::int] @> array[11]
delete from e where id < 500; select count(*) from e
truncate e; insert into e values (1, 'text', 'x'); drop index e_ref; insert into e values (2, 'text', 'x')
create table span(id int primary key, low int, high int, exclude using gist (int4range(low, high) with &&) where (low <= high)); insert into span values (1, 1, 5), (2, 9, 2)
insert into span values (3, 4, 6)
insert into span values (3, 4, 6), (4, 8, 3) on conflict do nothing returning *
update span set low = 7 where id = 1; insert into span values (5, 1, 5); delete from span where low > high; select * from span
-- Partitions, generated columns and cascades
create table owner(id int primary key); create table part(k int, owner int references owner on delete cascade on update cascade, a int, b int generated always as (a - 1) stored) partition by list (k); create table part0 partition of part for values in (0); create table part1 partition of part for values in (1)
create index on part ((10 / b)) where b <> 0; insert into owner values (1), (2); insert into part values (0, 1, 1), (1, 1, 2), (1, 2, 1)
update part set k = 1 - k; update owner set id = 3 where id = 1; delete from owner where id = 2; select * from part
-- A value that is too long for an index
create table long(id int primary key, body text, n int); create index on long (body) where length(body) < 100; insert into long select 1, string_agg(md5(i::text), ''), 0 from generate_series(1, 4000) i
update long set n = 1; update long set body = 'short'; select id from long where body = 'short' and length(body) < 100

-- tablefunc: crosstab(), connectby() and normal_rand().
create extension tablefunc
create table sales (shop text, town text, month int, amount numeric, primary key (town, month))
insert into sales values ('a', 'x', 1, 1.5), ('a', 'x', 2, 2), ('a', 'x', 3, null), ('b', 'y', 2, 4), (null, 'z', 1, 5), (null, 'z', 4, 6)
select * from crosstab('select shop, month, amount from sales order by 1, 2') as t (shop text, one numeric, two numeric)
select * from crosstab('select shop, month, amount from sales order by 1, 2', 9) as t (shop text, one numeric(5, 2))
select * from crosstab2('select shop, month::text, amount::text from sales order by 1, 2')
select category_3, row_name from crosstab3('select shop, month, town from sales order by 1, 2')
select (crosstab4('select shop, month, town from sales order by 1, 2')).category_1
select * from crosstab('select shop, town, month, amount from sales order by 1', 'select generate_series(3, 1, -1)') as t (shop text, town varchar(3), c int, b int, a float8)
select m, t.* from generate_series(1, 2) m, crosstab(format('select shop, month, amount from sales where month >= %s order by 1, 2', m)) as t (shop text, one numeric)
select * from crosstab('select 1 where false') as t (a int, b int)
select * from crosstab(null) as t (a int, b int)
select * from crosstab('select 1, 2') as t (a int, b int)
select * from crosstab('select 1, 2, 3') as t (a text, b int)
select * from crosstab('select 1, 2, 3') as t (a int, b text)
select * from crosstab('select 1, 2, 3')
select * from crosstab('select nothing') as t (a int, b int)
select * from crosstab('select 1, 2, 3', 'values (1), (1)') as t (a int, b int, c int)
select * from crosstab('select 1, 2, 3', 'values (null)') as t (a int, b int)
select * from crosstab('select 1, 2, 3', 'select 1 where false') as t (a int, b int)
select * from crosstab('select 1, 2, 3', 'values (1), (2)') as t (a int, b int)
select * from crosstab('select 1, 2, ''x''::text', 'values (2)') as t (a int, b int)
select * from crosstab('delete from sales returning 1, 2, 3') as t (a int, b int)
create view pivot as select * from crosstab('select town, month, amount from sales order by 1, 2', 'values (1), (2)') as t (town text, jan numeric, feb numeric)
insert into sales select 'c', town || '2', 1, jan from pivot returning *
begin; update sales set amount = 9 where town = 'y'; select * from pivot; rollback
create table kept as select * from pivot
create function total() returns numeric language plpgsql as $$ begin return (select sum(jan) from pivot); end $$
select total(), count(*) from kept
create role tablefunc_reader; grant usage on schema public to tablefunc_reader; grant select on pivot to tablefunc_reader
set role tablefunc_reader; select * from pivot
reset role; drop owned by tablefunc_reader; drop role tablefunc_reader
create table "Tree" (id int primary key, up int, place int)
insert into "Tree" values (1, null, 0), (2, 1, 2), (3, 1, 1), (4, 2, 0), (5, 4, 0), (6, 6, 0), (7, 8, 0), (8, 7, 0)
select * from connectby('"Tree"', 'id', 'up', '1', 0) as t (id int, up int, level int)
select * from connectby('public."Tree"', 'id', 'up', '2', 1, '/') as t (id int, up int, level int, branch text)
select * from connectby('"Tree"', 'id', 'up', 'place', '1', 0, '~') as t (id int, up int, level int, branch text, n int) order by n
select * from connectby('"Tree"', 'id', 'up', 'place desc', '1', 2) as t (id int, up int, level int, n int) order by n
select * from connectby('"Tree"', 'id', 'up', '6', 0) as t (id int, up int, level int)
select * from connectby('"Tree"', 'id', 'up', '99', 0) as t (id int, up int, level int)
select * from connectby('"Tree"', 'id', 'up', '7', 0) as t (id int, up int, level int)
select * from connectby('"Tree"', 'id', 'up', '1', 0) as t (id int, up int)
select * from connectby('"Tree"', 'id', 'up', '1', 0) as t (id int8, up int8, level int)
select * from connectby('nowhere', 'id', 'up', '1', 0) as t (id int, up int, level int)
select count(*), round(avg(x)), round(stddev(x)) from normal_rand(5000, 100, 2) x
select * from normal_rand(2, 5, 0)
select normal_rand(-1, 0, 1)
create function wide() returns setof tablefunc_crosstab_2 language sql as $$ select * from crosstab2('select town, 1, shop from sales order by 1') $$
select * from wide()
drop type tablefunc_crosstab_3
create schema pivots; alter extension tablefunc set schema pivots
select pg_typeof(null::pivots.tablefunc_crosstab_4)
drop extension tablefunc
drop extension tablefunc cascade; drop schema pivots

-- ltree. test_extensions_beside_pg.py tries its functions on random values.
select 'a.b'::ltree
create extension ltree
select 'Top.Zoë.x_1'::ltree, ''::ltree, '{a.b,""}'::ltree[], ltree('a.b'), ltree 'c', ltree_send('a.b'), lquery_send('a.*'), ltxtq_send('a&b')
select 'a..b'::ltree
select 'a.'::ltree
select 'a b'::ltree
select repeat('a.', 65535)::ltree
select nlevel((repeat('a.', 65534) || 'a')::ltree)
select (repeat('a.', 65534) || 'a')::ltree || 'b'::ltree
select 'a*@%|b{1,}.!c{,}.*{,}.*{0}.*{2}.d{,3}.*{1,2}'::lquery, 'a | b | !c & (d | !(e & f*%)) & !!g'::ltxtquery
select '*{2,1}'::lquery
select '*{65536}'::lquery
select ''::lquery
select 'a &'::ltxtquery
select 'a*b'::ltxtquery
select 'a'::lquery = 'a'::lquery
select distinct 'a'::ltxtquery
select 'a.b'::ltree ? '{a.*,NULL}'
select '{{a},{b}}'::ltree[] @> 'a'::ltree
select ltree_isparent('a', 'a.b'), lca('{}'::ltree[]), lca('a.b.c', 'a.b.d', 'a.b'), lca('a', ''), 'a.b'::ltree ^<@ 'a', '{a.b}'::ltree[] ^~ 'a.*', 'a'::ltree ^@ 'a'
create table nodes (path ltree primary key, tags ltree[], parent ltree references nodes on update cascade, depth int generated always as (nlevel(path)) stored)
create index on nodes using gist (path gist_ltree_ops (siglen = 32))
create index on nodes using gist (tags)
create unique index on nodes (subpath(path, -1), parent)
insert into nodes values ('top', '{}'), ('top.a', '{x.y}'), ('top.a.b', '{x,z}'), ('top.ab', null), ('top.a_', '{x.y.z}'), ('topple', '{""}'), ('Top', '{z}')
update nodes set parent = subpath(path, 0, -1) where depth > 1
insert into nodes values ('top.a') on conflict (path) do update set tags = nodes.tags || 'new'::ltree returning *
select * from nodes order by path
select path from nodes where path <@ 'top.a' or path @> 'top.ab.c'
select path, tags ?<@ 'x' from nodes where tags <@ 'x'::ltree
select a.path, count(*) from nodes a join nodes d on d.path <@ a.path group by 1
update nodes set path = 'top.moved' || subpath(path, 1) where path ~ 'top.a.*{1,}' returning path
select to_jsonb(n), path::text like 'top.%' from nodes n
select indexdef from pg_indexes where tablename = 'nodes'
create view leaves as select path from nodes where path ~ '*.b' and path @ 'top & !c'
create table by_root (path ltree) partition by list (subpath(path, 0, 1))
create table by_root_top partition of by_root for values in ('top')
insert into by_root values ('top.x') returning tableoid::regclass
create schema trees; alter extension ltree set schema trees
select *, pg_typeof(path), pg_get_viewdef('leaves') is not null from leaves
alter extension ltree set schema public; drop schema trees
drop extension ltree
drop table by_root; drop extension ltree cascade
select * from nodes

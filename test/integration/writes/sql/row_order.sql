-- Calls that change or read the session's state are made row by row, and only for rows that are asked for.
create sequence s; create sequence z; create table src(n int primary key); insert into src select generate_series(1, 5)
create table inv(id serial primary key, code text default 'c' || currval('inv_id_seq'), n int unique, m bigint)
insert into inv(n) select n from src returning id, code, currval('inv_id_seq'), lastval()
insert into inv(n, m) values (10, currval('inv_id_seq')), (11, currval('inv_id_seq')), (12, lastval()) returning *
insert into inv(m, id, n) values (currval('inv_id_seq'), default, 13), (currval('inv_id_seq'), default, 14) returning *
insert into inv(n, m) values (15, currval('inv_id_seq')) returning *
insert into inv(n, m) select n + 20, currval('inv_id_seq') from src returning *
insert into inv(n, m) select n + 30, nextval('inv_id_seq') from src returning *
merge into inv using (select n + 40 as n from src) x on inv.n = x.n when not matched then insert (n) values (x.n)
select count(*), count(*) filter (where code = 'c' || id) from inv
-- UPDATE computes its values in the order of the columns.
create table t(id int primary key, a bigint, b bigint); insert into t select n from src
update t set a = nextval('s'), b = currval('s') returning *, lastval()
update t set b = currval('s'), a = nextval('s') returning *
update t set b = nextval('s'), a = nextval('s') returning *
update t set a = nextval('s') * 1000 + currval('s') returning *
update t set a = 0 returning id, nextval('s'), currval('s')
update t set a = currval('s') where nextval('s') > 0 returning *
update t set a = nextval('s'), b = (select currval('s') + t.id * 0) returning *
update t set a = set_config('app.row', id::text, false)::int, b = current_setting('app.row')::int returning *
delete from t where id > 3 returning id, nextval('s'), currval('s')
with u as (update t set a = nextval('s'), b = currval('s') returning *) select * from u
merge into t using src on t.id = src.n when matched then update set b = currval('s'), a = nextval('s') when not matched then insert values (n, nextval('s'), currval('s'))
select count(*), count(distinct a), bool_and(a = b) from t
with i as (insert into inv(n) select n + 50 from src returning id) select id, currval('inv_id_seq') from i
with i as (insert into inv(n) select n + 60 from src returning id) insert into t select id + 7000, currval('inv_id_seq') from i returning *
with u as (update inv set m = nextval('z') where n between 61 and 65 returning m) select m, currval('z') from u limit 2; select currval('z')
with d as (delete from t where id > 7000 returning *), i as (insert into t select id, nextval('z'), currval('z') from d limit 2 returning *) select id, a, b, lastval() from i
delete from t where id > 7000 returning id
-- Upserts
insert into t select n + 2, nextval('s') from src on conflict (id) do update set a = excluded.a, b = currval('s') returning *, currval('s')
insert into t select n + 5, nextval('s'), currval('s') from src on conflict do nothing returning *
insert into t values (1, nextval('s')), (20, nextval('s')), (2, nextval('s')) on conflict (id) do update set b = currval('s'), a = nextval('s') returning *
insert into t select n % 2, nextval('s') from src on conflict (id) do update set b = currval('s'); select 1
select setval('s', 1000)
insert into t select n, nextval('s'), currval('s') from generate_series(1, 5000) n on conflict (id) do update set a = excluded.a, b = excluded.b; select count(*), bool_and(a = b and a = id + 1000) from t
-- Checks, triggers, views, partitions and cascades
create table checked(id serial, n int check (currval('checked_id_seq') = id)); insert into checked(n) select n from src returning *
create function stamp() returns trigger language plpgsql as $$ begin new.n := currval('stamped_id_seq'); return new; end $$; create table stamped(id serial, n int); create trigger stamp before insert on stamped for each row execute function stamp()
insert into stamped(n) select n from src returning *
insert into stamped(n) values (0), (0), (0) returning *
create function last_id() returns bigint stable language plpgsql as $$ begin return currval('s'); end $$; update t set a = nextval('s'), b = last_id() where id < 4 returning *
create view v as select * from t where a = currval('s') with check option; insert into v select n + 6000, nextval('s') from src returning *
create table p(k int, id serial, twin bigint default currval('p_id_seq')) partition by list (k); create table p0 partition of p for values in (0); create table p1 partition of p for values in (1); insert into p select n % 2 from src returning *
update p set k = 1 - k, id = nextval('p_id_seq'), twin = default; select count(*), bool_and(id = twin) from p
create table retyped(a bigint, b bigint); insert into retyped select n, n from src; alter table retyped alter a type numeric using nextval('s'), alter b type numeric using currval('s'); select count(*) from retyped where a = b
-- Queries
select nextval('s'), currval('s'), n from src
select a, currval('s') from (select nextval('s') as a from src) x
select n, currval('s') from src where nextval('s') % 2 = 0
select n, nextval('s'), (select currval('s') + n * 0) from src
select sum(nextval('s')), sum(currval('s')), array_agg(lastval()) from src
select count(*) from src a join src b on nextval('s') = currval('s') + (a.n + b.n) * 0
select a, currval('s') from (values (nextval('s')), (nextval('s'))) v(a)
with w as materialized (select nextval('s') as a from src) select a, currval('s') from w
select case when n < 3 then nextval('z') end, n from (select nextval('s'), n from src) x; select lastval()
select nextval('s'), case when n < 3 then nextval('z') end from src; select lastval()
-- Rows that nobody asks for
select * from (select nextval('s') from src) x limit 2; select currval('s')
select n from src where nextval('s') > 0 limit 1; select currval('s')
with w as materialized (select nextval('s') from src) select * from w limit 2; select currval('s')
select * from (values (nextval('s')), (nextval('s')), (nextval('s'))) v limit 1; select currval('s')
do $$ declare x bigint; begin select nextval('s') into x from src; end $$; select currval('s')
-- With a seed, the order of random values can be observed.
select setseed(0.5); select random(), random() from src
select setseed(0.5); select * from (select random() from src) x limit 2; select random()
create table drawn(n int, a float8 default random(), b float8 default random()); select setseed(0.5); insert into drawn(n) select n from src returning *; update drawn set b = random(), a = random() returning *

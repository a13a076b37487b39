-- WHERE CURRENT OF takes the reference that the cursor locks.
create table t(id int primary key, boss int, v text); insert into t select i, nullif(i - 1, 0), 'old' from generate_series(1, 5) i
begin; declare c cursor for select e.id from t e join t b on b.id = e.boss order by 1 for update of e; fetch c; update t set v = 'e' where current of c returning *; rollback
begin; declare c cursor for select e.id from t e join t b on b.id = e.boss order by 1 for share of b; fetch c; delete from t where current of c returning *; rollback
begin; declare c cursor for select e.id from t e left join t b on b.id = e.boss order by 1 for update of e; fetch c; update t set v = 'e' where current of c returning *; rollback
-- It follows the row, whichever statement moves it.
begin; declare c cursor for select id from t order by id for update; fetch c; update t set id = 10 where current of c; update t set id = 11 where current of c; update t set v = 'moved' where current of c returning *; rollback
begin; declare c cursor for select id from t order by id for update; fetch c; update t set id = 10 where id = 1; update t set id = 1 where id = 2; update t set v = 'moved' where current of c returning *; rollback
begin; declare c cursor for select id from t order by id for update; fetch 2 c; update t set id = id - 1; update t set v = 'moved' where current of c returning *; rollback
begin; declare c cursor for select id from t order by id for update; fetch c; delete from t where id = 1; insert into t values (1, 0, 'new'); delete from t where current of c; select * from t order by id; rollback
begin; declare c cursor for select id from t; delete from t where id = 1; update t set id = 1 where id = 2; fetch c; update t set v = 'first' where current of c returning *; fetch c; update t set v = 'second' where current of c returning *; rollback
begin; declare c scroll cursor for select id from t; fetch 2 c; update t set id = 20 where current of c; fetch c; fetch prior c; update t set v = 'back' where current of c returning *; rollback
begin; declare c cursor for select id from t order by id for update; fetch c; insert into t values (1) on conflict (id) do update set id = 30; merge into t using (select 30 as id) s on t.id = s.id when matched then update set id = 31; delete from t where current of c returning *; rollback
begin; declare c cursor for select id from t order by id for update; fetch c; savepoint a; update t set id = 10 where current of c; savepoint b; delete from t where current of c; rollback to b; update t set v = 'b' where current of c returning *; rollback to a; update t set v = 'a' where current of c returning *; rollback
create table child(name text, id int references t on update cascade, primary key (name, id)); insert into child values ('a', 5)
begin; declare c cursor for select * from child for update; fetch c; update t set id = 50 where id = 5; update child set name = 'b' where current of c; delete from child where current of c returning *; rollback
create table p(id int primary key, v text) partition by range (id); create table p0 partition of p for values from (0) to (10); create table p1 partition of p for values from (10) to (20); insert into p values (1), (2), (11)
begin; declare c cursor for select id from p order by id for update; fetch c; update p0 set id = 5 where id = 1; update p set v = 'moved' where current of c returning *; update p set id = 15 where current of c; update p set v = 'away' where current of c; rollback
create table base(id int primary key, v text); create table heir(primary key (id)) inherits (base); insert into base values (1); insert into heir values (1)
begin; declare c cursor for select id from base for update; fetch c; update heir set id = 7; update base set v = 'base' where current of c returning *; rollback
do $$ declare c cursor for select id from t where id < 4 order by id for update; begin for r in c loop update t set id = -id where current of c; begin delete from t where current of c; perform 1 / 0; exception when division_by_zero then update t set v = 'kept' where current of c; end; end loop; end $$; select * from t order by id
update t set id = abs(id), v = 'old'
-- The statement does not follow its own change to the row that has the new key.
create table far(id int primary key); insert into far select generate_series(1, 2500); create table near(id int primary key); create table nearer(primary key (id)) inherits (near); insert into near table far; insert into nearer table far
begin; set local sherd.disable = 'row_batches, pushdown, use_indexes'; declare c cursor for select id from far order by id for update; fetch c; update far set id = 2501 - id where current of c
rollback
begin; set local sherd.disable = 'row_batches, pushdown, use_indexes'; declare c cursor for select id from near where id < 3 for update; fetch c; update near set id = 2501 - id where current of c
rollback
begin; declare c cursor for select id from far order by id for update; fetch c; update far set id = 2501 - far.id from generate_series(1, 2500) g where current of c
rollback
-- A locking cursor skips the rows that its transaction has changed since it was opened.
begin; declare c cursor for select * from t order by id for update; fetch c; delete from t where id = 2; update t set v = 'new' where id = 3; fetch c; update t set v = 'new' where id = 5; fetch all c; rollback
begin; declare c cursor for select * from t where v = 'old' for share; fetch 2 c; update t set v = 'new' where id = 3; fetch 2 c; rollback
begin; declare c cursor for select * from t order by v, id desc limit 3 for update; fetch c; delete from t where id = 4; fetch all c; rollback
begin; declare c cursor for select e.id from t e join t b on b.id = e.boss order by 1 for update of e; fetch c; delete from t where id = 3; fetch all c; rollback
begin; declare c cursor for select id from p order by id for update; fetch c; delete from p where id = 2; fetch all c; rollback
begin; declare c cursor for select id from t order by id for update; fetch c; savepoint a; delete from t where id = 2; rollback to a; fetch c; rollback
begin isolation level read committed; declare c cursor for select * from t order by id for update skip locked; fetch c; delete from t where id = 2; fetch c; rollback
do $$ declare c cursor for select id from t where id < 4 order by id for update; begin for r in c loop delete from t where id = r.id + 1; update t set v = 'seen' where current of c; insert into base values (r.id + 100); end loop; end $$; select id from base order by id
create table task(id int primary key, rank int, tags int[]); create index on task (rank); create index on task using gin (tags); insert into task select i, -i, '{1}' from generate_series(1, 40) i; set enable_seqscan = off
begin; declare c cursor for select id from task order by rank for update; fetch c; delete from task where id = 39; fetch c; rollback
begin; declare c cursor for select id from task where tags @> '{1}' and id < 4 for update; fetch c; delete from task where id = 2; fetch c; rollback
begin; declare c cursor for select id from task where id in (1, 2, 3) for update; fetch c; delete from task where id = 2; fetch c; rollback
do $$ declare r record; n int := 0; begin for r in select * from task order by id for update loop delete from task where id = r.id + 10; n := n + 1; end loop; insert into base values (n + 200); end $$; select max(id) from base; reset enable_seqscan
-- No function writes for a row that was not fetched.
create table log(n int); create sequence s; create table src as select generate_series(1, 9) as n; create function note(i int) returns int language sql as 'insert into log values (i) returning n'
begin; declare c cursor for select note(n) from src; fetch 2 c; select count(*) from log; rollback
begin; declare c cursor for select n from src where note(n) % 2 = 0; fetch c; select count(*) from log; rollback
begin; declare c cursor for select (select note(n)) from src; fetch 2 c; select count(*) from log; rollback
begin; declare c cursor for select nextval('s') from src; fetch 2 c; select currval('s'); rollback
begin; declare c cursor for values (note(1)), (note(2)); fetch c; select count(*) from log; rollback
begin; declare c cursor for select note(n) from src; fetch c; create table other(); select count(*) from log; fetch c; select count(*) from log; rollback
begin; declare c scroll cursor for select note(n) from src; select count(*) from log; fetch 2 c; fetch absolute 4 c; select count(*) from log; fetch relative 2 c; select count(distinct n) from log; fetch prior c; fetch first c; select max(n) from log; fetch last c; fetch c; fetch backward 2 c; fetch backward all c; fetch all c; rollback
begin; declare c cursor for select note(n) from src; fetch 3 c; fetch prior c; select max(n) from log; fetch 2 c; select max(n) from log; rollback
do $$ declare c scroll cursor for select note(n) from src; x int; begin open c; fetch c into x; fetch c into x; close c; end $$; select count(*) from log
create table many as select generate_series(1, 1500) as n; truncate log; begin; declare c cursor for select note(n) from many; fetch c; create table another(); select count(*) from log; move 1200 c; fetch c; select count(*) from log; rollback
begin; truncate log; declare c cursor for select n from src where n = (select note(2)); declare d cursor for select n from src order by n limit (select note(1)); select count(*) from log; delete from src; fetch all c; select count(*) from log; create table one_more(); fetch all d; select count(*) from log; rollback
begin; declare h scroll cursor with hold for select note(n) from src; fetch 2 h; commit; fetch 2 h; fetch first h; fetch last h; close h
-- A cursor over a partitioned table stands on a row of a partition too.
create table whole(id int primary key, v int) partition by range (id); create table low(v int, id int not null); alter table whole attach partition low for values from (0) to (10); create table high partition of whole default; insert into whole values (1, 1), (11, 11)
begin; declare c cursor for select * from whole order by id for update; fetch c; update low set id = 2 where current of c returning *; delete from high where current of c; update low set v = 5 where current of c returning *; fetch c; delete from high where current of c returning *; rollback

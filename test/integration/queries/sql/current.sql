create table t(id int primary key, a int, b text); insert into t select i, i * 10, 'x' || i from generate_series(1, 6) i; create table u(x int, y int); insert into u values (1, 1), (2, 2), (3, 3);
begin; declare c cursor for select a, b from t where id > 1; fetch c; update t set a = -1 where current of c; fetch 2 from c; delete from t where current of c; commit;
select * from t order by id;
begin; declare c cursor for select * from u for update; fetch c; fetch c; update u set y = y + 100 where current of c returning *; move c; delete from u where current of c returning x; fetch c; update u set y = 0 where current of c
rollback;
begin; declare c cursor for select * from t; update t set a = 0 where current of c
rollback;
begin; declare c cursor for select count(*) from t; fetch c; update t set a = 0 where current of c
rollback;
begin; declare c cursor for select * from u; fetch c; update t set a = 0 where current of c
rollback;
update t set a = 0 where current of nope;
begin; declare c cursor for select t.b, u.y from t join u on u.x = t.id for update; fetch c; update u set y = 55 where current of c; update t set b = 'both' where current of c; select * from u order by 1; select * from t order by 1; rollback;
begin; declare c cursor for select id from t order by id for update; fetch c; delete from t where current of c; delete from t where current of c; fetch c; rollback;

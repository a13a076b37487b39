create table player (id int primary key, side text unique deferrable);
begin; insert into player values (1, 'w'), (2, 'b'); savepoint attempt;
update player set side = 'b' where id = 1;
rollback to attempt;
-- It is still refused at the end of the statement, and not at the commit.
update player set side = 'b' where id = 1;
rollback to attempt; set constraints all deferred; update player set side = 'b' where id = 1; update player set side = 'w' where id = 2;
commit;
table player;
-- What was judged before a savepoint is not pending again after it; what was judged behind it is.
begin; insert into player values (3, 'x'); savepoint s; rollback to s; alter table player add column a int; commit;
begin; set constraints all deferred; insert into player values (4, 'x'); savepoint s; delete from player where id = 4; set constraints all immediate; insert into player values (5, 'y'); rollback to s; insert into player values (6, 'x'); delete from player where id = 6;
commit;
table player;
create table slot (id int, r int4range, exclude using gist (r with &&));
begin; insert into slot values (1, '[1,5)'); savepoint s; rollback to s;
insert into slot values (2, '[1,5)');
rollback;
create table p (id int primary key); create table c (p int references p deferrable initially deferred);
begin; insert into c values (1), (2); insert into p values (1); delete from c where p = 2; commit;
begin; delete from p; insert into p values (1); commit;
begin; delete from p;
commit;
with i as (insert into c values (5)) insert into p values (5);
insert into c values (6);
table c;

\set VERBOSITY terse
set role u;
create function public.array_subscript(int[], int) returns int immutable return 777;
select array_subscript(array[1], 1);
select * from po;
reset role;
select * from w;
select array[5, 6] ### 2;
select @#@ 1;
select ag3(2);
select * from mine;
drop view w;
drop policy p on po;
select * from po order by id;

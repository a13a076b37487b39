-- Publications: statements, catalogs, dependencies, privileges and the replica identity.
create table item (id int primary key, name text, price numeric, twice int generated always as (id * 2) stored); create table loose (a int, b int not null)
create table base (id int primary key); create table heir (more text) inherits (base); create view seen as select 1; create sequence counter; create unlogged table scrap (a int); create temp table brief (a int)
create table sale (id int, day int, note text, primary key (id, day)) partition by range (day); create table sale_1 (note text, day int not null, id int not null); alter table sale attach partition sale_1 for values from (0) to (10)
create table sale_2 partition of sale for values from (10) to (20) partition by hash (id); create table sale_2a partition of sale_2 for values with (modulus 1, remainder 0)
create schema side; create table side.far (id int primary key); create table side.sale_3 partition of sale for values from (20) to (30)
create publication empty
create publication empty
create publication some_rows for table item (id, name) where (id > 5 and abs(id) not in (7, 8)), base, only loose with (publish = 'insert, TRUNCATE')
create publication by_root for table sale (id, day) where (day <> 3) with (publish_via_partition_root)
create publication by_leaf for table sale, tables in schema side
create publication whole for all tables with (publish = '')
create publication whole_by_root for all tables with (publish = 'insert', publish_via_partition_root = on)
select pubname, pubowner::regrole, puballtables, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot from pg_publication
select * from pg_publication_tables where schemaname in ('public', 'side')
select pubname, prrelid::regclass, pg_get_expr(prqual, prrelid), pg_get_expr(prqual, prrelid, true), prattrs from pg_publication_rel r join pg_publication p on p.oid = prpubid
select pubname, pnnspid::regnamespace from pg_publication_namespace n join pg_publication p on p.oid = pnpubid
select pubname, relid::regclass, attrs, pg_get_expr(qual, relid) from pg_publication, lateral pg_get_publication_tables(pubname) where not puballtables
select count(*) from pg_get_publication_tables('nothing')
select relname, pg_relation_is_publishable(oid) from pg_class where relname in ('item', 'item_pkey', 'sale', 'seen', 'counter', 'scrap', 'brief', 'pg_class')
select distinct pg_describe_object(classid, objid, 0), pg_describe_object(refclassid, refobjid, refobjsubid), deptype from pg_depend where classid in ('pg_publication_rel'::regclass, 'pg_publication_namespace'::regclass)
select (pg_identify_object('pg_publication_rel'::regclass, oid, 0)).* from pg_publication_rel where prrelid = 'item'::regclass
drop publication whole, whole_by_root, whole
-- Options.
create publication bad with (publish = 'insert, merge')
create publication bad with (publish = 'insert update')
create publication bad with (publish = 'insert,')
create publication bad with (publish)
create publication bad with (publish = 'insert', publish = 'update')
create publication bad with (publish_via_partition_root = 'perhaps')
create publication bad with (speed = 1)
alter publication by_root set (publish_via_partition_root = false)
-- What cannot be published.
create publication bad for table nothing
create publication bad for table seen
create publication bad for table counter
create publication bad for table scrap
create publication bad for table brief
create publication bad for table pg_class
create publication bad for tables in schema nothing
create publication bad for tables in schema pg_catalog
create publication bad for table item (nothing)
create publication bad for table item (id, id)
create publication bad for table item (id, twice)
create publication bad for table item (id), item
create publication bad for table item where (id > 1), item
create publication bad for table item (id), tables in schema side
create publication bad for table sale (id)
create publication bad for table sale where (id > 1)
create function odd(int) returns bool language sql immutable as 'select $1 % 2 = 1'; create type mood as enum ('glad'); create table felt (m mood primary key)
create publication bad for table item where (odd(id))
create publication bad for table item where (odd(1))
create publication bad for table item where (random() > 0.5)
create publication bad for table item where (now() > '2020-01-01')
create publication bad for table felt where (m = 'glad')
create publication bad for table item where (id)
create publication bad for table item where (nothing > 1)
alter table item set unlogged
-- ALTER.
alter publication nothing add table item
alter publication empty add table item, item, base where (id <> 0)
alter publication empty add table item
alter publication empty drop table loose
alter publication empty drop table item where (id > 1)
alter publication empty drop table item (id)
alter publication empty drop table heir; alter publication empty add tables in schema side, current_schema
alter publication empty add tables in schema side
select * from pg_publication_tables where pubname = 'empty'
alter publication empty drop tables in schema public
alter publication empty drop tables in schema public
alter publication empty set table item (name, id), only base where (id <> 0)
alter publication empty add tables in schema side
select * from pg_publication_tables where pubname = 'empty'
alter publication empty rename to by_root
alter publication empty rename to filled; comment on publication filled is 'of two'
select pubname, obj_description(oid, 'pg_publication') from pg_publication
begin; drop publication filled; create publication filled for all tables; alter publication filled add table item
rollback
drop publication if exists nothing, filled
drop publication nothing
-- Dependencies.
alter table item rename id to number; alter table item rename to article
select * from pg_publication_tables where pubname = 'some_rows'
alter table article alter name type varchar(9)
alter table article drop name
alter table article drop price
alter table article drop name cascade
drop table heir; alter table side.far set schema public; drop schema side cascade
select pubname, tablename from pg_publication_tables union all select 'schemas', count(*)::text from pg_publication_namespace
-- The replica identity.
insert into loose values (1, 1); update loose set a = 2; prepare renumber as update loose set a = 3; execute renumber
alter publication some_rows set (publish = 'update, delete')
execute renumber
update loose set a = 2 where false
delete from loose
with gone as (delete from loose returning a) select * from gone
merge into loose using (select 1) s on true when matched then delete
merge into loose using (select 1) s on false when not matched then insert values (5, 5)
alter table loose replica identity full; execute renumber
create unique index loose_b on loose (b); alter table loose replica identity using index loose_b; execute renumber; select pg_get_replica_identity_index('loose')
alter publication some_rows set table loose where (a > 0)
execute renumber
alter publication some_rows set table loose (a)
delete from loose
alter publication some_rows set table loose (b) where (b > 0); execute renumber
alter table loose replica identity full
execute renumber
alter table loose replica identity using index loose_b; drop index loose_b; alter publication some_rows set table loose
execute renumber
insert into sale values (1, 1), (2, 11); alter table sale_2a replica identity nothing; update sale set note = 'a' where day = 1
update sale set note = 'b'
alter table sale detach partition sale_2; update sale_2 set note = 'b'
create table child (id int references base on delete cascade); insert into base values (1); insert into child values (1); alter publication some_rows add table child
delete from base
-- Owners.
create role publisher; create role bystander; grant usage on schema public to publisher; alter table base owner to publisher
set role publisher
create publication mine
reset role; grant create on database sherd to publisher; set role publisher
create publication mine for table base
create publication bad for all tables
create publication bad for tables in schema public
alter publication mine add table loose
alter publication mine add tables in schema public
alter publication by_root rename to bad
drop publication by_root
comment on publication by_root is 'x'
alter publication mine owner to bystander
reset role; alter role publisher rename to editor; revoke create on database sherd from editor; alter table base owner to sherd
drop role editor
reassign owned by editor to bystander; select pubowner::regrole from pg_publication where pubname = 'mine'
drop owned by bystander; drop role editor, bystander; select pubname from pg_publication
drop publication some_rows, by_root, by_leaf; select count(*) from pg_publication_rel

-- What a subscriber asks of a publisher from version 16 on.
create table item (id int primary key, name text, twice int generated always as (id * 2) stored); create table sale (id int primary key) partition by range (id); create table sale_1 partition of sale default
create publication by_leaf for table item, sale; create publication by_root for table item (id) where (id > 1), sale with (publish_via_partition_root)
select * from pg_publication_tables
select pubname, relid::regclass, attrs, pg_get_expr(qual, relid) from pg_publication p, lateral pg_get_publication_tables(pubname) where pubid = p.oid
select distinct relname, attrs from pg_class c join (select (pg_get_publication_tables(variadic array_agg(pubname::text))).* from pg_publication) g on g.relid = c.oid
select relid::regclass from pg_get_publication_tables('by_leaf', 'by_root') where qual is null and relid <> 'sale'::regclass
drop publication by_leaf, by_root

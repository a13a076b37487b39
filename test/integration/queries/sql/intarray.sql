-- intarray and fuzzystrmatch. test_extensions_beside_pg.py tries their functions on random values.
create function sort(int[], int) returns int return 7
create table posts (id int primary key, tags int[])
create index on posts using gist (tags)
select '{1,NULL}'::int[] @> '{1}'
create extension intarray
create domain with_one as int[] check (value @@ '1')
drop extension intarray
drop domain with_one
select _int_contains('{1,NULL}', '{1}')
select '{1,NULL}'::int8[] @> '{1}', icount('{1,NULL}'), sort('{2,1}', 1), sort('[3:4]={2,1}'), uniq('{{1,1},{2,3}}'), sort('{1}', 'up')
select sort('{2,1}', 'up')
select '1 & (2|!3) | -4 | 010'::query_int
select '1 2'::query_int
select '2147483648'::query_int
create index on posts using gist (tags)
create index on posts using gist (tags gist__intbig_ops (siglen = 64))
create index on posts using gist (tags gist__int_ops (numranges = 50))
create index on posts using gin (tags gin__int_ops)
insert into posts values (1, '{1,2}'), (2, '{2,3}'), (3, '{}'), (4, null)
select id from posts where tags @@ '2 & !1' or '!2'::query_int ~~ tags
update posts set tags = tags + 5 - 2 | '{0}'::int[] where tags && '{2}' returning *, # tags, tags # 5
select indexdef from pg_indexes where tablename = 'posts'
drop extension intarray
drop extension intarray cascade
select count(*) from pg_indexes where tablename = 'posts'
select soundex('Robert')
create extension fuzzystrmatch
select soundex('Robert'), soundex(''), difference('Anne', 'Andrew'), metaphone('Thumb', 4), dmetaphone('Schmidt'), dmetaphone_alt('Schmidt'), levenshtein('Zoë', 'Zoe')
select levenshtein(repeat('a', 256), 'b')
select levenshtein(repeat('a', 256), ''), levenshtein_less_equal('extensive', 'exhaustive', 2), levenshtein_less_equal('extensive', 'exhaustive', 4)
select metaphone('a', 0)
select metaphone('a', 256)
select metaphone(repeat('a', 256), 1)

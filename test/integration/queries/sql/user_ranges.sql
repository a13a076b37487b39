create type floatrange as range (subtype = float8, subtype_diff = float8mi)
create type hours as range (subtype = time)
create type words as range (subtype = text, collation = "C", multirange_type_name = many_words)
create type steps as range (subtype = int4)
create type lists as range (subtype = int4[])
create table slots (f floatrange primary key, h hours default hours('08:00', '17:00') check (h <@ hours(null, '23:00')), m floatmultirange, w words[], x float8)
insert into slots (f, m, w, x) values ('[1.5,2]', '{[1,2),[2,3],(7,)}', array[words('a b', 'c"')], 1), (floatrange(0, 1.5), floatmultirange(), '{empty}', 2), ('empty', floatmultirange(floatrange(5, 6), '[1,2]'), null, 0), (floatrange(null, 9, '(]'), floatmultirange('{[0,1]}'), '{}', 3)
select * from slots order by f
select lower(f), upper_inc(f), f @> 1.5::float8, f && m, f * '[1,1.75)', m - multirange(f), f::floatmultirange, range_merge(m), f -|- '[1.5,3)' from slots
select f from slots where floatrange(x, x + 1) && f and f > 'empty'
select unnest(m) from slots
select range_agg(f), range_intersect_agg(f) filter (where x in (1, 3)), range_intersect_agg(m) filter (where x < 2) from slots
select steps(1, 3, '(]'), '[1,2]'::steps -|- '[3,4]', lists('{1,2}', '{2}'), array[1, 5] <@ lists('{1,2}', '{2}'), many_words(words('a', 'b')), '{}'::hours_multirange
select steps(1, 2) = int4range(1, 2)
select steps(2, 1)
select steps(1.5, 2)
select typname, typtype, typcategory, typalign, typinput from pg_type where typnamespace = 'public'::regnamespace and typtype in ('r', 'm')
select rngtypid::regtype, rngsubtype::regtype, rngmultitypid::regtype, rngcollation, rngsubdiff from pg_range where rngtypid > 10000
select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = 'slots'::regclass
alter type hours rename to times
insert into slots (f) values ('[7,8]') returning h
drop type floatmultirange
drop type times
drop type times, steps cascade
select '{}'::hours_multirange
create type bad as range (subtype = int4, collation = "C")
create type bad as range (subtype = int4, subtype_diff = int4mi)
create type bad as range (subtype_diff = int4mi)
create type words as range (subtype = int4)

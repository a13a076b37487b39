create collation digits (provider = icu, locale = 'en-u-kn')
create collation book (provider = icu, locale = 'de@collation=phonebook')
create collation plain from "C"
create collation if not exists digits from "sv-x-icu"
create collation digits from "sv-x-icu"
create domain swedish as text collate "sv-x-icu"
create table words (w text primary key, de varchar(20) collate "de-x-icu" unique, sv swedish, n char(8) collate digits, a text[] collate "en-US-x-icu")
insert into words select x, x, x, x, array[null, x] from unnest('{Zebra,apfel,Äpfel,Apfel,öl,Ofen,zoo,a10,a9,Straße,strasse,"",İx,_b}'::text[]) x
insert into words values ('none')
-- order
select w from words order by w
select de from words order by de desc limit 5
select sv from words order by 1
select n from words order by n nulls first
select a from words order by a
select w from words order by w collate book
select de from words order by de collate "C"
select distinct lower(de) || w from words order by 1
select distinct on (sv) sv from words order by sv desc
select w collate "sr-Latn-RS-x-icu", count(*) from words group by w order by 1
select de, count(*) from words group by rollup (de) order by 1, 2
select w::swedish from words order by 1
select * from (select coalesce(de, w), case when true then sv end from words) x order by 2, 1
with x as materialized (select de from words) select * from x order by 1
select de from words union select 'b' order by 1
select * from (values ('b'), ('A' collate "es-419-x-icu"), ('a')) v order by 1
select u from words, unnest(a) u order by u
select unnest(a) from words order by 1
select (select de from words i where i.w = o.w) from words o order by 1
select de from words x full join words y using (de) order by de
select w, rank() over (order by de), min(sv) over (order by w), max(n) over () from words order by w
select min(de), max(de), max(sv), max(w), max(w collate "und-x-icu"), max(a), string_agg(w, ',' order by sv), array_agg(distinct de) from words
select percentile_disc(0.5) within group (order by de), rank('b') within group (order by de) from words
-- comparisons and case
select w, de < 'b', 'b' <= sv, n > 'a9', de between 'a' and 'Ö', de >= w, a < '{NULL,b}', (de, 1) > ('b', 0), de = sv collate "C" from words
select w, de < any ('{b,NULL}'), sv >= all (array['a', 'Z']), de > all (select 'b'), greatest(de, 'b', null, 'C'), least(sv, 'z') from words
select upper(de), lower(de), initcap(de || ' x-y'), lower(w collate "tr-x-icu"), upper(w collate "C"), initcap(w collate plain), w collate "tr-x-icu" ilike 'i%', de not ilike 'ä%' from words
select 'a' < 'B', 'a' < 'B' collate "en-x-icu", ('a' collate "en-x-icu" || 'b')::varchar < 'B', 'a'::name < 'B' collate "en-x-icu"
select collation for (de), collation for (w), collation for (n || w), collation for (de || sv), collation for (sv || de collate "C"), collation for ('a'::name), pg_typeof(sv), pg_typeof(sv::text) from words limit 1
select de < sv from words
select lower(de || sv) from words
select de collate "C" < sv collate "POSIX" from words
select de from words union select sv from words
select de from words union all select sv from words
select 1 collate "C"
select collation for (1)
select 'a' collate "xx-x-icu"
select normalize(U&'a\0308') = 'ä', length(normalize('äﬃ', nfkd)), 'ä' is nfd normalized, '' is normalized
-- indexes
create index by_sv on words (sv desc)
create unique index by_book on words (w collate book)
create index by_lower on words (lower(de))
create index by_n on words (n, de collate "C")
select sv from words where sv > 'b' and sv <= 'Äpfel' order by sv
select sv from words where sv collate "C" > 'b' order by sv collate "C"
select w from words where w collate book < 'b' order by w collate book desc
select w from words where w < 'b' order by w
select de from words where de >= 'b' order by de
select w from words where lower(de) < 'b' or sv in ('öl', 'zoo')
select w from words where n = 'a9' and de > 'B'
update words set sv = 'Åland' where sv = 'zoo'
delete from words where sv = 'öl'
select sv from words where sv >= 'z' order by sv
alter table words alter sv type text collate "de-x-icu"
select sv from words where sv >= 'b' order by sv
reindex table words
-- definitions
create view sorted as select w collate book as b, de from words
create table copied as select b, de, 'x'::swedish from sorted
create table mixed as select de || n from words
create table alike (like words including indexes)
alter collation book rename to phone
comment on collation phone is 'umlauts as two letters'
select b from sorted order by b
select b from copied order by b
select indexdef from pg_indexes where indexname in ('by_sv', 'by_book', 'by_n')
select table_name, column_name, collation_schema, collation_name, domain_name from information_schema.columns where table_schema = 'public'
select collname, collprovider, collcollate, colliculocale from pg_collation where collname in ('phone', 'plain', 'default', 'zh-Hant-TW-x-icu', 'und-x-icu')
select obj_description(oid, 'pg_collation') from pg_collation where collname = 'phone'
select count(*) = count(distinct oid) from pg_collation
select null::phone
drop collation phone
drop collation phone, digits cascade
select table_name, column_name from information_schema.columns where table_schema = 'public'
select indexname from pg_indexes where schemaname = 'public'
drop collation if exists phone
create collation bad (provider = icu)
create collation bad (provider = other, locale = 'C')
create collation bad (locale = 'nowhere')
create collation bad (lc_collate = 'C')
create collation bad from "default"
-- A column in parentheses is a column, also with COLLATE.
CREATE TABLE wrapped (a int, p text, q varchar(9))
CREATE INDEX ON wrapped ((a), (p COLLATE "C") DESC)
CREATE INDEX ON wrapped ((wrapped.p), (p COLLATE "C" COLLATE "POSIX"), (q COLLATE "C") COLLATE "POSIX")
CREATE INDEX ON wrapped ((p::text), (a::int), (q::text), (q::varchar), (lower(p) COLLATE "C"))
CREATE INDEX ON wrapped ((a COLLATE "C"))
CREATE UNIQUE INDEX one_p ON wrapped ((p COLLATE "C"))
CREATE UNIQUE INDEX one_a ON wrapped ((a))
ALTER TABLE wrapped ADD PRIMARY KEY USING INDEX one_a
ALTER TABLE wrapped ADD EXCLUDE ((q COLLATE "C") WITH =)
SELECT pg_get_indexdef(indexrelid), indkey, indcollation, indexprs IS NULL FROM pg_index WHERE indrelid = 'wrapped'::regclass
INSERT INTO wrapped VALUES (1, 'a'), (2, 'a') ON CONFLICT (p) DO NOTHING
INSERT INTO wrapped VALUES (3, 'a') ON CONFLICT (p COLLATE "C") DO UPDATE SET q = 'again' RETURNING *
CREATE TABLE wrapped_parts (p text PRIMARY KEY) PARTITION BY LIST ((p))
CREATE TABLE wrapped_ranges (p text) PARTITION BY RANGE ((p COLLATE "C"))
SELECT pg_get_partkeydef(partrelid), partattrs FROM pg_partitioned_table WHERE partrelid::regclass::text LIKE 'wrapped%'
-- Ordered-set aggregates tell values apart by their collation.
CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false)
CREATE TABLE river (name text COLLATE any_case, plain text)
INSERT INTO river SELECT v, v FROM unnest('{Nile,NILE,nile,Amur,Amur,Volga}'::text[]) v
SELECT lower(mode() WITHIN GROUP (ORDER BY name)), lower(mode() WITHIN GROUP (ORDER BY plain COLLATE any_case DESC)), mode() WITHIN GROUP (ORDER BY name COLLATE "C") FROM river
SELECT lower((mode() WITHIN GROUP (ORDER BY ARRAY[name]))[1]), lower(mode() WITHIN GROUP (ORDER BY name::varchar)) FROM river
SELECT dense_rank('volga') WITHIN GROUP (ORDER BY name), cume_dist('nILE') WITHIN GROUP (ORDER BY name), lower(percentile_disc(0.5) WITHIN GROUP (ORDER BY name)) FROM river
-- Under "C", a regular expression classifies only ASCII characters.
create table spelled (id int primary key, c text collate "C", d text collate "en-x-icu", n name)
insert into spelled select i, s, s, s from unnest(array['é', 'Éé', 'aéB', 'aA', U&'a\2003b', '«x»']) with ordinality u (s, i)
select id, p, c ~ p, c ~* p, n !~ p, regexp_replace(c, p, '_', 'gi') from spelled, unnest(array['^\w+$', '\W', '\s', '[[:upper:]]', '[^[:alpha:]]', '[[:punct:]]', '[[:print:]]', 'É', '[À-Ö]', '[A-Ê]', 'a\M', '\yB', '(.)\1', '[[=É=]]', '\u00c9']) p
select id, c ~ '^\w+$', d ~ '^\w+$', d ~ '^\w+$' collate "POSIX", c ~* 'É', c ~ any (array['^\w+$', 'x']), c similar to '[[:alpha:]]+', substring(c similar '#"#w+#"%' escape '#'), substring(c from '\w+'), regexp_count(c, '\w') from spelled
select id from spelled where c ~ '^\w+$'
select id, regexp_matches(c, '\w+', 'g') from spelled
select id, part from spelled, regexp_split_to_table(c, '\W') part
create unique index on spelled (regexp_replace(c, '\W', '', 'g')) where id > 1
insert into spelled values (7, 'aöB')
-- ILIKE with an array, users' aggregates, and users' operators with an array follow the collation of their input.
select id, c ilike any (array['É', 'x']), c not ilike all (array['éÉ', null]), d ilike any (array['É']), n ilike any ('{{AA,É},{%ÉB,AéB}}') from spelled
select w collate "tr-x-icu" ilike any (array['ı', 'x']), w collate "tr-x-icu" ilike all (array['i']), w collate "C" ilike any ('{}') from unnest(array['I', 'İ', null]) w
select id, c ilike any (select d collate "C" from spelled where id = 2), c ilike any (array[upper(d) collate "C"]), c::char(5) ilike any (array['É%']) from spelled
create view spelled_like as select id from spelled where c ilike any (array['É', 'aa'])
select pg_get_viewdef('spelled_like'), array(select * from spelled_like order by 1)
create function greater_text(a text, b text) returns text language plpgsql strict immutable as 'begin return greatest(a, b); end'
create function is_before(a text, b text) returns boolean language sql immutable as 'select a < b'
create aggregate last_word(text) (sfunc = text_larger, stype = text, finalfunc = upper)
create aggregate last_by_code(text) (sfunc = greater_text, stype = text)
create aggregate public.max(text) (sfunc = text_smaller, stype = text)
create operator <<< (leftarg = text, rightarg = text, function = is_before)
select last_word(w collate "en-x-icu"), last_word(w collate "C"), last_by_code(w collate "en-x-icu"), last_by_code(w collate "C"), public.max(w collate "en-x-icu") from unnest(array['a', 'B', 'é', 'Z']) w
select id, last_word(c) over (order by id), last_by_code(d) over (order by id) from spelled
select 'a' collate "en-x-icu" <<< any (array['B']), 'a' collate "C" <<< any (array['B']), 'a' <<< all (array['B' collate "en-x-icu"])
drop aggregate public.max(text)
select last_word(c || d) from spelled
create domain byte_text as text collate "C"
create function is_early(a byte_text) returns boolean language plpgsql immutable as 'begin return a < ''a''; end'
create aggregate last_bytes(byte_text) (sfunc = greater_text, stype = text, initcond = '')
select w, is_early(w), is_early(w collate "C"), is_early(w::byte_text collate "en-x-icu") from unnest(array['B']) w
select last_bytes(w), last_bytes(w::byte_text collate "en-x-icu") from unnest(array['a', 'B']) w
create function bytes_before(a byte_text, b byte_text) returns boolean language plpgsql immutable as 'begin return a < b; end'
create operator <<# (leftarg = byte_text, rightarg = byte_text, function = bytes_before)
select id, d <<# any (select unnest(array['a'])) from spelled
create extension if not exists citext
select w::citext collate "C" like 'é', w::citext collate "C" not like any (array['é']), w::citext like 'é' from unnest(array['É']) w

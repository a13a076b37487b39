-- Text search configurations and dictionaries of one's own.
create extension unaccent
create text search configuration plain (copy = simple)
create text search configuration plain (copy = simple)
create text search configuration wrong (copy = nothing)
create text search configuration wrong (parser = nothing)
create text search configuration wrong (parser = default, copy = simple)
create text search configuration wrong (color = red)
create text search configuration bare (parser = pg_catalog."default")
select to_tsvector('bare', 'no words'), to_tsvector('plain', 'Café')
alter text search configuration plain alter mapping for word, hword, hword_part with unaccent, simple
select to_tsvector('plain', 'Café'), to_tsquery('plain', 'CAFÉ:* & x'), 'plain'::regconfig, 'public.plain'::regconfig::text
create text search dictionary stops (template = simple, stopwords = english, accept = false)
create text search dictionary plain (template = snowball, language = 'French', stopwords = french)
create text search dictionary porter (template = pg_catalog.snowball, language = porter)
create text search dictionary flat (template = unaccent, rules = 'unaccent')
create table plain (n int)
create text search dictionary wrong (stopwords = english)
create text search dictionary wrong (template = nothing)
create text search dictionary wrong (template = simple, color = red)
create text search dictionary wrong (template = simple, accept = maybe)
create text search dictionary wrong (template = snowball)
create text search dictionary wrong (template = snowball, language = klingon)
create text search dictionary wrong (template = unaccent)
select ts_lexize('stops', 'The'), ts_lexize('stops', 'word'), ts_lexize('plain', 'Chevaux'), ts_lexize('porter', 'dying'), ts_lexize('flat', 'é'), ts_lexize('flat', 'e'), unaccent('flat', 'Éé')
create text search configuration "Mixed" (copy = plain)
alter text search configuration "Mixed" alter mapping for asciiword, word with flat, stops, plain
alter text search configuration "Mixed" add mapping for nothing with simple
alter text search configuration "Mixed" add mapping for tag with nothing
alter text search configuration "Mixed" add mapping for tag with simple
alter text search configuration "Mixed" drop mapping for uint, email
alter text search configuration "Mixed" drop mapping for uint
alter text search configuration "Mixed" drop mapping if exists for uint
alter text search configuration "Mixed" alter mapping for hword_asciipart replace simple with porter
alter text search configuration bare add mapping for asciiword with stops
alter text search configuration bare add mapping for word with unaccent
select to_tsvector('"Mixed"', 'The Élèves 12 <b> les well-running a@b.org'), to_tsvector('bare', 'the é cat'), phraseto_tsquery('"Mixed"', 'chevaux the 3 élèves')
select * from ts_debug('"Mixed"', 'The Élèves 12 chevaux')
select ts_headline('plain', 'Un café noir', websearch_to_tsquery('plain', 'cafe -thé')), to_tsvector('plain', '{"a": "Crème"}'::jsonb), jsonb_to_tsvector('plain', '{"é": 1}', '"all"')
alter text search dictionary stops (accept, stopwords = 'german')
alter text search dictionary plain (language)
alter text search configuration "Mixed" alter mapping replace flat with unaccent
select cfgname, cfgnamespace::regnamespace, cfgparser, pg_ts_config_is_visible(oid) from pg_ts_config where oid > 16383
select dictname, tmplname, dictinitoption from pg_ts_dict d join pg_ts_template t on t.oid = dicttemplate where dictnamespace = 'public'::regnamespace
select maptokentype, mapseqno, mapdict::regdictionary from pg_ts_config_map where mapcfg = '"Mixed"'::regconfig
select pg_describe_object(classid, objid, 0), pg_describe_object(refclassid, refobjid, 0) from pg_depend where objid = '"Mixed"'::regconfig and refobjid not in ('unaccent'::regdictionary)
select typname from pg_type where typnamespace = 'public'::regnamespace
comment on text search configuration plain is 'no accents'
comment on text search dictionary plain is 'French'
select obj_description('plain'::regconfig, 'pg_ts_config'), obj_description('plain'::regdictionary, 'pg_ts_dict')
create table notes (id int primary key, body text, config regconfig default 'plain', words tsvector generated always as (to_tsvector('plain', body)) stored, kept tsvector)
create index notes_fixed on notes using gin (to_tsvector('plain', body))
create index notes_by_row on notes using gin (to_tsvector(config, body))
create trigger keep before insert or update on notes for each row execute function tsvector_update_trigger(kept, 'public.plain', body)
create view cafes as select id from notes where to_tsvector('plain', body) @@ to_tsquery('plain', 'café')
insert into notes values (1, 'Cafés'), (2, 'Un café')
insert into notes values (3, 'running cafés', 'english'), (4, 'les Élèves', '"Mixed"')
select *, config::text from notes
select id from notes where to_tsvector(config, body) @@ 'elev | run'
prepare find (regconfig, text) as select id from notes where to_tsvector($1, body) @@ to_tsquery($1, $2)
execute find ('plain', 'café')
select * from cafes
alter text search configuration plain alter mapping for word with unaccent, english_stem
reindex table notes
execute find ('plain', 'café')
select * from cafes
begin; alter text search configuration plain drop mapping for word; select to_tsvector('plain', 'é e'); rollback
set default_text_search_config = plain
select current_setting('default_text_search_config'), get_current_ts_config(), to_tsvector('Cafés'), id from notes where body @@ 'cafés'
reset default_text_search_config
create schema words; alter text search configuration plain set schema words; alter text search configuration words.plain rename to flat
alter text search dictionary porter rename to stops
select pg_get_viewdef('cafes'), pg_get_indexdef('notes_fixed'::regclass), config from notes where id = 1
select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = 'notes'::regclass
select to_tsvector('plain', 'x')
create role search_stranger; grant usage, create on schema public to search_stranger
set role search_stranger; select to_tsvector('"Mixed"', 'chevaux')
alter text search configuration "Mixed" drop mapping for word
alter text search dictionary stops (accept = false)
drop text search dictionary flat
create text search configuration theirs (copy = "Mixed")
reset role; alter text search dictionary flat owner to search_stranger
drop role search_stranger
drop owned by search_stranger; drop role search_stranger
drop text search dictionary stops
drop text search configuration words.flat
drop text search configuration nothing
drop text search dictionary if exists nothing
drop trigger keep on notes; drop index notes_by_row
drop extension unaccent cascade
drop schema words cascade
select * from notes where id = 3
select cfgname from pg_ts_config where oid > 16383
